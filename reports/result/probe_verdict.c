/* What the items of a probe mean for its verdict. */
#include "probe.h"

#include "proxy/runner/verdict.h"

#include <stdlib.h>
#include <string.h>

#define CELL_RANKS 5

/* The answers of questions, or the statuses of cells, in the order of a sum. The last row is for any other word. */
struct word {
    const char *text;
    enum tc_row_verdict verdict;
};

static const struct word answers[] = {{"accepted", TC_ROW_VIOLATED}, {"stuck", TC_ROW_VIOLATED},
                                      {"error", TC_ROW_ERROR},       {"inconclusive", TC_ROW_INCONCLUSIVE},
                                      {"not asked", TC_ROW_NOT_RUN}, {"refused", TC_ROW_PASSED},
                                      {"skipped", TC_ROW_UNTESTED},  {NULL, TC_ROW_ERROR}};
static const struct word statuses[] = {
    {"changed", TC_ROW_VIOLATED}, {"open", TC_ROW_INCONCLUSIVE}, {"new", TC_ROW_PASSED},     {"gone", TC_ROW_PASSED},
    {"skipped", TC_ROW_PASSED},   {"same", TC_ROW_PASSED},       {NULL, TC_ROW_INCONCLUSIVE}};

static enum tc_row_verdict look_up(const struct word *word, const json_t *item, const char *key)
{
    while (word->text && !tc_json_is(item, key, word->text))
        word++;
    return word->verdict;
}

enum tc_item_kind tc_item_kind(const json_t *item)
{
    if (tc_json_has(item, "scene"))
        return tc_json_has(item, "kind") ? TC_ITEM_OFFENCE : TC_ITEM_CELL;
    return tc_json_has(item, "answer") ? TC_ITEM_QUESTION : TC_ITEM_VIOLATION;
}

enum tc_row_verdict tc_item_verdict(const json_t *result, const json_t *item)
{
    const enum tc_item_kind kind = tc_item_kind(item);
    if (kind == TC_ITEM_QUESTION)
        return look_up(answers, item, "answer");
    if (kind != TC_ITEM_CELL) {
        const bool is_beyond_f = kind == TC_ITEM_OFFENCE && !tc_json_true(item, "tolerated");
        return is_beyond_f || tc_json_true(item, "waived") ? TC_ROW_ALLOWED : TC_ROW_VIOLATED;
    }
    const enum tc_row_verdict verdict = look_up(statuses, item, "status");
    const json_t *map = json_object_get(result, "reactions"); /* only that of a shard has `updates` */
    if (verdict == TC_ROW_VIOLATED)
        return tc_json_true(map, "written") || tc_json_true(map, "updates") ? TC_ROW_PASSED : verdict;
    return tc_json_has(item, "before") && !tc_json_is(item, "before", "varies") ? verdict : TC_ROW_PASSED;
}

int tc_cell_compare_count(const json_t *cell)
{
    const long now = strtol(tc_json_string(cell, "answer"), NULL, 10);
    const long before = strtol(tc_json_string(cell, "before"), NULL, 10);
    return now > 0 && before > 0 ? (now > before) - (now < before) : 0;
}

json_t *tc_probe_get_map(const json_t *result, const char *list)
{
    return json_object_get(json_object_get(result, "reactions"), list);
}

/* A lost check often changes other cells as well, so the cells that point to it come first. */
static size_t rank_cell(const json_t *cell)
{
    if (tc_cell_compare_count(cell) < 0)
        return 0;
    if (tc_json_is(cell, "answer", "accepted"))
        return tc_json_is(cell, "variant", "wrong") ? 2 : 3;
    return tc_json_is(cell, "answer", "crashes") ? 1 : 4;
}

json_t *tc_probe_list(const json_t *result, enum tc_row_verdict verdict)
{
    json_auto_t *ranked = json_pack("[[],[],[],[],[]]");
    json_t *list = json_array(), *cells = tc_probe_get_map(result, "cells");
    TC_JSON_EACH (cell, cells)
        if (tc_item_verdict(result, cell) != TC_ROW_PASSED)
            json_array_append(json_array_get(ranked, rank_cell(cell)), cell);
    for (size_t rank = 0; rank < CELL_RANKS; rank++)
        json_array_extend(list, json_array_get(ranked, rank));
    json_array_extend(list, tc_probe_get_map(result, "findings"));
    json_array_extend(list, json_object_get(result, "questions"));
    json_array_extend(list, json_object_get(result, "findings"));
    for (size_t i = json_array_size(list); verdict < TC_ROW_VERDICTS && i-- > 0;)
        if (tc_item_verdict(result, json_array_get(list, i)) != verdict)
            json_array_remove(list, i);
    return list;
}

size_t tc_probe_count(const json_t *result, enum tc_row_verdict verdict)
{
    json_auto_t *list = tc_probe_list(result, verdict);
    return json_array_size(list);
}

size_t tc_probe_count_variants(const json_t *result)
{
    const char *part = tc_json_string(json_object_get(result, "reactions"), "part");
    const bool is_one_cell = strchr(part, ':') != strrchr(part, ':');
    const json_t *cells = tc_probe_get_map(result, "cells");
    size_t count = 0;
    TC_JSON_EACH (cell, cells)
        count += (is_one_cell || !tc_json_is(cell, "field", "-")) && tc_json_has(cell, "answer") &&
                 !tc_json_is(cell, "answer", "varies");
    return count;
}

bool tc_probe_has_answers(const json_t *result)
{
    return tc_probe_count(result, TC_ROW_PASSED) + tc_probe_count_variants(result) > 0 ||
           tc_json_true(result, "had_answers");
}

/* A question that is skipped does not apply to the protocol, adds nothing to another one, or is waived. */
static int choose_exit(const json_t *result, int ended)
{
    struct tc_parts parts = {0};
    tc_parts_add(&parts, TC_PART_HELD, false, tc_probe_has_answers(result));
    tc_parts_add(&parts, TC_PART_UNTESTED, false, tc_probe_count(result, TC_ROW_NOT_RUN));
    tc_parts_add(&parts, TC_PART_OPEN, false,
                 tc_probe_count(result, TC_ROW_INCONCLUSIVE) + (ended == TC_STATUS_INCONCLUSIVE));
    tc_parts_add(&parts, TC_PART_VIOLATED, false, tc_probe_count(result, TC_ROW_VIOLATED));
    tc_parts_add(&parts, TC_PART_INTERRUPTED, false, ended == TC_STATUS_INTERRUPTED);
    if (ended && ended != TC_STATUS_INCONCLUSIVE && ended != TC_STATUS_INTERRUPTED)
        tc_parts_add_error(&parts, ended);
    tc_parts_add(&parts, TC_PART_ERROR, false, tc_probe_count(result, TC_ROW_ERROR));
    return tc_parts_exit_code(&parts);
}

/* Adds "41 questions: 1 accepted, 40 refused" unless the list is empty. `words` may be NULL. */
static void add_sum(const json_t *list, const char *noun, const char *key, const struct word *words, struct tc_buf *out)
{
    if (json_array_size(list) == 0)
        return;
    tc_buf_add(out, out->len > 0 ? "; " : "");
    tc_buf_counted(out, json_array_size(list), noun);
    for (const char *joint = ": "; words && words->text; words++) {
        size_t count = 0;
        TC_JSON_EACH (item, list)
            count += tc_json_is(item, key, words->text);
        if (count == 0)
            continue;
        tc_buf_format(out, "%s%zu %s", joint, count, words->text);
        joint = ", ";
    }
}

int tc_probe_judge(json_t *result, int ended)
{
    static const char *const verdicts[] = {"holds", "violated", "inconclusive", "error", "interrupted"};
    const size_t unasked = tc_probe_count(result, TC_ROW_UNTESTED) + tc_probe_count(result, TC_ROW_NOT_RUN);
    const int code = choose_exit(result, ended);
    struct tc_buf sentence = {0};
    add_sum(tc_probe_get_map(result, "cells"), "cell", "status", statuses, &sentence);
    add_sum(tc_probe_get_map(result, "findings"), "finding", NULL, NULL, &sentence);
    add_sum(json_object_get(result, "questions"), "question", "answer", answers, &sentence);
    add_sum(json_object_get(result, "findings"), "other violation", NULL, NULL, &sentence);
    if (unasked == tc_probe_count(result, TC_ROW_VERDICTS) && json_array_size(tc_probe_get_map(result, "cells")) == 0)
        tc_buf_format(&sentence, "%snothing was asked", sentence.len > 0 ? "; " : "");
    tc_json_set(result, "exit", json_integer(code));
    tc_json_set_text(result, "verdict", verdicts[tc_summary_outcome(code)]);
    tc_json_set(result, "sentence", tc_json_take_text(&sentence));
    return code;
}

static void remove_findings(const json_t *result, json_t *items)
{
    for (size_t i = json_array_size(items); i-- > 0;) {
        if (tc_item_verdict(result, json_array_get(items, i)) == TC_ROW_VIOLATED)
            json_array_remove(items, i);
        else if (tc_json_true(json_array_get(items, i), "crashed"))
            tc_json_set_text(json_array_get(items, i), "answer", "not asked");
    }
}

json_t *tc_probe_without_findings(const json_t *result)
{
    json_t *copy = json_deep_copy(result), *questions = json_object_get(copy, "questions");
    const size_t asked = json_array_size(questions);
    if (!copy)
        return NULL;
    remove_findings(copy, questions);
    remove_findings(copy, json_object_get(copy, "findings"));
    remove_findings(copy, tc_probe_get_map(copy, "cells"));
    remove_findings(copy, tc_probe_get_map(copy, "findings"));
    json_object_del(copy, "waived_findings");
    tc_json_set(copy, "had_answers", json_boolean(json_array_size(questions) < asked || tc_probe_has_answers(result)));
    const int unknown = *tc_json_string(result, "error") ? tc_error_exit(TC_EINTERNAL) : 0;
    tc_probe_judge(copy, tc_json_has(result, "ended") ? (int)tc_json_integer(result, "ended") : unknown);
    return copy;
}
