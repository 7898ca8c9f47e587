/* The verdict of `turncoat probe`. */
#include "probe.h"

#include "proxy/runner/verdict.h"
#include "reactions.h"

#include <assert.h>

#define INTERRUPTED 130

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

bool tc_probe_is_result(const json_t *result)
{
    return tc_json_has(result, "questions");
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

/* A question that is skipped does not apply to the protocol, adds nothing to another one, or is waived. */
static int choose_exit(const json_t *result, int ended)
{
    struct tc_parts parts = {0};
    const size_t open =
        tc_probe_count(result, TC_ANSWER_INCONCLUSIVE) + tc_reactions_count(result, TC_SUMMARY_INCONCLUSIVE);
    tc_parts_add(&parts, TC_PART_HELD, false, tc_probe_has_answers(result));
    tc_parts_add(&parts, TC_PART_UNTESTED, false, tc_probe_count(result, TC_ANSWER_NOT_ASKED));
    tc_parts_add(&parts, TC_PART_OPEN, false, open);
    tc_parts_add(&parts, TC_PART_VIOLATED, false, tc_probe_has_findings(result));
    if (ended == INTERRUPTED || ended == 3)
        tc_parts_add(&parts, ended == 3 ? TC_PART_OPEN : TC_PART_INTERRUPTED, false, 1);
    else if (ended)
        tc_parts_add_error(&parts, ended);
    tc_parts_add(&parts, TC_PART_ERROR, false, tc_probe_count(result, TC_ANSWER_ERROR));
    return tc_parts_exit_code(&parts);
}

/* "41 questions: 1 accepted, 38 refused, 2 skipped" */
static void add_sums(const json_t *result, struct tc_buf *out)
{
    const size_t all = json_array_size(json_object_get(result, "questions"));
    const size_t others = json_array_size(json_object_get(result, "findings"));
    const char *before = ": ";
    if (tc_reactions_of(result))
        tc_reactions_add_sums(result, out);
    if (all > 0 || !tc_reactions_of(result))
        tc_buf_format(out, "%s%zu question%s", tc_reactions_of(result) ? "; " : "", all, all == 1 ? "" : "s");
    for (int answer = TC_ANSWERS - 1; answer >= 0; answer--) {
        const size_t count = tc_probe_count(result, (enum tc_answer)answer);
        if (count == 0)
            continue;
        tc_buf_format(out, "%s%zu %s", before, count, tc_answer_name((enum tc_answer)answer));
        before = ", ";
    }
    if (others > 0)
        tc_buf_format(out, "; oracles found %zu%s violation%s", others,
                      tc_probe_count(result, TC_ANSWER_ACCEPTED) + tc_probe_count(result, TC_ANSWER_STUCK) > 0 ? " more"
                                                                                                               : "",
                      others == 1 ? "" : "s");
    if (tc_probe_count(result, TC_ANSWER_SKIPPED) + tc_probe_count(result, TC_ANSWER_NOT_ASKED) == all &&
        !tc_reactions_of(result))
        tc_buf_add(out, "; nothing was asked");
}

int tc_probe_judge(json_t *result, int ended)
{
    struct tc_buf sentence = {0};
    const int code = choose_exit(result, ended);
    add_sums(result, &sentence);
    tc_json_set(result, "exit", json_integer(code));
    tc_json_set(result, "verdict",
                tc_json_text(code == 0             ? "holds"
                             : code == 1           ? "violated"
                             : code == 3           ? "inconclusive"
                             : code == INTERRUPTED ? "interrupted"
                                                   : "error"));
    tc_json_set(result, "sentence", tc_json_take_text(&sentence));
    return code;
}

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
