/* Words by the language's specification, protobuf.dev/reference/protobuf/proto3-spec ("Lexical Elements"). */
#include "proto_token.h"
#include "proxy/base/characters.h"

#include <stdlib.h>
#include <string.h>

#define FOUND_MAX 64 /* bytes of the file in an error */

static bool is_letter(int c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
}

/* ---- errors ---- */

static void stop(struct tc_proto_words *words, int code)
{
    words->rc = code;
    words->_at = words->_end;
    words->now = (struct tc_proto_token){.line = words->now.line};
}

void tc_proto_fail(struct tc_proto_words *words, int code, const char *text)
{
    if (words->rc == 0)
        stop(words, tc_error_set(words->err, code, "%s, line %u: %s", words->file, words->now.line, text));
}

void tc_proto_expected(struct tc_proto_words *words, const char *what)
{
    const struct tc_proto_token *now = &words->now;
    const char *quote = now->word == TC_PROTO_STRING || now->word == TC_PROTO_END ? "" : "'";
    const char *text = now->word == TC_PROTO_END ? "the end of the file" : (const char *)now->text.data;
    const size_t len = now->word == TC_PROTO_END ? strlen(text) : now->text.len;
    if (words->rc == 0)
        stop(words, tc_error_set(words->err, TC_EUSAGE, "%s, line %u: expected %s, found %s%.*s%s", words->file,
                                 now->line, what, quote, len < FOUND_MAX ? (int)len : FOUND_MAX, text, quote));
}

/* ---- words ---- */

/* False: a comment does not end. */
static bool skip_blanks(struct tc_proto_words *words)
{
    const uint8_t *at = words->_at, *end = words->_end;
    bool is_open = false, is_line = false; /* inside of a comment */
    for (; at < end; at++) {
        const bool has_next = end - at > 1;
        if (*at == '\n') {
            words->_line++;
            is_line = false;
        } else if (is_line) {
            continue;
        } else if (is_open) {
            if (*at == '*' && has_next && at[1] == '/') {
                is_open = false;
                at++;
            }
        } else if (*at == '/' && has_next && (at[1] == '/' || at[1] == '*')) {
            is_line = at[1] == '/';
            is_open = !is_line;
            at++;
        } else if (*at != ' ' && (*at < '\t' || *at > '\r')) {
            break;
        }
    }
    words->_at = at;
    return !is_open;
}

/* Behind the closing quote; NULL if there is none in the line. */
static const uint8_t *find_end_of_string(const uint8_t *at, const uint8_t *end)
{
    const uint8_t quote = *at++;
    for (; at < end && *at != '\n'; at++) {
        if (*at == quote)
            return at + 1;
        if (*at == '\\' && end - at > 1 && at[1] != '\n')
            at++;
    }
    return NULL;
}

/* Numbers are read as protoc reads them: "1e+5" is one word, "1-2" are three. */
static const uint8_t *find_end_of_number(const uint8_t *at, const uint8_t *end)
{
    const bool is_hex = end - at > 1 && at[0] == '0' && (at[1] == 'x' || at[1] == 'X');
    for (at++; at < end; at++) {
        const bool is_exponent = !is_hex && (at[-1] == 'e' || at[-1] == 'E') && (*at == '+' || *at == '-');
        if (!tc_is_digit(*at) && !is_letter(*at) && *at != '.' && !is_exponent)
            break;
    }
    return at;
}

static const uint8_t *find_end_of_name(const uint8_t *at, const uint8_t *end)
{
    while (at < end && (is_letter(*at) || tc_is_digit(*at)))
        at++;
    return at;
}

void tc_proto_next(struct tc_proto_words *words)
{
    if (words->rc != 0)
        return;
    const bool is_whole = skip_blanks(words);
    const uint8_t *start = words->_at, *at = start, *end = words->_end;
    words->now = (struct tc_proto_token){.line = words->_line};
    if (!is_whole) {
        tc_proto_expected(words, "'*/' after a comment");
        return;
    }
    if (at == end)
        return;
    if (is_letter(*at)) {
        words->now.word = TC_PROTO_NAME;
        at = find_end_of_name(at, end);
    } else if (tc_is_digit(*at) || (*at == '.' && end - at > 1 && tc_is_digit(at[1]))) {
        words->now.word = TC_PROTO_NUMBER;
        at = find_end_of_number(at, end);
    } else if (*at == '"' || *at == '\'') {
        words->now.word = TC_PROTO_STRING;
        at = find_end_of_string(at, end);
    } else {
        words->now.word = TC_PROTO_SYMBOL;
        at = *at >= 0x20 && *at < 0x7f ? at + 1 : NULL;
    }
    if (!at) {
        tc_proto_fail(words, TC_EUSAGE,
                      words->now.word == TC_PROTO_STRING
                          ? "expected a quote that ends the string, found the end of the line"
                          : "expected text, found a byte that is none outside of strings and comments");
        return;
    }
    words->now.text = (struct tc_slice){start, (size_t)(at - start)};
    words->_at = at;
}

void tc_proto_begin(struct tc_proto_words *words, const char *file, struct tc_slice text, struct tc_error *err)
{
    const uint8_t *end = text.len > 0 ? text.data + text.len : text.data;
    *words = (struct tc_proto_words){.file = file, ._at = text.data, ._end = end, ._line = 1, .err = err};
    tc_proto_next(words);
}

/* ---- steps ---- */

bool tc_proto_is(const struct tc_proto_words *words, const char *text)
{
    const struct tc_proto_token *now = &words->now;
    return (now->word == TC_PROTO_NAME || now->word == TC_PROTO_SYMBOL) && now->text.len == strlen(text) &&
           memcmp(now->text.data, text, now->text.len) == 0;
}

void tc_proto_take(struct tc_proto_words *words, const char *symbol, const char *what)
{
    if (!tc_proto_take_if(words, symbol))
        tc_proto_expected(words, what);
}

bool tc_proto_take_if(struct tc_proto_words *words, const char *word)
{
    if (!tc_proto_is(words, word))
        return false;
    tc_proto_next(words);
    return true;
}

bool tc_proto_is_before(const struct tc_proto_words *words, const char *next)
{
    struct tc_proto_words ahead = *words;
    ahead.err = NULL;
    tc_proto_next(&ahead);
    return tc_proto_is(&ahead, next);
}

int64_t tc_proto_take_number(struct tc_proto_words *words, int64_t min, int64_t max, const char *what)
{
    const bool is_negative = tc_proto_take_if(words, "-");
    const struct tc_slice text = words->now.text;
    char digits[32] = "", *end = digits;
    int64_t value = 0;
    if (words->now.word == TC_PROTO_NUMBER && text.len < sizeof digits) {
        memcpy(digits, text.data, text.len);
        value = strtoll(digits, &end, 0); /* one that is too large becomes the largest: no caller allows that */
        value = is_negative ? -value : value;
    }
    if (end == digits || *end || value < min || value > max) {
        tc_proto_expected(words, what);
        return 0;
    }
    tc_proto_next(words);
    return value;
}

void tc_proto_skip(struct tc_proto_words *words)
{
    size_t depth = 0; /* of braces and brackets: the value of an option may have some */
    for (bool is_end = false; !is_end && words->rc == 0; tc_proto_next(words)) {
        const bool is_brace = tc_proto_is(words, "}"), closes = is_brace || tc_proto_is(words, "]");
        if (words->now.word == TC_PROTO_END || (closes && depth == 0))
            tc_proto_expected(words, "';' or '{'");
        depth = depth + tc_proto_is(words, "{") + tc_proto_is(words, "[") - closes;
        is_end = depth == 0 && (is_brace || tc_proto_is(words, ";"));
    }
}

/* ---- strings ---- */

/* At most `max` digits of a number to the base 8 or 16. */
static uint32_t read_digits(const uint8_t **at, const uint8_t *end, unsigned base, unsigned max)
{
    uint32_t value = 0;
    for (; *at < end && max > 0; (*at)++, max--) {
        const unsigned digit = (unsigned)tc_hex_digit(**at);
        if (digit >= base)
            break;
        value = value * base + digit;
    }
    return value;
}

/* Writes what the escape at `*at`, behind the backslash, stands for: never more than it takes itself. */
static uint8_t *put_escaped(uint8_t *out, const uint8_t **at, const uint8_t *end)
{
    static const char names[] = "abfnrtv", values[] = "\a\b\f\n\r\t\v";
    const int c = *(*at)++;
    const char *name = strchr(names, c);
    if (c == 'x' || c == 'X')
        *out++ = (uint8_t)read_digits(at, end, 16, 2);
    else if (c == 'u' || c == 'U')
        return tc_utf8_put(out, read_digits(at, end, 16, c == 'u' ? 4 : 8));
    else if (c >= '0' && c <= '7') {
        (*at)--;
        *out++ = (uint8_t)read_digits(at, end, 8, 3);
    } else {
        *out++ = (uint8_t)(c && name ? values[name - names] : c);
    }
    return out;
}

struct tc_slice tc_proto_unquote(struct tc_slice quoted, struct tc_arena *arena)
{
    const uint8_t *at = quoted.data + 1, *end = quoted.data + quoted.len - 1;
    uint8_t *text = tc_arena_alloc(arena, quoted.len), *out = text;
    if (!text)
        return (struct tc_slice){NULL, 0};
    while (at < end) {
        if (*at == '\\' && end - at > 1) {
            at++;
            out = put_escaped(out, &at, end);
        } else {
            *out++ = *at++;
        }
    }
    *out = 0;
    return (struct tc_slice){text, (size_t)(out - text)};
}
