/* What depends on the processor. x86_64.c and aarch64.c implement it, and unsupported.c lets other machines link. */
#ifndef TC_WARP_PROCESSOR_H
#define TC_WARP_PROCESSOR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct tc_warp_thread;

enum tc_warp_entry { ENTRY_CLOCK_GETTIME, ENTRY_GETTIMEOFDAY, ENTRY_TIME, ENTRY_GETCPU, ENTRY_GETRANDOM, ENTRY_COUNT };
#define CODE_OFFSET    6144 /* of the vDSO's code from tc_warp.page */
#define SPARE_OFFSET   7168 /* of the room after it */
#define SPARE_BYTES    1024
#define REGISTER_WORDS 35
#define STRING(x)      #x
#define NUMBER(x)      STRING(x) /* a macro's value, for the assembler */

extern const struct tc_warp_processor {
    uint16_t elf_machine;           /* 0: virtual time is not supported, and the functions below must not be called */
    const char *version;            /* of the vDSO's symbols */
    uint32_t version_hash;          /* ELF's hash of `version` */
    const char *names[ENTRY_COUNT]; /* of the vDSO's functions; NULL: the kernel has no such function */
    const uint8_t *code;            /* of these functions, at most 1024 bytes */
    const uint64_t *entries;        /* the offset of each in `code`, and then the size of `code` */
    uint64_t hidden_features[2];    /* the bits of AT_HWCAP and AT_HWCAP2 that programs do not see */
    uint8_t go_locals_offset;       /* bytes from the stack pointer to the variables of a Go function */
    bool has_shortcuts;             /* false: the functions of shortcut.h must not be called */
} tc_warp_processor;

/* Makes a function of the kernel's vDSO in the host jump to `target`. False, with errno, if it cannot be written. */
bool tc_warp_divert_function(const struct tc_warp_thread *t, enum tc_warp_entry entry, const void *function,
                             uint64_t target);

/* Reads the registers of a stopped thread. Returns the number of the call that it is in; negative: none. After a call
 * that it has just left, either answer is possible. */
long tc_warp_read_registers(struct tc_warp_thread *t);
/* The same for a thread that was interrupted while it was blocked in the kernel. If the call has not completed, sets
 * `args` and returns its number, and the thread makes it again when it is resumed. Else the result is negative. */
long tc_warp_rewind_call(struct tc_warp_thread *t);
/* For a thread at the entry or the exit of a call. `skips`: the kernel neither executes nor restarts the call. */
void tc_warp_set_result(struct tc_warp_thread *t, long result, bool skips);

/* Makes the instructions fault that tell time, randomness or the core. Call it in the host and the scheduler. */
void tc_warp_trap_instructions(bool is_scheduler);
/* A hash of the processor's model and features. */
uint64_t tc_warp_hash_processor(void);

/* ---- with the registers as they were last read ---- */

uint64_t tc_warp_stack(const struct tc_warp_thread *t);
void tc_warp_set_stack(struct tc_warp_thread *t, uint64_t address);
uint64_t tc_warp_place(const struct tc_warp_thread *t); /* of its next instruction */
/* False if the word at that place is no longer `code`. */
bool tc_warp_set_breakpoint(const struct tc_warp_thread *t, uint64_t place, long code);
/* Puts the code back. True if the thread has trapped there: it then stands at that place, with its registers read. */
bool tc_warp_clear_breakpoint(struct tc_warp_thread *t, uint64_t place, long code, bool has_trapped);
bool tc_warp_is_native(const struct tc_warp_thread *t); /* no 32-bit program */
long tc_warp_get_result(const struct tc_warp_thread *t);
/* Lets a thread that is outside of a system call make one. Its result. */
long tc_warp_inject(struct tc_warp_thread *t, long number, const uint64_t args[static 4]);
/* Call it after each exec. Hides from the new program what differs between runs, or counts what cannot be hidden. */
void tc_warp_hide_features(struct tc_warp_thread *t);
/* If the thread stands at an instruction that was made to fault: executes it, and returns true. */
bool tc_warp_emulate_instruction(struct tc_warp_thread *t);
/* A hash of the registers, `deeply` also of vector registers and the top of the stack. 0 if the next instruction is a
 * system call, or works differently in a single step. */
uint64_t tc_warp_hash_state(const struct tc_warp_thread *t, bool deeply);

#endif
