#include "checks.h"

#include "proxy/nodes/attach/settings.h"

/* An idle chain makes a block for a transaction, one for the state after it, and perhaps had one under way. */
#define PROPOSALS_MIN 4

static void count_proposals(struct tc_run_idling *idling, const struct tc_message *m)
{
    const struct tc_statement *s = m->statement_count > 0 && !m->touched ? &m->statements[0] : NULL;
    if (s && s->kind == TC_KIND_REQUEST)
        idling->proposals = 0;
    if (s && s->kind == TC_KIND_PROPOSE && s->has_sequence && s->sequence > idling->sequence) {
        idling->sequence = s->sequence;
        idling->proposals++;
    }
}

void tc_run_idling_observe(struct tc_run_checks *checks, const struct tc_observation *o)
{
    struct tc_run_idling *idling = &checks->idling;
    struct tc_cluster *cluster = &checks->session->cluster;
    if (!checks->nodes->world->has_processes || !checks->nodes->driver->settings)
        return;
    const bool is_first_phase = o->kind == TC_OBS_PHASE && !idling->has_phase;
    /* Replicas that turncoat has started have their processes only now. Those of a running cluster were read before,
     * and a step must not wait for a relay. An error was reported at the first reading. */
    if (is_first_phase && !checks->nodes->is_running)
        (void)tc_run_settings(checks->nodes, NULL);
    if (is_first_phase || !idling->has_begun) {
        idling->is_assumed = !cluster->waits_for_work && tc_run_may_idle(checks->nodes);
        cluster->waits_for_work |= idling->is_assumed;
    }
    idling->has_begun = true;
    idling->has_phase |= is_first_phase;
    if (o->kind == TC_OBS_MESSAGE && o->message.sent && idling->proposals < PROPOSALS_MIN)
        count_proposals(idling, o->message.message);
    if (idling->is_assumed && idling->proposals == PROPOSALS_MIN)
        cluster->waits_for_work = idling->is_assumed = false;
}
