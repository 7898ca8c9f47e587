/* Definitions shared by window.c and window_table.c. */
#ifndef TC_WINDOW_PARTS_H
#define TC_WINDOW_PARTS_H

#include "reference/protocol/protocol.h"
#include "window.h"

#define TC_WINDOW_RECORD_SIZE 64
_Static_assert(sizeof(struct tc_window_record) == TC_WINDOW_RECORD_SIZE, "a record is one line of the cache");

/* Each record is kept once: from the start of the attack in the head until that is full, else in the ring until there
 * is a finding, and then in `after`. */
struct tc_window {
    const struct tc_protocol *protocol; /* names the phases; may be NULL */
    struct tc_window_record *head, *ring, *after;
    uint32_t head_count, after_count;
    uint64_t ring_total;                /* records ever written to the ring */
    uint64_t ring_before, after_before; /* records of both from before the attack */
    bool attacked, marked;
    /* the Byzantine set, as of the last TC_OBS_FAULTS: changed messages of other nodes have no valid signature */
    struct tc_nodeset signed_for;
    char types[TC_WINDOW_TYPES_MAX][32];
    uint32_t type_count;
    uint8_t last_number;   /* of the last type; 0 none */
    const char *last_type; /* of the last message, and its number */
    uint8_t last_type_number;
};

/* Iterates over all kept records in order. */
struct tc_window_walk {
    const struct tc_window *window;
    uint32_t head_at, after_at;
    uint64_t ring_at;
};

/* Starts before the first record. The window must not change during the iteration. */
struct tc_window_walk tc_window_begin(const struct tc_window *w);
/* NULL at the end. Borrowed from the window. */
const struct tc_window_record *tc_window_next(struct tc_window_walk *walk);

#endif
