#include "relay.h"

#include "proxy/base/random.h"

uint64_t tc_relay_hash_payload(const struct tc_protocol *protocol, struct tc_slice frame)
{
    const size_t head = protocol->head ? protocol->head(protocol, frame) : 0;
    return head < frame.len ? tc_random_fold_bytes(0, (struct tc_slice){frame.data + head, frame.len - head}) | 1 : 1;
}

uint64_t tc_relay_hash_content(const struct tc_protocol *protocol, const struct tc_message *m)
{
    const struct tc_statement *s = m->statements;
    if (m->statement_count == 0)
        return tc_relay_hash_payload(protocol, m->frame);
    /* The value is left out: a vote may show it only once its proposal is known. */
    const uint64_t place = tc_random_mix(tc_random_mix((uint64_t)s->type << 16 | s->signer, s->view), s->sequence);
    uint64_t hash = s->signature.len > 0 ? place : tc_random_fold_bytes(s->type, s->body);
    for (uint32_t i = 0; i < m->statement_count; i++)
        if (s[i].signature.len > 0)
            hash = tc_random_fold_bytes(hash, s[i].signature);
    return hash | 1;
}

uint16_t tc_relay_find_author(const struct tc_protocol *protocol, uint32_t n, const struct tc_message *m)
{
    const struct tc_statement *s = m->statements;
    if (m->statement_count == 0 || tc_protocol_is_unknown(protocol, s))
        return TC_NODE_NONE;
    const uint16_t author = s->signer == TC_NODE_NONE && s->origin == TC_ORIGIN_RELAYED ? m->sender : s->signer;
    return author < n ? author : TC_NODE_NONE;
}

bool tc_relay_is_authorless(const struct tc_protocol *protocol, const struct tc_statement *s)
{
    const struct tc_message_row *row = &protocol->rows[s->type];
    const bool is_collection = s->kind == TC_KIND_CERTIFICATE || s->kind == TC_KIND_SYNC || s->kind == TC_KIND_NEW_VIEW;
    return is_collection && (row->is_aggregate || (s->signature.len == 0 && (row->has_signers || !row->is_signed)));
}
