/* Parts of documents that runs, hunts, gates and the other commands share. `dir` is the directory of the page. All
 * links are relative, so that the output directory can be moved. */
#ifndef TC_PAGE_BLOCKS_H
#define TC_PAGE_BLOCKS_H

#include "reports/document/document.h"
#include "reports/json.h"

/* The word for a run's verdict: "holds", "violated", "beyond f", "interrupted" … Static, or borrowed from `result`. */
const char *tc_page_verdict(const json_t *result);
/* The tone of such a word, or of an oracle's status. */
enum tc_tone tc_page_tone(const char *status);

/* A table whose columns from `first_number` on have numbers. */
struct tc_doc *tc_page_table(struct tc_doc *parent, const char *const *names, size_t count, size_t first_number);
/* Cells with a member of `object`, empty if it is missing. A rate has a decimal below 10. */
void tc_page_cell_count(struct tc_doc *row, const json_t *object, const char *name);
void tc_page_cell_rate(struct tc_doc *row, const json_t *object, const char *name);

/* A plot as tc_plots_make describes it, with its title and text, or with the reason why there is no picture. */
void tc_page_plot(struct tc_doc *parent, const char *dir, const json_t *made);

/* The story of a result (may be NULL) and what each replica of its halt lacks. A terminal shortens both.
 * `has_timeline`: the times are links into the timeline of the same page. */
void tc_page_story(struct tc_doc *parent, const json_t *result, bool has_timeline);

/* A link from the page to a file. False, and nothing is added, if either does not exist. */
bool tc_page_link(struct tc_doc *parent, const char *dir, const char *file, const char *text);
/* Links to the hunt, probe, sweep and gate of which `dir` is a part, and to the page of all runs. Nothing for a
 * directory that is not OUT/NAME/TIME-SEED or below one. */
void tc_page_link_owners(struct tc_doc *mast, const char *dir);
/* "Made by turncoat VERSION. Beside this page: …", with a link to each file; NULL ends the list. */
void tc_page_footer(struct tc_doc *root, const char *version, const char *const *files);

#endif
