/* One run from scenario to verdict. Components are opened in the order in which data passes through them, and closed in
 * reverse. */
#define _GNU_SOURCE
#include "internal.h"

#include "proxy/wire/described/described.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define START_TIMEOUT_NS UINT64_C(10000000000)
#define START_LINKS_NS   UINT64_C(20000000000) /* encrypted links: nodes retry a failed connection only after seconds */
#define BUCKET_NS        UINT64_C(100000000)
#define HUNG_GRACE_S     5 /* time for a halted script to end its step */

/* The file that defines the cluster. */
static const char *get_cluster_path(const struct tc_run *run)
{
    return run->scenario->cluster.path[0] ? run->scenario->cluster.path : run->scenario->path;
}

/* Rejects an `rpc` that turncoat cannot query, rather than ignoring it. */
static int check_rpc(const struct tc_run *run, struct tc_error *err)
{
    const struct tc_cluster_spec *spec = &run->scenario->cluster;
    for (uint32_t i = 0; i < spec->cluster.n && !run->driver->rpc; i++)
        if (spec->nodes[i].rpc[0])
            return tc_error_set(err, TC_EUSAGE, "%s:%u: rpc of replica %u: turncoat cannot query nodes of %s",
                                get_cluster_path(run), spec->nodes[i].rpc_line, i, run->session.protocol->name);
    return 0;
}

static int open_live_cluster(struct tc_run *run, struct tc_error *err)
{
    const struct tc_run_request *request = run->request;
    int result = tc_run_listeners(run, err);
    if (result == 0)
        result = tc_run_tls_open(run, err);
    if (result == 0 && run->scenario->cluster.start) {
        result = tc_launch_prepare(run->scenario, request->program, run->dir, request->seed, &run->nodes.launch, err);
        if (result == 0 && tc_launch_note(run->nodes.launch)[0] && !tc_run_is_quiet(run))
            printf("note      %s\n", tc_launch_note(run->nodes.launch));
    }
    return result;
}

/* The session's hook `keys`: opens keys and links of the cluster, and reads its first powers. */
static int open_cluster(void *self, struct tc_session *session, struct tc_error *err)
{
    struct tc_run *run = self;
    if (run->request->simulated)
        return tc_run_sim_keys(run, err);
    int result = run->request->check ? tc_run_check_open(run, err) : open_live_cluster(run, err);
    if (result == 0)
        result = tc_run_keys(run, err);
    if (result == 0)
        result = tc_run_peers_open(run, err);
    if (result == 0)
        result = tc_run_links_open(run, err);
    if (result == 0 && run->session.protocol->votes_weigh)
        tc_run_first_powers(run);
    return result;
}

/* HTTP links need no keys, but the protocol's file may say how dropped calls are answered. */
static int configure_calls(void *self, struct tc_transport_config *config, struct tc_error *err)
{
    const struct tc_run *run = self;
    config->http = &tc_described_of(run->session.protocol)->description->http;
    return 0;
}

static void set_engine(void *self, struct tc_engine_config *config)
{
    struct tc_run *run = self;
    const struct tc_run_request *request = run->request;
    const bool live = !request->simulated && !request->check;
    /* A trace of encrypted links is in plaintext: judging it needs no keys. */
    config->transport =
        (struct tc_engine_transport){request->check ? NULL : config->protocol->transport, run,
                                     config->protocol->is_described ? configure_calls : tc_run_peers_configure};
    config->links_certain = tc_run_lab_is_separate(run->nodes.lab);
    config->show_plain = request->capture && !request->simulated;
    config->observe = !request->pass_through;
    config->broadcasts = request->simulated;
    config->awaits_links = live;
    config->nodes_untold = live && !run->scenario->cluster.start && !tc_run_has_commands(run);
    config->verify_all = request->verify_all;
}

static void set_judge(void *self, struct tc_judge_config *config)
{
    struct tc_run *run = self;
    const uint32_t reporting = tc_run_reporting(run);
    const struct tc_described *described = tc_described_of(run->session.protocol);
    const bool by_reply = described && described->description->decided_by_reply;
    config->has_executions = reporting > 0 || by_reply;
    config->executions_partial = reporting < run->session.cluster.n && !by_reply;
    config->complaints_unread = !tc_run_reports_complaints(run);
    config->has_client_history = run->scenario->cluster.start;
    if (run->checking)
        tc_run_check_judge(run, config);
}

/* A strategy may dictate which replica leads: a replay of its decisions needs the same leaders. */
static const struct tc_adversary_class *find_strategy(const struct tc_run_request *request)
{
    if (request->strategy || !request->simulated || !request->replay || !request->header)
        return request->strategy;
    return tc_adversary_find(request->header->strategy);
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
                                             .keyed_hash = request->simulated && !request->ed25519,
                                             .strategy = find_strategy(request),
                                             .limits = header ? header->limits : (struct tc_adversary_limits){0},
                                             .idle = request->replay != NULL,
                                             .metrics_bucket_ns = BUCKET_NS,
                                             .unjudged = !request->judge,
                                             .hooks = &hooks,
                                             .self = run};
    int result = tc_session_open(&run->session, &config, err);
    if (result < 0)
        return result;
    run->driver = tc_driver_of(run->session.protocol);
    result = check_rpc(run, err);
    for (uint32_t i = 0; result == 0 && i < spec->cluster.n; i++)
        if (spec->nodes[i].log[0])
            tc_run_resolve_path(spec->path, spec->nodes[i].log, run->nodes.logs[i]);
    return result == 0 ? tc_run_settings(run, err) : result;
}

/* The script could not be halted: exits with what has been written so far. */
static void exit_hung(int number)
{
    static const char text[] = "\nturncoat: one step of the engine does not end; giving up\n";
    const ssize_t ignored = write(STDERR_FILENO, text, sizeof text - 1);
    (void)ignored;
    _exit(70);
}

/* Called in the watchdog's thread when a step does not end. Halting the script ends the step with a script error, and
 * so the run. */
static void halt_script(void *self)
{
    struct tc_run *run = self;
    signal(SIGALRM, exit_hung);
    alarm(HUNG_GRACE_S);
    if (run->session.script)
        tc_script_halt(run->session.script);
}

/* Records the wall-clock time, so that the observations can be compared with a capture. */
static void record_wall_time(const struct tc_run *run)
{
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    tc_recorder_wall(run->recorder, tc_live_now_ns(run->live),
                     (uint64_t)now.tv_sec * UINT64_C(1000000000) + (uint64_t)now.tv_nsec);
}

/* Without a phase before the attack, a simulated run is attacked from its first message on. Its replay in the live
 * world must not wait for a decision either. */
static bool has_immediate_attack(const struct tc_run *run)
{
    return run->request->replay && run->scenario->phase_ns[TC_RUN_BEFORE] == 0;
}

static void set_log(const struct tc_run *run, uint32_t node, struct tc_live_config *config)
{
    static char where[TC_REPLICAS_MAX][TC_PATH_MAX + 16];
    snprintf(where[node], sizeof where[node], "%s:%u: ", get_cluster_path(run),
             run->scenario->cluster.nodes[node].log_line);
    config->log_paths[node] = run->nodes.logs[node];
    config->log_where[node] = where[node];
}

/* The number of replicas that must have voted before the phases begin, for protocols that decide continuously: external
 * nodes reconnect to turncoat only after seconds. */
static uint32_t count_voters(const struct tc_run *run)
{
    uint32_t count = 0;
    uint64_t total = 0;
    if (run->request->pass_through || !run->session.protocol->decides_always)
        return 0;
    for (uint16_t node = 0; node < run->session.cluster.n; node++)
        total += run->session.cluster.powers[node];
    for (uint16_t node = 0; node < run->session.cluster.n; node++) /* full nodes never vote */
        count +=
            tc_keyring_public(run->session.keys, node) != NULL && (total == 0 || run->session.cluster.powers[node] > 0);
    return count;
}

static uint64_t get_start_timeout(const struct tc_run *run)
{
    if (run->request->start_timeout_ns)
        return run->request->start_timeout_ns;
    return run->driver->identities && !run->scenario->cluster.start ? START_LINKS_NS : START_TIMEOUT_NS;
}

static int open_live(struct tc_run *run, struct tc_error *err)
{
    static char capture_path[600], log_dir[600];
    const struct tc_run_request *request = run->request;
    snprintf(capture_path, sizeof capture_path, "%s/trace.pcap", run->dir);
    snprintf(log_dir, sizeof log_dir, "%s/logs", run->dir);
    struct tc_live_config config = {
        .engine = run->session.engine,
        .sink = tc_run_sink(run),
        .listeners = run->nodes.listeners,
        .listener_count = run->nodes.listener_count,
        .node_address = tc_run_node_address,
        .connect = tc_run_lab_is_separate(run->nodes.lab) ? tc_run_lab_connect
                   : tc_run_intercept_is_here(run)        ? tc_run_intercept_connect
                                                          : NULL,
        .dialler = tc_run_intercept_is_here(run) ? tc_run_intercept_dialler : NULL,
        .node_self = run,
        .supervisor = run->nodes.supervisor,
        .adopted = tc_run_adopted(run),
        .capture_path = request->capture ? capture_path : NULL,
        .capture_plain = run->session.protocol->transport != NULL,
        .dial_from_link = !run->session.protocol->hello,
        .tls = tc_run_tls_identities(run),
        .links = run->scenario->cluster.links.given ? &run->scenario->cluster.links.conditions : NULL,
        .links_seed = request->seed,
        .plan = {.start_timeout_ns = get_start_timeout(run),
                 .wait_first_decision = request->intercept || (!request->interrupt_ends && !has_immediate_attack(run)),
                 .wait_voters = count_voters(run),
                 .linked = run->checks.links && !run->scenario->cluster.start ? tc_run_links_known : NULL,
                 .linked_self = run,
                 /* Replicas that were started are ready, and would log a connection that checks it. */
                 .every_node = !request->interrupt_ends && !run->scenario->cluster.start && !tc_run_is_unknown(run)},
        .reload = tc_run_reload,
        .reload_self = run,
        .parse_line = run->driver->parse_line,
        .line_protocol = run->session.protocol,
        .feed = tc_run_feed(run),
        .starting = tc_run_lab_starting(run),
        .unconnected =
            request->intercept ? "do the replicas dial each other? Without --intercept they may dial turncoat" : NULL,
        .log_dir = log_dir,
        .protocol = request->verify_all ? run->session.protocol : NULL,
        .protocol_env = &run->session.env,
        /* Only handlers can hang; without the watchdog's thread the process is faster. */
        .hung = run->session.handler ? halt_script : NULL,
        .hung_self = run,
    };
    memcpy(config.plan.phase_ns, run->scenario->phase_ns, sizeof config.plan.phase_ns);
    tc_run_logs_configure(run, &config);
    for (uint32_t i = 0; i < run->session.cluster.n; i++)
        if (run->nodes.logs[i][0])
            set_log(run, i, &config);
    int result = tc_run_lab_relays(run, &config, err);
    if (result == 0)
        result = tc_live_open(&config, &run->live, err);
    if (result == 0 && !tc_run_is_quiet(run))
        tc_run_lab_show(run);
    if (result == 0)
        record_wall_time(run);
    if (result == 0 && run->nodes.launch)
        result = tc_launch_start(run->nodes.launch, run->nodes.supervisor, tc_run_dialled, run, err);
    if (result == 0 && tc_run_has_commands(run))
        result = tc_run_lab_start(run, err);
    if (result == 0 && request->intercept)
        result = tc_run_intercept(run, err);
    struct tc_error describing = {0};
    if (result == 0 && tc_run_describe_cluster(run, &describing) < 0)
        fprintf(stderr, "turncoat: %s\n", describing.text);
    return result;
}

/* A replay has a directory name of its own, so that the scenario's `latest` stays. */
static const char *format_directory_name(const struct tc_run *run, char buffer[static TC_NAME_MAX + 16])
{
    snprintf(buffer, TC_NAME_MAX + 16, "%s%s", run->request->replay ? "replay-" : "", run->scenario->name);
    return buffer;
}

/* Starts the helper processes, or finds the replicas' own. They are forked, so call it before any thread starts. */
static int open_processes(struct tc_run *run, struct tc_error *err)
{
    const bool has_commands = tc_run_has_commands(run);
    int result = has_commands ? tc_run_lab_open(run, err) : 0;
    if (result == 0 && (run->scenario->cluster.start || has_commands)) {
        result = tc_supervisor_start(&run->nodes.supervisor, err);
        return result < 0 || !has_commands
                   ? result
                   : tc_supervisor_scratch(run->nodes.supervisor, tc_run_lab_scratch(run->nodes.lab), err);
    }
    if (result == 0)
        result = tc_run_places(run, err);
    if (result == 0)
        result = tc_run_processes_open(run, err);
    return result == 0 && run->request->intercept ? tc_run_intercept_open(run, err) : result;
}

static int open_run(struct tc_run *run, struct tc_error *err)
{
    char name[TC_NAME_MAX + 16];
    const struct tc_run_request *request = run->request;
    int result = tc_run_protocol(run, err);
    if (result == 0)
        tc_run_description_open(run);
    if (result == 0 && !request->simulated && !request->check)
        result = open_processes(run, err);
    if (result == 0)
        result = request->dir ? tc_recorder_open_at(request->dir, run->dir, &run->recorder, err)
                              : tc_recorder_open(request->out_dir, format_directory_name(run, name), request->seed,
                                                 run->dir, &run->recorder, err);
    if (result == 0)
        result = tc_session_begin(&run->session, err);
    if (result == 0)
        result = tc_run_processes_check(run, err);
    if (result == 0 && request->check) {
        tc_run_check_show(run);
    } else if (result == 0) {
        tc_run_show_head(run);
        result = request->simulated ? tc_run_sim_open(run, err) : open_live(run, err);
    }
    return result;
}

static void close_run(struct tc_run *run)
{
    tc_run_intercept_close(run);
    tc_live_free(run->live);
    tc_sim_free(run->sim);
    tc_run_check_close(run);
    tc_supervisor_stop(run->nodes.supervisor);
    tc_run_processes_close(run);
    tc_launch_free(run->nodes.launch);
    tc_run_lab_close(run->nodes.lab);
    tc_session_end(&run->session);
    tc_run_peers_close(run);
    tc_run_links_close(run);
    tc_run_tls_close(run);
    tc_run_attack_close(run);
    tc_recorder_free(run->recorder);
    tc_session_close(&run->session);
    free(run->nodes.listeners);
}

/* True if the run was complete except for its capture, as with a full disk: there is a verdict nevertheless. */
static bool has_only_capture_failed(const struct tc_run *run)
{
    struct tc_live_stats stats = {0};
    if (run->live)
        tc_live_stats(run->live, &stats);
    return stats.only_capture_failed;
}

int tc_run(const struct tc_run_request *request, struct tc_run_result *result, struct tc_error *err)
{
    static struct tc_run run; /* large; one run at a time */
    memset(&run, 0, sizeof run);
    memset(result, 0, sizeof *result);
    run.request = request;
    run.scenario = request->scenario;
    run.display.phase_begin_ns = TC_NEVER_NS;
    run.display.phase = TC_RUN_ENDED;
    int outcome = open_run(&run, err);
    if (outcome == 0) {
        int ended = run.checking ? tc_run_interruptible(&run, tc_run_check_world, err)
                    : run.sim    ? tc_run_interruptible(&run, tc_run_sim, err)
                                 : tc_live_run(run.live, err);
        alarm(0); /* cancels exit_hung */
        tc_run_intercept_close(&run);
        tc_recorder_flush(run.recorder);
        tc_run_show_end(&run);
        if (ended == TC_EINTERRUPTED && request->interrupt_ends)
            ended = 0;
        if (ended < 0)
            fprintf(stderr, "turncoat: %s\n", err->text);
        if (ended < 0 && request->judge && has_only_capture_failed(&run))
            ended = 0;
        /* Nodes are stopped before the verdict, so that their last output is read. */
        run.nodes.processor_ns = tc_supervisor_stop(run.nodes.supervisor);
        run.nodes.supervisor = NULL;
        tc_run_processes_close(&run);
        snprintf(result->dir, sizeof result->dir, "%s", run.dir);
        if (request->judge)
            tc_run_report(&run, ended, err, result);
        else
            result->exit_code = tc_error_exit(ended);
        result->end = run.attack.end;
        result->replay_wanted = run.attack.replay ? tc_replay_wanted(run.attack.replay) : 0;
        result->replay_matched = run.attack.replay ? tc_replay_matched(run.attack.replay) : 0;
    }
    if (outcome < 0)
        (void)tc_run_junit(request, NULL, err->text);
    /* The run did not begin because of a mistake in a file: its directory contains nothing useful. */
    if (outcome < 0 && tc_error_exit(outcome) == 64)
        tc_recorder_discard(run.recorder);
    close_run(&run);
    return outcome;
}
