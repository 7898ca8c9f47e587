/* The surveys of a hunt by schedules: its first runs, from which the later ones know the cluster. */
#include "schedule_state.h"

#include "reports/findings/known.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define RUN_FACTOR       30 /* in virtual time a run may take so many times as long as the one without faults … */
#define RUN_MIN_NS       UINT64_C(30000000000) /* … and at least this long */
#define STEADY_DECISIONS 6                     /* a survey shows the pace of the cluster with so many decisions … */
#define STEADY_NS        UINT64_C(500000000)   /* … over this time */
#define MILLISECOND_NS   UINT64_C(1000000)
#define PACE_MAX_MS      3600000

/* The oracles' bounds are tight once they have seen eight decisions, and a load counts as steady after half a second.
 * If those decisions take long, the wider bound costs less. */
static uint32_t choose_before_ds(uint64_t interval_ns)
{
    const uint64_t least_ds = 6, most_ds = 25, needed_ds = 9 * interval_ns / 100000000 + 1;
    return (uint32_t)(interval_ns == 0 ? 10 : needed_ds < least_ds || needed_ds > most_ds ? least_ds : needed_ds);
}

/* 0 if the survey has not shown it, or the world does not take a stated pace. */
static uint32_t choose_pace_ms(const struct tc_search *s, const struct tc_run_outcome *outcome)
{
    const uint64_t pace_ms = outcome->pace_ns / MILLISECOND_NS + 1;
    const bool is_steady =
        outcome->decided >= STEADY_DECISIONS && outcome->interval_ns * (outcome->decided - 1) >= STEADY_NS;
    return tc_schedule_has_lives(s->request) && is_steady && pace_ms <= PACE_MAX_MS ? (uint32_t)pace_ms : 0;
}

static int add_sent(struct tc_search *s, const json_t *handed, struct tc_error *err)
{
    json_t *sent = json_object_get(handed, "sent");
    s->unlisted += (uint64_t)tc_json_integer(handed, "unlisted");
    if (json_is_array(sent) && json_array_extend(s->sent, sent) < 0)
        return tc_error_set(err, TC_EMEMORY, "no memory for a survey");
    return 0;
}

/* Whether one of the strategies that this shard's runs have can do something. */
static bool read_limits(struct tc_search *s, const json_t *limits)
{
    struct tc_hunt_result *r = s->result;
    bool can_act = false;
    for (uint32_t i = 0; i < r->strategy_count; i++) {
        const json_t *limit = json_object_get(limits, r->strategies[i].name);
        tc_search_abridge(r->strategies[i].cannot, sizeof r->strategies[i].cannot, tc_json_string(limit, "cannot"));
        tc_search_abridge(r->strategies[i].lacks, sizeof r->strategies[i].lacks, tc_json_string(limit, "lacks"));
    }
    for (uint64_t i = 0; i < r->strategy_count; i++)
        can_act |= !r->strategies[tc_hunt_strategy(s->request, r->shard + i * r->shards)].cannot[0];
    return can_act;
}

static bool is_resumed(const struct tc_search *s)
{
    return s->queue.first != s->request->shard || s->result->ahead_count > 0;
}

static void count_findings(struct tc_search *s, const struct tc_search_run *survey)
{
    const struct tc_examiner_run run = {.outcome = &survey->outcome,
                                        .faults = json_object_get(survey->handed, "faults"),
                                        .effective = json_object_get(survey->handed, "effective")};
    if (!is_resumed(s))
        tc_examiner_add(&s->examiner, &run);
}

/* Counts the findings of the run without faults as those of run 0. After one that keeps an attack from beginning,
 * further runs are pointless, unless it is a crash: that may be rare. A known one does not end the hunt either. */
static void take_unprovoked(struct tc_search *s, const struct tc_search_run *survey)
{
    const struct tc_run_outcome *outcome = &survey->outcome;
    for (uint32_t i = 0; i < outcome->finding_count; i++)
        tc_findings_add_unprovoked(s->hunt, &outcome->findings[i]);
    if (!is_resumed(s))
        tc_examiner_add(&s->examiner, &(struct tc_examiner_run){.outcome = outcome});
    if (!survey->error.code || strcmp(outcome->findings[0].oracle, "crashes") == 0 ||
        tc_known_has(outcome->findings[0].id))
        return;
    s->hunt->limit = 0;
    snprintf(s->result->error, sizeof s->result->error, "%s", survey->error.text);
}

static int fill_survey(struct tc_hunt *hunt, void *shared, struct tc_error *err)
{
    struct tc_search *s = hunt->search;
    struct tc_schedule_job *job = shared;
    if (s->survey_count == s->surveys_wanted || (s->survey_count > 0 && !tc_queue_is_waiting(&s->queue, hunt->limit)))
        return 0;
    job->kind = TC_JOB_SURVEY;
    job->start = s->examiner.start;
    job->setting = s->survey_count++;
    const int status = tc_packed_set(&job->sent, s->sent, err);
    return status < 0 ? status : 1;
}

static int take_survey(struct tc_hunt *hunt, const struct tc_hunt_ended *ended, struct tc_error *err)
{
    struct tc_search *s = hunt->search;
    const struct tc_schedule_job *job = tc_search_settle_job(ended);
    assert(job->kind == TC_JOB_SURVEY && job->setting < s->survey_count);
    struct tc_search_run *survey = tc_search_read_run(job, 0);
    if (!survey)
        return tc_error_set(err, TC_EMEMORY, "no memory for a survey");
    if (!ended->is_cut) {
        s->surveys[job->setting] = survey;
        return 0;
    }
    if (survey->outcome.finding_count > 0)
        count_findings(s, survey);
    tc_search_free_run(survey);
    return 0;
}

static int run_surveys(struct tc_search *s, uint32_t count, struct tc_error *err)
{
    const struct tc_hunt_stage surveys = {
        .jobs = s->request->jobs, .fill = fill_survey, .take = take_survey, .ends_at_budget = true};
    s->surveys_wanted += count;
    assert(s->surveys_wanted <= 1 + TC_JOB_SETTINGS);
    return tc_hunt_do_jobs(s->hunt, &surveys, err);
}

static uint64_t choose_run_limit_ns(uint64_t survey_ns)
{
    const uint64_t limit_ns = RUN_FACTOR * survey_ns;
    if (limit_ns < RUN_MIN_NS)
        return RUN_MIN_NS;
    return limit_ns < TC_SCHEDULE_RUN_MAX_NS ? limit_ns : TC_SCHEDULE_RUN_MAX_NS;
}

static int refuse_survey(const struct tc_search_run *survey, struct tc_error *err)
{
    return survey->refusal.code ? tc_error_set(err, survey->refusal.code, "%s", survey->refusal.text) : 0;
}

/* Finds out whether the cluster runs at all, what is violated without a fault, and what the strategies can do. */
static int survey_cluster(struct tc_search *s, struct tc_error *err)
{
    int status = run_surveys(s, 1, err);
    const struct tc_search_run *survey = s->surveys[0];
    if (status < 0 || !survey)
        return status;
    const struct tc_run_outcome *outcome = &survey->outcome;
    if (survey->error.code && outcome->finding_count == 0)
        return tc_error_set(err, survey->error.code, "%s", survey->error.text);
    if (s->request->run->world->has_virtual_time)
        tc_hunt_limit_run(s->hunt, choose_run_limit_ns(survey->took_ns));
    if (!s->request->strategies[0]) /* the run had the scenario's attack */
        return 0;
    s->examiner.start = (struct tc_job_start){.before_ds = choose_before_ds(outcome->interval_ns),
                                              .pace_ms = choose_pace_ms(s, outcome),
                                              .survey_ms = (uint32_t)(outcome->duration_ns / MILLISECOND_NS),
                                              .may_be_first = !outcome->is_slow_to_start};
    take_unprovoked(s, survey);
    status = refuse_survey(survey, err);
    if (status < 0)
        return status;
    if (!read_limits(s, json_object_get(survey->handed, "limits")))
        s->hunt->limit = 0;
    s->result->pairs_of = (uint64_t)tc_json_integer(survey->handed, "pairs_of");
    status = add_sent(s, survey->handed, err);
    return status < 0 ? status : tc_corpus_add(s->corpus, &outcome->coverage.reach, NULL, 0, err);
}

/* A setting that has a finding would hide those of the lies beside it, so its messages are not swept. */
static int take_recovery(struct tc_search *s, const struct tc_search_run *survey, struct tc_error *err)
{
    const int status = refuse_survey(survey, err);
    for (uint32_t i = 0; i < survey->outcome.waived_count; i++)
        tc_findings_add_waived(s->hunt, 0, &survey->outcome.waived[i]);
    if (status < 0 || !tc_search_has_provoked(s, &survey->outcome))
        return status < 0 ? status : add_sent(s, survey->handed, err);
    count_findings(s, survey);
    return 0;
}

static void note_unlisted(const struct tc_search *s)
{
    char *lacks = s->result->strategies[0].lacks, text[2 * sizeof s->result->strategies[0].lacks];
    if (s->unlisted == 0)
        return;
    snprintf(text, sizeof text, "the sweep of %" PRIu64 " fields or types (the surveys cannot list them)%s%s",
             s->unlisted, *lacks ? "; " : "", lacks);
    tc_search_abridge(lacks, sizeof s->result->strategies[0].lacks, text);
}

/* Only swarm, which is always the first strategy, sweeps the fields of the messages of recoveries. The findings of
 * these surveys count as those of run 0, but not for --stop-after. */
static int survey_recoveries(struct tc_search *s, struct tc_error *err)
{
    if (s->request->strategies[0] != &tc_hunt_swarm)
        return 0;
    int status = run_surveys(s, TC_JOB_SETTINGS, err);
    for (uint32_t setting = 1; status == 0 && setting < s->survey_count; setting++)
        status = s->surveys[setting] ? take_recovery(s, s->surveys[setting], err) : 0;
    for (uint32_t i = 0; !is_resumed(s) && i < s->result->group_count; i++)
        s->result->groups[i].provoked_in = TC_HUNT_NEVER;
    note_unlisted(s);
    return status;
}

int tc_search_survey(struct tc_search *s, struct tc_error *err)
{
    const int status = survey_cluster(s, err);
    return status < 0 ? status : survey_recoveries(s, err);
}
