#include "map_file.h"

#include "proxy/base/clean.h"
#include "proxy/base/formats.h"
#include "reports/out.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MAGIC          "turncoat-reactions"
#define PATH_BYTES_MAX 600
#define EMPTY_TEXT     "\\e"
#define PROVISIONAL    "# Recorded beside findings: a reaction that becomes stricter is taken for a fix."
#define RESTORE        "Restore the file from version control, or delete it and record it again with turncoat probe --update"
#define OTHER_MAP      "Name the map of this cluster, or delete the file and record it again with turncoat probe --update"

static const char preamble[] =
    "# How one replica reacts to variants of each message. Commit this file, and do not edit it:\n"
    "# turncoat probe --update writes it. Tabs separate the columns.\n"
    "# The first line has the version of the format, the protocol and the number of replicas.\n"
    "# The others have a scene, a message type, a field (- for none), an answer, and the variants with that answer.\n";

enum column { SCENE, TYPE, FIELD, ANSWER, VARIANT, COLUMNS };
static const char *const column_names[COLUMNS] = {"scene", "type", "field", "answer", "variant"};

static const char *const scenes[] = {"steady", "lost", "prepared", "twice", "behind", "catch-up", "restarted", NULL};
static const char *const step_variants[] = {"genuine", "silence", "restart", NULL};

/* The answers that a cell can have, beside a number for a count and "does STEPS" for the others. */
static const char *const count_answers[] = {"none", "unreached", "varies", NULL};
static const char *const step_answers[] = {"nothing", "crashes", "varies", NULL};
static const char *const variant_answers[] = {"accepted", "refused",  "blocks", "disconnects",
                                              "crashes",  "survives", "varies", NULL};

/* The word's index in the list, or -1. */
static int find_word(const char *const *words, const char *word)
{
    for (int i = 0; words[i]; i++)
        if (strcmp(words[i], word) == 0)
            return i;
    return -1;
}

static bool is_number(const char *text)
{
    const size_t digits = strspn(text, "0123456789");
    return digits > 0 && digits <= 9 && !text[digits] && (text[0] != '0' || digits == 1);
}

/* Splits a path for the functions of out.h. */
static int split_path(const char *path, char dir[static PATH_BYTES_MAX], const char **name, struct tc_error *err)
{
    const char *slash = strrchr(path, '/');
    *name = slash ? slash + 1 : path;
    if (strlen(path) >= PATH_BYTES_MAX)
        return tc_error_set(err, TC_EUSAGE, "the path of the map is longer than %d bytes", PATH_BYTES_MAX - 1);
    snprintf(dir, PATH_BYTES_MAX, "%.*s", slash ? (int)(slash - path) : 1, slash ? path : ".");
    return 0;
}

/* ---- reading ---- */

struct reader {
    const char *path, *protocol;
    uint32_t n;
    size_t line;
    bool has_header, has_end, is_provisional;
    json_t *cells;
    json_t *index; /* scene → type → field → variant → cell */
    struct tc_error *err;
};

__attribute__((format(printf, 3, 4))) static int refuse(const struct reader *r, const char *advice, const char *format,
                                                        ...)
{
    struct tc_buf problem = {0}, safe = {0};
    va_list args;
    va_start(args, format);
    tc_buf_vformat(&problem, format, args);
    va_end(args);
    tc_buf_escape(&safe, TC_ESCAPE_TERMINAL, tc_buf_get(&problem));
    tc_error_set(r->err, TC_EUSAGE, "%s:%zu: %s. %s", r->path, r->line, tc_buf_get(&safe), advice);
    tc_buf_free(&problem);
    tc_buf_free(&safe);
    return TC_EUSAGE;
}

/* Removes the blanks that editors put around a column, and the quotes of spreadsheets. */
static char *trim_column(char *text)
{
    text += strspn(text, " ");
    size_t len = strlen(text);
    while (len > 0 && text[len - 1] == ' ')
        text[--len] = '\0';
    if (len < 2 || text[0] != '"' || text[len - 1] != '"')
        return text;
    text[len - 1] = '\0';
    return text + 1;
}

/* Returns the number of columns without the empty ones at the end, and stores the first COLUMNS. */
static size_t split_columns(char *line, char *columns[static COLUMNS])
{
    size_t count = 0;
    for (size_t i = 0; line; i++) {
        char *text = trim_column(strsep(&line, "\t"));
        if (i < COLUMNS)
            columns[i] = text;
        if (text[0])
            count = i + 1;
    }
    return count;
}

/* Undoes add_escaped in place. */
static int unescape(const struct reader *r, const char *name, char *text)
{
    if (!text[0])
        return refuse(r, RESTORE, "the %s is missing", name);
    char *to = text;
    for (const char *from = strcmp(text, EMPTY_TEXT) == 0 ? "" : text; *from; from++) {
        if (*from != '\\') {
            *to++ = *from;
            continue;
        }
        const bool is_hex = from[1] == 'x' && isxdigit((unsigned char)from[2]) && isxdigit((unsigned char)from[3]);
        const long byte = is_hex ? strtol((char[]){from[2], from[3], '\0'}, NULL, 16) : 0;
        if (byte == 0)
            return refuse(r, RESTORE, "expected an escape such as \\x09 in the %s, found \"%.4s\"", name, from);
        *to++ = (char)byte;
        from += 3;
    }
    *to = '\0';
    if (strlen(text) > TC_MAP_TEXT_MAX)
        return refuse(r, RESTORE, "the %s is longer than %u bytes", name, TC_MAP_TEXT_MAX);
    json_auto_t *valid = json_string(text);
    if (!valid)
        return refuse(r, RESTORE, "the %s is not in UTF-8", name);
    return 0;
}

static int read_header(struct reader *r, char **columns, size_t count)
{
    if (strncmp(columns[0], MAGIC, strlen(MAGIC)) != 0)
        return refuse(r, "Check that the path names a map. " RESTORE, "expected the header " MAGIC ", found \"%.60s\"",
                      columns[0]);
    const long format = count > 1 && is_number(columns[1]) ? strtol(columns[1], NULL, 10) : 0;
    if (format > 0 && tc_format_check(TC_FORMAT_REACTIONS, format, r->path, r->err) < 0)
        return TC_EUSAGE;
    if (count != 4 || format == 0 || !is_number(columns[3]))
        return refuse(r, RESTORE, "expected " MAGIC ", a format, a protocol and a number, with tabs between them");
    const int rc = unescape(r, "protocol", columns[2]);
    if (rc < 0)
        return rc;
    if (strcmp(columns[2], r->protocol) != 0)
        return refuse(r, OTHER_MAP, "the map is for the protocol \"%.80s\", but the cluster has \"%.80s\"", columns[2],
                      r->protocol);
    if (strtoul(columns[3], NULL, 10) != r->n)
        return refuse(r, OTHER_MAP, "the map is for %s replicas, but the cluster has %u", columns[3], r->n);
    r->has_header = true;
    return 0;
}

static int refuse_word(const struct reader *r, const char *what, const char *const *words, const char *found)
{
    TC_AUTO(tc_buf) list = {0};
    for (size_t i = 0; words[i]; i++)
        tc_buf_format(&list, "%s%s", i ? ", " : "", words[i]);
    return refuse(r, RESTORE, "expected %s (%s), found \"%.60s\"", what, tc_buf_get(&list), found);
}

static int check_answer(const struct reader *r, const char *field, const char *variant, const char *answer)
{
    const bool is_of_type = strcmp(field, "-") == 0;
    if (is_of_type && strcmp(variant, "count") == 0) {
        if (is_number(answer) || find_word(count_answers, answer) >= 0)
            return 0;
        return refuse_word(r, "a number or an answer", count_answers, answer);
    }
    const char *const *answers = is_of_type && find_word(step_variants, variant) >= 0 ? step_answers : variant_answers;
    if (strncmp(answer, "does ", 5) == 0 || find_word(answers, answer) >= 0)
        return 0;
    return refuse_word(r, "\"does STEPS\" or an answer", answers, answer);
}

/* The member of an object, which is added as an empty object if it is missing. NULL: out of memory. */
static json_t *ensure_member(json_t *object, const char *name)
{
    if (!json_object_get(object, name))
        json_object_set_new(object, name, json_object());
    return json_object_get(object, name);
}

/* `shared` has the members that all cells of the line have in common. */
static int add_cell(struct reader *r, json_t *shared, char *variant)
{
    int rc = unescape(r, "variant", variant);
    if (rc == 0 && (is_number(variant) || strchr(variant, ','))) /* a spreadsheet turns +1 into 1 */
        rc = refuse(r, RESTORE, "expected variants such as \"+1 zero\", found \"%.60s\"", variant);
    if (rc == 0)
        rc = check_answer(r, tc_json_string(shared, "field"), variant, tc_json_string(shared, "answer"));
    if (rc < 0)
        return rc;
    if (json_array_size(r->cells) == TC_MAP_CELLS_MAX)
        return refuse(r, RESTORE, "the map has more than %u cells", TC_MAP_CELLS_MAX);
    json_t *variants = r->index;
    for (int i = SCENE; i <= FIELD; i++)
        variants = ensure_member(variants, tc_json_string(shared, column_names[i]));
    const json_t *earlier = json_object_get(variants, variant);
    if (earlier)
        return refuse(r, RESTORE, "the variant \"%.60s\" of the field \"%.120s\" already has an answer in line %lld",
                      variant, tc_json_string(shared, "field"), (long long)tc_json_integer(earlier, "line"));
    json_t *cell = json_copy(shared);
    if (json_array_append_new(r->cells, cell) != 0 || json_object_set_new(cell, "variant", json_string(variant)) != 0 ||
        json_object_set(variants, variant, cell) != 0)
        return tc_error_set(r->err, TC_EMEMORY, "%s: no memory for its cells", r->path);
    return 0;
}

static int read_cells(struct reader *r, char **columns, size_t count)
{
    if (count != COLUMNS)
        return refuse(r, RESTORE,
                      "expected 5 columns with tabs between them (scene, type, field, answer, variants), found %zu",
                      count);
    if (find_word(scenes, columns[SCENE]) < 0)
        return refuse_word(r, "a scene", scenes, columns[SCENE]);
    int rc = 0;
    json_auto_t *shared = json_pack("{s:I}", "line", (json_int_t)r->line);
    for (int i = SCENE; rc == 0 && i <= ANSWER; i++) {
        rc = unescape(r, column_names[i], columns[i]);
        if (rc == 0 && json_object_set_new(shared, column_names[i], json_string(columns[i])) != 0)
            rc = tc_error_set(r->err, TC_EMEMORY, "%s: no memory for its cells", r->path);
    }
    for (char *rest = columns[VARIANT]; rc == 0 && rest;) {
        char *variant = strsep(&rest, " ");
        if (variant[0])
            rc = add_cell(r, shared, variant);
    }
    return rc;
}

static int read_line(struct reader *r, char *line)
{
    if (strspn(line, "<=>|") >= 7)
        return refuse(r, "Take either side of the merge, and then run turncoat probe --update",
                      "the map has the marker of a merge conflict");
    char *columns[COLUMNS] = {0};
    const size_t count = split_columns(line, columns);
    r->is_provisional |= count == 1 && strcmp(columns[0], PROVISIONAL) == 0;
    if (count == 0 || columns[0][0] == '#')
        return 0;
    if (!r->has_header)
        return read_header(r, columns, count);
    if (r->has_end)
        return refuse(r, RESTORE, "the map goes on after its line \"end\"");
    r->has_end = count == 1 && strcmp(columns[0], "end") == 0;
    return r->has_end ? 0 : read_cells(r, columns, count);
}

/* `text` has a NUL at `end`, and is changed. Lines end with LF, CRLF or CR. */
static int read_lines(struct reader *r, char *text, const char *end)
{
    do {
        r->line++;
        char *stop = text + strcspn(text, "\r\n");
        if (stop < end && !*stop)
            return refuse(r, RESTORE, "expected text, found a NUL byte");
        char *next = stop + (strncmp(stop, "\r\n", 2) == 0 ? 2 : 1);
        *stop = '\0';
        const int rc = read_line(r, text);
        if (rc < 0)
            return rc;
        text = next;
    } while (text < end);
    if (!r->has_header)
        return refuse(r, RESTORE, "the map is empty");
    return r->has_end ? 0 : refuse(r, RESTORE, "the map is cut off: its last line is not \"end\"");
}

static int check_counts(struct reader *r)
{
    for (size_t i = 0; i < json_array_size(r->cells); i++) {
        const json_t *cell = json_array_get(r->cells, i);
        const char *scene = tc_json_string(cell, "scene"), *type = tc_json_string(cell, "type");
        const json_t *fields = json_object_get(json_object_get(r->index, scene), type);
        r->line = (size_t)tc_json_integer(cell, "line");
        if (!tc_json_has(json_object_get(fields, "-"), "count"))
            return refuse(r, RESTORE, "the type \"%.80s\" has no line with its count in the scene %s", type, scene);
    }
    return 0;
}

/* Fills r->cells, which stays NULL after an error. */
static int parse_map(struct reader *r, const struct tc_buf *file)
{
    struct tc_slice text = {(const uint8_t *)tc_buf_get(file), file->len};
    int rc = tc_clean(r->path, &text, r->err);
    if (rc < 0)
        return rc;
    char *copy = calloc(1, text.len + 1);
    if (!copy)
        return tc_error_set(r->err, TC_EMEMORY, "%s: no memory to read it", r->path);
    memcpy(copy, text.data, text.len);
    r->cells = json_array();
    r->index = json_object();
    rc = read_lines(r, copy, copy + text.len);
    if (rc == 0)
        rc = check_counts(r);
    if (r->is_provisional)
        json_object_set_new(json_array_get(r->cells, 0), "provisional", json_true());
    free(copy);
    json_decref(r->index);
    if (rc < 0) {
        json_decref(r->cells);
        r->cells = NULL;
    }
    return rc;
}

int tc_map_read(const char *path, const char *protocol, uint32_t n, json_t **cells, struct tc_error *err)
{
    struct reader reader = {.path = path, .protocol = protocol, .n = n, .err = err};
    TC_AUTO(tc_buf) file = {0};
    struct tc_error why = {0};
    char dir[PATH_BYTES_MAX];
    const char *name;
    int rc = split_path(path, dir, &name, &why);
    if (rc == 0)
        rc = tc_out_read(dir, name, TC_MAP_BYTES_MAX, &file, &why);
    if (rc == 0)
        rc = parse_map(&reader, &file);
    else if (rc == TC_ELIMIT || rc == TC_EIO)
        rc = tc_error_set(err, TC_EUSAGE, "%s. Check that the path names a map", why.text);
    else
        tc_error_set(err, rc, "%s", why.text);
    *cells = reader.cells;
    return rc;
}

/* ---- writing ---- */

struct cell {
    const char *texts[COLUMNS];
};

/* The order within a type: its count, its other own cells, its fields. */
enum rank { RANK_COUNT, RANK_TYPE, RANK_FIELD };

static enum rank rank_cell(const struct cell *cell)
{
    if (strcmp(cell->texts[FIELD], "-") != 0)
        return RANK_FIELD;
    return strcmp(cell->texts[VARIANT], "count") == 0 ? RANK_COUNT : RANK_TYPE;
}

/* The first column in which the cells differ, or COLUMNS. */
static int find_difference(const struct cell *a, const struct cell *b)
{
    int column = SCENE;
    while (column < COLUMNS && strcmp(a->texts[column], b->texts[column]) == 0)
        column++;
    return column;
}

static int compare_cells(const void *left, const void *right)
{
    const struct cell *a = left, *b = right;
    const int column = find_difference(a, b);
    if (column == SCENE)
        return find_word(scenes, a->texts[SCENE]) - find_word(scenes, b->texts[SCENE]);
    if (column > TYPE && rank_cell(a) != rank_cell(b))
        return (int)rank_cell(a) - (int)rank_cell(b);
    return column == COLUMNS ? 0 : strcmp(a->texts[column], b->texts[column]);
}

/* The file is ASCII, so that no editor changes its encoding and no name can hide a line of a diff. */
static void add_escaped(struct tc_buf *out, const char *text, bool is_variant)
{
    if (!text[0])
        tc_buf_add(out, EMPTY_TEXT);
    for (size_t i = 0; text[i]; i++) {
        const unsigned char byte = (unsigned char)text[i];
        const bool is_separator = byte == ' ' && (is_variant || i == 0 || !text[i + 1]);
        if (byte < ' ' || byte > '~' || byte == '\\' || byte == '"' || is_separator)
            tc_buf_format(out, "\\x%02x", byte);
        else
            tc_buf_bytes(out, text + i, 1);
    }
}

/* Continues the line of `last` if only the variant differs, and then sets `last` to the cell. */
static void write_cell(struct tc_buf *out, struct cell *last, const struct cell *cell)
{
    const bool is_new_line = find_difference(last, cell) < VARIANT;
    tc_buf_add(out, is_new_line ? "\n" : " ");
    for (int i = SCENE; is_new_line && i < VARIANT; i++) {
        add_escaped(out, cell->texts[i], false);
        tc_buf_add(out, "\t");
    }
    add_escaped(out, cell->texts[VARIANT], true);
    *last = *cell;
}

static void write_cells(struct tc_buf *out, const json_t *cells)
{
    struct cell *sorted = calloc(json_array_size(cells) + 1, sizeof *sorted);
    if (!sorted) {
        out->failed = true;
        return;
    }
    size_t count = 0;
    for (size_t i = 0; i < json_array_size(cells); i++) {
        for (int column = SCENE; column < COLUMNS; column++)
            sorted[count].texts[column] = tc_json_string(json_array_get(cells, i), column_names[column]);
        if (sorted[count].texts[ANSWER][0])
            count++;
    }
    qsort(sorted, count, sizeof *sorted, compare_cells);
    struct cell last = {{"", "", "", "", ""}};
    for (const struct cell *cell = sorted; cell < sorted + count; cell++) {
        if (find_difference(&last, cell) <= TYPE && rank_cell(cell) != RANK_COUNT)
            write_cell(out, &last, &(struct cell){{cell->texts[SCENE], cell->texts[TYPE], "-", "varies", "count"}});
        write_cell(out, &last, cell);
    }
    free(sorted);
}

int tc_map_write(const char *path, const char *protocol, uint32_t n, const json_t *cells, struct tc_error *err)
{
    char dir[PATH_BYTES_MAX];
    const char *name;
    int rc = split_path(path, dir, &name, err);
    if (rc < 0)
        return rc;
    TC_AUTO(tc_buf) file = {0};
    const bool is_provisional = tc_json_true(json_array_get(cells, 0), "provisional");
    tc_buf_format(&file, "%s%s" MAGIC "\t%d\t", preamble, is_provisional ? PROVISIONAL "\n" : "",
                  tc_format_number(TC_FORMAT_REACTIONS));
    add_escaped(&file, protocol, false);
    tc_buf_format(&file, "\t%u", n);
    write_cells(&file, cells);
    tc_buf_add(&file, "\nend\n");

    struct tc_error why = {0};
    struct reader reader = {.path = path, .protocol = protocol, .n = n, .err = &why};
    if (file.failed || file.len > TC_MAP_BYTES_MAX)
        rc = tc_error_set(err, TC_EMEMORY, "%s: the map does not fit into %zu bytes", path, TC_MAP_BYTES_MAX);
    else if (parse_map(&reader, &file) < 0)
        rc = tc_error_set(err, TC_EINTERNAL, "the new map was not written, because it would be refused: %s", why.text);
    else
        rc = tc_out_replace(dir, name, &file, err);
    json_decref(reader.cells);
    return rc;
}
