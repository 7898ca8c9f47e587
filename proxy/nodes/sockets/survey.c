#include "survey.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

static uint64_t get_own_netspace(void)
{
    struct stat own;
    return stat("/proc/self/ns/net", &own) == 0 ? own.st_ino : 0;
}

static size_t find_space(const struct tc_survey *survey, uint64_t id)
{
    size_t at = 0;
    while (at < survey->space_count && survey->spaces[at].id != id)
        at++;
    return at;
}

/* Opens the namespace `id` through a process in it; 0: the caller's own. */
static int add_space(struct tc_survey *survey, uint64_t id, pid_t pid, struct tc_error *err)
{
    struct tc_netspace *space;
    if (survey->space_count == TC_NETSPACES_MAX)
        return tc_error_set(err, TC_ELIMIT, "more than %d network namespaces", TC_NETSPACES_MAX);
    struct tc_survey_space *larger = realloc(survey->spaces, (survey->space_count + 1) * sizeof *larger);
    if (!larger)
        return tc_error_set(err, TC_EMEMORY, "no memory for the network namespaces");
    survey->spaces = larger;
    const int result = tc_netspace_open(pid, &space, err);
    if (result == TC_ENOT_FOUND)
        return 0; /* the process has just ended */
    if (result && result != TC_EPERMISSION)
        return result;
    survey->spaces[survey->space_count++] = (struct tc_survey_space){.id = id, .space = space};
    return 0;
}

static int open_spaces(struct tc_survey *survey, struct tc_error *err)
{
    int result = survey->space_count ? 0 : add_space(survey, get_own_netspace(), 0, err);
    for (size_t i = 0; result == 0 && !survey->is_confined && i < survey->processes.count; i++) {
        const struct tc_process *process = &survey->processes.list[i];
        if (find_space(survey, process->netspace) == survey->space_count)
            result = add_space(survey, process->netspace, process->pid, err);
    }
    return result;
}

static int compare_connections(const void *a, const void *b)
{
    const struct tc_socket *one = a, *other = b;
    const int order = tc_socket_end_compare(&one->local, &other->local);
    return order ? order : tc_socket_end_compare(&one->peer, &other->peer);
}

int tc_survey_update(struct tc_survey *survey, const pid_t *only, size_t only_count, struct tc_error *err)
{
    int result = tc_processes_read(&survey->processes, only, only_count, err);
    if (result == 0)
        result = open_spaces(survey, err);
    survey->closed = 0;
    for (size_t i = 0; result == 0 && i < survey->space_count; i++) {
        struct tc_sockets *sockets = &survey->spaces[i].sockets;
        survey->closed += !survey->spaces[i].space;
        if (survey->spaces[i].space)
            result = tc_sockets_read(survey->spaces[i].space, sockets, err);
        if (sockets->connection_count > 0)
            qsort(sockets->connections, sockets->connection_count, sizeof *sockets->connections, compare_connections);
    }
    return result;
}

void tc_survey_free(struct tc_survey *survey)
{
    for (size_t i = 0; i < survey->space_count; i++) {
        tc_netspace_free(survey->spaces[i].space);
        tc_sockets_free(&survey->spaces[i].sockets);
    }
    free(survey->spaces);
    tc_processes_free(&survey->processes);
    *survey = (struct tc_survey){0};
}

size_t tc_survey_space_of(const struct tc_survey *survey, const struct tc_process *process)
{
    return find_space(survey, process->netspace);
}

static size_t count_connections(const struct tc_survey *survey, uint32_t process)
{
    size_t count = 0, holders;
    const size_t space = tc_survey_space_of(survey, &survey->processes.list[process]);
    const struct tc_sockets *sockets = space < survey->space_count ? &survey->spaces[space].sockets : NULL;
    for (size_t i = 0; sockets && i < sockets->connection_count; i++) {
        const struct tc_socket_holder *holder =
            tc_processes_holders(&survey->processes, sockets->connections[i].inode, &holders);
        for (size_t k = 0; holder && k < holders; k++)
            count += holder[k].process == process;
    }
    return count;
}

const struct tc_process *tc_survey_owner(const struct tc_survey *survey, uint32_t inode)
{
    size_t count, most = 0;
    uint64_t latest = 0;
    const struct tc_process *best = NULL;
    const struct tc_socket_holder *holders = tc_processes_holders(&survey->processes, inode, &count);
    for (size_t i = 0; holders && i < count; i++) {
        const struct tc_process *process = &survey->processes.list[holders[i].process];
        if (i > 0 && holders[i].process == holders[i - 1].process) /* it has the socket twice */
            continue;
        const size_t connections = count > 1 ? count_connections(survey, holders[i].process) : 0;
        const uint64_t started = count > 1 ? tc_process_started(process->pid) : 0;
        if (best && (connections < most || (connections == most && started <= latest)))
            continue;
        best = process;
        most = connections;
        latest = started;
    }
    return best;
}

static const struct tc_socket *find_connection(const struct tc_sockets *sockets, const struct tc_socket *wanted)
{
    if (sockets->connection_count == 0)
        return NULL;
    return bsearch(wanted, sockets->connections, sockets->connection_count, sizeof *wanted, compare_connections);
}

const struct tc_socket *tc_survey_other_end(const struct tc_survey *survey, const struct tc_socket *connection,
                                            size_t *at)
{
    const struct tc_socket wanted = {.local = connection->peer, .peer = connection->local};
    const struct tc_socket *found = find_connection(&survey->spaces[*at].sockets, &wanted);
    /* Each namespace has a loopback of its own. */
    if (found || tc_socket_end_is_loopback(&connection->local))
        return found;
    for (size_t i = 0; !found && i < survey->space_count; i++) {
        found = find_connection(&survey->spaces[i].sockets, &wanted);
        if (found)
            *at = i;
    }
    return found;
}

static const struct tc_socket *find_listener(const struct tc_sockets *sockets, const struct tc_socket_end *address)
{
    const struct tc_socket *found = NULL;
    for (size_t i = 0; i < sockets->listener_count; i++) {
        const struct tc_socket *listener = &sockets->listeners[i];
        if (tc_socket_end_compare(&listener->local, address) == 0)
            return listener;
        if (listener->local.port == address->port && tc_socket_end_is_wildcard(&listener->local))
            found = listener;
    }
    return found;
}

/* A process in the namespace; -1: none that is known. */
static pid_t find_member(const struct tc_survey *survey, size_t space)
{
    for (size_t i = 0; i < survey->processes.count; i++)
        if (survey->processes.list[i].netspace == survey->spaces[space].id)
            return survey->processes.list[i].pid;
    return -1;
}

/* Each namespace has a loopback of its own: of such addresses only the caller's count. */
static bool has_address(const struct tc_survey *survey, size_t space, const struct tc_socket_end *address)
{
    const pid_t member = space == 0 ? 0 : find_member(survey, space);
    return member >= 0 && (space == 0 || !tc_socket_end_is_loopback(address)) &&
           tc_process_has_address(member, address->ip);
}

bool tc_survey_is_here(const struct tc_survey *survey, const struct tc_socket_end *address)
{
    for (size_t space = 0; space < survey->space_count; space++)
        if (has_address(survey, space, address))
            return true;
    return false;
}

const struct tc_socket *tc_survey_listener(const struct tc_survey *survey, const struct tc_socket_end *address,
                                           size_t *at)
{
    for (*at = 0; *at < survey->space_count; ++*at) {
        const struct tc_socket *found = find_listener(&survey->spaces[*at].sockets, address);
        if (found && has_address(survey, *at, address))
            return found;
    }
    return NULL;
}
