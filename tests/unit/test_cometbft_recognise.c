/* Finds the home of a running node. The test's own process stands for the node: it has the files open, and a table
 * gives its command, its variables and its working directory. */
#include "proxy/nodes/cometbft/driver/recognise.h"
#include "proxy/nodes/driver/launch_files.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

/* Blanks separate the texts of a row, and @ stands for the test's directory. */
struct node {
    const char *program, *arguments, *environment, *directory;
    const char *store; /* the directory whose block store it has open; NULL: none */
    const char *home;  /* that must be found; NULL: it is no node */
};

static char top[64];

static size_t expand(const char *text, char *out, size_t size)
{
    size_t len = 0;
    for (; *text; text++) {
        assert_true(len + sizeof top < size);
        if (*text == '@')
            len += (size_t)snprintf(out + len, size - len, "%s", top);
        else
            out[len++] = (char)(*text == ' ' ? '\0' : *text);
    }
    out[len] = '\0';
    return len + 1;
}

static ssize_t read_fact(void *self, pid_t pid, const struct tc_process_question *question, char *out, size_t size)
{
    const struct node *node = self;
    const char *const rows[TC_PROCESS_FACTS] = {[TC_PROCESS_ARGUMENTS] = node->arguments,
                                                [TC_PROCESS_ENVIRONMENT] = node->environment,
                                                [TC_PROCESS_PROGRAM] = node->program,
                                                [TC_PROCESS_DIRECTORY] = node->directory};
    const char *row = rows[question->fact];
    return row ? (ssize_t)expand(row, out, size) : tc_process_fact(pid, question, out, size);
}

static void write_file(const char *folder, const char *name, const char *text)
{
    char path[256];
    struct tc_error err = {0};
    (void)snprintf(path, sizeof path, "%s/%s", folder, name);
    char *slash = strrchr(path, '/');
    *slash = '\0';
    assert_int_equal(tc_files_make_path(path, &err), 0);
    *slash = '/';
    assert_int_equal(tc_files_create(path, 0644, text, strlen(text), &err), 0);
}

static void make_home(const char *name, const char *config, const char *genesis, const char *data)
{
    char home[128], store[256], chain[64];
    (void)snprintf(home, sizeof home, "%s/%s", top, name);
    (void)snprintf(store, sizeof store, "%s/%s", top, data);
    (void)snprintf(chain, sizeof chain, "{\"chain_id\": \"%s\"}", name);
    write_file(home, "config/config.toml", config);
    write_file(home, genesis, chain);
    write_file(store, "blockstore.db/LOCK", "");
}

static void link_data(const char *home, const char *disk)
{
    char from[128], to[128];
    (void)snprintf(from, sizeof from, "%s/%s/data", top, home);
    (void)snprintf(to, sizeof to, "%s/%s", top, disk);
    assert_int_equal(symlink(to, from), 0);
}

static int setup(void **state)
{
    (void)snprintf(top, sizeof top, "/tmp/turncoat-recognise-XXXXXX");
    assert_non_null(mkdtemp(top));
    make_home("plain", "[p2p]\nladdr = \"tcp://0.0.0.0:7\"\n", "config/genesis.json", "plain/data");
    make_home("linked", "", "config/genesis.json", "disk1");
    link_data("linked", "disk1");
    make_home("moved", "genesis_file = \"chain/first.json\"\ndb_dir = \"var/db\"\n", "chain/first.json",
              "moved/var/db");
    make_home("user/.cometbft", "", "config/genesis.json", "user/.cometbft/data");
    make_home("user/.simapp", "", "config/genesis.json", "disk2");
    link_data("user/.simapp", "disk2");
    return 0;
}

static int teardown(void **state)
{
    tc_files_discard(top);
    return 0;
}

static bool recognise(const struct node *node, struct tc_program *program)
{
    char path[256];
    struct node copy = *node;
    (void)snprintf(path, sizeof path, "%s/%s/blockstore.db/LOCK", top, node->store ? node->store : "none");
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    assert_int_equal(fd >= 0, node->store != NULL);
    const bool is_node = tc_cometbft_recognise(&(struct tc_inspected){getpid(), read_fact, &copy}, program);
    if (fd >= 0)
        close(fd);
    return is_node;
}

static void check_nodes(const struct node *nodes, size_t count)
{
    for (const struct node *node = nodes; node < nodes + count; node++) {
        struct tc_program program = {0};
        const bool is_node = recognise(node, &program);
        if (is_node != (node->home != NULL) || (is_node && strcmp(program.home + strlen(top) + 1, node->home) != 0))
            fail_msg("%s with %s: found '%s'", node->arguments, node->environment, program.home);
        if (is_node)
            assert_string_equal(program.id, node->home);
    }
}

static void every_hint_leads_to_the_home(void **state)
{
    static const struct node nodes[] = {
        {"/bin/cometbft", "cometbft start", "", "/", "plain/data", "plain"},
        {"/bin/cometbft", "cometbft start", "", "/", "moved/var/db", "moved"},
        {"/bin/cometbft", "cometbft start --home @/linked", "", "/", "disk1", "linked"},
        {"/bin/cometbft", "cometbft start --home=linked", "", "@", "disk1", "linked"},
        {"/bin/cometbft", "cometbft node", "CMTHOME=@/linked", "/", "disk1", "linked"},
        {"/bin/tendermint", "tendermint node", "TMHOME=@/linked", "/", "disk1", "linked"},
        {"/bin/gaiad", "gaiad start", "DAEMON_HOME=@/linked", "/", "disk1", "linked"},
        {"/bin/gaiad", "gaiad start", "GAIA_HOME=@/linked", "/", "disk1", "linked"},
        {"/bin/own", "own -cmt-home linked", "", "@", "disk1", "linked"},
        {"/bin/own", "own", "", "@/linked", "disk1", "linked"},
        {"/bin/simd", "simd start", "HOME=@/user", "/", "disk2", "user/.simapp"},
    };
    check_nodes(nodes, sizeof nodes / sizeof *nodes);
}

static void the_open_store_decides_between_homes(void **state)
{
    static const struct node nodes[] = {
        {"/bin/cometbft", "cometbft start --home @/plain", "CMTHOME=@/linked", "/", "disk1", "linked"},
        {"/bin/simd", "simd start", "DAEMON_HOME=@/plain CMTHOME=@/moved HOME=@/user", "@/linked", "disk2",
         "user/.simapp"},
    };
    check_nodes(nodes, sizeof nodes / sizeof *nodes);
}

static void a_node_without_a_store_needs_a_usual_name(void **state)
{
    static const struct node nodes[] = {
        {"/bin/cometbft", "cometbft start --home @/plain", "HOME=@/user", "/", NULL, "plain"},
        {"/bin/cometbft", "cometbft start", "CMTHOME=@/moved HOME=@/user", "/", NULL, "moved"},
        {"/bin/cometbft", "cometbft start", "HOME=@/user", "/", NULL, "user/.cometbft"},
        {"/bin/my-appd", "my-appd start", "MY_APPD_HOME=@/plain", "/", NULL, "plain"},
        {"/bin/cometbft", "cometbft start --home @/none", "HOME=@/user", "/", NULL, NULL},
    };
    check_nodes(nodes, sizeof nodes / sizeof *nodes);
}

static void a_neighbour_of_a_node_is_none(void **state)
{
    static const struct node nodes[] = {
        {"/bin/exporter", "exporter --home @/plain", "CMTHOME=@/plain", "@/plain", NULL, NULL},
        {"/bin/npm", "npm start", "HOME=@/user", "@/plain", NULL, NULL},
        {"/bin/indexer", "indexer", "HOME=@/user", "@/plain", "disk1", NULL},
    };
    check_nodes(nodes, sizeof nodes / sizeof *nodes);
}

static void the_ports_come_from_the_settings(void **state)
{
    struct tc_program program = {0};
    assert_true(
        recognise(&(struct node){"/c", "c start --rpc.laddr tcp://h:9", "", "/", "plain/data", NULL}, &program));
    assert_int_equal(program.peer_port, 7);
    assert_int_equal(program.rpc_port, 9);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_hint_leads_to_the_home),
        cmocka_unit_test(the_open_store_decides_between_homes),
        cmocka_unit_test(a_node_without_a_store_needs_a_usual_name),
        cmocka_unit_test(a_neighbour_of_a_node_is_none),
        cmocka_unit_test(the_ports_come_from_the_settings),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
