/* The processes that listen, and the connections between them. */
#include "internal.h"

#include <stdlib.h>
#include <string.h>

uint32_t tc_services_find(const struct tc_services *services, const struct tc_discovered_location *location, pid_t pid)
{
    for (size_t i = 0; i < services->count; i++)
        if (services->list[i].process.pid == pid && services->list[i].location == location)
            return (uint32_t)i;
    return TC_SERVICE_NONE;
}

static uint32_t add_service(struct tc_services *services, const struct tc_discovered_location *location, size_t space,
                            pid_t pid)
{
    char at[TC_PATH_MAX];
    const uint32_t known = tc_services_find(services, location, pid);
    if (known != TC_SERVICE_NONE || services->count == TC_SERVICES_MAX)
        return known;
    struct tc_service *service = &services->list[services->count];
    struct tc_inspected process = {.pid = pid};
    if (location)
        process = tc_contact_inspect(location->contact, pid);
    *service = (struct tc_service){
        .process = process, .location = location, .space = space, .group = (uint32_t)services->count};
    service->arguments_len =
        tc_inspected_text(&process, TC_PROCESS_ARGUMENTS, service->arguments, sizeof service->arguments);
    (void)tc_inspected_text(&process, TC_PROCESS_PROGRAM, service->file, sizeof service->file);
    tc_recognise(&process, location ? tc_location_text(&location->location, at) : NULL, service->arguments,
                 service->arguments_len, &service->program);
    return (uint32_t)services->count++;
}

/* A listener for IPv4 and one for IPv6 on the same port count once. */
static void add_end(struct tc_service *service, const struct tc_socket_end *end)
{
    uint32_t at = 0;
    while (at < service->end_count && service->ends[at].port < end->port)
        at++;
    if ((at < service->end_count && service->ends[at].port == end->port) || service->end_count == TC_SERVICE_ENDS_MAX)
        return;
    memmove(&service->ends[at + 1], &service->ends[at], (service->end_count - at) * sizeof *service->ends);
    service->ends[at] = *end;
    service->end_count++;
}

void tc_services_add_listener(struct tc_services *services, const struct tc_discovered_location *location, size_t space,
                              pid_t pid, const struct tc_socket_end *end)
{
    const uint32_t service = add_service(services, location, space, pid);
    if (service != TC_SERVICE_NONE)
        add_end(&services->list[service], end);
}

static bool listens_on(const struct tc_service *service, uint16_t port)
{
    for (uint32_t i = 0; i < service->end_count; i++)
        if (service->ends[i].port == port)
            return true;
    return false;
}

void tc_services_add_dial(struct tc_services *services, const struct tc_dial *dial)
{
    if (dial->to == TC_SERVICE_NONE || !listens_on(&services->list[dial->to], dial->at.port))
        return;
    for (size_t i = 0; i < services->dial_count; i++)
        if (services->dials[i].from == dial->from && services->dials[i].from_service == dial->from_service &&
            services->dials[i].to == dial->to && tc_socket_end_compare(&services->dials[i].at, &dial->at) == 0)
            return;
    services->dials[services->dial_count++] = *dial;
}

/* Adds the connection if this is its dialling end. */
static void read_connection(const struct tc_survey *survey, size_t space, const struct tc_socket *connection,
                            struct tc_services *services)
{
    size_t at = space;
    const struct tc_process *from = tc_survey_owner(survey, connection->inode);
    const struct tc_socket *end = from ? tc_survey_other_end(survey, connection, &at) : NULL;
    const struct tc_process *to = end ? tc_survey_owner(survey, end->inode) : NULL;
    const uint32_t own = from ? tc_services_find(services, NULL, from->pid) : TC_SERVICE_NONE;
    const uint16_t port = own != TC_SERVICE_NONE ? services->list[own].program.peer_port : 0;
    if (port && !end && !tc_socket_end_is_loopback(&connection->peer))
        services->list[own].has_distant_peer |= connection->local.port == port || connection->peer.port == port;
    if (to && to != from)
        tc_services_add_dial(services,
                             &(struct tc_dial){from->pid, own, tc_services_find(services, NULL, to->pid), end->local});
}

int tc_services_reserve(struct tc_services *services, size_t listeners, size_t connections, struct tc_error *err)
{
    listeners = listeners < TC_SERVICES_MAX ? listeners : TC_SERVICES_MAX;
    services->list = calloc(listeners + 1, sizeof *services->list);
    services->dials = calloc(connections + 1, sizeof *services->dials);
    if (!services->list || !services->dials)
        return tc_error_set(err, TC_EMEMORY, "no memory for %zu listeners", listeners);
    return 0;
}

int tc_services_read(const struct tc_survey *survey, struct tc_services *services, struct tc_error *err)
{
    size_t connections = 0, listeners = 0;
    for (size_t i = 0; i < survey->space_count; i++) {
        connections += survey->spaces[i].sockets.connection_count;
        listeners += survey->spaces[i].sockets.listener_count;
    }
    if (tc_services_reserve(services, listeners, connections, err) < 0)
        return TC_EMEMORY;
    for (size_t space = 0; space < survey->space_count; space++)
        for (size_t i = 0; i < survey->spaces[space].sockets.listener_count; i++) {
            const struct tc_socket *listener = &survey->spaces[space].sockets.listeners[i];
            const struct tc_process *owner = tc_survey_owner(survey, listener->inode);
            services->hidden += !owner;
            if (owner)
                tc_services_add_listener(services, NULL, space, owner->pid, &listener->local);
        }
    for (size_t space = 0; space < survey->space_count; space++)
        for (size_t i = 0; i < survey->spaces[space].sockets.connection_count; i++)
            read_connection(survey, space, &survey->spaces[space].sockets.connections[i], services);
    return 0;
}

void tc_services_free(struct tc_services *services)
{
    free(services->list);
    free(services->dials);
    *services = (struct tc_services){0};
}
