/* The table of CometBFT's messages, and properties of the protocol as a whole.
 *
 * A view is a round of one height, so views restart at every sequence number (height). All nodes relay proposals and
 * votes. So the link does not identify the author of a message; its signature does (proposal), or its address and
 * signature (vote).
 *
 * Findings are weighed by the voting powers at their height. Jailing and slashing count from the height at which
 * they take effect. A cut link is charged to the validators of least power that explain it. If not all nodes are
 * linked, a validator is unreachable while no working links join it to the group with the most power. That happens
 * behind a sentry that is down, paused or a traitor. Votes signed before the run do not count as this run's. A
 * decision's latency includes the failed rounds of its height.
 *
 * Recovery is timed by the nodes' timeouts, from the moment when the cut links are up again. A node never resends a
 * vote, block part or step announcement on the same connection. So when the attack ends, turncoat closes each
 * connection on which such a message was lost. With create_empty_blocks = false, no block is due without
 * transactions. A phase of the run with fewer than two blocks is lengthened. A silent halt is reported after three
 * times the protocol's bound, or after little more than the bound if three blocks preceded the attack.
 *
 * trace.pcap holds the plaintext as the frames of protocol_decode.c, without pings. The length counts the bytes
 * after it, and the channel ff is NodeInfo. The connection from turncoat to the receiver comes from the link's
 * address, which identifies the sender. */
#include "protocol.h"
#include "protocol_parts.h"
#include "proxy/protocol/base.h"
#include "proxy/wire/link/layer.h"
#include "proxy/wire/link/mconnection.h"
#include "transactions.h"

#include <string.h>

#define ROW(group, number, text, the_kind, the_phase, message, view, sequence, value, is_it_signed)                    \
    {                                                                                                                  \
        .wire_type = TC_COMETBFT_TYPE(TC_COMETBFT_##group, number), .name = (text), .kind = (the_kind),                \
        .phase = (the_phase), .descriptor = &cometbft__##message##__descriptor, .view_field = (view),                  \
        .sequence_field = (sequence), .value_field = (value), .is_signed = (is_it_signed)                              \
    }
/* A node notes what it has sent on a connection, and sends it only once: its steps, the parts of blocks, and votes. */
#define ONCE(number, text, the_kind, message)                                                                          \
    {                                                                                                                  \
        .wire_type = TC_COMETBFT_TYPE(TC_COMETBFT_CONSENSUS, number), .name = (text), .kind = (the_kind),              \
        .descriptor = &cometbft__##message##__descriptor, .view_field = "round", .sequence_field = "height",           \
        .sent_once = true                                                                                              \
    }
#define VOTE(text, the_phase)                                                                                          \
    {                                                                                                                  \
        .wire_type = TC_COMETBFT_TYPE_VOTE, .name = (text), .kind = TC_KIND_VOTE, .phase = (the_phase),                \
        .descriptor = &cometbft__vote__descriptor, .view_field = "round", .sequence_field = "height",                  \
        .value_field = "block_id", .is_signed = true, .sent_once = true                                                \
    }
#define CONSENSUS(number, text, message, view)                                                                         \
    ROW(CONSENSUS, number, text, TC_KIND_OTHER, TC_PHASE_NONE, message, view, "height", NULL, false)
#define SYNC(group, number, text, message, sequence)                                                                   \
    ROW(group, number, text, TC_KIND_SYNC, TC_PHASE_NONE, message, NULL, sequence, NULL, false)
#define OTHER(group, number, text, message)                                                                            \
    ROW(group, number, text, TC_KIND_OTHER, TC_PHASE_NONE, message, NULL, NULL, NULL, false)

const struct tc_message_row tc_cometbft_rows[] = {
    ROW(CONSENSUS, 3, "proposal", TC_KIND_PROPOSE, TC_PHASE_NONE, proposal, "round", "height", "block_id", true),
    VOTE("prevote", TC_PHASE_PREVOTE),
    VOTE("precommit", TC_PHASE_PRECOMMIT),
    ONCE(1, "new-round-step", TC_KIND_OTHER, new_round_step),
    ONCE(2, "new-valid-block", TC_KIND_OTHER, new_valid_block),
    CONSENSUS(4, "proposal-pol", proposal_pol, "proposal_pol_round"),
    ONCE(5, "block-part", TC_KIND_SYNC, block_part),
    CONSENSUS(7, "has-vote", has_vote, "round"),
    CONSENSUS(8, "vote-set-maj23", vote_set_maj23, "round"),
    CONSENSUS(9, "vote-set-bits", vote_set_bits, "round"),
    CONSENSUS(10, "has-proposal-block-part", has_proposal_block_part, "round"),
    ROW(EVIDENCE, 0, "evidence", TC_KIND_OTHER, TC_PHASE_NONE, evidence_list, NULL, NULL, NULL, false),
    ROW(MEMPOOL, 1, "transactions", TC_KIND_REQUEST, TC_PHASE_NONE, txs, NULL, NULL, NULL, false),
    SYNC(BLOCKSYNC, 1, "block-request", block_request, "height"),
    SYNC(BLOCKSYNC, 2, "no-block-response", no_block_response, "height"),
    SYNC(BLOCKSYNC, 3, "block-response", block_response, NULL),
    SYNC(BLOCKSYNC, 4, "status-request", status_request, NULL),
    SYNC(BLOCKSYNC, 5, "status-response", status_response, "height"),
    SYNC(STATESYNC, 1, "snapshots-request", snapshots_request, NULL),
    SYNC(STATESYNC, 2, "snapshots-response", snapshots_response, NULL),
    SYNC(STATESYNC, 3, "chunk-request", chunk_request, NULL),
    SYNC(STATESYNC, 4, "chunk-response", chunk_response, NULL),
    OTHER(PEX, 1, "pex-request", pex_request),
    OTHER(PEX, 2, "pex-addresses", pex_addrs),
    OTHER(NODE_INFO, 0, "node-info", node_info),
    ROW(BLOCK, 1, "commit", TC_KIND_CERTIFICATE, TC_PHASE_PRECOMMIT, commit, "round", "height", "block_id", false),
    ROW(BLOCK, 2, "extended-commit", TC_KIND_CERTIFICATE, TC_PHASE_PRECOMMIT, extended_commit, "round", "height",
        "block_id", false),
};
const size_t tc_cometbft_row_count = sizeof tc_cometbft_rows / sizeof *tc_cometbft_rows;

int tc_cometbft_row(uint32_t wire_type, uint32_t vote_type)
{
    for (size_t i = 0; i < tc_cometbft_row_count; i++) {
        const struct tc_message_row *row = &tc_cometbft_rows[i];
        if (row->wire_type != wire_type)
            continue;
        if (wire_type != TC_COMETBFT_TYPE_VOTE)
            return (int)i;
        if (vote_type == (row->phase == TC_PHASE_PREVOTE ? TC_COMETBFT_PREVOTE : TC_COMETBFT_PRECOMMIT))
            return (int)i;
    }
    return -1;
}

static uint32_t get_quorum(const struct tc_protocol *self, const struct tc_cluster *cluster)
{
    return 2 * cluster->n / 3 + 1; /* more than two thirds */
}

static int64_t get_frame_len(const struct tc_protocol *self, struct tc_slice in)
{
    return tc_mconnection_frame(in);
}

/* f + 1 failed rounds, each longer than the last, one successful round, and the time for gossiping a block.
 * timeout_now_ns: duration of the current round. */
static uint64_t get_recovery_bound_ns(const struct tc_protocol *self, const struct tc_cluster *cluster,
                                      uint64_t timeout_now_ns)
{
    const uint64_t round_ns = timeout_now_ns ? timeout_now_ns : cluster->view_timeout_ns;
    const uint64_t rounds = cluster->f + 2, gossip_ns = UINT64_C(1000000000);
    const uint64_t added_ns = cluster->round_delta_ns * (rounds * (rounds - 1) / 2) + cluster->decision_wait_ns;
    return round_ns > UINT64_MAX / (2 * rounds) ? UINT64_MAX - 1 : rounds * round_ns + added_ns + gossip_ns;
}

int tc_cometbft_build(const struct tc_protocol *self, const char *type, struct tc_arena *arena, struct tc_message *out)
{
    for (size_t i = 0; i < tc_cometbft_row_count; i++) {
        const struct tc_message_row *row = &tc_cometbft_rows[i];
        if (strcmp(row->name, type) != 0 || row->wire_type >> 8 == TC_COMETBFT_BLOCK)
            continue;
        const ProtobufCMessageDescriptor *descriptor = row->descriptor;
        ProtobufCMessage *base = tc_arena_alloc(arena, descriptor->sizeof_message);
        Cometbft__Wrapper *wrapper = tc_arena_alloc(arena, sizeof *wrapper);
        if (!base || !wrapper)
            return TC_ELIMIT;
        protobuf_c_message_init(descriptor, base);
        cometbft__wrapper__init(wrapper);
        wrapper->channel = row->wire_type >> 8;
        wrapper->number = row->wire_type & 0xff;
        if (row->kind == TC_KIND_VOTE) {
            wrapper->channel = 0x22;
            ((Cometbft__Vote *)(void *)base)->type =
                row->phase == TC_PHASE_PREVOTE ? TC_COMETBFT_PREVOTE : TC_COMETBFT_PRECOMMIT;
        }
        if (row->wire_type == TC_COMETBFT_TYPE_PROPOSAL || strcmp(type, "block-part") == 0)
            wrapper->channel = 0x21;
        struct tc_statement first = {.parent = 0xffff, .type = (uint8_t)i, .fields = {descriptor, base}};
        const struct tc_message m = {.from = TC_NODE_NONE,
                                     .to = TC_NODE_NONE,
                                     .decoded = true,
                                     .envelope = {&cometbft__wrapper__descriptor, wrapper},
                                     .statements = &first,
                                     .statement_count = 1};
        return tc_cometbft_reencode(self, &m, arena, out);
    }
    return TC_ENOT_FOUND;
}

/* The block_id of a vote for nothing: all is there, and empty. */
static void clear_block_id(Cometbft__Vote *vote)
{
    if (!vote->block_id)
        return;
    vote->block_id->hash.len = 0;
    if (vote->block_id->part_set_header) {
        vote->block_id->part_set_header->total = 0;
        vote->block_id->part_set_header->hash.len = 0;
    }
}

static int make_vote_for(const struct tc_protocol *self, const struct tc_message *vote,
                         const struct tc_message *proposal, struct tc_arena *arena, struct tc_message *out)
{
    if (!vote->decoded || vote->statements[0].kind != TC_KIND_VOTE ||
        (proposal && (!proposal->decoded || proposal->statements[0].kind != TC_KIND_PROPOSE)))
        return TC_EUNSUPPORTED;
    struct tc_message copy = *vote;
    struct tc_statement first = vote->statements[0];
    first.fields = tc_fields_copy(first.fields, arena);
    copy.statements = &first;
    copy.statement_count = 1;
    if (!first.fields.base)
        return TC_ELIMIT;
    if (!proposal)
        clear_block_id(first.fields.base);
    else if (first.value.state != TC_VALUE_ABSENT)
        ((Cometbft__Vote *)first.fields.base)->block_id =
            ((const Cometbft__Proposal *)proposal->statements[0].fields.base)->block_id;
    return tc_cometbft_reencode(self, &copy, arena, out);
}

static int refuse_certificate(const struct tc_protocol *self, const struct tc_message *const *votes, size_t count,
                              struct tc_arena *arena, struct tc_slice *out)
{
    return TC_EUNSUPPORTED; /* votes are sent one by one, and a commit is part of a block */
}

/* The priorities that select it depend on every change of power since genesis, so it is learnt from proposals. */
static uint16_t find_proposer(const struct tc_protocol *self, const struct tc_protocol_env *env, uint64_t round,
                              uint64_t height)
{
    return TC_NODE_NONE;
}

/* A link may be refused (another network or block version, or a peer that breaks the rules), never finish its
 * handshake, or never be opened. It is reported once with the reason, and the run continues without it. */
const struct tc_link tc_cometbft_link = {
    .name = "cometbft",
    .layers = {&tc_secret_connection_layer, &tc_mconnection_layer},
    .layer_count = 2,
    .is_always_read = true,
};

const struct tc_protocol tc_cometbft = {
    .name = "cometbft",
    .summary = "CometBFT v0.34 to v1.0 (Tendermint consensus): encrypted peer links, gossip",
    .rows = tc_cometbft_rows,
    .row_count = sizeof tc_cometbft_rows / sizeof *tc_cometbft_rows,
    .loss = TC_LOSS_RETRANSMITTED,
    .transport = &tc_link_transport,
    .link = &tc_cometbft_link,
    .decides_always = true,
    .gossips = true,
    .tracks_peers = true,
    .blocks_accuse = true,
    .may_time_decisions = true,
    .votes_weigh = true,
    .logs_members = true,
    .views_restart = true,
    .view_word = "round",
    .sequence_word = "height",
    .prepare_word = "prevote",
    .commit_word = "precommit",
    .frame = get_frame_len,
    .decode = tc_cometbft_decode,
    .find_unread = tc_cometbft_find_unread,
    .attribute = tc_cometbft_attribute,
    .encode = tc_cometbft_encode,
    .sign = tc_cometbft_sign,
    .verify = tc_cometbft_verify,
    .gather = tc_cometbft_gather,
    .perturb = tc_cometbft_perturb,
    .vote_for = make_vote_for,
    .build = tc_cometbft_build,
    .certificate = refuse_certificate,
    /* Replicas are numbered by their addresses. With equal powers that is the order in which they propose, and each
       failed round passes the turn to the next one. The proposer of round 0 also depends on the height, which is not
       part of a view, so this is the proposer at the first height. */
    .leader = tc_protocol_in_turn,
    .proposer = find_proposer,
    .quorum = get_quorum,
    .cost = tc_protocol_cost_all_to_all,
    .recovery_bound_ns = get_recovery_bound_ns,
    .editor = &tc_cometbft_editor,
    .transactions = &tc_cometbft_transactions,
    .rules = "tendermint { unlocks = true, enter = any { previous 'precommit', quorum 'anything' } }",
    .justifier = &tc_cometbft_justifier,
};
