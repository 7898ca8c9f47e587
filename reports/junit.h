/* The file that --junit names. document/write.h writes it. */
#ifndef TC_JUNIT_H
#define TC_JUNIT_H

#include "proxy/base/error.h"

/* Makes the folder of the file that --junit names (NULL: none), so that a mistake shows before the first run.
 * TC_EUSAGE: the file could not be written; TC_EIO. */
int tc_junit_prepare(const char *path, struct tc_error *err);

#endif
