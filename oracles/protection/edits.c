#include "edits.h"

#include "proxy/base/nodeset.h"
#include "proxy/protocol/powers.h"

#include <string.h>

#define RIVAL_DEPTH   4    /* votes back from the last one: in a chain, that block is below the lock */
#define SIGNATURE_MAX 8192 /* bytes */

/* ---- messages ---- */

/* NULL: the observation is no message with a statement. */
static const struct tc_statement *get_statement(const struct tc_observation *o)
{
    return o->kind == TC_OBS_MESSAGE && o->message.message->statement_count > 0 ? o->message.message->statements : NULL;
}

static bool is_own(const struct tc_edit *e, const struct tc_observation *o, enum tc_kind kind)
{
    const struct tc_statement *s = get_statement(o);
    return s && o->message.sent && o->message.message->from == e->replica && s->signer == e->replica && s->kind == kind;
}

static bool is_own_vote(const struct tc_edit *e, const struct tc_observation *o)
{
    const struct tc_statement *s = get_statement(o);
    return s && is_own(e, o, TC_KIND_VOTE) && s->phase == e->phase && s->value.state == TC_VALUE_BYTES;
}

/* Its statements are valid until the next copy. */
static struct tc_message copy_message(struct tc_edit *e, const struct tc_observation *o)
{
    struct tc_message m = *o->message.message;
    m.statements = memcpy(e->statements, m.statements, m.statement_count * sizeof *m.statements);
    return m;
}

static void pass_message(struct tc_edit *e, const struct tc_observation *at, const struct tc_message *m, bool is_sent,
                         bool is_delivered)
{
    const struct tc_observation o = {.kind = TC_OBS_MESSAGE,
                                     .node = is_sent ? m->from : m->to,
                                     .peer = is_sent ? m->to : m->from,
                                     .time_ns = at->time_ns,
                                     .text = "",
                                     .message = {m, is_sent, is_delivered}};
    if (is_sent || is_delivered)
        tc_judge_observe(e->judge, &o);
}

static void change_value(struct tc_value *value)
{
    value->bytes[0] ^= 0x80;
}

void tc_edit_nothing(struct tc_edit *e)
{
    for (const struct tc_observation *o = e->begin; o < e->end; o++)
        tc_judge_observe(e->judge, o);
}

/* ---- quorums ---- */

/* The replica itself, and as many of its successors as stay below a quorum for the statement. */
static struct tc_nodeset choose_minority(const struct tc_edit *e, const struct tc_statement *s)
{
    const uint32_t n = e->config->env.cluster->n;
    struct tc_nodeset minority = {0};
    for (uint32_t i = 0; i < n; i++) {
        struct tc_nodeset more = minority;
        tc_nodeset_add(&more, (e->replica + i) % n);
        if (i == 0 || !tc_is_quorum_for(e->config->protocol, &e->config->env, &more, s))
            minority = more;
    }
    return minority;
}

/* An embedded vote becomes a copy of the replica's own, so that the message keeps its shape. False: the whole message
 * is lost. */
static bool lose_vote(struct tc_edit *e, struct tc_message *m, struct tc_statement *s,
                      const struct tc_nodeset *minority)
{
    const bool is_indivisible = s->kind == TC_KIND_VOTE || (tc_nodeset_empty(&s->signers) && m->statement_count == 1);
    for (size_t i = 0; i < TC_NODES_MAX / 64; i++)
        s->signers.words[i] &= minority->words[i];
    if (s->kind == TC_KIND_VOTE)
        s->signer = e->replica;
    e->has_changed = true;
    return s != m->statements || !is_indivisible;
}

/* Only a signature that verifies is changed, since a wrong description of it would reject any. The new byte is a digit,
 * because the signature may be text. The statements of a message share `bytes`. */
static void spoil_vote(struct tc_edit *e, struct tc_message *m, struct tc_statement *s,
                       uint8_t bytes[static SIGNATURE_MAX])
{
    const struct tc_protocol *protocol = e->config->protocol;
    const size_t len = s->signature.len;
    if (len == 0 || len > SIGNATURE_MAX || protocol->verify(protocol, &e->config->env, s) != 0)
        return;
    memcpy(bytes, s->signature.data, len);
    bytes[len / 2] = bytes[len / 2] == '1' ? '2' : '1';
    s->signature.data = bytes;
    m->touched = e->has_changed = true;
}

static void deny_quorum(struct tc_edit *e, bool spoils)
{
    uint8_t signature[SIGNATURE_MAX];
    /* NOLINTNEXTLINE(clang-analyzer-core.StackAddressEscape): the next copy overwrites the statements */
    for (const struct tc_observation *o = e->begin; o < e->end; o++) {
        if (!get_statement(o) || !o->message.delivered || o->message.message->to != e->replica) {
            tc_judge_observe(e->judge, o);
            continue;
        }
        struct tc_message m = copy_message(e, o);
        bool is_delivered = true;
        for (struct tc_statement *s = m.statements; s < m.statements + m.statement_count; s++) {
            if (tc_kind_counted(s->kind) != TC_KIND_VOTE || s->phase != e->phase)
                continue;
            const struct tc_nodeset minority = choose_minority(e, s);
            if (s->kind == TC_KIND_VOTE && (s->signer == TC_NODE_NONE || tc_nodeset_has(&minority, s->signer)))
                continue;
            if (spoils)
                spoil_vote(e, &m, s, signature);
            else
                is_delivered &= lose_vote(e, &m, s, &minority);
        }
        pass_message(e, o, o->message.message, o->message.sent, false);
        pass_message(e, o, &m, false, is_delivered);
    }
}

void tc_edit_lose_votes(struct tc_edit *e)
{
    deny_quorum(e, false);
}

void tc_edit_spoil_votes(struct tc_edit *e)
{
    deny_quorum(e, true);
}

/* ---- other values ---- */

void tc_edit_vote_twice(struct tc_edit *e)
{
    for (const struct tc_observation *o = e->begin; o < e->end; o++) {
        tc_judge_observe(e->judge, o);
        if (!is_own_vote(e, o))
            continue;
        const struct tc_message m = copy_message(e, o);
        change_value(&m.statements->value);
        pass_message(e, o, &m, true, false);
        e->has_changed = true;
    }
}

static const struct tc_observation *find_earlier_vote(const struct tc_edit *e)
{
    const struct tc_observation *found = NULL;
    uint32_t depth = 0;
    for (const struct tc_observation *o = e->end; o > e->begin && depth < RIVAL_DEPTH;) {
        o--;
        if (!is_own_vote(e, o) || (found && get_statement(o)->slot == get_statement(found)->slot))
            continue;
        found = o;
        depth++;
    }
    return found;
}

static const struct tc_observation *find_proposal(const struct tc_edit *e, const struct tc_statement *vote)
{
    for (const struct tc_observation *o = e->begin; o < e->end; o++) {
        const struct tc_statement *s = get_statement(o);
        if (s && s->kind == TC_KIND_PROPOSE && s->has_view && s->view == vote->view &&
            memcmp(&s->value, &vote->value, sizeof s->value) == 0)
            return o;
    }
    return NULL;
}

static uint64_t find_unused_view(const struct tc_edit *e, const struct tc_statement *vote)
{
    uint64_t top = vote->view;
    for (const struct tc_observation *o = e->begin; o < e->end; o++) {
        const struct tc_statement *s = get_statement(o);
        if (s && tc_kind_is_vital(s->kind) && s->view > top &&
            (!e->config->protocol->views_restart || s->sequence == vote->sequence))
            top = s->view;
    }
    return top + 1;
}

static struct tc_message make_rival(struct tc_edit *e, const struct tc_observation *o, uint64_t view)
{
    const struct tc_message m = copy_message(e, o);
    m.statements->view = view;
    change_value(&m.statements->value);
    return m;
}

/* The leader of the further view may be unknown, so the proposal comes from each replica. A known leader is the
 * first, or the edit would contradict an unconfirmed function `leader`. */
static void append_rival(struct tc_edit *e, bool is_voted)
{
    const struct tc_observation *vote = find_earlier_vote(e);
    const struct tc_observation *proposal = vote ? find_proposal(e, get_statement(vote)) : NULL;
    if (!proposal)
        return;
    const uint64_t view = find_unused_view(e, get_statement(vote));
    tc_edit_nothing(e);
    struct tc_message m = make_rival(e, proposal, view);
    m.to = e->replica;
    const struct tc_protocol *p = e->config->protocol;
    const struct tc_protocol_env *env = &e->config->env;
    const uint16_t leader = p->proposer ? p->proposer(p, env, view, m.statements->sequence) : TC_NODE_NONE;
    const uint32_t first = leader == TC_NODE_NONE ? 0 : leader;
    for (uint32_t i = 0; i < env->cluster->n; i++) {
        m.from = m.statements->signer = (uint16_t)((first + i) % env->cluster->n);
        pass_message(e, e->end - 1, &m, !is_voted, is_voted);
    }
    m = make_rival(e, vote, view);
    pass_message(e, e->end - 1, &m, is_voted, false);
    e->has_changed = true;
}

void tc_edit_propose_rival(struct tc_edit *e)
{
    append_rival(e, false);
}

void tc_edit_vote_for_rival(struct tc_edit *e)
{
    append_rival(e, true);
}

/* ---- view changes ---- */

void tc_edit_omit_reports(struct tc_edit *e)
{
    for (const struct tc_observation *o = e->begin; o < e->end; o++) {
        if (!is_own(e, o, TC_KIND_VIEW_CHANGE) || o->message.message->statement_count == 1) {
            tc_judge_observe(e->judge, o);
            continue;
        }
        struct tc_message m = copy_message(e, o);
        m.statement_count = 1;
        pass_message(e, o, &m, true, false);
        pass_message(e, o, o->message.message, false, o->message.delivered);
        e->has_changed = true;
    }
}

void tc_edit_ignore_reports(struct tc_edit *e)
{
    bool has_reports = false;
    for (const struct tc_observation *o = e->begin; o < e->end; o++) {
        const struct tc_statement *first = get_statement(o);
        has_reports |= first && first->kind == TC_KIND_VIEW_CHANGE && o->message.message->statement_count > 1;
        if (!has_reports || !(is_own(e, o, TC_KIND_PROPOSE) || is_own(e, o, TC_KIND_NEW_VIEW))) {
            tc_judge_observe(e->judge, o);
            continue;
        }
        const struct tc_message m = copy_message(e, o);
        for (struct tc_statement *s = m.statements; s < m.statements + m.statement_count; s++) {
            if (s->kind == TC_KIND_PROPOSE && s->view == m.statements->view)
                change_value(&s->value);
            if (tc_kind_counted(s->kind) == TC_KIND_VOTE && s->parent == 0)
                s->view = 0;
        }
        pass_message(e, o, &m, true, false);
        pass_message(e, o, o->message.message, false, o->message.delivered);
        e->has_changed = true;
    }
}

void tc_edit_vote_after_timeout(struct tc_edit *e)
{
    const struct tc_observation *vote = NULL;
    for (const struct tc_observation *o = e->begin; o < e->end; o++) {
        tc_judge_observe(e->judge, o);
        if (is_own_vote(e, o))
            vote = o;
        if (!vote || !is_own(e, o, TC_KIND_VIEW_CHANGE) || get_statement(o)->view == 0)
            continue;
        const struct tc_message m = make_rival(e, vote, get_statement(o)->view - 1);
        pass_message(e, o, &m, true, false);
        e->has_changed = true;
    }
}

/* ---- states ---- */

void tc_edit_change_states(struct tc_edit *e)
{
    for (const struct tc_observation *o = e->begin; o < e->end; o++) {
        struct tc_observation copy = *o;
        struct tc_value *state = o->kind == TC_OBS_STABLE ? &copy.stable.state : &copy.executed.state;
        const bool is_report = o->kind == TC_OBS_STABLE || o->kind == TC_OBS_EXECUTED;
        if (is_report && o->node == e->replica && state->state == TC_VALUE_BYTES) {
            change_value(state);
            e->has_changed = true;
        }
        tc_judge_observe(e->judge, &copy);
    }
}
