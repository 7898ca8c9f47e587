/* Signatures: a cache of verdicts (verified, or known to be genuine because the sender itself sent the message), with
 * 64-bit hashes of the signed texts as entries; and offered votes, which are verified as late as possible. */
#include "justify_parts.h"
#include "proxy/base/random.h"
#include <stdlib.h>

#define TEXT_BODY_MAX 96
#define TEXTS_MAX     8 /* of one ballot; further ones are verified at once */

/* A vote or proposal with a signature that is not verified yet. */
struct justify_text {
    struct justify_text *next;
    struct justify_set receivers;
    uint16_t signer;
    uint8_t type, body_len;
    uint8_t signature[TC_SIGNATURE_SIZE];
    uint8_t body[];
};

/* The key of a signed text. The lowest bit of a cache entry is the verdict; 0 is an empty entry. */
static uint64_t text_key(uint32_t type, uint32_t signer, struct tc_slice body, struct tc_slice signature)
{
    const uint64_t text = tc_random_fold_bytes((uint64_t)type << 32 | signer, body);
    const uint64_t h = tc_random_fold(text, tc_random_fold_bytes(1, signature)) & ~UINT64_C(1);
    return h ? h : 2;
}

/* 1 genuine, 0 false, -1 unknown. */
static int find_verdict(const struct tc_justifier *j, uint32_t type, uint32_t signer, struct tc_slice body,
                        struct tc_slice signature)
{
    const uint64_t h = text_key(type, signer, body, signature);
    const uint64_t entry = j->genuine[(h >> 1) & (j->genuine_size - 1)];
    return (entry & ~UINT64_C(1)) == h ? (int)(entry & 1) : -1;
}

/* Makes the cache four times larger. Without memory, entries are just replaced earlier. */
static void grow_cache(struct tc_justifier *j)
{
    const uint32_t size = 4 * j->genuine_size <= GENUINE_MAX ? 4 * j->genuine_size : GENUINE_MAX;
    uint64_t *grown = calloc(size, sizeof *grown);
    if (!grown)
        return;
    j->genuine_count = 0;
    for (uint32_t i = 0; i < j->genuine_size; i++) {
        if (j->genuine[i] == 0)
            continue;
        grown[(j->genuine[i] >> 1) & (size - 1)] = j->genuine[i];
        j->genuine_count++; /* no collisions: the index has more bits of the same hash */
    }
    free(j->genuine);
    j->genuine = grown;
    j->genuine_size = size;
}

void tc_justify_cache_verdict(struct tc_justifier *j, uint32_t type, uint32_t signer, struct tc_slice body,
                              struct tc_slice signature, bool genuine)
{
    const uint64_t h = text_key(type, signer, body, signature);
    uint64_t *entry = &j->genuine[(h >> 1) & (j->genuine_size - 1)];
    if (j->genuine_size < GENUINE_MAX) /* the count only decides on growth, and reading the entry is a cache miss */
        j->genuine_count += *entry == 0;
    *entry = h | (genuine ? 1 : 0);
    if (j->genuine_count > j->genuine_size / 4 && j->genuine_size < GENUINE_MAX)
        grow_cache(j);
}

bool tc_justify_is_genuine(struct tc_justifier *j, const Wire__Envelope *envelope)
{
    const struct tc_slice body = tc_wire_slice(envelope->body), signature = tc_wire_slice(envelope->signature);
    const int known = find_verdict(j, (uint32_t)envelope->type, envelope->sender, body, signature);
    if (known >= 0)
        return known != 0;
    const int rc = tc_wire_verify(&j->env, envelope);
    /* If the key is missing, the signature counts as genuine. */
    const bool genuine = rc == 0 || rc == TC_EKEY;
    tc_justify_cache_verdict(j, (uint32_t)envelope->type, envelope->sender, body, signature, genuine);
    return genuine;
}

/* ---- offered votes ---- */

static bool is_genuine_text(struct tc_justifier *j, uint32_t type, uint16_t signer, struct tc_slice body,
                            const uint8_t *signature)
{
    Wire__Envelope envelope = WIRE__ENVELOPE__INIT;
    envelope.type = type;
    envelope.sender = signer;
    envelope.body = tc_wire_binary(body);
    envelope.signature = tc_wire_binary((struct tc_slice){signature, TC_SIGNATURE_SIZE});
    return tc_justify_is_genuine(j, &envelope);
}

/* Keeps the statement for later verification. False: there is no room for it. */
static bool keep_text(struct tc_ballot_slot *slot, struct justify_votes *votes, uint16_t replica,
                      const struct tc_statement *s)
{
    struct justify_text *text = votes->texts;
    uint32_t count = 0;
    for (; text; text = text->next, count++)
        if (text->signer == s->signer && text->body_len == s->body.len &&
            memcmp(text->signature, s->signature.data, TC_SIGNATURE_SIZE) == 0 &&
            memcmp(text->body, s->body.data, s->body.len) == 0)
            break;
    if (!text) {
        const bool fits = count < TEXTS_MAX && s->body.len <= TEXT_BODY_MAX;
        text = fits ? tc_arena_alloc(&slot->arena, sizeof *text + s->body.len) : NULL;
        if (!text)
            return false;
        *text = (struct justify_text){
            .next = votes->texts, .signer = s->signer, .type = s->type, .body_len = (uint8_t)s->body.len};
        memcpy(text->signature, s->signature.data, TC_SIGNATURE_SIZE);
        memcpy(text->body, s->body.data, s->body.len);
        votes->texts = text;
    }
    justify_add(&text->receivers, replica);
    return true;
}

/* Whether a statement of doubtful origin is known to be genuine now. If it is unknown, it is kept as a text. */
static bool check_or_keep(struct tc_justifier *j, struct tc_ballot_slot *slot, struct justify_votes *votes,
                          uint16_t replica, const struct tc_statement *s)
{
    const int known =
        s->signature.len == TC_SIGNATURE_SIZE ? find_verdict(j, s->type, s->signer, s->body, s->signature) : 0;
    if (known >= 0)
        return known != 0;
    return !keep_text(slot, votes, replica, s) && is_genuine_text(j, s->type, s->signer, s->body, s->signature.data);
}

void tc_justify_offer(struct tc_justifier *j, uint16_t replica, const struct tc_statement *s, enum justify_class class,
                      bool genuine)
{
    const struct tc_ballot_key key = tc_justify_key(s, class);
    struct tc_ballot_slot *slot =
        s->value.state != TC_VALUE_ABSENT && s->signer < j->n ? tc_justify_slot(j, s->sequence) : NULL;
    struct tc_ballot *ballot = slot ? tc_ballots_add(j->sequences, slot, &key) : NULL;
    if (!ballot)
        return;
    struct justify_votes *votes = ballot->data;
    if (genuine && !justify_has(&votes->cached, s->signer)) {
        tc_justify_cache_verdict(j, s->type, s->signer, s->body, s->signature, true);
        justify_add(&votes->cached, s->signer);
    }
    if (genuine || (!justify_has(&ballot->offered[replica], s->signer) && check_or_keep(j, slot, votes, replica, s)))
        justify_add(&ballot->offered[replica], s->signer);
}

struct justify_set tc_justify_offered(struct tc_justifier *j, const struct tc_ballot_slot *slot,
                                      const struct tc_ballot_key *key, uint16_t replica, uint32_t enough)
{
    struct tc_ballot *ballot = tc_ballots_find(slot, key);
    if (!ballot)
        return (struct justify_set){{0}};
    struct justify_votes *votes = ballot->data;
    if (!votes->texts || justify_count(&ballot->offered[replica]) >= enough)
        return ballot->offered[replica];
    for (const struct justify_text *text = votes->texts; text; text = text->next) {
        if (!is_genuine_text(j, text->type, text->signer, (struct tc_slice){text->body, text->body_len},
                             text->signature))
            continue;
        for (uint32_t r = 0; r < j->n; r++)
            if (justify_has(&text->receivers, r))
                justify_add(&ballot->offered[r], text->signer);
    }
    votes->texts = NULL;
    return ballot->offered[replica];
}
