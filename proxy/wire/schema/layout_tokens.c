#include "layout_tokens.h"
#include "proxy/base/characters.h"

#include <string.h>

static bool is_letter(uint8_t c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || c >= 0x80;
}

/* The character `ahead` of the current one; 0 past the end. */
static uint8_t peek(const struct tc_tokens *t, size_t ahead)
{
    return (size_t)(t->_end - t->_at) > ahead ? t->_at[ahead] : 0;
}

static void step(struct tc_tokens *t)
{
    if (t->_at == t->_end)
        return;
    t->_line += *t->_at == '\n';
    t->_at++;
}

static void step_over(struct tc_tokens *t, size_t count)
{
    while (count-- > 0)
        step(t);
}

/* Comments of the second kind may contain others. */
static bool skip_comment(struct tc_tokens *t)
{
    size_t depth = 0;
    if (peek(t, 0) != '/' || (peek(t, 1) != '/' && peek(t, 1) != '*'))
        return false;
    if (peek(t, 1) == '/') {
        while (t->_at < t->_end && *t->_at != '\n')
            t->_at++;
        return true;
    }
    do {
        const bool opens = peek(t, 0) == '/' && peek(t, 1) == '*', closes = peek(t, 0) == '*' && peek(t, 1) == '/';
        depth += opens;
        depth -= closes;
        step_over(t, opens || closes ? 2 : 1);
    } while (depth > 0 && t->_at < t->_end);
    return true;
}

/* After the opening quote, to behind the closing one. */
static void skip_quoted(struct tc_tokens *t, uint8_t quote)
{
    while (t->_at < t->_end && *t->_at != quote)
        step_over(t, *t->_at == '\\' ? 2 : 1);
    step(t);
}

/* r"…" and r#"…"#, at the r. */
static bool skip_raw(struct tc_tokens *t)
{
    size_t marks = 0, closing;
    while (peek(t, 1 + marks) == '#')
        marks++;
    if (peek(t, 0) != 'r' || peek(t, 1 + marks) != '"')
        return false;
    step_over(t, 2 + marks);
    do {
        while (t->_at < t->_end && *t->_at != '"')
            step(t);
        step(t);
        for (closing = 0; closing < marks && peek(t, closing) == '#';)
            closing++;
    } while (closing < marks && t->_at < t->_end);
    step_over(t, marks);
    return true;
}

/* 'a' is a character, 'a a lifetime. */
static enum tc_token_kind skip_tick(struct tc_tokens *t)
{
    step(t);
    size_t len = 1;
    while (peek(t, len) >= 0x80 && peek(t, len) < 0xc0)
        len++;
    if (peek(t, 0) == '\\' || peek(t, len) == '\'') {
        skip_quoted(t, '\'');
        return TC_TOKEN_LITERAL;
    }
    while (is_letter(peek(t, 0)) || tc_is_digit(peek(t, 0)))
        step(t);
    return TC_TOKEN_LIFETIME;
}

static enum tc_token_kind skip_word(struct tc_tokens *t)
{
    const bool bytes = peek(t, 0) == 'b' && (peek(t, 1) == '"' || peek(t, 1) == '\'' || peek(t, 1) == 'r');
    if (bytes && peek(t, 1) != 'r') {
        const uint8_t quote = peek(t, 1);
        step_over(t, 2);
        skip_quoted(t, quote);
        return TC_TOKEN_LITERAL;
    }
    struct tc_tokens raw = *t;
    step_over(&raw, bytes);
    if (skip_raw(&raw)) {
        *t = raw;
        return TC_TOKEN_LITERAL;
    }
    if (peek(t, 0) == 'r' && peek(t, 1) == '#') { /* r#type is the name `type` */
        step_over(t, 2);
        t->text.data = t->_at;
    }
    while (is_letter(peek(t, 0)) || tc_is_digit(peek(t, 0)))
        step(t);
    return TC_TOKEN_NAME;
}

static enum tc_token_kind skip_token(struct tc_tokens *t)
{
    const uint8_t c = peek(t, 0), next = peek(t, 1);
    if (is_letter(c))
        return skip_word(t);
    if (tc_is_digit(c)) {
        while (is_letter(peek(t, 0)) || tc_is_digit(peek(t, 0)))
            step(t);
        return TC_TOKEN_NUMBER;
    }
    if (c == '\'')
        return skip_tick(t);
    if (c == '"') {
        step(t);
        skip_quoted(t, '"');
        return TC_TOKEN_LITERAL;
    }
    step_over(t, (c == ':' && next == ':') || ((c == '-' || c == '=') && next == '>') ? 2 : 1);
    return TC_TOKEN_SIGN;
}

void tc_tokens_next(struct tc_tokens *t)
{
    while (t->_at < t->_end && (*t->_at <= ' ' || skip_comment(t)))
        if (t->_at < t->_end && *t->_at <= ' ')
            step(t);
    t->line = t->_line;
    t->text = (struct tc_slice){t->_at, 0};
    t->kind = t->_at == t->_end ? TC_TOKEN_END : skip_token(t);
    t->text.len = (size_t)(t->_at - t->text.data);
}

struct tc_tokens tc_tokens_over(struct tc_slice text)
{
    static const uint8_t nothing[1] = {0};
    const uint8_t *data = text.len > 0 ? text.data : nothing;
    struct tc_tokens tokens = {._at = data, ._end = data + text.len, ._line = 1};
    tc_tokens_next(&tokens);
    return tokens;
}

bool tc_tokens_is(const struct tc_tokens *t, const char *text)
{
    return *text && (t->kind == TC_TOKEN_NAME || t->kind == TC_TOKEN_SIGN) && strlen(text) == t->text.len &&
           memcmp(text, t->text.data, t->text.len) == 0;
}

bool tc_tokens_is_in(const struct tc_tokens *t, const char *words)
{
    while (*words && (t->kind == TC_TOKEN_NAME || t->kind == TC_TOKEN_SIGN)) {
        const size_t len = strcspn(words, " ");
        if (len == t->text.len && memcmp(words, t->text.data, len) == 0)
            return true;
        words += len + (words[len] == ' ');
    }
    return false;
}

bool tc_tokens_take(struct tc_tokens *t, const char *text)
{
    if (!tc_tokens_is(t, text))
        return false;
    tc_tokens_next(t);
    return true;
}

struct tc_tokens tc_tokens_take_path(struct tc_tokens *t)
{
    struct tc_tokens last = {0};
    (void)tc_tokens_take(t, "::");
    while (t->kind == TC_TOKEN_NAME) {
        last = *t;
        tc_tokens_next(t);
        if (!tc_tokens_take(t, "::"))
            break;
    }
    return last;
}

struct tc_slice tc_tokens_skip_to(struct tc_tokens *t, const char *ends, bool is_type)
{
    struct tc_slice passed = {t->text.data, 0};
    size_t depth = 0, angles = 0; /* inside other brackets, < and > need not be counted, and may be arithmetic */
    for (; t->kind != TC_TOKEN_END; tc_tokens_next(t)) {
        const int c = t->kind == TC_TOKEN_SIGN && t->text.len == 1 ? t->text.data[0] : ' ';
        const bool closes = strchr(")]}", c), counts_angles = is_type && depth == 0;
        if (depth == 0 && (closes || (angles == 0 && (strchr(ends, c) || (is_type && c == '>')))))
            break;
        depth += strchr("([{", c) != NULL;
        depth -= closes;
        angles += counts_angles && c == '<';
        angles -= counts_angles && c == '>';
        passed.len = (size_t)(t->text.data + t->text.len - passed.data);
    }
    return passed;
}

bool tc_tokens_number(const struct tc_tokens *t, uint32_t *value)
{
    const uint8_t *at = t->text.data, *end = at + t->text.len;
    uint64_t base = 10, number = 0;
    if (t->kind != TC_TOKEN_NUMBER)
        return false;
    if (end - at > 2 && *at == '0' && (at[1] == 'x' || at[1] == 'o' || at[1] == 'b')) {
        base = at[1] == 'x' ? 16 : at[1] == 'o' ? 8 : 2;
        at += 2;
    }
    for (; at < end; at++) {
        const uint8_t c = *at, low = c | 0x20;
        const uint64_t digit = tc_is_digit(c) ? c - '0' + 0u : low >= 'a' && low <= 'f' ? low - 'a' + 10u : base;
        if (c == '_')
            continue;
        if (digit >= base)
            break; /* a suffix */
        number = number * base + digit;
        if (number > UINT32_MAX)
            return false;
    }
    *value = (uint32_t)number;
    return true;
}
