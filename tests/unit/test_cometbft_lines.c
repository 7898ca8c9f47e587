/* Logs of CometBFT and Cosmos SDK nodes as users have them: every format, after every prefix. A field's value, which a
 * client may choose, is never taken for a message. */
#include "proxy/nodes/cometbft/lines.h"
#include "reference/node/lines.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define HASH   "996B52B0180E68B1B0EA1E3477823D7A1BA0E523ACA1ECD6C7F994876E8D62C0"
#define LOWER  "996b52b0180e68b1b0ea1e3477823d7a1ba0e523aca1ecd6c7f994876e8d62c0"
#define PLAIN  "I[2026-12-18|23:46:40.598] finalizing commit of block                   module=consensus height=7 hash="
#define FIELDS "\"height\":7,\"level\":\"info\",\"module\":\"consensus\",\"num_txs\":0,\"root\":\"00\""

static struct tc_arena arena;
static struct tc_observation o;

static int read_line(const char *line)
{
    struct tc_error err = {0};
    tc_arena_reset(&arena);
    return tc_cometbft_line_parse((struct tc_slice){(const uint8_t *)line, strlen(line)}, &arena, &o, &err);
}

static void test_a_block_in_every_format(void **state)
{
    static const char *const lines[] = {
        /* CometBFT v0.34 to v0.40, v1.0 */
        PLAIN HASH " root=0000000000000000 num_txs=0",
        "I[2026-12-18|23:46:56.835] Finalizing commit of block                   module=consensus height=7 hash=" HASH,
        "I[05-08|08:57:15.509] Finalizing commit of block with 0 txs        module=consensus height=7 hash=" HASH,
        "{\"_msg\":\"finalizing commit of block\",\"hash\":\"" HASH "\"," FIELDS "}",
        "{\"_msg\":\"Finalizing commit of block\",\"hash\":\"" HASH "\"," FIELDS "}",
        /* a Cosmos SDK node */
        "{\"level\":\"info\",\"module\":\"consensus\",\"height\":7,\"hash\":\"" HASH
        "\",\"num_txs\":0,\"time\":\"2026-12-18T23:46:40Z\",\"message\":\"finalizing commit of block\"}",
        "10:00AM INF finalizing commit of block hash=" HASH " height=7 module=consensus num_txs=0 root=AB",
        "2021-05-21T20:22:11Z INF finalizing commit of block hash=" HASH " height=7 module=consensus num_txs=0",
        "\x1b[90m10:00AM\x1b[0m \x1b[32mINF\x1b[0m \x1b[1mfinalizing commit of block\x1b[0m \x1b[36mhash=\x1b[0m" HASH
        " \x1b[36mheight=\x1b[0m7 \x1b[36mmodule=\x1b[0mconsensus",
        /* after a prefix */
        "node0-1  | " PLAIN HASH,
        "\x1b[36mnode0-1  | \x1b[0m10:00AM INF finalizing commit of block hash=" HASH " height=7 module=consensus",
        "node0-1  | {\"_msg\":\"finalizing commit of block\",\"hash\":\"" HASH "\"," FIELDS "}",
        "[pod/node-0/node] {\"_msg\":\"finalizing commit of block\",\"hash\":\"" HASH "\"," FIELDS "}",
        "2026-12-18T10:00:00.123456789Z " PLAIN HASH,
        "2026-12-18T10:00:00.123456789Z stdout F " PLAIN HASH,
        "Dec 18 10:00:00 host gaiad[619529]: 10:00AM INF finalizing commit of block hash=" HASH " height=7",
        "{\"log\":\"" PLAIN HASH " root=00\\n\",\"stream\":\"stdout\",\"time\":\"2026-12-18T10:00:00Z\"}",
        "{\"log\":\"{\\\"_msg\\\":\\\"finalizing commit of block\\\",\\\"hash\\\":\\\"" HASH
        "\\\",\\\"height\\\":\\\"7\\\"}\\n\",\"stream\":\"stdout\"}",
        "{\"__CURSOR\":\"s=1\",\"MESSAGE\":\"10:00AM INF finalizing commit of block hash=" HASH " height=7\"}",
        /* with other line endings */
        PLAIN HASH " root=00\r",
        "{\"_msg\":\"finalizing commit of block\",\"hash\":\"" HASH "\"," FIELDS "}\r",
        PLAIN LOWER,
        PLAIN "0x" LOWER,
        "{\"_msg\":\"finalizing commit of block\",\"hash\":\"0x" HASH "\"," FIELDS "}",
    };
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        if (read_line(lines[i]) != 0 || o.kind != TC_OBS_EXECUTED || o.executed.sequence != 7)
            fail_msg("no execution of 7: %s", lines[i]);
        assert_int_equal(o.executed.value.state, TC_VALUE_BYTES);
        assert_int_equal(o.executed.value.bytes[0], 0x99);
        assert_int_equal(o.executed.value.bytes[31], 0xc0);
        assert_int_equal(o.executed.origin, TC_EXEC_EXECUTED);
        assert_int_equal(o.node, TC_NODE_NONE);
    }
}

static void test_failures(void **state)
{
    static const struct {
        const char *line;
        enum tc_observation_kind kind;
        const char *text;
    } cases[] = {
        {"E[2026-12-18|10:00:00.000] CONSENSUS FAILURE!!!                         module=consensus err=\"duplicate "
         "entry \\\"A\\\"\" stack=\"goroutine 1\\n\"",
         TC_OBS_HALTED, "CONSENSUS FAILURE!!!: duplicate entry \"A\""},
        {"10:00AM ERR CONSENSUS FAILURE!!! err=\"bad app hash\" module=consensus stack=\"goroutine 23 [running]:\\n\"",
         TC_OBS_HALTED, "CONSENSUS FAILURE!!!: bad app hash"},
        {"node0-1  | {\"level\":\"error\",\"module\":\"consensus\",\"err\":\"bad app hash\",\"message\":\"CONSENSUS "
         "FAILURE!!!\"}",
         TC_OBS_HALTED, "CONSENSUS FAILURE!!!: bad app hash"},
        {"E[2026-12-18|10:00:00.000] MConnection panicked                         module=p2p err=\"index out of "
         "range\" stack=\"goroutine 1\"",
         TC_OBS_PANICKED, "MConnection panicked: index out of range"},
        {"10:00AM ERR panic recovered in PrepareProposal height=5 module=server panic=\"nil map\"", TC_OBS_PANICKED,
         "panic recovered in PrepareProposal: nil map"},
        {"{\"_msg\":\"Panic in WSJSONRPC handler\",\"err\":\"x\",\"level\":\"error\",\"module\":\"rpc-server\"}",
         TC_OBS_PANICKED, "Panic in WSJSONRPC handler: x"},
        {"I[2026-12-18|10:00:00.000] Inbound Peer rejected                        module=p2p err=\"recovered from "
         "panic: x\" numPeers=3",
         TC_OBS_PANICKED, "Inbound Peer rejected: recovered from panic: x"},
        {"panic: runtime error: index out of range [5] with length 3", TC_OBS_HALTED,
         "panic: runtime error: index out of range [5] with length 3"},
        {"node0-1  | panic: UPGRADE", TC_OBS_HALTED, "panic: UPGRADE"},
        {"panic: UPGRADE \"x\" NEEDED at height: 1101: {\"core\":[\"@a/b\"]}", TC_OBS_HALTED,
         "panic: UPGRADE \"x\" NEEDED at height: 1101: {\"core\":[\"@a/b\"]}"},
        {"Dec 18 10:00:00 host gaiad[17]: fatal error: concurrent map writes", TC_OBS_HALTED,
         "fatal error: concurrent map writes"},
        {"{\"log\":\"panic: x\\n\",\"stream\":\"stderr\",\"time\":\"2026-12-18T10:00:00Z\"}", TC_OBS_HALTED,
         "panic: x"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        if (read_line(cases[i].line) != 0)
            fail_msg("says nothing: %s", cases[i].line);
        assert_int_equal(o.kind, cases[i].kind);
        assert_string_equal(o.text, cases[i].text);
    }
}

/* A full disk is reported at the end of a long reason, which must not be truncated. */
static void test_a_full_disk_is_not_truncated(void **state)
{
    static char line[4000], path[2000];
    memset(path, 'x', sizeof path - 1);
    snprintf(line, sizeof line, "10:00AM ERR CONSENSUS FAILURE!!! err=\"write %s: no space left on device\" module=a",
             path);
    assert_int_equal(read_line(line), 0);
    assert_non_null(strstr(o.text, "no space left on device"));
    assert_true(strlen(o.text) < 512);
}

static void test_other_lines_have_no_observation(void **state)
{
    static const struct {
        const char *line;
        int silence;
    } cases[] = {
        {"I[2026-12-18|10:00:00.000] executed block                               module=state height=5",
         TC_LINE_KNOWN},
        {"10:00AM INF executed block height=5 module=state num_invalid_txs=0", TC_LINE_KNOWN},
        {"{\"level\":\"info\",\"module\":\"state\",\"message\":\"executed block\"}", TC_LINE_KNOWN},
        {"{\"log\":\"{\\\"_msg\\\":\\\"x\\\",\\\"module\\\":\\\"state\\\"}\\n\",\"stream\":\"stdout\"}", TC_LINE_KNOWN},
        {"E[2026-12-18|10:00:00.000] Stopping peer for error                      module=p2p err=\"recovered from "
         "panic: x\"",
         TC_LINE_KNOWN}, /* reported already: MConnection panicked */
        {"10:00AM ERR MConnection panicked err=\"unmarshaling message: unexpected EOF into type: *consensus.Message\" "
         "module=p2p",
         TC_LINE_KNOWN}, /* the node rejects a peer's message */
        {"E[2026-12-18|10:00:00.000] MConnection panicked                         module=p2p err=\"rejected msg on "
         "chID "
         "0x40 from 733e: malformed blocksync message from peer 733e: unexpected EOF\"",
         TC_LINE_KNOWN}, /* since v0.38.25 */
        {"10:00AM ERR panic recovered in runTx err=\"out of gas in location: WriteFlat; gasWanted: 300000, gasUsed: "
         "300541: out of gas\" module=server",
         TC_LINE_KNOWN}, /* the application rejects a transaction */
        {"I[2026-12-18|10:00:00.000] SwitchToConsensus                            module=consensus", TC_LINE_FETCHED},
        {"10:00AM INF ABCI Handshake App Info hash= height=5 module=consensus", TC_LINE_FETCHED},
        {"10:00AM INF ingested verified block height=5 module=consensus", TC_LINE_FETCHED},
        {"12:24PM INF finalizing commit of block hash={} height=34 module=consensus num_txs=0", TC_LINE_NO_VALUE},
        {"{\"level\":\"info\",\"hash\":{},\"height\":34,\"message\":\"finalizing commit of block\"}", TC_LINE_NO_VALUE},
        {"", TC_EUNSUPPORTED},
        {"Hello, world", TC_EUNSUPPORTED},
        {"{\"e\":\"execute\",\"node\":0}", TC_EUNSUPPORTED},
        {"we do not panic: all is well", TC_EUNSUPPORTED},
        {PLAIN, TC_EUNSUPPORTED},
        {PLAIN "0x", TC_EUNSUPPORTED},
        {"10:00AM INF finalizing commit of block hash=" HASH " height=-7", TC_EUNSUPPORTED},
        {"10:00AM INF finalizing commit of block hash=" HASH " height=99999999999999999999", TC_EUNSUPPORTED},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        if (read_line(cases[i].line) != cases[i].silence)
            fail_msg("not %d: %s", cases[i].silence, cases[i].line);
}

/* Fields contain text from clients: it must neither halt a node nor decide a block. */
static void test_quoted_fields_are_ignored(void **state)
{
    static const char *const lines[] = {
        "10:00AM INF received tx memo=\"10:00AM ERR CONSENSUS FAILURE!!! err=x\" module=server",
        "10:00AM ERR failed tx err=\"memo: E[2026-12-18|10:00:00.000] CONSENSUS FAILURE!!! \" module=server",
        "{\"level\":\"error\",\"module\":\"a\",\"memo\":\"CONSENSUS FAILURE!!!\",\"message\":\"failed tx\"}",
        "{\"level\":\"info\",\"module\":\"a\",\"log\":\"10:00AM ERR CONSENSUS FAILURE!!!\",\"message\":\"tx\"}",
        "I[2026-12-18|10:00:00.000] tx module=a memo=\"{\\\"_msg\\\":\\\"CONSENSUS FAILURE!!!\\\"}\"",
        "10:00AM INF tx memo=\" hash=" HASH " height=7 finalizing commit of block\" module=a",
        "10:00AM INF do not panic module=a",
    };
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++)
        if (read_line(lines[i]) != TC_LINE_KNOWN)
            fail_msg("says something: %s", lines[i]);
    /* the first field with a name counts, not a quoted one after it */
    assert_int_equal(read_line("10:00AM INF finalizing commit of block a=\" height=9 \" hash=" HASH " height=7"), 0);
    assert_int_equal(o.executed.sequence, 7);
}

/* Every prefix of every line, in memory that ends where it ends. */
static void test_truncated_lines_are_harmless(void **state)
{
    static const char *const lines[] = {
        "node0-1  | \x1b[90m10:00AM\x1b[0m ERR CONSENSUS FAILURE!!! err=\"a \\\"b\\\"\" module=consensus",
        "{\"log\":\"{\\\"_msg\\\":\\\"finalizing commit of block\\\",\\\"hash\\\":\\\"" HASH
        "\\\"}\\n\",\"stream\":\"a\"}",
        "Dec 18 10:00:00 host gaiad[17]: panic: x",
        PLAIN "0x" HASH,
    };
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++)
        for (size_t len = 0; len <= strlen(lines[i]); len++) {
            struct tc_error err = {0};
            char *exact = test_malloc(len + 1);
            memcpy(exact, lines[i], len);
            tc_arena_reset(&arena);
            (void)tc_cometbft_line_parse((struct tc_slice){(const uint8_t *)exact, len}, &arena, &o, &err);
            test_free(exact);
        }
}

static int setup(void **state)
{
    tc_arena_init(&arena, 1 << 20);
    return 0;
}

static int teardown(void **state)
{
    tc_arena_free(&arena);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_block_in_every_format),      cmocka_unit_test(test_failures),
        cmocka_unit_test(test_a_full_disk_is_not_truncated), cmocka_unit_test(test_other_lines_have_no_observation),
        cmocka_unit_test(test_quoted_fields_are_ignored),    cmocka_unit_test(test_truncated_lines_are_harmless),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
