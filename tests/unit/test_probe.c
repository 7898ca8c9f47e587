/* `turncoat probe` without a cluster: what is read from a run's files, how questions are asked again or left out (a
 * shell script stands for the runs), and the verdict and reports of a result. */
#define _GNU_SOURCE
#include "proxy/commands/probe/probe.h"
#include "reports/document/write.h"
#include "reports/findings/known.h"
#include "reports/out.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#define TABLE(t, name, members) "{\"t\":" #t ",\"e\":\"note\",\"name\":\"probe." name "\",\"table\":{" members "}}\n"
#define QUESTION(t)             TABLE(t, "question", "")
#define ANSWERED(t, word, more) TABLE(t, "answer", "\"answer\":\"" word "\"" more)
#define ASKED(t, word)          QUESTION(t) ANSWERED(t, word, "")
#define FINDING(oracle, members)                                                                                       \
    "{\"id\":\"" oracle "/x\",\"oracle\":\"" oracle "\",\"time_ns\":15,\"text\":\"x\"," members "}"
#define PANIC(t, rest) "{\"t\":" #t ",\"e\":\"panicked\"," rest ",\"text\":\"nil map\\nstack\"}\n"
#define FOUND(t, text) "{\"id\":\"a\",\"oracle\":\"justification\",\"time_ns\":" #t ",\"text\":\"" text "\"}"
#define VIOLATED(found)                                                                                                \
    "{\"traitors\":[1],\"note_kinds\":[],\"oracles\":[{\"status\":\"violated\",\"findings\":[" found "]}]}"
#define STAGED(t)  QUESTION(t) TABLE(t, "experiment", "")
#define DOUBTED(t) STAGED(t) TABLE(t, "doubt", "")
#define HALT       FINDING("bounded-recovery", "\"property\":\"liveness\"")
#define CRASH      FINDING("crashes", "\"property\":\"safety\"")
#define CLEAN      "{\"traitors\":[1]}"

static char dir[] = "/tmp/tc-probe-XXXXXX";

static void write_file(const char *name, const char *text)
{
    char path[80];
    snprintf(path, sizeof path, "%s/%s", dir, name);
    unlink(path);
    FILE *file = text ? fopen(path, "w") : NULL;
    assert_true(!text || (file && fputs(text, file) >= 0 && fclose(file) == 0));
}

/* The members `key` of a list, with spaces between them. Static. */
static const char *join(const json_t *list, const char *key)
{
    static char text[512];
    text[0] = '\0';
    for (size_t i = 0; i < json_array_size(list); i++)
        snprintf(text + strlen(text), sizeof text - strlen(text), "%s%s", i ? " " : "",
                 tc_json_string(json_array_get(list, i), key));
    return text;
}

/* ---- one run ---- */

static void test_answers_are_overruled_by_what_else_happened(void **state)
{
    static const struct {
        const char *observations, *result;
        int exit_code;
        const char *answers, *details, *findings;
    } rows[] = {
        {ASKED(10, "refused") QUESTION(20) ANSWERED(20, "skipped", ",\"detail\":\"no lock\""), CLEAN, 0,
         "refused skipped", " no lock", ""},
        {ASKED(10, "refused") PANIC(15, "\"node\":2") ASKED(20, "refused"), CLEAN, 1, "stuck", "it panicked: nil map",
         ""},
        {ASKED(10, "refused") PANIC(15, "\"node\":1"), CLEAN, 0, "refused", "", ""},
        {ASKED(10, "refused") PANIC(15, "\"node\":128"), CLEAN, 0, "refused", "", ""},
        {ASKED(10, "refused") PANIC(15, "\"node\":2,\"asked\":true"), CLEAN, 0, "refused", "", ""},
        {ASKED(10, "accepted") PANIC(15, "\"node\":2"), CLEAN, 1, "accepted", "", ""},
        {ASKED(10, "refused") ASKED(20, "refused"), VIOLATED(FOUND(25, "x")), 1, "refused refused", " ",
         "justification: x"},
        {ASKED(10, "refused"), VIOLATED("{\"property\":\"detector\",\"suspects\":[1]}"), 1, "refused", "", ""},
        {ASKED(10, "accepted"), VIOLATED(FOUND(15, "x")), 1, "accepted", "", ""},
        {ASKED(10, "refused"), VIOLATED(FOUND(15, "x") "," FOUND(16, "y")), 1, "refused", "", "justification: x"},
        {ASKED(10, "refused"), VIOLATED(FOUND(5, "early")), 1, "refused", "", "justification: early"},
        {QUESTION(10) "{\"t\":10,\"e\":\"note\",\"text\":\"probe answer accepted\"}\n" ANSWERED(10, "refused", ""),
         CLEAN, 0, "refused", "", ""},
        {ASKED(10, "refused") QUESTION(20), "{\"error\":\"x\"}", 70, "refused error", " x", ""},
        {ASKED(10, "refused"), NULL, 0, "error", "it failed", ""},
        {QUESTION(10), CLEAN, 0, "inconclusive", "the run ended before the answer", ""},
        {ASKED(10, "perhaps"), CLEAN, 0, "perhaps", "", ""},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct tc_probe_outcome outcome;
        write_file("observations.jsonl", rows[i].observations);
        write_file("result.json", rows[i].result);
        tc_probe_read_outcome(dir, rows[i].exit_code, rows[i].result ? "" : "it failed\ntraceback", &outcome);
        assert_string_equal(join(outcome.answers, "answer"), rows[i].answers);
        assert_string_equal(join(outcome.answers, "detail"), rows[i].details);
        assert_string_equal(join(outcome.findings, "violation"), rows[i].findings);
        assert_string_equal(outcome.error, "");
        tc_probe_outcome_free(&outcome);
    }
}

static struct tc_probe_outcome read_run(const char *observations, const char *result)
{
    struct tc_probe_outcome outcome;
    write_file("observations.jsonl", observations);
    write_file("result.json", result);
    tc_probe_read_outcome(dir, 1, "", &outcome);
    return outcome;
}

/* A long text may be cut before it says so, and another may quote those words. */
static void test_a_finding_is_unprovoked_by_its_field(void **state)
{
    struct tc_probe_outcome outcome =
        read_run(ASKED(10, "accepted"), VIOLATED(FINDING("justification", "\"unprovoked\":true")));
    assert_true(tc_json_true(json_array_get(outcome.findings, 0), "unprovoked"));
    assert_string_equal(join(outcome.answers, "oracle"), "");
    tc_probe_outcome_free(&outcome);

    outcome = read_run(ASKED(10, "accepted"), VIOLATED(FOUND(15, "x; this happened without any attack")));
    assert_int_equal(json_array_size(outcome.findings), 0);
    assert_string_equal(join(outcome.answers, "oracle"), "justification");
    tc_probe_outcome_free(&outcome);
}

#define BREACH(id, because) "{\"oracle\":\"justification\",\"id\":\"" id "\",\"because\":\"" because "\"}"

static void test_findings_are_told_apart_by_id(void **state)
{
    struct tc_probe_outcome outcome =
        read_run(ASKED(10, "refused"), VIOLATED(BREACH("a", "x") "," BREACH("b", "x") "," BREACH("a", "y")));
    assert_string_equal(join(outcome.findings, "id"), "a b");
    tc_probe_outcome_free(&outcome);

    outcome = read_run(ASKED(10, "accepted"), VIOLATED(FINDING("checks", "\"cause\":\"probe\"")));
    assert_string_equal(join(outcome.answers, "oracle"), "");
    tc_probe_outcome_free(&outcome);

    outcome = read_run(ASKED(10, "accepted"), VIOLATED(FINDING("checks", "\"cause\":\"mine\"")));
    assert_string_equal(join(outcome.answers, "oracle"), "checks");
    tc_probe_outcome_free(&outcome);
}

static void test_a_halt_of_the_staging_is_no_finding_but_a_crash_is(void **state)
{
    static const struct {
        const char *observations, *result, *answers, *reasons, *findings;
    } rows[] = {
        {ASKED(10, "refused"), VIOLATED(HALT), "refused", "", ""},
        {ASKED(20, "refused"), VIOLATED(HALT), "refused", "", "bounded-recovery"},
        {STAGED(10) PANIC(15, "\"node\":2"), VIOLATED(CRASH), "inconclusive", "replica", "crashes"},
        {DOUBTED(10) PANIC(15, "\"node\":2"), VIOLATED(CRASH), "stuck", "", ""},
        {DOUBTED(5) ANSWERED(5, "refused", "") STAGED(10) PANIC(15, "\"node\":2"), VIOLATED(CRASH),
         "refused inconclusive", " replica", "crashes"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct tc_probe_outcome outcome = read_run(rows[i].observations, rows[i].result);
        assert_string_equal(join(outcome.answers, "answer"), rows[i].answers);
        assert_string_equal(join(outcome.answers, "reason"), rows[i].reasons);
        assert_string_equal(join(outcome.findings, "oracle"), rows[i].findings);
        tc_probe_outcome_free(&outcome);
    }
}

static void test_a_failed_question_hides_no_fork_or_crash(void **state)
{
    static const char result[] = VIOLATED(FOUND(12, "x") "," FINDING("agreement", "\"cause\":\"fork\"") "," CRASH);
    struct tc_probe_outcome outcome = read_run(ASKED(10, "accepted"), result);
    assert_string_equal(join(outcome.findings, "id"), "agreement/x crashes/x");
    tc_probe_outcome_free(&outcome);

    outcome = read_run(DOUBTED(10) PANIC(15, "\"node\":2"), result);
    assert_string_equal(join(outcome.answers, "id"), "crashes/x");
    assert_string_equal(join(outcome.findings, "id"), "agreement/x");
    tc_probe_outcome_free(&outcome);
}

static void test_a_run_without_a_question_is_an_error(void **state)
{
    struct tc_probe_outcome outcome;
    write_file("observations.jsonl", ANSWERED(10, "refused", ""));
    write_file("result.json", CLEAN);
    tc_probe_read_outcome(dir, 69, "node 2 does not start", &outcome);
    assert_int_equal(json_array_size(outcome.answers), 0);
    assert_string_equal(outcome.error, "node 2 does not start");
    tc_probe_outcome_free(&outcome);
}

/* ---- lanes ---- */

/* Gets the answers as $0, a letter for each question: r, a, s and i as their words; S and I: stuck and inconclusive
 * only after another question; d and t: accepted and stuck by a doubtful message; D and T: also without it; h: open and
 * hopeless; k: as t, but its control run interrupts the probe. The options of the run follow. */
#define PRINT_QUESTION "printf '" QUESTION(1) "'"
#define PRINT_DOUBT    "printf '" TABLE(1, "doubt", "") "'"
#define PRINT_ANSWER   "printf '" ANSWERED(1, "%s", "%s") "'"
static const char fake_run[] =
    "mkdir -p \"$6\"; cd \"$6\"; echo '{}' >result.json; later=\n"
    "for q in $(echo \"${4#ask=}\" | tr , ' '); do\n"
    "  letter=$(echo \"$0\" | cut -c$q) more=; " PRINT_QUESTION "\n"
    "  case $letter in [dDtTk]) " PRINT_DOUBT ";; esac\n"
    "  case $letter${10} in [dt]control=$q) letter=r;; kcontrol=$q) kill -INT $TC_TEST_PROBE; exec sleep 99;; esac\n"
    "  case $letter$later in [adD]*) w=accepted;; [stTk]*|S+) w=stuck;; i*|I+) w=inconclusive;;\n"
    "    h*) w=inconclusive more=',\"reason\":\"description\",\"hopeless\":true';; *) w=refused;; esac\n"
    "  " PRINT_ANSWER " $w $more\n"
    "  [ $w = refused ] || break; later=+\n"
    "done >observations.jsonl\n";

static struct tc_probe_plan plan;

/* Makes a plan with a question for each letter, named "a", "b", … */
static void make_plan(const char *letters)
{
    plan = (struct tc_probe_plan){.files = {{.name = "p", .path = "p.lua", .operand = "p"}}, .file_count = 1};
    plan.items = calloc(strlen(letters), sizeof *plan.items);
    assert_non_null(plan.items);
    for (uint32_t i = 0; letters[i]; i++)
        plan.items[plan.item_count++] =
            (struct tc_probe_item){.question = {.name = {(char)('a' + i)}, .number = i + 1}, .unless = TC_PROBE_NONE};
}

/* The result, released by the caller. Frees the plan. */
static json_t *ask(const char *letters, uint32_t jobs, bool can_renew)
{
    const struct tc_probe_request request = {.program = "/bin/sh",
                                             .dir = dir,
                                             .run_words = {"sh", "-c", fake_run, letters},
                                             .run_word_count = 4,
                                             .repeat_with = "--seed 1",
                                             .waived = "p/z",
                                             .required = "y",
                                             .jobs = jobs,
                                             .can_renew = can_renew,
                                             .can_repeat = can_renew};
    json_t *result = json_object();
    assert_int_equal(tc_probe_ask(&request, &plan, result), strchr(letters, 'k') ? 130 : 0);
    tc_probe_plan_free(&plan);
    tc_probe_remove_run(dir, "runs");
    return result;
}

static const char *get_member(const json_t *result, size_t question, const char *key)
{
    return tc_json_string(json_array_get(json_object_get(result, "questions"), question), key);
}

static void test_stuck_and_open_questions_are_asked_again_on_a_fresh_cluster(void **state)
{
    make_plan("rsSIir");
    json_t *result = ask("rsSIir", 1, true);
    assert_string_equal(join(json_object_get(result, "questions"), "answer"),
                        "refused stuck refused refused inconclusive refused");
    assert_string_equal(get_member(result, 1, "repeat"), "turncoat probe p --ask b --seed 1");
    json_decref(result);

    make_plan("rrSa");
    result = ask("rrSa", 1, true);
    assert_string_equal(join(json_object_get(result, "questions"), "answer"), "refused refused stuck accepted");
    assert_string_equal(get_member(result, 2, "repeat"), "turncoat probe p --ask a,b,c --require c --seed 1");
    assert_string_equal(get_member(result, 3, "repeat"), "turncoat probe p --ask d --seed 1");
    assert_int_equal(tc_json_integer(result, "runs"), 3);
    json_decref(result);
}

static void test_a_finding_stands_only_if_its_control_run_lacks_it(void **state)
{
    make_plan("rdDtTr");
    json_t *result = ask("rdDtTr", 1, true);
    const json_t *questions = json_object_get(result, "questions");
    assert_string_equal(join(questions, "answer"), "refused accepted inconclusive stuck inconclusive refused");
    assert_string_equal(join(questions, "reason"), "  turncoat  turncoat ");
    assert_true(tc_json_true(json_array_get(questions, 1), "confirmed"));
    assert_false(tc_json_has(json_array_get(questions, 2), "confirmed"));
    json_decref(result);

    make_plan("D"); /* a cluster that runs already has no second run */
    result = ask("D", 1, false);
    assert_string_equal(get_member(result, 0, "answer"), "accepted");
    assert_int_equal(tc_json_integer(result, "runs"), 1);
    json_decref(result);
}

static void test_a_known_finding_is_not_examined(void **state)
{
    static const int runs[] = {4, 2}; /* with its control run and its run alone, and without them */
    for (size_t i = 0; i < 2; i++) {
        make_plan("rdr");
        strcpy(plan.items[1].question.name, "old");
        json_t *result = ask("rdr", 1, true);
        assert_string_equal(join(json_object_get(result, "questions"), "answer"), "refused accepted refused");
        assert_int_equal(tc_json_integer(result, "runs"), runs[i]);
        json_decref(result);
        tc_known_add("probe/p old accepted");
    }
}

static void test_an_interrupt_keeps_an_unconfirmed_finding(void **state)
{
    char pid[16];
    snprintf(pid, sizeof pid, "%d", getpid());
    setenv("TC_TEST_PROBE", pid, 1);
    make_plan("rkr");
    json_t *result = ask("rkr", 1, true);
    const json_t *questions = json_object_get(result, "questions");
    assert_string_equal(join(questions, "answer"), "refused stuck not asked");
    assert_true(tc_json_true(json_array_get(questions, 1), "unconfirmed"));
    json_decref(result);
}

static void test_a_hopeless_question_ends_its_lane_with_its_reason(void **state)
{
    make_plan("hrr");
    json_t *result = ask("hrr", 1, true);
    assert_string_equal(join(json_object_get(result, "questions"), "answer"), "inconclusive not asked not asked");
    assert_string_equal(join(json_object_get(result, "questions"), "reason"), "description description description");
    assert_int_equal(tc_json_integer(result, "runs"), 1);
    json_decref(result);
}

static void test_a_question_waits_for_the_one_that_it_depends_on(void **state)
{
    static const char letters[] = "arrrrrrrrrrrrrrrrrrrrrrrrr"; /* three lanes; the last question is waived */
    for (uint32_t jobs = 1; jobs <= 3; jobs += 2) {
        make_plan(letters);
        plan.items[13].unless = 0;
        plan.items[14].unless = 1;
        plan.items[24].unless = 13;
        json_t *result = ask(letters, jobs, true);
        assert_string_equal(get_member(result, 13, "detail"), "a was accepted");
        assert_string_equal(get_member(result, 24, "detail"), "a was accepted");
        assert_string_equal(get_member(result, 24, "answer"), "inconclusive"); /* it is required */
        assert_true(tc_json_true(json_array_get(json_object_get(result, "questions"), 25), "waived"));
        assert_int_equal(tc_probe_count(result, TC_ANSWER_REFUSED), 22);
        assert_int_equal(tc_json_integer(result, "runs"), 3);
        json_decref(result);
    }
}

static void test_a_running_cluster_is_not_asked_after_a_finding(void **state)
{
    make_plan("rrrar");
    plan.items[0].question.restarts = true;
    plan.items[1].question.is_alone = true;
    json_t *result = ask("rrrar", 1, false);
    assert_string_equal(join(json_object_get(result, "questions"), "answer"),
                        "not asked not asked refused accepted not asked");
    assert_non_null(strstr(get_member(result, 4, "detail"), "cannot renew it after d"));
    assert_int_equal(tc_json_integer(result, "runs"), 1);
    json_decref(result);
}

/* ---- the result ---- */

#define ANSWER(word) "{\"answer\":\"" word "\"}"
#define ANSWERS(...) "{\"questions\":[" __VA_ARGS__ "]}"

static void test_the_exit_code_is_that_of_the_heaviest_answer(void **state)
{
    static const struct {
        const char *result;
        int ended, exit_code;
    } rows[] = {
        {ANSWERS(ANSWER("refused") "," ANSWER("skipped") "," ANSWER("not asked")), 0, 3},
        {ANSWERS(ANSWER("refused") "," ANSWER("skipped")), 0, 0},
        {ANSWERS(), 0, 3},
        {ANSWERS(ANSWER("skipped")), 0, 3},
        {ANSWERS(ANSWER("refused") "," ANSWER("inconclusive")), 0, 3},
        {ANSWERS(ANSWER("refused") "," ANSWER("error")), 0, 70},
        {ANSWERS(ANSWER("refused") "," ANSWER("perhaps")), 0, 70},
        {ANSWERS(ANSWER("refused")), 69, 69},
        {ANSWERS(ANSWER("error") "," ANSWER("stuck")), 69, 1},
        {ANSWERS(ANSWER("accepted")), 130, 130},
        {"{\"questions\":[" ANSWER("refused") "],\"findings\":[{}]}", 0, 1},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        json_t *result = json_loads(rows[i].result, 0, NULL);
        assert_non_null(result);
        assert_int_equal(tc_probe_judge(result, rows[i].ended), rows[i].exit_code);
        json_decref(result);
    }
}

static void test_texts_of_users_stay_texts(void **state)
{
    static const char *const keys[] = {"probe",   "name", "text",   "detail",  "violation",
                                       "because", "run",  "repeat", "variant", "reason"};
    static const char evil[] = "\"><svg onload=x>\033[2J";
    struct tc_buf page = {0}, junit = {0}, table = {0};
    json_t *question = json_pack("{ss s[s]}", "answer", "accepted", "evidence", evil);
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++)
        tc_json_set(question, keys[i], json_string(evil));
    json_t *result = json_pack("{s[O] s[o] s[s] ss ss ss ss}", "questions", question, "findings", question, "notes",
                               evil, "subject", evil, "protocol", evil, "command", evil, "error", evil);
    assert_int_equal(tc_probe_judge(result, 0), 1);
    tc_result_add_file(result, "", TC_PAGE, &page);
    tc_result_add_file(result, "out", TC_JUNIT, &junit);
    tc_result_add_text(result, "out", false, true, &table);
    tc_result_add_text(result, "out", false, false, &table);
    assert_non_null(strstr(tc_buf_get(&page), "&lt;svg"));
    assert_null(strstr(tc_buf_get(&page), "<svg"));
    assert_non_null(strstr(tc_buf_get(&junit), "failures=\"2\""));
    assert_null(strstr(tc_buf_get(&junit), "<svg"));
    assert_non_null(strstr(tc_buf_get(&table), "ACCEPTED"));
    assert_null(strchr(tc_buf_get(&table), '\033'));
    tc_buf_free(&page);
    tc_buf_free(&junit);
    tc_buf_free(&table);
    json_decref(result);
}

static int make_dir(void **state)
{
    return mkdtemp(dir) ? 0 : -1;
}

static int remove_dir(void **state)
{
    tc_probe_remove_run(dir, "");
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_answers_are_overruled_by_what_else_happened),
        cmocka_unit_test(test_a_finding_is_unprovoked_by_its_field),
        cmocka_unit_test(test_findings_are_told_apart_by_id),
        cmocka_unit_test(test_a_halt_of_the_staging_is_no_finding_but_a_crash_is),
        cmocka_unit_test(test_a_run_without_a_question_is_an_error),
        cmocka_unit_test(test_stuck_and_open_questions_are_asked_again_on_a_fresh_cluster),
        cmocka_unit_test(test_a_finding_stands_only_if_its_control_run_lacks_it),
        cmocka_unit_test(test_a_hopeless_question_ends_its_lane_with_its_reason),
        cmocka_unit_test(test_a_question_waits_for_the_one_that_it_depends_on),
        cmocka_unit_test(test_a_running_cluster_is_not_asked_after_a_finding),
        cmocka_unit_test(test_the_exit_code_is_that_of_the_heaviest_answer),
        cmocka_unit_test(test_texts_of_users_stay_texts),
        cmocka_unit_test(test_a_failed_question_hides_no_fork_or_crash),
        cmocka_unit_test(test_a_known_finding_is_not_examined),
        cmocka_unit_test(test_an_interrupt_keeps_an_unconfirmed_finding),
    };
    return cmocka_run_group_tests(tests, make_dir, remove_dir);
}
