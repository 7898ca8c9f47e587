/* The table of system calls: those that wait, tell the time, draw random bytes or show the machine. For all others see
 * trust.c. tests/unit/test_warp_calls.c has a test for each row. A change to a handler of a row that is
 * SHORT must be made in x86_64_shortcut.c, too. */
#include "disk.h"
#include "injectors/process/terminal.h"
#include "shortcut.h"
#include "snapshot.h"

#include <asm/termbits.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <seccomp.h>
#include <string.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/personality.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/wait.h>

#define PTS_MAJOR 136 /* the device number of pseudo-terminals */
#define ALL       UINT32_MAX

/* The C library names temporary files with GRND_NONBLOCK, and those of the host must differ from other runs'. */
static enum tc_warp_next on_random(struct tc_warp_thread *t)
{
    if (tc_warp_is_host(t) && t->args[2] & GRND_NONBLOCK)
        return GO_ON;
    return tc_warp_answer(t, tc_warp_poke_random(t, t->args[0], t->args[1]));
}

static uint64_t get_all_cores(void)
{
    return (UINT64_C(1) << tc_warp.shared->record.processors) - 1;
}

static struct tc_warp_thread *find_subject(struct tc_warp_thread *t)
{
    return (pid_t)t->args[0] ? tc_warp_find_thread((pid_t)t->args[0]) : t;
}

/* The choice is only shown. It may name cores that the seed has not given the node, as a cluster file does for live. */
static enum tc_warp_next on_set_affinity(struct tc_warp_thread *t)
{
    struct tc_warp_thread *subject = find_subject(t);
    uint64_t cores = 0;
    if (!tc_warp_peek(t, t->args[2], &cores, t->args[1] < sizeof cores ? t->args[1] : sizeof cores))
        return tc_warp_answer(t, -EFAULT);
    if (subject)
        subject->cores = cores & get_all_cores();
    return tc_warp_answer(t, subject ? 0 : -ESRCH);
}

static enum tc_warp_next on_affinity(struct tc_warp_thread *t)
{
    const struct tc_warp_thread *subject = find_subject(t);
    const uint64_t cores = subject && subject->cores ? subject->cores : get_all_cores();
    if (t->args[1] < sizeof cores)
        return tc_warp_answer(t, -EINVAL);
    return tc_warp_answer(t, tc_warp_poke(t, t->args[2], &cores, sizeof cores) ? (long)sizeof cores : -EFAULT);
}

static enum tc_warp_next on_core(struct tc_warp_thread *t)
{
    for (int i = 0; i < 2; i++)
        (void)tc_warp_poke(t, t->args[i], &(uint32_t){0}, sizeof(uint32_t));
    return tc_warp_answer(t, 0);
}

/* Restartable sequences show the real core. The host has registered before, so the threads of its copies must, too. */
static enum tc_warp_next on_sequences(struct tc_warp_thread *t)
{
    return t->process->has_executed ? tc_warp_answer(t, -ENOSYS) : GO_ON;
}

static enum tc_warp_next refuse(struct tc_warp_thread *t)
{
    t->process->refused = t->call->name;
    return tc_warp_answer(t, -ENOSYS);
}

/* The kernel does not know that a process is paused. */
static void check_stopped_children(const struct tc_warp_thread *t)
{
    for (uint32_t i = 0; i < tc_warp.thread_count; i++)
        if (tc_warp.threads[i]->process->is_paused && tc_warp.threads[i]->process->node == t->process->node) {
            tc_warp_doubt(t->process, "waiting for a child to stop");
            return;
        }
}

/* Calls that wait for a signal or a child. */
static enum tc_warp_next on_wait(struct tc_warp_thread *t)
{
    t->retry_ns = NEVER;
    t->result = -EAGAIN;
    if (t->call->flags && t->args[t->call->flags] & WUNTRACED)
        check_stopped_children(t);
    if (t->call->flags && t->args[t->call->flags] & WNOHANG)
        return GO_ON;
    return tc_warp_read_timeout(t, FROM_NOW) <= 0 ? GO_ON : ATTEMPT;
}

/* A waiter tries again and again, so the kernel sees no deadlock, and the lock may be free between two tries. The
 * host's locks are shared with processes outside. */
static enum tc_warp_next on_lock(struct tc_warp_thread *t)
{
    if (t->retries == 1)
        tc_warp_doubt(t->process, "waiting for a file lock");
    t->retry_ns = MS_NS;
    return tc_warp_is_host(t) ? GO_ON : ATTEMPT;
}

static enum tc_warp_next on_kill(struct tc_warp_thread *t)
{
    t->signal_target = -1;
    return ATTEMPT;
}

static enum tc_warp_next on_thread_kill(struct tc_warp_thread *t)
{
    const int signal = (int)t->args[2];
    t->signal_target = signal == SIGKILL || signal == SIGCONT || (pid_t)t->args[1] < 1 ? -1 : (pid_t)t->args[1];
    return ATTEMPT;
}

static enum tc_warp_next on_signalfd(struct tc_warp_thread *t)
{
    t->process->has_signalfd = t->process->has_blocked_signal = true;
    return GO_ON;
}

static enum tc_warp_next on_unemulated(struct tc_warp_thread *t)
{
    tc_warp_count_unemulated(t->process, t->call->name);
    return GO_ON;
}

/* True if the thread's standard output is a pipe that stands for a terminal. */
static bool has_terminal(const struct tc_warp_thread *t, struct stat *file)
{
    const int copy = tc_warp_borrow(t->process, STDOUT_FILENO);
    const bool is_marked = fstat(copy, file) == 0 && file->st_mode == (S_IFIFO | TC_TERMINAL_PIPE_MODE);
    close(copy);
    return is_marked;
}

static enum tc_warp_next on_output_status(struct tc_warp_thread *t)
{
    struct stat file;
    if ((t->call->flags && !(t->args[t->call->flags] & AT_EMPTY_PATH)) || !has_terminal(t, &file))
        return GO_ON;
    file.st_mode = S_IFCHR | TC_TERMINAL_PIPE_MODE;
    file.st_rdev = makedev(PTS_MAJOR, 0);
    file.st_atim = file.st_mtim = file.st_ctim = (struct timespec){0};
    return tc_warp_answer(t, tc_warp_poke(t, t->args[t->call->flags ? 2 : 1], &file, sizeof file) ? 0 : -EFAULT);
}

/* The terminal is raw, has no size, and ignores other settings. */
static enum tc_warp_next on_output_control(struct tc_warp_thread *t)
{
    static const struct termios2 zeros;
    const uint32_t request = (uint32_t)t->args[1];
    const size_t size = request == TCGETS       ? sizeof(struct termios)
                        : request == TCGETS2    ? sizeof(struct termios2)
                        : request == TIOCGWINSZ ? sizeof(struct winsize)
                                                : 0;
    const bool is_setting = (request >= TCSETS && request <= TCSETSF) || (request >= TCSETS2 && request <= TCSETSF2);
    struct stat file;
    if ((size == 0 && !is_setting) || !has_terminal(t, &file))
        return GO_ON;
    return tc_warp_answer(t, is_setting || tc_warp_poke(t, t->args[2], &zeros, size) ? 0 : -EFAULT);
}

static enum tc_warp_next on_command(struct tc_warp_thread *t)
{
    static uint32_t starts;
    if (t->args[1] == COMMAND_ENTER_SIDE && !t->process->has_executed) {
        t->process->side = (uint16_t)t->args[2];
        tc_warp_start_side_disk(t);
        return tc_warp_answer(t, 0);
    }
    if (!tc_warp_is_host(t) || t->args[2] >= TC_NODES_MAX)
        return GO_ON;
    struct tc_warp_node *node = &tc_warp.nodes[t->args[2]];
    if (t->args[1] == COMMAND_START_NODE && starts++ == 0)
        tc_warp_seed_pids(); /* whatever threads the host has started */
    if (t->args[1] == COMMAND_START_NODE) {
        t->child_node = node;
        tc_warp_start_disk(node->id);
        tc_warp_delay_start(node);
    }
    if (t->args[1] == COMMAND_RESTART_SIDE)
        t->child_node = node;
    if (t->args[1] == COMMAND_SET_MACHINE)
        tc_warp_set_machine(node, &tc_warp.shared->machine);
    for (uint32_t i = 0; t->args[1] == COMMAND_END_RECORD && i < tc_warp.thread_count; i++)
        tc_warp_doubt_refusal(tc_warp.threads[i]->process);
    if (t->args[1] == COMMAND_END_RECORD) {
        tc_warp.is_recording = false;
        (void)tc_snapshot_pass_time(NEVER);
    }
    if (t->args[1] == COMMAND_RESET_DISK)
        tc_warp_reset_disk(node->id);
    if (t->args[1] == COMMAND_FIND_TIMER)
        tc_warp.shared->timer_ns = tc_warp_find_timer_ns(node);
    tc_warp_answer(t, 0);
    if (t->args[1] != COMMAND_POWER_OFF)
        return GO_ON;
    tc_warp_power_off(node->id, tc_warp.shared->how);
    return tc_warp_make_ready(t); /* the killed processes end before the host goes on */
}

#define SHORT     .has_shortcut = true
#define READ_ONLY (O_ACCMODE | O_CREAT | O_DIRECTORY | O_PATH)

/* clang-format off */
static const struct tc_warp_call calls[] = {
    /* clocks */
    {"clock_gettime",      tc_warp_on_clock,         .time = 1, .unit = TIMESPEC},
    {"gettimeofday",       tc_warp_on_clock,         .time = 0, .unit = TIMEVAL},
    {"time",               tc_warp_on_clock,         .time = 0, .unit = SECONDS},
    {"getrusage",          tc_warp_on_usage,         .unit = NO_TIME},
    {"times",              tc_warp_on_times,         .unit = NO_TIME},
    {"sysinfo",            tc_warp_on_sysinfo,       .unit = NO_TIME},
    /* sleeps and timers */
    {"nanosleep",          tc_warp_on_sleep,         .time = 0, .unit = TIMESPEC},
    {"clock_nanosleep",    tc_warp_on_sleep,         .time = 2, .unit = TIMESPEC, .flags = 1},
    {"sched_yield",        tc_warp_on_yield,         .unit = NO_TIME},
    {"futex",              tc_warp_on_futex,         .time = 3, .unit = TIMESPEC, SHORT},
    {"alarm",              tc_warp_on_alarm,         .unit = NO_TIME},
    {"setitimer",          tc_warp_on_itimer,        .time = 1, .unit = TIMEVAL},
    {"getitimer",          tc_warp_on_itimer,        .unit = TIMEVAL},
    {"timerfd_settime",    tc_warp_on_timerfd,       .time = 2, .unit = TIMESPEC, .flags = 1},
    {"timerfd_gettime",    tc_warp_on_timerfd,       .unit = TIMESPEC},
    {"timer_create",       tc_warp_on_timer_create,  .unit = NO_TIME},
    {"timer_settime",      tc_warp_on_timer,         .time = 2, .unit = TIMESPEC, .flags = 1},
    {"timer_gettime",      tc_warp_on_timer,         .unit = TIMESPEC},
    {"timer_getoverrun",   tc_warp_on_timer_overrun, .unit = NO_TIME},
    {"timer_delete",       tc_warp_on_timer_delete,  .unit = NO_TIME},
    /* descriptors */
    {"epoll_wait",         tc_warp_on_epoll,         .time = 3, .unit = MILLISECONDS},
    {"epoll_pwait",        tc_warp_on_epoll,         .time = 3, .unit = MILLISECONDS, .mask = 4},
    {"epoll_pwait2",       tc_warp_on_epoll,         .time = 3, .unit = TIMESPEC, .mask = 4},
    {"poll",               tc_warp_on_poll,          .time = 2, .unit = MILLISECONDS, SHORT},
    {"ppoll",              tc_warp_on_poll,          .time = 2, .unit = TIMESPEC, .mask = 3},
    {"select",             tc_warp_on_select,        .time = 4, .unit = TIMEVAL},
    {"pselect6",           tc_warp_on_select,        .time = 4, .unit = TIMESPEC, .mask = 5},
    {"read",               tc_warp_on_read,          .buffer = ONE_BUFFER, SHORT},
    {"readv",              tc_warp_on_read,          .buffer = IOVEC},
    {"recvfrom",           tc_warp_on_read,          .buffer = ONE_BUFFER, .flags = 3, SHORT,
                                                     .only = {3, MSG_DONTWAIT, 0}},
    {"recvmsg",            tc_warp_on_read,          .buffer = MSGHDR, .flags = 2, .only = {2, MSG_DONTWAIT, 0}},
    {"recvmmsg",           tc_warp_on_read,          .buffer = MMSGHDR, .flags = 3, .only = {3, MSG_DONTWAIT, 0}},
    {"write",              tc_warp_on_write,         .buffer = ONE_BUFFER, SHORT},
    {"writev",             tc_warp_on_write,         .buffer = IOVEC},
    {"sendto",             tc_warp_on_write,         .buffer = ONE_BUFFER, .flags = 3, SHORT},
    {"sendmsg",            tc_warp_on_write,         .buffer = MSGHDR, .flags = 2},
    {"sendmmsg",           tc_warp_on_write,         .buffer = MMSGHDR, .flags = 3},
    {"sendfile",           tc_warp_on_splice,        .fd = 0},
    {"splice",             tc_warp_on_splice,        .fd = 2, .flags = 5},
    /* sockets */
    {"socket",             tc_warp_on_socket,        .only = {1, 0xf, SOCK_STREAM}},
    {"bind",               tc_warp_on_bind,          .unit = NO_TIME},
    {"listen",             tc_warp_on_listen,        .unit = NO_TIME},
    {"connect",            tc_warp_on_connect,       .unit = NO_TIME},
    {"accept",             tc_warp_on_read,          .unit = NO_TIME},
    {"accept4",            tc_warp_on_read,          .unit = NO_TIME},
    {"setsockopt",         tc_warp_on_tcp_option,    .only = {1, ALL, IPPROTO_TCP}, SHORT},
    {"getsockopt",         tc_warp_on_get_tcp_option, .only = {1, ALL, IPPROTO_TCP}},
    /* files */
    {"open",               tc_warp_on_open,          .flags = 1, .only = {1, READ_ONLY, 0}},
    {"openat",             tc_warp_on_open,          .flags = 2, .only = {2, READ_ONLY, 0}},
    {"pwrite64",           tc_warp_on_disk_write,    .buffer = ONE_BUFFER},
    {"pwritev",            tc_warp_on_disk_write,    .buffer = IOVEC},
    {"pwritev2",           tc_warp_on_disk_write,    .buffer = IOVEC, .flags = 5},
    {"fallocate",          tc_warp_on_disk_write,    .fd = 0},
    {"copy_file_range",    tc_warp_on_disk_write,    .fd = 2},
    {"fsync",              tc_warp_on_sync,          .unit = NO_TIME},
    {"fdatasync",          tc_warp_on_sync,          .unit = NO_TIME},
    {"syncfs",             tc_warp_on_sync,          .unit = NO_TIME},
    {"sync_file_range",    tc_warp_on_sync,          .unit = NO_TIME},
    {"msync",              tc_warp_on_sync,          .only = {2, MS_SYNC, MS_SYNC}},
    {"fstat",              on_output_status,         .only = {0, ALL, STDOUT_FILENO}},
    {"newfstatat",         on_output_status,         .flags = 3, .only = {0, ALL, STDOUT_FILENO}},
    {"ioctl",              on_output_control,        .only = {0, ALL, STDOUT_FILENO}},
    {"flock",              on_lock,                  .only = {1, LOCK_NB | LOCK_UN, 0}},
    {"fcntl",              on_lock,                  .only = {1, ALL, F_SETLKW}},
    /* processes and signals */
    {"wait4",              on_wait,                  .flags = 2},
    {"waitid",             on_wait,                  .flags = 3},
    {"pause",              on_wait,                  .unit = NO_TIME},
    {"rt_sigsuspend",      on_wait,                  .unit = NO_TIME},
    {"rt_sigtimedwait",    on_wait,                  .time = 2, .unit = TIMESPEC},
    {"kill",               on_kill,                  .unit = NO_TIME},
    {"tkill",              on_kill,                  .unit = NO_TIME},
    {"tgkill",             on_thread_kill,           .unit = NO_TIME},
    {"rt_sigqueueinfo",    on_kill,                  .unit = NO_TIME},
    {"rt_tgsigqueueinfo",  on_thread_kill,           .unit = NO_TIME},
    {"pidfd_send_signal",  on_kill,                  .unit = NO_TIME},
    {"signalfd4",          on_signalfd,              .unit = NO_TIME},
    {"rt_sigaction",       tc_warp_on_sigaction,     .only = {0, ALL, SIGSEGV}},
    /* the machine */
    {"getrandom",          on_random,                .unit = NO_TIME},
    {"sched_getaffinity",  on_affinity,              .unit = NO_TIME},
    {"sched_setaffinity",  on_set_affinity,          .unit = NO_TIME},
    {"getcpu",             on_core,                  .unit = NO_TIME},
    {"prctl",              on_command,               .only = {0, ALL, COMMAND_OPTION}},
    /* refused as by an old kernel: programs fall back on the calls above */
    {"io_uring_setup",     refuse,                   .unit = NO_TIME},
    {"futex_waitv",        refuse,                   .unit = NO_TIME},
    {"rseq",               on_sequences,             .unit = NO_TIME},
    /* not emulated: they may end by a real timeout */
    {"io_getevents",       on_unemulated,            .unit = NO_TIME},
    {"semtimedop",         on_unemulated,            .unit = NO_TIME},
    {"mq_timedreceive",    on_unemulated,            .unit = NO_TIME},
};
/* clang-format on */

const char *tc_warp_call_name(size_t i)
{
    return i < COUNT(calls) ? calls[i].name : NULL;
}

const struct tc_warp_call *tc_warp_find_call(long number)
{
    static const struct tc_warp_call *by_number[NUMBERS_MAX];
    static bool is_filled;
    for (size_t i = 0; !is_filled && i < COUNT(calls); i++) {
        const int own = seccomp_syscall_resolve_name(calls[i].name);
        if (own >= 0 && own < NUMBERS_MAX)
            by_number[own] = &calls[i];
    }
    is_filled = true;
    return number >= 0 && number < NUMBERS_MAX ? by_number[number] : NULL;
}

/* A look at an epoll set that does not wait is frequent, and needs no help. */
static bool may_glance(const struct tc_warp_call *call)
{
    return call->handle == tc_warp_on_epoll && call->unit == MILLISECONDS;
}

bool tc_warp_is_trapped(const struct tc_warp_thread *t, long number)
{
    const struct tc_warp_call *call = tc_warp_find_call(number);
    return call && t->args[5] != SHORTCUT_MARK && (t->args[call->only.argument] & call->only.mask) == call->only.value;
}

static int add_rule(scmp_filter_ctx filter, const struct tc_warp_call *call, struct scmp_arg_cmp unmarked)
{
    const int number = seccomp_syscall_resolve_name(call->name);
    const struct scmp_arg_cmp conditions[] = {
        unmarked, may_glance(call) ? (struct scmp_arg_cmp){call->time, SCMP_CMP_NE, 0, 0}
                                   : (struct scmp_arg_cmp){call->only.argument, SCMP_CMP_MASKED_EQ, call->only.mask,
                                                           call->only.value}};
    return number < 0 ? 0
                      : seccomp_rule_add_array(filter, SCMP_ACT_TRACE(0), number,
                                               1 + (may_glance(call) || call->only.mask), conditions);
}

void *tc_warp_make_filter(void)
{
    scmp_filter_ctx filter = seccomp_init(SCMP_ACT_ALLOW);
    if (!filter || seccomp_attr_set(filter, SCMP_FLTATR_ACT_BADARCH, SCMP_ACT_ALLOW)) {
        seccomp_release(filter);
        return NULL;
    }
    /* A tree in place of a list, and no slower speculation. An old library lacks them. */
    (void)seccomp_attr_set(filter, SCMP_FLTATR_CTL_OPTIMIZE, 2);
    (void)seccomp_attr_set(filter, SCMP_FLTATR_CTL_SSB, 1);
    return filter;
}

int tc_warp_install_filter(struct tc_error *err)
{
    scmp_filter_ctx filter = tc_warp_make_filter();
    int result = filter ? 0 : -ENOMEM;
    /* The mark itself must not be left on the host's stack or in its registers: a call with fewer than six arguments
     * passes such leftovers, and would then bypass the scheduler. So the rules name only its neighbours. */
    const struct scmp_arg_cmp unmarked[] = {{5, SCMP_CMP_LE, SHORTCUT_MARK - 1, 0},
                                            {5, SCMP_CMP_GE, SHORTCUT_MARK + 1, 0}};
    for (size_t i = 0; i < COUNT(calls); i++)
        for (size_t side = 0; result == 0 && side < COUNT(unmarked); side++)
            result = add_rule(filter, &calls[i], unmarked[side]);
    /* Otherwise select and ppoll would subtract real time from their timeouts. */
    if (result == 0 && personality((unsigned)personality(ALL) | STICKY_TIMEOUTS) < 0)
        result = -errno;
    if (result == 0)
        result = seccomp_load(filter);
    if (result == 0)
        result = tc_warp_install_trust();
    seccomp_release(filter);
    return result ? tc_error_set(err, TC_EPERMISSION, "virtual time needs seccomp filters: %s", strerror(-result)) : 0;
}
