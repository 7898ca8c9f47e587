/* Makes the trials of findings, each as a nested command `run FILE`. They are counted in the order of the findings once
 * all have ended, so that the number of jobs changes nothing.
 *
 * Findings with the same attack share their trials, which end once they have shown them all. One shard tries a
 * committed finding, and each shard tries what it has seen itself. A merge has seen more than any shard, and so needs
 * no further trial to call a finding absent. */
#include "suite.h"

#include "proxy/base/files/files.h"
#include "proxy/base/random.h"
#include "proxy/base/words.h"
#include "proxy/base/worlds.h"
#include "proxy/runner/work/plain.h"
#include "reports/findings/known.h"
#include "reports/page/report.h"

#include <inttypes.h>
#include <stdio.h>

#define SEED_STEP       1000 /* between the trials of gates with neighbouring seeds */
#define NEW_TRIED       32   /* new findings that get trials; a gate with more has other problems */
#define UNTIL_BYTES_MAX 1000 /* so many causes rarely show in one run */
#define FIRST_RANK      (-(INT64_C(1) << 58))

static bool has_command(const struct tc_tracked *tracked, const char *command)
{
    const char *first = json_string_value(json_array_get(json_object_get(tracked->file, "command"), 0));
    return first && strcmp(first, command) == 0;
}

json_t *tc_tracked_list_words(const struct tc_gate *gate, const struct tc_tracked *tracked, const char *command)
{
    json_t *words = json_pack("[sO]", command, json_object_get(tracked->file, "path"));
    if (tc_json_has(tracked->file, "cluster") && tc_json_has(gate->spec, "cluster"))
        tc_argv_add(words, "--cluster", tc_json_string(gate->spec, "cluster"));
    json_array_extend(words, json_object_get(gate->spec, "trial_options"));
    return words;
}

/* ---- one trial ---- */

static void take_trial(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    tc_gate_take_command(campaign->state, end, tc_json_string(end->owner, "of"), tc_json_string(end->owner, "subject"));
}

/* The file of a finding has no value that may be secret, but the suite or --set has. */
static json_t *list_trial_words(const struct tc_gate *gate, const struct tc_tracked *tracked, const json_t *trial)
{
    json_t *words = tc_tracked_list_words(gate, tracked, "run");
    if (tc_json_has(gate->spec, "date") && tc_world_of(tc_json_string(tracked->file, "world"))->has_machines)
        tc_argv_add(words, "--date", tc_json_string(gate->spec, "date"));
    if (tc_json_true(trial, "other"))
        tc_argv_add(words, "--program", tc_json_string(gate->spec, "against"));
    tc_argv_add(words, "--seed", tc_json_string(trial, "seed"));
    tc_argv_add(words, "--out", tc_json_string(trial, "dir"));
    tc_argv_add(words, "--quiet", NULL);
    if (has_command(tracked, "run"))
        tc_argv_add(words, "--no-report", NULL);
    TC_JSON_KEYS (secret, json_object_get(json_object_get(gate->spec, "withheld"), "")) {
        bool is_needed = tracked->rates.is_single;
        TC_JSON_EACH (word, json_object_get(tracked->file, "command"))
            is_needed |= json_is_string(word) && strcmp(json_string_value(word), secret) == 0;
        if (is_needed)
            tc_argv_add(words, "--set", secret);
    }
    return words;
}

static uint32_t hash_attack(const json_t *file)
{
    json_auto_t *attack = json_pack("[O? O? O? O?]", json_object_get(file, "command"), json_object_get(file, "script"),
                                    json_object_get(file, "cluster"), json_object_get(file, "world"));
    return (uint32_t)tc_plain_hash(attack);
}

/* Appends the causes at which the finding's trials end, one on each line. Each shard may have other findings of the
 * attack, so there they end at its own. Probes and hunts end by themselves. A known finding ends no trial, since it
 * would hide a new one behind it. */
static void list_ends(const struct tc_gate *gate, const struct tc_tracked *tracked, struct tc_buf *out)
{
    const bool is_known = tc_tracked_get_state(gate, tracked) == TC_FOUND_KNOWN && !tracked->rates.is_single;
    const uint32_t attack = hash_attack(tracked->file);
    for (const struct tc_tracked *t = gate->tracked; t && !is_known && has_command(tracked, "run"); t = t->later)
        if (t == tracked || (gate->campaign->shards == 1 && hash_attack(t->file) == attack))
            tc_buf_format(out, "%s%s", out->len > 0 ? "\n" : "", tc_json_string(t->file, "cause"));
    if (out->len >= UNTIL_BYTES_MAX)
        tc_buf_free(out);
}

/* A committed finding begins with the seed that showed it. A new one is measured without that seed, which would make
 * it look more frequent. Returns whether it has added a batch. */
static bool ask_for_trial(struct tc_gate *gate, struct tc_tracked *tracked, enum tc_build build, int64_t rank)
{
    char track[24], name[64], dir[TC_PATH_MAX];
    const bool is_base = build == TC_BUILD_BASE;
    const uint32_t number = tracked->next[build]++ + (!tracked->rates.is_committed && !is_base);
    const uint64_t shift = number + SEED_STEP * tc_json_seed(gate->spec);
    const uint64_t seed = tc_json_seed(tracked->file) + (number > 0 ? shift : 0);
    TC_AUTO(tc_buf) ends = {0};
    list_ends(gate, tracked, &ends);
    (void)snprintf(track, sizeof track, "trial %08" PRIx32,
                   (uint32_t)tc_random_mix_text(hash_attack(tracked->file), tc_buf_get(&ends)));
    (void)snprintf(name, sizeof name, "%s, 0x%08" PRIx64 "%s", track, seed, is_base ? ", base" : "");
    json_t *trial = json_object_get(gate->trials, name);
    if (json_array_append(tracked->pending, trial) == 0)
        return false;
    (void)snprintf(dir, sizeof dir, "%.380s/trials/%.80s-%s%u", gate->campaign->dir,
                   tc_json_string(tracked->file, "name"), is_base ? "base-" : "", number);
    trial = json_pack("{so sb so sO sO}", "seed", json_sprintf("0x%08" PRIx64, seed), "other", is_base, "dir",
                      tc_json_text(dir), "of", json_object_get(tracked->file, "name"), "subject",
                      json_object_get(tracked->file, "subject"));
    if (json_object_set_new(gate->trials, name, trial) < 0 || json_array_append(tracked->pending, trial) < 0) {
        tracked->is_halted = true;
        return false;
    }
    tc_json_set(trial, "words", list_trial_words(gate, tracked, trial));
    if (ends.len > 0)
        tc_argv_add(json_object_get(trial, "words"), "--until", tc_buf_get(&ends));
    const struct tc_test_batch batch = {.name = name,
                                        .tests = json_incref(json_object_get(trial, "words")),
                                        .take = take_trial,
                                        .owner = trial,
                                        .dir = dir,
                                        .rank = rank,
                                        .is_quiet = true,
                                        .is_everywhere = tracked->rates.is_seen,
                                        .track = track};
    tc_gate_add_command(gate, batch, json_object_get(json_object_get(gate->spec, "withheld"), ""),
                        json_object_get(tracked->file, "command"));
    return true;
}

/* A trial that explains something keeps its files, and gets its page. */
static void count_trial(struct tc_gate *gate, struct tc_tracked *tracked, json_t *trial)
{
    const json_t *outcomes = json_object_get(trial, "outcomes");
    const enum tc_build build = tc_json_true(trial, "other") ? TC_BUILD_BASE : TC_BUILD_OWN;
    const uint32_t before = tracked->rates.counts[build].runs;
    const json_t *telling =
        tc_rates_count_trial(&tracked->rates, build, outcomes, tc_json_string(tracked->file, "cause"),
                             tracked->rates.is_committed ? tc_tracked_get_needs(tracked) : 0);
    TC_JSON_EACH (outcome, outcomes) {
        const bool has_news = build == TC_BUILD_OWN &&
                              tc_gate_classify(gate, tracked->file, tracked, json_object_get(trial, "words"), outcome);
        if ((!has_news && outcome != telling) || !tc_json_has(outcome, "directory"))
            continue;
        tc_json_set(trial, "is_kept", json_true());
        if (has_command(tracked, "run"))
            (void)tc_report_render(tc_json_string(outcome, "directory"), &(struct tc_error){0});
        if (build == TC_BUILD_OWN)
            tc_json_share(tracked->file, outcome, "directory");
    }
    /* Another shard's trial ends only the search for a finding that this shard has not seen. */
    if (tracked->rates.counts[build].runs == before && (outcomes || !tracked->rates.is_seen))
        tracked->is_halted = true;
}

/* ---- the attack of a new finding ---- */

static json_t *make_draft(const struct tc_job *job, struct tc_error *err)
{
    return tc_finding_draft(job->spec, job->hints, err);
}

/* After a stop no worker starts, but the finding still needs its file. */
static void take_draft(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    struct tc_gate *gate = campaign->state;
    struct tc_tracked *tracked = end->owner;
    struct tc_error err = end->error;
    json_auto_t *draft = json_incref(end->outcome);
    if (end->state == TC_BATCH_NOT_RUN)
        draft = tc_finding_draft(gate->spec, json_object_get(tracked->file, "hints"), &err);
    if (json_object_update(tracked->file, draft) < 0)
        tc_json_set_text(tracked->file, "error", err.text);
    tc_tracked_write(gate, tracked);
}

/* Returns whether it has added a batch. The case of the list's example is in its name, so that a merge gets the draft
 * of a shard that has the same example. */
static bool draft_file(struct tc_gate *gate, struct tc_tracked *tracked)
{
    const struct tc_found *found = tc_tracked_get_entry(gate, tracked);
    json_t *hints = json_object_get(tracked->file, "hints");
    TC_AUTO(tc_buf) name = {0};
    if (!found || tc_json_has(tracked->file, "harm"))
        return false;
    tc_json_set_text(tracked->file, "harm", tc_harm_name(found->harm));
    tc_json_set_text(tracked->file, "summary", tc_buf_get(&found->headline));
    json_object_set(tracked->file, "case", json_array_get(found->cases, 0));
    tc_json_set_text(hints, "repeat", tc_buf_get(&found->repeat));
    tc_buf_format(&name, "file for %s in %s", tc_buf_get(&found->id), tc_json_string(tracked->file, "case"));
    tc_campaign_add(gate->campaign, &(struct tc_test_batch){.name = tc_buf_get(&name),
                                                            .hints = json_incref(hints),
                                                            .work = make_draft,
                                                            .take = take_draft,
                                                            .owner = tracked,
                                                            .is_everywhere = true});
    return true;
}

/* ---- all findings ---- */

/* Whether the case makes the finding's attack, alone or among other points or questions. */
static bool has_attack(const json_t *c, const struct tc_tracked *tracked)
{
    static const char *const parts[] = {"point=", "cells=", "--arg", NULL};
    const json_t *words = json_object_get(c, "words");
    TC_JSON_EACH (word, json_object_get(tracked->file, "command")) {
        bool is_there =
            tc_has_any_prefix(json_string_value(word), parts) || (word_at > 0 && has_command(tracked, "probe"));
        TC_JSON_EACH (own, words)
            is_there |= json_equal(own, word);
        if (!is_there)
            return false;
    }
    return json_array_size(json_object_get(c, "plan")) > 0 &&
           tc_json_is(c, "subject", tc_json_string(tracked->file, "subject"));
}

/* A known finding waits whether such a case shows it, unless its file lacks `needs`, or that case may be in another
 * shard. A whole hunt as an attack is costly, so it always waits. */
static bool waits_for_cases(const struct tc_gate *gate, const struct tc_tracked *tracked)
{
    bool is_in_case = false;
    TC_JSON_EACH (c, gate->cases)
        is_in_case |= has_attack(c, tracked);
    return has_command(tracked, "hunt") || (is_in_case && tracked->needs != 0 && gate->campaign->shards == 1 &&
                                            tc_tracked_get_state(gate, tracked) == TC_FOUND_KNOWN);
}

/* An attack that may get a validator punished must not precede the harmless cases. */
void tc_gate_try_first(struct tc_gate *gate)
{
    for (struct tc_tracked *t = gate->tracked; t && !tc_json_true(gate->spec, "may_punish"); t = t->later)
        if (tc_json_true(t->file, "can_try") && !waits_for_cases(gate, t))
            ask_for_trial(gate, t, TC_BUILD_OWN, FIRST_RANK);
}

static void count_trials(struct tc_gate *gate)
{
    json_auto_t *counted = json_array();
    tc_gate_migrate(gate);
    for (struct tc_tracked *t = gate->tracked; t; t = t->later) {
        TC_JSON_EACH (trial, t->pending)
            count_trial(gate, t, trial);
        json_array_extend(counted, t->pending);
        json_array_clear(t->pending);
    }
    TC_JSON_EACH (trial, counted)
        if (!tc_json_true(trial, "is_kept") && !tc_json_true(gate->spec, "keeps_files"))
            (void)tc_files_remove(tc_json_string(trial, "dir"), NULL);
}

bool tc_gate_try_further(struct tc_gate *gate)
{
    bool has_batches = false;
    for (bool has_asked = true; has_asked && !has_batches;) { /* other findings may have made those trials */
        uint32_t new_count = 0;
        has_asked = false;
        count_trials(gate);
        for (struct tc_tracked *tracked = gate->tracked; tracked; tracked = tracked->later) {
            const bool is_beyond = !tracked->rates.is_committed && ++new_count > NEW_TRIED;
            has_batches |= draft_file(gate, tracked);
            if (is_beyond || tracked->is_halted || !tc_json_true(tracked->file, "can_try") ||
                !tc_json_has(tracked->file, "command"))
                continue;
            if (!tracked->rates.is_committed && has_command(tracked, "probe")) /* it was examined already */
                tc_known_add(tc_json_string(tracked->file, "cause"));
            for (enum tc_build build = TC_BUILD_OWN; build < TC_BUILDS; build++)
                for (uint32_t n = tc_rates_count_next(&tracked->rates, build); n > 0; n--, has_asked = true)
                    has_batches |= ask_for_trial(gate, tracked, build, 0);
        }
    }
    return has_batches;
}
