/* Fills in the outcome of a run. */
#include "outcome.h"

#include "internal.h"
#include "proxy/base/nodeset.h"
#include "proxy/protocol/roles.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#define CANDIDATES_MAX 64
#define NEW_VIEWS      3 /* with a proposal each: the view change works, and something else does not */

/* Where views restart with each sequence number, a vote in a later one is the view change. */
static bool is_view_change(const struct tc_protocol *protocol, const struct tc_message *m)
{
    const struct tc_statement *s = m->statements;
    return m->statement_count > 0 &&
           (s->kind == TC_KIND_VIEW_CHANGE ||
            (protocol->views_restart && s->kind == TC_KIND_VOTE && s->has_view && s->view > protocol->first_round));
}

static void note_sent(struct tc_outcome_wait *wait, const struct tc_protocol *protocol, const struct tc_message *m)
{
    const struct tc_statement *s = m->statements;
    wait->has_view_change |= is_view_change(protocol, m);
    if (wait->has_view_change && m->statement_count > 0 && s->kind == TC_KIND_PROPOSE && s->has_view &&
        s->view > wait->view) {
        wait->view = s->view;
        wait->new_views++;
    }
}

static void end_wait(struct tc_run_outcome *out, uint64_t now_ns)
{
    if (now_ns > out->_decided_ns + out->_longest_ns) {
        out->_longest_ns = now_ns - out->_decided_ns;
        out->_longest = out->_wait;
    }
    out->_decided_ns = now_ns;
    out->_wait = (struct tc_outcome_wait){0};
}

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
    if (o->kind == TC_OBS_MESSAGE && o->message.sent) {
        note_sent(&out->_wait, run->session.protocol, o->message.message);
    } else if (o->kind == TC_OBS_EXECUTED && o->executed.sequence > out->_sequence) {
        out->_sequence = o->executed.sequence;
        out->_first_ns = out->decided == 0 ? o->time_ns : out->_first_ns;
        out->interval_ns = out->decided == 0 ? 0 : (o->time_ns - out->_first_ns) / out->decided;
        if (out->decided++ > 1 && o->time_ns > out->_decided_ns + out->pace_ns)
            out->pace_ns = o->time_ns - out->_decided_ns;
        end_wait(out, o->time_ns);
    } else if (o->kind == TC_OBS_NODE_UP && o->node < TC_REPLICAS_MAX && o->incarnation > 1 &&
               !out->_restarted_ns[o->node]) {
        out->_restarted_ns[o->node] = o->time_ns;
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
    out->choices = 0;
    for (int verb = 0; verb < TC_VERB_COUNT; verb++)
        out->choices += tc_engine_stats(run->session.engine)->asked[verb];
}

/* The circumstances of a finding are those of the last attack alone. */
void tc_run_outcome_begin_again(struct tc_run *run, uint64_t real_ns)
{
    struct tc_run_outcome *out = run->request->outcome;
    if (!out)
        return;
    assert(out->mark_count < TC_EARLIER_ATTACKS_MAX);
    add_up_faults(run, out);
    out->marks[out->mark_count++] = (struct tc_outcome_mark){.effective = out->effective,
                                                             .choices = out->choices,
                                                             .decided = out->decided,
                                                             .real_ns = real_ns,
                                                             .schedule_len = out->schedule_len,
                                                             .state_count = out->coverage.reach.state_count,
                                                             .has_traitor = !tc_nodeset_empty(&out->traitors)};
    out->_longest = (struct tc_outcome_wait){0};
    out->_longest_ns = out->_phase_ns[TC_RUN_AFTER] = 0;
    memset(out->_restarted_ns, 0, sizeof out->_restarted_ns);
}

/* ---- findings ---- */

static bool is_of(const struct tc_finding *f, const char *oracle)
{
    return strcmp(f->oracle, oracle) == 0;
}

/* A fork or a halt may come from any replica's restart; other findings count only those of the replicas they name.
 * A replica that was down is started again when the attack ends, which a halt has begun before. */
static bool follows_restart(const struct tc_run_outcome *out, const struct tc_finding *f)
{
    const bool is_of_all = tc_nodeset_empty(&f->suspects) || is_of(f, "agreement");
    const uint64_t after_ns = out->_phase_ns[TC_RUN_AFTER];
    const uint64_t last_ns =
        is_of(f, "bounded-recovery") && after_ns > 0 && after_ns <= f->time_ns ? after_ns - 1 : f->time_ns;
    for (uint32_t node = 0; node < TC_REPLICAS_MAX; node++)
        if (out->_restarted_ns[node] && out->_restarted_ns[node] <= last_ns &&
            (is_of_all || tc_nodeset_has(&f->suspects, node)))
            return true;
    return false;
}

static const char *const halts[] = {"no-view-change", "in-view-change", "in-new-views"};

/* One oracle reports many bugs in the same words: every halt looks alike. The circumstances tell some of them apart. */
static void describe_circumstances(const struct tc_run_outcome *out, const struct tc_finding *f, char *text,
                                   size_t size)
{
    const bool is_halt = is_of(f, "bounded-recovery");
    const char *const parts[] = {is_halt ? halts[out->_longest.has_view_change + (out->_longest.new_views >= NEW_VIEWS)]
                                         : NULL,
                                 is_halt && !tc_nodeset_empty(&f->faults.down) ? "replica-down" : NULL,
                                 follows_restart(out, f) ? "after-restart" : NULL};
    for (size_t i = 0, used = 0; i < sizeof parts / sizeof *parts && used < size; i++)
        if (parts[i])
            used += (size_t)snprintf(text + used, size - used, "%s%s", used ? "-" : "", parts[i]);
}

void tc_outcome_copy_finding(const struct tc_finding *finding, struct tc_outcome_finding *out)
{
    snprintf(out->oracle, sizeof out->oracle, "%s", finding->oracle);
    snprintf(out->cause, sizeof out->cause, "%s", tc_finding_key(finding));
    snprintf(out->rule, sizeof out->rule, "%s", tc_finding_key(finding));
    snprintf(out->text, sizeof out->text, "%s", finding->text);
    snprintf(out->because, sizeof out->because, "%s", finding->because);
    out->has_rule = finding->rule[0] != 0;
    out->is_unprovoked = finding->is_unprovoked;
}

static void add_finding(struct tc_run_outcome *out, const struct tc_finding *f)
{
    if (out->finding_count == TC_OUTCOME_FINDINGS_MAX) {
        out->findings_lost++;
        return;
    }
    struct tc_outcome_finding *to = &out->findings[out->finding_count++];
    tc_outcome_copy_finding(f, to);
    if (!to->cause[0])
        describe_circumstances(out, f, to->rule, sizeof to->rule);
}

/* A detector's findings include those that name traitors, which are no violations. */
static bool accuses_correct_replica(const struct tc_run_outcome *out, const struct tc_finding *f)
{
    struct tc_nodeset both = out->traitors;
    tc_nodeset_union(&both, &f->suspects);
    return f->property != TC_DETECTOR || !tc_nodeset_equal(&both, &out->traitors);
}

/* A panic that a node's log shows is reported again when its process ends, and then with its place. */
static bool is_reported_again(const struct tc_judgement *j, size_t k)
{
    const struct tc_finding *f = &j->findings[k];
    for (const struct tc_finding *later = f + 1;
         is_of(f, "crashes") && !f->because[0] && later < j->findings + j->finding_count; later++)
        if (tc_nodeset_equal(&f->suspects, &later->suspects) && later->because[0] && f->incident == later->incident)
            return true;
    return false;
}

/* Writes the first finding of each cause of each violated oracle to `list`, earliest first. Returns their number. */
static size_t list_violations(const struct tc_session *session, struct tc_run_outcome *out,
                              const struct tc_finding **list)
{
    const struct tc_judge *judge = session->judge;
    const struct tc_protocol *protocol = session->protocol;
    size_t count = 0;
    for (size_t i = 0; i < tc_judge_count(judge); i++) {
        const struct tc_judgement *j = tc_judge_get(judge, i);
        for (size_t k = 0; k < 64 && tc_oracle_at(protocol, k); k++)
            out->violated |= (uint64_t)(j->status == TC_VIOLATED && tc_oracle_at(protocol, k) == j->oracle) << k;
        for (size_t k = 0; j->status == TC_VIOLATED && k < j->finding_count && count < CANDIDATES_MAX; k++) {
            const struct tc_finding *f = &j->findings[k];
            bool is_new = accuses_correct_replica(out, f) && !is_reported_again(j, k);
            for (size_t at = 0; is_new && at < count; at++)
                is_new = !is_of(list[at], f->oracle) || strcmp(tc_finding_key(list[at]), tc_finding_key(f)) != 0;
            size_t at = count;
            for (; is_new && at > 0 && list[at - 1]->order > f->order; at--)
                list[at] = list[at - 1];
            if (is_new)
                list[at] = f;
            count += is_new;
        }
    }
    return count;
}

/* Of the findings without a cause one counts: the fork, else the earliest. After a fork nothing else does, and after a
 * crash no halt. */
static void choose_findings(const struct tc_session *session, struct tc_run_outcome *out)
{
    const struct tc_finding *list[CANDIDATES_MAX];
    const size_t count = list_violations(session, out, list);
    bool has_fork = false, has_plain = false, has_crash = false;
    for (size_t i = 0; i < count; i++)
        has_fork |= is_of(list[i], "agreement");
    for (size_t i = 0; i < count; i++) {
        const struct tc_finding *f = list[i];
        const bool is_fork = is_of(f, "agreement"), is_plain = !*tc_finding_key(f);
        if (!is_fork && ((is_plain && (has_fork || has_plain)) || (has_crash && f->property == TC_LIVENESS)))
            continue;
        add_finding(out, f);
        if (is_fork)
            return;
        has_plain |= is_plain;
        has_crash |= is_of(f, "crashes");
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

static const struct tc_claim *find_open_claim(const struct tc_verdict_summary *summary, const char *name)
{
    for (size_t i = 0; i < summary->claim_count && summary->status != TC_VIOLATED; i++) {
        const struct tc_claim *claim = &summary->claims[i];
        if (claim->outcome == TC_OPEN && !claim->is_waived && strcmp(claim->name, name) == 0)
            return claim;
    }
    return NULL;
}

static void set_doubt(const struct tc_verdict_summary *summary, const char *error, struct tc_run_outcome *out)
{
    const struct tc_claim *open = find_open_claim(summary, TC_ROLES_CLAIM);
    out->is_unconfirmed = open && !*error;
    open = open ? open : find_open_claim(summary, "run");
    open = open ? open : find_open_claim(summary, "safety");
    snprintf(out->doubt, sizeof out->doubt, "%.*s", (int)sizeof out->doubt - 1, *error || !open ? error : open->text);
}

void tc_run_outcome_finish(struct tc_run *run, const struct tc_verdict_summary *summary, const char *error)
{
    struct tc_run_outcome *out = run->request->outcome;
    if (!out)
        return;
    out->duration_ns = run->world->now_ns(run);
    out->awaited_next = run->again.has_waited;
    end_wait(out, out->duration_ns);
    out->status = summary->status;
    set_doubt(summary, error, out);
    add_up_faults(run, out);
    out->is_slow_to_start = is_slow_to_start(run);
    out->slowdown = find_slowdown(out);
    if (summary->status == TC_VIOLATED)
        choose_findings(&run->session, out);
    tc_coverage_finish(get_coverage(run), run->session.judge);
    out->is_finished = true;
}
