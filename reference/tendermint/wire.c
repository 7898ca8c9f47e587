#include "wire.h"
#include "proxy/protocol/fields_alloc.h"

int tc_tendermint_block_id(const Tendermint__Block *block, const Wire__Envelope *envelope, struct tc_arena *arena,
                           uint8_t id[static TC_VALUE_SIZE])
{
    uint8_t batch[TC_VALUE_SIZE];
    struct tc_slice head;
    int rc = tc_wire_requests_digest(envelope, arena, batch);
    if (rc == 0)
        rc = tc_fields_pack(&block->base, arena, &head);
    if (rc == 0)
        tc_digest_parts((struct tc_slice[]){head, {batch, TC_VALUE_SIZE}}, 2, id);
    return rc;
}
