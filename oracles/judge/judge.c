/* Dispatches every observation to the oracles that subscribed to its kind. findings.c and verdict.c judge. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "internal.h"
#include "oracles/facts/derived.h"
#include "oracles/facts/executions.h"
#include "oracles/facts/oracles.h"
#include "oracles/facts/proofs.h"
#include "oracles/facts/unread.h"
#include "proxy/base/nodeset.h"
#include "proxy/protocol/auditor.h"
#include "proxy/protocol/relay.h"
#include "proxy/protocol/roles.h"

static bool is_oracle_disabled(const struct tc_judge_config *config, const struct tc_oracle_class *oracle)
{
    if (oracle->needs_simulation && !config->is_simulated)
        return true;
    if (config->env.cluster->group > 0 && !tc_judge_is_of_log(oracle))
        return true;
    if (config->properties && !(config->properties & TC_PROPERTY_BIT(oracle->property)))
        return true;
    for (size_t i = 0; config->disabled && config->disabled[i]; i++)
        if (strcmp(config->disabled[i], oracle->name) == 0)
            return true;
    return false;
}

/* The first member is the environment, see oracles/facts/oracle.h. */
static struct tc_oracle *make_oracle(const struct tc_oracle_class *class, const struct tc_oracle_env *env)
{
    struct tc_oracle *o = calloc(1, class->size);
    if (o)
        *(const struct tc_oracle_env **)(void *)o = env;
    return o;
}

static void free_oracle(const struct tc_oracle_class *class, struct tc_oracle *o)
{
    if (o && class->release)
        class->release(o);
    free(o);
}

static void add_listener(struct tc_judge *judge, const struct tc_oracle_class *class, struct tc_oracle *o)
{
    const uint64_t bit = UINT64_C(1) << judge->listener_count;
    const uint32_t kinds = class->wants ? class->wants(o) & class->kinds : class->kinds;
    judge->listeners[judge->listener_count++] = (struct listener){.observe = class->observe, .oracle = o};
    for (size_t i = 0; i < WANTS_MAX; i++)
        judge->listening[i] |= kinds >> i & 1u ? bit : 0;
}

static void add_subscriptions(struct tc_judge *judge, const struct subscriber *subscriber)
{
    const uint64_t bit = UINT64_C(1) << (subscriber - judge->subscribers);
    const uint32_t wanted = subscriber->judgement.oracle->observations;
    for (uint32_t kind = 0; kind < TC_OBS_COUNT; kind++)
        judge->subscribed[kind] |= wanted & TC_OBS_BIT(kind) ? bit : 0;
    if (wanted & TC_OBS_BIT(TC_OBS_MESSAGE))
        add_listener(judge, subscriber->judgement.oracle, subscriber->oracle);
}

/* TC_EMEMORY if an oracle cannot be initialised: the judge does not start without it. */
static int make_subscribers(struct tc_judge *judge)
{
    const struct tc_oracle_class *oracle;
    for (size_t i = 0; (oracle = tc_oracle_at(judge->config.protocol, i)); i++) {
        if (is_oracle_disabled(&judge->config, oracle) || (oracle->bind && judge->config.env.cluster->group > 0))
            continue;
        assert(judge->subscriber_count < SUBSCRIBERS_MAX);
        struct subscriber *subscriber = &judge->subscribers[judge->subscriber_count];
        memset(subscriber, 0, sizeof *subscriber);
        subscriber->judgement.oracle = oracle;
        judge->subscriber_count++;
        if (judge->groups && tc_judge_is_of_log(oracle))
            continue;
        subscriber->oracle = make_oracle(oracle, &judge->env);
        if (!subscriber->oracle || (oracle->init && !oracle->init(subscriber->oracle)) ||
            (oracle->bind && !oracle->bind(subscriber->oracle, oracle)))
            return TC_EMEMORY;
        add_subscriptions(judge, subscriber);
    }
    return 0;
}

struct tc_judge *tc_judge_new(const struct tc_judge_config *config)
{
    struct tc_judge *judge = malloc(sizeof *judge);
    if (!judge)
        return NULL;
    memset(judge, 0, offsetof(struct tc_judge, subscribers));
    memset(&judge->lies, 0, offsetof(struct tc_lies, waiting));
    judge->config = *config;
    judge->lies.forged = config->forged;
    judge->n = config->env.cluster->n;
    judge->f = tc_protocol_bearable(config->env.cluster);
    judge->faults.healed_ns = 0;
    if (tc_audit_find_mark(config->protocol, TC_ROLE_LEADER, ""))
        judge->leader.state = LEADER_FITS;
    tc_pace_state(&judge->pace, config->pace_ns);
    judge->env = (struct tc_oracle_env){.protocol = config->protocol,
                                        .protocol_env = config->env,
                                        .faults = &judge->faults,
                                        .recovery_bound_ns = config->recovery_bound_ns,
                                        .has_executions = config->has_executions,
                                        .all_executions = config->has_executions && !config->executions_partial,
                                        .has_complaints = config->has_executions && !config->complaints_unread,
                                        .has_client_history = config->has_client_history,
                                        .has_messages = config->has_messages,
                                        .links_complete = config->links_complete,
                                        .has_claims = config->has_claims,
                                        .is_bound_exact = config->is_bound_exact,
                                        .claims_liveness = config->claims_liveness,
                                        .wait_advice = "",
                                        .require = config->require,
                                        .has_no_outside_clients = config->has_no_outside_clients,
                                        .checkpoint_interval = config->checkpoint_interval,
                                        .pace = &judge->pace,
                                        .tell_standstill = config->expect == TC_EXPECTED,
                                        .report = tc_judge_report,
                                        .end_miss = tc_judge_end_miss,
                                        .judge = judge};
    judge->env.votes = tc_votes_new(config->protocol, &judge->env.protocol_env);
    if (judge->env.votes)
        tc_votes_set_faults(judge->env.votes, &judge->faults, &config->signed_for);
    judge->env.proofs = tc_proofs_new();
    judge->env.executions = tc_executions_new(&judge->env);
    judge->env.unread = config->is_simulated ? NULL : calloc(1, sizeof *judge->env.unread);
    judge->env.excuses = judge->excuses = tc_excuses_new(judge->n);
    const bool can_derive = config->protocol->has_partial_rows && config->has_executions && !config->is_simulated;
    judge->env.derived = can_derive ? tc_derived_new(&judge->env) : NULL;
    if ((can_derive && !judge->env.derived) || !judge->env.votes || !judge->env.proofs || !judge->env.executions ||
        !judge->excuses || (!judge->env.unread && !config->is_simulated) || tc_judge_open_groups(judge) != 0 ||
        make_subscribers(judge) != 0) {
        tc_judge_free(judge);
        return NULL;
    }
    return judge;
}

static void free_findings(struct subscriber *subscriber)
{
    for (size_t i = 0; i < subscriber->judgement.finding_count; i++)
        tc_judge_finding_free(&subscriber->findings[i]);
    free(subscriber->findings);
}

void tc_judge_free(struct tc_judge *judge)
{
    if (!judge)
        return;
    for (size_t i = 0; i < judge->subscriber_count; i++) {
        free_oracle(judge->subscribers[i].judgement.oracle, judge->subscribers[i].oracle);
        free_findings(&judge->subscribers[i]);
    }
    free(judge->waived);
    tc_restarts_free(&judge->restarts);
    tc_judge_free_groups(judge->groups);
    tc_executions_free(judge->env.executions);
    tc_derived_free(judge->env.derived);
    tc_excuses_free(judge->excuses);
    tc_proofs_free(judge->env.proofs);
    free(judge->env.unread);
    tc_votes_free(judge->env.votes);
    free(judge);
}

static uint32_t message_kinds(const struct tc_message *m)
{
    uint32_t kinds = 0;
    if (m->statement_count == 0)
        return TC_KIND_BIT(TC_KIND_OTHER);
    if (m->statement_count == 1 && (unsigned)m->statements[0].kind < TC_KIND_COUNT)
        return TC_KIND_BIT(m->statements[0].kind);
    for (uint32_t i = 0; i < m->statement_count; i++)
        if ((unsigned)m->statements[i].kind < TC_KIND_COUNT)
            kinds |= TC_KIND_BIT(m->statements[i].kind);
    return kinds;
}

/* A replica that relays a message without checking its content also passes on a forgery in its own name. That is no
 * word of its own. */
static bool is_relayed_forgery(struct tc_judge *judge, const struct tc_observation *observation)
{
    const struct tc_message *m = observation->message.message;
    if (!tc_relay_is_blind(judge->config.protocol) || m->statement_count == 0 || m->statements[0].signer >= judge->n)
        return false;
    const struct tc_statement *s = m->statements;
    if (tc_relay_is_authorless(judge->config.protocol, s))
        return false;
    if (m->touched && s->signer != m->from)
        tc_nodeset_add(&judge->impersonated, s->signer);
    return observation->message.sent && s->signer == m->from && tc_nodeset_has(&judge->impersonated, s->signer) &&
           tc_votes_check(judge->env.votes, s) == TC_ESIGNATURE;
}

static void feed_message(struct tc_judge *judge, const struct tc_observation *observation)
{
    if (!judge->groups && is_relayed_forgery(judge, observation))
        return;
    if (observation->message.sent)
        tc_nodeset_add(&judge->spoken, observation->message.message->from);
    if (judge->leader.state == LEADER_FITS && observation->message.sent && !judge->groups)
        tc_judge_watch_leader(judge, observation->message.message);
    uint32_t wanted = message_kinds(observation->message.message);
    uint32_t flags = judge->groups ? 0 : tc_votes_observe(judge->env.votes, observation);
    uint64_t listening = 0;
    if (flags & TC_VOTE_SPOKEN)
        wanted |= TC_WANT_SPOKEN;
    if (flags & TC_VOTE_CONFLICT)
        wanted |= TC_WANT_CONFLICT;
    if (flags & TC_VOTE_QUORUM)
        wanted |= TC_WANT_QUORUM;
    for (; wanted != 0; wanted &= wanted - 1)
        listening |= judge->listening[__builtin_ctz(wanted)];
    for (; listening != 0; listening &= listening - 1) {
        const struct listener *listener = &judge->listeners[__builtin_ctzll(listening)];
        listener->observe(listener->oracle, observation);
    }
}

/* From here on a link between known nodes is not seen. A connection of an unknown dialler is only counted:
 * tc_judge_hides_replicas decides at the end whether it was a replica's. */
static void note_spliced(struct tc_judge *judge, const struct tc_observation *observation)
{
    bool stranger = observation->node == TC_NODE_NONE || observation->peer == TC_NODE_NONE;
    judge->strangers += stranger;
    if (!judge->spliced_ns) { /* also for unknown diallers: they may turn out to be replicas */
        judge->spliced_from = observation->node;
        judge->spliced_to = observation->peer;
        judge->spliced_ns = observation->time_ns;
        judge->gap = observation->is_gap;
    }
    if (observation->is_gap)
        tc_judge_withdraw_since(judge, observation->gap_since_ns);
    if (stranger)
        return;
    if (!judge->spliced) {
        judge->spliced_from = observation->node;
        judge->spliced_to = observation->peer;
        judge->spliced_ns = observation->time_ns;
        judge->gap = observation->is_gap;
    }
    judge->spliced = true;
    judge->env.links_complete = false;
}

static void note_faults(struct tc_judge *judge, const struct tc_observation *observation)
{
    if (judge->faults.active || observation->faults.active)
        judge->attack_end_ns = observation->faults.active ? 0 : observation->time_ns;
    judge->faults = observation->faults;
    for (uint32_t node = 0; !tc_nodeset_empty(&judge->faults.wiped) && node < judge->n; node++)
        if (tc_nodeset_has(&judge->faults.wiped, node)) {
            tc_excuses_grant(judge->env.excuses, node, TC_EXCUSE_WIPED, observation->time_ns);
            tc_excuses_rely(judge->env.excuses, node, TC_EXCUSE_WIPED);
        }
    tc_judge_recount(judge);
}

/* Updates the judge's own state. */
static void note_observation(struct tc_judge *judge, const struct tc_observation *observation)
{
    switch (observation->kind) {
    case TC_OBS_FAULTS:
        note_faults(judge, observation);
        break;
    case TC_OBS_EXECUTED:
        judge->decided = tc_max(judge->decided, observation->executed.sequence);
        break;
    case TC_OBS_PHASE:
        if (observation->phase.phase == TC_RUN_DURING)
            tc_votes_attacked(judge->env.votes);
        break;
    case TC_OBS_NODE_UP:
        tc_votes_observe_start(judge->env.votes, observation);
        break;
    case TC_OBS_LINK_UP:
        tc_votes_observe_start(judge->env.votes, observation);
        tc_resets_observe(&judge->resets, observation);
        break;
    case TC_OBS_LINK_DOWN:
        tc_resets_observe(&judge->resets, observation);
        break;
    case TC_OBS_CHECK:
        tc_judge_record_check(judge, observation);
        break;
    case TC_OBS_SPLICED:
        note_spliced(judge, observation);
        break;
    case TC_OBS_OVERFLOW:
        if (observation->not_carried && !judge->starved) {
            judge->starved = true;
            tc_judge_recount(judge);
        }
        judge->has_undecoded |= observation->note.kind == TC_NOTE_UNDECODED &&
                                observation->node < judge->config.env.cluster->n &&
                                !tc_nodeset_has(&judge->faults.signed_for, observation->node);
        if (judge->overflows++ == 0) {
            judge->overflow_kind = observation->note.kind;
            snprintf(judge->overflow, sizeof judge->overflow, "%s", observation->text ? observation->text : "");
        }
        break;
    default:
        break;
    }
}

void tc_judge_observe(struct tc_judge *judge, const struct tc_observation *observation)
{
    assert(!judge->finished);
    if ((unsigned)observation->kind >= TC_OBS_COUNT)
        return;
    judge->order++;
    if (judge->env.derived && !judge->groups)
        observation = tc_derived_observe(judge->env.derived, observation);
    if (judge->env.unread)
        tc_unread_observe(judge->env.unread, judge->config.protocol, judge->config.env.cluster, observation);
    if (judge->lies.forged)
        tc_lies_observe(&judge->lies, &judge->env, observation);
    if (judge->config.env.cluster->forgets_votes && !tc_restarts_observe(&judge->restarts, &judge->env, observation))
        judge->out_of_memory = true;
    if (observation->kind != TC_OBS_MESSAGE)
        note_observation(judge, observation);
    if (judge->groups)
        tc_judge_observe_groups(judge, observation);
    if (observation->kind == TC_OBS_MESSAGE) {
        tc_resets_observe(&judge->resets, observation);
        feed_message(judge, observation);
        tc_halt_observe(&judge->halt, &judge->env, observation);
        return;
    }
    if (!judge->groups) /* each group has a log and a judge of its own */
        tc_executions_begin(judge->env.executions, observation);
    for (uint64_t subscribed = judge->subscribed[observation->kind]; subscribed != 0; subscribed &= subscribed - 1) {
        const struct subscriber *subscriber = &judge->subscribers[__builtin_ctzll(subscribed)];
        subscriber->judgement.oracle->observe(subscriber->oracle, observation);
    }
    tc_halt_observe(&judge->halt, &judge->env, observation); /* a late decision is reported before this */
    if (tc_executions_commit(judge->env.executions) != 0)
        judge->out_of_memory = true;
}

void tc_judge_meter(struct tc_judge *judge, const struct tc_meter *meter)
{
    if (meter->kind == TC_METER_PLACE) {
        snprintf(judge->place, sizeof judge->place, "%s", meter->place);
        judge->place_node = meter->node;
    }
    for (size_t i = 0; i < judge->subscriber_count; i++)
        if (judge->subscribers[i].oracle && judge->subscribers[i].judgement.oracle->meter)
            judge->subscribers[i].judgement.oracle->meter(judge->subscribers[i].oracle, meter);
}

void tc_judge_tick(struct tc_judge *judge, uint64_t now_ns)
{
    for (size_t i = 0; i < judge->subscriber_count; i++)
        if (judge->subscribers[i].oracle && judge->subscribers[i].judgement.oracle->tick)
            judge->subscribers[i].judgement.oracle->tick(judge->subscribers[i].oracle, now_ns);
    if (judge->groups)
        tc_judge_tick_groups(judge, now_ns);
}

void tc_judge_effective(struct tc_judge *judge, uint64_t effective)
{
    if (effective > judge->faults.effective)
        judge->faults.effective = effective;
}

void tc_judge_ignore_speed(struct tc_judge *judge, const char *why)
{
    judge->speed_ignored = why;
}

bool tc_judge_needs_mempools(const struct tc_judge *judge)
{
    return judge->env.pace->needs_mempools;
}

uint64_t tc_judge_bound_ns(const struct tc_judge *judge)
{
    return tc_pace_single_bound_ns(judge->env.pace, &judge->env);
}

/* An oracle that has relied on an excuse which is still open has not seen its property hold. */
static void open_excused_claim(const struct tc_judge *judge, struct tc_judgement *judgement)
{
    struct tc_oracle_result *result = &judgement->result;
    struct tc_excuse excuse;
    for (size_t cursor = 0; !result->untested[0] && tc_excuses_next(judge->excuses, &cursor, &excuse);) {
        if (!tc_excuse_is_open(&excuse) || strcmp(tc_excuse_classes[excuse.kind].oracle, judgement->oracle->name) != 0)
            continue;
        struct tc_text t = tc_text_begin(result->untested, sizeof result->untested);
        tc_excuse_describe(&excuse, &t);
        tc_oracle_not_judged(result, result->untested);
        if (judgement->oracle->property == TC_SAFETY) /* every run claims safety */
            result->status = TC_INCONCLUSIVE;
    }
}

void tc_judge_finish(struct tc_judge *judge, uint64_t now_ns)
{
    assert(!judge->finished);
    judge->env.wait_advice = !judge->env.has_claims            ? ""
                             : tc_judge_is_done_waiting(judge) ? " (a violated run does not wait)"
                                                               : ": raise --max-wait";
    for (size_t i = 0; i < judge->subscriber_count; i++) {
        struct subscriber *subscriber = &judge->subscribers[i];
        if (subscriber->oracle)
            subscriber->judgement.oracle->finish(subscriber->oracle, now_ns, &subscriber->judgement.result);
        else
            tc_judge_finish_groups(judge, subscriber, now_ns);
        open_excused_claim(judge, &subscriber->judgement);
        if (subscriber->judgement.result.has_failed)
            tc_judge_unread(judge, subscriber->judgement.result.reason);
        if (judge->speed_ignored && subscriber->judgement.oracle == &tc_oracle_performance)
            tc_oracle_not_judged(&subscriber->judgement.result, judge->speed_ignored);
    }
    tc_judge_end_miss(judge, 0, false, now_ns);
    judge->finished = true;
    tc_judge_settle(judge);
}

size_t tc_judge_count(const struct tc_judge *judge)
{
    return judge->subscriber_count;
}

const struct tc_judgement *tc_judge_get(const struct tc_judge *judge, size_t index)
{
    return index < judge->subscriber_count ? &judge->subscribers[index].judgement : NULL;
}
