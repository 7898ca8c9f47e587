/* What a gate or probe did not test: the member `untested` of its result.json. It is a list of objects with the texts
 * `name`, `bugs`, `file`, `part` and `line`, as in lua/host/config/gaps.h. NULL counts as an empty list. */
#ifndef TC_UNTESTED_H
#define TC_UNTESTED_H

#include "reports/document/idioms.h"
#include "reports/page/summary.h"

/* Whether the list has a gap of this name. */
bool tc_untested_has(const json_t *untested, const char *name);
/* Adds a section for the terminal and the page, unless the list is empty. */
void tc_untested_add_section(struct tc_doc *root, const json_t *untested);
/* Adds "; 3 kinds of bug not tested", unless the list is empty. */
void tc_untested_add_count(struct tc_doc *line, const json_t *untested);
/* Adds one sentence about a member of the list. Not escaped. */
void tc_untested_add_sentence(const json_t *gap, struct tc_buf *out);
/* Adds the list to a summary in brief. Unless its outcome is a failure, the first member comes with its line. */
void tc_untested_summarise(const json_t *untested, struct tc_summary *summary);
/* Adds a summary as the head of a page, and returns the headline. What was not tested is taken out of the summary, and
 * becomes a link to the section `id`. `detail` is as for tc_summary_headline. */
struct tc_doc *tc_untested_add_head(struct tc_doc *root, struct tc_summary *summary, const char *detail,
                                    const char *id);

#endif
