/* Messages on a link that names them (TC_FRAME_PIECE): by a topic, a capability and code, or the protocol of a stream.
 * The name is tc_parts.call.path. In a pattern, * stands for any characters; of several that match, the name itself
 * wins, and then the longest. */
#ifndef TC_DESCRIBED_NAMED_H
#define TC_DESCRIBED_NAMED_H

#include "parts.h"

/* The entry of tc_description.named for this name; NULL: its messages are not decoded. */
const struct tc_typed_message *tc_named_find_type(const struct tc_description *d, struct tc_slice name);

/* Sets name and payload from parts->frame, the row if the name has one, and parts->named. TC_EMALFORMED. */
int tc_named_open(const struct tc_description *d, struct tc_parts *parts);

/* The frame of these parts with another payload, in `arena`. TC_ELIMIT. */
int tc_named_close(const struct tc_parts *parts, struct tc_slice payload, struct tc_arena *arena,
                   struct tc_slice *frame);

/* Whether the link itself uses this name, so that its pieces hold no votes. */
bool tc_named_is_plumbing(struct tc_slice name);

/* Sets the functions of a protocol that read and change such frames. */
void tc_named_set_functions(struct tc_protocol *protocol);

#endif
