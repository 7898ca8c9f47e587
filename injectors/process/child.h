/* A node as the supervisor keeps it: what to execute, where, and its state. Private to this folder. */
#ifndef TC_PROCESS_CHILD_H
#define TC_PROCESS_CHILD_H

#include "wire.h"

#include <sys/socket.h>
#include <sys/types.h>

struct tc_process_child {
    pid_t pid; /* 0: not running */
    uint32_t incarnation;
    bool known, start_again, wipe;
    bool is_paused;
    bool is_read; /* the coverage counters of this incarnation have been read */
    struct tc_disk_state disk;
    bool is_client, has_terminal;
    bool is_draining; /* it counts as running until its whole process group has ended */
    bool is_stopping; /* it was asked to end, or killed */
    int side_status;  /* with has_lost_side: the status of wait that is reported as the node's */
    bool has_lost_side;
    int listen_fd, net_fd;
    struct tc_process_files files;
    struct sockaddr_storage address; /* of listen_fd */
    socklen_t address_length;
    char **texts; /* one allocation: the lists below, then the strings that all members point to */
    char *const *commands[1 + TC_PROCESS_BESIDE_MAX]; /* each NULL-terminated */
    char *const *health;                              /* likewise; empty: none */
    uint64_t health_interval_ns;
    struct tc_process_identity identity;
    char *const *environment;
    struct tc_process_mount mounts[TC_PROCESS_MOUNTS_MAX];
    size_t beside_count, environment_count, mount_count;
    const char *stderr_path, *data_dir, *directory, *stop;
    struct tc_process_side side;
    struct tc_process_child *next_side; /* owned: the node's first side service, or the one after this; NULL: none */
    struct tc_process_side_state *side_states; /* of a node: sides.h */
    pid_t group;          /* of a side service that is started again: its node's process group; else 0 */
    bool has_groups_view; /* it sees the files as the leader of that group does */
};

/* Copies the fields of a SPAWN command and takes over its descriptors; false if it is malformed or memory is
 * exhausted: the descriptors are then closed. */
bool tc_process_child_store(struct tc_process_child *child, const struct tc_process_command *command,
                            const int *descriptors, size_t count);

/* Call it before the child is started. It also empties the mounts of its side services. */
void tc_process_child_empty_memory(const struct tc_process_child *child);

/* In the forked process: enters its namespaces and directories, and executes the program. Why it could not is written
 * to its standard error; the exit code is then 127. errors_fd: -1 if the child has a stderr_path. */
_Noreturn void tc_process_child_execute(const struct tc_process_child *child, int output_fd, int errors_fd,
                                        pid_t supervisor_pid);
/* Whether its standard error is read, too. */
bool tc_process_child_has_errors(const struct tc_process_child *child);

/* In another forked process: the same for its command `stop`, whose output is discarded. */
_Noreturn void tc_process_child_stop(struct tc_process_child *child, pid_t supervisor_pid);

#endif
