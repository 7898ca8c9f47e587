/* Follows the replicas during a run. A relay reports an exit itself, unless it ends with its replica's container. So
 * the end of a relay means either an exit or a loss, and only the engine can tell which.
 *
 * All decisions are made in advance_replica, after each event of a relay and on each tick. */
#include "internal.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/timerfd.h>
#include <unistd.h>

#define TICK_MS     25
#define PING_NS     UINT64_C(500000000)
#define SILENCE_NS  (TC_RELAY_LEASE_NS - 2 * PING_NS) /* after which a relay may soon restore its network */
#define LAST_LOG_NS UINT64_C(300000000)               /* for the last lines of a crashed replica to arrive */
#define RETRY_NS    UINT64_C(200000000)               /* between two tries to attach, and */
#define QUICK_TRIES 100                               /* after so many, ten times as long */
#define START_NS    UINT64_C(60000000000)             /* for a restarted replica to listen */
#define REVIVE_NS   UINT64_C(30000000000)             /* at the end, for killed replicas to be started */

/* The sink is not called once the run has ended. */
#define REPORT(event, ...)                                                                                             \
    (tc_running->sink.event ? tc_running->sink.event(tc_running->sink.self, __VA_ARGS__) : (void)0)

/* ---- the process ---- */

static void record_exit(struct tc_running_replica *replica, int status, bool is_removed)
{
    if (!replica->is_up || replica->has_exit)
        return;
    const bool awaits_log = replica->asked == TC_FORWARD && tc_running_has_output(replica->node);
    replica->has_exit = true;
    replica->exit_status = is_removed ? TC_STATUS_UNKNOWN : status;
    replica->is_removed = is_removed;
    replica->exit_ns = tc_loop_clock_ns() + (awaits_log ? LAST_LOG_NS : 0);
}

static enum tc_exit_cause find_cause(const struct tc_running_replica *replica)
{
    const int status = replica->exit_status;
    if (replica->asked != TC_FORWARD)
        return TC_EXIT_ASKED;
    return replica->is_removed || status == 0 || status == -SIGTERM || status == -SIGINT || status == -SIGHUP
               ? TC_EXIT_STOPPED
               : TC_EXIT_CRASHED;
}

static void report_exit(struct tc_running_replica *replica)
{
    const enum tc_exit_cause cause = find_cause(replica);
    const int signal_number = replica->asked == TC_STOP ? SIGTERM : SIGKILL;
    replica->is_killed = cause == TC_EXIT_ASKED && (replica->asked != TC_STOP || tc_running_engine(replica));
    replica->wants_start = replica->asked == TC_RESTART;
    replica->is_up = replica->has_exit = false;
    replica->asked = replica->for_engine = TC_FORWARD;
    replica->tries = 0;
    REPORT(exited, replica->node, cause == TC_EXIT_ASKED ? -signal_number : replica->exit_status, cause);
}

static void report_process(struct tc_running_replica *replica)
{
    struct tc_error err = {0};
    const bool is_new_relay = replica->is_new_relay;
    const enum tc_verb waiting = replica->for_next_process;
    if (tc_running_follow_log(replica, false, &err) < 0)
        REPORT(failed, replica->node, TC_RESTART, err.text);
    replica->is_up = true;
    replica->is_new_relay = replica->is_killed = replica->is_starting = replica->wants_start = false;
    replica->for_next_process = TC_FORWARD;
    REPORT(found, replica->node, is_new_relay);
    if (waiting != TC_FORWARD)
        (void)tc_running_act(replica->node, waiting, NULL);
}

/* ---- acting ---- */

static void tell_relay(const struct tc_running_replica *replica, enum tc_verb verb)
{
    if (replica->contact)
        tc_mux_tell(&replica->contact->mux, TC_MUX_ACT, 0, verb);
}

static void end_process(struct tc_running_replica *replica, enum tc_verb verb)
{
    const struct tc_way_class *engine = tc_running_engine(replica);
    const enum tc_verb how = verb == TC_STOP ? TC_STOP : TC_KILL;
    const bool is_ordered = replica->has_exit || replica->asked == TC_KILL || replica->asked == TC_RESTART;
    if (!replica->has_exit || replica->asked != TC_FORWARD) /* a crash stays one */
        replica->asked = verb;
    if (is_ordered)
        return;
    if (engine)
        replica->for_engine = how;
    tell_relay(replica, !engine ? how : how == TC_KILL && engine->kills_gently ? TC_PAUSE : TC_RESUME);
}

int tc_running_act(uint16_t node, enum tc_verb verb, struct tc_error *err)
{
    struct tc_running_replica *replica = tc_running_get(node);
    const char *obstacle = tc_running_obstacle(node, verb);
    const bool is_pause = verb == TC_PAUSE || verb == TC_RESUME;
    if (obstacle)
        return tc_error_set(err, TC_EUNSUPPORTED, "%s", obstacle);
    if (replica->is_up && is_pause && replica->asked == TC_FORWARD)
        tell_relay(replica, verb);
    else if (replica->is_up && !is_pause)
        end_process(replica, verb);
    else if (replica->is_starting && !is_pause)
        replica->for_next_process = verb == TC_RESTART ? TC_FORWARD : verb;
    else if (verb == TC_RESTART)
        replica->wants_start = true;
    else
        return tc_error_set(err, TC_ENOT_FOUND, "its process is not known, or has ended");
    return 0;
}

static void start_process(struct tc_running_replica *replica)
{
    replica->wants_start = replica->is_killed = false;
    replica->is_starting = true;
    replica->start_ns = tc_loop_clock_ns();
    replica->tries = 0;
    if (tc_running_engine(replica))
        replica->for_engine = TC_RESTART;
    else if (replica->contact)
        tc_running_send_start(replica);
}

static void report_failure(struct tc_running_replica *replica, enum tc_verb verb, const char *why)
{
    if (verb == TC_RESTART)
        replica->is_starting = false;
    if ((verb == TC_STOP || verb == TC_KILL) && replica->contact && replica->contact->pid && !replica->has_exit) {
        replica->asked = TC_FORWARD;
        tell_relay(replica, TC_RESUME);
    }
    REPORT(failed, replica->node, verb, why);
}

/* ---- relays ---- */

static void handle_result(struct tc_running_replica *replica, const struct tc_mux_frame *frame)
{
    const bool is_known = frame->id == TC_PAUSE || frame->id == TC_RESUME || frame->id == TC_STOP ||
                          frame->id == TC_KILL || frame->id == TC_RESTART;
    const bool has_just_ended = frame->value == ESRCH && frame->id != TC_PAUSE;
    if (frame->value != 0 && is_known && !has_just_ended)
        report_failure(replica, (enum tc_verb)frame->id,
                       frame->value == ETIMEDOUT ? "the process did not stop" : strerror(frame->value));
}

static void handle_frame(void *self, const struct tc_mux_frame *frame)
{
    struct tc_running_replica *replica = self;
    if (frame->kind == TC_MUX_EXITED) {
        const bool is_valid = frame->value > -NSIG && frame->value < TC_STATUS_UNKNOWN;
        record_exit(replica, is_valid ? frame->value : TC_STATUS_UNKNOWN, false);
    } else if (frame->kind == TC_MUX_FOUND && replica->contact->pid) {
        if (replica->has_exit)
            report_exit(replica);
        if (!replica->is_up)
            report_process(replica);
    } else if (frame->kind == TC_MUX_ACTED) {
        handle_result(replica, frame);
    } else if (tc_running->sink.frame) {
        REPORT(frame, replica->node, frame);
    } else if (frame->fd >= 0) {
        close(frame->fd);
    }
}

static void advance_replica(struct tc_running_replica *replica);

static void handle_contact(void *self, uint32_t events)
{
    struct tc_running_replica *replica = self;
    (void)tc_loop_turn(replica->contact->loop, 0);
    advance_replica(replica);
}

static int watch_contact(struct tc_running_replica *replica)
{
    struct tc_contact *contact = replica->contact;
    contact->handle = handle_frame;
    contact->self = replica;
    contact->mux.heard_ns = tc_loop_clock_ns();
    return tc_loop_add(tc_running->loop, &replica->watch, tc_loop_fd(contact->loop), EPOLLIN, handle_contact, replica);
}

static struct tc_contact *detach_contact(struct tc_running_replica *replica)
{
    struct tc_contact *contact = replica->contact;
    REPORT(detached, replica->node);
    tc_loop_remove(tc_running->loop, &replica->watch);
    replica->contact = NULL;
    return contact;
}

/* What has arrived while turncoat itself was held up must be read first. */
static bool has_relay_ended(const struct tc_running_replica *replica)
{
    struct tc_contact *contact = replica->contact;
    if (!contact->mux.reason && tc_loop_clock_ns() - contact->mux.heard_ns > SILENCE_NS)
        (void)tc_loop_turn(contact->loop, 0);
    return contact->mux.reason || tc_loop_clock_ns() - contact->mux.heard_ns > SILENCE_NS;
}

/* ---- jobs ---- */

static void take_attachment(struct tc_running_replica *replica)
{
    replica->retry_ns = tc_loop_clock_ns() + (++replica->tries < QUICK_TRIES ? RETRY_NS : 10 * RETRY_NS);
    if (replica->job.contact && replica->is_up) { /* its old relay has found it meanwhile */
        tc_contact_close(replica->job.contact);
        replica->job.contact = NULL;
        return;
    }
    if (replica->job.contact && replica->contact) { /* it runs in a new network */
        struct tc_contact *old = detach_contact(replica);
        old->mux.reason = ECANCELED;
        (void)tc_contact_fail(old, NULL);
    }
    if (!tc_running_take_contact(replica))
        return;
    if (watch_contact(replica) < 0)
        replica->contact->mux.reason = EIO;
    else if (replica->contact->pid)
        report_process(replica);
}

static void take_job(struct tc_running_replica *replica)
{
    const struct tc_running_job *job = &replica->job;
    const enum tc_running_job_kind kind = tc_running_end_job(replica);
    if (kind == TC_JOB_ATTACH) {
        take_attachment(replica);
    } else if (kind == TC_JOB_ACT && job->error.code) {
        report_failure(replica, job->verb, job->error.text);
    } else if (kind == TC_JOB_CHECK && job->error.code) {
        replica->is_lost = true;
        REPORT(lost, replica->node, job->error.text);
    } else if (kind == TC_JOB_CHECK) {
        record_exit(replica, job->ending.status, job->ending.ender == TC_ENDER_OPERATOR);
    }
}

/* On this machine the next process may run in another network, which the relay does not see. */
static bool needs_search(const struct tc_running_replica *replica)
{
    const bool may_move = !tc_way_is_remote(replica->location.way);
    return tc_running->sink.found && !replica->is_up && replica->location.way != TC_WAY_ELSEWHERE &&
           (!replica->contact || may_move) && tc_loop_clock_ns() >= replica->retry_ns;
}

static void advance_replica(struct tc_running_replica *replica)
{
    if (replica->job.kind != TC_JOB_NONE && atomic_load(&replica->job.is_done))
        take_job(replica);
    if (replica->has_exit && tc_loop_clock_ns() >= replica->exit_ns)
        report_exit(replica);
    if (replica->wants_start)
        start_process(replica);
    if (replica->is_starting && tc_loop_clock_ns() > replica->start_ns + START_NS)
        report_failure(replica, TC_RESTART,
                       "nothing listens on its port after 60 s. Check its log, and its `start` if it has one");
    if (replica->job.kind != TC_JOB_NONE)
        return;
    if (replica->for_engine != TC_FORWARD) {
        replica->job.verb = replica->for_engine;
        replica->for_engine = TC_FORWARD;
        tc_running_begin_job(replica, TC_JOB_ACT);
    } else if (replica->contact && has_relay_ended(replica)) {
        replica->job.contact = detach_contact(replica);
        tc_running_begin_job(replica, TC_JOB_CHECK);
    } else if (!replica->is_lost && needs_search(replica)) {
        tc_running_begin_job(replica, TC_JOB_ATTACH);
    }
}

/* ---- the cluster ---- */

static void advance_all(void)
{
    const bool pings = tc_loop_clock_ns() >= tc_running->ping_ns;
    if (pings)
        tc_running->ping_ns = tc_loop_clock_ns() + PING_NS;
    for (uint16_t node = 0; node < tc_running->count; node++) {
        struct tc_running_replica *replica = &tc_running->replicas[node];
        if (pings && replica->contact)
            tc_mux_tell(&replica->contact->mux, TC_MUX_PING, 0, 0);
        advance_replica(replica);
    }
}

static void handle_tick(void *self, uint32_t events)
{
    uint64_t count;
    if (read(tc_running->timer_watch.fd, &count, sizeof count) > 0)
        advance_all();
}

static int start_ticks(struct tc_loop *loop, struct tc_error *err)
{
    const struct timespec tick = {.tv_nsec = TICK_MS * 1000000L};
    const int fd = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC);
    if (fd >= 0 && timerfd_settime(fd, 0, &(struct itimerspec){tick, tick}, NULL) == 0 &&
        tc_loop_add(loop, &tc_running->timer_watch, fd, EPOLLIN, handle_tick, NULL) == 0)
        return 0;
    if (fd >= 0)
        close(fd);
    return tc_error_set(err, TC_EIO, "cannot make a timer for the relays");
}

int tc_running_watch(struct tc_loop *loop, const struct tc_running_sink *sink, struct tc_error *err)
{
    int status = start_ticks(loop, err);
    if (status < 0)
        return status;
    tc_running->loop = loop;
    tc_running->sink = *sink;
    for (uint16_t node = 0; status == 0 && node < tc_running->count; node++) {
        struct tc_running_replica *replica = &tc_running->replicas[node];
        replica->is_up = !tc_running_missing(node);
        if (replica->is_up && tc_running_follow_log(replica, true, err) < 0)
            return tc_error_wrap(err, "%s:%u: log of replica %u", tc_running->spec->path, replica->given->log_line,
                                 node);
        replica->is_new_relay = !replica->is_up;
        if (replica->contact && watch_contact(replica) < 0)
            status = tc_error_set(err, TC_EIO, "cannot watch the relay of replica %u", node);
    }
    return status;
}

/* True while the replica is on its way down. */
static bool is_ending(const struct tc_running_replica *replica)
{
    const bool is_checked = replica->job.kind == TC_JOB_CHECK || (replica->contact && replica->contact->mux.reason);
    return !replica->is_lost && (replica->has_exit || is_checked);
}

bool tc_running_is_busy(void)
{
    for (uint16_t node = 0; tc_running && node < tc_running->count; node++)
        if (is_ending(&tc_running->replicas[node]))
            return true;
    return false;
}

/* A run may end between a kill and the restart that was to follow. False: nothing is left to do for the replica. */
static bool revive_replica(struct tc_running_replica *replica)
{
    const bool can_start = !tc_running_obstacle(replica->node, TC_RESTART);
    replica->for_next_process = TC_FORWARD;
    replica->wants_start |= replica->is_killed && can_start;
    if (replica->contact)
        (void)tc_loop_turn(replica->contact->loop, 0);
    const bool is_dying = replica->asked != TC_FORWARD && can_start && !replica->is_lost &&
                          (replica->asked != TC_STOP || tc_running_engine(replica));
    return is_dying || replica->wants_start || replica->for_engine != TC_FORWARD || replica->job.kind == TC_JOB_ACT;
}

void tc_running_unwatch(void)
{
    const uint64_t until_ns = tc_loop_clock_ns() + REVIVE_NS;
    if (!tc_running->loop)
        return;
    tc_running->sink = (struct tc_running_sink){0};
    for (bool is_left = true; is_left && tc_loop_clock_ns() < until_ns;) {
        is_left = false;
        for (uint16_t node = 0; node < tc_running->count; node++)
            is_left |= revive_replica(&tc_running->replicas[node]);
        advance_all();
        (void)poll(NULL, 0, is_left ? TICK_MS : 0);
    }
    for (uint16_t node = 0; node < tc_running->count; node++)
        tc_loop_remove(tc_running->loop, &tc_running->replicas[node].watch);
    const int timer_fd = tc_running->timer_watch.fd;
    tc_loop_remove(tc_running->loop, &tc_running->timer_watch);
    close(timer_fd);
}
