/* Creates messages that their apparent sender did not send: signed with a traitor's key, or corrupted. Pure. */
#ifndef TC_FORGE_H
#define TC_FORGE_H

#include "ledger.h"
#include "proxy/protocol/protocol.h"

/* Signs `message` as `node` (protocol->sign). The ledger allows this only for traitors and records it, which adds the
 * node to the Byzantine set. The new message is allocated in `arena`. TC_EREFUSED if there is no ledger; errors of
 * tc_ledger_permit; TC_EKEY if its key is missing; TC_ELIMIT if the arena is full; other errors as protocol->sign.
 * After an error nothing is recorded. */
int tc_forge_sign(const struct tc_protocol *protocol, const struct tc_protocol_env *env, struct tc_ledger *ledger,
                  const struct tc_message *message, uint16_t node, struct tc_arena *arena, struct tc_message *out,
                  struct tc_error *err);

/* Copies `frame` to `arena` and changes one to four bytes, chosen by `hash`. The first eight bytes (the first half of a
 * frame shorter than sixteen) stay unchanged, so that a leading length still delimits the frame: the aim is a malformed
 * message, not a broken stream. The result always differs. TC_EMALFORMED if the frame is empty, TC_ELIMIT if the arena
 * is full. */
int tc_forge_corrupt(uint64_t hash, struct tc_slice frame, struct tc_arena *arena, struct tc_slice *out);

/* The same with a frame of the protocol, but never changes the part that does not travel (tc_protocol.head). */
int tc_forge_corrupt_frame(const struct tc_protocol *protocol, uint64_t hash, struct tc_slice frame,
                           struct tc_arena *arena, struct tc_slice *out);

#endif
