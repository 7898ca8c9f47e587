/* Definitions shared by window.c, window_thin.c and window_table.c. */
#ifndef TC_WINDOW_PARTS_H
#define TC_WINDOW_PARTS_H

#include "proxy/protocol/protocol.h"
#include "window.h"

#define TC_WINDOW_RECORD_SIZE 64
#define TC_WINDOW_FIELDS_MAX  1024u /* bytes of a message's fields as text */
#define TC_WINDOW_RECENT      256u  /* entries of the table of recent frames */
_Static_assert(sizeof(struct tc_window_record) == TC_WINDOW_RECORD_SIZE, "a record is one line of the cache");

/* Why a block is kept; they are also its weights in window_thin.c. */
enum tc_window_worth {
    TC_WINDOW_PLAIN = 1,
    TC_WINDOW_FAULTY = 2,       /* it has a message that the attack dropped, delayed or changed */
    TC_WINDOW_EVENT = 8,        /* a fault began, or a view change, or a replica started or ceased to execute */
    TC_WINDOW_ATTACK = 1 << 8,  /* the attack began */
    TC_WINDOW_FINDING = 1 << 18 /* the first finding */
};

struct tc_window_block {
    struct tc_window_record *records;
    uint8_t *bytes; /* behind the records, in the same allocation */
    uint32_t count, capacity, bytes_used, bytes_size;
    uint64_t serial; /* 0, 1, … over all blocks of the run */
    uint32_t worth;
    bool has_faults;
    struct tc_nodeset executing; /* the replicas that have an execution in it */
};

/* Blocks in the order of time; the last is being written. */
struct tc_window_blocks {
    struct tc_window_block items[TC_WINDOW_BLOCKS_MAX];
    uint32_t count;
};

struct tc_window {
    struct tc_window_block *last;
    uint32_t replica_count; /* as far as messages have shown it */
    const char *last_type;  /* of the last message, and its number */
    uint8_t last_type_number;
    uint8_t last_number; /* of the last type; 0 none */
    /* Frames in the last block, by key and signer: the messages of a broadcast share one. */
    struct {
        uint32_t offset, len;
    } recent[TC_WINDOW_RECENT];
    const struct tc_protocol *protocol; /* names the phases and decodes the frames; may be NULL */
    struct tc_window_blocks blocks;
    uint64_t attack_serial, finding_serial, event_serial; /* of the block, the latest of an event; TC_NEVER_NS: none */
    /* the Byzantine set, as of the last TC_OBS_FAULTS: changed messages of other nodes have no valid signature */
    struct tc_nodeset signed_for;
    char types[TC_WINDOW_TYPES_MAX][32];
    uint32_t type_count;
};

/* ---- window_thin.c ---- */

/* Gives the window its first block. TC_EMEMORY. */
int tc_window_begin_blocks(struct tc_window *w);
/* Ends the last block and begins the next. */
void tc_window_turn(struct tc_window *w);
/* Raises the worth of the last block and of its neighbours. */
void tc_window_raise(struct tc_window *w, enum tc_window_worth worth);
/* The blocks for a table; their memory stays the window's. */
void tc_window_select(const struct tc_window *w, enum tc_window_detail detail, struct tc_window_blocks *out);

#endif
