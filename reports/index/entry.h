/* What lists of runs show of a run, a hunt, a gate or a sweep: a few members of its result.json. */
#ifndef TC_INDEX_ENTRY_H
#define TC_INDEX_ENTRY_H

#include "reports/json.h"

#define TC_INDEX_TEXT_MAX 240 /* bytes of a text in an entry; a longer one is cut */

/* Makes the entry of a result:
 *   kind        "run", "hunt", "gate" or "sweep"
 *   name, protocol, world, attack, bug, seed   as in result.json; left out if empty
 *   args        arguments of the attack, "start=0.1 share=0.5"; left out if there are none
 *   verdict     the heading of its page: "holds", "violated", "beyond f", "interrupted" …
 *   exit        exit code
 *   text        what decided the verdict; left out if the run holds
 *   findings    how many a gate lists; left out for other kinds
 *   single      true for a gate that ran only a finding's file, and no suite
 *   latency_ns  median time to a decision during the attack; left out if it was not measured or is processor-bound
 *   rate        decisions per second during the attack, likewise
 * The caller releases it. NULL if out of memory. */
json_t *tc_index_entry(const json_t *result);

#endif
