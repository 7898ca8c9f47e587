/* Types from Rust source, and the messages that libraries of Rust made with them (tests/golden/layout). */
#include "proxy/protocol/fields.h"
#include "proxy/wire/schema/layout.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define GOLDEN TC_SOURCE_DIR "/tests/golden/layout/"

static struct tc_arena arena;

static int set_up(void **state)
{
    tc_arena_init(&arena, 16 << 20);
    return 0;
}

static int tear_down(void **state)
{
    tc_arena_free(&arena);
    return 0;
}

static struct tc_slice slice(const char *text)
{
    return (struct tc_slice){(const uint8_t *)text, strlen(text)};
}

static struct tc_schema *load(const char *encoding, const char *types)
{
    struct tc_schema *schema;
    struct tc_error err = {0};
    if (tc_layout_load(tc_layout_encoding(encoding), "types.rs", slice(types), &schema, &err) != 0)
        fail_msg("%s", err.text);
    return schema;
}

static struct tc_slice read_hex(const char *digits)
{
    const size_t len = strlen(digits) / 2;
    uint8_t *bytes = tc_arena_alloc(&arena, len);
    for (size_t i = 0; i < len; i++) {
        unsigned byte;
        assert_int_equal(sscanf(digits + 2 * i, "%2x", &byte), 1);
        bytes[i] = (uint8_t)byte;
    }
    return (struct tc_slice){bytes, len};
}

static int decode(const struct tc_schema *schema, const char *type, const char *digits, struct tc_fields *fields)
{
    const void *found = tc_layout_codec.find(schema, type);
    assert_non_null(found);
    return tc_layout_codec.decode(schema, found, read_hex(digits), &arena, fields, NULL);
}

static int encode(const struct tc_schema *schema, struct tc_fields fields, char *digits)
{
    struct tc_slice bytes;
    const int rc = tc_layout_codec.encode(schema, fields, (struct tc_slice){NULL, 0}, &arena, &bytes);
    digits[0] = '\0';
    for (size_t i = 0; i < bytes.len; i++)
        sprintf(digits + 2 * i, "%02x", bytes.data[i]);
    return rc;
}

/* Decodes, shows and encodes again. */
static void check(const char *encoding, const char *types, const char *type, const char *digits, const char *expected)
{
    struct tc_schema *schema = load(encoding, types);
    struct tc_fields fields;
    char shown[4096], again[4096];
    if (decode(schema, type, digits, &fields) != 0)
        fail_msg("%s: %s does not decode as %s", encoding, digits, type);
    assert_string_equal(tc_fields_text(fields, shown, sizeof shown), expected);
    assert_int_equal(encode(schema, fields, again), 0);
    assert_string_equal(again, digits);
    assert_int_equal(encode(schema, tc_fields_copy(fields, &arena), again), 0);
    assert_string_equal(again, digits);
    tc_layout_codec.free(schema);
}

static void refuse(const char *encoding, const char *types, const char *type, const char *digits, int expected)
{
    struct tc_schema *schema = load(encoding, types);
    struct tc_fields fields;
    assert_int_equal(decode(schema, type, digits, &fields), expected);
    assert_null(fields.base);
    tc_layout_codec.free(schema);
}

/* The message does not decode, and the reason has this text in it. */
static void assert_explains(const char *encoding, const char *types, const char *type, const char *digits,
                            const char *expected)
{
    struct tc_schema *schema = load(encoding, types);
    struct tc_fields fields;
    struct tc_error why = {0};
    assert_int_not_equal(decode(schema, type, digits, &fields), 0);
    tc_layout_codec.explain(schema, tc_layout_codec.find(schema, type), read_hex(digits), &why);
    if (!strstr(why.text, expected))
        fail_msg("expected '%s' in '%s'", expected, why.text);
    tc_layout_codec.free(schema);
}

/* ---- golden messages ---- */

static char types[8192];

static void test_messages_of_libraries(void **state)
{
    char encoding[32], name[32], digits[2048], first[8192] = "", shown[8192];
    struct tc_fields fields;
    unsigned count = 0;
    FILE *in = fopen(GOLDEN "types.rs", "r");
    assert_non_null(in);
    types[fread(types, 1, sizeof types - 1, in)] = '\0';
    fclose(in);
    in = fopen(GOLDEN "encoded.tsv", "r");
    assert_non_null(in);
    while (fscanf(in, "%31s %31s %2047s", encoding, name, digits) == 3) {
        struct tc_schema *schema = load(encoding, types);
        assert_int_equal(decode(schema, "Message", digits, &fields), 0);
        tc_fields_text(fields, shown, sizeof shown);
        check(encoding, types, "Message", digits, shown);
        if (strcmp(encoding, "borsh") == 0)
            strcpy(first, shown);
        else if (strcmp(encoding, "bcs") != 0) /* it sorts maps by their encoded keys */
            assert_string_equal(shown, first);
        tc_layout_codec.free(schema);
        count++;
    }
    fclose(in);
    assert_int_equal(count, 24);
}

static void test_edges_of_libraries(void **state)
{
    char encoding[32], type[32], digits[2048], shown[1024];
    unsigned count = 0;
    FILE *in = fopen(GOLDEN "edges.rs", "r");
    assert_non_null(in);
    types[fread(types, 1, sizeof types - 1, in)] = '\0';
    fclose(in);
    in = fopen(GOLDEN "edges.tsv", "r");
    assert_non_null(in);
    for (; fscanf(in, "%31s %31s %2047s %1023[^\n]", encoding, type, digits, shown) == 4; count++) {
        if (shown[0] == '?')
            assert_explains(encoding, types, type, digits, shown + 1);
        else
            check(encoding, types, type, digits, shown);
    }
    fclose(in);
    assert_int_equal(count, 94);
}

/* ---- types ---- */

static void test_names_lead_to_values(void **state)
{
    const char *text =
        "struct View(u64); type Round = View; struct Sig(pub [u8; 2]); type Sigs = Vec<(Round, Sig)>;"
        "struct Vote { round: Round, sigs: Sigs } struct Only(Vote); struct Both(u8, pub (crate::x::View));";
    check("borsh", text, "Vote", "0500000000000000010000000700000000000000aabb",
          "{\"round\":5,\"sigs\":[{\"_0\":7,\"_1\":\"aabb\"}]}");
    check("borsh", text, "Only", "050000000000000000000000", "{\"round\":5,\"sigs\":[]}");
    check("borsh", text, "View", "0500000000000000", "{\"value\":5}");
    check("borsh", text, "Both", "010500000000000000", "{\"_0\":1,\"_1\":5}");
}

/* All of this stands in real files beside the types. */
static void test_what_is_skipped(void **state)
{
    check("borsh",
          "//! Docs with struct X {\n#![allow(dead_code)]\nuse std::{fmt, collections::HashMap};\n"
          "/* struct /* nested */ Vote { } */ const SHIFT: u64 = 1 << 3; const MAX: [u8; 2] = [0; 2];\n"
          "static NAME: &str = \"struct Vote { \\\" }\"; macro_rules! m { ($x:ident) => { struct $x; } }\n"
          "impl<'a, T: Fn(u8) -> bool> Foo<T> for Vote where T: Clone { fn f(&'a self) -> char { '}' } }\n"
          "#[cfg(test)] mod tests { struct Vote; } const fn g() -> u8 { 1 } lazy_static! { static ref A: u8 = 1; }\n"
          "#[derive(Clone, Debug)] #[doc = r#\"struct \"Vote\"\"#] pub(crate) struct Vote<'a> {\n"
          "  /// The view.\n  pub r#type: &'a u8, #[serde(default)] pub(in crate::x) b: ::std::vec::Vec<u8>,\n"
          "  #[borsh(skip)] cache: Mutex<u8>, marker: std::marker::PhantomData<fn() -> u8>, }\n"
          "struct Pool { run: Box<dyn Fn(u32) -> Vec<u8> + Send>, lock: Mutex<Pool>, next: *const u8 }",
          "Vote", "0102000000aabb", "{\"type\":1,\"b\":\"aabb\"}");
}

static void test_missing_types(void **state)
{
    const char *text = "enum Message { Vote(Vote), Block(Block), Sync(Option<Block>) } struct Vote(u8, Vec<Block>);"
                       "struct Signed<T> { data: T } struct Two { a: Vote, b: Signed<Vote> } struct Plain { a: u8 }";
    struct tc_schema *schema = load("borsh", text);
    assert_string_equal(tc_layout_missing(schema, tc_layout_codec.find(schema, "Message")), "Block");
    assert_string_equal(tc_layout_missing(schema, tc_layout_codec.find(schema, "Two")), "Block");
    assert_null(tc_layout_missing(schema, tc_layout_codec.find(schema, "Plain")));
    assert_null(tc_layout_codec.find(schema, "Block"));
    tc_layout_codec.free(schema);
    schema = load("borsh", "#[cfg(a)] struct Key([u8; 32]);\n#[cfg(b)] struct Key([u8; 48]); struct Vote { key: Key }");
    assert_string_equal(tc_layout_missing(schema, tc_layout_codec.find(schema, "Vote")),
                        "Key (declared in lines 1 and 2)");
    tc_layout_codec.free(schema);
    check("borsh", text, "Message", "000700000000", "{\"Vote\":{\"_0\":7},\"Sync\":null}");
    refuse("borsh", text, "Message", "00070100000000", TC_EUNSUPPORTED);
    refuse("borsh", text, "Message", "0101", TC_EUNSUPPORTED);
    check("borsh", text, "Message", "0200", "{\"Vote\":null,\"Sync\":{}}");
}

/* Each of these may change the bytes, which would otherwise be read as something else. */
static void test_doubts_are_named(void **state)
{
    static const struct {
        const char *encoding, *text, *digits, *expected;
    } cases[] = {
        {"bcs", "struct M { #[cfg(feature = \"x\")] a: u8 }", "01",
         "M.a (types.rs, line 1: #[cfg(feature = \"x\")] may"},
        {"bcs", "enum M { A, #[cfg(debug_assertions)] B(u8), C(u8) }", "0101", "M.B (types.rs, line 1: #[cfg(debug_"},
        {"bcs", "enum M { A, #[cfg(x)] B, C }", "01", "M.B"},
        {"scale", "enum M { A, #[cfg_attr(x, codec(skip))] B(u8), C(u8), D(u8) }", "0201", "cfg_attr(x)"},
        {"bcs", "struct M { #[cfg_attr(feature = \"x\", serde(skip))] a: u8 }", "01", "cfg_attr"},
        {"bcs", "struct M { #[serde(with = \"hex\")] a: u8 }", "01", "#[serde(with = \"hex\")] is not understood"},
        {"bcs", "struct M { #[serde(flatten)] a: u8 }", "01", "flatten"},
        {"bcs", "struct M { #[serde_as(as = \"Bytes\")] a: [u8; 1] }", "01", "serde_as"},
        {"bcs", "#[serde(tag = \"t\")] enum M { A(u8) }", "0001", "tag"},
        {"bcs", "#[serde(untagged)] enum M { A(u8) }", "0001", "untagged"},
        {"borsh", "struct M { #[borsh(serialize_with = \"f\")] a: u8 }", "01", "serialize_with"},
        {"borsh", "struct M(u8); mod m { impl borsh::BorshSerialize for super::M {} }", "01",
         "own impl BorshSerialize"},
        {"scale", "struct K<T>(T); impl<T: X<u8>> Encode for K<T> {} struct M(K<u8>);", "01", "own impl Encode"},
        {"bcs", "#[derive(Clone)] struct K(u8); #[derive(Serialize)] struct M(K);", "01", "does not derive"},
        {"bcs", "struct Hash(u8); struct W<T>(T::Hash); struct M(W<u8>);", "01", "T::Hash"},
        {"bcs", "use chrono::Duration; struct M(Duration);", "010000000000000001000000", "chrono::Duration"},
        {"bcs", "struct M { inner: dalek::M }", "01", "dalek::M"},
        {"bcs", "mod a { struct K(u8); } mod b { struct K(u16); } struct M(K);", "01", "K (declared in lines"},
        {"bcs", "const N: usize = f(); struct M([u8; N + 1]);", "01", "N + 1 (the length of an array in M)"},
        {"bcs", "const N: usize = 1; struct M([u8; Other::N]);", "01", "Other::N"},
        {"scale", "enum M { A = FIRST }", "00", "its number is not known"},
        {"bcs", "struct W<T>(Option<W<Vec<T>>>); struct M(W<u8>, Result<u8>);", "0000", "Result (its arguments"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_explains(cases[i].encoding, cases[i].text, "M", cases[i].digits, cases[i].expected);
    check("bcs", "#[derive(Serialize)] struct M(u8); impl ssz::Encode for M {}", "M", "07", "{\"value\":7}");
    check("bcs", "enum M { A(u8), #[cfg(x)] B, C }", "M", "0007", "{\"A\":7}");
}

static void test_reasons(void **state)
{
    const char *text = "enum M { A(V) } struct V { view: u8, block: [u8; 4], more: Option<u8> }";
    assert_explains("bcs", text, "M", "0007aabb", "V.block: expected more bytes than are left at byte 2 of 4");
    assert_explains("bcs", text, "M", "05", "M: expected the number of a variant at byte 0 of 1");
    assert_explains("bcs", text, "M", "0007aabbccdd02", "V.more: expected 0 or 1");
    assert_explains("bcs", text, "M", "0007aabbccdd00ff", "M ends before the message does, at byte 7 of 8");
}

static void test_obstacles(void **state)
{
    struct tc_schema *schema =
        load("bcs", "enum M { A(Signed), B(Ping), C(Vec<Open>) } struct Signed { vote: Vote, ping: Ping, key: Key }"
                    "struct Vote { view: u8 } struct Ping { key: Option<Key> } struct Open { key: [Key; 2] }");
    const void *outer = tc_layout_codec.find(schema, "M");
    assert_null(tc_layout_obstacle(schema, outer, outer));
    assert_null(tc_layout_obstacle(schema, outer, tc_layout_codec.find(schema, "Ping")));
    assert_null(tc_layout_obstacle(schema, NULL, tc_layout_codec.find(schema, "Vote")));
    assert_string_equal(tc_layout_obstacle(schema, outer, tc_layout_codec.find(schema, "Vote")), "Key");
    assert_string_equal(tc_layout_obstacle(schema, NULL, tc_layout_codec.find(schema, "Open")), "Key");
    tc_layout_codec.free(schema);
}

static void test_several_sources(void **state)
{
    const struct tc_layout_source sources[] = {
        {"src/wire.rs",
         slice("\xef\xbb\xbf"
               "struct M {\r\n a: Signed<Id>, b: Signed<keys::Id>, key: keys::Key,\r\n #[cfg(feature = "
               "\"on\")] c: u8, #[cfg(feature = \"off\")] d: u8 }\r\nstruct Id(u8); struct Signed<T> { data: T }"),
         false},
        {"src/keys.rs", slice("struct Id(u16); struct Key(dalek::Key); impl Serialize for Key {}"), false},
        {"struct Key;", slice("struct Key([u8; 2]);"), true}};
    const char *const features[] = {"on"};
    struct tc_schema *schema;
    struct tc_fields fields;
    char shown[256];
    const struct tc_layout_input input = {sources, 3, features, 1};
    assert_int_equal(tc_layout_load_all(tc_layout_encoding("bcs"), &input, &schema, NULL), 0);
    assert_int_equal(decode(schema, "M", "010200aabb03", &fields), 0);
    assert_string_equal(tc_fields_text(fields, shown, sizeof shown),
                        "{\"a\":{\"data\":1},\"b\":{\"data\":2},\"key\":\"aabb\",\"c\":3}");
    assert_int_equal(decode(schema, "Signed< Id >", "01", &fields), 0);
    assert_int_equal(decode(schema, "keys::Id", "0100", &fields), 0);
    assert_null(tc_layout_codec.find(schema, "Signed"));
    assert_null(tc_layout_codec.find(schema, "Id"));
    tc_layout_codec.free(schema);
}

static void test_depth(void **state)
{
    struct tc_schema *schema = load("bcs", "struct A { a: Option<Box<A>> }");
    struct tc_fields fields;
    char digits[80] = "", again[80];
    for (size_t depth = 0; depth <= 33; depth++) {
        strcpy(digits + 2 * depth, "00");
        assert_int_equal(decode(schema, "A", digits, &fields), depth <= 32 ? 0 : TC_EMALFORMED);
        if (depth <= 32) {
            assert_int_equal(encode(schema, tc_fields_copy(fields, &arena), again), 0);
            assert_string_equal(again, digits);
        }
        digits[2 * depth + 1] = '1';
    }
    tc_layout_codec.free(schema);
}

static void test_recursive_types(void **state)
{
    const char *text =
        "struct Block { view: u8, parent: Option<Box<Block>> } type Loop = Vec<Loop>; struct Self_(Self_);";
    check("borsh", text, "Block", "010102010000",
          "{\"view\":1,\"parent\":{\"view\":2,\"parent\":{\"view\":0,\"parent\":null}}}");
}

static void test_tags(void **state)
{
    const char *text =
        "#[repr(u8)] #[borsh(use_discriminant = true)] enum Kind { A = 3, B, C = 0x10 } struct K { kind: Kind }"
        "enum Late { #[codec(index = 7)] A(u8), B }";
    check("borsh", text, "K", "04", "{\"kind\":\"B\"}");
    check("bincode", text, "K", "01000000", "{\"kind\":\"B\"}");
    check("packed", text, "K", "10", "{\"kind\":\"C\"}");
    check("scale", text, "Late", "0705", "{\"A\":5,\"B\":null}");
    check("scale", text, "Late", "01", "{\"A\":null,\"B\":true}");
    refuse("borsh", text, "K", "05", TC_EMALFORMED);
    refuse("borsh", text, "Late", "02", TC_EMALFORMED);
}

static void test_packed(void **state)
{
    const char *text =
        "struct Head { kind: u16, sender: u32, digest: [u8; 2], rest: [u8] } struct List { n: u8, all: Vec<u16> }";
    check("packed", text, "Head", "010002000000aabbccdd",
          "{\"kind\":1,\"sender\":2,\"digest\":\"aabb\",\"rest\":\"ccdd\"}");
    check("packed-big", text, "Head", "000100000002aabb",
          "{\"kind\":1,\"sender\":2,\"digest\":\"aabb\",\"rest\":\"\"}");
    check("packed-big", text, "List", "0500010002", "{\"n\":5,\"all\":[1,2]}");
    refuse("packed-big", text, "List", "05000100", TC_EMALFORMED);
}

static void test_compact(void **state)
{
    const char *text = "struct C { #[codec(compact)] a: u64, b: Compact<u32>, c: Compact<u128> }";
    check("scale", text, "C", "fc010106000100", "{\"a\":63,\"b\":64,\"c\":16385}");
}

/* ---- numbers ---- */

static void test_longer_than_needed(void **state)
{
    const char *text = "struct N { a: Vec<u8> } struct B { b: bool } struct O { o: Option<u8> } struct V { v: u64 }"
                       "struct S { s: String } struct I { i: i16 }";
    refuse("bcs", text, "N", "8000", TC_EMALFORMED);
    refuse("bcs", text, "N", "8080808010", TC_EMALFORMED);
    refuse("bcs", text, "N", "ffffffffff01", TC_EMALFORMED);
    refuse("scale", text, "N", "0100", TC_EMALFORMED);
    refuse("scale", text, "N", "0300000000", TC_EMALFORMED);
    refuse("bincode-varint", text, "V", "fbfa00", TC_EMALFORMED);
    refuse("bincode-varint", text, "V", "fcffff0000", TC_EMALFORMED);
    refuse("bincode-varint", text, "V", "ff", TC_EMALFORMED);
    refuse("bincode-varint", text, "I", "fc00000100", TC_EMALFORMED);
    refuse("borsh", text, "B", "02", TC_EMALFORMED);
    refuse("borsh", text, "O", "0201", TC_EMALFORMED);
    refuse("borsh", text, "V", "00000000000000", TC_EMALFORMED);
    refuse("borsh", text, "V", "000000000000000000", TC_EMALFORMED);
    refuse("borsh", text, "N", "ffffffff00", TC_EMALFORMED);
}

static void test_changes(void **state)
{
    struct tc_schema *schema =
        load("borsh", "enum M { A(u8), B(T), C } struct T { n: i16, d: [u8; 2], o: Option<u8> }");
    struct tc_fields fields, nested;
    char digits[64];
    struct tc_field_value value = {.type = TC_FIELD_UINT, .uint_value = 255};
    assert_int_equal(decode(schema, "M", "02", &fields), 0);
    assert_int_equal(tc_fields_set(fields, "A", 0, &value, &arena), 0);
    assert_int_equal(encode(schema, fields, digits), 0);
    assert_string_equal(digits, "00ff");
    value.uint_value = 256;
    assert_int_equal(tc_fields_set(fields, "A", 0, &value, &arena), 0);
    assert_int_equal(encode(schema, fields, digits), TC_EUSAGE);
    assert_int_equal(decode(schema, "M", "01ffffaabb00", &fields), 0);
    assert_int_equal(tc_fields_open(fields, "B", &arena, &nested), 0);
    value.uint_value = 9;
    assert_int_equal(tc_fields_set(nested, "o", 0, &value, &arena), 0);
    value = (struct tc_field_value){.type = TC_FIELD_INT, .int_value = -32768};
    assert_int_equal(tc_fields_set(nested, "n", 0, &value, &arena), 0);
    assert_int_equal(encode(schema, fields, digits), 0);
    assert_string_equal(digits, "010080aabb0109");
    value.int_value = -32769;
    assert_int_equal(tc_fields_set(nested, "n", 0, &value, &arena), 0);
    assert_int_equal(encode(schema, fields, digits), TC_EUSAGE);
    value = (struct tc_field_value){.type = TC_FIELD_BYTES, .bytes = slice("abc")};
    assert_int_equal(tc_fields_set(nested, "d", 0, &value, &arena), 0);
    assert_int_equal(encode(schema, fields, digits), TC_EUSAGE);
    tc_layout_codec.free(schema);
}

static void test_used(void **state)
{
    struct tc_schema *schema = load("borsh", "struct A { a: u16 }");
    struct tc_fields fields;
    size_t used;
    assert_int_equal(
        tc_layout_codec.decode(schema, tc_layout_codec.find(schema, "A"), read_hex("010002"), &arena, &fields, &used),
        0);
    assert_int_equal(used, 2);
    tc_layout_codec.free(schema);
}

/* ---- mistakes ---- */

static void test_errors(void **state)
{
    static const struct {
        const char *text, *expected;
    } cases[] = {
        {"struct Vote {\n  view u64 }", "types.rs, line 2: expected :, found 'u64'"},
        {"struct Vote { view: }", "types.rs, line 1: expected a type, found '}'"},
        {"struct Vote { view: u64", "types.rs, line 1: expected ,, found the end"},
        {"struct 7;", "types.rs, line 1: expected the name of a type, found '7'"},
        {"enum E { A B }", "types.rs, line 1: expected ,, found 'B'"},
        {"struct A { a: u8,\n a: u8 }", "types.rs, line 2: A.a is declared twice"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct tc_schema *schema;
        struct tc_error err = {0};
        assert_int_equal(tc_layout_load(tc_layout_encoding("borsh"), "types.rs", slice(cases[i].text), &schema, &err),
                         TC_EUSAGE);
        assert_string_equal(err.text, cases[i].expected);
        assert_null(schema);
    }
    assert_null(tc_layout_encoding("xdr"));
    tc_layout_codec.free(NULL);
}

/* ---- RLP ---- */

static const char rlp_types[] =
    "struct Header { n: u16, score: Uint, fee: Option<u64>, rest: Rest } type Lists = Vec<Vec<u32>>;"
    "struct One { a: u8 } struct Inner { extra: Prefixed<2, One>, body: Encoded<One> }"
    "struct Gaps { a: OrEmpty<One>, b: OrEmptyList<One>, c: [u8; 1] } struct Signed { a: i32 }"
    "enum Tx { Legacy(One), Dynamic(One) = 2, Other(Raw) } type Round = Fixed<u32>;";

static void test_rlp(void **state)
{
    check("rlp", rlp_types, "Header", "c482010005", "{\"n\":256,\"score\":\"05\",\"fee\":null,\"rest\":\"\"}");
    check("rlp", rlp_types, "Header", "c5010580c007", "{\"n\":1,\"score\":\"05\",\"fee\":0,\"rest\":\"c007\"}");
    check("rlp", rlp_types, "Round", "8400000005", "{\"value\":5}");
    check("rlp", rlp_types, "Lists", "c3c20102", "{\"value\":[{\"value\":[1,2]}]}");
    check("rlp", rlp_types, "Inner", "c884aabbc10182c102",
          "{\"extra\":{\"prefix\":\"aabb\",\"value\":{\"a\":1}},\"body\":{\"a\":2}}");
    check("rlp", rlp_types, "Gaps", "c380c000", "{\"a\":null,\"b\":null,\"c\":\"00\"}");
    check("rlp", rlp_types, "Gaps", "c6c101c1028180", "{\"a\":{\"a\":1},\"b\":{\"a\":2},\"c\":\"80\"}");
    check("rlp", rlp_types, "Tx", "c101", "{\"Legacy\":{\"a\":1},\"Dynamic\":null,\"Other\":null}");
    check("rlp", rlp_types, "Tx", "8302c101", "{\"Legacy\":null,\"Dynamic\":{\"a\":1},\"Other\":null}");
    check("rlp", rlp_types, "Tx", "8303c101", "{\"Legacy\":null,\"Dynamic\":null,\"Other\":\"8303c101\"}");
    assert_explains("rlp", rlp_types, "Header", "c101", "Header.score: expected one more item");
    assert_explains("rlp", rlp_types, "Header", "c20100", "without leading zeros at byte 2");
    assert_explains("rlp", rlp_types, "One", "c20102", "One: expected no more items");
    assert_explains("rlp", rlp_types, "One", "c3820100", "One.a: expected a number in its range");
    assert_explains("rlp", rlp_types, "One", "01", "expected a list");
    assert_explains("rlp", rlp_types, "Signed", "c101", "only unsigned");
    refuse("rlp", rlp_types, "One", "c10101", TC_EMALFORMED);
    refuse("rlp", rlp_types, "Header", "c401058081", TC_EMALFORMED);
}

static void test_rlp_is_changed(void **state)
{
    struct tc_schema *schema = load("rlp", rlp_types);
    const struct tc_field_value padded = {.type = TC_FIELD_BYTES, .bytes = read_hex("0080")};
    struct tc_fields fields;
    char digits[64];
    assert_int_equal(decode(schema, "Header", "c5010580c007", &fields), 0);
    assert_int_equal(tc_fields_set(fields, "score", 0, &padded, &arena), 0);
    assert_int_equal(encode(schema, fields, digits), 0);
    assert_string_equal(digits, "c601818080c007");
    assert_int_equal(tc_fields_clear(fields, "fee"), 0); /* The rest would take its place. */
    assert_int_equal(encode(schema, fields, digits), TC_EUSAGE);
    tc_layout_codec.free(schema);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_rlp),
        cmocka_unit_test(test_rlp_is_changed),
        cmocka_unit_test(test_messages_of_libraries),
        cmocka_unit_test(test_names_lead_to_values),
        cmocka_unit_test(test_what_is_skipped),
        cmocka_unit_test(test_missing_types),
        cmocka_unit_test(test_edges_of_libraries),
        cmocka_unit_test(test_doubts_are_named),
        cmocka_unit_test(test_reasons),
        cmocka_unit_test(test_obstacles),
        cmocka_unit_test(test_several_sources),
        cmocka_unit_test(test_depth),
        cmocka_unit_test(test_recursive_types),
        cmocka_unit_test(test_tags),
        cmocka_unit_test(test_packed),
        cmocka_unit_test(test_compact),
        cmocka_unit_test(test_longer_than_needed),
        cmocka_unit_test(test_changes),
        cmocka_unit_test(test_used),
        cmocka_unit_test(test_errors),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
