/* The map in the document of a probe. A page draws a table of types by fields for each scene. With --verbose, a
 * terminal has a line for each type and for each difference. */
#include "reactions.h"

#include "reactions_css.h"
#include "view.h"

#include <string.h>

#define TYPES_PER_TABLE 4u
#define CELLS_DRAWN_MAX 20000u /* a larger map is drawn without the cells that are the same */

/* How a variant is drawn, by its status or else by its answer. The last row is for "does STEPS". */
static const struct mark {
    const char *word, *class, *meaning;
    bool has_name; /* the most frequent answers are only squares */
} marks[] = {
    {"changed", "mark changed", "changed", true},
    {"open", "mark open", "no answer", true},
    {"gone", "mark gone", "no longer there", true},
    {"skipped", "mark varies", "not asked this time", true},
    {"refused", "mark refused", "refused", false},
    {"blocks", "mark blocks", "refused, and the genuine message too", false},
    {"disconnects", "mark disconnects", "closes the connection", false},
    {"survives", "mark survives", "no visible effect, like the genuine message", false},
    {"varies", "mark varies", "varies", true},
    {"accepted", "mark accepted", "accepted", true},
    {"crashes", "mark crashes", "crashes", true},
    {NULL, "mark other", "takes another step", true},
};

/* The cells of a whole type, and the names of their rows. */
static const char *const type_rows[][2] = {{"count", "messages until it acts"},
                                           {"genuine", "after the genuine message"},
                                           {"silence", "after silence"},
                                           {"restart", "after a restart"}};

static bool is_compared(const json_t *result)
{
    return tc_json_true(tc_reactions_of(result), "compared");
}

/* The set of the values of `key`, each with its cells. Released by the caller. */
static json_t *group_cells(const json_t *cells, const char *key)
{
    json_t *groups = json_object();
    for (size_t i = 0; i < json_array_size(cells); i++)
        tc_set_add(groups, tc_json_string(json_array_get(cells, i), key), json_array_get(cells, i));
    return groups;
}

/* ---- the drawing ---- */

static const struct mark *find_mark(const json_t *cell)
{
    const struct mark *mark = marks;
    while (mark->word && !tc_json_is(cell, "status", mark->word) && !tc_json_is(cell, "answer", mark->word))
        mark++;
    return mark;
}

/* "refused", "refused → accepted" or "refused → gone". */
static void add_answers(const json_t *cell, struct tc_buf *out)
{
    if (tc_cell_status_of(cell) != TC_CELL_SAME && tc_json_has(cell, "before"))
        tc_buf_format(out, "%s → ", tc_json_string(cell, "before"));
    tc_buf_add(out, tc_json_string(cell, tc_json_has(cell, "answer") ? "answer" : "status"));
}

static void draw_cell(struct tc_doc *box, const json_t *result, const json_t *cell)
{
    const struct mark *mark = find_mark(cell);
    const bool is_changed = tc_cell_status_of(cell) == TC_CELL_CHANGED;
    struct tc_doc *span = tc_doc_styled(box, TC_DOC_SPAN, mark->class, NULL);
    TC_AUTO(tc_buf) title = {0};
    tc_buf_format(&title, "%s: ", tc_json_string(cell, "variant"));
    add_answers(cell, &title);
    tc_doc_attribute(span, "title", tc_buf_get(&title));
    if (tc_cell_is_of_type(cell)) {
        add_answers(cell, tc_doc_buf(span));
        if (!mark->word)
            span->class = "mark";
    } else if (mark->has_name) {
        tc_doc_text(span, is_changed ? tc_buf_get(&title) : tc_json_string(cell, "variant"));
    }
    if (tc_cell_status_of(cell) == TC_CELL_NEW && is_compared(result))
        tc_doc_attribute(span, "data-new", "true");
}

/* `types` has the names of the table's columns. */
static void draw_row(struct tc_doc *row, const json_t *result, const json_t *cells, const json_t *types)
{
    for (size_t k = 0; k < json_array_size(types); k++) {
        struct tc_doc *box = tc_doc_cell(row, NULL);
        for (size_t i = 0; i < json_array_size(cells); i++) {
            const json_t *cell = json_array_get(cells, i);
            if (!tc_json_is(cell, "type", json_string_value(json_array_get(types, k))))
                continue;
            draw_cell(box, result, cell);
            if (tc_cell_status_of(cell) == TC_CELL_CHANGED)
                row->class = "differs";
        }
    }
}

/* Each part of a path is an element, so that a long path is broken at its dots. */
static void draw_path(struct tc_doc *box, const char *path)
{
    struct tc_doc *code = tc_doc_add(box, TC_DOC_CODE, NULL);
    while (*path) {
        const size_t len = 1 + strcspn(path + 1, ".");
        tc_doc_addf(code, TC_DOC_SPAN, "%.*s", (int)len, path);
        path += len;
    }
}

static void draw_table(struct tc_doc *parent, const json_t *result, const json_t *cells, const json_t *types)
{
    struct tc_doc *table = tc_doc_table(parent, &(struct tc_column){.name = "field"}, 1);
    for (size_t i = 0; i < json_array_size(types); i++)
        tc_doc_column(table, &(struct tc_column){.name = json_string_value(json_array_get(types, i))});
    json_t *fields = group_cells(cells, "field");
    json_t *own = group_cells(json_object_get(fields, "-"), "variant");
    for (size_t i = 0; i < sizeof type_rows / sizeof *type_rows; i++) {
        if (!tc_json_has(own, type_rows[i][0]))
            continue;
        struct tc_doc *row = tc_doc_row(table);
        tc_doc_add(tc_doc_cell(row, NULL), TC_DOC_EMPHASIS, type_rows[i][1]);
        draw_row(row, result, json_object_get(own, type_rows[i][0]), types);
    }
    json_object_del(fields, "-");
    for (void *at = json_object_iter(fields); at; at = json_object_iter_next(fields, at)) {
        struct tc_doc *row = tc_doc_row(table);
        draw_path(tc_doc_cell(row, NULL), json_object_iter_key(at));
        draw_row(row, result, json_object_iter_value(at), types);
    }
    json_decref(own);
    json_decref(fields);
}

static void draw_types(struct tc_doc *parent, const json_t *result, json_t *by_type)
{
    for (void *at = json_object_iter(by_type); at;) {
        json_t *cells = json_array(), *types = json_array();
        for (unsigned i = 0; at && i < TYPES_PER_TABLE; i++, at = json_object_iter_next(by_type, at)) {
            json_array_append_new(types, tc_json_text(json_object_iter_key(at)));
            json_array_extend(cells, json_object_iter_value(at));
        }
        draw_table(parent, result, cells, types);
        json_decref(cells);
        json_decref(types);
    }
}

static void draw_legend(struct tc_doc *section, const json_t *result)
{
    struct tc_doc *legend = tc_doc_styled(tc_doc_only(section, TC_PAGE), TC_DOC_LIST, "legend", NULL);
    for (const struct mark *mark = marks; mark < marks + sizeof marks / sizeof *marks; mark++) {
        struct tc_doc *item = tc_doc_add(legend, TC_DOC_ITEM, NULL);
        struct tc_doc *sample = tc_doc_styled(item, TC_DOC_SPAN, mark->class, NULL);
        tc_doc_text(mark->has_name ? sample : item, mark->meaning);
    }
    if (is_compared(result))
        tc_doc_attribute(tc_doc_styled(tc_doc_add(legend, TC_DOC_ITEM, NULL), TC_DOC_SPAN, "mark", "new"), "data-new",
                         "true");
}

/* ---- scenes ---- */

/* "steady   commit: count 2, 40 refused, 3 accepted" */
static void add_type_line(struct tc_doc *section, const char *scene, const char *type, const json_t *cells)
{
    struct tc_doc *line = tc_view_begin_line(section, TC_TONE_MUTE, scene);
    size_t counts[sizeof marks / sizeof *marks] = {0};
    tc_doc_text(line, strcmp(type, "-") == 0 ? "the scene" : type);
    for (size_t i = 0; i < json_array_size(cells); i++) {
        const json_t *cell = json_array_get(cells, i);
        if (!tc_cell_is_of_type(cell)) {
            counts[find_mark(cell) - marks]++;
        } else if (tc_json_is(cell, "variant", "count")) {
            tc_doc_text(line, tc_json_is(cell, "answer", "unreached") ? ": " : ": count ");
            add_answers(cell, tc_doc_buf(line));
        }
    }
    for (size_t i = 0; i < sizeof marks / sizeof *marks; i++)
        if (counts[i] > 0)
            tc_doc_format(line, ", %zu %s", counts[i], marks[i].word ? marks[i].word : "with another step");
}

/* Returns the scene's fold, which is open if the scene has a change. */
static struct tc_doc *add_scene(struct tc_doc *section, const json_t *result, const char *scene, const json_t *cells)
{
    static const enum tc_tone tones[] = {TC_TONE_BAD, TC_TONE_WARN, TC_TONE_INFO, TC_TONE_MUTE, TC_TONE_MUTE};
    json_t *by_type = group_cells(cells, "type"), *by_status = group_cells(cells, "status");
    struct tc_doc *fold = tc_doc_add(tc_doc_only(section, TC_PAGE), TC_DOC_FOLD, NULL), *title = tc_doc_title(fold);
    const bool is_unreached = tc_json_is(json_array_get(json_object_get(by_type, "-"), 0), "answer", "unreached");
    tc_doc_add(title, TC_DOC_STRONG, scene);
    tc_doc_format(title, " %s%s", tc_reactions_describe_scene(result, scene), is_unreached ? " (not reached)" : "");
    for (enum tc_cell_status status = 0; is_compared(result) && status < TC_CELL_SAME; status++) {
        const size_t count = json_array_size(json_object_get(by_status, tc_cell_status_name(status)));
        if (count > 0)
            tc_doc_format(tc_doc_status(title, tones[status], NULL), "%zu %s", count, tc_cell_status_name(status));
    }
    fold->is_open = tc_json_has(by_status, "changed");
    draw_types(fold, result, by_type);
    for (void *at = json_object_iter(by_type); at; at = json_object_iter_next(by_type, at))
        add_type_line(section, scene, json_object_iter_key(at), json_object_iter_value(at));
    json_decref(by_type);
    json_decref(by_status);
    return fold;
}

static void add_scenes(struct tc_doc *section, const json_t *result)
{
    const json_t *cells = tc_reactions_cells(result);
    json_auto_t *drawn = json_array();
    for (size_t i = 0; i < json_array_size(cells) && json_array_size(drawn) < CELLS_DRAWN_MAX; i++)
        if (json_array_size(cells) <= CELLS_DRAWN_MAX || tc_cell_status_of(json_array_get(cells, i)) != TC_CELL_SAME)
            json_array_append(drawn, json_array_get(cells, i));
    if (json_array_size(drawn) < json_array_size(cells))
        tc_doc_styled(section, TC_DOC_PARAGRAPH, "note",
                      "The map is too large to be shown whole. result.json has all cells.");
    json_auto_t *scenes = group_cells(drawn, "scene");
    for (void *at = json_object_iter(scenes); at; at = json_object_iter_next(scenes, at)) {
        struct tc_doc *fold = add_scene(section, result, json_object_iter_key(at), json_object_iter_value(at));
        if (at == json_object_iter(scenes) && tc_reactions_count_cells(result, TC_CELL_CHANGED) == 0)
            fold->is_open = true;
    }
}

/* The terminal's lines for the cells that were not compared. The variants of a field share a line. */
static void add_uncompared(struct tc_doc *section, const json_t *result, enum tc_cell_status status)
{
    static const char *const shared[] = {"scene", "type", "field", "detail"};
    const json_t *cells = tc_reactions_cells(result), *last = NULL;
    struct tc_doc *name = NULL;
    for (size_t i = 0; i < json_array_size(cells); i++) {
        const json_t *cell = json_array_get(cells, i);
        if (tc_cell_status_of(cell) != status)
            continue;
        bool is_alike = name != NULL;
        for (size_t k = 0; k < sizeof shared / sizeof *shared; k++)
            is_alike = is_alike && tc_json_is(cell, shared[k], tc_json_string(last, shared[k]));
        last = cell;
        if (is_alike) {
            tc_doc_format(name, " %s", tc_json_string(cell, "variant"));
            continue;
        }
        struct tc_doc *line = tc_view_begin_line(section, TC_TONE_WARN, tc_cell_status_name(status));
        name = tc_doc_add(line, TC_DOC_SPAN, NULL);
        tc_reactions_add_name(cell, tc_doc_buf(name));
        if (*tc_json_string(cell, "detail"))
            tc_doc_format(line, ": %s", tc_json_string(cell, "detail"));
    }
}

void tc_reactions_add_map(struct tc_doc *root, const json_t *result)
{
    if (!tc_reactions_of(result))
        return;
    tc_doc_style(root, (const char *)reactions_css);
    tc_doc_add(tc_doc_only(root, TC_TERMINAL), TC_DOC_HEADING, "reactions");
    struct tc_doc *section = tc_doc_section(root, "map", "The map of reactions");
    tc_doc_page_lead(section, "In each scene, one replica gets variants of a message, each with one changed field. "
                              "Each mark is one variant. Point at a mark to read its name and its answer.");
    draw_legend(section, result);
    add_uncompared(section, result, TC_CELL_OPEN);
    if (is_compared(result)) {
        add_uncompared(section, result, TC_CELL_NEW);
        add_uncompared(section, result, TC_CELL_GONE);
    }
    add_scenes(section, result);
}
