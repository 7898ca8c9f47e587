/* The editor of described protocols (proxy/protocol/editor.h), and what it shares with change.c. */
#ifndef TC_DESCRIBED_EDIT_H
#define TC_DESCRIBED_EDIT_H

#include "parts.h"
#include "proxy/protocol/editor.h"

extern const struct tc_editor tc_described_editor;

/* The row of a statement; NULL: it has none. */
static inline const struct tc_saying *tc_saying_of(const struct tc_protocol *protocol, const struct tc_statement *s)
{
    return s->type > 0 ? &tc_described_of(protocol)->description->says[s->type - 1] : NULL;
}

/* ---- edit.c ---- */

/* Writes a node's name in the form of the present one. TC_ENOT_FOUND; other errors as tc_fields_set. */
int tc_described_write_name(const struct tc_described *p, const struct tc_path *path, const struct tc_statement *s,
                            uint16_t node, struct tc_arena *arena);

/* Writes a number in the form of the present one. TC_ENOT_FOUND: the term is no field of the statement; other errors as
 * tc_fields_set. */
int tc_described_write_number(const struct tc_term *term, const struct tc_statement *s, uint64_t number,
                              struct tc_arena *arena);

/* The whole digest of a statement, of which its value may be a hash; empty if its value is a message or a number. */
struct tc_slice tc_described_digest(struct tc_described *p, const struct tc_statement *s, struct tc_arena *arena,
                                    uint8_t buffer[static TC_DIGEST_MAX]);

/* The same for any field or function of the statement's row. */
struct tc_slice tc_described_term_digest(struct tc_described *p, const struct tc_term *term,
                                         const struct tc_statement *s, struct tc_arena *arena,
                                         uint8_t buffer[static TC_DIGEST_MAX]);

/* Writes `*digest`, or `value` where that is empty or too long, in the form of the present one; *digest is set to what
 * was chosen. TC_EUNSUPPORTED: the field holds no digest; other errors as tc_path_get and tc_fields_set. */
int tc_described_write_digest(const struct tc_path *path, const struct tc_statement *s, const struct tc_value *value,
                              struct tc_slice *digest, struct tc_arena *arena);

/* Makes the statement's value nil. Errors as tc_described_write_number. */
int tc_described_write_nil(const struct tc_description *d, const struct tc_statement *s, struct tc_arena *arena);

/* ---- edit_signers.c: tc_editor.set_signers ---- */

int tc_described_set_signers(struct tc_edit *e, uint32_t index, const uint16_t *signers, size_t count);

/* ---- change.c ---- */

/* Makes only the outer signature of the committed message, with the key of `node` (TC_NODE_NONE: the stranger's).
 * Commits. Errors as tc_protocol.sign. */
int tc_described_sign_outer(struct tc_edit *e, uint16_t node);

/* tc_editor.sign_embedded. It has no effect on a statement that stands in bytes. */
int tc_described_sign_embedded(struct tc_edit *e, uint32_t index);

#endif
