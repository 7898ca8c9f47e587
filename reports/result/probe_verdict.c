/* The verdict of `turncoat probe`. */
#include "probe_verdict.h"

#include "proxy/runner/verdict.h"
#include "reports/result/reactions.h"

#define INTERRUPTED 130

bool tc_probe_is_result(const json_t *result)
{
    return tc_json_has(result, "questions");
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

static void remove_failed_items(const json_t *result, json_t *items)
{
    for (size_t i = json_array_size(items); i-- > 0;)
        if (tc_reactions_judge(result, json_array_get(items, i)) == TC_SUMMARY_FAILED)
            json_array_remove(items, i);
}

/* The exit code of what ended the probe early, or 0. In `exit`, a finding may have replaced it. */
static int find_early_end(const json_t *result)
{
    const int code = (int)tc_json_integer(result, tc_json_has(result, "ended") ? "ended" : "exit");
    if (!*tc_json_string(result, "error"))
        return 0;
    return code > 1 ? code : tc_error_exit(TC_EINTERNAL);
}

json_t *tc_probe_without_findings(const json_t *result)
{
    json_t *copy = json_deep_copy(result), *questions = json_object_get(copy, "questions");
    const size_t asked = json_array_size(questions);
    if (!copy)
        return NULL;
    for (size_t i = asked; i-- > 0;) {
        json_t *question = json_array_get(questions, i);
        if (tc_answer_is_finding(tc_answer_of(question)))
            json_array_remove(questions, i);
        else if (tc_json_true(question, "crashed"))
            tc_json_set(question, "answer", tc_json_text(tc_answer_name(TC_ANSWER_NOT_ASKED)));
    }
    tc_json_set(copy, "had_answers", json_boolean(json_array_size(questions) < asked || tc_probe_has_answers(result)));
    json_array_clear(json_object_get(copy, "findings"));
    json_object_del(copy, "waived_findings");
    remove_failed_items(copy, json_object_get(tc_reactions_of(copy), "cells"));
    remove_failed_items(copy, json_object_get(tc_reactions_of(copy), "findings"));
    tc_probe_judge(copy, find_early_end(result));
    return copy;
}
