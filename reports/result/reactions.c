/* What the cells and findings of a map mean for the verdict. */
#include "reactions.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* A lost check often changes other cells as well, so the cells that point to it come first. */
enum rank {
    RANK_FEWER_MESSAGES,
    RANK_CRASH,
    RANK_WRONG,
    RANK_ACCEPTED,
    RANK_OTHER_CELL,
    RANK_FINDING,
    RANK_KNOWN_FINDING,
    RANKS
};

const char *tc_cell_status_name(enum tc_cell_status status)
{
    static const char *const names[TC_CELL_STATUSES] = {"changed", "open", "new", "gone", "skipped", "same"};
    assert(status < TC_CELL_STATUSES);
    return names[status];
}

enum tc_cell_status tc_cell_status_of(const json_t *cell)
{
    const char *name = tc_json_string(cell, "status");
    for (enum tc_cell_status status = 0; status < TC_CELL_STATUSES; status++)
        if (strcmp(name, tc_cell_status_name(status)) == 0)
            return status;
    return TC_CELL_OPEN;
}

bool tc_cell_is_of_type(const json_t *cell)
{
    return tc_json_is(cell, "field", "-");
}

int tc_cell_compare_count(const json_t *cell)
{
    const long now = strtol(tc_json_string(cell, "answer"), NULL, 10);
    const long before = strtol(tc_json_string(cell, "before"), NULL, 10);
    return now > 0 && before > 0 ? (now > before) - (now < before) : 0;
}

const json_t *tc_reactions_of(const json_t *result)
{
    const json_t *map = json_object_get(result, "reactions");
    return json_is_object(map) ? map : NULL;
}

const json_t *tc_reactions_cells(const json_t *result)
{
    return json_object_get(tc_reactions_of(result), "cells");
}

const json_t *tc_reactions_findings(const json_t *result)
{
    return json_object_get(tc_reactions_of(result), "findings");
}

bool tc_reactions_is_finding(const json_t *item)
{
    return tc_json_has(item, "scene") && tc_json_has(item, "kind");
}

bool tc_reactions_is_cell(const json_t *item)
{
    return tc_json_has(item, "scene") && tc_json_has(item, "status") && !tc_reactions_is_finding(item);
}

enum tc_summary_outcome tc_reactions_judge(const json_t *result, const json_t *item)
{
    if (tc_reactions_is_finding(item))
        return tc_json_true(item, "tolerated") && !tc_json_true(item, "waived") ? TC_SUMMARY_FAILED : TC_SUMMARY_PASSED;
    if (tc_cell_status_of(item) == TC_CELL_CHANGED && !tc_json_true(tc_reactions_of(result), "written"))
        return TC_SUMMARY_FAILED;
    if (tc_cell_status_of(item) == TC_CELL_OPEN && tc_json_has(item, "before") && !tc_json_is(item, "before", "varies"))
        return TC_SUMMARY_INCONCLUSIVE;
    return TC_SUMMARY_PASSED;
}

size_t tc_reactions_count(const json_t *result, enum tc_summary_outcome outcome)
{
    const json_t *const lists[] = {tc_reactions_cells(result), tc_reactions_findings(result)};
    size_t count = 0;
    for (size_t k = 0; k < 2; k++)
        for (size_t i = 0; i < json_array_size(lists[k]); i++)
            count += tc_reactions_judge(result, json_array_get(lists[k], i)) == outcome;
    return count;
}

static enum rank rank_item(const json_t *item)
{
    if (tc_reactions_is_finding(item))
        return tc_json_true(item, "known") ? RANK_KNOWN_FINDING : RANK_FINDING;
    if (tc_cell_compare_count(item) < 0)
        return RANK_FEWER_MESSAGES;
    if (tc_json_is(item, "answer", "crashes"))
        return RANK_CRASH;
    if (tc_json_is(item, "answer", "accepted") && tc_json_is(item, "variant", "wrong"))
        return RANK_WRONG;
    return tc_json_is(item, "answer", "accepted") ? RANK_ACCEPTED : RANK_OTHER_CELL;
}

void tc_reactions_list(const json_t *result, enum tc_summary_outcome outcome, json_t *list)
{
    for (enum rank rank = 0; rank < RANKS; rank++) {
        const json_t *items = rank < RANK_FINDING ? tc_reactions_cells(result) : tc_reactions_findings(result);
        for (size_t i = 0; i < json_array_size(items); i++) {
            json_t *item = json_array_get(items, i);
            if (tc_reactions_judge(result, item) == outcome && rank_item(item) == rank)
                json_array_append(list, item);
        }
    }
}

size_t tc_reactions_count_variants(const json_t *result)
{
    const char *part = tc_json_string(tc_reactions_of(result), "part");
    const bool is_one_cell = strchr(part, ':') != strrchr(part, ':');
    const json_t *cells = tc_reactions_cells(result);
    size_t count = 0;
    for (size_t i = 0; i < json_array_size(cells); i++) {
        const json_t *cell = json_array_get(cells, i);
        count += (is_one_cell || !tc_cell_is_of_type(cell)) && tc_json_has(cell, "answer") &&
                 !tc_json_is(cell, "answer", "varies");
    }
    return count;
}

size_t tc_reactions_count_cells(const json_t *result, enum tc_cell_status status)
{
    const json_t *cells = tc_reactions_cells(result);
    size_t count = 0;
    for (size_t i = 0; i < json_array_size(cells); i++)
        count += tc_cell_status_of(json_array_get(cells, i)) == status;
    return count;
}

bool tc_reactions_is_recorded(const json_t *result)
{
    return tc_json_true(tc_reactions_of(result), "written") && !tc_json_true(tc_reactions_of(result), "compared");
}
