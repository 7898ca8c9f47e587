/* turncoat between replicas that run already and dial each other: in network namespaces of their own (containers), or
 * all on this machine.
 *
 * In separate namespaces, turncoat adds routes to the other replicas. On the loopback, nft redirects the
 * connections. Existing connections are closed once. CometBFT's are closed in two halves, so that the chain keeps
 * deciding. */
#define _GNU_SOURCE
#include "intercept.h"
#include "lab.h"
#include "processes.h"
#include "proxy/base/notes.h"
#include "proxy/nodes/lab/redirect.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define HALFWAY_NS UINT64_C(8000000000) /* for the first links; some may be missing for good */
#define SETTLE_NS  UINT64_C(1000000000) /* in which a connection may stand that was dialled before the way changed */

/* Where a driver tracks the links of gossiping replicas, half of them are led to turncoat first. So they decide on, and
 * do so soon if turncoat is killed now: CometBFT waits for 5 to 8 s after a handshake that was cut. There is one run at
 * a time. */
static struct {
    enum tc_lab_half led; /* 0: none */
    uint64_t since_ns;    /* when the last ones were led; 0: just now */
} progress;

/* On this machine. */
static struct {
    struct tc_redirect *redirect;
    struct tc_survey survey;
    bool has_strangers; /* a connection was closed before its process could be found, which was noted */
} host;

/* The number of a process's network namespace; 0: unknown. */
static uint64_t get_namespace(int pid)
{
    char path[64];
    struct stat st;
    snprintf(path, sizeof path, "/proc/%d/ns/net", pid);
    return stat(path, &st) == 0 ? (uint64_t)st.st_ino : 0;
}

/* ---- in namespaces of their own ---- */

/* The address by which the others dial a replica: that of the cluster file if its namespace has it, else its first. */
static int find_address(struct tc_run_nodes *nodes, uint16_t node, const struct tc_run_process *process,
                        struct tc_endpoint *out, struct tc_error *err)
{
    struct tc_socket_end end = {.port = process->port};
    char text[TC_SOCKET_END_TEXT_MAX];
    if (tc_endpoint_parse(tc_run_node_address(nodes, node), out, err))
        return TC_EUSAGE;
    tc_endpoint_ip(out, end.ip);
    if (!tc_endpoint_is_loopback(out) && tc_process_has_address(process->pid, end.ip))
        return 0;
    if (!tc_process_address(process->pid, end.ip))
        return tc_error_set(err, TC_EUSAGE, "replica %u, process %d, has no address but the loopback's", node,
                            (int)process->pid);
    return tc_endpoint_parse(tc_socket_end_text(&end, text), out, err);
}

static int join_replicas(struct tc_run_nodes *nodes, struct tc_error *err)
{
    int pids[TC_REPLICAS_MAX];
    struct tc_endpoint addresses[TC_REPLICAS_MAX];
    for (uint16_t node = 0; node < nodes->session->cluster.n; node++) {
        const struct tc_run_process *process = tc_run_process(nodes, node);
        const int status = find_address(nodes, node, process, &addresses[node], err);
        if (status < 0)
            return status;
        pids[node] = process->pid;
    }
    return tc_run_lab_join(nodes, pids, addresses, err);
}

/* ---- on this machine ---- */

static int redirect_replicas(struct tc_run_nodes *nodes, struct tc_error *err)
{
    struct tc_redirect_rule rules[TC_REPLICAS_MAX];
    for (uint16_t node = 0; node < nodes->session->cluster.n; node++) {
        struct tc_endpoint listener;
        tc_endpoint_parse(tc_run_node_address(nodes, node), &rules[node].dialled, NULL);
        tc_endpoint_parse(tc_run_dialled(nodes, TC_NODE_NONE, node), &listener, NULL);
        rules[node].port = tc_endpoint_port(&listener);
    }
    return tc_redirect_open(rules, nodes->session->cluster.n, &host.redirect, err);
}

/* The replica that holds this end of a connection; TC_NODE_NONE: none does. */
static uint16_t find_owner(const struct tc_run_nodes *nodes, const struct tc_socket *socket)
{
    const struct tc_process *owner = tc_survey_owner(&host.survey, socket->inode);
    for (uint16_t node = 0; owner && node < nodes->session->cluster.n; node++)
        if (tc_run_process(nodes, node)->pid == owner->pid)
            return node;
    return TC_NODE_NONE;
}

static int look_around(const struct tc_run_nodes *nodes, struct tc_error *err)
{
    pid_t pids[TC_REPLICAS_MAX + 1];
    for (uint16_t node = 0; node < nodes->session->cluster.n; node++)
        pids[node] = tc_run_process(nodes, node)->pid;
    pids[nodes->session->cluster.n] = getpid();
    return tc_survey_update(&host.survey, pids, nodes->session->cluster.n + 1, err);
}

/* Once: the attack may be about the messages on such connections. */
static uint16_t note_stranger(const struct tc_run_nodes *nodes)
{
    const struct tc_observation o = {
        .kind = TC_OBS_NOTE,
        .note.kind = TC_NOTE_CONNECTION,
        .node = TC_NODE_NONE,
        .peer = TC_NODE_NONE,
        .text = "connections were closed so soon that their replica is not known, so attacks do not act on them: "
                "replicas that dial for each message need a laboratory"};
    if (!host.has_strangers)
        tc_live_tell_fact(nodes->live, &o);
    host.has_strangers = true;
    return TC_NODE_NONE;
}

uint16_t tc_run_intercept_dialler(void *self, int fd)
{
    const struct tc_run_nodes *nodes = self;
    struct tc_endpoint peer;
    struct tc_socket_end end = {0};
    if (tc_socket_peer(fd, &peer) < 0 || look_around(nodes, NULL) < 0)
        return TC_NODE_NONE;
    end.port = tc_endpoint_port(&peer);
    tc_endpoint_ip(&peer, end.ip);
    const struct tc_sockets *table = &host.survey.spaces[0].sockets;
    for (size_t i = 0; i < table->connection_count; i++)
        if (tc_socket_end_compare(&table->connections[i].local, &end) == 0)
            return find_owner(nodes, &table->connections[i]);
    return note_stranger(nodes);
}

int tc_run_intercept_connect(void *self, uint16_t from, uint16_t to, struct tc_error *err)
{
    struct tc_endpoint endpoint;
    tc_endpoint_parse(tc_run_node_address(self, to), &endpoint, NULL);
    return tc_redirect_connect(&endpoint, err);
}

/* The replica that listens there; TC_NODE_NONE: none does. */
static uint16_t find_listener(const struct tc_run_nodes *nodes, const struct tc_socket_end *end)
{
    for (uint16_t node = 0; node < nodes->session->cluster.n; node++) {
        struct tc_endpoint address;
        struct tc_socket_end own = {0};
        tc_endpoint_parse(tc_run_node_address((void *)(uintptr_t)nodes, node), &address, NULL);
        own.port = tc_endpoint_port(&address);
        tc_endpoint_ip(&address, own.ip);
        if (tc_socket_end_compare(&own, end) == 0)
            return node;
    }
    return TC_NODE_NONE;
}

/* Whether a replica of these pairs has opened this connection to the other one, through turncoat or not. */
static bool is_between(const struct tc_run_nodes *nodes, const struct tc_socket *socket, enum tc_lab_half pairs)
{
    const uint16_t from = find_owner(nodes, socket), to = find_listener(nodes, &socket->peer);
    return from != TC_NODE_NONE && to != TC_NODE_NONE && (tc_lab_half(from, to, nodes->session->cluster.n) & pairs);
}

static bool is_direct(const struct tc_run_nodes *nodes, const struct tc_socket *socket)
{
    size_t space = 0;
    const struct tc_socket *end = tc_survey_other_end(&host.survey, socket, &space);
    return end && find_owner(nodes, end) != TC_NODE_NONE;
}

/* Whether turncoat has opened it, in place of a replica. */
static bool is_own(const struct tc_run_nodes *nodes, const struct tc_socket *socket)
{
    const struct tc_process *owner = tc_survey_owner(&host.survey, socket->inode);
    return owner && owner->pid == getpid() && find_listener(nodes, &socket->peer) != TC_NODE_NONE;
}

/* Closes the direct connections of these pairs, so that the replicas dial again; at the end those through turncoat. All
 * at nearly the same time: a replica refuses a second connection with a peer that it believes to have. */
static void disconnect_replicas(const struct tc_run_nodes *nodes, enum tc_lab_half pairs, bool is_end)
{
    if (look_around(nodes, NULL) < 0)
        return;
    struct tc_survey_space *space = &host.survey.spaces[0];
    for (size_t i = 0; i < space->sockets.connection_count; i++) {
        const struct tc_socket *one = &space->sockets.connections[i];
        if ((is_between(nodes, one, pairs) && (is_end || is_direct(nodes, one))) || (is_end && is_own(nodes, one)))
            (void)tc_socket_destroy(space->space, one, NULL);
    }
}

/* ---- both ---- */

int tc_run_intercept_open(struct tc_run_nodes *nodes, struct tc_error *err)
{
    const uint64_t own = get_namespace(getpid());
    uint32_t here = 0;
    if (geteuid() != 0)
        return tc_error_set(err, TC_EPERMISSION,
                            "only root may stand between replicas that run already: run the same command by sudo");
    for (uint16_t node = 0; node < nodes->session->cluster.n; node++) {
        const struct tc_run_process *process = tc_run_process(nodes, node);
        if (!process->pid)
            return tc_run_process_missing(nodes, node, err);
        here += get_namespace(process->pid) == own;
    }
    if (here == 0)
        return join_replicas(nodes, err);
    if (here < nodes->session->cluster.n)
        return tc_error_set(err, TC_EUNSUPPORTED,
                            "%s: %u replicas run in networks of their own, %u in this machine's: turncoat can stand "
                            "between them only if all do the one or the other",
                            nodes->scenario->cluster.path, nodes->session->cluster.n - here, here);
    return 0;
}

bool tc_run_intercept_is_here(const struct tc_run_nodes *nodes)
{
    return nodes->intercept && !nodes->lab;
}

static int lead_pairs(struct tc_run_nodes *nodes, enum tc_lab_half pairs, struct tc_error *err)
{
    int status = 0;
    progress.led |= pairs;
    progress.since_ns = 0;
    if (tc_run_intercept_is_here(nodes))
        disconnect_replicas(nodes, pairs, false);
    else
        status = tc_run_lab_divert(nodes, pairs, err);
    if (nodes->session->protocol->gossips) /* one connection carries both directions */
        tc_live_dial_together(nodes->live);
    return status;
}

int tc_run_intercept(struct tc_run_nodes *nodes, struct tc_error *err)
{
    /* Protocols that decide continuously leave the past behind at once. Others repeat messages about slots that began
     * before, and whose first messages turncoat did not see. */
    if (nodes->session->judge && !tc_protocol_expects_decisions(nodes->session->protocol))
        tc_judge_links_hidden(nodes->session->judge, "the replicas were connected directly until the run began");
    const int status = tc_run_intercept_is_here(nodes) ? redirect_replicas(nodes, err) : 0;
    progress.led = 0;
    return status < 0 ? status : lead_pairs(nodes, nodes->driver->identities ? TC_LAB_FIRST : TC_LAB_ALL, err);
}

void tc_run_intercept_turn(struct tc_run_nodes *nodes, uint64_t now_ns, bool are_links_up)
{
    struct tc_error err = {0};
    if (!progress.led)
        return;
    if (progress.since_ns == 0)
        progress.since_ns = now_ns;
    if (tc_run_intercept_is_here(nodes) && now_ns - progress.since_ns < SETTLE_NS)
        disconnect_replicas(nodes, progress.led, false);
    if (tc_run_intercept_is_halfway() && (now_ns - progress.since_ns >= HALFWAY_NS || are_links_up) &&
        lead_pairs(nodes, TC_LAB_SECOND, &err) < 0)
        tc_live_abort(nodes->live, &err);
}

bool tc_run_intercept_is_halfway(void)
{
    return progress.led == TC_LAB_FIRST;
}

void tc_run_intercept_close(struct tc_run_nodes *nodes)
{
    const enum tc_lab_half led = progress.led;
    progress.led = 0;
    if (nodes->intercept && nodes->lab)
        tc_run_lab_restore(nodes);
    if (!host.redirect)
        return;
    tc_redirect_release(host.redirect);
    disconnect_replicas(nodes, led, true);
    tc_redirect_close(host.redirect);
    host.redirect = NULL;
    host.has_strangers = false;
    tc_survey_free(&host.survey);
}
