/* The simulated world: replicas, clients, disks and links in one process, under virtual time. It drives an engine with
 * the same events, actions and bytes as the live world, so scripts and oracles work unchanged. All randomness comes
 * from one seed: the same configuration gives the same run, to the byte.
 *
 * The man in the middle sits at the sender: a node's bytes reach the engine at once, the engine's bytes reach a node
 * after the link's latency. Links behave like TCP: bytes arrive in order and complete. Loss is a connection that
 * breaks, with the bytes in flight, and is dialled again.
 *
 * Pure: no I/O, no clock, no other source of randomness. */
#ifndef TC_SIM_H
#define TC_SIM_H

#include "models.h"
#include "proxy/base/meter.h"
#include "proxy/engine/world.h"
#include "reference/replica/instance.h"

struct tc_sim_load {
    uint32_t clients;
    double rate_per_s;       /* > 0: open loop over all clients */
    uint32_t value_bytes;    /* 0 = 64 */
    uint32_t keys;           /* 0 = 1000 */
    uint64_t think_ns;       /* closed loop */
    uint64_t timeout_ns;     /* until the first retransmission; 0 = 300 ms; doubles up to 2 s */
    uint64_t operations_max; /* of all clients together; 0: no end */
};

/* Buffers that consecutive simulations reuse; they hold no data between two runs. NULL if out of memory. Free after the
 * last simulation; safe on NULL. */
struct tc_sim_memory;
struct tc_sim_memory *tc_sim_memory_new(void);
void tc_sim_memory_free(struct tc_sim_memory *memory);

#define TC_SIM_OVERRUN 4 /* times decisions_max: how far a run continues while other replicas are cut off */

/* Hooks of the session (proxy/run/session/watch.h). Zeroed: none. */
struct tc_sim_watch {
    void *self;
    void (*meter)(void *self, const struct tc_meter *meter);
    /* If set, a run that has reached decisions_max goes on until `least_ns`, and until the requests that correct
     * clients had open then are answered, or until this returns true. */
    bool (*has_failed)(void *self);
    uint64_t least_ns;
};

struct tc_sim_config {
    struct tc_sim_memory *memory; /* borrowed, by one simulation at a time; NULL: the simulation allocates its own */
    struct tc_engine *engine;
    struct tc_sink sink;
    struct tc_sim_watch watch;
    const struct tc_step_guard *guard; /* NULL: a crash of a replica ends the process */
    const struct tc_protocol *protocol;
    struct tc_protocol_env env; /* borrowed; keys must hold the secret keys of all nodes: tc_sim_keys */
    uint64_t seed;
    uint64_t bugs; /* of every replica, see reference/replica/bugs.h */
    /* A phase of TC_NEVER_NS does not end by itself. start_timeout_ns 0 = 10 s. */
    struct tc_world_plan plan;
    /* The run ends once n - f replicas have executed this many sequence numbers beyond the highest one executed when
     * the attack began (the first phase after `before`, which must end). It also ends once f + 1 replicas have executed
     * TC_SIM_OVERRUN times as many: the others are then cut off, and only a distant checkpoint would bring them back.
     * At the latest it ends with the plan. 0: only with the plan. */
    uint64_t decisions_max;
    struct tc_sim_load load;
    struct tc_sim_network network;
    struct tc_signature_cost *signatures; /* borrowed; NULL: signatures cost nothing */
    struct tc_sim_disk disk;
    struct tc_sim_clock clocks[TC_NODES_MAX];
    /* Called every 1024 events; true ends the run. NULL: not called. */
    bool (*interrupted)(void *self);
    void *interrupted_self;
};

/* Sets a network and disks like those of one data centre: latency 0.2 to 0.6 ms, a sync 0.1 to 0.2 ms. */
void tc_sim_defaults(struct tc_sim_config *config);

/* Adds the secret keys of n replicas and the clients to the keyring, from the seed. TC_EUSAGE: too many clients. */
int tc_sim_keys(struct tc_keyring *keys, const struct tc_cluster *cluster, uint64_t seed);

struct tc_sim;

/* Checks and copies the configuration. TC_EUSAGE: a value is out of range; TC_EUNSUPPORTED: the protocol has no
 * reference replica or no client; TC_EMEMORY. */
int tc_sim_open(const struct tc_sim_config *config, struct tc_sim **out, struct tc_error *err);

/* Runs the whole plan, then sends the engine STOP. May be called once. TC_EINTERRUPTED: `interrupted` returned true,
 * and the run was ended in order; TC_EMEMORY; the engine's errors are passed on. A replica that fails, crashes or
 * loops exits, as its process would: that is an observation, not an error. A loop of a correct replica ends the run. */
int tc_sim_run(struct tc_sim *sim, struct tc_error *err);

/* Virtual nanoseconds since the start. */
uint64_t tc_sim_now_ns(const struct tc_sim *sim);

/* The faults that took effect, by what they may cost. */
struct tc_sim_faults {
    uint64_t repeated;            /* messages that were duplicated */
    uint64_t withheld;            /* votes that were dropped or overtaken for long */
    struct tc_nodeset voters;     /* their senders */
    uint64_t delayed, delayed_ns; /* messages that were held for at most an eighth of the view timer; the sum */
    uint64_t harmful;             /* all others */
};

struct tc_sim_stats {
    uint64_t events, writes, bytes; /* events handled; writes and bytes sent on links */
    uint64_t connections, cuts;     /* opened; broken by the network */
    uint64_t syncs, records_lost;   /* disk syncs; records lost in crashes */
    uint64_t operations;
    struct tc_sim_faults faults;
};
const struct tc_sim_stats *tc_sim_stats(const struct tc_sim *sim);

/* The copy that tc_sim_open made. */
const struct tc_sim_config *tc_sim_config_of(const struct tc_sim *sim);

/* Does not free the engine. Safe on NULL. */
void tc_sim_free(struct tc_sim *sim);

#endif
