/* The processes that listen at other locations: in containers, in pods, or on other machines. */
#include "internal.h"

#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define AT_ONCE 8 /* relays that are started; sshd refuses more than ten logins that are in progress */

/* ---- operands ---- */

static int add_group(const char *url, struct tc_locations *locations, struct tc_error *err)
{
    struct tc_location group;
    const size_t before = locations->count;
    if (tc_location_parse(url, true, &group, err) < 0)
        return TC_EUSAGE;
    const struct tc_way_class *way = tc_way_of(group.way);
    const int status = way->list ? way->list(&group, locations, err) : tc_locations_add(locations, &group, err);
    if (status == 0 && locations->count > before)
        return 0;
    if (status == 0)
        (void)tc_error_set(err, TC_ENOT_FOUND, "nothing of it runs");
    (void)tc_way_advise(way, err);
    return tc_error_wrap(err, "%s", url);
}

/* Compose labels each container with the directory of its project, whatever name that has got. */
static int add_project(const char *path, struct tc_locations *locations, struct tc_error *err)
{
    char folder[PATH_MAX], text[PATH_MAX + 64];
    struct tc_location location;
    struct stat status;
    if (!realpath(path, folder) || stat(folder, &status) < 0)
        return tc_error_set(err, TC_EUSAGE,
                            "'turncoat discover' expects a port, a Compose file, or a URL with ssh, docker, podman, "
                            "compose or kubernetes, found '%s'",
                            path);
    if (!S_ISDIR(status.st_mode))
        *strrchr(folder, '/') = '\0';
    (void)snprintf(text, sizeof text, "label=com.docker.compose.project.working_dir=%s", folder);
    if (!tc_way_find_container(text, &location))
        return tc_error_set(err, TC_ENOT_FOUND,
                            "'docker ps' shows no container of a Compose project in %s. Run 'docker compose up' "
                            "first, or name the project, as in compose://NAME",
                            folder);
    (void)snprintf(text, sizeof text, "compose://%s", location.group);
    return add_group(text, locations, err);
}

int tc_discover_add_locations(const char *operand, struct tc_locations *locations, struct tc_error *err)
{
    char url[TC_PATH_MAX];
    if (!tc_way_is_remote(tc_location_way(operand)))
        return add_project(operand, locations, err);
    const char *options = operand + strcspn(operand, "?");
    const char *names = (const char *)memrchr(operand, '/', strcspn(operand, ",?")) + 1;
    int status = 0;
    for (const char *name = names; status == 0 && name <= options; name += strcspn(name, ",?") + 1) {
        (void)snprintf(url, sizeof url, "%.*s%.*s%s", (int)(names - operand), operand, (int)strcspn(name, ",?"), name,
                       options);
        status = add_group(url, locations, err);
    }
    return status;
}

/* ---- relays ---- */

static void *survey_location(void *self)
{
    struct tc_discovered_location *location = self;
    struct tc_instance instance = {0};
    char text[TC_PATH_MAX];
    if (tc_contact_start(&location->location, &instance, &location->contact, &location->error) < 0)
        return NULL;
    location->sockets = tc_contact_survey(location->contact, &location->socket_count);
    if (!location->sockets)
        (void)tc_error_set(&location->error, TC_EUNREACHABLE, "%s: the relay cannot list the sockets there",
                           tc_location_text(&location->location, text));
    return NULL;
}

static int survey_locations(struct tc_discovered_location *locations, size_t count, struct tc_error *err)
{
    pthread_t threads[AT_ONCE];
    size_t started = 0;
    for (size_t i = 0; i < count; i++)
        if (pthread_create(&threads[started], NULL, survey_location, &locations[i]) == 0)
            started++;
        else
            (void)survey_location(&locations[i]);
    for (size_t i = 0; i < started; i++)
        (void)pthread_join(threads[i], NULL);
    for (size_t i = 0; i < count; i++)
        if (locations[i].error.code)
            return tc_error_set(err, locations[i].error.code, "%s", locations[i].error.text);
    return 0;
}

/* ---- sockets ---- */

static bool is_same_network(const struct tc_discovered_location *one, const struct tc_discovered_location *other)
{
    return strcmp(one->contact->network.name, other->contact->network.name) == 0;
}

static bool is_listener(const struct tc_relay_socket *socket)
{
    return socket->pid != 0 && socket->pid <= INT32_MAX && socket->ends.destination.port == 0;
}

/* Containers may share their processes, and a host may have two names. */
static bool is_known(const struct tc_services *services, const struct tc_discovered_location *location,
                     const struct tc_socket_end *end)
{
    for (const struct tc_service *other = services->list; other < services->list + services->count; other++)
        for (uint32_t i = 0;
             other->location != location && is_same_network(other->location, location) && i < other->end_count; i++)
            if (other->ends[i].port == end->port)
                return true;
    return false;
}

/* The end of a connection that a service has at one of the locations. */
struct end {
    struct tc_relay_ends ends;
    const struct tc_discovered_location *location;
    uint32_t service;
};

static int compare_peers(const void *a, const void *b)
{
    const struct end *one = a, *other = b;
    return tc_socket_end_compare(&one->ends.destination, &other->ends.destination);
}

/* A Service changes the address that was dialled, but not the dialler's. So the accepting end is found by its peer. */
static void add_dials(const struct end *own, const struct end *all, size_t count, struct tc_services *services)
{
    const struct end wanted = {.ends.destination = own->ends.source};
    const struct end *other = bsearch(&wanted, all, count, sizeof *all, compare_peers);
    while (other && other > all && compare_peers(other - 1, &wanted) == 0)
        other--;
    for (; other && other < all + count && compare_peers(other, &wanted) == 0; other++) {
        if (other->service == own->service ||
            (tc_socket_end_is_loopback(&own->ends.source) && !is_same_network(own->location, other->location)))
            continue;
        const pid_t pid = services->list[own->service].process.pid;
        tc_services_add_dial(services, &(struct tc_dial){pid, own->service, other->service, other->ends.source});
    }
}

static int read_connections(const struct tc_discovered *found, size_t sockets, struct tc_services *services,
                            struct tc_error *err)
{
    struct end *all = calloc(sockets + 1, sizeof *all);
    size_t count = 0;
    if (!all)
        return tc_error_set(err, TC_EMEMORY, "no memory for %zu connections", sockets);
    for (const struct tc_discovered_location *location = found->locations;
         location < found->locations + found->location_count; location++)
        for (const struct tc_relay_socket *one = location->sockets; one < location->sockets + location->socket_count;
             one++) {
            all[count] = (struct end){one->ends, location, tc_services_find(services, location, (pid_t)one->pid)};
            count += one->ends.destination.port != 0 && all[count].service != TC_SERVICE_NONE;
        }
    qsort(all, count, sizeof *all, compare_peers);
    for (const struct end *end = all; end < all + count; end++)
        add_dials(end, all, count, services);
    free(all);
    return 0;
}

int tc_services_read_locations(const struct tc_locations *locations, struct tc_discovered *found,
                               struct tc_services *services, struct tc_error *err)
{
    size_t sockets = 0;
    int status = 0;
    found->locations = calloc(locations->count, sizeof *found->locations);
    if (!found->locations)
        return tc_error_set(err, TC_EMEMORY, "no memory for %zu relays", locations->count);
    found->location_count = locations->count;
    for (size_t i = 0; i < locations->count; i++)
        found->locations[i].location = locations->list[i];
    for (size_t i = 0; status == 0 && i < locations->count; i += AT_ONCE)
        status = survey_locations(found->locations + i, locations->count - i < AT_ONCE ? locations->count - i : AT_ONCE,
                                  err);
    for (size_t i = 0; i < locations->count; i++)
        sockets += found->locations[i].socket_count;
    if (status < 0 || tc_services_reserve(services, sockets, sockets, err) < 0)
        return err->code;
    for (const struct tc_discovered_location *location = found->locations;
         location < found->locations + found->location_count; location++)
        for (const struct tc_relay_socket *one = location->sockets; one < location->sockets + location->socket_count;
             one++)
            if (is_listener(one) && !is_known(services, location, &one->ends.source))
                tc_services_add_listener(services, location, 1, (pid_t)one->pid, &one->ends.source);
    return read_connections(found, sockets, services, err);
}
