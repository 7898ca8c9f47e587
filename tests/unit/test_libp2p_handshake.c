/* libp2p before its streams: keys, Noise, and the negotiation of security and multiplexer. */
#include "proxy/base/bytes.h"
#include "proxy/wire/link/identity.h"
#include "tests/lib/libp2p_pair.h"

#include <setjmp.h>
#include <sodium.h>
#include <stdarg.h>

#include <cmocka.h>

#define TEXT   TC_LIBP2P_TEXT
#define HEADER "\023/multistream/1.0.0\n"
#define NOISE  "\007/noise\n"
#define TLS    "\013/tls/1.0.0\n"
#define YAMUX  "\015/yamux/1.0.0\n"
#define MPLEX  "\015/mplex/6.7.0\n"
#define NA     "\003na\n"

static struct libp2p_pair pair;

static int start_pair(void **state)
{
    libp2p_pair_init(&pair, 1);
    pair.is_per_byte = *state != NULL;
    return 0;
}

static int free_pair(void **state)
{
    (void)state;
    libp2p_pair_free(&pair);
    return 0;
}

/* The bytes are valid until the next call. */
static struct tc_slice read_hex(const char *hex)
{
    static uint8_t bytes[128];
    size_t len = 0;
    assert_int_equal(sodium_hex2bin(bytes, sizeof bytes, hex, strlen(hex), NULL, &len, NULL), 0);
    return (struct tc_slice){bytes, len};
}

static void take_expected(struct tc_bytes *found, struct tc_slice expected)
{
    assert_int_equal(found->len, expected.len);
    assert_true(tc_slices_equal(tc_bytes_slice(found), expected));
    found->len = 0;
}

/* The keys and the id are those of peer-ids/peer-ids.md in github.com/libp2p/specs. */
static void keys_match_the_specification(void **state)
{
    static const char *const secrets[] = {"7e0830617c4a7de83925dfb2694556b12936c477a0e1feb2e148ec9da60fee7d",
                                          "53DADF1D5A164D6B4ACDB15E24AA4C5B1D3461BDBD42ABEDB0A4404D56CED8FB"};
    static const char *const keys[] = {"080112201ed1e8fae2c4a144b8be8fd4b47bf3d3b34b871c3cacf6010f0e42d474fce27e",
                                       "08021221037777e994e452c21604f91de093ce415f5432f701dd8cd1a7a6fea0e630bfca99"};
    struct tc_identity own, shown;
    uint8_t key[TC_LIBP2P_KEY_MAX], room[TC_LIBP2P_SIGNATURE_MAX];
    char id[TC_IDENTITY_ID_SIZE];
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(
            tc_identity_make(i ? TC_IDENTITY_SECP256K1 : TC_IDENTITY_ED25519, read_hex(secrets[i]).data, &own), 0);
        assert_true(tc_slices_equal(tc_libp2p_write_key(&own, key), read_hex(keys[i])));
        assert_true(tc_libp2p_read_key(read_hex(keys[i]), &shown));
        const struct tc_slice signature = tc_libp2p_sign(&own, TEXT("vote"), room);
        assert_true(tc_libp2p_verify(&shown, TEXT("vote"), signature));
        assert_false(tc_libp2p_verify(&shown, TEXT("veto"), signature));
    }
    assert_true(tc_libp2p_read_key(read_hex("080112202ffa35a99d3a3cfbb17bb7c1dc5561b18a8dcca4df38dc613ea859c37eb1336b"),
                                   &shown));
    tc_noise_layer.write_id(&shown, id);
    assert_string_equal(id, "12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA");
}

/* Noise's specification has no vectors. This one is from vectors.txt of github.com/flynn/noise. */
static void noise_matches_the_vector(void **state)
{
    static const struct {
        unsigned sender;
        const char *payload, *message;
    } steps[] = {
        {0, "test_msg_0", "358072d6365880d1aeea329adf9121383851ed21a28e3b75e965d0d2cd166254746573745f6d73675f30"},
        {1, "test_msg_1",
         "64b101b1d0be5a8704bd078f9895001fc03e8e9f9522f188dd128d9846d484663414af878d3e46a2f58911a816d6e8346d4ea17a6f2a0"
         "bb4ef4ed56c133cff4572e7a2ba5123ac30618b3d205f5c2d17f50cbca216483ac56bcc78e33bf520303278db641e5e731b2e3a"},
        {0, "test_msg_2",
         "87f864c11ba449f46a0a4f4e2eacbb7b0457784f4fca1937f572c93603e9c4d9f27e318e43ba630594c4d08eeb3b36d97c7377a2f4f91"
         "44b2f0c8095ad92140505b2ab53eff244b14138"},
        {0, "yellowsubmarine", "a52ef02ba60e12696d1d6b9ef4245c88fca757b6134ad6e76b56e310a6adf6"},
        {1, "submarineyellow", "2445aa438ebd649281c636cc7269ca82f1d9023d72520943aeabf909cdf521"},
    };
    struct tc_noise_session ends[2];
    struct tc_bytes out = {0};
    uint8_t counting[128];
    (void)state;
    for (size_t i = 0; i < sizeof counting; i++)
        counting[i] = (uint8_t)i;
    tc_noise_init(&ends[0], true, counting + 0x20, counting);
    tc_noise_init(&ends[1], false, counting + 0x41, counting + 1);
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        const struct tc_slice payload = tc_libp2p_wrap_text(steps[i].payload), message = read_hex(steps[i].message);
        assert_int_equal(tc_noise_write(&ends[steps[i].sender], payload, &out), 0);
        take_expected(&out, message);
        assert_int_equal(tc_noise_read(&ends[!steps[i].sender], message, &out), 0);
        take_expected(&out, payload);
    }
    assert_int_equal(tc_noise_read(&ends[0], read_hex(steps[4].message), &out), TC_EMALFORMED);
    tc_bytes_free(&out);
}

static void send_wire(unsigned side, const char *text)
{
    assert_int_equal(libp2p_pair_send_wire(&pair, side, tc_libp2p_wrap_text(text)), 0);
}

static void send_plain(unsigned side, struct tc_slice bytes)
{
    assert_int_equal(libp2p_pair_send_plain(&pair, side, bytes), 0);
    libp2p_pair_receive(&pair);
}

static void a_dialler_is_steered_to_noise(void **state)
{
    (void)state;
    send_wire(0, HEADER "\035/libp2p/simultaneous-connect\n" TLS);
    send_wire(1, HEADER NOISE);
    send_wire(0, NOISE);
    take_expected(&pair.io.wire[0], TEXT(HEADER NA NA NOISE));
    take_expected(&pair.io.wire[1], TEXT(HEADER NOISE));
    assert_false(pair.io.is_unread);
    assert_int_equal(tc_link_transport.end(pair.transport, 0, &pair.io, &pair.err), 0);
}

static void a_dialler_need_not_wait_for_the_answer(void **state)
{
    (void)state;
    send_wire(0, HEADER NOISE);
    assert_int_equal(libp2p_pair_send_plain(&pair, 0, TEXT("")), 0);
    take_expected(&pair.io.wire[1], TEXT(HEADER NOISE));
    send_wire(1, HEADER NOISE);
    assert_int_equal(pair.io.wire[1].len, 2 + TC_NOISE_KEY_SIZE);
}

static void a_listener_without_noise_is_named_and_unread(void **state)
{
    (void)state;
    send_wire(0, HEADER TLS "hello");
    send_wire(1, HEADER NA);
    send_wire(1, TLS);
    take_expected(&pair.io.wire[0], TEXT(HEADER TLS));
    take_expected(&pair.io.wire[1], TEXT(HEADER NOISE TLS "hello"));
    assert_true(pair.io.is_unread);
    assert_non_null(strstr(pair.io.unread_reason, "security protocol /tls/1.0.0"));
}

static void a_dialler_without_noise_is_named(void **state)
{
    (void)state;
    send_wire(0, HEADER TLS);
    send_wire(1, HEADER NOISE);
    assert_int_equal(tc_link_transport.end(pair.transport, 0, &pair.io, &pair.err), TC_EINTERRUPTED);
    assert_non_null(strstr(pair.err.text, "/tls/1.0.0"));
}

static void other_bytes_pass_unread(void **state)
{
    (void)state;
    send_wire(0, "\023B");
    take_expected(&pair.io.wire[1], TEXT("\023B"));
    assert_true(pair.io.is_unread);
}

static void a_wrong_key_is_named(void **state)
{
    (void)state;
    assert_int_equal(tc_identity_make(TC_IDENTITY_ED25519, (const uint8_t[32]){9}, &pair.identities[1]), 0);
    pair.identities[0] = pair.identities[1];
    assert_int_equal(libp2p_pair_shake_hands(&pair, TEXT("")), TC_EKEY);
    assert_memory_equal(pair.io.found_id, "12D3KooW", 8);
}

static void a_wrong_signature_is_refused(void **state)
{
    (void)state;
    assert_int_equal(libp2p_pair_shake_hands(&pair, TEXT("\022\001x")), TC_ESIGNATURE);
}

/* Makes the handshake, and asserts whether both nodes get the extensions. */
static void offer_multiplexers(struct tc_slice extensions, bool is_forwarded)
{
    assert_int_equal(libp2p_pair_shake_hands(&pair, extensions), 0);
    for (unsigned side = 0; side < 2; side++) {
        struct tc_slice rest = tc_bytes_slice(&pair.plain[side]);
        struct tc_libp2p_field key, signature;
        assert_true(tc_libp2p_take_field(&rest, &key) && tc_libp2p_take_field(&rest, &signature));
        assert_true(tc_slices_equal(rest, is_forwarded ? extensions : TEXT("")));
        pair.plain[side].len = 0;
    }
}

static void yamux_may_be_chosen_in_the_handshake(void **state)
{
    const struct tc_slice ping = TEXT("\0\2\0\1\0\0\0\0\0\0\0\7");
    (void)state;
    offer_multiplexers(TEXT("\042\016\022\014/yamux/1.0.0"), true);
    send_plain(1, ping);
    take_expected(&pair.plain[0], ping);
    assert_true(tc_link_transport.open(pair.transport));
}

static void nodes_are_steered_to_yamux(void **state)
{
    (void)state;
    offer_multiplexers(TEXT("\042\034\022\014/mplex/6.7.0\022\014/yamux/1.0.0"), false);
    send_plain(0, TEXT(HEADER MPLEX));
    send_plain(1, TEXT(HEADER YAMUX "\0\2\0\1\0\0\0\0\0\0\0\7"));
    take_expected(&pair.plain[0], TEXT(HEADER NA));
    send_plain(0, TEXT(YAMUX));
    take_expected(&pair.plain[0], TEXT(YAMUX "\0\2\0\1\0\0\0\0\0\0\0\7"));
    take_expected(&pair.plain[1], TEXT(HEADER YAMUX));
}

static void a_listener_without_yamux_is_named_and_unread(void **state)
{
    (void)state;
    offer_multiplexers(TEXT("\042\016\022\014/mplex/6.7.0"), false);
    send_plain(0, TEXT(HEADER MPLEX));
    send_plain(1, TEXT(HEADER NA));
    send_plain(1, TEXT(MPLEX));
    take_expected(&pair.plain[0], TEXT(HEADER MPLEX));
    take_expected(&pair.plain[1], TEXT(HEADER YAMUX MPLEX));
    assert_non_null(strstr(pair.io.unread_reason, "multiplexer /mplex/6.7.0"));
}

#define WHOLE_AND_PER_BYTE(test)                                                                                       \
    cmocka_unit_test_setup_teardown(test, start_pair, free_pair),                                                      \
        cmocka_unit_test_prestate_setup_teardown(test, start_pair, free_pair, &pair)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(keys_match_the_specification),
        cmocka_unit_test(noise_matches_the_vector),
        WHOLE_AND_PER_BYTE(a_dialler_is_steered_to_noise),
        WHOLE_AND_PER_BYTE(a_dialler_need_not_wait_for_the_answer),
        WHOLE_AND_PER_BYTE(a_listener_without_noise_is_named_and_unread),
        WHOLE_AND_PER_BYTE(a_dialler_without_noise_is_named),
        WHOLE_AND_PER_BYTE(other_bytes_pass_unread),
        WHOLE_AND_PER_BYTE(a_wrong_key_is_named),
        WHOLE_AND_PER_BYTE(a_wrong_signature_is_refused),
        WHOLE_AND_PER_BYTE(yamux_may_be_chosen_in_the_handshake),
        WHOLE_AND_PER_BYTE(nodes_are_steered_to_yamux),
        WHOLE_AND_PER_BYTE(a_listener_without_yamux_is_named_and_unread),
    };
    return sodium_init() < 0 || cmocka_run_group_tests(tests, NULL, NULL);
}
