/* The way of Docker and Podman. The relay runs in a container of its own, which shares the network and the processes of
 * the replica's. Its image contains nothing else, and stays in the engine. */
#include "events.h"
#include "programs.h"
#include "proxy/base/random.h"
#include "way.h"

#include <archive.h>
#include <archive_entry.h>
#include <inttypes.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LABEL        "com.docker.compose."
#define FILTER_SIZE  (TC_LOCATION_PART_MAX + 64)
#define TAR_EXTRA    32768 /* bytes of an archive beside its file */
#define EVENT_SIZE   65536 /* bytes of one event, which repeats the container's labels */
#define EVENTS_MAX   1024
#define EVENT_MS     10000 /* for the next event, before the end counts as lost */
#define POLICY_MS    200   /* between two looks for a restart by Podman's policy */
#define POLICY_TRIES 10

static struct tc_words begin_command(const struct tc_location *location)
{
    struct tc_words words = {0};
    const bool is_podman = location->way == TC_WAY_PODMAN;
    TC_WORDS_ADD(&words, is_podman ? "podman" : "docker");
    if (location->context[0])
        TC_WORDS_ADD(&words, is_podman ? "--connection" : "--context", location->context);
    return words;
}

/* ---- finding containers ---- */

/* `ports` is a column of `ps`, such as "0.0.0.0:7001-7002->7001-7002/tcp, [::]:80->8080/tcp, 9090/tcp". */
static bool is_published(const char *ports, uint16_t port)
{
    for (const char *at = strchr(ports, ':'); at; at = strchr(at + 1, ':')) {
        char *end;
        const unsigned long first = strtoul(at + 1, &end, 10);
        const unsigned long last = end[0] == '-' && end[1] != '>' ? strtoul(end + 1, &end, 10) : first;
        const bool is_tcp = strncmp(end, "->", 2) == 0 && strncmp(end + strcspn(end, "/"), "/tcp", 4) == 0;
        if (is_tcp && first <= port && port <= last)
            return true;
    }
    return false;
}

/* Which containers are wanted. Podman has no filter for ports. */
struct search {
    struct tc_words options; /* of `ps` */
    uint16_t port;           /* that they publish; 0: any or none */
};

/* By default `ps` also lists a container that waits for its restart, which no relay can join. */
static int list_containers(enum tc_way way, const struct search *search, struct tc_locations *locations,
                           struct tc_error *err)
{
    struct tc_words words = begin_command(&(struct tc_location){.way = way});
    char *lines = NULL, *rest = NULL, text[TC_PATH_MAX];
    struct tc_location location;
    TC_WORDS_ADD(&words, "ps", "--format", "{{.Names}} {{.Ports}}", "--filter", "status=running");
    tc_words_append(&words, search->options.list);
    int status = tc_tool_run(&words, (struct tc_slice){0}, &lines, err);
    for (char *line = lines ? strtok_r(lines, "\n", &rest) : NULL; status == 0 && line;
         line = strtok_r(NULL, "\n", &rest)) {
        if (search->port && !is_published(line, search->port))
            continue;
        (void)snprintf(text, sizeof text, "%s://%.*s", words.list[0], (int)strcspn(line, ", "), line);
        status = tc_location_parse(text, false, &location, err);
        status = status < 0 ? status : tc_locations_add(locations, &location, err);
    }
    free(lines);
    return status;
}

/* Asks Docker, and then Podman. The error is Docker's, unless it has answered. */
static int list_anywhere(const struct search *search, struct tc_locations *locations, struct tc_error *err)
{
    const size_t before = locations->count;
    const int status = list_containers(TC_WAY_DOCKER, search, locations, err);
    if (locations->count > before)
        return status;
    return list_containers(TC_WAY_PODMAN, search, locations, NULL) == 0 ? 0 : status;
}

static int list_locations(const struct tc_location *group, struct tc_locations *locations, struct tc_error *err)
{
    char project[FILTER_SIZE], service[FILTER_SIZE], number[FILTER_SIZE];
    struct search search = {0};
    if (group->way != TC_WAY_COMPOSE)
        return tc_locations_add(locations, group, err);
    (void)snprintf(project, sizeof project, "label=" LABEL "project=%s", group->group);
    (void)snprintf(service, sizeof service, "label=" LABEL "service=%s", group->name);
    (void)snprintf(number, sizeof number, "label=" LABEL "container-number=%s", group->number);
    TC_WORDS_ADD(&search.options, "--filter", project);
    if (group->name[0])
        TC_WORDS_ADD(&search.options, "--filter", service);
    if (group->number[0])
        TC_WORDS_ADD(&search.options, "--filter", number);
    return list_anywhere(&search, locations, err);
}

int tc_way_resolve_service(struct tc_location *location, struct tc_error *err)
{
    struct tc_locations *locations = calloc(1, sizeof *locations);
    if (!locations)
        return tc_error_set(err, TC_EMEMORY, "no memory for the containers");
    int status = list_locations(location, locations, err);
    if (status == 0 && locations->count == 1)
        *location = locations->list[0];
    else if (status == 0)
        status = tc_error_set(err, TC_ENOT_FOUND,
                              "expected one running container of the service %s in the Compose project %s, found %zu. "
                              "Run 'docker compose up' first, and set COMPOSE_PROJECT_NAME if you gave it -p",
                              location->name, location->group, locations->count);
    free(locations);
    return status;
}

static int ask_container(const struct tc_location *location, json_t **answer, struct tc_error *err)
{
    struct tc_words words = begin_command(location);
    TC_WORDS_ADD(&words, "container", "inspect", location->name);
    return tc_tool_ask(&words, answer, err);
}

static bool find_first(const struct search *search, struct tc_location *location)
{
    struct tc_locations *locations = calloc(1, sizeof *locations);
    json_auto_t *answer = NULL;
    const bool is_found = locations && list_anywhere(search, locations, NULL) == 0 && locations->count > 0 &&
                          ask_container(locations->list, &answer, NULL) == 0;
    if (is_found) {
        const json_t *labels = tc_tool_member(json_array_get(answer, 0), "Config.Labels");
        const char *project = json_string_value(json_object_get(labels, LABEL "project"));
        *location = locations->list[0];
        (void)snprintf(location->group, sizeof location->group, "%s", project ? project : "");
    }
    free(locations);
    return is_found;
}

bool tc_way_find_container(const char *filter, struct tc_location *location)
{
    struct search search = {0};
    TC_WORDS_ADD(&search.options, "--filter", filter);
    return find_first(&search, location);
}

bool tc_way_find_publisher(uint16_t port, struct tc_location *location)
{
    return port != 0 && find_first(&(struct search){.port = port}, location);
}

static int inspect_container(const struct tc_location *location, struct tc_instance *instance, struct tc_error *err)
{
    json_t *answer;
    struct tc_error why = {0};
    *instance = (struct tc_instance){0};
    if (ask_container(location, &answer, &why) < 0) {
        const bool is_gone = strstr(why.text, "o such container") != NULL;
        return is_gone ? 0 : tc_error_set(err, why.code, "%s", why.text);
    }
    const json_t *container = json_array_get(answer, 0), *state = json_object_get(container, "State");
    const bool is_running =
        json_is_true(json_object_get(state, "Running")) && !json_is_true(json_object_get(state, "Restarting"));
    (void)snprintf(instance->name, sizeof instance->name, "%s", location->name);
    (void)snprintf(instance->id, sizeof instance->id, "%s", tc_tool_text(container, "Id"));
    (void)snprintf(instance->started, sizeof instance->started, "%s",
                   is_running ? tc_tool_text(state, "StartedAt") : "");
    (void)snprintf(instance->pod, sizeof instance->pod, "%s", tc_tool_text(container, "Pod"));
    instance->restarts = json_integer_value(json_object_get(container, "RestartCount"));
    if (json_is_true(tc_tool_member(container, "HostConfig.AutoRemove")))
        instance->obstacle = "its container was started with --rm, so it could not be started again";
    json_decref(answer);
    return 0;
}

/* ---- the relay ---- */

/* Returns the size of an archive with the program; 0: it failed. */
static size_t pack_program(struct tc_slice program, uint8_t *bytes)
{
    size_t used = 0;
    struct archive *tar = archive_write_new();
    struct archive_entry *entry = archive_entry_new();
    bool is_done = tar && entry && archive_write_set_format_ustar(tar) == ARCHIVE_OK &&
                   archive_write_open_memory(tar, bytes, program.len + TAR_EXTRA, &used) == ARCHIVE_OK;
    if (is_done) {
        archive_entry_set_pathname(entry, "turncoat-relay");
        archive_entry_set_mode(entry, AE_IFREG | 0755);
        archive_entry_set_size(entry, (la_int64_t)program.len);
        is_done = archive_write_header(tar, entry) == ARCHIVE_OK &&
                  archive_write_data(tar, program.data, program.len) == (la_ssize_t)program.len;
    }
    archive_entry_free(entry);
    return archive_write_free(tar) == ARCHIVE_OK && is_done ? used : 0;
}

static int import_image(const struct tc_location *location, const char *tag, struct tc_error *err)
{
    struct tc_words question = begin_command(location), import = begin_command(location);
    struct tc_slice program = {0};
    char *processor = NULL;
    if (location->way == TC_WAY_PODMAN)
        TC_WORDS_ADD(&question, "info", "--format", "{{.Host.Arch}}");
    else
        TC_WORDS_ADD(&question, "version", "--format", "{{.Server.Arch}}");
    int status = tc_tool_run(&question, (struct tc_slice){0}, &processor, err);
    status = status < 0 ? status : tc_relay_program(processor, &program, err);
    free(processor);
    if (status < 0)
        return status;
    uint8_t *tar = malloc(program.len + TAR_EXTRA);
    const size_t size = tar ? pack_program(program, tar) : 0;
    TC_WORDS_ADD(&import, "import", "-", tag);
    status = size > 0 ? tc_tool_run(&import, (struct tc_slice){tar, size}, NULL, err)
                      : tc_error_set(err, TC_EMEMORY, "no memory for the relay's image");
    free(tar);
    return status;
}

/* The tag differs between two builds of the relay. One thread at a time looks for it, so that only one imports it. */
static int provide_image(const struct tc_location *location, char tag[static TC_NAME_MAX], struct tc_error *err)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    struct tc_words words = begin_command(location);
    struct tc_slice own = {0};
    (void)tc_relay_program(NULL, &own, NULL);
    (void)snprintf(tag, TC_NAME_MAX, "localhost/turncoat-relay:%016" PRIx64, tc_random_mix_bytes(0, own));
    TC_WORDS_ADD(&words, "image", "inspect", tag);
    if (tc_tool_run(&words, (struct tc_slice){0}, NULL, NULL) == 0)
        return 0;
    pthread_mutex_lock(&lock);
    const int status =
        tc_tool_run(&words, (struct tc_slice){0}, NULL, NULL) == 0 ? 0 : import_image(location, tag, err);
    pthread_mutex_unlock(&lock);
    return status;
}

/* The engine must not log the relay's output, which contains keys. Podman lets a container share the namespaces of a
 * pod's member only from within that pod, whose restart policy it would inherit. */
static int start_relay(const struct tc_location *location, const struct tc_instance *instance, struct tc_tool *tool,
                       struct tc_error *err)
{
    char tag[TC_NAME_MAX], shared[FILTER_SIZE];
    struct tc_words words = begin_command(location);
    const int status = provide_image(location, tag, err);
    (void)snprintf(shared, sizeof shared, "container:%s", location->name);
    TC_WORDS_ADD(&words, "run", "--rm", "--interactive", "--pull=never", "--log-driver=none", "--read-only",
                 "--network", shared, "--pid", shared, "--cap-drop=ALL", "--cap-add=NET_ADMIN", "--cap-add=NET_RAW",
                 "--cap-add=SYS_PTRACE", "--cap-add=DAC_OVERRIDE", "--cap-add=KILL", "--security-opt=label=disable");
    if (instance->pod[0])
        TC_WORDS_ADD(&words, "--pod", instance->pod, "--restart=no");
    TC_WORDS_ADD(&words, tag, "/turncoat-relay");
    return status < 0 ? status : tc_tool_start(&words, NULL, tool, err);
}

/* ---- the replica ---- */

/* The engine prints the events that it still has, and then waits for more. A limit by --until would compare this
 * machine's clock with the engine's. */
static void read_events(const struct tc_location *location, const struct tc_instance *before,
                        struct tc_container_events *events)
{
    char filter[FILTER_SIZE], line[EVENT_SIZE];
    struct tc_words words = begin_command(location);
    struct tc_tool tool;
    (void)snprintf(filter, sizeof filter, "container=%s", before->id);
    TC_WORDS_ADD(&words, "events", "--since", before->started, "--format", "{{json .}}", "--filter", filter,
                 "--filter=event=die", "--filter=event=died", "--filter=event=kill", "--filter=event=stop",
                 "--filter=event=restart");
    if (tc_tool_start(&words, &(struct tc_tool_options){.is_log = true}, &tool, NULL) < 0)
        return;
    for (int count = 0; count < EVENTS_MAX && !events->has_ended; count++) {
        if (!tc_tool_await_output(&tool, EVENT_MS) || !tc_tool_read_line(&tool, line, sizeof line))
            break;
        json_auto_t *event = json_loads(line, 0, NULL);
        tc_container_events_add(events, event);
    }
    (void)tc_tool_end(&tool, 0);
}

/* From 4.7 on, Podman sets StoppedByUser before it sends the signal, and keeps that until the next start. */
static bool does_podman_mark_stops(const struct tc_location *location)
{
    struct tc_words words = begin_command(location);
    char *version = NULL;
    TC_WORDS_ADD(&words, "info", "--format", "{{.Version.Version}}");
    const bool marks =
        tc_tool_run(&words, (struct tc_slice){0}, &version, NULL) == 0 && strverscmp(version, "4.7") >= 0;
    free(version);
    return marks;
}

/* Podman applies a restart policy only to a container that was not being stopped. */
static bool is_restarted_by_policy(const struct tc_location *location, const struct tc_instance *before)
{
    struct tc_instance now;
    for (int tries = 0; tries < POLICY_TRIES; tries++) {
        if (inspect_container(location, &now, NULL) < 0 || strcmp(now.id, before->id) != 0)
            return false;
        if (now.restarts > before->restarts)
            return true;
        (void)poll(NULL, 0, POLICY_MS);
    }
    return false;
}

static struct tc_ending explain_exit(const struct tc_location *location, const struct tc_instance *before)
{
    struct tc_container_events events = {0};
    json_auto_t *answer = NULL;
    read_events(location, before, &events);
    (void)ask_container(location, &answer, NULL);
    const json_t *container = json_array_get(answer, 0);
    const bool is_same = strcmp(tc_tool_text(container, "Id"), before->id) == 0;
    const json_t *state = is_same ? json_object_get(container, "State") : NULL;
    struct tc_ending ending = tc_container_events_explain(&events, state);
    if (ending.ender != TC_ENDER_NONE || !events.may_lack_stop)
        return ending;
    const bool would_show_stop = json_is_false(json_object_get(state, "Running")) && does_podman_mark_stops(location);
    if (!would_show_stop && !is_restarted_by_policy(location, before))
        ending.ender = TC_ENDER_UNKNOWN;
    return ending;
}

static int act_on_container(const struct tc_location *location, const struct tc_instance *instance, enum tc_verb verb,
                            struct tc_error *err)
{
    struct tc_words words = begin_command(location);
    TC_WORDS_ADD(&words, verb == TC_STOP ? "stop" : verb == TC_KILL ? "kill" : "start", location->name);
    return tc_tool_run(&words, (struct tc_slice){0}, NULL, err);
}

/* Podman would put a time before each piece of a line. */
static int follow_log(const struct tc_location *location, const struct tc_instance *instance, const char *since,
                      struct tc_tool *tool, struct tc_error *err)
{
    const bool has_times = location->way != TC_WAY_PODMAN;
    struct tc_words words = begin_command(location);
    TC_WORDS_ADD(&words, "logs", "--follow", has_times ? "--timestamps" : NULL);
    if (since)
        TC_WORDS_ADD(&words, "--since", since[0] ? since : instance->started);
    else
        TC_WORDS_ADD(&words, "--tail", has_times ? "1" : "0");
    TC_WORDS_ADD(&words, location->name);
    return tc_tool_start(&words, &(struct tc_tool_options){.is_log = true}, tool, err);
}

const struct tc_way_class tc_way_engine = {
    .rights = "turncoat needs access to the engine, as a member of the group docker has it. The engine must allow a "
              "container with NET_ADMIN, NET_RAW, SYS_PTRACE, DAC_OVERRIDE and KILL",
    .touches = "a container with a relay joins its network and processes. The image localhost/turncoat-relay stays",
    .list = list_locations,
    .start_relay = start_relay,
    .inspect = inspect_container,
    .explain_exit = explain_exit,
    .act = act_on_container,
    .follow_log = follow_log,
};
