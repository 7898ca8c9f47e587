/* Abstract states of a run, and the message types and rules that it reached. */
#include "coverage.h"

#include "oracles/judge/judge.h"
#include "proxy/base/random.h"

#include <string.h>

#define LAG_MAX        2  /* heights or views behind the highest that are told apart */
#define FAILED_MAX     3  /* likewise, views since the last decision */
#define STATEMENTS_MAX 64 /* of one message that are looked at */

enum sort { SORT_POSITIONS = 1, SORT_TYPE, SORT_LINE };
enum step { STEP_NONE = 0, STEP_PROPOSAL, STEP_VIEW_CHANGE, STEP_NEW_VIEW, STEP_SYNC, STEP_VOTE /* + its phase */ };

/* False: it is known, or there is no room. */
static bool add_state(struct tc_coverage *c, enum sort sort, uint64_t value)
{
    const size_t size = sizeof c->index / sizeof *c->index;
    const uint64_t hash = tc_random_mix(sort, value) | 1;
    size_t at = (size_t)(hash >> 32) % size;
    for (; c->index[at]; at = (at + 1) % size)
        if (c->reach.states[c->index[at] - 1] == hash)
            return false;
    if (c->reach.state_count == TC_REACH_STATES_MAX)
        return false;
    c->reach.states[c->reach.state_count++] = hash;
    c->index[at] = (uint16_t)c->reach.state_count;
    return true;
}

static uint32_t clamp_lag(uint64_t top, uint64_t own, uint32_t most)
{
    return own >= top ? 0 : top - own < most ? (uint32_t)(top - own) : most;
}

/* The highest height and view of the running replicas. Where views restart, only those at that height count. */
static struct tc_coverage_replica find_top(const struct tc_coverage *c)
{
    struct tc_coverage_replica top = {0};
    for (uint32_t i = 0; i < c->n; i++) {
        const struct tc_coverage_replica *r = &c->replicas[i];
        if (r->is_down)
            continue;
        if (c->protocol->views_restart && r->height != top.height)
            top.view = r->height > top.height ? r->view : top.view;
        else if (r->view > top.view)
            top.view = r->view;
        top.height = r->height > top.height ? r->height : top.height;
    }
    return top;
}

/* The votes of a replica that lags are of no interest, and would multiply the states. */
static uint32_t find_position(const struct tc_coverage *c, uint32_t node, const struct tc_coverage_replica *top)
{
    const struct tc_coverage_replica *r = &c->replicas[node];
    const uint32_t leads = node == c->leader;
    if (r->is_down)
        return 2 | leads;
    const uint32_t behind = clamp_lag(top->height, r->height, LAG_MAX);
    const uint32_t views = c->protocol->views_restart && behind ? 0 : clamp_lag(top->view, r->view, LAG_MAX);
    const bool is_shown = r->step == STEP_VIEW_CHANGE || r->step == STEP_SYNC || (behind == 0 && views == 0);
    return (uint32_t)(is_shown ? r->step : 0) << 8 | behind << 6 | views << 4 | (uint32_t)r->is_restarted << 2 | leads;
}

static void add_positions(struct tc_coverage *c)
{
    const struct tc_coverage_replica top = find_top(c);
    const uint32_t f = tc_protocol_faults_max(c->n);
    uint32_t positions[TC_REPLICAS_MAX], counts[TC_REPLICAS_MAX], count = 0;
    for (uint32_t node = 0; node < c->n; node++) {
        const uint32_t position = find_position(c, node, &top);
        uint32_t at = 0;
        while (at < count && positions[at] != position)
            at++;
        if (at == count) {
            positions[count] = position;
            counts[count++] = 0;
        }
        counts[at]++;
    }
    uint64_t sum =
        clamp_lag(top.view, c->protocol->views_restart ? c->protocol->first_round : c->decided_view, FAILED_MAX);
    for (uint32_t i = 0; i < count; i++) /* a sum does not depend on the order */
        sum += tc_random_mix(positions[i], (uint64_t)(counts[i] > f) + (counts[i] >= c->n - f));
    add_state(c, SORT_POSITIONS, sum);
}

static void reach_height(struct tc_coverage *c, struct tc_coverage_replica *r, uint64_t height)
{
    if (height > find_top(c).height)
        c->decided_view = r->view;
    r->height = height;
    r->is_restarted = false;
    if (r->sequence > height) /* its log is behind its messages */
        return;
    r->step = STEP_NONE;
    if (c->protocol->views_restart)
        r->view = 0;
}

static uint8_t find_step(const struct tc_statement *s)
{
    static const uint8_t steps[TC_KIND_COUNT] = {[TC_KIND_PROPOSE] = STEP_PROPOSAL,
                                                 [TC_KIND_VIEW_CHANGE] = STEP_VIEW_CHANGE,
                                                 [TC_KIND_NEW_VIEW] = STEP_NEW_VIEW,
                                                 [TC_KIND_SYNC] = STEP_SYNC};
    return s->kind == TC_KIND_VOTE ? (uint8_t)(STEP_VOTE + s->phase) : steps[s->kind];
}

/* Takes the sender's own step, unless it only helps others with a height that it has decided. */
static void read_step(struct tc_coverage *c, uint16_t node, const struct tc_statement *s)
{
    struct tc_coverage_replica *r = &c->replicas[node];
    const uint8_t step = find_step(s);
    const bool is_in_slot = s->has_sequence && (step == STEP_PROPOSAL || step >= STEP_VOTE);
    if (step == STEP_NONE || (s->signer != node && s->signer != TC_NODE_NONE) ||
        (is_in_slot && r->height > 0 && s->sequence <= r->height))
        return;
    const uint64_t view = s->has_view && step != STEP_SYNC ? s->view : r->view;
    if (step == r->step && view == r->view && (!is_in_slot || s->sequence == r->sequence))
        return;
    if (is_in_slot && !c->has_executions && s->sequence > r->height + 1)
        reach_height(c, r, s->sequence - 1);
    r->sequence = is_in_slot ? s->sequence : r->sequence;
    r->step = step;
    r->view = view;
    if (step == STEP_PROPOSAL && view >= find_top(c).view)
        c->leader = node;
    add_positions(c);
}

static void read_message(struct tc_coverage *c, const struct tc_message *m)
{
    for (uint32_t i = 0; i < m->statement_count && i < STATEMENTS_MAX; i++) {
        const uint8_t type = m->statements[i].type;
        if (!c->is_sent[type])
            add_state(c, SORT_TYPE, type);
        c->is_sent[type] = true;
    }
    if (m->statement_count > 0 && m->from < c->n)
        read_step(c, m->from, &m->statements[0]);
}

void tc_coverage_init(struct tc_coverage *c, const struct tc_protocol *protocol, uint32_t n)
{
    memset(c, 0, sizeof *c);
    c->protocol = protocol;
    c->n = n < TC_REPLICAS_MAX ? n : TC_REPLICAS_MAX;
    c->leader = TC_NODE_NONE;
}

void tc_coverage_observe(struct tc_coverage *c, const struct tc_observation *o)
{
    if (o->kind == TC_OBS_MESSAGE && o->message.sent && !o->message.message->touched)
        read_message(c, o->message.message);
    if (o->kind == TC_OBS_MESSAGE || o->node >= c->n)
        return;
    struct tc_coverage_replica *r = &c->replicas[o->node];
    if (o->kind == TC_OBS_EXECUTED) {
        c->has_executions = true;
        if (o->executed.sequence <= r->height) /* replayed after a restart */
            return;
        reach_height(c, r, o->executed.sequence);
    } else if (o->kind == TC_OBS_NODE_EXIT) {
        r->is_down = true;
    } else if (o->kind == TC_OBS_NODE_UP && r->is_down) {
        r->is_down = false;
        r->is_restarted = true;
        r->step = STEP_NONE;
    } else {
        return;
    }
    add_positions(c);
}

void tc_coverage_line(struct tc_coverage *c, uint16_t node, struct tc_slice line)
{
    char words[256];
    const size_t len =
        node < c->n && c->line_count < TC_COVERAGE_LINES_MAX ? tc_coverage_words(line, false, words, sizeof words) : 0;
    if (len > 0)
        c->line_count += add_state(c, SORT_LINE, tc_random_fold_bytes(1, (struct tc_slice){(uint8_t *)words, len}));
}

/* False: the protocol lists no rules. */
static bool list_rules(struct tc_coverage *c, const struct tc_judge *judge)
{
    const struct tc_justifier_ops *ops = c->protocol->justifier;
    for (size_t i = 0; ops && ops->use && i < tc_judge_count(judge); i++) {
        const struct tc_justifier *justifier = tc_judge_get(judge, i)->result.justifier;
        const char *name;
        uint64_t applied;
        for (size_t k = 0; justifier && ops->use(justifier, k, &name, &applied); k++)
            tc_reach_add(&c->reach.rules, name, applied > 0);
    }
    return c->reach.rules.count > 0;
}

void tc_coverage_finish(struct tc_coverage *c, const struct tc_judge *judge)
{
    for (size_t i = 0; i < c->protocol->row_count && i <= UINT8_MAX; i++)
        if (strcmp(c->protocol->rows[i].name, "other") != 0) /* stands for all that have no row */
            tc_reach_add(&c->reach.types, c->protocol->rows[i].name, c->is_sent[i]);
    if (list_rules(c, judge))
        return;
    for (size_t i = 0; i < tc_judge_count(judge); i++) {
        const struct tc_judgement *j = tc_judge_get(judge, i);
        if (!j->result.foreign && (j->oracle->property == TC_SAFETY || j->oracle->property == TC_LIVENESS))
            tc_reach_add(&c->reach.rules, j->oracle->name, j->result.compared > 0 || j->finding_total > 0);
    }
}
