/* The runs of a hunt by schedules, from the job that makes them to the hunt's result. They are taken in the order of
 * their numbers, and what one has reached counts only for runs that are a window later. So the search does not depend
 * on which job ends first. */
#include "schedule_state.h"

#include "proxy/base/random.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SLOW_MIN    1.5                  /* times slower: less is not listed */
#define PARENTS_MAX (TC_PACKED_SIZE / 2) /* bytes of schedules to vary, beyond which an offer ends */
/* A bit for each run of a block that has a setup. Swarm has planned no faults for these. */
#define SETUP_RUNS (1U << 14 | 1U << 22 | 1U << 30)

/* Copies a text that is only shown. If it is too long, it ends with an ellipsis after a whole character. */
void tc_search_abridge(char *to, size_t size, const char *text)
{
    if ((size_t)snprintf(to, size, "%s", text) < size)
        return;
    size_t len = size - sizeof "…";
    while (len > 0 && (to[len] & 0xc0) == 0x80)
        len--;
    memcpy(to + len, "…", sizeof "…");
}

void tc_search_count_states(struct tc_search *s)
{
    struct tc_hunt_result *r = s->result;
    if (tc_corpus_states(s->corpus) > r->states)
        r->states = tc_corpus_states(s->corpus);
    r->corpus_size = tc_corpus_size(s->corpus);
    tc_hunt_add_point(r, r->seconds);
}

bool tc_search_has_provoked(const struct tc_search *s, const struct tc_run_outcome *outcome)
{
    for (uint32_t i = 0; i < outcome->finding_count; i++)
        if (!tc_findings_is_unprovoked(s->hunt, &outcome->findings[i]))
            return true;
    return false;
}

/* ---- to a job ---- */

static bool is_skipped(const struct tc_search *s, uint64_t index)
{
    return s->result->strategies[tc_hunt_strategy(s->request, index)].cannot[0] != 0;
}

/* The schedule of the corpus that run `index` varies; NULL: none. */
static const json_t *pick_parent(const struct tc_search *s, uint64_t index)
{
    const uint64_t seed = tc_random_mix_text(tc_hunt_seed(s->request->seed, index), "corpus");
    const bool is_swarm = s->request->strategies[tc_hunt_strategy(s->request, index)] == &tc_hunt_swarm;
    return s->request->has_feedback && is_swarm && seed % 2 ? tc_corpus_pick(s->corpus, index, seed) : NULL;
}

static const json_t *get_surveyed(const struct tc_search *s, const char *key)
{
    return s->surveys[0] ? json_object_get(s->surveys[0]->handed, key) : NULL;
}

/* The faults that give run `index` other voting powers or another load; NULL: none. The survey has listed them, and
 * each block takes the next. */
static const json_t *pick_setup(const struct tc_search *s, uint64_t index)
{
    const json_t *setups = get_surveyed(s, "setups");
    const uint64_t run = index / s->request->strategy_count;
    const bool is_swarm = s->request->strategies[tc_hunt_strategy(s->request, index)] == &tc_hunt_swarm;
    if (!is_swarm || json_array_size(setups) == 0 || !(SETUP_RUNS >> run % TC_QUEUE_BLOCK_MAX & 1))
        return NULL;
    return json_array_get(setups, run / TC_QUEUE_BLOCK_MAX % json_array_size(setups));
}

/* An element of `runs` in the argument of lua/hunt/life.lua; NULL if there is no memory. */
static json_t *describe_run(const struct tc_search *s, uint64_t index)
{
    const struct tc_adversary_class *strategy = s->request->strategies[tc_hunt_strategy(s->request, index)];
    const bool is_alone = !tc_schedule_shares_life(s->request, &s->examiner.start, index);
    return json_pack("{s:s, s:I, s:I, s:b, s:b, s:O*, s:O*, s:O*}", "strategy", strategy->name, "seed",
                     (json_int_t)tc_hunt_seed(s->request->seed, index), "run",
                     (json_int_t)(index / s->request->strategy_count), "is_alone", is_alone, "has_processes",
                     s->request->run->world->has_processes, "parent", pick_parent(s, index), "setup",
                     pick_setup(s, index), "has_clients", get_surveyed(s, "has_clients"));
}

static int pack_runs(const struct tc_search *s, struct tc_schedule_job *job, struct tc_error *err)
{
    json_t *runs = json_array();
    int failed = 0;
    size_t size = 0;
    for (uint32_t i = 0; i < job->offer.count; i++) {
        const json_t *parent = pick_parent(s, job->offer.runs[i]);
        size += parent ? json_dumpb(parent, NULL, 0, JSON_COMPACT) : 0;
        if (i > 0 && size > PARENTS_MAX)
            break;
        failed |= json_array_append_new(runs, describe_run(s, job->offer.runs[i]));
    }
    const int status =
        failed ? tc_error_set(err, TC_EMEMORY, "no memory for a job") : tc_packed_set(&job->drawn, runs, err);
    json_decref(runs);
    return status;
}

static int pack_pairs(const struct tc_search *s, struct tc_schedule_job *job, struct tc_error *err)
{
    json_auto_t *pairs = json_array();
    int failed = !pairs;
    for (uint32_t pair = 0; pair < TC_SEARCH_PAIRS_MAX; pair++)
        if (s->pairs[pair] > 0 && s->pairs[pair] - 1 + s->queue.window <= job->index)
            failed |= json_array_append_new(pairs, json_integer(pair));
    return failed ? tc_error_set(err, TC_EMEMORY, "no memory for a job") : tc_packed_set(&job->pairs, pairs, err);
}

/* The runs of a strategy that can do nothing end at once. */
static void remove_skipped(struct tc_search *s, struct tc_queue_offer *offer)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < offer->count; i++)
        if (is_skipped(s, offer->runs[i]))
            tc_queue_end(&s->queue, offer->runs[i], NULL);
        else
            offer->runs[kept++] = offer->runs[i];
    offer->count = kept;
}

int tc_search_fill_runs(struct tc_search *s, struct tc_schedule_job *job, struct tc_error *err)
{
    int status = 0;
    while (status == 0 && job->offer.count == 0 && tc_queue_offer(&s->queue, s->hunt->limit, &job->offer)) {
        remove_skipped(s, &job->offer);
        status = job->offer.count == 0 ? tc_search_take_runs(s, err) : 0;
    }
    if (status < 0 || job->offer.count == 0)
        return status;
    job->kind = TC_JOB_RUN;
    job->start = s->examiner.start;
    job->index = job->seeded_by = job->offer.runs[0];
    if (!s->request->strategies[0])
        return 1;
    status = pack_runs(s, job, err);
    if (status == 0)
        status = pack_pairs(s, job, err);
    if (status == 0)
        status = tc_packed_set(&job->sent, s->sent, err);
    return status < 0 ? status : 1;
}

/* ---- from a job ---- */

const struct tc_schedule_job *tc_search_settle_job(const struct tc_hunt_ended *ended)
{
    struct tc_schedule_job *job = ended->job;
    if (ended->failure)
        job->error = *ended->failure;
    if (!ended->is_complete)
        job->outcome.is_finished = job->is_repeated = false;
    return job;
}

/* Reads the table that lua/hunt/schedule.lua has handed over between two places of the outcome. *out is NULL if there
 * is none, and after an error. Errors of tc_schedule_check. */
static int read_handed(const struct tc_run_outcome *outcome, size_t begin, size_t end, json_t **out,
                       struct tc_error *err)
{
    *out = NULL;
    if (end <= begin)
        return 0;
    if (end > sizeof outcome->schedule)
        return tc_error_set(err, TC_ELIMIT, "expected at most %zu bytes of data from a schedule, found %zu",
                            sizeof outcome->schedule, end);
    json_t *handed = json_loadb(outcome->schedule + begin, end - begin, 0, NULL);
    if (!handed)
        return tc_error_set(err, TC_EMALFORMED, "cannot read the data of a schedule");
    static const char *const lists[] = {"faults", "effective", "adapted"};
    int status = 0;
    for (size_t i = 0; status == 0 && i < sizeof lists / sizeof *lists; i++)
        status = tc_schedule_check(json_object_get(handed, lists[i]), err);
    if (status == 0)
        *out = handed;
    else
        json_decref(handed);
    return status;
}

/* Makes the outcome that of the time between two marks. */
static void cut_outcome(const struct tc_run_outcome *whole, const struct tc_outcome_mark *from,
                        const struct tc_outcome_mark *to, struct tc_run_outcome *out)
{
    struct tc_reach *reach = &out->coverage.reach;
    assert(from->state_count <= to->state_count && to->state_count <= TC_REACH_STATES_MAX);
    out->is_finished = true;
    out->traitors = to->has_traitor ? whole->traitors : (struct tc_nodeset){0};
    out->effective = to->effective - from->effective;
    out->choices = to->choices - from->choices;
    out->decided = to->decided - from->decided;
    reach->state_count = to->state_count - from->state_count;
    memcpy(reach->states, whole->coverage.reach.states + from->state_count, reach->state_count * sizeof *reach->states);
}

struct tc_search_run *tc_search_read_run(const struct tc_schedule_job *job, uint32_t turn)
{
    static const struct tc_outcome_mark start;
    const struct tc_run_outcome *whole = &job->outcome;
    const struct tc_outcome_mark end = {.effective = whole->effective,
                                        .choices = whole->choices,
                                        .decided = whole->decided,
                                        .real_ns = job->took_ns,
                                        .schedule_len = whole->schedule_len,
                                        .state_count = whole->coverage.reach.state_count,
                                        .has_traitor = true};
    const bool is_last = turn == whole->mark_count;
    const struct tc_outcome_mark *from = turn > 0 ? &whole->marks[turn - 1] : &start,
                                 *to = is_last ? &end : &whole->marks[turn];
    struct tc_search_run *run = calloc(1, sizeof *run);
    assert(turn <= whole->mark_count);
    if (!run)
        return NULL;
    run->life = job->index;
    run->took_ns = to->real_ns > from->real_ns ? to->real_ns - from->real_ns : 0;
    if (is_last)
        run->error = job->error;
    if (is_last && !whole->is_finished)
        return run;
    if (is_last)
        run->outcome = *whole;
    else if (whole->is_finished &&
             !job->error.code) /* a doubt is known only at the end, and may be as old as the life */
        memcpy(run->outcome.doubt, whole->doubt, sizeof whole->doubt);
    cut_outcome(whole, from, to, &run->outcome);
    (void)read_handed(whole, from->schedule_len, to->schedule_len, &run->handed, &run->refusal);
    return run;
}

void tc_search_free_run(void *run)
{
    struct tc_search_run *ended = run;
    if (!ended)
        return;
    json_decref(ended->handed);
    json_decref(ended->history);
    free(ended);
}

/* Keeps the faults of the life up to this run with it. If they are too many, it keeps only its own. */
static void keep_history(struct tc_search_run *run, json_t *history)
{
    if (run->outcome.awaited_next)
        (void)tc_schedule_add_part(history, NULL);
    const bool fits = tc_schedule_check(history, NULL) == 0;
    run->history = json_incref(fits ? history : json_object_get(run->handed, "faults"));
}

/* A run may wait for a whole block before it is taken. Its findings need not, unless the hunt must be the same each
 * time: if it has no budget, or stops at a finding. */
static bool examines_at_once(const struct tc_search *s)
{
    return tc_schedule_has_lives(s->request) && s->request->budget_ns > 0 && s->request->stop_after == 0;
}

static void examine_run(struct tc_search *s, uint64_t index, const struct tc_search_run *run)
{
    json_t *adapted = json_object_get(run->handed, "adapted");
    const struct tc_examiner_run examined = {.index = index,
                                             .life = run->life,
                                             .outcome = &run->outcome,
                                             .faults = run->history,
                                             .effective =
                                                 adapted ? adapted : json_object_get(run->handed, "effective")};
    if (run->outcome.is_finished && !run->refusal.code)
        tc_examiner_add(&s->examiner, &examined);
}

int tc_search_end_runs(struct tc_search *s, const struct tc_schedule_job *job, bool is_cut, struct tc_error *err)
{
    json_t *history = json_array();
    bool has_ended[TC_QUEUE_BLOCK_MAX] = {0};
    int status = history ? 0 : TC_EMEMORY;
    /* The table of a run names the next one by its place in the offer, from 1. */
    for (uint64_t turn = 0, place = 0;
         status == 0 && turn <= job->outcome.mark_count && place < job->offer.count && !has_ended[place]; turn++) {
        struct tc_search_run *run = tc_search_read_run(job, (uint32_t)turn);
        const json_t *faults = run ? json_object_get(run->handed, "faults") : NULL;
        if (!run || (turn == 0 ? json_is_array(faults) && json_array_extend(history, (json_t *)faults) < 0
                               : !tc_schedule_add_part(history, faults)))
            status = TC_EMEMORY;
        if (status < 0 || (is_cut && turn == job->outcome.mark_count && run->outcome.finding_count == 0)) {
            tc_search_free_run(run);
            break;
        }
        if (run->outcome.finding_count > 0 && run->handed)
            keep_history(run, history);
        if (examines_at_once(s))
            examine_run(s, job->offer.runs[place], run);
        tc_queue_end(&s->queue, job->offer.runs[place], run);
        has_ended[place] = true;
        place = (uint64_t)tc_json_integer(run->handed, "next") - 1;
    }
    json_decref(history);
    tc_queue_return(&s->queue, &job->offer);
    return status < 0 ? tc_error_set(err, status, "no memory for a run") : 0;
}

/* ---- to the result ---- */

static void add_slowdown(struct tc_hunt_result *r, const json_t *faults, double times)
{
    struct tc_hunt_slow row = {.round = 1, .times = times};
    if (tc_schedule_count(faults) != 1 || times < SLOW_MIN)
        return;
    TC_AUTO(tc_buf) action = {0};
    tc_schedule_write_value(json_array_get(faults, 0), &action);
    tc_search_abridge(row.action, sizeof row.action, tc_buf_get(&action));
    if (r->slow_count == TC_HUNT_SLOW_MAX && r->slowest[r->slow_count - 1].times < times)
        r->slow_count--;
    tc_hunt_slow_add(r, &row);
}

static void count_run(struct tc_search *s, uint64_t index, const struct tc_search_run *run, const json_t *faults)
{
    struct tc_hunt_result *r = s->result;
    const struct tc_run_outcome *outcome = &run->outcome;
    const char *doubt = run->error.code ? run->error.text : outcome->doubt;
    const struct tc_hunt_sum sum = {.runs = 1,
                                    .violated = outcome->finding_count > 0,
                                    .expected = outcome->status == TC_EXPECTED,
                                    .inconclusive =
                                        (outcome->effective == 0 || outcome->has_missed) && !outcome->finding_count,
                                    .effective = outcome->effective,
                                    .choices = outcome->choices,
                                    .decided = outcome->decided,
                                    .busy_ns = run->took_ns};
    tc_hunt_add_sum(&r->strategies[tc_hunt_strategy(s->request, index)].sum, &sum);
    r->lives += run->life == index;
    if (outcome->is_unconfirmed && !r->unconfirmed[0])
        tc_search_abridge(r->unconfirmed, sizeof r->unconfirmed, outcome->doubt);
    if ((!*doubt && outcome->is_finished) || sum.violated || r->failed_runs++ > 0)
        return;
    TC_AUTO(tc_buf) text = {0};
    tc_buf_format(&text, "run %" PRIu64 " (seed 0x%012" PRIx64 "): %.*s", index, tc_hunt_seed(s->request->seed, index),
                  (int)strcspn(doubt, "\n"), doubt);
    for (uint32_t i = 0; i < tc_schedule_count(faults); i++) {
        tc_buf_add(&text, i == 0 ? "; its faults: " : ", ");
        tc_schedule_write_value(json_array_get(faults, i), &text);
    }
    tc_search_abridge(r->failure, sizeof r->failure, tc_buf_get(&text));
}

static void count_pairs(struct tc_search *s, uint64_t index, const json_t *pairs)
{
    for (size_t i = 0; i < json_array_size(pairs); i++) {
        const json_int_t pair = json_integer_value(json_array_get(pairs, i));
        if (pair < 0 || pair >= TC_SEARCH_PAIRS_MAX || s->pairs[pair] > 0)
            continue;
        s->pairs[pair] = index + 1;
        s->pair_count++;
    }
    if (s->pair_count > s->result->pairs) /* a resumed hunt counts anew */
        s->result->pairs = s->pair_count;
}

static int take_outcome(struct tc_search *s, uint64_t index, const struct tc_search_run *run, struct tc_error *err)
{
    struct tc_hunt_result *r = s->result;
    const struct tc_run_outcome *outcome = &run->outcome;
    json_t *faults = json_object_get(run->handed, "effective");
    if (!examines_at_once(s))
        examine_run(s, index, run);
    tc_findings_limit_runs(s->hunt);
    tc_hunt_add_reach(r, &outcome->coverage.reach);
    count_pairs(s, index, json_object_get(run->handed, "pairs"));
    if (strcmp(r->strategies[tc_hunt_strategy(s->request, index)].name, "performance") == 0)
        add_slowdown(r, faults, outcome->slowdown);
    /* Most variations of a schedule that caused an error or a finding would only cause the same again. */
    const bool is_barren = run->error.code || tc_search_has_provoked(s, outcome);
    return tc_corpus_add(s->corpus, &outcome->coverage.reach, is_barren ? NULL : faults, index + s->queue.window, err);
}

/* A schedule that cannot be kept whole ends the search. The findings of its run count, but get no attack. */
static void refuse_run(struct tc_search *s, uint64_t index, const struct tc_run_outcome *outcome, const char *reason)
{
    tc_hunt_fail(s->hunt, index, reason);
    tc_findings_count_oracles(s->hunt, index, outcome->violated);
    for (uint32_t i = 0; i < outcome->finding_count; i++)
        tc_findings_count(s->hunt, index, &outcome->findings[i], s->result->seconds);
}

static int take_run(struct tc_search *s, uint64_t index, const struct tc_search_run *run, struct tc_error *err)
{
    int status = 0;
    if (run->refusal.code)
        refuse_run(s, index, &run->outcome, run->refusal.text);
    else if (run->outcome.is_finished)
        status = take_outcome(s, index, run, err);
    count_run(s, index, run, json_object_get(run->handed, "effective"));
    tc_search_count_states(s);
    return status;
}

int tc_search_take_runs(struct tc_search *s, struct tc_error *err)
{
    uint64_t index;
    void *run;
    int status = 0;
    while (status == 0 && tc_queue_take(&s->queue, s->hunt->limit, &index, &run)) {
        s->result->next[0] = s->queue.first;
        status = run ? take_run(s, index, run, err) : 0;
        tc_search_free_run(run);
    }
    return status;
}

int tc_search_take_rest(struct tc_search *s, struct tc_error *err)
{
    struct tc_hunt_result *r = s->result;
    int status = tc_search_take_runs(s, err);
    r->ahead_count = 0;
    for (uint64_t index = s->queue.first;
         index - s->queue.first < s->queue.window && r->ahead_count < TC_HUNT_AHEAD_MAX; index += r->shards) {
        void *run;
        if (!tc_queue_take_ahead(&s->queue, index, &run))
            continue;
        if (!run || (status == 0 && index < s->hunt->limit)) {
            status = run ? take_run(s, index, run, err) : status;
            r->ahead[r->ahead_count++] = index;
        }
        tc_search_free_run(run);
    }
    return status;
}
