/* The live world: epoll and timerfd, non-blocking sockets, real processes. Drives one engine.
 *
 * Everything runs in the thread that calls tc_live_run, except three helper threads that touch neither engine nor
 * sockets: the writer of the capture, the verifier of signatures, and the watchdog. */
#ifndef TC_LIVE_H
#define TC_LIVE_H

#include "injectors/conditions.h"
#include "injectors/process/process.h"
#include "proxy/base/machine.h"
#include "proxy/base/net/listen.h"
#include "proxy/base/net/loop.h"
#include "proxy/engine/world.h"
#include "proxy/protocol/driver.h"
#include "proxy/wire/tls/tls.h"

struct tc_live_listener {
    char address[128]; /* host:port; port 0: any free port, written back by tc_live_open */
    /* A socket that listens already, taken over; `address` is then only its name in the record. 0: none. -1: its
     * connections come by tc_live_take_connection. */
    int fd;
    uint16_t from; /* connecting node; TC_NODE_NONE: identified by the hello */
    uint16_t to;
};

/* A second source of observations besides the nodes' output: queries to the nodes. It reports by tc_live_tell_fact,
 * only from callbacks of the loop. */
struct tc_live_feed {
    void *self;
    int (*open)(void *self, struct tc_loop *loop, struct tc_error *err); /* NULL: no such source */
    void (*last)(void *self);                                            /* the run ends: start a last query */
    bool (*busy)(
        const void *self);     /* true while a query is pending; the end of the run waits for it, within a time limit */
    void (*close)(void *self); /* also after open failed */
    int (*burst)(void *self, const struct tc_op *op, struct tc_error *err); /* TC_BURST, within a step */
    void (*pause)(void *self, bool is_paused); /* no query begins while it is paused; may be NULL */
};

/* Replicas that are started with the run and are not turncoat's: it begins when all are ready. */
struct tc_live_starting {
    void *self;
    void (*up)(void *self, uint16_t node, int pid);                /* its process was started */
    void (*line)(void *self, uint16_t node, struct tc_slice line); /* it printed this */
    /* Asked four times a second until it is true. False: `text` says what the run waits for. NULL: no such replicas. */
    bool (*ready)(void *self, uint16_t *node, char text[static 200]);
    int (*begin)(void *self, struct tc_error *err); /* all are ready: starts what needs them */
    /* A process has ended, with this last output. True: it is a service, whose end the callback has handled. */
    bool (*ended)(void *self, uint16_t node, int status, const char *output);
    uint64_t timeout_ns;
};

/* A socket of turncoat's that stands for one of the node `to`, which has `address`, towards the node `from`. */
struct tc_live_port;
struct tc_live_route {
    uint16_t from, to; /* from: TC_NODE_NONE if that is not known */
    enum tc_carriage carriage;
    struct tc_endpoint address;
    bool is_from_twin; /* the socket is in the network of the second process of `from` */
};

enum tc_live_port_state {
    TC_PORT_OPEN = 0,
    TC_PORT_AWAITED, /* connections are accepted, and wait until it is open, also if it is closed in between */
    TC_PORT_CLOSED   /* dials are refused; datagrams are discarded, and their flows end */
};

enum tc_live_stage {
    TC_STAGE_STARTING = 0, /* the replicas have just been started: connections of links wait */
    TC_STAGE_LATE,         /* not all are ready yet, but connections no longer wait */
    TC_STAGE_READY
};

/* A network in which turncoat's ports follow the nodes' sockets. */
struct tc_live_network {
    void *self;
    uint16_t count; /* of its members: the replicas, and one for all clients */
    /* Reads where a node listens, and opens, sets and closes the ports that stand for this node. A number beyond the
     * replicas' means the clients. Called outside the engine's steps: from time to time, and when the node dials or a
     * connection to it ends. NULL: the listeners are all that there is. */
    void (*survey)(void *self, uint16_t node, bool with_udp, enum tc_live_stage stage);
    /* For a connection to a port that tc_live_port_open has added; as tc_connect_start. */
    int (*connect)(void *self, const struct tc_live_route *route, struct tc_error *err);
    /* A datagram came from `source` on this route: the open port that stands for that socket towards route->to. NULL:
     * there is no room for it. */
    struct tc_live_port *(*reverse)(void *self, const struct tc_live_route *route, const struct tc_endpoint *source);
    /* TC_TWIN, within a step; a survey of all members follows. The replica's second process has the number `count` +
     * node with the supervisor. An error ends the run. NULL with the next two: there are no twins. */
    int (*twin)(void *self, uint16_t node, const struct tc_nodeset *nodes, struct tc_error *err);
    bool (*is_on_twin)(void *self, uint16_t node, uint16_t other); /* `other` is connected to the twin of `node` */
    const char *(*twin_log)(void *self, uint16_t node);            /* file or pattern of a twin's own log; "": none */
};

/* Replicas that turncoat did not start. What happens to them comes by the functions of running.h, which may only be
 * called from callbacks of the loop. */
struct tc_live_running {
    void *self;
    int (*open)(void *self, struct tc_loop *loop, struct tc_error *err); /* NULL: turncoat has started the replicas */
    int (*act)(void *self, uint16_t node, enum tc_verb verb, struct tc_error *err); /* within a step */
    pid_t (*get_pid)(uint16_t node); /* 0: it has no process on this machine */
    bool (*is_busy)(void);           /* an exit is being looked into; the end of the run waits for that */
    bool has_output;                 /* tc_live_begin_output will be called */
    /* The rest is for interception, and NULL without it. A ticket is not 0, and names a connection of a relay. */
    /* Begins the far side `conn` of the connection with the ticket `near`, which is 0 for one of turncoat's own.
     * Returns its ticket, or 0 with errno. tc_live_finish_dial follows, unless the ticket is released first. */
    uint64_t (*dial)(void *self, uint64_t near, uint16_t from, uint16_t to, uint32_t conn);
    void (*release)(void *self, uint64_t ticket); /* its connection was closed */
    void (*send_datagram)(void *self, uint16_t to, const struct tc_endpoint *source,
                          const struct tc_endpoint *destination, struct tc_slice bytes);
    /* True once the replicas reach each other only through turncoat. The phases wait for a decision after that. */
    bool (*is_handed_over)(void *self);
    /* Called outside steps: four times a second, and far more often while it returns true. */
    bool (*turn)(void *self);
    /* Why the links are not taken over, as a sentence; NULL: nothing is known. */
    const char *(*explain)(void *self);
    /* The run has ended. The world forwards, without faults and unobserved, until `turn` returns false. */
    void (*hand_back)(void *self);
    bool shows_decisions; /* else they wait for a message */
    bool may_idle;        /* without a decision they begin all the same */
};

struct tc_live_config {
    struct tc_engine *engine;
    struct tc_sink sink;
    struct tc_live_listener *listeners; /* borrowed; addresses are filled in */
    size_t listener_count;
    const char *(*node_address)(void *self, uint16_t node); /* the node's own address, host:port */
    /* Starts a connection from one node to another, as tc_connect_start; `from` may be TC_NODE_NONE. NULL: by
     * node_address. */
    int (*connect)(void *self, uint16_t from, uint16_t to, struct tc_error *err);
    /* Prepares the files of a replica that is about to join. TC_ENOT_FOUND with the reason: it cannot fetch a snapshot,
     * and joins without one. Other errors end the run. NULL: nothing is needed. */
    int (*prepare_join)(void *self, uint16_t node, enum tc_how how, struct tc_error *err);
    /* TC_MOVE, within a step: gives the replica a new address. An error ends the run. */
    int (*move)(void *self, uint16_t node, struct tc_error *err);
    void *node_self;                     /* of all four */
    struct tc_supervisor *supervisor;    /* NULL: turncoat did not start the nodes */
    struct tc_live_running running;      /* then: their relays */
    const struct tc_machines *machines;  /* of the nodes; NULL: they cannot be changed */
    bool is_clock_exact;                 /* in virtual time: timers are never late, so none is polled for */
    bool is_brief;                       /* a phase needs one decision, and ports are surveyed seldom */
    bool counts_no_sleeps;               /* no timer of the replicas works by counting shorter sleeps */
    const char *log_paths[TC_NODES_MAX]; /* logs of external nodes, files or FIFOs with JSON lines; NULL: none */
    const char
        *log_where[TC_NODES_MAX]; /* "file:line: " where the log is configured, for error messages; NULL: unknown */
    /* Parses one line of a node's output. NULL: lines are only stored. */
    tc_parse_line_fn *parse_line;
    bool (*next_of_line)(const struct tc_protocol *protocol, struct tc_observation *out); /* as in struct tc_driver */
    const struct tc_protocol *line_protocol;                                              /* their first argument */
    /* Called before the attack begins if this node's executions are missing from its log, because it cannot be read or
     * parsed, or lacks them. `text` names the file and the reason. TC_OBS_UNREAD follows, unless the log still shows
     * when the node halts. NULL: not needed. */
    void (*unread)(void *self, uint16_t node, const char *text);
    void *unread_self;
    void (*say)(void *self, const char *text); /* messages for the user during the run; NULL: not needed */
    void *say_self;
    void (*line)(void *self, uint16_t node,
                 struct tc_slice line); /* each line of a node's output or log; may be NULL */
    void *line_self;
    struct tc_live_feed feed;
    struct tc_live_starting starting;
    struct tc_live_network network;
    const char *log_dir;      /* directory for copies of the nodes' output, as node-<name>.log; NULL: no copies */
    const char *capture_path; /* trace.pcap; NULL: no capture */
    bool
        capture_plain; /* capture the plaintext that the engine provides (TC_ACT_PLAIN), not the bytes on the sockets */
    bool captures_datagrams; /* those of the links, each as a connection of its own */
    bool captures_dials;     /* to the replicas' other ports, each as an empty connection */
    /* Connect to a node from the link's address, on which the connection was accepted, if both are loopback addresses.
     * Nodes that accept only one connection from each address then see a different address for each peer. */
    bool dial_from_link;
    /* The certificate with which turncoat stands for each node, TC_NODES_MAX of them; a dialler that is not known has
     * that of the first client. Borrowed. NULL: links are not TLS. */
    struct tc_tls_identity *const *tls;
    const struct tc_link_conditions *links; /* delays what is written to the nodes; borrowed; NULL: no delay */
    uint64_t links_seed;                    /* decides jitter, losses and damage to files */
    struct tc_signature_cost *signatures;   /* borrowed; needs `links`; NULL: signatures cost nothing */
    uint64_t capture_max_bytes; /* 0: 1 GiB; beyond it an observation is reported, and nothing more is written */
    /* TC_ACT_VERIFY: the action's bytes are a whole frame; a worker thread decodes it and verifies every statement.
     * NULL protocol: the result is "not verified" at once (ok is true, the text says so). */
    const struct tc_protocol *protocol;
    const struct tc_protocol_env *protocol_env; /* borrowed; read from the worker thread */

    bool remembers_messages; /* the capability of the run's protocol */

    size_t lane_budget_bytes; /* same as the engine's, which TC_EV_QUEUE depends on; 0: 4 MiB */
    size_t read_bytes_max;    /* bytes of one read from a socket; 0: 64 KiB */
    /* A phase of TC_NEVER_NS lasts until the run is interrupted. start_timeout_ns 0 = 10 s. */
    struct tc_world_plan plan;
    int (*reload)(void *self, const struct tc_handler **handler, struct tc_error *err); /* SIGHUP; NULL: ignored */
    void *reload_self;
    /* Called once, in the watchdog thread, when a step of the engine takes longer than hung_after_ns (0: 10 s); it must
     * not touch the engine. NULL: no watchdog. */
    void (*hung)(void *self);
    void *hung_self;
    uint64_t hung_after_ns;
};

struct tc_live;

/* Binds every listener and raises the descriptor limit. TC_EUNREACHABLE with the address: its port is in use, or it is
 * not local. TC_EIO. */
int tc_live_open(const struct tc_live_config *config, struct tc_live **out, struct tc_error *err);

/* Runs until the plan ends, the engine finishes, or SIGINT/SIGTERM arrives (TC_EINTERRUPTED; the queues are emptied
 * first). Always sends TC_EV_STOP to the engine at the end. TC_EUNREACHABLE if there is no decision within
 * start_timeout_ns and a node does not accept connections; if all do, the phases begin anyway, so that the oracles can
 * report that the cluster never decides. Engine errors are returned unchanged; TC_EIO if the capture could not be
 * written completely (the run was complete otherwise) or the supervisor exited. With interception it
 * then hands the links back, until a second signal arrives. May be called once. */
int tc_live_run(struct tc_live *live, struct tc_error *err);

/* Ends the run from a callback of the sink: the run is not judged, and tc_live_run returns err->code with its message.
 * Only the first call has an effect. */
void tc_live_abort(struct tc_live *live, const struct tc_error *err);

/* Call it when replicas that run already have just lost their connections, and dial each other again: of two that do so
 * at the same moment each may refuse the other's connection as the second one, and end with none. So those of the
 * replica with the higher number wait for half a second. */
void tc_live_dial_together(struct tc_live *live);

/* Adds an open port with a socket that listens or is bound, and takes that over. NULL: out of memory, and the run
 * fails. This and the next three must not be called within a step of the engine. */
struct tc_live_port *tc_live_port_open(struct tc_live *live, const struct tc_live_route *route, int fd);
void tc_live_port_set(struct tc_live_port *port, enum tc_live_port_state state);
/* Sets it to TC_PORT_CLOSED, and frees it. False: connections or datagrams still need it; call it again later.
 * tc_live_free frees the ports that are left. */
bool tc_live_port_close(struct tc_live_port *port);
/* Sets the node's listeners: to `twin_state` for diallers that are connected to its twin, else to `state`. */
void tc_live_links_set(struct tc_live *live, uint16_t to, enum tc_live_port_state state,
                       enum tc_live_port_state twin_state);

/* ---- running.c, for struct tc_live_running. None may be called within a step, and each takes over its `fd` ---- */

int tc_live_watch_running(struct tc_live *live, struct tc_error *err); /* calls `open`, if there is that */
bool tc_live_has_begun(const struct tc_live *live);                    /* its first phase */
void tc_live_report_exit(struct tc_live *live, uint16_t node, int status, bool is_crash);
void tc_live_report_process(struct tc_live *live, uint16_t node); /* the replica has a new one */
/* A relay has accepted a connection. `from` may be TC_NODE_NONE. */
void tc_live_take_connection(struct tc_live *live, uint16_t from, uint16_t to, enum tc_carriage carriage, int fd,
                             uint64_t ticket);
/* `fd` is the connected socket; -1: the dial has failed, with the errno `reason`. */
void tc_live_finish_dial(struct tc_live *live, uint32_t number, int fd, int reason);
/* Resets the accepted connection with this ticket if its dialler was not known. */
void tc_live_reset_connection(struct tc_live *live, uint64_t ticket);
/* True if a connection that `from` has opened to `to` stands. */
bool tc_live_has_link(const struct tc_live *live, uint16_t from, uint16_t to);
/* A relay has received a datagram for route->address. */
void tc_live_take_datagram(struct tc_live *live, const struct tc_live_route *route, const struct tc_endpoint *source,
                           struct tc_slice bytes);

/* ---- handover.c, likewise ---- */

/* True if a connection that `from` has opened to `to` is open on both sides. */
bool tc_live_carries(const struct tc_live *live, uint16_t from, uint16_t to);
/* Resets one side of the connections that `from` has opened to `to`. Begin with that of `to`: the other side stays open
 * until the second call. */
void tc_live_reset_side(struct tc_live *live, uint16_t from, uint16_t to, bool is_dialler);
/* The wait for the first decision begins anew. */
void tc_live_restart_wait(struct tc_live *live);

/* Reports a fact that the feed learnt of a node; time and incarnation are filled in. An execution that the node's
 * output has reported already is not repeated; a contradiction is noted. */
void tc_live_tell_fact(struct tc_live *live, const struct tc_observation *observation);

/* Keying material of the TLS session that turncoat has on this connection of the engine. False: it has none. */
bool tc_live_export(struct tc_live *live, uint32_t conn, const char *label, struct tc_slice context, uint8_t *out,
                    size_t len);

/* Nanoseconds since tc_live_open. Those in which the links were handed back do not count afterwards. */
uint64_t tc_live_now_ns(const struct tc_live *live);

/* Statistics of the live world, for the report and for tests. */
struct tc_live_stats {
    uint64_t capture_missing;   /* packets that trace.pcap lacks */
    const char *capture_reason; /* the reason; static */
    bool only_capture_failed; /* tc_live_run returned TC_EIO only because of the capture: the run itself was complete */
    uint64_t accepted, dialled, dial_failures;
    uint64_t lines, lines_ignored; /* lines of the nodes' output */
    uint64_t verified,
        unverified; /* verified frames; frames that were not, for lack of room or a key, or undecodable */
    size_t pairs_now, queued_now_bytes;
    uint64_t late_max_ns; /* greatest delay of a deadline of the engine */
    uint64_t held_up_ns;  /* sum of the pauses of half a second or more in which nothing was forwarded */
};
void tc_live_stats(const struct tc_live *live, struct tc_live_stats *out);

/* Closes every socket. Does not touch the engine or the supervisor. Safe on NULL. */
void tc_live_free(struct tc_live *live);

/* Restarts the watchdog's limit for the current step, after a wait that has a deadline of its own. Any thread. */
void tc_live_note_progress(void);

#endif
