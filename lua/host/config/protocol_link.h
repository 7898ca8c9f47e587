/* Reads links that are stacks of layers, and the rows for the names that such links give their messages. */
#ifndef TC_PROTOCOL_LINK_H
#define TC_PROTOCOL_LINK_H

#include "protocol_read.h"

/* Reads the link at `table` if its maker `made` is rlpx, libp2p or stack. Returns the kind of link that is left to set
 * up, as its maker's name: "tcp" if none is. */
const char *tc_protocol_stack(struct tc_reader *r, struct tc_protocol_file *file, int table, const char *made);

/* Completes the link's `types`, after `message` and `layers` were read. */
void tc_protocol_link_types(struct tc_reader *r, struct tc_protocol_file *file);

/* Whether the key of the entry at `table` is a name of the link. It then sets says->is_named and ->is_undecoded.
 * `is_value`: the key could also be a value of the type field. */
bool tc_protocol_named_row(struct tc_reader *r, const struct tc_protocol_file *file, int table, bool is_value,
                           struct tc_saying *says);

#endif
