/* A node that consists of several commands. Private to this folder. */
#ifndef TC_PROCESS_GROUP_H
#define TC_PROCESS_GROUP_H

#include "child.h"

/* In the node's process, once it has its descriptors, namespaces and environment: forks a process for each command, and
 * returns that command's arguments in it. The caller itself stays as their parent and leader of their process group. It
 * exits as the first command does, or as another one that fails before. For clients, a first command that succeeds is
 * like the others: the caller exits once all have. */
char *const *tc_process_group_start(const struct tc_process_child *child);

#endif
