/* Messages of the live world about the nodes' logs: printed at once, and passed to the judge. At the end, finds the
 * replicas of which no decision was read. */
#include "follow.h"
#include "network.h"

#include "oracles/counts.h"
#include "oracles/facts/oracles.h"
#include "oracles/judge/live.h"
#include "proxy/base/nodeset.h"
#include "proxy/nodes/running/running.h"
#include "proxy/worlds/live/log.h"
#include "reports/replica_names.h"

#include <stdio.h>

#define MISSED_MIN 3 /* sequence numbers by which a replica may lag at the end of a short run */

static void print_message(void *self, const char *text)
{
    const struct tc_run_checks *checks = self;
    if (!checks->silent)
        tc_names_print(stderr, "turncoat: %s\n", text);
}

/* Without its log, the replica's executions are known only from RPC or, in part, from messages. */
static void report_unread(void *self, uint16_t node, const char *text)
{
    struct tc_run_checks *checks = self;
    const bool answers = checks->nodes->driver->rpc && checks->scenario->cluster.nodes[node].rpc[0];
    if (checks->scenario->cluster.nodes[node].is_follower) /* a seed decides nothing */
        return;
    print_message(self, text);
    if (checks->session->judge && !answers)
        tc_judge_executions_partial(checks->session->judge);
    tc_nodeset_add(&checks->unread, node);
    if (checks->session->judge && !tc_run_can_query(checks) &&
        tc_nodeset_count(&checks->unread) == tc_cluster_voters(&checks->session->cluster))
        tc_judge_executions_unread(checks->session->judge);
}

/* While the first decision is awaited, replicas that run already are intercepted, and their encrypted links come up. */
static void set_first_wait(const struct tc_run_checks *checks, struct tc_world_plan *plan)
{
    const struct tc_cluster_spec *spec = &checks->scenario->cluster;
    const bool is_started = spec->start || tc_run_has_commands(checks->nodes);
    const bool may_skip = is_started || (!checks->nodes->intercept && !plan->linked);
    if (spec->decision_timeout_ns > 0)
        plan->start_timeout_ns = spec->decision_timeout_ns;
    if ((is_started && plan->phase_ns[TC_RUN_BEFORE] == 0) ||
        (spec->decision_timeout_given && spec->decision_timeout_ns == 0 && may_skip))
        plan->wait_first_decision = false;
}

void tc_run_logs_configure(struct tc_run_checks *checks, struct tc_live_config *config)
{
    config->say = print_message;
    config->say_self = checks;
    config->unread = report_unread;
    config->unread_self = checks;
    config->plan.decides_always = tc_protocol_expects_decisions(checks->session->protocol) &&
                                  !checks->session->cluster.waits_for_work && !checks->pass_through;
    config->plan.decision_wait_ns = checks->session->cluster.decision_wait_ns;
    set_first_wait(checks, &config->plan);
}

/* Whether the node's answers over RPC show that it has decided nothing since its first one. */
static bool is_idle(const struct tc_run_checks *checks, uint16_t node)
{
    const struct tc_rpc_identity *identity = checks->links ? tc_run_network(checks)->identities[node] : NULL;
    return identity && checks->follow && !tc_nodeset_has(&checks->reading.deciders, node) &&
           !tc_nodeset_has(&checks->lacking, node) && identity->height == checks->reading.first_heights[node];
}

/* Whether the judge holds that the replica has made no decision, so that none is unread. */
static bool has_never_decided(const struct tc_run_checks *checks, uint16_t node)
{
    const struct tc_judge *judge = checks->session->judge;
    const struct tc_oracle *progress = judge ? tc_judge_state(judge, &tc_oracle_replica_progress) : NULL;
    return progress && tc_progress_has_never_decided(progress, node);
}

void tc_run_logs_observe(struct tc_run_checks *checks, const struct tc_observation *observation)
{
    struct tc_run_unread *u = &checks->reading;
    const struct tc_message *m = observation->kind == TC_OBS_MESSAGE ? observation->message.message : NULL;
    const struct tc_statement *s = m && !m->touched && m->statement_count > 0 ? &m->statements[0] : NULL;
    if (s && s->kind == TC_KIND_VOTE && s->has_sequence && s->sequence >= u->voted) {
        u->voted = s->sequence + 1;
        u->voted_count++;
    }
    if (s && s->kind == TC_KIND_VOTE && s->has_sequence && m->from < TC_REPLICAS_MAX &&
        s->sequence >= u->votes[m->from].next) {
        u->votes[m->from].next = s->sequence + 1;
        u->votes[m->from].count = tc_running_is_command_silent(m->from) ? u->votes[m->from].count + 1 : 0;
    }
    if (observation->kind != TC_OBS_EXECUTED || observation->node >= TC_REPLICAS_MAX ||
        (observation->executed.origin == TC_EXEC_TRANSFERRED && observation->executed.value.state == TC_VALUE_ABSENT))
        return;
    tc_nodeset_add(&u->deciders, observation->node);
    u->votes[observation->node].count = 0;
    if (observation->executed.sequence < u->decided)
        return;
    u->decided = observation->executed.sequence + 1;
    for (uint32_t node = 0; node < checks->session->cluster.n; node++) {
        u->missed[node] += !tc_nodeset_has(&u->faults.liveness, node);
        if (checks->session->judge)
            tc_judge_set_idle(checks->session->judge, (uint16_t)node, is_idle(checks, (uint16_t)node));
    }
}

/* Why no decision of the replica was read; NULL: none is expected. */
static const char *find_cause(const struct tc_run_checks *checks, uint16_t node, char text[static TC_LIVE_CAUSE_SIZE])
{
    const struct tc_protocol *p = checks->session->protocol;
    const char *failure = tc_audit_get_failures(p).any;
    const struct tc_cluster_node *given = &checks->scenario->cluster.nodes[node];
    const bool has_others = tc_nodeset_count(&checks->reading.deciders) > 0;
    const char *cause = checks->nodes->live ? tc_live_log_cause(checks->nodes->live, node, text) : NULL;
    if (p->decided_by == TC_DECIDED_BY_REPLIES)
        return has_others ? "it sent no reply with a sequence number and a value" : NULL;
    if (p->decided_by == TC_DECIDED_BY_NOTHING ||
        (p->decided_by == TC_DECIDED_BY_DRIVER && !given->log[0] && !given->rpc[0]))
        return NULL;
    if (has_others && is_idle(checks, node))
        return "its `rpc` address reports none either, so it has made none. Read in its log what it waits for";
    if (cause)
        return cause;
    if (p->decided_by == TC_DECIDED_BY_CALL)
        return failure ? failure : "the call that asks for its decisions returned nothing";
    if (given->rpc[0] && checks->nodes->driver->rpc)
        return "its `rpc` address reports no new decision. Check the address and its answers";
    if (!has_others)
        return NULL; /* the cluster is judged by its messages */
    return p->decided_by == TC_DECIDED_BY_ENDPOINT ? "give its `rpc` address in the cluster file"
                                                   : "give its `log` in the cluster file";
}

/* A program that buffers its decisions looks halted. True, with the reason, if its lines came in blocks or not at all,
 * unless the votes have stopped where the lines have. */
static bool may_hold_back(const struct tc_run_checks *checks, const struct tc_protocol *p,
                          char why[static TC_UNREAD_SIZE])
{
    const struct tc_run_unread *u = &checks->reading;
    const bool has_none = tc_nodeset_count(&u->deciders) == 0;
    const bool has_more_votes = has_none ? u->voted_count >= MISSED_MIN : u->voted > u->decided + 1;
    const bool knows_votes = has_none ? p->row_count > 1 : u->voted_count > 0;
    if (!checks->nodes->live || p->decided_by != TC_DECIDED_BY_LINES || (knows_votes && !has_more_votes))
        return false;
    snprintf(why, TC_UNREAD_SIZE,
             "no decision was read from any replica, but some may be in a buffer: flush each line");
    for (uint32_t node = 0; !has_none && node < checks->session->cluster.n; node++) {
        if (!tc_live_log_is_buffered(checks->nodes->live, (uint16_t)node))
            continue;
        snprintf(why, TC_UNREAD_SIZE,
                 "replica %u writes its decisions in blocks, so the latest may still be in its buffer: flush each line",
                 node);
        return true;
    }
    return has_none;
}

/* A command may stop printing a log without ending, as 'tail -f' does after a rotation. */
static void excuse_silent_commands(const struct tc_run_checks *checks)
{
    char why[TC_UNREAD_SIZE];
    for (uint16_t node = 0; checks->session->judge && node < checks->session->cluster.n; node++) {
        if (checks->reading.votes[node].count <= MISSED_MIN)
            continue;
        snprintf(why, sizeof why, "replica %u went on voting, but the command that prints its log fell silent", node);
        tc_judge_excuse(checks->session->judge, why);
    }
}

const char *tc_run_unread_decisions(const struct tc_run_checks *checks, char text[static TC_UNREAD_SIZE])
{
    const struct tc_run_unread *u = &checks->reading;
    const struct tc_protocol *p = checks->session->protocol;
    const bool has_none = tc_nodeset_count(&u->deciders) == 0;
    char buffer[TC_LIVE_CAUSE_SIZE];
    if (!checks->nodes->world->has_processes || checks->scenario->cluster.start)
        return NULL;
    excuse_silent_commands(checks);
    const bool is_held = p->may_buffer_output && may_hold_back(checks, p, text);
    if (is_held && checks->session->judge)
        tc_judge_excuse(checks->session->judge, text);
    if (is_held && !has_none && u->voted > u->decided && u->voted - u->decided > u->voted_count / 2)
        return text; /* most of the run was not read */
    const char *failure = tc_audit_get_failures(p).decision;
    if (failure) {
        snprintf(text, TC_UNREAD_SIZE, "a decision was not read: %.480s", failure);
        return text;
    }
    for (uint32_t node = 0; node < tc_cluster_voters(&checks->session->cluster) && node < TC_REPLICAS_MAX; node++) {
        if (p->may_buffer_output && tc_nodeset_has(&checks->unread, node) && tc_nodeset_has(&u->deciders, node) &&
            tc_nodeset_count(&checks->unread) == tc_cluster_voters(&checks->session->cluster) &&
            !tc_run_can_query(checks)) {
            snprintf(text, TC_UNREAD_SIZE,
                     "replica %u reported its first decisions long after it had voted for them. If it buffers its "
                     "output, flush each line",
                     node);
            return text;
        }
        /* Without any decision, rising votes show that there were some. */
        const uint64_t missed = has_none ? u->voted_count : u->missed[node];
        if (tc_nodeset_has(&u->deciders, node) || tc_nodeset_has(&u->faults.signed_for, node) || missed < MISSED_MIN)
            continue;
        const char *cause =
            has_never_decided(checks, (uint16_t)node) ? NULL : find_cause(checks, (uint16_t)node, buffer);
        if (!cause)
            continue;
        snprintf(text, TC_UNREAD_SIZE, "no decision of replica %u%s was read: %s", node,
                 has_none ? ", or of any other," : "", cause);
        return text;
    }
    return NULL;
}
