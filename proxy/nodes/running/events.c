#include "events.h"

#include "way.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>

#define REQUEST_S 120 /* after which a process may have ignored a signal, and then ended for another reason */

static long long read_attribute(const json_t *event, const char *name)
{
    const char *text = tc_tool_text(tc_tool_member(event, "Actor.Attributes"), name);
    return text[0] ? strtoll(text, NULL, 10) : -1;
}

static void record_end(struct tc_container_events *events, long long code, enum tc_ender ender)
{
    events->has_ended = true;
    events->ending = (struct tc_ending){tc_way_status(code), ender};
}

/* Docker reports each signal of a stop, restart or removal as "kill". Its "stop" and "restart" come after the end. */
static void add_docker_event(struct tc_container_events *events, const json_t *event, const char *action)
{
    const long long number = read_attribute(event, "signal");
    const double time_s = json_number_value(json_object_get(event, "time"));
    const bool is_stop_signal = number == SIGTERM || number == SIGKILL || number == SIGINT || number == SIGQUIT;
    if (strcmp(action, "kill") == 0 && is_stop_signal) {
        events->request = TC_REQUEST_STOP;
        events->request_s = time_s;
    } else if (strcmp(action, "die") == 0) {
        enum tc_ender ender = TC_ENDER_NONE;
        if (events->request == TC_REQUEST_STOP)
            ender = time_s - events->request_s <= REQUEST_S ? TC_ENDER_OPERATOR : TC_ENDER_UNKNOWN;
        record_end(events, read_attribute(event, "exitCode"), ender);
    }
}

/* Podman omits "stop" if it notices the end first (stop in libpod/container_internal.go). So a SIGKILL without an event
 * may be that of a stop. */
static enum tc_ender find_podman_ender(const struct tc_container_events *events, int status)
{
    if (events->request == TC_REQUEST_STOP)
        return TC_ENDER_OPERATOR;
    if (events->request == TC_REQUEST_SIGNAL)
        return status == -SIGKILL || status == -SIGTERM ? TC_ENDER_OPERATOR : TC_ENDER_UNKNOWN;
    return status == -SIGKILL ? TC_ENDER_UNKNOWN : TC_ENDER_NONE;
}

/* The "restart" of an operator comes before the end, and that of a restart policy after it. */
static void add_podman_event(struct tc_container_events *events, const json_t *event, const char *action)
{
    const json_int_t code = json_integer_value(json_object_get(event, "ContainerExitCode")); /* 0 is left out */
    if (strcmp(action, "stop") == 0 || strcmp(action, "restart") == 0)
        events->request = TC_REQUEST_STOP;
    else if (strcmp(action, "kill") == 0 && events->request == TC_REQUEST_NONE)
        events->request = TC_REQUEST_SIGNAL;
    else if (strcmp(action, "died") == 0)
        record_end(events, code, find_podman_ender(events, tc_way_status(code)));
    events->may_lack_stop = events->has_ended && events->ending.status > 0;
}

/* The form decides, because the command `docker` may be Podman. */
void tc_container_events_add(struct tc_container_events *events, const json_t *event)
{
    if (events->has_ended)
        return;
    if (json_object_get(event, "Action"))
        add_docker_event(events, event, tc_tool_text(event, "Action"));
    else
        add_podman_event(events, event, tc_tool_text(event, "Status"));
}

/* A container that runs again has lost its exit code. */
struct tc_ending tc_container_events_explain(const struct tc_container_events *events, const json_t *state)
{
    struct tc_ending ending = {TC_STATUS_UNKNOWN, TC_ENDER_UNKNOWN};
    const json_t *code = json_object_get(state, "ExitCode");
    if (events->has_ended)
        ending = events->ending;
    else if (json_is_false(json_object_get(state, "Running")) && json_is_integer(code))
        ending.status = tc_way_status(json_integer_value(code));
    if (ending.status == -SIGKILL && ending.ender != TC_ENDER_OPERATOR &&
        json_is_true(json_object_get(state, "OOMKilled")))
        ending.ender = TC_ENDER_LIMIT;
    if (ending.ender == TC_ENDER_NONE && json_is_true(json_object_get(state, "StoppedByUser")))
        ending.ender = TC_ENDER_UNKNOWN; /* newer Podman: a stop came before the end, or after it */
    return ending;
}
