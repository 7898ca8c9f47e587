/* Finds the process of a replica on this machine: by the address on which it listens, or by `pid` or `container` in the
 * cluster file. */
#include "processes.h"

#include "proxy/base/net/listen.h"
#include "proxy/nodes/sockets/container.h"

#include <stdlib.h>
#include <string.h>

/* True if the process only passes connections on, so that it is not the replica. */
static bool is_forwarder(pid_t pid)
{
    static const char *const names[] = {"docker-proxy", "rootlessport", "ssh", "kubectl", "socat"};
    char path[TC_PATH_MAX];
    const char *slash = tc_process_link(pid, "exe", path, sizeof path) ? strrchr(path, '/') : NULL;
    for (size_t i = 0; slash && i < sizeof names / sizeof *names; i++)
        if (strcmp(slash + 1, names[i]) == 0)
            return true;
    return false;
}

static int find_by_address(const struct tc_survey *survey, const char *text, struct tc_run_process *process,
                           struct tc_error *err)
{
    struct tc_endpoint endpoint;
    struct tc_socket_end address;
    size_t space;
    if (tc_endpoint_parse(text, &endpoint, err))
        return TC_EUSAGE;
    address.port = tc_endpoint_port(&endpoint);
    tc_endpoint_ip(&endpoint, address.ip);
    const struct tc_socket *listener = tc_survey_listener(survey, &address, &space);
    if (!listener && !tc_survey_is_here(survey, &address))
        return tc_error_set(err, TC_EUNSUPPORTED, "%s is an address of another machine", text);
    if (!listener)
        return tc_error_set(err, TC_ENOT_FOUND, "no process on this machine listens on %s", text);
    const struct tc_process *owner = tc_survey_owner(survey, listener->inode);
    if (!owner)
        return tc_error_set(err, TC_EPERMISSION,
                            "the process that listens on %s belongs to another user: run turncoat by sudo", text);
    if (is_forwarder(owner->pid))
        return tc_error_set(err, TC_EUNSUPPORTED,
                            "process %d only forwards %s: name the replica's own in the cluster file, by pid = NUMBER "
                            "or container = \"NAME\"",
                            (int)owner->pid, text);
    *process = (struct tc_run_process){.pid = owner->pid, .port = address.port, .listener = listener->inode};
    return 0;
}

/* The process that listens on the replica's port in the network namespace of `first`, the first process of a container;
 * `first` itself if none does. */
static void find_in_container(const struct tc_survey *survey, pid_t first, uint16_t port,
                              struct tc_run_process *process)
{
    *process = (struct tc_run_process){.pid = first, .port = port};
    size_t space = survey->space_count;
    for (size_t i = 0; i < survey->processes.count && space == survey->space_count; i++)
        if (survey->processes.list[i].pid == first)
            space = tc_survey_space_of(survey, &survey->processes.list[i]);
    for (size_t i = 0; space && space < survey->space_count && i < survey->spaces[space].sockets.listener_count; i++) {
        const struct tc_socket *listener = &survey->spaces[space].sockets.listeners[i];
        const struct tc_process *owner = listener->local.port == port ? tc_survey_owner(survey, listener->inode) : NULL;
        if (owner)
            *process = (struct tc_run_process){.pid = owner->pid, .port = port, .listener = listener->inode};
    }
}

static int find_process(const struct tc_run_nodes *nodes, const struct tc_survey *survey, uint16_t node,
                        struct tc_run_process *process, struct tc_error *err)
{
    const struct tc_cluster_node *given = &nodes->scenario->cluster.nodes[node];
    const char *address = tc_run_node_address((void *)(uintptr_t)nodes, node), *colon = strrchr(address, ':');
    const uint16_t port = colon ? (uint16_t)strtoul(colon + 1, NULL, 10) : 0;
    pid_t first;
    if (given->pid) {
        *process = (struct tc_run_process){.pid = (pid_t)given->pid, .port = port};
        return 0;
    }
    if (!given->container[0])
        return find_by_address(survey, address, process, err);
    const int result = tc_container_find(given->container, &first, err);
    if (result == 0)
        find_in_container(survey, first, port, process);
    return result;
}

int tc_run_locate(const struct tc_run_nodes *nodes, const struct tc_survey *survey, uint16_t node,
                  struct tc_run_process *process, struct tc_error *err)
{
    struct tc_processes now = {0};
    size_t holders = 0;
    const int found = find_process(nodes, survey, node, process, err);
    if (found < 0)
        return found;
    /* The process may have ended since the survey, and another one may have its pid: it has the listener only if it is
     * the same, and `started` then identifies it. */
    process->started = tc_process_started(process->pid);
    const bool lives = process->started && tc_process_user(process->pid, &process->user);
    int result = lives ? tc_processes_read(&now, &process->pid, 1, err) : TC_ENOT_FOUND;
    if (result == 0 && process->listener && !tc_processes_holders(&now, process->listener, &holders))
        result = TC_ENOT_FOUND;
    tc_processes_free(&now);
    if (result == TC_ENOT_FOUND && nodes->scenario->cluster.nodes[node].pid)
        return tc_error_set(err, TC_EUSAGE, "there is no process %d, its pid in %s", (int)process->pid,
                            tc_run_cluster_path(nodes));
    return result == TC_ENOT_FOUND ? tc_error_set(err, result, "its process %d has just ended", (int)process->pid)
                                   : result;
}
