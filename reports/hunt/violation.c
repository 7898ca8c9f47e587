/* One kind of violation in a hunt's document, and the files that the hunt stored for it. */
#include "document.h"

#include "proxy/base/nodeset.h"
#include "reports/page/blocks.h"
#include "reports/story/story.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

struct violation {
    const struct tc_hunt_result *hunt;
    const struct tc_hunt_group *group;
    const char *dir;
    struct tc_doc *section, *pairs;
};

/* A hunt of decisions always stores the same files. With schedules they depend on world and strategy. */
bool tc_hunt_find_file(const struct tc_hunt_result *r, const struct tc_hunt_group *g, const char *dir, const char *file,
                       char path[static TC_HUNT_PATH_MAX])
{
    const bool below = r->shards_merged == 0; /* else g->dir contains the shard's directory */
    snprintf(path, TC_HUNT_PATH_MAX, "%s%s%s/%s", below ? dir : "", below ? "/" : "", g->dir, file);
    if (strcmp(file, "attack.lua") == 0)
        return g->has_attack;
    if (tc_hunt_has_processes(r) || g->has_attack)
        return g->dir[0] && access(path, F_OK) == 0;
    return g->stored && (g->cause != TC_HUNT_UNKNOWN || strncmp(file, "shrunk", strlen("shrunk")) != 0);
}

/* The result of a group's shrunk run, released by the caller, if it has the story of the violation. Else NULL. */
static json_t *load_story(const struct tc_hunt_result *r, const struct tc_hunt_group *g, const char *dir)
{
    char path[TC_HUNT_PATH_MAX];
    return tc_hunt_find_file(r, g, dir, "shrunk", path) ? tc_story_load(path, g->oracle) : NULL;
}

bool tc_hunt_repeat(const struct tc_hunt_result *r, const struct tc_hunt_group *g, const char *dir, const char *file,
                    char line[static TC_SHELL_LINE_MAX])
{
    char path[TC_HUNT_PATH_MAX];
    const bool has_file = tc_hunt_find_file(r, g, dir, file, path);
    tc_shell_line(line, TC_SHELL_LINE_MAX, "replay", path);
    return has_file;
}

static void add_heading(struct tc_doc *section, const struct tc_hunt_group *g)
{
    const uint32_t traitors = tc_nodeset_count(&g->traitors);
    struct tc_doc *line = tc_doc_verdict_line(section, TC_TONE_BAD, "VIOLATED");
    tc_doc_format(line, "  %s", g->oracle);
    if (g->rule[0]) {
        tc_doc_format(tc_doc_title(section), ": %s", g->rule);
        tc_doc_format(line, " (%s)", g->rule);
    }
    if (traitors > 0)
        tc_doc_format(line, ", with %u traitor%s", traitors, traitors == 1 ? "" : "s");
    else if (g->cause != TC_HUNT_UNKNOWN)
        tc_doc_text(line, ", with no traitor");
    tc_doc_text(tc_doc_line(section, 2), g->text);
}

/* A terminal lists the schedule, or else the faults in the story of the shrunk run. */
static void add_faults(struct tc_doc *pairs, const struct tc_hunt_group *g, const json_t *story)
{
    struct tc_doc *faults = tc_doc_pair_as(pairs, g->faults[0] ? "schedule" : "faults", NULL, NULL);
    for (const char *line = g->faults; *line;) {
        line += strspn(line, " \n");
        const size_t len = strcspn(line, "\n");
        tc_doc_addf(faults, TC_DOC_LISTING, "%.*s", (int)len, line);
        line += len;
    }
    if (g->faults[0] || g->kept < 2)
        return;
    for (size_t i = 0; i < json_array_size(story) && i < TC_STORY_LINES_MAX; i++)
        if (tc_json_is(json_array_get(story, i), "role", "fault"))
            tc_doc_add(faults, TC_DOC_PARAGRAPH, tc_json_string(json_array_get(story, i), "text"));
}

/* On a page, the story of the shrunk run has the reason and the first fault. The heading names a broken rule. */
static void add_reasons(const struct violation *v, const json_t *shrunk)
{
    const struct tc_hunt_group *g = v->group;
    if (!g->has_rule)
        tc_doc_pair_as(v->pairs, "because", shrunk ? NULL : "because", g->because);
    if (g->is_unprovoked)
        tc_doc_pair(v->pairs, "note", TC_HUNT_UNPROVOKED);
    tc_doc_pair_as(v->pairs, "first fault", shrunk ? NULL : "first fault kept", g->first_bad);
    add_faults(v->pairs, g, json_object_get(shrunk, "story"));
}

/* How the violation was attributed, shrunk and reproduced: three pairs on a page, two sentences on a terminal. */
static void add_examination(const struct violation *v)
{
    const struct tc_hunt_group *g = v->group;
    char size[64], of[TC_HUNT_OF_MAX];
    tc_hunt_add_attribution(g, tc_doc_buf(tc_doc_pair_as(v->pairs, NULL, "cause", NULL)));
    if (g->cause == TC_HUNT_UNKNOWN)
        return;
    snprintf(size, sizeof size, "from %u %s%s to %u", g->choices, g->has_attack ? "fault" : "decision",
             g->choices == 1 ? "" : "s", g->kept);

    struct tc_doc *shrunk = tc_doc_pair_as(v->pairs, NULL, "shrunk", size);
    tc_doc_format(shrunk, ", in %u run%s", g->tried, g->tried == 1 ? "" : "s");
    if (g->minimal && g->kept > 0)
        tc_doc_text(shrunk, "; none of them can be left out");
    tc_hunt_shrunk_of(g, "; ", "", of);
    tc_doc_text(shrunk, of);
    tc_hunt_add_repeats(g, tc_doc_buf(tc_doc_pair_as(v->pairs, NULL, "reproduced", NULL)));

    struct tc_doc *line = tc_doc_line(v->section, 2);
    tc_hunt_add_attribution(g, tc_doc_buf(line));
    tc_hunt_shrunk_of(g, " (", ")", of);
    tc_doc_format(line, "; shrunk %s%s%s", size, g->minimal ? "" : ", and more could perhaps be removed", of);
    tc_hunt_add_repeats(g, tc_doc_buf(tc_doc_line(v->section, 2)));
}

static void add_first_run(struct tc_doc *pairs, const struct tc_hunt_group *g)
{
    char origin[TC_NAME_MAX + 48];
    struct tc_doc *pair = tc_doc_pair(pairs, "found in", NULL);
    snprintf(origin, sizeof origin, "seed 0x%012" PRIx64 ", strategy %s", g->seed, g->strategy);
    tc_doc_format(pair, "run %" PRIu64, g->all.index);
    tc_doc_format(tc_doc_only(pair, TC_TERMINAL), ", %s,", origin);
    tc_doc_format(tc_doc_only(pair, TC_PAGE), " (%s)", origin);
    tc_doc_format(pair, " after %.1f s; %" PRIu64 " run%s in all", g->all.seconds, g->all.runs,
                  g->all.runs == 1 ? "" : "s");
}

/* The files of a merged hunt are in its shards. */
static void add_files(const struct violation *v)
{
    static const struct {
        const char *name, *text;
    } files[] = {{"attack.lua", "attack.lua"},
                 {"shrunk/report.html", "report of the shrunk run"},
                 {"full/report.html", "report of the run as it was found"}};
    const struct tc_hunt_group *g = v->group;
    struct tc_doc *links = tc_doc_pair_as(v->pairs, NULL, "files", NULL);
    const char *before = "";
    char path[TC_HUNT_PATH_MAX];
    for (size_t i = 0; i < sizeof files / sizeof *files; i++) {
        if (!tc_hunt_find_file(v->hunt, g, v->dir, files[i].name, path))
            continue;
        tc_doc_text(links, before);
        before = ", ";
        if (v->hunt->shards_merged == 0) {
            snprintf(path, sizeof path, "%s/%s", g->dir + strspn(g->dir, "/"), files[i].name);
            tc_doc_link(links, path, files[i].text);
        } else if (!tc_page_link(links, v->dir, path, files[i].text)) {
            tc_doc_text(links, files[i].text);
        }
    }
    if (tc_hunt_has_processes(v->hunt) && tc_hunt_find_file(v->hunt, g, v->dir, "shrunk/report.html", path))
        tc_doc_pair_as(v->pairs, "report", NULL, path);
    if (tc_hunt_find_file(v->hunt, g, v->dir, "attack.lua", path))
        tc_doc_pair_as(v->pairs, "attack", NULL, path);
}

static void add_command(const struct violation *v, const char *title, const char *line, bool is_on_terminal)
{
    struct tc_doc *group = tc_doc_styled(tc_doc_only(v->section, TC_PAGE), TC_DOC_GROUP, "repeat", NULL);
    tc_doc_add(group, TC_DOC_HEADING, title);
    tc_doc_add(group, TC_DOC_COMMAND, line);
    if (is_on_terminal)
        tc_doc_pair_as(v->pairs, "repeat", NULL, line);
}

static void add_commands(const struct violation *v)
{
    char line[TC_SHELL_LINE_MAX];
    if (v->group->attack_command[0])
        add_command(v, "Run the attack", v->group->attack_command, true);
    if (tc_hunt_repeat(v->hunt, v->group, v->dir, "shrunk.jsonl", line))
        add_command(v, "Repeat it, shrunk", line, !v->group->has_attack);
    if (tc_hunt_repeat(v->hunt, v->group, v->dir, "decisions.jsonl", line))
        add_command(v, "Repeat it as it was found", line, true);
}

void tc_hunt_describe_group(struct tc_doc *parent, const struct tc_hunt_result *r, const struct tc_hunt_group *g,
                            const char *dir)
{
    char id[32];
    assert(g >= r->groups && g < r->groups + r->group_count);
    snprintf(id, sizeof id, "finding-%td", g - r->groups + 1);
    struct violation v = {.hunt = r, .group = g, .dir = dir, .section = tc_doc_section(parent, id, g->oracle)};
    add_heading(v.section, g);

    json_t *shrunk = load_story(r, g, dir);
    struct tc_doc *page = tc_doc_only(v.section, TC_PAGE);
    if (g->faults[0])
        tc_doc_styled(page, TC_DOC_HEADING, "at-halt", "The faults of the attack");
    tc_doc_add(page, TC_DOC_LISTING, g->faults);
    if (shrunk)
        tc_doc_styled(page, TC_DOC_HEADING, "at-halt", "The shrunk run");
    tc_page_story(page, shrunk, false);
    v.pairs = tc_doc_pairs(v.section, TC_HUNT_LABEL_WIDTH);
    add_reasons(&v, shrunk);
    json_decref(shrunk);
    add_examination(&v);

    v.pairs = tc_doc_pairs(v.section, TC_HUNT_LABEL_WIDTH);
    add_first_run(v.pairs, g);
    add_files(&v);
    add_commands(&v);
    tc_doc_add(parent, TC_DOC_GAP, NULL);
}
