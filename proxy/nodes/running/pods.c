#include "pods.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/* The text may become an argument of kubectl, so it must not look like an option. */
static void copy_text(char *to, size_t size, const char *text)
{
    (void)snprintf(to, size, "%s", text[0] == '-' ? "" : text);
}

static bool has_text(const json_t *object, const char *path, const char *text)
{
    return strcmp(tc_tool_text(object, path), text) == 0;
}

static const json_t *find_entry(const json_t *entries, const char *key, const char *text)
{
    for (size_t i = 0; i < json_array_size(entries); i++)
        if (has_text(json_array_get(entries, i), key, text))
            return json_array_get(entries, i);
    return NULL;
}

const json_t *tc_pod_find_named(const json_t *pod, const char *list, const char *name)
{
    return find_entry(tc_tool_member(pod, list), "name", name);
}

/* The owner that makes the pod anew; NULL: there is none. */
static const json_t *find_controller(const json_t *pod)
{
    const json_t *owners = tc_tool_member(pod, "metadata.ownerReferences");
    for (size_t i = 0; i < json_array_size(owners); i++)
        if (json_is_true(json_object_get(json_array_get(owners, i), "controller")))
            return json_array_get(owners, i);
    return NULL;
}

static bool is_serving(const json_t *pod)
{
    return !tc_tool_member(pod, "metadata.deletionTimestamp") && has_text(pod, "status.phase", "Running");
}

/* "val-*" does not fit the pods of "val-b". A name holds only 58 characters of generateName, which is NAME-HASH-. */
bool tc_pod_serves_as(const json_t *pod, const char *name)
{
    const size_t len = strcspn(name, "*");
    const char *stem = tc_tool_text(pod, "metadata.generateName");
    if (!name[len])
        return is_serving(pod) && has_text(pod, "metadata.name", name);
    return is_serving(pod) && strncmp(stem, name, len) == 0 && strchr(stem + len, '-') &&
           strchr(stem + len, '-') == strrchr(stem + len, '-');
}

/* ---- the replica's container ---- */

/* A deleted pod loses all files that are not on a volume that outlasts it. */
static const char *find_obstacle(const json_t *pod, const json_t *container, bool is_pattern)
{
    const json_t *mounts = json_object_get(container, "volumeMounts");
    if (!has_text(find_controller(pod), "kind", is_pattern ? "ReplicaSet" : "StatefulSet"))
        return "its pod belongs to no StatefulSet, so it would not come back under its name";
    for (size_t i = 0; i < json_array_size(mounts); i++) {
        const json_t *mount = json_array_get(mounts, i);
        const json_t *volume = tc_pod_find_named(pod, "spec.volumes", tc_tool_text(mount, "name"));
        const bool lasts = json_object_get(volume, "persistentVolumeClaim") || json_object_get(volume, "hostPath");
        if (lasts && !json_is_true(json_object_get(mount, "readOnly")))
            return NULL;
    }
    return "its container has no persistent volume, so a new pod would start without its data";
}

static void find_relay(const json_t *pod, struct tc_instance *instance)
{
    const json_t *all = tc_tool_member(pod, "spec.ephemeralContainers");
    (void)snprintf(instance->relay, sizeof instance->relay, TC_POD_RELAY_PREFIX "%.40s-%zu", instance->container,
                   json_array_size(all) + 1);
    for (size_t i = 0; i < json_array_size(all); i++) {
        const char *name = tc_tool_text(json_array_get(all, i), "name");
        if (strncmp(name, TC_POD_RELAY_PREFIX, strlen(TC_POD_RELAY_PREFIX)) == 0 &&
            has_text(json_array_get(all, i), "targetContainerName", instance->container) &&
            tc_tool_member(tc_pod_find_named(pod, "status.ephemeralContainerStatuses", name), "state.running")) {
            copy_text(instance->relay, sizeof instance->relay, name);
            instance->has_relay = true;
        }
    }
}

/* Without a name, it is the container that kubectl would choose. */
static const json_t *choose_container(const json_t *pod, const char *name)
{
    const json_t *annotations = tc_tool_member(pod, "metadata.annotations");
    const char *preferred = json_string_value(json_object_get(annotations, "kubectl.kubernetes.io/default-container"));
    const json_t *container = tc_pod_find_named(pod, "spec.containers", name[0] || !preferred ? name : preferred);
    return container || name[0] ? container : json_array_get(tc_tool_member(pod, "spec.containers"), 0);
}

int tc_pod_read(const json_t *pod, const struct tc_location *location, struct tc_instance *instance,
                struct tc_error *err)
{
    const json_t *container = choose_container(pod, location->container);
    if (!container)
        return tc_error_set(err, TC_EUSAGE, "the pod %s has no container %s", location->name, location->container);
    copy_text(instance->name, sizeof instance->name, tc_tool_text(pod, "metadata.name"));
    copy_text(instance->id, sizeof instance->id, tc_tool_text(pod, "metadata.uid"));
    copy_text(instance->container, sizeof instance->container, tc_tool_text(container, "name"));
    copy_text(instance->image, sizeof instance->image, tc_tool_text(container, "image"));
    const json_t *status = tc_pod_find_named(pod, "status.containerStatuses", instance->container);
    if (tc_tool_member(status, "state.running"))
        copy_text(instance->started, sizeof instance->started, tc_tool_text(status, "containerID"));
    copy_text(instance->started_at, sizeof instance->started_at, tc_tool_text(status, "state.running.startedAt"));
    instance->obstacle = find_obstacle(pod, container, strchr(location->name, '*'));
    find_relay(pod, instance);
    return 0;
}

/* ---- its end ---- */

/* In seconds; 0: it has no such time. */
static double read_time(const char *text)
{
    struct tm parts = {0};
    return strptime(text, "%Y-%m-%dT%H:%M:%S", &parts) ? (double)timegm(&parts) : 0;
}

/* NULL: the kubelet has not written it yet, or has replaced it. */
static const json_t *find_termination(const json_t *pod, const struct tc_instance *before)
{
    static const char *const paths[] = {"state.terminated", "lastState.terminated"};
    const json_t *status = tc_pod_find_named(pod, "status.containerStatuses", before->container);
    for (size_t i = 0; i < sizeof paths / sizeof *paths; i++) {
        const json_t *end = tc_tool_member(status, paths[i]);
        if (end && (has_text(end, "containerID", before->started) || has_text(end, "containerID", "")))
            return end;
    }
    return NULL;
}

/* The event with this reason that concerns the container or its whole pod, and came after its start; NULL: none. */
static const json_t *find_event(const json_t *events, const char *reason, const struct tc_instance *before)
{
    char own[TC_LOCATION_PART_MAX + sizeof "spec.containers{}"];
    (void)snprintf(own, sizeof own, "spec.containers{%s}", before->container);
    for (size_t i = 0; i < json_array_size(events); i++) {
        const json_t *event = json_array_get(events, i);
        const char *part = tc_tool_text(event, "involvedObject.fieldPath");
        const char *time = tc_tool_text(event, has_text(event, "lastTimestamp", "") ? "eventTime" : "lastTimestamp");
        if (has_text(event, "reason", reason) && (!part[0] || strcmp(part, own) == 0) &&
            read_time(time) > read_time(before->started_at))
            return event;
    }
    return NULL;
}

/* The messages are those of pkg/kubelet/eviction/helpers.go. TC_ENDER_NONE: the pod was not evicted. */
static enum tc_ender find_eviction(const json_t *pod, const json_t *events, const struct tc_instance *before)
{
    const json_t *disruption = find_entry(tc_tool_member(pod, "status.conditions"), "type", "DisruptionTarget");
    const json_t *eviction = has_text(pod, "status.reason", "Evicted") ? json_object_get(pod, "status")
                                                                       : find_event(events, "Evicted", before);
    const char *message = tc_tool_text(eviction, "message");
    if (eviction)
        return strstr(message, " limit") && !strstr(message, "The node ") ? TC_ENDER_LIMIT : TC_ENDER_EVICTION;
    if (has_text(disruption, "status", "True"))
        return has_text(disruption, "reason", "EvictionByEvictionAPI") ? TC_ENDER_OPERATOR : TC_ENDER_EVICTION;
    return find_event(events, "Preempted", before) ? TC_ENDER_EVICTION : TC_ENDER_NONE;
}

/* A probe may fail, and a controller may delete a pod, because the container has crashed. */
static bool has_ended_before(const json_t *end, double time_s)
{
    const double end_s = read_time(tc_tool_text(end, "finishedAt"));
    return end_s > 0 && end_s < time_s;
}

/* deletionTimestamp is the end of the grace period. */
static enum tc_ender explain_deletion(const json_t *pod, const json_t *end)
{
    const double grace_s = json_number_value(tc_tool_member(pod, "metadata.deletionGracePeriodSeconds"));
    const double asked_s = read_time(tc_tool_text(pod, "metadata.deletionTimestamp")) - grace_s;
    return has_ended_before(end, asked_s) ? TC_ENDER_UNKNOWN : TC_ENDER_OPERATOR;
}

/* The kubelet drops events if a pod has many. So with a probe, an end that fits a request may have followed one. */
static enum tc_ender explain_silence(const json_t *container, bool has_events, int status)
{
    const bool has_probe = json_object_get(container, "livenessProbe") || json_object_get(container, "startupProbe");
    const bool fits_request = status == 0 || status == -SIGTERM || status == -SIGKILL;
    return has_probe && (!has_events || fits_request) ? TC_ENDER_UNKNOWN : TC_ENDER_NONE;
}

static enum tc_ender find_ender(const json_t *pod, const json_t *events, const struct tc_instance *before, int status)
{
    const json_t *end = find_termination(pod, before), *kill = find_event(events, "Killing", before);
    const enum tc_ender eviction = find_eviction(pod, events, before);
    if (has_text(end, "reason", "OOMKilled"))
        return TC_ENDER_LIMIT;
    if (eviction != TC_ENDER_NONE)
        return eviction;
    if (kill && !has_ended_before(end, read_time(tc_tool_text(kill, "lastTimestamp"))))
        return strstr(tc_tool_text(kill, "message"), " probe, will be restarted") ? TC_ENDER_PROBE : TC_ENDER_OPERATOR;
    if (tc_tool_member(pod, "metadata.deletionTimestamp"))
        return explain_deletion(pod, end);
    if (!pod || has_text(end, "reason", "Unknown") || has_text(end, "reason", "ContainerStatusUnknown"))
        return TC_ENDER_UNKNOWN;
    return explain_silence(tc_pod_find_named(pod, "spec.containers", before->container), events != NULL, status);
}

struct tc_ending tc_pod_explain_exit(const json_t *pod, const json_t *events, const struct tc_instance *before)
{
    const json_t *code = json_object_get(find_termination(pod, before), "exitCode");
    const int status = json_is_integer(code) ? tc_way_status(json_integer_value(code)) : TC_STATUS_UNKNOWN;
    return (struct tc_ending){status, find_ender(pod, events, before, status)};
}

/* ---- workloads ---- */

static void write_expression(FILE *out, const json_t *expression)
{
    const json_t *values = json_object_get(expression, "values");
    (void)fprintf(out, "%s%s%s", ftell(out) > 0 ? "," : "", has_text(expression, "operator", "DoesNotExist") ? "!" : "",
                  tc_tool_text(expression, "key"));
    if (json_array_size(values) == 0)
        return;
    (void)fputs(has_text(expression, "operator", "NotIn") ? " notin (" : " in (", out);
    for (size_t i = 0; i < json_array_size(values); i++) {
        const char *value = json_string_value(json_array_get(values, i));
        (void)fprintf(out, "%s%c", value ? value : "", i + 1 < json_array_size(values) ? ',' : ')');
    }
}

/* A Service has its labels directly in the selector. */
char *tc_pods_write_selector(const json_t *object)
{
    char *text = NULL;
    size_t len;
    FILE *out = open_memstream(&text, &len);
    if (!out)
        return NULL;
    json_t *selector = tc_tool_member(object, "spec.selector"), *labels = json_object_get(selector, "matchLabels");
    const json_t *expressions = json_object_get(selector, "matchExpressions");
    json_t *value;
    const char *key;
    labels = labels ? labels : selector;
    json_object_foreach(labels, key, value)
    {
        if (json_is_string(value))
            (void)fprintf(out, "%s%s=%s", ftell(out) > 0 ? "," : "", key, json_string_value(value));
    }
    for (size_t i = 0; i < json_array_size(expressions); i++)
        write_expression(out, json_array_get(expressions, i));
    if (fclose(out) == 0)
        return text;
    free(text);
    return NULL;
}

/* Selectors may overlap, so the owner decides. A Deployment, like a Rollout of Argo, controls its pods through
 * ReplicaSets with the name NAME-HASH. A Service owns no pods. */
static bool is_member(const json_t *object, const json_t *pod)
{
    const json_t *controller = find_controller(pod);
    const char *name = tc_tool_text(object, "metadata.name"), *owner = tc_tool_text(controller, "name");
    if (has_text(object, "kind", "Pod") || has_text(object, "kind", "Service"))
        return true;
    if (has_text(object, "kind", "Deployment") || has_text(object, "kind", "Rollout"))
        return has_text(controller, "kind", "ReplicaSet") && strncmp(owner, name, strlen(name)) == 0 &&
               strrchr(owner, '-') == owner + strlen(name);
    return has_text(controller, "kind", tc_tool_text(object, "kind")) && strcmp(owner, name) == 0;
}

/* Only a StatefulSet gives a new pod the old name. The only pod of a Deployment is found again by a pattern. */
static void choose_name(const json_t *pod, const json_t *pods, char name[static TC_LOCATION_PART_MAX])
{
    const char *stem = tc_tool_text(pod, "metadata.generateName");
    const size_t hash_len = strlen(tc_tool_text(pod, "metadata.labels.pod-template-hash"));
    size_t count = 0;
    if (hash_len > 0 && strlen(stem) > hash_len + 1 && stem[0] != '-') {
        (void)snprintf(name, TC_LOCATION_PART_MAX, "%.*s*", (int)(strlen(stem) - hash_len - 1), stem);
        for (size_t i = 0; i < json_array_size(pods); i++)
            count += tc_pod_serves_as(json_array_get(pods, i), name);
    }
    if (count != 1)
        copy_text(name, TC_LOCATION_PART_MAX, tc_tool_text(pod, "metadata.name"));
}

/* A sidecar that has ended or fails to start must not keep the replica beside it out of reach. */
static int add_containers(const json_t *pod, struct tc_location location, struct tc_locations *locations,
                          struct tc_error *err)
{
    const json_t *containers = tc_tool_member(pod, "spec.containers");
    const bool is_chosen = location.container[0] != '\0';
    int status = 0;
    for (size_t i = 0; status == 0 && i < json_array_size(containers); i++) {
        const char *name = tc_tool_text(json_array_get(containers, i), "name");
        if (!is_chosen)
            copy_text(location.container, sizeof location.container, name);
        if (strcmp(name, location.container) == 0 &&
            tc_tool_member(tc_pod_find_named(pod, "status.containerStatuses", name), "state.running"))
            status = tc_locations_add(locations, &location, err);
    }
    return status;
}

int tc_pods_add(const json_t *object, const json_t *pods, const struct tc_location *group,
                struct tc_locations *locations, struct tc_error *err)
{
    struct tc_location location = *group;
    int status = 0;
    (void)snprintf(location.kind, sizeof location.kind, "pod");
    for (size_t i = 0; status == 0 && i < json_array_size(pods); i++) {
        const json_t *pod = json_array_get(pods, i);
        if (!is_serving(pod) || !is_member(object, pod))
            continue;
        choose_name(pod, has_text(object, "kind", "Pod") ? NULL : pods, location.name);
        status = add_containers(pod, location, locations, err);
    }
    return status;
}
