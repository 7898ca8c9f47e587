/* The sites of an attack: the places at which its text calls a fault, a check or a step. The text is the script's file
 * and the modules that attack.use has loaded from beside it. */
#ifndef TC_API_SITES_H
#define TC_API_SITES_H

#include "outline.h"

struct tc_site {
    const char *file; /* "mine.lua" or "lib/module.lua"; valid as long as the script */
    uint32_t line;
    const char *name;  /* "must"; static */
    bool is_step;      /* c:release is a site, and a step, only with a table literal */
    bool was_executed; /* sites with one name on one line are marked together, but checks by their own names */
    bool is_listed;    /* false: it calls a method of another object, or is in an unused function of a module */
    const struct tc_outline *outline;
    uint32_t token;                 /* of the name */
    uint32_t first_line, last_line; /* Lua reports one of these lines for the call */
    uint32_t order;                 /* its position among the sites of all files */
};

/* Adds the sites of a file, unless it has been added or cannot be read. Call it before the file runs. TC_EMEMORY. */
int tc_sites_add_file(struct tc_script *script, const char *path, struct tc_error *err);
void tc_sites_free(struct tc_script *script);

/* The sites in the order of the text, first those of the script's own file. Probes and schedules have none. The array
 * is valid until the script loads another module, which a handler may do. */
size_t tc_sites_list(struct tc_script *script, const struct tc_site **sites);

/* Records that the running C function was called, if its caller is at a site of this name. Does not raise. */
void tc_sites_mark(lua_State *L, const char *name);
size_t tc_sites_count_executed(const struct tc_script *script);

/* Whether the script means to leave the site out: it is optional, or another branch of its `if` had a step or a
 * fault. For a check, that branch must have had a check. */
bool tc_sites_is_alternative(const struct tc_script *script, const struct tc_site *site);

/* If the caller of the running method `name` has written the argument at this stack index as a table literal, returns
 * the first key that is missing because its expression was nil, or that has too short a list. A local variable counts
 * as the literal of its declaration. The first entry without a key is "1". NULL: there is
 * none, or the line has two such calls. A literal `nil` does not count. The text is valid until the next call. */
const char *tc_sites_find_nil_key(lua_State *L, const char *name, int argument);

/* Raises if the function at `index` is in the script's text, and has no `return` that could give a true value.
 * `function() end` and `function() return false end` are allowed. `may_mix`: it gets real numbers in a `run` that
 * counts from the slot under test, so it must not use both kinds of view or sequence number. `verb` begins the error.
 */
void tc_sites_check_condition(lua_State *L, int index, const char *verb, bool may_mix);

/* Pops two results of the attack's function `name`. Raises if they look like a verdict, which nothing would read. */
void tc_sites_check_result(lua_State *L, const char *name);

/* The file of a function, after lua_getinfo with "S"; NULL: it is not part of the text. */
const struct tc_outline *tc_sites_find_file(const struct tc_script *script, const lua_Debug *function);

/* The script's own file for 0, and then its modules; NULL: there are not so many. */
const struct tc_outline *tc_sites_get_file(const struct tc_script *script, size_t index);

#endif
