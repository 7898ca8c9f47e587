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

/* Removes the handle of a transfer that has ended, and returns its `self`; NULL: there is none. `code` may be NULL. */
void *tc_transfers_take_ended(struct tc_transfers *t, CURLcode *code);

/* All handles must have been removed. NULL is allowed. */
void tc_transfers_free(struct tc_transfers *t);

#define TC_TARGET_URL_MAX 384

/* The RPC of one node. */
struct tc_target {
    const struct tc_follow_config *config; /* borrowed */
    uint16_t number;
    char base[TC_TARGET_URL_MAX];  /* its URL, without a slash at the end */
    char shown[TC_TARGET_URL_MAX]; /* for messages: without a login and a path */
    CURLSH *connections;           /* its own; NULL: those of all nodes */
};

/* The caller closes it, also after an error. TC_EUSAGE: the address is invalid; TC_EIO. */
int tc_target_open(struct tc_target *target, const struct tc_follow_config *config, uint16_t number,
                   const char *address, struct tc_error *err);

/* A handle that passes responses to `append` with `self`. The caller frees it before it closes the target. NULL:
 * libcurl lacks memory or an option. */
CURL *tc_target_make_handle(struct tc_target *target, curl_write_callback append, void *self, long timeout_ms);

void tc_target_close(struct tc_target *target);

#endif
