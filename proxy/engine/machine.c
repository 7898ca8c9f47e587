/* Faults of the replicas' machines: clock, processor and disk. The world applies them, and reports when one has had an
 * effect.
 *
 * A replica counts as faulty for liveness while its machine is, and afterwards until nothing of the fault is left: a
 * slow turn or sync that had begun has ended; a wall clock that was set back has passed the latest time that it showed,
 * because deadlines and timestamps of that time may be stored; a process that got a disk error was replaced.
 *
 * A clock that was an hour ahead thus leaves its replica faulty for an hour, and a clock that was behind does not.
 * Only block-time judges a decision's time. After a failed disk call the replica may exit, halt or panic, and its
 * log may lack lines. turncoat restarts it when the attack ends, and it must then catch up from what its disk holds. */
#include "machine.h"
#include "note.h"

#include <assert.h>
#include <stdlib.h>

#define MILLION 1000000
#define SOON_NS UINT64_C(30000000000) /* a run waits for a replica that is correct again within this time */

struct tc_engine_machine {
    struct tc_machine state;
    uint64_t changed_ns;   /* time of the last change */
    int64_t gained_ns;     /* by the wall clock's drift, until changed_ns */
    uint64_t settled_ns;   /* nothing of its earlier states is left after this time */
    uint32_t effect_parts; /* bit set of the faulty parts that have had an effect */
    bool had_disk_errors;  /* since the disk's last effect; the next may be reported after the repair */
};

static const enum tc_wait waits[TC_MACHINE_PARTS] = {
    [TC_MACHINE_CLOCK] = TC_WAIT_CLOCK, [TC_MACHINE_PROCESSOR] = TC_WAIT_PROCESSOR, [TC_MACHINE_DISK] = TC_WAIT_DISK};

static uint32_t find_faulty_parts(const struct tc_machine *m)
{
    return (m->offset_ns || m->drift_ppm ? 1u << TC_MACHINE_CLOCK : 0) | (m->turn_ns ? 1u << TC_MACHINE_PROCESSOR : 0) |
           (m->sync_ns || m->sync_fails || m->is_full ? 1u << TC_MACHINE_DISK : 0);
}

bool tc_engine_has_disk_errors(const struct tc_engine *e, uint16_t node)
{
    return e->machines && node < TC_REPLICAS_MAX &&
           (e->machines[node].state.sync_fails || e->machines[node].state.is_full);
}

/* Accounts for the state that is replaced now. */
static void close_period(struct tc_engine_machine *m, uint64_t now_ns)
{
    const int64_t period_ns = (int64_t)(now_ns - m->changed_ns), drift_ppm = m->state.drift_ppm;
    m->gained_ns += period_ns / MILLION * drift_ppm + period_ns % MILLION * drift_ppm / MILLION;
    m->changed_ns = now_ns;
    const int64_t ahead_ns = m->state.offset_ns + m->gained_ns;
    const uint64_t settled_ns = now_ns + (ahead_ns > 0 ? (uint64_t)ahead_ns : 0) + m->state.turn_ns + m->state.sync_ns;
    if (settled_ns > m->settled_ns)
        m->settled_ns = settled_ns;
}

/* Returns whether this ends a fault that has had an effect. */
static bool replace_machine(struct tc_engine *e, uint16_t node, const struct tc_machine *state)
{
    struct tc_engine_machine *m = &e->machines[node];
    const uint32_t parts = find_faulty_parts(state);
    const bool ends_effect = (m->effect_parts & ~parts) != 0;
    struct tc_machine *copy = tc_engine_copy(state, sizeof *state); /* the step may replace the state again */
    if (!copy) {
        e->out_of_memory = true;
        return false;
    }
    tc_engine_retire(e, copy);
    struct tc_action *action = tc_engine_add_action(e, TC_ACT_MACHINE);
    action->node = node;
    action->machine = copy;
    action->token = parts;
    close_period(m, e->now_ns);
    m->state = *state;
    m->effect_parts &= parts;
    m->had_disk_errors |= tc_engine_has_disk_errors(e, node);
    if (!(parts & 1u << TC_MACHINE_CLOCK))
        m->gained_ns = 0;
    for (int part = 0; part < TC_MACHINE_PARTS; part++)
        if (!(parts & 1u << part))
            tc_engine_resolve_node_ops(e, waits[part], node, false);
    e->faults_dirty = true;
    return ends_effect;
}

static int64_t clamp(int64_t value, int64_t least, int64_t most)
{
    return value < least ? least : value > most ? most : value;
}

/* Returns the part that the operation changes; TC_MACHINE_PARTS: it causes no fault. */
static enum tc_machine_part apply_op(const struct tc_op *op, struct tc_machine *m)
{
    const int64_t most_ns = TC_MACHINE_OFFSET_MAX_NS, offset_ns = clamp(op->amount_ns, -most_ns, most_ns);
    const uint64_t delay_ns = (uint64_t)clamp(op->amount_ns, 0, (int64_t)TC_MACHINE_DELAY_MAX_NS);
    switch (op->verb) {
    case TC_SKEW:
        m->offset_ns = offset_ns;
        m->drift_ppm = clamp(op->drift_ppm, TC_MACHINE_DRIFT_MIN_PPM, TC_MACHINE_DRIFT_MAX_PPM);
        return TC_MACHINE_CLOCK;
    case TC_STEP_CLOCK:
        m->offset_ns = clamp(m->offset_ns + offset_ns, -most_ns, most_ns);
        return TC_MACHINE_CLOCK;
    case TC_SLOW_DOWN:
        m->turn_ns = delay_ns;
        return TC_MACHINE_PROCESSOR;
    case TC_SLOW_SYNC:
        m->sync_ns = delay_ns;
        return TC_MACHINE_DISK;
    case TC_FAIL_SYNC:
        m->sync_fails = true;
        return TC_MACHINE_DISK;
    case TC_FILL_DISK:
        m->is_full = true;
        return TC_MACHINE_DISK;
    case TC_WATCH_WRITES:
        m->is_watched = op->how != TC_HOW_OFF;
        return TC_MACHINE_PARTS;
    default:
        assert(op->verb == TC_REPAIR);
        *m = (struct tc_machine){.is_watched = m->is_watched};
        return TC_MACHINE_PARTS;
    }
}

void tc_engine_machine_op(struct tc_engine *e, const struct tc_op *op)
{
    struct tc_decision d = tc_engine_decide(e, op->verb, NULL);
    d.node = op->node;
    if (!e->machines && !(e->machines = calloc(TC_REPLICAS_MAX, sizeof *e->machines)))
        e->out_of_memory = true;
    if (!e->machines || op->node >= TC_REPLICAS_MAX) {
        tc_engine_resolve(e, &d);
        return;
    }
    struct tc_machine state = e->machines[op->node].state;
    const enum tc_machine_part part = apply_op(op, &state);
    if (op->verb == TC_FAIL_SYNC || op->verb == TC_FILL_DISK)
        tc_nodeset_remove(&e->damaged, op->node);
    d.effective = replace_machine(e, op->node, &state);
    const bool is_fault = part < TC_MACHINE_PARTS && (find_faulty_parts(&state) & 1u << part);
    if (!is_fault || !tc_engine_add_pending(e, &d, waits[part], 1))
        tc_engine_resolve(e, &d);
}

void tc_engine_machine_effect(struct tc_engine *e, uint16_t node, enum tc_machine_part part)
{
    assert(e->machines && node < TC_REPLICAS_MAX && part < TC_MACHINE_PARTS);
    struct tc_engine_machine *m = &e->machines[node];
    m->effect_parts |= find_faulty_parts(&m->state) & 1u << part;
    tc_engine_resolve_node_ops(e, waits[part], node, true);
    if (part != TC_MACHINE_DISK || !m->had_disk_errors)
        return;
    m->had_disk_errors = tc_engine_has_disk_errors(e, node);
    tc_nodeset_add(&e->faults.disk_failed, node);
    tc_nodeset_add(&e->damaged, node);
    tc_nodeset_add(&e->restart_due, node);
    e->faults_dirty = true;
    if (e->phase == TC_RUN_AFTER && !e->ended && !m->had_disk_errors) /* the error came just before the repair */
        tc_engine_restart(e, node);
}

/* The point enters the record only if the script crashes the replica there. */
void tc_engine_crash_point(struct tc_engine *e, const struct tc_observation *point)
{
    if (!tc_engine_wants(e, TC_CALL_WRITE) || !tc_engine_call(e, TC_CALL_WRITE, NULL, point, 0))
        return;
    struct tc_observation crash = *point;
    crash.disk.program = NULL;
    for (const struct tc_op *op = e->plan->ops; !crash.disk.verb && op < e->plan->ops + e->plan->op_count; op++)
        if ((op->verb == TC_KILL || op->verb == TC_POWER_OFF) && op->node == point->node)
            crash.disk.verb = op->verb;
    if (crash.disk.verb)
        tc_engine_observed(e, &crash);
}

/* Also a replica that still runs is restarted: it may have halted without a line that turncoat understands. */
void tc_engine_machines_end(struct tc_engine *e)
{
    for (uint16_t node = 0; e->machines && node < TC_REPLICAS_MAX; node++) {
        const struct tc_engine_machine *m = &e->machines[node];
        if ((m->state.sync_fails || m->state.sync_ns) && !(m->effect_parts & 1u << TC_MACHINE_DISK))
            tc_engine_note(e, TC_NOTE_NO_EFFECT, node, TC_NODE_NONE)->text =
                "the replica whose fsync was to fail or to be slow did not call fsync during the attack";
        if (find_faulty_parts(&m->state) || m->state.is_watched)
            replace_machine(e, node, &(struct tc_machine){0});
        if (tc_nodeset_has(&e->restart_due, node))
            tc_engine_restart(e, node);
    }
}

bool tc_engine_machine_faults(struct tc_engine *e)
{
    bool has_any = false;
    e->settle_ns = TC_NEVER_NS;
    for (uint16_t node = 0; e->machines && node < TC_REPLICAS_MAX; node++) {
        const struct tc_engine_machine *m = &e->machines[node];
        const bool is_settling = m->settled_ns > e->now_ns;
        if (is_settling && m->settled_ns < e->settle_ns)
            e->settle_ns = m->settled_ns;
        if (is_settling || find_faulty_parts(&m->state) || tc_nodeset_has(&e->faults.disk_failed, node)) {
            tc_nodeset_add(&e->faults.liveness, node);
            has_any = true;
        }
    }
    e->faults.is_settling = !e->attacking && e->settle_ns - e->now_ns <= SOON_NS;
    return has_any;
}
