/* The story of a run that did not hold, in a few lines: the faults, the first wrong step or the missed thresholds, and
 * what came of it. reference/manual/keys/result.md describes the members `story` and `halt` of result.json. */
#ifndef TC_STORY_H
#define TC_STORY_H

#include "reports/json.h"

#define TC_STORY_LINES_MAX 64u /* that a reader shows of a result, which may have been edited */

/* Makes the member `story` from the rest of the result, the content of timeline.json (may be NULL) and
 * DIR/decisions.jsonl. A new reference; NULL if the run has no finding, missed threshold or halt, or out of memory. */
json_t *tc_story_make(const char *dir, const json_t *result, const json_t *lanes);

/* DIR/result.json, released by the caller, if it has a story of this oracle's finding, or of no finding; of a hunt,
 * that of its shrunk run. Else NULL. */
json_t *tc_story_load(const char *dir, const char *oracle);

/* Whether the result describes a halt, and that is not only a consequence of a wrong step. */
bool tc_story_is_halt(const json_t *result);

/* "fault", "wrong step" …: the label of a line. Static. */
const char *tc_story_label(const json_t *line);

#endif
