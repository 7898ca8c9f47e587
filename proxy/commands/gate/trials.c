/* Makes the trials of a gate's findings, each as a process `turncoat run FILE`.
 *
 * Trials take place in rounds. A round is planned before it begins, and read in that order after it has ended, so the
 * number of jobs does not change what is tried or found. */
#include "findings.h"
#include "running.h"

#include "lua/host/config/overrides.h"
#include "proxy/base/fault_kinds.h"
#include "proxy/base/net/loop.h"
#include "reports/findings/logged.h"
#include "reports/out.h"
#include "reports/page/report.h"
#include "reports/result_read.h"
#include "reports/screen.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SEED_STEP    1000 /* between the trials of gates with neighbouring seeds */
#define NEW_TRIED    32   /* new findings that get trials; a gate with more has other problems */
#define NAMED_ROUNDS 5    /* between two lines of progress in a log */

struct trial {
    struct tc_tracked *tracked;
    enum tc_build build;
    uint64_t seed;
    struct trial *maker; /* the first trial of the round with the same run, which may be this one */
    bool is_kept;        /* of a maker: its directory explains some finding */
    int exit_code;       /* -1: it has not ended */
    double seconds;
    char dir[TC_PATH_MAX];
    char last_line[TC_ERROR_TEXT_MAX];
};

struct round {
    const struct tc_gate_request *request;
    struct tc_gate_result *result;
    uint64_t deadline_ns;
    struct trial *trials;
    uint32_t count;
};

/* ---- planning ---- */

/* One attack often shows several findings, such as a wrong vote and the fork that follows. */
static bool is_same_run(const struct trial *a, const struct trial *b)
{
    const struct tc_finding_file *one = &a->tracked->file, *other = &b->tracked->file;
    bool is_same = a->build == b->build && a->seed == b->seed && tc_world_is_same(one->world, other->world) &&
                   strcmp(one->cluster, other->cluster) == 0 && one->command.count == other->command.count;
    for (size_t i = 0; is_same && i < one->command.count; i++)
        is_same = strcmp(tc_shell_word(&one->command, i), tc_shell_word(&other->command, i)) == 0;
    return is_same;
}

/* A committed finding begins with the seed that showed it. A new one is measured without that seed, which would make
 * it look more frequent. */
static void plan_trial(struct round *round, struct tc_tracked *tracked, enum tc_build build, uint32_t ahead)
{
    struct trial *trial = &round->trials[round->count++];
    const uint32_t number = tracked->tallies[build].runs + ahead + (!tracked->is_committed && build == TC_BUILD_OWN);
    const uint64_t shift = number == 0 ? 0 : number + SEED_STEP * round->request->first_seed;
    *trial = (struct trial){.tracked = tracked, .build = build, .seed = tracked->file.seed + shift, .exit_code = -1};
    trial->maker = round->trials;
    while (!is_same_run(trial->maker, trial))
        trial->maker++;
    snprintf(trial->dir, sizeof trial->dir, "%.380s/trials/%.100s-%s%u", round->result->dir, tracked->name,
             build == TC_BUILD_BASE ? "base-" : "", number);
}

/* Whether the finding would need a further trial if the next one passes. Two can then run side by side. */
static bool needs_second(const struct tc_gate_request *request, const struct tc_tracked *tracked)
{
    struct tc_tracked later = *tracked;
    later.tallies[TC_BUILD_OWN].runs++;
    later.tallies[TC_BUILD_OWN].passed++;
    const bool is_first = tracked->is_committed && tracked->tallies[TC_BUILD_OWN].runs == 0;
    return !is_first && tc_tracked_needs_trial(request, &later, TC_BUILD_OWN);
}

/* A whole hunt as an attack is costly, so it waits whether the suite's own hunt shows its finding. A running cluster
 * may be spoiled by a new finding, so that further runs would say nothing about it. */
static void plan_round(struct round *round, bool is_before_suite)
{
    const struct tc_gate_request *request = round->request;
    uint32_t new_count = 0;
    for (uint32_t i = 0; i < request->findings->count; i++) {
        struct tc_tracked *tracked = request->findings->items[i];
        if (!tracked->is_committed && (++new_count > NEW_TRIED || request->intercepts))
            continue;
        if (is_before_suite && tc_tracked_has_command(tracked, "hunt"))
            continue;
        const bool needs_own = tc_tracked_needs_trial(request, tracked, TC_BUILD_OWN);
        if (needs_own)
            plan_trial(round, tracked, TC_BUILD_OWN, 0);
        if (tc_tracked_needs_trial(request, tracked, TC_BUILD_BASE))
            plan_trial(round, tracked, TC_BUILD_BASE, 0);
        else if (needs_own && needs_second(request, tracked))
            plan_trial(round, tracked, TC_BUILD_OWN, 1);
    }
}

/* ---- running ---- */

static void add_option(char line[static TC_SHELL_LINE_MAX], const char *name, const char *value)
{
    if (value)
        tc_shell_option(line, TC_SHELL_LINE_MAX, name, value);
}

void tc_gate_add_trial_options(const struct tc_gate_request *request, const struct tc_tracked *tracked,
                               char line[static TC_SHELL_LINE_MAX])
{
    const struct tc_world *world = request->findings->world;
    add_option(line, "cluster", tracked->file.cluster[0] ? request->findings->cluster : NULL);
    add_option(line, "world", world ? world->name : NULL);
    if (request->intercepts)
        tc_shell_add(line, TC_SHELL_LINE_MAX, "--intercept");
    add_option(line, "bug", request->bug);
    add_option(line, "lua-dir", request->lua_dir);
}

/* The file of a finding has no value that may be secret, but the suite has. NULL: it has none for this word. */
static const char *find_withheld(const struct tc_gate_request *request, const char *word)
{
    char shown[TC_OVERRIDE_TEXT_MAX];
    for (const struct tc_suite_case *c = request->cases; c && c < request->cases + request->case_count; c++)
        for (uint32_t i = 0; i < c->entry->setting_count; i++)
            if (tc_overrides_show(c->entry->settings[i], shown) == shown && strcmp(shown, word) == 0)
                return c->entry->settings[i];
    return NULL;
}

static int start_trial(const struct round *round, struct tc_jobs *pool, struct trial **job, struct tc_error *err)
{
    const struct tc_gate_request *request = round->request;
    const struct trial *trial = *job;
    char line[TC_SHELL_LINE_MAX], text[TC_SUBPATH_MAX];
    tc_shell_line(line, sizeof line, "run", trial->tracked->file.path);
    tc_gate_add_trial_options(request, trial->tracked, line);
    for (size_t i = 0; i < trial->tracked->file.command.count; i++)
        add_option(line, "set", find_withheld(request, tc_shell_word(&trial->tracked->file.command, i)));
    for (size_t i = 0; i < request->set_count; i++)
        add_option(line, "set", request->sets[i]);
    add_option(line, "date", trial->tracked->file.world->has_machines ? request->date : NULL);
    add_option(line, "program", trial->build == TC_BUILD_BASE ? request->against : NULL);
    snprintf(text, sizeof text, "0x%" PRIx64, trial->seed);
    add_option(line, "seed", text);
    add_option(line, "known", request->known);
    add_option(line, "run-dir", trial->dir);
    tc_shell_add(line, sizeof line, "--quiet");
    if (tc_tracked_has_command(trial->tracked, "run"))
        tc_shell_add(line, sizeof line, "--no-report");

    struct tc_shell_words words;
    const char *argv[TC_SHELL_WORDS_MAX + 1] = {0};
    if (!tc_shell_split(line, &words))
        return tc_error_set(err, TC_EIO, "the command for %s is too long", trial->tracked->file.path);
    for (size_t i = 0; i < words.count; i++)
        argv[i] = tc_shell_word(&words, i);
    const int status = tc_files_claim(trial->dir, err);
    return status < 0 ? status : tc_jobs_spawn(pool, job, request->program, argv, err);
}

static void await_trial(const struct round *round, struct tc_jobs *pool)
{
    struct tc_jobs_end end;
    const uint64_t now_ns = tc_loop_clock_ns();
    const bool is_over = now_ns >= round->deadline_ns;
    if (is_over)
        tc_jobs_stop(pool);
    if (!tc_jobs_wait(pool, is_over || round->deadline_ns == TC_NEVER_NS ? TC_NEVER_NS : round->deadline_ns - now_ns,
                      &end))
        return;
    struct trial *trial = *(struct trial **)end.job;
    trial->exit_code = (is_over || tc_jobs_is_interrupted(pool)) && end.exit_code > 1 ? 130 : end.exit_code;
    trial->seconds = (double)end.took_ns / 1e9;
    snprintf(trial->last_line, sizeof trial->last_line, "%s", tc_gate_last_line(&end));
    if (round->request->intercepts && tc_gate_note_change(round->result, trial->tracked->name, trial->dir))
        tc_jobs_stop(pool);
}

static int run_round(const struct round *round, struct tc_error *err)
{
    struct tc_jobs *pool;
    uint32_t next = 0, jobs = round->request->jobs;
    int status = tc_jobs_open(&(struct tc_jobs_options){.job_size = sizeof(struct trial *)}, &pool, err);
    for (uint32_t i = 0; i < round->count; i++)
        if (round->trials[i].tracked->is_exclusive)
            jobs = 1;
    while (status == 0) {
        while (next < round->count && round->trials[next].maker != &round->trials[next])
            next++;
        struct trial **job = next < round->count ? tc_jobs_take(pool, jobs) : NULL;
        if (job) {
            *job = &round->trials[next++];
            status = start_trial(round, pool, job, err);
        } else if (tc_jobs_busy(pool) > 0) {
            await_trial(round, pool);
        } else {
            break;
        }
    }
    round->result->interrupted |= tc_jobs_close(pool);
    return status;
}

/* ---- reading ---- */

static bool has_rule_off(const json_t *oracle, const char *cause)
{
    for (const char *off = tc_json_string(oracle, "rules_off"); *off; off += strspn(off, ", ")) {
        const size_t len = strcspn(off, ", ");
        if (strncmp(cause, off, len) == 0 && strchr(" ,:/", cause[len]))
            return true;
        off += len;
    }
    return false;
}

/* `cause` is like "lock forbids a prepare of view 1". The step's own text begins with that pattern. */
static bool has_passed_step(const json_t *json, const char *cause)
{
    const json_t *steps = json_object_get(json_object_get(json, "steps"), "steps");
    const char *forbids = strstr(cause, " forbids "), *verb = forbids ? forbids : strstr(cause, " expected ");
    const char *pattern = verb ? strchr(verb + 1, ' ') + 1 : "", *end = strstr(pattern, " to be ");
    for (size_t i = 0; i < json_array_size(steps); i++) {
        const json_t *step = json_array_get(steps, i);
        if (tc_json_is(step, "verb", forbids ? "never" : "must") && tc_json_is(step, "outcome", "shown") &&
            strncmp(tc_json_string(step, "text"), pattern, end ? (size_t)(end - pattern) : strlen(pattern)) == 0)
            return true;
    }
    return false;
}

static bool has_passed_check(const json_t *json, const char *cause)
{
    const json_t *claims = json_object_get(json, "claims");
    if (strncmp(cause, "steps/", strlen("steps/")) == 0)
        return has_passed_step(json, cause);
    for (size_t i = 0; i < json_array_size(claims); i++)
        if (tc_json_is(json_array_get(claims, i), "name", cause))
            return tc_json_is(json_array_get(claims, i), "outcome", "shown");
    return false;
}

/* A pass says nothing about a finding if the protocol file no longer lets its oracle judge, or if the script has lost
 * its check. */
static bool has_judged(const json_t *json, const char *id)
{
    const json_t *oracles = json_object_get(json, "oracles");
    const size_t len = strcspn(id, "/");
    if (strncmp(id, "checks/", strlen("checks/")) == 0)
        return has_passed_check(json, id + len + 1);
    for (size_t i = 0; i < json_array_size(oracles); i++) {
        const json_t *oracle = json_array_get(oracles, i);
        const char *name = tc_json_string(oracle, "name"), *status = tc_json_string(oracle, "status");
        if (strlen(name) == len && strncmp(name, id, len) == 0)
            return strcmp(status, "not judged") != 0 && strcmp(status, "inconclusive") != 0 &&
                   !has_rule_off(oracle, id + len + 1);
    }
    return false;
}

/* Why a trial without findings is no pass; NULL if it is one. A missed threshold does not matter here. */
static const char *find_doubt(const struct trial *trial, const json_t *json)
{
    if (!json || trial->exit_code > 3)
        return trial->last_line;
    if (trial->exit_code == 1 || trial->exit_code == 3)
        return *tc_json_string(json, "sentence") ? tc_json_string(json, "sentence") : trial->last_line;
    if (tc_tracked_has_command(trial->tracked, "run") && !has_judged(json, trial->tracked->file.cause))
        return "the oracle, rule or step that found it was not judged";
    return NULL;
}

/* A run goes on past a broken rule, so its other findings need not have hidden this one. */
static bool has_run_whole(const struct trial *trial, const json_t *json, const struct tc_found_list *list)
{
    const json_t *claims = json_object_get(json, "claims");
    return claims && !tc_found_get_ending(list) && !tc_gate_find_open_claim(json) &&
           has_judged(json, trial->tracked->file.cause);
}

/* Returns whether the trial is the first that explains the finding's state. */
static bool count_trial(const struct trial *trial, const json_t *json, const struct tc_found_list *list)
{
    struct tc_tracked *tracked = trial->tracked;
    struct tc_tally *tally = &tracked->tallies[trial->build];
    const char *doubt = find_doubt(trial, json);
    const struct tc_found *found = tc_found_get(list, tracked->file.cause);
    /* With fewer faults than its file names, the same cause is another finding. */
    const bool is_shown =
        found && (!tracked->is_committed || tc_mixes_cover(tc_tracked_get_needs(tracked), found->mixes));
    if (!is_shown && trial->exit_code == 130)
        return false;
    tracked->seconds += trial->seconds;
    tally->runs++;
    if (is_shown)
        return ++tally->shown == 1 && (tracked->is_committed || trial->build == TC_BUILD_BASE);
    const bool has_others = list->count > 0 && list->items[0].state != TC_FOUND_WAIVED;
    if (found || (has_others && !has_run_whole(trial, json, list))) {
        tally->masked++;
    } else if (has_others || !doubt) {
        tally->passed++;
    } else if (!tracked->doubt[0]) {
        snprintf(tracked->doubt, sizeof tracked->doubt, "%s", doubt);
        return json != NULL;
    }
    return false;
}

/* Adds the findings that the gate has not listed yet, and returns whether there were any. */
static bool keep_unlisted(const struct round *round, const struct trial *trial, struct tc_found_list *list)
{
    bool is_kept = false;
    struct tc_tracked *tracked = trial->tracked;
    tc_gate_classify_trial(round->request, round->result, tracked, trial->seed, list);
    for (uint32_t i = 0; i < list->count; i++) {
        struct tc_found *found = &list->items[i];
        if (tc_found_fails(found) && !tracked->failing[0])
            snprintf(tracked->failing, sizeof tracked->failing, "%s", tc_buf_get(&found->id));
        if (found->state == TC_FOUND_WAIVED || tc_found_has(&round->result->findings, found))
            continue;
        tc_found_add(&round->result->findings, found);
        is_kept = true;
    }
    return is_kept;
}

static void read_trial(const struct round *round, const struct trial *trial)
{
    struct tc_error ignored = {0}; /* the last line says why there is no result */
    TC_AUTO(tc_found_list) list = {0};
    json_auto_t *json = tc_result_read(trial->dir, &ignored);
    if (json)
        tc_gate_read_findings(json, trial->dir, &list);
    tc_found_sort(&list);
    if (json && trial->exit_code == 0 && list.count == 0)
        tc_logged_add_healthy(round->request->findings->healthy, json);
    if (trial->tracked->is_committed)
        tc_tracked_migrate(trial->tracked, &list);
    bool is_kept = count_trial(trial, json, &list);
    if (trial->build == TC_BUILD_OWN)
        is_kept |= keep_unlisted(round, trial, &list);
    if (trial->build == TC_BUILD_OWN && is_kept)
        memcpy(trial->tracked->dir, trial->dir, sizeof trial->dir);
    trial->maker->is_kept |= is_kept;
}

/* Returns the number of trials that came to their end. */
static int read_round(const struct round *round)
{
    int ended = 0;
    for (uint32_t i = 0; i < round->count; i++) {
        struct trial made = *round->trials[i].maker;
        made.tracked = round->trials[i].tracked;
        if (made.exit_code < 0)
            continue;
        read_trial(round, &made);
        ended += made.exit_code != 130;
    }
    for (const struct trial *trial = round->trials; trial < round->trials + round->count; trial++) {
        struct tc_error ignored = {0}; /* no verdict depends on a page or a removal */
        if (trial->exit_code < 0)
            continue;
        if (!trial->is_kept && !round->request->keeps_files)
            (void)tc_files_remove(trial->dir, NULL);
        else if (tc_tracked_has_command(trial->tracked, "run"))
            (void)tc_report_render(trial->dir, &ignored);
    }
    return ended;
}

/* ---- rounds ---- */

static void show_round(const struct round *round, uint32_t number)
{
    char line[2 * TC_SUITE_CASE_MAX];
    const struct tc_tracked *first = round->trials[0].tracked;
    snprintf(line, sizeof line, "trying the finding %s%s%s", first->name,
             round->trials[round->count - 1].tracked != first ? " and others" : "",
             number > 0 ? " with further seeds" : "");
    if (round->request->terminal) {
        tc_screen_progress(line);
    } else if (number > 0 && number % NAMED_ROUNDS == 0) {
        printf("          %s\n", line);
        fflush(stdout);
    }
}

/* Returns the number of its trials, or an error. */
static int make_round(struct round round, uint32_t number, struct tc_error *err)
{
    tc_gate_propose(round.request, round.result);
    const bool is_spoiled = round.request->intercepts && round.result->missing[0];
    if (round.result->interrupted || is_spoiled || tc_loop_clock_ns() >= round.deadline_ns)
        return 0;
    round.trials = calloc((size_t)TC_BUILDS * round.request->findings->count + 1, sizeof *round.trials);
    if (!round.trials)
        return tc_error_set(err, TC_EMEMORY, "out of memory");
    plan_round(&round, number == 0);
    if (round.count > 0 && !round.request->quiet)
        show_round(&round, number);
    const int status = round.count > 0 ? run_round(&round, err) : 0;
    const int ended = read_round(&round);
    free(round.trials);
    return status < 0 ? status : ended;
}

int tc_gate_try_first(const struct tc_gate_request *request, struct tc_gate_result *result, uint64_t deadline_ns,
                      struct tc_error *err)
{
    const int made =
        make_round((struct round){.request = request, .result = result, .deadline_ns = deadline_ns}, 0, err);
    return made < 0 ? made : 0;
}

int tc_gate_try_further(const struct tc_gate_request *request, struct tc_gate_result *result, uint64_t deadline_ns,
                        struct tc_error *err)
{
    int made = 1;
    for (uint32_t number = 1; made > 0; number++)
        made =
            make_round((struct round){.request = request, .result = result, .deadline_ns = deadline_ns}, number, err);
    return made;
}
