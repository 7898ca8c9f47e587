/* Messages that take a whole connection. Only the engine includes this file. */
#ifndef TC_ENGINE_WHOLE_H
#define TC_ENGINE_WHOLE_H

#include "engine.h"

struct tc_pair;

/* What nodes do with the connections that they accept. */
struct tc_whole {
    struct tc_nodeset greets, waits;      /* writes first; the dialler does */
    struct tc_nodeset answers[2], closes; /* after the dialler's message; answers: to a replica, to a client */
    uint64_t due_ns;                      /* the earliest of the pairs'; TC_NEVER_NS: none */
};

bool tc_engine_whole_accepted(struct tc_engine *e, struct tc_pair *pair);            /* true: the dial is postponed */
void tc_engine_whole_dial(struct tc_engine *e, uint32_t conn, struct tc_pair *pair); /* makes up for it */
/* True: the bytes precede the dialler's message, and were forwarded. */
bool tc_engine_whole_bytes(struct tc_engine *e, uint32_t conn, struct tc_pair *pair, struct tc_slice bytes);
/* The lane fed by `conn` has ended and is empty. False: its FIN is not forwarded now; the pair may be closed. */
bool tc_engine_whole_end(struct tc_engine *e, uint32_t conn, struct tc_pair *pair);
/* Call it when e->whole.due_ns is reached, and with `ends_silence` when the attack ends. */
void tc_engine_whole_turn(struct tc_engine *e, bool ends_silence);
/* The turn after this time looks at the pair again, and closes it if it is silenced or turncoat's own. */
void tc_engine_whole_set_due(struct tc_engine *e, struct tc_pair *pair, uint64_t after_ns);

#endif
