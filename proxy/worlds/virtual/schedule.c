/* Whose turn it is, and when the clock moves. Each node has one processor, which wakes soon, and works for a time that
 * the seed chooses before it writes to the network. The host goes first and takes no time. When no thread can run, the
 * clock jumps to the next moment at which one can.
 *
 * One thread runs at a time, until it would wait. That is a turn. The seed chooses:
 *  - the order of a node's ready threads
 *  - the cost of a turn: 10, 20, 50, 100, 200 or 400 microseconds before a write to the network, and an eighth of
 *    that to wake. Each cost varies by up to a half, and one turn in 200 stalls up to 40 times as long.
 *  - how late each node starts, up to 50 ms, which shifts its timers
 *  - whether a runtime sees 1, 2 or 4 processors
 *  - the bytes of getrandom, /dev/urandom and AT_RANDOM. Addresses are not randomised, and rdrand is hidden if the
 *    processor can trap cpuid.
 *  - ports and process ids, in the run's namespaces */
#include "disk.h"
#include "internal.h"
#include "monitor.h"
#include "outage.h"
#include "points.h"
#include "snapshot.h"

#include <assert.h>
#include <sys/param.h>
#include <unistd.h>

#define SHUFFLE      64  /* a thread may be overtaken by so many later ones of its node */
#define STALL_ONE_IN 200 /* turns, */
#define STALL_TURNS  40  /* takes up to so many times as long */
/* A node that never rests is slowed down, or a virtual second would take minutes: after a burst, each of its turns and
 * calls takes so long. */
#define SUSTAINED_TURN_NS INT64_C(200000)
#define SUSTAINED_CALL_NS INT64_C(10000)
#define BURST_NS          SECOND_NS
/* Clients without pauses would keep a cluster at that limit. All clients share a budget, from which a request, that is
 * a turn with writes, takes so much, and each write a sixteenth more; while it is spent, four times as much. */
#define REQUEST_NS      (4 * MS_NS)
#define CLIENT_BURST_NS (100 * MS_NS)
#define START_MAX_NS    (50 * MS_NS)
#define WAKING_SHARE    8 /* waking takes this part of the time of a turn's work */
#define POLL_TURN_NS    INT64_C(8000)
#define POLLS_EXACT     2 /* waits after input or output that are lengthened less: to a sixteenth, a quarter */
/* A thread that another has woken goes on at once, as on a second core. Else a runtime with a fast timer would find it
 * expired at each turn, and never rest. */
#define HANDOFF_NS   INT64_C(1000)
#define HANDOFFS_MAX 32 /* in a row */
#define IDLE_MAX_NS  (10 * MS_NS)
#define PACE_US      500 /* real */

struct tc_warp tc_warp;
static int64_t clients_paid_until_ns;

/* ---- parking ---- */

enum tc_warp_next tc_warp_park(struct tc_warp_thread *t, enum tc_warp_state state, int64_t floor_ns)
{
    struct tc_warp_node *node = t->process->node;
    const bool has_deadline = state != READY && state != ON_DISK && (state != SLEEPING || t->deadline.at_ns != NEVER);
    const int64_t due_ns = has_deadline ? tc_warp_due_ns(node, t->deadline) : 0;
    t->state = state;
    t->parked_ns = tc_warp.now_ns;
    t->floor_ns = floor_ns;
    t->due_ns = due_ns > floor_ns ? due_ns : floor_ns;
    t->ticket = node->tickets++ + (node->id == NODE_HOST ? 0 : tc_warp_draw(&node->random) % SHUFFLE);
    t->is_polling = t->is_signalled = false;
    tc_warp_rouse_monitor(t);
    return PARKED;
}

enum tc_warp_next tc_warp_make_ready(struct tc_warp_thread *t)
{
    assert(t->watch_count == 0);
    t->calls_handler = false;
    return tc_warp_park(t, READY, 0);
}

enum tc_warp_next tc_warp_wait(struct tc_warp_thread *t, enum tc_warp_state state, long timeout_result)
{
    const int64_t most_ns = tc_warp_is_host(t) ? 0 : (int64_t)tc_warp.shared->record.poll_ns;
    const int64_t least_ns = most_ns >> 2 * (t->polls < POLLS_EXACT ? POLLS_EXACT - t->polls : 0);
    tc_warp_answer(t, timeout_result);
    if (state == SLEEPING && t->deadline.at_ns == NEVER)
        return tc_warp_park(t, state, NEVER);
    const int64_t rest_ns = state == SLEEPING ? tc_warp_monitor_rest_ns(t) : 0;
    if (rest_ns > 0)
        return tc_warp_park(t, state, tc_warp.now_ns + rest_ns);
    t->polls += t->deadline.at_ns != NEVER && t->polls < UINT32_MAX;
    return tc_warp_park(t, state, tc_warp.now_ns + least_ns);
}

enum tc_warp_next tc_warp_idle(struct tc_warp_thread *t, int64_t least_ns)
{
    const int64_t quiet_ns = (tc_warp.now_ns - t->process->node->active_ns) / 2;
    t->deadline = NO_DEADLINE;
    tc_warp_park(t, SLEEPING, tc_warp.now_ns + least_ns + (quiet_ns < IDLE_MAX_NS ? quiet_ns : IDLE_MAX_NS));
    t->floor_ns = tc_warp.now_ns + least_ns;
    t->is_polling = true;
    return PARKED;
}

void tc_warp_note_activity(struct tc_warp_thread *t)
{
    struct tc_warp_disk *disk = tc_warp_find_disk(t);
    t->polls = 0;
    t->process->node->active_ns = tc_warp.now_ns;
    if (disk)
        disk->active_ns = tc_warp.now_ns;
}

static int64_t get_turn_ns(void)
{
    return (int64_t)tc_warp.shared->record.turn_ns;
}

bool tc_warp_owes_work(struct tc_warp_thread *t)
{
    struct tc_warp_node *node = t->process->node;
    if (node->work != WORK_OWED || tc_warp_is_host(t))
        return false;
    node->work = WORK_BEGUN;
    tc_warp_make_ready(t);
    t->calls_handler = true;
    t->ticket = 0;
    return true;
}

static bool is_client(const struct tc_warp_node *node)
{
    return node->id >= TC_CLIENT_FIRST && node->id < TC_NODES_MAX;
}

/* Else the timers of all nodes would be in phase, which they never are live. */
void tc_warp_delay_start(struct tc_warp_node *node)
{
    node->turn_at_ns = tc_warp.now_ns + (int64_t)(tc_warp_draw(&node->random) % START_MAX_NS + node->machine.turn_ns);
}

void tc_warp_charge_write(const struct tc_warp_node *node)
{
    static uint64_t charged_turn;
    if (!is_client(node))
        return;
    const int64_t cost_ns = REQUEST_NS / 16 + (charged_turn == tc_warp.shared->record.turns ? 0 : REQUEST_NS);
    const bool is_spent = clients_paid_until_ns >= tc_warp.now_ns + CLIENT_BURST_NS;
    clients_paid_until_ns = MAX(clients_paid_until_ns, tc_warp.now_ns) + cost_ns * (is_spent ? 4 : 1);
    charged_turn = tc_warp.shared->record.turns;
}

void tc_warp_charge_computing(struct tc_warp_node *node, int64_t ns)
{
    node->paid_until_ns = MAX(node->paid_until_ns, tc_warp.now_ns + BURST_NS) + ns;
}

/* ---- the choice ---- */

struct choice {
    struct tc_warp_thread *thread; /* NULL: none can run now */
    int64_t next_ns;               /* when one can */
    bool is_computing;             /* a thread that has work waits for its processor */
};

/* It has woken from a short wait without having read or written: its turn is next to nothing. */
static bool is_poll(const struct tc_warp_thread *t)
{
    return t->state != READY && !t->is_ready &&
           (t->is_polling ||
            (t->polls > POLLS_EXACT && t->due_ns - t->parked_ns <= (int64_t)tc_warp.shared->record.poll_ns));
}

static int64_t draw_turn_end_ns(struct tc_warp_node *node, int64_t usual_ns)
{
    const uint64_t random = tc_warp_draw(&node->random);
    int64_t cost_ns = usual_ns / 2 + (int64_t)((random >> 32) % (uint64_t)usual_ns);
    if (random % STALL_ONE_IN == 0)
        cost_ns *= 1 + (int64_t)((random >> 16) % STALL_TURNS);
    const int64_t end_ns = tc_warp.now_ns + cost_ns + (int64_t)node->machine.turn_ns;
    const int64_t paid_ns = MAX(end_ns, node->paid_until_ns - BURST_NS);
    return is_client(node) ? MAX(paid_ns, clients_paid_until_ns - CLIENT_BURST_NS) : paid_ns;
}

static bool can_run(struct tc_warp_thread *t)
{
    const int64_t active_ns = t->process->node->active_ns;
    if (t->is_polling && active_ns > t->parked_ns && t->due_ns > t->floor_ns)
        t->due_ns = t->floor_ns;
    return tc_warp_outage_due_ns(t) <= tc_warp.now_ns || t->is_ready || t->is_signalled;
}

/* The host first; of nodes, the one that has waited longest. */
static bool goes_before(const struct tc_warp_thread *t, const struct tc_warp_thread *other)
{
    const struct tc_warp_node *node = t->process->node, *others = other->process->node;
    if (node == others)
        return t->ticket < other->ticket;
    return node->id == NODE_HOST || (others->id != NODE_HOST && node->turn_at_ns < others->turn_at_ns);
}

static struct choice choose(int64_t timers_ns)
{
    struct choice c = {.next_ns = timers_ns};
    for (uint32_t i = 0; i < tc_warp.thread_count; i++) {
        struct tc_warp_thread *t = tc_warp.threads[i];
        struct tc_warp_node *node = t->process->node;
        if (t->process->is_paused || tc_warp_is_frozen(t))
            continue;
        int64_t at_ns;
        if (can_run(t) && node->id != NODE_HOST) {
            if (node->turn_at_ns == NEVER)
                node->turn_at_ns = draw_turn_end_ns(node, is_poll(t) ? POLL_TURN_NS : get_turn_ns() / WAKING_SHARE);
            c.is_computing |= !is_poll(t) && node->id < TC_NODES_MAX && !node->machine.turn_ns;
            at_ns = node->turn_at_ns;
        } else {
            at_ns = can_run(t) ? tc_warp.now_ns : tc_warp_outage_due_ns(t);
        }
        if (at_ns > tc_warp.now_ns)
            c.next_ns = at_ns < c.next_ns ? at_ns : c.next_ns;
        else if (!c.thread || goes_before(t, c.thread))
            c.thread = t;
    }
    return c;
}

/* Whether the thread's turn has made another one of its node ready. */
static bool has_handed_off(const struct tc_warp_thread *t, const struct tc_warp_node *node)
{
    for (uint32_t i = 0; i < tc_warp.thread_count; i++)
        if (tc_warp.threads[i]->state == READY && tc_warp.threads[i] != t && tc_warp.threads[i]->process->node == node)
            return true;
    return false;
}

/* Returns whether the turn counts towards the node's sustained rate. */
static bool begin_turn(struct tc_warp_thread *t)
{
    struct tc_warp_node *node = t->process->node;
    const bool is_waking = node->handoffs == 0 && node->work != WORK_BEGUN, is_charged = is_waking && !is_poll(t);
    node->work = is_waking ? WORK_OWED : node->work == WORK_BEGUN ? WORK_DONE : node->work;
    t->process->cpu_ns += (int64_t)tc_warp.shared->record.turn_ns;
    if (node->machine.turn_ns)
        tc_warp_count_effect(node, TC_MACHINE_PROCESSOR);
    if (node->machine.offset_ns || node->machine.drift_ppm)
        tc_warp_count_effect(node, TC_MACHINE_CLOCK);
    tc_warp.shared->turns++;
    return is_charged;
}

/* Also the rest of a turn that a crash point has interrupted. */
static void run_turn(struct tc_warp_thread *t, bool is_interrupted)
{
    struct tc_warp_node *node = t->process->node;
    const bool is_charged = !is_interrupted && begin_turn(t);
    const uint32_t calls = tc_warp_take_turn(t);
    if (tc_warp_is_at_point(t))
        return;
    tc_warp.shared->record.turns += node->id < TC_NODES_MAX && tc_warp.is_recording;
    node->handoffs = node->handoffs < HANDOFFS_MAX && has_handed_off(t, node) ? node->handoffs + 1 : 0;
    node->turn_at_ns = node->handoffs ? tc_warp.now_ns + HANDOFF_NS + (int64_t)node->machine.turn_ns : NEVER;
    if (node->work == WORK_BEGUN)
        node->turn_at_ns = draw_turn_end_ns(node, get_turn_ns());
    node->paid_until_ns =
        MAX(node->paid_until_ns, tc_warp.now_ns) + (is_charged ? SUSTAINED_TURN_NS : 0) + calls * SUSTAINED_CALL_NS;
}

static void pass_point(void)
{
    struct tc_warp_thread *t = tc_warp_advance_point();
    if (t)
        run_turn(t, true);
}

/* ---- the clock ---- */

/* While the kernel waits to retransmit, the clock runs as fast as real time at most. */
static int64_t keep_pace(int64_t next_ns, bool is_paced)
{
    static int64_t lead_ns = NEVER; /* of virtual over real time, when the pace was set */
    if (!is_paced || lead_ns == NEVER)
        lead_ns = is_paced ? tc_warp.now_ns - tc_warp_real_ns() : NEVER;
    if (!is_paced || next_ns <= tc_warp_real_ns() + lead_ns)
        return next_ns;
    usleep(PACE_US);
    const int64_t allowed_ns = tc_warp_real_ns() + lead_ns;
    return allowed_ns < next_ns ? allowed_ns : next_ns;
}

static void move_clock(const struct choice *c, bool is_paced)
{
    const int64_t next_ns = keep_pace(c->next_ns, is_paced);
    if (tc_snapshot_pass_time(next_ns))
        return;
    if (next_ns == NEVER) { /* only the outside can help */
        usleep(PACE_US);
        tc_warp.has_news = true;
        return;
    }
    assert(next_ns >= tc_warp.now_ns);
    tc_warp_record_marks(next_ns);
    if (c->is_computing && tc_warp.is_recording)
        tc_warp.shared->record.computing_ns += (uint64_t)(next_ns - tc_warp.now_ns);
    tc_warp.now_ns = next_ns;
}

static void pass_signals_on(void)
{
    const uint64_t signals = __atomic_exchange_n(&tc_warp.shared->signals, 0, __ATOMIC_SEQ_CST);
    for (int number = 1; number < 32; number++)
        if (signals & BIT(number))
            kill(tc_warp.host_pid, number);
    tc_warp.has_news = true;
}

void tc_warp_schedule(void)
{
    bool is_stale = true, is_settled = true; /* is_stale: descriptors may have changed since they were polled */
    for (;;) {
        int64_t timers_ns;
        while (tc_warp.shared->is_suspended)
            pause(); /* until the next tick */
        if (tc_warp.shared->signals)
            pass_signals_on();
        tc_warp_settle_kernel_calls();
        is_stale |= tc_warp_fire_timers(&timers_ns) | tc_warp.has_news;
        if (tc_warp.has_news)
            tc_warp_notice();
        if (tc_warp.host_status >= 0)
            return;
        if (is_stale || !is_settled) {
            is_settled = tc_warp_settle_flows();
            tc_warp_notice_io_signals();
            tc_warp_poll_watches();
        }
        if (tc_warp_time_out_flows(&timers_ns)) {
            is_stale = true;
            continue;
        }
        const struct choice c = choose(timers_ns);
        const bool is_hosts_turn = c.thread && tc_warp_is_host(c.thread);
        is_stale = c.thread || tc_warp_has_point();
        if (is_hosts_turn)
            tc_warp.shared->record.real_ns = (uint64_t)(tc_warp_real_ns() - tc_warp.began_real_ns);
        if (!is_hosts_turn && tc_warp_has_point())
            pass_point();
        else if (c.thread)
            run_turn(c.thread, false);
        else
            move_clock(&c, !is_settled);
    }
}
