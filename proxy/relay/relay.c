#include "relay.h"

#include "internal.h"
#include "proxy/nodes/sockets/facts.h"

#include <errno.h>
#include <ifaddrs.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define TICK_NS   UINT64_C(250000000)
#define SEARCH_NS UINT64_C(25000000)     /* the same while the replica has no process */
#define IDLE_NS   UINT64_C(600000000000) /* the lease of a relay that has changed nothing */

static uint8_t answer[TC_MUX_PAYLOAD_MAX];

/* ---- questions ---- */

static void add_addresses(struct tc_relay_network *network, const struct ifaddrs *all, int family)
{
    for (; all && network->address_count < TC_RELAY_ADDRESSES_MAX; all = all->ifa_next) {
        struct tc_endpoint address = {0};
        if (!all->ifa_addr || all->ifa_addr->sa_family != family)
            continue;
        memcpy(&address.address, all->ifa_addr,
               family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6));
        const struct tc_socket_end end = tc_relay_end_of(&address);
        const bool is_link_local = end.ip[0] == 0xfe && (end.ip[1] & 0xc0) == 0x80;
        if (!is_link_local && !tc_socket_end_is_loopback(&end))
            memcpy(network->addresses[network->address_count++], end.ip, sizeof end.ip);
    }
}

static void send_hello(struct tc_relay *relay)
{
    struct tc_relay_network network = {0};
    struct ifaddrs *all = NULL;
    struct stat space = {0};
    char boot[37] = "";
    FILE *file = fopen("/proc/sys/kernel/random/boot_id", "re");
    if (file && !fgets(boot, sizeof boot, file))
        boot[0] = '\0';
    if (file)
        (void)fclose(file);
    (void)stat("/proc/self/ns/net", &space);
    (void)snprintf(network.name, sizeof network.name, "%s/%llu", boot, (unsigned long long)space.st_ino);
    if (getifaddrs(&all) == 0) {
        add_addresses(&network, all, AF_INET);
        add_addresses(&network, all, AF_INET6);
        freeifaddrs(all);
    }
    tc_mux_send(&relay->mux, TC_MUX_HELLO, 0, 0, TC_MUX_BYTES(network));
}

/* Adds the sockets to the answer, which has `len` bytes, as far as they fit. Returns its new length. */
static size_t list_sockets(const struct tc_survey *survey, const struct tc_socket *sockets, size_t count, size_t len)
{
    for (size_t i = 0; i < count && len + sizeof(struct tc_relay_socket) <= sizeof answer; i++) {
        const struct tc_process *owner = tc_survey_owner(survey, sockets[i].inode);
        const struct tc_relay_socket entry = {owner ? (uint32_t)owner->pid : 0, {sockets[i].local, sockets[i].peer}};
        memcpy(answer + len, &entry, sizeof entry);
        len += sizeof entry;
    }
    return len;
}

static void answer_survey(struct tc_relay *relay, uint32_t id)
{
    size_t len = 0;
    const bool is_read = tc_relay_survey(relay, true);
    if (is_read) {
        const struct tc_sockets *table = &relay->survey.spaces[0].sockets;
        len = list_sockets(&relay->survey, table->listeners, table->listener_count, 0);
        len = list_sockets(&relay->survey, table->connections, table->connection_count, len);
    }
    tc_mux_send(&relay->mux, TC_MUX_ANSWER, id, is_read ? 0 : EIO, (struct tc_slice){answer, len});
}

static void answer_reading(struct tc_relay *relay, const struct tc_mux_frame *frame)
{
    struct tc_relay_reading reading;
    memcpy(&reading, frame->payload.data, sizeof reading);
    const struct tc_process_question question = {(enum tc_process_fact)frame->value,
                                                 (const char *)frame->payload.data + sizeof reading, reading.offset};
    const bool is_valid = frame->payload.data[frame->payload.len - 1] == '\0' && reading.size <= sizeof answer;
    const ssize_t got =
        is_valid ? tc_process_fact((pid_t)reading.pid, &question, (char *)answer, reading.size) : -EINVAL;
    const size_t len = got < 0 ? 0 : (size_t)got;
    tc_mux_send(&relay->mux, TC_MUX_ANSWER, frame->id, got < 0 ? (int)-got : 0, (struct tc_slice){answer, len});
}

/* ---- orders ---- */

static void begin_search(struct tc_relay *relay, const struct tc_mux_frame *frame)
{
    int reason = EINVAL;
    if (!relay->replica.program[0]) {
        memcpy(&relay->replica.search, frame->payload.data, sizeof relay->replica.search);
        reason = tc_relay_find_process(relay);
    }
    tc_mux_tell(&relay->mux, TC_MUX_FOUND, (uint32_t)relay->replica.pid, reason);
}

static void cut_connection(struct tc_relay *relay, const struct tc_mux_frame *frame)
{
    struct tc_relay_ends ends;
    memcpy(&ends, frame->payload.data, sizeof ends);
    const int reason = tc_relay_cut(relay, &ends);
    if (reason)
        tc_mux_tell(&relay->mux, TC_MUX_UNCUT, 0, reason);
}

static void release_connections(struct tc_relay *relay, const struct tc_mux_frame *frame)
{
    struct tc_socket_end peer;
    const bool has_peer = frame->payload.len == sizeof peer;
    if (has_peer)
        memcpy(&peer, frame->payload.data, sizeof peer);
    tc_relay_stop_rules(relay, has_peer ? &peer : NULL);
}

static void handle_order(void *self, const struct tc_mux_frame *frame)
{
    struct tc_relay *relay = self;
    struct tc_mux *mux = &relay->mux;
    switch (frame->kind) {
    case TC_MUX_PING:
        tc_mux_tell(mux, TC_MUX_PING, 0, 0);
        break;
    case TC_MUX_DATAGRAM:
        tc_relay_send_datagram(relay, frame->payload);
        break;
    case TC_MUX_SURVEY:
        answer_survey(relay, frame->id);
        break;
    case TC_MUX_READ:
        answer_reading(relay, frame);
        break;
    case TC_MUX_FIND:
        begin_search(relay, frame);
        break;
    case TC_MUX_ACT:
        tc_mux_tell(mux, TC_MUX_ACTED, (uint32_t)frame->value,
                    tc_relay_act(relay, (enum tc_verb)frame->value, frame->payload));
        break;
    case TC_MUX_FOLLOW_FILE:
    case TC_MUX_FOLLOW_COMMAND:
        tc_relay_follow(relay, frame);
        break;
    case TC_MUX_DIVERT:
        tc_mux_tell(mux, TC_MUX_DIVERTED, 0, tc_relay_divert(relay, frame->payload));
        break;
    case TC_MUX_SCAN:
        tc_relay_scan(relay);
        break;
    case TC_MUX_CUT:
        cut_connection(relay, frame);
        break;
    case TC_MUX_RELEASE:
        release_connections(relay, frame);
        break;
    case TC_MUX_RESTORE:
        tc_relay_restore(relay);
        tc_mux_tell(mux, TC_MUX_RESTORED, 0, 0);
        break;
    case TC_MUX_DIAL:
        tc_relay_dial(relay, frame);
        break;
    case TC_MUX_ASK_OWNER:
        tc_mux_tell(mux, TC_MUX_OWNER, frame->id, (int32_t)tc_relay_find_owner(relay, (uint16_t)frame->value));
        break;
    default: /* the multiplexer passes no other kind from turncoat */
        break;
    }
}

/* ---- serving ---- */

static void stop_serving(void *self, int number)
{
    struct tc_relay *relay = self;
    relay->mux.reason = EINTR;
}

static bool has_lease(const struct tc_relay *relay)
{
    const bool has_changed = relay->rules.fd >= 0 || relay->replica.holder;
    return tc_loop_now_ns(relay->loop) - relay->mux.heard_ns < (has_changed ? TC_RELAY_LEASE_NS : IDLE_NS);
}

static int run_loop(struct tc_relay *relay)
{
    const struct tc_relay_replica *replica = &relay->replica;
    uint64_t search_ns = 0;
    send_hello(relay);
    while (!relay->mux.reason && has_lease(relay)) {
        const bool is_searching = !replica->pid && replica->search.address.port;
        if (is_searching && tc_loop_now_ns(relay->loop) >= search_ns) {
            if (tc_relay_find_process(relay) == 0)
                tc_mux_tell(&relay->mux, TC_MUX_FOUND, (uint32_t)replica->pid, 0);
            search_ns = tc_loop_refresh_ns(relay->loop) + SEARCH_NS;
        }
        if (tc_loop_turn(relay->loop, is_searching ? SEARCH_NS : TICK_NS))
            return EIO;
    }
    if (!relay->mux.reason)
        return ETIMEDOUT;
    return relay->mux.reason == EPIPE ? 0 : relay->mux.reason;
}

int tc_relay_serve(int in_fd, int out_fd, bool can_lend)
{
    static const int signals[] = {SIGTERM, SIGINT, SIGHUP};
    struct tc_relay *relay = calloc(1, sizeof *relay);
    struct tc_loop *loop = relay ? tc_loop_new(NULL) : NULL;
    if (!loop) {
        free(relay);
        return ENOMEM;
    }
    relay->loop = loop;
    relay->survey.is_confined = true;
    relay->rules.fd = -1;
    for (size_t i = 0; i < TC_RELAY_DOORS; i++)
        relay->doors[i].fd = -1;
    (void)tc_descriptors_raise(2 * TC_MUX_STREAMS_MAX);
    (void)tc_loop_signals(loop, signals, sizeof signals / sizeof *signals, stop_serving, relay);
    const struct tc_mux_config config = {loop, in_fd, out_fd, TC_FROM_RELAY, can_lend, handle_order, relay};
    int reason = tc_mux_open(&relay->mux, &config);
    if (reason == 0)
        reason = run_loop(relay);
    tc_relay_resume(&relay->replica);
    tc_relay_restore(relay);
    if (relay->replica.pid)
        close(relay->replica.pid_fd);
    tc_mux_close(&relay->mux);
    tc_survey_free(&relay->survey);
    tc_loop_free(loop);
    free(relay);
    return reason;
}
