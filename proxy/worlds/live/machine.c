/* Machines: forwards the engine's changes to the world that owns them, and tells the engine when a fault has had its
 * first effect. The world only counts effects, so the counts are compared before each step. */
#include "internal.h"

#include "injectors/process/counters.h"

#include <assert.h>
#include <errno.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

static void observe_clock(struct tc_live *live, uint16_t node, bool is_wrong)
{
    struct tc_observation o = {.kind = TC_OBS_CLOCK, .node = node, .peer = TC_NODE_NONE, .text = ""};
    o.time_ns = tc_live_time_ns(live);
    o.clock.is_wrong = is_wrong;
    tc_backlog_flush(&live->backlog, &live->config.sink);
    live->config.sink.observe(live->config.sink.self, &o);
}

static void read_crash_point(void *self, uint32_t events)
{
    struct tc_live *live = self;
    struct tc_observation point;
    eventfd_t count;
    if (eventfd_read(live->point_fd, &count))
        return;
    live->config.machines->get_point(&point);
    tc_live_step(live, &(struct tc_event){.kind = TC_EV_POINT, .observation = &point});
}

static void await_crash_points(struct tc_live *live)
{
    struct tc_error err = {0};
    live->point_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    live->has_point_fd = live->point_fd >= 0;
    if (live->has_point_fd &&
        tc_loop_add(live->loop, &live->point_watch, live->point_fd, EPOLLIN, read_crash_point, live) == 0)
        live->config.machines->set_point_fd(live->point_fd);
    else
        tc_live_fail(live, tc_error_set(&err, TC_EIO, "cannot watch the replicas' writes: %s", strerror(errno)), &err);
}

void tc_live_machines_free(struct tc_live *live)
{
    if (!live->has_point_fd)
        return;
    live->config.machines->set_point_fd(-1);
    tc_loop_remove(live->loop, &live->point_watch);
    close(live->point_fd);
}

void tc_live_machine_act(struct tc_live *live, const struct tc_action *action)
{
    const struct tc_machines *machines = live->config.machines;
    const uint16_t node = action->node;
    assert(node < TC_REPLICAS_MAX);
    if (!machines) {
        if (action->token)
            tc_live_note(live, TC_NOTE_NO_EFFECT, node, "the machine of replica %u cannot be changed in this world",
                         node);
        return;
    }
    struct tc_live_machine *m = &live->machines[node];
    if ((m->faulty_parts ^ action->token) & 1u << TC_MACHINE_CLOCK)
        observe_clock(live, node, action->token & 1u << TC_MACHINE_CLOCK);
    m->faulty_parts = (uint32_t)action->token;
    for (int part = 0; part < TC_MACHINE_PARTS; part++)
        if (m->faulty_parts & ~m->awaited_parts & 1u << part)
            m->effects[part] = machines->count_effects(node, (enum tc_machine_part)part);
    m->awaited_parts |= m->faulty_parts;
    if (action->machine->is_watched && !live->has_point_fd)
        await_crash_points(live);
    machines->set(node, action->machine);
    if (node >= live->machine_count)
        live->machine_count = node + 1;
}

bool tc_live_next_effect(struct tc_live *live, struct tc_event *event)
{
    for (uint16_t node = 0; node < live->machine_count; node++) {
        struct tc_live_machine *m = &live->machines[node];
        for (enum tc_machine_part part = 0; m->awaited_parts && part < TC_MACHINE_PARTS; part++) {
            if (!(m->awaited_parts & 1u << part) ||
                live->config.machines->count_effects(node, part) == m->effects[part])
                continue;
            m->awaited_parts &= ~(1u << part);
            *event = (struct tc_event){.kind = TC_EV_EFFECT, .node = node, .part = part};
            return true;
        }
        m->awaited_parts &= m->faulty_parts; /* a part that was repaired is compared once more */
    }
    return false;
}

enum tc_verb tc_live_machine_prepare(struct tc_live *live, const struct tc_action *action)
{
    const struct tc_machines *machines = live->config.machines;
    struct tc_error err = {0};
    if (machines && (tc_action_has(action->verb, TC_ERASES) || action->verb == TC_JOIN))
        machines->reset_disk(action->node);
    if (action->verb != TC_POWER_OFF)
        return action->verb;
    if (machines && live->config.supervisor &&
        action->node < TC_CLIENT_FIRST) /* the scheduler kills it, not the supervisor */
        (void)tc_counters_read(tc_supervisor_pid(live->config.supervisor, action->node), false);
    if (!machines || !machines->power_off(action->node, action->op->how, tc_live_time_ns(live)))
        tc_live_fail(live,
                     tc_error_set(&err, TC_EUSAGE,
                                  "c:power_off needs the replicas' files to be tracked from their start: add "
                                  "\"power_off\" to the attack's `processes`"),
                     &err);
    return TC_KILL;
}
