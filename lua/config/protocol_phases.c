/* Reads the phases of a protocol file: their names and their order. */
#include "protocol_read.h"
#include "proxy/base/names.h"

#include <string.h>

#define NAME_MAX_LEN 24

/* Names stand in tables, tags of metrics and keys of `quorum` and `rules`. */
static bool is_phase_name(const char *name)
{
    const size_t len = strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-");
    return !name[len] && len <= NAME_MAX_LEN && tc_kind_parse(name) != TC_KIND_VIEW_CHANGE &&
           tc_kind_parse(name) != TC_KIND_NEW_VIEW && tc_kind_parse(name) != TC_KIND_CHECKPOINT &&
           strcmp(name, "default") != 0;
}

static enum tc_phase put_phase(struct tc_reader *r, struct tc_protocol_file *file, const char *path, const char *name)
{
    struct tc_description *d = &file->description;
    const int known = tc_described_phase(d, name);
    if (known >= 0)
        return (enum tc_phase)known;
    if (!is_phase_name(name))
        tc_read_fail(r, path,
                     "%s: expected a phase of at most %d letters, digits, '_' and '-', other than view_change, "
                     "new_view, checkpoint and default, found \"%s\"",
                     path, NAME_MAX_LEN, name);
    else if (d->own_phase_count == TC_PHASE_COUNT - TC_PHASE_OWN)
        tc_read_fail(r, path,
                     "%s: \"%s\" is one phase too many: a file has at most %d beside prepare, precommit, commit, "
                     "decide and prevote",
                     path, name, TC_PHASE_COUNT - TC_PHASE_OWN);
    if (r->code)
        return TC_PHASE_NONE;
    d->own_phases[d->own_phase_count] = tc_protocol_text(r, file, name);
    return (enum tc_phase)(TC_PHASE_OWN + d->own_phase_count++);
}

/* A misspelt phase would silently lose what is known of the common one. */
enum tc_phase tc_protocol_phase(struct tc_reader *r, struct tc_protocol_file *file, const char *path, const char *name)
{
    static const char *const common[] = {"prepare", "precommit", "commit", "decide", "prevote"};
    const char *near = tc_described_phase(&file->description, name) < 0 ? tc_lua_nearest(name, common, 5) : NULL;
    if (near)
        tc_read_fail(r, path, "%s: expected a phase, found \"%s\": write \"%s\", or list yours in phases = { … }", path,
                     name, near);
    return put_phase(r, file, path, name);
}

void tc_protocol_phase_names(struct tc_reader *r, struct tc_protocol_file *file, int table)
{
    if (!tc_read_table(r, table, "", "phases", "a list like { \"echo\", \"ready\" }"))
        return;
    const int list = lua_gettop(r->L);
    for (lua_Integer i = 1; !r->code && lua_rawgeti(r->L, list, i) == LUA_TSTRING; i++) {
        (void)put_phase(r, file, "phases", lua_tostring(r->L, -1));
        lua_pop(r->L, 1);
    }
    lua_settop(r->L, list - 1);
}

static bool has_phase(const struct tc_description *d, int phase)
{
    for (uint32_t i = 1; i <= d->says_count; i++)
        if ((int)d->rows[i].phase == phase)
            return true;
    return false;
}

void tc_protocol_phase_order(struct tc_reader *r, struct tc_protocol_file *file, const char *path, int list)
{
    struct tc_description *d = &file->description;
    const size_t count = d->phase_order[0] ? 0 : lua_rawlen(r->L, list);
    for (size_t i = 0; i < count && !r->code; i++) {
        const bool is_text = lua_rawgeti(r->L, list, (lua_Integer)i + 1) == LUA_TSTRING;
        const int phase = is_text ? tc_described_phase(d, lua_tostring(r->L, -1)) : -1;
        if (phase <= 0 || !has_phase(d, phase))
            tc_read_mistake(r, path, "phases that rows of `says` have", -1);
        else if (memchr(d->phase_order, phase, i))
            tc_read_fail(r, path, "%s: \"%s\" stands twice in the list", path, lua_tostring(r->L, -1));
        else
            d->phase_order[i] = (uint8_t)phase;
        lua_pop(r->L, 1);
    }
}
