/* Decides which findings are known, and gives each new one a name. */
#include "suite.h"

#include "oracles/facts/oracle.h"
#include "proxy/base/words.h"
#include "proxy/base/worlds.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <zlib.h>

#define NAME_BYTES 40 /* of a file's name without its checksum, so that Lua's messages show all of it */

/* Takes over the reference. NULL: there is no room, or no file. */
static struct tc_tracked *add_tracked(struct tc_gate *gate, json_t *file)
{
    struct tc_tracked **end = &gate->tracked;
    uint32_t count = 0;
    for (; *end; count++)
        end = &(*end)->later;
    struct tc_tracked *tracked = *end = file && count < TC_FOUND_MAX ? calloc(1, sizeof *tracked) : NULL;
    if (!tracked) {
        gate->findings.is_incomplete = true;
        json_decref(file);
        return NULL;
    }
    tracked->file = file;
    tracked->pending = json_array();
    tracked->rates.is_single = tc_json_true(gate->spec, "is_single");
    tracked->rates.has_base =
        tc_json_has(gate->spec, "against") && tc_world_of(tc_json_string(file, "world"))->has_processes;
    return tracked;
}

void tc_gate_track(struct tc_gate *gate)
{
    TC_JSON_EACH (file, json_object_get(gate->spec, "known")) {
        struct tc_tracked *tracked = add_tracked(gate, json_deep_copy(file));
        if (!tracked)
            return;
        tracked->needs = tc_json_has(file, "preceded_by") ? tc_found_read_mixes(file) : 0;
        tracked->rates.is_committed = true;
        tracked->rates.is_fixed = tc_json_has(file, "fixed");
        tracked->rates.stated.shown = (uint32_t)tc_json_integer(file, "shown");
        tracked->rates.stated.runs = (uint32_t)tc_json_integer(file, "runs");
        tracked->rates.passes_asked = (uint32_t)tc_json_integer(gate->spec, "passes");
    }
}

enum tc_found_state tc_tracked_get_state(const struct tc_gate *gate, const struct tc_tracked *tracked)
{
    const char *last_day = tc_json_string(tracked->file, "expires");
    if (!tracked->rates.is_committed)
        return TC_FOUND_NEW;
    if (tracked->rates.is_fixed)
        return TC_FOUND_RETURNED;
    return *last_day && strcmp(tc_json_string(gate->spec, "today"), last_day) > 0 ? TC_FOUND_EXPIRED : TC_FOUND_KNOWN;
}

/* While the needs of a committed file are unknown, any fault will do. */
tc_mixes tc_tracked_get_needs(const struct tc_tracked *tracked)
{
    return tracked->needs != 0 ? tracked->needs : ~TC_MIX_BIT(0);
}

struct tc_found *tc_tracked_get_entry(const struct tc_gate *gate, const struct tc_tracked *tracked)
{
    for (uint32_t i = 0; i < gate->findings.count; i++)
        if (tc_json_is(tracked->file, "path", tc_buf_get(&gate->findings.items[i].file)))
            return &gate->findings.items[i];
    return NULL;
}

/* ---- files of format 1, which have no `needs`, and no words for a replica's standing and a restart ---- */

static void delete_word(char *id, const char *word)
{
    char *at = strstr(id, word);
    if (at)
        memmove(at, at + strlen(word), strlen(at + strlen(word)) + 1);
}

static bool had_cause(const char *id, const char *stored)
{
    char earlier[TC_IDENTITY_MAX];
    (void)snprintf(earlier, sizeof earlier, "%s", id);
    delete_word(earlier, "/replica-behind");
    delete_word(earlier, "/replica-ahead");
    if (strcmp(earlier, stored) != 0)
        delete_word(earlier, "/after-restart");
    return strcmp(earlier, stored) == 0;
}

static void migrate_file(struct tc_tracked *tracked, const json_t *findings)
{
    const char *cause = tc_json_string(tracked->file, "cause");
    const json_t *own = tc_json_find(findings, "id", cause);
    TC_JSON_EACH (found, findings)
        if (!own && tc_json_integer(tracked->file, "format") == 1 && had_cause(tc_json_string(found, "id"), cause))
            own = found;
    if (!own || tracked->needs != 0)
        return;
    tracked->needs = tc_found_read_mixes(own);
    tc_json_set_text(tracked->file, "cause", tc_json_string(own, "id"));
}

void tc_gate_migrate(struct tc_gate *gate)
{
    for (struct tc_tracked *t = gate->tracked; t && t->rates.is_committed; t = t->later)
        TC_JSON_EACH (trial, t->pending)
            TC_JSON_EACH (outcome, json_object_get(trial, "outcomes"))
                migrate_file(t, json_object_get(outcome, "findings"));
}

/* ---- the file that fits a finding ---- */

/* The same cause in another program is another bug. */
static bool has_cause(const struct tc_tracked *tracked, const struct tc_found *found, const char *subject)
{
    return tc_json_is(tracked->file, "cause", tc_buf_get(&found->id)) && tc_json_is(tracked->file, "subject", subject);
}

/* A committed finding fits only if the run had the faults that it needs. A new one takes in every mix of faults. */
static bool fits(const struct tc_tracked *tracked, const struct tc_found *found, const char *subject)
{
    return has_cause(tracked, found, subject) &&
           (!tracked->rates.is_committed || tc_mixes_cover(tc_tracked_get_needs(tracked), found->mixes));
}

/* A known finding comes first. Of two, the one that needs more does, so that a new file takes no runs from another. */
static struct tc_tracked *find_tracked(const struct tc_gate *gate, const struct tc_found *found, const char *subject)
{
    struct tc_tracked *best = NULL;
    for (struct tc_tracked *tracked = gate->tracked; tracked; tracked = tracked->later) {
        if (!fits(tracked, found, subject))
            continue;
        const bool is_beaten = best && (tc_tracked_get_state(gate, best) != TC_FOUND_KNOWN ||
                                        tc_mixes_cover(tc_tracked_get_needs(best), tc_tracked_get_needs(tracked)));
        if (!best || (is_beaten && tc_tracked_get_state(gate, tracked) == TC_FOUND_KNOWN))
            best = tracked;
    }
    return best;
}

/* A trial has none of the suite's settings, but must not fail for what they waive. */
static bool is_waived(const struct tc_gate *gate, const struct tc_found *found, const char *subject)
{
    TC_JSON_EACH (c, gate->cases) {
        const json_t *names = tc_json_is(c, "subject", subject) ? json_object_get(c, "waivers") : NULL;
        if (tc_json_has(names, tc_buf_get(&found->oracle)) || tc_json_has(names, tc_buf_get(&found->rule)))
            return true;
    }
    return false;
}

/* A file of format 1 may fit once its own attack has run, so it counts for every cause that it can turn out to have. */
static bool may_be_known(const struct tc_gate *gate, const struct tc_found *found, const char *subject)
{
    const struct tc_tracked *tracked = find_tracked(gate, found, subject);
    for (const struct tc_tracked *t = gate->tracked; t && !tracked; t = t->later)
        if (t->needs == 0 && had_cause(tc_buf_get(&found->id), tc_json_string(t->file, "cause")))
            tracked = t;
    return tracked && tc_tracked_get_state(gate, tracked) == TC_FOUND_KNOWN;
}

bool tc_gate_show_news(struct tc_gate *gate, const json_t *outcome, const char *subject, bool is_trial)
{
    TC_AUTO(tc_found_list) list = {0};
    bool has_news = tc_json_is(outcome, "status", "violated");
    tc_found_read(json_object_get(outcome, "findings"), &list);
    for (uint32_t i = 0; i < list.count; i++) {
        const struct tc_found *found = &list.items[i];
        const bool is_set_aside = found->state == TC_FOUND_WAIVED || (is_trial && is_waived(gate, found, subject));
        if (is_set_aside || may_be_known(gate, found, subject))
            continue;
        tc_campaign_show_found(gate->campaign, tc_buf_get(&found->id), tc_buf_get(&found->headline));
        has_news = true;
    }
    return has_news;
}

/* ---- new findings ---- */

/* Appends the words of the text with dashes before them. False: some did not fit, or are not ASCII. */
static bool add_words(char *name, const char *text)
{
    size_t used = strlen(name);
    bool is_ascii = true;
    while (*text) {
        size_t len = 0;
        is_ascii &= isascii((unsigned char)*text) != 0;
        while (isalnum((unsigned char)text[len]))
            len++;
        if (len > 0 && used + 1 + len > NAME_BYTES)
            return false;
        if (len > 0)
            name[used++] = '-';
        for (size_t i = 0; i < len; i++)
            name[used++] = (char)tolower((unsigned char)text[i]);
        name[used] = '\0';
        text += len > 0 ? len : 1;
    }
    return is_ascii;
}

static bool is_name_taken(const struct tc_gate *gate, const char *name)
{
    for (const struct tc_tracked *t = gate->tracked; t; t = t->later)
        if (tc_json_is(t->file, "name", name))
            return true;
    return tc_json_has(json_object_get(gate->spec, "taken"), name);
}

/* A name that leaves out a part of the cause gets its checksum, so that two branches do not add the same file for
 * different bugs. */
static void choose_name(const struct tc_gate *gate, const struct tc_found *found, char name[static TC_NAME_MAX])
{
    const char *id = tc_buf_get(&found->id), *slash = strchr(id, '/');
    const size_t harm_len = (size_t)snprintf(name, TC_NAME_MAX, "%s", tc_harm_name(found->harm));
    const bool needs_oracle = found->harm == TC_HARM_SAFETY || found->harm == TC_HARM_OTHER || !slash || !slash[1];
    const char *words = needs_oracle ? id : slash + 1;
    const bool repeats_harm = tc_has_prefix(words, name) && !isalnum((unsigned char)words[harm_len]);
    bool is_free = add_words(name, repeats_harm ? words + harm_len : words) && !is_name_taken(gate, name);
    const size_t len = strlen(name);
    for (unsigned long sum = crc32(0, (const unsigned char *)id, (unsigned)strlen(id)) & 0xffff; !is_free; sum++) {
        (void)snprintf(name + len, TC_NAME_MAX - len, "-%04lx", sum);
        is_free = !is_name_taken(gate, name);
    }
}

/* `origin` is the case or the tried file, which has the replicas. `words` are those of its run. */
static struct tc_tracked *track_new(struct tc_gate *gate, const struct tc_found *found, const json_t *origin,
                                    json_t *words)
{
    char name[TC_NAME_MAX];
    choose_name(gate, found, name);
    json_t *file = json_pack("{ss so so sb s{sO s[] sO*}}", "name", name, "cause", tc_json_text(tc_buf_get(&found->id)),
                             "path", json_sprintf("%s/" TC_GATE_FINDINGS "/%s.lua", gate->campaign->dir, name),
                             "can_try", tc_json_true(origin, "can_measure"), "hints", "words", words, "dirs", "cluster",
                             json_object_get(origin, "cluster"));
    tc_json_share(file, origin, "subject cluster protocol world can_measure");
    return add_tracked(gate, file);
}

/* ---- the findings of an outcome ---- */

static void mark_seen(const struct tc_gate *gate, struct tc_tracked *tracked, const json_t *outcome,
                      struct tc_found *found)
{
    tracked->rates.is_seen = true;
    found->state = tc_tracked_get_state(gate, tracked);
    tc_buf_add(&found->name, tc_json_string(tracked->file, "name"));
    tc_buf_add(&found->file, tc_json_string(tracked->file, "path"));
    if (tracked->rates.is_committed)
        return;
    tracked->needs = tc_mixes_reduce(tracked->needs | found->mixes);
    json_array_append(json_object_get(json_object_get(tracked->file, "hints"), "dirs"),
                      json_object_get(outcome, "directory"));
    for (const struct tc_tracked *t = gate->tracked; t && found->status.len == 0; t = t->later)
        if (t->rates.is_committed && has_cause(t, found, tc_json_string(tracked->file, "subject")))
            tc_buf_format(&found->status,
                          "%s has this cause, but needs faults that had not taken place here, or were over",
                          tc_json_string(t->file, "path"));
}

/* A changed reaction has no file, because an update of the map accepts it. */
bool tc_gate_classify(struct tc_gate *gate, const json_t *origin, struct tc_tracked *tried, json_t *words,
                      json_t *outcome)
{
    TC_AUTO(tc_found_list) list = {0};
    const char *subject = tc_json_string(origin, "subject");
    bool has_added = false;
    json_object_update(gate->healthy, json_object_get(outcome, "healthy"));
    tc_found_read(json_object_get(outcome, "findings"), &list);
    for (struct tc_found *found = list.items; found && found < list.items + list.count; found++) {
        const bool is_own = tried && tried->rates.is_committed && fits(tried, found, subject);
        struct tc_tracked *tracked = is_own ? tried : find_tracked(gate, found, subject);
        found->subject = subject;
        if (tried && !tracked && is_waived(gate, found, subject))
            found->state = TC_FOUND_WAIVED;
        if (!tried || !tracked)
            tc_found_add_case(found, tc_json_string(origin, tried ? "case" : "name"));
        if (found->state == TC_FOUND_WAIVED || tc_has_prefix(tc_buf_get(&found->id), TC_FOUND_CHANGED))
            continue;
        if (tracked || (tracked = track_new(gate, found, origin, words)))
            mark_seen(gate, tracked, outcome, found);
    }
    tc_found_sort(&list);
    tc_json_set(outcome, "classified", tc_found_write(&list));
    if (tried && list.count > 0 && tc_found_fails(list.items) && !tc_json_has(tried->file, "failing"))
        tc_json_set_text(tried->file, "failing", tc_buf_get(&list.items->id));
    for (struct tc_found *found = list.items; found && found < list.items + list.count; found++)
        if (!tried || (found->state != TC_FOUND_WAIVED && !tc_found_has(&gate->findings, found)))
            has_added |= tc_found_add(&gate->findings, found) != NULL;
    return has_added;
}
