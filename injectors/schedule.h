/* Schedules bytes and timers for later: a bounded heap ordered by (time, sequence). Pure.
 *
 * Each lane (one direction of one connection) is first-in first-out: an item is due no earlier than the item added
 * before it, unless it was added with `reorder`. Items with equal times leave in the order in which they were added. */
#ifndef TC_SCHEDULE_H
#define TC_SCHEDULE_H

#include "proxy/base/error.h"
#include "proxy/base/types.h"

struct tc_schedule;

struct tc_scheduled {
    uint64_t due_ns;
    uint64_t entered_ns;
    uint64_t sequence;
    uint32_t lane;
    uint64_t token;        /* the caller's: identifies the decision or the timer */
    uint64_t flags;        /* the caller's */
    struct tc_slice bytes; /* owned by the schedule until popped and released */
    void *_owned;
};

/* Creates a schedule of at most items_max items and bytes_max bytes in total, for lanes 0 … lanes_max-1. NULL if out of
 * memory. Memory grows with use. */
struct tc_schedule *tc_schedule_new(uint32_t lanes_max, size_t items_max, size_t bytes_max);
void tc_schedule_free(struct tc_schedule *s);

/* Adds a copy of `bytes`, due at due_ns or, without `reorder`, when the lane's previous item is due if that is later.
 * TC_ELIMIT if a bound is reached (nothing is stored; the caller reports it), TC_EMEMORY. */
int tc_schedule_put(struct tc_schedule *s, uint32_t lane, uint64_t now_ns, uint64_t due_ns, bool reorder,
                    struct tc_slice bytes, uint64_t token, uint64_t flags);

/* The same on one stream of the lane: the item waits only for earlier ones of that stream. The above uses stream 0. */
int tc_schedule_put_stream(struct tc_schedule *s, uint32_t lane, uint32_t stream, uint64_t now_ns, uint64_t due_ns,
                           bool reorder, struct tc_slice bytes, uint64_t token, uint64_t flags);

/* True if later messages of the stream must wait for an item. */
bool tc_schedule_stream_busy(const struct tc_schedule *s, uint32_t lane, uint32_t stream);

/* Due time of the first item; TC_NEVER_NS if empty. */
uint64_t tc_schedule_deadline_ns(const struct tc_schedule *s);

/* Removes the first item if it is due by now_ns: true, and `out` is set; its bytes stay valid until
 * tc_schedule_release(out). */
bool tc_schedule_pop(struct tc_schedule *s, uint64_t now_ns, struct tc_scheduled *out);
void tc_schedule_release(struct tc_schedule *s, struct tc_scheduled *item);

/* True if any stream of the lane is busy; the bytes scheduled on the lane. */
bool tc_schedule_lane_busy(const struct tc_schedule *s, uint32_t lane);
size_t tc_schedule_lane_bytes(const struct tc_schedule *s, uint32_t lane);

/* The items scheduled on all lanes together, and their bytes. */
size_t tc_schedule_items(const struct tc_schedule *s);
size_t tc_schedule_bytes(const struct tc_schedule *s);

/* Drops all items of a lane after its connection was closed; `dropped` (may be NULL) is called for each. */
void tc_schedule_drop_lane(struct tc_schedule *s, uint32_t lane,
                           void (*dropped)(void *self, const struct tc_scheduled *item), void *self);

#endif
