/* The stages of a triage, in its workers.
 *
 * Shrinking can have a second round, from the control's attack or with two seeds. The result of the first round is
 * kept aside until the second has proved better. */
#include "examine.h"

#include "injectors/replay/replay.h"
#include "proxy/base/net/loop.h"
#include "reports/findings/known.h"
#include "reports/json.h"

#include <stdlib.h>

#define MET_MAX       16
#define CLOSING_RUNS  6 /* the stages after shrinking take about as long as so many runs */
#define SHRINK_MAX_NS UINT64_C(240000000000)
#define LIVE_START_NS UINT64_C(3000000000) /* a live run takes so much longer than its virtual time */

/* A worker does one batch. */
static struct {
    const struct tc_attack_kind *kind;
    struct tc_triage_counts counts;
    json_t *met;
    uint64_t began_ns, run_ns; /* `run_ns`: of the latest step of shrinking that showed the finding */
    /* of the present round of shrinking */
    json_t *earlier; /* its keys are the attacks that were tried, as text */
    uint32_t cost;
    uint32_t second_seed; /* each step must also show the finding with the seed of this number; 0: none */
    uint64_t round_began_ns;
} own;

static json_t *get(const struct tc_shrinking *s, const char *name)
{
    return json_object_get(s->result, name);
}

json_t *tc_attack_with(const json_t *attack, const char *name, json_t *value)
{
    json_t *copy = json_deep_copy(attack);
    if (value)
        json_object_set_new(copy, name, value);
    else
        json_object_del(copy, name);
    return copy;
}

static size_t count_parts(const json_t *holder)
{
    return json_array_size(json_object_get(json_object_get(holder, "attack"), "parts"));
}

size_t tc_triage_rank_adversary(const json_t *run)
{
    const size_t traitors = json_array_size(json_object_get(run, "traitors"));
    return traitors > 0 ? 1 + traitors : tc_json_true(run, "forges");
}

/* ---- runs ---- */

/* The finding in this run, or NULL. Borrowed. */
static json_t *find_finding(const struct tc_shrinking *s, const json_t *run)
{
    return tc_json_find(json_object_get(run, "findings"), "id", tc_json_string(get(s, "finding"), "id"));
}

void tc_shrinking_adopt(struct tc_shrinking *s, json_t *attack, json_t *run)
{
    json_object_set(s->result, "finding", find_finding(s, run));
    json_object_set(s->result, "attack", attack);
    json_object_set(s->result, "run", run);
}

/* Keeps each other finding of the run with the shortest attack that has shown it. */
static void keep_met(const struct tc_shrinking *s, const json_t *attack, json_t *run)
{
    TC_JSON_EACH (other, json_object_get(run, "findings")) {
        const char *id = tc_json_string(other, "id");
        const json_t *kept = json_object_get(own.met, id);
        json_auto_t *entry = json_pack("{s:O, s:O, s:O*}", "finding", other, "attack", attack, "traitors",
                                       json_object_get(run, "traitors"));
        const bool is_better = kept ? count_parts(entry) < count_parts(kept) : json_object_size(own.met) < MET_MAX;
        if (is_better && other != find_finding(s, run) && !tc_known_has(id))
            json_object_set(own.met, id, entry);
    }
}

static bool has_ended(const struct tc_shrinking *s)
{
    return s->error.code || tc_job_is_stopped();
}

/* Runs the attack until it shows the finding, at most `tries` times, and counts the runs in `rate`, which may be NULL.
 * Returns the last run as a new reference; NULL after an error or a stop. */
static json_t *try_attack(struct tc_shrinking *s, enum tc_attempt_mode mode, const json_t *attack, int64_t tries,
                          json_t *rate)
{
    const struct tc_attempt attempt = {s->job, mode, attack, get(s, "finding"), s->result};
    while (!has_ended(s)) {
        struct tc_error why = {0}; /* a kind may set it and still return a run */
        json_auto_t *run = own.kind->run(&attempt, &why);
        tc_job_beat();
        if (!run) {
            s->error = why.code ? why : (struct tc_error){TC_EMEMORY, "no memory for a run"};
            break;
        }
        keep_met(s, attack, run);
        tc_triage_count(rate, find_finding(s, run) != NULL, 1);
        if (find_finding(s, run) || --tries <= 0)
            return json_incref(run);
    }
    return NULL;
}

/* As `vary` of the kind. Number 0 is the attack itself. */
static json_t *vary_attack(const struct tc_shrinking *s, const json_t *attack, uint32_t number)
{
    return number == 0 ? json_deep_copy(attack) : own.kind->vary(s->job->spec, attack, number);
}

/* ---- shrinking ---- */

static bool is_hurried(const struct tc_shrinking *s)
{
    return tc_loop_clock_ns() - own.began_ns + CLOSING_RUNS * own.run_ns >= s->job->left_ns;
}

bool tc_shrinking_can_go_on(const struct tc_shrinking *s)
{
    const bool has_time = tc_loop_clock_ns() - own.round_began_ns < SHRINK_MAX_NS && !is_hurried(s);
    return own.cost < own.counts.shrink_runs && has_time && !has_ended(s);
}

bool tc_shrinking_count_run(void *shrinking, uint64_t took_ns)
{
    own.run_ns = took_ns;
    tc_job_beat();
    return tc_shrinking_can_go_on(shrinking);
}

/* Whether the attack shows the finding with the seed of this number. */
static bool recurs(struct tc_shrinking *s, const json_t *attack, uint32_t number, json_t *rate)
{
    json_auto_t *varied = vary_attack(s, attack, number), *run = try_attack(s, TC_ATTEMPT_LEAN, varied, 1, rate);
    return find_finding(s, run) != NULL;
}

/* Notes the attack as tried. False: it was tried before. */
static bool note_attack(const json_t *attack)
{
    char *text = json_dumps(attack, JSON_COMPACT | JSON_SORT_KEYS);
    const bool is_new = !text || !json_object_get(own.earlier, text);
    json_object_set_new(own.earlier, text, json_true());
    free(text);
    return is_new;
}

bool tc_shrinking_try(struct tc_shrinking *s, json_t *given)
{
    json_auto_t *attack = given, *rate = json_object();
    if (!attack || !tc_shrinking_can_go_on(s) || !note_attack(attack) ||
        (own.second_seed && !recurs(s, attack, own.second_seed, NULL)))
        return false;
    const uint64_t began_ns = tc_loop_clock_ns();
    json_auto_t *run = try_attack(s, TC_ATTEMPT_LEAN, attack, own.counts.shrink_tries, rate);
    own.cost += (uint32_t)(tc_json_integer(rate, "of") * (tc_json_has(run, "cost") ? tc_json_integer(run, "cost") : 1));
    if (!find_finding(s, run))
        return false;
    own.run_ns = tc_loop_clock_ns() - began_ns;
    tc_shrinking_adopt(s, attack, run);
    return true;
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
    return !is_shown && has_ended(r->shrinking) ? TC_EINTERRUPTED : is_shown;
}

void tc_shrinking_remove(struct tc_shrinking *s, const json_t *list, tc_rebuild_fn *rebuild)
{
    json_auto_t *attack = json_incref(get(s, "attack"));
    struct removal removal = {s, attack, list ? list : json_object_get(attack, "parts"), rebuild};
    const struct tc_shrink_search how = {.tried_max = UINT32_MAX};
    struct tc_shrink_result result = {0};
    const uint32_t count = (uint32_t)json_array_size(removal.list);
    bool *left_out = calloc(count + (size_t)1, sizeof *left_out);
    if (!left_out || tc_shrink(count, left_out, &how, try_without, &removal, &result) < 0)
        tc_error_set(&s->error, TC_EMEMORY, "no memory for shrinking");
    tc_json_set(s->result, "minimal", json_boolean(result.minimal));
    free(left_out);
}

/* ---- the stages ---- */

static json_t *list_candidates(const json_t *spec)
{
    json_t *attack = json_object_get(spec, "attack"), *parts = json_object_get(attack, "parts");
    json_t *candidates = json_array();
    if (json_array_size(parts) > 1) {
        json_t *last = json_pack("[O]", json_array_get(parts, json_array_size(parts) - 1));
        json_array_append_new(candidates, tc_attack_with(attack, "parts", last));
    }
    if (!tc_json_has(spec, "seen"))
        json_array_append(candidates, attack);
    return candidates;
}

static void repeat_finding(struct tc_shrinking *s)
{
    json_auto_t *candidates = (own.kind->list_candidates ? own.kind->list_candidates : list_candidates)(s->job->spec);
    for (size_t i = 0; i < json_array_size(candidates) && !tc_json_true(s->result, "repeated"); i++) {
        const json_t *candidate = json_array_get(candidates, i);
        const int64_t tries = tc_json_has(candidate, "tries") ? tc_json_integer(candidate, "tries") : own.counts.tries;
        json_auto_t *attack = tc_attack_with(candidate, "tries", NULL), *rate = json_object();
        json_auto_t *run = try_attack(s, TC_ATTEMPT_LEAN, attack, tries, rate);
        if (!run)
            return;
        json_object_set(s->result, "alone", i == 0 ? run : NULL);
        json_object_set(s->result, "confirmed", rate);
        tc_json_set(s->result, "repeated", json_boolean(find_finding(s, run)));
        if (find_finding(s, run))
            tc_shrinking_adopt(s, attack, run);
    }
}

static void shrink_attack(struct tc_shrinking *s)
{
    own.cost = 0;
    own.round_began_ns = tc_loop_clock_ns();
    json_object_clear(own.earlier);
    (void)note_attack(get(s, "attack"));
    if (own.counts.shrink_runs > 0)
        own.kind->shrink(s);
}

/* Ends a second round. Takes over the result of the first. */
static void choose_round(struct tc_shrinking *s, json_t *first, bool is_second_better)
{
    json_decref(is_second_better ? first : s->result);
    s->result = is_second_better ? s->result : first;
}

static size_t rank_adversary(const json_t *result)
{
    return tc_triage_rank_adversary(json_object_get(result, "run"));
}

static void run_controls(struct tc_shrinking *s)
{
    if (own.counts.controls == 0 || !own.kind->control || has_ended(s))
        return;
    json_auto_t *control = own.kind->control(s->job->spec, get(s, "attack"), get(s, "run"));
    json_auto_t *rate = json_object(), *attack = NULL;
    for (uint32_t number = 0; control && number < own.counts.controls; number++) {
        json_auto_t *varied = vary_attack(s, control, number);
        json_auto_t *run = try_attack(s, TC_ATTEMPT_LEAN, varied, own.counts.controls > 1 ? 1 : own.counts.tries, rate);
        if (!run)
            return;
        json_object_set(rate, "run", attack ? NULL : run);
        if (!attack && find_finding(s, run))
            attack = json_incref(varied);
    }
    json_object_set(s->result, "control", rate);
    if (!attack || own.kind->control_use == TC_CONTROL_REPORTED || rank_adversary(s->result) == 0)
        return;
    json_t *first = json_copy(s->result);
    tc_shrinking_adopt(s, attack, json_object_get(rate, "run"));
    if (own.kind->control_use == TC_CONTROL_ADOPTED) {
        json_decref(first);
        return;
    }
    json_object_del(s->result, "minimal");
    shrink_attack(s);
    choose_round(s, first, get(s, "minimal") && rank_adversary(s->result) < rank_adversary(first));
}

/* Returns the number of the first seed that did not show the finding; 0: there is none. */
static uint32_t try_seeds(struct tc_shrinking *s)
{
    json_auto_t *rate = json_object();
    uint32_t missed = 0;
    for (uint32_t number = 1; number <= own.counts.seeds && !is_hurried(s); number++) {
        if (!recurs(s, get(s, "attack"), number, rate) && missed == 0)
            missed = number;
        if (missed == 0 && number == own.counts.seeds_enough && !own.second_seed) /* that seed proves little */
            break;
    }
    if (json_object_size(rate) > 0)
        json_object_set(s->result, "seeds", rate);
    return missed;
}

/* Few parts may work only by the luck of one seed. */
static void shrink_with_two_seeds(struct tc_shrinking *s, const json_t *whole, uint32_t seed)
{
    const int64_t hits = tc_json_integer(get(s, "seeds"), "hits");
    json_t *attack = json_object_get(whole, "attack");
    const bool is_rare = seed > 0 && own.counts.seeds_enough > 0 && 2 * hits <= tc_json_integer(get(s, "seeds"), "of");
    const bool is_shrunk = tc_json_true(s->result, "minimal") && !json_equal(get(s, "attack"), attack);
    if (!is_rare || !is_shrunk || !recurs(s, attack, seed, NULL))
        return;
    json_t *first = json_copy(s->result);
    own.second_seed = seed;
    tc_shrinking_adopt(s, attack, json_object_get(whole, "run"));
    shrink_attack(s);
    if (tc_json_true(s->result, "minimal")) {
        run_controls(s);
        (void)try_seeds(s);
    }
    const bool is_steadier = tc_json_integer(get(s, "seeds"), "hits") > hits;
    choose_round(s, first, is_steadier && rank_adversary(s->result) <= rank_adversary(first));
}

static struct tc_shrinking begin_batch(const struct tc_job *job)
{
    own.kind = tc_triage_get_kind(job->spec);
    own.counts = tc_triage_get_counts(job->spec);
    own.met = json_object();
    own.earlier = json_object();
    own.began_ns = tc_loop_clock_ns();
    tc_job_catch_stop();
    return (struct tc_shrinking){.job = job, .result = json_copy((json_t *)job->hints)};
}

json_t *tc_triage_examine(const struct tc_job *job, struct tc_error *err)
{
    struct tc_shrinking s = begin_batch(job);
    repeat_finding(&s);
    if (!get(&s, "run") && s.error.code) { /* as a failure, so that a resumed command tries it again */
        *err = s.error;
        return NULL;
    }
    if (get(&s, "run")) {
        json_auto_t *whole = json_copy(s.result);
        shrink_attack(&s);
        run_controls(&s);
        shrink_with_two_seeds(&s, whole, try_seeds(&s));
        /* The stored run writes the same files, and reports what goes wrong with them. */
        const struct tc_attempt attempt = {job, TC_ATTEMPT_WRITTEN, get(&s, "attack"), get(&s, "finding"), s.result};
        json_auto_t *written = own.kind->writes ? own.kind->run(&attempt, &(struct tc_error){0}) : NULL;
        json_object_set(s.result, "command", json_object_get(written ? written : get(&s, "run"), "command"));
    }
    json_object_set(s.result, "met", own.met);
    tc_json_set_text(s.result, "error", s.error.code && s.error.code != TC_EINTERRUPTED ? s.error.text : "");
    return s.result;
}

json_t *tc_triage_run_attack(const struct tc_job *job, struct tc_error *err)
{
    struct tc_shrinking s = begin_batch(job);
    const enum tc_attempt_mode mode = (enum tc_attempt_mode)tc_json_integer(job->tests, "mode");
    const uint64_t needed_ns = (uint64_t)tc_json_integer(get(&s, "run"), "duration_ns") + LIVE_START_NS;
    json_auto_t *attack = vary_attack(&s, get(&s, "attack"), (uint32_t)tc_json_integer(job->tests, "number"));
    json_auto_t *rate = json_object();
    if (mode == TC_ATTEMPT_LIVE && needed_ns > job->left_ns) /* as an error, so that a resumed command tries it again */
        tc_error_set(&s.error, TC_ELIMIT, TC_TRIAGE_NO_TIME);
    json_auto_t *run = try_attack(&s, mode, attack, tc_json_integer(job->tests, "tries"), rate);
    *err = run || s.error.code ? s.error : (struct tc_error){TC_EINTERRUPTED, "interrupted"};
    json_object_set(rate, "run", run);
    json_object_set(rate, "finding", find_finding(&s, run));
    json_decref(s.result);
    return run ? json_incref(rate) : NULL;
}
