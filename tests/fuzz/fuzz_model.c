/* Arbitrary bytes for a node of a model: as a record of its disk, as a frame, and as the body of a validly signed
 * message. The first byte chooses. The node may refuse them; it never fails on a message, and what it echoes of one is
 * accepted by another node. */
#include "lua/host/config/protocol_file.h"
#include "proxy/protocol/registry/registry.h"
#include "proxy/protocol/wire.h"
#include "proxy/worlds/sim/sim.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const struct tc_replica_class *class;

static int step(struct tc_replica *node, enum tc_replica_event_kind kind, struct tc_slice bytes, struct tc_outputs *out)
{
    return class->step(node, &(struct tc_replica_event){.kind = kind, .peer = 2, .bytes = bytes}, out);
}

static void echo_frame(struct tc_replica *node, struct tc_replica *other, struct tc_slice frame)
{
    struct tc_outputs sent, answered;
    if (step(node, TC_REPLICA_START, (struct tc_slice){0}, &sent) != 0 ||
        step(other, TC_REPLICA_START, (struct tc_slice){0}, &sent) != 0 ||
        step(node, TC_REPLICA_FRAME, frame, &sent) != 0)
        abort();
    for (size_t i = 0; i < sent.count; i++)
        if (sent.items[i].kind == TC_OUT_SEND && (step(other, TC_REPLICA_FRAME, sent.items[i].bytes, &answered) != 0 ||
                                                  answered.count == 0 || answered.items[0].kind == TC_OUT_OBSERVE))
            abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct tc_cluster cluster = {.n = 4};
    static struct tc_protocol_env env = {.cluster = &cluster};
    struct tc_error err = {0};
    struct tc_outputs outputs;
    struct tc_arena arena;
    if (!class) {
        tc_cluster_defaults(&cluster);
        env.keys = tc_keyring_new(TC_SCHEME_KEYED_HASH);
        if (tc_protocol_file_load(TC_SOURCE_LUA_DIR, TC_SOURCE_DIR "/tests/families/echo.lua", "", &env.protocol,
                                  &err) ||
            tc_sim_keys(env.keys, &cluster, 1))
            abort();
        class = tc_replica_find(env.protocol->name);
    }
    if (size == 0)
        return 0;
    struct tc_replica *node = class->create(&(struct tc_replica_config){.id = 0, .env = env}, &err);
    struct tc_replica *other = class->create(&(struct tc_replica_config){.id = 1, .env = env}, &err);
    struct tc_slice bytes = {data + 1, size - 1};
    Wire__Envelope envelope = WIRE__ENVELOPE__INIT;
    envelope.type = data[0] % 8;
    envelope.sender = 1;
    envelope.body = tc_wire_binary(bytes);
    tc_arena_init(&arena, 2 * (size_t)TC_FRAME_MAX);
    if (envelope.type == 0)
        (void)step(node, TC_REPLICA_RECORD, bytes, &outputs);
    else if (envelope.type == 7 ||
             (tc_wire_sign(&env, &envelope, &arena) == 0 && tc_wire_pack(&envelope, &arena, &bytes) == 0))
        echo_frame(node, other, bytes);
    tc_arena_free(&arena);
    class->destroy(node);
    class->destroy(other);
    return 0;
}
