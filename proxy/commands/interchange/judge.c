/* The conditions for slashing (Buterin and Griffith, Casper the Friendly Finality Gadget), by sorting.
 *
 * Two votes for one target differ if their sources or signing roots differ, and two blocks differ by their signing
 * roots. A record that is repeated with the same signing root is one message. The chain does not slash a source
 * after its target, but no correct client signs such a vote. All findings are counted, and the first ten of each
 * rule are shown. */
#include "interchange.h"

#include <stdlib.h>
#include <string.h>

struct key {
    const uint8_t *bytes;
    uint32_t entry;
    uint32_t number; /* the same for equal keys */
};

static int compare_numbers(uint64_t a, uint64_t b)
{
    return (a > b) - (a < b);
}

static int compare_keys(const void *one, const void *other)
{
    const struct key *a = one, *b = other;
    return memcmp(a->bytes, b->bytes, TC_INTERCHANGE_KEY_SIZE);
}

static int compare_entries(const void *one, const void *other)
{
    const struct key *a = one, *b = other;
    return compare_numbers(a->entry, b->entry);
}

/* A total order, so that the report does not depend on qsort: key, blocks last, target, source, place in the files. */
static int compare_records(const void *one, const void *other)
{
    const struct tc_interchange_record *a = one, *b = other;
    int order = compare_numbers(a->key, b->key);
    order = order ? order : compare_numbers(a->is_block, b->is_block);
    order = order ? order : compare_numbers(a->target, b->target);
    order = order ? order : compare_numbers(a->source, b->source);
    order = order ? order : compare_numbers(a->entry, b->entry);
    return order ? order : compare_numbers(a->place, b->place);
}

/* Sets `key` of each record, and counts the keys. False: out of memory. */
static bool number_keys(struct tc_interchange *h, uint64_t *count)
{
    struct key *keys = calloc(h->entry_count + 1, sizeof *keys);
    if (!keys)
        return false;
    for (uint32_t i = 0; i < h->entry_count; i++)
        keys[i] = (struct key){.bytes = h->entries[i].key, .entry = i};
    qsort(keys, h->entry_count, sizeof *keys, compare_keys);
    for (size_t i = 0; i < h->entry_count; i++) {
        *count += i == 0 || compare_keys(&keys[i - 1], &keys[i]) != 0;
        keys[i].number = (uint32_t)*count;
    }
    qsort(keys, h->entry_count, sizeof *keys, compare_entries);
    for (size_t i = 0; i < h->record_count; i++)
        h->records[i].key = keys[h->records[i].entry].number;
    free(keys);
    return true;
}

static void add_finding(struct tc_interchange_result *result, enum tc_interchange_kind kind,
                        const struct tc_interchange_record *first, const struct tc_interchange_record *second)
{
    struct tc_interchange_findings *found = &result->found[kind];
    if (found->count < TC_INTERCHANGE_KEPT) {
        found->pairs[found->count][0] = *first;
        found->pairs[found->count][1] = *second;
    }
    found->count++;
}

/* The records from `first` to `last` have one target or slot, and are in the order of their sources. */
static void judge_doubles(const struct tc_interchange_record *first, const struct tc_interchange_record *last,
                          struct tc_interchange_result *result)
{
    const enum tc_interchange_kind kind = first->is_block ? TC_INTERCHANGE_DOUBLE_BLOCK : TC_INTERCHANGE_DOUBLE_VOTE;
    const struct tc_interchange_record *rooted = NULL, *rootless = NULL;
    if (first->source != last->source) {
        add_finding(result, kind, first, last);
        return;
    }
    for (const struct tc_interchange_record *record = first; record <= last; record++) {
        if (!record->has_root) {
            rootless = record;
        } else if (!rooted) {
            rooted = record;
        } else if (memcmp(rooted->root, record->root, sizeof record->root) != 0) {
            add_finding(result, kind, rooted, record);
            return;
        }
    }
    if (rootless && first != last)
        add_finding(result, TC_INTERCHANGE_UNKNOWN, first, rootless == first ? last : rootless);
}

/* Judges the votes or the blocks of one key, which are sorted. Going down from the highest target, a vote is surrounded
 * if one with a higher target has a lower source. */
static void judge_records(const struct tc_interchange_record *records, size_t count,
                          struct tc_interchange_result *result)
{
    const struct tc_interchange_record *widest = NULL; /* with the lowest source among the higher targets */
    for (size_t end = count, start; end > 0; end = start) {
        for (start = end - 1; start > 0 && records[start - 1].target == records[start].target;)
            start--;
        judge_doubles(&records[start], &records[end - 1], result);
        for (size_t i = start; i < end; i++) {
            if (i > start && records[i].source == records[i - 1].source)
                continue;
            if (records[i].source > records[i].target)
                add_finding(result, TC_INTERCHANGE_REVERSED_VOTE, &records[i], &records[i]);
            if (widest && widest->source < records[i].source)
                add_finding(result, TC_INTERCHANGE_SURROUND_VOTE, widest, &records[i]);
        }
        if (!widest || records[start].source < widest->source)
            widest = &records[start];
    }
}

static uint64_t count_violations(const struct tc_interchange_result *result)
{
    uint64_t count = 0;
    for (int kind = 0; kind < TC_INTERCHANGE_UNKNOWN; kind++)
        count += result->found[kind].count;
    return count;
}

int tc_interchange_judge(struct tc_interchange *history, struct tc_interchange_result *result, struct tc_error *err)
{
    const struct tc_interchange_record *records = history->records;
    const size_t count = history->record_count;
    memset(result, 0, sizeof *result);
    if (!number_keys(history, &result->keys))
        return tc_error_set(err, TC_EMEMORY, "out of memory");
    if (count > 0)
        qsort(history->records, count, sizeof *records, compare_records);
    for (size_t start = 0, end; start < count; start = end) {
        const uint64_t before = count_violations(result);
        size_t votes = 0;
        for (end = start; end < count && records[end].key == records[start].key; end++)
            votes += !records[end].is_block;
        judge_records(records + start, votes, result);
        judge_records(records + start + votes, end - start - votes, result);
        result->votes += votes;
        result->guilty_keys += count_violations(result) > before;
    }
    result->blocks = count - result->votes;
    const bool is_open = count == 0 || result->found[TC_INTERCHANGE_UNKNOWN].count > 0;
    result->exit_code = result->guilty_keys > 0 ? 1 : is_open ? 3 : 0;
    return 0;
}
