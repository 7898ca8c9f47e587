/* Finds the node that writes a file, where several write into one directory. */
#ifndef TC_PROCESS_WRITER_H
#define TC_PROCESS_WRITER_H

#include <stddef.h>
#include <sys/types.h>

/* The index in `pids` of the process that has a file open for writing of which the path ends in `suffix`, which begins
 * with a slash or is a whole name; else of the one with its pid as a number in `suffix`; else -1. Each process stands
 * for its process group, if it leads one. Entries that are 0 are skipped. Reads /proc, which takes milliseconds. */
int tc_process_find_writer(const pid_t *pids, size_t count, const char *suffix);

#endif
