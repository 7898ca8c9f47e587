/* Evidence on the chain: evidence in a decided block accuses only replicas that signed twice, and each of them
 * once for one pair of votes (CometBFT's DuplicateVoteEvidence; Tendermint's maverick tests check the same).
 *
 * An accusation is two votes of one signer and slot under different values, embedded in a statement that names a block.
 * It is on the chain once a correct replica or a witness executes that block. It is read from the blocks on the links
 * and, where replicas are asked by RPC, from their answers. Both signatures are verified when the accusation is seen,
 * so a decided block with an accusation that has a bad signature is a breach by the replicas that decided it. An
 * accusation that comes from an RPC answer and could not be compared with the block may be invented by the answering
 * replica: it is listed if its signatures are valid, and is never a breach.
 *
 * A Byzantine replica without an accusation is no breach: evidence is due only if one correct replica received both
 * votes in time, which cannot be observed from outside. The result lists the accusations, so that a test can compare
 * them with the injected faults. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "oracles/facts/oracles.h"
#include "proxy/base/random.h"

#define ACCUSATIONS_MAX 1024
#define EXECUTED_MAX    64 /* blocks executed last: a message may arrive after the execution of its block */

struct accusation {
    struct tc_value block;
    uint64_t slot, view, sequence;
    uint64_t pair;   /* hash of the two votes, in either order */
    uint64_t height; /* of the block; 0 until it is on the chain */
    uint16_t signer;
    int signatures; /* 0: both verify; else the error of the first that does not */
    bool unchecked; /* only one replica's RPC answer says that the block contains it */
};

struct tc_oracle {
    const struct tc_oracle_env *env;
    struct accusation *accusations; /* [ACCUSATIONS_MAX], NULL until the first one */
    uint32_t count;
    struct {
        struct tc_value block;
        uint64_t height;
        uint16_t node;
    } executed[EXECUTED_MAX]; /* by height modulo EXECUTED_MAX */
    uint64_t lost, unverified;
    uint32_t chained;
};

static void evidence_release(struct tc_oracle *o)
{
    free(o->accusations);
}

static bool is_same_block(const struct tc_value *a, const struct tc_value *b)
{
    return a->state == TC_VALUE_BYTES && b->state == TC_VALUE_BYTES && memcmp(a->bytes, b->bytes, sizeof a->bytes) == 0;
}

/* What is wrong with an accusation. */
struct flaw {
    const char *cause, *text;
};

static const struct flaw unsigned_votes = {"unsigned-votes", "they do not both have its signature"};
static const struct flaw repeated_accusation = {"repeated-accusation", "another block accused it of that before"};

static void report_accusation(struct tc_oracle *o, const struct accusation *a, uint16_t node, uint64_t time_ns,
                              const struct flaw *flaw)
{
    struct tc_finding f;
    tc_finding_begin(&f, &tc_oracle_evidence, time_ns, flaw->cause);
    if (tc_oracle_judges(o->env, node)) /* the judge would drop a finding against a witness that is a traitor */
        tc_nodeset_add(&f.suspects, node);
    f.has_sequence = true;
    f.sequence = a->height;
    snprintf(f.text, sizeof f.text,
             "%s decided sequence %s, which accuses %s of two votes for view %" PRIu64 ", sequence %s: %s",
             tc_say_who(node).text, tc_say_number(a->height).text, tc_say_who(a->signer).text, a->view,
             tc_say_number(a->sequence).text, flaw->text);
    o->env->report(o->env->judge, &f);
}

static bool is_accused_before(const struct tc_oracle *o, const struct accusation *a)
{
    for (uint32_t i = 0; i < o->count; i++) {
        const struct accusation *other = &o->accusations[i];
        if (other != a && !other->unchecked && other->height > 0 && other->slot == a->slot &&
            other->signer == a->signer && other->pair == a->pair && !is_same_block(&other->block, &a->block))
            return true;
    }
    return false;
}

static void put_on_chain(struct tc_oracle *o, struct accusation *a, uint64_t height, uint16_t node, uint64_t time_ns)
{
    if (a->height > 0)
        return;
    a->height = height;
    o->chained++;
    if (a->unchecked)
        o->unverified++;
    else if (a->signatures == TC_ESIGNATURE)
        report_accusation(o, a, node, time_ns, &unsigned_votes);
    else if (is_accused_before(o, a))
        report_accusation(o, a, node, time_ns, &repeated_accusation);
    o->unverified += !a->unchecked && a->signatures != 0 && a->signatures != TC_ESIGNATURE;
}

/* ---- what is seen ---- */

static uint64_t hash_vote(const struct tc_statement *vote)
{
    const struct tc_slice value = {vote->value.bytes, sizeof vote->value.bytes};
    return tc_random_fold_bytes(tc_random_fold_bytes(1, value), vote->signature);
}

/* 0: both signatures verify; else the error of the first that does not. */
static int check_votes(const struct tc_oracle *o, const struct tc_statement *first, const struct tc_statement *second)
{
    const int status = tc_votes_check(o->env->votes, first);
    return status != 0 ? status : tc_votes_check(o->env->votes, second);
}

/* The entry of this accusation, to be filled: a new one, or the one that only an RPC answer supported so far. NULL if
 * it is recorded already, or the table is full. */
static struct accusation *find_accusation(struct tc_oracle *o, const struct tc_value *block,
                                          const struct tc_statement *vote, const struct tc_statement *second,
                                          bool unchecked)
{
    for (uint32_t i = 0; i < o->count; i++) {
        struct accusation *a = &o->accusations[i];
        if (a->slot != vote->slot || a->signer != vote->signer || !is_same_block(&a->block, block))
            continue;
        if (a->pair != hash_vote(vote) + hash_vote(second) && check_votes(o, vote, second) == 0)
            continue; /* a further piece of evidence, and no damaged copy of this one */
        if (unchecked || !a->unchecked)
            return NULL;
        o->chained -= a->height > 0; /* only an RPC answer supported it; now it is seen in the block */
        o->unverified -= a->height > 0;
        return a;
    }
    if (!o->accusations)
        o->accusations = calloc(ACCUSATIONS_MAX, sizeof *o->accusations);
    if (o->accusations && o->count < ACCUSATIONS_MAX)
        return &o->accusations[o->count++];
    o->lost++;
    return NULL;
}

static void record_accusation(struct tc_oracle *o, const struct tc_observation *observation,
                              const struct tc_value *block, const struct tc_statement *first,
                              const struct tc_statement *second)
{
    const bool unchecked = observation->kind == TC_OBS_ACCUSED && observation->accused.unchecked;
    struct accusation *a = find_accusation(o, block, first, second, unchecked);
    if (!a)
        return;
    *a = (struct accusation){.block = *block,
                             .unchecked = unchecked,
                             .slot = first->slot,
                             .view = first->view,
                             .sequence = first->sequence,
                             .pair = hash_vote(first) + hash_vote(second),
                             .signer = first->signer};
    a->signatures = check_votes(o, first, second);
    if (unchecked && a->signatures == TC_ESIGNATURE) {
        o->count--; /* it was added last */
        return;
    }
    for (uint32_t i = 0; i < EXECUTED_MAX; i++)
        if (is_same_block(&o->executed[i].block, &a->block))
            put_on_chain(o, a, o->executed[i].height, o->executed[i].node, observation->time_ns);
}

/* Whether both are carried votes of one signer for one slot, as in a piece of evidence. */
static bool is_pair(const struct tc_statement *a, const struct tc_statement *b)
{
    return a->kind == TC_KIND_VOTE && b->kind == TC_KIND_VOTE && a->origin == TC_ORIGIN_EMBEDDED &&
           b->origin == TC_ORIGIN_EMBEDDED && a->parent == b->parent && a->signer != TC_NODE_NONE &&
           a->signer == b->signer && a->slot != 0 && a->slot == b->slot;
}

static bool is_two_votes(const struct tc_statement *a, const struct tc_statement *b)
{
    return is_pair(a, b) &&
           (a->value.state != b->value.state || memcmp(a->value.bytes, b->value.bytes, sizeof a->value.bytes) != 0);
}

/* A block lists its votes in pairs. The second vote of one pair and the first of the next are no accusation. */
static void observe_block_message(struct tc_oracle *o, const struct tc_observation *observation)
{
    const struct tc_message *m = observation->message.message;
    for (uint32_t i = 1; i + 1 < m->statement_count; i++) {
        const struct tc_statement *s = &m->statements[i];
        if (!is_pair(s, s + 1) || s->parent >= i)
            continue;
        const struct tc_statement *block = &m->statements[s->parent];
        if (block->kind == TC_KIND_SYNC && block->value.state == TC_VALUE_BYTES && is_two_votes(s, s + 1))
            record_accusation(o, observation, &block->value, s, s + 1);
        i++;
    }
}

/* A replica reports evidence in a block that it decided. This covers blocks that are too large to be seen whole on a
 * link. */
static void observe_reported_evidence(struct tc_oracle *o, const struct tc_observation *observation)
{
    const struct tc_message *m = observation->accused.message;
    if (!m || m->statement_count < 3 || !tc_oracle_believes(o->env, observation->node) ||
        !is_two_votes(&m->statements[1], &m->statements[2]) || observation->accused.block.state != TC_VALUE_BYTES)
        return;
    record_accusation(o, observation, &observation->accused.block, &m->statements[1], &m->statements[2]);
}

static void observe_block_execution(struct tc_oracle *o, const struct tc_observation *observation)
{
    if (!tc_oracle_believes(o->env, observation->node) || observation->executed.value.state != TC_VALUE_BYTES)
        return;
    const struct tc_value *block = &observation->executed.value;
    for (uint32_t i = 0; i < o->count; i++)
        if (is_same_block(&o->accusations[i].block, block))
            put_on_chain(o, &o->accusations[i], observation->executed.sequence, observation->node,
                         observation->time_ns);
    const uint32_t place = observation->executed.sequence % EXECUTED_MAX;
    o->executed[place].block = *block;
    o->executed[place].height = observation->executed.sequence;
    o->executed[place].node = observation->node;
}

static void evidence_observe(struct tc_oracle *o, const struct tc_observation *observation)
{
    if (observation->kind == TC_OBS_MESSAGE)
        observe_block_message(o, observation);
    else if (observation->kind == TC_OBS_ACCUSED)
        observe_reported_evidence(o, observation);
    else
        observe_block_execution(o, observation);
}

/* "on the chain: replica 0 for 3 (in block 4), 8 (in block 9)" */
static void list_accused(const struct tc_oracle *o, struct tc_text *t)
{
    uint32_t earlier = 0;
    tc_text_add(t, "on the chain:");
    for (uint16_t node = 0; node < o->env->protocol_env.cluster->n; node++) {
        uint32_t sent = 0;
        for (uint32_t i = 0; i < o->count; i++) {
            const struct accusation *a = &o->accusations[i];
            if (a->height == 0 || a->signer != node)
                continue;
            if (tc_votes_is_before(o->env->votes, a->sequence)) {
                earlier++;
                continue;
            }
            if (sent++ == 0)
                tc_text_add(t, " replica %u for", (unsigned)node);
            tc_text_add(t, "%s %" PRIu64 " (in block %" PRIu64 ")", sent > 1 ? "," : "", a->sequence, a->height);
        }
    }
    if (earlier > 0)
        tc_text_add(t, " %" PRIu32 " of what was signed before this run", earlier);
}

/* Accusations that were not recorded were not verified, and one of them may be forged. */
static void describe_lost(const struct tc_oracle *o, struct tc_oracle_result *result)
{
    struct tc_text t = tc_text_begin(result->reason, sizeof result->reason);
    result->status = TC_INCONCLUSIVE;
    tc_text_add(&t, "%" PRIu64 " accusation%s not stored, because the table was full", o->lost,
                o->lost == 1 ? " was" : "s were");
}

static void evidence_finish(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result)
{
    result->status = TC_HOLDS;
    result->compared = o->chained - o->unverified;
    snprintf(result->unit, sizeof result->unit, "accusations");
    if (!o->env->has_messages || !o->env->has_executions) {
        tc_oracle_not_judged(result, "the blocks or the decisions are not seen");
        return;
    }
    if (o->lost) {
        describe_lost(o, result);
        return;
    }
    if (o->chained == 0) {
        tc_oracle_not_judged(result,
                             o->count > 0 ? "no block with evidence was decided" : "no block contained evidence");
        result->foreign = !o->env->protocol->blocks_accuse;
        return;
    }
    if (o->unverified == o->chained)
        result->status = TC_NOT_JUDGED;
    struct tc_text t = tc_text_begin(result->reason, sizeof result->reason);
    list_accused(o, &t);
    if (o->unverified)
        tc_text_add(&t, "; %" PRIu64 " could not be verified", o->unverified);
}

const struct tc_oracle_class tc_oracle_evidence = {
    .name = "evidence",
    .summary = "decided blocks accuse only replicas that signed twice, and each of them once",
    .property = TC_SAFETY,
    .observations = TC_OBS_BIT(TC_OBS_MESSAGE) | TC_OBS_BIT(TC_OBS_EXECUTED) | TC_OBS_BIT(TC_OBS_ACCUSED),
    .kinds = TC_KIND_BIT(TC_KIND_SYNC),
    .size = sizeof(struct tc_oracle),
    .observe = evidence_observe,
    .finish = evidence_finish,
    .release = evidence_release,
};
