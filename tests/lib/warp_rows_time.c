/* The rows of proxy/worlds/virtual/calls.c for clocks, sleeps and timers. */
#define _GNU_SOURCE
#include "warp_case.h"

#include <linux/futex.h>
#include <sys/resource.h>
#include <sys/sysinfo.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <sys/times.h>

#define BAD_ADDRESS 8

static const struct timespec hour = {3600, 0}, invalid = {0, 1000000000};

/* ---- clocks ---- */

static void row_clock_gettime(void)
{
    static const clockid_t walls[] = {CLOCK_REALTIME, CLOCK_REALTIME_COARSE, CLOCK_TAI},
                           others[] = {CLOCK_MONOTONIC_RAW, CLOCK_MONOTONIC_COARSE, CLOCK_BOOTTIME};
    const int64_t began_ns = warp_now_ns(CLOCK_MONOTONIC);
    struct timespec a, b;
    warp_sleep(WARP_HOUR);
    for (size_t i = 0; i < 3; i++) {
        check_equal(raw("clock_gettime", walls[i], &a), 0);
        check_equal(a.tv_sec, WARP_DATE_S + 3600);
        check_equal(raw("clock_gettime", others[i], &a), 0);
        check_range(warp_ns(a) - began_ns, WARP_HOUR, WARP_HOUR + WARP_SLACK);
    }
    /* The unused sixth argument may hold anything but the mark of shortcuts, which lies between these. */
    static const uint64_t leftovers[] = {0x74637770, 0x74637770ffffffff, 0x7463776fffffffff, UINT64_MAX};
    for (size_t i = 0; i < sizeof leftovers / sizeof *leftovers; i++) {
        check_equal(raw("clock_gettime", CLOCK_REALTIME, &b, 0, 0, 0, leftovers[i]), 0);
        check_equal(b.tv_sec, WARP_DATE_S + 3600);
    }
    check_equal(raw("clock_gettime", CLOCK_MONOTONIC, &b), 0);
    check(warp_ns(a) < warp_ns(b) && warp_ns(b) < warp_now_ns(CLOCK_MONOTONIC));
    check_equal(raw("clock_gettime", CLOCK_PROCESS_CPUTIME_ID, &a), 0);
    check_range(warp_ns(a), 1, WARP_SLACK);
    check_equal(raw("clock_gettime", 99, &a), -EINVAL);
    check_equal(raw("clock_gettime", CLOCK_MONOTONIC, BAD_ADDRESS), -EFAULT);
}

static void row_gettimeofday(void)
{
    struct timeval now;
    struct timezone zone = {1, 1};
    warp_sleep(WARP_HOUR + 500 * WARP_MS);
    check_equal(raw("gettimeofday", &now, &zone), 0);
    check_equal(now.tv_sec, WARP_DATE_S + 3600);
    check_range(now.tv_usec, 500000, 600000);
    check_equal(zone.tz_minuteswest, 0);
    check_equal(raw("gettimeofday", NULL, NULL), 0);
    check_equal(raw("gettimeofday", BAD_ADDRESS, NULL), -EFAULT);
}

static void row_time(void)
{
    time_t now[2] = {0, 7};
    check_equal(raw("time", NULL), WARP_DATE_S);
    warp_sleep(WARP_HOUR);
    check_equal(raw("time", now), WARP_DATE_S + 3600);
    check(now[0] == WARP_DATE_S + 3600 && now[1] == 7);
    check_equal(raw("time", BAD_ADDRESS), -EFAULT);
}

static void row_getrusage(void)
{
    struct rusage before, after;
    check_equal(raw("getrusage", RUSAGE_SELF, &before), 0);
    warp_sleep(WARP_HOUR);
    check_equal(raw("getrusage", RUSAGE_SELF, &after), 0);
    check(timercmp(&before.ru_utime, &after.ru_utime, <) && after.ru_utime.tv_sec == 0);
    check_equal(after.ru_nvcsw + after.ru_minflt, 0);
    check_equal(raw("getrusage", RUSAGE_SELF, BAD_ADDRESS), -EFAULT);
    check_equal(raw("getrusage", 99, &after), -EINVAL);
}

static void row_times(void)
{
    struct tms used;
    const long before = raw("times", NULL);
    warp_sleep(WARP_HOUR);
    check_range(raw("times", &used) - before, 360000, 360010);
    check_range(used.tms_utime + used.tms_stime, 0, 10);
}

static void row_sysinfo(void)
{
    struct sysinfo before, after;
    check_equal(raw("sysinfo", &before), 0);
    warp_sleep(WARP_HOUR);
    check_equal(raw("sysinfo", &after), 0);
    check_equal(after.uptime - before.uptime, 3600);
    check(after.freeram > 0 && after.freeram == before.freeram && after.loads[0] == 0);
    check_equal(raw("sysinfo", BAD_ADDRESS), -EFAULT);
}

/* ---- sleeps ---- */

static void row_nanosleep(void)
{
    struct timespec left;
    check_equal(raw("nanosleep", &hour, NULL), 0);
    check_range(warp_lap_ns(), WARP_HOUR, WARP_HOUR + WARP_SLACK);
    warp_catch(SIGALRM, SA_RESTART);
    alarm(600);
    check_equal(raw("nanosleep", &hour, &left), -EINTR);
    check_passed(600 * WARP_SECOND);
    check_range(warp_ns(left), 3000 * WARP_SECOND - WARP_SLACK, 3000 * WARP_SECOND + WARP_SLACK);
    check_equal(raw("nanosleep", &invalid, NULL), -EINVAL);
    check_equal(raw("nanosleep", NULL, NULL), -EFAULT);
}

static void row_clock_nanosleep(void)
{
    struct timespec left = {7, 7};
    check_equal(raw("clock_nanosleep", CLOCK_MONOTONIC, 0, &hour, NULL), 0);
    check_passed(WARP_HOUR);
    for (clockid_t clock = CLOCK_REALTIME; clock <= CLOCK_MONOTONIC; clock++) {
        const struct timespec end = warp_timespec(warp_now_ns(clock) + WARP_HOUR);
        warp_catch(SIGALRM, 0);
        alarm(600);
        check_equal(raw("clock_nanosleep", clock, TIMER_ABSTIME, &end, &left), -EINTR);
        check_equal(left.tv_sec, 7);
        for (int i = 0; i < 2; i++) /* the second time it is past */
            check_equal(raw("clock_nanosleep", clock, TIMER_ABSTIME, &end, NULL), 0);
        check(warp_now_ns(clock) >= warp_ns(end));
        check_passed(WARP_HOUR);
    }
    check_equal(raw("clock_nanosleep", CLOCK_MONOTONIC, 0, &invalid, NULL), -EINVAL);
    check_equal(raw("clock_nanosleep", 99, 0, &hour, NULL), -EINVAL);
}

static uint32_t word;

static void set_word(int value)
{
    __atomic_store_n(&word, (uint32_t)value, __ATOMIC_SEQ_CST);
}

static void row_sched_yield(void)
{
    warp_after(WARP_SECOND, set_word, 1);
    while (!__atomic_load_n(&word, __ATOMIC_SEQ_CST))
        check_equal(raw("sched_yield"), 0);
    check_passed(WARP_SECOND);
}

static void wait_for_bits(int bits)
{
    check_equal(raw("futex", &word, FUTEX_WAIT_BITSET_PRIVATE, 0, NULL, NULL, bits), 0);
}

static void row_futex(void)
{
    uint32_t other = 0;
    check_equal(raw("futex", &word, FUTEX_WAIT_PRIVATE, 1, NULL), -EAGAIN);
    check_equal(raw("futex", &word, FUTEX_WAIT_PRIVATE, 0, &invalid), -EINVAL);
    check_equal(raw("futex", BAD_ADDRESS, FUTEX_WAIT_PRIVATE, 0, NULL), -EFAULT);
    check_equal(raw("futex", &word, FUTEX_WAIT_PRIVATE, 0, &hour), -ETIMEDOUT);
    check_passed(WARP_HOUR);
    const struct timespec end = warp_timespec(warp_now_ns(CLOCK_REALTIME) + WARP_HOUR);
    check_equal(raw("futex", &word, FUTEX_WAIT_BITSET | FUTEX_CLOCK_REALTIME, 0, &end, NULL, ~0U), -ETIMEDOUT);
    check_passed(WARP_HOUR);
    for (int i = 0; i < 5; i++)
        warp_after(0, wait_for_bits, i ? 1 : 2);
    warp_sleep(WARP_SECOND);
    check_equal(raw("futex", &other, FUTEX_WAKE_PRIVATE, 9), 0);
    check_equal(raw("futex", &word, FUTEX_WAKE_BITSET_PRIVATE, 9, NULL, NULL, 2), 1);
    check_equal(raw("futex", &word, FUTEX_WAKE_PRIVATE, 2), 2);
    check_equal(raw("futex", &word, FUTEX_CMP_REQUEUE_PRIVATE, 1, 9, &other, 1), -EAGAIN);
    check_equal(raw("futex", &word, FUTEX_CMP_REQUEUE_PRIVATE, 1, 9, &other, 0), 2);
    check_equal(raw("futex", &word, FUTEX_WAKE_PRIVATE, 9), 0);
    check_equal(raw("futex", &word, FUTEX_WAKE_OP_PRIVATE, 1, 1, &other, FUTEX_OP(FUTEX_OP_SET, 5, 0, 0)), 0);
    check_equal(other, 5);
}

/* ---- timers ---- */

static void row_alarm(void)
{
    warp_catch(SIGALRM, 0);
    check_equal(raw("alarm", 100), 0);
    warp_sleep(40 * WARP_SECOND);
    check_equal(raw("alarm", 3600), 60);
    pause();
    check_passed(WARP_HOUR + 40 * WARP_SECOND);
    check_equal(raw("alarm", 5), 0);
    check_equal(raw("alarm", 0), 5);
    warp_sleep(WARP_HOUR);
    check_equal(warp_caught, 1);
}

static void row_itimer(void)
{
    const struct itimerval periodic = {{60, 0}, {3600, 0}}, off = {0}, bad = {.it_value = {0, 1000000}};
    struct itimerval old;
    warp_catch(SIGALRM, 0);
    check_equal(raw("setitimer", ITIMER_REAL, &periodic, &old), 0);
    check(!timerisset(&old.it_value) && !timerisset(&old.it_interval));
    for (int i = 0; i < 3; i++)
        pause();
    check_passed(WARP_HOUR + 120 * WARP_SECOND);
    warp_sleep(9500 * WARP_MS);
    check_equal(raw("getitimer", ITIMER_REAL, &old), 0);
    check(old.it_value.tv_sec == 50 && old.it_interval.tv_sec == 60);
    check_range(old.it_value.tv_usec, 400000, 500000);
    check_equal(raw("setitimer", ITIMER_REAL, &off, NULL), 0);
    check_equal(raw("setitimer", ITIMER_PROF, &periodic, NULL), 0);
    warp_sleep(2 * WARP_HOUR);
    check_equal(warp_caught, 3);
    check_equal(raw("setitimer", ITIMER_REAL, &bad, NULL), -EINVAL);
    check_equal(raw("getitimer", 9, &old), -EINVAL);
    check_equal(raw("getitimer", ITIMER_REAL, BAD_ADDRESS), -EFAULT);
}

static uint64_t read_expirations(int fd)
{
    uint64_t count = 0;
    check_equal(read(fd, &count, sizeof count), sizeof count);
    return count;
}

static void row_timerfd_settime(void)
{
    const int fd = timerfd_create(CLOCK_MONOTONIC, 0);
    struct itimerspec spec = {{60, 0}, hour}, old;
    check_equal(raw("timerfd_settime", fd, 0, &spec, NULL), 0);
    check_equal(read_expirations(fd), 1);
    check_passed(WARP_HOUR);
    warp_sleep(630 * WARP_SECOND);
    check_equal(read_expirations(fd), 10);
    warp_sleep(60 * WARP_SECOND); /* setting it forgets this expiration */
    (void)warp_lap_ns();
    spec = (struct itimerspec){.it_value = warp_timespec(warp_now_ns(CLOCK_MONOTONIC) + WARP_HOUR)};
    check_equal(raw("timerfd_settime", fd, TFD_TIMER_ABSTIME, &spec, &old), 0);
    check(old.it_interval.tv_sec == 60 && old.it_value.tv_sec == 29);
    check_equal(read_expirations(fd), 1);
    check_passed(WARP_HOUR);
    check_equal(poll(&(struct pollfd){fd, POLLIN, 0}, 1, 7200000), 0);
    spec.it_value = invalid;
    check_equal(raw("timerfd_settime", fd, 0, &spec, NULL), -EINVAL);
    check_equal(raw("timerfd_settime", 999, 0, &old, NULL), -EBADF);
}

static void row_timerfd_gettime(void)
{
    const int fd = timerfd_create(CLOCK_REALTIME, 0);
    struct itimerspec spec;
    check_equal(raw("timerfd_gettime", fd, &spec), 0);
    check_equal(warp_ns(spec.it_value) + warp_ns(spec.it_interval), 0);
    check_equal(timerfd_settime(fd, 0, &(struct itimerspec){{0, 5000}, hour}, NULL), 0);
    warp_sleep(600 * WARP_SECOND);
    check_equal(raw("timerfd_gettime", fd, &spec), 0);
    check(spec.it_value.tv_sec == 2999 && warp_ns(spec.it_interval) == 5000);
    check_equal(raw("timerfd_gettime", warp_open_file(), &spec), -EINVAL);
}

/* It sends SIGUSR1, first in an hour and then every minute. */
static int start_timer(void)
{
    const struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGUSR1, .sigev_value.sival_int = 42};
    const struct itimerspec spec = {{60, 0}, hour};
    int id = -1;
    check_equal(raw("timer_create", CLOCK_MONOTONIC, &event, &id), 0);
    check_equal(raw("timer_settime", id, 0, &spec, NULL), 0);
    return id;
}

static void row_timer_create(void)
{
    const struct sigevent bad = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = 99};
    const sigset_t set = warp_block(SIGUSR1);
    siginfo_t info;
    int other;
    const int id = start_timer();
    check_equal(sigwaitinfo(&set, &info), SIGUSR1);
    check_passed(WARP_HOUR);
    check(info.si_code == SI_TIMER && info.si_value.sival_int == 42 && info.si_timerid == id);
    check_equal(raw("timer_create", CLOCK_REALTIME, NULL, &other), 0);
    check(other != id);
    check_equal(raw("timer_create", CLOCK_REALTIME, &bad, &other), -EINVAL);
    check_equal(raw("timer_create", 99, NULL, &other), -EINVAL);
    check_equal(raw("timer_create", CLOCK_REALTIME, NULL, BAD_ADDRESS), -EFAULT);
}

static void row_timer_settime(void)
{
    const struct itimerspec end = {.it_value = warp_timespec(warp_now_ns(CLOCK_MONOTONIC) + 2 * WARP_HOUR)};
    struct itimerspec old;
    warp_catch(SIGUSR1, 0);
    check_equal(raw("timer_settime", start_timer(), TIMER_ABSTIME, &end, &old), 0);
    check_range(warp_ns(old.it_value), WARP_HOUR - WARP_SLACK, WARP_HOUR);
    pause();
    check_passed(2 * WARP_HOUR);
    warp_sleep(WARP_HOUR);
    check_equal(raw("timer_settime", 99, 0, &end, NULL), -EINVAL);
}

static void row_timer_gettime(void)
{
    const int id = start_timer();
    struct itimerspec spec;
    warp_sleep(600 * WARP_SECOND);
    check_equal(raw("timer_gettime", id, &spec), 0);
    check(spec.it_value.tv_sec == 2999 && spec.it_interval.tv_sec == 60);
    check_equal(raw("timer_gettime", 99, &spec), -EINVAL);
}

static void row_timer_getoverrun(void)
{
    const sigset_t set = warp_block(SIGUSR1);
    const int id = start_timer();
    warp_sleep(WARP_HOUR + 630 * WARP_SECOND);
    check_equal(sigwaitinfo(&set, NULL), SIGUSR1);
    check_equal(raw("timer_getoverrun", id), 10);
    check_equal(sigwaitinfo(&set, NULL), SIGUSR1);
    check_equal(raw("timer_getoverrun", id), 0);
    check_passed(WARP_HOUR + 660 * WARP_SECOND);
    check_equal(raw("timer_getoverrun", 99), -EINVAL);
}

static void row_timer_delete(void)
{
    const int id = start_timer();
    check_equal(raw("timer_delete", id), 0);
    warp_sleep(2 * WARP_HOUR); /* its signal would end the process */
    check_equal(raw("timer_delete", id), -EINVAL);
}

const struct warp_case warp_time_rows[] = {
    {"clock_gettime", .node = row_clock_gettime},
    {"gettimeofday", .node = row_gettimeofday},
    {"time", .node = row_time},
    {"getrusage", .node = row_getrusage},
    {"times", .node = row_times},
    {"sysinfo", .node = row_sysinfo},
    {"nanosleep", .node = row_nanosleep},
    {"clock_nanosleep", .node = row_clock_nanosleep, .doubt = "clock_nanosleep with 0x63"},
    {"sched_yield", .node = row_sched_yield},
    {"futex", .node = row_futex},
    {"alarm", .node = row_alarm},
    {"setitimer", .node = row_itimer, .doubt = "setitimer with ITIMER_PROF"},
    {"getitimer", .node = row_itimer, .doubt = "setitimer with ITIMER_PROF"},
    {"timerfd_settime", .node = row_timerfd_settime},
    {"timerfd_gettime", .node = row_timerfd_gettime},
    {"timer_create", .node = row_timer_create, .doubt = "timer_create with 0x63"},
    {"timer_settime", .node = row_timer_settime},
    {"timer_gettime", .node = row_timer_gettime},
    {"timer_getoverrun", .node = row_timer_getoverrun},
    {"timer_delete", .node = row_timer_delete},
    {0},
};
