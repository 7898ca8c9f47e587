/* Bad signatures: a correct replica receives a signature that does not verify, and no injected fault explains it.
 * Then the signer or the receiver has a bug.
 *
 * A complaint of replica x about p is explained if changed bytes were offered to x (a proposal with a damaged request
 * in it looks like a bad signature of the client), or to p (which may have forwarded them). A complaint about a client
 * is explained by changed bytes on any link, because other nodes' messages carry requests, and by a client in the
 * Byzantine set. The same holds for a request that carries MACs, whichever node forwarded it: a replica accepts it by
 * its own MAC and forwards it without knowing that the MACs for other replicas were damaged on the way. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "oracles/facts/oracles.h"

struct tc_oracle {
    const struct tc_oracle_env *env;
    struct tc_nodeset touched; /* receivers of changed bytes */
    uint64_t complaints, explained, messages;
};

/* Whether the complaint is about a request that only its receivers can authenticate. Requests between replicas (for a
 * state, for a batch) are not meant. */
static bool is_mac_complaint(const struct tc_oracle *o, const char *text)
{
    return o->env->protocol_env.cluster->request_authentication == TC_AUTH_MAC && strstr(text, "on request");
}

static bool is_explained(const struct tc_oracle *o, uint16_t node, uint16_t peer, const char *text)
{
    for (uint32_t i = TC_CLIENT_FIRST; i < TC_NODES_MAX; i++)
        if (tc_nodeset_has(&o->env->faults->signed_for, i))
            return true;
    /* a client, or no node is named */
    if ((peer >= TC_CLIENT_FIRST || is_mac_complaint(o, text)) && tc_nodeset_count(&o->touched) > 0)
        return true;
    return tc_nodeset_has(&o->touched, node) || tc_nodeset_has(&o->touched, peer);
}

static void report_complaint(struct tc_oracle *o, const struct tc_observation *observation)
{
    const char *text = observation->text ? observation->text : "";
    if (!strstr(text, "signature") && !strstr(text, "MAC"))
        return;
    o->complaints++;
    if (observation->peer < TC_NODES_MAX && tc_nodeset_has(&o->env->faults->signed_for, observation->peer)) {
        o->explained++;
        return;
    }
    if (is_explained(o, observation->node, observation->peer, text)) {
        o->explained++;
        return;
    }
    struct tc_finding f;
    tc_finding_begin(&f, &tc_oracle_bad_signatures, observation->time_ns, "genuine-refused");
    tc_nodeset_add(&f.suspects, observation->node);
    tc_nodeset_add(&f.suspects, observation->peer);
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_add(&t, "%s complains about %s, although no message between them was changed: %s",
                tc_say_who(observation->node).text, tc_say_who(observation->peer).text, text);
    t = tc_finding_fact(&f, observation->time_ns, observation->node);
    tc_text_add(&t, "%s", text);
    o->env->report(o->env->judge, &f);
}

static void bad_signatures_observe(struct tc_oracle *o, const struct tc_observation *observation)
{
    if (observation->kind == TC_OBS_COMPLAINT) {
        if (tc_oracle_judges(o->env, observation->node))
            report_complaint(o, observation);
        return;
    }
    const struct tc_message *m = observation->message.message;
    o->messages++;
    if (m->touched && observation->message.delivered)
        tc_nodeset_add(&o->touched, m->to);
}

static void bad_signatures_finish(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result)
{
    result->status = TC_HOLDS;
    result->compared = o->messages;
    snprintf(result->unit, sizeof result->unit, "messages");
    if (!o->env->has_complaints) {
        tc_oracle_not_judged(result, "no replica reports which signatures it refuses");
        return;
    }
    struct tc_text t = tc_text_begin(result->reason, sizeof result->reason);
    if (o->complaints == 0)
        tc_text_add(&t, "no complaint about a signature");
    else
        tc_text_add(&t, "%" PRIu64 " complaints about signatures, %" PRIu64 " explained by changed messages",
                    o->complaints, o->explained);
}

const struct tc_oracle_class tc_oracle_bad_signatures = {
    .name = "bad-signatures",
    .summary = "no replica receives a bad signature that turncoat's changes do not explain",
    .property = TC_SAFETY,
    .observations = TC_OBS_BIT(TC_OBS_MESSAGE) | TC_OBS_BIT(TC_OBS_COMPLAINT),
    .kinds = UINT32_MAX & ~(TC_WANT_CONFLICT | TC_WANT_QUORUM),
    .needs_links = true,
    .size = sizeof(struct tc_oracle),
    .observe = bad_signatures_observe,
    .finish = bad_signatures_finish,
};
