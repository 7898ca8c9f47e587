/* The sentences about one item of a probe. */
#include "probe.h"

#include "proxy/base/words.h"

#include <ctype.h>
#include <string.h>

#define STEPS "does " /* begins an answer that names the replica's steps */
#define DROP  "A replica must drop an invalid message and carry on. Otherwise one traitor can stop it."
#define LOG   "Read the end of the replica's log in the report. "
#define RULES "Either the replica lacks a check, or the protocol file does not describe your protocol correctly."
#define CODE  "Look at the code that validates this type of message."
#define ALLOW " If your protocol allows this behaviour, correct the protocol file."

static const struct advice {
    const char *probe, *ending, *deed, *check;
} advices[] = {
#define TC_QUESTION_ADVICE(...) {__VA_ARGS__},
#include "advice.def"
#undef TC_QUESTION_ADVICE
};

/* The texts of an item with this member. `deed` is a headline, or else follows the replica if it begins with a space.
 * The first row that fits counts, and the last one is for the findings of a newer version. */
static const struct meaning {
    const char *key, *word, *deed, *means, *check;
} meanings[] = {
    {"status", "changed", "",
     "This build reacts differently than the earlier one. Unless that was intended, look for a check that was lost.",
     ""},
    {"status", "open", "turncoat could not check the reaction to", "",
     "Try another --seed. If the protocol or the cluster has changed, record the map anew with --update."},
    {"kind", "crash", " crashes on", DROP, LOG "Look for code that uses the field before it has validated it."},
    {"kind", "restart", " does not survive", "A replica must be able to start from whatever it has stored.",
     LOG "Compare what it stores with what it expects when it starts."},
    {"kind", "forbidden", " breaks the rules by accepting", RULES, CODE ALLOW},
    {"kind", "unchecked", " accepts", "With this change to the message, the replica skips the check of a signature.",
     "Look for an early return or an empty loop in the code that verifies the signatures of this type of message."},
    {"answer", "accepted", " acted on an invalid message", RULES, CODE},
    {"answer", "stuck", " stopped working", DROP,
     LOG "Look for an unhandled error, or for state that the replica changes before it has validated a message."},
    {"answer", "error", "a probe ended with an error", "", ""},
    {"reason", "description", "the protocol file or cluster file lacks something that a test needs", "",
     "Complete or correct the file. 'turncoat protocol FILE --trace TRACE' checks it against the trace.pcap of a run."},
    {"reason", "replica", "a replica did not react to valid messages as expected", "",
     "Read the replica's log in the directory of the run, which the report names."},
    {"answer", "inconclusive", "turncoat could not set up a test", "",
     "This says nothing about the replica. Try another --seed."},
    {NULL, NULL, " mishandles", "", CODE},
};

/* A cell's answer as a verb before the message, and as what the replica did before. */
static const struct verb {
    const char *answer, *present, *past;
} verbs[] = {
    {"accepted", "now accepts", "accepted that"},
    {"refused", "now refuses", "refused that"},
    {"blocks", "now ignores the genuine message after", "refused that and ignored the genuine message"},
    {"disconnects", "now closes the connection after", "closed the connection"},
    {"crashes", "now crashes on", "crashed"},
    {"survives", "now shows no reaction to", "showed no reaction"},
    {"nothing", "now shows no reaction to", "did nothing"},
    {"none", "no longer acts on", "did not act on them"},
    {"unreached", "no longer comes to", "did not come to that"},
    {NULL, NULL, NULL},
};

/* Adds a sentence, unless `text` is empty. It stays on one line, since a line end begins a new entry of a summary. */
static void add_sentence(struct tc_buf *out, const char *lead, const char *text)
{
    if (!*text)
        return;
    tc_buf_format(out, "%s%s", out->len > 0 ? " " : "", lead);
    tc_buf_escape(out, TC_ESCAPE_TSV, text);
    tc_buf_add(out, text[strlen(text) - 1] == '.' ? "" : ".");
}

static void add_replica(const json_t *item, struct tc_buf *out)
{
    if (tc_json_has(item, "replica"))
        tc_buf_format(out, "replica %lld", (long long)tc_json_integer(item, "replica"));
    else
        tc_buf_add(out, "a replica");
}

/* ---- questions ---- */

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
    bool is_known = false;
    for (const struct advice *row = advices; row < advices + sizeof advices / sizeof *advices; row++) {
        const bool fits = *row->probe ? tc_json_is(question, "probe", row->probe) : is_known;
        is_known |= fits;
        if (fits && has_ending(tc_json_string(question, "name"), row->ending))
            return row;
    }
    return NULL;
}

/* Writes "replica 2, sequence 14: DETAIL" into an empty buffer, as far as the question has these parts. */
static void write_place(const json_t *question, struct tc_buf *out)
{
    for (const char *const *key = (const char *[]){"replica", "view", "sequence", NULL}; *key; key++)
        if (tc_json_has(question, *key))
            tc_buf_format(out, "%s%s %lld", out->len > 0 ? ", " : "", *key, (long long)tc_json_integer(question, *key));
    if (*tc_json_string(question, "detail"))
        tc_buf_format(out, "%s%s", out->len > 0 ? ": " : "", tc_json_string(question, "detail"));
}

/* An acceptance shows a missing check only if the rules and the protocol file are right. */
static void explain_question(const json_t *question, const struct meaning *meaning, struct tc_summary *s)
{
    const bool is_accepted = tc_json_is(question, "answer", "accepted");
    const struct advice *advice = is_accepted ? find_advice(question) : NULL;
    const char *own = tc_json_string(question, "advice"), *variant = tc_json_string(question, "variant");
    TC_AUTO(tc_buf) place = {0};
    tc_buf_format(&s->headline, "%s%s (question %s)", advice ? " " : "", advice ? advice->deed : meaning->deed,
                  tc_json_string(question, "name"));
    write_place(question, &place);
    tc_buf_format(&s->happened, place.len > 0 ? "turncoat tested \"%s\" (%s)." : "turncoat tested \"%s\"%s.",
                  tc_json_string(question, "text"), tc_buf_get(&place));
    if (tc_json_true(question, "confirmed"))
        tc_buf_add(&s->happened, " In a second run without the invalid message, the replica behaved correctly.");
    tc_buf_add(&s->check, *own ? own : advice ? advice->check : meaning->check);
    if (*variant)
        tc_buf_format(&s->check, " If the behaviour is intended, write in the protocol file: %s", variant);
    else if (is_accepted)
        tc_buf_add(&s->check, ALLOW);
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

/* ---- the map ---- */

/* What the replica got, as a noun phrase after a space. */
static void add_message(const json_t *item, struct tc_buf *out)
{
    TC_AUTO(tc_buf) text = {0};
    const char *variant = tc_json_string(item, "variant");
    const bool is_of_type = tc_json_is(item, "field", "-");
    if (is_of_type && tc_list_has("silence,restart", variant))
        tc_buf_format(&text, " a %s after", variant);
    if (tc_json_is(item, "type", "-"))
        tc_buf_format(&text, " the scene \"%s\"", tc_json_string(item, "scene"));
    else if (*tc_json_string(item, "text"))
        tc_buf_format(&text, " %s", tc_json_string(item, "text"));
    else if (is_of_type)
        tc_buf_format(&text, " the message \"%s\"", tc_json_string(item, "type"));
    else
        tc_buf_format(&text, " the message \"%s\" with the variant %s of \"%s\"", tc_json_string(item, "type"), variant,
                      tc_json_string(item, "field"));
    tc_buf_escape(out, TC_ESCAPE_TSV, tc_buf_get(&text));
}

static void add_verb(const char *answer, bool is_past, struct tc_buf *out)
{
    const struct verb *verb = verbs;
    while (verb->answer && strcmp(verb->answer, answer) != 0)
        verb++;
    if (verb->answer)
        tc_buf_add(out, is_past ? verb->past : verb->present);
    else if (tc_has_prefix(answer, STEPS))
        tc_buf_format(out, is_past ? "reacted with \"%s\"" : "now reacts with \"%s\" to", answer + strlen(STEPS));
    else
        tc_buf_format(out, is_past ? "needed %s" : "now acts on", answer);
}

static void explain_reaction(const json_t *result, const json_t *item, const struct meaning *meaning,
                             struct tc_summary *s)
{
    const json_t *map = json_object_get(result, "reactions");
    const char *scene = tc_json_string(item, "scene"), *text = tc_json_string(json_object_get(map, "scenes"), scene);
    const bool is_change = tc_json_is(item, "status", "changed");
    if (is_change) {
        add_replica(item, &s->headline);
        tc_buf_add(&s->headline, " ");
        add_verb(tc_json_string(item, "answer"), false, &s->headline);
        add_message(item, &s->headline);
        if (isdigit((unsigned char)*tc_json_string(item, "answer")))
            tc_buf_format(&s->headline, " once it has %s of them", tc_json_string(item, "answer"));
        tc_buf_add(&s->headline, ". It ");
        add_verb(tc_json_string(item, "before"), true, &s->headline);
        tc_buf_add(&s->headline, " before");
        if (tc_json_has(map, "against"))
            tc_buf_format(&s->changed, "compared with %s", tc_json_string(map, "against"));
        else
            tc_buf_format(&s->changed, "%s:%lld", tc_json_string(map, "file"),
                          (long long)tc_json_integer(item, "line"));
        tc_buf_format(&s->changed, ", in the scene \"%s\"", *text ? text : scene);
        tc_buf_add(&s->intended, tc_json_has(map, "against") ? "" : tc_json_string(map, "update"));
    } else {
        tc_buf_add(&s->headline, meaning->deed);
        add_message(item, &s->headline);
        tc_buf_format(&s->happened, "The scene was \"%s\".", *text ? text : scene);
        add_sentence(&s->happened, "The earlier answer is: ", tc_json_string(item, "before"));
    }
    if (tc_json_has(item, "name"))
        tc_buf_format(&s->headline, " (finding %s)", tc_json_string(item, "name"));
    if (tc_json_has(item, "tolerated") && !tc_json_is(item, "field", "-"))
        add_sentence(&s->happened, "To make this message, turncoat used ",
                     tc_json_true(item, "tolerated") ? "no more traitors than the cluster must tolerate"
                                                     : "more traitors than the cluster must tolerate");
    add_sentence(&s->happened, tc_json_is(item, "answer", "accepted") ? "The rule: " : "turncoat saw: ",
                 tc_json_string(item, "detail"));
    add_sentence(&s->happened, "", tc_json_true(item, "known") ? "The earlier build did the same" : "");
    tc_buf_add(&s->check, meaning->check);
}

/* ---- any item ---- */

void tc_item_explain(const json_t *result, const json_t *item, struct tc_summary *s)
{
    const enum tc_row_verdict verdict = tc_item_verdict(result, item);
    const struct meaning *meaning = meanings;
    if (tc_item_kind(item) == TC_ITEM_VIOLATION) {
        explain_violation(item, s);
        return;
    }
    while (meaning->key && !tc_json_is(item, meaning->key, meaning->word))
        meaning++;
    s->outcome = verdict == TC_ROW_ERROR          ? TC_SUMMARY_ERROR
                 : verdict == TC_ROW_INCONCLUSIVE ? TC_SUMMARY_INCONCLUSIVE
                                                  : TC_SUMMARY_FAILED;
    if (*meaning->deed == ' ')
        add_replica(item, &s->headline);
    tc_buf_add(&s->means, meaning->means);
    if (tc_item_kind(item) == TC_ITEM_QUESTION)
        explain_question(item, meaning, s);
    else
        explain_reaction(result, item, meaning, s);
}

void tc_item_describe(const json_t *result, const json_t *item, json_t *run)
{
    TC_AUTO(tc_summary) s = {0};
    TC_AUTO(tc_buf) text = {0}, place = {0};
    if (tc_item_kind(item) == TC_ITEM_QUESTION) {
        write_place(item, &place);
        tc_buf_format(&text, place.len > 0 ? "%s (%s)" : "%s%s", tc_json_string(item, "text"), tc_buf_get(&place));
        tc_json_set_text(run, "finding", tc_json_string(item, "answer"));
    } else if (tc_item_kind(item) == TC_ITEM_VIOLATION) {
        tc_buf_add(&text, tc_json_string(item, "violation"));
    } else {
        tc_item_explain(result, item, &s);
        tc_buf_format(&text, "%s.", tc_buf_get(&s.headline));
        add_sentence(&text, "", tc_buf_get(&s.happened));
        tc_json_set_text(run, "finding", tc_json_string(item, tc_json_has(item, "name") ? "name" : "status"));
    }
    tc_json_set_text(run, "text", tc_buf_get(&text));
    tc_json_set_text(run, "place", tc_buf_get(&place));
    tc_json_set_text(run, "repeat", tc_json_string(item, "repeat"));
    if (s.changed.len > 0 && tc_json_has(item, "line")) {
        tc_json_set_text(run, "map", tc_json_string(json_object_get(result, "reactions"), "file"));
        tc_json_set(run, "map_line", json_integer(tc_json_integer(item, "line")));
    }
}
