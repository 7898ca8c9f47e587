/* The short summary with which a run, a probe, a hunt and a gate end: the verdict, what happened, and what to do. */
#ifndef TC_PAGE_SUMMARY_H
#define TC_PAGE_SUMMARY_H

#include "found_show.h"
#include "reports/document/document.h"

#define TC_SUMMARY_COLUMNS     120u
#define TC_SUMMARY_LINES       11u /* on a terminal, for the texts that may be cut */
#define TC_SUMMARY_LABEL_WIDTH 14u /* for tc_doc_pairs, to align further lines with a summary */

/* The first three are the verdicts. A command that ends in one of the other two ways has no verdict. */
enum tc_summary_outcome {
    TC_SUMMARY_PASSED,
    TC_SUMMARY_FAILED,
    TC_SUMMARY_INCONCLUSIVE,
    TC_SUMMARY_ERROR,
    TC_SUMMARY_INTERRUPTED
};

/* The outcome that an exit code stands for. */
enum tc_summary_outcome tc_summary_outcome(int64_t exit_code);
/* "passed", "failed", "inconclusive", "error" or "interrupted". Static. */
const char *tc_summary_word(enum tc_summary_outcome outcome);
enum tc_tone tc_summary_tone(enum tc_summary_outcome outcome);
/* The word that users see for a status in result.json: "passed" for "holds" and "shown", "failed" for "violated",
 * "not tested" for "not judged", and so on. A status that has no such word is returned unchanged. */
const char *tc_summary_translate(const char *status);

/* Initialise with {0}. Any text may be empty or untrusted. Each "\n" in a text begins a new entry with the same label.
 */
struct tc_summary {
    enum tc_summary_outcome outcome;
    const json_t *names;    /* of the replicas, as in reports/replica_names.h; borrowed; may be NULL */
    struct tc_buf headline; /* what follows "Failed: ", without a full stop */
    struct tc_buf changed;  /* where a map of reactions has the earlier answer; empty unless the headline is a change */
    struct tc_buf intended; /* the command line that accepts this change */
    struct tc_buf nearest;  /* the closest miss of the step that the headline names */
    struct tc_buf happened; /* sentences */
    struct tc_buf means;    /* sentences; a terminal leaves them out */
    struct tc_buf check;    /* sentences: "what to check" after a failure, else "what to do" */
    struct tc_buf also;     /* "also open" if the outcome is inconclusive, else "also failed" */
    struct tc_buf warnings; /* likely mistakes in the attack's script */
    struct tc_buf untested;
    struct tc_buf notes;
    struct tc_buf repeat; /* command lines, which are never wrapped or cut */

    /* A terminal shows these beyond its limit of lines. */
    struct tc_found_list findings; /* sorted; owned */
    struct tc_found_view view;
    bool is_count;         /* the headline counts the findings, so that their list comes before the other texts */
    struct tc_buf accept;  /* the command line that accepts the new findings */
    struct tc_buf notices; /* notes that ask for an action, such as removing an unused waiver */
};

void tc_summary_free(struct tc_summary *summary);
/* Begins a new entry in one of the texts, and returns that text. */
struct tc_buf *tc_summary_entry(struct tc_buf *text);

/* Sorts the findings, and returns the gravest one that fails, or NULL. The caller explains that one in the texts, and
 * the list shows the others. */
const struct tc_found *tc_summary_lead(struct tc_summary *summary);
/* Sets the outcome to failed, and replaces headline, happened and repeat by the finding's texts; also check, unless the
 * summary explains a change. */
void tc_summary_adopt(struct tc_summary *summary, const struct tc_found *found);

/* Sets the outcome to failed, and adds to headline, happened, means and check. `finding` has the members of a finding
 * in result.json: `oracle` and `text`, and perhaps `rule`, `cause`, `suspects` and `because`. */
void tc_summary_of_finding(struct tc_summary *summary, const json_t *finding);
/* The same for a list of findings. `happened` also gets what the run's result, which may be NULL, knows about it. */
void tc_summary_of_cause(struct tc_summary *summary, const json_t *result, const json_t *finding);
/* Fills an empty summary from the result.json of a run. The texts have the replicas' names already, and nothing is
 * borrowed from the result. */
void tc_summary_of_run(struct tc_summary *summary, const json_t *result);

/* Adds the lines that only a terminal shows, wrapped at TC_SUMMARY_COLUMNS. Texts are cut so that `lines_max` lines
 * suffice, but each text keeps one line, and each command. A cut text refers to the report, which must have all of it.
 */
void tc_summary_terminal(struct tc_doc *parent, const struct tc_summary *summary, unsigned lines_max);
/* Adds the headline of a page, and returns it. `detail` is "exit 1, after 9.3 s" or NULL. */
struct tc_doc *tc_summary_headline(struct tc_doc *root, const struct tc_summary *summary, const char *detail);
/* Adds all texts but the headline, uncut, for a page and for Markdown. */
void tc_summary_details(struct tc_doc *parent, const struct tc_summary *summary);

#endif
