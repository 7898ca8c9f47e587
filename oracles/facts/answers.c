#include "answers.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "oracles.h"
#include "pace.h"
#include "proxy/protocol/fields.h"

/* The ordered request that a client waits for. */
struct request {
    uint8_t digest[TC_VALUE_SIZE];
    uint64_t timestamp;
    uint64_t due_ns;           /* since when answers are due; TC_NEVER_NS: it is not executed yet */
    uint64_t asked_ns;         /* when the first replica of `asked` received it */
    uint64_t sequence;         /* at which it was executed */
    struct tc_nodeset replied; /* replicas that have sent a reply */
    struct tc_nodeset asked;   /* replicas that have received it after the bound, and had not replied */
    bool is_open, is_read;
};

struct tc_answers {
    const struct tc_oracle_env *env;
    const struct tc_oracle_class *oracle;
    struct request requests[TC_NODES_MAX - TC_CLIENT_FIRST];
    struct tc_nodeset faulty;
    uint64_t sequence; /* the highest that a correct replica has executed */
    bool is_ended;
};

struct tc_answers *tc_answers_new(const struct tc_oracle_env *env, const struct tc_oracle_class *oracle)
{
    struct tc_answers *a = calloc(1, sizeof *a);
    if (a) {
        a->env = env;
        a->oracle = oracle;
    }
    return a;
}

void tc_answers_free(struct tc_answers *answers)
{
    free(answers);
}

static struct request *find_open(struct tc_answers *a, uint32_t client)
{
    const bool is_client = client >= TC_CLIENT_FIRST && client < TC_NODES_MAX;
    return is_client && a->requests[client - TC_CLIENT_FIRST].is_open ? &a->requests[client - TC_CLIENT_FIRST] : NULL;
}

static bool is_due(const struct tc_answers *a, uint32_t client)
{
    const struct request *request = &a->requests[client - TC_CLIENT_FIRST];
    return request->is_open && request->due_ns != TC_NEVER_NS && !tc_nodeset_has(&a->faulty, client) &&
           tc_bound_of(&a->env->protocol_env, &a->faulty, TC_SEQUENCE_LATEST) == TC_BOUND_WITHIN;
}

static void report_unanswered(struct tc_answers *a, uint16_t client, const struct request *request, uint64_t now_ns)
{
    struct tc_finding f;
    tc_finding_begin(&f, a->oracle, now_ns, "executed-unanswered");
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_add(&t, "%s still waits for its %s %" PRIu64 " after ", tc_say_who(client).text,
                request->is_read ? "read" : "request", request->timestamp);
    tc_text_add(&t, "%s (bound %s): it was executed at sequence %" PRIu64 ", and %" PRIu64 " decisions have followed",
                tc_say_duration(now_ns - request->due_ns).text,
                tc_say_duration(tc_pace_single_bound_ns(a->env->pace, a->env)).text, request->sequence,
                a->sequence - request->sequence);
    t = tc_text_begin(f.because, sizeof f.because);
    tc_text_add(&t, "the client needs the answers of a quorum, and %s received the request again but never replied",
                tc_say_whos(&request->asked).text);
    tc_text_faulty(&t, &a->faulty);
    t = tc_finding_fact(&f, request->due_ns, client);
    tc_text_add(&t, "an answer was due from each correct replica");
    a->env->report(a->env->judge, &f);
}

static void check_request(struct tc_answers *a, uint16_t client, uint64_t now_ns)
{
    struct request *request = &a->requests[client - TC_CLIENT_FIRST];
    if (tc_nodeset_empty(&request->asked) || !is_due(a, client) ||
        tc_since_ns(now_ns, request->asked_ns) <= tc_pace_timeout_ns(a->env->pace, a->env))
        return;
    report_unanswered(a, client, request, now_ns);
    request->is_open = false;
}

static void record_message(struct tc_answers *a, const struct tc_observation *observation)
{
    const struct tc_message *m = observation->message.message;
    const struct tc_statement *s = m->statements;
    struct tc_field_value timestamp;
    struct request *request = m->statement_count > 0 ? find_open(a, s->kind == TC_KIND_REPLY ? m->to : m->from) : NULL;
    if (!request || m->touched)
        return;
    if (s->kind == TC_KIND_REPLY && tc_fields_get(s->fields, "timestamp", 0, &timestamp) == 0 &&
        timestamp.type == TC_FIELD_UINT && timestamp.uint_value == request->timestamp) {
        tc_nodeset_add(&request->replied, m->from);
        tc_nodeset_remove(&request->asked, m->from);
    }
    if (s->kind != TC_KIND_REQUEST || !observation->message.delivered || !is_due(a, m->from) ||
        memcmp(s->value.bytes, request->digest, TC_VALUE_SIZE) != 0 || tc_nodeset_has(&a->faulty, m->to) ||
        tc_nodeset_has(&request->replied, m->to) ||
        tc_since_ns(observation->time_ns, request->due_ns) <= tc_pace_single_bound_ns(a->env->pace, a->env))
        return;
    if (tc_nodeset_empty(&request->asked))
        request->asked_ns = observation->time_ns;
    tc_nodeset_add(&request->asked, m->to);
    check_request(a, m->from, observation->time_ns);
}

static void record_execution(struct tc_answers *a, const struct tc_observation *observation)
{
    a->sequence = observation->executed.sequence > a->sequence ? observation->executed.sequence : a->sequence;
    for (uint32_t i = 0; i < observation->executed.operation_count; i++) {
        struct request *request = find_open(a, observation->executed.operations[i].client);
        if (!request || request->due_ns != TC_NEVER_NS ||
            request->timestamp != observation->executed.operations[i].timestamp)
            continue;
        request->due_ns = observation->time_ns;
        request->sequence = observation->executed.sequence;
    }
    for (uint32_t i = 0; i < a->env->protocol_env.cluster->client_count; i++)
        check_request(a, (uint16_t)(TC_CLIENT_FIRST + i), observation->time_ns);
}

static void record_call(struct tc_answers *a, const struct tc_observation *observation)
{
    const struct tc_protocol *protocol = a->env->protocol;
    struct request *request = &a->requests[observation->node - TC_CLIENT_FIRST];
    struct tc_kv_operation operation;
    *request = (struct request){.timestamp = observation->client.timestamp, .due_ns = TC_NEVER_NS};
    memcpy(request->digest, observation->client.digest.bytes, TC_VALUE_SIZE);
    if (!protocol->operation || protocol->operation(protocol, observation->client.operation, &operation) != 0)
        return;
    request->is_open = !operation.is_unordered;
    request->is_read = operation.code == TC_KV_GET;
}

static void restart_clocks(struct tc_answers *a, uint64_t now_ns)
{
    a->faulty = a->env->faults->liveness;
    for (uint32_t i = 0; i < a->env->protocol_env.cluster->client_count; i++) {
        a->requests[i].due_ns = a->requests[i].due_ns == TC_NEVER_NS ? TC_NEVER_NS : now_ns;
        a->requests[i].asked = (struct tc_nodeset){{0}};
    }
}

void tc_answers_observe(struct tc_answers *a, const struct tc_observation *observation)
{
    const enum tc_observation_kind kind = observation->kind;
    const uint16_t node = observation->node;
    a->is_ended |= kind == TC_OBS_PHASE && observation->phase.phase == TC_RUN_ENDED;
    if (a->is_ended)
        return;
    if (kind == TC_OBS_MESSAGE)
        record_message(a, observation);
    else if (kind == TC_OBS_EXECUTED && tc_oracle_judges(a->env, node))
        record_execution(a, observation);
    else if (kind == TC_OBS_REQUESTED && node >= TC_CLIENT_FIRST && node < TC_NODES_MAX)
        record_call(a, observation);
    else if (kind == TC_OBS_REPLIED && find_open(a, node))
        find_open(a, node)->is_open = false;
    else if (kind == TC_OBS_NODE_UP || !tc_nodeset_equal(&a->faulty, &a->env->faults->liveness))
        restart_clocks(a, observation->time_ns);
}

bool tc_answers_is_open(const struct tc_answers *a, uint64_t now_ns, uint64_t asked_ns)
{
    const struct tc_cluster *cluster = a->env->protocol_env.cluster;
    for (uint32_t i = 0; i < cluster->client_count; i++) {
        const struct request *request = &a->requests[i];
        if (!is_due(a, TC_CLIENT_FIRST + i) || request->due_ns >= asked_ns ||
            tc_since_ns(now_ns, request->due_ns) <= tc_pace_timeout_ns(a->env->pace, a->env))
            continue;
        for (uint32_t k = 0; k < cluster->n; k++)
            if (!tc_nodeset_has(&a->faulty, k) && !tc_nodeset_has(&request->replied, k))
                return true;
    }
    return false;
}
