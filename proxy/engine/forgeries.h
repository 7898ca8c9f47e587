/* Remembers the messages that an attack made, where correct replicas relay them unchecked. A relayed copy is then
 * `touched` like the first one: oracles verify it, and do not hold it against its relayer. */
#ifndef TC_ENGINE_FORGERIES_H
#define TC_ENGINE_FORGERIES_H

#include "internal.h"

/* Call it for each touched message that is delivered. A later one may take its place in the table. */
void tc_engine_remember_forgery(struct tc_engine *e, const struct tc_message *m);

/* Requires e->forgeries. True: an attack has sent these bytes, so a failure to decode them is no mistake of the
 * protocol's description. */
bool tc_engine_has_forged(const struct tc_engine *e, struct tc_slice frame);

/* Requires e->forgeries. What a replica sends in its own name is never a forgery. */
bool tc_engine_is_relayed_forgery(const struct tc_engine *e, const struct tc_message *m);

#endif
