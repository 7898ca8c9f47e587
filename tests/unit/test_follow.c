/* The RPC follower against a server in the same loop: responses in pieces, closed connections, no listener, malformed
 * responses, and the end of a run. The protocol's part is replaced by a class with two requests. */
#include "proxy/nodes/start/follow.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#define TURNS_MAX 20000
#define PERIOD_NS UINT64_C(2000000)

/* ---- the class: each round requests /a, then /b ---- */

struct tc_rpc {
    int next;
    struct tc_rpc_identity identity;
};

static int answers_of_a, answers_of_b, unanswered_count;

static struct tc_rpc *rpc_create(const struct tc_protocol_env *env, uint16_t node, bool from_start)
{
    (void)env, (void)node, (void)from_start;
    return calloc(1, sizeof(struct tc_rpc));
}

static bool rpc_ask(struct tc_rpc *rpc, char path[static TC_RPC_PATH_MAX])
{
    snprintf(path, TC_RPC_PATH_MAX, "%s", rpc->next == 0 ? "/a" : "/b");
    rpc->next = rpc->next == 2 ? 0 : rpc->next + 1;
    return rpc->next != 0;
}

#define ANSWER_MAX 8

static size_t rpc_answer_max(const struct tc_rpc *rpc)
{
    return ANSWER_MAX;
}

static int empty_answers;

static int rpc_answer(struct tc_rpc *rpc, struct tc_slice body, tc_rpc_tell_fn *count_observation, void *self,
                      struct tc_error *err)
{
    const struct tc_observation o = {.kind = TC_OBS_NOTE, .text = "an answer"};
    if (body.len != 1 || (body.data[0] != 'a' && body.data[0] != 'b')) {
        rpc->next = 0;
        empty_answers += body.len == 0;
        return tc_error_set(err, TC_EMALFORMED, "no answer");
    }
    answers_of_a += body.data[0] == 'a';
    answers_of_b += body.data[0] == 'b';
    snprintf(rpc->identity.network, sizeof rpc->identity.network, "a-chain");
    count_observation(self, &o);
    return 0;
}

static void rpc_unanswered(struct tc_rpc *rpc)
{
    rpc->next = 0;
    unanswered_count++;
}

static const struct tc_rpc_identity *rpc_identity(const struct tc_rpc *rpc)
{
    return &rpc->identity;
}

static void rpc_destroy(struct tc_rpc *rpc)
{
    free(rpc);
}

static const struct tc_rpc_left_out *rpc_left_out(const struct tc_rpc *rpc)
{
    static const struct tc_rpc_left_out none = {.states = 3};
    return &none;
}

static const struct tc_rpc_class class = {.create = rpc_create,
                                          .ask = rpc_ask,
                                          .answer_max = rpc_answer_max,
                                          .answer = rpc_answer,
                                          .unanswered = rpc_unanswered,
                                          .identity = rpc_identity,
                                          .left_out = rpc_left_out,
                                          .destroy = rpc_destroy};

/* ---- the server ---- */

enum manner { WHOLE, IN_PIECES, CUT_SHORT, GARBAGE, TOO_LONG, SILENT };

static struct {
    struct tc_loop *loop;
    struct tc_loop_watch listening, talking;
    int listen_fd, fd;
    enum manner manner;
    char address[64];
    int connections;
    int questions;
    uint64_t asked_ns; /* time of the last request */
} server;

static bool is_https; /* for the address only: the server has no TLS */

static void close_connection(void)
{
    tc_loop_remove(server.loop, &server.talking);
    if (server.fd >= 0)
        close(server.fd);
    server.fd = -1;
}

static void send_text(const char *text, size_t len)
{
    assert_int_equal(send(server.fd, text, len, MSG_NOSIGNAL), len);
}

static void on_request(void *self, uint32_t events)
{
    char request[4096], text[256];
    (void)self, (void)events;
    const ssize_t got = recv(server.fd, request, sizeof request - 1, 0);
    if (got <= 0) {
        close_connection();
        return;
    }
    request[got] = 0;
    server.questions++;
    server.asked_ns = tc_loop_clock_ns();
    const char what = strncmp(request, "GET /a ", 7) == 0 ? 'a' : 'b';
    const char body = server.manner == GARBAGE ? '?' : what;
    snprintf(text, sizeof text, "HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\n%c", body);
    if (server.manner == TOO_LONG)
        snprintf(text, sizeof text, "HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n0,0,0,0,0", ANSWER_MAX + 1);
    if (server.manner == SILENT)
        return;
    if (server.manner == CUT_SHORT) {
        send_text(text, strlen(text) - 1);
        close_connection();
    } else if (server.manner == IN_PIECES) {
        for (size_t i = 0; text[i]; i++)
            send_text(text + i, 1);
    } else {
        send_text(text, strlen(text));
    }
}

static void on_connection(void *self, uint32_t events)
{
    (void)self, (void)events;
    close_connection();
    server.fd = accept(server.listen_fd, NULL, NULL);
    assert_true(server.fd >= 0);
    server.connections++;
    assert_int_equal(tc_loop_add(server.loop, &server.talking, server.fd, EPOLLIN, on_request, NULL), 0);
}

static void start_server(enum manner manner, bool listens)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof at;
    server.manner = manner;
    server.connections = server.questions = 0;
    server.fd = -1;
    server.listen_fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(bind(server.listen_fd, (const struct sockaddr *)&at, sizeof at), 0);
    assert_int_equal(getsockname(server.listen_fd, (struct sockaddr *)&at, &len), 0);
    snprintf(server.address, sizeof server.address, "%s://127.0.0.1:%u/", is_https ? "https" : "tcp",
             ntohs(at.sin_port));
    if (listens) {
        assert_int_equal(listen(server.listen_fd, 4), 0);
        assert_int_equal(tc_loop_add(server.loop, &server.listening, server.listen_fd, EPOLLIN, on_connection, NULL),
                         0);
    }
}

/* ---- the run ---- */

static int observed, troubles, identified;
static char last_trouble[1024];

static void count_observation(void *self, const struct tc_observation *o)
{
    assert_string_equal(o->text, "an answer");
    observed++;
}

static void count_trouble(void *self, uint16_t node, const char *text)
{
    assert_int_equal(node, 1);
    assert_non_null(strstr(text, "127.0.0.1"));
    snprintf(last_trouble, sizeof last_trouble, "%s", text);
    troubles++;
}

static void count_identity(void *self, uint16_t node, const struct tc_rpc_identity *identity)
{
    assert_int_equal(node, 1);
    assert_string_equal(identity->network, "a-chain");
    identified++;
}

static int silences, silent_ends;

static void count_silence(void *self, uint16_t node, bool ended)
{
    assert_int_equal(node, 1);
    silences += !ended;
    silent_ends += ended;
}

static const char *address(void *self, uint16_t node)
{
    return node == 1 ? server.address : "";
}

static struct tc_follow *follow;

static void begin(enum manner manner, bool listens)
{
    static const struct tc_cluster cluster = {.n = 4};
    static const struct tc_protocol_env env = {.cluster = &cluster};
    const struct tc_follow_config config = {.class = &class, .env = &env, .address = address, .period_ns = PERIOD_NS};
    const struct tc_follow_sink sink = {NULL, count_observation, count_identity, count_trouble, count_silence};
    struct tc_error err = {0};
    answers_of_a = answers_of_b = unanswered_count = observed = troubles = identified = empty_answers = silences =
        silent_ends = 0;
    server.loop = tc_loop_new(&err);
    assert_non_null(server.loop);
    start_server(manner, listens);
    assert_int_equal(tc_follow_open(&config, server.loop, &sink, &follow, &err), 0);
    assert_non_null(follow);
}

static void turn_until(const int *count, int wanted)
{
    for (int i = 0; i < TURNS_MAX && *count < wanted; i++)
        assert_int_equal(tc_loop_turn(server.loop, UINT64_C(20000000)), 0);
    assert_true(*count >= wanted);
}

static void end(void)
{
    tc_follow_free(follow);
    close_connection();
    tc_loop_remove(server.loop, &server.listening);
    close(server.listen_fd);
    tc_loop_free(server.loop);
}

static void test_rounds_over_one_connection(void **state)
{
    begin(WHOLE, true);
    turn_until(&answers_of_b, 5);
    assert_int_equal(server.connections, 1);
    assert_int_equal(identified, 1);
    assert_int_equal(troubles, 0);
    assert_true(answers_of_a >= 5 && observed >= 10);
    assert_int_equal(tc_follow_left_out(follow, 1)->states, 3); /* the class's own counters */
    assert_null(tc_follow_left_out(follow, 0));
    end();
}

static void test_a_response_in_pieces_is_read(void **state)
{
    begin(IN_PIECES, true);
    turn_until(&answers_of_b, 3);
    end();
}

/* An incomplete response counts as none; the next round sends the request again, on a new connection. */
static void test_an_incomplete_response_is_requested_again(void **state)
{
    begin(CUT_SHORT, true);
    turn_until(&unanswered_count, 3);
    assert_int_equal(observed, 0);
    assert_true(server.connections >= 3);
    server.manner = WHOLE;
    turn_until(&answers_of_b, 1);
    end();
}

static void test_malformed_responses_are_reported_once(void **state)
{
    begin(GARBAGE, true);
    turn_until(&troubles, 1);
    server.manner = WHOLE;
    turn_until(&answers_of_b, 1);
    server.manner = GARBAGE;
    const int before = unanswered_count;
    for (int i = 0; i < 20; i++)
        assert_int_equal(tc_loop_turn(server.loop, UINT64_C(2000000)), 0);
    assert_int_equal(troubles, 1);
    assert_int_equal(unanswered_count, before);
    end();
}

/* A response longer than the request allows is truncated and discarded. */
static void test_a_long_response_is_discarded(void **state)
{
    begin(TOO_LONG, true);
    turn_until(&empty_answers, 2);
    assert_int_equal(troubles, 1);
    assert_int_equal(unanswered_count, 0);
    server.manner = WHOLE;
    turn_until(&answers_of_b, 1);
    end();
}

/* The pause doubles after each consecutive malformed round; a valid round resets it. */
static void test_malformed_responses_double_the_pause(void **state)
{
    begin(GARBAGE, true);
    turn_until(&server.questions, 1);
    for (int wrong = 1; wrong < 6; wrong++) {
        const uint64_t before_ns = server.asked_ns;
        turn_until(&server.questions, wrong + 1);
        assert_true(server.asked_ns - before_ns >= PERIOD_NS << wrong);
    }
    server.manner = WHOLE;
    turn_until(&answers_of_b, 20);
    end();
}

/* A node that is down is not an RPC error; the requests continue until it listens. */
static void test_a_node_may_start_listening_later(void **state)
{
    begin(WHOLE, false);
    turn_until(&unanswered_count, 2);
    assert_int_equal(troubles, 0);
    assert_non_null(strstr(tc_follow_unanswered(follow, 1), "refused"));
    assert_string_equal(tc_follow_unanswered(follow, 0), "");
    assert_int_equal(listen(server.listen_fd, 4), 0);
    assert_int_equal(tc_loop_add(server.loop, &server.listening, server.listen_fd, EPOLLIN, on_connection, NULL), 0);
    turn_until(&answers_of_b, 1);
    assert_string_equal(tc_follow_unanswered(follow, 1), "");
    end();
}

/* https against a server without TLS: libcurl's reason is reported at once, since retries cannot succeed. */
static void test_a_failure_of_https_is_reported(void **state)
{
    is_https = true;
    begin(WHOLE, true);
    is_https = false;
    turn_until(&troubles, 1);
    turn_until(&unanswered_count, 3);
    assert_int_equal(troubles, 1);
    assert_non_null(strstr(last_trouble, "https://127.0.0.1"));
    assert_non_null(strstr(last_trouble, "SSL"));
    end();
}

static void test_unreadable_certificates_are_an_error(void **state)
{
    static const struct tc_cluster cluster = {.n = 4};
    static const struct tc_protocol_env env = {.cluster = &cluster};
    const struct tc_follow_config config = {
        .class = &class, .env = &env, .address = address, .period_ns = PERIOD_NS, .ca = "/no/such/ca.pem"};
    const struct tc_follow_sink sink = {NULL, count_observation, count_identity, count_trouble, count_silence};
    struct tc_error err = {0};
    struct tc_loop *loop = tc_loop_new(&err);
    assert_int_equal(tc_follow_open(&config, loop, &sink, &follow, &err), TC_EUSAGE);
    assert_non_null(strstr(err.text, "/no/such/ca.pem: No such file"));
    assert_null(follow);
    tc_loop_free(loop);
}

static void end_rounds(void)
{
    tc_follow_last_round(follow);
    for (int i = 0; i < TURNS_MAX && tc_follow_busy(follow); i++)
        assert_int_equal(tc_loop_turn(server.loop, UINT64_C(20000000)), 0);
    assert_false(tc_follow_busy(follow));
}

/* A node that stops responding, or sends malformed responses only, is reported once, and again at the end. */
static void test_a_silent_node_is_reported(void **state)
{
    begin(WHOLE, true);
    turn_until(&answers_of_b, 2);
    server.manner = CUT_SHORT;
    turn_until(&silences, 1);
    server.manner = WHOLE; /* it responds again, which ends the first outage … */
    turn_until(&answers_of_b, answers_of_b + 2);
    server.manner = GARBAGE; /* … and this begins the second */
    turn_until(&silences, 2);
    assert_int_equal(silent_ends, 0);
    end_rounds();
    assert_int_equal(silences, 2);
    assert_int_equal(silent_ends, 1);
    end();
}

static void test_a_node_that_responds_at_the_end_is_not_silent(void **state)
{
    begin(CUT_SHORT, true);
    turn_until(&silences, 1);
    server.manner = WHOLE;
    end_rounds();
    assert_int_equal(silent_ends, 0);
    end();
}

static void test_the_last_round_ends(void **state)
{
    begin(WHOLE, true);
    turn_until(&answers_of_b, 1);
    const int before = answers_of_b;
    end_rounds();
    assert_int_equal(silences + silent_ends, 0);
    assert_true(answers_of_b > before);
    const int after = answers_of_b;
    assert_int_equal(tc_loop_turn(server.loop, 3 * PERIOD_NS), 0);
    assert_int_equal(answers_of_b, after);
    end();
}

static void test_the_follower_can_be_freed_during_a_request(void **state)
{
    begin(SILENT, true);
    turn_until(&server.connections, 1);
    assert_true(tc_follow_busy(follow));
    end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_rounds_over_one_connection),
        cmocka_unit_test(test_a_response_in_pieces_is_read),
        cmocka_unit_test(test_an_incomplete_response_is_requested_again),
        cmocka_unit_test(test_malformed_responses_are_reported_once),
        cmocka_unit_test(test_a_long_response_is_discarded),
        cmocka_unit_test(test_malformed_responses_double_the_pause),
        cmocka_unit_test(test_a_node_may_start_listening_later),
        cmocka_unit_test(test_a_failure_of_https_is_reported),
        cmocka_unit_test(test_unreadable_certificates_are_an_error),
        cmocka_unit_test(test_the_last_round_ends),
        cmocka_unit_test(test_a_silent_node_is_reported),
        cmocka_unit_test(test_a_node_that_responds_at_the_end_is_not_silent),
        cmocka_unit_test(test_the_follower_can_be_freed_during_a_request),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
