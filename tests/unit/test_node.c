/* Real replicas and clients. This program also runs as the processes that the launcher starts ("replica", "client"), so
 * that the test depends on no other command line. With TC_SOAK_KILLS=N TC_SOAK_MS=M in the environment it kills N times
 * and prints the results of the load; TC_SOAK_PROGRAM names another program to start. */
#define _GNU_SOURCE
#include "proxy/base/random.h"
#include "reference/node/client.h"
#include "reference/node/node.h"

#include <setjmp.h>
#include <signal.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "node_cluster.h"

/* ---- the processes under test ---- */

static const char *find_argument(int argc, char **argv, const char *name, const char *otherwise)
{
    for (int i = 2; i + 1 < argc; i++)
        if (strcmp(argv[i], name) == 0)
            return argv[i + 1];
    return otherwise;
}

static int run_replica(int argc, char **argv)
{
    struct tc_error err = {0};
    struct tc_node_options options = {.config_path = find_argument(argc, argv, "--config", ""),
                                      .key_path = find_argument(argc, argv, "--key", ""),
                                      .data_dir = find_argument(argc, argv, "--data", ""),
                                      .id = (uint16_t)atoi(find_argument(argc, argv, "--id", "0")),
                                      .listen_fd = atoi(find_argument(argc, argv, "--listen-fd", "-1"))};
    int rc = tc_node_run(&options, &err);
    if (rc < 0)
        (void)fprintf(stderr, "%s\n", err.text);
    return tc_error_exit(rc);
}

static int run_client(int argc, char **argv)
{
    struct tc_error err = {0};
    struct tc_client_options options = {.config_path = find_argument(argc, argv, "--config", ""),
                                        .key_dir = find_argument(argc, argv, "--key-dir", ""),
                                        .clients = (uint32_t)atoi(find_argument(argc, argv, "--clients", "0")),
                                        .rate_per_s = atof(find_argument(argc, argv, "--rate", "0")),
                                        .value_bytes = (uint32_t)atoi(find_argument(argc, argv, "--value-bytes", "0")),
                                        .operations_max =
                                            strtoull(find_argument(argc, argv, "--operations", "0"), NULL, 10),
                                        .seed = strtoull(find_argument(argc, argv, "--seed", "0"), NULL, 10)};
    int rc = tc_client_run(&options, &err);
    if (rc < 0)
        (void)fprintf(stderr, "%s\n", err.text);
    return tc_error_exit(rc);
}

/* ---- the tests ---- */

static void terminate(const struct cluster *c, uint16_t node)
{
    const int pid = tc_supervisor_pid(c->supervisor, node);
    assert_true(pid > 0);
    assert_int_equal(kill(-pid, SIGTERM), 0);
}

static void test_a_cluster_serves_a_load_and_exits(void **state)
{
    struct tc_scenario scenario = four_replicas((uint32_t)from_environment("TC_SOAK_CLIENTS", 4));
    scenario.load.value_bytes = (uint32_t)from_environment("TC_SOAK_VALUE", 64);
    uint64_t ms = from_environment("TC_SOAK_MS", 0);
    struct cluster *c = start_cluster(&scenario);
    assert_true(wait_until(c, replies_reach, 200));
    uint64_t replies = c->replies, decisions = c->decisions, begin_ns = tc_loop_clock_ns();
    if (ms) {
        (void)wait_until(c, time_reaches, begin_ns + ms * 1000000);
        double seconds = (double)(tc_loop_clock_ns() - begin_ns) / 1e9;
        print_message("%.0f ops/s, %.0f decisions/s\n", (double)(c->replies - replies) / seconds,
                      (double)(c->decisions - decisions) / seconds);
    }
    assert_int_equal(c->exits, 0);
    terminate(c, TC_CLIENT_FIRST);
    assert_true(wait_until(c, exits_reach, 1));
    assert_int_equal(c->status[TC_CLIENT_FIRST], 0);
    assert_true(wait_until(c, load_printed, 0));
    print_message("%s\n", c->load);
    assert_non_null(strstr(c->load, "\"failed\":0"));
    for (uint16_t i = 0; i < 4; i++)
        terminate(c, i);
    assert_true(wait_until(c, exits_reach, 5));
    for (uint16_t i = 0; i < 4; i++) {
        assert_int_equal(c->status[i], 0);
        assert_int_equal(c->starts[i], 1);
        assert_true(c->highest[i] > 0);
    }
    assert_int_equal(c->divergences, 0);
    assert_int_equal(c->twice, 0);
    assert_int_equal(c->malformed, 0);
    assert_int_equal(c->out_of_order, 0);
    assert_int_equal(c->complaints, 0);
    stop_cluster(c);
}

/* One more round of kill -9: one random replica, or all at once, down for up to 0.4 s. */
static void kill_and_restart(struct cluster *c, uint64_t h, bool all)
{
    struct tc_error err = {0};
    uint16_t victim = (uint16_t)tc_random_below(h, 4);
    uint64_t down_ns = tc_random_below(tc_random_mix(h, 1), 400) * 1000000;
    for (uint16_t i = 0; i < 4; i++)
        if (all || i == victim)
            assert_int_equal(tc_supervisor_act(c->supervisor, i, TC_KILL, &err), 0);
    (void)wait_until(c, time_reaches, tc_loop_clock_ns() + down_ns);
    for (uint16_t i = 0; i < 4; i++)
        if (all || i == victim)
            assert_int_equal(tc_supervisor_act(c->supervisor, i, TC_RESTART, &err), 0);
    uint64_t replies = c->replies, from_ns = tc_loop_clock_ns();
    if (!wait_until(c, replies_reach, c->replies + 100 + tc_random_below(tc_random_mix(h, 2), 200)))
        fail_msg("kill of replica %u%s: %llu replies in 20 s", (unsigned)victim, all ? " and all others" : "",
                 (unsigned long long)(c->replies - replies));
    if (getenv("TC_SOAK_KILLS"))
        print_message("kill of %s%u, down %llu ms, then %llu replies in %.0f ms\n", all ? "all and " : "",
                      (unsigned)victim, (unsigned long long)(down_ns / 1000000),
                      (unsigned long long)(c->replies - replies), (double)(tc_loop_clock_ns() - from_ns) / 1e6);
    assert_int_equal(c->divergences, 0);
}

/* Repeated kill -9 under load, every fourth time of all replicas at once: no replica contradicts another, no
 * acknowledged operation is lost, and the cluster keeps deciding. */
static void test_kills_under_load_lose_nothing(void **state)
{
    struct tc_scenario scenario = four_replicas(4);
    uint64_t expected_starts = 4;
    uint64_t kills = from_environment("TC_SOAK_KILLS", 4), seed = from_environment("TC_SOAK_SEED", 1);
    struct cluster *c = start_cluster(&scenario);
    assert_true(wait_until(c, replies_reach, 100));
    for (uint64_t i = 0; i < kills; i++) {
        bool all = i % 4 == 3;
        kill_and_restart(c, tc_random_mix(seed, i), all);
        expected_starts += all ? 4 : 1;
    }
    uint64_t highest = 0;
    for (int i = 0; i < 4; i++)
        highest = c->highest[i] > highest ? c->highest[i] : highest;
    assert_true(wait_until(c, replica_0_reaches, highest)); /* killed replicas catch up */
    terminate(c, TC_CLIENT_FIRST);
    assert_true(wait_until(c, load_printed, 0));
    print_message("%s\n%llu decisions, %llu replayed, %llu stable\n", c->load, (unsigned long long)c->decisions,
                  (unsigned long long)c->replayed, (unsigned long long)c->stable);
    uint64_t starts = c->starts[0] + c->starts[1] + c->starts[2] + c->starts[3];
    assert_int_equal(starts, expected_starts);
    assert_int_equal(c->divergences, 0);
    assert_int_equal(c->twice, 0);
    assert_int_equal(c->malformed, 0);
    assert_non_null(strstr(c->load, "\"failed\":0"));
    stop_cluster(c);
}

static void test_open_loop(void **state)
{
    struct tc_scenario scenario = four_replicas(2);
    scenario.load.mode = TC_LOAD_OPEN;
    scenario.load.rate_per_s = 40;
    struct cluster *c = start_cluster(&scenario);
    assert_true(wait_until(c, replies_reach, 20));
    /* 40 more are due within a second: never earlier, later on a busy machine */
    uint64_t begin_ns = tc_loop_clock_ns();
    assert_true(wait_until(c, replies_reach, c->replies + 40));
    assert_in_range(tc_loop_clock_ns() - begin_ns, UINT64_C(700000000), WAIT_NS);
    stop_cluster(c);
}

/* A restarted client continues with timestamps that are new to the cluster. */
static void test_a_restarted_client_uses_new_timestamps(void **state)
{
    struct tc_error err = {0};
    struct tc_scenario scenario = four_replicas(1);
    struct cluster *c = start_cluster(&scenario);
    assert_true(wait_until(c, replies_reach, 20));
    assert_int_equal(tc_supervisor_act(c->supervisor, TC_CLIENT_FIRST, TC_RESTART, &err), 0);
    assert_true(wait_until(c, exits_reach, 1));
    assert_true(wait_until(c, replies_reach, c->replies + 20));
    stop_cluster(c);
}

/* A replica exits normally when its output is closed, even if no line of it was ever read. */
static void test_a_replica_exits_when_its_output_is_closed(void **state)
{
    struct tc_error err = {0};
    struct tc_scenario scenario = four_replicas(1);
    struct cluster *c = start_cluster(&scenario);
    assert_true(wait_until(c, replies_reach, 10));
    close(c->outputs[3].fd);
    c->outputs[3].fd = -1;
    assert_true(wait_until(c, exits_reach, 1));
    assert_int_equal(c->status[3], 0);
    assert_int_equal(tc_supervisor_act(c->supervisor, 3, TC_RESTART, &err), 0);
    assert_true(wait_until(c, output_comes, 3));
    close(c->outputs[3].fd);
    c->outputs[3].fd = -1;
    assert_true(wait_until(c, exits_reach, 2));
    assert_int_equal(c->status[3], 0);
    assert_true(wait_until(c, replies_reach, c->replies + 20));
    stop_cluster(c);
}

static int run_node(const char *dir, uint16_t id, const char *key, struct tc_error *err)
{
    static char config[PATH_SIZE], key_path[PATH_SIZE], data[PATH_SIZE];
    (void)snprintf(config, sizeof config, "%s/nodes/node0.json", dir);
    (void)snprintf(key_path, sizeof key_path, "%s/nodes/%s", dir, key);
    (void)snprintf(data, sizeof data, "%s/data", dir);
    struct tc_node_options options = {
        .config_path = config, .key_path = key_path, .data_dir = data, .id = id, .listen_fd = -1};
    memset(err, 0, sizeof *err);
    return tc_node_run(&options, err);
}

static void test_invalid_keys_and_used_ports_are_errors(void **state)
{
    struct tc_scenario scenario = four_replicas(1);
    struct tc_error err;
    char path[PATH_SIZE];
    struct cluster *c = start_cluster(&scenario);
    assert_true(wait_until(c, replies_reach, 1));
    assert_int_equal(run_node(c->dir, 4, "node0.key", &err), TC_EUSAGE);
    assert_int_equal(run_node(c->dir, 0, "node1.key", &err), TC_EKEY); /* another node's key */
    assert_non_null(strstr(err.text, "not the key of node 0"));
    assert_int_equal(run_node(c->dir, 0, "missing.key", &err), TC_EKEY);
    assert_int_equal(run_node(c->dir, 0, "node0.key", &err), TC_EUNREACHABLE); /* its port is taken */
    (void)snprintf(path, sizeof path, "%s/data/0000000000000001.wal", c->dir);
    FILE *file = fopen(path, "r+b");
    assert_non_null(file);
    assert_int_equal(fwrite("garbage!", 1, 8, file), 8);
    assert_int_equal(fclose(file), 0);
    assert_int_equal(run_node(c->dir, 0, "node0.key", &err), TC_EMALFORMED);
    assert_non_null(strstr(err.text, "0000000000000001.wal: offset 0"));
    stop_cluster(c);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(test_a_cluster_serves_a_load_and_exits, teardown),
        cmocka_unit_test_teardown(test_kills_under_load_lose_nothing, teardown),
        cmocka_unit_test_teardown(test_open_loop, teardown),
        cmocka_unit_test_teardown(test_a_restarted_client_uses_new_timestamps, teardown),
        cmocka_unit_test_teardown(test_a_replica_exits_when_its_output_is_closed, teardown),
        cmocka_unit_test_teardown(test_invalid_keys_and_used_ports_are_errors, teardown),
    };
    if (sodium_init() < 0)
        return 70;
    if (argc > 1 && strcmp(argv[1], "replica") == 0)
        return run_replica(argc, argv);
    if (argc > 1 && strcmp(argv[1], "client") == 0)
        return run_client(argc, argv);
    /* For the child processes only (this process has read its options already): the leak check at exit attaches to its
     * own process with ptrace, which occasionally never ends under the supervisor. tc_node_run in
     * test_invalid_keys_and_used_ports_are_errors is still checked. */
    (void)setenv("ASAN_OPTIONS", "detect_leaks=0", 1);
    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
