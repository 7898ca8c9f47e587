/* What the processes of a run see of the machine: /proc, processors, network, environment, process ids. */
#include "internal.h"
#include "proc_files.h"

#include <errno.h>
#include <net/if.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define SHARERS_MAX 64 /* runs on one core that are told apart */
#define PROCESSORS  "/sys/devices/system/cpu"
#define PID_LEAST   1000
#define PID_CHOICES 8000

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
                            "virtual time needs a /proc of its own: %s; in a container, add to 'docker run': %s "
                            "--security-opt apparmor=unconfined",
                            strerror(errno),
                            geteuid() == 0 ? "--cap-add SYS_ADMIN" : "--security-opt systempaths=unconfined");
    if (mount("none", PROCESSORS, "tmpfs", MS_NOSUID | MS_NODEV | MS_NOEXEC, "size=1m") == 0) {
        tc_warp_cover_proc_files(PROCESSORS);
        umount2(PROCESSORS, MNT_DETACH);
    }
    show_processors(processors);
    const int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    const int result = ioctl(fd, SIOCSIFFLAGS, &(struct ifreq){.ifr_name = "lo", .ifr_flags = IFF_UP});
    const int reason = errno;
    close(fd);
    if (result == 0)
        return 0;
    return tc_error_set(
        err, TC_EPERMISSION,
        "virtual time needs a network of its own: %s; in a container, add to 'docker run': --cap-add NET_ADMIN",
        strerror(reason));
}

void tc_warp_seed_pids(void)
{
    char text[24];
    snprintf(text, sizeof text, "%u", (unsigned)(PID_LEAST + tc_random_mix_text(tc_warp.seed, "pids") % PID_CHOICES));
    write_text("/proc/sys/kernel/ns_last_pid", text);
}
