/* The phases of a run: waiting for the first decision, before, during, after, end. */
#include "internal.h"
#include "proxy/base/nodeset.h"
#include "start.h"

#include <poll.h>
#include <unistd.h>

#define PROBE_MS    500
#define EXITS_NS    UINT64_C(20000000000)
#define VOTES_AHEAD 2 /* sequence numbers by which votes may be ahead of decisions */
#define WAIT_ENTRY  "(decision_timeout in the cluster file sets this wait)"
/* Nanoseconds after the first decision for which the run waits for replicas that do not vote yet and links that are not
 * up. After a link broke, nodes reconnect after seconds, CometBFT after five to eight. */
#define LATE_NS UINT64_C(9000000000)

/* True if there is a source that can report executions. */
static bool has_executions(const struct tc_live *live)
{
    if (live->config.feed.open)
        return true;
    if (!tc_live_logs_decisions(live))
        return false;
    if (live->config.supervisor || live->config.running.has_output)
        return true;
    for (size_t i = 0; i < TC_NODES_MAX; i++)
        if (live->config.log_paths[i])
            return true;
    return false;
}

static void start_phases(struct tc_live *live)
{
    if (!live->all_ready)
        return;
    live->seen_start = true;
    live->chore_ns = tc_live_time_ns(live); /* the chores enter the phase, at once and outside this step */
}

void tc_live_phase_begin(struct tc_live *live)
{
    live->all_ready = !live->config.starting.ready;
    if (!live->config.plan.wait_first_decision)
        start_phases(live);
}

static void record_vote(struct tc_live *live, const struct tc_observation *o)
{
    const struct tc_message *m = o->message.message;
    if (!m || !o->message.sent || m->statement_count == 0 || m->statements[0].kind != TC_KIND_VOTE ||
        m->statements[0].signer != o->node || o->node >= TC_REPLICAS_MAX)
        return;
    const uint64_t sequence = m->statements[0].has_sequence ? m->statements[0].sequence : 0;
    uint64_t *first = &live->votes[o->node].first, *last = &live->votes[o->node].last;
    tc_nodeset_add(&live->voters, o->node);
    if (*first == 0)
        *first = *last = sequence;
    if (sequence <= *last)
        return;
    *last = sequence;
    live->voted_top = sequence > live->voted_top ? sequence : live->voted_top;
    /* The protocol decides one after another, so the previous sequence is decided, even if the log does not show it. */
    if (live->config.plan.decides_always && live->pace.top + 1 < sequence)
        tc_live_pace_decided(live, sequence - 1);
}

/* True once intercepted replicas have decided something through turncoat. Votes show that too, if no log does. */
static bool has_decided_through(struct tc_live *live)
{
    const struct tc_live_running *running = &live->config.running;
    const uint64_t voted = live->voted_top > VOTES_AHEAD ? live->voted_top - VOTES_AHEAD : 0;
    if (!running->is_handed_over(running->self) || (live->direct_top == 0 && live->voted_top > 0)) {
        live->direct_top = live->pace.top > 0 ? live->pace.top : live->voted_top;
        return !running->shows_decisions && running->is_handed_over(running->self);
    }
    return !running->shows_decisions || live->pace.top > live->direct_top || voted > live->direct_top;
}

void tc_live_phase_observe(struct tc_live *live, const struct tc_observation *observation)
{
    const bool execution = observation && observation->kind == TC_OBS_EXECUTED;
    const bool message = !observation || observation->kind == TC_OBS_MESSAGE;
    if (observation && message)
        record_vote(live, observation);
    if (execution && observation->executed.origin == TC_EXEC_EXECUTED)
        tc_live_pace_decided(live, observation->executed.sequence);
    if (live->seen_start)
        return;
    /* If the wire shows decisions but no log does, the logs cannot be parsed; this is reported before the attack
     * begins. */
    const bool is_unlogged = !has_executions(live) || live->pace.count >= 3;
    if (live->first_ns == TC_NEVER_NS &&
        (live->config.running.is_handed_over ? has_decided_through(live) : execution || (message && is_unlogged)))
        live->first_ns = tc_live_time_ns(live);
    const struct tc_world_plan *plan = &live->config.plan;
    if (live->first_ns != TC_NEVER_NS && tc_nodeset_count(&live->voters) >= plan->wait_voters &&
        (!plan->linked || plan->linked(plan->linked_self)))
        start_phases(live);
}

static uint64_t get_start_timeout_ns(const struct tc_live *live)
{
    return live->config.plan.start_timeout_ns ? live->config.plan.start_timeout_ns : TC_LIVE_START_NS;
}

/* True if a local resource is exhausted, so that the node cannot be checked. This is not a fault of the node, and the
 * run becomes inconclusive. */
static bool is_local_shortage(struct tc_live *live, uint16_t node, const struct tc_error *why)
{
    if (why->code != TC_ELIMIT)
        return false;
    tc_live_note_not_carried(live, node, "no connection could be opened from here: %s", why->text);
    return true;
}

/* True if the node accepts a connection. Checked once, when waiting for the cluster has ended. */
static bool is_listening(struct tc_live *live, uint16_t node, struct tc_error *err)
{
    const int fd = tc_live_connect(live, NULL, node, err);
    if (fd < 0)
        return is_local_shortage(live, node, err);
    tc_error_set(err, TC_EUNREACHABLE, "no answer");
    struct pollfd wait = {.fd = fd, .events = POLLOUT};
    const int status = poll(&wait, 1, PROBE_MS) == 1 ? tc_connect_finish(fd, err) : 1;
    close(fd);
    return status == 0 || (status < 0 && is_local_shortage(live, node, err));
}

/* No fault may begin, and the caller restores the network. */
static void fail_interception(struct tc_live *live, double wait_s)
{
    const struct tc_live_running *running = &live->config.running;
    struct tc_error err = {0};
    const char *why = "Does it decide without turncoat, and does a client send requests? If its links use TLS, the "
                      "cluster file needs `tls`.";
    if (running->explain(running->self))
        why = running->explain(running->self);
    else if (!running->is_handed_over(running->self))
        why = "No connection between two replicas came through turncoat. Is `address` the port for their peers?";
    else if (live->pace.top > 0)
        why = "It decided until its connections were closed. Do the replicas dial again, and are their keys and `tls` "
              "right?";
    tc_error_set(&err, TC_EUNREACHABLE,
                 "the interception failed: the cluster decided nothing through turncoat within %g s " WAIT_ENTRY
                 ". %s turncoat has begun no fault, and restores the network",
                 wait_s, why);
    tc_live_fail(live, TC_EUNREACHABLE, &err);
}

/* Handles the timeout for the first decision. The run ends if a node does not accept connections, or if no external
 * node has connected to turncoat. Otherwise the phases begin, so that the oracles can report that the cluster never
 * decides. */
static void handle_start_timeout(struct tc_live *live)
{
    struct tc_error err = {0}, why = {0};
    const double wait_s = (double)get_start_timeout_ns(live) / 1e9;
    const struct tc_live_running *running = &live->config.running;
    if (running->dial && !(running->may_idle && running->is_handed_over(running->self))) {
        fail_interception(live, wait_s);
        return;
    }
    for (size_t i = 0; !running->dial && i < live->config.listener_count; i++) {
        const uint16_t node = live->config.listeners[i].to;
        if (tc_engine_is_late(live->config.engine, node) ||
            (live->config.starting.ready && tc_nodeset_has(&live->reached, node)) || is_listening(live, node, &why))
            continue;
        const char *address = live->config.node_address(live->config.node_self, node);
        tc_error_set(&err, TC_EUNREACHABLE,
                     "nothing decided within %g s, and node %u at %s does not accept connections (%s): is it "
                     "running? " WAIT_ENTRY,
                     wait_s, (unsigned)node, address && *address ? address : "no address", why.text);
        tc_live_fail(live, TC_EUNREACHABLE, &err);
        return;
    }
    if (!live->config.supervisor && !live->stats.accepted) {
        tc_error_set(&err, TC_EUNREACHABLE, "no node connected to turncoat within %g s: %s " WAIT_ENTRY, wait_s,
                     "configure the nodes to connect to turncoat's addresses ('turncoat proxy --cluster FILE "
                     "--dry-run' prints them) instead of each other's, or let --intercept lead them to it; if they are "
                     "configured so, restart them: after minutes of failed attempts nodes reconnect ever more rarely");
        tc_live_fail(live, TC_EUNREACHABLE, &err);
        return;
    }
    tc_live_note(live, TC_NOTE_NO_DECISION, TC_NODE_NONE,
                 "no decision within %g s: the phases begin all the same " WAIT_ENTRY, wait_s);
    start_phases(live);
}

/* True, with an error, if a replica has never accepted a connection and does not accept one now: it is not running, or
 * its address is wrong. */
static bool is_node_missing(struct tc_live *live)
{
    struct tc_error err = {0}, why = {0};
    for (size_t i = 0; live->config.plan.every_node && i < live->config.listener_count; i++) {
        const uint16_t node = live->config.listeners[i].to;
        if (tc_nodeset_has(&live->reached, node) || is_listening(live, node, &why))
            continue;
        const char *address = live->config.node_address(live->config.node_self, node);
        tc_error_set(&err, TC_EUNREACHABLE,
                     "node %u at %s does not accept connections (%s): is it running, and is that its address?",
                     (unsigned)node, address && *address ? address : "no address", why.text);
        tc_live_fail(live, TC_EUNREACHABLE, &err);
        return true;
    }
    return false;
}

static void enter_next_phase(struct tc_live *live)
{
    uint64_t length_ns = 0;
    live->is_phase_cut = false;
    live->phase_next = tc_world_next_phase(&live->config.plan, live->phase_next);
    while (live->phase_next < TC_RUN_ENDED &&
           (length_ns =
                tc_world_phase_ns(&live->config.plan, (enum tc_run_phase)live->phase_next, tc_live_time_ns(live))) == 0)
        live->phase_next++;
    if (live->phase_next >= TC_RUN_ENDED) {
        live->phase_end_ns = TC_NEVER_NS;
        tc_loop_stop(live->loop);
        return;
    }
    const enum tc_run_phase phase = (enum tc_run_phase)live->phase_next;
    if (phase == TC_RUN_DURING && is_node_missing(live))
        return;
    if (phase == TC_RUN_DURING)
        tc_live_logs_check(live);
    const bool endless = length_ns > TC_NEVER_NS - live->phase_end_ns;
    live->phase_end_ns = endless ? TC_NEVER_NS : live->phase_end_ns + length_ns;
    live->phase_next++;
    tc_live_pace_begin(live, phase);
    tc_live_step(live, &(struct tc_event){.kind = TC_EV_PHASE, .phase = phase});
}

void tc_live_phase_attack_early(struct tc_live *live)
{
    live->phase_next = TC_RUN_AFTER;
    tc_live_step(live, &(struct tc_event){.kind = TC_EV_PHASE, .phase = TC_RUN_DURING});
    tc_live_resume_accepting(live);
}

/* Starts the time of the phases. */
static void begin_phases(struct tc_live *live, uint64_t now_ns)
{
    const uint64_t length_ns = live->config.plan.phase_ns[TC_RUN_DURING];
    live->phase_begun = true;
    if (live->phase_next != TC_RUN_AFTER || live->is_phase_cut) {
        live->phase_end_ns = now_ns;
        return;
    }
    live->phase_end_ns = length_ns > TC_NEVER_NS - now_ns ? TC_NEVER_NS : now_ns + length_ns; /* it began early */
    tc_live_pace_begin(live, TC_RUN_DURING);
}

uint64_t tc_live_phase_deadline_ns(const struct tc_live *live)
{
    if (!live->all_ready)
        return TC_NEVER_NS; /* the chores ask */
    if (!live->seen_start)
        return live->first_ns != TC_NEVER_NS ? live->first_ns + LATE_NS : live->start_ns + get_start_timeout_ns(live);
    return live->phase_begun ? live->phase_end_ns : 0;
}

void tc_live_phase_turn(struct tc_live *live)
{
    const uint64_t now_ns = tc_live_time_ns(live);
    if (!live->all_ready) {
        if (!tc_live_start_turn(live))
            return;
        if (!live->config.plan.wait_first_decision)
            start_phases(live);
    }
    if (!live->seen_start && live->first_ns != TC_NEVER_NS) {
        if (now_ns - live->first_ns >= LATE_NS)
            start_phases(live);
    } else if (!live->seen_start && now_ns - live->start_ns >= get_start_timeout_ns(live)) {
        handle_start_timeout(live);
    }
    if (!live->seen_start || live->status)
        return;
    if (!live->phase_begun)
        begin_phases(live, now_ns);
    if (live->phase_end_ns != TC_NEVER_NS && tc_world_is_over(&live->config.plan)) {
        live->is_phase_cut = true;
        live->phase_end_ns = now_ns;
    }
    while (live->phase_end_ns <= now_ns && !live->status) {
        const bool is_in_phase = live->phase_next > TC_RUN_BEFORE;
        const enum tc_run_phase phase = (enum tc_run_phase)(is_in_phase ? live->phase_next - 1 : 0);
        if (is_in_phase && !live->is_phase_cut && tc_live_pace_lengthen(live))
            continue;
        if (is_in_phase && !live->is_phase_cut && tc_world_goes_on(&live->config.plan, phase, now_ns)) {
            live->pace.phase_begin_ns = TC_NEVER_NS; /* no longer lengthened for two decisions */
            live->phase_end_ns = now_ns + TC_WORLD_STEP_NS;
            continue;
        }
        if (is_in_phase)
            tc_live_pace_end(live, phase);
        enter_next_phase(live);
    }
}

/* ---- the end ---- */

static size_t count_queued_bytes(struct tc_live *live)
{
    size_t total = 0;
    for (uint32_t i = 0; i < live->pair_count; i++)
        for (int side = 0; side < 2 && live->pairs[i]->used; side++)
            total += tc_live_queued(&live->pairs[i]->side[side]);
    return total;
}

static bool run_turn_until(struct tc_live *live, uint64_t until_ns)
{
    return live->status != TC_EMEMORY && tc_live_time_ns(live) < until_ns &&
           tc_loop_turn(live->loop, until_ns - tc_live_time_ns(live)) == 0;
}

/* Queries the nodes once more for their last decisions. */
static void drain_feed(struct tc_live *live)
{
    const struct tc_live_feed *feed = &live->config.feed;
    const uint64_t until_ns = tc_live_time_ns(live) + TC_LIVE_FEED_NS;
    if (!feed->open || live->status)
        return;
    feed->last(feed->self);
    while (feed->busy(feed->self) && run_turn_until(live, until_ns))
        ;
}

/* A replica may have crashed in the last moment. */
static void drain_exits(struct tc_live *live)
{
    const struct tc_live_running *running = &live->config.running;
    const uint64_t until_ns = tc_live_time_ns(live) + EXITS_NS;
    while (running->is_busy && running->is_busy() && !live->status && !live->interrupted &&
           run_turn_until(live, until_ns))
        ;
}

void tc_live_drain(struct tc_live *live)
{
    tc_loop_refresh_ns(live->loop);
    live->draining = true; /* stop reading from connections */
    tc_loop_set_deadline(live->loop, TC_NEVER_NS, 0);
    for (uint32_t i = 0; i < live->pair_count; i++)
        for (int side = 0; side < 2 && live->pairs[i]->used; side++)
            tc_live_update_interest(&live->pairs[i]->side[side]);
    for (size_t i = 0; i < live->config.listener_count; i++)
        tc_loop_remove(live->loop, &live->ports[i].watch);
    live->accept_paused = false;
    tc_live_sources_poll(live);
    drain_feed(live);
    drain_exits(live);
    uint64_t until_ns = tc_live_time_ns(live) + TC_LIVE_VERIFY_NS;
    while (tc_live_verify_busy(live) && run_turn_until(live, until_ns))
        ;
    if (!live->status)
        tc_live_logs_check(live); /* for runs without time before the attack, and for logs that have disappeared */
    if (live->notes_lost > 0) {
        const uint64_t lost = live->notes_lost;
        if (live->lost_not_carried)
            tc_live_note_not_carried(live, TC_NODE_NONE, "%llu notes were lost", (unsigned long long)lost);
        else
            tc_live_note_overflow(live, TC_NODE_NONE, "%llu notes were lost", (unsigned long long)lost);
    }
    tc_live_step(live, &(struct tc_event){.kind = TC_EV_STOP});
    tc_live_transit_deliver(live, TC_NEVER_NS); /* so that no node gets a part of a message */
    until_ns = tc_live_time_ns(live) + TC_LIVE_DRAIN_NS;
    while (count_queued_bytes(live) > 0 && run_turn_until(live, until_ns))
        ;
}
