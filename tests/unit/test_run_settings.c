/* Settings that a run takes from its nodes' home directories: the slowest node counts, and the cluster file takes
 * precedence. */
#define _GNU_SOURCE
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "checks_fixture.h"
#include "proxy/nodes/attach/settings.h"
#include "proxy/wire/cometbft/protocol.h"

#define MS UINT64_C(1000000)

struct world {
    struct tc_scenario scenario;
    struct checked_run run;
    char dir[64];
};

static void write_file(const struct world *w, unsigned node, const char *text)
{
    char path[128];
    snprintf(path, sizeof path, "%s/%u", w->dir, node);
    assert_int_equal(mkdir(path, 0700), 0);
    snprintf(path, sizeof path, "%s/%u/config", w->dir, node);
    assert_int_equal(mkdir(path, 0700), 0);
    snprintf(path, sizeof path, "%s/%u/config/config.toml", w->dir, node);
    FILE *out = fopen(path, "w");
    assert_non_null(out);
    fputs(text, out);
    assert_int_equal(fclose(out), 0);
}

/* Four nodes with these configurations; NULL: a home without a configuration, "-": no home. */
static struct world *open_world(const char *const texts[4])
{
    struct world *w = calloc(1, sizeof *w);
    assert_non_null(w);
    snprintf(w->dir, sizeof w->dir, "/tmp/test_run_settings-XXXXXX");
    assert_non_null(mkdtemp(w->dir));
    for (unsigned i = 0; i < 4; i++) {
        if (texts[i] && strcmp(texts[i], "-") == 0)
            continue;
        snprintf(w->scenario.cluster.nodes[i].home, TC_PATH_MAX, "%s/%u", w->dir, i);
        if (texts[i])
            write_file(w, i, texts[i]);
    }
    w->run = (struct checked_run){
        .session.cluster = {.n = 4, .f = 1, .view_timeout_ns = 500 * MS, .view_timeout_max_ns = 8000 * MS},
        .session.protocol = &tc_cometbft};
    connect_run(&w->run, &w->scenario);
    return w;
}

static void close_world(struct world *w)
{
    char path[128];
    static const char *const parts[] = {"/config/config.toml", "/config", ""};
    for (unsigned i = 0; i < 4; i++)
        for (unsigned k = 0; k < 3; k++) {
            snprintf(path, sizeof path, "%s/%u%s", w->dir, i, parts[k]);
            remove(path);
        }
    assert_int_equal(rmdir(w->dir), 0);
    free(w);
}

static void read_world(struct world *w)
{
    struct tc_error err = {0};
    assert_int_equal(tc_run_settings(&w->run.nodes, &err), 0);
}

/* A node that proposes after 10 s must not count as failed after half a second. */
static void the_slowest_node_counts(void **state)
{
    static const char *const texts[] = {"[consensus]\ntimeout_propose = \"10s\"\ntimeout_commit = \"1ms\"\n",
                                        "[consensus]\ntimeout_commit = \"5s\"\n[p2p]\npex = false\n",
                                        "[p2p]\nmax_packet_msg_payload_size = 10240\n", NULL};
    struct world *w = open_world(texts);
    read_world(w);
    assert_int_equal(w->run.session.cluster.view_timeout_ns, 12000 * MS);
    assert_int_equal(w->run.session.cluster.view_timeout_max_ns, 12000 * MS);
    assert_int_equal(w->run.session.cluster.decision_wait_ns, 5000 * MS);
    assert_false(w->run.session.cluster.waits_for_work);
    assert_int_equal(tc_run_packet_bytes(2), 10240);
    assert_int_equal(tc_run_packet_bytes(0), 1024);
    assert_int_equal(tc_run_packet_bytes(3), 0); /* unknown */
    assert_true(tc_run_finds_peers(0) && !tc_run_finds_peers(1) && !tc_run_finds_peers(3));
    close_world(w);
}

static void the_cluster_file_takes_precedence(void **state)
{
    static const char *const texts[] = {"[consensus]\ntimeout_propose = \"10s\"\n", "-", "-", "-"};
    struct world *w = open_world(texts);
    w->scenario.cluster.view_timeout_given = true;
    read_world(w);
    assert_int_equal(w->run.session.cluster.view_timeout_ns, 500 * MS);
    assert_int_equal(w->run.session.cluster.decision_wait_ns, 1000 * MS);
    close_world(w);
}

static void without_homes_the_defaults_apply(void **state)
{
    static const char *const texts[] = {"-", "-", "-", "-"};
    struct world *w = open_world(texts);
    read_world(w);
    assert_int_equal(w->run.session.cluster.view_timeout_ns, 5000 * MS);
    assert_int_equal(w->run.session.cluster.round_delta_ns, 1500 * MS);
    assert_int_equal(w->run.session.cluster.decision_wait_ns, 1000 * MS);
    close_world(w);
}

static void started_nodes_have_turncoats_settings(void **state)
{
    static const char *const texts[] = {"-", "-", "-", "-"};
    struct world *w = open_world(texts);
    w->scenario.cluster.start = w->scenario.cluster.view_timeout_given = true;
    w->run.session.cluster.view_timeout_ns = 1000 * MS;
    read_world(w);
    assert_int_equal(w->run.session.cluster.view_timeout_ns, 1600 * MS);
    assert_int_equal(w->run.session.cluster.decision_wait_ns, 200 * MS);
    close_world(w);
}

/* One node that waits for transactions does not stop the chain, since the others propose. Two of four do. */
static void a_cluster_is_idle_if_too_many_nodes_wait(void **state)
{
    static const char waits[] = "[consensus]\ncreate_empty_blocks = false\n";
    static const char *const one[] = {waits, "\n", "\n", "\n"}, *const two[] = {waits, waits, "\n", "\n"},
                             *const known[] = {waits, "-", "-", "-"};
    const char *const *const worlds[] = {one, two, known};
    for (int i = 0; i < 3; i++) {
        struct world *w = open_world(worlds[i]);
        read_world(w);
        assert_int_equal(w->run.session.cluster.waits_for_work, i > 0);
        close_world(w);
    }
}

static void observe_sent(struct world *w, enum tc_kind kind, uint64_t sequence)
{
    struct tc_statement statement = {.kind = kind, .has_sequence = true, .sequence = sequence};
    const struct tc_message m = {.statements = &statement, .statement_count = 1};
    tc_run_idling_observe(&w->run.checks,
                          &(struct tc_observation){.kind = TC_OBS_MESSAGE, .message = {.message = &m, .sent = true}});
}

/* Nodes whose processes cannot be read may have a flag that their files do not show. */
static void only_blocks_without_requests_show_that_unknown_nodes_do_not_wait(void **state)
{
    static const char *const texts[] = {"\n", "\n", "\n", "\n"};
    struct world *w = open_world(texts);
    read_world(w);
    for (uint64_t sequence = 1; sequence <= 9; sequence++) {
        observe_sent(w, TC_KIND_PROPOSE, sequence);
        observe_sent(w, sequence % 3 == 0 ? TC_KIND_REQUEST : TC_KIND_PROPOSE, sequence);
        tc_run_idling_observe(&w->run.checks, &(struct tc_observation){.kind = TC_OBS_PHASE});
        assert_true(w->run.session.cluster.waits_for_work);
    }
    for (uint64_t sequence = 10; sequence <= 13; sequence++)
        observe_sent(w, TC_KIND_PROPOSE, sequence);
    assert_false(w->run.session.cluster.waits_for_work);
    close_world(w);
    w = open_world(texts);
    w->scenario.cluster.idles_given = true; /* as false */
    observe_sent(w, TC_KIND_PROPOSE, 1);
    assert_false(w->run.session.cluster.waits_for_work);
    close_world(w);
}

static void an_invalid_file_is_an_error(void **state)
{
    static const char *const texts[] = {"", "[p2p]\npex = maybe\n", "", ""};
    struct world *w = open_world(texts);
    struct tc_error err = {0};
    assert_int_equal(tc_run_settings(&w->run.nodes, &err), TC_EUSAGE);
    assert_non_null(strstr(err.text, "home of replica 1: "));
    assert_non_null(strstr(err.text, "/1/config/config.toml: line 2: p2p.pex: expected true or false, found maybe"));
    close_world(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_slowest_node_counts),
        cmocka_unit_test(the_cluster_file_takes_precedence),
        cmocka_unit_test(without_homes_the_defaults_apply),
        cmocka_unit_test(started_nodes_have_turncoats_settings),
        cmocka_unit_test(a_cluster_is_idle_if_too_many_nodes_wait),
        cmocka_unit_test(only_blocks_without_requests_show_that_unknown_nodes_do_not_wait),
        cmocka_unit_test(an_invalid_file_is_an_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
