/* The scheduler's state, shared by the files of this folder. The scheduler is a process of its own with one thread,
 * number 1 of its PID namespace. Times are virtual nanoseconds since the start, unless they are called real. */
#ifndef TC_WARP_INTERNAL_H
#define TC_WARP_INTERNAL_H

#include "processor.h"
#include "proxy/base/random.h"
#include "shared.h"

#include <poll.h>
#include <signal.h>
#include <sys/types.h>
#include <time.h>

#define SECOND_NS   INT64_C(1000000000)
#define MS_NS       INT64_C(1000000)
#define NEVER       INT64_MAX
#define THREADS_MAX 16384
#define WATCHES_MAX 65536 /* descriptors for which all threads together wait */
#define NUMBERS_MAX 1024  /* of system calls */
#define WHAT_SIZE   TC_VIRTUAL_WHAT_SIZE
#define COUNT(a)    (sizeof(a) / sizeof *(a))
#define BIT(signal) (UINT64_C(1) << ((signal)-1))

#define NODE_TOOLS TC_NODES_MAX       /* programs that the host runs for itself */
#define NODE_HOST  (TC_NODES_MAX + 1) /* the host and its forks */

/* What our vDSO reads. One page serves all processes, since one thread runs at a time. A reading is the clock plus
 * `reads` times `step_ns`; from `reads_max` on the vDSO makes the system call. */
struct tc_warp_page {
    int64_t monotonic_ns, wall_ns;
    uint64_t reads, reads_max, step_ns;
};
_Static_assert(offsetof(struct tc_warp_page, wall_ns) == 8 && offsetof(struct tc_warp_page, reads) == 16 &&
                   offsetof(struct tc_warp_page, reads_max) == 24 && offsetof(struct tc_warp_page, step_ns) == 32,
               "the vDSO reads the page");

/* A time on one of a node's clocks. */
struct tc_warp_deadline {
    int64_t at_ns; /* NEVER: none */
    bool is_wall;
};
#define NO_DEADLINE ((struct tc_warp_deadline){NEVER, false})

/* Real time that was sampled since a virtual time: standstill.c. */
struct tc_warp_samples {
    int64_t began_ns, real_ns;
};

/* A machine: clocks, one processor and a disk, for all processes of a node. */
struct tc_warp_node {
    uint16_t id;
    struct tc_machine machine;
    int64_t changed_ns, elapsed_ns;                 /* when `machine` was set, and how long its clock had run then */
    int64_t corrected_ns;                           /* drift that was taken out of the wall clock */
    int64_t shown_ns;                               /* the latest monotonic time that a thread has read */
    int64_t turn_at_ns;                             /* when its next turn begins; NEVER: no thread has asked for one */
    int64_t paid_until_ns;                          /* limits its sustained rate of turns: schedule.c */
    int64_t active_ns;                              /* its last input or output */
    uint32_t handoffs;                              /* turns in a row that followed at once on another */
    enum { WORK_DONE, WORK_OWED, WORK_BEGUN } work; /* between its waking and its first write to the network */
    uint64_t random, tickets, processes;
};

struct tc_warp_process {
    pid_t pid;
    pid_t vfork_parent; /* the thread that waits for its exec or exit; 0: none */
    int pidfd;
    uint32_t threads;
    struct tc_warp_node *node;
    uint16_t side; /* the number of its side service; 0: it is the node's own */
    bool is_paused;
    bool has_executed;                     /* it is no longer a copy of the host */
    bool has_signalfd, has_blocked_signal; /* the latter: perhaps pending */
    uint64_t segv_action[4];               /* the kernel's struct sigaction for SIGSEGV */
    uint64_t seed, random;                 /* of its program; the state of its stream */
    int64_t cpu_ns;                        /* modelled */
    int64_t sampled_cpu_ns;                /* real, at the last tick of the watchdog */
    const char *refused;                   /* a call that got ENOSYS, until the process does without it; NULL: none */
    int timer_ids;
    uint64_t page;      /* its address of tc_warp.page; 0: it has no shortcuts */
    uint32_t calls;     /* trapped ones of its program, up to a limit */
    uint64_t sites[32]; /* of calls that were examined for a shortcut, by their hash */
    char name[16];
};

enum tc_warp_state {
    READY,
    RUNNING,
    SLEEPING,
    ON_FUTEX,
    ON_FILES,
    ON_DISK,   /* no signal ends this wait */
    ON_KERNEL, /* its call would have blocked: it is repeated after a signal, an exit, or at `due_ns` */
    IN_KERNEL, /* it is blocked in a call that is not emulated, and will stop when that returns */
    HELD,      /* until its vfork child executes a program or exits */
    ZOMBIE,    /* the first thread of a process has ended before the others */
    DEAD,
};

/* How a trapped call goes on. */
enum tc_warp_next {
    GO_ON,   /* the kernel executes it, or it returns `result` if is_answered */
    PARKED,  /* the turn is over */
    ATTEMPT, /* the kernel executes it, but it does not block */
};

struct tc_warp_thread;
typedef enum tc_warp_next tc_warp_handler(struct tc_warp_thread *t);

enum tc_warp_unit { NO_TIME, MILLISECONDS, TIMESPEC, TIMEVAL, SECONDS };
enum tc_warp_buffer { NO_BUFFER, ONE_BUFFER, IOVEC, MSGHDR, MMSGHDR };

/* A row of the table of system calls. Arguments are numbered from 0. */
struct tc_warp_call {
    const char *name;
    tc_warp_handler *handle;
    uint8_t time;           /* the argument with a time, */
    enum tc_warp_unit unit; /* and its form */
    uint8_t flags;          /* the argument with flags; 0: none */
    uint8_t mask;           /* the argument with a signal mask; 0: none */
    uint8_t fd;             /* the argument with the descriptor that is written to */
    enum tc_warp_buffer buffer;
    bool has_shortcut;
    /* The call is trapped only if (argument & mask) == value; without a mask, always. */
    struct {
        uint8_t argument;
        uint64_t mask, value;
    } only;
};

/* NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): the members are grouped by purpose */
struct tc_warp_thread {
    pid_t tid;
    struct tc_warp_process *process;
    enum tc_warp_state state;
    uint64_t ticket;                 /* of a node's threads that can run, the one with the lowest does */
    struct tc_warp_node *child_node; /* of its next child process; NULL: its own */
    uint64_t cores;                  /* bit set that sched_setaffinity has chosen; 0: all */

    /* the call in which it is stopped */
    const struct tc_warp_call *call;
    uint64_t args[6], registers[REGISTER_WORDS];
    uint64_t blocked_argument;                 /* the first one of the call in which the watchdog has found it asleep */
    const struct tc_warp_file_call *file_call; /* NULL: it is no call of disk_calls.c, or has been examined */
    uint64_t file_args[6];
    bool has_passed_point; /* the one before its `file_call` */
    uint32_t turn_calls;   /* of its turn, while a crash point interrupts that */
    bool is_answered;
    long result;       /* if is_answered; while it waits: the result of a timeout */
    bool is_repeated;  /* the handler has seen this call before: `deadline` and `done` are its own */
    bool is_attempted; /* and the kernel has just found that it would block */
    uint64_t done;     /* bytes that are transferred */
    /* If an ATTEMPT would block, it is repeated so much later, and less often after many `retries`; 0: at once;
     * NEVER: after a signal or an exit. */
    int64_t retry_ns;
    uint32_t retries;
    pid_t signal_target; /* the thread to which an ATTEMPT sends a signal; -1: any; 0: it sends none */

    /* its wait */
    struct tc_warp_deadline deadline;
    int64_t parked_ns, floor_ns, due_ns; /* it wakes at `due_ns`: the deadline, but not before `floor_ns` */
    uint64_t wait_mask;                  /* signals that the call blocks, if has_wait_mask */
    bool has_wait_mask;
    bool is_signalled;  /* a signal may end the wait */
    bool had_signal;    /* one was queued at the last tc_warp_notice_io_signals */
    bool is_ready;      /* a watch is ready */
    bool is_polling;    /* input or output of its node ends the wait */
    bool calls_handler; /* when a watch is ready, in place of the kernel */
    bool is_monitor;    /* of a Go program: monitor.c */
    uint32_t polls;     /* short waits since its last input or output */
    uint32_t yields;    /* in a row */
    uint64_t futex;
    uint32_t futex_value, futex_bits;
    bool is_futex_shared;
    struct pollfd *watches; /* copies of its descriptors, only while it waits */
    uint32_t watch_count, watch_size;
    uint32_t first_watch; /* that is polled. If it is not 0, that is an epoll set with the ones before it */
    uint32_t looks;       /* at the watches during this wait, up to a limit */
    bool has_waited_long; /* the last time, so its next wait is expected to last, too */

    /* computing without a system call: busy.c */
    int64_t began_cpu_ns, probe_cpu_ns; /* real; 0: not measured since the last call */
    uint32_t slices;                    /* forced preemptions since the last call */
    bool was_preempted, has_looped;
    uint64_t loop_place;   /* the fixed place of the loop in which it was last found; 0: none */
    long loop_code;        /* the word there */
    uint64_t loop_state;   /* the hash of its state while it stands at that place; else 0 */
    uint32_t loop_changes; /* rounds since the state was last the same */
    bool has_breakpoint;

    /* computing between calls: standstill.c */
    struct tc_warp_samples computing;
    bool pays_for_computing;
};

extern struct tc_warp {
    struct tc_warp_shared *shared;
    struct tc_warp_page *page;
    uint64_t seed;
    int64_t now_ns;
    int64_t began_real_ns; /* monotonic */
    struct timespec began_date;
    struct tc_warp_node nodes[NODE_HOST + 1];
    struct tc_warp_thread *threads[THREADS_MAX];
    uint32_t thread_count, in_kernel_count;
    pid_t host_pid;
    int host_status;     /* of waitpid; -1: it runs */
    bool has_news;       /* a signal was sent or a thread has died: tc_warp_notice is due */
    bool has_io_signals; /* a descriptor of a node has an owner, so any turn may have caused SIGIO */
    bool is_recording;
    const struct tc_warp_trial *trial; /* likewise */
} tc_warp;

static inline bool tc_warp_is_host(const struct tc_warp_thread *t)
{
    return t->process->node->id == NODE_HOST;
}

/* An address in a thread's memory, for the kernel. */
static inline void *tc_warp_pointer(uint64_t address)
{
    return (void *)(uintptr_t)address; /* NOLINT(performance-no-int-to-ptr) */
}

static inline uint64_t tc_warp_draw(uint64_t *state)
{
    return tc_random_scramble(*state += UINT64_C(0x9e3779b97f4a7c15));
}

static inline enum tc_warp_next tc_warp_answer(struct tc_warp_thread *t, long result)
{
    t->is_answered = true;
    t->result = result;
    return GO_ON;
}

/* ---- warp.c: the processes of a run ---- */

/* Ends the scheduler, and so the run, with this error. */
__attribute__((noreturn)) void tc_warp_fail(int code, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* ---- space.c: what processes see of the machine ---- */

/* Chooses the core on which the run takes place, and moves the caller there. Other runs avoid it while the caller or
 * a fork of it lives. Call it in the machine's network. */
void tc_warp_claim_core(void);
/* Mounts /proc and the list of processors, and brings loopback up. TC_EPERMISSION. */
int tc_warp_furnish(uint32_t processors, struct tc_error *err);
/* Removes from the environment what differs between two shells, sorts it, and describes it in the record. With a
 * `shape`, as tc_warp_config.variables, it returns the environment of the nodes, and describes that; else NULL. */
char **tc_warp_settle_environment(const char *shape, struct tc_virtual *record);
/* Process ids go on from one that the seed chooses. */
void tc_warp_seed_pids(void);

/* ---- schedule.c: whose turn it is, and when the clock moves ---- */

/* Runs until the host has ended. */
void tc_warp_schedule(void);
/* Ends the thread's turn. It wakes at t->deadline, but not before `floor_ns`. */
enum tc_warp_next tc_warp_park(struct tc_warp_thread *t, enum tc_warp_state state, int64_t floor_ns);
/* The same for a wait of the thread's own: a short one is lengthened if the thread polls. */
enum tc_warp_next tc_warp_wait(struct tc_warp_thread *t, enum tc_warp_state state, long timeout_result);
/* The same for a thread that has nothing to do and names no time. It sleeps at least `least_ns`. */
enum tc_warp_next tc_warp_idle(struct tc_warp_thread *t, int64_t least_ns);
enum tc_warp_next tc_warp_make_ready(struct tc_warp_thread *t);
/* A process of the node is about to start. */
void tc_warp_delay_start(struct tc_warp_node *node);
/* Before a write to a TCP connection. True: the node works first, and the thread is parked until then. So a node reads
 * a message before another has answered the same one, as it usually does live. */
bool tc_warp_owes_work(struct tc_warp_thread *t);
/* The node has written to a TCP connection. */
void tc_warp_charge_write(const struct tc_warp_node *node);
/* The node's next turn is so much later. */
void tc_warp_charge_computing(struct tc_warp_node *node, int64_t ns);
/* The thread reads or writes. */
void tc_warp_note_activity(struct tc_warp_thread *t);

/* ---- turn.c: one turn of a thread ---- */

/* Returns the number of trapped calls. A crash point interrupts the turn (points.h), and the next call goes on with it.
 */
uint32_t tc_warp_take_turn(struct tc_warp_thread *t);

/* ---- threads.c: births, deaths and signals ---- */

/* Adds a thread that was just created by `parent`; NULL: the host. */
struct tc_warp_thread *tc_warp_add_thread(pid_t tid, struct tc_warp_thread *parent);
/* Waits for a stop or the death of any thread, and marks a dead one. -1 at a tick of the watchdog. */
pid_t tc_warp_next_event(int *status);
/* The same for one thread, which is faster. Some events of a thread come only after others have been waited for. */
pid_t tc_warp_next_event_of(pid_t wanted, int *status);
/* Removes the threads that are dying, and wakes those that have signals. */
void tc_warp_notice(void);
/* The same for the signals of one thread. */
void tc_warp_notice_thread(struct tc_warp_thread *t);
/* Wakes the threads that have got SIGIO or its kin, which the kernel sends without a trapped call. */
void tc_warp_notice_io_signals(void);
/* True if a signal would end the thread's wait. Updates is_paused and has_blocked_signal of its process. */
bool tc_warp_check_signals(struct tc_warp_thread *t);
bool tc_warp_is_pending(const struct tc_warp_process *p, pid_t tid, int signal);
/* The thread's process has executed a program: its other threads are gone. */
void tc_warp_thread_executed(struct tc_warp_thread *t);
/* Waits until the threads IN_KERNEL are blocked or have returned. */
void tc_warp_settle_kernel_calls(void);
struct tc_warp_thread *tc_warp_find_thread(pid_t tid);

/* ---- busy.c: threads that make no system call ---- */

enum tc_warp_alarm { NO_ALARM, IS_BLOCKED, IS_BUSY, IS_ZOMBIE };
/* The real processor time of the thread's process; never 0. */
int64_t tc_warp_read_cpu_ns(const struct tc_warp_thread *t);
/* Called at the ticks of the watchdog while the thread runs. `asleep` counts ticks, from 0. */
enum tc_warp_alarm tc_warp_watch(struct tc_warp_thread *t, uint32_t *asleep);
/* For a thread that IS_BUSY and is stopped: parks it, or leaves it RUNNING. True if it has stopped for another reason,
 * which is in *status. */
bool tc_warp_examine(struct tc_warp_thread *t, int *status);
/* Before a thread with a loop_place is resumed. True as above. */
bool tc_warp_begin_round(struct tc_warp_thread *t, int *status);
/* At the next stop of a thread that has_breakpoint. True if it is back at its place; it may then be parked. */
bool tc_warp_end_round(struct tc_warp_thread *t, int status);
/* Removes the thread's breakpoint from the memory of `other`: its fork, or a sibling that outlives it. */
void tc_warp_remove_breakpoint(const struct tc_warp_thread *t, struct tc_warp_thread *other);
/* For a thread that was interrupted in a call: true if the call has not completed. It is then restarted, unless a
 * signal handler runs. */
bool tc_warp_would_block(struct tc_warp_thread *t);
/* For a thread that IS_BLOCKED and is stopped: leaves it in its call. */
void tc_warp_leave_in_kernel(struct tc_warp_thread *t);

/* ---- standstill.c: threads that hold the clock ---- */

/* Call it at each tick of the watchdog while the thread runs. It may set the record's `standstill`. */
void tc_warp_sample(struct tc_warp_thread *t, int64_t tick_ns);
/* True for the threads of nodes after a standstill. They get no more turns, so that the host can end the run. */
bool tc_warp_is_frozen(const struct tc_warp_thread *t);

/* ---- clock.c ---- */

int64_t tc_warp_real_ns(void);
int64_t tc_warp_read_clock(const struct tc_warp_node *node, bool is_wall);
/* The processor's counter as the running thread reads it. It has 1 GHz. */
uint64_t tc_warp_read_counter(struct tc_warp_thread *t);
/* When the node's clock reaches the deadline. */
int64_t tc_warp_due_ns(const struct tc_warp_node *node, struct tc_warp_deadline deadline);
#define FROM_NOW (-1) /* in place of a clock: the time is relative */
struct tc_warp_deadline tc_warp_deadline(const struct tc_warp_node *node, int64_t ns, clockid_t clock);
/* Reads a timespec or timeval. NEVER for NULL and for centuries; -1: the kernel would refuse it. */
int64_t tc_warp_peek_time(const struct tc_warp_thread *t, uint64_t address, enum tc_warp_unit unit);
bool tc_warp_poke_time(const struct tc_warp_thread *t, uint64_t address, enum tc_warp_unit unit, int64_t ns);
/* Sets t->deadline from the call's time argument, unless the call is repeated. Returns the argument as
 * tc_warp_peek_time does. */
int64_t tc_warp_read_timeout(struct tc_warp_thread *t, clockid_t clock);
void tc_warp_set_machine(struct tc_warp_node *node, const struct tc_machine *machine);
/* Before and after a turn. */
void tc_warp_show_clocks(struct tc_warp_node *node);
void tc_warp_hide_clocks(struct tc_warp_node *node);
tc_warp_handler tc_warp_on_clock, tc_warp_on_sleep, tc_warp_on_yield, tc_warp_on_usage, tc_warp_on_times,
    tc_warp_on_sysinfo;
/* A signal ends the thread's sleep. */
void tc_warp_interrupt_sleep(struct tc_warp_thread *t);

/* ---- timers.c ---- */

/* Fires the timers that are due; true if there were any. *next_ns: the next one, or NEVER. */
bool tc_warp_fire_timers(int64_t *next_ns);
/* As tc_machines.find_timer_ns. */
uint64_t tc_warp_find_timer_ns(const struct tc_warp_node *node);
/* At exit all; at exec those of timer_create. */
void tc_warp_forget_timers(const struct tc_warp_process *p, bool all);
/* Whether a timerfd has expirations that the kernel does not know yet. Reads must then trap. */
bool tc_warp_has_held_expirations(const struct tc_warp_node *node);
/* Before a read of this descriptor: passes them on, if it is such a timerfd. */
void tc_warp_release_expirations(int copy);
/* If the signal that a thread receives is from a timer, makes it look like the kernel's, and returns true. */
bool tc_warp_complete_signal(const struct tc_warp_process *p, siginfo_t *info);
tc_warp_handler tc_warp_on_alarm, tc_warp_on_itimer, tc_warp_on_timerfd, tc_warp_on_timer_create, tc_warp_on_timer,
    tc_warp_on_timer_overrun, tc_warp_on_timer_delete;

/* ---- futex.c ---- */

tc_warp_handler tc_warp_on_futex;
/* Wakes the longest waiter of the thread's process at this address. */
void tc_warp_wake_private(const struct tc_warp_thread *waker, uint64_t address);
/* The kernel has changed words on behalf of a thread that ended, such as the one on which pthread_join waits. */
void tc_warp_recheck_futexes(const struct tc_warp_process *p);

/* ---- polls.c: waiting for descriptors ---- */

/* A copy of the process's descriptor, which the caller closes; -1 if there is none. */
int tc_warp_borrow(const struct tc_warp_process *p, int fd);
/* The thread takes the copy. */
void tc_warp_add_watch(struct tc_warp_thread *t, int copy, short events);
void tc_warp_close_watches(struct tc_warp_thread *t);
/* Sets is_ready of all threads. */
void tc_warp_poll_watches(void);
/* True if the kernel must attempt the call: only the thread itself sees whether a signalfd is ready. */
bool tc_warp_needs_attempt(struct tc_warp_thread *t);
/* Writes the time that is left of the thread's wait, if its call returns that. */
void tc_warp_write_time_left(struct tc_warp_thread *t);
/* Writes what else a call returns besides its result when it times out. */
void tc_warp_time_out(struct tc_warp_thread *t);
tc_warp_handler tc_warp_on_epoll, tc_warp_on_poll, tc_warp_on_select;

/* ---- transfer.c: reading and writing ---- */

tc_warp_handler tc_warp_on_read, tc_warp_on_write, tc_warp_on_splice, tc_warp_on_disk_write, tc_warp_on_sync;
/* The size of the buffers of the thread's call; 0 if the kernel would refuse them. */
uint64_t tc_warp_count_bytes(const struct tc_warp_thread *t);
/* The node has written these bytes to the network. */
void tc_warp_note_sent(const struct tc_warp_node *node, const void *bytes, size_t size);
/* Waits for the events on the copy, which it takes, as long as the socket's timeout allows. */
enum tc_warp_next tc_warp_wait_on(struct tc_warp_thread *t, int copy, short events, long timeout_result);

/* ---- sockets.c, flows.c: ports, and bytes that are under way ---- */

tc_warp_handler tc_warp_on_socket, tc_warp_on_bind, tc_warp_on_listen, tc_warp_on_connect, tc_warp_on_tcp_option,
    tc_warp_on_get_tcp_option;
/* The TCP_USER_TIMEOUT that the program has set; 0: none. */
int64_t tc_warp_read_user_timeout_ns(int copy);
/* Call it when the host has ended. */
void tc_warp_close_packet_sockets(void);
/* Prepares tc_warp_read_ports_version. Call it before the host is forked. */
void tc_warp_watch_ports(void);
/* IPPROTO_TCP, IPPROTO_UDP, or another number. */
int tc_warp_protocol(int copy);
/* Binds a socket that has no port yet. */
void tc_warp_give_port(int copy);
/* Call it in a network namespace: flows in it can be followed from now on. */
void tc_warp_follow_namespace(void);
/* The thread has dialled `peer`, or (NULL) written to the connection of its call. Follows it until all has arrived. */
void tc_warp_follow(const struct tc_warp_thread *t, int copy, const void *peer);
/* Waits, in real time, until all bytes have arrived or wait for a reader. False if some have not: the clock must then
 * run no faster than real time. */
bool tc_warp_settle_flows(void);
/* Ends the connections that have reached their TCP_USER_TIMEOUT; true if there were any. Lowers *next_ns to the time at
 * which the next one will. */
bool tc_warp_time_out_flows(int64_t *next_ns);

/* ---- image.c: what a program gets at exec ---- */

/* Creates the page and our vDSO. TC_EIO. */
int tc_warp_make_vdso(struct tc_error *err);
/* Leads the kernel's vDSO in the host, which executes no program, to ours. */
void tc_warp_redirect_vdso(struct tc_warp_thread *t);
void tc_warp_prepare_image(struct tc_warp_thread *t);
/* For tc_warp_inject: the thread executes this instruction in place of its next one, with all signals blocked, and
 * stops at the exit of the system call. */
void tc_warp_execute_call(struct tc_warp_thread *t, uint32_t instruction);
/* For a SIGSEGV: true if it came from an instruction that is emulated. */
bool tc_warp_handle_fault(struct tc_warp_thread *t);
tc_warp_handler tc_warp_on_sigaction;

/* ---- shortcut.c: calls without a trap ---- */

/* Call it before the host is forked. If it fails, all calls trap. */
void tc_warp_make_shortcuts(void);
/* For the host, and after an exec. `page`: the address of tc_warp.page in the process. */
void tc_warp_attach_shortcuts(struct tc_warp_thread *t, uint64_t page);
/* For a trapped call, with the place of the next instruction: later calls from there may take a shortcut. */
void tc_warp_add_shortcut(const struct tc_warp_thread *t, long number, uint64_t place);
/* Before the thread is resumed, and when it has stopped or ended. The latter returns the number of its calls. */
void tc_warp_open_shortcuts(struct tc_warp_thread *t, uint64_t calls_max);
uint32_t tc_warp_close_shortcuts(void);
/* Does the scheduler's part of the calls made so far. Call it before any event is handled. */
void tc_warp_follow_shortcuts(void);
/* Whether the running thread has taken one since this was last asked. */
bool tc_warp_has_taken_shortcut(void);
/* Of a trapped write of `size` bytes: how many a shortcut has written already. The next call returns 0. */
size_t tc_warp_take_sent(size_t size);

/* ---- memory.c ---- */

bool tc_warp_peek(const struct tc_warp_thread *t, uint64_t address, void *out, size_t size);
/* False for the address 0. */
bool tc_warp_poke(const struct tc_warp_thread *t, uint64_t address, const void *data, size_t size);
/* The same for memory that the thread itself cannot write. False with errno. */
bool tc_warp_poke_code(const struct tc_warp_thread *t, uint64_t address, const void *code, size_t size);
/* Seeded bytes. Their number, or -EFAULT. */
long tc_warp_poke_random(struct tc_warp_thread *t, uint64_t address, size_t size);
/* /proc/TID/FILE as a text; "" if it cannot be read. */
const char *tc_warp_read_proc(pid_t tid, const char *file, char *text, size_t size);
/* The letter of /proc/TID/stat; 'X' if there is no such thread. */
char tc_warp_kernel_state(pid_t tid);
/* A set of signals in the text of /proc/TID/status. */
uint64_t tc_warp_signal_set(const char *status, const char *name);

/* ---- record.c ---- */

void tc_warp_count(enum tc_virtual_event_kind kind, const char *program, const char *what);
/* The process has used something that may have another outcome than in a live run. Only nodes count. */
void tc_warp_doubt(const struct tc_warp_process *p, const char *what);
/* Both: real time has reached the run, and may have changed its outcome. */
void tc_warp_count_unemulated(const struct tc_warp_process *p, const char *what);
/* Call it when the process or the record ends: counts the call that it was refused and may have needed. */
void tc_warp_doubt_refusal(struct tc_warp_process *p);
void tc_warp_count_effect(const struct tc_warp_node *node, enum tc_machine_part part);
void tc_warp_record_bytes(const struct tc_warp_node *node, const void *bytes, size_t size);
/* Call it before the clock moves to `next_ns`. */
void tc_warp_record_marks(int64_t next_ns);
void tc_warp_record_program(const struct tc_warp_thread *t);
tc_warp_handler tc_warp_on_open;

/* ---- calls.c: the table ---- */

/* An empty filter of libseccomp, which the caller releases; NULL: no memory. */
void *tc_warp_make_filter(void);
/* Traps the calls of the table in the calling process and its descendants. TC_EPERMISSION. */
int tc_warp_install_filter(struct tc_error *err);
/* The row of a system call's number; NULL: it has none. */
const struct tc_warp_call *tc_warp_find_call(long number);
/* Whether the table's filter stops the thread's call, if that can block. */
bool tc_warp_is_trapped(const struct tc_warp_thread *t, long number);

/* ---- trust.c: what is known to be faithful ---- */

/* Traps all else in the calling process and its descendants. 0 or a negative errno. */
int tc_warp_install_trust(void);
/* Whether the call with the thread's `args` is known to be faithful. */
bool tc_warp_is_trusted(const struct tc_warp_thread *t, long number);
/* For each trapped call: counts it as a doubt unless it is faithful. */
void tc_warp_check_call(const struct tc_warp_thread *t, long number);
/* Returns `text`. */
const char *tc_warp_name_call(long number, char text[static WHAT_SIZE]);

#endif
