/* The jobs of a worker. Each run is `turncoat run` with a file that is written for it. */
#define _GNU_SOURCE
#include "search.h"

#include "injectors/process/process.h"
#include "proxy/base/random.h"
#include "proxy/net/loop.h"
#include "reports/out.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HUNTED           "hunted" /* the attack's name in a hunt; some draws of the engine depend on it */
#define TRIES            3        /* runs that may show a finding, where a run does not repeat */
#define OTHER_SEEDS      4
#define HALVED_ABOVE     4 /* faults */
#define SHRINK_RUNS      80
#define SHRINK_MAX_NS    UINT64_C(240000000000)
#define SURVEY_DECISIONS 6
#define FIRST_SLOT_EVERY 8 /* runs of a strategy */
#define FIRST_SLOT_RUN   6 /* neither one of swarm's first runs, nor one of its sweep */
#define COMMENT_WIDTH    117

struct work {
    const struct tc_hunt_request *request;
    struct tc_job *job;
    char dir[700]; /* scratch */
    uint64_t began_ns;
};

static uint64_t get_seed(const struct work *w)
{
    return tc_hunt_seed(w->request->seed, w->job->index);
}

static bool has_schedules(const struct tc_hunt_request *request)
{
    return request->strategies[0] != NULL;
}

/* Makes the run, and sets the job's outcome or error. */
static void execute_run(struct work *w, struct tc_run_request *run, uint64_t seed)
{
    struct tc_job *job = w->job;
    struct tc_run_result result;
    memset(&job->outcome, 0, sizeof job->outcome);
    job->error = (struct tc_error){0};
    run->seed = seed;
    run->outcome = &job->outcome;
    run->silent = true;
    run->terminal = false;
    if (tc_run(run, &result, &job->error) < 0)
        job->outcome.is_finished = false;
    else if (result.exit_code > 3)
        job->error.code = result.exit_code == 64 ? TC_EUSAGE : result.exit_code == 69 ? TC_EUNREACHABLE : TC_EINTERNAL;
    if (job->outcome.is_finished)
        snprintf(job->error.text, sizeof job->error.text, "%s", job->error.code ? job->outcome.doubt : "");
    __atomic_store_n(&job->runs, job->runs + 1, __ATOMIC_RELAXED);
}

static void execute_lean(struct work *w, struct tc_run_request run, uint64_t seed)
{
    run.is_lean = true;
    run.header = NULL;
    execute_run(w, &run, seed);
}

/* The entries of a schedule beside its faults. */
static void add_entries(const struct tc_hunt_request *request, int32_t before_ds, struct tc_buf *entries)
{
    const uint64_t decisions = before_ds >= 0 ? request->header.decisions_max : SURVEY_DECISIONS;
    if (before_ds >= 0)
        tc_buf_format(entries, "  phases  = { before = %g },\n", before_ds / 10.0);
    if (decisions > 0)
        tc_buf_format(entries, "  decisions = %" PRIu64 ",\n", decisions);
}

/* Before its first decision a program runs other code, and a twin needs no durable state. A slowdown cannot be measured
 * then. */
static bool attacks_first_slot(const struct tc_hunt_request *request, uint64_t index)
{
    const struct tc_adversary_class *strategy = request->strategies[tc_hunt_strategy(request, index)];
    return request->run->world->has_processes && strategy && strcmp(strategy->name, "performance") != 0 &&
           index / request->strategy_count % FIRST_SLOT_EVERY == FIRST_SLOT_RUN;
}

/* Tenths of a second before the attack; -1 for a run that is as the first survey. */
static int32_t get_before_ds(const struct tc_hunt_request *request, const struct tc_job *job,
                             const struct tc_schedule *faults)
{
    const bool is_unprovoked = !faults->text[0] && job->finding.is_unprovoked;
    if (job->start.may_be_first && attacks_first_slot(request, job->index) && !is_unprovoked)
        return 0;
    if (job->start.before_ds == 0 || (!faults->text[0] && job->kind != TC_JOB_RUN && job->kind != TC_JOB_SURVEY))
        return -1;
    return (int32_t)job->start.before_ds;
}

/* Runs these faults, with the further entries of a schedule; or the scenario's own attack. */
static void run_faults(struct work *w, const struct tc_schedule *faults, const char *further, uint64_t seed)
{
    static struct tc_hunt_run prepared; /* for all runs of this worker: the path of the file stays the same */
    static int32_t prepared_ds = INT32_MIN;
    const struct tc_hunt_request *request = w->request;
    const int32_t before_ds = get_before_ds(request, w->job, faults);
    struct tc_buf entries = {0}, text = {0};
    char path[sizeof w->dir + 16];
    snprintf(path, sizeof path, "%s/attack.lua", w->dir);
    add_entries(request, before_ds, &entries);
    tc_buf_add(&entries, further);
    tc_schedule_write(faults, HUNTED, "A run of a hunt.", tc_buf_get(&entries), &text);
    int status = tc_out_file(w->dir, "attack.lua", &text, &w->job->error);
    tc_buf_free(&entries);
    tc_buf_free(&text);
    if (status == 0 && prepared_ds != before_ds)
        status = request->prepare(has_schedules(request) ? path : NULL, request->run->world, &prepared, &w->job->error);
    prepared_ds = status == 0 ? before_ds : INT32_MIN;
    w->job->outcome.is_finished = false;
    if (status == 0)
        execute_lean(w, prepared.run, seed);
}

static void draw_run(struct work *w)
{
    const struct tc_hunt_request *request = w->request;
    const struct tc_adversary_class *strategy = request->strategies[tc_hunt_strategy(request, w->job->index)];
    char draw[sizeof w->job->sent + 192];
    snprintf(draw, sizeof draw,
             "  draw = { strategy = \"%s\", seed = %" PRIu64 ", run = %" PRIu64 ", sent = { %s} },\n",
             strategy ? strategy->name : "", get_seed(w), w->job->index / request->strategy_count, w->job->sent);
    run_faults(w, &w->job->faults, draw, get_seed(w));
}

static void survey_run(struct work *w)
{
    char draw[sizeof w->job->sent + 64] = "  draw = {},\n";
    if (w->job->setting > 0)
        snprintf(draw, sizeof draw, "  draw = { setting = %u, sent = { %s} },\n", w->job->setting, w->job->sent);
    run_faults(w, &w->job->faults, draw, get_seed(w));
}

/* The job's finding in its last run; NULL: it is not there. The circumstances may differ. */
static const struct tc_outcome_finding *find_again(struct tc_job *job)
{
    const struct tc_outcome_finding *found = tc_hunt_find_again(&job->outcome, &job->finding);
    job->hits += found != NULL;
    return found;
}

/* ---- shrinking ---- */

static bool is_known(const struct tc_job *job)
{
    for (uint32_t i = 0; i < job->known_count; i++)
        if (strcmp(job->known[i], job->finding.rule) == 0)
            return true;
    return false;
}

static bool can_go_on(const struct work *w)
{
    return !tc_hunt_interrupted() && !is_known(w->job) && w->job->runs < SHRINK_RUNS &&
           tc_loop_clock_ns() - w->began_ns < SHRINK_MAX_NS;
}

/* If a run with these faults has the finding, they become the job's. */
static bool try_faults(struct work *w, const struct tc_schedule *faults, uint32_t tries)
{
    struct tc_job *job = w->job;
    for (; tries > 0 && can_go_on(w); tries--) {
        run_faults(w, faults, "", get_seed(w));
        const struct tc_outcome_finding *found = find_again(job);
        if (!found)
            continue;
        job->finding = *found;
        job->faults = *faults;
        job->traitors = job->outcome.traitors;
        return true;
    }
    return false;
}

/* Most findings of a long schedule need one fault. So it is halved while one half suffices. */
static void remove_halves(struct work *w, uint32_t tries)
{
    for (uint32_t count; (count = tc_schedule_count(&w->job->faults)) > HALVED_ABOVE;) {
        struct tc_schedule first = w->job->faults, second = first;
        for (uint32_t i = 0; i < count; i++)
            tc_schedule_remove(i < count / 2 ? &second : &first, i < count / 2 ? 0 : count / 2);
        if (!try_faults(w, &first, tries) && !try_faults(w, &second, tries))
            return;
    }
}

static void remove_faults(struct work *w, uint32_t tries)
{
    struct tc_schedule fewer = w->job->faults;
    if (tc_schedule_remove_traitors(&fewer) && tc_schedule_count(&fewer) > 0)
        (void)try_faults(w, &fewer, tries);
    remove_halves(w, tries);
    /* Goes round from the last fault on, until none of those that are left can be removed. */
    uint32_t count = tc_schedule_count(&w->job->faults), at = 0;
    for (uint32_t needed = 0; needed < count && can_go_on(w);) {
        at = (at + count - 1) % count;
        fewer = w->job->faults;
        tc_schedule_remove(&fewer, at);
        const bool is_removed = try_faults(w, &fewer, tries);
        needed = is_removed ? 0 : needed + 1;
        count -= is_removed;
    }
    w->job->is_minimal = can_go_on(w);
}

/* A fault without these keys is easier to read, and depends less on the timing of one run. */
static void remove_keys(struct work *w, uint32_t tries)
{
    static const char *const keys[] = {"wait", "share", "count", "slots", "at"};
    for (uint32_t at = 0; at < tc_schedule_count(&w->job->faults); at++) {
        struct tc_schedule simpler = w->job->faults;
        if (tc_schedule_blame_link(&simpler, at))
            (void)try_faults(w, &simpler, tries);
        for (size_t k = 0; k < sizeof keys / sizeof *keys; k++) {
            simpler = w->job->faults;
            if (tc_schedule_remove_key(&simpler, at, keys[k]))
                (void)try_faults(w, &simpler, tries);
        }
    }
}

/* Two seeds are enough if both have the finding. */
static bool needs_other_seed(const struct tc_job *job)
{
    return job->others_of < OTHER_SEEDS && (job->others_of < 2 || job->others < job->others_of) &&
           !tc_hunt_interrupted();
}

static void shrink_run(struct work *w)
{
    struct tc_job *job = w->job;
    const struct tc_schedule whole = job->faults;
    const bool can_repeat = w->request->run->world->can_repeat;
    if (job->finding.is_unprovoked && try_faults(w, &(struct tc_schedule){""}, 1)) {
        job->is_repeated = job->is_minimal = true;
        return;
    }
    job->is_repeated = (strcmp(job->effective.text, whole.text) != 0 && try_faults(w, &job->effective, 1)) ||
                       try_faults(w, &whole, TRIES);
    if (!job->is_repeated)
        return;
    remove_faults(w, can_repeat ? 1 : TRIES - 1);
    if (can_repeat)
        remove_keys(w, 1);
    if (is_known(job))
        return;
    for (; can_repeat && needs_other_seed(job); job->others_of++) {
        run_faults(w, &job->faults, "", get_seed(w) + 1 + job->others_of);
        job->others += find_again(job) != NULL;
    }
}

/* ---- the files of a finding ---- */

static int prepare_stored(const struct tc_hunt_request *request, const struct tc_job *job, const struct tc_world *world,
                          struct tc_hunt_run *out, struct tc_error *err)
{
    char path[sizeof job->dir + 16];
    snprintf(path, sizeof path, "%s/attack.lua", job->dir);
    return request->prepare(has_schedules(request) ? path : NULL, world, out, err);
}

/* Breaks the lines at spaces. */
static void add_comment(struct tc_buf *out, const char *text)
{
    while (*text) {
        size_t len = strnlen(text, COMMENT_WIDTH);
        while (text[len] && len > 0 && text[len] != ' ')
            len--;
        len = len ? len : strcspn(text, " ");
        tc_buf_add(out, "-- ");
        tc_buf_escape_bytes(out, TC_ESCAPE_TERMINAL, text, len);
        tc_buf_add(out, "\n");
        text += len + strspn(text + len, " ");
    }
}

int tc_job_write_attack(const struct tc_hunt_request *request, struct tc_job *job, bool is_named, struct tc_error *err)
{
    static struct tc_hunt_run prepared;
    struct tc_buf entries = {0}, text = {0};
    char summary[sizeof job->finding.rule + 2 * TC_NAME_MAX + 64];
    const char *number = strrchr(job->dir, '/') + 1, *rule = job->finding.rule;
    snprintf(summary, sizeof summary, "A hunt found that these faults violate %s%s%s%s.", job->finding.oracle,
             *rule ? " (" : "", rule, *rule ? ")" : "");
    add_entries(request, get_before_ds(request, job, &job->faults), &entries);
    add_comment(&text, job->finding.text);
    tc_schedule_write(&job->faults, is_named ? strchr(number, '-') + 1 : HUNTED, summary, tc_buf_get(&entries), &text);
    tc_buf_free(&entries);
    int status = tc_out_path(job->dir, err);
    if (status == 0 && has_schedules(request))
        status = tc_out_file(job->dir, "attack.lua", &text, err);
    tc_buf_free(&text);
    if (status == 0)
        status = prepare_stored(request, job, request->run->world, &prepared, err);
    prepared.run.seed = tc_hunt_seed(request->seed, job->index);
    if (status == 0)
        tc_run_repeat(&prepared.run, job->command, sizeof job->command);
    return status;
}

/* Makes the run with the directory `name` below the job's, and copies its decisions to `file` beside that. */
static void execute_stored(struct work *w, struct tc_run_request run, const char *name, const char *file)
{
    struct tc_job *job = w->job;
    char dir[sizeof job->dir + 8], from[sizeof dir + 24], to[sizeof dir + 24];
    snprintf(dir, sizeof dir, "%s/%s", job->dir, name);
    snprintf(from, sizeof from, "%s/decisions.jsonl", dir);
    snprintf(to, sizeof to, "%s/%s", job->dir, file);
    tc_process_remove_directory(dir);
    run.dir = dir;
    run.command = job->command;
    run.repeats[0] = w->request->repeat;
    execute_run(w, &run, get_seed(w));
    job->stored++;
    if (run.world->can_repeat && job->outcome.is_finished)
        (void)tc_hunt_copy(from, to, &job->error);
    (void)find_again(job);
}

/* Shrinks the decisions that the scenario's own attack made in the stored run. */
static void store_recording(struct work *w, struct tc_run_request run)
{
    static struct tc_decisions decisions;
    static char repeat[TC_SHELL_LINE_MAX];
    struct tc_job *job = w->job;
    char path[sizeof job->dir + 24];
    snprintf(path, sizeof path, "%s/decisions.jsonl", job->dir);
    int status = tc_decisions_read(path, &decisions, &job->error);
    snprintf(decisions.header.strategy, sizeof decisions.header.strategy, TC_HUNT_RECORDED);
    snprintf(path, sizeof path, "%s/shrunk.jsonl", job->dir);
    tc_shell_line(repeat, sizeof repeat, "replay", path);
    run.seed = get_seed(w);
    run.header = &decisions.header;
    run.replay = &decisions.tape;
    run.added_ns = decisions.end.added_ns;
    run.repeat = repeat;
    if (status == 0)
        status = tc_hunt_shrink_recording(&run, &job->finding, &job->runs, &job->shrunk, &job->error);
    run.left_out = job->shrunk.left_out;
    if (status == 0 && job->shrunk.fails) {
        job->choices = decisions.tape.choice_count;
        execute_stored(w, run, "shrunk", "shrunk.jsonl");
    }
    free(job->shrunk.left_out);
    job->shrunk.left_out = NULL;
    tc_decisions_free(&decisions);
}

/* A schedule gets the finding's name, unless that changes the run so that the finding is gone. */
static void store_run(struct work *w)
{
    static struct tc_hunt_run prepared;
    const struct tc_hunt_request *request = w->request;
    struct tc_job *job = w->job;
    const bool can_repeat = request->run->world->can_repeat, is_recorded = can_repeat && !has_schedules(request);
    while (job->stored < TRIES && job->hits == 0 && !tc_hunt_interrupted()) {
        if (tc_job_write_attack(request, job, job->stored == 0 || !can_repeat, &job->error) < 0 ||
            prepare_stored(request, job, request->run->world, &prepared, &job->error) < 0)
            return;
        execute_stored(w, prepared.run, is_recorded ? "full" : "shrunk",
                       is_recorded ? "decisions.jsonl" : "shrunk.jsonl");
    }
    if (is_recorded && job->hits > 0)
        store_recording(w, prepared.run);
}

static void run_live(struct work *w)
{
    static struct tc_hunt_run prepared;
    if (prepare_stored(w->request, w->job, TC_WORLD(live), &prepared, &w->job->error) < 0)
        return;
    execute_lean(w, prepared.run, get_seed(w));
    (void)find_again(w->job);
}

void tc_job_do(const struct tc_hunt_request *request, uint32_t worker, struct tc_job *job)
{
    struct work w = {.request = request, .job = job, .began_ns = tc_loop_clock_ns()};
    snprintf(w.dir, sizeof w.dir, "%s/" TC_HUNT_SCRATCH "/%03u", request->dir, worker);
    if (tc_out_path(w.dir, &job->error) < 0)
        return;
    switch (job->kind) {
    case TC_JOB_SURVEY:
        survey_run(&w);
        break;
    case TC_JOB_RUN:
        draw_run(&w);
        break;
    case TC_JOB_SHRINK:
        shrink_run(&w);
        break;
    case TC_JOB_STORE:
        store_run(&w);
        break;
    case TC_JOB_LIVE:
        run_live(&w);
        break;
    }
    job->took_ns = tc_loop_clock_ns() - w.began_ns;
}
