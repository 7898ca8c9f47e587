/* The tokens of Rust source. */
#ifndef TC_LAYOUT_TOKENS_H
#define TC_LAYOUT_TOKENS_H

#include "proxy/base/types.h"

enum tc_token_kind {
    TC_TOKEN_END = 0,
    TC_TOKEN_NAME,
    TC_TOKEN_NUMBER,
    TC_TOKEN_LITERAL, /* a string or a character */
    TC_TOKEN_LIFETIME,
    TC_TOKEN_SIGN /* one character; also "->", "=>" and "::" */
};

struct tc_tokens {
    const uint8_t *_at, *_end;
    unsigned _line;
    /* the current token */
    enum tc_token_kind kind;
    struct tc_slice text;
    unsigned line;  /* from 1 */
    bool is_quoted; /* set by the caller: the text stands in a string */
};

/* At the first token of `text`, which is borrowed. */
struct tc_tokens tc_tokens_over(struct tc_slice text);

/* Goes to the next one; comments are skipped. At the end it stays there. */
void tc_tokens_next(struct tc_tokens *tokens);

/* Whether the current token is this name or sign. */
bool tc_tokens_is(const struct tc_tokens *tokens, const char *text);

/* Whether it is one of these, which have spaces between them. */
bool tc_tokens_is_in(const struct tc_tokens *tokens, const char *words);

/* Goes to the next token if the current one is this. */
bool tc_tokens_take(struct tc_tokens *tokens, const char *text);

/* Goes behind a::b::c, and returns its last name; of kind TC_TOKEN_END if there is none. */
struct tc_tokens tc_tokens_take_path(struct tc_tokens *tokens);

/* Goes to the first of `ends` (characters) that stands in no brackets, or to a bracket that closes more than was
 * opened.
 * `<` and `>` are brackets in a type. Returns the text of the tokens that were passed. */
struct tc_slice tc_tokens_skip_to(struct tc_tokens *tokens, const char *ends, bool is_type);

/* Its value, in decimal, hexadecimal, octal or binary, with `_` and a suffix like u32. False: no number, or above 32
 * bits.
 */
bool tc_tokens_number(const struct tc_tokens *tokens, uint32_t *value);

#endif
