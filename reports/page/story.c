/* The story of a run, and what each replica of a halt waits for. */
#include "run_parts.h"

#include "reports/story/story.h"

#include <stdio.h>
#include <string.h>

#define WAITING_SHOWN 4u   /* replicas of a halt that are not folded */
#define FINDING_BYTES 110u /* of a line on a terminal, unless it is a fault */
#define LABEL_WIDTH   10u

/* One of the two columns before the text of a line. */
static struct tc_doc *add_label(struct tc_doc *line, enum tc_doc_kind kind, const char *text)
{
    struct tc_doc *label = tc_doc_add(line, kind, text);
    label->width = LABEL_WIDTH;
    tc_doc_text(line, " ");
    return label;
}

static void add_time(struct tc_doc *item, uint64_t time_ns, bool has_timeline)
{
    struct tc_doc *time = add_label(item, TC_DOC_SPAN, NULL);
    time->class = "at";
    if (time_ns == TC_NEVER_NS)
        return;
    if (has_timeline) {
        char moment[24];
        snprintf(moment, sizeof moment, "%llu", (unsigned long long)time_ns);
        time = tc_doc_anchor(time, "timeline", NULL);
        tc_doc_attribute(time, "data-moment", moment);
    }
    tc_doc_format(time, "%.3f s", (double)time_ns / 1e9);
}

static void add_step(struct tc_doc *steps, const json_t *line, const json_t *result, bool has_timeline)
{
    const char *role = tc_json_string(line, "role");
    const bool is_finding = strcmp(role, "wrong") == 0 || strcmp(role, "stall") == 0;
    struct tc_doc *item = tc_doc_add(steps, TC_DOC_ITEM, NULL);
    add_time(item, tc_json_ns(line, "time_ns"), has_timeline);
    add_label(item, TC_DOC_STRONG, tc_story_label(line));
    struct tc_doc *text = tc_doc_add(item, TC_DOC_SPAN, tc_json_string(line, "text"));
    if (strcmp(role, "fault") == 0) {
        item->tone = TC_TONE_WARN;
        return;
    }
    item->tone = is_finding || strcmp(role, "missed") == 0 ? TC_TONE_BAD : TC_TONE_MUTE;
    text->cut = FINDING_BYTES;
    if (is_finding && *tc_json_string(json_object_get(result, "first"), "because")) {
        struct tc_doc *page = tc_doc_only(text, TC_PAGE);
        tc_doc_text(page, " ");
        tc_page_clauses(page, TC_DOC_SMALL, result);
    }
}

static void add_halt_line(struct tc_doc *group, const char *label, const char *text)
{
    struct tc_doc *line = tc_doc_add(group, TC_DOC_PARAGRAPH, NULL);
    line->indent = LABEL_WIDTH + 1;
    add_label(line, TC_DOC_EMPHASIS, label);
    tc_doc_add(line, TC_DOC_SPAN, text);
}

static void add_waiting(struct tc_doc *parent, const json_t *waiting, size_t begin, size_t end)
{
    struct tc_doc *group = tc_doc_styled(parent, TC_DOC_GROUP, "halt", NULL);
    group->indent = 2;
    for (size_t i = begin; i < end && i < json_array_size(waiting); i++) {
        const json_t *row = json_array_get(waiting, i), *lacks = json_object_get(row, "lacks");
        struct tc_doc *line = tc_doc_styled(group, TC_DOC_PARAGRAPH, "replica", NULL);
        tc_doc_format(add_label(line, TC_DOC_STRONG, NULL), "replica %d", (int)tc_json_integer(row, "replica"));
        add_label(tc_doc_only(line, TC_TERMINAL), TC_DOC_EMPHASIS, "state");
        tc_doc_add(line, TC_DOC_SPAN, tc_json_string(row, "state"));
        add_halt_line(group, "last sent", tc_json_string(row, "sent"));
        for (size_t k = 0; k < json_array_size(lacks) && k < TC_STORY_LINES_MAX; k++)
            add_halt_line(group, "lacks", json_string_value(json_array_get(lacks, k)));
    }
}

static void add_halt(struct tc_doc *parent, const json_t *halt)
{
    const json_t *waiting = json_object_get(halt, "waiting"), *deciding = json_object_get(halt, "deciding");
    char nodes[640];
    if (json_array_size(waiting) == 0)
        return;
    struct tc_doc *heading = tc_doc_styled(tc_doc_only(parent, TC_PAGE), TC_DOC_HEADING, "at-halt", NULL);
    tc_doc_format(heading, "What each replica waits for, at %.3f s", (double)tc_json_integer(halt, "time_ns") / 1e9);
    add_waiting(parent, waiting, 0, WAITING_SHOWN);
    struct tc_doc *page = tc_doc_only(parent, TC_PAGE);
    if (json_array_size(waiting) > WAITING_SHOWN) {
        const size_t more = json_array_size(waiting) - WAITING_SHOWN;
        add_waiting(tc_doc_addf(page, TC_DOC_FOLD, "%zu more", more), waiting, WAITING_SHOWN, TC_REPLICAS_MAX);
        struct tc_doc *rest = tc_doc_pairs(tc_doc_only(parent, TC_TERMINAL), LABEL_WIDTH);
        tc_doc_format(tc_doc_pair(rest, "…", NULL), "%zu more; the report has all", more);
    }
    if (json_array_size(deciding) > 0) {
        tc_json_node_list(deciding, nodes, sizeof nodes);
        tc_doc_addf(page, TC_DOC_PARAGRAPH, "Not waiting: %s.", nodes)->class = "fine";
    }
}

void tc_page_story(struct tc_doc *parent, const json_t *result, bool has_timeline)
{
    const json_t *story = json_object_get(result, "story");
    struct tc_doc *steps = tc_doc_styled(parent, TC_DOC_STEPS, "story", NULL);
    steps->indent = 2;
    tc_doc_attribute(steps, "aria-label", "What happened");
    for (size_t i = 0; i < json_array_size(story) && i < TC_STORY_LINES_MAX; i++)
        add_step(steps, json_array_get(story, i), result, has_timeline);
    if (!tc_story_is_halt(result))
        parent = tc_doc_styled(tc_doc_only(parent, TC_PAGE), TC_DOC_FOLD, "folded", "The halt that followed");
    add_halt(parent, json_object_get(result, "halt"));
}
