/* The executions that each replica has printed in its present incarnation, to recognise lines that only repeat them.
 * Private to this folder. There is one run at a time. */
#ifndef TC_LIVE_REPEATS_H
#define TC_LIVE_REPEATS_H

#include "proxy/engine/world.h"

enum tc_live_repeat {
    TC_REPEAT_NONE,    /* a new execution, or another value for a sequence number */
    TC_REPEAT_LATEST,  /* the replica's latest execution */
    TC_REPEAT_MIRROR,  /* an earlier one, which only other streams of the replica have shown */
    TC_REPEAT_EARLIER, /* an earlier one that this stream has shown, or one that is too old to be compared */
};

/* A bit for a new stream of a node, other than those of its last seven. */
uint8_t tc_live_repeats_stream(uint16_t node);

/* Compares an execution of a replica with those recorded. `logs_once`: the latest one counts like earlier ones. */
enum tc_live_repeat tc_live_repeats_find(const struct tc_observation *execution, uint8_t stream, bool logs_once);

/* Records it as the replica's latest. Without memory it is not recorded, and its repetitions are reported. */
void tc_live_repeats_add(const struct tc_observation *execution, uint8_t stream);

/* Forgets all executions. */
void tc_live_repeats_free(void);

#endif
