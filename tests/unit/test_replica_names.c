/* The user's names of replicas: where they come from, which numbers they replace, and which they must not. */
#include "proxy/nodes/start/names.h"
#include "reports/document/names.h"
#include "reports/document/write.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define FOUR "[\"ann\", \"bob\", \"cy\", \"di\"]"

static void expect_named(const char *list, const char *text, const char *expected)
{
    struct tc_buf out = {0};
    json_t *names = json_loads(list, 0, NULL);
    assert_non_null(names);
    tc_names_apply(names, text, &out);
    assert_false(out.failed);
    assert_string_equal(tc_buf_get(&out), expected);
    tc_buf_free(&out);
    json_decref(names);
}

static void each_form_gets_names(void **state)
{
    static const char *const cases[][2] = {
        {"Replica 0's vote reached node 3.", "ann's vote reached di."},
        {"replicas 1, 2 and 3, 2 in all", "bob, cy and di, 2 in all"},
        {"replicas 0–2, c1 and 2 more", "ann, bob, cy, c1 and 2 more"},
        {"replica 1, 3 times", "bob, 3 times"},
        {"#3: drop commit 0→1 view 2 (c0 → 3), signer 2", "#3: drop commit ann→bob view 2 (c0 → di), signer cy"},
        {"turncoat dropped 2 × vote from 0 to 1, 3 (sequence 1 to 2)",
         "turncoat dropped 2 × vote from ann to bob, di (sequence 1 to 2)"},
        {"turncoat dropped vote from 0 to 1. It dropped 2 more by 3 s",
         "turncoat dropped vote from ann to bob. It dropped 2 more by 3 s"},
        {"turncoat delayed vote from 0 to 1 by 2 s", "turncoat delayed vote from ann to bob by 2 s"},
        {"turncoat injected vote from 0 to 1 after 2 s", "turncoat injected vote from ann to bob after 2 s"},
        {"turncoat dropped vote from 0 to 1: why", "turncoat dropped vote from ann to bob: why"},
        {"turncoat held back vote from 0 to 3 nodes", "turncoat held back vote from ann to 3 nodes"},
        {"cut: 0, 1 | 2, 3 | clients", "cut: ann, bob | cy, di | clients"},
        {"0 – 3 refused: replica 0 has", "ann – di refused: ann has"},
        {"cut: 1 ↔ 2, 3", "cut: bob ↔ cy, di"},
        {"it had only 2 (from replicas 0, 1)", "it had only 2 (from ann, bob)"},
        {"it has messages from replicas 0, 1, and needs 3", "it has messages from ann, bob, and needs 3"},
        {"it had those of 2 (replicas 0, 1)", "it had those of 2 (ann, bob)"},
        {"commits: it has those of 0, 1, and needs 3", "commits: it has those of ann, bob, and needs 3"},
        {"aa…01 of view 0: prepares from 0, 3; commits from 2",
         "aa…01 of view 0: prepares from ann, di; commits from cy"},
        {"two values have a quorum of votes: a from 0, 1, 2…ff",
         "two values have a quorum of votes: a from ann, bob, 2…ff"},
        {"replica 2 ended with exit code 1: replica 1 is slow", "cy ended with exit code 1: replica 1 is slow"},
        {"replica 2 stopped responding: node 1 is slow", "cy stopped responding: node 1 is slow"},
        {"replica 0 ended\nits last output:\nnode 1 up", "ann ended\nits last output:\nnode 1 up"},
        {"\"to \\\" replica 1\" came from replica 1", "\"to \\\" replica 1\" came from bob"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        expect_named(FOUR, cases[i][0], cases[i][1]);
}

static void other_numbers_stay(void **state)
{
    static const char *const texts[] = {
        "",
        "replica 4, replica 10, replica 01, replica 99999999999999999999999, replica 1…",
        "expected ids from 0 to 3; shrunk from 3 faults to 1; view 1→2",
        "replicas 0 to 3: a, b",
        "replicas 0, 1, 2 of 3 needed; replicas 2–1; replicas 0–9",
        "slower than other replicas 3 times, a node 1.5 s late, node 1.2.3.4, node c0",
        "turncoat run 'my replica 1' --replicas 3 --out my/node 1/x logs/node-1.log",
        "{ \"drop\", from = 1, to = { 2, 3 }, node = 0 }",
        "the corpus node 1 test/corpus",
        "it exited: no vote of node 1",
        "it halted: no vote of node 1",
        "it panicked: no vote of node 1",
        "a cut line: \"hello replica 1\\",
    };
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        expect_named(FOUR, texts[i], texts[i]);
}

static void unsafe_or_ambiguous_names_are_ignored(void **state)
{
    static const char *const seconds[] = {"\"<b>\"", "\"x\\u001b[2J\"", "\"node 0\"", "\"0\"", "\"c0\"",
                                          "\"\"",    "\"a\"",           "7"};
    char list[128];
    for (size_t i = 0; i < sizeof seconds / sizeof *seconds; i++) {
        snprintf(list, sizeof list, "[\"a\", %s]", seconds[i]);
        expect_named(list, "replicas 0, 1", "replicas 0, 1");
    }
    snprintf(list, sizeof list, "[\"a%063d\"]", 0);
    expect_named(list, "replica 0", "replica 0");
    expect_named("{}", "replica 0", "replica 0");
}

static void parts_of_a_document_keep_their_own_names(void **state)
{
    struct tc_document document;
    struct tc_buf out = {0};
    json_t *outer = json_loads(FOUR, 0, NULL), *inner = json_pack("[s]", "zoe");
    struct tc_doc *root = tc_doc_begin(&document, NULL);
    tc_doc_add(root, TC_DOC_PARAGRAPH, "replica 0");
    tc_doc_name_replicas(tc_doc_add(root, TC_DOC_PARAGRAPH, "replica 0, replica 1"), inner);
    tc_doc_name_replicas(tc_doc_add(root, TC_DOC_PARAGRAPH, "replica 0"), NULL);
    tc_doc_add(root, TC_DOC_COMMAND, "start replica 1");
    tc_doc_add(root, TC_DOC_LISTING, "replica 2");
    tc_doc_add(tc_doc_suite(root, "suite", 0, NULL), TC_DOC_OUTPUT, "replica 3");
    tc_doc_name_replicas(root, outer);
    tc_doc_terminal(&document, false, &out);
    assert_string_equal(tc_buf_get(&out), "ann\nzoe, replica 1\nreplica 0\nstart replica 1\nreplica 2\n");
    tc_doc_junit(&document, &out);
    assert_non_null(strstr(tc_buf_get(&out), "replica 3"));
    tc_buf_free(&out);
    tc_doc_free(&document);
    json_decref(outer);
    json_decref(inner);
}

static void expect_legend(const struct tc_cluster_spec *spec, const char *expected)
{
    struct tc_buf legend = {0};
    json_t *names = tc_cluster_names(spec);
    tc_names_legend(names, &legend);
    assert_string_equal(tc_buf_get(&legend), expected);
    tc_buf_free(&legend);
    json_decref(names);
}

#define SET_BOTH(spec, member, first, second)                                                                          \
    (snprintf((spec).nodes[0].member, sizeof(spec).nodes[0].member, "%s", first),                                      \
     snprintf((spec).nodes[1].member, sizeof(spec).nodes[1].member, "%s", second))

static void the_first_source_that_tells_replicas_apart_is_used(void **state)
{
    static struct tc_cluster_spec spec;
    spec.cluster.n = 2;
    SET_BOTH(spec, address, "10.0.0.1:7000", "10.0.0.2:7000");
    expect_legend(&spec, "");
    SET_BOTH(spec, address, "host:7000", "host:7001");
    expect_legend(&spec, "");
    SET_BOTH(spec, name, "", "mine");
    SET_BOTH(spec, address, "localhost:7000", "localhost:7001");
    expect_legend(&spec, "0 = replica-0, 1 = mine");
    SET_BOTH(spec, name, "", "");
    SET_BOTH(spec, address, "peer.a.test:7000", "peer.b.test:7000");
    expect_legend(&spec, "0 = peer.a.test, 1 = peer.b.test");
    SET_BOTH(spec, address, "a.test:7000", "b.test:7000");
    expect_legend(&spec, "0 = a, 1 = b");
    spec.nodes[0].peers_known = spec.nodes[1].peers_known = true;
    SET_BOTH(spec, home, "net/node0/simd", "net/node1/simd/");
    SET_BOTH(spec, moniker, "A1B2C3D4E5F60718", "B1B2C3D4E5F60718");
    expect_legend(&spec, "0 = node0, 1 = node1");
    SET_BOTH(spec, moniker, "east", "west");
    expect_legend(&spec, "0 = east, 1 = west");
    SET_BOTH(spec, container, "val-1", "val-2");
    SET_BOTH(spec, name, "mine", "");
    expect_legend(&spec, "0 = mine, 1 = val-2");
}

static void a_text_of_the_user_stays(void **state)
{
    json_t *result = json_loads("{\"replica_names\": " FOUR "}", 0, NULL), *copy = json_object();
    tc_names_keep_verbatim(result, "no number");
    assert_null(json_object_get(result, TC_VERBATIM_KEY));
    tc_names_keep_verbatim(result, "replica 3");
    tc_names_keep_verbatim(result, "replica 3 forgot replica 0");
    tc_names_store(copy, tc_names_of(result));
    char *names = json_dumps(copy, 0);
    expect_named(names, "Replica 3 forgot replica 0. Replica 3 was cut off from replica 3.",
                 "Replica 3 forgot replica 0. di was cut off from di.");
    expect_named(names, "turncoat dropped vote from 0 to 3: replica 3",
                 "turncoat dropped vote from ann to di: replica 3");
    expect_named(names, " replica 3 ", " replica 3 ");
    free(names);
    json_decref(copy);
    json_decref(result);
}

static void a_replica_is_found_by_any_of_its_names(void **state)
{
    static struct tc_cluster_spec spec = {.cluster.n = 2};
    static const char *const monikers[] = {"alpha", "bravo"};
    static const char *const second[] = {"yours", "val-2", "bravo", "m2", "10.0.0.2"};
    struct tc_error err = {0};
    uint16_t node = 0;
    SET_BOTH(spec, name, "mine", "yours");
    SET_BOTH(spec, container, "yours", "val-2"); /* the name that turncoat shows counts first */
    SET_BOTH(spec, moniker, "node", "node");
    SET_BOTH(spec, at, "ssh://m1", "ssh://root@m2:2222");
    SET_BOTH(spec, address, "10.0.0.1:7000", "10.0.0.2:7000");
    for (size_t i = 0; i < sizeof second / sizeof *second; i++, node = 0) {
        assert_int_equal(tc_cluster_find_replica(&spec, monikers, second[i], &node, &err), 0);
        assert_int_equal(node, 1);
    }
    assert_int_equal(tc_cluster_find_replica(&spec, NULL, "node", &node, &err), TC_EUSAGE);
    assert_non_null(strstr(err.text, "fits several: 0 = mine, 1 = yours"));
    assert_int_equal(tc_cluster_find_replica(&spec, NULL, "", &node, &err), TC_EUSAGE);
    assert_non_null(strstr(err.text, "none of these: 0 = mine, 1 = yours"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_form_gets_names),
        cmocka_unit_test(other_numbers_stay),
        cmocka_unit_test(a_text_of_the_user_stays),
        cmocka_unit_test(unsafe_or_ambiguous_names_are_ignored),
        cmocka_unit_test(parts_of_a_document_keep_their_own_names),
        cmocka_unit_test(the_first_source_that_tells_replicas_apart_is_used),
        cmocka_unit_test(a_replica_is_found_by_any_of_its_names),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
