/* Bytes that grow while a message is encoded, and are copied into an arena at the end. The first error stays, and
 * nothing is written after it: write everything, then check once. */
#ifndef TC_OUTPUT_H
#define TC_OUTPUT_H

#include "proxy/base/arena.h"
#include "proxy/base/error.h"
#include "proxy/base/types.h"

/* Begin with {.arena = …}, and always end with tc_output_finish. */
struct tc_output {
    struct tc_arena *arena;
    uint8_t *data;
    size_t len, size; /* bytes written; bytes that there is room for */
    int rc;           /* TC_ELIMIT: no memory, or more than TC_LARGE_FRAME_MAX bytes were written */
};

/* Appends; false after an error. */
bool tc_output_put(struct tc_output *out, const void *data, size_t len);

/* Appends a string without its NUL. */
void tc_output_word(struct tc_output *out, const char *word);

/* Remembers an error unless there is one; returns false. */
bool tc_output_fail(struct tc_output *out, int rc);

/* Frees the buffer. Returns the error, TC_ELIMIT if the arena is full, or 0 and the bytes. */
int tc_output_finish(struct tc_output *out, struct tc_slice *bytes);

#endif
