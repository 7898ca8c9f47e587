/* Signers of a described protocol that are known by their keys: named by an address, or found by a signature. The keys
 * are those of tc_described.binding. */
#ifndef TC_DESCRIBED_SIGNERS_H
#define TC_DESCRIBED_SIGNERS_H

#include "parts.h"

struct tc_signers *tc_signers_new(void); /* NULL: out of memory; released with free */

/* tc_protocol.bind and .unbind */
void tc_signers_bind(const struct tc_protocol *self, const struct tc_binding *binding);
void tc_signers_unbind(const struct tc_protocol *self, const struct tc_protocol_env *env);

/* The first replica that cannot be identified because its key is unknown, as it may be until the replica has started;
 * TC_NODE_NONE: there is none. Only then is a signer without a key known to be a stranger. */
uint16_t tc_signers_find_keyless(const struct tc_described *p);

/* Records in the ledger that something is signed for the node. False: it is no traitor. */
bool tc_signers_record(const struct tc_described *p, uint16_t node);

/* ---- signatures ---- */

/* Bytes and their signature, which is not text. All is borrowed. */
struct tc_signed {
    const struct tc_signing *signing;
    const char *type; /* what an adapter is told */
    struct tc_slice bytes, signature;
};

/* The signing of a row or, if that has none or `row` is 0, the description's first. NULL: nothing is signed. */
const struct tc_signing *tc_signers_find_signing(const struct tc_description *d, uint32_t row);

/* The bytes that `signing` covers in a statement. `digest` is c.value; empty: the statement's own. TC_EKEY: the file's
 * function does not know them; TC_ESCRIPT. */
int tc_signers_find_bytes(struct tc_described *p, const struct tc_protocol_env *env, const struct tc_signing *signing,
                          const struct tc_statement *s, struct tc_slice digest, struct tc_arena *arena,
                          struct tc_slice *bytes);

/* Sets what->signature, in `arena`. It does not ask the ledger. TC_NODE_NONE signs with the stranger's key, or gives
 * TC_EUNSUPPORTED for RSA and adapters. Other errors as tc_sign_exact, and TC_ESCRIPT. */
int tc_signers_sign(struct tc_described *p, const struct tc_protocol_env *env, uint16_t node, struct tc_signed *what,
                    struct tc_arena *arena);

/* Verifies the signature of *node or, if that is TC_NODE_NONE, sets it to the replica that made it. Recent results are
 * kept, as gossip repeats each message. `env` may be NULL. Errors as tc_recover_exact, and TC_ESCRIPT. */
int tc_signers_verify(struct tc_described *p, const struct tc_protocol_env *env, const struct tc_signed *what,
                      struct tc_arena *arena, uint16_t *node);

/* The replica that made `signature`, as its field holds it, for the statement; or TC_NODE_NONE. In a draft, a signature
 * that a change has broken still stands for its maker, as a name would. */
uint16_t tc_signers_recover(struct tc_described *p, const struct tc_statement *s, struct tc_slice signature,
                            bool is_draft, struct tc_arena *arena);

/* Remembers the invalid signature that c:sign gave for a correct replica's message of this row. */
void tc_signers_keep_placeholder(struct tc_described *p, uint32_t row, struct tc_slice signature);

/* Whether the statement's payload has a recent one of these, as bytes, hexadecimal digits or base64. */
bool tc_signers_has_placeholder(const struct tc_described *p, const struct tc_statement *s, struct tc_arena *arena);

/* ---- names ---- */

/* Whether only a replica's key can make it the signer of this statement, and not the link on which it travels. */
bool tc_signers_needs_key(const struct tc_description *d, const struct tc_statement *s);

/* As tc_keyring_foreign_name, in the description's scheme. */
size_t tc_signers_get_name(const struct tc_described *p, uint16_t node, size_t len,
                           uint8_t name[static TC_KEY_NAME_MAX]);

/* The replica with this address or public key, in bytes or as text; or TC_NODE_NONE. */
uint16_t tc_signers_find_node(const struct tc_described *p, struct tc_slice name);

/* A node's name in the form of the present one; beyond the replicas, the stranger's. TC_EKEY, TC_ELIMIT,
 * TC_EUNSUPPORTED. */
int tc_signers_write_name(const struct tc_described *p, uint16_t node, const struct tc_field_value *present,
                          struct tc_arena *arena, struct tc_field_value *out);

#endif
