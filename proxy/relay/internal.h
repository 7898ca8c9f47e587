/* What the files of the relay share. README.md describes the design. Functions that return an int return 0 or an
 * errno. */
#ifndef TC_RELAY_INTERNAL_H
#define TC_RELAY_INTERNAL_H

#include "proxy/base/net/listen.h"
#include "proxy/nodes/sockets/survey.h"
#include "proxy/relay/mux/ending.h"
#include "proxy/relay/mux/mux.h"

#include <limits.h>

/* The firewall mark of the relay's own packets. Its last byte names the source address that they are to get. */
#define TC_RELAY_MARK        0x74630000u
#define TC_RELAY_SOURCES_MAX 255

struct tc_relay;

/* A socket on the loopback, to which the table leads. */
struct tc_relay_door {
    struct tc_relay *relay;
    struct tc_loop_watch watch;
    int fd; /* -1: none */
    struct tc_socket_end address;
    bool is_udp;
    bool is_bridged; /* it listens on all addresses, and a rule leads there what arrives on a bridge */
};

/* TCP and UDP, each for IPv4 and IPv6. */
#define TC_RELAY_DOORS 4

struct tc_relay_rules {
    int fd; /* the netlink socket that owns the table; -1: there is no table */
    char table[80];
    uint8_t sources[TC_RELAY_SOURCES_MAX][16];
    size_t source_count;
    bool is_stopped; /* new connections that arrive are not redirected */
};

#define TC_RELAY_OLD_MAX 4096

/* What tells the connections that are older than the table from those that have bypassed it. */
struct tc_relay_direct {
    uint64_t diverted_ns;
    uint32_t cookies[TC_RELAY_OLD_MAX][2]; /* of the older ones; if it is full, all count as older */
    size_t cookie_count;
    uint8_t far_ports[(UINT16_MAX + 1) / 8]; /* a bit for each port from which the relay has dialled */
};

#define TC_RELAY_UNIT_SIZE 256

struct tc_relay_service {
    enum tc_unit_state state; /* the rest is valid unless this is TC_UNIT_NONE */
    pid_t pid;
    bool has_watchdog;
    char unit[TC_RELAY_UNIT_SIZE];
    char invocation[64]; /* differs after each start of the unit */
    long restarts;       /* that systemd had made by itself until then */
};

struct tc_relay_replica {
    struct tc_relay_search search; /* its port is 0 until turncoat has sent it */
    struct tc_socket_end listener;
    pid_t pid;  /* 0: it has no process now */
    int pid_fd; /* valid with `pid` */
    struct tc_loop_watch watch;
    /* Of its last process: */
    char program[PATH_MAX], directory[PATH_MAX];
    struct tc_process_user user;
    struct tc_relay_service service;
    pid_t holder;  /* the child that keeps it paused; 0: none */
    int holder_fd; /* valid with `holder`, which ends when this is closed */
};

struct tc_relay {
    struct tc_loop *loop;
    struct tc_mux mux;
    struct tc_survey survey;
    struct tc_relay_replica replica;
    struct tc_relay_rules rules;
    struct tc_relay_direct direct;
    struct tc_relay_door doors[TC_RELAY_DOORS];
    struct tc_socket_end peers[TC_REPLICAS_MAX]; /* what the replica sends to these is redirected, too */
    size_t peer_count;
};

static inline struct tc_socket_end tc_relay_end_of(const struct tc_endpoint *endpoint)
{
    struct tc_socket_end end = {.port = tc_endpoint_port(endpoint)};
    tc_endpoint_ip(endpoint, end.ip);
    return end;
}

static inline int tc_relay_family(const struct tc_socket_end *end)
{
    return tc_socket_end_is_ipv4(end) ? AF_INET : AF_INET6;
}

/* ---- rules.c ---- */

/* Makes the table for relay->doors. EEXIST: another relay has redirected the same address. */
int tc_relay_add_rules(struct tc_relay *relay);
/* The mark with which a connection to the replica appears to come from `source`. Without room or NAT, it will come
 * from the replica's own address. */
uint32_t tc_relay_find_mark(struct tc_relay *relay, const struct tc_socket_end *source);
/* New connections to this peer go their own way from now on; NULL: those that arrive. Those that exist still work. */
void tc_relay_stop_rules(struct tc_relay *relay, const struct tc_socket_end *peer);
void tc_relay_remove_rules(struct tc_relay *relay);

/* ---- links.c: one function for each order ---- */

int tc_relay_divert(struct tc_relay *relay, struct tc_slice peers);
void tc_relay_dial(struct tc_relay *relay, const struct tc_mux_frame *frame);
/* Removes the table, and closes the connections. It takes a third of a second if the table still redirects. */
void tc_relay_restore(struct tc_relay *relay);

bool tc_relay_is_peer(const struct tc_relay *relay, const struct tc_socket_end *end);
bool tc_relay_is_replica(const struct tc_relay *relay, const struct tc_socket_end *end);
/* True if the connection is one that the relay has accepted or dialled. */
bool tc_relay_is_leg(const struct tc_relay *relay, const struct tc_relay_ends *ends);

/* ---- direct.c ---- */

/* Call it when the table has just been made. */
void tc_relay_list_older(struct tc_relay *relay);
void tc_relay_scan(struct tc_relay *relay);
int tc_relay_cut(struct tc_relay *relay, const struct tc_relay_ends *ends);

/* ---- datagrams.c ---- */

void tc_relay_receive_datagrams(void *door, uint32_t events);
/* What cannot be sent is lost. */
void tc_relay_send_datagram(const struct tc_relay *relay, struct tc_slice payload);

/* ---- process.c ---- */

/* Reads the sockets of this network, and which processes have them: all, or only the replica's. False: it failed. */
bool tc_relay_survey(struct tc_relay *relay, bool is_whole);
/* Looks for the replica's process, and watches it. ESRCH: there is none; EPERM: it belongs to another user. */
int tc_relay_find_process(struct tc_relay *relay);
enum tc_relay_owner tc_relay_find_owner(struct tc_relay *relay, uint16_t port);
int tc_relay_act(struct tc_relay *relay, enum tc_verb verb, struct tc_slice command);

/* ---- service.c. A call of systemctl blocks for at most two seconds; EIO: it has failed ---- */

void tc_relay_find_service(pid_t pid, struct tc_relay_service *service);
struct tc_ending tc_relay_explain_exit(const struct tc_relay_service *service); /* call it as the process ends */
/* These only queue the job. */
int tc_relay_stop_service(const struct tc_relay_service *service);
int tc_relay_start_service(const struct tc_relay_service *service);
/* The parsers behind them. `groups` is the text of /proc/PID/cgroup; false: it names no service of the system.
 * `answer` is a line end and the output of 'systemctl show'. */
bool tc_relay_parse_unit(const char *groups, char unit[static TC_RELAY_UNIT_SIZE]);
enum tc_unit_state tc_relay_parse_state(const char *answer);
struct tc_ending tc_relay_parse_ending(const struct tc_relay_service *service, const char *answer);

/* ---- pause.c ---- */

/* Returns once the process stands still. ETIMEDOUT: it does not, and was resumed. */
int tc_relay_pause(struct tc_relay_replica *replica);
void tc_relay_resume(struct tc_relay_replica *replica); /* safe if it is not paused */

/* ---- children.c. A command is a tc_relay_command with its texts; EINVAL: it is malformed ---- */

/* Starts a process that outlives the relay, with the rights of the replica's last one. */
int tc_relay_start(const struct tc_relay_replica *replica, struct tc_slice bytes);
/* For TC_MUX_FOLLOW_FILE and TC_MUX_FOLLOW_COMMAND. A failure resets the stream. */
void tc_relay_follow(struct tc_relay *relay, const struct tc_mux_frame *frame);
/* For a forked child: closes all descriptors from this one on. */
void tc_relay_close_from(int first);
/* For a forked child: gives it no input, `output` for all that it prints, and the default for each signal. */
bool tc_relay_set_streams(int output);

#endif
