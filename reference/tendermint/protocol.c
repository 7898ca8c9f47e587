/* Tendermint as a struct tc_protocol: the message table, and the protocol's properties.
 *
 * Buchman, Kwon, Milosevic: The latest gossip on BFT consensus, arXiv 1807.04938.
 *
 *    0                   4
 *   +-------------------+----------------------------------------------+
 *   | length, big-endian| Envelope {type, sender, body, signature, …}   |
 *   +-------------------+----------------------------------------------+
 *
 * A view is a round of one height. The proposer of a round depends on the height, too (tendermint.proto), which is not
 * part of a view: `leader` is the proposer at the first height. */
#include "protocol.h"
#include "protocol_parts.h"
#include "reference/replica/store.h"

#define ROW(number, text, the_kind, the_phase, the_descriptor, view, sequence, value, is_it_signed)                    \
    {                                                                                                                  \
        .wire_type = (number), .name = (text), .kind = (the_kind), .phase = (the_phase),                               \
        .descriptor = &(the_descriptor), .view_field = (view), .sequence_field = (sequence), .value_field = (value),   \
        .is_signed = (is_it_signed)                                                                                    \
    }
#define COMMON(number, text, kind, message, view, is_signed)                                                           \
    ROW(WIRE__TYPE__##number, text, kind, TC_PHASE_NONE, wire__##message##__descriptor, view, NULL, NULL, is_signed)
#define VOTE(number, text, phase)                                                                                      \
    ROW(TENDERMINT__TYPE__##number, text, TC_KIND_VOTE, phase, tendermint__vote__descriptor, "round", "height",        \
        "block_id", true)
#define SYNC(number, text, message, view, value)                                                                       \
    ROW(TENDERMINT__TYPE__##number, text, TC_KIND_SYNC, TC_PHASE_NONE, tendermint__##message##__descriptor, view,      \
        "height", value, true)

static const struct tc_message_row rows[] = {
    COMMON(HELLO, "hello", TC_KIND_OTHER, hello, NULL, false),
    COMMON(REQUEST, "request", TC_KIND_REQUEST, request, NULL, true),
    COMMON(REPLY, "reply", TC_KIND_REPLY, reply, "view", true),
    ROW(TENDERMINT__TYPE__PROPOSAL, "proposal", TC_KIND_PROPOSE, TC_PHASE_NONE, tendermint__proposal__descriptor,
        "round", "height", "block_id", true),
    VOTE(PREVOTE, "prevote", TC_PHASE_PREVOTE),
    VOTE(PRECOMMIT, "precommit", TC_PHASE_PRECOMMIT),
    SYNC(STATUS, "status", status, "round", NULL),
    SYNC(DECISION, "decision", decision, NULL, NULL),
    SYNC(STATE, "state", state, NULL, "block_id"),
    ROW(TC_TENDERMINT_TYPE_COMMIT, "commit", TC_KIND_CERTIFICATE, TC_PHASE_PRECOMMIT, tendermint__commit__descriptor,
        "round", "height", "block_id", false),
    ROW(TC_TENDERMINT_TYPE_EVIDENCE, "evidence", TC_KIND_SYNC, TC_PHASE_NONE,
        tendermint__duplicate_vote_evidence__descriptor, NULL, NULL, NULL, false),
};

#define ROW_COUNT (sizeof rows / sizeof rows[0])

int tc_tendermint_row(uint32_t wire_type)
{
    for (size_t i = 0; i < ROW_COUNT; i++)
        if (rows[i].wire_type == wire_type)
            return (int)i;
    return -1;
}

static uint32_t get_quorum(const struct tc_protocol *self, const struct tc_cluster *cluster)
{
    return 2 * cluster->n / 3 + 1; /* more than two thirds */
}

/* Up to f faulty proposers in turn, and as many rounds again until all replicas are in the same one. */
static uint64_t recovery_bound_ns(const struct tc_protocol *self, const struct tc_cluster *cluster,
                                  uint64_t timeout_now_ns)
{
    return tc_protocol_recovery_ns(cluster, timeout_now_ns, 2 * cluster->f + 2);
}

/* Peers relay each other's proposals. */
static void attribute(const struct tc_protocol *self, const struct tc_protocol_env *env, struct tc_message *m)
{
    if (m->statement_count > 0 && m->statements[0].kind == TC_KIND_PROPOSE && m->statements[0].signer != m->from)
        m->statements[0].origin = TC_ORIGIN_RELAYED;
}

const struct tc_protocol tc_tendermint = {
    .name = "tendermint",
    .summary = "Tendermint (arXiv 1807.04938): proposal, prevote, precommit; whole blocks in proposals",
    .rows = rows,
    .row_count = ROW_COUNT,
    .loss = TC_LOSS_RETRANSMITTED,
    .hello_names_dialler = true,
    .blocks_accuse = true,
    .votes_weigh = true,
    .logs_members = true,
    .views_restart = true,
    .view_word = "round",
    .sequence_word = "height",
    .prepare_word = "prevote",
    .commit_word = "precommit",
    .frame = tc_envelope_frame,
    .decode = tc_tendermint_message_decode,
    .attribute = attribute,
    .encode = tc_envelope_encode,
    .hello = tc_envelope_hello,
    .sign = tc_envelope_sign,
    .verify = tc_envelope_verify,
    .perturb = tc_tendermint_message_perturb,
    .vote_for = tc_tendermint_message_vote_for,
    .relabel = tc_envelope_relabel,
    .build = tc_envelope_build,
    .certificate = tc_tendermint_message_certificate,
    .leader = tc_protocol_in_turn,
    .proposer = tc_tendermint_find_proposer,
    .quorum = get_quorum,
    .cost = tc_protocol_cost_all_to_all,
    .recovery_bound_ns = recovery_bound_ns,
    .editor = &tc_tendermint_editor,
    .rules = "tendermint { justify = 'pol_round' }",
    .lock = TC_LOCK_ROUNDS,
    .justifier = &tc_tendermint_justifier,
    .operation = tc_store_operation_read,
    .result = tc_store_result_read,
};
