/* Annotations of GitHub Actions: lines ::error title=…,file=…::TEXT on standard output. */
#include "ci_parts.h"

#include "reports/page/summary.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#define NAMES_MAX 5 /* cases that an annotation names */

/* Cases without a listed finding that have the same verdict and reason, and the same line of a map. */
struct group {
    const json_t *first;
    enum tc_ci_weight weight;
    unsigned count;
    struct tc_buf names;
};

/* In a property, the characters that end it are escaped, too. */
static void add_escaped(struct tc_buf *out, const char *text, bool is_property)
{
    TC_AUTO(tc_buf) clean = {0};
    tc_buf_escape(&clean, TC_ESCAPE_UTF8, text);
    for (const char *at = tc_buf_get(&clean); *at; at++)
        if (*at == '%' || *at == '\r' || *at == '\n' || (is_property && (*at == ':' || *at == ',')))
            tc_buf_format(out, "%%%02X", (unsigned char)*at);
        else
            tc_buf_bytes(out, at, 1);
}

/* The path of a file in the repository, as annotations name it; "" for others, such as scenarios of the library. */
static const char *find_in_repository(const char *path, char full[static PATH_MAX])
{
    const char *root = getenv("GITHUB_WORKSPACE");
    const size_t len = root ? strlen(root) : 0;
    if (len == 0 || !realpath(path, full) || strncmp(full, root, len) != 0 || full[len] != '/')
        return "";
    return full + len + 1;
}

void tc_ci_annotate(struct tc_buf *out, enum tc_ci_weight weight, const char *title, const char *file, unsigned line,
                    const char *text)
{
    char path[PATH_MAX];
    file = find_in_repository(file, path);
    tc_buf_format(out, "::%s title=", weight == TC_CI_FAILED ? "error" : "warning");
    add_escaped(out, title, true);
    if (*file) {
        tc_buf_add(out, ",file=");
        add_escaped(out, file, true);
    }
    if (*file && line > 0)
        tc_buf_format(out, ",line=%u", line);
    tc_buf_add(out, "::");
    add_escaped(out, text, false);
    tc_buf_add(out, "\n");
}

static void add_group(struct tc_buf *out, const struct group *g)
{
    static const char *const members[] = {"changed", "intended", "repeat", "dir"};
    static const char *const labels[] = {"what changed: ", "if intended: ", "repeat: ", "results: "};
    TC_AUTO(tc_buf) title = {0}, text = {0};
    const char *finding = tc_json_string(g->first, "finding"), *said = tc_json_string(g->first, "text");
    const char *verdict = tc_summary_translate(tc_json_string(g->first, "verdict"));
    tc_buf_format(&title, "%s%s%s in %s", verdict, *finding ? ": " : "", finding, tc_buf_get(&g->names));
    if (g->count > NAMES_MAX)
        tc_buf_format(&title, " and %u more", g->count - NAMES_MAX);
    tc_names_apply(tc_names_of(g->first), *said ? said : verdict, &text);
    tc_buf_add(&text, *tc_json_string(g->first, "because") ? "\nbecause " : "");
    tc_names_apply(tc_names_of(g->first), tc_json_string(g->first, "because"), &text);
    for (size_t i = 0; i < sizeof members / sizeof *members; i++) {
        const char *value = tc_json_string(g->first, members[i]);
        if (*value)
            tc_buf_format(&text, "\n%s%s", labels[i], value);
    }
    tc_ci_annotate(out, g->weight, tc_buf_get(&title), tc_json_string(g->first, "file"),
                   (unsigned)tc_json_integer(g->first, "line"), tc_buf_get(&text));
}

static bool is_same(const json_t *a, const json_t *b)
{
    if (tc_json_integer(a, "line") != tc_json_integer(b, "line") ||
        (tc_json_integer(a, "line") > 0 && !tc_json_is(a, "file", tc_json_string(b, "file"))))
        return false;
    return tc_json_is(a, "verdict", tc_json_string(b, "verdict")) &&
           tc_json_is(a, "finding", tc_json_string(b, "finding")) &&
           tc_json_is(a, "changed", tc_json_string(b, "changed"));
}

/* Groups the cases of one weight, and returns how many found no room. */
static unsigned collect_groups(const struct tc_ci *ci, enum tc_ci_weight weight, struct group *groups, size_t *count)
{
    unsigned lost = 0;
    TC_JSON_EACH (item, ci->cases) {
        size_t at = 0;
        if (tc_ci_weight(item) != weight || tc_json_true(item, "listed"))
            continue;
        while (at < *count && !is_same(groups[at].first, item))
            at++;
        if (at == TC_CI_ANNOTATIONS_MAX) {
            lost++;
            continue;
        }
        if (at == *count)
            groups[(*count)++] = (struct group){.first = item, .weight = weight};
        if (groups[at].count++ < NAMES_MAX)
            tc_buf_format(&groups[at].names, "%s%s", groups[at].names.len ? ", " : "", tc_json_string(item, "name"));
    }
    return lost;
}

/* The first case that has this finding as its gravest, or else the first that shows it; NULL if there is none. */
static const json_t *find_case(const struct tc_ci *ci, const struct tc_found *found)
{
    const json_t *named = NULL;
    TC_JSON_EACH (item, ci->cases) {
        if (tc_json_is(item, "id", tc_buf_get(&found->id)))
            return item;
        if (json_equal(json_object_get(item, "name"), json_array_get(found->cases, 0)))
            named = item;
    }
    return named;
}

/* The annotation stands at the finding's committed file, or else at the scenario that showed it. */
static void add_finding(struct tc_buf *out, const struct tc_ci *ci, const struct tc_found *found)
{
    const enum tc_ci_weight weight = found->state == TC_FOUND_INCONCLUSIVE ? TC_CI_UNSURE : TC_CI_FAILED;
    const json_t *item = found->state == TC_FOUND_NEW ? find_case(ci, found) : NULL;
    const char *file = found->state == TC_FOUND_NEW ? tc_json_string(item, "file") : tc_buf_get(&found->file);
    TC_AUTO(tc_buf) title = {0}, text = {0};
    if (found->name.len > 0)
        tc_buf_format(&title, "%s finding: %s", tc_found_state_name(found->state), tc_buf_get(&found->name));
    else
        tc_buf_format(&title, "failed: %s", tc_buf_get(&found->id));
    tc_found_add_lines(found, &text);
    if (found->directory.len > 0)
        tc_buf_format(&text, "\nresults: %s", tc_buf_get(&found->directory));
    tc_ci_annotate(out, weight, tc_buf_get(&title), file, (unsigned)tc_json_integer(item, "line"), tc_buf_get(&text));
}

/* If there are too many annotations, the last one names the remaining findings, and counts the remaining cases. */
void tc_ci_annotations(const struct tc_ci *ci, struct tc_buf *out)
{
    const struct tc_found_list *list = &ci->findings;
    struct group groups[TC_CI_ANNOTATIONS_MAX] = {0};
    TC_AUTO(tc_buf) rest = {0};
    size_t count = 0, failing = 0;
    unsigned lost = collect_groups(ci, TC_CI_FAILED, groups, &count);
    lost += collect_groups(ci, TC_CI_UNSURE, groups, &count);
    while (failing < list->count && tc_found_fails(&list->items[failing]))
        failing++;
    const size_t room = TC_CI_ANNOTATIONS_MAX - (failing + count + lost > TC_CI_ANNOTATIONS_MAX);
    for (size_t i = 0; i < failing; i++) {
        const struct tc_found *found = &list->items[i];
        if (i < room)
            add_finding(out, ci, found);
        else
            tc_buf_format(tc_summary_entry(&rest), "%s: %s", tc_harm_name(found->harm), tc_buf_get(&found->headline));
    }
    for (size_t i = 0; i < count; i++) {
        if (failing + i < room)
            add_group(out, &groups[i]);
        else
            lost += groups[i].count;
        tc_buf_free(&groups[i].names);
    }
    if (lost > 0)
        tc_buf_format(tc_summary_entry(&rest), "%u more cases did not pass; the summary of the job has all of them",
                      lost);
    if (rest.len > 0)
        tc_ci_annotate(out, failing > room ? TC_CI_FAILED : groups[room - failing].weight, "turncoat", "", 0,
                       tc_buf_get(&rest));
}
