/* Runs the steps of a cluster's `setup`, before any replica starts. */
#include "lab.h"
#include "proxy/cluster/commands.h"

#include <ctype.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/timerfd.h>
#include <unistd.h>

#define TAIL_MAX  600
#define READS_MAX 64 /* in one turn; they empty a full pipe */
#define SECOND_NS UINT64_C(1000000000)

enum { OUTPUT, ERRORS, TIMER, SUPERVISOR, WATCH_COUNT };

struct step {
    struct pollfd watches[WATCH_COUNT];
    char tail[TAIL_MAX + 4096]; /* its last output */
    size_t len;
    bool has_ended;
    int status;
};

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
        step->len = end < TAIL_MAX ? end : TAIL_MAX;
        memmove(step->tail, step->tail + end - step->len, step->len);
    }
}

/* Until the step ends or its time is up. */
static int await_step(struct tc_supervisor *supervisor, struct step *step, struct tc_error *err)
{
    while (!step->has_ended && !step->watches[TIMER].revents) {
        struct tc_process_event event;
        if (poll(step->watches, WATCH_COUNT, -1) < 0)
            return tc_error_set(err, errno == EINTR ? TC_EINTERRUPTED : TC_EIO, "setup: %s", strerror(errno));
        const int got = tc_supervisor_next(supervisor, &event);
        if (got < 0)
            return tc_error_set(err, got, "the supervisor exited during the setup");
        if (got > 0 && event.up) {
            step->watches[OUTPUT].fd = event.stdout_fd;
            step->watches[ERRORS].fd = event.stderr_fd;
        } else if (got > 0) {
            step->has_ended = true;
            step->status = event.status;
        }
        read_output(step, &step->watches[OUTPUT].fd);
        read_output(step, &step->watches[ERRORS].fd);
    }
    return 0;
}

static int report_step(struct step *step, uint64_t timeout_ns, struct tc_error *err)
{
    char what[120];
    if (!step->has_ended)
        snprintf(what, sizeof what, "did not end within %g s (ready_timeout in the cluster file sets this wait)",
                 (double)timeout_ns / 1e9);
    else if (step->status < 0)
        snprintf(what, sizeof what, "was ended by signal %d", -step->status);
    else
        snprintf(what, sizeof what, "ended with exit code %d", step->status);
    while (step->len > 0 && isspace((unsigned char)step->tail[step->len - 1]))
        step->len--;
    for (size_t i = 0; i < step->len; i++)
        if (iscntrl((unsigned char)step->tail[i]) && step->tail[i] != '\n')
            step->tail[i] = ' ';
    return tc_error_set(err, TC_EUNREACHABLE, "it %s%s%.*s", what,
                        step->len ? "\nits last output:\n" : "; it printed nothing", (int)step->len, step->tail);
}

static int run_step(struct tc_run_nodes *nodes, uint16_t node, struct tc_error *err)
{
    const uint64_t timeout_ns = tc_run_lab_timeout_ns(nodes);
    const struct itimerspec timeout = {.it_value = {(time_t)(timeout_ns / SECOND_NS), (long)(timeout_ns % SECOND_NS)}};
    struct step step = {.watches = {[OUTPUT] = {-1, POLLIN, 0},
                                    [ERRORS] = {-1, POLLIN, 0},
                                    [TIMER] = {timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC), POLLIN, 0},
                                    [SUPERVISOR] = {tc_supervisor_fd(nodes->supervisor), POLLIN, 0}}};
    int status = timerfd_settime(step.watches[TIMER].fd, 0, &timeout, NULL)
                     ? tc_error_set(err, TC_EIO, "cannot make a timer: %s", strerror(errno))
                     : tc_run_lab_start_node(nodes, node, err);
    if (status == 0)
        status = await_step(nodes->supervisor, &step, err);
    for (size_t i = 0; i < SUPERVISOR; i++)
        if (step.watches[i].fd >= 0)
            close(step.watches[i].fd);
    if (status == 0 && (!step.has_ended || step.status != 0))
        status = report_step(&step, timeout_ns, err);
    return status < 0 ? status : tc_commands_end_step(tc_run_lab_commands(nodes->lab), node, err);
}

int tc_run_lab_setup(struct tc_run_nodes *nodes, struct tc_error *err)
{
    const struct tc_cluster_spec *spec = &nodes->scenario->cluster;
    for (uint32_t i = 0; i < spec->setup_count; i++)
        if (run_step(nodes, (uint16_t)(TC_SETUP_FIRST + i), err) < 0)
            return tc_error_wrap(err, "%s: step %u of setup", spec->setup[i].origin, i + 1);
    return 0;
}
