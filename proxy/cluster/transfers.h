/* Connects libcurl's multi interface to the event loop. */
#ifndef TC_CLUSTER_TRANSFERS_H
#define TC_CLUSTER_TRANSFERS_H

#include "follow.h"

#include <curl/curl.h>

struct tc_transfers;

/* Calls `turn` after libcurl has worked, and at the time of tc_transfers_wake_at, which `turn` must call again. Sets
 * `*out`, which the caller frees, also after an error, and `*multi`, which belongs to `*out`. TC_EMEMORY, TC_EIO. */
int tc_transfers_open(struct tc_loop *loop, void (*turn)(void *self), void *self, struct tc_transfers **out,
                      CURLM **multi, struct tc_error *err);

/* `at_ns`: on the clock of tc_loop_clock_ns, or TC_NEVER_NS. To be called after handles were added, too. */
void tc_transfers_wake_at(struct tc_transfers *t, uint64_t at_ns);

/* All handles must have been removed. NULL is allowed. */
void tc_transfers_free(struct tc_transfers *t);

#endif
