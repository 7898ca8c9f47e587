/* A bounded record of messages, decisions, executions and view changes for the sequence diagram. It is a list of blocks
 * of successive records. When the list is full, the block that explains least is reused: see window_thin.c. It takes
 * 9 MB for up to 22 replicas, and at most 50 MB. */
#ifndef TC_WINDOW_H
#define TC_WINDOW_H

#include "reports/json.h"

#define TC_WINDOW_BLOCK_MIN  512u /* records of a block; n² where that is more, so that it has a phase of votes */
#define TC_WINDOW_BLOCKS_MAX 96u
#define TC_WINDOW_TYPES_MAX  64u

enum tc_window_what { TC_WINDOW_MESSAGE, TC_WINDOW_DECISION, TC_WINDOW_EXECUTED, TC_WINDOW_VIEW };

/* One cache line, because one is written for every message of a live run. */
struct tc_window_record {
    uint64_t time_ns, key, view, sequence;
    union {
        uint64_t id; /* DECISION: the decision's id */
        struct {
            uint32_t offset, len; /* in the bytes of the record's block; len 0: none */
        } frame;                  /* MESSAGE: its frame or, with `has_text`, its fields as text */
    };
    uint8_t digest[8];
    uint32_t occurrence;
    uint16_t from, to; /* EXECUTED, VIEW: both are the replica */
    uint16_t signer;   /* MESSAGE: the signer, which differs from `from` in a relayed message; `from` if there is no
                          signature */
    uint8_t verb, kind, phase, type;
    uint8_t what : 4, value_state : 4; /* enum tc_window_what, enum tc_value_state */
    bool sent : 1, delivered : 1, touched : 1, effective : 1, has_view : 1, has_sequence : 1, active : 1, has_text : 1;
};

struct tc_window;

/* NULL if out of memory. */
struct tc_window *tc_window_new(void);
void tc_window_free(struct tc_window *w);

/* Records messages, executions, views and decisions, follows phases, faults and processes, and skips other
 * observations. Without memory for a further block, an older one is reused. */
void tc_window_observe(struct tc_window *w, const struct tc_observation *observation);
void tc_window_decide(struct tc_window *w, const struct tc_decision *decision);

/* Records that there is a new finding. A third of the blocks is kept from before the first one. */
void tc_window_mark(struct tc_window *w);

/* The earliest decision that took effect for this sequence number (without one, for this view; or any), not later than
 * before_ns. NULL if there is none. Borrowed. */
const struct tc_window_record *tc_window_first_decision(const struct tc_window *w, const uint64_t *sequence,
                                                        const uint64_t *view, uint64_t before_ns);

/* The protocol's name of the record's message, "" if none. */
const char *tc_window_type(const struct tc_window *w, const struct tc_window_record *record);

/* How many of the blocks a table has: all, a third, or three. */
enum tc_window_detail { TC_WINDOW_ALL, TC_WINDOW_THINNED, TC_WINDOW_BRIEF };

/* messages.tsv: one row for each message with its fate, execution or view change; window_table.c describes the columns.
 * Each span of time that the table lacks is appended to the array `gaps` (may be NULL) as [from_ns, to_ns]. TC_EMEMORY.
 */
int tc_window_table(const struct tc_window *w, enum tc_window_detail detail, struct tc_buf *out, json_t *gaps);

#endif
