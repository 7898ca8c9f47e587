#include "guard.h"

#include <assert.h>
#include <execinfo.h>
#include <inttypes.h>
#include <setjmp.h>
#include <signal.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

/* Ticks are counted, not time: those that a stopped virtual machine misses arrive as one. */
#define TICK_NS       5000000
#define TICKS_FIRST   200
#define TICKS_LATER   6
#define TICKS_SLOW    2
#define TICKS_COUNTED 4000 /* of a call that bounds its own steps */
#define TICK_SIGNAL   SIGVTALRM
#define FRAMES_MAX    24
#define STACK_BYTES   (256 << 10) /* for the handlers, which must also run after a stack overflow */

static const struct {
    int number;
    const char *name;
} signals[] = {{SIGSEGV, "SIGSEGV"}, {SIGBUS, "SIGBUS"},   {SIGFPE, "SIGFPE"},           {SIGILL, "SIGILL"},
               {SIGTRAP, "SIGTRAP"}, {SIGABRT, "SIGABRT"}, {TICK_SIGNAL, "endless loop"}};

#define SIGNAL_COUNT (sizeof signals / sizeof *signals)

/* Of the sanitizers' libraries; NULL without them. */
// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)
void __sanitizer_set_death_callback(void (*callback)(void)) __attribute__((weak));
int __asan_report_present(void) __attribute__((weak));
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)

static struct {
    struct sigaction before[SIGNAL_COUNT];
    stack_t stack_before;
    timer_t timer;
    bool is_begun, has_timer, has_looped;
    uint32_t holds, scale;
    uint64_t seed;
    sigjmp_buf back;
    void (*on_slow)(void *argument); /* of the present call */
    void *argument;
    volatile sig_atomic_t ticks; /* in the present call */
    volatile sig_atomic_t caught;
    void *frames[FRAMES_MAX];
    int frame_count;
    char loop_place[400];
} guard;

static _Thread_local volatile sig_atomic_t is_in_call;

/* `trampoline`: the return address of the signal handler, above which the interrupted code begins; NULL: none. */
static _Noreturn void leave_call(int number, const void *trampoline)
{
    void *frames[FRAMES_MAX];
    int first = 0;
    guard.caught = number;
    guard.frame_count = 0;
    if (is_in_call++ == 1) { /* else the stack is so damaged that reading it has crashed */
        const int count = backtrace(frames, FRAMES_MAX);
        for (int i = 0; i < count; i++)
            first = frames[i] == trampoline ? i + 1 : first;
        for (int i = first; i < count; i++) /* a return address is behind its call */
            guard.frames[guard.frame_count++] = (char *)frames[i] - (i > first);
    }
    siglongjmp(guard.back, 1);
}

static void handle_crash(int number)
{
    if (is_in_call)
        leave_call(number, __builtin_return_address(0));
    /* Not a replica's: the earlier handler gets it, from the same instruction or from raise. */
    for (size_t i = 0; i < SIGNAL_COUNT; i++)
        if (signals[i].number == number)
            sigaction(number, &guard.before[i], NULL);
    if (number == SIGABRT || number == SIGTRAP)
        raise(number);
}

static void handle_tick(int number)
{
    const uint32_t limit = guard.scale * (guard.on_slow ? TICKS_COUNTED : guard.has_looped ? TICKS_LATER : TICKS_FIRST);
    if (is_in_call == 1 && (uint32_t)++guard.ticks > limit && !tc_heap_is_busy())
        leave_call(number, __builtin_return_address(0));
    if (is_in_call == 1 && guard.ticks == TICKS_SLOW && guard.on_slow)
        guard.on_slow(guard.argument);
}

static void handle_sanitizer(void)
{
    if (!is_in_call)
        return;
    if (!__asan_report_present || !__asan_report_present())
        leave_call(SIGABRT, NULL);
    fprintf(stderr, "turncoat: this was a call of a simulated replica, in the run with seed 0x%012" PRIx64 "\n",
            guard.seed);
}

/* Without a timer, which the kernel may refuse, crashes are still caught. */
static void start_timer(void)
{
    const struct itimerspec period = {.it_interval.tv_nsec = TICK_NS, .it_value.tv_nsec = TICK_NS};
    struct sigevent event = {.sigev_notify = SIGEV_THREAD_ID, .sigev_signo = TICK_SIGNAL};
    event._sigev_un._tid = gettid();
    guard.has_timer = timer_create(CLOCK_THREAD_CPUTIME_ID, &event, &guard.timer) == 0;
    if (guard.has_timer)
        timer_settime(guard.timer, 0, &period, NULL);
}

void tc_session_guard_hold(void)
{
    static char stack[STACK_BYTES];
    static bool is_prepared;
    if (guard.holds++ > 0)
        return;
    if (!is_prepared)
        backtrace(guard.frames, 1); /* its first call loads a library, which a handler must not do */
    is_prepared = true;
    if (__sanitizer_set_death_callback)
        __sanitizer_set_death_callback(handle_sanitizer);
    sigaltstack(&(stack_t){.ss_sp = stack, .ss_size = sizeof stack}, &guard.stack_before);
    for (size_t i = 0; i < SIGNAL_COUNT; i++) {
        /* SA_NODEFER: the jump out of a handler then leaves no signal blocked. */
        const struct sigaction action = {.sa_handler = signals[i].number == TICK_SIGNAL ? handle_tick : handle_crash,
                                         .sa_flags = SA_ONSTACK | SA_NODEFER | SA_RESTART};
        sigaction(signals[i].number, &action, &guard.before[i]);
    }
    start_timer();
}

void tc_session_guard_release(void)
{
    assert(guard.holds > 0);
    if (--guard.holds > 0)
        return;
    if (guard.has_timer)
        timer_delete(guard.timer);
    for (size_t i = 0; i < SIGNAL_COUNT; i++)
        if (signals[i].number != TICK_SIGNAL) /* a last tick may still arrive */
            sigaction(signals[i].number, &guard.before[i], NULL);
    sigaltstack(&guard.stack_before, NULL);
}

static void begin_guard(uint32_t scale)
{
    guard.scale = scale;
    guard.is_begun = true;
    tc_session_guard_hold();
}

static void end_guard(void)
{
    tc_session_guard_release();
    guard.is_begun = false;
}

/* A loop is stopped at another instruction each time, and a description takes long: that of the first one is kept. */
static void describe_failure(struct tc_step_failure *failure)
{
    const bool is_endless = guard.caught == TICK_SIGNAL;
    *failure = (struct tc_step_failure){
        .signal = is_endless ? SIGKILL : guard.caught, .is_endless = is_endless, .place = guard.loop_place};
    for (size_t i = 0; i < SIGNAL_COUNT; i++)
        if (signals[i].number == guard.caught)
            failure->name = signals[i].name;
    if (is_endless && guard.has_looped)
        return;
    failure->place = tc_session_describe_stack(guard.frames, (size_t)guard.frame_count);
    if (is_endless)
        snprintf(guard.loop_place, sizeof guard.loop_place, "%s", failure->place);
    guard.has_looped |= is_endless;
}

static bool call_guarded(void (*function)(void *), void (*on_slow)(void *), void *argument,
                         struct tc_step_failure *failure)
{
    if (!guard.is_begun) {
        function(argument);
        return true;
    }
    if (sigsetjmp(guard.back, 0) != 0) {
        is_in_call = 0;
        describe_failure(failure);
        return false;
    }
    guard.ticks = 0;
    guard.on_slow = on_slow;
    guard.argument = argument;
    is_in_call = 1;
    function(argument);
    is_in_call = 0;
    return true;
}

const struct tc_step_guard tc_session_guard = {begin_guard, end_guard, call_guarded};

void tc_session_guard_seed(uint64_t seed)
{
    guard.seed = seed;
}
