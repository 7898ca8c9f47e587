/* Proves that a running cluster is after a run as it was before, apart from what the plan announced. The relays have
 * stopped redirecting by then, and only read. */
#include "internal.h"
#include "proxy/nodes/attach/intercept.h"
#include "proxy/nodes/attach/map.h"
#include "proxy/nodes/attach/plan.h"
#include "proxy/nodes/running/running.h"
#include "proxy/nodes/topology/restoration.h"
#include "reports/failure.h"
#include "reports/screen.h"

#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#define UNRESTORED "the cluster is not as it was: "
#define PAUSE_MS   200 /* between two readings */
/* A run that has failed cannot pass, and may have broken its cluster for good, so it waits only this long. */
#define FAILED_WAIT_NS UINT64_C(5000000000)

/* The live world still blocks these signals, and its loop has ended. */
static bool is_interrupted(void)
{
    sigset_t pending;
    return sigpending(&pending) == 0 && (sigismember(&pending, SIGINT) || sigismember(&pending, SIGTERM));
}

static void set_terms(const struct tc_run *run, struct tc_restoration *restoration)
{
    const struct tc_topology *before = run->nodes.map;
    restoration->before = before;
    restoration->held_ns = tc_loop_clock_ns() - run->planned_ns;
    restoration->may_idle = run->session.cluster.waits_for_work;
    for (uint32_t i = 0; i < before->link_count; i++)
        restoration->is_cut[i] = tc_run_intercept_has_cut(before->links[i].ends[0], before->links[i].ends[1]);
    for (uint16_t node = 0; node < before->replica_count; node++)
        if (tc_run_may_be_punished(&run->nodes, node))
            tc_nodeset_add(&restoration->punished, node);
}

/* Reads the cluster once, and writes what it has found to run->restoration. */
static bool compare_cluster(struct tc_run *run, struct tc_restoration *restoration)
{
    struct tc_error err = {0};
    char found[sizeof run->restoration - sizeof UNRESTORED];
    struct tc_text text = tc_text_begin(found, sizeof found);
    struct tc_topology *now = calloc(1, sizeof *now);
    tc_running_turn();
    const int status = now ? tc_run_read_map(&run->nodes, now, &err) : tc_error_set(&err, TC_EMEMORY, "no memory");
    if (status < 0)
        tc_text_add(&text, "it cannot be read: %s", err.text);
    const bool is_restored = status == 0 && tc_restoration_check(restoration, now, &text);
    free(now);
    (void)snprintf(run->restoration, sizeof run->restoration, "%s%s", is_restored ? "" : UNRESTORED, found);
    return is_restored;
}

static bool await_restoration(struct tc_run *run, bool has_failed)
{
    struct tc_restoration restoration = {0};
    set_terms(run, &restoration);
    tc_running_revive();
    const uint64_t wait_ns =
        has_failed ? FAILED_WAIT_NS + 2 * run->nodes.map->block_interval_ns : tc_restoration_wait_ns(&restoration);
    const uint64_t until_ns = tc_loop_clock_ns() + wait_ns;
    while (!compare_cluster(run, &restoration)) {
        if (tc_loop_clock_ns() >= until_ns || is_interrupted())
            return false;
        if (run->request->terminal && !tc_run_is_quiet(run))
            tc_screen_progress("waiting   until the cluster is as it was");
        (void)poll(NULL, 0, PAUSE_MS);
    }
    return true;
}

void tc_run_prove_restoration(struct tc_run *run, int ended)
{
    if (!run->nodes.map)
        return;
    const uint64_t began_ns = tc_loop_clock_ns();
    const bool has_failed = ended < 0 || (run->session.judge && tc_judge_must_stop(run->session.judge));
    run->is_restored = await_restoration(run, has_failed);
    run->proof_ns = tc_loop_clock_ns() - began_ns;
    if (!run->is_restored && run->request->judge)
        tc_judge_leave_open(run->session.judge, "restoration", run->restoration);
    else if (!run->is_restored) /* no report follows */
        tc_failure_print(run->restoration);
}
