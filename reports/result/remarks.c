/* What a report says beside its verdict: remarks, and the kinds of bug that were not tested. */
#include "view.h"

#include <limits.h>
#include <string.h>
#include <unistd.h>

#define NAMES_SHOWN 8u /* tests that a remark names, unless it is about what a pass leaves out */
#define HINT        " (--verbose says what to add)"

void tc_set_add(json_t *set, const char *key, const json_t *member)
{
    if (!json_object_get(set, key))
        json_object_set_new_nocheck(set, key, json_array());
    json_array_append(json_object_get(set, key), (json_t *)member);
}

void tc_set_add_keys(json_t *set, size_t shown, bool are_quoted, struct tc_buf *out)
{
    const size_t count = json_object_size(set);
    const char *quote = are_quoted ? "\"" : "";
    void *at = json_object_iter(set);
    for (size_t i = 0; at && i < shown; i++, at = json_object_iter_next(set, at)) {
        const char *separator = are_quoted && i + 1 == count ? " and " : ", ";
        tc_buf_format(out, "%s%s", i > 0 ? separator : "", quote);
        tc_buf_escape(out, TC_ESCAPE_TSV, json_object_iter_key(at));
        tc_buf_add(out, quote);
    }
    if (count > shown)
        tc_buf_format(out, " and %zu more", count - shown);
}

json_t *tc_remark_add(json_t **remarks, const char *kind, const char *name, const char *format, ...)
{
    TC_AUTO(tc_buf) text = {0};
    va_list arguments;
    va_start(arguments, format);
    tc_buf_vformat(&text, format, arguments);
    va_end(arguments);
    TC_JSON_EACH (old, *remarks)
        if (tc_json_is(old, "kind", kind) && tc_json_is(old, name ? "name" : "text", name ? name : tc_buf_get(&text)))
            return NULL;
    if (!*remarks)
        *remarks = json_array();
    json_t *remark = json_pack("{so so* so}", "kind", tc_json_text(kind), "name", name ? tc_json_text(name) : NULL,
                               "text", tc_json_text(tc_buf_get(&text)));
    return json_array_append_new(*remarks, remark) == 0 ? remark : NULL;
}

void tc_remark_add_lines(json_t **remarks, const char *kind, struct tc_buf *text)
{
    for (char *rest = text->data; rest && *rest;)
        tc_remark_add(remarks, kind, NULL, "%s", strsep(&rest, "\n"));
    tc_buf_free(text);
}

bool tc_remark_is_reason(const json_t *remark)
{
    return tc_json_is(remark, "kind", TC_REMARK_BROKEN) || tc_json_is(remark, "kind", TC_REMARK_OPEN);
}

/* `owner` is the test that has the remarks; NULL for those of the whole result. */
static void collect_texts(json_t *texts, const char *kind, const json_t *remarks, const json_t *owner)
{
    TC_JSON_EACH (remark, remarks)
        if (tc_json_is(remark, "kind", kind))
            tc_set_add(texts, tc_json_string(remark, "text"), owner);
}

static void add_groups(const struct tc_view *view, const char *kind, size_t shown, json_t *groups)
{
    json_auto_t *texts = json_object();
    TC_JSON_EACH (test, view->tests)
        collect_texts(texts, kind, json_object_get(test, "remarks"), test);
    collect_texts(texts, kind, view->remarks, NULL);
    for (void *at = json_object_iter(texts); at; at = json_object_iter_next(texts, at)) {
        const json_t *owners = json_object_iter_value(at);
        json_auto_t *names = json_object();
        struct tc_buf cases = {0};
        TC_JSON_EACH (owner, owners)
            tc_set_add(names, tc_json_string(owner, "name"), NULL);
        if (json_array_size(owners) > 1 && json_array_size(owners) == json_array_size(view->tests))
            tc_buf_add(&cases, "all cases");
        else
            tc_set_add_keys(names, shown, false, &cases);
        json_array_append_new(groups, json_pack("{ss ss so}", "kind", kind, "text", json_object_iter_key(at), "cases",
                                                tc_json_take_text(&cases)));
    }
}

json_t *tc_view_group_remarks(const struct tc_view *view)
{
    static const char *const limits[] = {TC_REMARK_RECORDED, TC_REMARK_MAP,      TC_REMARK_SET_ASIDE,
                                         TC_REMARK_WAIVED,   TC_REMARK_WARNING,  TC_REMARK_GAP,
                                         TC_REMARK_UNSTEADY, TC_REMARK_REPEATED, TC_REMARK_UNCOMPARED};
    json_t *groups = json_array();
    for (size_t i = 0; i < sizeof limits / sizeof *limits; i++)
        add_groups(view, limits[i], SIZE_MAX, groups);
    add_groups(view, TC_REMARK_REPLICAS, NAMES_SHOWN, groups);
    add_groups(view, TC_REMARK_JUDGED, NAMES_SHOWN, groups);
    add_groups(view, TC_REMARK_NOTE, NAMES_SHOWN, groups);
    return groups;
}

/* ---- kinds of bug that were not tested ---- */

const char *tc_view_shorten_path(const char *path)
{
    char here[PATH_MAX];
    const size_t len = getcwd(here, sizeof here) ? strlen(here) : 0;
    return len > 0 && strncmp(path, here, len) == 0 && path[len] == '/' ? path + len + 1 : path;
}

/* "`says.new_view` in protocol.lua" */
static void add_place(const json_t *gap, struct tc_buf *out)
{
    const char *part = tc_json_string(gap, "part"), *file = tc_json_string(gap, "file");
    if (strstr(file, "/protocols/tcp.lua")) /* the library's, which describes nothing */
        tc_buf_add(out, "a protocol file, which 'turncoat init' writes");
    else
        tc_buf_format(out, "%s%s%s%s", *part ? "`" : "", part, *part ? "` in " : "",
                      *file ? tc_view_shorten_path(file) : "the cluster");
}

void tc_untested_add_sentence(const json_t *gap, struct tc_buf *out)
{
    tc_buf_format(out, "%s. To test that, add this to ", tc_json_string(gap, "bugs"));
    add_place(gap, out);
    tc_buf_format(out, ": %s", tc_json_string(gap, "line"));
}

void tc_untested_summarise(const json_t *result, struct tc_summary *summary)
{
    const json_t *gaps = json_object_get(result, "untested");
    const size_t told = summary->outcome != TC_SUMMARY_FAILED && json_array_size(gaps) > 0;
    const size_t more = json_array_size(gaps) - told;
    if (told)
        tc_untested_add_sentence(json_array_get(gaps, 0), tc_summary_entry(&summary->untested));
    if (more == 1)
        tc_buf_format(tc_summary_entry(&summary->untested), "%s" HINT,
                      tc_json_string(json_array_get(gaps, told), "bugs"));
    else if (more > 1)
        tc_buf_format(tc_summary_entry(&summary->untested), "%zu %skinds of bug" HINT, more, told ? "more " : "");
}

/* ---- the section ---- */

/* Returns the cell for the text. */
static struct tc_doc *add_row(struct tc_doc *table, const char *kind)
{
    struct tc_doc *row = tc_doc_row(table), *cell = tc_doc_cell(row, NULL);
    tc_doc_text(tc_doc_only(cell, TC_TERMINAL), kind);
    tc_doc_text(tc_doc_only(cell, TC_PAGE), tc_summary_translate(kind));
    return tc_doc_cell(row, NULL);
}

static void add_gap(struct tc_doc *cell, const json_t *gap)
{
    tc_doc_add(cell, TC_DOC_PARAGRAPH, tc_json_string(gap, "bugs"));
    struct tc_doc *cure = tc_doc_add(cell, TC_DOC_PARAGRAPH, "  add to ");
    add_place(gap, tc_doc_buf(cure));
    tc_doc_text(cure, ":  ");
    tc_doc_add(cure, TC_DOC_CODE, tc_json_string(gap, "line"));
}

void tc_view_add_remarks(struct tc_doc *root, const struct tc_view *view, const json_t *groups)
{
    static const struct tc_column columns[] = {{.name = "remark", .width = TC_VIEW_WORD_COLUMNS - 1}, {.name = "what"}};
    const json_t *gaps = json_object_get(view->result, "untested");
    if (json_array_size(gaps) + json_array_size(groups) == 0)
        return;
    struct tc_doc *section = tc_doc_section(root, "remarks", "What ran, and what was left out");
    struct tc_doc *table = tc_doc_table(section, columns, sizeof columns / sizeof *columns);
    table->headless = TC_TERMINAL;
    TC_JSON_EACH (gap, gaps)
        add_gap(add_row(table, TC_REMARK_GAP), gap);
    TC_JSON_EACH (group, groups) {
        struct tc_doc *cell = add_row(table, tc_json_string(group, "kind"));
        tc_doc_text(cell, tc_json_string(group, "text"));
        if (*tc_json_string(group, "cases"))
            tc_doc_addf(cell, TC_DOC_SMALL, " · %s", tc_json_string(group, "cases"));
    }
}
