/* What can be read of a running process: its command, and its files as it sees them. The process may be on another
 * machine, where a relay reads them. */
#ifndef TC_SOCKETS_FACTS_H
#define TC_SOCKETS_FACTS_H

#include "proxy/base/types.h"

#include <sys/types.h>

/* A row consists of texts that end with a NUL each. A path is a row of one text. */
enum tc_process_fact {
    TC_PROCESS_ARGUMENTS,   /* a row */
    TC_PROCESS_ENVIRONMENT, /* a row of NAME=value */
    TC_PROCESS_PROGRAM,     /* the path of its executable */
    TC_PROCESS_DIRECTORY,   /* the path of its working directory */
    TC_PROCESS_OUTPUT,      /* the path of the regular file that gets its standard output, or else its errors */
    TC_PROCESS_OPEN_FILES,  /* a row of paths */
    TC_PROCESS_MOUNTS,      /* the text of /proc/PID/mounts */
    TC_PROCESS_GROUPS,      /* the text of /proc/PID/cgroup */
    TC_PROCESS_FILE,        /* the bytes of the regular file at `path`, from `offset` on */
    TC_PROCESS_FOLDER,      /* a row of the names in the directory at `path`; those of directories end with a slash */
    TC_PROCESS_TARGET,      /* the path to which `path` leads through all links, as TC_PROCESS_OPEN_FILES writes it */
    TC_PROCESS_FACTS
};

struct tc_process_question {
    enum tc_process_fact fact;
    const char *path; /* absolute; NULL if the fact needs none */
    uint64_t offset;
};

/* A process on this machine or on another. */
struct tc_inspected {
    pid_t pid;
    /* As tc_process_fact. NULL: the process is on this machine. */
    ssize_t (*read)(void *self, pid_t pid, const struct tc_process_question *question, char *out, size_t size);
    void *self;
};

/* Writes at most `size` bytes, and leaves out what does not fit. Returns their number, or minus an errno. */
ssize_t tc_process_fact(pid_t pid, const struct tc_process_question *question, char *out, size_t size);
ssize_t tc_inspected_read(const struct tc_inspected *process, const struct tc_process_question *question, char *out,
                          size_t size);

/* Reads a fact that needs no path, and makes sure that it ends with a NUL. Returns the number of bytes; 0, with an
 * empty text: it is not known. */
size_t tc_inspected_text(const struct tc_inspected *process, enum tc_process_fact fact, char *out, size_t size);

/* Opens the root directory of a process. The descriptor, or -1 with errno. */
int tc_process_open_root(pid_t pid);

/* Opens a path below that directory for reading, without blocking. Links cannot lead out of it, so a container cannot
 * make its reader open a file of the machine. The descriptor, or -1 with errno. */
int tc_process_open_file(int root_fd, const char *path);

#endif
