/* Where the laboratory keeps what a replica writes. */
#ifndef TC_CLUSTER_WRITTEN_H
#define TC_CLUSTER_WRITTEN_H

#include "commands.h"

/* Calls `visit` with each directory that holds changes to the replica's own directories, its image or its mounts. A
 * directory may not exist yet. The temporary directories that all replicas share are left out. */
void tc_commands_visit_written(const struct tc_commands *commands, uint16_t node,
                               void (*visit)(void *self, const char *path), void *self);

#endif
