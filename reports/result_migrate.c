/* Gives results of older versions the members that they lack, or held only in their sentences. No other code reads a
 * sentence that turncoat wrote. The phrases here are those of the released versions: they stay when a message is
 * reworded. */
#include "oracles/facts/cause.h"
#include "oracles/facts/identity.h"
#include "result_read.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define OLD_TEXT_MAX 511 /* bytes at which the text of a finding was cut */

/* What follows `phrase` at the beginning of `text`; NULL: it begins otherwise. */
static const char *skip_phrase(const char *text, const char *phrase)
{
    return strncmp(text, phrase, strlen(phrase)) == 0 ? text + strlen(phrase) : NULL;
}

/* What follows the first `phrase` in `text`; NULL: it does not occur. */
static const char *find_after(const char *text, const char *phrase)
{
    const char *at = strstr(text, phrase);
    return at ? at + strlen(phrase) : NULL;
}

/* The text up to the first `phrase`, or all of it. */
static json_t *copy_before(const char *text, const char *phrase)
{
    const char *end = strstr(text, phrase);
    return end ? json_stringn(text, (size_t)(end - text)) : json_string(text);
}

/* Takes ownership of the value, which may be NULL for null. */
static void set_if_missing(json_t *object, const char *name, json_t *value)
{
    if (json_object_get(object, name))
        json_decref(value);
    else
        tc_json_set(object, name, value);
}

/* ---- findings ---- */

static json_t *recover_rule(const json_t *finding)
{
    const char *rule = skip_phrase(tc_json_string(finding, "because"), "rule ");
    return rule ? json_stringn(rule, strcspn(rule, " (,;:")) : json_string("");
}

static json_t *recover_crash_cause(const json_t *finding)
{
    const char *text = tc_json_string(finding, "text");
    const char *because = tc_json_string(finding, "because");
    const char *place = skip_phrase(because, "it failed at ");
    const char *message = skip_phrase(because, "it had reported: ");
    const char *signal = find_after(text, "unexpected signal ");
    const char *code = find_after(text, "with exit code ");
    char cause[TC_CAUSE_MAX];
    if (!message)
        message = find_after(tc_json_string(json_array_get(json_object_get(finding, "evidence"), 0), "text"), ": ");
    struct tc_crash crash = {.place = place ? place : "", .message = message ? message : ""};
    crash.has_status = signal || code;
    if (signal)
        crash.status = -(uint8_t)strtoul(signal, NULL, 10);
    else if (code)
        crash.status = (uint8_t)strtoul(code, NULL, 10);
    tc_crash_cause(&crash, cause);
    return tc_json_text(cause);
}

/* NULL for oracles whose causes older versions did not distinguish. */
static json_t *recover_cause(const json_t *finding)
{
    const char *oracle = tc_json_string(finding, "oracle");
    if (strcmp(oracle, "crashes") == 0)
        return recover_crash_cause(finding);
    if (strcmp(oracle, "checks") == 0)
        return copy_before(tc_json_string(finding, "text"), ": ");
    return NULL;
}

/* A text that was cut may end anywhere within the remark. */
static bool has_unprovoked_remark(const char *text)
{
    static const char remark[] = "; this happened without any attack";
    const char *last = strrchr(text, ';');
    if (strstr(text, remark))
        return true;
    return strlen(text) >= OLD_TEXT_MAX && last && skip_phrase(last, "; t") && skip_phrase(remark, last);
}

static void migrate_finding(json_t *finding)
{
    if (!json_is_object(finding))
        return;
    set_if_missing(finding, "rule", recover_rule(finding));
    set_if_missing(finding, "cause", recover_cause(finding));
    set_if_missing(finding, "unprovoked", json_boolean(has_unprovoked_remark(tc_json_string(finding, "text"))));
}

static void migrate_findings(const json_t *list)
{
    TC_JSON_EACH (item, list)
        migrate_finding(item);
}

static void migrate_id(json_t *finding, const char *rule, const char *cause)
{
    struct tc_finding named = {.oracle = tc_json_string(finding, "oracle")};
    char id[TC_IDENTITY_MAX];
    if (!json_is_object(finding) || *tc_json_string(finding, "id"))
        return;
    snprintf(named.rule, sizeof named.rule, "%s", rule);
    snprintf(named.cause, sizeof named.cause, "%s", cause);
    tc_finding_identify(&named, id);
    tc_json_set(finding, "id", tc_json_text(id));
}

/* ---- the verdict ---- */

/* "1 traitor of 1 allowed" */
static json_t *recover_blame(const json_t *result)
{
    const json_t *first = json_object_get(result, "first"), *cluster = json_object_get(result, "cluster");
    const bool is_liveness = tc_json_is(first, "property", "liveness");
    const json_t *nodes = json_object_get(first, is_liveness ? "faulty_for_liveness" : "signed_for");
    const long long allowed =
        tc_json_integer(cluster, tc_json_has(cluster, "faults_borne") ? "faults_borne" : "faults_max");
    size_t count = 0;
    if (!json_is_array(nodes))
        nodes = json_object_get(result, "traitors");
    TC_JSON_EACH (node, nodes)
        count += json_integer_value(node) < TC_CLIENT_FIRST;
    return json_sprintf("%zu %s%s of %lld allowed", count, is_liveness ? "faulty replica" : "traitor",
                        count == 1 ? "" : "s", allowed);
}

/* "VIOLATED agreement, with 1 traitor: …" has the headline "agreement violated, with 1 traitor". */
static json_t *recover_headline(const json_t *result)
{
    const char *sentence = tc_json_string(result, "sentence");
    const char *oracle = skip_phrase(sentence, "VIOLATED ");
    const char *rest = skip_phrase(sentence, tc_json_string(result, "verdict"));
    TC_AUTO(tc_buf) text = {0};
    if (oracle) {
        const size_t len = strcspn(oracle, ",:");
        tc_buf_bytes(&text, oracle, len);
        tc_buf_add(&text, " violated");
        tc_buf_add(&text, oracle + len);
    } else if (rest && (*rest == ':' || *rest == ' ')) {
        tc_buf_add(&text, rest + strspn(rest, ": "));
    } else {
        tc_buf_add(&text, sentence);
    }
    json_t *headline = copy_before(tc_buf_get(&text), tc_json_has(result, "first") ? ": " : "\n");
    return headline;
}

static void migrate_verdict(json_t *result)
{
    const char *verdict = tc_json_string(result, "verdict");
    const char *judged = tc_json_string(result, "judged");
    const char *holding = skip_phrase(judged, "holds: ");
    const char *bound = find_after(tc_json_string(result, "sentence"), ": ");
    if (judged[0])
        set_if_missing(result, "judged_brief", json_string(holding ? holding : judged));
    if (strcmp(verdict, "error") != 0)
        set_if_missing(result, "headline", recover_headline(result));
    if (strcmp(verdict, "expected") == 0 && bound && strstr(bound, "; "))
        set_if_missing(result, "bound", copy_before(bound, "; "));
}

static const char *recover_run_cause(const char *text)
{
    const char *overflow = skip_phrase(text, "a bound was reached (");
    if (!overflow)
        return skip_phrase(text, "evidence was lost because memory ran out") ? "memory" : "set-up";
    if (skip_phrase(overflow, "turncoat itself was held up"))
        return tc_note_kind_name(TC_NOTE_HELD_UP);
    if (skip_phrase(overflow, "a message is too large to decode"))
        return tc_note_kind_name(TC_NOTE_UNDECODED);
    return "overflow";
}

static void migrate_claims(const json_t *claims)
{
    TC_JSON_EACH (claim, claims)
        if (tc_json_is(claim, "name", "run"))
            set_if_missing(claim, "cause", json_string(recover_run_cause(tc_json_string(claim, "text"))));
}

/* ---- notes ---- */

static enum tc_note_kind recover_note_kind(const char *text)
{
    static const struct {
        const char *phrase;
        enum tc_note_kind kind;
    } phrases[] = {
        {"signatures are a model of cost", TC_NOTE_SIGNATURE_MODEL},
        {" virtual seconds in ", TC_NOTE_VIRTUAL_TIME},
        {"writes no trace.pcap", TC_NOTE_NO_TRACE},
        {"trace.pcap lacks ", TC_NOTE_TRACE_GAP},
        {"waivers without effect", TC_NOTE_UNKNOWN_WAIVERS},
        {"to settle the claims, ", TC_NOTE_LENGTHENED},
        {"no client sent a request", TC_NOTE_NO_LOAD},
        {"the gate deleted the messages", TC_NOTE_PRUNED},
    };
    for (size_t i = 0; i < sizeof phrases / sizeof *phrases; i++)
        if (strstr(text, phrases[i].phrase))
            return phrases[i].kind;
    return skip_phrase(text, "signatures: ") ? TC_NOTE_SIGNATURE_GAPS : TC_NOTE_PLAIN;
}

static void migrate_notes(json_t *result)
{
    json_t *kinds = json_array();
    TC_JSON_EACH (note, json_object_get(result, "notes")) {
        const char *text = json_string_value(note);
        const enum tc_note_kind kind = text ? recover_note_kind(text) : TC_NOTE_PLAIN;
        json_array_append_new(kinds, json_string(tc_note_kind_name(kind)));
        if (kind == TC_NOTE_SIGNATURE_MODEL)
            set_if_missing(json_object_get(result, "signatures"), "summary", copy_before(text, ". Largest"));
    }
    tc_json_set(result, "note_kinds", kinds);
}

/* ---- results ---- */

static void migrate_run(json_t *result)
{
    TC_JSON_EACH (oracle, json_object_get(result, "oracles"))
        migrate_findings(json_object_get(oracle, "findings"));
    migrate_finding(json_object_get(result, "first"));
    migrate_verdict(result);
    migrate_claims(json_object_get(result, "claims"));
    migrate_notes(result);
}

/* For each line of a question's evidence, the number of bytes before the fields of its message. */
static json_t *recover_evidence_heads(const json_t *evidence)
{
    json_t *heads = json_array();
    TC_JSON_EACH (line, evidence) {
        const char *text = json_is_string(line) ? json_string_value(line) : "";
        const char *fields = strstr(text, ": {");
        json_array_append_new(heads, tc_json_count(fields ? (size_t)(fields - text) : strlen(text)));
    }
    return heads;
}

/* The questions or the findings of a probe. */
static void migrate_probe_items(const json_t *items)
{
    TC_JSON_EACH (item, items) {
        if (tc_json_has(item, "oracle"))
            set_if_missing(item, "rule", recover_rule(item));
        if (tc_json_has(item, "evidence"))
            set_if_missing(item, "evidence_heads", recover_evidence_heads(json_object_get(item, "evidence")));
    }
}

/* A sweep counted notes as one if they differed only in the words that begin with a digit. */
static json_t *recover_note_key(const json_t *note)
{
    struct tc_buf words = {0};
    for (const char *at = json_string_value(note); at && *at; at += strspn(at, " ")) {
        const size_t len = strcspn(at, " ");
        if (!isdigit((unsigned char)*at))
            tc_buf_bytes(&words, at, len);
        at += len;
    }
    return tc_json_take_text(&words);
}

static void migrate_sweep_runs(const json_t *runs)
{
    TC_JSON_EACH (run, runs) {
        const json_t *notes = json_object_get(run, "notes");
        if (!notes || tc_json_has(run, "note_keys"))
            continue;
        json_t *keys = json_array();
        TC_JSON_EACH (note, notes)
            json_array_append_new(keys, recover_note_key(note));
        tc_json_set(run, "note_keys", keys);
        migrate_notes(run);
    }
}

/* Whatever a hunt called a rule was one, unless it came from a crash, a halt or a restart. */
static void migrate_hunt_groups(const json_t *groups)
{
    TC_JSON_EACH (group, groups) {
        const char *oracle = tc_json_string(group, "oracle"), *rule = tc_json_string(group, "rule");
        const bool is_cause = strcmp(oracle, "crashes") == 0 || strcmp(oracle, "bounded-recovery") == 0 ||
                              strcmp(rule, "after-restart") == 0;
        set_if_missing(group, "has_rule", json_boolean(*rule && !is_cause));
        if (tc_json_true(group, "has_rule"))
            migrate_id(group, rule, "");
        else
            migrate_id(group, "", rule);
    }
}

/* In format 1, a quarantine could set a finding aside. */
static void migrate_gate_findings(const json_t *findings)
{
    TC_JSON_EACH (finding, findings)
        if (tc_json_is(finding, "state", "quarantined"))
            tc_json_set(finding, "state", json_string("waived"));
}

void tc_result_migrate(json_t *result)
{
    json_t *first = json_object_get(result, "first");
    if (tc_json_has(result, "hunt"))
        migrate_hunt_groups(json_object_get(result, "violations"));
    if (tc_json_has(result, "cases"))
        migrate_gate_findings(json_object_get(result, "findings"));
    TC_JSON_EACH (point, json_object_get(result, "points"))
        migrate_sweep_runs(json_object_get(point, "runs"));
    if (tc_json_has(result, "questions")) {
        migrate_probe_items(json_object_get(result, "questions"));
        migrate_probe_items(json_object_get(result, "findings"));
    }
    /* The result of a run got "note_kinds" together with its other new members. */
    if (tc_json_has(result, "oracles") && !tc_json_has(result, "note_kinds"))
        migrate_run(result);
    migrate_id(first, tc_json_string(first, "rule"), tc_json_string(first, "cause"));
    if (json_is_object(first) && !tc_json_has(result, "blame"))
        tc_json_set(result, "blame", recover_blame(result));
}
