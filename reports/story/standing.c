#include "standing_parts.h"

#include "proxy/base/nodeset.h"

#include <stdlib.h>
#include <string.h>

struct tc_standing *tc_standing_new(const struct tc_protocol *protocol, const struct tc_protocol_env *env)
{
    const uint32_t n = env->cluster->n < TC_REPLICAS_MAX ? env->cluster->n : TC_REPLICAS_MAX;
    struct tc_standing *s = calloc(1, sizeof *s + n * sizeof *s->replicas);
    if (!s)
        return NULL;
    s->protocol = protocol;
    s->env = env;
    s->n = n;
    s->resumed_ns = TC_NEVER_NS;
    for (uint32_t i = 0; i < n; i++)
        s->replicas[i].sent_ns = TC_NEVER_NS;
    return s;
}

void tc_standing_free(struct tc_standing *s)
{
    free(s);
}

uint64_t tc_standing_resumed_ns(const struct tc_standing *s)
{
    return s->resumed_ns;
}

/* Makes the range from *min up to, but without, *end include the number. */
static void widen_range(uint64_t *min, uint64_t *end, uint64_t number)
{
    if (*min >= *end || number < *min)
        *min = number;
    if (number >= *end)
        *end = number + (number < UINT64_MAX);
}

static uint64_t measure_distance(uint64_t a, uint64_t b)
{
    return a > b ? a - b : b - a;
}

/* True if the tally has the replica's latest own vote of its phase, which may be what it is locked on. */
static bool is_latest_vote(const struct tc_tallies *list, const struct tc_tally *tally, uint32_t node)
{
    bool is_latest = tally->step < TC_STANDING_STEPS && tally->step % 2 == 1 && tc_nodeset_has(&tally->got, node);
    for (const struct tc_tally *t = list->items; is_latest && t < list->items + list->count; t++)
        is_latest = t->step != tally->step || t->view <= tally->view || !tc_nodeset_has(&t->got, node);
    return is_latest;
}

/* The tally of a statement; a new one replaces that of the view farthest from the replica's, but not the replica's
 * latest votes. NULL: its own view is the farthest. */
static struct tc_tally *find_tally(struct tc_tallies *list, const struct tc_stand *r, uint32_t node,
                                   const struct tc_statement *st, uint8_t step)
{
    static const struct tc_value no_value;
    const struct tc_value *value = step < TC_STANDING_STEPS ? &st->value : &no_value;
    const uint64_t view = st->has_view ? st->view : 0, own = r->is_asking ? r->asked : r->view;
    for (struct tc_tally *t = list->items + list->count; t-- > list->items;)
        if (t->step == step && t->view == view && t->value.state == value->state &&
            (value->state != TC_VALUE_BYTES || memcmp(t->value.bytes, value->bytes, TC_VALUE_SIZE) == 0))
            return t;
    uint32_t at = list->count;
    if (at == TC_STANDING_TALLIES) {
        uint64_t farthest = measure_distance(view, own);
        for (uint32_t i = 0; i < list->count; i++)
            if (measure_distance(list->items[i].view, own) > farthest && !is_latest_vote(list, &list->items[i], node)) {
                farthest = measure_distance(list->items[i].view, own);
                at = i;
            }
        const bool has_room = at < list->count;
        widen_range(&list->dropped_min, &list->dropped_end, has_room ? list->items[at].view : view);
        if (!has_room)
            return NULL;
    }
    list->count += at == list->count;
    list->items[at] = (struct tc_tally){.view = view, .step = step, .type = st->type, .value = *value};
    return &list->items[at];
}

static void clear_tallies(struct tc_tallies *list, uint64_t sequence)
{
    list->sequence = sequence;
    list->count = 0;
    list->dropped_min = list->dropped_end = 0;
}

/* NULL: the replica has executed that sequence number, or is too far behind it. */
static struct tc_tallies *find_slot(struct tc_stand *r, uint64_t sequence)
{
    if (!r->has_next) {
        r->next = sequence;
        r->has_next = true;
    }
    if (sequence < r->next)
        return NULL;
    if (sequence - r->next >= TC_STANDING_AHEAD) {
        widen_range(&r->unkept_min, &r->unkept_end, sequence);
        return NULL;
    }
    struct tc_tallies *slot = &r->slots[sequence % TC_STANDING_AHEAD];
    if (slot->sequence != sequence)
        clear_tallies(slot, sequence);
    return slot;
}

/* From 1; a proposal without a phase is the first. */
static uint32_t rank_phase(const struct tc_standing *s, const struct tc_statement *st)
{
    return st->phase == TC_PHASE_NONE ? 1u : 1u + tc_protocol_phase_rank(s->protocol, st->phase);
}

/* The tally in which a replica counts the statement. NULL: it counts in none. */
static struct tc_tally *place_statement(struct tc_standing *s, struct tc_stand *r, const struct tc_statement *st)
{
    const bool is_of_view = st->kind == TC_KIND_VIEW_CHANGE || st->kind == TC_KIND_NEW_VIEW;
    if (st->kind < TC_KIND_PROPOSE || st->kind > TC_KIND_VIEW_CHANGE || st->phase >= TC_PHASE_COUNT)
        return NULL;
    if (is_of_view && s->protocol->views_restart && st->has_sequence && r->has_executed && st->sequence != r->next)
        return NULL;
    /* A leader's message of a later phase than its proposal carries the votes of the phase before. */
    if (st->kind == TC_KIND_PROPOSE && (s->proposal_rank == 0 || rank_phase(s, st) < s->proposal_rank))
        s->proposal_rank = rank_phase(s, st);
    const bool is_later = st->kind == TC_KIND_PROPOSE && rank_phase(s, st) > s->proposal_rank;
    const uint8_t step = !is_of_view ? tc_standing_step(is_later ? TC_KIND_CERTIFICATE : st->kind, st->phase)
                         : st->kind == TC_KIND_NEW_VIEW ? TC_STANDING_BEGIN
                                                        : TC_STANDING_ASK;
    if (s->steps[step].order == 0)
        s->steps[step] = (struct tc_step_use){.order = ++s->step_count, .type = st->type};
    if (st->origin != TC_ORIGIN_EMBEDDED && !s->steps[step].is_direct)
        s->steps[step].type = st->type;
    s->steps[step].is_direct |= st->origin != TC_ORIGIN_EMBEDDED || st->kind == TC_KIND_VOTE;
    struct tc_tallies *list = is_of_view || !st->has_sequence ? &r->views : find_slot(r, st->sequence);
    return list ? find_tally(list, r, (uint32_t)(r - s->replicas), st, step) : NULL;
}

/* Follows the replica's view by its own proposals, votes and view changes. Some protocols name the view that a replica
 * gives up, so for one view the later message counts, unless it is a repetition. */
static void follow_view(const struct tc_standing *s, struct tc_stand *r, const struct tc_statement *st, bool is_new)
{
    const bool is_past = st->has_sequence && r->has_executed && st->sequence < r->next;
    if (!st->has_view || (is_past && s->protocol->views_restart))
        return;
    if (st->kind == TC_KIND_VIEW_CHANGE && (!r->is_asking || st->view > r->asked) &&
        (!r->has_view || st->view >= r->view) &&
        (!r->has_voted || st->view > r->voted || (is_new && st->view == r->voted))) {
        r->asked = st->view;
        r->is_asking = true;
    } else if ((st->kind == TC_KIND_PROPOSE || st->kind == TC_KIND_VOTE) && !is_past) {
        r->is_asking &= st->view < r->asked || !is_new;
        r->view = r->logs_views || (r->has_view && st->view < r->view) ? r->view : st->view;
        r->voted = r->has_voted && st->view < r->voted ? r->voted : st->view;
        r->has_view = r->has_voted = true;
    }
}

static bool has_proposed(const struct tc_stand *r, uint16_t node, const struct tc_statement *vote)
{
    const struct tc_tallies *list = vote->has_sequence ? &r->slots[vote->sequence % TC_STANDING_AHEAD] : &r->views;
    for (uint32_t i = 0; i < list->count; i++)
        if (list->items[i].step == 0 && list->items[i].view == vote->view && tc_nodeset_has(&list->items[i].got, node))
            return true;
    return false;
}

/* Notes the first copy of a statement that the replica has made itself. */
static void add_own(struct tc_standing *s, uint16_t node, const struct tc_statement *st, bool is_new)
{
    struct tc_stand *r = &s->replicas[node];
    follow_view(s, r, st, is_new);
    /* Without executions, the sequence numbers that are kept follow its votes. */
    if (r->has_next && s->executions == 0 && st->kind == TC_KIND_VOTE && st->has_sequence && st->sequence > r->next &&
        st->sequence - r->next > TC_STANDING_AHEAD / 2)
        r->next = st->sequence - TC_STANDING_AHEAD / 2;
    struct tc_tally *t = place_statement(s, r, st);
    if (!t)
        return;
    tc_nodeset_add(&t->got, node);
    t->own_ns = s->now_ns;
    if (st->kind == TC_KIND_VOTE && !s->steps[t->step].has_proposer)
        s->steps[t->step].has_proposer = has_proposed(r, node, st);
}

/* Below 0, 0 or above 0 as the statement is earlier than the latest of its type, at its place, or later. */
static int compare_places(const struct tc_standing *s, const struct tc_statement *st, const struct tc_latest *latest)
{
    const int view = !st->has_view ? 0 : (st->view > latest->view) - (st->view < latest->view);
    const int sequence = !st->has_sequence ? 0 : (st->sequence > latest->sequence) - (st->sequence < latest->sequence);
    const bool is_by_view = st->kind == TC_KIND_VIEW_CHANGE && !s->protocol->views_restart;
    return is_by_view ? (view ? view : sequence) : (sequence ? sequence : view);
}

static void observe_sent(struct tc_standing *s, const struct tc_message *m, uint64_t time_ns)
{
    struct tc_stand *r = &s->replicas[m->from];
    const struct tc_statement *st = m->statements;
    r->sent_ns = time_ns;
    r->sync_ns = m->statement_count > 0 && st->kind == TC_KIND_SYNC ? time_ns : r->sync_ns;
    if (m->statement_count == 0 || (st->signer != m->from && st->signer != TC_NODE_NONE))
        return;
    struct tc_latest *latest = &r->latest[st->type];
    const int place = latest->times == 0 ? 1 : compare_places(s, st, latest);
    const int order = place < 0 && latest->last_ns < r->restart_ns ? 1 : place; /* it may have forgotten its view */
    if (order > 0)
        *latest = (struct tc_latest){.view = st->view,
                                     .sequence = st->sequence,
                                     .first_ns = time_ns,
                                     .has_view = st->has_view,
                                     .has_sequence = st->has_sequence};
    if (order != 0 || m->occurrence >= latest->times || m->statement_count > 1 || tc_nodeset_has(&latest->to, m->to))
        for (uint32_t i = 0; i < (st->kind == TC_KIND_VIEW_CHANGE ? 1 : m->statement_count); i++)
            if (i == 0 || (st[i].signer == m->from && st[i].parent == 0 && st->kind != TC_KIND_CERTIFICATE))
                add_own(s, m->from, &st[i], order > 0);
    if (order < 0)
        return;
    latest->last_ns = time_ns;
    latest->times = m->occurrence < latest->times ? latest->times : m->occurrence + (m->occurrence < UINT32_MAX);
    tc_nodeset_add(&latest->to, m->to);
}

/* What a view change carries, and the votes inside a certificate, are evidence and no offer to the receiver. */
static void observe_offer(struct tc_standing *s, const struct tc_message *m, bool is_delivered)
{
    const struct tc_statement *all = m->statements;
    for (uint32_t i = 0; i < m->statement_count; i++) {
        const enum tc_kind carrier = all[i].parent < i ? all[all[i].parent].kind : TC_KIND_OTHER;
        if (carrier == TC_KIND_VIEW_CHANGE || carrier == TC_KIND_CERTIFICATE)
            continue;
        struct tc_tally *t = place_statement(s, &s->replicas[m->to], &all[i]);
        const uint16_t signer = all[i].signer == TC_NODE_NONE ? m->from : all[i].signer;
        if (!t || signer >= s->n || signer == m->to)
            continue;
        tc_nodeset_add(is_delivered ? &t->got : &t->addressed, signer);
    }
}

/* Learns which steps precede an execution. */
static void count_steps(struct tc_standing *s, const struct tc_tallies *list, uint16_t node)
{
    uint64_t steps = 0;
    for (uint32_t i = 0; i < list->count; i++) {
        struct tc_nodeset others = list->items[i].got;
        tc_nodeset_remove(&others, node);
        if (!(steps >> list->items[i].step & 1u) && !tc_nodeset_empty(&others)) {
            steps |= UINT64_C(1) << list->items[i].step;
            s->steps[list->items[i].step].executions++;
        }
    }
}

/* Forgets the views that the replica has left; with views that restart, all of them. */
static void leave_views(const struct tc_standing *s, struct tc_stand *r)
{
    uint32_t kept = 0;
    if (s->protocol->views_restart) {
        r->is_asking = r->has_view = r->has_voted = false;
        r->view = 0;
        clear_tallies(&r->views, 0);
    }
    for (uint32_t i = 0; i < r->views.count; i++)
        if (r->views.items[i].view > r->view ||
            (r->views.items[i].view == r->view && r->views.items[i].step < TC_STANDING_STEPS))
            r->views.items[kept++] = r->views.items[i];
    r->views.count = kept;
}

static void observe_execution(struct tc_standing *s, const struct tc_observation *o)
{
    struct tc_stand *r = &s->replicas[o->node];
    const uint64_t sequence = o->executed.sequence;
    const struct tc_tallies *slot = &r->slots[sequence % TC_STANDING_AHEAD];
    const bool is_old = r->has_executed && sequence < r->next;
    if (o->executed.origin == TC_EXEC_TENTATIVE || sequence == UINT64_MAX ||
        (is_old && r->restart_ns <= r->executed_ns))
        return;
    if (is_old && sequence + 1 < r->next) { /* it begins anew after a restart */
        widen_range(&r->unkept_min, &r->unkept_end, sequence + 1);
        widen_range(&r->unkept_min, &r->unkept_end, r->next - 1);
    }
    if (o->executed.origin == TC_EXEC_EXECUTED) {
        s->executions++;
        count_steps(s, slot->sequence == sequence && slot->count > 0 ? slot : &r->views, o->node);
    }
    r->executed = sequence;
    r->executed_ns = o->time_ns;
    r->next = sequence + 1;
    r->has_executed = r->has_next = true;
    if (r->next >= r->unkept_end)
        r->unkept_min = r->unkept_end = 0;
    leave_views(s, r);
    if (!is_old && s->resumed_ns == TC_NEVER_NS && tc_nodeset_has(&s->waiting, o->node))
        s->resumed_ns = o->time_ns;
}

/* What a replica had received is lost with its process; its own votes still bind it. */
static void observe_restart(struct tc_stand *r, uint16_t node, uint64_t time_ns)
{
    for (uint32_t i = 0; i <= TC_STANDING_AHEAD; i++) {
        struct tc_tallies *list = i < TC_STANDING_AHEAD ? &r->slots[i] : &r->views;
        for (struct tc_tally *t = list->items; t < list->items + list->count; t++) {
            const bool is_own = tc_nodeset_has(&t->got, node);
            t->got = t->addressed = (struct tc_nodeset){0};
            tc_nodeset_add(&t->got, is_own ? node : TC_NODE_NONE);
        }
    }
    r->restart_ns = time_ns;
    r->is_asking = r->has_view = r->has_voted = false;
}

static void observe_view(struct tc_stand *r, const struct tc_observation *o)
{
    r->logs_views = true;
    r->is_asking = !o->view.active;
    r->has_view |= o->view.active;
    *(o->view.active ? &r->view : &r->asked) = o->view.view;
}

void tc_standing_observe(struct tc_standing *s, const struct tc_observation *o)
{
    s->now_ns = o->time_ns;
    if (o->kind == TC_OBS_MESSAGE) {
        const struct tc_message *m = o->message.message;
        if (m->from >= s->n || m->to >= s->n)
            return;
        if (o->message.sent)
            observe_sent(s, m, o->time_ns);
        observe_offer(s, m, o->message.delivered);
    } else if (o->kind == TC_OBS_FAULTS) {
        s->faults = o->faults;
    } else if (o->node >= s->n) {
        return;
    } else if (o->kind == TC_OBS_EXECUTED) {
        observe_execution(s, o);
    } else if (o->kind == TC_OBS_VIEW) {
        observe_view(&s->replicas[o->node], o);
    } else if (o->kind == TC_OBS_NODE_UP && o->incarnation > 1) {
        observe_restart(&s->replicas[o->node], o->node, o->time_ns);
    }
}
