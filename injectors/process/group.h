/* A node that consists of several commands. Private to this folder. */
#ifndef TC_PROCESS_GROUP_H
#define TC_PROCESS_GROUP_H

#include "child.h"

/* The side services of a node, by their numbers minus 1. In a side service, the only socket leads to the node. */
struct tc_process_group {
    size_t count;
    pid_t pids[TC_PROCESS_BESIDE_MAX];
    int sockets[TC_PROCESS_BESIDE_MAX]; /* a byte lets the service start; its end is closed once it is healthy */
};

/* In the node's process, before it enters its namespaces: forks the side services. Returns `node` in the caller. In a
 * new process it returns that side service, once tc_process_group_start lets it start. A failure exits with 127. */
const struct tc_process_child *tc_process_group_fork_sides(const struct tc_process_child *node,
                                                           struct tc_process_group *group);

/* Closes all descriptors from `first` on, except the group's sockets. */
void tc_process_group_close_others(const struct tc_process_group *group, int first);

/* Writes to `fd` that the side service or command has failed with this status of wait. True: the node must end. */
bool tc_process_group_report_failure(int fd, const struct tc_process_child *side, int wait_status);

/* Call it once the process has its descriptors, namespaces and environment. For a side service or a node with one
 * process, it returns the command. Otherwise it starts the side services in turn, forks a process for each command, and
 * returns that command's arguments in it. The caller itself stays as their parent and leader of their process group. It
 * exits as the first command does, or as another one that fails before. For clients, a first command that succeeds is
 * like the others: the caller exits once all have. */
char *const *tc_process_group_start(const struct tc_process_child *child, const struct tc_process_group *group);

#endif
