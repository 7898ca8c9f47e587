#include "ballots.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BALLOTS_MAX 4096 /* of one slot: they are searched one by one */
#define LISTED_MAX  8    /* replicas in a text */

struct tc_ballots {
    struct tc_ballots_options options;
    uint64_t at[TC_REPLICAS_MAX]; /* the highest number in each replica's own statements */
    uint64_t reached, top;
    uint64_t refused_low, refused_high; /* numbers that were too far ahead; low > high: none */
    struct tc_ballot_slot *slots[];     /* NULL until first used */
};

struct tc_ballots *tc_ballots_new(const struct tc_ballots_options *options)
{
    assert(options->slots > 0 && (options->slots & (options->slots - 1)) == 0 && options->n <= TC_REPLICAS_MAX);
    struct tc_ballots *store = calloc(1, sizeof *store + options->slots * sizeof(struct tc_ballot_slot *));
    if (!store)
        return NULL;
    store->options = *options;
    store->refused_low = UINT64_MAX;
    return store;
}

void tc_ballots_free(struct tc_ballots *store)
{
    for (uint32_t i = 0; store && i < store->options.slots; i++) {
        if (store->slots[i])
            tc_arena_free(&store->slots[i]->arena);
        free(store->slots[i]);
    }
    free(store);
}

void tc_ballots_reach(struct tc_ballots *store, uint16_t replica, uint64_t number)
{
    assert(replica < store->options.n);
    if (number <= store->at[replica])
        return;
    store->at[replica] = number;
    for (uint32_t i = 0; i < store->options.n; i++) {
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
    return number >= store->refused_low && number <= store->refused_high;
}

static struct tc_ballot_slot *refuse(struct tc_ballots *store, uint64_t number)
{
    store->refused_low = number < store->refused_low ? number : store->refused_low;
    store->refused_high = number > store->refused_high ? number : store->refused_high;
    return NULL;
}

struct tc_ballot_slot *tc_ballots_open(struct tc_ballots *store, uint64_t number)
{
    struct tc_ballot_slot **place = &store->slots[number & (store->options.slots - 1)], *slot = *place;
    if (slot && slot->number >= number)
        return slot->number == number ? slot : NULL;
    if (number > store->reached && number - store->reached > store->options.slots / 2)
        return refuse(store, number);
    if (!slot) {
        slot = *place = calloc(1, sizeof *slot);
        if (!slot)
            return refuse(store, number);
        tc_arena_init(&slot->arena, store->options.slot_bytes);
    } else if (store->options.on_close) {
        store->options.on_close(store->options.self, slot);
    }
    tc_arena_reset(&slot->arena);
    *slot = (struct tc_ballot_slot){
        .number = number, .is_open = true, .is_partial = was_refused(store, number), .arena = slot->arena};
    store->top = number > store->top ? number : store->top;
    return slot;
}

struct tc_ballot_slot *tc_ballots_slot(const struct tc_ballots *store, uint64_t number)
{
    struct tc_ballot_slot *slot = store->slots[number & (store->options.slots - 1)];
    return slot && slot->number == number ? slot : NULL;
}

bool tc_ballots_is_complete(const struct tc_ballots *store, uint64_t number)
{
    const struct tc_ballot_slot *slot = store->slots[number & (store->options.slots - 1)];
    if (slot && slot->number >= number)
        return slot->number == number && !slot->is_partial;
    return !was_refused(store, number);
}

bool tc_ballots_is_same_value(const struct tc_value *a, const struct tc_value *b)
{
    return a->state == b->state && (a->state != TC_VALUE_BYTES || memcmp(a->bytes, b->bytes, TC_VALUE_SIZE) == 0);
}

struct tc_ballot *tc_ballots_find(const struct tc_ballot_slot *slot, const struct tc_ballot_key *key)
{
    for (struct tc_ballot *b = slot->newest; b; b = b->older)
        if (b->key.step == key->step && b->key.view == key->view && b->key.tag == key->tag &&
            tc_ballots_is_same_value(&b->key.value, &key->value))
            return b;
    return NULL;
}

void *tc_ballots_alloc(struct tc_ballot_slot *slot, size_t size)
{
    void *bytes = tc_arena_zalloc(&slot->arena, size);
    slot->is_partial |= !bytes;
    return bytes;
}

struct tc_ballot *tc_ballots_add(const struct tc_ballots *store, struct tc_ballot_slot *slot,
                                 const struct tc_ballot_key *key)
{
    struct tc_ballot *b = tc_ballots_find(slot, key);
    if (b)
        return b;
    slot->is_partial |= slot->ballot_count == BALLOTS_MAX;
    b = slot->ballot_count < BALLOTS_MAX ? tc_ballots_alloc(slot, sizeof *b + store->options.n * sizeof b->offered[0])
                                         : NULL;
    if (!b)
        return NULL;
    b->key = *key;
    b->older = slot->newest;
    slot->newest = b;
    slot->ballot_count++;
    return b;
}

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
        snprintf(out.text, sizeof out.text, "those of %u (%.56s)", justify_count(set), tc_ballots_list(set).text);
    return out;
}
