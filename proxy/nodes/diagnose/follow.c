/* Queries the nodes over RPC for executions, state digests, members and evidence, in addition to their output or, where
 * that cannot be read, instead of it. */
#include "follow.h"
#include "bypass.h"
#include "network.h"
#include "proxy/base/nodeset.h"
#include "proxy/base/notes.h"
#include "proxy/base/words.h"
#include "proxy/nodes/attach/intercept.h"
#include "proxy/nodes/attach/lab.h"
#include "proxy/nodes/attach/query.h"
#include "proxy/nodes/attach/rpc.h"
#include "proxy/nodes/running/running.h"
#include "proxy/nodes/start/load.h"
#include "reports/replica_names.h"
#include "signers.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define PERIOD_NS        UINT64_C(100000000)  /* period of queries if they are the only source of decisions */
#define PERIOD_BESIDE_NS UINT64_C(400000000)  /* period if the output of every node is read as well */
#define PERIOD_BRIEF_NS  UINT64_C(4000000000) /* the same under a brief attack */

/* Each request names the first decision that is not known yet. */
static bool is_called(const struct tc_run_nodes *nodes)
{
    return nodes->driver->rpc && nodes->driver->rpc->request;
}

/* Decisions come as the answers of one gRPC call, at the replica's own address unless `rpc` names another. */
static bool is_grpc(const struct tc_run_nodes *nodes)
{
    return is_called(nodes) && !nodes->driver->rpc->posts_json;
}

/* The RPC of a replica that is elsewhere has not answered while the map was read. Its decisions are then unknown from
 * the start, and not lost in the run. */
static bool is_closed(const struct tc_run_nodes *nodes, uint16_t node)
{
    const struct tc_topology *map = nodes->map;
    return map && map->has_validator_set && !map->nodes[node].is_in_reach && !map->nodes[node].has_rpc;
}

static const char *find_address(void *self, uint16_t node)
{
    const struct tc_run_nodes *nodes = self;
    if (is_closed(nodes, node))
        return "";
    if (is_grpc(nodes) && !nodes->scenario->cluster.nodes[node].rpc[0])
        return tc_run_node_address(self, node);
    if (tc_run_lab_is_separate(nodes->lab))
        return tc_run_lab_rpc(nodes->lab, node);
    return nodes->launch ? tc_launch_rpc(nodes->launch, node) : tc_run_rpc_address(nodes, node);
}

static bool can_query(const struct tc_run_checks *checks, uint16_t node)
{
    if (!checks->nodes->driver->rpc || !checks->nodes->world->has_processes)
        return false;
    const char *where = find_address(checks->nodes, node);
    return where && *where;
}

bool tc_run_can_query(const struct tc_run_checks *checks)
{
    for (uint16_t node = 0; node < checks->session->cluster.n; node++)
        if (can_query(checks, node))
            return true;
    return false;
}

/* True if turncoat reads this node's output: always for nodes that it starts or simulates. */
static bool is_output_read(const struct tc_run_checks *checks, uint16_t node)
{
    const struct tc_cluster_spec *spec = &checks->scenario->cluster;
    if (spec->start && checks->nodes->world->has_models)
        return true;
    return checks->nodes->driver->parse_line && tc_protocol_logs_decisions(checks->session->protocol) &&
           (spec->start || tc_run_has_commands(checks->nodes) || spec->nodes[node].log[0] ||
            tc_running_has_output(node));
}

uint32_t tc_run_reporting(const struct tc_run_checks *checks)
{
    uint32_t count = 0;
    for (uint16_t node = 0; node < checks->session->cluster.n; node++)
        count += is_output_read(checks, node) || can_query(checks, node);
    return count;
}

bool tc_run_reports_complaints(const struct tc_run_checks *checks)
{
    bool reports = checks->verify_all;
    for (uint16_t node = 0; node < checks->session->cluster.n; node++)
        reports |= checks->nodes->driver->prints_complaints && is_output_read(checks, node);
    return reports;
}

static bool is_all_output_read(const struct tc_run_checks *checks)
{
    for (uint16_t node = 0; node < checks->session->cluster.n; node++)
        if (!is_output_read(checks, node))
            return false;
    return true;
}

/* True if more than f nodes answered everything. At least one of them is correct, and its answer about a block's
 * members and evidence is what any other node would answer, because the block's hash covers both. */
static bool has_enough_answers(const struct tc_run_checks *checks)
{
    uint32_t count = 0;
    for (uint16_t node = 0; node < checks->session->cluster.n; node++)
        count += can_query(checks, node) && !tc_nodeset_has(&checks->lacking, node);
    return count > checks->session->cluster.f;
}

static void report_fact(void *self, const struct tc_observation *observation)
{
    const struct tc_run_checks *checks = self;
    tc_live_tell_fact(checks->nodes->live, observation);
}

/* A node answered which peers it has. */
static void check_connections(struct tc_run_checks *checks, uint16_t node)
{
    const struct tc_run_network *network = checks->links ? tc_run_network(checks) : NULL;
    if (network && network->bypass && network->identities[node] && !tc_run_intercept_is_settling() &&
        !tc_is_elsewhere(&checks->scenario->cluster.nodes[node]))
        tc_run_bypass_answered(network->bypass, checks, node, network->identities[node],
                               tc_live_now_ns(checks->nodes->live), report_fact, checks);
}

/* Incomplete answers of one node, which may be faulty, are only noted if enough other nodes answer. */
static void handle_fact(void *self, const struct tc_observation *observation)
{
    struct tc_run_checks *checks = self;
    struct tc_observation o = *observation;
    if (o.kind == TC_OBS_BYPASS) {
        check_connections(checks, o.node);
        return;
    }
    if (o.kind == TC_OBS_OVERFLOW) {
        tc_nodeset_add(&checks->lacking, o.node);
        if (has_enough_answers(checks))
            o.kind = TC_OBS_NOTE;
        o.note.kind = TC_NOTE_NODE;
    }
    tc_live_tell_fact(checks->nodes->live, &o);
}

/* A line of entries: the first ones that fit, each complete, and the number of the rest. */
struct entries {
    char *text;
    size_t size;
    uint32_t omitted;
};

#define OMITTED_SIZE sizeof "; and 4294967295 more" /* reserved for the number of omitted entries */

/* Appends "; replica 2: no state of the application for 3 heights". After the first entry that does not fit, all are
 * only counted. */
static void add_entry(struct entries *entries, uint16_t node, const char *what, uint64_t count)
{
    char entry[160];
    const size_t len = strlen(entries->text);
    if (count == 0)
        return;
    const int need = snprintf(entry, sizeof entry, "%s replica %u: %s for %" PRIu64 " height%s",
                              len ? ";" : "asked over rpc,", node, what, count, count == 1 ? "" : "s");
    if (entries->omitted > 0 || len + (size_t)need + OMITTED_SIZE > entries->size)
        entries->omitted++;
    else
        memcpy(entries->text + len, entry, (size_t)need + 1);
}

const char *tc_run_left_out(const struct tc_run_checks *checks, char text[static TC_RUN_LEFT_OUT_MAX])
{
    struct entries entries = {.text = text, .size = TC_RUN_LEFT_OUT_MAX};
    text[0] = '\0';
    for (uint16_t node = 0; checks->follow && node < checks->session->cluster.n; node++) {
        const struct tc_rpc_left_out *left = tc_follow_left_out(checks->follow, node);
        if (!left)
            continue;
        add_entry(&entries, node, "no members or evidence", left->details);
        add_entry(&entries, node, "members or evidence that do not match the block", left->false_words);
        add_entry(&entries, node, "evidence that could not be checked", left->unchecked);
        add_entry(&entries, node, "no state of the application", left->states);
    }
    const size_t len = strlen(text);
    if (entries.omitted > 0)
        snprintf(text + len, TC_RUN_LEFT_OUT_MAX - len, "; and %" PRIu32 " more", entries.omitted);
    return text;
}

static void report_trouble(void *self, uint16_t node, const char *text)
{
    const struct tc_run_checks *checks = self;
    if (is_called(checks->nodes) && checks->session->judge)
        tc_judge_executions_partial(checks->session->judge);
    if (!checks->silent)
        tc_names_print(stderr, "turncoat: rpc of replica %u: %s\n", node, text);
}

/* Nothing is missing if the node's output is read as well. If it was only queried and stopped answering, its decisions
 * are unknown, which does not mean that the cluster stopped. A node that never answered may still be starting: its
 * answers are not incomplete. */
static void handle_silence(void *self, uint16_t node, bool ended)
{
    struct tc_run_checks *checks = self;
    char text[TC_UNREAD_SIZE];
    if (tc_engine_is_late(checks->session->engine, node))
        return;
    if (is_called(checks->nodes) && tc_nodeset_has(&checks->reading.faults.liveness, node))
        return; /* it is down, and the next call begins where the last one ended */
    const char *why = tc_follow_unanswered(checks->follow, node);
    const bool answered = checks->links && tc_run_network(checks)->identities[node];
    if (answered || ended)
        tc_nodeset_add(&checks->lacking, node);
    if (is_output_read(checks, node))
        return;
    if (is_called(checks->nodes))
        snprintf(text, sizeof text, "the decisions of replica %u are not known: %s", node,
                 why[0] ? why : "its answers were not read");
    else
        snprintf(text, sizeof text, "replica %u %s over RPC", node, answered ? "no longer answered" : "never answered");
    tc_judge_executions_partial(checks->session->judge);
    if (ended)
        tc_judge_unsure(checks->session->judge, text);
    else if (!is_called(checks->nodes))
        report_trouble(self, node,
                       answered ? "no answer for a second; decisions are taken from the wire, too"
                                : "no answer yet; decisions are taken from the wire, too");
}

static void handle_identity(void *self, uint16_t node, const struct tc_rpc_identity *identity)
{
    struct tc_run_checks *checks = self;
    checks->reading.first_heights[node] = identity->height;
    if (checks->links)
        tc_run_network(checks)->identities[node] = identity;
    tc_run_signer_reported(self, node, identity);
    tc_run_check_identity(self, node, identity->network, identity->has_key ? identity->public_key : NULL);
}

static int open_sender(struct tc_run_checks *checks, const struct tc_follow_config *nodes, struct tc_loop *loop,
                       struct tc_error *err)
{
    const struct tc_sender_config config = {
        .class = checks->nodes->driver->load,
        .nodes = *nodes,
        .load = tc_run_get_load(checks->nodes),
        .seed = checks->session->config.seed,
        .loop = loop,
        .tell = report_fact,
        .self = checks,
    };
    checks->sender = tc_sender_new(&config);
    return checks->sender ? 0 : tc_error_set(err, TC_EMEMORY, "no memory for the built-in load");
}

static int send_burst(void *self, const struct tc_op *op, struct tc_error *err)
{
    const struct tc_run_checks *checks = self;
    const enum tc_errand_kind kind = op->how == TC_HOW_QUERIES ? TC_ERRAND_QUERY : TC_ERRAND_TRANSACTION;
    assert(checks->sender); /* else the engine refuses the verb */
    return tc_sender_add_burst(checks->sender, op->node, kind, op->request_count, op->request_bytes, err);
}

void tc_run_load_observe(struct tc_run_checks *checks, const struct tc_observation *observation)
{
    if (!checks->sender)
        return;
    struct tc_error err;
    int rc = observation->kind == TC_OBS_PHASE ? tc_sender_start(checks->sender, &err) : 0;
    if (rc == 0 && checks->session->judge && tc_judge_needs_mempools(checks->session->judge))
        rc = tc_sender_list_mempools(checks->sender, &err);
    if (rc != 0)
        checks->abort(checks->abort_self, &err);
}

static int open_feed(void *self, struct tc_loop *loop, struct tc_error *err)
{
    struct tc_run_checks *checks = self;
    static char ca[TC_PATH_MAX]; /* one run at a time */
    ca[0] = '\0';
    if (checks->scenario->cluster.rpc_ca[0])
        tc_resolve_path(checks->scenario->cluster.path, checks->scenario->cluster.rpc_ca, ca, TC_PATH_MAX);
    const struct tc_follow_config config = {
        .ca = ca,
        .class = checks->nodes->driver->rpc,
        .env = &checks->session->env,
        .address = find_address,
        .address_self = checks->nodes,
        .from_start =
            checks->scenario->cluster.start || (is_called(checks->nodes) && tc_run_has_commands(checks->nodes)),
        .late = checks->session->handler ? checks->session->handler->late : (struct tc_nodeset){{0}},
        .identity = tc_run_query_identity,
        .socket = tc_run_lab_is_separate(checks->nodes->lab) ? tc_run_lab_socket
                  : checks->nodes->is_running                ? tc_run_rpc_socket
                                                             : NULL,
        .may_connect = checks->nodes->is_running,
        .period_ns = !is_all_output_read(checks) ? PERIOD_NS
                     : checks->is_brief          ? PERIOD_BRIEF_NS
                                                 : PERIOD_BESIDE_NS,
    };
    const struct tc_follow_sink sink = {checks, handle_fact, handle_identity, report_trouble, handle_silence};
    const bool can_bypass =
        checks->links && !checks->scenario->cluster.start && !tc_run_lab_is_separate(checks->nodes->lab);
    if (can_bypass)
        tc_run_network(checks)->bypass = tc_run_bypass_new(checks->session->cluster.n);
    if (can_bypass && !tc_run_network(checks)->bypass)
        return tc_error_set(err, TC_EMEMORY, "no memory for the connections of %u nodes", checks->session->cluster.n);
    if (is_grpc(checks->nodes) && tc_run_query_open(checks->nodes, err) != 0)
        return err->code;
    if (checks->nodes->driver->load && open_sender(checks, &config, loop, err) != 0)
        return err->code;
    const int rc = tc_follow_open(&config, loop, &sink, &checks->follow, err);
    return rc < 0 && checks->scenario->cluster.path[0] ? tc_error_wrap(err, "%s", checks->scenario->cluster.path) : rc;
}

static void start_last_round(void *self)
{
    const struct tc_run_checks *checks = self;
    if (checks->sender)
        tc_sender_stop(checks->sender);
    tc_follow_last_round(checks->follow);
}

static void pause_feed(void *self, bool is_paused)
{
    const struct tc_run_checks *checks = self;
    if (checks->sender)
        tc_sender_pause(checks->sender, is_paused);
    tc_follow_pause(checks->follow, is_paused);
}

static bool is_busy(const void *self)
{
    const struct tc_run_checks *checks = self;
    return tc_follow_busy(checks->follow);
}

static void close_feed(void *self)
{
    struct tc_run_checks *checks = self;
    tc_sender_free(checks->sender);
    checks->sender = NULL;
    tc_follow_free(checks->follow);
    checks->follow = NULL;
    tc_run_query_close(checks->nodes);
    if (!checks->links)
        return;
    struct tc_run_network *network = tc_run_network(checks);
    tc_run_bypass_free(network->bypass);
    network->bypass = NULL;
    memset(network->identities, 0, sizeof network->identities);
}

struct tc_live_feed tc_run_feed(struct tc_run_checks *checks)
{
    const bool needs_address = is_called(checks->nodes) && !is_grpc(checks->nodes);
    for (uint16_t node = 0; needs_address && node < checks->session->cluster.n; node++)
        if (!can_query(checks, node))
            report_trouble(checks, node, "it has no address for JSON-RPC: add rpc = \"HOST:PORT\" to the cluster file");
    if (!tc_run_can_query(checks))
        return (struct tc_live_feed){0};
    return (struct tc_live_feed){checks, open_feed, start_last_round, is_busy, close_feed, send_burst, pause_feed};
}
