/* The finding that decided the verdict with its evidence, or the replicas that detectors caught. */
#include "run_parts.h"

#include "proxy/base/names.h"

#include <string.h>

void tc_page_evidence_link(struct tc_doc *parent, const json_t *finding, const char *text)
{
    static const char folder[] = "evidence/";
    const char *file = tc_json_string(finding, "file");
    const char *name = strncmp(file, folder, strlen(folder)) == 0 ? file + strlen(folder) : "";
    /* result.json may be edited, so only names of the run's own evidence files become links. */
    if (strcmp(name + strspn(name, "0123456789"), ".json") == 0)
        tc_doc_link(parent, file, text);
    else
        tc_doc_text(parent, text);
}

static void add_evidence_item(struct tc_doc *steps, const json_t *item)
{
    struct tc_doc *step = tc_doc_addf(steps, TC_DOC_ITEM, "%s ", tc_json_string(item, "text"));
    struct tc_doc *aside = tc_doc_add(step, TC_DOC_SMALL, NULL);
    const uint64_t time_ns = tc_json_ns(item, "time_ns");
    if (time_ns != TC_NEVER_NS)
        tc_doc_format(aside, "at %.4f s", (double)time_ns / 1e9);
    if (tc_json_has(item, "from") && tc_json_has(item, "to")) {
        char from[8], to[8];
        tc_node_name((uint32_t)tc_json_integer(item, "from"), from);
        tc_node_name((uint32_t)tc_json_integer(item, "to"), to);
        tc_doc_format(aside, " · %s → %s", from, to);
    }
    if (tc_json_integer(item, "frame_bytes") <= 0)
        return;
    tc_doc_format(aside, " · %lld bytes · ", (long long)tc_json_integer(item, "frame_bytes"));
    if (tc_json_has(item, "signed"))
        tc_doc_text(aside, "this type is not signed");
    else
        tc_doc_text(aside,
                    tc_json_true(item, "signature_valid") ? "signature valid" : "signature not valid or not there");
}

/* The name of the evidence file; none if a full disk had no room for it. */
static void add_evidence_name(struct tc_doc *parent, const json_t *finding)
{
    const char *file = tc_json_string(finding, "file");
    tc_doc_text(parent, *file ? ", in " : "");
    tc_page_evidence_link(parent, finding, file);
}

/* Names the replicas that detectors caught in a run that holds. */
static void add_caught(struct tc_doc *pairs, const json_t *result)
{
    size_t shown = 0;
    TC_JSON_EACH (oracle, json_object_get(result, "oracles")) {
        const json_t *finding = json_array_get(json_object_get(oracle, "findings"), 0);
        if (!tc_json_is(oracle, "status", "caught") || !finding)
            continue;
        struct tc_doc *pair = tc_doc_pair(pairs, shown++ == 0 ? "Caught" : "", tc_json_string(finding, "text"));
        add_evidence_name(tc_doc_addf(pair, TC_DOC_SMALL, " by %s", tc_json_string(oracle, "name")), finding);
    }
}

void tc_page_because(struct tc_doc *parent, const json_t *result)
{
    const json_t *first = json_object_get(result, "first");
    struct tc_doc *pairs = tc_doc_pairs(parent, 0);
    if (!json_is_object(first)) {
        add_caught(pairs, result);
        return;
    }
    if (json_array_size(json_object_get(result, "story")) == 0)
        tc_page_clauses(tc_doc_pair(pairs, "Because", NULL), TC_DOC_GROUP, result);
    tc_json_blame(result, tc_doc_buf(tc_doc_pair(pairs, "Faulty replicas", NULL)));
    tc_doc_pair(pairs, "First bad fault", tc_json_string(json_object_get(result, "first_bad_decision"), "text"));
    add_evidence_name(tc_doc_pair(pairs, "Found by", tc_json_string(first, "oracle")), first);
    struct tc_doc *steps = tc_doc_styled(tc_doc_pair(pairs, "Evidence", NULL), TC_DOC_STEPS, "evidence", NULL);
    TC_JSON_EACH (item, json_object_get(first, "evidence"))
        add_evidence_item(steps, item);
}
