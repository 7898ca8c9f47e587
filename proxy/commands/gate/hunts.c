/* Reads the result of a case that ran `turncoat hunt`. */
#include "gate.h"

#include "proxy/base/worlds.h"
#include "reports/hunt/hunt.h"

#include <stdio.h>
#include <string.h>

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
    TC_AUTO(tc_buf) text = {0};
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
    tc_hunt_add_attribution(g, &text);
    if (g->has_attack) {
        tc_buf_add(&text, "; ");
        tc_hunt_add_repeats(g, &text);
        tc_buf_format(&text, "; attack %s/%s/attack.lua", run->dir, g->dir);
    }
    tc_gate_remark(&run->remarks, TC_GATE_BROKEN, NULL, "%s", tc_buf_get(&text));
}

static void judge_rest(const struct tc_hunt_result *r, struct tc_gate_run *run)
{
    const char *why = NULL;
    run->verdict = tc_gate_verdict_of_exit(tc_hunt_exit_code_without_findings(r, &why));
    tc_gate_set_text(&run->text, why);
}

bool tc_gate_read_hunt(const struct tc_found_list *list, struct tc_gate_case *what, struct tc_gate_run *run)
{
    static struct tc_hunt_result r;
    struct tc_error ignored = {0};
    TC_AUTO(tc_buf) effort = {0};
    if (tc_hunt_read(run->dir, &r, &ignored) < 0)
        return false;
    describe_replicas(&r, what);
    for (uint32_t nth = 0; nth < list->count && tc_found_fails(&list->items[nth]); nth++)
        for (uint32_t i = 0; i < r.group_count; i++)
            if (strcmp(r.groups[i].id, tc_buf_get(&list->items[nth].id)) == 0)
                add_violation(&r, &r.groups[i], run);
    tc_hunt_add_effort(&r, &effort);
    tc_gate_remark(&run->remarks, TC_GATE_NOTE, NULL, "seed 0x%08llx: %s", (unsigned long long)run->seed,
                   tc_buf_get(&effort));
    tc_hunt_notes(&r, add_note, run);
    if (run->verdict == TC_GATE_VIOLATED)
        return true;
    /* The result is also written during the hunt, which may have failed later. */
    const bool has_ended = tc_hunt_exit_code(&r) == run->exit_code;
    if (has_ended)
        judge_rest(&r, run);
    return has_ended;
}
