/* The files of /proc that tell the machine's time or load. They show an idle machine, on the clock of the node that
 * runs. The files of a single process, such as /proc/self/stat, stay the kernel's. */
#ifndef TC_WARP_PROC_FILES_H
#define TC_WARP_PROC_FILES_H

#include <stdbool.h>

/* Mounts a file of ours over each. They are made in `folder`, a tmpfs that the caller may then unmount. */
void tc_warp_cover_proc_files(const char *folder);

/* A node opens `path`. If that may be one of the files, it is kept current from now on. False: it is one of them, but
 * could not be covered. */
bool tc_warp_open_proc_file(const char *path);

/* Writes the clocks of tc_warp.page into the files that a node has opened. */
void tc_warp_update_proc_files(void);

#endif
