/* Livelock, the oracle `lasso`: a request is pending, every message between correct replicas is delivered, and yet a
 * full rotation of leaders passes without a decision or a further certificate. The locks, the highest certificate and
 * the phase are then the same as when the same leader led before, so the cluster will never make progress (Decouchant
 * et al., PRDC'23).
 *
 * A step is a view that a quorum has reached. It counts if
 *  - the set of faulty nodes did not change, and a client waited during the whole step;
 *  - all messages that correct replicas sent to each other before the step were delivered by its end, and no proposal
 *    or vote was in transit then: no message was lost or late;
 *  - no connection between correct replicas that existed before is down: messages that cannot be sent are not seen as
 *    lost (after a partition heals, connections stay down until a node dials again);
 *  - no proposal or vote was delivered in its second half: the view did not run out of time.
 * A replica's line about its view and its messages of that view come in any order. So a proposal, vote or certificate
 * of a later view belongs to that view's step, even if it is seen before the step begins.
 * A rotation is a sequence of such steps in which all n replicas led; a certificate or decision restarts it. Two
 * rotations are reported.
 *
 * In a second form, every rotation adds certificates, and they never suffice (three consecutive views must be
 * certified, and one leader in n is silent). What repeats then is the distance between the view and the highest
 * certificate. It is reported if it is the same at three returns of one leader, all replicas having led in between, in
 * steps without progress. In this form no message of a faulty node may be delivered, because a Byzantine replica that
 * proposes can delay a protocol of this kind without a bug. No replica may be fetching missing blocks either.
 *
 * No false alarm: a cluster whose timers are too short for its network has messages in transit at the end of a view. A
 * slow one delivers votes until the end of the view. Messages of Byzantine replicas do not count, and a silent one is a
 * single leader of the rotation. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "oracles/facts/oracles.h"

#define CLIENTS_MAX (TC_NODES_MAX - TC_CLIENT_FIRST)
#define ROTATIONS   2 /* after one rotation, timers that differ may still converge; after two they do not */
#define RETURNS     3
#define CORE        (TC_KIND_BIT(TC_KIND_PROPOSE) | TC_KIND_BIT(TC_KIND_VOTE))

/* The second form: steps without progress, at the returns of the leader of the first of them. */
struct rotation {
    bool began, fair; /* fair: the present step began after the last disturbance */
    uint32_t leader;
    uint64_t view, certified, now_ns;               /* at the last return */
    uint64_t first_view, first_certified, first_ns; /* at the first return with the same distance */
    uint64_t pitch, certified_pitch;                /* from one return to the next */
    uint32_t returns;                               /* number of returns with the same distance */
    struct tc_nodeset leaders;                      /* since it began */
};

struct tc_oracle {
    const struct tc_oracle_env *env;
    uint32_t members; /* of the group, which lead in turn */
    uint32_t n, quorum;
    uint64_t *views;                       /* [n] the view that each replica is in or asks for */
    bool *missing;                         /* [n · n] a connection went down and none came up since; dialler first */
    uint64_t waiting_for[CLIENTS_MAX];     /* timestamp + 1; 0: no request pending */
    uint32_t waiting;                      /* clients that wait and are not cut off */
    struct tc_nodeset liveness;            /* faulty or unreachable set, as of the last change */
    uint64_t view, began_ns;               /* the present step */
    uint64_t sent, delivered, sent_before; /* between correct replicas; sent_before: up to the end of the last step */
    uint64_t core_sent, core_delivered, last_core_ns;
    uint64_t certified, decided;   /* highest view of a certificate, highest sequence number */
    uint64_t step_certified;       /* `certified` when the present step began */
    struct tc_nodeset leaders;     /* of the steps counted so far */
    uint64_t first_view, first_ns; /* of the first of them */
    uint64_t steps, longest, rotations;
    bool fair, reported, rotation_reported;
    struct rotation rotation;
};

static bool livelock_init(struct tc_oracle *o)
{
    const struct tc_oracle_env *env = o->env;
    o->n = env->protocol_env.cluster->n;
    o->members = tc_group_size(env->protocol_env.cluster);
    o->quorum = tc_protocol_quorum_of(env->protocol, env->protocol_env.cluster, TC_KIND_VIEW_CHANGE, TC_PHASE_NONE);
    o->views = calloc(o->n, sizeof *o->views);
    o->missing = calloc((size_t)o->n * o->n, sizeof *o->missing);
    return o->views && o->missing;
}

/* Without a client history no request is known to be pending, so messages are not needed. */
static uint32_t livelock_wants(const struct tc_oracle *o)
{
    return o->env->has_client_history ? UINT32_MAX : 0;
}

static void livelock_release(struct tc_oracle *o)
{
    free(o->views);
    free(o->missing);
}

static bool is_sound(const struct tc_oracle *o, uint32_t node)
{
    return node < TC_NODES_MAX && !tc_nodeset_has(&o->env->faults->liveness, node) &&
           !tc_nodeset_has(&o->env->faults->signed_for, node);
}

/* Restarts the count of steps, after progress or a disturbance. */
static void restart_rotation(struct tc_oracle *o)
{
    o->leaders = (struct tc_nodeset){0};
    o->steps = 0;
    o->fair = false; /* the present step began before the disturbance */
    o->reported = false;
}

/* Restarts the second form after a decision, a change of faults, or a message of a faulty node. */
static void restart_spiral(struct tc_oracle *o)
{
    o->rotation = (struct rotation){.began = false};
    o->rotation_reported = false;
}

static void restart_both(struct tc_oracle *o)
{
    restart_rotation(o);
    restart_spiral(o);
}

/* Treats all messages in transit as delivered: lost ones never arrive. */
static void settle_deliveries(struct tc_oracle *o)
{
    o->sent = o->delivered = o->sent_before = o->core_sent = o->core_delivered = 0;
}

/* Starts a finding for the present view; returns its text, which is empty. */
static struct tc_text begin_finding(const struct tc_oracle *o, struct tc_finding *f, uint64_t now_ns)
{
    tc_finding_begin(f, &tc_oracle_livelock, now_ns, "livelock");
    f->has_view = true;
    f->view = o->view;
    return tc_text_begin(f->text, sizeof f->text);
}

static struct tc_text begin_explanation(struct tc_finding *f, uint64_t first_ns)
{
    struct tc_text t = tc_text_begin(f->because, sizeof f->because);
    tc_text_add(&t, "since %s", tc_say_duration(first_ns).text);
    return t;
}

static void report_livelock(struct tc_oracle *o, uint64_t now_ns)
{
    struct tc_finding f;
    struct tc_text t = begin_finding(o, &f, now_ns);
    tc_text_add(&t,
                "views %" PRIu64 " to %" PRIu64
                ": livelock: every replica led twice without a decision or a further certificate, while %" PRIu32
                " client%s waited",
                o->first_view, o->view, o->waiting, o->waiting == 1 ? "" : "s");
    t = begin_explanation(&f, o->first_ns);
    tc_text_add(&t,
                " all messages between correct replicas were delivered, and no view made progress in the second half "
                "of its time; "
                "the highest certificate is of view %" PRIu64 ", the last decision sequence ",
                o->certified);
    tc_text_add(&t, "%s", tc_say_number(o->decided).text);
    t = tc_finding_fact(&f, o->first_ns, TC_NODE_NONE);
    tc_text_add(&t, "the rotation began with view %" PRIu64, o->first_view);
    o->reported = true;
    o->env->report(o->env->judge, &f);
}

static void report_spiral(struct tc_oracle *o, uint64_t now_ns)
{
    const struct rotation *w = &o->rotation;
    struct tc_finding f;
    struct tc_text t = begin_finding(o, &f, now_ns);
    tc_text_add(&t,
                "views %" PRIu64 " to %" PRIu64 ": livelock: the same state returns every %" PRIu64
                " views with further certificates that never suffice for a decision, while %" PRIu32 " client%s waited",
                w->first_view, o->view, w->pitch, o->waiting, o->waiting == 1 ? "" : "s");
    t = begin_explanation(&f, w->first_ns);
    tc_text_add(
        &t,
        " all messages between correct replicas were delivered, and the faulty ones sent none; the highest certificate "
        "went from view %" PRIu64 " to %" PRIu64 ", the last decision is sequence ",
        w->first_certified, o->certified);
    tc_text_add(&t, "%s", tc_say_number(o->decided).text);
    t = tc_finding_fact(&f, w->first_ns, TC_NODE_NONE);
    tc_text_add(&t, "the first repetition began with view %" PRIu64, w->first_view);
    o->rotation_reported = true;
    o->env->report(o->env->judge, &f);
}

static bool is_beyond_bound(const struct tc_oracle *o)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < o->n; i++)
        count += !is_sound(o, i) && tc_group_counts(o->env->protocol_env.cluster, i);
    return count > tc_protocol_bearable(o->env->protocol_env.cluster);
}

/* Whether a connection between correct replicas is down and was not replaced. */
static bool is_disconnected(const struct tc_oracle *o)
{
    for (uint32_t i = 0; i < o->n; i++)
        for (uint32_t k = 0; is_sound(o, i) && k < o->n; k++)
            if (o->missing[i * o->n + k] && is_sound(o, k))
                return true;
    return false;
}

/* Whether the step that ends now made no progress although no message was missing. */
static bool is_standstill(const struct tc_oracle *o, bool fair, uint64_t now_ns)
{
    const uint64_t active_ns = o->last_core_ns > o->began_ns ? o->last_core_ns - o->began_ns : 0;
    return fair && o->waiting > 0 && o->delivered >= o->sent_before && o->core_delivered >= o->core_sent &&
           active_ns <= (now_ns - o->began_ns) / 2 && !is_beyond_bound(o) && !is_disconnected(o);
}

/* Ends a step without progress: compares the distance between view and certificate with that at the leader's last
 * return. */
static void complete_return(struct tc_oracle *o, uint32_t leader, uint64_t now_ns)
{
    struct rotation *w = &o->rotation;
    const uint64_t pitch = o->view - w->view, certified_pitch = o->certified - w->certified;
    if (!w->began || (leader != w->leader && pitch > 2 * (uint64_t)o->members)) {
        *w = (struct rotation){.began = true, .fair = true, .leader = leader};
    } else if (leader != w->leader) {
        return;
    } else if (w->returns > 0 && pitch == w->pitch && certified_pitch == w->certified_pitch) {
        w->returns++;
    } else {
        w->returns = 1;
        w->pitch = pitch;
        w->certified_pitch = certified_pitch;
        w->first_view = w->view;
        w->first_certified = w->certified;
        w->first_ns = w->now_ns;
    }
    w->view = o->view;
    w->certified = o->certified;
    w->now_ns = now_ns;
    if (w->returns >= RETURNS && w->certified_pitch > 0 && tc_nodeset_count(&w->leaders) >= o->members &&
        !o->rotation_reported)
        report_spiral(o, now_ns);
}

/* Ends a step for the second form: progress or no progress keeps it, a disturbance restarts it. */
static void end_spiral_step(struct tc_oracle *o, uint64_t now_ns)
{
    const uint32_t leader = tc_protocol_leader(o->env->protocol, &o->env->protocol_env, o->view);
    tc_nodeset_add(&o->rotation.leaders, leader);
    const bool is_certified = o->certified >= o->view;
    if (!is_certified && is_standstill(o, o->rotation.fair, now_ns))
        complete_return(o, leader, now_ns);
    else if ((!is_certified && o->certified <= o->step_certified) || o->waiting == 0)
        restart_spiral(o);
    o->rotation.fair = true;
    o->step_certified = o->certified;
}

/* A quorum has reached a later view. */
static void end_step(struct tc_oracle *o, uint64_t view, uint64_t now_ns)
{
    end_spiral_step(o, now_ns);
    if (is_standstill(o, o->fair, now_ns)) {
        if (o->steps++ == 0) {
            o->first_view = o->view;
            o->first_ns = o->began_ns;
        }
        o->longest = o->steps > o->longest ? o->steps : o->longest;
        tc_nodeset_add(&o->leaders, tc_protocol_leader(o->env->protocol, &o->env->protocol_env, o->view));
        if (tc_nodeset_count(&o->leaders) >= o->members && o->steps >= ROTATIONS * (uint64_t)o->members &&
            !o->reported) {
            o->rotations++;
            report_livelock(o, now_ns);
        }
    } else {
        if (o->delivered < o->sent_before || o->core_delivered < o->core_sent)
            settle_deliveries(o);
        restart_rotation(o);
    }
    o->view = view;
    o->began_ns = now_ns;
    o->sent_before = o->sent;
    o->fair = true;
}

static void record_view(struct tc_oracle *o, const struct tc_observation *observation)
{
    const uint64_t view = observation->view.view;
    if (observation->node >= o->n || view <= o->views[observation->node])
        return;
    o->views[observation->node] = view;
    if (view <= o->view)
        return;
    uint32_t reached = 0;
    for (uint32_t i = 0; i < o->n; i++)
        reached += o->views[i] >= view;
    if (reached >= o->quorum)
        end_step(o, view, observation->time_ns);
}

static void observe_livelock_message(struct tc_oracle *o, const struct tc_observation *observation)
{
    const struct tc_message *m = observation->message.message;
    size_t count;
    const struct tc_vote *votes = tc_votes_current(o->env->votes, &count);
    for (size_t i = 0; i < count; i++)
        if (votes[i].flags & TC_VOTE_QUORUM)
            restart_rotation(o);
    for (uint32_t i = 0; i < m->statement_count; i++) {
        if (m->statements[i].kind != TC_KIND_CERTIFICATE || m->statements[i].view <= o->certified)
            continue;
        o->certified = m->statements[i].view;
        restart_rotation(o);
    }
    const bool sound = !m->touched && is_sound(o, m->from);
    const uint32_t kind = m->statement_count > 0 ? TC_KIND_BIT(m->statements[0].kind) : 0;
    if (observation->message.delivered && (kind & (sound ? TC_KIND_BIT(TC_KIND_SYNC) : CORE)))
        restart_spiral(o);
    if (!sound || !is_sound(o, m->to))
        return;
    o->sent += observation->message.sent;
    o->delivered += observation->message.delivered && o->delivered < o->sent;
    if (!(kind & CORE))
        return;
    o->core_sent += observation->message.sent;
    o->core_delivered += observation->message.delivered && o->core_delivered < o->core_sent;
    if (observation->message.delivered && m->occurrence == 0 && m->statements[0].view <= o->view)
        o->last_core_ns = observation->time_ns;
}

/* No answer is due to a client that is cut off. Its requests count again once it is reachable. */
static void count_waiting(struct tc_oracle *o)
{
    const uint32_t before = o->waiting;
    o->waiting = 0;
    for (uint32_t i = 0; i < CLIENTS_MAX; i++)
        o->waiting += o->waiting_for[i] && is_sound(o, TC_CLIENT_FIRST + i);
    if (before > 0 && o->waiting == 0)
        restart_both(o);
}

static void record_client_line(struct tc_oracle *o, const struct tc_observation *observation)
{
    if (observation->node < TC_CLIENT_FIRST || observation->node >= TC_NODES_MAX ||
        tc_nodeset_has(&o->env->faults->signed_for, observation->node))
        return;
    uint64_t *waits = &o->waiting_for[observation->node - TC_CLIENT_FIRST];
    const uint64_t timestamp = observation->client.timestamp + 1;
    const bool counts = is_sound(o, observation->node), waited = *waits != 0;
    if (observation->kind == TC_OBS_REQUESTED)
        *waits = timestamp;
    else if (*waits <= timestamp)
        *waits = 0;
    o->waiting += counts && *waits != 0;
    o->waiting -= counts && waited;
    if (counts && waited && o->waiting == 0)
        restart_both(o);
}

/* A connection came up or went down; messages in transit on it are lost. */
static void record_link(struct tc_oracle *o, const struct tc_observation *observation)
{
    if (observation->node >= o->n || observation->peer >= o->n)
        return;
    o->missing[observation->node * o->n + observation->peer] = observation->kind == TC_OBS_LINK_DOWN;
    /* connections of faulty nodes do not matter */
    if (!is_sound(o, observation->node) || !is_sound(o, observation->peer))
        return;
    settle_deliveries(o);
    restart_both(o);
}

static void livelock_observe(struct tc_oracle *o, const struct tc_observation *observation)
{
    switch (observation->kind) {
    case TC_OBS_MESSAGE:
        observe_livelock_message(o, observation);
        break;
    case TC_OBS_VIEW:
        record_view(o, observation);
        break;
    case TC_OBS_EXECUTED:
        if (is_sound(o, observation->node) && observation->executed.sequence > o->decided) {
            o->decided = observation->executed.sequence;
            restart_both(o);
        }
        break;
    case TC_OBS_FAULTS:
        if (tc_nodeset_equal(&o->liveness, &observation->faults.liveness))
            break;
        o->liveness = observation->faults.liveness;
        count_waiting(o);
        settle_deliveries(o);
        restart_both(o);
        break;
    case TC_OBS_REQUESTED:
    case TC_OBS_REPLIED:
        record_client_line(o, observation);
        break;
    case TC_OBS_NODE_UP: /* it may return to an earlier view */
        if (observation->node < o->n)
            o->views[observation->node] = 0;
        settle_deliveries(o);
        restart_both(o);
        break;
    case TC_OBS_LINK_UP:
    case TC_OBS_LINK_DOWN:
        record_link(o, observation);
        break;
    default: /* a process ends: messages in transit to it are lost */
        settle_deliveries(o);
        restart_both(o);
        break;
    }
}

static void livelock_finish(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result)
{
    const char *why = !o->env->has_messages || !o->env->links_complete ? "not all messages are seen"
                      : !o->env->has_executions                        ? "no replica reports its decisions"
                      : !o->env->has_client_history                    ? "the clients' pending requests are not known"
                                                                       : NULL;
    result->status = TC_HOLDS;
    result->compared = o->view + o->decided;
    snprintf(result->unit, sizeof result->unit, "views");
    if (why) {
        tc_oracle_not_judged(result, why);
        return;
    }
    snprintf(result->reason, sizeof result->reason,
             "at most %s view%s in a row made no progress although all messages were delivered and a request was "
             "pending (a rotation has %" PRIu32 " leaders)",
             tc_say_number(o->longest).text, o->longest == 1 ? "" : "s", o->members);
}

const struct tc_oracle_class tc_oracle_livelock = {
    .name = "lasso",
    .summary = "no livelock: no full rotation of leaders passes without progress while all messages are delivered and "
               "a request is pending",
    .property = TC_LIVENESS,
    .observations = TC_OBS_BIT(TC_OBS_MESSAGE) | TC_OBS_BIT(TC_OBS_VIEW) | TC_OBS_BIT(TC_OBS_EXECUTED) |
                    TC_OBS_BIT(TC_OBS_FAULTS) | TC_OBS_BIT(TC_OBS_REQUESTED) | TC_OBS_BIT(TC_OBS_REPLIED) |
                    TC_OBS_BIT(TC_OBS_NODE_UP) | TC_OBS_BIT(TC_OBS_NODE_EXIT) | TC_OBS_BIT(TC_OBS_LINK_UP) |
                    TC_OBS_BIT(TC_OBS_LINK_DOWN),
    .kinds = UINT32_MAX & ~(TC_WANT_CONFLICT | TC_WANT_QUORUM),
    .needs_links = true,
    .size = sizeof(struct tc_oracle),
    .init = livelock_init,
    .wants = livelock_wants,
    .observe = livelock_observe,
    .finish = livelock_finish,
    .release = livelock_release,
};
