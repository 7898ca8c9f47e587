/* The runs of a hunt by schedules, from the first that was not yet taken. Pure.
 *
 * Consecutive runs of a shard form a block. A job is offered all waiting runs of one block. It makes the first, and
 * perhaps further ones in the same life of the cluster. The others wait again. A block has one job at a time, so the
 * lives do not depend on the number of jobs. */
#ifndef TC_HUNT_SCHEDULE_QUEUE_H
#define TC_HUNT_SCHEDULE_QUEUE_H

#include "proxy/base/error.h"

#include <stdbool.h>
#include <stdint.h>

#define TC_QUEUE_BLOCK_MAX 32 /* runs */

/* The numbers of the runs that one job may make, in rising order. */
struct tc_queue_offer {
    uint32_t count;
    uint64_t runs[TC_QUEUE_BLOCK_MAX];
};

struct tc_queue {
    uint64_t first;  /* the number of the next run to take */
    uint64_t window; /* a run is offered only when all runs with a number so much lower have been taken */
    /* private */
    uint32_t shards, size;
    bool has_blocks;
    struct tc_queue_slot *slots;
};

/* Begins with run `first`. Without `has_blocks`, each run is a block. Free the queue in every case. TC_EMEMORY. */
int tc_queue_init(struct tc_queue *queue, uint64_t first, uint32_t shards, uint32_t jobs, bool has_blocks,
                  struct tc_error *err);
/* Calls `release` for each result that was not taken. */
void tc_queue_free(struct tc_queue *queue, void (*release)(void *result));

/* Whether a run below `limit` is neither offered nor ended. */
bool tc_queue_is_waiting(const struct tc_queue *queue, uint64_t limit);
/* Offers the waiting runs below `limit` of the first block that has no job. False: there are none at present. */
bool tc_queue_offer(struct tc_queue *queue, uint64_t limit, struct tc_queue_offer *out);
/* An offered run has ended. The queue keeps `result`, which may be NULL, until the run is taken. */
void tc_queue_end(struct tc_queue *queue, uint64_t run, void *result);
/* The job of this offer has ended. Its runs that have not ended wait again. */
void tc_queue_return(struct tc_queue *queue, const struct tc_queue_offer *offer);
/* Takes the first run if it has ended and is below `limit`. The caller then owns *result. False: it has not. */
bool tc_queue_take(struct tc_queue *queue, uint64_t limit, uint64_t *run, void **result);

/* For the end of a hunt: takes the result of any run of the window, out of order. False: the run has not ended. */
bool tc_queue_take_ahead(struct tc_queue *queue, uint64_t run, void **result);
/* For a resumed hunt, before the first offer: the run has ended, without a result. Nothing unless it is in the window.
 */
void tc_queue_pass_over(struct tc_queue *queue, uint64_t run);

#endif
