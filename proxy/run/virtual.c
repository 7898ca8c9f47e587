/* The virtual world: the live world's functions, in a process under the scheduler of proxy/worlds/virtual. */
#include "confirm.h"
#include "internal.h"

#include "lua/host/api/script.h"
#include "lua/host/config/protocol_file.h"
#include "proxy/nodes/sockets/listeners.h"
#include "proxy/worlds/virtual/snapshot.h"
#include "proxy/worlds/virtual/warp.h"
#include "reports/failure.h"
#include "reports/virtual.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#define CAVEAT_MAX   1200
#define UNTRACKED    "a loss of power did not affect "
#define NOT_FAITHFUL "virtual time is not known to be faithful to "
#define POLL_MAX_NS  UINT64_C(50000000) /* unless --poll asks for more */

#define BRIEF_POLL_FACTOR 2

/* What the run in the host hands back. */
struct outcome {
    struct tc_run_result result;
    struct tc_virtual record;
};

static struct outcome outcome;

/* ---- in the host ---- */

/* A driver may know that its replicas bear late timers. `factor` makes them so many times later. */
static void set_poll(const struct tc_run *run, uint64_t factor)
{
    const uint32_t polls = run->nodes.driver->polls_per_timeout;
    const uint64_t known_ns = polls ? run->session.cluster.view_timeout_ns / polls : 0;
    const uint64_t poll_ns = factor * (known_ns < POLL_MAX_NS ? known_ns : POLL_MAX_NS);
    if (run->request->poll_ns)
        tc_warp_set_poll(run->request->poll_ns);
    else if (poll_ns > tc_warp_record()->poll_ns)
        tc_warp_set_poll(poll_ns);
}

static int prepare(struct tc_run *run, struct tc_error *err)
{
    set_poll(run, 1);
    if (run->request->is_lean)
        tc_warp_omit_files();
    tc_warp_record_file(run->scenario->cluster.path, false);
    for (const char *file = run->scenario->cluster.base_files; file && *file; file += strlen(file) + 1)
        tc_warp_record_file(file, false);
    tc_warp_record_file(run->scenario->cluster.program, true); /* it may be a script */
    tc_warp_record_file(tc_protocol_file_path(run->session.protocol), false);
    run->nodes.machines = &tc_warp_machines;
    run->virtual_record = tc_warp_record();
    return tc_run_live_world.prepare(run, err);
}

static bool may_cut_power(const struct tc_run *run)
{
    const struct tc_tape *tape = run->request->replay;
    for (uint32_t i = 0; tape && i < tape->item_count; i++)
        if (tape->items[i].kind == TC_TAPE_OP && tc_action_has(tape->items[i].op->verb, TC_PREPARES_WRITES))
            return true;
    return run->session.script && tc_actions_traits(tc_script_info(run->session.script)->prepared) & TC_PREPARES_WRITES;
}

static void record_module(const char *path)
{
    tc_warp_record_file(path, false);
}

static int open_world(struct tc_run *run, struct tc_error *err)
{
    if (run->session.script)
        tc_script_each_module(run->session.script, record_module);
    if (may_cut_power(run))
        tc_warp_track_disks();
    if (run->attack.is_brief)
        set_poll(run, BRIEF_POLL_FACTOR);
    return tc_run_live_world.open(run, err);
}

static uint64_t get_computing_ns(const struct tc_run *run)
{
    return tc_warp_record()->computing_ns;
}

static uint64_t get_real_ns(const struct tc_run *run)
{
    return tc_warp_record()->real_ns;
}

/* "BEFORE" and what `describe` says of the record. Names of programs and threads are the nodes' own. */
static const char *format_record(const char *before, void (*describe)(const struct tc_virtual *, struct tc_buf *),
                                 char text[static CAVEAT_MAX])
{
    TC_AUTO(tc_buf) raw = {0}, safe = {0};
    describe(tc_warp_record(), &raw);
    tc_buf_escape(&safe, TC_ESCAPE_TERMINAL, tc_buf_get(&raw));
    snprintf(text, CAVEAT_MAX, "%s%s", before, tc_buf_get(&safe));
    return text;
}

static void describe_untracked(const struct tc_virtual *record, struct tc_buf *out)
{
    tc_buf_add(out, tc_warp_describe_untracked());
}

static int report_standstill(struct tc_error *err)
{
    char text[CAVEAT_MAX];
    return tc_error_set(err, TC_EPOINTLESS, "%s", format_record("", tc_virtual_describe_standstill, text));
}

/* A run with a replica that spins takes long, so the hint is printed as soon as there is one. */
static void poll_nodes(struct tc_run *run, uint64_t now_ns)
{
    static bool has_hinted;
    struct tc_error err = {0};
    char hint[CAVEAT_MAX];
    tc_snapshot_set_time(now_ns);
    tc_run_live_world.poll(run, now_ns);
    if (!has_hinted && !tc_run_is_quiet(run) && tc_virtual_find_spinning(tc_warp_record())) {
        has_hinted = true;
        tc_failure_print(format_record("", tc_virtual_describe_spinning, hint));
    }
    if (!tc_warp_record()->standstill.has_happened)
        return;
    (void)report_standstill(&err);
    tc_run_live_world.abort(run, &err);
}

static int stop_nodes(struct tc_run *run, int ended)
{
    const struct tc_virtual *record = tc_warp_record();
    char why[CAVEAT_MAX];
    if (run->session.script && tc_script_unprepared(run->session.script) & ~run->request->known_actions)
        tc_snapshot_cancel_time(); /* the run starts again */
    tc_warp_end_record();
    if (run->request->judge && record->standstill.has_happened) {
        tc_judge_distrust(run->session.judge, format_record("", tc_virtual_describe_standstill, why));
        tc_judge_unsure(run->session.judge, why);
    }
    if (run->request->judge && record->doubt_count > 0)
        tc_judge_distrust(run->session.judge, format_record(NOT_FAITHFUL, tc_virtual_describe_doubts, why));
    if (run->request->judge && tc_warp_has_blind_writes() &&
        tc_engine_stats(run->session.engine)->effective[TC_POWER_OFF] > 0)
        tc_judge_leave_open(run->session.judge, "run", format_record(UNTRACKED, describe_untracked, why));
    return tc_run_live_world.stop(run, ended);
}

static void add_notes(const struct tc_run *run, struct tc_run_info *info)
{
    static char model[400], caveat[CAVEAT_MAX], doubts[CAVEAT_MAX], hint[CAVEAT_MAX], untracked[CAVEAT_MAX];
    const struct tc_virtual *record = tc_warp_record();
    char date[TC_VIRTUAL_DATE_SIZE];
    tc_run_live_world.add_notes(run, info);
    info->virtual_record = record;
    snprintf(
        model, sizeof model,
        "%.1f virtual seconds in %.1f real ones, from %s on, with %u processor%s a node and turns of %u µs. A thread "
        "that polls sleeps at least %g ms, and the times of files are real. Random bytes follow from the seed: never "
        "use a key that was made in this run",
        (double)info->duration_ns / 1e9, (double)record->real_ns / 1e9, tc_virtual_format_date(record->date_s, date),
        record->processors, record->processors == 1 ? "" : "s", (unsigned)(record->turn_ns / 1000),
        (double)record->poll_ns / 1e6);
    tc_run_note(info, TC_NOTE_VIRTUAL_TIME, model);
    if (record->doubt_count > 0)
        tc_run_note(info, TC_NOTE_NOT_FAITHFUL, format_record(NOT_FAITHFUL, tc_virtual_describe_doubts, doubts));
    if (tc_virtual_find_spinning(record))
        tc_run_note(info, TC_NOTE_SPINNING, format_record("", tc_virtual_describe_spinning, hint));
    if (*tc_warp_describe_untracked())
        tc_run_note(info, TC_NOTE_UNTRACKED, format_record(UNTRACKED, describe_untracked, untracked));
    if (record->event_count > 0)
        info->caveat = format_record("this run may not repeat: ", tc_virtual_describe_events, caveat);
}

static int run_host(void *request, struct tc_error *err)
{
    static const struct tc_supervisor_observer observer = {
        tc_warp_start_node, tc_warp_set_scratch, tc_warp_take_environment, tc_warp_enter_side, tc_warp_restart_side};
    struct tc_run_world world = tc_run_live_world;
    world.prepare = prepare;
    world.open = open_world;
    world.computing_ns = get_computing_ns;
    world.real_ns = get_real_ns;
    world.poll = poll_nodes;
    world.stop = stop_nodes;
    world.add_notes = add_notes;
    tc_supervisor_observe(&observer);
    tc_listeners_follow(tc_warp_read_ports_version);
    const int status = tc_run_here(request, &world, &outcome.result, err);
    outcome.record = *tc_warp_record();
    return status < 0 && outcome.record.standstill.has_happened ? report_standstill(err) : status;
}

/* ---- in the caller ---- */

/* Leaves the run's result in `outcome`. */
static int run_scheduled(const struct tc_run_request *request, struct tc_error *err)
{
    struct tc_run_request copy = *request;
    const struct tc_warp_config config = {.seed = request->seed,
                                          .date_s = request->date_s,
                                          .host = run_host,
                                          .self = &copy,
                                          .result = &outcome,
                                          .result_size = sizeof outcome,
                                          .variables = request->variables};
    tc_recorder_fix_date(time(NULL));
    const int status = tc_warp_run(&config, err);
    tc_recorder_fix_date(0);
    return status;
}

static int contain(const struct tc_run_request *request, struct tc_run_result *result, struct tc_error *err)
{
    static struct tc_virtual record;
    const struct tc_cluster_spec *cluster = &request->scenario->cluster;
    int status;
    outcome.result = (struct tc_run_result){.exit_code = -1};
    if (request->intercept || !(cluster->start || cluster->commands))
        status = tc_error_set(err, TC_EUSAGE,
                              "--world virtual expects a cluster that turncoat starts, since it must own the clocks of "
                              "its processes: %s",
                              request->intercept ? "leave --intercept out" : "give the cluster file a 'start'");
    else
        status = run_scheduled(request, err);
    if (status < 0 && outcome.result.exit_code < 0) /* else the host has reported it */
        (void)tc_run_junit(request, NULL, err->text);
    *result = outcome.result;
    record = outcome.record;
    result->end.virtual_record = &record;
    if (status < 0 || record.standstill.has_happened)
        return status;
    tc_run_confirm_live(request, result);
    return 0;
}

const struct tc_run_world tc_run_virtual_world = {.contain = contain};
