/* MConnection and both ends of a pair: packets, pings, malformed bytes, frames forwarded from node to node. */
#include "cometbft_fixture.h"

#include "proxy/base/cursor.h"

/* ---- packets ---- */

static void test_packets_round_trip(void **state)
{
    static const size_t sizes[] = {0, 1, 1023, 1024, 1025, 2048, 70000};
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        struct tc_mconnection c = {.node_info_seen = true};
        struct tc_bytes frame = make_frame(0x22, sizes[i]), packets = {0}, frames = {0}, out = {0};
        struct tc_error err = {0};
        assert_int_equal(tc_mconnection_send(tc_bytes_slice(&frame), &packets), 0);
        for (size_t at = 0; at < packets.len; at += 11) {
            const size_t len = packets.len - at < 11 ? packets.len - at : 11;
            assert_int_equal(tc_mconnection_receive(&c, (struct tc_slice){packets.data + at, len}, &out, &frames, &err),
                             0);
        }
        assert_int_equal(frames.len, frame.len);
        assert_memory_equal(frames.data, frame.data, frame.len);
        assert_int_equal(out.len, 0);
        tc_bytes_free(&frame);
        tc_bytes_free(&packets);
        tc_bytes_free(&frames);
        tc_mconnection_free(&c);
    }
}

/* Removes the first packet. Returns its length. */
static size_t next_packet(struct tc_slice *packets)
{
    struct tc_cursor c = tc_cursor_over(*packets);
    const size_t len = (size_t)tc_cursor_varint(&c);
    tc_cursor_bytes(&c, len);
    assert_true(tc_cursor_ok(&c));
    *packets = tc_cursor_rest(&c);
    return len;
}

/* max_packet_msg_payload_size: a node sends packets of its own size and rejects longer ones than its own. */
static void test_packets_of_any_configured_size(void **state)
{
    static const size_t sizes[] = {100, 1024, 10240, 1u << 20, TC_PACKET_DATA_MAX};
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        struct tc_mconnection from = {0}, c = {.node_info_seen = true};
        struct tc_bytes frame = make_frame(0x21, 3 * 65536), packets = {0}, frames = {0}, out = {0};
        struct tc_error err = {0};
        assert_int_equal(tc_mconnection_forward(&from, tc_bytes_slice(&frame), sizes[i], &packets), 0);
        struct tc_slice rest = tc_bytes_slice(&packets);
        size_t count = 0;
        for (; rest.len > 0; count++)
            assert_true(next_packet(&rest) <= sizes[i] + 16);
        assert_int_equal(count, (3 * 65536 + sizes[i] - 1) / sizes[i]);
        assert_int_equal(tc_mconnection_receive(&c, tc_bytes_slice(&packets), &out, &frames, &err), 0);
        assert_int_equal(frames.len, frame.len);
        assert_memory_equal(frames.data, frame.data, frame.len);
        tc_bytes_free(&frame);
        tc_bytes_free(&packets);
        tc_bytes_free(&frames);
        tc_mconnection_free(&c);
    }
}

static void test_channels_interleave(void **state)
{
    struct tc_mconnection c = {.node_info_seen = true};
    struct tc_bytes a = make_frame(0x21, 1500), b = make_frame(0x22, 10), packets_a = {0}, packets_b = {0},
                    frames = {0}, out = {0};
    struct tc_error err = {0};
    assert_int_equal(tc_mconnection_send(tc_bytes_slice(&a), &packets_a), 0);
    assert_int_equal(tc_mconnection_send(tc_bytes_slice(&b), &packets_b), 0);
    const size_t first = (size_t)packets_a.data[0] % 128 + (size_t)packets_a.data[1] * 128 + 2; /* the first packet */
    assert_int_equal(tc_mconnection_receive(&c, (struct tc_slice){packets_a.data, first}, &out, &frames, &err), 0);
    assert_int_equal(frames.len, 0);
    assert_int_equal(tc_mconnection_receive(&c, tc_bytes_slice(&packets_b), &out, &frames, &err), 0);
    assert_int_equal(frames.len, b.len);
    assert_int_equal(tc_mconnection_receive(&c, (struct tc_slice){packets_a.data + first, packets_a.len - first}, &out,
                                            &frames, &err),
                     0);
    assert_int_equal(frames.len, a.len + b.len);
    assert_memory_equal(frames.data + b.len, a.data, a.len);
    tc_bytes_free(&a);
    tc_bytes_free(&b);
    tc_bytes_free(&packets_a);
    tc_bytes_free(&packets_b);
    tc_bytes_free(&frames);
    tc_mconnection_free(&c);
}

static void test_ping_is_answered(void **state)
{
    static const uint8_t ping[] = {0x02, 0x0a, 0x00}, pong[] = {0x02, 0x12, 0x00};
    struct tc_mconnection c = {.node_info_seen = true};
    struct tc_bytes frames = {0}, out = {0};
    struct tc_error err = {0};
    assert_int_equal(tc_mconnection_receive(&c, (struct tc_slice){ping, sizeof ping}, &out, &frames, &err), 0);
    assert_int_equal(out.len, sizeof pong);
    assert_memory_equal(out.data, pong, sizeof pong);
    assert_int_equal(tc_mconnection_receive(&c, (struct tc_slice){pong, sizeof pong}, &out, &frames, &err), 0);
    assert_int_equal(out.len, sizeof pong);
    assert_int_equal(frames.len, 0);
    tc_bytes_free(&out);
    tc_mconnection_free(&c);
}

static void test_bad_packets_are_rejected(void **state)
{
    static const uint8_t unknown[] = {0x02, 0x22, 0x00}, too_long[] = {0xff, 0xff, 0xff, 0x7f},
                         lies[] = {0x02, 0x1a, 0x05}, ours[] = {0x07, 0x1a, 0x05, 0x08, 0xff, 0x01, 0x10, 0x01};
    const struct tc_slice bad[] = {
        {unknown, sizeof unknown}, {too_long, sizeof too_long}, {lies, sizeof lies}, {ours, sizeof ours}};
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        struct tc_mconnection c = {.node_info_seen = true};
        struct tc_bytes frames = {0}, out = {0};
        struct tc_error err = {0};
        assert_int_equal(tc_mconnection_receive(&c, bad[i], &out, &frames, &err), TC_EMALFORMED);
        assert_true(err.text[0] != 0);
        tc_mconnection_free(&c);
    }
}

static void test_random_packets(void **state)
{
    for (uint64_t seed = 0; seed < 5000; seed++) {
        struct tc_mconnection c = {.node_info_seen = seed % 2};
        struct tc_bytes frames = {0}, out = {0};
        struct tc_error err = {0};
        uint8_t junk[96];
        const size_t len = 1 + tc_random_mix(seed, 1) % sizeof junk;
        for (size_t i = 0; i < len; i++)
            junk[i] = (uint8_t)(tc_random_mix(seed, 100 + i) >> (seed % 5));
        junk[0] %= 60;
        tc_mconnection_receive(&c, (struct tc_slice){junk, len}, &out, &frames, &err);
        tc_bytes_free(&frames);
        tc_bytes_free(&out);
        tc_mconnection_free(&c);
    }
}
/* ---- both ends of a pair ---- */

/* Adds an address, the channels and a moniker. A stand-in has no address for a book, and no peer exchange. */
static struct tc_bytes make_node_info(const struct node *node, bool is_stand_in)
{
    static const char real[] = "\x1a\x0e"
                               "10.7.0.2:26656"
                               "\x32\x03\x20\x00\x22"
                               "\x3a\x01"
                               "a";
    static const char stand_in[] = "\x1a\x0d"
                                   "0.0.0.0:26656"
                                   "\x32\x02\x20\x22"
                                   "\x3a\x01"
                                   "a";
    struct tc_bytes frame = node_info(node);
    const struct tc_slice fields = {(const uint8_t *)(is_stand_in ? stand_in : real),
                                    (is_stand_in ? sizeof stand_in : sizeof real) - 1};
    assert_int_equal(tc_bytes_append(&frame, fields), 0);
    frame.data[3] = (uint8_t)(frame.len - 4);
    return frame;
}

static void check_pair(bool impersonate)
{
    struct node nodes[2];
    struct tc_transport_io io = {0};
    struct tc_error err = {0};
    struct tc_transport_config config = {.nodes = {0, 1}, .number = 9};
    memset(config.secret, 5, sizeof config.secret);
    for (unsigned side = 0; side < 2; side++)
        node_open(&nodes[side], (uint8_t)(side + 1));
    struct tc_identity *identities = set_identities(&config, nodes);
    for (unsigned side = 0; side < 2 && !impersonate; side++) {
        const uint8_t seed[32] = {200, (uint8_t)side};
        assert_int_equal(tc_identity_make(TC_IDENTITY_ED25519, seed, &identities[side]), 0);
        identities[side].is_stand_in = true;
    }
    struct tc_transport *t = tc_link_transport.create(&config);
    assert_int_equal(tc_link_transport.start(t, &io, &err), 0);
    for (unsigned side = 0; side < 2; side++)
        node_receive(&nodes[side], &io.wire[side]);
    exchange_bytes(t, nodes, &io);
    assert_true(tc_link_transport.open(t));
    for (unsigned side = 0; side < 2; side++) {
        assert_memory_equal(nodes[side].secret.peer, identities[!side].public_key, 32);
        struct tc_bytes info = make_node_info(&nodes[side], false), vote = make_frame(0x22, 3000);
        node_send(&nodes[side], &info);
        node_send(&nodes[side], &vote);
        tc_bytes_free(&info);
        tc_bytes_free(&vote);
    }
    exchange_bytes(t, nodes, &io);
    for (unsigned side = 0; side < 2; side++) {
        struct tc_bytes info = make_node_info(&nodes[!side], !impersonate), vote = make_frame(0x22, 3000);
        char id[41];
        /* NodeInfo must contain the identity that the handshake proved */
        tc_secret_node_id(identities[!side].public_key, id);
        memcpy(info.data + TC_CHANNEL_FRAME_HEAD + 6, id, 40);
        assert_int_equal(nodes[side].frames.len, info.len + vote.len);
        assert_memory_equal(nodes[side].frames.data, info.data, info.len);
        assert_memory_equal(nodes[side].frames.data + info.len, vote.data, vote.len);
        tc_bytes_free(&info);
        tc_bytes_free(&vote);
        node_close(&nodes[side]);
        tc_bytes_free(&io.wire[side]);
        tc_bytes_free(&io.frames[side]);
    }
    tc_link_transport.destroy(t);
}

static void test_pair_impersonates(void **state)
{
    check_pair(true);
}

static void test_pair_with_own_identity(void **state)
{
    check_pair(false);
}
int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_packets_round_trip),       cmocka_unit_test(test_packets_of_any_configured_size),
        cmocka_unit_test(test_channels_interleave),      cmocka_unit_test(test_ping_is_answered),
        cmocka_unit_test(test_bad_packets_are_rejected), cmocka_unit_test(test_random_packets),
        cmocka_unit_test(test_pair_impersonates),        cmocka_unit_test(test_pair_with_own_identity),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
