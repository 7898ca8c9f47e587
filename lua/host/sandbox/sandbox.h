/* A *sandbox* is one Lua state with a limit on memory and a budget of steps. A script is a sandbox with an attack
 * (lua/host/api/internal.h); scenario and cluster files are read in a sandbox that is closed again. Only headers of
 * this folder include <lua.h>.
 *
 * Lua raises errors by longjmp. So a C function that runs inside Lua owns no memory but the sandbox's own (userdata,
 * the plan's arena, the pools of the script). */
#ifndef TC_SANDBOX_H
#define TC_SANDBOX_H

#include "proxy/base/error.h"
#include "proxy/base/types.h"

#include <lauxlib.h>
#include <lua.h>
#include <stdatomic.h>

#define TC_STEPS_DEFAULT  UINT64_C(10000000)
#define TC_MEMORY_DEFAULT ((size_t)64 << 20)
#define TC_SOURCE_MAX     ((size_t)1 << 20) /* bytes of a script file */

/* Fixed positions on the Lua stack of every sandbox. */
enum { TC_AT_TRACEBACK = 1, TC_AT_ENV, TC_AT_BASE = TC_AT_ENV };

/* ---- source.c: the text of a file, its words, its lines ---- */

struct tc_token {
    uint32_t start, len, line;
    char type; /* 'n' name, 's' string, 'd' number, or the character of an operator */
};

struct tc_source {
    char path[512];
    char chunk[128]; /* the file's name in error messages: the last two parts of the path */
    char *text;
    size_t len;
    struct tc_token *tokens;
    size_t token_count;
};

/* Reads and scans a file. TC_ENOT_FOUND, TC_EUSAGE (not a readable file), TC_EIO, TC_EMEMORY, TC_ELIMIT (too large),
 * TC_ESCRIPT (bytecode, characters that are not valid Lua, or the operator ^, because its last bits differ between
 * processors). Free with tc_source_free in every case. */
int tc_source_read(const char *path, struct tc_source *source, struct tc_error *err);
int tc_source_scan(struct tc_source *source, struct tc_error *err); /* as above, for a text in memory */
void tc_source_free(struct tc_source *source);

/* Whether the name occurs as a word (outside strings and comments). */
bool tc_source_uses(const struct tc_source *source, const char *name);
/* Whether `name =` or `["name"] =` occurs. */
bool tc_source_has_key(const struct tc_source *source, const char *name);
/* Whether a method of this name is called: ":name". */
bool tc_source_calls(const struct tc_source *source, const char *name);

/* True if the script has the call `object:name`. */
bool tc_source_calls_on(const struct tc_source *source, const char *object, const char *name);

/* The line of the key that `path` (names joined by '.') leads to: "cluster.n" is the first `n =` after the first
 * `cluster =` (or `["cluster"] =`), "id#3" the third. If a part is missing, the line of the part before it; at least
 * `line`. */
uint32_t tc_source_line(const struct tc_source *source, const char *path, uint32_t line);
/* The line of the `nth` string `text` (1: the first) from `line` on; `line` if there are not so many. */
uint32_t tc_source_text_line(const struct tc_source *source, const char *text, uint32_t nth, uint32_t line);

/* ---- sandbox.c ---- */

#define TC_SPARE_STEP  16 /* bytes between the sizes of blocks that are kept for reuse */
#define TC_SPARE_SIZES 25

struct tc_sandbox {
    lua_State *L;
    lua_State *resumed;    /* the coroutine that is running; NULL: L is */
    uint64_t resume_count; /* calls of tc_sandbox_resume */
    size_t memory_used, memory_max;
    void *spare[TC_SPARE_SIZES]; /* freed blocks by size: lists through their first bytes */
    size_t spare_bytes;
    uint64_t steps_max;
    int64_t steps_left;
    /* a protected call is running and the memory limit is in force; turncoat's own small allocations outside of
     * calls must not fail */
    bool calling;
    char refused_at[160]; /* "file:line" of the last allocation beyond the limit */
    bool exhausted;       /* set until the next call is armed, so that pcall cannot hide the error */
    /* Is asked when the steps are used up. True: the call gets `steps_max` more. NULL: it never does. */
    bool (*may_go_on)(void *owner);
    void *owner;
    _Atomic bool halted;      /* set by another thread, and never reset */
    struct tc_script *script; /* NULL: no script (scenario files, help) */
    const struct tc_source *source;
    const char *lua_dir;            /* borrowed: the library of scripts */
    void (*open_api)(lua_State *L); /* adds the API of the layer above to the environment at 2 */
    const char *second_prelude;     /* set by open_api: a file of lua_dir that runs after prelude.lua; NULL: none */
    uint32_t declared_line;         /* line of the attack, scenario, cluster or reference call */
    char declared_name[TC_NAME_MAX];
    char declared_kind[16]; /* "attack", "scenario", "suite", "protocol", "cluster", "reference", "quarantine" */
};

/* Creates the state with everything that scripts may use; `script`, `source` and `open_api` of the box are kept.
 * TC_EMEMORY, TC_ESCRIPT (prelude.lua). */
int tc_sandbox_open(struct tc_sandbox *box, uint64_t steps_max, size_t memory_max, const char *lua_dir,
                    struct tc_error *err);
void tc_sandbox_close(struct tc_sandbox *box);

static inline struct tc_sandbox *tc_sandbox_of(lua_State *L)
{
    return *(struct tc_sandbox **)lua_getextraspace(L);
}

/* Gives the next call its full budget. */
void tc_sandbox_arm(struct tc_sandbox *box);

/* Counts instructions again after the hook was removed. Safe in a signal handler. */
void tc_sandbox_count(struct tc_sandbox *box);

/* Charges steps; raises if none are left. */
void tc_sandbox_charge(lua_State *L, uint64_t steps);

/* Calls the function on the stack, protected and with a traceback. After an error the stack is cut to where the
 * function was, and `err` has script, line and message: TC_ESCRIPT, TC_ELIMIT (budget or memory). */
int tc_sandbox_call(struct tc_sandbox *box, int arguments, int results, struct tc_error *err);

/* Runs a C function in protected mode with `argument` as light userdata at 1. Errors as tc_sandbox_call. */
int tc_sandbox_protect(struct tc_sandbox *box, lua_CFunction function, void *argument, struct tc_error *err);

/* Pushes a new coroutine. Its first tc_sandbox_resume passes a function and its arguments. */
lua_State *tc_sandbox_new_thread(lua_State *L);

/* Moves `arguments` values from L to the coroutine and runs it, on the present budget, until it yields or ends. Raises
 * its error, which has its traceback; it must not be resumed after that or after its end. At its end, its stack holds
 * the first two results of its function. */
void tc_sandbox_resume(lua_State *L, lua_State *thread, int arguments);

/* Loads and runs source and leaves its one result on the stack. Arms the budget. */
int tc_sandbox_run(struct tc_sandbox *box, const struct tc_source *source, struct tc_error *err);

/* The same for a file of the library, like "replica/node.lua". Errors also as tc_source_read. */
int tc_sandbox_run_library(struct tc_sandbox *box, const char *name, struct tc_error *err);

/* Returns TC_EUSAGE for a mistake in the declared table, with the line of the key that `path` leads to. */
int tc_sandbox_refuse(const struct tc_sandbox *box, const char *path, const char *why, struct tc_error *err);

/* Pushes an empty table whose keys are weak, for turncoat's own records about a script's tables. */
void tc_lua_new_weak(lua_State *L);

/* Raises "expected …, found …" for argument `arg`, which may also be a stack index, for an element of a list. */
int tc_lua_expected(lua_State *L, int arg, const char *expected);

/* Pushes nil and the reason, the results of a function that cannot do what was asked. Returns 2. */
int tc_lua_refuse(lua_State *L, const char *why);

/* Describes the value at an index for error messages: "a string", "the number 3", … Pushes the text and returns it. */
const char *tc_lua_found(lua_State *L, int index);

/* Set an entry of the table on top. A NULL text removes it. May raise. */
void tc_lua_set_integer(lua_State *L, const char *key, uint64_t number);
void tc_lua_set_text(lua_State *L, const char *key, const char *text);
void tc_lua_set_boolean(lua_State *L, const char *key, bool value);
void tc_lua_set_function(lua_State *L, const char *key, lua_CFunction function);

/* Registers `functions` in the table on top, each with the upvalue count 0. */
void tc_lua_register(lua_State *L, const luaL_Reg *functions);

/* sandbox_base.c, list.c, pattern_api.c: fill the environment (table on top). */
void tc_base_open(lua_State *L);
void tc_string_open(lua_State *L);
void tc_list_open(lua_State *L);    /* table library on top */
void tc_pattern_open(lua_State *L); /* string library on top */
void tc_declare_open(lua_State *L); /* attack, scenario, suite, cluster, reference, quarantine, load */
/* Pushes a metatable with which a table can be called as the function `kind` is. `env` is an absolute index. */
void tc_declare_push_metatable(lua_State *L, int env, const char *kind);

/* The text of any value, without addresses. Pushes and returns it. */
const char *tc_lua_text(lua_State *L, int index);

/* Pushes an array of the sorted keys of the table at `index`; returns their number. Raises on a key that cannot be
 * ordered. */
size_t tc_lua_keys(lua_State *L, int index);

/* Like lua_next, but in the order of the keys. The order of lua_next differs from process to process, so use this
 * function where the order shows, as in an error about the first unknown key. Each call reads the whole table, so use
 * tc_lua_keys to visit all of a large one. A key that cannot be ordered, such as a table, comes first, so that the
 * caller can refuse it like any unknown key. Raises if it is asked for the key after such a one. */
bool tc_lua_next(lua_State *L, int table);

/* Declared kind of the table at index ("attack" …), or NULL. */
const char *tc_declared_kind(lua_State *L, int index);

/* The file and the line of the table's declaration; NULL if it was not declared. */
const struct tc_source *tc_declared_source(lua_State *L, int index, uint32_t *line);

/* ---- pattern.c ---- */

#define TC_CAPTURES_MAX     32
#define TC_CAPTURE_POSITION (-2)

struct tc_match {
    lua_State *L;
    const char *text, *text_end, *pattern_end;
    int captures;
    uint32_t depth, spent;
    struct {
        const char *start;
        ptrdiff_t len; /* -1: open; TC_CAPTURE_POSITION */
    } capture[TC_CAPTURES_MAX];
};

/* The end of the match of `pattern` at `at`, or NULL. Charges steps; raises on a malformed pattern. */
const char *tc_pattern_match(struct tc_match *match, const char *at, const char *pattern);

/* ---- nearest.c ---- */

/* The one of `count` words with the least edit distance to `word`, or NULL if none is similar. */
const char *tc_lua_nearest(const char *word, const char *const *words, size_t count);

#endif
