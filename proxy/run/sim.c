/* The simulated world. run->world_state is a struct tc_sim. */
#include "proxy/worlds/sim/sim.h"
#include "internal.h"
#include "proxy/run/session/trial.h"
#include "proxy/run/session/watch.h"
#include "reference/replica/bugs.h"

static int derive_keys(struct tc_run *run, struct tc_error *err)
{
    if (!run->scenario->cluster.start)
        return tc_error_set(err, TC_EUSAGE,
                            "--world sim simulates the replicas itself: it cannot use the processes of a cluster file");
    run->session.config.is_simulated = true;
    return tc_session_derive_keys(NULL, &run->session, err);
}

static int open_sim(struct tc_run *run, struct tc_error *err)
{
    struct tc_sim_config config;
    struct tc_sim *sim = NULL;
    tc_run_show_head(run, run->request->ed25519 ? "simulated, Ed25519" : "simulated, keyed-hash signatures");
    tc_trial_world(run->scenario, &config);
    tc_run_length_plan(run, &config.plan);
    config.sink = tc_run_sink(run);
    config.bugs = tc_bug_bit_of(run->session.protocol->name, run->scenario->cluster.bug);
    config.load.clients = run->session.cluster.client_count;
    config.interrupted = tc_run_is_interrupted;
    if (run->request->header && run->request->header->decisions_max)
        config.decisions_max = run->request->header->decisions_max;
    const int result = tc_watch_open(&run->session, &config, &sim, err);
    run->world_state = sim;
    return result;
}

static int drive_sim(struct tc_run *run, struct tc_error *err)
{
    return tc_watch_run(&run->session, run->world_state, err);
}

static int run_sim(struct tc_run *run, struct tc_error *err)
{
    return tc_run_interruptible(run, drive_sim, err);
}

static uint64_t get_now_ns(const struct tc_run *run)
{
    return tc_sim_now_ns(run->world_state);
}

static const char *describe_trace(const struct tc_run *run)
{
    return run->request->capture ? "the simulation writes no trace.pcap, because it sends no packets" : NULL;
}

static void close_sim(struct tc_run *run)
{
    tc_sim_free(run->world_state);
}

const struct tc_run_world tc_run_sim_world = {
    .open_cluster = derive_keys,
    .open = open_sim,
    .run = run_sim,
    .now_ns = get_now_ns,
    .describe_trace = describe_trace,
    .close = close_sim,
};
