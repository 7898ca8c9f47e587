/* Collects what each replica sent and was offered. The rules are in justify_rules.c and justify_prevote.c. */
#include "justify_parts.h"
#include "proxy/protocol/fields.h"

#include <stdlib.h>

/* ---- creating and destroying ---- */

void tc_tendermint_justify_destroy(struct tc_justifier *j)
{
    if (!j)
        return;
    tc_ballots_free(j->heights);
    tc_arena_free(&j->arena);
    free(j->replicas);
    free(j);
}

static void close_height(void *self, struct tc_ballot_slot *h)
{
    tc_tendermint_justify_learn(self, h);
    tc_tendermint_justify_judge(self, h);
}

struct tc_justifier *tc_tendermint_justify_create(const struct tc_tendermint_rules *rules,
                                                  const struct tc_protocol_env *env, tc_breach_fn *sink, void *self)
{
    struct tc_justifier *j = calloc(1, sizeof *j);
    if (!j)
        return NULL;
    j->env = *env;
    j->rules = *rules;
    j->sink = sink;
    j->self = self;
    j->n = env->cluster->n;
    j->replicas = calloc(j->n, sizeof *j->replicas);
    tc_arena_init(&j->arena, 1u << 20);
    for (uint32_t i = 0; j->replicas && i < j->n; i++)
        j->replicas[i].locking = rules->locking;
    j->heights = tc_ballots_new(
        &(struct tc_ballots_options){.n = j->n,
                                     .f = tc_protocol_bearable(env->cluster),
                                     .slots = JUSTIFY_HEIGHTS,
                                     .slot_bytes = JUSTIFY_HEIGHT_BYTES,
                                     .slot_data = sizeof(struct justify_height) + j->n * sizeof(struct justify_steps),
                                     .on_close = close_height,
                                     .self = j});
    if (j->replicas && j->heights)
        return j;
    tc_tendermint_justify_destroy(j);
    return NULL;
}

void tc_tendermint_justify_locking(struct tc_justifier *j, uint16_t replica, enum tc_tendermint_locking locking)
{
    if (replica < j->n)
        j->replicas[replica].locking = locking;
}

/* ---- heights of replicas ---- */

/* The open height. NULL: it is closed, or so far ahead of the replicas that only a faulty one can speak of it.
 * Validators drop such messages, so the height is judged all the same when they reach it. */
static struct tc_ballot_slot *open_height(struct tc_justifier *j, uint64_t height)
{
    const bool is_near = height > 0 && height <= tc_ballots_reached(j->heights) + JUSTIFY_HEIGHTS / 2;
    return is_near ? tc_ballots_open(j->heights, height) : NULL;
}

/* A replica that is first heard in round 0 of height 1 has received nothing before. Blocks are fetched ahead, so at the
 * beginning the replica that is furthest counts for all. */
static void note_first_place(struct tc_justifier *j, uint16_t replica, const struct tc_statement *s)
{
    struct justify_replica *r = &j->replicas[replica];
    r->is_heard = true;
    if (s->sequence == 1 && s->view == 0) {
        justify_add(&j->newborn, replica);
        r->early = 0; /* a peer may have been heard before */
        return;
    }
    r->early = r->early > s->sequence ? r->early : s->sequence + 1;
    const uint64_t reached = tc_ballots_reached(j->heights);
    if ((reached == 0 || s->sequence > reached + 1) && r->early > j->early)
        j->early = r->early;
}

/* The replicas may have had a connection before that was not observed, as when a cluster that runs is led to turncoat
 * one link after the other. That is over when the attack begins. A later link, such as a seed's, is a new one, and says
 * nothing about the past of a replica that had an observed link already. */
static void note_link(struct tc_justifier *j, uint16_t replica, uint16_t peer)
{
    struct justify_replica *ends[] = {&j->replicas[replica], &j->replicas[peer]};
    const uint64_t at = ends[0]->at > ends[1]->at ? ends[0]->at : ends[1]->at;
    for (size_t i = 0; i < 2; i++) {
        const bool is_past_known = j->has_all_links && justify_count(&ends[i]->peers) > 0;
        if (!is_past_known && !justify_has(&j->newborn, i == 0 ? replica : peer) && ends[i]->early <= at)
            ends[i]->early = at + 1;
    }
    justify_add(&ends[0]->peers, peer);
    justify_add(&ends[1]->peers, replica);
    if (!j->has_all_links && ends[0]->early > j->early)
        j->early = ends[0]->early;
}

static void note_place(struct tc_justifier *j, uint16_t replica, uint16_t peer, const struct tc_statement *s)
{
    struct justify_replica *r = &j->replicas[replica];
    if (!s->has_view || !s->has_sequence || s->kind == TC_KIND_SYNC || (s->signer < j->n && s->signer != replica))
        return;
    if (!r->is_heard)
        note_first_place(j, replica, s);
    if (s->sequence > r->at) {
        r->at = s->sequence;
        tc_ballots_reach(j->heights, replica, r->at);
    }
    if (peer < j->n && !justify_has(&r->peers, peer))
        note_link(j, replica, peer);
}

/* ---- statements ---- */

static bool find_step(const struct tc_statement *s, enum justify_step *step)
{
    *step = s->kind == TC_KIND_PROPOSE     ? JUSTIFY_PROPOSAL
            : s->phase == TC_PHASE_PREVOTE ? JUSTIFY_PREVOTE
                                           : JUSTIFY_PRECOMMIT;
    return s->has_sequence && s->has_view && s->value.state != TC_VALUE_ABSENT &&
           (s->kind == TC_KIND_PROPOSE ||
            (s->kind == TC_KIND_VOTE && (s->phase == TC_PHASE_PREVOTE || s->phase == TC_PHASE_PRECOMMIT)));
}

static int64_t read_pol_round(const struct tc_statement *s)
{
    struct tc_field_value value;
    if (s->kind != TC_KIND_PROPOSE || tc_fields_get(s->fields, "pol_round", 0, &value) != 0)
        return JUSTIFY_NO_POL;
    return value.type == TC_FIELD_INT ? value.int_value : (int64_t)value.uint_value;
}

/* The hash of the block's parts. */
static struct tc_value read_parts(const struct tc_statement *s)
{
    struct tc_field_value id, header, hash;
    struct tc_value parts = {.state = TC_VALUE_ABSENT};
    if (tc_fields_get(s->fields, "block_id", 0, &id) != 0 || id.type != TC_FIELD_MESSAGE || !id.message.base ||
        tc_fields_get(id.message, "part_set_header", 0, &header) != 0 || !header.message.base ||
        tc_fields_get(header.message, "hash", 0, &hash) != 0 || hash.bytes.len != TC_VALUE_SIZE)
        return parts;
    parts.state = TC_VALUE_BYTES;
    memcpy(parts.bytes, hash.bytes.data, TC_VALUE_SIZE);
    return parts;
}

static bool is_extended(const struct tc_statement *s)
{
    struct tc_field_value value;
    return s->phase == TC_PHASE_PRECOMMIT && tc_fields_get(s->fields, "extension_signature", 0, &value) == 0 &&
           value.bytes.len > 0;
}

static struct tc_ballot_key make_key(const struct tc_statement *s, enum justify_step step)
{
    return (struct tc_ballot_key){
        .view = s->view, .tag = (uint64_t)read_pol_round(s) + 1, .step = step, .value = s->value};
}

/* Before more than f replicas are heard, nothing is known of the height. */
static void count_closed(struct tc_justifier *j, const struct tc_value *value)
{
    j->unjudged += value->state == TC_VALUE_BYTES;
    j->late += value->state == TC_VALUE_BYTES && tc_ballots_reached(j->heights) == 0;
}

/* ---- sent ---- */

static void add_said(struct tc_justifier *j, struct tc_ballot_slot *h, uint16_t replica, const struct tc_message *m,
                     const struct tc_ballot_key *key)
{
    const struct tc_statement *s = m->statements;
    struct justify_height *height = justify_height(h);
    struct justify_said *said = tc_ballots_alloc(h, sizeof *said);
    if (!said)
        return;
    said->key = *key;
    said->parts = read_parts(s);
    said->is_extended = is_extended(s);
    said->to = m->to;
    said->time_ns = j->now_ns;
    if (m->frame.len <= JUSTIFY_FRAME_MAX)
        said->frame = tc_arena_copy(&h->arena, m->frame);
    said->older = height->of[replica].said;
    height->of[replica].said = said;
    if (key->step == JUSTIFY_PRECOMMIT && key->value.state == TC_VALUE_BYTES)
        justify_add(said->is_extended ? &height->extended : &height->plain, replica);
}

static void add_sent(struct tc_justifier *j, uint16_t replica, const struct tc_message *m, enum justify_step step)
{
    const struct tc_statement *s = m->statements;
    struct tc_ballot_slot *h = open_height(j, s->sequence);
    if (!h) {
        count_closed(j, &s->value);
        return;
    }
    const struct tc_ballot_key key = make_key(s, step);
    struct tc_ballot *ballot = tc_ballots_add(j->heights, h, &key);
    if (!ballot || justify_has(&ballot->sent, replica))
        return;
    justify_add(&ballot->sent, replica);
    add_said(j, h, replica, m, &key);
}

/* The commit of a block is in its successor. */
void tc_tendermint_justify_asked(struct tc_justifier *j, uint16_t replica, uint64_t height)
{
    for (uint64_t at = height > 1 ? height - 1 : 1; at <= height; at++) {
        struct tc_ballot_slot *h = open_height(j, at);
        if (h && replica < j->n)
            justify_add(&justify_height(h)->asked, replica);
    }
}

void tc_tendermint_justify_sent(struct tc_justifier *j, uint16_t replica, const struct tc_message *m)
{
    enum justify_step step;
    if (replica >= j->n || m->statement_count == 0)
        return;
    const struct tc_statement *s = m->statements;
    note_place(j, replica, m->to, s);
    if (find_step(s, &step) && s->signer == replica)
        add_sent(j, replica, m, step);
}

/* ---- offered ---- */

static bool is_genuine(const struct tc_justifier *j, const struct tc_statement *s)
{
    const int rc = j->rules.protocol->verify(j->rules.protocol, &j->env, s);
    return rc == 0 || rc == TC_EKEY;
}

static void offer(struct tc_justifier *j, struct tc_ballot_slot *h, const struct tc_ballot_key *key, uint16_t replica,
                  uint16_t signer)
{
    struct tc_ballot *b = tc_ballots_add(j->heights, h, key);
    if (b && signer < j->n)
        justify_add(&b->offered[replica], signer);
    else if (b)
        justify_add(&b->strange, replica);
}

static void add_offered(struct tc_justifier *j, uint16_t replica, const struct tc_statement *s, bool trusted)
{
    enum justify_step step;
    struct tc_ballot_slot *h = find_step(s, &step) ? open_height(j, s->sequence) : NULL;
    if (!h || (s->signer >= j->n && step != JUSTIFY_PROPOSAL))
        return;
    struct tc_ballot_key key = make_key(s, step);
    const struct tc_ballot *known = tc_ballots_find(h, &key);
    if ((known && justify_has(&known->offered[replica], s->signer)) ||
        (!trusted && s->signer < j->n && !is_genuine(j, s)))
        return;
    offer(j, h, &key, replica, s->signer);
    if (step != JUSTIFY_PROPOSAL)
        return;
    key.value = read_parts(s);
    if (key.value.state == TC_VALUE_BYTES)
        offer(j, h, &key, replica, s->signer);
}

static void note_answer(struct tc_justifier *j, uint16_t replica, const struct tc_statement *s)
{
    struct tc_ballot_slot *h = s->has_sequence ? open_height(j, s->sequence) : NULL;
    if (h)
        justify_add(&justify_height(h)->answered, replica);
}

/* Votes inside other statements count, too: those of a commit do, and to count those of evidence excuses more. */
void tc_tendermint_justify_delivered(struct tc_justifier *j, uint16_t replica, const struct tc_message *m, bool trusted)
{
    for (uint32_t i = 0; replica < j->n && i < m->statement_count; i++) {
        if (m->statements[i].kind == TC_KIND_CERTIFICATE)
            note_answer(j, replica, &m->statements[i]);
        else
            add_offered(j, replica, &m->statements[i], trusted);
    }
}

/* ---- decisions, results ---- */

void tc_tendermint_justify_observed(struct tc_justifier *j, const struct tc_observation *observation)
{
    if (observation->kind == TC_OBS_PHASE && observation->phase.phase == TC_RUN_DURING)
        j->has_all_links = tc_ballots_reached(j->heights) > 0; /* an attack may begin before the replicas do */
    if (observation->kind != TC_OBS_EXECUTED || observation->node >= j->n ||
        observation->executed.origin != TC_EXEC_EXECUTED || observation->executed.value.state != TC_VALUE_BYTES)
        return;
    struct tc_ballot_slot *h = open_height(j, observation->executed.sequence);
    if (!h) {
        count_closed(j, &observation->executed.value);
        return;
    }
    justify_height(h)->of[observation->node].decided = observation->executed.value;
    justify_height(h)->of[observation->node].decided_ns = j->now_ns;
}

void tc_tendermint_justify_set_time(struct tc_justifier *j, uint64_t now_ns)
{
    j->now_ns = now_ns;
}

/* Proposers are learnt from all heights first: a short run has no others. */
void tc_tendermint_justify_finish(struct tc_justifier *j)
{
    const struct tc_ballot_slot *first = tc_ballots_after(j->heights, 0);
    for (const struct tc_ballot_slot *h = first; h; h = tc_ballots_after(j->heights, h->number))
        tc_tendermint_justify_learn(j, h);
    for (const struct tc_ballot_slot *h = first; h; h = tc_ballots_after(j->heights, h->number))
        tc_tendermint_justify_judge(j, h);
}

void tc_tendermint_justify_counts(const struct tc_justifier *j, uint64_t *judged, uint64_t *unjudged, uint64_t *late)
{
    *judged = j->judged;
    *unjudged = j->unjudged;
    *late = j->late;
}

uint64_t tc_tendermint_justify_unexplained(const struct tc_justifier *j)
{
    return j->unexplained;
}
