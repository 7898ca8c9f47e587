/* Examines a violation that a hunt found: repeats its run, then confirms, shrinks, attributes and stores it.
 *
 * Only the first run of each group is examined. To confirm it, the same strategy also runs with other
 * seeds. Delta debugging shrinks it until every fault is needed. It is attributed to a faulty network, a traitor,
 * messages forged without a key, or more than f traitors. found/N-RULE/ holds decisions.jsonl and shrunk.jsonl, with
 * their run directories full/ and shrunk/. */
#include "trial_search.h"

#include "proxy/base/files/files.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CONFIRM_RUNS   3
#define NEIGHBOUR_RUNS 20
/* Limits for shrinking other runs with the same violation: their number, and the simulated events of the search
 * and of the shrinking. */
#define OTHERS_MAX    3
#define OTHERS_EVENTS UINT64_C(10000000)

struct examination {
    const struct tc_hunt_request *request;
    struct tc_hunt_result *result;
    struct tc_hunt_group *group;
    uint32_t strategy;
    struct tc_trial *trial;
    struct tc_tape tapes[2];
    struct tc_tape *tape, *spare; /* tape: of the run that is stored shrunk; spare: of the run compared with it */
    uint64_t shrunk_seed, shrunk_index;
    uint64_t honest_seed; /* of the first violated run without a traitor; valid if group->honest > 0 */
    struct tc_honest honest;
    struct tc_tape *recorded; /* see wrap_attack; NULL: the decisions are not recorded */
    bool is_honest;
    char dir[700]; /* of this group */
    struct tc_error *err;
};

/* Wraps the attack of a run: removes the faults that need a traitor, or records the decisions, or both. */
static const struct tc_handler *wrap_attack(void *self, const struct tc_handler *handler, struct tc_ledger *ledger)
{
    struct examination *e = self;
    if (e->is_honest)
        handler = tc_honest_begin(&e->honest, handler, ledger);
    return e->recorded ? tc_tape_record(e->recorded, handler, ledger) : handler;
}

/* Repeats a run. `tape` records its decisions; NULL: none. `is_honest`: without the faults that need a traitor. 1: the
 * run has the violation of the group; 0: it has not. */
static int repeat_run(struct examination *e, uint64_t seed, uint64_t index, struct tc_tape *tape, bool is_honest,
                      struct tc_trial_result *result)
{
    const struct tc_trial_request run = {.seed = seed, .index = index, .wrap = wrap_attack, .wrap_self = e};
    e->recorded = tape;
    e->is_honest = is_honest;
    if (tc_hunt_interrupted() && tape != e->tape)
        return tc_error_set(e->err, TC_EINTERRUPTED, "interrupted");
    const int status = tc_trial_run(e->trial, &run, result, e->err);
    if (status < 0)
        return status;
    return result->summary.status == TC_VIOLATED && tc_hunt_is_violated(result, e->group->oracle, e->group->id);
}

/* Measures all actions that the run's index depends on. */
static int measure_actions(struct examination *e, uint64_t run)
{
    int status;
    do
        status = tc_hunt_measure(e->request, run, e->trial, e->err);
    while (status > 0);
    return status;
}

static int repeat_seed(struct examination *e, uint64_t seed, struct tc_tape *tape, bool is_honest, uint64_t *hash)
{
    struct tc_trial_result result;
    const int status = repeat_run(e, seed, tc_hunt_index(e->request, e->group->all.index), tape, is_honest, &result);
    *hash = status < 0 ? 0 : result.hash;
    return status;
}

/* Repeats the run and compares the hashes. Replaying and shrinking are only valid if a seed always gives the same run.
 */
static int confirm_run(struct examination *e)
{
    struct tc_hunt_group *g = e->group;
    uint64_t first = 0, hash = 0;
    g->confirmed = g->confirmed_of = 0;
    for (uint32_t i = 0; i < CONFIRM_RUNS; i++) {
        const int is_violated = repeat_seed(e, g->seed, i == 0 ? e->tape : NULL, false, &hash);
        if (is_violated < 0)
            return is_violated;
        g->confirmed_of++;
        g->confirmed += is_violated && (i == 0 || hash == first);
        if (i == 0)
            first = hash;
    }
    return 0;
}

static int count_neighbours(struct examination *e)
{
    struct tc_hunt_group *g = e->group;
    uint64_t hash;
    g->neighbours = g->neighbours_of = g->honest = g->honest_of = 0;
    for (uint32_t i = 1; i <= NEIGHBOUR_RUNS; i++) {
        const int is_violated = repeat_seed(e, g->seed + i, NULL, false, &hash);
        if (is_violated < 0)
            return is_violated;
        g->neighbours_of++;
        g->neighbours += (uint32_t)is_violated;
    }
    for (uint32_t i = 0; i < NEIGHBOUR_RUNS; i++) {
        const int is_violated = repeat_seed(e, g->seed + i, NULL, true, &hash);
        if (is_violated < 0)
            return is_violated;
        if (is_violated && g->honest == 0)
            e->honest_seed = g->seed + i;
        g->honest_of++;
        g->honest += (uint32_t)is_violated;
    }
    return 0;
}

/* ---- storing ---- */

static void make_safe_name(const char *name, char *out, size_t size)
{
    size_t len = 0;
    for (; name[len] && len + 1 < size; len++)
        out[len] = (name[len] >= 'a' && name[len] <= 'z') || (name[len] >= '0' && name[len] <= '9') ? name[len] : '-';
    out[len] = 0;
}

/* Executes the run with a run directory `sub` below the group's, and copies its decisions to `file` beside it. */
static int store_run(struct examination *e, const char *sub, const char *file, uint64_t seed,
                     struct tc_run_request *run)
{
    char dir[800], decisions[900], beside[900];
    struct tc_run_result result;
    snprintf(dir, sizeof dir, "%s/%s", e->dir, sub);
    run->dir = dir;
    run->world = TC_WORLD(sim);
    run->silent = true;
    run->judge = true;
    run->capture = false;
    run->junit_path = NULL;
    run->scenario = e->request->scenario;
    run->seed = seed;
    int status = tc_files_mark(e->dir, e->err);
    (void)tc_files_remove(dir, NULL); /* of a hunt that was killed */
    if (status == 0)
        status = tc_run(run, &result, e->err);
    if (status == 0 && strcmp(result.end.verdict, "violated") != 0)
        status =
            tc_error_set(e->err, TC_EINTERNAL, "%s: expected the violation that the hunt found, found a run that is %s",
                         dir, result.end.verdict);
    snprintf(decisions, sizeof decisions, "%s/decisions.jsonl", dir);
    snprintf(beside, sizeof beside, "%s/%s", e->dir, file);
    return status == 0 ? tc_hunt_copy(decisions, beside, e->err) : status;
}

static void fill_header(const struct examination *e, struct tc_decisions_header *header)
{
    *header = e->request->header;
    header->index = tc_hunt_index(e->request, e->group->all.index);
    header->limits = e->request->limits;
    snprintf(header->strategy, sizeof header->strategy, "%s",
             e->request->strategies[e->strategy] ? e->request->strategies[e->strategy]->name : "");
}

static void write_repeat_line(const struct examination *e, const char *file, char line[static TC_SHELL_LINE_MAX])
{
    char path[800];
    snprintf(path, sizeof path, "%s/%s", e->dir, file);
    tc_shell_line(line, TC_SHELL_LINE_MAX, "replay", path);
}

static int store_full(struct examination *e)
{
    static char repeat[TC_SHELL_LINE_MAX];
    struct tc_decisions_header header;
    struct tc_run_request run = *e->request->run;
    fill_header(e, &header);
    run.header = &header;
    run.strategy = e->request->strategies[e->strategy];
    write_repeat_line(e, "decisions.jsonl", repeat);
    run.repeat = repeat;
    return store_run(e, "full", "decisions.jsonl", e->group->seed, &run);
}

static int store_shrunk(struct examination *e, const struct tc_hunt_shrunk *shrunk)
{
    static char repeat[TC_SHELL_LINE_MAX], whole[TC_SHELL_LINE_MAX], note[3][300];
    struct tc_decisions_header header;
    struct tc_run_request run = *e->request->run;
    const struct tc_hunt_group *g = e->group;
    fill_header(e, &header);
    header.index = e->shrunk_index;
    run.header = &header;
    run.replay = e->tape;
    run.left_out = shrunk->left_out;
    write_repeat_line(e, "shrunk.jsonl", repeat);
    write_repeat_line(e, "decisions.jsonl", whole);
    char of[TC_HUNT_OF_MAX];
    tc_hunt_shrunk_of(g, ", ", "", of);
    if (g->kept == 0)
        snprintf(note[0], sizeof note[0],
                 "shrunk from %u faults to 0%s: no fault is needed, it also occurs without one", g->choices, of);
    else
        snprintf(note[0], sizeof note[0], "shrunk from %u faults to %u%s%s; first fault kept %s", g->choices, g->kept,
                 of, g->minimal ? "" : " (perhaps not minimal: shrinking ended early)", g->first_bad);
    snprintf(note[1], sizeof note[1], "%s: %u of %u runs without the faults that need a traitor were violated",
             tc_hunt_cause_name(g->cause), g->honest, g->honest_of);
    run.repeat = repeat;
    run.repeats[0] = whole;
    run.repeats[1] = e->request->repeat;
    run.notes[0] = note[0];
    run.notes[1] = note[1];
    return store_run(e, "shrunk", "shrunk.jsonl", e->shrunk_seed, &run);
}

/* ---- shrinking ---- */

static int shrink_tape(struct examination *e, uint64_t seed, uint64_t index, const struct tc_tape *tape,
                       struct tc_hunt_shrunk *out)
{
    return tc_hunt_shrink(e->trial, seed, index, tape, e->request->scenario, e->group->oracle, e->group->id, out,
                          e->err);
}

/* The strength of the adversary that the violation needs. 0: a faulty network. */
static uint32_t rank_cause(const struct tc_hunt_shrunk *shrunk)
{
    static const uint32_t ranks[] = {
        [TC_HUNT_NETWORK] = 0, [TC_HUNT_FORGED] = 1, [TC_HUNT_TRAITOR] = 2, [TC_HUNT_OUTSIDE] = 3};
    return ranks[shrunk->cause];
}

/* Shrinks the spare tape, of another run with the same violation. If that run needs a weaker adversary, or an equally
 * strong one and fewer decisions, it replaces *best: returns 1, else 0 or an error. */
static int replace_if_better(struct examination *e, uint64_t seed, uint64_t index, struct tc_hunt_shrunk *best)
{
    struct tc_hunt_shrunk other;
    struct tc_tape *const tape = e->tape;
    const int status = shrink_tape(e, seed, index, e->spare, &other);
    const bool is_better = status == 0 && other.fails &&
                           (rank_cause(&other) < rank_cause(best) ||
                            (rank_cause(&other) == rank_cause(best) && other.result.kept < best->result.kept));
    if (!is_better) {
        free(other.left_out);
        return status;
    }
    free(best->left_out);
    *best = other;
    e->shrunk_seed = seed;
    e->shrunk_index = index;
    e->tape = e->spare;
    e->spare = tape;
    return 1;
}

/* If the shrunk run needs a traitor but a run without one has the same violation, tries the latter, because it shows
 * that no traitor is needed. */
static int shrink_honest_run(struct examination *e, struct tc_hunt_shrunk *best)
{
    struct tc_trial_result result;
    const uint64_t index = tc_hunt_index(e->request, e->group->all.index);
    if (e->group->honest == 0 || best->cause == TC_HUNT_NETWORK)
        return 0;
    const int is_violated = repeat_run(e, e->honest_seed, index, e->spare, true, &result);
    if (is_violated <= 0 || e->spare->full)
        return is_violated < 0 ? is_violated : 0;
    const int better = replace_if_better(e, e->honest_seed, index, best);
    e->group->alone = better > 0;
    return better < 0 ? better : 0;
}

/* Injected messages can depend on so many earlier ones that few decisions can be removed. If more than TC_HUNT_READABLE
 * are left, tries the next runs of the same strategy, which may need fewer. */
static int shrink_other_runs(struct examination *e, struct tc_hunt_shrunk *best)
{
    uint64_t events = 0, run = e->group->all.index;
    uint32_t compared = 0;
    while (best->result.kept > TC_HUNT_READABLE && events < OTHERS_EVENTS && compared < OTHERS_MAX) {
        struct tc_trial_result result;
        run += e->request->strategy_count;
        const int ready = measure_actions(e, run);
        if (ready < 0)
            return ready;
        const int is_violated = repeat_run(e, tc_hunt_seed(e->request->seed, run), tc_hunt_index(e->request, run),
                                           e->spare, false, &result);
        if (is_violated < 0)
            return is_violated;
        events += result.stats.events + 1;
        if (!is_violated || e->spare->full)
            continue;
        compared++;
        /* An estimate of the shrinking, weighted so that one which reaches its limit is the last. */
        events += 3 * result.stats.events * best->result.tried;
        const int better =
            replace_if_better(e, tc_hunt_seed(e->request->seed, run), tc_hunt_index(e->request, run), best);
        if (better < 0)
            return better;
        if (better > 0) {
            e->group->shrunk_in = run;
            e->group->alone = false;
        }
    }
    return 0;
}

static int shrink_violation(struct examination *e)
{
    struct tc_hunt_group *g = e->group;
    struct tc_hunt_shrunk shrunk;
    g->shrunk_in = g->all.index;
    g->alone = false;
    e->shrunk_seed = tc_hunt_seed(e->request->seed, g->all.index);
    e->shrunk_index = tc_hunt_index(e->request, g->all.index);
    int status = shrink_tape(e, e->shrunk_seed, e->shrunk_index, e->tape, &shrunk);
    if (status == 0 && !shrunk.fails)
        status =
            tc_error_set(e->err, TC_EINTERNAL, "%s: the faults of run %" PRIu64 " alone do not repeat its violation",
                         e->dir, g->all.index);
    if (status == 0)
        status = shrink_honest_run(e, &shrunk);
    if (status == 0)
        status = shrink_other_runs(e, &shrunk);
    if (status == 0 || status == TC_EINTERRUPTED) {
        g->choices = e->tape->choice_count;
        g->kept = shrunk.result.kept;
        g->tried = shrunk.result.tried;
        g->minimal = shrunk.result.minimal;
        g->cause = shrunk.cause;
        g->traitors = shrunk.signed_for;
        snprintf(g->first_bad, sizeof g->first_bad, "%s", shrunk.first_bad);
        status = store_shrunk(e, &shrunk);
    }
    free(shrunk.left_out);
    return status;
}

static int examine_group(struct examination *e, bool brief)
{
    uint64_t hash;
    const int is_violated = repeat_seed(e, e->group->seed, e->tape, false, &hash);
    if (is_violated < 0)
        return is_violated;
    if (is_violated == 0)
        return tc_error_set(e->err, TC_EINTERNAL,
                            "run %" PRIu64 " (seed 0x%012" PRIx64
                            ") did not repeat: it was violated in the hunt, and now it is not",
                            e->group->all.index, e->group->seed);
    int status = e->group->stored ? 0 : store_full(e);
    e->group->stored |= status == 0;
    if (status == 0 && !brief)
        status = count_neighbours(e);
    if (status == 0 && !brief)
        status = confirm_run(e);
    if (status == 0 && !brief)
        status = shrink_violation(e);
    return status == TC_EINTERRUPTED ? 0 : status;
}

int tc_hunt_examine(const struct tc_hunt_request *request, struct tc_hunt_result *result, uint32_t at, bool brief,
                    struct tc_error *err)
{
    static struct examination e;
    char name[48];
    memset(&e, 0, sizeof e);
    e.request = request;
    e.result = result;
    e.group = &result->groups[at];
    e.strategy = tc_hunt_strategy(request, e.group->all.index);
    e.err = err;
    make_safe_name(e.group->rule[0] ? e.group->rule : e.group->oracle, name, sizeof name);
    if (!e.group->dir[0])
        snprintf(e.group->dir, sizeof e.group->dir, "found/%u-%s", at + 1, name);
    snprintf(e.dir, sizeof e.dir, "%s/%s", request->dir, e.group->dir);
    for (int i = 0; i < 2; i++)
        tc_tape_init(&e.tapes[i]);
    e.tape = &e.tapes[0];
    e.spare = &e.tapes[1];
    int status = tc_hunt_open_trial(request, e.strategy, &e.trial, err);
    if (status == 0)
        status = measure_actions(&e, e.group->all.index);
    if (status == 0)
        status = examine_group(&e, brief);
    tc_trial_free(e.trial);
    for (int i = 0; i < 2; i++)
        tc_tape_free(&e.tapes[i]);
    return status;
}
