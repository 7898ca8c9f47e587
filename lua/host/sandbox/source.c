/* Reads a script file and scans it into words once. The words give errors their lines (a Lua table does not record
 * where its keys were written) and show what the script uses before it runs. */
#include "sandbox.h"

#include "proxy/base/array.h"
#include "proxy/base/clean.h"
#include "proxy/base/files/files.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Takes the last two parts of the path, which identify the file and are short enough that Lua does not cut them. */
static void set_chunk(struct tc_source *source)
{
    const char *from = source->path;
    int slashes = 0;
    for (const char *p = source->path + strlen(source->path); p > source->path; p--) {
        if (p[-1] == '/' && ++slashes == 2) {
            from = p;
            break;
        }
    }
    snprintf(source->chunk, sizeof source->chunk, "%s", from);
}

struct scanner {
    struct tc_source *source;
    size_t at;
    uint32_t line;
    size_t capacity;
};

static int peek_char(const struct scanner *s, size_t ahead)
{
    size_t at = s->at + ahead;
    return at < s->source->len ? (unsigned char)s->source->text[at] : 0;
}

static bool add_token(struct scanner *s, char type, size_t start, uint32_t line)
{
    struct tc_source *source = s->source;
    if (!TC_RESERVE(source->tokens, s->capacity, source->token_count + 1))
        return false;
    source->tokens[source->token_count++] =
        (struct tc_token){.start = (uint32_t)start, .len = (uint32_t)(s->at - start), .line = line, .type = type};
    return true;
}

/* At `[`, `[=`, …: the number of `=` signs plus one if a long bracket opens here, else 0. */
static size_t long_bracket(const struct scanner *s)
{
    size_t level = 0;
    while (peek_char(s, 1 + level) == '=')
        level++;
    return peek_char(s, 1 + level) == '[' ? level + 1 : 0;
}

static void skip_long(struct scanner *s, size_t level_plus_one)
{
    s->at += level_plus_one + 1;
    while (s->at < s->source->len) {
        if (peek_char(s, 0) == '\n')
            s->line++;
        if (peek_char(s, 0) == ']') {
            size_t level = 0;
            while (peek_char(s, 1 + level) == '=')
                level++;
            if (level + 1 == level_plus_one && peek_char(s, 1 + level) == ']') {
                s->at += level + 2;
                return;
            }
        }
        s->at++;
    }
}

static void skip_comment(struct scanner *s)
{
    s->at += 2;
    size_t level = peek_char(s, 0) == '[' ? long_bracket(s) : 0;
    if (level) {
        skip_long(s, level);
        return;
    }
    while (s->at < s->source->len && peek_char(s, 0) != '\n')
        s->at++;
}

/* A backslash and the escaped text: a line end (also that of Windows) or, after z, all following blanks and line
 * ends. */
static void skip_escape(struct scanner *s)
{
    const int escaped = peek_char(s, 1);
    s->at += 2;
    s->line += escaped == '\n';
    if (escaped == '\r' && peek_char(s, 0) == '\n') {
        s->line++;
        s->at++;
    }
    while (escaped == 'z' && s->at < s->source->len && isspace(peek_char(s, 0))) {
        s->line += peek_char(s, 0) == '\n';
        s->at++;
    }
}

static void skip_quoted(struct scanner *s)
{
    int quote = peek_char(s, 0);
    s->at++;
    while (s->at < s->source->len && peek_char(s, 0) != quote && peek_char(s, 0) != '\n') {
        if (peek_char(s, 0) == '\\')
            skip_escape(s);
        else
            s->at++;
    }
    s->at++;
    if (s->at > s->source->len)
        s->at = s->source->len;
}

/* Scans one word at the present position; false if out of memory. */
static bool scan_one(struct scanner *s)
{
    size_t start = s->at;
    uint32_t line = s->line;
    int c = peek_char(s, 0);
    if (c == '"' || c == '\'') {
        skip_quoted(s);
        return add_token(s, 's', start, line);
    }
    if (c == '[' && long_bracket(s)) {
        skip_long(s, long_bracket(s));
        return add_token(s, 's', start, line);
    }
    if (isalpha(c) || c == '_') {
        while (isalnum(peek_char(s, 0)) || peek_char(s, 0) == '_')
            s->at++;
        return add_token(s, 'n', start, line);
    }
    if (isdigit(c)) {
        while (isalnum(peek_char(s, 0)) || peek_char(s, 0) == '.')
            s->at++;
        return add_token(s, 'd', start, line);
    }
    s->at++;
    return add_token(s, (char)c, start, line);
}

int tc_source_scan(struct tc_source *source, struct tc_error *err)
{
    struct scanner s = {.source = source, .line = 1};
    set_chunk(source);
    if (source->len && source->text[0] == '\x1b')
        return tc_error_set(err, TC_ESCRIPT, "%s: bytecode is not loaded; give the source text", source->path);
    if (peek_char(&s, 0) == '#')
        while (s.at < source->len && peek_char(&s, 0) != '\n')
            s.at++;
    while (s.at < source->len) {
        int c = peek_char(&s, 0);
        if (c == '\n') {
            s.line++;
            s.at++;
        } else if (isspace(c)) {
            s.at++;
        } else if (c == '-' && peek_char(&s, 1) == '-') {
            skip_comment(&s);
        } else if (c == '^') {
            return tc_error_set(
                err, TC_ESCRIPT,
                "%s:%u: the operator ^ is not available (its last bits differ between processors); write "
                "x*x, or 1 << n for a power of two",
                source->chunk, s.line);
        } else if (c >= 0x80) {
            return tc_error_set(err, TC_ESCRIPT,
                                "%s:%u: expected Lua, found a character outside of quotes that is not ASCII; blanks "
                                "and quotation marks copied from a page may be such: type them again",
                                source->chunk, s.line);
        } else if (!scan_one(&s)) {
            return tc_error_set(err, TC_EMEMORY, "%s: out of memory", source->path);
        }
    }
    return 0;
}

static int read_text(struct tc_source *source, struct tc_error *err)
{
    int rc = tc_files_load(source->path, TC_SOURCE_MAX, &source->text, &source->len, err);
    if (rc < 0)
        return rc;
    struct tc_slice clean = {(const uint8_t *)source->text, source->len};
    rc = tc_clean(source->path, &clean, err);
    memmove(source->text, clean.data, clean.len);
    source->len = clean.len;
    return rc;
}

static bool is_yaml(const char *path)
{
    const char *ending = strrchr(path, '.');
    return ending && (strcasecmp(ending, ".yml") == 0 || strcasecmp(ending, ".yaml") == 0);
}

/* A Compose file stands for the cluster file that only names it, so it is accepted wherever a cluster file is. */
static int name_compose_file(struct tc_source *source, struct tc_error *err)
{
    const size_t size = 4 * sizeof source->path + 64;
    source->text = malloc(size);
    if (!source->text)
        return tc_error_set(err, TC_EMEMORY, "%s: out of memory", source->path);
    source->len = (size_t)snprintf(source->text, size, "return cluster { compose = '");
    for (const char *at = basename(source->path); *at; at++)
        source->len += (size_t)snprintf(source->text + source->len, size - source->len, "\\x%02x", (unsigned char)*at);
    source->len += (size_t)snprintf(source->text + source->len, size - source->len, "' }");
    return 0;
}

int tc_source_read(const char *path, struct tc_source *source, struct tc_error *err)
{
    *source = (struct tc_source){0};
    if ((size_t)snprintf(source->path, sizeof source->path, "%s", path) >= sizeof source->path)
        return tc_error_set(err, TC_EUSAGE, "%.100s…: path longer than %zu bytes", path, sizeof source->path - 1);
    const bool is_compose = is_yaml(path) && access(path, R_OK) == 0;
    const int rc = is_compose ? name_compose_file(source, err) : read_text(source, err);
    return rc ? rc : tc_source_scan(source, err);
}

void tc_source_free(struct tc_source *source)
{
    free(source->text);
    free(source->tokens);
    *source = (struct tc_source){0};
}

static bool is_token(const struct tc_source *source, const struct tc_token *token, const char *name, size_t len)
{
    return token->type == 'n' && token->len == len && memcmp(source->text + token->start, name, len) == 0;
}

bool tc_source_uses(const struct tc_source *source, const char *name)
{
    for (size_t i = 0; i < source->token_count; i++)
        if (is_token(source, &source->tokens[i], name, strlen(name)))
            return true;
    return false;
}

bool tc_source_calls(const struct tc_source *source, const char *name)
{
    for (size_t i = 1; i < source->token_count; i++)
        if (source->tokens[i - 1].type == ':' && is_token(source, &source->tokens[i], name, strlen(name)))
            return true;
    return false;
}

bool tc_source_calls_on(const struct tc_source *source, const char *object, const char *name)
{
    for (size_t i = 2; i < source->token_count; i++)
        if (is_token(source, &source->tokens[i - 2], object, strlen(object)) && source->tokens[i - 1].type == ':' &&
            is_token(source, &source->tokens[i], name, strlen(name)))
            return true;
    return false;
}

/* The index of the '=' of `name =` or `["name"] =` that begins at token i; 0 if there is none. */
static size_t match_key(const struct tc_source *source, size_t i, const char *name, size_t len)
{
    const struct tc_token *token = &source->tokens[i];
    if (is_token(source, token, name, len))
        return i + 1 < source->token_count && source->tokens[i + 1].type == '=' ? i + 1 : 0;
    if (token->type != 's' || token->len != len + 2 || memcmp(source->text + token->start + 1, name, len) != 0)
        return 0;
    return i + 2 < source->token_count && source->tokens[i + 1].type == ']' && source->tokens[i + 2].type == '=' ? i + 2
                                                                                                                 : 0;
}

/* Index of the token behind the `nth` "name =" at or after `from`; 0 if there is none. */
static size_t find_key(const struct tc_source *source, size_t from, const char *name, size_t len, unsigned long nth,
                       uint32_t line)
{
    for (size_t i = from; i + 1 < source->token_count; i++) {
        const size_t found = source->tokens[i].line >= line ? match_key(source, i, name, len) : 0;
        if (found && --nth == 0)
            return found;
    }
    return 0;
}

bool tc_source_has_key(const struct tc_source *source, const char *name)
{
    return find_key(source, 0, name, strlen(name), 1, 0) != 0;
}

uint32_t tc_source_line(const struct tc_source *source, const char *path, uint32_t line)
{
    size_t from = 0;
    for (const char *part = path; *part;) {
        size_t len = strcspn(part, ".#");
        const char *end = part + len;
        unsigned long nth = 1;
        if (*end == '#') {
            char *behind;
            nth = strtoul(end + 1, &behind, 10);
            end = behind;
        }
        size_t found = find_key(source, from, part, len, nth ? nth : 1, line);
        if (found) {
            from = found;
            line = source->tokens[found].line;
        }
        part = end + strcspn(end, ".");
        if (*part == '.')
            part++;
    }
    return line ? line : 1;
}

uint32_t tc_source_text_line(const struct tc_source *source, const char *text, uint32_t nth, uint32_t line)
{
    const size_t len = strlen(text);
    for (size_t i = 0; i < source->token_count; i++) {
        const struct tc_token *token = &source->tokens[i];
        if (token->type == 's' && token->line >= line && token->len == len + 2 &&
            memcmp(source->text + token->start + 1, text, len) == 0 && --nth == 0)
            return token->line;
    }
    return line;
}
