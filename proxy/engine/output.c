/* The output of a step: actions on the world first, then observations and decisions, so that an observation follows the
 * write that it describes. */
#include "instant.h"
#include "internal.h"
#include "proxy/base/array.h"
#include "retain.h"

#include <stdlib.h>
#include <string.h>

#define CHUNK_ITEMS  64
#define RETAINED_MAX (128u << 10) /* bytes of the arena */

void *tc_pool_take(struct tc_pool *pool)
{
    size_t chunk = pool->used / CHUNK_ITEMS;
    if (chunk == pool->chunk_count) {
        uint8_t **chunks = realloc(pool->chunks, (chunk + 1) * sizeof *chunks);
        if (!chunks)
            return NULL;
        pool->chunks = chunks;
        chunks[chunk] = aligned_alloc(TC_POOL_LINE, CHUNK_ITEMS * pool->item_size);
        if (!chunks[chunk])
            return NULL;
        pool->chunk_count++;
    }
    size_t at = pool->used++ % CHUNK_ITEMS;
    return pool->chunks[chunk] + at * pool->item_size;
}

void tc_pool_free(struct tc_pool *pool)
{
    for (size_t i = 0; i < pool->chunk_count; i++)
        free(pool->chunks[i]);
    free(pool->chunks);
    *pool = (struct tc_pool){0};
}

static inline struct tc_action *append_action(struct tc_engine *e, struct tc_action_list *list,
                                              enum tc_action_kind kind)
{
    struct tc_action *action = &e->scratch_action;
    if (!TC_RESERVE(list->items, list->size, list->count + 1))
        e->out_of_memory = true;
    else
        action = &list->items[list->count++];
    *action = (struct tc_action){.kind = kind};
    return action;
}

struct tc_action *tc_engine_add_action(struct tc_engine *e, enum tc_action_kind kind)
{
    return append_action(e, &e->acts, kind);
}

struct tc_action *tc_engine_add_later_action(struct tc_engine *e, enum tc_action_kind kind)
{
    return append_action(e, &e->later, kind);
}

#define OF_KIND offsetof(struct tc_observation, message) /* offset of the fields that only some kinds have */

/* Sets the fields that all kinds have; the caller sets or zeroes the others. */
static inline struct tc_observation *create_observation(struct tc_engine *e, enum tc_observation_kind kind,
                                                        uint16_t node, uint16_t peer)
{
    struct tc_observation *o = tc_pool_take(&e->observations);
    if (!o) {
        e->out_of_memory = true;
        o = &e->scratch_observation;
    }
    o->kind = kind;
    o->time_ns = e->now_ns;
    o->id = ++e->next_observation;
    o->node = node;
    o->peer = peer;
    o->incarnation = node < TC_NODES_MAX ? e->incarnation[node] : 0;
    o->is_gap = false;
    o->not_carried = false;
    o->asked = e->asked_kinds;
    e->asked_kinds = 0;
    o->gap_since_ns = 0;
    o->text = "";
    append_action(e, &e->later, TC_ACT_OBSERVE)->observation = o;
    return o;
}

struct tc_observation *tc_engine_observe(struct tc_engine *e, enum tc_observation_kind kind, uint16_t node,
                                         uint16_t peer)
{
    struct tc_observation *o = create_observation(e, kind, node, peer);
    memset((uint8_t *)o + OF_KIND, 0, sizeof *o - OF_KIND);
    return o;
}

struct tc_observation *tc_engine_observe_frame(struct tc_engine *e, const struct tc_message *m, bool sent,
                                               bool delivered)
{
    struct tc_observation *o = create_observation(e, TC_OBS_MESSAGE, sent ? m->from : m->to, sent ? m->to : m->from);
    o->message.message = m;
    o->message.sent = sent;
    o->message.delivered = delivered;
    return o;
}

struct tc_observation *tc_engine_overflow(struct tc_engine *e, uint16_t node, uint16_t peer, const char *text)
{
    struct tc_observation *o = tc_engine_observe(e, TC_OBS_OVERFLOW, node, peer);
    e->stats.overflows++;
    o->text = text;
    return o;
}

/* True if both slices are adjacent in the event's bytes. */
static bool is_adjacent(const struct tc_engine *e, struct tc_slice last, struct tc_slice bytes)
{
    return last.data + last.len == bytes.data && (uintptr_t)last.data >= (uintptr_t)e->event_bytes.data &&
           (uintptr_t)bytes.data + bytes.len <= (uintptr_t)e->event_bytes.data + e->event_bytes.len;
}

void tc_engine_write(struct tc_engine *e, uint32_t conn, struct tc_slice bytes)
{
    struct tc_pair *pair = tc_engine_pair(e, conn);
    if (pair && bytes.len > 0)
        tc_engine_write_pair(e, pair, conn, bytes);
}

void tc_engine_end_split(struct tc_engine *e, uint32_t conn)
{
    const struct tc_split split = e->split;
    if (!split.frames || split.conn >> 1 != conn >> 1)
        return;
    e->split.frames = NULL;
    if (split.passed == split.count)
        tc_engine_write(e, split.conn, split.whole);
    for (size_t i = 0; split.passed < split.count && i < split.passed; i++)
        tc_engine_write(e, split.conn, split.frames[i]);
}

/* True if the write waits, since it is that of the next message of a frame. Any other write ends the waiting. */
static bool postpone_write(struct tc_engine *e, uint32_t conn, struct tc_slice bytes)
{
    struct tc_split *split = &e->split;
    if (conn != split->conn)
        return false;
    if (split->passed < split->count && split->frames[split->passed].data == bytes.data) {
        split->passed++;
        return true;
    }
    tc_engine_end_split(e, conn);
    return false;
}

void tc_engine_write_pair(struct tc_engine *e, struct tc_pair *pair, uint32_t conn, struct tc_slice bytes)
{
    if (e->split.frames && postpone_write(e, conn, bytes))
        return;
    struct tc_lane *lane = &pair->lanes[TC_CONN_PEER(conn) & 1];
    e->stats.bytes += pair->carriage == TC_CARRY_SERVICE ? 0 : bytes.len;
    if (pair->is_postponed && (conn & 1) == 1)
        tc_engine_whole_dial(e, conn, pair);
    if (pair->transport) {
        tc_engine_transport_send(e, conn, pair, bytes);
        return;
    }
    if (lane->write_step == e->step && lane->write_action < e->acts.count) {
        struct tc_slice *last = &e->acts.items[lane->write_action].bytes;
        if (is_adjacent(e, *last, bytes)) {
            last->len += bytes.len;
            return;
        }
    }
    lane->write_step = e->step;
    lane->write_action = e->acts.count;
    struct tc_action *action = tc_engine_add_action(e, TC_ACT_WRITE);
    action->conn = conn;
    action->bytes = bytes;
}

void tc_engine_resolve(struct tc_engine *e, const struct tc_decision *decision)
{
    const bool is_end = tc_action_has(decision->verb, TC_ENDS_FAULT);
    if (is_end)
        tc_engine_instant_undo(e, decision);
    if (tc_engine_instant_keep(e, decision))
        return;
    struct tc_decision *copy = tc_pool_take(&e->decisions);
    if (!copy) {
        e->out_of_memory = true;
        return;
    }
    *copy = *decision;
    copy->effective &= !copy->is_undone;
    e->stats.effective[copy->verb] += copy->effective;
    e->faults.effective += copy->effective && !is_end && copy->verb != TC_RELEASE;
    append_action(e, &e->later, TC_ACT_DECISION)->decision = copy;
}

void *tc_engine_copy(const void *bytes, size_t len)
{
    void *copy = malloc(len);
    if (copy)
        memcpy(copy, bytes, len);
    return copy;
}

void tc_engine_retire(struct tc_engine *e, void *memory)
{
    if (!memory)
        return;
    if (!TC_RESERVE(e->retired, e->retired_size,
                    e->retired_count + 1)) { /* leaked, because an action may still point to it; the run ends anyway */
        e->out_of_memory = true;
        return;
    }
    e->retired[e->retired_count++] = memory;
}

void tc_engine_output_begin(struct tc_engine *e)
{
    e->step++;
    e->acts.count = 0;
    e->later.count = TC_LATER_FIRST;
    e->decisions.used = 0;
    for (size_t i = 0; i < e->popped_count; i++)
        tc_schedule_release(e->schedule, &e->popped[i]);
    e->popped_count = 0;
    for (size_t i = 0; i < e->retired_count; i++)
        free(e->retired[i]);
    e->retired_count = 0;
    if (!e->is_retained) {
        e->observations.used = 0;
        tc_arena_reset(&e->arena);
    }
    e->is_retained = false;
}

bool tc_engine_retain(struct tc_engine *e)
{
    /* The cache of broadcasts has arenas of its own, which any step may reset. */
    e->is_retained = !e->config.broadcasts && e->arena._total <= RETAINED_MAX;
    return e->is_retained;
}

/* Joins both lists. A full step has a few hundred observations but only a few actions on the world, so these are copied
 * in front of the observations, if the space reserved there suffices. */
static struct tc_action *join_actions(struct tc_engine *e, size_t later)
{
    const struct tc_action_list *acts = &e->acts;
    if (later == 0)
        return acts->items;
    struct tc_action *first = e->later.items + TC_LATER_FIRST;
    if (acts->count == 0)
        return first;
    if (acts->count <= TC_LATER_FIRST)
        return memcpy(first - acts->count, acts->items, acts->count * sizeof *first);
    if (!TC_RESERVE(e->acts.items, e->acts.size, acts->count + later)) {
        e->out_of_memory = true;
        return NULL;
    }
    memcpy(acts->items + acts->count, first, later * sizeof *first);
    return acts->items;
}

int tc_engine_output_end(struct tc_engine *e, struct tc_actions *out)
{
    if (e->sealing_count > 0)
        tc_engine_transport_flush_all(e);
    const size_t later = e->later.count - TC_LATER_FIRST;
    struct tc_action *items = join_actions(e, later);
    if (e->out_of_memory) {
        *out = (struct tc_actions){NULL, 0};
        return TC_EMEMORY;
    }
    *out = (struct tc_actions){items, e->acts.count + later};
    return 0;
}
