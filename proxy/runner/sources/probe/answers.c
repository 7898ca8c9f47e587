/* Reads what a run found: the tables of the frame (lua/probe_prelude.lua) and the ends of replicas in
 * observations.jsonl, and the oracles' findings in result.json.
 *
 * A probe withholds messages, so a halt during a question is not a finding. A crash is a finding, because no delay
 * justifies it. If the crash comes before the doubtful message, it is listed as a violation, and the question stays
 * open or is asked again. */
#include "probe.h"

#include "proxy/base/names.h"
#include "proxy/protocol/roles.h"

#include <stdio.h>

#define FRAME_FILE "probe_prelude.lua:"
#define OWN_CHECK  "probe" /* the check that the frame breaks for an accepted or stuck question */

/* A question, from its table to the next one's. */
struct span {
    uint64_t begin_ns;
    uint64_t doubt_ns; /* when it first came to its doubtful message; TC_NEVER_NS: it did not */
    bool is_staged;    /* it is an experiment (lua/probes/lib/experiment.lua) */
    json_t *answer;
    const json_t *table;     /* the frame's answer; NULL: it gave none */
    const json_t *crash;     /* the observation of the first correct replica that ended meanwhile, or NULL */
    const json_t *violation; /* if it is accepted or stuck: the finding of an oracle that explains it, or NULL */
};

struct reading {
    const json_t *result; /* NULL: the run wrote none */
    json_t *violations;
    struct span spans[TC_PROBE_LANE_MAX];
    uint32_t count;
};

void tc_probe_leave_open(json_t *answer, const char *reason, const char *detail)
{
    tc_json_set_text(answer, "answer", "inconclusive");
    tc_json_set_text(answer, "reason", reason);
    tc_json_set(answer, "detail", tc_json_text(detail));
}

static bool is_correct_replica(const struct reading *r, const json_t *node)
{
    TC_JSON_EACH (traitor, json_object_get(r->result, "traitors"))
        if (json_equal(traitor, node))
            return false;
    return json_is_integer(node) && json_integer_value(node) < TC_CLIENT_FIRST;
}

/* ---- observations.jsonl ---- */

/* How a process ended; NULL for another observation. */
static const char *get_end(const json_t *note)
{
    if (tc_json_is(note, "e", tc_observation_name(TC_OBS_NODE_EXIT)))
        return "exited";
    if (tc_json_is(note, "e", tc_observation_name(TC_OBS_PANICKED)))
        return "panicked";
    return tc_json_is(note, "e", tc_observation_name(TC_OBS_HALTED)) ? "halted" : NULL;
}

static void read_note(struct reading *r, const json_t *note)
{
    if (tc_json_is(note, "name", "probe.question") && r->count < TC_PROBE_LANE_MAX)
        r->spans[r->count++] = (struct span){.begin_ns = tc_json_ns(note, "t"), .doubt_ns = TC_NEVER_NS};
    if (r->count == 0)
        return;
    struct span *last = &r->spans[r->count - 1];
    last->is_staged |= tc_json_is(note, "name", "probe.experiment");
    if (tc_json_is(note, "name", "probe.doubt") && last->doubt_ns == TC_NEVER_NS)
        last->doubt_ns = tc_json_ns(note, "t");
    if (tc_json_is(note, "name", "probe.answer") && !last->table)
        last->table = json_object_get(note, "table");
    if (get_end(note) && !last->crash && !tc_json_true(note, "asked") &&
        is_correct_replica(r, json_object_get(note, "node")))
        last->crash = note;
}

static void overrule(json_t *answer, const char *by, const char *detail)
{
    tc_json_set_text(answer, "answer", by);
    tc_json_set(answer, "detail", tc_json_text(detail));
    json_object_del(answer, "reason");
    json_object_del(answer, "variant");
    json_object_del(answer, "hopeless");
}

/* Makes the answer of the frame's table and of what else happened. It takes only the members that the frame sets, since
 * a probe can report any table. `error`: what ended the run during this question, or "". */
static void settle_span(struct span *span, const char *error)
{
    const char *words = tc_json_string(span->crash, "text");
    const bool is_early = span->is_staged && tc_json_ns(span->crash, "t") < span->doubt_ns;
    char detail[400];
    json_t *answer = span->answer = json_object();
    tc_json_share(answer, span->table, "answer replica view sequence detail reason variant gap advice");
    tc_json_share(answer, span->table, "check alone hopeless evidence evidence_heads");
    if (!tc_json_has(answer, "answer"))
        tc_json_set_text(answer, "answer", "error");
    if (!span->table)
        overrule(answer, "inconclusive", "the run ended before the answer");
    if (*error && !tc_answer_is(answer, TC_ANSWERS_FAILED))
        overrule(answer, "error", error);
    json_object_set(answer, "doubted", span->doubt_ns != TC_NEVER_NS ? json_true() : NULL);
    if (!span->crash || tc_answer_is(answer, "accepted"))
        return;
    snprintf(detail, sizeof detail, "%sit %s%s%.*s",
             is_early ? "before any invalid message, while others were withheld, " : "", get_end(span->crash),
             *words ? ": " : "", (int)strcspn(words, "\n"), words);
    if (is_early)
        tc_probe_leave_open(answer, "replica", detail);
    else
        overrule(answer, "stuck", detail);
    json_object_set(answer, "replica", json_object_get(span->crash, "node"));
}

/* ---- result.json ---- */

json_t *tc_probe_make_violation(const json_t *finding)
{
    json_t *violation = json_pack("{s:s++, s:s}", "violation", tc_json_string(finding, "oracle"), ": ",
                                  tc_json_string(finding, "text"), "rule", "");
    TC_JSON_KEYS (key, finding)
        if (tc_list_has("id,oracle,rule,cause,property,because,last_words,follows", key))
            tc_json_set_text(violation, key, tc_json_string(finding, key));
    tc_json_share(violation, finding, "preceded_by suspects");
    if (tc_json_has(finding, "signed_for"))
        tc_json_set(violation, "traitors", tc_json_count(json_array_size(json_object_get(finding, "signed_for"))));
    return violation;
}

bool tc_probe_has_violation(const json_t *list, const json_t *violation)
{
    TC_JSON_EACH (old, list)
        if (json_equal(json_object_get(old, "id"), json_object_get(violation, "id")) &&
            (tc_json_true(old, "unprovoked") || !tc_json_true(violation, "unprovoked")))
            return true;
    return false;
}

static bool is_crash(const json_t *finding)
{
    return tc_json_is(finding, "oracle", "crashes");
}

static bool is_own_check(const json_t *finding)
{
    return tc_json_is(finding, "oracle", "checks") && tc_json_is(finding, "cause", OWN_CHECK);
}

/* A detector that accuses a correct replica lists the traitors that it caught, too. */
static bool blames_only_traitors(const struct reading *r, const json_t *finding)
{
    const json_t *suspects = json_object_get(finding, "suspects");
    TC_JSON_EACH (suspect, suspects)
        if (is_correct_replica(r, suspect))
            return false;
    return json_array_size(suspects) > 0 && tc_json_is(finding, "property", "detector");
}

/* Whether the run counts the finding only as the consequence of one that the probe reports. */
static bool is_consequence(const struct reading *r, const json_t *finding)
{
    bool has_other = false;
    TC_JSON_EACH (cause, json_object_get(r->result, "causes")) {
        if (json_equal(json_object_get(cause, "id"), json_object_get(finding, "id")))
            return false;
        has_other |=
            !tc_json_is(cause, "property", "liveness") && !is_own_check(cause) && !tc_json_true(cause, "waived");
    }
    return has_other;
}

/* A crash explains why a replica is stuck. Otherwise the earliest finding explains the most. */
static bool explains_more(const struct span *span, const json_t *finding)
{
    if (span->violation && tc_answer_is(span->answer, "stuck") && is_crash(finding) != is_crash(span->violation))
        return is_crash(finding);
    return !span->violation || tc_json_ns(finding, "time_ns") < tc_json_ns(span->violation, "time_ns");
}

/* Gives the finding to the question of its time if that is accepted or stuck, else to the run. A question has room for
 * one, so its further forks and crashes go to the run, too. */
static void place_finding(struct reading *r, const json_t *finding)
{
    uint32_t begun = 0;
    while (begun < r->count && r->spans[begun].begin_ns <= tc_json_ns(finding, "time_ns"))
        begun++;
    struct span *span = begun > 0 && !tc_json_true(finding, "unprovoked") ? &r->spans[begun - 1] : NULL;
    if (is_own_check(finding) || blames_only_traitors(r, finding) ||
        (span && tc_json_is(finding, "property", "liveness")))
        return;
    json_t *answer = span && !tc_json_true(finding, "waived") ? span->answer : NULL;
    if (is_crash(finding) && tc_answer_is(answer, "inconclusive"))
        tc_json_set(answer, "crashed", json_true());
    if (span && tc_answer_is(answer, TC_ANSWERS_FAILED)) {
        const json_t *earlier = span->violation;
        if (explains_more(span, finding)) {
            span->violation = finding;
            finding = earlier;
        }
        if (!tc_item_is_grave(finding) || tc_json_is(finding, "id", tc_json_string(span->violation, "id")))
            return;
    }
    const json_t *cause = tc_json_find(json_object_get(r->result, "causes"), "id", tc_json_string(finding, "id"));
    json_auto_t *violation = tc_probe_make_violation(finding);
    tc_json_share(violation, cause, "follows");
    json_object_update_new(violation, json_pack("{s:i, s:b, s:O*}", "begun", (int)begun, "unprovoked", !span, "waived",
                                                json_object_get(finding, "waived")));
    if (!tc_probe_has_violation(r->violations, violation) && !is_consequence(r, finding))
        json_array_append(r->violations, violation);
}

static void read_findings(struct reading *r)
{
    const char *statuses = tc_json_beyond(r->result) ? "violated,expected" : "violated";
    TC_JSON_EACH (oracle, json_object_get(r->result, "oracles"))
        if (tc_list_has(statuses, tc_json_string(oracle, "status")))
            TC_JSON_EACH (finding, json_object_get(oracle, "findings"))
                place_finding(r, finding);
    TC_JSON_EACH (cause, json_object_get(r->result, "causes"))
        if (tc_json_true(cause, "waived"))
            place_finding(r, cause);
}

/* The claims that say that the description failed, that the run was not carried out as planned, or that a finding rests
 * on a mark. Each keeps the run's last question open. */
static void read_doubts(const struct reading *r, json_t *notes)
{
    json_t *last = r->count > 0 ? r->spans[r->count - 1].answer : NULL;
    TC_JSON_EACH (claim, json_object_get(r->result, "claims")) {
        const char *name = tc_json_string(claim, "name"), *text = tc_json_string(claim, "text");
        if (!tc_json_is(claim, "outcome", "open") || tc_json_true(claim, "waived") ||
            !tc_list_has(TC_ROLES_CLAIM ",description,run", name))
            continue;
        if (tc_answer_is(last, TC_ANSWERS_FIT))
            tc_probe_leave_open(last, strcmp(name, "run") == 0 ? "turncoat" : "description", text);
        else
            json_array_append_new(notes, json_sprintf("%s: %s", name, text));
    }
}

/* ---- answers ---- */

static void explain_failure(const struct reading *r, uint32_t nth)
{
    const struct span *span = &r->spans[nth];
    const json_t *traitors = json_object_get(r->result, "traitors");
    json_auto_t *violation = span->violation ? tc_probe_make_violation(span->violation) : NULL;
    if (traitors)
        tc_json_set(span->answer, "traitors", tc_json_count(json_array_size(traitors)));
    json_object_update(span->answer, violation);
    json_object_update_new(violation,
                           json_pack("{s:s, s:i, s:b, s:O*}", "role", "explanation", "begun", (int)nth + 1,
                                     "unprovoked", 0, "traitors", json_object_get(span->answer, "traitors")));
    json_array_append(r->violations, violation);
}

void tc_probe_shorten_error(const char *error, char text[static TC_ERROR_TEXT_MAX])
{
    const size_t len = strcspn(error, "\n");
    const char *frame = memmem(error, len, FRAME_FILE, strlen(FRAME_FILE));
    const char *rest = frame ? frame + strlen(FRAME_FILE) + strspn(frame + strlen(FRAME_FILE), "0123456789") : error;
    rest += frame && tc_has_prefix(rest, ": ") ? 2 : 0;
    const char *start = memmem(rest, len - (size_t)(rest - error), ".lua:", strlen(".lua:")) ? rest : error;
    snprintf(text, TC_ERROR_TEXT_MAX, "%.*s", (int)(len - (size_t)(start - error)), start);
}

json_t *tc_probe_read_answers(const char *dir, const struct tc_job_run *run)
{
    struct reading r = {.result = run->result, .violations = json_array()};
    const bool has_failed = !r.result || run->exit_code > 3 || *tc_json_string(r.result, "error");
    json_auto_t *observations = tc_probe_read_notes(dir);
    json_t *answers = json_array(), *notes = json_array();
    char error[TC_ERROR_TEXT_MAX];
    bool is_fit = true;
    tc_probe_shorten_error(tc_probe_get_error(run, "the run failed"), error);
    TC_JSON_EACH (note, observations)
        read_note(&r, note);
    for (uint32_t i = 0; i < r.count; i++)
        settle_span(&r.spans[i], has_failed && i + 1 == r.count ? error : "");
    read_findings(&r);
    read_doubts(&r, notes);
    for (uint32_t i = 0; i < r.count; i++) {
        if (is_fit && tc_answer_is(r.spans[i].answer, TC_ANSWERS_FAILED))
            explain_failure(&r, i);
        json_array_append(answers, is_fit ? r.spans[i].answer : NULL);
        is_fit = is_fit && tc_answer_is(r.spans[i].answer, TC_ANSWERS_FIT);
        json_decref(r.spans[i].answer);
    }
    return json_pack("{s:o, s:o, s:o}", "answers", answers, "violations", r.violations, "notes", notes);
}
