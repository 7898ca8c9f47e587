/* What each node does with the transactions that it gets.
 *
 * A node may refuse while it is faulty, cut off or behind, while full blocks leave a backlog, and once it has accepted
 * a transaction since the last block, which may have filled its mempool. Other refusals are calm.
 *
 * A node that has accepted before breaks the property if it refuses ten times in a row, at three sequence numbers,
 * while other nodes accept five transactions. That does not count if refusals are common, since the load may then have
 * invalid transactions. Five refusals at the end of the run leave the claim open. */
#include "counts.h"
#include "inclusion.h"

#include <inttypes.h>
#include <stdio.h>

#define STREAK_MIN        10
#define STREAK_OPEN_MIN   5
#define STREAK_TOPS_MIN   3
#define TAKEN_MIN         5
#define TAKEN_PER_REFUSAL 4 /* at least, where refusals are not common */

bool tc_inclusion_is_following(const struct tc_oracle *o, uint16_t node)
{
    const struct tc_faults *faults = o->env->faults;
    return tc_oracle_binds(o->env, node) && !tc_nodeset_has(&faults->liveness, node) &&
           !tc_nodeset_has(&faults->missing, node) && o->tops[node] + 1 >= o->top;
}

static bool is_refusing(const struct tc_oracle *o, const struct answers *a, uint64_t streak_min)
{
    return a->taken > 0 && a->streak >= streak_min && TAKEN_PER_REFUSAL * o->sporadic <= o->taken;
}

static void describe_streak(const struct answers *a, uint16_t node, struct tc_text *t)
{
    tc_text_add(t, "%s", tc_say_who(node).text);
    tc_text_add(t, " refused its last %" PRIu64 " transactions (\"%s\")", a->streak, a->reason);
}

static void report_refuser(struct tc_oracle *o, uint16_t node, uint64_t now_ns)
{
    struct answers *a = &o->answers[node];
    struct tc_finding f;
    a->is_reported = true;
    tc_finding_begin(&f, &tc_oracle_inclusion, now_ns, "refusing");
    tc_nodeset_add(&f.suspects, node);
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    describe_streak(a, node, &t);
    tc_text_add(&t, ", while the others accepted %" PRIu64, o->taken - a->streak_taken);
    snprintf(f.because, sizeof f.because,
             "it had accepted %" PRIu64 " such transactions before, and was neither faulty nor behind", a->taken);
    t = tc_finding_fact(&f, a->streak_ns, node);
    tc_text_add(&t, "the first of these refusals");
    o->env->report(o->env->judge, &f);
}

static void record_calm_refusal(struct tc_oracle *o, const struct tc_observation *receipt)
{
    struct answers *a = &o->answers[receipt->node];
    a->calm_refused++;
    if (a->streak++ == 0) {
        a->streak_ns = receipt->time_ns;
        a->streak_taken = o->taken;
        a->streak_tops = 0;
    }
    a->streak_tops += a->streak_tops == 0 || a->streak_top != o->top;
    a->streak_top = o->top;
    snprintf(a->reason, sizeof a->reason, "%s", receipt->text);
    if (!a->is_reported && is_refusing(o, a, STREAK_MIN) && a->streak_tops >= STREAK_TOPS_MIN &&
        o->taken - a->streak_taken >= TAKEN_MIN)
        report_refuser(o, receipt->node, receipt->time_ns);
}

void tc_inclusion_record_receipt(struct tc_oracle *o, const struct tc_observation *receipt)
{
    if (receipt->node >= o->env->protocol_env.cluster->n)
        return;
    struct answers *a = &o->answers[receipt->node];
    const bool is_calm = tc_inclusion_is_following(o, receipt->node) && !o->has_backlog && a->taken_at != 1 + o->top;
    if (receipt->transaction.stage == TC_TRANSACTION_REFUSED) {
        a->refused++;
        if (is_calm)
            record_calm_refusal(o, receipt);
        return;
    }
    o->taken++;
    o->sporadic += a->streak;
    a->taken++;
    a->calm_taken += is_calm;
    a->taken_at = 1 + o->top;
    a->streak = 0;
}

bool tc_inclusion_describe_refuser(const struct tc_oracle *o, struct tc_text *t)
{
    for (uint16_t node = 0; node < o->env->protocol_env.cluster->n; node++)
        if (is_refusing(o, &o->answers[node], STREAK_OPEN_MIN)) {
            describe_streak(&o->answers[node], node, t);
            return true;
        }
    return false;
}

/* A transaction counts for the node that accepted it first. */
bool tc_inclusion_count(const struct tc_oracle *o, uint64_t now_ns, struct tc_request_counts *counts)
{
    const struct row *row;
    if (o->accepted + o->refused == 0)
        return false;
    for (uint32_t node = 0; node < o->env->protocol_env.cluster->n; node++) {
        const struct answers *a = &o->answers[node];
        counts[node] = (struct tc_request_counts){.accepted = a->accepted,
                                                  .refused = a->refused,
                                                  .calm_answers = a->calm_taken + a->calm_refused,
                                                  .calm_refused = a->calm_refused,
                                                  .knows_refused = a->taken + a->refused > 0,
                                                  .knows_undecided = o->forgotten == 0,
                                                  .is_reported = a->is_reported};
    }
    for (uint32_t i = 0; (row = tc_table_row(o->rows, i)) != NULL; i++) {
        const bool is_recent = is_waiting(row) && tc_since_ns(now_ns, row->accepted_ns) <= get_limit_ns(o);
        if (row->number == 0 || row->sequence > 0 || is_recent)
            continue;
        struct tc_request_counts *c = &counts[row->origin];
        c->undecided++;
        c->neglected += is_waiting(row) ? is_overdue(o, row, now_ns) : row->is_evicted;
        c->knows_undecided &= !row->is_unsure;
    }
    return true;
}
