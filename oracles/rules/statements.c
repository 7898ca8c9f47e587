/* Reads the statements of a message: for which replicas they count, and to which ballots they belong. */
#include "parts.h"
#include "proxy/base/random.h"

#define VERIFICATIONS_MAX 4096 /* of one message; further signatures count unverified */
#define PARENT_NONE       0xffffu

enum { UNVERIFIED = 0, GENUINE, FORGED };

struct reading tc_rules_read(struct tc_justifier *j, const struct tc_message *m, bool is_checked)
{
    return (struct reading){.m = m,
                            .is_checked = is_checked,
                            .verdicts = is_checked ? tc_arena_zalloc(&j->scratch, m->statement_count) : NULL,
                            .budget = VERIFICATIONS_MAX};
}

/* A protocol with one phase of votes need not name it. */
static uint32_t find_vote_step(const struct tc_justifier *j, const struct tc_statement *s)
{
    const bool is_implied = s->phase == TC_PHASE_NONE && j->rules->first == j->rules->last;
    return TC_STEP(TC_KIND_VOTE, is_implied ? j->rules->first : s->phase);
}

uint32_t tc_rules_step(const struct tc_justifier *j, const struct tc_statement *s)
{
    switch (s->kind) {
    case TC_KIND_PROPOSE: /* one of a later phase only announces a certificate */
        return s->phase == TC_PHASE_NONE || s->phase == j->rules->first ? TC_STEP_PROPOSAL : 0;
    case TC_KIND_CERTIFICATE: /* one without numbers or a value only holds its votes */
        return s->has_view || s->has_sequence || s->value.state != TC_VALUE_ABSENT ? find_vote_step(j, s) : 0;
    case TC_KIND_VOTE:
        return find_vote_step(j, s);
    case TC_KIND_VIEW_CHANGE:
        return TC_STEP_VIEW_CHANGE;
    case TC_KIND_NEW_VIEW:
        return TC_STEP_NEW_VIEW;
    default:
        return 0;
    }
}

uint32_t tc_rules_end(const struct tc_message *m, uint32_t index)
{
    uint32_t end = index + 1;
    while (end < m->statement_count && m->statements[end].parent != PARENT_NONE && m->statements[end].parent >= index)
        end++;
    return end;
}

uint16_t tc_rules_leader(const struct tc_justifier *j, uint64_t view, uint64_t sequence)
{
    if (j->env.leader)
        return j->env.leader(j->env.cluster, view);
    if (!j->protocol->proposer)
        return j->protocol->leader(j->protocol, j->env.cluster, view);
    return j->protocol->proposer(j->protocol, &j->env, view, sequence);
}

/* ---- signers ---- */

static bool is_genuine(struct tc_justifier *j, struct reading *r, uint32_t index)
{
    if (!r->verdicts || (r->verdicts[index] == UNVERIFIED && r->budget == 0))
        return true;
    if (r->verdicts[index] == UNVERIFIED) {
        const int rc = j->protocol->verify(j->protocol, &j->env, &r->m->statements[index]);
        const bool is_flawed =
            j->protocol->has_wrong_inner && j->protocol->has_wrong_inner(j->protocol, &r->m->statements[index]);
        r->verdicts[index] = rc == TC_ESIGNATURE || is_flawed ? FORGED : GENUINE;
        r->budget--;
    }
    return r->verdicts[index] == GENUINE;
}

static struct voices all_voices(const struct tc_justifier *j)
{
    struct voices all = {0};
    for (uint32_t i = 0; i < j->n; i++)
        justify_add(&all.signers, i);
    return all;
}

/* Signers whose signatures are statements of their own count by those. A certificate of a type that never shows its
 * signers, such as a threshold signature, counts for all. */
static struct voices read_signers(struct tc_justifier *j, struct reading *r, uint32_t index)
{
    const struct tc_statement *s = &r->m->statements[index];
    const bool has_inner =
        index + 1 < r->m->statement_count && s[1].parent == index && s[1].kind == tc_kind_counted(s->kind);
    struct voices voices = {0};
    j->has_signers[s->type] |= has_inner || !tc_nodeset_empty(&s->signers);
    if (j->reader->is_complete || (has_inner && r->is_checked))
        return voices;
    if ((s->signature.len > 0 || j->protocol->rows[s->type].is_aggregate) && !is_genuine(j, r, index))
        return voices;
    if (!j->has_signers[s->type])
        return all_voices(j);
    for (uint32_t i = 0; i < j->n; i++)
        if (tc_nodeset_has(&s->signers, i))
            justify_add(&voices.signers, i);
    voices.is_vague = !r->is_checked && tc_nodeset_count(&s->signers) > justify_count(&voices.signers);
    return voices;
}

static uint64_t fold_value(uint64_t hash, const struct tc_value *value)
{
    return value->state == TC_VALUE_BYTES ? tc_random_fold_bytes(hash, (struct tc_slice){value->bytes, TC_VALUE_SIZE})
                                          : hash;
}

static struct cast read_cast(const struct tc_justifier *j, const struct tc_statement *s)
{
    const bool has_own_view = s->has_view && (j->reader->is_complete || !j->reader->lacks_view(j->protocol, s));
    return (struct cast){.signature = tc_random_fold_bytes(1, s->signature),
                         .value = s->value.state == TC_VALUE_ABSENT ? 0 : fold_value(1, &s->value),
                         .view = has_own_view ? s->view + 1 : 0,
                         .sequence = s->has_sequence ? s->sequence + 1 : 0,
                         .step = tc_rules_step(j, s)};
}

/* A certificate may state less about its votes than they did themselves, or more. */
static bool is_compatible(uint64_t a, uint64_t b)
{
    return a == 0 || b == 0 || a == b;
}

void tc_rules_note_cast(struct tc_justifier *j, uint16_t replica, const struct tc_statement *s)
{
    struct replica *r = &j->replicas[replica];
    if (s->kind == TC_KIND_VOTE && s->signature.len > 0)
        r->casts[r->cast_count++ % CASTS_KEPT] = read_cast(j, s);
}

/* Whether an attack has made this vote of a correct replica from another one, whose signature fits both. A traitor can
 * do that if the signed bytes leave out the phase or the slot. The replica has not cast it, although it verifies. */
static bool is_borrowed(const struct tc_justifier *j, const struct tc_message *m, uint32_t index)
{
    const struct tc_statement *s = &m->statements[index];
    const bool is_made_vote = m->touched && s->kind == TC_KIND_VOTE && s->signature.len > 0;
    if (!is_made_vote || (j->env.byzantine && tc_nodeset_has(j->env.byzantine, s->signer)))
        return false;
    const struct cast *casts = j->replicas[s->signer].casts;
    struct cast vote = read_cast(j, s);
    bool has_signed_other = false;
    if (index > 0 && j->rules->has_blocks) /* a certified block tells its own place */
        vote.view = vote.sequence = 0;
    if (index > 0 && vote.step == TC_STEP(TC_KIND_VOTE, j->rules->last)) /* a decision holds in any view */
        vote.view = 0;
    for (const struct cast *cast = casts; cast < casts + CASTS_KEPT; cast++) {
        if (cast->signature == vote.signature && cast->step == vote.step && is_compatible(cast->view, vote.view) &&
            is_compatible(cast->sequence, vote.sequence) && is_compatible(cast->value, vote.value))
            return false;
        has_signed_other |= cast->signature == vote.signature;
    }
    return has_signed_other;
}

/* The unsigned proposals in a new view are its sender's. */
static uint16_t find_signer(const struct tc_message *m, const struct tc_statement *s)
{
    const struct tc_statement *first = m->statements;
    const bool is_ordered =
        s->kind == TC_KIND_PROPOSE && s->parent == 0 && first->kind == TC_KIND_NEW_VIEW && s->view == first->view;
    return s->signer == TC_NODE_NONE && is_ordered ? first->signer : s->signer;
}

struct voices tc_rules_voices(struct tc_justifier *j, struct reading *r, uint32_t index)
{
    const struct tc_statement *s = &r->m->statements[index];
    struct voices voices = {0};
    if (s->kind == TC_KIND_CERTIFICATE || (s->kind == TC_KIND_NEW_VIEW && index > 0))
        return read_signers(j, r, index);
    const uint16_t signer = find_signer(r->m, s);
    const bool is_vouched = index == 0 && signer == r->m->from && is_listed(&j->rules->lazy, tc_rules_step(j, s));
    if (signer >= j->n) /* a stranger's signature that turncoat made is no member's */
        voices.is_vague = !r->is_checked || s->signature.len == 0;
    else if ((is_vouched || is_genuine(j, r, index)) && !is_borrowed(j, r->m, index))
        justify_add(&voices.signers, signer);
    return voices;
}

struct voices tc_rules_new_view_voices(struct tc_justifier *j, struct reading *r)
{
    const struct tc_statement *s = r->m->statements;
    for (uint32_t i = 1; i < r->m->statement_count; i++)
        j->has_signers[s->type] |= s[i].kind == TC_KIND_VIEW_CHANGE;
    return read_signers(j, r, 0);
}

/* ---- proposals ---- */

/* A leader may send its vote for a proposal inside that proposal. */
static bool is_vote_for(const struct tc_justifier *j, const struct tc_statement *s, const struct tc_statement *proposal)
{
    return s->kind == TC_KIND_VOTE && s->has_view && s->view == proposal->view &&
           (j->rules->has_blocks || s->sequence == proposal->sequence);
}

/* The certificate that rules->justify names; else the newest one of first votes, or else the newest such vote. 0: none.
 */
static uint32_t find_proof(const struct tc_justifier *j, const struct tc_message *m, uint32_t index, const void *named)
{
    const uint32_t end = tc_rules_end(m, index);
    uint32_t best = 0;
    for (uint32_t i = index + 1; i < end; i++) {
        const struct tc_statement *s = &m->statements[i];
        if (named && s->fields.base == named)
            return i;
        if (!named && s->parent == index && tc_rules_step(j, s) == first_step(j) &&
            !is_vote_for(j, s, &m->statements[index]) && (best == 0 || s->view > m->statements[best].view))
            best = i;
    }
    return best;
}

static void read_proof(struct tc_justifier *j, struct reading *r, uint32_t index, uint32_t proof, struct block *block)
{
    const struct tc_statement *all = r->m->statements, *named = &all[proof];
    const uint32_t end = tc_rules_end(r->m, index);
    struct voices voices = {.is_vague = named->slot == 0 && !j->reader->is_complete};
    block->has_proof = j->has_proofs = true;
    block->proof_step = tc_rules_step(j, named);
    block->is_proof_unplaced = !named->has_view && named->value.state == TC_VALUE_BYTES;
    block->proof_view = named->view;
    block->proof_value = named->value;
    for (uint32_t i = proof; i < end; i++) {
        if (tc_rules_step(j, &all[i]) != block->proof_step || all[i].view != named->view ||
            !tc_values_equal(&all[i].value, &named->value))
            continue;
        const struct voices more = tc_rules_voices(j, r, i);
        join_sets(&voices.signers, &more.signers);
        voices.is_vague |= more.is_vague;
    }
    block->proof_signers = voices.signers;
    block->is_proved = tc_rules_is_quorum_at(j, named, block->proof_step, &voices);
}

static void read_block(struct tc_justifier *j, struct reading *r, uint32_t index, struct block *block)
{
    const struct tc_statement *s = &r->m->statements[index];
    const void *named = NULL;
    int64_t number = -1;
    const bool is_named = j->rules->justify && j->reader->justify(j->protocol, s, &named, &number);
    if (is_named && !named && number >= 0) {
        block->names_proof = true;
        block->proof_view = (uint64_t)number;
    }
    if (!j->rules->has_blocks && !j->rules->needs_proofs)
        return;
    const uint32_t proof = j->rules->justify && !named ? 0 : find_proof(j, r->m, index, named);
    if (proof > 0)
        read_proof(j, r, index, proof, block);
    block->has_parent_view = j->protocol->parent_view && j->protocol->parent_view(j->protocol, s, &block->parent_view);
    block->has_parent = index == 0 && j->protocol->parent && j->protocol->parent(j->protocol, r->m, &block->parent) &&
                        block->parent.state == TC_VALUE_BYTES;
}

static uint64_t fold_block(const struct block *block)
{
    if (!block->has_proof && !block->has_parent)
        return block->names_proof ? block->proof_view + 1 : 0;
    const uint64_t hash = tc_random_mix(block->proof_view + 1, block->proof_step << 2 | block->is_proved);
    return fold_value(fold_value(hash, &block->proof_value), &block->parent);
}

/* ---- slots and ballots ---- */

/* An attack must not choose the members of a slot, and proposals and votes tell them better than view changes. */
static void note_members(struct members *members, const struct tc_statement *s, bool is_touched, bool is_change)
{
    const uint8_t trust = (uint8_t)((is_touched ? 1 : 3) + !is_change);
    if (trust > members->trust)
        *members = (struct members){s->sequence, s->epoch, s->has_sequence, s->has_epoch, trust, false};
    else if (!is_touched && s->has_epoch && members->has_epoch)
        members->is_disputed |= s->epoch != members->epoch;
}

struct tc_ballot_slot *tc_rules_slot(struct tc_justifier *j, const struct tc_message *m, uint32_t index, uint32_t step)
{
    const struct tc_statement *s = &m->statements[index];
    const bool is_change = is_change_step(step);
    const uint64_t number = is_change              ? change_number(j, s->view, s->sequence)
                            : j->rules->has_blocks ? s->view
                                                   : s->sequence;
    struct tc_ballot_slot *slot = tc_ballots_open(is_change ? j->changes : j->votes, number);
    if (!slot)
        return NULL;
    struct slot_notes *notes = slot->data;
    if (!notes) {
        notes = slot->data = tc_ballots_alloc(slot, sizeof *notes);
        if (!notes)
            return NULL;
        notes->born = j->events;
    }
    note_members(&notes->members, s, m->touched, is_change);
    if (!is_change && !notes->has_steps) {
        notes->has_steps = true;
        notes->proposed = step == TC_STEP_PROPOSAL ? j->events : 0;
    }
    return slot;
}

struct tc_ballot *tc_rules_ballot(struct tc_justifier *j, struct reading *r, uint32_t index, uint32_t step)
{
    const struct tc_statement *s = &r->m->statements[index];
    struct tc_ballot_slot *slot = tc_rules_slot(j, r->m, index, step);
    const struct tc_ballots *store = is_change_step(step) ? j->changes : j->votes;
    struct tc_ballot_key key = {.view = s->view, .step = step};
    if (!slot)
        return NULL;
    if (!is_change_step(step))
        key.value = s->value;
    if (step != TC_STEP_PROPOSAL)
        return tc_ballots_add(store, slot, &key);
    struct block block = {0};
    j->has_proposed_values |= s->value.state == TC_VALUE_BYTES;
    read_block(j, r, index, &block);
    key.tag = fold_block(&block) + (block.has_parent_view ? tc_random_mix(1, (uint64_t)block.parent_view) : 0);
    struct tc_ballot *b = tc_ballots_find(slot, &key);
    if (b)
        return b;
    struct block *kept = tc_ballots_alloc(slot, sizeof *kept);
    b = kept ? tc_ballots_add(store, slot, &key) : NULL;
    if (!b)
        return NULL;
    *kept = block;
    kept->born = j->events;
    kept->leader = tc_rules_leader(j, s->view, s->sequence);
    b->data = kept;
    tc_rules_place_early_votes(j, slot, b);
    return b;
}
