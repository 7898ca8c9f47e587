/* The output of nodes: the pipes of processes that turncoat started, and the logs of external nodes. It is copied,
 * split into lines and parsed, and the observations are sent to the engine. Pipes are always drained, because a full
 * pipe would block the node. */
#define _GNU_SOURCE
#include "internal.h"
#include "proxy/base/names.h"
#include "repeats.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

#define READS_MAX 16 /* reads of one source in one turn */

/* ---- copying ---- */

static void copy_output(struct tc_live *live, uint16_t node, struct tc_slice bytes)
{
    int *fd = &live->log_fds[node];
    if (!live->config.log_dir || *fd == -2)
        return;
    if (*fd == -1) {
        char path[1024], name[8];
        snprintf(path, sizeof path, "%s/node-%s.log", live->config.log_dir, tc_node_name(node, name));
        *fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
    }
    errno = 0;
    if (*fd >= 0 && write(*fd, bytes.data, bytes.len) == (ssize_t)bytes.len)
        return;
    const char *reason = strerror(errno ? errno : ENOSPC); /* a partial write: the disk is full */
    if (*fd >= 0)
        close(*fd);
    *fd = -2;
    /* A note, not an overflow: the lines are still parsed, and no oracle reads the files. */
    tc_live_note(live, TC_OBS_NOTE, node, "the output of this node is no longer kept: %s", reason);
}

/* ---- lines ---- */

/* Recognises a full disk in the output of any program. It is not a fault of the node. */
static bool parse_full_disk(const struct tc_live_source *source, struct tc_slice line, struct tc_observation *out)
{
    static const char words[] = "o space left on device";
    const uint8_t *found = memmem(line.data, line.len, words, sizeof words - 1);
    if (!found || source->node >= TC_REPLICAS_MAX)
        return false;
    *out = (struct tc_observation){
        .kind = TC_OBS_COMPLAINT, .node = TC_NODE_NONE, .peer = TC_NODE_NONE, .text = "no space left on device"};
    return true;
}

/* The log of the node that printed this; NULL: none is given. */
static struct tc_live_source *find_log(const struct tc_live_source *output)
{
    const bool has_log = !output->path && output->live->config.log_paths[output->node];
    struct tc_live_source *log = has_log ? output->live->sources : NULL;
    while (log && (!log->path || log->node != output->node))
        log = log->next;
    return log;
}

/* Programs print their state again and again. Those of built-in protocols print each execution once. */
static bool is_repeated(const struct tc_live_source *source, const struct tc_observation *observation)
{
    const struct tc_protocol *protocol = source->live->config.line_protocol;
    if (observation->kind != TC_OBS_EXECUTED || observation->node >= TC_REPLICAS_MAX || !protocol ||
        !protocol->is_described)
        return false;
    if (tc_live_repeats_find(observation, 1) == TC_REPEAT_LATEST)
        return true;
    tc_live_repeats_add(observation, 1);
    return false;
}

static void handle_line(struct tc_live_source *source, struct tc_slice line)
{
    struct tc_live *live = source->live;
    struct tc_observation observation = {.node = source->node, .incarnation = source->incarnation};
    struct tc_error err = {0};
    live->stats.lines++;
    if (live->config.starting.line)
        live->config.starting.line(live->config.starting.self, source->node, line);
    struct tc_live_source *log = find_log(source);
    if (log && log->log.is_written)
        return; /* what it reports stands there; else its log is where the user had led its output */
    source->log.is_written = true;
    tc_arena_reset(&live->line_arena);
    const int result = live->config.parse_line ? live->config.parse_line(live->config.line_protocol, line,
                                                                         &live->line_arena, &observation, &err)
                                               : TC_EUNSUPPORTED;
    tc_live_log_count(source, result, &observation, &err);
    if (result != 0)
        tc_live_panic_read(source, line);
    if (log && result >= 0)
        log->log.is_replaced = true;
    if (result == TC_LINE_FETCHED)
        tc_live_dedup_gap(live, source->node);
    if (source->log.is_shared || (result != 0 && !parse_full_disk(source, line, &observation))) {
        live->stats.lines_ignored++;
        return;
    }
    if (tc_live_start_halted(live, source->node, observation.kind))
        return;
    /* One process may log for several clients, but not for another replica. */
    if (source->path && source->node < TC_CLIENT_FIRST && observation.node < TC_CLIENT_FIRST &&
        observation.node != source->node) {
        const char *where = live->config.log_where[source->node];
        tc_error_set(&err, TC_EUSAGE,
                     "%s%s is given as the log of node %u, but its lines speak of node %u: are the logs swapped?",
                     where ? where : "", source->path, (unsigned)source->node, (unsigned)observation.node);
        tc_live_fail(source->live, TC_EUSAGE, &err);
        return;
    }
    if (source->node < TC_CLIENT_FIRST || observation.node < TC_CLIENT_FIRST || observation.node >= TC_NODES_MAX)
        observation.node = source->node;
    observation.incarnation = source->incarnation;
    observation.time_ns = tc_live_time_ns(live);
    if (!observation.text)
        observation.text = "";
    if (is_repeated(source, &observation) || !tc_live_dedup_accept(live, &observation, TC_LIVE_FROM_OUTPUT))
        return;
    tc_live_step(live,
                 &(struct tc_event){.kind = TC_EV_OBSERVED, .node = observation.node, .observation = &observation});
}

static bool append_line(struct tc_live_source *source, struct tc_slice part)
{
    if (part.len > TC_LIVE_LINE_MAX - source->line_len)
        return false;
    if (part.len > source->line_size - source->line_len) {
        size_t size = source->line_size ? source->line_size : 1024;
        while (size < source->line_len + part.len)
            size *= 2;
        uint8_t *line = realloc(source->line, size);
        if (!line)
            return false;
        source->line = line;
        source->line_size = size;
    }
    memcpy(source->line + source->line_len, part.data, part.len);
    source->line_len += part.len;
    return true;
}

static void skip_line(struct tc_live_source *source)
{
    source->line_len = 0;
    if (!source->skipping)
        tc_live_note(source->live, TC_OBS_OVERFLOW, source->node, "a line longer than %zu bytes was skipped",
                     TC_LIVE_LINE_MAX);
    source->skipping = true;
}

static void finish_line(struct tc_live_source *source, struct tc_slice rest)
{
    if (source->skipping) {
        source->skipping = false;
        return;
    }
    if (source->line_len == 0) {
        handle_line(source, rest);
        return;
    }
    if (append_line(source, rest)) {
        const struct tc_slice line = {source->line, source->line_len};
        source->line_len = 0;
        handle_line(source, line);
    } else {
        skip_line(source);
        source->skipping = false;
    }
}

static void split_lines(struct tc_live_source *source, struct tc_slice bytes)
{
    copy_output(source->live, source->node, bytes);
    while (bytes.len > 0) {
        const uint8_t *newline = memchr(bytes.data, '\n', bytes.len);
        const size_t length = newline ? (size_t)(newline - bytes.data) : bytes.len;
        const struct tc_slice part = {bytes.data, length};
        if (newline)
            finish_line(source, part);
        else if (!source->skipping && !append_line(source, part))
            skip_line(source);
        bytes.data += length + (newline != NULL);
        bytes.len -= length + (newline != NULL);
    }
}

/* ---- reading ---- */

static void close_source(struct tc_live_source *source)
{
    tc_loop_remove(source->live->loop, &source->watch);
    close(source->fd);
    source->fd = -1;
    source->ended = true; /* freed by the next chores: this may be its own callback */
}

static void read_source(struct tc_live_source *source, int reads_max)
{
    struct tc_live *live = source->live;
    for (int i = 0; i < reads_max && source->fd >= 0 && !live->status; i++) {
        const ssize_t got = read(source->fd, live->read_buffer, live->read_size);
        if (got > 0) {
            /* The event that this line reports may have happened in this turn: with the time of the turn's start the
             * line would precede its cause in another program's capture. */
            tc_loop_refresh_ns(live->loop);
            source->offset += (uint64_t)got;
            split_lines(source, (struct tc_slice){live->read_buffer, (size_t)got});
            continue;
        }
        if (got == 0 && !source->path)
            close_source(source);
        if (got < 0 && errno != EAGAIN && errno != EINTR)
            source->log.trouble = errno;
        return; /* no more data for now */
    }
}

static void read_pipe(void *self, uint32_t events)
{
    read_source(self, 1);
}

static struct tc_live_source *create_source(struct tc_live *live, uint16_t node, uint32_t incarnation)
{
    struct tc_live_source *source = calloc(1, sizeof *source);
    if (!source)
        return NULL;
    source->live = live;
    source->node = node;
    source->incarnation = incarnation;
    source->fd = source->watch_number = -1;
    source->next = live->sources;
    live->sources = source;
    return source;
}

void tc_live_source_add(struct tc_live *live, uint16_t node, uint32_t incarnation, int fd)
{
    struct tc_live_source *source = create_source(live, node, incarnation);
    if (!source) {
        close(fd);
        tc_live_fail(live, TC_EMEMORY, NULL);
        return;
    }
    source->fd = fd;
    struct tc_live_source *log = find_log(source);
    if (log)
        log->incarnation = incarnation;
    if (tc_loop_add(live->loop, &source->watch, fd, EPOLLIN, read_pipe, source))
        tc_live_fail(live, TC_EIO, NULL);
}

void tc_live_source_finish(struct tc_live *live, uint16_t node)
{
    for (struct tc_live_source *source = live->sources; source; source = source->next)
        if (source->node == node && !source->path && source->fd >= 0)
            read_source(source, READS_MAX);
}

/* ---- logs of external nodes ---- */

static void open_log(struct tc_live_source *source, bool from_end)
{
    struct tc_live *live = source->live;
    struct stat info;
    source->log.trouble = 0;
    if (stat(source->path, &info)) {
        source->log.trouble = errno;
        return; /* missing: retried by the chores */
    }
    source->is_file = !S_ISFIFO(info.st_mode);
    /* A FIFO that is also opened for writing does not reach its end when its writers close it. */
    source->fd = open(source->path, (source->is_file ? O_RDONLY : O_RDWR) | O_NONBLOCK | O_CLOEXEC);
    if (source->fd < 0) {
        source->log.trouble = errno;
        return;
    }
    tc_live_log_compare(source);
    if (!source->is_file) {
        if (tc_loop_add(live->loop, &source->watch, source->fd, EPOLLIN, read_pipe, source))
            tc_live_fail(live, TC_EIO, NULL);
        return;
    }
    if (from_end) { /* skip what was written before the run */
        source->offset = (uint64_t)lseek(source->fd, 0, SEEK_END);
        tc_live_log_peek(source, source->offset);
    }
    source->watch_number = inotify_add_watch(live->inotify_fd, source->path, IN_MODIFY);
}

static void poll_file(struct tc_live_source *source)
{
    struct stat info;
    if (fstat(source->fd, &info) == 0 && (uint64_t)info.st_size < source->offset) {
        source->offset = (uint64_t)lseek(source->fd, 0, SEEK_SET); /* it was truncated */
        tc_live_dedup_gap(source->live, source->node);
    }
    read_source(source, READS_MAX);
}

/* Handles log rotation: once the old file is read completely, continues with the file that now has its name. */
static void follow_rotation(struct tc_live_source *source)
{
    struct stat own, named;
    if (fstat(source->fd, &own) || stat(source->path, &named) ||
        (own.st_ino == named.st_ino && own.st_dev == named.st_dev) || (uint64_t)own.st_size > source->offset)
        return;
    inotify_rm_watch(source->live->inotify_fd, source->watch_number);
    close(source->fd);
    source->fd = source->watch_number = -1;
    source->offset = 0;
    source->line_len = 0;
    open_log(source, false);
}

/* Reads the file that grew, or all files after inotify's queue overflowed (-1). Two sources may share a file. */
static void poll_files(struct tc_live *live, int watch_number)
{
    for (struct tc_live_source *source = live->sources; source; source = source->next)
        if (source->is_file && source->fd >= 0 && (watch_number < 0 || source->watch_number == watch_number))
            poll_file(source);
}

static void read_inotify(void *self, uint32_t events)
{
    struct tc_live *live = self;
    union {
        struct inotify_event event;
        char bytes[4096];
    } read_in;
    ssize_t got;
    while ((got = read(live->inotify_fd, read_in.bytes, sizeof read_in.bytes)) > 0) {
        int last = -2; /* skips repeated events of one file */
        for (size_t at = 0; at + sizeof read_in.event <= (size_t)got;) {
            struct inotify_event event;
            memcpy(&event, read_in.bytes + at, sizeof event);
            if (event.wd != last)
                poll_files(live, event.wd);
            last = event.wd;
            at += sizeof event + event.len;
        }
    }
}

int tc_live_sources_open(struct tc_live *live, struct tc_error *err)
{
    tc_arena_init(&live->line_arena, 4 * TC_LIVE_LINE_MAX);
    live->inotify_fd = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
    if (live->inotify_fd < 0 ||
        tc_loop_add(live->loop, &live->inotify_watch, live->inotify_fd, EPOLLIN, read_inotify, live))
        return tc_error_set(err, TC_EIO, "cannot watch log files: %s", strerror(errno));
    for (uint16_t node = 0; node < TC_NODES_MAX; node++) {
        if (!live->config.log_paths[node])
            continue;
        struct tc_live_source *source = create_source(live, node, 0);
        if (!source)
            return tc_error_set(err, TC_EMEMORY, "no memory for the logs of nodes");
        source->path = live->config.log_paths[node];
        open_log(source, true);
    }
    return 0;
}

static void free_line_source(struct tc_live_source *source)
{
    if (source->fd >= 0)
        close_source(source);
    free(source->line);
    free(source);
}

/* Reads the remaining output, clients before replicas: a replica logs an operation before its client sees it
 * completed. */
static void drain_sources(struct tc_live *live)
{
    for (int clients = 1; clients >= 0; clients--)
        for (struct tc_live_source *source = live->sources; source; source = source->next)
            if ((source->node >= TC_CLIENT_FIRST) == clients && source->fd >= 0 && !source->is_file)
                read_source(source, READS_MAX);
}

void tc_live_sources_poll(struct tc_live *live)
{
    if (live->draining)
        drain_sources(live);
    for (struct tc_live_source **at = &live->sources; *at;) {
        struct tc_live_source *source = *at;
        if (source->ended) {
            *at = source->next;
            free_line_source(source);
            continue;
        }
        if (source->fd < 0)
            open_log(source, false);
        if (source->fd >= 0 && source->is_file) {
            poll_file(source);
            follow_rotation(source);
        }
        at = &source->next;
    }
}

void tc_live_sources_free(struct tc_live *live)
{
    while (live->sources) {
        struct tc_live_source *source = live->sources;
        live->sources = source->next;
        free_line_source(source);
    }
    if (live->inotify_fd >= 0) {
        tc_loop_remove(live->loop, &live->inotify_watch);
        close(live->inotify_fd);
    }
    for (size_t i = 0; i < TC_NODES_MAX; i++)
        if (live->log_fds[i] >= 0)
            close(live->log_fds[i]);
    tc_live_repeats_free();
    tc_arena_free(&live->line_arena);
}
