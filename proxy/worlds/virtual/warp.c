/* The processes of a run:
 *
 *   caller ─ janitor ─ scheduler ─ host ─ nodes
 *
 * The janitor makes the namespaces. When the caller or the scheduler has ended, it ends the rest and removes the
 * scratch directory; so it has a session and a name of its own. The scheduler is number 1 of the PID namespace: with it
 * all that it traces ends.
 *
 * The host runs the code of a live run. One seccomp filter passes the calls of calls.c to the scheduler, which
 * traces every thread. A second filter passes it the calls that trust.c does not list. Ctrl-C and other signals act
 * in real time.
 *
 * reference/manual/virtual-time.md and 'turncoat help virtual' list the differences from a live run. */
#define OPENSSL_SUPPRESS_DEPRECATED /* RAND_set_rand_method */
#include "disk.h"
#include "injectors/process/rights.h"
#include "proxy/base/files/files.h"
#include "snapshot.h"

#include <assert.h>
#include <errno.h>
#include <linux/capability.h>
#include <openssl/rand.h>
#include <sched.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/personality.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/utsname.h>
#include <sys/wait.h>
#include <unistd.h>

#define FIRST_MARK_NS (100 * MS_NS)
#define TRACED                                                                                                         \
    (PTRACE_O_TRACESECCOMP | PTRACE_O_TRACEEXEC | PTRACE_O_TRACECLONE | PTRACE_O_TRACEFORK | PTRACE_O_TRACEVFORK |     \
     PTRACE_O_TRACESYSGOOD | PTRACE_O_EXITKILL)

static const int passed_signals[] = {SIGINT, SIGTERM, SIGHUP};
static bool is_host;
static char **nodes_environment; /* NULL: the host's */

static _Noreturn void finish(int status)
{
    tc_warp.shared->status = status;
    tc_warp.shared->has_returned = true;
    _exit(0);
}

_Noreturn void tc_warp_fail(int code, const char *format, ...)
{
    char text[TC_ERROR_TEXT_MAX];
    va_list values;
    va_start(values, format);
    vsnprintf(text, sizeof text, format, values);
    va_end(values);
    finish(tc_error_set(&tc_warp.shared->error, code, "%s", text));
}

/* ---- the host ---- */

const struct tc_virtual *tc_warp_record(void)
{
    return is_host ? &tc_warp.shared->record : NULL;
}

static void command(enum tc_warp_command what, uint16_t node)
{
    assert(is_host);
    syscall(SYS_prctl, COMMAND_OPTION, what, node);
}

void tc_warp_set_poll(uint64_t poll_ns)
{
    tc_warp.shared->record.poll_ns = poll_ns;
}

void tc_warp_take_environment(void)
{
    environ = nodes_environment ? nodes_environment : environ;
}

void tc_warp_start_node(uint16_t node)
{
    static bool has_filter;
    if (tc_warp.shared->tracks_disks && !has_filter)
        tc_warp_trap_file_calls();
    has_filter = tc_warp.shared->tracks_disks;
    tc_warp_take_environment();
    command(COMMAND_START_NODE, node);
}

void tc_warp_restart_side(uint16_t node)
{
    command(COMMAND_RESTART_SIDE, node);
}

void tc_warp_enter_side(uint16_t side)
{
    command(COMMAND_ENTER_SIDE, side);
}

void tc_warp_set_scratch(const char *path)
{
    snprintf(tc_warp.shared->scratch, sizeof tc_warp.shared->scratch, "%s", path);
}

void tc_warp_end_record(void)
{
    command(COMMAND_END_RECORD, 0);
}

static void set_machine(uint16_t node, const struct tc_machine *machine)
{
    assert(machine->drift_ppm >= TC_MACHINE_DRIFT_MIN_PPM && machine->drift_ppm <= TC_MACHINE_DRIFT_MAX_PPM);
    tc_warp.shared->machine = *machine;
    command(COMMAND_SET_MACHINE, node);
}

static uint64_t count_effects(uint16_t node, enum tc_machine_part part)
{
    assert(node < TC_NODES_MAX && part < TC_MACHINE_PARTS);
    return tc_warp.shared->effects[node][part];
}

void tc_warp_track_disks(void)
{
    tc_warp.shared->tracks_disks = true;
}

const char *tc_warp_describe_untracked(void)
{
    return tc_warp.shared->untracked;
}

static void begin_attack(void)
{
    tc_warp.shared->has_attack_begun = true;
}

static bool power_off(uint16_t node, enum tc_how how, uint64_t now_ns)
{
    tc_warp.shared->how = how;
    tc_warp.shared->is_trial = tc_warp.trial && now_ns >= tc_warp.trial->since_ns;
    command(COMMAND_POWER_OFF, node);
    return tc_warp.shared->tracks_disks;
}

static bool take_loss(struct tc_observation *o)
{
    static struct tc_warp_loss loss;
    struct tc_warp_shared *shared = tc_warp.shared;
    if (shared->loss_count == 0)
        return false;
    loss = shared->losses[0];
    memmove(shared->losses, shared->losses + 1, --shared->loss_count * sizeof loss);
    *o = (struct tc_observation){
        .kind = TC_OBS_DISK,
        .node = loss.node,
        .peer = TC_NODE_NONE,
        .text = loss.path,
        .disk = {.verb = loss.verb, .change = loss.change, .offset = loss.offset, .bytes = loss.bytes}};
    return true;
}

static void set_point_fd(int fd)
{
    tc_warp.shared->point_fd = fd;
}

static void get_point(struct tc_observation *o)
{
    const struct tc_warp_point *point = &tc_warp.shared->point;
    *o = (struct tc_observation){.kind = TC_OBS_DISK,
                                 .node = point->node,
                                 .peer = TC_NODE_NONE,
                                 .text = point->path,
                                 .disk = {.change = point->is_after ? TC_DISK_AFTER_CALL : TC_DISK_BEFORE_CALL,
                                          .offset = point->offset,
                                          .bytes = point->bytes,
                                          .call = point->call,
                                          .unsynced = point->unsynced,
                                          .is_exclusive = point->is_exclusive,
                                          .program = point->program}};
}

static void reset_disk(uint16_t node)
{
    if (tc_warp.shared->tracks_disks)
        command(COMMAND_RESET_DISK, node);
}

static struct tc_outage *get_outage(void)
{
    return &tc_warp.shared->outage;
}

static uint64_t find_timer_ns(uint16_t node)
{
    command(COMMAND_FIND_TIMER, node);
    return tc_warp.shared->timer_ns;
}

const struct tc_machines tc_warp_machines = {set_machine,  count_effects, begin_attack, power_off,  take_loss,
                                             set_point_fd, get_point,     reset_disk,   get_outage, find_timer_ns};

static int draw_bytes(unsigned char *bytes, int size)
{
    return getrandom(bytes, (size_t)size, 0) == size;
}

static int is_seeded(void)
{
    return 1;
}

/* OpenSSL's own generator mixes in addresses, which differ from run to run in the host. */
static void seed_openssl(void)
{
    static const RAND_METHOD method = {.bytes = draw_bytes, .pseudorand = draw_bytes, .status = is_seeded};
    RAND_set_rand_method(&method);
}

/* `traced` becomes readable when the scheduler has attached. An ordinary user's host has the rights of that user, as
 * in a live run. */
static _Noreturn void run_host(const struct tc_warp_config *config, int traced, const sigset_t *mask)
{
    struct tc_warp_shared *shared = tc_warp.shared;
    struct __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, 0};
    if (read(traced, &(char){0}, 1) != 1)
        _exit(0);
    close(traced);
    is_host = true;
    prctl(PR_SET_NAME, "turncoat");
    sigprocmask(SIG_SETMASK, mask, NULL);
    if (geteuid() != 0)
        syscall(SYS_capset, &header, (struct __user_cap_data_struct[2]){{0}});
    if (personality(ADDR_NO_RANDOMIZE) < 0)
        tc_warp_fail(TC_EPERMISSION,
                     "virtual time needs programs at fixed addresses: %s; in a container, add to 'docker run': "
                     "--security-opt seccomp=unconfined",
                     strerror(errno));
    tc_warp_trap_instructions(false);
    seed_openssl();
    int status = tc_warp_install_filter(&shared->error);
    if (status == 0)
        status = tc_snapshot_trap_exits(&shared->error);
    if (status == 0)
        status = config->host(config->self, &shared->error);
    memcpy(shared->result, config->result, config->result_size);
    fflush(NULL);
    finish(status);
}

/* ---- the scheduler ---- */

static void draw_settings(const struct tc_warp_config *config)
{
    /* One processor needs the fewest turns, and several allow more races. */
    static const uint32_t processors[] = {1, 1, 1, 1, 1, 2, 2, 4};
    static const uint64_t turns_us[] = {10, 20, 50, 100, 200, 400};
    struct tc_virtual *record = &tc_warp.shared->record;
    struct utsname kernel = {0};
    tc_warp.seed = tc_random_mix_text(config->seed, "virtual");
    (void)uname(&kernel);
    record->date_s = config->date_s;
    record->poll_ns = MS_NS;
    record->processors = processors[tc_random_mix_text(tc_warp.seed, "processors") % COUNT(processors)];
    record->turn_ns = 1000 * turns_us[tc_random_mix_text(tc_warp.seed, "turn") % COUNT(turns_us)];
    nodes_environment = tc_warp_settle_environment(config->variables, record);
    record->machine = tc_random_mix_text(tc_warp_hash_processor(), kernel.release);
    record->mark_ns = FIRST_MARK_NS;
    for (uint16_t id = 0; id <= NODE_HOST; id++)
        tc_warp.nodes[id] =
            (struct tc_warp_node){.id = id, .turn_at_ns = NEVER, .random = tc_random_mix(~tc_warp.seed, id)};
    tc_warp.host_status = -1;
    tc_warp.is_recording = true;
    tc_warp.began_real_ns = tc_warp_real_ns();
    clock_gettime(CLOCK_REALTIME, &tc_warp.began_date);
}

static void handle_tick(int number)
{
}

/* A tick interrupts waitpid. */
static void prepare_scheduler(void)
{
    struct rlimit files;
    sigset_t none;
    sigaction(SIGALRM, &(struct sigaction){.sa_handler = handle_tick}, NULL);
    sigaction(SIGCHLD, &(struct sigaction){.sa_handler = SIG_DFL, .sa_flags = SA_NOCLDSTOP}, NULL);
    signal(SIGPIPE, SIG_IGN);
    tc_warp_trap_instructions(true);
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    if (getrlimit(RLIMIT_NOFILE, &files) == 0)
        setrlimit(RLIMIT_NOFILE, &(struct rlimit){files.rlim_max, files.rlim_max});
}

static _Noreturn void run_scheduler(const struct tc_warp_config *config, const sigset_t *mask)
{
    struct tc_warp_shared *shared = tc_warp.shared;
    int traced[2];
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    draw_settings(config);
    int status = tc_warp_furnish(shared->record.processors, &shared->error);
    if (status < 0 || (status = tc_warp_make_vdso(&shared->error)) < 0)
        finish(status);
    tc_warp_watch_ports();
    tc_warp_make_shortcuts();
    tc_warp.host_pid = pipe(traced) ? -1 : fork();
    if (tc_warp.host_pid < 0)
        tc_warp_fail(TC_EIO, "cannot start a process: %s", strerror(errno));
    close(traced[tc_warp.host_pid == 0]);
    if (tc_warp.host_pid == 0)
        run_host(config, traced[0], mask);
    prepare_scheduler();
    if (ptrace(PTRACE_SEIZE, tc_warp.host_pid, 0, TRACED) || ptrace(PTRACE_INTERRUPT, tc_warp.host_pid, 0, 0))
        tc_warp_fail(TC_EPERMISSION,
                     "virtual time needs ptrace: %s; a debugger, kernel.yama.ptrace_scope or a container's rules "
                     "forbid it. --world live does not need it",
                     strerror(errno));
    struct tc_warp_thread *host = tc_warp_add_thread(tc_warp.host_pid, NULL);
    tc_warp_redirect_vdso(host);
    tc_warp_attach_shortcuts(host, (uintptr_t)tc_warp.page);
    if (write(traced[1], "", 1) != 1)
        tc_warp_fail(TC_EIO, "cannot start a process: %s", strerror(errno));
    close(traced[1]);
    tc_warp_schedule();
    tc_warp_close_packet_sockets();
    const int signal = WIFSIGNALED(tc_warp.host_status) ? WTERMSIG(tc_warp.host_status) : 0;
    if (shared->has_returned)
        _exit(0);
    if (signal == SIGINT || signal == SIGTERM || signal == SIGHUP || signal == SIGPIPE)
        tc_warp_fail(TC_EINTERRUPTED, "interrupted");
    tc_warp_fail(TC_EINTERNAL, "the run ended in virtual time without a result: %s",
                 signal ? strsignal(signal) : "it exited");
}

/* ---- the janitor ---- */

static _Noreturn void run_janitor(const struct tc_warp_config *config, pid_t caller, const sigset_t *mask)
{
    struct pollfd ends[2] = {{(int)syscall(SYS_pidfd_open, caller, 0), POLLIN, 0}, {-1, POLLIN, 0}};
    if (ends[0].fd < 0)
        tc_warp_fail(TC_EPERMISSION, "virtual time needs pidfd_open: %s", strerror(errno));
    setsid();
    prctl(PR_SET_NAME, "turncoat-warp");
    tc_warp_claim_core();
    const int status =
        tc_rights_unshare(CLONE_NEWPID | CLONE_NEWNS | CLONE_NEWNET | CLONE_NEWIPC, &tc_warp.shared->error);
    if (status < 0) {
        (void)tc_error_wrap(&tc_warp.shared->error, "virtual time");
        finish(TC_EPERMISSION);
    }
    const pid_t scheduler = fork();
    if (scheduler == 0) {
        close(ends[0].fd);
        run_scheduler(config, mask);
    }
    if (scheduler < 0)
        tc_warp_fail(TC_EIO, "cannot start a process: %s", strerror(errno));
    ends[1].fd = (int)syscall(SYS_pidfd_open, scheduler, 0);
    (void)TEMP_FAILURE_RETRY(poll(ends, COUNT(ends), -1));
    kill(scheduler, SIGKILL);
    (void)TEMP_FAILURE_RETRY(waitpid(scheduler, NULL, 0));
    tc_files_discard(tc_warp.shared->scratch);
    _exit(0);
}

/* ---- the caller ---- */

/* Waits for the janitor; `signals` are blocked. A signal is raised again afterwards if the caller has a handler for it,
 * since it may have more to end than this run. */
static void await_janitor(pid_t janitor, const sigset_t *signals)
{
    int last = 0;
    struct sigaction action;
    while (waitpid(janitor, NULL, WNOHANG) == 0) {
        const int number = sigwaitinfo(signals, NULL);
        if (number <= 0 || number == SIGCHLD)
            continue;
        if (number == SIGTSTP) { /* the run is in another session, and does not get it */
            tc_warp.shared->is_suspended = true;
            raise(SIGSTOP);
            tc_warp.shared->is_suspended = false;
            continue;
        }
        __atomic_fetch_or(&tc_warp.shared->signals, BIT(number), __ATOMIC_SEQ_CST);
        last = number;
    }
    if (last && sigaction(last, NULL, &action) == 0 && action.sa_handler != SIG_DFL)
        raise(last);
}

bool tc_warp_has_blind_writes(void)
{
    return tc_warp.shared->has_blind_writes;
}

void tc_warp_set_trial(const struct tc_warp_trial *trial)
{
    tc_warp.trial = trial;
}

int tc_warp_run(const struct tc_warp_config *config, struct tc_error *err)
{
    const size_t size = sizeof *tc_warp.shared + config->result_size;
    const pid_t caller = getpid();
    sigset_t signals, mask;
    if (!tc_warp_processor.elf_machine)
        return tc_error_set(err, TC_EPERMISSION,
                            "virtual time needs an x86-64 or arm64 processor; --world live does not");
    struct tc_warp_shared *shared = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (shared == MAP_FAILED)
        return tc_error_set(err, TC_EMEMORY, "no memory for virtual time");
    tc_warp.shared = shared;
    shared->point_fd = -1;
    memcpy(shared->result, config->result, config->result_size);
    sigemptyset(&signals);
    sigaddset(&signals, SIGCHLD);
    sigaddset(&signals, SIGTSTP);
    for (size_t i = 0; i < COUNT(passed_signals); i++)
        sigaddset(&signals, passed_signals[i]);
    fflush(NULL);
    sigprocmask(SIG_BLOCK, &signals, &mask);
    const sighandler_t on_child = signal(SIGCHLD, SIG_DFL);
    const pid_t janitor = fork();
    if (janitor == 0)
        run_janitor(config, caller, &mask);
    if (janitor > 0)
        await_janitor(janitor, &signals);
    signal(SIGCHLD, on_child);
    sigprocmask(SIG_SETMASK, &mask, NULL);
    if (!shared->has_returned)
        shared->status = tc_error_set(&shared->error, TC_EINTERNAL, "the scheduler of virtual time has %s",
                                      janitor < 0 ? "not started" : "crashed or was killed");
    const int status = shared->status;
    if (err)
        *err = shared->error;
    memcpy(config->result, shared->result, config->result_size);
    munmap(shared, size);
    return status;
}
