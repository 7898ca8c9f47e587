/* The part of work.h that follows requests by client and timestamp. One is pending if it is begun, not answered, and
 * not executed by enough replicas to guarantee an answer.
 *
 * The ground truth is the clients' own history or, without one, the requests and replies on the links. A request was
 * answered when its client accepted a result, or when equal replies of f+1 replicas were delivered to it (PBFT §4.1).
 * It counts as answered when f+1 replicas that are correct now executed it with the same result. No answer is due to a
 * client that is cut off. Pure. */
#ifndef TC_WAITING_H
#define TC_WAITING_H

#include "oracle.h"

struct tc_waiting;

/* NULL if out of memory. env is borrowed for life. */
struct tc_waiting *tc_waiting_new(const struct tc_oracle_env *env);
void tc_waiting_free(struct tc_waiting *waiting);

/* A client began a request, accepted a result, or gave the request up. No answer is due to a Byzantine client. */
void tc_waiting_begun(struct tc_waiting *waiting, uint16_t client, uint64_t timestamp);
void tc_waiting_answered(struct tc_waiting *waiting, uint16_t client, uint64_t timestamp);

/* An execution line of a replica outside the Byzantine set, with all its operations. */
void tc_waiting_executed(struct tc_waiting *waiting, const struct tc_observation *observation);

/* A request or a reply on a link; other messages are skipped. */
void tc_waiting_message(struct tc_waiting *waiting, const struct tc_observation *observation);

/* Counts all requests again, after the set of faulty nodes changed. */
void tc_waiting_weigh(struct tc_waiting *waiting);

/* The number of pending requests; whether there ever was one. */
uint64_t tc_waiting_requests(const struct tc_waiting *waiting);
bool tc_waiting_any(const struct tc_waiting *waiting);

/* The number of requests that are not pending only because their client is cut off. */
uint64_t tc_waiting_excused(const struct tc_waiting *waiting);

#endif
