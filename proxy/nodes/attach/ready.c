/* Whether the replicas that were started by commands are ready: each listens on a port, answers over HTTP, has
 * printed a text, or passes its health check. */
#include "keys.h"
#include "lab.h"
#include "proxy/base/nodeset.h"
#include "proxy/nodes/sockets/processes.h"
#include "proxy/nodes/start/commands.h"
#include "proxy/worlds/live/start.h"
#include "setup.h"

#include <dirent.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define READY_TIMEOUT_NS UINT64_C(30000000000)
#define UDP_ONLY_NS      UINT64_C(2000000000) /* that a replica with a UDP socket gets to listen on TCP, too */
#define LISTENING        10                   /* the state of a TCP socket in /proc/PID/net/tcp, 0A there */
#define UNCONNECTED      7                    /* that of a UDP socket that takes datagrams from all */
#define GROUP_MAX        64                   /* processes of one command that are looked at */

/* There is one run at a time. */
static struct watch {
    int pid;      /* 0: not started yet */
    bool is_done; /* it has printed its text */
    bool is_started;
    bool is_waiting; /* it has printed the driver's wait_line */
    int http_fd;     /* a question under way; 0: none */
} watches[TC_REPLICAS_MAX];
static struct tc_nodeset ready_replicas;
static uint64_t udp_since_ns; /* when a replica first had its port for UDP alone; 0: none had */

uint64_t tc_run_lab_timeout_ns(const struct tc_run_nodes *nodes)
{
    const uint64_t given_ns = nodes->scenario->cluster.ready_timeout_ns;
    const uint64_t slow_ns = 3 * nodes->scenario->cluster.start_time_ns;
    if (given_ns > 0)
        return given_ns;
    return slow_ns > READY_TIMEOUT_NS ? slow_ns : READY_TIMEOUT_NS;
}

static void record_process(void *self, uint16_t node, int pid)
{
    const struct tc_run_nodes *nodes = self;
    if (node < TC_REPLICAS_MAX)
        watches[node].pid = pid;
    if (nodes->session->judge)
        tc_judge_set_resigned(nodes->session->judge, node, false);
}

static bool has_text(struct tc_slice line, const char *text)
{
    return text && memmem(line.data, line.len, text, strlen(text));
}

/* True if the text follows at `at`, perhaps with escape sequences for colours in it. */
static bool is_text_at(struct tc_slice line, size_t at, const char *text)
{
    for (; *text && at < line.len; at++) {
        if (line.data[at] == (uint8_t)*text) {
            text++;
            continue;
        }
        if (line.data[at] != '\033' || ++at == line.len || line.data[at] != '[')
            return false;
        for (at++; at < line.len && line.data[at] < '@';)
            at++;
    }
    return *text == '\0';
}

static void check_line(void *self, uint16_t node, struct tc_slice line)
{
    const struct tc_run_nodes *nodes = self;
    if (nodes->session->judge && has_text(line, nodes->driver->resign_line))
        tc_judge_set_resigned(nodes->session->judge, node, true);
    if (node >= nodes->session->cluster.n || watches[node].is_done)
        return;
    if (!tc_nodeset_has(&ready_replicas, node) && has_text(line, nodes->driver->wait_line.text))
        watches[node].is_waiting = true;
    const struct tc_start_spec *start = &nodes->scenario->cluster.nodes[node].start;
    const char *text = start->healthy.count > 0 && !start->ready[0] ? TC_PROCESS_HEALTHY : start->ready;
    for (size_t at = 0; text[0] && text[0] != '/' && at < line.len && !watches[node].is_done; at++)
        watches[node].is_done = line.data[at] == (uint8_t)text[0] && is_text_at(line, at, text);
}

/* ---- a port ---- */

/* A set of ports. */
struct ports {
    uint8_t bits[8192];
};

static bool has_port(const struct ports *ports, uint16_t port)
{
    return ports->bits[port / 8] >> port % 8 & 1;
}

/* Reads the kernel's table of the process's network: no connection disturbs the replica. The sockets of `others` are
 * left out; NULL: none is. */
static void add_ports(int pid, const char *table, const struct tc_processes *others, struct ports *ports)
{
    char path[64], line[256];
    const unsigned wanted = table[0] == 't' ? LISTENING : UNCONNECTED;
    snprintf(path, sizeof path, "/proc/%d/net/%s", pid, table);
    TC_AUTO_FILE file = fopen(path, "re");
    while (file && fgets(line, sizeof line, file)) {
        unsigned local, state, inode;
        size_t holders;
        if (sscanf(line, " %*d: %*[0-9A-F]:%x %*[0-9A-F]:%*x %x %*s %*s %*s %*s %*s %u", &local, &state, &inode) == 3 &&
            state == wanted && !(others && tc_processes_holders(others, inode, &holders)))
            ports->bits[(uint16_t)local / 8] |= (uint8_t)(1u << local % 8);
    }
}

static void read_ports(uint16_t node, bool is_udp, const struct tc_processes *others, struct ports *ports)
{
    *ports = (struct ports){0};
    add_ports(watches[node].pid, is_udp ? "udp" : "tcp", others, ports);
    add_ports(watches[node].pid, is_udp ? "udp6" : "tcp6", others, ports);
}

bool tc_run_lab_is_listening(int pid, uint16_t port)
{
    static const char *const tables[] = {"tcp", "tcp6", "udp", "udp6"};
    struct ports ports = {0};
    for (size_t i = 0; i < sizeof tables / sizeof *tables; i++)
        add_ports(pid, tables[i], NULL, &ports);
    return has_port(&ports, port);
}

/* Appends the ports on which the replica does listen. In its network turncoat listens, too, in place of its peers. */
static void describe_ports(uint16_t node, char text[static 200])
{
    TC_AUTO(tc_processes) own = {0};
    struct ports ports;
    size_t len = strlen(text);
    const char *before = " but on";
    const bool is_read = tc_processes_read(&own, &(pid_t){getpid()}, 1, NULL) == 0;
    for (int is_udp = 0; is_read && is_udp < 2; is_udp++) {
        read_ports(node, is_udp, &own, &ports);
        for (unsigned port = 0; port <= UINT16_MAX && len < 90; port++) {
            if (!has_port(&ports, (uint16_t)port))
                continue;
            len += (size_t)snprintf(text + len, 200 - len, "%s %u%s", before, port, is_udp ? " (UDP)" : "");
            before = ",";
        }
    }
}

/* Replicas that have both UDP and TCP may open the UDP socket first, so that one counts only after a while. */
static bool check_port(const struct tc_run_nodes *nodes, uint16_t node, uint16_t port, char text[static 200])
{
    const uint64_t now_ns = tc_live_now_ns(nodes->live), timeout_ns = tc_run_lab_timeout_ns(nodes);
    struct ports ports;
    read_ports(node, false, NULL, &ports);
    if (has_port(&ports, port)) {
        udp_since_ns = 0;
        return true;
    }
    read_ports(node, true, NULL, &ports);
    if (has_port(&ports, port)) {
        udp_since_ns = udp_since_ns ? udp_since_ns : now_ns;
        if (now_ns - udp_since_ns >= UDP_ONLY_NS || now_ns >= timeout_ns)
            return true;
    }
    snprintf(text, 200, "it does not listen on port %u", port);
    if (now_ns >= timeout_ns && tc_run_lab_is_separate(nodes->lab)) /* in this machine's network others listen, too */
        describe_ports(node, text);
    return false;
}

/* ---- the process ---- */

pid_t tc_run_lab_process(const struct tc_run_nodes *nodes, uint16_t node)
{
    pid_t group[GROUP_MAX];
    size_t count = 0, sockets[GROUP_MAX] = {0}, most = 0;
    TC_AUTO(tc_processes) processes = {0};
    TC_AUTO_DIR all = nodes->lab && nodes->live && watches[node].pid ? opendir("/proc") : NULL;
    for (const struct dirent *entry; all && count < GROUP_MAX && (entry = readdir(all));) {
        group[count] = (pid_t)strtol(entry->d_name, NULL, 10);
        count += group[count] > 0 && getpgid(group[count]) == watches[node].pid;
    }
    const bool is_read = count > 0 && tc_processes_read(&processes, group, count, NULL) == 0;
    for (size_t i = 0; is_read && i < processes.holder_count; i++)
        if (++sockets[processes.holders[i].process] > sockets[most])
            most = processes.holders[i].process;
    return sockets[most] > 0 ? processes.list[most].pid : 0;
}

/* ---- HTTP ---- */

static int dial_http(struct tc_run_nodes *nodes, uint16_t node)
{
    struct tc_endpoint endpoint;
    const bool is_separate = tc_run_lab_is_separate(nodes->lab);
    const char *rpc = is_separate ? tc_run_lab_rpc(nodes->lab, node) : nodes->scenario->cluster.nodes[node].rpc;
    if (tc_endpoint_parse(*rpc ? rpc : tc_run_node_address(nodes, node), &endpoint, NULL) < 0)
        return -1;
    return is_separate ? tc_connect_start_on(tc_run_lab_socket(nodes, node, &endpoint), &endpoint, NULL, NULL)
                       : tc_connect_start(&endpoint, NULL);
}

/* Sends the question once it is connected, and reads the first bytes of the answer when they are there. */
static bool ask_http(struct tc_run_nodes *nodes, uint16_t node)
{
    struct watch *watch = &watches[node];
    char text[TC_PATH_MAX + 64], answer[16] = "";
    if (watch->http_fd <= 0) {
        watch->http_fd = dial_http(nodes, node);
        struct pollfd ready = {.fd = watch->http_fd, .events = POLLOUT};
        snprintf(text, sizeof text, "GET %s HTTP/1.0\r\n\r\n", nodes->scenario->cluster.nodes[node].start.ready);
        /* A connection on this machine stands at once, or is refused. */
        if (watch->http_fd > 0 && poll(&ready, 1, 10) == 1 && tc_connect_finish(watch->http_fd, NULL) == 0 &&
            write(watch->http_fd, text, strlen(text)) == (ssize_t)strlen(text))
            return false;
    } else if (read(watch->http_fd, answer, sizeof answer - 1) < 0) {
        return false; /* it still thinks */
    }
    if (watch->http_fd > 0)
        close(watch->http_fd);
    watch->http_fd = 0;
    return strncmp(answer, "HTTP/1.", 7) == 0 && answer[9] == '2';
}

/* ---- all of them ---- */

/* That of its address. */
static uint16_t get_port(struct tc_run_nodes *nodes, uint16_t node)
{
    const char *colon = strrchr(tc_run_node_address(nodes, node), ':');
    return colon ? (uint16_t)strtoul(colon + 1, NULL, 10) : 0;
}

/* True if it is ready; else `text` says what is missing. */
static bool check_replica(struct tc_run_nodes *nodes, uint16_t node, char text[static 200])
{
    const struct tc_start_spec *start = &nodes->scenario->cluster.nodes[node].start;
    if (watches[node].pid == 0) {
        snprintf(text, 200, "it was not started");
        return false;
    }
    if (start->ready[0] == '/') {
        snprintf(text, 200, "it does not answer GET %.150s", start->ready);
        return ask_http(nodes, node);
    }
    if (start->ready[0]) {
        snprintf(text, 200, "it did not print \"%.150s\"", start->ready);
        return false;
    }
    if (start->healthy.count > 0 && !start->ready_port) {
        snprintf(text, 200, "its health check did not succeed");
        return false;
    }
    return check_port(nodes, node, start->ready_port ? start->ready_port : get_port(nodes, node), text);
}

static void check_udp(struct tc_run_nodes *nodes, uint16_t node)
{
    struct ports ports;
    read_ports(node, true, NULL, &ports);
    if (has_port(&ports, get_port(nodes, node)))
        tc_live_start_mark_udp(nodes->live, node);
}

int tc_run_lab_start(struct tc_run_nodes *nodes, struct tc_error *err)
{
    const struct tc_cluster_spec *spec = &nodes->scenario->cluster;
    int status = 0;
    for (uint16_t node = 0; node < spec->cluster.n; node++) /* nothing waits for a late one, which is only registered */
        if (tc_engine_is_late(nodes->session->engine, node))
            tc_nodeset_add(&ready_replicas, node);
    for (uint16_t node = 0; status == 0 && node < spec->cluster.n; node++) {
        if (watches[node].is_started ||
            !(tc_nodeset_has(&ready_replicas, node) || tc_start_is_due(&spec->nodes[node].start, &ready_replicas)))
            continue;
        watches[node].is_started = true;
        status = tc_run_lab_start_node(nodes, node, err);
    }
    return status;
}

bool tc_run_lab_find_key(const struct tc_run_nodes *nodes, uint16_t node, const char *given,
                         char inside[static TC_PATH_MAX])
{
    const char *field = strchrnul(given, '#');
    char file[TC_PATH_MAX], path[TC_PATH_MAX];
    if (!nodes->lab || !nodes->live || watches[node].pid == 0)
        return false;
    snprintf(file, sizeof file, "%.*s", (int)(field - given), given);
    tc_commands_inner_path(tc_run_lab_commands(nodes->lab), node, file, path);
    snprintf(inside, TC_PATH_MAX, "/proc/%d/root%s%s", watches[node].pid, path, field);
    return true;
}

/* A key that the machine lacks may be among the replica's own files by now. */
static int read_late_key(struct tc_run_nodes *nodes, uint16_t node, struct tc_error *err)
{
    struct tc_cluster_node inside = nodes->scenario->cluster.nodes[node];
    const char *given = nodes->scenario->cluster.nodes[node].key;
    if (!*given || !nodes->key_missing.code || tc_keyring_has_secret(nodes->session->keys, node))
        return 0;
    return tc_run_lab_find_key(nodes, node, given, inside.key) ? tc_run_node_key(nodes, &inside, err) : 0;
}

static void mark_ready(struct tc_run_nodes *nodes, uint16_t node)
{
    struct tc_error err = {0};
    tc_nodeset_add(&ready_replicas, node);
    if (read_late_key(nodes, node, &err) < 0 || tc_run_lab_start(nodes, &err) < 0)
        tc_live_abort(nodes->live, &err);
}

/* True if a replica waits for this one, or its key is still to be read. */
static bool is_awaited(const struct tc_run_nodes *nodes, uint16_t node)
{
    for (uint32_t other = 0; other < nodes->session->cluster.n; other++)
        if (tc_nodeset_has(&nodes->scenario->cluster.nodes[other].start.after, node))
            return true;
    return nodes->key_missing.code != 0;
}

/* Names the first replica that runs and is not ready. Those after it are looked at only if they are awaited. */
static bool check_all(void *self, uint16_t *node, char text[static 200])
{
    struct tc_run_nodes *nodes = self;
    char unused[200] = "";
    bool is_named = false;
    const uint16_t n = (uint16_t)nodes->session->cluster.n;
    for (uint16_t id = 0; id < n; id++) {
        if (tc_nodeset_has(&ready_replicas, id) || (is_named && !is_awaited(nodes, id)))
            continue;
        if (watches[id].is_done || check_replica(nodes, id, is_named ? unused : text)) {
            mark_ready(nodes, id);
        } else if (!is_named) {
            *node = id;
            is_named = watches[id].is_started;
            if (watches[id].is_waiting)
                snprintf(text, 200, "%s", nodes->driver->wait_line.reason);
        }
    }
    if (tc_nodeset_count(&ready_replicas) < nodes->session->cluster.n)
        return false;
    for (uint32_t other = 0; other < nodes->session->cluster.n; other++)
        check_udp(nodes, (uint16_t)other);
    return true;
}

struct tc_live_starting tc_run_lab_starting(struct tc_run_nodes *nodes)
{
    memset(watches, 0, sizeof watches);
    ready_replicas = (struct tc_nodeset){0};
    udp_since_ns = 0;
    if (!tc_run_has_commands(nodes))
        return (struct tc_live_starting){0};
    return (struct tc_live_starting){nodes,
                                     record_process,
                                     check_line,
                                     check_all,
                                     tc_run_setup_start_load,
                                     tc_run_setup_handle_exit,
                                     tc_run_lab_timeout_ns(nodes)};
}
