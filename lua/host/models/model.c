/* Reads what describe.lua makes of a model: its types and its bugs. */
#include "internal.h"

#include <stdio.h>
#include <stdlib.h>

#define BUG_NUMBER 100 /* behind those of the reference replicas */

/* The string of the table on top; it lives as long as that. */
static const char *get_text(lua_State *L, const char *key)
{
    lua_getfield(L, -1, key);
    const char *text = lua_tostring(L, -1);
    lua_pop(L, 1);
    return text ? text : "";
}

static lua_Integer get_number(lua_State *L, const char *key)
{
    const lua_Integer number = lua_getfield(L, -1, key) == LUA_TBOOLEAN ? lua_toboolean(L, -1) : lua_tointeger(L, -1);
    lua_pop(L, 1);
    return number;
}

static void read_type(lua_State *L, struct tc_model *model, struct tc_model_type *type)
{
    snprintf(type->name, sizeof type->name, "%s", get_text(L, "name"));
    type->is_message = get_number(L, "is_message");
    for (; type->field_count < TC_MODEL_FIELDS_MAX && lua_rawgeti(L, -1, type->field_count + 1) == LUA_TTABLE;
         lua_pop(L, 1)) {
        struct tc_model_field *field = &type->fields[type->field_count++];
        const lua_Integer of = get_number(L, "of");
        snprintf(field->name, sizeof field->name, "%s", get_text(L, "name"));
        field->kind = (enum tc_field_kind)get_number(L, "kind");
        field->is_list = get_number(L, "is_list");
        field->is_optional = get_number(L, "is_optional");
        field->type = of > 0 && of <= TC_MODEL_TYPES_MAX ? &model->types[of - 1] : NULL;
    }
}

/* Arguments: the model, what describe.lua returned. */
static int read_model(lua_State *L)
{
    struct tc_model *model = lua_touserdata(L, 1);
    model->has_clients = get_number(L, "has_clients");
    lua_getfield(L, 2, "types");
    for (; model->type_count < TC_MODEL_TYPES_MAX && lua_rawgeti(L, 3, model->type_count + 1) == LUA_TTABLE;
         lua_settop(L, 3))
        read_type(L, model, &model->types[model->type_count++]);
    lua_getfield(L, 2, "bugs");
    const int bugs = lua_gettop(L);
    for (int i = 0; i < TC_PROTOCOL_BUGS_MAX && lua_rawgeti(L, bugs, i + 1) == LUA_TTABLE; i++, lua_settop(L, bugs))
        model->bugs[i] = (struct tc_bug_row){.name = get_text(L, "name"),
                                             .number = BUG_NUMBER,
                                             .breaks = get_text(L, "breaks"),
                                             .caught_by = get_text(L, "caught_by"),
                                             .source = get_text(L, "source"),
                                             .summary = get_text(L, "summary")};
    lua_pushvalue(L, 2);
    lua_rawsetp(L, LUA_REGISTRYINDEX, model);
    return 0;
}

/* Calls describe.lua with the table on top, and leaves that table and the result. */
static int describe_model(struct tc_sandbox *box, struct tc_error *err)
{
    lua_State *L = box->L;
    int rc = tc_sandbox_run_library(box, "replica/describe.lua", err);
    if (rc != 0)
        return rc;
    lua_pushvalue(L, -2);
    rc = tc_sandbox_call(box, 1, 2, err);
    if (rc == 0 && lua_type(L, -2) == LUA_TSTRING)
        return tc_sandbox_refuse(box, lua_tostring(L, -2), lua_tostring(L, -1), err);
    if (rc == 0)
        lua_pop(L, 1);
    return rc;
}

int tc_model_open(struct tc_sandbox *box, const struct tc_model_boxes *boxes, struct tc_model **out,
                  struct tc_error *err)
{
    *out = NULL;
    int rc = describe_model(box, err);
    if (rc != 0)
        return rc;
    struct tc_model *model = calloc(1, sizeof *model);
    if (!model)
        return tc_error_set(err, TC_EMEMORY, "no memory for a model");
    model->class = tc_model_class;
    model->box = box;
    model->boxes = *boxes;
    lua_pushcfunction(box->L, read_model);
    lua_pushlightuserdata(box->L, model);
    lua_rotate(box->L, -3, 2);
    rc = tc_sandbox_call(box, 2, 0, err);
    if (rc == 0)
        *out = model;
    else
        free(model);
    return rc;
}

void tc_model_free(struct tc_model *model)
{
    if (model)
        tc_model_free_idle(model);
    free(model);
}

struct tc_registry_row tc_model_row(struct tc_model *model)
{
    return (struct tc_registry_row){.replica = &model->class,
                                    .client = &tc_reference_client,
                                    .bugs = model->bugs,
                                    .is_model = true,
                                    .has_no_clients = !model->has_clients};
}
