/* Connections between replicas that do not pass through turncoat, for every protocol. About once a second a thread
 * looks into the kernel's tables: a connection is one of these if its dialling end belongs to the process of one
 * replica and its other end to that of another one, on the port for peers. Turncoat's own connections, clients and
 * other clusters cannot be mistaken for one, and replicas on other machines are not seen.
 *
 * With interception there are none, because the relays redirect all that arrives. */
#include "checks.h"
#include "proxy/nodes/running/running.h"
#include "proxy/nodes/sockets/survey.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define PERIOD_MS   1000
#define FOUND_MAX   8 /* connections reported in one run */
#define CONFIRM_ONE 2 /* looks in a row that show one connection */
#define CONFIRM_ANY 5 /* looks in a row that show connections of one pair: some protocols open one for each message */

struct connection {
    uint16_t from, to;                /* replicas */
    struct tc_socket_end here, there; /* the ends of `from` and of `to` */
};

/* What the looks showed of one pair. */
struct pair {
    uint16_t port; /* of the dialling end, as last seen */
    uint8_t same;  /* looks in a row with this port */
    uint8_t any;   /* looks in a row with a connection */
    bool reported, seen;
};

struct tc_run_direct {
    pthread_t thread;
    bool started;
    int stop_fd;
    atomic_bool counts; /* the run's phases have begun: until then the nodes may be configured and restarted */

    /* of the thread */
    uint32_t n;
    pid_t pids[TC_REPLICAS_MAX]; /* 0: none */
    uint16_t ports[TC_REPLICAS_MAX];
    struct tc_survey survey;
    struct pair *pairs; /* [from * n + to] */

    pthread_mutex_t lock; /* of what follows */
    struct connection found[FOUND_MAX];
    uint32_t found_count, taken;
    pid_t latest[TC_REPLICAS_MAX]; /* for the next look */
};

/* ---- the thread ---- */

/* The replica to which a socket belongs; TC_NODE_NONE: none, or several that share a process. */
static uint16_t find_replica(const struct tc_run_direct *direct, uint32_t inode)
{
    uint16_t found = TC_NODE_NONE;
    const struct tc_process *owner = tc_survey_owner(&direct->survey, inode);
    for (uint16_t node = 0; owner && node < direct->n; node++) {
        if (direct->pids[node] != owner->pid)
            continue;
        if (found != TC_NODE_NONE)
            return TC_NODE_NONE;
        found = node;
    }
    return found;
}

static void add_found(struct tc_run_direct *direct, const struct connection *connection)
{
    pthread_mutex_lock(&direct->lock);
    if (direct->found_count < FOUND_MAX)
        direct->found[direct->found_count++] = *connection;
    pthread_mutex_unlock(&direct->lock);
}

static void check_connection(struct tc_run_direct *direct, size_t space, const struct tc_socket *socket)
{
    const struct tc_socket *end = tc_survey_other_end(&direct->survey, socket, &space);
    const uint16_t from = end ? find_replica(direct, socket->inode) : TC_NODE_NONE;
    const uint16_t to = from != TC_NODE_NONE ? find_replica(direct, end->inode) : TC_NODE_NONE;
    if (to == TC_NODE_NONE || from == to || end->local.port != direct->ports[to])
        return;
    struct pair *pair = &direct->pairs[(size_t)from * direct->n + to];
    if (pair->seen) /* in this look, with another connection */
        return;
    pair->seen = true;
    pair->same = pair->port == socket->local.port && pair->same < UINT8_MAX ? pair->same + 1 : 1;
    pair->any += pair->any < UINT8_MAX;
    pair->port = socket->local.port;
    const bool is_confirmed = pair->same >= CONFIRM_ONE || pair->any >= CONFIRM_ANY;
    if (pair->reported || !is_confirmed || !atomic_load(&direct->counts))
        return;
    pair->reported = true;
    add_found(direct, &(struct connection){from, to, socket->local, end->local});
}

static void check_connections(struct tc_run_direct *direct)
{
    const struct tc_survey *survey = &direct->survey;
    const size_t pairs = (size_t)direct->n * direct->n;
    for (size_t i = 0; i < pairs; i++)
        direct->pairs[i].seen = false;
    for (size_t space = 0; space < survey->space_count; space++)
        for (size_t i = 0; i < survey->spaces[space].sockets.connection_count; i++)
            check_connection(direct, space, &survey->spaces[space].sockets.connections[i]);
    for (size_t i = 0; i < pairs; i++)
        if (!direct->pairs[i].seen)
            direct->pairs[i].same = direct->pairs[i].any = 0;
}

static void look(struct tc_run_direct *direct)
{
    pthread_mutex_lock(&direct->lock);
    memcpy(direct->pids, direct->latest, sizeof direct->pids);
    pthread_mutex_unlock(&direct->lock);
    if (tc_survey_update(&direct->survey, direct->pids, direct->n, NULL) == 0)
        check_connections(direct);
}

static void *run_thread(void *self)
{
    struct tc_run_direct *direct = self;
    struct pollfd stop = {.fd = direct->stop_fd, .events = POLLIN};
    look(direct);
    for (int status; (status = poll(&stop, 1, PERIOD_MS)) == 0 || (status < 0 && errno == EINTR);)
        look(direct);
    return NULL;
}

/* ---- the run ---- */

/* The signals that end a run are for its own thread. */
static int start_thread(struct tc_run_direct *direct)
{
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    const int result = pthread_create(&direct->thread, NULL, run_thread, direct);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    direct->started = result == 0;
    return result;
}

int tc_run_direct_open(struct tc_run_checks *checks, struct tc_error *err)
{
    const uint32_t n = checks->session->cluster.n;
    if (!checks->nodes->is_running || checks->nodes->intercept)
        return 0;
    struct tc_run_direct *direct = calloc(1, sizeof *direct);
    if (!direct)
        return tc_error_set(err, TC_EMEMORY, "no memory for the connections of the cluster");
    checks->direct = direct;
    pthread_mutex_init(&direct->lock, NULL);
    direct->n = n;
    direct->stop_fd = eventfd(0, EFD_CLOEXEC);
    direct->pairs = calloc((size_t)n * n, sizeof *direct->pairs);
    for (uint16_t node = 0; node < n; node++) {
        const char *colon = strrchr(tc_run_node_address(checks->nodes, node), ':');
        direct->ports[node] = colon ? (uint16_t)strtoul(colon + 1, NULL, 10) : 0;
        direct->latest[node] = tc_running_pid(node);
    }
    if (!direct->pairs || direct->stop_fd < 0)
        return tc_error_set(err, TC_EMEMORY, "no memory for the connections of %u replicas", n);
    return start_thread(direct) ? tc_error_set(err, TC_EMEMORY, "no thread to watch the cluster's connections") : 0;
}

static bool take_connection(struct tc_run_direct *direct, struct connection *connection)
{
    pthread_mutex_lock(&direct->lock);
    const bool is_new = direct->taken < direct->found_count;
    if (is_new)
        *connection = direct->found[direct->taken++];
    pthread_mutex_unlock(&direct->lock);
    return is_new;
}

void tc_run_direct_report(struct tc_run_checks *checks)
{
    struct tc_run_direct *direct = checks->direct;
    char text[256], here[TC_SOCKET_END_TEXT_MAX], there[TC_SOCKET_END_TEXT_MAX];
    struct connection c;
    if (!direct)
        return;
    atomic_store(&direct->counts, checks->phase != TC_RUN_ENDED);
    pthread_mutex_lock(&direct->lock);
    for (uint16_t node = 0; node < direct->n; node++)
        direct->latest[node] = tc_running_pid(node);
    pthread_mutex_unlock(&direct->lock);
    while (take_connection(direct, &c)) {
        const struct tc_observation o = {.kind = TC_OBS_BYPASS, .node = c.from, .peer = c.to, .text = text};
        snprintf(text, sizeof text,
                 "replica %u has a connection that bypasses turncoat: from %s to replica %u at %s. Use --intercept to "
                 "route it through turncoat",
                 c.from, tc_socket_end_text(&c.here, here), c.to, tc_socket_end_text(&c.there, there));
        tc_live_tell_fact(checks->nodes->live, &o);
    }
}

void tc_run_direct_close(struct tc_run_checks *checks)
{
    struct tc_run_direct *direct = checks->direct;
    if (!direct)
        return;
    if (direct->started) {
        eventfd_write(direct->stop_fd, 1);
        pthread_join(direct->thread, NULL);
    }
    tc_files_close(direct->stop_fd);
    pthread_mutex_destroy(&direct->lock);
    tc_survey_free(&direct->survey);
    free(direct->pairs);
    free(direct);
    checks->direct = NULL;
}
