/* The validator set, as replicas report it: in result.json, on the terminal and on the page. */
#include "report_fixture.h"
#include "reports/page/render.h"
#include "reports/record/members.h"

static struct tc_members_seen *seen;

static int setup(void **state)
{
    seen = NULL;
    return make_dir(state);
}

static int teardown(void **state)
{
    tc_members_seen_free(seen);
    return remove_dir(state);
}

/* Reports a set: the power of each key from 1 on; 0: not a member. Keys 1 to 4 are replicas 0 to 3. */
static void report_set(uint16_t source, uint64_t height, const uint64_t *powers, uint32_t keys)
{
    struct tc_observation o = {.kind = TC_OBS_MEMBER, .node = source, .peer = TC_NODE_NONE, .text = ""};
    o.member.sequence = height;
    for (uint32_t i = 0; i < keys; i++)
        o.member.count += powers[i] > 0;
    for (uint32_t i = 0; i < keys; i++) {
        if (powers[i] == 0)
            continue;
        o.member.power = powers[i];
        o.member.node = i < 4 ? (uint16_t)i : TC_NODE_NONE;
        memset(o.member.public_key, (int)i + 1, sizeof o.member.public_key);
        tc_members_seen_observe(&seen, &o);
        o.member.index++;
    }
}

static void accuse(uint16_t source, uint16_t node, uint64_t height)
{
    struct tc_statement statements[3] = {{.signer = TC_NODE_NONE}, {.signer = node}, {.signer = node}};
    struct tc_message message = {.statements = statements, .statement_count = 3};
    struct tc_observation o = {.kind = TC_OBS_ACCUSED, .node = source, .peer = TC_NODE_NONE, .text = ""};
    o.accused.sequence = height;
    o.accused.message = &message;
    tc_members_seen_observe(&seen, &o);
}

static json_t *write_members(void)
{
    json_t *json = tc_members_seen_json(seen, tc_protocol_find("cometbft"), 4);
    assert_non_null(json);
    return json;
}

static const char *change(const json_t *json, size_t index)
{
    return tc_json_string(json_array_get(json_object_get(json, "changes"), index), "text");
}

static void without_reports_there_is_no_set(void **state)
{
    const struct tc_observation note = {.kind = TC_OBS_NOTE, .text = "x"};
    tc_members_seen_observe(&seen, &note);
    assert_null(seen);
    assert_null(tc_members_seen_json(seen, NULL, 4));
    accuse(0, 1, 3);
    assert_null(tc_members_seen_json(seen, NULL, 4));
}

static void equal_power_is_one_sentence(void **state)
{
    const uint64_t powers[] = {10, 10, 10, 10};
    for (uint16_t node = 0; node < 4; node++)
        report_set(node, 1, powers, 4);
    json_t *json = write_members();
    assert_string_equal(tc_json_string(json, "text"), "4 validators of equal power");
    assert_int_equal(tc_json_integer(json, "power"), 40);
    assert_int_equal(tc_json_integer(json, "changes_total"), 0);
    json_decref(json);
}

static void changes_are_listed_with_their_likely_reason(void **state)
{
    const uint64_t start[] = {40, 20, 20, 20}, slashed[] = {40, 19, 20, 20}, jailed[] = {40, 0, 20, 20},
                   joined[] = {40, 0, 0, 21, 5};
    report_set(0, 1, start, 4);
    accuse(0, 1, 21);
    accuse(2, 1, 21);
    report_set(0, 23, slashed, 4);
    report_set(0, 24, jailed, 4);
    report_set(3, 1, start, 4); /* a lagging replica */
    report_set(3, 23, slashed, 4);
    report_set(3, 24, jailed, 4);
    report_set(3, 90, joined, 5);
    json_t *json = write_members();
    assert_int_equal(tc_json_integer(json, "changes_total"), 5);
    assert_string_equal(change(json, 0), "replica 1 has power 19 instead of 20 from height 23: slashed after evidence "
                                         "against it at height 21");
    assert_string_equal(change(json, 1), "replica 1 left at height 24: jailed after evidence against it at height 21");
    assert_string_equal(change(json, 2), "replica 2 left at height 90: jailed, unbonded or accused");
    assert_memory_equal(change(json, 3), "validator ", 10);
    assert_non_null(strstr(change(json, 3), "… joined with power 5 at height 90"));
    assert_string_equal(change(json, 4), "replica 3 has power 21 instead of 20 from height 90");
    assert_non_null(strstr(tc_json_string(json, "text"), "4 validators: replica 0 has 40.0 % of the power, replica 1 "
                                                         "20.0 %, replica 2 20.0 %, replica 3 20.0 %; replica 1 "));
    assert_non_null(strstr(tc_json_string(json, "text"), "; 3 more changes"));
    json_decref(json);
}

/* Delegations change powers in every block: one change is listed for each member, and members that left are always
 * listed. */
static void small_changes_do_not_hide_members_that_left(void **state)
{
    uint64_t powers[] = {1000, 900, 800, 700, 600};
    for (uint64_t height = 1; height <= 1000; height++) {
        report_set(0, height, powers, 5);
        powers[height % 4]++;
    }
    accuse(0, 3, 1001);
    powers[3] -= 35;
    report_set(0, 1003, powers, 5);
    powers[3] = 0;
    report_set(0, 1004, powers, 5);
    powers[2]++;
    report_set(0, 1005, powers, 5);
    json_t *json = write_members();
    assert_int_equal(tc_json_integer(json, "changes_total"), 6);
    assert_string_equal(change(json, 0), "replica 3 has power 915 instead of 950 from height 1003: slashed after "
                                         "evidence against it at height 1001");
    assert_string_equal(change(json, 1), "replica 3 left at height 1004: jailed after evidence against it at height "
                                         "1001");
    assert_string_equal(change(json, 2), "replica 2 has power 1,051 instead of 800 from height 1005");
    assert_non_null(strstr(tc_json_string(json, "text"), "; replica 3 left at height 1004"));
    json_decref(json);
}

/* An earlier attack led to a jailed validator: this is mentioned even if nothing changes now. */
static void replicas_without_a_vote_are_listed(void **state)
{
    const uint64_t three[] = {0, 10, 10, 10}, stranger[] = {0, 10, 10, 10, 10};
    report_set(1, 50, three, 4);
    json_t *json = write_members(), *result = golden_result("holds");
    assert_string_equal(tc_json_string(json, "text"), "3 validators of equal power; replica 0 does not vote");
    json_object_set_new(result, "validators", json);
    struct tc_buf out = {0};
    tc_terminal_write(result, "", false, false, &out);
    assert_non_null(strstr(tc_buf_get(&out), "replica 0 does not vote"));
    tc_buf_free(&out);
    char *html = page_of(result);
    assert_non_null(strstr(html, "Not among them at the start: replica 0."));
    free(html);
    tc_members_seen_free(seen);
    seen = NULL;
    report_set(1, 50, stranger, 5); /* its key may be replica 0's */
    json = write_members();
    assert_string_equal(tc_json_string(json, "text"), "4 validators of equal power");
    json_decref(json);
}

/* Two replicas report a large set in pages, one of them never completely: only the complete set counts. */
static void only_complete_sets_count(void **state)
{
    struct tc_observation o = {.kind = TC_OBS_MEMBER, .peer = TC_NODE_NONE, .text = ""};
    o.member.sequence = 5;
    o.member.count = 100;
    o.member.node = TC_NODE_NONE;
    for (uint32_t i = 0; i < 100; i++)
        for (o.node = 0; o.node < 2; o.node++) {
            o.member.index = i;
            o.member.power = 1000 - i;
            memset(o.member.public_key, (int)i + 1, sizeof o.member.public_key);
            if (o.node == 1 || i < 60)
                tc_members_seen_observe(&seen, &o);
            if (i < 99)
                assert_null(tc_members_seen_json(seen, NULL, 4));
        }
    json_t *json = write_members();
    assert_int_equal(tc_json_integer(json, "count"), 100);
    assert_int_equal(json_array_size(json_object_get(json, "largest")), 10);
    assert_non_null(strstr(tc_json_string(json, "text"), ", 96 more"));
    json_decref(json);
}

static void impossible_numbers_are_harmless(void **state)
{
    struct tc_observation o = {.kind = TC_OBS_MEMBER, .peer = TC_NODE_NONE, .text = ""};
    const uint32_t numbers[] = {0, 1, 2, 1000, 1001, UINT32_MAX};
    for (size_t i = 0; i < 6 * 6 * 6; i++) {
        o.node = i % 5 == 4 ? TC_NODE_NONE : (uint16_t)(i % 5);
        o.member.index = numbers[i % 6];
        o.member.count = numbers[i / 6 % 6];
        o.member.sequence = numbers[i / 36];
        o.member.power = UINT64_MAX;
        tc_members_seen_observe(&seen, &o);
    }
    json_t *json = write_members();
    assert_non_null(strstr(tc_json_string(json, "text"), "1 validator"));
    json_decref(json);
}

static void terminal_and_page_show_the_members(void **state)
{
    const uint64_t start[] = {40, 20, 20, 20}, jailed[] = {40, 0, 20, 20};
    struct tc_buf out = {0};
    report_set(0, 1, start, 4);
    report_set(0, 24, jailed, 4);
    json_t *result = golden_result("holds");
    json_object_set_new(result, "validators", write_members());
    tc_terminal_write(result, "", false, false, &out);
    assert_non_null(strstr(tc_buf_get(&out), "\n  note           voting power: 4 validators: replica 0 has 40.0 %"));
    assert_non_null(strstr(tc_buf_get(&out), "replica 1 left at height 24"));
    char *html = page_of(result);
    assert_non_null(strstr(html, "<li>replica 1 left at height 24: jailed, unbonded or accused</li>"));
    assert_non_null(strstr(html, ">40.0 %</td>"));
    assert_non_null(strstr(html, ">50.0 %</td>"));
    free(html);
    tc_buf_free(&out);
}

/* result.json may come from an untrusted source. */
static void text_is_escaped(void **state)
{
    const uint64_t start[] = {40, 20, 20, 20}, jailed[] = {40, 0, 20, 20};
    report_set(0, 1, start, 4);
    report_set(0, 24, jailed, 4);
    json_t *json = write_members(), *result = golden_result("holds");
    json_object_set_new(json_array_get(json_object_get(json, "changes"), 0), "text", json_string("<script>a"));
    json_object_set_new(json_array_get(json_object_get(json, "largest"), 0), "name", json_string("<script>b"));
    json_object_set_new(json_array_get(json_object_get(json, "largest"), 1), "address", json_string("<script>c"));
    json_object_set_new(json, "text", json_string("a\033[31m\nb"));
    json_object_set_new(result, "validators", json);
    struct tc_buf out = {0};
    tc_terminal_write(result, "", false, false, &out);
    assert_null(strchr(tc_buf_get(&out), '\033'));
    char *html = page_of(result);
    for (const char *name = "abc"; *name; name++) {
        char raw[16];
        snprintf(raw, sizeof raw, "<script>%c", *name);
        assert_null(strstr(html, raw));
    }
    free(html);
    tc_buf_free(&out);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(without_reports_there_is_no_set),
        TEST(equal_power_is_one_sentence),
        TEST(changes_are_listed_with_their_likely_reason),
        TEST(small_changes_do_not_hide_members_that_left),
        TEST(replicas_without_a_vote_are_listed),
        TEST(only_complete_sets_count),
        TEST(impossible_numbers_are_harmless),
        TEST(terminal_and_page_show_the_members),
        TEST(text_is_escaped),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
