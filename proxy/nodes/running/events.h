/* Reads from the events of Docker or Podman how a container has ended. It does no I/O. */
#ifndef TC_RUNNING_EVENTS_H
#define TC_RUNNING_EVENTS_H

#include "exit.h"

#include <jansson.h>

/* What the events of one container have shown since its start. Start with {0}. */
struct tc_container_events {
    enum {
        TC_REQUEST_NONE = 0,
        TC_REQUEST_SIGNAL, /* Podman has sent a signal, and does not say which */
        TC_REQUEST_STOP
    } request;
    double request_s; /* on Docker's clock; 0: not known */
    bool has_ended;
    bool may_lack_stop;      /* Podman has reported an exit code, which may be the answer to a stop without an event */
    struct tc_ending ending; /* once it has ended */
};

/* Takes the next event, as `events --format '{{json .}}'` prints it. Those after the first end are ignored, and so is
 * anything that is no event. */
void tc_container_events_add(struct tc_container_events *events, const json_t *event);

/* `state` is the member State of `container inspect`; NULL: the container is gone. */
struct tc_ending tc_container_events_explain(const struct tc_container_events *events, const json_t *state);

#endif
