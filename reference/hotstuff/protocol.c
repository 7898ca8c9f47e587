/* HotStuff as a struct tc_protocol: the message tables of both variants, and their properties.
 *
 * Yin, Malkhi, Reiter, Golan Gueta, Abraham: HotStuff: BFT Consensus with Linearity and Responsiveness, PODC'19.
 *
 *    0                   4
 *   +-------------------+----------------------------------------------+
 *   | length, big-endian| Envelope {type, sender, body, signature, …}   |
 *   +-------------------+----------------------------------------------+
 *
 * A leader's messages of all four basic phases are proposals of their phase. New-view messages correspond to the view
 * changes of other protocols: each replica requests the view and sends its highest certificate. */
#include "protocol.h"
#include "protocol_parts.h"
#include "reference/replica/store.h"

#define ROW(number, text, the_kind, the_phase, the_descriptor, view, sequence, value, is_it_signed)                    \
    {                                                                                                                  \
        .wire_type = (number), .name = (text), .kind = (the_kind), .phase = (the_phase),                               \
        .descriptor = &(the_descriptor), .view_field = (view), .sequence_field = (sequence), .value_field = (value),   \
        .is_signed = (is_it_signed)                                                                                    \
    }

#define PROPOSE(number, text, phase, message)                                                                          \
    ROW(HOTSTUFF__TYPE__##number, text, TC_KIND_PROPOSE, phase, hotstuff__##message##__descriptor, "view", "sequence", \
        "digest", true)
#define VOTE(number, text, phase)                                                                                      \
    ROW(HOTSTUFF__TYPE__##number, text, TC_KIND_VOTE, phase, hotstuff__vote__descriptor, "view", "sequence", "digest", \
        true)

#define COMMON_ROWS                                                                                                    \
    ROW(WIRE__TYPE__HELLO, "hello", TC_KIND_OTHER, TC_PHASE_NONE, wire__hello__descriptor, NULL, NULL, NULL, false),   \
        ROW(WIRE__TYPE__REQUEST, "request", TC_KIND_REQUEST, TC_PHASE_NONE, wire__request__descriptor, NULL, NULL,     \
            NULL, true),                                                                                               \
        ROW(WIRE__TYPE__REPLY, "reply", TC_KIND_REPLY, TC_PHASE_NONE, wire__reply__descriptor, "view", NULL, NULL,     \
            true),                                                                                                     \
        ROW(HOTSTUFF__TYPE__NEW_VIEW, "new-view", TC_KIND_VIEW_CHANGE, TC_PHASE_NONE, hotstuff__new_view__descriptor,  \
            "view", NULL, NULL, true),                                                                                 \
        ROW(HOTSTUFF__TYPE__TIMEOUT, "timeout", TC_KIND_VIEW_CHANGE, TC_PHASE_NONE, hotstuff__timeout__descriptor,     \
            "view", NULL, NULL, true),                                                                                 \
        ROW(HOTSTUFF__TYPE__BLOCK_REQUEST, "block-request", TC_KIND_SYNC, TC_PHASE_NONE,                               \
            hotstuff__block_request__descriptor, NULL, "sequence", "digest", true),                                    \
        ROW(HOTSTUFF__TYPE__BLOCK, "block", TC_KIND_SYNC, TC_PHASE_NONE, hotstuff__block__descriptor, NULL,            \
            "sequence", NULL, true),                                                                                   \
        ROW(HOTSTUFF__TYPE__STATE_REQUEST, "state-request", TC_KIND_SYNC, TC_PHASE_NONE,                               \
            hotstuff__state_request__descriptor, NULL, "sequence", NULL, true),                                        \
        ROW(HOTSTUFF__TYPE__STATE, "state", TC_KIND_SYNC, TC_PHASE_NONE, hotstuff__state__descriptor, NULL,            \
            "sequence", "digest", true),                                                                               \
        ROW(TC_HOTSTUFF_TYPE_CERTIFICATE, "certificate", TC_KIND_CERTIFICATE, TC_PHASE_NONE,                           \
            hotstuff__certificate__descriptor, "view", "sequence", "digest", false),                                   \
        ROW(TC_HOTSTUFF_TYPE_TIMEOUT_CERTIFICATE, "timeout-certificate", TC_KIND_NEW_VIEW, TC_PHASE_NONE,              \
            hotstuff__timeout_certificate__descriptor, "view", NULL, NULL, false)

static const struct tc_message_row basic_rows[] = {
    COMMON_ROWS,
    PROPOSE(PREPARE, "prepare", TC_PHASE_PREPARE, proposal),
    PROPOSE(PRE_COMMIT, "pre-commit", TC_PHASE_PRECOMMIT, announcement),
    PROPOSE(COMMIT, "commit", TC_PHASE_COMMIT, announcement),
    PROPOSE(DECIDE, "decide", TC_PHASE_DECIDE, announcement),
    VOTE(PREPARE_VOTE, "prepare-vote", TC_PHASE_PREPARE),
    VOTE(PRE_COMMIT_VOTE, "pre-commit-vote", TC_PHASE_PRECOMMIT),
    VOTE(COMMIT_VOTE, "commit-vote", TC_PHASE_COMMIT),
};

static const struct tc_message_row chained_rows[] = {
    COMMON_ROWS,
    PROPOSE(GENERIC, "generic", TC_PHASE_NONE, proposal),
    VOTE(GENERIC_VOTE, "generic-vote", TC_PHASE_NONE),
};

#define COUNT(rows) (sizeof(rows) / sizeof((rows)[0]))

int tc_hotstuff_row(const struct tc_protocol *self, uint32_t wire_type)
{
    for (size_t i = 0; i < self->row_count; i++)
        if (self->rows[i].wire_type == wire_type)
            return (int)i;
    return -1;
}

/* Basic: 4(n-1) messages of the leader, 3(n-1) votes, n-1 new-view messages. Chained: a proposal to each replica, and
 * its vote to the next leader. */
static uint64_t cost(const struct tc_protocol *self, uint32_t n, uint64_t *by_row)
{
    const uint64_t peers = n > 0 ? n - 1 : 0;
    uint64_t sum = 0;
    for (size_t i = 0; i < self->row_count; i++) {
        const struct tc_message_row *row = &self->rows[i];
        const bool new_view = self == &tc_hotstuff && row->wire_type == HOTSTUFF__TYPE__NEW_VIEW;
        const bool counts = row->kind == TC_KIND_PROPOSE || row->kind == TC_KIND_VOTE || new_view;
        if (by_row)
            by_row[i] = counts ? peers : 0;
        sum += counts ? peers : 0;
    }
    return sum;
}

/* f+1 leaders may fail before all replicas are in the same view, and f more before there are enough consecutive correct
 * ones. */
static uint64_t recovery_bound_ns(const struct tc_protocol *self, const struct tc_cluster *cluster,
                                  uint64_t timeout_now_ns)
{
    return tc_protocol_recovery_ns(cluster, timeout_now_ns, 2 * cluster->f + 2);
}

#define FUNCTIONS                                                                                                      \
    .loss = TC_LOSS_RETRANSMITTED, .hello_names_dialler = true, .frame = tc_envelope_frame,                            \
    .decode = tc_hotstuff_message_decode, .encode = tc_envelope_encode, .hello = tc_envelope_hello,                    \
    .sign = tc_envelope_sign, .verify = tc_envelope_verify, .perturb = tc_hotstuff_message_perturb,                    \
    .vote_for = tc_hotstuff_message_vote_for, .relabel = tc_envelope_relabel, .build = tc_envelope_build,              \
    .certificate = tc_hotstuff_message_certificate, .leader = tc_protocol_in_turn, .quorum = tc_protocol_majority,     \
    .cost = cost, .recovery_bound_ns = recovery_bound_ns, .parent = tc_hotstuff_message_parent,                        \
    .operation = tc_store_operation_read, .result = tc_store_result_read

const struct tc_protocol tc_hotstuff = {
    .name = "hotstuff",
    .summary = "HotStuff, basic (Yin et al., PODC'19): prepare, pre-commit, commit, decide; lists of signatures",
    .rows = basic_rows,
    .row_count = COUNT(basic_rows),
    FUNCTIONS,
    .justifier = &tc_hotstuff_justifier,
    .editor = &tc_hotstuff_editor,
    .rules = "hotstuff { phases = { 'prepare', 'precommit', 'commit' }, precommit = quorum 'prepare', commit = quorum "
             "'precommit', decide = quorum 'commit', lock = 'commit', adopts = true, ordered = true }",
    .lock = TC_LOCK_COMMIT,
    .quoted = TC_QUOTED_LINEAR,
    .quoted_part = "of basic HotStuff what the leader says, without votes and new-view messages",
};

const struct tc_protocol tc_chained_hotstuff = {
    .name = "chained-hotstuff",
    .summary =
        "HotStuff, chained (Yin et al., PODC'19): one block per view, and three consecutive blocks commit the first",
    .rows = chained_rows,
    .row_count = COUNT(chained_rows),
    FUNCTIONS,
    .justifier = &tc_chained_hotstuff_justifier,
    .editor = &tc_hotstuff_editor,
    .rules = "hotstuff { ordered = true }",
    .lock = TC_LOCK_TWO_CHAIN,
    .quoted = TC_QUOTED_PIPELINED,
};
