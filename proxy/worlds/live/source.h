/* What source.c, logfile.c and log.c share: the streams from which the lines of nodes come. Private to this folder. */
#ifndef TC_LIVE_SOURCE_H
#define TC_LIVE_SOURCE_H

#include "internal.h"

#define TC_LIVE_QUIET_NS UINT64_C(500000000) /* without new bytes: the writer has written what it has */

struct tc_live_files; /* logfile.c */

/* A pipe, a terminal, a log, or one file of a log. Each source in live->sources is the first member of a stream. The
 * files of a log are not in that list, and the log itself has no descriptor. */
struct tc_live_stream {
    struct tc_live_source source;
    struct tc_live_source *owner; /* in live->sources: counts its lines, and has their incarnation */
    struct tc_live_files *files;  /* of a log; NULL: none, or an earlier log with the same pattern has them */
    uint8_t bit;                  /* tells it from the node's other streams, see repeats.h */
    uint64_t read_ns;             /* when bytes last came */
    size_t told_len;              /* bytes of the unfinished line that were parsed as if it had ended */
    size_t decision_len;          /* bytes of the latest line with a decision; 0: none yet */
    bool follows_cr;              /* the last line ended with a CR, to which an LF may still belong */
    bool is_rereading;            /* it began anew, and has not shown a new execution since: known ones are ignored */
    bool is_rewritten;            /* it was truncated, written anew, or took the place of a file that was removed */
    bool has_unread;              /* the parser failed on a line since the last execution: it may have told one */
    bool may_skip;                /* since then it has shown no execution: those of a version in between may be lost */
    bool is_dump;                 /* it is written anew with the earlier executions in it */
    /* The bytes that could be read at once. */
    struct {
        size_t bytes;
        uint32_t decisions;
        bool follows_silence;
    } burst;
    uint64_t blocks, singles; /* of an owner: bursts with decisions that look like a full buffer; the others */
};

static inline struct tc_live_stream *tc_live_stream_of(struct tc_live_source *source)
{
    return (struct tc_live_stream *)source;
}

/* ---- source.c ---- */

/* Sets up a zeroed stream without a descriptor. `owner` NULL: it is its own. */
void tc_live_stream_init(struct tc_live_stream *stream, struct tc_live *live, uint16_t node,
                         struct tc_live_source *owner);
/* The number of bytes before the first CR or LF; all of them if there is none. */
size_t tc_live_line_length(struct tc_slice bytes);
/* Copies and parses the next bytes. Call tc_live_stream_pause when no more can be read for now. */
void tc_live_stream_feed(struct tc_live_stream *stream, struct tc_slice bytes);
void tc_live_stream_pause(struct tc_live_stream *stream);
/* Parses a last line that has no newline: if the writer is known to have finished it, or nothing suggests otherwise. */
void tc_live_stream_flush(struct tc_live_stream *stream, bool is_finished);
/* True if no bytes came for TC_LIVE_QUIET_NS, or the run ends. */
bool tc_live_stream_is_quiet(const struct tc_live_stream *stream);
/* Reads its descriptor, which is no regular file, from now on when epoll reports it. A failure ends the run. */
void tc_live_stream_watch(struct tc_live_stream *stream);
void tc_live_stream_drain(struct tc_live_stream *stream); /* reads such a descriptor now */
void tc_live_stream_free(struct tc_live_stream *stream);  /* its descriptor and its line, not the stream itself */

/* ---- log.c ---- */

/* For an attack without a phase before it: calls tc_live_logs_check once votes have gone on and no log tells a
 * decision. Not for described protocols, which may tell theirs in blocks. */
void tc_live_logs_check_silence(struct tc_live *live);

/* ---- logfile.c ---- */

/* Opens the files of a log that is in live->sources, and skips what they hold. TC_EMEMORY. */
int tc_live_files_open(struct tc_live_stream *log);
void tc_live_files_poll(struct tc_live_stream *log);    /* reads files that appeared, grew or were replaced */
void tc_live_files_notice(void *self, uint32_t events); /* the loop's callback for inotify_fd of a tc_live */
void tc_live_files_free(struct tc_live_stream *log);

#endif
