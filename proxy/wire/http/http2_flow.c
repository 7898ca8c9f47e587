/* The messages of one direction of a call. Those that the engine has are noted: only when each was sent on or dropped
 * may the end of the stream follow them. */
#include "http2_parts.h"
#include "proxy/base/array.h"
#include "proxy/base/random.h"

#include <stdlib.h>
#include <string.h>

int tc_flow_keep(struct tc_flow *flow, struct tc_flow_message message, struct tc_slice body)
{
    if (!TC_RESERVE(flow->messages, flow->message_size, flow->message_count + 1)) {
        tc_bytes_free(&message.packed);
        return TC_EMEMORY;
    }
    message.hash = tc_random_fold_bytes(1, body);
    flow->messages[flow->message_count++] = message;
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

/* Removes it, and keeps in mind if its frame is compressed: the engine may send it again. */
static void remove_message(struct tc_flow *flow, struct tc_flow_message *message)
{
    if ((message->flags & 1) && message->packed.len == 0)
        flow->packed_kept[flow->packed_next++ % TC_HTTP2_PACKED_KEPT] = message->hash;
    tc_bytes_free(&message->packed);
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

static int append_message(struct tc_flow *flow, bool is_grpc, uint8_t flags, struct tc_slice body)
{
    const uint8_t prefix[5] = {flags, (uint8_t)(body.len >> 24), (uint8_t)(body.len >> 16), (uint8_t)(body.len >> 8),
                               (uint8_t)body.len};
    if (!tc_bytes_reserve(&flow->out, sizeof prefix + body.len))
        return TC_EMEMORY;
    flow->sent++;
    const int failed = is_grpc && tc_bytes_append(&flow->out, (struct tc_slice){prefix, sizeof prefix});
    return failed ? TC_EMEMORY : tc_bytes_append(&flow->out, body);
}

/* Each message of gRPC says whether it is compressed, so a new one need not be. A plain body has its headers' coding.
 */
static int append_new(struct tc_flow *flow, bool is_grpc, uint8_t flags, struct tc_slice body)
{
    if (is_grpc)
        return append_message(flow, true, flags, body);
    flow->sent++;
    return tc_coding_deflate(flow->body.coding, body, &flow->out);
}

int tc_flow_send(struct tc_flow *flow, bool is_grpc, struct tc_slice body)
{
    const uint64_t hash = tc_random_fold_bytes(1, body);
    struct tc_flow_message *message = find_message(flow, hash);
    /* The changed message of a unary call: there is no other. */
    if (!message && flow->has_ended && flow->received == 1 && flow->message_count == 1)
        remove_message(flow, flow->messages);
    if (!message)
        return append_new(flow, is_grpc, was_packed(flow, hash), body);
    const int status = append_message(flow, is_grpc, message->flags,
                                      message->packed.len > 0 ? tc_bytes_slice(&message->packed) : body);
    remove_message(flow, message);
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
