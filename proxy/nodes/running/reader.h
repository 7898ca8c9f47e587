/* Splits the log of a running replica into lines, so that a new stream can go on where the last one ended, and a loss
 * of lines is noticed. It does no I/O.
 *
 * An engine puts its time before each line, as in "2027-01-05T16:20:23.123456789Z text". The reader removes that, and
 * remembers the last line as its anchor. A stream that starts again at the anchor's second is skipped up to the anchor,
 * so no line is repeated or lost. If the anchor does not come, the log was rotated. */
#ifndef TC_RUNNING_READER_H
#define TC_RUNNING_READER_H

#include "proxy/base/types.h"

#define TC_LOG_LINE_MAX  (((size_t)1 << 20) + 4096) /* bytes; a longer line is cut, and is too long for the parsers */
#define TC_LOG_STAMP_MAX 40                         /* bytes of an engine's time, with a NUL */

enum tc_log_mode {
    TC_LOG_PLAIN = 0, /* its lines have no time of an engine */
    TC_LOG_OLD,       /* the next line is from before the run, and serves only as the anchor */
    TC_LOG_STAMPED,
    TC_LOG_SEEKING /* lines are skipped up to the anchor */
};

enum tc_log_event {
    TC_LOG_NOTHING = 0,
    TC_LOG_TEXT,
    TC_LOG_TRUNCATED, /* the file has begun anew, so some lines may be missing here */
    TC_LOG_SUPPRESSED /* journald has dropped lines */
};

/* Lines may have the same time, and even the same text. */
struct tc_log_place {
    char stamp[TC_LOG_STAMP_MAX]; /* "": no line had one yet */
    uint64_t count;               /* of the lines in a row with that time */
    uint64_t hash;                /* of the last one */
};

struct tc_log_reader {
    enum tc_log_mode mode;
    struct tc_log_place anchor, seen; /* the last line of all streams, and of this one */
    size_t len, told;                 /* bytes of the unfinished line; those that were flushed */
    char line[TC_LOG_LINE_MAX];
};

/* Begins a log, and forgets the earlier one. */
void tc_log_reader_begin(struct tc_log_reader *reader, enum tc_log_mode mode);

/* Consumes `input` up to the end of its first line. With TC_LOG_TEXT, `text` is valid until the next call. */
enum tc_log_event tc_log_reader_take(struct tc_log_reader *reader, struct tc_slice *input, struct tc_slice *text);

/* The bytes of an unfinished line that were not given out yet, which may be none. Valid until the next call. */
struct tc_slice tc_log_reader_flush(struct tc_log_reader *reader);

/* Prepares for a new stream of the same log, which must start at the time `since`. False: there is no anchor. */
bool tc_log_reader_resume(struct tc_log_reader *reader, char since[static TC_LOG_STAMP_MAX]);

#endif
