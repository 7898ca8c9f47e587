/* The timeline: its counts, the events that it makes of the record, and the log lines that it chooses. */
#define _GNU_SOURCE
#include "proxy/base/nodeset.h"
#include "reports/out.h"
#include "reports/page/timeline.h"
#include "reports/record/lanes.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#define MS UINT64_C(1000000)

/* JSON with single quotes in place of double ones. */
static json_t *parse(const char *text)
{
    char *copy = strdup(text);
    for (char *at = strchr(copy, '\''); at; at = strchr(at, '\''))
        *at = '"';
    json_t *json = json_loads(copy, 0, NULL);
    assert_non_null(json);
    free(copy);
    return json;
}

static void bins_widen_and_lose_no_count(void **state)
{
    struct tc_lanes *lanes = tc_lanes_new();
    for (uint64_t second = 1; second <= 86400; second++)
        tc_lanes_observe(lanes, &(struct tc_observation){.kind = TC_OBS_EXECUTED,
                                                         .node = 1,
                                                         .time_ns = second * 1000 * MS,
                                                         .executed = {.sequence = second}});
    json_t *json = tc_lanes_json(lanes);
    const json_t *bins = json_array_get(json_object_get(json, "replicas"), 1);
    json_int_t executed = 0;
    assert_in_range(json_array_size(bins), TC_LANES_BINS_MAX / 2, TC_LANES_BINS_MAX);
    for (size_t i = 0; i < json_array_size(bins); i++) {
        executed += json_integer_value(json_array_get(json_array_get(bins, i), 1));
        assert_int_equal(json_integer_value(json_array_get(json_array_get(bins, i), 5)), executed);
    }
    assert_int_equal(executed, 86400);
    json_decref(json);
    tc_lanes_free(lanes);
}

static void the_first_and_the_last_events_are_kept(void **state)
{
    struct tc_lanes *lanes = tc_lanes_new();
    for (uint64_t i = 0; i < 5000; i++)
        tc_lanes_observe(lanes, &(struct tc_observation){.kind = TC_OBS_NODE_EXIT, .time_ns = i});
    json_t *json = tc_lanes_json(lanes), *omitted = parse("{'count':3000,'from_ns':1000,'to_ns':3999}");
    const json_t *events = json_object_get(json, "events");
    assert_int_equal(json_array_size(events), TC_LANES_EVENTS_MAX);
    assert_int_equal(tc_json_ns(json_array_get(events, 999), "t"), 999);
    assert_int_equal(tc_json_ns(json_array_get(events, 1000), "t"), 4000);
    assert_true(json_equal(json_object_get(json, "omitted"), omitted));
    json_decref(omitted);
    json_decref(json);
    tc_lanes_free(lanes);
}

/* The record is not in the order of time, because a decision is written when its effect is known. */
static void events_become_states_with_their_ends(void **state)
{
    json_t *result = parse("{'attack':'a','duration_ns':100,'cluster':{'replicas':6},"
                           "'phases':[{'name':'before'},{'name':'during'},{'name':'after','begin_ns':80}]}");
    json_t *lanes =
        parse("{'events':[{'what':'heal','t':20},{'what':'partition','t':10,'blocks':[[1,5]]},"
              "{'what':'node_exit','t':30,'node':2,'status':-9,'asked':true},{'what':'kill','t':30,'node':2},"
              "{'what':'node_up','t':41,'node':2},{'what':'restart','t':40,'node':2},"
              "{'what':'kill','t':43,'node':2},{'what':'node_up','t':45,'node':2},{'what':'restart','t':45,'node':2},"
              "{'what':'sever','t':50,'from':3,'to':0},{'what':'sever','t':50,'from':3,'to':4},"
              "{'what':'pause','t':60,'node':1},{'what':'wipe','t':70,'node':0},"
              "{'what':'sever','t':80,'from':1,'to':2},"
              "{'what':'node_exit','t':90,'node':5,'status':-11,'text':'boom'}]}");
    struct tc_run_events events;
    struct tc_buf lines = {0};
    assert_int_equal(tc_run_events_read(result, lanes, &events), 0);
    for (const struct tc_run_event *e = events.items; e < events.items + events.count; e++)
        tc_buf_format(&lines, "%d-%d %s [%x %x %x]\n", (int)e->begin_ns, (int)e->end_ns, e->text,
                      (unsigned)e->after.cut.words[0], (unsigned)e->after.down.words[0],
                      (unsigned)e->after.paused.words[0]);
    assert_string_equal(tc_buf_get(&lines), "10-20 cut: 1, 5 | 0, 2–4 [22 0 0]\n"
                                            "20-20 all links are healed [0 0 0]\n"
                                            "30-41 replica 2 is killed [0 4 0]\n"
                                            "41-41 replica 2 restarts [0 0 0]\n"
                                            "43-45 replica 2 is killed [0 4 0]\n"
                                            "45-45 replica 2 restarts [0 0 0]\n"
                                            "50-80 cut: 3 ↔ 0, 4 [8 0 0]\n"
                                            "60-80 replica 1 is paused [8 0 2]\n"
                                            "70-100 replica 0 is killed, its disk wiped [8 1 2]\n"
                                            "80-80 the attack ends, all faults are lifted [0 1 0]\n"
                                            "80-80 cut: 1 ↔ 2 [0 1 0]\n"
                                            "90-100 replica 5 exits by signal 11: boom [0 21 0]\n");
    tc_buf_free(&lines);
    free(events.items);
    json_decref(lanes);
    json_decref(result);
}

/* The chosen lines of this log of replica 0, in a run of 100 s with a finding at 70 s. `times` may be empty. */
static struct tc_buf choose_lines(struct tc_buf *log, struct tc_buf *times, size_t bytes_max)
{
    static const char *const made[] = {"logs/node-0.log", "logs/node-1.log", "logs/times.tsv", "logs", ""};
    char dir[] = "/tmp/tc-timeline-XXXXXX", path[64];
    struct tc_timeline_log logs[TC_REPLICAS_MAX];
    json_t *result = parse("{'duration_ns':100000000000,'cluster':{'replicas':2},'first':{'time_ns':70000000000}}");
    assert_non_null(mkdtemp(dir));
    snprintf(path, sizeof path, "%s/logs", dir);
    assert_int_equal(mkdir(path, 0700), 0);
    assert_int_equal(tc_out_file(dir, "logs/node-0.log", log, NULL), 0);
    assert_int_equal(tc_out_file(dir, "logs/times.tsv", times, NULL), 0);
    snprintf(path, sizeof path, "%s/logs/node-1.log", dir);
    assert_int_equal(mkfifo(path, 0600), 0); /* must not block */
    struct tc_sequence *s = tc_sequence_new(result, NULL, "");
    tc_timeline_read_logs(dir, s, bytes_max, logs);
    assert_true(logs[0].exists && !logs[1].exists);
    for (size_t i = 0; i < sizeof made / sizeof *made; i++) {
        snprintf(path, sizeof path, "%s/%s", dir, made[i]);
        assert_int_equal(remove(path), 0);
    }
    tc_sequence_free(s);
    json_decref(result);
    tc_buf_free(log);
    tc_buf_free(times);
    return logs[0].lines;
}

static void a_long_log_gives_the_lines_around_the_finding(void **state)
{
    struct tc_buf log = {0}, times = {0};
    for (unsigned ms = 0; ms < 100000; ms++) {
        tc_buf_format(&times, "%llu\t0\t%zu\r\n", (unsigned long long)(ms * MS), log.len);
        tc_buf_format(&log, "line %u\n", ms);
    }
    struct tc_buf lines = choose_lines(&log, &times, 20000);
    assert_non_null(strstr(lines.data, "<li><time>69.950</time> line 69950</li>"));
    assert_non_null(strstr(lines.data, "line 70000</li>\n70001000000\t<li><time>70.001</time> line 70001</li>"));
    assert_non_null(strstr(lines.data, " line 99999</li>"));
    assert_non_null(strstr(lines.data, " line 25000</li>"));
    assert_non_null(strstr(lines.data, " bytes are only in the file]"));
    assert_true(lines.len < 100000);
    tc_buf_free(&lines);
}

static void log_lines_stay_text(void **state)
{
    static const char hostile[] = "</script><b a=\"1\">\n\033[31mred\033[0m \033]0;x\a \xe2\x80\xae\n\xff\xc3(\0\t\r\n";
    struct tc_buf log = {0}, times = {0};
    tc_buf_bytes(&log, hostile, sizeof hostile - 1);
    tc_buf_format(&times, "junk\n5\t0\t0\n6\t0\t%zu\n7\t999\t0\n8\t0\t99999999999\n", log.len);
    tc_buf_format(&log, "%03000000d\n", 0);
    struct tc_buf lines = choose_lines(&log, &times, 20000);
    assert_non_null(strstr(lines.data, "&lt;/script&gt;&lt;b a=&quot;1&quot;&gt;</li>"));
    assert_non_null(strstr(lines.data, "</time> red ?]0;x? ?</li>"));
    assert_non_null(strstr(lines.data, "</time> \xef\xbf\xbd\xef\xbf\xbd(?  </li>"));
    assert_non_null(strstr(lines.data, "000 <em>[cut]</em></li>\n6\t<li><em>[2,995,905 bytes are only in the file]"));
    assert_true(lines.len < 1000);
    tc_buf_free(&lines);
}

static void a_log_without_times_gives_its_end(void **state)
{
    struct tc_buf log = {0}, times = {0};
    for (unsigned i = 0; i < 10000; i++)
        tc_buf_format(&log, "line %u\n", i);
    struct tc_buf lines = choose_lines(&log, &times, 20000);
    assert_non_null(strstr(lines.data, "only in the file]</em></li>\n0\t<li>line 9591</li>"));
    assert_non_null(strstr(lines.data, "<li>line 9999</li>"));
    assert_null(strstr(lines.data, "<time>"));
    tc_buf_free(&lines);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(bins_widen_and_lose_no_count),
        cmocka_unit_test(the_first_and_the_last_events_are_kept),
        cmocka_unit_test(events_become_states_with_their_ends),
        cmocka_unit_test(a_long_log_gives_the_lines_around_the_finding),
        cmocka_unit_test(log_lines_stay_text),
        cmocka_unit_test(a_log_without_times_gives_its_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
