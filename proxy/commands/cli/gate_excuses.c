/* Reads what can excuse a case of a gate: known findings, the quarantine, waivers, and the suite's `untested`. */
#include "finding.h"
#include "gate.h"

#include "oracles/metrics/metrics.h"
#include "proxy/base/words.h"
#include "proxy/protocol/registry/registry.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#define BUCKET_NS UINT64_C(100000000)

const char *tc_gate_get_today(void)
{
    static char today[16];
    struct tm utc;
    const time_t now = time(NULL);
    (void)strftime(today, sizeof today, "%Y-%m-%d", gmtime_r(&now, &utc));
    return today;
}

/* ---- thresholds and their quarantine ---- */

/* Whether the threshold could be read in the first case of this entry or with this name. Only families add metrics. */
static int check_condition(const struct tc_gate_files *g, const struct tc_suite_entry *entry, const char *name,
                           const char *metric, const char *condition, struct tc_error *err)
{
    const struct tc_protocol *protocol = tc_protocols[0];
    for (const struct tc_suite_case *c = g->cases; c && c < g->cases + g->case_count && !protocol->own_oracles; c++)
        if ((c->entry == entry || strcmp(c->name, name) == 0) && tc_protocol_find(c->protocol) &&
            tc_protocol_find(c->protocol)->own_oracles)
            protocol = tc_protocol_find(c->protocol);
    const struct tc_cluster cluster = {.n = 4, .f = 1};
    const struct tc_protocol_env env = {.cluster = &cluster};
    struct tc_metrics *metrics = tc_metrics_new(protocol, &env, BUCKET_NS);
    bool is_met;
    double value;
    const int status = metrics ? tc_metrics_threshold(metrics, metric, condition, &is_met, &value, err)
                               : tc_error_set(err, TC_EMEMORY, "out of memory");
    tc_metrics_free(metrics);
    return status;
}

static bool can_hold(const struct tc_gate_files *g, const struct tc_quarantine_entry *e)
{
    static const char *const conditions[] = {"count>0", "value>0", "value>0s"};
    for (size_t i = 0; i < sizeof conditions / sizeof *conditions; i++)
        if (check_condition(g, NULL, e->name, e->finding, conditions[i], &(struct tc_error){0}) == 0)
            return true;
    return tc_list_has(TC_GATE_TIMINGS "," TC_GATE_BASELINE, e->finding);
}

static int add_quarantine(struct tc_gate_files *g, struct tc_error *err)
{
    static struct tc_quarantine q;
    if (tc_quarantine_load(g->library, g->suite.quarantine, &q, err) < 0)
        return err->code;
    tc_gate_hash_file(g, q.path);
    for (const struct tc_quarantine_entry *e = q.entries; e < q.entries + q.count; e++) {
        json_t *c = tc_json_find(json_object_get(g->spec, "cases"), "name", e->name);
        if (!can_hold(g, e))
            return tc_error_set(
                err, TC_EUSAGE,
                "%s:%u: finding: expected the metric of a threshold, \"" TC_GATE_TIMINGS "\" or \"" TC_GATE_BASELINE
                "\", found \"%s\". For a bug, delete this entry, run the "
                "gate and the --accept that it prints, and add to the new file: owner = \"%s\", expires "
                "= \"%s\"",
                q.path, e->line, e->finding, e->owner, e->expires);
        if (strcmp(tc_json_string(g->spec, "today"), e->expires) > 0)
            tc_outcome_note(g->spec, "%s:%u: expired on %s, owner %s: findings of %s in %s count again", q.path,
                            e->line, e->expires, e->owner, e->finding, e->name);
        else if (!c)
            tc_outcome_note(g->spec, "%s:%u: not used: this gate has no case '%s'", q.path, e->line, e->name);
        else
            tc_json_set(tc_outcome_open(c, "quarantine", json_object), e->finding,
                        json_pack("{so so}", "place", json_sprintf("%s:%u", q.path, e->line), "text",
                                  json_sprintf("in quarantine until %s, owner %s%s%s", e->expires, e->owner,
                                               e->reason[0] ? ": " : "", e->reason)));
    }
    return 0;
}

/* ---- waivers ---- */

/* The place of a name that all entries waive is the suite as a whole. */
static void add_waivers(const struct tc_suite *suite, const struct tc_suite_entry *entry, json_t *c)
{
    char list[TC_CLAIM_NAMES_MAX];
    (void)snprintf(list, sizeof list, "%s", entry->waive);
    for (char *rest, *name = strtok_r(list, ",", &rest); name; name = strtok_r(NULL, ",", &rest)) {
        bool is_own = suite->entry_count == 1;
        for (uint32_t i = 0; !is_own && i < suite->entry_count; i++)
            is_own = !tc_list_has(suite->entries[i].waive, name);
        tc_json_set(tc_outcome_open(c, "waivers", json_object), name,
                    is_own && entry->line > 0 ? json_sprintf("%s:%u", suite->path, entry->line)
                                              : tc_json_text(suite->path));
    }
}

/* ---- known findings ---- */

static json_t *describe_finding(const struct tc_gate_files *g, const struct tc_finding_file *file, json_t *subject)
{
    const char *name = basename(file->path), *suffix = strrchr(name, '.'), *cluster = g->a->values[TC_OPTION_CLUSTER];
    char plain[TC_SUITE_CASE_MAX];
    (void)snprintf(plain, sizeof plain, "%.*s", suffix ? (int)(suffix - name) : INT_MAX, name);
    json_t *out = json_pack("{so sO so si si si s[]}", "name", tc_json_text(plain), "subject", subject, "seed",
                            json_sprintf("0x%08" PRIx64, file->seed), "format", (int)file->format, "shown",
                            (int)file->shown, "runs", (int)file->runs, "command");
    const char *const texts[][2] = {
        {"path", file->path},       {"cause", file->cause},     {"harm", file->harm},
        {"summary", file->summary}, {"owner", file->owner},     {"expires", file->expires},
        {"fixed", file->fixed},     {"cluster", file->cluster}, {"world", file->world->name}};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        tc_json_set_text(out, texts[i][0], texts[i][1]);
    for (size_t i = 0; i < file->command.count; i++)
        tc_argv_add(json_object_get(out, "command"), tc_shell_word(&file->command, i), NULL);
    tc_json_set(out, "case", json_sprintf(TC_FOUND_CASE "%s", tc_json_string(out, "name")));
    if (file->needs != 0)
        tc_json_set(out, "preceded_by", tc_found_write_mixes(file->needs));
    const uint32_t scripts = tc_finding_sum_scripts(json_object_get(out, "command"), file->path);
    tc_json_set(out, "is_edited", json_boolean(file->scripts != 0 && file->scripts != scripts));
    /* A pass on another cluster says nothing about the file's own. */
    tc_json_set(out, "can_mark",
                json_boolean(!g->is_single && (!cluster || tc_gate_is_same_file(cluster, file->cluster))));
    tc_json_set(out, "can_measure", json_boolean(!g->is_single && !g->intercepts));
    return out;
}

/* With --cluster, two files can be twins because it has made one cluster of two. */
static int add_finding(struct tc_gate_files *g, const struct tc_finding_file *file, struct tc_error *err)
{
    json_t *known = json_object_get(g->spec, "known");
    json_auto_t *subject = tc_gate_name_subject(g, file->cluster, file->protocol);
    json_auto_t *out = describe_finding(g, file, subject);
    bool is_used = g->is_single, can_try = is_used;
    tc_json_set(tc_outcome_open(g->spec, "taken", json_object), tc_json_string(out, "name"), json_true());
    for (uint32_t i = 0; i < g->case_count; i++)
        if (json_equal(json_object_get(json_array_get(json_object_get(g->spec, "cases"), i), "subject"), subject)) {
            is_used = true;
            can_try |= tc_world_is_same(g->cases[i].world, file->world);
        }
    if (strcmp(tc_harm_name(tc_harm_of(file->harm)), file->harm) != 0)
        return tc_error_set(err, TC_EUSAGE, "%s:%u: harm: expected a word like \"fork\" or \"halt\", found \"%s\"",
                            file->path, file->harm_line, file->harm);
    if (!is_used && file->cluster[0] && access(file->cluster, F_OK) != 0)
        return tc_error_set(err, TC_EUSAGE,
                            "%s:%u: cluster: %s does not exist; write its new path, or delete this finding", file->path,
                            file->cluster_line, file->cluster);
    if (!is_used) {
        tc_outcome_note(g->spec, "%s was not used, because it is about %s, which this suite does not run.", file->path,
                        file->cluster[0] ? file->cluster : file->protocol);
        return 0;
    }
    TC_JSON_EACH (twin, known) {
        const json_t *needs = json_object_get(twin, "preceded_by");
        const bool has_needs = needs ? json_equal(needs, json_object_get(out, "preceded_by")) : file->needs == 0;
        if (has_needs && tc_json_is(twin, "cause", file->cause) &&
            json_equal(json_object_get(twin, "subject"), subject))
            return tc_arguments_has(g->a, TC_OPTION_CLUSTER)
                       ? 0
                       : tc_error_set(err, TC_EUSAGE, "%s:1: %s has the same cause; delete one of these files",
                                      file->path, tc_json_string(twin, "path"));
    }
    tc_json_set(out, "can_try", json_boolean(can_try));
    tc_gate_hash_file(g, file->path);
    for (size_t i = 0; i < file->command.count; i++) {
        const char *word = tc_shell_word(&file->command, i), *suffix = strrchr(word, '.');
        if (suffix && strcmp(suffix, ".lua") == 0)
            tc_gate_hash_file(g, word);
    }
    return json_array_append(known, out) == 0 ? 0 : tc_error_set(err, TC_EMEMORY, "out of memory");
}

static int add_findings(struct tc_gate_files *g, struct tc_error *err)
{
    static struct tc_finding_file single;
    struct tc_finding_file *files = NULL;
    uint32_t count = 1;
    int status = g->is_single ? tc_finding_file_load(g->library, g->a->operands[0], &single, err)
                              : tc_finding_files_load(g->library, g->findings_dir, &files, &count, err);
    for (uint32_t i = 0; status == 0 && i < count; i++) {
        const struct tc_finding_file *file = g->is_single ? &single : &files[i];
        status = tc_command_check_finding(g->library, file, err);
        if (status == 0)
            status = add_finding(g, file, err);
    }
    free(files);
    return status;
}

int tc_gate_add_excuses(struct tc_gate_files *g, struct tc_error *err)
{
    const struct tc_suite *suite = &g->suite;
    for (const struct tc_suite_entry *e = suite->entries; e && e < suite->entries + suite->entry_count; e++)
        for (const struct tc_threshold_spec *t = e->thresholds; t < e->thresholds + e->threshold_count; t++)
            if (check_condition(g, e, "", t->metric, t->condition, err) < 0)
                return tc_error_wrap(err, "%s:%u", suite->path, t->line);
    for (uint32_t i = 0; i < suite->omission_count; i++)
        tc_json_set(tc_outcome_open(g->spec, "named", json_object), suite->omissions[i], json_true());
    for (uint32_t i = 0; i < g->case_count; i++)
        add_waivers(suite, g->cases[i].entry, json_array_get(json_object_get(g->spec, "cases"), i));
    return suite->quarantine[0] && add_quarantine(g, err) < 0 ? err->code : add_findings(g, err);
}
