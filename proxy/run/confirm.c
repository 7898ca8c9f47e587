#include "confirm.h"

#include "internal.h"
#include "outcome.h"
#include "reports/json.h"
#include "reports/out.h"
#include "reports/replica_names.h"
#include "reports/result_read.h"
#include "reports/screen.h"

#include <stdio.h>
#include <string.h>

static bool is_distrusted(const char *dir)
{
    struct tc_error err = {0};
    json_auto_t *result = tc_result_read(dir, &err);
    bool is_found = false;
    TC_JSON_EACH (claim, json_object_get(result, "claims"))
        is_found |= tc_json_is(claim, "cause", "not-faithful");
    return is_found;
}

void tc_run_print_line(const char *label, const char *text)
{
    TC_AUTO(tc_buf) line = {0}, named = {0};
    tc_names_apply(tc_names_current(), text, &named);
    tc_buf_add(&line, label);
    tc_buf_escape(&line, TC_ESCAPE_TERMINAL, tc_buf_get(&named));
    tc_buf_add(&line, "\n");
    tc_screen_painted(tc_buf_get(&line));
}

static int run_live(const struct tc_run_request *request, struct tc_run_outcome *outcome, struct tc_run_result *result,
                    const char *virtual_dir, struct tc_error *err)
{
    static char note[600], repeat[TC_SHELL_LINE_MAX];
    static struct tc_flood_levels no_control; /* growth is not examined again */
    struct tc_run_request live = *request;
    snprintf(note, sizeof note, "this live run checks a halt or a crash of the run in %.512s", virtual_dir);
    tc_run_repeat(request, repeat, sizeof repeat);
    memset(outcome, 0, sizeof *outcome);
    live.world = TC_WORLD(live);
    live.silent = live.quiet = true;
    live.terminal = live.may_start_again = false;
    live.outcome = outcome;
    live.monitor = NULL;
    live.control = &no_control;
    live.junit_earlier++;
    live.repeat = repeat;
    live.notes[1] = note;
    return tc_run_here(&live, &tc_run_live_world, result, err);
}

void tc_run_confirm_live(const struct tc_run_request *request, struct tc_run_result *result)
{
    static struct tc_run_outcome outcome;
    struct tc_run_result live = {0};
    struct tc_error err = {0};
    if (request->dir || request->is_lean || request->outcome || request->replay || request->is_repetition ||
        result->exit_code != tc_error_exit(TC_EPOINTLESS) || !is_distrusted(result->dir))
        return;
    tc_run_print_line("\nlive      ", "the scenario runs again in real time, to see whether this also happens there");
    const int status = run_live(request, &outcome, &live, result->dir, &err);
    if (status == 0)
        tc_run_print_line("live run  ", live.dir);
    if (status == 0 && outcome.status == TC_VIOLATED && live.exit_code != TC_STATUS_INTERRUPTED) {
        tc_run_print_line("VIOLATED   live, too: ", outcome.findings[0].text);
        *result = live;
        return;
    }
    tc_out_point_latest(result->dir); /* `latest` names the run that gave the exit code */
    if (status == TC_EINTERRUPTED || live.exit_code == TC_STATUS_INTERRUPTED)
        result->exit_code = TC_STATUS_INTERRUPTED;
    else if (status < 0 || outcome.doubt[0])
        tc_run_print_line("INCONCLUSIVE  the live run could not tell: ", status < 0 ? err.text : outcome.doubt);
    else
        tc_run_print_line("INCONCLUSIVE  ",
                          "the live run had no such halt or crash, so virtual time may have caused it");
}
