/* What holds for arbitrary bytes as one frame of a reference protocol: walks all fields of all statements, encodes and
 * decodes again. What decodes must encode to the same bytes; reading the key, printing, and building a conflicting
 * proposal and votes must be harmless. */
#ifndef TC_FUZZ_DECODE_CHECK_H
#define TC_FUZZ_DECODE_CHECK_H

#include "proxy/protocol/fields.h"
#include "proxy/protocol/protocol.h"

#include <stdlib.h>
#include <string.h>

/* Further checks of a decoded frame, also of one that did not decode. */
typedef void decode_check_fn(const struct tc_message *m, struct tc_slice frame, struct tc_arena *arena);

static inline void require(bool truth)
{
    if (!truth)
        abort();
}

static inline void walk_fields(struct tc_fields fields, unsigned depth)
{
    for (size_t i = 0; i < tc_fields_count(fields); i++) {
        const char *name = tc_fields_name(fields, i);
        const size_t length = tc_fields_length(fields, name);
        for (size_t k = 0; k < length && k < 64; k++) {
            struct tc_field_value value;
            require(tc_fields_get(fields, name, k, &value) == 0);
            uint8_t sum = 0;
            for (size_t at = 0; at < value.bytes.len; at++)
                sum ^= value.bytes.data[at];
            require(sum <= 255);
            if (value.type == TC_FIELD_MESSAGE && depth < 4)
                walk_fields(value.message, depth + 1);
        }
    }
}

static inline void change_message(const struct tc_protocol *protocol, struct tc_message *m, struct tc_arena *arena)
{
    struct tc_message out;
    struct tc_error err = {0};
    const struct tc_cluster cluster = {.id = "fuzz", .n = 4, .f = 1};
    const struct tc_protocol_env env = {.cluster = &cluster};
    const struct tc_statement *s = m->statements;
    const char *view = protocol->rows[s->type].view_field;
    struct tc_slice frame;
    if (protocol->perturb(protocol, &env, m, m->key, m->frame.len & 1, arena, &out, &err) == 0)
        require(memcmp(out.statements[0].value.bytes, s->value.bytes, TC_VALUE_SIZE) != 0);
    (void)protocol->vote_for(protocol, m, m, arena, &out);
    if (protocol->vote_for(protocol, m, NULL, arena, &out) == 0)
        require(out.statements[0].value.state == TC_VALUE_NIL);
    const struct tc_message *votes[2] = {m, m};
    (void)protocol->certificate(protocol, votes, 2, arena, &frame);
    const struct tc_field_value value = {.type = TC_FIELD_UINT, .uint_value = s->view + 1};
    if (view && s->has_view && tc_fields_set(s->fields, view, 0, &value, arena) == 0 &&
        protocol->encode(protocol, m, arena, &frame) == 0 && protocol->decode(protocol, frame, arena, &out) == 0)
        require(out.statements[0].view == s->view + 1);
}

static inline void check_decoding(const struct tc_protocol *protocol, struct tc_slice in, decode_check_fn *check)
{
    struct tc_arena arena;
    struct tc_message m = {0}, again = {0};
    struct tc_slice frame;
    char text[256];
    tc_arena_init(&arena, 16u << 20);
    const int rc = protocol->decode(protocol, in, &arena, &m);
    if (check)
        check(&m, in, &arena);
    if (rc == 0) {
        require(m.statement_count > 0 && m.decoded);
        for (uint32_t i = 0; i < m.statement_count; i++) {
            require(i == 0 || m.statements[i].parent < i);
            require(m.statements[i].type < protocol->row_count);
            walk_fields(m.statements[i].fields, 0);
            tc_fields_text(m.statements[i].fields, text, sizeof text);
        }
        if (protocol->encode(protocol, &m, &arena, &frame) == 0) {
            require(frame.len == in.len && memcmp(frame.data, in.data, in.len) == 0);
            require(protocol->decode(protocol, frame, &arena, &again) == 0);
            require(again.statement_count == m.statement_count);
            change_message(protocol, &m, &arena);
        }
    } else {
        require(!m.decoded && m.statement_count == 0);
    }
    tc_message_set_key(&m);
    tc_arena_free(&arena);
}

#endif
