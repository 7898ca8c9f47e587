/* The attack begins again only on a cluster that is whole: no replica but a traitor is faulty, and each has caught up.
 * Otherwise the next attack would be judged as one with more faults than it has. */
#include "repeated_attack.h"

#include "internal.h"
#include "lua/host/api/script.h"
#include "proxy/base/nodeset.h"

#include <assert.h>
#include <string.h>

/* The cluster has so long to become whole, whichever comes first. A fresh one would cost about as much. */
#define WAIT_DECISIONS 12
#define WAIT_TIMERS    8

void tc_run_again_observe(struct tc_run *run, const struct tc_observation *o)
{
    struct tc_run_again *again = &run->again;
    if (o->kind == TC_OBS_EXECUTED && o->node < TC_REPLICAS_MAX) {
        again->executed[o->node] = o->executed.sequence;
        again->top = o->executed.sequence > again->top ? o->executed.sequence : again->top;
    } else if (o->kind == TC_OBS_PHASE) {
        again->is_after = o->phase.phase == TC_RUN_AFTER;
        again->after_ns = o->time_ns;
        again->goal = again->top;
    }
}

static bool is_whole(const struct tc_run *run)
{
    const struct tc_run_again *again = &run->again;
    const struct tc_faults *faults = tc_engine_faults(run->session.engine);
    if (faults->healed_ns == TC_NEVER_NS || faults->active || again->top == again->goal ||
        !tc_nodeset_subset(&faults->liveness, &run->session.ledger->traitors))
        return false;
    for (uint32_t node = 0; node < run->session.cluster.n; node++)
        if (again->executed[node] > 0 && again->executed[node] < again->goal)
            return false;
    return true;
}

static bool may_become_whole(const struct tc_run *run, uint64_t now_ns)
{
    const struct tc_run_again *again = &run->again;
    return tc_nodeset_empty(&tc_engine_faults(run->session.engine)->wiped) &&
           again->top - again->goal < WAIT_DECISIONS &&
           now_ns - again->after_ns < WAIT_TIMERS * run->session.cluster.view_timeout_ns;
}

static uint64_t get_real_ns(const struct tc_run *run)
{
    return run->world->real_ns ? run->world->real_ns(run) : 0;
}

static bool is_asked(const struct tc_run *run)
{
    return run->session.script && tc_script_begins_again(run->session.script) &&
           !(run->session.judge && tc_judge_must_stop(run->session.judge));
}

bool tc_run_again_must_wait(struct tc_run *run, uint64_t now_ns)
{
    const struct tc_run_request *request = run->request;
    struct tc_run_again *again = &run->again;
    if (request->replay) {
        again->is_due = request->lengths && again->earlier.count < request->lengths->earlier.count;
        return false;
    }
    if (!again->is_after || !is_asked(run))
        return false;
    if (!is_whole(run)) {
        again->has_waited |= may_become_whole(run, now_ns);
        return may_become_whole(run, now_ns);
    }
    again->is_due = again->earlier.count < TC_EARLIER_ATTACKS_MAX &&
                    (request->attacks_real_ns == 0 || get_real_ns(run) < request->attacks_real_ns);
    return false;
}

bool tc_run_again_begin(struct tc_run *run)
{
    struct tc_run_again *again = &run->again;
    if (!again->is_due)
        return false;
    assert(again->earlier.count < TC_EARLIER_ATTACKS_MAX);
    memcpy(again->earlier.added_ns[again->earlier.count++], run->added_ns, sizeof run->added_ns);
    memset(run->added_ns, 0, sizeof run->added_ns);
    run->prolonged_ns = run->max_wait_ns = 0;
    again->is_due = again->has_waited = false;
    if (run->request->extend) /* each attack has the time of a run */
        run->request->extend(run->request->job, get_real_ns(run) - again->began_real_ns);
    again->began_real_ns = get_real_ns(run);
    tc_run_outcome_begin_again(run, again->began_real_ns);
    return true;
}

void tc_run_again_end(struct tc_run *run)
{
    if (!run->session.judge || run->request->attacks_real_ns > 0 || !is_asked(run))
        return;
    tc_judge_unsure(run->session.judge,
                    run->again.earlier.count == TC_EARLIER_ATTACKS_MAX
                        ? "the attack could not begin again, because it has done so as often as a run allows"
                        : "the attack could not begin again, because the cluster was not seen to recover from it");
}
