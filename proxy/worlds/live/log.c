/* Checks that the logs of external nodes can be parsed. Otherwise a halted node or a fork would go unnoticed, so each
 * unusable log is reported before the attack begins.
 *
 * logfile.c and source.c read the logs by the rules in 'turncoat help log'. */
#include "log.h"

#include "proxy/base/nodeset.h"
#include "proxy/base/pattern.h"
#include "source.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define PEEK_MAX     ((size_t)64 << 10)
#define AHEAD        2  /* decisions that a log may lag behind if the protocol decides one after another */
#define AHEAD_ALL    8  /* … and all logs together, under an attack */
#define AHEAD_WINDOW 64 /* … and if it decides many concurrently */
/* Of a pattern from which no line came. */
#define NO_MATCH                                                                                                       \
    "matches no file with new lines that the replica's process has open or has its pid in the name: is each line "     \
    "flushed?"

void tc_live_log_count(struct tc_live_source *source, int result, const struct tc_observation *observation,
                       const struct tc_error *err)
{
    struct tc_live_log *log = &source->log;
    log->lines++;
    log->known += result >= 0;
    log->valueless += result == TC_LINE_NO_VALUE;
    if (result == 0 && observation->kind == TC_OBS_EXECUTED) {
        log->executions++;
        if (!source->path)
            tc_nodeset_add(&source->live->printers, source->node);
    }
    if (result == TC_EMALFORMED && !log->broken[0])
        snprintf(log->broken, sizeof log->broken, "%s", err->text);
}

void tc_live_log_peek(struct tc_live_source *source, uint64_t size)
{
    struct tc_live *live = source->live;
    struct tc_live_source *log = tc_live_stream_of(source)->owner;
    static uint8_t bytes[PEEK_MAX]; /* static: only one thread opens the live world */
    const uint64_t from = size > PEEK_MAX ? size - PEEK_MAX : 0;
    const ssize_t got = live->config.parse_line ? pread(source->fd, bytes, PEEK_MAX, (off_t)from) : 0;
    const size_t count = got > 0 ? (size_t)got : 0;
    for (size_t at = 0, len = 0; at < count; at += len + 1) {
        len = tc_live_line_length((struct tc_slice){bytes + at, count - at});
        if (len == 0 || at + len == count || (at == 0 && from > 0)) /* the first and the last line may be incomplete */
            continue;
        struct tc_observation observation = {.node = source->node, .incarnation = source->incarnation};
        struct tc_error err = {0};
        tc_arena_reset(&live->line_arena);
        const int result = live->config.parse_line(live->config.line_protocol, (struct tc_slice){bytes + at, len},
                                                   &live->line_arena, &observation, &err);
        tc_live_log_count(log, result, &observation, &err);
    }
    log->log.executions = log->log.valueless = 0; /* executions before the run do not count */
}

/* True if this node has decided more, since it first voted, than its log may lag behind. A node that only fetches
 * others' decisions does not log them. */
static bool has_decided(const struct tc_live *live, uint16_t node)
{
    const uint64_t ahead = live->config.plan.decides_always ? AHEAD : AHEAD_WINDOW;
    return live->votes[node].last - live->votes[node].first >= ahead;
}

/* The fault of this log; NULL: none found. */
static const char *find_log_fault(const struct tc_live_source *source, char text[static 320])
{
    const struct tc_live_log *log = &source->log;
    if (!source->path)
        return tc_nodeset_has(&source->live->printers, source->node) || !has_decided(source->live, source->node)
                   ? NULL
                   : "tells none of its decisions in a form that turncoat knows; if a file does, name it as its `log`; "
                     "if it has a buffer, flush each line";
    if (log->is_replaced && !log->is_written)
        return NULL;
    const bool is_early =
        source->live->config.starting.ready && !source->live->draining && !has_decided(source->live, source->node);
    if (log->trouble == ENOENT && is_early)
        return NULL; /* the replica may create it with its first decision */
    if (log->trouble) {
        snprintf(text, 320, "cannot be read: %s", strerror(log->trouble));
        return text;
    }
    if (log->is_shared)
        return "is that of another replica as well: each needs a file of its own";
    if (log->lines > 0 && log->known == 0) {
        snprintf(text, 320, "is not understood: none of its %" PRIu64 " lines is of a known format%s%s", log->lines,
                 log->broken[0] ? "; one has " : "", log->broken);
        return text;
    }
    if (log->executions > 0 || !has_decided(source->live, source->node))
        return NULL;
    if (log->valueless > 0)
        return "tells no block hashes";
    if (log->lines == 0 && tc_is_pattern(source->path))
        return NO_MATCH;
    if (log->lines == 0)
        return "stays empty, though the node decides: is it the log of this node? Is each line flushed?";
    snprintf(text, 320, "tells no decisions, though the node makes some: is its log level lower than info?%s%s",
             log->broken[0] ? " One line has " : "", log->broken);
    return text;
}

bool tc_live_logs_decisions(const struct tc_live *live)
{
    const struct tc_protocol *protocol = live->config.line_protocol;
    return live->config.parse_line && (!protocol || tc_protocol_logs_decisions(protocol));
}

const char *tc_live_log_cause(const struct tc_live *live, uint16_t node, char text[static TC_LIVE_CAUSE_SIZE])
{
    const struct tc_live_source *source = NULL; /* of a process's two pipes, the one with more lines */
    for (const struct tc_live_source *at = tc_live_logs_decisions(live) ? live->sources : NULL; at; at = at->next)
        if (at->node == node && !at->path == !live->config.log_paths[node] &&
            (!source || at->log.lines > source->log.lines))
            source = at;
    if (!source)
        return NULL;
    const struct tc_live_log *log = &source->log;
    if (log->trouble)
        snprintf(text, TC_LIVE_CAUSE_SIZE, "its log cannot be read: %s", strerror(log->trouble));
    else if (log->is_shared)
        return "its log is that of another replica as well: each needs a file of its own";
    else if (log->valueless > 0)
        return "its log tells no block hashes: give its `rpc` address in the cluster file";
    else if (log->lines == 0 && source->path && tc_is_pattern(source->path))
        return "its log " NO_MATCH;
    else if (log->lines == 0 && source->path)
        return "its log stays empty: is it the right file, and is each line flushed?";
    else if (log->lines == 0)
        return "it prints nothing. If its output goes to a file, name that as its `log` in the cluster file; if the "
               "output is buffered, flush each line (stdbuf -oL, python -u)";
    else
        snprintf(text, TC_LIVE_CAUSE_SIZE,
                 "none of the %" PRIu64 " lines of its %s is a decision. Check the pattern and the log level%s",
                 log->lines, source->path ? "log" : "output",
                 source->path ? "" : "; flush each line; if decisions go to a file, name that as its `log`");
    return text;
}

bool tc_live_log_is_buffered(const struct tc_live *live, uint16_t node)
{
    for (struct tc_live_source *source = live->sources; source; source = source->next)
        if (source->node == node && tc_live_stream_of(source)->blocks > tc_live_stream_of(source)->singles)
            return true;
    return false;
}

static void report_log_fault(struct tc_live_source *source, const char *fault)
{
    struct tc_live *live = source->live;
    const struct tc_live_config *config = &live->config;
    const char *where = config->log_where[source->node];
    char text[1024];
    if (source->path)
        snprintf(text, sizeof text, "%sthe log of replica %u, %.400s, %s", where ? where : "", (unsigned)source->node,
                 source->path, fault);
    else
        snprintf(text, sizeof text, "the output of replica %u %s", (unsigned)source->node, fault);
    for (struct tc_live_source *other = live->sources; other; other = other->next)
        other->log.reported |= other->node == source->node && !other->path == !source->path;
    if (config->unread)
        config->unread(config->unread_self, source->node, text);
    const struct tc_observation observation = {.kind = source->log.valueless > 0 ? TC_OBS_NOTE : TC_OBS_UNREAD,
                                               .note.kind = source->log.valueless > 0 ? TC_NOTE_NODE : TC_NOTE_PLAIN,
                                               .node = source->node,
                                               .peer = TC_NODE_NONE,
                                               .time_ns = tc_live_time_ns(live),
                                               .text = text};
    tc_live_step(live, &(struct tc_event){.kind = TC_EV_OBSERVED, .node = source->node, .observation = &observation});
}

void tc_live_logs_check(struct tc_live *live)
{
    struct tc_live_source *sources[TC_REPLICAS_MAX] = {NULL}; /* reported in the order of the replicas */
    char text[320];
    for (struct tc_live_source *source = live->sources; source; source = source->next)
        if (tc_live_logs_decisions(live) &&
            (source->path || (live->config.starting.ready && !live->config.log_paths[source->node])) &&
            source->node < TC_REPLICAS_MAX && !source->log.reported)
            sources[source->node] = source;
    for (size_t i = 0; i < TC_REPLICAS_MAX && !live->status; i++) {
        const char *fault = sources[i] ? find_log_fault(sources[i], text) : NULL;
        if (fault)
            report_log_fault(sources[i], fault);
    }
}

void tc_live_logs_check_silence(struct tc_live *live)
{
    const struct tc_protocol *protocol = live->config.line_protocol;
    bool has_votes = false;
    if (!protocol || protocol->may_buffer_output || !tc_nodeset_empty(&live->printers))
        return;
    for (const struct tc_live_source *source = live->sources; source; source = source->next) {
        if (source->log.executions > 0)
            return;
        has_votes |= source->node < TC_REPLICAS_MAX &&
                     live->votes[source->node].last - live->votes[source->node].first >= AHEAD_ALL;
    }
    if (has_votes)
        tc_live_logs_check(live);
}
