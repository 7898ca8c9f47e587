/* Tracks a gate's findings, and decides which findings of a run are known. */
#include "findings.h"

#include "reports/out.h"
#include "reports/page/found_run.h"
#include "reports/result_read.h"

#include <ctype.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <zlib.h>

#define NAME_BYTES 40 /* of a file's name without its checksum, so that Lua's messages show all of it */

/* The replicas that a finding is about. The same cause in another program is another bug. */
struct replicas {
    const char *cluster, *protocol;
};

static struct replicas get_replicas(const struct tc_suite_case *c)
{
    return (struct replicas){c->entry->cluster, c->protocol[0] ? c->protocol : tc_protocols[0]->name};
}

static bool is_about(const struct tc_gate_findings *findings, const struct tc_finding_file *file, struct replicas of)
{
    if (!file->cluster[0] || !of.cluster[0])
        return !file->cluster[0] && !of.cluster[0] && strcmp(file->protocol, of.protocol) == 0;
    return findings->cluster || tc_gate_is_same_file(file->cluster, of.cluster);
}

static bool has_cause(const struct tc_gate_findings *findings, const struct tc_tracked *tracked, const char *id,
                      struct replicas of)
{
    return strcmp(tracked->file.cause, id) == 0 && is_about(findings, &tracked->file, of);
}

/* A committed finding fits only if the run had the faults that it needs. A new one takes in every mix of faults. */
static bool fits(const struct tc_gate_findings *findings, const struct tc_tracked *tracked,
                 const struct tc_found *found, struct replicas of)
{
    return has_cause(findings, tracked, tc_buf_get(&found->id), of) &&
           (!tracked->is_committed || tc_mixes_cover(tc_tracked_get_needs(tracked), found->mixes));
}

/* A known finding comes first. Of two, the one that needs more does, so that a new file takes no runs from another. */
static bool fits_better(const struct tc_tracked *tracked, const struct tc_tracked *other)
{
    return tc_tracked_get_state(tracked) == TC_FOUND_KNOWN &&
           (tc_tracked_get_state(other) != TC_FOUND_KNOWN ||
            tc_mixes_cover(tc_tracked_get_needs(other), tc_tracked_get_needs(tracked)));
}

static struct tc_tracked *find_tracked(const struct tc_gate_findings *findings, const struct tc_found *found,
                                       struct replicas of)
{
    struct tc_tracked *best = NULL;
    for (uint32_t i = 0; i < findings->count; i++)
        if (fits(findings, findings->items[i], found, of) && (!best || fits_better(findings->items[i], best)))
            best = findings->items[i];
    return best;
}

static struct tc_tracked *add_tracked(struct tc_gate_findings *findings)
{
    struct tc_tracked *tracked = findings->count < TC_FOUND_MAX ? calloc(1, sizeof *tracked) : NULL;
    if (tracked)
        findings->items[findings->count++] = tracked;
    return tracked;
}

void tc_gate_findings_free(struct tc_gate_findings *findings)
{
    while (findings->count > 0)
        free(findings->items[--findings->count]);
    json_decref(findings->healthy);
    findings->healthy = NULL;
}

enum tc_found_state tc_tracked_get_state(const struct tc_tracked *tracked)
{
    if (!tracked->is_committed)
        return TC_FOUND_NEW;
    if (tracked->file.fixed[0])
        return TC_FOUND_RETURNED;
    return tc_gate_has_expired(tracked->file.expires) ? TC_FOUND_EXPIRED : TC_FOUND_KNOWN;
}

bool tc_tracked_has_command(const struct tc_tracked *tracked, const char *command)
{
    return strcmp(tc_shell_word(&tracked->file.command, 0), command) == 0;
}

struct tc_found *tc_tracked_get_entry(const struct tc_tracked *tracked, const struct tc_gate_result *result)
{
    for (uint32_t i = 0; i < result->findings.count; i++)
        if (strcmp(tc_buf_get(&result->findings.items[i].file), tracked->file.path) == 0)
            return &result->findings.items[i];
    return NULL;
}

/* ---- committed files ---- */

/* A case with the file's replicas, in its world if there is one. */
static const struct tc_suite_case *find_case(const struct tc_gate_request *request, const struct tc_finding_file *file)
{
    const struct tc_suite_case *found = NULL;
    for (uint32_t i = 0; i < request->first_compared && !(found && tc_world_is_same(found->world, file->world)); i++)
        if (is_about(request->findings, file, get_replicas(&request->cases[i])))
            found = &request->cases[i];
    return found;
}

static bool is_exclusive(const struct tc_gate_request *request, const struct tc_finding_file *file)
{
    static struct tc_suite_entry entry;
    const struct tc_gate_findings *findings = request->findings;
    const struct tc_suite_case c = {.entry = &entry, .world = findings->world ? findings->world : file->world};
    snprintf(entry.cluster, sizeof entry.cluster, "%s", findings->cluster ? findings->cluster : file->cluster);
    return tc_gate_is_exclusive(request, &c);
}

static int track_file(const struct tc_gate_request *request, const struct tc_finding_file *file, bool can_try,
                      struct tc_error *err)
{
    struct tc_gate_findings *findings = request->findings;
    const struct tc_tracked *twin = NULL;
    for (uint32_t i = 0; i < findings->count; i++)
        if (has_cause(findings, findings->items[i], file->cause, (struct replicas){file->cluster, file->protocol}) &&
            findings->items[i]->file.needs == file->needs)
            twin = findings->items[i];
    if (twin && findings->cluster)
        return 0; /* --cluster has made one cluster of two */
    if (twin)
        return tc_error_set(err, TC_EUSAGE, "%s:1: %s has the same cause; delete one of these files", file->path,
                            twin->file.path);
    struct tc_tracked *tracked = add_tracked(findings);
    if (!tracked)
        return tc_error_set(err, TC_EMEMORY, "out of memory");
    const char *name = basename(file->path), *suffix = strrchr(name, '.');
    snprintf(tracked->name, sizeof tracked->name, "%.*s", suffix ? (int)(suffix - name) : INT_MAX, name);
    snprintf(tracked->case_name, sizeof tracked->case_name, "finding %.240s", tracked->name);
    tracked->file = *file;
    tracked->is_committed = true;
    tracked->is_edited = file->scripts != 0 && file->scripts != tc_tracked_sum_scripts(tracked);
    tracked->can_try = can_try;
    tracked->is_exclusive = can_try && is_exclusive(request, file);
    return 0;
}

int tc_gate_track(const struct tc_gate_request *request, const struct tc_finding_file *files, uint32_t count,
                  struct tc_gate_result *result, struct tc_error *err)
{
    int status = 0;
    request->findings->healthy = json_object();
    for (uint32_t i = 0; status == 0 && i < count; i++) {
        const struct tc_finding_file *file = &files[i];
        const struct tc_suite_case *c = find_case(request, file);
        if (strcmp(tc_harm_name(tc_harm_of(file->harm)), file->harm) != 0)
            status =
                tc_error_set(err, TC_EUSAGE, "%s:%u: harm: expected a word like \"fork\" or \"halt\", found \"%s\"",
                             file->path, file->harm_line, file->harm);
        else if (c || request->findings->is_single)
            status = track_file(request, file, !c || tc_world_is_same(c->world, file->world), err);
        else if (file->cluster[0] && access(file->cluster, F_OK) != 0)
            status = tc_error_set(err, TC_EUSAGE,
                                  "%s:%u: cluster: %s does not exist; write its new path, or delete this finding",
                                  file->path, file->cluster_line, file->cluster);
        else
            tc_gate_note(result, "%s was not used, because it is about %s, which this suite does not run.", file->path,
                         file->cluster[0] ? file->cluster : file->protocol);
    }
    return status;
}

int tc_gate_write_known(const struct tc_gate_request *request, const struct tc_gate_result *result, const char *dir,
                        struct tc_error *err)
{
    TC_AUTO(tc_buf) text = {0};
    for (uint32_t i = 0; i < request->findings->count && !request->findings->is_single; i++)
        if (tc_tracked_get_state(request->findings->items[i]) == TC_FOUND_KNOWN)
            tc_buf_format(&text, "%s\n", request->findings->items[i]->file.cause);
    for (uint32_t i = 0; i < result->findings.count; i++) {
        const struct tc_found *found = &result->findings.items[i];
        if (found->is_short && tc_found_fails(found))
            tc_buf_format(&text, "%s\n", tc_buf_get(&found->id));
    }
    return tc_out_file(dir, TC_GATE_KNOWN_FILE, &text, err);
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

static bool is_name_taken(const struct tc_gate_findings *findings, const struct tc_tracked *tracked)
{
    char path[PATH_MAX];
    for (uint32_t i = 0; i < findings->count; i++)
        if (findings->items[i] != tracked && strcmp(findings->items[i]->name, tracked->name) == 0)
            return true;
    snprintf(path, sizeof path, "%s/%s.lua", findings->dir, tracked->name);
    return access(path, F_OK) == 0;
}

/* A name that leaves out a part of the cause gets its checksum, so that two branches do not add the same file for
 * different bugs. */
static void choose_name(const struct tc_gate_findings *findings, struct tc_tracked *tracked, enum tc_harm harm)
{
    const char *id = tracked->file.cause, *slash = strchr(id, '/');
    snprintf(tracked->name, sizeof tracked->name, "%s", tc_harm_name(harm));
    const bool needs_oracle = harm == TC_HARM_SAFETY || harm == TC_HARM_OTHER || !slash || !slash[1];
    const char *words = needs_oracle ? id : slash + 1;
    const size_t harm_len = strlen(tracked->name);
    const bool repeats_harm = strncmp(words, tracked->name, harm_len) == 0 && !isalnum((unsigned char)words[harm_len]);
    const bool is_whole = add_words(tracked->name, repeats_harm ? words + harm_len : words);
    const size_t len = strlen(tracked->name);
    unsigned long checksum = crc32(0, (const unsigned char *)id, (unsigned)strlen(id)) & 0xffff;
    if (is_whole && !is_name_taken(findings, tracked))
        return;
    do
        snprintf(tracked->name + len, sizeof tracked->name - len, "-%04lx", checksum++);
    while (is_name_taken(findings, tracked));
}

/* Completes a new finding that has its replicas and its attack. */
static void name_new(const struct tc_gate_request *request, const struct tc_gate_result *result,
                     const struct tc_found *found, struct tc_tracked *tracked)
{
    struct tc_finding_file *file = &tracked->file;
    snprintf(file->cause, sizeof file->cause, "%s", tc_buf_get(&found->id));
    choose_name(request->findings, tracked, found->harm);
    snprintf(file->path, sizeof file->path, "%.440s/" TC_GATE_FINDINGS "/%.50s.lua", result->dir, tracked->name);
    tracked->is_exclusive = is_exclusive(request, file);
}

static struct tc_tracked *track_of_case(const struct tc_gate_request *request, const struct tc_gate_result *result,
                                        const struct tc_gate_run *run, const struct tc_found *found)
{
    const struct tc_suite_case *c = &request->cases[run->at];
    struct tc_error ignored = {0};
    struct tc_tracked *tracked = add_tracked(request->findings);
    if (!tracked)
        return NULL;
    snprintf(tracked->case_name, sizeof tracked->case_name, "%s", c->name);
    snprintf(tracked->file.cluster, sizeof tracked->file.cluster, "%s", c->entry->cluster);
    snprintf(tracked->file.protocol, sizeof tracked->file.protocol, "%s", get_replicas(c).protocol);
    tracked->file.world = c->world;
    tc_tracked_set_attack(tracked, run->repeat ? run->repeat : "", result);
    /* A cluster that runs already keeps the damage of each trial. */
    const struct tc_scenario *scenario = tc_gate_load_scenario(request, c, &ignored);
    tracked->can_try = scenario && (scenario->cluster.start || scenario->cluster.commands);
    name_new(request, result, found, tracked);
    return tracked;
}

/* A further finding of a trial has the same attack. Those of a hunt keep its seed, too, so that they share their
 * trials. */
static struct tc_tracked *track_of_trial(const struct tc_gate_request *request, const struct tc_gate_result *result,
                                         const struct tc_tracked *tried, uint64_t seed, const struct tc_found *found)
{
    const struct tc_finding_file *from = &tried->file;
    struct tc_tracked *tracked = add_tracked(request->findings);
    if (!tracked)
        return NULL;
    memcpy(tracked->case_name, tried->case_name, sizeof tracked->case_name);
    memcpy(tracked->file.cluster, from->cluster, sizeof from->cluster);
    memcpy(tracked->file.protocol, from->protocol, sizeof from->protocol);
    memcpy(tracked->script, tried->is_committed ? from->path : tried->script, sizeof tracked->script);
    tracked->script_at = tried->is_committed ? from->script_at : tried->script_at;
    tracked->file.command = from->command;
    tracked->file.world = from->world;
    tracked->file.seed = tc_tracked_has_command(tried, "hunt") ? from->seed : seed;
    tracked->can_try = !request->findings->is_single;
    name_new(request, result, found, tracked);
    return tracked;
}

/* ---- the findings of a run ---- */

void tc_gate_read_findings(const json_t *json, const char *dir, struct tc_found_list *list)
{
    struct tc_error ignored = {0}; /* the caller finds no verdict then */
    json_auto_t *stored =
        tc_json_has(json, "claims") || tc_result_has_tests(json) ? NULL : tc_result_read(dir, &ignored);
    tc_result_list_findings(tc_result_has_tests(stored) ? stored : json, dir, list);
}

/* A changed reaction has no file, because an update of the map accepts it. */
static bool can_have_file(const struct tc_found *found)
{
    return found->state != TC_FOUND_WAIVED &&
           strncmp(tc_buf_get(&found->id), TC_FOUND_CHANGED, strlen(TC_FOUND_CHANGED)) != 0;
}

static void mark_seen(const struct tc_gate_findings *findings, struct tc_tracked *tracked, struct tc_found *found)
{
    if (!tracked)
        return;
    tracked->is_seen = true;
    found->state = tc_tracked_get_state(tracked);
    tc_buf_add(&found->name, tracked->name);
    tc_buf_add(&found->file, tracked->file.path);
    if (tracked->is_committed)
        return;
    tracked->file.needs = tc_mixes_reduce(tracked->file.needs | found->mixes);
    const struct replicas of = {tracked->file.cluster, tracked->file.protocol};
    for (uint32_t i = 0; found->status.len == 0 && i < findings->count; i++)
        if (findings->items[i]->is_committed && has_cause(findings, findings->items[i], tracked->file.cause, of))
            tc_buf_format(&found->status,
                          "%s has this cause, but needs faults that had not taken place here, or were over",
                          findings->items[i]->file.path);
}

void tc_gate_classify(const struct tc_gate_request *request, const struct tc_gate_result *result,
                      const struct tc_gate_run *run, struct tc_found_list *list)
{
    const struct tc_suite_case *c = &request->cases[run->at];
    for (uint32_t i = 0; i < list->count; i++) {
        struct tc_found *found = &list->items[i];
        tc_found_add_case(found, c->name);
        if (!can_have_file(found))
            continue;
        struct tc_tracked *tracked = find_tracked(request->findings, found, get_replicas(c));
        mark_seen(request->findings, tracked ? tracked : track_of_case(request, result, run, found), found);
    }
    tc_found_sort(list);
}

/* A trial has none of the suite's settings, but must not fail for what they excuse. */
static bool is_excused_in_suite(const struct tc_gate_request *request, const struct tc_tracked *tried,
                                const struct tc_found *found)
{
    for (uint32_t i = 0; i < request->first_compared; i++) {
        const struct tc_suite_case *c = &request->cases[i];
        if (is_about(request->findings, &tried->file, get_replicas(c)) &&
            (tc_list_has(c->entry->waive, tc_buf_get(&found->oracle)) ||
             tc_list_has(c->entry->waive, tc_buf_get(&found->rule))))
            return true;
    }
    return false;
}

void tc_gate_classify_trial(const struct tc_gate_request *request, const struct tc_gate_result *result,
                            struct tc_tracked *tried, uint64_t seed, struct tc_found_list *list)
{
    const struct replicas of = {tried->file.cluster, tried->file.protocol};
    for (uint32_t i = 0; i < list->count; i++) {
        struct tc_found *found = &list->items[i];
        if (!can_have_file(found))
            continue;
        const bool is_own = tried->is_committed && fits(request->findings, tried, found, of);
        struct tc_tracked *tracked = is_own ? tried : find_tracked(request->findings, found, of);
        if (!tracked && is_excused_in_suite(request, tried, found)) {
            found->state = TC_FOUND_WAIVED;
        } else if (!tracked) {
            tracked = track_of_trial(request, result, tried, seed, found);
            tc_found_add_case(found, tried->case_name);
        }
        mark_seen(request->findings, tracked, found);
    }
    tc_found_sort(list);
}

void tc_gate_keep_findings(struct tc_gate_result *result, struct tc_found_list *list)
{
    for (uint32_t i = 0; i < list->count; i++)
        tc_found_add(&result->findings, &list->items[i]);
    result->findings.is_incomplete |= list->is_incomplete;
    tc_found_list_free(list);
}
