/* Protocol files whose link is a stack: their words, the rows of names, and the files of identities. */
#include "described_fixture.h"

#include "proxy/wire/link/identity.h"
#include "proxy/wire/link/link.h"
#include "proxy/wire/link/piece.h"

#define TYPES "syntax = 'proto3'; message Vote { uint64 view = 1; } message Block { bytes data = 1; uint64 view = 2; }"
#define SEED  "9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60" /* RFC 8032, test 1 */
#define POINT "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a"

static struct tc_message decode_named(const struct tc_protocol *p, const char *name, uint8_t flags, const char *payload)
{
    const struct tc_piece piece = {7, flags, slice_of(name), slice_of("envelope"), read_hex(payload)};
    uint8_t *frame = tc_arena_alloc(&arena, tc_piece_size(&piece));
    assert_non_null(frame);
    tc_piece_write(&piece, frame);
    return decode_from(p, (struct tc_slice){frame, tc_piece_size(&piece)}, 1);
}

static void test_rows_by_name(void **state)
{
    static const struct {
        const char *name, *payload;
        uint8_t flags;
        enum tc_kind kind;
        uint64_t view;
    } cases[] = {
        {"ibft/1", "0805", TC_PIECE_MESSAGE, TC_KIND_VOTE, 5},
        {"ibft/2", "0806", TC_PIECE_MESSAGE, TC_KIND_VOTE, 6},
        {"blocks/9", "1003", TC_PIECE_MESSAGE, TC_KIND_PROPOSE, 3},
        {"blocks/old", "ff", TC_PIECE_MESSAGE, TC_KIND_SYNC, 0},
        {"ibft/12", "ff", TC_PIECE_MESSAGE, TC_KIND_SYNC, 0},
        {"ibft/a/tx", "ff", 0, TC_KIND_REQUEST, 0},
        {"blocks/9", "1003", 0, TC_KIND_OTHER, 0},
        {"ibft", "ff", TC_PIECE_MESSAGE, TC_KIND_OTHER, 0},
    };
    const struct tc_protocol *p = describe(
        "return protocol 'named' { schema = proto { 'types.proto' },"
        " link = rlpx { types = { ['ibft/1'] = 'Vote', ['ibft/2'] = 'Vote', ['blocks/*'] = 'Block' } },"
        " says = { ['ibft/1'] = vote('prepare', { view = 'view' }), ['ibft/2'] = vote('commit', { view = 'view' }),"
        "  Block = propose { view = 'view' }, ['ibft/*'] = sync {}, ['ibft/*/tx'] = request {},"
        "  ['blocks/old'] = sync {} } }",
        TYPES);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const struct tc_message m = decode_named(p, cases[i].name, cases[i].flags, cases[i].payload);
        assert_int_equal(m.statements[0].kind, cases[i].kind);
        assert_int_equal(m.statements[0].view, cases[i].view);
        assert_same_bytes(p->path(p, m.frame), slice_of(cases[i].name));
        assert_encodes(p, &m);
    }
    struct tc_message built, relabelled;
    const struct tc_message prepare = decode_named(p, "ibft/1", TC_PIECE_MESSAGE, "0805");
    assert_int_equal(p->build(p, "ibft/2", &arena, &built), 0);
    assert_int_equal(built.statements[0].phase, TC_PHASE_COMMIT);
    assert_int_equal(p->stream(built.frame), 0);
    assert_int_equal(p->relabel(p, &prepare, built.statements[0].type, &arena, &relabelled), 0);
    assert_same_bytes(relabelled.frame, decode_named(p, "ibft/2", TC_PIECE_MESSAGE, "0805").frame);
    assert_int_equal(p->build(p, "Block", &arena, &built), TC_EUNSUPPORTED);
}

static void test_unread_names(void **state)
{
    struct tc_unread unread = {0};
    const struct tc_protocol *p = describe("return protocol 'bare' { link = libp2p {} }", NULL);
    const struct tc_message topic = decode_named(p, "votes", TC_PIECE_MESSAGE, SEED POINT);
    const struct tc_message ihave = decode_named(p, "gossipsub/ihave", 0, SEED POINT);
    assert_true(p->gossips);
    assert_true(p->find_unread(p, &topic, &unread));
    assert_string_equal(unread.type, "votes");
    assert_false(p->find_unread(p, &ihave, &unread));
}

static void test_stacks(void **state)
{
    static const struct {
        const char *text;
        bool is_right;
    } cases[] = {
        {"stack { 'noise', 'zstd' }, frame = varint {}", true},
        {"stack { 'secret-connection', 'mconnection' }, frame = length {}", true},
        {"stack { 'tls', 'grpc' }", true},
        {"stack { 'rlpx', 'devp2p', 'lz4', capabilities = { ['eth/68'] = 17 } }", true},
        {"stack {}", false},
        {"stack { 1 }", false},
        {"stack { 'quic' }", false},
        {"stack { 'noise', 'tls' }", false},
        {"stack { 'noise', 'devp2p' }", false},
        {"stack { 'noise', 'gossipsub' }", false},
        {"stack { 'snappy', 'noise' }", false},
        {"stack { 'multistream' }", false},
        {"rlpx { 'noise' }", false},
        {"rlpx {}, frame = varint {}", false},
        {"rlpx { capabilities = { 'eth' } }", false},
        {"rlpx { capabilities = { ['eth/x'] = 1 } }", false},
        {"libp2p { preamble = 1 }", false},
        {"libp2p { typs = {} }", false},
        {"libp2p { types = { a = 'Vote' } }", false},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char text[256];
        const struct tc_protocol *p;
        struct tc_error err = {0};
        snprintf(text, sizeof text, "return protocol 'stack%zu' { link = %s }", i, cases[i].text);
        if (read_protocol(text, NULL, &p, &err) != (cases[i].is_right ? 0 : TC_EUSAGE))
            fail_msg("%s: %s", text, err.text);
    }
}

static void test_identity_files(void **state)
{
    const unsigned ed25519 = 1u << TC_IDENTITY_ED25519, secp256k1 = 1u << TC_IDENTITY_SECP256K1;
    const struct tc_slice texts[] = {
        slice_of("\xef\xbb\xbf"
                 "08011240" SEED POINT "\r\n"),
        read_hex("08011240" SEED POINT),
        read_hex("08011260" SEED POINT POINT),
        slice_of("CAESQJ1hsZ3v/VpguoRK9JLsLMREScVpezJpGXA7rAMcrn9g11qYAYKxCrfVS/7TyWQHOg7hcvPapiMlrwIaaPcHURo="),
    };
    struct tc_identity read;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        assert_int_equal(tc_identity_read(texts[i], NULL, ed25519 | secp256k1, &read, NULL), 0);
        assert_same_bytes((struct tc_slice){read.public_key, read.public_len}, read_hex(POINT));
        assert_int_equal(tc_identity_read(texts[i], NULL, secp256k1, &read, NULL), TC_EUSAGE);
    }
    assert_int_equal(tc_identity_read(read_hex("08021220" SEED), NULL, ed25519 | secp256k1, &read, NULL), 0);
    assert_int_equal(read.kind, TC_IDENTITY_SECP256K1);
    assert_int_equal(tc_identity_read(read_hex("08011220" POINT), NULL, ed25519, &read, NULL), TC_EUSAGE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_rows_by_name),
        cmocka_unit_test(test_unread_names),
        cmocka_unit_test(test_stacks),
        cmocka_unit_test(test_identity_files),
    };
    return cmocka_run_group_tests(tests, open_folder, close_folder);
}
