/* The processes that listen, and the connections between them. */
#include "internal.h"

#include <stdlib.h>
#include <string.h>

/* The service of this process; TC_SERVICE_NONE: it does not listen. */
static uint32_t find_service(const struct tc_services *services, pid_t pid)
{
    for (size_t i = 0; i < services->count; i++)
        if (services->list[i].pid == pid)
            return (uint32_t)i;
    return TC_SERVICE_NONE;
}

static uint32_t add_service(struct tc_services *services, pid_t pid, size_t space)
{
    const uint32_t known = find_service(services, pid);
    if (known != TC_SERVICE_NONE || services->count == TC_SERVICES_MAX)
        return known;
    struct tc_service *service = &services->list[services->count];
    *service = (struct tc_service){.pid = pid, .space = space, .group = (uint32_t)services->count};
    service->arguments_len = tc_process_arguments(pid, service->arguments, sizeof service->arguments);
    if (!tc_process_link(pid, "exe", service->file, sizeof service->file))
        service->file[0] = '\0';
    tc_recognise(pid, service->arguments, service->arguments_len, &service->program);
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

static bool listens_on(const struct tc_service *service, uint16_t port)
{
    for (uint32_t i = 0; i < service->end_count; i++)
        if (service->ends[i].port == port)
            return true;
    return false;
}

static void add_dial(struct tc_services *services, const struct tc_dial *dial)
{
    for (size_t i = 0; i < services->dial_count; i++)
        if (services->dials[i].from == dial->from && services->dials[i].to == dial->to &&
            tc_socket_end_compare(&services->dials[i].at, &dial->at) == 0)
            return;
    services->dials[services->dial_count++] = *dial;
}

/* Peers with public addresses are other people's, which must not stand in a file for attacks. */
static bool is_private(const struct tc_socket_end *end)
{
    const uint8_t *ip = end->ip;
    if (!tc_socket_end_is_ipv4(end))
        return (ip[0] & 0xfe) == 0xfc || (ip[0] == 0xfe && (ip[1] & 0xc0) == 0x80); /* fc00::/7, fe80::/10 */
    ip += 12;
    return ip[0] == 10 || (ip[0] == 172 && (ip[1] & 0xf0) == 16) || (ip[0] == 192 && ip[1] == 168) ||
           (ip[0] == 100 && (ip[1] & 0xc0) == 64); /* 10/8, 172.16/12, 192.168/16, 100.64/10 */
}

/* Adds the other end of a connection that leaves this machine, if it is a replica. On links that only peers use, all
 * that dial are; elsewhere clients dial the same port. */
static void read_remote(struct tc_services *services, uint32_t index, const struct tc_socket *connection)
{
    const struct tc_program *program = &services->list[index].program;
    const struct tc_protocol *protocol = program->protocol[0] ? tc_protocol_find(program->protocol) : NULL;
    const bool accepted = connection->local.port == program->peer_port;
    struct tc_remote remote = {index, connection->peer, accepted};
    if (!protocol || !program->peer_port || !is_private(&connection->peer) ||
        (accepted ? !protocol->transport : connection->peer.port != program->peer_port))
        return;
    remote.address.port = program->peer_port;
    for (size_t i = 0; i < services->remote_count; i++)
        if (services->remotes[i].service == index &&
            tc_socket_end_compare(&services->remotes[i].address, &remote.address) == 0) {
            services->remotes[i].is_guess &= accepted;
            return;
        }
    services->remotes[services->remote_count++] = remote;
}

/* Adds the connection if this is its dialling end, or if its other end is on another machine. */
static void read_connection(const struct tc_survey *survey, size_t space, const struct tc_socket *connection,
                            struct tc_services *services)
{
    size_t at = space;
    const struct tc_process *from = tc_survey_owner(survey, connection->inode);
    const struct tc_socket *end = from ? tc_survey_other_end(survey, connection, &at) : NULL;
    const struct tc_process *to = end ? tc_survey_owner(survey, end->inode) : NULL;
    const uint32_t own = from && !end ? find_service(services, from->pid) : TC_SERVICE_NONE;
    if (own != TC_SERVICE_NONE)
        read_remote(services, own, connection);
    const uint32_t service = to && to != from ? find_service(services, to->pid) : TC_SERVICE_NONE;
    if (service != TC_SERVICE_NONE && listens_on(&services->list[service], end->local.port))
        add_dial(services, &(struct tc_dial){from->pid, find_service(services, from->pid), service, end->local});
}

int tc_services_read(const struct tc_survey *survey, struct tc_services *services, struct tc_error *err)
{
    size_t connections = 0, listeners = 0;
    for (size_t i = 0; i < survey->space_count; i++) {
        connections += survey->spaces[i].sockets.connection_count;
        listeners += survey->spaces[i].sockets.listener_count;
    }
    listeners = listeners < TC_SERVICES_MAX ? listeners : TC_SERVICES_MAX;
    services->list = calloc(listeners + 1, sizeof *services->list);
    services->dials = calloc(connections + 1, sizeof *services->dials);
    services->remotes = calloc(connections + 1, sizeof *services->remotes);
    if (!services->list || !services->dials || !services->remotes)
        return tc_error_set(err, TC_EMEMORY, "no memory for %zu listeners", listeners);
    for (size_t space = 0; space < survey->space_count; space++)
        for (size_t i = 0; i < survey->spaces[space].sockets.listener_count; i++) {
            const struct tc_socket *listener = &survey->spaces[space].sockets.listeners[i];
            const struct tc_process *owner = tc_survey_owner(survey, listener->inode);
            const uint32_t service = owner ? add_service(services, owner->pid, space) : TC_SERVICE_NONE;
            services->hidden += !owner;
            if (service != TC_SERVICE_NONE)
                add_end(&services->list[service], &listener->local);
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
    free(services->remotes);
    *services = (struct tc_services){0};
}
