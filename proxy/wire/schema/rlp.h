/* Ethereum's Recursive Length Prefix (Yellow Paper, appendix B). An item is a string of bytes or a list of items:
 *
 *     00 … 7f            a string of this one byte
 *     80 + n, content    a string of n < 56 bytes          c0 + n    a list whose items take n < 56 bytes
 *     b7 + k, n, content a longer one; n takes k bytes     f7 + k    a longer list
 *
 * A number is a string, big-endian and without leading zeros. Only the shortest form of an item is read, so what is
 * read is written to the same bytes. Errors stay in the cursor or writer (proxy/base/cursor.h). Nothing allocates. */
#ifndef TC_RLP_H
#define TC_RLP_H

#include "proxy/base/cursor.h"

#define TC_RLP_HEAD_MAX 9 /* bytes in front of the content of an item, and bytes of a whole number of 64 bits */

/* Its slices borrow the cursor's bytes. */
struct tc_rlp_item {
    bool is_list;
    struct tc_slice content;
    struct tc_slice whole; /* with its head */
};

/* The next item. The items in a list are not checked. Zeroed, and the cursor fails, if there is no whole item. */
struct tc_rlp_item tc_rlp_next(struct tc_cursor *c);

/* The next item as a string, or as a number of at most 64 bits. The cursor fails if it is something else. */
struct tc_slice tc_rlp_string(struct tc_cursor *c);
uint64_t tc_rlp_number(struct tc_cursor *c);

/* A cursor over the items of the next list. If there is no list, both cursors fail. Later failures of the result do not
 * reach `c`. */
struct tc_cursor tc_rlp_list(struct tc_cursor *c);

/* Writes what precedes `content` in an item, and returns its length, which is 0 for a byte that stands for itself. */
size_t tc_rlp_head(uint8_t head[static TC_RLP_HEAD_MAX], bool is_list, struct tc_slice content);

/* Append an item. A list's content is encoded already, in memory other than the writer's. */
void tc_rlp_put(struct tc_writer *w, bool is_list, struct tc_slice content);
void tc_rlp_put_number(struct tc_writer *w, uint64_t value);

#endif
