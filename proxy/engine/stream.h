/* The streams of a lane. The frames of one stream keep their order, and a delay holds up no other stream. */
#ifndef TC_ENGINE_STREAM_H
#define TC_ENGINE_STREAM_H

#include "internal.h"

/* The stream of a frame that arrived on `conn`. Bytes that are not read are all of stream 0. */
static inline uint32_t tc_engine_stream(struct tc_engine *e, uint32_t conn, struct tc_slice frame)
{
    const struct tc_lane *lane = e->protocol->stream ? tc_engine_lane(e, conn) : NULL;
    return lane && !lane->raw ? e->protocol->stream(frame) : 0;
}

/* Whether the frame has to queue behind a delayed one. */
static inline bool tc_engine_must_wait(struct tc_engine *e, uint32_t conn, struct tc_slice frame)
{
    return tc_schedule_lane_busy(e->schedule, conn + 1) &&
           tc_schedule_stream_busy(e->schedule, conn + 1, tc_engine_stream(e, conn, frame));
}

/* The frames for this node that its links have not carried so far. A link with streams refuses a frame only when it is
 * written, so callers compare the counts before and after. 0 for other links. */
static inline uint64_t tc_engine_count_refused(const struct tc_engine *e, uint16_t to)
{
    return e->protocol->stream && to < TC_REPLICAS_MAX ? e->own.unsent[to].lost : 0;
}

/* The frames of `conn` that had to wait for input on its other side, as for the end of a negotiation. Valid
 * until the next step. */
struct tc_slice tc_engine_transport_take_released(struct tc_engine *e, uint32_t conn);

#endif
