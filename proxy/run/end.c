/* The end of a run: thresholds, verdict and report. */
#include "internal.h"
#include "lua/host/config/compose_output.h"
#include "measure.h"
#include "oracles/judge/causes.h"
#include "proxy/base/nodeset.h"
#include "proxy/nodes/attach/tls.h"
#include "proxy/nodes/diagnose/follow.h"
#include "proxy/nodes/diagnose/signers.h"
#include "proxy/nodes/topology/sight.h"
#include "proxy/protocol/auditor.h"
#include "proxy/run/session/feed.h"
#include "proxy/runner/verdict.h"
#include "repeat.h"
#include "reports/failure.h"
#include "reports/findings/known.h"
#include "reports/index/index.h"
#include "reports/record/health.h"
#include "reports/screen.h"
#include "signatures.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Evaluates the scenario's thresholds and counts the missed ones. An error is a mistake in the scenario. */
static int judge_thresholds(struct tc_run *run, struct tc_report_input *input, uint32_t *missed, struct tc_error *err)
{
    const struct tc_scenario *scenario = run->scenario;
    for (uint32_t i = 0; i < scenario->threshold_count; i++) {
        input->thresholds[i].metric = scenario->thresholds[i].metric;
        input->thresholds[i].condition = scenario->thresholds[i].condition;
        int result = tc_metrics_threshold(run->session.metrics, scenario->thresholds[i].metric,
                                          scenario->thresholds[i].condition, &input->thresholds[i].met,
                                          &input->thresholds[i].value, err);
        if (result < 0)
            return result;
        input->thresholds[i].basis =
            tc_metrics_threshold_basis(run->session.metrics, scenario->thresholds[i].metric,
                                       scenario->thresholds[i].condition, input->thresholds[i].value);
        if (input->thresholds[i].basis == TC_PROCESSOR_BOUND)
            tc_judge_leave_open(
                run->session.judge, "thresholds",
                "a threshold depends on the speed of the processor, which virtual time does not measure");
        else
            *missed += !input->thresholds[i].met;
    }
    input->threshold_count = scenario->threshold_count;
    return 0;
}

/* An error that ended the run is one more part. Only a violation outlasts it, and none outlasts a mistake in a file or
 * a cluster that never began. */
static int choose_exit_code(int ended, const struct tc_verdict_summary *summary)
{
    const bool is_void = ended == TC_EUSAGE || ended == TC_ESIGNATURE || ended == TC_EUNREACHABLE;
    struct tc_parts parts = {0};
    if (ended == 0)
        return summary->exit_code;
    tc_parts_add(&parts, TC_PART_VIOLATED, summary->as_expected, summary->status == TC_VIOLATED && !is_void);
    if (ended == TC_EINTERRUPTED || ended == TC_EPOINTLESS)
        tc_parts_add(&parts, ended == TC_EINTERRUPTED ? TC_PART_INTERRUPTED : TC_PART_OPEN, false, 1);
    else
        tc_parts_add_error(&parts, tc_error_exit(ended));
    return tc_parts_exit_code(&parts);
}

/* The exit of a second program that does not start at all is an error of the set-up, and decides no verdict. */
static void withdraw_crash(struct tc_verdict_summary *summary)
{
    if (summary->first && strcmp(summary->first->oracle, "crashes") == 0)
        *summary = (struct tc_verdict_summary){.status = TC_INCONCLUSIVE, .excuses = summary->excuses};
}

static void print_text(char *text)
{
    tc_screen_painted(text);
    free(text);
}

/* Without --known, the run may end before its later findings. */
static void add_known_option(const struct tc_run *run, char *line, size_t size)
{
    struct tc_causes causes;
    char path[PATH_MAX];
    if (!tc_known_path() || !run->session.judge || run->request->repeat)
        return;
    tc_judge_list_causes(run->session.judge, TC_VIOLATED, &causes);
    if (causes.count > 1 && run->added_ns[TC_RUN_DURING] + run->added_ns[TC_RUN_AFTER] > 0)
        tc_shell_option(line, size, "known", tc_repeat_resolve(tc_known_path(), path));
}

/* Fills in the report's facts about the run. Their texts belong to `run` or are static. */
static void fill_info(const struct tc_run *run, int ended, const struct tc_error *why, uint64_t now_ns,
                      struct tc_run_info *info)
{
    static char repeat[TC_SHELL_LINE_MAX];
    static const char *args[TC_SCRIPT_ARGS_MAX];
    static char error[TC_ERROR_TEXT_MAX]; /* its first line: a node's output may follow */
    const struct tc_run_request *request = run->request;
    const struct tc_scenario *scenario = run->scenario;
    tc_run_repeat(request, repeat, sizeof repeat);
    add_known_option(run, repeat, sizeof repeat);
    if (!request->is_lean)
        tc_repeat_store_environment(request, run->dir, repeat, sizeof repeat);
    snprintf(error, sizeof error, "%.*s", ended < 0 ? (int)strcspn(why->text, "\n") : 0, why->text);
    for (uint32_t i = 0; i < scenario->arg_count; i++)
        args[i] = scenario->args[i];
    *info = (struct tc_run_info){
        .name = scenario->name,
        .protocol = run->session.protocol->name,
        .world = request->world->name,
        .attack = tc_run_attack_name(run),
        .attack_summary = tc_run_attack_summary(run),
        .bug = request->bug,
        .program = scenario->cluster.program,
        .scenario_path = scenario->path,
        .attack_path = run->session.attack_path,
        .has_user_script = tc_run_has_user_script(run),
        .repeat = {repeat},
        .repeat_count = 1,
        .seed = request->seed,
        .cluster = &run->session.cluster,
        .links = request->world->can_attack ? tc_run_links_text(&run->nodes) : "",
        .traitors = run->session.ledger->traitors,
        .command = request->command,
        .args = args,
        .arg_count = scenario->arg_count,
        .error = error,
        .error_code = ended < 0 ? ended : 0,
        .duration_ns = now_ns,
        .processor_ns = run->nodes.processor_ns,
    };
    memcpy(info->phase_ns, scenario->phase_ns, sizeof info->phase_ns);
}

void tc_run_note(struct tc_run_info *info, enum tc_note_kind kind, const char *text)
{
    if (!text || !*text)
        return;
    assert(info->note_count < TC_RUN_NOTES_MAX);
    info->notes[info->note_count++] = (struct tc_run_note){kind, text};
}

/* Describes which replicas stopped sending although the attack did not affect them; "" if none. */
static const char *describe_silences(struct tc_run *run, uint64_t now_ns, char text[static TC_RUN_SILENCES_MAX])
{
    for (uint16_t node = 0; node < run->session.cluster.n; node++)
        if (tc_nodeset_has(&tc_engine_faults(run->session.engine)->liveness, node) ||
            (run->nodes.map && !tc_topology_is_heard(run->nodes.map, node)))
            tc_run_silence_reset(&run->checks.silence, node, now_ns);
    return tc_run_silences(&run->checks.silence, run->session.cluster.n, now_ns,
                           tc_run_silence_ns(&run->checks.silence, &run->session.cluster), text);
}

/* Whether the attack has faults that another link can make up for, unlike those of a disk or a process. */
static bool has_attacked_links(struct tc_engine *engine)
{
    bool is_asked = false;
    for (int verb = 0; verb < TC_VERB_COUNT; verb++)
        is_asked |= tc_engine_stats(engine)->asked[verb] > 0 &&
                    (tc_action_has(verb, TC_ON_MESSAGE | TC_ON_LINKS) || verb == TC_HANDSHAKE || verb == TC_TWIN);
    return is_asked && tc_engine_faults(engine)->effective > 0;
}

/* Opens a claim for each part of the run that was not checked. Returns what the oracles could not read, or NULL. */
static const char *open_gaps(struct tc_run *run, char partial[static TC_RUN_PARTIAL_MAX])
{
    char unused[200], description[TC_RUN_DESCRIPTION_MAX], unread[TC_UNREAD_SIZE];
    struct tc_judge *judge = run->session.judge;
    const char *missing = run->world->describe_partial ? run->world->describe_partial(run, partial) : NULL;
    tc_judge_leave_open(judge, "traffic", missing);
    missing = missing ? missing : tc_judge_partial(judge, partial);
    if (tc_judge_has_spliced(judge))
        tc_judge_leave_open(judge, "traffic", missing);
    if (tc_run_unread_is_unweighed(&run->checks))
        tc_judge_leave_open(judge, "traffic", tc_run_unread_note(&run->checks, unread));
    tc_judge_leave_open(judge, "run", tc_run_unused_models(run, unused));
    tc_judge_leave_open(judge, "description", tc_audit_get_failures(run->session.protocol).any);
    if (!run->session.script && !tc_judge_must_stop(judge))
        tc_judge_leave_open(judge, "description", tc_run_description_fault(&run->checks, description));
    if (has_attacked_links(run->session.engine))
        tc_judge_leave_open(judge, "description", tc_run_relaying_note(&run->checks.relaying));
    return missing;
}

/* Adds the report's notes. Their texts are valid until the next run. */
static void add_notes(struct tc_run *run, const struct tc_verdict_summary *summary, struct tc_run_info *info)
{
    static char added[200], waivers[240], left_out[TC_RUN_LEFT_OUT_MAX], silent[TC_RUN_SILENCES_MAX],
        description[TC_RUN_DESCRIPTION_MAX], unread[TC_UNREAD_SIZE], health[TC_HEALTH_NOTE_SIZE];
    const struct tc_run_request *request = run->request;
    for (size_t i = 0; i < sizeof request->notes / sizeof *request->notes; i++)
        tc_run_note(info, TC_NOTE_COMMAND, request->notes[i]);
    for (size_t i = 0; i < sizeof request->repeats / sizeof *request->repeats && request->repeats[i]; i++)
        info->repeat[info->repeat_count++] = request->repeats[i];
    if (summary->status == TC_EXPECTED)
        tc_run_note(info, TC_NOTE_SCENARIO, run->scenario->summary);
    tc_run_signatures_report(run, info);
    tc_run_note(info, TC_NOTE_HEALTH, tc_health_note(run->session.metrics, health));
    tc_run_note(info, TC_NOTE_UNKNOWN_WAIVERS, tc_judge_unknown_waivers(run->session.judge, waivers));
    if (run->until_shown)
        tc_run_note(info, TC_NOTE_UNTIL, "--until has ended the run, so the rest of its attack was not made");
    tc_run_note(info, TC_NOTE_LENGTHENED, tc_run_length_note(run, added));
    if (run->world->describe_trace)
        tc_run_note(info, request->world->has_wire ? TC_NOTE_TRACE_GAP : TC_NOTE_NO_TRACE,
                    run->world->describe_trace(run));
    tc_run_note(info, TC_NOTE_LEFT_OUT, tc_run_left_out(&run->checks, left_out));
    tc_run_note(info, TC_NOTE_SILENCE, describe_silences(run, info->duration_ns, silent));
    tc_run_note(info, TC_NOTE_KEY_MODE, run->nodes.key_warning);
    tc_run_note(info, TC_NOTE_ASSUMED, tc_compose_join_notes(&run->scenario->cluster));
    tc_run_note(info, TC_NOTE_TLS, tc_run_tls_note(&run->nodes));
    if (!tc_run_unread_is_unweighed(&run->checks))
        tc_run_note(info, TC_NOTE_UNREAD, tc_run_unread_note(&run->checks, unread));
    tc_run_note(info, TC_NOTE_SIGNERS, tc_run_signers_note(&run->checks));
    if (!run->session.script && tc_judge_must_stop(run->session.judge))
        tc_run_note(info, TC_NOTE_DESCRIPTION_FAULT, tc_run_description_fault(&run->checks, description));
    if (run->world->add_notes)
        run->world->add_notes(run, info);
    tc_run_note(info, run->is_restored ? TC_NOTE_RESTORED : TC_NOTE_UNRESTORED, run->restoration);
    if (!run->attack.reloads[0])
        return;
    tc_run_note(info, TC_NOTE_RELOAD, run->attack.reloads);
    info->caveat = "the script was reloaded during the run: this line attacks with its last file from the beginning";
}

bool tc_run_junit(const struct tc_run_request *request, const char *dir, const char *why)
{
    struct tc_error err = {0};
    const char *path = request->junit_path;
    const int status = !path ? 0
                       : why ? tc_report_junit_error(request->scenario->name, why, path, request->junit_earlier, &err)
                             : tc_report_junit(dir, path, request->junit_earlier, &err);
    if (status < 0)
        fprintf(stderr, "turncoat: %s\n", err.text);
    return status == 0;
}

void tc_run_index(const char *out_dir)
{
    struct tc_error err = {0};
    if (tc_index_update(out_dir, &err) < 0)
        fprintf(stderr, "turncoat: the page of all runs is not up to date: %s\n", err.text);
}

static int write_files(struct tc_run *run, const struct tc_report_input *input, struct tc_error *err)
{
    int status = tc_report_write(run->recorder, input, err);
    if (status == 0)
        status = tc_measures_report(run->session.metrics, &run->scenario->sweep, run->dir, run->request->silent, err);
    if (status == 0 && run->request->tests_protection)
        status = tc_run_protection_write(run, input->info->partial, err);
    return status;
}

void tc_run_report(struct tc_run *run, int ended, const struct tc_error *why, struct tc_run_result *result)
{
    static char report_path[600], partial[TC_RUN_PARTIAL_MAX], unread[TC_UNREAD_SIZE];
    static struct tc_report_input input;
    static struct tc_verdict_summary summary;
    static struct tc_run_info info;
    struct tc_error err = {0}, writing = {0};
    uint32_t missed = 0;
    memset(&input, 0, sizeof input);
    memset(&summary, 0, sizeof summary);
    uint64_t now_ns = run->world->now_ns(run);
    const char *assumed = tc_run_unread_end(&run->checks, now_ns, unread);
    tc_run_again_end(run);
    tc_session_finish(&run->session, now_ns);
    int threshold_error = judge_thresholds(run, &input, &missed, &err);
    if (threshold_error < 0 && ended == 0) {
        ended = threshold_error;
        why = &err;
        tc_failure_print(err.text);
    }
    const char *missing = open_gaps(run, partial);
    tc_session_verdict(&run->session, missed, &summary);
    if (run->is_upgrade_broken)
        withdraw_crash(&summary);
    fill_info(run, ended, why, now_ns, &info);
    info.partial = missing;
    info.exit_code = result->exit_code = choose_exit_code(ended, &summary);
    for (int verb = 0; verb < TC_VERB_COUNT; verb++)
        result->effective += tc_engine_stats(run->session.engine)->effective[verb];
    tc_run_outcome_finish(run, &summary, ended < 0 ? why->text : "");
    if (run->request->is_lean)
        return;
    add_notes(run, &summary, &info);
    tc_run_note(&info, TC_NOTE_ASSUMED, assumed);
    input.info = &info;
    input.drop_logs = run->request->drop_logs && info.exit_code == 0;
    input.is_unrendered = run->request->is_unrendered;
    input.judge = run->session.judge;
    input.summary = &summary;
    input.metrics = run->session.metrics;
    input.suspects = tc_labels_finish(run->labels, run->suspects);
    input.stats = tc_engine_stats(run->session.engine);
    tc_run_decisions_end(run, &summary, info.exit_code);
    const int wrote = write_files(run, &input, &writing);
    input.recorder = run->recorder;
    snprintf(report_path, sizeof report_path, "%s/report.html", run->dir);
    if (!tc_run_is_quiet(run) && !run->request->verbose) {
        printf("\n");
        tc_report_print_steps(run->recorder, run->request->color);
    }
    if (!run->request->silent)
        print_text(tc_report_terminal(&input, report_path, run->request->color, run->request->verbose));
    if (wrote < 0)
        fprintf(stderr, "turncoat: the run directory is not complete: %s\n", writing.text);
    else if (writing.text[0])
        fprintf(stderr, "turncoat: %s\n", writing.text);
    bool complete = wrote == 0;
    complete &= tc_run_junit(run->request, run->dir, NULL);
    /* A script that reads the requested files must not take old or incomplete ones for a pass. */
    if (!complete && result->exit_code == 0) {
        tc_failure_print("the verdict is a pass, but exit code 70 reports the incomplete files");
        result->exit_code = 70;
    }
}
