/* tc_protocol.rules of both variants as data, so that a run loads no Lua. tests/unit/test_reference_rules.c compares
 * the two. */
#include "oracles/rules/rules.h"
#include "protocol.h"

#define VOTES(phase) TC_STEP(TC_KIND_VOTE, TC_PHASE_##phase)

static const struct tc_premise certificate = {.word = TC_WORD_CARRIED, .of = VOTES(PREPARE)};
static const struct tc_premise proposal = {.word = TC_WORD_PROPOSAL, .next = &certificate};
static const struct tc_premise justified = {.word = TC_WORD_ALL, .first = &proposal};
static const struct tc_premise prepares = {.word = TC_WORD_QUORUM, .of = VOTES(PREPARE)};
static const struct tc_premise precommits = {.word = TC_WORD_QUORUM, .of = VOTES(PRECOMMIT)};
static const struct tc_premise commits = {.word = TC_WORD_QUORUM, .of = VOTES(COMMIT)};
static const struct tc_premise three_chain = {.word = TC_WORD_CHAIN, .number = 3};

#define COMMON_RULES                                                                                                   \
    .propose = {"propose", "carried \"prepare\"", &certificate},                                                       \
    .votes[TC_PHASE_PREPARE] = {"prepare", "all { proposal, carried \"prepare\" }", &justified},                       \
    .first = TC_PHASE_PREPARE, .has_blocks = true, .has_leaders = true, .has_reports = true, .needs_proofs = true,     \
    .is_ordered = true

const struct tc_rules tc_hotstuff_rules = {
    COMMON_RULES,
    .votes[TC_PHASE_PRECOMMIT] = {"precommit", "quorum \"prepare\"", &prepares},
    .votes[TC_PHASE_COMMIT] = {"commit", "quorum \"precommit\"", &precommits},
    .decide = {"decide", "quorum \"commit\"", &commits},
    .last = TC_PHASE_COMMIT,
    .lock_phase = TC_PHASE_COMMIT,
    .adopts = true,
    .needs_changes = true,
};

const struct tc_rules tc_chained_hotstuff_rules = {
    COMMON_RULES,
    .decide = {"decide", "chain(3)", &three_chain},
    .last = TC_PHASE_PREPARE,
    .lock_depth = 2,
};

static struct tc_justifier *create_basic(const struct tc_protocol_env *env, tc_breach_fn *sink, void *self)
{
    return tc_rules_create(&tc_hotstuff_rules, &tc_rules_complete_reader, env, sink, self);
}

static struct tc_justifier *create_chained(const struct tc_protocol_env *env, tc_breach_fn *sink, void *self)
{
    return tc_rules_create(&tc_chained_hotstuff_rules, &tc_rules_complete_reader, env, sink, self);
}

const struct tc_justifier_ops tc_hotstuff_justifier = {.create = create_basic, TC_RULES_OPS};
const struct tc_justifier_ops tc_chained_hotstuff_justifier = {.create = create_chained, TC_RULES_OPS};
