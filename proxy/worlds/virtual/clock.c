/* The clocks of the nodes, and the calls that read them or sleep. */
#include "internal.h"
#include "proc_files.h"

#include <errno.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>
#include <sys/times.h>
#include <unistd.h>

#define UPTIME_NS      (1000 * SECOND_NS) /* the monotonic clock at the start */
#define SECONDS_MAX    INT64_C(8000000000)
#define MILLION        1000000
#define READS_MAX      400 /* of one turn: a thread that reads the clock more often waits for it */
#define HOST_READS_MAX 10000000
#define TICK_NS        (SECOND_NS / 100) /* the unit of times() */
#define CLOCK_REMOVED  10                /* an id that Linux no longer has */
#define YIELDS_FREE    3                 /* in a row, before a thread counts as idle */

int64_t tc_warp_real_ns(void)
{
    struct timespec now;
    syscall(SYS_clock_gettime, CLOCK_MONOTONIC, &now); /* the vDSO would fault at rdtsc */
    return now.tv_sec * SECOND_NS + now.tv_nsec;
}

static int64_t get_elapsed_ns(const struct tc_warp_node *node)
{
    const int64_t ns = tc_warp.now_ns - node->changed_ns, drift = node->machine.drift_ppm;
    return node->elapsed_ns + ns + (drift ? (int64_t)((__int128)ns * drift / MILLION) : 0);
}

static int64_t get_origin_ns(const struct tc_warp_node *node, bool is_wall)
{
    return is_wall ? tc_warp.shared->record.date_s * SECOND_NS + node->machine.offset_ns - node->corrected_ns
                   : UPTIME_NS;
}

int64_t tc_warp_read_clock(const struct tc_warp_node *node, bool is_wall)
{
    return get_origin_ns(node, is_wall) + get_elapsed_ns(node);
}

int64_t tc_warp_due_ns(const struct tc_warp_node *node, struct tc_warp_deadline deadline)
{
    if (deadline.at_ns == NEVER)
        return NEVER;
    const int64_t rate = MILLION + node->machine.drift_ppm;
    __int128 ns = (__int128)deadline.at_ns - get_origin_ns(node, deadline.is_wall) - node->elapsed_ns;
    if (ns > 0 && rate != MILLION)
        ns = (ns * MILLION + rate - 1) / rate + 1;
    return ns <= 0 ? node->changed_ns : ns < NEVER - node->changed_ns ? node->changed_ns + (int64_t)ns : NEVER;
}

static bool is_wall_clock(clockid_t id)
{
    return id == CLOCK_REALTIME || id == CLOCK_REALTIME_COARSE || id == CLOCK_REALTIME_ALARM || id == CLOCK_TAI;
}

struct tc_warp_deadline tc_warp_deadline(const struct tc_warp_node *node, int64_t ns, clockid_t clock)
{
    if (ns == NEVER || clock != FROM_NOW)
        return (struct tc_warp_deadline){ns, is_wall_clock(clock)};
    return (struct tc_warp_deadline){tc_warp_read_clock(node, false) + ns, false};
}

void tc_warp_set_machine(struct tc_warp_node *node, const struct tc_machine *machine)
{
    node->elapsed_ns = get_elapsed_ns(node);
    node->changed_ns = tc_warp.now_ns;
    node->machine = *machine;
    if (machine->offset_ns == 0 && machine->drift_ppm == 0)
        node->corrected_ns = node->elapsed_ns - tc_warp.now_ns;
    node->turn_at_ns = NEVER; /* its next turn is charged anew */
    for (uint32_t i = 0; i < tc_warp.thread_count; i++) {
        struct tc_warp_thread *t = tc_warp.threads[i];
        if (t->process->node != node || t->deadline.at_ns == NEVER || t->state == READY)
            continue;
        const int64_t due_ns = t->state == ON_KERNEL ? 0 : tc_warp_due_ns(node, t->deadline);
        t->due_ns = due_ns > t->floor_ns ? due_ns : t->floor_ns;
    }
}

/* No two readings of a node are equal. The host's clock stands still, so that it does not matter how often it looks. */
void tc_warp_show_clocks(struct tc_warp_node *node)
{
    const int64_t monotonic_ns = tc_warp_read_clock(node, false);
    const int64_t ahead_ns = node->shown_ns > monotonic_ns ? node->shown_ns - monotonic_ns : 0;
    const bool is_host = node->id == NODE_HOST;
    *tc_warp.page = (struct tc_warp_page){.monotonic_ns = monotonic_ns + ahead_ns,
                                          .wall_ns = tc_warp_read_clock(node, true) + ahead_ns,
                                          .reads_max = is_host ? HOST_READS_MAX : READS_MAX,
                                          .step_ns = !is_host};
    node->shown_ns = monotonic_ns + ahead_ns;
    if (!is_host)
        tc_warp_update_proc_files();
}

void tc_warp_hide_clocks(struct tc_warp_node *node)
{
    const uint64_t reads = tc_warp.page->reads;
    if (node->id != NODE_HOST)
        node->shown_ns += (int64_t)(reads < 2 * (uint64_t)READS_MAX ? reads : 2 * (uint64_t)READS_MAX);
}

/* The steps are uneven, since libraries that gather entropy from the counter test that. */
uint64_t tc_warp_read_counter(struct tc_warp_thread *t)
{
    if (tc_warp.page->reads < tc_warp.page->reads_max && tc_warp.page->step_ns)
        tc_warp.page->reads += 1 + tc_warp_draw(&t->process->random) % 16;
    return (uint64_t)tc_warp.page->monotonic_ns + tc_warp.page->reads * tc_warp.page->step_ns;
}

/* ---- times in a thread's memory ---- */

int64_t tc_warp_peek_time(const struct tc_warp_thread *t, uint64_t address, enum tc_warp_unit unit)
{
    const int64_t part_ns = unit == TIMEVAL ? 1000 : 1;
    int64_t parts[2];
    if (!address)
        return NEVER;
    if (!tc_warp_peek(t, address, parts, sizeof parts) || parts[0] < 0 || parts[1] < 0)
        return -1;
    /* select takes more than a million microseconds */
    if (parts[1] >= (t->call->handle == tc_warp_on_select ? SECOND_NS : SECOND_NS / part_ns))
        return -1;
    return parts[0] > SECONDS_MAX ? NEVER : parts[0] * SECOND_NS + parts[1] * part_ns;
}

bool tc_warp_poke_time(const struct tc_warp_thread *t, uint64_t address, enum tc_warp_unit unit, int64_t ns)
{
    const int64_t parts[2] = {ns / SECOND_NS, ns % SECOND_NS / (unit == TIMEVAL ? 1000 : 1)};
    return tc_warp_poke(t, address, parts, unit == SECONDS ? sizeof *parts : sizeof parts);
}

int64_t tc_warp_read_timeout(struct tc_warp_thread *t, clockid_t clock)
{
    const uint64_t argument = t->args[t->call->time];
    const int64_t ns = t->call->unit == NO_TIME        ? NEVER
                       : t->call->unit != MILLISECONDS ? tc_warp_peek_time(t, argument, t->call->unit)
                       : (int)argument < 0             ? NEVER
                                                       : (int)argument * MS_NS;
    /* Go rounds the timeout of epoll down to milliseconds. Without slack it wakes twice for each timer. */
    const bool has_slack = t->call->handle == tc_warp_on_epoll && t->call->unit == MILLISECONDS && ns > MS_NS &&
                           ns != NEVER && !tc_warp_is_host(t);
    if (!t->is_repeated && ns >= 0)
        t->deadline = tc_warp_deadline(t->process->node, ns + (has_slack ? MS_NS : 0), clock);
    return ns;
}

/* ---- calls ---- */

static bool is_processor_clock(clockid_t id)
{
    return id < 0 || id == CLOCK_PROCESS_CPUTIME_ID || id == CLOCK_THREAD_CPUTIME_ID;
}

/* Programs that bypass the vDSO, and those that have read it so often that they seem to wait for the clock. */
enum tc_warp_next tc_warp_on_clock(struct tc_warp_thread *t)
{
    struct tc_warp_page *page = tc_warp.page;
    const clockid_t id = t->call->unit == TIMESPEC ? (clockid_t)t->args[0] : CLOCK_REALTIME;
    const bool is_wall = is_wall_clock(id);
    const uint64_t address = t->args[t->call->time];
    if (id > CLOCK_TAI || id == CLOCK_REMOVED)
        return GO_ON;
    const int64_t ns = is_processor_clock(id)
                           ? ++t->process->cpu_ns
                           : (is_wall ? page->wall_ns : page->monotonic_ns) + (int64_t)(page->reads++ * page->step_ns);
    const bool is_written = tc_warp_poke_time(t, address, t->call->unit, ns) || (!address && t->call->unit != TIMESPEC);
    if (t->call->unit == TIMEVAL)
        (void)tc_warp_poke(t, t->args[1], &(uint64_t){0}, sizeof(uint64_t)); /* the time zone */
    tc_warp_answer(t, !is_written ? -EFAULT : t->call->unit == SECONDS ? ns / SECOND_NS : 0);
    if (page->reads < page->reads_max)
        return GO_ON;
    return tc_warp_is_host(t) ? tc_warp_idle(t, MS_NS) : tc_warp_make_ready(t);
}

static bool is_absolute_sleep(const struct tc_warp_thread *t)
{
    return t->call->flags && t->args[t->call->flags] & TIMER_ABSTIME;
}

enum tc_warp_next tc_warp_on_sleep(struct tc_warp_thread *t)
{
    const bool has_clock = !t->call->flags || (clockid_t)t->args[0] <= CLOCK_TAI;
    if (!has_clock || !t->args[t->call->time] ||
        tc_warp_read_timeout(t, is_absolute_sleep(t) ? (clockid_t)t->args[0] : FROM_NOW) < 0)
        return GO_ON; /* the kernel names the error */
    return tc_warp_wait(t, SLEEPING, 0);
}

void tc_warp_interrupt_sleep(struct tc_warp_thread *t)
{
    if (!t->call || t->call->handle != tc_warp_on_sleep || !t->is_answered)
        return;
    const int64_t left_ns = t->deadline.at_ns - tc_warp_read_clock(t->process->node, false);
    if (!is_absolute_sleep(t))
        (void)tc_warp_poke_time(t, t->args[t->call->time + 1], TIMESPEC, left_ns > 0 ? left_ns : 0);
    t->result = -EINTR;
}

enum tc_warp_next tc_warp_on_yield(struct tc_warp_thread *t)
{
    tc_warp_answer(t, 0);
    return t->yields++ < YIELDS_FREE ? tc_warp_make_ready(t) : tc_warp_idle(t, MS_NS);
}

enum tc_warp_next tc_warp_on_usage(struct tc_warp_thread *t)
{
    if ((int)t->args[0] < RUSAGE_CHILDREN || (int)t->args[0] > RUSAGE_THREAD)
        return tc_warp_answer(t, -EINVAL);
    const int64_t ns = (int)t->args[0] == RUSAGE_CHILDREN ? 0 : ++t->process->cpu_ns;
    const struct rusage usage = {.ru_utime = {ns / SECOND_NS, ns % SECOND_NS / 1000}, .ru_maxrss = 1 << 16};
    return tc_warp_answer(t, tc_warp_poke(t, t->args[1], &usage, sizeof usage) ? 0 : -EFAULT);
}

enum tc_warp_next tc_warp_on_times(struct tc_warp_thread *t)
{
    const struct tms used = {.tms_utime = t->process->cpu_ns / TICK_NS};
    (void)tc_warp_poke(t, t->args[0], &used, sizeof used);
    return tc_warp_answer(t, tc_warp.page->monotonic_ns / TICK_NS);
}

/* The machine's memory, half of it free, and no load. */
enum tc_warp_next tc_warp_on_sysinfo(struct tc_warp_thread *t)
{
    struct sysinfo real = {0};
    (void)sysinfo(&real);
    const struct sysinfo shown = {.uptime = tc_warp.page->monotonic_ns / SECOND_NS,
                                  .totalram = real.totalram,
                                  .freeram = real.totalram / 2,
                                  .procs = 100,
                                  .mem_unit = real.mem_unit};
    return tc_warp_answer(t, tc_warp_poke(t, t->args[0], &shown, sizeof shown) ? 0 : -EFAULT);
}
