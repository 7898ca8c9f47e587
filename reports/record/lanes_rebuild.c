/* The lanes of a run directory without timeline.json, as older versions wrote them. */
#include "lanes.h"
#include "proxy/base/names.h"
#include "reports/json_lines.h"

#include <stdio.h>
#include <string.h>

static void add_observation(struct tc_lanes *lanes, const json_t *line)
{
    struct tc_observation o = {.kind = TC_OBS_EXECUTED, .time_ns = tc_json_ns(line, "t")};
    while (o.kind < TC_OBS_COUNT && strcmp(tc_observation_name(o.kind), tc_json_string(line, "e")) != 0)
        o.kind++;
    o.node = tc_json_node(line, "node");
    o.incarnation = (uint32_t)tc_json_integer(line, "incarnation");
    o.text = tc_json_string(line, "text");
    if (o.kind == TC_OBS_EXECUTED) {
        o.executed.sequence = tc_json_ns(line, "seq");
    } else if (o.kind == TC_OBS_VIEW) {
        o.view.view = tc_json_ns(line, "view");
        o.view.active = tc_json_true(line, "active");
    } else {
        o.exit.status = (int)tc_json_integer(line, "status");
        o.exit.asked = tc_json_true(line, "asked");
    }
    tc_lanes_observe(lanes, &o);
}

static void add_decision(struct tc_lanes *lanes, const json_t *line)
{
    if (!tc_json_true(line, "bitten"))
        return;
    if (tc_action_has(tc_verb_parse(tc_json_string(line, "verb")), TC_ON_MESSAGE))
        tc_lanes_count_fault(lanes, tc_json_ns(line, "t"), tc_json_node(line, "from"), tc_json_node(line, "to"));
    else
        tc_lanes_add_action(lanes, line);
}

/* Passes on each line that has a time, up to the first that cannot be read. False: there is no such file. */
static bool read_lines(struct tc_lanes *lanes, const char *dir, const char *name,
                       void (*add)(struct tc_lanes *, const json_t *))
{
    char path[TC_SUBPATH_MAX];
    struct tc_json_lines lines;
    struct tc_error err = {0};
    json_t *line;
    snprintf(path, sizeof path, "%s/%s", dir, name);
    if (tc_json_lines_open(&lines, path, &err) < 0)
        return false;
    while (tc_json_lines_next(&lines, &line, &err) == 1) {
        if (tc_json_ns(line, "t") != TC_NEVER_NS)
            add(lanes, line);
        json_decref(line);
    }
    tc_json_lines_close(&lines);
    return true;
}

json_t *tc_lanes_rebuild(const char *dir)
{
    struct tc_lanes *lanes = tc_lanes_new();
    if (!lanes)
        return NULL;
    const bool is_observed = read_lines(lanes, dir, "observations.jsonl", add_observation);
    (void)read_lines(lanes, dir, "decisions.jsonl", add_decision);
    json_t *o = tc_lanes_json(lanes);
    if (!is_observed)
        tc_json_set(o, "unobserved", json_true());
    tc_lanes_free(lanes);
    return o;
}
