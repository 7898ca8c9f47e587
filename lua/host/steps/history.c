#include "history.h"

#include "proxy/base/array.h"

#include <stdlib.h>
#include <string.h>

#define NEAR_SLOTS 4 /* only these may fill the second half of the history */
/* These kinds belong to no slot and never stop coming, so they may fill only this share of the history. */
#define BACKGROUND_KINDS                                                                                               \
    (1u << TC_KIND_OTHER | 1u << TC_KIND_REQUEST | 1u << TC_KIND_REPLY | 1u << TC_KIND_SYNC | 1u << TC_KIND_CHECKPOINT)
#define BACKGROUND_SHARE 16

void tc_step_history_init(struct tc_step_history *h, const struct tc_tested_slot *origin)
{
    *h = (struct tc_step_history){.origin = *origin};
    tc_arena_init(&h->frames, 2 * TC_HISTORY_BYTES); /* the arena rounds sizes up */
    for (size_t kind = 0; kind < TC_SIGHTING_KINDS; kind++)
        h->missing_from[kind] = UINT64_MAX;
}

void tc_step_history_free(struct tc_step_history *h)
{
    free(h->items);
    tc_arena_free(&h->frames);
    *h = (struct tc_step_history){0};
}

/* How many slots after the one under test the sighting is. Negative: it is earlier. 0 if it belongs to no slot. */
static int64_t find_distance(const struct tc_tested_slot *origin, const struct tc_sighting *s)
{
    if (BACKGROUND_KINDS >> s->kind & 1)
        return 0;
    if (origin->shape == TC_SLOT_IN_CHAIN && origin->has_epoch && s->has_epoch && s->epoch != origin->epoch)
        return s->epoch > origin->epoch ? TC_HISTORY_SLOTS - 1 : -1;
    if (origin->shape == TC_SLOT_IN_CHAIN)
        return s->has_view ? (int64_t)(s->view - origin->view) : 0;
    const bool is_placed =
        origin->shape == TC_SLOT_IN_ROUNDS || s->kind == TC_SIGHTING_DECIDE || tc_kind_is_vital((enum tc_kind)s->kind);
    return is_placed && s->has_sequence ? (int64_t)(s->sequence - origin->sequence) : 0;
}

static bool has_room(const struct tc_step_history *h, const struct tc_sighting *s, int64_t distance)
{
    const size_t bytes = h->bytes + s->frame.len;
    size_t share = distance < NEAR_SLOTS ? 1 : 2;
    if (BACKGROUND_KINDS >> s->kind & 1)
        share = BACKGROUND_SHARE;
    return distance < TC_HISTORY_SLOTS && share * h->count < TC_HISTORY_SIGHTINGS && share * bytes <= TC_HISTORY_BYTES;
}

/* The statements of a message, and the copies of a broadcast, follow each other and share one frame. */
static struct tc_slice keep_frame(struct tc_step_history *h, struct tc_slice frame)
{
    const struct tc_slice last = h->count ? h->items[h->count - 1].frame : (struct tc_slice){NULL, 0};
    if (last.len == frame.len && (frame.len == 0 || memcmp(last.data, frame.data, frame.len) == 0))
        return last;
    h->bytes += frame.len;
    return tc_arena_copy(&h->frames, frame);
}

static bool append_sighting(struct tc_step_history *h, const struct tc_sighting *s)
{
    if (!TC_RESERVE(h->items, h->size, h->count + 1))
        return false;
    const struct tc_slice frame = keep_frame(h, s->frame);
    if (frame.len != s->frame.len)
        return false;
    h->items[h->count] = *s;
    h->items[h->count++].frame = frame;
    return true;
}

void tc_step_history_add(struct tc_step_history *h, const struct tc_sighting *s)
{
    const int64_t distance = find_distance(&h->origin, s);
    if (distance < 0 || (has_room(h, s, distance) && append_sighting(h, s)))
        return;
    if ((uint64_t)distance < h->missing_from[s->kind])
        h->missing_from[s->kind] = (uint64_t)distance;
}

/* The last slot that can fit the filter, counted from the one under test. */
static uint64_t find_reach(const struct tc_filter *f)
{
    if (f->origin.shape == TC_SLOT_IN_CHAIN)
        return (f->parts & TC_FILTER_VIEW) ? f->view.max - f->origin.view : UINT64_MAX;
    if (f->parts & TC_FILTER_SEQUENCE)
        return f->sequence.max - f->origin.sequence;
    return f->scope == TC_SCOPE_SLOT ? 0 : UINT64_MAX;
}

bool tc_step_history_has_gap(const struct tc_step_history *h, const struct tc_filter *f)
{
    for (size_t kind = 0; kind < TC_SIGHTING_KINDS; kind++)
        if ((f->kinds >> kind & 1) && h->missing_from[kind] != UINT64_MAX && h->missing_from[kind] <= find_reach(f))
            return true;
    return false;
}

/* What the right replica did in the right slot explains most, so these parts weigh most. */
static uint32_t weigh_difference(const struct tc_filter *f, const struct tc_sighting *s)
{
    const uint32_t misses = tc_filter_misses(f, s);
    uint32_t weight = 2 * tc_bits_count(misses) + (s->carrier != TC_CARRIER_NONE);
    if (misses & TC_FILTER_NAME)
        weight += (f->kinds >> s->kind & 1) ? 2 : 4;
    if (misses & (TC_FILTER_BY | TC_FILTER_SIGNER))
        weight += 3;
    if (misses & TC_FILTER_SEQUENCE)
        weight += 5;
    /* A later view shows that the replica has skipped the wanted one. */
    if ((misses & TC_FILTER_VIEW) && s->view < f->view.min)
        weight += s->view + 1 < f->view.min ? 2 : 1;
    return weight;
}

const struct tc_sighting *tc_step_history_find_nearest(const struct tc_step_history *h, const struct tc_filter *f)
{
    const struct tc_sighting *nearest = NULL;
    uint32_t least = UINT32_MAX;
    for (size_t i = 0; i < h->count; i++) {
        const struct tc_sighting *s = &h->items[i];
        if (s->is_only_delivered || ((BACKGROUND_KINDS & ~f->kinds) >> s->kind & 1))
            continue;
        const uint32_t weight = weigh_difference(f, s);
        if (weight < least) {
            least = weight;
            nearest = s;
        }
    }
    return nearest;
}
