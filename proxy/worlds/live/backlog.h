/* Observations of forwarded messages that the sink has not received yet.
 *
 * When turncoat wakes for a single message, the code and data of the oracles have left the processor's caches, and
 * judging the message costs several times as much as in a batch. So short messages that were forwarded unchanged wait
 * here until the backlog is full, anything else is observed or decided, or the periodic chores run. The sink receives
 * the same observations, with the same times and in the same order. */
#ifndef TC_LIVE_BACKLOG_H
#define TC_LIVE_BACKLOG_H

#include "proxy/engine/world.h"

#define TC_BACKLOG_MAX      32    /* observations */
#define TC_BACKLOG_BYTES    16384 /* of their frames */
#define TC_BACKLOG_READ_MAX 4096  /* bytes of one read; a longer one is judged at once, which saves its copy */

struct tc_backlog {
    uint32_t count, bytes_used;
    const struct tc_observation *observations[TC_BACKLOG_MAX]; /* the engine's: see tc_engine_retain */
    uint8_t bytes[TC_BACKLOG_BYTES];
};

/* Call it before the step that gets `bytes`. Returns the bytes for that step: a copy in the backlog if they fit. */
struct tc_slice tc_backlog_copy(struct tc_backlog *backlog, struct tc_slice bytes);

/* True: the observation waits. False: it cannot wait, so the caller flushes the backlog and then passes it on. */
bool tc_backlog_add(struct tc_backlog *backlog, const struct tc_observation *observation);

/* Passes all waiting observations to the sink. */
void tc_backlog_flush(struct tc_backlog *backlog, const struct tc_sink *sink);

#endif
