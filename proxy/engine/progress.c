#include "progress.h"

#include "internal.h"
#include "proxy/base/names.h"
#include "tally.h"

#include <stdlib.h>
#include <string.h>

/* How far a replica has come. */
struct place {
    uint64_t epoch, sequence, view; /* the latest in which its messages show it at work */
    uint64_t next;                  /* 1 + the sequence number of its latest decision; 0: it has none */
};

struct tc_engine_progress {
    struct tc_tally *tally; /* NULL: the logs tell everything */
    bool views_restart;     /* as the protocol states, or as a proposal has shown */
    bool logs_views;        /* a replica has reported a view */
    size_t step_row;        /* the type by which a replica announces each of its rounds; SIZE_MAX: there is none */
    uint32_t n;
    struct place places[];
};

bool tc_engine_progress_open(struct tc_engine *e)
{
    const struct tc_cluster *cluster = e->config.env.cluster;
    if (!cluster)
        return true;
    struct tc_engine_progress *p = calloc(1, sizeof *p + cluster->n * sizeof *p->places);
    if (!p)
        return false;
    e->progress = p;
    p->n = cluster->n;
    p->views_restart = e->protocol->views_restart;
    p->step_row = SIZE_MAX;
    for (size_t i = 0; e->protocol->tracks_peers && i < e->protocol->row_count; i++)
        if (strcmp(e->protocol->rows[i].name, "new-round-step") == 0)
            p->step_row = i;
    if (!e->protocol->hides_views && p->step_row == SIZE_MAX)
        return true;
    p->tally = tc_tally_new(e->protocol, &e->config.env);
    return p->tally != NULL;
}

void tc_engine_progress_free(struct tc_engine *e)
{
    if (e->progress)
        free(e->progress->tally);
    free(e->progress);
}

/* NULL: the node's progress is not followed. */
static struct place *find_place(const struct tc_engine *e, uint16_t node)
{
    return e->progress && node < e->progress->n ? &e->progress->places[node] : NULL;
}

static struct tc_tally *find_tally(const struct tc_engine *e)
{
    return e->handler && e->progress ? e->progress->tally : NULL;
}

/* ---- decisions ---- */

/* False: its view is unknown. */
static bool call_decision(struct tc_engine *e, enum tc_call_kind kind, const struct tc_observation *reported)
{
    struct tc_observation decision = *reported;
    struct tc_call event = {.kind = kind, .observation = &decision};
    const struct tc_value *value = &reported->executed.value;
    char digest[65] = "";
    decision.text = digest;
    if (find_place(e, reported->node)) {
        if (value->state == TC_VALUE_BYTES && tc_engine_wants(e, kind))
            tc_value_text(value, TC_VALUE_SIZE, digest);
        if (find_tally(e))
            event.is_view_unknown = !tc_tally_complete(find_tally(e), &decision);
        else /* a state without a block comes with the view in which it was fetched */
            event.is_view_unknown = kind == TC_CALL_TRANSFER && value->state == TC_VALUE_ABSENT;
    }
    tc_engine_call_progress(e, &event);
    return !event.is_view_unknown;
}

/* The longest time is kept apart, since it may be that of a cluster that is still starting. */
static void measure_pace(struct tc_engine *e)
{
    const uint64_t gap_ns = e->decided_ns && !e->begun ? e->now_ns - e->decided_ns : 0;
    if (gap_ns > e->pace_ns)
        e->pace_ns = gap_ns < e->longest_ns ? gap_ns : e->longest_ns;
    if (gap_ns > e->longest_ns)
        e->longest_ns = gap_ns;
    e->decided_ns = e->now_ns;
}

static void follow_execution(struct tc_engine *e, const struct tc_observation *o)
{
    struct place *place = find_place(e, o->node);
    if (place && o->executed.origin != TC_EXEC_TENTATIVE)
        place->next = o->executed.sequence + 1;
    if (o->executed.origin == TC_EXEC_TRANSFERRED)
        call_decision(e, TC_CALL_TRANSFER, o);
    if (o->executed.origin != TC_EXEC_EXECUTED)
        return;
    const bool has_view = call_decision(e, TC_CALL_DECIDE, o);
    if (o->executed.sequence >= e->leaders.decided)
        measure_pace(e);
    tc_leaders_decide(&e->leaders, o->executed.view, !has_view, o->executed.sequence);
}

/* A replica replies to each request of a batch, and again if a client repeats its request. */
static void follow_reply(struct tc_engine *e, const struct place *place, const struct tc_message *m)
{
    const struct tc_observation sent = {
        .kind = TC_OBS_MESSAGE, .time_ns = e->now_ns, .message = {.message = m, .sent = true}};
    struct tc_observation executed;
    if (tc_protocol_read_reply(e->protocol, &sent, &executed) && executed.executed.sequence >= place->next)
        follow_execution(e, &executed);
}

/* ---- views ---- */

static void call_view(struct tc_engine *e, const struct tc_observation *entered, uint64_t sequence)
{
    const bool restarts = e->progress && e->progress->views_restart;
    tc_engine_call_progress(e, &(struct tc_call){.kind = TC_CALL_VIEW,
                                                 .observation = entered,
                                                 .has_view_sequence = restarts,
                                                 .view_sequence = restarts ? sequence : 0});
}

static void call_derived_view(struct tc_engine *e, uint16_t node, uint64_t view, uint64_t sequence)
{
    const struct tc_observation entered = {
        .kind = TC_OBS_VIEW, .node = node, .time_ns = e->now_ns, .text = "", .view = {.view = view, .active = true}};
    call_view(e, &entered, sequence);
}

/* The view in which a statement shows the sender of its message at work. False: it shows none. A relayed statement
 * adds nothing, since it has passed on its signer's own link before, or is forged. */
static bool read_view(const struct tc_engine *e, const struct tc_message *m, const struct tc_statement *s,
                      uint64_t *view)
{
    const struct tc_engine_progress *p = e->progress;
    *view = s->view;
    if (!s->has_view || (p->views_restart && !s->has_sequence))
        return false;
    if (p->step_row != SIZE_MAX)
        return s->type == p->step_row;
    if (s->signer != m->from || (s != m->statements && s->signature.len == 0))
        return false;
    if (s->kind != TC_KIND_VIEW_CHANGE)
        return s->kind == TC_KIND_PROPOSE || s->kind == TC_KIND_VOTE || s->kind == TC_KIND_NEW_VIEW;
    if (p->views_restart) /* a replica begins a round with its round change */
        return !e->protocol->only_complains;
    /* In a chain it gives up the view that it is in. In PBFT it may never have entered the view before. */
    *view = s->view - 1;
    return s->view > 0 && (e->protocol->implies_ancestors || e->protocol->parent_view);
}

/* Whether a correct replica begins a later sequence number with view 0 again. */
static bool shows_restart(const struct tc_engine *e, const struct place *place, const struct tc_statement *s)
{
    return e->protocol->may_restart_views && s->kind == TC_KIND_PROPOSE && s->view == 0 && place->view > 0 &&
           s->has_sequence && s->sequence > place->sequence && !tc_nodeset_has(&e->traitors, s->signer);
}

/* Moves the place on if the statement is later. True: the replica has entered another view by that. */
static bool advance_place(struct tc_engine *e, struct place *place, const struct tc_statement *s, uint64_t view)
{
    struct tc_engine_progress *p = e->progress;
    const uint64_t epoch = s->has_epoch ? s->epoch : place->epoch;
    if (epoch < place->epoch)
        return false;
    const bool is_new_epoch = epoch > place->epoch;
    p->views_restart |= !is_new_epoch && shows_restart(e, place, s);
    if (p->views_restart && !is_new_epoch && s->sequence < place->sequence)
        return false;
    const bool is_new_height = p->views_restart && s->sequence != place->sequence;
    const bool enters = is_new_height || (is_new_epoch ? view != place->view : view > place->view);
    place->epoch = epoch;
    if (s->has_sequence && (is_new_epoch || s->sequence > place->sequence))
        place->sequence = s->sequence;
    if (enters)
        place->view = view;
    return enters;
}

static void follow_views(struct tc_engine *e, struct place *place, const struct tc_message *m)
{
    for (uint32_t i = 0; i < m->statement_count; i++) {
        uint64_t view;
        if (read_view(e, m, &m->statements[i], &view) && advance_place(e, place, &m->statements[i], view))
            call_derived_view(e, m->from, view, place->sequence);
    }
}

/* ---- events ---- */

void tc_engine_progress_observe(struct tc_engine *e, const struct tc_observation *o)
{
    struct place *place = find_place(e, o->node);
    if (o->kind == TC_OBS_EXECUTED) {
        follow_execution(e, o);
    } else if (o->kind == TC_OBS_VIEW && o->view.active) {
        if (place)
            e->progress->logs_views = true;
        call_view(e, o, place && place->next > 0 ? place->next : 1);
    } else if (o->kind == TC_OBS_NODE_UP && o->erased_by && place) {
        *place = (struct place){0};
    }
}

void tc_engine_progress_send(struct tc_engine *e, const struct tc_message *m)
{
    const struct tc_statement *s = m->statements;
    if (e->config.env.cluster)
        tc_leaders_observe(&e->leaders, e->protocol, &e->config.env, s);
    struct place *place = find_tally(e) ? find_place(e, m->from) : NULL;
    if (!place || m->touched)
        return;
    tc_tally_add(find_tally(e), m->from, m);
    if (!e->progress->logs_views)
        follow_views(e, place, m);
    if (s->kind == TC_KIND_REPLY)
        follow_reply(e, place, m);
}

void tc_engine_progress_deliver(struct tc_engine *e, const struct tc_message *m)
{
    if (find_tally(e))
        tc_tally_add(find_tally(e), m->to, m);
}
