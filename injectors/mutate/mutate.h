/* Mutates messages using only the descriptors and tables of their protocol. A mutated message is signed again if its
 * sender is a traitor; otherwise it keeps its old signature, which a receiver must reject. Pure.
 *
 * After ByzzFuzz (Winter et al., OOPSLA'23): small-scope mutations use neighbouring values, any-scope ones any value of
 * the same type. */
#ifndef TC_MUTATE_H
#define TC_MUTATE_H

#include "injectors/ledger.h"
#include "memory.h"
#include "proxy/protocol/protocol.h"

enum tc_operator {
    TC_OP_NUDGE = 0,  /* a number of the body plus or minus one; small scope */
    TC_OP_VALUE,      /* another digest: an earlier one, or one bit changed; small scope */
    TC_OP_EMPTY,      /* a list, message or bytes field of the body removed; small scope */
    TC_OP_EXTREME,    /* a number set to its minimum, its maximum, or 2^40 */
    TC_OP_SUBSTITUTE, /* a field replaced by that of an earlier message of the same type */
    TC_OP_BYTES,      /* one bit changed in a bytes field */
    TC_OP_DUPLICATE,  /* an element of a list duplicated (also in parallel lists: signers and signatures) */
    TC_OP_REMOVE,     /* an element removed */
    TC_OP_SWAP,       /* two elements swapped */
    TC_OP_REPEAT,     /* an element overwritten by another: same length, one of them twice */
    TC_OP_EMBEDDED,   /* one of these operators applied to an embedded message, signed again if possible */
    TC_OP_FORGE,      /* an embedded certificate changed, or assembled from too few votes */
    TC_OP_BATCH,      /* the requests outside the body: one removed, duplicated, or two swapped */
    TC_OP_PERTURB,    /* the protocol's own second proposal */
    TC_OP_CORRUPT,    /* bytes of the frame changed; not signed again */
    TC_OP_COUNT
};

#define TC_OPERATORS_SMALL ((1u << TC_OP_NUDGE) | (1u << TC_OP_VALUE) | (1u << TC_OP_EMPTY))
#define TC_OPERATORS_ANY   ((1u << TC_OP_COUNT) - 1u)

struct tc_mutator {
    const struct tc_protocol *protocol;
    const struct tc_protocol_env *env;
    struct tc_ledger *ledger;          /* NULL: nothing is signed */
    const struct tc_memory *delivered; /* NULL: no earlier messages */
};

/* Whether messages of the row have a signature of their sender's. Certificates have only those of others. */
static inline bool tc_mutate_is_signed(const struct tc_message_row *row)
{
    return row->is_signed && !row->has_signers;
}

/* "nudge", static; "?" outside the enum. */
const char *tc_operator_name(enum tc_operator op);

/* Mutates m's frame by `op`; `hash` determines how, independently of the receiver. 0: `frame` (in `arena`) differs from
 * m's. TC_EUNSUPPORTED: the operator does not change such a message; try another one. TC_ELIMIT: the arena is full.
 * Others as protocol->sign. */
int tc_mutate(const struct tc_mutator *mutator, enum tc_operator op, uint64_t hash, const struct tc_message *m,
              struct tc_arena *arena, struct tc_slice *frame);

/* The same by one of `operators` (bit set), tried in an order given by `hash`. *op is the one that changed the
 * message. */
int tc_mutate_any(const struct tc_mutator *mutator, uint32_t operators, uint64_t hash, const struct tc_message *m,
                  struct tc_arena *arena, struct tc_slice *frame, enum tc_operator *op);

/* Decodes a stored message. Errors as for decode. */
int tc_mutate_recall(const struct tc_mutator *mutator, const struct tc_memory_item *item, struct tc_arena *arena,
                     struct tc_message *out);

/* Changes one field at any depth, chosen by `hash`: to a boundary value, to nothing, or to a part of an earlier
 * message. Results as tc_mutate. */
int tc_mutate_field(const struct tc_mutator *mutator, uint64_t hash, const struct tc_message *m, struct tc_arena *arena,
                    struct tc_slice *frame);

/* Adds `amount`, which may be 0, to the field of the body that `hash` chooses: a number, or the first bytes of a value.
 * Errors as tc_mutate. */
int tc_mutate_advance(const struct tc_mutator *mutator, uint64_t hash, uint64_t amount, const struct tc_message *m,
                      struct tc_arena *arena, struct tc_slice *frame);

/* Signs the changed message if its sender is a traitor (the ledger records it), else only encodes it. `out` is
 * allocated in `arena`. Errors as above. */
int tc_mutate_seal(const struct tc_mutator *mutator, const struct tc_message *changed, struct tc_arena *arena,
                   struct tc_message *out);

/* Corrupts some MACs of a client's request, so that some replicas accept it and others reject it. Nothing is signed.
 * TC_EUNSUPPORTED: not a request, or it has a signature. TC_ELIMIT: the arena is full. */
int tc_mutate_authenticator(const struct tc_mutator *mutator, uint64_t hash, const struct tc_message *m,
                            struct tc_arena *arena, struct tc_slice *frame);

/* Copies m, with body and envelope, to `arena`, so that it can be changed. TC_ELIMIT, TC_EUNSUPPORTED (it has no
 * body). */
int tc_mutate_copy(const struct tc_mutator *mutator, const struct tc_message *m, struct tc_arena *arena,
                   struct tc_message *out);

/* Changes the certificate that a proposal extends to `certificate` (bytes as from protocol->certificate or
 * tc_mutate_pack). The fields that depend on it (the parent's digest, the height) are updated, and the digest is
 * recomputed (perturb). Unsigned. An empty certificate: the genesis block's. TC_EUNSUPPORTED: the proposal has no
 * certificate. `hash` and `omit_requests` as for perturb. */
int tc_mutate_rebase(const struct tc_mutator *mutator, const struct tc_message *proposal, struct tc_slice certificate,
                     uint64_t hash, bool omit_requests, struct tc_arena *arena, struct tc_message *out);

/* Creates a serialised certificate from delivered votes that agree, chosen by `hash`, including the traitor's, which is
 * signed now if it was withheld. TC_EUNSUPPORTED: too few votes, or the protocol has no certificates. */
int tc_mutate_certify(const struct tc_mutator *mutator, uint64_t hash, uint16_t traitor, struct tc_arena *arena,
                      struct tc_slice *out);

/* Serialises the statement's fields: a certificate for tc_mutate_rebase. TC_EUNSUPPORTED: it has none. */
int tc_mutate_pack(const struct tc_statement *statement, struct tc_arena *arena, struct tc_slice *out);

#endif
