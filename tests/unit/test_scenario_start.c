/* How a cluster file starts its replicas: several commands, long ones, and the waits. */
#include "scenario_fixture.h"

#define CLUSTER(entries)                                                                                               \
    "return scenario \"x\" { summary = \"s\",\n cluster = cluster { n = 4, address = function(id) return \"h:\" .. "   \
    "id + 1 end,\n" entries " } }"

static void commands_beside_are_lines_or_lists(void **state)
{
    struct tc_error err = {0};
    assert_int_equal(
        load_text(CLUSTER("start = './node', beside = function(id) return { './w ' .. id, { 'm', '-v' } } end,"
                          "load = { start = './client', beside = { './other' } }"),
                  &err),
        0);
    const struct tc_start_spec *start = &scenario->cluster.nodes[2].start;
    assert_int_equal(start->beside_count, 2);
    assert_int_equal(start->beside[0].argument_count, 3);
    assert_memory_equal(start->beside[0].command, "/bin/sh\0-c\0./w 2", sizeof "/bin/sh\0-c\0./w 2");
    assert_int_equal(start->beside[1].argument_count, 2);
    assert_memory_equal(start->beside[1].command, "m\0-v", sizeof "m\0-v");
    assert_int_equal(scenario->cluster.clients.beside_count, 1);
}

static void commands_may_be_long(void **state)
{
    struct tc_error err = {0};
    assert_int_equal(
        load_text(
            CLUSTER("start = { ('x'):rep(65535) }, stop = ('y'):rep(9000), environment = { A = ('z'):rep(9000) }"),
            &err),
        0);
    const struct tc_start_spec *start = &scenario->cluster.nodes[3].start;
    assert_int_equal(strlen(start->command), 65535);
    assert_int_equal(strlen(start->stop), 9000);
    assert_int_equal(strlen(start->environment), 9002);
}

static void waits_are_seconds(void **state)
{
    struct tc_error err = {0};
    assert_int_equal(load_text(CLUSTER("ready_timeout = 1.5, decision_timeout = 0"), &err), 0);
    assert_int_equal(scenario->cluster.ready_timeout_ns, 1500000000);
    assert_true(scenario->cluster.decision_timeout_given);
    assert_int_equal(scenario->cluster.decision_timeout_ns, 0);
}

static void mistakes(void **state)
{
    refused(3, CLUSTER("start = { ('x'):rep(65536) }"), "start: expected at most 65535 bytes");
    refused(3, CLUSTER("start = 'a', beside = 'b'"), "beside: expected a list of commands");
    refused(3, CLUSTER("start = 'a', beside = { 'b', '--id' }"), "beside: expected a list of commands");
    refused(3, CLUSTER("start = 'a', beside = { {} }"), "beside: expected a command");
    refused(3, CLUSTER("start = 'a', beside = { ('x'):rep(17):byte(1, 17) }"),
            "expected at most 16 commands, found 17");
    refused(3, CLUSTER("beside = { 'b' }"), "expected a start");
    refused(3, CLUSTER("mounts = { { target = 'data' } }"), "expected an absolute path as target");
    refused(3, CLUSTER("mounts = { { target = '/a', source = 'a', volume = 'a' } }"), "found several");
    refused(3, CLUSTER("mounts = { { target = '/a', volume = '../a' } }"), "expected a volume's name");
    refused(3, CLUSTER("names = { 'a b' }"), "expected host names");
    refused(3, CLUSTER("workdir = 'app'"), "workdir: expected an absolute path");
    refused(3, CLUSTER("healthy = {}"), "healthy: expected a command");
    refused(3, CLUSTER("image = 'a', after = { 2 }"), "would never start");
    refused(3, CLUSTER("image = 'a', after = { 4 }"), "would never start");
    refused(3, CLUSTER("image = 'a', setup = { 'b' }"), "setup: expected a list");
    refused(3, CLUSTER("image = 'a', setup = { {} }"), "found neither");
    refused(3, CLUSTER("ready_timeout = 0"), "ready_timeout: expected");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(commands_beside_are_lines_or_lists, set_up, tear_down),
        cmocka_unit_test_setup_teardown(commands_may_be_long, set_up, tear_down),
        cmocka_unit_test_setup_teardown(waits_are_seconds, set_up, tear_down),
        cmocka_unit_test_setup_teardown(mistakes, set_up, tear_down)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
