#include "events.h"

#include "oracles/facts/text.h"
#include "proxy/base/names.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FINDINGS_MAX 40u
#define GAPS_MAX     200u
#define LABEL_MAX    44 /* characters that fit into a row on a narrow screen */
#define CUT_WORD     "cut: "
#define LINKS_MAX    (LABEL_MAX - strlen(CUT_WORD))

/* What timeline.json calls `what`, for one replica. */
struct process_word {
    const char *what, *words;
    enum tc_run_event_kind kind;
    unsigned ends; /* the kinds of the replica's states that end with it, as bits */
    const char *brief;
};

#define BIT(kind) (1u << TC_EVENT_##kind)
static const struct process_word process_words[] = {
    {"kill", "is killed", TC_EVENT_DOWN, BIT(PAUSE), "down"},
    {"stop", "is stopped", TC_EVENT_DOWN, BIT(PAUSE), "down"},
    {"wipe", "is killed, its disk wiped", TC_EVENT_DOWN, BIT(PAUSE) | BIT(DOWN), "wiped"},
    {"power_off", "loses power", TC_EVENT_DOWN, BIT(PAUSE) | BIT(DOWN), "no power"},
    {"damage", "is killed, a file damaged", TC_EVENT_DOWN, BIT(PAUSE) | BIT(DOWN), "damaged"},
    {"restore", "is put back to its backup", TC_EVENT_DOWN, BIT(PAUSE) | BIT(DOWN), "restored"},
    {"join", "joins without data", TC_EVENT_NOTE, 0, ""},
    {"upgrade", "is stopped for its upgrade", TC_EVENT_DOWN, BIT(PAUSE), "down"},
    {"downgrade", "is stopped for its downgrade", TC_EVENT_DOWN, BIT(PAUSE), "down"},
    {"burst", "gets a burst of requests", TC_EVENT_NOTE, 0, ""},
    {"restart", "is killed for a restart", TC_EVENT_DOWN, BIT(PAUSE), "down"},
    {"node_exit", "exits", TC_EVENT_DOWN, BIT(PAUSE), "down"},
    {"node_up", "restarts", TC_EVENT_END, BIT(PAUSE) | BIT(DOWN), ""},
    {"late", "is not started yet", TC_EVENT_DOWN, 0, "not started"},
    {"late_start", "starts late", TC_EVENT_END, BIT(DOWN), ""},
    {"empty_start", "starts without its data", TC_EVENT_END, BIT(PAUSE) | BIT(DOWN), ""},
    {"pause", "is paused", TC_EVENT_PAUSE, 0, "paused"},
    {"resume", "resumes", TC_EVENT_END, BIT(PAUSE), ""},
    {"halted", "halts", TC_EVENT_NOTE, 0, ""},
    {"panicked", "panics", TC_EVENT_NOTE, 0, ""},
    {"skew", "gets a skewed clock", TC_EVENT_MACHINE, 0, ""},
    {"step_clock", "has its clock set", TC_EVENT_MACHINE, 0, ""},
    {"slow_down", "gets a slow processor", TC_EVENT_MACHINE, 0, ""},
    {"slow_sync", "gets a slow fsync", TC_EVENT_MACHINE, 0, ""},
    {"fail_sync", "gets a failing fsync", TC_EVENT_MACHINE, 0, ""},
    {"fill_disk", "gets a full disk", TC_EVENT_MACHINE, 0, ""},
    {"twin", "gets a twin", TC_EVENT_MACHINE, 0, ""},
    {"move", "is restarted under a new address", TC_EVENT_NOTE, 0, ""},
    {"kill_side", "has a side service killed", TC_EVENT_NOTE, 0, ""},
    {"restart_side", "has a side service restarted", TC_EVENT_NOTE, 0, ""},
    {"pause_side", "has a side service paused", TC_EVENT_NOTE, 0, ""},
    {"resume_side", "has a side service resumed", TC_EVENT_NOTE, 0, ""},
    {"cut_side", "has a side service cut off", TC_EVENT_NOTE, 0, ""},
    {"repair", "has its machine repaired", TC_EVENT_END, BIT(MACHINE), ""},
};

/* An entry of "events", for sorting: decisions are written when their effect is known, which may be much later. */
struct source {
    const json_t *json;
    size_t index;
    bool is_late; /* it follows the orders of its time */
};

bool tc_json_has_node(const json_t *nodes, uint32_t node)
{
    for (size_t i = 0; i < json_array_size(nodes); i++)
        if (json_is_integer(json_array_get(nodes, i)) && json_integer_value(json_array_get(nodes, i)) == node)
            return true;
    return false;
}

const char *tc_run_event_class(const struct tc_run_event *event)
{
    static const char *const classes[TC_EVENT_KINDS] = {"phase",   "end", "cut", "down",    "pause",
                                                        "machine", "act", "gap", "finding", "script"};
    return classes[event->kind];
}

static bool is_state(enum tc_run_event_kind kind)
{
    return kind >= TC_EVENT_CUT && kind <= TC_EVENT_MACHINE;
}

/* Appends an event; a state lasts until end_states ends it. When the list is full, the event is its spare entry. */
static struct tc_run_event *add_event(struct tc_run_events *events, enum tc_run_event_kind kind, uint64_t time_ns,
                                      const char *text)
{
    struct tc_run_event *event = &events->items[events->count];
    events->count += events->count < TC_EVENTS_MAX;
    time_ns = time_ns < events->end_ns ? time_ns : events->end_ns;
    *event = (struct tc_run_event){.kind = kind,
                                   .is_fault = is_state(kind),
                                   .begin_ns = time_ns,
                                   .end_ns = is_state(kind) ? TC_NEVER_NS : time_ns,
                                   .sequence = TC_NEVER_NS};
    snprintf(event->text, sizeof event->text, "%s", text);
    snprintf(event->label, sizeof event->label, "%.*s%s", LABEL_MAX, text, strlen(text) > LABEL_MAX ? "…" : "");
    return event;
}

/* Appends a cut of these links: "0, 1 | 2, 3". */
static struct tc_run_event *add_cut(struct tc_run_events *events, uint64_t time_ns, const char *links)
{
    char text[400];
    snprintf(text, sizeof text, CUT_WORD "%s", links);
    struct tc_run_event *event = add_event(events, TC_EVENT_CUT, time_ns, text);
    snprintf(event->brief, sizeof event->brief, "%.*s%s", (int)LINKS_MAX, links, strlen(links) > LINKS_MAX ? "…" : "");
    return event;
}

static bool is_open(const struct tc_run_event *event, unsigned kinds, uint32_t node)
{
    return event->end_ns == TC_NEVER_NS && (kinds >> event->kind & 1u) &&
           (node == TC_NODE_NONE || tc_nodeset_has(&event->nodes, node));
}

/* Ends the states of these kinds: those of one node, or with TC_NODE_NONE all. */
static void end_states(struct tc_run_events *events, unsigned kinds, uint32_t node, uint64_t time_ns)
{
    for (uint32_t i = 0; i < events->count; i++)
        if (is_open(&events->items[i], kinds, node))
            events->items[i].end_ns = time_ns < events->end_ns ? time_ns : events->end_ns;
}

static bool has_state(const struct tc_run_events *events, unsigned kinds, uint32_t node)
{
    for (uint32_t i = 0; i < events->count; i++)
        if (is_open(&events->items[i], kinds, node))
            return true;
    return false;
}

/* "0, 2, 5–9" */
static void write_group(struct tc_text *t, const uint8_t *groups, uint32_t count, uint32_t group)
{
    const char *between = "";
    for (uint32_t first = 0, last; first < count; first = last + 1) {
        for (last = first; groups[first] == group && last + 1 < count && groups[last + 1] == group;)
            last++;
        if (groups[first] != group)
            continue;
        tc_text_add(t, "%s%u", between, first);
        if (last > first)
            tc_text_add(t, "%s%u", last > first + 1 ? "–" : ", ", last);
        between = ", ";
    }
}

/* Replicas that no group names form one more. */
static void add_partition(struct tc_run_events *events, const json_t *source, uint64_t time_ns)
{
    enum { BLOCKS_MAX = 8 };
    const json_t *blocks = json_object_get(source, "blocks");
    uint8_t groups[TC_REPLICAS_MAX] = {0};
    uint32_t sizes[BLOCKS_MAX + 2] = {0}, largest = 0;
    char text[400];
    struct tc_text t = tc_text_begin(text, sizeof text);
    if (json_array_size(blocks) == 0) {
        tc_text_add(&t, "a partition cuts %lld links", (long long)tc_json_integer(source, "count"));
        struct tc_run_event *event = add_event(events, TC_EVENT_CUT, time_ns, text);
        memcpy(event->brief, event->label, sizeof event->brief);
        return;
    }
    for (uint32_t node = 0; node < events->replica_count; node++) {
        uint8_t block = 0;
        while (block < BLOCKS_MAX && !tc_json_has_node(json_array_get(blocks, block), node))
            block++;
        sizes[groups[node] = block + 1]++;
    }
    for (uint32_t group = 1; group <= BLOCKS_MAX + 1; group++) {
        tc_text_add(&t, "%s", sizes[group] > 0 && largest > 0 ? " | " : "");
        write_group(&t, groups, events->replica_count, group);
        largest = sizes[group] > sizes[largest] ? group : largest;
    }
    if (events->replica_count > 0 && sizes[largest] == events->replica_count)
        tc_text_add(&t, " | clients");
    struct tc_run_event *event = add_cut(events, time_ns, text);
    memcpy(event->groups, groups, sizeof groups);
    if (strlen(text) > LINKS_MAX) {
        snprintf(text, sizeof text, "%u replicas from the largest group", events->replica_count - sizes[largest]);
        snprintf(event->brief, sizeof event->brief, "%s", text);
        snprintf(event->label, sizeof event->label, CUT_WORD "%s", text);
    }
    for (uint32_t node = 0; node < events->replica_count; node++)
        if (groups[node] != largest)
            tc_nodeset_add(&event->nodes, node);
}

/* Each replica of an outage is a group of its own. */
static void add_outage(struct tc_run_events *events, const json_t *source, uint64_t time_ns)
{
    struct tc_nodeset nodes = {0};
    char text[300];
    struct tc_text t = tc_text_begin(text, sizeof text);
    for (uint32_t node = 0; node < events->replica_count; node++)
        if (tc_json_has_node(json_array_get(json_object_get(source, "blocks"), 0), node))
            tc_nodeset_add(&nodes, node);
    tc_text_add(&t, "all links of ");
    tc_text_ranges(&t, &nodes);
    struct tc_run_event *event = add_cut(events, time_ns, text);
    event->nodes = nodes;
    for (uint32_t node = 0; node < events->replica_count; node++)
        event->groups[node] = (uint8_t)(tc_nodeset_has(&nodes, node) ? node + 2 : 1);
}

/* Links of one node that are cut at one time are one event, which concerns only that node. */
static void add_cut_link(struct tc_run_events *events, uint16_t from, uint16_t to, uint64_t time_ns)
{
    struct tc_nodeset peers = {0};
    const struct tc_run_event *last = events->count > 0 ? &events->items[events->count - 1] : NULL;
    char text[400], name[8];
    struct tc_text t = tc_text_begin(text, sizeof text);
    if (last && last->begin_ns == time_ns && last->end_ns == TC_NEVER_NS && last->hub == from &&
        !tc_nodeset_empty(&last->peers)) {
        peers = last->peers;
        events->count--;
    }
    tc_nodeset_add(&peers, to);
    tc_text_add(&t, "%s ↔ %s", tc_node_name(from, name), tc_say_nodes(&peers).text);
    struct tc_run_event *event = add_cut(events, time_ns, text);
    event->hub = from;
    event->peers = peers;
    tc_nodeset_add(&event->nodes, from);
    if (tc_nodeset_count(&peers) == 1)
        tc_nodeset_add(&event->nodes, to);
}

static void add_handshake(struct tc_run_events *events, uint16_t from, uint16_t to, uint64_t time_ns)
{
    char text[64], first[8], second[8];
    snprintf(text, sizeof text, "handshakes fail: %s → %s", tc_node_name(from, first), tc_node_name(to, second));
    struct tc_run_event *event = add_event(events, TC_EVENT_NOTE, time_ns, text);
    event->is_fault = true;
    tc_nodeset_add(&event->nodes, from);
}

/* An order to restart is written after the start that it caused, with the same time. */
static bool has_just_started(const struct tc_run_events *events, uint32_t node, uint64_t time_ns)
{
    for (const struct tc_run_event *event = events->items; event < events->items + events->count; event++)
        if (event->kind == TC_EVENT_DOWN && event->end_ns == time_ns && tc_nodeset_has(&event->nodes, node))
            return true;
    return false;
}

/* turncoat accepts such an exit without having ordered it. */
static bool follows_side_fault(const struct tc_run_events *events, uint32_t node)
{
    for (const struct tc_run_event *event = events->items + events->count; event-- > events->items;)
        if (event->process.what && tc_nodeset_has(&event->nodes, node))
            return tc_action_has(tc_verb_parse(event->process.what), TC_ON_SIDE);
    return false;
}

static void add_process_event(struct tc_run_events *events, const json_t *source, uint64_t time_ns,
                              const struct process_word *word)
{
    const uint64_t node = tc_json_ns(source, "node");
    const int64_t status = tc_json_integer(source, "status"), amount_ns = tc_json_integer(source, "amount_ns");
    const bool is_asked = tc_json_true(source, "asked");
    char text[400];
    struct tc_text t = tc_text_begin(text, sizeof text);
    if (node >= TC_REPLICAS_MAX ||
        (strcmp(word->what, "restart") == 0 && has_just_started(events, (uint32_t)node, time_ns)))
        return;
    const bool is_down = has_state(events, BIT(DOWN), (uint32_t)node);
    if (word->kind == TC_EVENT_DOWN &&
        ((is_down && !(word->ends & BIT(DOWN))) || (is_asked && time_ns >= events->end_ns)))
        return;
    if (word->kind == TC_EVENT_END && (word->ends & BIT(DOWN)) && !is_down)
        return; /* its first start */
    end_states(events, word->ends, (uint32_t)node, time_ns);
    const char *asked = follows_side_fault(events, (uint32_t)node) ? "exits without its side service" : "is stopped";
    tc_text_add(&t, "replica %u %s", (unsigned)node, is_asked ? asked : word->words);
    if (tc_json_has(source, "side"))
        tc_text_add(&t, " (%.63s)", tc_json_string(source, "side"));
    if (tc_json_has(source, "status") && !is_asked)
        tc_text_add(&t, status < 0 ? " by signal %d" : " with code %d", abs((int)(status % 1000)));
    if (amount_ns != 0)
        tc_text_add(&t, " (%s%s)", amount_ns < 0 ? "-" : "",
                    tc_say_duration(amount_ns < 0 ? 0 - (uint64_t)amount_ns : (uint64_t)amount_ns).text);
    if (*tc_json_string(source, "text"))
        tc_text_add(&t, ": %s", tc_json_string(source, "text"));
    struct tc_run_event *event = add_event(events, word->kind, time_ns, text);
    snprintf(event->brief, sizeof event->brief, "%s", word->brief);
    event->process.what = is_asked ? "stop" : word->what;
    event->process.status = is_asked ? 0 : status;
    event->process.amount_ns = amount_ns;
    event->process.output = tc_json_string(source, "text");
    event->is_fault |= tc_json_has(source, "side") || strcmp(word->what, "move") == 0;
    event->is_fault &= is_asked || !tc_json_has(source, "status");
    tc_nodeset_add(&event->nodes, (uint32_t)node);
}

/* `is_unobserved`: nothing tells of starts, so the order to restart stands for one. */
static void add_source(struct tc_run_events *events, const json_t *source, bool is_unobserved)
{
    const char *what = tc_json_string(source, "what");
    const uint64_t time_ns = tc_json_ns(source, "t");
    const unsigned attack = BIT(CUT) | BIT(PAUSE) | BIT(MACHINE) | (is_unobserved ? BIT(DOWN) : 0);
    if (strcmp(what, "partition") == 0) {
        add_partition(events, source, time_ns);
    } else if (strcmp(what, "outage") == 0) {
        add_outage(events, source, time_ns);
    } else if (strcmp(what, "sever") == 0) {
        add_cut_link(events, tc_json_node(source, "from"), tc_json_node(source, "to"), time_ns);
    } else if (strcmp(what, "handshake") == 0) {
        add_handshake(events, tc_json_node(source, "from"), tc_json_node(source, "to"), time_ns);
    } else if (strcmp(what, "heal") == 0) {
        end_states(events, BIT(CUT), TC_NODE_NONE, time_ns);
        add_event(events, TC_EVENT_END, time_ns, "all links are healed");
    } else if (strcmp(what, "release") == 0) {
        add_event(events, TC_EVENT_END, time_ns, "held messages are released");
    } else if (strcmp(what, "during") == 0) {
        add_event(events, TC_EVENT_PHASE, time_ns, "the attack begins");
    } else if (strcmp(what, "after") == 0) {
        add_event(events, TC_EVENT_PHASE, time_ns,
                  has_state(events, attack, TC_NODE_NONE) ? "the attack ends, all faults are lifted"
                                                          : "the attack ends");
        end_states(events, attack, TC_NODE_NONE, time_ns);
    } else if (strcmp(what, "omitted") == 0) {
        end_states(events, ~0u, TC_NODE_NONE, time_ns);
        add_event(events, TC_EVENT_NOTE, time_ns, "cuts, pauses and restarts not kept from here");
    } else if (strcmp(what, "kept") == 0) {
        add_event(events, TC_EVENT_NOTE, time_ns, "cuts, pauses and restarts kept from here");
    }
    for (size_t i = 0; i < sizeof process_words / sizeof *process_words; i++)
        if (strcmp(what, process_words[i].what) == 0 ||
            (is_unobserved && strcmp(what, "restart") == 0 && strcmp(process_words[i].what, "node_up") == 0))
            add_process_event(events, source, time_ns, &process_words[i]);
}

/* By time; the exit of a process follows the order that caused it. */
static int compare_sources(const void *a, const void *b)
{
    const struct source *x = a, *y = b;
    const uint64_t x_ns = tc_json_ns(x->json, "t"), y_ns = tc_json_ns(y->json, "t");
    if (x_ns != y_ns)
        return x_ns < y_ns ? -1 : 1;
    return x->is_late != y->is_late ? x->is_late - y->is_late : x->index < y->index ? -1 : x->index > y->index;
}

/* True for an exit, and for a start at the time of the node's last exit. `exits_ns` keeps those times, plus one. */
static bool is_late(const json_t *source, uint64_t exits_ns[static TC_NODES_MAX])
{
    const uint16_t node = tc_json_node(source, "node");
    if (node == TC_NODE_NONE)
        return false;
    if (!tc_json_has(source, "status"))
        return tc_json_is(source, "what", "node_up") && exits_ns[node] == tc_json_ns(source, "t") + 1;
    exits_ns[node] = tc_json_ns(source, "t") + 1;
    return true;
}

static void list_source(json_t *list, const char *what, uint64_t time_ns)
{
    json_array_append_new(list, json_pack("{so so}", "what", tc_json_text(what), "t", tc_json_time(time_ns)));
}

static int add_sources(struct tc_run_events *events, const json_t *result, const json_t *lanes)
{
    const json_t *omitted = json_object_get(lanes, "omitted"), *phases = json_object_get(result, "phases");
    const json_t *recorded = json_object_get(lanes, "events");
    json_auto_t *list = json_array();
    for (size_t i = 0; i < json_array_size(phases) && i < TC_RUN_PHASE_COUNT; i++)
        if (*tc_json_string(result, "attack"))
            list_source(list, tc_json_string(json_array_get(phases, i), "name"),
                        tc_json_ns(json_array_get(phases, i), "begin_ns"));
    list_source(list, "omitted", tc_json_ns(omitted, "from_ns"));
    list_source(list, "kept", tc_json_ns(omitted, "to_ns"));
    for (size_t i = 0; i < json_array_size(recorded) && i < TC_EVENTS_MAX; i++)
        json_array_append(list, json_array_get(recorded, i));
    const size_t count = json_array_size(list);
    uint64_t exits_ns[TC_NODES_MAX] = {0};
    const uint64_t after_ns = tc_json_ns(json_array_get(phases, TC_RUN_AFTER), "begin_ns");
    struct source *sources = malloc((count + 1) * sizeof *sources);
    for (size_t i = 0; sources && i < count; i++)
        sources[i] = (struct source){json_array_get(list, i), i, is_late(json_array_get(list, i), exits_ns)};
    if (sources)
        qsort(sources, count, sizeof *sources, compare_sources);
    for (size_t i = 0; sources && i < count && tc_json_ns(sources[i].json, "t") != TC_NEVER_NS; i++) {
        add_source(events, sources[i].json, tc_json_true(lanes, "unobserved"));
        if (tc_json_ns(sources[i].json, "t") == after_ns) /* faults of that instant are sorted behind the phase */
            end_states(events, BIT(CUT) | BIT(PAUSE) | BIT(MACHINE), TC_NODE_NONE, after_ns);
    }
    end_states(events, ~0u, TC_NODE_NONE, events->end_ns);
    const int rc = sources ? 0 : TC_EMEMORY;
    free(sources);
    return rc;
}

static void add_finding(struct tc_run_events *events, const json_t *finding, bool is_deciding)
{
    char text[400];
    if (tc_json_ns(finding, "time_ns") == TC_NEVER_NS)
        return;
    snprintf(text, sizeof text, "%s: %s", tc_json_string(finding, "oracle"), tc_json_string(finding, "text"));
    struct tc_run_event *event = add_event(events, TC_EVENT_FINDING, tc_json_ns(finding, "time_ns"), text);
    const bool is_detector = !is_deciding && tc_json_is(finding, "property", "detector");
    snprintf(event->label, sizeof event->label, "%.32s: %s here", tc_json_string(finding, "oracle"),
             is_detector ? "caught" : "found");
    snprintf(event->brief, sizeof event->brief, "%.32s", tc_json_string(finding, "oracle"));
    event->sequence = tc_json_ns(finding, "sequence");
    event->is_deciding = is_deciding;
    for (uint32_t node = 0; node < events->replica_count; node++)
        if (tc_json_has_node(json_object_get(finding, "suspects"), node))
            tc_nodeset_add(&event->nodes, node);
}

/* The finding that decided the verdict, and the first of each other oracle. */
static void add_findings(struct tc_run_events *events, const json_t *result)
{
    const json_t *first = json_object_get(result, "first"), *oracles = json_object_get(result, "oracles");
    add_finding(events, first, true);
    for (size_t i = 0; i < json_array_size(oracles) && i < FINDINGS_MAX; i++) {
        const json_t *finding = json_array_get(json_object_get(json_array_get(oracles, i), "findings"), 0);
        if (!tc_json_is(finding, "oracle", tc_json_string(first, "oracle")))
            add_finding(events, finding, false);
    }
}

static void add_gaps(struct tc_run_events *events, const json_t *gaps)
{
    for (size_t i = 0; i < json_array_size(gaps) && i < GAPS_MAX; i++) {
        const json_t *from = json_array_get(json_array_get(gaps, i), 0),
                     *to = json_array_get(json_array_get(gaps, i), 1);
        const uint64_t from_ns = (uint64_t)json_integer_value(from), to_ns = (uint64_t)json_integer_value(to);
        const uint64_t end_ns = json_is_integer(to) && to_ns < events->end_ns ? to_ns : events->end_ns;
        char text[64];
        if (from_ns > end_ns)
            continue;
        snprintf(text, sizeof text, "messages not kept until %.4f s", (double)end_ns / 1e9);
        add_event(events, TC_EVENT_GAP, from_ns, text)->end_ns = end_ns;
    }
}

/* Stable, and quick for a list that is nearly in order. */
static void sort_events(struct tc_run_events *events)
{
    for (uint32_t i = 1; i < events->count; i++) {
        const struct tc_run_event event = events->items[i];
        uint32_t at = i;
        while (at > 0 && events->items[at - 1].begin_ns > event.begin_ns)
            at--;
        memmove(&events->items[at + 1], &events->items[at], (i - at) * sizeof event);
        events->items[at] = event;
    }
}

static void find_states(struct tc_run_events *events)
{
    for (struct tc_run_event *state = events->items; state < events->items + events->count; state++) {
        if (state->kind < TC_EVENT_CUT || state->kind > TC_EVENT_PAUSE)
            continue;
        for (struct tc_run_event *e = state; e < events->items + events->count; e++) {
            if (e->begin_ns >= state->end_ns && state->end_ns < events->end_ns)
                break;
            tc_nodeset_union(state->kind == TC_EVENT_CUT    ? &e->after.cut
                             : state->kind == TC_EVENT_DOWN ? &e->after.down
                                                            : &e->after.paused,
                             &state->nodes);
        }
    }
}

int tc_run_events_read(const json_t *result, const json_t *lanes, struct tc_run_events *out)
{
    const int64_t stated = tc_json_integer(json_object_get(result, "cluster"), "replicas");
    const size_t seen = json_array_size(json_object_get(lanes, "replicas"));
    const size_t count = stated > 0 && (size_t)stated > seen ? (size_t)stated : seen;
    const int64_t duration_ns = tc_json_integer(result, "duration_ns");
    *out = (struct tc_run_events){.items = malloc((TC_EVENTS_MAX + 1) * sizeof *out->items),
                                  .replica_count = count < TC_REPLICAS_MAX ? (uint32_t)count : TC_REPLICAS_MAX,
                                  .end_ns = duration_ns > 0 ? (uint64_t)duration_ns : 1};
    if (out->items)
        tc_run_events_add_steps(out, result);
    if (!out->items || add_sources(out, result, lanes) < 0)
        return TC_EMEMORY;
    add_gaps(out, json_object_get(lanes, "gaps"));
    add_findings(out, result);
    sort_events(out);
    find_states(out);
    return 0;
}
