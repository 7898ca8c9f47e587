/* tc_pbft.rules as data, so that a run loads no Lua. tests/unit/test_reference_rules.c compares the two. */
#include "oracles/rules/rules.h"
#include "protocol.h"

#define VOTES(phase) TC_STEP(TC_KIND_VOTE, TC_PHASE_##phase)

static const struct tc_premise proposal = {.word = TC_WORD_PROPOSAL};
static const struct tc_premise prepares = {.word = TC_WORD_QUORUM, .of = VOTES(PREPARE)};
static const struct tc_premise commits = {.word = TC_WORD_QUORUM, .of = VOTES(COMMIT)};
static const struct tc_premise view_changes = {.word = TC_WORD_CARRIED, .of = TC_STEP_VIEW_CHANGE};

const struct tc_rules tc_pbft_rules = {
    .enter = {"enter", "carried \"view_change\"", &view_changes},
    .votes = {[TC_PHASE_PREPARE] = {"prepare", "proposal", &proposal},
              [TC_PHASE_COMMIT] = {"commit", "quorum \"prepare\"", &prepares}},
    .decide = {"decide", "quorum \"commit\"", &commits},
    .first = TC_PHASE_PREPARE,
    .last = TC_PHASE_COMMIT,
    .window = TC_WINDOW_OF_CLUSTER,
    .has_leaders = true,
    .is_proposal_vote = true,
    .leaves = true,
    .reports = true,
    .adopts = true,
    .fills = true,
    .has_reports = true,
    .needs_changes = true,
};

static struct tc_justifier *create(const struct tc_protocol_env *env, tc_breach_fn *sink, void *self)
{
    return tc_rules_create(&tc_pbft_rules, &tc_rules_complete_reader, env, sink, self);
}

const struct tc_justifier_ops tc_pbft_justifier = {.create = create, TC_RULES_OPS};
