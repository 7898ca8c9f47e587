/* The layers of RLPx between two nodes that send the test vectors of EIP-8. */
#include "proxy/wire/keys/secp256k1.h"
#include "proxy/wire/link/identity.h"
#include "proxy/wire/schema/rlp.h"
#include "tests/lib/rlpx_pair.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define HEX(digits) rlpx_from_hex(digits, (uint8_t[RLPX_VECTOR_MAX]){0})

/* It offers eth/61 and mork/22, and has further items. */
static const char eip8_hello[] =
    "80f87137916b6e6574682f76302e39312f706c616e39cdc5836574683dc6846d6f726b1682270fb840fda1cff674c90c9a197539fe3d"
    "fb53086ace64f83ed7c6eabec741f7f381cc803e52ab2cd55d5569bce4347107a310dfd5f88a010cd2ffd1005ca406f1842877c88366"
    "6f6f836261720304";

static struct rlpx_pair pair;

static int set_up(void **state)
{
    rlpx_pair_init(&pair);
    return 0;
}

static int tear_down(void **state)
{
    rlpx_pair_free(&pair);
    return 0;
}

static void renew_pair(void)
{
    rlpx_pair_free(&pair);
    rlpx_pair_init(&pair);
}

static struct tc_slice slice_text(const char *text)
{
    return (struct tc_slice){(const uint8_t *)text, strlen(text)};
}

static void assert_same(struct tc_slice found, struct tc_slice expected)
{
    assert_int_equal(found.len, expected.len);
    assert_memory_equal(found.data, expected.data, found.len);
}

static void assert_received(unsigned side, struct tc_slice expected)
{
    struct tc_slice body;
    assert_int_equal(rlpx_pair_receive(&pair, side, &body), 1);
    assert_same(body, expected);
}

/* The frame reaches the other node without passing the engine. */
static void assert_bypasses(unsigned side, struct tc_slice body)
{
    assert_int_equal(rlpx_pair_send(&pair, side, body), 0);
    assert_int_equal(pair.io.frames[side].len, 0);
    assert_received(!side, body);
}

/* The engine gets the frame under this name, and forwards it unchanged. Returns its stream. */
static uint32_t assert_named(unsigned side, const char *body, const char *name, const char *payload)
{
    struct tc_piece piece;
    assert_int_equal(rlpx_pair_send(&pair, side, HEX(body)), 0);
    assert_int_equal(pair.io.wire[!side].len, 0);
    assert_int_equal(tc_piece_read(tc_bytes_slice(&pair.io.frames[side]), &piece), 0);
    assert_same(piece.name, slice_text(name));
    assert_same(piece.payload, HEX(payload));
    assert_int_equal(tc_link_transport.send(pair.middle, !side, tc_bytes_slice(&pair.io.frames[side])), 0);
    pair.io.frames[side].len = 0;
    assert_received(!side, HEX(body));
    return piece.stream;
}

/* A Hello with Kaia's list of ports, valid until the next call. `offers` is like "eth/68 snap/1". */
static struct tc_slice make_hello(unsigned version, const char *offers)
{
    static uint8_t memory[4][2048];
    struct tc_writer list = tc_writer_into(memory[0], 2048), fields = tc_writer_into(memory[1], 2048),
                     frame = tc_writer_into(memory[2], 2048);
    for (char *end; *offers; offers = end + (*end == ' ')) {
        struct tc_writer offer = tc_writer_into(memory[3], 2048);
        const size_t len = strcspn(offers, "/");
        tc_rlp_put(&offer, false, (struct tc_slice){(const uint8_t *)offers, len});
        tc_rlp_put_number(&offer, strtoul(offers + len + 1, &end, 10));
        tc_rlp_put(&list, true, tc_writer_bytes(&offer));
    }
    tc_rlp_put_number(&fields, version);
    tc_rlp_put(&fields, false, slice_text("client"));
    tc_rlp_put(&fields, true, tc_writer_bytes(&list));
    tc_rlp_put(&fields, true, HEX("827e43827e44"));
    tc_rlp_put(&fields, false, (struct tc_slice){(uint8_t[64]){1}, 64});
    tc_rlp_put_number(&frame, 0);
    tc_rlp_put(&frame, true, tc_writer_bytes(&fields));
    return tc_writer_bytes(&frame);
}

static void open_link(unsigned listener_version, const char *dialler_offers, const char *listener_offers)
{
    rlpx_pair_shake_hands(&pair, RLPX_EIP8);
    assert_bypasses(1, make_hello(listener_version, listener_offers));
    assert_false(tc_link_transport.open(pair.middle));
    assert_bypasses(0, make_hello(5, dialler_offers));
    assert_true(tc_link_transport.open(pair.middle));
}

static int send_built(const char *name, struct tc_slice payload)
{
    struct tc_bytes frame = {0};
    assert_int_equal(tc_piece_append(&(struct tc_piece){.name = slice_text(name), .payload = payload}, &frame), 0);
    const int rc = tc_link_transport.send(pair.middle, 1, tc_bytes_slice(&frame));
    tc_bytes_free(&frame);
    return rc;
}

static void assert_unread(unsigned side, struct tc_slice wire, const char *reason)
{
    assert_int_equal(rlpx_pair_feed(&pair, side, wire), 0);
    assert_true(pair.io.is_unread);
    assert_non_null(strstr(pair.io.unread_reason, reason));
    assert_same(tc_bytes_slice(&pair.io.wire[!side]), wire);
}

/* ---- cryptography ---- */

static void keccak_is_the_same_at_any_cut(void **state)
{
    uint8_t bytes[300], whole[32], cut[32];
    for (size_t i = 0; i < sizeof bytes; i++)
        bytes[i] = (uint8_t)i;
    tc_keccak_hash((struct tc_slice){bytes, sizeof bytes}, whole);
    for (size_t at = 0; at <= sizeof bytes; at++) {
        struct tc_keccak hash = {0};
        tc_keccak_add(&hash, (struct tc_slice){bytes, at});
        tc_keccak_read(&hash, cut);
        tc_keccak_add(&hash, (struct tc_slice){bytes + at, sizeof bytes - at});
        tc_keccak_read(&hash, cut);
        assert_memory_equal(cut, whole, 32);
    }
}

static void signatures_verify_in_each_form(void **state)
{
    const uint8_t secret[32] = {7}, digest[32] = {9}, zero[64] = {0};
    uint8_t point[64], found[64], signature[65], der[TC_SECP256K1_DER_MAX], compressed[33];
    assert_true(tc_secp256k1_make_point(secret, point) && tc_secp256k1_sign(secret, digest, signature));
    assert_true(tc_secp256k1_read_der((struct tc_slice){der, tc_secp256k1_write_der(signature, der)}, found));
    assert_true(tc_secp256k1_verify(point, digest, found));
    assert_false(tc_secp256k1_verify(point, zero, found));
    tc_secp256k1_compress_point(point, compressed);
    assert_true(tc_secp256k1_read_point((struct tc_slice){compressed, 33}, found));
    assert_memory_equal(found, point, 64);
    signature[64] = 4;
    assert_false(tc_secp256k1_recover(signature, digest, found));
    assert_false(tc_secp256k1_make_point(zero, found));
    assert_false(tc_secp256k1_agree(secret, zero, found));
}

static void secrets_are_those_of_eip8(void **state)
{
    struct tc_rlpx_packet packets[2] = {0};
    uint8_t digest[32];
    for (unsigned side = 0; side < 2; side++)
        assert_int_equal(tc_rlpx_open_packet(side, HEX(eip8_packets[side][RLPX_EIP8]), pair.identities[!side].secret,
                                             &packets[side]),
                         0);
    const struct tc_rlpx_secrets secrets =
        tc_rlpx_derive_secrets(packets, TC_RLPX_AUTH, HEX(eip8_session_secrets[1]).data);
    assert_memory_equal(secrets.aes, HEX("80e8632c05fed6fc2a13b0f8d31a3cf645366239170ea067065aba8e28bac487").data, 32);
    assert_memory_equal(secrets.mac, HEX("2ea74ec5dae199227dff1af715362700e989d889d7a493cb0639691efb8e5f98").data, 32);
    assert_int_equal(tc_rlpx_start_direction(&pair.in[1], &secrets, packets[1].nonce, HEX(eip8_packets[0][RLPX_EIP8])),
                     0);
    tc_keccak_add(&pair.in[1].mac, slice_text("foo"));
    tc_keccak_read(&pair.in[1].mac, digest);
    assert_memory_equal(digest, HEX("0c7ec6340062cc46f5e9f1e3cf86f8c8c403c5a0964f5df0ebd34a75ddc86db5").data, 32);
    tc_bytes_free(&packets[0].body);
    tc_bytes_free(&packets[1].body);
}

/* ---- the handshake ---- */

static void each_format_opens_whole_and_by_bytes(void **state)
{
    for (unsigned i = 0; i < 2 * RLPX_FORMATS; i++) {
        renew_pair();
        pair.read_len = i % 2 ? 1 : SIZE_MAX;
        pair.link.capabilities[pair.link.capability_count++] = (struct tc_link_capability){"eth", 61, 9};
        rlpx_pair_shake_hands(&pair, i / 2);
        assert_bypasses(0, HEX(eip8_hello));
        assert_bypasses(1, HEX(eip8_hello));
        assert_named(0, "180100c0", "eth/8", "c0");
        assert_named(1, "1900", "mork/0", "");
    }
}

static void preamble_is_forwarded_at_once(void **state)
{
    pair.link.preamble = 1;
    for (unsigned side = 0; side < 2; side++) {
        assert_int_equal(rlpx_pair_feed(&pair, !side, HEX("02")), 0);
        assert_same(tc_bytes_slice(&pair.io.wire[side]), HEX("02"));
        pair.io.wire[side].len = 0;
    }
    open_link(5, "istanbul/65", "istanbul/65");
    assert_named(0, "210100c0", "istanbul/17", "c0");
}

static void other_protocols_pass_unread(void **state)
{
    assert_unread(1, HEX("00"), "preamble");
    renew_pair();
    assert_unread(0, slice_text("GET"), "not an RLPx handshake");
}

static void wrong_keys_pass_unread(void **state)
{
    for (unsigned i = 0; i < 2 * RLPX_FORMATS; i++) {
        renew_pair();
        tc_identity_make(TC_IDENTITY_SECP256K1, (uint8_t[32]){5}, &pair.identities[i % 2]);
        assert_unread(0, HEX(eip8_packets[0][i / 2]), "key");
    }
}

/* ---- messages ---- */

static void eth_72_has_22_codes(void **state)
{
    open_link(4, "eth/71 eth/72 snap/1", "eth/71 eth/72 snap/1");
    assert_named(0, "25c0", "eth/21", "c0");
    assert_named(0, "26c0", "snap/0", "c0");
}

static void offsets_follow_the_highest_shared_versions(void **state)
{
    open_link(4, "snap/1 istanbul/100 eth/68 eth/69 eth/70 IBF/1 les/4",
              "IBF/1 eth/69 eth/68 istanbul/100 les/3 snap/1");
    assert_int_equal(assert_named(0, "13c0", "IBF/3", "c0"), 1);
    assert_int_equal(assert_named(0, "25c0", "eth/17", "c0"), 2);
    assert_int_equal(assert_named(1, "3bc0", "istanbul/21", "c0"), 3);
    assert_int_equal(assert_named(1, "820100c0", "snap/196", "c0"), 4);
}

static void stated_lengths_come_first(void **state)
{
    const struct tc_link_capability stated[] = {{"a", 0, 9}, {"a", 2, 3}, {"eth", 0, 2}};
    memcpy(pair.link.capabilities, stated, sizeof stated);
    pair.link.capability_count = 3;
    open_link(4, "a/2 eth/68 z/1", "a/2 eth/68 z/1");
    assert_named(0, "15", "z/0", "");
}

static void missing_length_is_named(void **state)
{
    rlpx_pair_shake_hands(&pair, RLPX_EIP8);
    assert_bypasses(0, HEX(eip8_hello));
    assert_true(rlpx_pair_send(&pair, 1, HEX(eip8_hello)) < 0);
    assert_non_null(strstr(pair.err.text, "eth/61"));
}

static void hello_has_limits(void **state)
{
    char offers[129 * 4 + 1] = "";
    for (size_t i = 0; i < 129; i++)
        memcpy(offers + 4 * i, "a/1 ", 5);
    open_link(5, offers + 4, "a234567890123456789012345678901/1");
    for (unsigned i = 0; i < 2; i++) {
        renew_pair();
        rlpx_pair_shake_hands(&pair, RLPX_EIP8);
        assert_true(rlpx_pair_send(&pair, 0, make_hello(5, i ? offers : "a2345678901234567890123456789012/1")) < 0);
    }
}

static void pings_bypass_the_engine(void **state)
{
    open_link(5, "a/1", "a/1");
    assert_bypasses(0, HEX("020100c0"));
    assert_bypasses(1, HEX("030100c0"));
}

static void disconnect_follows_the_last_message(void **state)
{
    open_link(5, "a/1", "a/1");
    const uint32_t stream = assert_named(0, "1000", "a/0", "");
    assert_int_equal(assert_named(0, "010204c104", "p2p/disconnect/too-many-peers", "0204c104"), stream);
    assert_named(1, "0180", "p2p/disconnect/requested", "80");
    assert_named(1, "010f", "p2p/disconnect/unknown", "0f");
    renew_pair();
    rlpx_pair_shake_hands(&pair, RLPX_EIP8);
    assert_bypasses(1, HEX("01c104"));
    assert_non_null(strstr(pair.io.note, "too-many-peers"));
}

static void built_messages_need_a_code_and_must_fit(void **state)
{
    static const char *const unknown[] = {"", "eth", "eth/", "eth/17", "eth/-1", "les/0", "z/99999999999999999999"};
    const struct tc_slice longest = {calloc(1, TC_RLPX_BODY_MAX), TC_RLPX_BODY_MAX};
    open_link(4, "eth/68 z/1", "eth/68 z/1");
    for (size_t i = 0; i < sizeof unknown / sizeof *unknown; i++)
        assert_int_equal(send_built(unknown[i], HEX("c0")), TC_EUNSUPPORTED);
    assert_int_equal(send_built("z/1", longest), TC_EMALFORMED);
    assert_int_equal(send_built("z/1", HEX("c0")), 0);
    assert_received(1, HEX("22c0"));
    free((void *)longest.data);
}

static void changed_payload_is_compressed_anew(void **state)
{
    open_link(5, "a/1", "a/1");
    assert_named(0, "100200aa00bb", "a/0", "aabb"); /* two literals, which the library would join */
    assert_int_equal(send_built("a/0", HEX("aacc")), 0);
    assert_received(1, HEX("100204aacc"));
}

static void malformed_messages_close_the_link(void **state)
{
    static const char *const bodies[] = {"", "c0", "84ffffffff00", "10", "100500c0", "108080800800"};
    for (size_t i = 0; i < sizeof bodies / sizeof *bodies; i++) {
        renew_pair();
        open_link(5, "a/1", "a/1");
        assert_int_equal(rlpx_pair_send(&pair, 0, HEX(bodies[i])), TC_EMALFORMED);
    }
    assert_non_null(strstr(pair.err.text, "16 MiB"));
}

static void each_part_of_a_frame_is_authenticated(void **state)
{
    for (size_t at = 15; at < 64; at += 16) {
        struct tc_bytes wire = {0};
        renew_pair();
        open_link(5, "a/1", "a/1");
        assert_int_equal(tc_rlpx_seal_frame(&pair.out[0], HEX("1000"), &wire), 0);
        wire.data[at] ^= 1;
        assert_int_equal(rlpx_pair_feed(&pair, 0, tc_bytes_slice(&wire)), TC_ESIGNATURE);
        assert_int_equal(pair.io.frames[0].len, 0);
        tc_bytes_free(&wire);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(keccak_is_the_same_at_any_cut, set_up, tear_down),
        cmocka_unit_test_setup_teardown(signatures_verify_in_each_form, set_up, tear_down),
        cmocka_unit_test_setup_teardown(secrets_are_those_of_eip8, set_up, tear_down),
        cmocka_unit_test_setup_teardown(each_format_opens_whole_and_by_bytes, set_up, tear_down),
        cmocka_unit_test_setup_teardown(preamble_is_forwarded_at_once, set_up, tear_down),
        cmocka_unit_test_setup_teardown(other_protocols_pass_unread, set_up, tear_down),
        cmocka_unit_test_setup_teardown(wrong_keys_pass_unread, set_up, tear_down),
        cmocka_unit_test_setup_teardown(eth_72_has_22_codes, set_up, tear_down),
        cmocka_unit_test_setup_teardown(offsets_follow_the_highest_shared_versions, set_up, tear_down),
        cmocka_unit_test_setup_teardown(stated_lengths_come_first, set_up, tear_down),
        cmocka_unit_test_setup_teardown(missing_length_is_named, set_up, tear_down),
        cmocka_unit_test_setup_teardown(hello_has_limits, set_up, tear_down),
        cmocka_unit_test_setup_teardown(pings_bypass_the_engine, set_up, tear_down),
        cmocka_unit_test_setup_teardown(disconnect_follows_the_last_message, set_up, tear_down),
        cmocka_unit_test_setup_teardown(built_messages_need_a_code_and_must_fit, set_up, tear_down),
        cmocka_unit_test_setup_teardown(changed_payload_is_compressed_anew, set_up, tear_down),
        cmocka_unit_test_setup_teardown(malformed_messages_close_the_link, set_up, tear_down),
        cmocka_unit_test_setup_teardown(each_part_of_a_frame_is_authenticated, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
