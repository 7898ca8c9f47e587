/* Files that belong to other users or groups cannot be changed in a user namespace, whatever their mode. */
#ifndef TC_ADOPT_H
#define TC_ADOPT_H

#include "proxy/base/error.h"

#include <sys/types.h>

#define TC_ADOPT_NEAREST 2048

/* Copies from the directory `from` to `to`, as this user's own, each file and directory that the user may write and
 * that is another user's or group's. TC_EUSAGE: they have more than `bytes_max` bytes; TC_EIO (names the path). */
int tc_adopt_files(const char *from, const char *to, uint64_t bytes_max, struct tc_error *err);

/* The same for a project's directory, of which a replica may write anything, but most is build products and history.
 * It looks only at the TC_ADOPT_NEAREST entries that are least deep, and into no hidden directory and none of
 * turncoat's. What exists in `to`, does not fit or cannot be copied is left out. */
void tc_adopt_nearest(const char *from, const char *to, uint64_t bytes_max);

/* Creates the file `to` with this mode and the contents of `from`. TC_EIO, also if it exists; a part may remain. */
int tc_copy_file(const char *from, const char *to, mode_t mode, struct tc_error *err);

#endif
