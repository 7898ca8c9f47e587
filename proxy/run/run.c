/* One run from scenario to verdict. Components are opened in the order in which data passes through them, and closed in
 * reverse. */
#include "internal.h"
#include "layout.h"
#include "lua/host/api/layout.h"
#include "lua/host/config/overrides.h"
#include "outcome.h"
#include "proxy/base/files/files.h"
#include "proxy/base/words.h"
#include "proxy/nodes/attach/adapter.h"
#include "proxy/nodes/attach/keys.h"
#include "proxy/nodes/attach/rpc.h"
#include "proxy/nodes/attach/settings.h"
#include "proxy/nodes/attach/tls.h"
#include "proxy/nodes/diagnose/follow.h"
#include "proxy/nodes/diagnose/links.h"
#include "proxy/nodes/start/names.h"
#include "proxy/run/monitor/monitor.h"
#include "reports/failure.h"
#include "reports/out.h"
#include "reports/page/html_links.h"
#include "reports/replica_names.h"
#include "usage.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BUCKET_NS UINT64_C(100000000)

/* Rejects an `rpc` that turncoat cannot query, and a load that it cannot send, rather than ignoring them. */
static int check_rpc(const struct tc_run *run, struct tc_error *err)
{
    const struct tc_cluster_spec *spec = &run->scenario->cluster;
    for (uint32_t i = 0; i < spec->cluster.n && !run->nodes.driver->rpc; i++)
        if (spec->nodes[i].rpc[0])
            return tc_error_set(
                err, TC_EUSAGE,
                "%s:%u: rpc of replica %u: turncoat cannot query nodes of %s. Delete `rpc`, or let `decided` use it",
                tc_run_cluster_path(&run->nodes), spec->nodes[i].rpc_line, i, run->session.protocol->name);
    if (run->request->world->can_attack && tc_run_get_load(&run->nodes).is_given && tc_run_load_obstacle(&run->nodes))
        return tc_error_set(err, TC_EUSAGE, "%s: the built-in load cannot be used: %s",
                            run->scenario->chain_load.is_given ? run->scenario->path : tc_run_cluster_path(&run->nodes),
                            tc_run_load_obstacle(&run->nodes));
    return 0;
}

/* The session's hook `keys`. */
static int open_cluster(void *self, struct tc_session *session, struct tc_error *err)
{
    struct tc_run *run = self;
    const int result = run->world->open_cluster(run, err);
    return result == 0 ? tc_run_layout_open(run, err) : result;
}

static void set_engine(void *self, struct tc_engine_config *config)
{
    struct tc_run *run = self;
    const struct tc_run_request *request = run->request;
    config->transport = (struct tc_engine_transport){config->protocol->transport, &run->nodes, tc_run_peers_configure};
    config->observe = !request->pass_through;
    config->verify_all = request->verify_all;
    config->elsewhere = run->session.layout->elsewhere;
    config->pace_ns = request->world->has_machines ? run->attack.pace_ns : 0;
    if (run->world->set_engine)
        run->world->set_engine(run, config);
}

static void set_judge(void *self, struct tc_judge_config *config)
{
    struct tc_run *run = self;
    const uint32_t reporting = tc_run_reporting(&run->checks);
    const bool by_reply = run->session.protocol->decided_by == TC_DECIDED_BY_REPLIES;
    config->env.is_passive = !run->request->world->can_attack;
    config->has_executions = reporting > 0 || by_reply;
    config->executions_partial = reporting < run->session.cluster.n && !by_reply;
    config->complaints_unread = !tc_run_reports_complaints(&run->checks);
    config->pace_ns = run->request->world->has_machines ? run->attack.pace_ns : 0;
    config->has_client_history = run->scenario->cluster.start;
    config->has_no_outside_clients =
        tc_run_has_commands(&run->nodes) && run->scenario->cluster.network == TC_NETWORK_LAB;
    if (run->world->set_judge)
        run->world->set_judge(run, config);
    if (run->request->tests_protection)
        run->protection = tc_protection_new(config);
}

/* A strategy may dictate which replica leads: a replay of its decisions needs the same leaders. */
static const struct tc_adversary_class *find_strategy(const struct tc_run_request *request)
{
    if (request->strategy || !tc_run_is_in_recorded_world(request) || !request->replay || !request->header)
        return request->strategy;
    return tc_adversary_find(request->header->strategy);
}

void tc_run_init(struct tc_run *run, const struct tc_run_request *request)
{
    assert(request->world && request->scenario);
    memset(run, 0, sizeof *run);
    run->request = request;
    run->scenario = request->scenario;
    run->display.phase_begin_ns = TC_NEVER_NS;
    run->nodes.scenario = run->checks.scenario = request->scenario;
    run->nodes.session = run->checks.session = &run->session;
    run->nodes.world = request->world;
    run->nodes.intercept = request->intercept;
    run->checks.nodes = &run->nodes;
    run->checks.phase = TC_RUN_ENDED;
    run->checks.quiet = tc_run_is_quiet(run);
    run->checks.silent = request->silent;
    run->checks.verify_all = request->verify_all;
    run->checks.pass_through = request->pass_through;
    run->checks.abort_self = run;
}

int tc_run_protocol(struct tc_run *run, struct tc_error *err)
{
    static const struct tc_session_hooks hooks = {open_cluster, tc_run_attack_open, set_engine, set_judge};
    const struct tc_run_request *request = run->request;
    const struct tc_decisions_header *header = request->header;
    const struct tc_cluster_spec *spec = &run->scenario->cluster;
    const struct tc_session_config config = {.scenario = run->scenario,
                                             .lua_dir = request->lua_dir,
                                             .seed = request->seed,
                                             .index = header ? header->index : 0,
                                             .keyed_hash = request->world->has_keyed_hash && !request->ed25519,
                                             .strategy = find_strategy(request),
                                             .limits = header ? header->limits : (struct tc_adversary_limits){0},
                                             .idle = request->replay != NULL,
                                             .metrics_bucket_ns = BUCKET_NS,
                                             .has_claims = request->has_claims && request->world->can_attack,
                                             .unjudged = !request->judge,
                                             .hooks = &hooks,
                                             .observed = tc_run_record_observation,
                                             .self = run};
    int result = tc_session_open(&run->session, &config, err);
    if (result < 0)
        return result;
    run->nodes.driver = tc_driver_of(run->session.protocol);
    result = check_rpc(run, err);
    for (uint32_t i = 0; result == 0 && i < spec->cluster.n; i++)
        if (spec->nodes[i].log[0])
            tc_resolve_path(spec->path, spec->nodes[i].log, run->nodes.logs[i], TC_PATH_MAX);
    return result == 0 ? tc_run_settings(&run->nodes, err) : result;
}

/* A replay has a directory name of its own, so that the scenario's `latest` stays. */
static const char *format_directory_name(const struct tc_run *run, char buffer[static TC_NAME_MAX + 16])
{
    snprintf(buffer, TC_NAME_MAX + 16, "%s%s", run->request->replay || run->request->is_repetition ? "replay-" : "",
             run->scenario->name);
    return buffer;
}

/* A capture's cluster file may be of a run directory that came from elsewhere: its command is run only on request. */
static int start_adapter(struct tc_run *run, struct tc_error *err)
{
    char log[sizeof run->dir + 16];
    if (!run->request->world->has_processes && !run->request->starts_adapter)
        return 0;
    snprintf(log, sizeof log, "%s/adapter.log", run->dir);
    return tc_adapter_start(&run->scenario->cluster, run->session.protocol, run->dir[0] ? log : "/dev/null",
                            &run->nodes.adapter, err);
}

static int open_recorder(struct tc_run *run, struct tc_error *err)
{
    char name[TC_NAME_MAX + 16];
    const struct tc_run_request *request = run->request;
    const int result = request->dir ? tc_recorder_open_at(request->dir, run->dir, &run->recorder, err)
                                    : tc_recorder_open(request->out_dir, format_directory_name(run, name),
                                                       request->seed, run->dir, &run->recorder, err);
    if (result == 0)
        tc_recorder_set_protocol(run->recorder, run->session.protocol);
    return result;
}

/* What runs have in common that differ only in their seeds: "suspects pbft n=30 control=slow: late-votes delay=0.1". */
static void describe_case(struct tc_run *run, struct tc_buf *out)
{
    const struct tc_scenario *scenario = run->scenario;
    const char *name, *value, *attack = tc_run_attack_name(run);
    tc_buf_format(out, "%s %s n=%u", scenario->name, run->session.protocol->name,
                  tc_cluster_voters(&run->session.cluster));
    for (size_t i = 0; (name = tc_overrides_get(i, &value)); i++)
        tc_buf_format(out, " %s=%s", name, value);
    if (*attack)
        tc_buf_format(out, ": %s", attack);
    for (uint32_t i = 0; *attack && i < scenario->arg_count; i++)
        tc_buf_format(out, " %s", scenario->args[i]);
}

/* In a world without attacks, the traitors are not known. */
static int open_suspects(struct tc_run *run, struct tc_error *err)
{
    TC_AUTO(tc_buf) name = {0};
    describe_case(run, &name);
    run->suspects = tc_suspects_new(run->session.protocol, &run->session.env);
    run->labels = tc_labels_new(&(struct tc_labels_config){
        .dir = run->dir,
        .name = tc_buf_get(&name),
        .attack = tc_run_attack_name(run),
        .seed = run->request->seed,
        .traitors = run->request->world->can_attack ? &run->session.ledger->traitors : NULL});
    return run->suspects && run->labels ? 0 : tc_error_set(err, TC_EMEMORY, "no memory for the detector of suspects");
}

static int open_run(struct tc_run *run, struct tc_error *err)
{
    int result = tc_run_protocol(run, err);
    if (result == 0)
        tc_run_description_open(&run->checks);
    if (result == 0 && run->world->prepare)
        result = run->world->prepare(run, err);
    if (result == 0 && !run->request->is_lean)
        result = open_recorder(run, err);
    if (result == 0)
        result = start_adapter(run, err);
    if (result == 0)
        result = tc_session_begin(&run->session, err);
    if (result == 0)
        tc_run_layout_tell_judge(run);
    if (result == 0)
        result = tc_run_usage_open(run, err);
    if (result == 0)
        result = tc_recorder_set_judge(run->recorder, run->session.judge, &run->session.env, err);
    if (result == 0)
        result = tc_monitor_begin(run->request->monitor, &run->session, run->dir, err);
    if (result == 0 && !run->request->is_lean)
        result = open_suspects(run, err);
    return result == 0 ? run->world->open(run, err) : result;
}

static void close_run(struct tc_run *run)
{
    tc_monitor_end(run->request->monitor);
    run->world->close(run);
    tc_session_end(&run->session);
    tc_run_usage_close(run);
    tc_run_peers_close(&run->nodes);
    tc_run_links_close(&run->checks);
    tc_run_tls_close(&run->nodes);
    tc_run_attack_close(run);
    tc_recorder_free(run->recorder);
    tc_labels_free(run->labels);
    tc_protection_free(run->protection);
    tc_suspects_free(run->suspects);
    tc_session_close(&run->session);
    tc_adapter_stop(run->nodes.adapter);
    free(run->nodes.listeners);
    free(run->nodes.map);
}

/* A gate can list such a case as not tested, but the exit code does not tell it from a mistake in a file. */
static void mark_unfit(const char *dir, const struct tc_error *why)
{
    TC_AUTO(tc_buf) text = {0};
    tc_buf_add(&text, why->text);
    if (dir && tc_files_make_path(dir, NULL) == 0)
        (void)tc_out_file(dir, TC_HTML_UNFIT_FILE, &text, NULL);
}

/* Whether the run ended at an action that its files do not provide for. A key that is named but missing is a mistake.
 */
static bool has_proved_unfit(const struct tc_run *run, int exit_code)
{
    bool names_keys = false;
    if (!run->session.script || !tc_script_is_unfit(run->session.script))
        return false;
    for (uint32_t node = 0; node < run->session.cluster.n; node++)
        names_keys |= run->scenario->cluster.nodes[node].key[0] || run->scenario->cluster.nodes[node].home[0];
    return exit_code == tc_error_exit(TC_EUSAGE) || (exit_code == tc_error_exit(TC_EKEY) && !names_keys);
}

int tc_run_here(const struct tc_run_request *request, const struct tc_run_world *world, struct tc_run_result *result,
                struct tc_error *err)
{
    static struct tc_run run; /* large; one run at a time */
    tc_run_init(&run, request);
    run.world = world;
    run.checks.abort = world->abort;
    memset(result, 0, sizeof *result);
    int outcome = open_run(&run, err);
    if (outcome == 0) {
        int ended = run.world->run(&run, err);
        tc_recorder_flush(run.recorder);
        tc_run_show_end(&run);
        if (ended == TC_EINTERRUPTED && request->interrupt_ends)
            ended = 0;
        if (run.session.script && request->may_start_again && !run.attack.previous && ended != TC_EINTERRUPTED)
            result->unprepared = tc_script_unprepared(run.session.script) & ~request->known_actions;
        if (ended < 0 && !result->unprepared)
            tc_failure_print(err->text);
        if (run.world->stop)
            ended = run.world->stop(&run, ended);
        snprintf(result->dir, sizeof result->dir, "%s", request->is_lean ? "" : run.dir);
        if (ended == 0)
            tc_run_usage_end(&run, result);
        if (request->judge && result->control_ns == 0 && !result->unprepared)
            tc_run_report(&run, ended, err, result);
        else
            result->exit_code = tc_error_exit(ended);
        run.attack.is_unfit = has_proved_unfit(&run, result->exit_code);
        result->end = run.attack.end;
        result->replay_wanted = run.attack.replay ? tc_replay_wanted(run.attack.replay) : 0;
        result->replay_matched = run.attack.replay ? tc_replay_matched(run.attack.replay) : 0;
    }
    if (outcome < 0)
        (void)tc_run_junit(request, NULL, err->text);
    /* The run did not begin because of a mistake in a file, or it starts again: its directory contains nothing useful.
     */
    if ((outcome < 0 && tc_error_exit(outcome) == 64) || result->unprepared)
        tc_recorder_discard(run.recorder);
    if (run.attack.is_unfit)
        mark_unfit(request->dir, err);
    close_run(&run);
    if (result->unprepared && run.dir[0]) { /* a directory that the user has named is not discarded */
        char logs[TC_SUBPATH_MAX];
        snprintf(logs, sizeof logs, "%s/logs", run.dir);
        (void)tc_files_remove(logs, NULL);
    }
    return outcome;
}

int tc_run_once(const struct tc_run_request *request, struct tc_run_result *result, struct tc_error *err)
{
    const struct tc_run_world *world = tc_run_world_of(request->world);
    struct tc_run_request attempt = *request;
    attempt.may_start_again = true;
    for (;;) { /* each round adds at least one action */
        const int status =
            world->contain ? world->contain(&attempt, result, err) : tc_run_here(&attempt, world, result, err);
        if (status < 0 || !result->unprepared)
            return status;
        assert(!(result->unprepared & attempt.known_actions));
        attempt.known_actions |= result->unprepared;
        *err = (struct tc_error){0};
        if (attempt.outcome)
            memset(attempt.outcome, 0, sizeof *attempt.outcome);
        if (!attempt.quiet && !attempt.silent)
            printf("\nattack    uses %s, which must be prepared, so the run starts again\n\n",
                   tc_action_name((unsigned)__builtin_ctzll(result->unprepared)));
        fflush(stdout);
    }
}

int tc_run(const struct tc_run_request *request, struct tc_run_result *result, struct tc_error *err)
{
    struct tc_run_request monitored = *request;
    int status = tc_monitor_open(request->metrics, request->on_finding, &monitored.monitor, err);
    if (status < 0)
        return status;
    if (tc_monitor_url(monitored.monitor) && !request->quiet)
        printf("metrics   %s\n", tc_monitor_url(monitored.monitor));
    tc_names_set_current(tc_cluster_names(&request->scenario->cluster));
    status = tc_run_once(&monitored, result, err);
    if (status == 0 && result->control_ns > 0)
        status = tc_run_confirm_growth(&monitored, result, err);
    if (status == 0) /* an error is printed later, and needs the names */
        tc_names_set_current(NULL);
    tc_monitor_close(monitored.monitor);
    if (status == 0 && request->judge && !request->dir && !request->is_lean)
        tc_run_index(request->out_dir);
    return status;
}
