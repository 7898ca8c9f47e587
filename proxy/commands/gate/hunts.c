/* Reads the result of a case that ran `turncoat hunt`. */
#include "gate.h"

#include "proxy/base/worlds.h"
#include "reports/result/result.h"
#include "reports/result/violations.h"
#include "reports/result_read.h"

#include <stdio.h>
#include <string.h>

static void describe_replicas(const json_t *hunt, struct tc_gate_case *what)
{
    const char *cluster = tc_json_string(hunt, "cluster"), *protocol = tc_json_string(hunt, "protocol");
    what->world = tc_world_of(tc_json_string(hunt, "world"))->name;
    if (*cluster)
        snprintf(what->whose, sizeof what->whose, "yours, of %s (%s)", cluster, protocol);
    else
        tc_gate_describe_own(protocol, tc_json_string(hunt, "bug"), tc_world_label(what->world), what->whose,
                             sizeof what->whose);
}

/* The gravest violation that fails describes the run. */
static void add_violation(const json_t *hunt, const json_t *violation, struct tc_gate_run *run)
{
    TC_AUTO(tc_buf) repeat = {0};
    if (!violation || run->verdict == TC_GATE_VIOLATED)
        return;
    run->verdict = TC_GATE_VIOLATED;
    tc_gate_set_text(&run->finding, tc_json_string(violation, "oracle"));
    tc_gate_set_text(&run->text, tc_json_string(violation, "text"));
    tc_gate_set_text(&run->because, tc_json_string(violation, "because"));
    tc_gate_set_text(&run->first_bad, tc_json_string(violation, "first_bad"));
    tc_violation_add_repeat(hunt, violation, run->dir, &repeat);
    tc_gate_set_text(&run->repeat, tc_buf_get(&repeat));
}

/* A violation that the gate knows is no reason of the verdict. */
static void add_remarks(const json_t *hunt, const struct tc_found_list *list, struct tc_gate_run *run)
{
    json_auto_t *remarks = hunt ? tc_result_list_remarks(hunt, run->dir) : NULL;
    for (size_t i = 0; i < json_array_size(remarks); i++) {
        const json_t *remark = json_array_get(remarks, i);
        const struct tc_found *found = tc_found_get(list, tc_json_string(remark, "id"));
        if (!tc_remark_is_reason(remark) || (found && tc_found_fails(found)))
            tc_gate_remark(&run->remarks, tc_json_string(remark, "kind"), NULL, "%s", tc_json_string(remark, "text"));
    }
}

static void judge_rest(const json_t *rest, struct tc_gate_run *run)
{
    run->verdict = tc_gate_verdict_of_exit((int)tc_json_integer(rest, "exit"));
    tc_gate_set_text(&run->text, tc_json_string(rest, "why"));
}

bool tc_gate_read_hunt(const struct tc_found_list *list, struct tc_gate_case *what, struct tc_gate_run *run)
{
    json_auto_t *hunt = tc_result_read(run->dir, &(struct tc_error){0});
    TC_AUTO(tc_buf) effort = {0};
    if (!tc_json_has(hunt, "hunt"))
        return false;
    describe_replicas(hunt, what);
    for (uint32_t i = 0; i < list->count && tc_found_fails(&list->items[i]); i++)
        add_violation(hunt, tc_json_find(json_object_get(hunt, "violations"), "id", tc_buf_get(&list->items[i].id)),
                      run);
    tc_hunt_add_effort(hunt, &effort);
    tc_gate_remark(&run->remarks, TC_GATE_NOTE, NULL, "seed 0x%08llx: %s", (unsigned long long)run->seed,
                   tc_buf_get(&effort));
    add_remarks(hunt, list, run);
    if (run->verdict == TC_GATE_VIOLATED)
        return true;
    const bool has_ended = tc_result_exit_code(hunt) == run->exit_code;
    if (has_ended)
        judge_rest(json_object_get(hunt, "without_findings"), run);
    return has_ended;
}
