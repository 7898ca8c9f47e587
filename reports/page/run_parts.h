/* The parts of a run's document, each made from result.json. A part is described once, whichever formats show it.
 * html.c has the order of the parts on the page, terminal.c that on the terminal, and junit.c the test cases. */
#ifndef TC_PAGE_RUN_PARTS_H
#define TC_PAGE_RUN_PARTS_H

#include "blocks.h"
#include "render.h"
#include "reports/document/names.h"
#include "summary.h"

/* On a terminal, the tables of claims, oracles, thresholds and suspects are aligned with each other. */
#define TC_PAGE_STATUS_WIDTH 12u
#define TC_PAGE_NAME_WIDTH   22u

/* The entry with this name in the result's "oracles" or "claims"; NULL if there is none. Borrowed. */
const json_t *tc_page_find(const json_t *result, const char *list, const char *name);
/* The length of an error's first line. The traceback that Lua wrote follows it, possibly on the same line. */
size_t tc_page_first_line(const char *text);

/* Adds the "not tested" and "note" texts to a summary whose outcome is set. */
void tc_summary_add_caveats(struct tc_summary *summary, const json_t *result);
/* Whether the note at this index only describes how such runs work. The summary leaves these notes out. */
bool tc_page_is_routine_note(const json_t *result, size_t index);

/* A status of result.json: unchanged in the lists of --verbose, and translated by tc_summary_translate on the page. */
void tc_page_status(struct tc_doc *parent, enum tc_tone tone, const char *status);
/* Adds the `because` of the first finding as nodes of this kind. A long text is divided at its semicolons. */
void tc_page_clauses(struct tc_doc *parent, enum tc_doc_kind kind, const json_t *result);

/* A section of the page. `lead` is a sentence below its title, which gets the protocol's words. */
struct tc_doc *tc_page_section(struct tc_doc *root, const json_t *result, const char *id, const char *title,
                               const char *lead);

/* Of an entry of "claims": "shown", "open", "broken", "waived" or "set aside". */
const char *tc_claim_word(const json_t *claim);
/* Whether the claim is open and not waived. */
bool tc_claim_is_open(const json_t *claim);
/* The table of claims. Nothing for a run that has none, or that ended by an error. */
void tc_page_claims(struct tc_doc *parent, const json_t *result);
/* The same below one line with their names and outcomes, folded. */
void tc_page_claims_folded(struct tc_doc *parent, const json_t *result);

/* The table of the script's steps, if it has any. A brief one has at most 16 steps, without what each found. */
void tc_page_steps(struct tc_doc *parent, const json_t *result, bool is_brief);
/* A pair with this label for each warning about the script. */
void tc_page_warnings(struct tc_doc *pairs, const char *label, const json_t *result);

/* Sections for the page and for --verbose. */
void tc_page_oracles(struct tc_doc *root, const json_t *result);
void tc_page_thresholds(struct tc_doc *root, const json_t *result);
void tc_page_suspects(struct tc_doc *root, const json_t *result);

/* "Measured" or "Modelled", as the name of a column. Static. */
const char *tc_page_name_values(const json_t *result);
/* Adds "measured 65.9 ms" or "no samples". */
void tc_page_add_measured(const json_t *threshold, struct tc_buf *out);

/* Appends the sentence that quotes the log of an entry of "health.replicas", if it has a quote. */
void tc_page_add_quote(struct tc_buf *out, const json_t *replica);
/* The entry of the one replica that the deciding finding names; NULL: there is none. Borrowed. */
const json_t *tc_page_find_accused(const json_t *result);

/* The finding that decided the verdict, with its evidence; without one, the replicas that detectors caught. */
void tc_page_because(struct tc_doc *parent, const json_t *result);
/* A link to the finding's evidence file; plain text if the member is not such a file name. */
void tc_page_evidence_link(struct tc_doc *parent, const json_t *finding, const char *text);

/* What only the page has. Values that were not measured are left out or marked. */
void tc_page_phases(struct tc_doc *section, const json_t *result);
void tc_page_faults(struct tc_doc *root, const json_t *result);
void tc_page_signatures(struct tc_doc *root, const json_t *result);
void tc_page_health(struct tc_doc *root, const json_t *result);
void tc_page_members(struct tc_doc *root, const json_t *result);
void tc_page_cost(struct tc_doc *root, const json_t *result);
void tc_page_metrics(struct tc_doc *root, const json_t *result);
void tc_page_setup(struct tc_doc *root, const json_t *result);

#endif
