/* Loads protocol files. */
#include "protocol_encodings.h"
#include "protocol_files.h"
#include "protocol_link.h"
#include "protocol_rules.h"
#include "protocol_schema.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MEMORY_MAX ((size_t)512 << 20) /* several copies of the longest frame */
#define TEXTS_MAX  ((size_t)4 << 20)

static const char require_key; /* registry key: the sandbox's function `require` */

/* The string on top, which may be a key with zero bytes in it. */
static struct tc_slice copy_name(struct tc_reader *r, struct tc_protocol_file *file)
{
    size_t len;
    const char *name = lua_tolstring(r->L, -1, &len);
    const struct tc_slice copy = tc_arena_copy(&file->texts, (struct tc_slice){(const uint8_t *)name, len + 1});
    if (!copy.data)
        tc_read_fail(r, "node", "the file holds too much text");
    return (struct tc_slice){copy.data, copy.data ? len : 0};
}

/* What the replicas are called on the wire: a list, or a function that is asked once for each. */
static void read_names(struct tc_reader *r, struct tc_protocol_file *file, int table)
{
    struct tc_description *d = &file->description;
    lua_State *L = r->L;
    if (r->code || lua_getfield(L, table, "node") == LUA_TNIL) {
        lua_settop(L, table + 1);
        return;
    }
    const int names = lua_gettop(L), type = lua_type(L, names);
    const char *word = type == LUA_TSTRING ? lua_tostring(L, names) : "";
    d->key_names = strcmp(word, "address") == 0      ? TC_KEY_NAMES_ADDRESS
                   : strcmp(word, "public key") == 0 ? TC_KEY_NAMES_PUBLIC
                                                     : TC_KEY_NAMES_NONE;
    d->has_names = type == LUA_TFUNCTION || type == LUA_TTABLE;
    if (!d->has_names && !d->key_names)
        tc_read_mistake(r, "node", "a function of the replica's number, a list of names, \"address\" or \"public key\"",
                        names);
    for (int node = 0; d->has_names && node < TC_REPLICAS_MAX && !r->code; node++) {
        d->name_numbers[node] = UINT64_MAX;
        if (type == LUA_TFUNCTION) {
            lua_pushvalue(L, names);
            lua_pushinteger(L, node);
            lua_call(L, 1, 1);
        } else {
            lua_rawgeti(L, names, node + 1);
        }
        if (lua_type(L, -1) == LUA_TNUMBER)
            d->name_numbers[node] = (uint64_t)lua_tointeger(L, -1);
        else if (lua_type(L, -1) == LUA_TSTRING)
            d->name_texts[node] = copy_name(r, file);
        lua_settop(L, names);
    }
    lua_settop(L, table + 1);
}

/* A function under `key`; -1: none. */
static int read_function(struct tc_reader *r, struct tc_protocol_file *file, int table, const char *key)
{
    const int function = tc_protocol_entry(r, file, table, key);
    return function > 0 ? function : -1;
}

static const char *read_pattern(struct tc_reader *r, struct tc_protocol_file *file, int table, const char *key)
{
    char pattern[TC_PATH_MAX];
    return tc_read_string(r, table, "home", key, pattern, sizeof pattern) ? tc_protocol_text(r, file, pattern) : NULL;
}

/* home = { key = "…", public_key = "…", tls = { certificate = "…", key = "…", ca = "…" } } */
static void read_home(struct tc_reader *r, struct tc_protocol_file *file, int table)
{
    static const char *const keys[] = {"key", "public_key", "bls_key", "identity", "tls"};
    static const char *const of_tls[] = {"certificate", "key", "ca"};
    struct tc_home_files *files = &file->description.home;
    if (!tc_read_table(r, table, "", "home", "a table like { key = \"keys/*.pem\" }"))
        return;
    const int home = lua_gettop(r->L);
    tc_read_keys(r, home, "home", "home", keys, sizeof keys / sizeof *keys);
    files->identity = read_pattern(r, file, home, "identity");
    files->key = read_pattern(r, file, home, "key");
    files->bls_key = read_pattern(r, file, home, "bls_key");
    files->public_key = read_pattern(r, file, home, "public_key");
    if (tc_read_table(r, home, "home", "tls",
                      "a table like { certificate = \"tls/node.crt\", key = \"tls/node.key\" }")) {
        tc_read_keys(r, home + 1, "home.tls", "tls", of_tls, 3);
        files->certificate = read_pattern(r, file, home + 1, "certificate");
        files->certificate_key = read_pattern(r, file, home + 1, "key");
        files->ca = read_pattern(r, file, home + 1, "ca");
    }
    lua_settop(r->L, home - 1);
}

static void read_rules(struct tc_reader *r, struct tc_protocol_file *file, int table)
{
    struct tc_description *d = &file->description;
    static const char *const losses[] = {"retransmitted", "resynchronised", "final"}; /* as in enum tc_loss */
    static const char *const paces[] = {"on request", "always"};
    int loss = TC_LOSS_RESYNCHRONISED, pace = 0;
    if (lua_getfield(r->L, table, "leader") == LUA_TSTRING)
        d->leader_proposes = strcmp(lua_tostring(r->L, -1), "who proposes") == 0;
    d->is_leaderless = lua_isboolean(r->L, -1) && !lua_toboolean(r->L, -1);
    d->leader_proposes |= d->is_leaderless;
    lua_settop(r->L, table + 1);
    d->leader = d->leader_proposes ? -1 : tc_protocol_read_leader(r, file, table);
    d->second = read_function(r, file, table, "second");
    tc_read_choice(r, table, "", "loss", losses, 3, &loss);
    d->loss = (enum tc_loss)loss;
    tc_read_choice(r, table, "", "decides", paces, 2, &pace);
    d->declares_always = pace == 1;
    d->reports_samples = lua_getfield(r->L, table, "sparse") == LUA_TSTRING;
    if (d->reports_samples && strcmp(lua_tostring(r->L, -1), "samples") != 0)
        tc_read_mistake(r, "sparse", "true, false or \"samples\"", lua_gettop(r->L));
    d->is_sparse = lua_toboolean(r->L, -1);
    if (lua_getfield(r->L, table, "gossips") != LUA_TNIL && !lua_isboolean(r->L, -1))
        tc_read_mistake(r, "gossips", "true or false", lua_gettop(r->L));
    d->gossips |= lua_toboolean(r->L, -1); /* its link may imply it */
    lua_getfield(r->L, table, "backs_off");
    d->backs_off = lua_toboolean(r->L, -1);
    lua_getfield(r->L, table, "authenticated");
    d->authenticates_links = lua_toboolean(r->L, -1);
    lua_getfield(r->L, table, "rounds");
    d->has_rounds = lua_toboolean(r->L, -1);
    tc_read_integer(r, table, "", "first_round", 0, 1, &d->first_round);
    lua_settop(r->L, table + 1);
}

/* Without the key, a protocol punishes if one of its messages reports lies. */
static void read_punishes(struct tc_reader *r, struct tc_description *d, int table)
{
    const int type = lua_getfield(r->L, table, "punishes");
    if (type != LUA_TNIL && type != LUA_TBOOLEAN)
        tc_read_mistake(r, "punishes", "true or false", lua_gettop(r->L));
    d->punishes = lua_toboolean(r->L, -1);
    for (uint32_t i = 0; type == LUA_TNIL && !r->code && i < d->says_count; i++)
        d->punishes |= strcasestr(d->says[i].key, "evidence") || strcasestr(d->says[i].key, "slash");
    lua_pop(r->L, 1);
}

static void read_replicas(struct tc_reader *r, struct tc_protocol_file *file, int table)
{
    char name[TC_NAME_MAX];
    if (tc_read_string(r, table, "", "replicas", name, sizeof name) && !tc_registry_borrow(&file->row, name))
        tc_read_fail(r, "replicas", "replicas: expected a built-in protocol with reference replicas, found \"%s\"",
                     name);
}

/* Adds the entries that follow from `form` and `steps` to the table. */
static void expand_form(struct tc_reader *r, struct tc_protocol_file *file, int table)
{
    lua_State *L = r->L;
    const int top = lua_gettop(L);
    file->description.is_standard =
        lua_getfield(L, table, "form") != LUA_TNIL || lua_getfield(L, table, "steps") != LUA_TNIL;
    if (file->description.is_standard && !r->code) {
        lua_rawgetp(L, LUA_REGISTRYINDEX, &require_key);
        lua_pushliteral(L, "standard.form");
        lua_call(L, 1, 1);
        lua_pushvalue(L, table);
        lua_call(L, 1, 2);
        if (lua_isstring(L, -2))
            tc_read_fail(r, lua_tostring(L, -2), "%s: %s", lua_tostring(L, -2), lua_tostring(L, -1));
    }
    lua_settop(L, top);
}

/* The arguments of the protected reading. */
struct job {
    struct tc_reader *reader;
    struct tc_protocol_file *file;
};

/* Arguments: the table, the job. */
static int read_protocol(lua_State *L)
{
    const struct job *job = lua_touserdata(L, 2);
    struct tc_reader *r = job->reader;
    struct tc_protocol_file *file = job->file;
    r->L = L;
    r->source = tc_declared_source(L, 1, &r->line);
    const bool is_fork = lua_getfield(L, 1, "extends") != LUA_TNIL;
    lua_pop(L, 1);
    if (is_fork) {
        tc_protocol_fork(r, file, 1);
        return 0;
    }
    tc_read_api_keys(r, 1, "", "a protocol", TC_API_PROTOCOL);
    expand_form(r, file, 1);
    tc_read_string(r, 1, "", "summary", file->summary, sizeof file->summary);
    tc_settings_read(r, 1, file->settings);
    tc_protocol_compression(r, file, 1);
    tc_protocol_encoding(r, file, 1);
    tc_protocol_frame(r, file, 1);
    tc_protocol_layers(r, file, 1);
    tc_protocol_link_types(r, file);
    tc_protocol_term(r, file, 1, "type", &file->description.type);
    tc_protocol_type_names(r, file);
    tc_protocol_term(r, file, 1, "sender", &file->description.sender);
    tc_protocol_signing(r, file, 1, &file->signing);
    read_names(r, file, 1);
    read_rules(r, file, 1);
    tc_protocol_decided(r, file, 1);
    read_home(r, file, 1);
    tc_protocol_defaults(r, file, 1);
    file->vote_for = tc_protocol_entry(r, file, 1, "vote_for");
    tc_protocol_null(r, file, 1, &file->null);
    tc_protocol_phase_names(r, file, 1);
    tc_protocol_says(r, file, 1);
    if (tc_read_table(r, 1, "", "phases", "a list like { \"echo\", \"ready\" }"))
        tc_protocol_phase_order(r, file, "phases", lua_gettop(L));
    lua_settop(L, 2);
    tc_protocol_rules(r, file, 1);
    tc_protocol_members(r, file, 1);
    tc_protocol_history(r, file, 1);
    read_punishes(r, &file->description, 1);
    read_replicas(r, file, 1);
    tc_protocol_check_types(r, &file->description);
    return 0;
}

static int run_file(struct tc_protocol_file *file, struct tc_error *err)
{
    struct tc_reader reader = {0};
    struct job job = {&reader, file};
    struct tc_sandbox *box = &file->script.box;
    int rc = tc_source_read(file->path, &file->script.source, err);
    box->source = &file->script.source;
    box->script = &file->script;
    box->open_api = tc_protocol_open_api;
    if (rc == 0)
        rc = tc_sandbox_open(box, TC_PROTOCOL_STEPS, MEMORY_MAX, file->lua_dir, err);
    if (rc == 0)
        rc = tc_sandbox_run(box, &file->script.source, err);
    const char *kind = rc == 0 ? tc_declared_kind(box->L, -1) : NULL;
    const bool is_model = kind && strcmp(kind, "model") == 0;
    if (rc == 0 && !is_model && (!kind || strcmp(kind, "protocol") != 0))
        return tc_error_set(err, TC_EUNSUPPORTED, "%s:1: expected 'return protocol \"name\" { … }', found %s",
                            file->path, kind ? kind : luaL_typename(box->L, -1));
    if (is_model)
        rc = tc_protocol_model(file, err);
    if (rc == 0) {
        const struct tc_family_owner owner = tc_protocol_owner(file);
        rc = tc_families_open(&owner, &file->families, err);
    }
    if (rc == 0) {
        snprintf(file->name, sizeof file->name, "%s", box->declared_name);
        tc_sandbox_arm(box);
        lua_getfield(box->L, TC_AT_ENV, "require");
        lua_rawsetp(box->L, LUA_REGISTRYINDEX, &require_key);
        rc = tc_config_read(box, read_protocol, &reader, &job, err);
    }
    file->description.settings = file->settings;
    if (rc == 0)
        rc = tc_protocol_configure(file, NULL, err);
    return rc == TC_ESCRIPT ? (err->code = TC_EUSAGE) : rc;
}

void tc_protocol_file_free(struct tc_protocol_file *file)
{
    if (!file)
        return;
    struct tc_description *d = &file->description;
    free(file->fork);
    tc_model_free(file->model);
    tc_families_free(file->families);
    tc_arena_free(&file->judging);
    tc_sandbox_close(&file->script.box);
    tc_source_free(&file->script.source);
    if (d->codec)
        d->codec->free(file->schema);
    if (d->head_codec)
        d->head_codec->free(file->head_schema);
    tc_arena_free(&file->texts);
    tc_arena_free(&file->change.arena);
    tc_arena_free(&file->made.arena);
    tc_bytes_free(&file->packed);
    free(file);
}

static void free_description(struct tc_description *description)
{
    tc_protocol_file_free((struct tc_protocol_file *)description);
}

static struct tc_description *clone_description(const struct tc_description *description)
{
    const struct tc_protocol_file *file = (const struct tc_protocol_file *)description;
    struct tc_protocol_file *copy;
    struct tc_error err = {0};
    return tc_protocol_file_open(file->lua_dir, file->path, file->beside, &copy, &err) == 0 ? &copy->description : NULL;
}

int tc_protocol_file_open(const char *lua_dir, const char *path, const char *beside, struct tc_protocol_file **out,
                          struct tc_error *err)
{
    struct tc_protocol_file *file = calloc(1, sizeof *file);
    *out = NULL;
    if (!file)
        return tc_error_set(err, TC_EMEMORY, "no memory for a protocol");
    tc_arena_init(&file->texts, TEXTS_MAX);
    tc_arena_init(&file->change.arena, TC_DECODED_BYTES);
    tc_arena_init(&file->made.arena, TC_DECODED_BYTES);
    tc_arena_init(&file->judging, TC_DECODED_BYTES);
    snprintf(file->lua_dir, sizeof file->lua_dir, "%s", lua_dir);
    if (!beside[0] || !realpath(beside, file->beside))
        file->beside[0] = '\0';
    if (!realpath(path, file->path))
        snprintf(file->path, sizeof file->path, "%s", path); /* reading it will fail, and say why */
    const int rc = run_file(file, err);
    if (rc != 0) {
        tc_protocol_file_free(file);
        return rc;
    }
    struct tc_description *d = &file->description;
    d->name = file->name;
    d->summary = file->summary;
    d->auditor = &tc_protocol_file_auditor;
    d->path = file->path;
    d->schemas = file->beside;
    d->functions = (struct tc_functions){file, tc_protocol_call, tc_protocol_function_name, tc_protocol_configure};
    d->own_oracles = file->families ? tc_families_oracles(file->families) : NULL;
    d->words = file->families ? tc_families_words(file->families) : NULL;
    d->clone = clone_description;
    d->free = free_description;
    *out = file;
    return 0;
}

/* The file, if it was read before. With schemas of another folder it is another protocol. */
static struct tc_protocol_file *known_files; /* all that were read, for the process */

void tc_protocol_files_forget(void)
{
    known_files = NULL;
    tc_registry_forget();
}

const char *tc_protocol_file_path(const struct tc_protocol *protocol)
{
    const struct tc_protocol_file *file = known_files;
    while (file && strcmp(file->name, protocol->name) != 0)
        file = file->next;
    return file ? file->path : "";
}

const char *tc_protocol_file_library(const struct tc_protocol *protocol)
{
    const struct tc_protocol_file *file = tc_described_of(protocol)->description->functions.self;
    return file->lua_dir;
}

static struct tc_protocol_file *find_file(struct tc_protocol_file *files, const char *path, const char *beside)
{
    char whole[PATH_MAX], folder[PATH_MAX];
    if (!realpath(path, whole))
        return NULL;
    if (!beside[0] || !realpath(beside, folder))
        folder[0] = '\0';
    while (files && (strcmp(files->path, whole) != 0 || (files->has_beside && strcmp(files->beside, folder) != 0)))
        files = files->next;
    return files;
}

/* True if the name is that of a built-in protocol, or of another file's. */
static bool is_taken(const struct tc_protocol_file *file)
{
    const struct tc_protocol *known = tc_protocol_find(file->name);
    return known && (!known->files.path || strcmp(known->files.path, file->path) != 0);
}

static int add_row(const struct tc_protocol_file *file, struct tc_error *err)
{
    struct tc_registry_row row = file->row;
    row.protocol = file->made_protocol;
    row.driver = row.driver ? row.driver : tc_described_driver(&file->description);
    return tc_registry_add(&row, err);
}

int tc_protocol_file_load(const char *lua_dir, const char *path, const char *beside, const struct tc_protocol **out,
                          struct tc_error *err)
{
    struct tc_protocol_file *file = find_file(known_files, path, beside);
    if (file) {
        *out = file->made_protocol;
        return add_row(file, err); /* its name may stand for the same file with other schemas */
    }
    int rc = tc_protocol_file_open(lua_dir, path, beside, &file, err);
    if (rc != 0)
        return rc;
    if (is_taken(file)) {
        rc = tc_error_set(err, TC_EUSAGE, "%s:%u: the protocol '%s' exists already: choose another name", path,
                          file->script.box.declared_line, file->name);
        tc_protocol_file_free(file);
        return rc;
    }
    rc = tc_protocol_file_make(file) ? add_row(file, err) : tc_error_set(err, TC_EMEMORY, "no memory for a protocol");
    if (rc != 0) {
        tc_described_free(file->protocol);
        tc_protocol_file_free(file);
        return rc;
    }
    file->next = known_files;
    known_files = file;
    *out = file->made_protocol;
    return 0;
}
