/* Which of the mounted homes belongs to which CometBFT node. */
#define _GNU_SOURCE
#include "injectors/process/process.h"
#include "proxy/nodes/cometbft/home.h"
#include "proxy/nodes/driver/launch_files.h"
#include "proxy/nodes/start/open.h"
#include "script_fixture.h"

#include <sodium.h>

static char folder[32];

static int enter_folder(void **state)
{
    snprintf(folder, sizeof folder, "/tmp/tc-mounted-XXXXXX");
    return sodium_init() < 0 || !mkdtemp(folder) || chdir(folder);
}

static int leave_folder(void **state)
{
    tc_files_discard(folder);
    return chdir("/");
}

static void put(const char *directory, const char *name, const char *text)
{
    char path[128];
    assert_int_equal(tc_files_make_path(directory, NULL), 0);
    snprintf(path, sizeof path, "%s/%s", directory, name);
    FILE *file = fopen(path, "w");
    assert_true(file && fputs(text, file) >= 0 && fclose(file) == 0);
}

/* Makes net/NAME/chain, whose list of peers has its own id at this address. */
static void make_home(char name, const char *address)
{
    uint8_t seed[32] = {(uint8_t)name}, public[32], secret[64];
    char config[32], text[256], encoded[96], id[TC_IDENTITY_ID_SIZE];
    crypto_sign_seed_keypair(public, secret, seed);
    sodium_bin2base64(encoded, sizeof encoded, secret, sizeof secret, sodium_base64_VARIANT_ORIGINAL);
    tc_cometbft_identities.id(public, id);
    snprintf(config, sizeof config, "net/%c/chain/config", name);
    snprintf(text, sizeof text, "{\"priv_key\":{\"type\":\"tendermint/PrivKeyEd25519\",\"value\":\"%s\"}}", encoded);
    put(config, "node_key.json", text);
    snprintf(text, sizeof text, "[p2p]\npersistent_peers = \"%s@%s\"\n", id, address);
    put(config, "config.toml", text);
    put(config, "genesis.json", "{\"chain_id\": \"mounted\"}");
}

/* `entries` are those of two replicas, which otherwise mount all homes. */
static void assert_homes(const char *entries, const char *first, const char *second)
{
    static struct tc_cluster_spec spec;
    struct tc_error err = {0};
    char text[512];
    snprintf(
        text, sizeof text,
        "return cluster { protocol = 'cometbft', n = 2, image = 'x', mounts = { { source = 'net', target = '/n' } },"
        "address = function(id) return '10.0.0.' .. id + 1 .. ':7' end, replicas = { %s } }",
        entries);
    put(".", "cluster.lua", text);
    if (tc_cluster_open(TC_SOURCE_LUA_DIR, "cluster.lua", false, &spec, &err) != 0)
        fail_msg("%s", err.text);
    assert_string_equal(spec.nodes[0].home, first);
    assert_string_equal(spec.nodes[1].home, second);
}

static void the_dialled_address_decides(void **state)
{
    make_home('a', "10.0.0.2:7");
    make_home('b', "alias:7");
    assert_homes("{ names = { 'alias' }, start = 'cat /n/a/chain' }, {}", "net/b/chain", "net/a/chain");
    assert_homes("{ home = 'net/a/chain' }, { home = 'net/b/chain' }", "net/a/chain", "net/b/chain");
}

static void otherwise_commands_and_mounts_decide(void **state)
{
    make_home('a', "elsewhere:7");
    make_home('b', "elsewhere:8");
    assert_homes("{}, {}", "", "");
    assert_homes("{ start = 'x --home=/n/b/chain' }, { environment = { H = '/n/a/chain' } }", "net/b/chain",
                 "net/a/chain");
    assert_homes("{ mounts = { { source = 'net/b', target = '/n' } } }, { mounts = {} }", "net/b/chain", "");
    assert_homes("{}, { mounts = {} }", "", "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_dialled_address_decides),
        cmocka_unit_test(otherwise_commands_and_mounts_decide),
    };
    return cmocka_run_group_tests(tests, enter_folder, leave_folder);
}
