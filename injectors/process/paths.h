/* Opens paths that an image or a node controls, so that no link leads outside a root directory. */
#ifndef TC_PROCESS_PATHS_H
#define TC_PROCESS_PATHS_H

#include <stdbool.h>

/* As open(), with `root_fd` as the root directory of the path and of its links. With AT_FDCWD in its place the path is
 * the machine's and must have no link. The descriptor is the caller's and closes on exec; -1 with errno. */
int tc_path_open(int root_fd, const char *path, int flags);

/* The same with O_PATH. Missing parents are made, and a missing last part as a directory or an empty file. A link that
 * leads nowhere counts as missing, and is replaced. */
int tc_path_make(int root_fd, const char *path, bool is_directory);

#endif
