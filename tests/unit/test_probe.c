/* `turncoat probe` without a cluster: what is read from a run's files, how questions are asked again or left out (a
 * function stands for the runs), and the verdict and reports of a result. */
#define _GNU_SOURCE
#include "proxy/runner/sources/probe/probe.h"
#include "proxy/runner/work/runner.h"
#include "reports/document/write.h"
#include "reports/findings/known.h"
#include "reports/out.h"
#include "reports/result/probe.h"
#include "reports/result/result.h"

#include <setjmp.h>
#include <signal.h>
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

/* Returns the outcome without the explanation of a failed answer. It is valid until the next call. */
static const json_t *read_run(const char *observations, const char *result, int exit_code)
{
    static json_t *outcome;
    struct tc_job_run run = {exit_code, result ? json_loads(result, 0, NULL) : NULL, ""};
    if (!result)
        strcpy(run.error, "it failed\ntraceback");
    write_file("observations.jsonl", observations);
    json_decref(outcome);
    outcome = tc_probe_read_answers(dir, &run);
    json_decref(run.result);
    json_t *violations = json_object_get(outcome, "violations");
    if (tc_json_has(tc_probe_get_last(outcome, "violations"), "role"))
        json_array_remove(violations, json_array_size(violations) - 1);
    return outcome;
}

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
        const json_t *outcome = read_run(rows[i].observations, rows[i].result, rows[i].exit_code);
        assert_string_equal(join(json_object_get(outcome, "answers"), "answer"), rows[i].answers);
        assert_string_equal(join(json_object_get(outcome, "answers"), "detail"), rows[i].details);
        assert_string_equal(join(json_object_get(outcome, "violations"), "violation"), rows[i].findings);
    }
}

/* A long text may be cut before it says so, and another may quote those words. */
static void test_a_finding_is_unprovoked_by_its_field(void **state)
{
    const json_t *outcome =
        read_run(ASKED(10, "accepted"), VIOLATED(FINDING("justification", "\"unprovoked\":true")), 1);
    assert_true(tc_json_true(json_array_get(json_object_get(outcome, "violations"), 0), "unprovoked"));
    assert_string_equal(join(json_object_get(outcome, "answers"), "oracle"), "");

    outcome = read_run(ASKED(10, "accepted"), VIOLATED(FOUND(15, "x; this happened without any attack")), 1);
    assert_int_equal(json_array_size(json_object_get(outcome, "violations")), 0);
    assert_string_equal(join(json_object_get(outcome, "answers"), "oracle"), "justification");
}

#define BREACH(id, because) "{\"oracle\":\"justification\",\"id\":\"" id "\",\"because\":\"" because "\"}"

static void test_findings_are_told_apart_by_id(void **state)
{
    const json_t *outcome =
        read_run(ASKED(10, "refused"), VIOLATED(BREACH("a", "x") "," BREACH("b", "x") "," BREACH("a", "y")), 1);
    assert_string_equal(join(json_object_get(outcome, "violations"), "id"), "a b");

    outcome = read_run(ASKED(10, "accepted"), VIOLATED(FINDING("checks", "\"cause\":\"probe\"")), 1);
    assert_string_equal(join(json_object_get(outcome, "answers"), "oracle"), "");

    outcome = read_run(ASKED(10, "accepted"), VIOLATED(FINDING("checks", "\"cause\":\"mine\"")), 1);
    assert_string_equal(join(json_object_get(outcome, "answers"), "oracle"), "checks");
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
        const json_t *outcome = read_run(rows[i].observations, rows[i].result, 1);
        assert_string_equal(join(json_object_get(outcome, "answers"), "answer"), rows[i].answers);
        assert_string_equal(join(json_object_get(outcome, "answers"), "reason"), rows[i].reasons);
        assert_string_equal(join(json_object_get(outcome, "violations"), "oracle"), rows[i].findings);
    }
}

static void test_a_failed_question_hides_no_fork_or_crash(void **state)
{
    static const char result[] = VIOLATED(FOUND(12, "x") "," FINDING("agreement", "\"cause\":\"fork\"") "," CRASH);
    const json_t *outcome = read_run(ASKED(10, "accepted"), result, 1);
    assert_string_equal(join(json_object_get(outcome, "violations"), "id"), "agreement/x crashes/x");

    outcome = read_run(DOUBTED(10) PANIC(15, "\"node\":2"), result, 1);
    assert_string_equal(join(json_object_get(outcome, "answers"), "id"), "crashes/x");
    assert_string_equal(join(json_object_get(outcome, "violations"), "id"), "agreement/x");
}

/* ---- lanes ---- */

static const char *letters;
static json_t *plan;

/* The rest of the option's first value that begins with the prefix, or "". */
static const char *find_value(const json_t *words, const char *option, const char *prefix)
{
    for (size_t i = 1; i < json_array_size(words); i++) {
        const char *word = json_string_value(json_array_get(words, i));
        if (strcmp(json_string_value(json_array_get(words, i - 1)), option) == 0 &&
            strncmp(word, prefix, strlen(prefix)) == 0)
            return word + strlen(prefix);
    }
    return "";
}

static const char *choose_answer(char letter, bool is_later)
{
    if (strchr("adD", letter))
        return "accepted";
    if (strchr("stTkec", letter) || (letter == 'S' && is_later))
        return "stuck";
    return strchr("ih", letter) || (letter == 'I' && is_later) ? "inconclusive" : "refused";
}

/* Has a letter for each question: r, a, s and i as their words; S and I: stuck and inconclusive only after another
 * question; d and t: accepted and stuck by a doubtful message; D and T: also without it; h: open and hopeless; k: as t,
 * but its control run interrupts the probe; x: the cluster does not start; e: as t, but that of its control run does
 * not; c: as T, and a replica crashes. */
static int fake_run(const json_t *words)
{
    TC_AUTO(tc_buf) notes = {0};
    json_auto_t *result = json_object();
    const char *run_dir = find_value(words, "--run-dir", ""), *answer = "refused";
    const long control = strtol(find_value(words, "--arg", "control="), NULL, 10);
    for (char *at = (char *)find_value(words, "--arg", "ask="); *at && strcmp(answer, "refused") == 0;
         at += *at == ',') {
        const long number = strtol(at, &at, 10);
        const char letter = letters[number - 1];
        if (letter == 'x' || (letter == 'e' && number == control))
            return 69;
        if (letter == 'k' && number == control && kill(getppid(), SIGINT) == 0)
            while (!tc_job_is_stopped())
                usleep(1000);
        if (letter == 'c')
            json_object_update_new(result, json_loads(VIOLATED(CRASH), 0, NULL));
        answer = number == control && strchr("dt", letter) ? "refused" : choose_answer(letter, notes.len > 0);
        tc_buf_format(&notes, QUESTION(1) "%s" ANSWERED(1, "%s", "%s"),
                      strchr("dDtTkec", letter) ? TABLE(1, "doubt", "") : "", answer,
                      letter == 'h' ? ",\"reason\":\"description\",\"hopeless\":true" : "");
    }
    struct tc_error err = {0};
    return tc_files_claim(run_dir, &err) < 0 || tc_out_file(run_dir, "observations.jsonl", &notes, &err) < 0 ||
                   tc_json_save(run_dir, "result.json", result, &err) < 0
               ? 70
               : 0;
}

/* Makes a plan with a question for each letter, named "a", "b", … */
static void make_plan(const char *given)
{
    letters = given;
    plan = json_array();
    for (int i = 0; letters[i]; i++)
        json_array_append_new(plan, json_pack("{ss ss ss so so}", "probe", "p", "operand", "p", "text", "", "name",
                                              json_sprintf("%c", 'a' + i), "number", json_sprintf("%d", i + 1)));
}

static void set_member(size_t question, const char *key, json_t *value)
{
    tc_json_set(json_array_get(plan, question), key, value);
}

/* The result of this shard, released by the caller. */
static json_t *ask_shard(uint32_t jobs, bool can_renew, uint32_t shard, uint32_t shards)
{
    static const struct tc_test_source *const sources[] = {&tc_probe_source, NULL};
    static const struct tc_host host = {.run = fake_run};
    struct tc_test_ledger ledger = {0};
    struct tc_error err = {0};
    bool is_interrupted;
    json_auto_t *spec = json_pack("{ss sO s{s[] s[]} s[s] ss ss ss sb sb}", "source", "probe", "questions", plan,
                                  "result", "findings", "notes", "words", "run", "repeat_with", "--seed 1", "waived",
                                  "p/z", "required", "y", "can_renew", can_renew, "can_repeat", can_renew);
    const struct tc_runner_request request = {.sources = sources,
                                              .host = &host,
                                              .spec = spec,
                                              .ledger = &ledger,
                                              .dir = dir,
                                              .out_dir = dir,
                                              .jobs = jobs,
                                              .shard = shard,
                                              .shards = shards,
                                              .is_quiet = true};
    json_t *result = tc_runner_play(&request, &is_interrupted, &err);
    assert_non_null(result);
    assert_int_equal(tc_json_integer(result, "exit") == 130, strchr(letters, 'k') != NULL);
    tc_files_discard_contents(dir);
    return result;
}

/* The same for the whole probe. Frees the plan. */
static json_t *ask(uint32_t jobs, bool can_renew)
{
    json_t *result = ask_shard(jobs, can_renew, 0, 1);
    json_decref(plan);
    return result;
}

static const char *get_member(const json_t *result, size_t question, const char *key)
{
    return tc_json_string(json_array_get(json_object_get(result, "questions"), question), key);
}

static void test_stuck_and_open_questions_are_asked_again_on_a_fresh_cluster(void **state)
{
    make_plan("rsSIir");
    json_t *result = ask(1, true);
    assert_string_equal(join(json_object_get(result, "questions"), "answer"),
                        "refused stuck refused refused inconclusive refused");
    assert_string_equal(get_member(result, 1, "repeat"), "turncoat probe p --ask b --seed 1");
    json_decref(result);

    make_plan("rrSa");
    result = ask(1, true);
    assert_string_equal(join(json_object_get(result, "questions"), "answer"), "refused refused stuck accepted");
    assert_string_equal(get_member(result, 2, "repeat"), "turncoat probe p --ask a,b,c --require c --seed 1");
    assert_string_equal(get_member(result, 3, "repeat"), "turncoat probe p --ask d --seed 1");
    assert_int_equal(tc_json_integer(result, "runs"), 3);
    json_decref(result);
}

static void test_a_finding_stands_only_if_its_control_run_lacks_it(void **state)
{
    make_plan("rdDtTr");
    json_t *result = ask(1, true);
    const json_t *questions = json_object_get(result, "questions");
    assert_string_equal(join(questions, "answer"), "refused accepted inconclusive stuck inconclusive refused");
    assert_string_equal(join(questions, "reason"), "  turncoat  turncoat ");
    assert_true(tc_json_true(json_array_get(questions, 1), "confirmed"));
    assert_false(tc_json_has(json_array_get(questions, 2), "confirmed"));
    json_decref(result);

    make_plan("D"); /* a cluster that runs already has no second run */
    result = ask(1, false);
    assert_string_equal(get_member(result, 0, "answer"), "accepted");
    assert_int_equal(tc_json_integer(result, "runs"), 1);
    json_decref(result);
}

static void test_a_crash_stands_although_its_control_run_has_it_too(void **state)
{
    make_plan("rcr");
    json_auto_t *result = ask(1, true);
    assert_string_equal(join(json_object_get(result, "questions"), "answer"), "refused inconclusive refused");
    assert_string_equal(join(json_object_get(result, "findings"), "id"), "crashes/x");
    assert_string_equal(join(json_object_get(result, "findings"), "repeat"), "turncoat probe p --ask b --seed 1");
}

static void test_a_control_run_that_cannot_start_ends_the_probe(void **state)
{
    make_plan("er");
    json_auto_t *result = ask(1, true);
    assert_string_equal(join(json_object_get(result, "questions"), "answer"), "stuck not asked");
    assert_true(tc_json_true(json_array_get(json_object_get(result, "questions"), 0), "unconfirmed"));
    assert_int_equal(tc_json_integer(result, "ended"), 70);
}

static void test_a_known_finding_is_not_examined(void **state)
{
    static const int runs[] = {4, 2}; /* with its control run and its run alone, and without them */
    for (size_t i = 0; i < 2; i++) {
        make_plan("rdr");
        set_member(1, "name", json_string("old"));
        json_t *result = ask(1, true);
        assert_string_equal(join(json_object_get(result, "questions"), "answer"), "refused accepted refused");
        assert_int_equal(tc_json_integer(result, "runs"), runs[i]);
        json_decref(result);
        tc_known_add("probe/p old accepted");
    }
}

static void test_an_interrupt_keeps_an_unconfirmed_finding(void **state)
{
    make_plan("rkr");
    json_t *result = ask(1, true);
    const json_t *questions = json_object_get(result, "questions");
    assert_string_equal(join(questions, "answer"), "refused stuck not asked");
    assert_true(tc_json_true(json_array_get(questions, 1), "unconfirmed"));
    json_decref(result);
}

static void test_a_hopeless_question_ends_its_lane_with_its_reason(void **state)
{
    make_plan("hrr");
    json_t *result = ask(1, true);
    assert_string_equal(join(json_object_get(result, "questions"), "answer"), "inconclusive not asked not asked");
    assert_string_equal(join(json_object_get(result, "questions"), "reason"), "description description description");
    assert_int_equal(tc_json_integer(result, "runs"), 1);
    json_decref(result);
}

static void test_a_question_waits_for_the_one_that_it_depends_on(void **state)
{
    static const char many[] = "arrrrrrrrrrrrrrrrrrrrrrrrr"; /* three lanes; the last question is waived */
    for (uint32_t jobs = 1; jobs <= 3; jobs += 2) {
        make_plan(many);
        set_member(13, "unless", json_integer(0));
        set_member(14, "unless", json_integer(1));
        set_member(24, "unless", json_integer(13));
        json_t *result = ask(jobs, true);
        assert_string_equal(get_member(result, 13, "detail"), "a was accepted");
        assert_string_equal(get_member(result, 24, "detail"), "a was accepted");
        assert_string_equal(get_member(result, 24, "answer"), "inconclusive"); /* it is required */
        assert_true(tc_json_true(json_array_get(json_object_get(result, "questions"), 25), "waived"));
        assert_int_equal(tc_probe_count(result, TC_ROW_PASSED), 22);
        assert_int_equal(tc_json_integer(result, "runs"), 3);
        json_decref(result);
    }
}

static void test_shards_keep_dependent_questions_together(void **state)
{
    size_t sizes[2];
    make_plan("arrr");
    for (size_t i = 0; i < 4; i++)
        set_member(i, "is_alone", json_true());
    set_member(2, "unless", json_integer(0));
    for (uint32_t shard = 0; shard < 2; shard++) {
        json_auto_t *result = ask_shard(1, true, shard, 2);
        const json_t *questions = json_object_get(result, "questions");
        sizes[shard] = json_array_size(questions);
        assert_string_equal(join(questions, "answer"), sizes[shard] == 1 ? "refused" : "accepted refused skipped");
    }
    assert_int_equal(sizes[0] + sizes[1], 4);
    json_decref(plan);
}

static void test_a_run_without_a_question_ends_the_probe(void **state)
{
    make_plan("xr");
    set_member(0, "is_alone", json_true());
    json_auto_t *result = ask(1, true);
    assert_string_equal(join(json_object_get(result, "questions"), "answer"), "not asked not asked");
    assert_int_equal(tc_json_integer(result, "exit"), 69);
    assert_non_null(strstr(tc_json_string(result, "error"), "result.json"));
}

static void test_a_running_cluster_is_not_asked_after_a_finding(void **state)
{
    make_plan("rrrar");
    set_member(0, "restarts", json_true());
    set_member(1, "is_alone", json_true());
    json_t *result = ask(1, false);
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
    tc_files_discard(dir);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_answers_are_overruled_by_what_else_happened),
        cmocka_unit_test(test_a_finding_is_unprovoked_by_its_field),
        cmocka_unit_test(test_findings_are_told_apart_by_id),
        cmocka_unit_test(test_a_halt_of_the_staging_is_no_finding_but_a_crash_is),
        cmocka_unit_test(test_a_run_without_a_question_ends_the_probe),
        cmocka_unit_test(test_shards_keep_dependent_questions_together),
        cmocka_unit_test(test_stuck_and_open_questions_are_asked_again_on_a_fresh_cluster),
        cmocka_unit_test(test_a_finding_stands_only_if_its_control_run_lacks_it),
        cmocka_unit_test(test_a_crash_stands_although_its_control_run_has_it_too),
        cmocka_unit_test(test_a_control_run_that_cannot_start_ends_the_probe),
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
