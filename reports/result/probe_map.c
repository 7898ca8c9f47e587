/* What a report says about the whole map of reactions. A page has a table for each scene, with the lines of the map's
 * file. A terminal has the lines that differ from the earlier map. */
#include "probe.h"

#include "proxy/base/words.h"
#include "view.h"

#define NAMES_SHOWN     4u
#define CELLS_DRAWN_MAX 20000u /* a larger map is drawn without the cells that are the same */

enum topic { NEW, STRICTER, GONE, WAIVED, BEYOND_F, UNREACHED, SILENT, TOPICS };

static const char *const topics[TOPICS] = {
    [NEW] = "The recorded reactions lack these fields, which 'turncoat probe --update' adds: ",
    [STRICTER] = "One run saw a stricter check of these fields. After a fix, run 'turncoat probe --update': ",
    [GONE] = "No longer in the messages: ",
    [WAIVED] = "Found, but waived: ",
    [BEYOND_F] = "Not counted, because turncoat used the keys of too many replicas: ",
    [UNREACHED] = "scenes that the cluster did not reach: ",
    [SILENT] = "changes to these message types, because even a valid message had no repeatable effect: "};

/* Adds the cell to the sets of its topics. Differences count only if they are pending, which means not in the file yet.
 * `acting` gets the types that have a number as their count in some scene. */
static void sort_cell(const json_t *cell, bool is_pending, json_t *sets[static TOPICS], json_t *acting)
{
    TC_AUTO(tc_buf) field = {0};
    const char *type = tc_json_string(cell, "type");
    const enum topic topic = tc_json_is(cell, "status", "new")    ? NEW
                             : tc_json_is(cell, "status", "gone") ? GONE
                                                                  : STRICTER;
    if (tc_json_is(cell, "type", "-")) {
        if (tc_json_is(cell, "answer", "unreached"))
            tc_set_add(sets[UNREACHED], tc_json_string(cell, "scene"), NULL);
        return;
    }
    tc_buf_format(&field, tc_json_is(cell, "field", "-") ? "%s" : "%s.%s", type, tc_json_string(cell, "field"));
    if (is_pending && (topic != STRICTER || tc_json_true(cell, "stricter")))
        tc_set_add(sets[topic], tc_buf_get(&field), NULL);
    if (tc_json_is(cell, "variant", "count") && tc_json_has(cell, "answer"))
        tc_set_add(strspn(tc_json_string(cell, "answer"), "0123456789") > 0 ? acting : sets[SILENT], type, NULL);
}

static void remark_file(const json_t *map, json_t **remarks)
{
    const char *file = tc_json_string(map, "file");
    const bool shows_holes = tc_json_true(map, "provisional") || json_array_size(json_object_get(map, "findings")) > 0;
    if (tc_json_true(map, "written"))
        tc_remark_add(remarks, TC_REMARK_RECORDED, "map", "Commit %s. %s%s", file,
                      tc_json_true(map, "compared")
                          ? "Review its changes first."
                          : "It records how your replicas react to messages, so that later runs notice a change.",
                      shows_holes ? " Warning: it shows the holes that were found to all who can read the repository."
                                  : "");
    else if (*file && !tc_json_true(map, "compared"))
        tc_remark_add(remarks, TC_REMARK_MAP, NULL,
                      "turncoat will record your replicas' reactions in %s once there is no new finding.", file);
}

void tc_probe_remark_map(const json_t *result, json_t **remarks)
{
    const json_t *map = json_object_get(result, "reactions");
    json_auto_t *acting = json_object();
    json_t *sets[TOPICS];
    remark_file(map, remarks);
    for (size_t i = 0; i < TOPICS; i++)
        sets[i] = json_object();
    TC_JSON_EACH (item, json_object_get(map, "cells"))
        sort_cell(item, tc_json_true(map, "compared") && !tc_json_true(map, "written"), sets, acting);
    TC_JSON_EACH (item, json_object_get(map, "findings")) {
        const char *name = tc_json_string(item, "name"), *id = tc_json_string(item, "id");
        json_auto_t *text = json_sprintf("%s on %s", name, tc_json_string(item, "text")); /* names are shared */
        if (tc_json_true(item, "waived"))
            tc_set_add(sets[WAIVED], name, NULL);
        else if (!tc_json_true(item, "tolerated") && !tc_json_find(json_object_get(result, "findings"), "id", id))
            tc_set_add(sets[BEYOND_F], json_string_value(text), NULL);
    }
    TC_JSON_KEYS (type, acting)
        json_object_del(sets[SILENT], type);
    for (size_t i = 0; i < TOPICS; i++) {
        TC_AUTO(tc_buf) text = {0};
        tc_buf_add(&text, topics[i]);
        tc_set_add_keys(sets[i], NAMES_SHOWN, false, &text);
        if (json_object_size(sets[i]) > 0)
            tc_remark_add(remarks, i < UNREACHED ? TC_REMARK_MAP : TC_REMARK_GAP, tc_buf_get(&text), "%s",
                          tc_buf_get(&text));
        json_decref(sets[i]);
    }
}

/* ---- the section ---- */

static enum tc_tone choose_tone(const json_t *cell)
{
    const char *answer = tc_json_string(cell, "answer");
    if (tc_json_is(cell, "status", "changed") || strcmp(answer, "crashes") == 0)
        return TC_TONE_BAD;
    if (tc_list_has("refused,blocks,disconnects", answer))
        return TC_TONE_GOOD;
    return strcmp(answer, "accepted") == 0 || tc_has_prefix(answer, "does ") ? TC_TONE_INFO : TC_TONE_MUTE;
}

/* Adds a row for the cells, which differ only in their variants. */
static void add_line(struct tc_doc *section, struct tc_doc *table, const json_t *cells, bool is_compared)
{
    const json_t *cell = json_array_get(cells, 0);
    const bool differs = !tc_json_is(cell, "status", "same") && (is_compared || !tc_json_has(cell, "answer"));
    TC_AUTO(tc_buf) answer = {0}, variants = {0};
    if (differs)
        tc_buf_format(&answer, "%s → ", tc_json_has(cell, "before") ? tc_json_string(cell, "before") : "new");
    tc_buf_add(&answer, tc_json_string(cell, tc_json_has(cell, "answer") ? "answer" : "status"));
    TC_JSON_EACH (alike, cells)
        tc_buf_format(&variants, "%s%s", alike_at ? " " : "", tc_json_string(alike, "variant"));
    struct tc_doc *row = tc_doc_row(table);
    tc_doc_cell(row, tc_json_string(cell, "type"));
    tc_doc_add(tc_doc_cell(row, NULL), TC_DOC_CODE, tc_json_string(cell, "field"));
    tc_doc_status(tc_doc_cell(row, NULL), choose_tone(cell), tc_buf_get(&answer));
    tc_doc_cell(row, tc_buf_get(&variants));
    if (differs)
        tc_doc_format(tc_view_begin_line(section, TC_TONE_WARN, tc_json_string(cell, "status")), "%s %s %s %s: %s",
                      tc_json_string(cell, "scene"), tc_json_string(cell, "type"), tc_json_string(cell, "field"),
                      tc_buf_get(&variants), tc_buf_get(&answer));
}

void tc_probe_add_map(struct tc_doc *root, const json_t *result)
{
    static const struct tc_column columns[] = {
        {.name = "type"}, {.name = "field"}, {.name = "answer"}, {.name = "variants"}};
    const json_t *map = json_object_get(result, "reactions"), *cells = json_object_get(map, "cells");
    const bool is_large = json_array_size(cells) > CELLS_DRAWN_MAX;
    json_auto_t *lines = json_object();
    struct tc_doc *fold = NULL, *table = NULL;
    const char *scene = "";
    if (!map)
        return;
    TC_JSON_EACH (cell, cells) {
        TC_AUTO(tc_buf) shared = {0};
        for (const char *const *key = (const char *[]){"scene", "type", "field", "status", "before", "answer", NULL};
             *key; key++)
            tc_buf_format(&shared, "%s\t", tc_json_string(cell, *key));
        if (json_object_size(lines) < CELLS_DRAWN_MAX && !(is_large && tc_json_is(cell, "status", "same")))
            tc_set_add(lines, tc_buf_get(&shared), cell);
    }
    struct tc_doc *section = tc_doc_section(root, "map", "The map of reactions");
    tc_doc_page_lead(section, is_large ? "The map is too large to be shown whole. result.json has all cells."
                                       : "In each scene, one replica gets variants of a message, each with one changed "
                                         "field. The field - stands for the genuine message.");
    TC_JSON_KEYS (line, lines) {
        const json_t *cell = json_array_get(json_object_get(lines, line), 0);
        if (!fold || !tc_json_is(cell, "scene", scene)) {
            scene = tc_json_string(cell, "scene");
            fold = tc_doc_addf(tc_doc_only(section, TC_PAGE), TC_DOC_FOLD, "%s: %s", scene,
                               tc_json_string(json_object_get(map, "scenes"), scene));
            table = tc_doc_table(fold, columns, sizeof columns / sizeof *columns);
        }
        fold->is_open |= tc_json_is(cell, "status", "changed");
        add_line(section, table, json_object_get(lines, line), tc_json_true(map, "compared"));
    }
}
