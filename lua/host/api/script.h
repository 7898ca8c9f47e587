/* The script engine: loads an attack file, runs its handlers in a deterministic and bounded Lua 5.4, and provides them
 * to the engine as a `struct tc_handler`. */
#ifndef TC_SCRIPT_H
#define TC_SCRIPT_H

#include "injectors/ledger.h"
#include "injectors/plan.h"
#include "proxy/protocol/protocol.h"

#define TC_SCRIPT_ARGS_MAX  32
#define TC_SCRIPT_NEED_MAX  96 /* bytes of an entry of `needs` */
#define TC_SCRIPT_KINDS_ALL ((1u << TC_KIND_COUNT) - 1)

enum tc_expect { TC_EXPECT_UNSET = -1, TC_EXPECT_NO = 0, TC_EXPECT_YES = 1 };

#define TC_SCRIPT_CONFORMANCE "conformance" /* the tag of the conformance tests, and their folder in the library */

struct tc_script_arg {
    char name[TC_NAME_MAX];
    char value[128]; /* the default, as text */
    char help[256];
    bool has_min, has_max; /* a number outside of them is refused when the script is loaded */
    double min, max;
    double timers, starts; /* unless it is given, it lasts at least so many view timers and times to start */
};

/* The declarations of an attack. Owned by the script. */
struct tc_script_info {
    char name[TC_NAME_MAX];
    char path[512];
    char lua_dir[512]; /* the library with which it was loaded */
    char summary[512];
    char source[256];         /* its paper or report, may be "" */
    char verdict_sample[512]; /* a sample verdict line, may be "" */
    char tags[8][32];
    uint32_t tag_count;
    uint32_t kinds;                    /* bit set of enum tc_kind */
    uint32_t kinds_optional;           /* those of them that a protocol may lack */
    char protocols[4][TC_NAME_MAX];    /* those whose fields it knows */
    uint32_t protocol_count;           /* 0: any protocol */
    char needs[8][TC_SCRIPT_NEED_MAX]; /* parts that a protocol must have */
    uint32_t need_count;
    bool forgets_votes;           /* as in the cluster for which it was loaded */
    bool is_loss_final;           /* the cluster for which it was loaded says so, whatever the protocol says */
    char require[8][TC_NAME_MAX]; /* claims and oracles that its runs must show */
    uint32_t require_count;
    struct tc_script_arg args[TC_SCRIPT_ARGS_MAX];
    uint32_t arg_count;
    enum tc_expect expect_safety, expect_liveness, expect_evidence;
    char protocol[TC_NAME_MAX]; /* of a scenario: its cluster's protocol; "" for an attack */
    bool needs_slots;           /* it is of the library, and chooses messages by their view or slot */
    /* Sets of actions (proxy/base/actions.h). The attack is refused where one of `actions` is impossible. The run is
     * prepared for all of `prepared`, which includes them. See also tc_script_set_host. */
    uint64_t actions, prepared;
    uint64_t guessed;                /* those of `actions` that only the text suggests */
    uint32_t signed_kinds;           /* bit set of enum tc_kind: what it signs, by `punishable` or by its text */
    uint64_t phase_ns[TC_RUN_ENDED]; /* of `phases`; TC_NEVER_NS: not given */
    uint64_t pace_ns;                /* of `pace`; 0: not given */
    bool is_brief;                   /* of `brief` */
};

struct tc_layout;

struct tc_script_config {
    const char *path;    /* file to load */
    const char *lua_dir; /* folder of prelude.lua and the library */
    const struct tc_protocol *protocol;
    struct tc_protocol_env env;
    struct tc_ledger *ledger;
    uint64_t seed;
    const char *const *args; /* "name=value" */
    size_t arg_count;
    const char *const *organisations; /* of each replica, "" for none; must outlive the script. NULL: not known */
    const struct tc_layout *layout;   /* must outlive the script, too. NULL: nothing is known */
    const char *traitors_of;          /* likewise: the organisation from which traitors are taken; NULL or "": any */
    bool is_simulated;                /* there are no processes; this matters to a script that gets no host */
    uint64_t steps_max;               /* instructions for each call; 0 = 10 million */
    size_t memory_max;                /* bytes; 0 = 64 MiB */
};

struct tc_script;

/* Loads and checks a file. TC_EUSAGE (unknown argument, missing field: names file, line, and what was expected),
 * TC_ESCRIPT (a syntax or runtime error), TC_ENOT_FOUND, TC_EMEMORY. */
int tc_script_load(const struct tc_script_config *config, struct tc_script **out, struct tc_error *err);
/* Safe on NULL. The handler must not be used afterwards. */
void tc_script_free(struct tc_script *script);

/* The declarations of the file, with its arguments as given. Borrowed, valid as long as the script. */
const struct tc_script_info *tc_script_info(const struct tc_script *script);

/* Whether `tag` is one of the attack's `tags`. */
bool tc_script_has_tag(const struct tc_script_info *info, const char *tag);

/* Whether the protocol lacks a part of the attack's `needs`; `text` then describes the first such part. */
bool tc_script_lacks(const struct tc_protocol *protocol, const struct tc_script_info *attack, char *text, size_t size);

/* Whether the action is one of info->actions, and whether one of them has one of these traits. */
bool tc_script_does(const struct tc_script_info *info, unsigned action);
bool tc_script_needs(const struct tc_script_info *info, uint32_t traits);

/* The traitors that the attack would name if it began now. */
struct tc_script_forecast {
    struct tc_nodeset traitors;
    bool is_certain; /* false: the choice depends on the state of the cluster, such as its leader */
};

/* Asks the attack's `traitors` before a run. It changes the script's state, so free the script afterwards. TC_ESCRIPT:
 * that function fails. */
int tc_script_forecast(struct tc_script *script, struct tc_script_forecast *out, struct tc_error *err);

/* The run in which a script acts. */
struct tc_script_host {
    void *self;
    /* 0 if world, protocol and keys allow all of the script's info.actions. Otherwise an error that says why not. */
    int (*check)(void *self, struct tc_error *err);
    uint64_t known;   /* the actions that an earlier start of this run has shown the attack to use */
    uint32_t missing; /* those of TC_PREPARES_FILES and TC_PREPARES_WRITES that this run has left out */
    bool is_cautious; /* an attack that ends halfway could harm the cluster, so a guess suffices to refuse it */
};

/* Until this call, info.actions includes what the script's text suggests. Afterwards it has only what is certain, and
 * every other action is checked when the script first uses it. `warning` gets an error if the text suggests an action
 * that is impossible. Call it once, before the first handler. `host` is copied. */
void tc_script_set_host(struct tc_script *script, const struct tc_script_host *host, struct tc_error *warning);

/* Prepares for c:intercept and c:heard in a run that cannot start again. Call it before tc_script_handler. */
void tc_script_pass_messages(struct tc_script *script);

/* Calls `each` with the path of every module that attack.use has loaded from beside the script so far. */
void tc_script_each_module(struct tc_script *script, void (*each)(const char *path));

/* The actions for which the run was not prepared when the script used them. The handler has then failed with
 * TC_EUSAGE, and the run can start again with them in tc_script_host.known. */
uint64_t tc_script_unprepared(const struct tc_script *script);

/* Whether a handler has failed because the world, the protocol file or the cluster does not allow an action. */
bool tc_script_is_unfit(const struct tc_script *script);

/* The time until which c:prolong keeps the attack up; 0: it was not called. TC_NEVER_NS: its steps still wait.
 * `is_violated`: the run has a violation past which it need not go on. */
uint64_t tc_script_prolonged_ns(const struct tc_script *script, bool is_violated);

/* Ask when the attack is about to end. If `run` waits with work ahead of it, returns the time until which the attack
 * should go on: the wait's deadline or, without one, `bound_ns` after the first question. Otherwise returns 0. */
uint64_t tc_script_find_wait_end_ns(struct tc_script *script, uint64_t now_ns, uint64_t bound_ns);

/* Whether its `run` has steps, such as c:drop or c:must. */
bool tc_script_has_steps(const struct tc_script *script);

/* Whether c:again was called since the attack last began. */
bool tc_script_begins_again(const struct tc_script *script);

/* Makes c:flood send nothing, for a control run. Call it before the first handler. */
void tc_script_omit_flood(struct tc_script *script);

/* Ends the current call and all later ones with an error. Another thread calls it if a script blocks the run; it is the
 * only function here that another thread may call. */
void tc_script_halt(struct tc_script *script);

/* The handler for the engine; valid as long as the script. */
const struct tc_handler *tc_script_handler(struct tc_script *script);

#endif
