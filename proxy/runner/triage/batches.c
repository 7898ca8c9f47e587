/* The batches of a triage, in their workers. */
#include "batches.h"

#include "injectors/replay/replay.h"
#include "proxy/base/net/loop.h"
#include "reports/findings/known.h"
#include "reports/json.h"

#include <stdlib.h>

#define MET_MAX       16
#define CLOSING_RUNS  6 /* the stages after shrinking take about as long as so many runs */
#define SHRINK_MAX_NS UINT64_C(240000000000)
#define LIVE_START_NS UINT64_C(3000000000) /* a live run takes so much longer than its virtual time */

struct tc_shrinking_state {
    struct tc_triage_counts counts;
    json_t *met;
    json_t *earlier; /* its keys are the attacks that were tried, as text */
    uint32_t cost, second_seed;
    uint64_t began_ns, run_ns; /* `run_ns`: of the latest step that showed the finding */
};

json_t *tc_triage_find(const json_t *run, const json_t *wanted)
{
    const json_t *findings = json_object_get(run, "findings");
    const char *id = tc_json_string(wanted, "id");
    return id[0] ? tc_json_find(findings, "id", id) : json_array_get(findings, 0);
}

static size_t count_met_parts(const json_t *entry)
{
    return json_array_size(json_object_get(json_object_get(entry, "attack"), "parts"));
}

void tc_triage_keep_met(json_t *met, json_t *entry)
{
    const char *id = tc_json_string(json_object_get(entry, "finding"), "id");
    size_t at = 0;
    while (at < json_array_size(met) && !tc_json_is(json_object_get(json_array_get(met, at), "finding"), "id", id))
        at++;
    if (at == json_array_size(met) && at < MET_MAX)
        json_array_append(met, entry);
    else if (count_met_parts(entry) < count_met_parts(json_array_get(met, at)))
        json_array_set(met, at, entry);
}

static struct tc_attempt plan_attempt(const struct tc_job *job, enum tc_attempt_mode mode, const json_t *attack)
{
    return (struct tc_attempt){.job = job,
                               .mode = mode,
                               .attack = attack,
                               .finding = json_object_get(job->tests, "finding"),
                               .result = job->hints,
                               .batch = tc_json_string(job->tests, "name")};
}

/* As `run` of the kind. Adds the run's other findings to `met`. */
static json_t *make_attempt(const struct tc_attempt *attempt, json_t *met, struct tc_error *err)
{
    struct tc_error why = {0}; /* a kind may set it and still return a run */
    json_t *run = tc_triage_get_kind(attempt->job->spec)->run(attempt, &why);
    const json_t *findings = json_object_get(run, "findings");
    if (!run)
        *err = why.code ? why : (struct tc_error){TC_EMEMORY, "no memory for a run"};
    tc_job_beat();
    for (size_t i = 0; attempt->mode == TC_ATTEMPT_LEAN && i < json_array_size(findings); i++) {
        json_t *other = json_array_get(findings, i);
        if (other == tc_triage_find(run, attempt->finding) || tc_known_has(tc_json_string(other, "id")))
            continue;
        json_auto_t *entry = json_pack("{s:O, s:O, s:O}", "finding", other, "attack", attempt->attack, "run", run);
        tc_triage_keep_met(met, entry);
    }
    return run;
}

/* The stored run writes the same files, and reports what goes wrong with them. */
static void write_attack(const struct tc_job *job, const json_t *attack, const json_t *finding, json_t *outcome)
{
    struct tc_attempt attempt = plan_attempt(job, TC_ATTEMPT_WRITTEN, attack);
    attempt.finding = finding;
    if (tc_json_true(job->tests, "writes"))
        json_object_set_new(outcome, "written", make_attempt(&attempt, NULL, &(struct tc_error){0}));
}

/* ---- runs ---- */

static void add_one(json_t *outcome, const char *name)
{
    tc_json_set(outcome, name, json_integer(tc_json_integer(outcome, name) + 1));
}

/* 1: a try has shown the finding; 0: none has; or an error. */
static int try_attack(const struct tc_job *job, json_t *attack, json_t *outcome, struct tc_error *err)
{
    struct tc_attempt attempt = plan_attempt(job, (enum tc_attempt_mode)tc_json_integer(job->tests, "mode"), attack);
    for (; attempt.number < tc_json_integer(job->tests, "tries"); attempt.number++) {
        if (tc_job_is_stopped())
            return tc_error_set(err, TC_EINTERRUPTED, "interrupted");
        json_auto_t *run = make_attempt(&attempt, json_object_get(outcome, "met"), err);
        if (!run)
            return err->code;
        add_one(outcome, "of");
        if (tc_json_integer(outcome, "hits") == 0) {
            json_object_set(outcome, "run", run);
            json_object_set(outcome, "attack", attack);
        }
        if (tc_triage_find(run, attempt.finding)) {
            add_one(outcome, "hits");
            write_attack(job, attack, tc_triage_find(run, attempt.finding), outcome);
            return 1;
        }
    }
    return 0;
}

static bool lacks_live_time(const struct tc_job *job)
{
    const uint64_t needed_ns = (uint64_t)tc_json_integer(json_object_get(job->hints, "run"), "duration_ns");
    return tc_json_integer(job->tests, "mode") == TC_ATTEMPT_LIVE && needed_ns + LIVE_START_NS > job->left_ns;
}

json_t *tc_triage_run_attacks(const struct tc_job *job, struct tc_error *err)
{
    const json_t *attacks = json_object_get(job->tests, "attacks");
    json_auto_t *outcome = json_pack("{s:i, s:i, s:[]}", "hits", 0, "of", 0, "met");
    if (lacks_live_time(job)) { /* as an error, so that a resumed command tries it again */
        tc_error_set(err, TC_ELIMIT, TC_TRIAGE_NO_TIME);
        return NULL;
    }
    tc_job_catch_stop();
    for (size_t i = 0; i < json_array_size(attacks); i++) {
        const int is_shown = try_attack(job, json_array_get(attacks, i), outcome, err);
        if (is_shown < 0)
            return NULL;
        if (!is_shown && !tc_json_has(outcome, "missed"))
            tc_json_set(outcome, "missed", tc_json_count(i + 1));
        if (!tc_json_has(outcome, "missed") && (int64_t)i + 1 == tc_json_integer(job->tests, "enough"))
            break;
    }
    json_object_set(outcome, "dir", json_object_get(json_object_get(outcome, "run"), "dir"));
    return json_incref(outcome);
}

/* ---- shrinking ---- */

static bool is_hurried(const struct tc_shrinking *s)
{
    return tc_loop_clock_ns() - s->_state->began_ns + CLOSING_RUNS * s->_state->run_ns >= s->job->left_ns;
}

bool tc_shrinking_can_go_on(const struct tc_shrinking *s)
{
    const struct tc_shrinking_state *state = s->_state;
    const bool has_runs = state->cost < state->counts.shrink_runs;
    const bool has_time = tc_loop_clock_ns() - state->began_ns < SHRINK_MAX_NS && !is_hurried(s);
    return has_runs && has_time && !s->error.code && !tc_job_is_stopped();
}

void tc_shrinking_count_run(struct tc_shrinking *s, uint64_t took_ns)
{
    s->tried++;
    s->_state->cost++;
    s->_state->run_ns = took_ns;
    tc_job_beat();
}

/* The run of the attack with the seed of this number, if it shows the finding. Otherwise NULL. */
static json_t *run_step(struct tc_shrinking *s, const json_t *attack, uint32_t seed)
{
    json_auto_t *varied = tc_triage_vary(s->job->spec, attack, seed);
    struct tc_attempt attempt = plan_attempt(s->job, TC_ATTEMPT_LEAN, varied);
    do {
        const uint64_t began_ns = tc_loop_clock_ns();
        json_auto_t *run = make_attempt(&attempt, s->_state->met, &s->error);
        s->tried += run != NULL;
        if (seed == 0)
            s->_state->cost += tc_json_has(run, "cost") ? (uint32_t)tc_json_integer(run, "cost") : 1;
        if (tc_triage_find(run, attempt.finding)) {
            s->_state->run_ns = tc_loop_clock_ns() - began_ns;
            return json_incref(run);
        }
    } while (++attempt.number < s->_state->counts.shrink_tries && !s->error.code);
    return NULL;
}

static bool passes_second_seed(struct tc_shrinking *s, const json_t *attack)
{
    json_auto_t *run = s->_state->second_seed ? run_step(s, attack, s->_state->second_seed) : json_true();
    return run != NULL;
}

/* Notes the attack as tried. False: it was tried before. */
static bool note_attack(struct tc_shrinking *s, const json_t *attack)
{
    char *text = json_dumps(attack, JSON_COMPACT | JSON_SORT_KEYS);
    const bool is_new = !text || !json_object_get(s->_state->earlier, text);
    json_object_set_new(s->_state->earlier, text, json_true());
    free(text);
    return is_new;
}

void tc_shrinking_adopt(struct tc_shrinking *s, json_t *attack, json_t *run)
{
    json_decref(s->attack);
    json_decref(s->run);
    s->attack = attack;
    s->run = run;
    s->finding = tc_triage_find(run, json_object_get(s->job->tests, "finding"));
}

bool tc_shrinking_try(struct tc_shrinking *s, json_t *attack)
{
    const bool is_tried = attack && tc_shrinking_can_go_on(s) && note_attack(s, attack);
    json_t *run = is_tried && passes_second_seed(s, attack) ? run_step(s, attack, 0) : NULL;
    if (run)
        tc_shrinking_adopt(s, attack, run);
    else
        json_decref(attack);
    return run != NULL;
}

struct removal {
    struct tc_shrinking *shrinking;
    const json_t *attack, *list;
    tc_rebuild_fn *rebuild;
};

/* A tc_shrink_fails_fn. */
static int try_without(void *self, bool *left_out, uint32_t count)
{
    const struct removal *r = self;
    json_auto_t *kept = json_array();
    if (!tc_shrinking_can_go_on(r->shrinking))
        return TC_EINTERRUPTED;
    for (uint32_t i = 0; i < count; i++)
        if (!left_out[i])
            json_array_append(kept, json_array_get(r->list, i));
    json_t *attack = r->rebuild ? r->rebuild(r->attack, kept) : tc_attack_with(r->attack, "parts", json_incref(kept));
    const bool is_shown = tc_shrinking_try(r->shrinking, attack);
    return r->shrinking->error.code ? TC_EINTERRUPTED : is_shown;
}

void tc_shrinking_remove(struct tc_shrinking *s, const json_t *list, tc_rebuild_fn *rebuild)
{
    json_auto_t *attack = json_incref(s->attack); /* the list may be a part of it */
    struct removal removal = {s, attack, list, rebuild};
    const struct tc_shrink_search how = {.tried_max = UINT32_MAX};
    struct tc_shrink_result result = {0};
    const uint32_t count = (uint32_t)json_array_size(list);
    bool *left_out = calloc(count + (size_t)1, sizeof *left_out);
    if (!left_out || tc_shrink(count, left_out, &how, try_without, &removal, &result) < 0)
        tc_error_set(&s->error, TC_EMEMORY, "no memory for shrinking");
    s->is_minimal = result.minimal;
    free(left_out);
}

json_t *tc_triage_shrink(const struct tc_job *job, struct tc_error *err)
{
    const struct tc_attack_kind *kind = tc_triage_get_kind(job->spec);
    json_auto_t *outcome = json_pack("{s:[]}", "met"), *earlier = json_object();
    struct tc_shrinking_state state = {.counts = tc_triage_get_counts(job->spec),
                                       .met = json_object_get(outcome, "met"),
                                       .earlier = earlier,
                                       .second_seed = (uint32_t)tc_json_integer(job->tests, "second_seed"),
                                       .began_ns = tc_loop_clock_ns()};
    struct tc_shrinking s = {.job = job, ._state = &state};
    tc_job_catch_stop();
    tc_shrinking_adopt(&s, json_incref(json_object_get(job->tests, "attack")),
                       json_incref(json_object_get(job->tests, "run")));
    s.parts = (uint32_t)json_array_size(json_object_get(s.attack, "parts"));
    (void)note_attack(&s, s.attack);
    if (passes_second_seed(&s, s.attack)) {
        if (kind->shrink)
            kind->shrink(&s);
        else
            tc_shrinking_remove(&s, json_object_get(s.attack, "parts"), NULL);
        write_attack(job, s.attack, s.finding, outcome);
        json_object_update_new(outcome, json_pack("{s:O, s:O, s:i, s:b}", "attack", s.attack, "run", s.run, "parts",
                                                  (int)s.parts, "minimal", s.is_minimal));
    }
    tc_json_set(outcome, "tried", json_integer(s.tried));
    tc_json_set(outcome, "hurried", json_boolean(is_hurried(&s)));
    if (s.error.code && s.error.code != TC_EINTERRUPTED)
        tc_json_set_text(outcome, "error", s.error.text);
    json_decref(s.attack);
    json_decref(s.run);
    return json_incref(outcome);
}
