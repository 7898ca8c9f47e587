/* Declarations shared by the files of the HotStuff replicas; private to reference/hotstuff/replica*.c.
 *
 * One file per concern: replica.c (the step), replica_block.c (the tree of blocks), replica_request.c (pending
 * requests), replica_certificate.c (votes, quorum and timeout certificates), replica_propose.c and replica_vote.c
 * (normal case of both variants), replica_pacemaker.c (views), replica_execute.c, replica_sync.c (fetching blocks and
 * states), replica_durable.c (durable records).
 *
 * The base of all reference replicas, with the outputs of a step, is reference/replica/base.h. */
#ifndef TC_HOTSTUFF_REPLICA_INTERNAL_H
#define TC_HOTSTUFF_REPLICA_INTERNAL_H

#include "bugs.h"
#include "proxy/base/nodeset.h"
#include "reference/replica/requests.h"
#include "replica.h"
#include "wire.h"

#define BLOCKS_OPEN_MAX    1024 /* blocks above the executed height, beyond which unneeded ones are dropped */
#define FETCH_FRAMES_MAX   32   /* most blocks sent for one request */
#define FETCH_BYTES_MAX    (1u << 20)
#define PROPOSALS_VIEW_MAX 4 /* different proposals accepted for one view */

/* One replica's signature, part of a certificate. */
struct share {
    uint16_t signer;
    uint8_t signature[TC_SIGNATURE_SIZE];
};

/* A block's place in the tree and its digest: the contents of a vote. */
struct point {
    uint64_t view, sequence;
    uint8_t digest[TC_VALUE_SIZE];
};

/* A quorum certificate or, with type TIMEOUT, a timeout certificate for at.view. View 0: that of the genesis block, or
 * none. */
struct certificate {
    uint32_t type;
    struct point at;
    uint32_t count;
    struct share *shares;   /* malloc'ed in the replica's own certificates, else in the arena */
    struct tc_slice packed; /* of the replica's own certificates: the message, behind the shares */
};

struct block {
    struct block *next; /* in its bucket */
    struct point at;
    uint8_t parent[TC_VALUE_SIZE];
    bool keep; /* marked as needed, while pruning */
    uint32_t count;
    struct tc_request_id *ids; /* of its requests */
    uint8_t *packed;           /* the Envelope of type BLOCK */
    size_t packed_len;
};

/* The newest vote of one replica and phase. */
struct vote {
    bool present;
    struct point at;
    uint8_t signature[TC_SIGNATURE_SIZE];
};

enum { PHASE_PREPARE = 0, PHASE_PRE_COMMIT, PHASE_COMMIT, PHASE_GENERIC, PHASE_COUNT };

struct peer {
    uint64_t ready_view;     /* highest view for which it sent a new-view message */
    uint64_t requested_view; /* highest view that it requested after a timeout, and its share */
    uint8_t share[TC_SIGNATURE_SIZE];
    uint64_t status_ns;    /* last status message to it; TC_NEVER_NS: never */
    uint64_t state_ns;     /* last state sent to it; likewise */
    uint64_t offer_height; /* the last state received from it */
    uint8_t offer_digest[TC_VALUE_SIZE];
};

struct hotstuff {
    struct tc_replica_base base;
    bool chained;
    bool dirty; /* durable voting data changed in this step */

    /* view; base.active is false between a timeout and the timeout certificate */
    struct certificate timeout_certificate;
    struct peer *peers; /* n */
    uint64_t view_span; /* seeded bug: a power of four that covers all views that peers have named */

    /* voting (PODC'19 algorithms 2 and 3) */
    struct certificate high;    /* prepareQC, chained: genericQC */
    struct point locked;        /* the block certified by lockedQC */
    struct certificate decided; /* basic: the newest commitQC */
    uint32_t voted_type;
    struct point voted;
    struct point waiting,
        waiting_on;     /* chained: a proposal that cannot be voted for until blocks arrive, and its parent */
    struct vote *votes; /* PHASE_COUNT for each replica */
    uint64_t proposed_view;
    uint64_t crowd_view; /* view of the last proposals, and how many different ones arrived */
    uint32_t crowd;
    uint64_t sent_view; /* that of the leader's last message, which is kept for retransmission */
    uint8_t *sent;
    size_t sent_len;

    /* blocks */
    struct block **buckets;
    uint32_t bucket_count, open_count, block_count; /* open: since the last pruning; block: all */
    struct point executed;
    struct point target; /* highest committed block; not executed yet if blocks are missing */
    uint8_t wanted[TC_VALUE_SIZE];
    bool is_fetching;
    uint64_t wanted_ns;
    uint32_t wanted_next;  /* selects the next replica to request it from */
    uint32_t wanted_taken; /* blocks received since the last request */

    /* state machine */
    struct point stable; /* of the latest snapshot */
    uint8_t *snapshot;
    size_t snapshot_len;

    uint64_t mark; /* of the kept requests that are in a block which is not executed yet */

    /* timers, TC_NEVER_NS when off */
    uint64_t view_deadline_ns, resend_deadline_ns, resend_wait_ns;
};

/* Votes that make a quorum certificate. */
static inline uint32_t tc_hotstuff_votes_needed(const struct hotstuff *r)
{
    return tc_replica_bug(&r->base, TC_BUG_CERTIFICATE_QUORUM) && r->base.quorum > 1 ? r->base.quorum - 1
                                                                                     : r->base.quorum;
}

static inline uint32_t tc_hotstuff_phase(uint32_t type)
{
    return type == HOTSTUFF__TYPE__GENERIC_VOTE ? PHASE_GENERIC : type - HOTSTUFF__TYPE__PREPARE_VOTE;
}

/* The type of votes that certify a proposal's parent. */
static inline uint32_t tc_hotstuff_first_vote(const struct hotstuff *r)
{
    return r->chained ? HOTSTUFF__TYPE__GENERIC_VOTE : HOTSTUFF__TYPE__PREPARE_VOTE;
}

/* ---- replica_certificate.c ---- */

/* Whether `signer` signed this body, as a message of that type. */
bool tc_hotstuff_signed(struct hotstuff *r, uint32_t signer, uint32_t type, struct tc_slice body,
                        struct tc_slice signature);
/* Unpacks and verifies a received message. NULL, with a complaint that names it: it is invalid. */
const void *tc_hotstuff_body(struct hotstuff *r, const Wire__Envelope *envelope,
                             const ProtobufCMessageDescriptor *descriptor, const char *name);
void tc_hotstuff_certificate_clear(struct certificate *certificate);
void tc_hotstuff_certificate_copy(struct hotstuff *r, struct certificate *into, const struct certificate *from);
/* Read and check a certificate, with shares in the arena: valid signatures of a quorum of different replicas, over
 * votes of type `type`. `genesis`: a missing certificate, or one of view 0 without signers, is that of the genesis
 * block, and valid. */
bool tc_hotstuff_certificate_read(struct hotstuff *r, const Hotstuff__Certificate *message, uint32_t type, bool genesis,
                                  struct certificate *out);
bool tc_hotstuff_timeout_read(struct hotstuff *r, const Hotstuff__TimeoutCertificate *message, uint64_t view,
                              struct certificate *out);
/* Make the message, in the arena. NULL: the genesis block's certificate or none, or out of memory. */
Hotstuff__Certificate *tc_hotstuff_certificate_message(struct hotstuff *r, const struct certificate *certificate);
Hotstuff__TimeoutCertificate *tc_hotstuff_timeout_message(struct hotstuff *r, const struct certificate *certificate);
/* Read a certificate from a durable record, without verifying signatures; shares are malloc'ed. */
bool tc_hotstuff_certificate_load(struct hotstuff *r, ProtobufCBinaryData packed, struct certificate *out);
bool tc_hotstuff_timeout_load(struct hotstuff *r, ProtobufCBinaryData packed, struct certificate *out);
/* Stores a verified vote. True if it completes a certificate, which is in *out (arena). */
bool tc_hotstuff_tally(struct hotstuff *r, uint16_t sender, uint32_t type, const struct point *at,
                       const uint8_t *signature, struct certificate *out);
Hotstuff__Vote *tc_hotstuff_point_message(struct hotstuff *r, const struct point *at);
bool tc_hotstuff_point_read(const Hotstuff__Vote *message, struct point *at);

/* ---- replica_block.c ---- */

struct block *tc_hotstuff_block_find(const struct hotstuff *r, const uint8_t *digest);
/* Stores the block with the requests of `envelope`. NULL: out of memory, or a malformed request. */
struct block *tc_hotstuff_block_add(struct hotstuff *r, const struct point *at, const uint8_t *parent,
                                    const Wire__Envelope *envelope);
/* The block's envelope with its requests, unpacked into the arena. NULL: out of memory. */
Wire__Envelope *tc_hotstuff_block_envelope(struct hotstuff *r, const struct block *block);
/* Whether the block `digest` extends `ancestor`. False also if a block in between is missing. */
bool tc_hotstuff_extends(const struct hotstuff *r, const uint8_t *digest, const struct point *ancestor);
/* Drops blocks that are not needed any more. */
void tc_hotstuff_blocks_prune(struct hotstuff *r);
void tc_hotstuff_blocks_free(struct hotstuff *r);

/* ---- replica_request.c ---- */

void tc_hotstuff_on_request(struct hotstuff *r, const Wire__Envelope *envelope);
/* Collects pending requests for a block on top of `parent`, except those in blocks that are not executed yet.
 * *unfinished: there are such. False: a block in between is missing. */
bool tc_hotstuff_collect_requests(struct hotstuff *r, const struct certificate *parent, Wire__Envelope ***requests,
                                  size_t *count, bool *unfinished);
void tc_hotstuff_pending_forward(struct hotstuff *r);

/* ---- replica_propose.c, replica_vote.c ---- */

/* As leader, proposes a block if the rules allow it; the second announces a certificate, which begins the next
 * phase. */
void tc_hotstuff_propose(struct hotstuff *r);
void tc_hotstuff_announce(struct hotstuff *r, uint32_t type, const struct certificate *certificate);
void tc_hotstuff_on_proposal(struct hotstuff *r, const Wire__Envelope *envelope);
void tc_hotstuff_on_announcement(struct hotstuff *r, const Wire__Envelope *envelope);
void tc_hotstuff_on_vote(struct hotstuff *r, const Wire__Envelope *envelope);
void tc_hotstuff_add_vote(struct hotstuff *r, uint16_t sender, uint32_t type, const struct point *at,
                          const uint8_t *signature);
/* Votes for a stored block if the rules allow it (PODC'19 safeNode). */
void tc_hotstuff_vote_block(struct hotstuff *r, const struct block *block, const struct certificate *justify);
/* Retries the delayed vote after blocks arrived. */
void tc_hotstuff_vote_waiting(struct hotstuff *r);
void tc_hotstuff_resend_vote(struct hotstuff *r);
/* Signs the replica's vote for a block, in the arena. False: failed, with a complaint. */
bool tc_hotstuff_vote_sign(struct hotstuff *r, uint32_t type, const struct point *at, Wire__Envelope *vote);
/* Handles a prepareQC or genericQC; applies the chained rules for lock and commit. */
void tc_hotstuff_handle_certificate(struct hotstuff *r, const struct certificate *certificate);
void tc_hotstuff_chain_rules(struct hotstuff *r);
/* Handles a commitQC (basic): commits the block and enters the next view. */
void tc_hotstuff_decide(struct hotstuff *r, const struct certificate *certificate);

/* ---- replica_pacemaker.c ---- */

/* Enters a view, unless the replica is in it or a later one. Call only with proof that the view may begin. */
void tc_hotstuff_enter(struct hotstuff *r, uint64_t view);
void tc_hotstuff_on_new_view(struct hotstuff *r, const Wire__Envelope *envelope);
void tc_hotstuff_view_timeout(struct hotstuff *r);
/* After a restart between timeout and timeout certificate: makes the replica's own share again. */
void tc_hotstuff_resume(struct hotstuff *r);
void tc_hotstuff_resend_timeout(struct hotstuff *r);
void tc_hotstuff_update_timers(struct hotstuff *r);
/* Sends a peer that lags the latest certificates; rate-limited. */
void tc_hotstuff_send_status(struct hotstuff *r, uint16_t peer);

/* ---- replica_execute.c ---- */

/* Commits a block: executes it and its ancestors, or fetches missing blocks. */
void tc_hotstuff_commit(struct hotstuff *r, const struct point *at);
void tc_hotstuff_execute(struct hotstuff *r);
/* Reports the stable state. */
void tc_hotstuff_observe_stable(struct hotstuff *r);

/* ---- replica_sync.c ---- */

void tc_hotstuff_request_block(struct hotstuff *r, const uint8_t *digest);
void tc_hotstuff_request_block_again(struct hotstuff *r);
void tc_hotstuff_on_block_request(struct hotstuff *r, const Wire__Envelope *envelope);
void tc_hotstuff_on_block(struct hotstuff *r, const Wire__Envelope *envelope);
void tc_hotstuff_on_state_request(struct hotstuff *r, const Wire__Envelope *envelope);
void tc_hotstuff_on_state(struct hotstuff *r, const Wire__Envelope *envelope);

/* ---- replica_durable.c ---- */

void tc_hotstuff_record_block(struct hotstuff *r, const struct block *block);
void tc_hotstuff_record_voting(struct hotstuff *r);
void tc_hotstuff_record_snapshot(struct hotstuff *r);
/* 0, TC_EMALFORMED, TC_EMEMORY. */
int tc_hotstuff_replay(struct hotstuff *r, struct tc_slice record);
int tc_hotstuff_replay_end(struct hotstuff *r);
void tc_hotstuff_state_message(struct hotstuff *r, Hotstuff__State *out);
int tc_hotstuff_state_load(struct hotstuff *r, const Hotstuff__State *state);

#endif
