/* The member `health` of result.json (reference/manual/keys/result.md). */
#ifndef TC_RECORD_HEALTH_H
#define TC_RECORD_HEALTH_H

#include "oracles/metrics/replicas.h"
#include "reports/json.h"

#define TC_HEALTH_NOTE_SIZE 640 /* bytes, with the NUL */

/* A new reference; NULL if the table was not made, or out of memory. */
json_t *tc_health_json(const struct tc_metrics *metrics);

/* The note that names the replicas which stand out, in `text`; "" if there are none, or oracles tell of them. */
const char *tc_health_note(const struct tc_metrics *metrics, char text[static TC_HEALTH_NOTE_SIZE]);

/* Adds to the result what the logs in the run directory say of the replicas that stand out or have fallen behind. */
void tc_health_quote_logs(json_t *result, const char *dir);

/* Adds "log_warnings" to the result, if the run directory has logs: the replicas' distinct warnings and errors up to
 * the end of the last phase, the earliest first. */
void tc_health_list_warnings(json_t *result, const char *dir);

#endif
