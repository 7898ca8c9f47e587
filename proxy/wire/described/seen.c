/* The latest proposals: votes may name only their value, and logs only the first digits of it. */
#include "parts.h"
#include "proxy/protocol/groups.h"

#include <stdlib.h>
#include <string.h>

#define KEPT       1024
#define KEPT_BYTES ((size_t)64 << 20) /* of frames; older ones lose theirs */
#define FRAME_MAX  ((size_t)16 << 20)
#define BUCKETS    2048

/* A shortened hash in a log, and the value that stands for it. */
struct decision {
    uint64_t sequence;
    struct tc_value logged, value;
};

struct tc_seen {
    struct tc_seen_proposal items[KEPT];
    uint32_t next[KEPT];     /* older item + 1 in the same bucket */
    uint32_t first[BUCKETS]; /* newest item + 1 */
    uint64_t added, freed;   /* items made; items whose frame was freed, from the oldest */
    size_t bytes;
    uint64_t unread; /* 1 + the highest sequence number that was decided before the first proposal */
    struct decision decisions[KEPT];
    uint64_t decision_count;
    uint64_t forgotten; /* 1 + the highest sequence number among the decisions that were overwritten */
    bool has_views;     /* proposals of different views were seen */
    bool is_crowded;    /* a view had proposals for several sequence numbers */
};

struct tc_seen *tc_seen_new(void)
{
    return calloc(1, sizeof(struct tc_seen));
}

void tc_seen_clear(struct tc_seen *seen)
{
    for (size_t i = 0; i < KEPT; i++)
        free((void *)(uintptr_t)seen->items[i].frame.data);
    memset(seen, 0, sizeof *seen);
}

void tc_seen_free(struct tc_seen *seen)
{
    if (seen)
        tc_seen_clear(seen);
    free(seen);
}

static uint32_t find_bucket(const uint8_t *value)
{
    return ((uint32_t)value[0] | (uint32_t)value[1] << 8) % BUCKETS;
}

static void free_frame(struct tc_seen *seen, struct tc_seen_proposal *item)
{
    seen->bytes -= item->frame.len;
    free((void *)(uintptr_t)item->frame.data);
    item->frame = (struct tc_slice){NULL, 0};
}

static struct tc_slice copy_frame(struct tc_seen *seen, struct tc_slice frame)
{
    uint8_t *copy = frame.len > 0 && frame.len <= FRAME_MAX ? malloc(frame.len) : NULL;
    if (!copy)
        return (struct tc_slice){NULL, 0};
    memcpy(copy, frame.data, frame.len);
    seen->bytes += frame.len;
    return (struct tc_slice){copy, frame.len};
}

/* Takes the oldest item off the end of its bucket. */
static void unlink_item(struct tc_seen *seen, uint32_t place)
{
    uint32_t *at = &seen->first[find_bucket(seen->items[place].value.bytes)];
    while (*at != 0 && *at != place + 1)
        at = &seen->next[*at - 1];
    *at = 0;
}

/* Learns whether the protocol proposes once in a view. */
static void compare_places(struct tc_seen *seen, const struct tc_seen_proposal *proposal)
{
    const struct tc_seen_proposal *last = seen->added > 0 ? &seen->items[(seen->added - 1) % KEPT] : NULL;
    if (!last || !last->has_view || !proposal->has_view)
        return;
    seen->has_views |= last->view != proposal->view;
    seen->is_crowded |= last->view == proposal->view && last->sequence != proposal->sequence;
}

void tc_seen_add(struct tc_seen *seen, const struct tc_seen_proposal *proposal)
{
    const struct tc_slice value = {proposal->value.bytes, TC_VALUE_SIZE};
    const struct tc_seen_proposal *known = tc_seen_find(seen, value);
    if (proposal->value.state != TC_VALUE_BYTES || (known && known->view == proposal->view))
        return;
    const uint32_t place = (uint32_t)(seen->added % KEPT);
    if (seen->added >= KEPT) {
        unlink_item(seen, place);
        free_frame(seen, &seen->items[place]);
        if (seen->freed <= seen->added - KEPT)
            seen->freed = seen->added - KEPT + 1;
    }
    for (; seen->bytes > KEPT_BYTES && seen->freed < seen->added; seen->freed++)
        free_frame(seen, &seen->items[seen->freed % KEPT]);
    compare_places(seen, proposal);
    uint32_t *bucket = &seen->first[find_bucket(proposal->value.bytes)];
    seen->items[place] = *proposal;
    seen->items[place].frame = copy_frame(seen, proposal->frame);
    seen->next[place] = *bucket;
    *bucket = place + 1;
    seen->added++;
}

const struct tc_seen_proposal *tc_seen_find(const struct tc_seen *seen, struct tc_slice prefix)
{
    if (prefix.len < 2 || prefix.len > TC_VALUE_SIZE)
        return NULL;
    for (uint32_t at = seen->first[find_bucket(prefix.data)]; at != 0; at = seen->next[at - 1])
        if (memcmp(seen->items[at - 1].value.bytes, prefix.data, prefix.len) == 0)
            return &seen->items[at - 1];
    return NULL;
}

bool tc_seen_is_ambiguous(const struct tc_seen *seen, const struct tc_seen_proposal *found, size_t len)
{
    for (uint32_t at = seen->first[find_bucket(found->value.bytes)]; at != 0; at = seen->next[at - 1]) {
        const struct tc_seen_proposal *other = &seen->items[at - 1];
        if (other->sequence == found->sequence && memcmp(other->value.bytes, found->value.bytes, len) == 0 &&
            memcmp(other->value.bytes, found->value.bytes, TC_VALUE_SIZE) != 0)
            return true;
    }
    return false;
}

const struct tc_seen_proposal *tc_seen_at(const struct tc_seen *seen, uint32_t age)
{
    return age < seen->added && age < KEPT ? &seen->items[(seen->added - 1 - age) % KEPT] : NULL;
}

const struct tc_seen_proposal *tc_seen_in_view(const struct tc_seen *seen, uint64_t view)
{
    const uint64_t kept = seen->added < KEPT ? seen->added : KEPT;
    for (uint64_t i = 1; i <= kept; i++) {
        const struct tc_seen_proposal *item = &seen->items[(seen->added - i) % KEPT];
        if (item->has_view && item->view == view)
            return item;
    }
    return NULL;
}

const struct tc_seen_proposal *tc_seen_of_group(const struct tc_seen *seen, const struct tc_cluster *cluster,
                                                const uint64_t *view)
{
    const uint64_t kept = seen->added < KEPT ? seen->added : KEPT;
    for (uint64_t i = 1; i <= kept; i++) {
        const struct tc_seen_proposal *item = &seen->items[(seen->added - i) % KEPT];
        if (tc_group_of(cluster, item->signer) == tc_group_chosen(cluster) &&
            (!view || (item->has_view && item->view == *view)))
            return item;
    }
    return NULL;
}

const struct tc_seen_proposal *tc_seen_other(const struct tc_seen *seen, const struct tc_value *value)
{
    const uint64_t kept = seen->added < KEPT ? seen->added : KEPT;
    for (uint64_t i = 1; i <= kept; i++) {
        const struct tc_seen_proposal *item = &seen->items[(seen->added - i) % KEPT];
        if (item->frame.len > 0 && memcmp(item->value.bytes, value->bytes, TC_VALUE_SIZE) != 0)
            return item;
    }
    return NULL;
}

bool tc_seen_note_decision(struct tc_seen *seen, uint64_t sequence)
{
    if (seen->added == 0 && sequence >= seen->unread)
        seen->unread = sequence + 1;
    return seen->added == 0 || sequence < seen->unread;
}

struct tc_value tc_seen_complete_decision(struct tc_seen *seen, uint64_t sequence, const struct tc_value *logged,
                                          const struct tc_value *proposed)
{
    for (uint64_t age = 0; age < seen->decision_count && age < KEPT; age++) {
        const struct decision *d = &seen->decisions[(seen->decision_count - 1 - age) % KEPT];
        if (d->sequence == sequence && memcmp(d->logged.bytes, logged->bytes, TC_VALUE_SIZE) == 0)
            return d->value;
    }
    if (sequence < seen->forgotten)
        return *proposed;
    struct decision *d = &seen->decisions[seen->decision_count++ % KEPT];
    if (seen->decision_count > KEPT && d->sequence >= seen->forgotten)
        seen->forgotten = d->sequence + 1;
    *d = (struct decision){sequence, *logged, proposed->state == TC_VALUE_ABSENT ? *logged : *proposed};
    return d->value;
}

bool tc_seen_may_have_forgotten(const struct tc_seen *seen, uint64_t sequence)
{
    const struct tc_seen_proposal *oldest = tc_seen_at(seen, KEPT - 1);
    return oldest && (!oldest->has_sequence || sequence <= oldest->sequence);
}

bool tc_seen_once_a_view(const struct tc_seen *seen)
{
    return seen->has_views && !seen->is_crowded;
}
