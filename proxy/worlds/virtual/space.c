/* What the processes of a run see of the machine: /proc, processors, network, environment, process ids. */
#define _GNU_SOURCE
#include "internal.h"

#include <errno.h>
#include <net/if.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define SHARERS_MAX   64 /* runs on one core that are told apart */
#define PROCESSORS    "/sys/devices/system/cpu"
#define VARIABLES_MAX 4096
#define VALUES_MAX    ((size_t)1 << 20) /* bytes of all */
#define PID_LEAST     1000
#define PID_CHOICES   8000

/* The claim is the name of an abstract socket, which the kernel releases. */
static bool claim(int fd, int core, int level)
{
    struct sockaddr_un name = {.sun_family = AF_UNIX};
    snprintf(name.sun_path + 1, sizeof name.sun_path - 1, "turncoat-core-%d-%d", core, level);
    return bind(fd, (const struct sockaddr *)&name, sizeof name) == 0;
}

/* Only one thread runs at a time, and a switch on one core is several times as fast as one between two. */
void tc_warp_claim_core(void)
{
    const int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0), current = sched_getcpu();
    int core = current;
    cpu_set_t cores;
    if (current < 0 || sched_getaffinity(0, sizeof cores, &cores))
        return;
    for (int i = 0; fd >= 0 && i < SHARERS_MAX * CPU_SETSIZE; i++) {
        const int candidate = (current + i) % CPU_SETSIZE;
        if (CPU_ISSET(candidate, &cores) && claim(fd, candidate, i / CPU_SETSIZE)) {
            core = candidate;
            break;
        }
    }
    CPU_ZERO(&cores);
    CPU_SET(core, &cores);
    sched_setaffinity(0, sizeof cores, &cores);
    sched_setscheduler(0, SCHED_BATCH, &(struct sched_param){0}); /* a woken thread lets its waker go to sleep first */
}

static void write_text(const char *path, const char *text)
{
    FILE *file = fopen(path, "we");
    if (!file)
        return;
    fputs(text, file);
    fclose(file);
}

/* Runtimes count processors by their affinity or by these files. */
static void show_processors(uint32_t processors)
{
    char range[24];
    snprintf(range, sizeof range, processors > 1 ? "0-%u\n" : "%u\n", processors - 1);
    if (mount("none", PROCESSORS, "tmpfs", MS_NOSUID | MS_NODEV | MS_NOEXEC, "size=64k,mode=755"))
        return;
    write_text(PROCESSORS "/online", range);
    write_text(PROCESSORS "/possible", range);
    write_text(PROCESSORS "/present", range);
}

int tc_warp_furnish(uint32_t processors, struct tc_error *err)
{
    if (mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) ||
        mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL))
        return tc_error_set(err, TC_EPERMISSION,
                            "virtual time needs a /proc of its own: %s; in a container, start that with --privileged",
                            strerror(errno));
    show_processors(processors);
    const int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    const int result = ioctl(fd, SIOCSIFFLAGS, &(struct ifreq){.ifr_name = "lo", .ifr_flags = IFF_UP});
    const int reason = errno;
    close(fd);
    return result ? tc_error_set(err, TC_EPERMISSION, "virtual time needs a network of its own: %s", strerror(reason))
                  : 0;
}

void tc_warp_seed_pids(void)
{
    char text[24];
    snprintf(text, sizeof text, "%u", (unsigned)(PID_LEAST + tc_random_mix_text(tc_warp.seed, "pids") % PID_CHOICES));
    write_text("/proc/sys/kernel/ns_last_pid", text);
}

static int compare_texts(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

/* These describe the shell and its terminal, or the command. Even their length would move a program's memory. */
static bool is_shells(const char *variable)
{
    static const char *const prefixes[] = {"_=",
                                           "PWD=",
                                           "OLDPWD=",
                                           "SHLVL=",
                                           "TERM=",
                                           "TERM_PROGRAM",
                                           "TERM_SESSION_ID=",
                                           "COLORTERM=",
                                           "COLUMNS=",
                                           "LINES=",
                                           "LS_COLORS=",
                                           "SSH_CLIENT=",
                                           "SSH_CONNECTION=",
                                           "SSH_TTY=",
                                           "SSH_AUTH_SOCK=",
                                           "TMUX=",
                                           "TMUX_PANE=",
                                           "STY=",
                                           "WINDOW=",
                                           "WINDOWID=",
                                           "SUDO_COMMAND=",
                                           "XDG_SESSION_ID=",
                                           "GPG_TTY=",
                                           "NO_COLOR=",
                                           "TURNCOAT_IMAGES="};
    for (size_t i = 0; i < COUNT(prefixes); i++)
        if (strncmp(variable, prefixes[i], strlen(prefixes[i])) == 0)
            return true;
    return false;
}

/* The variable of the environment with this name; else one that means nothing and is as long as the recorded one. */
static char *restore_variable(const char *name, size_t name_len, size_t value_len)
{
    for (char **variable = environ; *variable; variable++)
        if (strncmp(*variable, name, name_len + 1) == 0)
            return *variable;
    char *filler = calloc(1, name_len + 1 + value_len + 1);
    if (!filler)
        tc_warp_fail(TC_EMEMORY, "no memory for the nodes' environment");
    memcpy(filler, name, name_len + 1);
    memset(filler + name_len + 1, 'x', value_len);
    filler[0] = '_';
    return filler;
}

static size_t restore_environment(const char *shape, char **variables)
{
    size_t count = 0, size = 0;
    for (const char *equals; count < VARIABLES_MAX && (equals = strchr(shape, '=')) && equals > shape;) {
        char *end;
        const size_t value_len = strtoul(equals + 1, &end, 10);
        if (*end != ' ' || value_len > VALUES_MAX - size)
            break;
        variables[count++] = restore_variable(shape, (size_t)(equals - shape), value_len);
        size += value_len;
        shape = end + 1;
    }
    return count;
}

/* Leaves the text empty if it has no room. */
static void write_shape(char *const *variables, char *shape, size_t size)
{
    size_t used = 0;
    for (; *variables && used < size; variables++) {
        const size_t name_len = strcspn(*variables, "=");
        if (name_len > 0 && (*variables)[name_len])
            used += (size_t)snprintf(shape + used, size - used, "%.*s=%zu ", (int)name_len, *variables,
                                     strlen(*variables + name_len + 1));
    }
    if (used >= size)
        shape[0] = '\0';
}

char **tc_warp_settle_environment(const char *shape, struct tc_virtual *record)
{
    static char *restored[VARIABLES_MAX + 1];
    size_t count = 0;
    setenv("LSAN_OPTIONS", "detect_leaks=0", 0); /* LeakSanitizer fails in a traced process */
    for (char **variable = environ; *variable; variable++)
        if (!is_shells(*variable))
            environ[count++] = *variable;
    environ[count] = NULL;
    qsort(environ, count, sizeof *environ, compare_texts);
    char **variables = shape && restore_environment(shape, restored) > 0 ? restored : environ;
    record->environment = 1;
    for (char **variable = variables; *variable; variable++)
        record->environment = tc_random_mix_text(record->environment, *variable);
    write_shape(variables, record->variables, sizeof record->variables);
    return variables == restored ? restored : NULL;
}
