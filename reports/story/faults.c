#include "faults.h"

#include "oracles/facts/text.h"
#include "reports/json_lines.h"
#include "reports/words.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define FAULTS_FEW 12u /* up to this many, each is told */
#define LINES_FEW  5u  /* of more faults */

/* What the faults of one sentence have in common, besides their verb. */
enum { BY_TYPE = 1, BY_SENDER = 2, BY_PLACE = 4, BY_ALL = 7 };

/* From the finest grouping to the coarsest: for faults on the chosen sequence number, and for the others. */
static const struct {
    unsigned chosen, others;
} groupings[] = {
    {BY_ALL, BY_ALL}, {BY_ALL, BY_TYPE | BY_SENDER}, {BY_ALL, 0}, {BY_TYPE | BY_PLACE, 0}, {BY_PLACE, 0}, {0, 0}};
#define GROUPINGS (sizeof groupings / sizeof *groupings)

/* The least and the greatest of some numbers; `min` is TC_NEVER_NS while there is none. */
struct span {
    uint64_t min, max;
};

struct group {
    enum tc_verb verb;
    bool is_chosen, has_types, has_reasons; /* has_…: more than one */
    uint64_t count;
    uint64_t later, later_ns; /* how many such faults followed the chosen moment, and when the last */
    struct tc_nodeset from, to;
    struct span time_ns, view, sequence, delay_ns;
    char type[64], why[160];
};

struct grouped {
    size_t count; /* above TC_FAULT_LINES_MAX: this grouping is too fine */
    struct group groups[TC_FAULT_LINES_MAX];
};

static struct span read_span(const json_t *line, const char *name)
{
    const uint64_t number = tc_json_ns(line, name);
    return (struct span){number, number == TC_NEVER_NS ? 0 : number};
}

static void widen_span(struct span *span, struct span more)
{
    span->min = more.min < span->min ? more.min : span->min;
    span->max = more.max > span->max ? more.max : span->max;
}

/* False: the line is no fault on a message that took effect. */
static bool read_fault(const json_t *line, struct group *fault)
{
    const enum tc_verb verb = tc_verb_parse(tc_json_string(line, "verb"));
    if (!tc_action_has(verb, TC_ON_MESSAGE) || !tc_json_true(line, "bitten"))
        return false;
    *fault = (struct group){.verb = verb,
                            .count = 1,
                            .time_ns = read_span(line, "t"),
                            .view = read_span(line, "view"),
                            .sequence = read_span(line, "seq"),
                            .delay_ns = read_span(line, "asked_ns")};
    const uint64_t from = tc_json_ns(line, "from"), to = tc_json_ns(line, "to");
    tc_nodeset_add(&fault->from, from < TC_NODES_MAX ? (uint32_t)from : TC_NODE_NONE);
    tc_nodeset_add(&fault->to, to < TC_NODES_MAX ? (uint32_t)to : TC_NODE_NONE);
    const char *type = tc_json_string(line, "type");
    snprintf(fault->type, sizeof fault->type, "%s%s", strspn(type, "0123456789") ? "type " : "", type);
    const char *why = tc_json_string(line, "why");
    size_t len = strnlen(why, sizeof fault->why - sizeof "…");
    while (len > 0 && ((unsigned char)why[len] & 0xc0u) == 0x80u)
        len--;
    snprintf(fault->why, sizeof fault->why, "%.*s%s", (int)len, why, why[len] ? "…" : "");
    return true;
}

static bool belongs_to(const struct group *g, const struct group *fault, unsigned by)
{
    return g->verb == fault->verb && g->is_chosen == fault->is_chosen &&
           (!(by & BY_TYPE) || strcmp(g->type, fault->type) == 0) &&
           (!(by & BY_SENDER) || tc_nodeset_equal(&g->from, &fault->from)) &&
           (!(by & BY_PLACE) || (g->view.min == fault->view.min && g->sequence.min == fault->sequence.min));
}

static void add_fault(struct grouped *all, const struct group *fault, unsigned by)
{
    size_t at = 0;
    while (at < all->count && at < TC_FAULT_LINES_MAX && !belongs_to(&all->groups[at], fault, by))
        at++;
    if (fault->later > 0 && at < all->count && at < TC_FAULT_LINES_MAX) {
        all->groups[at].later++;
        all->groups[at].later_ns = fault->time_ns.min;
    }
    if (fault->later > 0)
        return;
    all->count += at == all->count;
    if (all->count > TC_FAULT_LINES_MAX)
        return;
    struct group *g = &all->groups[at];
    if (g->count == 0) {
        *g = *fault;
        return;
    }
    g->count++;
    g->has_types |= strcmp(g->type, fault->type) != 0;
    g->has_reasons |= strcmp(g->why, fault->why) != 0;
    tc_nodeset_union(&g->from, &fault->from);
    tc_nodeset_union(&g->to, &fault->to);
    widen_span(&g->time_ns, fault->time_ns);
    widen_span(&g->view, fault->view);
    widen_span(&g->sequence, fault->sequence);
    widen_span(&g->delay_ns, fault->delay_ns);
}

static void add_nodes(struct tc_text *t, const char *before, const struct tc_nodeset *nodes)
{
    if (tc_nodeset_count(nodes) > 8) {
        tc_text_add(t, "%s%u nodes", before, tc_nodeset_count(nodes));
    } else if (!tc_nodeset_empty(nodes)) {
        tc_text_add(t, "%s%s", before, tc_say_nodes(nodes).text);
    }
}

static void add_span(struct tc_text *t, const struct tc_protocol *protocol, const struct group *g)
{
    const bool is_one = g->sequence.min >= g->sequence.max, has_view = g->view.min == g->view.max;
    if (g->sequence.min == TC_NEVER_NS && !has_view)
        return;
    tc_text_add(t, " (");
    tc_text_place(t, protocol, has_view && is_one ? &g->view.min : NULL,
                  g->sequence.min == TC_NEVER_NS ? NULL : &g->sequence.min);
    if (!is_one)
        tc_text_add(t, " to %s", tc_say_number(g->sequence.max).text);
    tc_text_add(t, ")");
}

/* "turncoat dropped pre-prepare from 0 to 1, 3 (view 0, sequence 727): only the victim is to know" */
static void write_group(const struct tc_protocol *protocol, const struct group *g, struct tc_fault_line *line)
{
    static const char *const verbs[] = {
        [TC_DROP] = "dropped",     [TC_DELAY] = "delayed",  [TC_DUPLICATE] = "duplicated", [TC_REORDER] = "reordered",
        [TC_REPLACE] = "replaced", [TC_HOLD] = "held back", [TC_SEND] = "injected"};
    struct tc_text t = tc_text_begin(line->text, sizeof line->text);
    const bool is_one = g->count <= tc_nodeset_count(&g->to) && g->sequence.min >= g->sequence.max && !g->has_types;
    line->time_ns = g->time_ns.min;
    tc_text_add(&t, "turncoat %s ", verbs[g->verb]);
    if (!is_one) {
        tc_text_add(&t, "%s", tc_say_number(g->count).text);
        tc_text_add(&t, g->has_types || !*g->type ? " " : " × ");
    }
    tc_text_add(&t, "%s", !g->has_types && *g->type ? g->type : is_one ? "a message" : "messages");
    add_nodes(&t, " from ", &g->from);
    add_nodes(&t, " to ", &g->to);
    add_span(&t, protocol, g);
    if (g->delay_ns.max > 0)
        tc_text_add(&t, "%s %s%s", g->verb == TC_DELAY ? " by" : " after",
                    g->delay_ns.min < g->delay_ns.max ? "up to " : "", tc_say_duration(g->delay_ns.max).text);
    snprintf(line->reason, sizeof line->reason, "%s", g->has_reasons ? "" : g->why);
    if (line->reason[0])
        tc_text_add(&t, ": %s", line->reason);
    if (g->later > 0)
        tc_text_add(&t, ". It %s %llu more, until %.3f s", verbs[g->verb], (unsigned long long)g->later,
                    (double)g->later_ns / 1e9);
    else if (!is_one && g->time_ns.max - g->time_ns.min >= 1000000)
        tc_text_add(&t, ". This went on until %.3f s", (double)g->time_ns.max / 1e9);
}

/* Returns the number of faults. */
static uint64_t group_faults(const char *dir, uint64_t until_ns, uint64_t sequence, struct grouped *all)
{
    char path[TC_SUBPATH_MAX];
    struct tc_json_lines lines;
    struct tc_error err = {0};
    uint64_t count = 0;
    json_t *line;
    snprintf(path, sizeof path, "%s/decisions.jsonl", dir);
    if (tc_json_lines_open(&lines, path, &err) < 0)
        return 0;
    for (; tc_json_lines_next(&lines, &line, &err) == 1; json_decref(line)) {
        struct group fault;
        if (!read_fault(line, &fault))
            continue;
        fault.later = fault.time_ns.min > until_ns;
        count += !fault.later;
        for (size_t i = 0; i < GROUPINGS; i++) {
            fault.is_chosen = groupings[i].chosen && sequence != TC_NEVER_NS && fault.sequence.min == sequence;
            add_fault(&all[i], &fault, fault.is_chosen ? groupings[i].chosen : groupings[i].others);
        }
    }
    tc_json_lines_close(&lines);
    return count;
}

size_t tc_fault_lines_read(const char *dir, const json_t *result, uint64_t until_ns, uint64_t sequence,
                           struct tc_fault_line lines[static TC_FAULT_LINES_MAX])
{
    struct grouped *all = calloc(GROUPINGS, sizeof *all);
    if (!all)
        return 0;
    const uint64_t total = group_faults(dir, until_ns, sequence, all);
    size_t chosen = 0;
    while (total > FAULTS_FEW && chosen + 1 < GROUPINGS && all[chosen].count > LINES_FEW)
        chosen++;
    const size_t count = all[chosen].count;
    assert(count <= TC_FAULT_LINES_MAX); /* the coarsest grouping has one group for each verb */
    for (size_t i = 0; i < count; i++)
        write_group(tc_words_protocol(result), &all[chosen].groups[i], &lines[i]);
    free(all);
    return count;
}
