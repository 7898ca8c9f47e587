/* Follows the logs that come by a relay or an engine. One rule holds for files, commands, containers and pods: a stream
 * that ends while its replica runs goes on from its last line. Where that is impossible, or lines were dropped, the
 * replica is unobserved from then on.
 *
 * An engine's stream may also fall silent without ending, which only a new stream can tell from a silent replica. */
#include "internal.h"
#include "reader.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define READ_SIZE     ((size_t)64 << 10)
#define READS_MAX     16                    /* at once, for the last lines of a process */
#define FLUSH_NS      UINT64_C(100000000)   /* of silence, after which an unfinished line is passed on */
#define AGAIN_NS      UINT64_C(200000000)   /* from the end of a stream to the next one */
#define ENDED_NS      UINT64_C(1500000000)  /* in which the end of the process may explain that of its stream */
#define SEEK_NS       UINT64_C(10000000000) /* for new streams to show the last line */
#define QUIET_NS      UINT64_C(2000000000)  /* of silence before a new stream; it doubles while the log is silent */
#define QUIET_MAX_NS  (16 * QUIET_NS)
#define LAST_QUIET_NS UINT64_C(1000000000) /* the same at the end of the run */

struct tc_running_log {
    struct tc_loop_watch watch; /* owns its descriptor; not added: the stream has ended */
    uint64_t heard_ns;          /* when a stream last began, ended, or brought bytes */
    uint64_t quiet_ns;
    uint64_t seek_ns; /* since when the reader seeks */
    bool is_lost;     /* for the rest of the run */
    struct tc_log_reader reader;
};

static void close_stream(struct tc_running_replica *replica)
{
    struct tc_running_log *log = replica->output;
    const int fd = tc_loop_watching(&log->watch) ? log->watch.fd : -1;
    tc_loop_remove(tc_running->loop, &log->watch);
    if (fd >= 0)
        close(fd);
    (void)tc_tool_end(&replica->log, 0);
    log->heard_ns = tc_loop_clock_ns();
}

static void give_up(struct tc_running_replica *replica, const char *why)
{
    close_stream(replica);
    replica->output->is_lost = true;
    TC_RUNNING_REPORT(unobserved, replica->node, why);
}

/* ---- reading ---- */

static void pass_text(struct tc_running_replica *replica, struct tc_slice text)
{
    if (text.len == 0)
        return;
    replica->output->quiet_ns = QUIET_NS;
    replica->text_ns = replica->output->heard_ns;
    TC_RUNNING_REPORT(output, replica->node, TC_OUTPUT_TEXT, text);
}

static void flush_line(struct tc_running_replica *replica)
{
    const struct tc_slice text = tc_log_reader_flush(&replica->output->reader);
    pass_text(replica, text);
    if (text.len > 0)
        TC_RUNNING_REPORT(output, replica->node, TC_OUTPUT_PAUSE, (struct tc_slice){0});
}

/* False: nothing more can be read now. */
static bool read_stream(struct tc_running_replica *replica)
{
    static uint8_t bytes[READ_SIZE]; /* only the loop's thread reads */
    struct tc_running_log *log = replica->output;
    const ssize_t got = read(log->watch.fd, bytes, sizeof bytes);
    if (got == 0 || (got < 0 && errno != EAGAIN && errno != EINTR))
        close_stream(replica);
    if (got <= 0)
        return false;
    log->heard_ns = tc_loop_clock_ns();
    for (struct tc_slice input = {bytes, (size_t)got}, text; input.len > 0 && !log->is_lost;) {
        const enum tc_log_event event = tc_log_reader_take(&log->reader, &input, &text);
        if (event == TC_LOG_TEXT)
            pass_text(replica, text);
        else if (event == TC_LOG_TRUNCATED)
            TC_RUNNING_REPORT(output, replica->node, TC_OUTPUT_GAP, (struct tc_slice){0});
        else if (event == TC_LOG_SUPPRESSED)
            give_up(replica, "journald has dropped lines of its log. Set LogRateLimitIntervalSec=0 in its unit");
    }
    TC_RUNNING_REPORT(output, replica->node, TC_OUTPUT_PAUSE, (struct tc_slice){0});
    return !log->is_lost;
}

static void handle_stream(void *self, uint32_t events)
{
    (void)read_stream(self);
}

void tc_running_drain_log(struct tc_running_replica *replica)
{
    if (!replica->output || replica->output->is_lost)
        return;
    for (int reads = 0; reads < READS_MAX && tc_loop_watching(&replica->output->watch) && read_stream(replica); reads++)
        ;
    flush_line(replica);
}

/* ---- starting a stream ---- */

/* `since` is as for follow_log of a way. */
static int open_stream(struct tc_running_replica *replica, const char *since, struct tc_error *err)
{
    int fd;
    close_stream(replica);
    if (tc_running_has_relayed_log(replica)) {
        fd = tc_running_follow_by_relay(replica, err);
    } else {
        fd = tc_running_engine(replica)->follow_log(&replica->location, &replica->instance, since, &replica->log, err);
        fd = fd < 0 ? fd : replica->log.fd;
        replica->log.fd = -1;
    }
    if (fd < 0 || tc_loop_add(tc_running->loop, &replica->output->watch, fd, EPOLLIN, handle_stream, replica) == 0)
        return fd < 0 ? fd : 0;
    close(fd);
    return tc_error_set(err, TC_EIO, "cannot watch the stream of the log");
}

int tc_running_follow_log(struct tc_running_replica *replica, bool is_first, struct tc_error *err)
{
    const bool is_plain = tc_running_has_relayed_log(replica) || replica->location.way == TC_WAY_PODMAN;
    if (!tc_running_has_output(replica->node) || !replica->is_new_relay || !tc_running->sink.output)
        return 0;
    if (is_first && tc_running_check_log(replica, err) < 0)
        return TC_EUSAGE;
    if (!replica->output && !(replica->output = calloc(1, sizeof *replica->output)))
        return tc_error_set(err, TC_EMEMORY, "no memory for the log");
    if (replica->output->is_lost)
        return 0;
    replica->output->quiet_ns = QUIET_NS;
    tc_log_reader_begin(&replica->output->reader, is_plain ? TC_LOG_PLAIN : is_first ? TC_LOG_OLD : TC_LOG_STAMPED);
    TC_RUNNING_REPORT(output, replica->node, TC_OUTPUT_BEGIN, (struct tc_slice){0});
    return open_stream(replica, is_first ? NULL : "", err);
}

/* If the new stream cannot be started, it counts as one that has ended. */
static void resume_stream(struct tc_running_replica *replica)
{
    struct tc_running_log *log = replica->output;
    char since[TC_LOG_STAMP_MAX];
    if (log->reader.mode != TC_LOG_SEEKING)
        log->seek_ns = tc_loop_clock_ns();
    log->quiet_ns = log->quiet_ns < QUIET_MAX_NS ? 2 * log->quiet_ns : QUIET_MAX_NS;
    if (tc_log_reader_resume(&log->reader, since))
        (void)open_stream(replica, since, NULL);
}

/* ---- the rule ---- */

/* The stream of a replica that is on its way down may end. */
static bool is_expected(const struct tc_running_replica *replica)
{
    return replica->output && !replica->output->is_lost && tc_running->sink.output && replica->is_up &&
           !replica->has_exit && replica->asked == TC_FORWARD && replica->contact && !replica->contact->mux.reason;
}

/* True if a new stream must show whether the replica has printed more. */
static bool is_too_quiet(const struct tc_running_log *log)
{
    const bool is_quiet_at_end = log->heard_ns + LAST_QUIET_NS < tc_running->end_ns;
    return log->reader.mode == TC_LOG_STAMPED && log->reader.anchor.stamp[0] &&
           (tc_running->end_ns ? is_quiet_at_end : tc_loop_clock_ns() > log->heard_ns + log->quiet_ns);
}

void tc_running_advance_log(struct tc_running_replica *replica)
{
    struct tc_running_log *log = replica->output;
    const uint64_t silence_ns = log ? tc_loop_clock_ns() - log->heard_ns : 0;
    if (log && !log->is_lost && log->reader.mode == TC_LOG_PLAIN && silence_ns > FLUSH_NS)
        flush_line(replica);
    if (!log || !is_expected(replica))
        return;
    const bool has_ended = !tc_loop_watching(&log->watch), has_anchor = log->reader.anchor.stamp[0];
    if (log->reader.mode == TC_LOG_SEEKING && tc_loop_clock_ns() > log->seek_ns + SEEK_NS)
        give_up(replica, "a new stream of its log lacks the last line that was read, as after a rotation");
    else if (has_ended && !has_anchor && silence_ns > ENDED_NS)
        give_up(replica, replica->given->log_command.count > 0 ? "the command that prints its log has ended"
                                                               : "the stream of its log has ended");
    else if (has_ended ? has_anchor && silence_ns > AGAIN_NS : is_too_quiet(log))
        resume_stream(replica);
}

bool tc_running_is_log_in_doubt(const struct tc_running_replica *replica)
{
    const struct tc_running_log *log = replica->output;
    return is_expected(replica) &&
           (!tc_loop_watching(&log->watch) || log->reader.mode == TC_LOG_SEEKING || is_too_quiet(log));
}

/* The output of a Podman container has no anchor from which a new stream could go on, so it counts as a command's. */
bool tc_running_is_command_silent(uint16_t node)
{
    const struct tc_running_replica *replica = tc_running_get(node);
    if (!replica)
        return false;
    const bool is_of_podman = replica->location.way == TC_WAY_PODMAN && !replica->given->log[0];
    return (replica->given->log_command.count > 0 || is_of_podman) &&
           replica->text_ns + LAST_QUIET_NS < tc_loop_clock_ns();
}

void tc_running_free_log(struct tc_running_replica *replica)
{
    if (replica->output)
        close_stream(replica);
    free(replica->output);
    replica->output = NULL;
}
