/* Runs the steps of `setup`, in the clients' network. Replicas find what a step wrote to its mounts and, if the step
 * has no image, to its directory. A step with runs = "throughout" that fails at any time ends the run. A step with
 * runs = "with load" does not tell the oracles that a load is running, which only `load` does. */
#include "setup.h"

#include "lab.h"
#include "proxy/nodes/start/commands.h"
#include "proxy/worlds/live/start.h"

#include <ctype.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/timerfd.h>
#include <unistd.h>

#define TAIL_MAX  600
#define READS_MAX 64       /* in one turn; they empty a full pipe */
#define TICK_NS   20000000 /* between two looks at a service's port */

struct step {
    int pipes[2];               /* its output and errors; -1: closed */
    char tail[TAIL_MAX + 4096]; /* its last output */
    size_t len;
    int pid; /* 0: not started */
    bool is_healthy, has_ended;
};

static struct {
    struct step steps[TC_SETUP_MAX];
    uint32_t count; /* of the steps whose turn has come */
    char note[TC_SETUP_MAX * 1024];
} setup;

/* ---- failures ---- */

static void add_note(const char *name, const char *what, const char *output)
{
    const size_t len = strlen(setup.note);
    snprintf(setup.note + len, sizeof setup.note - len, "%s%s %s%s%s", len ? "; " : "", name, what, *output ? ": " : "",
             output);
    for (char *at = setup.note; (at = strpbrk(at, "\n\t"));)
        *at = ' ';
}

/* 0 if the run can go on without the step, which is noted; else TC_EUNREACHABLE. A client may give up under attack. */
static int report_step(const struct tc_run_nodes *nodes, uint32_t index, const char *what, const char *output,
                       struct tc_error *err)
{
    const struct tc_start_spec *start = &nodes->scenario->cluster.setup[index];
    const bool lacks_image = tc_start_has_image(start) && !start->container.root;
    char number[32];
    snprintf(number, sizeof number, "command %u of setup", index + 1);
    const char *name = start->container.names.count > 0 ? start->container.names.row : number;
    if (!start->is_optional && start->runs != TC_RUNS_WITH_LOAD)
        return tc_error_set(err, TC_EUNREACHABLE, "%s: %s: it %s%s%s%s", start->origin, name, what,
                            lacks_image ? ", with this machine's programs in place of its image" : "",
                            *output ? "\nits last output:\n" : "; it printed nothing", output);
    add_note(name, what, output);
    return 0;
}

static int report_exit(const struct tc_run_nodes *nodes, uint32_t index, int status, const char *output,
                       struct tc_error *err)
{
    char what[64];
    snprintf(what, sizeof what, status < 0 ? "was ended by signal %d" : "ended with exit code %d",
             status < 0 ? -status : status);
    return status == 0 ? 0 : report_step(nodes, index, what, output, err);
}

static const char *format_tail(struct step *step)
{
    while (step->len > 0 && isspace((unsigned char)step->tail[step->len - 1]))
        step->len--;
    for (size_t i = 0; i < step->len; i++)
        if (iscntrl((unsigned char)step->tail[i]) && step->tail[i] != '\n')
            step->tail[i] = ' ';
    step->tail[step->len] = '\0';
    return step->tail;
}

static int report_timeout(const struct tc_run_nodes *nodes, uint32_t index, struct tc_error *err)
{
    const struct tc_start_spec *start = &nodes->scenario->cluster.setup[index];
    char aim[32] = "pass its health check", what[160];
    if (start->ready_port)
        snprintf(aim, sizeof aim, "listen on port %u", start->ready_port);
    snprintf(what, sizeof what, "did not %s within %g s (ready_timeout in the cluster file sets this wait)",
             start->runs == TC_RUNS_ONCE ? "end" : aim, (double)tc_run_lab_timeout_ns(nodes) / 1e9);
    return report_step(nodes, index, what, format_tail(&setup.steps[index]), err);
}

const char *tc_run_setup_note(void)
{
    return setup.note;
}

/* ---- before the replicas ---- */

static void read_output(struct step *step, int *fd)
{
    for (int i = 0; *fd >= 0 && i < READS_MAX; i++) {
        const ssize_t got = read(*fd, step->tail + step->len, sizeof step->tail - step->len);
        if (got < 0)
            return;
        if (got == 0) {
            close(*fd);
            *fd = -1;
        }
        const size_t end = step->len + (size_t)got;
        step->is_healthy |= memmem(step->tail, end, TC_PROCESS_HEALTHY, strlen(TC_PROCESS_HEALTHY)) != NULL;
        step->len = end < TAIL_MAX ? end : TAIL_MAX;
        memmove(step->tail, step->tail + end - step->len, step->len);
    }
}

/* Waits for the timer, or for output or an event of any step: a service must not block on a full pipe. */
static int poll_steps(struct tc_run_nodes *nodes, int timer, struct tc_error *err)
{
    struct pollfd watches[2 + 2 * TC_SETUP_MAX] = {{timer, POLLIN, 0},
                                                   {tc_supervisor_fd(nodes->supervisor), POLLIN, 0}};
    struct tc_process_event event;
    for (uint32_t i = 0; i < 2 * setup.count; i++)
        watches[2 + i] = (struct pollfd){setup.steps[i / 2].pipes[i % 2], POLLIN, 0};
    if (poll(watches, 2 + 2 * setup.count, -1) < 0)
        return tc_error_set(err, errno == EINTR ? TC_EINTERRUPTED : TC_EIO, "setup: %s", strerror(errno));
    const int got = tc_supervisor_next(nodes->supervisor, &event);
    for (uint32_t i = 0; i < 2 * setup.count; i++)
        read_output(&setup.steps[i / 2], &setup.steps[i / 2].pipes[i % 2]);
    if (got <= 0)
        return got < 0 ? tc_error_set(err, got, "the supervisor exited during the setup") : 0;
    const uint32_t index = (uint32_t)event.node - TC_SETUP_FIRST;
    struct step *step = &setup.steps[index];
    if (event.up) {
        *step = (struct step){.pipes = {event.stdout_fd, event.stderr_fd}, .pid = event.pid};
        return 0;
    }
    step->has_ended = true;
    return report_exit(nodes, index, event.status, format_tail(step), err);
}

static bool is_awaited(const struct tc_start_spec *start, const struct step *step)
{
    if (step->has_ended || !step->pid || start->runs == TC_RUNS_ONCE)
        return !step->has_ended;
    if (start->ready_port)
        return !tc_run_lab_is_listening(step->pid, start->ready_port);
    return start->healthy.count > 0 && !step->is_healthy;
}

static int run_step(struct tc_run_nodes *nodes, uint32_t index, struct tc_error *err)
{
    const struct tc_start_spec *start = &nodes->scenario->cluster.setup[index];
    const uint16_t node = (uint16_t)(TC_SETUP_FIRST + index);
    if (tc_run_lab_start_node(nodes, node, err) < 0)
        return tc_error_wrap(err, "%s", start->origin);
    const int timer = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK);
    if (timer < 0)
        return tc_error_set(err, TC_EIO, "cannot make a timer: %s", strerror(errno));
    (void)timerfd_settime(timer, 0, &(struct itimerspec){{0, TICK_NS}, {0, TICK_NS}}, NULL);
    int status = 0;
    for (uint64_t waited_ns = 0, ticks; status == 0 && is_awaited(start, &setup.steps[index]);) {
        if (waited_ns >= tc_run_lab_timeout_ns(nodes)) {
            status = report_timeout(nodes, index, err);
            break;
        }
        status = poll_steps(nodes, timer, err);
        if (read(timer, &ticks, sizeof ticks) > 0)
            waited_ns += ticks * TICK_NS;
    }
    close(timer);
    if (status == 0 && start->runs == TC_RUNS_ONCE &&
        tc_commands_end_step(tc_run_lab_commands(nodes->lab), node, err) < 0)
        return tc_error_wrap(err, "%s", start->origin);
    return status;
}

int tc_run_setup(struct tc_run_nodes *nodes, struct tc_error *err)
{
    const struct tc_cluster_spec *spec = &nodes->scenario->cluster;
    int status = 0;
    setup.note[0] = '\0';
    for (uint32_t node = 0; node < spec->cluster.n; node++) {
        const struct tc_start_spec *start = &spec->nodes[node].start;
        for (uint32_t i = 0; i < start->side_count; i++)
            if (start->sides[i]->left_out)
                add_note(start->sides[i]->name, "was not started", start->sides[i]->left_out);
    }
    for (uint32_t i = 0; status == 0 && i < spec->setup_count; i++) {
        setup.steps[i] = (struct step){.pipes = {-1, -1}};
        setup.count = i + 1;
        if (spec->setup[i].left_out)
            status = report_step(nodes, i, "was not started", spec->setup[i].left_out, err);
        else if (spec->setup[i].runs != TC_RUNS_WITH_LOAD)
            status = run_step(nodes, i, err);
    }
    return status;
}

/* ---- beside the replicas ---- */

void tc_run_setup_release(struct tc_live *live)
{
    for (uint32_t i = 0; i < 2 * setup.count; i++) {
        const struct step *step = &setup.steps[i / 2];
        const int fd = step->pipes[i % 2];
        if (fd >= 0 && live && !step->has_ended)
            tc_live_start_add_output(live, (uint16_t)(TC_SETUP_FIRST + i / 2), fd);
        else if (fd >= 0)
            close(fd);
    }
    setup.count = 0;
}

int tc_run_setup_start_load(void *self, struct tc_error *err)
{
    struct tc_run_nodes *nodes = self;
    const struct tc_cluster_spec *spec = &nodes->scenario->cluster;
    int status = 0;
    for (uint32_t i = 0; status == 0 && i < spec->setup_count; i++)
        if (spec->setup[i].runs == TC_RUNS_WITH_LOAD && !spec->setup[i].left_out)
            status = tc_run_lab_start_node(nodes, (uint16_t)(TC_SETUP_FIRST + i), err);
    return status == 0 && spec->clients.argument_count > 0 ? tc_run_lab_start_node(nodes, TC_CLIENT_FIRST, err)
                                                           : status;
}

bool tc_run_setup_handle_exit(void *self, uint16_t node, int status, const char *output)
{
    const struct tc_run_nodes *nodes = self;
    const uint32_t index = (uint32_t)node - TC_SETUP_FIRST;
    struct tc_error err = {0};
    if (index >= nodes->scenario->cluster.setup_count)
        return false;
    if (report_exit(nodes, index, status, *output ? output : format_tail(&setup.steps[index]), &err) < 0)
        tc_live_abort(nodes->live, &err);
    return true;
}
