/* Makes the items of the sequence diagram: a broadcast becomes one fan, equal steps of several replicas one mark. */
#include "sequence.h"

#include "proxy/base/nodeset.h"
#include "proxy/base/random.h"
#include "reports/steps.h"
#include "reports/words.h"

#include <stdlib.h>
#include <string.h>

#define FAN_NS   UINT64_C(5000000) /* messages of one broadcast are sent within this time */
#define SLOTS    4096u             /* of the tables of recent fans and of recent sequence numbers */
#define COLOURS  4u
#define RANK_ROW TC_EVENTS_MAX /* early events have lower ranks than rows, late ones RANK_END and more */
#define RANK_END (UINT32_MAX - TC_EVENTS_MAX)

bool tc_sequence_is_same(const struct tc_sequence_row *a, const struct tc_sequence_row *b)
{
    return a->from == b->from && a->signer == b->signer && a->view == b->view && a->sequence == b->sequence &&
           a->fate == b->fate && a->same_value == b->same_value && strcmp(a->type, b->type) == 0 &&
           strcmp(a->digest, b->digest) == 0;
}

bool tc_sequence_is_lost(const struct tc_sequence_item *item)
{
    const enum tc_sequence_fate fate = item->row->fate;
    return item->kind == TC_SEQ_FAN && (fate == TC_SEQ_DROPPED || fate == TC_SEQ_HELD || fate == TC_SEQ_UNDELIVERED);
}

bool tc_sequence_is_view_change(const struct tc_sequence_row *row)
{
    return row->fate == TC_SEQ_ENTERS || row->fate == TC_SEQ_ASKS || strcmp(row->kind, "view_change") == 0 ||
           strcmp(row->kind, "new_view") == 0;
}

bool tc_sequence_has_messages(const struct tc_sequence *s)
{
    for (uint32_t i = 0; i < s->chosen_count; i++)
        if (s->chosen[i]->row)
            return true;
    return false;
}

const struct tc_sequence_row *tc_sequence_next(const struct tc_sequence *s, const struct tc_sequence_item *item,
                                               const struct tc_sequence_row *row)
{
    const uint32_t next = row->next[item->kind == TC_SEQ_ARRIVAL];
    return next == TC_SEQUENCE_NONE ? NULL : &s->rows[next];
}

uint32_t tc_sequence_lane(const struct tc_sequence *s, uint32_t node)
{
    return node < TC_CLIENT_FIRST && node < s->lane_count ? node : s->lane_count - 1;
}

static struct tc_sequence_item *add_item(struct tc_sequence *s, enum tc_sequence_item_kind kind, uint64_t time_ns,
                                         uint32_t index)
{
    struct tc_sequence_item *item = &s->items[s->item_count];
    *item = (struct tc_sequence_item){
        .kind = kind, .time_ns = time_ns, .row = &s->rows[index], .last = index, .rank = RANK_ROW + s->item_count++};
    tc_nodeset_add(&item->nodes, item->row->to);
    return item;
}

static void join_item(struct tc_sequence *s, struct tc_sequence_item *item, uint32_t index)
{
    s->rows[item->last].next[item->kind == TC_SEQ_ARRIVAL] = index;
    item->last = index;
    tc_nodeset_add(&item->nodes, s->rows[index].to);
}

/* Adds the row to the fan with the same text at about the same time, or begins one. `recent` has items + 1. */
static void add_to_fan(struct tc_sequence *s, uint32_t *recent, enum tc_sequence_item_kind kind, uint64_t time_ns,
                       uint32_t index)
{
    const struct tc_sequence_row *row = &s->rows[index];
    const uint64_t sender = (uint64_t)row->from << 32 | (uint64_t)row->signer << 16 | (uint64_t)row->fate << 8 | kind;
    const uint64_t hash = tc_random_mix(tc_random_mix(sender, row->view), row->sequence);
    uint32_t *slot = &recent[tc_random_mix_text(tc_random_mix_text(hash, row->type), row->digest) % SLOTS];
    struct tc_sequence_item *fan = *slot ? &s->items[*slot - 1] : NULL;
    if (fan && fan->kind == kind &&
        (time_ns > fan->time_ns ? time_ns - fan->time_ns : fan->time_ns - time_ns) < FAN_NS &&
        !tc_nodeset_has(&fan->nodes, row->to) && tc_sequence_is_same(fan->row, row)) {
        join_item(s, fan, index);
        return;
    }
    add_item(s, kind, time_ns, index);
    *slot = s->item_count;
}

static void add_rows(struct tc_sequence *s)
{
    uint32_t recent[SLOTS] = {0};
    for (uint32_t i = 0; i < s->row_count; i++) {
        const struct tc_sequence_row *row = &s->rows[i];
        const bool is_late = row->fate == TC_SEQ_DELAYED || row->fate == TC_SEQ_HELD;
        if (row->fate >= TC_SEQ_EXECUTED)
            add_item(s, TC_SEQ_MARK, tc_sequence_start_ns(row), i);
        else if (row->fate != TC_SEQ_REPLACED)
            add_to_fan(s, recent, TC_SEQ_FAN, tc_sequence_start_ns(row), i);
        if (is_late && row->sent_ns != TC_NEVER_NS && row->delivered_ns != TC_NEVER_NS)
            add_to_fan(s, recent, TC_SEQ_ARRIVAL, row->delivered_ns, i);
    }
}

static int compare_items(const void *a, const void *b)
{
    const struct tc_sequence_item *x = a, *y = b;
    if (x->time_ns != y->time_ns)
        return x->time_ns < y->time_ns ? -1 : 1;
    return x->rank < y->rank ? -1 : x->rank > y->rank;
}

static void add_gap(json_t *lanes, uint64_t from_ns, uint64_t to_ns)
{
    if (!json_is_array(json_object_get(lanes, "gaps")))
        tc_json_set(lanes, "gaps", json_array());
    json_array_append_new(json_object_get(lanes, "gaps"),
                          json_pack("[oo]", tc_json_time(from_ns), tc_json_time(to_ns)));
}

/* Whether a replica executed something in a bin that lies wholly between the two times. */
static bool has_executions(const json_t *lanes, uint64_t from_ns, uint64_t to_ns)
{
    const json_t *replicas = json_object_get(lanes, "replicas");
    const int64_t bin_ns = tc_json_integer(lanes, "bin_ns");
    for (size_t i = 0; bin_ns > 0 && to_ns - from_ns > (uint64_t)bin_ns && i < json_array_size(replicas); i++) {
        const json_t *bins = json_array_get(replicas, i);
        for (size_t k = from_ns / (uint64_t)bin_ns + 1; k < to_ns / (uint64_t)bin_ns && k < json_array_size(bins); k++)
            if (json_integer_value(json_array_get(json_array_get(bins, k), 1)) > 0)
                return true;
    }
    return false;
}

/* Older versions did not note their gaps. One shows where the table lacks executions that were observed. */
static void infer_gaps(const struct tc_sequence *s, json_t *lanes)
{
    uint64_t last_ns = 0;
    for (uint32_t i = 0; i <= s->item_count; i++) {
        const uint64_t time_ns = i < s->item_count ? s->items[i].time_ns : TC_NEVER_NS;
        const bool is_edge = (i == 0 || i == s->item_count) && tc_json_true(lanes, "unobserved");
        if (s->item_count == 0 || is_edge || has_executions(lanes, last_ns, time_ns))
            add_gap(lanes, last_ns, time_ns);
        last_ns = time_ns;
    }
}

/* Keeps the items around the finding or else the slot under test, so that the page stays small. */
static void trim_items(struct tc_sequence *s, json_t *lanes)
{
    const json_t *finding = json_object_get(s->result, "first");
    const uint64_t focus_ns = tc_json_ns(json_is_object(finding) ? finding : tc_steps_slot(s->result), "time_ns");
    uint32_t first = 0;
    if (s->item_count <= TC_SEQUENCE_ITEMS_MAX)
        return;
    while (first + TC_SEQUENCE_ITEMS_MAX < s->item_count &&
           s->items[first + TC_SEQUENCE_ITEMS_MAX * 3 / 4].time_ns < focus_ns)
        first++;
    if (first > 0)
        add_gap(lanes, 0, s->items[first].time_ns);
    if (first + TC_SEQUENCE_ITEMS_MAX < s->item_count)
        add_gap(lanes, s->items[first + TC_SEQUENCE_ITEMS_MAX - 1].time_ns, TC_NEVER_NS);
    memmove(s->items, s->items + first, TC_SEQUENCE_ITEMS_MAX * sizeof *s->items);
    s->item_count = TC_SEQUENCE_ITEMS_MAX;
}

/* Events of one time keep their order: those before the first that follows the messages precede them. */
static void add_events(struct tc_sequence *s)
{
    bool is_late = false;
    for (uint32_t i = 0; i < s->events.count; i++) {
        const struct tc_run_event *event = &s->events.items[i];
        const bool follows = event->step ? !event->is_fault : event->kind >= TC_EVENT_CUT && event->begin_ns > 0;
        is_late = follows || (is_late && event[-1].begin_ns == event->begin_ns);
        s->items[s->item_count++] = (struct tc_sequence_item){.kind = TC_SEQ_EVENT,
                                                              .time_ns = event->begin_ns,
                                                              .event = event,
                                                              .nodes = event->nodes,
                                                              .rank = is_late ? RANK_END + i : i};
    }
}

static bool is_same_mark(const struct tc_sequence_item *a, const struct tc_sequence_item *b)
{
    return a->kind == TC_SEQ_MARK && b->kind == TC_SEQ_MARK && a->row->fate == b->row->fate &&
           a->row->view == b->row->view && a->row->sequence == b->row->sequence &&
           strcmp(a->row->digest, b->row->digest) == 0 && b->time_ns - a->time_ns < FAN_NS &&
           !tc_nodeset_has(&a->nodes, b->row->to);
}

/* Joins marks that follow each other, and tells each item the event before it. */
static void join_marks(struct tc_sequence *s)
{
    const struct tc_run_event *event = NULL;
    uint32_t count = 0;
    for (uint32_t i = 0; i < s->item_count; i++) {
        struct tc_sequence_item item = s->items[i];
        event = item.event = item.event ? item.event : event;
        if (count > 0 && is_same_mark(&s->items[count - 1], &item))
            join_item(s, &s->items[count - 1], item.last);
        else
            s->items[count++] = item;
    }
    s->item_count = count;
}

/* The values of one sequence number (without one: of one view) get colours in the order in which they appear. */
static int colour_items(struct tc_sequence *s)
{
    struct slot {
        uint64_t place;
        const char *digests[COLOURS - 1];
    } *slots = calloc(SLOTS, sizeof *slots);
    if (!slots)
        return TC_EMEMORY;
    for (struct tc_sequence_item *item = s->items; item < s->items + s->item_count; item++) {
        const struct tc_sequence_row *row = item->row;
        if (!row || !*row->digest ||
            (row->fate != TC_SEQ_EXECUTED && strcmp(row->kind, "propose") != 0 && strcmp(row->kind, "vote") != 0 &&
             strcmp(row->kind, "certificate") != 0))
            continue;
        const uint64_t place = row->sequence != TC_NEVER_NS ? row->sequence : ~row->view;
        struct slot *slot = &slots[place % SLOTS];
        uint8_t at = 0;
        if (slot->place != place)
            *slot = (struct slot){.place = place};
        while (at < COLOURS - 1 && slot->digests[at] && strcmp(slot->digests[at], row->digest) != 0)
            at++;
        if (at < COLOURS - 1)
            slot->digests[at] = row->digest;
        item->colour = at + 1;
    }
    free(slots);
    return 0;
}

static void count_lanes(struct tc_sequence *s)
{
    uint32_t count = s->events.replica_count > 0 ? s->events.replica_count : 1;
    for (uint32_t i = 0; i < 2 * s->row_count; i++) {
        const uint32_t node = i % 2 ? s->rows[i / 2].to : s->rows[i / 2].from;
        s->has_clients |= node >= TC_CLIENT_FIRST;
        count = node < TC_CLIENT_FIRST && node >= count ? node + 1 : count;
    }
    s->lane_count = count + s->has_clients;
}

static int make_items(struct tc_sequence *s, json_t *lanes)
{
    s->items = malloc((2 * (size_t)s->row_count + TC_EVENTS_MAX) * sizeof *s->items);
    if (!s->items)
        return TC_EMEMORY;
    add_rows(s);
    qsort(s->items, s->item_count, sizeof *s->items, compare_items);
    if (lanes && s->item_count == 0 && !*s->table) /* the file was deleted */
        json_object_del(lanes, "gaps");
    if (lanes && !json_object_get(lanes, "gaps"))
        infer_gaps(s, lanes);
    trim_items(s, lanes);
    if (tc_run_events_read(s->result, lanes, &s->events) < 0)
        return TC_EMEMORY;
    add_events(s);
    qsort(s->items, s->item_count, sizeof *s->items, compare_items);
    join_marks(s);
    tc_sequence_cite_steps(s);
    count_lanes(s);
    return colour_items(s);
}

struct tc_sequence *tc_sequence_new(const json_t *result, json_t *lanes, const char *messages)
{
    struct tc_sequence *s = malloc(sizeof *s);
    if (!s)
        return NULL;
    *s = (struct tc_sequence){.result = result,
                              .lanes = lanes,
                              .names = tc_names_of(result),
                              .protocol = tc_words_protocol(result),
                              .table = strdup(messages)};
    if (!s->table || tc_sequence_read(s) < 0 || make_items(s, lanes) < 0) {
        tc_sequence_free(s);
        return NULL;
    }
    tc_sequence_select(s);
    return s;
}

void tc_sequence_add_text(const struct tc_sequence *s, enum tc_escape escape, const char *text, struct tc_buf *out)
{
    TC_AUTO(tc_buf) named = {0};
    tc_names_apply(s->names, text, &named);
    tc_buf_escape(out, escape, tc_buf_get(&named));
    out->failed |= named.failed;
}

unsigned tc_sequence_name_width(const struct tc_sequence *s)
{
    size_t width = 0;
    for (size_t i = 0; i < json_array_size(tc_names_list(s->names)); i++) {
        const size_t len = json_string_length(json_array_get(tc_names_list(s->names), i));
        width = len > width ? len : width;
    }
    return (unsigned)width;
}

void tc_sequence_free(struct tc_sequence *s)
{
    if (!s)
        return;
    free(s->table);
    free(s->rows);
    free(s->items);
    free(s->events.items);
    free(s);
}
