/* Reads the phases of a protocol file: their names, their order, and the fields that tell them. */
#include "protocol_read.h"
#include "proxy/base/names.h"

#include <protobuf-c/protobuf-c.h>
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

void tc_protocol_phase_order(struct tc_reader *r, struct tc_protocol_file *file, const char *path, int list)
{
    struct tc_description *d = &file->description;
    const size_t count = d->phase_order[0] ? 0 : lua_rawlen(r->L, list);
    for (size_t i = 0; i < count && !r->code; i++) {
        const bool is_text = lua_rawgeti(r->L, list, (lua_Integer)i + 1) == LUA_TSTRING;
        const int phase = is_text ? tc_described_phase(d, lua_tostring(r->L, -1)) : -1;
        if (phase <= 0 || !tc_described_has_phase(d, phase))
            tc_read_mistake(r, path, "phases that entries of `says` have", -1);
        else if (memchr(d->phase_order, phase, i))
            tc_read_fail(r, path, "%s: \"%s\" occurs twice in the list", path, lua_tostring(r->L, -1));
        else
            d->phase_order[i] = (uint8_t)phase;
        lua_pop(r->L, 1);
    }
}

/* ---- phases from a field ---- */

/* The key on top is a number, the name of an enum's value, or a text. */
static void read_phase_key(struct tc_reader *r, struct tc_protocol_file *file, const char *path, struct tc_saying *says)
{
    const ProtobufCFieldDescriptor *field = tc_protocol_last_field(&says->phase.path);
    const ProtobufCEnumDescriptor *names = field && field->type == PROTOBUF_C_TYPE_ENUM ? field->descriptor : NULL;
    says->has_phase_number = lua_isinteger(r->L, -1);
    says->phase_number = (uint64_t)lua_tointeger(r->L, -1);
    says->phase_key = tc_protocol_text(r, file, luaL_tolstring(r->L, -1, NULL));
    lua_pop(r->L, 1);
    const ProtobufCEnumValue *value =
        names ? protobuf_c_enum_descriptor_get_value_by_name(names, says->phase_key) : NULL;
    if (value) {
        says->has_phase_number = true;
        says->phase_number = (uint64_t)(int64_t)value->value;
    }
    if (field && !says->has_phase_number && field->type != PROTOBUF_C_TYPE_STRING &&
        field->type != PROTOBUF_C_TYPE_BYTES)
        tc_read_fail(r, path, "%s: expected values of the field '%s' as keys, found \"%s\"", path, field->name,
                     says->phase_key);
}

void tc_protocol_variants(struct tc_reader *r, struct tc_protocol_file *file, int table)
{
    struct tc_description *d = &file->description;
    const uint32_t first = d->says_count - 1;
    const struct tc_protocol_key path = tc_protocol_key(file, "phases");
    const int top = lua_gettop(r->L);
    const bool has_list = lua_getfield(r->L, table, "phases") == LUA_TTABLE;
    const size_t count = has_list ? tc_lua_keys(r->L, top + 1) : 0;
    if (d->says[first].phase.kind == TC_TERM_NONE && !lua_isnil(r->L, top + 1))
        tc_read_fail(r, path.text, "%s: expected phase = … beside it, the field or function that chooses one",
                     path.text);
    else if (d->says[first].phase.kind != TC_TERM_NONE && (count == 0 || d->rows[first + 1].phase != TC_PHASE_NONE))
        tc_read_fail(r, tc_protocol_key(file, "phase").text,
                     "%sphase: expected phases = { [1] = \"prevote\", … } beside it, the phase for each of its values, "
                     "and no phase in front of the entry",
                     file->where);
    else if (first + count > TC_SAYS_MAX)
        tc_read_fail(r, path.text, "says: expected at most %d entries; each phase is one", TC_SAYS_MAX);
    for (size_t i = 0; i < count && !r->code; i++) {
        if (i > 0) {
            d->says[first + i] = d->says[first];
            d->rows[first + i + 1] = d->rows[first + 1];
            d->rows[first + i + 1].wire_type = ++d->says_count;
        }
        lua_rawgeti(r->L, top + 2, (lua_Integer)i + 1);
        read_phase_key(r, file, path.text, &d->says[first + i]);
        if (lua_rawget(r->L, top + 1) == LUA_TSTRING)
            d->rows[first + i + 1].phase = tc_protocol_phase(r, file, path.text, lua_tostring(r->L, -1));
        else
            tc_read_mistake(r, path.text, "names of phases", -1);
        lua_pop(r->L, 1);
    }
    d->says[first].variant_count = (uint8_t)count;
    lua_settop(r->L, top);
}
