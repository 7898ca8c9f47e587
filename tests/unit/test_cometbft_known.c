/* A link to a node with a known key: that node is accepted, another one is rejected with an error that names both. */
#include "cometbft_fixture.h"

/* Runs both handshakes of the pair. Returns the first error. */
static int run_handshakes(struct tc_transport *t, struct node nodes[static 2], struct tc_transport_io *io,
                          struct tc_error *err)
{
    int status = tc_link_transport.start(t, io, err);
    for (unsigned step = 0; step < 8 && status == 0; step++) {
        for (unsigned side = 0; side < 2 && status == 0; side++) {
            node_receive(&nodes[side], &io->wire[side]);
            status = tc_link_transport.receive(t, side, tc_bytes_slice(&nodes[side].wire), io, err);
            nodes[side].wire.len = 0;
        }
    }
    return status;
}

static int connect_known(bool known_is_right, unsigned known_side, bool *open, struct tc_error *err)
{
    struct node nodes[2];
    struct tc_transport_io io = {0};
    struct tc_transport_config config = {.nodes = {0, 1}, .secret = {3}};
    for (unsigned side = 0; side < 2; side++)
        node_open(&nodes[side], (uint8_t)(side + 1));
    struct tc_identity *identities = set_identities(&config, nodes);
    identities[known_side] = identities[known_is_right ? known_side : !known_side];
    struct tc_transport *t = tc_link_transport.create(&config);
    assert_non_null(t);
    const int status = run_handshakes(t, nodes, &io, err);
    *open = status == 0 && tc_link_transport.open(t);
    char proved[TC_IDENTITY_ID_SIZE];
    tc_secret_node_id(nodes[known_side].identity + 32, proved);
    assert_string_equal(io.found_id, known_is_right ? "" : proved);
    tc_link_transport.destroy(t);
    for (unsigned side = 0; side < 2; side++) {
        node_close(&nodes[side]);
        tc_bytes_free(&io.wire[side]);
        tc_bytes_free(&io.frames[side]);
    }
    return status;
}

static void test_the_expected_node_is_accepted(void **state)
{
    for (unsigned side = 0; side < 2; side++) {
        struct tc_error err = {0};
        bool open;
        assert_int_equal(connect_known(true, side, &open, &err), 0);
        assert_true(open);
    }
}

static void test_another_node_is_rejected(void **state)
{
    for (unsigned side = 0; side < 2; side++) {
        struct node nodes[2];
        struct tc_error err = {0};
        char expected[41], found[41];
        bool open;
        for (unsigned i = 0; i < 2; i++) {
            node_open(&nodes[i], (uint8_t)(i + 1));
            node_close(&nodes[i]);
        }
        tc_secret_node_id(nodes[!side].identity + 32, expected);
        tc_secret_node_id(nodes[side].identity + 32, found);
        assert_int_equal(connect_known(false, side, &open, &err), TC_EKEY);
        assert_int_equal(err.code, TC_EKEY);
        assert_false(open);
        assert_non_null(strstr(err.text, expected));
        assert_non_null(strstr(strstr(err.text, "found"), found));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_the_expected_node_is_accepted),
                                       cmocka_unit_test(test_another_node_is_rejected)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
