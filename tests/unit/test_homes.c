/* What home directories say about their network, and directories of them as clusters. */
#define _GNU_SOURCE
#include "proxy/base/nodeset.h"
#include "proxy/nodes/cometbft/address.h"
#include "proxy/nodes/cometbft/driver/homes.h"
#include "proxy/nodes/cometbft/home.h"
#include "proxy/nodes/driver/launch_files.h"
#include "proxy/nodes/start/open.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include <cmocka.h>

#define NODES 3

static char directory[64], text[65536];
static struct tc_cometbft_node nodes[NODES];
static struct tc_cluster_spec spec;
static struct tc_error err;

static void write_text(const char *name, const char *content)
{
    char path[256];
    struct tc_error failed = {0};
    snprintf(path, sizeof path, "%s/%s", directory, name);
    *strrchr(path, '/') = '\0';
    if (tc_files_make_path(path, &failed) < 0)
        fail_msg("%s", failed.text);
    snprintf(path, sizeof path, "%s/%s", directory, name);
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    fputs(content, file);
    fclose(file);
}

static void write_config(int node, const char *format, ...) __attribute__((format(printf, 2, 3)));

static void write_config(int node, const char *format, ...)
{
    char name[64], content[1024];
    va_list values;
    va_start(values, format);
    vsnprintf(content, sizeof content, format, values);
    va_end(values);
    snprintf(name, sizeof name, "net/node%d/config/config.toml", node);
    write_text(name, content);
}

/* Homes as 'cometbft testnet' makes them: each node lists all, itself too. */
static int setup(void **state)
{
    char name[64], peers[512];
    const struct tc_cometbft_net net = {"a-chain", nodes, NODES, 0, NULL};
    strcpy(directory, "/tmp/turncoat-homes-XXXXXX");
    assert_non_null(mkdtemp(directory));
    for (int i = 0; i < NODES; i++) {
        uint8_t validator[32], node[32];
        memset(validator, 10 + i, sizeof validator);
        memset(node, 20 + i, sizeof node);
        tc_cometbft_node_make(&nodes[i], validator, node);
    }
    snprintf(peers, sizeof peers, "%s@node0:26656,%s@node1:26656,%s@node2:26656", nodes[0].id, nodes[1].id,
             nodes[2].id);
    for (int i = 0; i < NODES; i++) {
        write_config(i,
                     "[rpc]\nladdr = \"tcp://127.0.0.1:26657\"\n[p2p]\nladdr = \"tcp://0.0.0.0:26656\"\n"
                     "persistent_peers = \"%s\"\n",
                     peers);
        assert_true(tc_cometbft_node_key(&nodes[i], text, sizeof text) > 0);
        snprintf(name, sizeof name, "net/node%d/config/node_key.json", i);
        write_text(name, text);
        assert_true(tc_cometbft_validator_key(&nodes[i], text, sizeof text) > 0);
        snprintf(name, sizeof name, "net/node%d/config/priv_validator_key.json", i);
        write_text(name, text);
        assert_true(tc_cometbft_genesis(&net, text, sizeof text) > 0);
        snprintf(name, sizeof name, "net/node%d/config/genesis.json", i);
        write_text(name, text);
    }
    return 0;
}

static int teardown(void **state)
{
    tc_files_discard(directory);
    return 0;
}

/* Reads a cluster file beside the homes. */
static int open_cluster(const char *entries)
{
    char path[128];
    snprintf(text, sizeof text,
             "return cluster { protocol = \"cometbft\", n = 3, home = function(id) return \"net/node\" .. id end, %s }",
             entries);
    write_text("cluster.lua", text);
    snprintf(path, sizeof path, "%s/cluster.lua", directory);
    err = (struct tc_error){0};
    return tc_cluster_open(TC_SOURCE_LUA_DIR, path, false, &spec, &err);
}

static void is_refused(int status, const char *words)
{
    assert_int_equal(status, TC_EUSAGE);
    if (!strstr(err.text, words))
        fail_msg("expected '%s' in: %s", words, err.text);
}

/* ---- one home ---- */

static void addresses_are_found_in_lists(void **state)
{
    static const char list[] = " aa@h:1, tcp://BB@[::1]:2 ,cc@0.0.0.0:3,dd,";
    static const struct {
        const char *id, *address;
    } cases[] = {{"aa", "h:1"}, {"bb", "[::1]:2"}, {"dd", NULL}, {"a", NULL}, {"h", NULL}, {NULL, "h:1"}};
    const struct tc_slice whole = {(const uint8_t *)list, sizeof list - 1};
    char address[16];
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_int_equal(tc_cometbft_address_find(whole, cases[i].id, address, sizeof address),
                         cases[i].address != NULL);
        if (cases[i].address)
            assert_string_equal(address, cases[i].address);
    }
    assert_false(tc_cometbft_address_find(whole, "bb", address, 4));
    assert_false(tc_cometbft_address_find((struct tc_slice){0}, "aa", address, sizeof address));
}

static void an_address_without_a_host_gets_one(void **state)
{
    static const struct {
        const char *text, *address;
    } cases[] = {{"tcp://0.0.0.0:26656", "own:26656"},
                 {"tcp://[::]:1", "own:1"},
                 {":26656", "own:26656"},
                 {"tcp://10.0.0.1:26656", "10.0.0.1:26656"},
                 {"unix:///tmp/s:1", NULL},
                 {"", NULL},
                 {"tcp://a:", NULL}};
    char address[32];
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const struct tc_slice whole = {(const uint8_t *)cases[i].text, strlen(cases[i].text)};
        assert_int_equal(tc_cometbft_address_read(whole, "own", address, sizeof address), cases[i].address != NULL);
        if (cases[i].address)
            assert_string_equal(address, cases[i].address);
    }
}

/* ---- cluster files ---- */

static void homes_say_what_the_file_leaves_out(void **state)
{
    assert_int_equal(open_cluster("start = \"true\""), 0);
    assert_string_equal(spec.cluster.id, "a-chain");
    assert_string_equal(spec.nodes[1].address, "node1:26656");
    assert_string_equal(spec.nodes[1].rpc, "127.0.0.1:26657");
    assert_int_equal(spec.network, TC_NETWORK_LAB);
    assert_int_equal(open_cluster("id = \"b\", address = function(id) return \"h\" .. id .. \":1\" end, rpc = \"\""),
                     0);
    assert_string_equal(spec.cluster.id, "b");
    assert_string_equal(spec.nodes[1].address, "h1:1");
    assert_string_equal(spec.nodes[1].rpc, "");
}

/* Nodes without a name: their seeds may have one, else they say how they are dialled, else where they listen. */
static void addresses_have_an_order(void **state)
{
    write_config(0, "[p2p]\nladdr = \"tcp://0.0.0.0:1\"\nseeds = \"%s@seed:2\"\n", nodes[2].id);
    write_config(1, "[p2p]\nladdr = \"tcp://0.0.0.0:1\"\nexternal_address = \"10.0.0.1:3\"\n[rpc]\nladdr = \"\"\n");
    write_config(2, "[p2p]\nladdr = \"tcp://0.0.0.0:4\"\n[rpc]\nladdr = \"tcp://0.0.0.0:5\"\n");
    assert_int_equal(open_cluster("start = \"true\""), 0);
    assert_string_equal(spec.nodes[0].address, "replica-0:1");
    assert_string_equal(spec.nodes[1].address, "10.0.0.1:3");
    assert_string_equal(spec.nodes[2].address, "seed:2");
    assert_string_equal(spec.nodes[1].rpc, "");
    assert_string_equal(spec.nodes[2].rpc, "127.0.0.1:5");
    assert_true(spec.nodes[0].peers_known && tc_nodeset_has(&spec.nodes[0].peers, 2));
    assert_int_equal(tc_nodeset_count(&spec.nodes[2].peers), 0);
    assert_int_equal(open_cluster(""), 0); /* they run already */
    assert_string_equal(spec.nodes[0].address, "127.0.0.1:1");
    assert_string_equal(spec.nodes[0].rpc, "127.0.0.1:26657");
    assert_string_equal(spec.nodes[2].rpc, "seed:5");
}

#define NO_BLOCKS "consensus.create_empty_blocks"
#define VARIABLE  "_CONSENSUS_CREATE_EMPTY_BLOCKS"

static struct tc_settings read_settings(const char *entries)
{
    struct tc_settings settings;
    assert_int_equal(open_cluster(entries), 0);
    assert_int_equal(tc_cometbft_homes_settings(&spec, 0, &settings, &err), 1);
    return settings;
}

static void flags_override_variables_and_both_the_file(void **state)
{
    static const struct {
        const char *entries;
        bool waits;
    } cases[] = {
        {"start = 'node start'", false},
        {"start = 'node start --" NO_BLOCKS "=false'", true},
        {"start = { 'node', 'start', '--" NO_BLOCKS "=F' }", true},
        {"start = [[app & exec node start \"--" NO_BLOCKS "\"='0'>log]]", true},
        {"start = { 'bash', '-ec', 'sh -c \"node start --" NO_BLOCKS "=false\"' }", true},
        {"start = 'node start --" NO_BLOCKS " false'", false}, /* a switch takes no next word */
        {"start = 'node start --" NO_BLOCKS "=false --" NO_BLOCKS "'", false},
        {"start = 'node start # --" NO_BLOCKS "=false'", false},
        {"start = 'node start --" NO_BLOCKS "=false --" NO_BLOCKS "_interval 5s'", false},
        {"start = 'node start $MORE', environment = { MORE = '--x --" NO_BLOCKS "=false' }", true},
        {"start = 'NO=false; node start --" NO_BLOCKS "=${NO}'", true},
        {"start = 'node start --p2p.seeds $(cat seeds) --" NO_BLOCKS "=false'", true},
        {"start = 'CMT" VARIABLE "=false node start'", true},
        {"start = 'CMTCONSENSUS_CREATE_EMPTY_BLOCKS=false node start'", true},
        {"start = 'node start', environment = { CMT" VARIABLE " = 'false' }", true},
        {"start = 'env CMT" VARIABLE "=true node start', environment = { CMT" VARIABLE " = 'false' }", false},
        {"start = 'CMT" VARIABLE "=false node start --" NO_BLOCKS "'", false},
        {"start = 'TM" VARIABLE "=false NODE" VARIABLE "=false node start'", false},
        {"start = 'TM" VARIABLE "=false bin/tendermint start'", true},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        if (read_settings(cases[i].entries).waits_for_work != cases[i].waits)
            fail_msg("%s", cases[i].entries);
    setenv("CMT" VARIABLE, "false", 1);
    assert_true(read_settings("start = 'node start'").waits_for_work);
    assert_false(read_settings("").waits_for_work); /* nodes that run already inherit nothing */
    unsetenv("CMT" VARIABLE);
}

static void a_variable_needs_a_key_that_the_node_knows(void **state)
{
    static const char entries[] = "start = 'CMT_CONSENSUS_TIMEOUT_COMMIT=7s node start'";
    assert_int_equal(read_settings(entries).decision_wait_ns, 1000000000);
    write_config(0, "[consensus]\ntimeout_commit = \"2s\"\n");
    assert_int_equal(read_settings(entries).decision_wait_ns, 7000000000);
}

static void the_variables_of_a_chain_begin_with_its_program(void **state)
{
    write_text("net/node0/config/app.toml", "");
    assert_true(read_settings("start = 'MY_SIMD" VARIABLE "=false bin/my-simd start'").waits_for_work);
    assert_false(read_settings("start = 'CMT" VARIABLE "=false bin/my-simd start'").waits_for_work);
}

static void flags_and_variables_give_addresses(void **state)
{
    char entries[256];
    for (int i = 0; i < NODES; i++)
        write_config(i, "[p2p]\n");
    snprintf(entries, sizeof entries,
             "start = 'CMT_RPC_LADDR=tcp://0.0.0.0:5 node start --p2p.persistent_peers %s@val1:7 --p2p.laddr=:7'",
             nodes[1].id);
    assert_int_equal(open_cluster(entries), 0);
    assert_string_equal(spec.nodes[0].address, "replica-0:7");
    assert_string_equal(spec.nodes[1].address, "val1:7");
    assert_string_equal(spec.nodes[1].rpc, "127.0.0.1:5");
    assert_true(tc_nodeset_has(&spec.nodes[0].peers, 1));
}

/* Its own address in place of a node is not the node's. */
static void turncoats_addresses_are_left_out(void **state)
{
    write_config(0,
                 "[p2p]\nladdr = \"tcp://127.0.0.1:26600\"\npersistent_peers = \"%s@127.64.1.1:36601,%s@10.0.0.9:1\"\n",
                 nodes[1].id, nodes[2].id);
    write_config(1, "[p2p]\nladdr = \"tcp://127.0.0.1:26601\"\n");
    write_config(2, "[p2p]\nladdr = \"tcp://127.0.0.1:26602\"\n");
    assert_int_equal(open_cluster("listen_host = \"10.0.0.9\""), 0);
    assert_string_equal(spec.nodes[1].address, "127.0.0.1:26601");
    assert_string_equal(spec.nodes[2].address, "127.0.0.1:26602");
    assert_int_equal(open_cluster("start = \"true\", listen_host = \"10.0.0.9\""), 0);
    assert_int_equal(spec.network, TC_NETWORK_HOST);
}

static void contradictions_are_named(void **state)
{
    write_config(1, "[p2p]\npersistent_peers = \"%s@elsewhere:1\"\n", nodes[2].id);
    is_refused(open_cluster("start = \"true\""), "/net/node2 by elsewhere:1, ");
    assert_int_equal(open_cluster(""), 0);
    for (int i = 0; i < NODES; i++)
        write_config(i, "[p2p]\nladdr = \"tcp://127.0.0.1:1\"\n");
    is_refused(open_cluster(""),
               "net/node1/config/config.toml: expected an address of its own, found that of replica 0, 127.0.0.1:1");
}

static void missing_files_are_named(void **state)
{
    static const char *const names[] = {"node_key.json", "config.toml"};
    char path[256];
    for (size_t i = 0; i < 2; i++) {
        snprintf(path, sizeof path, "%s/net/node1/config/%s", directory, names[i]);
        unlink(path);
        is_refused(open_cluster(""), "");
        assert_non_null(strstr(err.text, path));
        assert_non_null(strstr(err.text, "No such file"));
    }
    assert_int_equal(open_cluster("address = function(id) return \"h\" .. id .. \":1\" end"), 0);
    write_config(1, "[p2p]\npex = perhaps\n");
    is_refused(open_cluster(""), "net/node1/config/config.toml: line 2: p2p.pex: expected true or false");
    snprintf(path, sizeof path, "%s/net/node0/config/genesis.json", directory);
    assert_int_equal(truncate(path, 20), 0);
    is_refused(open_cluster("address = function(id) return \"h\" .. id .. \":1\" end"),
               "net/node0/config/genesis.json: expected a genesis file with a chain_id");
}

static void two_homes_with_one_key_are_refused(void **state)
{
    assert_true(tc_cometbft_node_key(&nodes[0], text, sizeof text) > 0);
    write_text("net/node2/config/node_key.json", text);
    is_refused(open_cluster(""), "net/node2/config/node_key.json: expected a key of its own, found that of /");
}

/* ---- directories ---- */

static int open_directory(const char *name)
{
    char path[128];
    snprintf(path, sizeof path, "%s/%s", directory, name);
    err = (struct tc_error){0};
    return tc_cluster_open(TC_SOURCE_LUA_DIR, path, false, &spec, &err);
}

/* The arguments after the program. */
static const char *get_arguments(uint32_t node, char joined[static 256])
{
    const struct tc_start_spec *start = &spec.nodes[node].start;
    const char *argument = start->command;
    joined[0] = '\0';
    for (uint32_t i = 1; i < start->argument_count; i++) {
        argument += strlen(argument) + 1;
        snprintf(joined + strlen(joined), 256 - strlen(joined), "%s%s", i > 1 ? " " : "", argument);
    }
    return joined;
}

static void a_directory_of_homes_is_a_cluster(void **state)
{
    char joined[256];
    setenv("TURNCOAT_COMETBFT", "/bin/true", 1);
    assert_int_equal(open_directory("net"), 0);
    assert_int_equal(spec.cluster.n, NODES);
    assert_true(spec.commands);
    assert_string_equal(spec.nodes[2].home, "node2");
    assert_string_equal(spec.nodes[2].address, "node2:26656");
    assert_string_equal(spec.cluster.id, "a-chain");
    assert_string_equal(get_arguments(2, joined), "start --home node2 --proxy_app=noop");
    assert_non_null(strstr(spec.note, "noop"));
    for (int i = 0; i < NODES; i++)
        write_config(i, "proxy_app = \"noop\"\n[p2p]\nladdr = \"tcp://127.0.0.1:%d\"\n", i + 1);
    assert_int_equal(open_directory("net/"), 0);
    assert_string_equal(get_arguments(1, joined), "start --home node1");
    assert_string_equal(spec.note, "");
    write_config(1, "proxy_app = \"tcp://127.0.0.1:9\"\n");
    is_refused(open_directory("net"), "node1/config/config.toml: proxy_app is tcp://127.0.0.1:9");
    write_text("net/cluster.lua", "return cluster { replicas = { { address = \"h:1\" }, { address = \"h:2\" } } }");
    assert_int_equal(open_directory("net"), 0);
    assert_int_equal(spec.cluster.n, 2);
}

static void a_home_says_where_its_key_is(void **state)
{
    char path[256];
    setenv("TURNCOAT_COMETBFT", "/bin/true", 1);
    assert_false(read_settings("start = 'node start'").signs_remotely);
    assert_true(read_settings("start = 'signer & exec node start --priv_validator_laddr unix://s'").signs_remotely);
    assert_true(read_settings("start = 'CMT_PRIV_VALIDATOR_LADDR=tcp://h:1 node start'").signs_remotely);
    write_config(0, "priv_validator_key_file = \"keys/own.json\"\n");
    assert_string_equal(read_settings("start = 'node start'").files.signing_key, "keys/own.json");
    is_refused(open_directory("net"), "node0/keys/own.json: No such file");
    write_config(0, "priv_validator_laddr = \"tcp://127.0.0.1:26659\"\n");
    snprintf(path, sizeof path, "%s/net/node0/config/priv_validator_key.json", directory);
    assert_int_equal(unlink(path), 0);
    assert_false(read_settings("start = 'node start --priv_validator_laddr='").signs_remotely);
    is_refused(open_directory("net"), "starts both the signer and the node");
}

static void move_file(const char *from, const char *to)
{
    char old[256], new[256];
    snprintf(old, sizeof old, "%s/%s", directory, from);
    snprintf(new, sizeof new, "%s/%s", directory, to);
    assert_int_equal(rename(old, new), 0);
}

static void a_home_says_where_its_other_files_are(void **state)
{
    char path[256];
    setenv("TURNCOAT_COMETBFT", "/bin/true", 1);
    move_file("net/node0/config/genesis.json", "first.json");
    move_file("net/node0/config/node_key.json", "net/node0/id.json");
    write_text("net/node0/config/node_key.json", "not used");
    write_config(0, "genesis_file = '%s/first.json'\nnode_key_file = 'id.json'\ndb_dir = 'db'\n", directory);
    assert_int_equal(open_directory("net"), 0);
    assert_string_equal(spec.cluster.id, "a-chain");
    assert_string_equal(spec.nodes[0].address, "node0:26656"); /* the others dial the id of id.json there */
    write_text("net/node0/db/blockstore.db/LOCK", "");
    snprintf(path, sizeof path, "%s/net/node0/db/blockstore.db/LOCK", directory);
    const int fd = open(path, O_RDWR | O_CLOEXEC);
    assert_false(tc_home_is_running(&spec, 0));
    assert_int_equal(flock(fd, LOCK_EX), 0);
    assert_true(tc_home_is_running(&spec, 0));
    close(fd);
}

static void an_absolute_path_leads_through_the_mounts(void **state)
{
    static const struct tc_mount_spec mounts[] = {{.target = "/home", .source = "net/node0"},
                                                  {.target = "/home/keys", .source = "/secrets"},
                                                  {.target = "/home/data", .volume = "data"}};
    static const char *const cases[][2] = {{"id.json", "project/net/node0/id.json"},
                                           {"/home/config/id.json", "project/net/node0/config/id.json"},
                                           {"/home/keys/id.json", "/secrets/id.json"},
                                           {"/home/data/state", "/home/data/state"},
                                           {"/homely/id.json", "/homely/id.json"}};
    char path[TC_HOME_PATH_MAX];
    strcpy(spec.path, "project/cluster.lua");
    spec.nodes[0].start.container = (struct tc_container_spec){.mounts = mounts, .mount_count = 3};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        tc_home_find_file(&spec, 0, "net/node0", cases[i][0], path);
        assert_string_equal(path, cases[i][1]);
    }
}

static void other_directories_are_refused(void **state)
{
    char path[256];
    is_refused(open_directory("net/node0"), "found 1 home");
    write_text("empty/file", "");
    is_refused(open_directory("empty"), "found 0 homes");
    write_text("net/node0/config/app.toml", "");
    is_refused(open_directory("net"), "home = function(id) return \"node\" .. id .. \"\" end,");
    /* A running node holds a lock; these dial each other. */
    write_text("net/node1/data/blockstore.db/LOCK", "");
    snprintf(path, sizeof path, "%s/net/node1/data/blockstore.db/LOCK", directory);
    const int fd = open(path, O_RDWR | O_CLOEXEC);
    assert_int_equal(flock(fd, LOCK_EX), 0);
    is_refused(open_directory("net"), "run already and dial each other");
    write_config(0, "[p2p]\npersistent_peers = \"%s@127.64.1.1:36656\"\n", nodes[1].id);
    assert_int_equal(open_directory("net"), 0);
    assert_false(spec.commands);
    close(fd);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(addresses_are_found_in_lists),
        cmocka_unit_test(an_address_without_a_host_gets_one),
        cmocka_unit_test_setup_teardown(homes_say_what_the_file_leaves_out, setup, teardown),
        cmocka_unit_test_setup_teardown(addresses_have_an_order, setup, teardown),
        cmocka_unit_test_setup_teardown(flags_override_variables_and_both_the_file, setup, teardown),
        cmocka_unit_test_setup_teardown(a_variable_needs_a_key_that_the_node_knows, setup, teardown),
        cmocka_unit_test_setup_teardown(the_variables_of_a_chain_begin_with_its_program, setup, teardown),
        cmocka_unit_test_setup_teardown(flags_and_variables_give_addresses, setup, teardown),
        cmocka_unit_test_setup_teardown(turncoats_addresses_are_left_out, setup, teardown),
        cmocka_unit_test_setup_teardown(contradictions_are_named, setup, teardown),
        cmocka_unit_test_setup_teardown(missing_files_are_named, setup, teardown),
        cmocka_unit_test_setup_teardown(two_homes_with_one_key_are_refused, setup, teardown),
        cmocka_unit_test_setup_teardown(a_directory_of_homes_is_a_cluster, setup, teardown),
        cmocka_unit_test_setup_teardown(a_home_says_where_its_key_is, setup, teardown),
        cmocka_unit_test_setup_teardown(a_home_says_where_its_other_files_are, setup, teardown),
        cmocka_unit_test(an_absolute_path_leads_through_the_mounts),
        cmocka_unit_test_setup_teardown(other_directories_are_refused, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
