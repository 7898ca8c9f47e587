/* Shows a list of findings. The terminal, the pages, Markdown, JUnit and annotations all get their words from here. */
#ifndef TC_FOUND_SHOW_H
#define TC_FOUND_SHOW_H

#include "reports/document/document.h"
#include "reports/findings/found.h"

/* Begins the id of a changed reaction. Only `turncoat probe --update` accepts such a finding. */
#define TC_FOUND_CHANGED "changed/"

#define TC_FOUND_CASE "finding " /* begins the name of a gate's case that runs a finding's file */

struct tc_found_view {
    bool has_states;      /* a gate's list. Any other shows only the findings that fail, as "also failed" */
    bool is_first_told;   /* the summary around the list explains the first finding, which gets no row */
    bool is_brief;        /* a page has only the rows */
    const char *page_dir; /* OUT/NAME/TIME of the page, for links to the runs; borrowed; NULL: no links */
};

/* Adds a row for each finding of a sorted list. A terminal has fewer details of the later ones, and a page folds them.
 */
void tc_found_show(struct tc_doc *parent, const struct tc_found_list *findings, const struct tc_found_view *view);
/* Adds what a summary lacks about the finding that it explains: the quoted logs, what could follow, the traitors. */
void tc_found_show_first(struct tc_doc *parent, const struct tc_found *found);
/* Adds the findings in full to a test case or an output of JUnit: those of the case `name`, or all if that is NULL. */
void tc_found_show_tests(struct tc_doc *parent, const struct tc_found_list *list, const char *name);

/* Adds all that is known of a finding, as lines without control characters. */
void tc_found_add_lines(const struct tc_found *found, struct tc_buf *out);
/* Adds "1 new finding, 2 known. It is a fork (oracle agreement)" about a sorted list. */
void tc_found_count(const struct tc_found_list *list, struct tc_buf *out);
/* Adds all that reports show of the findings to another list. */
void tc_found_copy(const struct tc_found_list *from, struct tc_found_list *to);
/* The first finding of a sorted list, if it fails a command and was seen in this build; else NULL. */
const struct tc_found *tc_found_gravest(const struct tc_found_list *list);
/* Whether it is a changed reaction. That may be intended, so that nothing need follow from it. */
bool tc_found_is_change(const struct tc_found *found);

#endif
