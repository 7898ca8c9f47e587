/* turncoat replay and shrink: restore a run from its decisions file and repeat it. */
#include "command.h"
#include "proxy/base/files/files.h"
#include "proxy/base/formats.h"
#include "proxy/base/words.h"
#include "proxy/run/checkout.h"
#include "proxy/run/dump.h"
#include "proxy/run/repetition.h"
#include "proxy/run/run.h"
#include "proxy/runner/triage/runs.h"
#include "proxy/runner/triage/tape.h"
#include "proxy/runner/work/job.h"
#include "reports/ci/ci.h"
#include "reports/json.h"
#include "reports/result_read.h"
#include "sweep.h"

#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define CHANGED_MAX 320

static struct tc_checkout checkout;

/* A run directory stands for its decisions file. The result is the operand, or static. */
static const char *find_recording(const char *operand)
{
    static char path[PATH_MAX];
    struct stat st;
    if (stat(operand, &st) != 0 || !S_ISDIR(st.st_mode))
        return operand;
    snprintf(path, sizeof path, "%s%sdecisions.jsonl", operand, operand[strlen(operand) - 1] == '/' ? "" : "/");
    return path;
}

/* Replaces the error about a missing file if a gate has pruned its run. */
static int explain_pruned(const char *path, int status, struct tc_error *err)
{
    char dir[TC_SUBPATH_MAX];
    snprintf(dir, sizeof dir, "%.*s.", tc_folder_len(path), path);
    json_auto_t *result = tc_result_read(dir, &(struct tc_error){0});
    const char *repeat = json_string_value(json_array_get(json_object_get(result, "repeat"), 0));
    if (!tc_json_true(result, "pruned"))
        return status;
    return tc_error_set(err, TC_ENOT_FOUND,
                        "%s: a gate deleted this file, because the run passed (--keep-files keeps it); this command "
                        "makes the run again, with all files: %s",
                        path, repeat ? repeat : "turncoat run");
}

/* Reads the recording, with the paths of the user's checkout. */
static int read_recording(const struct tc_arguments *a, const char *path, struct tc_decisions *out,
                          struct tc_error *err)
{
    TC_AUTO(tc_buf) then = {0};
    int status = tc_decisions_read(path, out, err);
    if (status < 0)
        return access(path, F_OK) != 0 ? explain_pruned(path, status, err) : status;
    status = tc_checkout_relocate(path, a->values[TC_OPTION_CLUSTER], tc_command_lua_dir(a), out, &checkout, err);
    tc_buf_escape(&then, TC_ESCAPE_TERMINAL, checkout.then);
    if (status == 0 && tc_checkout_has_moved(&checkout))
        printf("checkout  %s, in place of the recorded %s\n", checkout.now, tc_buf_get(&then));
    else if (status == 0 && checkout.then[0] && !tc_arguments_has(a, TC_OPTION_QUIET))
        printf("checkout  %s, as recorded\n", tc_buf_get(&then));
    return status;
}

/* Restores the options of the recorded run, as if `turncoat run` had received them. Values point into the header. */
static int restore_options(const struct tc_decisions_header *h, const char *path, struct tc_arguments *out,
                           struct tc_error *err)
{
    for (uint32_t i = 0; i < h->option_count; i++) {
        const char *value = strchr(h->options[i], '=');
        const size_t len = value ? (size_t)(value - h->options[i]) : 0;
        int id = 0;
        while (id < TC_OPTION_COUNT &&
               (strlen(tc_options[id].name) != len || strncmp(tc_options[id].name, h->options[i], len) != 0))
            id++;
        if (!value || id == TC_OPTION_COUNT)
            return tc_error_set(err, TC_EMALFORMED, "%s:1: expected options of 'turncoat run', found '%s'", path,
                                h->options[i]);
        if (id == TC_OPTION_SET && out->set_count < TC_OPTION_SETS_MAX)
            out->sets[out->set_count++] = value + 1;
        else if (id != TC_OPTION_ARG && id != TC_OPTION_THRESHOLD)
            out->values[id] = value + 1;
        else if (id == TC_OPTION_ARG && out->arg_count < TC_OPTION_ARGS_MAX)
            out->args[out->arg_count++] = value + 1;
        else if (id == TC_OPTION_THRESHOLD && out->threshold_count < TC_OPTION_THRESHOLDS_MAX && strchr(value + 1, '='))
            out->thresholds[out->threshold_count++] = value + 1;
    }
    return 0;
}

/* The header goes into the new recording, and a stored one may have secret values of --set. Call it once the scenario
 * is loaded. */
static void withhold_secrets(struct tc_decisions_header *h)
{
    char shown[TC_OVERRIDE_TEXT_MAX];
    for (uint32_t i = 0; i < h->option_count; i++)
        if (strncmp(h->options[i], "set=", 4) == 0 && tc_overrides_show(h->options[i] + 4, shown) == shown)
            snprintf(h->options[i], sizeof h->options[i], "set=%s", shown);
}

/* The library given to this command; else the one given to the recorded run, if it still exists; else the default. */
static const char *choose_library(const struct tc_arguments *a, const struct tc_arguments *then)
{
    const char *recorded = then->values[TC_OPTION_LUA_DIR];
    char prelude[700];
    snprintf(prelude, sizeof prelude, "%s/prelude.lua", recorded ? recorded : "");
    const bool is_there = recorded && access(prelude, R_OK) == 0;
    return is_there && !tc_arguments_has(a, TC_OPTION_LUA_DIR) ? recorded : tc_command_lua_dir(a);
}

/* Loads a scenario file by its recorded path and a scenario of the library by its name; if that is not found, the other
 * way round. */
static int load_recorded_scenario(const char *lua_dir, const struct tc_decisions_header *h, struct tc_scenario *out,
                                  struct tc_error *err)
{
    struct tc_error other = {0};
    const bool is_file = tc_script_is_path(h->scenario);
    int status = tc_scenario_load(lua_dir, is_file ? h->path : h->scenario, out, err);
    if (status == TC_ENOT_FOUND && tc_scenario_load(lua_dir, is_file ? h->scenario : h->path, out, &other) == 0)
        status = 0;
    if (status == 0)
        tc_scenario_choose(out, h->protocol); /* if it cannot, check_recorded_scenario reports it */
    return status;
}

/* TC_EUSAGE if the scenario has another protocol now, because the decisions name messages of the recorded one. If the
 * scenario or its attack has changed, the decisions may still match their messages; `changed` is then a clause for the
 * error in case they do not, otherwise "". */
static int check_recorded_scenario(const char *lua_dir, const char *path, const struct tc_decisions_header *h,
                                   const struct tc_scenario *scenario, char changed[static CHANGED_MAX],
                                   struct tc_error *err)
{
    uint64_t content;
    changed[0] = '\0';
    if (strcmp(h->protocol, scenario->cluster.protocol) != 0)
        return tc_error_set(err, TC_EUSAGE, "%s: recorded with protocol %s, but scenario %s now has protocol %s", path,
                            h->protocol, scenario->path, scenario->cluster.protocol);
    const int status = tc_run_content(scenario, lua_dir, &content, err);
    if (status == 0 && content != h->content)
        snprintf(changed, CHANGED_MAX, "; scenario %.200s or its attack was changed after the recording",
                 scenario->path);
    return status;
}

/* Gives the nodes the variables of the recording. TC_EINTERRUPTED. */
static int restore_environment(const struct tc_virtual *recorded, struct tc_run_request *request, struct tc_error *err)
{
    request->variables = recorded->variables;
    const int status = request->world->has_machines ? tc_checkout_restore_environment(&checkout, recorded, request) : 0;
    if (status > 0 && !request->quiet)
        printf("variables as in the recording's environment.txt\n");
    return status < 0 ? tc_error_set(err, status, "interrupted") : 0;
}

/* Restores the scenario of a decisions file, and a request that repeats the run. `a` belongs to the command that reads
 * the file. TC_EUSAGE: recorded with another protocol; errors of tc_scenario_load,
 * tc_command_apply and tc_command_request. */
static int restore_request(const struct tc_arguments *a, const char *path, struct tc_decisions *decisions,
                           struct tc_scenario *scenario, struct tc_run_request *request,
                           char changed[static CHANGED_MAX], struct tc_error *err)
{
    static struct tc_arguments then;
    const struct tc_decisions_header *h = &decisions->header;
    memset(&then, 0, sizeof then);
    then.command = TC_COMMAND_RUN;
    int status = restore_options(h, path, &then, err);
    for (size_t i = 0; i < a->set_count && then.set_count < TC_OPTION_SETS_MAX; i++) /* values that were withheld */
        then.sets[then.set_count++] = a->sets[i];
    const char *lua_dir = choose_library(a, &then);
    if (status == 0)
        status = tc_command_set(&then, err);
    if (status == 0)
        status = load_recorded_scenario(lua_dir, h, scenario, err);
    if (status == 0)
        status = tc_command_apply(&then, lua_dir, scenario, err);
    if (status == 0 && *h->bug)
        snprintf(scenario->cluster.bug, sizeof scenario->cluster.bug, "%s", h->bug);
    if (status == 0)
        status = check_recorded_scenario(lua_dir, path, h, scenario, changed, err);
    if (status == 0)
        status = tc_command_request(a, scenario, request, err);
    if (status < 0)
        return status;
    withhold_secrets(&decisions->header);
    request->lua_dir = lua_dir;
    if (!tc_arguments_has(a, TC_OPTION_WORLD))
        request->world = tc_world_of(h->world);
    request->ed25519 = strcmp(h->signatures, "ed25519") == 0;
    request->seed = h->seed;
    request->verify_all |= tc_arguments_has(&then, TC_OPTION_VERIFY_ALL);
    request->is_repetition = true;
    request->header = h;
    request->replay = &decisions->tape;
    request->lengths = &decisions->end;
    request->has_claims = h->has_claims;
    /* Another build may send other values, for which only the script itself can sign. */
    if (tc_world_of(h->world)->has_processes && !*changed && !*h->strategy)
        request->replay = NULL;
    status = tc_command_apply_virtual(&then, request, err);
    if (status == 0)
        status = tc_dump_check(a->values[TC_OPTION_DUMP], request, err);
    /* Another program may need more variables. */
    if (status == 0 && decisions->end.virtual_record && !tc_arguments_has(a, TC_OPTION_PROGRAM))
        status = restore_environment(decisions->end.virtual_record, request, err);
    return status;
}

/* ---- comparing the two runs ---- */

/* The exit code of a run that differs from its recording although the programs are the same. */
static int judge_difference(const struct tc_repetition *r, int exit_code)
{
    if (exit_code != 0 || r->then->exit_code == 0)
        return exit_code;
    printf("          the programs are the same, so this pass shows no fix\n");
    return 3;
}

/* Returns the exit code. A simulation depends on nothing but turncoat, so it may differ only after an upgrade:
 * otherwise TC_EINTERNAL. */
static int compare_simulated(const char *path, const struct tc_repetition *r, int exit_code, const char *changed,
                             struct tc_error *err)
{
    const struct tc_decisions_end *then = r->then, *now = r->now;
    const int observations = tc_repetition_compare_observations(r);
    TC_AUTO(tc_buf) text = {0};
    if (then->hash == now->hash && strcmp(then->verdict, now->verdict) == 0 && observations != 0) {
        printf("repeated  to the byte: %" PRIu64 " faults, hash %016" PRIx64 "%s, %s%s%s as recorded\n", now->decisions,
               now->hash, observations == 1 ? ", observations.jsonl equal" : "", now->verdict, *now->oracle ? " " : "",
               now->oracle);
        return exit_code;
    }
    if (!r->earlier_version)
        return tc_error_set(err, TC_EINTERNAL,
                            "%s: the run did not repeat: recorded %s, hash %016" PRIx64 "; now %s, hash %016" PRIx64
                            "%s%s",
                            path, then->verdict, then->hash, now->verdict, now->hash,
                            observations == 0 ? "; observations.jsonl differs" : "", changed);
    tc_repetition_explain_difference(r, &text);
    printf("%s", tc_buf_get(&text));
    return judge_difference(r, exit_code);
}

/* Prints how a replay compares with its recording. Returns the exit code, or the error of compare_simulated. */
static int compare_runs(const char *path, const struct tc_decisions *recorded, const struct tc_run_result *result,
                        const char *changed, struct tc_error *err)
{
    const struct tc_decisions_header *h = &recorded->header;
    const bool is_earlier = h->format < tc_format_number(TC_FORMAT_DECISIONS);
    const struct tc_repetition repetition = {.then = &recorded->end,
                                             .now = &result->end,
                                             .then_dir = checkout.folder,
                                             .now_dir = result->dir,
                                             .is_attack_changed = *changed != '\0',
                                             .earlier_version = is_earlier ? h->version : NULL,
                                             .has_moved = tc_checkout_has_moved(&checkout)};
    TC_AUTO(tc_buf) text = {0};
    if (!recorded->end.virtual_record || !result->end.virtual_record)
        return compare_simulated(path, &repetition, result->exit_code, changed, err);
    const bool differs = tc_repetition_explain(&repetition, &text) == TC_REPETITION_DIFFERENT;
    printf("%s", tc_buf_get(&text));
    return differs ? judge_difference(&repetition, result->exit_code) : result->exit_code;
}

/* Puts --program among the recorded options, where it replaces an earlier one. TC_EUSAGE. */
static int replace_program(const struct tc_arguments *a, struct tc_decisions_header *h, struct tc_error *err)
{
    const char *program = a->values[TC_OPTION_PROGRAM], *world = tc_arguments_text(a, TC_OPTION_WORLD, h->world);
    char path[PATH_MAX];
    uint32_t at = 0;
    if (!program)
        return 0;
    if (!tc_world_of(world)->has_processes)
        return tc_error_set(err, TC_EUSAGE, "--program expects real processes: the simulation has its own replicas");
    while (at < h->option_count && strncmp(h->options[at], "program=", strlen("program=")) != 0)
        at++;
    if (at == TC_DECISIONS_OPTIONS_MAX ||
        snprintf(h->options[at], sizeof h->options[at], "program=%s", realpath(program, path) ? path : program) >=
            (int)sizeof h->options[at])
        return tc_error_set(err, TC_EUSAGE, "--program %s: the path is too long", program);
    h->option_count += at == h->option_count;
    return 0;
}

int tc_command_replay(const struct tc_arguments *a, struct tc_error *err)
{
    static struct tc_scenario scenario;
    static struct tc_decisions decisions;
    static char repeat[TC_SHELL_LINE_MAX];
    char changed[CHANGED_MAX] = "";
    struct tc_run_request request = {0};
    struct tc_run_result result;
    if (a->operand_count != 1)
        return tc_error_set(err, TC_EUSAGE,
                            "'turncoat replay' needs one file: decisions.jsonl of a simulated or virtual run, or "
                            "shrunk.jsonl of a hunt");
    const char *path = find_recording(a->operands[0]);
    int status = read_recording(a, path, &decisions, err);
    if (status == 0)
        status = replace_program(a, &decisions.header, err);
    if (status == 0)
        status = restore_request(a, path, &decisions, &scenario, &request, changed, err);
    if (status == 0) {
        tc_shell_line(repeat, sizeof repeat, "replay", path);
        if (!tc_run_is_in_recorded_world(&request))
            tc_shell_option(repeat, sizeof repeat, "world", request.world->name);
        if (tc_arguments_has(a, TC_OPTION_PROGRAM))
            tc_shell_option(repeat, sizeof repeat, "program", a->values[TC_OPTION_PROGRAM]);
        if (tc_arguments_has(a, TC_OPTION_CLUSTER))
            tc_shell_option(repeat, sizeof repeat, "cluster", a->values[TC_OPTION_CLUSTER]);
        request.repeat = repeat;
        status = tc_run(&request, &result, err);
    }
    if (status == 0)
        tc_ci_show_run("replay", path, result.dir);
    const bool is_compared =
        status == 0 && tc_run_is_in_recorded_world(&request) && !decisions.cut && result.exit_code != 130;
    if (is_compared)
        status = result.exit_code = compare_runs(path, &decisions, &result, changed, err);
    else if (status == 0 && !request.replay)
        printf("replayed  the attack with the recorded seed%s\n",
               decisions.cut ? "; the recording is incomplete, so nothing is compared" : "");
    else if (status == 0)
        printf("replayed  %u of %u faults matched the message that they name%s\n", result.replay_matched,
               result.replay_wanted, decisions.cut ? "; the recording is incomplete, so a pass proves nothing" : "");
    if (status >= 0)
        tc_dump_finding(a->values[TC_OPTION_DUMP], &request, &result);
    tc_decisions_free(&decisions);
    return status < 0 ? status : decisions.cut && result.exit_code == 0 ? 3 : result.exit_code;
}

/* ---- shrink ---- */

static bool can_go_on(void *unused, uint64_t took_ns)
{
    return !tc_job_is_stopped();
}

/* As tc_tape_shrink. It makes the request follow the recorded decisions. */
static json_t *shrink_recording(struct tc_decisions *decisions, struct tc_run_request *request, struct tc_error *err)
{
    struct tc_tape_shrinking how = {.request = request, .id = "", .can_go_on = can_go_on};
    request->replay = &decisions->tape;
    if (request->world->has_processes)
        snprintf(decisions->header.strategy, sizeof decisions->header.strategy, TC_TAPE_RECORDED);
    else if (tc_tape_open_trial(request, &how.trial, err) < 0)
        return NULL;
    json_t *shrunk = tc_tape_shrink(&how, err);
    tc_trial_free(how.trial);
    return shrunk;
}

/* The path of shrunk.jsonl in the folder of `path`. */
static void make_shrunk_path(const char *path, char *out, size_t size)
{
    snprintf(out, size, "%.*sshrunk.jsonl", tc_folder_len(path), path);
}

/* Repeats the shrunk run with a run directory, which contains its report, and copies its decisions to shrunk.jsonl. */
static int store_smallest_run(const char *path, struct tc_run_request request, const json_t *shrunk,
                              struct tc_run_result *result, struct tc_error *err)
{
    static char to[1100], from[PATH_MAX], repeat[TC_SHELL_LINE_MAX], whole[TC_SHELL_LINE_MAX];
    make_shrunk_path(path, to, sizeof to);
    if (strcmp(to, path) == 0)
        return tc_error_set(err, TC_EUSAGE, "%s: the result would overwrite this file; rename it first", path);
    snprintf(from, sizeof from, "%s", path);
    const char *dir = dirname(from);
    static const char *const names[] = {"shrunk.jsonl", NULL};
    if (tc_files_check(dir, names[0], "{\"turncoat\":", err) < 0 || tc_files_reopen(dir, names, err) < 0)
        return TC_EUSAGE;
    tc_shell_line(repeat, sizeof repeat, "replay", to);
    tc_shell_line(whole, sizeof whole, "replay", path);
    const int64_t tried = tc_json_integer(shrunk, "tried");
    if (tc_tape_request_shrunk(&request, shrunk, err) < 0)
        return TC_EMEMORY;
    request.repeat = repeat;
    request.repeats[0] = whole;
    printf("shrunk    from %u faults to %zu in %" PRId64 " run%s%s: %s\n", request.replay->choice_count,
           json_array_size(json_object_get(shrunk, "kept")), tried, tried == 1 ? "" : "s",
           tc_json_true(shrunk, "minimal") ? "" : " (perhaps not minimal)", to);
    (void)fflush(stdout);
    const int status = tc_run(&request, result, err);
    return status < 0 ? status : tc_triage_copy_recording(result->dir, to, err);
}

int tc_command_shrink(const struct tc_arguments *a, struct tc_error *err)
{
    static struct tc_scenario scenario;
    static struct tc_decisions decisions;
    struct tc_run_request request = {0};
    struct tc_run_result result = {0};
    char changed[CHANGED_MAX] = "";
    if (a->operand_count != 1)
        return tc_error_set(
            err, TC_EUSAGE,
            "'turncoat shrink' needs one file: decisions.jsonl of a simulated or virtual run that was violated");
    const char *path = find_recording(a->operands[0]);
    int status = read_recording(a, path, &decisions, err);
    if (status == 0)
        status = restore_request(a, path, &decisions, &scenario, &request, changed, err);
    tc_job_catch_stop();
    json_auto_t *shrunk = status == 0 ? shrink_recording(&decisions, &request, err) : NULL;
    if (shrunk)
        status = store_smallest_run(path, request, shrunk, &result, err);
    else if (status == 0 && (status = err->code) == TC_ENOT_FOUND)
        status = tc_error_set(err, TC_EUSAGE, "%s: expected a run with a violation, found none (%s%s)", path,
                              decisions.cut ? "the run was killed" : decisions.end.verdict, changed);
    if (tc_job_is_stopped() || err->code == TC_EINTERRUPTED)
        result.exit_code = tc_error_exit(TC_EINTERRUPTED);
    tc_decisions_free(&decisions);
    return status < 0 ? status : result.exit_code;
}
