/* The option --protection: for each misbehaviour, what has seen it in an edited recording, and the gap that hides it.
 */
#include "internal.h"
#include "lua/host/config/gaps.h"
#include "reports/json.h"

/* Gaps come by weight, so a row keeps its first. */
static void add_gap(void *self, const struct tc_gap *gap)
{
    for (size_t i = 0; i < TC_MISBEHAVIOUR_COUNT; i++) {
        json_t *row = json_array_get(self, i);
        if (!(gap->hides >> i & 1) || tc_json_has(row, "gap"))
            continue;
        tc_json_set(row, "gap", tc_json_text(gap->name));
        tc_json_set(row, "file", tc_json_text(gap->file));
        tc_json_set(row, "part", tc_json_text(gap->part));
        tc_json_set(row, "line", tc_json_text(gap->line));
    }
}

int tc_run_protection_write(struct tc_run *run, const char *partial, struct tc_error *err)
{
    struct tc_sighting sightings[TC_MISBEHAVIOUR_COUNT];
    if (!run->protection || tc_protection_test(run->protection, sightings) != 0)
        return tc_error_set(err, TC_EMEMORY, "no memory for --protection");
    json_t *file = json_object(), *rows = json_array();
    for (size_t i = 0; i < TC_MISBEHAVIOUR_COUNT; i++) {
        json_t *row = json_object();
        const bool is_hidden = partial && i != TC_DIVERGING_STATE; /* states come from the logs */
        tc_json_set(row, "name", tc_json_text(sightings[i].name));
        tc_json_set(row, "seen", json_boolean(sightings[i].outcome == TC_SIGHTING_SEEN && !is_hidden));
        tc_json_set(row, "text", tc_json_text(is_hidden ? partial : sightings[i].text));
        json_array_append_new(rows, row);
    }
    const bool lacks_states = sightings[TC_DIVERGING_STATE].outcome == TC_SIGHTING_NO_OCCASION;
    tc_gaps_each_of_run(run->session.protocol, &run->scenario->cluster, lacks_states, add_gap, rows);
    tc_json_set(file, "rows", rows);
    const int status = tc_json_save(run->dir, "protection.json", file, err);
    json_decref(file);
    return status;
}
