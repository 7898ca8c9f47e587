/* Which node is at each side of a connection, and the keys with which turncoat stands for it. */
#include "identity.h"
#include "proxy/base/cursor.h"
#include "stack.h"

#include <assert.h>
#include <sodium.h>
#include <string.h>

static bool is_replica(const struct tc_stack *s, unsigned side)
{
    return s->config.nodes[side] < s->config.identity_count;
}

int tc_stack_find_identities(struct tc_stack *s)
{
    if (!tc_link_security(s->config.link))
        return 0;
    if (!is_replica(s, 1))
        return tc_error_set(&s->err, TC_EKEY, "the node that listens is no replica, so its identity is not known");
    for (unsigned side = 0; side < 2; side++) {
        if (!is_replica(s, side))
            continue;
        s->identities[side] = s->config.identities[s->config.nodes[side]];
        if (s->identities[side].kind == TC_IDENTITY_NONE)
            return tc_error_set(&s->err, TC_EKEY, "the key of replica %u's links is missing", s->config.nodes[side]);
    }
    return 0;
}

const struct tc_identity *tc_layer_identity(const struct tc_layer *l, unsigned side)
{
    return l->stack->identities[side].kind == TC_IDENTITY_NONE ? NULL : &l->stack->identities[side];
}

const struct tc_identity *tc_layer_proved(const struct tc_layer *l, unsigned side)
{
    return l->stack->proved[side].kind == TC_IDENTITY_NONE ? NULL : &l->stack->proved[side];
}

/* The replica with this public key, or TC_NODE_NONE. `out` then has its secret, too. */
static uint16_t find_owner(const struct tc_stack *s, const struct tc_identity *proved, struct tc_identity *out)
{
    for (uint16_t node = 0; node < s->config.identity_count; node++) {
        const struct tc_identity *given = &s->config.identities[node];
        *out = *given;
        /* A key file with 32 bare bytes does not say of which kind they are. */
        if (given->kind != TC_IDENTITY_NONE && given->kind != proved->kind)
            (void)tc_identity_make(proved->kind, given->secret, out);
        if (tc_identity_is_same(out, proved))
            return node;
    }
    sodium_memzero(out, sizeof *out);
    return TC_NODE_NONE;
}

static int report_dialler(struct tc_stack *s, uint16_t node)
{
    const uint8_t number[] = {(uint8_t)(node >> 8), (uint8_t)node};
    const struct tc_piece piece = {.name = {(const uint8_t *)TC_PIECE_DIALLER, sizeof TC_PIECE_DIALLER - 1},
                                   .payload = {number, sizeof number}};
    s->io->has_dialler = true;
    s->io->dialler = s->config.nodes[0] = node;
    return s->has_names ? tc_piece_append(&piece, &s->io->frames[0]) : 0;
}

/* A dialler with the key of no replica passes unread. If it is too late for that, the listener gets to know it by
 * another key, which is the same on all of its connections. */
static int name_dialler(struct tc_stack *s)
{
    const struct tc_identity *proved = &s->proved[0];
    uint8_t seed[32];
    const uint16_t owner = find_owner(s, proved, &s->identities[0]);
    if (owner == TC_NODE_NONE && s->taps[TC_TAP_WIRE].layer) {
        tc_link_write_id(s->config.link, proved, s->io->found_id);
        return tc_error_set(&s->err, TC_EKEY, "the dialler has the id %.53s, which is no replica's", s->io->found_id);
    }
    if (owner != TC_NODE_NONE)
        return report_dialler(s, owner);
    char id[TC_IDENTITY_ID_SIZE];
    tc_link_write_id(s->config.link, proved, id);
    s->config.nodes[0] = TC_CLIENT_FIRST;
    tc_layer_note(s->bottom, 0, "no replica's `identity` has the dialler's id %.53s, so it counts as a client", id);
    crypto_generichash(seed, sizeof seed, proved->public_key, proved->public_len, s->config.secret,
                       sizeof s->config.secret);
    const int status = tc_identity_make(proved->kind, seed, &s->identities[0]);
    s->identities[0].is_stand_in = true;
    sodium_memzero(seed, sizeof seed);
    return status ? status : report_dialler(s, TC_CLIENT_FIRST);
}

static int check_replica(struct tc_stack *s, unsigned side)
{
    char expected[TC_IDENTITY_ID_SIZE];
    const uint16_t node = s->config.nodes[side];
    if (s->identities[side].is_stand_in || tc_identity_is_same(&s->identities[side], &s->proved[side]))
        return 0;
    const uint16_t owner = find_owner(s, &s->proved[side], &s->identities[side]);
    if (owner == node)
        return 0;
    s->identities[side] = s->config.identities[node];
    tc_link_write_id(s->config.link, &s->identities[side], expected);
    tc_link_write_id(s->config.link, &s->proved[side], s->io->found_id);
    if (s->config.link->is_always_read)
        return tc_error_set(&s->err, TC_EKEY, "expected the node with the id %s here, found %s", expected,
                            s->io->found_id);
    if (owner != TC_NODE_NONE)
        return tc_error_set(&s->err, TC_EKEY, "wrong key: replica %u has the `identity` that is given for replica %u",
                            node, owner);
    return tc_error_set(&s->err, TC_EKEY, "wrong key: replica %u has the id %.53s, but its `identity` gives %.53s",
                        node, s->io->found_id, expected);
}

int tc_layer_prove(struct tc_layer *l, unsigned side, enum tc_identity_kind kind, struct tc_slice public_key)
{
    struct tc_stack *s = l->stack;
    struct tc_identity *proved = &s->proved[side];
    assert(kind != TC_IDENTITY_NONE);
    if (public_key.len == 0 || public_key.len > sizeof proved->public_key)
        return tc_error_set(l->err, TC_EMALFORMED, "the handshake has a public key of %zu bytes", public_key.len);
    *proved = (struct tc_identity){.kind = kind, .public_len = public_key.len};
    memcpy(proved->public_key, public_key.data, public_key.len);
    assert(side == 0 || is_replica(s, side));
    return is_replica(s, side) ? check_replica(s, side) : name_dialler(s);
}

int tc_layer_reject_key(struct tc_layer *l, unsigned side)
{
    return tc_error_set(l->err, TC_EKEY, "wrong key: the `identity` of replica %u does not open the handshake of %s",
                        l->config->nodes[side], l->class->name);
}

void tc_layer_derive(const struct tc_layer *l, unsigned side, const char *purpose, uint8_t out[static 32])
{
    crypto_generichash_state state;
    uint8_t label[9];
    struct tc_writer w = tc_writer_into(label, sizeof label);
    tc_writer_u64(&w, l->config->number);
    tc_writer_u8(&w, (uint8_t)side);
    crypto_generichash_init(&state, l->config->secret, sizeof l->config->secret, 32);
    crypto_generichash_update(&state, label, sizeof label);
    crypto_generichash_update(&state, (const uint8_t *)purpose, strlen(purpose));
    crypto_generichash_final(&state, out, 32);
    sodium_memzero(&state, sizeof state);
}
