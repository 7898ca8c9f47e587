/* What the answers of Docker 26.1, Podman 4.3 and Kubernetes 1.34 mean. tests/golden/engines has them as those programs
 * printed them, without the members and events that nothing reads. Each container's name says what happened to it. */
#include "proxy/nodes/running/events.h"
#include "proxy/nodes/running/pods.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define GOLDEN     TC_SOURCE_DIR "/tests/golden/engines/"
#define DEPLOYMENT "a-deployment-whose-name-is-rather-long-for-its-pods"

static void check_ending(const char *name, struct tc_ending found, int status, enum tc_ender ender)
{
    if (found.status != status || found.ender != ender)
        fail_msg("%s: expected status %d and ender %d, found %d and %d", name, status, ender, found.status,
                 found.ender);
}

/* ---- Docker and Podman ---- */

static struct tc_container_events replay_events(const char *path, const char *name)
{
    struct tc_container_events events = {0};
    FILE *file = fopen(path, "r");
    assert_non_null(file);
    for (json_t *event; (event = json_loadf(file, JSON_DISABLE_EOF_CHECK, NULL)); json_decref(event))
        if (strcmp(tc_tool_text(event, json_object_get(event, "Name") ? "Name" : "Actor.Attributes.name"), name) == 0)
            tc_container_events_add(&events, event);
    (void)fclose(file);
    return events;
}

static void test_events_tell_a_crash_from_a_request(void **state)
{
    static const struct {
        const char *name;
        int docker_status, podman_status;
        enum tc_ender docker_ender, podman_ender;
    } rows[] = {
        {"crash", 2, 2, TC_ENDER_NONE, TC_ENDER_NONE}, /* after `exec`, and with --restart always */
        {"rm", 2, 2, TC_ENDER_NONE, TC_ENDER_NONE},    /* a crash with --rm */
        {"zero", 0, 0, TC_ENDER_NONE, TC_ENDER_NONE},
        {"hup", 2, 2, TC_ENDER_NONE, TC_ENDER_UNKNOWN},          /* a crash after it had handled SIGHUP */
        {"restart", 1, 1, TC_ENDER_OPERATOR, TC_ENDER_OPERATOR}, /* it answers SIGTERM with code 1 */
        {"kill", -SIGKILL, -SIGKILL, TC_ENDER_OPERATOR, TC_ENDER_OPERATOR},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const struct tc_container_events docker = replay_events(GOLDEN "docker.jsonl", rows[i].name);
        const struct tc_container_events podman = replay_events(GOLDEN "podman.jsonl", rows[i].name);
        check_ending(rows[i].name, tc_container_events_explain(&docker, NULL), rows[i].docker_status,
                     rows[i].docker_ender);
        check_ending(rows[i].name, tc_container_events_explain(&podman, NULL), rows[i].podman_status,
                     rows[i].podman_ender);
    }
    check_ending("stop", replay_events(GOLDEN "docker.jsonl", "stop").ending, 1, TC_ENDER_OPERATOR);
    check_ending("rm --force", replay_events(GOLDEN "docker.jsonl", "force").ending, -SIGKILL, TC_ENDER_OPERATOR);
}

static struct tc_ending explain_events(const char *events_text, const char *state_text)
{
    struct tc_container_events events = {0};
    json_auto_t *list = json_loads(events_text, 0, NULL);
    json_auto_t *state = json_loads(state_text, 0, NULL);
    assert_non_null(list);
    for (size_t i = 0; i < json_array_size(list); i++)
        tc_container_events_add(&events, json_array_get(list, i));
    return tc_container_events_explain(&events, state);
}

static void test_missing_events_prove_nothing(void **state)
{
    static const char killed[] = "[{\"Status\": \"died\", \"ContainerExitCode\": 137}]";
    static const char ignored[] =
        "[{\"Action\": \"kill\", \"time\": 1, \"Actor\": {\"Attributes\": {\"signal\": \"15\"}}},"
        "{\"Action\": \"die\", \"time\": 999, \"Actor\": {\"Attributes\": {\"exitCode\": \"2\"}}}]";
    check_ending("gone", explain_events("[]", ""), TC_STATUS_UNKNOWN, TC_ENDER_UNKNOWN);
    check_ending("runs again", explain_events("[]", "{\"Running\": true, \"ExitCode\": 0}"), TC_STATUS_UNKNOWN,
                 TC_ENDER_UNKNOWN);
    check_ending("exited", explain_events("[]", "{\"Running\": false, \"ExitCode\": 1}"), 1, TC_ENDER_UNKNOWN);
    check_ending("a stop without an event", explain_events(killed, "{}"), -SIGKILL, TC_ENDER_UNKNOWN);
    check_ending("out of memory", explain_events(killed, "{\"OOMKilled\": true}"), -SIGKILL, TC_ENDER_LIMIT);
    check_ending("stopped at some time", explain_events("[{\"Status\": \"died\"}]", "{\"StoppedByUser\": true}"), 0,
                 TC_ENDER_UNKNOWN);
    check_ending("an old SIGTERM", explain_events(ignored, ""), 2, TC_ENDER_UNKNOWN);
}

/* ---- Kubernetes ---- */

static int load_recording(void **state)
{
    *state = json_load_file(GOLDEN "kubernetes.json", 0, NULL);
    return *state ? 0 : -1;
}

static int free_recording(void **state)
{
    json_decref(*state);
    return 0;
}

static json_t *find_object(const json_t *recording, const char *list, const char *name)
{
    const json_t *objects = json_object_get(recording, list);
    for (size_t i = 0; i < json_array_size(objects); i++)
        if (strncmp(tc_tool_text(json_array_get(objects, i), "metadata.name"), name, strlen(name)) == 0)
            return json_array_get(objects, i);
    fail_msg("%s has no %s", list, name);
    return NULL;
}

static void change_object(json_t *object, const char *text)
{
    json_auto_t *change = json_loads(text, 0, NULL);
    assert_int_equal(json_object_update_recursive(object, change), 0);
}

enum { HAS_POD = 1, HAS_EVENTS = 2, LOSES_EVENTS = 4 };

static struct tc_ending explain_pod(const json_t *recording, const char *name, int sources)
{
    struct tc_instance before = {0};
    json_auto_t *own = sources & (HAS_EVENTS | LOSES_EVENTS) ? json_array() : NULL;
    const json_t *events = sources & HAS_EVENTS ? json_object_get(recording, "events") : NULL;
    assert_int_equal(tc_pod_read(find_object(recording, "before", name), &(struct tc_location){0}, &before, NULL), 0);
    for (size_t i = 0; i < json_array_size(events); i++)
        if (strcmp(tc_tool_text(json_array_get(events, i), "involvedObject.uid"), before.id) == 0)
            json_array_append(own, json_array_get(events, i));
    return tc_pod_explain_exit(sources & HAS_POD ? find_object(recording, "after", name) : NULL, own, &before);
}

static void test_a_pod_and_its_events_tell_who_ended_it(void **state)
{
    static const struct {
        const char *name;
        int sources, status;
        enum tc_ender ender;
    } rows[] = {
        {"never", HAS_POD, 2, TC_ENDER_NONE}, /* it is in the phase Failed, and has no probe */
        {"never", HAS_EVENTS, TC_STATUS_UNKNOWN, TC_ENDER_UNKNOWN},
        {"crash", HAS_POD | HAS_EVENTS, 2, TC_ENDER_NONE},
        {"crash", HAS_POD, 2, TC_ENDER_UNKNOWN},
        {"probe", HAS_POD | HAS_EVENTS, -SIGTERM, TC_ENDER_PROBE},
        {"probe", HAS_POD | LOSES_EVENTS, -SIGTERM, TC_ENDER_UNKNOWN},
        {"deleted", HAS_POD, TC_STATUS_UNKNOWN, TC_ENDER_OPERATOR},
        {"deleted", HAS_EVENTS, TC_STATUS_UNKNOWN, TC_ENDER_OPERATOR},
        {"deleted", 0, TC_STATUS_UNKNOWN, TC_ENDER_UNKNOWN},
        {"drained", HAS_POD | HAS_EVENTS, TC_STATUS_UNKNOWN, TC_ENDER_OPERATOR},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        check_ending(rows[i].name, explain_pod(*state, rows[i].name, rows[i].sources), rows[i].status, rows[i].ender);
}

static void test_a_kill_counts_only_while_the_container_ran(void **state)
{
    static const char *const changes[] = {"{\"lastTimestamp\": \"2001-01-01T00:00:00Z\"}",
                                          "{\"lastTimestamp\": \"2099-01-01T00:00:00Z\"}"};
    const json_t *events = json_object_get(*state, "events");
    for (size_t k = 0; k < sizeof changes / sizeof *changes; k++) {
        for (size_t i = 0; i < json_array_size(events); i++)
            change_object(json_array_get(events, i), changes[k]);
        check_ending(changes[k], explain_pod(*state, "probe", HAS_POD | HAS_EVENTS), -SIGTERM, TC_ENDER_UNKNOWN);
    }
    change_object(find_object(*state, "after", "never"),
                  "{\"metadata\": {\"deletionTimestamp\": \"2099-01-01T00:00:00Z\"}}");
    check_ending("deleted after its crash", explain_pod(*state, "never", HAS_POD), 2, TC_ENDER_UNKNOWN);
}

/* The tests' kubelet has no limits, so these follow its source. */
static void test_an_eviction_is_no_request(void **state)
{
    json_t *pod = find_object(*state, "after", "never");
    change_object(pod, "{\"status\": {\"conditions\": [{\"type\": \"DisruptionTarget\", \"status\": \"True\", "
                       "\"reason\": \"PreemptionByScheduler\"}]}}");
    check_ending("preempted", explain_pod(*state, "never", HAS_POD), 2, TC_ENDER_EVICTION);
    change_object(pod,
                  "{\"status\": {\"reason\": \"Evicted\", \"message\": \"The node was low on resource: memory.\"}}");
    check_ending("shortage", explain_pod(*state, "never", HAS_POD), 2, TC_ENDER_EVICTION);
    change_object(pod, "{\"status\": {\"message\": \"Container node exceeded its local ephemeral storage limit\"}}");
    check_ending("own use", explain_pod(*state, "never", HAS_POD), 2, TC_ENDER_LIMIT);
}

static void check_selector(const json_t *recording, const char *name, const char *expected)
{
    char *selector = tc_pods_write_selector(find_object(recording, "objects", name));
    assert_string_equal(selector, expected);
    free(selector);
}

static void test_a_selector_keeps_its_expressions(void **state)
{
    check_selector(*state, "validator", "app=chain,role in (validator,sentry),role notin (seed),app,!old");
    check_selector(*state, "sentries", "role=sentry");
}

/* All pods count as selected. */
static void check_members(const json_t *recording, const char *name, const char *expected)
{
    char text[1024] = "";
    struct tc_locations *locations = calloc(1, sizeof *locations);
    assert_non_null(locations);
    assert_int_equal(tc_pods_add(find_object(recording, "objects", name), json_object_get(recording, "before"),
                                 &(struct tc_location){0}, locations, NULL),
                     0);
    for (size_t i = 0; i < locations->count; i++)
        (void)snprintf(text + strlen(text), sizeof text - strlen(text), "%s/%s ", locations->list[i].name,
                       locations->list[i].container);
    free(locations);
    assert_string_equal(text, expected);
}

static void test_a_workload_has_only_the_running_containers_of_its_own_pods(void **state)
{
    check_members(*state, "validator", "validator-0/node validator-0/side ");
    check_members(*state, DEPLOYMENT, DEPLOYMENT "-*/node ");
    assert_true(tc_pod_serves_as(find_object(*state, "before", DEPLOYMENT), DEPLOYMENT "-*"));
    assert_false(tc_pod_serves_as(find_object(*state, "before", DEPLOYMENT), "a-deployment-*"));
    assert_false(tc_pod_serves_as(find_object(*state, "after", "never"), "never"));
}

static void test_the_controller_decides_whether_a_pod_comes_back(void **state)
{
    struct tc_instance instance = {0};
    json_t *pod = find_object(*state, "before", "sentry-0"), *owners = tc_tool_member(pod, "metadata.ownerReferences");
    json_array_insert_new(owners, 0, json_pack("{s:s}", "kind", "ConfigMap"));
    assert_int_equal(tc_pod_read(pod, &(struct tc_location){0}, &instance, NULL), 0);
    assert_non_null(strstr(instance.obstacle, "no persistent volume"));
    json_object_del(json_array_get(owners, 1), "controller");
    assert_int_equal(tc_pod_read(pod, &(struct tc_location){0}, &instance, NULL), 0);
    assert_non_null(strstr(instance.obstacle, "no StatefulSet"));
}

static void test_the_default_container_is_that_of_kubectl(void **state)
{
    struct tc_instance instance = {0};
    json_t *pod = find_object(*state, "before", "validator-0");
    change_object(pod, "{\"metadata\": {\"annotations\": {\"kubectl.kubernetes.io/default-container\": \"side\"}}}");
    assert_int_equal(tc_pod_read(pod, &(struct tc_location){0}, &instance, NULL), 0);
    assert_string_equal(instance.container, "side");
    assert_int_equal(tc_pod_read(pod, &(struct tc_location){.container = "node"}, &instance, NULL), 0);
    assert_string_equal(instance.container, "node");
}

#define POD_TEST(name) cmocka_unit_test_setup_teardown(name, load_recording, free_recording)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_events_tell_a_crash_from_a_request),
        cmocka_unit_test(test_missing_events_prove_nothing),
        POD_TEST(test_a_pod_and_its_events_tell_who_ended_it),
        POD_TEST(test_a_kill_counts_only_while_the_container_ran),
        POD_TEST(test_an_eviction_is_no_request),
        POD_TEST(test_a_selector_keeps_its_expressions),
        POD_TEST(test_a_workload_has_only_the_running_containers_of_its_own_pods),
        POD_TEST(test_the_controller_decides_whether_a_pod_comes_back),
        POD_TEST(test_the_default_container_is_that_of_kubectl),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
