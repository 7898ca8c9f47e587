/* Files that extend cometbft: signed bytes, names of settings, changed frames and mistakes. The recording of Celestia
 * tests compact blocks. */
#include "described_fixture.h"
#include "proxy/base/random.h"
#include "proxy/nodes/cometbft/settings.h"
#include "proxy/protocol/auditor.h"
#include "proxy/wire/cometbft/protocol.h"
#include "proxy/wire/link/mconnection.h"

static const char types[] = "syntax = 'proto3';\n"
                            "message Vote { int32 type = 1; int64 height = 2; int32 round = 3; bytes signature = 8; }\n"
                            "message Relayed { Vote vote = 1; bytes seal = 2; int32 hops = 3; }\n"
                            "message Ping { int64 height = 1; }\n"
                            "message Message { oneof sum { Relayed relayed = 1; Ping ping = 2; Ping pong = 3; } }\n";

static int extend(const char *entries, const struct tc_protocol **p, struct tc_error *err)
{
    static unsigned count;
    char text[1000];
    snprintf(text, sizeof text,
             "return protocol 'fork%u' { extends = 'cometbft', schema = proto 'types.proto',\n"
             "  channels = { [0x50] = 'Message' }, %s }",
             ++count, entries);
    return read_protocol(text, types, p, err);
}

static const struct tc_protocol *make_fork(void)
{
    const struct tc_protocol *p;
    struct tc_error err = {0};
    if (extend("messages = { ping = {}, relayed = { is = 'vote', at = 'vote', into = 'seal',\n"
               "  over = function(m, c) return c.id .. m.hops .. m.vote.signature end } },\n"
               "signs = function(m, c) return 'fork' .. c.bytes end,\n"
               "config = { ['consensus.timeout_commit'] = 'consensus.pause' }",
               &p, &err) != 0)
        fail_msg("%s", err.text);
    return p;
}

static struct tc_slice make_frame(const char *hex)
{
    const struct tc_slice body = read_hex(hex);
    uint8_t *frame = tc_arena_alloc(&arena, TC_CHANNEL_FRAME_HEAD + body.len);
    memcpy(frame, (uint8_t[]){0, 0, 0, (uint8_t)(body.len + 1), 0x50}, TC_CHANNEL_FRAME_HEAD);
    memcpy(frame + TC_CHANNEL_FRAME_HEAD, body.data, body.len);
    return (struct tc_slice){frame, TC_CHANNEL_FRAME_HEAD + body.len};
}

/* A prevote for nil at height 7, without signatures, after 5 hops. */
#define RELAYED "0a0e0a0a08011007220212002a001805"

static void a_vote_of_the_fork_is_signed_twice(void **state)
{
    const struct tc_protocol *p = make_fork();
    const struct tc_message m = decode_from(p, make_frame(RELAYED), 1);
    assert_string_equal(m.type, "prevote");
    assert_int_equal(m.statements[0].sequence, 7);
    assert_encodes(p, &m);

    struct tc_message out;
    assert_int_equal(p->sign(p, &env, &m, 2, &arena, &out), 0);
    assert_int_equal(out.statements[0].signer, 2);
    assert_int_equal(p->verify(p, &env, &out.statements[0]), 0);

    struct tc_statement plain = out.statements[0];
    plain.parts = NULL;
    assert_int_equal(p->verify(p, &env, &plain), 0);
    assert_int_equal(tc_cometbft.verify(&tc_cometbft, &env, &plain), TC_ESIGNATURE);

    /* Only the fork's own signature covers the hops. */
    uint8_t *changed = memcpy(tc_arena_alloc(&arena, out.frame.len), out.frame.data, out.frame.len);
    uint8_t *hops = memmem(changed, out.frame.len, "\x18\x05", 2);
    assert_non_null(hops);
    hops[1]++;
    const struct tc_message other = decode_from(p, (struct tc_slice){changed, out.frame.len}, 2);
    assert_int_equal(p->verify(p, &env, &other.statements[0]), TC_ESIGNATURE);
}

static void a_vote_may_stand_in_bytes(void **state)
{
    const struct tc_protocol *p;
    struct tc_message out;
    assert_int_equal(extend("messages = { relayed = { is = 'vote', at = 'seal' } }", &p, &(struct tc_error){0}), 0);
    const struct tc_message m = decode_from(p, make_frame("0a0e120a08011007220212002a001805"), 1);
    assert_int_equal(m.statements[0].sequence, 7);
    assert_encodes(p, &m);
    assert_int_equal(p->sign(p, &env, &m, 2, &arena, &out), 0);
    assert_int_equal(p->verify(p, &env, decode_from(p, out.frame, 2).statements), 0);
}

static void a_message_without_an_entry_names_its_channel(void **state)
{
    const struct tc_protocol *p = make_fork();
    const struct tc_message ping = decode_from(p, make_frame("12020809"), 1);
    assert_string_equal(ping.type, "ping");
    assert_int_equal(ping.statements[0].sequence, 9);
    struct tc_unread unread;
    assert_false(tc_protocol_find_unread(p, &ping, &unread));

    struct tc_message pong = {.frame = make_frame("1a020809")};
    (void)tc_protocol_decode(p, &env, pong.frame, &arena, &pong);
    assert_true(tc_protocol_find_unread(p, &pong, &unread));
    assert_non_null(strstr(unread.channel, "0x50"));
}

static void settings_have_the_forks_names(void **state)
{
    const struct tc_cometbft_start start = {.names = make_fork()->setting_names};
    struct tc_cometbft_places places;
    struct tc_settings settings;
    const struct tc_slice text = slice_of("[consensus]\npause = \"7s\"\ntimeout-propose = \"4s\"\n");
    assert_int_equal(tc_cometbft_config_parse(text, &start, &settings, &places, &(struct tc_error){0}), 0);
    assert_int_equal(settings.decision_wait_ns, 7000000000);
    assert_int_equal(settings.round_ns, 6000000000);
}

static void mistakes_are_named(void **state)
{
    static const char *const rows[][2] = {
        {"messages = { relayed = {} }", "holds a proposal or a vote in its field `vote`"},
        {"messages = { relayed = { is = 'transactions' } }", "holds a proposal or a vote"},
        {"messages = { relayed = { is = 'vote', at = 'vote', fields = {} } }", "either `at` or `fields`"},
        {"messages = { relayd = {} }", "the name of a message"},
        {"messages = { relayed = { is = 'ballot' } }", "found \"ballot\""},
        {"messages = { relayed = { is = 'vote', at = 'ballot' } }", "no field `ballot`"},
        {"messages = { relayed = { is = 'vote', at = 'hops' } }", "of the same type"},
        {"messages = { relayed = { is = 'vote', at = 'vote', into = 'seal' } }", "together with `into`"},
        {"messages = { ping = { asks = function() end } }", "`channel`"},
        {"second = function() end", "type Block"},
        {"says = {}", "says"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const struct tc_protocol *p;
        struct tc_error err = {0};
        assert_int_not_equal(extend(rows[i][0], &p, &err), 0);
        if (!strstr(err.text, rows[i][1]))
            fail_msg("%s", err.text);
    }
}

/* For the sanitizers. What decodes can be written again. */
static void changed_frames_are_harmless(void **state)
{
    const struct tc_protocol *p = make_fork();
    for (uint64_t seed = 0; seed < 5000; seed++) {
        tc_arena_reset(&arena);
        const struct tc_slice genuine = make_frame(RELAYED);
        uint8_t *bytes = memcpy(tc_arena_alloc(&arena, genuine.len), genuine.data, genuine.len);
        struct tc_message m = {.frame = {bytes, genuine.len}, .from = 1}, out;
        uint8_t *body = bytes + TC_CHANNEL_FRAME_HEAD;
        for (uint64_t i = 0; i <= seed % 3; i++) {
            const uint64_t random = tc_random_mix(seed, i);
            body[random % (m.frame.len - TC_CHANNEL_FRAME_HEAD)] = (uint8_t)(random >> 32);
        }
        if (tc_protocol_decode(p, &env, m.frame, &arena, &m) != 0 || !m.decoded)
            continue;
        assert_int_equal(p->encode(p, &m, &arena, &out.frame), 0);
        if (m.statement_count > 0 && m.statements[0].kind == TC_KIND_VOTE)
            assert_int_not_equal(p->verify(p, &env, &m.statements[0]), 0);
    }
}

static int open_with_keys(void **state)
{
    uint8_t seed[TC_SECRET_SEED_SIZE];
    env.keys = tc_keyring_new(TC_SCHEME_ED25519);
    for (uint32_t node = 0; node < 4; node++) {
        tc_keyring_derive_seed(77, node, seed);
        assert_int_equal(tc_keyring_add_secret(env.keys, node, seed), 0);
    }
    return open_folder(state);
}

static int close_with_keys(void **state)
{
    tc_keyring_free(env.keys);
    return close_folder(state);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_vote_of_the_fork_is_signed_twice),
        cmocka_unit_test(a_vote_may_stand_in_bytes),
        cmocka_unit_test(a_message_without_an_entry_names_its_channel),
        cmocka_unit_test(settings_have_the_forks_names),
        cmocka_unit_test(mistakes_are_named),
        cmocka_unit_test(changed_frames_are_harmless),
    };
    return cmocka_run_group_tests(tests, open_with_keys, close_with_keys);
}
