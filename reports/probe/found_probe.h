/* Lists the findings of a probe. An *item* is a question, an oracle's finding, or a cell or finding of the map. */
#ifndef TC_FOUND_PROBE_H
#define TC_FOUND_PROBE_H

#include "reports/page/found_show.h"

/* Adds the failed questions, the oracles' findings, and the changes and findings of the map, also those of an
 * interrupted probe. Each is new or waived. `dir` is the result's directory. A finding of the map that needs more than
 * f traitors is left out. */
void tc_found_of_probe(const json_t *result, const char *dir, struct tc_found_list *list);

/* A copy of the result without these findings, which is judged anew. A question that a crash kept open counts as not
 * asked. The copy passes if the findings were all that it had asked. Released by the caller; NULL if out of memory. */
json_t *tc_probe_without_findings(const json_t *result);

/* Adds the id of a failed question, a changed cell or a finding. */
void tc_probe_add_id(const json_t *item, struct tc_buf *out);
bool tc_probe_has_same_id(const json_t *item, const json_t *other);
/* Whether --known names the item's id. */
bool tc_probe_is_known(const json_t *item);

/* Whether an oracle's finding is a fork or a crash, which is listed even beside the failed question of its time. */
bool tc_probe_is_grave(const json_t *finding);

#endif
