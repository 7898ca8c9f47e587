/* Chooses the lines of the story. reference/manual/keys/result.md lists their roles and limits. */
#include "story.h"

#include "disk.h"
#include "events.h"
#include "faults.h"
#include "oracles/facts/text.h"
#include "reports/result_read.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define EVENTS_FIRST 2u /* cuts, pauses and restarts that are told of many: the first ones */
#define EVENTS_LAST  4u /* and those before the finding */
#define EVENTS_ALL   12u
#define AT_ONCE_NS   UINT64_C(50000000) /* within which events count as simultaneous */
#define STEPS_MAX    2u                 /* earlier steps of the replica that went wrong */
#define OUTCOMES_MAX 3u
#define FILES_MAX    8u /* changes to files */

/* Inserts a line by its time, after those of the same time. Without a time it goes last. Returns it, borrowed. */
static json_t *add_line(json_t *story, const char *role, uint64_t time_ns, const char *text)
{
    size_t at = json_array_size(story);
    while (at > 0 && tc_json_ns(json_array_get(story, at - 1), "time_ns") > time_ns)
        at--;
    json_array_insert_new(
        story, at, json_pack("{so ss so}", "time_ns", tc_json_time(time_ns), "role", role, "text", tc_json_text(text)));
    return json_array_get(story, at);
}

static bool is_told(const struct tc_run_event *event, uint64_t until_ns)
{
    return event->begin_ns <= until_ns && event->kind >= TC_EVENT_CUT && event->kind <= TC_EVENT_NOTE;
}

/* A state is told in one line with its end, unless that is the end of the run. */
static void add_event(json_t *story, const struct tc_run_event *event, uint64_t end_ns)
{
    char text[sizeof event->text + 400];
    struct tc_text t = tc_text_begin(text, sizeof text);
    tc_text_add(&t, "%s", event->text);
    if (event->kind != TC_EVENT_NOTE && event->end_ns < end_ns)
        tc_text_add(&t, event->kind == TC_EVENT_DOWN ? ", and restarts at %.3f s" : ", until %.3f s",
                    (double)event->end_ns / 1e9);
    if (event->kind != TC_EVENT_CUT && !tc_nodeset_empty(&event->peers)) {
        tc_text_add(&t, "; likewise ");
        tc_text_ranges(&t, &event->peers);
    }
    add_line(story, event->is_fault ? "fault" : "event", event->begin_ns, text);
}

static bool is_same_process_event(const struct tc_run_event *a, const struct tc_run_event *b)
{
    return strcmp(a->process.what, b->process.what) == 0 && a->process.status == b->process.status &&
           a->process.amount_ns == b->process.amount_ns && strcmp(a->process.output, b->process.output) == 0;
}

/* Whether two events happen in the same way, at the same time, to different replicas. */
static bool is_alike(const struct tc_run_event *a, const struct tc_run_event *b)
{
    return a->kind == b->kind && a->kind > TC_EVENT_CUT && a->kind < TC_EVENT_NOTE &&
           b->begin_ns - a->begin_ns < AT_ONCE_NS &&
           (a->end_ns > b->end_ns ? a->end_ns - b->end_ns : b->end_ns - a->end_ns) < AT_ONCE_NS &&
           is_same_process_event(a, b);
}

/* Keeps one of successive events that are alike; its `peers` are the replicas of the others. */
static void merge_events(struct tc_run_events *events)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < events->count; i++) {
        if (kept > 0 && is_alike(&events->items[kept - 1], &events->items[i]))
            tc_nodeset_union(&events->items[kept - 1].peers, &events->items[i].nodes);
        else
            events->items[kept++] = events->items[i];
    }
    events->count = kept;
}

static void add_events(json_t *story, const json_t *result, const json_t *lanes, uint64_t until_ns)
{
    struct tc_run_events events;
    uint32_t count = 0, index = 0;
    if (tc_run_events_read(result, lanes, &events) < 0)
        events.count = 0;
    merge_events(&events);
    for (uint32_t i = 0; i < events.count; i++)
        count += is_told(&events.items[i], until_ns);
    for (uint32_t i = 0; i < events.count; i++) {
        char text[96];
        if (!is_told(&events.items[i], until_ns))
            continue;
        if (count <= EVENTS_ALL || index < EVENTS_FIRST || index + EVENTS_LAST >= count) {
            add_event(story, &events.items[i], events.end_ns);
        } else if (index == EVENTS_FIRST) {
            snprintf(text, sizeof text, "%u more cuts, pauses or restarts, which the timeline lists",
                     count - EVENTS_FIRST - EVENTS_LAST);
            add_line(story, "fault", events.items[i].begin_ns, text);
        }
        index++;
    }
    free(events.items);
}

/* The start that follows an exit has the name of the second program as its text, if the replica runs that. */
static void add_programs(json_t *story, const json_t *lanes, uint64_t until_ns)
{
    struct tc_nodeset exited = {0}, first = {0}, second = {0};
    const char *name = NULL;
    uint64_t time_ns = 0;
    char text[800];
    TC_JSON_EACH (event, json_object_get(lanes, "events")) {
        const uint32_t node = (uint32_t)tc_json_integer(event, "node");
        const char *what = tc_json_string(event, "what"), *program = tc_json_string(event, "text");
        if (strcmp(what, "node_exit") == 0)
            tc_nodeset_add(&exited, node);
        if (strcmp(what, "node_up") != 0 || !tc_nodeset_has(&exited, node) || tc_json_ns(event, "t") > until_ns)
            continue;
        tc_nodeset_remove(&exited, node);
        tc_nodeset_remove(&second, node);
        time_ns = tc_json_ns(event, "t");
        if (!*program)
            continue;
        tc_nodeset_add(&second, node);
        name = name && strcmp(name, program) != 0 ? "the second program" : program;
    }
    if (!name || tc_json_has(lanes, "omitted"))
        return;
    for (uint32_t node = 0; node < json_array_size(json_object_get(lanes, "replicas")); node++)
        if (!tc_nodeset_has(&second, node))
            tc_nodeset_add(&first, node);
    struct tc_text t = tc_text_begin(text, sizeof text);
    if (tc_nodeset_empty(&second) || tc_nodeset_empty(&first)) {
        tc_text_add(&t, "all replicas now run %s", tc_nodeset_empty(&second) ? "the first program again" : name);
    } else {
        tc_text_add(&t, "%s now runs on %s, and the first on %s", name, tc_say_whos(&second).text,
                    tc_say_whos(&first).text);
    }
    add_line(story, "programs", time_ns, text);
}

static void add_faults(json_t *story, const char *dir, const json_t *result, uint64_t until_ns, uint64_t sequence)
{
    struct tc_fault_line lines[TC_FAULT_LINES_MAX];
    const size_t count = tc_fault_lines_read(dir, result, until_ns, sequence, lines);
    for (size_t i = 0; i < count; i++) {
        json_t *line = add_line(story, "fault", lines[i].time_ns, lines[i].text);
        if (lines[i].reason[0])
            tc_json_set(line, "reason", tc_json_text(lines[i].reason));
    }
}

static void add_files(json_t *story, const json_t *result)
{
    json_auto_t *entries = tc_disk_select(result);
    for (size_t i = 0; i < json_array_size(entries) && i < FILES_MAX; i++) {
        TC_AUTO(tc_buf) text = {0};
        tc_disk_describe(json_array_get(entries, i), &text);
        add_line(story, "fault", tc_json_ns(json_array_get(entries, i), "time_ns"), tc_buf_get(&text));
    }
}

/* What the replica that went wrong had sent before, from the evidence: the last messages before the finding. */
static void add_steps(json_t *story, const json_t *first)
{
    const json_t *evidence = json_object_get(first, "evidence"), *suspects = json_object_get(first, "suspects");
    uint64_t before_ns = tc_json_ns(first, "time_ns");
    for (uint32_t shown = 0; shown < STEPS_MAX && json_array_size(suspects) == 1; shown++) {
        const json_t *last = NULL;
        TC_JSON_EACH (item, evidence) {
            if (tc_json_ns(item, "time_ns") < before_ns && tc_json_integer(item, "frame_bytes") > 0 &&
                tc_json_has(item, "signer") && tc_json_has_node(suspects, (uint32_t)tc_json_integer(item, "signer")) &&
                (!last || tc_json_ns(item, "time_ns") > tc_json_ns(last, "time_ns")))
                last = item;
        }
        if (!last)
            return;
        before_ns = tc_json_ns(last, "time_ns");
        add_line(story, "step", before_ns, tc_json_string(last, "text"));
    }
}

/* The first finding of each other oracle that was violated, in the order of the oracles. Returns how many. */
static uint32_t add_other_findings(json_t *story, const json_t *result, const json_t *first)
{
    uint32_t count = 0;
    TC_JSON_EACH (oracle, json_object_get(result, "oracles")) {
        const json_t *finding = json_array_get(json_object_get(oracle, "findings"), 0);
        const char *status = tc_json_string(oracle, "status"), *name = tc_json_string(oracle, "name");
        char text[640];
        if (!finding || (strcmp(status, "violated") != 0 && strcmp(status, "expected") != 0) ||
            strcmp(name, tc_json_string(first, "oracle")) == 0 || count++ >= OUTCOMES_MAX)
            continue;
        snprintf(text, sizeof text, "%s: %s", name, tc_json_string(finding, "text"));
        add_line(story, tc_json_ns(finding, "time_ns") < tc_json_ns(first, "time_ns") ? "event" : "outcome",
                 tc_json_ns(finding, "time_ns"), text);
    }
    return count;
}

bool tc_story_is_halt(const json_t *result)
{
    const json_t *first = json_object_get(result, "first");
    return tc_json_has(result, "halt") && (!json_is_object(first) || tc_json_is(first, "property", "liveness"));
}

static void add_outcomes(json_t *story, const json_t *result, const json_t *first)
{
    const json_t *halt = tc_story_is_halt(result) ? json_object_get(result, "halt") : NULL;
    const uint64_t halt_ns = tc_json_ns(halt, "time_ns"), end_ns = tc_json_ns(result, "duration_ns");
    const bool is_alone = add_other_findings(story, result, first) == 0;
    if (tc_json_has(halt, "resumed_ns"))
        add_line(story, "outcome", tc_json_ns(halt, "resumed_ns"), "a replica that waited executes again");
    else if (halt && halt_ns < end_ns)
        add_line(story, "outcome", end_ns, "the run ends, and no replica that waited has executed again");
    else if (is_alone && !halt)
        add_line(story, "outcome", TC_NEVER_NS, "no other oracle was violated");
}

static void add_thresholds(json_t *story, const json_t *result)
{
    TC_JSON_EACH (threshold, json_object_get(result, "thresholds")) {
        TC_AUTO(tc_buf) text = {0};
        if (!tc_json_is_missed(threshold))
            continue;
        tc_buf_format(&text, "%s %s expected, %s ", tc_json_string(threshold, "metric"),
                      tc_json_string(threshold, "condition"), tc_json_threshold_verb(threshold));
        tc_json_threshold_value(threshold, &text);
        add_line(story, "missed", TC_NEVER_NS, tc_buf_get(&text));
    }
}

json_t *tc_story_make(const char *dir, const json_t *result, const json_t *lanes)
{
    const json_t *first = json_object_get(result, "first");
    const uint64_t until_ns = json_is_object(first) ? tc_json_ns(first, "time_ns") : TC_NEVER_NS;
    json_t *story = json_array();
    add_thresholds(story, result);
    if (!json_is_object(first) && json_array_size(story) == 0 && !tc_json_has(result, "halt")) {
        json_decref(story);
        return NULL;
    }
    add_steps(story, first);
    add_faults(story, dir, result, until_ns, tc_json_ns(first, "sequence"));
    add_events(story, result, lanes, until_ns);
    add_programs(story, lanes, until_ns);
    add_files(story, result);
    if (json_is_object(first)) {
        add_line(story, tc_json_is(first, "property", "liveness") ? "stall" : "wrong", until_ns,
                 tc_json_string(first, "text"));
        add_outcomes(story, result, first);
    }
    return story;
}

const char *tc_story_label(const json_t *line)
{
    static const char *const labels[][2] = {{"fault", "fault"}, {"step", "sent"},    {"wrong", "mistake"},
                                            {"stall", "stall"}, {"outcome", "then"}, {"missed", "missed"}};
    for (size_t i = 0; i < sizeof labels / sizeof *labels; i++)
        if (tc_json_is(line, "role", labels[i][0]))
            return labels[i][1];
    return "event";
}

/* Takes the result of a hunt, and returns that of the shrunk run of its violation of the oracle. NULL unless it has
 * exactly one. */
static json_t *read_shrunk(const char *dir, json_t *hunt, const char *oracle)
{
    char path[TC_SUBPATH_MAX] = "";
    struct tc_error err = {0};
    size_t count = 0;
    TC_JSON_EACH (violation, json_object_get(hunt, "violations"))
        if (tc_json_is(violation, "oracle", oracle) && count++ == 0)
            snprintf(path, sizeof path, "%s/%s/shrunk", dir, tc_json_string(violation, "dir"));
    json_decref(hunt);
    return count == 1 ? tc_result_read(path, &err) : NULL;
}

json_t *tc_story_load(const char *dir, const char *oracle)
{
    struct tc_error err = {0};
    json_t *result = tc_result_read(dir, &err);
    if (tc_json_has(result, "violations"))
        result = read_shrunk(dir, result, oracle);
    const json_t *first = json_object_get(result, "first");
    if (tc_json_has(result, "story") && (!json_is_object(first) || tc_json_is(first, "oracle", oracle)))
        return result;
    json_decref(result);
    return NULL;
}
