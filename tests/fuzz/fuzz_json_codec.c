/* Arbitrary bytes as JSON and as MessagePack: what decodes must encode to the same bytes, also from a copy; setting
 * any field must give a valid message again or be refused; what is malformed must have a reason. */
#include "proxy/wire/schema/json.h"
#include "proxy/wire/schema/msgpack_codec.h"
#include "proxy/wire/schema/rewrite.h"
#include "proxy/wire/schema/tree.h"
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const struct tc_codec_class *codec;

static void require(bool truth)
{
    if (!truth)
        abort();
}

static void require_text(struct tc_fields fields, struct tc_slice expected, struct tc_arena *arena)
{
    struct tc_slice text;
    const int rc = codec->encode(NULL, fields, (struct tc_slice){NULL, 0}, arena, &text);
    require(rc == TC_ELIMIT ||
            (rc == 0 && text.len == expected.len && memcmp(text.data, expected.data, text.len) == 0));
}

/* Stores a number or text in every field and element, also in messages below. */
static void change(struct tc_fields fields, unsigned depth, struct tc_arena *arena)
{
    for (size_t i = 0; i < tc_fields_count(fields); i++) {
        const char *name = tc_fields_name(fields, i);
        const size_t length = tc_fields_length(fields, name);
        for (size_t k = 0; k <= length && k < 16; k++) {
            struct tc_field_value value;
            if (tc_fields_get(fields, name, k, &value) == 0 && value.type == TC_FIELD_MESSAGE) {
                change(value.message, depth + 1, arena);
                continue;
            }
            value.type = value.type ? value.type : tc_fields_type(fields, name);
            value.uint_value = value.int_value = k & 1;
            value.bytes = (struct tc_slice){(const uint8_t *)(k & 1 ? "[\"1\"]" : "1.5e3"), 5};
            if (value.type != TC_FIELD_MESSAGE)
                (void)tc_fields_set(fields, name, k, &value, arena);
        }
        if (depth < 3) /* each level doubles the size */
            (void)(i & 1 ? tc_fields_remove(fields, name, 0) : tc_fields_duplicate(fields, name, 0, 1, arena));
    }
}

/* A message stays valid when it is rewritten, and when it becomes its own member. */
static void check_rewriting(struct tc_fields fields, struct tc_slice bytes, struct tc_arena *arena)
{
    const char *first = tc_fields_count(fields) > 0 ? tc_fields_name(fields, 0) : "new";
    const struct tc_rewrite how = {.paths = {{first, TC_REWRITE_WITHOUT + bytes.len % 3}, {"[2]", TC_REWRITE_WITHOUT}},
                                   .path_count = 2,
                                   .is_sorted = bytes.len % 2,
                                   .spaces = bytes.len / 6 % 3};
    struct tc_fields again;
    struct tc_slice text;
    const int rc = tc_rewrite_text(codec->syntax, bytes, &how, arena, &text);
    require(rc == TC_ELIMIT || (rc == 0 && codec->decode(NULL, NULL, text, arena, &again, NULL) != TC_EMALFORMED));
    if (bytes.len < TC_TREE_DEPTH_MAX && tc_tree_replace(fields, bytes.len % 2 ? first : "new", bytes, arena) == 0)
        require(codec->encode(NULL, fields, bytes, arena, &text) == 0 &&
                codec->decode(NULL, NULL, text, arena, &again, NULL) == 0);
}

static void check(struct tc_slice bytes)
{
    struct tc_error why = {0};
    struct tc_arena arena;
    struct tc_fields fields, again;
    struct tc_slice text;
    char shown[256];
    tc_arena_init(&arena, 64u << 20);
    const int rc = codec->decode(NULL, NULL, bytes, &arena, &fields, NULL);
    require((rc == 0) == (fields.base != NULL));
    codec->explain(NULL, NULL, bytes, &why);
    require(rc == TC_ELIMIT || rc == why.code);
    const int64_t measured = bytes.len > 0 ? codec->syntax->measure(bytes) : 0;
    require(measured <= (int64_t)bytes.len);
    if (rc == 0) {
        require(measured == (int64_t)bytes.len || (measured < 0 && tc_tree_is_bare(fields.descriptor)));
        require_text(fields, bytes, &arena);
        const struct tc_fields copy = tc_fields_copy(fields, &arena);
        if (copy.base) {
            require_text(copy, bytes, &arena);
            check_rewriting(copy, bytes, &arena);
        }
        require(codec->decode(NULL, fields.descriptor, bytes, &arena, &again, NULL) != TC_EMALFORMED);
        if (again.base)
            require_text(again, bytes, &arena);
        tc_fields_text(fields, shown, sizeof shown);
        change(fields, 0, &arena);
        const int changed = codec->encode(NULL, fields, (struct tc_slice){NULL, 0}, &arena, &text);
        require(changed == 0 || changed == TC_ELIMIT || (changed == TC_EUSAGE && codec == &tc_msgpack_codec));
        require(changed != 0 || codec->decode(NULL, NULL, text, &arena, &fields, NULL) != TC_EMALFORMED);
    }
    tc_arena_free(&arena);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    codec = &tc_json_codec;
    check((struct tc_slice){data, size});
    codec = &tc_msgpack_codec;
    check((struct tc_slice){data, size});
    return 0;
}
