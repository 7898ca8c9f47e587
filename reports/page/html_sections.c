/* The faults and the configuration of the run. */
#include "run_parts.h"

#include "proxy/base/worlds.h"
#include "reports/words.h"

#include <stdio.h>
#include <string.h>

static bool is_sentence_end(const char *text)
{
    size_t len = strlen(text);
    return len > 0 && strchr(".!?", text[len - 1]);
}

static void add_attack(struct tc_doc *section, const json_t *result)
{
    const char *summary = tc_json_string(result, "attack_summary");
    struct tc_doc *lead = tc_doc_styled(section, TC_DOC_PARAGRAPH, "lead", NULL);
    char nodes[512];
    if (!*tc_json_string(result, "attack")) {
        const bool can_attack = tc_world_of(tc_json_string(result, "world"))->can_attack;
        tc_doc_text(lead, can_attack ? "No attack: turncoat only observed the cluster."
                                     : "None by turncoat: the run judges a capture.");
        return;
    }
    tc_doc_add(lead, TC_DOC_STRONG, tc_json_string(result, "attack"));
    if (*summary)
        tc_doc_format(lead, ": %s", summary);
    tc_doc_format(lead, "%s Named traitors: %s", is_sentence_end(summary) ? "" : ".",
                  tc_json_node_list(json_object_get(result, "traitors"), nodes, sizeof nodes));
    if (tc_json_has(result, "signed_for"))
        tc_doc_format(lead, "; signed for: %s",
                      tc_json_node_list(json_object_get(result, "signed_for"), nodes, sizeof nodes));
    tc_doc_text(lead, ".");
}

static void add_figure(struct tc_doc *figures, int64_t count, const char *what)
{
    struct tc_doc *figure = tc_doc_add(figures, TC_DOC_SPAN, NULL);
    tc_buf_count(tc_doc_buf(tc_doc_add(figure, TC_DOC_STRONG, NULL)), (uint64_t)count);
    tc_doc_format(figure, " %s", what);
}

static bool has_delay(const json_t *verbs)
{
    const char *verb;
    const json_t *fault;
    json_object_foreach((json_t *)verbs, verb, fault)
    {
        if (json_is_object(json_object_get(fault, "delay")))
            return true;
    }
    return false;
}

static void add_fault_row(struct tc_doc *table, const char *verb, const json_t *fault, bool delays)
{
    const json_t *delay = json_object_get(fault, "delay");
    struct tc_doc *row = tc_doc_row(table);
    struct tc_doc *name = tc_doc_cell(row, verb);
    if (tc_json_true(fault, "repair")) {
        tc_doc_text(name, " ");
        tc_doc_add(name, TC_DOC_SMALL, "no fault");
    }
    tc_page_cell_count(row, fault, "asked");
    tc_page_cell_count(row, fault, "bitten");
    if (delays) {
        tc_doc_cell_duration(row, tc_json_ns(delay, "asked_p50_ns"));
        tc_doc_cell_duration(row, tc_json_ns(delay, "measured_p50_ns"));
        tc_doc_cell_duration(row, tc_json_ns(delay, "asked_p99_ns"));
        tc_doc_cell_duration(row, tc_json_ns(delay, "measured_p99_ns"));
        tc_doc_cell_duration(row, tc_json_ns(delay, "late_p99_ns"));
    }
}

void tc_page_faults(struct tc_doc *root, const json_t *result)
{
    static const char *const names[] = {"Fault",        "Requested",     "Effective",    "Delay requested p50",
                                        "Measured p50", "Requested p99", "Measured p99", "Late by p99"};
    const json_t *faults = json_object_get(result, "faults"), *fault;
    const char *verb;
    struct tc_doc *section = tc_doc_section(root, "faults", "Injected faults");
    add_attack(section, result);
    if (json_object_size(json_object_get(faults, "by_verb")) == 0) {
        if (*tc_json_string(result, "attack"))
            tc_doc_add(section, TC_DOC_PARAGRAPH, "No fault was requested.");
        return;
    }
    struct tc_doc *figures = tc_doc_styled(section, TC_DOC_PARAGRAPH, "figures", NULL);
    add_figure(figures, tc_json_integer(faults, "asked"), "faults requested");
    add_figure(figures, tc_json_integer(faults, "bitten"), "took effect");
    add_figure(figures, tc_json_integer(json_object_get(result, "traffic"), "messages"), "messages seen");
    bool delays = has_delay(json_object_get(faults, "by_verb"));
    struct tc_doc *table = tc_page_table(section, names, delays ? 8 : 3, 1);
    for (int repair = 0; repair < 2; repair++)
        json_object_foreach((json_t *)json_object_get(faults, "by_verb"), verb, fault)
        {
            if (tc_json_true(fault, "repair") == (repair == 1))
                add_fault_row(table, verb, fault, delays);
        }
    tc_doc_styled(section, TC_DOC_PARAGRAPH, "fine",
                  "A fault took effect if it changed which messages a node received, or what a process did. "
                  "Actions that are no faults, such as restarts, are not counted.");
}

/* A list of settings, whose names get the protocol's words. */
struct box {
    struct tc_doc *pairs;
    const struct tc_protocol *protocol;
};

static struct box add_box(struct tc_doc *boxes, const json_t *result, const char *title)
{
    struct tc_doc *group = tc_doc_add(boxes, TC_DOC_GROUP, NULL);
    tc_doc_add(group, TC_DOC_HEADING, title);
    struct tc_doc *pairs = tc_doc_pairs(group, 0);
    pairs->class = NULL;
    return (struct box){pairs, tc_words_protocol(result)};
}

/* Returns the text of the value, to add to it. */
static struct tc_buf *add_pair(struct box box, const char *name, const char *value)
{
    struct tc_doc *pair = tc_doc_pair(box.pairs, NULL, value);
    tc_words_add(tc_doc_buf(tc_doc_title(pair)), box.protocol, name);
    return tc_doc_buf(pair);
}

static void add_count_pair(struct box box, const char *name, const json_t *o, const char *key)
{
    if (tc_json_has(o, key))
        tc_buf_count(add_pair(box, name, NULL), (uint64_t)tc_json_integer(o, key));
}

static void add_duration_pair(struct box box, const char *name, const json_t *o, const char *key)
{
    if (tc_json_has(o, key))
        tc_buf_duration(add_pair(box, name, NULL), tc_json_ns(o, key));
}

static void add_list_pair(struct box box, const char *name, const json_t *list)
{
    struct tc_buf *value = add_pair(box, name, NULL);
    for (size_t i = 0; i < json_array_size(list); i++) {
        tc_buf_add(value, i > 0 ? ", " : "");
        tc_buf_add(value, json_string_value(json_array_get(list, i)));
    }
}

static void add_run_box(struct tc_doc *boxes, const json_t *result)
{
    const json_t *traffic = json_object_get(result, "traffic");
    const struct box box = add_box(boxes, result, "Run");
    add_pair(box, "command", tc_json_string(result, "command"));
    add_pair(box, "scenario", tc_json_string(result, "scenario_path"));
    add_pair(box, "attack", tc_json_string(result, "attack_path"));
    add_list_pair(box, "arguments", json_object_get(result, "args"));
    add_pair(box, "world", tc_json_string(result, "world"));
    if (tc_world_of(tc_json_string(result, "world"))->can_attack)
        add_pair(box, "seed", tc_json_string(result, "seed"));
    add_count_pair(box, "messages", traffic, "messages");
    add_count_pair(box, "bytes", traffic, "bytes");
    add_count_pair(box, "undecodable", traffic, "undecodable");
    add_count_pair(box, "spliced connections", traffic, "spliced");
    add_count_pair(box, "bounds reached", traffic, "overflows");
    add_count_pair(box, "complaints of replicas", traffic, "complaints");
}

static void add_unread_box(struct tc_doc *boxes, const json_t *result)
{
    const json_t *kinds = json_object_get(json_object_get(result, "unread"), "kinds");
    if (json_array_size(kinds) == 0)
        return;
    const struct box box = add_box(boxes, result, "Traffic that was not read");
    TC_JSON_EACH (kind, kinds) {
        const char *channel = tc_json_string(kind, "channel");
        struct tc_buf *value = add_pair(box, tc_json_string(kind, "type"), NULL);
        tc_buf_count(value, (uint64_t)tc_json_integer(kind, "messages"));
        tc_buf_add(value, " messages, ");
        tc_buf_count(value, (uint64_t)tc_json_integer(kind, "bytes"));
        tc_buf_format(value, " bytes%s%s; holds votes: %s", *channel ? ", on channel " : "", channel,
                      tc_json_string(kind, "holds_votes"));
    }
}

/* Settings that a protocol without turncoat's own clients does not use. */
static void add_reference_settings(struct box box, const json_t *c)
{
    add_duration_pair(box, "view timer at most", c, "view_timeout_max_ns");
    add_count_pair(box, "clients", c, "clients");
    add_count_pair(box, "checkpoint every", c, "checkpoint_interval");
    add_count_pair(box, "window", c, "window");
    add_count_pair(box, "batch at most", c, "batch_max");
    add_count_pair(box, "in flight at most", c, "pipeline_max");
    add_pair(box, "requests by", tc_json_string(c, "request_authentication"));
}

static void add_cluster_box(struct tc_doc *boxes, const json_t *result)
{
    const json_t *c = json_object_get(result, "cluster");
    if (!json_is_object(c))
        return;
    const struct box box = add_box(boxes, result, "Cluster");
    add_pair(box, "id", tc_json_string(c, "id"));
    add_pair(box, "protocol", tc_json_string(result, "protocol"));
    add_pair(box, "seeded bug", tc_json_string(result, "bug"));
    add_count_pair(box, "replicas n", c, "replicas");
    add_count_pair(box, "faulty at most f", c, "faults_max");
    add_count_pair(box, "quorum", c, "quorum");
    add_duration_pair(box, "view timer", c, "view_timeout_ns");
    add_pair(box, "links", tc_json_string(result, "links"));
    if (tc_json_integer(c, "clients") > 0)
        add_reference_settings(box, c);
}

void tc_page_setup(struct tc_doc *root, const json_t *result)
{
    const json_t *e = json_object_get(result, "environment");
    struct tc_doc *section = tc_doc_section(root, "setup", "Configuration and environment");
    struct tc_doc *boxes = tc_doc_styled(section, TC_DOC_GROUP, "boxes", NULL);
    add_run_box(boxes, result);
    add_unread_box(boxes, result);
    add_cluster_box(boxes, result);
    const struct box box = add_box(boxes, result, "Machine");
    add_pair(box, "system", tc_json_string(e, "system"));
    add_pair(box, "release", tc_json_string(e, "release"));
    add_pair(box, "machine", tc_json_string(e, "machine"));
    add_count_pair(box, "cores", e, "cores");
    if (tc_json_integer(e, "memory_bytes") > 0) {
        char text[32];
        snprintf(text, sizeof text, "%.1f GiB", (double)tc_json_integer(e, "memory_bytes") / (double)(1 << 30));
        add_pair(box, "memory", text);
    }
    add_pair(box, "compiled by", tc_json_string(e, "compiler"));
    add_pair(box, "turncoat", tc_json_string(result, "version"));
    add_pair(box, "started", tc_json_string(e, "started"));
}
