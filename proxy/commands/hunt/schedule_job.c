/* The jobs of the search by schedules. The attack of each run is a file that is written for it.
 *
 * Run 0 has no faults, and shows how fast the cluster decides. The default strategy adds four surveys. Their
 * findings count for run 0. A run ends when the cluster has recovered from its last fault, and leaves files only if
 * it has a finding. A virtual run is interrupted without a verdict if it takes 30 times as long as the first run,
 * and more than 30 real seconds. The summary shows the faults of the first such run.
 *
 * Every eighth run begins before the first decision, or every 32nd where runs share lives, unless the strategy is
 * performance or the cluster starts so slowly that this would look like a halt. Such a run can find a halt only if work
 * is known to be pending, from described requests or from decides = "always". */
#include "schedule_job.h"
#include "schedule_request.h"

#include "proxy/base/net/loop.h"
#include "proxy/commands/jobs/pool.h"
#include "proxy/run/repeat.h"
#include "reports/findings/known.h"
#include "reports/out.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HUNTED           "hunted" /* the attack's name in a hunt; some draws of the engine depend on it */
#define SURVEY_DECISIONS 6
#define FIRST_SLOT_EVERY 8 /* runs of a strategy */
#define BRIEF_BEFORE_DS  1
#define FIRST_SLOT_RUN   6 /* neither one of swarm's first runs, nor one of its sweep */
#define DECISECOND_NS    UINT64_C(100000000)
#define COMMENT_WIDTH    117

static uint64_t get_seed(const struct tc_job_work *w)
{
    return tc_hunt_seed(w->request->seed, w->job->seeded_by);
}

static bool has_schedules(const struct tc_hunt_request *request)
{
    return request->strategies[0] != NULL;
}

/* Makes the run, and sets the job's outcome or error. */
static void execute_run(struct tc_job_work *w, struct tc_run_request *run)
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

static void execute_lean(struct tc_job_work *w, struct tc_run_request run)
{
    run.is_lean = true;
    run.header = NULL;
    execute_run(w, &run);
}

bool tc_schedule_has_lives(const struct tc_hunt_request *request)
{
    const struct tc_world *world = request->run->world;
    return world->has_processes && world->can_repeat && has_schedules(request);
}

/* A slowdown is measured against the phase before the attack. */
static bool measures_slowdown(const struct tc_hunt_request *request, uint64_t index)
{
    const struct tc_adversary_class *strategy = request->strategies[tc_hunt_strategy(request, index)];
    return strategy && strcmp(strategy->name, "performance") == 0;
}

/* Before its first decision a program runs other code, and a twin needs no durable state. */
static bool attacks_first_slot(const struct tc_hunt_request *request, const struct tc_job_start *start, uint64_t index)
{
    const uint64_t period = tc_schedule_has_lives(request) ? TC_QUEUE_BLOCK_MAX : FIRST_SLOT_EVERY;
    return start->may_be_first && request->run->world->has_processes && has_schedules(request) &&
           !measures_slowdown(request, index) && index / request->strategy_count % period == FIRST_SLOT_RUN;
}

bool tc_schedule_shares_life(const struct tc_hunt_request *request, const struct tc_job_start *start, uint64_t index)
{
    return tc_schedule_has_lives(request) && !measures_slowdown(request, index) &&
           !attacks_first_slot(request, start, index);
}

/* The file of a run with these faults. Without `has_before` the run is like the first survey. */
static struct tc_schedule_file plan_file(const struct tc_job_work *w, const json_t *faults)
{
    const struct tc_schedule_job *job = w->job;
    const bool has_faults = tc_schedule_count(faults) > 0,
               is_drawn = job->kind == TC_JOB_RUN || job->kind == TC_JOB_SURVEY;
    const bool is_unprovoked = !has_faults && job->finding.is_unprovoked;
    struct tc_schedule_file file = {.name = HUNTED, .summary = "A run of a hunt.", .faults = faults};
    if (attacks_first_slot(w->request, &job->start, job->seeded_by) && !is_unprovoked) {
        file.has_before = true;
    } else if (job->start.before_ds > 0 && (has_faults || is_drawn)) {
        file.has_before = true;
        file.pace_ms = measures_slowdown(w->request, job->seeded_by) ? 0 : job->start.pace_ms;
        file.before_ds = file.pace_ms > 0 ? BRIEF_BEFORE_DS : job->start.before_ds;
    }
    file.is_brief =
        tc_schedule_has_lives(w->request) && !(file.has_before && measures_slowdown(w->request, job->seeded_by));
    file.decisions = file.has_before ? w->request->header.decisions_max : SURVEY_DECISIONS;
    return file;
}

/* Fills in the run of `file`, which is attack.lua of `dir`; or of the scenario's own attack. */
static int request_run(const struct tc_job_work *w, const char *dir, const struct tc_schedule_file *file,
                       struct tc_run_request *out)
{
    char path[sizeof w->job->dir + 16];
    snprintf(path, sizeof path, "%s/attack.lua", dir);
    struct tc_hunt_order order = {.world = w->job->kind == TC_JOB_LIVE ? TC_WORLD(live) : w->request->run->world,
                                  .seed = get_seed(w),
                                  .attack = has_schedules(w->request) ? path : NULL,
                                  .name = file->name,
                                  .summary = file->summary,
                                  .before_ns = file->has_before ? file->before_ds * DECISECOND_NS : TC_NEVER_NS};
    const json_t *first_run = json_array_get(json_object_get(file->draw, "runs"), 0);
    tc_schedule_get_setup(first_run ? json_object_get(first_run, "setup") : file->faults, &order.setup);
    return tc_hunt_run_request(w->request->prepared, &order, out, &w->job->error);
}

void tc_job_run_faults(struct tc_job_work *w, const json_t *faults, const json_t *draw, uint64_t seed)
{
    struct tc_schedule_file file = plan_file(w, faults);
    struct tc_run_request run;
    TC_AUTO(tc_buf) text = {0};
    file.draw = draw;
    tc_schedule_write(&file, &text);
    const int status = tc_out_file(w->dir, "attack.lua", &text, &w->job->error);
    w->job->outcome.is_finished = false;
    if (status < 0 || request_run(w, w->dir, &file, &run) < 0)
        return;
    run.seed = seed;
    if (w->job->kind == TC_JOB_RUN && draw)
        run.attacks_real_ns = w->job->limit_ns;
    execute_lean(w, run);
}

/* The argument of lua/hunt/life.lua; NULL if there is no memory. */
static json_t *make_draw(const struct tc_job_work *w)
{
    const struct tc_schedule_job *job = w->job;
    if (job->kind == TC_JOB_RUN)
        return json_pack("{s:I, s:o, s:o, s:o}", "seed", (json_int_t)tc_hunt_seed(w->request->seed, 0), "runs",
                         tc_packed_get(&job->drawn), "had", tc_packed_get(&job->pairs), "sent",
                         tc_packed_get(&job->sent));
    if (job->setting > 0)
        return json_pack("{s:i, s:o}", "setting", (int)job->setting, "sent", tc_packed_get(&job->sent));
    const struct tc_error *fixed = &w->request->prepared->fixed_powers;
    return json_pack("{s:s*}", "fixed_powers", fixed->code ? fixed->text : NULL);
}

static void draw_run(struct tc_job_work *w)
{
    json_auto_t *draw = make_draw(w);
    if (draw)
        tc_job_run_faults(w, w->faults, draw, get_seed(w));
    else
        tc_error_set(&w->job->error, TC_EMEMORY, "no memory for a job");
}

const struct tc_outcome_finding *tc_job_find_again(struct tc_schedule_job *job)
{
    const struct tc_outcome_finding *found = tc_hunt_find_again(&job->outcome, &job->finding);
    job->hits += found != NULL;
    return found;
}

/* ---- the files of a finding ---- */

/* The file that is stored. Its name is that of the finding's directory, without the number. */
static struct tc_schedule_file plan_stored_file(struct tc_job_work *w, bool is_named)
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

/* The types that a protocol file signs, if the faults have a traitor; else NULL. The attack names them, because
 * replicas would ignore its lies if the file lost a `sign`, and the run would pass. */
static json_t *list_signed_types(const struct tc_job_work *w)
{
    const struct tc_protocol *protocol = tc_protocol_find(w->request->scenario->cluster.protocol);
    bool has_traitor = false;
    for (uint32_t i = 0; i < tc_schedule_count(w->faults); i++)
        has_traitor |= json_object_get(json_array_get(w->faults, i), "by") != NULL;
    if (!has_traitor || !protocol || !protocol->has_partial_signatures)
        return NULL;
    json_t *names = json_array();
    for (size_t i = 0; i < protocol->row_count; i++)
        if (protocol->rows[i].is_signed)
            json_array_append_new(names, json_string(protocol->rows[i].name));
    return names;
}

/* A schedule without faults can never pass, and a finding before its start is an error. A run without an attack gives
 * both verdicts, so the job's command becomes one that is as long as the first survey. */
static void leave_out_attack(struct tc_schedule_job *job)
{
    char length[16];
    snprintf(length, sizeof length, "%ums", job->start.survey_ms);
    tc_shell_option(job->command, sizeof job->command, "attack", "none");
    if (job->start.survey_ms > 0)
        tc_shell_option(job->command, sizeof job->command, "during", length);
}

/* Writes attack.lua and the job's command, and fills in their run. */
static int write_attack(struct tc_job_work *w, bool is_named, struct tc_run_request *run)
{
    struct tc_schedule_job *job = w->job;
    struct tc_schedule_file file = plan_stored_file(w, is_named);
    json_t *signed_types = list_signed_types(w);
    file.signed_types = signed_types;
    TC_AUTO(tc_buf) text = {0};
    add_comment(&text, job->finding.text);
    tc_schedule_write(&file, &text);
    json_decref(signed_types);
    int status = tc_files_mark(job->dir, &job->error);
    if (status == 0 && has_schedules(w->request))
        status = tc_out_file(job->dir, "attack.lua", &text, &job->error);
    if (status == 0)
        status = request_run(w, job->dir, &file, run);
    if (status == 0) {
        char path[PATH_MAX];
        tc_run_repeat(run, job->command, sizeof job->command);
        if (has_schedules(w->request) && tc_schedule_count(w->faults) == 0)
            leave_out_attack(job);
        if (tc_known_path()) /* without it, the run may end at an earlier finding */
            tc_shell_option(job->command, sizeof job->command, "known", tc_repeat_resolve(tc_known_path(), path));
        tc_repeat_store_environment(run, job->dir, job->command, sizeof job->command);
    }
    return status;
}

/* Makes the run with the directory `name` below the job's, and copies its decisions to `file` beside that. */
static void execute_stored(struct tc_job_work *w, struct tc_run_request run, const char *name, const char *file)
{
    struct tc_schedule_job *job = w->job;
    char dir[sizeof job->dir + 8], from[sizeof dir + 24], to[sizeof dir + 24];
    snprintf(dir, sizeof dir, "%s/%s", job->dir, name);
    snprintf(from, sizeof from, "%s/decisions.jsonl", dir);
    snprintf(to, sizeof to, "%s/%s", job->dir, file);
    (void)tc_files_remove(dir, NULL);
    run.dir = dir;
    run.command = job->command;
    run.repeats[0] = w->request->repeat;
    execute_run(w, &run);
    job->stored++;
    if (!tc_job_find_again(job) && tc_hunt_interrupted()) { /* its report would not show the finding */
        (void)tc_files_remove(dir, NULL);
        (void)tc_files_remove(to, NULL);
    } else if (run.world->can_repeat && job->outcome.is_finished) {
        (void)tc_hunt_copy(from, to, &job->error);
    }
}

/* Shrinks the decisions that the scenario's own attack made in the stored run. */
static void store_recording(struct tc_job_work *w, struct tc_run_request run)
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
    run.lengths = &decisions.end;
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
static void store_run(struct tc_job_work *w)
{
    struct tc_run_request run = {0};
    const struct tc_hunt_request *request = w->request;
    struct tc_schedule_job *job = w->job;
    const bool can_repeat = request->run->world->can_repeat, is_recorded = can_repeat && !has_schedules(request);
    while (job->stored < TC_JOB_TRIES && job->hits == 0 && !tc_hunt_interrupted()) {
        if (write_attack(w, job->stored == 0 || !can_repeat, &run) != 0)
            return;
        execute_stored(w, run, is_recorded ? "full" : "shrunk", is_recorded ? "decisions.jsonl" : "shrunk.jsonl");
    }
    if (is_recorded && job->hits > 0)
        store_recording(w, run);
}

static void run_live(struct tc_job_work *w)
{
    struct tc_schedule_file file = plan_stored_file(w, true);
    struct tc_run_request run;
    file.has_before = false; /* it is read from the file, which was planned for a run with another number */
    if (request_run(w, w->job->dir, &file, &run) < 0)
        return;
    execute_lean(w, run);
    (void)tc_job_find_again(w->job);
}

/* ---- jobs ---- */

/* False: there is no memory, and the job has that error. */
static bool begin_work(const struct tc_hunt *hunt, struct tc_schedule_job *job, struct tc_job_work *w)
{
    *w = (struct tc_job_work){
        .request = hunt->request, .job = job, .faults = tc_packed_get(&job->faults), .began_ns = tc_loop_clock_ns()};
    if (!w->faults)
        tc_error_set(&job->error, TC_EMEMORY, "no memory for a job");
    return w->faults != NULL;
}

static void do_work(struct tc_job_work *w)
{
    struct tc_schedule_job *job = w->job;
    switch (job->kind) {
    case TC_JOB_SURVEY:
    case TC_JOB_RUN:
        draw_run(w);
        break;
    case TC_JOB_SHRINK:
        tc_job_shrink(w);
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
    struct tc_job_work w;
    if (job->error.code || !begin_work(hunt, job, &w))
        return;
    snprintf(w.dir, sizeof w.dir, "%s/" TC_HUNT_SCRATCH "/%03u", hunt->request->dir, worker);
    if (tc_files_mark(w.dir, &job->error) == 0)
        do_work(&w);
    json_decref(w.faults);
    job->took_ns = tc_loop_clock_ns() - w.began_ns;
}

void tc_schedule_job_write_attack(struct tc_hunt *hunt, struct tc_schedule_job *job)
{
    struct tc_run_request run;
    struct tc_job_work w;
    if (job->error.code || !begin_work(hunt, job, &w))
        return;
    (void)write_attack(&w, false, &run); /* no run has shown that the finding also comes under its own name */
    json_decref(w.faults);
}
