/* Reads the command line and the files of a running process, to find out which node it is. An edge. */
#ifndef TC_DRIVER_INSPECT_H
#define TC_DRIVER_INSPECT_H

#include "lua/host/config/scenario.h"
#include "proxy/nodes/sockets/facts.h"

#include <sys/types.h>

#define TC_INSPECT_CONFIG_MAX ((size_t)1 << 20) /* bytes that are read of a configuration file */

/* What is known of a process. */
struct tc_program {
    char protocol[TC_NAME_MAX];               /* "": not recognised, and of the rest only log and at may be known */
    char id[TC_NAME_MAX];                     /* of its cluster */
    uint32_t f;                               /* 0: not known */
    int32_t number;                           /* its own id; -1: not known */
    uint16_t peer_port;                       /* on which it listens for its peers; 0: not known */
    uint16_t rpc_port;                        /* 0: none, or not known */
    char home[TC_PATH_MAX], log[TC_PATH_MAX]; /* absolute; "": not known */
    char key[TC_PATH_MAX],
        public_key[TC_PATH_MAX]; /* files; a relative path begins at the cluster file; "": not known */
    char unit[TC_NAME_MAX];      /* the service of systemd whose journal gets its output; "": none */
    char
        at[TC_PATH_MAX]; /* for its cluster file, whose paths are then its own; "": it sees the files of this machine */
};

/* The value of `--name VALUE` or `--name=VALUE`, borrowed from `arguments` (`len` bytes, as in /proc/PID/cmdline).
 * NULL: not given. */
const char *tc_inspect_option(const char *arguments, size_t len, const char *name);

/* Makes a path of the process absolute. It stays relative if the working directory cannot be read; "": too long. */
void tc_inspect_path(const struct tc_inspected *process, const char *path, char out[static TC_PATH_MAX]);

/* Reads at most `size` bytes of a file as the process sees it: a container has files of its own. Returns `*len` bytes
 * and a NUL, which the caller frees. NULL: it cannot be opened or is no regular file, or out of memory. */
char *tc_inspect_file(const struct tc_inspected *process, const char *path, size_t size, size_t *len);

#endif
