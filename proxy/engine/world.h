/* A world drives the engine and passes its observations to a sink. There are three: live sockets, the simulation, and a
 * capture. */
#ifndef TC_WORLD_H
#define TC_WORLD_H

#include "engine.h"

/* Receives observations and decisions in order: the run passes them to oracles, metrics and the recorder. */
struct tc_sink {
    void *self;
    void (*observe)(void *self, const struct tc_observation *observation);
    void (*decide)(void *self, const struct tc_decision *decision);
    /* Called about four times a second, for the progress line; may be NULL. */
    void (*progress)(void *self, uint64_t now_ns);
};

#define TC_WORLD_STEP_NS UINT64_C(100000000) /* by which a phase is lengthened at a time */

/* The duration of a run. phase_ns: nanoseconds of each phase; 0 skips it. */
struct tc_world_plan {
    uint64_t phase_ns[TC_RUN_PHASE_COUNT];
    uint64_t start_timeout_ns; /* until the first decision (or first message) is observed */
    bool wait_first_decision;  /* `before` begins after the first observed execution */
    uint32_t wait_voters;      /* … and once this many replicas have voted; at the latest 9 s after that execution */
    bool (*linked)(
        void *self); /* … and once this returns true: every link is known; same time limit. NULL: not checked */
    void *linked_self;
    bool every_node; /* TC_EUNREACHABLE if turncoat cannot connect to every node before the attack begins */
    /* The protocol decides continuously. A phase that is neither skipped nor endless lasts until it has seen two
     * decisions, or until that many are overdue. */
    bool decides_always;
    uint64_t decision_wait_ns; /* pause between a decision and the next proposal; 0: unknown */
    bool is_attack_fixed;      /* `during` is not lengthened for two decisions */
    /* Called when the time of `during` or `after` is over, also of an `after` that would be skipped. True: the phase
     * lasts TC_WORLD_STEP_NS longer, and then this is called again. NULL: phases are not lengthened. */
    bool (*goes_on)(void *self, enum tc_run_phase phase, uint64_t now_ns);
    /* Called a few times in each second of the run. True: the present phase ends at once. NULL: never. */
    bool (*is_over)(void *self);
    /* Called when a phase has ended, with the one after it. Returns the phase to go on with. NULL: always that one. */
    enum tc_run_phase (*choose_phase)(void *self, enum tc_run_phase next);
    void *goes_on_self; /* of all three */
};

static inline bool tc_world_goes_on(const struct tc_world_plan *plan, enum tc_run_phase phase, uint64_t now_ns)
{
    return plan->goes_on && phase != TC_RUN_BEFORE && plan->goes_on(plan->goes_on_self, phase, now_ns);
}

static inline bool tc_world_is_over(const struct tc_world_plan *plan)
{
    return plan->is_over && plan->is_over(plan->goes_on_self);
}

/* The phase that is due, given the one after the present phase. */
static inline uint32_t tc_world_next_phase(const struct tc_world_plan *plan, uint32_t next)
{
    return plan->choose_phase ? plan->choose_phase(plan->goes_on_self, (enum tc_run_phase)next) : next;
}

/* The length with which the phase begins at `now_ns`; 0: it is skipped. */
static inline uint64_t tc_world_phase_ns(const struct tc_world_plan *plan, enum tc_run_phase phase, uint64_t now_ns)
{
    const bool is_added = phase == TC_RUN_AFTER && plan->phase_ns[phase] == 0 && tc_world_goes_on(plan, phase, now_ns);
    return is_added ? TC_WORLD_STEP_NS : plan->phase_ns[phase];
}

#endif
