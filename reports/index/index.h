/* OUT/index.html: the findings of the latest gate of each suite, a table of all runs below an output directory with the
 * newest first, and how latency and throughput of each scenario changed. One file that needs no network; its links lead
 * to the pages of the runs. */
#ifndef TC_INDEX_H
#define TC_INDEX_H

#include "proxy/base/error.h"
#include "reports/document/idioms.h"
#include "reports/page/blocks.h"
#include "runs.h"

#define TC_INDEX_TRENDS_MAX 100u /* scenarios with a trend; further ones are counted */
#define TC_INDEX_POINTS_MAX 60u  /* newest runs in a trend */

/* Brings the page up to date: adds what is new below OUT, and removes what was deleted. It takes some ten
 * milliseconds for thousands of runs. TC_EUSAGE: OUT/index.html is a page of the user;
 * others as tc_index_runs_read. The next call repairs what is missing. */
int tc_index_update(const char *out_dir, struct tc_error *err);

/* Adds what distinguishes runs of one scenario: "hunt", arguments of the attack, a seeded bug; nothing if there is
 * none. */
void tc_index_add_setting(struct tc_doc *cell, const json_t *entry);

/* trends.c: the section with the trends; nothing, and false, if no scenario ran twice. */
bool tc_index_trends(struct tc_doc *root, const struct tc_index_runs *runs);

/* style.c: additions to the style sheet of run pages, and the page's script: the filters. Without scripts, the page
 * shows everything. */
extern const char tc_index_style[], tc_index_script[];

#endif
