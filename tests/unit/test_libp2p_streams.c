/* yamux and gossipsub under the actions of an attack. Node 0 sends, and the test stands for the engine. */
#include "proxy/base/bytes.h"
#include "proxy/base/nodeset.h"
#include "proxy/wire/link/gossipsub.h"
#include "proxy/wire/schema/compression.h"
#include "tests/lib/libp2p_pair.h"

#include <setjmp.h>
#include <sodium.h>
#include <stdarg.h>

#include <cmocka.h>

#define TEXT   TC_LIBP2P_TEXT
#define HEADER "\023/multistream/1.0.0\n"
#define SEQNO  TEXT("\0\0\0\0\0\0\1\2")
#define WINDOW ((size_t)256 << 10)

enum { GOSSIP = 1, SYNC = 3, THIRD = 5, STREAMS };

static struct libp2p_pair pair;
static uint8_t zeros[WINDOW];

/* What each node has received on each stream. */
static struct received {
    struct tc_bytes data;
    unsigned flags;
    size_t credit;
} got[2][STREAMS];

static void receive_frames(void)
{
    libp2p_pair_receive(&pair);
    for (unsigned side = 0; side < 2; side++) {
        for (struct tc_cursor c = tc_cursor_over(tc_bytes_slice(&pair.plain[side])); tc_cursor_left(&c) > 0;) {
            const unsigned type = tc_cursor_u16(&c), flags = tc_cursor_u16(&c);
            struct received *r = &got[side][tc_cursor_u32(&c) % STREAMS];
            const uint32_t length = tc_cursor_u32(&c);
            assert_false(type == YAMUX_DATA && (r->flags & (YAMUX_FIN | YAMUX_RST)));
            r->flags |= flags;
            if (type == YAMUX_DATA)
                tc_bytes_append(&r->data, tc_cursor_bytes(&c, length));
            else
                r->credit += length;
        }
        pair.plain[side].len = 0;
    }
}

static void forget_received(void)
{
    for (unsigned i = 0; i < 2 * STREAMS; i++)
        tc_bytes_free(&got[i % 2][i / 2].data);
    memset(got, 0, sizeof got);
}

static void open_stream(uint32_t stream, const char *protocol)
{
    libp2p_pair_open_stream(&pair, 0, stream, protocol);
    receive_frames();
    assert_int_equal(got[1][stream].flags, YAMUX_SYN);
    assert_int_equal(got[0][stream].flags, YAMUX_ACK);
    forget_received();
}

static int start_pair(void **state)
{
    static uint64_t number;
    libp2p_pair_init(&pair, ++number);
    assert_int_equal(libp2p_pair_shake_hands(&pair, TEXT("")), 0);
    pair.is_per_byte = *state != NULL;
    pair.plain[0].len = pair.plain[1].len = 0;
    open_stream(GOSSIP, "/meshsub/1.3.0");
    open_stream(SYNC, "/sync/1");
    return 0;
}

static int free_pair(void **state)
{
    (void)state;
    libp2p_pair_free(&pair);
    forget_received();
    return 0;
}

static void send_data(uint32_t stream, struct tc_slice data)
{
    assert_int_equal(libp2p_pair_send_data(&pair, 0, stream, data), 0);
}

static void send_update(unsigned side, uint32_t stream, unsigned flags, uint32_t length)
{
    assert_int_equal(libp2p_pair_send_head(&pair, side, YAMUX_WINDOW, flags, stream, length), 0);
    receive_frames();
}

/* Makes the bytes the value of a field. */
static void wrap_field(struct tc_bytes *bytes, unsigned number)
{
    struct tc_bytes field = {0};
    tc_libp2p_append_field(&field, number, tc_bytes_slice(bytes));
    tc_bytes_free(bytes);
    *bytes = field;
}

/* Sends an RPC with one field, and frees its value. */
static void send_rpc(unsigned number, struct tc_bytes *value)
{
    wrap_field(value, number);
    wrap_field(value, 0);
    send_data(GOSSIP, (struct tc_slice){value->data + 1, value->len - 1});
    tc_bytes_free(value);
}

static struct tc_slice write_peer(unsigned side)
{
    static uint8_t peers[2][TC_LIBP2P_PEER_MAX];
    return tc_libp2p_write_peer(&pair.identities[side], peers[side]);
}

static void publish_data(struct tc_slice origin, struct tc_slice data)
{
    const struct tc_slice fields[] = {origin, data, SEQNO, TEXT("votes"), TEXT("signed")};
    struct tc_bytes message = {0};
    for (unsigned i = 0; i < 5; i++)
        tc_libp2p_append_field(&message, i + 1, fields[i]);
    send_rpc(TC_RPC_PUBLISH, &message);
}

/* The index-th frame that the engine has got; empty if there is none. */
static struct tc_slice find_frame(size_t index)
{
    struct tc_slice rest = tc_bytes_slice(&pair.io.frames[0]), frame = {0};
    for (size_t i = 0; i <= index; i++)
        frame = tc_slice_take(&rest, (size_t)tc_piece_frame(rest));
    return frame;
}

static struct tc_piece find_piece(size_t index)
{
    struct tc_piece piece;
    assert_int_equal(tc_piece_read(find_frame(index), &piece), 0);
    return piece;
}

static struct tc_piece change_piece(size_t index, unsigned flags)
{
    struct tc_piece piece = find_piece(index);
    piece.payload = TEXT("no");
    piece.flags |= (uint8_t)flags;
    return piece;
}

static void deliver_piece(struct tc_piece piece, int expected)
{
    struct tc_bytes frame = {0};
    assert_int_equal(tc_piece_append(&piece, &frame), 0);
    assert_int_equal(tc_link_transport.send(pair.transport, 1, tc_bytes_slice(&frame)), expected);
    tc_bytes_free(&frame);
    receive_frames();
}

static void drop_piece(size_t index)
{
    tc_link_transport.drop(pair.transport, 0, find_frame(index));
    receive_frames();
}

#define assert_bytes(a, b)           assert_true(tc_slices_equal(a, b))
#define assert_stream(stream, bytes) assert_bytes(tc_bytes_slice(&got[1][stream].data), TEXT(bytes))

/* Delivers a published message, and returns its sequence number. A new signature must be node 0's. */
static uint64_t deliver_message(struct tc_piece piece)
{
    struct tc_pubsub_message message = {0};
    struct tc_libp2p_field publish, field;
    struct tc_bytes text = {0};
    struct tc_slice rpc;
    forget_received();
    deliver_piece(piece, 0);
    assert_true(tc_libp2p_read_record(tc_bytes_slice(&got[1][GOSSIP].data), WINDOW, &rpc) > 0);
    assert_true(tc_libp2p_take_field(&rpc, &publish));
    tc_bytes_append(&text, TEXT("libp2p-pubsub:"));
    while (tc_libp2p_take_field(&publish.value, &field)) {
        message.fields[field.number % TC_PUBSUB_FIELDS] = field.value;
        if (field.number < TC_PUBSUB_SIGNATURE)
            tc_bytes_append(&text, field.whole);
    }
    assert_bytes(message.fields[TC_PUBSUB_DATA], piece.payload);
    if (!tc_slices_equal(message.fields[TC_PUBSUB_SIGNATURE], TEXT("signed"))) {
        assert_bytes(message.fields[TC_PUBSUB_ORIGIN], write_peer(0));
        assert_true(tc_libp2p_verify(&pair.identities[0], tc_bytes_slice(&text), message.fields[TC_PUBSUB_SIGNATURE]));
    }
    tc_bytes_free(&text);
    struct tc_cursor c = tc_cursor_over(message.fields[TC_PUBSUB_SEQNO]);
    return tc_cursor_u64(&c);
}

static void bytes_arrive_once_in_order_and_before_the_end(void **state)
{
    (void)state;
    send_data(SYNC, TEXT("a"));
    send_data(SYNC, TEXT("b"));
    send_update(0, SYNC, YAMUX_FIN, 0);
    assert_bytes(find_piece(0).name, TEXT("/sync/1"));
    deliver_piece(find_piece(1), 0);
    deliver_piece(find_piece(1), TC_EUNSUPPORTED);
    deliver_piece(change_piece(0, 0), TC_EUNSUPPORTED);
    assert_stream(SYNC, "");
    deliver_piece(find_piece(0), 0);
    deliver_piece(find_piece(0), TC_EUNSUPPORTED);
    assert_stream(SYNC, "ab");
    assert_int_equal(got[1][SYNC].flags, YAMUX_FIN);
}

static void a_reset_keeps_its_place_and_code(void **state)
{
    (void)state;
    tc_nodeset_add(&pair.traitors, 0);
    send_data(SYNC, TEXT("a"));
    send_update(0, SYNC, YAMUX_RST, 77);
    deliver_piece(change_piece(0, 0), 0);
    assert_stream(SYNC, "no");
    assert_int_equal(got[1][SYNC].flags, YAMUX_RST);
    assert_int_equal(got[1][SYNC].credit, 77);
}

static void a_gap_resets_the_stream(void **state)
{
    (void)state;
    for (size_t i = 0; i < 3; i++)
        send_data(SYNC, TEXT("a"));
    drop_piece(1);
    deliver_piece(find_piece(2), 0);
    deliver_piece(find_piece(0), 0);
    assert_stream(SYNC, "a");
    assert_int_equal(got[0][SYNC].flags & got[1][SYNC].flags, YAMUX_RST);
}

static void a_declined_proposal_is_followed_by_another(void **state)
{
    (void)state;
    strcpy(pair.link.pubsub, "/own/");
    send_update(0, THIRD, YAMUX_SYN, 0);
    send_data(THIRD, TEXT(HEADER "\005/new\n"));
    assert_int_equal(libp2p_pair_send_data(&pair, 1, THIRD, TEXT(HEADER "\003na\n")), 0);
    send_data(THIRD, TEXT("\007/own/1\n\010\022\006\022\001a\042\001t"));
    assert_bytes(find_piece(0).name, TEXT("t"));
    deliver_piece(find_piece(0), 0);
    assert_stream(THIRD, HEADER "\005/new\n\007/own/1\n\010\022\006\022\001a\042\001t");
}

static void pings_pass_apart(void **state)
{
    (void)state;
    open_stream(THIRD, "/ipfs/ping/1.0.0");
    send_data(THIRD, TEXT("ping"));
    receive_frames();
    assert_stream(THIRD, "ping");
    assert_int_equal(pair.io.frames[0].len, 0);
}

static void a_slow_reader_slows_the_sender(void **state)
{
    (void)state;
    send_data(SYNC, (struct tc_slice){zeros, WINDOW - 100});
    for (size_t i = 0; find_frame(i).len > 0; i++)
        deliver_piece(find_piece(i), 0);
    assert_int_equal(got[0][SYNC].credit, 0);
    send_update(1, SYNC, 0, 5000);
    assert_int_equal(got[0][SYNC].credit, 5000);
}

static void dropped_bytes_are_credited_and_added_ones_wait(void **state)
{
    (void)state;
    publish_data(write_peer(0), (struct tc_slice){zeros, WINDOW * 3 / 4});
    drop_piece(0);
    assert_true(got[0][GOSSIP].credit > WINDOW * 3 / 4);
    deliver_piece(find_piece(0), 0);
    deliver_piece(find_piece(0), 0);
    assert_int_equal(got[1][GOSSIP].data.len, WINDOW - strlen(HEADER "\017/meshsub/1.3.0\n"));
    assert_true(pair.io.holds_end[0]);
    send_update(1, GOSSIP, 0, WINDOW);
    assert_int_equal(got[1][GOSSIP].data.len, 2 * got[0][GOSSIP].credit);
    assert_false(pair.io.holds_end[0]);
}

/* Else the engine would stop reading the connection, with its pings and other streams. */
static void long_delays_slow_the_sender(void **state)
{
    (void)state;
    pair.io.delayed[0] = (size_t)2 << 20;
    publish_data(write_peer(0), (struct tc_slice){zeros, WINDOW * 3 / 4});
    receive_frames();
    assert_int_equal(got[0][GOSSIP].credit, 0);
    pair.io.delayed[0] = WINDOW;
    receive_frames();
    assert_true(got[0][GOSSIP].credit > WINDOW * 3 / 4);
}

static void an_rpc_is_split(void **state)
{
    static const char *const names[] = {"t", "gossipsub/other", "gossipsub/ihave", "gossipsub/iwant",
                                        "gossipsub/idontwant"};
    (void)state;
    send_data(GOSSIP, TEXT("\032"
                           "\012\0"
                           "\022\006\022\001a\042\001t"
                           "\032\014\012\0\012\0\022\0\032\0\052\0\062\0"
                           "\122\0"));
    receive_frames();
    assert_stream(GOSSIP, "\010\012\0\032\004\032\0\062\0");
    forget_received();
    for (size_t i = 0; i < 5; i++) {
        assert_bytes(find_piece(i).name, tc_libp2p_wrap_text(names[i]));
        deliver_piece(find_piece(i), 0);
    }
    assert_stream(
        GOSSIP, "\010\022\006\022\001a\042\001t\002\122\0\006\032\004\012\0\012\0\004\032\002\022\0\004\032\002\052\0");
}

static void nothing_is_signed_for_a_correct_node(void **state)
{
    (void)state;
    publish_data(write_peer(0), TEXT("yes"));
    deliver_piece(change_piece(0, 0), TC_EUNSUPPORTED);
    assert_stream(GOSSIP, "");
    assert_int_equal(deliver_message(find_piece(0)), 258);
    assert_int_equal(deliver_message(find_piece(0)), 258);
}

static void changes_and_copies_get_the_same_new_ids_on_all_links(void **state)
{
    uint64_t ids[2][3];
    for (size_t link = 0; link < 2; link++) {
        free_pair(state);
        start_pair(state);
        tc_nodeset_add(&pair.traitors, 0);
        publish_data(write_peer(0), TEXT("yes"));
        publish_data(write_peer(0), TEXT("yes"));
        ids[link][0] = deliver_message(change_piece(link, 0));
        ids[link][1] = deliver_message(change_piece(link, 0));
        assert_int_equal(deliver_message(find_piece(link)), 258);
        assert_int_equal(deliver_message(find_piece(!link)), 258);
        ids[link][2] = deliver_message(find_piece(link));
    }
    assert_memory_equal(ids[0], ids[1], sizeof ids[0]);
    for (size_t i = 0; i < 3; i++)
        assert_true(ids[0][i] != 258 && ids[0][i] != ids[0][(i + 1) % 3]);
}

static void a_replay_leaves_the_id_to_the_original(void **state)
{
    (void)state;
    tc_nodeset_add(&pair.traitors, 0);
    publish_data(TEXT("another"), TEXT("yes"));
    struct tc_piece replay = find_piece(0);
    replay.stream = 0;
    assert_int_not_equal(deliver_message(replay), 258);
    assert_int_equal(deliver_message(find_piece(0)), 258);
}

static void only_the_origin_can_keep_an_id(void **state)
{
    (void)state;
    tc_nodeset_add(&pair.traitors, 0);
    publish_data(write_peer(0), TEXT("yes"));
    publish_data(TEXT("another"), TEXT("yes"));
    assert_int_equal(deliver_message(change_piece(0, TC_PIECE_SAME_ID)), 258);
    assert_int_not_equal(deliver_message(change_piece(1, TC_PIECE_SAME_ID)), 258);
    pair.link.keeps_ids = true;
    assert_int_equal(deliver_message(change_piece(0, 0)), 258);
}

static void a_built_message_waits_for_the_next_stream(void **state)
{
    (void)state;
    tc_nodeset_add(&pair.traitors, 0);
    assert_false(tc_link_transport.can_send(pair.transport, 1));
    send_data(GOSSIP, TEXT("\010\022\006\022\001a\042\001t"));
    assert_true(tc_link_transport.can_send(pair.transport, 1));
    send_update(1, GOSSIP, YAMUX_RST, 0);
    deliver_piece((struct tc_piece){.flags = TC_PIECE_MESSAGE, .name = TEXT("t"), .payload = TEXT("b")}, 0);
    open_stream(THIRD, "/floodsub/1.0.0");
    send_data(THIRD, TEXT("\002\012\0"));
    deliver_piece(find_piece(0), 0);
    assert_stream(THIRD, "\002\012\0\010\022\006\022\001b\042\001t\010\022\006\022\001a\042\001t");
}

/* Announces a message in the forms of Go, JavaScript and Rust. Returns how many of them the engine gets. */
static size_t announce_message(struct tc_slice peer)
{
    char text[TC_LIBP2P_BASE58_MAX];
    const struct tc_slice origins[] = {peer, {peer.data + 2, peer.len - 2}, tc_libp2p_write_base58(peer, text)};
    size_t count = 0;
    for (size_t i = 0; i < 3; i++) {
        struct tc_bytes id = {0};
        tc_bytes_append(&id, origins[i]);
        tc_bytes_append(&id, i < 2 ? SEQNO : TEXT("258"));
        wrap_field(&id, 2);
        wrap_field(&id, 1);
        pair.io.frames[0].len = 0;
        send_rpc(TC_RPC_CONTROL, &id);
        count += pair.io.frames[0].len > 0;
    }
    return count;
}

static void a_dropped_message_is_not_announced_during_the_attack(void **state)
{
    (void)state;
    publish_data(write_peer(0), TEXT("yes"));
    drop_piece(0);
    assert_int_equal(announce_message(write_peer(0)), 0);
    assert_int_equal(announce_message(write_peer(1)), 3);
    pair.io.is_passive = true;
    assert_int_equal(announce_message(write_peer(0)), 3);
}

static void a_traitor_gets_nothing_in_its_own_name(void **state)
{
    (void)state;
    tc_nodeset_add(&pair.traitors, 1);
    publish_data(write_peer(1), TEXT("no"));
    assert_int_equal(pair.io.frames[0].len, 0);
    assert_int_equal(announce_message(write_peer(1)), 0);
    assert_int_equal(announce_message(write_peer(0)), 3);
}

static void a_dropped_compressed_message_is_not_announced(void **state)
{
    free_pair(state);
    libp2p_pair_init_compressed(&pair, 1, tc_compression_find("snappy"));
    assert_int_equal(libp2p_pair_shake_hands(&pair, TEXT("")), 0);
    pair.plain[0].len = pair.plain[1].len = 0;
    open_stream(GOSSIP, "/meshsub/1.1.0");
    publish_data(write_peer(0), TEXT("\3\10yes"));
    assert_bytes(find_piece(0).payload, TEXT("yes"));
    drop_piece(0);
    assert_int_equal(announce_message(write_peer(0)), 0);
}

static void a_named_stream_ends_after_its_last_message(void **state)
{
    (void)state;
    const struct tc_piece built = {.flags = TC_PIECE_MESSAGE, .name = TEXT("/votes"), .payload = TEXT("w")};
    open_stream(THIRD, "/votes");
    send_data(THIRD, TEXT("\1x\1y\1z"));
    send_update(0, THIRD, YAMUX_FIN, 0);
    drop_piece(1);
    deliver_piece(find_piece(2), 0);
    deliver_piece(change_piece(2, 0), 0);
    deliver_piece(built, 0);
    assert_int_equal(got[1][THIRD].flags, 0);
    deliver_piece(find_piece(0), 0);
    assert_int_equal(got[1][THIRD].flags, YAMUX_FIN);
    deliver_piece(built, TC_EUNSUPPORTED);
    assert_stream(THIRD, "\1z\2no\1w\1x");
    assert_int_equal(libp2p_pair_send_data(&pair, 1, THIRD, TEXT("\x81\x80\x80\x10")), TC_EUNSUPPORTED);
}

static void rpcs_have_a_limit(void **state)
{
    (void)state;
    assert_int_equal(libp2p_pair_send_data(&pair, 0, GOSSIP, TEXT("\x81\x80\x80\x10")), TC_ELIMIT);
}

static void streams_have_a_limit(void **state)
{
    (void)state;
    for (uint32_t open = 2; open <= TC_YAMUX_STREAMS_MAX; open++)
        assert_int_equal(libp2p_pair_send_head(&pair, 0, YAMUX_DATA, YAMUX_SYN, 2 * open + 1, 0),
                         open < TC_YAMUX_STREAMS_MAX ? 0 : TC_ELIMIT);
}

#define WHOLE(test) cmocka_unit_test_setup_teardown(test, start_pair, free_pair)
#define WHOLE_AND_PER_BYTE(test)                                                                                       \
    WHOLE(test), cmocka_unit_test_prestate_setup_teardown(test, start_pair, free_pair, &pair)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WHOLE_AND_PER_BYTE(bytes_arrive_once_in_order_and_before_the_end),
        WHOLE_AND_PER_BYTE(a_reset_keeps_its_place_and_code),
        WHOLE_AND_PER_BYTE(a_gap_resets_the_stream),
        WHOLE_AND_PER_BYTE(a_declined_proposal_is_followed_by_another),
        WHOLE_AND_PER_BYTE(pings_pass_apart),
        WHOLE(a_slow_reader_slows_the_sender),
        WHOLE(dropped_bytes_are_credited_and_added_ones_wait),
        WHOLE(long_delays_slow_the_sender),
        WHOLE_AND_PER_BYTE(an_rpc_is_split),
        WHOLE_AND_PER_BYTE(nothing_is_signed_for_a_correct_node),
        WHOLE(changes_and_copies_get_the_same_new_ids_on_all_links),
        WHOLE(a_replay_leaves_the_id_to_the_original),
        WHOLE(only_the_origin_can_keep_an_id),
        WHOLE_AND_PER_BYTE(a_built_message_waits_for_the_next_stream),
        WHOLE(a_dropped_message_is_not_announced_during_the_attack),
        WHOLE(a_traitor_gets_nothing_in_its_own_name),
        WHOLE(a_dropped_compressed_message_is_not_announced),
        WHOLE_AND_PER_BYTE(a_named_stream_ends_after_its_last_message),
        WHOLE_AND_PER_BYTE(rpcs_have_a_limit),
        WHOLE(streams_have_a_limit),
    };
    return sodium_init() < 0 || cmocka_run_group_tests(tests, NULL, NULL);
}
