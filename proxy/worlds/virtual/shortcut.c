/* The scheduler's side of shortcuts (shortcut.h).
 *
 * A trap costs two process switches, so reads and writes that cannot block, and the waking of one thread, take a
 * shortcut. The code of Go and glibc is recognised, in libraries and in programs at a fixed address. Other calls
 * trap. */
#include "shortcut.h"

#include "disk.h"

#include <string.h>
#include <sys/ptrace.h>
#include <sys/shm.h>
#include <sys/syscall.h>

#define PAGE_BYTES 4096
#define CALLS_LEAST                                                                                                    \
    48 /* that a program makes before its code is changed: a shell that only starts another makes fewer */

static int segment_id;
static uint8_t *segment;                 /* NULL: there are no shortcuts */
static struct tc_warp_shortcuts *state;  /* in it */
static struct tc_warp_thread *current;   /* the thread that may take them; NULL: none */
static uint64_t followed, watched_calls; /* bytes of the journal that are done; `calls` at the last tick */

void tc_warp_make_shortcuts(void)
{
    if (!tc_warp_processor.has_shortcuts)
        return;
    segment_id = shmget(IPC_PRIVATE, SHORTCUT_STATE + sizeof *state, IPC_CREAT | 0777);
    uint8_t *memory = shmat(segment_id, tc_warp_pointer(SHORTCUT_ADDRESS), SHM_EXEC);
    if ((intptr_t)memory == -1)
        return;
    segment = memory;
    state = (struct tc_warp_shortcuts *)(void *)(segment + SHORTCUT_STATE);
    tc_warp_copy_routine(segment);
}

void tc_warp_attach_shortcuts(struct tc_warp_thread *t, uint64_t page)
{
    const uint64_t args[4] = {(uint64_t)segment_id, SHORTCUT_ADDRESS, SHM_EXEC};
    struct tc_warp_process *p = t->process;
    const bool is_attached = segment && (!p->has_executed || tc_warp_inject(t, SYS_shmat, args) == SHORTCUT_ADDRESS);
    p->page = is_attached ? page : 0;
}

/* ---- changing the program ---- */

/* The offset of this trampoline in the area, where it is added if it is new; -1: there is no room. */
static long place_trampoline(uint8_t *area, size_t size, const uint8_t code[static TRAMPOLINE_BYTES])
{
    for (size_t at = 0; at < size; at += TRAMPOLINE_BYTES) {
        if (area[at] == 0)
            memcpy(area + at, code, TRAMPOLINE_BYTES);
        if (memcmp(area + at, code, TRAMPOLINE_BYTES) == 0)
            return (long)at;
    }
    return -1;
}

/* Such a thread is parked between any two instructions, and may have a breakpoint there. */
static bool is_busy(const struct tc_warp_thread *t)
{
    return t->has_looped || t->was_preempted;
}

static bool has_busy_thread(const struct tc_warp_process *p)
{
    for (uint32_t i = 0; i < tc_warp.thread_count; i++)
        if (tc_warp.threads[i]->process == p && is_busy(tc_warp.threads[i]))
            return true;
    return false;
}

/* A program at a fixed address is near the segment, and libraries are near the vDSO. */
static void divert_site(const struct tc_warp_thread *t, long number, uint64_t site)
{
    const struct {
        uint8_t *memory;
        uint64_t address;
        size_t size;
    } areas[] = {{segment + SHORTCUT_TRAMPOLINES, SHORTCUT_ADDRESS + SHORTCUT_TRAMPOLINES, PAGE_BYTES},
                 {(uint8_t *)tc_warp.page + SPARE_OFFSET, t->process->page + SPARE_OFFSET, SPARE_BYTES}};
    uint8_t before[sizeof(long)], trampoline[TRAMPOLINE_BYTES];
    long word;
    const size_t size =
        tc_warp_peek(t, site - sizeof before, before, sizeof before) ? tc_warp_count_displaced(before, number) : 0;
    if (size == 0 || has_busy_thread(t->process))
        return;
    uint8_t *displaced = before + sizeof before - size;
    tc_warp_write_trampoline(trampoline, (struct tc_slice){displaced, size}, site);
    for (size_t i = 0; i < COUNT(areas); i++) {
        if (!tc_warp_write_near_jump(displaced, size, site, areas[i].address))
            continue;
        const long at = place_trampoline(areas[i].memory, areas[i].size, trampoline);
        if (at < 0 || !tc_warp_write_near_jump(displaced, size, site, areas[i].address + (uint64_t)at))
            return;
        memcpy(&word, before, sizeof word);
        ptrace(PTRACE_POKETEXT, t->tid, site - sizeof before, word);
        return;
    }
}

void tc_warp_add_shortcut(const struct tc_warp_thread *t, long number, uint64_t place)
{
    struct tc_warp_process *p = t->process;
    if (!p->page)
        return;
    const uint64_t site = tc_warp_find_site(place);
    uint64_t *tried = &p->sites[tc_random_scramble(site) % COUNT(p->sites)];
    p->calls += p->calls < CALLS_LEAST;
    if (p->calls < CALLS_LEAST || !t->call || !t->call->has_shortcut || *tried == site)
        return;
    *tried = site;
    divert_site(t, number, site);
}

/* ---- while a thread runs ---- */

/* False if they are too many. */
static bool list_waiters(const struct tc_warp_process *p)
{
    uint64_t count = 0;
    for (uint32_t i = 0; i < tc_warp.thread_count; i++) {
        const struct tc_warp_thread *t = tc_warp.threads[i];
        if (t->process != p || t->state != ON_FUTEX)
            continue;
        if (count == SHORTCUT_WAITERS_MAX)
            return false;
        state->waiters[count++] = t->futex;
    }
    state->waiter_count = count;
    return true;
}

void tc_warp_open_shortcuts(struct tc_warp_thread *t, uint64_t calls_max)
{
    const struct tc_warp_node *node = t->process->node;
    if (!t->process->page)
        return;
    current = t;
    followed = watched_calls = state->used = state->calls = 0;
    state->calls_max = is_busy(t) || tc_warp_has_held_expirations(node) ? 0 : calls_max;
    state->may_wake = !tc_warp_is_host(t) && list_waiters(t->process); /* a wake ends the host's turn */
    state->may_send = tc_warp_is_host(t) || node->work != WORK_OWED;
    const bool has_sync_fault = node->machine.sync_fails || node->machine.sync_ns; /* a file may have O_DSYNC */
    state->may_write = !node->machine.is_full && !has_sync_fault && !tc_warp_disks[node->id];
    state->is_active = false;
}

void tc_warp_follow_shortcuts(void)
{
    struct tc_warp_journal_entry entry;
    const uint64_t used = current ? state->used : 0;
    while (used <= sizeof state->journal && followed + sizeof entry <= used) {
        memcpy(&entry, state->journal + followed, sizeof entry);
        followed += sizeof entry;
        if (entry.size > used - followed)
            return;
        if (entry.size == 0)
            tc_warp_wake_private(current, entry.address);
        else
            tc_warp_note_sent(current->process->node, state->journal + followed, entry.size);
        followed += entry.size;
    }
}

bool tc_warp_has_taken_shortcut(void)
{
    const uint64_t before = watched_calls;
    watched_calls = current ? state->calls : 0;
    return current && (watched_calls != before || (state->site && state->calls_max));
}

uint32_t tc_warp_close_shortcuts(void)
{
    struct tc_warp_thread *t = current;
    if (!t)
        return 0;
    current = NULL;
    state->calls_max = 0;
    if (state->is_active)
        tc_warp_note_activity(t);
    return (uint32_t)state->calls;
}

size_t tc_warp_take_sent(size_t size)
{
    const uint64_t sent = state ? state->sent : 0;
    if (sent)
        state->sent = 0;
    return sent < size ? sent : size;
}
