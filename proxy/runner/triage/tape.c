#include "tape.h"

#include "runs.h"

#include "injectors/replay/sent.h"
#include "oracles/judge/causes.h"
#include "proxy/base/net/loop.h"
#include "proxy/base/nodeset.h"
#include "proxy/protocol/registry/registry.h"
#include "reports/findings/attribution.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define VIRTUAL_RUNS 60
#define TRIED_MAX    5000 /* simulated runs */
#define TRIED_MIN    200
#define ORDERS       4
#define MODEL_COST   10                /* an event of a model takes as long as so many of a replica in C */
#define EVENTS_MAX   UINT64_C(4000000) /* simulated events (some seconds) that limit the runs of a long tape */

struct shrinking {
    const struct tc_tape_shrinking *how;
    const struct tc_tape *tape;
    char id[TC_IDENTITY_MAX];
    bool can_go_on;
    json_t *finding;            /* of the last run that showed it */
    struct tc_nodeset traitors; /* likewise: the nodes that the attack signed for */
    struct tc_error *err;
    /* in the simulation */
    struct tc_replay *replay;
    struct tc_nodeset signed_for; /* by the whole tape */
    struct tc_sent sent;
    uint64_t events; /* of the last run */
};

int tc_tape_open_trial(const struct tc_run_request *request, struct tc_trial **out, struct tc_error *err)
{
    static struct tc_scenario lengthened;
    const struct tc_decisions_header *header = request->header;
    lengthened = *request->scenario;
    for (int phase = 0; request->lengths && phase < TC_RUN_PHASE_COUNT; phase++)
        lengthened.phase_ns[phase] += request->lengths->added_ns[phase];
    const struct tc_trial_setup setup = {.scenario = &lengthened,
                                         .has_claims = request->has_claims,
                                         .lua_dir = request->lua_dir,
                                         .strategy = tc_adversary_find(header->strategy),
                                         .limits = header->limits,
                                         .decisions_max = header->decisions_max,
                                         .ed25519 = request->ed25519};
    return tc_trial_new(&setup, out, err);
}

json_t *tc_tape_list_findings(const struct tc_trial_result *result, const char *id)
{
    struct tc_causes causes = {0};
    struct tc_outcome_finding finding;
    json_t *findings = json_array();
    if (result->summary.status == TC_VIOLATED)
        tc_judge_list_causes(result->judge, TC_VIOLATED, &causes);
    for (uint32_t i = 0; i < causes.count; i++) {
        tc_outcome_copy_cause(&causes, i, &finding);
        if (!id[0] || strcmp(finding.id, id) == 0)
            json_array_append_new(findings, tc_triage_describe_finding(&finding));
    }
    return findings;
}

static bool has_forgeries(const struct tc_tape *tape, const bool *left_out)
{
    for (uint32_t i = 0; i < tape->item_count; i++)
        if (tc_tape_forges(&tape->items[i]) && !(left_out && left_out[tape->items[i].decision - 1]))
            return true;
    return false;
}

/* ---- one run. These return 1 if it shows the finding, 0 if not, or an error. `left_out` NULL: the whole tape ---- */

static int take_findings(struct shrinking *s, const json_t *findings, const struct tc_nodeset *traitors)
{
    json_t *found = s->id[0] ? tc_json_find(findings, "id", s->id) : json_array_get(findings, 0);
    for (size_t i = json_array_size(findings); !s->id[0] && i-- > 0;)
        if (!tc_json_true(json_array_get(findings, i), "without_attack"))
            found = json_array_get(findings, i);
    if (!found)
        return 0;
    snprintf(s->id, sizeof s->id, "%s", tc_json_string(found, "id"));
    json_decref(s->finding);
    s->finding = json_incref(found);
    s->traitors = *traitors;
    return 1;
}

static void note_observation(void *self, const struct tc_observation *o)
{
    tc_sent_observe(&((struct shrinking *)self)->sent, o);
}

/* A run that ends with an error of the script does not show the finding, and neither does one that delivers a signed
 * message which its signer has not sent. */
static int run_simulated(struct shrinking *s, const bool *left_out)
{
    const struct tc_run_request *run = s->how->request;
    const int64_t allowed = run->scenario->traitors_max;
    struct tc_ledger ledger = {.traitors_max = allowed >= 0 ? (uint32_t)allowed : run->scenario->cluster.cluster.f,
                               .beyond_meant = true};
    struct tc_trial_result result;
    tc_sent_begin(&s->sent, &s->signed_for, !left_out);
    const struct tc_trial_request request = {.seed = run->seed,
                                             .index = run->header->index,
                                             .handler = tc_replay_begin(s->replay, left_out, &ledger),
                                             .ledger = &ledger,
                                             .sink = {.self = s, .observe = note_observation},
                                             .skips_hash = true};
    const int status = tc_trial_run(s->how->trial, &request, &result, &(struct tc_error){0});
    if (status == TC_EMEMORY || s->sent.full)
        return tc_error_set(s->err, TC_EMEMORY, "no memory for shrinking");
    if (status < 0 || s->sent.stale)
        return 0;
    json_auto_t *findings = tc_tape_list_findings(&result, s->id);
    s->events = result.stats.events;
    return take_findings(s, findings, &result.faults.signed_for);
}

/* A recorded forgery may contain what others said in the recorded run. It is taken for one that a traitor could make
 * only while this run has all the messages that the remaining decisions name. */
static int run_virtual(struct shrinking *s, const bool *left_out)
{
    struct tc_run_request request = *s->how->request;
    struct tc_run_result result;
    request.left_out = left_out;
    request.dir = NULL;
    const struct tc_run_outcome *outcome = tc_triage_run(request, &result, s->err);
    if (!outcome)
        return !left_out || s->err->code == TC_EINTERRUPTED ? s->err->code : 0;
    const bool forges = has_forgeries(s->tape, left_out);
    if (forges && result.replay_matched < result.replay_wanted)
        return 0;
    json_auto_t *run = tc_triage_describe_run(outcome);
    return take_findings(s, json_object_get(run, "findings"), forges ? &outcome->traitors : &(struct tc_nodeset){0});
}

/* A tc_shrink_fails_fn. It also omits the simulated choices that matched no message, which saves a run for each. */
static int run_without(void *self, bool *left_out, uint32_t count)
{
    struct shrinking *s = self;
    const uint64_t began_ns = tc_loop_clock_ns();
    if (!s->can_go_on)
        return TC_EINTERRUPTED;
    const int is_shown = s->replay ? run_simulated(s, left_out) : run_virtual(s, left_out);
    if (is_shown > 0 && s->replay && left_out)
        tc_replay_leave_unmatched(s->replay, left_out);
    s->can_go_on = is_shown != TC_EINTERRUPTED && s->how->can_go_on(s->how->self, tc_loop_clock_ns() - began_ns);
    return is_shown;
}

/* ---- the search ---- */

/* Omits all choices that only a traitor can make, if the finding stays without them. */
static int remove_forgeries(struct shrinking *s, bool *left_out)
{
    const struct tc_tape *tape = s->tape;
    for (uint32_t i = 0; i < tape->item_count; i++)
        if (tc_tape_forges(&tape->items[i]))
            left_out[tape->items[i].decision - 1] = true;
    const int is_shown = has_forgeries(tape, NULL) ? run_without(s, left_out, tape->choice_count) : 0;
    if (is_shown <= 0)
        memset(left_out, 0, tape->choice_count * sizeof *left_out);
    return is_shown > 0 || is_shown == TC_EINTERRUPTED ? 0 : is_shown;
}

/* Simulated runs are cheap enough for several orders. The best of them is repeated, since it need not be the last. */
static int search_simulated(struct shrinking *s, uint64_t events, bool *left_out, struct tc_shrink_result *out)
{
    const uint32_t count = s->tape->choice_count;
    const struct tc_registry_row *row = tc_registry_find(s->how->request->scenario->cluster.protocol);
    const uint64_t runs = TRIED_MIN + EVENTS_MAX / (events * (row && row->is_model ? MODEL_COST : 1) + 1);
    const uint32_t tried_max = runs < TRIED_MAX ? (uint32_t)runs : TRIED_MAX;
    uint32_t *orders = calloc(ORDERS * (count + (size_t)1), sizeof *orders);
    const struct tc_shrink_search how = {.tried_max = tried_max,
                                         .orders = orders,
                                         .order_count = ORDERS,
                                         .enough = TC_TAPE_READABLE,
                                         .enough_runs = tried_max / 4 * 3};
    int status = orders ? 0 : TC_EMEMORY;
    for (uint32_t i = 0; status == 0 && i < ORDERS; i++)
        status = tc_tape_order(s->tape, i, orders + (size_t)i * count);
    if (status == 0)
        status = tc_shrink(count, left_out, &how, run_without, s, out);
    free(orders);
    if (status == 0 && (status = run_simulated(s, left_out)) == 0)
        return tc_error_set(s->err, TC_EINTERNAL, "the faults that were kept do not repeat the violation");
    return status < 0 ? status : 0;
}

static int search_smallest(struct shrinking *s, bool *left_out, struct tc_shrink_result *out)
{
    const struct tc_shrink_search how = {.tried_max = VIRTUAL_RUNS};
    int status = run_without(s, NULL, 0);
    const uint64_t events = s->events;
    if (status == 0)
        return tc_error_set(s->err, TC_ENOT_FOUND, "the recorded faults alone do not repeat the violation");
    if (status < 0 || (status = remove_forgeries(s, left_out)) < 0)
        return status;
    if (s->replay)
        return search_simulated(s, events, left_out, out);
    return tc_shrink(s->tape->choice_count, left_out, &how, run_without, s, out);
}

static int find_cause(const struct shrinking *s, const bool *left_out)
{
    if (tc_nodeset_count_replicas(&s->traitors) > s->how->request->scenario->cluster.cluster.f)
        return TC_HUNT_OUTSIDE;
    if (!tc_nodeset_empty(&s->traitors))
        return TC_HUNT_TRAITOR;
    return has_forgeries(s->tape, left_out) ? TC_HUNT_FORGED : TC_HUNT_NETWORK;
}

static json_t *describe_shrunk(const struct shrinking *s, const bool *left_out, const struct tc_shrink_result *result)
{
    json_t *kept = json_array();
    for (uint32_t i = 0; i < s->tape->choice_count; i++)
        if (!left_out[i])
            json_array_append_new(kept, json_integer(i));
    return json_pack("{s:[O], s:o, s:b, s:i, s:o, s:i, s:o, s:i, s:b}", "findings", s->finding, "traitors",
                     tc_json_nodes(&s->traitors), "forges", has_forgeries(s->tape, left_out), "cause",
                     find_cause(s, left_out), "kept", kept, "decisions", (int)s->tape->choice_count, "shrunk",
                     tc_json_count(json_array_size(kept)), "tried", (int)result->tried, "minimal", result->minimal);
}

json_t *tc_tape_shrink(const struct tc_tape_shrinking *how, struct tc_error *err)
{
    const struct tc_tape *tape = how->request->replay;
    struct shrinking s = {.how = how, .tape = tape, .can_go_on = true, .err = err, .signed_for = tc_tape_signed(tape)};
    struct tc_shrink_result result = {0};
    bool *left_out = calloc(tape->choice_count + (size_t)1, sizeof *left_out);
    snprintf(s.id, sizeof s.id, "%s", how->id);
    int status = left_out ? 0 : TC_EMEMORY;
    if (status == 0 && how->trial)
        status = tc_replay_new(tape, &s.replay);
    if (status == 0)
        status = search_smallest(&s, left_out, &result);
    json_t *run = status == 0 ? describe_shrunk(&s, left_out, &result) : NULL;
    if (status == TC_EMEMORY || (status == 0 && !run))
        tc_error_set(err, TC_EMEMORY, "no memory for shrinking");
    free(left_out);
    json_decref(s.finding);
    tc_replay_free(s.replay);
    tc_sent_free(&s.sent);
    return run;
}

int tc_tape_request_shrunk(struct tc_run_request *request, const json_t *run, struct tc_error *err)
{
    static struct tc_buf note;
    static bool *left_out;
    const json_t *kept = json_object_get(run, "kept");
    const uint32_t count = request->replay->choice_count;
    free(left_out);
    request->left_out = left_out = calloc(count + (size_t)1, sizeof *left_out);
    for (uint32_t i = 0, at = 0; left_out && i < count; i++) {
        left_out[i] = at == json_array_size(kept) || json_integer_value(json_array_get(kept, at)) != i;
        at += !left_out[i];
    }
    tc_buf_free(&note);
    tc_violation_add_cause(run, &note);
    request->notes[request->notes[0] != NULL] = tc_buf_get(&note);
    return left_out ? 0 : tc_error_set(err, TC_EMEMORY, "no memory for a run");
}
