/* In a user namespace an overlay renames a directory only if that lies wholly among its changes. So small directories
 * are copied there before a node starts, and marked as hiding the originals. */
#ifndef TC_MOVABLE_H
#define TC_MOVABLE_H

#include <stddef.h>
#include <stdint.h>

#define TC_MOVABLE_BYTES ((uint64_t)4 << 20) /* of the files below one directory */

/* What is left for further copies. */
struct tc_movable_budget {
    uint64_t bytes;
    size_t entries; /* files and directories that may be looked at */
};

/* Copies the directories below `from` to the same places below `to`, where they hold only directories, links and files
 * that are readable and no programs. Hidden ones are left out, and all of them if `to` has no extended attributes of
 * users. A directory that is not copied can still be read and written. */
void tc_copy_movable(const char *from, const char *to, struct tc_movable_budget *budget);

#endif
