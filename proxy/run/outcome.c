/* Fills in the outcome of a run. */
#include "outcome.h"

#include "internal.h"
#include "oracles/judge/causes.h"
#include "proxy/base/nodeset.h"
#include "proxy/protocol/roles.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

static struct tc_coverage *get_coverage(const struct tc_run *run)
{
    struct tc_run_outcome *out = run->request->outcome;
    if (!out->_is_begun)
        tc_coverage_init(&out->coverage, run->session.protocol, run->session.cluster.n);
    out->_is_begun = true;
    return &out->coverage;
}

void tc_run_outcome_line(void *run, uint16_t node, struct tc_slice line)
{
    tc_coverage_line(get_coverage(run), node, line);
}

void tc_run_outcome_observe(struct tc_run *run, const struct tc_observation *o)
{
    struct tc_run_outcome *out = run->request->outcome;
    if (!out)
        return;
    tc_coverage_observe(get_coverage(run), o);
    if (o->kind == TC_OBS_EXECUTED && o->executed.sequence > out->_sequence) {
        out->_sequence = o->executed.sequence;
        out->_first_ns = out->decided == 0 ? o->time_ns : out->_first_ns;
        out->interval_ns = out->decided == 0 ? 0 : (o->time_ns - out->_first_ns) / out->decided;
        if (out->decided++ > 1 && o->time_ns > out->_decided_ns + out->pace_ns)
            out->pace_ns = o->time_ns - out->_decided_ns;
        out->_decided_ns = o->time_ns;
    } else if (o->kind == TC_OBS_PHASE) {
        out->_phase_decisions[o->phase.phase] = out->decided;
        out->_phase_ns[o->phase.phase] = o->time_ns;
    } else if (o->kind == TC_OBS_NOTE && o->note.table && strcmp(o->note.name, "schedule") == 0) {
        const size_t begin = out->mark_count > 0 ? out->marks[out->mark_count - 1].schedule_len : 0;
        out->schedule_len = begin + strlen(o->note.table);
        if (out->schedule_len <= sizeof out->schedule)
            memcpy(out->schedule + begin, o->note.table, out->schedule_len - begin);
    }
}

static void add_up_faults(const struct tc_run *run, struct tc_run_outcome *out)
{
    const struct tc_faults *faults = tc_engine_faults(run->session.engine);
    out->traitors = run->session.ledger->traitors;
    tc_nodeset_union(&out->traitors, &faults->signed_for);
    out->effective = faults->effective;
}

void tc_run_outcome_begin_again(struct tc_run *run, uint64_t real_ns)
{
    struct tc_run_outcome *out = run->request->outcome;
    if (!out)
        return;
    assert(out->mark_count < TC_EARLIER_ATTACKS_MAX);
    add_up_faults(run, out);
    out->marks[out->mark_count++] = (struct tc_outcome_mark){.effective = out->effective,
                                                             .decided = out->decided,
                                                             .real_ns = real_ns,
                                                             .schedule_len = out->schedule_len,
                                                             .state_count = out->coverage.reach.state_count};
    out->_phase_ns[TC_RUN_AFTER] = 0;
}

/* ---- findings ---- */

/* The rule, the step of a halt, or the cause of a crash, of a check or of refused proposals. */
static void name_finding(const struct tc_finding *f, char name[static TC_CAUSE_MAX])
{
    const bool is_by_cause = strcmp(f->oracle, "crashes") == 0 || strcmp(f->oracle, "checks") == 0 ||
                             strcmp(f->cause, "refusing-proposals") == 0;
    if (strcmp(f->oracle, "bounded-recovery") == 0)
        snprintf(name, TC_CAUSE_MAX, "%.*s", (int)strcspn(f->signature, "/"), f->signature);
    else
        snprintf(name, TC_CAUSE_MAX, "%s", is_by_cause ? f->cause : f->rule);
}

void tc_outcome_copy_finding(const struct tc_finding *finding, struct tc_outcome_finding *out)
{
    tc_finding_identify(finding, out->id);
    out->follows[0] = '\0';
    snprintf(out->oracle, sizeof out->oracle, "%s", finding->oracle);
    name_finding(finding, out->rule);
    snprintf(out->text, sizeof out->text, "%s", finding->text);
    snprintf(out->because, sizeof out->because, "%s", finding->because);
    snprintf(out->last_words, sizeof out->last_words, "%s", finding->last_words);
    out->property = finding->property;
    out->mix = finding->mix;
    out->has_rule = finding->rule[0] != 0;
    out->is_unprovoked = finding->is_unprovoked;
}

void tc_outcome_copy_cause(const struct tc_causes *causes, uint32_t at, struct tc_outcome_finding *out)
{
    tc_outcome_copy_finding(causes->items[at], out);
    if (causes->follows[at])
        tc_finding_identify(causes->follows[at], out->follows);
}

/* Returns the number of those that had room. */
static uint32_t copy_causes(const struct tc_causes *causes, struct tc_outcome_finding *out)
{
    uint32_t count = 0;
    for (; count < causes->count && count < TC_OUTCOME_FINDINGS_MAX; count++)
        tc_outcome_copy_cause(causes, count, &out[count]);
    return count;
}

static void list_findings(const struct tc_session *session, struct tc_run_outcome *out)
{
    struct tc_causes causes;
    tc_judge_list_waived(session->judge, &causes);
    out->waived_count = copy_causes(&causes, out->waived);
    if (out->status != TC_VIOLATED)
        return;
    tc_judge_list_causes(session->judge, TC_VIOLATED, &causes);
    out->finding_count = copy_causes(&causes, out->findings);
    out->findings_lost = causes.count - out->finding_count;
    for (size_t i = 0; i < tc_judge_count(session->judge); i++) {
        const struct tc_judgement *j = tc_judge_get(session->judge, i);
        for (size_t k = 0; j->status == TC_VIOLATED && k < 64 && tc_oracle_at(session->protocol, k); k++)
            out->violated |= (uint64_t)(tc_oracle_at(session->protocol, k) == j->oracle) << k;
    }
}

/* ---- */

static double find_slowdown(const struct tc_run_outcome *out)
{
    const uint64_t *ns = out->_phase_ns, *decisions = out->_phase_decisions;
    if (ns[TC_RUN_BEFORE] == 0 || ns[TC_RUN_DURING] <= ns[TC_RUN_BEFORE] || ns[TC_RUN_AFTER] <= ns[TC_RUN_DURING])
        return 0;
    const uint64_t before = decisions[TC_RUN_DURING] - decisions[TC_RUN_BEFORE];
    const uint64_t during = decisions[TC_RUN_AFTER] - decisions[TC_RUN_DURING];
    return (double)before / (double)(ns[TC_RUN_DURING] - ns[TC_RUN_BEFORE]) *
           (double)(ns[TC_RUN_AFTER] - ns[TC_RUN_DURING]) / (double)(during ? during : 1);
}

/* Before the first decision the protocol's bound is tripled, but one that the user states is not. */
static bool is_slow_to_start(const struct tc_run *run)
{
    const struct tc_protocol *protocol = run->session.protocol;
    const uint64_t stated_ns = tc_scenario_recovery_bound_ns(run->scenario),
                   first_ns = run->request->outcome->_first_ns;
    if (stated_ns)
        return first_ns > stated_ns / 4;
    return protocol->recovery_bound_ns && first_ns > protocol->recovery_bound_ns(protocol, &run->session.cluster, 0);
}

const struct tc_claim *tc_outcome_find_doubt(const struct tc_verdict_summary *summary, bool *has_missed)
{
    const struct tc_claim *open = NULL;
    *has_missed = false;
    for (size_t i = 0; i < summary->claim_count && summary->status != TC_VIOLATED; i++) {
        const struct tc_claim *claim = &summary->claims[i];
        if (claim->outcome != TC_OPEN || claim->is_waived)
            continue;
        if (strcmp(claim->name, "premise") == 0)
            *has_missed = true;
        else if (strcmp(claim->name, TC_ROLES_CLAIM) == 0 ||
                 (!open && !(*has_missed && strcmp(claim->name, "evidence") == 0)))
            open = claim;
    }
    return open;
}

static void set_doubt(const struct tc_verdict_summary *summary, const char *error, struct tc_run_outcome *out)
{
    const struct tc_claim *open = tc_outcome_find_doubt(summary, &out->has_missed);
    out->is_unconfirmed = open && !*error && strcmp(open->name, TC_ROLES_CLAIM) == 0;
    snprintf(out->doubt, sizeof out->doubt, "%.*s", (int)sizeof out->doubt - 1, *error || !open ? error : open->text);
}

void tc_run_outcome_finish(struct tc_run *run, const struct tc_verdict_summary *summary, const char *error)
{
    struct tc_run_outcome *out = run->request->outcome;
    if (!out)
        return;
    out->duration_ns = run->world->now_ns(run);
    out->awaited_next = run->again.has_waited;
    out->status = summary->status;
    set_doubt(summary, error, out);
    add_up_faults(run, out);
    out->is_slow_to_start = is_slow_to_start(run);
    out->slowdown = find_slowdown(out);
    if (run->session.judge)
        list_findings(&run->session, out);
    tc_coverage_finish(get_coverage(run), run->session.judge);
    out->is_finished = true;
}
