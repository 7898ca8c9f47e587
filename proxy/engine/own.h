/* Connections that turncoat opens for a script's messages. Only the engine includes this file. */
#ifndef TC_ENGINE_OWN_H
#define TC_ENGINE_OWN_H

#include "engine.h"

struct tc_lane;
struct tc_pair;

struct tc_own {
    struct tc_own_message *first, *last; /* those that are not written yet */
    size_t count, bytes;
    enum { TC_OWN_IDLE = 0, TC_OWN_ASKED, TC_OWN_DIALLING, TC_OWN_WRITTEN } state; /* of the latest connection */
    uint32_t conn;                                                                 /* its near side */
    uint64_t due_ns;                            /* when the next one is opened at the latest; TC_NEVER_NS: idle */
    uint8_t singles[TC_REPLICAS_MAX];           /* connections on which the replica got only one message */
    struct tc_nodeset dialled[TC_REPLICAS_MAX]; /* by replica: those to which it has opened a connection */
    bool has_openings; /* a connection began with a message of the kind other, which may be a handshake */
    struct tc_unsent unsent[TC_REPLICAS_MAX];
};

/* Whether the node is known to read only one message from each connection that it accepts. */
bool tc_engine_reads_one_message(const struct tc_engine *e, uint16_t node);
/* Whether `conn` is a caller's side of a connection that its target has closed. The caller may keep it open while it
 * waits for a dropped call, but no further call on it arrives. */
bool tc_engine_has_target_left(struct tc_engine *e, uint32_t conn);
/* Counts an attack's message as lost if it was written to a connection of a stopped process. Such a connection stays
 * half open, also beyond a restart, until something is written to it. */
void tc_engine_note_dead_receiver(struct tc_engine *e, const struct tc_message *m);
/* Whether the frame (empty: any message) needs such a connection, and can have one. */
bool tc_engine_own_is_needed(struct tc_engine *e, uint16_t from, uint16_t to, struct tc_slice frame);
/* Queues a copy of the frame. False: there is no room. */
bool tc_engine_own_send(struct tc_engine *e, uint16_t from, uint16_t to, struct tc_slice frame);
void tc_engine_own_accepted(struct tc_engine *e, uint32_t conn, struct tc_pair *pair);
void tc_engine_own_dialled(struct tc_engine *e, uint32_t conn, struct tc_pair *pair); /* conn: the near side */
void tc_engine_own_learn(struct tc_engine *e, const struct tc_pair *pair);            /* from any pair that closes */
void tc_engine_own_turn(struct tc_engine *e, const struct tc_event *event);           /* at the end of each step */
/* One of the first three messages from the node that has dialled. */
void tc_engine_own_note_early(struct tc_engine *e, const struct tc_lane *lane, enum tc_kind kind);
void tc_engine_own_free(struct tc_engine *e);
void tc_engine_count_lost(struct tc_engine *e, uint16_t to); /* a message that could not be written */
/* The functions of these names in struct tc_call. */
bool tc_engine_is_answer(void *engine, const struct tc_message *m);
struct tc_unsent tc_engine_get_unsent(void *engine, uint16_t to);

/* op.c: writes a script's frames on the lane fed by `conn`, and observes them. */
void tc_engine_write_sent(struct tc_engine *e, uint32_t conn, struct tc_slice frames);
/* op.c: reports and counts a script's message for which there was no connection. */
void tc_engine_note_unsent(struct tc_engine *e, uint16_t from, uint16_t to);
/* hold.c: removes the link's newest message that is on hold as TC_HOLD_ANSWER. Returns its connection, or UINT32_MAX if
 * there is none; *frame is valid until the next step. */
uint32_t tc_engine_take_answer(struct tc_engine *e, uint16_t from, uint16_t to, struct tc_slice *frame);

#endif
