/* The part of a hunt's summary that a gate also shows. */
#ifndef TC_HUNT_SUMMARY_H
#define TC_HUNT_SUMMARY_H

#include "hunt.h"
#include "reports/page/summary.h"

/* Adds a finding of the hunt in `dir`: in full if the summary has no headline yet, otherwise as one line. */
void tc_hunt_summarise_finding(struct tc_summary *s, const struct tc_hunt_result *r, const struct tc_hunt_group *g,
                               const char *dir);

#endif
