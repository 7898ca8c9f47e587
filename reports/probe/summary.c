/* The summary of `turncoat probe`: its gravest finding or worst answer in full, the others, and what was not asked. */
#include "probe.h"

#include "found_probe.h"
#include "reactions.h"
#include "reports/gate/untested.h"
#include "reports/replica_names.h"

#include <string.h>

#define FURTHER_SHOWN 3u /* open answers that get a line of their own */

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

const char *tc_answer_word(enum tc_answer answer)
{
    if (answer == TC_ANSWER_SKIPPED || answer == TC_ANSWER_NOT_ASKED)
        return "not tested";
    if (answer == TC_ANSWER_REFUSED || tc_answer_is_finding(answer))
        return tc_summary_word(answer == TC_ANSWER_REFUSED ? TC_SUMMARY_PASSED : TC_SUMMARY_FAILED);
    return tc_answer_name(answer);
}

/* ---- one question or finding ---- */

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
    const enum tc_reason reason = tc_reason_of(question) < TC_REASONS ? tc_reason_of(question) : TC_REASON_TURNCOAT;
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

/* ---- the whole result ---- */

json_t *tc_probe_list_worst(const json_t *result)
{
    const json_t *questions = json_object_get(result, "questions");
    json_t *list = json_array();
    tc_reactions_list(result, TC_SUMMARY_FAILED, list);
    for (enum tc_answer answer = TC_ANSWERS - 1; answer >= TC_ANSWER_INCONCLUSIVE; answer--) {
        if (answer == TC_ANSWER_VIOLATED)
            json_array_extend(list, json_object_get(result, "findings"));
        for (size_t i = 0; i < json_array_size(questions); i++)
            if (tc_answer_of(json_array_get(questions, i)) == answer)
                json_array_append(list, json_array_get(questions, i));
    }
    if (tc_summary_outcome(tc_json_integer(result, "exit")) != TC_SUMMARY_INTERRUPTED)
        tc_reactions_list(result, TC_SUMMARY_INCONCLUSIVE, list);
    return list;
}

/* The items after the first that have its outcome, which is no failure. Those with its cause are only counted. */
static void add_further(const json_t *result, const json_t *items, struct tc_summary *s)
{
    const char *cause = tc_json_string(json_array_get(items, 0), "detail");
    size_t shown = 0, counted = 0;
    for (size_t i = 1; i < json_array_size(items); i++) {
        const json_t *item = json_array_get(items, i);
        const char *detail = tc_json_string(item, "detail");
        TC_AUTO(tc_summary) other = {0};
        tc_probe_explain(result, item, &other);
        if (other.outcome != s->outcome || strcmp(detail, cause) == 0 || shown++ >= FURTHER_SHOWN)
            counted += other.outcome == s->outcome;
        else if (tc_reactions_is_cell(item))
            tc_buf_add(tc_summary_entry(&s->also), tc_buf_get(&other.headline));
        else
            tc_buf_format(tc_summary_entry(&s->also), "%s: %s", tc_json_string(item, "name"), detail);
    }
    if (counted > 0)
        tc_buf_format(tc_summary_entry(&s->also), "%zu more%s", counted, shown == 0 ? ", for the same reason" : "");
}

static const char *find_detail(const json_t *result, enum tc_answer answer)
{
    const json_t *questions = json_object_get(result, "questions");
    for (size_t i = 0; i < json_array_size(questions); i++)
        if (tc_answer_of(json_array_get(questions, i)) == answer)
            return tc_json_string(json_array_get(questions, i), "detail");
    return "";
}

/* The command has ended early, or no question has failed or is open. */
static void add_plain_verdict(const json_t *result, struct tc_summary *s)
{
    const size_t passed = tc_probe_count(result, TC_ANSWER_REFUSED);
    if (s->outcome == TC_SUMMARY_INTERRUPTED) {
        tc_buf_add(&s->headline, "no question had failed when the probe was stopped");
    } else if (*tc_json_string(result, "error")) {
        tc_buf_add(&s->headline, "the probe ended before it had asked all questions");
        tc_buf_add(&s->happened, tc_json_string(result, "error"));
    } else if (tc_probe_count(result, TC_ANSWER_NOT_ASKED) > 0) {
        tc_buf_add(&s->headline, "not all questions could be asked");
        tc_buf_add(&s->happened, find_detail(result, TC_ANSWER_NOT_ASKED));
        tc_buf_add(&s->check, "Supply what is missing, or leave these questions out with --waive.");
    } else if (tc_probe_has_answers(result)) {
        if (passed > 0)
            tc_buf_format(&s->happened, "%zu question%s passed.", passed, passed == 1 ? "" : "s");
        if (tc_reactions_count_variants(result) > 0)
            tc_reactions_explain_pass(result, s);
        else
            tc_buf_add(&s->headline, "the replicas refused every invalid message that turncoat sent");
    } else if (tc_reactions_of(result)) {
        tc_buf_add(&s->headline, "no variant of any message could be tested on this cluster");
        tc_buf_add(&s->check, "Check that the cluster has load, and that turncoat can decode and sign its messages.");
    } else {
        tc_buf_add(&s->headline, "no question could be asked of this cluster");
        tc_buf_add(&s->happened, find_detail(result, TC_ANSWER_SKIPPED));
        tc_buf_add(&s->check, "Choose other probes or questions, or describe more messages in the protocol file.");
    }
}

static void add_caveats(const json_t *result, struct tc_summary *s)
{
    const json_t *notes = json_object_get(result, "notes");
    const size_t unasked = tc_probe_count(result, TC_ANSWER_NOT_ASKED);
    const size_t untested = unasked + tc_probe_count(result, TC_ANSWER_SKIPPED);
    if (untested > 0)
        tc_buf_format(&s->untested, "%zu question%s (--verbose says why)", untested, untested == 1 ? "" : "s");
    tc_reactions_add_unreached(result, &s->untested);
    tc_untested_summarise(json_object_get(result, "untested"), s);
    tc_reactions_add_reminder(result, s->outcome == TC_SUMMARY_PASSED ? &s->check : &s->notes);
    tc_reactions_add_notes(result, &s->notes);
    if (s->outcome == TC_SUMMARY_FAILED && *tc_json_string(result, "error"))
        tc_buf_format(tc_summary_entry(&s->notes), "The probe ended early: %s", tc_json_string(result, "error"));
    for (size_t i = 0; i < json_array_size(notes); i++)
        if (json_is_string(json_array_get(notes, i)))
            tc_buf_add(tc_summary_entry(&s->notes), json_string_value(json_array_get(notes, i)));
}

/* The item that the finding was made from; NULL for a fork or crash that followed an answer. */
static const json_t *find_item(const json_t *items, const struct tc_found *found)
{
    const json_t *match = NULL;
    for (size_t i = 0; !match && i < json_array_size(items); i++) {
        const json_t *item = json_array_get(items, i);
        TC_AUTO(tc_buf) id = {0};
        tc_probe_add_id(item, &id);
        if (strcmp(tc_buf_get(&id), tc_buf_get(&found->id)) == 0 &&
            tc_json_is(item, "repeat", tc_buf_get(&found->repeat)))
            match = item;
    }
    return match;
}

/* The command that accepts a change is shown even if another finding is graver. Returns the finding's item or NULL. */
static const json_t *add_gravest(const json_t *result, const json_t *items, const struct tc_found *found,
                                 struct tc_summary *s)
{
    const json_t *item = find_item(items, found), *first = json_array_get(items, 0);
    TC_AUTO(tc_summary) change = {0};
    if (item)
        tc_probe_explain(result, item, s);
    tc_summary_adopt(s, found);
    if (s->changed.len == 0 && tc_reactions_is_cell(first))
        tc_probe_explain(result, first, &change);
    if (change.changed.len > 0) {
        tc_buf_format(&s->changed, "%s. %s", tc_buf_get(&change.headline), tc_buf_get(&change.changed));
        tc_buf_add(&s->intended, tc_buf_get(&change.intended));
    }
    return item;
}

bool tc_probe_summarise(const json_t *result, struct tc_summary *s)
{
    json_auto_t *items = tc_probe_list_worst(result);
    const json_t *worst = json_array_get(items, 0);
    bool has_worst = worst && !*tc_json_string(result, "error");
    s->outcome = tc_summary_outcome(tc_json_integer(result, "exit"));
    s->names = tc_names_of(result);
    tc_found_of_probe(result, "", &s->findings);
    const struct tc_found *gravest = tc_summary_lead(s);
    if (gravest) {
        has_worst = add_gravest(result, items, gravest, s) == worst;
    } else if (has_worst) {
        tc_probe_explain(result, worst, s);
        tc_buf_add(&s->repeat, tc_json_string(worst, "repeat"));
        add_further(result, items, s);
    } else {
        add_plain_verdict(result, s);
    }
    add_caveats(result, s);
    return has_worst;
}
