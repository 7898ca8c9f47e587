/* The seeded bugs of the PBFT replica, as indices into tc_pbft_bugs and bits of tc_replica_config.bugs. */
#ifndef TC_PBFT_BUGS_H
#define TC_PBFT_BUGS_H

#include "reference/replica/bugs.h"

enum {
    TC_PBFT_BUG_LAST_SHARED = TC_BUG_SHARED_COUNT - 1,
#define TC_BUG TC_BUG_INDEX
#include "bugs.def"
#undef TC_BUG
};

#endif
