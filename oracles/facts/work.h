/* Pending work: whether a cluster owes a decision now, and why. One list of reasons serves all protocols. The evidence,
 * strongest first:
 *
 *   1. A request that is known by client and timestamp has no answer (waiting.h).
 *   2. The protocol decides by itself. A chain that idles does so once a transaction, proposal or vote is seen.
 *   3. Requests that are known only by their values were seen and not decided.
 *   4. A load still runs on a cluster that was deciding steadily.
 *
 * Where all requests are known, there is no work without 1 or 2. Where the protocol may hide requests, 3 and 4 apply,
 * and the answer may be unknown. Pure. */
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

/* Reads messages, clients' lines, executions, phases, starts and exits of the load, and changes of the faulty nodes. */
void tc_work_observe(struct tc_work *work, const struct tc_observation *observation);

/* The cluster made a new decision. Call it before tc_work_observe of the observation that shows it. */
void tc_work_decided(struct tc_work *work, uint64_t sequence, uint64_t now_ns);

/* The state after the latest observation. */
enum tc_work_state tc_work_state(const struct tc_work *work);

/* Whether a request is not pending only because its client is cut off. */
bool tc_work_is_excused(const struct tc_work *work);

struct tc_work_repeats {
    uint64_t since_ns, length_ns; /* both 0: there are none */
};

/* The longest time for which a client has done nothing but repeat a decided request, since the last fault and the last
 * reply with its value. It ends with the latest repetition, and is forgotten once the client sends another request. */
struct tc_work_repeats tc_work_find_repeats(const struct tc_work *work);

/* Whether the cluster is known to have had work at some time. */
bool tc_work_has_occurred(const struct tc_work *work);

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
