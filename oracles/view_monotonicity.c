/* View monotonicity: on one connection, the views in newly signed messages of a correct replica never decrease, for
 * each type of message, in the order of sending.
 *
 * No breach: retransmissions, also to another replica; help with sequence numbers that it has executed already; and any
 * message after a restart of the process or the connection; one for a place before the first of its connection, since
 * it may have been signed while there was none. The order of messages on different connections is not known, so they
 * are not compared. Where replicas send a vote only when its receiver needs it (`tracks_peers`), the order of sending
 * is not that of signing, so only proposals are judged.
 *
 * A description need not state whether views restart with each sequence number. Then a lower view at a later or an
 * unknown sequence number is a breach if the run has shown by its end that views last (facts/views.h), and otherwise
 * leaves the oracle inconclusive. A described replica may ask for any view above the last in which it worked: some do
 * so to help those that lag. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "oracles/facts/oracles.h"
#include "oracles/facts/views.h"
#include "proxy/base/noun.h"

#define JUDGED_KINDS                                                                                                   \
    (TC_KIND_BIT(TC_KIND_PROPOSE) | TC_KIND_BIT(TC_KIND_VOTE) | TC_KIND_BIT(TC_KIND_NEW_VIEW) |                        \
     TC_KIND_BIT(TC_KIND_VIEW_CHANGE))

/* The place of the last message of one type on a link that did not go back. */
struct floor {
    uint64_t epoch, view, sequence;
    uint32_t conn;
    bool is_set, has_sequence;
    bool is_awaited; /* of `firsts`: a connection has begun, and has had no such message yet */
};

struct tc_oracle {
    const struct tc_oracle_env *env;
    uint32_t n;
    size_t types;
    struct floor *floors; /* [from][to][type], clients apart */
    struct floor *firsts; /* the same, for the first message since the latest connection began */
    uint64_t executed[TC_REPLICAS_MAX];
    struct floor worked[TC_REPLICAS_MAX]; /* the place of its latest proposal, vote or new view */
    uint64_t compared;
    bool has_views;
    struct tc_finding *pending; /* of the lowest view that is a breach only if views last; NULL: none */
    uint8_t *pending_frame;     /* its evidence */
};

static bool view_monotonicity_init(struct tc_oracle *o)
{
    const struct tc_oracle_env *env = o->env;
    o->n = env->protocol_env.cluster->n;
    o->types = env->protocol->row_count;
    o->floors = calloc((size_t)o->n * o->n * o->types + 1, sizeof *o->floors);
    o->firsts = calloc((size_t)o->n * o->n * o->types + 1, sizeof *o->firsts);
    o->has_views = tc_views_exist(env->protocol);
    return o->floors && o->firsts;
}

static void view_monotonicity_release(struct tc_oracle *o)
{
    free(o->floors);
    free(o->firsts);
    free(o->pending);
    free(o->pending_frame);
}

static void reset_node(struct tc_oracle *o, uint16_t node)
{
    const size_t count = o->n * o->types;
    if (node < o->n)
        memset(&o->floors[node * count], 0, count * sizeof *o->floors);
}

static void await_firsts(struct tc_oracle *o, uint16_t from, uint16_t to)
{
    for (size_t type = 0; from < o->n && to < o->n && type < o->types; type++)
        o->firsts[((size_t)from * o->n + to) * o->types + type].is_awaited = true;
}

static bool is_before_first(const struct floor *first, const struct tc_statement *s)
{
    if (!first->is_set || s->epoch != first->epoch)
        return false;
    if (s->has_sequence && first->has_sequence && s->sequence != first->sequence)
        return s->sequence < first->sequence;
    return s->view < first->view;
}

/* Whether the signer sent this before. If it did not, the store has flagged it as new. */
static bool is_sent_before(const struct tc_oracle *o, const struct tc_statement *s)
{
    if (tc_votes_column(o->env->votes, s) == TC_NO_COLUMN)
        return false;
    size_t count;
    const struct tc_vote *votes = tc_votes_current(o->env->votes, &count);
    for (size_t i = 0; i < count; i++)
        if (votes[i].statement == 0 && (votes[i].flags & TC_VOTE_SPOKEN))
            return false;
    return true;
}

static void describe_decrease(const struct tc_oracle *o, const struct tc_observation *observation,
                              const struct floor *floor, struct tc_finding *f)
{
    const struct tc_message *m = observation->message.message;
    const struct tc_statement *s = m->statements;
    tc_finding_begin(f, &tc_oracle_view_monotonicity, observation->time_ns, "view-decreased");
    tc_nodeset_add(&f->suspects, m->from);
    tc_finding_place(f, s);
    struct tc_text t = tc_text_begin(f->text, sizeof f->text);
    tc_text_add(&t, "%s", tc_say_who(m->from).text);
    const bool restart = o->env->protocol->views_restart && s->has_sequence && floor->has_sequence;
    tc_text_add(&t, " sent a %s for ", tc_noun_of_type(m->type).text);
    tc_text_place(&t, o->env->protocol, &s->view, restart ? &s->sequence : NULL);
    tc_text_add(&t, " after one for ");
    tc_text_place(&t, o->env->protocol, &floor->view, restart ? &floor->sequence : NULL);
    tc_text_add(&t, ", on one connection to %s", tc_say_who(m->to).text);
    bool valid = s->signature.len > 0 && tc_votes_check(o->env->votes, s) == 0;
    t = tc_finding_message(f, observation->time_ns, m->from, m->to, s->signer, m->frame, valid);
    tc_finding_describe(&t, o->env, s, m->type);
}

static void report_decrease(struct tc_oracle *o, const struct tc_observation *observation, const struct floor *floor)
{
    struct tc_finding f;
    describe_decrease(o, observation, floor, &f);
    o->env->report(o->env->judge, &f);
}

static void keep_decrease(struct tc_oracle *o, const struct tc_observation *observation, const struct floor *floor)
{
    const struct tc_message *m = observation->message.message;
    if (o->pending && o->pending->view <= m->statements[0].view &&
        !tc_nodeset_subset(&o->pending->suspects, &o->env->faults->signed_for))
        return;
    if (!o->pending && !(o->pending = malloc(sizeof *o->pending)))
        return;
    describe_decrease(o, observation, floor, o->pending);
    snprintf(o->pending->because, sizeof o->pending->because,
             "views may restart with each sequence number only if the protocol file has `rounds = true`");
    free(o->pending_frame);
    o->pending_frame = m->frame.len > 0 ? malloc(m->frame.len) : NULL;
    if (o->pending_frame)
        memcpy(o->pending_frame, m->frame.data, m->frame.len);
    o->pending->evidence[0].frame = (struct tc_slice){o->pending_frame, o->pending_frame ? m->frame.len : 0};
}

enum step { STEP_FORWARD, STEP_BACK, STEP_BACK_IF_VIEWS_LAST };

static enum step find_step(const struct tc_protocol *protocol, const struct floor *floor, const struct tc_statement *s)
{
    const bool has_sequences = s->has_sequence && floor->has_sequence;
    if (s->epoch != floor->epoch) /* views may restart with it */
        return STEP_FORWARD;
    if (protocol->views_restart && has_sequences && s->sequence != floor->sequence)
        return s->sequence < floor->sequence ? STEP_BACK : STEP_FORWARD;
    if (s->view >= floor->view)
        return STEP_FORWARD;
    return protocol->may_restart_views && (!has_sequences || s->sequence > floor->sequence) ? STEP_BACK_IF_VIEWS_LAST
                                                                                            : STEP_BACK;
}

static bool is_new_message(const struct tc_oracle *o, const struct tc_message *m)
{
    const struct tc_statement *s = m->statements;
    const bool is_old = s->has_sequence && s->sequence <= o->executed[m->from];
    const struct floor *worked = &o->worked[m->from];
    const bool is_ahead = o->env->protocol->may_restart_views && s->kind == TC_KIND_VIEW_CHANGE &&
                          (s->view > worked->view || s->sequence > worked->sequence || s->epoch > worked->epoch);
    return m->occurrence == 0 && !is_old && !is_ahead && tc_oracle_judges(o->env, m->from) && !is_sent_before(o, s);
}

/* A certificate of timeouts has no signature of its sender, which may pass it on at any time. */
static bool may_be_late(const struct tc_protocol *protocol, const struct tc_statement *s)
{
    const struct tc_message_row *row = &protocol->rows[s->type];
    if (s->kind == TC_KIND_NEW_VIEW)
        return row->is_aggregate || (s->signature.len == 0 && (row->has_signers || protocol->has_late_votes));
    if (s->kind != TC_KIND_VOTE)
        return false;
    return protocol->tracks_peers ||
           (protocol->has_late_votes && protocol->phase_order && s->phase != protocol->phase_order[0]);
}

static void check_message_view(struct tc_oracle *o, const struct tc_observation *observation)
{
    const struct tc_message *m = observation->message.message;
    if (!o->has_views || !observation->message.sent || m->statement_count == 0 || m->from >= o->n || m->to >= o->n)
        return;
    const struct tc_statement *s = m->statements;
    if (!(TC_KIND_BIT(s->kind) & JUDGED_KINDS) || !s->has_view || s->signer != m->from || s->type >= o->types ||
        may_be_late(o->env->protocol, s))
        return;
    const size_t link = ((size_t)m->from * o->n + m->to) * o->types + s->type;
    struct floor *floor = &o->floors[link], *first = &o->firsts[link];
    const struct floor place = {.epoch = s->epoch,
                                .view = s->view,
                                .sequence = s->sequence,
                                .conn = m->conn,
                                .is_set = true,
                                .has_sequence = s->has_sequence};
    if (first->is_awaited)
        *first = place;
    const enum step step =
        floor->is_set && floor->conn == m->conn ? find_step(o->env->protocol, floor, s) : STEP_FORWARD;
    o->compared++;
    if (s->kind != TC_KIND_VIEW_CHANGE)
        o->worked[m->from] = (struct floor){.epoch = s->epoch, .view = s->view, .sequence = s->sequence};
    if (step == STEP_BACK) {
        if (!is_before_first(first, s) && is_new_message(o, m))
            report_decrease(o, observation, floor);
        return;
    }
    if (step == STEP_BACK_IF_VIEWS_LAST && !is_before_first(first, s) && is_new_message(o, m))
        keep_decrease(o, observation, floor);
    *floor = place;
}

static void view_monotonicity_observe(struct tc_oracle *o, const struct tc_observation *observation)
{
    switch (observation->kind) {
    case TC_OBS_MESSAGE:
        check_message_view(o, observation);
        break;
    case TC_OBS_EXECUTED:
        if (observation->node < o->n && observation->executed.sequence > o->executed[observation->node])
            o->executed[observation->node] = observation->executed.sequence;
        break;
    case TC_OBS_LINK_UP:
        await_firsts(o, observation->node, observation->peer);
        await_firsts(o, observation->peer, observation->node);
        reset_node(o, observation->node);
        break;
    default: /* a process starts or ends, or a connection ends */
        reset_node(o, observation->node);
        break;
    }
}

/* Whether only `rounds`, which the description lacks, would explain the pending decrease. */
static bool lacks_rounds(const struct tc_oracle *o)
{
    const struct tc_protocol *protocol = o->env->protocol;
    return !protocol->views_restart && !protocol->has_epochs && !protocol->has_lasting_views &&
           !tc_nodeset_subset(&o->pending->suspects, &o->env->faults->signed_for);
}

static void view_monotonicity_finish(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result)
{
    result->status = TC_HOLDS;
    result->compared = o->compared;
    snprintf(result->unit, sizeof result->unit, "messages");
    if (!o->env->has_messages) {
        tc_oracle_not_judged(result, "messages are not seen");
        return;
    }
    if (!o->has_views) {
        tc_oracle_not_judged(result, "the protocol has no votes or view changes: an old proposal may answer a request");
        return;
    }
    struct tc_text t = tc_text_begin(result->reason, sizeof result->reason);
    if (o->pending && tc_votes_outlasts_view(o->env->votes, o->pending->view)) {
        o->env->report(o->env->judge, o->pending);
    } else if (o->pending && lacks_rounds(o)) {
        result->status = TC_INCONCLUSIVE;
        tc_text_add(&t,
                    "%.160s. If views restart with each sequence number, add `rounds = true` to the protocol file; "
                    "otherwise add `rules` with `enter`",
                    o->pending->text);
        return;
    }
    tc_text_add(&t, "%s", tc_say_number(o->compared).text);
    tc_text_words(&t, o->env->protocol, " messages that name a view");
    if (o->env->protocol->tracks_peers)
        tc_text_add(&t, "; votes are not judged, because a replica keeps them until a peer needs them");
}

const struct tc_oracle_class tc_oracle_view_monotonicity = {
    .name = "view-monotonicity",
    .summary = "on one connection the views that a correct replica signs for never decrease",
    .property = TC_SAFETY,
    .needs_memory = true,
    .observations = TC_OBS_BIT(TC_OBS_MESSAGE) | TC_OBS_BIT(TC_OBS_EXECUTED) | TC_OBS_BIT(TC_OBS_NODE_UP) |
                    TC_OBS_BIT(TC_OBS_NODE_EXIT) | TC_OBS_BIT(TC_OBS_LINK_UP) | TC_OBS_BIT(TC_OBS_LINK_DOWN),
    .kinds = JUDGED_KINDS,
    .size = sizeof(struct tc_oracle),
    .init = view_monotonicity_init,
    .observe = view_monotonicity_observe,
    .finish = view_monotonicity_finish,
    .release = view_monotonicity_release,
};
