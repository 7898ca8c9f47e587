/* What a gate could not test. The suite must name each such case or part in `untested`, or the gate is inconclusive. */
#include "findings.h"

#include "compare.h"
#include "proxy/base/fault_kinds.h"
#include "reports/out.h"
#include "reports/page/html_links.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define ENDED_BY "ended by " /* begins the part of a case that a known finding has ended */

void tc_gate_omit(struct tc_gate_case *c, const char *part, const char *format, ...)
{
    char reason[sizeof c->need];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(reason, sizeof reason, format, arguments);
    va_end(arguments);
    if (!c->omissions)
        c->omissions = json_object();
    json_object_set_new_nocheck(c->omissions, part, tc_json_text(reason));
    if (!*part)
        memcpy(c->need, reason, sizeof reason);
}

/* ---- a run that has ended ---- */

/* Why the run found that its attack does not apply; NULL: it did not. A claim that the suite requires does not count.
 */
static const char *find_inapplicable(const struct tc_gate_run *run, const char *required)
{
    for (size_t i = 0; run->verdict == TC_GATE_INCONCLUSIVE && i < json_array_size(run->claims); i++) {
        const json_t *claim = json_array_get(run->claims, i);
        if (tc_json_is(claim, "outcome", "open") && !tc_list_has(required, tc_json_string(claim, "name")) &&
            (tc_json_is(claim, "name", "applicable") || tc_json_is(claim, "cause", "not-applicable")))
            return tc_json_string(claim, "text");
    }
    return NULL;
}

/* Such a test decides by the protocol's description whether it applies. Other attacks go by what they see, which may be
 * a bug. */
static bool is_conformance_test(const struct tc_gate_request *request, const struct tc_gate_run *run)
{
    const struct tc_suite_case *what = &request->cases[run->at];
    char path[TC_SUBPATH_MAX];
    for (size_t i = 0; i < json_array_size(run->claims); i++)
        if (tc_json_is(json_array_get(run->claims, i), "name", "traitor")) /* the cluster allows it none */
            return false;
    snprintf(path, sizeof path, "%.400s/conformance/%.200s.lua", request->library,
             what->attack ? what->attack : what->entry->scenario);
    return access(path, F_OK) == 0;
}

void tc_gate_check_fit(const struct tc_gate_request *request, const char *dir, struct tc_gate_case *c,
                       struct tc_gate_run *run)
{
    TC_AUTO(tc_buf) refusal = {0};
    const char *inapplicable = find_inapplicable(run, request->cases[run->at].entry->require);
    const bool was_ignored = run->verdict == TC_GATE_INCONCLUSIVE && run->can_repeat && c->may_need_sign &&
                             run->attempt == request->suite->repeats;
    if (run->step) /* its script may be wrong */
        return;
    if (inapplicable && is_conformance_test(request, run))
        snprintf(c->need, sizeof c->need, "%s", inapplicable);
    else if (inapplicable)
        tc_gate_omit(c, "", "%s", inapplicable);
    else if (was_ignored)
        tc_gate_omit(c, "", "the replicas ignored its lies, and the protocol file has no `sign`");
    else if (tc_out_read(dir, TC_HTML_UNFIT_FILE, TC_ERROR_TEXT_MAX, &refusal, NULL) == 0)
        tc_gate_omit(c, "", "%s", tc_buf_get(&refusal));
    else
        return;
    run->verdict = TC_GATE_UNTESTED;
}

/* ---- the end of the gate ---- */

static void add_entry(struct tc_gate_result *result, const char *name, const char *reason, bool is_named,
                      const char *finding)
{
    json_t *entry = json_object();
    tc_json_set(entry, "name", tc_json_text(name));
    tc_json_set(entry, "reason", tc_json_text(reason));
    tc_json_set(entry, "named", json_boolean(is_named));
    if (finding)
        tc_json_set(entry, "finding", tc_json_text(finding));
    json_array_append_new(result->omissions, entry);
}

static void write_name(const char *whole, const char *part, char name[static TC_SUITE_UNTESTED_NAME_MAX])
{
    snprintf(name, TC_SUITE_UNTESTED_NAME_MAX, "%s%s%s", whole, *part ? ": " : "", part);
}

/* A line has the name of the case or of its entry, and covers either all parts or one. */
static bool is_named(const struct tc_gate_request *request, const struct tc_gate_result *result, uint32_t at,
                     const char *part)
{
    char name[TC_SUITE_UNTESTED_NAME_MAX];
    const struct tc_gate_case *c = &result->cases[at];
    const char *const wholes[] = {c->name, c->is_finding ? c->name : request->cases[at].entry->scenario};
    for (size_t i = 0; i < sizeof wholes / sizeof *wholes; i++) {
        write_name(wholes[i], part, name);
        if (tc_suite_has_untested(request->suite, wholes[i]) || tc_suite_has_untested(request->suite, name))
            return true;
    }
    return false;
}

/* A finding that needs no fault would have ended the run whatever its attack did. */
static const struct tc_tracked *find_premature(const struct tc_gate_findings *findings, const struct tc_gate_run *run)
{
    for (uint32_t i = 0; run->ended_by && !run->is_repeated && i < findings->count; i++) {
        const struct tc_tracked *tracked = findings->items[i];
        if (strcmp(tracked->name, run->ended_by) == 0)
            return run->lacks_own_check || (tracked->file.needs & TC_MIX_BIT(0)) ? tracked : NULL;
    }
    return NULL;
}

/* A case that a new finding has ended fails anyway. It is listed so that one --accept can write its line, too. */
static void omit_ended(const struct tc_gate_request *request, struct tc_gate_result *result, struct tc_gate_run *run)
{
    static const char reason[] = "that known finding ends it before its own check";
    char part[TC_SUITE_CASE_MAX + sizeof ENDED_BY], name[TC_SUITE_UNTESTED_NAME_MAX];
    struct tc_gate_case *c = &result->cases[run->at];
    const struct tc_tracked *tracked = find_premature(request->findings, run);
    if (!tracked)
        return;
    snprintf(part, sizeof part, ENDED_BY "%s", tracked->name);
    write_name(c->name, part, name);
    if (run->verdict == TC_GATE_KNOWN) {
        run->verdict = TC_GATE_UNTESTED;
        tc_gate_omit(c, part, reason);
        snprintf(c->need, sizeof c->need, "the known finding %.200s ends it before its own check", tracked->name);
    } else if (!tracked->is_committed) {
        add_entry(result, name, reason, is_named(request, result, run->at, part), tracked->name);
    }
}

/* Makes the case inconclusive, by a run that says what is missing. */
static int fail_case(struct tc_gate_result *result, uint32_t at, const char *name, const char *reason,
                     struct tc_error *err)
{
    char text[TC_ERROR_TEXT_MAX];
    snprintf(text, sizeof text, "\"%s\" was not tested: %s", name, reason);
    const int status = tc_gate_add_finding(result, at, TC_GATE_INCONCLUSIVE, NULL, text, NULL, err);
    if (status < 0)
        return status;
    struct tc_gate_run *run = &result->runs[result->run_count - 1];
    run->exit_code = -1;
    run->summary.outcome = TC_SUMMARY_INCONCLUSIVE;
    tc_buf_add(&run->summary.headline, "not all of the suite could be tested");
    tc_buf_format(&run->summary.happened, "%s.", text);
    tc_buf_add(&run->summary.check, "Supply what is missing. If the suite is to pass without it, accept the omission, "
                                    "which names it in the suite's `untested`.");
    return 0;
}

int tc_gate_judge_omissions(const struct tc_gate_request *request, struct tc_gate_result *result, struct tc_error *err)
{
    int status = 0;
    result->omissions = json_array();
    for (uint32_t i = 0; i < result->run_count; i++)
        omit_ended(request, result, &result->runs[i]);
    for (uint32_t at = 0; at < result->case_count; at++) {
        struct tc_gate_case *c = &result->cases[at];
        const json_t *reason;
        const char *part;
        json_object_foreach(c->omissions, part, reason)
        {
            char name[TC_SUITE_UNTESTED_NAME_MAX];
            const bool has_line = is_named(request, result, at, part);
            write_name(c->name, part, name);
            add_entry(result, name, json_string_value(reason), has_line, NULL);
            if (*part)
                tc_gate_remark(&c->remarks, TC_GATE_GAP, NULL, "%s: %s", part, json_string_value(reason));
            if (!has_line && status == 0)
                status = fail_case(result, at, name, json_string_value(reason), err);
        }
    }
    return status;
}
