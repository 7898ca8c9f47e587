/* TLS that ends in turncoat: a client and a server of OpenSSL, which verify each other's certificates, with a pair of
 * sessions in between. All in memory. */
#include "tls_fixture.h"

struct node {
    SSL *ssl;
    BIO *in, *out;
    int result; /* of its handshake */
    unsigned long error;
};

struct wire {
    SSL_CTX *contexts[2];
    struct node nodes[2]; /* near: the client; far: the server */
    struct tc_tls_identity *identities[2];
    struct tc_tls *tls;
    struct tc_tls_failure failure;
    bool has_failed;
    size_t step; /* bytes that pass at a time */
};

static void open_node(struct wire *w, int side)
{
    struct node *node = &w->nodes[side];
    node->ssl = SSL_new(w->contexts[side]);
    node->in = BIO_new(BIO_s_mem());
    node->out = BIO_new(BIO_s_mem());
    SSL_set_bio(node->ssl, node->in, node->out);
    if (side == TC_TLS_NEAR)
        SSL_set_connect_state(node->ssl);
    else
        SSL_set_accept_state(node->ssl);
}

/* Node a dials node b. `client` and `server` name the certificates that a and b accept. */
static struct wire open_wire(const char *client, const char *server, int version, size_t step)
{
    struct wire w = {.step = step};
    w.contexts[TC_TLS_NEAR] = node_context("a", client, version);
    w.contexts[TC_TLS_FAR] = node_context("b", server, version);
    w.identities[TC_TLS_NEAR] = open_identity("a");
    w.identities[TC_TLS_FAR] = open_identity("b");
    w.tls = tc_tls_new(w.identities[TC_TLS_FAR], w.identities[TC_TLS_NEAR]);
    assert_non_null(w.tls);
    open_node(&w, TC_TLS_NEAR);
    open_node(&w, TC_TLS_FAR);
    return w;
}

static void close_wire(struct wire *w)
{
    tc_tls_free(w->tls);
    for (int side = 0; side < 2; side++) {
        SSL_free(w->nodes[side].ssl);
        SSL_CTX_free(w->contexts[side]);
        tc_tls_identity_free(w->identities[side]);
    }
}

/* Passes bytes on in both directions at both sides. False: nothing was on its way. */
static bool pass_bytes(struct wire *w)
{
    bool has_passed = false;
    for (int side = 0; side < 2; side++) {
        uint8_t bytes[65536];
        size_t size;
        const struct tc_slice output = tc_tls_output(w->tls, side);
        has_passed |= output.len > 0;
        if (output.len > 0)
            assert_true(BIO_write_ex(w->nodes[side].in, output.data, output.len, &size));
        tc_tls_sent(w->tls, side);
        if (w->has_failed || !BIO_read_ex(w->nodes[side].out, bytes, w->step, &size))
            continue;
        has_passed = true;
        w->has_failed = tc_tls_receive(w->tls, side, (struct tc_slice){bytes, size}, &w->failure) != 0;
    }
    return has_passed;
}

static void shake_hands(struct wire *w)
{
    w->has_failed = tc_tls_connected(w->tls, &w->failure) != 0;
    do {
        for (int side = 0; side < 2; side++) {
            ERR_clear_error();
            w->nodes[side].result = SSL_do_handshake(w->nodes[side].ssl);
            if (ERR_peek_error() && !w->nodes[side].error)
                w->nodes[side].error = ERR_peek_error();
        }
    } while (pass_bytes(w));
}

/* ---- handshakes ---- */

static void check_open(int version, size_t step)
{
    struct wire w = open_wire("ca", "ca", version, step);
    SSL_set_tlsext_host_name(w.nodes[TC_TLS_NEAR].ssl, "b.example");
    shake_hands(&w);
    assert_false(w.has_failed);
    assert_true(tc_tls_is_open(w.tls));
    for (int side = 0; side < 2; side++) {
        assert_int_equal(w.nodes[side].result, 1);
        assert_int_equal(SSL_version(w.nodes[side].ssl), version);
        /* Each sees the certificate of the other, and not that of a man in the middle. */
        X509 *shown = SSL_get1_peer_certificate(w.nodes[side].ssl);
        X509 *expected = read_certificate(side == TC_TLS_NEAR ? "b.crt" : "a.crt");
        assert_int_equal(X509_cmp(shown, expected), 0);
        X509_free(shown);
        X509_free(expected);
    }
    assert_string_equal(SSL_get_servername(w.nodes[TC_TLS_FAR].ssl, TLSEXT_NAMETYPE_host_name), "b.example");
    close_wire(&w);
}

static void both_verify(void **state)
{
    check_open(TLS1_3_VERSION, 65536);
    check_open(TLS1_2_VERSION, 65536);
}

static void bytes_one_by_one(void **state)
{
    check_open(TLS1_3_VERSION, 1);
    check_open(TLS1_2_VERSION, 1);
}

static int choose_second(SSL *ssl, const uint8_t **chosen, uint8_t *length, const uint8_t *offered, unsigned size,
                         void *self)
{
    *chosen = offered + 1 + offered[0] + 1;
    *length = offered[1 + offered[0]];
    return SSL_TLSEXT_ERR_OK;
}

/* The server's choice among the protocols that the client offers reaches the client. */
static void protocol_is_negotiated(void **state)
{
    struct wire w = open_wire("ca", "ca", TLS1_3_VERSION, 65536);
    const uint8_t *chosen;
    unsigned length;
    SSL_set_alpn_protos(w.nodes[TC_TLS_NEAR].ssl, (const uint8_t *)"\x08http/1.1\x02h2", 12);
    SSL_CTX_set_alpn_select_cb(w.contexts[TC_TLS_FAR], choose_second, NULL);
    shake_hands(&w);
    assert_true(tc_tls_is_open(w.tls));
    SSL_get0_alpn_selected(w.nodes[TC_TLS_NEAR].ssl, &chosen, &length);
    assert_int_equal(length, 2);
    assert_memory_equal(chosen, "h2", 2);
    close_wire(&w);
}

/* A server that asks for no certificate: the client is not asked either. */
static void one_sided(void **state)
{
    struct wire w = open_wire("ca", "ca", TLS1_3_VERSION, 65536);
    SSL_set_verify(w.nodes[TC_TLS_FAR].ssl, SSL_VERIFY_NONE, NULL);
    shake_hands(&w);
    assert_true(tc_tls_is_open(w.tls));
    assert_null(SSL_get0_peer_certificate(w.nodes[TC_TLS_FAR].ssl));
    assert_null(SSL_get_client_CA_list(w.nodes[TC_TLS_NEAR].ssl));
    close_wire(&w);
}

/* The side that refuses is named, with its reason. */
static void refused_certificates(void **state)
{
    static const int versions[] = {TLS1_2_VERSION, TLS1_3_VERSION};
    for (size_t i = 0; i < 2; i++) {
        for (int side = 0; side < 2; side++) {
            struct wire w = open_wire(side == TC_TLS_NEAR ? "stranger" : "ca", side == TC_TLS_FAR ? "stranger" : "ca",
                                      versions[i], 65536);
            uint8_t plain;
            shake_hands(&w);
            /* With TLS 1.3 a server may refuse when the client's handshake is complete. */
            if (!w.has_failed)
                assert_int_equal(tc_tls_read(w.tls, side, &plain, 1, &w.failure), -1);
            assert_true(w.has_failed || (side == TC_TLS_FAR && versions[i] == TLS1_3_VERSION));
            assert_int_equal(w.failure.side, side);
            assert_true(w.failure.refused);
            assert_string_equal(w.failure.reason, "unknown CA");
            close_wire(&w);
        }
    }
}

/* A client without a certificate is seen as one. */
static void no_certificate(void **state)
{
    struct wire w = open_wire("ca", "ca", TLS1_2_VERSION, 65536);
    SSL_certs_clear(w.nodes[TC_TLS_NEAR].ssl);
    shake_hands(&w);
    assert_true(w.has_failed);
    assert_int_equal(ERR_GET_REASON(w.nodes[TC_TLS_FAR].error), SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE);
    assert_int_equal(ERR_GET_REASON(w.nodes[TC_TLS_NEAR].error), SSL_R_SSLV3_ALERT_HANDSHAKE_FAILURE);
    close_wire(&w);
}

/* Both nodes get the version of the one that knows only TLS 1.2. */
static void lower_version(void **state)
{
    for (int side = 0; side < 2; side++) {
        struct wire w = open_wire("ca", "ca", 0, 65536);
        SSL_set_max_proto_version(w.nodes[side].ssl, TLS1_2_VERSION);
        shake_hands(&w);
        assert_true(tc_tls_is_open(w.tls));
        assert_int_equal(SSL_version(w.nodes[!side].ssl), TLS1_2_VERSION);
        close_wire(&w);
    }
}

/* Each side has the keying material of its own node. */
static void exported_keys(void **state)
{
    const struct tc_slice context = {(const uint8_t *)"context", 7};
    for (int version = TLS1_2_VERSION; version <= TLS1_3_VERSION; version++) {
        uint8_t ours[2][32], theirs[32];
        struct wire w = open_wire("ca", "ca", version, 65536);
        assert_int_equal(tc_tls_export(w.tls, TC_TLS_NEAR, "label", context, ours[0], 32), -1);
        shake_hands(&w);
        for (int side = 0; side < 2; side++) {
            assert_int_equal(tc_tls_export(w.tls, side, "label", context, ours[side], 32), 0);
            assert_true(SSL_export_keying_material(w.nodes[side].ssl, theirs, 32, "label", 5, context.data, 7, 1));
            assert_memory_equal(ours[side], theirs, 32);
        }
        assert_memory_not_equal(ours[0], ours[1], 32);
        close_wire(&w);
    }
}

static void no_tls(void **state)
{
    static const char hello[] = "GET / HTTP/1.1\r\nHost: b\r\n\r\n";
    struct wire w = open_wire("ca", "ca", TLS1_3_VERSION, 65536);
    assert_int_equal(tc_tls_connected(w.tls, &w.failure), 0);
    assert_int_equal(
        tc_tls_receive(w.tls, TC_TLS_NEAR, (struct tc_slice){(const uint8_t *)hello, sizeof hello - 1}, &w.failure),
        -1);
    assert_int_equal(w.failure.side, TC_TLS_NEAR);
    assert_false(w.failure.refused);
    assert_string_equal(w.failure.reason, "http request");
    close_wire(&w);
}

/* ---- data ---- */

/* Takes what the node at `from` writes, and passes it on to the other. */
static size_t forward(struct wire *w, int from, size_t most)
{
    static uint8_t plain[1 << 20];
    size_t total = 0;
    int64_t got;
    while ((got = tc_tls_read(w->tls, from, plain, most, &w->failure)) > 0) {
        assert_int_equal(tc_tls_write(w->tls, !from, (struct tc_slice){plain, (size_t)got}), 0);
        total += (size_t)got;
    }
    assert_int_equal(got, 0);
    return total;
}

static void big_writes(void **state)
{
    static uint8_t sent[3 << 20], received[3 << 20];
    struct wire w = open_wire("ca", "ca", TLS1_3_VERSION, 65536);
    shake_hands(&w);
    for (size_t i = 0; i < sizeof sent; i++)
        sent[i] = (uint8_t)(i * 2654435761u >> 24);
    for (int from = 0; from < 2; from++) {
        size_t size, total = 0, got = 0;
        memset(received, 0, sizeof received);
        assert_true(SSL_write_ex(w.nodes[from].ssl, sent, sizeof sent, &size));
        while (pass_bytes(&w))
            total += forward(&w, from, 100000);
        assert_int_equal(total, sizeof sent);
        while (got < sizeof received && SSL_read_ex(w.nodes[!from].ssl, received + got, sizeof received - got, &size))
            got += size;
        assert_int_equal(got, sizeof sent);
        assert_memory_equal(sent, received, sizeof sent);
    }
    close_wire(&w);
}

/* One node ends its direction; the other may still send, and ends its own. */
static void half_close(void **state)
{
    struct wire w = open_wire("ca", "ca", TLS1_3_VERSION, 65536);
    char text[8];
    size_t size;
    shake_hands(&w);
    assert_true(SSL_write_ex(w.nodes[TC_TLS_NEAR].ssl, "last", 4, &size));
    assert_int_equal(SSL_shutdown(w.nodes[TC_TLS_NEAR].ssl), 0);
    pass_bytes(&w);
    assert_int_equal(forward(&w, TC_TLS_NEAR, 100), 4);
    assert_true(tc_tls_has_ended(w.tls, TC_TLS_NEAR));
    assert_false(tc_tls_has_ended(w.tls, TC_TLS_FAR));
    tc_tls_end(w.tls, TC_TLS_FAR);
    pass_bytes(&w);
    assert_true(SSL_read_ex(w.nodes[TC_TLS_FAR].ssl, text, sizeof text, &size));
    assert_false(SSL_read_ex(w.nodes[TC_TLS_FAR].ssl, text, sizeof text, &size));
    assert_int_equal(SSL_get_error(w.nodes[TC_TLS_FAR].ssl, 0), SSL_ERROR_ZERO_RETURN);
    assert_true(SSL_write_ex(w.nodes[TC_TLS_FAR].ssl, "answer", 6, &size));
    pass_bytes(&w);
    assert_int_equal(forward(&w, TC_TLS_FAR, 100), 6);
    pass_bytes(&w);
    assert_true(SSL_read_ex(w.nodes[TC_TLS_NEAR].ssl, text, sizeof text, &size));
    assert_int_equal(size, 6);
    close_wire(&w);
}

/* What arrived before the session broke is still read, and the reason stays. */
static void garbled_record(void **state)
{
    struct wire w = open_wire("ca", "ca", TLS1_3_VERSION, 65536);
    uint8_t plain[64], garbage[40] = {23, 3, 3, 0, 35};
    size_t size;
    shake_hands(&w);
    assert_true(SSL_write_ex(w.nodes[TC_TLS_NEAR].ssl, "good", 4, &size));
    pass_bytes(&w);
    assert_int_equal(tc_tls_receive(w.tls, TC_TLS_NEAR, (struct tc_slice){garbage, sizeof garbage}, &w.failure), 0);
    assert_int_equal(tc_tls_read(w.tls, TC_TLS_NEAR, plain, sizeof plain, &w.failure), 4);
    assert_int_equal(tc_tls_read(w.tls, TC_TLS_NEAR, plain, sizeof plain, &w.failure), -1);
    assert_string_equal(w.failure.reason, "decryption failed or bad record mac");
    assert_int_equal(tc_tls_read(w.tls, TC_TLS_NEAR, plain, sizeof plain, &w.failure), -1);
    assert_string_equal(w.failure.reason, "decryption failed or bad record mac");
    close_wire(&w);
}

static void no_renegotiation(void **state)
{
    struct wire w = open_wire("ca", "ca", TLS1_2_VERSION, 65536);
    uint8_t plain[64];
    shake_hands(&w);
    assert_int_equal(SSL_renegotiate(w.nodes[TC_TLS_NEAR].ssl), 1);
    SSL_do_handshake(w.nodes[TC_TLS_NEAR].ssl);
    pass_bytes(&w);
    assert_int_equal(tc_tls_read(w.tls, TC_TLS_NEAR, plain, sizeof plain, &w.failure), 0);
    pass_bytes(&w);
    ERR_clear_error();
    assert_int_not_equal(SSL_do_handshake(w.nodes[TC_TLS_NEAR].ssl), 1);
    assert_int_equal(ERR_GET_REASON(ERR_peek_error()), SSL_R_NO_RENEGOTIATION);
    close_wire(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(both_verify),
        cmocka_unit_test(bytes_one_by_one),
        cmocka_unit_test(protocol_is_negotiated),
        cmocka_unit_test(one_sided),
        cmocka_unit_test(refused_certificates),
        cmocka_unit_test(no_certificate),
        cmocka_unit_test(lower_version),
        cmocka_unit_test(exported_keys),
        cmocka_unit_test(no_tls),
        cmocka_unit_test(big_writes),
        cmocka_unit_test(half_close),
        cmocka_unit_test(garbled_record),
        cmocka_unit_test(no_renegotiation),
    };
    return cmocka_run_group_tests(tests, tls_setup, tls_teardown);
}
