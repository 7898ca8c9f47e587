/* What a node may ask of the kernel with the same outcome as in a live run: the calls of the table in calls.c, and
 * those that are listed here. A second filter traps every other call, flag and option. The kernel still executes it,
 * but the record counts it as not faithful. tests/unit/test_warp_differences.c compares calls with a direct run.
 *
 * 'turncoat help not faithful' has examples, and says how such a run is judged. */
#include "internal.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <netinet/udp.h>
#include <sched.h>
#include <seccomp.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <unistd.h>

#define ALL UINT32_MAX

/* clang-format off */
/* They neither wait for time to pass nor show it. If one blocks, busy.c counts that. */
static const char *const plain_calls[] = {
    /* memory */
    "brk", "mmap", "munmap", "mremap", "mprotect", "madvise", "mincore", "mlock", "mlock2", "munlock", "mlockall",
    "munlockall", "membarrier", "memfd_create", "mbind", "get_mempolicy", "set_mempolicy", "move_pages", "pkey_alloc",
    "pkey_free", "pkey_mprotect", "shmget", "shmat", "shmdt", "shmctl", "process_vm_readv",
    /* files */
    "creat", "openat2", "close", "close_range", "dup", "dup2", "dup3", "lseek", "pread64", "preadv", "preadv2",
    "readahead", "fadvise64", "truncate", "ftruncate", "sync", "stat", "lstat", "statx", "statfs", "fstatfs", "access",
    "faccessat", "faccessat2", "getdents", "getdents64", "getcwd", "chdir", "fchdir", "mkdir", "mkdirat", "rmdir",
    "rename", "renameat", "renameat2", "link", "linkat", "unlink", "unlinkat", "symlink", "symlinkat", "readlink",
    "readlinkat", "mknod", "mknodat", "chmod", "fchmod", "fchmodat", "chown", "fchown", "lchown", "fchownat", "umask",
    "utime", "utimes", "utimensat", "futimesat", "getxattr", "lgetxattr", "fgetxattr", "setxattr", "lsetxattr",
    "fsetxattr", "listxattr", "llistxattr", "flistxattr", "removexattr", "lremovexattr", "fremovexattr",
    "name_to_handle_at", "inotify_init", "inotify_init1", "inotify_add_watch", "inotify_rm_watch",
    /* other descriptors */
    "pipe", "pipe2", "socketpair", "shutdown", "getsockname", "getpeername", "epoll_create", "epoll_create1",
    "epoll_ctl", "eventfd", "eventfd2", "timerfd_create", "pidfd_open", "semget", "semctl", "semop",
    /* processes, threads and signals */
    "fork", "vfork", "clone3", "execve", "execveat", "exit", "exit_group", "arch_prctl", "set_tid_address",
    "set_robust_list", "get_robust_list", "rt_sigprocmask", "rt_sigreturn", "rt_sigpending", "sigaltstack",
    "restart_syscall", "getpid", "getppid", "gettid", "getpgid", "getpgrp", "setpgid", "getsid", "setsid", "getrlimit",
    "setrlimit", "prlimit64", "getpriority", "setpriority", "ioprio_get", "ioprio_set", "sched_getparam",
    "sched_setparam", "sched_getscheduler", "sched_setscheduler", "sched_getattr", "sched_setattr",
    "sched_get_priority_min", "sched_get_priority_max",
    /* rights and the machine */
    "getuid", "geteuid", "getresuid", "getgid", "getegid", "getresgid", "getgroups", "setuid", "setreuid", "setresuid",
    "setfsuid", "setgid", "setregid", "setresgid", "setfsgid", "setgroups", "capget", "capset", "chroot", "mount",
    "umount2", "open_tree", "move_mount", "mount_setattr", "seccomp", "unshare", "setns", "uname", "sethostname", "clock_getres",
};
/* The same for calls that an old libseccomp cannot name: fchmodat2, map_shadow_stack and mseal. */
static const int plain_numbers[] = {452, 453, 462};

/* A call that has rules is trusted only if one of them fits. The last of a call's rules for a level names the value. */
/* NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): the members are in the order of the table's columns */
struct rule {
    const char *call;
    struct {
        bool is_given;
        uint8_t argument;
        uint32_t value;
    } level; /* the rule is only for calls with this argument */
    uint8_t argument;
    uint32_t mask; /* the argument's bits of the mask must equal one of the values */
    const uint32_t *values;
    uint8_t count;
};

#define LEVEL(level)       {true, 1, level}
#define FAMILY(family)     {true, 0, family}
#define EACH               {false, 0, 0}
#define MASKED(mask, ...)  mask, (const uint32_t[]){__VA_ARGS__}, COUNT(((const uint32_t[]){__VA_ARGS__}))
#define ONE_OF(...)        MASKED(ALL, __VA_ARGS__)
#define FLAGS(flags)       MASKED(~(uint32_t)(flags), 0)
#define SEND_FLAGS         FLAGS(MSG_DONTWAIT | MSG_NOSIGNAL | MSG_EOR | MSG_CONFIRM | MSG_DONTROUTE)
#define RECEIVE_FLAGS      FLAGS(MSG_DONTWAIT | MSG_NOSIGNAL | MSG_PEEK | MSG_WAITALL | MSG_WAITFORONE | MSG_TRUNC | \
                                 MSG_CMSG_CLOEXEC | MSG_ERRQUEUE)
#define CLOCKS             ONE_OF(CLOCK_REALTIME, CLOCK_MONOTONIC, CLOCK_BOOTTIME, CLOCK_TAI)
/* Go listens with Multipath TCP, and the connections that it accepts from turncoat are plain TCP. */
#define PROTOCOLS          ONE_OF(0, IPPROTO_TCP, IPPROTO_UDP, 262)
/* A peer's kernel answers keep-alive probes, since no link loses the packets of an open connection. So it does not
 * matter that they are sent in real time. For the one exception see flows.c. */
#define TCP_OPTIONS        TCP_NODELAY, TCP_USER_TIMEOUT, TCP_KEEPIDLE, TCP_KEEPINTVL, TCP_KEEPCNT, TCP_QUICKACK, \
                           TCP_MAXSEG, TCP_NOTSENT_LOWAT, TCP_FASTOPEN, TCP_INQ

/* The most frequent calls come first, since the filter tries one rule after the other. */
static const struct rule rules[] = {
    {"sendto",          EACH,                 3, SEND_FLAGS},
    {"recvfrom",        EACH,                 3, RECEIVE_FLAGS},
    {"fcntl",           EACH,                 1, ONE_OF(F_GETFL, F_SETFL, F_GETFD, F_SETFD, F_DUPFD, F_DUPFD_CLOEXEC,
                                                        F_GETLK, F_SETLK, F_SETLKW, F_OFD_GETLK, F_OFD_SETLK,
                                                        F_OFD_SETLKW, F_GETPIPE_SZ, F_SETPIPE_SZ, F_ADD_SEALS,
                                                        F_GET_SEALS, F_GETOWN, F_GETOWN_EX, F_GETSIG, F_SETSIG,
                                                        F_GET_RW_HINT, F_SET_RW_HINT)},
    /* by sixteens: terminals and queues; FIONBIO; FIOCLEX; network interfaces */
    {"ioctl",           EACH,                 1, MASKED(~0xfU, 0x5400, 0x5410, 0x5420, 0x5450, 0x8910, 0x8920, 0x8930,
                                                        0x8940)},
    /* TCGETS2, TCSETS2, TCSETSW2, TCSETSF2, TIOCGPTN, FICLONE, FS_IOC_GETFLAGS, FS_IOC_GETVERSION, FS_IOC_FIEMAP */
    {"ioctl",           EACH,                 1, ONE_OF(0x802c542a, 0x402c542b, 0x402c542c, 0x402c542d, 0x80045430,
                                                        0x40049409, 0x80086601, 0x80087601, 0xc020660b)},
    {"getsockopt",      EACH,                 1, ONE_OF(SOL_SOCKET, SOL_IP, SOL_IPV6, SOL_UDP, SOL_NETLINK)},
    {"getsockopt",      LEVEL(SOL_TCP),       2, ONE_OF(TCP_OPTIONS, TCP_INFO)},
    {"sendmsg",         EACH,                 2, SEND_FLAGS},
    {"recvmsg",         EACH,                 2, RECEIVE_FLAGS},
    {"sendmmsg",        EACH,                 3, SEND_FLAGS},
    {"recvmmsg",        EACH,                 3, RECEIVE_FLAGS},
    {"setsockopt",      EACH,                 1, ONE_OF(SOL_IP, SOL_IPV6, SOL_UDP, SOL_NETLINK)},
    {"setsockopt",      LEVEL(SOL_TCP),       2, ONE_OF(TCP_OPTIONS)},
    {"setsockopt",      LEVEL(SOL_SOCKET),    2, ONE_OF(SO_REUSEADDR, SO_REUSEPORT, SO_KEEPALIVE, SO_BROADCAST,
                                                        SO_SNDBUF, SO_RCVBUF, SO_SNDBUFFORCE, SO_RCVBUFFORCE,
                                                        SO_SNDTIMEO, SO_RCVTIMEO, SO_PRIORITY, SO_MARK,
                                                        SO_BINDTODEVICE, SO_OOBINLINE, SO_DONTROUTE, SO_RXQ_OVFL)},
    {"socket",          EACH,                 0, ONE_OF(AF_UNIX, AF_NETLINK)},
    {"socket",          FAMILY(AF_INET),      2, PROTOCOLS},
    {"socket",          FAMILY(AF_INET6),     2, PROTOCOLS},
    {"clone",           EACH,                 0, MASKED(CLONE_UNTRACED, 0)},
    {"timerfd_settime", EACH,                 1, FLAGS(TFD_TIMER_ABSTIME)},
    {"clock_nanosleep", EACH,                 0, CLOCKS},
    {"timer_create",    EACH,                 0, CLOCKS},
    {"setitimer",       EACH,                 0, ONE_OF(ITIMER_REAL)},
};

/* Names for values that no rule trusts, by the beginning of a call's name and the level. Others are given as numbers. */
#define NAMED(calls, level, value) {calls, level, value, #value}
static const struct {
    const char *calls;
    uint32_t level, value;
    const char *name;
} names[] = {
    NAMED("setsockopt", SOL_SOCKET, SO_LINGER),         NAMED("setsockopt", SOL_SOCKET, SO_ZEROCOPY),
    NAMED("setsockopt", SOL_SOCKET, SO_TIMESTAMP),      NAMED("setsockopt", SOL_SOCKET, SO_TIMESTAMPNS),
    NAMED("setsockopt", SOL_SOCKET, SO_TIMESTAMPING),   NAMED("setsockopt", SOL_SOCKET, SO_PASSCRED),
    NAMED("setsockopt", SOL_SOCKET, SO_BUSY_POLL),      NAMED("setsockopt", SOL_SOCKET, SO_MAX_PACING_RATE),
    NAMED("setsockopt", SOL_SOCKET, SO_RCVLOWAT),       NAMED("setsockopt", SOL_SOCKET, SO_ATTACH_FILTER),
    NAMED("setsockopt", SOL_TCP, TCP_CORK),             NAMED("setsockopt", SOL_TCP, TCP_DEFER_ACCEPT),
    NAMED("setsockopt", SOL_TCP, TCP_CONGESTION),       NAMED("setsockopt", SOL_TCP, TCP_FASTOPEN_CONNECT),
    NAMED("setsockopt", SOL_TCP, TCP_SYNCNT),           NAMED("setsockopt", SOL_TCP, TCP_LINGER2),
    NAMED("getsockopt", SOL_TCP, TCP_CONGESTION),       NAMED("send", 0, MSG_MORE),
    NAMED("send", 0, MSG_ZEROCOPY),                     NAMED("send", 0, MSG_FASTOPEN),
    NAMED("send", 0, MSG_OOB),                          NAMED("recv", 0, MSG_OOB),
    NAMED("clone", 0, CLONE_UNTRACED),                  NAMED("timerfd_settime", 0, TFD_TIMER_CANCEL_ON_SET),
    NAMED("setitimer", 0, ITIMER_PROF),                 NAMED("setitimer", 0, ITIMER_VIRTUAL),
};
/* clang-format on */

enum trust { UNKNOWN, TRUSTED, BY_RULES };

static struct {
    bool is_filled;
    enum trust by_number[NUMBERS_MAX];
    int rule_numbers[COUNT(rules)];
} known;

static int set_trust(int number, enum trust trust)
{
    if (number >= 0 && number < NUMBERS_MAX)
        known.by_number[number] = trust;
    return number;
}

static void fill_known(void)
{
    if (known.is_filled)
        return;
    known.is_filled = true;
    for (size_t i = 0; tc_warp_call_name(i); i++)
        (void)set_trust(seccomp_syscall_resolve_name(tc_warp_call_name(i)), TRUSTED);
    for (size_t i = 0; i < COUNT(plain_calls); i++)
        (void)set_trust(seccomp_syscall_resolve_name(plain_calls[i]), TRUSTED);
    for (size_t i = 0; i < COUNT(plain_numbers); i++)
        (void)set_trust(plain_numbers[i], TRUSTED);
    for (size_t i = 0; i < COUNT(rules); i++)
        known.rule_numbers[i] = set_trust(seccomp_syscall_resolve_name(rules[i].call), BY_RULES);
}

/* ---- in the scheduler ---- */

static bool is_for_call(const struct rule *rule, const struct tc_warp_thread *t, long number)
{
    return known.rule_numbers[rule - rules] == number &&
           (!rule->level.is_given || (uint32_t)t->args[rule->level.argument] == rule->level.value);
}

bool tc_warp_is_trusted(const struct tc_warp_thread *t, long number)
{
    fill_known();
    const enum trust trust = number >= 0 && number < NUMBERS_MAX ? known.by_number[number] : UNKNOWN;
    for (const struct rule *rule = rules; trust == BY_RULES && rule < rules + COUNT(rules); rule++)
        for (size_t i = 0; i < rule->count && is_for_call(rule, t, number); i++)
            if ((t->args[rule->argument] & rule->mask) == rule->values[i])
                return true;
    return trust == TRUSTED;
}

const char *tc_warp_name_call(long number, char text[static WHAT_SIZE])
{
    char *name = seccomp_syscall_resolve_num_arch(SCMP_ARCH_NATIVE, (int)number);
    if (name)
        snprintf(text, WHAT_SIZE, "%s", name);
    else
        snprintf(text, WHAT_SIZE, "system call %d", (int)number);
    free(name);
    return text;
}

/* "adjtimex", "setsockopt with SO_ZEROCOPY" or "ioctl with 0x8906". */
static const char *describe(const struct tc_warp_thread *t, long number, char text[static WHAT_SIZE])
{
    const struct rule *last = NULL;
    for (const struct rule *rule = rules; rule < rules + COUNT(rules); rule++)
        last = is_for_call(rule, t, number) ? rule : last;
    if (!last)
        return tc_warp_name_call(number, text);
    const uint32_t value = (uint32_t)t->args[last->argument] & last->mask;
    if (last->level.is_given)
        snprintf(text, WHAT_SIZE, "%s with %u, %u", last->call, last->level.value, value);
    else
        snprintf(text, WHAT_SIZE, "%s with %#x", last->call, value);
    for (size_t i = 0; i < COUNT(names); i++)
        if (strncmp(last->call, names[i].calls, strlen(names[i].calls)) == 0 && names[i].level == last->level.value &&
            names[i].value == value)
            snprintf(text, WHAT_SIZE, "%s with %s", last->call, names[i].name);
    return text;
}

/* close waits only with a time to linger, and then in real time. */
static bool is_linger_without_time(const struct tc_warp_thread *t, long number)
{
    struct linger linger = {0};
    return number == SYS_setsockopt && (int)t->args[1] == SOL_SOCKET && (int)t->args[2] == SO_LINGER &&
           tc_warp_peek(t, t->args[3], &linger, sizeof linger) && !(linger.l_onoff && linger.l_linger);
}

void tc_warp_check_call(const struct tc_warp_thread *t, long number)
{
    char what[WHAT_SIZE];
    if (t->process->node->id >= TC_NODES_MAX || tc_warp_is_trusted(t, number) || is_linger_without_time(t, number))
        return;
    if (number == SYS_fcntl && ((int)t->args[1] == F_SETOWN || (int)t->args[1] == F_SETOWN_EX))
        tc_warp.has_io_signals = true;
    else
        tc_warp_doubt(t->process, describe(t, number, what));
}

/* ---- the filter ---- */

/* libseccomp would need longer for these rules than a short run takes. */
struct program {
    struct sock_filter code[BPF_MAXINSNS];
    unsigned short length;
};

static void add_step(struct program *p, uint16_t operation, uint32_t operand)
{
    p->code[p->length++] = (struct sock_filter)BPF_STMT(operation, operand);
}

static void add_load(struct program *p, size_t offset)
{
    add_step(p, BPF_LD | BPF_W | BPF_ABS, (uint32_t)offset);
}

/* Of an argument its lower half. */
static void add_argument(struct program *p, uint8_t argument)
{
    add_load(p, offsetof(struct seccomp_data, args) + argument * sizeof(uint64_t));
}

/* Skips so many steps if the loaded word equals the value, or if it does not. */
static void add_test(struct program *p, uint32_t value, int if_equal, int if_not)
{
    p->code[p->length++] =
        (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, (uint8_t)if_equal, (uint8_t)if_not);
}

static void add_rule(struct program *p, const struct rule *rule, int number)
{
    const int rest = rule->count + 3; /* steps after the test of the level */
    add_load(p, offsetof(struct seccomp_data, nr));
    add_test(p, (uint32_t)number, 0, rest + (rule->level.is_given ? 2 : 0));
    if (rule->level.is_given) {
        add_argument(p, rule->level.argument);
        add_test(p, rule->level.value, 0, rest);
    }
    add_argument(p, rule->argument);
    add_step(p, BPF_ALU | BPF_AND | BPF_K, rule->mask);
    for (int i = 0; i < rule->count; i++)
        add_test(p, rule->values[i], rule->count - 1 - i, i == rule->count - 1);
    add_step(p, BPF_RET | BPF_K, SECCOMP_RET_ALLOW);
}

/* The kernel remembers the calls that pass whatever their arguments are, and runs no filter for those. */
int tc_warp_install_trust(void)
{
    static struct program p;
    fill_known();
    add_load(&p, offsetof(struct seccomp_data, arch));
    add_test(&p, seccomp_arch_native(), 1, 0);
    add_step(&p, BPF_RET | BPF_K, SECCOMP_RET_ALLOW); /* image.c counts a 32-bit program as a whole */
    for (size_t i = 0; i < COUNT(rules); i++)
        add_rule(&p, &rules[i], known.rule_numbers[i]);
    add_load(&p, offsetof(struct seccomp_data, nr));
    for (uint32_t number = 0; number < NUMBERS_MAX; number++) {
        if (known.by_number[number] != TRUSTED)
            continue;
        add_test(&p, number, 0, 1);
        add_step(&p, BPF_RET | BPF_K, SECCOMP_RET_ALLOW);
    }
    add_step(&p, BPF_RET | BPF_K, SECCOMP_RET_TRACE);
    const struct sock_fprog filter = {p.length, p.code};
    return syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_SPEC_ALLOW, &filter) ? -errno : 0;
}
