/* Surveys and lives, in a worker: what lua/hunt is offered, and what becomes of the tables that it hands over. */
#include "runs.h"
#include "schedule.h"
#include "sums.h"

#include "oracles/judge/live.h"
#include "proxy/base/net/loop.h"
#include "proxy/runner/queue.h"
#include "reports/findings/known.h"
#include "reports/json_items.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define SLOW_MIN         1.5                 /* times slower: less is not listed */
#define PARENTS_MAX      32768               /* bytes of schedules to vary, beyond which an offer ends */
#define STEADY_DECISIONS 6                   /* a survey shows the pace of the cluster with so many decisions … */
#define STEADY_NS        UINT64_C(500000000) /* … over this time */
#define MILLISECOND_NS   UINT64_C(1000000)
#define PACE_MAX_MS      3600000
/* A bit for each of 32 runs that has a setup. Swarm has planned no faults for these. */
#define SETUP_RUNS (1U << 14 | 1U << 22 | 1U << 30)

/* A call of tc_run that has ended, and the run of it that is being read. */
struct life {
    const struct tc_job *job;
    const struct tc_run_outcome *whole;
    struct tc_error error; /* why it could not begin or end */
    uint64_t first;        /* the run with which its cluster started */
    uint64_t took_ns;      /* real time */
    json_t *parts;         /* the faults of each of its runs so far */

    uint64_t run;
    struct tc_outcome_mark from, to;
    bool is_last;   /* only the last run has findings, types and rules */
    json_t *handed; /* its table, as lua/hunt/schedule.lua makes it; NULL: it has none */
};

/* Takes over the reference. */
static void perform_life(struct life *life, json_t *draw)
{
    const struct tc_job *job = life->job;
    const uint64_t began_ns = tc_loop_clock_ns();
    /* Findings are examined in the last share of a budget, and live runs wait until all lives have ended. */
    const uint64_t share_ns = (uint64_t)tc_json_integer(job->spec, "budget_ns") / TC_QUEUE_TRIAGE_SHARE;
    const uint64_t left_ns = job->left_ns > share_ns ? job->left_ns - share_ns : job->left_ns;
    const struct tc_schedule_order order = {.job = job,
                                            .hunt_dir = job->dir,
                                            .start = json_object_get(job->hints, "start"),
                                            .draw = draw,
                                            .run = life->first,
                                            .seed = tc_draws_get_seed(job->spec, life->first),
                                            .attacks_real_ns = json_is_array(job->tests) ? left_ns : 0};
    life->whole = tc_schedule_perform(&order, &life->error);
    life->took_ns = tc_loop_clock_ns() - began_ns;
    life->parts = json_array();
    json_decref(draw);
}

/* Errors of tc_schedule_check. */
static int read_handed(struct life *life, struct tc_error *err)
{
    static const char *const lists[] = {"faults", "effective", "adapted"};
    const size_t begin = life->from.schedule_len, end = life->to.schedule_len;
    if (end <= begin || (life->is_last && !life->whole->is_finished))
        return 0;
    if (end > sizeof life->whole->schedule)
        return tc_error_set(err, TC_ELIMIT, "expected at most %zu bytes of data from a schedule, found %zu",
                            sizeof life->whole->schedule, end);
    json_auto_t *handed = json_loadb(life->whole->schedule + begin, end - begin, 0, NULL);
    int status = handed ? 0 : tc_error_set(err, TC_EMALFORMED, "cannot read the data of a schedule");
    for (size_t i = 0; status == 0 && i < sizeof lists / sizeof *lists; i++)
        status = tc_schedule_check(json_object_get(handed, lists[i]), err);
    life->handed = status == 0 ? json_incref(handed) : NULL;
    return status;
}

/* Goes on to the attack with this number, from 0. A schedule that cannot be kept whole ends the search. */
static void read_turn(struct life *life, uint32_t turn, json_t *outcome)
{
    const struct tc_run_outcome *whole = life->whole;
    struct tc_error refusal = {0};
    const struct tc_outcome_mark end = {.effective = whole->effective,
                                        .decided = whole->decided,
                                        .real_ns = life->took_ns,
                                        .schedule_len = whole->schedule_len,
                                        .state_count = whole->coverage.reach.state_count};
    life->is_last = turn == whole->mark_count;
    life->from = life->to;
    if (!life->is_last || whole->is_finished)
        life->to = life->is_last ? end : whole->marks[turn];
    json_decref(life->handed);
    life->handed = NULL;
    if (read_handed(life, &refusal) < 0)
        tc_json_set(outcome, "error", tc_draws_name_run(life->job->spec, life->run, refusal.text));
    json_t *faults = json_object_get(life->handed, "faults");
    json_array_append_new(life->parts, faults ? json_incref(faults) : json_array());
}

/* ---- to the tally ---- */

static uint32_t count_findings(const struct life *life)
{
    return life->is_last && life->whole->is_finished ? life->whole->finding_count : 0;
}

static bool has_provoked(const struct life *life)
{
    for (uint32_t i = 0; i < count_findings(life); i++) {
        json_auto_t *finding = tc_sums_pack_finding(&life->whole->findings[i], life->job->hints);
        if (!tc_json_true(finding, "without_attack"))
            return true;
    }
    return false;
}

/* The attack is the whole life up to this run. If that is too long, it is the run alone. The scenario's own attack has
 * no parts, even if it is a schedule, because its recording is shrunk. */
static json_t *describe_origin(const struct life *life)
{
    json_auto_t *parts = json_copy(life->parts);
    json_t *adapted = json_object_get(life->handed, "adapted");
    if (life->whole->awaited_next && life->handed)
        json_array_append_new(parts, json_array());
    json_auto_t *history = tc_schedule_join(parts);
    if (tc_schedule_check(history, NULL) < 0) {
        json_array_clear(history);
        json_array_extend(history, json_object_get(life->handed, "faults"));
    }
    json_t *faults = tc_draws_has_schedules(life->job->spec) ? history : NULL;
    return json_pack("{s:I, s:o, s:O*, s:{s:O*, s:I, s:I}}", "run", (json_int_t)life->run, "traitors",
                     tc_json_nodes(&life->whole->traitors), "effective",
                     adapted ? adapted : json_object_get(life->handed, "effective"), "attack", "parts", faults, "run",
                     (json_int_t)life->first, "seed", (json_int_t)tc_draws_get_seed(life->job->spec, life->first));
}

static void add_findings(const struct life *life, const json_t *facts, json_t *tally)
{
    const struct tc_run_outcome *whole = life->whole;
    const json_t *about = json_object_get(life->job->spec, "about");
    const struct tc_protocol *protocol = tc_protocol_find(tc_json_string(about, "protocol"));
    json_auto_t *origin = describe_origin(life);
    for (size_t i = 0; i < 64 && tc_oracle_at(protocol, i); i++)
        if (whole->violated >> i & 1)
            tc_sums_add_occurrence(tally, "oracles", tc_oracle_at(protocol, i)->name, life->run, NULL);
    for (uint32_t i = 0; i < whole->finding_count; i++) {
        json_auto_t *finding = tc_sums_pack_finding(&whole->findings[i], facts);
        tc_sums_add_finding(tally, tc_draws_get_strategy(life->job->spec, life->run), origin, finding);
    }
    tc_sums_add_new(tally, json_pack("{s:i}", "lost", (int)whole->findings_lost));
}

static void add_waived(const struct life *life, json_t *tally)
{
    const struct tc_outcome_finding *waived = life->whole->waived;
    for (uint32_t i = 0; i < life->whole->waived_count; i++)
        tc_sums_add_occurrence(tally, "waived", waived[i].id, life->run, tc_sums_pack_finding(&waived[i], NULL));
}

static void add_items(const struct tc_reach_list *items, const char *list, json_t *tally)
{
    for (uint32_t i = 0; i < items->count; i++)
        tc_sums_add_new(tally, json_pack("{s:{s:o}}", list, items->items[i].name, tc_json_count(items->items[i].runs)));
}

/* `faults` may be NULL. */
static void add_reached(const struct life *life, json_t *faults, json_t *outcome)
{
    json_t *states = json_array();
    assert(life->to.state_count <= TC_REACH_STATES_MAX);
    for (uint32_t i = life->from.state_count; i < life->to.state_count; i++)
        json_array_append_new(states, json_integer((json_int_t)life->whole->coverage.reach.states[i]));
    json_array_append_new(json_object_get(outcome, "reached"),
                          json_pack("{s:o, s:O*, s:O*}", "states", states, "pairs",
                                    json_object_get(life->handed, "pairs"), "faults", faults));
}

/* Such as "; its faults: { "drop" }, { "kill" }". */
static void say_faults(const struct life *life, struct tc_buf *text)
{
    const json_t *faults = json_object_get(life->handed, "effective");
    for (uint32_t i = 0; i < tc_schedule_count(faults); i++) {
        tc_buf_add(text, i == 0 ? "; its faults: " : ", ");
        tc_schedule_write_value(json_array_get(faults, i), text);
    }
}

/* A doubt is known only at the end, and may be as old as the life. */
static void add_doubt(const struct life *life, json_t *tally)
{
    const struct tc_run_outcome *whole = life->whole;
    const bool is_doubted = life->error.code ? life->is_last : whole->doubt[0] != 0;
    const char *doubt = life->error.code ? life->error.text : whole->doubt;
    TC_AUTO(tc_buf) text = {0};
    if (life->is_last && whole->is_finished && whole->is_unconfirmed)
        tc_sums_add_occurrence(tally, "doubts", "unconfirmed", life->run, tc_json_text(whole->doubt));
    if (!is_doubted || count_findings(life) > 0)
        return;
    tc_buf_bytes(&text, doubt, strcspn(doubt, "\n"));
    say_faults(life, &text);
    tc_sums_add_occurrence(tally, "doubts", "failure", life->run,
                           tc_draws_name_run(life->job->spec, life->run, tc_buf_get(&text)));
}

static void add_slowdown(const struct life *life, json_t *outcome)
{
    const json_t *faults = json_object_get(life->handed, "effective");
    struct tc_buf action = {0};
    if (!tc_draws_has_strategy(life->job->spec, life->run, TC_DRAWS_MEASURED) || tc_schedule_count(faults) != 1 ||
        life->whole->slowdown < SLOW_MIN)
        return;
    tc_schedule_write_value(json_array_get(faults, 0), &action);
    json_array_append_new(
        json_object_get(outcome, "slowest"),
        json_pack("{s:i, s:o, s:f}", "round", 1, "action", tc_json_take_text(&action), "times", life->whole->slowdown));
}

static void add_run(const struct life *life, json_t *outcome)
{
    const struct tc_run_outcome *whole = life->whole;
    const struct tc_outcome_mark *from = &life->from, *to = &life->to;
    const bool has_verdict = life->is_last && whole->is_finished;
    const struct tc_sums_run sum = {.is_violated = count_findings(life) > 0,
                                    .is_expected = has_verdict && whole->status == TC_EXPECTED,
                                    .has_missed = has_verdict && whole->has_missed,
                                    .effective = to->effective - from->effective,
                                    .decided = to->decided - from->decided,
                                    .busy_ns = to->real_ns > from->real_ns ? to->real_ns - from->real_ns : 0};
    /* Most variations of a schedule that caused an error or a finding would only cause the same again. */
    const bool is_barren = (life->is_last && life->error.code) || has_provoked(life);
    tc_sums_add_run(outcome, tc_draws_get_strategy(life->job->spec, life->run), &sum);
    tc_sums_add_new(outcome, json_pack("{s:i}", "lives", life->run == life->first));
    add_doubt(life, outcome);
    add_reached(life, is_barren ? NULL : json_object_get(life->handed, "effective"), outcome);
    if (!has_verdict)
        return;
    add_findings(life, life->job->hints, outcome);
    add_waived(life, outcome);
    add_items(&whole->coverage.reach.types, "types", outcome);
    add_items(&whole->coverage.reach.rules, "rules", outcome);
    add_slowdown(life, outcome);
}

/* ---- a life ---- */

/* The faults that give the run other voting powers or another load; NULL: none. The survey has listed them, and each 32
 * runs take the next. */
static json_t *pick_setup(const struct tc_job *job, uint64_t run)
{
    const json_t *setups = json_object_get(job->hints, "setups");
    const uint64_t earlier = run / tc_draws_count_strategies(job->spec);
    const bool is_swarm = tc_draws_has_strategy(job->spec, run, tc_draws_swarm.name);
    if (!is_swarm || json_array_size(setups) == 0 || !(SETUP_RUNS >> earlier % TC_DRAWS_LIFE_OFFER & 1))
        return NULL;
    return json_array_get(setups, earlier / TC_DRAWS_LIFE_OFFER % json_array_size(setups));
}

/* `runs` of the argument of lua/hunt/life.lua. */
static json_t *offer_runs(const struct tc_job *job, const json_t *rest)
{
    const size_t most = tc_draws_has_lives(job->spec) ? TC_DRAWS_LIFE_OFFER : 1;
    json_t *offer = json_array();
    size_t parents_size = 0;
    for (size_t i = 0; i < most && tc_draws_get_due(job->spec, rest, i) != UINT64_MAX; i++) {
        const uint64_t run = tc_draws_get_due(job->spec, rest, i);
        char number[24];
        (void)snprintf(number, sizeof number, "%" PRIu64, run);
        json_t *parent = json_object_get(json_object_get(job->hints, "parents"), number);
        parents_size += parent ? json_dumpb(parent, NULL, 0, JSON_COMPACT) : 0;
        if (i > 0 && parents_size > PARENTS_MAX)
            break;
        const bool is_alone = !tc_schedule_shares_life(job->spec, json_object_get(job->hints, "start"), run);
        json_array_append_new(offer, json_pack("{s:s, s:I, s:I, s:b, s:b, s:O*, s:O*, s:O*}", "strategy",
                                               tc_draws_get_strategy(job->spec, run), "seed",
                                               (json_int_t)tc_draws_get_seed(job->spec, run), "run",
                                               (json_int_t)(run / tc_draws_count_strategies(job->spec)), "is_alone",
                                               is_alone, "has_processes", tc_draws_get_world(job->spec)->has_processes,
                                               "parent", parent, "setup", pick_setup(job, run), "has_clients",
                                               json_object_get(job->hints, "has_clients")));
    }
    return offer;
}

static void add_stopped(const struct life *life, json_t *outcome)
{
    struct tc_buf faults = {0};
    say_faults(life, &faults);
    tc_json_set(outcome, "stopped",
                json_pack("{s:I, s:o}", "run", (json_int_t)life->run, "faults", tc_json_take_text(&faults)));
}

void tc_lives_make_life(const struct tc_job *job, json_t *outcome)
{
    json_t *rest = json_object_get(outcome, "rest");
    json_auto_t *offer = offer_runs(job, rest);
    struct life life = {.job = job, .first = tc_draws_get_due(job->spec, rest, 0)};
    bool is_made[TC_DRAWS_LIFE_OFFER] = {0};
    json_t *draw = json_pack("{s:I, s:O}", "seed", (json_int_t)tc_draws_get_seed(job->spec, 0), "runs", offer);
    tc_json_share(draw, job->hints, "had sent");
    perform_life(&life, draw);
    /* The table of a run names the next one by its place in the offer, from 1. */
    size_t place = 0;
    for (uint32_t turn = 0; turn <= life.whole->mark_count && place < json_array_size(offer) && !is_made[place];
         turn++) {
        life.run = tc_draws_get_due(job->spec, rest, place);
        read_turn(&life, turn, outcome);
        if (life.is_last && life.error.code == TC_EINTERRUPTED && count_findings(&life) == 0) {
            add_stopped(&life, outcome);
            break;
        }
        add_run(&life, outcome);
        is_made[place] = true;
        place = (size_t)tc_json_integer(life.handed, "next") - 1;
    }
    for (place = json_array_size(offer); place-- > 0;)
        if (is_made[place])
            json_array_remove(rest, place);
    json_decref(life.handed);
    json_decref(life.parts);
}

/* ---- surveys ---- */

/* The oracles' bounds are tight once they have seen eight decisions, and a load counts as steady after half a second.
 * If those decisions take long, the wider bound costs less. */
static int choose_before_ds(uint64_t interval_ns)
{
    const uint64_t least_ds = 6, most_ds = 25, needed_ds = 9 * interval_ns / 100000000 + 1;
    return (int)(interval_ns == 0 ? 10 : needed_ds < least_ds || needed_ds > most_ds ? least_ds : needed_ds);
}

/* 0 if the survey has not shown it, or the world does not take a stated pace. */
static int choose_pace_ms(const json_t *spec, const struct tc_run_outcome *whole)
{
    const uint64_t pace_ms = whole->pace_ns / MILLISECOND_NS + 1;
    const bool is_steady = whole->decided >= STEADY_DECISIONS && whole->interval_ns * (whole->decided - 1) >= STEADY_NS;
    return tc_draws_has_lives(spec) && is_steady && pace_ms <= PACE_MAX_MS ? (int)pace_ms : 0;
}

/* After a finding that keeps an attack from beginning, further runs are pointless, unless it is a crash: that may be
 * rare. A known one does not end the hunt either. */
static void read_first_survey(const struct life *life, json_t *outcome)
{
    const struct tc_run_outcome *whole = life->whole;
    json_t *unprovoked = json_object();
    for (uint32_t i = 0; i < whole->finding_count; i++)
        tc_json_set(unprovoked, whole->findings[i].id, json_true());
    tc_json_set(outcome, "unprovoked", unprovoked);
    tc_json_set(outcome, "start",
                json_pack("{s:i, s:i, s:o, s:b}", "before_ds", choose_before_ds(whole->interval_ns), "pace_ms",
                          choose_pace_ms(life->job->spec, whole), "survey_ms",
                          tc_json_count(whole->duration_ns / MILLISECOND_NS), "may_be_first",
                          !whole->is_slow_to_start));
    tc_json_share(outcome, life->handed, "limits pairs_of setups has_clients");
    add_findings(life, outcome, outcome);
    add_reached(life, NULL, outcome);
    const bool has_failed = life->error.code && life->error.code != TC_EINTERRUPTED;
    if (has_failed && strcmp(whole->findings[0].oracle, "crashes") != 0 && !tc_known_has(whole->findings[0].id))
        tc_json_set(outcome, "error", tc_json_text(life->error.text));
}

json_t *tc_lives_survey(const struct tc_job *job, struct tc_error *err)
{
    json_t *outcome = json_pack("{s:[]}", "reached"), *setting = json_object_get(job->tests, "setting");
    const bool is_first = json_integer_value(setting) == 0;
    struct life life = {.job = job};
    tc_job_catch_stop();
    perform_life(&life, is_first
                            ? json_pack("{s:O*}", "fixed_powers", json_object_get(job->spec, "fixed_powers"))
                            : json_pack("{s:O, s:O}", "setting", setting, "sent", json_object_get(job->hints, "sent")));
    read_turn(&life, 0, outcome);
    if (life.error.code && count_findings(&life) == 0 && is_first) {
        *err = life.error;
        return NULL;
    }
    if (!tc_draws_has_schedules(job->spec) || !life.whole->is_finished) /* it shows only that the cluster runs */
        return outcome;
    add_waived(&life, outcome);
    if (is_first)
        read_first_survey(&life, outcome);
    /* A setting that has a finding would hide those of the lies beside it, so its messages are not swept. */
    if (!is_first && has_provoked(&life))
        add_findings(&life, job->hints, outcome);
    else
        tc_json_share(outcome, life.handed, "sent unlisted");
    return outcome;
}
