/* Writes the ELF core file of a process. gcore cannot do that, since the scheduler traces the process already. The
 * kernel would end the process, and write where the machine's core_pattern says. */
#ifndef TC_WARP_CORE_H
#define TC_WARP_CORE_H

#include "internal.h"

/* A line of /proc/PID/maps. */
struct tc_warp_mapping {
    uint64_t start, end, offset;
    char rights[5]; /* as in "r-xp" */
    char *path;     /* begins with a slash only for a file */
};

struct tc_warp_mappings {
    struct tc_warp_mapping *items;
    size_t count;
};

/* Lists the readable memory of the thread's process. The caller frees the list. Without memory the run ends. */
struct tc_warp_mappings tc_warp_read_mappings(const struct tc_warp_thread *t);
void tc_warp_free_mappings(struct tc_warp_mappings *mappings);

/* Writes a sparse file to `fd`, and does not change the process. A debugger shows `first` as the current thread, with
 * this signal (0: none). Threads that are IN_KERNEL are left out. False with errno. */
bool tc_warp_write_core(int fd, const struct tc_warp_thread *first, int signal,
                        const struct tc_warp_mappings *mappings);

#endif
