/* The output of nodes: the pipes and terminals of processes that turncoat started, and the files of logs. It is copied,
 * split into lines and parsed, and the observations are sent to the engine. Pipes are always drained, because a full
 * pipe would block the node. */
#include "source.h"
#include "proxy/base/files/files.h"
#include "proxy/base/nodeset.h"

#include "proxy/base/array.h"
#include "repeats.h"
#include "upgrade.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <unistd.h>

#define DRAIN_BYTES    ((size_t)1 << 20)    /* of one stream in one turn, when all that it holds is wanted */
#define TERMINAL_BYTES 4095                 /* of one read of a terminal, at most */
#define BLOCK_BYTES    2000                 /* a burst from this size on may be a program's full buffer */
#define BUFFER_UNIT    512                  /* of which the sizes of such buffers are multiples */
#define SILENCE_NS     UINT64_C(1000000000) /* after which several decisions at once may have waited for a timer */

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

/* Some programs print their state again and again, and to several streams; others print each execution
 * once. Any file may be written anew with what it held. */
static bool is_repeated(struct tc_live_stream *stream, const struct tc_observation *observation)
{
    const struct tc_protocol *protocol = stream->source.live->config.line_protocol;
    const bool may_repeat = protocol && protocol->may_repeat_decisions;
    if (observation->node >= TC_REPLICAS_MAX || (!may_repeat && !stream->source.path))
        return false;
    const enum tc_live_repeat repeat =
        tc_live_repeats_find(observation, stream->bit, may_repeat && protocol->logs_once);
    if (repeat != TC_REPEAT_NONE && (stream->is_rereading || stream->is_dump)) {
        stream->is_dump |= stream->is_rewritten && repeat != TC_REPEAT_LATEST;
        return true;
    }
    if (may_repeat && (repeat == TC_REPEAT_LATEST || repeat == TC_REPEAT_MIRROR))
        return true;
    tc_live_repeats_add(observation, stream->bit);
    return false;
}

/* False: the execution is known. */
static bool accept_execution(struct tc_live_stream *stream, struct tc_slice line, struct tc_observation *execution)
{
    const bool is_new = !is_repeated(stream, execution);
    if (is_new && stream->has_unread && execution->executed.origin == TC_EXEC_EXECUTED)
        execution->executed.origin = TC_EXEC_TRANSFERRED;
    stream->has_unread &= !is_new;
    if (is_new && stream->may_skip)
        tc_live_dedup_gap(stream->source.live, stream->source.node);
    stream->may_skip = false;
    stream->decision_len = line.len;
    stream->burst.decisions += is_new;
    return is_new;
}

/* The command that failed is the reason of the node's exit; a panic before it says why. */
static void read_failed_command(const struct tc_live_source *source, struct tc_slice line)
{
    static const char words[] = TC_PROCESS_BESIDE_FAILED;
    const char *found = source->path ? NULL : memmem(line.data, line.len, words, sizeof words - 1);
    if (!found || source->node >= TC_REPLICAS_MAX)
        return;
    char *text = source->live->panics[source->node], panic[sizeof source->live->panics[0]];
    tc_nodeset_add(&source->live->failed_beside, source->node);
    found += strlen("turncoat: ");
    memcpy(panic, text, sizeof panic);
    const int len = (int)((const char *)line.data + line.len - found);
    snprintf(text, sizeof panic, "%.*s%s%.100s", len < 150 ? len : 150, found, *panic ? ": " : "", panic);
    for (char *at = text; *at; at++)
        if (iscntrl((unsigned char)*at))
            *at = ' ';
}

static void report_line(struct tc_live_stream *stream, struct tc_slice line, struct tc_observation *observation)
{
    struct tc_live_source *source = stream->owner;
    struct tc_live *live = source->live;
    struct tc_error err = {0};
    /* One process may log for several clients, but not for another replica. */
    if (source->path && source->node < TC_CLIENT_FIRST && observation->node < TC_CLIENT_FIRST &&
        observation->node != source->node) {
        const char *where = live->config.log_where[source->node];
        tc_error_set(&err, TC_EUSAGE,
                     "%s%s is given as the log of node %u, but its lines speak of node %u: are the logs swapped?",
                     where ? where : "", source->path, (unsigned)source->node, (unsigned)observation->node);
        tc_live_fail(live, TC_EUSAGE, &err);
        return;
    }
    if (source->node < TC_CLIENT_FIRST || observation->node < TC_CLIENT_FIRST || observation->node >= TC_NODES_MAX)
        observation->node = source->node;
    observation->incarnation = source->incarnation;
    observation->time_ns = tc_live_time_ns(live);
    if (!observation->text)
        observation->text = "";
    if (observation->kind == TC_OBS_EXECUTED && !accept_execution(stream, line, observation))
        return;
    if (stream->is_dump) { /* a copy of each version would grow with the square of the run's length */
        tc_live_copy_output(live, source->node, line);
        tc_live_copy_output(live, source->node, (struct tc_slice){(const uint8_t *)"\n", 1});
    }
    tc_live_upgrade_observe(live, observation);
    if (tc_live_dedup_accept(live, observation, TC_LIVE_FROM_OUTPUT))
        tc_live_step(live,
                     &(struct tc_event){.kind = TC_EV_OBSERVED, .node = observation->node, .observation = observation});
}

static void handle_line(struct tc_live_stream *stream, struct tc_slice line)
{
    struct tc_live_source *source = stream->owner;
    struct tc_live *live = source->live;
    struct tc_observation observation = {.node = source->node, .incarnation = source->incarnation};
    struct tc_error err = {0};
    live->stats.lines++;
    if (live->config.starting.line)
        live->config.starting.line(live->config.starting.self, source->node, line);
    if (live->config.line)
        live->config.line(live->config.line_self, source->node, line);
    if (source->node < TC_REPLICAS_MAX) {
        tc_trace_read(&live->traces[source->node], line, tc_live_time_ns(live));
        tc_last_words_read(&live->last_words[source->node], line, tc_live_time_ns(live));
    }
    read_failed_command(source, line);
    tc_live_upgrade_line(live, source->node, line);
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
    stream->has_unread |= result == TC_ESCRIPT;
    if (result == TC_LINE_FETCHED)
        tc_live_dedup_gap(live, source->node);
    if (source->log.is_shared || (result != 0 && !parse_full_disk(source, line, &observation))) {
        live->stats.lines_ignored++;
        return;
    }
    if (tc_live_start_halted(live, source->node, observation.kind))
        return;
    do
        report_line(stream, line, &observation);
    while (result == 0 && live->config.next_of_line &&
           live->config.next_of_line(live->config.line_protocol, &observation));
}

static bool append_line(struct tc_live_source *source, struct tc_slice part)
{
    if (part.len > TC_LIVE_LINE_MAX - source->line_len ||
        !TC_RESERVE(source->line, source->line_size, source->line_len + part.len))
        return false;
    memcpy(source->line + source->line_len, part.data, part.len);
    source->line_len += part.len;
    return true;
}

static void skip_line(struct tc_live_source *source)
{
    source->line_len = 0;
    if (!source->skipping)
        tc_live_note_overflow(source->live, source->node, "a line longer than %zu bytes was skipped", TC_LIVE_LINE_MAX);
    source->skipping = true;
}

static void finish_line(struct tc_live_stream *stream, struct tc_slice rest)
{
    struct tc_live_source *source = &stream->source;
    const bool is_told = stream->told_len > 0 && stream->told_len == source->line_len && rest.len == 0;
    if (!source->skipping && source->line_len > 0 && !append_line(source, rest))
        skip_line(source);
    if (!source->skipping && !is_told)
        handle_line(stream, source->line_len > 0 ? (struct tc_slice){source->line, source->line_len} : rest);
    source->line_len = stream->told_len = 0;
    source->skipping = false;
}

size_t tc_live_line_length(struct tc_slice bytes)
{
    size_t length = 0;
    while (length < bytes.len && bytes.data[length] != '\n' && bytes.data[length] != '\r')
        length++;
    return length;
}

/* A line ends with LF, with CR, or with any number of CRs and an LF, which may come in several reads. */
static void end_line(struct tc_live_stream *stream, struct tc_slice rest, uint8_t end)
{
    const bool is_empty = rest.len == 0 && stream->source.line_len == 0 && !stream->source.skipping;
    if (!is_empty || (end == '\n' && !stream->follows_cr))
        finish_line(stream, rest);
    stream->follows_cr = end == '\r' && (!is_empty || stream->follows_cr);
}

void tc_live_stream_feed(struct tc_live_stream *stream, struct tc_slice bytes)
{
    static const uint8_t mark[] = {0xef, 0xbb, 0xbf}; /* of UTF-8 */
    struct tc_live_source *source = &stream->source;
    struct tc_live *live = source->live;
    const bool has_mark = source->offset == 0 && bytes.len >= sizeof mark && memcmp(bytes.data, mark, sizeof mark) == 0;
    /* The event that this line reports may have happened in this turn: with the time of the turn's start the line would
     * precede its cause in another program's capture. */
    tc_loop_refresh_ns(live->loop);
    stream->burst.follows_silence |= tc_live_time_ns(live) - stream->read_ns >= SILENCE_NS;
    stream->burst.bytes += bytes.len;
    stream->read_ns = tc_live_time_ns(live);
    source->offset += bytes.len;
    if (!stream->is_dump)
        tc_live_copy_output(live, source->node, bytes);
    if (has_mark)
        bytes = (struct tc_slice){bytes.data + sizeof mark, bytes.len - sizeof mark};
    while (bytes.len > 0) {
        const size_t length = tc_live_line_length(bytes);
        const struct tc_slice part = {bytes.data, length};
        const bool has_end = length < bytes.len;
        if (has_end)
            end_line(stream, part, bytes.data[length]);
        else if (!source->skipping && !append_line(source, part))
            skip_line(source);
        bytes.data += length + has_end;
        bytes.len -= length + has_end;
    }
}

void tc_live_stream_pause(struct tc_live_stream *stream)
{
    struct tc_live_stream *owner = tc_live_stream_of(stream->owner);
    const bool has_several = stream->burst.decisions > 1;
    const bool is_block = stream->burst.bytes >= BLOCK_BYTES ? has_several || stream->source.line_len > 0
                                                             : has_several && stream->burst.follows_silence;
    if (stream->burst.decisions > 0) {
        owner->blocks += is_block;
        owner->singles += !is_block;
        stream->is_rereading = false;
    }
    memset(&stream->burst, 0, sizeof stream->burst);
}

/* A buffer that was full, or a process that was stopped, leaves a part of a line. A part of a decision would look like
 * another decision. */
static bool may_be_cut(const struct tc_live_stream *stream)
{
    const struct tc_live_stream *owner = tc_live_stream_of(stream->owner);
    return stream->source.offset % BUFFER_UNIT == 0 || stream->source.line_len < stream->decision_len ||
           (!stream->source.ended && owner->blocks > owner->singles);
}

void tc_live_stream_flush(struct tc_live_stream *stream, bool is_finished)
{
    const struct tc_live_source *source = &stream->source;
    if (source->line_len == stream->told_len || source->line_len == 0 || source->live->status ||
        (!is_finished && may_be_cut(stream)))
        return;
    stream->told_len = source->line_len;
    handle_line(stream, (struct tc_slice){source->line, source->line_len});
    tc_live_stream_pause(stream);
}

bool tc_live_stream_is_quiet(const struct tc_live_stream *stream)
{
    const struct tc_live *live = stream->source.live;
    return live->draining || tc_live_time_ns(live) - stream->read_ns >= TC_LIVE_QUIET_NS;
}

/* ---- reading ---- */

static void close_source(struct tc_live_source *source)
{
    tc_loop_remove(source->live->loop, &source->watch);
    close(source->fd);
    source->fd = -1;
    source->ended = true; /* freed by the next chores: this may be its own callback */
}

/* A read of fewer than `least` bytes is the last. */
static void read_stream(struct tc_live_stream *stream, size_t bytes_max, size_t least)
{
    struct tc_live_source *source = &stream->source;
    struct tc_live *live = source->live;
    while (stream->burst.bytes < bytes_max && source->fd >= 0 && !live->status) {
        const ssize_t got = read(source->fd, live->read_buffer, live->read_size);
        if (got > 0)
            tc_live_stream_feed(stream, (struct tc_slice){live->read_buffer, (size_t)got});
        else if (!source->path && (got == 0 || errno == EIO)) /* EIO: the end of a terminal */
            close_source(source);
        else if (got < 0 && errno != EAGAIN && errno != EINTR)
            stream->owner->log.trouble = errno;
        if (got < (ssize_t)least)
            break;
    }
    tc_live_stream_pause(stream);
    if (source->ended)
        tc_live_stream_flush(stream, false);
}

void tc_live_stream_drain(struct tc_live_stream *stream)
{
    read_stream(stream, DRAIN_BYTES, 1);
}

static void read_pipe(void *self, uint32_t events)
{
    struct tc_live_stream *stream = self;
    read_stream(stream, stream->source.live->read_size, TERMINAL_BYTES / 2);
}

void tc_live_stream_watch(struct tc_live_stream *stream)
{
    struct tc_live_source *source = &stream->source;
    if (tc_loop_add(source->live->loop, &source->watch, source->fd, EPOLLIN, read_pipe, stream))
        tc_live_fail(source->live, TC_EIO, NULL);
}

void tc_live_stream_init(struct tc_live_stream *stream, struct tc_live *live, uint16_t node,
                         struct tc_live_source *owner)
{
    stream->source.live = live;
    stream->source.node = node;
    stream->source.fd = stream->source.watch_number = -1;
    stream->owner = owner ? owner : &stream->source;
    stream->bit = tc_live_repeats_stream(node);
    stream->read_ns = tc_live_time_ns(live);
}

void tc_live_stream_free(struct tc_live_stream *stream)
{
    if (stream->source.fd >= 0)
        close_source(&stream->source);
    free(stream->source.line);
}

/* ---- all sources ---- */

static struct tc_live_stream *create_source(struct tc_live *live, uint16_t node)
{
    struct tc_live_stream *stream = calloc(1, sizeof *stream);
    if (!stream)
        return NULL;
    tc_live_stream_init(stream, live, node, NULL);
    stream->source.next = live->sources;
    live->sources = &stream->source;
    return stream;
}

static void free_source(struct tc_live_source *source)
{
    struct tc_live_stream *stream = tc_live_stream_of(source);
    tc_live_files_free(stream);
    tc_live_stream_free(stream);
    free(stream);
}

void tc_live_source_add(struct tc_live *live, uint16_t node, uint32_t incarnation, int fd)
{
    struct tc_live_stream *stream = create_source(live, node);
    if (!stream) {
        tc_files_close(fd);
        tc_live_fail(live, TC_EMEMORY, NULL);
        return;
    }
    struct tc_live_source *log = find_log(&stream->source);
    if (log)
        log->incarnation = incarnation;
    stream->source.incarnation = incarnation;
    stream->source.fd = fd;
    if (fd >= 0) /* else its bytes are fed to it */
        tc_live_stream_watch(stream);
}

/* Its files may be among those of another replica's log with the same pattern. */
void tc_live_source_finish(struct tc_live *live, uint16_t node)
{
    const char *path = live->config.log_paths[node];
    for (struct tc_live_source *source = live->sources; source; source = source->next)
        if (source->node == node && source->fd >= 0)
            tc_live_stream_drain(tc_live_stream_of(source));
        else if (path && source->path && strcmp(path, source->path) == 0)
            tc_live_files_poll(tc_live_stream_of(source));
}

int tc_live_sources_open(struct tc_live *live, struct tc_error *err)
{
    tc_arena_init(&live->line_arena, 4 * TC_LIVE_LINE_MAX);
    live->inotify_fd = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
    if (live->inotify_fd < 0 ||
        tc_loop_add(live->loop, &live->inotify_watch, live->inotify_fd, EPOLLIN, tc_live_files_notice, live))
        return tc_error_set(err, TC_EIO, "cannot watch log files: %s", strerror(errno));
    for (uint16_t node = 0; node < TC_NODES_MAX; node++) {
        if (!live->config.log_paths[node])
            continue;
        struct tc_live_stream *log = create_source(live, node);
        if (log)
            log->source.path = live->config.log_paths[node];
        if (!log || tc_live_files_open(log) < 0)
            return tc_error_set(err, TC_EMEMORY, "no memory for the logs of nodes");
    }
    return 0;
}

/* Reads the remaining output, clients before replicas: a replica logs an operation before its client sees it
 * completed. */
static void drain_sources(struct tc_live *live)
{
    for (int clients = 1; clients >= 0; clients--)
        for (struct tc_live_source *source = live->sources; source; source = source->next)
            if ((source->node >= TC_CLIENT_FIRST) == clients && source->fd >= 0)
                tc_live_stream_drain(tc_live_stream_of(source));
}

void tc_live_sources_poll(struct tc_live *live)
{
    if (live->draining)
        drain_sources(live);
    for (struct tc_live_source **at = &live->sources; *at;) {
        struct tc_live_stream *stream = tc_live_stream_of(*at);
        if (stream->source.ended) {
            *at = stream->source.next;
            free_source(&stream->source);
            continue;
        }
        tc_live_files_poll(stream);
        if (stream->source.line_len > stream->told_len && tc_live_stream_is_quiet(stream))
            tc_live_stream_drain(stream); /* the rest of the line may wait, if turncoat was held up */
        if (tc_live_stream_is_quiet(stream))
            tc_live_stream_flush(stream, false);
        at = &stream->source.next;
    }
    if (live->phase_begun && live->config.plan.phase_ns[TC_RUN_BEFORE] == 0)
        tc_live_logs_check_silence(live);
}

void tc_live_sources_free(struct tc_live *live)
{
    while (live->sources) {
        struct tc_live_source *source = live->sources;
        live->sources = source->next;
        free_source(source);
    }
    if (live->inotify_fd >= 0) {
        tc_loop_remove(live->loop, &live->inotify_watch);
        close(live->inotify_fd);
    }
    tc_live_copies_close(live);
    tc_live_repeats_free();
    tc_arena_free(&live->line_arena);
}
