/* The ledger of excuses. An oracle that lets a replica off a duty enters here which replica, why and since when, and
 * ends the entry at the event that excuses.def names. The verdict lists the entries that it relied on. Pure. */
#ifndef TC_EXCUSES_H
#define TC_EXCUSES_H

#include "text.h"

/* What a replica can be excused from. */
enum tc_duty { TC_DUTY_DECIDE = 1, TC_DUTY_VOTE = 2, TC_DUTY_RUN = 4, TC_DUTY_REMEMBER = 8 };

#define TC_DUTY_COUNT 4

enum tc_excuse_kind {
#define TC_EXCUSE(name, ...) TC_EXCUSE_##name,
#include "excuses.def"
#undef TC_EXCUSE
    TC_EXCUSE_KINDS
};

/* A row of excuses.def. All texts are static. */
struct tc_excuse_class {
    const char *name, *oracle;
    uint32_t duties; /* bit set of enum tc_duty */
    const char *cause, *until;
    const char *advice; /* NULL: the excuse may last to the end of a run */
};

extern const struct tc_excuse_class tc_excuse_classes[TC_EXCUSE_KINDS];

/* The periods in which one replica had one excuse, as far as the verdict relied on them. */
struct tc_excuse {
    enum tc_excuse_kind kind;
    uint16_t node;
    uint32_t periods;  /* at least 1 */
    uint64_t since_ns; /* the start of the first */
    uint64_t end_ns;   /* the end of the last; TC_NEVER_NS: it has not ended */
    const char *quote; /* what the replica said; borrowed from the ledger; NULL: nothing */
};

struct tc_excuses;

/* A ledger for the replicas 0 to n - 1. NULL: out of memory. */
struct tc_excuses *tc_excuses_new(uint32_t n);
void tc_excuses_free(struct tc_excuses *ledger); /* safe on NULL */

/* Begins a period. If one is in force, nothing changes: an excuse cannot be renewed before it has ended. */
void tc_excuses_grant(struct tc_excuses *ledger, uint32_t node, enum tc_excuse_kind kind, uint64_t now_ns);

/* Ends the period that is in force, if there is one. */
void tc_excuses_end(struct tc_excuses *ledger, uint32_t node, enum tc_excuse_kind kind, uint64_t now_ns);

/* Whether a period is in force. */
bool tc_excuses_has(const struct tc_excuses *ledger, uint32_t node, enum tc_excuse_kind kind);

/* Records that the period in force has spared the replica a finding. False, and nothing changes, if there is none. */
bool tc_excuses_rely(struct tc_excuses *ledger, uint32_t node, enum tc_excuse_kind kind);

/* Keeps the beginning of the error with which the replica last refused to start, for TC_EXCUSE_REFUSED. */
void tc_excuses_quote_refusal(struct tc_excuses *ledger, uint32_t node, const char *words);

/* Gives the next excuse that was relied on, by replica and kind. `*cursor` starts at 0. False after the last one. */
bool tc_excuses_next(const struct tc_excuses *ledger, size_t *cursor, struct tc_excuse *out);

/* "ended"; "open": the run ended first, so the oracle's claim is open; "lasting": the run ended first, as it may.
 * Static. */
const char *tc_excuse_state(const struct tc_excuse *excuse);
bool tc_excuse_is_open(const struct tc_excuse *excuse);

/* "deciding", "voting", "running" or "remembering", for the duty 1 << index. Static. */
const char *tc_duty_name(uint32_t index);

/* Appends a sentence with the replica, the cause, the duties, the times and, of an open excuse, the advice. */
void tc_excuse_describe(const struct tc_excuse *excuse, struct tc_text *t);

#endif
