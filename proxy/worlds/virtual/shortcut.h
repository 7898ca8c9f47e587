/* Shortcuts: frequent calls that cannot block are made by a routine in the traced process, without a trap. The routine
 * does what the call's handler would do, or leaves the call to it, so a run is the same with and without shortcuts.
 *
 * The instructions before a `syscall` are replaced by a jump to a trampoline, which executes them and jumps to the
 * routine. The routine returns to the `syscall`, which then traps as always, or to the instruction after it. */
#ifndef TC_WARP_SHORTCUT_H
#define TC_WARP_SHORTCUT_H

#include "internal.h"

/* All processes share one segment: the routine, a page of trampolines, and struct tc_warp_shortcuts. It lies below
 * the lowest programs, where it moves no other mapping. */
#define SHORTCUT_ADDRESS       0x100000
#define SHORTCUT_TRAMPOLINES   4096 /* offsets in the segment */
#define SHORTCUT_STATE         8192
#define SHORTCUT_MARK          0x7463777000000000 /* as the sixth argument: the filter lets the call pass */
#define SHORTCUT_WAITERS_MAX   256
#define SHORTCUT_SEND_MAX      16384 /* bytes of one write to a connection */
#define SHORTCUT_JOURNAL_BYTES 131072
#define TRAMPOLINE_BYTES       32
#define DISPLACED_MAX          6 /* bytes before a `syscall` that are replaced */

/* What the scheduler must do on behalf of a call. The bytes follow it. */
struct tc_warp_journal_entry {
    uint64_t size;    /* of a write to a TCP connection; 0: a thread was woken */
    uint64_t address; /* of the futex */
};

/* Programs can write here, so the scheduler checks what it reads. */
struct tc_warp_shortcuts {
    uint64_t calls, calls_max; /* made since the thread was resumed; from the limit on, all calls trap */
    uint64_t used;             /* bytes of the journal */
    uint64_t sent;             /* bytes that the routine has written of the call that traps next */
    uint64_t site;             /* the `syscall` for which a thread is in the routine; 0: none is */
    bool may_wake, may_send;   /* futexes; TCP */
    bool may_write;            /* regular files */
    bool is_active;            /* a socket was read or written */
    uint64_t saved[7];         /* registers */
    uint8_t scratch[160];
    uint64_t waiter_count, waiters[SHORTCUT_WAITERS_MAX]; /* the futex of each waiting thread of the process */
    uint8_t journal[SHORTCUT_JOURNAL_BYTES];
};

/* ---- x86_64_shortcut.c ---- */

/* Copies the routine, at most SHORTCUT_TRAMPOLINES bytes. */
void tc_warp_copy_routine(uint8_t *code);
/* `before` is the code that ends where a `syscall` for this number begins. How many of its last bytes are known
 * instructions that can be displaced; 0: none. */
size_t tc_warp_count_displaced(const uint8_t before[static 8], long number);
void tc_warp_write_trampoline(uint8_t code[static TRAMPOLINE_BYTES], struct tc_slice displaced, uint64_t site);
/* Replaces `size` bytes that end at `site` by a jump to `target`. False if that is too far away. */
bool tc_warp_write_near_jump(uint8_t *code, size_t size, uint64_t site, uint64_t target);
/* The address of the `syscall` that ends at `place`. */
uint64_t tc_warp_find_site(uint64_t place);

#endif
