/* Starts, resumes and merges the commands that make many runs. Their directory is OUT/FOLDER/TIME-SEED, followed by
 * -shard-I-of-N for a shard. The link `latest`, with the same ending, points to the newest. */
#include "runner.h"

#include "command.h"

#include "lua/host/config/overrides.h"
#include "lua/host/sandbox/declare.h"
#include "proxy/base/files/files.h"
#include "proxy/base/random.h"
#include "proxy/run/run.h"
#include "proxy/runner/sources/cells/cells.h"
#include "proxy/runner/sources/draws/draws.h"
#include "proxy/runner/sources/probe/probe.h"
#include "proxy/runner/sources/suite/suite.h"
#include "proxy/runner/sources/sweep/sweep.h"
#include "proxy/runner/work/plain.h"
#include "proxy/runner/work/runner.h"
#include "reports/failure.h"
#include "reports/findings/known.h"
#include "reports/json.h"
#include "reports/out.h"
#include "reports/result/result.h"
#include "reports/result_read.h"

#include <inttypes.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define SHARDS_MAX 100000
#define FOLDER_MAX 340 /* bytes of OUT/FOLDER; the directories of runs lie below it */

static const struct tc_test_source *const sources[] = {
    &tc_list_source, &tc_cells_source, &tc_probe_source, &tc_draws_source, &tc_suite_source, &tc_sweep_source, NULL,
};

struct command {
    struct tc_arguments arguments; /* with the seed and date of the command that is resumed */
    struct tc_runner_request request;
    struct tc_test_ledger ledger;
    char folder[FOLDER_MAX], ending[48], dir[TC_PATH_MAX];
    char outdated[24]; /* the other build that this shard has tested before in its folder; "": none */
    bool has_date;     /* --date was given, now or before the command was resumed */
};

/* ---- options ---- */

int tc_command_read_jobs(const struct tc_arguments *a, uint32_t *jobs, struct tc_error *err)
{
    cpu_set_t allowed;
    const int processors = sched_getaffinity(0, sizeof allowed, &allowed) == 0 ? CPU_COUNT(&allowed) : 1;
    uint64_t asked = processors < TC_QUEUE_JOBS_MAX ? (uint64_t)processors : TC_QUEUE_JOBS_MAX;
    if (tc_arguments_u64(a, TC_OPTION_JOBS, asked, &asked, err) < 0)
        return TC_EUSAGE;
    if (asked < 1 || asked > TC_QUEUE_JOBS_MAX)
        return tc_error_set(err, TC_EUSAGE, "--jobs expects 1 to %d", TC_QUEUE_JOBS_MAX);
    *jobs = (uint32_t)asked;
    return 0;
}

static int read_shard(struct command *c, struct tc_error *err)
{
    const char *text = tc_arguments_text(&c->arguments, TC_OPTION_SHARD, "0/1");
    const size_t first = strspn(text, "0123456789");
    const size_t second = text[first] == '/' ? strspn(text + first + 1, "0123456789") : 0;
    const bool is_pair = first > 0 && second > 0 && !text[first + 1 + second];
    const uint64_t shard = strtoull(text, NULL, 10), shards = is_pair ? strtoull(text + first + 1, NULL, 10) : 0;
    if (shard >= shards || shards > SHARDS_MAX)
        return tc_error_set(err, TC_EUSAGE, "--shard expects I/N with I from 0 to N-1 and N up to %d, found '%s'",
                            SHARDS_MAX, text);
    if (shards > 1 && tc_arguments_has(&c->arguments, TC_OPTION_INTERCEPT))
        return tc_error_set(err, TC_EUSAGE, "--shard: a running cluster can take only one attack at a time");
    c->request.shard = (uint32_t)shard;
    c->request.shards = (uint32_t)shards;
    if (shards > 1)
        (void)snprintf(c->ending, sizeof c->ending, "-shard-%" PRIu64 "-of-%" PRIu64, shard, shards);
    return 0;
}

/* Tells the ledgers of one command from those of another. It leaves out the options that only set how far the command
 * goes, and the path of the library, which may differ between machines. */
static json_t *hash_setting(const struct tc_arguments *a, const json_t *spec)
{
    static const enum tc_option_id lengths[] = {
        TC_OPTION_RUNS, TC_OPTION_TIMES,  TC_OPTION_STOP_AFTER, TC_OPTION_KEEP_GOING, TC_OPTION_FIND_ONLY,
        TC_OPTION_LIVE, TC_OPTION_CORPUS, TC_OPTION_KEEP_FILES, TC_OPTION_LUA_DIR,    TC_OPTION_COUNT};
    json_auto_t *words =
        json_pack("[s, O?, O?]", TC_VERSION, json_object_get(spec, "content"), json_object_get(spec, "modules"));
    tc_command_add_words(a, lengths, words);
    return json_sprintf("%016" PRIx64, tc_plain_hash(words));
}

/* ---- the directory ---- */

static int name_folder(struct command *c, struct tc_error *err)
{
    char safe[TC_NAME_MAX];
    tc_out_safe_name(tc_json_string(c->request.spec, "folder"), safe, sizeof safe);
    if (snprintf(c->folder, sizeof c->folder, "%s/%s", c->request.out_dir, safe) >= FOLDER_MAX)
        return tc_error_set(err, TC_EUSAGE, "%s: the path is too long", c->request.out_dir);
    return 0;
}

/* Sets the directory of --run-dir, or else that to which the link points now, since a later command moves it. */
static int find_directory(struct command *c, struct tc_error *err)
{
    char link[TC_PATH_MAX], name[128];
    const char *given = c->arguments.values[TC_OPTION_RUN_DIR];
    (void)snprintf(link, sizeof link, "%s/latest%s", c->folder, c->ending);
    const ssize_t len = given ? -1 : readlink(link, name, sizeof name);
    if (len > 0)
        (void)snprintf(c->dir, sizeof c->dir, "%s/%.*s", c->folder, (int)len, name);
    else if (snprintf(c->dir, sizeof c->dir, "%s", given ? given : link) >= (int)sizeof c->dir)
        return tc_error_set(err, TC_EUSAGE, "%.100s…: the path is too long", c->dir);
    return 0;
}

static int make_directory(struct command *c, struct tc_error *err)
{
    const uint64_t seed = strtoull(tc_json_string(c->request.spec, "seed"), NULL, 0);
    if (!tc_arguments_has(&c->arguments, TC_OPTION_RUN_DIR))
        return tc_out_new_directory(c->folder, time(NULL), seed, c->ending, c->dir, sizeof c->dir, err);
    if (find_directory(c, err) < 0)
        return TC_EUSAGE;
    json_auto_t *head = tc_test_ledger_read_head(c->dir), *result = tc_result_read(c->dir, &(struct tc_error){0});
    if (tc_json_has(result, "hunt") || (head && !result)) /* these may be hours of work that can go on */
        return tc_error_set(err, TC_EUSAGE, "--run-dir: %s has tests already; --resume continues them", c->dir);
    return tc_files_claim(c->dir, err);
}

static int read_ledger(struct command *c, const char *dir, struct tc_error *err)
{
    const int status = tc_test_ledger_read(&c->ledger, dir, err);
    if (status != TC_ENOT_FOUND)
        return status;
    return tc_error_set(err, status, "%s has no " TC_TESTS_FILE ": nothing has run there, or an older turncoat did",
                        dir);
}

/* ---- resuming ---- */

static const char *get_planned(const json_t *head, const char *key)
{
    return tc_json_string(json_object_get(head, "plan"), key);
}

/* Adds `modules` to the spec, which is a hash of the library and of the files that `load` has read. */
static int describe_command(struct command *c, tc_describe_fn *describe, struct tc_error *err)
{
    json_decref(c->request.spec);
    (void)tc_declare_take_load_hash(); /* a resumed command is described twice */
    c->request.spec = tc_command_set_budget(&c->arguments, describe(&c->arguments, err), err);
    if (!c->request.spec)
        return err->code;
    const uint64_t of_library = tc_command_hash_library(tc_command_lua_dir(&c->arguments));
    tc_json_set(c->request.spec, "modules",
                json_sprintf("%016" PRIx64, tc_random_mix(of_library, tc_declare_take_load_hash())));
    return name_folder(c, err);
}

static int check_resumed(const struct command *c, const json_t *head, struct tc_error *err)
{
    const json_t *spec = c->request.spec;
    json_auto_t *setting = hash_setting(&c->arguments, spec);
    if (!tc_json_is(spec, "seed", get_planned(head, "seed")))
        return tc_error_set(err, TC_EUSAGE, "%s was started with seed %s, found --seed %s", c->dir,
                            get_planned(head, "seed"), tc_json_string(spec, "seed"));
    if (!json_equal(setting, json_object_get(head, "setting")) ||
        !tc_json_is(spec, "source", get_planned(head, "source")) ||
        !tc_json_is(spec, "date", get_planned(head, "date")) || tc_json_integer(head, "shard") != c->request.shard ||
        tc_json_integer(head, "shards") != c->request.shards)
        return tc_error_set(err, TC_EUSAGE,
                            "%s was started with other options, or before a file was changed; its command was: %s",
                            c->dir, tc_json_string(head, "command"));
    if (!tc_json_is(spec, "build", get_planned(head, "build")))
        return tc_error_set(err, TC_EUSAGE, "%s has tested another build of the programs; start anew", c->dir);
    return 0;
}

static int resume_command(struct command *c, tc_describe_fn *describe, struct tc_error *err)
{
    const char **values = c->arguments.values;
    int status = find_directory(c, err);
    if (status == 0 && tc_test_ledger_is_busy(c->dir))
        status = tc_error_set(err, TC_EUSAGE, "the command of %s is still running", c->dir);
    if (status < 0 || (status = read_ledger(c, c->dir, err)) < 0)
        return status;
    const json_t *head = json_array_get(c->ledger.heads, 0);
    c->has_date |= tc_json_true(head, "has_date");
    if (!values[TC_OPTION_SEED])
        values[TC_OPTION_SEED] = get_planned(head, "seed");
    if (!values[TC_OPTION_DATE] && tc_json_has(c->request.spec, "date") && *get_planned(head, "date"))
        values[TC_OPTION_DATE] = get_planned(head, "date");
    if ((status = describe_command(c, describe, err)) < 0 || (status = check_resumed(c, head, err)) < 0)
        return status;
    return tc_runner_reopen(c->dir, err);
}

/* ---- running ---- */

/* Shards may have builds of their own, so a merge cannot demand equal ones. It can refuse one that was replaced. */
static void find_outdated(struct command *c)
{
    json_auto_t *head = find_directory(c, &(struct tc_error){0}) == 0 ? tc_test_ledger_read_head(c->dir) : NULL;
    const char *build = get_planned(head, "build");
    (void)snprintf(c->outdated, sizeof c->outdated, "%s",
                   tc_json_is(c->request.spec, "build", build) ? tc_json_string(head, "outdated") : build);
}

/* A merge takes a survey from one shard, and only the triage that it needs. The others may have shown a rare bug. */
static const char *find_unmerged_failure(const struct command *c)
{
    for (size_t i = 0; !c->request.host && i < json_array_size(c->ledger.heads); i++)
        if (tc_json_integer(json_array_get(c->ledger.heads, i), "exit") == 1)
            return "a shard has found a violation that the merged tests lack; see the shards' own reports";
    return NULL;
}

/* A file that is missing must not hide the verdict. */
static int publish_result(const struct command *c, json_t *result, struct tc_error *err)
{
    const struct tc_arguments *a = &c->arguments;
    if (c->request.host && c->request.shards > 1) {
        tc_json_set(result, "shard", json_integer(c->request.shard));
        tc_json_set(result, "shards", json_integer(c->request.shards));
    }
    if (!c->request.host)
        tc_json_set(result, "shards_merged", tc_json_count(json_array_size(c->ledger.heads)));
    const bool has_passed = tc_json_integer(result, "exit") == 0;
    const char *missing = c->request.lost;
    if (!missing && has_passed && tc_json_has(result, "exit"))
        missing = find_unmerged_failure(c);
    tc_json_set_text(result, "missing", missing);
    if (missing && has_passed) {
        tc_json_set(result, "exit", json_integer(TC_STATUS_INCONCLUSIVE));
        tc_json_set_text(result, "verdict", tc_json_has(result, "verdict") ? "inconclusive" : NULL);
    }
    if (tc_json_is(result, "source", tc_cells_source.name)) /* the runs' own results have the verdict */
        (void)tc_json_save(c->dir, "walk.json", result, &(struct tc_error){0});
    if (tc_json_has(result, "outcomes"))
        return tc_command_show_runs(a, result, err);
    const int code = tc_result_exit_code(result);
    const int status = tc_result_save(result, c->dir, a->values[TC_OPTION_JUNIT], err);
    const bool is_sweep = tc_json_has(result, "points"); /* its table is what it is for */
    tc_result_show(result, c->dir, tc_command_has_color(a),
                   is_sweep ? !tc_arguments_has(a, TC_OPTION_QUIET) : tc_arguments_has(a, TC_OPTION_VERBOSE));
    (void)fflush(stdout);
    if (is_sweep && *tc_json_string(result, "error"))
        tc_failure_print(tc_json_string(result, "error"));
    if (!tc_arguments_has(a, TC_OPTION_RUN_DIR)) {
        tc_run_index(c->request.out_dir);
        tc_result_show_ci(result, c->dir);
    }
    if (status < 0 && code != 0)
        tc_failure_print(err->text);
    return status < 0 && code == 0 ? status : code;
}

static int play_command(struct command *c, struct tc_error *err)
{
    struct tc_error unwritten = {0};
    bool is_interrupted;
    json_auto_t *result = tc_runner_play(&c->request, &is_interrupted, err);
    const int code = result ? publish_result(c, result, err) : err->code;
    /* A merge knows no budget, and would take a gate's hunt for whole although the budget has cut it. */
    if (result && !is_interrupted && !tc_json_has(result, "missing"))
        tc_test_ledger_end(&c->ledger, code);
    if (tc_test_ledger_close(&c->ledger, &unwritten) < 0)
        (void)fprintf(stderr, "turncoat: this command cannot be merged or resumed: %s\n", unwritten.text);
    return unwritten.code && code == 0 ? tc_error_exit(unwritten.code) : code;
}

static int begin_ledger(struct command *c, struct tc_error *err)
{
    char line[TC_SHELL_LINE_MAX];
    const struct tc_arguments *a = &c->arguments;
    tc_overrides_show_command(a->words, a->word_count, line);
    if (tc_json_has(c->request.spec, "command")) /* it may withhold more, if the command has read no scenario */
        (void)snprintf(line, sizeof line, "%s", tc_json_string(c->request.spec, "command"));
    json_t *plan = json_copy(c->request.spec);
    json_object_del(plan, "withheld");
    json_auto_t *head =
        json_pack("{s:o, s:o, s:o, s:o, s:i, s:i, s:O*}", "plan", plan, "command", tc_json_text(line), "setting",
                  hash_setting(a, c->request.spec), "out", json_string_nocheck(c->request.out_dir), "shard",
                  (int)c->request.shard, "shards", (int)c->request.shards, "known", tc_known_get_all());
    if (tc_known_path() && !tc_known_get_all()) /* even an empty --known lets a run go on past a broken rule */
        tc_json_set(head, "known", json_object());
    tc_json_set(head, "has_date", json_boolean(c->has_date));
    tc_json_set_text(head, "outdated", c->outdated);
    tc_json_set(head, "is_shard", json_boolean(tc_arguments_has(a, TC_OPTION_SHARD)));
    return head ? tc_test_ledger_begin(&c->ledger, c->dir, head, err) : tc_error_set(err, TC_EMEMORY, "out of memory");
}

static struct command *open_command(const struct tc_arguments *a)
{
    static struct command command; /* large */
    command = (struct command){.arguments = *a, .has_date = tc_arguments_has(a, TC_OPTION_DATE)};
    command.request = (struct tc_runner_request){.sources = sources,
                                                 .ledger = &command.ledger,
                                                 .dir = command.dir,
                                                 .out_dir = tc_arguments_text(a, TC_OPTION_OUT, "out"),
                                                 .jobs = 1,
                                                 .is_quiet = tc_arguments_has(a, TC_OPTION_QUIET),
                                                 .has_terminal = isatty(STDOUT_FILENO)};
    return &command;
}

static int close_command(struct command *c, int status)
{
    (void)tc_test_ledger_close(&c->ledger, NULL);
    json_decref(c->request.spec);
    json_decref(c->request.withheld);
    return status;
}

int tc_command_run_tests(const struct tc_arguments *a, tc_describe_fn *describe, struct tc_error *err)
{
    struct command *c = open_command(a);
    const bool resumes = tc_arguments_has(a, TC_OPTION_RESUME);
    c->request.host = &tc_command_host;
    c->request.withheld = tc_command_list_withheld(a);
    int status = tc_command_read_jobs(a, &c->request.jobs, err);
    if (status == 0)
        status = read_shard(c, err);
    if (status == 0)
        status = describe_command(c, describe, err);
    if (status == 0 && c->request.shards > 1)
        find_outdated(c);
    if (status == 0 && resumes && resume_command(c, describe, err) < 0)
        status = tc_error_wrap(err, "--resume");
    if (status == 0 && !resumes)
        status = make_directory(c, err);
    if (status == 0)
        status = begin_ledger(c, err);
    if (status == 0 && !c->request.is_quiet) {
        (void)fputs(tc_json_string(c->request.spec, "head"), stdout);
        if (c->request.shards > 1)
            printf("shard     %u of %u\n", c->request.shard, c->request.shards);
        (void)fflush(stdout);
    }
    return close_command(c, status < 0 ? status : play_command(c, err));
}

/* ---- merging ---- */

/* The shard with which the others are compared: the first that was given a --date, or else the first of all. */
static const json_t *choose_reference(const json_t *heads)
{
    TC_JSON_EACH (head, heads)
        if (tc_json_true(head, "has_date"))
            return head;
    return json_array_get(heads, 0);
}

static bool is_same_member(const json_t *one, const json_t *other, const char *key)
{
    const json_t *a = json_object_get(one, key), *b = json_object_get(other, key);
    return (!a && !b) || json_equal(a, b);
}

/* A merge plays the plan of one shard, so the others must agree in all that decides the verdict. The default date may
 * differ, because it depends on when a shard was started. NULL: they agree. */
static const char *find_difference(const json_t *head, const json_t *reference)
{
    const json_t *plan = json_object_get(head, "plan"), *other = json_object_get(reference, "plan");
    if (!is_same_member(head, reference, "setting"))
        return "options or files";
    if (!is_same_member(head, reference, "shards"))
        return "number of shards";
    if (!is_same_member(plan, other, "seed"))
        return "seed";
    if (!is_same_member(plan, other, "times") || !is_same_member(plan, other, "runs") ||
        !is_same_member(plan, other, "passes"))
        return "number of runs";
    if (!is_same_member(plan, other, "stop_after"))
        return "--stop-after or --keep-going";
    if (!is_same_member(head, reference, "known"))
        return "--known";
    if (tc_json_true(reference, "has_date") && !is_same_member(plan, other, "date"))
        return "--date";
    return NULL;
}

static int check_shard(const json_t *heads, const json_t *head, json_t *by_shard, struct tc_error *err)
{
    char number[24];
    const char *dir = tc_json_string(head, "dir"), *build = get_planned(head, "build");
    const json_t *reference = choose_reference(heads), *newer = *build ? tc_json_find(heads, "outdated", build) : NULL;
    const char *difference = find_difference(head, reference);
    if (newer)
        return tc_error_set(err, TC_EUSAGE, "%s has tested an earlier build than %s; run that shard again", dir,
                            tc_json_string(newer, "dir"));
    if (difference)
        return tc_error_set(err, TC_EUSAGE, "%s and %s are not of one command: they differ in their %s", dir,
                            tc_json_string(reference, "dir"), difference);
    (void)snprintf(number, sizeof number, "%" PRId64, tc_json_integer(head, "shard"));
    if (tc_json_has(by_shard, number))
        return tc_error_set(err, TC_EUSAGE, "%s: shard %s is there twice", dir, number);
    tc_json_set(by_shard, number, json_boolean(tc_json_true(head, "has_ended")));
    return 0;
}

/* Sets the request's shards, and what is lost of them. */
static int check_shards(struct command *c, struct tc_error *err)
{
    static char lost[96];
    const json_t *first = json_array_get(c->ledger.heads, 0);
    const int64_t shards = tc_json_integer(first, "shards");
    json_auto_t *by_shard = json_object();
    if (shards < 1 || shards > SHARDS_MAX)
        return tc_error_set(err, TC_EMALFORMED, "%s/" TC_TESTS_FILE ": expected 1 to %d shards",
                            tc_json_string(first, "dir"), SHARDS_MAX);
    for (size_t i = 0; i < json_array_size(c->ledger.heads); i++)
        if (check_shard(c->ledger.heads, json_array_get(c->ledger.heads, i), by_shard, err) < 0)
            return TC_EUSAGE;
    c->request.shards = (uint32_t)shards;
    for (uint32_t shard = 0; shard < c->request.shards && !c->request.lost; shard++) {
        char number[24];
        (void)snprintf(number, sizeof number, "%u", shard);
        (void)snprintf(lost, sizeof lost, "shard %u of %u %s", shard, c->request.shards,
                       tc_json_has(by_shard, number) ? "has not come to its end" : "is missing");
        c->request.lost = tc_json_true(by_shard, number) ? NULL : lost;
    }
    if (c->request.lost && shards == 1)
        c->request.lost = "the command has not come to its end";
    return 0;
}

/* A command without shards gets its result in its own directory. */
static int open_merged(struct command *c, const char *first, struct tc_error *err)
{
    if (c->request.shards == 1) {
        (void)snprintf(c->dir, sizeof c->dir, "%s", first);
        return tc_command_open_result(c->dir, err);
    }
    (void)snprintf(c->dir, sizeof c->dir, "%s/merged", c->folder);
    (void)tc_files_remove(c->dir, NULL); /* with the directories of its cases */
    return tc_files_claim(c->dir, err);
}

int tc_command_merge_tests(const struct tc_arguments *a, const char *const *dirs, size_t count, struct tc_error *err)
{
    struct command *c = open_command(a);
    int status = 0;
    for (size_t i = 0; status == 0 && i < count; i++)
        status = read_ledger(c, dirs[i], err);
    if (status < 0 || (status = check_shards(c, err)) < 0)
        return close_command(c, status);
    const json_t *head = json_array_get(c->ledger.heads, 0);
    json_t *known = json_object_get(head, "known");
    tc_known_reset();
    for (void *item = json_object_iter(known); item; item = json_object_iter_next(known, item))
        tc_known_add(json_object_iter_key(item));
    c->request.spec = json_incref(json_object_get(head, "plan"));
    c->request.is_quiet = true;
    if ((status = name_folder(c, err)) == 0)
        status = open_merged(c, dirs[0], err);
    return close_command(c, status < 0 ? status : play_command(c, err));
}
