/* The loop of every command that makes several runs: deliver outcomes, start workers, wait. */
#include "parts.h"

#include "proxy/base/net/loop.h"
#include "reports/json.h"
#include "reports/screen.h"

#include <assert.h>
#include <stdio.h>

#define PROGRESS_NS (TC_SECOND_NS / 4)  /* between two lines of progress on a terminal */
#define LOG_NS      (60 * TC_SECOND_NS) /* and in a log, since some CI services end a silent job */

/* ---- for the sources ---- */

static struct tc_runner *get_runner(const struct tc_campaign *campaign)
{
    return ((const struct tc_runner_campaign *)campaign)->runner;
}

bool tc_campaign_is_interrupted(const struct tc_campaign *campaign)
{
    return get_runner(campaign)->is_interrupted;
}

const char *tc_campaign_get_lost(const struct tc_campaign *campaign)
{
    return get_runner(campaign)->request->lost;
}

double tc_campaign_get_seconds(const struct tc_campaign *campaign)
{
    const struct tc_budget *budget = &((const struct tc_runner_campaign *)campaign)->budget;
    return (double)tc_budget_spent_ns(budget, tc_loop_clock_ns()) / 1e9;
}

void tc_campaign_show_found(struct tc_campaign *campaign, const char *id, const char *headline)
{
    const struct tc_runner *runner = get_runner(campaign);
    TC_AUTO(tc_buf) line = {0};
    tc_buf_escape(&line, TC_ESCAPE_TERMINAL, headline);
    const bool is_quiet = ((const struct tc_runner_campaign *)campaign)->batch->given.is_quiet;
    if (is_quiet || json_object_get(runner->shown, id))
        return;
    json_object_set_new_nocheck(runner->shown, id, json_true());
    printf("found     %s\n", tc_buf_get(&line));
    (void)fflush(stdout);
}

/* ---- workers ---- */

static json_t *do_batch(void *owner, struct tc_error *err)
{
    const struct tc_runner_batch *batch = owner;
    const struct tc_runner_request *request = batch->parent->runner->request;
    const struct tc_job job = {.tests = batch->given.tests,
                               .hints = batch->given.hints,
                               .spec = batch->parent->campaign.spec,
                               .dir = batch->parent->campaign.dir,
                               .out_dir = request->out_dir,
                               .left_ns = tc_budget_left_ns(batch->entry.budget, tc_loop_clock_ns()),
                               .host = request->host,
                               .withheld = batch->given.withheld};
    /* cppcheck-suppress returnDanglingLifetime ; an outcome does not point to its job */
    return batch->given.work(&job, err);
}

static enum tc_worker_output choose_output(const struct tc_runner_batch *batch)
{
    if (!batch->given.shows_output)
        return TC_OUTPUT_HIDDEN;
    return batch->entry.need == TC_BATCH_NEEDS_MACHINE ? TC_OUTPUT_TERMINAL : TC_OUTPUT_COLLECTED;
}

/* Returns whether a batch is on the terminal, where progress would disturb it. */
static bool start_batches(struct tc_runner *runner)
{
    bool is_on_terminal = false;
    for (struct tc_queue_entry *entry; (entry = tc_test_queue_start(&runner->queue, tc_loop_clock_ns()));) {
        struct tc_runner_batch *batch = (struct tc_runner_batch *)entry;
        const struct tc_worker_task task = {do_batch, batch, batch->given.limit_ns, choose_output(batch)};
        struct tc_worker_end failed = {0};
        tc_screen_progress(""); /* a worker would erase it again */
        is_on_terminal |= task.output == TC_OUTPUT_TERMINAL;
        if (tc_workers_start(runner->workers, &task, &failed.error) == 0)
            continue;
        tc_runner_end_work(runner, batch, &failed);
        tc_campaign_stop_all(&batch->parent->campaign, "a run could not be started");
    }
    return is_on_terminal;
}

/* ---- the loop ---- */

static void check_interrupt(struct tc_runner *runner)
{
    runner->is_interrupted = tc_workers_is_interrupted(runner->workers);
    if (runner->is_interrupted)
        tc_campaign_stop(&runner->root->nested->campaign, "the command was interrupted");
}

static void drive_workers(struct tc_runner *runner)
{
    const struct tc_runner_request *request = runner->request;
    uint64_t logged_ns = tc_loop_clock_ns();
    bool is_on_terminal = false;
    while (!tc_runner_deliver(runner)) {
        struct tc_worker_end end;
        check_interrupt(runner);
        (void)tc_runner_check_budgets(runner->root->nested, tc_loop_clock_ns());
        is_on_terminal |= start_batches(runner);
        if (!TAILQ_EMPTY(&runner->queue.ended))
            continue;
        assert(tc_workers_count(runner->workers) > 0);
        const uint64_t now_ns = tc_loop_clock_ns(), left_ns = tc_runner_check_budgets(runner->root->nested, now_ns);
        if (!request->is_quiet && !is_on_terminal && (request->has_terminal || now_ns - logged_ns >= LOG_NS)) {
            tc_progress_show(runner);
            logged_ns = now_ns;
        }
        const bool has_ended = tc_workers_wait(runner->workers, left_ns < PROGRESS_NS ? left_ns : PROGRESS_NS, &end);
        check_interrupt(runner);
        if (has_ended)
            tc_runner_end_work(runner, end.owner, &end);
        is_on_terminal &= !has_ended;
    }
}

json_t *tc_runner_play(const struct tc_runner_request *request, bool *is_interrupted, struct tc_error *err)
{
    struct tc_runner runner = {.request = request};
    *is_interrupted = false;
    if (request->host && tc_workers_open(TC_WORKERS_GRACE_NS, &runner.workers, err) < 0)
        return NULL;
    tc_test_queue_init(&runner.queue, request->jobs);
    runner.shown = json_object();
    const struct tc_test_batch command = {.name = "",
                                          .tests = json_incref(request->spec),
                                          .withheld = json_incref(request->withheld),
                                          .is_quiet = request->is_quiet};
    json_t *result = NULL;
    if (!tc_runner_add(&runner, NULL, &command)) {
        tc_error_set(err, TC_EMEMORY, "no memory for a source");
    } else {
        if (runner.workers)
            drive_workers(&runner);
        else
            (void)tc_runner_deliver(&runner);
        *err = runner.root->end.error;
        result = json_incref(runner.root->end.outcome);
        tc_runner_free_batch(runner.root);
    }
    (void)tc_workers_close(runner.workers); /* a late interrupt must not cost the result */
    *is_interrupted = runner.is_interrupted;
    tc_screen_progress("");
    json_decref(runner.shown);
    return result;
}
