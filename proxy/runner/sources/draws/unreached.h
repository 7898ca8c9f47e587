/* The list of the code that no run reached, by file and function. */
#ifndef TC_DRAWS_UNREACHED_H
#define TC_DRAWS_UNREACHED_H

#include "reports/json.h"

/* A piece of source that is reached as a whole, or with size 0 only the beginning of a function. Texts are borrowed. */
struct tc_code_block {
    const char *file;
    const char *function; /* NULL: that of the block before it in the file */
    unsigned long line, column, last_line;
    unsigned long size; /* in the program's unit */
    bool is_reached;
};

/* Appends a block to the array in `code`, unless its line is 0. Blocks at the same line and column count as one, which
 * is reached if any is. */
void tc_code_add(struct tc_buf *code, struct tc_code_block block);

/* Sets `reached` and `total` of a member of `programs`, and adds its list to `out`, which fails without memory. The
 * blocks are sorted and merged. There must be one at least. */
void tc_code_list_unreached(struct tc_buf *code, json_t *program, struct tc_buf *out);

#endif
