/* The output of --dry-run for a cluster that is already running: the links, the addresses of its names, and the lines
 * for each node's config.toml. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "proxy/wire/cometbft/protocol.h"

#include "proxy/nodes/attach/cluster.c" /* the program's own parts, in no library */
#include "proxy/run/dry.c"

/* ---- replacements for other parts of the program ---- */

void tc_run_init(struct tc_run *run, const struct tc_run_request *request)
{
    *run = (struct tc_run){.request = request, .scenario = request->scenario};
    run->nodes.scenario = request->scenario;
    run->nodes.session = &run->session;
}

int tc_run_dry_plan(const struct tc_run_request *request, struct tc_error *err)
{
    fail_msg("only a run that intercepts has a plan");
    return 0;
}

int tc_run_protocol(struct tc_run *run, struct tc_error *err)
{
    run->session.protocol = &tc_cometbft;
    run->session.cluster = run->scenario->cluster.cluster;
    return 0;
}

int tc_run_peers_open(struct tc_run_nodes *nodes, struct tc_error *err)
{
    nodes->peer_keys = calloc(nodes->session->cluster.n, sizeof *nodes->peer_keys);
    assert_non_null(nodes->peer_keys);
    return 0;
}

void tc_run_peers_id(const struct tc_run_nodes *nodes, uint16_t node, char id[static TC_IDENTITY_ID_SIZE])
{
    snprintf(id, TC_IDENTITY_ID_SIZE, "id%u", node);
}

void tc_run_peers_close(struct tc_run_nodes *nodes)
{
    free(nodes->peer_keys);
}

/* ---- tests ---- */

static struct tc_scenario scenario;

static void describe(const char *first, const char *second)
{
    memset(&scenario, 0, sizeof scenario);
    struct tc_cluster_spec *spec = &scenario.cluster;
    spec->cluster.n = 3;
    strcpy(spec->path, "cluster.lua");
    for (uint16_t i = 0; i < 3; i++) {
        spec->nodes[i].id = i;
        spec->nodes[i].address_line = 10u + i;
    }
    strcpy(spec->nodes[0].address, first);
    strcpy(spec->nodes[1].address, second);
    strcpy(spec->nodes[2].address, "[::1]:26676");
}

/* Makes a dry run and copies its output to `text`. */
static int print(char *text, size_t size, struct tc_error *err)
{
    const struct tc_run_request request = {.world = TC_WORLD(live), .scenario = &scenario};
    FILE *file = tmpfile();
    assert_non_null(file);
    fflush(stdout);
    const int out = dup(STDOUT_FILENO);
    dup2(fileno(file), STDOUT_FILENO);
    const int rc = tc_run_dry(&request, err);
    fflush(stdout);
    dup2(out, STDOUT_FILENO);
    close(out);
    rewind(file);
    text[fread(text, 1, size - 1, file)] = '\0';
    fclose(file);
    return rc;
}

static void test_peers_and_names(void **state)
{
    static char text[8192];
    struct tc_error err = {0};
    describe("LOCALHOST:26656", "127.0.0.1:26666"); /* a name that every machine resolves without a name server */
    assert_int_equal(print(text, sizeof text, &err), 0);
    assert_non_null(strstr(text, "     1 → 0   127.65.0.1:36656          127.0.0.1:26656\n"));
    assert_non_null(strstr(text, "names       LOCALHOST:26656 is 127.0.0.1:26656\n"));
    assert_null(strstr(text, "127.0.0.1:26666 is"));
    assert_non_null(strstr(text, "\n# replica 0\npersistent_peers = \"id1@127.64.1.1:36666,id2@127.64.2.1:36676\"\n"
                                 "\n# replica 1\npersistent_peers = \"id2@127.65.2.1:36676\"\n"
                                 "\n# replica 2\npersistent_peers = \"\"\n"));
}

static void test_names_of_one_address_are_rejected(void **state)
{
    static char text[8192];
    struct tc_error err = {0};
    describe("127.0.0.1:26656", "LOCALHOST:26656"); /* two names for one address */
    assert_int_equal(print(text, sizeof text, &err), TC_EUSAGE);
    assert_non_null(strstr(err.text, "cluster.lua:11: address of replica 1: expected one of its own"));
    describe("127.0.0.1:26656", "a-name-with-a-label-of-more-than-the-sixty-three-characters-allowed:1");
    assert_int_equal(print(text, sizeof text, &err), TC_EUNREACHABLE);
    assert_non_null(strstr(err.text, "cluster.lua:11: address of replica 1: \"a-name"));
}

/* Before a run asks a node or reads a message of it. */
static void test_replicas_that_are_not_distinct(void **state)
{
    static char text[8192];
    struct tc_error err = {0};
    describe("127.0.0.1:26656", "127.0.0.1:26666");
    strcpy(scenario.cluster.nodes[0].rpc, "127.0.0.1:26657");
    strcpy(scenario.cluster.nodes[2].rpc, "127.0.0.1:26657");
    scenario.cluster.nodes[2].rpc_line = 20;
    assert_int_equal(print(text, sizeof text, &err), TC_EUSAGE);
    assert_string_equal(err.text, "cluster.lua:20: rpc of replica 2: expected one of its own, found replica 0's, "
                                  "127.0.0.1:26657");
    strcpy(scenario.cluster.nodes[2].rpc, "");
    strcpy(scenario.cluster.nodes[1].public_key, "ab");
    strcpy(scenario.cluster.nodes[2].public_key, "ab");
    assert_int_equal(print(text, sizeof text, &err), TC_EUSAGE);
    assert_string_equal(err.text,
                        "cluster.lua:12: public_key of replica 2: expected one of its own, found replica 1's, "
                        "ab");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_peers_and_names),
        cmocka_unit_test(test_names_of_one_address_are_rejected),
        cmocka_unit_test(test_replicas_that_are_not_distinct),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
