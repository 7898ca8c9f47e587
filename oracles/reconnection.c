/* Reconnection: after an outage, the links between correct replicas come back. proxy/engine/outage.c says how long
 * they may take, and which of them are needed.
 *
 * Some programs dial only when they have something to send. A link that stays down is therefore no finding if the
 * cluster had no work, or if the link was never dialled and the cluster decides without it. */
#include <inttypes.h>
#include <stdio.h>

#include "oracles/facts/oracles.h"
#include "oracles/facts/pace.h"

struct tc_oracle {
    const struct tc_oracle_env *env;
    bool has_outage, is_awaiting;
    uint64_t length_ns;            /* of the latest outage */
    uint64_t back, unused, idle;   /* links that came back; that were not needed; that had nothing to carry */
    uint64_t slowest_ns, pause_ns; /* the longest time until a link was back, and between two of its dials */
    uint64_t decided_ns;           /* from the end of the outage until the cluster decided again; 0: not known */
    uint64_t sequence;             /* the highest that was executed */
    uint64_t sequence_at_end;      /* the same when the outage ended */
    struct tc_nodeset deciding;    /* replicas that have executed a later one */
};

static void describe_dials(struct tc_text *t, const struct tc_observation *link)
{
    if (link->outage.dials == 0) {
        tc_text_add(t, "no dial was seen after the link broke");
        return;
    }
    tc_text_add(t, "replica %u dialled %" PRIu64 " time%s, last %s after the link broke", link->node,
                link->outage.dials, link->outage.dials == 1 ? "" : "s",
                tc_say_duration(tc_since_ns(link->outage.dialled_ns, link->outage.began_ns)).text);
}

static void report_link(struct tc_oracle *o, const struct tc_observation *link)
{
    const bool has_given_up = link->outage.dialled_ns <= link->outage.end_ns;
    struct tc_finding f;
    tc_finding_begin(&f, &tc_oracle_reconnection, link->time_ns, has_given_up ? "gave-up" : "not-accepted");
    f.stated = TC_VIOLATED; /* the missing links themselves make more than f replicas unreachable */
    tc_nodeset_add(&f.suspects, has_given_up ? link->node : link->peer);
    if (link->outage.dials == 0 && !link->outage.is_directed)
        tc_nodeset_add(&f.suspects, link->peer);
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_add(&t, "the link from replica %u to replica %u was still down %s after an outage of %s: ", link->node,
                link->peer, tc_say_duration(tc_since_ns(link->time_ns, link->outage.end_ns)).text,
                tc_say_duration(o->length_ns).text);
    describe_dials(&t, link);
    if (link->outage.dials > 1) {
        t = tc_text_begin(f.because, sizeof f.because);
        tc_text_add(&t, "its longest pause between two dials was %s", tc_say_duration(link->outage.pause_ns).text);
    }
    if (link->outage.dials > 0) {
        t = tc_finding_fact(&f, link->outage.dialled_ns, link->node);
        tc_text_add(&t, "dialled replica %u for the last time", link->peer);
    }
    t = tc_finding_fact(&f, link->outage.end_ns, TC_NODE_NONE);
    tc_text_add(&t, "the outage ended");
    o->env->report(o->env->judge, &f);
}

static bool must_connect(const struct tc_oracle *o, uint16_t node)
{
    return tc_oracle_binds(o->env, node) && !tc_nodeset_has(&o->env->faults->down, node);
}

static void judge_lost_link(struct tc_oracle *o, const struct tc_observation *link)
{
    const bool has_work =
        tc_protocol_expects_decisions(o->env->protocol) || (o->sequence > 0 && !o->env->pace->is_done);
    const bool do_both_decide = tc_nodeset_has(&o->deciding, link->node) && tc_nodeset_has(&o->deciding, link->peer);
    if (!must_connect(o, link->node) || !must_connect(o, link->peer) || (link->outage.dials == 0 && do_both_decide))
        o->unused++;
    else if (has_work)
        report_link(o, link);
    else
        o->idle++;
}

static void observe_outage(struct tc_oracle *o, const struct tc_observation *observation)
{
    const uint64_t waited_ns = tc_since_ns(observation->time_ns, observation->outage.end_ns);
    o->length_ns = tc_since_ns(observation->outage.end_ns, observation->outage.began_ns);
    switch (observation->outage.event) {
    case TC_OUTAGE_BEGAN:
        o->has_outage = o->is_awaiting = true;
        break;
    case TC_OUTAGE_ENDED:
        o->is_awaiting = false;
        o->sequence_at_end = o->sequence;
        o->deciding = (struct tc_nodeset){0};
        break;
    case TC_OUTAGE_LINK_BACK:
        o->back++;
        o->slowest_ns = tc_max(o->slowest_ns, waited_ns);
        o->pause_ns = tc_max(o->pause_ns, observation->outage.pause_ns);
        break;
    case TC_OUTAGE_LINK_UNUSED:
        o->unused++;
        break;
    case TC_OUTAGE_LINK_LOST:
        judge_lost_link(o, observation);
        break;
    default:
        o->decided_ns = waited_ns;
        break;
    }
}

static void reconnection_observe(struct tc_oracle *o, const struct tc_observation *observation)
{
    if (observation->kind == TC_OBS_OUTAGE) {
        observe_outage(o, observation);
        return;
    }
    o->sequence = tc_max(o->sequence, observation->executed.sequence);
    if (observation->executed.sequence > o->sequence_at_end)
        tc_nodeset_add(&o->deciding, observation->node);
}

/* Why the run shows nothing about the links; NULL: it does. */
static const char *find_doubt(const struct tc_oracle *o)
{
    if (!o->has_outage)
        return "the attack made no outage";
    if (o->is_awaiting || o->env->faults->away)
        return "the run ended before the links had to be back";
    if (o->idle > 0)
        return "links stayed down, but the replicas had no work for them: let the load run longer than the outage";
    return o->back == 0 ? "the outage cut no link that correct replicas need" : NULL;
}

static void reconnection_finish(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result)
{
    result->status = TC_HOLDS;
    result->compared = o->back;
    result->foreign = !o->has_outage || (!o->is_awaiting && !o->env->faults->away && o->idle + o->back == 0);
    snprintf(result->unit, sizeof result->unit, "links");
    if (find_doubt(o)) {
        tc_oracle_not_judged(result, find_doubt(o));
        return;
    }
    struct tc_text t = tc_text_begin(result->shown, sizeof result->shown);
    tc_text_add(&t, "%" PRIu64 " link%s came back within ", o->back, o->back == 1 ? "" : "s");
    tc_text_add(&t, "%s", tc_say_duration(o->slowest_ns).text);
    if (o->decided_ns > 0)
        tc_text_add(&t, ", and decisions within %s", tc_say_duration(o->decided_ns).text);
    if (o->pause_ns > 0)
        tc_text_add(&t, "; dials were up to %s apart", tc_say_duration(o->pause_ns).text);
    if (o->unused > 0)
        tc_text_add(&t, "; %" PRIu64 " stayed down without being needed", o->unused);
    snprintf(result->reason, sizeof result->reason, "%s", result->shown);
}

const struct tc_oracle_class tc_oracle_reconnection = {
    .name = "reconnection",
    .summary = "after an outage, the links between correct replicas come back",
    .property = TC_LIVENESS,
    .observations = TC_OBS_BIT(TC_OBS_OUTAGE) | TC_OBS_BIT(TC_OBS_EXECUTED),
    .size = sizeof(struct tc_oracle),
    .observe = reconnection_observe,
    .finish = reconnection_finish,
};
