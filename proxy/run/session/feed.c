#include "feed.h"

#include "reports/json.h"

#include <assert.h>

static inline void pass_observation(struct tc_session *s, const struct tc_observation *observation)
{
    if (s->judge)
        tc_judge_observe(s->judge, observation);
    if (s->metrics)
        tc_metrics_observe(s->metrics, observation);
    if (s->config.observed)
        s->config.observed(s->config.self, observation);
}

static void pass_reply_as_execution(struct tc_session *s, const struct tc_observation *message)
{
    struct tc_observation executed;
    if (!tc_protocol_read_reply(s->protocol, message, &executed))
        return;
    assert(executed.kind == TC_OBS_EXECUTED);
    assert(executed.time_ns == message->time_ns);
    pass_observation(s, &executed);
}

void tc_session_observe(struct tc_session *s, const struct tc_observation *observation)
{
    assert(s->stage == TC_SESSION_RUNNING);
    assert(observation->kind < TC_OBS_COUNT);
    if (observation->kind == TC_OBS_MEMBER && s->powers && tc_powers_tell(s->powers, observation))
        tc_engine_powers_changed(s->engine);
    pass_observation(s, observation);
    if (s->protocol->decided_by == TC_DECIDED_BY_REPLIES && observation->kind == TC_OBS_MESSAGE)
        pass_reply_as_execution(s, observation);
}

void tc_session_meter(struct tc_session *s, const struct tc_meter *meter)
{
    assert(s->stage == TC_SESSION_RUNNING);
    if (s->judge)
        tc_judge_meter(s->judge, meter);
}

/* The engine observes its faults only when the set of faulty nodes changes, so the judge's count may lag behind. */
static void update_effective(struct tc_session *s)
{
    tc_judge_effective(s->judge, tc_engine_faults(s->engine)->effective);
}

bool tc_session_needs_time(struct tc_session *s, enum tc_run_phase phase, uint64_t now_ns, uint64_t added_ns)
{
    assert(s->stage == TC_SESSION_RUNNING);
    if (!s->judge)
        return false;
    update_effective(s);
    tc_judge_tick(s->judge, now_ns);
    return tc_judge_needs_time(s->judge, phase, now_ns, added_ns);
}

void tc_session_end_waits(struct tc_session *s, uint64_t now_ns)
{
    const struct tc_observation end = {.kind = TC_OBS_PHASE,
                                       .node = TC_NODE_NONE,
                                       .peer = TC_NODE_NONE,
                                       .time_ns = now_ns,
                                       .text = "",
                                       .phase = {TC_RUN_ENDED}};
    assert(s->stage == TC_SESSION_RUNNING);
    if (s->judge)
        tc_judge_observe(s->judge, &end);
}

static void finish_metrics(struct tc_session *s, uint64_t now_ns)
{
    tc_metrics_finish(s->metrics, now_ns);
    for (int phase = 0; phase < TC_RUN_ENDED; phase++)
        if (tc_metrics_is_busy(s->metrics, phase))
            tc_judge_ignore_speed(s->judge, TC_JSON_UNJUDGED);
}

void tc_session_finish(struct tc_session *s, uint64_t now_ns)
{
    assert(s->stage == TC_SESSION_RUNNING);
    assert(s->judge);
    s->stage = TC_SESSION_FINISHED;
    if (s->metrics)
        finish_metrics(s, now_ns);
    tc_judge_finish(s->judge, now_ns);
    for (size_t i = 0; s->metrics && i < tc_judge_count(s->judge); i++)
        tc_metrics_add_measures(s->metrics, &tc_judge_get(s->judge, i)->result);
    if (s->metrics)
        tc_metrics_add_replicas(s->metrics, s->judge);
    update_effective(s);
}

void tc_session_verdict(struct tc_session *s, uint32_t thresholds_missed, struct tc_verdict_summary *out)
{
    assert(s->stage == TC_SESSION_FINISHED);
    tc_judge_summary(s->judge, thresholds_missed, out);
    assert(out->as_expected == (out->exit_code == 0));
    assert(!out->first || out->status == TC_VIOLATED || out->status == TC_EXPECTED);
}
