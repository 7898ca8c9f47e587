/* The story of a run, and what the replicas of a halt lack: where each statement must be made, and where it must not.
 */
#define _GNU_SOURCE
#include "reference/pbft/protocol.h"
#include "reports/document/write.h"
#include "reports/out.h"
#include "reports/page/blocks.h"
#include "reports/story/standing.h"
#include "reports/story/story.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#define SECOND UINT64_C(1000000000)
#define ALL    0xfu

static const struct tc_cluster cluster = {.n = 4, .f = 1};
static const struct tc_protocol_env env = {.cluster = &cluster};
static struct tc_standing *standing;
static uint64_t now_ns;

static int set_up(void **state)
{
    now_ns = 0;
    standing = tc_standing_new(&tc_pbft, &env);
    return standing ? 0 : -1;
}

static int tear_down(void **state)
{
    tc_standing_free(standing);
    return 0;
}

static struct tc_statement make(const char *type, uint64_t view, uint64_t sequence, uint8_t value)
{
    uint8_t row = 0;
    while (strcmp(tc_pbft.rows[row].name, type) != 0)
        row++;
    return (struct tc_statement){.kind = tc_pbft.rows[row].kind,
                                 .phase = tc_pbft.rows[row].phase,
                                 .type = row,
                                 .parent = 0xffff,
                                 .view = view,
                                 .sequence = sequence,
                                 .has_view = true,
                                 .has_sequence = sequence > 0,
                                 .value = {.state = TC_VALUE_BYTES, .bytes = {value}}};
}

/* The sets are bits of replicas: those in `from` send it to those in `to`, and it is delivered to those in `gets`. */
static void spread(struct tc_statement s, unsigned from, unsigned to, unsigned gets)
{
    for (uint16_t link = 0; link < 16; link++) {
        struct tc_message m = {.from = link / 4, .to = link % 4, .statements = &s, .statement_count = 1};
        s.signer = m.from;
        if (m.from != m.to && (from >> m.from & 1u) && (to >> m.to & 1u))
            tc_standing_observe(standing, &(struct tc_observation){.kind = TC_OBS_MESSAGE,
                                                                   .time_ns = now_ns,
                                                                   .message = {&m, true, gets >> m.to & 1u}});
    }
}

static void execute(uint64_t sequence, unsigned by)
{
    for (uint16_t node = 0; node < 4; node++)
        if (by >> node & 1u)
            tc_standing_observe(standing, &(struct tc_observation){.kind = TC_OBS_EXECUTED,
                                                                   .node = node,
                                                                   .time_ns = now_ns,
                                                                   .executed = {.sequence = sequence}});
}

static void decide(uint64_t sequence, unsigned by)
{
    spread(make("pre-prepare", 0, sequence, 1), 1, by, by);
    spread(make("prepare", 0, sequence, 1), by & ~1u, by, by);
    spread(make("commit", 0, sequence, 1), by, by, by);
    execute(sequence, by);
}

/* The first thing that the replica lacks; "" if it does not wait. */
static const char *lacks(json_int_t replica)
{
    static char text[1024];
    json_t *halt = tc_standing_describe(standing, now_ns), *row;
    size_t i;
    text[0] = '\0';
    json_array_foreach(json_object_get(halt, "waiting"), i, row)
    {
        if (tc_json_integer(row, "replica") == replica)
            snprintf(text, sizeof text, "%s", json_string_value(json_array_get(json_object_get(row, "lacks"), 0)));
    }
    json_decref(halt);
    return text;
}

static void a_cluster_that_decides_has_no_halt(void **state)
{
    now_ns = 9 * SECOND;
    decide(1, ALL);
    assert_null(tc_standing_describe(standing, now_ns + SECOND / 2));
}

static void what_is_lacked_follows_what_is_delivered(void **state)
{
    decide(1, ALL);
    now_ns = 2 * SECOND;
    assert_string_equal(lacks(3), "the pre-prepare for sequence 2; the leader is replica 0");
    spread(make("pre-prepare", 0, 2, 1), 1, ALL, ALL);
    spread(make("prepare", 0, 2, 1), 2, ALL, 7);
    spread(make("prepare", 0, 2, 1), 4, 7, 7);
    spread(make("prepare", 0, 2, 1), 8, ALL, ALL);
    assert_string_equal(
        lacks(3),
        "a quorum of prepare for view 0, sequence 2: it has messages from replicas 0, 3, and needs 3; replica 1 "
        "sent it one that was not delivered; replica 2 sent one only to others, last at 2.00 s");
    spread(make("prepare", 0, 2, 1), 4, 8, 8);
    spread(make("commit", 0, 2, 1), 9, ALL, ALL);
    spread(make("commit", 0, 2, 2), 2, ALL, ALL);
    assert_string_equal(lacks(3), "a quorum of commit for view 0, sequence 2: it has messages from replicas 0, 3 for "
                                  "01 and a message from replica "
                                  "1 for 02, and needs 3 for one value");
    spread(make("commit", 0, 2, 1), 4, ALL, ALL);
    assert_string_equal(lacks(3), "no message: it has the pre-prepare and a quorum of commit for view 0, "
                                  "sequence 2, and has not executed that");
    assert_int_equal(tc_standing_resumed_ns(standing), TC_NEVER_NS);
    execute(2, 8);
    assert_int_equal(tc_standing_resumed_ns(standing), now_ns);
}

static void a_stuck_replica_keeps_its_place_however_far_the_others_go(void **state)
{
    decide(1, ALL);
    decide(2, 7);
    for (uint64_t sequence = 3; sequence < 1000; sequence++, now_ns += SECOND / 100) {
        decide(sequence, 7);
        spread(make("pre-prepare", 0, sequence, 1), 1, 8, 8);
    }
    assert_string_equal(lacks(0), "");
    assert_non_null(strstr(lacks(3), "replicas 0, 1, 2 have executed that, and sent it none"));
    execute(499, 8); /* a transfer of the state: what it was sent for 500 is not known */
    now_ns += 2 * SECOND;
    assert_non_null(strstr(lacks(3), "not known: the messages for sequence 500"));
}

static void a_restart_loses_what_was_delivered(void **state)
{
    decide(1, ALL);
    spread(make("view-change", 1, 0, 0), 14, ALL, ALL);
    now_ns = 2 * SECOND;
    assert_non_null(strstr(lacks(3), "it has a quorum of view-change; the leader is replica 1"));
    tc_standing_observe(standing, &(struct tc_observation){.kind = TC_OBS_NODE_UP, .node = 3, .incarnation = 2});
    spread(make("view-change", 1, 0, 0), 8, ALL, ALL);
    assert_non_null(
        strstr(lacks(3), "a quorum of view-change for view 1: it has a message from replica 3, and needs 3"));
}

static void what_a_restarted_replica_sends_replaces_its_later_views(void **state)
{
    decide(1, ALL);
    spread(make("view-change", 5, 0, 0), 8, ALL, ALL);
    tc_standing_observe(
        standing, &(struct tc_observation){.kind = TC_OBS_NODE_UP, .time_ns = SECOND, .node = 3, .incarnation = 2});
    now_ns = 2 * SECOND;
    spread(make("view-change", 2, 0, 0), 8, ALL, ALL);
    json_auto_t *halt = tc_standing_describe(standing, 3 * SECOND);
    char *text = json_dumps(halt, 0);
    assert_non_null(strstr(text, "view-change for view 2, once, at 2.00 s"));
    assert_null(strstr(text, "view-change for view 5, once"));
    free(text);
}

static void a_flood_of_views_does_not_displace_the_present_one(void **state)
{
    decide(1, ALL);
    spread(make("view-change", 1, 0, 0), 12, ALL, ALL);
    for (uint64_t view = 2; view < 500; view++)
        spread(make("view-change", view, 0, 0), 1, ALL, ALL);
    now_ns = 2 * SECOND;
    assert_non_null(strstr(lacks(3), "view-change for view 1: it has messages from replicas 2, 3, and needs 3"));
}

/* Under the sanitizers: no order of statements, with the largest numbers among them, leaves the tables. */
static void any_order_can_be_described(void **state)
{
    static const uint64_t numbers[] = {0, 1, 2, 3, 31, 32, 33, 64, UINT64_MAX - 1, UINT64_MAX};
    unsigned seed = 1;
    for (int i = 0; i < 20000; i++, now_ns += SECOND / 8) {
        const char *type = tc_pbft.rows[(size_t)rand_r(&seed) % tc_pbft.row_count].name;
        const uint64_t view = numbers[rand_r(&seed) % 10], sequence = numbers[rand_r(&seed) % 10];
        const unsigned bits = (unsigned)rand_r(&seed);
        if (type)
            spread(make(type, view, sequence, (uint8_t)(bits >> 20 & 7u)), bits, bits >> 4, bits >> 8);
        if (i % 50 == 0)
            execute(sequence, bits >> 12);
        if (i % 70 == 0)
            tc_standing_observe(standing,
                                &(struct tc_observation){
                                    .kind = TC_OBS_NODE_UP, .node = bits & 3u, .time_ns = now_ns, .incarnation = 2});
        json_t *halt = i % 20 == 9 ? tc_standing_describe(standing, now_ns) : NULL;
        assert_true(!halt || json_array_size(json_object_get(halt, "waiting")) +
                                     json_array_size(json_object_get(halt, "deciding")) ==
                                 4);
        json_decref(halt);
    }
}

/* The story, as text and as a part of a page, of a finding at sequence 7 and 9 s after these faults. */
static struct tc_buf tell(struct tc_buf *faults, struct tc_buf *html)
{
    char dir[256], path[300];
    struct tc_error err = {0};
    struct tc_buf text = {0};
    json_t *result =
        json_pack("{s{sI si ss}}", "first", "time_ns", (json_int_t)(9 * SECOND), "sequence", 7, "text", "<i>");
    snprintf(dir, sizeof dir, "%.200s/tc-story-XXXXXX", getenv("TMPDIR") ? getenv("TMPDIR") : "/tmp");
    assert_non_null(mkdtemp(dir));
    assert_int_equal(tc_out_file(dir, "decisions.jsonl", faults, &err), 0);
    tc_json_set(result, "story", tc_story_make(dir, result, NULL));
    struct tc_document document;
    tc_page_story(tc_doc_begin(&document, NULL), result, false);
    tc_doc_terminal(&document, false, &text);
    tc_doc_page(&document, html);
    tc_doc_free(&document);
    snprintf(path, sizeof path, "%s/decisions.jsonl", dir);
    unlink(path);
    rmdir(dir);
    json_decref(result);
    tc_buf_free(faults);
    return text;
}

static void add_drop(struct tc_buf *faults, uint64_t second, int sequence, const char *more)
{
    tc_buf_format(faults, "{\"t\":%llu,\"verb\":\"drop\",\"from\":0,\"to\":1,\"type\":\"commit\",\"seq\":%d,%s}\r\n",
                  (unsigned long long)second * SECOND, sequence, more);
}

static void few_faults_are_each_told_and_stay_text(void **state)
{
    struct tc_buf faults = {0}, html = {0};
    add_drop(&faults, 2, 6, "\"bitten\":true,\"why\":\"<b>\\u001b[2J\"");
    add_drop(&faults, 1, 5, "\"bitten\":true");
    add_drop(&faults, 3, 7, "\"bitten\":false");
    add_drop(&faults, 10, 8, "\"bitten\":true");
    struct tc_buf text = tell(&faults, &html);
    assert_non_null(
        strstr(text.data, "1.000 s    fault      turncoat dropped commit from 0 to 1 (sequence 5)\n  2.000 s"));
    assert_true(!strstr(text.data, "sequence 7") && !strstr(text.data, "sequence 8") && !strchr(text.data, '\033'));
    assert_true(strstr(html.data, "(sequence 6): &lt;b&gt;") && strstr(html.data, "&lt;i&gt;") &&
                !strchr(html.data, '\033'));
    tc_buf_free(&text);
    tc_buf_free(&html);
}

static void a_type_that_is_a_number_is_called_a_type(void **state)
{
    struct tc_buf faults = {0}, html = {0};
    tc_buf_add(&faults, "{\"t\":1,\"verb\":\"drop\",\"from\":0,\"to\":1,\"type\":\"3\",\"bitten\":true}\n");
    struct tc_buf text = tell(&faults, &html);
    assert_non_null(strstr(text.data, "turncoat dropped type 3 from 0 to 1"));
    tc_buf_free(&text);
    tc_buf_free(&html);
}

static void of_many_faults_those_of_the_finding_stay_apart(void **state)
{
    struct tc_buf faults = {0}, html = {0};
    for (int sequence = 1; sequence <= 2000; sequence++)
        add_drop(&faults, sequence < 7 ? 1 : 2, sequence, "\"bitten\":true");
    struct tc_buf text = tell(&faults, &html);
    assert_string_equal(text.data, "  1.000 s    fault      turncoat dropped 1,999 × commit from 0 to 1 (sequence 1 to "
                                   "2,000). This went on until 2.000 s\n"
                                   "  2.000 s    fault      turncoat dropped commit from 0 to 1 (sequence 7)\n"
                                   "  9.000 s    mistake    <i>\n"
                                   "             then       no other oracle was violated\n");
    tc_buf_free(&text);
    tc_buf_free(&html);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_cluster_that_decides_has_no_halt, set_up, tear_down),
        cmocka_unit_test_setup_teardown(what_is_lacked_follows_what_is_delivered, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_stuck_replica_keeps_its_place_however_far_the_others_go, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_restart_loses_what_was_delivered, set_up, tear_down),
        cmocka_unit_test_setup_teardown(what_a_restarted_replica_sends_replaces_its_later_views, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_flood_of_views_does_not_displace_the_present_one, set_up, tear_down),
        cmocka_unit_test_setup_teardown(any_order_can_be_described, set_up, tear_down),
        cmocka_unit_test(few_faults_are_each_told_and_stay_text),
        cmocka_unit_test(a_type_that_is_a_number_is_called_a_type),
        cmocka_unit_test(of_many_faults_those_of_the_finding_stay_apart),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
