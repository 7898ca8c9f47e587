/* Whether a cluster has work, where its clients' history is not known. The evidence, strongest first: the protocol
 * decides by itself; requests were seen and not decided; a load still runs on a cluster that was deciding steadily. Of
 * a built-in protocol only the load's fate is used: waiting.h follows its requests exactly. Pure. */
#ifndef TC_WORK_H
#define TC_WORK_H

#include "oracles.h"

enum tc_work_state {
    TC_WORK_NONE,
    TC_WORK_UNKNOWN, /* a standstill is no PASS, and accuses no replica */
    TC_WORK_DUE
};

struct tc_work;

/* NULL if out of memory. env is borrowed for life. */
struct tc_work *tc_work_new(const struct tc_oracle_env *env);
void tc_work_free(struct tc_work *work); /* safe on NULL */

/* Reads requests, executions, starts and exits of the load, and changes of the faulty nodes. */
void tc_work_observe(struct tc_work *work, const struct tc_observation *observation);

/* The cluster made a new decision. */
void tc_work_decided(struct tc_work *work, uint64_t now_ns);

/* The state for a described protocol. */
enum tc_work_state tc_work_state(const struct tc_work *work);

/* Appends a clause with the reason for that state; for TC_WORK_UNKNOWN also what would settle it. */
void tc_work_describe(const struct tc_work *work, struct tc_text *t);

/* True if the load has ended by itself: with exit code 0, or otherwise. */
bool tc_work_has_load_ended(const struct tc_work *work);
bool tc_work_has_load_failed(const struct tc_work *work);
/* Appends when and how it ended. */
void tc_work_describe_load(const struct tc_work *work, struct tc_text *t);

/* Identifies the request of a statement: by its value, else by the frame's bytes. */
uint64_t tc_work_request_key(const struct tc_message *m, const struct tc_statement *s);
uint64_t tc_work_value_key(const uint8_t bytes[static TC_VALUE_SIZE]);

#endif
