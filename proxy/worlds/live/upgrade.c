/* Does an operator's part of an upgrade: asks a replica to exit, kills it if it has not after ten seconds, and starts
 * the other program. A script orders that, or the replica makes a planned stop.
 *
 * A second program that exits before it has decided may be broken, or may fail on the old data. Only the latter is a
 * finding. So after the run it is started once more, on the files with which the replica began. If it ends in the same
 * way there, it does not start. The exit codes 126 and 127, which shells and loaders use, need no such trial. */
#include "upgrade.h"

#include "internal.h"
#include "proxy/protocol/driver.h"
#include "start.h"

#include <assert.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define STOP_NS      UINT64_C(10000000000) /* as long as 'docker stop' waits */
#define TRIAL_NS     UINT64_C(2000000000)  /* a trial lasts this long, and twice as long as the failed process */
#define TRIAL_MAX_NS UINT64_C(60000000000)
#define TRIAL_MS     50                 /* between two looks at the clock */
#define OUTPUT_MAX   ((size_t)32 << 10) /* bytes that are kept of a second program's first output */

enum process_state { DOWN = 0, ORDERED, RUNNING };
enum change_state {
    UNCHANGED = 0,
    STOP_DUE,   /* its process is to be asked to exit */
    STOPPING,   /* it was asked, and is killed at due_ns */
    RESTART_DUE /* it has exited as planned, and starts again at due_ns */
};

struct replica {
    enum tc_start_kind program;    /* that it runs from its next start on: first or upgrade */
    enum tc_start_kind registered; /* the command that the supervisor has */
    enum process_state process;
    enum change_state change;
    uint64_t due_ns, up_ns;
    uint64_t decided;     /* its highest sequence number */
    bool is_held;         /* the attack has stopped it, and decides when it starts again */
    bool is_planned;      /* its latest process has made a planned stop */
    bool is_second;       /* its latest process runs the second program */
    bool is_second_known; /* that program has decided, so it does start */
    size_t output_len;
    char output[OUTPUT_MAX + 1];
};

struct tc_live_upgrades {
    struct tc_live_programs programs;
    struct {                   /* the first exit of a second program that had not decided */
        struct tc_error error; /* code 0: there was none */
        uint16_t node;
        int status;
        uint64_t lasted_ns;
    } failure;
    struct replica replicas[];
};

int tc_live_upgrades_open(struct tc_live *live, const struct tc_live_programs *programs, struct tc_error *err)
{
    assert(!live->upgrades && programs->count <= TC_REPLICAS_MAX);
    live->upgrades = calloc(1, sizeof *live->upgrades + programs->count * sizeof(struct replica));
    if (!live->upgrades)
        return tc_error_set(err, TC_EMEMORY, "no memory for the replicas' programs");
    live->upgrades->programs = *programs;
    return 0;
}

static struct replica *find_replica(const struct tc_live *live, uint16_t node)
{
    return live->upgrades && node < live->upgrades->programs.count ? &live->upgrades->replicas[node] : NULL;
}

static const char *find_name(const struct tc_live *live, uint16_t node, enum tc_start_kind kind)
{
    return live->upgrades->programs.name(live->upgrades->programs.self, node, kind);
}

/* ---- stopping and starting ---- */

void tc_live_start_as(struct tc_live *live, uint16_t node, enum tc_start_kind kind)
{
    struct replica *r = find_replica(live, node);
    struct tc_error err = {0};
    if (!r)
        return;
    const struct tc_live_programs *programs = &live->upgrades->programs;
    if (!find_name(live, node, kind))
        kind = r->program;
    r->registered = kind;
    r->process = ORDERED;
    r->change = UNCHANGED;
    r->is_held = false;
    if (programs->start(programs->self, node, kind, &err) < 0)
        tc_live_fail(live, tc_error_wrap(&err, "replica %u", node), &err);
}

static void stop_or_start(struct tc_live *live, uint16_t node, struct replica *r)
{
    assert(r->process != ORDERED);
    /* A process that was forked just now would miss the signal, and has nothing to save. */
    if (r->process == DOWN || (r->up_ns == tc_live_time_ns(live) && !r->is_planned)) {
        tc_live_start_as(live, node, r->program);
        return;
    }
    r->change = STOPPING;
    r->due_ns = tc_live_time_ns(live) + STOP_NS;
    (void)tc_supervisor_act(live->config.supervisor, node, TC_UPGRADE, NULL); /* its own end is noticed elsewhere */
}

static void change_program(struct tc_live *live, uint16_t node, struct replica *r, enum tc_start_kind kind)
{
    r->program = find_name(live, node, kind) ? kind : TC_START_FIRST;
    r->is_held = false;
    if (r->process == ORDERED) /* a signal could reach either process */
        r->change = STOP_DUE;
    else if (r->change != STOPPING)
        stop_or_start(live, node, r);
}

bool tc_live_upgrade_act(struct tc_live *live, uint16_t node, enum tc_verb verb)
{
    struct replica *r = find_replica(live, node);
    if (!r || !live->config.supervisor || verb == TC_PAUSE || verb == TC_RESUME || verb == TC_BACK_UP ||
        verb == TC_BURST)
        return false;
    if (verb == TC_UPGRADE || verb == TC_DOWNGRADE) {
        change_program(live, node, r, verb == TC_UPGRADE ? TC_START_UPGRADE : TC_START_FIRST);
        return true;
    }
    if (verb == TC_RESTART && r->registered != r->program) {
        tc_live_start_as(live, node, r->program);
        return true;
    }
    r->change = UNCHANGED;
    r->is_held = !tc_action_has(verb, TC_STARTS);
    if (!r->is_held)
        r->process = ORDERED;
    else if (r->process == ORDERED) /* the start may be cancelled, but an exit follows in any case */
        r->process = RUNNING;
    return false;
}

void tc_live_upgrades_turn(struct tc_live *live)
{
    for (uint16_t node = 0; find_replica(live, node) && !live->draining && !live->status; node++) {
        struct replica *r = find_replica(live, node);
        const bool is_due = tc_live_time_ns(live) >= r->due_ns;
        if (r->change == STOPPING && r->process == DOWN) {
            tc_live_start_as(live, node, r->program);
        } else if (r->change == STOPPING && is_due) {
            tc_live_start_as(live, node, r->program);
            tc_live_note(live, TC_NOTE_NODE, node, "replica %u did not exit within %g s, and is killed", node,
                         (double)STOP_NS / 1e9);
        } else if (r->change == STOP_DUE ? r->process != ORDERED : r->change == RESTART_DUE && is_due) {
            stop_or_start(live, node, r);
            tc_live_step(live, &(struct tc_event){.kind = TC_EV_NODE_STOPPING, .node = node});
        }
    }
}

/* ---- planned stops ---- */

/* Whether the line has the parts of the pattern between its stars, in their order. */
static bool has_pattern(struct tc_slice line, const char *pattern)
{
    while (*(pattern += strspn(pattern, "*"))) {
        const size_t len = strcspn(pattern, "*");
        const uint8_t *found = line.len >= len ? memmem(line.data, line.len, pattern, len) : NULL;
        if (!found)
            return false;
        line = (struct tc_slice){found + len, line.len - (size_t)(found + len - line.data)};
        pattern += len;
    }
    return true;
}

/* Programs stop before or after they report the planned height. The second program must get past it. */
static bool is_at_planned_height(const struct tc_live *live, const struct replica *r)
{
    const uint64_t height = live->upgrades->programs.planned->height;
    return height > 0 && !r->is_second && (r->decided == height || r->decided == height - 1);
}

static void begin_planned_stop(struct tc_live *live, uint16_t node, struct replica *r, bool is_for_upgrade)
{
    if (r->is_planned)
        return;
    r->is_planned = true;
    if (is_for_upgrade && !r->is_second && r->program == TC_START_FIRST && find_name(live, node, TC_START_UPGRADE)) {
        r->program = TC_START_UPGRADE;
        if (!r->is_held && r->change == UNCHANGED)
            r->change = STOP_DUE;
    }
    tc_live_note(live, TC_NOTE_PLANNED_STOP, node, "replica %u stops as planned", node);
}

bool tc_live_has_planned_stop(const struct tc_live *live, uint16_t node)
{
    const struct replica *r = find_replica(live, node);
    return r && r->is_planned;
}

static bool is_known_stop(const struct tc_live *live, uint16_t node, struct tc_slice line)
{
    for (const struct tc_stop_line *stop = live->upgrades->programs.stop_lines; stop && stop->pattern; stop++)
        if (has_pattern(line, stop->pattern) && (!stop->needs_upgrade || find_name(live, node, TC_START_UPGRADE)))
            return true;
    return false;
}

void tc_live_upgrade_line(struct tc_live *live, uint16_t node, struct tc_slice line)
{
    struct replica *r = find_replica(live, node);
    if (!r || line.len == 0)
        return;
    const struct tc_planned_stop *planned = live->upgrades->programs.planned;
    if (r->is_second && !r->is_second_known && line.len < OUTPUT_MAX - r->output_len) {
        memcpy(r->output + r->output_len, line.data, line.len);
        r->output_len += line.len;
        r->output[r->output_len++] = '\n';
    }
    /* Without a second program, the oracle crashes finds an upgrade plan in the text of the halt. */
    if (planned->log[0] && has_pattern(line, planned->log))
        begin_planned_stop(live, node, r, planned->restart_ns == 0);
    else if (is_known_stop(live, node, line))
        begin_planned_stop(live, node, r, true);
}

void tc_live_upgrade_observe(struct tc_live *live, const struct tc_observation *observation)
{
    struct replica *r = find_replica(live, observation->node);
    if (r && observation->kind == TC_OBS_HALTED && is_at_planned_height(live, r))
        begin_planned_stop(live, observation->node, r, live->upgrades->programs.planned->restart_ns == 0);
    if (!r || observation->kind != TC_OBS_EXECUTED)
        return;
    r->is_second_known |= r->is_second;
    if (observation->executed.sequence > r->decided)
        r->decided = observation->executed.sequence;
}

/* ---- exits ---- */

static void record_failure(struct tc_live *live, uint16_t node, struct replica *r, int status)
{
    struct tc_live_upgrades *u = live->upgrades;
    if (u->failure.error.code)
        return;
    const char *output = tc_live_start_reason(r->output, r->output_len);
    u->failure.node = node;
    u->failure.status = status;
    u->failure.lasted_ns = tc_live_time_ns(live) - r->up_ns;
    tc_error_set(&u->failure.error, TC_EUNREACHABLE, "replica %u does not start with %s: it %s %d%s%.600s", node,
                 find_name(live, node, TC_START_UPGRADE), status < 0 ? "was ended by signal" : "ended with exit code",
                 abs(status), *output ? "\nits last output:\n" : "; it printed nothing", output);
    if (status == 126 || status == 127)
        tc_live_fail(live, TC_EUNREACHABLE, &u->failure.error);
}

static void record_own_exit(struct tc_live *live, uint16_t node, struct replica *r, int status)
{
    const struct tc_planned_stop *planned = live->upgrades->programs.planned;
    if (r->is_second && !r->is_second_known && !r->is_planned)
        record_failure(live, node, r, status);
    if ((planned->has_exit && status == planned->exit_code) || is_at_planned_height(live, r))
        begin_planned_stop(live, node, r, planned->restart_ns == 0);
    if (r->is_planned && r->change == UNCHANGED && planned->restart_ns > 0) {
        r->change = RESTART_DUE;
        r->due_ns = tc_live_time_ns(live) + planned->restart_ns;
    }
}

bool tc_live_upgrade_event(struct tc_live *live, struct tc_event *event)
{
    struct replica *r = find_replica(live, event->node);
    if (r && event->kind == TC_EV_NODE_UP) {
        r->process = RUNNING;
        r->up_ns = tc_live_time_ns(live);
        r->is_planned = false;
        r->is_second = r->registered == TC_START_UPGRADE;
        r->output_len = 0;
        event->text = r->is_second ? find_name(live, event->node, TC_START_UPGRADE) : "";
    } else if (r && r->process == RUNNING) {
        r->process = DOWN;
        if (!r->is_held && r->change != STOPPING)
            record_own_exit(live, event->node, r, event->status);
        return live->status != TC_EUNREACHABLE;
    }
    return true;
}

/* ---- the trial ---- */

/* The output must be read, or the process would block. */
static void discard_output(struct tc_live *live, struct pollfd *output)
{
    if (!output->revents || read(output->fd, live->read_buffer, live->read_size) > 0)
        return;
    close(output->fd);
    output->fd = -1;
}

static void close_outputs(int first, int second)
{
    tc_files_close(first);
    tc_files_close(second);
}

/* Whether the next process of the node exits with this status before `until_ns`. */
static bool await_exit(struct tc_live *live, uint16_t node, int status, uint64_t until_ns)
{
    struct pollfd watches[] = {
        {tc_supervisor_fd(live->config.supervisor), POLLIN, 0}, {-1, POLLIN, 0}, {-1, POLLIN, 0}};
    struct tc_process_event event = {0};
    bool has_started = false, has_ended = false;
    for (int got = 0; got >= 0 && !has_ended && tc_live_now_ns(live) < until_ns && poll(watches, 3, TRIAL_MS) >= 0;) {
        discard_output(live, &watches[1]);
        discard_output(live, &watches[2]);
        got = tc_supervisor_next(live->config.supervisor, &event);
        if (got == 1 && event.node == node && event.up && !has_started) {
            has_started = true;
            watches[1].fd = event.stdout_fd;
            watches[2].fd = event.stderr_fd;
        } else if (got == 1) {
            has_ended = has_started && event.node == node;
            close_outputs(event.stdout_fd, event.stderr_fd);
        }
    }
    close_outputs(watches[1].fd, watches[2].fd);
    return has_ended && event.status == status;
}

int tc_live_upgrades_confirm(struct tc_live *live, struct tc_error *err)
{
    const struct tc_live_upgrades *u = live->upgrades;
    if (!u || !u->failure.error.code || u->replicas[u->failure.node].is_second_known)
        return 0;
    const uint64_t begin_ns = tc_live_now_ns(live), wait_ns = TRIAL_NS + 2 * u->failure.lasted_ns;
    const bool fails_again = wait_ns <= TRIAL_MAX_NS && u->programs.start_afresh(u->programs.self, u->failure.node) &&
                             await_exit(live, u->failure.node, u->failure.status, begin_ns + wait_ns);
    live->epoch_ns += tc_live_now_ns(live) - begin_ns; /* the trial is no part of the run */
    if (!fails_again)
        return 0;
    *err = u->failure.error;
    return TC_EUNREACHABLE;
}
