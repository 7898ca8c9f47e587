/* Messages of several frames (a proposal, then the block that it names). Those of a traitor are buffered until they are
 * complete, so that a script can replace them as a whole. Messages of correct nodes are not buffered. */
#include "internal.h"

/* Returns the buffered frames, valid until the next step, and empties the buffer. */
static struct tc_slice take_gathered(struct tc_engine *e, struct tc_lane *lane)
{
    const struct tc_slice frames = tc_bytes_slice(&lane->gathered);
    tc_engine_retire(e, lane->gathered.data);
    lane->gathered = (struct tc_bytes){0};
    lane->gathering = (struct tc_gathering){0};
    return frames;
}

/* The buffered message will not be completed: forwards its frames unchanged. */
void tc_engine_gather_flush(struct tc_engine *e, uint32_t conn)
{
    struct tc_lane *lane = tc_engine_lane(e, conn);
    if (!lane)
        return;
    lane->gathering = (struct tc_gathering){0};
    if (lane->gathered.len == 0)
        return;
    const struct tc_slice frames = take_gathered(e, lane);
    struct tc_message *m = tc_engine_decode(e, lane, conn, frames, false);
    if (m)
        tc_engine_forward_message(e, conn, m);
    else
        tc_engine_forward_bytes(e, conn, frames, TC_ITEM_RAW, 0);
}

void tc_engine_gather_flush_all(struct tc_engine *e)
{
    for (uint32_t conn = 0; e->protocol->gather && conn < 2 * e->pair_count; conn++)
        tc_engine_gather_flush(e, conn);
}

/* The receiver does not see the first frame yet, so turncoat asks the traitor in its place. */
static void ask_for_rest(struct tc_engine *e, uint32_t conn, const struct tc_message *first)
{
    struct tc_slice request;
    if (e->protocol->ask_for_rest && tc_engine_lane(e, conn ^ 1) &&
        e->protocol->ask_for_rest(e->protocol, first, &e->arena, &request))
        (void)tc_engine_forward_bytes(e, conn ^ 1, request, TC_ITEM_RAW, 0);
}

struct tc_message *tc_engine_gather(struct tc_engine *e, uint32_t conn, struct tc_message *m)
{
    struct tc_lane *lane = tc_engine_lane(e, conn);
    if (!e->attacking || !tc_nodeset_has(&e->traitors, lane->from))
        return m;
    enum tc_gather what = e->protocol->gather(e->protocol, &lane->gathering, m);
    const bool kept = what == TC_GATHER_KEEP || what == TC_GATHER_WHOLE;
    if (what == TC_GATHER_LOSE || (kept && lane->gathered.len + m->frame.len > TC_FRAME_MAX)) {
        tc_engine_gather_flush(e, conn);
        lane = tc_engine_lane(e, conn);
        what = lane ? e->protocol->gather(e->protocol, &lane->gathering, m) : TC_GATHER_PASS;
    }
    if (what != TC_GATHER_KEEP && what != TC_GATHER_WHOLE)
        return m;
    if (tc_bytes_append(&lane->gathered, m->frame)) {
        lane->gathering = (struct tc_gathering){0};
        e->out_of_memory = true;
        return m;
    }
    if (what == TC_GATHER_KEEP && lane->gathering.kept == 1)
        ask_for_rest(e, conn, m);
    if (what == TC_GATHER_KEEP)
        return NULL;
    const struct tc_slice frames = take_gathered(e, lane);
    struct tc_message *whole = tc_engine_decode(e, lane, conn, frames, false);
    if (!whole) { /* no room to decode it as a whole: forward it unchanged */
        tc_engine_forward_bytes(e, conn, frames, TC_ITEM_RAW, 0);
        return NULL;
    }
    return whole;
}
