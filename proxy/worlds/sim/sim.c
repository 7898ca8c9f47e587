#include "sim.h"

#include "internal.h"
#include "proxy/protocol/groups.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define START_NS       UINT64_C(10000000000)
#define TICK_NS        UINT64_C(250000000)
#define STABLE_LOOK_NS UINT64_C(5000000)
#define ASK_EVENTS     1024 /* events between two calls of config.interrupted */
#define SIGMA_MAX      3000
#define DRIFT_MAX      100000
#define CLIENTS_MAX    (TC_NODES_MAX - TC_CLIENT_FIRST)
#define LATENCY_MAX_NS UINT64_C(10000000000000) /* bound that keeps the models' arithmetic within 64 bits */

int tc_sim_fail(struct tc_sim *sim, int status, const char *format, ...)
{
    va_list arguments;
    char text[256];
    if (sim->status)
        return sim->status;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    sim->status = status;
    tc_error_set(&sim->error, status, "%s", text);
    return status;
}

uint64_t tc_sim_now_ns(const struct tc_sim *sim)
{
    return sim->now_ns;
}

const struct tc_sim_stats *tc_sim_stats(const struct tc_sim *sim)
{
    return &sim->stats;
}

const struct tc_sim_config *tc_sim_config_of(const struct tc_sim *sim)
{
    return &sim->config;
}

/* ---- phases ---- */

static void start_phases(struct tc_sim *sim)
{
    sim->phases_started = true;
    tc_sim_push(sim, (struct tc_sim_event){.time_ns = sim->now_ns, .kind = TC_SIM_PHASE});
}

static uint32_t count_executed(const struct tc_sim *sim, uint32_t group, uint64_t sequence)
{
    uint32_t reached = 0;
    for (uint32_t i = 0; i < sim->cluster->n; i++)
        reached += tc_group_of(sim->cluster, i) == group && sim->nodes[i].executed >= sequence;
    return reached;
}

/* In every group, so that one that halts is found out while the others go on. */
static bool has_decided_enough(const struct tc_sim *sim)
{
    const uint32_t f = sim->cluster->f;
    for (uint32_t group = 1; group == 1 || group <= sim->cluster->group_count; group++)
        if (count_executed(sim, group, sim->enough) + f < count_executed(sim, group, 0) &&
            count_executed(sim, group, sim->overrun) <= f)
            return false;
    return true;
}

/* Whether the run goes on although it has decided enough. */
static bool is_prolonged(struct tc_sim *sim)
{
    const struct tc_sim_watch *watch = &sim->config.watch;
    if (!watch->has_failed || watch->has_failed(watch->self))
        return false;
    if (sim->now_ns < watch->least_ns)
        return true;
    sim->enough_ns = sim->enough_ns ? sim->enough_ns : sim->now_ns;
    return tc_sim_clients_wait(sim, sim->enough_ns);
}

/* Called when the attack begins: earlier decisions do not count, as the adversary could not act yet. */
static void start_counting(struct tc_sim *sim)
{
    const uint64_t wanted = sim->config.decisions_max;
    uint64_t before = 0;
    for (uint32_t i = 0; i < sim->cluster->n; i++)
        before = sim->nodes[i].executed > before ? sim->nodes[i].executed : before;
    if (wanted > 0 && wanted <= (UINT64_MAX - before) / TC_SIM_OVERRUN) {
        sim->enough = before + wanted;
        sim->overrun = before + wanted * TC_SIM_OVERRUN;
    }
}

void tc_sim_phase_observe(struct tc_sim *sim, const struct tc_observation *observation)
{
    if (observation->kind != TC_OBS_EXECUTED || observation->node >= sim->cluster->n)
        return;
    uint64_t *executed = &sim->nodes[observation->node].executed;
    if (observation->executed.sequence > *executed) {
        *executed = observation->executed.sequence;
        /* ≥: a state transfer skips sequence numbers */
        if (*executed >= sim->enough && has_decided_enough(sim) && !is_prolonged(sim))
            sim->finished = true;
    }
    if (!sim->phases_started)
        start_phases(sim);
}

/* Enters the next phase; the first one after the first decision or the start timeout. */
static void enter_phase(struct tc_sim *sim)
{
    const struct tc_world_plan *plan = &sim->config.plan;
    uint64_t length_ns = 0;
    if (!sim->phases_started) {
        tc_sim_note(sim, TC_NOTE_NO_DECISION,
                    "no decision within the time for starting: the phases begin all the same");
        sim->phases_started = true;
    }
    if (!sim->phase_begun)
        sim->phase_end_ns = sim->now_ns;
    sim->phase_begun = true;
    if (sim->phase_end_ns > sim->now_ns) /* the event of the start timeout, which no longer matters */
        return;
    if (sim->phase_next > 0 && !sim->is_phase_cut &&
        tc_world_goes_on(plan, (enum tc_run_phase)(sim->phase_next - 1), sim->now_ns)) {
        sim->phase_end_ns += TC_WORLD_STEP_NS;
        tc_sim_push(sim, (struct tc_sim_event){.time_ns = sim->phase_end_ns, .kind = TC_SIM_PHASE});
        return;
    }
    sim->is_phase_cut = false;
    sim->phase_next = tc_world_next_phase(plan, sim->phase_next);
    while (sim->phase_next < TC_RUN_ENDED &&
           (length_ns = tc_world_phase_ns(plan, (enum tc_run_phase)sim->phase_next, sim->now_ns)) == 0)
        sim->phase_next++;
    if (sim->phase_next >= TC_RUN_ENDED) {
        sim->finished = true;
        return;
    }
    const enum tc_run_phase phase = (enum tc_run_phase)sim->phase_next++;
    if (phase > TC_RUN_BEFORE && sim->enough == UINT64_MAX)
        start_counting(sim);
    const bool endless = length_ns > TC_NEVER_NS - sim->phase_end_ns;
    sim->phase_end_ns = endless ? TC_NEVER_NS : sim->phase_end_ns + length_ns;
    tc_sim_push(sim, (struct tc_sim_event){.time_ns = sim->phase_end_ns, .kind = TC_SIM_PHASE});
    tc_sim_step(sim, &(struct tc_event){.kind = TC_EV_PHASE, .phase = phase});
}

void tc_sim_cut_phase(struct tc_sim *sim)
{
    if (sim->is_phase_cut)
        return;
    sim->is_phase_cut = true;
    sim->phase_end_ns = sim->now_ns;
    tc_sim_push(sim, (struct tc_sim_event){.time_ns = sim->now_ns, .kind = TC_SIM_PHASE});
}

static void report_progress(struct tc_sim *sim)
{
    const struct tc_sink *sink = &sim->config.sink;
    if (sink->progress)
        sink->progress(sink->self, sim->now_ns);
    tc_sim_push(sim, (struct tc_sim_event){.time_ns = sim->now_ns + TICK_NS, .kind = TC_SIM_TICK});
}

/* Reports the network as stable once all replicas are connected again: a connection that broke before the global
 * stabilisation time is dialled again only after a backoff. The backoffs are reset, else a break of milliseconds after
 * that time could last a second. */
static void check_stable(struct tc_sim *sim)
{
    const struct tc_sim_network *network = &sim->config.network;
    const uint64_t last_ns = network->gst_ns + network->gst_delay_ns + TC_SIM_REDIAL_MAX_NS;
    const bool ok = sim->now_ns >= last_ns || tc_sim_all_linked(sim);
    if (!ok) {
        tc_sim_push(sim, (struct tc_sim_event){.time_ns = sim->now_ns + STABLE_LOOK_NS, .kind = TC_SIM_STABLE});
        return;
    }
    tc_sim_reset_backoffs(sim);
    tc_sim_step(sim, &(struct tc_event){.kind = TC_EV_NETWORK, .ok = true});
}

/* ---- the loop ---- */

/* Whether a paused process handles the event only when it resumes. The network and the engine continue. */
static bool is_for_process(const struct tc_sim_event *event)
{
    switch (event->kind) {
    case TC_SIM_BYTES:
    case TC_SIM_END:
    case TC_SIM_CONNECTED:
    case TC_SIM_REDIAL:
    case TC_SIM_DEADLINE:
    case TC_SIM_SYNCED:
    case TC_SIM_CLIENT:
        return true;
    default:
        return false;
    }
}

static void resume_reading(struct tc_sim *sim, const struct tc_sim_event *event)
{
    const struct tc_sim_side *side = tc_sim_side(sim, event->conn, event->use);
    if (side && !side->read_stopped)
        tc_sim_read_rest(sim, event->conn);
}

static void handle_event(struct tc_sim *sim, struct tc_sim_event *event)
{
    switch (event->kind) {
    case TC_SIM_BYTES:
        tc_sim_arrive(sim, event);
        break;
    case TC_SIM_END:
        tc_sim_end_arrives(sim, event);
        break;
    case TC_SIM_DIAL:
        tc_sim_dial_arrives(sim, event);
        break;
    case TC_SIM_CONNECTED:
        tc_sim_connected(sim, event);
        break;
    case TC_SIM_CLOSED:
        tc_sim_closed(sim, event);
        break;
    case TC_SIM_REDIAL:
        tc_sim_redial(sim, event);
        break;
    case TC_SIM_DEADLINE:
        tc_sim_deadline(sim, event);
        break;
    case TC_SIM_SYNCED:
        tc_sim_synced(sim, event);
        break;
    case TC_SIM_CLIENT:
        tc_sim_client_due(sim, event);
        break;
    case TC_SIM_RESUME:
        resume_reading(sim, event);
        break;
    case TC_SIM_ACT:
        tc_sim_node_act(sim, event->node, (enum tc_verb)event->token);
        break;
    case TC_SIM_BOOT:
        tc_sim_boot(sim, event);
        break;
    case TC_SIM_EXIT:
        tc_sim_exited(sim, event);
        break;
    case TC_SIM_VERIFIED:
        tc_sim_step(sim, &(struct tc_event){.kind = TC_EV_VERIFIED, .token = event->token, .ok = event->ok});
        break;
    case TC_SIM_PHASE:
        enter_phase(sim);
        break;
    case TC_SIM_TICK:
        report_progress(sim);
        if (sim->phase_begun && tc_world_is_over(&sim->config.plan))
            tc_sim_cut_phase(sim);
        break;
    case TC_SIM_STABLE:
        check_stable(sim);
        break;
    }
}

/* Handles the next event. The engine's deadline precedes events of the same time. */
static void run_next_event(struct tc_sim *sim)
{
    const uint64_t engine_ns = tc_engine_deadline_ns(sim->config.engine);
    if (engine_ns <= sim->memory->heap[0].time_ns) {
        sim->now_ns = engine_ns > sim->now_ns ? engine_ns : sim->now_ns;
        tc_sim_step(sim, &(struct tc_event){.kind = TC_EV_TIMER});
        return;
    }
    struct tc_sim_event event = tc_sim_pop(sim);
    sim->now_ns = event.time_ns;
    if (is_for_process(&event) && tc_sim_defer(sim, event.node, &event))
        return;
    handle_event(sim, &event);
    tc_sim_event_drop(sim, &event);
}

/* Reports the network as unstable. All bytes sent before the global stabilisation time have arrived gst_delay_ns after
 * it: only then is stability checked. */
static void report_unstable(struct tc_sim *sim)
{
    const struct tc_sim_network *network = &sim->config.network;
    if (network->gst_ns == 0)
        return;
    tc_sim_step(sim, &(struct tc_event){.kind = TC_EV_NETWORK, .ok = false});
    tc_sim_push(sim, (struct tc_sim_event){.time_ns = network->gst_ns + network->gst_delay_ns, .kind = TC_SIM_STABLE});
}

/* The longest steps verify a new view: a certificate of each replica for each sequence number of a window. */
static uint32_t get_step_scale(const struct tc_sim *sim)
{
    const uint32_t n = sim->cluster->n, size = n > 4 ? n * n / 16 : 1;
    const uint32_t window = sim->cluster->window < 65536 ? sim->cluster->window / 256 + 1 : 256;
    return size * window * (tc_keyring_scheme(sim->config.env.keys) == TC_SCHEME_KEYED_HASH ? 1 : 8);
}

int tc_sim_run(struct tc_sim *sim, struct tc_error *err)
{
    const uint64_t start_ns = sim->config.plan.start_timeout_ns ? sim->config.plan.start_timeout_ns : START_NS;
    if (sim->config.guard)
        sim->config.guard->begin(get_step_scale(sim));
    for (uint16_t i = 0; i < sim->cluster->n; i++)
        tc_sim_boot_soon(sim, i, 0);
    tc_sim_clients_start(sim);
    report_unstable(sim);
    tc_sim_push(sim, (struct tc_sim_event){.time_ns = start_ns, .kind = TC_SIM_PHASE});
    tc_sim_push(sim, (struct tc_sim_event){.time_ns = TICK_NS, .kind = TC_SIM_TICK});
    if (!sim->config.plan.wait_first_decision)
        start_phases(sim);
    while (!sim->finished && !sim->interrupted && sim->status == 0) {
        run_next_event(sim);
        if (++sim->stats.events % ASK_EVENTS == 0 && sim->config.interrupted)
            sim->interrupted = sim->config.interrupted(sim->config.interrupted_self);
    }
    if (sim->status != TC_EMEMORY)
        tc_sim_step(sim, &(struct tc_event){.kind = TC_EV_STOP});
    if (sim->config.guard)
        sim->config.guard->end();
    const struct tc_error *engine_error = tc_engine_error(sim->config.engine);
    if (sim->status && err)
        *err = sim->error;
    else if (engine_error->code && err)
        *err = *engine_error;
    if (sim->status || engine_error->code)
        return sim->status ? sim->status : engine_error->code;
    return sim->interrupted ? tc_error_set(err, TC_EINTERRUPTED, "interrupted") : 0;
}

/* ---- opening ---- */

void tc_sim_defaults(struct tc_sim_config *config)
{
    config->network.links.latency =
        (struct tc_link_latency){.model = TC_LATENCY_UNIFORM, .min_ns = 200000, .max_ns = 600000};
    config->disk.sync_min_ns = 100000;
    config->disk.sync_max_ns = 200000;
}

int tc_sim_keys(struct tc_keyring *keys, const struct tc_cluster *cluster, uint64_t seed)
{
    if (cluster->n > TC_REPLICAS_MAX || cluster->client_count > CLIENTS_MAX)
        return TC_EUSAGE;
    for (uint32_t i = 0; i < cluster->n + cluster->client_count; i++) {
        const uint32_t node = i < cluster->n ? i : TC_CLIENT_FIRST + i - cluster->n;
        uint8_t secret[TC_SECRET_SEED_SIZE];
        tc_keyring_derive_seed(seed, node, secret);
        const int status = tc_keyring_add_secret(keys, node, secret);
        if (status)
            return status;
    }
    return 0;
}

static int check_latency(const struct tc_link_latency *latency, struct tc_error *err)
{
    if (latency->model == TC_LATENCY_UNIFORM && (latency->min_ns > latency->max_ns || latency->max_ns > LATENCY_MAX_NS))
        return tc_error_set(err, TC_EUSAGE, "latency: expected min <= max <= 10000 s");
    if (latency->model == TC_LATENCY_LOG_NORMAL &&
        (latency->sigma_milli > SIGMA_MAX || latency->median_ns > LATENCY_MAX_NS))
        return tc_error_set(err, TC_EUSAGE, "latency: expected sigma <= 3 and a median of at most 10000 s");
    for (size_t i = 0; latency->model == TC_LATENCY_REGIONS && i < TC_NODES_MAX; i++)
        if (latency->region[i] >= TC_REGIONS_MAX)
            return tc_error_set(err, TC_EUSAGE, "latency: node %zu is in region %u of %d", i, latency->region[i],
                                TC_REGIONS_MAX);
    return 0;
}

static int check_config(const struct tc_sim_config *config, struct tc_error *err)
{
    const struct tc_cluster *cluster = config->env.cluster;
    if (cluster->n == 0 || cluster->n > TC_REPLICAS_MAX || config->load.clients > CLIENTS_MAX)
        return tc_error_set(err, TC_EUSAGE, "a simulation has 1 to %d replicas and at most %d clients", TC_REPLICAS_MAX,
                            CLIENTS_MAX);
    if (config->disk.sync_min_ns > config->disk.sync_max_ns)
        return tc_error_set(err, TC_EUSAGE, "disk: expected sync min <= max");
    for (size_t i = 0; i < TC_NODES_MAX; i++)
        if (config->clocks[i].drift_ppm < -DRIFT_MAX || config->clocks[i].drift_ppm > DRIFT_MAX)
            return tc_error_set(err, TC_EUSAGE, "clock of node %zu: expected a drift within %d ppm", i, DRIFT_MAX);
    return check_latency(&config->network.links.latency, err);
}

static int open_parts(struct tc_sim *sim, struct tc_error *err)
{
    const struct tc_sim_config *config = &sim->config;
    const size_t nodes = config->env.cluster->n + config->load.clients;
    sim->enough = sim->overrun = UINT64_MAX;
    sim->cluster = config->env.cluster;
    sim->protocol = config->protocol;
    const struct tc_registry_row *row = tc_registry_find(sim->protocol->name);
    if (!row || !row->replica)
        return tc_error_set(err, TC_EUNSUPPORTED, "protocol %s has no reference replica to simulate",
                            sim->protocol->name);
    sim->spoken = row->built_in ? row->built_in : sim->protocol;
    sim->replica_class = row->replica;
    sim->wire = row->client;
    sim->is_model = row->is_model;
    sim->memory = config->memory ? config->memory : tc_sim_memory_new();
    sim->nodes = malloc(TC_NODES_MAX * sizeof *sim->nodes); /* indexed by node; unused entries stay uninitialised */
    sim->newest = calloc((size_t)sim->cluster->n * config->load.clients + 1, sizeof *sim->newest);
    sim->links = calloc(nodes * sim->cluster->n, sizeof *sim->links);
    sim->link_count = calloc(nodes * nodes, sizeof *sim->link_count);
    sim->link_free_ns = calloc(nodes * nodes, sizeof *sim->link_free_ns);
    sim->link_key = calloc(nodes * nodes, sizeof *sim->link_key);
    if (!sim->memory || !sim->nodes || !sim->newest || !sim->links || !sim->link_count || !sim->link_free_ns ||
        !sim->link_key || tc_sim_clients_open(sim))
        return tc_error_set(err, TC_EMEMORY, "no memory for a simulation of %zu nodes", nodes);
    memset(sim->nodes, 0, sim->cluster->n * sizeof *sim->nodes);
    memset(&sim->nodes[TC_CLIENT_FIRST], 0, config->load.clients * sizeof *sim->nodes);
    return 0;
}

int tc_sim_open(const struct tc_sim_config *config, struct tc_sim **out, struct tc_error *err)
{
    *out = NULL;
    int status = check_config(config, err);
    if (status)
        return status;
    struct tc_sim *sim = calloc(1, sizeof *sim);
    if (!sim)
        return tc_error_set(err, TC_EMEMORY, "no memory for a simulation");
    sim->config = *config;
    status = open_parts(sim, err);
    if (status) {
        tc_sim_free(sim);
        return status;
    }
    *out = sim;
    return 0;
}

void tc_sim_free(struct tc_sim *sim)
{
    if (!sim)
        return;
    tc_sim_nodes_free(sim);
    tc_sim_clients_free(sim);
    tc_sim_pairs_free(sim);
    for (size_t i = 0; i < sim->heap_count; i++)
        tc_sim_event_drop(sim, &sim->memory->heap[i]);
    if (!sim->config.memory)
        tc_sim_memory_free(sim->memory);
    free(sim->newest);
    free(sim->links);
    free(sim->link_count);
    free(sim->link_free_ns);
    free(sim->link_key);
    free(sim);
}
