/* Shrinks a violated run to the decisions that it needs, and determines which kind of fault they are. */
#include "shrink.h"

#include "injectors/replay/sent.h"
#include "oracles/judge/causes.h"
#include "proxy/base/names.h"
#include "proxy/base/nodeset.h"
#include "proxy/protocol/registry/registry.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TRIED_MAX  5000 /* runs */
#define TRIED_MIN  200
#define ORDERS     4
#define MODEL_COST 10                /* an event of a model takes as long as so many of a replica in C */
#define EVENTS_MAX UINT64_C(4000000) /* simulated events (some seconds) that limit the runs of a long tape */

struct shrinking {
    struct tc_trial *trial;
    uint64_t seed, index;
    uint32_t traitors_max;
    struct tc_replay *replay;
    struct tc_nodeset signed_for; /* by the whole tape */
    uint64_t events;              /* simulated events of the run with the whole tape */
    struct tc_sent sent;
    const char *oracle;
    char id[TC_IDENTITY_MAX];
    struct tc_trial_result result; /* of the last run */
    bool has_first;
    struct tc_decision first; /* the decision of the current run with the lowest id */
    char type[48];
    struct tc_error *err;
};

static bool has_cause(const struct tc_judge *judge, const char *wanted)
{
    struct tc_causes causes;
    char id[TC_IDENTITY_MAX];
    tc_judge_list_causes(judge, TC_VIOLATED, &causes);
    for (uint32_t i = 0; i < causes.count; i++) {
        tc_finding_identify(causes.items[i], id);
        if (strcmp(id, wanted) == 0)
            return true;
    }
    return false;
}

bool tc_hunt_is_violated(const struct tc_trial_result *result, const char *oracle, const char *id)
{
    if (id[0])
        return has_cause(result->judge, id);
    for (size_t i = 0; i < tc_judge_count(result->judge); i++) {
        const struct tc_judgement *j = tc_judge_get(result->judge, i);
        if (j->status == TC_VIOLATED && strcmp(j->oracle->name, oracle) == 0)
            return true;
    }
    return false;
}

/* Writes a description such as "#87: replace pre-prepare 0→2 view 0 sequence 41"; `number` is the 87. */
static void describe_decision(const struct tc_decision *d, uint64_t number, char *buffer, size_t size)
{
    char from[8], to[8];
    size_t used = (size_t)snprintf(buffer, size, "#%" PRIu64 ": %s%s%s", number, tc_verb_name(d->verb),
                                   *d->type ? " " : "", d->type);
    if (used < size && (d->from != TC_NODE_NONE || d->to != TC_NODE_NONE))
        used += (size_t)snprintf(buffer + used, size - used, " %s→%s", tc_node_name(d->from, from),
                                 tc_node_name(d->to, to));
    if (used < size && tc_action_has(d->verb, TC_ON_REPLICA) && d->node != TC_NODE_NONE)
        used += (size_t)snprintf(buffer + used, size - used, " %s", tc_node_name(d->node, from));
    if (used < size && d->has_view)
        used += (size_t)snprintf(buffer + used, size - used, " view %" PRIu64, d->view);
    if (used < size && d->has_sequence)
        snprintf(buffer + used, size - used, " sequence %" PRIu64, d->sequence);
}

static void record_observation(void *self, const struct tc_observation *o)
{
    struct shrinking *s = self;
    tc_sent_observe(&s->sent, o);
}

static void record_first_decision(void *self, const struct tc_decision *d)
{
    struct shrinking *s = self;
    if (s->has_first && d->id > s->first.id)
        return;
    s->has_first = true;
    s->first = *d;
    snprintf(s->type, sizeof s->type, "%s", d->type);
    s->first.type = s->type;
}

/* Executes the run without these choices (NULL: with all). 1: it has the same violation; 0: it has not. */
static int run_without(struct shrinking *s, const bool *left_out)
{
    struct tc_ledger ledger = {.traitors_max = s->traitors_max, .beyond_meant = true};
    struct tc_error err = {0};
    s->has_first = false;
    tc_sent_begin(&s->sent, &s->signed_for, !left_out);
    const struct tc_trial_request request = {
        .seed = s->seed,
        .index = s->index,
        .handler = tc_replay_begin(s->replay, left_out, &ledger),
        .ledger = &ledger,
        .sink = {.self = s, .observe = record_observation, .decide = record_first_decision}};
    const int status = tc_trial_run(s->trial, &request, &s->result, &err);
    if (status == TC_EMEMORY) {
        *s->err = err;
        return status;
    }
    if (s->sent.full)
        return tc_error_set(s->err, TC_EMEMORY, "no memory for shrinking");
    /* A run that ended with another error does not have the violation. */
    return status == 0 && !s->sent.stale && s->result.summary.status == TC_VIOLATED &&
           tc_hunt_is_violated(&s->result, s->oracle, s->id);
}

/* A tc_shrink_fails_fn. If the run is still violated, also omits the choices that matched no message in it, which saves
 * a run for each. */
static int test_choices(void *self, bool *left_out, uint32_t count)
{
    struct shrinking *s = self;
    if (tc_hunt_interrupted())
        return TC_EINTERRUPTED;
    const int status = run_without(s, left_out);
    if (status > 0)
        tc_replay_leave_unmatched(s->replay, left_out);
    return status;
}

static enum tc_hunt_cause find_cause(const struct tc_tape *tape, const bool *left_out,
                                     const struct tc_nodeset *signed_for, uint32_t f)
{
    bool forges = false;
    for (uint32_t i = 0; i < tape->item_count; i++)
        if (tape->items[i].decision > 0 && !left_out[tape->items[i].decision - 1])
            forges |= tc_tape_forges(&tape->items[i]);
    if (tc_nodeset_count_replicas(signed_for) > f)
        return TC_HUNT_OUTSIDE;
    if (tc_nodeset_count(signed_for) > 0)
        return TC_HUNT_TRAITOR;
    return forges ? TC_HUNT_FORGED : TC_HUNT_NETWORK;
}

/* Omits all choices that only a traitor can make, if the run is still violated without them: 1. Otherwise omits none:
 * 0. */
static int remove_forgeries(struct shrinking *s, const struct tc_tape *tape, bool *left_out)
{
    bool any = false;
    for (uint32_t i = 0; i < tape->item_count; i++)
        if (tc_tape_forges(&tape->items[i])) {
            left_out[tape->items[i].decision - 1] = true;
            any = true;
        }
    const int alone = any ? test_choices(s, left_out, tape->choice_count) : 0;
    if (alone <= 0)
        memset(left_out, 0, tape->choice_count * sizeof *left_out);
    return alone == TC_EINTERRUPTED ? 0 : alone;
}

/* Repeats the shrunk run, and fills in its cause, its signers and its first decision. */
static int repeat_shrunk(struct shrinking *s, const struct tc_tape *tape, const struct tc_scenario *scenario,
                         struct tc_hunt_shrunk *out)
{
    uint64_t number = 0;
    const int is_repeated = run_without(s, out->left_out);
    if (is_repeated < 0)
        return is_repeated;
    if (is_repeated == 0)
        return tc_error_set(s->err, TC_EINTERNAL, "the faults that were kept do not repeat the violation");
    out->signed_for = s->result.faults.signed_for;
    out->cause = find_cause(tape, out->left_out, &out->signed_for, scenario->cluster.cluster.f);
    while (number < tape->choice_count && out->left_out[number])
        number++;
    if (s->has_first)
        describe_decision(&s->first, number + 1, out->first_bad, sizeof out->first_bad);
    return 0;
}

static int search_smallest(struct shrinking *s, const struct tc_tape *tape, struct tc_hunt_shrunk *out)
{
    uint32_t *orders = calloc(ORDERS * (tape->choice_count + (size_t)1), sizeof *orders);
    const uint64_t runs = TRIED_MIN + EVENTS_MAX / (s->events + 1);
    const uint32_t tried_max = runs < TRIED_MAX ? (uint32_t)runs : TRIED_MAX;
    const struct tc_shrink_search how = {.tried_max = tried_max,
                                         .orders = orders,
                                         .order_count = ORDERS,
                                         .enough = TC_HUNT_READABLE,
                                         .enough_runs = tried_max / 4 * 3};
    int status = orders ? 0 : tc_error_set(s->err, TC_EMEMORY, "no memory for shrinking");
    for (uint32_t i = 0; status == 0 && i < ORDERS; i++)
        status = tc_tape_order(tape, i, orders + (size_t)i * tape->choice_count);
    if (status == 0)
        status = tc_shrink(tape->choice_count, out->left_out, &how, test_choices, s, &out->result);
    free(orders);
    return status;
}

int tc_hunt_shrink(struct tc_trial *trial, uint64_t seed, uint64_t index, const struct tc_tape *tape,
                   const struct tc_scenario *scenario, const char *oracle, const char *id, struct tc_hunt_shrunk *out,
                   struct tc_error *err)
{
    static struct shrinking s;
    s = (struct shrinking){.trial = trial, .seed = seed, .index = index, .oracle = oracle, .err = err};
    snprintf(s.id, sizeof s.id, "%s", id);
    s.traitors_max = scenario->traitors_max >= 0 ? (uint32_t)scenario->traitors_max : scenario->cluster.cluster.f;
    s.signed_for = tc_tape_signed(tape);
    memset(out, 0, sizeof *out);
    out->left_out = calloc(tape->choice_count + (size_t)1, sizeof *out->left_out);
    int status = out->left_out ? tc_replay_new(tape, &s.replay) : TC_EMEMORY;
    if (status < 0)
        return tc_error_set(err, status, "no memory for shrinking");
    int is_violated = run_without(&s, NULL);
    const struct tc_registry_row *row = tc_registry_find(scenario->cluster.protocol);
    s.events = s.result.stats.events * (row && row->is_model ? MODEL_COST : 1);
    if (is_violated == 0 && !*oracle && s.result.summary.status == TC_VIOLATED) {
        struct tc_causes causes;
        tc_judge_list_causes(s.result.judge, TC_VIOLATED, &causes);
        is_violated = causes.count > 0;
        if (is_violated)
            tc_finding_identify(causes.items[0], s.id);
    }
    out->fails = is_violated > 0;
    status = is_violated;
    if (is_violated > 0)
        status = remove_forgeries(&s, tape, out->left_out);
    if (is_violated > 0 && status >= 0)
        status = search_smallest(&s, tape, out);
    if (is_violated > 0 && status >= 0)
        status = repeat_shrunk(&s, tape, scenario, out);
    tc_replay_free(s.replay);
    tc_sent_free(&s.sent);
    return status < 0 ? status : 0;
}
