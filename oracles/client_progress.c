/* No client starves while others are served. 'turncoat help client-progress' has the conditions of a breach.
 *
 * Where clients need the answers of a quorum, facts/answers.h judges the replies. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "counts.h"
#include "oracles/facts/answers.h"
#include "oracles/facts/pace.h"
#include "oracles/facts/table.h"
#include "oracles/facts/work.h"

#define REQUESTS_MAX 32768
#define WATCHES_MAX  256 /* connections that are watched at one time */
#define OTHERS_MIN   5   /* later requests that must have been served; also further ones of a client that insists */
#define REPLY_ADVICE "add an entry reply { value = … } with that value to the protocol file"
#define LAG_NS       UINT64_C(250000000)

struct request {
    uint64_t number;      /* in the order in which clients sent them, from 1; 0: not seen from a client */
    uint64_t receivers;   /* bit i: a replica with the number i modulo 64 received it */
    uint64_t first_ns;    /* when a replica first received it */
    uint64_t repeated_ns; /* when a replica last received it again */
    bool is_served;
};

struct watch {
    uint64_t key, number, since_ns; /* of the watched request */
    uint64_t last_key, further;     /* the newest request on its connection; how many have followed the watched one */
    uint64_t overtaken;             /* later requests that were served */
    uint64_t miss;                  /* the id of its wait once that is reported, or 0 */
    uint32_t conn;
    uint16_t client, replica;
    bool is_skipped; /* a later one on its connection was served */
    bool is_reported;
};

struct tc_oracle {
    const struct tc_oracle_env *env;
    struct tc_table *requests;
    struct tc_answers *answers; /* NULL: f + 1 answers are enough */
    struct watch *watches;      /* room for WATCHES_MAX; NULL without `requests` */
    uint32_t watch_count;
    uint64_t seen, served, served_ns;
    uint64_t received[TC_REPLICAS_MAX]; /* different requests, by replica */
    uint64_t attacked_ns;               /* the last time at which a fault was in force */
    uint64_t hindered_ns;               /* when a replica was last down or hindered; TC_NEVER_NS: one is */
    bool is_attacked;
    bool is_ended;
};

enum standing { SERVED, WAITS, UNEXPLAINED, STARVES };

static bool client_progress_init(struct tc_oracle *o)
{
    if (o->env->protocol_env.cluster->reads == TC_READS_QUORUM &&
        !(o->answers = tc_answers_new(o->env, &tc_oracle_client_progress)))
        return false;
    if (!o->env->has_claims)
        return true;
    o->requests = tc_table_new(REQUESTS_MAX, sizeof(struct request));
    o->watches = malloc(WATCHES_MAX * sizeof *o->watches);
    return o->requests && o->watches;
}

static void client_progress_release(struct tc_oracle *o)
{
    tc_table_free(o->requests);
    free(o->watches);
    tc_answers_free(o->answers);
}

static uint64_t get_limit_ns(const struct tc_oracle *o)
{
    return tc_pace_limit_ns(o->env->pace, o->env, tc_pace_single_bound_ns(o->env->pace, o->env));
}

static enum standing weigh_watch(const struct tc_oracle *o, const struct watch *w, uint64_t now_ns)
{
    const struct request *request = tc_table_find(o->requests, w->key);
    const uint64_t waited_ns = tc_since_ns(now_ns, w->since_ns),
                   bound_ns = tc_pace_single_bound_ns(o->env->pace, o->env);
    const bool is_repeated = request && request->repeated_ns > w->since_ns + bound_ns / 4;
    const bool insists = is_repeated || (!w->is_skipped && w->further >= OTHERS_MIN);
    if (w->overtaken < OTHERS_MIN || waited_ns <= LAG_NS + tc_pace_pause_ns(o->env->pace, o->env))
        return SERVED;
    if (waited_ns <= get_limit_ns(o))
        return w->is_skipped && (!request || request->repeated_ns <= w->since_ns) ? SERVED : WAITS;
    if (insists && (tc_since_ns(o->served_ns, w->since_ns) > bound_ns || w->is_reported))
        return STARVES;
    return w->is_skipped && !insists ? SERVED : UNEXPLAINED;
}

static void describe_watch(const struct watch *w, uint64_t now_ns, struct tc_text *t)
{
    tc_text_add(t, "a request of %s to replica %u was not served for %s, while %" PRIu64 " later ones were",
                tc_say_who(w->client).text, w->replica, tc_say_duration(tc_since_ns(now_ns, w->since_ns)).text,
                w->overtaken);
}

static void report_starved(struct tc_oracle *o, struct watch *w, uint64_t now_ns)
{
    struct tc_finding f;
    tc_finding_begin(&f, &tc_oracle_client_progress, now_ns, "starved");
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    describe_watch(w, now_ns, &t);
    t = tc_text_begin(f.because, sizeof f.because);
    if (w->is_skipped || w->further < OTHERS_MIN)
        tc_text_add(&t, "the client repeated it");
    else
        tc_text_add(&t, "none of %" PRIu64 " more on its connection was served either", w->further);
    tc_text_add(&t, ", and no fault of a correct replica explains it (bound %s)",
                tc_say_duration(tc_pace_single_bound_ns(o->env->pace, o->env)).text);
    t = tc_finding_fact(&f, w->since_ns, w->replica);
    tc_text_add(&t, "received the request");
    w->is_reported = true;
    w->miss = tc_pace_follow(o->env->pace, o->env, w->since_ns, tc_pace_single_bound_ns(o->env->pace, o->env), &f);
    o->env->report(o->env->judge, &f);
}

static void record_served(struct tc_oracle *o, const uint8_t value[static TC_VALUE_SIZE], uint64_t now_ns)
{
    bool is_fresh;
    const uint64_t key = tc_work_value_key(value);
    struct request *request = tc_table_put(o->requests, key, &is_fresh);
    const uint64_t number = request->is_served ? 0 : request->number;
    request->is_served = true;
    if (number == 0)
        return;
    o->served++;
    o->served_ns = now_ns;
    for (uint32_t i = o->watch_count; i-- > 0;) {
        struct watch *w = &o->watches[i];
        w->overtaken += number > w->number;
        w->is_skipped |= key == w->last_key;
        const bool is_late = tc_since_ns(now_ns, w->since_ns) > LAG_NS && w->key != key && !w->is_reported;
        const enum standing standing = is_late ? weigh_watch(o, w, now_ns) : WAITS;
        const bool is_shed = standing == SERVED && w->is_skipped &&
                             tc_since_ns(now_ns, w->since_ns) > tc_pace_single_bound_ns(o->env->pace, o->env) / 2;
        if (standing == STARVES)
            report_starved(o, w, now_ns);
        if (w->key != key && !is_shed)
            continue;
        tc_pace_end_miss(o->env, &w->miss, w->key == key, now_ns);
        *w = o->watches[--o->watch_count];
    }
}

/* During an attack, a request is due only if a quorum of correct replicas has received it since their last fault. Fewer
 * may be unable to replace a leader that ignores it. */
static bool is_due(const struct tc_oracle *o, const struct request *request, bool is_attacked)
{
    struct tc_nodeset absent = o->env->faults->liveness;
    if (is_attacked && (!request || request->first_ns <= o->hindered_ns))
        return false;
    for (uint32_t node = 0; is_attacked && node < o->env->protocol_env.cluster->n; node++)
        if (!(request->receivers >> node % 64 & 1))
            tc_nodeset_add(&absent, node);
    return tc_bound_of(&o->env->protocol_env, &absent, TC_SEQUENCE_LATEST) != TC_BOUND_BEYOND;
}

static bool are_correct(const struct tc_oracle *o, uint16_t client, uint16_t replica)
{
    return !tc_nodeset_has(&o->env->faults->liveness, client) && !tc_nodeset_has(&o->env->faults->liveness, replica);
}

/* What an attack makes a correct replica lose is the client's to send again. */
static void record_faults(struct tc_oracle *o, const struct tc_faults *faults, uint64_t now_ns)
{
    o->attacked_ns = o->is_attacked ? now_ns : o->attacked_ns;
    o->is_attacked = faults->active || !tc_nodeset_empty(&faults->down);
    if (!tc_nodeset_empty(&faults->hindered) || !tc_nodeset_empty(&faults->down))
        o->hindered_ns = TC_NEVER_NS;
    else if (o->hindered_ns == TC_NEVER_NS)
        o->hindered_ns = now_ns;
    for (uint32_t i = o->watch_count; i-- > 0 && (faults->active || !tc_nodeset_empty(&faults->missing));) {
        struct watch *w = &o->watches[i];
        if (are_correct(o, w->client, w->replica) && is_due(o, tc_table_find(o->requests, w->key), true))
            continue;
        tc_pace_end_miss(o->env, &w->miss, false, now_ns);
        *w = o->watches[--o->watch_count];
    }
}

static void record_request(struct tc_oracle *o, const struct tc_message *m, uint64_t now_ns)
{
    bool is_fresh;
    const uint64_t key = tc_work_request_key(m, m->statements), receiver = UINT64_C(1) << m->to % 64;
    struct request *request = tc_table_put(o->requests, key, &is_fresh);
    if (request->number == 0) {
        request->number = ++o->seen;
        request->first_ns = now_ns;
        o->served += request->is_served;
    }
    if (request->receivers & receiver)
        request->repeated_ns = now_ns;
    else
        o->received[m->to]++;
    request->receivers |= receiver;
    struct watch *w = o->watches;
    while (w < o->watches + o->watch_count && w->conn != m->conn)
        w++;
    if (w < o->watches + o->watch_count && o->served == 0 && key != w->key) { /* the client has gone on */
        *w = o->watches[--o->watch_count];
        w = o->watches + o->watch_count;
    }
    if (w < o->watches + o->watch_count) {
        const struct request *last = tc_table_find(o->requests, w->last_key);
        w->is_skipped |= request->is_served || !last || last->is_served;
        w->further += key != w->last_key && key != w->key;
        w->last_key = key;
    } else if (!request->is_served && are_correct(o, m->from, m->to) && is_due(o, request, o->env->faults->active) &&
               o->watch_count < WATCHES_MAX) {
        o->watches[o->watch_count++] = (struct watch){.key = key,
                                                      .last_key = key,
                                                      .number = o->seen,
                                                      .since_ns = now_ns,
                                                      .conn = m->conn,
                                                      .client = m->from,
                                                      .replica = m->to};
    }
}

static void record_message(struct tc_oracle *o, const struct tc_observation *observation)
{
    const struct tc_message *m = observation->message.message;
    const struct tc_statement *s = m->statements;
    if (m->statement_count == 0 || m->touched)
        return;
    if (s->kind == TC_KIND_REQUEST) {
        if (observation->message.delivered && m->from >= TC_CLIENT_FIRST && m->from < TC_NODES_MAX &&
            s->value.state == TC_VALUE_BYTES && tc_oracle_judges(o->env, m->to))
            record_request(o, m, observation->time_ns);
        return;
    }
    /* Where executions name their operations, these tell what is served. */
    for (uint32_t i = 0; o->env->protocol->may_hide_requests && observation->message.sent && i < m->statement_count;
         i++)
        if (s[i].value.state == TC_VALUE_BYTES && (i == 0 || s[i].kind == TC_KIND_REQUEST) &&
            (s->kind == TC_KIND_PROPOSE || s->kind == TC_KIND_REPLY))
            record_served(o, s[i].value.bytes, observation->time_ns);
}

static void client_progress_observe(struct tc_oracle *o, const struct tc_observation *observation)
{
    if (o->answers)
        tc_answers_observe(o->answers, observation);
    if (!o->requests || o->is_ended)
        return;
    if (observation->kind == TC_OBS_MESSAGE) {
        record_message(o, observation);
    } else if (observation->kind == TC_OBS_EXECUTED && o->seen > 0) {
        if (observation->executed.value.state == TC_VALUE_BYTES && observation->executed.operation_count == 0)
            record_served(o, observation->executed.value.bytes, observation->time_ns);
        for (uint32_t i = 0; i < observation->executed.operation_count; i++)
            record_served(o, observation->executed.operations[i].digest, observation->time_ns);
    } else if (observation->kind == TC_OBS_REQUESTED && tc_oracle_is_unordered(o->env, observation)) {
        record_served(o, observation->client.digest.bytes, observation->time_ns); /* or the client has it ordered */
    } else if (observation->kind == TC_OBS_FAULTS) {
        record_faults(o, &observation->faults, observation->time_ns);
    } else if (observation->kind == TC_OBS_PHASE) {
        o->is_ended = observation->phase.phase == TC_RUN_ENDED;
    }
}

/* A bound may pass between two served requests, and the run may end there. */
static void client_progress_tick(struct tc_oracle *o, uint64_t now_ns)
{
    for (uint32_t i = 0; i < o->watch_count; i++)
        if (!o->watches[i].is_reported && weigh_watch(o, &o->watches[i], now_ns) == STARVES)
            report_starved(o, &o->watches[i], now_ns);
}

/* The time for which a client must repeat a request before that is a doubt. */
static uint64_t get_repeating_ns(const struct tc_oracle *o)
{
    return 4 * tc_pace_timeout_ns(o->env->pace, o->env) + tc_pace_pause_ns(o->env->pace, o->env);
}

/* True if the client repeats a request that later ones have passed, but too few so far to judge it. */
static bool is_suspected(const struct tc_oracle *o, const struct watch *w, const struct request *request,
                         uint64_t now_ns)
{
    const uint64_t waited_ns = tc_since_ns(now_ns, w->since_ns);
    return w->overtaken > 0 && w->overtaken < OTHERS_MIN && request && request->repeated_ns >= w->since_ns &&
           waited_ns > LAG_NS && waited_ns <= get_limit_ns(o);
}

static bool client_progress_needs_time(const struct tc_oracle *o, enum tc_run_phase phase, uint64_t now_ns,
                                       uint64_t asked_ns)
{
    if (o->answers && tc_answers_is_open(o->answers, now_ns, asked_ns))
        return true;
    for (uint32_t i = 0; phase == TC_RUN_AFTER && i < o->watch_count; i++) {
        const struct watch *w = &o->watches[i];
        const struct request *request = tc_table_find(o->requests, w->key);
        if (o->served == 0 && request && request->repeated_ns > w->since_ns && w->since_ns < asked_ns &&
            now_ns - w->since_ns < get_repeating_ns(o))
            return true;
        if (w->since_ns < asked_ns && is_suspected(o, w, request, now_ns))
            return true;
        /* Just past the bound, the next request that is served decides. */
        const bool is_near =
            tc_since_ns(now_ns, w->since_ns) <= get_limit_ns(o) + LAG_NS + tc_pace_pause_ns(o->env->pace, o->env);
        const enum standing standing = weigh_watch(o, w, now_ns);
        if (w->since_ns < asked_ns && (standing == WAITS || (standing == UNEXPLAINED && is_near)))
            return true;
    }
    return false;
}

/* Where it is not seen what is served, a client that keeps repeating one request while others send new ones may starve.
 */
static void describe_repeated(const struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result)
{
    const uint64_t long_ns = get_repeating_ns(o);
    for (uint32_t i = 0; i < o->watch_count; i++) {
        const struct watch *w = &o->watches[i];
        const struct request *request = tc_table_find(o->requests, w->key);
        const uint64_t repeated_ns = request ? tc_since_ns(request->repeated_ns, w->since_ns) : 0;
        if (o->seen < w->number + OTHERS_MIN || repeated_ns == 0 || tc_since_ns(now_ns, w->since_ns) < long_ns ||
            repeated_ns < tc_since_ns(now_ns, w->since_ns) / 2)
            continue;
        struct tc_text t = tc_text_begin(result->untested, sizeof result->untested);
        tc_text_add(&t, "a client repeated one request for %s", tc_say_duration(repeated_ns).text);
        tc_text_add(&t, " while others sent new ones, and it is not seen which are served: " REPLY_ADVICE);
        return;
    }
}

static void client_progress_finish(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result)
{
    result->status = TC_HOLDS;
    result->compared = o->served;
    snprintf(result->unit, sizeof result->unit, "requests");
    if (o->served == 0) {
        result->foreign = o->seen == 0;
        describe_repeated(o, now_ns, result);
        tc_oracle_not_judged(result, o->seen > 0
                                         ? "no decision, reply or proposal names a request's value: " REPLY_ADVICE
                                         : "no request of a client was seen with its value");
        return;
    }
    client_progress_tick(o, now_ns);
    snprintf(result->shown, sizeof result->shown, "%s requests were %s, and none was passed over for long",
             tc_say_number(o->served).text, o->env->protocol->may_hide_requests ? "proposed or served" : "served");
    for (uint32_t i = 0; i < o->watch_count && !result->untested[0]; i++) {
        const struct watch *w = &o->watches[i];
        const enum standing standing = weigh_watch(o, w, now_ns);
        const bool is_long = tc_since_ns(now_ns, w->since_ns) > 2 * tc_pace_timeout_ns(o->env->pace, o->env);
        if (standing != UNEXPLAINED && (standing != WAITS || !is_long))
            continue;
        struct tc_text t = tc_text_begin(result->untested, sizeof result->untested);
        describe_watch(w, now_ns, &t);
        if (standing == WAITS)
            tc_text_add(&t, ", and the run ended before the bound%s", o->env->wait_advice);
        else
            tc_text_add(&t, "; it may have been invalid, since the client stopped repeating it before the bound");
        tc_oracle_not_judged(result, result->untested);
    }
}

/* A replica's answer does not show whether it has refused a request, so each one that reaches it counts as accepted. */
bool tc_client_progress_count(const struct tc_oracle *o, uint64_t now_ns, struct tc_request_counts *counts)
{
    const uint32_t n = o->env->protocol_env.cluster->n;
    const struct request *request;
    if (o->seen == 0 || n > 64)
        return false;
    for (uint32_t node = 0; node < n; node++) {
        counts[node].accepted = o->received[node];
        counts[node].knows_undecided = o->served > 0;
    }
    for (uint32_t i = 0; (request = tc_table_row(o->requests, i)) != NULL; i++) {
        if (request->is_served || tc_since_ns(now_ns, request->first_ns) <= get_limit_ns(o))
            continue;
        const bool has_no_excuse = !o->is_attacked && request->first_ns >= o->attacked_ns;
        for (uint32_t node = 0; node < n; node++) {
            counts[node].undecided += request->receivers >> node & 1;
            counts[node].neglected += has_no_excuse && (request->receivers >> node & 1);
        }
    }
    return true;
}

static uint32_t client_progress_wants(const struct tc_oracle *o)
{
    if (o->answers)
        return TC_KIND_BIT(TC_KIND_REQUEST) | TC_KIND_BIT(TC_KIND_REPLY);
    if (!o->requests)
        return 0;
    return o->env->protocol->may_hide_requests ? UINT32_MAX : TC_KIND_BIT(TC_KIND_REQUEST);
}

const struct tc_oracle_class tc_oracle_client_progress = {
    .name = "client-progress",
    .summary = "no client starves while others are served",
    .property = TC_LIVENESS,
    .observations = TC_OBS_BIT(TC_OBS_MESSAGE) | TC_OBS_BIT(TC_OBS_EXECUTED) | TC_OBS_BIT(TC_OBS_FAULTS) |
                    TC_OBS_BIT(TC_OBS_PHASE) | TC_OBS_BIT(TC_OBS_REQUESTED) | TC_OBS_BIT(TC_OBS_REPLIED) |
                    TC_OBS_BIT(TC_OBS_NODE_UP),
    .kinds = TC_KIND_BIT(TC_KIND_REQUEST) | TC_KIND_BIT(TC_KIND_PROPOSE) | TC_KIND_BIT(TC_KIND_REPLY),
    .size = sizeof(struct tc_oracle),
    .init = client_progress_init,
    .wants = client_progress_wants,
    .observe = client_progress_observe,
    .tick = client_progress_tick,
    .finish = client_progress_finish,
    .needs_time = client_progress_needs_time,
    .release = client_progress_release,
};
