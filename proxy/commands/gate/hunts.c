/* Reads the result of a case that ran `turncoat hunt`. */
#include "gate.h"

#include "proxy/base/worlds.h"
#include "reports/hunt/summary.h"

#include <stdio.h>

static void add_note(void *self, const char *label, const char *text)
{
    struct tc_gate_run *run = self;
    tc_gate_remark(&run->remarks, TC_GATE_NOTE, NULL, "%s: %s", label, text);
}

static void describe_replicas(const struct tc_hunt_result *r, struct tc_gate_case *what)
{
    if (r->world[0])
        what->world = tc_world_of(r->world)->name;
    if (r->cluster[0])
        snprintf(what->whose, sizeof what->whose, "yours, of %s (%s)", r->cluster, r->protocol);
    else
        tc_gate_describe_own(r->protocol, r->bug, tc_world_label(what->world), what->whose, sizeof what->whose);
}

/* The first violation describes the run, and each is a reason of its verdict. */
static void add_violation(const struct tc_hunt_result *r, const struct tc_hunt_group *g, struct tc_gate_run *run)
{
    char line[TC_SHELL_LINE_MAX];
    struct tc_buf text = {0};
    tc_buf_format(&text, "%s%s%s%s: ", g->oracle, g->rule[0] ? " (" : "", g->rule, g->rule[0] ? ")" : "");
    if (run->verdict == TC_GATE_VIOLATED) {
        tc_buf_format(&text, "%s; ", g->text);
    } else {
        run->verdict = TC_GATE_VIOLATED;
        tc_gate_set_text(&run->finding, g->oracle);
        tc_gate_set_text(&run->text, g->text);
        tc_gate_set_text(&run->because, g->because);
        tc_gate_set_text(&run->first_bad, g->first_bad);
        if (g->has_attack || tc_hunt_repeat(r, g, run->dir, "shrunk.jsonl", line))
            tc_gate_set_text(&run->repeat, g->has_attack ? g->attack_command : line);
    }
    tc_hunt_summarise_finding(&run->summary, r, g, run->dir);
    tc_hunt_add_attribution(g, &text);
    if (g->has_attack) {
        tc_buf_add(&text, "; ");
        tc_hunt_add_repeats(g, &text);
        tc_buf_format(&text, "; attack %s/%s/attack.lua", run->dir, g->dir);
    }
    tc_gate_remark(&run->remarks, TC_GATE_BROKEN, NULL, "%s", tc_buf_get(&text));
    tc_buf_free(&text);
}

/* What is in quarantine passes only if the hunt would have passed without it. */
static void judge_rest(struct tc_hunt_result *r, const struct tc_quarantine_entry *held, struct tc_gate_run *run)
{
    struct tc_buf text = {0};
    r->group_count = 0;
    for (uint32_t i = 0; held && r->groups_lost == 0 && i < r->strategy_count; i++)
        r->strategies[i].sum.violated = 0;
    const int code = tc_hunt_exit_code(r);
    run->verdict = code == 130  ? TC_GATE_NOT_RUN
                   : code == 70 ? TC_GATE_ERROR
                   : code == 3  ? TC_GATE_INCONCLUSIVE
                   : code == 1  ? TC_GATE_VIOLATED
                   : held       ? TC_GATE_QUARANTINED
                                : TC_GATE_PASSED;
    if (run->verdict == TC_GATE_QUARANTINED) {
        tc_gate_set_text(&run->finding, held->finding);
        tc_buf_format(&text, "in quarantine until %s, owner %s%s%s", held->expires, held->owner,
                      held->reason[0] ? ": " : "", held->reason);
    } else {
        tc_buf_add(&text, code == 70  ? r->error
                          : code == 3 ? tc_hunt_why(r)
                          : code == 1 ? "violations of more kinds than a hunt keeps"
                                      : "");
    }
    tc_gate_set_text(&run->text, tc_buf_get(&text));
    tc_buf_free(&text);
}

bool tc_gate_read_hunt(struct tc_quarantine *quarantine, struct tc_gate_case *what, struct tc_gate_run *run)
{
    static struct tc_hunt_result r;
    const struct tc_quarantine_entry *held = NULL;
    struct tc_error ignored = {0};
    struct tc_buf effort = {0};
    if (tc_hunt_read(run->dir, &r, &ignored) < 0)
        return false;
    describe_replicas(&r, what);
    for (uint32_t i = 0; i < r.group_count; i++) {
        const struct tc_quarantine_entry *entry = tc_gate_use_quarantine(quarantine, what->name, r.groups[i].oracle);
        held = held ? held : entry;
        if (!entry)
            add_violation(&r, &r.groups[i], run);
    }
    tc_hunt_add_effort(&r, &effort);
    tc_gate_remark(&run->remarks, TC_GATE_NOTE, NULL, "seed 0x%08llx: %s", (unsigned long long)run->seed,
                   tc_buf_get(&effort));
    tc_buf_free(&effort);
    tc_hunt_notes(&r, add_note, run);
    if (r.failed_runs > 0)
        tc_gate_remark(&run->remarks, TC_GATE_GAP, "the runs that ended without a verdict",
                       "the runs of the hunt that ended without a verdict");
    if (run->verdict == TC_GATE_VIOLATED)
        return true;
    /* The result is also written during the hunt, which may have failed later. */
    const bool has_ended = tc_hunt_exit_code(&r) == run->exit_code;
    if (has_ended)
        judge_rest(&r, held, run);
    return has_ended;
}
