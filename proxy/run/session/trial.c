#include "trial.h"

#include "feed.h"
#include "proxy/base/random.h"
#include "reference/replica/bugs.h"
#include "watch.h"

#include <stdlib.h>
#include <string.h>

#define START_TIMEOUT_NS UINT64_C(15000000000)

struct tc_trial {
    struct tc_trial_setup setup;
    struct tc_session session;
    struct tc_sim_memory *memory;
    struct tc_sim_config world;
    /* of the current run */
    const struct tc_trial_request *request;
    uint64_t hash, decided;
};

void tc_trial_world(const struct tc_scenario *scenario, struct tc_sim_config *out)
{
    const struct tc_load *load = &scenario->load;
    *out = (struct tc_sim_config){
        .plan = {.start_timeout_ns = START_TIMEOUT_NS, .wait_first_decision = scenario->phase_ns[TC_RUN_BEFORE] > 0},
        .load = {.clients = load->clients,
                 .rate_per_s = load->mode == TC_LOAD_OPEN ? load->rate_per_s : 0,
                 .value_bytes = load->value_bytes,
                 .keys = load->keys,
                 .think_ns = load->think_ns},
    };
    memcpy(out->plan.phase_ns, scenario->phase_ns, sizeof out->plan.phase_ns);
    tc_sim_defaults(out);
    tc_trial_links(&scenario->cluster.links, out);
    tc_trial_models(&scenario->world, out);
}

static void fill_world(struct tc_trial *trial)
{
    const struct tc_trial_setup *setup = &trial->setup;
    if (setup->world)
        trial->world = *setup->world;
    else
        tc_trial_world(setup->scenario, &trial->world);
    if (setup->decisions_max)
        trial->world.decisions_max = setup->decisions_max;
    trial->world.bugs = setup->bugs | tc_bug_bit_of(setup->scenario->cluster.protocol, setup->scenario->cluster.bug);
    trial->world.memory = trial->memory;
    trial->world.load.clients = trial->session.cluster.client_count;
}

/* The session's hook `handler`: applies the request's traitors and its wrapper. */
static int wrap_handler(void *self, struct tc_session *session, struct tc_error *err)
{
    const struct tc_trial_request *request = ((struct tc_trial *)self)->request;
    if (request->handler && request->traitors)
        session->ledger->signed_for = *request->traitors;
    if (!request->handler && request->wrap)
        session->handler = request->wrap(request->wrap_self, session->handler, session->ledger);
    return 0;
}

static void record_observation(void *self, const struct tc_observation *o);

static const struct tc_session_hooks hooks = {.keys = tc_session_derive_keys, .handler = wrap_handler};

static int open_trial(struct tc_trial *trial, struct tc_error *err)
{
    const struct tc_trial_setup *setup = &trial->setup;
    if (!setup->scenario->cluster.start)
        return tc_error_set(err, TC_EUSAGE, "%s: the processes of a cluster file cannot be simulated",
                            setup->scenario->path);
    const struct tc_session_config config = {.scenario = setup->scenario,
                                             .lua_dir = setup->lua_dir,
                                             .keyed_hash = !setup->ed25519,
                                             .strategy = setup->strategy,
                                             .limits = setup->limits,
                                             .bugs = setup->bugs,
                                             .properties = setup->properties,
                                             .has_claims = setup->has_claims,
                                             .is_simulated = true,
                                             .hooks = &hooks,
                                             .observed = record_observation,
                                             .self = trial};
    const int status = tc_session_open(&trial->session, &config, err);
    if (status)
        return status;
    trial->memory = tc_sim_memory_new();
    if (!trial->memory)
        return tc_error_set(err, TC_EMEMORY, "no memory for simulations");
    fill_world(trial);
    return 0;
}

int tc_trial_new(const struct tc_trial_setup *setup, struct tc_trial **out, struct tc_error *err)
{
    *out = NULL;
    struct tc_trial *trial = calloc(1, sizeof *trial);
    if (!trial)
        return tc_error_set(err, TC_EMEMORY, "no memory for a trial");
    trial->setup = *setup;
    const int status = open_trial(trial, err);
    if (status) {
        tc_trial_free(trial);
        return status;
    }
    *out = trial;
    return 0;
}

void tc_trial_free(struct tc_trial *trial)
{
    if (!trial)
        return;
    tc_session_close(&trial->session);
    tc_sim_memory_free(trial->memory);
    free(trial);
}

int tc_trial_check_claim_names(struct tc_trial *trial, struct tc_error *err)
{
    static const struct tc_trial_request plain = {0};
    struct tc_error ignored = {0}; /* the first run reports it */
    trial->request = &plain;
    const bool has_begun = tc_session_begin(&trial->session, &ignored) == 0;
    const int status = has_begun ? tc_session_check_claim_names(&trial->session, err) : 0;
    tc_session_end(&trial->session);
    trial->request = NULL;
    return status;
}

/* ---- the sink ---- */

static void mix_numbers(struct tc_trial *trial, uint64_t first, uint64_t second)
{
    trial->hash = tc_random_fold(trial->hash ^ first, second);
}

/* The bytes are hashed separately, so that the processor need not wait for the previous hash. */
static void mix_bytes(struct tc_trial *trial, struct tc_slice bytes)
{
    mix_numbers(trial, tc_random_fold_bytes(1, bytes), 0);
}

/* Differences between two runs always show in messages, executions or replies, so the hash includes all of their
 * content. */
static void mix_observation(struct tc_trial *trial, const struct tc_observation *o)
{
    mix_numbers(trial, o->time_ns,
                (uint64_t)o->kind << 48 | (uint64_t)o->node << 32 | (uint64_t)o->peer << 16 |
                    (o->incarnation & 0xffff));
    switch (o->kind) {
    case TC_OBS_MESSAGE:
        mix_numbers(trial, (uint64_t)o->message.sent << 1 | o->message.delivered, o->message.message->key);
        if (o->message.sent || o->message.message->touched) /* otherwise its content was hashed when it was sent */
            mix_numbers(trial, tc_message_fold(o->message.message), 0);
        break;
    case TC_OBS_EXECUTED:
        mix_numbers(trial, o->executed.sequence, (uint64_t)o->executed.origin);
        if (o->executed.state.state == TC_VALUE_BYTES)
            mix_bytes(trial, (struct tc_slice){o->executed.state.bytes, TC_VALUE_SIZE});
        break;
    case TC_OBS_REQUESTED:
    case TC_OBS_REPLIED:
        mix_numbers(trial, o->client.timestamp, o->client.ok);
        mix_bytes(trial, o->client.result);
        break;
    default:
        break;
    }
}

static void handle_observation(void *self, const struct tc_observation *o)
{
    struct tc_trial *trial = self;
    tc_session_observe(&trial->session, o);
}

/* The session's config.observed. */
static void record_observation(void *self, const struct tc_observation *o)
{
    struct tc_trial *trial = self;
    const struct tc_sink *sink = &trial->request->sink;
    if (!trial->request->skips_hash)
        mix_observation(trial, o);
    if (o->kind == TC_OBS_EXECUTED && o->executed.sequence > trial->decided)
        trial->decided = o->executed.sequence;
    if (sink->observe)
        sink->observe(sink->self, o);
}

static void handle_decision(void *self, const struct tc_decision *d)
{
    struct tc_trial *trial = self;
    const struct tc_sink *sink = &trial->request->sink;
    mix_numbers(trial, d->id << 1 | d->effective, d->time_ns);
    mix_numbers(trial, (uint64_t)d->verb << 48 | (uint64_t)d->from << 32 | (uint64_t)d->to << 16 | d->node, d->key);
    mix_bytes(trial, d->bytes);
    if (sink->decide)
        sink->decide(sink->self, d);
}

static void report_progress(void *self, uint64_t now_ns)
{
    const struct tc_sink *sink = &((struct tc_trial *)self)->request->sink;
    sink->progress(sink->self, now_ns);
}

/* ---- one run ---- */

static int begin_run(struct tc_trial *trial, struct tc_sim **sim, struct tc_error *err)
{
    const struct tc_trial_request *request = trial->request;
    struct tc_session *session = &trial->session;
    tc_protocol_reset(session->protocol, 0);
    session->config.seed = request->seed;
    session->config.index = request->index;
    session->config.handler = request->handler;
    session->config.ledger = request->handler ? request->ledger : NULL;
    const int status = tc_session_begin(session, err);
    if (status)
        return status;
    trial->world.sink =
        (struct tc_sink){trial, handle_observation, handle_decision, request->sink.progress ? report_progress : NULL};
    return tc_watch_open(session, &trial->world, sim, err);
}

static void read_result(struct tc_trial *trial, const struct tc_sim *sim, struct tc_trial_result *out)
{
    out->now_ns = tc_sim_now_ns(sim);
    out->stats = *tc_sim_stats(sim);
    out->engine_stats = *tc_engine_stats(trial->session.engine);
    out->faults = *tc_engine_faults(trial->session.engine);
    out->effective = out->faults.effective;
    out->traitors = trial->session.ledger->traitors;
    out->decided = trial->decided;
    tc_session_finish(&trial->session, out->now_ns);
    tc_session_verdict(&trial->session, 0, &out->summary);
    out->judge = trial->session.judge;
    mix_numbers(trial, out->now_ns, 0);
    out->hash = trial->request->skips_hash ? 0 : trial->hash;
}

int tc_trial_run(struct tc_trial *trial, const struct tc_trial_request *request, struct tc_trial_result *out,
                 struct tc_error *err)
{
    struct tc_sim *sim = NULL;
    memset(out, 0, sizeof *out);
    trial->request = request;
    trial->hash = trial->decided = 0;
    int status = begin_run(trial, &sim, err);
    if (status == 0) {
        status = tc_watch_run(&trial->session, sim, err);
        read_result(trial, sim, out);
    }
    tc_sim_free(sim);
    tc_session_end(&trial->session);
    trial->request = NULL;
    return status;
}
