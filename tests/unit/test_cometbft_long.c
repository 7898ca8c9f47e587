/* Messages that are longer than a frame, as in block sync: they are forwarded whole, in order on their channel and
 * undecoded. A script decides about each as a whole, and the bytes that wait for it are bounded. */
#include "cometbft_fixture.h"

#include "proxy/base/cursor.h"
#include "proxy/engine/engine.h"
#include "proxy/wire/cometbft/protocol.h"

#define LONG_BYTES  ((size_t)5 << 20)
#define BLOCKS      0x40
#define VOTES       0x22
#define PIECE_BYTES ((size_t)60 << 10) /* in one read */

struct world {
    struct tc_cluster cluster;
    struct tc_protocol_env env;
    struct tc_ledger ledger;
    struct tc_handler handler;
    struct tc_engine *e;
    struct node nodes[2]; /* node 0 connects to node 1 */
    uint64_t now_ns;
    enum tc_verb verb; /* the script's verdict for each message that cannot be decoded */
    uint64_t delay_ns;
    unsigned asked, notes, overflows;
    char note[200], broken[200];
};

static int answer(void *self, const struct tc_call *call, struct tc_plan *plan, struct tc_error *err)
{
    struct world *w = self;
    if (call->kind != TC_CALL_MESSAGE || call->message->decoded || call->message->frame.data[4] == VOTES)
        return 0;
    w->asked++;
    plan->verdict.verb = w->verb;
    plan->verdict.delay_ns = w->delay_ns;
    plan->verdict.duplicates = w->verb == TC_DUPLICATE;
    return 0;
}

static int configure(void *self, struct tc_transport_config *config, struct tc_error *err)
{
    const struct world *w = self;
    memset(config->secret, 5, sizeof config->secret);
    config->packet_bytes_max[1] = 10240;
    set_identities(config, w->nodes);
    return 0;
}

static void step(struct world *w, struct tc_event event)
{
    struct tc_actions acts;
    struct tc_error err = {0};
    event.now_ns = w->now_ns += 1000;
    assert_int_equal(tc_engine_step(w->e, &event, &acts), 0);
    for (size_t i = 0; i < acts.count; i++) {
        const struct tc_action *a = &acts.items[i];
        if (a->kind == TC_ACT_WRITE) {
            struct node *node = &w->nodes[a->conn & 1];
            assert_int_equal(tc_secret_receive(&node->secret, a->bytes, &node->wire, &node->plain, &err), 0);
            assert_int_equal(
                tc_mconnection_receive(&node->packets, tc_bytes_slice(&node->plain), &node->out, &node->frames, &err),
                0);
            node->plain.len = 0;
        }
        if (a->kind != TC_ACT_OBSERVE)
            continue;
        w->overflows += a->observation->kind == TC_OBS_OVERFLOW;
        if (a->observation->kind == TC_OBS_BROKEN)
            snprintf(w->broken, sizeof w->broken, "%s", a->observation->text);
        if (a->observation->kind == TC_OBS_NOTE) {
            w->notes++;
            snprintf(w->note, sizeof w->note, "%s", a->observation->text);
        }
    }
}

/* Passes the nodes' bytes to the engine in pieces, like reads from a socket. */
static void exchange_with_engine(struct world *w)
{
    while (w->nodes[0].wire.len + w->nodes[1].wire.len > 0) {
        const uint32_t side = w->nodes[0].wire.len > 0 ? 0 : 1;
        struct tc_bytes wire = w->nodes[side].wire;
        w->nodes[side].wire = (struct tc_bytes){0};
        for (size_t at = 0; at < wire.len && !w->broken[0]; at += PIECE_BYTES) {
            const size_t len = wire.len - at < PIECE_BYTES ? wire.len - at : PIECE_BYTES;
            step(w, (struct tc_event){.kind = TC_EV_BYTES, .conn = side, .bytes = {wire.data + at, len}});
        }
        tc_bytes_free(&wire);
    }
}

static void send_frame(struct world *w, struct tc_bytes *frame, uint32_t side)
{
    node_send(&w->nodes[side], frame);
    tc_bytes_free(frame);
    exchange_with_engine(w);
}

static size_t varint_size(size_t value)
{
    return value < 128 ? 1 : 1 + varint_size(value >> 7);
}

/* One packet as a node with a payload size of 10240 writes it. */
static void put_packet(struct tc_bytes *packets, uint8_t channel, struct tc_slice data, bool last)
{
    const size_t body = 2 + 2 * last + 1 + varint_size(data.len) + data.len;
    uint8_t head[32];
    struct tc_writer w = tc_writer_into(head, sizeof head);
    tc_writer_varint(&w, 1 + varint_size(body) + body);
    tc_writer_u8(&w, 0x1a);
    tc_writer_varint(&w, body);
    tc_writer_u8(&w, 0x08);
    tc_writer_u8(&w, channel);
    if (last) {
        tc_writer_u8(&w, 0x10);
        tc_writer_u8(&w, 1);
    }
    tc_writer_u8(&w, 0x1a);
    tc_writer_varint(&w, data.len);
    assert_int_equal(tc_bytes_append(packets, tc_writer_bytes(&w)), 0);
    assert_int_equal(tc_bytes_append(packets, data), 0);
}

/* Sends `len` bytes of a message of node 0, each `fill`; `last`: the message ends there. */
static void send_block(struct world *w, uint8_t fill, size_t len, bool last)
{
    struct tc_bytes packets = {0};
    uint8_t data[10240];
    memset(data, fill, sizeof data);
    for (size_t take; len > 0; len -= take) {
        take = len < sizeof data ? len : sizeof data;
        put_packet(&packets, BLOCKS, (struct tc_slice){data, take}, last && take == len);
    }
    assert_int_equal(tc_secret_seal(&w->nodes[0].secret, tc_bytes_slice(&packets), &w->nodes[0].wire), 0);
    tc_bytes_free(&packets);
    exchange_with_engine(w);
}

/* Checks the k-th long message that node 1 received: its length, and that each byte is `fill`. */
static void check_block(const struct world *w, unsigned k, uint8_t fill, size_t len, bool ended)
{
    const struct tc_long *l = w->nodes[1].packets.longs;
    for (; k > 0; k--) {
        assert_non_null(l);
        l = l->next;
    }
    assert_non_null(l);
    assert_int_equal(l->channel, BLOCKS);
    assert_int_equal(l->ended, ended);
    if (ended)
        assert_int_equal(l->len, len);
    else
        assert_in_range(l->len, len - 2 * 10240, len);
    for (size_t i = 0; i < l->bytes.len; i++)
        if (l->bytes.data[i] != fill)
            fail_msg("byte %zu is %02x", i, l->bytes.data[i]);
}

static struct world *open_world(enum tc_verb verb)
{
    struct world *w = calloc(1, sizeof *w);
    assert_non_null(w);
    strcpy(w->cluster.id, "test-chain");
    w->cluster.n = 4;
    w->cluster.f = 1;
    w->verb = verb;
    w->env = (struct tc_protocol_env){.cluster = &w->cluster, .keys = tc_keyring_new(TC_SCHEME_ED25519)};
    w->ledger.traitors_max = 1;
    w->handler = (struct tc_handler){.self = w, .name = "test", .kinds = ~0u, .calls = ~0u, .call = answer};
    const struct tc_engine_config config = {.protocol = &tc_cometbft,
                                            .env = w->env,
                                            .transport = {&tc_link_transport, w, configure},
                                            .handler = &w->handler,
                                            .ledger = &w->ledger,
                                            .seed = 1,
                                            .observe = true};
    w->e = tc_engine_new(&config);
    assert_non_null(w->e);
    for (uint32_t side = 0; side < 2; side++)
        node_open(&w->nodes[side], (uint8_t)(side + 1));
    step(w, (struct tc_event){.kind = TC_EV_ACCEPTED, .conn = 0, .from = 0, .to = 1, .generation = 1});
    step(w, (struct tc_event){.kind = TC_EV_DIALLED, .conn = 1});
    exchange_with_engine(w);
    for (uint32_t side = 0; side < 2; side++) {
        struct tc_bytes info = node_info(&w->nodes[side]);
        send_frame(w, &info, side);
    }
    step(w, (struct tc_event){.kind = TC_EV_PHASE, .phase = TC_RUN_DURING});
    w->nodes[0].frames.len = w->nodes[1].frames.len = 0;
    w->notes = w->asked = 0;
    return w;
}

static void close_world(struct world *w)
{
    for (int side = 0; side < 2; side++)
        node_close(&w->nodes[side]);
    tc_engine_free(w->e);
    tc_keyring_free(w->env.keys);
    free(w);
}

static void send_vote(struct world *w)
{
    struct tc_bytes vote = make_frame(VOTES, 150);
    send_frame(w, &vote, 0);
}

/* Counts the votes that node 1 received. Its other frames stand for long messages. */
static unsigned count_votes(const struct world *w)
{
    struct tc_slice rest = tc_bytes_slice(&w->nodes[1].frames);
    unsigned count = 0;
    for (int64_t len; (len = tc_mconnection_frame(rest)) > 0; rest.data += len, rest.len -= (size_t)len)
        count += rest.data[4] == VOTES && len == 155;
    assert_int_equal(rest.len, 0);
    return count;
}

/* A long message is forwarded while it arrives; votes are forwarded in between, and the next long message follows. */
static void test_long_message_is_forwarded_while_it_arrives(void **state)
{
    struct world *w = open_world(TC_FORWARD);
    send_block(w, 7, LONG_BYTES, false);
    check_block(w, 0, 7, LONG_BYTES, false);
    send_vote(w);
    assert_int_equal(count_votes(w), 1);
    send_block(w, 7, LONG_BYTES, true);
    check_block(w, 0, 7, 2 * LONG_BYTES, true);
    assert_int_equal(w->notes, 1);
    assert_non_null(strstr(w->note, "0 → 1: a message of 10485760 bytes"));
    send_block(w, 8, LONG_BYTES, true);
    check_block(w, 1, 8, LONG_BYTES, true);
    assert_int_equal(w->notes, 1); /* one note a connection */
    assert_int_equal(w->asked, 2);
    assert_int_equal(w->overflows, 0);
    assert_string_equal(w->broken, "");
    close_world(w);
}

/* A dropped message is dropped completely, and the next one on the channel is complete. */
static void test_long_message_is_dropped_whole(void **state)
{
    struct world *w = open_world(TC_DROP);
    for (int i = 0; i < 16; i++) /* more than the limit: dropped messages do not count */
        send_block(w, 7, LONG_BYTES, true);
    send_block(w, 7, LONG_BYTES, false);
    w->verb = TC_FORWARD;
    send_block(w, 7, LONG_BYTES, true);
    assert_null(w->nodes[1].packets.longs);
    assert_int_equal(w->notes, 0);
    send_block(w, 9, LONG_BYTES, true);
    send_vote(w);
    check_block(w, 0, 9, LONG_BYTES, true);
    assert_int_equal(count_votes(w), 1);
    assert_string_equal(w->broken, "");
    close_world(w);
}

/* A long message cannot be duplicated: that is reported, and the message is forwarded once. */
static void test_long_message_is_not_duplicated(void **state)
{
    struct world *w = open_world(TC_DUPLICATE);
    send_block(w, 7, LONG_BYTES, true);
    check_block(w, 0, 7, LONG_BYTES, true);
    assert_null(w->nodes[1].packets.longs->next);
    assert_int_equal(w->notes, 2);
    close_world(w);
}

static void wait_until_due(struct world *w)
{
    w->now_ns += w->delay_ns;
    step(w, (struct tc_event){.kind = TC_EV_TIMER});
}

static void test_long_message_is_delayed(void **state)
{
    struct world *w = open_world(TC_DELAY);
    w->delay_ns = 1000000000;
    send_block(w, 1, LONG_BYTES, true);
    send_block(w, 2, LONG_BYTES, false);
    assert_null(w->nodes[1].packets.longs);
    wait_until_due(w);
    check_block(w, 0, 1, LONG_BYTES, true);
    check_block(w, 1, 2, LONG_BYTES, false);
    send_block(w, 2, LONG_BYTES, true);
    check_block(w, 1, 2, 2 * LONG_BYTES, true);
    assert_string_equal(w->broken, "");
    close_world(w);
}

/* A script cannot make turncoat hold an unlimited number of bytes: the connection ends, with an observation. */
static void test_delayed_long_messages_are_bounded(void **state)
{
    struct world *w = open_world(TC_DELAY);
    w->delay_ns = 1000000000;
    send_block(w, 1, TC_LONG_KEPT_MAX - 4096, false);
    assert_string_equal(w->broken, "");
    send_block(w, 1, 8192, false);
    assert_non_null(strstr(w->broken, "more than 64 MiB"));
    assert_int_equal(w->overflows, 1); /* turncoat's own limit, so no replica is judged by it */
    close_world(w);
}

/* A frame that a script sends on the same channel meanwhile is not inserted into a long message. */
static void test_no_frame_is_inserted_into_a_long_message(void **state)
{
    struct tc_mconnection from = {.node_info_seen = true}, to = {.node_info_seen = true};
    struct tc_bytes packets = {0}, frames = {0}, out = {0}, delivered = {0}, ignored = {0},
                    status = make_frame(BLOCKS, 20);
    struct tc_error err = {0};
    uint8_t data[10240] = {0};
    for (size_t i = 0; i < 1000; i++) {
        put_packet(&packets, BLOCKS, (struct tc_slice){data, sizeof data}, i == 999);
        assert_int_equal(tc_mconnection_receive(&from, tc_bytes_slice(&packets), &ignored, &frames, &err), 0);
        packets.len = 0;
        if (frames.len > 0)
            assert_int_equal(tc_mconnection_forward(&from, tc_bytes_slice(&frames), 1024, &out), 0);
        if (frames.len > 0) /* a frame is forwarded once only */
            assert_int_equal(tc_mconnection_forward(&from, tc_bytes_slice(&frames), 1024, &out), TC_ENOT_FOUND);
        frames.len = 0;
        if (i == 700)
            assert_int_equal(tc_mconnection_forward(&from, tc_bytes_slice(&status), 1024, &out), 0);
        assert_int_equal(tc_mconnection_forward_rest(&from, 1024, &out), 0);
        assert_int_equal(tc_mconnection_receive(&to, tc_bytes_slice(&out), &ignored, &delivered, &err), 0);
        out.len = 0;
    }
    assert_int_equal(to.longs->len, 1000 * sizeof data);
    assert_int_equal(from.long_passed, 1000 * sizeof data);
    assert_null(from.longs);
    assert_int_equal(from.long_kept, 0);
    assert_memory_equal(delivered.data + delivered.len - status.len, status.data, status.len);
    tc_bytes_free(&packets);
    tc_bytes_free(&frames);
    tc_bytes_free(&out);
    tc_bytes_free(&delivered);
    tc_bytes_free(&status);
    tc_mconnection_free(&from);
    tc_mconnection_free(&to);
}

static void receive_block(struct tc_mconnection *c, uint8_t fill, bool last, struct tc_bytes *frames)
{
    struct tc_bytes packets = {0}, ignored = {0};
    struct tc_error err = {0};
    uint8_t data[10240];
    memset(data, fill, sizeof data);
    for (size_t i = 0; i < 500; i++)
        put_packet(&packets, BLOCKS, (struct tc_slice){data, sizeof data}, last && i == 499);
    assert_int_equal(tc_mconnection_receive(c, tc_bytes_slice(&packets), &ignored, frames, &err), 0);
    tc_bytes_free(&packets);
}

/* A script forwards the second message first. The first follows completely, although its frame is no longer queued. */
static void test_long_messages_can_be_reordered(void **state)
{
    struct tc_mconnection from = {.node_info_seen = true}, to = {.node_info_seen = true};
    struct tc_bytes first = {0}, second = {0}, none = {0}, out = {0}, delivered = {0};
    struct tc_error err = {0};
    receive_block(&from, 1, true, &first);
    receive_block(&from, 2, false, &second);
    assert_int_equal(tc_mconnection_forward(&from, tc_bytes_slice(&second), 1024, &out), 0);
    assert_int_equal(tc_mconnection_forward(&from, tc_bytes_slice(&first), 1024, &out), 0);
    tc_mconnection_drop_waiting(&from);
    receive_block(&from, 2, true, &none);
    assert_int_equal(tc_mconnection_forward_rest(&from, 1024, &out), 0);
    assert_int_equal(tc_mconnection_receive(&to, tc_bytes_slice(&out), &none, &delivered, &err), 0);
    assert_int_equal(to.longs->len, 1000 * 10240);
    assert_int_equal(to.longs->bytes.data[0], 2);
    assert_int_equal(to.longs->next->len, 500 * 10240);
    assert_int_equal(to.longs->next->bytes.data[0], 1);
    assert_null(from.longs);
    assert_int_equal(from.long_kept, 0);
    tc_bytes_free(&first);
    tc_bytes_free(&second);
    tc_bytes_free(&none);
    tc_bytes_free(&out);
    tc_bytes_free(&delivered);
    tc_mconnection_free(&from);
    tc_mconnection_free(&to);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_long_message_is_forwarded_while_it_arrives),
        cmocka_unit_test(test_long_message_is_dropped_whole),
        cmocka_unit_test(test_long_message_is_not_duplicated),
        cmocka_unit_test(test_long_message_is_delayed),
        cmocka_unit_test(test_delayed_long_messages_are_bounded),
        cmocka_unit_test(test_no_frame_is_inserted_into_a_long_message),
        cmocka_unit_test(test_long_messages_can_be_reordered),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
