/* What the reports say about a case beside its verdict. A remark has one of these kinds:
 *
 *   broken, open     a claim that kept the case from passing
 *   set aside        an oracle that had findings, but was waived
 *   waived           a claim that stayed open, but was waived
 *   not tested       what the protocol file or cluster file lacks for a case or a question
 *   may not repeat   a virtual run that was influenced by real time, with its seed and the cause
 *   repeated         an earlier try, with its seed, the premise that it missed, and its directory
 *   not compared     why the case, or one of its values, was not compared with the baseline
 *   recorded         a map of reactions that the case wrote, and that must be committed
 *   map              what a map shows that fails nothing, such as new fields
 *   replicas         which replicas ran: turncoat's own replicas, or the replicas of a cluster file
 *   judged           how many oracles were tested, and which were not, in the run that tested the fewest oracles
 *   note             a note from a run, or something that a hunt did not test */
#include "gate.h"

#include "reports/json.h"
#include "reports/steps.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define REMARKS_MAX 48 /* of one run or case, not counting claims, replicas and oracles */
#define NAMES_SHOWN 8  /* cases that a group names, unless it is about what a pass leaves out */

static bool has_kind(const json_t *remark, const char *kind)
{
    return tc_json_is(remark, "kind", kind);
}

void tc_gate_remark(json_t **remarks, const char *kind, const char *name, const char *format, ...)
{
    char text[1536];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    for (size_t i = 0; i < json_array_size(*remarks); i++) {
        const json_t *old = json_array_get(*remarks, i);
        if (has_kind(old, kind) && tc_json_is(old, name ? "name" : "text", name ? name : text))
            return;
    }
    if (!*remarks)
        *remarks = json_array();
    json_t *remark = json_object();
    tc_json_set(remark, "kind", tc_json_text(kind));
    if (name)
        tc_json_set(remark, "name", tc_json_text(name));
    tc_json_set(remark, "text", tc_json_text(text));
    json_array_append_new(*remarks, remark);
}

uint32_t tc_gate_count_remarks(const struct tc_gate_result *r, const char *kind)
{
    const json_t *remark;
    size_t i;
    uint32_t count = 0;
    for (uint32_t at = 0; at < r->case_count; at++)
        json_array_foreach(r->cases[at].remarks, i, remark) count += has_kind(remark, kind);
    return count;
}

bool tc_gate_is_reason(const json_t *remark)
{
    return has_kind(remark, TC_GATE_BROKEN) || has_kind(remark, TC_GATE_OPEN);
}

/* A run that was repeated keeps only the claim that it was repeated for, and what was set aside in it. */
static void add_run(struct tc_gate_result *r, const struct tc_gate_run *run)
{
    struct tc_gate_case *c = &r->cases[run->at];
    for (size_t i = 0; i < json_array_size(run->remarks); i++) {
        const json_t *remark = json_array_get(run->remarks, i);
        const char *name = json_string_value(json_object_get(remark, "name")), *text = tc_json_string(remark, "text");
        const bool is_full = json_array_size(c->remarks) >= REMARKS_MAX;
        const char *missed = run->step ? TC_STEPS_KEY : "premise";
        if (run->is_repeated && has_kind(remark, TC_GATE_OPEN) && name && strcmp(name, missed) == 0) {
            if (is_full)
                tc_gate_remark(&c->remarks, TC_GATE_REPEATED, NULL, "more runs, which result.json lists");
            else
                tc_gate_remark(&c->remarks, TC_GATE_REPEATED, NULL, "seed 0x%08llx missed its %s (%s)",
                               (unsigned long long)run->seed, text, run->dir ? run->dir : "");
        } else if (!(run->is_repeated && tc_gate_is_reason(remark)) && (name || !is_full)) {
            tc_gate_remark(&c->remarks, tc_json_string(remark, "kind"), name, "%s", text);
        }
    }
}

void tc_gate_collect_remarks(struct tc_gate_result *r)
{
    for (uint32_t at = 0; at < r->case_count; at++) {
        struct tc_gate_case *c = &r->cases[at];
        const struct tc_gate_run *decisive = tc_gate_decisive(r, at), *least = NULL;
        bool has_run = false;
        if (decisive && !decisive->is_other)
            add_run(r, decisive);
        for (uint32_t i = 0; i < r->run_count; i++) {
            const struct tc_gate_run *run = &r->runs[i];
            if (run->at != at || run->is_other)
                continue;
            has_run |= run->exit_code >= 0 && run->verdict != TC_GATE_SKIPPED;
            add_run(r, run);
            if (run->oracles > 0 && !run->is_repeated && (!least || run->judged < least->judged))
                least = run;
        }
        if (c->need[0])
            tc_gate_remark(&c->remarks, TC_GATE_GAP, NULL, "%s", c->need);
        if (has_run && c->whose[0])
            tc_gate_remark(&c->remarks, TC_GATE_REPLICAS, NULL, "%s", c->whose);
        if (least)
            tc_gate_remark(&c->remarks, TC_GATE_JUDGED, NULL, "%u of %u oracles%s%s", least->judged, least->oracles,
                           least->unjudged ? ". Not tested: " : "", least->unjudged ? least->unjudged : "");
    }
}

/* "a, b and 3 more" */
static json_t *join_names(const struct tc_gate_result *r, const json_t *names, size_t shown)
{
    struct tc_buf text = {0};
    const size_t count = json_array_size(names);
    if (count > 1 && count == r->case_count)
        return json_string("all cases");
    for (size_t i = 0; i < count && i < shown; i++)
        tc_buf_format(&text, "%s%s", i > 0 ? ", " : "", json_string_value(json_array_get(names, i)));
    if (count > shown)
        tc_buf_format(&text, " and %zu more", count - shown);
    return tc_json_take_text(&text);
}

static void add_groups(const struct tc_gate_result *r, const char *kind, size_t shown, json_t *groups)
{
    json_t *cases = json_object(), *names; /* by text */
    const char *text;
    for (uint32_t i = 0; i < r->case_count; i++) {
        const struct tc_gate_case *c = &r->cases[tc_gate_nth(r, i)];
        for (size_t k = 0; k < json_array_size(c->remarks); k++) {
            const json_t *remark = json_array_get(c->remarks, k);
            text = tc_json_string(remark, "text");
            if (!has_kind(remark, kind))
                continue;
            if (!json_object_get(cases, text))
                json_object_set_new(cases, text, json_array());
            json_array_append_new(json_object_get(cases, text), tc_json_text(c->name));
        }
    }
    json_object_foreach(cases, text, names)
    {
        json_array_append_new(groups,
                              json_pack("{ssssso}", "kind", kind, "text", text, "cases", join_names(r, names, shown)));
    }
    json_decref(cases);
}

json_t *tc_gate_group_remarks(const struct tc_gate_result *r)
{
    static const char *const limits[] = {TC_GATE_RECORDED, TC_GATE_MAP,      TC_GATE_SET_ASIDE,
                                         TC_GATE_WAIVED,   TC_GATE_WARNING,  TC_GATE_GAP,
                                         TC_GATE_UNSTEADY, TC_GATE_REPEATED, TC_GATE_UNCOMPARED};
    json_t *groups = json_array();
    for (size_t i = 0; i < sizeof limits / sizeof *limits; i++)
        add_groups(r, limits[i], SIZE_MAX, groups);
    add_groups(r, TC_GATE_REPLICAS, NAMES_SHOWN, groups);
    add_groups(r, TC_GATE_JUDGED, NAMES_SHOWN, groups);
    add_groups(r, TC_GATE_NOTE, NAMES_SHOWN, groups);
    return groups;
}
