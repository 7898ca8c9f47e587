/* Message types that are made at run time. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "proxy/wire/schema/build.h"

struct fixture {
    struct tc_build build;
    struct tc_arena arena;
    struct tc_error err;
};

static int set_up(void **state)
{
    static struct fixture f;
    f.err = (struct tc_error){0};
    tc_build_init(&f.build, TC_BUILD_MEMORY_MAX);
    tc_arena_init(&f.arena, 1 << 20);
    *state = &f;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *f = *state;
    tc_build_free(&f->build);
    tc_arena_free(&f->arena);
    return 0;
}

static bool add(struct fixture *f, ProtobufCMessageDescriptor *to, const char *name, uint32_t id, ProtobufCType type,
                const void *descriptor, enum tc_build_label label)
{
    return tc_build_field(
        &f->build, to,
        &(struct tc_build_field){.name = name, .id = id, .type = type, .descriptor = descriptor, .label = label});
}

/* A tree of nodes, each with fields of every kind that fields.h can access. */
static ProtobufCMessageDescriptor *make_tree(struct fixture *f)
{
    static const uint32_t fallback = 7;
    ProtobufCMessageDescriptor *node = tc_build_message(&f->build, "demo.Tree.Node");
    ProtobufCEnumDescriptor *colour = tc_build_enum(&f->build, "demo.Colour");
    assert_true(tc_build_value(&f->build, colour, "RED", 5));
    assert_true(tc_build_value(&f->build, colour, "CRIMSON", 5));
    assert_true(tc_build_value(&f->build, colour, "BLUE", -1));
    assert_true(add(f, node, "children", 9, PROTOBUF_C_TYPE_MESSAGE, node, TC_BUILD_REPEATED));
    assert_true(add(f, node, "colour", 3, PROTOBUF_C_TYPE_ENUM, colour, TC_BUILD_PLAIN));
    assert_true(add(f, node, "name", 1, PROTOBUF_C_TYPE_STRING, NULL, TC_BUILD_PLAIN));
    assert_true(add(f, node, "age", 2, PROTOBUF_C_TYPE_UINT64, NULL, TC_BUILD_OPTIONAL));
    assert_true(add(f, node, "hashes", 4, PROTOBUF_C_TYPE_BYTES, NULL, TC_BUILD_REPEATED));
    const struct tc_build_field weight = {
        .name = "weight", .id = 5, .type = PROTOBUF_C_TYPE_UINT32, .label = TC_BUILD_OPTIONAL, .fallback = &fallback};
    assert_true(tc_build_field(&f->build, node, &weight));
    for (unsigned i = 0; i < 2; i++) {
        const struct tc_build_field choice = {.name = i == 0 ? "digest" : "number",
                                              .id = 6 + i,
                                              .type = i == 0 ? PROTOBUF_C_TYPE_BYTES : PROTOBUF_C_TYPE_BOOL,
                                              .oneof = 1};
        assert_true(tc_build_field(&f->build, node, &choice));
    }
    assert_int_equal(tc_build_finish(&f->build, &f->err), 0);
    return node;
}

static void set(struct fixture *f, struct tc_fields to, const char *name, struct tc_field_value value)
{
    assert_int_equal(tc_fields_set(to, name, 0, &value, &f->arena), 0);
}

static void test_messages_of_made_types(void **state)
{
    struct fixture *f = *state;
    const ProtobufCMessageDescriptor *node = make_tree(f);
    const struct tc_fields fields = {node, tc_fields_make(node, &f->arena)};
    struct tc_field_value value;
    char text[512];
    assert_non_null(fields.base);
    assert_int_equal(tc_fields_count(fields), 8);
    assert_string_equal(tc_fields_name(fields, 0), "name");
    assert_string_equal(tc_fields_name(fields, 7), "children");
    assert_int_equal(tc_fields_get(fields, "age", 0, &value), TC_ENOT_FOUND);
    assert_int_equal(tc_fields_length(fields, "age"), 0);
    assert_int_equal(tc_fields_get(fields, "weight", 0, &value), 0);
    assert_int_equal(value.uint_value, 7);
    set(f, fields, "age", (struct tc_field_value){.type = TC_FIELD_UINT, .uint_value = 0});
    set(f, fields, "name", (struct tc_field_value){.type = TC_FIELD_STRING, .bytes = {(const uint8_t *)"oak", 3}});
    set(f, fields, "colour", (struct tc_field_value){.type = TC_FIELD_UINT, .uint_value = 5});
    set(f, fields, "number", (struct tc_field_value){.type = TC_FIELD_BOOL, .uint_value = 1});
    set(f, fields, "children", (struct tc_field_value){.type = TC_FIELD_MESSAGE, .message = fields});
    assert_string_equal(tc_fields_text(fields, text, sizeof text),
                        "{\"name\":\"oak\",\"age\":0,\"colour\":\"RED\",\"hashes\":[],\"weight\":7,\"digest\":null,"
                        "\"number\":true,\"children\":[{\"name\":\"oak\",\"age\":0,\"colour\":\"RED\",\"hashes\":[],"
                        "\"weight\":7,\"digest\":null,\"number\":true,\"children\":[]}]}");
}

static void test_find(void **state)
{
    struct fixture *f = *state;
    for (unsigned i = 0; i < 4; i++)
        assert_non_null(tc_build_message(&f->build, (const char *[]){"a.Vote", "b.Vote", "c.Vote", "a.Block"}[i]));
    assert_int_equal(tc_build_finish(&f->build, &f->err), 0);
    assert_string_equal(tc_build_find(&f->build, "Block")->name, "a.Block");
    assert_string_equal(tc_build_find(&f->build, "b.Vote")->name, "b.Vote");
    assert_null(tc_build_find(&f->build, "Vote"));
    assert_null(tc_build_find(&f->build, "lock"));
}

static void test_refusals(void **state)
{
    static const struct {
        const char *first, *second;
        uint32_t first_id, second_id;
        const char *text;
    } rows[] = {
        {"view", "round", 1, 1, "x.proto, line 4: demo.Vote.round has the number 1, as view has"},
        {"view", "view", 1, 2, "x.proto, line 4: demo.Vote.view is declared twice"},
        {"view", "round", 1, 0, "x.proto, line 4: demo.Vote.round has the number 0: expected 1 to 536870911"},
    };
    struct fixture *f = *state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        tc_build_free(&f->build);
        ProtobufCMessageDescriptor *vote = tc_build_message(&f->build, "demo.Vote");
        assert_true(tc_build_field(
            &f->build, vote,
            &(struct tc_build_field){.name = rows[i].first, .id = rows[i].first_id, .file = "x.proto", .line = 3}));
        assert_true(tc_build_field(
            &f->build, vote,
            &(struct tc_build_field){.name = rows[i].second, .id = rows[i].second_id, .file = "x.proto", .line = 4}));
        assert_int_equal(tc_build_finish(&f->build, &f->err), TC_EUSAGE);
        assert_string_equal(f->err.text, rows[i].text);
    }
}

static void test_memory_is_bounded(void **state)
{
    struct fixture *f = *state;
    tc_build_init(&f->build, 1 << 20);
    for (unsigned i = 0; i < 20000; i++)
        (void)tc_build_message(&f->build, tc_build_text(&f->build, "demo.M%u", i));
    assert_int_equal(tc_build_finish(&f->build, &f->err), TC_ELIMIT);
    assert_string_equal(f->err.text, "the message types take more than 1 MiB");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_messages_of_made_types, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_find, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_refusals, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_memory_is_bounded, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
