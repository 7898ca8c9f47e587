#include "unreached.h"

#include "proxy/base/words.h"
#include "reports/result/violations.h"

#include <stdlib.h>
#include <string.h>

/* A function, a file or a folder in the list. */
struct entry {
    const struct tc_code_block *first, *end;
    unsigned long missed, total;
};

void tc_code_add(struct tc_buf *code, struct tc_code_block block)
{
    if (block.line > 0)
        tc_buf_bytes(code, (const char *)&block, sizeof block);
}

static int compare_numbers(unsigned long a, unsigned long b)
{
    return (a > b) - (a < b);
}

static int compare_folders(const struct tc_code_block *a, const struct tc_code_block *b)
{
    const int order = compare_numbers(tc_folder_len(a->file), tc_folder_len(b->file));
    return order ? order : strncmp(a->file, b->file, tc_folder_len(a->file));
}

static int compare_files(const struct tc_code_block *a, const struct tc_code_block *b)
{
    const int order = compare_folders(a, b);
    return order ? order : strcmp(a->file, b->file);
}

static int compare_functions(const struct tc_code_block *a, const struct tc_code_block *b)
{
    return strcmp(a->function, b->function);
}

static int compare_places(const void *left, const void *right)
{
    const struct tc_code_block *a = left, *b = right;
    int order = compare_files(a, b);
    order = order ? order : compare_numbers(a->line, b->line);
    order = order ? order : compare_numbers(a->column, b->column);
    return order ? order : compare_numbers(a->size, b->size);
}

static int compare_entries(const void *left, const void *right)
{
    const struct entry *a = left, *b = right;
    return a->missed != b->missed ? compare_numbers(b->missed, a->missed) : compare_places(a->first, b->first);
}

/* Leaves each place once, with the name of its function, and no block of size 0. Returns all that are left. */
static struct entry merge_blocks(struct tc_code_block *blocks, size_t count)
{
    struct tc_code_block before = {.file = ""}, *end = blocks;
    qsort(blocks, count, sizeof before, compare_places);
    for (size_t i = 0; i < count; i++) {
        struct tc_code_block block = blocks[i];
        if (!block.function)
            block.function = before.function && compare_files(&block, &before) == 0 ? before.function : "(no function)";
        if (end > blocks && compare_places(&block, end - 1) == 0)
            end[-1].is_reached |= block.is_reached;
        else if (block.size > 0)
            *end++ = block;
        before = block;
    }
    return (struct entry){.first = blocks, .end = end};
}

/* Splits `whole` wherever two neighbours differ. Returns the number of parts, which are sorted by what they miss. */
static size_t split_entry(struct entry whole,
                          int (*compare)(const struct tc_code_block *, const struct tc_code_block *),
                          struct entry *parts)
{
    size_t count = 0;
    for (const struct tc_code_block *block = whole.first; block < whole.end; block++) {
        if (count == 0 || compare(block - 1, block) != 0)
            parts[count++] = (struct entry){.first = block};
        parts[count - 1].end = block + 1;
        parts[count - 1].total += block->size;
        parts[count - 1].missed += block->is_reached ? 0 : block->size;
    }
    qsort(parts, count, sizeof *parts, compare_entries);
    return count;
}

static void add_function(const struct entry *function, struct tc_buf *out)
{
    const char *separator = ": ";
    tc_buf_format(out, "%7lu of %-5lu ", function->missed, function->total);
    tc_buf_escape(out, TC_ESCAPE_TERMINAL, function->first->function);
    for (const struct tc_code_block *block = function->first; block < function->end; block++) {
        if (block->is_reached)
            continue;
        const unsigned long line = block->line;
        while (block + 1 < function->end && !block[1].is_reached)
            block++;
        tc_buf_format(out, "%s%lu", separator, line);
        if (block->last_line > line)
            tc_buf_format(out, "-%lu", block->last_line);
        separator = ", ";
    }
    tc_buf_add(out, "\n");
}

/* `parts` is room for an entry of each block. */
static void add_file(const struct entry *file, const char *unit, struct entry *parts, struct tc_buf *out)
{
    const size_t count = split_entry(*file, compare_functions, parts);
    tc_buf_add(out, "\n");
    tc_buf_escape(out, TC_ESCAPE_TERMINAL, file->first->file);
    tc_buf_format(out, ": %lu of %lu %s not reached\n", file->missed, file->total, unit);
    for (size_t i = 0; i < count && parts[i].missed > 0; i++)
        add_function(&parts[i], out);
}

/* Most files that no run entered belong to libraries, so they share a line for each folder. */
static void add_folder(const struct entry *folder, const char *unit, struct entry *parts, struct tc_buf *out)
{
    const size_t count = split_entry(*folder, compare_files, parts);
    unsigned long files = 0, size = 0;
    const char *largest = NULL;
    for (size_t i = 0; i < count; i++) {
        if (parts[i].missed < parts[i].total)
            continue;
        largest = largest ? largest : parts[i].first->file;
        files++;
        size += parts[i].total;
    }
    if (files == 0)
        return;
    tc_buf_format(out, "%7lu %s in ", size, unit);
    tc_buf_escape(out, TC_ESCAPE_TERMINAL, largest);
    if (files > 1)
        tc_buf_format(out, " and %lu more of its folder", files - 1);
    tc_buf_add(out, "\n");
}

void tc_code_list_unreached(struct tc_buf *code, json_t *program, struct tc_buf *out)
{
    TC_AUTO(tc_buf) folders = {0};
    uint64_t total = 0, reached = 0;
    const size_t block_count = code->len / sizeof(struct tc_code_block);
    const struct entry all = merge_blocks((void *)code->data, block_count);
    for (const struct tc_code_block *block = all.first; block < all.end; block++) {
        total += block->size;
        reached += block->is_reached ? block->size : 0;
    }
    tc_json_set(program, "reached", tc_json_count(reached));
    tc_json_set(program, "total", tc_json_count(total));
    tc_hunt_add_reached(program, out);
    tc_buf_add(out, "\nEach function has the numbers of its lines that no run reached.\n");
    struct entry *entries = calloc(2 * block_count + 1, sizeof *entries);
    out->failed |= !entries;
    if (!entries)
        return;
    for (size_t i = 0, count = split_entry(all, compare_files, entries); i < count; i++)
        if (entries[i].missed > 0 && entries[i].missed < entries[i].total)
            add_file(&entries[i], tc_json_string(program, "unit"), entries + block_count, out);
    for (size_t i = 0, count = split_entry(all, compare_folders, entries); i < count; i++)
        add_folder(&entries[i], tc_json_string(program, "unit"), entries + block_count, &folders);
    if (folders.len > 0)
        tc_buf_format(out, "\nFiles that no run entered:\n%s", folders.data);
    tc_buf_add(out, "\n");
    free(entries);
}
