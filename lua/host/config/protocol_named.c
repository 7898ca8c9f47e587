/* Protocols by name, and what attacks can do with them. */
#include "protocol_read.h"
#include "proxy/base/files/files.h"
#include "proxy/base/names.h"
#include "proxy/base/words.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FILES_MAX 256

int tc_protocol_named(const char *lua_dir, const char *name, const struct tc_protocol **out, struct tc_error *err)
{
    char path[TC_PATH_MAX];
    *out = tc_protocol_find(name);
    if (*out)
        return 0;
    if (tc_script_is_path(name))
        return tc_protocol_file_load(lua_dir, name, ".", out, err);
    const int rc = tc_script_find(lua_dir, "models", name, path, NULL) == 0
                       ? 0
                       : tc_script_find(lua_dir, "protocols", name, path, err);
    return rc != 0 ? rc : tc_protocol_file_load(lua_dir, path, ".", out, err);
}

static bool knows_fields(const struct tc_script_info *attack, const struct tc_protocol *protocol)
{
    const struct tc_registry_row *row = tc_registry_find(protocol->name);
    const bool is_fork = row && row->built_in && !row->replica;
    const char *name = is_fork ? row->built_in->name : protocol->name;
    return TC_FIND_WORD(attack->protocols, attack->protocol_count, name) >= 0 ||
           TC_FIND_WORD(attack->protocols, attack->protocol_count, protocol->name) >= 0 || attack->protocol_count == 0;
}

/* `has`: bit set of the protocol's kinds. An attack with second proposals uses optional votes wherever they exist. */
static bool lacks_slots(const struct tc_description *d, const struct tc_script_info *attack, uint32_t has)
{
    const uint32_t unused = attack->kinds_optional & (tc_script_does(attack, TC_USE_PERTURB) ? ~has : UINT32_MAX);
    const uint32_t kinds = attack->kinds == TC_SCRIPT_KINDS_ALL ? 0 : attack->kinds & ~unused;
    if (tc_script_does(attack, TC_USE_PERTURB) && unused >> TC_KIND_VOTE & 1u)
        return !tc_described_has_slots(d, TC_KIND_PROPOSE);
    if (!(kinds >> TC_KIND_VOTE & 1u) || (!tc_script_does(attack, TC_USE_KIND) && kinds != 1u << TC_KIND_VOTE))
        return false;
    return !tc_described_has_slots(d, TC_KIND_VOTE) ||
           (kinds >> TC_KIND_PROPOSE & 1u && !tc_described_has_slots(d, TC_KIND_PROPOSE));
}

const char *tc_protocol_lacks(const struct tc_protocol *protocol, const struct tc_script_info *attack)
{
    static char text[256];
    const struct tc_described *described = tc_described_of(protocol);
    uint32_t has = 0;
    if (!knows_fields(attack, protocol)) {
        snprintf(text, sizeof text, "fields of its own protocol (%s)", attack->protocols[0]);
        return text;
    }
    for (size_t i = 0; i < protocol->row_count; i++)
        has |= 1u << protocol->rows[i].kind;
    /* What a file does not describe may be of no use to the attack, but without proposals and votes nothing is. */
    uint32_t needed = UINT32_MAX;
    if (attack->kinds & has)
        needed = !tc_script_does(attack, TC_USE_KIND) ? 0
                 : described                          ? 1u << TC_KIND_PROPOSE | 1u << TC_KIND_VOTE
                                                      : UINT32_MAX;
    const uint32_t missing =
        attack->kinds == TC_SCRIPT_KINDS_ALL ? 0 : attack->kinds & ~attack->kinds_optional & ~has & needed;
    for (int kind = 0; kind < TC_KIND_COUNT; kind++)
        if (missing >> kind & 1u) {
            snprintf(text, sizeof text, "messages of the kind %s", tc_kind_name((enum tc_kind)kind));
            return text;
        }
    const uint32_t either = 1u << TC_KIND_PROPOSE | 1u << TC_KIND_VOTE;
    if ((attack->kinds_optional & either) == either && !(has & either))
        return "messages of the kind propose or vote";
    if (tc_script_lacks(protocol, attack, text, sizeof text))
        return text;
    if (described && tc_script_does(attack, TC_USE_PERTURB) && described->description->second < 0)
        return "a second proposal: the protocol's file has no function 'second'";
    if (described && (tc_script_does(attack, TC_USE_PERTURB) || tc_script_needs(attack, TC_NEEDS_KEYS)) &&
        tc_described_cannot_change(described->description))
        return tc_described_cannot_change(described->description);
    if (described && tc_script_does(attack, TC_USE_VOTE_FOR) && tc_described_cannot_vote(described->description))
        return tc_described_cannot_vote(described->description);
    if (described && attack->needs_slots && lacks_slots(described->description, attack, has))
        return "`view` or `sequence` in the entries of proposals and votes";
    if (described && tc_script_does(attack, TC_USE_BUILD) && !tc_described_can_build(described->description))
        return "messages of its own making, which a described protocol has only as protobuf behind a length";
    return NULL;
}

/* ---- the library ---- */

static int compare_names(const void *a, const void *b)
{
    return strcmp(a, b);
}

/* Reads name and summary alone: the schemas may be with the user's program. */
static void describe(const char *lua_dir, const char *folder, const char *name,
                     void (*each)(void *self, const char *name, const char *summary), void *self)
{
    char path[2 * TC_PATH_MAX];
    struct tc_source source = {0};
    struct tc_error err = {0};
    struct tc_script *script = calloc(1, sizeof *script);
    snprintf(path, sizeof path, "%s/%s", folder, name);
    if (!script || tc_source_read(path, &source, &err) != 0) {
        free(script);
        tc_source_free(&source);
        return;
    }
    script->box = (struct tc_sandbox){.source = &source, .script = script, .open_api = tc_protocol_open_api};
    const char *summary = err.text;
    if (tc_sandbox_open(&script->box, 0, 0, lua_dir, &err) == 0 && tc_sandbox_run(&script->box, &source, &err) == 0 &&
        lua_istable(script->box.L, -1) && lua_getfield(script->box.L, -1, "summary") == LUA_TSTRING)
        summary = lua_tostring(script->box.L, -1);
    snprintf(path, sizeof path, "%.*s", (int)strlen(name) - 4, name); /* a file with a mistake declares no name */
    each(self, script->box.declared_name[0] ? script->box.declared_name : path, summary);
    tc_sandbox_close(&script->box);
    tc_source_free(&source);
    free(script);
}

/* A family loads only through its reader, whose help begins with the line "family NAME: SUMMARY". */
static void describe_family(const char *lua_dir, const char *file,
                            void (*each)(void *self, const char *name, const char *summary), void *self)
{
    char name[TC_NAME_MAX];
    struct tc_error err = {0};
    char *text = NULL;
    const char *colon = NULL;
    snprintf(name, sizeof name, "%.*s", (int)strlen(file) - 4, file);
    if (tc_protocol_family_help(lua_dir, name, &text, &err) == 0) {
        text[strcspn(text, "\n")] = '\0';
        colon = strstr(text, ": ");
    }
    each(self, name, colon ? colon + 2 : err.text);
    free(text);
}

void tc_protocol_each(const char *lua_dir, const char *kind,
                      void (*each)(void *self, const char *name, const char *summary), void *self)
{
    char folder[TC_PATH_MAX], names[FILES_MAX][TC_NAME_MAX + 4];
    size_t count = 0;
    snprintf(folder, sizeof folder, "%s/%s", lua_dir, kind);
    TC_AUTO_DIR dir = opendir(folder);
    for (const struct dirent *entry; dir && count < FILES_MAX && (entry = readdir(dir));) {
        const size_t len = strlen(entry->d_name);
        if (len > 4 && len < sizeof names[0] && strcmp(entry->d_name + len - 4, ".lua") == 0)
            snprintf(names[count++], sizeof names[0], "%s", entry->d_name);
    }
    qsort(names, count, sizeof names[0], compare_names);
    for (size_t i = 0; i < count; i++) {
        if (strcmp(kind, "families") == 0)
            describe_family(lua_dir, names[i], each, self);
        else
            describe(lua_dir, folder, names[i], each, self);
    }
}

int tc_protocol_family_help(const char *lua_dir, const char *name, char **text, struct tc_error *err)
{
    struct tc_protocol_file *file = calloc(1, sizeof *file);
    if (!file)
        return tc_error_set(err, TC_EMEMORY, "no memory for a family");
    struct tc_sandbox *box = &file->script.box;
    *box = (struct tc_sandbox){.script = &file->script, .open_api = tc_protocol_open_api};
    int rc = tc_sandbox_open(box, 0, 0, lua_dir, err);
    if (rc == 0)
        rc = tc_family_help(box, name, text, err);
    tc_sandbox_close(box);
    free(file);
    return rc;
}
