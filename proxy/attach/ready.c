/* Whether the replicas that were started by commands are ready: each listens on a port, answers over HTTP, or has
 * printed a text. */
#define _GNU_SOURCE
#include "lab.h"
#include "proxy/sockets/processes.h"

#include <dirent.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define READY_TIMEOUT_NS UINT64_C(30000000000)
#define LISTENING        10 /* the state in /proc/PID/net/tcp, 0A there */
#define GROUP_MAX        64 /* processes of one command that are looked at */

/* There is one run at a time. */
static struct watch {
    int pid;      /* 0: not started yet */
    bool is_done; /* it was ready */
    int http_fd;  /* a question under way; 0: none */
} watches[TC_REPLICAS_MAX];

static void record_process(void *self, uint16_t node, int pid)
{
    if (node < TC_REPLICAS_MAX)
        watches[node].pid = pid;
}

static void check_line(void *self, uint16_t node, struct tc_slice line)
{
    const struct tc_run_nodes *nodes = self;
    if (node >= nodes->session->cluster.n || watches[node].is_done)
        return;
    const char *text = nodes->scenario->cluster.nodes[node].start.ready;
    watches[node].is_done = text[0] && text[0] != '/' && memmem(line.data, line.len, text, strlen(text)) != NULL;
}

/* ---- a port ---- */

/* Reads the kernel's table of the process's network: no connection disturbs the replica. */
static void add_ports(int pid, const char *table, struct tc_run_ports *ports)
{
    char path[64], line[256];
    snprintf(path, sizeof path, "/proc/%d/net/%s", pid, table);
    FILE *file = fopen(path, "re");
    while (file && fgets(line, sizeof line, file)) {
        unsigned local, state;
        if (sscanf(line, " %*d: %*[0-9A-F]:%x %*[0-9A-F]:%*x %x", &local, &state) == 2 && state == LISTENING)
            ports->bits[(uint16_t)local / 8] |= (uint8_t)(1u << local % 8);
    }
    if (file)
        fclose(file);
}

void tc_run_lab_ports(uint16_t node, struct tc_run_ports *ports)
{
    *ports = (struct tc_run_ports){0};
    add_ports(watches[node].pid, "tcp", ports);
    add_ports(watches[node].pid, "tcp6", ports);
}

/* ---- the process ---- */

pid_t tc_run_lab_process(const struct tc_run_nodes *nodes, uint16_t node)
{
    pid_t group[GROUP_MAX];
    size_t count = 0, sockets[GROUP_MAX] = {0}, most = 0;
    struct tc_processes processes = {0};
    DIR *all = nodes->lab && nodes->live && watches[node].pid ? opendir("/proc") : NULL;
    for (const struct dirent *entry; all && count < GROUP_MAX && (entry = readdir(all));) {
        group[count] = (pid_t)strtol(entry->d_name, NULL, 10);
        count += group[count] > 0 && getpgid(group[count]) == watches[node].pid;
    }
    if (all)
        closedir(all);
    const bool is_read = count > 0 && tc_processes_read(&processes, group, count, NULL) == 0;
    for (size_t i = 0; is_read && i < processes.holder_count; i++)
        if (++sockets[processes.holders[i].process] > sockets[most])
            most = processes.holders[i].process;
    const pid_t pid = sockets[most] > 0 ? processes.list[most].pid : 0;
    tc_processes_free(&processes);
    return pid;
}

/* ---- HTTP ---- */

static int dial_http(struct tc_run_nodes *nodes, uint16_t node)
{
    struct tc_endpoint endpoint;
    const bool is_separate = tc_run_lab_is_made(nodes->lab);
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

/* True if it is ready; else `text` says what is missing. */
static bool check_replica(struct tc_run_nodes *nodes, uint16_t node, char text[static 200])
{
    const struct tc_start_spec *start = &nodes->scenario->cluster.nodes[node].start;
    const char *colon = strrchr(tc_run_node_address(nodes, node), ':');
    unsigned port = start->ready_port;
    if (port == 0 && colon)
        sscanf(colon + 1, "%u", &port);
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
    struct tc_run_ports ports;
    tc_run_lab_ports(node, &ports);
    int len = snprintf(text, 200, "it does not listen on port %u", port);
    const char *before = " but on";
    /* In this machine's network others listen, too. */
    for (unsigned other = 0; tc_run_lab_is_made(nodes->lab) && other <= UINT16_MAX && len < 90; other++) {
        if (!tc_run_ports_has(&ports, (uint16_t)other))
            continue;
        len += snprintf(text + len, (size_t)(200 - len), "%s %u", before, other);
        before = ",";
    }
    return tc_run_ports_has(&ports, (uint16_t)port);
}

static bool check_all(void *self, uint16_t *node, char text[static 200])
{
    struct tc_run_nodes *nodes = self;
    for (*node = 0; *node < nodes->session->cluster.n; ++*node) {
        struct watch *watch = &watches[*node];
        watch->is_done = watch->is_done || check_replica(nodes, *node, text);
        if (!watch->is_done)
            return false;
    }
    return true;
}

struct tc_live_starting tc_run_lab_starting(struct tc_run_nodes *nodes)
{
    memset(watches, 0, sizeof watches);
    if (!tc_run_has_commands(nodes))
        return (struct tc_live_starting){0};
    return (struct tc_live_starting){nodes,     record_process,           check_line,
                                     check_all, tc_run_lab_start_clients, READY_TIMEOUT_NS};
}
