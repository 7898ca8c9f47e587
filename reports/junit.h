/* The file that --junit names. document/write.h writes it. */
#ifndef TC_JUNIT_H
#define TC_JUNIT_H

#include "proxy/base/error.h"

/* Makes the folder of the file that --junit names (NULL: none). An earlier report there gives way to one with an error,
 * so that it cannot outlive a command that ends without its own. TC_EUSAGE: the file cannot be written, or is of
 * another kind; TC_EIO. */
int tc_junit_prepare(const char *path, struct tc_error *err);

#endif
