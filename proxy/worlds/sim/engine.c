/* Engine steps. The result of an action is an event of its own at the same virtual time, not a nested step: a step's
 * actions are valid only until the next one. */
#include "injectors/signature_cost.h"
#include "internal.h"

#include <stdarg.h>
#include <stdio.h>

/* Whether no signature in the frame is wrong. As in live runs, a signature counts as valid if the key is missing. */
static bool is_valid(struct tc_sim *sim, struct tc_slice frame)
{
    struct tc_message message = {0};
    tc_arena_reset(&sim->memory->verify_arena);
    if (!sim->protocol->verify || sim->protocol->decode(sim->protocol, frame, &sim->memory->verify_arena, &message))
        return true;
    for (uint32_t i = 0; i < message.statement_count; i++)
        if (sim->protocol->verify(sim->protocol, &sim->config.env, &message.statements[i]) == TC_ESIGNATURE)
            return false;
    return true;
}

static void count_fault(struct tc_sim *sim, const struct tc_decision *d)
{
    struct tc_sim_faults *faults = &sim->stats.faults;
    if (!d->effective)
        return;
    if (d->verb == TC_DUPLICATE) {
        faults->repeated++;
    } else if ((d->verb == TC_DELAY || d->verb == TC_REORDER) && d->asked_ns <= sim->cluster->view_timeout_ns / 8) {
        faults->delayed++;
        faults->delayed_ns += d->asked_ns;
    } else if ((d->verb == TC_DROP || d->verb == TC_REORDER) && d->kind == TC_KIND_VOTE) {
        faults->withheld++;
        tc_nodeset_add(&faults->voters, d->from);
    } else {
        faults->harmful++;
    }
}

static void perform_action(struct tc_sim *sim, const struct tc_action *action)
{
    const struct tc_sink *sink = &sim->config.sink;
    switch (action->kind) {
    case TC_ACT_WRITE:
        tc_sim_write(sim, action->conn, action->bytes);
        break;
    case TC_ACT_OBSERVE:
        tc_sim_phase_observe(sim, action->observation);
        sink->observe(sink->self, action->observation);
        break;
    case TC_ACT_DECISION:
        count_fault(sim, action->decision);
        sink->decide(sink->self, action->decision);
        break;
    case TC_ACT_DIAL:
        tc_sim_dial(sim, action->conn, action->to);
        break;
    case TC_ACT_CLOSE:
        tc_sim_close(sim, action->conn, action->reset);
        break;
    case TC_ACT_STOP_READ:
    case TC_ACT_RESUME_READ:
        tc_sim_read_stop(sim, action->conn, action->kind == TC_ACT_STOP_READ);
        break;
    case TC_ACT_NODE:
        /* Deferred: an event of the same node may be being handled. */
        tc_sim_push(sim, (struct tc_sim_event){
                             .time_ns = sim->now_ns, .kind = TC_SIM_ACT, .node = action->node, .token = action->verb});
        break;
    case TC_ACT_VERIFY:
        tc_sim_push(sim, (struct tc_sim_event){.time_ns = sim->now_ns,
                                               .kind = TC_SIM_VERIFIED,
                                               .ok = is_valid(sim, action->bytes),
                                               .token = action->token});
        break;
    case TC_ACT_MACHINE: /* the scenario's models set clocks and disks */
    case TC_ACT_OPEN:    /* connections last */
    case TC_ACT_PLAIN:   /* nothing here is encrypted */
        break;
    case TC_ACT_END_ATTACK:
        tc_sim_cut_phase(sim);
        break;
    case TC_ACT_FINISH:
        sim->finished = true;
        break;
    }
}

void tc_sim_step(struct tc_sim *sim, struct tc_event *event)
{
    struct tc_actions actions = {0};
    event->now_ns = sim->now_ns;
    if (!event->text)
        event->text = "";
    const int status = tc_engine_step(sim->config.engine, event, &actions);
    if (status) {
        tc_sim_fail(sim, status, "the engine failed: %s", tc_error_text(status));
        return;
    }
    for (size_t i = 0; sim->config.signatures && i < actions.count; i++) /* observations follow their writes */
        if (actions.items[i].kind == TC_ACT_OBSERVE)
            tc_signature_cost_add(sim->config.signatures, actions.items[i].observation);
    for (size_t i = 0; i < actions.count; i++)
        perform_action(sim, &actions.items[i]);
}

void tc_sim_observe(struct tc_sim *sim, const struct tc_observation *observation)
{
    tc_sim_step(sim, &(struct tc_event){.kind = TC_EV_OBSERVED, .observation = observation});
}

void tc_sim_complain(struct tc_sim *sim, uint16_t node, uint16_t peer, const char *format, ...)
{
    char text[200];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    tc_sim_observe(sim, &(struct tc_observation){.kind = TC_OBS_COMPLAINT, .node = node, .peer = peer, .text = text});
}

void tc_sim_note(struct tc_sim *sim, enum tc_note_kind kind, const char *text)
{
    tc_sim_observe(
        sim, &(struct tc_observation){
                 .kind = TC_OBS_NOTE, .note.kind = kind, .node = TC_NODE_NONE, .peer = TC_NODE_NONE, .text = text});
}
