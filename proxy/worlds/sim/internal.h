/* Declarations shared by the files of the simulation; private to this folder.
 *
 * sim.c      opening, the loop, phases, freeing
 * heap.c     events and the bytes they carry
 * engine.c   engine steps and their actions
 * pair.c     pairs of connections: dialling, accepting, closing
 * stream.c   bytes on a connection, and the frames that a node reads from them
 * network.c  how long they take
 * replica.c  replicas as processes: boot, steps, exit
 * disk.c     a step's outputs, held back until its records are synced
 * client.c   the load's clients */
#ifndef TC_SIM_INTERNAL_H
#define TC_SIM_INTERNAL_H

#include "proxy/base/arena.h"
#include "proxy/base/nodeset.h"
#include "proxy/base/notes.h"
#include "proxy/protocol/registry/registry.h"
#include "reference/replica/client_operations.h"
#include "sim.h"

#define TC_SIM_NONE UINT32_MAX

#define TC_SIM_REDIAL_MAX_NS UINT64_C(1250000000) /* the longest wait before a lost connection is dialled again */

#define TC_SIM_SPARE 6 /* size classes of reused blobs: 256 << 0 … 5 bytes; larger ones are freed */

/* Reference-counted bytes. */
struct tc_sim_blob {
    uint32_t references;
    uint32_t len;
    uint8_t data[];
};

enum tc_sim_event_kind {
    TC_SIM_BYTES,     /* arrive at the node that holds this end of the connection */
    TC_SIM_END,       /* the end of the stream arrives there (ok: a reset) */
    TC_SIM_DIAL,      /* the engine's dial reaches its target */
    TC_SIM_CONNECTED, /* a node's own dial was accepted */
    TC_SIM_CLOSED,    /* the engine is notified that a connection closed (ok: a reset) */
    TC_SIM_REDIAL,    /* `node` dials `peer` */
    TC_SIM_DEADLINE,  /* a replica's timer; token: the time it was set for */
    TC_SIM_SYNCED,    /* the oldest waiting outputs of a replica are synced */
    TC_SIM_CLIENT,    /* a client's operation or retransmission is due; token as above */
    TC_SIM_RESUME,    /* the engine reads again: it receives the buffered bytes */
    TC_SIM_ACT,       /* the engine pauses, kills or restarts `node`: token is the verb */
    TC_SIM_BOOT,
    TC_SIM_EXIT,     /* the engine is notified that `node` exited */
    TC_SIM_VERIFIED, /* the engine receives the result of a signature check: token, ok */
    TC_SIM_PHASE,
    TC_SIM_TICK,
    TC_SIM_STABLE
};

struct tc_sim_event {
    uint64_t time_ns, order;
    enum tc_sim_event_kind kind : 8;
    bool ok;
    uint16_t node, peer;
    uint32_t conn;
    uint32_t use; /* use of the connection's pair, or the node's incarnation: an event of an earlier one is ignored */
    union {
        struct tc_sim_blob *blob;
        uint64_t token;
    };
};

/* One end of a pair, as the engine numbers them: 0 near (the dialler's), 1 far (the target's). */
struct tc_sim_side {
    bool open;        /* was connected to a node; stays true after the close */
    bool dialling;    /* far: the engine is dialling the target */
    bool deaf;        /* drops all bytes that arrive, except the end of the stream */
    bool node_gone;   /* the node closed its end */
    bool engine_gone; /* the engine closed its end, or was notified of the close */
    bool reset_notified;
    bool read_stopped;
    uint16_t node, named; /* the node at this end; its peer, as it believes */
    uint64_t last_ns;     /* arrival time of the last write */
    uint8_t *in;          /* received part of a frame */
    size_t in_len, in_size;
    uint8_t *wait; /* sent by the node while the engine did not read */
    size_t wait_len, wait_size;
};

struct tc_sim_pair {
    bool used;
    uint32_t use, next_free;
    struct tc_sim_side side[2];
};

/* A node's own connection to a replica. */
struct tc_sim_link {
    uint32_t pair; /* TC_SIM_NONE: not connected */
    bool connected;
    uint64_t backoff_ns, up_at_ns, attempts;
};

/* The outputs of one step that wait for a sync, in one blob. */
struct tc_sim_turn {
    struct tc_sim_turn *next;
    struct tc_sim_blob *blob; /* the memory that holds this turn */
    size_t count;
    struct tc_output *outputs;
};

struct tc_sim_node {
    struct tc_instance instance; /* not running: a client, or a replica that is down */
    char failure[208];           /* why it exited by itself; "": it did not */
    bool has_looped;
    bool is_exhausted; /* a model's node ran out of instructions */
    uint64_t frames;   /* handled */
    uint64_t timer_ms; /* the virtual millisecond of its last timer, and its timers in that */
    uint32_t timers;
    bool up, paused;
    uint32_t incarnation, boots; /* boots: number of the BOOT event that is valid; earlier ones are ignored */
    struct tc_sim_turn *turns, **turns_end;
    uint64_t synced_ns;   /* time at which the last turn is synced */
    uint64_t deadline_ns; /* virtual time of the DEADLINE event in the heap */
    struct tc_sim_blob **disk;
    size_t disk_count, disk_size;
    uint64_t syncs, executed;
    struct tc_sim_event *deferred; /* events that arrived while the node was paused */
    size_t deferred_count, deferred_size;
};

struct tc_sim_client {
    uint64_t views[TC_REPLICAS_MAX];
    uint64_t view, timestamp, started;
    bool busy, to_all;
    uint64_t due_ns, retransmit_at_ns, timeout_ns;
    uint64_t wake_ns; /* time of the CLIENT event in the heap */
    struct tc_arena arena;
    struct tc_wire_request request;
    struct tc_nodeset answered;
    uint8_t answers[TC_REPLICAS_MAX][TC_VALUE_SIZE];
    struct tc_operation_memory memory;
};

struct tc_sim_memory {
    struct tc_sim_blob *spare[TC_SIM_SPARE]; /* free lists, by size class */
    struct tc_sim_event *heap;
    size_t heap_size;
    struct tc_arena arena; /* hellos, replies */
    struct tc_arena verify_arena;
};

struct tc_sim {
    struct tc_sim_config config;
    struct tc_sim_memory *memory; /* the configuration's, or its own */
    const struct tc_cluster *cluster;
    const struct tc_protocol *protocol; /* the engine's */
    const struct tc_protocol *spoken;   /* the nodes': the same, or the built-in one that `protocol` describes */
    const struct tc_replica_class *replica_class;
    const struct tc_node_wire *wire;
    bool is_model; /* clients are instances of replica_class, too */
    uint64_t now_ns, next_order;
    size_t heap_count; /* of memory->heap */
    int status;
    struct tc_error error;
    bool finished, interrupted;
    /* phases */
    bool phases_started, phase_begun, is_phase_cut;
    uint32_t phase_next;
    uint64_t phase_end_ns;
    uint64_t enough, overrun; /* sequence numbers that end the run, see decisions_max; UINT64_MAX: none */
    uint64_t enough_ns;       /* when they were reached; 0: not yet */
    /* connections */
    struct tc_sim_pair *pairs;
    uint32_t pair_count, pair_size, pair_free; /* 1 + first free one */
    struct tc_sim_link *links;                 /* [dialler index * n + target] */
    uint64_t *link_free_ns, *link_count;       /* bandwidth; writes so far: [from index * nodes + to index] */
    uint64_t *link_key;                        /* of latencies, likewise; 0: not yet */
    uint64_t uplink_free_ns[TC_NODES_MAX];
    uint64_t accepted;
    /* nodes */
    struct tc_sim_node *nodes; /* TC_NODES_MAX */
    struct tc_sim_client *clients;
    uint32_t client_count;
    uint32_t *newest;     /* pair + 1 by which a replica answers a client: [replica * client_count + client] */
    uint64_t started;     /* operations, all clients */
    uint64_t interval_ns; /* open loop */
    struct tc_operation_maker maker;
    struct tc_sim_stats stats;
};

/* ---- sim.c ---- */

/* Ends the run with this status, unless an earlier failure set one. Returns the status of the run. */
int tc_sim_fail(struct tc_sim *sim, int status, const char *format, ...) __attribute__((cold, format(printf, 3, 4)));
/* Updates the phases from an observation: the first decision starts them, decisions_max counted from the start of the
 * attack ends the run. */
/* Ends the present phase as soon as the engine's step is over. */
void tc_sim_cut_phase(struct tc_sim *sim);
void tc_sim_phase_observe(struct tc_sim *sim, const struct tc_observation *observation);

/* A node's index in tables of all nodes: replicas first, then clients. */
static inline uint32_t tc_sim_node_index(const struct tc_sim *sim, uint16_t node)
{
    return node < TC_CLIENT_FIRST ? node : sim->cluster->n + (uint32_t)(node - TC_CLIENT_FIRST);
}

/* The connection that `node` keeps to replica `to`. */
static inline struct tc_sim_link *tc_sim_link(struct tc_sim *sim, uint16_t node, uint16_t to)
{
    return &sim->links[(size_t)tc_sim_node_index(sim, node) * sim->cluster->n + to];
}

/* The entry of sim->newest for `replica` and `client`; NULL if that is no client of the load. */
static inline uint32_t *tc_sim_newest(struct tc_sim *sim, uint16_t replica, uint16_t client)
{
    if (client < TC_CLIENT_FIRST || client - TC_CLIENT_FIRST >= (int)sim->client_count || replica >= sim->cluster->n)
        return NULL;
    return &sim->newest[(size_t)replica * sim->client_count + (client - TC_CLIENT_FIRST)];
}

/* ---- heap.c ---- */

/* Adds an event to the heap. If out of memory, drops the event's blob and ends the run. */
void tc_sim_push(struct tc_sim *sim, struct tc_sim_event event);
/* The earliest event; call only if there is one. */
struct tc_sim_event tc_sim_pop(struct tc_sim *sim);
struct tc_sim_blob *tc_sim_blob_new(struct tc_sim *sim, struct tc_slice bytes); /* NULL: out of memory */
struct tc_sim_blob *tc_sim_blob_take(struct tc_sim *sim, size_t len);           /* the same, uninitialised */
void tc_sim_blob_drop(struct tc_sim *sim, struct tc_sim_blob *blob);            /* safe on NULL */
/* Releases the blob of an event that is not handled. */
void tc_sim_event_drop(struct tc_sim *sim, struct tc_sim_event *event);
/* Appends to a growing buffer. False: out of memory. */
bool tc_sim_append(uint8_t **data, size_t *len, size_t *size, struct tc_slice bytes);

/* ---- engine.c ---- */

/* Steps the engine with one event at the present time and performs the actions. An engine error ends the run. */
void tc_sim_step(struct tc_sim *sim, struct tc_event *event);
void tc_sim_observe(struct tc_sim *sim, const struct tc_observation *observation); /* one reported by a node */
/* Reports a node's complaint about a peer, as its process would print it. */
void tc_sim_complain(struct tc_sim *sim, uint16_t node, uint16_t peer, const char *format, ...)
    __attribute__((cold, format(printf, 4, 5)));
/* Reports a note of the simulation itself. */
void tc_sim_note(struct tc_sim *sim, enum tc_note_kind kind, const char *text);

/* ---- pair.c ---- */

/* A node that starts dials every other replica. REDIAL starts one such dial; CONNECTED is its success, on which the
 * node sends its hello. A failed dial is repeated after a backoff. */
void tc_sim_dial_all(struct tc_sim *sim, uint16_t node);
void tc_sim_redial(struct tc_sim *sim, const struct tc_sim_event *event);
/* Whether every running replica is connected to every other running one. */
bool tc_sim_all_linked(const struct tc_sim *sim);
/* Resets the backoff of all links, so that the next broken connection is dialled again soon. */
void tc_sim_reset_backoffs(struct tc_sim *sim);
void tc_sim_connected(struct tc_sim *sim, const struct tc_sim_event *event);
/* The engine dials a connection's target; DIAL is the arrival there. */
void tc_sim_dial(struct tc_sim *sim, uint32_t conn, uint16_t to);
void tc_sim_dial_arrives(struct tc_sim *sim, const struct tc_sim_event *event);
/* The engine closes a connection. END: the node receives the end of the stream; CLOSED: the engine does. */
void tc_sim_close(struct tc_sim *sim, uint32_t conn, bool reset);
void tc_sim_end_arrives(struct tc_sim *sim, const struct tc_sim_event *event);
void tc_sim_closed(struct tc_sim *sim, const struct tc_sim_event *event);
void tc_sim_reset_soon(struct tc_sim *sim, uint32_t conn); /* notifies the engine with CLOSED */
void tc_sim_cut(struct tc_sim *sim, uint32_t conn);        /* breaks it for both nodes */
void tc_sim_node_lost(struct tc_sim *sim, uint16_t node);  /* closes all connections of a node that exited */
/* The node closes its side. */
void tc_sim_node_close(struct tc_sim *sim, uint32_t conn);
/* The connection's side, or NULL if its pair is free or in another use. */
struct tc_sim_side *tc_sim_side(struct tc_sim *sim, uint32_t conn, uint32_t use);
/* Frees all pairs. */
void tc_sim_pairs_free(struct tc_sim *sim);

/* ---- stream.c ---- */

void tc_sim_write(struct tc_sim *sim, uint32_t conn, struct tc_slice bytes);     /* from the engine */
void tc_sim_node_send(struct tc_sim *sim, uint32_t conn, struct tc_slice bytes); /* from a node */
/* From a node, over its connection to `to`; dropped if there is none. */
void tc_sim_node_send_to(struct tc_sim *sim, uint16_t from, uint16_t to, struct tc_slice bytes);
/* BYTES: the node splits them into frames and handles each. */
void tc_sim_arrive(struct tc_sim *sim, const struct tc_sim_event *event);
/* The engine stops or resumes reading a connection; bytes sent in between are buffered. */
void tc_sim_read_stop(struct tc_sim *sim, uint32_t conn, bool stop);
void tc_sim_read_rest(struct tc_sim *sim, uint32_t conn); /* passes the buffered bytes to the engine */

/* ---- network.c ---- */

/* Latency of the k-th write from `from` to `to`, with the extra delay before GST. */
uint64_t tc_sim_latency_ns(const struct tc_sim *sim, uint16_t from, uint16_t to, uint64_t k);
/* The same for a write of `bytes` bytes, with the time that signatures, bandwidth and lost packets add. */
uint64_t tc_sim_travel_ns(struct tc_sim *sim, uint16_t from, uint16_t to, uint64_t k, size_t bytes);
/* Whether the connection breaks at the k-th write (only before GST). */
bool tc_sim_breaks(const struct tc_sim *sim, uint16_t from, uint16_t to, uint64_t k);
/* Convert between a node's clock and virtual time. */
uint64_t tc_sim_local_ns(const struct tc_sim *sim, uint16_t node, uint64_t now_ns);
uint64_t tc_sim_global_ns(const struct tc_sim *sim, uint16_t node, uint64_t local_ns);

/* ---- replica.c ---- */

/* Schedules BOOT, which creates the replica and replays its disk. */
void tc_sim_boot_soon(struct tc_sim *sim, uint16_t node, uint64_t delay_ns);
void tc_sim_boot(struct tc_sim *sim, const struct tc_sim_event *event);
/* EXIT: notifies the engine that the process exited. */
void tc_sim_exited(struct tc_sim *sim, const struct tc_sim_event *event);
/* ACT: pauses, resumes, kills, restarts or wipes a node. */
void tc_sim_node_act(struct tc_sim *sim, uint16_t node, enum tc_verb verb);
void tc_sim_nodes_free(struct tc_sim *sim);
/* Steps a running replica and handles its outputs; a failed step ends its process. */
void tc_sim_replica_step(struct tc_sim *sim, uint16_t node, enum tc_replica_event_kind kind, uint16_t peer,
                         struct tc_slice bytes);
/* DEADLINE: a replica's timer; ignored if the timer was set anew. */
void tc_sim_deadline(struct tc_sim *sim, const struct tc_sim_event *event);
/* Keeps the event for later if the node is paused. False: it is not. */
bool tc_sim_defer(struct tc_sim *sim, uint16_t node, const struct tc_sim_event *event);

/* Whether the node still runs in the incarnation that the event belongs to. */
static inline bool tc_sim_is_current(const struct tc_sim *sim, const struct tc_sim_event *event)
{
    return sim->nodes[event->node].up && sim->nodes[event->node].incarnation == event->use;
}

/* ---- disk.c ---- */

/* Sends a step's outputs: at once if there is nothing to sync, else on SYNCED. */
void tc_sim_outputs(struct tc_sim *sim, uint16_t node, const struct tc_outputs *outputs);
void tc_sim_synced(struct tc_sim *sim, const struct tc_sim_event *event);
void tc_sim_disk_crash(struct tc_sim *sim, uint16_t node); /* loses or keeps the records that were not synced */
void tc_sim_disk_wipe(struct tc_sim *sim, struct tc_sim_node *node);
/* Drops the outputs that wait for a sync. */
void tc_sim_turns_drop(struct tc_sim *sim, struct tc_sim_node *node);

/* ---- client.c ---- */

/* Allocates the load's clients (TC_EMEMORY). */
int tc_sim_clients_open(struct tc_sim *sim);
void tc_sim_clients_start(struct tc_sim *sim);
/* CLIENT: sends the next operation, or retransmits. */
void tc_sim_client_due(struct tc_sim *sim, const struct tc_sim_event *event);
/* A client's connection to a replica is up; a client receives a replica's frame. */
void tc_sim_client_linked(struct tc_sim *sim, uint16_t node, uint16_t replica);
void tc_sim_client_receive(struct tc_sim *sim, uint16_t node, uint16_t replica, struct tc_slice frame);
/* Keeps count of what a model's client reports. */
void tc_sim_client_observe(struct tc_sim *sim, const struct tc_observation *observation);
/* Whether a correct client still waits for an operation that was due before this time. */
bool tc_sim_clients_wait(const struct tc_sim *sim, uint64_t before_ns);
void tc_sim_clients_free(struct tc_sim *sim);

#endif
