/* How turncoat calls ssh, docker, podman and kubectl. Short scripts stand in for them, in a folder that is first on the
 * PATH. */
#include "proxy/nodes/running/contact.h"
#include "proxy/nodes/running/internal.h"
#include "proxy/nodes/running/locate.h"
#include "tests/lib/skip.h"

#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#define MACHINES 24

static char folder[TC_PATH_MAX];

static bool run_script(const char *script)
{
    struct tc_words words = {0};
    TC_WORDS_ADD(&words, "sh", "-c", "cd \"$0\" && eval \"$1\"", folder, script);
    return tc_tool_run(&words, (struct tc_slice){0}, NULL, NULL) == 0;
}

/* The script runs in the folder. Each call first adds its arguments to the file `calls`. */
static void write_tool(const char *name, const char *script)
{
    char path[2 * TC_PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/%s", folder, name);
    FILE *file = fopen(path, "we");
    assert_non_null(file);
    (void)fprintf(file, "#!/bin/sh\ncd \"${0%%/*}\"; echo \"$*\" >>calls\n%s\n", script);
    assert_int_equal(fclose(file), 0);
    assert_int_equal(chmod(path, 0700), 0);
}

static int make_folder(void **state)
{
    const char *temporary = getenv("TMPDIR"), *before = getenv("PATH");
    char *path = NULL;
    (void)snprintf(folder, sizeof folder, "%s/ways-XXXXXX", temporary ? temporary : "/tmp");
    if (!before || !mkdtemp(folder) || asprintf(&path, "%s:%s", folder, before) < 0)
        return -1;
    *state = strdup(before);
    const int status = setenv("PATH", path, 1);
    free(path);
    write_tool("docker", "exit 1");
    write_tool("podman", "exit 1");
    return status;
}

static int remove_folder(void **state)
{
    const int status = setenv("PATH", *state, 1);
    free(*state);
    return run_script("rm -r \"$0\"") ? status : -1;
}

/* No stand-in runs a relay, so this returns an error. */
static int start_contact(const char *at)
{
    struct tc_location location;
    struct tc_instance instance = {0};
    struct tc_contact *contact;
    struct tc_error err = {0};
    const int status = tc_location_parse(at, false, &location, &err);
    return status < 0 ? status : tc_contact_start(&location, &instance, &contact, &err);
}

/* ---- ssh ---- */

static void *log_in(void *self)
{
    *(int *)self = start_contact("ssh://machine");
    return NULL;
}

static void test_at_most_eight_logins_are_in_progress(void **state)
{
    pthread_t threads[MACHINES];
    int codes[MACHINES];
    write_tool("ssh", "for i in 1 2 3 4 5 6 7 8; do mkdir slot$i 2>/dev/null || continue\n"
                      "sleep 0.2; rmdir slot$i; echo Permission denied >&2; exit 255; done");
    for (size_t i = 0; i < MACHINES; i++)
        assert_int_equal(pthread_create(&threads[i], NULL, log_in, &codes[i]), 0);
    for (size_t i = 0; i < MACHINES; i++)
        assert_int_equal(pthread_join(threads[i], NULL), 0);
    assert_true(run_script("[ $(wc -l <calls) = 24 ]"));
    for (size_t i = 0; i < MACHINES; i++)
        assert_int_equal(codes[i], TC_EPERMISSION);
}

static void test_only_a_dropped_login_is_tried_again(void **state)
{
    write_tool("ssh", "[ $(wc -l <calls) = 1 ] || echo 'channel 0: open failed: connect failed: No route to host' >&2\n"
                      "echo 'kex_exchange_identification: Connection closed by remote host' >&2; exit 255");
    assert_int_equal(start_contact("ssh://machine"), TC_EUNREACHABLE);
    assert_true(run_script("[ $(wc -l <calls) = 2 ]"));
}

/* With -G, the real ssh prints its settings and connects to nothing. */
static void test_a_configuration_cannot_change_the_session(void **state)
{
    if (access("/usr/bin/ssh", X_OK) != 0)
        skip_because("ssh is not installed");
    assert_true(
        run_script("printf '%s\\n' 'RemoteCommand tmux' 'RequestTTY force' 'SessionType none' 'StdinNull yes' "
                   "'ForkAfterAuthentication yes' 'LocalForward 26657 localhost:26657' 'PermitLocalCommand yes' "
                   "'ControlMaster auto' 'User operator' >config"));
    write_tool("ssh", "/usr/bin/ssh -G -F config \"$@\" >settings");
    assert_int_equal(start_contact("ssh://machine"), TC_EUNREACHABLE);
    assert_true(run_script("for line in 'user operator' 'requesttty false' 'sessiontype default' 'stdinnull no' "
                           "'forkafterauthentication no' 'permitlocalcommand no' 'controlmaster false'; do "
                           "grep -qx \"$line\" settings || exit; done; ! grep -q 'tmux\\|^localforward' settings"));
}

/* ---- containers ---- */

static void test_a_published_port_is_found_without_a_filter(void **state)
{
    struct tc_location location;
    write_tool("podman", "case $* in *publish=*) exit 125 ;;\n"
                         "ps*) echo 'dns 0.0.0.0:7002->53/udp, 7003/tcp'\n"
                         "echo 'node1 127.0.0.1:80->7003/tcp, [::]:7001-7002->26656-26657/tcp' ;;\n"
                         "*) echo '[{}]' ;; esac");
    assert_true(tc_way_find_publisher(7002, &location));
    assert_string_equal(location.name, "node1");
    assert_true(tc_way_find_publisher(80, &location));
    assert_false(tc_way_find_publisher(7003, &location));
    assert_false(tc_way_find_publisher(26656, &location));
}

static void test_the_relay_joins_the_pod_of_its_replica(void **state)
{
    write_tool("podman", "[ $1 != container ] || echo '[{\"Id\": \"1\", \"Pod\": \"'${3#node}'\", "
                         "\"State\": {\"Running\": true, \"StartedAt\": \"2026-01-01T00:00:00Z\"}}]'");
    assert_int_equal(start_contact("podman://node"), TC_EUNREACHABLE);
    assert_true(run_script("grep -q '^run ' calls && ! grep -q -e --pod calls"));
    assert_int_equal(start_contact("podman://node42"), TC_EUNREACHABLE);
    assert_true(run_script("grep -q '^run .* --pod 42 ' calls"));
}

/* Podman has no event of a stop. The container had been restarted twice before. */
static void test_an_exit_code_under_podman_is_a_crash_only_without_a_stop(void **state)
{
    static const struct {
        const char *version, *running;
        int code, restarts;
        enum tc_ender ender;
    } rows[] = {
        {"4.3.1", "false", 1, 2, TC_ENDER_UNKNOWN}, /* it may have answered `podman stop` */
        {"4.3.1", "true", 1, 3, TC_ENDER_NONE},     /* its policy has restarted it */
        {"4.3.1", "false", 143, 2, TC_ENDER_NONE},  /* the signal tells */
        {"4.10.0", "false", 1, 2, TC_ENDER_NONE},   /* StoppedByUser would be set */
    };
    const struct tc_location location = {.way = TC_WAY_PODMAN, .name = "node"};
    const struct tc_instance before = {.id = "1", .started = "2026-01-01T00:00:00Z", .restarts = 2};
    char script[512];
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        (void)snprintf(script, sizeof script,
                       "case $1 in info) echo %s ;;\n"
                       "events) echo '{\"Status\": \"died\", \"ContainerExitCode\": %d}' ;;\n"
                       "*) echo '[{\"Id\": \"1\", \"RestartCount\": %d, \"State\": {\"Running\": %s}}]' ;; esac",
                       rows[i].version, rows[i].code, rows[i].restarts, rows[i].running);
        write_tool("podman", script);
        assert_int_equal(tc_way_engine.explain_exit(&location, &before).ender, rows[i].ender);
    }
}

/* Docker's silent stream is opened again instead. */
static void test_a_silent_stream_of_podman_is_noticed(void **state)
{
    static const struct tc_cluster_node given;
    tc_running = calloc(1, sizeof *tc_running + sizeof *tc_running->replicas);
    assert_non_null(tc_running);
    tc_running->count = 1;
    struct tc_running_replica *replica = tc_running->replicas;
    replica->given = &given;
    replica->location.way = TC_WAY_DOCKER;
    assert_false(tc_running_is_command_silent(0));
    replica->location.way = TC_WAY_PODMAN;
    assert_true(tc_running_is_command_silent(0));
    replica->text_ns = UINT64_MAX / 2; /* not in the past, however slow the test is */
    assert_false(tc_running_is_command_silent(0));
    free(tc_running);
    tc_running = NULL;
}

static void test_an_old_kubectl_updates_the_pod(void **state)
{
    write_tool("kubectl", "case $5 in debug) echo 'error: unknown flag: --custom' >&2; exit 1 ;;\n"
                          "get) jq '{items: [.before[] | select(.metadata.name == \"crash\")]}' "
                          "'" TC_SOURCE_DIR "/tests/golden/engines/kubernetes.json' ;;\n"
                          "replace) cat >pod; echo Forbidden >&2; exit 1 ;; esac");
    assert_int_equal(start_contact("kubernetes://staging/testnet/pod/crash"), TC_EPERMISSION);
    assert_true(run_script("jq -e '.spec.ephemeralContainers[0] | .targetContainerName == \"node\" and "
                           "(.securityContext.capabilities.add | length) == 5' pod"));
}

static void test_holders_of_published_ports_are_no_replicas(void **state)
{
    static const char *const holders[] = {
        "/usr/sbin/dockerd", "/usr/bin/dockerd (deleted)", "/usr/bin/conmon",      "/usr/bin/pasta.avx2",
        "/usr/bin/socat1",   "/usr/bin/rootlesskit",       "/usr/bin/slirp4netns", "/usr/local/bin/kubectl",
        "/usr/bin/ssh"};
    static const char *const replicas[] = {"/usr/bin/cometbft", "/opt/dockerd/gaiad", "/usr/bin/ocaml", "/bin/pastad"};
    for (size_t i = 0; i < sizeof holders / sizeof *holders; i++)
        assert_true(tc_is_forwarder(holders[i]));
    for (size_t i = 0; i < sizeof replicas / sizeof *replicas; i++)
        assert_false(tc_is_forwarder(replicas[i]));
}

static struct tc_relay_socket make_socket(uint32_t pid, uint16_t local, uint16_t remote)
{
    return (struct tc_relay_socket){pid, {.source.port = local, .destination.port = remote}};
}

/* Process 1 holds the replica's port 7000, and has two connections to process 2. The last socket differs. */
static void test_a_proxy_is_known_by_its_connections(void **state)
{
    struct tc_relay_socket sockets[] = {make_socket(1, 7000, 0),     make_socket(2, 8000, 0),
                                        make_socket(1, 7000, 40001), make_socket(1, 7000, 40002),
                                        make_socket(1, 40003, 8000), make_socket(1, 40004, 8000),
                                        make_socket(2, 40005, 7001), make_socket(3, 40006, 7001)};
    struct tc_port_survey survey = {sockets, 8, {7000, 7001}};
    assert_true(tc_acts_as_forwarder(&survey, 1, 7000));
    sockets[7] = make_socket(1, 40006, 7001); /* it dials a replica itself */
    assert_false(tc_acts_as_forwarder(&survey, 1, 7000));
    sockets[7] = make_socket(1, 7000, 40006); /* it does not pass each connection on */
    assert_false(tc_acts_as_forwarder(&survey, 1, 7000));
    survey.count = 6; /* process 2 dials no replica, as a database or an application */
    assert_false(tc_acts_as_forwarder(&survey, 1, 7000));
}

#define TOOL_TEST(name) cmocka_unit_test_setup_teardown(name, make_folder, remove_folder)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TOOL_TEST(test_at_most_eight_logins_are_in_progress),
        TOOL_TEST(test_only_a_dropped_login_is_tried_again),
        TOOL_TEST(test_a_configuration_cannot_change_the_session),
        TOOL_TEST(test_a_published_port_is_found_without_a_filter),
        TOOL_TEST(test_the_relay_joins_the_pod_of_its_replica),
        TOOL_TEST(test_an_exit_code_under_podman_is_a_crash_only_without_a_stop),
        cmocka_unit_test(test_a_silent_stream_of_podman_is_noticed),
        cmocka_unit_test(test_a_proxy_is_known_by_its_connections),
        TOOL_TEST(test_an_old_kubectl_updates_the_pod),
        cmocka_unit_test(test_holders_of_published_ports_are_no_replicas),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
