/* Certificates in cluster files. */
#include "scenario_fixture.h"

/* The entries stand in line 3. */
#define CLUSTER(entries)                                                                                               \
    "return scenario \"x\" { summary = \"s\",\n cluster = cluster { protocol = \"pbft\", n = 4, address = "            \
    "function(id) return \"10.1.0.\" .. id + 1 .. \":7000\" end,\n " entries " } }"
#define FILES(name) "{ certificate = " name " .. \".crt\", key = " name " .. \".key\" }"

static void each_replica_has_a_certificate(void **state)
{
    struct tc_error err = {0};
    assert_int_equal(load_text(CLUSTER("tls = function(id) return " FILES("id") " end"), &err), 0);
    assert_string_equal(scenario->cluster.nodes[3].tls.certificate, "3.crt");
    assert_string_equal(scenario->cluster.nodes[3].tls.key, "3.key");
    assert_string_equal(scenario->cluster.nodes[3].tls.ca, "");
    assert_int_equal(scenario->cluster.nodes[3].tls.line, 3);
    assert_int_equal(load_text(CLUSTER("tls = { certificate = \"all.crt\", key = \"all.key\", ca = \"ca.crt\" }, "
                                       "load = { tls = " FILES("\"client\"") " }"),
                               &err),
                     0);
    assert_string_equal(scenario->cluster.nodes[0].tls.ca, "ca.crt");
    assert_string_equal(scenario->cluster.nodes[2].tls.certificate, "all.crt");
    assert_string_equal(scenario->cluster.client_tls.key, "client.key");
    assert_int_equal(
        load_text(CLUSTER("tls = { certificate = \"a.p12\", password = \"x\", client_certificate = \"b.p12\" }"), &err),
        0);
    assert_string_equal(scenario->cluster.nodes[1].tls.password, "x");
    assert_string_equal(scenario->cluster.nodes[1].tls.client_certificate, "b.p12");
    assert_int_equal(load_text(CLUSTER("id = \"x\""), &err), 0);
    assert_string_equal(scenario->cluster.nodes[0].tls.certificate, "");
}

static void mistakes(void **state)
{
    refused(3, CLUSTER("tls = \"node.crt\""), "expected a table like { certificate = ");
    refused(3, CLUSTER("tls = { key = \"a.key\" }"), "tls.certificate: expected a file with PEM, DER or PKCS#12");
    refused(3, CLUSTER("tls = { certificate = \"a.p12\", client_key = \"a.key\" }"),
            "tls.client_certificate: expected");
    refused(3, CLUSTER("tls = { certificate = \"a.crt\", key = 7 }"), "tls.key: expected ");
    refused(3, CLUSTER("tls = { certificate = \"a.crt\", key = \"a.key\", cert = 1 }"), "unknown key 'cert' in tls");
    refused(3, CLUSTER("replicas = { { tls = " FILES("\"a\"") " }, {}, {}, {} }"), "replica 1 has no tls, others have");
    refused(3, CLUSTER("listen = \"per-destination\", tls = " FILES("\"a\"")), "expected \"per-link\" with tls");
    refused(2, "return scenario \"x\" { summary = \"s\",\n cluster = reference { n = 4, tls = " FILES("\"a\"") " } }",
            "the replicas of reference { … } have plain links");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(each_replica_has_a_certificate, set_up, tear_down),
        cmocka_unit_test_setup_teardown(mistakes, set_up, tear_down)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
