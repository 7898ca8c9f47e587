/* The settings in config.toml that a run reads, as programs and editors write them. */
#include "proxy/base/bytes.h"
#include "proxy/nodes/cometbft/numbers.h"
#include "proxy/nodes/cometbft/settings.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define MS UINT64_C(1000000)

/* Parses a copy that ends where the text ends, so that a sanitizer reports a read past it. */
static int parse(const char *text, struct tc_settings *settings, struct tc_error *err)
{
    const size_t len = strlen(text);
    uint8_t *copy = malloc(len ? len : 1);
    assert_non_null(copy);
    memcpy(copy, text, len);
    const int rc = tc_cometbft_settings.parse((struct tc_slice){copy, len}, settings, err);
    free(copy);
    return rc;
}

static struct tc_settings parsed(const char *text)
{
    struct tc_error err = {0};
    struct tc_settings settings = {0};
    assert_int_equal(parse(text, &settings, &err), 0);
    return settings;
}

static void missing_settings_have_defaults(void **state)
{
    const struct tc_settings empty = parsed("");
    assert_int_equal(empty.round_ns, 5000 * MS);
    assert_int_equal(empty.round_delta_ns, 1500 * MS);
    assert_int_equal(empty.decision_wait_ns, 1000 * MS);
    assert_true(empty.finds_peers && !empty.waits_for_work);
    assert_int_equal(empty.packet_bytes_max, 1024);
    assert_int_equal(empty.peer_port, 26656);
    assert_int_equal(empty.rpc_port, 26657);
}

static void each_key_is_read(void **state)
{
    const struct tc_settings s = parsed("[p2p]\nmax_packet_msg_payload_size = 10240\npex = false\n[consensus]\n"
                                        "timeout_propose = \"10s\"\ntimeout_propose_delta = \"1ms\"\n"
                                        "timeout_prevote = \"2s\"\ntimeout_prevote_delta = \"2ms\"\n"
                                        "timeout_precommit = \"3s\"\ntimeout_precommit_delta = \"4ms\"\n"
                                        "timeout_commit = \"5s\"\ncreate_empty_blocks = false\n");
    assert_int_equal(s.round_ns, 15000 * MS);
    assert_int_equal(s.round_delta_ns, 7 * MS);
    assert_int_equal(s.decision_wait_ns, 5000 * MS);
    assert_true(s.waits_for_work);
    assert_false(s.finds_peers);
    assert_int_equal(s.packet_bytes_max, 10240);
}

static void ports_are_those_of_the_listeners(void **state)
{
    const struct tc_settings s =
        parsed("[rpc]\nladdr = \"tcp://127.0.0.1:26701\"\n[p2p]\nladdr = \"tcp://[::]:26601\"\n"
               "[grpc]\nladdr = \"tcp://127.0.0.1:1\"\n");
    assert_int_equal(s.peer_port, 26601);
    assert_int_equal(s.rpc_port, 26701);
    assert_int_equal(parsed("[rpc]\nladdr = \"unix:///run/node.sock\"\n").rpc_port, 0);
    assert_int_equal(parsed("[rpc]\nladdr = \"\"\n").rpc_port, 0);
    assert_int_equal(parsed("[rpc]\nladdr = \"tcp://a:99999\"\n").rpc_port, 0);
}

/* With an interval, an empty block follows after it, so the cluster is never idle for longer. */
static void an_interval_of_empty_blocks_limits_idle_time(void **state)
{
    static const char *const switches[] = {"true", "false"};
    for (int i = 0; i < 2; i++) {
        char text[128];
        snprintf(text, sizeof text, "[consensus]\ncreate_empty_blocks = %s\ncreate_empty_blocks_interval = \"30s\"\n",
                 switches[i]);
        const struct tc_settings s = parsed(text);
        assert_false(s.waits_for_work);
        assert_int_equal(s.decision_wait_ns, 31000 * MS);
    }
}

static void files_saved_by_editors_and_tools_are_read(void **state)
{
    static const char *const texts[] = {
        "[consensus]\ntimeout_commit=\"7s\"",
        "[consensus]\n  timeout_commit  =  '7s'   # seven, not \"9s\"\n",
        "\xef\xbb\xbf[consensus]\r\ntimeout_commit = \"7s\"\r\n",
        "[ consensus ] # here\n\ttimeout_commit\t=\t\"7s\"\n",
        "consensus.timeout_commit = \"7s\"\n",
        "[consensus]\n\"timeout_commit\" = \"7s\"\n",
        "[consensus]\ntimeout-commit = \"7s\"\n",
        "[consensus]\ntimeout_commit = 7000000000\n",
        "[consensus]\ntimeout_commit = \"7s\"\n[other]\ntimeout_commit = \"9s\"\n",
        "[consensus]\ntimeout_commit = \"7s\"\n[[p2p.libp2p.scaler.overrides]]\ntimeout_commit = \"9s\"\n",
        "x = \"\"\"\n[other]\n\"\"\"\n[consensus]\ntimeout_commit = \"7s\"\n",
        "[consensus]\ny = '''\ntimeout_commit = \"9s\"\n'''\ntimeout_commit = \"7s\"\n",
        "[rpc]\norigins = [\n  \"a\", # [x]\n]\n[consensus]\n#timeout_commit = \"9s\"\ntimeout_commit = \"7s\"\n",
        "[consensus]\ntimeout_commit = 7_000_000_000\n",
        "[consensus]\ntimeout_commit = 7000000000# seven\n",
        "[consensus]\ntimeout_commit = 0x1A13B8600\n",
        "[consensus]\ntimeout_commit = \"\"\"\n7s\"\"\"\n",
        "consensus = { x = { timeout_commit = \"9s\" }, y = \"}\", timeout_commit = '7s' }\n",
        "[consensus]\nx = [\n[1, 2],\n[\"]\"], { timeout_commit = \"9s\" },\n]\ntimeout_commit = \"7s\"\n",
        "[consensus]\n\"a=b\" = \"\"\"\"\\\"\"\"\"\"\"\ntimeout_commit = \"7s\"\n",
        "moniker = \"a # b\"\n[consensus]\ntimeout_commit = \"7s\"\n",
    };
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        if (parsed(texts[i]).decision_wait_ns != 7000 * MS)
            fail_msg("%s", texts[i]);
}

static void a_list_of_peers_may_have_several_lines(void **state)
{
    static const char text[] =
        "[p2p]\npersistent_peers = \"\"\"\na@h:1,\\\n    b@\\\r\n  h:2\"\"\"\nseeds = '''c@h:3'''\n";
    static struct tc_cometbft_places places;
    struct tc_settings settings;
    const struct tc_slice whole = {(const uint8_t *)text, sizeof text - 1};
    assert_int_equal(tc_cometbft_config_parse(whole, NULL, &settings, &places, NULL), 0);
    assert_int_equal(places.persistent_peers.len, 11);
    assert_memory_equal(places.persistent_peers.data, "a@h:1,b@h:2", 11);
    assert_int_equal(places.seeds.len, 5);
    const struct tc_slice escaped = tc_slice_of("[p2p]\nseeds = \"c\\u0040h:3\"\n");
    assert_int_equal(tc_cometbft_config_parse(escaped, NULL, &settings, &places, NULL), 0);
    assert_true(tc_slice_is(places.seeds, "c@h:3"));
    const struct tc_slice joined = tc_slice_of("[p2p]\nseeds = \"\"\"\\\t \r\n  c@h:3\"\"\"\n");
    assert_int_equal(tc_cometbft_config_parse(joined, NULL, &settings, &places, NULL), 0);
    assert_true(tc_slice_is(places.seeds, "c@h:3"));
    assert_int_equal(parse("[p2p]\nseeds = [\"c@h:3\"]\n", &settings, NULL), TC_EUSAGE);
}

static void files_and_peers_have_settings(void **state)
{
    char text[400];
    struct tc_settings s = parsed("");
    assert_true(!s.is_seed && s.refuses_duplicate_ip && s.has_strict_book && s.outbound_max == 10);
    assert_string_equal(s.files.link_key, "config/node_key.json");
    s = parsed("priv_validator_state_file = '/state'\ngenesis_file = ''\n[p2p]\nseed_mode = true\nallow_duplicate_ip = "
               "true\naddr_book_strict = false\nmax_num_outbound_peers = 0\naddr_book_file = 'book'\n");
    assert_true(s.is_seed && !s.refuses_duplicate_ip && !s.has_strict_book && s.outbound_max == 0);
    assert_string_equal(s.files.signing_state, "/state");
    assert_string_equal(s.files.genesis, "config/genesis.json");
    assert_string_equal(s.files.address_book, "book");
    snprintf(text, sizeof text, "node_key_file = '%0256d'", 0);
    assert_int_equal(parse(text, &s, NULL), TC_EUSAGE);
}

/* One setting for both kinds of votes. */
static void version_two_has_other_names(void **state)
{
    const struct tc_settings s =
        parsed("[consensus]\ntimeout_propose = \"1s\"\ntimeout_vote = \"2s\"\ntimeout_vote_delta = \"1s\"\n");
    assert_int_equal(s.round_ns, 5000 * MS);
    assert_int_equal(s.round_delta_ns, 2500 * MS);
}

static void durations_have_the_syntax_of_go(void **state)
{
    static const struct {
        const char *text;
        uint64_t ns;
    } good[] = {{"1m30s", 90000 * MS},
                {"300ms", 300 * MS},
                {"1.5h", 5400000 * MS},
                {"0", 0},
                {"0s", 0},
                {".5s", 500 * MS},
                {"1h0m0s", 3600000 * MS},
                {"250us", 250000},
                {"250\xc2\xb5s", 250000},
                {"+2s", 2000 * MS},
                {"99999999999999999999h", 86400000 * MS},
                {"2562047h", 86400000 * MS},
                {"20h20h", 86400000 * MS}};
    static const char *const bad[] = {"", "s", "-1s", "1 s", "1x", "1s ", ".s", "+", "1s1", "one", "1.2.3s"};
    uint64_t ns;
    for (size_t i = 0; i < sizeof good / sizeof *good; i++) {
        const struct tc_slice text = {(const uint8_t *)good[i].text, strlen(good[i].text)};
        if (!tc_cometbft_duration(text, &ns) || ns != good[i].ns)
            fail_msg("%s", good[i].text);
    }
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        if (tc_cometbft_duration((struct tc_slice){(const uint8_t *)bad[i], strlen(bad[i])}, &ns))
            fail_msg("%s", bad[i]);
}

/* A value that the node would reject is an error that names its line; unknown settings are ignored. */
static void a_wrong_value_is_an_error_with_its_line(void **state)
{
    struct tc_error err = {0};
    struct tc_settings settings;
    assert_int_equal(parse("[consensus]\n\ntimeout_propose = \"3 seconds\"\n", &settings, &err), TC_EUSAGE);
    assert_string_equal(err.text, "line 3: consensus.timeout_propose: expected a duration like \"1m30s\", found "
                                  "\"3 seconds\"");
    assert_int_equal(parse("[p2p]\npex = maybe\n", &settings, &err), TC_EUSAGE);
    assert_int_equal(parse("[p2p]\nmax_packet_msg_payload_size = 0\n", &settings, &err), TC_EUSAGE);
    assert_int_equal(parsed("[p2p]\nmax_packet_msg_payload_size = +10_240\n").packet_bytes_max, 10240);
    assert_int_equal(parse("[p2p]\ndial_timeout = \"3 seconds\"\n", &settings, &err), 0);
}

/* Every prefix of a complete file, and every changed byte: nothing is read past the end. */
static void truncated_and_changed_files_are_harmless(void **state)
{
    static const char whole[] = "\xef\xbb\xbf# x\n[p2p]\npex = true # \"\n[[a]]\nb = '''x\n'''\n[consensus]\n"
                                "timeout_propose = \"1m30.5s\"\ncreate_empty_blocks = 'false'\n";
    struct tc_error err = {0};
    struct tc_settings settings;
    char text[sizeof whole];
    for (size_t len = 0; len < sizeof whole; len++) {
        memcpy(text, whole, sizeof whole);
        text[len] = 0;
        parse(text, &settings, &err);
        for (int byte = 1; byte < 256; byte += 2) {
            memcpy(text, whole, sizeof whole);
            text[len] = (char)byte;
            text[sizeof whole - 1] = 0;
            parse(text, &settings, &err);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(missing_settings_have_defaults),
        cmocka_unit_test(each_key_is_read),
        cmocka_unit_test(ports_are_those_of_the_listeners),
        cmocka_unit_test(an_interval_of_empty_blocks_limits_idle_time),
        cmocka_unit_test(files_saved_by_editors_and_tools_are_read),
        cmocka_unit_test(a_list_of_peers_may_have_several_lines),
        cmocka_unit_test(files_and_peers_have_settings),
        cmocka_unit_test(version_two_has_other_names),
        cmocka_unit_test(durations_have_the_syntax_of_go),
        cmocka_unit_test(a_wrong_value_is_an_error_with_its_line),
        cmocka_unit_test(truncated_and_changed_files_are_harmless),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
