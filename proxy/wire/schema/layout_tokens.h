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
    unsigned line; /* from 1 */
};

/* At the first token of `text`, which is borrowed. */
struct tc_tokens tc_tokens_over(struct tc_slice text);

/* Goes to the next one; comments are skipped. At the end it stays there. */
void tc_tokens_next(struct tc_tokens *tokens);

/* Whether the current token is this name or sign. */
bool tc_tokens_is(const struct tc_tokens *tokens, const char *text);

/* Its value, in decimal, hexadecimal, octal or binary, with `_` and a suffix like u32. False: no number, or above 32
 * bits.
 */
bool tc_tokens_number(const struct tc_tokens *tokens, uint32_t *value);

#endif
