#include "setup.h"

#include "internal.h"
#include "note.h"
#include "proxy/protocol/auditor.h"
#include "quiet.h"

#define SETUP_MESSAGES_MAX 8 /* of a handshake, in one direction */

void tc_engine_setup_note_message(struct tc_engine *e, uint32_t conn, const struct tc_message *m)
{
    struct tc_pair *pair = tc_engine_pair(e, conn);
    const enum tc_kind kind = m->statement_count > 0 ? m->statements[0].kind : TC_KIND_OTHER;
    if (!pair || kind == TC_KIND_OTHER || kind == TC_KIND_SYNC)
        return;
    pair->lanes[conn & 1].has_consensus = true;
    if (!e->protocol->stream)
        pair->lanes[!(conn & 1)].has_lost_setup = false; /* the sender does not wait for what it has missed */
}

/* Each call of HTTP or gRPC stands alone. */
static bool may_have_handshake(const struct tc_engine *e, const struct tc_pair *pair)
{
    const struct tc_protocol *p = e->protocol;
    return e->config.awaits_links && p->has_unknown_messages && !p->is_whole_connection && (!p->stream || p->link) &&
           pair->carriage == TC_CARRY_LINK && pair->from < TC_REPLICAS_MAX && pair->to < TC_REPLICAS_MAX;
}

static bool has_consensus(const struct tc_pair *pair)
{
    return pair->lanes[0].has_consensus || pair->lanes[1].has_consensus;
}

/* On a link with streams, each of the application's protocols sets itself up, also while votes already flow on another
 * stream. The link's own notices, such as IHAVE, set up nothing. */
static bool may_set_up_stream(const struct tc_protocol *p, const struct tc_message *m)
{
    struct tc_unread unread = {0};
    if (m->statement_count > 0 && m->statements[0].type > 0)
        return m->statements[0].kind == TC_KIND_OTHER;
    return p->find_unread && p->find_unread(p, m, &unread);
}

void tc_engine_setup_note_loss(struct tc_engine *e, const struct tc_message *m)
{
    struct tc_pair *pair = tc_engine_pair(e, m->conn);
    if (!pair || !may_have_handshake(e, pair))
        return;
    if (e->protocol->stream ? !may_set_up_stream(e->protocol, m) : has_consensus(pair))
        return;
    struct tc_lane *lane = &pair->lanes[m->from != pair->from];
    lane->has_lost_setup |= lane->messages <= SETUP_MESSAGES_MAX;
}

/* Messages of consensus on the connection do not show that their receiver reads them, so both ends must also decide. */
static bool is_working(const struct tc_engine *e, const struct tc_pair *pair)
{
    return has_consensus(pair) && tc_engine_have_decided(e, pair->from, pair->to, e->config.quiet_ns);
}

bool tc_engine_setup_sweep(struct tc_engine *e)
{
    bool has_more = false;
    for (uint32_t i = 0; i < e->pair_count; i++) {
        const struct tc_pair *pair = e->pairs[i];
        if (!pair || !pair->open || !(pair->lanes[0].has_lost_setup || pair->lanes[1].has_lost_setup))
            continue;
        if (tc_links_has(&e->recent, pair->from, pair->to) || is_working(e, pair)) {
            has_more = true;
            continue;
        }
        tc_engine_note(e, TC_NOTE_CONNECTION, pair->from, pair->to)->text =
            "the connection was reset, because the attack may have dropped a part of its handshake: "
            "handshake = true in an entry of `says` spares such a message";
        e->away_any |= tc_links_add(&e->away, pair->from, pair->to);
        tc_engine_quiet_await(e);
        tc_engine_pair_down(e, TC_CONN_NEAR(i), true, true);
    }
    return has_more;
}
