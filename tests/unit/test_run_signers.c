/* Public keys that nodes report about themselves. Replicas 0 and 1 have known keys, 2 has only a home, 3 not even that.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "proxy/wire/cometbft/protocol.h"

#include "checks_fixture.h"
#include "proxy/nodes/attach/settings.h"
#include "proxy/nodes/diagnose/links.h"
#include "proxy/nodes/diagnose/network.h"
#include "proxy/nodes/diagnose/signers.h"

static struct tc_scenario scenario;
static struct checked_run run;
static struct tc_run_network network;
static struct tc_error refused;
static bool is_remote, is_late, is_hidden;

struct tc_run_network *tc_run_network(const struct tc_run_checks *checks)
{
    return &network;
}

bool tc_run_links_have_unknown_signers(const struct tc_run_checks *checks)
{
    return is_late;
}

bool tc_run_signs_remotely(const struct tc_run_nodes *nodes, uint16_t node)
{
    return is_remote;
}

void tc_run_first_powers(struct tc_run_nodes *nodes)
{
}

void tc_judge_links_hidden(struct tc_judge *judge, const char *why)
{
    is_hidden = true;
}

static void record_refusal(void *self, const struct tc_error *err)
{
    refused = *err;
}

static struct tc_rpc_identity make_identity(uint8_t whose)
{
    struct tc_rpc_identity identity = {.network = "chain", .has_key = true, .key.len = TC_PUBLIC_KEY_SIZE};
    memset(identity.public_key, whose + 1, TC_PUBLIC_KEY_SIZE);
    memcpy(identity.key.bytes, identity.public_key, TC_PUBLIC_KEY_SIZE);
    return identity;
}

/* Returns the replica that has the key afterwards. */
static uint16_t report(uint16_t node, uint8_t whose)
{
    const struct tc_rpc_identity identity = make_identity(whose);
    tc_run_signer_reported(&run.checks, node, &identity);
    return tc_keyring_find(run.session.keys, 4, identity.public_key);
}

static int setup(void **state)
{
    static struct tc_identity peer_keys[4];
    run = (struct checked_run){.session = {.cluster = {.id = "chain", .n = 4},
                                           .protocol = &tc_cometbft,
                                           .keys = tc_keyring_new(TC_SCHEME_ED25519),
                                           .judge = (struct tc_judge *)&run},
                               .nodes.peer_keys = peer_keys,
                               .checks = {.links = (struct tc_run_links *)&run, .abort = record_refusal}};
    connect_run(&run, &scenario);
    refused = (struct tc_error){0};
    is_remote = is_late = is_hidden = false;
    for (uint8_t node = 0; node < 3; node++)
        strcpy(scenario.cluster.nodes[node].home, "home");
    for (uint8_t node = 0; node < 2; node++)
        assert_int_equal(tc_keyring_add_public(run.session.keys, node, make_identity(node).public_key), 0);
    return 0;
}

static int teardown(void **state)
{
    tc_keyring_free(run.session.keys);
    return 0;
}

static void a_key_that_comes_after_votes_hides_the_links(void **state)
{
    assert_int_equal(tc_run_signer_awaited(&run.checks), 2);
    assert_int_equal(report(2, 2), 2);
    assert_int_equal(tc_run_signer_awaited(&run.checks), TC_NODE_NONE);
    assert_false(is_hidden);
    is_late = true;
    assert_int_equal(report(3, 3), 3);
    assert_true(is_hidden);
}

static void only_a_remote_signer_replaces_a_key_file(void **state)
{
    assert_int_equal(report(0, 9), TC_NODE_NONE);
    is_remote = true;
    assert_int_equal(report(0, 9), 0);
    assert_int_equal(refused.code, 0);
}

static void the_key_of_another_replica_is_not_taken(void **state)
{
    assert_int_equal(report(3, 1), 1);
    assert_null(tc_keyring_public(run.session.keys, 3));
    assert_int_equal(refused.code, 0);
    assert_int_equal(report(2, 1), 1);
    assert_int_equal(refused.code, TC_EUSAGE);
    assert_non_null(strstr(refused.text, "replica 2: expected a key of its own"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_key_that_comes_after_votes_hides_the_links, setup, teardown),
        cmocka_unit_test_setup_teardown(only_a_remote_signer_replaces_a_key_file, setup, teardown),
        cmocka_unit_test_setup_teardown(the_key_of_another_replica_is_not_taken, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
