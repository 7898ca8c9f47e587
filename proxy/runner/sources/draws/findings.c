/* The findings of a hunt, one for each identity (oracles/facts/identity.h). Whether one is known decides only whether
 * it is examined, and whether it counts for --stop-after. The search does not depend on it.
 *
 * A first batch gives a new finding its directory and its attack.lua, and puts the run that had it into the ledger. The
 * triage begins from that outcome, so a resumed hunt and a merge examine the same run, whichever they see first. */
#include "hunt.h"
#include "sums.h"

#include "proxy/base/files/files.h"
#include "proxy/runner/triage/recorded.h"
#include "reports/findings/known.h"

#include <ctype.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define KNOWN_MAX (TC_DRAWS_FINDINGS_MAX / 2) /* the other places are kept for new findings */
#define NAME_SIZE 48

static json_t *get(const json_t *object, const char *name)
{
    return json_object_get(object, name);
}

static json_t *get_listed(const struct tc_hunt *hunt)
{
    return get(hunt->tally, "findings");
}

/* ---- triage ---- */

static const struct tc_attack_kind *choose_kind(const json_t *spec)
{
    if (tc_draws_has_schedules(spec))
        return &tc_kind_schedule;
    return tc_draws_get_world(spec)->has_processes ? &tc_kind_recorded : &tc_kind_simulated;
}

/* A live run cannot be repeated, so each step is tried again, and it has no recording to shrink. */
static json_t *choose_counts(const json_t *spec)
{
    if (tc_json_true(spec, "find_only"))
        return json_pack("{s:i, s:i, s:i, s:i}", "shrink_runs", 0, "controls", 0, "seeds", 0, "stores", 0);
    json_t *counts = json_pack("{s:O}", "live", get(spec, "live"));
    if (!tc_draws_get_world(spec)->can_repeat)
        json_object_update_new(counts, json_pack("{s:i, s:i, s:i}", "tries", 3, "seeds", 0,
                                                 tc_draws_has_schedules(spec) ? "shrink_tries" : "shrink_runs",
                                                 tc_draws_has_schedules(spec) ? 2 : 0));
    return counts;
}

static json_t *make_triage_spec(const struct tc_hunt *hunt, json_t *first)
{
    const uint64_t run = (uint64_t)tc_json_integer(first, "run");
    const bool has_strategy = !tc_draws_has_strategy(hunt->spec, run, TC_DRAWS_SCRIPT);
    json_t *spec = json_pack(
        "{s:O, s:O, s:O, s:O*, s:o, s:s*, s:o, s:o, s:O}", "origin", first, "attack", get(first, "attack"), "finding",
        get(first, "finding"), "start", get(hunt->facts, "start"), "hunt_dir", json_string_nocheck(hunt->campaign->dir),
        "strategy", has_strategy ? tc_draws_get_strategy(hunt->spec, run) : NULL, "counts", choose_counts(hunt->spec),
        "limit_ns", tc_json_count(hunt->limit_ns), "repeat", get(get(hunt->spec, "about"), "command"));
    json_object_update_missing(spec, (json_t *)hunt->spec);
    json_object_del(spec, "folder");
    json_object_del(spec, "budget_ns");
    return spec;
}

static void set_error(struct tc_hunt *hunt, const json_t *examined, const char *why)
{
    struct tc_buf text = {0};
    tc_buf_format(&text, "%s: %s", tc_json_string(get(get(examined, "first"), "finding"), "id"), why);
    tc_hunt_set_error(hunt, tc_json_take_text(&text));
}

static void take_triage(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    json_t *examined = end->owner;
    json_object_set(examined, "triage", end->outcome);
    if (end->state == TC_BATCH_FAILED || tc_json_has(end->outcome, "error"))
        set_error(campaign->state, examined, end->outcome ? tc_json_string(end->outcome, "error") : end->error.text);
    else if (choose_kind(campaign->spec) == &tc_kind_simulated && json_is_false(get(end->outcome, "repeated")))
        set_error(campaign->state, examined, "its run was violated in the hunt, but not when it was repeated");
}

static void take_kept(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    struct tc_hunt *hunt = campaign->state;
    json_t *examined = end->owner;
    if (end->state == TC_BATCH_FAILED)
        set_error(hunt, examined, end->error.text);
    if (!tc_json_has(get(end->outcome, "first"), "attack") || !tc_json_has(get(end->outcome, "first"), "finding"))
        return;
    json_object_update(examined, end->outcome);
    const bool is_spare = tc_json_true(examined, "is_met") && tc_json_integer(hunt->spec, "stop_after") > 0;
    if (tc_draws_has_schedules(hunt->spec) && (tc_json_true(hunt->spec, "find_only") || is_spare))
        return;
    tc_triage_add(campaign, choose_kind(hunt->spec),
                  (struct tc_test_batch){.name = basename(end->dir),
                                         .tests = make_triage_spec(hunt, get(examined, "first")),
                                         .take = take_triage,
                                         .owner = examined,
                                         .dir = campaign->is_merge ? NULL : end->dir,
                                         .is_dir_made = true,
                                         .need = (enum tc_batch_need)tc_json_integer(hunt->spec, "need")});
}

/* ---- the first batch ---- */

/* The oracle and the rule in lower case, with one dash for all between their words. */
static void name_finding(const json_t *finding, char name[static NAME_SIZE])
{
    const char *const parts[] = {tc_json_string(finding, "oracle"), "-", tc_json_string(finding, "rule")};
    size_t len = 0;
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++)
        for (const char *at = parts[i]; *at && len + 1 < NAME_SIZE; at++) {
            if (isascii(*at) && isalnum(*at))
                name[len++] = (char)tolower(*at);
            else if (len > 0 && name[len - 1] != '-')
                name[len++] = '-';
        }
    name[len > 0 && name[len - 1] == '-' ? len - 1 : len] = 0;
}

/* Its hints are the spec of the triage, with the finding's `number`. */
static json_t *keep_finding(const struct tc_job *job, struct tc_error *err)
{
    char name[NAME_SIZE], dir[PATH_MAX];
    struct tc_job inside = *job;
    const struct tc_attempt attempt = {.job = &inside,
                                       .mode = TC_ATTEMPT_WRITTEN,
                                       .attack = get(job->hints, "attack"),
                                       .finding = get(job->hints, "finding")};
    int64_t number = tc_json_integer(job->hints, "number");
    name_finding(attempt.finding, name);
    do
        (void)snprintf(dir, sizeof dir, "%s/found/%" PRId64 "-%s", job->dir, number++, name);
    while (access(dir, F_OK) == 0);
    inside.spec = job->hints;
    inside.dir = dir;
    if (tc_files_mark(dir, err) < 0)
        return NULL;
    json_t *outcome = tc_draws_has_schedules(job->spec) ? tc_kind_schedule.run(&attempt, err) : json_object();
    json_object_set_new(outcome, "dir", json_string_nocheck(dir));
    json_object_set(outcome, "first", get(job->hints, "origin"));
    return outcome;
}

static void show_finding(const struct tc_hunt *hunt, const char *id, const json_t *record)
{
    const json_t *finding = get(get(record, "first"), "finding");
    const char *rule = tc_json_string(finding, "rule");
    TC_AUTO(tc_buf) line = {0};
    tc_buf_format(&line, "%s%s%s%s in run %" PRId64 ", after %.1f s", tc_json_string(finding, "oracle"),
                  *rule ? " (" : "", rule, *rule ? ")" : "", tc_json_integer(record, "first_run"),
                  tc_json_number(record, "first_seconds"));
    if (!hunt->campaign->is_merge)
        tc_campaign_show_found(hunt->campaign, id, tc_buf_get(&line));
}

/* Where the earliest run is the same in all shards and jobs, it is the one to examine. False: none is needed. */
static bool examine_finding(struct tc_hunt *hunt, const char *id, bool is_met)
{
    json_t *record = get(get_listed(hunt), id), *first = get(record, "first");
    if (tc_known_has(id) || get(hunt->examined, id) || !get(first, "attack") || !get(first, "finding"))
        return false;
    json_t *examined = json_pack("{s:O, s:b}", "first", first, "is_met", is_met),
           *hints = make_triage_spec(hunt, first);
    json_object_set_new(hunt->examined, id, examined);
    tc_json_set(hints, "number", tc_json_count(json_object_size(hunt->examined)));
    show_finding(hunt, id, record);
    const bool is_earliest = !tc_draws_has_lives(hunt->spec) && !is_met;
    tc_campaign_add(hunt->campaign,
                    &(struct tc_test_batch){.name = id,
                                            .tests = is_earliest ? json_incref(get(first, "run")) : NULL,
                                            .hints = hints,
                                            .work = keep_finding,
                                            .take = take_kept,
                                            .owner = examined,
                                            .need = (enum tc_batch_need)tc_json_integer(hunt->spec, "need"),
                                            .rank = -1,
                                            .is_closing = true,
                                            .is_everywhere = true});
    return true;
}

/* ---- the list ---- */

static bool has_room(const struct tc_hunt *hunt, const char *id)
{
    size_t known = 0;
    for (void *at = json_object_iter(get_listed(hunt)); at; at = json_object_iter_next(get_listed(hunt), at))
        known += tc_known_has(json_object_iter_key(at));
    return json_object_size(get_listed(hunt)) < TC_DRAWS_FINDINGS_MAX && (!tc_known_has(id) || known < KNOWN_MAX);
}

/* A trial may have many findings that follow from its first one, so it adds no more than --stop-after asks for. */
static void add_finding(struct tc_hunt *hunt, const char *id, json_t *record, double seconds, bool counts)
{
    const size_t stop_after = (size_t)tc_json_integer(hunt->spec, "stop_after");
    const bool is_late = counts && stop_after > 0 && json_object_size(hunt->counted) >= stop_after;
    const bool is_listed = get(get_listed(hunt), id) != NULL;
    if (!is_listed && is_late && !tc_json_true(hunt->spec, "by_schedules"))
        return;
    if (counts)
        tc_json_set(hunt->counted, id, json_true());
    json_auto_t *part =
        is_listed || has_room(hunt, id)
            ? json_pack("{s:{s:O}}", "findings", id, record)
            : json_pack("{s:I}", "lost", (json_int_t)(tc_known_has(id) ? 0 : tc_json_integer(record, "runs")));
    tc_sums_add(hunt->tally, part, seconds);
}

void tc_findings_add(struct tc_hunt *hunt, json_t *outcome, double seconds, bool is_survey)
{
    const char *id;
    json_t *record;
    json_auto_t *others = json_copy(outcome);
    json_object_del(others, "findings");
    tc_sums_add(hunt->tally, others, seconds);
    json_object_foreach(get(outcome, "findings"), id, record)
    {
        add_finding(hunt, id, record, seconds, !is_survey && tc_draws_is_new(id, record));
        if (!hunt->campaign->is_merge)
            (void)examine_finding(hunt, id, false);
    }
}

/* They are listed only now, so that the findings of the search do not depend on when a triage has ended. */
static void list_met(struct tc_hunt *hunt, const json_t *examined, json_t *ids)
{
    const char *id;
    json_t *entry, *run = get(get(examined, "first"), "run");
    json_object_foreach(get(get(examined, "triage"), "met"), id, entry)
    {
        json_auto_t *part = json_object(), *origin = json_copy(entry);
        if (get(get_listed(hunt), id))
            continue;
        json_object_set(origin, "run", run);
        tc_sums_add_finding(part, tc_draws_get_strategy(hunt->spec, (uint64_t)json_integer_value(run)), origin,
                            get(entry, "finding"));
        add_finding(hunt, id, get(get(part, "findings"), id), tc_campaign_get_seconds(hunt->campaign), false);
        tc_json_set(ids, id, json_true());
    }
}

bool tc_findings_examine_rest(struct tc_hunt *hunt)
{
    const char *id;
    json_t *value;
    json_auto_t *met = json_object();
    bool has_added = false;
    json_object_foreach(get_listed(hunt), id, value) if (tc_draws_has_schedules(hunt->spec))
        list_met(hunt, get(hunt->examined, id), met);
    json_object_foreach(get_listed(hunt), id, value) has_added |= examine_finding(hunt, id, get(met, id) != NULL);
    return has_added;
}
