/* Explains by the votes that were seen why two replicas executed different values. */
#include <inttypes.h>

#include "agreement.h"

/* One side of a fork: a value, and the slot in which it was voted for. */
struct side {
    const struct tc_execution_fact *fact;
    struct tc_slot *slot; /* NULL: no vote for it in the window */
    uint8_t value;
};

/* Takes the slot of the execution's view, else the latest view in which the value has votes at that sequence number. */
static struct side find_side(const struct tc_oracle_env *env, const struct tc_execution_fact *fact)
{
    struct side side = {.fact = fact};
    struct tc_slot *slot;
    for (uint32_t i = 0; (slot = tc_votes_slot_at(env->votes, i)) != NULL; i++) {
        if (!slot->has_sequence || slot->sequence != fact->sequence)
            continue;
        int value = tc_votes_value(slot, &fact->value);
        if (value < 0 || (side.slot && side.slot->view == fact->view))
            continue;
        if (side.slot && slot->view != fact->view && slot->view < side.slot->view)
            continue;
        side.slot = slot;
        side.value = (uint8_t)value;
    }
    return side;
}

static bool is_vote_column(const struct tc_oracle_env *env, uint8_t column)
{
    return tc_votes_column_kind(env->votes, column) == TC_KIND_VOTE;
}

/* "replica 3 executed 77aa…12 of view 0: prepares from 0, 3; commits from 0, 2, 3" */
static void describe_side(struct tc_text *t, const struct tc_oracle_env *env, const struct side *side)
{
    tc_text_add(t, "%s executed %s of view %" PRIu64, tc_say_who(side->fact->node).text,
                tc_say_value(&side->fact->value).text, side->slot->view);
    const char *between = ": ";
    for (uint8_t column = 0; column < tc_votes_column_count(env->votes); column++) {
        if (!is_vote_column(env, column))
            continue;
        struct tc_nodeset signers = tc_votes_signers(env->votes, side->slot, column, side->value, true);
        tc_text_add(t, "%s%ss from %s", between, tc_votes_column_name(env->votes, column), tc_say_nodes(&signers).text);
        between = "; ";
    }
}

/* The only replica that was offered these votes; TC_NODE_NONE if there were none or several. */
static uint16_t find_collector(const struct tc_oracle_env *env, const struct side *side, uint8_t column)
{
    const uint32_t n = env->protocol_env.cluster->n;
    uint16_t collector = TC_NODE_NONE;
    for (uint16_t to = 0; to < n; to++)
        for (uint16_t signer = 0; signer < n && collector != to; signer++) {
            if (!tc_votes_offered(env->votes, side->slot, column, side->value, signer, to))
                continue;
            if (collector != TC_NODE_NONE)
                return TC_NODE_NONE;
            collector = to;
        }
    return collector;
}

/* The signers, and the proposer if it collects their votes: its own vote then crosses no link. */
static struct tc_nodeset list_voters(const struct tc_oracle_env *env, const struct side *side, uint8_t column)
{
    struct tc_nodeset voters = tc_votes_signers(env->votes, side->slot, column, side->value, true);
    const uint16_t collector = find_collector(env, side, column);
    for (uint8_t other = 0; other < tc_votes_column_count(env->votes); other++)
        if (tc_votes_column_kind(env->votes, other) == TC_KIND_PROPOSE &&
            tc_votes_knows(env->votes, side->slot, other, side->value, collector))
            tc_nodeset_add(&voters, collector);
    return voters;
}

/* Names the phase in which this side lacks a quorum, and the replicas that voted for the other value in it. False if
 * no phase lacks one. */
static bool describe_missing(struct tc_text *t, const struct tc_oracle_env *env, const struct side *side,
                             const struct side *other)
{
    for (uint8_t column = 0; column < tc_votes_column_count(env->votes); column++) {
        if (!is_vote_column(env, column))
            continue;
        struct tc_nodeset signers = tc_votes_signers(env->votes, side->slot, column, side->value, true);
        uint32_t count = tc_nodeset_count(&signers);
        const struct tc_nodeset voters = list_voters(env, side, column);
        if (tc_votes_is_quorum(env->votes, side->slot, column, &voters))
            continue;
        const uint32_t quorum = tc_protocol_quorum_of(env->protocol, env->protocol_env.cluster, TC_KIND_VOTE,
                                                      tc_votes_column_phase(env->votes, column));
        tc_text_add(t, "; %s has %" PRIu32 " %ss on the wire", tc_say_value(&side->fact->value).text, count,
                    tc_votes_column_name(env->votes, column));
        if (count < quorum)
            tc_text_add(t, " where %" PRIu32 " are needed", quorum);
        else
            tc_text_add(t, ", with too little voting power");
        if (other->slot != side->slot)
            return true;
        struct tc_nodeset against = tc_votes_signers(env->votes, other->slot, column, other->value, false);
        for (uint32_t i = 0; i < TC_REPLICAS_MAX; i++) {
            if (!tc_nodeset_has(&against, i) || tc_nodeset_has(&signers, i))
                continue;
            tc_text_add(t, " — replica %" PRIu32 "'s %s names ", i, tc_votes_column_name(env->votes, column));
            tc_text_add(t, "%s", tc_say_value(&other->fact->value).text);
        }
        return true;
    }
    return false;
}

/* Both sides have their quorums: names the replicas in both, which voted twice. */
static void describe_double_voters(struct tc_text *t, const struct tc_oracle_env *env, const struct side *a,
                                   const struct side *b)
{
    struct tc_nodeset twice = {0};
    if (a->slot != b->slot) {
        tc_text_add(t, "; both have their quorums, in different views");
        return;
    }
    for (uint8_t column = 0; column < tc_votes_column_count(env->votes); column++) {
        if (!is_vote_column(env, column))
            continue;
        struct tc_nodeset left = list_voters(env, a, column);
        struct tc_nodeset right = list_voters(env, b, column);
        for (size_t i = 0; i < TC_NODES_MAX / 64; i++)
            twice.words[i] |= left.words[i] & right.words[i];
    }
    tc_text_add(t, "; both have their quorums, because %s signed both", tc_say_whos(&twice).text);
}

/* Attaches the votes for one side, as they were offered to the replica that executed it. */
static void attach_side_votes(const struct tc_oracle_env *env, const struct side *side, uint32_t most,
                              struct tc_finding *f)
{
    for (uint8_t column = 0; column < tc_votes_column_count(env->votes); column++) {
        struct tc_nodeset signers = tc_votes_signers(env->votes, side->slot, column, side->value, false);
        for (uint32_t i = 0; i < TC_REPLICAS_MAX && f->evidence_count < most; i++)
            if (tc_nodeset_has(&signers, i))
                tc_finding_vote_to(f, env, side->slot, column, side->value, (uint16_t)i, side->fact->node);
    }
}

void tc_agreement_explain(const struct tc_oracle_env *env, const struct tc_execution_fact *a,
                          const struct tc_execution_fact *b, struct tc_finding *f)
{
    struct side left = find_side(env, a);
    struct side right = find_side(env, b);
    if (!left.slot || !right.slot)
        return;
    /* The messages come first, because checking their signatures drops forged votes. Each side gets half the room. */
    attach_side_votes(env, &left, f->evidence_count + (TC_EVIDENCE_MAX - f->evidence_count) / 2, f);
    attach_side_votes(env, &right, TC_EVIDENCE_MAX, f);
    struct tc_text t = tc_text_begin(f->because, sizeof f->because);
    describe_side(&t, env, &left);
    tc_text_add(&t, "; ");
    describe_side(&t, env, &right);
    bool missing = describe_missing(&t, env, &right, &left);
    missing |= describe_missing(&t, env, &left, &right);
    if (!missing)
        describe_double_voters(&t, env, &left, &right);
    t = tc_text_begin(f->signature, sizeof f->signature);
    tc_text_add(&t, "fork/%s", left.slot == right.slot ? "in-one-view" : "across-views");
    tc_text_add(&t, "%s", missing ? "/without-quorum" : "");
}
