#include "plan.h"

#include "proxy/base/random.h"

void tc_held_id(const struct tc_held_message *held, uint8_t id[static TC_HELD_ID_SIZE])
{
    const uint64_t hash =
        tc_random_mix(held->key, (uint64_t)held->from << 48 | (uint64_t)held->to << 32 | held->occurrence);
    for (int i = 0; i < TC_HELD_ID_SIZE; i++)
        id[i] = (uint8_t)(hash >> 8 * i);
}
