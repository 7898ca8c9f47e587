/* Durability: what was done before a crash still holds after it.
 *
 *  - A replica's log before a restart is a prefix of its log after it. Replicas print execution lines once they are
 *    durable, so a sequence number that is executed again after a restart (not replayed, not transferred) was lost.
 *    Different contents at an old sequence number are reported by the oracle agreement only.
 *  - An operation with a result that a client accepted was executed by a correct replica (f+1 replicas sent the same
 * result), and one of them still has it at the end.
 *  - A replica that asked for a view before a restart votes in no earlier view after it. A second value for one slot is
 *    reported by the oracle equivocation only. Unless views are known to last, this binds one sequence number only. A
 *    request that is only a complaint binds nothing. In a chain without `leaves` and `lock`, as Simplex is, it does not
 *    bind the first votes.
 *
 * No false alarm: a replica with a wiped disk is in the Byzantine set. A state transfer may skip sequence numbers.
 * The output of a described protocol does not say whether a decision is new, replayed or fetched, so a repeated one is
 * no loss there.
 * Neither is it after a loss of power has taken unsynced data: a replica may log a decision before it syncs it.
 * An incarnation that has printed nothing yet has lost nothing. A vote counts as sent after the restart only on a
 * connection that came up since, and only if it was never seen before, is for a sequence number not executed yet, and
 * is for a proposal that the replica had not received before: the first copy of such a vote may have been lost before
 * turncoat received it. Accepted operations are judged only where every correct replica prints its executions. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "oracles/facts/oracles.h"

#define CLIENTS_MAX (TC_NODES_MAX - TC_CLIENT_FIRST)

#define DELIVERED_MAX 64 /* newest proposals kept of each replica */

struct delivered {
    uint64_t view;
    uint8_t value[8]; /* the first bytes of the digest */
    uint32_t incarnation;
};

/* A replica over all its incarnations. */
struct replica {
    uint64_t end, end_before; /* last sequence number of its log in this incarnation, and in all earlier ones */
    uint64_t stable; /* last stable checkpoint of this incarnation; the replica need not have executed what it covers */
    uint64_t asked, asked_before;       /* highest view asked for in this incarnation, and in all earlier ones */
    uint64_t asked_at, asked_before_at; /* 1 + the sequence number for which it asked; 0: none was named */
    uint64_t end_ns;                    /* run time at which end_before was executed */
    uint64_t repeatable;                /* it may execute the sequence numbers below this one again */
    bool has_lost_data;                 /* by a loss of power, since its last start */
    uint32_t incarnation;
    bool told, told_before, printed; /* it printed an execution in this incarnation; in an earlier one; in any */
    bool breached;                   /* reported in this incarnation */
    struct tc_nodeset linked;        /* replicas to which a connection came up in this incarnation */
    struct delivered delivered[DELIVERED_MAX]; /* a ring; of all incarnations */
    uint32_t delivered_next;
};

/* A client has one operation in progress at a time. */
struct client {
    uint64_t unordered; /* 1 + the timestamp of its last get without consensus; 0: none */
    uint64_t executed,
        sequence;           /* timestamp and sequence number of its last operation that a correct replica executed */
    uint64_t open, open_ns; /* timestamp of an accepted operation that is in no log yet, 0 none; run time */
};

struct tc_oracle {
    const struct tc_oracle_env *env;
    uint32_t n;
    struct replica *replicas; /* [n] */
    struct client clients[CLIENTS_MAX];
    uint64_t restarts, acknowledged, lines;
    uint64_t last_sequence, last_timestamp; /* the accepted operation with the highest sequence number */
    uint16_t last_client;
};

static bool durability_init(struct tc_oracle *o)
{
    const struct tc_oracle_env *env = o->env;
    o->n = env->protocol_env.cluster->n;
    o->replicas = calloc(o->n, sizeof *o->replicas);
    return o->replicas != NULL;
}

static void durability_release(struct tc_oracle *o)
{
    free(o->replicas);
}

/* ---- logs ---- */

static void report_forgotten(struct tc_oracle *o, const struct tc_observation *observation)
{
    struct replica *r = &o->replicas[observation->node];
    struct tc_finding f;
    tc_finding_begin(&f, &tc_oracle_durability, observation->time_ns, "forgotten-execution");
    tc_nodeset_add(&f.suspects, observation->node);
    f.has_view = f.has_sequence = true;
    f.view = observation->executed.view;
    f.sequence = observation->executed.sequence;
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_add(&t, "%s executed sequence %s again after its restart: before, its log reached sequence %s",
                tc_say_who(observation->node).text, tc_say_number(observation->executed.sequence).text,
                tc_say_number(r->end_before).text);
    t = tc_finding_fact(&f, r->end_ns, observation->node);
    tc_text_add(&t, "execution line of sequence %" PRIu64 ", an earlier incarnation", r->end_before);
    t = tc_finding_fact(&f, observation->time_ns, observation->node);
    tc_text_add(&t, "execution line of sequence %" PRIu64 ", incarnation %" PRIu32, observation->executed.sequence,
                observation->incarnation);
    r->breached = true;
    o->env->report(o->env->judge, &f);
}

static void extend_log(struct replica *r, uint64_t sequence, uint64_t now_ns)
{
    r->told = r->printed = true;
    if (sequence <= r->end)
        return;
    r->end = sequence;
    if (r->end > r->end_before)
        r->end_ns = now_ns;
}

static void record_logged(struct tc_oracle *o, const struct tc_observation *observation)
{
    struct replica *r = &o->replicas[observation->node];
    const uint64_t sequence = observation->executed.sequence;
    if (observation->executed.origin == TC_EXEC_TENTATIVE)
        return;
    o->lines++;
    const bool anew = observation->executed.origin == TC_EXEC_EXECUTED && r->told_before && sequence <= r->end_before &&
                      sequence >= r->repeatable && !o->env->protocol->may_repeat_decisions;
    if (anew && !r->breached && tc_oracle_judges(o->env, observation->node))
        report_forgotten(o, observation);
    extend_log(r, sequence, observation->time_ns);
    if (!tc_oracle_judges(o->env, observation->node))
        return;
    for (uint32_t i = 0; i < observation->executed.operation_count; i++) {
        const struct tc_operation *op = &observation->executed.operations[i];
        if (op->client < TC_CLIENT_FIRST || op->client >= TC_NODES_MAX)
            continue;
        struct client *client = &o->clients[op->client - TC_CLIENT_FIRST];
        if (op->timestamp > client->executed) {
            client->executed = op->timestamp;
            client->sequence = sequence;
        }
        if (client->open && op->timestamp >= client->open)
            client->open = 0;
    }
}

/* Whether a request for `view` at `at` (as asked_at) follows the other one. */
static bool is_later_request(const struct tc_oracle *o, uint64_t view, uint64_t at, uint64_t other, uint64_t other_at)
{
    return at == other_at || tc_votes_outlasts_view(o->env->votes, 0) ? view > other : at > other_at;
}

/* Starts a new incarnation: the log and the views of the earlier ones are what the replica must keep. */
static void begin_life(struct tc_oracle *o, const struct tc_observation *observation)
{
    struct replica *r = &o->replicas[observation->node];
    /* the supervisor and the process both report the start */
    if (observation->incarnation != 0 && observation->incarnation == r->incarnation)
        return;
    if (r->end > r->end_before)
        r->end_before = r->end;
    if (r->has_lost_data)
        r->repeatable = r->end_before + 1;
    r->has_lost_data = false;
    if (is_later_request(o, r->asked, r->asked_at, r->asked_before, r->asked_before_at)) {
        r->asked_before = r->asked;
        r->asked_before_at = r->asked_at;
    }
    o->restarts += r->incarnation != 0 || r->told;
    r->end = r->stable = r->asked = r->asked_at = 0;
    r->incarnation = observation->incarnation ? observation->incarnation : 1;
    r->told_before |= r->told;
    r->told = r->breached = false;
    r->linked = (struct tc_nodeset){0};
}

/* ---- acknowledgements ---- */

static void record_requested(struct tc_oracle *o, const struct tc_observation *observation)
{
    const uint16_t node = observation->node;
    if (node >= TC_CLIENT_FIRST && node < TC_NODES_MAX && tc_oracle_is_unordered(o->env, observation))
        o->clients[node - TC_CLIENT_FIRST].unordered = observation->client.timestamp + 1;
}

static void record_accepted(struct tc_oracle *o, const struct tc_observation *observation)
{
    const uint16_t node = observation->node;
    if (node < TC_CLIENT_FIRST || node >= TC_NODES_MAX || !observation->client.ok ||
        tc_nodeset_has(&o->env->faults->signed_for, node))
        return;
    struct client *client = &o->clients[node - TC_CLIENT_FIRST];
    if (client->unordered == observation->client.timestamp + 1)
        return;
    o->acknowledged++;
    if (client->executed < observation->client.timestamp) { /* its execution line may still arrive */
        client->open = observation->client.timestamp;
        client->open_ns = observation->time_ns;
    } else if (client->executed == observation->client.timestamp && client->sequence > o->last_sequence) {
        o->last_sequence = client->sequence;
        o->last_timestamp = client->executed;
        o->last_client = node;
    }
}

static bool is_every_log_read(const struct tc_oracle *o)
{
    for (uint32_t i = 0; i < o->n; i++)
        if (!o->replicas[i].printed && tc_oracle_judges(o->env, i) && !tc_nodeset_has(&o->env->faults->down, i))
            return false;
    return true;
}

static void report_lost_operation(struct tc_oracle *o, uint64_t now_ns, uint16_t client, uint64_t timestamp,
                                  uint64_t sequence)
{
    struct tc_finding f;
    tc_finding_begin(&f, &tc_oracle_durability, now_ns, "lost-operation");
    f.has_sequence = sequence != 0;
    f.sequence = sequence;
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_add(&t, "%s accepted the result of its request %" PRIu64, tc_say_who(client).text, timestamp);
    if (sequence) {
        tc_text_add(&t, ", and no correct replica's log reaches to sequence %s any more, where it was executed",
                    tc_say_number(sequence).text);
    } else {
        tc_text_add(&t, ", and no correct replica ever executed it");
    }
    t = tc_finding_fact(&f, now_ns, client);
    tc_text_add(&t, "accepted by f+1 equal replies");
    o->env->report(o->env->judge, &f);
}

/* Whether every correct replica with a log up to `sequence` has restarted with a shorter one. */
static bool is_operation_lost(const struct tc_oracle *o, uint64_t sequence)
{
    bool lost = false;
    for (uint32_t i = 0; i < o->n; i++) {
        const struct replica *r = &o->replicas[i];
        if (!tc_oracle_judges(o->env, i) || (r->end < sequence && r->end_before < sequence))
            continue;
        if (r->end >= sequence || r->stable >= sequence || !r->told)
            return false;
        lost = true;
    }
    return lost;
}

static void judge_accepted(struct tc_oracle *o, uint64_t now_ns)
{
    for (uint16_t i = 0; i < CLIENTS_MAX; i++)
        if (o->clients[i].open && !tc_nodeset_has(&o->env->faults->signed_for, TC_CLIENT_FIRST + i))
            report_lost_operation(o, o->clients[i].open_ns, (uint16_t)(TC_CLIENT_FIRST + i), o->clients[i].open, 0);
    if (o->last_sequence && is_operation_lost(o, o->last_sequence))
        report_lost_operation(o, now_ns, o->last_client, o->last_timestamp, o->last_sequence);
}

/* ---- promises ---- */

static void report_broken_promise(struct tc_oracle *o, const struct tc_observation *observation)
{
    const struct tc_message *m = observation->message.message;
    const struct tc_statement *s = m->statements;
    struct replica *r = &o->replicas[m->from];
    struct tc_finding f;
    tc_finding_begin(&f, &tc_oracle_durability, observation->time_ns, "broken-promise");
    f.needs_memory = true;
    tc_nodeset_add(&f.suspects, m->from);
    tc_finding_place(&f, s);
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_add(&t, "%s sent a %s for view %" PRIu64 " after its restart: before, it had asked for view %" PRIu64,
                tc_say_who(m->from).text, m->type, s->view, r->asked_before);
    const bool valid = s->signature.len > 0 && tc_votes_check(o->env->votes, s) == 0;
    t = tc_finding_message(&f, observation->time_ns, m->from, m->to, s->signer, m->frame, valid);
    tc_finding_describe(&t, o->env, s, m->type);
    r->breached = true;
    o->env->report(o->env->judge, &f);
}

static bool is_first_sent(const struct tc_oracle *o)
{
    size_t count;
    const struct tc_vote *votes = tc_votes_current(o->env->votes, &count);
    return count > 0 && votes[0].statement == 0 && (votes[0].flags & TC_VOTE_SPOKEN);
}

static void record_delivered(struct tc_oracle *o, uint16_t node, const struct tc_statement *s)
{
    struct replica *r = &o->replicas[node];
    struct delivered *at = &r->delivered[r->delivered_next++ % DELIVERED_MAX];
    at->view = s->view;
    at->incarnation = r->incarnation;
    memcpy(at->value, s->value.bytes, sizeof at->value);
}

/* Whether an earlier incarnation received the proposal of this vote, so that it may have voted for it. */
static bool has_known_proposal(const struct replica *r, const struct tc_statement *vote)
{
    const uint32_t count = r->delivered_next < DELIVERED_MAX ? r->delivered_next : DELIVERED_MAX;
    for (uint32_t i = 0; i < count; i++) {
        const struct delivered *at = &r->delivered[i];
        if (at->view == vote->view && at->incarnation != r->incarnation &&
            memcmp(at->value, vote->value.bytes, sizeof at->value) == 0)
            return true;
    }
    return false;
}

static bool is_free_vote(const struct tc_protocol *protocol, const struct tc_statement *vote)
{
    return protocol->has_late_votes && protocol->phase_order && vote->phase == protocol->phase_order[0];
}

static void observe_durability_message(struct tc_oracle *o, const struct tc_observation *observation)
{
    const struct tc_message *m = observation->message.message;
    if (m->statement_count > 0 && m->statements[0].kind == TC_KIND_PROPOSE) {
        if (observation->message.delivered && m->to < o->n)
            record_delivered(o, m->to, &m->statements[0]);
        if (observation->message.sent && m->from < o->n) /* a leader knows its own proposal */
            record_delivered(o, m->from, &m->statements[0]);
        return;
    }
    if (!observation->message.sent || m->statement_count == 0 || m->touched || m->from >= o->n)
        return;
    const struct tc_statement *s = m->statements;
    struct replica *r = &o->replicas[m->from];
    if (s->signer != m->from || !s->has_view)
        return;
    if (s->kind == TC_KIND_VIEW_CHANGE && !o->env->protocol->only_complains) {
        /* messages of an earlier incarnation may be read late: they do not lower the view */
        const uint64_t at = s->has_sequence ? s->sequence + 1 : 0;
        if (is_later_request(o, s->view, at, r->asked, r->asked_at)) {
            r->asked = s->view;
            r->asked_at = at;
        }
        return;
    }
    if (s->kind != TC_KIND_VOTE || s->view >= r->asked_before || r->breached || m->to >= o->n ||
        !tc_nodeset_has(&r->linked, m->to) || !tc_oracle_judges(o->env, m->from))
        return;
    if (is_free_vote(o->env->protocol, s) && s->view + 1 == r->asked_before)
        return;
    if (!tc_votes_outlasts_view(o->env->votes, s->view) && !(s->has_sequence && s->sequence + 1 == r->asked_before_at))
        return;
    const uint64_t done = r->end > r->end_before ? r->end : r->end_before;
    if ((!s->has_sequence || s->sequence > done) && !has_known_proposal(r, s) && is_first_sent(o))
        report_broken_promise(o, observation);
}

/* ---- the oracle ---- */

static void durability_observe(struct tc_oracle *o, const struct tc_observation *observation)
{
    if (observation->kind == TC_OBS_MESSAGE)
        observe_durability_message(o, observation);
    else if (observation->kind == TC_OBS_REQUESTED)
        record_requested(o, observation);
    else if (observation->kind == TC_OBS_REPLIED)
        record_accepted(o, observation);
    else if (observation->node >= o->n)
        return;
    else if (observation->kind == TC_OBS_EXECUTED)
        record_logged(o, observation);
    else if (observation->kind == TC_OBS_STABLE)
        o->replicas[observation->node].stable = observation->stable.sequence;
    else if (observation->kind == TC_OBS_DISK && !observation->disk.call)
        o->replicas[observation->node].has_lost_data |=
            observation->disk.verb == TC_POWER_OFF || observation->disk.verb == TC_FAIL_SYNC;
    else if (observation->kind == TC_OBS_NODE_UP)
        begin_life(o, observation);
    else if (observation->kind == TC_OBS_LINK_UP && observation->peer < o->n)
        tc_nodeset_add(&o->replicas[observation->node].linked, observation->peer);
}

/* Why a family judges the answers to clients in its place; NULL: none does. */
static const char *find_replacement(const struct tc_protocol *protocol)
{
    for (const struct tc_unjudged *u = protocol->own_oracles ? protocol->own_oracles->replaced : NULL; u && u->oracle;
         u++)
        if (strcmp(u->oracle, "answers") == 0)
            return u->reason;
    return NULL;
}

static void durability_finish(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result)
{
    result->status = TC_HOLDS;
    result->compared = o->lines;
    snprintf(result->unit, sizeof result->unit, "executions");
    if (!o->env->has_executions) {
        tc_oracle_not_judged(result, "no replica reports its decisions");
        return;
    }
    struct tc_text t = tc_text_begin(result->reason, sizeof result->reason);
    tc_text_add(&t, "%s restart%s, %s acknowledged operation%s", tc_say_number(o->restarts).text,
                o->restarts == 1 ? "" : "s", tc_say_number(o->acknowledged).text, o->acknowledged == 1 ? "" : "s");
    if (find_replacement(o->env->protocol))
        tc_text_add(&t, " (not judged: %s)", find_replacement(o->env->protocol));
    else if (o->acknowledged > 0 && is_every_log_read(o))
        judge_accepted(o, now_ns);
    else if (o->acknowledged > 0)
        tc_text_add(&t, " (not judged: not every replica reports its decisions)");
}

const struct tc_oracle_class tc_oracle_durability = {
    .name = "durability",
    .summary = "what was executed, acknowledged or promised before a crash still holds after it",
    .property = TC_SAFETY,
    .observations = TC_OBS_BIT(TC_OBS_MESSAGE) | TC_OBS_BIT(TC_OBS_EXECUTED) | TC_OBS_BIT(TC_OBS_STABLE) |
                    TC_OBS_BIT(TC_OBS_REQUESTED) | TC_OBS_BIT(TC_OBS_REPLIED) | TC_OBS_BIT(TC_OBS_NODE_UP) |
                    TC_OBS_BIT(TC_OBS_LINK_UP) | TC_OBS_BIT(TC_OBS_DISK),
    .kinds = TC_KIND_BIT(TC_KIND_PROPOSE) | TC_KIND_BIT(TC_KIND_VOTE) | TC_KIND_BIT(TC_KIND_VIEW_CHANGE),
    .size = sizeof(struct tc_oracle),
    .init = durability_init,
    .observe = durability_observe,
    .finish = durability_finish,
    .release = durability_release,
};
