/* What a traitor cannot say. Where nothing is signed, receivers rely on the name in a message, and on what it reports
 * of others; a run in which these are forged would accuse correct replicas. */
#include "alter.h"

#include "proxy/base/nodeset.h"

#include <string.h>

#define COMPARED_MAX 65536 /* pairs of statements */

static bool is_signed(const struct tc_protocol *protocol, const struct tc_statement *s)
{
    return protocol->rows[s->type].is_signed && s->signature.len > 0;
}

static uint16_t find_sender(const struct tc_protocol *protocol, const struct tc_message *m)
{
    return protocol->editor && protocol->editor->sender ? protocol->editor->sender(protocol, m) : m->from;
}

bool tc_alter_is_anonymous(const struct tc_protocol *protocol, const struct tc_message *m)
{
    return m->statement_count == 0 || (!is_signed(protocol, m->statements) && protocol->editor &&
                                       protocol->editor->sender && find_sender(protocol, m) == TC_NODE_NONE);
}

static bool has_signed_votes(const struct tc_protocol *protocol)
{
    for (size_t i = 0; i < protocol->row_count; i++)
        if (protocol->rows[i].kind == TC_KIND_VOTE && protocol->rows[i].is_signed)
            return true;
    return false;
}

/* Whether `b` has each field of `a`, with the same value. By names, as each message of JSON has its own type. */
static bool has_fields_of(struct tc_fields a, struct tc_fields b)
{
    for (size_t i = 0; i < tc_fields_count(a); i++) {
        const char *name = tc_fields_name(a, i);
        const size_t count = tc_fields_length(a, name);
        if (count > 0 && count != tc_fields_length(b, name))
            return false;
        for (size_t k = 0; k < count; k++) {
            struct tc_field_value x, y;
            if (tc_fields_get(a, name, k, &x) != tc_fields_get(b, name, k, &y) || x.uint_value != y.uint_value ||
                x.bytes.len != y.bytes.len || (x.bytes.len > 0 && memcmp(x.bytes.data, y.bytes.data, x.bytes.len) != 0))
                return false;
            if (!has_fields_of(x.message, y.message))
                return false;
        }
    }
    return true;
}

/* A certificate may lose signers. */
static bool is_said_by(const struct tc_statement *s, const struct tc_statement *known)
{
    if (s->kind != known->kind || s->phase != known->phase || s->view != known->view ||
        s->sequence != known->sequence || memcmp(s->value.bytes, known->value.bytes, sizeof s->value.bytes) != 0)
        return false;
    return s->kind == TC_KIND_CERTIFICATE
               ? tc_nodeset_subset(&s->signers, &known->signers)
               : has_fields_of(s->fields, known->fields) && has_fields_of(known->fields, s->fields);
}

static bool is_in(const struct tc_statement *s, const struct tc_message *m, size_t *compared)
{
    for (uint32_t i = 0; m && i < m->statement_count && ++*compared < COMPARED_MAX; i++)
        if (is_said_by(s, &m->statements[i]))
            return true;
    return false;
}

/* The proposals of a new view are its sender's. */
static bool is_senders_own(const struct tc_message *m, const struct tc_statement *s)
{
    if (s->kind == TC_KIND_CERTIFICATE)
        return false;
    return s == m->statements || s->signer == m->from ||
           (s->kind == TC_KIND_PROPOSE && s->parent == 0 && m->statements[0].kind == TC_KIND_NEW_VIEW);
}

const char *tc_alter_find_forgery(const struct tc_protocol *protocol, const struct tc_message *before,
                                  const struct tc_message *source, const struct tc_message *after)
{
    const struct tc_statement *first = before->statements;
    const bool is_unsigned = !is_signed(protocol, first);
    size_t compared = 0;
    if (is_unsigned && protocol->trusts_links && (first->signer != before->from || first->kind == TC_KIND_REQUEST))
        return "the message is another node's, and is not signed";
    if (after->statement_count == 0)
        return NULL;
    if (find_sender(protocol, before) != find_sender(protocol, after) ||
        (is_unsigned && protocol->trusts_links && after->statements[0].signer != first->signer))
        return "it would name another sender, and no signature protects that name";
    for (uint32_t i = has_signed_votes(protocol) ? after->statement_count : 0; i < after->statement_count; i++) {
        const struct tc_statement *s = &after->statements[i];
        if (!is_senders_own(after, s) && !is_signed(protocol, s) && !is_in(s, before, &compared) &&
            !is_in(s, source, &compared))
            return "it would invent a statement of another replica, in a protocol without signed votes";
    }
    return NULL;
}
