/* The length of a run: the attack and the phase after it go on until the judge has settled the claims.
 *
 * A phase grows in steps of 0.1 s, and --max-wait limits the sum. Its default is ten bounds of liveness in virtual
 * time and four in a live run, and at least 120 s. The attack goes on until the cluster has decided under its faults
 * or the bound is over, and for at most one bound until its premise and checks are settled. The phase after it goes
 * on until the cluster, each replica and each client have followed, or their bounds are over. A violation ends the
 * lengthening, except that a missed bound is followed up. A replay lasts as long as its recording.
 *
 * A run ends sooner if its verdict is known: at the findings of --until, and with --known after an attack that has led
 * to a fork, which explains all later findings. */
#include "internal.h"
#include "lua/host/api/script.h"
#include "oracles/facts/pace.h"
#include "oracles/facts/text.h"
#include "oracles/judge/causes.h"
#include "plan.h"
#include "proxy/engine/outage.h"
#include "proxy/engine/side.h"
#include "proxy/run/session/feed.h"
#include "proxy/worlds/virtual/environment.h"
#include "reports/findings/known.h"

#define NOTED_NS         UINT64_C(1000000000)
#define PROLONGED_MAX_NS UINT64_C(3600000000000)
#define PACE_DECISIONS   9 /* show the oracles how fast the cluster is */
#define MEASURING_MAX_NS UINT64_C(2500000000)
#define WAIT_LEAST_NS    UINT64_C(120000000000) /* the limits of the default of --max-wait */
#define WAIT_MOST_NS     UINT64_C(86400000000000)

static uint64_t get_added_ns(const struct tc_run *run)
{
    return run->added_ns[TC_RUN_DURING] - run->prolonged_ns + run->added_ns[TC_RUN_AFTER];
}

/* Whether the script's `run` has work ahead, and its present wait ends within the limit. */
static bool is_script_unfinished(const struct tc_run *run, uint64_t now_ns)
{
    const struct tc_judge *judge = run->session.judge;
    if (!judge || tc_judge_is_done_waiting(judge))
        return false;
    const uint64_t left_ns = PROLONGED_MAX_NS - run->added_ns[TC_RUN_DURING];
    const uint64_t bound_ns = tc_judge_bound_ns(judge) + run->scenario->cluster.start_time_ns;
    const uint64_t end_ns =
        tc_script_find_wait_end_ns(run->session.script, now_ns, bound_ns < left_ns ? bound_ns : left_ns);
    return now_ns < end_ns && end_ns - now_ns <= left_ns;
}

/* Whether the script asks for more time, by c:prolong or by waiting. The judge's time counts from the end of that. */
static bool is_prolonged(const struct tc_run *run, enum tc_run_phase phase, uint64_t now_ns)
{
    if (run->request->prolonged_max_ns && now_ns >= run->request->prolonged_max_ns)
        return false;
    if (phase != TC_RUN_DURING || !run->session.script || run->scenario->is_during_given ||
        run->added_ns[phase] >= PROLONGED_MAX_NS)
        return false;
    const bool is_violated = run->session.judge && tc_judge_is_done_waiting(run->session.judge);
    return now_ns < tc_script_prolonged_ns(run->session.script, is_violated) || is_script_unfinished(run, now_ns);
}

/* Unless the user has set it, the limit has room for a missed bound and its follow-up in both phases. It is found once,
 * because the timers of a halted cluster may grow without end. */
static uint64_t find_max_wait_ns(const struct tc_run *run)
{
    const uint64_t bounds = 2 * (run->request->world->has_virtual_time ? TC_HALT_BOUNDS + 1 : 2);
    if (run->scenario->max_wait_ns != TC_NEVER_NS)
        return run->scenario->max_wait_ns;
    const uint64_t bound_ns = run->session.judge ? tc_judge_bound_ns(run->session.judge) : 0;
    if (bound_ns > WAIT_MOST_NS / bounds)
        return WAIT_MOST_NS;
    const uint64_t least_ns = WAIT_LEAST_NS + 2 * run->scenario->cluster.start_time_ns;
    return bounds * bound_ns > least_ns ? bounds * bound_ns : least_ns;
}

static bool is_first_known(const struct tc_run *run)
{
    char id[TC_IDENTITY_MAX];
    tc_judge_identify_first(run->session.judge, id);
    return tc_known_has(id);
}

/* Only in virtual time is waiting cheap. A run that leaves no file has no use for the answer, and neither has one whose
 * halt is known. It ends here, since it must not take another course than one that does. */
static bool is_confirming(struct tc_run *run, uint64_t now_ns)
{
    const bool would_wait = run->request->world->has_virtual_time && run->session.judge &&
                            tc_judge_is_confirming(run->session.judge, now_ns);
    run->ends_early = would_wait && (run->request->is_lean || is_first_known(run));
    return would_wait && !run->ends_early;
}

/* In virtual time, a flood repeats only with its recorded lengths, since these depend on samples. */
static bool has_recorded_length(const struct tc_run *run)
{
    const struct tc_run_request *request = run->request;
    const struct tc_decisions_header *header =
        request->variables && !tc_warp_is_listing(request->variables) ? request->header : NULL;
    return request->replay || (header && tc_run_has_flood(run));
}

static uint64_t get_recorded_ns(const struct tc_run *run, enum tc_run_phase phase)
{
    const struct tc_decisions_end *end = run->request->lengths;
    const uint32_t turn = run->again.earlier.count;
    return !end ? 0 : turn < end->earlier.count ? end->earlier.added_ns[turn][phase] : end->added_ns[phase];
}

static bool awaits_recovery(const struct tc_run *run, enum tc_run_phase phase)
{
    return phase == TC_RUN_AFTER && tc_engine_awaits_recovery(run->session.engine) &&
           !(run->session.judge && tc_judge_is_done_waiting(run->session.judge));
}

static bool needs_more(struct tc_run *run, enum tc_run_phase phase, uint64_t now_ns)
{
    const struct tc_run_request *request = run->request;
    if (has_recorded_length(run))
        return run->added_ns[phase] < get_recorded_ns(run, phase);
    if (!request->has_claims || (phase == TC_RUN_DURING && run->scenario->is_during_given))
        return false;
    if (run->max_wait_ns == 0)
        run->max_wait_ns = find_max_wait_ns(run);
    if (get_added_ns(run) >= run->max_wait_ns)
        return false;
    const uint64_t added_ns = run->added_ns[phase] - (phase == TC_RUN_DURING ? run->prolonged_ns : 0);
    return tc_session_needs_time(&run->session, phase, now_ns, added_ns) || is_confirming(run, now_ns) ||
           awaits_recovery(run, phase);
}

/* The attack lasts as long as its outage, and the phase after it as long as the engine waits for the cluster. Both
 * times follow from the outage's length, so they count towards no limit, and a replay finds them again. */
static bool is_in_outage(const struct tc_run *run, enum tc_run_phase phase)
{
    const enum tc_outage_stage stage = tc_engine_outage(run->session.engine)->stage;
    if (stage == TC_OUTAGE_OVER || (run->session.judge && tc_judge_must_stop(run->session.judge)))
        return false;
    /* The wait has no deadline during another fault, and nothing ends a fault that begins after the attack. */
    return stage == TC_OUTAGE_CUTS ||
           (phase == TC_RUN_AFTER && tc_engine_outage_deadline_ns(run->session.engine) != TC_NEVER_NS);
}

/* With --known, a run goes on past any lesser finding, also a new one. Accepting a finding then changes no run, and so
 * brings no further one to light. A replay goes on for as long as its recording did. */
static bool goes_on_past_findings(const struct tc_run *run, enum tc_run_phase phase)
{
    return run->request->lengths ? run->added_ns[phase] < get_recorded_ns(run, phase) : tc_known_path() != NULL;
}

static bool lengthen_phase(void *self, enum tc_run_phase phase, uint64_t now_ns)
{
    struct tc_run *run = self;
    if (run->session.judge)
        tc_judge_set_going_on(run->session.judge, goes_on_past_findings(run, phase));
    if (is_in_outage(run, phase))
        return true;
    const bool is_asked = is_prolonged(run, phase, now_ns);
    const bool is_longer =
        is_asked || needs_more(run, phase, now_ns) || (phase == TC_RUN_AFTER && tc_run_again_must_wait(run, now_ns));
    run->added_ns[phase] += is_longer ? TC_WORLD_STEP_NS : 0;
    if (is_asked)
        run->prolonged_ns = run->added_ns[phase];
    if (phase == TC_RUN_AFTER && !is_longer && !run->again.is_due && run->request->has_claims)
        tc_session_end_waits(&run->session, now_ns);
    return is_longer;
}

static bool has_found_all(const struct tc_judge *judge, const char *causes)
{
    for (const char *at = causes; *at; at += strcspn(at, "\n"), at += *at == '\n')
        if (!tc_judge_has_found(judge, at, strcspn(at, "\n")))
            return false;
    return *causes != '\0';
}

/* A cluster that was running before needs the phase after the attack, in which it gets back its replicas. */
static bool may_end_early(const struct tc_run *run)
{
    return run->session.judge && !run->nodes.is_running;
}

/* A replay ends at the same findings as its recording, and goes on if it lacks them. */
static bool is_over(void *self)
{
    struct tc_run *run = self;
    const char *until =
        run->request->until || !run->request->lengths ? run->request->until : run->request->lengths->until;
    if (until && may_end_early(run) && has_found_all(run->session.judge, until))
        run->until_shown = until;
    return run->until_shown != NULL;
}

static bool is_verdict_known(const struct tc_run *run)
{
    if (run->request->lengths)
        return run->request->lengths->skips_after && tc_judge_must_stop(run->session.judge);
    return tc_known_path() && tc_judge_has_forked(run->session.judge);
}

static enum tc_run_phase choose_phase(void *self, enum tc_run_phase next)
{
    struct tc_run *run = self;
    const bool attacks = next == TC_RUN_DURING || (next == TC_RUN_BEFORE && run->scenario->phase_ns[next] == 0);
    run->skips_after = next == TC_RUN_AFTER && (run->ends_early || (may_end_early(run) && is_verdict_known(run)));
    if (is_over(run) || run->ends_early || run->skips_after || (attacks && !tc_run_admit_attack(run)))
        return TC_RUN_ENDED;
    return next == TC_RUN_ENDED && tc_run_again_begin(run) ? TC_RUN_DURING : next;
}

void tc_run_length_plan(struct tc_run *run, struct tc_world_plan *plan)
{
    /* A stated pace holds only in virtual time. A live run measures its own. */
    const uint64_t measuring_ns = PACE_DECISIONS * run->attack.pace_ns;
    uint64_t *before_ns = &plan->phase_ns[TC_RUN_BEFORE];
    if (!run->request->world->has_virtual_time && *before_ns > 0 && *before_ns < measuring_ns)
        *before_ns = measuring_ns < MEASURING_MAX_NS ? measuring_ns : tc_max(*before_ns, MEASURING_MAX_NS);
    plan->is_attack_fixed = run->scenario->is_during_given || run->request->replay;
    plan->goes_on = lengthen_phase;
    plan->is_over = is_over;
    plan->choose_phase = choose_phase;
    plan->goes_on_self = run;
}

const char *tc_run_length_note(const struct tc_run *run, char text[static 200])
{
    const double during_s = (double)(run->added_ns[TC_RUN_DURING] - run->prolonged_ns) / 1e9,
                 after_s = (double)run->added_ns[TC_RUN_AFTER] / 1e9;
    if (get_added_ns(run) < NOTED_NS)
        return NULL;
    struct tc_text t = tc_text_begin(text, 200);
    tc_text_add(&t, "to settle the claims, ");
    if (during_s > 0)
        tc_text_add(&t, "the attack lasted %.1f s longer%s", during_s, after_s > 0 ? ", and " : "");
    if (after_s > 0)
        tc_text_add(&t, "the run waited %.1f s more at its end", after_s);
    if (run->max_wait_ns > 0 && get_added_ns(run) >= run->max_wait_ns)
        tc_text_add(&t, "; --max-wait allows no more");
    return text;
}
