/* Signatures under a message's own: the seal of a commit, or that of a proposer in its block.
 *
 * The outer signature alone makes a statement its signer's, so a wrong inner one does not spoil evidence. It makes the
 * message one on which no receiver may act (tc_protocol.has_wrong_inner). */
#ifndef TC_DESCRIBED_INNER_H
#define TC_DESCRIBED_INNER_H

#include "edit.h"

/* An element of a row's `inner`. */
struct tc_inner {
    struct tc_signing signing;
    int read, write;        /* functions in place of signing.into; 0: none */
    bool is_by_any;         /* any replica may have made it, as in a block that is proposed again */
    struct tc_naming named; /* of c.value in `over` */
};

/* Verifies an inner signature for s->signer and s->value. TC_ENOT_FOUND: `read` says that the message has none;
 * TC_ESIGNATURE, also if it is empty; TC_EKEY: a key, the signer or the signed bytes are unknown; TC_ESCRIPT. */
int tc_inner_verify(struct tc_described *p, const struct tc_protocol_env *env, const struct tc_statement *s,
                    uint32_t index, struct tc_arena *arena);

/* The signature's bytes, borrowed from the statement or in `arena`. Errors as above. */
int tc_inner_read(struct tc_described *p, const struct tc_statement *s, uint32_t index, struct tc_arena *arena,
                  struct tc_slice *signature);

/* Counts the right and wrong inner signatures of a genuine statement in its row's audit. */
void tc_inner_audit(struct tc_described *p, const struct tc_protocol_env *env, const struct tc_statement *s);

/* Makes the message's inner signatures valid for `node` (TC_NODE_NONE: the stranger), innermost first, and commits.
 * `before` is NULL, or as in tc_editor.sign_around. Errors as those of editor.h. */
int tc_inner_renew(struct tc_edit *e, const struct tc_message *before, uint16_t node);

/* tc_protocol.has_wrong_inner, and the members of tc_editor */
bool tc_inner_is_wrong(const struct tc_protocol *self, const struct tc_statement *s);
int tc_inner_get(struct tc_edit *e, uint32_t index, struct tc_slice *signature);
int tc_inner_set(struct tc_edit *e, uint32_t index, struct tc_slice signature);
int tc_inner_check(struct tc_edit *e, uint32_t index);
int tc_inner_make(struct tc_edit *e, uint32_t index, uint16_t node, bool is_over_other, struct tc_slice *signature);
int tc_inner_sign_around(struct tc_edit *e, const struct tc_message *before, uint16_t node);

#endif
