/* The values of --set, which take the place of what scenario and cluster files say. A name is a `parameter` that one of
 * the files declares, or the path of a key: "n", "links.latency", "args.delay".
 *
 * They hold for every scenario and cluster file that the process reads, until they are replaced. Not thread-safe. */
#ifndef TC_OVERRIDES_H
#define TC_OVERRIDES_H

#include "proxy/base/shell.h"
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

/* The name of override number `index`, from 0, and in *value what results show of its value; NULL: there are fewer.
 * Borrowed. */
const char *tc_overrides_get(size_t index, const char **value);

/* ---- what results show of the values ----
 *
 * A value is withheld if it goes into a command, a variable, a URL or a password. That of a parameter is withheld too,
 * unless it is a switch or a short number. If its name suggests no secret, it may also be any number for a numeric
 * parameter, or a word of the file that declares it. Before that file is read, only its name is judged. */

#define TC_OVERRIDE_TEXT_MAX (TC_NAME_MAX + TC_OVERRIDE_VALUE_MAX)

/* Returns "NAME=VALUE" itself, or "NAME=…" in `out`. */
const char *tc_overrides_show(const char *text, char out[static TC_OVERRIDE_TEXT_MAX]);

/* Writes a command of turncoat for a shell, without what may be secret in its --set and --on-finding. */
void tc_overrides_show_command(const char *const *words, size_t count, char line[static TC_SHELL_LINE_MAX]);

/* TC_EUSAGE: a value was withheld, and has not been given again. The error names the option to add. */
int tc_overrides_check_given(struct tc_error *err);

/* Whether a file has declared this name as a parameter since the last reset. */
bool tc_overrides_is_parameter(const char *name);

/* Reads a decimal number of `len` bytes, perhaps with the unit us, ms, s or m; the value is then in seconds. False for
 * any other text. `is_whole` (may be NULL): it has only digits and a sign. */
bool tc_quantity_parse(const char *text, size_t len, double *value, bool *is_whole);

#endif
