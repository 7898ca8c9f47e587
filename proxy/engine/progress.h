/* Tells the script about the views and decisions of replicas. What their logs leave out is taken from their messages.
 * Only the script gets these additions: oracles and records keep what was reported. */
#ifndef TC_ENGINE_PROGRESS_H
#define TC_ENGINE_PROGRESS_H

#include "engine.h"

/* Creates e->progress, unless the engine has no cluster. False: out of memory. */
bool tc_engine_progress_open(struct tc_engine *e);
void tc_engine_progress_free(struct tc_engine *e);

/* Takes what a node has reported, or its start. The script's copy of a decision has as its `text` the digest
 * that the replica has reported, in hexadecimal, or "". */
void tc_engine_progress_observe(struct tc_engine *e, const struct tc_observation *o);

/* Takes a message with statements as its sender has sent it, before the script gets the message itself. */
void tc_engine_progress_send(struct tc_engine *e, const struct tc_message *m);

/* Takes a message as it is delivered. It makes no call. */
void tc_engine_progress_deliver(struct tc_engine *e, const struct tc_message *m);

#endif
