/* What the report reads of a hunt's result, beside the keys in result.h and in reference/manual/keys/result.md. A count
 * that is missing is 0. A *pair* is a list [k, n] for "k of n", and a *first* has `runs`, `first_run`, `first_seconds`.
 *
 *   complete, interrupted, error, unconfirmed   how it ended; `unconfirmed` is a finding that rests on such a line
 *   total, strategies[]   `runs`, `violated`, `inconclusive`, `expected`, `bitten` (effective faults) and `busy_ns`.
 *                         A strategy also has `name`, `cannot` and `lacks`.
 *   violations_lost, states, lives, pairs, pairs_of, corpus, corpus_size, cluster, bug
 *   slowest[]             `round`, `action` and `times`
 *   over_time[]           `runs` and `states`
 *   waived[]              findings, each with the members of a violation from `id` to `last_words`
 *   violations[]          one for each identity: `id`, `oracle`, `property`, `rule` (a cause, unless `has_rule`),
 *                         `text`, `because`, `last_words`, `preceded_by`, `known`, `without_attack`, `seed`,
 *                         `strategy`, `all` (a first) and `strategies` (a first by name).
 *                         Once examined: `cause` (tc_hunt_cause), `traitors` (a list), `decisions`, `shrunk`,
 * `minimal`, `first_bad`, the pairs `confirmed`, `others`, `honest` and `live`, `live_why`, `stored`, `faults` (its
 * lines), `attack_command` and `dir`. `dir` is below the hunt's directory, but in a merged result it is the whole path.
 *
 * The added texts are not escaped. */
#ifndef TC_RESULT_VIOLATIONS_H
#define TC_RESULT_VIOLATIONS_H

#include "reports/findings/attribution.h"
#include "reports/findings/found.h"

/* Adds "812 runs (9,744 an hour), 30,112 effective faults, 1,204 states". */
void tc_hunt_add_effort(const json_t *result, struct tc_buf *out);
/* Why a hunt without a violation proves nothing, as a clause; NULL if there is no such doubt. Static. */
const char *tc_hunt_find_doubt(const json_t *result);
/* Adds "The runs reached 1,912 of 2,804 statements of smartbft (68 %).", or why that is unknown, for a member of
 * `code_coverage.programs`. */
void tc_hunt_add_reached(const json_t *program, struct tc_buf *out);
/* Adds sentences on the runs and replicas that `code_coverage` leaves out, if there are any. */
void tc_hunt_add_unread(const json_t *code, struct tc_buf *out);

#endif
