/* Reads messages.tsv; reports/record/window_table.c describes its columns. */
#include "proxy/base/words.h"
#include "sequence.h"

#include <stdlib.h>
#include <string.h>

#define ROWS_MAX 300000u
#define NEAR     256u /* distance in rows between a message and the one that replaced it */

static enum tc_sequence_fate find_fate(const char *word)
{
    static const char *const words[TC_SEQ_FATES] = {"passed",   "delayed", "duplicate", "changed",     "corrupted",
                                                    "replaced", "dropped", "held",      "undelivered", "unknown",
                                                    "executed", "enters",  "asks"};
    const int fate = TC_FIND_WORD(words, TC_SEQ_FATES, word);
    return fate < 0 ? TC_SEQ_PASSED : (enum tc_sequence_fate)fate;
}

static uint64_t read_count_field(const char *text)
{
    return *text ? strtoull(text, NULL, 10) : TC_NEVER_NS;
}

static uint16_t read_node_field(const char *text)
{
    uint64_t node = read_count_field(text);
    return node < TC_NODES_MAX ? (uint16_t)node : TC_NODE_NONE;
}

uint64_t tc_sequence_start_ns(const struct tc_sequence_row *row)
{
    return row->sent_ns != TC_NEVER_NS ? row->sent_ns : row->delivered_ns;
}

/* Splits one line in place; false if it has too few columns. Tables of older versions have neither signers nor fields.
 */
static bool read_row(char *line, struct tc_sequence_row *row)
{
    char none[] = "", *columns[14] = {[12] = none, [13] = none}, *at = line;
    for (int i = 0; i < 14 && (i < 12 || at); i++) {
        columns[i] = strsep(&at, "\t");
        if (!columns[i])
            return false;
    }
    *row =
        (struct tc_sequence_row){.sent_ns = read_count_field(columns[0]), .delivered_ns = read_count_field(columns[1])};
    row->from = read_node_field(columns[2]);
    row->to = read_node_field(columns[3]);
    row->type = columns[4];
    row->kind = columns[5];
    row->view = read_count_field(columns[7]);
    row->sequence = read_count_field(columns[8]);
    row->digest = columns[9];
    row->fields = *columns[13] ? columns[13] : "";
    row->next[0] = row->next[1] = TC_SEQUENCE_NONE;
    row->fate = find_fate(columns[10]);
    row->decision = *columns[11] ? read_count_field(columns[11]) : 0;
    const uint16_t signer = *columns[12] ? read_node_field(columns[12]) : TC_NODE_NONE;
    row->signer = signer != TC_NODE_NONE ? signer : row->from;
    return row->from != TC_NODE_NONE && row->to != TC_NODE_NONE && tc_sequence_start_ns(row) != TC_NEVER_NS;
}

/* The message that this changed one replaces; it is in one of the rows shortly before it. */
static const struct tc_sequence_row *find_original(const struct tc_sequence *s, uint32_t index)
{
    const struct tc_sequence_row *row = &s->rows[index];
    for (uint32_t i = index; i-- > 0 && i + NEAR > index;) {
        const struct tc_sequence_row *old = &s->rows[i];
        if (old->fate == TC_SEQ_REPLACED && old->from == row->from && old->to == row->to &&
            old->signer == row->signer && old->view == row->view && old->sequence == row->sequence &&
            strcmp(old->type, row->type) == 0)
            return old;
    }
    return NULL;
}

static int compare_lines(const void *line, const void *row)
{
    const uint64_t a = *(const uint64_t *)line, b = ((const struct tc_sequence_row *)row)->line;
    return a < b ? -1 : a > b;
}

/* The fields of the earlier line that this column names; else the column itself. */
static const char *resolve_fields(const struct tc_sequence *s, const char *column)
{
    const uint64_t line = *column >= '0' && *column <= '9' ? strtoull(column, NULL, 10) : 0;
    if (line == 0)
        return column;
    const struct tc_sequence_row *earlier = bsearch(&line, s->rows, s->row_count, sizeof *s->rows, compare_lines);
    return earlier ? earlier->fields : "";
}

int tc_sequence_read(struct tc_sequence *s)
{
    uint32_t capacity = 1;
    for (const char *at = strchr(s->table, '\n'); at && capacity < ROWS_MAX; at = strchr(at + 1, '\n'))
        capacity++;
    s->rows = malloc(capacity * sizeof *s->rows);
    if (!s->rows)
        return TC_EMEMORY;
    char *rest = s->table;
    (void)strsep(&rest, "\n"); /* the heading */
    for (uint32_t number = 2; rest && s->row_count < capacity; number++) {
        struct tc_sequence_row *row = &s->rows[s->row_count];
        char *line = strsep(&rest, "\n");
        line[strcspn(line, "\r")] = '\0';
        if (!read_row(line, row))
            continue;
        row->line = number;
        row->fields = resolve_fields(s, row->fields);
        if (row->fate == TC_SEQ_CHANGED || row->fate == TC_SEQ_CORRUPTED)
            row->original = find_original(s, s->row_count);
        row->same_value = row->fate == TC_SEQ_CHANGED && row->original && *row->digest &&
                          strcmp(row->original->digest, row->digest) == 0;
        s->row_count++;
    }
    return 0;
}
