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
#include "result.h"

#include "reports/json.h"
#include "reports/steps.h"

#include <string.h>

#define REMARKS_MAX 48 /* of one run or case, not counting claims, replicas and oracles */

static bool has_kind(const json_t *remark, const char *kind)
{
    return tc_json_is(remark, "kind", kind);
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
        } else if (!(run->is_repeated && tc_remark_is_reason(remark)) && (name || !is_full)) {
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
