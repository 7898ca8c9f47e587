/* Reassembles one direction of a TCP stream. Private to the capture files.
 *
 * A segment that arrives early is buffered (bounded) until the bytes before it arrive. They are considered lost when
 * the receiver acknowledges them (so only the capture lacks them), when the buffer is full, and at the end. */
#ifndef TC_CAPTURE_STREAM_H
#define TC_CAPTURE_STREAM_H

#include "proxy/base/types.h"

#define TC_CAPTURE_HELD_MAX 64 /* buffered segments */

struct tc_capture_held;

struct tc_capture_side {
    bool started, closed;
    uint32_t next;         /* sequence number of the next byte */
    uint32_t acknowledged; /* highest number that the receiver acknowledged, if `has_acknowledged` */
    bool has_acknowledged;
    uint64_t late; /* number of times that bytes followed their acknowledgement: packets were captured out of order */
    struct tc_capture_held *held; /* TC_CAPTURE_HELD_MAX entries, or NULL if none was ever buffered */
    uint32_t held_count;
};

/* Receives the bytes in order; `gap`: bytes before them are missing. */
typedef void tc_capture_bytes_fn(void *self, struct tc_slice bytes, bool gap);

/* Handles a segment. TC_EMEMORY. Adds the number of retransmitted bytes to `again`. */
int tc_capture_side_take(struct tc_capture_side *side, uint32_t sequence, struct tc_slice bytes,
                         tc_capture_bytes_fn *each, void *self, uint64_t *again);

/* The receiver acknowledged all bytes before `acknowledged`. */
void tc_capture_side_acknowledged(struct tc_capture_side *side, uint32_t acknowledged, tc_capture_bytes_fn *each,
                                  void *self, uint64_t *again);

/* Delivers all buffered segments at the end of the stream. */
void tc_capture_side_end(struct tc_capture_side *side, tc_capture_bytes_fn *each, void *self, uint64_t *again);

/* Frees the buffered segments and resets the side. */
void tc_capture_side_free(struct tc_capture_side *side);

#endif
