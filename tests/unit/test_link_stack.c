/* A stack of layers inside the engine: streams, identities, and connections that cannot be read. */
#include "engine_fixture.h"

#include "proxy/wire/link/identity.h"
#include "proxy/wire/link/layer.h"
#include "proxy/wire/schema/compression.h"

static struct tc_identity identities[4]; /* the last one is no replica's */
static struct tc_link stack;

/* Each input is one record. "=…" is forwarded and "?…" answered; "kN" proves key N; "!…" is not understood. A digit is
 * the stream of a message. "<…" releases a message of the other side. */
static int receive_record(struct tc_layer *l, unsigned side, const struct tc_piece *piece)
{
    const uint8_t *at = piece->payload.data;
    if (at[0] == '=' || at[0] == '?')
        return tc_layer_down(l, at[0] == '?' ? side : !side, piece);
    if (at[0] == '!')
        return tc_error_set(l->err, TC_EUNSUPPORTED, "unknown");
    if (at[0] == 'k')
        return tc_layer_prove(l, side, TC_IDENTITY_ED25519, (struct tc_slice){identities[at[1] - '0'].public_key, 32});
    const struct tc_piece message = {
        .stream = at[0], .flags = TC_PIECE_MESSAGE, .payload = {at + 1, piece->payload.len - 1}};
    return tc_layer_up(l, at[0] == '<' ? !side : side, &message);
}

static const struct tc_layer_class records = {.name = "records",
                                              .role = TC_LAYER_SECURITY,
                                              .size = sizeof(struct tc_layer),
                                              .has_names = true,
                                              .key_kinds = 1u << TC_IDENTITY_ED25519,
                                              .receive = receive_record};

static int64_t measure(const struct tc_protocol *self, struct tc_slice in)
{
    return tc_piece_frame(in);
}

static int decode_nothing(const struct tc_protocol *self, struct tc_slice frame, struct tc_arena *arena,
                          struct tc_message *m)
{
    return TC_EMALFORMED;
}

/* The last byte of a message is the verdict on it. */
static int answer(struct fixture *f, const struct tc_call *call, struct tc_plan *plan, struct tc_error *err)
{
    static uint8_t changed[128];
    if (call->kind != TC_CALL_MESSAGE)
        return 0;
    const struct tc_slice frame = call->message->frame;
    const uint8_t last = frame.data[frame.len - 1];
    if (last == 'd' || last == 'D') {
        plan->verdict.verb = TC_DELAY;
        plan->verdict.delay_ns = last == 'd' ? 10 * MS : 20 * MS;
    } else if (last == 'r') {
        memcpy(changed, frame.data, frame.len);
        changed[frame.len - 1] = 'R';
        plan->verdict.verb = TC_REPLACE;
        plan->verdict.frames[plan->verdict.frame_count++] = (struct tc_slice){changed, frame.len};
    }
    return 0;
}

static int configure(void *self, struct tc_transport_config *config, struct tc_error *err)
{
    config->identities = identities;
    config->identity_count = 3;
    return 0;
}

static int reset_link(void **state)
{
    stack = (struct tc_link){.layers = {&records}, .layer_count = 1};
    for (uint8_t i = 0; i < 4; i++)
        assert_int_equal(tc_identity_make(TC_IDENTITY_ED25519, (const uint8_t[32]){1, i}, &identities[i]), 0);
    return 0;
}

static void begin(struct fixture *f, uint16_t dialler)
{
    fixture_init(f);
    f->answer = answer;
    f->protocol.frame = measure;
    f->protocol.stream = tc_piece_stream;
    f->protocol.link = &stack;
    f->protocol.decode = decode_nothing;
    f->protocol.hello = NULL;
    f->config.transport = (struct tc_engine_transport){&tc_link_transport, NULL, configure};
    f->quiet = f->keep_out = true;
    fixture_start(f);
    accept_pair(f, 0, dialler, 1);
    dialled(f, 0);
    enter_phase(f, TC_RUN_DURING);
}

static void send_bytes(struct fixture *f, uint32_t conn, const char *bytes)
{
    step(f, (struct tc_event){.kind = TC_EV_BYTES, .conn = conn, .bytes = {(const uint8_t *)bytes, strlen(bytes)}});
}

static void expect_out(struct fixture *f, uint32_t conn, const char *expected)
{
    assert_int_equal(f->out_len[conn], strlen(expected));
    if (expected[0])
        assert_memory_equal(f->out[conn], expected, strlen(expected));
    f->out_len[conn] = 0;
}

static void test_a_delay_holds_up_only_its_stream(void **state)
{
    static const char *const sent[] = {"1D", "1a", "2b", "=ping", "?", "3d", "3c", "1d"};
    struct fixture f;
    begin(&f, 0);
    for (size_t i = 0; i < sizeof sent / sizeof *sent; i++)
        send_bytes(&f, 0, sent[i]);
    expect_out(&f, 1, "b=ping");
    expect_out(&f, 0, "?");
    timer_at(&f, 15 * MS);
    expect_out(&f, 1, "dc");
    timer_at(&f, 25 * MS);
    expect_out(&f, 1, "Dad");
    fixture_end(&f);
}

static void test_input_may_release_a_message_of_the_other_side(void **state)
{
    struct fixture f;
    begin(&f, 0);
    send_bytes(&f, 1, "<a");
    expect_out(&f, 1, "a");
    expect_out(&f, 0, "");
    fixture_end(&f);
}

static void test_what_cannot_be_read(void **state)
{
    static const struct {
        uint16_t dialler, named;
        const char *sent[3], *forwarded;
    } cases[] = {
        {0, 0, {"=", "k0", "1a"}, "=a"},
        {0, 0, {"=", "!x", "1a"}, "=!x1a"},
        {0, 0, {"=", "k2", "1a"}, "=k21a"},
        {0, 0, {"?", "k2", "1a"}, ""}, /* the answer has changed the connection, so it is closed */
        {0, 0, {"1a", "!", "1b"}, "a"},
        {TC_NODE_NONE, 2, {"=", "k2", "1a"}, "=a"},
        {TC_NODE_NONE, TC_NODE_NONE, {"=", "k3", "1a"}, "=k31a"},
        {TC_NODE_NONE, TC_CLIENT_FIRST, {"?", "k3", "1a"}, "a"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct fixture f;
        uint16_t from, to;
        begin(&f, cases[i].dialler);
        for (size_t k = 0; k < 3; k++)
            send_bytes(&f, 0, cases[i].sent[k]);
        expect_out(&f, 1, cases[i].forwarded);
        tc_engine_ends(f.e, 1, &from, &to);
        assert_int_equal(from, cases[i].named);
        fixture_end(&f);
    }
}

static void test_missing_key(void **state)
{
    struct fixture f;
    identities[1].kind = TC_IDENTITY_NONE;
    begin(&f, 0);
    send_bytes(&f, 1, "?1a");
    expect_out(&f, 0, "?1a");
    assert_int_equal(tc_engine_unframed_bytes(f.e, 1, 0), 3);
    fixture_end(&f);
}

/* Snappy itself would write one literal where these messages have two. */
static void test_compression(void **state)
{
    struct fixture f;
    stack.compression = tc_compression_find("snappy");
    stack.layers[stack.layer_count++] = &tc_compression_layer;
    begin(&f, 0);
    send_bytes(&f, 0, "1\4\4ab\4ce");
    expect_out(&f, 1, "\4\4ab\4ce");
    send_bytes(&f, 0, "1\4\4ab\4cr");
    expect_out(&f, 1, "\4\14abcR");
    send_bytes(&f, 0, "1no snappy");
    expect_out(&f, 1, "no snappy");
    fixture_end(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_a_delay_holds_up_only_its_stream, reset_link),
        cmocka_unit_test_setup(test_input_may_release_a_message_of_the_other_side, reset_link),
        cmocka_unit_test_setup(test_what_cannot_be_read, reset_link),
        cmocka_unit_test_setup(test_missing_key, reset_link),
        cmocka_unit_test_setup(test_compression, reset_link),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
