/* How far a command is. Each source is assumed to need as long for a test as it has so far. Sources plan further tests
 * as they learn, so both the total and the time left may grow. */
#include "parts.h"

#include "proxy/base/net/loop.h"
#include "reports/screen.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <sys/param.h>

#define BAR_CELLS   20
#define OVERDUE_MIN 10  /* seconds by which a batch may outlast its estimate before that counts as wrong */
#define MINUTES_MIN 100 /* seconds from which a time is given in minutes */

struct outlook {
    uint64_t tests;                       /* that are open */
    double seconds;                       /* that they will take one job */
    const struct tc_runner_batch *oldest; /* that runs; NULL: none does */
    double overdue_s;                     /* the most by which a running batch has outlasted its estimate */
};

static uint64_t count_tests(const struct tc_runner_batch *batch)
{
    return batch->is_planned ? MAX(batch->given.size, 1) : 0;
}

void tc_progress_plan(struct tc_runner_batch *batch)
{
    batch->is_planned = true;
    batch->parent->open_tests += count_tests(batch);
}

/* A batch that has left some of its tests is followed by one for the rest, so what counts is how many fewer are open.
 * If there are more, its tests have brought new ones. */
void tc_progress_take(struct tc_runner_batch *batch)
{
    struct tc_runner_campaign *c = batch->parent;
    const uint64_t before = c->open_tests;
    c->open_tests -= count_tests(batch);
    batch->given.take(&c->campaign, &batch->end);
    if (!batch->is_planned || batch->end.state == TC_BATCH_NOT_RUN)
        return;
    const uint64_t done = c->open_tests < before ? before - c->open_tests : count_tests(batch);
    for (struct tc_progress *const *p = (struct tc_progress *[]){&c->progress, &c->runner->progress, NULL}; *p; p++) {
        (*p)->tests += done;
        (*p)->batches++;
        (*p)->seconds += batch->end.seconds;
    }
}

/* The tests of a batch share the start of a cluster, so a larger batch needs less time for each. A source that has made
 * no test yet is assumed to have batches like those of the others. */
static double estimate_seconds(const struct tc_runner_batch *batch)
{
    const struct tc_progress *own = &batch->parent->progress, *all = &batch->parent->runner->progress;
    if (own->tests > 0)
        return own->seconds * sqrt((double)count_tests(batch) / (double)own->tests / (double)own->batches);
    return all->batches > 0 && batch->is_planned ? all->seconds / (double)all->batches : 0;
}

static struct outlook look_ahead(const struct tc_runner_campaign *c, uint64_t now_ns)
{
    const struct tc_progress *own = &c->progress;
    const double test_s = own->tests > 0 ? own->seconds / (double)own->tests : 0;
    struct outlook sum = {c->open_tests + c->campaign.later_tests, test_s * (double)c->campaign.later_tests, NULL, 0};
    for (const struct tc_runner_batch *batch = LIST_FIRST(&c->batches); batch; batch = LIST_NEXT(batch, link)) {
        const bool runs = batch->entry._state == TC_ENTRY_RUNNING;
        const struct outlook nested = batch->nested ? look_ahead(batch->nested, now_ns) : (struct outlook){0};
        const double left_s = estimate_seconds(batch) - (runs ? (double)(now_ns - batch->entry._began_ns) / 1e9 : 0);
        sum.tests += nested.tests;
        sum.seconds += nested.seconds + MAX(left_s, 0);
        sum.overdue_s = MAX(sum.overdue_s, MAX(nested.overdue_s, -left_s));
        sum.oldest = runs || nested.oldest ? batch : sum.oldest;
    }
    const double budget_s = (double)tc_budget_left_ns(&c->budget, now_ns) / 1e9 * c->campaign.jobs;
    if (sum.seconds > budget_s || (c->campaign.fills_budget && c->budget.limit_ns > 0))
        sum.seconds = budget_s;
    return sum;
}

static void add_time(double seconds, struct tc_buf *line)
{
    tc_buf_format(line, seconds < MINUTES_MIN ? "%.0f s" : "%.0f min", seconds < MINUTES_MIN ? seconds : seconds / 60);
}

void tc_progress_show(const struct tc_runner *runner)
{
    const struct tc_runner_campaign *root = runner->root->nested;
    const struct outlook ahead = look_ahead(root, tc_loop_clock_ns());
    const double spent_s = tc_campaign_get_seconds(&root->campaign), left_s = ceil(ahead.seconds / root->campaign.jobs);
    const bool has_estimate = runner->progress.batches > 0;
    const bool is_outdated = ahead.overdue_s > MAX(left_s, OVERDUE_MIN);
    TC_AUTO(tc_buf) line = {0};
    for (int i = 0; runner->request->has_terminal && i < BAR_CELLS; i++)
        tc_buf_add(&line, has_estimate && (i + 1) * (spent_s + left_s) < BAR_CELLS * spent_s ? "█" : "░");
    tc_buf_add(&line, runner->request->has_terminal ? " " : "          ");
    if (root->campaign.progress[0])
        tc_buf_format(&line, "%s · ", root->campaign.progress);
    else
        tc_buf_format(&line, "%" PRIu64 " of %" PRIu64 " tests · ", runner->progress.tests,
                      runner->progress.tests + ahead.tests);
    add_time(spent_s, &line);
    if (has_estimate && is_outdated) {
        tc_buf_add(&line, ", time left unknown");
    } else if (has_estimate) {
        tc_buf_add(&line, ", about ");
        add_time(MAX(left_s, 1), &line);
        tc_buf_add(&line, " left");
    }
    if (ahead.oldest && !root->campaign.progress[0])
        tc_buf_format(&line, " · %.120s", ahead.oldest->given.name);
    if (runner->request->has_terminal)
        tc_screen_progress(tc_buf_get(&line));
    else
        printf("%s\n", tc_buf_get(&line));
    (void)fflush(stdout);
}
