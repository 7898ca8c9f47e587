/* Follows a sample of the ballots on the links, and measures the features of each replica in them. */
#ifndef TC_POLL_H
#define TC_POLL_H

#include "feature.h"
#include "proxy/protocol/protocol.h"

#define TC_POLL_OPEN_NS UINT64_C(1000000000) /* a ballot takes votes for so long after its first */

struct tc_poll;

/* protocol and env must outlive it. NULL if out of memory. */
struct tc_poll *tc_poll_new(const struct tc_protocol *protocol, const struct tc_protocol_env *env);
void tc_poll_free(struct tc_poll *p);

/* Takes a message that was delivered at now_ns. */
void tc_poll_deliver(struct tc_poll *p, const struct tc_message *m, uint64_t now_ns);

/* When the oldest ballot that is not counted yet had its first vote; TC_NEVER_NS: there is none. */
uint64_t tc_poll_oldest_ns(const struct tc_poll *p);

/* Counts that ballot. False: too few replicas voted in it to expect a vote of the others, and it is left out. */
bool tc_poll_count_oldest(struct tc_poll *p);

/* The features of replicas 0 to n - 1 in the ballots that were counted since the last call. */
void tc_poll_take(struct tc_poll *p, struct tc_features *out);

#endif
