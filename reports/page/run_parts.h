/* The parts of a run's document, each made from result.json. A part is described once, whichever formats show it.
 * html.c has the order of the parts on the page, terminal.c that on the terminal, and junit.c the test cases. */
#ifndef TC_PAGE_RUN_PARTS_H
#define TC_PAGE_RUN_PARTS_H

#include "blocks.h"
#include "render.h"

/* On a terminal, the tables of claims, oracles, thresholds and suspects are aligned with each other. */
#define TC_PAGE_STATUS_WIDTH  12u
#define TC_PAGE_NAME_WIDTH    22u
#define TC_PAGE_FINDING_BYTES 110u /* of a finding in those tables, without --verbose */

/* A section of the page. `lead` is a sentence below its title, which gets the protocol's words. */
struct tc_doc *tc_page_section(struct tc_doc *root, const json_t *result, const char *id, const char *title,
                               const char *lead);

/* Of an entry of "claims": "shown", "open", "broken", "waived" or "set aside". */
const char *tc_claim_word(const json_t *claim);
/* Appends "Not shown: " and the names of the claims that are open. False: there is none. */
bool tc_claims_name_open(const json_t *result, struct tc_buf *out);
/* The table of claims. Nothing for a run that has none, or that ended by an error. */
void tc_page_claims(struct tc_doc *parent, const json_t *result, bool verbose);
/* The same below one line with their names and outcomes; folded, unless the verdict is about a claim that is open. */
void tc_page_claims_folded(struct tc_doc *parent, const json_t *result);

/* Sections for page and terminal. Without `verbose`, they leave out what needs no attention. */
void tc_page_oracles(struct tc_doc *root, const json_t *result, bool verbose);
void tc_page_thresholds(struct tc_doc *root, const json_t *result, bool verbose);
void tc_page_suspects(struct tc_doc *root, const json_t *result, bool verbose);

/* "Measured" or "Modelled", as the name of a column. Static. */
const char *tc_page_name_values(const json_t *result);
/* Adds "measured 65.9 ms" or "no samples". */
void tc_page_add_measured(const json_t *threshold, struct tc_buf *out);
/* A note for each threshold that is not judged. */
void tc_page_unjudged(struct tc_doc *parent, const json_t *result);

/* The finding that decided the verdict, with its evidence; without one, the replicas that detectors caught. */
void tc_page_because(struct tc_doc *parent, const json_t *result);
/* A link to the finding's evidence file; plain text if the member is not such a file name. */
void tc_page_evidence_link(struct tc_doc *parent, const json_t *finding, const char *text);

/* What only the page has. Values that were not measured are left out or marked. */
void tc_page_phases(struct tc_doc *section, const json_t *result);
void tc_page_faults(struct tc_doc *root, const json_t *result);
void tc_page_signatures(struct tc_doc *root, const json_t *result);
void tc_page_members(struct tc_doc *root, const json_t *result);
void tc_page_cost(struct tc_doc *root, const json_t *result);
void tc_page_metrics(struct tc_doc *root, const json_t *result);
void tc_page_setup(struct tc_doc *root, const json_t *result);

#endif
