/* What limits the verdict of a run: the "not tested" and "note" lines of its summary. The most important come first,
 * because a terminal may only have room to count the others. */
#include "run_parts.h"

#include "reports/steps.h"
#include "reports/story/events.h"

#include <string.h>

#define COMPOSE_LABEL "Compose: " /* as in tc_compose_join_notes */
#define NAMES_SHOWN   4u          /* of oracles that were not tested */

static void add_entry(struct tc_buf *out, const char *before, const char *text)
{
    if (!text || !*text)
        return;
    tc_buf_add(tc_summary_entry(out), before);
    tc_buf_escape(out, TC_ESCAPE_TERMINAL, text);
}

/* The claim of safety rests on these two oracles, so the summary says why they were not tested. */
static bool is_central(const json_t *oracle)
{
    return tc_json_is(oracle, "name", "agreement") || tc_json_is(oracle, "name", "justification");
}

/* Whether an oracle's silence leaves a gap. It does not if the oracle is for other protocols, only measures or names
 * traitors, or needs data that only the reference replicas and models report. Any protocol could state rules. */
static bool is_gap(const json_t *oracle)
{
    static const char *const minor[] = {"message-cost", "bad-signatures", "lasso", "client-validity", "exactly-once"};
    if (!tc_json_is(oracle, "status", "not judged") && !tc_json_is(oracle, "status", "inconclusive"))
        return false;
    if (tc_json_integer(oracle, "findings_total") > 0)
        return true;
    for (size_t i = 0; i < sizeof minor / sizeof *minor; i++)
        if (tc_json_is(oracle, "name", minor[i]))
            return false;
    if (tc_json_true(oracle, "foreign"))
        return tc_json_is(oracle, "name", "justification");
    return tc_json_is(oracle, "property", "safety") || tc_json_is(oracle, "property", "liveness");
}

static void add_untested_oracles(struct tc_buf *out, const json_t *result, bool has_passed)
{
    const char *names[NAMES_SHOWN];
    size_t count = 0;
    TC_JSON_EACH (oracle, json_object_get(result, "oracles")) {
        const char *name = tc_json_string(oracle, "name");
        add_entry(out, "the rules that the protocol file turns off: ", tc_json_string(oracle, "rules_off"));
        if (!is_gap(oracle))
            continue;
        /* An oracle that has found something, but cannot tell whether it is a violation, says so in its reason. */
        if (has_passed && (is_central(oracle) || tc_json_integer(oracle, "findings_total") > 0))
            tc_buf_format(tc_summary_entry(out), "%s: %s", name, tc_json_string(oracle, "reason"));
        else if (count++ < NAMES_SHOWN)
            names[count - 1] = name;
    }
    if (count == 0)
        return;
    const size_t shown = count > NAMES_SHOWN ? NAMES_SHOWN - 1 : count;
    tc_summary_entry(out);
    for (size_t i = 0; i < shown; i++)
        tc_buf_format(out, "%s%s", i == 0 ? "" : i + 1 == count ? " and " : ", ", names[i]);
    if (count > shown)
        tc_buf_format(out, " and %zu more oracles", count - shown);
    tc_buf_add(out, " (--verbose says why)");
}

static void add_claims(struct tc_summary *summary, const json_t *result)
{
    TC_JSON_EACH (claim, json_object_get(result, "claims")) {
        const char *name = tc_json_string(claim, "name"), *text = tc_json_string(claim, "text");
        /* A finding leaves most other claims open. An inconclusive run has its open claims in the headline. */
        if (tc_claim_is_open(claim) && summary->outcome != TC_SUMMARY_INCONCLUSIVE &&
            (!tc_json_has(result, "first") || tc_json_is(claim, "name", "run")))
            tc_buf_format(tc_summary_entry(&summary->untested), "the claim %s: %s", name, text);
        else if (strcmp(name, "restoration") == 0 && summary->outcome != TC_SUMMARY_INCONCLUSIVE)
            add_entry(&summary->warnings, "", text);
        if (!tc_json_true(claim, "waived"))
            continue;
        if (tc_json_is(claim, "outcome", "broken"))
            tc_buf_format(tc_summary_entry(&summary->notes), "`%s` failed, but is waived: %s", name, text);
        else
            tc_buf_format(tc_summary_entry(&summary->untested), "the claim %s, which is waived: %s", name, text);
    }
}

static void add_unjudged_thresholds(struct tc_buf *out, const json_t *result)
{
    TC_JSON_EACH (threshold, json_object_get(result, "thresholds"))
        if (tc_json_is_processor_bound(threshold))
            tc_buf_format(tc_summary_entry(out), "the threshold %s %s %s", tc_json_string(threshold, "metric"),
                          tc_json_string(threshold, "condition"), tc_json_string(threshold, "reason"));
}

bool tc_page_is_routine_note(const json_t *result, size_t index)
{
    const enum tc_note_kind kind = tc_json_note_kind(result, index);
    const char *note = json_string_value(json_array_get(json_object_get(result, "notes"), index));
    if (kind == TC_NOTE_ASSUMED && note) /* a run begins by saying how it has read a Compose file */
        return strncmp(note, COMPOSE_LABEL, strlen(COMPOSE_LABEL)) == 0;
    return kind == TC_NOTE_NO_TRACE || kind == TC_NOTE_VIRTUAL_TIME || kind == TC_NOTE_LENGTHENED ||
           kind == TC_NOTE_RESTORED || kind == TC_NOTE_UNRESTORED || kind == TC_NOTE_PLAN;
}

static void add_replica_notes(struct tc_buf *out, const json_t *result)
{
    const json_t *validators = json_object_get(result, "validators"), *suspects = json_object_get(result, "suspects");
    TC_JSON_EACH (item, json_object_get(result, "excuses")) {
        if (!*tc_json_string(item, "error") || !tc_json_is(result, "verdict", "holds")) /* a pass has told of it */
            add_entry(out, "", tc_json_string(item, "text"));
    }
    if (tc_json_integer(validators, "changes_total") > 0 || !tc_json_true(validators, "equal") ||
        json_array_size(json_object_get(validators, "absent")) > 0)
        add_entry(out, "voting power: ", tc_json_string(validators, "text"));
    TC_JSON_EACH (item, json_object_get(suspects, "named")) {
        const unsigned replica = (unsigned)tc_json_integer(item, "replica");
        const bool is_traitor = tc_json_has_node(json_object_get(result, "traitors"), replica);
        tc_buf_format(tc_summary_entry(out), "replica %u%s looks suspicious: %s", replica,
                      is_traitor ? ", a traitor of this attack," : "", tc_json_string(item, "text"));
    }
    add_entry(out, "", tc_json_string(suspects, "incomplete"));
}

static void add_warnings(struct tc_buf *out, const json_t *result)
{
    struct tc_buf text = {0};
    for (size_t i = 0; tc_unexecuted_describe(result, i, &text); i++) {
        tc_buf_add(tc_summary_entry(out), tc_buf_get(&text));
        tc_buf_free(&text);
    }
}

void tc_summary_add_caveats(struct tc_summary *summary, const json_t *result)
{
    const json_t *notes = json_object_get(result, "notes");
    const char *error = tc_json_string(result, "error");
    if (!tc_json_is(result, "verdict", "error")) {
        if (*error)
            tc_buf_format(tc_summary_entry(&summary->notes), "the run ended early: %.*s",
                          (int)tc_page_first_line(error), error);
        add_entry(&summary->untested, "what could not be read: ", tc_json_string(result, "partial"));
        add_claims(summary, result);
        if (tc_json_is(tc_page_find(result, "claims", "safety"), "cause", "derived"))
            add_entry(&summary->notes, "",
                      "the logs do not name the decided values, so they were derived from messages");
        if (tc_json_is(tc_page_find(result, "claims", "safety"), "cause", "commits"))
            add_entry(&summary->untested, "", "what the other validators decided: only their signed votes were seen");
        if (tc_json_is(tc_page_find(result, "claims", "replicas"), "cause", "unobserved"))
            add_entry(&summary->untested, "", "whether a replica whose decisions cannot be read stayed behind");
        add_unjudged_thresholds(&summary->untested, result);
        add_untested_oracles(&summary->untested, result, summary->outcome == TC_SUMMARY_PASSED);
    }
    add_warnings(&summary->warnings, result);
    add_entry(&summary->notes, "", tc_json_string(result, "repeat_caveat"));
    for (size_t i = 0; i < json_array_size(notes); i++)
        if (!tc_page_is_routine_note(result, i))
            add_entry(&summary->notes, "", json_string_value(json_array_get(notes, i)));
    add_replica_notes(&summary->notes, result);
}
