/* The parent process of every hunt: runs the jobs of a search on the pool, keeps the time, and saves the result.
 *
 * proxy/commands/cli/hunt.c chooses the search. On processes, what run N finds is independent of the jobs for up to 16
 * jobs. */
#include "parent.h"

#include "proxy/base/files/files.h"
#include "proxy/base/net/loop.h"
#include "proxy/base/random.h"
#include "proxy/commands/jobs/pool.h"
#include "reports/screen.h"

#include <assert.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SAVE_NS     UINT64_C(1000000000) /* between two versions of result.json */
#define PROGRESS_NS UINT64_C(250000000)  /* between two progress lines */

_Static_assert(TC_HUNT_JOBS_MAX <= TC_JOBS_MAX, "each job has a slot");

static volatile sig_atomic_t interrupted;

static void handle_signal(int number)
{
    interrupted = 1;
}

void tc_hunt_catch_interrupts(void)
{
    const struct sigaction action = {.sa_handler = handle_signal};
    sigaction(SIGINT, &action, NULL);
    sigaction(SIGTERM, &action, NULL);
}

bool tc_hunt_interrupted(void)
{
    return interrupted != 0;
}

void tc_hunt_init_result(const struct tc_hunt_request *request, struct tc_hunt_result *r)
{
    memset(r, 0, sizeof *r);
    snprintf(r->name, sizeof r->name, "%s", request->scenario->name);
    snprintf(r->scenario, sizeof r->scenario, "%s", request->header.scenario);
    snprintf(r->protocol, sizeof r->protocol, "%s", request->scenario->cluster.protocol);
    snprintf(r->bug, sizeof r->bug, "%s", request->scenario->cluster.bug);
    snprintf(r->command, sizeof r->command, "%s", request->repeat);
    snprintf(r->world, sizeof r->world, "%s", request->run->world->name);
    snprintf(r->cluster, sizeof r->cluster, "%s", request->scenario->cluster.path);
    r->setting = request->setting;
    r->seed = request->seed;
    r->runs_asked = request->runs;
    r->budget_ns = request->budget_ns;
    r->decisions_max = request->header.decisions_max;
    r->shard = request->shard;
    r->shards = request->shards;
    r->jobs = request->jobs;
    r->strategy_count = request->strategy_count;
    for (uint32_t i = 0; i < request->strategy_count; i++)
        snprintf(r->strategies[i].name, sizeof r->strategies[i].name, "%s",
                 request->strategies[i] ? request->strategies[i]->name : "script");
    for (uint32_t i = 0; i < r->jobs; i++)
        r->next[i] = request->shard + (uint64_t)request->shards * i;
}

uint64_t tc_hunt_seed(uint64_t seed, uint64_t index)
{
    /* 48 bits: long enough to be unique in a hunt, short enough to type. */
    return tc_random_mix(tc_random_mix_text(seed, "hunt"), index) >> 16;
}

uint32_t tc_hunt_strategy(const struct tc_hunt_request *request, uint64_t index)
{
    return (uint32_t)(index % request->strategy_count);
}

int tc_hunt_copy(const char *from, const char *to, struct tc_error *err)
{
    char *text = NULL;
    size_t size = 0;
    FILE *in = fopen(from, "re");
    const ssize_t len = in ? getdelim(&text, &size, '\0', in) : -1;
    const int status = len < 0 ? tc_error_set(err, TC_EIO, "cannot copy %s to %s", from, to)
                               : tc_files_replace(to, text, (size_t)len, err);
    if (in)
        fclose(in);
    free(text);
    return status;
}

/* ---- time and result ---- */

static void count_seconds(struct tc_hunt *hunt)
{
    if (hunt->is_timed)
        hunt->result->seconds = hunt->seconds_before + (double)(tc_loop_clock_ns() - hunt->began_ns) / 1e9;
}

void tc_hunt_set_timed(struct tc_hunt *hunt, bool is_timed)
{
    count_seconds(hunt);
    hunt->is_timed = is_timed;
    hunt->seconds_before = hunt->result->seconds;
    hunt->began_ns = tc_loop_clock_ns();
}

uint64_t tc_hunt_left_ns(const struct tc_hunt *hunt)
{
    const uint64_t budget_ns = hunt->request->budget_ns, spent_ns = (uint64_t)(hunt->result->seconds * 1e9);
    if (budget_ns == 0)
        return TC_NEVER_NS;
    return budget_ns > spent_ns ? budget_ns - spent_ns : 0;
}

void tc_hunt_save(struct tc_hunt *hunt)
{
    struct tc_error ignored = {0};
    hunt->saved_ns = tc_loop_clock_ns();
    hunt->saved_groups = hunt->result->group_count;
    (void)tc_hunt_write(hunt->request->dir, hunt->result, &ignored);
}

void tc_hunt_fail(struct tc_hunt *hunt, uint64_t index, const char *reason)
{
    struct tc_hunt_result *r = hunt->result;
    hunt->limit = 0;
    if (!r->error[0])
        snprintf(r->error, sizeof r->error, "run %" PRIu64 " (seed 0x%012" PRIx64 "): %.400s", index,
                 tc_hunt_seed(hunt->request->seed, index), reason);
}

static void print_progress(struct tc_hunt *hunt)
{
    const struct tc_hunt_request *request = hunt->request;
    char line[256];
    if (!request->run->terminal || request->run->quiet || tc_loop_clock_ns() - hunt->shown_ns < PROGRESS_NS)
        return;
    hunt->shown_ns = tc_loop_clock_ns();
    request->search->describe(hunt, line, sizeof line);
    tc_screen_progress(line);
}

/* ---- jobs ---- */

static void do_job(void *self, uint32_t slot, void *job)
{
    struct tc_hunt *hunt = self;
    hunt->request->search->work(hunt, slot, job);
}

/* While the pool is open, it receives the signals of the parent. */
static bool check_interrupt(struct tc_hunt *hunt)
{
    if (tc_jobs_is_interrupted(hunt->pool))
        interrupted = 1;
    return interrupted != 0;
}

void tc_hunt_limit_run(struct tc_hunt *hunt, uint64_t run_ns)
{
    hunt->run_max_ns = run_ns;
    tc_jobs_set_limit(hunt->pool, run_ns);
}

static int start_jobs(struct tc_hunt *hunt, const struct tc_hunt_stage *stage, struct tc_error *err)
{
    for (void *job; (job = tc_jobs_take(hunt->pool, stage->jobs)) != NULL;) {
        const int filled = stage->fill(hunt, job, err);
        if (filled <= 0)
            return filled;
        const int status = tc_jobs_start(hunt->pool, job, err);
        if (status < 0)
            return status;
    }
    return 0;
}

static int take_job(struct tc_hunt *hunt, const struct tc_hunt_stage *stage, const struct tc_jobs_end *end,
                    struct tc_error *err)
{
    struct tc_error failure = {0};
    if (end->is_overdue)
        tc_error_set(&failure, TC_ELIMIT, "it did not end within %.0f real seconds", (double)hunt->run_max_ns / 1e9);
    else if (!end->is_complete)
        tc_error_set(&failure, TC_EINTERNAL, "a process of the hunt ended unexpectedly: %s",
                     end->signal ? strsignal(end->signal) : "it exited");
    const struct tc_hunt_ended ended = {end->job, end->is_complete, failure.code ? &failure : NULL,
                                        hunt->is_cut || check_interrupt(hunt)};
    return stage->take(hunt, &ended, err);
}

int tc_hunt_do_jobs(struct tc_hunt *hunt, const struct tc_hunt_stage *stage, struct tc_error *err)
{
    int status = 0;
    assert(stage->jobs > 0);
    assert(tc_jobs_busy(hunt->pool) == 0);
    while (status == 0) {
        struct tc_jobs_end end;
        const uint64_t left_ns = stage->ends_at_budget && !hunt->is_cut ? tc_hunt_left_ns(hunt) : TC_NEVER_NS;
        hunt->is_cut |= left_ns == 0;
        if (check_interrupt(hunt) || left_ns == 0)
            tc_jobs_stop(hunt->pool);
        status = start_jobs(hunt, stage, err);
        if (status < 0 || tc_jobs_busy(hunt->pool) == 0)
            break;
        if (hunt->result->group_count > hunt->saved_groups || tc_loop_clock_ns() - hunt->saved_ns >= SAVE_NS)
            tc_hunt_save(hunt);
        print_progress(hunt);
        const bool has_ended = tc_jobs_wait(hunt->pool, left_ns < PROGRESS_NS ? left_ns : PROGRESS_NS, &end);
        count_seconds(hunt);
        if (has_ended)
            status = take_job(hunt, stage, &end, err);
    }
    return status;
}

static int search_on_pool(struct tc_hunt *hunt, struct tc_error *err)
{
    const struct tc_hunt_search *search = hunt->request->search;
    const struct tc_jobs_options options = {
        .job_size = search->job_size, .work = do_job, .self = hunt, .keeps_stderr = search->keeps_stderr};
    int status = tc_jobs_open(&options, &hunt->pool, err);
    if (status < 0)
        return status;
    status = search->search(hunt, err);
    tc_hunt_set_timed(hunt, false);
    if (tc_jobs_close(hunt->pool))
        interrupted = 1;
    hunt->pool = NULL;
    tc_screen_progress("");
    return search->finish(hunt, status, err);
}

static int run_search(const struct tc_hunt_request *request, struct tc_hunt_result *result, struct tc_error *err)
{
    void *state = calloc(1, request->search->state_size);
    if (!state)
        return tc_error_set(err, TC_EMEMORY, "no memory for a hunt");
    struct tc_hunt hunt = {.request = request,
                           .result = result,
                           .search = state,
                           .limit = request->runs ? request->runs : TC_HUNT_NEVER,
                           .saved_ns = tc_loop_clock_ns()};
    const int status = search_on_pool(&hunt, err);
    free(state);
    return status;
}

int tc_hunt(const struct tc_hunt_request *request, struct tc_hunt_result *result, struct tc_error *err)
{
    struct tc_error writing = {0};
    assert(request->strategy_count > 0 && request->shard < request->shards);
    interrupted = 0;
    result->complete = false; /* also of a resumed hunt, until it ends */
    tc_findings_mark_known(result);
    tc_hunt_catch_interrupts();
    const int status = run_search(request, result, err);
    result->interrupted = interrupted != 0;
    result->complete = !result->interrupted && !result->error[0] && status == 0;
    if (tc_hunt_write(request->dir, result, &writing) < 0)
        fprintf(stderr, "turncoat: %s\n", writing.text);
    return status;
}
