/* The steps of the attack's script as events. */
#include "events.h"

#include "oracles/facts/text.h"
#include "reports/steps.h"

/* "line 5, 9 matches, drop: a commit of view 0". The count comes first, because a narrow screen cuts the rest. */
static void write_label(const json_t *step, struct tc_text t)
{
    const uint64_t count = (uint64_t)tc_json_integer(step, "count");
    tc_text_add(&t, "line %lld, ", (long long)tc_json_integer(step, "line"));
    if (!tc_step_has_outcome(step, "shown"))
        tc_text_add(&t, "%s, ", tc_step_word(step));
    tc_text_add(&t, "%s match%s, %s: %s", tc_say_number(count).text, count == 1 ? "" : "es",
                tc_json_string(step, "verb"), tc_json_string(step, "text"));
}

void tc_run_events_add_steps(struct tc_run_events *events, const json_t *result)
{
    const json_t *steps = tc_steps_list(result);
    for (size_t i = 0; i < json_array_size(steps) && i < TC_STEPS_KEPT_MAX && events->count < TC_EVENTS_MAX; i++) {
        const json_t *step = json_array_get(steps, i);
        uint64_t time_ns = tc_step_time_ns(step);
        if (time_ns == TC_NEVER_NS)
            continue;
        /* A wait that found nothing is drawn below the cuts and kills that the script made just before it. */
        time_ns += !tc_step_is_fault(step) && !tc_json_has(step, "found") && !tc_step_has_outcome(step, "shown");
        time_ns = time_ns < events->end_ns ? time_ns : events->end_ns;
        struct tc_run_event *event = &events->items[events->count++];
        *event = (struct tc_run_event){.kind = TC_EVENT_STEP,
                                       .step = step,
                                       .is_fault = tc_step_is_fault(step),
                                       .begin_ns = time_ns,
                                       .end_ns = time_ns,
                                       .sequence = TC_NEVER_NS};
        write_label(step, tc_text_begin(event->text, sizeof event->text));
    }
}
