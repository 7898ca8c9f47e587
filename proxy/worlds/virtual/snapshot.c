/* A core leaves the process as it was, so one is written whenever a process of the crashed replica fails shortly before
 * the finding. SIGQUIT changes the run. The run therefore stops before that signal is sent. */
#include "snapshot.h"

#include "core.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <seccomp.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#define FAILING_NS  SECOND_NS       /* the longest time from a failure to its finding */
#define PRINTING_NS (2 * SECOND_NS) /* in which the runtimes print their stacks */
#define HELPERS     "@(sh|dash|bash|busybox|sleep|tee|cat|tail|timeout|tini|dumb-init)"
#define GO_MARK     "\xff Go buildinf:"
#define RUST_PANIC  " panicked at "
#define ROUTE_SIZE  (PATH_MAX + 32)

static struct tc_snapshot *snapshot;
static int64_t stopped_ns = NEVER;

void tc_snapshot_plan(struct tc_snapshot *plan)
{
    snapshot = plan;
}

bool tc_snapshot_is_planned(void)
{
    return snapshot != NULL;
}

int tc_snapshot_trap_exits(struct tc_error *err)
{
    if (!snapshot)
        return 0;
    scmp_filter_ctx filter = tc_warp_make_filter();
    int result = filter ? seccomp_rule_add(filter, SCMP_ACT_TRACE(0), SCMP_SYS(exit_group), 0) : -ENOMEM;
    if (result == 0)
        result = seccomp_load(filter);
    seccomp_release(filter);
    return result ? tc_error_set(err, TC_EPERMISSION, "a dump needs a seccomp filter: %s", strerror(-result)) : 0;
}

void tc_snapshot_set_time(uint64_t now_ns)
{
    struct timespec now;
    if (snapshot && clock_gettime(CLOCK_MONOTONIC, &now) == 0)
        snapshot->clock_ns = now.tv_sec * SECOND_NS + now.tv_nsec + (int64_t)snapshot->time_ns - (int64_t)now_ns;
}

void tc_snapshot_cancel_time(void)
{
    if (snapshot)
        snapshot->clock_ns = 0;
}

/* ---- one process ---- */

static _Noreturn void fail_writing(const char *path)
{
    tc_warp_fail(TC_EIO, "cannot write %s: %s", path, strerror(errno));
}

static bool has_signal(const struct tc_warp_thread *t, const char *set, int signal)
{
    char status[4096];
    return tc_warp_signal_set(tc_warp_read_proc(t->tid, "status", status, sizeof status), set) & BIT(signal);
}

static bool has_text(const char *program, const char *text)
{
    const int fd = open(program, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return false;
    const size_t size = (size_t)lseek(fd, 0, SEEK_END);
    void *bytes = mmap(NULL, size, PROT_READ, MAP_PRIVATE, fd, 0);
    close(fd);
    if (bytes == MAP_FAILED)
        return false;
    const bool has_mark = memmem(bytes, size, text, strlen(text)) != NULL;
    munmap(bytes, size);
    return has_mark;
}

static enum tc_runtime find_runtime(const struct tc_warp_thread *t, const char *program,
                                    const struct tc_warp_mappings *mappings)
{
    if (fnmatch("python*", basename(program), 0) == 0)
        return TC_RUNTIME_PYTHON;
    if (!has_signal(t, "SigCgt:", SIGQUIT))
        return TC_RUNTIME_NATIVE;
    for (size_t i = 0; i < mappings->count; i++)
        if (strcmp(basename(mappings->items[i].path), "libjvm.so") == 0)
            return TC_RUNTIME_JVM;
    return has_text(program, GO_MARK) ? TC_RUNTIME_GO : TC_RUNTIME_NATIVE;
}

/* Writes the path by which the scheduler reaches a program or library of the thread. False: the mapping is none. */
static bool find_code(const struct tc_warp_thread *t, const struct tc_warp_mapping *m, char route[static ROUTE_SIZE],
                      struct stat *status)
{
    snprintf(route, ROUTE_SIZE, "/proc/%d/root%s", (int)t->tid, m->path);
    return m->rights[2] == 'x' && m->path[0] == '/' && stat(route, status) == 0 && S_ISREG(status->st_mode);
}

static void copy_file(const char *route, const char *path)
{
    const int from = open(route, O_RDONLY | O_CLOEXEC), to = creat(path, 0700);
    ssize_t sent;
    while ((sent = sendfile(to, from, NULL, INT_MAX)) > 0 || (sent < 0 && errno == EINTR))
        ;
    if (sent < 0 || close(to))
        fail_writing(path);
    close(from);
}

/* The files of an image, and those that the replica has built, are gone after the run. */
static void keep_code(const struct tc_warp_thread *t, const struct tc_warp_mappings *mappings,
                      struct tc_snapshot_process *p)
{
    const struct tc_warp_mapping *m, *end = mappings->items + mappings->count;
    char route[ROUTE_SIZE], path[PATH_MAX];
    struct stat inside, outside;
    for (m = mappings->items; m < end; m++)
        if (find_code(t, m, route, &inside))
            p->has_copies |=
                stat(m->path, &outside) || inside.st_size != outside.st_size || inside.st_mtime != outside.st_mtime;
    if (!p->has_copies)
        return;
    snprintf(path, sizeof path, "%s.files", p->stem);
    if (mkdir(path, 0700))
        fail_writing(path);
    for (m = mappings->items; m < end; m++) {
        if (!find_code(t, m, route, &inside))
            continue;
        snprintf(path, sizeof path, "%s.files/%s", p->stem, basename(m->path));
        copy_file(route, path);
        if (strcmp(m->path, p->program) == 0)
            memcpy(p->program, path, sizeof path);
    }
}

static void name_process(const struct tc_warp_thread *t, struct tc_snapshot_process *p)
{
    char stem[sizeof p->stem];
    const int len = snprintf(stem, sizeof stem, "%s/%s", snapshot->dir, snapshot->names[p->node]);
    for (const struct tc_snapshot_process *other = snapshot->processes; other < p; other++)
        if (other->node == p->node)
            snprintf(stem + len, sizeof stem - (size_t)len, "-pid%d", (int)p->pid);
    memcpy(p->stem, stem, sizeof stem);
    tc_warp_read_proc(t->tid, "cmdline", p->command, sizeof p->command);
    for (size_t i = 0; i + 1 < sizeof p->command; i++)
        if (!p->command[i] && p->command[i + 1])
            p->command[i] = ' ';
}

static struct tc_snapshot_process *find_process(const struct tc_warp_thread *t)
{
    for (uint32_t i = 0; i < snapshot->count; i++)
        if (snapshot->processes[i].pid == t->process->pid)
            return &snapshot->processes[i];
    return NULL;
}

static bool is_wanted(const struct tc_warp_thread *t)
{
    const struct tc_warp_process *p = t->process;
    return p->node->id < TC_REPLICAS_MAX && tc_nodeset_has(&snapshot->nodes, p->node->id) && p->has_executed;
}

/* NULL: the process is of no interest, or has been dumped. */
static struct tc_snapshot_process *dump_process(const struct tc_warp_thread *t, int signal, bool is_failing)
{
    char path[PATH_MAX];
    if (!is_wanted(t) || find_process(t) || snapshot->count == TC_SNAPSHOT_PROCESSES_MAX)
        return NULL;
    struct tc_snapshot_process *p = &snapshot->processes[snapshot->count];
    *p = (struct tc_snapshot_process){.node = t->process->node->id, .pid = t->process->pid, .is_failing = is_failing};
    snprintf(path, sizeof path, "/proc/%d/exe", (int)t->tid);
    if (readlink(path, p->program, sizeof p->program - 1) < 0 ||
        fnmatch(HELPERS, basename(p->program), FNM_EXTMATCH) == 0)
        return NULL;
    struct tc_warp_mappings mappings = tc_warp_read_mappings(t);
    name_process(t, p);
    keep_code(t, &mappings, p);
    p->runtime = find_runtime(t, p->program, &mappings);
    p->is_stripped = p->runtime == TC_RUNTIME_GO && !has_text(p->program, "debug_abbrev");
    snprintf(path, sizeof path, "%s.core", p->stem);
    const int fd = creat(path, 0600);
    if (fd < 0 || !tc_warp_write_core(fd, t, signal, &mappings) || close(fd))
        fail_writing(path);
    tc_warp_free_mappings(&mappings);
    snapshot->count++;
    return p;
}

/* ---- the moment ---- */

static int64_t get_moment_ns(void)
{
    const struct tc_warp_deadline deadline = {.at_ns = snapshot->clock_ns};
    return snapshot->clock_ns ? tc_warp_due_ns(&tc_warp.nodes[NODE_HOST], deadline) : NEVER;
}

static bool is_crash_near(const struct tc_warp_thread *t)
{
    return snapshot->is_crash && stopped_ns == NEVER && is_wanted(t) && tc_warp.now_ns >= get_moment_ns() - FAILING_NS;
}

static void stop_run(void)
{
    stopped_ns = tc_warp.now_ns;
    snapshot->record = tc_warp.shared->record;
    for (uint32_t i = 0; i < tc_warp.thread_count; i++) {
        struct tc_snapshot_process *p = dump_process(tc_warp.threads[i], 0, false);
        if (p && snapshot->asks_runtimes && (p->runtime == TC_RUNTIME_GO || p->runtime == TC_RUNTIME_JVM))
            p->is_asked = kill(p->pid, SIGQUIT) == 0;
    }
    tc_warp.has_news = true;
}

/* A failing Go program gets SIGQUIT in place of its exit. One that ends well may be a health check. */
static void dump_exit(struct tc_warp_thread *t)
{
    struct tc_snapshot_process *p = dump_process(t, 0, true);
    if (!p || !snapshot->asks_runtimes || p->runtime != TC_RUNTIME_GO || (int)t->args[0] == 0)
        return;
    stop_run();
    p->is_asked = syscall(SYS_tgkill, p->pid, t->tid, SIGQUIT) == 0;
    tc_warp_answer(t, 0);
}

/* The host no longer reads the process's output. */
static void store_output(struct tc_warp_thread *t, const struct tc_snapshot_process *p, const char *text, size_t len)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s.stacks", p->stem);
    const int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
    if (fd < 0 || write(fd, text, len) != (ssize_t)len || close(fd))
        fail_writing(path);
    tc_warp_answer(t, (long)len);
}

/* Rust prints a panic before it unwinds the stack. At the exit, the frames are gone. */
static bool take_output(struct tc_warp_thread *t)
{
    static char text[65536];
    const size_t len = t->args[2] < sizeof text ? t->args[2] : sizeof text;
    const struct tc_snapshot_process *p = find_process(t);
    if (!is_wanted(t) || !tc_warp_peek(t, t->args[1], text, len))
        return false;
    if (p && p->is_asked) {
        store_output(t, p, text, len);
        return true;
    }
    if (is_crash_near(t) && memmem(text, len, RUST_PANIC, strlen(RUST_PANIC)))
        (void)dump_process(t, 0, true);
    return false;
}

bool tc_snapshot_take_call(struct tc_warp_thread *t, long number)
{
    if (!snapshot)
        return false;
    if (number == SYS_write && (t->args[0] == STDOUT_FILENO || t->args[0] == STDERR_FILENO))
        return take_output(t);
    if (number == SYS_exit_group && is_crash_near(t))
        dump_exit(t);
    return number == SYS_exit_group;
}

void tc_snapshot_note_signal(const struct tc_warp_thread *t, int signal)
{
    static const uint64_t survived = BIT(SIGCHLD) | BIT(SIGURG) | BIT(SIGWINCH) | BIT(SIGCONT) | BIT(SIGSTOP) |
                                     BIT(SIGTSTP) | BIT(SIGTTIN) | BIT(SIGTTOU);
    if (snapshot && signal > 0 && is_crash_near(t) && !(survived & BIT(signal)) && !has_signal(t, "SigCgt:", signal) &&
        !has_signal(t, "SigIgn:", signal))
        (void)dump_process(t, signal, true);
}

bool tc_snapshot_pass_time(int64_t next_ns)
{
    if (!snapshot)
        return false;
    if (stopped_ns == NEVER && next_ns > get_moment_ns()) {
        stop_run();
        return true;
    }
    if (next_ns - PRINTING_NS > stopped_ns) {
        snapshot->is_complete = true;
        tc_warp_fail(TC_EINTERRUPTED, "the run was stopped for a dump");
    }
    return false;
}

bool tc_snapshot_is_frozen(const struct tc_warp_thread *t)
{
    if (stopped_ns == NEVER)
        return false;
    const struct tc_snapshot_process *p = find_process(t);
    return !p || !p->is_asked;
}
