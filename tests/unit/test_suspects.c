/* The detector of suspects on made-up features, and the scores on windows that can be counted by eye. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "oracles/suspects/detector.h"
#include "oracles/suspects/poll.h"
#include "proxy/base/nodeset.h"
#include "proxy/base/random.h"
#include "reports/score/score.h"

#include <string.h>

#define N 10
#define HEADER                                                                                                         \
    "case,attack,run,window,begin_s,end_s,replica,due,absent,missing,delay_ms,delay_p80_ms,skipped,spread_ms,label\n"

/* Adds `by` to a feature of the replicas below `replicas`, in the windows from `from` to before `to`. */
struct change {
    enum tc_feature feature;
    double by;
    uint32_t replicas, from, to;
};

/* In how many of 40 windows replica 0 is named. No other may be. */
static uint32_t count_namings(struct change one, struct change other, enum tc_suspect_reason reason)
{
    struct tc_detector *d = tc_detector_new(N);
    uint32_t count = 0;
    for (uint32_t w = 0; w < 40; w++) {
        struct tc_features f[N] = {0};
        struct tc_suspicion s[N];
        for (uint32_t i = 0; i < N; i++) {
            f[i].of[TC_FEATURE_DUE] = 20;
            f[i].of[TC_FEATURE_DELAY] = (double)(tc_random_scramble(w * N + i) % 200) / 100;
            f[i].of[one.feature] += i < one.replicas && w >= one.from && w < one.to ? one.by : 0;
            f[i].of[other.feature] += i < other.replicas && w >= other.from && w < other.to ? other.by : 0;
        }
        tc_detector_judge(d, f, s);
        for (uint32_t i = 0; i < N; i++)
            assert_true(s[i].reason == TC_SUSPECT_NONE || (i == 0 && s[i].reason == reason));
        count += s[0].reason != TC_SUSPECT_NONE;
    }
    tc_detector_free(d);
    return count;
}

static const struct change none;

static void a_lasting_change_is_named_from_its_second_window(void **state)
{
    assert_int_equal(count_namings((struct change){TC_FEATURE_DELAY, 50, 1, 10, 20}, none, TC_SUSPECT_DELAY), 9);
    assert_int_equal(count_namings((struct change){TC_FEATURE_MISSING, 0.3, 1, 10, 20}, none, TC_SUSPECT_MISSING), 9);
    assert_int_equal(count_namings((struct change){TC_FEATURE_SKIPPED, 1, 1, 10, 20}, none, TC_SUSPECT_UNEQUAL), 9);
    assert_int_equal(count_namings((struct change){TC_FEATURE_SPREAD, 50, 1, 10, 20}, none, TC_SUSPECT_UNEQUAL), 9);
    /* Its first windows become its history, which excuses half of its votes at most. */
    assert_int_equal(count_namings((struct change){TC_FEATURE_MISSING, 1, 1, 0, 40}, none, TC_SUSPECT_MISSING), 38);
}

static void correct_replicas_are_not_named(void **state)
{
    const struct change distant = {TC_FEATURE_DELAY, 200, 1, 0, 40}, stalled = {TC_FEATURE_DELAY, 500, 1, 10, 11},
                        all = {TC_FEATURE_DELAY, 50, N, 10, 40}, down = {TC_FEATURE_ABSENT, 20, 1, 10, 12},
                        behind = {TC_FEATURE_MISSING, 1, 1, 11, 18};
    assert_int_equal(count_namings(distant, none, TC_SUSPECT_NONE), 0);
    assert_int_equal(count_namings((struct change){TC_FEATURE_MISSING, 0.3, 1, 0, 40}, none, TC_SUSPECT_NONE), 0);
    assert_int_equal(count_namings(stalled, none, TC_SUSPECT_NONE), 0);
    assert_int_equal(count_namings(all, none, TC_SUSPECT_NONE), 0);
    assert_int_equal(count_namings(down, behind, TC_SUSPECT_NONE), 0);
}

/* The delay that is measured for replica 3 if its vote comes that long after the others. */
static double measure_delay(bool gossips, uint64_t late_ms)
{
    static const struct tc_cluster cluster = {.n = 4, .f = 1};
    const struct tc_protocol protocol = {.gossips = gossips, .tracks_peers = gossips};
    const struct tc_protocol_env env = {.cluster = &cluster};
    struct tc_poll *poll = tc_poll_new(&protocol, &env);
    struct tc_features features[4];
    for (uint16_t link = 0; link < 16; link++) {
        struct tc_statement vote = {
            .kind = TC_KIND_VOTE, .phase = TC_PHASE_COMMIT, .signer = link / 4, .has_sequence = true, .sequence = 1};
        const struct tc_message m = {.from = link / 4, .to = link % 4, .statements = &vote, .statement_count = 1};
        if (m.from != m.to)
            tc_poll_deliver(poll, &m, m.from == 3 ? late_ms * 1000000 : 0);
    }
    assert_true(tc_poll_count_oldest(poll));
    tc_poll_take(poll, features);
    tc_poll_free(poll);
    return features[3].of[TC_FEATURE_DELAY];
}

static void a_round_of_gossip_is_no_delay(void **state)
{
    assert_float_equal(measure_delay(false, 100), 100, 0.001);
    assert_float_equal(measure_delay(true, 100), 0, 0.001);
    assert_float_equal(measure_delay(true, 500), 500, 0.001);
}

static struct tc_slice slice_of(const char *text)
{
    return (struct tc_slice){(const uint8_t *)text, strlen(text)};
}

/* Six windows of two seconds. Replica 0 withholds its votes in the third and the fourth. */
static void add_run(struct tc_scores *s, const char *attack, int seed)
{
    struct tc_buf text = {0};
    tc_buf_add(&text, HEADER);
    for (int w = 0; w < 6; w++)
        for (int i = 0, lies = w == 2 || w == 3; i < N; i++, lies = 0)
            tc_buf_format(&text, "=c,%s,%d,%d,%d,%d,%d,9,0,%d,0,0,0,0,%d\n", attack, seed, w, 2 * w, 2 * w + 2, i, lies,
                          lies);
    assert_int_equal(tc_scores_parse(s, "w", slice_of(text.data), NULL), 0);
    tc_buf_free(&text);
}

static void scores_follow_their_definitions(void **state)
{
    struct tc_scores s = {.has_command = true};
    struct tc_buf text = {0}, csv = {0};
    add_run(&s, "a", 1);
    /* too early; in time; a correct replica, twice in a row */
    assert_int_equal(tc_score_run_answer(s.runs, slice_of("0,0\n3,0\n3,5\n4,5\n"), NULL), 0);
    assert_int_equal(tc_scores_detect(&s, NULL), 0);
    assert_int_equal(tc_scores_write(&s, &text, &csv, NULL), 0);
    assert_non_null(strstr(csv.data, "attacks,,yours,1,6,1,25,100,50,4,50,600\n"));
    assert_non_null(strstr(csv.data, "attacks,,2-sigma,1,6,1,100,100,100,2,0,0\n"));
    assert_non_null(strstr(csv.data, "attacks,,median-mad,1,6,1,100,100,100,2,0,0\n"));
    assert_non_null(strstr(csv.data, "attacks,\"'=c\",logistic,1,6,1,,,,,,\n"));
    tc_buf_free(&text);
    tc_buf_free(&csv);
    tc_scores_free(&s);
}

static void the_regression_needs_another_attack_and_another_seed(void **state)
{
    for (int i = 0; i < 4; i++) {
        struct tc_scores s = {0};
        add_run(&s, "a", 1);
        add_run(&s, i & 1 ? "b" : "a", i & 2 ? 2 : 1);
        assert_int_equal(tc_scores_detect(&s, NULL), 0);
        assert_int_equal(s.runs[0].is_judged[TC_SCORE_LOGISTIC], i == 3);
        for (int w = 0; w < 6; w++)
            assert_int_equal(tc_nodeset_count(&s.runs[0].windows[w].named[TC_SCORE_LOGISTIC]),
                             i == 3 && (w == 2 || w == 3));
        tc_scores_free(&s);
    }
}

static void files_are_read_as_spreadsheets_save_them_or_refused(void **state)
{
    static const char *const cases[][2] = {
        {"\xef\xbb\xbfsep=;\r\nlabel;case;attack;run;window;begin_s;end_s;replica;due;absent;missing;delay_ms;delay_"
         "p80_ms;skipped;spread_ms\r\nTRUE;\"a;b\";a;1;0;0;1;0;9;0;0,5;;;;\r\n",
         ""},
        {HEADER "c,a,1,0,0,1,0,9,0,0,0\n", "w:2: the row has fewer"},
        {HEADER "c,a,1,0,0,1,1,9,0,0,0,0,0,0,0\n", "w:2: expected the replicas"},
        {HEADER "c,a,1,0,0,1,0,9,0,x,0,0,0,0,0\n", "w:2: missing: expected a number"},
        {HEADER "c,a,1,0,0,1,0,9,0,0,0,0,0,0,2\n", "w:2: label"},
        {HEADER "c,a,1,2,2,3,0,9,0,0,0,0,0,0,0\nc,a,1,3,1,2,0,9,0,0,0,0,0,0,0\n", "w:3: expected the windows"},
        {HEADER "c,a,1,2,2,3,0,9,0,0,0,0,0,0,0\nc,a,1,2,2,3,0,9,0,0,0,0,0,0,0\n", "w:3: an earlier row"},
        {HEADER "\"c,a", "w:2: a quote"}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct tc_scores s = {0};
        struct tc_error err = {0};
        assert_int_equal(tc_scores_parse(&s, "w", slice_of(cases[i][0]), &err), i ? TC_EMALFORMED : 0);
        assert_non_null(strstr(err.text, cases[i][1]));
        assert_true(i || (s.runs[0].has_traitors && s.runs[0].features->of[TC_FEATURE_MISSING] > 0.4));
        tc_scores_free(&s);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_lasting_change_is_named_from_its_second_window),
                                       cmocka_unit_test(correct_replicas_are_not_named),
                                       cmocka_unit_test(a_round_of_gossip_is_no_delay),
                                       cmocka_unit_test(scores_follow_their_definitions),
                                       cmocka_unit_test(the_regression_needs_another_attack_and_another_seed),
                                       cmocka_unit_test(files_are_read_as_spreadsheets_save_them_or_refused)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
