/* Reads what a run found: the tables of the frame (lua/probe_prelude.lua) and the ends of replicas in
 * observations.jsonl, and the oracles' findings in result.json.
 *
 * A probe withholds messages, so a halt during a question is not a finding. A crash is a finding, because no delay
 * justifies it. If the crash comes before the doubtful message, or also in the control run, it is listed as a
 * violation, and the question stays open or is asked again. A finding that its control run does not show is
 * `confirmed`. */
#include "probe.h"

#include "proxy/base/names.h"
#include "proxy/base/words.h"
#include "proxy/protocol/roles.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FRAME_FILE "probe_prelude.lua:"
#define OWN_CHECK  "probe" /* the check that the frame breaks for an accepted or stuck question */

/* A question, from its table to the next one's. */
struct span {
    uint64_t begin_ns;
    json_t *answer;    /* NULL: the frame gave none */
    char crash[320];   /* how the first correct replica ended meanwhile; "": none did */
    bool is_staged;    /* it is an experiment (lua/probes/lib/experiment.lua) */
    uint64_t doubt_ns; /* when that first came to its doubtful message; TC_NEVER_NS: it did not */
    uint64_t crash_ns;
    int64_t crashed;         /* that replica */
    const json_t *violation; /* if it is accepted or stuck: the finding of an oracle that explains it, or NULL */
};

struct reading {
    const json_t *result; /* NULL: the run wrote none */
    struct span spans[TC_PROBE_LANE_MAX];
    uint32_t count;
};

static const char *skip_prefix(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : NULL;
}

void tc_probe_leave_open(json_t *answer, enum tc_reason reason, const char *detail)
{
    tc_json_set(answer, "answer", tc_json_text(tc_answer_name(TC_ANSWER_INCONCLUSIVE)));
    tc_json_set(answer, "reason", tc_json_text(tc_reason_name(reason)));
    tc_json_set(answer, "detail", tc_json_text(detail));
}

/* ---- observations.jsonl ---- */

/* Takes only the members that the frame sets, since a probe can report any table. */
static json_t *read_answer(const json_t *table)
{
    static const char *const keys[] = {"answer",   "replica",        "view",  "sequence", "detail",
                                       "reason",   "variant",        "gap",   "alone",    "hopeless",
                                       "evidence", "evidence_heads", "advice"};
    json_t *answer = json_object();
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++)
        if (tc_json_has(table, keys[i]))
            json_object_set(answer, keys[i], json_object_get(table, keys[i]));
    return answer;
}

static void read_note(struct reading *r, const json_t *note)
{
    const char *name = tc_json_string(note, "name");
    struct span *last = r->count > 0 ? &r->spans[r->count - 1] : NULL;
    if (strcmp(name, "probe.question") == 0 && r->count < TC_PROBE_LANE_MAX)
        r->spans[r->count++] = (struct span){.begin_ns = tc_json_ns(note, "t"), .doubt_ns = TC_NEVER_NS};
    else if (strcmp(name, "probe.experiment") == 0 && last)
        last->is_staged = true;
    else if (strcmp(name, "probe.doubt") == 0 && last && last->doubt_ns == TC_NEVER_NS)
        last->doubt_ns = tc_json_ns(note, "t");
    else if (strcmp(name, "probe.answer") == 0 && last && !last->answer)
        last->answer = read_answer(json_object_get(note, "table"));
}

static bool is_correct_replica(const struct reading *r, int64_t node)
{
    const json_t *traitors = json_object_get(r->result, "traitors");
    for (size_t i = 0; i < json_array_size(traitors); i++) {
        const json_t *traitor = json_array_get(traitors, i);
        if (json_integer_value(traitor) == node)
            return false;
    }
    return node < TC_CLIENT_FIRST;
}

static void read_end(struct reading *r, const json_t *end, const char *verb)
{
    struct span *last = r->count > 0 ? &r->spans[r->count - 1] : NULL;
    const char *text = tc_json_string(end, "text");
    if (!last || last->crash[0] || tc_json_true(end, "asked") || !tc_json_has(end, "node") ||
        !is_correct_replica(r, tc_json_integer(end, "node")))
        return;
    last->crash_ns = tc_json_ns(end, "t");
    last->crashed = tc_json_integer(end, "node");
    snprintf(last->crash, sizeof last->crash, "it %s%s%.*s", verb, *text ? ": " : "", (int)strcspn(text, "\n"), text);
}

/* Most lines are of other kinds, and are not parsed. */
static void read_line(struct reading *r, const char *line)
{
    static const struct {
        enum tc_observation_kind kind;
        const char *verb;
    } kinds[] = {
        {TC_OBS_NOTE, NULL}, {TC_OBS_NODE_EXIT, "exited"}, {TC_OBS_PANICKED, "panicked"}, {TC_OBS_HALTED, "halted"}};
    const char *name = strstr(line, "\"e\":\"");
    for (size_t i = 0; name && i < sizeof kinds / sizeof *kinds; i++) {
        const char *rest = skip_prefix(name + strlen("\"e\":\""), tc_observation_name(kinds[i].kind));
        json_auto_t *observation = rest && *rest == '"' ? json_loads(line, 0, NULL) : NULL;
        if (observation && kinds[i].verb)
            read_end(r, observation, kinds[i].verb);
        else if (observation)
            read_note(r, observation);
    }
}

static void read_observations(struct reading *r, const char *dir)
{
    char path[TC_SUBPATH_MAX], *line = NULL;
    size_t size = 0;
    snprintf(path, sizeof path, "%s/observations.jsonl", dir);
    FILE *file = fopen(path, "re");
    if (!file)
        return;
    while (getline(&line, &size, file) > 0)
        read_line(r, line);
    free(line);
    (void)fclose(file);
}

/* ---- result.json ---- */

/* The members of a question or finding that are taken from the finding of a run. */
static const char *const copied_keys[] = {"id",       "oracle",  "rule",       "cause",
                                          "property", "because", "last_words", "preceded_by"};
#define COPIED_COUNT (sizeof copied_keys / sizeof *copied_keys)

static void set_traitors(json_t *to, const json_t *nodes)
{
    if (json_is_array(nodes))
        tc_json_set(to, "traitors", tc_json_count(json_array_size(nodes)));
}

void tc_probe_set_violation(json_t *to, const json_t *finding)
{
    TC_AUTO(tc_buf) text = {0};
    tc_buf_format(&text, "%s: %s", tc_json_string(finding, "oracle"), tc_json_string(finding, "text"));
    tc_json_set(to, "violation", tc_json_text(tc_buf_get(&text)));
    tc_json_set(to, "rule", tc_json_text(""));
    for (size_t i = 0; i < COPIED_COUNT; i++)
        if (*tc_json_string(finding, copied_keys[i]) || json_is_array(json_object_get(finding, copied_keys[i])))
            json_object_set(to, copied_keys[i], json_object_get(finding, copied_keys[i]));
    set_traitors(to, json_object_get(finding, "signed_for"));
}

json_t *tc_probe_take_violation(json_t *answer)
{
    json_t *finding = json_object();
    for (size_t i = 0; i <= COPIED_COUNT; i++) {
        const char *key = i < COPIED_COUNT ? copied_keys[i] : "violation";
        json_object_set(finding, key, json_object_get(answer, key));
        json_object_del(answer, key);
    }
    return finding;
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
    for (size_t i = 0; i < json_array_size(suspects); i++) {
        const json_t *suspect = json_array_get(suspects, i);
        if (is_correct_replica(r, json_integer_value(suspect)))
            return false;
    }
    return json_array_size(suspects) > 0 && tc_json_is(finding, "property", "detector");
}

bool tc_probe_has_violation(const json_t *list, const json_t *finding)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *old = json_array_get(list, i);
        if (json_equal(json_object_get(old, "id"), json_object_get(finding, "id")) &&
            (tc_json_true(old, "unprovoked") || !tc_json_true(finding, "unprovoked")))
            return true;
    }
    return false;
}

/* A probe withholds messages, so a halt during a question shows nothing. No such staging allows a crash or a fork. */
static bool is_of_staging(const json_t *finding)
{
    return tc_json_is(finding, "property", "liveness");
}

/* Whether the run counts the finding only as the consequence of one that the probe reports. */
static bool is_consequence(const struct reading *r, const json_t *finding)
{
    bool has_other = false;
    const json_t *causes = json_object_get(r->result, "causes");
    for (size_t i = 0; i < json_array_size(causes); i++) {
        const json_t *cause = json_array_get(causes, i);
        if (json_equal(json_object_get(cause, "id"), json_object_get(finding, "id")))
            return false;
        has_other |= !is_of_staging(cause) && !is_own_check(cause) && !tc_json_true(cause, "waived");
    }
    return has_other;
}

static void add_other(const struct reading *r, const json_t *finding, uint32_t begun, json_t *others)
{
    json_auto_t *other = json_object();
    tc_probe_set_violation(other, finding);
    tc_json_set(other, "begun", json_integer(begun));
    tc_json_set(other, "unprovoked", json_boolean(begun == 0 || tc_json_true(finding, "unprovoked")));
    json_object_set(other, "waived", json_object_get(finding, "waived"));
    if (!tc_probe_has_violation(others, other) && !is_consequence(r, finding))
        json_array_append(others, other);
}

/* A crash explains why a replica is stuck. Otherwise the earliest finding explains the most. */
static bool explains_more(const struct span *span, const json_t *finding)
{
    if (!span->violation)
        return true;
    if (tc_answer_of(span->answer) == TC_ANSWER_STUCK && is_crash(finding) != is_crash(span->violation))
        return is_crash(finding);
    return tc_json_ns(finding, "time_ns") < tc_json_ns(span->violation, "time_ns");
}

/* Gives the finding to the question of its time if that is accepted or stuck, else to the run. A question has room for
 * one, so its further forks and crashes go to the run, too. */
static void place_finding(struct reading *r, const json_t *finding, json_t *others)
{
    uint32_t begun = 0;
    if (is_own_check(finding) || blames_only_traitors(r, finding))
        return;
    while (begun < r->count && r->spans[begun].begin_ns <= tc_json_ns(finding, "time_ns"))
        begun++;
    struct span *span = begun > 0 && !tc_json_true(finding, "unprovoked") ? &r->spans[begun - 1] : NULL;
    if (span && is_of_staging(finding))
        return;
    const bool has_failed =
        span && tc_answer_is_finding(tc_answer_of(span->answer)) && !tc_json_true(finding, "waived");
    const json_t *left = finding;
    if (has_failed && explains_more(span, finding)) {
        left = span->violation;
        span->violation = finding;
    }
    if (span && is_crash(finding) && tc_answer_of(span->answer) == TC_ANSWER_INCONCLUSIVE &&
        !tc_json_true(finding, "waived"))
        tc_json_set(span->answer, "crashed", json_true());
    if (!has_failed || (left && tc_probe_is_grave(left) && !tc_probe_has_same_id(left, span->violation)))
        add_other(r, left, begun, others);
}

static void read_findings(struct reading *r, json_t *others)
{
    const json_t *oracle, *finding;
    size_t i, k;
    json_array_foreach(json_object_get(r->result, "oracles"), i, oracle)
    {
        const char *status = tc_json_string(oracle, "status");
        if (strcmp(status, "violated") != 0 && (strcmp(status, "expected") != 0 || !tc_json_beyond(r->result)))
            continue;
        json_array_foreach(json_object_get(oracle, "findings"), k, finding)
        {
            place_finding(r, finding, others);
        }
    }
    json_array_foreach(json_object_get(r->result, "causes"), i, finding)
    {
        if (tc_json_true(finding, "waived"))
            place_finding(r, finding, others);
    }
}

/* The claims that say that the description failed, that the run was not carried out as planned, or that a finding rests
 * on a mark. Each keeps the run's last question open. */
static void read_doubts(const struct reading *r, json_t *notes)
{
    const json_t *claims = json_object_get(r->result, "claims");
    for (size_t i = 0; i < json_array_size(claims); i++) {
        const json_t *claim = json_array_get(claims, i);
        const char *name = tc_json_string(claim, "name");
        json_t *last = r->count > 0 ? r->spans[r->count - 1].answer : NULL;
        if (!tc_json_is(claim, "outcome", "open") || tc_json_true(claim, "waived") ||
            !tc_list_has(TC_ROLES_CLAIM ",description,run", name))
            continue;
        if (last && tc_answer_of(last) <= TC_ANSWER_REFUSED)
            tc_probe_leave_open(last, strcmp(name, "run") == 0 ? TC_REASON_TURNCOAT : TC_REASON_DESCRIPTION,
                                tc_json_string(claim, "text"));
        else
            tc_probe_note(notes, "%s: %s", name, tc_json_string(claim, "text"));
    }
}

/* ---- answers ---- */

static void overrule(json_t *answer, enum tc_answer by, const char *detail)
{
    tc_json_set(answer, "answer", tc_json_text(tc_answer_name(by)));
    tc_json_set(answer, "detail", tc_json_text(detail));
    json_object_del(answer, "reason");
    json_object_del(answer, "variant");
    json_object_del(answer, "hopeless");
}

static void settle_crash(struct span *span)
{
    char detail[sizeof span->crash + 64];
    snprintf(detail, sizeof detail, "before any invalid message, while others were withheld, %s", span->crash);
    if (span->is_staged && span->crash_ns < span->doubt_ns)
        tc_probe_leave_open(span->answer, TC_REASON_REPLICA, detail);
    else
        overrule(span->answer, TC_ANSWER_STUCK, span->crash);
    tc_json_set(span->answer, "replica", json_integer(span->crashed));
}

/* Completes the frame's answer by what else happened. `error`: what ended the run during this question, or "". */
static void settle_span(struct span *span, const char *error)
{
    if (!span->answer)
        span->answer = json_pack("{s:s, s:s}", "answer", "inconclusive", "detail", "the run ended before the answer");
    if (*error && !tc_answer_is_finding(tc_answer_of(span->answer)))
        overrule(span->answer, TC_ANSWER_ERROR, error);
    if (span->crash[0] && tc_answer_of(span->answer) != TC_ANSWER_ACCEPTED)
        settle_crash(span);
    if (span->doubt_ns != TC_NEVER_NS)
        tc_json_set(span->answer, "doubted", json_true());
}

/* The result has only the first line of an error, so the one that the run handed over comes first. */
const char *tc_probe_get_error(const struct tc_job_run *run)
{
    const char *recorded = tc_json_string(run->result, "error");
    if (run->error[0])
        return run->error;
    return *recorded ? recorded : tc_json_string(run->result, "sentence");
}

void tc_probe_shorten_error(const char *error, char text[static TC_ERROR_TEXT_MAX])
{
    const size_t len = strcspn(error, "\n");
    const char *frame = memmem(error, len, FRAME_FILE, strlen(FRAME_FILE));
    const char *rest = frame ? frame + strlen(FRAME_FILE) + strspn(frame + strlen(FRAME_FILE), "0123456789") : error;
    rest += frame && skip_prefix(rest, ": ") ? 2 : 0;
    const char *start = memmem(rest, len - (size_t)(rest - error), ".lua:", strlen(".lua:")) ? rest : error;
    snprintf(text, TC_ERROR_TEXT_MAX, "%.*s", (int)(len - (size_t)(start - error)), start);
}

json_t *tc_probe_read_answers(const char *dir, const struct tc_job_run *run)
{
    const json_t *result = run->result;
    struct reading r = {.result = result};
    const bool has_failed = !result || run->exit_code > 3 || *tc_json_string(result, "error");
    const char *error = tc_probe_get_error(run);
    json_t *answers = json_array(), *violations = json_array(), *notes = json_array();
    char first_line[TC_ERROR_TEXT_MAX];
    bool is_fit = true;
    tc_probe_shorten_error(*error ? error : "the run failed", first_line);
    read_observations(&r, dir);
    for (uint32_t i = 0; i < r.count; i++)
        settle_span(&r.spans[i], has_failed && i + 1 == r.count ? first_line : "");
    read_findings(&r, violations);
    read_doubts(&r, notes);
    for (uint32_t i = 0; i < r.count; i++) {
        if (tc_answer_is_finding(tc_answer_of(r.spans[i].answer)))
            set_traitors(r.spans[i].answer, json_object_get(result, "traitors"));
        if (r.spans[i].violation)
            tc_probe_set_violation(r.spans[i].answer, r.spans[i].violation);
        if (is_fit)
            json_array_append(answers, r.spans[i].answer);
        is_fit = is_fit && tc_answer_of(r.spans[i].answer) <= TC_ANSWER_REFUSED;
        json_decref(r.spans[i].answer);
    }
    return json_pack("{s:o, s:o, s:o}", "answers", answers, "violations", violations, "notes", notes);
}
