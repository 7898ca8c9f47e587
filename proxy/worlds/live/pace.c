/* The rate of decisions. A phase with fewer than two decisions proves nothing about the cluster. If the protocol
 * decides continuously, such a phase is extended until it has two, within a limit. */
#include "internal.h"
#include "proxy/base/names.h"

#include <stdio.h>

#define DECISIONS_WANTED 2
#define OVERDUE_FACTOR   3                      /* two decisions are overdue after this many intervals */
#define UNKNOWN_NS       UINT64_C(30000000000)  /* … and after this time if the interval is unknown */
#define ROUND_NS         UINT64_C(2000000000)   /* duration of a decision, without the pause before it */
#define LENGTHEN_MAX_NS  UINT64_C(300000000000) /* longest extended phase */

/* A brief attack says itself how many decisions it needs, and the oracles how many they need after it. */
static uint64_t count_wanted(const struct tc_live *live)
{
    return live->config.is_brief ? 1 : DECISIONS_WANTED;
}

void tc_live_pace_decided(struct tc_live *live, uint64_t sequence)
{
    struct tc_live_pace *pace = &live->pace;
    if (pace->count > 0 && sequence <= pace->top)
        return;
    pace->top = sequence;
    pace->top_ns = tc_live_time_ns(live);
    pace->count += pace->count < 3;
    if (pace->count == 2) {
        pace->base = pace->top;
        pace->base_ns = pace->top_ns;
    }
    if (pace->lengthened && pace->top - pace->phase_top >= count_wanted(live)) {
        pace->lengthened = false;
        live->phase_end_ns = pace->top_ns;
        live->chore_ns = pace->top_ns; /* the chores enter the next phase, outside this step */
    }
}

/* Nanoseconds from one decision to the next; 0: unknown. */
static uint64_t get_interval_ns(const struct tc_live_pace *pace)
{
    return pace->count < 3 ? 0 : (pace->top_ns - pace->base_ns) / (pace->top - pace->base);
}

void tc_live_pace_end(struct tc_live *live, enum tc_run_phase phase)
{
    const struct tc_live_pace *pace = &live->pace;
    const uint64_t asked_ns = live->config.plan.phase_ns[phase];
    const uint64_t took_ns = tc_live_time_ns(live) - pace->phase_begin_ns;
    char text[200];
    if (pace->phase_begin_ns == TC_NEVER_NS || !pace->was_lengthened || live->config.is_brief ||
        took_ns < asked_ns + asked_ns / 4)
        return;
    snprintf(text, sizeof text, "phase '%s' lasted %.3g s in place of %.3g s: %s", tc_run_phase_name(phase),
             (double)took_ns / 1e9, (double)asked_ns / 1e9,
             pace->top - pace->phase_top >= count_wanted(live) ? "until two decisions were made in it"
                                                               : "two decisions were awaited in it, and did not come");
    tc_live_note(live, TC_NOTE_LENGTHENED, TC_NODE_NONE, "%s", text);
    if (live->config.say && asked_ns > TC_WORLD_STEP_NS) /* a single step only asks for the lengthening */
        live->config.say(live->config.say_self, text);
}

void tc_live_pace_begin(struct tc_live *live, enum tc_run_phase phase)
{
    const uint64_t asked_ns = live->config.plan.phase_ns[phase];
    const bool is_fixed = phase == TC_RUN_DURING && live->config.plan.is_attack_fixed;
    const bool bounded = asked_ns > 0 && live->phase_end_ns != TC_NEVER_NS && !is_fixed;
    live->pace.phase_top = live->pace.top;
    live->pace.phase_begin_ns = live->config.plan.decides_always && bounded ? tc_live_time_ns(live) : TC_NEVER_NS;
    live->pace.lengthened = live->pace.was_lengthened = false;
}

bool tc_live_pace_lengthen(struct tc_live *live)
{
    struct tc_live_pace *pace = &live->pace;
    const uint64_t wait_ns = live->config.plan.decision_wait_ns, now_ns = tc_live_time_ns(live);
    if (pace->phase_begin_ns == TC_NEVER_NS || pace->lengthened || pace->count == 0 ||
        pace->top - pace->phase_top >= count_wanted(live))
        return false;
    const uint64_t known_ns = get_interval_ns(pace);
    if (!known_ns && !wait_ns && now_ns - pace->top_ns >= UNKNOWN_NS)
        return false; /* an earlier phase has waited in vain */
    uint64_t most_ns = known_ns || wait_ns ? OVERDUE_FACTOR * (known_ns ? known_ns : wait_ns + ROUND_NS) : UNKNOWN_NS;
    if (most_ns > LENGTHEN_MAX_NS)
        most_ns = LENGTHEN_MAX_NS;
    if (now_ns - pace->phase_begin_ns >= most_ns)
        return false;
    pace->lengthened = pace->was_lengthened = true;
    live->phase_end_ns = pace->phase_begin_ns + most_ns;
    return true;
}
