/* A clock that stands still. A turn takes next to no virtual time, however long it really lasts, so a thread can hold
 * the clock by sleeping in the kernel or by computing between its calls. Both are sampled at the ticks of the watchdog.
 * A thread that waits for a processor or for a disk does neither, so the load of the machine does not count.
 *
 * The run ends as inconclusive once threads have slept in the kernel for 3 real seconds while the clock moved less
 * than 0.3 s. virtual.standstill in result.json then names the node, the thread and the call. */
#include "internal.h"
#include "snapshot.h"

#include <stdlib.h>
#include <string.h>

/* Real times in which the clock does not get through one window. */
#define WINDOW_NS        (300 * MS_NS)
#define ASLEEP_MAX_NS    (3 * SECOND_NS)  /* of all nodes: the run ends */
#define COMPUTING_MAX_NS (10 * SECOND_NS) /* of one thread: its computing takes virtual time from then on */

/* Adds to the sum, which begins anew with each window. */
static int64_t add_sample(struct tc_warp_samples *samples, int64_t ns)
{
    if (tc_warp.now_ns - samples->began_ns > WINDOW_NS)
        *samples = (struct tc_warp_samples){tc_warp.now_ns, 0};
    return samples->real_ns += ns;
}

static void sample_sleep(const struct tc_warp_thread *t, int64_t tick_ns)
{
    static struct tc_warp_samples asleep;
    struct tc_virtual_standstill *standstill = &tc_warp.shared->record.standstill;
    char text[32], *end;
    if (add_sample(&asleep, tick_ns) < ASLEEP_MAX_NS || standstill->has_happened)
        return;
    const long number = strtol(tc_warp_read_proc(t->tid, "syscall", text, sizeof text), &end, 10);
    if (end == text || number < 0) /* it has woken */
        return;
    *standstill = (struct tc_virtual_standstill){.has_happened = true,
                                                 .node = t->process->node->id,
                                                 .thread_id = (uint32_t)t->tid,
                                                 .at_ns = (uint64_t)tc_warp.now_ns};
    tc_warp_read_proc(t->tid, "comm", standstill->thread, sizeof standstill->thread);
    standstill->thread[strcspn(standstill->thread, "\n")] = '\0';
    (void)tc_warp_name_call(number, standstill->call);
}

static void sample_computing(struct tc_warp_thread *t, int64_t tick_ns)
{
    const int64_t cpu_ns = tc_warp_read_cpu_ns(t), used_ns = cpu_ns - t->process->sampled_cpu_ns;
    const int64_t sample_ns = used_ns < 0 ? 0 : used_ns < tick_ns ? used_ns : tick_ns;
    t->process->sampled_cpu_ns = cpu_ns;
    if (t->was_preempted) /* it pays for its slices */
        return;
    if (!t->pays_for_computing && add_sample(&t->computing, sample_ns) >= COMPUTING_MAX_NS) {
        t->pays_for_computing = true;
        tc_warp_doubt(t->process, "computing without a pause");
    }
    if (!t->pays_for_computing)
        return;
    tc_warp_count(TC_VIRTUAL_PREEMPTED, t->process->name, "");
    tc_warp_charge_computing(t->process->node, sample_ns);
}

void tc_warp_sample(struct tc_warp_thread *t, int64_t tick_ns)
{
    if (t->process->node->id >= TC_NODES_MAX || !tc_warp.is_recording)
        return;
    if (tc_warp_kernel_state(t->tid) == 'S')
        sample_sleep(t, tick_ns);
    else
        sample_computing(t, tick_ns);
}

bool tc_warp_is_frozen(const struct tc_warp_thread *t)
{
    if (tc_snapshot_is_frozen(t))
        return true;
    return tc_warp.shared->record.standstill.has_happened && t->process->node->id < TC_NODES_MAX;
}
