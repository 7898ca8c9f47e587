#include "forgeries.h"

#include "proxy/protocol/relay.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define SETS 32768
#define WAYS 8 /* the newest comes first */

static uint64_t *find_set(const struct tc_engine *e, uint64_t hash)
{
    assert(e->forgeries);
    return &e->forgeries[(hash >> 32) % SETS * WAYS];
}

static bool has_hash(const uint64_t *set, uint64_t hash)
{
    for (size_t i = 0; i < WAYS; i++)
        if (set[i] == hash)
            return true;
    return false;
}

static void add_hash(struct tc_engine *e, uint64_t hash)
{
    uint64_t *set = find_set(e, hash);
    if (has_hash(set, hash))
        return;
    memmove(set + 1, set, (WAYS - 1) * sizeof *set);
    set[0] = hash;
}

void tc_engine_remember_forgery(struct tc_engine *e, const struct tc_message *m)
{
    if (!tc_relay_is_blind(e->protocol))
        return;
    if (!e->forgeries)
        e->forgeries = calloc((size_t)SETS * WAYS, sizeof *e->forgeries);
    e->out_of_memory |= !e->forgeries;
    if (!e->forgeries)
        return;
    add_hash(e, tc_relay_hash_content(e->protocol, m));
    add_hash(e, tc_relay_hash_payload(e->protocol, m->frame));
}

bool tc_engine_has_forged(const struct tc_engine *e, struct tc_slice frame)
{
    const uint64_t hash = tc_relay_hash_payload(e->protocol, frame);
    return has_hash(find_set(e, hash), hash);
}

bool tc_engine_is_relayed_forgery(const struct tc_engine *e, const struct tc_message *m)
{
    const uint64_t hash = tc_relay_hash_content(e->protocol, m);
    if (!has_hash(find_set(e, hash), hash))
        return false;
    if (m->statement_count == 0 || tc_relay_find_author(e->protocol, TC_NODES_MAX, m) != m->from ||
        tc_relay_is_authorless(e->protocol, m->statements))
        return true;
    /* A signed message with an unknown signer is attributed to its link. */
    return m->statements[0].signature.len > 0 &&
           e->protocol->verify(e->protocol, &e->config.env, m->statements) == TC_ESIGNATURE;
}
