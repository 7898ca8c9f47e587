/* The life of a batch, as its source sees it. One that has work is answered by the ledger, left to another shard, or
 * submitted for a worker. A nested source is opened when the queue first hands it back, and ends with its result. */
#include "parts.h"

#include "plain.h"
#include "proxy/base/files/files.h"
#include "proxy/base/net/loop.h"
#include "proxy/base/random.h"
#include "reports/json.h"
#include "reports/out.h"
#include "reports/page/html_links.h"
#include "reports/screen.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define NAME_JOINT   " / "
#define PARTING_RANK (INT64_MIN / 2) /* describing a command is quick, and gives the other jobs their work */

static const char *const state_names[] = {"done", "cut", "failed"};

static struct tc_runner_campaign *get_own(const struct tc_campaign *campaign)
{
    return (struct tc_runner_campaign *)campaign;
}

/* ---- stopping ---- */

const char *tc_campaign_get_stop(const struct tc_campaign *campaign)
{
    for (const struct tc_runner_campaign *c = get_own(campaign); c; c = c->batch->parent)
        if (c->stop[0])
            return c->stop;
    return NULL;
}

static void end_batch(struct tc_runner *runner, struct tc_runner_batch *batch, enum tc_batch_state state)
{
    batch->end.state = state;
    tc_test_queue_end(&runner->queue, &batch->entry, tc_loop_clock_ns());
}

static void leave_batch(struct tc_runner *runner, struct tc_runner_batch *batch, const char *why)
{
    tc_error_set(&batch->end.error, runner->is_interrupted ? TC_EINTERRUPTED : TC_EPOINTLESS, "%s", why);
    end_batch(runner, batch, TC_BATCH_NOT_RUN);
}

void tc_campaign_cancel(struct tc_campaign *campaign, tc_take_fn *take, const char *why)
{
    struct tc_runner_campaign *c = get_own(campaign);
    for (struct tc_runner_batch *batch = LIST_FIRST(&c->batches); batch; batch = LIST_NEXT(batch, link)) {
        if (batch->given.is_closing || (take && batch->given.take != take))
            continue;
        if (batch->nested)
            tc_campaign_stop(&batch->nested->campaign, why);
        else if (batch->entry._state == TC_ENTRY_RUNNING)
            tc_workers_stop(c->runner->workers, batch);
        else if (batch->entry._state == TC_ENTRY_WAITING)
            leave_batch(c->runner, batch, why);
    }
}

void tc_campaign_stop(struct tc_campaign *campaign, const char *why)
{
    assert(*why);
    if (get_own(campaign)->stop[0])
        return;
    (void)snprintf(get_own(campaign)->stop, sizeof get_own(campaign)->stop, "%s", why);
    tc_campaign_cancel(campaign, NULL, why);
}

void tc_campaign_stop_all(struct tc_campaign *campaign, const char *why)
{
    tc_campaign_stop(&get_own(campaign)->runner->root->nested->campaign, why);
}

void tc_campaign_fail(struct tc_campaign *campaign, const struct tc_error *err)
{
    assert(err->code < 0);
    if (!get_own(campaign)->failure.code)
        get_own(campaign)->failure = *err;
    tc_campaign_stop(campaign, err->text[0] ? err->text : tc_error_text(err->code));
}

uint64_t tc_runner_check_budgets(struct tc_runner_campaign *campaign, uint64_t now_ns)
{
    uint64_t left_ns = tc_budget_left_ns(&campaign->budget, now_ns);
    if (left_ns == 0) {
        char why[64];
        (void)snprintf(why, sizeof why, "the budget of %g s was over", (double)campaign->budget.limit_ns / 1e9);
        tc_campaign_stop(&campaign->campaign, why);
        return TC_NEVER_NS;
    }
    for (struct tc_runner_batch *batch = LIST_FIRST(&campaign->batches); batch; batch = LIST_NEXT(batch, link)) {
        const uint64_t nested_ns = batch->nested ? tc_runner_check_budgets(batch->nested, now_ns) : TC_NEVER_NS;
        left_ns = nested_ns < left_ns ? nested_ns : left_ns;
    }
    return left_ns;
}

/* ---- the ledger ---- */

static void set_outcome(struct tc_runner_batch *batch, json_t *outcome, const char *dir)
{
    batch->end.outcome = outcome;
    batch->dir = strdup(*dir ? dir : batch->parent->campaign.dir);
    if (tc_json_has(outcome, "dir"))
        tc_json_set(outcome, "dir", json_string_nocheck(dir));
}

/* The clocks of the campaigns that the batch is in, the innermost first. */
static json_t *list_clocks(const struct tc_runner_batch *batch)
{
    json_t *clocks = json_array();
    for (const struct tc_budget *budget = batch->entry.budget; budget; budget = budget->parent)
        json_array_append_new(clocks, tc_json_count(tc_budget_spent_ns(budget, tc_loop_clock_ns())));
    return clocks;
}

static void advance_clocks(const struct tc_runner_batch *batch, const json_t *clocks)
{
    size_t i = 0;
    for (struct tc_budget *budget = batch->entry.budget; budget; budget = budget->parent) {
        const json_int_t spent_ns = json_integer_value(json_array_get(clocks, i++));
        if (spent_ns > 0 && (uint64_t)spent_ns > budget->earlier_ns)
            budget->earlier_ns = (uint64_t)spent_ns;
    }
}

void tc_runner_end_work(struct tc_runner *runner, struct tc_runner_batch *batch, struct tc_worker_end *ended)
{
    const bool is_cut = ended->is_stopped && !ended->is_overdue;
    batch->end.seconds = ended->seconds;
    batch->end.processor_seconds = ended->processor_seconds;
    batch->end.ended_s = tc_campaign_get_seconds(&batch->parent->campaign);
    batch->end.error = ended->error;
    batch->printed = ended->printed;
    if (is_cut && !ended->value) {
        const char *stop = tc_campaign_get_stop(&batch->parent->campaign);
        leave_batch(runner, batch, stop ? stop : "it was not needed");
        return;
    }
    const bool is_done = !ended->is_stopped || (is_cut && tc_json_true(ended->value, "is_final"));
    const enum tc_batch_state state = !ended->value ? TC_BATCH_FAILED : is_done ? TC_BATCH_DONE : TC_BATCH_CUT;
    set_outcome(batch, ended->value, tc_json_string(ended->value, "dir"));
    json_auto_t *line =
        json_pack("{s:s, s:s, s:f, s:f, s:o, s:o, s:O*}", "key", batch->key, "state", state_names[state], "seconds",
                  ended->seconds, "processor_seconds", ended->processor_seconds, "clocks_ns", list_clocks(batch), "dir",
                  json_string_nocheck(batch->dir), "outcome", ended->value);
    if (ended->error.code) {
        tc_json_set(line, "error", tc_json_text(ended->error.text));
        tc_json_set(line, "code", json_integer(ended->error.code));
    }
    tc_test_ledger_add(runner->request->ledger, line);
    end_batch(runner, batch, state);
}

/* A merge takes what there is. A resumed command makes again what was cut, has failed, or has an `error`. */
static bool answer_from_ledger(struct tc_runner *runner, struct tc_runner_batch *batch)
{
    json_t *line = json_object_get(runner->request->ledger->entries, batch->key);
    json_t *outcome = json_object_get(line, "outcome");
    const bool is_done = tc_json_is(line, "state", "done") && json_is_object(outcome);
    if (!line || (runner->workers && (!is_done || *tc_json_string(outcome, "error"))))
        return false;
    const int64_t code = tc_json_integer(line, "code");
    if (code < 0 || !json_is_object(outcome))
        tc_error_set(&batch->end.error, code < 0 && code > -TC_ERROR_COUNT ? (int)code : TC_EINTERNAL, "%s",
                     tc_json_string(line, "error"));
    batch->end.seconds = tc_json_number(line, "seconds");
    batch->end.processor_seconds = tc_json_number(line, "processor_seconds");
    set_outcome(batch, json_is_object(outcome) ? json_incref(outcome) : NULL, tc_json_string(line, "dir"));
    advance_clocks(batch, json_object_get(line, "clocks_ns"));
    batch->end.ended_s = json_number_value(json_array_get(json_object_get(line, "clocks_ns"), 0)) / 1e9;
    end_batch(runner, batch, is_done ? TC_BATCH_DONE : batch->end.outcome ? TC_BATCH_CUT : TC_BATCH_FAILED);
    return true;
}

/* ---- adding ---- */

static char *join_names(const struct tc_runner_campaign *parent, const char *name)
{
    const char *above = parent ? parent->batch->given.name : "";
    char *joined;
    return asprintf(&joined, "%s%s%s", above, *above ? NAME_JOINT : "", name) < 0 ? NULL : joined;
}

static char *make_key(const char *name, const json_t *tests)
{
    char *key;
    json_auto_t *clean = tc_json_text(name);
    const uint32_t sum = (uint32_t)tc_plain_hash(tests);
    return clean && asprintf(&key, "%s #%08" PRIx32, json_string_value(clean), sum) >= 0 ? key : NULL;
}

static void inherit(struct tc_test_batch *batch, const struct tc_test_batch *above)
{
    batch->need = above->need > batch->need ? above->need : batch->need;
    batch->rank += above->rank;
    batch->is_triage |= above->is_triage;
    batch->is_quiet |= above->is_quiet;
    batch->is_everywhere |= above->is_everywhere;
    if (!batch->withheld)
        batch->withheld = json_incref(above->withheld);
    if (above->track) {
        free((char *)batch->track);
        batch->track = strdup(above->track);
        batch->turn = above->turn;
    }
}

static bool is_own(const struct tc_runner_request *request, const struct tc_test_batch *batch)
{
    const uint64_t first = tc_random_mix_text(0, batch->track ? batch->track : batch->name) % request->shards;
    return batch->is_everywhere || (first + batch->turn) % request->shards == request->shard;
}

static json_t *describe_command(const struct tc_job *job, struct tc_error *err)
{
    return tc_job_describe(job, job->hints, err);
}

static void place_work(struct tc_runner *runner, struct tc_runner_batch *batch)
{
    const char *stop = tc_campaign_get_stop(&batch->parent->campaign), *lost = runner->request->lost;
    if (answer_from_ledger(runner, batch))
        return;
    if (!runner->workers || batch->given.is_recalled) {
        leave_batch(runner, batch, stop ? stop : lost ? lost : "no shard has made all its tests");
    } else if (!is_own(runner->request, &batch->given)) {
        end_batch(runner, batch, TC_BATCH_ELSEWHERE);
    } else if (stop && !batch->given.is_closing) {
        leave_batch(runner, batch, stop);
    } else {
        tc_test_queue_submit(&runner->queue, &batch->entry);
        if (batch->given.work != describe_command)
            tc_progress_plan(batch);
    }
}

static void open_campaign(struct tc_runner *runner, struct tc_runner_batch *batch);

/* The description's end is that of the command, unless it brings a spec. */
static void take_description(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    struct tc_runner_batch *command = end->owner;
    struct tc_runner *runner = get_own(campaign)->runner;
    command->spec = json_incref(end->outcome);
    command->end.error = end->error;
    if (command->spec)
        open_campaign(runner, command);
    else
        end_batch(runner, command, end->state);
}

static void take_opening(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    open_campaign(get_own(campaign)->runner, end->owner);
}

/* A source is opened by a batch of its parent, so that it is never called from within tc_campaign_add. Words are only a
 * hint, since they may have the paths of one shard. */
static void add_opener(struct tc_runner *runner, struct tc_runner_batch *nested, const char *name)
{
    struct tc_test_batch opener = {.name = name, .owner = nested, .take = take_opening};
    if (nested->given.is_command)
        opener = (struct tc_test_batch){.name = name,
                                        .hints = json_incref(nested->given.tests),
                                        .withheld = json_incref(nested->given.withheld),
                                        .work = describe_command,
                                        .owner = nested,
                                        .take = take_description,
                                        .rank = PARTING_RANK,
                                        .is_everywhere = true};
    else
        nested->spec = json_incref(nested->given.tests);
    if (!tc_runner_add(runner, nested->parent, &opener))
        leave_batch(runner, nested, "memory ran out");
}

struct tc_runner_batch *tc_runner_add(struct tc_runner *runner, struct tc_runner_campaign *parent,
                                      const struct tc_test_batch *given)
{
    struct tc_runner_batch *batch = calloc(1, sizeof *batch);
    char *name = join_names(parent, given->name),
         *key = name ? make_key(name, given->work ? given->tests : NULL) : NULL;
    if (!batch || !key) {
        free(batch);
        free(name);
        free(key);
        return NULL;
    }
    batch->parent = parent;
    batch->key = key;
    batch->given = *given;
    batch->given.name = name;
    batch->given.track = given->track ? join_names(parent, given->track) : NULL;
    batch->given.dir = given->dir ? strdup(given->dir) : NULL;
    if (!parent) {
        runner->root = batch;
        batch->spec = json_incref(given->tests);
        open_campaign(runner, batch);
        return batch;
    }
    inherit(&batch->given, &parent->batch->given);
    batch->entry = (struct tc_queue_entry){.budget = &parent->budget,
                                           .series = given->series,
                                           .need = given->work == describe_command ? 0 : batch->given.need,
                                           .rank = batch->given.rank,
                                           .is_triage = batch->given.is_triage};
    LIST_INSERT_HEAD(&parent->batches, batch, link);
    tc_test_queue_add(&batch->entry);
    if (given->work)
        place_work(runner, batch);
    else if (!given->source && !given->is_command)
        end_batch(runner, batch, TC_BATCH_DONE);
    else if (runner->workers && batch->given.track && !is_own(runner->request, &batch->given))
        end_batch(runner, batch, TC_BATCH_ELSEWHERE);
    else
        add_opener(runner, batch, given->name);
    return batch;
}

void tc_campaign_add(struct tc_campaign *campaign, const struct tc_test_batch *batch)
{
    struct tc_runner_campaign *c = get_own(campaign);
    assert(batch->name && batch->take && (batch->work != NULL) + (batch->source != NULL) + batch->is_command == 1);
    if (!tc_runner_add(c->runner, c, batch))
        tc_campaign_fail(campaign, &(struct tc_error){TC_EMEMORY, "no memory for a batch"});
}

void tc_runner_free_batch(struct tc_runner_batch *batch)
{
    assert(!batch->nested);
    json_decref(batch->given.tests);
    json_decref(batch->given.hints);
    json_decref(batch->given.withheld);
    json_decref(batch->end.outcome);
    json_decref(batch->spec);
    tc_buf_free(&batch->printed);
    free((char *)batch->given.name);
    free((char *)batch->given.track);
    free((char *)batch->given.dir);
    free(batch->key);
    free(batch->dir);
    free(batch);
}

/* ---- nested sources ---- */

static int make_folder(const struct tc_runner_request *request, const struct tc_runner_batch *batch,
                       char dir[static TC_PATH_MAX], struct tc_error *err)
{
    char safe[TC_NAME_MAX], parent[PATH_MAX];
    tc_out_safe_name(tc_json_string(batch->spec, "folder"), safe, sizeof safe);
    (void)snprintf(parent, sizeof parent, "%s/%s", request->host ? request->out_dir : request->dir, safe);
    const uint64_t seed = strtoull(tc_json_string(batch->spec, "seed"), NULL, 0);
    const int status = tc_out_new_directory(parent, time(NULL), seed, "", dir, TC_PATH_MAX, err);
    return status < 0 ? status : tc_html_mark_gate(dir, request->dir, err); /* before a page there needs the link */
}

/* A resumed command finds the directories of its sources in the ledger. A merge leaves those of the shards alone. */
static int open_directory(const struct tc_runner_request *request, struct tc_runner_batch *batch, struct tc_error *err)
{
    char dir[TC_PATH_MAX];
    json_auto_t *key = json_sprintf("%s: directory", batch->key);
    const char *earlier = tc_json_string(json_object_get(request->ledger->entries, json_string_value(key)), "dir");
    const bool is_shared = !batch->parent || (!batch->given.dir && !tc_json_has(batch->spec, "folder"));
    const bool is_resumed =
        !is_shared && (request->host || request->shards == 1) && *earlier && access(earlier, F_OK) == 0;
    int status = 0;
    if (is_resumed)
        status = tc_runner_reopen(earlier, err);
    else if (!is_shared && !batch->given.dir)
        status = make_folder(request, batch, dir, err);
    else if (!is_shared && !batch->given.is_dir_made)
        status = tc_files_claim(batch->given.dir, err);
    if (status < 0)
        return status;
    const char *above = batch->parent ? batch->parent->campaign.dir : request->dir;
    batch->dir = strdup(is_shared ? above : is_resumed ? earlier : batch->given.dir ? batch->given.dir : dir);
    if (!batch->dir)
        return tc_error_set(err, TC_EMEMORY, "no memory for a source");
    json_auto_t *line = json_pack("{s:O, s:o}", "key", key, "dir", json_string_nocheck(batch->dir));
    if (!is_shared && !is_resumed)
        tc_test_ledger_add(request->ledger, line);
    return 0;
}

int tc_runner_reopen(const char *dir, struct tc_error *err)
{
    static const char *const names[] = {"report.html", "junit.xml", "plots", NULL};
    return tc_files_reopen(dir, names, err);
}

static const struct tc_test_source *find_source(const struct tc_runner_request *request, const json_t *spec)
{
    const struct tc_test_source *const *source = request->sources;
    while (*source && !tc_json_is(spec, "source", (*source)->name))
        source++;
    return *source;
}

/* Lets a source without open batches go on, and ends it if it adds none. */
static void advance_campaign(struct tc_runner_campaign *c)
{
    struct tc_runner_batch *batch = c->batch;
    if (!LIST_EMPTY(&c->batches))
        return;
    batch->end.outcome = c->source->advance(&c->campaign);
    assert(!batch->end.outcome || LIST_EMPTY(&c->batches));
    if (!LIST_EMPTY(&c->batches))
        return;
    if (!batch->end.outcome)
        batch->end.error = c->failure.code ? c->failure : (struct tc_error){TC_EMEMORY, "no memory for a result"};
    batch->end.seconds = tc_campaign_get_seconds(&c->campaign);
    if (c->source->release)
        c->source->release(&c->campaign);
    batch->nested = NULL;
    end_batch(c->runner, batch, batch->end.outcome ? TC_BATCH_DONE : TC_BATCH_FAILED);
    free(c->campaign.state);
    free(c);
}

static void open_campaign(struct tc_runner *runner, struct tc_runner_batch *batch)
{
    const struct tc_runner_request *request = runner->request;
    const struct tc_test_source *source = batch->given.source ? batch->given.source : find_source(request, batch->spec);
    struct tc_runner_campaign *c = calloc(1, sizeof *c);
    void *state = source ? calloc(1, source->state_size + 1) : NULL;
    batch->end.source = source;
    if (!source)
        tc_error_set(&batch->end.error, TC_EMALFORMED, "unknown source '%s'", tc_json_string(batch->spec, "source"));
    else if (!c || !state)
        tc_error_set(&batch->end.error, TC_EMEMORY, "no memory for a source");
    if (!c || !state || open_directory(request, batch, &batch->end.error) < 0) {
        free(c);
        free(state);
        end_batch(runner, batch, TC_BATCH_FAILED);
        return;
    }
    const bool is_whole = batch->given.track || batch->given.is_everywhere; /* one shard makes all its batches */
    const int64_t budget_ns = tc_json_integer(batch->spec, "budget_ns");
    *c = (struct tc_runner_campaign){.runner = runner, .batch = batch, .source = source};
    c->campaign = (struct tc_campaign){.spec = batch->spec,
                                       .dir = batch->dir,
                                       .state = state,
                                       .jobs = request->jobs,
                                       .is_merge = !request->host,
                                       .shard = is_whole ? 0 : request->shard,
                                       .shards = is_whole ? 1 : request->shards,
                                       .is_partial = !is_whole && request->host && request->shards > 1,
                                       .follows_finding = batch->given.follows_finding};
    c->budget = (struct tc_budget){.parent = batch->entry.budget, .limit_ns = budget_ns > 0 ? (uint64_t)budget_ns : 0};
    batch->nested = c;
    advance_campaign(c);
}

bool tc_runner_deliver(struct tc_runner *runner)
{
    for (struct tc_queue_entry *entry; (entry = tc_test_queue_take(&runner->queue));) {
        struct tc_runner_batch *batch = (struct tc_runner_batch *)entry;
        struct tc_runner_campaign *parent = batch->parent;
        if (!parent)
            return true;
        batch->end.owner = batch->given.owner;
        batch->end.tests = batch->given.tests;
        batch->end.spec = batch->spec;
        batch->end.dir = batch->dir ? batch->dir : parent->campaign.dir;
        tc_screen_painted(tc_buf_get(&batch->printed));
        LIST_REMOVE(batch, link);
        tc_progress_take(batch);
        tc_runner_free_batch(batch);
        advance_campaign(parent);
    }
    return false;
}
