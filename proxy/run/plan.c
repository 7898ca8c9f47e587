#include "plan.h"

#include "injectors/punishment.h"
#include "oracles/judge/prospects.h"
#include "proxy/base/net/loop.h"
#include "proxy/nodes/attach/map.h"
#include "proxy/nodes/attach/processes.h"
#include "proxy/nodes/diagnose/follow.h"
#include "proxy/nodes/diagnose/links.h"
#include "proxy/nodes/topology/forecast.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define PLAN_SIZE    4096                  /* bytes of its text */
#define IDLE_NS      UINT64_C(15000000000) /* without a block, after which a chain counts as idle */
#define IDLE_POLL_NS 500000000L

static char plan_text[PLAN_SIZE];

/* ---- what the run intends ---- */

static void guard_ledger(const struct tc_run *run)
{
    const struct tc_protocol *protocol = run->session.protocol;
    struct tc_ledger *ledger = run->session.ledger;
    ledger->cluster_path = tc_run_cluster_path(&run->nodes);
    ledger->punished_kinds = tc_ledger_find_punished_kinds(protocol);
    for (uint16_t node = 0; ledger->punished_kinds && node < run->session.cluster.n; node++)
        if (run->scenario->cluster.nodes[node].is_expendable)
            tc_nodeset_add(&ledger->expendable, node);
}

/* Asks a second copy of the script, so that the attack itself begins unchanged. */
static int forecast_traitors(struct tc_run *run, struct tc_intent *intent, struct tc_error *err)
{
    struct tc_script *copy = NULL;
    struct tc_script_forecast forecast = {0};
    const int result = tc_session_script(&run->session, &copy, err);
    /* The function may fail only because it knows no leader yet. If not, the run reports the error. */
    if (result == 0 && tc_script_forecast(copy, &forecast, &(struct tc_error){0}) == 0) {
        intent->traitors = forecast.traitors;
        intent->follows_leader = !forecast.is_certain;
    }
    tc_script_free(copy);
    return result;
}

/* A proxy that runs until it is interrupted aims at no verdict. */
static bool seeks_verdict(const struct tc_run *run)
{
    return run->session.handler && run->session.judge && !run->request->interrupt_ends;
}

static uint32_t list_claims(const struct tc_judge *judge)
{
    static const char *const names[TC_TOPOLOGY_CLAIM_COUNT] = {[TC_TOPOLOGY_AGREEMENT] = "safety",
                                                               [TC_TOPOLOGY_PROGRESS] = "progress",
                                                               [TC_TOPOLOGY_EVIDENCE] = "evidence",
                                                               [TC_TOPOLOGY_RULES] = "justification"};
    uint32_t claims = 0;
    for (unsigned claim = 0; claim < TC_TOPOLOGY_CLAIM_COUNT; claim++)
        claims |= (uint32_t)tc_judge_needs_claim(judge, names[claim]) << claim;
    return claims;
}

/* Only its next block shows that a chain which waits for transactions gets some. */
static int await_block(const struct tc_run *run, bool *is_idle, struct tc_error *err)
{
    const uint64_t given_ns = run->scenario->cluster.decision_timeout_ns, height = tc_topology_height(run->nodes.map);
    const uint64_t until_ns = tc_loop_clock_ns() + (given_ns > 0 ? given_ns : IDLE_NS);
    struct tc_topology *now = calloc(1, sizeof *now);
    if (!now)
        return tc_error_set(err, TC_EMEMORY, "no memory for a map of the cluster");
    int result = 0;
    *is_idle = true;
    while (result == 0 && *is_idle && tc_loop_clock_ns() < until_ns) {
        nanosleep(&(struct timespec){.tv_nsec = IDLE_POLL_NS}, NULL);
        result = tc_run_read_map(&run->nodes, now, err);
        *is_idle = tc_topology_height(now) <= height;
    }
    free(now);
    return result;
}

static uint64_t sum_phases(const struct tc_scenario *scenario)
{
    uint64_t sum_ns = 0;
    for (size_t phase = 0; phase < sizeof scenario->phase_ns / sizeof *scenario->phase_ns; phase++)
        if (__builtin_add_overflow(sum_ns, scenario->phase_ns[phase], &sum_ns))
            return UINT64_MAX;
    return sum_ns;
}

static int read_intent(struct tc_run *run, struct tc_intent *intent, struct tc_error *err)
{
    const struct tc_session *session = &run->session;
    const struct tc_script_info *info = session->script ? tc_script_info(session->script) : NULL;
    *intent = (struct tc_intent){
        .protocol = session->protocol,
        .ledger = session->ledger,
        .length_ns = sum_phases(run->scenario),
        .has_attack = session->handler != NULL,
        .signed_kinds = info ? info->signed_kinds : 0,
        .may_sign = tc_run_has_user_script(run),
        .kills = info && (tc_script_does(info, TC_KILL) || tc_script_does(info, TC_STOP)),
        .claims = seeks_verdict(run) ? list_claims(session->judge) : 0,
        .has_decisions = tc_run_reporting(&run->checks) > 0 || session->protocol->decided_by == TC_DECIDED_BY_REPLIES,
    };
    const int result = info ? forecast_traitors(run, intent, err) : 0;
    const bool may_idle = session->cluster.waits_for_work && tc_topology_height(run->nodes.map) > 0;
    return result == 0 && may_idle && seeks_verdict(run) ? await_block(run, &intent->is_idle, err) : result;
}

/* ---- the plan ---- */

static void print_plan(void)
{
    const char *label = "plan";
    for (const char *line = plan_text; *line; label = "") {
        const size_t len = strcspn(line, "\n");
        printf("%-9s %.*s\n", label, (int)len, line);
        line += len + (line[len] != '\0');
    }
    (void)fflush(stdout);
}

static int make_plan(struct tc_run *run, struct tc_error *err)
{
    struct tc_intent intent;
    struct tc_text text = tc_text_begin(plan_text, sizeof plan_text);
    int result = read_intent(run, &intent, err);
    if (result == 0 && !intent.follows_leader)
        result = tc_run_signing_keys(&run->checks, &intent.traitors, err);
    if (result < 0)
        return result;
    result = tc_forecast_check(run->nodes.map, &intent, err);
    run->attack.is_unfit = result == TC_EUNSUPPORTED || result == TC_EPOINTLESS;
    if (result < 0)
        return result;
    run->planned_ns = tc_loop_clock_ns();
    tc_forecast_describe(run->nodes.map, &intent, &text);
    if (!tc_run_is_quiet(run) || run->request->is_lean) /* a dry run has no report that would tell it */
        print_plan();
    for (char *end = strchr(plan_text, '\n'); end; end = strchr(end, '\n'))
        *end = ' ';
    return 0;
}

/* Replicas that are configured to dial turncoat have no map, but they can be punished as well. */
static int check_consent(struct tc_run *run, struct tc_error *err)
{
    const struct tc_ledger *ledger = run->session.ledger;
    struct tc_intent intent = {0};
    if (!run->session.script || !(tc_script_info(run->session.script)->signed_kinds & ledger->punished_kinds))
        return 0;
    const int result = forecast_traitors(run, &intent, err);
    const struct tc_nodeset spared = tc_nodeset_without(&intent.traitors, &ledger->expendable);
    return result < 0 || tc_nodeset_empty(&spared) ? result : tc_ledger_ask_consent(ledger, &spared, err);
}

int tc_run_plan(struct tc_run *run, struct tc_error *err)
{
    char how[48];
    const int result = tc_run_processes_check(&run->nodes, err);
    run->attack.is_unfit = result == TC_EUNSUPPORTED && (!run->nodes.is_running || run->request->intercept);
    if (result < 0)
        return result;
    if (run->request->intercept)
        snprintf(how, sizeof how, "intercepted by relays");
    else
        snprintf(how, sizeof how, "proxy on %zu listeners", run->nodes.listener_count);
    tc_run_show_head(run, how);
    if (!run->nodes.is_running)
        return 0;
    guard_ledger(run);
    return run->nodes.map ? make_plan(run, err) : check_consent(run, err);
}

void tc_run_plan_note(const struct tc_run *run, struct tc_run_info *info)
{
    if (run->nodes.map)
        tc_run_note(info, TC_NOTE_PLAN, plan_text);
}

/* ---- the beginning of the attack ---- */

static bool awaits_decisions(const struct tc_run *run)
{
    const uint32_t reporting = tc_run_reporting(&run->checks), voters = tc_cluster_voters(&run->session.cluster);
    return run->nodes.map && seeks_verdict(run) &&
           tc_nodeset_count(&run->checks.reading.deciders) < (reporting < voters ? reporting : voters);
}

bool tc_run_is_observed(void *self)
{
    struct tc_run *run = self;
    return (!run->checks.links || tc_run_links_known(&run->checks)) && !awaits_decisions(run);
}

bool tc_run_admit_attack(struct tc_run *run)
{
    char text[TC_UNREAD_SIZE];
    struct tc_error err = {0};
    if (!run->nodes.map || !seeks_verdict(run))
        return true;
    const char *why = tc_judge_find_lasting_doubt(run->session.judge);
    if (!why && awaits_decisions(run) && tc_judge_needs_claim(run->session.judge, "safety"))
        why = tc_run_unread_decisions(&run->checks, text);
    if (!why)
        return true;
    tc_error_set(&err, TC_EPOINTLESS, "turncoat has begun no fault, because the attack could get no verdict: %s", why);
    tc_live_abort(run->nodes.live, &err);
    return false;
}
