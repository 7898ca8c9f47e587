/* Turns groups of services into clusters: addresses, numbers, clients.
 *
 *  - A process that only connects to replicas is a client.
 *  - Replicas of a known protocol are found even if they are not connected, for example while they wait for
 *    turncoat.
 *  - One node of a known protocol is a cluster. Its map names the others (map.c).
 *  - The sources are the kernel's tables, /proc and the container runtime. */
#include "discover.h"

#include "internal.h"

#include <stdlib.h>
#include <string.h>

#define REPLICAS_MIN 3 /* two processes that are connected are rather a server and its spare */

/* ---- the members of a group ---- */

struct group {
    const struct tc_services *services;
    uint32_t first;
};

static bool is_member(const struct group *group, uint32_t service)
{
    return service != TC_SERVICE_NONE && group->services->list[service].group == group->first;
}

static uint32_t count_members(const struct group *group)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < group->services->count; i++)
        count += is_member(group, i);
    return count;
}

/* How many processes dialled this end of a service; `members`: only those of the group. */
static uint32_t count_dials(const struct group *group, uint32_t service, uint16_t port, bool members)
{
    uint32_t count = 0;
    for (size_t i = 0; i < group->services->dial_count; i++) {
        const struct tc_dial *dial = &group->services->dials[i];
        count += dial->to == service && dial->at.port == port && (!members || is_member(group, dial->from_service));
    }
    return count;
}

/* The place of a service's port for peers among its ports: the one that the others dial most. */
static uint32_t find_peer_end(const struct group *group, uint32_t service, uint32_t *dials)
{
    uint32_t best = 0;
    const struct tc_service *s = &group->services->list[service];
    *dials = 0;
    for (uint32_t i = 0; i < s->end_count; i++) {
        const uint32_t count = count_dials(group, service, s->ends[i].port, true);
        if (count > *dials) {
            *dials = count;
            best = i;
        }
    }
    return best;
}

/* On which end a replica listens for its peers: that of its configuration; else the one that they dial; else, since of
 * two replicas only one may dial the other, the one that has the same place as in the other replicas. */
static const struct tc_socket_end *choose_end(const struct group *group, uint32_t service)
{
    const struct tc_service *s = &group->services->list[service];
    uint32_t dials, most = 0, place = 0;
    for (uint32_t i = 0; i < s->end_count; i++)
        if (s->ends[i].port == s->program.peer_port)
            return &s->ends[i];
    const uint32_t own = find_peer_end(group, service, &dials);
    if (dials > 0)
        return &s->ends[own];
    for (uint32_t i = 0; i < group->services->count; i++) {
        const uint32_t other = is_member(group, i) ? find_peer_end(group, i, &dials) : 0;
        if (is_member(group, i) && dials > most) {
            most = dials;
            place = other;
        }
    }
    return &s->ends[place < s->end_count ? place : 0];
}

/* ---- addresses ---- */

static const struct tc_socket_end localhost = {.ip = {[10] = 0xff, [11] = 0xff, 127, 0, 0, 1}};

/* An address at which a listener on every address is reached: the one that was dialled; else that of its container, or
 * of this machine if other machines connect to it; else the loopback. */
static struct tc_socket_end find_address(const struct group *group, uint32_t service, const struct tc_socket_end *end)
{
    struct tc_socket_end address = localhost;
    const struct tc_service *s = &group->services->list[service];
    uint8_t ip[16];
    if (!tc_socket_end_is_wildcard(end))
        return *end;
    if (s->location && s->location->contact->network.address_count > 0)
        memcpy(address.ip, s->location->contact->network.addresses[0], sizeof address.ip);
    else if (!s->location && (s->space > 0 || s->has_distant_peer) && tc_process_address(s->process.pid, ip))
        memcpy(address.ip, ip, sizeof ip);
    for (size_t i = 0; i < group->services->dial_count; i++)
        if (group->services->dials[i].to == service && group->services->dials[i].at.port == end->port)
            address = group->services->dials[i].at;
    address.port = end->port;
    return address;
}

/* Leaves out the folder of the program. */
static struct tc_discovered_process describe_process(pid_t pid, const char *arguments, size_t len)
{
    struct tc_discovered_process process = {.pid = pid};
    const char *slash = len ? strrchr(arguments, '/') : NULL;
    if (slash) {
        len -= (size_t)(slash + 1 - arguments);
        arguments = slash + 1;
    }
    const size_t most = len < sizeof process.command ? len : sizeof process.command;
    for (size_t i = 0; i + 1 < most; i++)
        process.command[i] = arguments[i] ? arguments[i] : ' ';
    return process;
}

static bool is_connected(const struct group *group)
{
    for (size_t i = 0; i < group->services->dial_count; i++)
        if (is_member(group, group->services->dials[i].from_service) && is_member(group, group->services->dials[i].to))
            return true;
    return false;
}

static struct tc_discovered_replica describe_replica(const struct group *group, uint32_t service)
{
    const struct tc_service *s = &group->services->list[service];
    struct tc_discovered_replica replica = {.process = describe_process(s->process.pid, s->arguments, s->arguments_len),
                                            .program = s->program,
                                            .inspected = s->process,
                                            .is_apart = s->space > 0,
                                            .contact = s->location ? s->location->contact : NULL};
    replica.process.address = find_address(group, service, choose_end(group, service));
    replica.process.addresses = s->end_count;
    for (uint32_t i = 0; i < s->end_count; i++)
        if (s->program.rpc_port && s->ends[i].port == s->program.rpc_port) {
            replica.rpc = s->ends[i];
            if (tc_socket_end_is_wildcard(&s->ends[i]))
                memcpy(replica.rpc.ip, s->program.at[0] ? localhost.ip : replica.process.address.ip,
                       sizeof replica.rpc.ip);
        }
    return replica;
}

/* ---- clusters ---- */

static void add_clients(const struct group *group, struct tc_discovered_cluster *cluster)
{
    char arguments[TC_DISCOVERED_COMMAND_MAX];
    for (size_t i = 0; i < group->services->dial_count; i++) {
        const struct tc_dial *dial = &group->services->dials[i];
        bool known = is_member(group, dial->from_service) || !is_member(group, dial->to);
        for (size_t k = 0; k < cluster->client_count && !known; k++)
            known = cluster->clients[k].pid == dial->from;
        if (known)
            continue;
        struct tc_inspected client = {.pid = dial->from};
        if (dial->from_service != TC_SERVICE_NONE)
            client = group->services->list[dial->from_service].process;
        const size_t len = tc_inspected_text(&client, TC_PROCESS_ARGUMENTS, arguments, sizeof arguments);
        cluster->clients[cluster->client_count++] = describe_process(dial->from, arguments, len);
    }
}

static int add_cluster(const struct group *group, uint32_t members, struct tc_discovered *found, struct tc_error *err)
{
    struct tc_discovered_cluster *cluster = &found->clusters[found->cluster_count++];
    cluster->replicas = calloc(TC_REPLICAS_MAX, sizeof *cluster->replicas);
    cluster->clients = calloc(group->services->dial_count + 1, sizeof *cluster->clients);
    if (!cluster->replicas || !cluster->clients)
        return tc_error_set(err, TC_EMEMORY, "no memory for a cluster of %u replicas", members);
    for (uint32_t i = 0; i < group->services->count; i++)
        if (is_member(group, i))
            cluster->replicas[cluster->replica_count++] = describe_replica(group, i);
    cluster->is_connected = is_connected(group);
    cluster->has_relays = group->services->list[group->first].location != NULL;
    add_clients(group, cluster);
    return tc_discovered_map(cluster, err);
}

static int fill_found(const struct tc_survey *survey, const struct tc_services *services, struct tc_discovered *found,
                      struct tc_error *err)
{
    int result = 0;
    found->hidden = survey->processes.hidden ? services->hidden : 0;
    found->closed = survey->closed;
    found->clusters = calloc(services->count + 1, sizeof *found->clusters);
    found->others = calloc(services->count + 1, sizeof *found->others);
    if (!found->clusters || !found->others)
        return tc_error_set(err, TC_EMEMORY, "no memory for %zu processes", services->count);
    for (uint32_t i = 0; result == 0 && i < services->count; i++) {
        const struct tc_service *s = &services->list[i];
        const struct group group = {services, s->group};
        const uint32_t members = count_members(&group);
        if ((members < REPLICAS_MIN && !s->program.protocol[0]) || members > TC_REPLICAS_MAX) {
            struct tc_discovered_process *other = &found->others[found->other_count++];
            *other = describe_process(s->process.pid, s->arguments, s->arguments_len);
            other->address = s->ends[0];
            other->addresses = s->end_count;
        } else if (s->group == i) {
            result = add_cluster(&group, members, found, err);
        }
    }
    return result;
}

int tc_discover(const struct tc_locations *locations, struct tc_discovered *found, struct tc_error *err)
{
    TC_AUTO(tc_survey) survey = {0};
    TC_AUTO(tc_services) services = {0};
    *found = (struct tc_discovered){0};
    int result = locations ? tc_services_read_locations(locations, found, &services, err)
                           : tc_survey_update(&survey, NULL, 0, err);
    if (result == 0 && !locations)
        result = tc_services_read(&survey, &services, err);
    if (result == 0) {
        tc_services_group(&services);
        result = fill_found(&survey, &services, found, err);
    }
    return result;
}

void tc_discovered_free(struct tc_discovered *found)
{
    for (size_t i = 0; i < found->cluster_count; i++) {
        free(found->clusters[i].replicas);
        free(found->clusters[i].clients);
        free(found->clusters[i].map);
    }
    for (size_t i = 0; i < found->location_count; i++)
        tc_contact_dismiss(found->locations[i].contact);
    for (size_t i = 0; i < found->location_count; i++) {
        tc_contact_close(found->locations[i].contact);
        free(found->locations[i].sockets);
    }
    free(found->locations);
    free(found->clusters);
    free(found->others);
    *found = (struct tc_discovered){0};
}

struct tc_discovered_cluster *tc_discovered_by_port(const struct tc_discovered *found, uint16_t port)
{
    for (size_t i = 0; i < found->cluster_count; i++)
        for (size_t k = 0; k < found->clusters[i].replica_count; k++)
            if (found->clusters[i].replicas[k].process.address.port == port)
                return &found->clusters[i];
    return NULL;
}
