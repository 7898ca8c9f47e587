/* Where each replica stands: what it last sent, and which proposals, votes and view changes were delivered to it for
 * the sequence numbers that it has not executed. From that follows what a halted replica lacks. Signatures are not
 * verified. Pure; 80 KB for each replica, however long the run is. */
#ifndef TC_STANDING_H
#define TC_STANDING_H

#include "proxy/protocol/protocol.h"
#include "reports/json.h"

struct tc_standing;

/* Protocol and env are borrowed for life. NULL if out of memory. */
struct tc_standing *tc_standing_new(const struct tc_protocol *protocol, const struct tc_protocol_env *env);
void tc_standing_free(struct tc_standing *s);

/* Takes every observation of the run, in order. */
void tc_standing_observe(struct tc_standing *s, const struct tc_observation *observation);

/* The member `halt` of result.json (reference/manual/keys/result.md) for this moment, or that of a later observation,
 * as a new reference. NULL: every correct replica has executed within the last second, or out of memory. */
json_t *tc_standing_describe(struct tc_standing *s, uint64_t now_ns);

/* When a replica that waited at the latest description executed again; TC_NEVER_NS: none has. */
uint64_t tc_standing_resumed_ns(const struct tc_standing *s);

#endif
