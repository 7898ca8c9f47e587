/* Shared definitions of the files that implement the script API. */
#ifndef TC_SCRIPT_INTERNAL_H
#define TC_SCRIPT_INTERNAL_H

#include "layout.h"
#include "lua/host/sandbox/mistake.h"
#include "lua/host/sandbox/sandbox.h"
#include "proxy/base/arena.h"
#include "proxy/base/nodeset.h"
#include "proxy/protocol/editor.h"
#include "script.h"

#define TC_BORROWED_POOL                                                                                               \
    64 /* handles for borrowed messages, reused in turn: a kept handle raises an error until then */
#define TC_DECODED_MAX   512                  /* owned messages that one call may decode */
#define TC_DECODED_BYTES TC_MESSAGE_ARENA_MAX /* largest decoded size of one of them */
#define TC_STATE_RING    4096                 /* integer keys in c.state; the oldest is dropped */
#define TC_STATE_NAMES   4096                 /* other keys in c.state; one more is an error */
#define TC_TIMERS_MAX    1024                 /* pending c:after */
#define TC_HEARD_MAX     4096                 /* messages remembered for c:heard */
#define TC_HEARD_BYTES   ((size_t)16 << 20)
#define TC_NOTES_BYTES   ((size_t)16 << 20) /* of c:note in a run; on_end may always write notes */
#define TC_WHY_MAX       1000               /* bytes of a verdict's reason that are kept */
#define TC_SOON_NS       10000              /* a timer of c:after with a shorter delay shares the budget of its call */

/* ---- script.c ---- */

/* An owned message that the present call reads: decoded in an arena of its own. */
struct tc_decoded {
    struct tc_arena arena;
    struct tc_message message; /* its fields may have been changed; its neutral parts are those before the change */
    struct tc_message neutral; /* decoded again after a change */
    bool changed;              /* fields were changed: read neutral parts from `neutral` */
    bool dirty;                /* changed since the frame was encoded */
    bool fresh;                /* `neutral` matches the frame */
};

/* The Lua string of a field name, for message.c. */
struct tc_lua_name {
    const void *name; /* compared by address, never dereferenced; NULL: none */
    int field;
};

#define TC_NAMES_KNOWN 64

/* Functions that a script may define; the engine's bit for each is that of the enum. */
/* The last report of c:check under one name. */
struct tc_script_checked {
    char name[TC_NAME_MAX];
    enum tc_outcome outcome;
    uint64_t why_hash;
};

/* What the coroutine of `run` waits for. */
enum tc_awaited {
    TC_AWAITS_NOTHING = 0, /* it has not begun, is running, waits in a step, or has ended */
    TC_AWAITS_TIME,
    TC_AWAITS_CONDITION,
    TC_AWAITS_PATTERN
};

struct tc_routine {
    lua_State *thread;
    enum tc_awaited awaited;
    const struct tc_filter *filter; /* with TC_AWAITS_PATTERN */
    uint64_t deadline_ns;           /* of the wait; TC_NEVER_NS: none */
    uint64_t continued_ns;          /* when it last ran */
    uint64_t timer_ns;              /* when its timer is due; TC_NEVER_NS: none is set */
    uint64_t token;                 /* of that timer */
    bool has_timed_out;             /* while it runs: its wait for a pattern or a condition has just timed out */
    int64_t steps_left;             /* its budget after the deadline */
};

struct tc_script {
    struct tc_sandbox box;
    struct tc_source source;
    struct tc_sites *sites; /* of sites.c; NULL: the sandbox runs no attack */
    struct tc_audit *audit; /* of audit.c; NULL: the script is not audited */
    struct tc_steps *steps; /* of steps.c; NULL: the script has no steps */
    struct tc_script_info info;
    struct tc_handler handler;
    const struct tc_protocol *protocol;
    struct tc_protocol_env env;
    struct tc_ledger *ledger;
    uint64_t seed, seed_rule; /* seed_rule: seed and the attack's name */

    /* positions on the Lua stack; 0: none */
    int at_handler[TC_CALL_COUNT]; /* 0: none */
    int at_attack, at_context, at_args, at_borrowed;

    /* the current call; NULL between calls */
    const struct tc_call *call;
    struct tc_plan *plan;
    uint32_t generation; /* of the current call: handles of earlier calls are invalid */
    uint32_t borrowed_next;
    const char *unreturned; /* name of the first verdict of the current call that was not returned yet; NULL: none */
    struct tc_nodeset traitors;

    /* the handles at stack position at_borrowed and after it; they never move */
    struct tc_lua_message *borrowed[TC_BORROWED_POOL];
    struct tc_lua_name names[TC_NAMES_KNOWN];

    struct tc_decoded *decoded[TC_DECODED_MAX]; /* reused by later calls, reset after each */
    uint32_t decoded_count;

    /* script_actions.c; the sets are of actions */
    struct tc_script_host host;
    uint64_t allowed;        /* they need no further check */
    uint64_t unprepared;     /* as of tc_script_unprepared */
    struct tc_error refusal; /* why an action was refused in the current call; code 0: none was */
    bool is_refused;         /* that ends the run even if the script catches the error */
    bool is_simulated;       /* as in struct tc_script_config */
    bool is_unfit;           /* as of tc_script_is_unfit */
    bool declares_processes;
    bool has_keyless_traitor; /* c:traitor has chosen a replica whose secret key is not known */

    struct tc_progress progress[TC_REPLICAS_MAX];
    struct tc_routine routine;
    bool has_run;        /* the attack has the function `run` */
    bool is_intercepted; /* the function of c:intercept stands for on_message */

    uint64_t prolonged_ns;      /* c:prolong: the attack lasts at least until then */
    bool is_prolonged_if_sound; /* a violation ends that */
    bool begins_again;          /* c:again */
    bool has_finished;          /* c:finish, since the attack last began */
    uint64_t token_next;
    uint32_t timer_count;
    size_t note_bytes;  /* bytes of notes so far */
    size_t table_bytes; /* bytes of c:report so far */

    struct tc_heard *heard; /* ring; NULL before the first message */
    uint32_t heard_next;
    size_t heard_bytes;

    uint64_t state_at;
    uint32_t state_names;
    bool state_full_noted, unreturned_noted;
    bool is_of_library;               /* its file is in lua_dir */
    bool has_protocol_failed;         /* in the current call, a function or the adapter of a described protocol did */
    bool has_guessed_view;            /* the current call has read c.view, which nothing shows */
    bool has_read_state;              /* a call has read the cluster's view or the time */
    const struct tc_layout *layout;   /* as in struct tc_script_config, but never NULL in an attack */
    const char *const *organisations; /* as in struct tc_script_config */
    const char *traitors_of;
    struct tc_script_checked checks[TC_CHECKS_MAX];
    uint32_t check_count;
    uint64_t check_reasons;  /* reports that changed only the reason of a check */
    bool is_protocol_file;   /* the sandbox runs its functions, and no attack */
    bool was_member_unknown; /* the member that such a function read last is not in its message, not even as null */
};

static inline struct tc_script *tc_script_of(lua_State *L)
{
    return tc_sandbox_of(L)->script;
}

/* The script; raises outside of a call with a plan. */
struct tc_script *tc_script_running(lua_State *L);

/* script_load.c: reads the attack table at `index` into script->info and finds its handlers. */
int tc_script_check(struct tc_script *script, struct tc_error *err);
int tc_script_set_args(struct tc_script *script, const char *const *args, size_t count, struct tc_error *err);
/* When the attack begins: raises the defaults in the table at `args` by their `timers` and `starts`. May raise. */
void tc_script_fit_times(lua_State *L, struct tc_script *script, int args);

/* ---- script_processes.c ---- */

/* Fills in info.actions; call it once the arguments are set. TC_ESCRIPT: the attack's own `processes` is wrong. */
int tc_script_find_actions(struct tc_script *script, struct tc_error *err);

/* ---- script_actions.c ---- */

/* Makes the preparations for info.prepared that concern the handler. */
void tc_script_prepare(struct tc_script *script);
/* Call it before an action is done. Raises if the action is impossible, or if the run is not prepared for it. */
void tc_script_use(lua_State *L, unsigned action);
/* Whether a handler that ended with `rc` and `err` has failed in tc_script_use, and the error of such a handler. */
bool tc_script_has_failed_action(const struct tc_script *script, int rc, const struct tc_error *err);
int tc_script_fail_action(struct tc_script *script, struct tc_error *err);

/* script_call.c */
int tc_script_call(void *self, const struct tc_call *call, struct tc_plan *plan, struct tc_error *err);
/* Pushes the argument of on_decide and on_view: a plain table. */
void tc_lua_push_observation(lua_State *L, const struct tc_observation *o, bool first);

/* ---- await.c ---- */

/* Call it after the handler, if the script has `run`: starts that, or continues it if the call ends its wait. Errors as
 * tc_sandbox_call. */
int tc_routine_step(struct tc_script *script, struct tc_error *err);
/* Its parts, which may raise. tc_routine_continue passes so many values from the top of the stack as the results of the
 * wait. tc_routine_follow continues `run` if the call ends its c:await, and returns whether it did. */
void tc_routine_start(lua_State *L);
void tc_routine_continue(lua_State *L, int arguments);
bool tc_routine_follow(lua_State *L);
/* audit.c. The attack ends, and `run` is not continued. If it has work ahead, the check "steps" stays open. */
void tc_routine_end(lua_State *L);
/* Pushes the function of c:intercept. */
void tc_lua_push_intercept(lua_State *L);

/* ---- release.c ---- */

typedef bool tc_lua_selector(lua_State *L, const struct tc_message *m);

/* Releases the messages on hold under this name (NULL: any) that `selects` accepts, and returns their number. Only
 * those that `decodes` accepts (NULL: all) are decoded for it. Both must leave the stack as it is. May raise. */
size_t tc_lua_release(lua_State *L, const char *name, bool (*decodes)(lua_State *, const struct tc_held_message *),
                      tc_lua_selector *selects);

/* ---- members.c ---- */

const char *tc_lua_phase_name(lua_State *L, enum tc_phase phase); /* in the script's protocol */
enum tc_phase tc_lua_phase(lua_State *L, int index);              /* of that name; raises */
void tc_lua_push_types(lua_State *L);                             /* c.types */
void tc_lua_push_rules(lua_State *L);                             /* c.rules */

/* ---- api_*.c: each makes its metatables (nothing left on the stack) ---- */

/* Opens all parts of the API in a sandbox (open_api). */
void tc_api_open(lua_State *L);
void tc_api_message_open(lua_State *L);
void tc_api_fields_open(lua_State *L);
void tc_api_verdict_open(lua_State *L);
void tc_api_context_open(lua_State *L);
void tc_api_state_open(lua_State *L);
void tc_api_owned_open(lua_State *L);
void tc_api_owned_methods(lua_State *L); /* adds to the method table on top */
void tc_api_build_methods(lua_State *L);
void tc_api_cluster_methods(lua_State *L);
void tc_api_side_methods(lua_State *L);
void tc_api_machine_methods(lua_State *L);
void tc_api_act_methods(lua_State *L);
void tc_api_heard_methods(lua_State *L);
void tc_api_await_methods(lua_State *L);
void tc_api_edit_methods(lua_State *L);

/* inner.c: the methods for inner signatures; m:spoil and m:verify with a name; the list of a row's names. */
void tc_api_inner_methods(lua_State *L);
int tc_lua_spoil_inner(lua_State *L);
int tc_lua_verify_inner(lua_State *L);
void tc_lua_push_inner_names(lua_State *L, const struct tc_message_row *row);
void tc_api_alter_methods(lua_State *L);
void tc_api_random_methods(lua_State *L);
void tc_api_release_methods(lua_State *L);
void tc_api_member_methods(lua_State *L);

#define TC_META_MESSAGE "tc.message"
#define TC_META_FIELDS  "tc.fields"
#define TC_META_LIST    "tc.list"
#define TC_META_VERDICT "tc.verdict"
#define TC_META_CONTEXT "tc.context"
#define TC_META_NIL     "tc.NIL"

/* A message handle in Lua. */
struct tc_lua_message {
    const struct tc_message *message; /* valid in `generation` */
    struct tc_decoded *decoded;       /* owned: valid in `generation` */
    uint32_t generation;
    uint32_t statement; /* the statement that it shows; 0 = the message itself */
    bool owned;         /* its uservalue 1 is the frame, a string */
    bool is_broken;     /* owned: an earlier call left it with a change that does not encode */
    uint16_t from, to;
    uint32_t conn, occurrence;
};

/* The handle at `arg`, and its message (decoded if necessary); raises if it is no message or no longer valid. */
struct tc_lua_message *tc_lua_message_check(lua_State *L, int arg);
const struct tc_message *tc_lua_message_get(lua_State *L, int arg, struct tc_lua_message **handle);
const struct tc_message *tc_lua_message_neutral(lua_State *L, int arg, struct tc_lua_message **handle);

/* Pushes one of the borrowed handles for `message`; pushes a new owned handle for a decoded state of this call. */
void tc_lua_push_borrowed(struct tc_script *script, const struct tc_message *message);
void tc_lua_push_current(lua_State *L, const struct tc_message *message); /* the same, inside a function of Lua */
void tc_lua_push_owned(lua_State *L, struct tc_decoded *decoded, const struct tc_message *like);
void tc_lua_push_copy(lua_State *L, const struct tc_message *m); /* owned, with m's frame and link */
void tc_lua_push_frame(lua_State *L, struct tc_slice frame, uint16_t from, uint16_t to); /* owned, from bytes */

/* A decoded state for this call; its arena is large enough for a message of `bytes`. Raises if there are too many. */
struct tc_decoded *tc_decoded_new(lua_State *L, size_t bytes);

/* Call after each call of the script: encodes changed owned messages and frees their decoded form. */
int tc_decoded_flush(struct tc_script *script, struct tc_error *err);

/* The frame of the message at `arg`, encoded again if it was changed. Valid until the call ends. */
struct tc_slice tc_lua_frame(lua_State *L, int arg);

/* Raises the error of a protocol's function; `text` NULL or "": that of the code. */
int tc_lua_fail_in_protocol(lua_State *L, const char *what, int rc, const char *text);

/* Reads a value as m.value gives it; raises. NIL has bytes of zero. */
void tc_lua_read_value(lua_State *L, int index, struct tc_value *value);

/* ---- edit.c ---- */

/* Begins an edit of the message at `arg`; errors as tc_edit_open. */
int tc_lua_edit_open(lua_State *L, int arg, struct tc_edit *e);
/* Pushes the results of a method, and returns their number: the message, or nil and the reason for `rc`. May raise. */
int tc_lua_edit_close(lua_State *L, const struct tc_edit *e, const char *what, int rc);

/* The following work on the message at 1. */

/* Replaces it by one with the table's phase, signer, epoch and value, and removes those entries from the table that are
 * not left to a field of their name. False: nil and the reason were pushed. */
bool tc_lua_set_parts(lua_State *L, int table);
/* Both return results as tc_lua_edit_close: m:sign("stranger"); the proposal with the option `extends` at `arg`. */
int tc_lua_sign_as_stranger(lua_State *L);
int tc_lua_extend(lua_State *L, int arg);
/* Pushes the proposal of an empty block with the requests of the latest message that tc_lua_remember_requests kept.
 * False: there is no such proposal, and the stack may have grown. */
bool tc_lua_push_refilled(lua_State *L);
void tc_lua_remember_requests(lua_State *L, const struct tc_message *m);

/* needs.c: whether the text is an entry of `needs`. */
bool tc_script_is_need(const char *need);

/* tc_error_text, with the limit that a message exceeded. */
const char *tc_lua_error_text(int rc);

/* fields.c: pushes a handle on fields; `decoded` NULL: read-only. */
void tc_lua_push_fields(lua_State *L, struct tc_fields fields, struct tc_decoded *decoded);
struct tc_fields tc_lua_check_fields(lua_State *L, int arg); /* of the handle at `arg`; raises */
/* Sets field `name` of `fields` from the Lua value at `value`. Raises. */
void tc_lua_set_field(lua_State *L, struct tc_fields fields, struct tc_decoded *decoded, const char *name, size_t index,
                      int value);

/* The same for a whole field: a repeated one takes a table { value, … }, which may be empty and replaces all its
 * elements. */
void tc_lua_set_whole(lua_State *L, struct tc_fields fields, struct tc_decoded *decoded, const char *name, int value);
/* Call it before fields of the message are set. */
void tc_lua_mark_changed(struct tc_decoded *decoded);

/* Pushes a value: NIL, lower-case hex. */
bool tc_lua_is_nil_value(lua_State *L, int index); /* whether it is the constant NIL */
void tc_lua_push_value(lua_State *L, const struct tc_value *value);

/* verdict.c: fills plan->verdict from the value at `index`; raises if it is no verdict. */
void tc_verdict_take(lua_State *L, int index);

/* Node number at `arg`; raises if it is no replica or client of the cluster. */
uint16_t tc_lua_node(lua_State *L, int arg);
/* A set from a number, an array of node numbers, or a table with node numbers as keys and true as values. */
void tc_lua_nodeset(lua_State *L, int arg, struct tc_nodeset *set);
/* The replicas of an organisation; raises if it has none. */
struct tc_nodeset tc_lua_organisation(lua_State *L, const char *name);
void tc_lua_push_nodes(lua_State *L, const struct tc_nodeset *set);

/* Seconds at `arg` as nanoseconds: rounded to the nearest, half away from zero. Raises unless 0 … 86,400. */
uint64_t tc_lua_seconds(lua_State *L, int arg);

/* Mixes the key values from `first` to `last` into h. */
uint64_t tc_lua_mix(lua_State *L, uint64_t h, int first, int last);

/* Copies text into the plan's arena. Raises if it does not fit. */
const char *tc_plan_text(lua_State *L, const char *text);
struct tc_slice tc_plan_copy(lua_State *L, struct tc_slice bytes);
struct tc_op *tc_plan_op(lua_State *L, enum tc_verb verb);
/* An operation on the replica that argument 2 names. */
struct tc_op *tc_plan_replica_op(lua_State *L, enum tc_verb verb);
void tc_plan_note(lua_State *L, const char *text);
/* Adds the table at the absolute `index` with its note, as c:report does. Raises past a limit. */
void tc_plan_report(lua_State *L, const char *name, int index, const char *text);
/* Sets the outcome of a check, as c:check does. `name` is shorter than TC_NAME_MAX. Raises if there are too many. */
void tc_plan_check(lua_State *L, const char *name, enum tc_outcome outcome, const char *why);
uint64_t tc_plan_timer(lua_State *L, uint64_t due_ns); /* returns its token; raises if the plan is full */

/* The step budget of a call after this wait. A timer that sets itself again at once is a loop, so all its calls share
 * one budget. */
int64_t tc_timer_budget(lua_State *L, uint64_t wait_ns);

/* act.c: pushes the function or name that c:after registered under the token, and removes it. Returns its type,
 * LUA_TNIL if unknown. The call gets the rest of its budget. */
int tc_timer_take(lua_State *L, uint64_t token);

/* state.c */
void tc_lua_push_state(lua_State *L);

/* heard.c. Steps have a history of their own, so a script with steps keeps messages for c:heard only if it uses that.
 */
static inline bool tc_heard_is_kept(const struct tc_script *script)
{
    return !script->steps || (script->info.prepared & TC_ACTION_BIT(TC_USE_HEARD));
}
void tc_heard_add(struct tc_script *script, const struct tc_message *message);
void tc_heard_free(struct tc_script *script);

#endif
