/* The words of .proto files. Blanks and comments are left out. */
#ifndef TC_PROTO_TOKEN_H
#define TC_PROTO_TOKEN_H

#include "proxy/base/arena.h"
#include "proxy/base/error.h"

enum tc_proto_word {
    TC_PROTO_END = 0, /* of the file */
    TC_PROTO_NAME,    /* also keywords, which are no special words */
    TC_PROTO_NUMBER,
    TC_PROTO_STRING, /* with its quotes */
    TC_PROTO_SYMBOL  /* one character */
};

/* The word at which a reader stands. */
struct tc_proto_token {
    enum tc_proto_word word;
    struct tc_slice text;
    unsigned line;
};

/* The first error stays: after it, the reader is at the end of the file, and all functions do nothing. */
struct tc_proto_words {
    const char *file; /* its name, for errors */
    const uint8_t *_at, *_end;
    unsigned _line;
    struct tc_proto_token now;
    int rc;
    struct tc_error *err;
};

/* Stands at the first word of `text`. */
void tc_proto_begin(struct tc_proto_words *words, const char *file, struct tc_slice text, struct tc_error *err);
void tc_proto_next(struct tc_proto_words *words);

/* Whether the reader stands at this name or symbol. */
bool tc_proto_is(const struct tc_proto_words *words, const char *text);

/* Steps over the symbol, which must be there; over the word if it is. `what` is for the error. */
void tc_proto_take(struct tc_proto_words *words, const char *symbol, const char *what);
bool tc_proto_take_if(struct tc_proto_words *words, const char *word);

/* Whether `next` follows the word at which the reader stands. */
bool tc_proto_is_before(const struct tc_proto_words *words, const char *next);

/* A whole number from `min` to `max`, decimal, hexadecimal or octal. */
int64_t tc_proto_take_number(struct tc_proto_words *words, int64_t min, int64_t max, const char *what);

/* The rest of a statement: up to its ';', or the '}' that closes it. */
void tc_proto_skip(struct tc_proto_words *words);

/* Ends with an error: TC_EUSAGE "FILE, line N: expected …, found …"; or `code` and "FILE, line N: TEXT". */
void tc_proto_expected(struct tc_proto_words *words, const char *what);
void tc_proto_fail(struct tc_proto_words *words, int code, const char *text);

/* The content of a string, without quotes and escapes, in `arena`, with a NUL behind it. {NULL, 0}: no memory. */
struct tc_slice tc_proto_unquote(struct tc_slice quoted, struct tc_arena *arena);

#endif
