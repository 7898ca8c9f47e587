/* A schedule as an attack: the file that is written for each of its runs, and its part in a triage.
 *
 * A run ends when the cluster has recovered from its last fault. Every eighth run begins before the first decision, or
 * every 32nd where runs share lives, unless the strategy is performance or the cluster starts so slowly that this would
 * look like a halt. Such a run can find a halt only if work is known to be pending, from described requests or from
 * decides = "always". */
#include "code_coverage.h"
#include "runs.h"
#include "schedule.h"

#include "proxy/base/shell.h"
#include "proxy/run/repeat.h"
#include "proxy/runner/triage/runs.h"
#include "reports/findings/known.h"
#include "reports/json.h"
#include "reports/out.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define HUNTED           "hunted" /* the attack's name in a hunt; some draws of the engine depend on it */
#define SURVEY_DECISIONS 6
#define FIRST_SLOT_EVERY 8 /* runs of a strategy */
#define FIRST_SLOT_RUN   6 /* neither one of swarm's first runs, nor one of its sweep */
#define BRIEF_BEFORE_S   0.1
#define COMMENT_WIDTH    117
#define TRIES            3 /* runs that may show a finding, where one run does not settle that */

/* ---- the file ---- */

/* A slowdown is measured against the phase before the attack. */
static bool measures_slowdown(const json_t *spec, uint64_t run)
{
    return tc_draws_has_strategy(spec, run, TC_DRAWS_MEASURED);
}

/* Before its first decision a program runs other code, and a twin needs no durable state. */
static bool attacks_first_slot(const json_t *spec, const json_t *start, uint64_t run)
{
    const uint64_t period = tc_draws_has_lives(spec) ? TC_DRAWS_LIFE_OFFER : FIRST_SLOT_EVERY;
    return tc_json_true(start, "may_be_first") && tc_draws_get_world(spec)->has_processes &&
           !measures_slowdown(spec, run) && run / tc_draws_count_strategies(spec) % period == FIRST_SLOT_RUN;
}

bool tc_schedule_shares_life(const json_t *spec, const json_t *start, uint64_t run)
{
    return tc_draws_has_lives(spec) && !measures_slowdown(spec, run) && !attacks_first_slot(spec, start, run);
}

/* The members of its file before the faults. Without `phases` the run is like the first survey. */
static json_t *plan_head(const struct tc_schedule_order *order, const char *summary)
{
    const json_t *spec = order->job->spec;
    const bool has_faults = tc_schedule_count(order->faults) > 0, is_measured = measures_slowdown(spec, order->run);
    const bool is_first = attacks_first_slot(spec, order->start, order->run) && (has_faults || !order->is_unprovoked);
    const bool has_phases = is_first || (order->start && (has_faults || order->draw));
    const double pace = is_first || !has_phases || is_measured ? 0 : tc_json_number(order->start, "pace_ms") / 1000;
    const double before = is_first ? 0 : pace > 0 ? BRIEF_BEFORE_S : tc_json_number(order->start, "before_ds") / 10;
    const json_int_t decisions = has_phases ? tc_json_integer(spec, "decisions_max") : SURVEY_DECISIONS;
    const bool is_brief = tc_draws_has_lives(spec) && !(has_phases && is_measured);
    return json_pack("{s:o, s:o*, s:o*, s:o*, s:o*, s:O*}", "summary", tc_json_text(summary), "phases",
                     has_phases ? json_pack("{s:f}", "before", before) : NULL, "pace",
                     pace > 0 ? json_real(pace) : NULL, "brief", is_brief ? json_true() : NULL, "decisions",
                     decisions > 0 ? json_integer(decisions) : NULL, "draw", order->draw);
}

/* Breaks the lines at spaces. */
static void add_comment(struct tc_buf *out, const char *text)
{
    while (*text) {
        size_t len = strnlen(text, COMMENT_WIDTH);
        while (text[len] && len > 0 && text[len] != ' ')
            len--;
        len = len ? len : strcspn(text, " ");
        tc_buf_add(out, "-- ");
        tc_buf_escape_bytes(out, TC_ESCAPE_TERMINAL, text, len);
        tc_buf_add(out, "\n");
        text += len + strspn(text + len, " ");
    }
}

/* ---- a run ---- */

/* Writes attack.lua of `dir`, and fills in the request for it, or for the scenario's own attack. Loading takes nothing
 * else from a schedule than its name and phases, so it is repeated only if those or the words have changed. */
static int write_request(const struct tc_schedule_order *order, const char *name, const json_t *head,
                         const char *comment, const char *dir, struct tc_run_request *request, struct tc_error *err)
{
    static struct tc_run_request loaded;
    static json_t *loaded_from;
    struct tc_schedule_setup setup;
    char path[PATH_MAX];
    TC_AUTO(tc_buf) text = {0};
    json_auto_t *words = json_deep_copy(json_object_get(order->job->spec, "words"));
    const json_t *first_run = json_array_get(json_object_get(order->draw, "runs"), 0);
    add_comment(&text, comment);
    tc_schedule_write(name, head, order->faults, &text);
    int status = tc_out_replace(dir, "attack.lua", &text, err);
    if (status < 0)
        return status;
    (void)snprintf(path, sizeof path, "%s/attack.lua", dir);
    if (json_string_length(json_array_get(words, 1)) == 0)
        json_array_set_new(words, 1, json_string_nocheck(path));
    else if (tc_draws_has_schedules(order->job->spec))
        tc_argv_add(words, "--attack", path);
    tc_schedule_get_setup(first_run ? json_object_get(first_run, "setup") : order->faults, &setup);
    for (size_t i = 0; i < TC_SETUP_SETS; i++)
        if (setup.sets[i][0])
            tc_argv_add(words, "--set", setup.sets[i]);
    json_auto_t *from = json_pack("[OsO?]", words, name, json_object_get(head, "phases"));
    if (!json_equal(from, loaded_from)) {
        json_decref(loaded_from);
        loaded_from = NULL;
        status = tc_job_load(order->job, words, &loaded, err);
        if (status < 0)
            return status;
        loaded_from = json_incref(from);
    }
    tc_code_coverage_join(order->hunt_dir);
    *request = loaded;
    request->seed = order->seed;
    request->attacks_real_ns = order->attacks_real_ns;
    return 0;
}

static const struct tc_run_outcome *perform_lean(const struct tc_schedule_order *order, const struct tc_world *world,
                                                 struct tc_error *err)
{
    static const struct tc_run_outcome unbegun;
    json_auto_t *head = plan_head(order, "A run of a hunt.");
    struct tc_run_request request;
    struct tc_run_result result = {0};
    char dir[TC_SUBPATH_MAX];
    (void)snprintf(dir, sizeof dir, "%s/" TC_DRAWS_SCRATCH "/%07d", order->hunt_dir, (int)getpid());
    if (tc_files_mark(dir, err) < 0 || write_request(order, HUNTED, head, "", dir, &request, err) < 0)
        return &unbegun;
    request.world = world;
    request.header = NULL;
    const struct tc_run_outcome *outcome = tc_triage_run(request, &result, err);
    const int code = result.exit_code;
    if (outcome)
        *err = (struct tc_error){0};
    if (outcome && code > 3)
        tc_error_set(err, TC_EINTERNAL, "%s", outcome->doubt);
    if (code == tc_error_exit(TC_EUSAGE) || code == tc_error_exit(TC_EUNREACHABLE))
        err->code = code == tc_error_exit(TC_EUSAGE) ? TC_EUSAGE : TC_EUNREACHABLE;
    tc_files_discard(dir);
    tc_job_beat();
    return tc_triage_get_last() ? tc_triage_get_last() : &unbegun;
}

const struct tc_run_outcome *tc_schedule_perform(const struct tc_schedule_order *order, struct tc_error *err)
{
    return perform_lean(order, tc_draws_get_world(order->job->spec), err);
}

/* ---- the files of a finding ---- */

/* The types that a protocol file signs, if the faults have a traitor; else NULL. The attack names them, because
 * replicas would ignore its lies if the file lost a `sign`, and the run would pass. */
static json_t *list_signed_types(const json_t *faults, const struct tc_protocol *protocol)
{
    json_auto_t *honest = tc_schedule_without_traitors(faults);
    if (!honest || !protocol || !protocol->has_partial_signatures)
        return NULL;
    json_t *names = json_array();
    for (size_t i = 0; i < protocol->row_count; i++) {
        struct tc_buf name = {0};
        if (!protocol->rows[i].is_signed)
            continue;
        tc_buf_lua(&name, protocol->rows[i].name);
        json_array_append_new(names, tc_json_take_text(&name));
    }
    return names;
}

/* A schedule without faults can never pass, and a finding before its start is an error. A run without an attack gives
 * both verdicts, so its command is one that is as long as the first survey. */
static void write_command(const struct tc_schedule_order *order, const struct tc_run_request *request,
                          char command[static TC_SHELL_LINE_MAX])
{
    char length[32], path[PATH_MAX];
    (void)snprintf(length, sizeof length, "%" PRId64 "ms", tc_json_integer(order->start, "survey_ms"));
    tc_run_repeat(request, command, TC_SHELL_LINE_MAX);
    if (tc_schedule_count(order->faults) == 0) {
        tc_shell_option(command, TC_SHELL_LINE_MAX, "attack", "none");
        if (tc_json_integer(order->start, "survey_ms") > 0)
            tc_shell_option(command, TC_SHELL_LINE_MAX, "during", length);
    }
    if (tc_known_path()) /* without it, the run may end at an earlier finding */
        tc_shell_option(command, TC_SHELL_LINE_MAX, "known", tc_repeat_resolve(tc_known_path(), path));
    tc_repeat_store_environment(request, order->job->dir, command, TC_SHELL_LINE_MAX);
}

/* Writes attack.lua, and fills in its request and command. If it `is_named`, it has the name of its directory without
 * the number. Its protocol is known only after loading, so it is written twice. */
static int write_attack(const struct tc_schedule_order *order, const json_t *finding, bool is_named,
                        struct tc_run_request *request, struct tc_error *err)
{
    static char command[TC_SHELL_LINE_MAX];
    const char *dir = order->job->dir, *rule = tc_json_string(finding, "rule"), *text = tc_json_string(finding, "text");
    const char *dash = strchr(strrchr(dir, '/'), '-');
    const char *name = is_named && dash ? dash + 1 : HUNTED;
    TC_AUTO(tc_buf) summary = {0};
    tc_buf_format(&summary, "A hunt found that these faults violate %s%s%s%s.", tc_json_string(finding, "oracle"),
                  *rule ? " (" : "", rule, *rule ? ")" : "");
    json_auto_t *head = plan_head(order, tc_buf_get(&summary));
    int status = write_request(order, name, head, text, dir, request, err);
    if (status < 0)
        return status;
    json_auto_t *signed_types = list_signed_types(order->faults, tc_protocol_find(request->scenario->cluster.protocol));
    if (json_array_size(signed_types) > 0 && json_object_set(head, "signed", signed_types) == 0)
        status = write_request(order, name, head, text, dir, request, err);
    write_command(order, request, command);
    request->command = command;
    return status;
}

static json_t *describe_run(const struct tc_attempt *attempt, const struct tc_run_outcome *outcome)
{
    json_auto_t *parts = tc_schedule_split(json_object_get(attempt->attack, "parts"));
    json_t *run = tc_triage_describe_run(outcome);
    tc_json_set(run, "cost", tc_json_count(json_array_size(parts)));
    return run;
}

static bool shows_finding(const struct tc_attempt *attempt, const json_t *run)
{
    return tc_json_find(json_object_get(run, "findings"), "id", tc_json_string(attempt->finding, "id")) != NULL;
}

static json_t *store_run(const struct tc_attempt *attempt, const struct tc_schedule_order *order, bool is_named,
                         struct tc_error *err)
{
    struct tc_run_request request;
    if (write_attack(order, attempt->finding, is_named, &request, err) < 0)
        return NULL;
    request.repeats[0] = tc_json_string(order->job->spec, "repeat");
    json_t *run = describe_run(attempt, tc_triage_store_run(request, order->job->dir, "shrunk", "shrunk.jsonl", err));
    tc_json_set_text(run, "command", request.command);
    return run;
}

/* ---- the kind ---- */

static json_t *make_attempt(const struct tc_attempt *attempt, const struct tc_schedule_order *order,
                            struct tc_error *err)
{
    struct tc_run_request request;
    if (attempt->mode == TC_ATTEMPT_WRITTEN) /* no run has shown that the finding also comes under its own name */
        return write_attack(order, attempt->finding, false, &request, err) < 0
                   ? NULL
                   : json_pack("{s:o}", "command", tc_json_text(request.command));
    if (attempt->mode != TC_ATTEMPT_STORED) {
        const struct tc_world *own = tc_draws_get_world(order->job->spec);
        const struct tc_world *world = attempt->mode == TC_ATTEMPT_LIVE ? TC_WORLD(live) : own;
        return describe_run(attempt, perform_lean(order, world, err));
    }
    json_t *run = store_run(attempt, order, true, err);
    if (!run || shows_finding(attempt, run) || !tc_draws_get_world(order->job->spec)->can_repeat)
        return run;
    json_decref(run); /* the finding's name has changed the run */
    return store_run(attempt, order, false, err);
}

static json_t *run_attack(const struct tc_attempt *attempt, struct tc_error *err)
{
    const json_t *spec = attempt->job->spec;
    const struct tc_schedule_order order = {.job = attempt->job,
                                            .hunt_dir = tc_json_string(spec, "hunt_dir"),
                                            .start = json_object_get(spec, "start"),
                                            .faults = json_object_get(attempt->attack, "parts"),
                                            .run = (uint64_t)tc_json_integer(attempt->attack, "run"),
                                            .seed = (uint64_t)tc_json_integer(attempt->attack, "seed"),
                                            .is_unprovoked =
                                                tc_json_true(json_object_get(spec, "finding"), "without_attack")};
    struct tc_error failure = {0};
    json_t *run = make_attempt(attempt, &order, &failure);
    const bool may_fail = attempt->mode == TC_ATTEMPT_LEAN && failure.code != TC_EINTERRUPTED;
    if (!failure.code || may_fail || shows_finding(attempt, run))
        return run;
    json_decref(run);
    *err = failure;
    return NULL;
}

/* The attack with the seed and the start of this run. */
static json_t *make_attack(const json_t *spec, const json_t *faults, uint64_t run)
{
    return json_pack("{s:o, s:I, s:I}", "parts", json_is_array(faults) ? json_deep_copy(faults) : json_array(), "run",
                     (json_int_t)run, "seed", (json_int_t)tc_draws_get_seed(spec, run));
}

/* These runs have the same strategy and start. */
static json_t *vary_attack(const json_t *spec, const json_t *attack, uint32_t number)
{
    const uint64_t step = (uint64_t)number * TC_DRAWS_LIFE_OFFER * tc_draws_count_strategies(spec);
    return make_attack(spec, json_object_get(attack, "parts"), (uint64_t)tc_json_integer(attack, "run") + step);
}

/* A finding from a later run of a life is first looked for on a fresh cluster, with that run's faults alone. If it
 * needs the history or the timing of its life, the whole life is shrunk, which repeats. */
static json_t *list_candidates(const json_t *spec)
{
    const json_t *whole = json_object_get(spec, "attack"), *origin = json_object_get(spec, "origin");
    json_auto_t *parts = tc_schedule_split(json_object_get(whole, "parts"));
    const size_t count = json_array_size(parts);
    const uint64_t run = (uint64_t)tc_json_integer(count > 1 ? origin : whole, "run");
    json_auto_t *effective = make_attack(spec, json_object_get(origin, "effective"), run);
    json_auto_t *last = make_attack(spec, json_array_get(parts, count - 1), run);
    json_t *candidates = json_array();
    if (tc_json_true(json_object_get(spec, "finding"), "without_attack") && tc_json_has(origin, "effective"))
        json_array_append_new(candidates, tc_attack_with(whole, "parts", json_array()));
    if (tc_json_has(origin, "effective") && !json_equal(effective, last))
        json_array_append(candidates, effective);
    if (count > 1)
        json_array_append(candidates, last);
    for (uint32_t i = 1; count > 1 && i < TRIES && tc_json_has(origin, "effective"); i++)
        json_array_append_new(candidates, vary_attack(spec, effective, i));
    json_array_append_new(candidates, tc_attack_with(whole, "tries", json_integer(count > 1 ? 1 : TRIES)));
    return candidates;
}

static json_t *join_parts(const json_t *attack, json_t *parts)
{
    return json_array_size(parts) > 0 ? tc_attack_with(attack, "parts", tc_schedule_join(parts)) : NULL;
}

static const json_t *get_faults(const struct tc_shrinking *s)
{
    return json_object_get(json_object_get(s->result, "attack"), "parts");
}

/* Takes over the reference. A schedule of NULL, or one without faults, is not tried. */
static void try_faults(struct tc_shrinking *s, json_t *faults)
{
    if (tc_schedule_count(faults) > 0)
        (void)tc_shrinking_try(s, tc_attack_with(json_object_get(s->result, "attack"), "parts", json_incref(faults)));
    json_decref(faults);
}

static void shrink_attack(struct tc_shrinking *s)
{
    /* A fault without these keys is easier to read, and depends less on the timing of one run. */
    static const char *const keys[] = {"wait", "share", "count", "slots", "truth", "extra", "at"};
    json_auto_t *parts = tc_schedule_split(get_faults(s));
    tc_shrinking_remove(s, parts, join_parts);
    try_faults(s, tc_schedule_without_traitors(get_faults(s)));
    tc_shrinking_remove(s, NULL, NULL);
    for (uint32_t at = 0; tc_draws_get_world(s->job->spec)->can_repeat && at < tc_schedule_count(get_faults(s)); at++)
        for (size_t k = 0; k < sizeof keys / sizeof *keys; k++)
            try_faults(s, tc_schedule_without_key(get_faults(s), at, keys[k]));
}

static json_t *blame_links(const json_t *spec, const json_t *attack, const json_t *run)
{
    const bool has_traitor = json_array_size(json_object_get(run, "traitors")) > 0;
    json_t *blamed = has_traitor ? tc_schedule_blame_links(json_object_get(attack, "parts")) : NULL;
    return blamed ? tc_attack_with(attack, "parts", blamed) : NULL;
}

const struct tc_attack_kind tc_kind_schedule = {
    .name = "schedule",
    .counts = {.tries = 1, .shrink_runs = 120, .controls = 1, .seeds = 4, .seeds_enough = 2, .stores = 1},
    .run = run_attack,
    .list_candidates = list_candidates,
    .shrink = shrink_attack,
    .control = blame_links,
    .vary = vary_attack,
    .control_use = TC_CONTROL_ADOPTED,
    .writes = true,
};
