/* Chooses the rows that explain the verdict: the messages of one sequence number, with the view changes and events of
 * its time. That is the finding's sequence number; for a halt the one that was not decided; without a finding a typical
 * one. A script with steps is shown from its slot under test on, unless an oracle's finding decided the verdict. */
#include "proxy/base/nodeset.h"
#include "reports/steps.h"
#include "reports/words.h"
#include "sequence.h"

#include <string.h>

#define AFTER_NS    UINT64_C(4000000) /* what follows a finding by no more than this is shown with it */
#define SEQUEL_ROWS 16u               /* that are shown after the last step of a script that has not failed */
#define SENDERS_MAX 3u                /* of equal votes, where there is no room for all */

/* How much is left out, so that the rest fits. Repetitions always are. */
enum strictness { KEEP_ALL, SKIP_RELAYED, SKIP_ALIKE };

struct choice {
    uint64_t from_ns, to_ns;
    uint64_t last_sequence; /* with TC_SEQ_STEPS: the highest that a step cites */
    enum strictness strictness;
    uint32_t limit;
};

static bool is_agreement(const struct tc_sequence_row *row)
{
    return row->fate == TC_SEQ_EXECUTED || strcmp(row->kind, "propose") == 0 || strcmp(row->kind, "vote") == 0 ||
           strcmp(row->kind, "certificate") == 0;
}

static bool is_fault(const struct tc_sequence_row *row)
{
    return row->fate != TC_SEQ_PASSED && row->fate < TC_SEQ_UNDELIVERED;
}

static bool is_about(const struct tc_sequence_item *item, uint64_t sequence)
{
    return item->row && sequence != TC_NEVER_NS && item->row->sequence == sequence &&
           (is_agreement(item->row) || is_fault(item->row));
}

/* The first item of the sequence number; NULL: there is none. */
static const struct tc_sequence_item *find_first(const struct tc_sequence *s, uint64_t sequence)
{
    for (uint32_t i = 0; i < s->item_count; i++)
        if (is_about(&s->items[i], sequence))
            return &s->items[i];
    return NULL;
}

/* The first sequence number with a fault and a kept proposal; else the first proposed during the attack, or at all;
 * else the first. */
static uint64_t find_typical(const struct tc_sequence *s)
{
    enum { TRIES_MAX = 64 };
    uint64_t proposed = TC_NEVER_NS, tried = TC_NEVER_NS, any = TC_NEVER_NS;
    bool is_attacked = false, is_settled = false;
    for (uint32_t i = 0, tries = 0; i < s->item_count; i++) {
        const struct tc_sequence_row *row = s->items[i].row;
        is_attacked |= !row && s->items[i].event->kind == TC_EVENT_PHASE;
        if (!row || row->sequence == TC_NEVER_NS || !is_agreement(row))
            continue;
        any = any == TC_NEVER_NS ? row->sequence : any;
        if (is_fault(row) && row->sequence != tried && tries++ < TRIES_MAX) {
            tried = row->sequence;
            if (strcmp(find_first(s, tried)->row->kind, "propose") == 0)
                return tried;
        }
        if (strcmp(row->kind, "propose") == 0 && !is_settled && (is_attacked || proposed == TC_NEVER_NS)) {
            proposed = row->sequence;
            is_settled = is_attacked;
        }
    }
    return proposed != TC_NEVER_NS ? proposed : any;
}

/* The last decision before `until_ns`: of the suspect that is furthest behind, or else of the cluster. Sets the
 * sequence number behind it, and the time of its bin. */
static void find_stall(struct tc_sequence *s, uint64_t until_ns, struct choice *c)
{
    const json_t *replicas = json_object_get(s->lanes, "replicas");
    const int64_t bin_ns = tc_json_integer(s->lanes, "bin_ns");
    const bool has_suspects = !tc_nodeset_empty(&s->suspects);
    for (uint32_t node = 0; bin_ns > 0 && node < s->events.replica_count; node++) {
        const json_t *bins = json_array_get(replicas, node);
        size_t bin = until_ns / (uint64_t)bin_ns + 1;
        bin = bin < json_array_size(bins) ? bin : json_array_size(bins);
        while (bin > 0 && !json_is_integer(json_array_get(json_array_get(bins, bin - 1), 5)))
            bin--;
        if (bin == 0 || (has_suspects && !tc_nodeset_has(&s->suspects, node)))
            continue;
        const uint64_t next = (uint64_t)json_integer_value(json_array_get(json_array_get(bins, bin - 1), 5)) + 1;
        if (s->sequence == TC_NEVER_NS || (has_suspects ? next < s->sequence : next > s->sequence)) {
            s->sequence = next;
            c->from_ns = (bin - 1) * (uint64_t)bin_ns;
        }
    }
}

/* Widens the span to the messages of the sequence number, as far as they are not later than `until_ns`. */
static void find_span(const struct tc_sequence *s, uint64_t until_ns, struct choice *c)
{
    for (const struct tc_sequence_item *item = s->items; item < s->items + s->item_count; item++)
        if (is_about(item, s->sequence) && item->time_ns <= until_ns) {
            c->from_ns = item->time_ns < c->from_ns ? item->time_ns : c->from_ns;
            c->to_ns = item->time_ns > c->to_ns ? item->time_ns : c->to_ns;
        }
}

static bool is_wanted(const struct tc_sequence *s, const struct tc_sequence_item *item, const struct choice *c)
{
    const struct tc_sequence_row *row = item->row;
    if (item->time_ns > c->to_ns)
        return false;
    if (!row)
        return item->event->end_ns >= c->from_ns;
    if (item->time_ns < c->from_ns)
        return false;
    if (tc_sequence_is_view_change(row) || item->role != TC_SEQ_UNCITED)
        return true;
    if (s->reason == TC_SEQ_STEPS && (row->sequence == TC_NEVER_NS || s->sequence == TC_NEVER_NS))
        return is_agreement(row);
    if (s->reason == TC_SEQ_STEPS)
        return row->sequence >= s->sequence && row->sequence <= c->last_sequence && is_about(item, row->sequence);
    if (s->sequence == TC_NEVER_NS)
        return is_fault(row) || (row->from < TC_CLIENT_FIRST && row->to < TC_CLIENT_FIRST);
    /* A replica that is stuck may ask for what it lacks. */
    return is_about(item, s->sequence) ||
           (s->reason == TC_SEQ_STALL && tc_nodeset_has(&s->suspects, row->from) && strcmp(row->kind, "sync") == 0);
}

static bool is_gap(const struct tc_sequence_item *item)
{
    return !item->row && item->event->kind == TC_EVENT_GAP;
}

/* Whether the choice has a step of this line already, as it does in a loop. */
static bool has_step_line(const struct tc_sequence *s, int64_t line)
{
    for (uint32_t i = 0; i < s->chosen_count; i++)
        if (!s->chosen[i]->row && tc_json_integer(s->chosen[i]->event->step, "line") == line)
            return true;
    return false;
}

static bool is_redundant(const struct tc_sequence *s, const struct tc_sequence_item *item, const struct choice *c)
{
    const struct tc_sequence_row *row = item->row;
    uint32_t alike = 0;
    if (item->role != TC_SEQ_UNCITED)
        return false;
    if (!row && tc_step_has_outcome(item->event->step, "shown"))
        return c->strictness == SKIP_ALIKE && has_step_line(s, tc_json_integer(item->event->step, "line"));
    if (!row)
        return is_gap(item) && s->chosen_count > 0 && is_gap(s->chosen[s->chosen_count - 1]);
    if (c->strictness >= SKIP_RELAYED && row->signer != row->from && row->fate == TC_SEQ_PASSED)
        return true;
    for (uint32_t i = s->chosen_count; i-- > 0;) {
        const struct tc_sequence_item *old = s->chosen[i];
        if (!old->row && (old->event->kind == TC_EVENT_END) && c->strictness == KEEP_ALL &&
            tc_nodeset_has(&old->nodes, row->from))
            break; /* what a replica says again after a restart is news */
        if (old->kind != item->kind)
            continue;
        if (tc_sequence_is_same(old->row, row) && tc_nodeset_subset(&item->nodes, &old->nodes))
            return true;
        alike += old->row->fate == row->fate && old->row->view == row->view && old->row->sequence == row->sequence &&
                 strcmp(old->row->type, row->type) == 0 && strcmp(old->row->digest, row->digest) == 0;
    }
    return c->strictness == SKIP_ALIKE && alike >= SENDERS_MAX && !tc_nodeset_has(&s->suspects, row->from);
}

/* Makes room by leaving out a row in the middle, if possible neither an event nor one that a step cites. */
static void drop_middle(struct tc_sequence *s)
{
    uint32_t at = s->chosen_count / 2;
    while (at < s->chosen_count && (!s->chosen[at]->row || s->chosen[at]->role != TC_SEQ_UNCITED))
        at++;
    if (at == s->chosen_count)
        at = s->chosen_count / 2 +
             (!s->chosen[s->chosen_count / 2]->row && s->chosen[s->chosen_count / 2]->event->is_deciding);
    for (s->chosen_count--; at < s->chosen_count; at++)
        s->chosen[at] = s->chosen[at + 1];
    s->left_out++;
}

static void choose_items(struct tc_sequence *s, struct choice *c)
{
    s->chosen_count = s->left_out = 0;
    s->has_gaps = false;
    for (uint32_t i = 0; i < s->item_count; i++) {
        const struct tc_sequence_item *item = &s->items[i];
        if (!is_wanted(s, item, c))
            continue;
        s->has_gaps |= is_gap(item);
        if (is_redundant(s, item, c)) {
            s->left_out += !is_gap(item);
            continue;
        }
        if (s->chosen_count == c->limit && c->strictness < SKIP_ALIKE) { /* begins again */
            c->strictness++;
            s->chosen_count = s->left_out = 0;
            i = UINT32_MAX;
            continue;
        }
        if (s->chosen_count == c->limit)
            drop_middle(s);
        s->chosen[s->chosen_count++] = item;
    }
}

/* Chooses the rows before a moment, whatever their sequence numbers. */
static void choose_moment(struct tc_sequence *s, uint64_t time_ns, struct choice *c)
{
    uint32_t at = 0, count = 0;
    while (at < s->item_count && s->items[at].time_ns <= time_ns)
        at++;
    s->sequence = TC_NEVER_NS;
    *c = (struct choice){.to_ns = time_ns, .limit = c->limit};
    while (at > 0 && count < TC_SEQUENCE_PLAIN_MAX * 3 / 4)
        count += is_wanted(s, &s->items[--at], c);
    c->from_ns = at < s->item_count ? s->items[at].time_ns : 0;
    choose_items(s, c);
}

static void choose_for_finding(struct tc_sequence *s, const struct tc_run_event *finding)
{
    const bool is_stall = tc_json_is(json_object_get(s->result, "first"), "property", "liveness");
    struct choice c = {.from_ns = finding->begin_ns, .to_ns = finding->begin_ns, .limit = TC_SEQUENCE_CHOSEN_MAX};
    s->reason = is_stall ? TC_SEQ_STALL : TC_SEQ_VERDICT;
    s->focus_ns = finding->begin_ns;
    s->suspects = finding->nodes;
    s->sequence = is_stall ? TC_NEVER_NS : finding->sequence;
    if (is_stall)
        find_stall(s, finding->begin_ns, &c);
    find_span(s, finding->begin_ns + AFTER_NS, &c);
    if (s->sequence != TC_NEVER_NS)
        choose_items(s, &c);
    if (tc_sequence_has_messages(s))
        return;
    s->reason = TC_SEQ_VERDICT;
    choose_moment(s, finding->begin_ns, &c);
}

/* Chooses the rows from the slot under test to the last step, and a few more unless `finding` ends them. */
static void choose_for_steps(struct tc_sequence *s, const json_t *slot, const json_t *finding)
{
    struct choice c = {.from_ns = tc_json_ns(slot, "time_ns"), .to_ns = TC_NEVER_NS, .limit = TC_SEQUENCE_CHOSEN_MAX};
    const uint64_t finding_ns = tc_json_ns(finding, "time_ns");
    uint32_t last = 0;
    s->reason = TC_SEQ_STEPS;
    s->sequence = c.last_sequence = tc_json_ns(slot, "sequence");
    s->focus_ns = c.from_ns;
    for (uint32_t i = 0; i < s->item_count; i++) {
        const struct tc_sequence_item *item = &s->items[i];
        if (item->row ? item->role == TC_SEQ_UNCITED : !item->event->step)
            continue;
        last = i;
        s->focus_ns = item->time_ns;
        if (item->row && item->row->sequence != TC_NEVER_NS && item->row->sequence > c.last_sequence)
            c.last_sequence = item->row->sequence;
    }
    uint64_t to_ns = s->focus_ns;
    for (uint32_t i = last + 1, count = 0; i < s->item_count && count < SEQUEL_ROWS && !is_gap(&s->items[i]); i++)
        if (s->items[i].row && is_wanted(s, &s->items[i], &c)) {
            to_ns = s->items[i].time_ns;
            count++;
        }
    if (finding_ns != TC_NEVER_NS)
        to_ns = s->focus_ns = finding_ns;
    c.to_ns = to_ns;
    choose_items(s, &c);
}

void tc_sequence_select(struct tc_sequence *s)
{
    struct choice c = {.from_ns = TC_NEVER_NS, .limit = TC_SEQUENCE_PLAIN_MAX};
    const json_t *slot = tc_steps_slot(s->result), *finding = json_object_get(s->result, "first");
    if (tc_json_ns(slot, "time_ns") != TC_NEVER_NS && (!json_is_object(finding) || tc_steps_read_finding(finding))) {
        choose_for_steps(s, slot, finding);
        return;
    }
    for (uint32_t i = 0; i < s->events.count; i++)
        if (s->events.items[i].is_deciding) {
            choose_for_finding(s, &s->events.items[i]);
            return;
        }
    s->reason = TC_SEQ_TYPICAL;
    s->sequence = find_typical(s);
    find_span(s, TC_NEVER_NS, &c);
    s->focus_ns = s->sequence != TC_NEVER_NS ? c.from_ns : s->events.end_ns;
    if (s->sequence != TC_NEVER_NS)
        choose_items(s, &c);
    else
        choose_moment(s, s->focus_ns, &c);
}

void tc_sequence_caption(const struct tc_sequence *s, struct tc_buf *caption)
{
    static const char *const reasons[] = {[TC_SEQ_TYPICAL] = "a representative decision",
                                          [TC_SEQ_VERDICT] = "the messages that decided the verdict",
                                          [TC_SEQ_STALL] = "where progress stopped, and what followed"};
    if (!tc_sequence_has_messages(s)) {
        tc_buf_add(caption, "No messages were kept from this part of the run.");
        return;
    }
    if (s->reason == TC_SEQ_STEPS) {
        tc_steps_describe_slot(s->result, caption);
        tc_buf_add(caption, " The messages have their real numbers.");
    } else if (s->sequence != TC_NEVER_NS) {
        tc_words_add(caption, s->protocol, "Sequence number");
        tc_buf_format(caption, " %llu: %s.", (unsigned long long)s->sequence, reasons[s->reason]);
    } else {
        tc_buf_format(caption, "The last messages before %s.",
                      s->reason == TC_SEQ_TYPICAL ? "the end of the run" : "the finding");
    }
    if (s->has_gaps)
        tc_buf_add(caption, " Not all messages of this time were kept.");
    if (s->left_out > 0)
        tc_buf_format(caption, " %u %s left out: repetitions, and what does not fit.", s->left_out,
                      s->left_out == 1 ? "row is" : "rows are");
}
