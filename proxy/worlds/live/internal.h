/* Declarations that the files of the live world share. No other file includes this header.
 *
 *  - live.c: opening, running, periodic chores, freeing
 *  - step.c: one engine step and its actions
 *  - accept.c: accepting connections
 *  - port.c: ports that follow the nodes' sockets
 *  - datagram.c: UDP
 *  - pair.c: pairs of connections: connecting, closing
 *  - conn.c: one connection: reading, writing, its queue
 *  - start.c: waiting until the replicas that were started are ready
 *  - transit.c: links with conditions, such as latency
 *  - tls.c: links with TLS
 *  - phase.c: the phases of a run, and its end
 *  - source.c: the output of nodes, line by line
 *  - copies.c: the copies of that output, and when it came
 *  - logfile.c: the files and FIFOs of logs
 *  - repeats.c: executions that a node prints again
 *  - panic.c: why a replica's process ended, in its own words
 *  - log.c: checks that the logs of external nodes can be parsed
 *  - pace.c: the rate of decisions, and how it extends phases
 *  - dedup.c: deduplication of executions that both a node's output and a query report
 *  - node.c: processes: events of the supervisor, actions of the engine
 *  - running.c: replicas that turncoat did not start, and the connections of their relays
 *  - twin.c: the second processes of replicas
 *  - machine.c: faults of the nodes' machines, and their effects
 *  - verify.c, watch.c: helper threads */
#ifndef TC_LIVE_PRIVATE_H
#define TC_LIVE_PRIVATE_H

#include "backlog.h"
#include "last_words.h"
#include "live.h"
#include "proxy/base/net/listen.h"
#include "proxy/base/net/loop.h"
#include "proxy/base/notes.h"
#include "proxy/worlds/capture/write.h"
#include "trace.h"

#define TC_LIVE_READ_DEFAULT   ((size_t)64 << 10)
#define TC_LIVE_QUEUE_MAX      ((size_t)256 << 20) /* bytes in one connection's queue; beyond it the connection is reset */
#define TC_LIVE_QUEUE_KEEP     ((size_t)64 << 10)    /* bytes of memory that an empty queue keeps */
#define TC_LIVE_CHORE_NS       UINT64_C(250000000)   /* interval of the periodic chores */
#define TC_LIVE_HANDOVER_NS    UINT64_C(20000000)    /* between turns while links are taken over or handed back */
#define TC_LIVE_DIAL_MAX_NS    UINT64_C(3000000000)  /* timeout of a connection attempt */
#define TC_LIVE_VERIFY_NS      UINT64_C(1000000000)  /* time that the verifier has to finish at the end of a run */
#define TC_LIVE_BUDGET_DEFAULT ((size_t)4 << 20)     /* bytes that may wait on one lane */
#define TC_LIVE_FEED_NS        UINT64_C(700000000)   /* time that the last query of the nodes has at the end of a run */
#define TC_LIVE_DRAIN_NS       UINT64_C(200000000)   /* time that the queues have to empty at the end of a run */
#define TC_LIVE_HELD_NS        UINT64_C(2000000000)  /* time that connections wait for replicas that start */
#define TC_LIVE_SECOND_NS      UINT64_C(500000000)   /* tc_live_dial_together */
#define TC_LIVE_START_NS       UINT64_C(10000000000) /* timeout for the first decision */
#define TC_LIVE_ACCEPT_BATCH   64                    /* connections accepted from one listener in one turn */
#define TC_LIVE_LINE_MAX       ((size_t)1 << 20)     /* bytes; a longer line of a node is skipped */
#define TC_LIVE_FD_RESERVE     128                   /* descriptors for purposes other than connections */

/* Events of a connection that are sent to the engine after the current step. */
enum { TC_LIVE_EVENT_QUEUE = 1, TC_LIVE_EVENT_DIAL_FAILED = 2, TC_LIVE_EVENT_RESET = 4, TC_LIVE_EVENT_OPENED = 8 };

/* A note that is sent to the engine after the current step. */
#define TC_LIVE_NOTES_MAX 16
struct tc_live_note {
    enum tc_observation_kind kind;
    enum tc_note_kind note_kind;
    uint16_t node, peer;
    int status;
    bool not_carried; /* an overflow because of which a connection was refused or cut */
    char text[200];
};

enum tc_live_state {
    TC_LIVE_NONE = 0,
    TC_LIVE_HELD, /* accepted; the engine hears of it later */
    TC_LIVE_DIALLING,
    TC_LIVE_OPEN,
    TC_LIVE_CLOSED
};

/* Bytes that the socket did not accept yet. */
struct tc_live_queue {
    uint8_t *data;
    size_t head, tail, size;
};

struct tc_live_conn {
    struct tc_loop_watch watch; /* watch.fd is only valid while it is added; fd below always */
    struct tc_live *live;
    uint32_t number;
    int fd;
    enum tc_live_state state;
    bool read_ended;            /* the end of the stream was read, and the engine notified */
    bool read_stopped;          /* the engine stopped reading for now */
    bool shut_wanted;           /* the engine requested to close it */
    bool shut_done;             /* the sending side is shut down */
    bool write_dead;            /* writing failed: further output is discarded */
    uint16_t node;              /* far side: the node to connect to */
    uint32_t reported_quarters; /* length of the queue in quarters of the budget, rounded up, as last reported */
    uint32_t events;            /* TC_LIVE_EVENT_…, not sent yet */
    bool ours;                  /* it could not connect for lack of a local resource */
    int undialled;              /* errno of the failed connection attempt */
    uint64_t dial_began_ns;
    uint64_t ticket;                         /* of struct tc_live_running; 0: none */
    const struct tc_live_listener *listener; /* near side: where it was accepted */
    struct tc_live_port *port;               /* near side, and both sides of datagrams */
    enum tc_carriage carriage;
    struct tc_live_conn *flow_next; /* datagrams: in port->flows, while it is open */
    struct tc_endpoint peer;        /* datagrams: the node's socket */
    struct tc_live_queue queue;
    struct tc_tls *tls;              /* of the pair; NULL: the link is not TLS */
    struct tc_live_conn *event_next; /* valid while events != 0 */
};

struct tc_live_pair {
    struct tc_live_conn side[2]; /* near, far */
    bool used;
    uint32_t next_free; /* 1 + number, 0 none */
};

struct tc_live_port {
    struct tc_loop_watch watch;
    struct tc_live *live;
    struct tc_live_listener *listener;
    int fd;
    uint32_t generation; /* connections accepted so far */
    uint32_t users;      /* sides of pairs that point to it */
    enum tc_live_port_state state;
    /* Of one that tc_live_port_open has added: */
    bool is_added;
    struct tc_live_route route;
    struct tc_live_listener own;
    struct tc_live_conn *flows;
    struct tc_live_port *next, **at; /* in live->added */
};

/* The state of an external node's log. Counts include lines that were written before the run. */
struct tc_live_log {
    uint64_t lines, known; /* lines read; lines in a known format */
    uint64_t executions;   /* executions since the run began */
    uint64_t valueless;    /* TC_LINE_NO_VALUE */
    int trouble;           /* errno of a read error; 0: none */
    bool reported;         /* a fault of this log was reported */
    bool is_written;       /* since the run began */
    bool is_replaced;      /* the node prints what it was expected to log */
    bool is_shared;        /* another replica has the same file: its lines cannot be attributed, so none counts */
    char broken[160];      /* error message for the first malformed line */
};

/* The rate of decisions: pace.c. */
struct tc_live_pace {
    uint64_t top, top_ns;    /* the highest decision so far, and when it was reported */
    uint64_t base, base_ns;  /* the second decision reported: the first may have been an old one */
    uint64_t phase_top;      /* `top` when the phase began */
    uint64_t phase_begin_ns; /* TC_NEVER_NS: the phase must not be extended */
    uint32_t count;          /* decisions reported, saturates at 3 */
    bool lengthened;         /* the current phase was extended and waits for decisions */
    bool was_lengthened;     /* the current phase was extended */
};

/* A stream of lines from a node: the pipe of one incarnation, or a log. */
struct tc_live_source {
    struct tc_loop_watch watch;
    struct tc_live *live;
    struct tc_live_source *next;
    uint16_t node;
    uint32_t incarnation; /* 0: turncoat did not start the node */
    int fd;               /* -1: a log, of which each file has its own */
    const char *path;     /* path of a log; NULL: a pipe */
    bool is_file;         /* a regular file, which epoll does not support: read when inotify reports it */
    int watch_number;     /* inotify watch of a file; -1: none, polled by the periodic chores */
    bool skipping;        /* skipping the rest of a line that is too long */
    bool ended;
    bool in_panic; /* the last line began a panic, and the next one says why */
    uint64_t offset;
    uint8_t *line;
    size_t line_len, line_size;
    struct tc_live_log log; /* for logs */
};

struct tc_live_dedup;   /* dedup.c */
struct tc_live_transit; /* transit.c */
struct tc_live_twin;    /* twin.c */
struct tc_live_verify;  /* verify.c */
struct tc_live_watch;   /* watch.c */

/* Parts are bit sets of enum tc_machine_part. */
struct tc_live_machine {
    uint32_t faulty_parts;
    uint32_t awaited_parts;             /* TC_EV_EFFECT was not sent since their last change */
    uint64_t effects[TC_MACHINE_PARTS]; /* of awaited parts: the world's count when the wait began */
};

struct tc_live_copy {
    uint64_t size, due_ns; /* of the file; from when on its next line gets an entry in times.tsv */
    bool is_in_line;       /* the file does not end with a newline */
};

struct tc_live_copies {
    struct tc_live_copy logs[TC_NODES_MAX];
    char times[16 << 10]; /* lines of times.tsv that are not written yet */
    size_t times_len;
};

struct tc_live {
    struct tc_live_config config;
    struct tc_loop *loop;
    uint64_t epoch_ns;
    uint64_t tick_ns;        /* time of the next chores that run four times a second; engine time, as all below */
    uint64_t chore_ns;       /* time of the next chore or change of phase */
    uint64_t outage_version; /* outage.c: of the engine's outage, as the scheduler knows it */
    bool is_resting;         /* outage.c: the nodes are not queried */
    int status;              /* result of the run; 0: no error so far */
    struct tc_error error;
    uint64_t handed_back_ns; /* when the links began to be handed back; 0: they have not */
    uint32_t signal_count;   /* of SIGINT and SIGTERM */
    bool stepping, finished, interrupted, draining, held_up_reported;

    uint8_t *read_buffer;
    size_t read_size, quarter;
    struct tc_live_conn *event_first, *event_last; /* with queued events */
    struct tc_live_note notes[TC_LIVE_NOTES_MAX];
    size_t note_count;
    uint64_t notes_lost;
    bool lost_not_carried; /* a lost note reported a refused or cut connection */

    bool tls_differs;                  /* it was noted that a node shows another certificate than the cluster file */
    struct tc_live_transit *transit;   /* NULL: links have no conditions, and bytes are sent at once */
    struct tc_live_port *ports;        /* of config.listeners */
    struct tc_live_port *added;        /* a list of the others */
    uint64_t survey_ns, changing_ns;   /* the next survey, TC_NEVER_NS: none; until when surveys are frequent */
    uint64_t surveys, surveys_paid_ns; /* regular ones so far; until when those for events have spent their share */
    bool is_survey_whole;              /* the next survey is of all members */
    bool has_resumed;                  /* connections no longer wait for replicas that start */
    bool was_ready;                    /* all_ready, as the ports follow it */
    bool has_service_note, has_lost_datagrams; /* each is reported once */
    bool accept_paused;
    uint64_t together_ns; /* until then the replicas may dial each other at the same time */
    uint32_t held;        /* connections in the state TC_LIVE_HELD */
    struct tc_live_pair **pairs;
    uint32_t pair_count, pair_free; /* pairs allocated; 1 + index of the first free one, 0: none */

    /* phases */
    uint32_t phase_next; /* the next phase */
    bool all_ready;      /* no replica is awaited any more */
    bool phase_begun, is_phase_cut, seen_start;
    uint64_t first_ns;        /* time of the first decision; TC_NEVER_NS: none yet */
    struct tc_nodeset voters; /* replicas that voted before the phases began */
    uint64_t start_ns;        /* when tc_live_run began */
    uint64_t phase_end_ns;
    struct tc_nodeset reached; /* nodes that accepted a connection */
    struct tc_live_pace pace;
    uint64_t voted_top;  /* the highest sequence number of a vote before the attack */
    uint64_t direct_top; /* the highest one that may have been decided before the hand-over */
    struct {
        uint64_t first, last; /* range of sequence numbers that the replica voted for before the attack began */
    } votes[TC_REPLICAS_MAX];
    struct tc_nodeset printers; /* replicas with a decision in the output of any incarnation */

    struct tc_live_upgrades *upgrades; /* see upgrade.h; NULL: not opened */

    struct tc_live_twin *twins; /* a list; NULL: the run has had none */
    struct tc_live_machine machines[TC_REPLICAS_MAX];
    uint16_t machine_count; /* none from here on was changed */

    struct tc_nodeset failed_beside;         /* replicas for which `panics` names another command of their `start` */
    char panics[TC_REPLICAS_MAX][256];       /* of the present processes, in their own words; "": none */
    struct tc_nodeset exited;                /* running replicas whose exit was reported, and no new process yet */
    uint32_t incarnations[TC_REPLICAS_MAX];  /* of running replicas; the first process has 0 */
    uint32_t relayed_ports;                  /* those without a socket in `added` */
    uint64_t damage_count;                   /* of TC_DAMAGE so far */
    struct tc_trace traces[TC_REPLICAS_MAX]; /* of the present processes */
    struct tc_last_words last_words[TC_REPLICAS_MAX];
    struct tc_live_source *sources;
    struct tc_loop_watch supervisor_watch, inotify_watch, point_watch;
    int point_fd; /* if has_point_fd: as of tc_machines.set_point_fd */
    bool has_point_fd;
    int inotify_fd;
    int log_fds[TC_NODES_MAX]; /* copies of the nodes' output; -1: not open, -2: closed after an error */
    struct tc_live_copies copies;
    struct tc_arena line_arena;
    struct tc_live_dedup *dedup; /* NULL: no node has two sources */

    struct tc_capture *capture;
    struct tc_live_verify *verify;
    struct tc_live_watch *watcher;
    struct tc_live_stats stats;
    struct tc_backlog backlog;
};

/* ---- live.c ---- */

/* Ends the run with this status; the first one stays. err may be NULL. */
void tc_live_fail(struct tc_live *live, int status, const struct tc_error *err);
uint64_t tc_live_time_ns(const struct tc_live *live); /* time of the current wake-up */

/* ---- step.c ---- */

/* Runs one step, its actions, and the steps that these cause. Must not be called within another step. */
void tc_live_step(struct tc_live *live, struct tc_event *event);
/* Sends a note through the engine, which numbers it: now, or after the current step. */
void tc_live_note(struct tc_live *live, enum tc_note_kind kind, uint16_t node, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/* The same for an overflow. */
void tc_live_note_overflow(struct tc_live *live, uint16_t node, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* The same for an overflow because of which turncoat refused or cut a connection: messages may be missing, so oracles
 * must not call a node silent. */
void tc_live_note_not_carried(struct tc_live *live, uint16_t node, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* The same where turncoat itself did not run for a while. */
void tc_live_note_held_up(struct tc_live *live, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Sends TC_OBS_BROKEN with this status likewise. */
void tc_live_note_broken(struct tc_live *live, uint16_t node, uint16_t peer, int status, const char *format, ...)
    __attribute__((format(printf, 5, 6)));
/* Queues an event of a connection (TC_LIVE_EVENT_…), to be sent to the engine after the current step. */
void tc_live_queue_event(struct tc_live_conn *conn, uint32_t what);
/* Sends the queued events and notes, when called outside a step. */
void tc_live_send_events(struct tc_live *live);
void tc_live_schedule(struct tc_live *live); /* updates the loop's deadline */

/* ---- accept.c ---- */

/* Opens all listeners of the configuration and writes their real ports into it. TC_EUSAGE (no address), TC_EUNREACHABLE
 * or TC_EIO (address in use or not local), TC_EMEMORY: the run cannot begin. */
int tc_live_listen(struct tc_live *live, struct tc_error *err);
/* After a pause for lack of descriptors, or because replicas start; and takes up connections that were held. Call it
 * from time to time. */
void tc_live_resume_accepting(struct tc_live *live);

void tc_live_take_up_held(struct tc_live *live);    /* those connections that need not wait any more */
void tc_live_port_watch(struct tc_live_port *port); /* unless it is closed, or accepting is paused */
void tc_live_accept_all(struct tc_live_port *port); /* the connections that wait in the kernel */
/* The port for connections of this link; NULL: none. */
struct tc_live_port *tc_live_find_port(struct tc_live *live, uint16_t from, uint16_t to);
/* Makes the accepted socket the near side of the free pair. */
void tc_live_begin_pair(struct tc_live_port *port, uint32_t pair, int fd, enum tc_carriage carriage);
/* For TC_ACT_OPEN. Without a port of that link or a free pair, the engine hears nothing and gives up. */
void tc_live_open_own(struct tc_live *live, uint16_t from, uint16_t to);

/* ---- port.c ---- */

/* Calls config.network.survey, if there is one and time is left for it. Not within a step. */
void tc_live_survey(struct tc_live *live, uint16_t node, bool with_udp);
void tc_live_survey_all(struct tc_live *live);
void tc_live_survey_soon(struct tc_live *live); /* a process has started or ended */
void tc_live_survey_turn(struct tc_live *live); /* call it when live->survey_ns is reached */
void tc_live_ports_free(struct tc_live *live);  /* those that were added; after the pairs */

/* ---- datagram.c ---- */

void tc_live_flows_read(void *self, uint32_t events); /* the loop's callback; self is a tc_live_port */
void tc_live_flow_send(const struct tc_live_conn *conn, struct tc_slice bytes);
void tc_live_flow_detach(struct tc_live_conn *conn); /* this side is being closed */
/* Tells the engine that the port's flows have ended. What it has delayed is still delivered. */
void tc_live_flows_end(struct tc_live_port *port);

/* ---- pair.c ---- */

/* True if the connection is written to trace.pcap, which has only the streams of links. */
static inline bool tc_live_is_captured(const struct tc_live_conn *conn)
{
    return conn->live->capture && conn->carriage == TC_CARRY_LINK;
}

/* This side is `node`'s, on this port, which then stays until the pair is freed. */
void tc_live_use_port(struct tc_live_conn *conn, struct tc_live_port *port, uint16_t node);

int64_t tc_live_pair_new(struct tc_live *live); /* its number; -1: all are in use, or memory is exhausted */
struct tc_live_conn *tc_live_conn(struct tc_live *live, uint32_t number); /* NULL if the pair is unused */
/* Starts a connection to a node, for a pair whose near side is `near` (NULL: for none): a descriptor, or an error and
 * errno as tc_connect_start. */
int tc_live_connect(struct tc_live *live, const struct tc_live_conn *near, uint16_t to, struct tc_error *err);
/* TC_ACT_DIAL: starts to connect a pair's far side to the real node. A failure is sent to the engine as an event. */
void tc_live_dial(struct tc_live *live, uint32_t number, uint16_t to);
/* TC_ACT_CLOSE: resets the connection at once, or sends a FIN after the queued bytes. */
void tc_live_close(struct tc_live *live, uint32_t number, bool reset);
/* Closes the descriptor if both directions are finished, and frees the pair if both sides are closed. */
void tc_live_close_if_done(struct tc_live_conn *conn);
void tc_live_drop(struct tc_live_conn *conn);      /* closes the connection at once */
void tc_live_dial_done(struct tc_live_conn *conn); /* the far socket is connected */
void tc_live_pair_open(struct tc_live_conn *conn); /* so is the link: notifies the engine and sends the queue */
/* Connecting failed: queues an event with `reason`, an errno. `code` TC_ELIMIT: this machine ran out of a resource,
 * which says nothing about the node. */
void tc_live_dial_failed(struct tc_live_conn *conn, int code, int reason);
void tc_live_capture_begin(const struct tc_live_conn *conn); /* the connection stands: it enters the capture */
/* Records a datagram of a link that was received from the node of `conn`, or sent to it. Nothing for other bytes. */
void tc_live_capture_datagram(const struct tc_live_conn *conn, struct tc_slice bytes, bool is_received);
/* Records a connection or flow to another port of a replica than its link, without its bytes. */
void tc_live_capture_dial(const struct tc_live_conn *near);
void tc_live_dial_check(struct tc_live *live); /* aborts connection attempts older than TC_LIVE_DIAL_MAX_NS */
void tc_live_pairs_free(struct tc_live *live); /* closes and frees connections, pairs and listeners */

/* ---- conn.c ---- */

void tc_live_conn_ready(void *self, uint32_t events); /* the loop's callback; self is a tc_live_conn */
/* TC_ACT_WRITE: sends what the socket accepts and queues the rest. A closed connection discards it. */
void tc_live_write(struct tc_live *live, uint32_t number, struct tc_slice bytes);
/* The same for bytes as they are on the wire, of a connection that is open. */
void tc_live_send(struct tc_live_conn *conn, struct tc_slice bytes);
void tc_live_receive(struct tc_live_conn *conn, struct tc_slice bytes); /* passes a node's bytes to the engine */
void tc_live_end_reading(struct tc_live_conn *conn, bool reset);        /* no more will come: notifies the engine */
void tc_live_flush(struct tc_live_conn *conn); /* sends what the socket accepts from the queue */
/* TC_ACT_STOP_READ, TC_ACT_RESUME_READ */
void tc_live_read_stop(struct tc_live *live, uint32_t number, bool stop);
void tc_live_update_interest(struct tc_live_conn *conn); /* sets the epoll events by its state */
size_t tc_live_queued(const struct tc_live_conn *conn);  /* bytes in its queue */
/* Reports the number of bytes in its queue and on their way to the engine when it becomes 0, ceases to be 0, or crosses
 * a quarter of the budget. */
void tc_live_report_queue(struct tc_live_conn *conn);

/* ---- transit.c ---- */

/* Sets live->transit if the configuration has conditions. TC_EMEMORY. */
int tc_live_transit_open(struct tc_live *live, struct tc_error *err);
/* TC_ACT_WRITE and TC_ACT_CLOSE on links with conditions: tc_live_write and tc_live_close, after some time. */
void tc_live_transit_write(struct tc_live *live, uint32_t number, struct tc_slice bytes);
void tc_live_transit_close(struct tc_live *live, uint32_t number, bool reset);
void tc_live_transit_deliver(struct tc_live *live, uint64_t until_ns); /* what arrives until then */
void tc_live_transit_drop(const struct tc_live_conn *conn);            /* its connection is closed */
size_t tc_live_transit_bytes(const struct tc_live_conn *conn);         /* bytes on their way to it */
uint64_t tc_live_transit_deadline_ns(const struct tc_live *live);
void tc_live_transit_free(struct tc_live *live);

/* ---- tls.c ---- */

bool tc_live_tls_accept(struct tc_live_pair *pair); /* the near side was accepted; false: out of memory */
void tc_live_tls_dialled(struct tc_live_conn *far); /* the far socket is connected: the handshakes begin */
void tc_live_tls_receive(struct tc_live_conn *conn, struct tc_slice bytes); /* bytes of its socket */
/* TC_ACT_WRITE: encrypts and sends. False: the connection had to be reset. */
bool tc_live_tls_write(struct tc_live_conn *conn, struct tc_slice bytes);
/* TC_ACT_CLOSE: passes on that the other node sends no more, if it has said so. */
void tc_live_tls_end(struct tc_live_conn *conn);
/* The socket ended. True: during the handshakes, and the pair is closed; the engine is notified. */
bool tc_live_tls_cut(struct tc_live_conn *conn);
void tc_live_tls_free(struct tc_live_pair *pair);

/* ---- start.c ---- */

/* True once no replica is awaited. Asks whether they are ready; after too long the run ends with TC_EUNREACHABLE, which
 * names the replica and its last output. Call it four times a second. */
bool tc_live_start_turn(struct tc_live *live);
/* True if a replica that is awaited says that it cannot continue: no finding, but a start that failed. */
bool tc_live_start_halted(struct tc_live *live, uint16_t node, enum tc_observation_kind kind);
/* A process exited: before all are ready this ends the run likewise, and the exit is no finding. False: it was not
 * awaited. */
bool tc_live_start_exited(struct tc_live *live, uint16_t node, int status);

/* ---- phase.c ---- */

void tc_live_phase_begin(
    struct tc_live *live); /* starts the run: waits for the first decision if the plan requires it */
/* True if tc_live_phase_observe needs this observation: executions always, messages until the attack begins, or always
 * if it begins at once. */
static inline bool tc_live_phase_needs(const struct tc_live *live, const struct tc_observation *observation)
{
    return observation->kind == TC_OBS_EXECUTED || live->phase_next <= TC_RUN_DURING ||
           live->config.plan.phase_ns[TC_RUN_BEFORE] == 0;
}
/* Checks whether this is the first activity that the phases wait for. `observation` NULL: bytes were read. */
void tc_live_phase_observe(struct tc_live *live, const struct tc_observation *observation);
void tc_live_phase_turn(struct tc_live *live);                  /* enters the phases that are due */
uint64_t tc_live_phase_deadline_ns(const struct tc_live *live); /* time of the next call of tc_live_phase_turn */
/* Ends the run: stops reading, then finishes pending verifications and empties the queues, within time limits. */
void tc_live_drain(struct tc_live *live);
/* handover.c: call it after tc_live_drain. Does nothing without interception. */
void tc_live_hand_back(struct tc_live *live);

/* ---- pace.c ---- */

/* Records a decision, which may end an extended phase. */
void tc_live_pace_decided(struct tc_live *live, uint64_t sequence);
void tc_live_pace_begin(struct tc_live *live, enum tc_run_phase phase); /* call it when the phase begins */
/* Call it when the time of the current phase is over. True: the phase saw fewer than two decisions and was extended. */
bool tc_live_pace_lengthen(struct tc_live *live);
void tc_live_pace_end(struct tc_live *live,
                      enum tc_run_phase phase); /* notes a phase that lasted longer than requested */

/* ---- panic.c ---- */

void tc_live_panic_begin(struct tc_live *live, uint16_t node); /* its process started */
/* A line of output that is in no known format. */
void tc_live_panic_read(struct tc_live_source *source, struct tc_slice line);
const char *tc_live_panic_text(const struct tc_live *live, uint16_t node); /* "": it said nothing */

/* ---- log.c ---- */

/* Parses the end of what was written before the run, to check the format. Reports no observations. */
void tc_live_log_peek(struct tc_live_source *source, uint64_t size);
/* Counts a line by the result of parse_line. */
void tc_live_log_count(struct tc_live_source *source, int result, const struct tc_observation *observation,
                       const struct tc_error *err);
/* Reports, once for each, the logs that are unusable. */
void tc_live_logs_check(struct tc_live *live);
/* Whether lines of the replicas' output can tell decisions. */
bool tc_live_logs_decisions(const struct tc_live *live);

/* ---- source.c ---- */

/* Opens the configured logs; missing ones are retried. TC_EIO, TC_EMEMORY. */
int tc_live_sources_open(struct tc_live *live, struct tc_error *err);
/* Adds the output pipe of a new process; takes ownership of fd. */
void tc_live_source_add(struct tc_live *live, uint16_t node, uint32_t incarnation, int fd);
void tc_live_source_finish(struct tc_live *live, uint16_t node); /* reads the remaining output of an exited process */
void tc_live_sources_poll(struct tc_live *live);                 /* reads logs that appeared, grew or were replaced */
void tc_live_sources_free(struct tc_live *live);

/* ---- copies.c ---- */

/* Appends to the node's file in config.log_dir, if there is that. After an error a note tells that the copy ends. */
void tc_live_copy_output(struct tc_live *live, uint16_t node, struct tc_slice bytes);
void tc_live_copies_flush(struct tc_live *live); /* writes the rest of times.tsv; errors are ignored */
void tc_live_copies_close(struct tc_live *live);

/* ---- dedup.c ---- */

enum tc_live_channel { TC_LIVE_FROM_OUTPUT = 1, TC_LIVE_FROM_QUERY = 2 };

int tc_live_dedup_open(struct tc_live *live, struct tc_error *err); /* also opens the feed, if there is one */
/* False: the other channel has reported this execution already. May change its origin. */
bool tc_live_dedup_accept(struct tc_live *live, struct tc_observation *observation, enum tc_live_channel source);
/* The node's next output may not continue its last one: it restarted, fetched decisions from other nodes, or lines of
 * its log were lost. */
void tc_live_dedup_gap(struct tc_live *live, uint16_t node);
void tc_live_dedup_free(struct tc_live *live); /* also closes the feed */

/* ---- node.c ---- */

void tc_live_forget_process(struct tc_live *live, uint16_t node); /* a new one starts */
/* Watches the supervisor, if turncoat started the cluster. TC_EIO. */
int tc_live_nodes_open(struct tc_live *live, struct tc_error *err);
/* TC_ACT_NODE: forwards the action to the supervisor, or to the process that was found; if there is none, or it cannot
 * be done, it only adds a note. */
void tc_live_node_act(struct tc_live *live, uint16_t node, enum tc_verb verb, const struct tc_op *op);

/* ---- disk.c ---- */

/* Orders TC_DAMAGE from the supervisor, with choices that follow from the run's seed. TC_EIO. */
int tc_live_damage(struct tc_live *live, const struct tc_op *op, struct tc_error *err);
/* Handles the supervisor's event about a disk. */
void tc_live_disk_event(struct tc_live *live, const struct tc_process_event *event);

/* ---- twin.c ---- */

void tc_live_twin_act(struct tc_live *live, uint16_t node, const struct tc_nodeset *nodes); /* TC_ACT_NODE, TC_TWIN */
bool tc_live_twin_event(struct tc_live *live, const struct tc_process_event *event); /* false: it is not of a twin */
/* True if the process that dials on this port is not the one of its replica to which the destination is connected. */
bool tc_live_twin_refuses(const struct tc_live_port *port);
void tc_live_twins_free(struct tc_live *live); /* keeps the rest of their output */

/* ---- machine.c ---- */

/* TC_ACT_MACHINE. If the world has no machines, it only adds a note. */
void tc_live_machine_act(struct tc_live *live, const struct tc_action *action);
void tc_live_machines_free(struct tc_live *live);
/* Fills in the next TC_EV_EFFECT that is due, which the caller must send. False: there is none. */
bool tc_live_next_effect(struct tc_live *live, struct tc_event *event);
/* TC_ACT_NODE: does the machine's part of the action, and returns the verb for the node's process. */
enum tc_verb tc_live_machine_prepare(struct tc_live *live, const struct tc_action *action);

/* ---- verify.c ---- */

/* Starts the worker thread. TC_EMEMORY, TC_EIO. */
int tc_live_verify_open(struct tc_live *live, struct tc_error *err);
/* TC_ACT_VERIFY: copies the frame for the worker; TC_EV_VERIFIED reports the result. If there is no room, the result is
 * "not verified". */
void tc_live_verify_ask(struct tc_live *live, uint64_t token, struct tc_slice frame);
bool tc_live_verify_busy(const struct tc_live *live); /* true while results are pending */
void tc_live_verify_free(struct tc_live *live);       /* stops the worker and discards pending jobs */

/* ---- watch.c ---- */

/* Starts the watchdog thread if `hung` is configured. TC_EMEMORY, TC_EIO. */
int tc_live_watch_open(struct tc_live *live, struct tc_error *err);
void tc_live_watch_begin(struct tc_live_watch *watch,
                         uint64_t now_ns); /* call it when a step begins; watch may be NULL */
void tc_live_watch_end(struct tc_live_watch *watch);
void tc_live_watch_free(struct tc_live *live);

#endif
