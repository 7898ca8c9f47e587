/* The values of TOML, INI, properties and .env files, by one lenient grammar: the program that owns the file has
 * accepted it. JSON is one value of that grammar. */
#include "fields_walk.h"
#include "proxy/base/characters.h"

#include <stdlib.h>
#include <string.h>

#define ARRAYS_MAX 32 /* names of [[tables]] that are counted */

struct reader {
    struct tc_key_walk *w;
    const uint8_t *at, *end;
    struct array {
        char path[TC_KEY_PATH_SIZE];
        size_t len, count;
    } arrays[ARRAYS_MAX];
    size_t array_count;
};

static bool is_at(const struct reader *r, const char *any)
{
    return r->at < r->end && *r->at && strchr(any, *r->at);
}

static bool take(struct reader *r, const char *word)
{
    const size_t len = strlen(word);
    if ((size_t)(r->end - r->at) < len || memcmp(r->at, word, len) != 0)
        return false;
    r->at += len;
    return true;
}

static void skip_any(struct reader *r, const char *any)
{
    while (is_at(r, any))
        r->at++;
}

/* The text up to one of these characters, without blanks at its end. */
static struct tc_slice take_until(struct reader *r, const char *any)
{
    struct tc_slice text = {r->at, 0};
    for (; r->at < r->end && !is_at(r, any); r->at++)
        text.len = *r->at > ' ' ? (size_t)(r->at + 1 - text.data) : text.len;
    return text;
}

/* Blanks, line ends and comments. */
static void skip_space(struct reader *r)
{
    for (skip_any(r, " \t\r\n"); is_at(r, "#;!"); skip_any(r, " \t\r\n"))
        (void)take_until(r, "\n");
}

/* ---- texts, which are decoded into the scratch buffer; no escape is shorter than what it stands for ---- */

/* The four digits behind \u, as UTF-8. */
static uint8_t *put_unit(struct reader *r, uint8_t *out)
{
    char digits[5] = "";
    memcpy(digits, r->at, 4);
    r->at += 4;
    return tc_utf8_put(out, strtoul(digits, NULL, 16) & 0xffff);
}

/* Copies one character or escape. A backslash at the end of a line joins the next one. */
static uint8_t *put_character(struct reader *r, bool has_escapes, uint8_t *out)
{
    static const char letters[] = "bfnrt\"'\\/=:$# ", meant[] = "\b\f\n\r\t\"'\\/=:$# ";
    if (!has_escapes || !take(r, "\\"))
        *out++ = *r->at++;
    else if (is_at(r, "\r\n"))
        skip_any(r, " \t\r\n");
    else if (r->end - r->at > 4 && take(r, "u"))
        out = put_unit(r, out);
    else
        *out++ = is_at(r, letters) ? (uint8_t)meant[strchr(letters, *r->at++) - letters] : '\\';
    return out;
}

/* TOML allows blanks between such a backslash and the end of its line. */
static bool take_line_join(struct reader *r)
{
    const uint8_t *before = r->at;
    if (take(r, "\\"))
        skip_any(r, " \t");
    if (r->at > before && is_at(r, "\r\n"))
        skip_any(r, " \t\r\n");
    else
        r->at = before;
    return r->at > before;
}

/* False, here and below: the grammar does not fit. */
static bool take_quoted(struct reader *r, struct tc_slice *text)
{
    const char *quotes = *r->at == '"' ? "\"\"\"" : "'''";
    uint8_t *out = r->w->scratch;
    if (take(r, quotes)) {
        (void)take(r, is_at(r, "\r") ? "\r\n" : "\n");
    } else {
        quotes += 2;
        r->at++;
    }
    while (!take(r, quotes)) {
        if (r->at == r->end)
            return false;
        if (*quotes != '"' || !take_line_join(r))
            out = put_character(r, *quotes == '"', out);
    }
    *text = (struct tc_slice){r->w->scratch, (size_t)(out - r->w->scratch)};
    return true;
}

/* The rest of a line, up to a comment that follows a blank. */
static struct tc_slice take_unquoted(struct reader *r)
{
    uint8_t *text = r->w->scratch, *out = text;
    while (r->at < r->end && *r->at != '\n' && !(is_at(r, "#;") && r->at[-1] <= ' '))
        out = put_character(r, true, out);
    while (out > text && out[-1] <= ' ')
        out--;
    return (struct tc_slice){text, (size_t)(out - text)};
}

/* ---- names ---- */

static struct array *find_array(struct reader *r)
{
    for (size_t i = 0; i < r->array_count && i < ARRAYS_MAX; i++)
        if (r->arrays[i].len == r->w->path_len && memcmp(r->arrays[i].path, r->w->path, r->w->path_len) == 0)
            return &r->arrays[i];
    return NULL;
}

/* Appends a.b."c" to the path. On the way, the name of [[tables]] stands for the last of them. */
static bool enter_name(struct reader *r, const char *ends)
{
    for (;;) {
        struct tc_slice name;
        skip_any(r, " \t");
        if (!is_at(r, "\"'"))
            name = take_until(r, ends);
        else if (!take_quoted(r, &name))
            return false;
        tc_key_walk_name(r->w, name);
        skip_any(r, " \t");
        if (!take(r, "."))
            return true;
        const struct array *array = find_array(r);
        if (array)
            tc_key_walk_place(r->w, array->count - 1);
    }
}

/* Behind the first bracket of [section] or [[tables]]. */
static void enter_section(struct reader *r)
{
    struct tc_key_walk *w = r->w;
    const bool is_array = take(r, "[");
    w->path_len = 0;
    if (!enter_name(r, ".]\n") || !is_array || w->path_len >= sizeof w->path)
        return;
    struct array *array = find_array(r);
    if (!array) {
        array = &r->arrays[r->array_count < ARRAYS_MAX ? r->array_count++ : ARRAYS_MAX - 1];
        *array = (struct array){.len = w->path_len};
        memcpy(array->path, w->path, w->path_len);
    }
    tc_key_walk_place(w, array->count++);
}

/* ---- values ---- */

static void visit_value(struct reader *r, const uint8_t *begin, struct tc_slice value)
{
    r->w->written = (struct tc_slice){begin, (size_t)(r->at - begin)};
    tc_key_walk_visit(r->w, value);
}

static bool walk_value(struct reader *r, struct tc_slice *word);

/* The rest of a list or table. Sets `bytes` if it is a list of them. */
static bool walk_parts(struct reader *r, bool is_list, struct tc_slice *bytes)
{
    const char *close = is_list ? "]" : "}";
    const size_t outer = r->w->path_len;
    bool is_bytes = is_list;
    size_t count = 0;
    for (skip_space(r); !take(r, close); skip_space(r), count++) {
        struct tc_slice word = {NULL, 0};
        if (is_list)
            tc_key_walk_place(r->w, count);
        else if (!enter_name(r, ".=:,}\n"))
            return false;
        skip_space(r);
        if (!(is_list || take(r, ":") || take(r, "=")) || !walk_value(r, &word))
            return false;
        r->w->path_len = outer;
        is_bytes = is_bytes && tc_key_walk_byte(r->w, count, word);
        skip_space(r);
        if (!take(r, ",") && !is_at(r, close))
            return false;
    }
    if (is_bytes && count > 0)
        *bytes = (struct tc_slice){r->w->listed, count};
    return true;
}

/* Sets `word` if the value has neither quotes nor brackets. */
static bool walk_value(struct reader *r, struct tc_slice *word)
{
    struct tc_slice value = {NULL, 0};
    bool is_read;
    skip_space(r);
    const uint8_t *begin = r->at;
    if (is_at(r, "[{")) {
        is_read = ++r->w->depth <= TC_KEY_DEPTH_MAX && walk_parts(r, *r->at++ == '[', &value);
        r->w->depth--;
    } else if (is_at(r, "\"'")) {
        is_read = take_quoted(r, &value);
    } else {
        value = *word = take_until(r, ",]}#\"\n");
        is_read = value.len > 0;
    }
    if (is_read)
        visit_value(r, begin, value);
    return is_read;
}

size_t tc_key_walk_json(struct tc_key_walk *w, struct tc_slice text)
{
    struct reader r = {.w = w, .at = text.data, .end = text.data + text.len};
    size_t line = 1;
    skip_space(&r);
    if (is_at(&r, "[{") && walk_value(&r, &(struct tc_slice){0}) && r.at == r.end)
        return 0;
    for (const uint8_t *at = text.data; at < r.at; at++)
        line += *at == '\n';
    return line;
}

static void walk_entry(struct reader *r)
{
    (void)take(r, "export ");
    if (!enter_name(r, ".=:\n") || !(take(r, "=") || take(r, ":")))
        return;
    skip_any(r, " \t");
    const uint8_t *begin = r->at;
    if (is_at(r, "\"'[{"))
        (void)walk_value(r, &(struct tc_slice){0});
    else
        visit_value(r, begin, take_unquoted(r));
}

void tc_key_walk_lines(struct tc_key_walk *w, struct tc_slice text)
{
    struct reader r = {.w = w, .at = text.data, .end = text.data + text.len};
    for (skip_space(&r); r.at < r.end; skip_space(&r)) {
        const size_t section = w->path_len;
        if (take(&r, "[")) {
            enter_section(&r);
        } else {
            walk_entry(&r);
            w->path_len = section;
        }
        (void)take_until(&r, "\n");
    }
}
