/* The parts of a hunt's document. Private to this folder. `dir` is the hunt's directory. */
#ifndef TC_HUNT_DOCUMENT_H
#define TC_HUNT_DOCUMENT_H

#include "hunt.h"
#include "reports/document/idioms.h"
#include "reports/page/summary.h"

#define TC_HUNT_LABEL_WIDTH 18u

/* summary.c: the group of a finding, which may be NULL; NULL if there is none. */
const struct tc_hunt_group *tc_hunt_group_of(const struct tc_hunt_result *r, const struct tc_found *found);
/* Fills an empty summary. */
void tc_hunt_summarise(struct tc_summary *s, const struct tc_hunt_result *r, const char *dir);
/* violation.c: a section on one of the hunt's groups: what differs, why, the faults, and how to repeat it. */
void tc_hunt_describe_group(struct tc_doc *parent, const struct tc_hunt_result *r, const struct tc_hunt_group *g,
                            const char *dir);
/* reach.c: for the page, the plots over time, and the message types and rules that were reached. */
void tc_hunt_describe_reach(struct tc_doc *root, const struct tc_hunt_result *r);
/* tests.c: the suite for JUnit. */
void tc_hunt_describe_tests(struct tc_doc *root, const struct tc_hunt_result *r, const struct tc_found_list *findings,
                            const char *dir);

#endif
