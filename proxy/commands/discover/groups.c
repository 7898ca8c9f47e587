/* Which services are the replicas of one cluster: those of one program that are connected with each other. Clients dial
 * replicas, but do not listen, or are another program or another command of it. */
#include "internal.h"

#include <stdio.h>
#include <string.h>

#define ALIKE_MIN 3 /* so many processes with the same first argument show that it is a command, not a name */

/* The first argument if it consists of letters, as a command does. An interpreter's is a file. */
static const char *get_first_word(const struct tc_service *service)
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyz-";
    const size_t skipped = strlen(service->arguments) + 1;
    const char *word = skipped < service->arguments_len ? service->arguments + skipped : "";
    return word[0] != '-' && strspn(word, letters) == strlen(word) ? word : "";
}

static void find_command(struct tc_services *services, struct tc_service *service)
{
    const char *word = get_first_word(service);
    uint32_t alike = 0;
    for (size_t i = 0; i < services->count; i++)
        alike +=
            strcmp(services->list[i].file, service->file) == 0 && strcmp(get_first_word(&services->list[i]), word) == 0;
    snprintf(service->command, sizeof service->command, "%s", alike >= ALIKE_MIN ? word : "");
}

static uint32_t find_first(struct tc_services *services, uint32_t at)
{
    while (services->list[at].group != at)
        at = services->list[at].group;
    return at;
}

static void join_groups(struct tc_services *services, uint32_t a, uint32_t b)
{
    a = find_first(services, a);
    b = find_first(services, b);
    services->list[a > b ? a : b].group = a > b ? b : a;
}

static bool is_alike(const struct tc_service *one, const struct tc_service *other)
{
    return strcmp(one->file, other->file) == 0 && strcmp(one->command, other->command) == 0;
}

/* The nodes of one chain may run different releases or paths of a program. */
static bool has_same_cluster(const struct tc_program *one, const struct tc_program *other)
{
    const bool is_named = one->id[0] || one->home[0];
    return is_named && one->protocol[0] && strcmp(one->protocol, other->protocol) == 0 &&
           strcmp(one->id, other->id) == 0;
}

static void join_connected(struct tc_services *services)
{
    for (size_t i = 0; i < services->dial_count; i++) {
        const struct tc_dial *dial = &services->dials[i];
        if (dial->from_service == TC_SERVICE_NONE)
            continue;
        const struct tc_service *from = &services->list[dial->from_service], *to = &services->list[dial->to];
        if (is_alike(from, to) || has_same_cluster(&from->program, &to->program))
            join_groups(services, dial->from_service, dial->to);
    }
}

/* True if both have configurations of the same cluster, and the group of `b` has no replica with the number of `a`: two
 * clusters may have the same id. */
static bool belongs_to(struct tc_services *services, uint32_t a, uint32_t b)
{
    const struct tc_program *one = &services->list[a].program, *other = &services->list[b].program;
    if (!has_same_cluster(one, other))
        return false;
    const uint32_t first = find_first(services, b);
    for (uint32_t i = 0; i < services->count && one->number >= 0; i++)
        if (find_first(services, i) == first && services->list[i].program.number == one->number)
            return false;
    return true;
}

/* Replicas that dial turncoat are not connected with each other, and not at all while it does not run. Those of a known
 * protocol are recognised by their configuration. */
static void join_unconnected(struct tc_services *services)
{
    static bool is_single[TC_SERVICES_MAX];
    for (uint32_t i = 0; i < services->count; i++)
        is_single[i] = true;
    for (uint32_t i = 0; i < services->count; i++)
        if (services->list[i].group != i)
            is_single[i] = is_single[find_first(services, i)] = false;
    for (uint32_t a = 0; a < services->count; a++)
        for (uint32_t b = 0; is_single[a] && find_first(services, a) == a && b < services->count; b++)
            if (find_first(services, b) != a && belongs_to(services, a, b))
                join_groups(services, a, b);
}

/* Replicas may dial for each message, or through NAT. The user has named these containers as a cluster, so the program
 * and the port suffice if no connection shows one. A machine has too many other listeners for that. */
static void join_containers(struct tc_services *services)
{
    for (uint32_t i = 0; i < services->count; i++) {
        const struct tc_discovered_location *location = services->list[i].location;
        if (services->list[i].group != i || !location || location->location.way == TC_WAY_SSH)
            return;
    }
    for (uint32_t a = 0; a < services->count; a++)
        for (uint32_t b = 0; b < a; b++) {
            const struct tc_service *one = &services->list[a], *other = &services->list[b];
            if (one->location != other->location && is_alike(one, other) && one->ends[0].port == other->ends[0].port)
                join_groups(services, a, b);
        }
}

/* A replica with unreadable files speaks the protocol of those with which it is connected. */
static void share_protocol(struct tc_services *services, struct tc_service *service)
{
    struct tc_program *own = &service->program;
    for (size_t i = 0; !own->protocol[0] && i < services->count; i++) {
        const struct tc_program *other = &services->list[i].program;
        if (services->list[i].group != service->group || !other->protocol[0])
            continue;
        memcpy(own->protocol, other->protocol, sizeof own->protocol);
        memcpy(own->id, other->id, sizeof own->id);
        own->f = other->f;
    }
}

void tc_services_group(struct tc_services *services)
{
    for (size_t i = 0; i < services->count; i++)
        find_command(services, &services->list[i]);
    join_connected(services);
    join_unconnected(services);
    join_containers(services);
    for (uint32_t i = 0; i < services->count; i++)
        services->list[i].group = find_first(services, i);
    for (size_t i = 0; i < services->count; i++)
        share_protocol(services, &services->list[i]);
}
