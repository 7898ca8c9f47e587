/* Adds lines to files of the user's: the mark of a fixed finding, and the untested cases of a suite. All other bytes
 * stay as they are. */
#include "findings.h"

#include "lua/host/sandbox/sandbox.h"
#include "proxy/base/files/files.h"
#include "reports/out.h"

#include <stdio.h>
#include <string.h>

/* Writes the source's file with `added` at this offset of the source, and sets `old` to its earlier bytes. The added
 * lines end as the file's own do. */
static int insert_text(const struct tc_source *source, size_t at, const char *added, struct tc_buf *old,
                       struct tc_error *err)
{
    struct tc_buf text = {0};
    if (tc_out_read(*source->path == '/' ? "" : ".", source->path, TC_SOURCE_MAX, old, err) < 0)
        return err->code;
    const char *start = memmem(tc_buf_get(old), old->len, source->text, source->len); /* behind a byte order mark */
    if (!start)
        return tc_error_set(err, TC_EUSAGE, "%s has changed since it was read", source->path);
    at += (size_t)(start - old->data);
    tc_buf_bytes(&text, old->data, at);
    for (const bool has_returns = memmem(old->data, old->len, "\r\n", 2); *added; added++) {
        tc_buf_add(&text, *added == '\n' && has_returns ? "\r" : "");
        tc_buf_bytes(&text, added, 1);
    }
    tc_buf_bytes(&text, old->data + at, old->len - at);
    const int status = text.failed ? tc_error_set(err, TC_EMEMORY, "out of memory")
                                   : tc_files_replace(source->path, text.data, text.len, err);
    tc_buf_free(&text);
    return status;
}

int tc_gate_mark_fixed(const struct tc_finding_file *file, struct tc_error *err)
{
    char line[64];
    TC_AUTO(tc_source) source = {0};
    TC_AUTO(tc_buf) old = {0};
    int status = tc_source_read(file->path, &source, err);
    snprintf(line, sizeof line, "\n  fixed   = \"%s\",", tc_gate_get_today());
    if (status == 0 && (source.len < file->script_at || source.text[file->facts_at - 1] != '{'))
        status = tc_error_set(err, TC_EUSAGE, "%s has changed since it was read", file->path);
    if (status == 0)
        status = insert_text(&source, file->facts_at, line, &old, err);
    return status;
}

/* The token of the last `KEY =` inside a table; NULL: there is none. At least one more token follows the `=`. */
static const struct tc_token *find_key(const struct tc_source *source, const char *key)
{
    const struct tc_token *last = NULL;
    for (size_t i = 1; i + 2 < source->token_count; i++) {
        const struct tc_token *token = &source->tokens[i];
        if (token->len == strlen(key) && memcmp(source->text + token->start, key, token->len) == 0 &&
            token[1].type == '=' && strchr("{,;", token[-1].type))
            last = token;
    }
    return last;
}

/* Whether the suite's file has exactly the lines that it had, and the new ones. */
static bool has_taken(const char *lua_dir, const struct tc_suite *old, const json_t *lines)
{
    static struct tc_suite suite;
    struct tc_error ignored = {0};
    const bool has_all = tc_suite_load(lua_dir, old->path, &suite, &ignored) == 0 &&
                         suite.omission_count == old->omission_count + json_object_size(lines);
    tc_suite_free(&suite);
    return has_all;
}

int tc_gate_add_untested(const char *lua_dir, const struct tc_suite *suite, json_t *lines, struct tc_error *err)
{
    TC_AUTO(tc_source) source = {0};
    TC_AUTO(tc_buf) text = {0}, old = {0};
    const json_t *reason;
    const char *name;
    (void)tc_source_read(suite->path, &source, err); /* a directory has no tokens, and so no place */
    const struct tc_token *table = find_key(&source, "untested"), *scenarios = find_key(&source, "scenarios");
    tc_buf_add(&text, table ? "" : "untested = {");
    json_object_foreach(lines, name, reason)
    {
        tc_buf_add(&text, "\n    [");
        tc_buf_lua(&text, name);
        tc_buf_add(&text, "] = ");
        tc_buf_lua(&text, json_string_value(reason));
        tc_buf_add(&text, ",");
    }
    tc_buf_add(&text, table ? "" : "\n  },\n  ");
    const bool has_place = table ? table[2].type == '{' : scenarios != NULL;
    int status =
        has_place ? insert_text(&source, table ? table[2].start + 1 : scenarios->start, text.data, &old, err) : 0;
    if (status == 0 && !(has_place && has_taken(lua_dir, suite, lines))) {
        if (has_place)
            (void)tc_files_replace(suite->path, old.data, old.len, NULL);
        status = tc_error_set(
            err, TC_EUSAGE, "%s has no plain table for these lines. Write them into `untested` of a suite's file:\n%s",
            suite->path, tc_buf_get(&text));
    }
    return status;
}
