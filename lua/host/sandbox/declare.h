/* What the function `load` of declare.c has read in this process. */
#ifndef TC_SANDBOX_DECLARE_H
#define TC_SANDBOX_DECLARE_H

#include <stdint.h>

/* Returns a hash of the files that `load` has read since the last call, or 0 if it has read none. */
uint64_t tc_declare_take_load_hash(void);

#endif
