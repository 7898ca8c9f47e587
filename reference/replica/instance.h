/* A replica inside turncoat's own process, with what an operating system would give it: a heap of its own, and an end
 * that harms nothing else if its code crashes or loops. */
#ifndef TC_REPLICA_INSTANCE_H
#define TC_REPLICA_INSTANCE_H

#include "heap.h"
#include "replica.h"

/* Why a call did not return. The texts are valid until the next failure in this process. */
struct tc_step_failure {
    int signal;        /* that would have ended a process; 0: there was no failure */
    bool is_endless;   /* the guard stopped it */
    const char *name;  /* "SIGSEGV", "endless loop" */
    const char *place; /* functions and lines, the innermost first; "": not known */
};

/* Catches crashes and endless loops. That needs signals and a clock, so an edge supplies it
 * (proxy/run/session/guard.h). */
struct tc_step_guard {
    /* Calls are guarded between these two. `scale`: how many times longer than with four replicas and cheap signatures
     * a step may take. */
    void (*begin)(uint32_t scale);
    void (*end)(void);
    /* Calls function(argument). False, with *failure set: it did not return. If that takes some milliseconds, a signal
     * handler calls on_slow(argument), unless that is NULL. */
    bool (*call)(void (*function)(void *), void (*on_slow)(void *), void *argument, struct tc_step_failure *failure);
};

/* Zeroed: not running. */
struct tc_instance {
    struct tc_replica *replica; /* NULL: not running */
    const struct tc_replica_class *class;
    const struct tc_step_guard *guard; /* NULL: a crash ends the process */
    struct tc_heap heap;
    struct tc_step_failure failure; /* of the last step */
    bool has_bugs;
};

/* Creates the replica. Errors of class->create, or TC_EMEMORY. */
int tc_instance_start(struct tc_instance *instance, const struct tc_replica_class *class,
                      const struct tc_replica_config *config, const struct tc_step_guard *guard, struct tc_error *err);

/* As class->step. TC_EINTERNAL: the step crashed or looped, see instance->failure; only tc_instance_stop may follow. */
int tc_instance_step(struct tc_instance *instance, const struct tc_replica_event *event, struct tc_outputs *out);

/* Destroys the replica and frees its memory. Safe if it is not running. */
void tc_instance_stop(struct tc_instance *instance);

#endif
