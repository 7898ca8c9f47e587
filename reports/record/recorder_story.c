/* The recorder's part in the story of a run: when a halt is described, and what goes into result.json. */
#include "health.h"
#include "recorder_parts.h"
#include "reports/story/disk.h"
#include "reports/story/story.h"
#include "window_parts.h"

#include <string.h>

int tc_recorder_set_judge(struct tc_recorder *r, const struct tc_judge *judge, const struct tc_protocol_env *env,
                          struct tc_error *err)
{
    if (!r || !judge)
        return 0;
    r->judge = judge;
    r->standing = tc_standing_new(r->window->protocol, env);
    return r->standing ? 0 : tc_error_set(err, TC_EMEMORY, "no memory for the recorder");
}

void tc_recorder_note_halt(struct tc_recorder *r, bool is_violation)
{
    const bool is_due = r->standing && (!r->halt || (is_violation && !r->is_halt_violation));
    const struct tc_finding *newest = NULL;
    for (size_t i = 0; is_due && i < tc_judge_count(r->judge); i++) {
        const struct tc_judgement *j = tc_judge_get(r->judge, i);
        const struct tc_finding *last = j->finding_count > 0 ? &j->findings[j->finding_count - 1] : NULL;
        newest = last && (!newest || last->order > newest->order) ? last : newest;
    }
    if (!newest || newest->property != TC_LIVENESS || (!is_violation && newest->order == r->halt_order))
        return;
    json_decref(r->halt);
    r->halt = tc_standing_describe(r->standing, newest->time_ns);
    r->halt_order = newest->order;
    r->is_halt_violation = is_violation && r->halt;
}

/* Whether the run ends without having shown that the cluster and each replica make progress. */
static bool lacks_progress(const json_t *result)
{
    TC_JSON_EACH (claim, json_object_get(result, "claims")) {
        const char *name = tc_json_string(claim, "name");
        if ((strcmp(name, "progress") == 0 || strcmp(name, "replicas") == 0) &&
            !tc_json_is(claim, "outcome", "shown") && !tc_json_true(claim, "waived"))
            return true;
    }
    return tc_json_is(json_object_get(result, "first"), "property", "liveness");
}

void tc_recorder_add_story(struct tc_recorder *r, const json_t *lanes)
{
    const char *property = tc_json_string(json_object_get(r->result, "first"), "property");
    if (!r->is_halt_violation && strcmp(property, "liveness") != 0) {
        json_decref(r->halt);
        r->halt = NULL;
    }
    if (r->standing && !r->halt && tc_json_integer(r->result, "exit") != 130 && lacks_progress(r->result))
        r->halt = tc_standing_describe(r->standing, tc_json_ns(r->result, "duration_ns"));
    if (r->halt) {
        tc_json_set(r->halt, "resumed_ns", tc_json_time(tc_standing_resumed_ns(r->standing)));
        json_object_set(r->result, "halt", r->halt);
    }
    if (r->disk) {
        json_object_set(r->result, "disk", r->disk);
        tc_disk_explain(r->result);
    }
    tc_health_quote_logs(r->result, r->dir);
    tc_health_list_warnings(r->result, r->dir);
    json_t *story = tc_story_make(r->dir, r->result, lanes);
    if (story)
        tc_json_set(r->result, "story", story);
}
