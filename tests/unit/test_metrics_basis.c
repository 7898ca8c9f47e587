/* Runs on a modelled processor: which values are judged, and what the reports show of the others. */
#include "report_fixture.h"

#include "../lib/judge_bench.h"
#include "oracles/metrics/metrics.h"
#include "reports/index/entry.h"
#include "reports/page/render.h"
#include "reports/record/recorder_parts.h"
#include "reports/result_read.h"

#define MS UINT64_C(1000000)

static const struct tc_cluster cluster = {.n = 4, .f = 1, .view_timeout_ns = 500 * MS};
static const struct tc_protocol_env env = {.cluster = &cluster};
static struct tc_metrics *m;
static uint64_t now_ns, computing_ns, sequence;

static uint64_t read_computing(void *self)
{
    return computing_ns;
}

static void enter(enum tc_run_phase phase)
{
    struct tc_observation o = {.kind = TC_OBS_PHASE, .time_ns = now_ns, .text = ""};
    o.phase.phase = phase;
    tc_metrics_observe(m, &o);
}

static void begin(bool has_processor)
{
    tc_metrics_free(m);
    m = tc_metrics_new(&toy_protocol, &env, 100 * MS);
    assert_non_null(m);
    now_ns = computing_ns = sequence = 0;
    if (has_processor)
        tc_metrics_set_processor(m, read_computing, NULL);
    enter(TC_RUN_BEFORE);
}

/* Each decision takes `gap_ms`, of which `work_ms` are computing, and answers a client after `latency_ms`. */
static void decide(int count, uint64_t gap_ms, uint64_t work_ms, uint64_t latency_ms)
{
    for (int i = 0; i < count; i++) {
        now_ns += gap_ms * MS;
        computing_ns += work_ms * MS;
        struct tc_observation o = {.kind = TC_OBS_EXECUTED, .time_ns = now_ns, .text = ""};
        o.executed.sequence = ++sequence;
        tc_metrics_observe(m, &o);
        o = (struct tc_observation){.kind = TC_OBS_REPLIED, .time_ns = now_ns, .text = ""};
        o.client.ok = true;
        o.client.latency_ns = latency_ms * MS;
        tc_metrics_observe(m, &o);
    }
}

static enum tc_basis find_basis(const char *metric, const char *condition)
{
    bool met;
    double value;
    assert_int_equal(tc_metrics_threshold(m, metric, condition, &met, &value, NULL), 0);
    return tc_metrics_threshold_basis(m, metric, condition, value);
}

#define assert_modelled(metric, condition) assert_int_equal(find_basis(metric, condition), TC_MODELLED)
#define assert_bound(metric, condition)    assert_int_equal(find_basis(metric, condition), TC_PROCESSOR_BOUND)

static void a_fifth_is_the_limit_in_each_phase(void **state)
{
    begin(true);
    decide(10, 100, 20, 100);
    enter(TC_RUN_DURING);
    decide(10, 100, 21, 100);
    enter(TC_RUN_AFTER);
    decide(10, 1000, 20, 99);
    tc_metrics_finish(m, now_ns);
    assert_modelled("decisions{phase:before}", "rate>1");
    assert_modelled("client_latency{phase:before}", "max<1s");
    assert_bound("decisions{phase:during}", "rate>1");
    assert_bound("client_latency{phase:during}", "max<1s");
    assert_modelled("decisions{phase:after}", "rate>1");
    assert_bound("client_latency{phase:after}", "max<1s");
    assert_bound("decisions", "rate>1");
    assert_modelled("decisions{phase:during}", "count>1");
    assert_modelled("client_latency{phase:during}", "count>1");
}

static void a_queue_behind_the_processor_is_no_timer(void **state)
{
    begin(true);
    decide(1000, 1, 1, 64);
    tc_metrics_finish(m, now_ns);
    assert_bound("client_latency", "p(99)<1s");
    assert_modelled("recovery_time", "value<1s"); /* there was no pause */
}

static void a_stall_is_judged_but_hides_no_busy_processor(void **state)
{
    begin(true);
    decide(1000, 1, 1, 1);
    enter(TC_RUN_DURING);
    decide(1, 20000, 10, 1);
    decide(1000, 1, 1, 1);
    enter(TC_RUN_AFTER);
    tc_metrics_finish(m, now_ns + 1000 * MS);
    assert_bound("decisions{phase:during}", "rate>1");
    assert_modelled("recovery_time", "value<1s");
    assert_modelled("recovery_pause", "value<1s");
    assert_modelled("decisions{phase:after}", "rate>1");        /* 0: missed */
    assert_modelled("client_latency{phase:after}", "p(99)<1s"); /* no samples: missed */
}

static void a_pause_for_computing_is_not_judged(void **state)
{
    begin(true);
    decide(10, 100, 1, 100);
    enter(TC_RUN_DURING);
    decide(1, 2000, 1000, 100);
    tc_metrics_finish(m, now_ns);
    assert_bound("recovery_time", "value<1s");
    assert_bound("recovery_pause", "value<1s");
}

static void other_runs_are_measured(void **state)
{
    begin(false);
    decide(1000, 1, 1, 1);
    tc_metrics_finish(m, now_ns);
    assert_int_equal(find_basis("decisions", "rate>1"), TC_MEASURED);
    assert_false(tc_metrics_is_busy(m, TC_RUN_BEFORE));
}

static void expect_text(const char *text, const char *part)
{
    if (!strstr(text, part))
        fail_msg("\"%s\" is not in:\n%s", part, text);
}

static void reports_name_what_is_not_judged(void **state)
{
    const struct tc_run_info info = {.name = "a", .protocol = "", .world = "virtual", .duration_ns = 1000 * MS};
    struct tc_buf terminal = {0}, junit = {0};
    begin(true);
    enter(TC_RUN_DURING);
    decide(1000, 1, 1, 1);
    tc_metrics_finish(m, now_ns);
    const struct tc_report_input input = {.info = &info,
                                          .metrics = m,
                                          .thresholds = {{"decisions", "rate>1", true, 1000, TC_PROCESSOR_BOUND},
                                                         {"view_changes", "count<1", true, 0, TC_MODELLED}},
                                          .threshold_count = 2};
    json_t *result = tc_result_build(NULL, &input), *entry = tc_index_entry(result);
    assert_int_equal(tc_result_check(result, "", NULL), 0);
    assert_null(json_object_get(json_array_get(json_object_get(result, "thresholds"), 0), "met"));
    assert_false(tc_json_has(entry, "rate"));
    tc_terminal_write(result, "", false, true, &terminal);
    expect_text(tc_buf_get(&terminal), "not judged   decisions  rate>1: " TC_JSON_UNJUDGED);
    expect_text(tc_buf_get(&terminal), "met          view_changes  count<1, modelled 0");
    tc_junit_write(result, "", &junit);
    expect_text(tc_buf_get(&junit), "<skipped message=\"not judged: " TC_JSON_UNJUDGED);
    char *page = page_of(result);
    expect_text(page, "<dt>Not tested</dt><dd>the threshold decisions rate&gt;1 depends on");
    expect_text(page, "\"per second\" class=\"num\"><span class=\"fine\">not judged");
    free(page);
    json_decref(entry);
    tc_buf_free(&terminal);
    tc_buf_free(&junit);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_fifth_is_the_limit_in_each_phase),
        cmocka_unit_test(a_queue_behind_the_processor_is_no_timer),
        cmocka_unit_test(a_stall_is_judged_but_hides_no_busy_processor),
        cmocka_unit_test(a_pause_for_computing_is_not_judged),
        cmocka_unit_test(other_runs_are_measured),
        cmocka_unit_test(reports_name_what_is_not_judged),
    };
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    tc_metrics_free(m);
    return failed;
}
