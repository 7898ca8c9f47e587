/* Shared by the files that write and read decisions files; private to them. */
#ifndef TC_DECISIONS_INTERNAL_H
#define TC_DECISIONS_INTERNAL_H

#include "decisions.h"

#include <jansson.h>

/* "begin", "message", …; "?" for an unknown call. */
const char *tc_decisions_call_name(enum tc_call_kind call);

/* One line, kept until all are read and can be sorted. Its pointers are into the reader's arena. */
struct tc_decisions_entry {
    uint32_t m;    /* number of its moment */
    uint32_t rank; /* order of the lines of one moment */
    uint32_t line; /* line number in the file */
    struct tc_moment moment;
    struct tc_tape_item item;
};

struct tc_decisions_reader {
    const char *path;
    uint32_t line;
    struct tc_arena arena;
    struct tc_decisions_entry *entries;
    size_t count, size;
    struct tc_decisions *out;
    struct tc_error *err;
    int status; /* of the first error; 0: none yet */
    bool ended; /* the last line was read */
};

/* Sets r->status and the message "FILE:LINE: …". Only the first error counts, so a caller can read several fields and
 * check r->status once. */
void tc_decisions_error(struct tc_decisions_reader *r, int code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Each returns a field of `line`; an invalid one is an error. A missing optional field gets its default (a number
 * `otherwise` or 0, a node TC_NODE_NONE, bytes none); a hash and a text are required. */
uint64_t tc_decisions_number(struct tc_decisions_reader *r, const json_t *line, const char *name, uint64_t otherwise);
uint32_t tc_decisions_small(struct tc_decisions_reader *r, const json_t *line, const char *name, uint64_t max);
uint16_t tc_decisions_node(struct tc_decisions_reader *r, const json_t *line, const char *name);
uint64_t tc_decisions_hash(struct tc_decisions_reader *r, const json_t *line, const char *name);
void tc_decisions_text(struct tc_decisions_reader *r, const json_t *line, const char *name, char *out, size_t size);
struct tc_nodeset tc_decisions_set(struct tc_decisions_reader *r, const json_t *array);
struct tc_slice tc_decisions_bytes(struct tc_decisions_reader *r, const json_t *line);

/* Returns a copy that is valid as long as the reader; NULL for NULL, or if the arena is full. */
const char *tc_decisions_copy(struct tc_decisions_reader *r, const char *text);

#endif
