/* The capture world: which nodes a stream connects, which side of the proxy shows sent and which delivered messages,
 * changed messages, gaps, links without a stream. */
#include "engine_fixture.h"

#include "proxy/wire/http/http.h"
#include "proxy/worlds/capture/world.h"

#define LOOPBACK UINT32_C(0x7f000001)

struct capture_fixture {
    struct fixture f;
    struct tc_capture_place places[16];
    size_t place_count;
    struct tc_capture_world *world;
    char text[4096];
    uint64_t time_ns;
};

static void append_event(void *self, const struct tc_observation *o)
{
    struct capture_fixture *s = self;
    size_t used = strlen(s->text);
    char *at = s->text + used;
    size_t size = sizeof s->text - used;
    if (o->kind != TC_OBS_MESSAGE) {
        snprintf(at, size, "%s %d %d\n", tc_observation_name(o->kind), (int16_t)o->node, (int16_t)o->peer);
        return;
    }
    const struct tc_message *m = o->message.message;
    snprintf(at, size, "%s%s%s %u>%u %.*s\n", o->message.sent ? "said" : "", o->message.delivered ? "heard" : "",
             m->touched ? " touched" : "", m->from, m->to, (int)(m->frame.len - 2), (const char *)m->frame.data + 2);
}

static void add_place(struct capture_fixture *s, uint32_t ip, uint16_t port, uint16_t from, uint16_t to, bool is_proxy)
{
    struct tc_capture_place *p = &s->places[s->place_count++];
    *p = (struct tc_capture_place){.port = port, .from = from, .to = to, .is_proxy = is_proxy};
    tc_capture_map_ipv4(ip, p->ip);
}

/* Replica i listens on port 7000+i. The proxy listens for it on 7100+i; the hello names the connecting node. */
static void begin(struct capture_fixture *s)
{
    memset(s, 0, sizeof *s);
    fixture_init(&s->f);
    s->f.config.handler = NULL;
    s->f.e = tc_engine_new(&s->f.config);
    assert_non_null(s->f.e);
    for (uint16_t i = 0; i < 4; i++) {
        add_place(s, LOOPBACK, (uint16_t)(7000 + i), TC_NODE_NONE, i, false);
        add_place(s, LOOPBACK, (uint16_t)(7100 + i), TC_NODE_NONE, i, true);
    }
    add_place(s, LOOPBACK, 7200, 1, 2, false);
    add_place(s, LOOPBACK, 7300, 1, 2, true);
    const struct tc_capture_world_config config = {.engine = s->f.e,
                                                   .protocol = &s->f.protocol,
                                                   .sink = {.self = s, .observe = append_event},
                                                   .places = s->places,
                                                   .place_count = s->place_count};
    s->world = tc_capture_world_new(&config);
    assert_non_null(s->world);
}

static void finish(struct capture_fixture *s, const char *wanted)
{
    assert_string_equal(s->text, wanted);
    tc_capture_world_free(s->world);
    tc_engine_free(s->f.e);
}

static struct tc_capture_segment make_segment(struct capture_fixture *s, uint32_t stream, uint16_t server_port)
{
    struct tc_capture_segment make_segment = {.time_ns = s->time_ns += MS,
                                              .stream = stream,
                                              .slot = stream,
                                              .from_client = true,
                                              .client = {.port = (uint16_t)(50000 + stream)},
                                              .server = {.port = server_port}};
    tc_capture_map_ipv4(LOOPBACK, make_segment.client.ip);
    tc_capture_map_ipv4(LOOPBACK, make_segment.server.ip);
    return make_segment;
}

static void pass_segment(struct capture_fixture *s, const struct tc_capture_segment *what)
{
    assert_int_equal(tc_capture_world_take(s->world, what), 0);
}

static void open_stream(struct capture_fixture *s, uint32_t stream, uint16_t port, bool middle)
{
    struct tc_capture_segment what = make_segment(s, stream, port);
    what.begins = true;
    what.middle = middle;
    pass_segment(s, &what);
}

static void bytes(struct capture_fixture *s, uint32_t stream, uint16_t port, bool from_client, bool gap,
                  const char *text)
{
    uint8_t frame[64] = {0, (uint8_t)strlen(text)};
    struct tc_capture_segment what = make_segment(s, stream, port);
    memcpy(frame + 2, text, strlen(text));
    what.from_client = from_client;
    what.gap = gap;
    what.bytes = (struct tc_slice){frame, strlen(text) + 2};
    pass_segment(s, &what);
}

static void without_a_proxy_what_is_sent_is_delivered(void **state)
{
    struct capture_fixture s;
    begin(&s);
    open_stream(&s, 0, 7002, false);
    bytes(&s, 0, 7002, true, false, "H100");
    bytes(&s, 0, 7002, true, false, "V103");
    bytes(&s, 0, 7002, false, false, "V203");
    assert_false(tc_capture_world_counts(s.world)->proxied);
    finish(&s, "link_up 1 2\nsaidheard 1>2 H100\nsaidheard 1>2 V103\nsaidheard 2>1 V203\n");
}

static void the_near_side_shows_sent_and_the_far_side_delivered_messages(void **state)
{
    struct capture_fixture s;
    begin(&s);
    open_stream(&s, 0, 7102, false); /* node 1 connects to the proxy's listener for node 2 */
    open_stream(&s, 1, 7002, false); /* the proxy connects to node 2 */
    bytes(&s, 0, 7102, true, false, "H100");
    bytes(&s, 1, 7002, true, false, "H100");
    bytes(&s, 0, 7102, true, false, "V103a");
    bytes(&s, 0, 7102, true, false, "V104");
    bytes(&s, 1, 7002, true, false, "V104");
    bytes(&s, 1, 7002, true, false, "V103b"); /* differs from the message that was sent */
    bytes(&s, 1, 7002, false, false, "V205"); /* in reverse: sent by node 2, delivered to node 1 */
    bytes(&s, 0, 7102, false, false, "V205");
    assert_true(tc_capture_world_counts(s.world)->proxied);
    finish(&s, "said 1>2 H100\nlink_up 1 2\nheard 1>2 H100\nsaid 1>2 V103a\nsaid 1>2 V104\nheard 1>2 V104\n"
               "heard touched 1>2 V103b\nsaid 2>1 V205\nheard 2>1 V205\n");
}

static void after_a_gap_the_next_frame_is_found(void **state)
{
    struct capture_fixture s;
    begin(&s);
    open_stream(&s, 0, 7002, false);
    bytes(&s, 0, 7002, true, false, "H100");
    bytes(&s, 0, 7002, true, true, "xx"); /* the rest of a frame; its beginning is missing */
    bytes(&s, 0, 7002, true, false, "V104");
    finish(&s, "link_up 1 2\nsaidheard 1>2 H100\nspliced 1 2\nsaidheard 1>2 V104\n");
}

static void a_stream_without_its_start_is_identified_by_its_messages(void **state)
{
    struct capture_fixture s;
    begin(&s);
    open_stream(&s, 0, 7002, true);
    bytes(&s, 0, 7002, true, false, "V103"); /* undecided: a stream of the proxy's near side may follow */
    s.time_ns += 2000 * MS;
    bytes(&s, 0, 7002, true, false, "V104");
    assert_int_equal(tc_capture_world_counts(s.world)->middle_streams, 1);
    assert_int_equal(tc_capture_world_counts(s.world)->undecided_bytes, 6);
    finish(&s, "link_up 1 2\nspliced 1 2\nsaidheard 1>2 V104\n");
}

/* A proposal is no client's, so the dialler stays unknown until its vote names it. */
#define UNNAMED "spliced -1 2\nlink_up 3 2\nspliced 3 2\nsaidheard 3>2 V304\n"

/* The first message to replica 2, which has the address 10.0.0.2. The signer "2" is the receiver, and so names no
 * dialler. */
static void the_address_names_a_dialler_whose_message_does_not(void **state)
{
    static const struct {
        uint32_t source;
        const char *message, *wanted;
    } cases[] = {
        {0x0a000001, "P203", "link_up 1 2\nsaidheard 1>2 P203\n"},
        {0x0a000001, "V303", "link_up 3 2\nsaidheard 3>2 V303\n"},
        {0x0a000001, "Q203", "link_up 128 2\nsaidheard 128>2 Q203\n"}, /* a client on that replica's machine */
        {0x0a000002, "P203", UNNAMED},                                 /* the receiver's own address */
        {0x0a000003, "P203", UNNAMED},                                 /* that of two replicas */
        {0x0a000009, "P203", UNNAMED},
        {LOOPBACK, "P203", UNNAMED},
        {LOOPBACK, "Q203", "link_up 128 2\nsaidheard 128>2 Q203\n"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct capture_fixture s;
        begin(&s);
        s.f.protocol.has_unnamed_clients = true;
        tc_capture_map_ipv4(0x0a000003, s.places[0].ip);
        tc_capture_map_ipv4(0x0a000001, s.places[2].ip);
        tc_capture_map_ipv4(0x0a000002, s.places[4].ip);
        tc_capture_map_ipv4(0x0a000003, s.places[6].ip);
        struct tc_capture_segment first = make_segment(&s, 0, 7002);
        tc_capture_map_ipv4(cases[i].source, first.client.ip);
        tc_capture_map_ipv4(0x0a000002, first.server.ip);
        first.begins = true;
        pass_segment(&s, &first);
        bytes(&s, 0, 7002, true, false, cases[i].message);
        if (strcmp(cases[i].wanted, UNNAMED) == 0)
            bytes(&s, 0, 7002, true, false, "V304");
        finish(&s, cases[i].wanted);
    }
}

static void foreign_streams_are_skipped_and_missing_links_are_reported(void **state)
{
    struct capture_fixture s;
    uint16_t a, b;
    begin(&s);
    open_stream(&s, 0, 22, false);
    bytes(&s, 0, 22, true, false, "V103");
    assert_int_equal(tc_capture_world_counts(s.world)->foreign_streams, 1);
    assert_int_equal(tc_capture_world_counts(s.world)->foreign_bytes, 6);
    assert_true(tc_capture_world_unseen(s.world, 2, 0, &a, &b));
    open_stream(&s, 1, 7001, false);
    bytes(&s, 1, 7001, true, false, "H000");
    assert_false(tc_capture_world_unseen(s.world, 2, 0, &a, &b));
    assert_true(tc_capture_world_unseen(s.world, 3, 0, &a, &b));
    assert_int_equal(a, 0);
    assert_int_equal(b, 2);
    finish(&s, "link_up 0 1\nsaidheard 0>1 H000\n");
}

/* A capture of the near side alone shows the messages sent, but not whether they were delivered. */
static void the_near_side_alone_shows_no_deliveries(void **state)
{
    struct capture_fixture s;
    uint16_t to;
    begin(&s);
    open_stream(&s, 0, 7102, false);
    bytes(&s, 0, 7102, true, false, "H100");
    bytes(&s, 0, 7102, true, false, "V103");
    assert_true(tc_capture_world_unheard(s.world, 4, &to));
    assert_int_equal(to, 2);
    open_stream(&s, 1, 7002, false);
    assert_false(tc_capture_world_unheard(s.world, 4, &to));
    finish(&s, "said 1>2 H100\nsaid 1>2 V103\n");
}

static void a_slot_is_used_again(void **state)
{
    struct capture_fixture s;
    begin(&s);
    for (int i = 0; i < 2; i++) {
        open_stream(&s, 0, 7002, false);
        bytes(&s, 0, 7002, true, false, i ? "H300" : "H100");
        struct tc_capture_segment end = make_segment(&s, 0, 7002);
        end.closed = end.reset = true;
        pass_segment(&s, &end);
    }
    finish(&s, "link_up 1 2\nsaidheard 1>2 H100\nlink_down 1 2\nlink_up 3 2\nsaidheard 3>2 H300\nlink_down 3 2\n");
}

/* ---- HTTP ---- */

/* As tc_call_frame and tc_protocol.head, whose header has names of the engine's. */
static int64_t measure_call(const struct tc_protocol *self, struct tc_slice in)
{
    if (in.len < 4)
        return TC_FRAME_PARTIAL;
    const size_t len = 4 + ((size_t)in.data[0] << 24 | (size_t)in.data[1] << 16 | (size_t)in.data[2] << 8 | in.data[3]);
    return len > TC_FRAME_MAX ? TC_FRAME_MALFORMED : in.len < len ? TC_FRAME_PARTIAL : (int64_t)len;
}

static size_t measure_head(const struct tc_protocol *self, struct tc_slice frame)
{
    return (size_t)13 + frame.data[12];
}

static int decode_nothing(const struct tc_protocol *self, struct tc_slice frame, struct tc_arena *arena,
                          struct tc_message *m)
{
    return TC_EMALFORMED;
}

static void begin_http(struct capture_fixture *s)
{
    begin(s);
    s->f.protocol.transport = &tc_http1_transport;
    s->f.protocol.frame = measure_call;
    s->f.protocol.head = measure_head;
    s->f.protocol.decode = decode_nothing;
    s->f.protocol.hello = NULL;
}

static void pass_text(struct capture_fixture *s, uint32_t stream, uint16_t port, bool from_client, const char *text)
{
    struct tc_capture_segment what = make_segment(s, stream, port);
    what.from_client = from_client;
    what.bytes = (struct tc_slice){(const uint8_t *)text, strlen(text)};
    pass_segment(s, &what);
}

#define POST(body) "POST /m HTTP/1.1\r\nContent-Length: 1\r\n\r\n" body
#define ANSWER     "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"

static void calls_are_messages(void **state)
{
    struct capture_fixture s;
    begin_http(&s);
    open_stream(&s, 0, 7200, false);
    pass_text(&s, 0, 7200, true, "POST /m HTTP/1.1\r\nConte");
    pass_text(&s, 0, 7200, true, "nt-Length: 1\r\n\r\na");
    pass_text(&s, 0, 7200, false, ANSWER);
    pass_text(&s, 0, 7200, true, POST("b"));
    finish(&s, "link_up 1 2\nsaidheard 1>2 \nsaidheard 2>1 \nsaidheard 1>2 \n");
}

/* The proxy has dropped the first call, so that the second is the first on its other side. */
static void calls_are_compared_without_their_numbers(void **state)
{
    struct capture_fixture s;
    begin_http(&s);
    open_stream(&s, 0, 7300, false);
    open_stream(&s, 1, 7200, false);
    pass_text(&s, 0, 7300, true, POST("a"));
    pass_text(&s, 0, 7300, false, ANSWER);
    pass_text(&s, 0, 7300, true, POST("b"));
    pass_text(&s, 1, 7200, true, POST("b"));
    pass_text(&s, 1, 7200, false, ANSWER);
    pass_text(&s, 1, 7200, true, POST("c"));
    finish(&s, "link_up 1 2\nsaid 1>2 \nheard touched 2>1 \nsaid 1>2 \nheard 1>2 \nsaid 2>1 \nheard touched 1>2 \n");
}

/* Other bytes, such as TLS, are reported as before. */
static void what_is_no_call_is_reported(void **state)
{
    struct capture_fixture s;
    begin_http(&s);
    open_stream(&s, 0, 7200, false);
    pass_text(&s, 0, 7200, true, "\x16\x03\x01\x02\n");
    finish(&s, "link_up 1 2\nspliced 1 2\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(without_a_proxy_what_is_sent_is_delivered),
        cmocka_unit_test(the_near_side_shows_sent_and_the_far_side_delivered_messages),
        cmocka_unit_test(after_a_gap_the_next_frame_is_found),
        cmocka_unit_test(a_stream_without_its_start_is_identified_by_its_messages),
        cmocka_unit_test(the_address_names_a_dialler_whose_message_does_not),
        cmocka_unit_test(foreign_streams_are_skipped_and_missing_links_are_reported),
        cmocka_unit_test(the_near_side_alone_shows_no_deliveries),
        cmocka_unit_test(a_slot_is_used_again),
        cmocka_unit_test(calls_are_messages),
        cmocka_unit_test(calls_are_compared_without_their_numbers),
        cmocka_unit_test(what_is_no_call_is_reported),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
