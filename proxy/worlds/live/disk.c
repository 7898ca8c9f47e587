/* Faults of a replica's files: orders them from the supervisor, and tells the engine what they did. */
#include "internal.h"
#include "proxy/base/names.h"
#include "proxy/base/random.h"

#include <stdio.h>

int tc_live_damage(struct tc_live *live, const struct tc_op *op, struct tc_error *err)
{
    const uint64_t of_node = tc_random_mix(tc_random_mix_text(live->config.links_seed, "damage"), op->node);
    struct tc_disk_damage damage = {.seed = tc_random_mix(of_node, live->damage_count++)};
    damage.is_flip = op->how == TC_HOW_ANY ? tc_random_mix_text(damage.seed, "how") % 2 : op->how == TC_HOW_FLIP;
    (void)snprintf(damage.pattern, sizeof damage.pattern, "%s", op->name ? op->name : "");
    return tc_supervisor_damage(live->config.supervisor, op->node, &damage, err);
}

void tc_live_disk_event(struct tc_live *live, const struct tc_process_event *event)
{
    const struct tc_disk_effect *effect = &event->disk;
    const struct tc_observation observation = {
        .kind = TC_OBS_DISK,
        .node = event->node,
        .peer = TC_NODE_NONE,
        .text = effect->file,
        .disk = {.verb = effect->verb, .change = effect->change, .offset = effect->offset, .bytes = effect->bytes}};
    if (effect->failure[0])
        tc_live_note(live, TC_NOTE_NO_EFFECT, event->node, "c:%s of replica %u %s: %s", tc_verb_name(effect->verb),
                     event->node, effect->is_effective ? "was not completed" : "had no effect", effect->failure);
    if (effect->verb != TC_BACK_UP)
        tc_live_step(live,
                     &(struct tc_event){.kind = TC_EV_DISK, .ok = effect->is_effective, .observation = &observation});
}
