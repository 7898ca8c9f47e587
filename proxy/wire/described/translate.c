/* Payloads that no codec reads: the file's functions `decode` and `encode`, or the user's adapter, translate them. */
#include "parts.h"
#include "proxy/wire/schema/compression.h"

static int ask_decode(struct tc_described *p, struct tc_arena *arena, struct tc_parts *parts)
{
    const bool wants_table = p->description->plain == TC_PLAIN_TABLE;
    struct tc_scope scope = tc_parts_scope(parts, (struct tc_fields){0});
    struct tc_answer answer;
    scope.text = parts->payload;
    scope.packs = true;
    const int rc = tc_described_ask(p, p->description->decode, &scope, arena, &answer);
    if (rc != 0 || answer.kind == TC_ANSWER_NONE)
        return rc != 0 ? rc : TC_EMALFORMED;
    if (answer.kind != (wants_table ? TC_ANSWER_TABLE : TC_ANSWER_BYTES))
        return tc_described_fail(p, parts->is_forged, parts->payload, "decode",
                                 wants_table ? "expected a table of fields or nil as its result"
                                             : "beside `schema`, expected bytes or nil as its result");
    parts->plain = wants_table ? answer.packed : answer.bytes;
    return 0;
}

int tc_parts_translate(struct tc_described *p, struct tc_arena *arena, struct tc_parts *parts)
{
    const int rc =
        p->description->plain == TC_PLAIN_ADAPTER ? tc_adapter_decode(p, parts, arena) : ask_decode(p, arena, parts);
    return rc == TC_ESCRIPT ? tc_parts_fail(p, parts, arena) : rc;
}

int tc_parts_translate_back(struct tc_described *p, const struct tc_parts *parts, struct tc_slice plain,
                            struct tc_arena *arena, struct tc_slice *payload)
{
    const struct tc_description *d = p->description;
    struct tc_answer answer;
    if (d->plain == TC_PLAIN_ADAPTER)
        return tc_adapter_encode(p, parts, plain, arena, payload);
    if (d->encode == 0)
        return tc_described_fail(p, true, parts->payload, "encode", "the protocol's file has no such function");
    struct tc_scope scope =
        tc_parts_scope(parts, d->plain == TC_PLAIN_TABLE ? parts->layers[0].fields : (struct tc_fields){0});
    scope.text = plain;
    scope.bytes = parts->payload;
    const int rc = tc_described_ask(p, d->encode, &scope, arena, &answer);
    *payload = answer.bytes;
    if (rc != 0 || answer.kind == TC_ANSWER_BYTES)
        return rc;
    return tc_described_fail(p, parts->is_forged, parts->payload, "encode", "expected bytes as its result");
}

/* ---- compression ---- */

/* Replaces `bytes` by their other form, in the arena. */
static int convert_payload(const struct tc_compression *format, bool compresses, struct tc_arena *arena,
                           struct tc_slice *bytes)
{
    TC_AUTO(tc_bytes) out = {0};
    int rc = compresses ? tc_compress(format, *bytes, &out) : tc_decompress(format, *bytes, TC_LARGE_FRAME_MAX, &out);
    const struct tc_slice copy = tc_arena_copy(arena, tc_bytes_slice(&out));
    if (rc == TC_EMEMORY || copy.len < out.len)
        rc = TC_ELIMIT;
    if (rc == 0)
        *bytes = copy;
    return rc;
}

int tc_parts_decompress(const struct tc_description *d, struct tc_arena *arena, struct tc_parts *parts)
{
    if (!d->compression || parts->payload.len == 0)
        return 0;
    parts->compressed = parts->payload;
    return convert_payload(d->compression, false, arena, &parts->payload);
}

int tc_parts_compress(const struct tc_description *d, const struct tc_parts *parts, struct tc_arena *arena,
                      struct tc_slice *payload)
{
    if (!d->compression || (d->frame.kind == TC_FRAME_PIECE && !parts->named))
        return 0;
    if (!tc_slices_equal(*payload, parts->payload))
        return convert_payload(d->compression, true, arena, payload);
    if (parts->compressed.len > 0)
        *payload = parts->compressed;
    return 0;
}
