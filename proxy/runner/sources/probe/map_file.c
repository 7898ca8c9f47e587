#include "map_file.h"

#include "proxy/base/clean.h"
#include "proxy/base/formats.h"
#include "proxy/base/order.h"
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

/* ---- reading ---- */

struct reader {
    const char *path, *protocol;
    uint32_t n;
    size_t line;
    bool has_header, has_end, is_provisional;
    json_t *cells;
    json_t *index; /* the same by their keys */
    struct tc_error *err;
};

__attribute__((format(printf, 3, 4))) static int refuse(const struct reader *r, const char *advice, const char *format,
                                                        ...)
{
    TC_AUTO(tc_buf) problem = {0}, safe = {0};
    va_list args;
    va_start(args, format);
    tc_buf_vformat(&problem, format, args);
    va_end(args);
    tc_buf_escape(&safe, TC_ESCAPE_TERMINAL, tc_buf_get(&problem));
    return tc_error_set(r->err, TC_EUSAGE, "%s:%zu: %s. %s", r->path, r->line, tc_buf_get(&safe), advice);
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

/* The key of a cell of this type in the index. Borrowed from `key`, which is empty. */
static const char *write_key(const json_t *cell, const char *field, const char *variant, struct tc_buf *key)
{
    const char *type = tc_json_string(cell, "type");
    tc_buf_format(key, "%s %zu %zu %s%s%s", tc_json_string(cell, "scene"), strlen(type), strlen(field), type, field,
                  variant);
    return tc_buf_get(key);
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
    TC_AUTO(tc_buf) key = {0};
    const json_t *earlier =
        json_object_get(r->index, write_key(shared, tc_json_string(shared, "field"), variant, &key));
    if (earlier)
        return refuse(r, RESTORE, "the variant \"%.60s\" of the field \"%.120s\" already has an answer in line %lld",
                      variant, tc_json_string(shared, "field"), (long long)tc_json_integer(earlier, "line"));
    json_t *cell = json_copy(shared);
    if (json_array_append_new(r->cells, cell) != 0 || json_object_set_new(cell, "variant", json_string(variant)) != 0 ||
        json_object_set(r->index, tc_buf_get(&key), cell) != 0)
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
    TC_JSON_EACH (cell, r->cells) {
        TC_AUTO(tc_buf) key = {0};
        r->line = (size_t)tc_json_integer(cell, "line");
        if (!tc_json_has(r->index, write_key(cell, "-", "count", &key)))
            return refuse(r, RESTORE, "the type \"%.80s\" has no line with its count in its scene",
                          tc_json_string(cell, "type"));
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
    *cells = NULL;
    if (strlen(path) >= PATH_BYTES_MAX)
        return tc_error_set(err, TC_EUSAGE, "the path of the map is longer than %d bytes", PATH_BYTES_MAX - 1);
    int rc = tc_buf_load(&file, path, TC_MAP_BYTES_MAX, &why);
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

json_t *tc_map_sort_members(json_t *object)
{
    const char **keys = calloc(json_object_size(object) + 1, sizeof *keys);
    size_t count = 0;
    if (!keys)
        return NULL;
    TC_JSON_KEYS (key, object)
        keys[count++] = key;
    qsort((void *)keys, count, sizeof *keys, tc_compare_texts);
    json_t *values = json_array();
    for (size_t i = 0; i < count; i++)
        json_array_append(values, json_object_get(object, keys[i]));
    free((void *)keys);
    return values;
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

/* Adds the line that has only this cell, under a key that sorts it. Within a type, the count comes first, then its
 * other own cells, and then its fields. A count of `varies` stands in for one that is missing. */
static void add_line(json_t *lines, const json_t *cell)
{
    TC_AUTO(tc_buf) key = {0}, type = {0}, rest = {0};
    const bool is_of_type = tc_json_is(cell, "field", "-");
    for (int i = SCENE; i < COLUMNS; i++) {
        add_escaped(i <= TYPE ? &type : &rest, tc_json_string(cell, column_names[i]), i == VARIANT);
        tc_buf_add(i <= TYPE ? &type : &rest, i < VARIANT ? "\t" : "");
    }
    tc_buf_format(&key, "%d%s", find_word(scenes, tc_json_string(cell, "scene")), tc_buf_get(&type));
    if (!json_object_get(lines, tc_buf_get(&key)))
        json_object_set_new(lines, tc_buf_get(&key), json_sprintf("%s-\tvaries\tcount", tc_buf_get(&type)));
    if (!is_of_type || !tc_json_is(cell, "variant", "count"))
        tc_buf_format(&key, "%d%s", !is_of_type, tc_buf_get(&rest));
    json_object_set_new(lines, tc_buf_get(&key), json_sprintf("%s%s", tc_buf_get(&type), tc_buf_get(&rest)));
}

/* Cells that differ only in their variants share a line. */
static void write_cells(struct tc_buf *out, const json_t *cells)
{
    json_auto_t *lines = json_object();
    TC_JSON_EACH (cell, cells)
        if (*tc_json_string(cell, "answer"))
            add_line(lines, cell);
    json_auto_t *sorted = tc_map_sort_members(lines);
    const char *last = "";
    out->failed |= !lines || !sorted;
    TC_JSON_EACH (text, sorted) {
        const char *line = json_string_value(text);
        const size_t shared = (size_t)(strrchr(line, '\t') + 1 - line);
        const bool is_continued = strncmp(line, last, shared) == 0;
        tc_buf_format(out, is_continued ? " %s" : "\n%s", is_continued ? line + shared : line);
        last = line;
    }
}

int tc_map_write(const char *path, const char *protocol, uint32_t n, const json_t *cells, struct tc_error *err)
{
    int rc;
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
        rc = tc_files_replace(path, file.data, file.len, err);
    json_decref(reader.cells);
    return rc;
}
