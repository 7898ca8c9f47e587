/* The jobs of the search by schedules. The attack of each run is a file that is written for it.
 *
 * Run 0 has no faults, and shows how fast the cluster decides. The default strategy adds three surveys. Their
 * findings count for run 0. A run ends when the cluster has recovered from its last fault, and leaves files only if
 * it has a finding. A virtual run is interrupted without a verdict if it takes 30 times as long as the first run,
 * and more than 30 real seconds. The summary shows the faults of the first such run.
 *
 * Every eighth run begins before the first decision, unless the strategy is performance or the cluster starts so
 * slowly that this would look like a halt. Such a run can find a halt only if work is known to be pending, from
 * described requests or from decides = "always". */
#define _GNU_SOURCE
#include "schedule_run.h"
#include "schedule_search.h"

#include "injectors/process/process.h"
#include "proxy/jobs/pool.h"
#include "proxy/net/loop.h"
#include "reports/out.h"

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
#define DECISECOND_NS    UINT64_C(100000000)
#define COMMENT_WIDTH    117

struct work {
    const struct tc_hunt_request *request;
    struct tc_schedule_job *job;
    json_t *faults;                                /* of the job; shrinking replaces them */
    char dir[700];                                 /* scratch */
    char summary[TC_CAUSE_MAX + TC_NAME_MAX + 64]; /* of the attack that is stored */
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
static void execute_run(struct work *w, struct tc_run_request *run)
{
    struct tc_schedule_job *job = w->job;
    struct tc_run_result result;
    memset(&job->outcome, 0, sizeof job->outcome);
    job->error = (struct tc_error){0};
    run->outcome = &job->outcome;
    run->extend = tc_jobs_extend;
    run->job = job;
    run->silent = true;
    run->terminal = false;
    if (tc_run(run, &result, &job->error) < 0)
        job->outcome.is_finished = false;
    else if (result.exit_code > 3)
        job->error.code = result.exit_code == 64 ? TC_EUSAGE : result.exit_code == 69 ? TC_EUNREACHABLE : TC_EINTERNAL;
    if (job->outcome.is_finished)
        snprintf(job->error.text, sizeof job->error.text, "%s", job->error.code ? job->outcome.doubt : "");
    job->runs++;
    tc_jobs_beat(job);
}

static void execute_lean(struct work *w, struct tc_run_request run)
{
    run.is_lean = true;
    run.header = NULL;
    execute_run(w, &run);
}

/* Before its first decision a program runs other code, and a twin needs no durable state. A slowdown cannot be measured
 * then. */
static bool attacks_first_slot(const struct tc_hunt_request *request, uint64_t index)
{
    const struct tc_adversary_class *strategy = request->strategies[tc_hunt_strategy(request, index)];
    return request->run->world->has_processes && strategy && strcmp(strategy->name, "performance") != 0 &&
           index / request->strategy_count % FIRST_SLOT_EVERY == FIRST_SLOT_RUN;
}

/* The file of a run with these faults. Without `has_before` the run is like the first survey. */
static struct tc_schedule_file plan_file(const struct work *w, const json_t *faults)
{
    const struct tc_schedule_job *job = w->job;
    const bool has_faults = tc_schedule_count(faults) > 0,
               is_drawn = job->kind == TC_JOB_RUN || job->kind == TC_JOB_SURVEY;
    const bool is_unprovoked = !has_faults && job->finding.is_unprovoked;
    struct tc_schedule_file file = {.name = HUNTED, .summary = "A run of a hunt.", .faults = faults};
    if (job->start.may_be_first && attacks_first_slot(w->request, job->index) && !is_unprovoked) {
        file.has_before = true;
    } else if (job->start.before_ds > 0 && (has_faults || is_drawn)) {
        file.has_before = true;
        file.before_ds = job->start.before_ds;
    }
    file.decisions = file.has_before ? w->request->header.decisions_max : SURVEY_DECISIONS;
    return file;
}

/* Fills in the run of `file`, which is attack.lua of `dir`; or of the scenario's own attack. */
static int request_run(const struct work *w, const char *dir, const struct tc_schedule_file *file,
                       struct tc_run_request *out)
{
    char path[sizeof w->job->dir + 16];
    snprintf(path, sizeof path, "%s/attack.lua", dir);
    const struct tc_hunt_order order = {.world = w->job->kind == TC_JOB_LIVE ? TC_WORLD(live) : w->request->run->world,
                                        .seed = get_seed(w),
                                        .attack = has_schedules(w->request) ? path : NULL,
                                        .name = file->name,
                                        .summary = file->summary,
                                        .before_ns = file->has_before ? file->before_ds * DECISECOND_NS : TC_NEVER_NS};
    return tc_hunt_run_request(w->request->prepared, &order, out, &w->job->error);
}

/* Runs these faults, or those that `draw` makes of them unless it is NULL; or the scenario's own attack. */
static void run_faults(struct work *w, const json_t *faults, const json_t *draw, uint64_t seed)
{
    struct tc_schedule_file file = plan_file(w, faults);
    struct tc_run_request run;
    struct tc_buf text = {0};
    file.draw = draw;
    tc_schedule_write(&file, &text);
    const int status = tc_out_file(w->dir, "attack.lua", &text, &w->job->error);
    tc_buf_free(&text);
    w->job->outcome.is_finished = false;
    if (status < 0 || request_run(w, w->dir, &file, &run) < 0)
        return;
    run.seed = seed;
    execute_lean(w, run);
}

/* The argument of lua/hunt/strategies.lua; NULL if there is no memory. */
static json_t *make_draw(const struct work *w)
{
    const struct tc_schedule_job *job = w->job;
    const struct tc_adversary_class *strategy = w->request->strategies[tc_hunt_strategy(w->request, job->index)];
    if (job->kind == TC_JOB_RUN && strategy)
        return json_pack("{s:s, s:I, s:I, s:o}", "strategy", strategy->name, "seed", (json_int_t)get_seed(w), "run",
                         (json_int_t)(job->index / w->request->strategy_count), "sent", tc_packed_get(&job->sent));
    if (job->setting > 0)
        return json_pack("{s:i, s:o}", "setting", (int)job->setting, "sent", tc_packed_get(&job->sent));
    return json_object();
}

static void draw_run(struct work *w)
{
    json_t *draw = make_draw(w);
    if (draw)
        run_faults(w, w->faults, draw, get_seed(w));
    else
        tc_error_set(&w->job->error, TC_EMEMORY, "no memory for a job");
    json_decref(draw);
}

/* The job's finding in its last run; NULL: it is not there. The circumstances may differ. */
static const struct tc_outcome_finding *find_again(struct tc_schedule_job *job)
{
    const struct tc_outcome_finding *found = tc_hunt_find_again(&job->outcome, &job->finding);
    job->hits += found != NULL;
    return found;
}

/* ---- shrinking ---- */

static bool is_known(const struct tc_schedule_job *job)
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

/* If a run with these faults has the finding, they become the job's. Takes over the reference; NULL is not tried. */
static bool try_faults(struct work *w, json_t *faults, uint32_t tries)
{
    struct tc_schedule_job *job = w->job;
    for (; faults && tries > 0 && can_go_on(w); tries--) {
        run_faults(w, faults, NULL, get_seed(w));
        const struct tc_outcome_finding *found = find_again(job);
        if (!found)
            continue;
        job->finding = *found;
        job->traitors = job->outcome.traitors;
        json_decref(w->faults);
        w->faults = faults;
        return true;
    }
    json_decref(faults);
    return false;
}

/* Most findings of a long schedule need one fault. So it is halved while one half suffices. */
static void remove_halves(struct work *w, uint32_t tries)
{
    for (uint32_t count; (count = tc_schedule_count(w->faults)) > HALVED_ABOVE;)
        if (!try_faults(w, tc_schedule_without(w->faults, count / 2, count), tries) &&
            !try_faults(w, tc_schedule_without(w->faults, 0, count / 2), tries))
            return;
}

static void remove_faults(struct work *w, uint32_t tries)
{
    json_t *honest = tc_schedule_without_traitors(w->faults);
    if (tc_schedule_count(honest) > 0)
        (void)try_faults(w, honest, tries);
    else
        json_decref(honest);
    remove_halves(w, tries);
    /* Goes round from the last fault on, until none of those that are left can be removed. */
    uint32_t count = tc_schedule_count(w->faults), at = 0;
    for (uint32_t needed = 0; needed < count && can_go_on(w);) {
        at = (at + count - 1) % count;
        const bool is_removed = try_faults(w, tc_schedule_without(w->faults, at, at + 1), tries);
        needed = is_removed ? 0 : needed + 1;
        count -= is_removed;
    }
    w->job->is_minimal = can_go_on(w);
}

/* A fault without these keys is easier to read, and depends less on the timing of one run. */
static void remove_keys(struct work *w, uint32_t tries)
{
    static const char *const keys[] = {"wait", "share", "count", "slots", "at"};
    for (uint32_t at = 0; at < tc_schedule_count(w->faults); at++) {
        (void)try_faults(w, tc_schedule_blame_link(w->faults, at), tries);
        for (size_t k = 0; k < sizeof keys / sizeof *keys; k++)
            (void)try_faults(w, tc_schedule_without_key(w->faults, at, keys[k]), tries);
    }
}

/* Tries the faults that had an effect, and then all. */
static bool repeat_finding(struct work *w)
{
    json_t *effective = tc_packed_get(&w->job->effective);
    if (json_equal(effective, w->faults))
        json_decref(effective);
    else if (try_faults(w, effective, 1))
        return true;
    return try_faults(w, json_incref(w->faults), TRIES);
}

/* Two seeds are enough if both have the finding. */
static bool needs_other_seed(const struct tc_schedule_job *job)
{
    return job->others_of < OTHER_SEEDS && (job->others_of < 2 || job->others < job->others_of) &&
           !tc_hunt_interrupted();
}

static void shrink_run(struct work *w)
{
    struct tc_schedule_job *job = w->job;
    const bool can_repeat = w->request->run->world->can_repeat;
    if (job->finding.is_unprovoked && try_faults(w, json_array(), 1)) {
        job->is_repeated = job->is_minimal = true;
        return;
    }
    job->is_repeated = repeat_finding(w);
    if (!job->is_repeated)
        return;
    remove_faults(w, can_repeat ? 1 : TRIES - 1);
    if (can_repeat)
        remove_keys(w, 1);
    if (is_known(job))
        return;
    for (; can_repeat && needs_other_seed(job); job->others_of++) {
        run_faults(w, w->faults, NULL, get_seed(w) + 1 + job->others_of);
        job->others += find_again(job) != NULL;
    }
}

/* ---- the files of a finding ---- */

/* The file that is stored. Its name is that of the finding's directory, without the number. */
static struct tc_schedule_file plan_stored_file(struct work *w, bool is_named)
{
    const struct tc_outcome_finding *finding = &w->job->finding;
    const char *dash = strchr(strrchr(w->job->dir, '/'), '-'), *rule = finding->rule;
    struct tc_schedule_file file = plan_file(w, w->faults);
    snprintf(w->summary, sizeof w->summary, "A hunt found that these faults violate %s%s%s%s.", finding->oracle,
             *rule ? " (" : "", rule, *rule ? ")" : "");
    file.summary = w->summary;
    if (is_named && dash)
        file.name = dash + 1;
    return file;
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

/* Writes attack.lua and the job's command, and fills in their run. */
static int write_attack(struct work *w, bool is_named, struct tc_run_request *run)
{
    struct tc_schedule_job *job = w->job;
    const struct tc_schedule_file file = plan_stored_file(w, is_named);
    struct tc_buf text = {0};
    add_comment(&text, job->finding.text);
    tc_schedule_write(&file, &text);
    int status = tc_out_path(job->dir, &job->error);
    if (status == 0 && has_schedules(w->request))
        status = tc_out_file(job->dir, "attack.lua", &text, &job->error);
    tc_buf_free(&text);
    if (status == 0)
        status = request_run(w, job->dir, &file, run);
    if (status == 0)
        tc_run_repeat(run, job->command, sizeof job->command);
    return status;
}

/* Makes the run with the directory `name` below the job's, and copies its decisions to `file` beside that. */
static void execute_stored(struct work *w, struct tc_run_request run, const char *name, const char *file)
{
    struct tc_schedule_job *job = w->job;
    char dir[sizeof job->dir + 8], from[sizeof dir + 24], to[sizeof dir + 24];
    snprintf(dir, sizeof dir, "%s/%s", job->dir, name);
    snprintf(from, sizeof from, "%s/decisions.jsonl", dir);
    snprintf(to, sizeof to, "%s/%s", job->dir, file);
    tc_process_remove_directory(dir);
    run.dir = dir;
    run.command = job->command;
    run.repeats[0] = w->request->repeat;
    execute_run(w, &run);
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
    struct tc_schedule_job *job = w->job;
    char path[sizeof job->dir + 24];
    snprintf(path, sizeof path, "%s/decisions.jsonl", job->dir);
    int status = tc_decisions_read(path, &decisions, &job->error);
    snprintf(decisions.header.strategy, sizeof decisions.header.strategy, TC_HUNT_RECORDED);
    snprintf(path, sizeof path, "%s/shrunk.jsonl", job->dir);
    tc_shell_line(repeat, sizeof repeat, "replay", path);
    run.header = &decisions.header;
    run.replay = &decisions.tape;
    run.added_ns = decisions.end.added_ns;
    run.repeat = repeat;
    if (status == 0)
        status = tc_hunt_shrink_recording(&run, &job->finding, job, &job->shrunk, &job->error);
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
    struct tc_run_request run = {0};
    const struct tc_hunt_request *request = w->request;
    struct tc_schedule_job *job = w->job;
    const bool can_repeat = request->run->world->can_repeat, is_recorded = can_repeat && !has_schedules(request);
    while (job->stored < TRIES && job->hits == 0 && !tc_hunt_interrupted()) {
        if (write_attack(w, job->stored == 0 || !can_repeat, &run) != 0)
            return;
        execute_stored(w, run, is_recorded ? "full" : "shrunk", is_recorded ? "decisions.jsonl" : "shrunk.jsonl");
    }
    if (is_recorded && job->hits > 0)
        store_recording(w, run);
}

static void run_live(struct work *w)
{
    struct tc_schedule_file file = plan_stored_file(w, true);
    struct tc_run_request run;
    file.has_before = false; /* it is read from the file, which was planned for a run with another number */
    if (request_run(w, w->job->dir, &file, &run) < 0)
        return;
    execute_lean(w, run);
    (void)find_again(w->job);
}

/* ---- jobs ---- */

/* False: there is no memory, and the job has that error. */
static bool begin_work(const struct tc_hunt *hunt, struct tc_schedule_job *job, struct work *w)
{
    *w = (struct work){
        .request = hunt->request, .job = job, .faults = tc_packed_get(&job->faults), .began_ns = tc_loop_clock_ns()};
    if (!w->faults)
        tc_error_set(&job->error, TC_EMEMORY, "no memory for a job");
    return w->faults != NULL;
}

static void do_work(struct work *w)
{
    struct tc_schedule_job *job = w->job;
    switch (job->kind) {
    case TC_JOB_SURVEY:
    case TC_JOB_RUN:
        draw_run(w);
        break;
    case TC_JOB_SHRINK:
        shrink_run(w);
        if (tc_packed_set(&job->faults, w->faults, &job->error) < 0)
            job->is_repeated = false;
        break;
    case TC_JOB_STORE:
        store_run(w);
        break;
    case TC_JOB_LIVE:
        run_live(w);
        break;
    }
}

void tc_schedule_job_do(struct tc_hunt *hunt, uint32_t worker, void *shared)
{
    struct tc_schedule_job *job = shared;
    struct work w;
    if (job->error.code || !begin_work(hunt, job, &w))
        return;
    snprintf(w.dir, sizeof w.dir, "%s/" TC_HUNT_SCRATCH "/%03u", hunt->request->dir, worker);
    if (tc_out_path(w.dir, &job->error) == 0)
        do_work(&w);
    json_decref(w.faults);
    job->took_ns = tc_loop_clock_ns() - w.began_ns;
}

void tc_schedule_job_write_attack(struct tc_hunt *hunt, struct tc_schedule_job *job)
{
    struct tc_run_request run;
    struct work w;
    if (job->error.code || !begin_work(hunt, job, &w))
        return;
    (void)write_attack(&w, true, &run);
    json_decref(w.faults);
}
