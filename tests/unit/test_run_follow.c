/* The report's line about data that nodes omitted from their responses: complete entries, and the number of further
 * ones. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "reference/node/lines.h"
#include "reference/pbft/protocol.h"

#include "checks_fixture.h"
#include "proxy/nodes/diagnose/follow.c" /* the program's own part, in no library */

void tc_run_check_identity(struct tc_run_checks *checks, uint16_t node, const char *network, const uint8_t *public_key)
{
    (void)checks, (void)node, (void)network, (void)public_key;
}

void tc_run_signer_reported(struct tc_run_checks *checks, uint16_t node, const struct tc_rpc_identity *identity)
{
}

/* ---- replacements for links.c and bypass.c ---- */

struct tc_run_network *tc_run_network(const struct tc_run_checks *checks)
{
    static struct tc_run_network network;
    return &network;
}

struct tc_run_bypass *tc_run_bypass_new(uint32_t n)
{
    return NULL;
}

void tc_run_bypass_free(struct tc_run_bypass *bypass)
{
}

void tc_run_bypass_answered(struct tc_run_bypass *bypass, const struct tc_run_checks *checks, uint16_t node,
                            const struct tc_rpc_identity *identity, uint64_t now_ns, tc_rpc_tell_fn *to, void *self)
{
    (void)bypass, (void)checks, (void)node, (void)identity, (void)now_ns, (void)to, (void)self;
}

/* ---- replacement for proxy/nodes/start/follow.c: the nodes omit what a test sets ---- */

static struct tc_rpc_left_out left[8];

int tc_follow_open(const struct tc_follow_config *config, struct tc_loop *loop, const struct tc_follow_sink *sink,
                   struct tc_follow **out, struct tc_error *err)
{
    (void)config, (void)loop, (void)sink, (void)out, (void)err;
    return TC_EUNSUPPORTED;
}

void tc_follow_last_round(struct tc_follow *follow)
{
}

void tc_follow_pause(struct tc_follow *follow, bool is_paused)
{
}

bool tc_follow_busy(const struct tc_follow *follow)
{
    return false;
}

const struct tc_rpc_left_out *tc_follow_left_out(const struct tc_follow *follow, uint16_t node)
{
    return &left[node];
}

const char *tc_follow_unanswered(const struct tc_follow *follow, uint16_t node)
{
    return "";
}

void tc_follow_free(struct tc_follow *follow)
{
}

/* ---- the line ---- */

static const char *line(uint16_t n)
{
    static char text[TC_RUN_LEFT_OUT_MAX + 8];
    struct checked_run run = {.session.cluster = {.n = n}, .checks.follow = (struct tc_follow *)(void *)left};
    connect_run(&run, NULL);
    memset(text, '#', sizeof text);
    tc_run_left_out(&run.checks, text);
    assert_memory_equal(text + TC_RUN_LEFT_OUT_MAX, "########", 8);
    assert_true(strlen(text) < TC_RUN_LEFT_OUT_MAX);
    return text;
}

static void each_kind_is_named(void **state)
{
    memset(left, 0, sizeof left);
    assert_string_equal(line(4), "");
    left[1].details = 1;
    left[1].false_words = 2;
    left[3].unchecked = 3;
    left[3].states = 4;
    assert_string_equal(line(4), "asked over rpc, replica 1: no members or evidence for 1 height; "
                                 "replica 1: members or evidence that do not match the block for 2 heights; "
                                 "replica 3: evidence that could not be checked for 3 heights; "
                                 "replica 3: no state of the application for 4 heights");
}

/* Checks that every entry is complete and none is skipped. Returns their number; *more is the number of further
 * ones. */
static uint32_t count_entries(const char *text, uint32_t *more)
{
    static const char more_begins[] = "and ";
    static const char *const kinds[] = {"no members or", "members or", "evidence that", "no state"};
    uint32_t count = 0;
    const char *end;
    *more = 0;
    for (const char *at = text; at; at = end ? end + 2 : NULL) {
        end = strstr(at, "; ");
        const size_t len = end ? (size_t)(end - at) : strlen(at);
        if (strncmp(at, more_begins, sizeof more_begins - 1) == 0) {
            *more = (uint32_t)strtoul(at + sizeof more_begins - 1, NULL, 10);
            assert_null(end);
            assert_string_equal(at + len - 5, " more");
            return count;
        }
        assert_true(len > 8 && strncmp(at + len - 8, " heights", 8) == 0);
        const char *number = strstr(at, "replica ") + strlen("replica ");
        assert_int_equal(strtoul(number, NULL, 10), count / 4);
        assert_int_equal(strncmp(strchr(number, ' ') + 1, kinds[count % 4], strlen(kinds[count % 4])), 0);
        count++;
    }
    return count;
}

/* Numbers of every length: no entry is truncated at the limit, and those that do not fit are counted. */
static void entries_beyond_the_limit_are_counted(void **state)
{
    bool all = false, some = false;
    for (uint64_t number = 10; number < UINT64_MAX / 10; number *= 10)
        for (uint16_t n = 1; n <= 8; n++) {
            uint32_t more = 0;
            memset(left, 0, sizeof left);
            for (uint16_t node = 0; node < n; node++)
                left[node] = (struct tc_rpc_left_out){number, 2, number + node, 3, number};
            const uint32_t sent = count_entries(line(n), &more);
            assert_int_equal(sent + more, 4 * n);
            assert_true(sent >= 4);
            all |= more == 0;
            some |= more > 0;
        }
    assert_true(all && some);
}

/* A starting node does not respond for a while: nothing is omitted. A node that responded before omits the data that
 * follows. */
static void a_starting_node_omits_nothing(void **state)
{
    static struct tc_scenario scenario; /* with a log, which gives the decisions */
    const struct tc_rpc_identity identity = {.network = "chain"};
    struct checked_run run = {.session.cluster = {.n = 4}, .session.protocol = &tc_pbft};
    connect_run(&run, &scenario);
    run.checks.links = (struct tc_run_links *)(void *)left; /* not NULL, and not used */
    for (uint16_t node = 0; node < 4; node++)
        strcpy(scenario.cluster.nodes[node].log, "log");
    handle_silence(&run.checks, 1, false);
    assert_false(tc_nodeset_has(&run.checks.lacking, 1));
    handle_silence(&run.checks, 1, true);
    assert_true(tc_nodeset_has(&run.checks.lacking, 1));
    tc_run_network(&run.checks)->identities[2] = &identity;
    handle_silence(&run.checks, 2, false);
    assert_true(tc_nodeset_has(&run.checks.lacking, 2));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_kind_is_named),
        cmocka_unit_test(entries_beyond_the_limit_are_counted),
        cmocka_unit_test(a_starting_node_omits_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
