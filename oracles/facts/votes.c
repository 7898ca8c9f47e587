#include "votes.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "proxy/base/bytes.h"
#include "proxy/base/names.h"
#include "proxy/base/nodeset.h"
#include "proxy/base/random.h"
#include "votes_internal.h"

static uint8_t find_column(const struct tc_votes *votes, enum tc_kind kind, enum tc_phase phase)
{
    if ((unsigned)kind >= TC_KIND_COUNT || (unsigned)phase >= TC_PHASE_COUNT)
        return TC_NO_COLUMN;
    return votes->column_of[kind][phase];
}

/* What findings call the row's messages. An opcode is no name for a sentence. */
static const char *find_column_name(const struct tc_protocol *protocol, const struct tc_message_row *row)
{
    bool is_shared = false; /* by rows of several phases */
    for (size_t i = 0; i < protocol->row_count; i++)
        is_shared |= protocol->rows[i].phase != row->phase && strcmp(protocol->rows[i].name, row->name) == 0;
    if (!is_shared && row->name[strspn(row->name, "0123456789")] != '\0')
        return row->name;
    return row->kind == TC_KIND_VOTE && row->phase != TC_PHASE_NONE ? tc_protocol_phase_name(protocol, row->phase)
                                                                    : tc_kind_name(row->kind);
}

static void init_columns(struct tc_votes *votes, const struct tc_protocol *protocol)
{
    memset(votes->column_of, TC_NO_COLUMN, sizeof votes->column_of);
    for (size_t i = 0; i < protocol->row_count; i++) {
        const struct tc_message_row *row = &protocol->rows[i];
        if (row->kind != TC_KIND_PROPOSE && row->kind != TC_KIND_VOTE && row->kind != TC_KIND_CHECKPOINT)
            continue;
        if (votes->column_of[row->kind][row->phase] != TC_NO_COLUMN)
            continue;
        assert(votes->column_count < TC_COLUMNS_MAX);
        votes->column_of[row->kind][row->phase] = votes->column_count;
        votes->columns[votes->column_count] =
            (struct column){row->kind, row->phase, find_column_name(protocol, row), row->is_signed,
                            tc_protocol_quorum_of(protocol, votes->env->cluster, row->kind, row->phase)};
        votes->column_count++;
    }
}

static uint8_t count_values(const struct tc_votes *votes)
{
    const uint32_t many = 2 * votes->n + 2;
    if (!votes->protocol->may_share_slots)
        return VALUES_USUAL;
    return many < UINT8_MAX ? (uint8_t)many : UINT8_MAX;
}

/* The number of slots that fit in the store's share of memory, which is twice as large for slots with many values. */
static uint32_t count_rows(const struct tc_votes *votes)
{
    size_t rows = (size_t)(votes->values_max > VALUES_USUAL ? 2 : 1) * SLOT_BYTES_MAX / votes->row_used;
    if (rows > SLOTS_MAX)
        rows = SLOTS_MAX;
    uint32_t power = 256;
    while ((size_t)power * 2 <= rows)
        power *= 2;
    return power;
}

struct tc_votes *tc_votes_new(const struct tc_protocol *protocol, const struct tc_protocol_env *env)
{
    struct tc_votes *votes = calloc(1, sizeof *votes);
    if (!votes)
        return NULL;
    votes->protocol = protocol;
    votes->env = env;
    votes->n = env->cluster->n;
    assert(votes->n > 0 && votes->n <= TC_REPLICAS_MAX);
    votes->words = (votes->n + 63) / 64;
    init_columns(votes, protocol);
    votes->values_max = count_values(votes);
    tc_votes_layout(votes);
    votes->table = tc_table_new(count_rows(votes), votes->row_size);
    votes->frames = tc_frames_new(FRAMES_SIZE);
    votes->current = malloc(TC_STATEMENTS_MAX * sizeof *votes->current);
    tc_arena_init(&votes->arena, TC_MESSAGE_ARENA_MAX);
    if (!votes->table || !votes->frames || !votes->current) {
        tc_votes_free(votes);
        return NULL;
    }
    return votes;
}

void tc_votes_free(struct tc_votes *votes)
{
    if (!votes)
        return;
    tc_table_free(votes->table);
    tc_frames_free(votes->frames);
    free(votes->current);
    tc_arena_free(&votes->arena);
    free(votes);
}

/* Rows are by view and sequence where a statement has both, so that all proposals and votes of a decision share one row
 * whatever conflict key the protocol gives each of them. Other statements use the protocol's key. */
static inline uint64_t statement_key(const struct tc_statement *s)
{
    if (s->kind == TC_KIND_CHECKPOINT || !s->has_view || !s->has_sequence)
        return tc_random_mix(s->slot, s->kind);
    return tc_table_key(s->epoch, s->view, s->sequence);
}

/* Whether the statement belongs to the row used last, as the copies of a broadcast do. */
static bool is_last_slot(const struct tc_votes *votes, const struct tc_statement *s)
{
    const struct tc_slot *last = votes->last_slot;
    return last && last->by_view && last->view == s->view && last->sequence == s->sequence && last->epoch == s->epoch &&
           s->has_view && s->has_sequence && s->kind != TC_KIND_CHECKPOINT;
}

int tc_votes_value(const struct tc_slot *slot, const struct tc_value *value)
{
    for (uint8_t i = 0; i < slot->value_count; i++)
        if (tc_values_equal(&slot->values[i], value))
            return i;
    return -1;
}

/* Whether the value has no votes left, because all were forged and dropped. */
static bool is_value_abandoned(const struct tc_votes *votes, const struct tc_slot *slot, uint8_t value)
{
    for (uint8_t column = 0; column < votes->column_count; column++) {
        const uint64_t *set = votes_set(votes, slot, VOTE_SIGNERS, column, value);
        for (uint32_t i = 0; i < votes->words; i++)
            if (set[i])
                return false;
    }
    return true;
}

/* Verifies votes that were not seen on their signer's own link, once for each slot, so that forged votes do not keep
 * genuine ones out. */
static void drop_forged_votes(struct tc_votes *votes, struct tc_slot *slot)
{
    if (slot->sifted)
        return;
    slot->sifted = true;
    for (uint8_t column = 0; column < votes->column_count; column++)
        for (uint8_t value = 0; value < slot->value_count; value++)
            for (uint16_t signer = 0; signer < votes->n; signer++)
                if (tc_votes_knows(votes, slot, column, value, signer) &&
                    !tc_votes_spoken(votes, slot, column, value, signer))
                    tc_votes_verify(votes, slot, column, value, signer);
}

/* The index of the value. A new value replaces an abandoned one if the slot is full. A convicted signer does not get
 * the room that is reserved for other proposers. -1: no room. */
static int put_slot_value(struct tc_votes *votes, struct tc_slot *slot, const struct tc_statement *s)
{
    const struct tc_value *value = &s->value;
    int index = tc_votes_value(slot, value);
    if (index >= 0)
        return index;
    if (slot->value_count < VALUES_USUAL ||
        (slot->value_count < votes->values_max && !tc_votes_convicted(votes, slot, s->signer))) {
        index = slot->value_count++;
    } else {
        drop_forged_votes(votes, slot);
        for (uint8_t i = 0; i < slot->value_count && index < 0; i++)
            if (is_value_abandoned(votes, slot, i))
                index = i;
        if (index < 0) {
            votes->crowded++;
            return -1;
        }
    }
    slot->values[index] = *value;
    return index;
}

static struct tc_slot *put_slot(struct tc_votes *votes, const struct tc_statement *s, uint64_t now_ns, uint32_t *flags)
{
    if (is_last_slot(votes, s))
        return votes->last_slot;
    bool fresh;
    const uint64_t key = statement_key(s);
    struct tc_slot *slot = tc_table_put(votes->table, key, &fresh);
    if (fresh) {
        slot->key = key;
        slot->epoch = s->epoch;
        slot->by_view = s->has_view && s->has_sequence && s->kind != TC_KIND_CHECKPOINT;
        slot->view = s->view;
        slot->sequence = s->sequence;
        slot->has_view = s->has_view;
        slot->has_epoch = s->has_epoch;
        slot->has_sequence = s->has_sequence;
        slot->first_ns = now_ns;
        votes->slots++;
        *flags |= TC_VOTE_NEW_SLOT;
    }
    votes->last_slot = slot;
    return slot;
}

static bool is_traitor(const struct tc_votes *votes, uint16_t node)
{
    return tc_nodeset_has(&votes->signed_for, node) ||
           (votes->faults && tc_nodeset_has(&votes->faults->signed_for, node));
}

static bool has_signed_otherwise(struct tc_votes *votes, const struct tc_slot *slot, uint8_t column, uint8_t value,
                                 uint16_t signer)
{
    for (uint8_t other = 0; other < slot->value_count; other++) {
        if (other == value || !votes_bit(votes_set(votes, slot, VOTE_SIGNERS, column, other), signer))
            continue;
        if (tc_votes_are_rivals(votes, slot, column, value, other))
            return true;
        votes->has_spared_vote |= !is_traitor(votes, signer);
    }
    return false;
}

/* `signer` sent a proposal: notes whether another correct replica sent a different one for the slot. */
static void note_proposer(struct tc_votes *votes, const struct tc_slot *slot, uint8_t column, uint8_t value,
                          uint16_t signer)
{
    if (votes->has_many_proposers || is_traitor(votes, signer))
        return;
    for (uint8_t other = 0; other < slot->value_count; other++)
        for (uint16_t i = 0; other != value && i < votes->n; i++)
            if (i != signer && !is_traitor(votes, i) && tc_votes_spoken(votes, slot, column, other, i))
                votes->has_many_proposers = true;
}

/* As tc_votes_signers with the proposer, but only counts: it runs twice for every vote. */
static bool is_at_quorum(const struct tc_votes *votes, const struct tc_slot *slot, uint8_t column, uint8_t value)
{
    const uint8_t propose = votes->column_of[TC_KIND_PROPOSE][TC_PHASE_NONE];
    const bool proposer = votes->columns[column].phase == TC_PHASE_PREPARE && propose != TC_NO_COLUMN;
    const uint64_t *set = votes_set(votes, slot, VOTE_SIGNERS, column, value);
    const uint64_t *more = proposer ? votes_set(votes, slot, VOTE_SIGNERS, propose, value) : set;
    if (votes->env->powers) {
        const struct tc_nodeset signers = tc_votes_signers(votes, slot, column, value, true);
        return tc_votes_is_quorum(votes, slot, column, &signers);
    }
    uint32_t count = 0;
    for (uint32_t i = 0; i < votes->words; i++)
        count += tc_bits_count(set[i] | more[i]);
    return count >= votes->columns[column].quorum;
}

/* Copies the current message once, however many of its statements need it. */
static uint64_t copy_current_frame(struct tc_votes *votes, const struct tc_observation *o)
{
    const struct tc_message *m = o->message.message;
    if (!votes->current_frame)
        votes->current_frame = tc_frames_put(votes->frames, o->time_ns, m->from, m->to, m->frame);
    return votes->current_frame;
}

/* Keeps the current message as the vote's copy: plane 0 for the first value of this signer, 1 for the second. */
static void keep_reference(struct tc_votes *votes, const struct tc_observation *o, const struct tc_statement *s,
                           struct tc_slot *slot, uint8_t column, uint8_t value)
{
    struct vote_reference *planes = votes_reference(votes, slot, 0, column, s->signer);
    for (uint32_t plane = 0; plane < 2; plane++) {
        struct vote_reference *at = &planes[plane];
        if (at->frame != 0 && at->value != value)
            continue;
        at->is_lost &= at->frame != 0;
        at->frame = copy_current_frame(votes, o) & FRAME_MASK;
        at->value = value;
        at->delivered = o->message.delivered;
        at->is_doubtful = o->message.message->touched;
        *votes_kept_hash(votes, slot, at) = votes_hash_signature(s);
        return;
    }
}

/* Records to which replica the vote was delivered. A delivered copy is the better evidence, so it replaces one that
 * never arrived. */
static void note_delivered(struct tc_votes *votes, const struct tc_observation *o, struct tc_slot *slot, uint8_t column,
                           uint8_t value, uint16_t signer)
{
    struct vote_reference *at = votes_find_reference(votes, slot, column, value, signer);
    if (!at)
        return;
    if (votes->n <= OFFERED_MAX && o->message.message->to < votes->n)
        at->offered |= UINT64_C(1) << o->message.message->to;
    if (at->delivered || copy_current_frame(votes, o) == 0) /* 0: too large to keep */
        return;
    at->frame = votes->current_frame & FRAME_MASK;
    at->delivered = true;
}

/* Compares a further copy of a vote with the kept one, so that a forgery and the genuine vote never stand for each
 * other. Drops the kept copy if it is forged. False: the new copy is forged, and must not be recorded. */
static bool admit_copy(struct tc_votes *votes, const struct tc_message *m, const struct tc_statement *s,
                       struct tc_slot *slot, uint8_t column, uint8_t value)
{
    struct vote_reference *kept = votes_find_reference(votes, slot, column, value, s->signer);
    if (!kept || (kept->is_doubtful && *votes_kept_hash(votes, slot, kept) == votes_hash_signature(s)))
        return true;
    if (m->touched && s == m->statements && s->signature.len > 0 &&
        votes->protocol->verify(votes->protocol, votes->env, s) == TC_ESIGNATURE) {
        kept->has_forgery = true;
        return false;
    }
    if (kept->is_doubtful) {
        kept->is_doubtful = false;
        (void)tc_votes_verify(votes, slot, column, value, s->signer);
    }
    return true;
}

/* Records a new vote with a copy of its message. */
static uint32_t record_new_vote(struct tc_votes *votes, const struct tc_observation *o, const struct tc_statement *s,
                                struct tc_slot *slot, uint8_t column, uint8_t value)
{
    uint64_t *set = votes_set(votes, slot, VOTE_SIGNERS, column, value);
    bool had_quorum = is_at_quorum(votes, slot, column, value);
    set[s->signer / 64] |= UINT64_C(1) << (s->signer % 64);
    keep_reference(votes, o, s, slot, column, value);
    uint32_t flags = TC_VOTE_NEW;
    if (slot->value_count > 1 && !tc_votes_convicted(votes, slot, s->signer) &&
        has_signed_otherwise(votes, slot, column, value, s->signer))
        flags |= TC_VOTE_CONFLICT;
    if (!had_quorum && is_at_quorum(votes, slot, column, value))
        flags |= TC_VOTE_QUORUM;
    return flags;
}

/* Where blocks contain evidence, votes of heights decided before the run appear again: in evidence, in fetched blocks
 * and in commits. They are not of this run. A node names its height first when a connection comes up, and before the
 * first height of a chain nothing was signed. */
static void note_height(struct tc_votes *votes, const struct tc_message *m)
{
    const struct tc_statement *s = m->statement_count > 0 ? &m->statements[0] : NULL;
    if (!s || votes->attacked || m->from >= votes->n || tc_nodeset_has(&votes->placed, m->from) || m->touched ||
        s->kind != TC_KIND_OTHER || !s->has_sequence || !s->has_view)
        return;
    tc_nodeset_add(&votes->placed, m->from);
    if (s->sequence > 1 && s->sequence > votes->before)
        votes->before = s->sequence;
}

void tc_votes_attacked(struct tc_votes *votes)
{
    votes->attacked = true;
}

bool tc_votes_is_before(const struct tc_votes *votes, uint64_t sequence)
{
    return votes->before > 0 && sequence <= votes->before;
}

void tc_votes_set_faults(struct tc_votes *votes, const struct tc_faults *faults, const struct tc_nodeset *signed_for)
{
    votes->faults = faults;
    votes->signed_for = *signed_for;
}

/* Whether turncoat changed a message of a correct node, and no signature shows it: the message is unsigned, or its
 * signature may leave out fields that say the slot and the value. */
static bool is_disowned(const struct tc_votes *votes, const struct tc_message *m, const struct tc_statement *s)
{
    const bool is_covered = votes->protocol->rows[s->type].is_signed && !votes->protocol->has_partial_signatures;
    return m->touched && !is_covered && votes->faults && !is_traitor(votes, s->signer);
}

static uint32_t record_statement(struct tc_votes *votes, const struct tc_observation *o, uint32_t index)
{
    const struct tc_message *m = o->message.message;
    const struct tc_statement *s = &m->statements[index];
    uint8_t column = find_column(votes, s->kind, s->phase);
    if (column == TC_NO_COLUMN || s->slot == 0 || s->signer >= votes->n || s->value.state == TC_VALUE_ABSENT)
        return 0;
    if ((s->has_sequence && tc_votes_is_before(votes, s->sequence)) || is_disowned(votes, m, s))
        return 0;
    uint32_t flags = 0;
    struct tc_slot *slot = put_slot(votes, s, o->time_ns, &flags);
    int value = put_slot_value(votes, slot, s);
    if (value < 0 || !admit_copy(votes, m, s, slot, column, (uint8_t)value))
        return flags;
    const uint64_t *signers = votes_set(votes, slot, VOTE_SIGNERS, column, (uint8_t)value);
    if (!votes_bit(signers, s->signer))
        flags |= record_new_vote(votes, o, s, slot, column, (uint8_t)value);
    if (index == 0 && o->message.sent && m->from == s->signer && !m->touched) {
        uint64_t *spoken = votes_set(votes, slot, VOTE_SPOKEN, column, (uint8_t)value);
        if (!votes_bit(spoken, s->signer)) {
            spoken[s->signer / 64] |= UINT64_C(1) << (s->signer % 64);
            if (!(flags &
                  TC_VOTE_NEW)) /* first seen in another node's message: the signer's own copy is the better evidence */
                keep_reference(votes, o, s, slot, column, (uint8_t)value);
            flags |= TC_VOTE_SPOKEN;
            if (s->kind == TC_KIND_PROPOSE && votes->protocol->may_share_slots)
                note_proposer(votes, slot, column, (uint8_t)value, s->signer);
        }
    }
    if (index == 0 && o->message.delivered)
        note_delivered(votes, o, slot, column, (uint8_t)value, s->signer);
    if (flags && votes->current_count < TC_STATEMENTS_MAX)
        votes->current[votes->current_count++] = (struct tc_vote){.flags = flags,
                                                                  .statement = (uint16_t)index,
                                                                  .signer = s->signer,
                                                                  .column = column,
                                                                  .value = (uint8_t)value,
                                                                  .slot = slot};
    return flags;
}

/* Learns what a protocol may not state. */
static void learn_protocol(struct tc_votes *votes, const struct tc_observation *o)
{
    const struct tc_message *m = o->message.message;
    for (uint32_t i = 0; i < m->statement_count; i++) {
        const struct tc_statement *s = &m->statements[i];
        votes->parts_seen[s->type] |=
            (s->signature.len > 0 ? TC_PART_SIGNATURE : 0) | (tc_nodeset_empty(&s->signers) ? 0 : TC_PART_SIGNERS);
        if (s->parent >= i || s->signer == TC_NODE_NONE || s->signature.len == 0 || m->touched)
            continue;
        votes->parts_seen[s->type] |= TC_PART_AS_MEMBER;
        votes->parts_seen[m->statements[s->parent].type] |= TC_PART_MEMBERS;
    }
    if (o->message.sent && !m->touched && m->statement_count > 0)
        tc_views_sent(&votes->views, &m->statements[0]);
    for (size_t i = 0; i < votes->current_count; i++) {
        const struct tc_vote *vote = &votes->current[i];
        if ((vote->flags & TC_VOTE_QUORUM) && vote->slot->by_view)
            tc_views_quorum(&votes->views, vote->slot->view, vote->slot->sequence);
    }
}

uint32_t tc_votes_observe(struct tc_votes *votes, const struct tc_observation *observation)
{
    const struct tc_message *m = observation->message.message;
    uint32_t flags = 0;
    uint64_t forgotten = tc_table_forgotten(votes->table);
    votes->current_count = 0;
    votes->current_frame = 0;
    votes->now_ns = observation->time_ns;
    if (votes->protocol->blocks_accuse)
        note_height(votes, m);
    for (uint32_t i = 0; i < m->statement_count; i++) {
        flags |= record_statement(votes, observation, i);
        /* A full table reuses rows: drop what an earlier statement of this message refers to if its row was reused. */
        if (tc_table_forgotten(votes->table) != forgotten) {
            forgotten = tc_table_forgotten(votes->table);
            tc_votes_drop_stale(votes);
        }
    }

    learn_protocol(votes, observation);
    return flags;
}

const struct tc_vote *tc_votes_current(const struct tc_votes *votes, size_t *count)
{
    *count = votes->current_count;
    return votes->current;
}

uint8_t tc_votes_column(const struct tc_votes *votes, const struct tc_statement *s)
{
    return find_column(votes, s->kind, s->phase);
}

struct tc_slot *tc_votes_slot(const struct tc_votes *votes, const struct tc_statement *s)
{
    return s->slot ? tc_table_find(votes->table, statement_key(s)) : NULL;
}

bool tc_votes_is_of(const struct tc_slot *slot, const struct tc_statement *s)
{
    return s->slot != 0 && statement_key(s) == slot->key;
}
