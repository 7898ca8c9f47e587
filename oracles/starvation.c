/* A client that starves in the simulation, also while the attack lasts. client_progress.c judges the time after it.
 *
 * A request is due once f + 1 replicas have received it that are neither faulty nor restarted since: together they can
 * replace a leader that ignores it. The clock restarts whenever the faulty nodes change, and stands while there are
 * more than f. A breach needs the bound, and later requests that were executed in its second half.
 *
 * Five decisions must have served other requests in that half. A reply that is never sent again is not seen. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "oracles/facts/oracles.h"
#include "oracles/facts/pace.h"

#define OTHERS_MIN 5

/* The open request of a client. */
struct request {
    uint8_t digest[TC_VALUE_SIZE];
    uint64_t timestamp;
    uint64_t due_ns;    /* since when it is due; TC_NEVER_NS: it is not */
    uint64_t overtaken; /* decisions with other requests in the second half of the bound, or after it */
    struct tc_nodeset receivers;
    bool is_open;
};

struct tc_oracle {
    const struct tc_oracle_env *env;
    struct request requests[TC_NODES_MAX - TC_CLIENT_FIRST];
    struct tc_nodeset faulty;
    uint64_t served;
};

static struct request *find_open(struct tc_oracle *o, uint32_t client)
{
    const bool is_client = client >= TC_CLIENT_FIRST && client < TC_NODES_MAX;
    return is_client && o->requests[client - TC_CLIENT_FIRST].is_open ? &o->requests[client - TC_CLIENT_FIRST] : NULL;
}

static bool is_due(const struct tc_oracle *o, const struct request *request)
{
    const struct tc_protocol_env *env = &o->env->protocol_env;
    struct tc_nodeset correct = request->receivers;
    for (size_t i = 0; i < TC_NODES_MAX / 64; i++)
        correct.words[i] &= ~o->faulty.words[i];
    return tc_bound_of(env, &correct, TC_SEQUENCE_LATEST) == TC_BOUND_BEYOND &&
           tc_bound_of(env, &o->faulty, TC_SEQUENCE_LATEST) == TC_BOUND_WITHIN;
}

static void restart_clock(const struct tc_oracle *o, struct request *request, uint64_t now_ns)
{
    request->due_ns = is_due(o, request) ? now_ns : TC_NEVER_NS;
    request->overtaken = 0;
}

static void record_delivery(struct tc_oracle *o, const struct tc_message *m, uint64_t now_ns)
{
    struct request *request = find_open(o, m->from);
    const struct tc_statement *s = m->statements;
    if (!request || m->touched || m->statement_count == 0 || s->value.state != TC_VALUE_BYTES ||
        memcmp(s->value.bytes, request->digest, TC_VALUE_SIZE) != 0)
        return;
    tc_nodeset_add(&request->receivers, m->to);
    if (request->due_ns == TC_NEVER_NS)
        restart_clock(o, request, now_ns);
}

static void report_starved(struct tc_oracle *o, uint32_t client, const struct request *request, uint64_t now_ns)
{
    struct tc_finding f;
    tc_finding_begin(&f, &tc_oracle_starvation, now_ns, "starved");
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_add(&t, "%s", tc_say_who(client).text);
    tc_text_add(&t, " starves: its request %" PRIu64 " was not executed for ", request->timestamp);
    tc_text_add(&t, "%s (bound %s), while other clients were served", tc_say_duration(now_ns - request->due_ns).text,
                tc_say_duration(tc_pace_single_bound_ns(o->env->pace, o->env)).text);
    t = tc_text_begin(f.because, sizeof f.because);
    tc_text_add(&t, "%s had received it", tc_say_whos(&request->receivers).text);
    tc_text_faulty(&t, &o->faulty);
    t = tc_finding_fact(&f, request->due_ns, (uint16_t)client);
    tc_text_add(&t, "enough correct replicas had the request");
    o->env->report(o->env->judge, &f);
}

static void record_execution(struct tc_oracle *o, const struct tc_observation *observation)
{
    bool has_served = false;
    for (uint32_t i = 0; i < observation->executed.operation_count; i++) {
        const struct tc_operation *operation = &observation->executed.operations[i];
        struct request *request = find_open(o, operation->client);
        if (request && operation->fresh && operation->timestamp >= request->timestamp) {
            request->is_open = false;
            has_served = true;
            o->served++;
        }
    }
    for (uint32_t i = 0; has_served && i < o->env->protocol_env.cluster->client_count; i++) {
        struct request *request = find_open(o, TC_CLIENT_FIRST + i);
        if (!request || request->due_ns == TC_NEVER_NS ||
            tc_nodeset_has(&o->env->faults->signed_for, TC_CLIENT_FIRST + i))
            continue;
        const uint64_t waited_ns = tc_since_ns(observation->time_ns, request->due_ns),
                       bound_ns = tc_pace_single_bound_ns(o->env->pace, o->env);
        request->overtaken += waited_ns > bound_ns / 2;
        if (waited_ns > bound_ns && request->overtaken >= OTHERS_MIN) {
            report_starved(o, TC_CLIENT_FIRST + i, request, observation->time_ns);
            request->is_open = false;
        }
    }
}

/* The faulty nodes have changed, or a replica has restarted and lost the requests that it had. */
static void record_fault(struct tc_oracle *o, const struct tc_observation *observation)
{
    o->faulty = o->env->faults->liveness;
    for (uint32_t i = 0; i < o->env->protocol_env.cluster->client_count; i++) {
        struct request *request = find_open(o, TC_CLIENT_FIRST + i);
        if (request && observation->kind == TC_OBS_NODE_UP)
            tc_nodeset_remove(&request->receivers, observation->node);
        if (request)
            restart_clock(o, request, observation->time_ns);
    }
}

static void starvation_observe(struct tc_oracle *o, const struct tc_observation *observation)
{
    const uint16_t node = observation->node;
    if (observation->kind == TC_OBS_MESSAGE) {
        if (observation->message.delivered)
            record_delivery(o, observation->message.message, observation->time_ns);
    } else if (observation->kind == TC_OBS_EXECUTED) {
        if (tc_oracle_judges(o->env, node))
            record_execution(o, observation);
    } else if (observation->kind == TC_OBS_REQUESTED && node >= TC_CLIENT_FIRST && node < TC_NODES_MAX) {
        struct request *request = &o->requests[node - TC_CLIENT_FIRST];
        *request = (struct request){.timestamp = observation->client.timestamp,
                                    .due_ns = TC_NEVER_NS,
                                    .is_open = !tc_oracle_is_unordered(o->env, observation)};
        memcpy(request->digest, observation->client.digest.bytes, TC_VALUE_SIZE);
    } else if (observation->kind == TC_OBS_NODE_UP || !tc_nodeset_equal(&o->faulty, &o->env->faults->liveness)) {
        record_fault(o, observation);
    }
}

static void starvation_finish(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result)
{
    result->status = TC_HOLDS;
    result->compared = o->served;
    snprintf(result->unit, sizeof result->unit, "requests");
}

const struct tc_oracle_class tc_oracle_starvation = {
    .name = "starvation",
    .summary = "a request that f+1 correct replicas have is executed while others are, also under attack (simulation)",
    .property = TC_LIVENESS,
    .observations = TC_OBS_BIT(TC_OBS_MESSAGE) | TC_OBS_BIT(TC_OBS_EXECUTED) | TC_OBS_BIT(TC_OBS_REQUESTED) |
                    TC_OBS_BIT(TC_OBS_NODE_UP) | TC_OBS_BIT(TC_OBS_FAULTS),
    .kinds = TC_KIND_BIT(TC_KIND_REQUEST),
    .needs_simulation = true,
    .size = sizeof(struct tc_oracle),
    .observe = starvation_observe,
    .finish = starvation_finish,
};
