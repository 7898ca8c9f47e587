/* The adapter: a program of the user's that decodes, encodes, signs and verifies with the classes of the replicas. It
 * gets a request and gives an answer, each a JSON object on one line; reference/manual/formats.md lists them. This
 * folder makes and reads the lines. The process belongs to proxy/nodes/attach/adapter.h. */
#ifndef TC_DESCRIBED_ADAPTER_H
#define TC_DESCRIBED_ADAPTER_H

#include "proxy/base/arena.h"
#include "proxy/protocol/transport.h"

struct tc_described;
struct tc_parts;

/* Each of these returns TC_ESCRIPT if the adapter fails or answers something else than was asked, with the reason kept
 * as by tc_described_fail. In the standard form, its refusal of a forged step or of the stranger is TC_EUNSUPPORTED. */

/* Sets parts->plain to the message as JSON. TC_EMALFORMED: the adapter says that the payload is no message. */
int tc_adapter_decode(struct tc_described *p, struct tc_parts *parts, struct tc_arena *arena);
int tc_adapter_encode(struct tc_described *p, const struct tc_parts *parts, struct tc_slice json,
                      struct tc_arena *arena, struct tc_slice *payload);
/* Replaces a changed step of a link by the step of the message that the adapter builds from it, so that turncoat judges
 * what the receiver gets. Errors as for the two above. */
int tc_adapter_rebuild(struct tc_described *p, const struct tc_parts *parts, struct tc_arena *arena,
                       struct tc_slice *json);

/* `type`: the name of the message's row. TC_ESIGNATURE: the signature is wrong; TC_EKEY: the adapter cannot tell.
 * A failure to verify leaves safety open. To sign as a stranger, pass TC_NODE_NONE. */
int tc_adapter_sign(struct tc_described *p, uint16_t node, const char *type, struct tc_slice bytes,
                    struct tc_arena *arena, struct tc_slice *signature);
int tc_adapter_verify(struct tc_described *p, uint16_t node, const char *type, struct tc_slice bytes,
                      struct tc_slice signature, struct tc_arena *arena);

/* One signature in an aggregate, and the name under which it counts. */
struct tc_share {
    uint16_t node;
    struct tc_slice signature;
};

/* The same for an aggregate signature. `signers` NULL: the certificate names none, as with a threshold signature. */
int tc_adapter_aggregate(struct tc_described *p, const struct tc_share *shares, size_t count, const char *type,
                         struct tc_slice bytes, struct tc_arena *arena, struct tc_slice *signature);
int tc_adapter_verify_certificate(struct tc_described *p, const struct tc_nodeset *signers, const char *type,
                                  struct tc_slice bytes, struct tc_slice signature, struct tc_arena *arena);

/* For adapter_link.c. A request: its members are added by the functions below, and it is used once. */
struct tc_adapter_request {
    struct tc_described *p;
    struct tc_arena *arena; /* for the answer */
    const char *op;
    struct tc_slice about; /* the bytes that a failure names */
    bool is_forged;        /* an attack made them */
    bool is_full;          /* a member did not fit into memory */
    struct tc_bytes text;
    struct tc_fields answer;
};
void tc_adapter_add_number(struct tc_adapter_request *request, const char *name, uint64_t number);
void tc_adapter_add_bytes(struct tc_adapter_request *request, const char *name, struct tc_slice bytes);
void tc_adapter_add_json(struct tc_adapter_request *request, const char *name, struct tc_slice json);
/* Sends it, and sets `answer`. TC_ESCRIPT as above, also for an answer with the member "error". */
int tc_adapter_send(struct tc_adapter_request *request, bool is_pure);
/* Reads a member of the answer that holds base64. TC_ESCRIPT as above. */
int tc_adapter_take_bytes(const struct tc_adapter_request *request, const char *name, struct tc_slice *bytes);
/* Keeps the failure `what`, followed by a text of the adapter's. Returns TC_ESCRIPT. */
int tc_adapter_fail_quoting(const struct tc_adapter_request *request, const char *what, struct tc_slice text);
/* Keeps the failure that the answer lacks this member. Returns TC_ESCRIPT. */
int tc_adapter_fail_expecting(const struct tc_adapter_request *request, const char *member);

/* Connections with a handshake, or whose encoding has a state, such as Go's gob or one ObjectOutputStream of Java for
 * many objects: the adapter reads and writes each direction as a whole. A frame is a message as JSON behind its length,
 * four bytes big-endian. Needs tc_transport_config.protocol. */
extern const struct tc_transport_class tc_adapter_transport;

#endif
