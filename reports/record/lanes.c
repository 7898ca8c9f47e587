#include "lanes.h"

#include "proxy/base/names.h"
#include "proxy/base/nodeset.h"

#include <stdlib.h>
#include <string.h>

#define SHIFT_FIRST 14u  /* the first bins are 16 µs wide */
#define TEXT_MAX    200u /* bytes of a node's last words */
#define EVENTS_HALF (TC_LANES_EVENTS_MAX / 2)

/* One replica in one bin. */
struct cell {
    uint64_t view, sequence; /* the last of each; valid with has_view, and if executed > 0 */
    uint32_t sent, executed, faults;
    bool has_view, is_changing; /* it asked for another view, or left one for a lower one */
};

struct tc_lanes {
    unsigned shift; /* a bin is 2^shift ns wide */
    uint32_t replica_count, bin_count;
    struct tc_nodeset logs_views; /* the views of the others are those of their proposals and votes */
    json_t *events;
    uint64_t omitted_count, omitted_from_ns, omitted_to_ns;
    struct cell cells[TC_REPLICAS_MAX][TC_LANES_BINS_MAX];
};

struct tc_lanes *tc_lanes_new(void)
{
    struct tc_lanes *lanes = calloc(1, sizeof *lanes);
    if (!lanes)
        return NULL;
    lanes->shift = SHIFT_FIRST;
    lanes->events = json_array();
    return lanes;
}

void tc_lanes_free(struct tc_lanes *lanes)
{
    if (lanes)
        json_decref(lanes->events);
    free(lanes);
}

static uint32_t add_counts(uint32_t a, uint32_t b)
{
    return a > UINT32_MAX - b ? UINT32_MAX : a + b;
}

static struct cell merge_cells(struct cell early, struct cell late)
{
    return (struct cell){.view = late.has_view ? late.view : early.view,
                         .sequence = late.executed ? late.sequence : early.sequence,
                         .sent = add_counts(early.sent, late.sent),
                         .executed = add_counts(early.executed, late.executed),
                         .faults = add_counts(early.faults, late.faults),
                         .has_view = early.has_view || late.has_view,
                         .is_changing = early.is_changing || late.is_changing};
}

/* Makes room for the time and the replica. */
__attribute__((noinline)) static void grow_lanes(struct tc_lanes *lanes, uint64_t time_ns, uint16_t node)
{
    lanes->replica_count = node >= lanes->replica_count ? node + 1u : lanes->replica_count;
    for (; time_ns >> lanes->shift >= TC_LANES_BINS_MAX; lanes->shift++) {
        for (uint32_t i = 0; i < lanes->replica_count; i++) {
            struct cell *cells = lanes->cells[i];
            for (size_t bin = 0; bin < TC_LANES_BINS_MAX / 2; bin++)
                cells[bin] = merge_cells(cells[2 * bin], cells[2 * bin + 1]);
            memset(cells + TC_LANES_BINS_MAX / 2, 0, sizeof lanes->cells[0] / 2);
        }
        lanes->bin_count = (lanes->bin_count + 1) / 2;
    }
    if (time_ns >> lanes->shift >= lanes->bin_count)
        lanes->bin_count = (uint32_t)(time_ns >> lanes->shift) + 1;
}

static struct cell *find_cell(struct tc_lanes *lanes, uint64_t time_ns, uint16_t replica)
{
    if (time_ns >> lanes->shift >= lanes->bin_count || replica >= lanes->replica_count)
        grow_lanes(lanes, time_ns, replica);
    return &lanes->cells[replica][time_ns >> lanes->shift];
}

/* Takes the event. When the list is full, the oldest of its second half is counted in place of being kept. */
static void add_event(struct tc_lanes *lanes, json_t *event)
{
    if (json_array_size(lanes->events) == TC_LANES_EVENTS_MAX) {
        lanes->omitted_to_ns = tc_json_ns(json_array_get(lanes->events, EVENTS_HALF), "t");
        if (lanes->omitted_count++ == 0)
            lanes->omitted_from_ns = lanes->omitted_to_ns;
        json_array_remove(lanes->events, EVENTS_HALF);
    }
    json_array_append_new(lanes->events, event);
}

static void observe_message(struct tc_lanes *lanes, const struct tc_observation *o)
{
    const struct tc_message *m = o->message.message;
    if (!o->message.sent || m->from >= TC_REPLICAS_MAX)
        return;
    struct cell *cell = find_cell(lanes, o->time_ns, m->from);
    const struct tc_statement *s = m->statements;
    cell->sent += cell->sent < UINT32_MAX;
    if (m->statement_count == 0 || tc_nodeset_has(&lanes->logs_views, m->from) ||
        (s->signer != m->from && s->signer != TC_NODE_NONE))
        return;
    cell->is_changing |= s->kind == TC_KIND_VIEW_CHANGE;
    if (s->has_view && (s->kind == TC_KIND_PROPOSE || s->kind == TC_KIND_VOTE)) {
        cell->view = s->view;
        cell->has_view = true;
    }
}

static void observe_view(struct tc_lanes *lanes, const struct tc_observation *o)
{
    struct cell *cell = find_cell(lanes, o->time_ns, o->node);
    tc_nodeset_add(&lanes->logs_views, o->node);
    cell->is_changing |= !o->view.active || (cell->has_view && o->view.view < cell->view);
    if (o->view.active) {
        cell->view = o->view.view;
        cell->has_view = true;
    }
}

static void observe_process(struct tc_lanes *lanes, const struct tc_observation *o)
{
    char text[TEXT_MAX + 1] = "";
    json_t *event = json_pack("{so ss si}", "t", tc_json_time(o->time_ns), "what", tc_observation_name(o->kind), "node",
                              (int)o->node);
    if (o->kind == TC_OBS_NODE_EXIT) {
        tc_json_set(event, "status", json_integer(o->exit.status));
        tc_json_set(event, "asked", json_boolean(o->exit.asked));
    }
    if (o->kind == TC_OBS_NODE_UP && o->joins_by)
        tc_json_set(event, "what", json_string(o->incarnation == 1 ? "late_start" : "empty_start"));
    if (o->kind == TC_OBS_NODE_UP && o->incarnation == 1)
        add_event(lanes, json_pack("{so ss si}", "t", tc_json_time(0), "what", "late", "node", (int)o->node));
    strncat(text, o->text ? o->text : "", TEXT_MAX);
    if (*text)
        tc_json_set(event, "text", tc_json_text(text));
    add_event(lanes, event);
}

static void observe_execution(struct tc_lanes *lanes, const struct tc_observation *o)
{
    struct cell *cell = find_cell(lanes, o->time_ns, o->node);
    cell->executed += cell->executed < UINT32_MAX;
    cell->sequence = o->executed.sequence;
}

void tc_lanes_observe(struct tc_lanes *lanes, const struct tc_observation *o)
{
    if (o->kind == TC_OBS_MESSAGE)
        observe_message(lanes, o);
    else if (o->kind == TC_OBS_OUTAGE && o->outage.event == TC_OUTAGE_ENDED)
        add_event(lanes, json_pack("{so ss}", "t", tc_json_time(o->time_ns), "what", tc_verb_name(TC_HEAL)));
    else if (o->node >= TC_REPLICAS_MAX)
        return;
    else if (o->kind == TC_OBS_EXECUTED)
        observe_execution(lanes, o);
    else if (o->kind == TC_OBS_VIEW)
        observe_view(lanes, o);
    else if (o->kind == TC_OBS_NODE_EXIT || o->kind == TC_OBS_HALTED ||
             (o->kind == TC_OBS_PANICKED && !o->exit.asked) ||
             (o->kind == TC_OBS_NODE_UP && (o->incarnation != 1 || o->joins_by)))
        observe_process(lanes, o);
}

void tc_lanes_count_fault(struct tc_lanes *lanes, uint64_t time_ns, uint16_t from, uint16_t to)
{
    const uint16_t node = from < TC_REPLICAS_MAX ? from : to;
    if (node >= TC_REPLICAS_MAX)
        return;
    struct cell *cell = find_cell(lanes, time_ns, node);
    cell->faults += cell->faults < UINT32_MAX;
}

void tc_lanes_add_action(struct tc_lanes *lanes, const json_t *line)
{
    static const char *const members[] = {"t", "node", "from", "to", "blocks", "count", "amount_ns", "side"};
    if (!line)
        return;
    json_t *event = json_pack("{so}", "what", tc_json_text(tc_json_string(line, "verb")));
    for (size_t i = 0; i < sizeof members / sizeof *members; i++)
        if (tc_json_has(line, members[i]))
            json_object_set(event, members[i], json_object_get(line, members[i]));
    add_event(lanes, event);
}

/* A bin is [sent, executed, faults, changing, view, sequence], without the zeros and nulls at its end. */
static json_t *write_cell(const struct cell *cell)
{
    json_t *bin = json_pack("[IIIioo]", (json_int_t)cell->sent, (json_int_t)cell->executed, (json_int_t)cell->faults,
                            (int)cell->is_changing, cell->has_view ? tc_json_count(cell->view) : json_null(),
                            cell->executed ? tc_json_count(cell->sequence) : json_null());
    for (size_t i = json_array_size(bin); i-- > 0; json_array_remove(bin, i))
        if (i < 4 ? json_integer_value(json_array_get(bin, i)) != 0 : !json_is_null(json_array_get(bin, i)))
            break;
    return bin;
}

json_t *tc_lanes_json(const struct tc_lanes *lanes)
{
    json_t *replicas = json_array();
    for (uint32_t i = 0; i < lanes->replica_count; i++) {
        json_t *bins = json_array();
        for (uint32_t bin = 0; bin < lanes->bin_count; bin++)
            json_array_append_new(bins, write_cell(&lanes->cells[i][bin]));
        json_array_append_new(replicas, bins);
    }
    json_t *o = json_pack("{so so sO}", "bin_ns", tc_json_time(UINT64_C(1) << lanes->shift), "replicas", replicas,
                          "events", lanes->events);
    if (lanes->omitted_count > 0)
        tc_json_set(o, "omitted",
                    json_pack("{so so so}", "count", tc_json_count(lanes->omitted_count), "from_ns",
                              tc_json_time(lanes->omitted_from_ns), "to_ns", tc_json_time(lanes->omitted_to_ns)));
    return o;
}
