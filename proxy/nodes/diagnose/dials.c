/* Programs also dial what they do not need, such as a collector of metrics. So a dial counts only if a link is missing.
 */
#include "checks.h"

#include "injectors/reach.h"
#include "proxy/nodes/attach/lab.h"

#include <stdio.h>
#include <string.h>

#define INTERVAL_NS UINT64_C(200000000)
#define EACH_MAX    8 /* dials of one replica that are kept */
#define WHY_MAX     256

static void add_dial(struct tc_run_dials *dials, uint16_t from, const struct tc_lab_dial *dial)
{
    size_t own = 0;
    for (size_t i = 0; i < dials->count; i++)
        own += dials->list[i].from == from;
    if (own < EACH_MAX && dials->count < TC_RUN_DIALS_MAX)
        dials->list[dials->count++] = (struct tc_run_dial){*dial, from};
}

static void collect_dials(struct tc_run_checks *checks)
{
    struct tc_lab_dial dial;
    const uint16_t n = (uint16_t)checks->session->cluster.n;
    for (uint16_t node = 0; node < n; node++)
        while (tc_run_lab_next_dial(checks->nodes, node, &dial))
            if (!tc_run_lab_has_port(checks->nodes, node, &dial))
                add_dial(&checks->dials, node, &dial);
}

static void describe_dial(const struct tc_run_dial *d, uint16_t peer_port, char why[static WHY_MAX])
{
    char address[TC_ENDPOINT_TEXT_MAX];
    tc_endpoint_text(&d->dial.address, address);
    const char *host = d->dial.kind == TC_DIAL_NAME ? d->dial.name : address;
    const int len = d->dial.kind == TC_DIAL_NAME ? 60 : (int)(strrchr(address, ':') - address);
    const uint16_t port = d->dial.kind == TC_DIAL_REFUSED ? tc_endpoint_port(&d->dial.address) : peer_port;
    if (d->dial.kind == TC_DIAL_DATAGRAM)
        snprintf(why, WHY_MAX,
                 "replica %u sent UDP to %s, where no node listens. In the cluster file, give this address to the "
                 "intended receiver",
                 d->from, address);
    else if (d->dial.kind == TC_DIAL_SERVICE)
        snprintf(why, WHY_MAX,
                 "replica %u connected to replica %u only at %s, where attacks and oracles do not see the messages. "
                 "Give replica %u an address with port %u in the cluster file",
                 d->from, d->dial.member, address, d->dial.member, tc_endpoint_port(&d->dial.address));
    else
        snprintf(why, WHY_MAX,
                 "replica %u could not connect to the unknown address %.*s. In the cluster file, give the intended "
                 "replica address = \"%.*s:%u\"",
                 d->from, d->dial.kind == TC_DIAL_REFUSED ? TC_ENDPOINT_TEXT_MAX : len, host, len, host, port);
}

/* A replica to which `from` has no way; TC_NODE_NONE: it has one to each. `apart`: those outside of the largest group
 * that links connect. */
static uint16_t find_missed(const struct tc_run_checks *checks, const struct tc_nodeset *apart, uint16_t from)
{
    const uint16_t n = (uint16_t)checks->session->cluster.n;
    for (uint16_t to = 0; to < n; to++)
        if (to != from && !tc_nodeset_has(&checks->dials.reached[from], to) &&
            (!checks->session->protocol->gossips || tc_nodeset_has(apart, from) || tc_nodeset_has(apart, to)))
            return to;
    return TC_NODE_NONE;
}

/* Describes the first dial that counts; one for a replica's port comes before the others. False: none does. */
static bool explain_dials(const struct tc_run_checks *checks, const struct tc_nodeset *apart, char why[static WHY_MAX])
{
    bool found = false;
    for (size_t i = 0; i < checks->dials.count; i++) {
        const struct tc_run_dial *d = &checks->dials.list[i];
        const bool is_service = d->dial.kind == TC_DIAL_SERVICE;
        const uint16_t missed = is_service ? d->dial.member : find_missed(checks, apart, d->from);
        const bool counts =
            is_service ? tc_nodeset_has(apart, d->from) || tc_nodeset_has(apart, missed)
                       : !found && missed != TC_NODE_NONE && !tc_run_lab_has_port(checks->nodes, d->from, &d->dial);
        if (!counts)
            continue;
        describe_dial(d, tc_endpoint_port(tc_run_lab_endpoint(checks->nodes->lab, missed)), why);
        if (is_service)
            return true;
        found = true;
    }
    return found;
}

/* Groups need not meet each other: a replica is then apart if it has no link at all. */
static void find_apart(const struct tc_run_checks *checks, struct tc_nodeset *apart)
{
    const struct tc_cluster *cluster = &checks->session->cluster;
    tc_links_unreachable(&checks->dials.linked, (const struct tc_links *const[]){NULL}, cluster->n, NULL, apart);
    for (uint16_t a = 0; cluster->group_count > 1 && a < cluster->n; a++)
        for (uint16_t b = 0; b < cluster->n; b++)
            if (tc_nodeset_has(&checks->dials.reached[a], b) || tc_nodeset_has(&checks->dials.reached[b], a))
                tc_nodeset_remove(apart, a);
}

/* Links may still come up during the attack, so before the end only a cluster without any is given up. */
static void judge_dials(struct tc_run_checks *checks, bool has_ended)
{
    char why[WHY_MAX];
    struct tc_nodeset apart = {0};
    const struct tc_links *linked = &checks->dials.linked;
    if (!has_ended && !tc_links_empty(linked))
        return;
    find_apart(checks, &apart);
    if (explain_dials(checks, &apart, why)) {
        tc_judge_excuse(checks->session->judge, why);
        if (!tc_nodeset_empty(&apart))
            tc_judge_unsure(checks->session->judge, why);
    } else if (has_ended && !tc_nodeset_empty(&apart) && !checks->dials.has_request) {
        uint16_t node = 0;
        while (!tc_nodeset_has(&apart, node))
            node++;
        snprintf(why, sizeof why,
                 "replica %u was never connected to the rest of the cluster. In the cluster file, each `address` must "
                 "be the address that peers connect to",
                 node);
        tc_judge_excuse(checks->session->judge, why);
    }
}

/* Where clients vote, `address` is the port for them, and the replicas meet on another. */
static bool is_request(const struct tc_message *m)
{
    const enum tc_kind kind = m->statement_count > 0 ? m->statements[0].kind : TC_KIND_OTHER;
    return kind == TC_KIND_REQUEST || (kind == TC_KIND_VOTE && m->from >= TC_CLIENT_FIRST && m->from < TC_NODES_MAX);
}

void tc_run_dials_observe(struct tc_run_checks *checks, const struct tc_observation *o)
{
    struct tc_run_dials *dials = &checks->dials;
    const uint16_t n = (uint16_t)checks->session->cluster.n;
    if (!tc_run_lab_is_separate(checks->nodes->lab) || !checks->session->judge)
        return;
    if (o->kind == TC_OBS_LINK_UP && o->node < n && o->peer < n) {
        tc_links_add(&dials->linked, o->node, o->peer);
        tc_nodeset_add(&dials->reached[o->node], o->peer);
    }
    if (o->kind == TC_OBS_MESSAGE && o->message.sent && o->message.message->from < n && o->message.message->to < n)
        tc_nodeset_add(&dials->reached[o->message.message->from], o->message.message->to);
    if (o->kind == TC_OBS_MESSAGE && o->message.delivered)
        dials->has_request |= is_request(o->message.message);
    if (o->kind != TC_OBS_PHASE && o->time_ns < dials->due_ns)
        return;
    dials->due_ns = o->time_ns + INTERVAL_NS;
    collect_dials(checks);
    if (o->kind == TC_OBS_PHASE && o->phase.phase == TC_RUN_DURING)
        judge_dials(checks, false);
}

void tc_run_dials_end(struct tc_run_checks *checks)
{
    if (!tc_run_lab_is_separate(checks->nodes->lab) || !checks->session->judge)
        return;
    collect_dials(checks);
    judge_dials(checks, true);
}
