/* Judges each group of a cluster with groups (proxy/protocol/groups.h) by itself.
 *
 * A group has a judge of its own, with the oracles that read one log. That gets what the members do and the statements
 * that they signed, and knows only their faults. Its findings go to the cluster's judge, which also combines the
 * results of all groups, and runs the other oracles itself.
 *
 * - Only linearizability, crashes, memory, bad-signatures and the oracles of clients and families see the whole
 *   cluster. Any other oracle shows the result of its worst group, and a finding names its group. Lasso is not
 *   judged.
 * - A group's f is less than a third of its members, and at most the cluster's f. A violation in a group is weighed
 *   by that group's faulty members. A violation of the whole cluster is beyond f if any group is.
 * - A statement belongs to its signer's group, and a certificate to the group of most of its signers. Neither counts
 *   in another group.
 * - `members` with `epochs` chooses each group's committee from its replicas. Once traitors hold a third of a
 *   committee, all later violations of that group and of the whole cluster are beyond f.
 * - Without decides = "always", no group owes a decision while another has more than f faulty members, because it
 *   may be waiting for that group.
 * - The report's rates and latencies count equal sequence numbers of different groups as one decision. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "internal.h"
#include "oracles/facts/oracles.h"

#define PARENT_NONE 0xffffu

struct group {
    struct tc_cluster cluster;
    struct tc_powers *powers;
    struct tc_judge *judge, *whole;
};

struct tc_judge_groups {
    uint32_t count;
    uint8_t owners[TC_STATEMENTS_MAX]; /* the group of each statement of the present message; 0: none */
    struct tc_statement *own;          /* these statements as one group sees them */
    uint32_t own_room;
    struct group of[]; /* group g at g - 1 */
};

bool tc_judge_is_of_log(const struct tc_oracle_class *oracle)
{
    static const struct tc_oracle_class *const of_cluster[] = {
        &tc_oracle_linearizability, &tc_oracle_client_progress, &tc_oracle_starvation,     &tc_oracle_slowdown,
        &tc_oracle_crashes,         &tc_oracle_memory,          &tc_oracle_bad_signatures, &tc_oracle_checks,
        &tc_oracle_reconnection,    &tc_oracle_growth};
    bool is_of_log = false;
    for (size_t i = 0; tc_oracle_classes[i]; i++)
        is_of_log |= tc_oracle_classes[i] == oracle;
    for (size_t i = 0; i < sizeof of_cluster / sizeof(void *); i++)
        is_of_log &= of_cluster[i] != oracle;
    return is_of_log;
}

static void put_group_before(char *text, size_t size, uint32_t group)
{
    char plain[sizeof((struct tc_finding *)0)->text];
    snprintf(plain, sizeof plain, "%s", text);
    struct tc_text t = tc_text_begin(text, size);
    if (plain[0])
        tc_text_add(&t, "group %" PRIu32 ": %s", group, plain);
}

/* What a captured committee does to the log lasts, so later committees cannot be blamed for what follows. */
static void note_capture(const struct group *group, uint64_t sequence)
{
    struct tc_judge *judge = group->judge, *whole = group->whole;
    if (judge->captured_order || !judge->config.protocol->has_epochs ||
        tc_bound_of(&judge->env.protocol_env, &judge->faults.signed_for, sequence) != TC_BOUND_BEYOND)
        return;
    judge->captured_order = whole->order;
    whole->captured_order = whole->captured_order ? whole->captured_order : whole->order;
}

static void report_of_group(void *self, const struct tc_finding *finding)
{
    const struct group *group = self;
    struct tc_finding f = *finding;
    f.group = group->cluster.group;
    put_group_before(f.text, sizeof f.text, f.group);
    if (f.property == TC_SAFETY && f.has_sequence)
        note_capture(group, f.sequence);
    tc_judge_report(group->whole, &f);
}

static void end_miss_of_group(void *self, uint64_t id, bool has_recovered, uint64_t now_ns)
{
    const struct group *group = self;
    tc_judge_end_miss(group->whole, id, has_recovered, now_ns);
}

/* Clients wait for several groups, so their history does not tell which group has work. */
static int open_group(struct tc_judge *judge, uint32_t number, struct group *group)
{
    struct tc_judge_config config = judge->config;
    tc_group_select(config.env.cluster, number, &group->cluster);
    if (tc_powers_open(config.protocol, &group->cluster, config.env.keys, &group->powers) != 0)
        return TC_EMEMORY;
    config.env.cluster = &group->cluster;
    config.env.powers = group->powers;
    config.has_client_history = false;
    config.forged = NULL;
    group->whole = judge;
    if (!(group->judge = tc_judge_new(&config)))
        return TC_EMEMORY;
    group->judge->env.report = report_of_group;
    group->judge->env.end_miss = end_miss_of_group;
    group->judge->env.excuses = judge->excuses;
    group->judge->env.judge = group;
    return 0;
}

int tc_judge_open_groups(struct tc_judge *judge)
{
    const struct tc_cluster *cluster = judge->config.env.cluster;
    if (cluster->group_count == 0 || cluster->group > 0)
        return 0;
    struct tc_judge_groups *groups = judge->groups =
        calloc(1, sizeof *groups + cluster->group_count * sizeof groups->of[0]);
    if (!groups)
        return TC_EMEMORY;
    groups->count = cluster->group_count;
    for (uint32_t i = 0; i < groups->count; i++)
        if (open_group(judge, i + 1, &groups->of[i]) != 0)
            return TC_EMEMORY;
    judge->env.pace = groups->of[0].judge->env.pace;
    return 0;
}

void tc_judge_free_groups(struct tc_judge_groups *groups)
{
    for (uint32_t i = 0; groups && i < groups->count; i++) {
        tc_judge_free(groups->of[i].judge);
        tc_powers_free(groups->of[i].powers);
    }
    if (groups)
        free(groups->own);
    free(groups);
}

const struct tc_judge *tc_judge_of_group(const struct tc_judge *judge, uint32_t group)
{
    return group > 0 ? judge->groups->of[group - 1].judge : judge;
}

/* Returns the group's judge, after passing on what the run has told the cluster's. */
static struct tc_judge *update_judge(const struct group *group)
{
    const struct tc_judge *whole = group->whole;
    struct tc_judge *judge = group->judge;
    judge->env.has_executions = whole->env.has_executions;
    judge->env.all_executions = whole->env.all_executions;
    judge->env.links_complete = whole->env.links_complete;
    judge->env.is_past_finding = whole->env.is_past_finding;
    judge->faults.effective = whole->faults.effective;
    return judge;
}

/* ---- messages ---- */

/* The group of the statement's signer; of a certificate, that of most signers that it names or has votes of. */
static uint32_t find_owner(const struct tc_cluster *cluster, const struct tc_message *m, uint32_t index)
{
    const struct tc_statement *s = &m->statements[index];
    uint32_t owner = tc_group_of(cluster, s->signer);
    if (s->kind != TC_KIND_CERTIFICATE)
        return owner;
    struct tc_nodeset signers = s->signers;
    uint8_t counts[TC_REPLICAS_MAX + 1] = {0};
    for (uint32_t i = index + 1; i < m->statement_count && m->statements[i].parent == index; i++)
        tc_nodeset_add(&signers, m->statements[i].signer);
    for (uint32_t node = 0; node < cluster->n; node++) {
        const uint32_t group = tc_nodeset_has(&signers, node) ? tc_group_of(cluster, node) : 0;
        owner = group > 0 && ++counts[group] > counts[owner] ? group : owner;
    }
    return owner;
}

/* The votes in a certificate stay with it, so that a signer of another group is seen not to count. */
static void find_owners(const struct tc_cluster *cluster, const struct tc_message *m, uint8_t *owners)
{
    for (uint32_t i = 0; i < m->statement_count; i++) {
        const struct tc_statement *s = &m->statements[i];
        const bool is_first = s->parent == PARENT_NONE;
        const bool is_part = !is_first && m->statements[s->parent].kind == TC_KIND_CERTIFICATE;
        const uint32_t owner = is_part ? 0 : find_owner(cluster, m, i);
        const uint32_t carrier = is_first ? tc_group_of(cluster, m->from) : owners[s->parent];
        owners[i] = (uint8_t)(s->kind == TC_KIND_REQUEST ? 0 : owner ? owner : carrier);
    }
}

/* Makes the statements of other groups say nothing. False: out of memory. */
static bool hide_others(struct tc_judge_groups *groups, uint32_t group, struct tc_message *m)
{
    for (uint32_t i = 0; i < m->statement_count; i++) {
        if (groups->owners[i] == 0 || groups->owners[i] == group)
            continue;
        if (m->statement_count > groups->own_room) {
            free(groups->own);
            groups->own = malloc(m->statement_count * sizeof *groups->own);
            groups->own_room = groups->own ? m->statement_count : 0;
        }
        if (!groups->own)
            return false;
        if (m->statements != groups->own)
            m->statements = memcpy(groups->own, m->statements, m->statement_count * sizeof *groups->own);
        struct tc_statement *s = &m->statements[i];
        *s = (struct tc_statement){.signer = TC_NODE_NONE,
                                   .parent = s->parent,
                                   .origin = s->origin,
                                   .type = s->type,
                                   .fields = s->fields,
                                   .parts = s->parts};
    }
    return true;
}

/* A group sees a message being sent unless a replica outside it sends it, and likewise being delivered. */
static void pass_message(struct tc_judge *judge, uint32_t number, const struct tc_observation *observation)
{
    const struct group *group = &judge->groups->of[number - 1];
    struct tc_message m = *observation->message.message;
    struct tc_observation seen = *observation;
    seen.message.message = &m;
    seen.message.sent &= m.from >= judge->n || tc_group_counts(&group->cluster, m.from);
    seen.message.delivered &= m.to >= judge->n || tc_group_counts(&group->cluster, m.to);
    seen.node = seen.message.sent ? m.from : m.to;
    if (!seen.message.sent && !seen.message.delivered)
        return;
    if (hide_others(judge->groups, number, &m))
        tc_judge_observe(update_judge(group), &seen);
    else
        judge->out_of_memory = true;
}

/* ---- other observations ---- */

/* Unless replicas decide also without requests, a group may have to wait for another one that cannot decide. */
static void pass_faults(const struct group *group, const struct tc_observation *observation)
{
    const struct tc_judge *whole = group->whole;
    struct tc_observation seen = *observation;
    struct tc_faults *faults = &seen.faults;
    const bool is_blocked =
        !whole->config.protocol->decides_always &&
        tc_bound_of(&whole->env.protocol_env, &faults->liveness, TC_SEQUENCE_LATEST) == TC_BOUND_BEYOND;
    for (uint32_t node = 0; node < whole->n; node++) {
        if (!tc_group_counts(&group->cluster, node)) {
            tc_nodeset_remove(&faults->liveness, node);
            tc_nodeset_remove(&faults->down, node);
            tc_nodeset_remove(&faults->missing, node);
        } else if (is_blocked) {
            tc_nodeset_add(&faults->liveness, node);
        }
    }
    tc_judge_observe(update_judge(group), &seen);
}

static void pass_observation(const struct group *group, const struct tc_observation *o)
{
    const uint32_t n = group->cluster.n;
    const bool is_link = o->kind == TC_OBS_LINK_UP || o->kind == TC_OBS_LINK_DOWN;
    const bool is_foreign = (o->node < n && !tc_group_counts(&group->cluster, o->node)) ||
                            (is_link && o->peer < n && !tc_group_counts(&group->cluster, o->peer));
    if (o->kind == TC_OBS_FAULTS) {
        pass_faults(group, o);
    } else if (o->kind == TC_OBS_PHASE || (!is_foreign && o->kind != TC_OBS_REQUESTED && o->kind != TC_OBS_REPLIED)) {
        tc_judge_observe(update_judge(group), o);
    }
    if (o->kind == TC_OBS_FAULTS || (o->kind == TC_OBS_EXECUTED && !is_foreign))
        note_capture(group, group->judge->decided + 1);
}

void tc_judge_observe_groups(struct tc_judge *judge, const struct tc_observation *observation)
{
    const struct tc_cluster *cluster = judge->config.env.cluster;
    if (observation->kind != TC_OBS_MESSAGE) {
        for (uint32_t i = 0; i < judge->groups->count; i++)
            pass_observation(&judge->groups->of[i], observation);
        return;
    }
    const struct tc_message *m = observation->message.message;
    const uint32_t from = tc_group_of(cluster, m->from), to = tc_group_of(cluster, m->to);
    find_owners(cluster, m, judge->groups->owners);
    if (from > 0)
        pass_message(judge, from, observation);
    if (to > 0 && to != from)
        pass_message(judge, to, observation);
}

void tc_judge_tick_groups(struct tc_judge *judge, uint64_t now_ns)
{
    for (uint32_t i = 0; i < judge->groups->count; i++)
        tc_judge_tick(update_judge(&judge->groups->of[i]), now_ns);
}

/* ---- results ---- */

/* Every group has each oracle of one log that the cluster's judge lists. */
static struct subscriber *find_same(struct tc_judge *judge, const struct subscriber *wanted)
{
    struct subscriber *subscriber = judge->subscribers;
    while (subscriber->judgement.oracle != wanted->judgement.oracle)
        subscriber++;
    return subscriber;
}

bool tc_judge_groups_need_time(const struct tc_judge *judge, const struct subscriber *subscriber,
                               enum tc_run_phase phase, uint64_t now_ns, uint64_t asked_ns)
{
    for (uint32_t i = 0; i < judge->groups->count; i++) {
        const struct subscriber *own = find_same(update_judge(&judge->groups->of[i]), subscriber);
        if (own->judgement.oracle->needs_time(own->oracle, phase, now_ns, asked_ns))
            return true;
    }
    return false;
}

/* From what shows the oracle's claim to what leaves it open. */
static int rank_result(const struct tc_oracle_result *result)
{
    const bool is_empty = result->status == TC_HOLDS && result->compared == 0;
    return 2 * (int)(is_empty ? TC_NOT_JUDGED : result->status) + (result->untested[0] != '\0');
}

void tc_judge_finish_groups(struct tc_judge *judge, struct subscriber *subscriber, uint64_t now_ns)
{
    struct tc_oracle_result *all = &subscriber->judgement.result;
    uint64_t compared = 0;
    uint32_t worst = 0;
    for (uint32_t i = 0; i < judge->groups->count; i++) {
        struct tc_judge *of_group = update_judge(&judge->groups->of[i]);
        struct subscriber *own = find_same(of_group, subscriber);
        of_group->env.wait_advice = judge->env.wait_advice;
        own->judgement.oracle->finish(own->oracle, now_ns, &own->judgement.result);
        compared += own->judgement.result.compared;
        if (i > 0 && rank_result(&own->judgement.result) <= rank_result(all))
            continue;
        *all = own->judgement.result;
        worst = i + 1;
    }
    char *const text = all->reason;
    const size_t used = strlen(text);
    all->compared = all->compared > 0 ? compared : 0;
    put_group_before(all->untested, sizeof all->untested, worst);
    if (rank_result(all) == 0 && used > 0 && judge->groups->count > 1 && subscriber->judgement.finding_count == 0)
        snprintf(text + used, sizeof all->reason - used, "; it holds in every group");
    if (compared > 0 || all->status != TC_NOT_JUDGED)
        put_group_before(text, sizeof all->reason, worst);
}
