/* Messages on hold: a script withholds them under a name and releases them by it. Later messages overtake them. */
#include "internal.h"
#include "proxy/base/array.h"
#include "stream.h"

#include <stdlib.h>
#include <string.h>

#define NO_NAME UINT32_MAX

/* Index of the name, added if `enter` and it is new; NO_NAME if the table is full or the name too long. */
static uint32_t find_hold_name(struct tc_engine *e, const char *name, bool enter)
{
    for (uint32_t i = 0; i < e->hold_name_count; i++)
        if (strcmp(e->hold_names[i], name) == 0)
            return i;
    size_t len = strlen(name);
    if (!enter || e->hold_name_count == TC_HOLD_NAMES_MAX || len >= TC_NAME_MAX)
        return NO_NAME;
    memcpy(e->hold_names[e->hold_name_count], name, len + 1);
    return e->hold_name_count++;
}

static bool reserve_held(struct tc_engine *e, size_t len)
{
    if (e->held_count >= e->config.schedule_items_max || len > e->config.schedule_bytes_max - e->held_bytes)
        return false;
    const bool has_room = TC_RESERVE(e->held, e->held_size, e->held_count + 1);
    e->out_of_memory |= !has_room;
    return has_room;
}

bool tc_engine_hold(struct tc_engine *e, uint32_t conn, const struct tc_message *m, const struct tc_verdict *verdict,
                    const struct tc_decision *decision)
{
    uint32_t name = find_hold_name(e, verdict->hold_name ? verdict->hold_name : "", true);
    uint8_t *bytes = NULL;
    uint32_t pending = 0;
    const bool is_answer =
        verdict->hold_name && strcmp(verdict->hold_name, TC_HOLD_ANSWER) == 0 && tc_engine_is_answer(e, m);
    if (name == NO_NAME || !reserve_held(e, m->frame.len))
        goto full;
    bytes = tc_engine_copy(m->frame.data, m->frame.len);
    if (!bytes) {
        e->out_of_memory = true;
        return false;
    }
    pending = tc_engine_add_pending(e, decision, TC_WAIT_DELIVERY, 1);
    if (!pending)
        goto full;
    e->held[e->held_count++] = (struct tc_held){.conn = conn,
                                                .from = m->from,
                                                .to = m->to,
                                                .key = m->key,
                                                .occurrence = m->occurrence,
                                                .pending = pending,
                                                .name = name,
                                                .is_answer = is_answer,
                                                .bytes = bytes,
                                                .len = m->frame.len};
    e->held_bytes += m->frame.len;
    tc_engine_lane(e, conn)->held += m->frame.len;
    tc_engine_lane(e, conn)->answers_held += is_answer;
    return true;
full:
    free(bytes);
    tc_engine_overflow(e, m->from, m->to, "no room to hold a message, or too many names: it passed");
    return false;
}

bool tc_engine_hold_behind(struct tc_engine *e, uint32_t conn, struct tc_slice bytes)
{
    struct tc_lane *lane = tc_engine_lane(e, conn);
    size_t last = e->held_count - 1;
    while (e->held[last].conn != conn || !e->held[last].is_chunk)
        last--;
    const uint32_t name = e->held[last].name;
    if (!reserve_held(e, bytes.len)) {
        tc_engine_overflow(e, lane->from, lane->to, "no room for the bytes behind a hold: the connection was reset");
        return false;
    }
    uint8_t *copy = tc_engine_copy(bytes.data, bytes.len);
    e->out_of_memory |= !copy;
    if (!copy)
        return false;
    e->held[e->held_count++] =
        (struct tc_held){.conn = conn, .name = name, .is_chunk = true, .bytes = copy, .len = bytes.len};
    e->held_bytes += bytes.len;
    lane->held += bytes.len;
    lane->chunks_held++;
    return true;
}

/* Subtracts the message from the counters; its bytes are valid until the next step. */
static void uncount_held(struct tc_engine *e, const struct tc_held *held)
{
    e->held_bytes -= held->len;
    struct tc_lane *lane = tc_engine_lane(e, held->conn);
    if (lane) {
        lane->held -= held->len;
        lane->chunks_held -= held->is_chunk;
        lane->answers_held -= held->is_answer;
        lane->was_held |= held->is_chunk || held->is_answer || e->protocol->is_whole_connection;
    }
    tc_engine_retire(e, held->bytes);
}

/* A FIN may have waited for what was on hold, or the sender. */
static void update_lanes(struct tc_engine *e)
{
    for (uint32_t conn = 0; conn < 2 * e->pair_count; conn++) {
        struct tc_lane *lane = tc_engine_lane(e, conn);
        if (!lane || !lane->was_held)
            continue;
        lane->was_held = false;
        tc_engine_update_lane(e, conn);
    }
}

static bool forward_held(struct tc_engine *e, const struct tc_held *held)
{
    const struct tc_lane *lane = tc_engine_lane(e, held->conn);
    struct tc_slice frame = {held->bytes, held->len};
    if (!lane || lane->closed) {
        tc_engine_resolve_pending(e, held->pending, true);
        return false;
    }
    if (tc_engine_must_wait(e, held->conn, frame) || tc_arena_used(&e->arena) >= TC_STEP_BACKLOG_MAX) {
        const uint64_t flags = held->is_chunk ? TC_ITEM_RAW : (uint64_t)held->occurrence << 32;
        bool put = tc_engine_queue_bytes(e, held->conn, frame, flags, held->pending);
        if (!put)
            tc_engine_resolve_pending(e, held->pending, true);
        return put;
    }
    tc_engine_write(e, TC_CONN_PEER(held->conn), frame);
    const bool is_observed = e->config.observe && !held->is_chunk;
    struct tc_message *m = is_observed ? tc_engine_decode(e, lane, held->conn, frame, false) : NULL;
    if (m) {
        m->occurrence = held->occurrence;
        tc_engine_observe_message(e, m, false, true);
    }
    tc_engine_count_delivery(e, held->pending, true);
    return true;
}

uint32_t tc_engine_take_answer(struct tc_engine *e, uint16_t from, uint16_t to, struct tc_slice *frame)
{
    for (size_t i = find_hold_name(e, TC_HOLD_ANSWER, false) == NO_NAME ? 0 : e->held_count; i-- > 0;) {
        const struct tc_held held = e->held[i];
        if (!held.is_answer || held.from != from || held.to != to)
            continue;
        memmove(&e->held[i], &e->held[i + 1], (--e->held_count - i) * sizeof held);
        tc_engine_resolve_pending(e, held.pending, true);
        uncount_held(e, &held);
        *frame = (struct tc_slice){held.bytes, held.len};
        return held.conn;
    }
    return UINT32_MAX;
}

bool tc_engine_get_held(void *engine, size_t index, struct tc_held_message *out)
{
    const struct tc_engine *e = engine;
    if (index >= e->held_count)
        return false;
    const struct tc_held *held = &e->held[index];
    *out = (struct tc_held_message){.name = e->hold_names[held->name],
                                    .from = held->from,
                                    .to = held->to,
                                    .occurrence = held->occurrence,
                                    .key = held->key,
                                    .frame = {held->bytes, held->len}};
    return true;
}

/* Bytes that are not decoded must stay in order, so they are never selected singly. */
static bool is_selected(struct tc_engine *e, size_t index, struct tc_slice ids)
{
    struct tc_held_message held;
    uint8_t id[TC_HELD_ID_SIZE];
    if (ids.len == 0)
        return true;
    if (e->held[index].is_chunk || !tc_engine_get_held(e, index, &held))
        return false;
    tc_held_id(&held, id);
    for (size_t low = 0, high = ids.len / sizeof id; low < high;) {
        const size_t middle = low + (high - low) / 2;
        const int order = memcmp(id, ids.data + middle * sizeof id, sizeof id);
        if (order == 0)
            return true;
        low = order > 0 ? middle + 1 : low;
        high = order < 0 ? middle : high;
    }
    return false;
}

/* Forwards what is on hold under the name with this index (NO_NAME: any) and has one of the ids (none: any); `chunks`:
 * only bytes that are not decoded. */
static uint32_t release_held(struct tc_engine *e, uint32_t name, struct tc_slice ids, bool chunks)
{
    uint32_t released = 0;
    size_t kept = 0;
    for (size_t i = 0; i < e->held_count; i++) {
        if ((name != NO_NAME && e->held[i].name != name) || (chunks && !e->held[i].is_chunk) ||
            !is_selected(e, i, ids)) {
            e->held[kept++] = e->held[i];
            continue;
        }
        released += forward_held(e, &e->held[i]);
        uncount_held(e, &e->held[i]);
    }
    e->held_count = kept;
    update_lanes(e);
    return released;
}

uint32_t tc_engine_release(struct tc_engine *e, const struct tc_op *op)
{
    const uint32_t index = op->name ? find_hold_name(e, op->name, false) : NO_NAME;
    return op->name && index == NO_NAME ? 0 : release_held(e, index, op->frame, false);
}

bool tc_engine_is_only_late(const char *hold_name)
{
    return strcmp(hold_name, TC_HOLD_RELAYED) == 0 || strncmp(hold_name, TC_HOLD_LATE, strlen(TC_HOLD_LATE)) == 0;
}

void tc_engine_release_chunks(struct tc_engine *e)
{
    release_held(e, NO_NAME, (struct tc_slice){NULL, 0}, true);
}

/* A message that was withheld and then dropped never reached its receiver, so the hold took effect. */
void tc_engine_drop_held(struct tc_engine *e, uint32_t conn)
{
    size_t kept = 0;
    for (size_t i = 0; i < e->held_count; i++) {
        if (conn != UINT32_MAX && e->held[i].conn != conn) {
            e->held[kept++] = e->held[i];
            continue;
        }
        tc_engine_resolve_pending(e, e->held[i].pending, true);
        tc_engine_transport_drop(e, e->held[i].conn, (struct tc_slice){e->held[i].bytes, e->held[i].len});
        uncount_held(e, &e->held[i]);
    }
    e->held_count = kept;
    if (conn == UINT32_MAX)
        update_lanes(e);
}
