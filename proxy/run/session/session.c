#include "session.h"

#include "guard.h"
#include "injectors/signature_cost.h"
#include "oracles/facts/text.h"
#include "proxy/worlds/sim/sim.h"
#include "reference/replica/bugs.h"

#include <assert.h>
#include <string.h>

enum tc_status tc_session_expected(const struct tc_scenario *scenario)
{
    if (strcmp(scenario->expect_verdict, "violated") == 0)
        return TC_VIOLATED;
    return strcmp(scenario->expect_verdict, "expected") == 0 ? TC_EXPECTED : TC_HOLDS;
}

static bool has_script(const struct tc_session *s)
{
    return !s->config.idle && !s->config.handler && !s->config.strategy && s->config.scenario->attack[0];
}

/* The leaders of a described protocol are those of its file. */
static bool has_dictated_leaders(const struct tc_session *s)
{
    return s->config.strategy && s->config.strategy->settle && !s->protocol->has_stated_leaders;
}

int tc_session_open(struct tc_session *s, const struct tc_session_config *config, struct tc_error *err)
{
    const struct tc_scenario *scenario = config->scenario;
    const struct tc_cluster_spec *spec = &scenario->cluster;
    *s = (struct tc_session){.config = *config, .protocol = tc_protocol_find(spec->protocol), .cluster = spec->cluster};
    if (!s->protocol)
        return tc_error_set(err, TC_EUSAGE, "no protocol '%s'; 'turncoat list protocols' names them", spec->protocol);
    s->ledger = &s->own_ledger;
    s->cluster.client_count = scenario->load.clients;
    tc_cluster_defaults(&s->cluster);
    if (tc_protocol_set_groups(s->protocol, &s->cluster, err) != 0)
        return err->code;
    s->keys = tc_keyring_new(config->keyed_hash ? TC_SCHEME_KEYED_HASH : TC_SCHEME_ED25519);
    if (!s->keys)
        return tc_error_set(err, TC_EMEMORY, "no memory for keys");
    s->env = (struct tc_protocol_env){.cluster = &s->cluster, .keys = s->keys, .protocol = s->protocol};
    if (has_dictated_leaders(s))
        s->env.leader = tc_protocol_dictated_leader;
    return has_script(s) ? tc_script_find(config->lua_dir, "attacks", scenario->attack, s->attack_path, err) : 0;
}

void tc_session_close(struct tc_session *s)
{
    tc_session_end(s);
    tc_judge_free(s->judge);
    tc_metrics_free(s->metrics);
    tc_signature_cost_free(s->signatures);
    s->signatures = NULL;
    if (s->keys && s->protocol->unbind)
        s->protocol->unbind(s->protocol, &s->env);
    tc_keyring_free(s->keys);
    tc_powers_free(s->powers);
    s->powers = NULL;
    s->judge = NULL;
    s->metrics = NULL;
    s->keys = NULL;
}

int tc_session_derive_keys(void *self, struct tc_session *s, struct tc_error *err)
{
    const int status = tc_sim_keys(s->keys, &s->cluster, s->config.seed);
    return status ? tc_error_set(err, status, "cannot derive the keys of %u replicas and %u clients", s->cluster.n,
                                 s->cluster.client_count)
                  : 0;
}

/* ---- the steps of tc_session_begin, in order ---- */

static int apply_settings(struct tc_session *s, struct tc_error *err)
{
    return tc_protocol_apply_settings(s->protocol, &s->cluster, err);
}

static int open_signatures(struct tc_session *s, struct tc_error *err)
{
    const struct tc_scenario *scenario = s->config.scenario;
    const struct tc_signature_model *scheme =
        scenario->signatures.name[0] ? &scenario->signatures : &scenario->cluster.signatures;
    tc_signature_cost_free(s->signatures);
    s->signatures = NULL;
    return scheme->name[0] ? tc_signature_cost_new(scheme, s->protocol, s->cluster.n, &s->signatures, err) : 0;
}

static int add_keys(struct tc_session *s, struct tc_error *err)
{
    const struct tc_session_hooks *hooks = s->config.hooks;
    return hooks && hooks->keys ? hooks->keys(s->config.self, s, err) : 0;
}

/* Those of the cluster count until replicas report theirs. */
static int open_powers(struct tc_session *s, struct tc_error *err)
{
    tc_powers_free(s->powers);
    const int status = tc_powers_open(s->protocol, &s->cluster, s->keys, &s->powers);
    s->env.powers = s->powers;
    return status == 0 ? 0 : tc_error_set(err, status, "no memory for voting powers");
}

static int open_ledger(struct tc_session *s, struct tc_error *err)
{
    const int32_t max = s->config.scenario->traitors_max;
    s->own_ledger = (struct tc_ledger){.traitors_max = max >= 0 ? (uint32_t)max : tc_groups_bearable(&s->cluster),
                                       .beyond_meant = max >= 0};
    s->ledger = s->config.ledger ? s->config.ledger : &s->own_ledger;
    return 0;
}

static bool record_signature(void *ledger, uint16_t node)
{
    struct tc_error ignored = {0};
    return tc_ledger_sign(ledger, node, &ignored) == 0;
}

static int bind_protocol(struct tc_session *s, struct tc_error *err)
{
    const struct tc_binding binding = {&s->env, s->ledger, record_signature};
    if (s->protocol->bind)
        s->protocol->bind(s->protocol, &binding);
    return 0;
}

struct tc_adversary_config tc_session_adversary_config(const struct tc_session *s)
{
    return (struct tc_adversary_config){.protocol = s->protocol,
                                        .env = s->env,
                                        .ledger = s->ledger,
                                        .seed = s->config.seed,
                                        .index = s->config.index,
                                        .limits = s->config.limits,
                                        .guard = &tc_session_guard,
                                        .bugs = s->config.bugs |
                                                tc_bug_bit_of(s->protocol->name, s->config.scenario->cluster.bug)};
}

static int choose_leaders(struct tc_session *s, struct tc_error *err)
{
    const struct tc_adversary_config config = tc_session_adversary_config(s);
    if (has_dictated_leaders(s))
        s->config.strategy->settle(&config, &s->cluster);
    return 0;
}

int tc_session_script(struct tc_session *s, struct tc_script **out, struct tc_error *err)
{
    const struct tc_scenario *scenario = s->config.scenario;
    const char *args[TC_SCRIPT_ARGS_MAX];
    for (uint32_t i = 0; i < scenario->arg_count; i++)
        args[i] = scenario->args[i];
    for (uint32_t i = 0; i < s->cluster.n; i++)
        s->organisations[i] = scenario->cluster.nodes[i].organisation;
    const struct tc_script_config config = {.path = s->attack_path,
                                            .lua_dir = s->config.lua_dir,
                                            .protocol = s->protocol,
                                            .env = s->env,
                                            .ledger = s->ledger,
                                            .seed = s->config.seed,
                                            .organisations = s->organisations,
                                            .layout = s->layout,
                                            .traitors_of = scenario->traitors_of,
                                            .is_simulated = s->config.is_simulated,
                                            .args = args,
                                            .arg_count = scenario->arg_count};
    return tc_script_load(&config, out, err);
}

static int open_script(struct tc_session *s, struct tc_error *err)
{
    const int result = tc_session_script(s, &s->script, err);
    if (result == 0)
        s->handler = tc_script_handler(s->script);
    return result;
}

static int open_attack(struct tc_session *s, struct tc_error *err)
{
    s->handler = s->config.idle ? NULL : s->config.handler;
    if (s->config.idle || s->handler)
        return 0;
    if (!s->config.strategy)
        return has_script(s) ? open_script(s, err) : 0;
    const struct tc_adversary_config config = tc_session_adversary_config(s);
    s->adversary = s->config.strategy->create(&config);
    if (!s->adversary)
        return tc_error_set(err, TC_EMEMORY, "no memory for the strategy %s", s->config.strategy->name);
    s->handler = s->config.strategy->handler(s->adversary);
    return 0;
}

static int wrap_handler(struct tc_session *s, struct tc_error *err)
{
    const struct tc_session_hooks *hooks = s->config.hooks;
    return hooks && hooks->handler ? hooks->handler(s->config.self, s, err) : 0;
}

/* A view timer, within the limits between which sweeps are neither costly nor rare. */
static uint64_t get_quiet_ns(const struct tc_session *s)
{
    const uint64_t least_ns = UINT64_C(100000000), most_ns = UINT64_C(5000000000),
                   timer_ns = s->cluster.view_timeout_ns;
    return timer_ns < least_ns ? least_ns : timer_ns > most_ns ? most_ns : timer_ns;
}

static int open_engine(struct tc_session *s, struct tc_error *err)
{
    struct tc_engine_config config = {.protocol = s->protocol,
                                      .env = s->env,
                                      .handler = s->handler,
                                      .ledger = s->ledger,
                                      .seed = s->config.seed,
                                      .quiet_ns = s->config.has_claims ? get_quiet_ns(s) : 0,
                                      .observe = true,
                                      .broadcasts = true};
    if (s->config.hooks && s->config.hooks->engine)
        s->config.hooks->engine(s->config.self, &config);
    s->engine = tc_engine_new(&config);
    return s->engine ? 0 : tc_error_set(err, TC_EMEMORY, "no memory for the engine");
}

static const char *join_required(struct tc_session *s, const struct tc_script_info *info)
{
    _Static_assert(sizeof s->require >= TC_CLAIM_NAMES_MAX + sizeof info->require, "all names have room");
    struct tc_text t = tc_text_begin(s->require, sizeof s->require);
    tc_text_add(&t, "%s", s->config.scenario->require);
    /* Without a mempool, the claim `clients` stands for inclusion. */
    for (uint32_t i = 0; i < info->require_count; i++)
        if (s->protocol->transactions || strcmp(info->require[i], "inclusion") != 0)
            tc_text_add(&t, ",%s", info->require[i]);
    return s->require;
}

/* Takes the claims from the attack's `expect`. A replay has no script, so its file is read for that alone; the file
 * may have gone since the recording. */
static void set_claims(struct tc_session *s, struct tc_judge_config *config)
{
    static struct tc_script_info recorded;
    const struct tc_scenario *scenario = s->config.scenario;
    const struct tc_script_info *info = s->script ? tc_script_info(s->script) : NULL;
    struct tc_error ignored = {0};
    char path[TC_PATH_MAX];
    bool is_attack;
    config->require = scenario->require;
    config->waive = scenario->waive;
    config->has_claims = config->claims_liveness = s->config.has_claims;
    if (!s->config.has_claims)
        return;
    config->forged = s->config.strategy ? NULL : &s->ledger->signed_for;
    if (!info && s->config.idle && scenario->attack[0] &&
        tc_script_find(s->config.lua_dir, "attacks", scenario->attack, path, &ignored) == 0 &&
        tc_script_describe(s->config.lua_dir, path, &recorded, &is_attack, &ignored) == 0)
        info = &recorded;
    if (info && info->require_count > 0)
        config->require = join_required(s, info);
    if (!info || (info->expect_safety == TC_EXPECT_UNSET && info->expect_liveness == TC_EXPECT_UNSET &&
                  info->expect_evidence == TC_EXPECT_UNSET))
        return;
    config->claims_liveness = info->expect_liveness == TC_EXPECT_YES;
    if (scenario->expect_evidence == TC_EXPECT_UNSET && config->expect == TC_HOLDS)
        config->expect_evidence = info->expect_evidence == TC_EXPECT_YES;
}

static int open_judge(struct tc_session *s, struct tc_error *err)
{
    const struct tc_scenario *scenario = s->config.scenario;
    struct tc_judge_config config = {.protocol = s->protocol,
                                     .env = s->env,
                                     .recovery_bound_ns = tc_scenario_recovery_bound_ns(scenario),
                                     .is_simulated = s->config.is_simulated,
                                     .is_bound_exact = s->config.is_simulated && !s->config.has_claims,
                                     .has_executions = true,
                                     .has_client_history = true,
                                     .has_messages = !s->protocol->is_undecoded,
                                     .links_complete = true,
                                     .had_attack = s->handler != NULL,
                                     .properties = s->config.properties,
                                     .expect = tc_session_expected(scenario),
                                     .expect_evidence = scenario->expect_evidence == TC_EXPECT_YES};
    set_claims(s, &config);
    if (s->protocol->has_unknown_messages && scenario->cluster.checkpoints_given)
        config.checkpoint_interval = s->cluster.checkpoint_interval;
    if (s->config.hooks && s->config.hooks->judge)
        s->config.hooks->judge(s->config.self, &config);
    if (!s->config.unjudged)
        s->judge = tc_judge_new(&config);
    return s->judge || s->config.unjudged ? 0 : tc_error_set(err, TC_EMEMORY, "no memory for the oracles");
}

/* Finds thresholds on unknown metrics before the run. */
static int check_thresholds(const struct tc_session *s, struct tc_error *err)
{
    const struct tc_scenario *scenario = s->config.scenario;
    for (uint32_t i = 0; i < scenario->threshold_count; i++) {
        bool met;
        double value;
        if (tc_metrics_threshold(s->metrics, scenario->thresholds[i].metric, scenario->thresholds[i].condition, &met,
                                 &value, err) < 0)
            return scenario->thresholds[i].line
                       ? tc_error_wrap(err, "%s:%u: thresholds", scenario->path, scenario->thresholds[i].line)
                       : tc_error_wrap(err, "--threshold");
    }
    return 0;
}

static int open_metrics(struct tc_session *s, struct tc_error *err)
{
    if (s->config.metrics_bucket_ns == 0)
        return 0;
    s->metrics = tc_metrics_new(s->protocol, &s->env, s->config.metrics_bucket_ns);
    return s->metrics ? check_thresholds(s, err) : tc_error_set(err, TC_EMEMORY, "no memory for the metrics");
}

int tc_session_begin(struct tc_session *s, struct tc_error *err)
{
    static int (*const steps[])(struct tc_session *, struct tc_error *) = {
        apply_settings, open_signatures, add_keys,     open_powers, open_ledger, bind_protocol,
        choose_leaders, open_attack,     wrap_handler, open_engine, open_judge,  open_metrics};
    int result = 0;
    assert(s->stage == TC_SESSION_IDLE);
    tc_judge_free(s->judge);
    tc_metrics_free(s->metrics);
    s->judge = NULL;
    s->metrics = NULL;
    for (size_t i = 0; result == 0 && i < sizeof steps / sizeof *steps; i++)
        result = steps[i](s, err);
    if (result == 0)
        s->stage = TC_SESSION_RUNNING;
    return result;
}

void tc_session_end(struct tc_session *s)
{
    tc_engine_free(s->engine);
    tc_script_free(s->script);
    if (s->adversary)
        s->config.strategy->destroy(s->adversary);
    s->stage = TC_SESSION_IDLE;
    s->engine = NULL;
    s->script = NULL;
    s->adversary = NULL;
    s->handler = NULL;
}
