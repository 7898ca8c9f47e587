/* The votes that a replica may have lost with its disk: all that were seen before its next start. It is excused for
 * contradicting these, and no others. */
#include "proxy/base/nodeset.h"
#include "votes_internal.h"

static void mark_lost(struct tc_votes *votes, uint16_t node)
{
    uint64_t *kept_from = &votes->kept_from[node];
    const struct tc_slot *slot;
    *kept_from += *kept_from == 0;
    for (uint32_t i = 0; (slot = tc_votes_slot_at(votes, i)); i++) {
        for (uint8_t column = 0; column < votes->column_count; column++) {
            struct vote_reference *planes = votes_reference(votes, slot, 0, column, node);
            planes[0].is_lost = planes[1].is_lost = true;
            if (planes[0].frame && slot->has_sequence && slot->sequence >= *kept_from)
                *kept_from = slot->sequence + (slot->sequence < UINT64_MAX);
        }
    }
}

/* The last bytes of the old process may be read after the new one has started. So its votes are marked once more when
 * the new one has its first connection. */
void tc_votes_observe_start(struct tc_votes *votes, const struct tc_observation *observation)
{
    const uint16_t ends[] = {observation->node, observation->peer};
    if (observation->kind == TC_OBS_NODE_UP && observation->erased_by && observation->node < votes->n) {
        mark_lost(votes, observation->node);
        tc_nodeset_add(&votes->unlinked, observation->node);
    }
    for (size_t i = 0; observation->kind == TC_OBS_LINK_UP && i < 2; i++) {
        if (ends[i] >= votes->n || !tc_nodeset_has(&votes->unlinked, ends[i]))
            continue;
        mark_lost(votes, ends[i]);
        tc_nodeset_remove(&votes->unlinked, ends[i]);
    }
}

static bool is_wiped(const struct tc_votes *votes, uint16_t node)
{
    return votes->faults && tc_nodeset_has(&votes->faults->wiped, node);
}

bool tc_votes_is_remembered(const struct tc_votes *votes, const struct tc_slot *slot, uint8_t column, uint8_t value,
                            uint16_t signer)
{
    const struct vote_reference *planes = votes_reference(votes, slot, 0, column, signer);
    if (is_wiped(votes, signer) && !votes->kept_from[signer]) /* older recordings do not tell which start followed */
        return false;
    for (size_t i = 0; i < 2; i++)
        if (planes[i].frame && planes[i].value == value)
            return !planes[i].is_lost && tc_votes_spoken(votes, slot, column, value, signer);
    return false;
}

bool tc_votes_is_past_loss(const struct tc_votes *votes, uint16_t node, uint64_t sequence)
{
    return node < votes->n && is_wiped(votes, node) && votes->protocol->views_restart && votes->kept_from[node] &&
           sequence >= votes->kept_from[node];
}
