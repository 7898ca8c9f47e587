/* Clusters that decided something before turncoat saw a message of theirs: what they do then may depend on messages
 * that no oracle knows. */
#include "checks.h"
#include "proxy/nodes/attach/intercept.h"

#define EARLIER_STATE "the replicas began with the state of an earlier run"
#define UNSEEN_MAX    16 /* executions without a message: more than a log can be ahead of the wire */

/* Until the last link is taken over, votes also arrive directly, and may be one sequence number ahead of those seen. */
static void follow_takeover(struct tc_run_checks *checks, const struct tc_observation *o)
{
    const struct tc_message *m = o->kind == TC_OBS_MESSAGE ? o->message.message : NULL;
    const struct tc_statement *s = m && m->statement_count > 0 ? m->statements : NULL;
    uint64_t sequence = o->kind == TC_OBS_EXECUTED ? o->executed.sequence : 0;
    if (s && s->kind == TC_KIND_VOTE && s->has_sequence)
        sequence = s->sequence;
    checks->past_known = o->kind == TC_OBS_PHASE || !tc_run_intercept_is_settling();
    if (!checks->past_known && sequence > 0 && checks->session->judge)
        tc_judge_links_direct(checks->session->judge, sequence + 1);
}

void tc_run_past_observe(struct tc_run_checks *checks, const struct tc_observation *o)
{
    if (!checks->past_known && checks->nodes->intercept && tc_protocol_expects_decisions(checks->session->protocol))
        follow_takeover(checks, o);
    if (checks->past_known || !checks->nodes->world->has_processes || !checks->session->judge ||
        checks->scenario->cluster.start || tc_protocol_expects_decisions(checks->session->protocol))
        return;
    if (o->kind == TC_OBS_EXECUTED && ++checks->unseen == UNSEEN_MAX) {
        checks->past_known = true;
        tc_judge_links_hidden(checks->session->judge,
                              tc_run_has_commands(checks->nodes)
                                  ? EARLIER_STATE
                                  : "the replicas made decisions before turncoat had seen any of their messages");
    }
    if (o->kind != TC_OBS_MESSAGE || o->message.message->statement_count == 0 ||
        !o->message.message->statements[0].has_sequence)
        return;
    checks->past_known = true;
    /* Replicas that turncoat did not start may have been connected before: the oracles know that. */
    if (tc_run_has_commands(checks->nodes) && o->message.message->statements[0].sequence > 1)
        tc_judge_links_hidden(checks->session->judge, EARLIER_STATE);
}
