/* The answers of a probe, and the sentences about one question or finding. */
#include "questions.h"

#include "reactions.h"
#include "reports/replica_names.h"

#include <assert.h>
#include <string.h>

static const struct advice {
    const char *probe, *ending, *deed, *check;
} advices[] = {
#define TC_QUESTION_ADVICE(...) {__VA_ARGS__},
#include "advice.def"
#undef TC_QUESTION_ADVICE
};

/* Whether the last words of a question's name are these. */
static bool has_ending(const char *name, const char *ending)
{
    if (strlen(name) < strlen(ending))
        return false;
    const char *tail = name + strlen(name) - strlen(ending);
    return strcmp(tail, ending) == 0 && (tail == name || tail[-1] == '-');
}

static const struct advice *find_advice(const json_t *question)
{
    static const struct advice other = {.deed = "acted on an invalid message",
                                        .check = "Look at the code that validates this type of message."};
    bool is_known = false;
    for (const struct advice *row = advices; row < advices + sizeof advices / sizeof *advices; row++) {
        const bool fits = *row->probe ? strcmp(row->probe, tc_json_string(question, "probe")) == 0 : is_known;
        is_known |= fits;
        if (fits && has_ending(tc_json_string(question, "name"), row->ending))
            return row;
    }
    return &other;
}

const char *tc_answer_name(enum tc_answer answer)
{
    static const char *const names[TC_ANSWERS] = {
        [TC_ANSWER_SKIPPED] = "skipped", [TC_ANSWER_REFUSED] = "refused",           [TC_ANSWER_NOT_ASKED] = "not asked",
        [TC_ANSWER_ERROR] = "error",     [TC_ANSWER_INCONCLUSIVE] = "inconclusive", [TC_ANSWER_VIOLATED] = "violated",
        [TC_ANSWER_STUCK] = "stuck",     [TC_ANSWER_ACCEPTED] = "accepted"};
    return names[answer];
}

enum tc_answer tc_answer_of(const json_t *question)
{
    for (int answer = 0; answer < TC_ANSWERS; answer++)
        if (tc_json_is(question, "answer", tc_answer_name((enum tc_answer)answer)))
            return (enum tc_answer)answer;
    return TC_ANSWER_ERROR;
}

const char *tc_reason_name(enum tc_reason reason)
{
    static const char *const names[TC_REASONS] = {"turncoat", "description", "replica"};
    assert(reason < TC_REASONS);
    return names[reason];
}

enum tc_reason tc_reason_of(const json_t *question)
{
    int reason = 0;
    while (reason < TC_REASONS && !tc_json_is(question, "reason", tc_reason_name((enum tc_reason)reason)))
        reason++;
    return (enum tc_reason)reason;
}

size_t tc_probe_count(const json_t *result, enum tc_answer answer)
{
    const json_t *question;
    size_t i, count = 0;
    json_array_foreach(json_object_get(result, "questions"), i, question)
    {
        count += tc_answer_of(question) == answer;
    }
    return count;
}

bool tc_probe_has_findings(const json_t *result)
{
    size_t findings = json_array_size(json_object_get(result, "findings"));
    for (int answer = TC_ANSWER_VIOLATED; answer < TC_ANSWERS; answer++)
        findings += tc_probe_count(result, (enum tc_answer)answer);
    return findings + tc_reactions_count(result, TC_SUMMARY_FAILED) > 0;
}

bool tc_probe_has_answers(const json_t *result)
{
    return tc_probe_count(result, TC_ANSWER_REFUSED) + tc_reactions_count_variants(result) > 0 ||
           tc_json_true(result, "had_answers"); /* set by tc_probe_without_findings */
}

/* ---- one question or finding ---- */

void tc_probe_add_place(const json_t *question, struct tc_buf *out)
{
    static const char *const parts[] = {"replica", "view", "sequence"};
    const size_t before = out->len;
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++)
        if (tc_json_has(question, parts[i]))
            tc_buf_format(out, "%s%s %lld", out->len > before ? ", " : "", parts[i],
                          (long long)tc_json_integer(question, parts[i]));
    if (*tc_json_string(question, "detail"))
        tc_buf_format(out, "%s%s", out->len > before ? ": " : "", tc_json_string(question, "detail"));
}

void tc_probe_add_sentence(const json_t *question, struct tc_buf *out)
{
    static const char *const causes[TC_REASONS] = {
        [TC_REASON_TURNCOAT] = "turncoat's experiment",
        [TC_REASON_DESCRIPTION] = "the protocol file or cluster file",
        [TC_REASON_REPLICA] = "the replica",
    };
    TC_AUTO(tc_buf) place = {0};
    tc_probe_add_place(question, &place);
    const enum tc_reason reason = tc_reason_of(question);
    if (reason < TC_REASONS)
        tc_buf_format(&place, "%sthe cause lies in %s", place.len > 0 ? "; " : "", causes[reason]);
    if (*tc_json_string(question, "variant"))
        tc_buf_format(&place, "%sfits %s", place.len > 0 ? "; " : "", tc_json_string(question, "variant"));
    tc_buf_format(out, place.len > 0 ? "%s (%s)" : "%s%s", tc_json_string(question, "text"), tc_buf_get(&place));
}

void tc_probe_add_replica(const json_t *question, struct tc_buf *out)
{
    if (tc_json_has(question, "replica"))
        tc_buf_format(out, "replica %lld", (long long)tc_json_integer(question, "replica"));
    else
        tc_buf_add(out, "a replica");
}

static void add_course(const json_t *question, struct tc_buf *out)
{
    static const char *const parts[] = {"view", "sequence"};
    const char *before = ", starting at ";
    tc_buf_add(out, "turncoat tested ");
    tc_probe_add_replica(question, out);
    tc_buf_format(out, " with \"%s\"", tc_json_string(question, "text"));
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        if (!tc_json_has(question, parts[i]))
            continue;
        tc_buf_format(out, "%s%s %lld", before, parts[i], (long long)tc_json_integer(question, parts[i]));
        before = ", ";
    }
    if (*tc_json_string(question, "detail"))
        tc_buf_format(out, ": %s", tc_json_string(question, "detail"));
    else if (tc_answer_of(question) == TC_ANSWER_ACCEPTED)
        tc_buf_add(out, ". The replica went ahead as if it had received valid messages");
    tc_buf_add(out, ".");
    if (tc_json_true(question, "confirmed"))
        tc_buf_add(out, " In a second run without the invalid message, the replica behaved correctly.");
}

/* An acceptance shows a missing check only if the rules and the protocol file are right. */
static void explain_accepted(const json_t *question, struct tc_summary *s)
{
    const struct advice *advice = find_advice(question);
    const char *own = tc_json_string(question, "advice");
    tc_probe_add_replica(question, &s->headline);
    tc_buf_format(&s->headline, " %s", advice->deed);
    tc_buf_add(&s->means, "The replica took a step that the protocol's rules do not allow. Either its code lacks a "
                          "check, or the protocol file does not describe your protocol correctly.");
    tc_buf_add(&s->check, *own ? own : advice->check);
    if (!*tc_json_string(question, "variant"))
        tc_buf_add(&s->check, " If your protocol allows this behaviour, correct the protocol file.");
}

static void explain_stuck(const json_t *question, struct tc_summary *s)
{
    tc_probe_add_replica(question, &s->headline);
    tc_buf_add(&s->headline, " stopped working");
    tc_buf_add(&s->means, "A replica must drop an invalid message and carry on. Otherwise one traitor can stop it.");
    tc_buf_add(&s->check, "Read the end of the replica's log in the report. Look for an unhandled error, or for state "
                          "that the replica changes before it has validated a message.");
}

static void explain_open(const json_t *question, struct tc_summary *s)
{
    static const char *const texts[TC_REASONS][2] = {
        [TC_REASON_TURNCOAT] = {"turncoat could not set up a test",
                                "This says nothing about the replica. Try another --seed."},
        [TC_REASON_DESCRIPTION] = {"the protocol file or cluster file lacks something that a test needs",
                                   "Complete or correct the file. 'turncoat protocol FILE --trace TRACE' checks it "
                                   "against the trace.pcap of a run."},
        [TC_REASON_REPLICA] = {"a replica did not react to valid messages as expected",
                               "Read the replica's log in the directory of the run, which the report names."}};
    const enum tc_reason stated = tc_reason_of(question), reason = stated < TC_REASONS ? stated : TC_REASON_TURNCOAT;
    s->outcome = TC_SUMMARY_INCONCLUSIVE;
    tc_buf_add(&s->headline, texts[reason][0]);
    tc_buf_add(&s->check, texts[reason][1]);
}

/* `violation` is "ORACLE: TEXT". */
static void explain_violation(const json_t *item, struct tc_summary *s)
{
    const char *violation = tc_json_string(item, "violation");
    const size_t prefix = strlen(tc_json_string(item, "oracle")) + strlen(": ");
    json_auto_t *finding = json_deep_copy(item);
    tc_json_set(finding, "text", tc_json_text(strlen(violation) > prefix ? violation + prefix : violation));
    tc_summary_of_finding(s, finding);
    if (tc_json_true(item, "unprovoked"))
        tc_buf_add(&s->happened, " This happened in normal operation, without an invalid message.");
    else
        tc_buf_format(&s->happened, " turncoat was testing \"%s\".", tc_json_string(item, "during"));
}

void tc_probe_explain(const json_t *result, const json_t *item, struct tc_summary *s)
{
    if (tc_reactions_is_cell(item) || tc_reactions_is_finding(item)) {
        tc_reactions_explain(result, item, s);
        return;
    }
    s->outcome = TC_SUMMARY_FAILED;
    if (!tc_json_has(item, "answer")) {
        explain_violation(item, s);
        return;
    }
    switch (tc_answer_of(item)) {
    case TC_ANSWER_ACCEPTED:
        explain_accepted(item, s);
        break;
    case TC_ANSWER_STUCK:
        explain_stuck(item, s);
        break;
    case TC_ANSWER_INCONCLUSIVE:
        explain_open(item, s);
        break;
    default:
        s->outcome = TC_SUMMARY_ERROR;
        tc_buf_format(&s->headline, "the probe %s ended with an error", tc_json_string(item, "probe"));
    }
    tc_buf_format(&s->headline, " (question %s)", tc_json_string(item, "name"));
    add_course(item, &s->happened);
    if (*tc_json_string(item, "variant"))
        tc_buf_format(&s->check, " If the behaviour is intended, write in the protocol file: %s",
                      tc_json_string(item, "variant"));
}

void tc_probe_add_headline(const json_t *result, const json_t *item, struct tc_buf *out)
{
    TC_AUTO(tc_summary) summary = {0};
    TC_AUTO(tc_buf) named = {0};
    tc_probe_explain(result, item, &summary);
    tc_names_apply(tc_names_of(result), tc_buf_get(&summary.headline), &named);
    tc_buf_escape(out, TC_ESCAPE_TERMINAL, tc_buf_get(&named));
}
