/* The texts of a run's summary, made from result.json. summary_caveats.c adds what limits the verdict. */
#include "run_parts.h"

#include "found_run.h"
#include "proxy/base/words.h"
#include "reports/advice.h"
#include "reports/steps.h"
#include "reports/story/disk.h"
#include "reports/story/events.h"
#include "reports/story/story.h"

#include <ctype.h>
#include <string.h>

#define SUBJECT       "a replica"
#define BECAUSE_BYTES 200u /* a longer explanation is left to the page */
#define NODES_BYTES   640u

const json_t *tc_page_find(const json_t *result, const char *list, const char *name)
{
    return tc_json_find(json_object_get(result, list), "name", name);
}

size_t tc_page_first_line(const char *text)
{
    size_t len = strcspn(text, "\n");
    const char *trace = strstr(text, "stack traceback:");
    if (trace && (size_t)(trace - text) < len)
        len = (size_t)(trace - text);
    while (len > 0 && strchr("; \t", text[len - 1]))
        len--;
    return len;
}

/* Appends a clause as a sentence. A first word that looks like the name of a file or a program keeps its spelling. */
__attribute__((format(printf, 2, 3))) static void add_sentence(struct tc_buf *out, const char *format, ...)
{
    struct tc_buf text = {0};
    va_list args;
    va_start(args, format);
    tc_buf_vformat(&text, format, args);
    va_end(args);
    if (text.len > 0) {
        if (text.data[strspn(text.data, "abcdefghijklmnopqrstuvwxyz")] == ' ' && strncmp(text.data, "turncoat", 8) != 0)
            text.data[0] = (char)toupper((unsigned char)text.data[0]);
        tc_buf_add(out, out->len > 0 && out->data[out->len - 1] != '\n' ? " " : "");
        tc_buf_escape(out, TC_ESCAPE_TERMINAL, text.data);
        tc_buf_add(out, strchr(".?!", text.data[text.len - 1]) ? "" : ".");
    }
    out->failed |= text.failed;
    tc_buf_free(&text);
}

/* ---- findings ---- */

static const struct tc_advice *find_advice(const json_t *finding)
{
    const bool is_own_check = tc_json_is(finding, "cause", TC_STEPS_KEY) && !tc_steps_read_finding(finding);
    return tc_advice_find(tc_json_string(finding, "oracle"),
                          tc_found_is_timeout(finding) ? "timeout" : tc_json_string(finding, "rule"),
                          is_own_check ? NULL : tc_json_string(finding, "cause"));
}

/* "replica 2 crashed (oracle crashes)" */
static void add_headline(struct tc_buf *out, const json_t *finding)
{
    const json_t *suspects = json_object_get(finding, "suspects");
    const char *headline = find_advice(finding)->headline;
    char nodes[NODES_BYTES];
    if (tc_steps_read_finding(finding)) {
        tc_buf_escape(out, TC_ESCAPE_TERMINAL, tc_steps_read_finding(finding));
        return;
    }
    if (json_array_size(suspects) == 1 && strncmp(headline, SUBJECT, strlen(SUBJECT)) == 0) {
        tc_buf_add(out, tc_json_node_list(suspects, nodes, sizeof nodes));
        headline += strlen(SUBJECT);
    }
    const bool is_check = tc_json_is(finding, "oracle", "checks") && *tc_json_string(finding, "cause");
    tc_buf_format(out, "%s (%s ", headline, is_check ? "check" : "oracle");
    tc_buf_escape(out, TC_ESCAPE_TERMINAL, tc_json_string(finding, is_check ? "cause" : "oracle"));
    tc_buf_add(out, ")");
}

void tc_summary_of_finding(struct tc_summary *summary, const json_t *finding)
{
    const char *because = tc_json_string(finding, "because");
    summary->outcome = TC_SUMMARY_FAILED;
    add_headline(&summary->headline, finding);
    if (!tc_steps_read_finding(finding))
        add_sentence(&summary->happened, "%s", tc_json_string(finding, "text"));
    if (tc_json_is(finding, "oracle", "justification") && *tc_json_string(finding, "rule"))
        add_sentence(&summary->happened, "this breaks the rule `%s`", tc_json_string(finding, "rule"));
    else if (tc_json_is(finding, "oracle", "crashes") ||
             (strlen(because) <= BECAUSE_BYTES && !tc_json_is(finding, "oracle", "agreement")))
        add_sentence(&summary->happened, "%s", because);
    tc_buf_add(&summary->means, find_advice(finding)->means);
    tc_buf_add(&summary->check, find_advice(finding)->check);
}

/* The names are applied at once, because tc_names_apply leaves alone whatever follows the quoted output of a crash. */
static void add_traitors(struct tc_summary *summary, const json_t *result, const json_t *finding)
{
    const json_t *traitors = json_object_get(result, "traitors"), *signed_for = json_object_get(finding, "signed_for");
    TC_AUTO(tc_buf) named = {0};
    char nodes[NODES_BYTES];
    /* The map of reactions makes all replicas traitors, only to have their keys. */
    const size_t replicas = (size_t)tc_json_integer(json_object_get(result, "cluster"), "replicas");
    if (json_array_size(traitors) == 0 || json_array_size(traitors) == replicas)
        return;
    if (json_is_array(signed_for) && json_array_size(signed_for) == 0) /* the finding then needs no traitor */
        return;
    tc_names_apply(tc_names_of(result), tc_json_node_list(traitors, nodes, sizeof nodes), &named);
    add_sentence(&summary->happened, "the %s %s", json_array_size(traitors) == 1 ? "traitor was" : "traitors were",
                 tc_buf_get(&named));
}

/* Like add_traitors, it applies the names at once. */
static void add_named_sentence(struct tc_buf *out, const json_t *result, const char *clause)
{
    TC_AUTO(tc_buf) named = {0};
    tc_names_apply(tc_names_of(result), clause, &named);
    add_sentence(out, "%s", tc_buf_get(&named));
}

/* What had happened to the replicas' disks and programs before the finding. */
static void add_incidents(struct tc_summary *summary, const json_t *result)
{
    add_named_sentence(&summary->happened, result, tc_json_string(json_object_get(result, "first"), "disk"));
    TC_JSON_EACH (line, json_object_get(result, "story")) {
        if (!tc_json_is(line, "role", "programs"))
            continue;
        add_named_sentence(&summary->happened, result, tc_json_string(line, "text"));
        add_sentence(&summary->check, "also check how each version reads the other's data and messages");
    }
}

static void add_missed(struct tc_buf *out, const json_t *result)
{
    TC_JSON_EACH (threshold, json_object_get(result, "thresholds")) {
        if (!tc_json_is_missed(threshold))
            continue;
        tc_buf_format(tc_summary_entry(out), "The threshold %s %s was missed: ", tc_json_string(threshold, "metric"),
                      tc_json_string(threshold, "condition"));
        tc_page_add_measured(threshold, out);
        tc_buf_add(out, ".");
    }
}

/* For a run that was stopped, which has no list of its findings. */
static void add_other_failures(struct tc_buf *out, const json_t *result, const json_t *first)
{
    TC_JSON_EACH (oracle, json_object_get(result, "oracles")) {
        const json_t *finding = json_array_get(json_object_get(oracle, "findings"), 0);
        if (finding && tc_json_is(oracle, "status", "violated") &&
            !tc_json_is(oracle, "name", tc_json_string(first, "oracle")))
            add_headline(tc_summary_entry(out), finding);
    }
}

/* With more than f faulty replicas, a finding is no reason to look at the code. */
static void describe_beyond(struct tc_summary *summary, const json_t *result)
{
    TC_AUTO(tc_buf) blame = {0};
    tc_json_blame(result, &blame);
    add_sentence(&summary->happened, "the run had %s", tc_buf_get(&blame));
    tc_buf_free(&summary->means);
    tc_buf_free(&summary->check);
    add_sentence(&summary->means, "the faults exceeded what the protocol tolerates, so this finding shows no bug");
    add_sentence(&summary->means, "%s", tc_json_string(result, "bound"));
    if (!tc_json_beyond(result))
        return;
    tc_buf_add(&summary->headline, ", with more faults than the protocol tolerates");
    tc_buf_add(&summary->check,
               "This finding shows no bug in the replicas. Use fewer traitors or more replicas. If you "
               "want this outcome, let the scenario expect it.");
}

/* The entry of the halt that explains the finding: that of the replica which has fallen behind, else the first. A
 * replica that has not begun to take part lacks more than one message. */
static const json_t *find_waiter(const json_t *result)
{
    const json_t *first = json_object_get(result, "first");
    const json_t *waiting = json_object_get(json_object_get(result, "halt"), "waiting");
    if (!tc_json_is(first, "oracle", "replica-progress"))
        return json_array_get(waiting, 0);
    if (tc_json_is(first, "cause", "not-joining") || tc_json_is(first, "cause", "never-decided"))
        return NULL;
    TC_JSON_EACH (entry, waiting)
        if (tc_json_has_node(json_object_get(first, "suspects"), (uint32_t)tc_json_integer(entry, "replica")))
            return entry;
    return NULL;
}

/* What the step in the headline found instead, and what its numbers mean. */
static void add_decisive_step(struct tc_summary *summary, const json_t *result)
{
    const json_t *step = tc_steps_find_decisive(result);
    struct tc_buf text = {0};
    tc_step_describe_match(step, "nearest", &summary->nearest);
    if (tc_step_has_outcome(step, "broken"))
        tc_step_describe_match(step, "found", &text);
    add_sentence(&summary->happened, "%s", tc_buf_get(&text));
    tc_buf_free(&text);
    tc_steps_describe_slot(result, &text);
    add_sentence(&summary->happened, "%s", tc_buf_get(&text));
    tc_buf_free(&text);
}

/* The steps, the story and the halt in a result are about its first finding. */
static void explain_finding(struct tc_summary *summary, const json_t *result, const json_t *finding)
{
    const json_t *first = json_object_get(result, "first"), *waiting = find_waiter(result);
    const char *lack = json_string_value(json_array_get(json_object_get(waiting, "lacks"), 0));
    const bool is_first = first && tc_json_is(first, "id", tc_json_string(finding, "id"));
    tc_summary_of_finding(summary, finding);
    if (is_first && tc_steps_read_finding(first))
        add_decisive_step(summary, result);
    add_incidents(summary, result);
    if (is_first && lack && tc_story_is_halt(result) && !tc_has_prefix(lack, "not known"))
        add_sentence(&summary->happened, "replica %d lacks %s", (int)tc_json_integer(waiting, "replica"), lack);
    if (!is_first || !tc_json_true(first, "unprovoked"))
        add_traitors(summary, result, finding);
    if (is_first && tc_json_is(first, "oracle", "replica-progress"))
        tc_page_add_quote(&summary->happened, tc_page_find_accused(result));
}

void tc_summary_of_cause(struct tc_summary *summary, const json_t *result, const json_t *finding)
{
    explain_finding(summary, result, finding);
    if (summary->nearest.len > 0)
        add_sentence(&summary->happened, "Nearest: %s", tc_buf_get(&summary->nearest));
}

static void describe_findings(struct tc_summary *summary, const json_t *result)
{
    const json_t *finding = json_object_get(result, "first"), *causes = json_object_get(result, "causes");
    const enum tc_summary_outcome outcome = tc_summary_outcome(tc_json_integer(result, "exit"));
    const bool is_expected = outcome == TC_SUMMARY_PASSED, is_beyond = tc_json_is(result, "verdict", "expected");
    if (!is_beyond)
        tc_found_of_run(result, "", &summary->findings);
    const struct tc_found *gravest = tc_summary_lead(summary);
    for (size_t i = json_array_size(causes); gravest && i-- > 0;)
        if (tc_json_is(json_array_get(causes, i), "id", tc_buf_get(&gravest->id)))
            finding = json_array_get(causes, i);
    tc_buf_add(&summary->headline, is_expected ? "as the scenario expects, " : "");
    tc_buf_add(&summary->headline, outcome >= TC_SUMMARY_ERROR ? "before the run was stopped, " : "");
    explain_finding(summary, result, finding);
    if (is_beyond)
        describe_beyond(summary, result);
    if (is_expected) {
        tc_buf_free(&summary->check);
        return;
    }
    if (!gravest || !causes)
        add_other_failures(&summary->also, result, finding);
    add_missed(&summary->also, result);
}

/* ---- other outcomes ---- */

static void describe_thresholds(struct tc_summary *summary, const json_t *result)
{
    const struct tc_advice *advice = tc_advice_find("threshold", NULL, NULL);
    const bool is_expected = tc_json_integer(result, "exit") == 0;
    tc_buf_format(&summary->headline, "%s%s", is_expected ? "as the scenario expects, " : "", advice->headline);
    add_missed(&summary->happened, result);
    if (tc_json_is(result, "verdict", "expected")) /* a known weakness, which the headline of the result names */
        add_sentence(&summary->happened, "%s", tc_json_string(result, "headline"));
    tc_buf_add(&summary->means, advice->means);
    tc_buf_add(&summary->check, is_expected ? "" : advice->check);
}

/* The open claim that most likely explains the others; NULL if no claim is open. */
static const json_t *choose_open_claim(const json_t *result)
{
    const json_t *claim = tc_page_find(result, "claims", "safety");
    if (tc_claim_is_open(claim) && (tc_json_is(claim, "cause", "unread") || tc_json_is(claim, "cause", "identity")) &&
        !tc_claim_is_open(tc_page_find(result, "claims", "run")))
        return claim;
    TC_JSON_EACH (other, json_object_get(result, "claims"))
        if (tc_claim_is_open(other))
            return other;
    return NULL;
}

static const struct tc_claim_advice *find_claim_advice(const json_t *result, const json_t *claim)
{
    const char *name = tc_json_string(claim, "name");
    if (tc_steps_is_claim(claim))
        return tc_claim_advice_find(name, tc_json_string(tc_steps_find_decisive(result), "verb"));
    if (strcmp(name, TC_STEPS_KEY) == 0) /* a script's own check */
        return tc_claim_advice_find("", NULL);
    return tc_claim_advice_find(tc_json_is(claim, "oracle", name) ? "require" : name, tc_json_string(claim, "cause"));
}

static void describe_open(struct tc_summary *summary, const json_t *result, const json_t *open)
{
    const struct tc_claim_advice *advice = find_claim_advice(result, open);
    if (tc_steps_is_claim(open)) {
        tc_buf_escape(&summary->headline, TC_ESCAPE_TERMINAL, tc_json_string(open, "text"));
        add_decisive_step(summary, result);
        add_sentence(&summary->means, "%s, so the run has not tested the whole scenario", advice->headline);
    } else {
        tc_buf_format(&summary->headline, "%s (open claim: %s)", advice->headline, tc_json_string(open, "name"));
        add_sentence(&summary->happened, "%s", tc_json_string(open, "text"));
        tc_buf_add(&summary->means, "A claim is something that a run must demonstrate to pass. This run neither "
                                    "demonstrated nor refuted this claim.");
    }
    tc_buf_add(&summary->check, advice->cure);
    TC_JSON_EACH (claim, json_object_get(result, "claims"))
        if (tc_claim_is_open(claim) && claim != open)
            tc_buf_format(tc_summary_entry(&summary->also), "%s: %s", tc_json_string(claim, "name"),
                          tc_json_string(claim, "text"));
}

static void describe_inconclusive(struct tc_summary *summary, const json_t *result)
{
    const json_t *open = choose_open_claim(result);
    if (open) {
        describe_open(summary, result, open);
    } else if (tc_json_is(result, "verdict", "holds") && json_array_size(json_object_get(result, "claims")) > 0) {
        tc_buf_add(&summary->headline, "the scenario expects a failure, but no failure occurred");
        tc_buf_add(&summary->check, "Try a longer --during or another --seed. If the cluster should withstand this "
                                    "attack, change `expect` in the scenario.");
    } else {
        tc_buf_add(&summary->headline, "the run did not demonstrate what it was meant to");
        add_sentence(&summary->happened, "%s", tc_json_string(result, "sentence"));
    }
}

static bool is_shown(const json_t *result, const char *claim)
{
    return tc_json_is(tc_page_find(result, "claims", claim), "outcome", "shown");
}

static void add_pass_headline(struct tc_buf *out, const json_t *result)
{
    size_t waived = 0;
    TC_JSON_EACH (claim, json_object_get(result, "claims"))
        waived += tc_json_true(claim, "waived");
    if (json_array_size(json_object_get(result, "oracles")) == 0) {
        tc_buf_add(out, "the run ended without an error, but no oracle was enabled");
        return;
    }
    tc_buf_add(out, "no violation was found");
    if (is_shown(result, "premise") && *tc_json_string(result, "attack"))
        tc_buf_format(out, " under the attack %s", tc_json_string(result, "attack"));
    tc_buf_add(out, waived > 0 ? ", apart from what was waived" : "");
}

/* Several changes of files would not fit into the summary. */
static void add_only_disk_change(struct tc_buf *out, const json_t *result)
{
    const json_t *changes = json_object_get(result, "disk");
    TC_AUTO(tc_buf) text = {0};
    if (json_array_size(changes) != 1)
        return;
    tc_disk_describe(json_array_get(changes, 0), &text);
    add_sentence(out, "%s", tc_buf_get(&text));
}

static void add_refusals(struct tc_buf *out, const json_t *result)
{
    TC_JSON_EACH (excuse, json_object_get(result, "excuses"))
        if (*tc_json_string(excuse, "error"))
            add_sentence(out, "replica %u refused to start, as it may: \"%s\"",
                         (unsigned)tc_json_integer(excuse, "replica"), tc_json_string(excuse, "error"));
}

static void describe_pass(struct tc_summary *summary, const json_t *result)
{
    const json_t *agreement = tc_page_find(result, "oracles", "agreement");
    struct tc_buf count = {0}, *out = &summary->happened;
    char nodes[NODES_BYTES];
    add_pass_headline(&summary->headline, result);
    if (is_shown(result, TC_STEPS_KEY) && tc_steps_list(result))
        add_sentence(out, "the script completed all its steps");
    if (is_shown(result, "premise"))
        add_sentence(out, "%s", tc_json_string(tc_page_find(result, "claims", "premise"), "text"));
    add_only_disk_change(out, result);
    add_refusals(out, result);
    tc_buf_count(&count, (uint64_t)tc_json_integer(agreement, "compared"));
    if (tc_json_is(tc_page_find(result, "claims", "safety"), "cause", "commits"))
        add_sentence(out, "for %s %s, the decided value is the one that a quorum has signed", tc_buf_get(&count),
                     tc_json_string(agreement, "unit"));
    else if (tc_json_is(agreement, "status", "holds"))
        add_sentence(out, "the correct replicas agreed on the values of %s %s", tc_buf_get(&count),
                     tc_json_string(agreement, "unit"));
    tc_buf_free(&count);
    const bool is_none_behind = is_shown(result, "replicas") &&
                                json_array_size(json_object_get(result, "excuses")) == 0 &&
                                !tc_json_is(tc_page_find(result, "claims", "replicas"), "cause", "unobserved");
    if (is_shown(result, "progress"))
        add_sentence(out, "the cluster made progress%s",
                     is_none_behind ? ", and no correct replica stayed behind" : "");
    TC_JSON_EACH (oracle, json_object_get(result, "oracles")) {
        const json_t *suspects = json_object_get(json_array_get(json_object_get(oracle, "findings"), 0), "suspects");
        if (tc_json_is(oracle, "status", "caught") && json_array_size(suspects) > 0)
            add_sentence(out, "the oracle %s caught %s", tc_json_string(oracle, "name"),
                         tc_json_node_list(suspects, nodes, sizeof nodes));
    }
}

static void describe_early_end(struct tc_summary *summary, const json_t *result, enum tc_summary_outcome outcome)
{
    const char *error = tc_json_string(result, *tc_json_string(result, "error") ? "error" : "sentence");
    if (outcome == TC_SUMMARY_INTERRUPTED) {
        tc_buf_add(&summary->headline, "the run was stopped before it had a verdict");
        return;
    }
    tc_buf_add(&summary->headline, "the run could not be completed");
    tc_buf_bytes(&summary->happened, error, tc_page_first_line(error));
}

static void apply_names(struct tc_buf *text, const json_t *names)
{
    struct tc_buf named = {.failed = text->failed};
    char *rest = NULL;
    for (char *entry = text->data ? strtok_r(text->data, "\n", &rest) : NULL; entry;
         entry = strtok_r(NULL, "\n", &rest))
        tc_names_apply(names, entry, tc_summary_entry(&named));
    tc_buf_free(text);
    *text = named;
}

void tc_summary_of_run(struct tc_summary *summary, const json_t *result)
{
    const enum tc_summary_outcome outcome = tc_summary_outcome(tc_json_integer(result, "exit"));
    const json_t *repeat = json_object_get(result, "repeat");
    const bool has_finding = json_is_object(json_object_get(result, "first"));
    const bool is_violated = tc_json_is(result, "verdict", "violated");
    if (tc_json_is(result, "verdict", "error") || (outcome >= TC_SUMMARY_ERROR && !has_finding))
        describe_early_end(summary, result, outcome);
    else if (outcome == TC_SUMMARY_INCONCLUSIVE && !is_violated)
        describe_inconclusive(summary, result);
    else if (has_finding)
        describe_findings(summary, result);
    else if (tc_json_is(result, "verdict", "threshold") || tc_json_is(result, "verdict", "expected"))
        describe_thresholds(summary, result);
    else if (outcome == TC_SUMMARY_PASSED && !is_violated)
        describe_pass(summary, result);
    else
        tc_buf_add(&summary->headline, tc_json_string(result, "sentence"));
    summary->outcome = outcome;
    tc_summary_add_caveats(summary, result);
    struct tc_buf *const texts[] = {&summary->headline, &summary->happened, &summary->also,
                                    &summary->untested, &summary->notes,    &summary->nearest};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++)
        apply_names(texts[i], tc_names_of(result));
    TC_JSON_EACH (item, repeat)
        tc_buf_escape(tc_summary_entry(&summary->repeat), TC_ESCAPE_TERMINAL, json_string_value(item));
}
