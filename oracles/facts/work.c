/* Decides whether a standstill of a described protocol is a violation. It is one in these cases:
 *
 * - The protocol file says `decides = "always"`, or replicas in a laboratory decided steadily without a client.
 * - Since the last decision, a correct replica has received as many requests as a decision has on average.
 * - The cluster was deciding steadily (5 decisions over 0.5 s), and the load still runs or a `recovery_bound` is
 *   stated.
 * - The load reaches only some replicas, that sufficed for steady decisions since the last view change, and no
 *   replica is faulty.
 *
 * A standstill is fine if something was decided under the attack, and the load has ended with exit code 0 or each
 * request is the `value` of a decision or reply. In all other cases progress stays open: the load failed or ended in
 * a standstill, the waiting requests reached only faulty replicas, or the clients are not turncoat's. */
#include "work.h"

#include "pace.h"
#include "table.h"
#include "waiting.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>

#define WORDS            (TC_REPLICAS_MAX / 64)
#define REQUESTS_MAX     16384
#define STEADY_DECISIONS 5                   /* a cluster decides steadily after so many decisions … */
#define STEADY_NS        UINT64_C(500000000) /* … over this time */
#define MATCHED_MIN      3   /* requests that must have been found served before the others count as waiting */
#define INSISTING        3   /* messages with requests since the last decision: the clients still send */
#define SENDERS_MAX      256 /* connections of clients whose repetitions are followed at one time */
#define RELAYED_NS       UINT64_C(1000000000) /* a replica may pass a request on this long after its decision */

enum load { LOAD_NONE, LOAD_RUNS, LOAD_ENDED, LOAD_FAILED };

enum reason {
    UNANSWERED,
    BLOCK,
    ACTIVE,
    INACTIVE,
    NO_REQUEST,
    DECLARED,
    BY_ITSELF,
    REQUESTS,
    ENDED,
    ALL_DECIDED,
    LOST,
    CUT_OFF,
    LOAD,
    BOUND,
    IDLE,
    UNSTEADY,
    OUTSIDE
};

static const struct {
    enum tc_work_state state;
    const char *text;
} reasons[] = {
    [UNANSWERED] = {TC_WORK_DUE, NULL},
    [BLOCK] = {TC_WORK_DUE, "a block is due"},
    [ACTIVE] = {TC_WORK_DUE, "there is work to decide"},
    [INACTIVE] = {TC_WORK_NONE, "there was nothing to decide (create_empty_blocks is off, and no transactions came)"},
    [NO_REQUEST] = {TC_WORK_NONE, "no request of a client was seen waiting"},
    [DECLARED] = {TC_WORK_DUE, "decisions are due even without requests"},
    [BY_ITSELF] = {TC_WORK_DUE, "the replicas had been deciding steadily without any client"},
    [REQUESTS] = {TC_WORK_DUE, NULL},
    [ENDED] = {TC_WORK_NONE, NULL},
    [ALL_DECIDED] = {TC_WORK_NONE, "every request that was seen is decided or answered"},
    [LOST] = {TC_WORK_UNKNOWN, "the requests that wait reached only faulty replicas: let the client of `load` send "
                               "each request to all replicas, at once or after a timeout"},
    [CUT_OFF] = {TC_WORK_NONE, "the load is cut off from the replicas"},
    [LOAD] = {TC_WORK_DUE, "the load runs, and the replicas had been deciding steadily"},
    [BOUND] = {TC_WORK_DUE, "a recovery_bound is stated"},
    [IDLE] = {TC_WORK_NONE, "no client sent a request: load = { start = \"…\" } in the cluster file starts one"},
    [UNSTEADY] = {TC_WORK_UNKNOWN,
                  "the replicas never decided steadily, and no request is known to wait (in the protocol file, add an "
                  "entry request { value = … }, or decides = \"always\" if the replicas need none)"},
    [OUTSIDE] = {TC_WORK_UNKNOWN, "it is not known whether clients still send requests (in the protocol file, add an "
                                  "entry request { value = … }, or decides = \"always\" if the replicas need none)"},
};

struct request {
    uint64_t holders[WORDS]; /* while it is not decided: replicas that received it, and were not faulty since */
    uint64_t servers[WORDS]; /* replicas that have executed it, or replied to it */
    uint64_t served_ns;      /* when it was last the value of a decision or a reply */
    bool is_seen, is_decided;
    bool is_confirmed; /* one of its servers was correct at the time */
};

/* The time in which a sender has sent nothing but one request. */
struct repetition {
    uint64_t key, first_ns, last_ns;
};

struct tc_work {
    const struct tc_oracle_env *env;
    enum tc_work_state state;
    struct tc_waiting *numbered; /* requests by client and timestamp */
    struct tc_table *requests;   /* by value; NULL: `numbered` has them all */
    uint64_t seen, matched;      /* different requests; those of them that are the value of a decision or a reply */
    uint64_t held;               /* the others, as far as they have holders */
    uint64_t sent;               /* messages with requests that clients sent since the last decision */
    uint64_t waiting;            /* different requests since the last decision */
    uint64_t newest;             /* key of the last of these */
    struct tc_nodeset holders;   /* replicas that received one of these, and were not faulty since */
    uint64_t decisions, first_ns, last_ns;
    uint64_t sequence; /* of the last decision */
    /* Decisions since the load was cut off from some replicas, or since the last view change, if that was later. */
    uint64_t cut_decisions, cut_first_ns;
    struct tc_nodeset contacts; /* replicas that received a message of the load since the last decision */
    struct tc_nodeset reached;  /* the same since the run began */
    struct tc_nodeset faulty;   /* as of the last change */
    uint64_t disturbed_ns;      /* of that change, or of the last request that a fault may have left without answer */
    /* By connection. The last one is of all together, for a client that connects anew each time. */
    struct repetition repetitions[SENDERS_MAX + 1];
    enum load load;
    int load_status; /* exit code, or minus the signal */
    uint64_t load_end_ns;
    bool is_by_itself;
    bool has_begun; /* there was a phase or an execution, so the replicas are up */
    bool is_active; /* a chain that idles has shown work since its last decision */
    bool was_due;
};

/* Whether a chain makes blocks only for transactions, all of which pass the links. */
static bool can_idle(const struct tc_oracle_env *env)
{
    return env->protocol->decides_always && env->protocol_env.cluster->waits_for_work &&
           !env->protocol->may_hide_requests;
}

struct tc_work *tc_work_new(const struct tc_oracle_env *env)
{
    struct tc_work *work = calloc(1, sizeof *work);
    if (!work)
        return NULL;
    work->env = env;
    work->numbered = tc_waiting_new(env);
    const bool needs_values =
        env->protocol->may_hide_requests ? !env->has_client_history : env->protocol->decides_always;
    if (needs_values)
        work->requests = tc_table_new(REQUESTS_MAX, sizeof(struct request));
    if (work->numbered && (work->requests || !needs_values))
        return work;
    tc_work_free(work);
    return NULL;
}

void tc_work_free(struct tc_work *work)
{
    if (!work)
        return;
    tc_waiting_free(work->numbered);
    tc_table_free(work->requests);
    free(work);
}

uint64_t tc_work_value_key(const uint8_t bytes[static TC_VALUE_SIZE])
{
    return tc_random_mix_bytes(1, (struct tc_slice){bytes, TC_VALUE_SIZE});
}

uint64_t tc_work_request_key(const struct tc_message *m, const struct tc_statement *s)
{
    return s->value.state == TC_VALUE_BYTES ? tc_work_value_key(s->value.bytes) : tc_random_mix_bytes(2, m->frame);
}

static bool is_held(const struct request *request)
{
    uint64_t holders = 0;
    for (size_t i = 0; i < WORDS; i++)
        holders |= request->holders[i];
    return holders != 0 && !request->is_decided;
}

/* A request that is forgotten for the new one no longer counts as held. */
static struct request *put_request(struct tc_work *w, uint64_t key, bool *is_fresh)
{
    const struct request *oldest = tc_table_row(w->requests, 0);
    const bool was_held = oldest && is_held(oldest);
    const uint64_t forgotten = tc_table_forgotten(w->requests);
    struct request *request = tc_table_put(w->requests, key, is_fresh);
    w->held -= was_held && tc_table_forgotten(w->requests) > forgotten;
    return request;
}

static void set_decided(struct tc_work *w, struct request *request, bool is_decided)
{
    w->held -= is_held(request);
    w->matched -= request->is_seen && request->is_decided;
    request->is_decided = is_decided;
    w->matched += request->is_seen && request->is_decided;
    w->held += is_held(request);
}

static bool has_correct_server(const struct request *request, const struct tc_nodeset *faulty)
{
    uint64_t correct = 0;
    for (size_t i = 0; i < WORDS; i++)
        correct |= request->servers[i] & ~faulty->words[i];
    return correct != 0;
}

static void record_faults(struct tc_work *w, const struct tc_nodeset *faulty)
{
    struct request *request;
    if (!tc_nodeset_equal(&w->faulty, faulty))
        tc_waiting_weigh(w->numbered);
    w->faulty = *faulty;
    for (size_t i = 0; i < TC_NODES_MAX / 64; i++)
        w->holders.words[i] &= ~faulty->words[i];
    for (uint32_t row = 0; w->held > 0 && (request = tc_table_row(w->requests, row)) != NULL; row++) {
        w->held -= is_held(request);
        for (size_t i = 0; i < WORDS; i++)
            request->holders[i] &= ~faulty->words[i];
        w->held += is_held(request);
        if (has_correct_server(request, faulty))
            set_decided(w, request, true);
    }
}

static void record_repetition(struct repetition *r, uint64_t key, uint64_t now_ns)
{
    *r = (struct repetition){.key = key, .first_ns = r->key == key ? r->first_ns : now_ns, .last_ns = now_ns};
}

static void record_request(struct tc_work *w, const struct tc_observation *observation)
{
    const struct tc_message *m = observation->message.message;
    bool is_fresh;
    w->sent += observation->message.sent && m->from >= TC_CLIENT_FIRST;
    if (!observation->message.delivered || m->to >= w->env->protocol_env.cluster->n)
        return;
    const uint64_t key = tc_work_request_key(m, m->statements);
    const bool is_correct = !tc_nodeset_has(&w->env->faults->liveness, m->to);
    struct request *request = put_request(w, key, &is_fresh);
    const bool may_be_old =
        m->from < TC_CLIENT_FIRST && w->decisions > 0 && observation->time_ns < w->last_ns + RELAYED_NS;
    const bool is_repeated = request->holders[m->to / 64] >> m->to % 64 & 1;
    w->seen += !request->is_seen;
    w->matched += !request->is_seen && request->is_decided;
    request->is_seen = true;
    w->held -= is_held(request);
    request->holders[m->to / 64] |= (uint64_t)is_correct << m->to % 64;
    w->held += is_held(request);
    if (is_fresh && !may_be_old) {
        w->waiting++;
        w->newest = key;
    }
    if (w->waiting > 0 && key == w->newest && is_correct)
        tc_nodeset_add(&w->holders, m->to);
    if (m->from < TC_CLIENT_FIRST || !is_correct)
        return;
    /* A faulty replica may have executed it alone. If its client is not satisfied, the others still owe a decision. */
    if (is_repeated && !request->is_confirmed && !has_correct_server(request, &w->env->faults->liveness))
        set_decided(w, request, false);
    record_repetition(&w->repetitions[m->conn % SENDERS_MAX], key, observation->time_ns);
    record_repetition(&w->repetitions[SENDERS_MAX], key, observation->time_ns);
    if (w->env->faults->active || tc_nodeset_has(&w->faulty, m->from) ||
        tc_bound_of(&w->env->protocol_env, &w->faulty, TC_SEQUENCE_LATEST) == TC_BOUND_BEYOND)
        w->disturbed_ns = observation->time_ns;
}

static void record_served(struct tc_work *w, uint16_t server, const struct tc_value *value, uint64_t now_ns)
{
    bool is_fresh;
    if (value->state != TC_VALUE_BYTES)
        return;
    struct request *request = put_request(w, tc_work_value_key(value->bytes), &is_fresh);
    set_decided(w, request, true);
    if (server < TC_REPLICAS_MAX)
        request->servers[server / 64] |= UINT64_C(1) << server % 64;
    request->is_confirmed |= !tc_nodeset_has(&w->env->faults->liveness, server);
    request->served_ns = now_ns;
}

static void record_values(struct tc_work *w, const struct tc_observation *observation)
{
    const struct tc_message *m = observation->message.message;
    if (m->from == TC_CLIENT_FIRST && m->to < TC_CLIENT_FIRST && observation->message.delivered && !m->touched) {
        tc_nodeset_add(&w->contacts, m->to);
        tc_nodeset_add(&w->reached, m->to);
    }
    if (m->statement_count == 0 || m->touched)
        return;
    if (m->statements[0].kind == TC_KIND_VIEW_CHANGE || m->statements[0].kind == TC_KIND_NEW_VIEW)
        w->cut_decisions = 0;
    if (m->statements[0].kind == TC_KIND_REQUEST)
        record_request(w, observation);
    else if (m->statements[0].kind == TC_KIND_REPLY && observation->message.sent)
        record_served(w, m->from, &m->statements[0].value, observation->time_ns);
}

/* A transaction is sent, or a replica proposes or votes after the last decision. After a cut of its links a replica
 * relays transactions that were decided long ago. So only the first copy of a transaction counts, and one that is
 * relayed shortly after a block may be part of it. */
static void record_activity(struct tc_work *w, const struct tc_observation *observation)
{
    const struct tc_message *m = observation->message.message;
    const struct tc_statement *s = m->statements;
    if (m->statement_count == 0 || !observation->message.sent || m->touched)
        return;
    if (s->kind == TC_KIND_REQUEST) {
        bool is_fresh;
        put_request(w, tc_random_mix_bytes(2, m->frame), &is_fresh);
        w->is_active |= is_fresh && observation->time_ns > w->last_ns + RELAYED_NS;
    } else if (s->kind == TC_KIND_PROPOSE || s->kind == TC_KIND_VOTE) {
        w->is_active |= s->has_sequence && w->decisions > 0 && s->sequence > w->sequence;
    }
}

static void record_message(struct tc_work *w, const struct tc_observation *observation)
{
    if (can_idle(w->env))
        record_activity(w, observation);
    if (w->env->has_client_history)
        return;
    if (w->env->protocol->may_hide_requests)
        record_values(w, observation);
    else
        tc_waiting_message(w->numbered, observation);
}

static void record_execution(struct tc_work *w, const struct tc_observation *observation)
{
    if (w->requests && w->env->protocol->may_hide_requests)
        record_served(w, observation->node, &observation->executed.value, observation->time_ns);
    if (!tc_oracle_judges(w->env, observation->node) || observation->executed.origin != TC_EXEC_EXECUTED)
        return;
    w->has_begun = true;
    tc_waiting_executed(w->numbered, observation);
}

/* A process starts or exits. */
static void record_load(struct tc_work *w, const struct tc_observation *observation)
{
    if (observation->node != TC_CLIENT_FIRST || w->env->has_client_history)
        return;
    if (observation->kind == TC_OBS_NODE_UP) {
        w->load = LOAD_RUNS;
    } else if (!observation->exit.asked) {
        w->load = observation->exit.status == 0 ? LOAD_ENDED : LOAD_FAILED;
        w->load_status = observation->exit.status;
        w->load_end_ns = observation->time_ns;
    }
}

static bool is_steady(const struct tc_work *w)
{
    if (w->decisions > 0 && w->env->pace->is_stated)
        return true;
    return w->decisions >= STEADY_DECISIONS && w->last_ns - w->first_ns >= STEADY_NS;
}

void tc_work_decided(struct tc_work *work, uint64_t sequence, uint64_t now_ns)
{
    assert(sequence > work->sequence);
    work->sequence = sequence;
    work->is_active = false;
    if (work->decisions++ == 0)
        work->first_ns = now_ns;
    work->last_ns = now_ns > work->last_ns ? now_ns : work->last_ns;
    work->waiting = work->sent = 0;
    work->contacts = (struct tc_nodeset){0};
    if (!tc_nodeset_has(&work->env->faults->liveness, TC_CLIENT_FIRST))
        work->cut_decisions = 0;
    else if (work->cut_decisions++ == 0)
        work->cut_first_ns = now_ns;
    work->holders = (struct tc_nodeset){0};
    work->is_by_itself |=
        work->env->has_no_outside_clients && work->load == LOAD_NONE && work->seen == 0 && is_steady(work);
}

/* Fewer requests than a decision has had on average may be waiting for their batch to fill. */
static bool has_waiting_requests(const struct tc_work *w)
{
    const uint64_t batch = w->decisions > 0 ? (w->seen - w->waiting + w->decisions - 1) / w->decisions : 1;
    return w->waiting > 0 && w->waiting >= batch && !tc_nodeset_empty(&w->holders);
}

/* True if the replicas that a load still reaches have sufficed for steady decisions, under the same leader, and no
 * replica is faulty. */
static bool has_enough_contacts(const struct tc_work *w)
{
    return w->cut_decisions >= STEADY_DECISIONS && w->last_ns - w->cut_first_ns >= STEADY_NS &&
           !tc_nodeset_empty(&w->contacts) && tc_nodeset_count(&w->env->faults->liveness) == 1;
}

/* True if the load talks only to replicas that are faulty now, such as a silent leader. Without exact requests, one
 * that waits may have come before the last decision. */
static bool has_only_faulty_contacts(const struct tc_work *w, bool is_exact)
{
    const struct tc_nodeset *contacts = is_exact ? &w->contacts : &w->reached;
    return (!is_exact || w->held == 0) && !tc_nodeset_empty(contacts) &&
           tc_nodeset_subset(contacts, &w->env->faults->liveness);
}

/* For requests that may be hidden. */
static enum reason infer_reason(const struct tc_work *w)
{
    if (w->env->protocol->decides_always)
        return DECLARED;
    if (w->is_by_itself)
        return BY_ITSELF;
    const bool is_exact = w->matched >= MATCHED_MIN && 2 * w->matched >= w->seen;
    if (has_waiting_requests(w) && (!is_exact || w->held > 0))
        return REQUESTS;
    if (w->load == LOAD_ENDED || w->load == LOAD_FAILED)
        return ENDED;
    if (w->seen > 0 && w->matched >= w->seen)
        return ALL_DECIDED;
    if (tc_nodeset_has(&w->env->faults->liveness, TC_CLIENT_FIRST) && !has_enough_contacts(w))
        return CUT_OFF;
    if ((is_exact && w->held == 0 && w->sent < INSISTING) || has_only_faulty_contacts(w, is_exact))
        return LOST;
    if (w->load == LOAD_RUNS)
        return is_steady(w) ? LOAD : UNSTEADY;
    if (w->decisions == 0)
        return IDLE;
    if (w->env->has_no_outside_clients)
        return UNSTEADY;
    return w->env->recovery_bound_ns && is_steady(w) ? BOUND : OUTSIDE;
}

static enum reason find_reason(const struct tc_work *w)
{
    if (tc_waiting_requests(w->numbered) > 0)
        return UNANSWERED;
    if (w->env->protocol->may_hide_requests)
        return infer_reason(w);
    if (w->is_active)
        return ACTIVE;
    if (w->env->protocol->decides_always && !can_idle(w->env) && w->has_begun)
        return BLOCK;
    if (w->load == LOAD_ENDED)
        return ENDED;
    return w->env->protocol_env.cluster->waits_for_work ? INACTIVE : NO_REQUEST;
}

/* Whether a reason for a decision binds the cluster now. */
static bool is_binding(const struct tc_work *w, enum reason reason)
{
    if (reason == UNANSWERED)
        return true;
    if (w->env->protocol->hides_decisions)
        return false;
    if (reason == DECLARED)
        return w->has_begun || w->decisions > 0;
    /* The clients' history overrules what is inferred about their requests. */
    return w->env->protocol->decides_always || !w->env->has_client_history;
}

static void update_state(struct tc_work *w)
{
    const enum reason reason = find_reason(w);
    w->state = reasons[reason].state;
    if (w->state == TC_WORK_DUE && !is_binding(w, reason))
        w->state = TC_WORK_NONE;
    w->was_due |= w->state == TC_WORK_DUE;
}

void tc_work_observe(struct tc_work *work, const struct tc_observation *observation)
{
    switch (observation->kind) {
    case TC_OBS_MESSAGE:
        record_message(work, observation);
        break;
    case TC_OBS_EXECUTED:
        record_execution(work, observation);
        break;
    case TC_OBS_REQUESTED:
        tc_waiting_begun(work->numbered, observation->node, observation->client.timestamp);
        break;
    case TC_OBS_REPLIED:
        tc_waiting_answered(work->numbered, observation->node, observation->client.timestamp);
        break;
    case TC_OBS_NODE_UP:
    case TC_OBS_NODE_EXIT:
        record_load(work, observation);
        break;
    case TC_OBS_FAULTS:
        record_faults(work, &observation->faults.liveness);
        work->disturbed_ns = observation->time_ns;
        break;
    case TC_OBS_PHASE:
        work->has_begun = true;
        break;
    default:
        break;
    }
    update_state(work);
}

enum tc_work_state tc_work_state(const struct tc_work *work)
{
    return work->state;
}

bool tc_work_is_excused(const struct tc_work *work)
{
    return tc_waiting_excused(work->numbered) > 0;
}

struct tc_work_repeats tc_work_find_repeats(const struct tc_work *work)
{
    struct tc_work_repeats longest = {0};
    for (const struct repetition *r = work->repetitions; r <= &work->repetitions[SENDERS_MAX]; r++) {
        const struct request *request = r->last_ns ? tc_table_find(work->requests, r->key) : NULL;
        if (!request || !request->is_decided)
            continue;
        const uint64_t since_ns = tc_max(r->first_ns, tc_max(request->served_ns, work->disturbed_ns));
        if (tc_since_ns(r->last_ns, since_ns) > longest.length_ns)
            longest = (struct tc_work_repeats){.since_ns = since_ns, .length_ns = r->last_ns - since_ns};
    }
    return longest;
}

bool tc_work_has_occurred(const struct tc_work *work)
{
    return work->was_due || tc_waiting_any(work->numbered) ||
           (work->env->protocol->may_hide_requests && work->decisions > 0);
}

bool tc_work_has_load_ended(const struct tc_work *work)
{
    return work->load == LOAD_ENDED;
}

bool tc_work_has_load_failed(const struct tc_work *work)
{
    return work->load == LOAD_FAILED;
}

void tc_work_describe_load(const struct tc_work *work, struct tc_text *t)
{
    tc_text_add(t, "the load %s at ", work->load == LOAD_FAILED ? "failed" : "ended");
    tc_text_add(t, "%s", tc_say_duration(work->load_end_ns).text);
    if (work->load == LOAD_FAILED)
        tc_text_add(t, " with %s %d (see logs/node-c0.log)", work->load_status < 0 ? "signal" : "exit code",
                    abs(work->load_status));
}

void tc_work_describe(const struct tc_work *work, struct tc_text *t)
{
    const enum reason reason = find_reason(work);
    if (reason == UNANSWERED || reason == REQUESTS) {
        const uint64_t count = reason == REQUESTS ? work->waiting : tc_waiting_requests(work->numbered);
        tc_text_add(t, "%" PRIu64 " request%s", count, count == 1 ? " waits" : "s wait");
    } else if (reason != ENDED) {
        tc_text_add(t, "%s", reasons[reason].text);
    } else {
        tc_work_describe_load(work, t);
    }
}
