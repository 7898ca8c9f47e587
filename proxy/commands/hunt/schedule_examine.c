/* Chooses which runs of each finding are shrunk, stored and tried live, and keeps the best attack.
 *
 * Shrinking removes faults and then their conditions (schedule_shrink.c). The result is tried with two to four other
 * seeds. It may be long, fail with few of those seeds, or need a traitor. If there is time, up to three later runs with
 * the finding are then shrunk too. That a traitor is needed is reported with the number of runs without a traitor that
 * did not have the finding.
 *
 * A live hunt cannot repeat a run, so it tries each step of shrinking twice. A finding that does not come again in
 * three runs keeps its whole schedule. With --strategy script there is no schedule. The recorded faults are then
 * shrunk in at most 60 runs, and full/ holds the whole run. */
#include "schedule_search.h"

#include "proxy/base/nodeset.h"
#include "reports/screen.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define READABLE      3                    /* faults; with more, further runs are shrunk */
#define LIVE_START_NS UINT64_C(3000000000) /* a live run takes so much longer than its virtual time */
#define NO_LIVE_TIME  "the budget left no time for it; --resume with a larger --budget does it"

static bool has_traitor(const struct tc_finding_run *run)
{
    return !tc_nodeset_empty(&run->traitors);
}

static void release_run(struct tc_finding_run *run)
{
    json_decref(run->faults);
    json_decref(run->effective);
}

static void replace_run(struct tc_finding_run *place, const struct tc_finding_run *run)
{
    json_incref(run->faults);
    json_incref(run->effective);
    release_run(place);
    *place = *run;
}

static int resume_examination(struct tc_examination *e, struct tc_hunt_group *g, struct tc_schedule_reader *reader,
                              struct tc_error *err)
{
    struct tc_finding_run *run = g->stored ? &e->best : &e->runs[0];
    if (tc_schedule_read_lines(reader, g->faults, &run->faults, err) < 0)
        return tc_error_wrap(err, "--resume: the faults of a violation of %s", g->oracle);
    e->run_count = g->stored ? 0 : 1;
    e->has_best = g->stored;
    e->live_started = g->live_of;
    const uint32_t parts = tc_schedule_count_parts(run->faults);
    run->effective = parts > 1 ? tc_schedule_without_parts(run->faults, 0, parts - 1) : json_incref(run->faults);
    run->index = g->stored ? g->shrunk_in : g->all.index;
    run->traitors = g->traitors;
    run->seeded_by = g->seeded_by;
    g->live_why[0] = 0; /* the obstacle may be gone */
    snprintf(run->finding.oracle, sizeof run->finding.oracle, "%s", g->oracle);
    snprintf(run->finding.rule, sizeof run->finding.rule, "%s", g->rule);
    snprintf(run->finding.id, sizeof run->finding.id, "%s", g->id);
    run->finding.has_rule = g->has_rule;
    run->finding.is_unprovoked = g->is_unprovoked;
    snprintf(run->finding.text, sizeof run->finding.text, "%s", g->text);
    return 0;
}

int tc_examiner_init(struct tc_examiner *examiner, struct tc_hunt *hunt, struct tc_schedule_reader *reader,
                     struct tc_error *err)
{
    struct tc_hunt_result *r = hunt->result;
    int status = 0;
    memset(examiner, 0, sizeof *examiner);
    examiner->hunt = hunt;
    examiner->honest_runs = r->group_count > 0 ? r->groups[0].honest_of : 0;
    for (uint32_t i = 0; status == 0 && i < r->group_count; i++)
        status = resume_examination(&examiner->of[i], &r->groups[i], reader, err);
    return status;
}

void tc_examiner_free(struct tc_examiner *examiner)
{
    for (struct tc_examination *e = examiner->of; e < examiner->of + TC_HUNT_GROUPS_MAX; e++) {
        for (uint32_t i = 0; i < e->run_count; i++)
            release_run(&e->runs[i]);
        release_run(&e->best);
    }
    for (uint32_t i = 0; i < examiner->met_count; i++)
        release_run(&examiner->met[i]);
}

/* ---- the files of a finding ---- */

/* The directory keeps its name when a better run replaces the stored one. */
static void name_directory(const struct tc_examiner *examiner, struct tc_hunt_group *g)
{
    char name[48];
    uint32_t number = 1;
    size_t len = 0;
    for (uint32_t i = 0; i < examiner->hunt->result->group_count; i++)
        number += examiner->hunt->result->groups[i].dir[0] != 0;
    const char *const parts[] = {g->oracle, "-", g->rule};
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++)
        for (const char *at = parts[i]; *at && len + 1 < sizeof name; at++) {
            const char c = (char)(*at >= 'A' && *at <= 'Z' ? *at - 'A' + 'a' : *at);
            if ((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'))
                name[len++] = c;
            else if (len > 0 && name[len - 1] != '-')
                name[len++] = '-';
        }
    name[len > 0 && name[len - 1] == '-' ? len - 1 : len] = 0;
    if (!g->dir[0])
        snprintf(g->dir, sizeof g->dir, "found/%u-%s", number, name);
}

static void fill_job(const struct tc_examiner *examiner, uint32_t at, const struct tc_finding_run *run,
                     struct tc_schedule_job *job)
{
    job->start = examiner->start;
    job->group = at;
    job->index = run->index;
    job->seeded_by = run->seeded_by;
    job->finding = run->finding;
    (void)tc_packed_set(&job->faults, run->faults, &job->error); /* a job with an error is not done */
    (void)tc_packed_set(&job->effective, run->effective, &job->error);
    snprintf(job->dir, sizeof job->dir, "%s/%s", examiner->hunt->request->dir, examiner->hunt->result->groups[at].dir);
}

static void take_files(const struct tc_examiner *examiner, struct tc_hunt_group *g, const struct tc_schedule_job *job)
{
    g->has_attack = examiner->hunt->request->strategies[0] && job->command[0];
    snprintf(g->attack_command, sizeof g->attack_command, "%s", job->command);
    if (job->error.code && job->hits == 0 && !examiner->hunt->result->error[0])
        snprintf(examiner->hunt->result->error, sizeof examiner->hunt->result->error, "%.100s: %.400s", g->dir,
                 job->error.text);
}

/* Writes the best attack that the group has so far, without running it. */
static void write_attack(struct tc_examiner *examiner, uint32_t at)
{
    static struct tc_schedule_job job;
    const struct tc_examination *e = &examiner->of[at];
    struct tc_hunt_group *g = &examiner->hunt->result->groups[at];
    if (g->is_known || (!e->has_best && e->run_count == 0))
        return;
    memset(&job, 0, sizeof job);
    job.kind = TC_JOB_STORE;
    name_directory(examiner, g);
    fill_job(examiner, at, e->has_best ? &e->best : &e->runs[0], &job);
    g->stored = false;
    tc_schedule_job_write_attack(examiner->hunt, &job);
    take_files(examiner, g, &job);
}

/* ---- runs with findings ---- */

static void describe_group(struct tc_hunt_group *g, const struct tc_finding_run *run)
{
    TC_AUTO(tc_buf) lines = {0};
    tc_schedule_write_lines(run->faults, "", &lines);
    assert(lines.len < sizeof g->faults);
    tc_findings_describe(g, &run->finding);
    g->traitors = run->traitors;
    snprintf(g->faults, sizeof g->faults, "%s", tc_buf_get(&lines));
    g->shrunk_in = run->index;
    g->seeded_by = run->seeded_by;
}

static void print_found(const struct tc_examiner *examiner, const struct tc_hunt_group *g)
{
    TC_AUTO(tc_buf) line = {0};
    if (examiner->hunt->request->run->quiet)
        return;
    tc_buf_format(&line, "%s     %s%s", g->is_known ? "known" : "found", g->oracle, g->rule[0] ? " (" : "");
    tc_buf_escape(&line, TC_ESCAPE_TERMINAL, g->rule);
    tc_screen_progress("");
    printf("%s%s in run %" PRIu64 ", after %.1f s\n", tc_buf_get(&line), g->rule[0] ? ")" : "", g->all.index,
           g->all.seconds);
    (void)fflush(stdout);
}

static void keep_run(struct tc_examination *e, const struct tc_finding_run *run)
{
    bool has_honest = false;
    for (uint32_t i = 0; i < e->run_count; i++)
        has_honest |= !has_traitor(&e->runs[i]);
    if (e->run_count < TC_FINDING_RUNS - 1 || (e->run_count < TC_FINDING_RUNS && !has_honest && !has_traitor(run)))
        replace_run(&e->runs[e->run_count++], run);
}

/* Counts the run in the group of its finding, which may be new. */
static void count_run(struct tc_examiner *examiner, const struct tc_finding_run *run)
{
    struct tc_hunt_result *r = examiner->hunt->result;
    const uint32_t count = r->group_count;
    struct tc_hunt_group *g = tc_findings_count(examiner->hunt, run->index, &run->finding, r->seconds);
    if (!g)
        return;
    g->honest += !has_traitor(run);
    keep_run(&examiner->of[g - r->groups], run);
    if (r->group_count == count)
        return;
    describe_group(g, run);
    write_attack(examiner, count);
    print_found(examiner, g);
}

void tc_examiner_add(struct tc_examiner *examiner, const struct tc_examiner_run *ended)
{
    struct tc_hunt_result *r = examiner->hunt->result;
    const struct tc_run_outcome *outcome = ended->outcome;
    struct tc_finding_run run = {.index = ended->index,
                                 .seeded_by = ended->life,
                                 .traitors = outcome->traitors,
                                 .faults = ended->faults,
                                 .effective = ended->effective};
    tc_findings_count_oracles(examiner->hunt, run.index, outcome->violated);
    r->groups_lost += outcome->findings_lost;
    for (uint32_t i = 0; i < outcome->finding_count; i++) {
        run.finding = outcome->findings[i];
        run.finding.is_unprovoked = tc_findings_is_unprovoked(examiner->hunt, &run.finding);
        count_run(examiner, &run);
    }
    for (uint32_t i = 0; i < outcome->waived_count; i++)
        tc_findings_add_waived(examiner->hunt, run.index, &outcome->waived[i]);
    examiner->honest_runs += !has_traitor(&run) && outcome->effective > 0;
    for (uint32_t i = 0; i < r->group_count; i++)
        r->groups[i].honest_of =
            examiner->honest_runs > r->groups[i].honest ? examiner->honest_runs : r->groups[i].honest;
}

/* ---- jobs ---- */

/* Whether shrinking this run may give a better attack than the group has. */
static bool is_promising(const struct tc_hunt_group *g, const struct tc_finding_run *run)
{
    return g->kept > READABLE || 2 * g->others < g->others_of || (g->cause != TC_HUNT_NETWORK && !has_traitor(run));
}

static bool fill_examination(struct tc_examiner *examiner, uint32_t at, enum tc_examining examining,
                             struct tc_schedule_job *job)
{
    struct tc_examination *e = &examiner->of[at];
    struct tc_hunt_group *g = &examiner->hunt->result->groups[at];
    if (e->is_busy || g->is_known)
        return false;
    while (e->has_best && e->shrunk_count < e->run_count && !is_promising(g, &e->runs[e->shrunk_count]))
        e->shrunk_count++;
    if (!e->must_store &&
        (e->shrunk_count == e->run_count || examining < (e->has_best ? TC_EXAMINE_AGAIN : TC_EXAMINE_NEW)))
        return false;
    if (e->must_store)
        name_directory(examiner, g);
    job->kind = e->must_store ? TC_JOB_STORE : TC_JOB_SHRINK;
    fill_job(examiner, at, e->must_store ? &e->best : &e->runs[e->shrunk_count++], job);
    e->is_storing = e->must_store;
    e->must_store = false;
    e->is_busy = true;
    return true;
}

bool tc_examiner_next(struct tc_examiner *examiner, enum tc_examining examining, struct tc_schedule_job *job)
{
    /* Attacks that are no schedules are shrunk only when they are stored. */
    if (!examiner->hunt->request->strategies[0] && examining > TC_EXAMINE_NEW)
        examining = TC_EXAMINE_NEW;
    for (enum tc_examining level = TC_EXAMINE_STORE; level <= examining; level++)
        for (uint32_t at = 0; at < examiner->hunt->result->group_count; at++)
            if (fill_examination(examiner, at, level, job))
                return true;
    return false;
}

uint32_t tc_examiner_count_waiting(const struct tc_examiner *examiner)
{
    uint32_t count = 0;
    for (uint32_t at = 0; at < examiner->hunt->result->group_count; at++) {
        const struct tc_examination *e = &examiner->of[at];
        if (!examiner->hunt->result->groups[at].is_known)
            count += e->must_store || (!e->has_best && (e->is_busy || e->shrunk_count < e->run_count));
    }
    return count;
}

static uint32_t count_live_due(const struct tc_examiner *examiner, uint32_t at)
{
    const struct tc_hunt_group *g = &examiner->hunt->result->groups[at];
    const uint32_t wanted = examiner->hunt->request->live_runs, started = examiner->of[at].live_started;
    return g->stored && !g->is_known && !g->live_why[0] && started < wanted ? wanted - started : 0;
}

uint64_t tc_examiner_live_ns(const struct tc_examiner *examiner, uint32_t jobs, uint64_t most_ns)
{
    uint64_t sum_ns = 0, longest_ns = 0;
    for (uint32_t at = 0; at < examiner->hunt->result->group_count; at++) {
        const uint64_t run_ns = examiner->of[at].duration_ns + 2 * LIVE_START_NS;
        if (count_live_due(examiner, at) == 0 || run_ns > most_ns)
            continue;
        sum_ns += count_live_due(examiner, at) * run_ns;
        longest_ns = run_ns > longest_ns ? run_ns : longest_ns;
    }
    const uint64_t needed_ns = sum_ns / jobs > longest_ns ? sum_ns / jobs : longest_ns;
    return needed_ns < most_ns ? needed_ns : most_ns;
}

/* The findings take turns, so that each gets a run if the time is short. */
bool tc_examiner_next_live(struct tc_examiner *examiner, uint64_t left_ns, struct tc_schedule_job *job)
{
    struct tc_examination *next = NULL;
    for (uint32_t at = 0; at < examiner->hunt->result->group_count; at++) {
        struct tc_examination *e = &examiner->of[at];
        struct tc_hunt_group *g = &examiner->hunt->result->groups[at];
        if (count_live_due(examiner, at) > 0 && e->duration_ns + LIVE_START_NS > left_ns)
            snprintf(g->live_why, sizeof g->live_why, NO_LIVE_TIME);
        if (count_live_due(examiner, at) > 0 && (!next || e->live_started < next->live_started))
            next = e;
    }
    if (!next)
        return false;
    job->kind = TC_JOB_LIVE;
    fill_job(examiner, (uint32_t)(next - examiner->of), &next->best, job);
    job->seeded_by += next->live_started++;
    return true;
}

/* Higher is better: a weaker adversary, then an attack that works with more seeds, then a shorter one. */
static uint32_t rank_attack(const struct tc_finding_run *run, uint32_t others, uint32_t others_of, uint32_t kept)
{
    const uint32_t percent = others_of > 0 ? 100 * others / others_of : 0;
    return (has_traitor(run) ? 0 : 1u << 16) + (percent << 8) + (kept < 255 ? 255 - kept : 0);
}

/* Of two runs with the same finding, the one that comes from the earlier run of the hunt is kept. */
static void take_met(struct tc_examiner *examiner, uint64_t index, const struct tc_job_met *met)
{
    struct tc_finding_run *place = examiner->met, *end = examiner->met + examiner->met_count;
    while (place < end && strcmp(place->finding.id, met->finding.id) != 0)
        place++;
    if (place == examiner->met + TC_HUNT_GROUPS_MAX || (place < end && place->index <= index))
        return;
    release_run(place);
    *place = (struct tc_finding_run){.index = index,
                                     .seeded_by = met->seeded_by,
                                     .traitors = met->traitors,
                                     .finding = met->finding,
                                     .faults = tc_packed_get(&met->faults)};
    examiner->met_count += place == end;
}

/* An entry { "heal" } is not a fault. */
static uint32_t count_faults(const json_t *faults)
{
    return tc_schedule_count(faults) + 1 - tc_schedule_count_parts(faults);
}

/* `faults` are those that are left; NULL: the finding did not come again. */
static void take_shrunk(struct tc_examiner *examiner, const struct tc_schedule_job *job, json_t *faults)
{
    struct tc_hunt_group *g = &examiner->hunt->result->groups[job->group];
    struct tc_examination *e = &examiner->of[job->group];
    assert(e->shrunk_count > 0);
    const uint32_t choices = count_faults(e->runs[e->shrunk_count - 1].faults), kept = count_faults(faults);
    struct tc_finding_run run = {.index = job->index,
                                 .seeded_by = job->seeded_by,
                                 .traitors = job->traitors,
                                 .finding = job->finding,
                                 .faults = faults};
    if (!faults) {
        g->confirmed_of += e->has_best ? 0 : job->runs;
        return;
    }
    if (e->has_best &&
        rank_attack(&run, job->others, job->others_of, kept) <= rank_attack(&e->best, g->others, g->others_of, g->kept))
        return;
    replace_run(&e->best, &run);
    e->has_best = e->must_store = true;
    describe_group(g, &run);
    if (examiner->hunt->request->strategies[0]) /* otherwise there is no schedule, and take_recording sets the cause */
        g->cause = !job->is_cause_known ? TC_HUNT_UNKNOWN : has_traitor(&run) ? TC_HUNT_TRAITOR : TC_HUNT_NETWORK;
    g->choices = choices;
    g->kept = kept;
    g->tried = job->runs;
    g->minimal = job->is_minimal;
    g->others = job->others;
    g->others_of = job->others_of;
    g->confirmed = g->confirmed_of = 1;
    g->live = g->live_of = e->live_started = 0;
}

/* The scenario's own attack has decisions in place of faults. Unless they were shrunk, its cause is not known. */
static void take_recording(const struct tc_examiner *examiner, struct tc_hunt_group *g,
                           const struct tc_schedule_job *job)
{
    if (examiner->hunt->request->strategies[0] || job->error.code)
        return;
    g->cause = job->shrunk.cause;
    g->traitors = job->shrunk.signed_for;
    g->choices = job->choices;
    g->kept = job->shrunk.result.kept;
    g->tried = job->shrunk.result.tried;
    g->minimal = job->shrunk.result.minimal;
}

void tc_examiner_take(struct tc_examiner *examiner, const struct tc_schedule_job *job, bool is_cut)
{
    struct tc_hunt_group *g = &examiner->hunt->result->groups[job->group];
    struct tc_examination *e = &examiner->of[job->group];
    e->is_busy = e->is_storing = false;
    for (uint32_t i = 0; i < job->met_count; i++)
        take_met(examiner, job->index, &job->met[i]);
    /* No time is left to store a better attack in place of a stored one. */
    const bool is_usable =
        job->kind == TC_JOB_SHRINK ? job->is_repeated && !g->stored : job->hits > 0 && !job->error.code;
    if (is_cut && !is_usable) {
        e->must_store |= job->kind == TC_JOB_STORE;
    } else if (job->kind == TC_JOB_SHRINK) {
        json_auto_t *faults = job->is_repeated ? tc_packed_get(&job->faults) : NULL;
        take_shrunk(examiner, job, faults);
    } else if (job->kind == TC_JOB_STORE) {
        g->stored = job->outcome.is_finished;
        e->duration_ns = job->outcome.duration_ns;
        g->confirmed += job->hits;
        g->confirmed_of += job->stored;
        take_recording(examiner, g, job);
        take_files(examiner, g, job);
    } else if (job->error.code && job->hits == 0) {
        snprintf(g->live_why, sizeof g->live_why, "%.*s", (int)strcspn(job->error.text, "\n"), job->error.text);
    } else {
        g->live += job->hits;
        g->live_of++;
    }
}

/* ---- the end ---- */

void tc_examiner_finish(struct tc_examiner *examiner)
{
    struct tc_hunt_result *r = examiner->hunt->result;
    for (const struct tc_finding_run *run = examiner->met; run < examiner->met + examiner->met_count; run++)
        if (!tc_hunt_find_group(r, run->finding.id, run->finding.oracle, run->finding.rule))
            count_run(examiner, run);
    for (uint32_t at = 0; at < r->group_count; at++) {
        const struct tc_examination *e = &examiner->of[at];
        struct tc_hunt_group *g = &r->groups[at];
        if (examiner->hunt->is_cut && g->stored && g->live_of == 0 && !g->live_why[0] &&
            examiner->hunt->request->live_runs > 0)
            snprintf(g->live_why, sizeof g->live_why, NO_LIVE_TIME);
        if (!g->stored || e->must_store || e->is_storing)
            write_attack(examiner, at);
    }
    tc_hunt_sort(r);
}
