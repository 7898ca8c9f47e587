/* A fork of CometBFT, as a protocol file with `extends = "cometbft"` describes it. lua/host/config/protocol_fork.c
 * reads that file.
 *
 * A message of the fork may stand for one of CometBFT's, such as a compact block that holds a proposal. It is then
 * decoded into CometBFT's type, so that oracles and attacks need not know the fork. The fork's own bytes, the
 * *carrier*, stay with the statement, and a changed statement is written back into them. */
#ifndef TC_COMETBFT_FORK_H
#define TC_COMETBFT_FORK_H

#include "protocol_parts.h"
#include "proxy/wire/schema/proto.h"

#define TC_FORK_MESSAGES_MAX 32
#define TC_FORK_FIELDS_MAX   12
#define TC_FORK_ROWS_MAX     64

/* An entry of `messages`. Functions are given by their numbers; 0: none. */
struct tc_fork_message {
    const ProtobufCFieldDescriptor *field; /* of a channel's wrapper */
    uint8_t row;
    /* Where it has the fields of CometBFT's message; "" is a whole message. None: it has a row of its own. */
    struct tc_fork_field {
        const char *standard, *own;
    } fields[TC_FORK_FIELDS_MAX];
    uint32_t field_count;
    int fill;              /* of a proposal: sets what depends on the block's parts */
    int over;              /* gives the bytes that the author of its statement signs around that */
    const char *signature; /* the field with that signature */
    int asks;              /* makes it the request for all parts of a proposal */
    uint8_t channel;       /* of that request */
};

/* The arguments of a function of the file. */
struct tc_fork_call {
    int function;
    const struct tc_protocol_env *env; /* may be NULL */
    struct tc_fields message, other;   /* `other` is left out if it has no base */
    struct tc_slice bytes;
    bool edits; /* it changes `message`, whose new parts are valid until the next such call; else it returns bytes */
};

struct tc_fork {
    struct tc_protocol base; /* first, and with `files.path` */
    const struct tc_schema *schema;
    const ProtobufCMessageDescriptor *channels[UINT8_MAX + 1]; /* their wrappers; NULL: as in CometBFT */
    struct tc_fork_message messages[TC_FORK_MESSAGES_MAX];
    uint32_t message_count;
    struct tc_message_row rows[TC_FORK_ROWS_MAX]; /* CometBFT's, then its own */
    const struct tc_fork_message *request;        /* the one with `asks`; NULL: none */
    int signs;                                    /* gives the bytes that a vote or proposal signs; 0: CometBFT's */
    int second;                                   /* completes a changed block; 0: none */
    const ProtobufCMessageDescriptor *block;      /* the type that `second` gets */
    void *host;
    /* TC_ESCRIPT, with the reason in base.failure. The result is in `arena`. */
    int (*call)(void *host, const struct tc_fork_call *call, struct tc_arena *arena, struct tc_slice *result);
};

/* What tc_statement.parts points to, if the statement came in a message of the fork. */
struct tc_fork_carrier {
    const struct tc_fork_message *entry;
    struct tc_slice bytes; /* empty: the message is new */
};

/* NULL: it is CometBFT itself. */
static inline const struct tc_fork *tc_fork_of(const struct tc_protocol *protocol)
{
    return protocol && protocol->files.path ? (const struct tc_fork *)protocol : NULL;
}

/* Makes a zeroed fork one without any change. The caller sets its name and files. */
void tc_fork_init(struct tc_fork *fork);

/* tc_protocol.ask_for_rest, for a fork with a `request`. */
bool tc_fork_ask_for_parts(const struct tc_protocol *self, const struct tc_message *first, struct tc_arena *arena,
                           struct tc_slice *frame);

/* The entry for this field of a channel's wrapper, or the first one there that stands for this row. NULL: there is
 * none, or no fork. */
const struct tc_fork_message *tc_fork_find(const struct tc_fork *fork, uint8_t channel, uint32_t number);
const struct tc_fork_message *tc_fork_find_row(const struct tc_fork *fork, uint8_t channel, int row);

/* The functions below allocate in `arena`, and return TC_ELIMIT if it is full, TC_EMALFORMED for bytes or values that
 * do not fit their type, and TC_ESCRIPT if a function of the file fails. */

/* Reads the carrier into a message of its row's type. */
int tc_fork_decode(const struct tc_fork *fork, const struct tc_fork_carrier *carrier, struct tc_arena *arena,
                   struct tc_fields *out);

/* The bytes of the carrier with these fields of its row's type. */
int tc_fork_encode(const struct tc_fork *fork, const struct tc_fork_carrier *carrier, struct tc_fields fields,
                   struct tc_arena *arena, struct tc_slice *out);

/* These change a statement's carrier, and do nothing without one. The first tells a proposal the parts of its new
 * block. The second signs for `node`, whose secret key must be known. */
int tc_fork_fill(const struct tc_fork *fork, struct tc_statement *s, Cometbft__Part *parts, size_t count,
                 struct tc_arena *arena);
int tc_fork_sign(const struct tc_fork *fork, const struct tc_protocol_env *env, struct tc_statement *s, uint16_t node,
                 struct tc_arena *arena);

/* Verifies the signature of the carrier, if there is one. Also TC_ESIGNATURE and TC_EKEY. */
int tc_fork_verify(const struct tc_fork *fork, const struct tc_protocol_env *env, const struct tc_statement *s,
                   struct tc_arena *arena);

/* Replace CometBFT's signed bytes of a vote or proposal, and the bytes of a changed block, by the fork's. `fork` may be
 * NULL. */
int tc_fork_signed_bytes(const struct tc_fork *fork, const struct tc_protocol_env *env, struct tc_fields fields,
                         struct tc_arena *arena, struct tc_slice *bytes);
int tc_fork_complete_block(const struct tc_fork *fork, struct tc_arena *arena, struct tc_slice *bytes);

#endif
