#include "side.h"

#include "internal.h"
#include "proxy/base/names.h"

#include <assert.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

void tc_live_side_act(struct tc_live *live, const struct tc_action *action)
{
    struct tc_error err = {0};
    assert(live->config.supervisor);
    if (tc_supervisor_act_on_side(live->config.supervisor, action->node, (uint16_t)action->token, action->verb, &err))
        tc_live_fail(live, err.code, &err);
}

void tc_live_side_event(struct tc_live *live, const struct tc_process_event *event)
{
    if (event->stdout_fd >= 0)
        tc_live_source_add(live, event->node, event->incarnation, event->stdout_fd);
    if (event->stderr_fd >= 0)
        tc_live_source_add(live, event->node, event->incarnation, event->stderr_fd);
    if (event->status)
        tc_live_note(live, TC_NOTE_NO_EFFECT, event->node, "c:%s of replica %u has failed: %s",
                     tc_verb_name(event->side_verb), event->node, strerror(event->status));
    tc_live_survey_soon(live);
    tc_live_step(live, &(struct tc_event){.kind = TC_EV_SIDE, .node = event->node, .ok = event->is_effective});
}

void tc_live_listener_replace(struct tc_live *live, size_t index, int fd)
{
    assert(index < live->config.listener_count);
    struct tc_live_port *port = &live->ports[index];
    tc_loop_remove(live->loop, &port->watch);
    close(port->fd);
    port->fd = port->listener->fd = fd;
    if (port->state == TC_PORT_CLOSED)
        shutdown(fd, SHUT_RD);
    tc_live_port_watch(port);
}

void tc_live_move(struct tc_live *live, uint16_t node)
{
    struct tc_error err = {0};
    assert(live->config.move);
    if (live->config.move(live->config.node_self, node, &err) < 0)
        tc_live_fail(live, tc_error_wrap(&err, "replica %u cannot get a new address", node), &err);
}
