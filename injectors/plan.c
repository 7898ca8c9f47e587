#include "plan.h"

#include "proxy/base/bytes.h"
#include "proxy/base/random.h"

void tc_held_id(const struct tc_held_message *held, uint8_t id[static TC_HELD_ID_SIZE])
{
    const uint64_t hash =
        tc_random_mix(held->key, (uint64_t)held->from << 48 | (uint64_t)held->to << 32 | held->occurrence);
    tc_store_le(id, TC_HELD_ID_SIZE, hash);
}

void tc_progress_add(struct tc_progress replicas[static TC_REPLICAS_MAX], const struct tc_observation *o)
{
    if (o->node >= TC_REPLICAS_MAX)
        return;
    struct tc_progress *progress = &replicas[o->node];
    if (o->kind == TC_OBS_VIEW) {
        progress->view = o->view.view;
        progress->has_view = true;
    } else if (!progress->has_decided || o->executed.sequence > progress->decided) {
        progress->decided = o->executed.sequence;
        progress->has_decided = true;
    }
}
