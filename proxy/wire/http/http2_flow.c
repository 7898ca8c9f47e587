/* The messages of one direction of a call. Those that the engine has are noted: only when each was sent on or dropped
 * may the end of the stream follow them. */
#include "http2_parts.h"
#include "proxy/base/random.h"

#include <stdlib.h>
#include <string.h>

int tc_flow_keep(struct tc_flow *flow, struct tc_slice body, bool is_packed, bool is_long)
{
    if (flow->message_count == flow->message_size) {
        const size_t size = flow->message_size ? flow->message_size * 2 : 4;
        struct tc_flow_message *messages = realloc(flow->messages, size * sizeof *messages);
        if (!messages)
            return TC_EMEMORY;
        flow->messages = messages;
        flow->message_size = size;
    }
    struct tc_flow_message *kept = &flow->messages[flow->message_count];
    /* The frame of a long message has no body. */
    *kept = (struct tc_flow_message){.hash = tc_random_fold_bytes(1, is_long ? (struct tc_slice){NULL, 0} : body),
                                     .is_packed = is_packed};
    if (is_long && tc_bytes_append(&kept->whole, body))
        return TC_EMEMORY;
    flow->message_count++;
    flow->received++;
    return 0;
}

static struct tc_flow_message *find_message(struct tc_flow *flow, uint64_t hash)
{
    for (size_t i = 0; i < flow->message_count; i++)
        if (flow->messages[i].hash == hash)
            return &flow->messages[i];
    return NULL;
}

bool tc_flow_has(struct tc_flow *flow, struct tc_slice body)
{
    return find_message(flow, tc_random_fold_bytes(1, body)) != NULL;
}

/* Removes it, and keeps in mind that it was compressed: the engine may send it again. */
static void remove_message(struct tc_flow *flow, struct tc_flow_message *message)
{
    if (message->is_packed)
        flow->packed_kept[flow->packed_next++ % TC_HTTP2_PACKED_KEPT] = message->hash;
    tc_bytes_free(&message->whole);
    flow->message_count--;
    memmove(message, message + 1, (size_t)(flow->messages + flow->message_count - message) * sizeof *message);
}

bool tc_flow_resolve(struct tc_flow *flow, struct tc_slice body)
{
    struct tc_flow_message *message = find_message(flow, tc_random_fold_bytes(1, body));
    if (message)
        remove_message(flow, message);
    return message != NULL;
}

static bool was_packed(const struct tc_flow *flow, uint64_t hash)
{
    for (size_t i = 0; i < TC_HTTP2_PACKED_KEPT; i++)
        if (flow->packed_kept[i] == hash)
            return hash != 0;
    return false;
}

static int append_message(struct tc_flow *flow, bool is_grpc, bool is_packed, struct tc_slice body)
{
    const uint8_t prefix[5] = {is_packed, (uint8_t)(body.len >> 24), (uint8_t)(body.len >> 16),
                               (uint8_t)(body.len >> 8), (uint8_t)body.len};
    if (!tc_bytes_reserve(&flow->out, sizeof prefix + body.len))
        return TC_EMEMORY;
    flow->sent++;
    const int failed = is_grpc && tc_bytes_append(&flow->out, (struct tc_slice){prefix, sizeof prefix});
    return failed ? TC_EMEMORY : tc_bytes_append(&flow->out, body);
}

int tc_flow_send(struct tc_flow *flow, bool is_grpc, struct tc_slice body, uint64_t *long_len)
{
    const uint64_t hash = tc_random_fold_bytes(1, body);
    struct tc_flow_message *message = find_message(flow, hash);
    *long_len = 0;
    /* The changed message of a unary call: there is no other. */
    if (!message && flow->has_ended && flow->received == 1 && flow->message_count == 1) {
        remove_message(flow, flow->messages);
        return append_message(flow, is_grpc, false, body);
    }
    if (!message)
        return append_message(flow, is_grpc, was_packed(flow, hash), body);
    struct tc_bytes whole = message->whole;
    const bool is_packed = message->is_packed;
    message->whole = (struct tc_bytes){0};
    remove_message(flow, message);
    *long_len = whole.len;
    const int status = append_message(flow, is_grpc, is_packed, whole.len > 0 ? tc_bytes_slice(&whole) : body);
    tc_bytes_free(&whole);
    return status;
}

void tc_flow_forget(struct tc_flow *flow)
{
    while (flow->message_count > 0)
        remove_message(flow, &flow->messages[flow->message_count - 1]);
}

void tc_flow_free(struct tc_flow *flow)
{
    tc_flow_forget(flow);
    free(flow->messages);
    tc_headers_free(&flow->head);
    tc_headers_free(&flow->trailers);
    tc_bytes_free(&flow->in);
    tc_bytes_free(&flow->out);
}
