/* Every halt looks alike to the oracle that reports it. Whatever stopped a view, a view change should have ended the
 * wait, so the signature names the first step of the view change that is missing. It describes only the state of the
 * correct replicas, because many attacks lead to one state. */
#include "halt.h"

#include <string.h>

#include "oracles/facts/identity.h"
#include "oracles/facts/pace.h"
#include "oracles/facts/text.h"
#include "proxy/base/fault_kinds.h"

/* Decisions without a fault that show a recovery while a traitor remains. Earlier ones may have been under way. */
#define DECISIONS_BESIDE_TRAITOR 3

static void note_step(struct tc_halt_replica *r, enum tc_halt_step step, uint64_t view, uint64_t now_ns)
{
    if (view + 1 <= r->views[step])
        return;
    r->views[step] = view + 1;
    if (step == TC_HALT_ASK)
        r->asked_ns = now_ns;
}

/* Where views restart with each sequence number, a vote in a later one also asks for that view. A vote for
 * the own proposal shows nothing, and does not count. */
static void note_sent(struct tc_halt *halt, const struct tc_protocol *protocol, const struct tc_message *m,
                      uint64_t now_ns)
{
    const struct tc_statement *s = m->statements;
    if (m->from >= TC_REPLICAS_MAX || m->statement_count == 0 || (s->signer != m->from && s->signer != TC_NODE_NONE))
        return;
    struct tc_halt_replica *r = &halt->replicas[m->from];
    if (protocol->views_restart && s->has_sequence && s->sequence <= r->decided)
        return;
    if (s->kind == TC_KIND_VIEW_CHANGE ||
        (s->kind == TC_KIND_VOTE && protocol->views_restart && s->view > protocol->first_round))
        note_step(r, TC_HALT_ASK, s->view, now_ns);
    if (s->kind == TC_KIND_NEW_VIEW)
        note_step(r, TC_HALT_NEW_VIEW, s->view, now_ns);
    else if (s->kind == TC_KIND_PROPOSE)
        note_step(r, TC_HALT_PROPOSE, s->view, now_ns);
    else if (s->kind == TC_KIND_VOTE && s->value.state != TC_VALUE_NIL && s->view + 1 != r->views[TC_HALT_PROPOSE])
        note_step(r, TC_HALT_VOTE, s->view, now_ns);
}

/* Whether the cluster has decided since the last fault, and so has each correct replica whose decisions are read. */
static bool has_recovered(const struct tc_halt *halt, const struct tc_oracle_env *env)
{
    const struct tc_nodeset *faulty = &env->faults->liveness;
    if (env->pace->decisions < halt->fault_decisions + (tc_nodeset_empty(faulty) ? 1 : DECISIONS_BESIDE_TRAITOR))
        return false;
    for (uint32_t i = 0; i < env->protocol_env.cluster->n; i++)
        if (!tc_nodeset_has(faulty, i) && halt->replicas[i].decided > 0 &&
            halt->replicas[i].decided <= halt->fault_front)
            return false;
    return true;
}

static void note_recovery(struct tc_halt *halt, const struct tc_oracle_env *env, const struct tc_observation *o)
{
    halt->past_kinds &= (uint8_t)~o->asked;
    if (o->asked || env->faults->healed_ns == TC_NEVER_NS) {
        halt->fault_front = halt->front;
        halt->fault_decisions = env->pace->decisions;
    } else if (halt->past_kinds != env->faults->kinds && has_recovered(halt, env)) {
        halt->past_kinds = env->faults->kinds;
    }
}

static void note_replica(struct tc_halt *halt, const struct tc_observation *o)
{
    if (o->node >= TC_REPLICAS_MAX)
        return;
    struct tc_halt_replica *r = &halt->replicas[o->node];
    if (o->kind == TC_OBS_EXECUTED && o->executed.sequence > r->decided)
        *r = (struct tc_halt_replica){.decided = o->executed.sequence, .restarted_ns = r->restarted_ns};
    else if (o->kind == TC_OBS_NODE_UP && o->incarnation > 1)
        *r = (struct tc_halt_replica){.decided = r->decided, .restarted_ns = o->time_ns, .has_restarted = true};
    halt->front = tc_max(halt->front, r->decided);
}

void tc_halt_observe(struct tc_halt *halt, const struct tc_oracle_env *env, const struct tc_observation *o)
{
    if (o->kind != TC_OBS_MESSAGE)
        note_replica(halt, o);
    else if (o->message.sent)
        note_sent(halt, env->protocol, o->message.message, o->time_ns);
    note_recovery(halt, env, o);
}

uint8_t tc_halt_find_mix(const struct tc_halt *halt, const struct tc_finding *finding)
{
    const bool is_stop = finding->property == TC_LIVENESS || strcmp(finding->oracle, "crashes") == 0;
    const bool is_healed = tc_halt_is_of_cluster(finding) && tc_nodeset_empty(&finding->faults.liveness) &&
                           finding->faults.healed_ns != TC_NEVER_NS;
    return tc_mix_of(finding->faults.kinds, is_stop ? halt->past_kinds : 0, is_healed);
}

bool tc_halt_is_of_cluster(const struct tc_finding *finding)
{
    return strcmp(finding->oracle, "bounded-recovery") == 0 || strcmp(finding->oracle, "lasso") == 0;
}

/* ---- the signature ---- */

struct scene {
    const struct tc_halt_replica *replicas;
    const struct tc_protocol_env *env;
    struct tc_nodeset members, correct;
};

/* The highest view in which the replica took this step or a later one. Views count as in tc_halt_replica.views. */
static uint64_t find_view_from(const struct tc_halt_replica *r, enum tc_halt_step first)
{
    uint64_t view = 0;
    for (size_t step = first; step < TC_HALT_STEP_COUNT; step++)
        view = r->views[step] > view ? r->views[step] : view;
    return view;
}

/* The correct replicas that took this step in the view `least` or a later one. */
static struct tc_nodeset list_at_step(const struct scene *s, enum tc_halt_step step, uint64_t least)
{
    struct tc_nodeset nodes = {0};
    for (uint32_t i = 0; i < s->env->cluster->n; i++)
        if (tc_nodeset_has(&s->correct, i) && s->replicas[i].views[step] >= least)
            tc_nodeset_add(&nodes, i);
    return nodes;
}

static bool has_step(const struct scene *s, enum tc_halt_step step, uint64_t least)
{
    const struct tc_nodeset nodes = list_at_step(s, step, least);
    return !tc_nodeset_empty(&nodes);
}

static bool are_more_than_f(const struct scene *s, struct tc_nodeset nodes)
{
    return tc_bound_of(s->env, &nodes, TC_SEQUENCE_LATEST) == TC_BOUND_BEYOND;
}

static bool is_quorum(const struct scene *s, struct tc_nodeset nodes)
{
    return !are_more_than_f(s, tc_nodeset_without(&s->members, &nodes));
}

/* A view such that a quorum of these replicas is in it or at most `spread` views ahead; 0: there is none. */
static uint64_t find_common_view(const struct scene *s, const struct tc_nodeset *nodes, uint64_t spread)
{
    for (uint32_t i = 0; i < s->env->cluster->n; i++) {
        const uint64_t view = find_view_from(&s->replicas[i], TC_HALT_ASK);
        struct tc_nodeset near = {0};
        for (uint32_t k = 0; k < s->env->cluster->n; k++) {
            const uint64_t other = find_view_from(&s->replicas[k], TC_HALT_ASK);
            if (tc_nodeset_has(nodes, k) && other >= view && other - view <= spread)
                tc_nodeset_add(&near, k);
        }
        if (tc_nodeset_has(nodes, i) && view > 0 && is_quorum(s, near))
            return view;
    }
    return 0;
}

/* The views no longer change. Up to f replicas that ask for a view change cannot start one, so they count as none. */
static const char *name_standstill(const struct scene *s)
{
    struct tc_nodeset asking = {0};
    for (uint32_t i = 0; i < s->env->cluster->n; i++)
        if (tc_nodeset_has(&s->correct, i) &&
            s->replicas[i].views[TC_HALT_ASK] > find_view_from(&s->replicas[i], TC_HALT_PROPOSE))
            tc_nodeset_add(&asking, i);
    if (!are_more_than_f(s, asking))
        return has_step(s, TC_HALT_PROPOSE, 1) ? "no-view-change/after-proposal" : "no-view-change";
    if (!is_quorum(s, asking))
        return "too-few-leave-view";
    return find_common_view(s, &asking, 0) ? "stuck-in-view-change" : "different-views";
}

/* The views go on changing. The last one may have just begun, and the f before it may have had faulty leaders. */
static const char *name_failed_step(const struct scene *s)
{
    const uint64_t recent = s->env->cluster->f + 1, view = find_common_view(s, &s->correct, recent);
    const uint64_t least = view > recent ? view - recent : 1;
    if (view == 0)
        return "views-drift-apart";
    if (are_more_than_f(s, list_at_step(s, TC_HALT_VOTE, least)))
        return "votes-without-decision";
    if (has_step(s, TC_HALT_PROPOSE, least))
        return "proposal-without-votes";
    return has_step(s, TC_HALT_NEW_VIEW, least) ? "new-view-without-proposal" : "no-new-view";
}

/* Replicas that stand at different decisions cannot help each other in one slot, which is another cause than a step
 * that fails. A replica of which no decision was read does not count. */
static const char *name_lag(const struct scene *s)
{
    uint64_t front = 0;
    struct tc_nodeset behind = {0};
    for (uint32_t i = 0; i < s->env->cluster->n; i++)
        if (tc_nodeset_has(&s->correct, i))
            front = tc_max(front, s->replicas[i].decided);
    for (uint32_t i = 0; i < s->env->cluster->n; i++)
        if (tc_nodeset_has(&s->correct, i) && s->replicas[i].decided > 0 && s->replicas[i].decided < front)
            tc_nodeset_add(&behind, i);
    if (tc_nodeset_empty(&behind))
        return "";
    return are_more_than_f(s, behind) ? "/replica-ahead" : "/replica-behind";
}

static void add_restart(const struct tc_halt *halt, const struct tc_nodeset *nodes, uint64_t since_ns,
                        struct tc_text *t)
{
    bool has_restarted = false;
    for (uint32_t i = 0; i < TC_REPLICAS_MAX; i++)
        if (tc_nodeset_has(nodes, i))
            has_restarted |= halt->replicas[i].has_restarted || halt->replicas[i].restarted_ns > since_ns;
    tc_text_add(t, "%s", has_restarted ? "/after-restart" : "");
}

/* Timers double at most, so a replica that still changes its view has done so in the last two thirds of the wait. The
 * first evidence of a late decision is the beginning of that wait. */
static void sign_halt(const struct tc_halt *halt, const struct tc_protocol_env *env, struct tc_finding *f)
{
    struct scene s = {.replicas = halt->replicas, .env = env};
    const uint64_t since_ns = f->evidence[0].time_ns, lately_ns = since_ns + (f->time_ns - since_ns) / 3;
    struct tc_nodeset changing = {0};
    for (uint32_t i = 0; i < env->cluster->n; i++) {
        if (tc_group_counts(env->cluster, i))
            tc_nodeset_add(&s.members, i);
        if (halt->replicas[i].asked_ns > lately_ns && !tc_nodeset_has(&f->faults.liveness, i))
            tc_nodeset_add(&changing, i);
    }
    s.correct = tc_nodeset_without(&s.members, &f->faults.liveness);
    const bool is_changing = strcmp(f->cause, "livelock") == 0 || are_more_than_f(&s, changing);
    struct tc_text t = tc_text_begin(f->signature, sizeof f->signature);
    tc_text_add(&t, "%s%s", is_changing ? name_failed_step(&s) : name_standstill(&s), name_lag(&s));
    add_restart(halt, &s.correct, TC_NEVER_NS, &t);
}

/* Whether a replica that has forgotten something in a restart can cause the finding. */
static bool is_of_replica(const struct tc_finding *f)
{
    return strcmp(f->oracle, "replica-progress") == 0 || strcmp(f->oracle, "equivocation") == 0 ||
           strcmp(f->oracle, "justification") == 0 || strcmp(f->oracle, "lock") == 0 ||
           strcmp(f->oracle, "view-monotonicity") == 0;
}

void tc_halt_sign(const struct tc_halt *halt, const struct tc_protocol_env *env, struct tc_finding *finding)
{
    if (tc_halt_is_of_cluster(finding)) {
        if (strcmp(finding->cause, "livelock") == 0 || strcmp(finding->cause, "late-decision") == 0)
            sign_halt(halt, env, finding);
    } else if (is_of_replica(finding)) {
        char id[TC_IDENTITY_MAX];
        tc_finding_identify(finding, id);
        struct tc_text t = tc_text_begin(finding->signature, sizeof finding->signature);
        tc_text_add(&t, "%s", id + strlen(finding->oracle) + 1);
        /* A replica may catch up after a restart, and only then contradict what it sent before. */
        const bool is_misconduct = finding->property != TC_LIVENESS && finding->evidence_count > 0;
        add_restart(halt, &finding->suspects, is_misconduct ? finding->evidence[0].time_ns : TC_NEVER_NS, &t);
    }
}
