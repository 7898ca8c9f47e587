/* Reading .proto files: syntax, imports, errors. */
#include "proto_fixture.h"

#include <stdio.h>
#include <stdlib.h>

#include "proxy/wire/schema/build.h"

static const ProtobufCMessageDescriptor *find(const struct tc_schema *schema, const char *name)
{
    return tc_proto_codec.find(schema, name);
}

static const ProtobufCFieldDescriptor *get_field(const struct tc_schema *schema, const char *type, const char *name)
{
    const ProtobufCMessageDescriptor *message = find(schema, type);
    assert_non_null(message);
    return protobuf_c_message_descriptor_get_field_by_name(message, name);
}

static void test_all_that_a_file_may_hold(void **state)
{
    struct tc_schema *schema = load_text(
        "\xef\xbb\xbf/* a comment */ syntax = \"proto3\"; // another\r\n"
        "package demo . deep;\r\n"
        "option go_package = \"x/y;z\"; option (a.b).c = { name: \"}\" list: [1, 2] < x: 1 > };;\r\n"
        "import weak \"google/protobuf/duration.proto\";\r\n"
        "message Block {\r\n"
        "  reserved 4, 6 to max; reserved \"old\"; option deprecated = true;\r\n"
        "  message Header { .demo.deep.Block parent = 1; deep.Kind kind = 2; Kind own = 3; enum Kind { A = 0; } }\r\n"
        "  Header header = 1; repeated Header.Kind kinds = 2 [(x) = { a: \"]\" }, packed = false];\r\n"
        "  oneof body { option (x) = 1; string text = 3; bytes data = 0x05; }\r\n"
        "  google.protobuf.Duration took = 0010; optional bool message = 9; map < string , Block > by_name = 10;\r\n"
        "}\r\n"
        "enum Kind { option allow_alias = true; reserved 5; NONE = 0; OTHER = -2 [deprecated = true]; SAME = -2; }\r\n"
        "extend google.protobuf.FieldOptions { string extra = 50001; }\r\n");
    const ProtobufCFieldDescriptor *field = get_field(schema, "Header", "parent");
    assert_string_equal(find(schema, "Block")->name, "demo.deep.Block");
    assert_ptr_equal(field->descriptor, find(schema, "Block"));
    assert_string_equal(((const ProtobufCEnumDescriptor *)get_field(schema, "Header", "kind")->descriptor)->name,
                        "demo.deep.Kind");
    assert_string_equal(((const ProtobufCEnumDescriptor *)get_field(schema, "Header", "own")->descriptor)->name,
                        "demo.deep.Block.Header.Kind");
    assert_int_equal(get_field(schema, "Block", "kinds")->flags, 0);
    assert_int_equal(get_field(schema, "Block", "data")->id, 5);
    assert_int_equal(get_field(schema, "Block", "data")->flags, PROTOBUF_C_FIELD_FLAG_ONEOF);
    assert_int_equal(get_field(schema, "Block", "took")->id, 8);
    assert_ptr_equal(get_field(schema, "Block", "took")->descriptor, find(schema, "google.protobuf.Duration"));
    assert_int_equal(get_field(schema, "Block", "message")->label, PROTOBUF_C_LABEL_OPTIONAL);
    assert_int_equal(get_field(schema, "Block", "by_name")->label, PROTOBUF_C_LABEL_REPEATED);
    assert_ptr_equal(get_field(schema, "Block.ByNameEntry", "value")->descriptor, find(schema, "Block"));
    assert_null(tc_proto_missing(schema, 0));
    assert_string_equal(((const ProtobufCMessageDescriptor *)tc_proto_type(schema, 1))->name, "demo.deep.Block.Header");
    assert_null(tc_proto_type(schema, 2));
    const ProtobufCEnumDescriptor *kinds = get_field(schema, "Header", "kind")->descriptor;
    assert_int_equal(protobuf_c_enum_descriptor_get_value_by_name(kinds, "SAME")->value, -2);
    assert_string_equal(protobuf_c_enum_descriptor_get_value(kinds, -2)->name, "OTHER");
    tc_proto_codec.free(schema);
}

static void test_methods(void **state)
{
    struct tc_schema *schema = load_text(
        "syntax = 'proto3'; package p; import 'google/protobuf/empty.proto';\n"
        "message Vote {} message stream {}\n"
        "service Node { option (x) = 1; rpc Send(stream Vote) returns (google.protobuf.Empty) { option (y) = {}; }\n"
        "  rpc Ask(stream) returns (stream .p.Vote); }");
    const struct tc_proto_method *send = tc_proto_method(schema, 0), *ask = tc_proto_method(schema, 1);
    assert_string_equal(send->name, "p.Node.Send");
    assert_string_equal(send->path, "/p.Node/Send");
    assert_true(send->request_streams);
    assert_false(send->reply_streams);
    assert_ptr_equal(send->request, find(schema, "Vote"));
    assert_ptr_equal(send->reply, find(schema, "Empty"));
    assert_false(ask->request_streams);
    assert_true(ask->reply_streams);
    assert_ptr_equal(ask->request, find(schema, "p.stream"));
    assert_null(tc_proto_method(schema, 2));
    tc_proto_codec.free(schema);
}

static void test_imports(void **state)
{
    const struct text_file files[] = {
        {"a.proto", "syntax = 'proto3'; package a; import public 'b.proto'; import 'gone/c.proto';\n"
                    "message A { b.B b = 1; c.C c = 2; repeated c.Kind kinds = 3; uint32 view = 4; }\n"
                    "service S { rpc Call(c.C) returns (A); }"},
        {"b.proto", "syntax = 'proto3'; package b; import 'a.proto'; import './b.proto'; message B { a.A a = 1; }"},
        {"./b.proto", "syntax = 'proto3'; package b; import 'a.proto'; import './b.proto'; message B { a.A a = 1; }"},
        {0}};
    struct tc_schema *schema;
    struct tc_error err;
    assert_int_equal(load_files(files, &schema, &err), 0);
    assert_ptr_equal(get_field(schema, "B", "a")->descriptor, find(schema, "A"));
    assert_int_equal(find(schema, "A")->n_fields, 2);
    assert_string_equal(tc_proto_missing(schema, 0)->field, "a.A.c");
    assert_string_equal(tc_proto_missing(schema, 0)->type, "c.C");
    assert_string_equal(tc_proto_missing(schema, 0)->reason, "no file that was found declares its type");
    assert_string_equal(tc_proto_missing(schema, 1)->field, "a.A.kinds");
    assert_null(tc_proto_missing(schema, 2));
    assert_null(tc_proto_method(schema, 0)->request);
    tc_proto_codec.free(schema);

    assert_int_equal(load_files((struct text_file[]){{"x.proto", "import 'y.proto'; message X { Y y = 1; }"},
                                                     {"y.proto", "message Z {}"},
                                                     {0}},
                                &schema, &err),
                     TC_EUSAGE);
    assert_string_equal(err.text, "x.proto, line 1: expected a type that is declared, found 'Y'");
    const char *const missing = "missing.proto";
    const struct tc_proto_source source = {read_text, (void *)(uintptr_t)files};
    assert_int_equal(tc_proto_load(&source, &missing, 1, &schema, &err), TC_ENOT_FOUND);
    assert_string_equal(err.text, "missing.proto: not found");
    assert_null(schema);
}

static void test_types_of_google(void **state)
{
    static const char *const files[] = {"timestamp", "duration", "any", "empty", "field_mask", "wrappers", "struct"};
    struct tc_schema *schema;
    struct tc_error err;
    char text[1024] = "import 'google/rpc/status.proto';";
    for (size_t i = 0; i < sizeof files / sizeof *files; i++)
        sprintf(text + strlen(text), "import 'google/protobuf/%s.proto';", files[i]);
    assert_int_equal(load_files((struct text_file[]){{"x.proto", text}, {0}}, &schema, &err), 0);
    assert_string_equal(find(schema, "ListValue")->fields[0].name, "values");
    assert_int_equal(find(schema, "google.rpc.Status")->n_fields, 3);
    assert_null(tc_proto_type(schema, 0));
    tc_proto_codec.free(schema);
}

static void test_errors_name_the_place(void **state)
{
    static const struct {
        const char *text, *error;
    } rows[] = {
        {"message A {\n uint32 view = 1\n}", "line 3: expected ';' after a field, found '}'"},
        {"message A { uint32 = 1; }", "line 1: expected the name of a field, found '='"},
        {"message A { uint32 a = 0; }", "line 1: expected a field's number, 1 to 536870911, found '0'"},
        {"message A { uint32 a = 99999999999999999999; }",
         "line 1: expected a field's number, 1 to 536870911, found '99999999999999999999'"},
        {"message A { uint32 a = 1x; }", "line 1: expected a field's number, 1 to 536870911, found '1x'"},
        {"message A {\n", "line 1: expected the type of a field, or '}', found the end of the file"},
        {"message A { uint32 a = 1; bool b = 1; }", "line 1: A.b has the number 1, as a has"},
        {"message A { uint32 a = 1;\n bool a = 2; }", "line 2: A.a is declared twice"},
        {"message A { View a = 1; }", "line 1: expected a type that is declared, found 'View'"},
        {"\n/* message A {}", "line 2: expected '*/' after a comment, found the end of the file"},
        {"import \"a\n\";", "line 1: expected a quote that ends the string, found the end of the line"},
        {"import a;", "line 1: expected the path of a file in quotes, found 'a'"},
        {"syntax = \"proto4\";", "line 1: expected \"proto2\", \"proto3\", \"2023\" or \"2024\", found \"proto4\""},
        {"struct A {}",
         "line 1: expected 'message', 'enum', 'service', 'import', 'package' or 'option', found 'struct'"},
        {"message A {} }", "line 1: expected 'message', 'enum', 'service', 'import', 'package' or 'option', found '}'"},
        {"message \xc3\xa9 {}", "line 1: expected text, found a byte that is none outside of strings and comments"},
        {"enum E { A = 3000000000; }", "line 1: expected a whole number of 32 bits, found '3000000000'"},
        {"option a = ", "line 1: expected the end of an option, found the end of the file"},
        {"service S { message A {} }", "line 1: expected 'rpc', 'option' or '}', found 'message'"},
        {"service S { rpc A(B) returns B; }", "line 1: expected '(' after 'returns', found 'B'"},
        {"extend A { uint32 a = 1;", "line 1: expected ';' or '{', found the end of the file"},
    };
    struct tc_schema *schema;
    struct tc_error err;
    char expected[256];
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const struct text_file files[] = {{"x.proto", rows[i].text}, {0}};
        assert_int_equal(load_files(files, &schema, &err), TC_EUSAGE);
        snprintf(expected, sizeof expected, "x.proto, %s", rows[i].error);
        assert_string_equal(err.text, expected);
        assert_null(schema);
    }
    const struct text_file twice[] = {{"x.proto", "import 'y.proto';\nmessage A {}"}, {"y.proto", "message A {}"}, {0}};
    assert_int_equal(load_files(twice, &schema, &err), TC_EUSAGE);
    assert_string_equal(err.text, "A is declared twice: x.proto, line 2, and y.proto, line 1");
}

/* `count` times `part`, between `head` and `tail`. */
static int load_repeated(const char *head, const char *part, size_t count, const char *tail, struct tc_error *err)
{
    const size_t size = strlen(head) + strlen(part) * count + strlen(tail) + 1;
    char *text = malloc(size), *at = text;
    struct tc_schema *schema;
    assert_non_null(text);
    at += sprintf(at, "%s", head);
    for (size_t i = 0; i < count; i++)
        at += sprintf(at, "%s", part);
    sprintf(at, "%s", tail);
    const int rc = load_files((struct text_file[]){{"x.proto", text}, {0}}, &schema, err);
    tc_proto_codec.free(schema);
    free(text);
    return rc;
}

static void test_bounds(void **state)
{
    struct tc_error err;
    assert_int_equal(load_repeated("", "message A {", 32, "", &err), TC_EUSAGE);
    assert_int_equal(load_repeated("", "message A {", 100000, "", &err), TC_ELIMIT);
    assert_string_equal(err.text, "x.proto, line 1: more than 32 messages are declared inside each other");
    assert_int_equal(load_repeated("message ", "A", 600, "{}", &err), TC_ELIMIT);
    assert_string_equal(err.text, "x.proto, line 1: a full name has more than 510 bytes");
    assert_int_equal(load_repeated("message A { .a", ".b", 600, " x = 1; }", &err), TC_ELIMIT);
    assert_int_equal(load_repeated("//", "        ", 1 << 20, "", &err), TC_ELIMIT);
    assert_string_equal(err.text, "x.proto has 8388610 bytes, and at most 4194304 are read");
    assert_int_equal(load_repeated("option a = ", "{", 100000, "", &err), TC_EUSAGE);
    assert_int_equal(load_repeated("message A {", "uint32 a = 1;", 5000, "}", &err), TC_ELIMIT);
    assert_string_equal(err.text, "A has 5000 fields, and at most 4096 are supported");
}

/* As many types as four megabytes of text can declare. */
static void test_memory_is_bounded(void **state)
{
    const size_t size = TC_PROTO_FILE_SIZE_MAX;
    char *text = malloc(size + 1), *at = text;
    struct tc_schema *schema;
    struct tc_error err;
    assert_non_null(text);
    for (unsigned i = 0; at < text + size - 64; i++)
        at += sprintf(at, "message A%x{map<int32,A>a=1;}", i);
    const int rc = load_files((struct text_file[]){{"x.proto", text}, {0}}, &schema, &err);
    assert_int_equal(rc, TC_ELIMIT);
    assert_non_null(strstr(err.text, "too much memory"));
    free(text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_all_that_a_file_may_hold),
        cmocka_unit_test(test_methods),
        cmocka_unit_test(test_imports),
        cmocka_unit_test(test_errors_name_the_place),
        cmocka_unit_test(test_bounds),
        cmocka_unit_test(test_types_of_google),
        cmocka_unit_test(test_memory_is_bounded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
