/* The queries of the vote store: signers, messages and valid signatures. */
#include <string.h>

#include "proxy/base/nodeset.h"
#include "votes_internal.h"

/* The start of the next cache line in a row. */
static size_t next_cache_line(size_t at)
{
    return ((at + TC_TABLE_HEAD_SIZE + 63) & ~(size_t)63) - TC_TABLE_HEAD_SIZE;
}

/* Every message reads the sets of one value and the references of one signer: both start with a cache line, since the
 * sets are whole lines. */
void tc_votes_layout(struct tc_votes *votes)
{
    const size_t set_size = votes->words * sizeof(uint64_t);
    votes->convicted_at =
        (offsetof(struct tc_slot, values) + votes->values_max * sizeof(struct tc_value) + 7) & ~(size_t)7;
    votes->sets_at = next_cache_line(votes->convicted_at + set_size);
    votes->references_at = votes->sets_at + (size_t)votes->values_max * votes->column_count * VOTE_SETS * set_size;
    const size_t references = (size_t)2 * votes->column_count * votes->n;
    votes->hashes_at = votes->references_at + references * sizeof(struct vote_reference);
    votes->row_size = votes->hashes_at + references * sizeof(uint32_t);
    votes->row_used = votes->hashes_at - (votes->sets_at - votes->convicted_at - set_size);
}

void tc_votes_drop_stale(struct tc_votes *votes)
{
    size_t kept = 0;
    for (size_t i = 0; i < votes->current_count; i++) {
        struct tc_vote vote = votes->current[i];
        /* the current row is the newest, so an older vote never reused it */
        if (vote.slot != votes->last_slot || i + 1 == votes->current_count)
            votes->current[kept++] = vote;
    }
    votes->current_count = kept;
}

enum tc_kind tc_votes_column_kind(const struct tc_votes *votes, uint8_t column)
{
    return column < votes->column_count ? votes->columns[column].kind : TC_KIND_OTHER;
}

enum tc_phase tc_votes_column_phase(const struct tc_votes *votes, uint8_t column)
{
    return column < votes->column_count ? votes->columns[column].phase : TC_PHASE_NONE;
}

const char *tc_votes_column_name(const struct tc_votes *votes, uint8_t column)
{
    return column < votes->column_count ? votes->columns[column].name : "";
}

bool tc_votes_column_signed(const struct tc_votes *votes, uint8_t column)
{
    return column < votes->column_count && votes->columns[column].is_signed;
}

uint8_t tc_votes_column_count(const struct tc_votes *votes)
{
    return votes->column_count;
}

struct tc_slot *tc_votes_slot_at(const struct tc_votes *votes, uint32_t index)
{
    return tc_table_row(votes->table, index);
}

struct tc_nodeset tc_votes_signers(const struct tc_votes *votes, const struct tc_slot *slot, uint8_t column,
                                   uint8_t value, bool proposer)
{
    struct tc_nodeset out = {0};
    const uint64_t *set = votes_set(votes, slot, VOTE_SIGNERS, column, value);
    memcpy(out.words, set, votes->words * sizeof *set);
    if (!proposer || votes->columns[column].phase != TC_PHASE_PREPARE)
        return out;
    uint8_t propose = votes->column_of[TC_KIND_PROPOSE][TC_PHASE_NONE];
    if (propose == TC_NO_COLUMN)
        return out;
    set = votes_set(votes, slot, VOTE_SIGNERS, propose, value);
    for (uint32_t i = 0; i < votes->words; i++)
        out.words[i] |= set[i];
    return out;
}

bool tc_votes_is_full(const struct tc_votes *votes, const struct tc_slot *slot)
{
    return slot->value_count == votes->values_max;
}

bool tc_votes_has_many_proposers(const struct tc_votes *votes)
{
    return votes->has_many_proposers;
}

/* Votes that name their values otherwise are compared outside the store. */
bool tc_votes_has_unjudged_rivals(const struct tc_votes *votes)
{
    const bool has_spared_name =
        votes->has_many_proposers && votes->protocol->read_name && !votes->protocol->has_one_proposer;
    return !votes->protocol->is_leaderless && (votes->has_spared_vote || has_spared_name);
}

bool tc_votes_are_rivals(const struct tc_votes *votes, const struct tc_slot *slot, uint8_t column, uint8_t a, uint8_t b)
{
    if (!votes->has_many_proposers || votes->columns[column].kind != TC_KIND_VOTE)
        return true;
    if (votes->protocol->has_one_proposer && slot->has_view) /* a slot without a view has several leaders in turn */
        return true;
    for (uint8_t at = 0; at < votes->column_count; at++)
        for (uint32_t i = 0; votes->columns[at].kind == TC_KIND_PROPOSE && i < votes->words; i++)
            if (votes_set(votes, slot, VOTE_SIGNERS, at, a)[i] & votes_set(votes, slot, VOTE_SIGNERS, at, b)[i])
                return true;
    return false;
}

bool tc_votes_outlasts_view(const struct tc_votes *votes, uint64_t view)
{
    const struct tc_protocol *protocol = votes->protocol;
    if (protocol->views_restart || protocol->has_epochs)
        return false;
    if (protocol->has_lasting_views)
        return !votes->views.has_epochs;
    return !protocol->may_restart_views || tc_views_outlast(&votes->views, view);
}

bool tc_votes_is_quorum(const struct tc_votes *votes, const struct tc_slot *slot, uint8_t column,
                        const struct tc_nodeset *signers)
{
    const struct tc_statement what = {.kind = votes->columns[column].kind,
                                      .phase = votes->columns[column].phase,
                                      .epoch = slot->epoch,
                                      .sequence = slot->sequence,
                                      .has_epoch = slot->has_epoch,
                                      .has_sequence = slot->has_sequence};
    return tc_is_quorum_for(votes->protocol, votes->env, signers, &what);
}

bool tc_votes_knows(const struct tc_votes *votes, const struct tc_slot *slot, uint8_t column, uint8_t value,
                    uint16_t signer)
{
    return signer < votes->n && votes_bit(votes_set(votes, slot, VOTE_SIGNERS, column, value), signer);
}

bool tc_votes_spoken(const struct tc_votes *votes, const struct tc_slot *slot, uint8_t column, uint8_t value,
                     uint16_t signer)
{
    return signer < votes->n && votes_bit(votes_set(votes, slot, VOTE_SPOKEN, column, value), signer);
}

bool tc_votes_frame(const struct tc_votes *votes, const struct tc_slot *slot, uint8_t column, uint8_t value,
                    uint16_t signer, struct tc_kept_frame *out)
{
    if (!tc_votes_knows(votes, slot, column, value, signer))
        return false;
    const struct vote_reference *at = votes_find_reference(votes, slot, column, value, signer);
    return at && tc_frames_get(votes->frames, at->frame, out);
}

bool tc_votes_offered(const struct tc_votes *votes, const struct tc_slot *slot, uint8_t column, uint8_t value,
                      uint16_t signer, uint16_t to)
{
    if (to >= votes->n || !tc_votes_knows(votes, slot, column, value, signer))
        return false;
    const struct vote_reference *at = votes_find_reference(votes, slot, column, value, signer);
    return at && votes->n <= OFFERED_MAX && (at->offered >> to & 1);
}

bool tc_votes_keeps_offers(const struct tc_votes *votes)
{
    return votes->n <= OFFERED_MAX;
}

static void forget_vote(struct tc_votes *votes, struct tc_slot *slot, uint8_t column, uint8_t value, uint16_t signer)
{
    uint64_t bit = UINT64_C(1) << (signer % 64);
    votes_set(votes, slot, VOTE_SIGNERS, column, value)[signer / 64] &= ~bit;
    votes_set(votes, slot, VOTE_SPOKEN, column, value)[signer / 64] &= ~bit;
    for (uint32_t plane = 0; plane < 2; plane++) {
        struct vote_reference *at = votes_reference(votes, slot, plane, column, signer);
        if (at->value == value)
            *at = (struct vote_reference){0};
    }
}

static uint64_t hash_subject(const struct tc_statement *s)
{
    const struct tc_slice value = {s->value.bytes, s->value.state == TC_VALUE_BYTES ? TC_VALUE_SIZE : 0};
    return tc_random_fold_bytes(tc_table_key(s->epoch, s->view, s->sequence), value);
}

static struct checked *find_checked(struct tc_votes *votes, const struct tc_statement *s)
{
    for (uint32_t i = 0; i < CHECKED_MAX; i++) {
        struct checked *c = &votes->checked[i];
        if (c->signature_len == s->signature.len && c->body_len == s->body.len && c->signer == s->signer &&
            c->type == s->type && memcmp(c->bytes + c->body_len, s->signature.data, s->signature.len) == 0 &&
            memcmp(c->bytes, s->body.data, s->body.len) == 0 && c->subject == hash_subject(s))
            return c;
    }
    return NULL;
}

static int verify_statement(struct tc_votes *votes, const struct tc_statement *s)
{
    if (votes->verified >= VERIFY_FIRST + votes->now_ns / VERIFY_EVERY_NS)
        return TC_ELIMIT;
    votes->verified++;
    const int status = votes->protocol->verify(votes->protocol, votes->env, s);
    if (s->body.len == 0 || s->body.len + s->signature.len > CHECKED_SIZE)
        return status;
    struct checked *c = &votes->checked[votes->checked_next++ % CHECKED_MAX];
    memcpy(c->bytes, s->body.data, s->body.len);
    memcpy(c->bytes + s->body.len, s->signature.data, s->signature.len);
    c->body_len = s->body.len;
    c->signature_len = s->signature.len;
    c->subject = hash_subject(s);
    c->signer = s->signer;
    c->type = s->type;
    c->status = status;
    return status;
}

bool tc_votes_reads_part(const struct tc_votes *votes, uint8_t type, enum tc_part part)
{
    return !votes->protocol->has_partial_rows || (votes->parts_seen[type] & part);
}

int tc_votes_check(struct tc_votes *votes, const struct tc_statement *s)
{
    if (s->signature.len == 0 && !votes->protocol->rows[s->type].is_signed)
        return 0; /* unsigned types are their link's, which the protocol has checked */
    if (s->signature.len == 0)
        return tc_votes_reads_part(votes, s->type, TC_PART_SIGNATURE) ? TC_ESIGNATURE : TC_EKEY;
    const struct checked *known = find_checked(votes, s);
    return known ? known->status : verify_statement(votes, s);
}

int tc_votes_check_carried(struct tc_votes *votes, const struct tc_statement *s)
{
    const uint8_t column = tc_votes_column(votes, s);
    struct tc_slot *slot = column == TC_NO_COLUMN ? NULL : tc_votes_slot(votes, s);
    const int value = slot ? tc_votes_value(slot, &s->value) : -1;
    if (value < 0 || s->signature.len == 0 || !tc_votes_spoken(votes, slot, column, (uint8_t)value, s->signer))
        return tc_votes_check(votes, s);
    const struct vote_reference *own = votes_find_reference(votes, slot, column, (uint8_t)value, s->signer);
    const bool is_same = own && !own->has_forgery && *votes_kept_hash(votes, slot, own) == votes_hash_signature(s);
    return is_same ? 0 : tc_votes_check(votes, s);
}

/* The statement in the kept message that is this vote, or NULL. */
static const struct tc_statement *find_statement(const struct tc_votes *votes, const struct tc_message *m,
                                                 const struct tc_slot *slot, uint8_t column, uint8_t value,
                                                 uint16_t signer)
{
    for (uint32_t i = 0; i < m->statement_count; i++) {
        const struct tc_statement *s = &m->statements[i];
        if (tc_votes_is_of(slot, s) && s->signer == signer && tc_votes_column(votes, s) == column &&
            tc_votes_value(slot, &s->value) == value)
            return s;
    }
    return NULL;
}

int tc_votes_verify(struct tc_votes *votes, struct tc_slot *slot, uint8_t column, uint8_t value, uint16_t signer)
{
    struct tc_kept_frame kept;
    if (!tc_votes_frame(votes, slot, column, value, signer, &kept))
        return TC_ENOT_FOUND;
    struct tc_message m = {.from = kept.from,
                           .to = kept.to,
                           .touched = tc_nodeset_has(&votes->signed_for, kept.from) ||
                                      (votes->faults && tc_nodeset_has(&votes->faults->signed_for, kept.from))};
    tc_arena_reset(&votes->arena);
    if (tc_protocol_decode(votes->protocol, votes->env, kept.bytes, &votes->arena, &m) != 0)
        return TC_ENOT_FOUND;
    const struct tc_statement *s = find_statement(votes, &m, slot, column, value, signer);
    if (!s)
        return TC_ENOT_FOUND;
    int status = tc_votes_check(votes, s);
    if (status == TC_ESIGNATURE)
        forget_vote(votes, slot, column, value, signer);
    return status;
}

int tc_votes_attribute(struct tc_votes *votes, struct tc_slot *slot, uint8_t column, uint8_t value, uint16_t signer)
{
    const int status = tc_votes_verify(votes, slot, column, value, signer);
    const bool is_missing = status == TC_EKEY || status == TC_ENOT_FOUND;
    return is_missing && tc_votes_spoken(votes, slot, column, value, signer) ? 0 : status;
}

void tc_votes_convict(struct tc_votes *votes, struct tc_slot *slot, uint16_t signer)
{
    uint64_t *set = (uint64_t *)(void *)((uint8_t *)slot + votes->convicted_at);
    set[signer / 64] |= UINT64_C(1) << (signer % 64);
}

bool tc_votes_convicted(const struct tc_votes *votes, const struct tc_slot *slot, uint16_t signer)
{
    const uint64_t *set = (const uint64_t *)(const void *)((const uint8_t *)slot + votes->convicted_at);
    return votes_bit(set, signer);
}

uint64_t tc_votes_crowded(const struct tc_votes *votes)
{
    return votes->crowded;
}

uint64_t tc_votes_slots(const struct tc_votes *votes)
{
    return votes->slots;
}

uint8_t tc_votes_last_column(const struct tc_votes *votes)
{
    for (uint8_t column = tc_votes_column_count(votes); column-- > 0;)
        if (tc_votes_column_kind(votes, column) == TC_KIND_VOTE)
            return column;
    return TC_NO_COLUMN;
}
