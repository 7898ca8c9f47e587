/* Adds the commands of a suite, takes their results, and makes the result of the gate. */
#include "suite.h"

#include "proxy/base/formats.h"
#include "proxy/base/shell.h"
#include "reports/findings/known.h"
#include "reports/out.h"

#include <inttypes.h>
#include <stdio.h>

#define SEED_STEP 1000 /* from a run to its retry: more than a case has seeds */

/* ---- nested commands ---- */

json_t *tc_gate_list_words(const struct tc_gate *gate, const json_t *c, const json_t *unit)
{
    json_t *words = json_deep_copy(json_object_get(c, "words"));
    tc_argv_add_seed(words, tc_json_seed(unit));
    if (tc_json_true(unit, "other"))
        tc_argv_add(words, "--program", tc_json_string(gate->spec, "against"));
    return words;
}

/* A command that has read its files may withhold a value that the suite shows. */
static void add_settings(const json_t *words, json_t *withheld)
{
    const char *before = "";
    TC_JSON_EACH (item, words) {
        const char *word = json_is_string(item) ? json_string_value(item) : "";
        TC_AUTO(tc_buf) key = {0};
        tc_buf_format(&key, "%.*s=" TC_SHELL_WITHHELD, (int)strcspn(word, "="), word);
        if (strcmp(before, "--set") == 0 && strcmp(word, tc_buf_get(&key)) != 0)
            json_object_set_nocheck(withheld, tc_buf_get(&key), item);
        before = word;
    }
}

void tc_gate_add_command(struct tc_gate *gate, struct tc_test_batch batch, const json_t *secrets,
                         const json_t *settings)
{
    batch.is_command = true;
    batch.need = tc_json_true(gate->spec, "intercepts") ? TC_BATCH_NEEDS_MACHINE : TC_BATCH_NEEDS_CORE;
    batch.withheld = secrets ? json_deep_copy(secrets) : json_object();
    add_settings(settings, batch.withheld);
    add_settings(batch.tests, batch.withheld);
    tc_campaign_add(gate->campaign, &batch);
}

/* A search keeps its own page. One that was stopped has not made all its tests, whatever it says. */
static json_t *reduce_search(const struct tc_gate *gate, const struct tc_batch_end *end)
{
    struct tc_error err = {0};
    const char *stop = tc_campaign_get_stop(gate->campaign);
    const bool is_saved = tc_result_save(end->outcome, end->dir, NULL, &err) == 0;
    json_t *outcome = end->source->reduce(end->outcome, end->dir);
    if (!is_saved)
        tc_outcome_remark(outcome, TC_REMARK_NOTE, NULL, "its report is incomplete: %s", err.text);
    if (stop) {
        tc_outcome_set_status(outcome, tc_error_exit(TC_EINTERRUPTED), stop);
        json_object_del(outcome, "excused");
        json_object_del(outcome, "omissions");
    }
    tc_json_set_text(outcome, "directory", end->dir);
    tc_json_set(outcome, "seconds", json_real(end->seconds));
    tc_json_share(outcome, end->owner, "seed");
    return outcome;
}

/* A running cluster keeps a fork or a dead replica, for which later runs would blame their own attacks. */
static void protect_cluster(struct tc_gate *gate, const json_t *outcome, const char *name, bool has_news)
{
    if (tc_json_has(outcome, "punishment"))
        tc_outcome_note(gate->result, "In %s, the validators changed, and that cannot be undone: %s", name,
                        tc_json_string(outcome, "punishment"));
    if (tc_json_has(outcome, "unrestored"))
        tc_outcome_note(gate->result, "After %s, the cluster was not restored: %s", name,
                        tc_json_string(outcome, "unrestored"));
    if (tc_outcome_find_damage(outcome))
        tc_campaign_stop_all(gate->campaign, tc_outcome_find_damage(outcome));
    else if (has_news)
        tc_campaign_stop_all(gate->campaign, "a finding may have spoiled the running cluster");
}

void tc_gate_take_command(struct tc_gate *gate, const struct tc_batch_end *end, const char *name, const char *subject)
{
    json_t *unit = end->owner;
    if (end->outcome && !end->source->reduce)
        json_object_update(unit, end->outcome);
    else if (end->outcome)
        tc_json_set(unit, "outcomes", json_pack("[o]", reduce_search(gate, end)));
    else if (end->state != TC_BATCH_ELSEWHERE)
        tc_json_set(unit, "outcomes", json_pack("[o]", tc_outcome_take(end, tc_json_seed(unit))));
    TC_JSON_EACH (outcome, json_object_get(unit, "outcomes")) {
        const bool has_news =
            !tc_json_true(unit, "other") && tc_gate_show_news(gate, outcome, subject, tc_json_has(unit, "of"));
        gate->has_news |= has_news;
        if (tc_json_is(outcome, "status", "not run"))
            tc_json_set_text(outcome, "text", tc_campaign_get_stop(gate->campaign));
        if (tc_json_true(gate->spec, "intercepts"))
            protect_cluster(gate, outcome, name, has_news);
    }
}

/* ---- cases ---- */

/* Whether nothing is wrong with it, except that the situation of its attack did not arise. */
static bool has_missed(const json_t *outcome)
{
    TC_AUTO(tc_found_list) list = {0};
    tc_found_read(json_object_get(outcome, "findings"), &list);
    for (uint32_t i = 0; i < list.count; i++)
        if (list.items[i].state != TC_FOUND_WAIVED && !tc_known_has(tc_buf_get(&list.items[i].id)))
            return false;
    return tc_json_true(outcome, "can_retry") && !tc_found_get_ending(&list);
}

static void add_unit(struct tc_gate *gate, size_t at, json_t *unit);

/* The simulation would repeat a run to the byte, so a retry gets another seed. */
static void take_unit(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    struct tc_gate *gate = campaign->state;
    json_t *unit = end->owner;
    const size_t at = (size_t)tc_json_integer(unit, "at");
    const json_t *c = json_array_get(gate->cases, at);
    tc_gate_take_command(gate, end, tc_json_string(c, "name"), tc_json_string(c, "subject"));
    const json_int_t attempt = tc_json_integer(unit, "attempt");
    json_t *plan = json_object_get(c, "plan"), *outcomes = json_object_get(unit, "outcomes");
    bool retries = json_array_size(outcomes) > 0 && attempt < tc_json_integer(gate->spec, "repeats");
    TC_JSON_EACH (outcome, outcomes)
        retries &= has_missed(outcome);
    if (!retries || tc_json_true(unit, "other") || tc_campaign_get_stop(campaign))
        return;
    json_t *retry = json_pack("{so sI sO}", "seed", json_sprintf("0x%08" PRIx64, tc_json_seed(unit) + SEED_STEP),
                              "attempt", attempt + 1, "rank", json_object_get(unit, "rank"));
    size_t place = 0;
    while (json_array_get(plan, place) != unit)
        place++;
    if (json_array_insert_new(plan, place + 1, retry) < 0)
        return;
    tc_json_set(unit, "is_retried", json_true());
    add_unit(gate, at, retry);
}

static void add_unit(struct tc_gate *gate, size_t at, json_t *unit)
{
    const json_t *c = json_array_get(gate->cases, at);
    const bool is_retry = tc_json_has(unit, "attempt");
    json_t *words = tc_gate_list_words(gate, c, unit);
    TC_AUTO(tc_buf) name = {0};
    tc_buf_format(&name, "%s, %s%s%s", tc_json_string(c, "name"), tc_json_string(unit, "seed"),
                  tc_json_true(unit, "other") ? ", base" : "", is_retry ? ", retry" : "");
    tc_argv_add(words, "--quiet", NULL);
    if (!tc_json_true(c, "is_search") && !tc_json_true(gate->spec, "keeps_files"))
        tc_argv_add(words, "--drop-logs", NULL);
    tc_json_set(unit, "at", tc_json_count(at));
    const struct tc_test_batch batch = {.name = tc_buf_get(&name),
                                        .tests = words,
                                        .take = take_unit,
                                        .owner = unit,
                                        .rank = tc_json_integer(unit, "rank"),
                                        .is_everywhere = is_retry,
                                        .follows_finding = gate->stage == TC_GATE_FIRST_MAPS && gate->has_news,
                                        .track = json_string_value(json_object_get(c, "track"))};
    const json_t *secrets = json_object_get(json_object_get(gate->spec, "withheld"), tc_json_string(c, "name"));
    tc_gate_add_command(gate, batch, secrets, NULL);
}

/* Returns whether it has added any. A shard knows only its own findings, so none of its cases waits. */
static bool add_cases(struct tc_gate *gate)
{
    bool has_units = false;
    TC_JSON_EACH (c, gate->cases) {
        const bool waits = tc_json_true(c, "is_first_map") && gate->campaign->shards == 1;
        TC_JSON_EACH (unit, waits == (gate->stage == TC_GATE_FIRST_MAPS) ? json_object_get(c, "plan") : NULL) {
            add_unit(gate, c_at, unit);
            has_units = true;
        }
    }
    return has_units;
}

/* ---- the source ---- */

/* Every run gets --known, also if the file is empty, because it then goes on past a broken rule. */
static int write_known(const struct tc_gate *gate, struct tc_error *err)
{
    static char path[TC_SUBPATH_MAX];
    TC_AUTO(tc_buf) text = {0};
    tc_known_reset();
    for (const struct tc_tracked *t = gate->tracked; t && !tc_json_true(gate->spec, "is_single"); t = t->later)
        if (tc_tracked_get_state(gate, t) == TC_FOUND_KNOWN)
            tc_known_add(tc_json_string(t->file, "cause"));
    TC_JSON_KEYS (id, tc_known_get_all())
        tc_buf_format(&text, "%s\n", id);
    (void)snprintf(path, sizeof path, "%s/" TC_FILES_KNOWN, gate->campaign->dir);
    tc_known_set_path(path);
    return tc_out_file(gate->campaign->dir, TC_FILES_KNOWN, &text, err);
}

/* Returns whether it has added a batch. */
static bool begin_gate(struct tc_gate *gate, struct tc_campaign *campaign)
{
    struct tc_error err = {0};
    gate->campaign = campaign;
    gate->spec = campaign->spec;
    gate->cases = json_deep_copy(json_object_get(gate->spec, "cases"));
    gate->trials = json_object();
    gate->healthy = json_object();
    gate->result = json_pack("{ss si ss s[] so*}", "version", TC_VERSION, "format", tc_format_number(TC_FORMAT_GATE),
                             "gate", tc_json_string(gate->spec, "name"), "omissions", "notes",
                             json_copy(json_object_get(gate->spec, "notes")));
    tc_json_share(gate->result, gate->spec, "name command started date seed untested");
    tc_gate_track(gate);
    if (write_known(gate, &err) < 0)
        tc_campaign_stop(campaign, err.text);
    tc_gate_try_first(gate);
    return add_cases(gate) || json_object_size(gate->trials) > 0;
}

static void classify_cases(struct tc_gate *gate)
{
    tc_gate_migrate(gate);
    TC_JSON_EACH (c, gate->cases)
        TC_JSON_EACH (unit, json_object_get(c, "plan")) {
            json_auto_t *words = tc_gate_list_words(gate, c, unit);
            TC_JSON_EACH (outcome, tc_json_true(unit, "other") ? NULL : json_object_get(unit, "outcomes"))
                tc_gate_classify(gate, c, NULL, words, outcome);
        }
}

/* The worst verdict and the gravest harm come first, and equal ones keep the suite's order. */
static json_t *sort_cases(const json_t *result, const json_t *tests)
{
    json_t *sorted = json_array();
    for (enum tc_row_verdict verdict = TC_ROW_VERDICTS; verdict-- > 0;)
        for (unsigned rank = 0; rank < (verdict == TC_ROW_VIOLATED ? 2 * TC_HARM_COUNT : 1); rank++)
            TC_JSON_EACH (test, tests)
                if (tc_row_verdict(test) == verdict &&
                    (verdict != TC_ROW_VIOLATED ||
                     tc_row_rank_violation(result, tc_row_decisive(result, test)) == rank))
                    json_array_append(sorted, test);
    return sorted;
}

static json_t *conclude_gate(struct tc_gate *gate)
{
    const struct tc_campaign *campaign = gate->campaign;
    json_auto_t *tests = json_array();
    struct tc_parts others = {0};
    TC_JSON_EACH (c, gate->cases)
        json_array_append_new(tests, tc_gate_conclude_case(gate, c));
    tc_gate_conclude_findings(gate, tests);
    if (!campaign->is_partial) {
        tc_gate_note_unused(gate, tests);
        tc_gate_offer(gate);
    }
    if (gate->findings.is_incomplete)
        tc_outcome_note(gate->result, "The gate could not list all findings; it keeps %d.", TC_FOUND_MAX);
    tc_json_set(gate->result, "findings", tc_found_write(&gate->findings));
    tc_json_set(gate->result, "cases", sort_cases(gate->result, tests));
    tc_json_set(gate->result, "seconds", json_real(tc_campaign_get_seconds(campaign)));
    tc_parts_add(&others, TC_PART_HELD, false, campaign->is_partial);
    tc_parts_add(&others, TC_PART_ERROR, false, gate->findings.is_incomplete);
    tc_parts_add(&others, TC_PART_UNTESTED, false, tc_campaign_get_lost(campaign) != NULL);
    tc_parts_add(&others, TC_PART_INTERRUPTED, false, tc_campaign_is_interrupted(campaign));
    tc_gate_judge(gate->result, tc_json_true(gate->spec, "is_single"), others);
    if (tc_json_integer(gate->result, "exit") != 0)
        tc_json_set_text(gate->result, "missing", tc_campaign_get_stop(campaign));
    return json_incref(gate->result);
}

static json_t *advance(struct tc_campaign *campaign)
{
    struct tc_gate *gate = campaign->state;
    bool has_batches = false;
    if (!gate->campaign && begin_gate(gate, campaign))
        return NULL;
    if (gate->stage == TC_GATE_CASES) {
        gate->stage = TC_GATE_FIRST_MAPS;
        if (add_cases(gate))
            return NULL;
    }
    if (gate->stage == TC_GATE_FIRST_MAPS) {
        gate->stage = TC_GATE_TRIALS;
        classify_cases(gate);
        has_batches = tc_gate_compare(gate);
    }
    has_batches |= tc_gate_try_further(gate);
    return has_batches ? NULL : conclude_gate(gate);
}

static void release(struct tc_campaign *campaign)
{
    struct tc_gate *gate = campaign->state;
    for (struct tc_tracked *t; (t = gate->tracked); free(t)) {
        gate->tracked = t->later;
        json_decref(t->file);
        json_decref(t->pending);
    }
    tc_found_list_free(&gate->findings);
    json_decref(gate->cases);
    json_decref(gate->result);
    json_decref(gate->trials);
    json_decref(gate->healthy);
}

const struct tc_test_source tc_suite_source = {
    .name = "suite", .state_size = sizeof(struct tc_gate), .advance = advance, .release = release};
