/* The part of a hunt's page that shows how far it got. */
#ifndef TC_HUNT_PAGE_REACH_H
#define TC_HUNT_PAGE_REACH_H

#include "hunt.h"
#include "reports/page/html.h"

extern const char tc_hunt_page_style[];

/* Adds the plots of states and findings over time, and the message types and rules; each only if the result has it. */
void tc_hunt_page_reach(struct tc_html *h, const struct tc_hunt_result *result);

#endif
