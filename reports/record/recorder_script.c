/* What result.json keeps of an attack's script: some of its tables, and which texts its user wrote. */
#include "recorder_parts.h"
#include "reports/replica_names.h"
#include "reports/result_read.h"
#include "reports/steps.h"
#include "window_parts.h"

#include <string.h>

#define OFFERS_MAX 16384

/* A member of the wrong type would make the whole result unreadable. */
static json_t *import_checked(const char *text)
{
    json_t *table = json_loads(text, 0, NULL);
    if (tc_result_check(table, "", &(struct tc_error){0}) == 0)
        return table;
    json_decref(table);
    return NULL;
}

static const struct {
    const char *name;
    json_t *(*import)(const char *text);
} kept_tables[] = {
    {"crash_points", import_checked},          {"walk", import_checked},
    {"experiments", import_checked},           {TC_STEPS_KEY, tc_steps_import},
    {TC_UNEXECUTED_KEY, tc_unexecuted_import},
};

/* Takes the value. If that is NULL, the earlier value is withdrawn. */
static void keep_latest(json_t **object, const char *name, json_t *value)
{
    if (!*object)
        *object = json_object();
    if (json_object_set_new(*object, name, value) != 0)
        json_object_del(*object, name);
}

static void observe_check(struct tc_recorder *r, const char *name, const char *reason)
{
    if (strcmp(name, TC_STEPS_KEY) == 0 && tc_steps_measure_place(reason) > 0)
        tc_window_raise(r->window, TC_WINDOW_EVENT);
    else if (strcmp(name, "load") != 0 && strcmp(name, "description") != 0) /* turncoat makes these two itself */
        keep_latest(&r->reasons, name, tc_json_text(reason));
}

/* The cells that a walk offers do not fit into one table, so each table adds to the list. */
static void keep_offers(struct tc_recorder *r, const char *text)
{
    json_auto_t *table = import_checked(text);
    if (!json_object_get(r->tables, "offers"))
        keep_latest(&r->tables, "offers", json_array());
    json_t *offers = json_object_get(r->tables, "offers");
    if (table && json_array_size(offers) < OFFERS_MAX)
        json_array_extend(offers, json_object_get(table, "cells"));
    else
        keep_latest(&r->tables, "lacks_offers", json_true());
}

void tc_recorder_observe_script(struct tc_recorder *r, const struct tc_observation *o)
{
    if (o->kind == TC_OBS_CHECK)
        observe_check(r, o->check.name, o->text);
    if (o->kind != TC_OBS_NOTE || !o->note.table)
        return;
    if (strcmp(o->note.name, TC_UNEXECUTED_KEY) == 0) /* an empty table withdraws the warning */
        json_object_del(r->tables, TC_UNEXECUTED_KEY);
    if (strcmp(o->note.name, "offers") == 0)
        keep_offers(r, o->note.table);
    for (size_t i = 0; i < sizeof kept_tables / sizeof *kept_tables; i++)
        if (strcmp(o->note.name, kept_tables[i].name) == 0)
            keep_latest(&r->tables, o->note.name, kept_tables[i].import(o->note.table));
}

/* Replaces the table of lua/experiment/tries.lua by its members. Only a finding gives a meaning to `tries`. */
static void unpack_walk(json_t *result, bool has_finding)
{
    json_auto_t *walk = json_incref(json_object_get(result, "walk"));
    json_t *skipped = json_array_get(json_object_get(walk, "skipped"), 0);
    if (skipped && !json_is_array(json_object_get(skipped, "names"))) /* an empty table of Lua becomes an object */
        tc_json_set(skipped, "names", json_array());
    static const char *const names[] = {"skipped", "batch", "tries"};
    for (size_t i = 0; i < sizeof names / sizeof *names - !has_finding; i++)
        if (tc_json_has(walk, names[i]))
            json_object_set(result, names[i], json_object_get(walk, names[i]));
    json_object_del(result, "walk");
}

void tc_recorder_add_script(struct tc_recorder *r, const struct tc_run_info *info)
{
    const json_t *story = json_object_get(r->result, "story");
    const char *name;
    json_t *reason;
    json_object_update(r->result, r->tables);
    unpack_walk(r->result, info->exit_code == 1);
    if (!info->has_user_script)
        return;
    tc_names_keep_verbatim(r->result, tc_json_string(r->result, "attack_summary"));
    json_object_foreach(r->reasons, name, reason)
    {
        tc_names_keep_verbatim(r->result, name);
        tc_names_keep_verbatim(r->result, json_string_value(reason));
    }
    for (size_t i = 0; i < json_array_size(story); i++)
        tc_names_keep_verbatim(r->result, tc_json_string(json_array_get(story, i), "reason"));
}
