/* The values of --set, which take the place of what scenario and cluster files say. A name is a `parameter` that one of
 * the files declares, or the path of a key: "n", "links.latency", "args.delay".
 *
 * They hold for every scenario and cluster file that the process reads, until they are replaced. Not thread-safe. */
#ifndef TC_OVERRIDES_H
#define TC_OVERRIDES_H

#include "scenario.h"

#define TC_OVERRIDES_MAX      16
#define TC_OVERRIDE_VALUE_MAX 128 /* bytes with the NUL */

/* Removes all overrides. `has_cluster_file`: --cluster replaces the scenario's cluster, which is then left as it is. */
void tc_overrides_reset(bool has_cluster_file);

/* Adds "NAME=VALUE", or replaces the value of that name. TC_EUSAGE: another form, too long, or too many. */
int tc_overrides_add(const char *text, struct tc_error *err);

/* The value for a key that the caller applies itself ("attack", "protocol"); else `otherwise`. Borrowed. */
const char *tc_overrides_take(const char *name, const char *otherwise);

/* Applies args.* and phases.*, after the files and all other options. TC_EUSAGE: an override names nothing, or
 * something that turncoat cannot pass on to the cluster's programs. */
int tc_overrides_finish(struct tc_scenario *scenario, struct tc_error *err);

/* The name of override number `index`, from 0, and its value in *value; NULL: there are fewer. Borrowed. */
const char *tc_overrides_get(size_t index, const char **value);

/* Whether a file has declared this name as a parameter since the last reset. */
bool tc_overrides_is_parameter(const char *name);

/* Reads a decimal number of `len` bytes, perhaps with the unit us, ms, s or m; the value is then in seconds. False for
 * any other text. `is_whole` (may be NULL): it has only digits and a sign. */
bool tc_quantity_parse(const char *text, size_t len, double *value, bool *is_whole);

#endif
