/* The planning half of a triage: one batch examines the finding, one stores it, and each live run is another. */
#include "examine.h"

#include "reports/json.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#define KINDS_MAX  16
#define STORE_RANK INT32_MIN /* a stored run is short, and must not wait for the examinations of other findings */

struct triage {
    enum { EXAMINE, STORE, LIVE, END } stage;
    json_t *result;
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

void tc_triage_count(json_t *rate, int64_t hits, int64_t of)
{
    tc_json_set(rate, "hits", json_integer(tc_json_integer(rate, "hits") + hits));
    tc_json_set(rate, "of", json_integer(tc_json_integer(rate, "of") + of));
}

/* Takes what ends the examination or the stored run. */
static json_t *take_end(const struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    json_t *result = ((struct triage *)campaign->state)->result;
    if (end->outcome)
        tc_json_set(result, "dir", tc_json_text(end->dir));
    if (end->state == TC_BATCH_FAILED && end->error.code != TC_EINTERRUPTED)
        tc_json_set(result, "error", tc_json_text(end->error.text));
    else if (end->state != TC_BATCH_DONE)
        tc_json_set(result, "cut", json_true());
    return result;
}

static void take_examined(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    json_t *result = take_end(campaign, end);
    json_object_update_new(result, json_deep_copy(end->outcome));
    json_object_set(json_object_get(result, "alone"), "dir", json_object_get(result, "dir"));
}

static void take_stored(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    json_t *result = take_end(campaign, end), *run = json_object_get(end->outcome, "run");
    const int64_t hits = tc_json_integer(end->outcome, "hits");
    if (!end->outcome)
        return;
    tc_json_set(result, "stored", json_boolean(hits > 0));
    tc_triage_count(json_object_get(result, "confirmed"), hits, tc_json_integer(end->outcome, "of"));
    json_object_set(result, "command", json_object_get(run, "command"));
    json_object_set(result, "finding", json_object_get(end->outcome, "finding"));
    json_object_set(result, "run", hits > 0 ? run : NULL);
}

static void take_live(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    json_t *live = json_object_get(((struct triage *)campaign->state)->result, "live");
    const char *why = end->state == TC_BATCH_FAILED ? end->error.text : TC_TRIAGE_NO_TIME;
    char line[160];
    snprintf(line, sizeof line, "%.*s", (int)strcspn(why, "\n"), why);
    tc_triage_count(live, tc_json_integer(end->outcome, "hits"), tc_json_integer(end->outcome, "of"));
    if (!end->outcome)
        tc_json_set(live, "why", tc_json_text(line));
}

/* Its tests get the attack and the finding, so that the ledger does not answer it for other ones. */
static void add_batch(struct tc_campaign *campaign, json_t *tests, struct tc_test_batch batch)
{
    const struct triage *t = campaign->state;
    json_object_set(tests, "attack", json_object_get(t->result, "attack"));
    json_object_set(tests, "finding", json_object_get(t->result, "finding"));
    batch.tests = tests;
    batch.hints = json_deep_copy(t->result);
    batch.work = batch.take == take_examined ? tc_triage_examine : tc_triage_run_attack;
    batch.limit_ns = (uint64_t)tc_json_integer(campaign->spec, "limit_ns");
    tc_campaign_add(campaign, &batch);
}

/* By their ranks the findings take turns, so that each gets a run if the time is short. */
static void add_live_runs(struct tc_campaign *campaign, uint32_t count)
{
    char name[32];
    struct tc_test_batch batch = {.name = name, .take = take_live, .need = TC_BATCH_NEEDS_MACHINE};
    if (tc_json_has(campaign->spec, "live_need"))
        batch.need = (enum tc_batch_need)tc_json_integer(campaign->spec, "live_need");
    for (; batch.rank < count; batch.rank++) {
        const int number = (int)batch.rank;
        snprintf(name, sizeof name, "live %d", number + 1);
        add_batch(campaign, json_pack("{s:i, s:i, s:i}", "mode", TC_ATTEMPT_LIVE, "number", number, "tries", 1), batch);
    }
}

static json_t *advance(struct tc_campaign *campaign)
{
    struct triage *t = campaign->state;
    const json_t *spec = campaign->spec;
    const struct tc_triage_counts counts = tc_triage_get_counts(spec);
    const bool is_quick = tc_triage_get_kind(spec)->is_quick;
    const bool is_shown = tc_json_true(t->result, "cut") ? is_quick : tc_json_has(t->result, "run");
    if (t->stage == EXAMINE) {
        t->stage = STORE;
        t->result = json_pack("{s:O, s:O, s:O*, s:{}}", "attack", json_object_get(spec, "attack"), "finding",
                              json_object_get(spec, "finding"), "run", json_object_get(spec, "seen"), "confirmed");
        add_batch(campaign, json_pack("{s:b}", "shrinks", counts.shrink_runs > 0),
                  (struct tc_test_batch){
                      .name = "examine", .take = take_examined, .is_closing = is_quick && counts.shrink_runs == 0});
    } else if (t->stage == STORE && counts.stores > 0 && is_shown && !tc_json_has(t->result, "error")) {
        t->stage = LIVE;
        add_batch(
            campaign, json_pack("{s:i, s:i}", "mode", TC_ATTEMPT_STORED, "tries", (int)counts.tries),
            (struct tc_test_batch){.name = "store", .take = take_stored, .rank = STORE_RANK, .is_closing = is_quick});
    } else if (t->stage == LIVE && counts.live > 0 && tc_json_has(t->result, "stored") &&
               !tc_json_true(t->result, "cut")) {
        t->stage = END;
        tc_json_set(t->result, "live", json_object());
        add_live_runs(campaign, counts.live);
    } else {
        return t->result;
    }
    return NULL;
}

void tc_triage_add(struct tc_campaign *campaign, const struct tc_attack_kind *kind, struct tc_test_batch batch)
{
    static const struct tc_test_source source = {
        .name = "triage", .state_size = sizeof(struct triage), .advance = advance};
    *find_kind(kind->name) = kind;
    tc_json_set(batch.tests, "kind", json_string(kind->name));
    batch.source = &source;
    batch.is_triage = batch.is_everywhere = true;
    tc_campaign_add(campaign, &batch);
}
