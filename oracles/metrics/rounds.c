/* Rounds of a height (CometBFT): a failed round corresponds to a view change in other protocols.
 *
 * A replica reports its height, round and step on its own links whenever they change, and names the first two in its
 * own proposals and votes. Relayed messages do not show the place of the relaying replica. A round above 0 counts once
 * for the cluster: when the first replica enters it at the highest height. */

#include "internal.h"
#include "oracles/facts/pace.h"
#include "proxy/base/nodeset.h"
#include "proxy/protocol/fields.h"

#define STEP_PROPOSE 3 /* RoundStepPropose of consensus/types/round_state.go: a proposal is due from here on */

/* A height waits before its first proposal is due: for the interval between blocks, or for a transaction. */
static bool is_due(const struct tc_statement *s)
{
    struct tc_field_value step;
    if (s->kind == TC_KIND_PROPOSE || s->kind == TC_KIND_VOTE || s->view > 0)
        return true;
    return tc_fields_get(s->fields, "step", 0, &step) == 0 && step.uint_value >= STEP_PROPOSE;
}

/* Slower links still deliver what the replica sent on faster ones before, so only a later height, round or step
 * counts. */
static void record_step(struct tc_metrics *m, uint16_t node, const struct tc_statement *s, uint64_t now_ns)
{
    const bool known = m->rounds.nodes[node].known;
    const uint64_t height = m->rounds.nodes[node].height, round = m->rounds.nodes[node].round;
    if (known && (s->sequence < height || (s->sequence == height && s->view <= round)))
        return;
    m->rounds.nodes[node].known = true;
    m->rounds.nodes[node].height = s->sequence;
    m->rounds.nodes[node].round = s->view;
    if (known && s->view == round)
        return;
    tc_metrics_add_step(
        m, &(struct tc_metrics_view_step){.time_ns = now_ns, .node = node, .view = s->view, .active = true});
}

void tc_metrics_round(struct tc_metrics *m, const struct tc_observation *observation)
{
    const struct tc_message *message = observation->message.message;
    const struct tc_statement *s = message->statements;
    struct rounds *r = &m->rounds;
    if (!tc_pace_tells_place(m->protocol, message))
        return;
    const bool later = !r->known || s->sequence > r->height || (s->sequence == r->height && s->view > r->round);
    record_step(m, message->from, s, observation->time_ns);
    if (tc_nodeset_has(&m->liars, message->from))
        return;
    if (s->sequence > r->due && is_due(s)) {
        bool fresh;
        r->due = s->sequence;
        struct sequence_row *row = tc_table_put(m->sequences, s->sequence, &fresh);
        if (!row->proposed_ns)
            row->proposed_ns = observation->time_ns + 1;
    }
    if (!later)
        return;
    if (r->known &&
        s->view > m->protocol->first_round) /* rounds that failed before the first message are not counted */
        tc_metrics_view_changed(m, observation->time_ns);
    m->view = s->view > m->view ? s->view : m->view;
    r->known = true;
    r->height = s->sequence;
    r->round = s->view;
}
