/* What turncoat has done to the replicas' files (TC_OBS_DISK), as the member "disk" of result.json and in sentences. */
#ifndef TC_STORY_DISK_H
#define TC_STORY_DISK_H

#include "reports/json.h"

#define TC_DISK_ENTRIES_MAX 1024u

/* The word of a change in files. Static. */
const char *tc_disk_change_name(enum tc_disk_change change);

/* Appends the observation to *list, which is made if it is NULL, and which the caller owns. A full list loses its
 * oldest entry, or after a violation the new one. */
void tc_disk_add(json_t **list, const struct tc_observation *o, bool has_violation);

/* Of the result's entries, those that the last fault before the first finding caused on each of its suspects, or on
 * each replica if the suspects have none; then without those before the latest crash point. The caller owns the list.
 */
json_t *tc_disk_select(const json_t *result);

/* The same without crash points, and with changes of data before entries of directories. */
json_t *tc_disk_select_changes(const json_t *result);

/* The end of the path from its last two slashes on, which is the same in each run. It points into `path`. */
const char *tc_disk_shorten_path(const char *path);

/* Adds "replica 2 lost 67 unsynced bytes of /data/votes at offset 134". Not escaped. */
void tc_disk_describe(const json_t *entry, struct tc_buf *out);

/* Gives the result's first finding the members "disk", "lost_data" and "lost_entry", if such entries precede it. If
 * the finding has the list "needs", they refer to the entries in that. */
void tc_disk_explain(json_t *result);

#endif
