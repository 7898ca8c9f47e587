#include "forge.h"

#include <string.h>

#include "proxy/base/random.h"

#define CORRUPT_KEEP      8
#define CORRUPT_BYTES_MAX 4

static uint32_t get_kind_bit(const struct tc_message *m)
{
    return m->statement_count > 0 ? 1u << m->statements[0].kind : TC_LEDGER_ANY_KIND;
}

int tc_forge_sign(const struct tc_protocol *protocol, const struct tc_protocol_env *env, struct tc_ledger *ledger,
                  const struct tc_message *message, uint16_t node, struct tc_arena *arena, struct tc_message *out,
                  struct tc_error *err)
{
    if (!ledger)
        return tc_error_set(err, TC_EREFUSED, "no keys are held here: nothing can be signed");
    /* Checked before signing and recorded afterwards: the Byzantine set must contain exactly the nodes for which a
     * signature exists. */
    int rc = tc_ledger_permit(ledger, node, get_kind_bit(message), err);
    if (rc)
        return rc;
    rc = protocol->sign(protocol, env, message, node, arena, out);
    if (rc)
        return tc_error_set(err, rc, "cannot sign a %s as node %u: %s", message->type ? message->type : "message", node,
                            tc_error_text(rc));
    /* A change of its fields may have given the message another kind. */
    rc = tc_ledger_permit(ledger, node, get_kind_bit(out), err);
    if (rc == 0)
        tc_ledger_record(ledger, node);
    return rc;
}

int tc_forge_corrupt(uint64_t hash, struct tc_slice frame, struct tc_arena *arena, struct tc_slice *out)
{
    if (frame.len == 0)
        return TC_EMALFORMED;
    uint8_t *bytes = tc_arena_alloc(arena, frame.len);
    if (!bytes)
        return TC_ELIMIT;
    memcpy(bytes, frame.data, frame.len);
    size_t keep = frame.len >= 2 * CORRUPT_KEEP ? CORRUPT_KEEP : frame.len / 2;
    uint64_t count = 1 + tc_random_below(tc_random_mix(hash, 1), CORRUPT_BYTES_MAX);
    for (uint64_t i = 0; i < count; i++) {
        uint64_t h = tc_random_mix(hash, 2 + i);
        size_t at = keep + (size_t)tc_random_below(h, frame.len - keep);
        bytes[at] ^= (uint8_t)(1 + tc_random_below(tc_random_mix(h, 1), 255));
    }
    if (memcmp(bytes, frame.data, frame.len) == 0) /* two changes of the same byte cancelled out */
        bytes[frame.len - 1] ^= 1;
    *out = (struct tc_slice){bytes, frame.len};
    return 0;
}

int tc_forge_corrupt_frame(const struct tc_protocol *protocol, uint64_t hash, struct tc_slice frame,
                           struct tc_arena *arena, struct tc_slice *out)
{
    const size_t head = protocol->head ? protocol->head(protocol, frame) : 0;
    const struct tc_slice body = {frame.data + head, frame.len - head};
    const int rc = tc_forge_corrupt(hash, body, arena, out);
    if (rc != 0 || head == 0)
        return rc;
    uint8_t *bytes = tc_arena_alloc(arena, frame.len);
    if (!bytes)
        return TC_ELIMIT;
    memcpy(bytes, frame.data, head);
    memcpy(bytes + head, out->data, out->len);
    *out = (struct tc_slice){bytes, frame.len};
    return 0;
}
