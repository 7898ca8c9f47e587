/* Which processes have which sockets open, from /proc. */
#ifndef TC_PROCESSES_H
#define TC_PROCESSES_H

#include "proxy/base/error.h"

#include <sys/types.h>

#define TC_PROCESSES_MAX      65536
#define TC_SOCKET_HOLDERS_MAX (1u << 20)

struct tc_process {
    pid_t pid;
    uint64_t netspace; /* its network namespace: the inode number of /proc/PID/ns/net */
};

/* One descriptor of a socket. Processes may share a socket: a parent passes it to a child. */
struct tc_socket_holder {
    uint32_t inode;   /* of the socket */
    uint32_t process; /* index in the list of processes */
};

/* Start with {0}. */
struct tc_processes {
    struct tc_process *list;
    struct tc_socket_holder *holders; /* sorted by inode */
    size_t count, holder_count;
    size_t size, holder_size; /* entries that there is memory for */
    size_t hidden;            /* processes of other users, whose descriptors may not be read */
};

/* Replaces the content by the processes that run now: all, or only those in `only` if it is not NULL. Processes that
 * end meanwhile are left out. TC_EIO: /proc cannot be read; TC_EMEMORY; TC_ELIMIT. */
int tc_processes_read(struct tc_processes *processes, const pid_t *only, size_t only_count, struct tc_error *err);
void tc_processes_free(struct tc_processes *processes);

/* The holders of a socket: the first of *count. NULL: no process that may be read has it. */
const struct tc_socket_holder *tc_processes_holders(const struct tc_processes *processes, uint32_t inode,
                                                    size_t *count);

/* ---- one process ---- */

/* Reads the beginning of a file in /proc/PID, with a NUL behind it. Returns its length; 0: the process has ended. */
size_t tc_process_read(pid_t pid, const char *name, char *text, size_t size);

/* Where a field begins in the text of the file "stat", by its number in proc(5), from 3 on; "" if the text lacks it. */
const char *tc_process_stat_field(const char *stat, int field);

/* The target of a link in /proc/PID, such as "exe", "cwd" or "fd/1". False: it has ended, or may not be read. */
bool tc_process_link(pid_t pid, const char *name, char *path, size_t size);

/* When it started, in clock ticks since the machine's start: tells it from a later process with the same pid. 0: it has
 * ended. */
uint64_t tc_process_started(pid_t pid);

#define TC_ACCOUNT_GROUPS_MAX 64

/* With whose rights a process runs. */
struct tc_process_user {
    uid_t user;
    gid_t group, groups[TC_ACCOUNT_GROUPS_MAX]; /* the supplementary ones; further ones are left out */
    size_t group_count;
};

/* False: it has ended. */
bool tc_process_user(pid_t pid, struct tc_process_user *user);

/* True if this address (IPv4 as ::ffff:a.b.c.d) is one of the process's network namespace; pid 0: the caller's. */
bool tc_process_has_address(pid_t pid, const uint8_t ip[static 16]);

/* The first IPv4 address of its network namespace that is not the loopback's. False: it has none. */
bool tc_process_address(pid_t pid, uint8_t ip[static 16]);

#endif
