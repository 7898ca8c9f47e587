/* libcurl requests sockets and a timeout, and is called when one of them is ready. One timerfd serves libcurl's timeout
 * and that of the caller. */
#include "transfers.h"

#include "proxy/base/shell.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/timerfd.h>
#include <unistd.h>

#define MILLISECOND_NS     UINT64_C(1000000)
#define CONNECT_TIMEOUT_MS 1000L

/* A socket of libcurl. Freed after libcurl has released it. */
struct watched {
    struct tc_loop_watch watch;
    struct tc_transfers *transfers;
    struct watched *next;
    curl_socket_t fd;
    bool is_dead;
};

struct tc_transfers {
    struct tc_loop *loop;
    void (*turn)(void *self);
    void *self;
    CURLM *multi;
    struct tc_loop_watch timer_watch;
    int timer_fd;
    uint64_t curl_ns; /* libcurl's timeout; TC_NEVER_NS: none */
    struct watched *sockets;
};

void tc_transfers_wake_at(struct tc_transfers *t, uint64_t at_ns)
{
    if (t->curl_ns < at_ns)
        at_ns = t->curl_ns;
    struct itimerspec when = {0};
    if (at_ns != TC_NEVER_NS) {
        at_ns = at_ns ? at_ns : 1; /* 0 would disarm the timer */
        when.it_value.tv_sec = (time_t)(at_ns / 1000000000u);
        when.it_value.tv_nsec = (long)(at_ns % 1000000000u);
    }
    timerfd_settime(t->timer_fd, TFD_TIMER_ABSTIME, &when, NULL);
}

/* Called from inside libcurl, which must not be called back here: a timeout of 0 waits for the timer, too. */
static int set_curl_timer(CURLM *multi, long timeout_ms, void *self)
{
    struct tc_transfers *t = self;
    t->curl_ns = timeout_ms < 0 ? TC_NEVER_NS : tc_loop_clock_ns() + (uint64_t)timeout_ms * MILLISECOND_NS;
    return 0;
}

static void free_dead_sockets(struct tc_transfers *t)
{
    for (struct watched **at = &t->sockets; *at;) {
        struct watched *socket = *at;
        if (!socket->is_dead) {
            at = &socket->next;
            continue;
        }
        *at = socket->next;
        free(socket);
    }
}

static void run_socket(struct tc_transfers *t, curl_socket_t fd, int what)
{
    int running;
    curl_multi_socket_action(t->multi, fd, what, &running);
    free_dead_sockets(t);
    t->turn(t->self);
}

static void handle_socket(void *self, uint32_t events)
{
    struct watched *socket = self;
    const int what = (events & (EPOLLIN | EPOLLHUP) ? CURL_CSELECT_IN : 0) |
                     (events & EPOLLOUT ? CURL_CSELECT_OUT : 0) | (events & EPOLLERR ? CURL_CSELECT_ERR : 0);
    run_socket(socket->transfers, socket->fd, what);
}

static void handle_timer(void *self, uint32_t events)
{
    struct tc_transfers *t = self;
    uint64_t ignored;
    if (read(t->timer_fd, &ignored, sizeof ignored) < 0)
        return;
    if (t->curl_ns <= tc_loop_clock_ns()) {
        t->curl_ns = TC_NEVER_NS;
        run_socket(t, CURL_SOCKET_TIMEOUT, 0);
    } else {
        t->turn(t->self);
    }
}

static struct watched *add_socket(struct tc_transfers *t, curl_socket_t fd)
{
    struct watched *socket = calloc(1, sizeof *socket);
    if (!socket)
        return NULL;
    socket->transfers = t;
    socket->fd = fd;
    socket->next = t->sockets;
    t->sockets = socket;
    curl_multi_assign(t->multi, fd, socket);
    return socket;
}

/* Starts, changes or stops watching a socket for libcurl. If it cannot be watched, its transfer times out. */
static int update_socket(CURL *easy, curl_socket_t fd, int what, void *self, void *of_socket)
{
    struct tc_transfers *t = self;
    struct watched *socket = of_socket;
    if (what == CURL_POLL_REMOVE) {
        if (socket) {
            tc_loop_remove(t->loop, &socket->watch);
            socket->is_dead = true; /* not freed here, because its own callback may be running */
            curl_multi_assign(t->multi, fd, NULL);
        }
        return 0;
    }
    const uint32_t events = (what & CURL_POLL_IN ? EPOLLIN : 0) | (what & CURL_POLL_OUT ? EPOLLOUT : 0);
    if (!socket && !(socket = add_socket(t, fd)))
        return 0;
    if (tc_loop_watching(&socket->watch))
        tc_loop_mod(t->loop, &socket->watch, events);
    else
        tc_loop_add(t->loop, &socket->watch, fd, events, handle_socket, socket);
    return 0;
}

int tc_transfers_open(struct tc_loop *loop, void (*turn)(void *self), void *self, struct tc_transfers **out,
                      CURLM **multi, struct tc_error *err)
{
    struct tc_transfers *t = *out = calloc(1, sizeof *t);
    if (t)
        *t = (struct tc_transfers){.loop = loop, .turn = turn, .self = self, .timer_fd = -1, .curl_ns = TC_NEVER_NS};
    if (!t || curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK || !(*multi = t->multi = curl_multi_init()))
        return tc_error_set(err, TC_EMEMORY, "no memory to ask nodes");
    t->timer_fd = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC);
    if (t->timer_fd < 0 || tc_loop_add(loop, &t->timer_watch, t->timer_fd, EPOLLIN, handle_timer, t))
        return tc_error_set(err, TC_EIO, "no timer to ask nodes");
    bool set = curl_multi_setopt(t->multi, CURLMOPT_SOCKETFUNCTION, update_socket) == CURLM_OK;
    set &= curl_multi_setopt(t->multi, CURLMOPT_SOCKETDATA, t) == CURLM_OK;
    set &= curl_multi_setopt(t->multi, CURLMOPT_TIMERFUNCTION, set_curl_timer) == CURLM_OK;
    set &= curl_multi_setopt(t->multi, CURLMOPT_TIMERDATA, t) == CURLM_OK;
    return set ? 0 : tc_error_set(err, TC_EIO, "libcurl lacks an option that is needed to ask nodes");
}

void *tc_transfers_take_ended(struct tc_transfers *t, CURLcode *code)
{
    int left;
    char *self = NULL;
    const CURLMsg *message = curl_multi_info_read(t->multi, &left);
    if (!message)
        return NULL;
    if (code)
        *code = message->data.result;
    curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &self);
    curl_multi_remove_handle(t->multi, message->easy_handle); /* this frees the message */
    return self;
}

void tc_transfers_free(struct tc_transfers *t)
{
    if (!t)
        return;
    if (t->multi) {
        curl_multi_cleanup(t->multi);
        curl_global_cleanup();
    }
    while (t->sockets) { /* connections that libcurl kept open for reuse */
        struct watched *socket = t->sockets;
        t->sockets = socket->next;
        tc_loop_remove(t->loop, &socket->watch);
        free(socket);
    }
    tc_loop_remove(t->loop, &t->timer_watch);
    if (t->timer_fd >= 0)
        close(t->timer_fd);
    free(t);
}

/* ---- targets ---- */

/* Accepts "host:port", a URL, or tcp://host:port as in CometBFT's configuration. */
static int set_base(struct tc_target *target, const char *address, struct tc_error *err)
{
    const bool is_tcp = strncmp(address, "tcp://", 6) == 0;
    const char *rest = is_tcp ? address + 6 : address;
    const bool is_url = strncmp(rest, "http://", 7) == 0 || strncmp(rest, "https://", 8) == 0;
    size_t len = strlen(rest);
    while (len > 0 && rest[len - 1] == '/')
        len--;
    if (len == 0 || len > sizeof target->base - 16)
        return tc_error_set(err, TC_EUSAGE, "rpc of replica %u: expected host:port or a URL of at most %zu bytes",
                            target->number, sizeof target->base - 16);
    snprintf(target->base, sizeof target->base, "%s%.*s", is_url ? "" : "http://", (int)len, rest);
    tc_shell_origin(target->base, target->shown, sizeof target->shown);
    return 0;
}

/* libcurl's callback: makes the socket for a connection. */
static curl_socket_t open_socket(void *self, curlsocktype purpose, struct curl_sockaddr *to)
{
    const struct tc_target *target = self;
    const struct tc_follow_config *config = target->config;
    struct tc_endpoint endpoint = {.length = to->addrlen};
    if (to->addrlen > sizeof endpoint.address)
        return CURL_SOCKET_BAD;
    memcpy(&endpoint.address, &to->addr, to->addrlen);
    const int fd = config->socket(config->address_self, target->number, &endpoint);
    return fd < 0 ? CURL_SOCKET_BAD : fd;
}

static int check_connected(void *self, curl_socket_t fd, curlsocktype purpose)
{
    const struct tc_target *target = self;
    struct tc_endpoint peer;
    return target->config->may_connect && tc_socket_peer(fd, &peer) == 0 ? CURL_SOCKOPT_ALREADY_CONNECTED
                                                                         : CURL_SOCKOPT_OK;
}

int tc_target_open(struct tc_target *target, const struct tc_follow_config *config, uint16_t number,
                   const char *address, struct tc_error *err)
{
    /* In a laboratory several nodes may have one address: libcurl would take a connection to another node. */
    *target = (struct tc_target){
        .config = config, .number = number, .connections = config->socket ? curl_share_init() : NULL};
    if (config->socket && curl_share_setopt(target->connections, CURLSHOPT_SHARE, CURL_LOCK_DATA_CONNECT) != CURLSHE_OK)
        return tc_error_set(err, TC_EIO, "libcurl lacks an option that is needed to ask nodes");
    return set_base(target, address, err);
}

CURL *tc_target_make_handle(struct tc_target *target, curl_write_callback append, void *self, long timeout_ms)
{
    const struct tc_follow_config *config = target->config;
    CURL *easy = curl_easy_init();
    if (!easy)
        return NULL;
    bool set = curl_easy_setopt(easy, CURLOPT_PRIVATE, self) == CURLE_OK;
    set &= curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, append) == CURLE_OK;
    set &= curl_easy_setopt(easy, CURLOPT_WRITEDATA, self) == CURLE_OK;
    set &= curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L) == CURLE_OK;
    if (config->socket) {
        set &= curl_easy_setopt(easy, CURLOPT_OPENSOCKETFUNCTION, open_socket) == CURLE_OK;
        set &= curl_easy_setopt(easy, CURLOPT_OPENSOCKETDATA, target) == CURLE_OK;
        set &= curl_easy_setopt(easy, CURLOPT_SOCKOPTFUNCTION, check_connected) == CURLE_OK;
        set &= curl_easy_setopt(easy, CURLOPT_SOCKOPTDATA, target) == CURLE_OK;
        set &= curl_easy_setopt(easy, CURLOPT_SHARE, target->connections) == CURLE_OK;
    }
    if (config->ca && *config->ca)
        set &= curl_easy_setopt(easy, CURLOPT_CAINFO, config->ca) == CURLE_OK;
    set &= curl_easy_setopt(easy, CURLOPT_PROXY, "") == CURLE_OK; /* ignore http_proxy and the like */
    set &= curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https") == CURLE_OK;
    set &= curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, timeout_ms) == CURLE_OK;
    set &= curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT_MS, CONNECT_TIMEOUT_MS) == CURLE_OK;
    if (!set)
        curl_easy_cleanup(easy);
    return set ? easy : NULL;
}

void tc_target_close(struct tc_target *target)
{
    curl_share_cleanup(target->connections);
    target->connections = NULL;
}
