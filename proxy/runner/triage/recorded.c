#include "recorded.h"

#include "runs.h"
#include "tape.h"

#include "proxy/base/shell.h"
#include "proxy/run/repeat.h"
#include "reports/findings/known.h"
#include "reports/result_read.h"

#include <limits.h>
#include <stdio.h>

/* Limits for shrinking further runs with the finding: their number, and the simulated events of finding and shrinking
 * them. */
#define OTHERS_MAX    3
#define OTHERS_EVENTS UINT64_C(10000000)

/* What a worker has loaded. */
static struct {
    bool is_loaded;
    struct tc_run_request request;
    struct tc_decisions_header header;
    struct tc_trial *trial;        /* NULL: the runs have real processes */
    struct tc_decisions recording; /* in the simulation only its tape is used */
    struct tc_honest honest;
    uint64_t events; /* of the last simulated run */
} own;

static int load_request(const struct tc_job *job, struct tc_error *err)
{
    const int status = tc_job_load(job, json_object_get(job->spec, "words"), &own.request, err);
    if (status < 0)
        return status;
    own.header = *own.request.header;
    own.header.decisions_max = (uint64_t)tc_json_integer(job->spec, "decisions_max");
    snprintf(own.header.strategy, sizeof own.header.strategy, "%s", tc_json_string(job->spec, "strategy"));
    own.request.header = &own.header;
    own.request.dir = NULL;
    own.request.has_claims = own.request.world->has_processes;
    own.request.capture &= own.request.world->has_processes;
    own.request.strategy = tc_adversary_find(own.header.strategy);
    own.is_loaded = true;
    tc_tape_init(&own.recording.tape);
    return own.request.world->has_processes ? 0 : tc_tape_open_trial(&own.request, &own.trial, err);
}

/* Makes own.request that of this attack's strategy or script. */
static int prepare_request(const struct tc_job *job, const json_t *attack, struct tc_error *err)
{
    const int status = own.is_loaded ? 0 : load_request(job, err);
    own.request.seed = (uint64_t)tc_json_integer(attack, "seed");
    own.header.index = (uint64_t)tc_json_integer(attack, "index");
    return status;
}

/* Records the decisions. An attack that is `honest` loses the faults that need a traitor. */
static const struct tc_handler *wrap_attack(void *attack, const struct tc_handler *handler, struct tc_ledger *ledger)
{
    if (tc_json_true(attack, "honest"))
        handler = tc_honest_begin(&own.honest, handler, ledger);
    return tc_tape_record(&own.recording.tape, handler, ledger);
}

static json_t *run_trial(const json_t *attack, const json_t *finding, struct tc_error *err)
{
    struct tc_trial_result result;
    const struct tc_trial_request request = {.seed = own.request.seed,
                                             .index = own.header.index,
                                             .wrap = wrap_attack,
                                             .wrap_self = (void *)attack,
                                             .skips_hash = true};
    if (tc_trial_run(own.trial, &request, &result, err) < 0)
        return NULL;
    own.events = result.stats.events;
    return json_pack("{s:o}", "findings", tc_tape_list_findings(&result, tc_json_string(finding, "id")));
}

/* Fills in the request that replays the tape of the attack, which a simulation records again. 1: done; 0: that run does
 * not show the finding, or has too many decisions; or an error. */
static int request_replay(const struct tc_job *job, const json_t *attack, const json_t *finding,
                          struct tc_run_request *out, struct tc_error *err)
{
    char path[TC_SUBPATH_MAX];
    int status = prepare_request(job, attack, err);
    if (status < 0)
        return status;
    *out = own.request;
    out->strategy = NULL;
    out->replay = &own.recording.tape;
    if (own.trial) {
        json_auto_t *run = run_trial(attack, finding, err);
        return run ? json_array_size(json_object_get(run, "findings")) > 0 && !out->replay->full : err->code;
    }
    snprintf(path, sizeof path, "%s/decisions.jsonl", job->dir);
    status = tc_decisions_read(path, &own.recording, err);
    snprintf(own.recording.header.strategy, sizeof own.recording.header.strategy, TC_TAPE_RECORDED);
    out->header = &own.recording.header;
    out->lengths = &own.recording.end;
    return status < 0 ? status : 1;
}

/* ---- storing ---- */

static void write_replay_line(const struct tc_job *job, const char *file, char line[static TC_SHELL_LINE_MAX])
{
    char path[TC_SUBPATH_MAX];
    snprintf(path, sizeof path, "%s/%s", job->dir, file);
    tc_shell_line(line, TC_SHELL_LINE_MAX, "replay", path);
}

/* The line that repeats the whole run. Without --known, a script's run may end at an earlier finding. */
static void write_whole_line(const struct tc_job *job, char line[static TC_SHELL_LINE_MAX])
{
    char path[PATH_MAX];
    if (own.trial) {
        write_replay_line(job, "decisions.jsonl", line);
        return;
    }
    tc_run_repeat(&own.request, line, TC_SHELL_LINE_MAX);
    if (tc_known_path())
        tc_shell_option(line, TC_SHELL_LINE_MAX, "known", tc_repeat_resolve(tc_known_path(), path));
    tc_repeat_store_environment(&own.request, job->dir, line, TC_SHELL_LINE_MAX);
}

static json_t *store_whole(const struct tc_job *job, struct tc_error *err)
{
    static char line[TC_SHELL_LINE_MAX];
    struct tc_run_request request = own.request;
    write_whole_line(job, line);
    request.command = line;
    request.repeat = own.trial ? line : NULL;
    request.repeats[0] = json_string_value(json_object_get(job->spec, "repeat"));
    const char *name = request.world->can_repeat ? "full" : "shrunk";
    json_t *run = tc_triage_describe_run(tc_triage_store_run(request, job->dir, name, "decisions.jsonl", err));
    tc_json_set_text(run, "command", line);
    return run;
}

/* What shrinking has found out about the run stays in it. */
static json_t *store_shrunk(const struct tc_attempt *attempt, struct tc_error *err)
{
    static char line[TC_SHELL_LINE_MAX], whole[TC_SHELL_LINE_MAX];
    char dir[TC_SUBPATH_MAX];
    const struct tc_job *job = attempt->job;
    json_t *shrunk = json_object_get(attempt->result, "run");
    struct tc_run_request request;
    const int status = request_replay(job, attempt->attack, attempt->finding, &request, err);
    if (status <= 0)
        return status == 0 ? json_object() : NULL;
    if (tc_tape_request_shrunk(&request, shrunk, err) < 0)
        return NULL;
    write_replay_line(job, "shrunk.jsonl", line);
    write_whole_line(job, whole);
    request.command = request.repeat = line;
    request.repeats[0] = whole;
    request.repeats[1] = json_string_value(json_object_get(job->spec, "repeat"));
    json_t *run = tc_triage_describe_run(tc_triage_store_run(request, job->dir, "shrunk", "shrunk.jsonl", err));
    snprintf(dir, sizeof dir, "%s/shrunk", job->dir);
    json_auto_t *stored = tc_result_read(dir, &(struct tc_error){0});
    tc_json_set_text(run, "first_bad", tc_json_string(json_object_get(stored, "first_bad_decision"), "text"));
    json_object_del(run, "traitors");
    json_object_update_missing(run, shrunk);
    tc_json_set_text(run, "command", whole);
    return run;
}

static json_t *run_attack(const struct tc_attempt *attempt, struct tc_error *err)
{
    const bool is_stored = attempt->mode == TC_ATTEMPT_STORED;
    if (prepare_request(attempt->job, attempt->attack, err) < 0)
        return NULL;
    struct tc_run_request request = own.request;
    if (is_stored && tc_json_has(attempt->attack, "parts"))
        return store_shrunk(attempt, err);
    if (is_stored || (request.world->can_repeat && !tc_json_has(attempt->result, "run")))
        return store_whole(attempt->job, err);
    if (attempt->mode == TC_ATTEMPT_LIVE)
        request.world = TC_WORLD(live);
    request.header = NULL;
    json_t *run = own.trial ? run_trial(attempt->attack, attempt->finding, err)
                            : tc_triage_describe_run(tc_triage_run(request, NULL, err));
    /* An error with another seed must not cost the finding its stored run. */
    return run || err->code == TC_EINTERRUPTED || attempt->mode == TC_ATTEMPT_LIVE ? run : json_object();
}

/* ---- shrinking ---- */

static json_t *vary_attack(const json_t *spec, const json_t *attack, uint32_t number)
{
    json_t *varied = tc_attack_with(attack, "parts", NULL);
    const uint64_t seed = (uint64_t)tc_json_integer(attack, "seed") + number;
    tc_json_set(varied, "seed", json_integer((json_int_t)seed));
    return varied;
}

/* A weaker adversary comes first, and then fewer decisions. */
static bool is_better(const json_t *run, const json_t *best)
{
    const size_t rank = tc_triage_rank_adversary(run), best_rank = tc_triage_rank_adversary(best);
    return rank < best_rank || (rank == best_rank && tc_json_integer(run, "shrunk") < tc_json_integer(best, "shrunk"));
}

/* Shrinks the tape of the attack, and adopts it if it is the first or the better one. False: it has not the finding. */
static bool shrink_tape(struct tc_shrinking *s, const json_t *attack)
{
    struct tc_run_request request;
    struct tc_error err = {0};
    const json_t *finding = json_object_get(s->result, "finding");
    const bool is_first = !tc_json_has(json_object_get(s->result, "attack"), "parts");
    const int is_shown = request_replay(s->job, attack, finding, &request, &err);
    const struct tc_tape_shrinking how = {&request, own.trial, tc_json_string(finding, "id"), tc_shrinking_count_run,
                                          s};
    json_auto_t *run = is_shown > 0 ? tc_tape_shrink(&how, &err) : NULL;
    if (!run && is_first && err.code != TC_ENOT_FOUND)
        s->error = err;
    if (run && (is_first || is_better(run, json_object_get(s->result, "run")))) {
        json_auto_t *shrunk = tc_attack_with(attack, "parts", json_incref(json_object_get(run, "kept")));
        json_object_set(s->result, "minimal", json_object_get(run, "minimal"));
        tc_shrinking_adopt(s, shrunk, run);
    }
    return run != NULL;
}

/* Injected messages can depend on so many earlier ones that few decisions can be removed. The strategy's next runs may
 * need fewer. The index of the strategy performance is no such number. */
static void shrink_attack(struct tc_shrinking *s)
{
    json_auto_t *first = json_incref(json_object_get(s->result, "attack"));
    uint64_t events = 0;
    if (!tc_shrinking_can_go_on(s) || !shrink_tape(s, first) || !own.trial)
        return;
    for (uint32_t number = 1, compared = 0; compared < OTHERS_MAX && events < OTHERS_EVENTS; number++) {
        const json_t *best = json_object_get(s->result, "run");
        if (tc_json_integer(best, "shrunk") <= TC_TAPE_READABLE || !tc_shrinking_can_go_on(s))
            return;
        json_auto_t *other = vary_attack(s->job->spec, first, number);
        if (!tc_json_is(s->job->spec, "strategy", "performance"))
            tc_json_set(other, "index", json_integer(tc_json_integer(first, "index") + number));
        const uint64_t tried = (uint64_t)tc_json_integer(best, "tried");
        const bool is_shrunk = shrink_tape(s, other);
        tc_job_beat();
        compared += is_shrunk;
        events += 1 + own.events * (is_shrunk ? 3 * tried : 1); /* one that reaches its limit is the last */
    }
}

static json_t *remove_traitor(const json_t *spec, const json_t *attack, const json_t *run)
{
    json_t *honest = vary_attack(spec, json_object_get(spec, "attack"), 0);
    tc_json_set(honest, "honest", json_true());
    return honest;
}

/* The limits of shrinking are in tape.c. */
const struct tc_attack_kind tc_kind_simulated = {
    .name = "simulated",
    .counts = {.tries = 1, .shrink_runs = UINT32_MAX, .controls = 20, .seeds = 20, .stores = 1},
    .run = run_attack,
    .shrink = shrink_attack,
    .control = remove_traitor,
    .vary = vary_attack,
    .control_use = TC_CONTROL_SHRUNK,
    .is_quick = true};

const struct tc_attack_kind tc_kind_recorded = {
    .name = "recorded",
    .counts = {.tries = 3, .shrink_runs = UINT32_MAX, .seeds = 2, .stores = 1, .live = 3},
    .run = run_attack,
    .shrink = shrink_attack,
    .vary = vary_attack};
