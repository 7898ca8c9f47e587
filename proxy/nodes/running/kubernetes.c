/* The way of Kubernetes. The relay runs in an ephemeral container of the replica's pod. A pod keeps the entry of each
 * such container for good, so one container serves all runs until it has been idle for two minutes. */
#include "pods.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define SHELL_IMAGE "busybox:1.37" /* if the replica's own image has no shell */
#define LOOK_MS     300            /* between two looks at a container that starts */
#define LOOKS_MAX   200
#define OPTION_SIZE (TC_LOCATION_PART_MAX + 32)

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

/* ---- reading ---- */

/* Sets *items, which the caller releases, to an array of the objects of this kind, or to NULL with an error. `option`
 * and its value select them, unless that is "". */
static int list_objects(const struct tc_location *location, const char *kind, const char *option, const char *value,
                        json_t **items, struct tc_error *err)
{
    struct tc_words words = begin_command(location);
    json_auto_t *answer = NULL;
    TC_WORDS_ADD(&words, "get", kind, "--output=json", "--request-timeout=10s", value[0] ? option : NULL, value);
    const int status = tc_tool_ask(&words, &answer, err);
    *items = json_incref(json_object_get(answer, "items"));
    return status;
}

/* Sets *pod, which the caller releases, to NULL if no such pod runs. */
static int find_pod(const struct tc_location *location, json_t **pod, struct tc_error *err)
{
    char selector[OPTION_SIZE] = "";
    json_auto_t *items = NULL;
    size_t count = 0;
    if (!strchr(location->name, '*'))
        (void)snprintf(selector, sizeof selector, "metadata.name=%s", location->name);
    const int status = list_objects(location, "pods", "--field-selector", selector, &items, err);
    *pod = NULL;
    for (size_t i = 0; i < json_array_size(items); i++)
        if (tc_pod_serves_as(json_array_get(items, i), location->name) && count++ == 0)
            *pod = json_incref(json_array_get(items, i));
    if (count <= 1)
        return status;
    json_decref(*pod);
    *pod = NULL;
    return tc_error_set(err, TC_EUSAGE, "expected one pod with the name %s, found %zu", location->name, count);
}

static int inspect_pod(const struct tc_location *location, struct tc_instance *instance, struct tc_error *err)
{
    json_auto_t *pod = NULL;
    *instance = (struct tc_instance){0};
    const int status = find_pod(location, &pod, err);
    return pod ? tc_pod_read(pod, location, instance, err) : status;
}

/* An operator's resource may own pods without having a selector. */
static int select_pods(const struct tc_location *group, json_t *object, json_t **pods, struct tc_error *err)
{
    const char *kind = tc_tool_text(object, "kind");
    if (strcmp(kind, "Pod") == 0) {
        *pods = json_pack("[O]", object);
        return 0;
    }
    char *selector = tc_pods_write_selector(object);
    int status;
    if (!selector)
        status = tc_error_set(err, TC_EMEMORY, "no memory for a selector");
    else if (!selector[0] && strcmp(kind, "Service") == 0)
        status = tc_error_set(err, TC_EUSAGE, "expected a Service that selects pods, found one without a selector");
    else
        status = list_objects(group, "pods", "--selector", selector, pods, err);
    free(selector);
    return status;
}

static int list_pods(const struct tc_location *group, struct tc_locations *locations, struct tc_error *err)
{
    struct tc_words words = begin_command(group);
    json_auto_t *object = NULL;
    json_auto_t *pods = NULL;
    TC_WORDS_ADD(&words, "get", group->kind, group->name, "--output=json", "--request-timeout=10s");
    int status = tc_tool_ask(&words, &object, err);
    if (status == 0)
        status = select_pods(group, object, &pods, err);
    return status < 0 ? status : tc_pods_add(object, pods, group, locations, err);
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
        json_object_get(tc_pod_find_named(pod, "status.ephemeralContainerStatuses", instance->relay), "state");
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
static int request_by_debug(const struct tc_location *location, const struct tc_instance *instance, const char *image,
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
                 instance->container, "--image", image, "--image-pull-policy=IfNotPresent", "--profile=general",
                 "--custom", profile, "--", "sh", "-c", idle_script);
    const int status = is_written ? tc_tool_run(&words, (struct tc_slice){0}, NULL, err)
                                  : tc_error_set(err, TC_EIO, "cannot write %s", profile);
    (void)unlink(profile);
    return status;
}

/* Returns the text of the pod with one more container, which the caller frees; NULL: there is no memory. Without a
 * resourceVersion, the kubelet's changes of the pod's status cause no conflict. */
static char *write_extended_pod(json_t *pod, const struct tc_instance *instance, const char *image)
{
    json_t *spec = json_object_get(pod, "spec");
    json_auto_t *rights = json_loads(relay_rights, 0, NULL);
    json_auto_t *container =
        json_pack("{s:s s:s s:s s:s s:[sss]}", "name", instance->relay, "targetContainerName", instance->container,
                  "image", image, "imagePullPolicy", "IfNotPresent", "command", "sh", "-c", idle_script);
    if (!json_object_get(spec, "ephemeralContainers"))
        (void)json_object_set_new(spec, "ephemeralContainers", json_array());
    (void)json_object_del(json_object_get(pod, "metadata"), "resourceVersion");
    const bool is_added = json_object_update(container, rights) == 0 &&
                          json_array_append(json_object_get(spec, "ephemeralContainers"), container) == 0;
    return is_added ? json_dumps(pod, JSON_COMPACT) : NULL;
}

/* This replaces the pod's whole list of such containers, so one thread at a time does it. */
static int request_by_update(const struct tc_location *location, const struct tc_instance *instance, const char *image,
                             struct tc_error *err)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    char path[3 * TC_LOCATION_PART_MAX];
    struct tc_words words = begin_command(location);
    json_auto_t *pod = NULL;
    (void)snprintf(path, sizeof path, "/api/v1/namespaces/%s/pods/%s/ephemeralcontainers", location->group,
                   instance->name);
    TC_WORDS_ADD(&words, "replace", "--raw", path, "--filename", "-");
    pthread_mutex_lock(&lock);
    int status = find_pod(location, &pod, err);
    char *text = pod ? write_extended_pod(pod, instance, image) : NULL;
    if (text)
        status = tc_tool_run(&words, (struct tc_slice){(const uint8_t *)text, strlen(text)}, NULL, err);
    else if (status == 0)
        status = pod ? tc_error_set(err, TC_EMEMORY, "no memory for a pod")
                     : tc_error_set(err, TC_ENOT_FOUND, "its pod has just ended");
    pthread_mutex_unlock(&lock);
    free(text);
    return status;
}

/* `debug` needs only the right to patch, but has --custom only from kubectl 1.31 on. */
static int request_container(const struct tc_location *location, const struct tc_instance *instance,
                             struct tc_error *err)
{
    struct tc_error why = {0};
    const char *image = choose_image(location, instance);
    if (request_by_debug(location, instance, image, &why) == 0)
        return 0;
    return strstr(why.text, "unknown flag") ? request_by_update(location, instance, image, err)
                                            : tc_error_set(err, why.code, "%s", why.text);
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

/* A pod that has failed or is being deleted still tells, and its events outlast it. */
static struct tc_ending explain_exit(const struct tc_location *location, const struct tc_instance *before)
{
    char by_name[OPTION_SIZE], by_pod[OPTION_SIZE];
    json_auto_t *pods = NULL;
    json_auto_t *events = NULL;
    const json_t *pod = NULL;
    (void)snprintf(by_name, sizeof by_name, "metadata.name=%s", before->name);
    (void)snprintf(by_pod, sizeof by_pod, "involvedObject.uid=%s", before->id);
    (void)list_objects(location, "pods", "--field-selector", by_name, &pods, NULL);
    (void)list_objects(location, "events", "--field-selector", by_pod, &events, NULL);
    for (size_t i = 0; i < json_array_size(pods); i++)
        if (strcmp(tc_tool_text(json_array_get(pods, i), "metadata.uid"), before->id) == 0)
            pod = json_array_get(pods, i);
    return tc_pod_explain_exit(pod, events, before);
}

/* Without --force the new pod starts only after the old one has ended, so that never two have the replica's key. */
static int delete_pod(const struct tc_location *location, const struct tc_instance *instance, enum tc_verb verb,
                      struct tc_error *err)
{
    struct tc_words words = begin_command(location);
    TC_WORDS_ADD(&words, "delete", "pod", instance->name, "--wait=false", verb == TC_KILL ? "--now" : NULL);
    return verb == TC_RESTART ? 0 : tc_tool_run(&words, (struct tc_slice){0}, NULL, err);
}

static int follow_log(const struct tc_location *location, const struct tc_instance *instance, const char *since,
                      struct tc_tool *tool, struct tc_error *err)
{
    char option[OPTION_SIZE] = "--tail=1";
    struct tc_words words = begin_command(location);
    if (since)
        (void)snprintf(option, sizeof option, "--since-time=%s", since);
    TC_WORDS_ADD(&words, "logs", "--follow", "--timestamps", instance->name, "--container", instance->container,
                 since && !since[0] ? NULL : option);
    return tc_tool_start(&words, &(struct tc_tool_options){.is_log = true}, tool, err);
}

const struct tc_way_class tc_way_kubernetes = {
    .rights =
        "turncoat needs get and list on pods, list on events, get on pods/log, create on pods/exec, and patch and "
        "update on pods/ephemeralcontainers. Kills need delete on pods, and 'turncoat discover' needs get on the "
        "workload or Service. "
        "The namespace must allow a container with NET_ADMIN, as the Pod Security level privileged does",
    .touches = "an ephemeral container with a relay joins the pod. Its entry stays there, and a kill deletes the pod",
    .list = list_pods,
    .start_relay = start_relay,
    .inspect = inspect_pod,
    .explain_exit = explain_exit,
    .act = delete_pod,
    .follow_log = follow_log,
    .kills_gently = true,
};
