#include "protocol_rules.h"
#include "lua/host/api/rules.h"
#include "proxy/base/words.h"
#include "proxy/wire/described/parts.h"

#include <assert.h>
#include <protobuf-c/protobuf-c.h>
#include <stdio.h>
#include <string.h>

#define PREMISES_MAX 256
#define DEPTH_MAX    8
#define ENTRIES_MAX  32

struct job {
    struct tc_reader *r;
    struct tc_protocol_file *file;
    struct tc_rules *rules;
    int written, table;                             /* the rules as in the file, and with their defaults */
    const char *keys[ENTRIES_MAX + TC_PHASE_COUNT]; /* the entries of rules.def, then the phases */
    size_t entry_count;
    uint32_t premise_count;
    char path[80]; /* "rules.commit" */
};

static const char *set_path(struct job *job, const char *key)
{
    snprintf(job->path, sizeof job->path, "rules.%.64s", key);
    return job->path;
}

static void *allocate(struct job *job, size_t size)
{
    void *bytes = tc_arena_zalloc(&job->file->texts, size);
    if (!bytes)
        tc_read_fail(job->r, "rules", "the file holds too much text");
    return bytes;
}

/* Calls a function of words.lua with the value at `index`, and leaves its result. */
static void call_part(lua_State *L, const char *part, int index)
{
    tc_rules_push_part(L, part);
    lua_pushvalue(L, index);
    lua_call(L, 1, 1);
}

/* The list on top, of strings or numbers: rows may have either as their key. */
static size_t take_names(struct job *job, const char *key, const char **names, size_t max)
{
    struct tc_reader *r = job->r;
    const int list = lua_gettop(r->L);
    const size_t count = lua_rawlen(r->L, list);
    tc_read_list(r, list, set_path(job, key));
    if (count > max)
        tc_read_fail(r, job->path, "%s: expected at most %zu names, found %zu", job->path, max, count);
    if (r->code || count > max)
        return 0;
    for (size_t i = 0; i < count; i++) {
        lua_rawgeti(r->L, list, (lua_Integer)i + 1);
        if (!lua_isstring(r->L, -1)) {
            tc_read_mistake(r, job->path, "a list of names", -1);
            return 0;
        }
        names[i] = tc_protocol_text(r, job->file, lua_tostring(r->L, -1));
        lua_settop(r->L, list);
    }
    return count;
}

/* ---- premises ---- */

static void read_of(struct job *job, int table, struct tc_premise *premise)
{
    const struct tc_description *d = &job->file->description;
    char name[TC_NAME_MAX] = "";
    tc_read_string(job->r, table, job->path, "of", name, sizeof name);
    if (!tc_protocol_rules_step(d, name, &premise->of) || !tc_protocol_rules_has_row(d, premise->of))
        tc_read_fail(
            job->r, job->path,
            "%s: \"%s\" names no entry of says: expected the phase of an entry of votes, or \"view_change\" or "
            "\"new_view\" if there is such an entry. false turns a rule off",
            job->path, name);
}

static const struct tc_premise *read_premise(struct job *job, int depth, const struct tc_premise *next);

static void read_parts(struct job *job, int table, int depth, struct tc_premise *premise)
{
    for (lua_Integer i = (lua_Integer)lua_rawlen(job->r->L, table); i > 0 && !job->r->code; i--) {
        lua_rawgeti(job->r->L, table, i);
        premise->first = read_premise(job, depth + 1, premise->first);
        lua_settop(job->r->L, table);
    }
}

/* Whether the function on top is a word without its argument. */
static bool is_word(lua_State *L)
{
    const int function = lua_gettop(L);
    bool is_found = false;
    tc_rules_push_part(L, "words");
    for (lua_pushnil(L); !is_found && lua_next(L, function + 1); lua_pop(L, 1))
        is_found = lua_rawequal(L, -1, function);
    lua_settop(L, function);
    return is_found;
}

/* The value on top. NULL after an error. */
static const struct tc_premise *read_premise(struct job *job, int depth, const struct tc_premise *next)
{
    static const char *const words[] = {"proposal", "quorum",      "some",    "carried", "previous", "later",
                                        "locked",   "consecutive", "extends", "chain",   "any",      "all"};
    struct tc_reader *r = job->r;
    const int table = lua_gettop(r->L);
    luaL_checkstack(r->L, 8, NULL);
    int word = lua_isfunction(r->L, table) ? TC_WORD_PREDICATE : -1;
    if (word == TC_WORD_PREDICATE && is_word(r->L))
        tc_read_fail(r, job->path,
                     "%s: expected a precondition such as quorum \"prepare\", found a word without its argument",
                     job->path);
    uint64_t length = 0;
    if (depth > DEPTH_MAX || ++job->premise_count > PREMISES_MAX)
        tc_read_fail(r, job->path, "%s: expected at most %d preconditions, nested at most %d deep", job->path,
                     PREMISES_MAX, DEPTH_MAX);
    if (lua_istable(r->L, table))
        tc_read_choice(r, table, job->path, "word", words, sizeof words / sizeof *words, &word);
    if (word < 0)
        tc_read_mistake(r, job->path, "a precondition such as quorum \"prepare\", a function, or false", table);
    struct tc_premise *premise = r->code ? NULL : allocate(job, sizeof *premise);
    if (!premise)
        return NULL;
    *premise = (struct tc_premise){.word = (enum tc_premise_word)word, .next = next};
    if (word == TC_WORD_PREDICATE) {
        lua_pushvalue(r->L, table);
        premise->number = tc_protocol_rules_keep(r->L);
    } else if (word == TC_WORD_ANY || word == TC_WORD_ALL) {
        read_parts(job, table, depth, premise);
    } else if (word == TC_WORD_CHAIN) {
        tc_read_integer(r, table, job->path, "length", 1, DEPTH_MAX, &length);
        premise->number = length > 0 ? (int)length : 1;
    } else if (word != TC_WORD_PROPOSAL) {
        read_of(job, table, premise);
    }
    job->rules->has_blocks |= word == TC_WORD_CHAIN || word == TC_WORD_CONSECUTIVE || word == TC_WORD_EXTENDS;
    job->rules->needs_changes |= word == TC_WORD_CARRIED && premise->of == TC_STEP_VIEW_CHANGE;
    job->rules->needs_proofs |= word == TC_WORD_CARRIED && premise->of != TC_STEP_VIEW_CHANGE;
    return r->code ? NULL : premise;
}

static void read_rule(struct job *job, const char *key, struct tc_rule *rule)
{
    lua_State *L = job->r->L;
    const int top = lua_gettop(L);
    set_path(job, key);
    rule->name = tc_protocol_text(job->r, job->file, key);
    lua_getfield(L, job->table, key);
    rule->premise = !job->r->code && lua_toboolean(L, -1) ? read_premise(job, 0, NULL) : NULL;
    if (rule->premise) {
        call_part(L, "spell", top + 1);
        rule->text = tc_protocol_text(job->r, job->file, lua_tostring(L, -1));
    }
    lua_settop(L, top);
}

/* ---- phases ---- */

static bool is_entry(const struct job *job, const char *key)
{
    return TC_FIND_WORD(job->keys, job->entry_count, key) >= 0;
}

/* A phase without a row is a mistake, unless its rule is turned off. */
static void read_phase(struct job *job, const char *name)
{
    struct tc_reader *r = job->r;
    uint32_t step = 0;
    const bool has_row = tc_protocol_rules_step(&job->file->description, name, &step) &&
                         TC_STEP_KIND(step) == TC_KIND_VOTE && tc_protocol_rules_has_row(&job->file->description, step);
    const bool is_off = lua_getfield(r->L, job->table, name) == LUA_TBOOLEAN && !lua_toboolean(r->L, -1);
    lua_pop(r->L, 1);
    const char *nearest = tc_lua_nearest(name, job->keys, job->entry_count);
    if ((!has_row && !is_off) || is_entry(job, name))
        tc_read_fail(
            r, set_path(job, name),
            "rules.%s names no entry of says: expected vote(\"%s\", { … }) there, or phases = { … } here with the "
            "phases that the entries have%s%s%s",
            name, name, nearest ? "; or did you mean '" : "", nearest ? nearest : "", nearest ? "'?" : "");
    if (r->code || !has_row)
        return;
    job->rules->first = job->rules->first == TC_PHASE_NONE ? TC_STEP_PHASE(step) : job->rules->first;
    job->rules->last = TC_STEP_PHASE(step);
    read_rule(job, name, &job->rules->votes[TC_STEP_PHASE(step)]);
}

static void read_phases(struct job *job)
{
    struct tc_reader *r = job->r;
    job->entry_count = tc_api_names(TC_API_RULES, job->keys, ENTRIES_MAX);
    assert(job->entry_count <= ENTRIES_MAX);
    const char **names = job->keys + job->entry_count;
    if (!tc_read_table(r, job->table, "rules", "phases", "a list of phases like { \"prepare\", \"commit\" }"))
        return;
    const int list = lua_gettop(r->L);
    const size_t count = take_names(job, "phases", names, TC_PHASE_COUNT);
    for (size_t i = 0; i < count; i++)
        read_phase(job, names[i]);
    tc_read_keys(r, job->table, "rules", "the rules", job->keys, job->entry_count + count);
    if (job->rules->first == TC_PHASE_NONE)
        tc_read_fail(r, "rules", "rules: expected a rule for a phase of votes, like prepare = proposal");
    lua_newtable(r->L);
    for (size_t i = 0, kept = 0; i < count; i++) {
        if (tc_described_phase(&job->file->description, names[i]) <= 0)
            continue;
        lua_pushstring(r->L, names[i]);
        lua_rawseti(r->L, -2, (lua_Integer)++kept);
    }
    if (!r->code)
        tc_protocol_phase_order(r, job->file, "rules.phases", lua_gettop(r->L));
    lua_settop(r->L, list - 1);
}

/* ---- other entries ---- */

static bool read_flag(struct job *job, const char *key)
{
    lua_State *L = job->r->L;
    const int type = lua_getfield(L, job->table, key);
    const bool is_set = lua_toboolean(L, -1);
    if (type != LUA_TNIL && type != LUA_TBOOLEAN)
        tc_read_mistake(job->r, set_path(job, key), "true or false", -1);
    lua_pop(L, 1);
    return is_set;
}

/* `reports` and `adopts`: true, or the path of the proposals in the rows of this kind. */
static bool read_carried(struct job *job, const char *key, enum tc_kind carrier, bool *has_path)
{
    lua_State *L = job->r->L;
    const int type = lua_getfield(L, job->table, key);
    const bool is_set = lua_toboolean(L, -1);
    *has_path = type == LUA_TSTRING;
    if (*has_path && !job->r->code)
        tc_protocol_set_carries(job->r, job->file, set_path(job, key), lua_tostring(L, -1), carrier, TC_KIND_PROPOSE);
    else if (type != LUA_TBOOLEAN && type != LUA_TNIL)
        tc_read_mistake(job->r, set_path(job, key), "true, false or a field like \"prepared[]\"", -1);
    lua_pop(L, 1);
    return is_set;
}

static void read_lock(struct job *job)
{
    struct tc_rules *rules = job->rules;
    lua_State *L = job->r->L;
    const int type = lua_getfield(L, job->table, "lock");
    const int phase = type == LUA_TSTRING ? tc_described_phase(&job->file->description, lua_tostring(L, -1)) : -1;
    const lua_Integer depth = lua_isinteger(L, -1) ? lua_tointeger(L, -1) : 0;
    if (phase > 0 && tc_protocol_rules_has_row(&job->file->description, TC_STEP(TC_KIND_VOTE, phase)))
        rules->lock_phase = (enum tc_phase)phase;
    else if (depth >= 1 && depth <= DEPTH_MAX)
        rules->lock_depth = (uint32_t)depth;
    else if (lua_toboolean(L, -1))
        tc_read_mistake(job->r, "rules.lock", "the phase of an entry of votes, a number of 1 to 8, or false", -1);
    lua_pop(L, 1);
    rules->has_blocks |= rules->lock_depth > 0;
}

static void read_window(struct job *job)
{
    const bool is_flag = lua_getfield(job->r->L, job->table, "window") == LUA_TBOOLEAN;
    if (is_flag)
        job->rules->window = lua_toboolean(job->r->L, -1) ? TC_WINDOW_OF_CLUSTER : 0;
    lua_pop(job->r->L, 1);
    if (!is_flag)
        tc_read_integer(job->r, job->table, "rules", "window", 1, UINT32_MAX, &job->rules->window);
}

/* False: the entry is absent. */
static bool read_names(struct job *job, const char *key, const char **names, size_t max, size_t *count)
{
    if (!tc_read_table(job->r, job->table, "rules", key, "a list of names"))
        return false;
    *count = take_names(job, key, names, max);
    lua_pop(job->r->L, 1);
    return true;
}

static void read_catch_up(struct job *job)
{
    const struct tc_description *d = &job->file->description;
    const char *names[TC_SAYS_MAX];
    size_t count = 0;
    const bool is_given = read_names(job, "catch_up", names, TC_SAYS_MAX, &count);
    for (uint32_t row = 1; !is_given && row <= d->says_count; row++)
        job->rules->is_catch_up[row] = d->rows[row].kind == TC_KIND_SYNC;
    for (size_t i = 0; i < count; i++) {
        bool is_found = false;
        for (uint32_t row = 1; row <= d->says_count; row++) {
            const bool is_named =
                strcmp(d->says[row - 1].key, names[i]) == 0 || strcmp(d->rows[row].name, names[i]) == 0;
            job->rules->is_catch_up[row] |= is_named;
            is_found |= is_named;
        }
        if (!is_found)
            tc_read_fail(job->r, "rules.catch_up", "rules.catch_up: \"%s\" names no entry of says: add %s = sync {}",
                         names[i], names[i]);
    }
    if (read_names(job, "ignore", job->rules->ignored, TC_RULES_IGNORED_MAX, &count))
        job->rules->ignored_count = (uint32_t)count;
}

static void read_steps(struct job *job, const char *key, struct tc_step_list *list)
{
    const struct tc_description *d = &job->file->description;
    lua_State *L = job->r->L;
    const int top = lua_gettop(L);
    const char *names[TC_RULES_LISTED_MAX];
    size_t count = 0;
    lua_getfield(L, job->table, key);
    if (lua_toboolean(L, -1) && read_names(job, key, names, TC_RULES_LISTED_MAX, &count) && !job->r->code) {
        call_part(L, "spell", top + 1);
        list->text = tc_protocol_text(job->r, job->file, lua_tostring(L, -1));
    }
    lua_settop(L, top);
    for (size_t i = 0; i < count; i++) {
        uint32_t step = TC_STEP_PROPOSAL;
        const bool is_known = strcmp(names[i], "proposal") == 0 || tc_protocol_rules_step(d, names[i], &step);
        if (!is_known || step == 0 || !tc_protocol_rules_has_row(d, step))
            tc_read_fail(
                job->r, job->path,
                "%s: \"%s\" names no entry of says: expected a phase of votes, \"view_change\" or \"proposal\"",
                job->path, names[i]);
        list->steps[list->count++] = step;
    }
}

/* NULL: the entry is absent or wrong. */
static const struct tc_path *read_proposal_field(struct job *job, const char *key)
{
    const struct tc_description *d = &job->file->description;
    char text[256];
    if (!tc_read_string(job->r, job->table, "rules", key, text, sizeof text))
        return NULL;
    struct tc_path *path = allocate(job, sizeof *path);
    if (!path || !tc_protocol_path(job->r, job->file, set_path(job, key), text, path))
        return NULL;
    for (uint32_t row = 1; row <= d->says_count; row++) {
        struct tc_path resolved = *path;
        if (d->rows[row].kind == TC_KIND_PROPOSE && !tc_path_resolve(d, &resolved, d->rows[row].descriptor))
            return path;
    }
    tc_read_fail(job->r, job->path, "%s: no proposal has the field '%s'", job->path, text);
    return NULL;
}

static void read_only(struct job *job)
{
    const int type = lua_getfield(job->r->L, job->table, "only");
    if (type == LUA_TFUNCTION) {
        job->rules->only = tc_protocol_rules_keep(job->r->L);
        return;
    }
    if (type != LUA_TNIL)
        tc_read_mistake(job->r, "rules.only", "a function", -1);
    lua_pop(job->r->L, 1);
}

static bool has_sequences(const struct tc_description *d)
{
    for (uint32_t row = 1; row <= d->says_count; row++)
        if (d->rows[row].kind == TC_KIND_VOTE && d->says[row - 1].sequence.kind != TC_TERM_NONE)
            return true;
    return false;
}

/* Votes of a later phase prove the sender's last decision, and report nothing. */
static bool is_report(const struct tc_rules *rules, const struct tc_message_row *row)
{
    return row->kind == TC_KIND_PROPOSE || (tc_kind_is_vital(row->kind) && row->phase == rules->first);
}

/* Whether the row is known to hold reports: by `carries`, or in a field of such a type. */
static bool holds_reports(const struct tc_rules *rules, const struct tc_description *d, uint32_t row)
{
    const ProtobufCMessageDescriptor *type = d->rows[row].descriptor;
    bool holds = false;
    for (const struct tc_carried *carried = d->says[row - 1].carried; carried; carried = carried->next)
        holds |= is_report(rules, &d->rows[carried->row]);
    for (uint32_t inner = 1; type && inner <= d->says_count; inner++)
        for (unsigned i = 0; d->says[inner - 1].type && i < type->n_fields; i++)
            holds |= type->fields[i].descriptor == d->says[inner - 1].type && is_report(rules, &d->rows[inner]);
    return holds;
}

/* A preset may have the duties `reports` and `adopts` wherever a view change's contents are described, unless the file
 * says otherwise. Returns whether that turns this one on. */
static bool imply_duty(struct job *job, const char *key)
{
    lua_State *L = job->r->L;
    const bool is_unstated = lua_getfield(L, job->written, key) == LUA_TNIL;
    call_part(L, "implies_duties", job->written);
    const bool is_implied = lua_toboolean(L, -1) && is_unstated && job->rules->has_reports;
    lua_pop(L, 2);
    if (!is_implied)
        return false;
    lua_pushboolean(L, true);
    lua_setfield(L, job->table, key);
    return true;
}

static void read_entries(struct job *job)
{
    struct tc_rules *rules = job->rules;
    struct tc_description *d = &job->file->description;
    bool has_orders;
    read_phases(job);
    read_rule(job, "propose", &rules->propose);
    read_rule(job, "enter", &rules->enter);
    read_rule(job, "decide", &rules->decide);
    read_lock(job);
    read_window(job);
    read_catch_up(job);
    read_rule(job, "view_change", &rules->view_change);
    read_steps(job, "exclusive", &rules->exclusive);
    read_steps(job, "lazy", &rules->lazy);
    rules->justify = read_proposal_field(job, "justify");
    rules->parent_view = read_proposal_field(job, "parent_view");
    read_only(job);
    tc_protocol_set_parent(job->r, job->file, "parent", job->table);
    rules->has_leaders = lua_getfield(job->r->L, job->table, "propose") != LUA_TBOOLEAN && d->leader > 0;
    lua_pop(job->r->L, 1);
    rules->is_proposal_vote = read_flag(job, "proposal_votes");
    rules->has_rounds = read_flag(job, "rounds") || d->has_rounds;
    rules->has_blocks |= read_flag(job, "blocks") || !has_sequences(d);
    rules->has_epochs = read_flag(job, "epochs");
    rules->leaves = read_flag(job, "leaves");
    rules->is_ordered = read_flag(job, "ordered");
    rules->fills = read_flag(job, "fills");
    rules->complains = read_flag(job, "complains");
    rules->unlocks = read_flag(job, "unlocks");
    rules->reports = read_carried(job, "reports", TC_KIND_VIEW_CHANGE, &rules->has_reports);
    rules->adopts = read_carried(job, "adopts", TC_KIND_NEW_VIEW, &has_orders);
    for (uint32_t row = 1; row <= d->says_count; row++)
        rules->has_reports |= d->rows[row].kind == TC_KIND_VIEW_CHANGE && holds_reports(rules, d, row);
    rules->reports |= imply_duty(job, "reports");
    rules->adopts |= imply_duty(job, "adopts");
    rules->needs_changes |= rules->reports || rules->adopts || rules->fills;
    d->has_rounds = rules->has_rounds;
}

/* Calls a function of words.lua with the table at `index`, and keeps the text that it returns. */
static const char *keep_text(struct job *job, const char *part, int index)
{
    call_part(job->r->L, part, index);
    const char *text = tc_protocol_text(job->r, job->file, lua_tostring(job->r->L, -1));
    lua_pop(job->r->L, 1);
    return text;
}

/* Scripts change a block's parent through c.rules.parent, wherever the file at `table` names that field. */
static void inherit_parent(struct job *job, int table)
{
    lua_State *L = job->r->L;
    if (lua_getfield(L, job->table, "parent") == LUA_TNIL) {
        call_part(L, "parent", table);
        lua_setfield(L, job->table, "parent");
    }
    lua_pop(L, 1);
}

void tc_protocol_rules(struct tc_reader *r, struct tc_protocol_file *file, int table)
{
    if (!tc_read_table(r, table, "", "rules", "a preset like pbft { … }, or a table of rules"))
        return;
    const int written = lua_gettop(r->L);
    call_part(r->L, "complete", written);
    struct job job = {.r = r, .file = file, .written = written, .table = written + 1};
    job.rules = allocate(&job, sizeof *job.rules);
    if (job.rules) {
        job.rules->ask = tc_protocol_rules_ask;
        job.rules->self = file;
        read_entries(&job);
        tc_protocol_rules_check(r, &file->description, job.rules);
    }
    if (!r->code) {
        inherit_parent(&job, table);
        job.rules->text = keep_text(&job, "text", job.table);
        job.rules->off = keep_text(&job, "off", written);
        file->description.rules = job.rules;
    }
    lua_settop(r->L, written - 1);
}
