#include "watch.h"

#include "feed.h"
#include "guard.h"

static void pass_meter(void *self, const struct tc_meter *meter)
{
    tc_session_meter(self, meter);
}

static bool has_failed(void *self)
{
    const struct tc_session *session = self;
    return session->judge && tc_judge_must_stop(session->judge);
}

int tc_watch_open(struct tc_session *session, const struct tc_sim_config *config, struct tc_sim **out,
                  struct tc_error *err)
{
    const struct tc_adversary_class *strategy = session->config.strategy;
    struct tc_sim_config watched = *config;
    watched.engine = session->engine;
    watched.protocol = session->protocol;
    watched.env = session->env;
    watched.signatures = session->signatures;
    watched.seed = session->config.seed;
    watched.guard = &tc_session_guard;
    watched.watch = (struct tc_sim_watch){.self = session, .meter = pass_meter};
    if (strategy && strategy->length) {
        const struct tc_adversary_config adversary = tc_session_adversary_config(session);
        const struct tc_adversary_length length = strategy->length(&adversary);
        if (watched.decisions_max <= UINT64_MAX / length.factor)
            watched.decisions_max *= length.factor;
        watched.watch.least_ns = length.least_ns;
        watched.watch.has_failed = has_failed;
    }
    tc_session_guard_seed(watched.seed);
    return tc_sim_open(&watched, out, err);
}

/* ---- the same seed without faults ---- */

/* Duplicates fill a link that has a bandwidth, and without the vote of a near replica a quorum waits for a far one. */
static bool is_even_world(const struct tc_sim_config *config)
{
    const struct tc_link_conditions *links = &config->network.links;
    return links->latency.model != TC_LATENCY_REGIONS && links->pair_count == 0 && links->bandwidth_bytes_per_s == 0 &&
           links->uplink_bytes_per_s == 0 && !config->signatures && links->loss == 0 && config->network.gst_ns == 0 &&
           config->disk.slow_ns == 0 && 8 * tc_link_latency_most_ns(links) <= config->env.cluster->view_timeout_ns;
}

static bool was_harmless(const struct tc_session *session, const struct tc_sim *sim)
{
    const struct tc_sim_faults *faults = &tc_sim_stats(sim)->faults;
    return faults->harmful == 0 && faults->repeated + faults->withheld + faults->delayed > 0 &&
           tc_bound_of(&session->env, &faults->voters, TC_SEQUENCE_LATEST) == TC_BOUND_WITHIN &&
           is_even_world(tc_sim_config_of(sim));
}

static void ignore_observation(void *self, const struct tc_observation *observation)
{
}

static int compare_pace(struct tc_session *session, const struct tc_sim *attacked, struct tc_error *err)
{
    const struct tc_sim_stats *stats = tc_sim_stats(attacked);
    const struct tc_engine_config engine = {
        .protocol = session->protocol, .env = session->env, .seed = session->config.seed, .observe = true};
    struct tc_sim_config config = *tc_sim_config_of(attacked);
    struct tc_sim *calm = NULL;
    config.memory = NULL;
    config.watch = (struct tc_sim_watch){0};
    config.sink = (struct tc_sink){.observe = ignore_observation};
    config.plan = (struct tc_world_plan){.phase_ns = {[TC_RUN_DURING] = tc_sim_now_ns(attacked)}};
    config.engine = tc_engine_new(&engine);
    int status =
        config.engine ? tc_sim_open(&config, &calm, err) : tc_error_set(err, TC_EMEMORY, "no memory for a run");
    if (status == 0)
        status = tc_sim_run(calm, err);
    if (status == 0)
        pass_meter(session, &(struct tc_meter){.kind = TC_METER_PACE,
                                               .time_ns = tc_sim_now_ns(attacked),
                                               .pace = {.operations = stats->operations,
                                                        .calm_operations = tc_sim_stats(calm)->operations,
                                                        .calm_ns = tc_sim_now_ns(calm),
                                                        .repeated = stats->faults.repeated,
                                                        .withheld = stats->faults.withheld,
                                                        .delayed = stats->faults.delayed,
                                                        .delayed_ns = stats->faults.delayed_ns}});
    tc_sim_free(calm);
    tc_engine_free(config.engine);
    return status;
}

int tc_watch_run(struct tc_session *session, struct tc_sim *sim, struct tc_error *err)
{
    const int status = tc_sim_run(sim, err);
    const bool is_compared = status == 0 && tc_sim_config_of(sim)->watch.has_failed && !has_failed(session);
    return is_compared && was_harmless(session, sim) ? compare_pace(session, sim, err) : status;
}
