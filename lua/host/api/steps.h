/* The steps of an attack: c:drop, c:given, c:must and their kin. reference/manual/attacks.md says what they mean.
 *
 * steps.c starts `run` at the slot under test, passes each call on, and ends the attack. step_faults.c decides about
 * messages, step_waits.c judges the waits and assertions, and step_report.c turns all steps into the check "steps".
 * A message that only meets patterns is handled without running any Lua code. */
#ifndef TC_STEPS_H
#define TC_STEPS_H

#include "internal.h"
#include "lua/host/steps/history.h"
#include "pattern.h"

#define TC_STEPS_MAX    256 /* in one run */
#define TC_STEP_WHY_MAX 400 /* bytes */

/* Of two faults that fit a message, the one with the earlier verb applies. */
enum tc_step_verb {
    TC_STEP_DROP = 0,
    TC_STEP_FORGE,
    TC_STEP_EQUIVOCATE,
    TC_STEP_HOLD,
    TC_STEP_DELAY,
    TC_STEP_REORDER,
    TC_STEP_DUPLICATE,
    TC_STEP_RELEASE,
    TC_STEP_SEND,
    TC_STEP_GIVEN,
    TC_STEP_MUST,
    TC_STEP_NEVER,
    TC_STEP_VERBS
};

/* A sighting that a step keeps for its report. Its frame is no longer valid. */
struct tc_step_witness {
    bool is_set;
    struct tc_sighting sighting;
};

/* What a c:never knows of its situation. */
struct tc_situation {
    bool is_over;    /* its slot was decided before its line, so only what followed the latest action counts */
    bool is_reached; /* the cluster has got to its view and sequence number */
    bool has_value;  /* its replica was offered its value there, or chose another one */
    struct tc_nodeset awaited; /* replicas that have neither sent nor received anything there */
    uint64_t arisen_ns;        /* TC_NEVER_NS: not yet */
};

/* A userdata, which is also what a fault returns to the script. Its user values keep its filters alive. */
struct tc_step {
    enum tc_step_verb verb;
    enum tc_outcome outcome;
    bool is_active;             /* it is compared with what comes */
    struct tc_filter *filter;   /* the pattern */
    struct tc_filter *expected; /* the second pattern of c:must; may be NULL */
    uint32_t number;            /* from 1 */
    uint32_t line;              /* in `file` */
    uint64_t begun_ns;          /* when its line ran */
    size_t history_count;       /* the sightings before that */
    uint64_t count;             /* the messages or events that fit */
    struct tc_step_witness found, nearest;

    /* of a fault */
    bool is_optional;
    bool has_failed;    /* its message could not be made or sent, and `why` says why */
    uint64_t healed_ns; /* when the script ended it; 0: it has not */
    uint64_t amount;    /* nanoseconds, or copies */
    uint64_t carried;   /* the messages that carried one of its statements past it */

    /* of a wait or assertion */
    uint64_t within_ns;        /* 0: not given */
    uint32_t needed;           /* different replicas */
    struct tc_nodeset signers; /* those so far */
    bool is_fresh;             /* something fit after the script's latest action */
    const char *doubt;         /* why the absence of a match proves nothing, static; NULL: it does */
    struct tc_nodeset unheard; /* its replicas that were stopped or cut off meanwhile */
    struct tc_situation situation;

    const char *file;
    char place[144];           /* "FILE:LINE" */
    char why[TC_STEP_WHY_MAX]; /* of an outcome that is open or broken; "": none is known yet */
};

enum { TC_STEP_AT_FILTER = 1, TC_STEP_AT_EXPECTED, TC_STEP_AT_MATCH, TC_STEP_USER_VALUES = TC_STEP_AT_MATCH };

enum tc_steps_stage {
    TC_STEPS_IDLE = 0,   /* there is no attack now */
    TC_STEPS_CHOOSING,   /* the slot under test is not known yet */
    TC_STEPS_RUNNING,    /* `run` has begun */
    TC_STEPS_SETTLING,   /* `run` has returned, and some steps still need time */
    TC_STEPS_CONFIRMING, /* an assertion has failed, which counts only once the faults before it have applied */
    TC_STEPS_RECOVERING, /* they are judged, all faults have ended, and the cluster has not decided since */
    TC_STEPS_SETTLED,    /* the steps need no more time */
    TC_STEPS_STOPPED     /* a step has failed or given up, and the attack is about to end */
};

struct tc_steps {
    enum tc_steps_stage stage;
    struct tc_slot_search search;
    struct tc_tested_slot slot;
    uint64_t begun_ns;    /* when `run` began; TC_NEVER_NS: not yet */
    uint64_t returned_ns; /* when it returned; TC_NEVER_NS: not yet */
    struct tc_step *all[TC_STEPS_MAX];
    uint32_t count;
    struct tc_step *waiting; /* the step in which `run` waits; may be NULL */
    struct tc_step *stopper; /* the first step that failed or gave up; may be NULL */
    bool is_calling;         /* all Lua code that runs now is `run`, or a function of one of its steps or waits */
    bool has_changed;        /* a step has changed in this call, so the deadline must be found again */
    bool has_new_fault;      /* one has begun in this call */
    bool has_forgeries;      /* lua/forgeries.lua is loaded */

    uint64_t deadline_ns;     /* when the present stage or wait ends; TC_NEVER_NS: it has no end */
    uint64_t timer_ns, token; /* of the pending timer; TC_NEVER_NS: there is none */

    /* the latest action of `run`, which is a fault, the end of one, or any other operation on the cluster */
    uint64_t acted_ns;
    size_t acted_history_count;
    bool ends_with_action; /* no wait or assertion has followed it */

    uint64_t decided_ns;                 /* when the cluster last made progress */
    struct tc_nodeset down;              /* the replicas that the script has stopped */
    bool has_cuts;                       /* it has cut links */
    uint64_t undecided[TC_REPLICAS_MAX]; /* the first sequence number from the slot on that each replica lacks */
    struct tc_step_history history;
    struct tc_arena *scratch; /* for the messages that `where` gets; valid in this generation of the script */
    uint32_t scratch_generation;
};

static inline bool tc_step_is_fault(const struct tc_step *step)
{
    return step->verb < TC_STEP_GIVEN;
}

/* ---- steps.c ---- */

/* Sets script->steps if the loaded script has `run`, and its text has a step. TC_EMEMORY. */
int tc_steps_open(struct tc_script *script, struct tc_error *err);
void tc_steps_free(struct tc_script *script);

/* Takes the place of tc_routine_step in a script with steps. Errors as tc_sandbox_call. */
int tc_steps_call(struct tc_script *script, struct tc_error *err);

/* The attack ends: settles and reports all steps. Does nothing in a script without steps. May raise. */
void tc_steps_end(lua_State *L);

/* Whether the attack must go on, because the steps wait for something, and its deadline is ahead. */
bool tc_steps_need_time(const struct tc_script *script);

/* The slot from which the caller's numbers count. NULL: it is not the `run` of a script with steps. */
const struct tc_tested_slot *tc_steps_find_origin(lua_State *L);

/* Call it when a script acts on the cluster. Only the actions of `run` count. */
void tc_steps_note_action(lua_State *L);

/* The longest wait of a step without `within`. */
uint64_t tc_steps_patience_ns(const struct tc_script *script);

/* ---- step.c ---- */

/* The verb's name in scripts, static. */
const char *tc_step_verb_name(enum tc_step_verb verb);

/* As tc_pattern_read, for an argument of a step. It also refuses a key that turned out to be nil. */
struct tc_filter *tc_step_read_pattern(lua_State *L, int arg, const struct tc_pattern_use *use);

/* Raises unless the method was called from `run`, with at most so many arguments after the context. Leaves exactly
 * that many on the stack. */
void tc_step_check_call(lua_State *L, enum tc_step_verb verb, int arguments);

/* The line of the script's own text at which the coroutine of `run` stands. For the main thread, it is the line at
 * which `run` is defined. *file is valid as long as the script. */
uint32_t tc_step_find_line(lua_State *thread, const char **file);

/* Replaces the filter on top by a new, active step with that filter. Raises if there are too many. */
struct tc_step *tc_step_add(lua_State *L, enum tc_step_verb verb);

/* Pushes the userdata of a step. The inverse gives NULL for any other value. */
void tc_step_push(lua_State *L, const struct tc_step *step);
struct tc_step *tc_step_test(lua_State *L, int index);

/* Whether the function `where` of one of the step's filters, if it has one, accepts the sighting. May raise. */
bool tc_step_asks(lua_State *L, const struct tc_step *step, const struct tc_filter *f, const struct tc_sighting *s);

/* Ends the attack because of this step. Write its `why` first. May raise. */
void tc_step_stop(lua_State *L, struct tc_step *step, enum tc_outcome outcome);

/* The first fault before this step that should have applied and has not. NULL: there is none. */
struct tc_step *tc_step_find_idle_fault(const struct tc_steps *steps, const struct tc_step *step);

/* Adds the steps to the method table on top. `env` is the absolute index of the environment. */
void tc_api_step_methods(lua_State *L, int env);

/* ---- step_faults.c; all may raise ---- */

void tc_step_faults_register(lua_State *L, int env);

/* Sets the verdict on the call's message. Only a drop or a hold overrules the action of a handler. */
void tc_step_faults_apply(lua_State *L, struct tc_steps *steps);

/* Ends the faults that are the arguments from 2 on. Without any, it ends all faults, or only the holds. Held messages
 * that no other fault keeps back are delivered. */
void tc_step_faults_end(lua_State *L, bool only_holds);

/* c:release(pattern) */
int tc_step_faults_release(lua_State *L);

/* Delivers all messages that c:hold has kept back, because the steps are over. */
void tc_step_faults_flush(lua_State *L);

/* Counts a message to which the fault was applied. */
void tc_step_faults_count(lua_State *L, struct tc_step *fault, const struct tc_sighting *s);

/* ---- step_forgeries.c; all may raise ---- */

/* c:forge and c:equivocate. The step is on top, and its caller has the environment as upvalue 1. */
void tc_step_forgeries_add(lua_State *L, struct tc_step *step);

/* Asks lua/forgeries.lua about the call's message. True: it has set the verdict. */
bool tc_step_forgeries_apply(lua_State *L);

/* ---- step_waits.c; all may raise ---- */

void tc_step_waits_register(lua_State *L);

/* Compares a new sighting with the active waits and assertions. */
void tc_step_waits_observe(lua_State *L, struct tc_steps *steps, const struct tc_sighting *s);

/* The time at which an active wait or assertion has had all the time that it needs. */
uint64_t tc_step_waits_deadline_ns(const struct tc_script *script, const struct tc_step *step);

/* Gives an active wait or assertion its outcome, because its deadline has come or the attack ends. */
void tc_step_waits_settle(lua_State *L, struct tc_step *step);

/* Pushes what c:given returns for a sighting. */
void tc_step_push_match(lua_State *L, const struct tc_tested_slot *origin, const struct tc_sighting *s);

/* ---- step_send.c ---- */

/* Call it when c:send has planned the message for one link. Does nothing in a script without steps. May raise. */
void tc_step_send(lua_State *L, const struct tc_message *message, uint16_t from, uint16_t to);

/* ---- step_situation.c ---- */

/* The replicas that a wait or assertion is about, and of which nothing has fitted yet. Assertions leave out traitors.
 */
struct tc_nodeset tc_step_find_missing(const struct tc_script *script, const struct tc_step *step);

/* The situation of a new c:never, and its update by a sighting. `is_fresh`: that came after the latest action. */
void tc_situation_begin(struct tc_script *script, struct tc_step *step);
void tc_situation_follow(struct tc_script *script, struct tc_step *step, const struct tc_sighting *s, bool is_fresh);

/* Tells all present and later situations that the script has sent or released this message. */
void tc_situation_deliver(struct tc_script *script, const struct tc_message *m);

/* Appends why the situation has not arisen. False: it has. */
bool tc_situation_explain(const struct tc_step *step, struct tc_text *t);

/* Adds the replicas that cannot be heard now to the step's `unheard`. */
void tc_situation_find_unheard(const struct tc_script *script, struct tc_step *step, bool counts_stopped);

/* Learns from the call's actions which replicas are stopped or cut off. */
void tc_situation_follow_plan(const struct tc_script *script);

/* ---- step_report.c ---- */

/* Begins the step's `why` with its place, the words, and its pattern. */
struct tc_text tc_step_begin_why(struct tc_step *step, const char *words);

/* Sets the step's `nearest` to the sighting that is most like the filter. Returns that sighting, or NULL. */
const struct tc_sighting *tc_step_find_nearest(const struct tc_steps *steps, struct tc_step *step,
                                               const struct tc_filter *f);

/* Sets the check "steps" from the outcomes of all steps, and hands over the table of that name. May raise. */
void tc_steps_report(lua_State *L, struct tc_steps *steps);

#endif
