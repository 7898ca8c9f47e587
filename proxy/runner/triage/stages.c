/* The planning half of a triage: which batch comes next, and what its outcome adds to the result.
 *
 * Shrinking can have a second round, from the control's attack or with two seeds. The result of the first round is
 * kept aside until the second has proved better. */
#include "batches.h"

#include "reports/json.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#define KINDS_MAX 16

enum stage { REPEAT, SHRINK, CONTROL, SEEDS, STORE, LIVE, END };

struct triage {
    const struct tc_attack_kind *kind;
    struct tc_triage_counts counts;
    enum stage stage;
    uint32_t batches;
    json_t *result;
    json_t *candidates;   /* those that are left */
    json_t *whole;        /* {attack, run} before shrinking */
    json_t *first_round;  /* its result, during a second one; otherwise NULL */
    uint32_t second_seed; /* the number of the seed that has guided a second round; 0: none has */
    bool is_hurried;
};

static const struct tc_attack_kind *kinds[KINDS_MAX];

/* The place of the kind with this name, or else a free one. */
static const struct tc_attack_kind **find_kind(const char *name)
{
    size_t at = 0;
    while (at < KINDS_MAX && kinds[at] && strcmp(kinds[at]->name, name) != 0)
        at++;
    assert(at < KINDS_MAX);
    return &kinds[at];
}

const struct tc_attack_kind *tc_triage_get_kind(const json_t *spec)
{
    return *find_kind(tc_json_string(spec, "kind"));
}

struct tc_triage_counts tc_triage_get_counts(const json_t *spec)
{
    struct tc_triage_counts counts = tc_triage_get_kind(spec)->counts;
    const json_t *given = json_object_get(spec, "counts");
#define READ_COUNT(name)                                                                                               \
    counts.name = tc_json_has(given, #name) ? (uint32_t)tc_json_integer(given, #name) : counts.name;
    TC_TRIAGE_COUNTS(READ_COUNT)
    assert(counts.tries > 0);
    return counts;
}

json_t *tc_attack_with(const json_t *attack, const char *name, json_t *value)
{
    json_t *copy = json_deep_copy(attack);
    if (value)
        json_object_set_new(copy, name, value);
    else
        json_object_del(copy, name);
    return copy;
}

json_t *tc_triage_vary(const json_t *spec, const json_t *attack, uint32_t number)
{
    const struct tc_attack_kind *kind = tc_triage_get_kind(spec);
    if (number == 0)
        return json_deep_copy(attack);
    if (kind->vary)
        return kind->vary(spec, attack, number);
    const uint64_t seed = (uint64_t)tc_json_integer(attack, "seed") + number;
    return tc_attack_with(attack, "seed", json_integer((json_int_t)seed));
}

/* ---- the result ---- */

static json_t *get(const struct triage *t, const char *name)
{
    return json_object_get(t->result, name);
}

static void add_count(json_t *object, const char *name, int64_t added)
{
    tc_json_set(object, name, json_integer(tc_json_integer(object, name) + added));
}

static size_t count_parts(const json_t *holder)
{
    return json_array_size(json_object_get(json_object_get(holder, "attack"), "parts"));
}

size_t tc_triage_rank_adversary(const json_t *run)
{
    const size_t traitors = json_array_size(json_object_get(run, "traitors"));
    return traitors > 0 ? 1 + traitors : tc_json_true(run, "forges");
}

static size_t rank_adversary(const json_t *result)
{
    return tc_triage_rank_adversary(json_object_get(result, "run"));
}

static int64_t count_seed_hits(const json_t *result)
{
    return tc_json_integer(json_object_get(result, "seeds"), "hits");
}

/* Makes the holder's attack and run those of the result. */
static void adopt(struct triage *t, const json_t *holder)
{
    json_t *run = json_object_get(holder, "run");
    json_object_set(t->result, "finding", tc_triage_find(run, get(t, "finding")));
    json_object_set(t->result, "attack", json_object_get(holder, "attack"));
    json_object_set(t->result, "run", run);
    json_object_set(t->result, "command", json_object_get(run, "command"));
}

static void begin_second_round(struct triage *t, const json_t *from)
{
    assert(!t->first_round);
    t->first_round = json_copy(t->result);
    t->stage = SHRINK;
    adopt(t, from);
}

static void end_second_round(struct triage *t, bool is_better)
{
    static const char *const members[] = {"attack",  "run",     "finding", "parts",
                                          "minimal", "control", "adopted", "seeds"};
    for (size_t i = 0; !is_better && i < sizeof members / sizeof *members; i++) {
        json_object_del(t->result, members[i]);
        json_object_set(t->result, members[i], json_object_get(t->first_round, members[i]));
    }
    json_decref(t->first_round);
    t->first_round = NULL;
}

/* Takes what all outcomes have, and moves on to the next stage. False: there is no outcome. */
static bool take_any(struct triage *t, const struct tc_batch_end *end)
{
    const json_t *met = json_object_get(end->outcome, "met"), *written = json_object_get(end->outcome, "written");
    for (size_t i = 0; i < json_array_size(met); i++)
        tc_triage_keep_met(get(t, "met"), json_array_get(met, i));
    if (tc_json_has(end->outcome, "dir"))
        tc_json_set(json_object_get(end->outcome, "run"), "dir", tc_json_text(end->dir));
    else if (end->outcome)
        tc_json_set(t->result, "dir", tc_json_text(end->dir));
    json_object_set(t->result, "command", json_object_get(written, "command"));
    if (end->state == TC_BATCH_FAILED && end->error.code != TC_EINTERRUPTED)
        tc_json_set(t->result, "error", tc_json_text(end->error.text));
    else if (end->state != TC_BATCH_DONE)
        tc_json_set(t->result, "cut", json_true());
    json_object_set(t->result, "error", json_object_get(end->outcome, "error"));
    t->stage++;
    return end->outcome != NULL;
}

static bool has_hit(const struct tc_batch_end *end)
{
    return tc_json_integer(end->outcome, "hits") > 0;
}

static json_t *copy_rate(const json_t *outcome)
{
    return json_pack("{s:O, s:O}", "hits", json_object_get(outcome, "hits"), "of", json_object_get(outcome, "of"));
}

/* ---- the stages. Each `add` function adds its batches, or returns false if the stage is left out ---- */

/* Takes over the tests. */
static void add_batch(struct tc_campaign *campaign, const char *stage, json_t *tests, struct tc_test_batch batch)
{
    struct triage *t = campaign->state;
    char name[32];
    snprintf(name, sizeof name, "%u-%s", ++t->batches, stage);
    tc_json_set(tests, "name", json_string(name));
    json_object_set(tests, "finding", get(t, "finding"));
    batch.name = name;
    batch.tests = tests;
    batch.hints = json_deep_copy(t->result);
    batch.work = batch.work ? batch.work : tc_triage_run_attacks;
    batch.limit_ns = (uint64_t)tc_json_integer(campaign->spec, "limit_ns");
    tc_campaign_add(campaign, &batch);
}

/* The tests of tc_triage_run_attacks for the attack with `count` seeds, from the one of number `first` on. */
static json_t *plan_runs(const struct tc_campaign *campaign, enum tc_attempt_mode mode, const json_t *attack,
                         uint32_t first, uint32_t count, int64_t tries)
{
    json_t *attacks = json_array();
    for (uint32_t i = 0; i < count; i++)
        json_array_append_new(attacks, tc_triage_vary(campaign->spec, attack, first + i));
    return json_pack("{s:o, s:i, s:I}", "attacks", attacks, "mode", (int)mode, "tries", (json_int_t)tries);
}

static void take_repeat(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    struct triage *t = campaign->state;
    if (!take_any(t, end))
        return;
    if (!get(t, "alone"))
        json_object_set(t->result, "alone", json_object_get(end->outcome, "run"));
    tc_json_set(t->result, "repeated", json_boolean(has_hit(end)));
    add_count(t->result, "tried", tc_json_integer(end->outcome, "of"));
    json_object_set(t->result, "confirmed", json_object_get(end->outcome, "hits"));
    json_object_set(t->result, "confirmed_of", json_object_get(end->outcome, "of"));
    if (has_hit(end))
        adopt(t, end->outcome);
    else
        t->stage = REPEAT;
}

static bool add_repeat(struct tc_campaign *campaign, struct triage *t)
{
    const json_t *candidate = json_array_get(t->candidates, 0);
    if (!candidate)
        return false;
    json_auto_t *attack = tc_attack_with(candidate, "tries", NULL);
    const int64_t tries = tc_json_has(candidate, "tries") ? tc_json_integer(candidate, "tries") : t->counts.tries;
    json_array_remove(t->candidates, 0);
    add_batch(campaign, "repeat", plan_runs(campaign, TC_ATTEMPT_LEAN, attack, 0, 1, tries),
              (struct tc_test_batch){.take = take_repeat, .is_closing = t->kind->is_quick});
    return true;
}

static void take_shrink(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    struct triage *t = campaign->state;
    const bool is_shrunk = take_any(t, end) && tc_json_has(end->outcome, "attack");
    add_count(t->result, "tried", tc_json_integer(end->outcome, "tried"));
    t->is_hurried |= tc_json_true(end->outcome, "hurried");
    if (is_shrunk) {
        adopt(t, end->outcome);
        json_object_set(t->result, "parts", json_object_get(end->outcome, "parts"));
        json_object_set(t->result, "minimal", json_object_get(end->outcome, "minimal"));
    }
    if (t->second_seed && !tc_json_true(end->outcome, "minimal")) {
        end_second_round(t, false);
        t->stage = STORE;
    } else if (t->first_round && !t->second_seed) {
        tc_json_set(t->result, "adopted", json_true());
        end_second_round(t, is_shrunk && rank_adversary(t->result) < rank_adversary(t->first_round));
        t->stage = SEEDS;
    }
}

static bool add_shrink(struct tc_campaign *campaign, struct triage *t)
{
    if (t->counts.shrink_runs == 0)
        return false;
    json_t *tests = json_pack("{s:O, s:O, s:i, s:b}", "attack", get(t, "attack"), "run", get(t, "run"), "second_seed",
                              (int)t->second_seed, "writes", t->kind->writes && !t->first_round);
    if (!t->whole)
        t->whole = json_copy(tests);
    add_batch(campaign, "shrink", tests, (struct tc_test_batch){.work = tc_triage_shrink, .take = take_shrink});
    return true;
}

static void take_control(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    struct triage *t = campaign->state;
    if (!take_any(t, end))
        return;
    tc_json_set(t->result, "control", copy_rate(end->outcome));
    json_object_set(get(t, "control"), "run", json_object_get(end->outcome, "run"));
    if (!has_hit(end))
        return;
    if (t->kind->control_use == TC_CONTROL_ADOPTED) {
        adopt(t, end->outcome);
        tc_json_set(t->result, "adopted", json_true());
    } else if (t->kind->control_use == TC_CONTROL_SHRUNK && t->whole && !t->first_round && rank_adversary(t->result)) {
        begin_second_round(t, end->outcome);
    }
}

static bool add_control(struct tc_campaign *campaign, struct triage *t)
{
    if (t->counts.controls == 0 || !t->kind->control)
        return false;
    json_auto_t *control = t->kind->control(campaign->spec, get(t, "attack"), get(t, "run"));
    json_object_del(t->result, "adopted");
    if (!control) {
        tc_json_set(t->result, "control", json_object());
        return false;
    }
    const uint32_t tries = t->counts.controls > 1 ? 1 : t->counts.tries;
    json_t *tests = plan_runs(campaign, TC_ATTEMPT_LEAN, control, 0, t->counts.controls, tries);
    if (t->kind->writes && t->kind->control_use == TC_CONTROL_ADOPTED && !t->first_round)
        tc_json_set(tests, "writes", json_true());
    add_batch(campaign, "control", tests, (struct tc_test_batch){.take = take_control});
    return true;
}

/* Few parts may work only by the luck of one seed. */
static bool needs_second_seed(const struct triage *t)
{
    const bool is_rare = 2 * count_seed_hits(t->result) <= tc_json_integer(get(t, "seeds"), "of");
    const bool is_shrunk =
        tc_json_true(t->result, "minimal") && !json_equal(get(t, "attack"), json_object_get(t->whole, "attack"));
    return t->counts.seeds_enough > 0 && is_rare && is_shrunk;
}

static void take_seeds(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    struct triage *t = campaign->state;
    if (!take_any(t, end))
        return;
    tc_json_set(t->result, "seeds", copy_rate(end->outcome));
    if (t->first_round) {
        const bool is_steadier = count_seed_hits(t->result) > count_seed_hits(t->first_round);
        end_second_round(t, is_steadier && rank_adversary(t->result) <= rank_adversary(t->first_round));
    } else if (needs_second_seed(t)) {
        t->second_seed = (uint32_t)tc_json_integer(end->outcome, "missed");
        begin_second_round(t, t->whole);
    }
}

static bool add_seeds(struct tc_campaign *campaign, struct triage *t)
{
    if (t->counts.seeds == 0 || t->is_hurried)
        return false;
    json_t *tests = plan_runs(campaign, TC_ATTEMPT_LEAN, get(t, "attack"), 1, t->counts.seeds, 1);
    if (!t->second_seed) /* a seed that has guided the shrinking proves little */
        tc_json_set(tests, "enough", json_integer(t->counts.seeds_enough));
    add_batch(campaign, "seeds", tests, (struct tc_test_batch){.take = take_seeds});
    return true;
}

static void take_store(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    struct triage *t = campaign->state;
    if (!take_any(t, end))
        return;
    tc_json_set(t->result, "stored", json_boolean(has_hit(end)));
    tc_json_set(t->result, "dir", tc_json_text(end->dir));
    json_object_set(t->result, "command", json_object_get(json_object_get(end->outcome, "run"), "command"));
    add_count(t->result, "confirmed", tc_json_integer(end->outcome, "hits"));
    add_count(t->result, "confirmed_of", tc_json_integer(end->outcome, "of"));
    if (has_hit(end))
        adopt(t, end->outcome);
}

static bool add_store(struct tc_campaign *campaign, struct triage *t)
{
    if (t->first_round)
        end_second_round(t, false);
    if (t->counts.stores > 0)
        add_batch(campaign, "store", plan_runs(campaign, TC_ATTEMPT_STORED, get(t, "attack"), 0, 1, t->counts.tries),
                  (struct tc_test_batch){.take = take_store, .is_closing = t->kind->is_quick});
    return t->counts.stores > 0;
}

static void take_live(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    json_t *live = get(campaign->state, "live");
    const char *why = end->state == TC_BATCH_FAILED ? end->error.text : TC_TRIAGE_NO_TIME;
    char line[160];
    snprintf(line, sizeof line, "%.*s", (int)strcspn(why, "\n"), why);
    add_count(live, "hits", tc_json_integer(end->outcome, "hits"));
    add_count(live, "of", tc_json_integer(end->outcome, "of"));
    if (!end->outcome)
        tc_json_set(live, "why", tc_json_text(line));
}

/* By their ranks the findings take turns, so that each gets a run if the time is short. */
static bool add_live(struct tc_campaign *campaign, struct triage *t)
{
    const bool has_need = tc_json_has(campaign->spec, "live_need");
    struct tc_test_batch batch = {.take = take_live, .need = TC_BATCH_NEEDS_MACHINE};
    if (t->counts.live == 0 || !tc_json_has(t->result, "stored"))
        return false;
    if (has_need)
        batch.need = (enum tc_batch_need)tc_json_integer(campaign->spec, "live_need");
    tc_json_set(t->result, "live", json_pack("{s:i, s:i}", "hits", 0, "of", 0));
    for (; batch.rank < t->counts.live; batch.rank++)
        add_batch(campaign, "live", plan_runs(campaign, TC_ATTEMPT_LIVE, get(t, "attack"), (uint32_t)batch.rank, 1, 1),
                  batch);
    t->stage = END;
    return true;
}

/* ---- the source ---- */

static json_t *list_candidates(const json_t *spec)
{
    json_t *attack = json_object_get(spec, "attack"), *parts = json_object_get(attack, "parts");
    json_t *candidates = json_array();
    if (json_array_size(parts) > 1) {
        json_t *last = json_pack("[O]", json_array_get(parts, json_array_size(parts) - 1));
        json_array_append_new(candidates, tc_attack_with(attack, "parts", last));
    }
    if (!tc_json_has(spec, "seen"))
        json_array_append(candidates, attack);
    return candidates;
}

static void begin_triage(struct triage *t, const json_t *spec)
{
    t->kind = tc_triage_get_kind(spec);
    t->counts = tc_triage_get_counts(spec);
    t->candidates = t->kind->list_candidates ? t->kind->list_candidates(spec) : list_candidates(spec);
    t->result = json_pack("{s:O, s:O, s:O*, s:[]}", "attack", json_object_get(spec, "attack"), "finding",
                          json_object_get(spec, "finding"), "run", json_object_get(spec, "seen"), "met");
    assert(t->result);
}

static bool can_go_on(const struct triage *t)
{
    const bool is_shown = t->stage == REPEAT || get(t, "run");
    const bool is_closing = t->kind->is_quick && t->stage <= STORE;
    return t->stage < END && is_shown && !get(t, "error") && (!get(t, "cut") || is_closing);
}

static json_t *advance(struct tc_campaign *campaign)
{
    static bool (*const add_stage[])(struct tc_campaign *, struct triage *) = {
        [REPEAT] = add_repeat, [SHRINK] = add_shrink, [CONTROL] = add_control,
        [SEEDS] = add_seeds,   [STORE] = add_store,   [LIVE] = add_live};
    struct triage *t = campaign->state;
    if (!t->result)
        begin_triage(t, campaign->spec);
    for (; can_go_on(t); t->stage++)
        if (add_stage[t->stage](campaign, t))
            return NULL;
    if (t->first_round)
        end_second_round(t, false);
    if (get(t, "parts"))
        tc_json_set(t->result, "kept", tc_json_count(count_parts(t->result)));
    return json_incref(t->result);
}

static void release(struct tc_campaign *campaign)
{
    const struct triage *t = campaign->state;
    json_decref(t->result);
    json_decref(t->candidates);
    json_decref(t->whole);
    json_decref(t->first_round);
}

void tc_triage_add(struct tc_campaign *campaign, const struct tc_attack_kind *kind, struct tc_test_batch batch)
{
    static const struct tc_test_source source = {
        .name = "triage", .state_size = sizeof(struct triage), .advance = advance, .release = release};
    *find_kind(kind->name) = kind;
    tc_json_set(batch.tests, "kind", json_string(kind->name));
    batch.source = &source;
    batch.is_triage = batch.is_everywhere = true;
    tc_campaign_add(campaign, &batch);
}
