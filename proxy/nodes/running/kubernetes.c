/* The way of Kubernetes. The relay runs in an ephemeral container of the replica's pod. A pod keeps the entry of each
 * such container for good, so one container serves all runs until it has been idle for two minutes. */
#include "way.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define RELAY_PREFIX "turncoat-"
#define SHELL_IMAGE  "busybox:1.37" /* for a replica whose own image has no shell */
#define LOOK_MS      300            /* between two looks at a container that starts */
#define LOOKS_MAX    200
#define OPTION_SIZE  (TC_LOCATION_PART_MAX + 32)

static const char idle_script[] = "idle=0; while [ $idle -lt 60 ]; do sleep 2; idle=$((idle + 1)); "
                                  "grep -qsx turncoat-relay /proc/[0-9]*/comm && idle=0; done";

static const char relay_rights[] =
    "{\"securityContext\": {\"runAsUser\": 0, \"runAsNonRoot\": false, \"capabilities\": {\"drop\": [\"ALL\"], "
    "\"add\": [\"NET_ADMIN\", \"NET_RAW\", \"SYS_PTRACE\", \"DAC_OVERRIDE\", \"KILL\"]}}}";

/* The context and the namespace are always given, so that the current ones of kubectl do not matter. */
static struct tc_words begin_command(const struct tc_location *location)
{
    struct tc_words words = {0};
    TC_WORDS_ADD(&words, "kubectl", "--context", location->context, "--namespace", location->group);
    return words;
}

static void copy_text(char *to, size_t size, const char *text)
{
    (void)snprintf(to, size, "%s", text[0] == '-' ? "" : text);
}

/* ---- reading pods ---- */

/* The entry of a list that has this name; NULL: none. */
static const json_t *find_named(const json_t *object, const char *list, const char *name)
{
    const json_t *entries = tc_tool_member(object, list);
    for (size_t i = 0; i < json_array_size(entries); i++)
        if (strcmp(tc_tool_text(json_array_get(entries, i), "name"), name) == 0)
            return json_array_get(entries, i);
    return NULL;
}

static bool is_serving(const json_t *pod)
{
    return !tc_tool_member(pod, "metadata.deletionTimestamp") &&
           strcmp(tc_tool_text(pod, "status.phase"), "Running") == 0;
}

static const char *get_owner_kind(const json_t *pod)
{
    return tc_tool_text(json_array_get(tc_tool_member(pod, "metadata.ownerReferences"), 0), "kind");
}

/* A star stands for the HASH-RANDOM of a Deployment's pod, so "val-*" does not fit the pods of "val-b". */
static bool has_name(const char *name, const char *pattern)
{
    const size_t len = strcspn(pattern, "*");
    if (!pattern[len] || strncmp(name, pattern, len) != 0)
        return strcmp(name, pattern) == 0;
    return strchr(name + len, '-') && strchr(name + len, '-') == strrchr(name + len, '-');
}

/* Sets *pod, which the caller releases, to NULL if no such pod runs. */
static int find_pod(const struct tc_location *location, json_t **pod, struct tc_error *err)
{
    char selector[OPTION_SIZE];
    struct tc_words words = begin_command(location);
    const size_t len = strcspn(location->name, "*");
    json_t *answer;
    size_t count = 0;
    (void)snprintf(selector, sizeof selector, "metadata.name=%s", location->name);
    TC_WORDS_ADD(&words, "get", "pods", "--output=json", "--request-timeout=10s");
    if (!location->name[len])
        TC_WORDS_ADD(&words, "--field-selector", selector);
    const int status = tc_tool_ask(&words, &answer, err);
    const json_t *items = json_object_get(answer, "items");
    *pod = NULL;
    for (size_t i = 0; i < json_array_size(items); i++) {
        json_t *item = json_array_get(items, i);
        const char *name = tc_tool_text(item, "metadata.name");
        if (is_serving(item) && has_name(name, location->name) && count++ == 0)
            *pod = json_incref(item);
    }
    json_decref(answer);
    if (count <= 1)
        return status;
    json_decref(*pod);
    *pod = NULL;
    return tc_error_set(err, TC_EUSAGE, "expected one pod with the name %s, found %zu", location->name, count);
}

/* A deleted pod loses all files that are not on a volume that outlasts it. */
static const char *find_obstacle(const json_t *pod, const json_t *container, bool is_pattern)
{
    const json_t *mounts = json_object_get(container, "volumeMounts");
    if (!is_pattern && strcmp(get_owner_kind(pod), "StatefulSet") != 0)
        return "its pod belongs to no StatefulSet, so it would not come back under its name";
    for (size_t i = 0; i < json_array_size(mounts); i++) {
        const json_t *mount = json_array_get(mounts, i);
        const json_t *volume = find_named(pod, "spec.volumes", tc_tool_text(mount, "name"));
        const bool lasts = json_object_get(volume, "persistentVolumeClaim") || json_object_get(volume, "hostPath");
        if (lasts && !json_is_true(json_object_get(mount, "readOnly")))
            return NULL;
    }
    return "its container has no persistent volume, so a new pod would start without its data";
}

static void find_relay(const json_t *pod, struct tc_instance *instance)
{
    const json_t *all = tc_tool_member(pod, "spec.ephemeralContainers");
    (void)snprintf(instance->relay, sizeof instance->relay, RELAY_PREFIX "%.40s-%zu", instance->container,
                   json_array_size(all) + 1);
    for (size_t i = 0; i < json_array_size(all); i++) {
        const char *name = tc_tool_text(json_array_get(all, i), "name");
        if (strncmp(name, RELAY_PREFIX, strlen(RELAY_PREFIX)) == 0 &&
            strcmp(tc_tool_text(json_array_get(all, i), "targetContainerName"), instance->container) == 0 &&
            tc_tool_member(find_named(pod, "status.ephemeralContainerStatuses", name), "state.running")) {
            copy_text(instance->relay, sizeof instance->relay, name);
            instance->has_relay = true;
        }
    }
}

static int read_instance(const struct tc_location *location, const json_t *pod, struct tc_instance *instance,
                         struct tc_error *err)
{
    const json_t *container = location->container[0] ? find_named(pod, "spec.containers", location->container)
                                                     : json_array_get(tc_tool_member(pod, "spec.containers"), 0);
    if (!container)
        return tc_error_set(err, TC_EUSAGE, "the pod %s has no container %s", location->name, location->container);
    copy_text(instance->name, sizeof instance->name, tc_tool_text(pod, "metadata.name"));
    copy_text(instance->id, sizeof instance->id, tc_tool_text(pod, "metadata.uid"));
    copy_text(instance->container, sizeof instance->container, tc_tool_text(container, "name"));
    copy_text(instance->image, sizeof instance->image, tc_tool_text(container, "image"));
    const json_t *status = find_named(pod, "status.containerStatuses", instance->container);
    const json_t *code = tc_tool_member(status, "state.terminated.exitCode");
    if (tc_tool_member(status, "state.running"))
        copy_text(instance->started, sizeof instance->started, tc_tool_text(status, "containerID"));
    code = code ? code : tc_tool_member(status, "lastState.terminated.exitCode");
    instance->status = code ? tc_way_status(json_integer_value(code)) : TC_STATUS_UNKNOWN;
    instance->obstacle = find_obstacle(pod, container, strchr(location->name, '*'));
    find_relay(pod, instance);
    return 0;
}

static int inspect_pod(const struct tc_location *location, struct tc_instance *instance, struct tc_error *err)
{
    json_t *pod;
    *instance = (struct tc_instance){0};
    int status = find_pod(location, &pod, err);
    if (pod)
        status = read_instance(location, pod, instance, err);
    json_decref(pod);
    return status;
}

/* ---- workloads ---- */

/* Only a StatefulSet gives a new pod the old name. The pods of a Deployment are NAME-HASH-RANDOM. */
static int add_pod(const struct tc_location *group, const json_t *pod, bool is_single, struct tc_locations *locations,
                   struct tc_error *err)
{
    const json_t *containers = tc_tool_member(pod, "spec.containers");
    const size_t hash_len = strlen(tc_tool_text(pod, "metadata.labels.pod-template-hash"));
    const size_t stem_len = strlen(tc_tool_text(pod, "metadata.generateName"));
    struct tc_location location = *group;
    int status = 0;
    (void)snprintf(location.kind, sizeof location.kind, "pod");
    copy_text(location.name, sizeof location.name, tc_tool_text(pod, "metadata.name"));
    if (is_single && hash_len > 0 && stem_len > hash_len + 1 && stem_len < strlen(location.name))
        memcpy(location.name + stem_len - hash_len - 1, "*", sizeof "*");
    for (size_t i = 0; status == 0 && is_serving(pod) && i < json_array_size(containers); i++) {
        copy_text(location.container, sizeof location.container, tc_tool_text(json_array_get(containers, i), "name"));
        if (!group->container[0] || strcmp(group->container, location.container) == 0)
            status = tc_locations_add(locations, &location, err);
    }
    return status;
}

/* Writes "a=b,c=d". False: the object selects no pods by labels, or by too many. */
static bool write_selector(const json_t *object, char *text, size_t size)
{
    json_t *labels = tc_tool_member(object, "spec.selector.matchLabels"), *value;
    const char *key;
    size_t len = 0;
    labels = labels ? labels : tc_tool_member(object, "spec.selector");
    json_object_foreach(labels, key, value)
    {
        if (len >= size || !json_is_string(value))
            return false;
        len += (size_t)snprintf(text + len, size - len, "%s%s=%s", len ? "," : "--selector=", key,
                                json_string_value(value));
    }
    return len > 0 && len < size;
}

static int list_pods(const struct tc_location *group, struct tc_locations *locations, struct tc_error *err)
{
    char selector[4096];
    struct tc_words object_words = begin_command(group), pod_words = begin_command(group);
    json_t *object, *pods = NULL;
    TC_WORDS_ADD(&object_words, "get", group->kind, group->name, "--output=json", "--request-timeout=10s");
    TC_WORDS_ADD(&pod_words, "get", "pods", selector, "--output=json", "--request-timeout=10s");
    int status = tc_tool_ask(&object_words, &object, err);
    if (status == 0 && strcmp(tc_tool_text(object, "kind"), "Pod") == 0)
        status = add_pod(group, object, false, locations, err);
    else if (status == 0 && write_selector(object, selector, sizeof selector))
        status = tc_tool_ask(&pod_words, &pods, err);
    else if (status == 0)
        status = tc_error_set(err, TC_EUSAGE, "expected a pod, or an object that selects pods by labels, found %s/%s",
                              group->kind, group->name);
    const json_t *items = json_object_get(pods, "items");
    for (size_t i = 0; status == 0 && i < json_array_size(items); i++)
        status = add_pod(group, json_array_get(items, i), json_array_size(items) == 1, locations, err);
    json_decref(pods);
    json_decref(object);
    return status;
}

/* ---- the relay ---- */

/* The replica's own image is on the node already. */
static const char *choose_image(const struct tc_location *location, const struct tc_instance *instance)
{
    struct tc_words words = begin_command(location);
    if (location->image[0])
        return location->image;
    TC_WORDS_ADD(&words, "exec", instance->name, "--container", instance->container, "--", "sh", "-c",
                 "for p in chmod grep head id mktemp rm sleep uname wc; do command -v $p || exit; done");
    return tc_tool_run(&words, (struct tc_slice){0}, NULL, NULL) == 0 ? instance->image : SHELL_IMAGE;
}

/* 1 while the container starts. */
static int check_container(const struct tc_location *location, const struct tc_instance *instance, struct tc_error *err)
{
    json_t *pod;
    int status = find_pod(location, &pod, err);
    const json_t *state =
        json_object_get(find_named(pod, "status.ephemeralContainerStatuses", instance->relay), "state");
    const char *reason = tc_tool_text(state, "waiting.reason");
    if (status == 0 && strcmp(tc_tool_text(pod, "metadata.uid"), instance->id) != 0)
        status = tc_error_set(err, TC_ENOT_FOUND, "its pod has just ended");
    else if (status == 0 &&
             (json_object_get(state, "terminated") || strstr(reason, "Err") || strstr(reason, "BackOff")))
        status =
            tc_error_set(err, TC_EUNREACHABLE,
                         "the container for the relay does not start: %s %.400s%.400s. Add image=NAME to the URL, "
                         "with an image that has a shell",
                         reason, tc_tool_text(state, "waiting.message"), tc_tool_text(state, "terminated.message"));
    else if (status == 0 && !json_object_get(state, "running"))
        status = 1;
    json_decref(pod);
    return status;
}

/* kubectl reads the container's rights only from a file, and cannot open a socket as /dev/stdin. */
static int request_container(const struct tc_location *location, const struct tc_instance *instance,
                             struct tc_error *err)
{
    const char *folder = getenv("TMPDIR");
    char profile[TC_PATH_MAX];
    struct tc_words words = begin_command(location);
    (void)snprintf(profile, sizeof profile, "%s/turncoat-profile-XXXXXX", folder && *folder ? folder : "/tmp");
    const int fd = mkostemp(profile, O_CLOEXEC);
    if (fd < 0)
        return tc_error_set(err, TC_EIO, "cannot make %s: %s", profile, strerror(errno));
    const bool is_written = write(fd, relay_rights, strlen(relay_rights)) == (ssize_t)strlen(relay_rights);
    close(fd);
    TC_WORDS_ADD(&words, "debug", instance->name, "--quiet", "--container", instance->relay, "--target",
                 instance->container, "--image", choose_image(location, instance), "--image-pull-policy=IfNotPresent",
                 "--profile=general", "--custom", profile, "--", "sh", "-c", idle_script);
    const int status = is_written ? tc_tool_run(&words, (struct tc_slice){0}, NULL, err)
                                  : tc_error_set(err, TC_EIO, "cannot write %s", profile);
    (void)unlink(profile);
    return status;
}

static int add_container(const struct tc_location *location, const struct tc_instance *instance, struct tc_error *err)
{
    int status = request_container(location, instance, err);
    status = status < 0 ? status : 1;
    for (int looks = 0; status == 1 && looks < LOOKS_MAX; looks++) {
        (void)poll(NULL, 0, LOOK_MS);
        status = check_container(location, instance, err);
    }
    return status == 1 ? tc_error_set(err, TC_EUNREACHABLE, "the container for the relay did not start in time")
                       : status;
}

static int start_relay(const struct tc_location *location, const struct tc_instance *instance, struct tc_tool *tool,
                       struct tc_error *err)
{
    struct tc_words words = begin_command(location);
    const int status = instance->has_relay ? 0 : add_container(location, instance, err);
    TC_WORDS_ADD(&words, "exec", "--stdin", instance->name, "--container", instance->relay, "--", "sh", "-c",
                 TC_WAY_SCRIPT);
    return status < 0 ? status : tc_way_upload(&words, tool, err);
}

/* ---- the replica ---- */

/* Without --force the new pod starts only after the old one has ended, so that never two have the replica's key. */
static int delete_pod(const struct tc_location *location, const struct tc_instance *instance, enum tc_verb verb,
                      struct tc_error *err)
{
    struct tc_words words = begin_command(location);
    TC_WORDS_ADD(&words, "delete", "pod", instance->name, "--wait=false", verb == TC_KILL ? "--now" : NULL);
    return verb == TC_RESTART ? 0 : tc_tool_run(&words, (struct tc_slice){0}, NULL, err);
}

static int follow_output(const struct tc_location *location, const struct tc_instance *instance, bool from_start,
                         struct tc_tool *tool, struct tc_error *err)
{
    struct tc_words words = begin_command(location);
    TC_WORDS_ADD(&words, "logs", "--follow", instance->name, "--container", instance->container,
                 from_start ? NULL : "--tail=0");
    return tc_tool_start(&words, &(struct tc_tool_options){.is_log = true}, tool, err);
}

const struct tc_way_class tc_way_kubernetes = {
    .rights = "turncoat needs get and list on pods, get on pods/log, create on pods/exec, and patch on "
              "pods/ephemeralcontainers. Kills need delete on pods, and 'turncoat discover' needs get on the workload. "
              "The namespace must allow a container with NET_ADMIN, as the Pod Security level privileged does",
    .touches = "an ephemeral container with a relay joins the pod. Its entry stays there, and a kill deletes the pod",
    .list = list_pods,
    .start_relay = start_relay,
    .inspect = inspect_pod,
    .act = delete_pod,
    .follow = follow_output,
    .kills_gently = true,
};
