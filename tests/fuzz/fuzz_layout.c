/* An encoding (one byte), types up to a NUL, and a message. Any text is read or refused. What decodes must encode to
 * the same bytes, also from a copy. Without types, the message is of those below. */
#include "proxy/protocol/fields.h"
#include "proxy/wire/schema/layout.h"
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const char known[] =
    "enum Message { Vote(Vote), Certificate(Box<Certificate>), Sync { from: u64, to: Option<View> }, Pair(i32, f64), "
    "Stop }"
    "struct View(u64); enum Phase { Generic, Prepare, Commit } type Digest = [u8; 4];"
    "struct Vote { view: View, block: Digest, phase: Phase, signature: Option<Vec<u8>>, weight: i16, ok: bool }"
    "struct Certificate { votes: Vec<(u16, Vote)>, rounds: BTreeMap<u32, String>, lists: Vec<Vec<u32>>,"
    "  choices: Vec<Option<i64>>, large: u128, some: Compact<u64>, inner: Option<Certificate> }";

static void require(bool truth)
{
    if (!truth)
        abort();
}

static void require_bytes(const struct tc_schema *schema, struct tc_fields fields, struct tc_slice expected,
                          struct tc_arena *arena)
{
    struct tc_slice bytes;
    const int rc = tc_layout_codec.encode(schema, fields, (struct tc_slice){NULL, 0}, arena, &bytes);
    require(rc == TC_ELIMIT || rc == 0);
    require(rc != 0 ||
            (bytes.len == expected.len && (bytes.len == 0 || memcmp(bytes.data, expected.data, bytes.len) == 0)));
}

static void check_message(const struct tc_schema *schema, const void *type, struct tc_slice bytes)
{
    struct tc_arena arena;
    struct tc_fields fields;
    char shown[256];
    tc_arena_init(&arena, 16u << 20);
    (void)tc_layout_missing(schema, type);
    (void)tc_layout_obstacle(schema, type, tc_layout_codec.find(schema, "B"));
    tc_layout_codec.explain(schema, type, bytes, &(struct tc_error){0});
    if (tc_layout_codec.decode(schema, type, bytes, &arena, &fields, NULL) == 0) {
        require_bytes(schema, fields, bytes, &arena);
        const struct tc_fields copy = tc_fields_copy(fields, &arena);
        if (copy.base)
            require_bytes(schema, copy, bytes, &arena);
        tc_fields_text(fields, shown, sizeof shown);
    }
    tc_arena_free(&arena);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const encodings[] = {"borsh", "bincode", "bincode-varint", "bcs",
                                            "scale", "packed",  "packed-big",     "rlp"};
    static const char *const names[] = {"Message", "Certificate", "A", "B"};
    struct tc_schema *schema;
    struct tc_error err = {0};
    const uint8_t *nul = size > 0 ? memchr(data + 1, 0, size - 1) : NULL;
    if (!nul)
        return 0;
    struct tc_slice types = {data + 1, (size_t)(nul - data) - 1};
    const struct tc_slice bytes = {nul + 1, size - types.len - 2};
    if (types.len == 0)
        types = (struct tc_slice){(const uint8_t *)known, sizeof known - 1};
    const int rc = tc_layout_load(tc_layout_encoding(encodings[data[0] % 8]), "types.rs", types, &schema, &err);
    require((rc == 0) == (schema != NULL) && (rc == 0) == (err.text[0] == '\0'));
    for (size_t i = 0; rc == 0 && i < sizeof names / sizeof *names; i++) {
        const void *type = tc_layout_codec.find(schema, names[i]);
        if (type)
            check_message(schema, type, bytes);
    }
    tc_layout_codec.free(schema);
    return 0;
}
