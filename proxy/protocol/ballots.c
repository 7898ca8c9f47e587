#include "ballots.h"

#include "proxy/base/prefetch.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#define LISTED_MAX    8  /* replicas in a text */
#define CLASSES       64 /* of refused numbers, by their remainder */
#define BALLOTS_FIRST 6  /* in the first block of a slot's arena */

struct tc_ballots {
    struct tc_ballots_options options;
    size_t data_offset;           /* in a ballot */
    uint64_t at[TC_REPLICAS_MAX]; /* the highest number in each replica's own statements */
    uint64_t reached, top;
    uint64_t opened; /* the number that tc_ballots_open was last asked for */
    /* The range of the refused numbers of each class. With one range for all, two far numbers of a traitor would make
     * every slot between them partial. */
    uint64_t refused_classes; /* bit mask */
    uint64_t refused_low[CLASSES], refused_high[CLASSES];
    struct tc_ballot_slot *slots[]; /* NULL until first used */
};

struct tc_ballots *tc_ballots_new(const struct tc_ballots_options *options)
{
    assert(options->slots > 0 && (options->slots & (options->slots - 1)) == 0 && options->n <= TC_REPLICAS_MAX);
    struct tc_ballots *store = calloc(1, sizeof *store + options->slots * sizeof(struct tc_ballot_slot *));
    if (!store)
        return NULL;
    store->options = *options;
    store->data_offset = tc_arena_rounded(sizeof(struct tc_ballot) + options->n * sizeof(struct justify_set));
    return store;
}

void tc_ballots_free(struct tc_ballots *store)
{
    for (uint32_t i = 0; store && i < store->options.slots && i <= store->top; i++) {
        if (!store->slots[i])
            continue;
        tc_arena_free(&store->slots[i]->arena);
        free(store->slots[i]);
    }
    free(store);
}

/* ---- slots ---- */

void tc_ballots_reach(struct tc_ballots *store, uint16_t replica, uint64_t number)
{
    assert(replica < store->options.n);
    if (number <= store->at[replica])
        return;
    store->at[replica] = number;
    for (uint32_t i = 0; number > store->reached && i < store->options.n; i++) {
        uint32_t beyond = 0;
        for (uint32_t k = 0; k < store->options.n && store->at[i] > store->reached; k++)
            beyond += store->at[k] >= store->at[i];
        if (beyond > store->options.f)
            store->reached = store->at[i];
    }
}

uint64_t tc_ballots_reached(const struct tc_ballots *store)
{
    return store->reached;
}

uint64_t tc_ballots_top(const struct tc_ballots *store)
{
    return store->top;
}

static bool was_refused(const struct tc_ballots *store, uint64_t number)
{
    const uint32_t i = number % CLASSES;
    return (store->refused_classes >> i & 1) && number >= store->refused_low[i] && number <= store->refused_high[i];
}

static struct tc_ballot_slot *refuse(struct tc_ballots *store, uint64_t number)
{
    const uint32_t i = number % CLASSES;
    if (!(store->refused_classes >> i & 1) || number < store->refused_low[i])
        store->refused_low[i] = number;
    if (number > store->refused_high[i])
        store->refused_high[i] = number;
    store->refused_classes |= UINT64_C(1) << i;
    return NULL;
}

/* Most slots hold a few ballots, and a ring has many slots. An arena's first block is no larger than its bound, so the
 * bound is low until that block exists. */
static struct tc_ballot_slot *make_slot(const struct tc_ballots *store)
{
    const struct tc_ballots_options *o = &store->options;
    const size_t first = o->slot_data + BALLOTS_FIRST * (store->data_offset + tc_arena_rounded(o->ballot_data));
    struct tc_ballot_slot *slot = malloc(sizeof *slot);
    if (!slot)
        return NULL;
    tc_arena_init(&slot->arena, first < o->slot_bytes ? first : o->slot_bytes);
    if (!tc_arena_alloc(&slot->arena, o->slot_data)) {
        free(slot);
        return NULL;
    }
    slot->arena.total_max = o->slot_bytes;
    return slot;
}

static __attribute__((noinline)) struct tc_ballot_slot *begin_slot(struct tc_ballots *store, uint64_t number)
{
    struct tc_ballot_slot **place = &store->slots[number & (store->options.slots - 1)], *slot = *place;
    if (slot && slot->number > number)
        return NULL;
    if (number > store->reached && number - store->reached > store->options.slots / 2)
        return refuse(store, number);
    if (!slot)
        slot = *place = make_slot(store);
    else if (store->options.on_close)
        store->options.on_close(store->options.self, slot);
    if (!slot)
        return refuse(store, number);
    tc_arena_reset(&slot->arena);
    *slot = (struct tc_ballot_slot){
        .number = number, .is_open = true, .is_partial = was_refused(store, number), .arena = slot->arena};
    if (store->options.slot_data > 0) /* fits into the first block */
        slot->data = tc_ballots_alloc(slot, store->options.slot_data);
    store->top = number > store->top ? number : store->top;
    return slot;
}

struct tc_ballot_slot *tc_ballots_slot(const struct tc_ballots *store, uint64_t number)
{
    struct tc_ballot_slot *slot = store->slots[number & (store->options.slots - 1)];
    return slot && slot->number == number ? slot : NULL;
}

/* Messages that arrive together are mostly about consecutive slots. A slot tells where its ballots are, so it is
 * fetched one step before them. */
static inline __attribute__((always_inline)) void prefetch_slots(const struct tc_ballots *store, uint64_t number)
{
    const struct tc_ballot_slot *next = store->slots[(number + 1) & (store->options.slots - 1)];
    const struct tc_ballot_slot *later = store->slots[(number + 2) & (store->options.slots - 1)];
    if (later)
        tc_prefetch(later, sizeof *later);
    if (next)
        tc_prefetch(next->arena._first, next->arena._total + TC_CACHE_LINE);
}

struct tc_ballot_slot *tc_ballots_open(struct tc_ballots *store, uint64_t number)
{
    if (number == store->opened + 1)
        prefetch_slots(store, number);
    store->opened = number;
    struct tc_ballot_slot *slot = tc_ballots_slot(store, number);
    return slot ? slot : begin_slot(store, number);
}

struct tc_ballot_slot *tc_ballots_after(const struct tc_ballots *store, uint64_t number)
{
    struct tc_ballot_slot *lowest = NULL;
    for (uint64_t at = number; at < store->top && at - number < store->options.slots;) {
        struct tc_ballot_slot *slot = store->slots[++at & (store->options.slots - 1)];
        if (slot && slot->number == at)
            return slot;
        if (slot && slot->number > at && (!lowest || slot->number < lowest->number))
            lowest = slot;
    }
    return lowest;
}

bool tc_ballots_is_complete(const struct tc_ballots *store, uint64_t number)
{
    const struct tc_ballot_slot *slot = store->slots[number & (store->options.slots - 1)];
    if (slot && slot->number >= number)
        return slot->number == number && !slot->is_partial;
    return !was_refused(store, number);
}

void *tc_ballots_alloc(struct tc_ballot_slot *slot, size_t size)
{
    void *bytes = tc_arena_zalloc(&slot->arena, size);
    slot->is_partial |= !bytes;
    return bytes;
}

/* ---- ballots ---- */

struct tc_ballot *tc_ballots_make(const struct tc_ballots *store, struct tc_ballot_slot *slot,
                                  const struct tc_ballot_key *key)
{
    const bool has_room = slot->ballot_count < TC_BALLOTS_MAX;
    struct tc_ballot *b = has_room ? tc_ballots_alloc(slot, store->data_offset + store->options.ballot_data) : NULL;
    slot->is_partial |= !b;
    if (!b)
        return NULL;
    struct tc_ballot **bucket = &slot->_buckets[key->view % TC_BALLOTS_BUCKETS];
    b->key = *key;
    b->data = store->options.ballot_data > 0 ? (uint8_t *)b + store->data_offset : NULL;
    b->older = slot->newest;
    b->_next = *bucket;
    slot->newest = *bucket = b;
    slot->ballot_count++;
    return b;
}

struct justify_set tc_ballots_offered(const struct tc_ballot_slot *slot, uint32_t step, uint64_t view,
                                      const struct tc_value *value, uint16_t replica)
{
    struct justify_set all = {{0}};
    for (const struct tc_ballot *b = NULL; (b = tc_ballots_next(slot, b, step, view));)
        if (!value || tc_values_equal(&b->key.value, value))
            justify_join(&all, &b->offered[replica]);
    return all;
}

struct justify_set tc_ballots_sent(const struct tc_ballot_slot *slot, uint32_t step, uint64_t view,
                                   const struct tc_value *value)
{
    struct justify_set all = {{0}};
    for (const struct tc_ballot *b = NULL; (b = tc_ballots_next(slot, b, step, view));)
        if (!value || tc_values_equal(&b->key.value, value))
            justify_join(&all, &b->sent);
    return all;
}

static bool has_sent_other(const struct tc_ballot_slot *slot, const struct tc_ballot_key *key, uint16_t replica)
{
    for (const struct tc_ballot *b = NULL; (b = tc_ballots_next(slot, b, key->step, key->view));)
        if (justify_has(&b->sent, replica) && !tc_values_equal(&b->key.value, &key->value))
            return true;
    return false;
}

enum tc_own_vote tc_ballots_own_vote(const struct tc_ballot_slot *slot, const struct tc_ballot_key *key,
                                     uint16_t replica, bool is_wiped)
{
    const struct tc_ballot *b = tc_ballots_find(slot, key);
    if (b && (justify_has(&b->sent, replica) || justify_has(&b->offered[replica], replica)))
        return TC_OWN_VOTE_SEEN;
    return !is_wiped && has_sent_other(slot, key, replica) ? TC_OWN_VOTE_OTHER : TC_OWN_VOTE_UNSEEN;
}

/* ---- words for findings ---- */

struct tc_ballots_text tc_ballots_list(const struct justify_set *set)
{
    struct tc_ballots_text out = {"none"};
    const uint32_t count = justify_count(set);
    int used = count ? snprintf(out.text, sizeof out.text, count == 1 ? "replica" : "replicas") : 0;
    for (uint32_t i = 0, listed = 0; listed < count && listed < LISTED_MAX; i++)
        if (justify_has(set, i))
            used += snprintf(out.text + used, sizeof out.text - (size_t)used, listed++ ? ", %u" : " %u", i);
    if (count > LISTED_MAX)
        snprintf(out.text + used, sizeof out.text - (size_t)used, ", …");
    return out;
}

struct tc_ballots_text tc_ballots_tally(const struct justify_set *set)
{
    struct tc_ballots_text out = {"none"};
    if (justify_count(set) > 0)
        snprintf(out.text, sizeof out.text, "only %u (from %.56s)", justify_count(set), tc_ballots_list(set).text);
    return out;
}

struct tc_ballots_text tc_ballots_tally_own(const struct justify_set *set, uint16_t replica)
{
    struct tc_ballots_text out;
    struct justify_set others = *set;
    justify_drop(&others, replica);
    const char *own = justify_has(set, replica) ? " besides its own" : ", with none of its own";
    snprintf(out.text, sizeof out.text, "%.80s%s", tc_ballots_tally(&others).text, justify_count(set) > 0 ? own : "");
    return out;
}
