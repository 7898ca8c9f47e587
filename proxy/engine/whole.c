/* Protocols in which a message takes a whole connection. An empty connection is itself a message there, so during an
 * attack the receiver is dialled only once there is something to write to it, and a sender that waits for an answer
 * gets neither that nor a FIN. How each node uses its connections is learnt from those before.
 *
 * If the receiver of a dropped message usually answers, the sender's connection stays open and silent. It is reset
 * after 30 s or at the end of the attack, or at once if 512 such connections exist. A dropped answer is treated in
 * the same way.
 *
 * The receiver does see an empty connection with TLS, if it speaks first, or if the sender connected before the
 * attack. To learn whether a node speaks first, the first connection to it is held for a quarter to half a second. */
#include "internal.h"

/* A dialler that sends nothing for this long waits for the other node to speak first. */
#define GREETING_NS UINT64_C(250000000)
/* A connection that awaits the answer to a dropped message is reset after this time, or when the attack ends. */
#define SILENCE_NS   UINT64_C(30000000000)
#define SILENCED_MAX 512 /* such connections; further ones are reset at once */

void tc_engine_whole_set_due(struct tc_engine *e, struct tc_pair *pair, uint64_t after_ns)
{
    pair->due_ns = e->now_ns + after_ns;
    if (pair->due_ns < e->whole.due_ns)
        e->whole.due_ns = pair->due_ns;
}

/* A node may answer its clients, and not its peers. */
static struct tc_nodeset *get_answering(struct tc_engine *e, const struct tc_pair *pair)
{
    return &e->whole.answers[pair->from >= TC_CLIENT_FIRST];
}

static bool has_spoken(const struct tc_pair *pair)
{
    const struct tc_lane *lane = &pair->lanes[0];
    return lane->in_len > 0 || lane->messages > 0 || lane->eof;
}

bool tc_engine_whole_accepted(struct tc_engine *e, struct tc_pair *pair)
{
    if (!e->config.can_dial_late || pair->lanes[0].raw || pair->to >= TC_NODES_MAX)
        return false;
    pair->is_whole = true;
    if (tc_nodeset_has(&e->whole.greets, pair->to))
        return false;
    if (!tc_nodeset_has(&e->whole.waits, pair->to))
        tc_engine_whole_set_due(e, pair, GREETING_NS);
    pair->is_postponed = tc_engine_script_active(e);
    return pair->is_postponed;
}

void tc_engine_whole_dial(struct tc_engine *e, uint32_t conn, struct tc_pair *pair)
{
    pair->is_postponed = false;
    tc_engine_dial(e, conn, pair);
}

bool tc_engine_whole_bytes(struct tc_engine *e, uint32_t conn, struct tc_pair *pair, struct tc_slice bytes)
{
    const bool is_greeted = tc_nodeset_has(&e->whole.greets, pair->to);
    if ((conn & 1) == 0) {
        if (!is_greeted)
            tc_nodeset_add(&e->whole.waits, pair->to);
        return false;
    }
    if (has_spoken(pair)) {
        tc_nodeset_add(get_answering(e, pair), pair->to);
        return false;
    }
    if (is_greeted)
        tc_engine_write(e, TC_CONN_PEER(conn), bytes);
    else
        tc_engine_whole_set_due(e, pair, GREETING_NS); /* it may be the start of a message */
    return is_greeted;
}

static uint32_t count_silenced(const struct tc_engine *e)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < e->pair_count; i++)
        count += e->pairs[i] && e->pairs[i]->open && e->pairs[i]->is_silenced;
    return count;
}

static void silence_pair(struct tc_engine *e, uint32_t conn, struct tc_pair *pair)
{
    if (!tc_engine_script_active(e) || count_silenced(e) >= SILENCED_MAX) {
        tc_engine_pair_down(e, conn, true, true);
        return;
    }
    pair->is_silenced = pair->lanes[0].closed = pair->lanes[1].closed = true;
    tc_engine_whole_set_due(e, pair, SILENCE_NS);
}

bool tc_engine_whole_end(struct tc_engine *e, uint32_t conn, struct tc_pair *pair)
{
    const struct tc_lane *lane = &pair->lanes[conn & 1];
    const bool is_dropped = lane->messages > 0 && lane->write_step < lane->message_step;
    if (lane->held > 0)
        return false;
    if ((conn & 1) == 1 && lane->messages == 0 && pair->lanes[0].messages > 0)
        tc_nodeset_add(&e->whole.closes, pair->to);
    if (!is_dropped && pair->is_postponed) /* the sender's own empty connection */
        tc_engine_whole_dial(e, conn, pair);
    if (!is_dropped || ((conn & 1) == 0 && !pair->is_postponed))
        return true;
    if (tc_nodeset_has(get_answering(e, pair), pair->to) || !tc_nodeset_has(&e->whole.closes, pair->to)) {
        silence_pair(e, conn, pair);
        return false;
    }
    tc_engine_add_action(e, TC_ACT_CLOSE)->conn = conn; /* as the receiver would have */
    tc_engine_pair_down(e, conn, false, false);
    return false;
}

/* The far node has written and not closed, and the dialler waits: these bytes are no message. */
static void pass_greeting(struct tc_engine *e, uint32_t conn, struct tc_pair *pair)
{
    struct tc_lane *lane = &pair->lanes[1];
    tc_nodeset_add(&e->whole.greets, pair->to);
    tc_engine_write(e, conn, (struct tc_slice){lane->in, lane->in_len});
    tc_engine_retire(e, lane->in);
    lane->in = NULL;
    lane->in_len = lane->in_size = 0;
}

void tc_engine_whole_turn(struct tc_engine *e, bool ends_silence)
{
    e->whole.due_ns = TC_NEVER_NS;
    for (uint32_t i = 0; i < e->pair_count; i++) {
        struct tc_pair *pair = tc_engine_pair(e, TC_CONN_NEAR(i));
        if (!pair || pair->due_ns == 0)
            continue;
        if (pair->due_ns > e->now_ns && !(ends_silence && pair->is_silenced)) {
            tc_engine_whole_set_due(e, pair, pair->due_ns - e->now_ns);
            continue;
        }
        pair->due_ns = 0;
        if (pair->is_silenced || pair->is_own)
            tc_engine_pair_down(e, TC_CONN_NEAR(i), true, true);
        else if (!has_spoken(pair) && pair->is_postponed)
            tc_engine_whole_dial(e, TC_CONN_NEAR(i), pair);
        else if (!has_spoken(pair) && pair->lanes[1].in_len > 0)
            pass_greeting(e, TC_CONN_NEAR(i), pair);
    }
}
