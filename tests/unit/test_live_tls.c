/* Links with TLS through real sockets: client and server are OpenSSL's, turncoat is in between. */
#include "live_harness.h"
#include "tls_fixture.h"

struct link {
    struct run *run;
    struct tc_tls_identity *identities[TC_NODES_MAX];
    SSL_CTX *contexts[2];
    SSL *client, *server;
    atomic_bool stalled;
};

/* Node a, the first client, dials node b, replica 0. The names are what they accept. */
static void open_link(struct link *link, const char *client_trusts, const char *server_trusts)
{
    *link = (struct link){.run = run_serving()};
    link->identities[0] = open_identity("b");
    link->identities[TC_CLIENT_FIRST] = open_identity("a");
    link->run->config.tls = link->identities;
    link->contexts[0] = node_context("a", client_trusts, 0);
    link->contexts[1] = node_context("b", server_trusts, 0);
}

static void *accept_server(void *self)
{
    struct link *link = self;
    link->run->server = accept_blocking(link->run->listen_fd);
    link->server = SSL_new(link->contexts[1]);
    SSL_set_fd(link->server, link->run->server);
    return SSL_accept(link->server) == 1 ? link : NULL;
}

/* Returns whether both handshakes were completed. */
static bool shake_hands(struct link *link)
{
    pthread_t server;
    void *accepted;
    run_start(link->run);
    assert_int_equal(pthread_create(&server, NULL, accept_server, link), 0);
    link->run->client = dial_blocking(link->run->listeners[0].address);
    link->client = SSL_new(link->contexts[0]);
    SSL_set_fd(link->client, link->run->client);
    const bool connected = SSL_connect(link->client) == 1;
    assert_int_equal(pthread_join(server, &accepted), 0);
    return connected && accepted;
}

static void close_link(struct link *link)
{
    SSL_free(link->client);
    SSL_free(link->server);
    SSL_CTX_free(link->contexts[0]);
    SSL_CTX_free(link->contexts[1]);
    run_free(link->run);
    tc_tls_identity_free(link->identities[0]);
    tc_tls_identity_free(link->identities[TC_CLIENT_FIRST]);
}

/* Text in both directions, then each side ends its own. The engine sees plaintext, and the far side only once both
 * handshakes are complete. */
static void both_directions(void **state)
{
    struct link link;
    char text[16];
    open_link(&link, "ca", "ca");
    assert_true(shake_hands(&link));
    assert_int_equal(SSL_write(link.client, "question", 8), 8);
    assert_int_equal(SSL_read(link.server, text, sizeof text), 8);
    assert_memory_equal(text, "question", 8);
    assert_int_equal(SSL_shutdown(link.client), 0);
    assert_int_equal(SSL_read(link.server, text, sizeof text), 0);
    assert_int_equal(SSL_get_error(link.server, 0), SSL_ERROR_ZERO_RETURN);
    assert_int_equal(SSL_write(link.server, "answer", 6), 6);
    assert_int_equal(SSL_read(link.client, text, sizeof text), 6);
    assert_int_equal(SSL_shutdown(link.server), 1);
    assert_int_equal(SSL_read(link.client, text, sizeof text), 0);
    assert_int_equal(SSL_get_error(link.client, 0), SSL_ERROR_ZERO_RETURN);
    await_chores(link.run);
    run_interrupt(link.run);
    assert_int_equal(link.run->engine->bytes, 14);
    assert_int_equal(link.run->stats.pairs_now, 0);
    assert_int_equal(count_events(link.run, TC_EV_DIALLED), 1);
    close_link(&link);
}

/* Turncoat hides from the server that the client shows another certificate, so it says so. */
static void other_certificate(void **state)
{
    struct link link;
    open_link(&link, "ca", "ca");
    SSL_CTX_free(link.contexts[0]);
    link.contexts[0] = node_context("stranger", "ca", 0);
    assert_true(shake_hands(&link));
    await_observed(link.run, TC_OBS_NOTE, 1);
    run_interrupt(link.run);
    assert_string_equal(nth(link.run, TC_EV_OBSERVED, 0)->text,
                        "a client did not show the certificate of the cluster file, for which replica 0 asks: turncoat "
                        "shows it");
    close_link(&link);
}

/* A connection that ends without an announcement looks the same to the other node: it may have been cut short. */
static void cut_short(void **state)
{
    struct link link;
    char text[16];
    open_link(&link, "ca", "ca");
    assert_true(shake_hands(&link));
    assert_int_equal(SSL_write(link.client, "half", 4), 4);
    assert_int_equal(SSL_read(link.server, text, sizeof text), 4);
    shutdown(link.run->client, SHUT_WR);
    ERR_clear_error();
    assert_true(SSL_read(link.server, text, sizeof text) <= 0);
    assert_int_equal(ERR_GET_REASON(ERR_peek_error()), SSL_R_UNEXPECTED_EOF_WHILE_READING);
    /* The server has answered with an alert, which is no broken link. */
    assert_int_equal(read_end_of(link.run->client), 0);
    run_interrupt(link.run);
    assert_int_equal(count_events(link.run, TC_EV_OBSERVED), 0);
    close_link(&link);
}

#define PERIOD 251 /* no multiple or part of a record */

static void *write_on(void *self)
{
    struct link *link = self;
    uint8_t bytes[256 * PERIOD];
    for (size_t i = 0; i < sizeof bytes; i++)
        bytes[i] = (uint8_t)(i % PERIOD);
    while (!atomic_load(&link->stalled))
        if (SSL_write(link->client, bytes, sizeof bytes) != sizeof bytes)
            return NULL;
    SSL_shutdown(link->client);
    return link;
}

/* The receiver reads only once turncoat takes no more: what waits there stays near the budget, and nothing is lost. */
static void back_pressure(void **state)
{
    struct link link;
    pthread_t writer;
    void *written;
    uint8_t bytes[65536];
    size_t total = 0;
    int got;
    open_link(&link, "ca", "ca");
    assert_true(shake_hands(&link));
    struct pollfd ready = {.fd = link.run->client, .events = POLLOUT};
    assert_int_equal(pthread_create(&writer, NULL, write_on, &link), 0);
    while (poll(&ready, 1, 500) == 1)
        usleep(1000);
    atomic_store(&link.stalled, true);
    while ((got = SSL_read(link.server, bytes, sizeof bytes)) > 0)
        for (int i = 0; i < got; i++, total++)
            if (bytes[i] != total % PERIOD)
                fail_msg("byte %zu is wrong", total);
    assert_int_equal(SSL_get_error(link.server, got), SSL_ERROR_ZERO_RETURN);
    assert_int_equal(pthread_join(writer, &written), 0);
    assert_non_null(written);
    run_interrupt(link.run);
    assert_int_equal(link.run->engine->bytes, total);
    assert_in_range(link.run->engine->queued_max, BUDGET, 2 * BUDGET);
    close_link(&link);
}

static void expect_broken(const char *client_trusts, const char *server_trusts, const char *text)
{
    struct link link;
    char byte;
    open_link(&link, client_trusts, server_trusts);
    if (shake_hands(&link)) /* with TLS 1.3 a client learns of it later */
        assert_true(SSL_read(link.client, &byte, 1) <= 0);
    await_observed(link.run, TC_OBS_BROKEN, 1);
    await_chores(link.run);
    run_interrupt(link.run);
    assert_string_equal(nth(link.run, TC_EV_OBSERVED, 0)->text, text);
    assert_int_equal(link.run->stats.pairs_now, 0);
    close_link(&link);
}

static void refused_certificates(void **state)
{
    expect_broken("stranger", "ca", "a client did not accept the certificate of replica 0: unknown CA");
    expect_broken("ca", "stranger", "replica 0 did not accept the certificate of a client: unknown CA");
}

/* Connections that say nothing, or end in the middle of a handshake. */
static void no_handshake(void **state)
{
    static const uint8_t begun[] = {22, 3, 1, 2, 0, 1, 0};
    struct link link;
    open_link(&link, "ca", "ca");
    run_start(link.run);
    for (int i = 0; i < 2; i++) {
        run_connect(link.run);
        write_all(link.run->client, begun, i ? sizeof begun : 0);
        shutdown(link.run->client, SHUT_WR);
        assert_int_equal(read_end_of(link.run->server), 0);
        close_now(&link.run->client);
        close_now(&link.run->server);
    }
    run_connect(link.run);
    write_all(link.run->client, "GET / HTTP/1.1\r\n\r\n", 18);
    assert_int_equal(read_end_of(link.run->server), 0);
    await_observed(link.run, TC_OBS_BROKEN, 1);
    await_chores(link.run);
    run_interrupt(link.run);
    assert_string_equal(nth(link.run, TC_EV_OBSERVED, 0)->text,
                        "TLS between a client and replica 0 failed at the former: http request");
    assert_int_equal(count_events(link.run, TC_EV_OBSERVED), 1);
    assert_int_equal(link.run->stats.pairs_now, 0);
    close_link(&link);
}

static int setup(void **state)
{
    block_signals();
    signal(SIGPIPE, SIG_IGN);
    return tls_setup(state);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(both_directions), cmocka_unit_test(other_certificate),    cmocka_unit_test(cut_short),
        cmocka_unit_test(back_pressure),   cmocka_unit_test(refused_certificates), cmocka_unit_test(no_handshake),
    };
    return cmocka_run_group_tests(tests, setup, tls_teardown);
}
