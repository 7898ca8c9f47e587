/* The live world: real processes and sockets, in real time. */
#include "internal.h"
#include "plan.h"
#include "proxy/nodes/attach/intercept.h"
#include "proxy/nodes/attach/join.h"
#include "proxy/nodes/attach/keys.h"
#include "proxy/nodes/attach/lab.h"
#include "proxy/nodes/attach/map.h"
#include "proxy/nodes/attach/processes.h"
#include "proxy/nodes/attach/settings.h"
#include "proxy/nodes/attach/setup.h"
#include "proxy/nodes/attach/tls.h"
#include "proxy/nodes/attach/upgrade.h"
#include "proxy/nodes/diagnose/follow.h"
#include "proxy/nodes/diagnose/links.h"
#include "proxy/nodes/images/images.h"
#include "proxy/nodes/running/running.h"
#include "proxy/nodes/topology/sight.h"
#include "proxy/worlds/live/upgrade.h"

#include "proxy/base/nodeset.h"

#include <inttypes.h>
#include <malloc.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#define START_TIMEOUT_NS UINT64_C(10000000000)
#define START_LINKS_NS   UINT64_C(20000000000) /* encrypted links: nodes retry a failed connection only after seconds */
#define HUNG_GRACE_S     5                     /* time for a halted script to end its step */
#define HUGE_HEAP_BYTES  (30 << 20)            /* glibc takes no block of 32 MiB or more from its heap */

/* ---- opening ---- */

/* Starts the helper processes, or finds the replicas' own. They are forked, so call it before any thread starts. */
static int open_processes(struct tc_run *run, struct tc_error *err)
{
    const bool has_commands = tc_run_has_commands(&run->nodes);
    int result = has_commands ? tc_run_lab_open(&run->nodes, err) : 0;
    if (result == 0 && has_commands && run->request->is_lean) /* for the output that explains a failed start */
        snprintf(run->dir, sizeof run->dir, "%s", tc_run_lab_scratch(run->nodes.lab));
    if (result == 0 && (run->scenario->cluster.start || has_commands)) {
        result = tc_supervisor_start(&run->nodes.supervisor, err);
        if (result == 0 && has_commands)
            result = tc_supervisor_scratch(run->nodes.supervisor, tc_run_lab_scratch(run->nodes.lab), err);
        return result == 0 && has_commands ? tc_run_setup(&run->nodes, err) : result;
    }
    if (result == 0)
        result = tc_run_processes_open(&run->nodes, err);
    return result == 0 ? tc_run_map_open(&run->nodes, err) : result;
}

static int open_cluster(struct tc_run *run, struct tc_error *err)
{
    const struct tc_run_request *request = run->request;
    int result = tc_run_listeners(&run->nodes, err);
    if (result == 0)
        result = tc_run_tls_open(&run->nodes, err);
    if (result == 0 && run->scenario->cluster.start) {
        result = tc_launch_prepare(run->scenario, request->program, run->dir, request->seed, &run->nodes.launch, err);
        if (result == 0 && tc_launch_note(run->nodes.launch)[0] && !tc_run_is_quiet(run))
            printf("note      %s\n", tc_launch_note(run->nodes.launch));
    }
    if (result == 0)
        result = tc_run_keys(&run->nodes, err);
    if (result == 0)
        result = tc_run_peers_open(&run->nodes, err);
    if (result == 0)
        result = tc_run_links_open(&run->checks, err);
    if (result == 0 && run->session.protocol->votes_weigh)
        tc_run_first_powers(&run->nodes);
    return result;
}

static bool export_keys(void *self, uint32_t conn, const char *label, struct tc_slice context, uint8_t *out, size_t len)
{
    const struct tc_run *run = self;
    return tc_live_export(run->nodes.live, conn, label, context, out, len);
}

/* The plaintext of a cluster that runs already is its owner's, and is written only on request. */
static bool is_capture_withheld(const struct tc_run *run)
{
    const struct tc_transport_class *transport = run->session.protocol->transport;
    const bool is_encrypted = tc_run_tls_identities(&run->nodes) || (transport && transport->needs_identities);
    return run->request->capture && !run->request->captures_plaintext && run->nodes.is_running && is_encrypted;
}

static bool has_capture(const struct tc_run *run)
{
    return run->request->capture && !run->request->is_lean && !is_capture_withheld(run);
}

/* The tightest limit that the user has declared for a wait of the replicas; 0: none. */
static uint64_t find_backoff_max_ns(const struct tc_run *run)
{
    const struct tc_cluster_spec *spec = &run->scenario->cluster;
    const uint64_t bound_ns = tc_scenario_recovery_bound_ns(run->scenario),
                   timer_ns = spec->cluster.view_timeout_max_ns;
    if (!spec->view_timeout_max_given || run->session.protocol->backs_off)
        return bound_ns;
    return bound_ns > 0 && bound_ns < timer_ns ? bound_ns : timer_ns;
}

/* True if no stranger can open a connection in a replica's name. */
static bool are_links_certain(const struct tc_run *run)
{
    bool is_certain = run->request->intercept;
    for (uint16_t node = 0; node < run->session.cluster.n; node++)
        is_certain &= tc_running_has_own_network(node);
    return is_certain || tc_run_lab_is_separate(run->nodes.lab);
}

static void set_engine(struct tc_run *run, struct tc_engine_config *config)
{
    config->links_certain = are_links_certain(run);
    config->exporter = (struct tc_exporter){.self = run, .read = export_keys};
    config->show_plain = has_capture(run);
    config->can_dial_late = !tc_run_tls_identities(&run->nodes); /* the dialler's handshake needs the other's */
    config->broadcasts = false;
    config->awaits_links = true;
    config->blocks_udp =
        run->scenario->cluster.has_udp ? run->scenario->cluster.blocks_udp : run->session.protocol->may_prefer_udp;
    config->backoff_max_ns = find_backoff_max_ns(run);
    config->latency_ns = tc_link_latency_most_ns(&run->scenario->cluster.links.conditions);
    config->start_time_ns = run->scenario->cluster.start_time_ns;
    config->measures_start = config->start_time_ns == 0 && tc_run_has_commands(&run->nodes);
    config->nodes_untold = !run->scenario->cluster.start && !tc_run_has_commands(&run->nodes);
}

/* The script could not be halted: exits with what has been written so far. */
static void exit_hung(int number)
{
    static const char text[] = "\nturncoat: one call of the engine does not end; giving up\n";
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
    tc_recorder_wall(run->recorder, tc_live_now_ns(run->nodes.live), tc_clock_ns(CLOCK_REALTIME));
}

/* Without a phase before the attack, a simulated run is attacked from its first message on. Its replay in the live
 * world must not wait for a decision either. */
static bool has_immediate_attack(const struct tc_run *run)
{
    return run->request->replay && !tc_world_of(run->request->header->world)->has_processes &&
           run->scenario->phase_ns[TC_RUN_BEFORE] == 0;
}

static void set_log(const struct tc_run *run, uint32_t node, struct tc_live_config *config)
{
    static char where[TC_REPLICAS_MAX][TC_PATH_MAX + 16];
    snprintf(where[node], sizeof where[node], "%s:%u: ", tc_run_cluster_path(&run->nodes),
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
    if (run->request->pass_through || !tc_protocol_expects_decisions(run->session.protocol))
        return 0;
    for (uint16_t node = 0; node < run->session.cluster.n; node++)
        total += run->session.cluster.powers[node];
    for (uint32_t node = 0; node < tc_cluster_voters(&run->session.cluster); node++) /* full nodes never vote */
        count += tc_keyring_public(run->session.keys, node) != NULL && !tc_engine_is_late(run->session.engine, node) &&
                 (total == 0 || run->session.cluster.powers[node] > 0) &&
                 (!run->nodes.map || tc_topology_is_heard(run->nodes.map, node));
    return count;
}

static uint64_t get_start_timeout(const struct tc_run *run)
{
    if (run->request->start_timeout_ns)
        return run->request->start_timeout_ns;
    const struct tc_cluster_spec *spec = &run->scenario->cluster;
    return ((run->nodes.driver->identities || run->nodes.identities) && !spec->start ? START_LINKS_NS
                                                                                     : START_TIMEOUT_NS) +
           2 * spec->start_time_ns;
}

static int start_nodes(struct tc_run *run, struct tc_error *err)
{
    int result = 0;
    if (!tc_run_is_quiet(run) && !run->request->world->has_machines) /* else no outside client can reach them */
        tc_run_lab_show(&run->nodes);
    record_wall_time(run);
    tc_run_setup_release(run->nodes.live);
    if (run->nodes.launch)
        result = tc_launch_start(run->nodes.launch, run->nodes.supervisor, tc_run_dialled, &run->nodes, err);
    if (result == 0 && tc_run_has_commands(&run->nodes))
        result = tc_run_lab_start(&run->nodes, err);
    if (result == 0 && run->request->intercept)
        result = tc_run_intercept(&run->nodes, err);
    struct tc_error describing = {0};
    if (result == 0 && !run->request->is_lean && tc_run_describe_cluster(run, &describing) < 0)
        fprintf(stderr, "turncoat: %s\n", describing.text);
    return result;
}

static void configure_links(struct tc_run *run, struct tc_live_config *config)
{
    const struct tc_cluster_spec *spec = &run->scenario->cluster;
    config->listeners = run->nodes.listeners;
    config->listener_count = run->nodes.listener_count;
    config->node_address = tc_run_node_address;
    if (tc_run_lab_is_separate(run->nodes.lab))
        config->connect = tc_run_lab_connect;
    config->dial_from_link = !run->session.protocol->hello || run->session.protocol->stream;
    config->tls = tc_run_tls_identities(&run->nodes);
    if (spec->links.given || run->session.signatures)
        config->links = &spec->links.conditions;
    config->signatures = run->session.signatures;
    config->links_seed = run->request->seed;
    config->network = tc_run_lab_ports_network(&run->nodes);
}

static void configure_processes(struct tc_run *run, struct tc_live_config *config)
{
    config->node_self = &run->nodes;
    config->prepare_join = tc_run_prepare_join;
    config->move = tc_run_lab_move;
    config->supervisor = run->nodes.supervisor;
    config->running = tc_run_processes_running(&run->nodes);
    config->running.shows_decisions =
        !run->request->pass_through &&
        (tc_run_reporting(&run->checks) > 0 || run->session.protocol->decided_by == TC_DECIDED_BY_REPLIES);
    config->running.may_idle =
        run->session.cluster.waits_for_work || (!run->session.handler && run->request->interrupt_ends);
    config->machines = run->nodes.machines;
    config->counts_no_sleeps = run->nodes.driver->polls_per_timeout > 0;
    config->starting = tc_run_lab_starting(&run->nodes);
}

static void configure_phases(struct tc_run *run, struct tc_live_config *config)
{
    const struct tc_run_request *request = run->request;
    const bool is_started = run->scenario->cluster.start;
    config->plan.start_timeout_ns = get_start_timeout(run);
    config->plan.wait_first_decision = request->intercept || (!request->interrupt_ends && !has_immediate_attack(run));
    config->plan.wait_voters = count_voters(run);
    config->plan.linked = (run->checks.links && !is_started) || request->intercept ? tc_run_is_observed : NULL;
    config->plan.linked_self = run;
    /* Replicas that were started are ready, and would log a connection that checks it. */
    config->plan.every_node = !request->interrupt_ends && !is_started && !tc_run_is_unknown(&run->nodes);
    memcpy(config->plan.phase_ns, run->scenario->phase_ns, sizeof config->plan.phase_ns);
    tc_run_length_plan(run, &config->plan);
}

static void configure_recording(struct tc_run *run, struct tc_live_config *config)
{
    static char capture_path[TC_SUBPATH_MAX], log_dir[TC_SUBPATH_MAX];
    const struct tc_run_request *request = run->request;
    snprintf(capture_path, sizeof capture_path, "%s/trace.pcap", run->dir);
    snprintf(log_dir, sizeof log_dir, "%s%s", run->dir, request->is_lean ? "" : "/logs");
    config->capture_path = has_capture(run) ? capture_path : NULL;
    config->capture_plain = run->session.protocol->transport != NULL;
    config->captures_dials = run->session.protocol->is_undecoded;
    config->captures_datagrams = run->session.protocol->is_undecoded || run->session.protocol->is_whole_connection;
    config->log_dir = run->dir[0] ? log_dir : NULL;
    config->line = request->outcome ? tc_run_outcome_line : NULL;
    config->line_self = run;
    config->parse_line = run->nodes.driver->parse_line;
    config->next_of_line = run->nodes.driver->next_of_line;
    config->line_protocol = run->session.protocol;
    config->feed = tc_run_feed(&run->checks);
    tc_run_logs_configure(&run->checks, config);
    for (uint32_t i = 0; i < run->session.cluster.n; i++)
        if (run->nodes.logs[i][0])
            set_log(run, i, config);
}

static int open_sockets(struct tc_run *run, struct tc_error *err)
{
    struct tc_live_config config = {
        .engine = run->session.engine,
        .sink = tc_run_sink(run),
        .is_clock_exact = run->request->world->has_virtual_time,
        .is_brief = run->attack.is_brief,
        .reload = tc_run_reload,
        .reload_self = run,
        .protocol = run->request->verify_all ? run->session.protocol : NULL,
        .remembers_messages = run->session.protocol->remembers_messages,
        .protocol_env = &run->session.env,
        /* Only handlers can hang; without the watchdog's thread the process is faster. */
        .hung = run->session.handler ? halt_script : NULL,
        .hung_self = run,
    };
    configure_links(run, &config);
    configure_processes(run, &config);
    configure_phases(run, &config);
    configure_recording(run, &config);
    int result = tc_live_open(&config, &run->nodes.live, err);
    if (result == 0)
        result = tc_live_watch_running(run->nodes.live, err);
    if (result == 0)
        result = tc_run_lab_ports_open(&run->nodes, err);
    if (result == 0)
        result = tc_run_upgrades_open(&run->nodes, err);
    return result == 0 ? start_nodes(run, err) : result;
}

static int open_live(struct tc_run *run, struct tc_error *err)
{
    int result = tc_run_plan(run, err);
    if (result == 0)
        result = tc_run_direct_open(&run->checks, err);
    if (result == 0 && run->nodes.is_running && !run->request->interrupt_ends && !tc_run_is_quiet(run)) {
        printf("waiting   for the cluster's first decision\n");
        (void)fflush(stdout);
    }
    return result < 0 ? result : open_sockets(run, err);
}

/* ---- running ---- */

/* The stores of the oracles and the recorder grow while messages pass, which costs a page fault for every 4 KiB. This
 * leaves a free range on the heap for them, and asks for huge pages there. It takes no memory until it is used. */
static void reserve_huge_heap(void)
{
    if (!mallopt(M_MMAP_THRESHOLD, HUGE_HEAP_BYTES + (1 << 20)) || !mallopt(M_TRIM_THRESHOLD, 2 * HUGE_HEAP_BYTES))
        return;
    void *range = aligned_alloc((size_t)getpagesize(), HUGE_HEAP_BYTES);
    if (range)
        (void)madvise(range, HUGE_HEAP_BYTES, MADV_HUGEPAGE);
    free(range);
}

static int run_live(struct tc_run *run, struct tc_error *err)
{
    if (!run->request->world->has_virtual_time)
        reserve_huge_heap();
    const int ended = tc_live_run(run->nodes.live, err);
    alarm(0); /* cancels exit_hung */
    tc_run_prove_restoration(run, ended);
    tc_run_processes_close(&run->nodes);
    run->is_upgrade_broken = ended == 0 && tc_live_upgrades_confirm(run->nodes.live, err) < 0;
    return run->is_upgrade_broken ? err->code : ended;
}

static uint64_t get_now_ns(const struct tc_run *run)
{
    return tc_live_now_ns(run->nodes.live) - run->proof_ns;
}

static void poll_nodes(struct tc_run *run, uint64_t now_ns)
{
    tc_run_direct_report(&run->checks);
}

static void abort_live(void *self, const struct tc_error *err)
{
    const struct tc_run *run = self;
    tc_live_abort(run->nodes.live, err);
}

/* ---- ending ---- */

/* A node without a relay that no longer accepts connections may have crashed because of the attack, or its owner may
 * have stopped it: the run is inconclusive. */
static void check_unreachable(struct tc_run *run)
{
    const struct tc_nodeset *down = &tc_engine_faults(run->session.engine)->down;
    char why[96];
    for (uint32_t node = 0;
         !run->scenario->cluster.start && !tc_run_has_commands(&run->nodes) && node < run->session.cluster.n; node++) {
        if (!tc_nodeset_has(down, node))
            continue;
        snprintf(why, sizeof why, "replica %u no longer accepted connections when the run ended", node);
        tc_judge_unsure(run->session.judge, why);
    }
}

static int stop_nodes(struct tc_run *run, int ended)
{
    struct tc_live_stats stats = {0};
    tc_live_stats(run->nodes.live, &stats);
    /* Nodes are stopped before the verdict, so that their last output is read. */
    run->nodes.processor_ns = tc_supervisor_stop(run->nodes.supervisor);
    run->nodes.supervisor = NULL;
    tc_run_direct_close(&run->checks);
    if (!run->request->judge)
        return ended;
    check_unreachable(run);
    tc_run_links_end(&run->checks);
    tc_run_dials_end(&run->checks);
    tc_run_dropped_calls_end(&run->checks);
    if (!run->request->is_lean)
        (void)tc_run_describe_cluster(run, NULL); /* again, with the settings that the nodes' processes got */
    tc_run_first_sender_end(&run->checks);
    /* A run that is complete except for its capture, as with a full disk, has a verdict nevertheless. */
    return stats.only_capture_failed ? 0 : ended;
}

/* "trace.pcap lacks 12 packets: the disk is full", or NULL. */
static const char *describe_missing_packets(const struct tc_run *run)
{
    static char text[160];
    struct tc_live_stats stats = {0};
    tc_live_stats(run->nodes.live, &stats);
    if (is_capture_withheld(run))
        return "the run has no trace.pcap, which would hold the plaintext of encrypted links; --capture writes it";
    if (stats.capture_missing == 0)
        return NULL;
    snprintf(text, sizeof text, "trace.pcap lacks %" PRIu64 " packets: %.100s", stats.capture_missing,
             stats.capture_reason);
    return text;
}

static void add_notes(const struct tc_run *run, struct tc_run_info *info)
{
    struct tc_metrics_now now;
    tc_metrics_now(run->session.metrics, info->duration_ns, &now);
    tc_run_plan_note(run, info);
    tc_run_note(info, TC_NOTE_SERVICE_LOST, tc_run_setup_note());
    tc_run_note(info, TC_NOTE_NO_ENGINE, tc_images_note(&run->scenario->cluster));
    if (tc_run_has_commands(&run->nodes) && run->scenario->cluster.clients.argument_count == 0 && now.decisions == 0 &&
        !info->error[0] && !tc_protocol_expects_decisions(run->session.protocol))
        tc_run_note(info, TC_NOTE_NO_LOAD,
                    "no client sent a request: load = { start = \"…\" } in the cluster file starts one");
}

static void close_live(struct tc_run *run)
{
    tc_run_processes_close(&run->nodes);
    tc_run_setup_release(NULL);
    tc_live_free(run->nodes.live);
    tc_supervisor_stop(run->nodes.supervisor);
    tc_run_direct_close(&run->checks);
    tc_launch_free(run->nodes.launch);
    tc_run_lab_close(run->nodes.lab);
}

const struct tc_run_world tc_run_live_world = {
    .prepare = open_processes,
    .open_cluster = open_cluster,
    .set_engine = set_engine,
    .open = open_live,
    .run = run_live,
    .now_ns = get_now_ns,
    .poll = poll_nodes,
    .abort = abort_live,
    .stop = stop_nodes,
    .describe_trace = describe_missing_packets,
    .add_notes = add_notes,
    .close = close_live,
};
