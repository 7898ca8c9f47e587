/* Replicas as processes: boot, steps, pause and exit. The disk survives an exit. */
#include "internal.h"
#include "proxy/base/array.h"
#include "proxy/base/names.h"

#include <stdio.h>
#include <stdlib.h>

#define BOOT_NS      UINT64_C(2000000) /* from a restart to the first step */
#define KILLED       (-9)
#define EXIT_REFUSED 70
#define TIMERS_MAX   10000 /* of one replica in a virtual millisecond: more keep the time from advancing */

/* ---- steps ---- */

static void schedule_deadline(struct tc_sim *sim, uint16_t number)
{
    struct tc_sim_node *node = &sim->nodes[number];
    uint64_t at_ns = tc_sim_global_ns(sim, number, sim->replica_class->deadline_ns(node->instance.replica));
    if (at_ns == TC_NEVER_NS)
        return;
    if (at_ns < sim->now_ns)
        at_ns = sim->now_ns;
    if (at_ns >= node->deadline_ns)
        return;
    node->deadline_ns = at_ns;
    tc_sim_push(
        sim, (struct tc_sim_event){
                 .time_ns = at_ns, .kind = TC_SIM_DEADLINE, .node = number, .use = node->incarnation, .token = at_ns});
}

static void stop_process(struct tc_sim *sim, uint16_t number, int status)
{
    struct tc_sim_node *node = &sim->nodes[number];
    if (!node->up)
        return;
    node->up = false;
    tc_sim_disk_crash(sim, number);
    tc_instance_stop(&node->instance);
    tc_sim_node_lost(sim, number);
    tc_sim_push(sim, (struct tc_sim_event){.time_ns = sim->now_ns,
                                           .kind = TC_SIM_EXIT,
                                           .node = number,
                                           .use = node->incarnation,
                                           .token = (uint64_t)(int64_t)status});
}

/* The protocol's name for the message in a frame; NULL if it has none. */
static const char *find_type(struct tc_sim *sim, struct tc_slice frame)
{
    struct tc_message message = {0};
    tc_arena_reset(&sim->memory->verify_arena);
    return sim->protocol->decode(sim->protocol, frame, &sim->memory->verify_arena, &message) ? NULL : message.type;
}

static void send_meter(const struct tc_sim *sim, const struct tc_meter *meter)
{
    if (sim->config.watch.meter)
        sim->config.watch.meter(sim->config.watch.self, meter);
}

static void measure_memory(struct tc_sim *sim, uint16_t number, const struct tc_replica_event *event)
{
    send_meter(sim, &(struct tc_meter){.kind = TC_METER_MEMORY,
                                       .time_ns = sim->now_ns,
                                       .node = number,
                                       .memory = {.bytes = sim->nodes[number].instance.heap.bytes,
                                                  .peer = event->peer,
                                                  .frame = event->bytes,
                                                  .type = find_type(sim, event->bytes)}});
}

/* Ends a replica that crashed or looped. The text of its exit is recorded, so it is the same in every build. */
static void fail_process(struct tc_sim *sim, uint16_t number, const struct tc_replica_event *event,
                         struct tc_step_failure failure)
{
    static const char *const events[] = {[TC_REPLICA_RECORD] = "a record of its disk",
                                         [TC_REPLICA_START] = "its start",
                                         [TC_REPLICA_FRAME] = "a malformed message",
                                         [TC_REPLICA_TIMER] = "its timer",
                                         [TC_REPLICA_LINK] = "a new connection"};
    struct tc_sim_node *node = &sim->nodes[number];
    const char *type = event->kind == TC_REPLICA_FRAME ? find_type(sim, event->bytes) : NULL;
    char from[8], to[8], link[24] = "";
    if (event->kind == TC_REPLICA_FRAME)
        snprintf(link, sizeof link, " (%s→%s)", tc_node_name(event->peer, from), tc_node_name(number, to));
    snprintf(node->failure, sizeof node->failure, "%s on %s%s", failure.name, type ? type : events[event->kind], link);
    node->has_looped = failure.is_endless;
    if (number >= TC_CLIENT_FIRST) /* of a model: no oracle judges it */
        tc_sim_fail(sim, TC_ESCRIPT, "client c%d failed: %s", number - TC_CLIENT_FIRST, node->failure);
    send_meter(sim, &(struct tc_meter){
                        .kind = TC_METER_PLACE, .time_ns = sim->now_ns, .node = number, .place = failure.place});
    stop_process(sim, number, -failure.signal);
}

/* Ends a model's node whose handler failed. No oracle judges a client, so that ends the run. */
static void fail_script(struct tc_sim *sim, uint16_t number)
{
    struct tc_sim_node *node = &sim->nodes[number];
    const char *place;
    snprintf(node->failure, sizeof node->failure, "%s", sim->replica_class->failure(node->instance.replica, &place));
    node->is_exhausted = sim->replica_class->is_exhausted(node->instance.replica);
    if (number >= TC_CLIENT_FIRST)
        tc_sim_fail(sim, TC_ESCRIPT, "%s: client c%d failed: %s", place, number - TC_CLIENT_FIRST, node->failure);
    send_meter(sim, &(struct tc_meter){.kind = TC_METER_PLACE, .time_ns = sim->now_ns, .node = number, .place = place});
    stop_process(sim, number, EXIT_REFUSED);
}

/* Whether the replica's timer is due again and again without any time passing. */
static bool is_spinning(const struct tc_sim *sim, struct tc_sim_node *node)
{
    const uint64_t now_ms = sim->now_ns / 1000000;
    node->timers = node->timer_ms == now_ms ? node->timers + 1 : 1;
    node->timer_ms = now_ms;
    return node->timers > TIMERS_MAX;
}

void tc_sim_replica_step(struct tc_sim *sim, uint16_t number, enum tc_replica_event_kind kind, uint16_t peer,
                         struct tc_slice bytes)
{
    struct tc_sim_node *node = &sim->nodes[number];
    const struct tc_replica_event event = {
        .kind = kind, .now_ns = tc_sim_local_ns(sim, number, sim->now_ns), .peer = peer, .bytes = bytes};
    struct tc_outputs outputs = {0};
    if (!node->up)
        return;
    if (kind == TC_REPLICA_TIMER && is_spinning(sim, node)) {
        fail_process(sim, number, &event, (struct tc_step_failure){-KILLED, true, "endless loop", ""});
        return;
    }
    const int status = tc_instance_step(&node->instance, &event, &outputs);
    if (node->instance.failure.signal != 0) {
        fail_process(sim, number, &event, node->instance.failure);
        return;
    }
    if (status == TC_ESCRIPT) {
        fail_script(sim, number);
        return;
    }
    if (status < 0) {
        tc_sim_complain(sim, number, TC_NODE_NONE, "cannot go on: %s", tc_error_text(status));
        stop_process(sim, number, EXIT_REFUSED);
        return;
    }
    if (kind == TC_REPLICA_FRAME && !sim->is_model && ++node->frames % TC_METER_FRAMES == 0)
        measure_memory(sim, number, &event);
    tc_sim_outputs(sim, number, &outputs);
    schedule_deadline(sim, number);
}

void tc_sim_deadline(struct tc_sim *sim, const struct tc_sim_event *event)
{
    struct tc_sim_node *node = &sim->nodes[event->node];
    if (!tc_sim_is_current(sim, event) || event->token != node->deadline_ns)
        return;
    node->deadline_ns = TC_NEVER_NS;
    if (tc_sim_global_ns(sim, event->node, sim->replica_class->deadline_ns(node->instance.replica)) > sim->now_ns)
        schedule_deadline(sim, event->node); /* the replica set a later one */
    else
        tc_sim_replica_step(sim, event->node, TC_REPLICA_TIMER, TC_NODE_NONE, (struct tc_slice){0});
}

/* ---- boot and exit ---- */

void tc_sim_boot_soon(struct tc_sim *sim, uint16_t node, uint64_t delay_ns)
{
    tc_sim_push(sim, (struct tc_sim_event){.time_ns = sim->now_ns + delay_ns,
                                           .kind = TC_SIM_BOOT,
                                           .node = node,
                                           .use = ++sim->nodes[node].boots});
}

void tc_sim_boot(struct tc_sim *sim, const struct tc_sim_event *event)
{
    const uint16_t number = event->node;
    struct tc_sim_node *node = &sim->nodes[number];
    const struct tc_replica_config config = {.id = number, .env = sim->config.env, .bugs = sim->config.bugs};
    struct tc_error err = {0};
    if (node->up || event->use != node->boots)
        return;
    const int status = tc_instance_start(&node->instance, sim->replica_class, &config, sim->config.guard, &err);
    if (status < 0) {
        tc_sim_fail(sim, status, "replica %u does not start: %s", number, err.text);
        return;
    }
    node->up = true;
    node->incarnation++;
    node->turns_end = &node->turns;
    node->synced_ns = 0;
    node->deadline_ns = TC_NEVER_NS;
    tc_sim_step(sim, &(struct tc_event){.kind = TC_EV_NODE_UP, .node = number, .incarnation = node->incarnation});
    for (size_t i = 0; i < node->disk_count; i++)
        tc_sim_replica_step(sim, number, TC_REPLICA_RECORD, TC_NODE_NONE,
                            (struct tc_slice){node->disk[i]->data, node->disk[i]->len});
    tc_sim_replica_step(sim, number, TC_REPLICA_START, TC_NODE_NONE, (struct tc_slice){0});
    tc_sim_dial_all(sim, number);
}

void tc_sim_exited(struct tc_sim *sim, const struct tc_sim_event *event)
{
    struct tc_sim_node *node = &sim->nodes[event->node];
    tc_sim_step(sim, &(struct tc_event){.kind = TC_EV_NODE_EXIT,
                                        .text = node->failure,
                                        .is_endless = node->has_looped || node->is_exhausted,
                                        .node = event->node,
                                        .incarnation = event->use,
                                        .status = (int)(int64_t)event->token});
    /* Each further replica that loops would cost the guard's time again. */
    sim->finished |=
        node->has_looped && !tc_nodeset_has(&tc_engine_faults(sim->config.engine)->signed_for, event->node);
    node->failure[0] = '\0';
    node->has_looped = false;
    node->is_exhausted = false;
}

/* ---- pausing ---- */

bool tc_sim_defer(struct tc_sim *sim, uint16_t number, const struct tc_sim_event *event)
{
    struct tc_sim_node *node = &sim->nodes[number];
    if (!node->paused)
        return false;
    if (!TC_RESERVE(node->deferred, node->deferred_size, node->deferred_count + 1)) {
        tc_sim_fail(sim, TC_EMEMORY, "no memory for the events of a paused node");
        return false;
    }
    node->deferred[node->deferred_count++] = *event;
    return true;
}

/* Delivers the deferred events in their order; those of an earlier incarnation are ignored by their handlers. */
static void resume_process(struct tc_sim *sim, uint16_t number)
{
    struct tc_sim_node *node = &sim->nodes[number];
    node->paused = false;
    for (size_t i = 0; i < node->deferred_count; i++) {
        node->deferred[i].time_ns = sim->now_ns;
        tc_sim_push(sim, node->deferred[i]);
    }
    node->deferred_count = 0;
}

/* ---- actions of the engine ---- */

void tc_sim_node_act(struct tc_sim *sim, uint16_t number, enum tc_verb verb)
{
    struct tc_sim_node *node = &sim->nodes[number];
    const bool replica = number < sim->cluster->n;
    const bool client = number >= TC_CLIENT_FIRST && number < TC_CLIENT_FIRST + sim->client_count;
    if (verb == TC_PAUSE && (client || (replica && node->up))) {
        node->paused = true;
    } else if (verb == TC_RESUME && (client || replica)) {
        resume_process(sim, number);
    } else if (replica && (verb == TC_STOP || verb == TC_KILL || verb == TC_RESTART || verb == TC_WIPE)) {
        node->boots++; /* cancels a scheduled boot */
        stop_process(sim, number, KILLED);
        resume_process(sim, number);
        if (verb == TC_WIPE)
            tc_sim_disk_wipe(sim, node);
        if (verb == TC_RESTART)
            tc_sim_boot_soon(sim, number, BOOT_NS);
    } else if (!replica || verb != TC_PAUSE) {
        tc_sim_note(sim, TC_NOTE_NO_EFFECT, "a process that is not simulated was to be paused, killed or restarted");
    }
}

static void free_node(struct tc_sim *sim, struct tc_sim_node *node)
{
    tc_instance_stop(&node->instance);
    tc_sim_turns_drop(sim, node);
    tc_sim_disk_wipe(sim, node);
    for (size_t k = 0; k < node->deferred_count; k++)
        tc_sim_event_drop(sim, &node->deferred[k]);
    free(node->deferred);
    free(node->disk);
}

void tc_sim_nodes_free(struct tc_sim *sim)
{
    for (uint32_t i = 0; sim->nodes && i < sim->cluster->n; i++)
        free_node(sim, &sim->nodes[i]);
    for (uint32_t i = 0; sim->nodes && i < sim->config.load.clients; i++)
        free_node(sim, &sim->nodes[TC_CLIENT_FIRST + i]);
    free(sim->nodes);
}
