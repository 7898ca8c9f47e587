/* The ids of messages in IHAVE. A node that is told of a message asks for it, and lowers the score of the announcer if
 * it does not come. So two kinds of ids are removed: those of messages that the attack has dropped on this link, and,
 * towards a traitor, those of messages in its own name.
 *
 *   go-libp2p      the origin's peer id, then the 8 bytes of the sequence number
 *   js-libp2p      the origin's encoded key, then those 8 bytes
 *   rust-libp2p    the origin's peer id in base58, then the sequence number in decimal digits
 *   by content     SHA-256 of the data, or its first 20 bytes. Other functions are not recognised. */
#include "gossipsub.h"

#include "proxy/base/bytes.h"
#include "proxy/base/random.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#define DROPPED_SIZE    16384 /* hashes of ids; a new one overwrites the one in its place */
#define SEQNO_TEXT_SIZE 21
#define SHORT_HASH_SIZE 20

enum { IHAVE_ID = 2 };
enum { FORM_GO, FORM_JS, FORM_RUST, FORMS };

/* How the ids of one origin begin. */
struct prefixes {
    struct tc_slice forms[FORMS];
    char base58[TC_LIBP2P_BASE58_MAX];
};

static void write_prefixes(struct tc_slice peer, struct prefixes *out)
{
    out->forms[FORM_GO] = peer;
    out->forms[FORM_RUST] = tc_libp2p_write_base58(peer, out->base58);
    tc_slice_take(&peer, 2);
    out->forms[FORM_JS] = peer;
}

static void remember_id(uint64_t *dropped, struct tc_slice id)
{
    const uint64_t hash = tc_random_fold_bytes(0, id);
    dropped[hash % DROPPED_SIZE] = hash;
}

static void remember_origin(uint64_t *dropped, struct tc_slice origin, struct tc_slice seqno)
{
    struct prefixes prefixes;
    struct tc_cursor c = tc_cursor_over(seqno);
    char decimal[SEQNO_TEXT_SIZE];
    snprintf(decimal, sizeof decimal, "%" PRIu64, tc_cursor_u64(&c));
    if (!tc_cursor_done(&c) || origin.len > TC_LIBP2P_PEER_MAX)
        return;
    write_prefixes(origin, &prefixes);
    for (unsigned form = 0; form < FORMS; form++) {
        uint8_t id[TC_LIBP2P_BASE58_MAX + SEQNO_TEXT_SIZE];
        struct tc_writer w = tc_writer_into(id, sizeof id);
        tc_writer_slice(&w, prefixes.forms[form]);
        tc_writer_slice(&w, form == FORM_RUST ? tc_libp2p_wrap_text(decimal) : seqno);
        remember_id(dropped, tc_writer_bytes(&w));
    }
}

void tc_gossipsub_note_dropped(struct tc_gossipsub *g, unsigned from, const struct tc_pubsub_message *message)
{
    const struct tc_slice data = message->fields[TC_PUBSUB_DATA], seqno = message->fields[TC_PUBSUB_SEQNO];
    uint8_t hash[crypto_hash_sha256_BYTES];
    if (!g->dropped[from])
        g->dropped[from] = calloc(DROPPED_SIZE, sizeof *g->dropped[from]);
    if (!g->dropped[from]) /* The attack then sees the message again when it is fetched. */
        return;
    if (g->base.link->message_id == TC_MESSAGE_ID_ORIGIN && seqno.len > 0) {
        remember_origin(g->dropped[from], message->fields[TC_PUBSUB_ORIGIN], seqno);
        return;
    }
    crypto_hash_sha256(hash, data.data, data.len);
    remember_id(g->dropped[from], (struct tc_slice){hash, sizeof hash});
    remember_id(g->dropped[from], (struct tc_slice){hash, SHORT_HASH_SIZE});
}

/* `dropped` and `traitor` may be NULL. */
static bool is_hidden(struct tc_slice id, const uint64_t *dropped, const struct prefixes *traitor)
{
    for (unsigned form = 0; traitor && form < FORMS; form++)
        if (tc_libp2p_has_prefix(id, traitor->forms[form]))
            return true;
    const uint64_t hash = tc_random_fold_bytes(0, id);
    return dropped && dropped[hash % DROPPED_SIZE] == hash;
}

bool tc_gossipsub_append_ihave(struct tc_gossipsub *g, unsigned from, const struct tc_libp2p_field *ihave,
                               struct tc_bytes *out)
{
    /* After the attack, nodes may fetch what they have missed. */
    const uint64_t *dropped = tc_layer_io(&g->base)->is_passive ? NULL : g->dropped[from];
    const bool is_to_traitor = tc_layer_is_traitor(&g->base, !from);
    if (!dropped && !is_to_traitor)
        return tc_bytes_append(out, ihave->whole) == 0;
    uint8_t peer[TC_LIBP2P_PEER_MAX];
    struct prefixes receiver;
    write_prefixes(tc_libp2p_write_peer(tc_layer_identity(&g->base, !from), peer), &receiver);

    TC_AUTO(tc_bytes) kept = {0};
    struct tc_libp2p_field field;
    bool has_room = true, has_id = false;
    for (struct tc_slice rest = ihave->value; has_room && tc_libp2p_take_field(&rest, &field);) {
        if (field.number == IHAVE_ID && is_hidden(field.value, dropped, is_to_traitor ? &receiver : NULL))
            continue;
        has_id |= field.number == IHAVE_ID;
        has_room = tc_bytes_append(&kept, field.whole) == 0;
    }
    if (has_room && has_id)
        has_room = tc_libp2p_append_field(out, ihave->number, tc_bytes_slice(&kept));
    return has_room;
}
