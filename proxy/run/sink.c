/* The sink of a run. An observation passes the checks of the set-up, then the session, which judges it, and then the
 * records and the terminal. */
#include "internal.h"
#include "proxy/nodes/attach/join.h"
#include "proxy/nodes/diagnose/follow.h"
#include "proxy/run/monitor/monitor.h"
#include "proxy/run/session/feed.h"
#include "usage.h"

#include <stdio.h>

/* If a replica that turncoat started exits or halts while its state directory is full, adds this reason to the
 * observation. */
static const struct tc_observation *explain_full_disk(const struct tc_run *run, const struct tc_observation *o,
                                                      struct tc_observation *full)
{
    static char text[TC_LAUNCH_FULL_MAX + 64];
    char why[TC_LAUNCH_FULL_MAX];
    const bool fails =
        o->kind == TC_OBS_HALTED || o->kind == TC_OBS_PANICKED || (o->kind == TC_OBS_NODE_EXIT && !o->exit.asked);
    if (!fails || !run->nodes.launch || !tc_launch_is_full(run->nodes.launch, why))
        return o;
    snprintf(text, sizeof text, "no space left on device: %s", why);
    *full = *o;
    full->text = text;
    full->exit.is_disk_full = true;
    return full;
}

/* The attack resets the silences: only those after its last action count. */
static void update_silence(struct tc_run *run, const struct tc_observation *observation)
{
    if (observation->kind == TC_OBS_FAULTS || observation->kind == TC_OBS_OUTAGE)
        for (uint32_t node = 0; node < run->session.cluster.n; node++)
            tc_run_silence_reset(&run->checks.silence, (uint16_t)node, observation->time_ns);
    else if (observation->kind == TC_OBS_MESSAGE && observation->message.sent)
        tc_run_silence_sent(&run->checks.silence, observation->node, observation->time_ns,
                            tc_run_silence_ns(&run->checks.silence, &run->session.cluster));
}

static void handle_observation(void *self, const struct tc_observation *original)
{
    struct tc_run *run = self;
    struct tc_observation full;
    const struct tc_observation *observation = explain_full_disk(run, original, &full);
    if (run->until_shown && observation->kind == TC_OBS_CHECK) /* a script's last checks expect a whole attack */
        return;
    if (run->request->world->has_wire)
        tc_run_check(&run->checks, observation);
    if (run->checks.mistake)
        return;
    tc_run_show_links(run, observation);
    if (run->request->world->has_processes) {
        update_silence(run, observation);
        tc_run_joins_observe(observation);
    }
    tc_run_past_observe(&run->checks, observation);
    tc_run_dials_observe(&run->checks, observation);
    tc_run_idling_observe(&run->checks, observation);
    tc_run_load_observe(&run->checks, observation);
    if (observation->kind == TC_OBS_PHASE || observation->kind == TC_OBS_CHECK)
        tc_run_usage_observe(run, observation);
    tc_session_observe(&run->session, observation);
}

static void pass_window(struct tc_run *run, const struct tc_suspects_window *window)
{
    char text[TC_SUSPICION_TEXT_MAX];
    tc_labels_add(run->labels, window);
    for (uint16_t i = 0; run->request->monitor && i < window->n; i++) {
        const struct tc_suspicion *s = &window->suspicions[i];
        tc_monitor_set_suspicion(run->request->monitor, i, tc_suspect_reason_name(s->reason),
                                 tc_suspicion_text(s, text));
    }
}

void tc_run_record_observation(void *self, const struct tc_observation *observation)
{
    struct tc_run *run = self;
    if (run->session.judge)
        tc_recorder_mark(run->recorder, tc_judge_violations(run->session.judge));
    tc_run_relaying_observe(&run->checks.relaying, run->session.protocol, run->session.cluster.n, observation);
    tc_run_unread_observe(&run->checks, observation);
    if (run->request->monitor)
        tc_monitor_observe(run->request->monitor, observation);
    const struct tc_suspects_window *window = run->suspects ? tc_suspects_observe(run->suspects, observation) : NULL;
    if (window)
        pass_window(run, window);
    if (run->protection)
        tc_protection_observe(run->protection, observation);
    tc_recorder_observe(run->recorder, observation);
    tc_run_outcome_observe(run, observation);
    tc_run_again_observe(run, observation);
    if (observation->kind != TC_OBS_MESSAGE)
        tc_run_show_observation(run, observation);
}

static void handle_decision(void *self, const struct tc_decision *decision)
{
    struct tc_run *run = self;
    if (decision->effective && decision->asked_ns > run->checks.silence.delay_ns)
        run->checks.silence.delay_ns = decision->asked_ns;
    if (decision->verb == TC_SEND && decision->effective && tc_run_has_flood(run))
        tc_nodeset_add(&run->usage.series->flooded, decision->to);
    tc_recorder_decide(run->recorder, decision);
    if (run->labels)
        tc_labels_decide(run->labels, decision);
}

static void handle_progress(void *self, uint64_t now_ns)
{
    struct tc_run *run = self;
    tc_recorder_flush(run->recorder);
    if (run->world->poll)
        run->world->poll(run, now_ns);
    tc_run_usage_poll(run, now_ns);
    tc_monitor_update(run->request->monitor, now_ns);
    tc_run_show_progress(run, now_ns);
}

static uint64_t read_computing_ns(void *self)
{
    const struct tc_run *run = self;
    return run->world->computing_ns(run);
}

struct tc_sink tc_run_sink(struct tc_run *run)
{
    if (run->request->world->has_machines)
        tc_metrics_set_processor(run->session.metrics, read_computing_ns, run);
    return (struct tc_sink){run, handle_observation, handle_decision, handle_progress};
}
