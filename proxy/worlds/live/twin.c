/* The second processes of replicas. The engine does not hear of their start and exit, and their output is only kept. */
#include "internal.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define TURN_READS 1    /* of a pipe in one turn */
#define LAST_READS 1024 /* of a pipe or file at its end */

struct output {
    struct tc_loop_watch watch;
    struct tc_live_twin *twin;
    int fd; /* -1: closed */
};

struct tc_live_twin {
    struct tc_live *live;
    struct tc_live_twin *next;
    uint16_t node;
    bool has_ended; /* by the engine's order */
    int log_fd;     /* -1: its output is not kept */
    struct output outputs[2];
};

static struct tc_live_twin *find_twin(const struct tc_live *live, uint16_t node)
{
    struct tc_live_twin *twin = live->twins;
    while (twin && twin->node != node)
        twin = twin->next;
    return twin;
}

static struct tc_live_twin *add_twin(struct tc_live *live, uint16_t node)
{
    char path[TC_SUBPATH_MAX];
    struct tc_live_twin *twin = malloc(sizeof *twin);
    if (!twin)
        return NULL;
    *twin = (struct tc_live_twin){.live = live, .next = live->twins, .node = node, .log_fd = -1};
    twin->outputs[0] = twin->outputs[1] = (struct output){.twin = twin, .fd = -1};
    live->twins = twin;
    if (live->config.log_dir) {
        snprintf(path, sizeof path, "%s/node-%u-twin.log", live->config.log_dir, node);
        twin->log_fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
    }
    return twin;
}

/* ---- output ---- */

/* False: the end is reached. A full disk is not reported, since no verdict depends on this log. */
static bool keep_output(const struct tc_live_twin *twin, int fd, int reads)
{
    uint8_t bytes[1 << 16];
    while (reads-- > 0) {
        const ssize_t got = read(fd, bytes, sizeof bytes);
        if (got <= 0)
            return got < 0 && (errno == EAGAIN || errno == EINTR);
        if (twin->log_fd >= 0)
            (void)!write(twin->log_fd, bytes, (size_t)got);
    }
    return true;
}

static void close_output(struct output *output)
{
    if (output->fd < 0)
        return;
    (void)keep_output(output->twin, output->fd, LAST_READS);
    tc_loop_remove(output->twin->live->loop, &output->watch);
    close(output->fd);
    output->fd = -1;
}

static void read_output(void *self, uint32_t events)
{
    struct output *output = self;
    if (!keep_output(output->twin, output->fd, TURN_READS))
        close_output(output);
}

/* A log that the process writes itself is in its copy of the data, which does not outlast the run. */
static void keep_files(const struct tc_live_twin *twin)
{
    const struct tc_live_network *network = &twin->live->config.network;
    const char *pattern = twin->log_fd >= 0 ? network->twin_log(network->self, twin->node) : "";
    glob_t found;
    if (!*pattern || glob(pattern, 0, NULL, &found) != 0)
        return;
    for (size_t i = 0; i < found.gl_pathc; i++) {
        const int fd = open(found.gl_pathv[i], O_RDONLY | O_NONBLOCK | O_CLOEXEC);
        if (fd < 0)
            continue;
        (void)keep_output(twin, fd, LAST_READS);
        close(fd);
    }
    globfree(&found);
}

/* ---- actions and events ---- */

void tc_live_twin_act(struct tc_live *live, uint16_t node, const struct tc_nodeset *nodes)
{
    const struct tc_live_network *network = &live->config.network;
    struct tc_live_twin *twin = find_twin(live, node);
    struct tc_error err = {0};
    if (!twin && !(twin = add_twin(live, node))) {
        tc_live_fail(live, TC_EMEMORY, NULL);
        return;
    }
    twin->has_ended = !nodes;
    if (network->twin(network->self, node, nodes, &err) < 0)
        tc_live_fail(live, tc_error_wrap(&err, "the second process of replica %u", node), &err);
    if (twin->has_ended)
        keep_files(twin);
    tc_live_survey_soon(live);
    live->survey_ns = tc_live_time_ns(live);
    live->is_survey_whole = true;
}

bool tc_live_twin_event(struct tc_live *live, const struct tc_process_event *event)
{
    struct tc_live_twin *twin = find_twin(live, (uint16_t)(event->node - live->config.network.count));
    const int fds[] = {event->stdout_fd, event->stderr_fd};
    if (!twin)
        return false;
    for (size_t i = 0; i < 2; i++) {
        struct output *output = &twin->outputs[i];
        close_output(output);
        output->fd = fds[i];
        if (fds[i] >= 0 && tc_loop_add(live->loop, &output->watch, fds[i], EPOLLIN, read_output, output))
            tc_live_fail(live, TC_EIO, NULL);
    }
    tc_live_survey_soon(live);
    if (!event->up && !twin->has_ended)
        tc_live_note(live, TC_NOTE_NODE, twin->node,
                     "the second process of replica %u ended by itself with %s %d, which is not judged: see "
                     "logs/node-%u-twin.log",
                     twin->node, event->status < 0 ? "signal" : "status", abs(event->status), twin->node);
    return true;
}

bool tc_live_twin_refuses(const struct tc_live_port *port)
{
    const struct tc_live_network *network = &port->live->config.network;
    return port->live->twins &&
           network->is_on_twin(network->self, port->listener->from, port->listener->to) != port->route.is_from_twin;
}

void tc_live_twins_free(struct tc_live *live)
{
    while (live->twins) {
        struct tc_live_twin *twin = live->twins;
        live->twins = twin->next;
        close_output(&twin->outputs[0]);
        close_output(&twin->outputs[1]);
        tc_files_close(twin->log_fd);
        free(twin);
    }
}
