/* Futexes. Waiters must cope with waking early, so where it is in doubt which ones a call means, all are woken. */
#include "internal.h"

#include <errno.h>
#include <linux/futex.h>

#define PAGE_OFFSET 4095

static void wake_thread(struct tc_warp_thread *t)
{
    t->result = 0;
    tc_warp_make_ready(t);
}

/* Wakes the `most` longest waiters of the process. Others may have mapped the word elsewhere, but at the same place
 * in a page. */
static long wake(const struct tc_warp_thread *waker, uint64_t address, long most, uint32_t bits, bool is_shared)
{
    long woken = 0, others = 0;
    for (struct tc_warp_thread *first = NULL; woken < most; first = NULL, woken++) {
        for (uint32_t i = 0; i < tc_warp.thread_count; i++) {
            struct tc_warp_thread *t = tc_warp.threads[i];
            if (t->state != ON_FUTEX || !(t->futex_bits & bits))
                continue;
            if (t->process == waker->process && t->futex == address)
                first = first && first->ticket <= t->ticket ? first : t;
            else if (is_shared && t->is_futex_shared && !((t->futex ^ address) & PAGE_OFFSET) && !tc_warp_is_host(t) &&
                     !tc_warp_is_host(waker))
                wake_thread(t), others++;
        }
        if (!first)
            break;
        wake_thread(first);
    }
    return woken + others < most ? woken + others : most;
}

void tc_warp_wake_private(const struct tc_warp_thread *waker, uint64_t address)
{
    (void)wake(waker, address, 1, UINT32_MAX, false);
}

static enum tc_warp_next wait_on_word(struct tc_warp_thread *t, uint32_t bits, bool is_absolute)
{
    const clockid_t clock = t->args[1] & FUTEX_CLOCK_REALTIME ? CLOCK_REALTIME : CLOCK_MONOTONIC;
    if (!tc_warp_peek(t, t->args[0], &t->futex_value, sizeof t->futex_value) || !bits ||
        tc_warp_read_timeout(t, is_absolute ? clock : FROM_NOW) < 0)
        return GO_ON; /* the kernel names the error */
    if (t->futex_value != (uint32_t)t->args[2])
        return tc_warp_answer(t, -EAGAIN);
    t->futex = t->args[0];
    t->futex_bits = bits;
    t->is_futex_shared = !(t->args[1] & FUTEX_PRIVATE_FLAG);
    return tc_warp_wait(t, ON_FUTEX, -ETIMEDOUT);
}

enum tc_warp_next tc_warp_on_futex(struct tc_warp_thread *t)
{
    const int operation = (int)t->args[1] & FUTEX_CMD_MASK, most = (int)t->args[2];
    const bool has_bits = operation == FUTEX_WAIT_BITSET || operation == FUTEX_WAKE_BITSET;
    const uint32_t bits = has_bits ? (uint32_t)t->args[5] : UINT32_MAX;
    const bool is_shared = !(t->args[1] & FUTEX_PRIVATE_FLAG);
    uint32_t value;
    switch (operation) {
    case FUTEX_WAIT:
    case FUTEX_WAIT_BITSET:
        return wait_on_word(t, bits, has_bits);
    case FUTEX_WAKE:
    case FUTEX_WAKE_BITSET:
        tc_warp_answer(t, wake(t, t->args[0], most > 0 ? most : 1, bits, is_shared));
        /* Nothing else ends a turn of the host, and its other threads empty queues that it fills. */
        return tc_warp_is_host(t) && t->result > 0 ? tc_warp_make_ready(t) : GO_ON;
    case FUTEX_REQUEUE:
    case FUTEX_CMP_REQUEUE:
        if (operation == FUTEX_CMP_REQUEUE &&
            (!tc_warp_peek(t, t->args[0], &value, sizeof value) || value != (uint32_t)t->args[5]))
            return GO_ON; /* the kernel names the error */
        return tc_warp_answer(t, wake(t, t->args[0], THREADS_MAX, bits, is_shared));
    case FUTEX_WAKE_OP: /* the kernel changes the second word */
        (void)wake(t, t->args[0], THREADS_MAX, bits, is_shared);
        (void)wake(t, t->args[4], THREADS_MAX, bits, is_shared);
        return GO_ON;
    default: /* priority inheritance: the thread waits in the kernel */
        tc_warp_count_unemulated(t->process, "futex with priority inheritance");
        return GO_ON;
    }
}

void tc_warp_recheck_futexes(const struct tc_warp_process *p)
{
    for (uint32_t i = 0; i < tc_warp.thread_count; i++) {
        struct tc_warp_thread *t = tc_warp.threads[i];
        uint32_t value;
        if (t->state == ON_FUTEX && t->is_futex_shared && tc_warp_is_host(t) == (p->node->id == NODE_HOST) &&
            tc_warp_peek(t, t->futex, &value, sizeof value) && value != t->futex_value)
            wake_thread(t);
    }
}
