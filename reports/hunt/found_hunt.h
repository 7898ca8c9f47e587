/* Lists the findings of a hunt. */
#ifndef TC_FOUND_HUNT_H
#define TC_FOUND_HUNT_H

#include "hunt.h"
#include "reports/findings/found.h"

/* Adds the findings of a hunt, whose directory is `dir`. Each is new or waived; only a gate calls one known.
 *
 * `repeat` runs the finding's attack. A finding that has only a recording is repeated by `turncoat replay`, and one
 * without files by the hunt's own command. */
void tc_found_of_hunt(const struct tc_hunt_result *r, const char *dir, struct tc_found_list *list);

#endif
