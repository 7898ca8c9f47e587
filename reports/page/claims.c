/* The claims of result.json, as terminal, page and JUnit name them. */
#include "run_parts.h"

#include <string.h>

const char *tc_claim_word(const json_t *claim)
{
    const char *outcome = tc_json_string(claim, "outcome");
    return !tc_json_true(claim, "waived") ? outcome : strcmp(outcome, "broken") == 0 ? "set aside" : "waived";
}

bool tc_claim_is_open(const json_t *claim)
{
    return strcmp(tc_claim_word(claim), "open") == 0;
}

static void add_word(struct tc_doc *parent, const char *word)
{
    enum tc_tone tone = TC_TONE_WARN;
    if (strcmp(word, "shown") == 0)
        tone = TC_TONE_GOOD;
    else if (strcmp(word, "broken") == 0)
        tone = TC_TONE_BAD;
    tc_page_status(parent, tone, word);
}

/* The excuses that the claims rely on. */
static void add_excuses(struct tc_doc *table, const json_t *result)
{
    TC_JSON_EACH (excuse, json_object_get(result, "excuses")) {
        struct tc_doc *row = tc_doc_row(table);
        add_word(tc_doc_cell(row, NULL), "excused");
        tc_doc_add(tc_doc_cell(row, NULL), TC_DOC_STRONG, tc_json_string(excuse, "kind"));
        tc_doc_cell(row, tc_json_string(excuse, "text"));
    }
}

/* Of a run that ended by an error, only what was found counts. */
void tc_page_claims(struct tc_doc *parent, const json_t *result)
{
    static const struct tc_column columns[] = {{.width = TC_PAGE_STATUS_WIDTH}, {.width = TC_PAGE_NAME_WIDTH}, {0}};
    const json_t *claims = json_object_get(result, "claims");
    if (json_array_size(claims) == 0 || tc_json_is(result, "verdict", "error"))
        return;
    struct tc_doc *table = tc_doc_table(parent, columns, sizeof columns / sizeof *columns);
    table->class = "claims";
    table->headless = TC_PAGE | TC_TERMINAL;
    tc_doc_attribute(table, "aria-label", "Claims");
    TC_JSON_EACH (claim, claims) {
        struct tc_doc *row = tc_doc_row(table);
        add_word(tc_doc_cell(row, NULL), tc_claim_word(claim));
        tc_doc_add(tc_doc_cell(row, NULL), TC_DOC_STRONG, tc_json_string(claim, "name"));
        tc_doc_cell(row, tc_json_string(claim, "text"));
    }
    add_excuses(table, result);
    tc_doc_add(parent, TC_DOC_GAP, NULL);
}

void tc_page_claims_folded(struct tc_doc *parent, const json_t *result)
{
    struct tc_doc *fold = tc_doc_styled(parent, TC_DOC_FOLD, "folded", "Claims"), *names = NULL;
    const char *word = "";
    TC_JSON_EACH (claim, json_object_get(result, "claims")) {
        if (names && strcmp(word, tc_claim_word(claim)) == 0) {
            tc_doc_text(names, ",");
        } else {
            word = tc_claim_word(claim);
            tc_doc_text(tc_doc_title(fold), " ");
            names = tc_doc_add(tc_doc_title(fold), TC_DOC_SPAN, NULL);
            add_word(names, word);
        }
        tc_doc_format(names, " %s", tc_json_string(claim, "name"));
    }
    tc_page_claims(fold, result);
}
