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

#define TICK_MS      25
#define PING_NS      UINT64_C(500000000)
#define SILENCE_NS   (TC_RELAY_LEASE_NS - 2 * PING_NS) /* after which a relay may soon restore its network */
#define LAST_LOG_NS  UINT64_C(300000000)               /* for the last lines of a crashed replica to arrive */
#define CONTAINER_NS UINT64_C(1000000000)              /* for a container to end with its replica */
#define RETRY_NS     UINT64_C(200000000)               /* between two tries to attach, and */
#define QUICK_TRIES  100                               /* after so many, ten times as long */
#define START_NS     UINT64_C(60000000000)             /* for a restarted replica to listen */
#define REVIVE_NS    UINT64_C(30000000000)             /* at the end, for killed replicas to be started */

/* ---- the process ---- */

/* The report waits for the end of the container, as its engine knows more, and for the last words of a crash. Otherwise
 * it must precede the lines of the next process. */
static uint64_t find_exit_delay_ns(const struct tc_running_replica *replica)
{
    if (replica->asked != TC_FORWARD)
        return 0;
    if (tc_running_engine(replica))
        return replica->contact ? CONTAINER_NS : LAST_LOG_NS;
    const bool is_crash = tc_exit_judge(&replica->exit).cause == TC_EXIT_CRASHED;
    return is_crash && tc_running_has_output(replica->node) ? LAST_LOG_NS : 0;
}

/* An engine may report the exit after the relay has. Its status is that of the container's first process, which need
 * not be the replica's. */
static void record_exit(struct tc_running_replica *replica, struct tc_ending ending, bool is_of_engine)
{
    if (!replica->is_up)
        return;
    if (replica->has_exit && replica->exit.ending.status != TC_STATUS_UNKNOWN)
        ending.status = replica->exit.ending.status;
    replica->has_exit = replica->exit.is_set_up = true;
    replica->exit.ending = ending;
    replica->exit.is_proxy = replica->is_behind_proxy;
    replica->exit.may_be_probed = !is_of_engine && replica->location.way == TC_WAY_KUBERNETES;
    replica->exit_ns = tc_loop_clock_ns() + find_exit_delay_ns(replica);
}

static void report_exit(struct tc_running_replica *replica)
{
    tc_running_drain_log(replica);
    struct tc_exit_facts facts = replica->exit;
    facts.is_asked = replica->asked != TC_FORWARD;
    if (facts.is_asked)
        facts.ending.status = replica->asked == TC_STOP ? -SIGTERM : -SIGKILL;
    replica->is_killed = facts.is_asked;
    replica->wants_start = replica->asked == TC_RESTART;
    replica->is_up = replica->has_exit = false;
    replica->exit = (struct tc_exit_facts){0};
    replica->asked = replica->for_engine = TC_FORWARD;
    replica->tries = 0;
    TC_RUNNING_REPORT(exited, replica->node, facts);
}

static void report_process(struct tc_running_replica *replica)
{
    struct tc_error err = {0};
    const bool is_new_relay = replica->is_new_relay;
    const enum tc_verb waiting = replica->for_next_process;
    if (tc_running_follow_log(replica, false, &err) < 0)
        TC_RUNNING_REPORT(unobserved, replica->node, err.text);
    replica->is_up = true;
    replica->is_new_relay = replica->is_killed = replica->is_starting = replica->wants_start = false;
    replica->for_next_process = TC_FORWARD;
    TC_RUNNING_REPORT(found, replica->node, is_new_relay);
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
    replica->exit.was_paused |= replica->is_up && verb == TC_PAUSE;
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
    TC_RUNNING_REPORT(failed, replica->node, verb, why);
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
        const enum tc_ender ender = frame->id < TC_ENDER_COUNT ? (enum tc_ender)frame->id : TC_ENDER_UNKNOWN;
        record_exit(replica, (struct tc_ending){is_valid ? frame->value : TC_STATUS_UNKNOWN, ender}, false);
    } else if (frame->kind == TC_MUX_FOUND && replica->contact->pid) {
        if (replica->has_exit)
            report_exit(replica);
        if (!replica->is_up)
            report_process(replica);
    } else if (frame->kind == TC_MUX_ACTED) {
        handle_result(replica, frame);
    } else if (tc_running->sink.frame) {
        TC_RUNNING_REPORT(frame, replica->node, frame);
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
    TC_RUNNING_REPORT(detached, replica->node);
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
        TC_RUNNING_REPORT(lost, replica->node, job->error.text);
    } else if (kind == TC_JOB_CHECK) {
        record_exit(replica, job->ending, true);
    }
}

/* On this machine the next process may run in another network, which the relay does not see. */
static bool needs_search(const struct tc_running_replica *replica)
{
    const bool may_move = !tc_way_is_remote(replica->location.way);
    return !tc_running->is_closing && !replica->is_up && replica->location.way != TC_WAY_ELSEWHERE &&
           (!replica->contact || may_move) && tc_loop_clock_ns() >= replica->retry_ns;
}

/* True from the end of its relay until the engine has said why. */
static bool is_checked(const struct tc_running_replica *replica)
{
    return replica->job.kind == TC_JOB_CHECK || (replica->contact && replica->contact->mux.reason);
}

static void advance_replica(struct tc_running_replica *replica)
{
    if (replica->job.kind != TC_JOB_NONE && atomic_load(&replica->job.is_done))
        take_job(replica);
    if (replica->has_exit && tc_loop_clock_ns() >= replica->exit_ns &&
        (replica->asked != TC_FORWARD || !is_checked(replica)))
        report_exit(replica);
    tc_running_advance_log(replica);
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
    return !replica->is_lost && (replica->has_exit || is_checked(replica));
}

bool tc_running_is_busy(void)
{
    if (tc_running && !tc_running->end_ns)
        tc_running->end_ns = tc_loop_clock_ns();
    for (uint16_t node = 0; tc_running && node < tc_running->count; node++)
        if (is_ending(&tc_running->replicas[node]) || tc_running_is_log_in_doubt(&tc_running->replicas[node]))
            return true;
    return false;
}

/* A run may end between a kill and the restart that was to follow. False: nothing is left to do for the replica. */
static bool revive_replica(struct tc_running_replica *replica)
{
    const bool can_start = !tc_running_obstacle(replica->node, TC_RESTART);
    replica->for_next_process = TC_FORWARD;
    replica->wants_start |= replica->is_killed && can_start;
    const bool is_dying = replica->asked != TC_FORWARD && can_start && !replica->is_lost;
    return is_dying || replica->wants_start || replica->for_engine != TC_FORWARD || replica->job.kind == TC_JOB_ACT;
}

void tc_running_turn(void)
{
    if (!tc_running || !tc_running->loop)
        return;
    for (uint16_t node = 0; node < tc_running->count; node++)
        if (tc_running->replicas[node].contact)
            (void)tc_loop_turn(tc_running->replicas[node].contact->loop, 0);
    advance_all();
}

void tc_running_revive(void)
{
    if (!tc_running || !tc_running->loop)
        return;
    tc_running->sink = (struct tc_running_sink){0};
    const uint64_t until_ns = tc_loop_clock_ns() + REVIVE_NS;
    for (uint16_t node = 0; node < tc_running->count; node++) {
        struct tc_running_replica *replica = &tc_running->replicas[node];
        tc_running_free_log(replica);
        if (replica->exit.was_paused && replica->asked == TC_FORWARD)
            tell_relay(replica, TC_RESUME);
    }
    for (bool is_left = true; is_left && tc_loop_clock_ns() < until_ns;) {
        is_left = false;
        for (uint16_t node = 0; node < tc_running->count; node++)
            is_left |= revive_replica(&tc_running->replicas[node]);
        tc_running_turn();
        (void)poll(NULL, 0, is_left ? TICK_MS : 0);
    }
}

void tc_running_unwatch(void)
{
    if (!tc_running->loop)
        return;
    tc_running->is_closing = true;
    tc_running_revive();
    for (uint16_t node = 0; node < tc_running->count; node++)
        tc_loop_remove(tc_running->loop, &tc_running->replicas[node].watch);
    const int timer_fd = tc_running->timer_watch.fd;
    tc_loop_remove(tc_running->loop, &tc_running->timer_watch);
    close(timer_fd);
}
