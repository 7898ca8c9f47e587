/* Finds the waivers that no run needed. Once its bug is fixed, a waiver only hides the next one. */
#include "gate.h"

#include "oracles/judge/judge.h"

#include <stdio.h>
#include <string.h>

static bool has_remark(const struct tc_gate_case *c, const char *name)
{
    for (size_t i = 0; i < json_array_size(c->remarks); i++) {
        const json_t *remark = json_array_get(c->remarks, i);
        const char *kind = tc_json_string(remark, "kind");
        if ((strcmp(kind, TC_GATE_WAIVED) == 0 || strcmp(kind, TC_GATE_SET_ASIDE) == 0) &&
            tc_json_is(remark, "name", basename(name)))
            return true;
    }
    return false;
}

static bool has_finding(const struct tc_gate_result *result, const struct tc_gate_case *c, const char *name)
{
    for (uint32_t i = 0; i < result->findings.count; i++) {
        const struct tc_found *found = &result->findings.items[i];
        if (found->state == TC_FOUND_WAIVED && tc_found_has_case(found, c->name) &&
            (strcmp(tc_buf_get(&found->oracle), name) == 0 || strcmp(tc_buf_get(&found->rule), name) == 0))
            return true;
    }
    return false;
}

/* The results of probes and hunts do not say which claims stayed open in their runs. */
static bool is_claim(const char *name)
{
    const char *const *claim = tc_claim_names;
    while (*claim && strcmp(*claim, name) != 0)
        claim++;
    return *claim != NULL;
}

/* Whether the cases of this entry, or of all if it is NULL, came to a verdict without the waiver. */
static bool is_unused(const struct tc_gate_request *request, const struct tc_gate_result *result,
                      const struct tc_suite_entry *entry, const char *name)
{
    bool has_run = false;
    for (uint32_t i = 0; i < request->first_compared; i++) {
        const struct tc_suite_case *what = &request->cases[i];
        const struct tc_gate_case *c = &result->cases[i];
        if ((entry && what->entry != entry) || c->verdict == TC_GATE_UNTESTED)
            continue;
        if (c->verdict == TC_GATE_SKIPPED || c->verdict == TC_GATE_NOT_RUN || c->verdict == TC_GATE_ERROR ||
            has_remark(c, name) || has_finding(result, c, name) ||
            ((what->is_probe || what->is_hunt) && is_claim(name)))
            return false;
        has_run = true;
    }
    return has_run;
}

static bool is_of_all(const struct tc_suite *suite, const char *name)
{
    for (uint32_t i = 0; i < suite->entry_count; i++)
        if (!tc_list_has(suite->entries[i].waive, name))
            return false;
    return suite->entry_count > 1;
}

/* Notes the unused names of `waive` that belong to this entry alone, or to all entries if it is NULL. */
static void note_unused(const struct tc_gate_request *request, struct tc_gate_result *result,
                        const struct tc_suite_entry *entry, const char *waive)
{
    const struct tc_suite *suite = request->suite;
    char list[TC_CLAIM_NAMES_MAX], place[TC_PATH_MAX + 16];
    TC_AUTO(tc_buf) names = {0};
    snprintf(list, sizeof list, "%s", waive);
    for (char *rest = list; rest && *rest;) {
        const char *name = strsep(&rest, ",");
        if (*name && is_of_all(suite, name) == !entry && is_unused(request, result, entry, name))
            tc_buf_format(&names, "%s\"%s\"", names.len > 0 ? ", " : "", name);
    }
    snprintf(place, sizeof place, "%s", suite->path);
    if (entry && entry->line > 0)
        snprintf(place, sizeof place, "%s:%u", suite->path, entry->line);
    if (names.len > 0)
        tc_gate_note(result, "%s: not used: no run needed to waive %s. A waiver that stays can hide the next bug.",
                     place, tc_buf_get(&names));
}

/* The names that each pattern of `skip` left out in the runs of a case, as keys. Released by the caller. */
static json_t *unite_skipped(const struct tc_gate_result *result, uint32_t at)
{
    json_t *patterns = json_object();
    for (uint32_t run = 0; run < result->run_count; run++) {
        const json_t *list = result->runs[run].at == at ? result->runs[run].skipped : NULL;
        for (size_t i = 0; i < json_array_size(list); i++) {
            const char *pattern = tc_json_string(json_array_get(list, i), "pattern");
            const json_t *names = json_object_get(json_array_get(list, i), "names");
            if (!json_object_get(patterns, pattern))
                tc_json_set(patterns, pattern, json_object());
            for (size_t k = 0; k < json_array_size(names); k++)
                json_object_set_new(json_object_get(patterns, pattern), json_string_value(json_array_get(names, k)),
                                    json_null());
        }
    }
    return patterns;
}

static void note_skipped(struct tc_gate_result *result, uint32_t at)
{
    struct tc_gate_case *c = &result->cases[at];
    json_auto_t *patterns = unite_skipped(result, at);
    for (void *item = json_object_iter(patterns); item; item = json_object_iter_next(patterns, item)) {
        const char *pattern = json_object_iter_key(item);
        json_t *names = json_object_iter_value(item);
        for (void *name = json_object_iter(names); name; name = json_object_iter_next(names, name))
            tc_gate_remark(&c->remarks, TC_GATE_GAP, NULL, "because of skip: %s", json_object_iter_key(name));
        if (json_object_size(names) > 0)
            tc_gate_note(result, "%s: skip \"%s\" left %zu untried, such as \"%s\".", c->scenario, pattern,
                         json_object_size(names), json_object_iter_key(json_object_iter(names)));
        else if (!tc_gate_fails(c->verdict))
            tc_gate_note(result, "%s: not used: skip \"%s\" matched nothing.", c->scenario, pattern);
    }
}

void tc_gate_note_waivers(const struct tc_gate_request *request, struct tc_gate_result *result)
{
    for (uint32_t i = 0; i < request->first_compared; i++)
        note_skipped(result, i);
    if (request->suite->entry_count > 0)
        note_unused(request, result, NULL, request->suite->entries[0].waive);
    for (uint32_t i = 0; i < request->suite->entry_count; i++)
        note_unused(request, result, &request->suite->entries[i], request->suite->entries[i].waive);
}
