/* processor.h for arm64. The encodings are those of the Arm Architecture Reference Manual, chapter C4. */
#include "internal.h"

#ifdef __AARCH64EL__

#include "aarch64_counter.h"

#include <elf.h>
#include <errno.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/user.h>

#define INSTRUCTION_BYTES 4
#define SYSCALL_CODE      0xd4000001U /* svc #0 */
#define BREAKPOINT_CODE   0xd4200000U /* brk #0 */
#define LANDING_CODE      0xd503245fU /* bti c */
#define SIGN_RETURN_CODE  0xd503233fU /* paciasp, which is a landing pad, too */
#define BRANCH_CODE       0x14000000U /* b, with the distance in instructions in BRANCH_DISTANCE */
#define BRANCH_DISTANCE   0x03ffffffU
#define LOAD_TARGET_CODE  0x58000050U /* ldr x16, .+8 */
#define JUMP_CODE         0xd61f0200U /* br x16 */
#define CONDITION_FLAGS   0xf0000000U /* of pstate. Stepping changes other bits */
#define NUMBER_REGISTER   8
#define NO_CALL           (-1)

struct registers {
    struct user_regs_struct user;
    bool is_native;
};
_Static_assert(sizeof(struct registers) <= REGISTER_WORDS * sizeof(uint64_t), "room for registers");

/* ---- the vDSO ---- */

/* read_clock: the clock x2 (0: monotonic, 1: wall) as seconds in x4 and nanoseconds in x5. After too many readings it
 * goes on at the label 1, which makes the system call. The clocks of processor time always do that. */
/* clang-format off */
__asm__(".pushsection .rodata\n"
        ".macro read_clock\n"
        "    adr x3, .Lcode-" NUMBER(CODE_OFFSET) "\n"
        "    ldp x4, x5, [x3, #16]; cmp x4, x5; b.hs 1f\n"
        "    add x5, x4, #1; str x5, [x3, #16]\n"
        "    ldr x5, [x3, #32]; ldr x6, [x3, x2, lsl #3]; madd x5, x4, x5, x6\n"
        "    mov x6, #(1000000000 & 0xffff); movk x6, #(1000000000 >> 16), lsl #16\n"
        "    udiv x4, x5, x6; msub x5, x4, x6, x5\n"
        ".endm\n"
        ".balign 4\n"
        ".globl tc_warp_code; .hidden tc_warp_code\n"
        "tc_warp_code:\n"
        ".Lcode:\n"
        ".Lclock_gettime:\n"
        "    cmp w0, #11; b.hi 1f\n"
        "    mov w2, #0x40c; lsr w2, w2, w0; tbnz w2, #0, 1f\n"
        "    mov w2, #0x921; lsr w2, w2, w0; and w2, w2, #1\n"
        "    read_clock\n"
        "    stp x4, x5, [x1]; mov x0, #0; ret\n"
        "1:  mov x8, #" NUMBER(SYS_clock_gettime) "; svc #0; ret\n"
        ".Lgettimeofday:\n"
        "    cbz x0, 1f; cbnz x1, 1f\n"
        "    mov x2, #1\n"
        "    read_clock\n"
        "    mov x6, #1000; udiv x5, x5, x6\n"
        "    stp x4, x5, [x0]; mov x0, #0; ret\n"
        "1:  mov x8, #" NUMBER(SYS_gettimeofday) "; svc #0; ret\n"
        ".Lgetrandom:\n"
        "    mov x8, #" NUMBER(SYS_getrandom) "; svc #0; ret\n"
        ".Lend:\n"
        ".balign 8\n"
        ".globl tc_warp_code_table; .hidden tc_warp_code_table\n"
        "tc_warp_code_table:\n"
        "    .quad .Lclock_gettime - .Lcode, .Lgettimeofday - .Lcode, 0, 0, .Lgetrandom - .Lcode, .Lend - .Lcode\n"
        ".popsection");
/* clang-format on */
extern const uint8_t tc_warp_code[] __attribute__((visibility("hidden")));
extern const uint64_t tc_warp_code_table[ENTRY_COUNT + 1] __attribute__((visibility("hidden")));

const struct tc_warp_processor tc_warp_processor = {
    .elf_machine = EM_AARCH64,
    .version = "LINUX_2.6.39",
    .version_hash = 0x75fcb89,
    .names = {[ENTRY_CLOCK_GETTIME] = "__kernel_clock_gettime",
              [ENTRY_GETTIMEOFDAY] = "__kernel_gettimeofday",
              [ENTRY_GETRANDOM] = "__kernel_getrandom"},
    .code = tc_warp_code,
    .entries = tc_warp_code_table,
    /* The identification registers would show the random number generator, too, and the kind of the core. */
    .hidden_features = {HWCAP_CPUID, HWCAP2_RNG},
    .go_locals_offset = 8,
};

/* A function may be only one instruction long. It therefore branches to a longer jump, which takes the place of a
 * section header of the vDSO. Only debuggers read those. */
bool tc_warp_divert_function(const struct tc_warp_thread *t, enum tc_warp_entry entry, const void *function,
                             uint64_t target)
{
    const Elf64_Ehdr *header = tc_warp_pointer(getauxval(AT_SYSINFO_EHDR));
    const uint32_t jump[] = {LOAD_TARGET_CODE, JUMP_CODE, (uint32_t)target, (uint32_t)(target >> 32)};
    const uint64_t room = (uintptr_t)header + header->e_shoff + entry * sizeof jump;
    if (header->e_shnum * sizeof(Elf64_Shdr) < ENTRY_COUNT * sizeof jump) {
        errno = ENOSPC;
        return false;
    }
    const uint32_t first = *(const uint32_t *)function;
    uint64_t place = (uintptr_t)function;
    if (first == LANDING_CODE || first == SIGN_RETURN_CODE) {
        if (!tc_warp_poke_code(t, place, &(uint32_t){LANDING_CODE}, INSTRUCTION_BYTES))
            return false;
        place += INSTRUCTION_BYTES;
    }
    const uint32_t branch = BRANCH_CODE | ((room - place) / INSTRUCTION_BYTES & BRANCH_DISTANCE);
    return tc_warp_poke_code(t, room, jump, sizeof jump) && tc_warp_poke_code(t, place, &branch, sizeof branch);
}

/* ---- registers ---- */

static struct user_regs_struct *get_registers(const struct tc_warp_thread *t)
{
    return &((struct registers *)t->registers)->user;
}

/* False also if the set is shorter than `size`, as that of a 32-bit program is. */
static bool read_set(const struct tc_warp_thread *t, long set, void *out, size_t size)
{
    struct iovec part = {out, size};
    return ptrace(PTRACE_GETREGSET, t->tid, set, &part) == 0 && part.iov_len == size;
}

/* The registers beyond `size` keep their values. */
static bool write_set(const struct tc_warp_thread *t, long set, const void *values, size_t size)
{
    return ptrace(PTRACE_SETREGSET, t->tid, set, &(struct iovec){(void *)values, size}) == 0;
}

static bool write_registers(const struct tc_warp_thread *t)
{
    return write_set(t, NT_PRSTATUS, get_registers(t), sizeof(struct user_regs_struct));
}

static void cancel_call(const struct tc_warp_thread *t)
{
    (void)write_set(t, NT_ARM_SYSTEM_CALL, &(int){NO_CALL}, sizeof(int));
}

/* It reads an aligned word, since the instruction may be the last of its mapping. */
static uint32_t read_instruction(const struct tc_warp_thread *t, uint64_t place)
{
    const uint64_t offset = place % sizeof(long);
    return (uint32_t)((uint64_t)ptrace(PTRACE_PEEKTEXT, t->tid, place - offset, 0) >> offset * CHAR_BIT);
}

long tc_warp_read_registers(struct tc_warp_thread *t)
{
    struct registers *r = (struct registers *)t->registers;
    int number = NO_CALL;
    r->is_native = read_set(t, NT_PRSTATUS, &r->user, sizeof r->user);
    (void)read_set(t, NT_ARM_SYSTEM_CALL, &number, sizeof number);
    return number;
}

/* Before this stop, the kernel has forgotten the call. It has set the thread back if it restarts the call by itself.
 * Otherwise EINTR has overwritten the first argument. */
long tc_warp_rewind_call(struct tc_warp_thread *t)
{
    struct user_regs_struct *r = get_registers(t);
    tc_warp_read_registers(t);
    if (!tc_warp_is_native(t))
        return NO_CALL;
    if ((long)r->regs[0] == -EINTR && read_instruction(t, r->pc - INSTRUCTION_BYTES) == SYSCALL_CODE) {
        r->regs[0] = t->blocked_argument;
        r->pc -= INSTRUCTION_BYTES;
    }
    if (read_instruction(t, r->pc) != SYSCALL_CODE || !write_registers(t))
        return NO_CALL;
    memcpy(t->args, r->regs, sizeof t->args);
    return (int)r->regs[NUMBER_REGISTER];
}

uint64_t tc_warp_stack(const struct tc_warp_thread *t)
{
    return get_registers(t)->sp;
}

void tc_warp_set_stack(struct tc_warp_thread *t, uint64_t address)
{
    get_registers(t)->sp = address;
    (void)write_registers(t);
}

uint64_t tc_warp_place(const struct tc_warp_thread *t)
{
    return get_registers(t)->pc;
}

bool tc_warp_set_breakpoint(const struct tc_warp_thread *t, uint64_t place, long code)
{
    return read_instruction(t, place) == (uint32_t)code &&
           tc_warp_poke_code(t, place, &(uint32_t){BREAKPOINT_CODE}, INSTRUCTION_BYTES);
}

bool tc_warp_clear_breakpoint(struct tc_warp_thread *t, uint64_t place, long code, bool has_trapped)
{
    struct user_regs_struct *r = get_registers(t);
    if (read_instruction(t, place) == BREAKPOINT_CODE)
        (void)tc_warp_poke_code(t, place, &(uint32_t){(uint32_t)code}, INSTRUCTION_BYTES);
    return has_trapped && read_set(t, NT_PRSTATUS, r, sizeof *r) && r->pc == place;
}

bool tc_warp_is_native(const struct tc_warp_thread *t)
{
    return ((const struct registers *)t->registers)->is_native;
}

long tc_warp_get_result(const struct tc_warp_thread *t)
{
    return (long)get_registers(t)->regs[0];
}

void tc_warp_set_result(struct tc_warp_thread *t, long result, bool skips)
{
    get_registers(t)->regs[0] = (uint64_t)result;
    (void)write_set(t, NT_PRSTATUS, &result, sizeof result);
    if (skips)
        cancel_call(t);
}

long tc_warp_inject(struct tc_warp_thread *t, long number, const uint64_t args[static 4])
{
    struct user_regs_struct r = *get_registers(t);
    memcpy(r.regs, args, 4 * sizeof *args);
    r.regs[NUMBER_REGISTER] = (uint64_t)number;
    (void)write_set(t, NT_PRSTATUS, &r, sizeof r);
    tc_warp_execute_call(t, SYSCALL_CODE);
    const long result = read_set(t, NT_PRSTATUS, &r, sizeof r) ? (long)r.regs[0] : -ESRCH;
    (void)write_registers(t);
    cancel_call(t); /* else the kernel would take the restored x0 for the call's result */
    return result;
}

/* ldxr, stxr and their relatives, for one register or a pair. */
static bool is_exclusive(uint32_t code)
{
    return (code & 0x3fa00000U) == 0x08000000U || (code & 0xbfa00000U) == 0x88200000U;
}

uint64_t tc_warp_hash_state(const struct tc_warp_thread *t, bool deeply)
{
    struct {
        struct user_regs_struct r;
        struct user_fpsimd_struct vector;
        uint8_t stack[512];
    } state = {.r = *get_registers(t)};
    const uint32_t code = read_instruction(t, state.r.pc);
    /* Any stop makes the next exclusive store fail, so its retries would look like a loop that waits. */
    if (!tc_warp_is_native(t) || code == SYSCALL_CODE || is_exclusive(code))
        return 0;
    state.r.pstate &= CONDITION_FLAGS;
    if (deeply) {
        (void)read_set(t, NT_PRFPREG, &state.vector, sizeof state.vector);
        (void)tc_warp_peek(t, state.r.sp, state.stack, sizeof state.stack);
    }
    const struct tc_slice bytes = {(const uint8_t *)&state, deeply ? sizeof state : sizeof state.r};
    return tc_random_mix_bytes(1, bytes) | 1;
}

/* ---- the counter register, and features ---- */

void tc_warp_trap_instructions(bool is_scheduler)
{
    if (!is_scheduler)
        prctl(PR_SET_TSC, PR_TSC_SIGSEGV, 0, 0, 0);
}

void tc_warp_hide_features(struct tc_warp_thread *t)
{
    /* The kernel has drawn keys for pointer authentication, which show in every return address on the stack. */
    uint64_t keys[8], random = ~t->process->seed;
    for (size_t i = 0; i < COUNT(keys); i++)
        keys[i] = tc_warp_draw(&random);
    (void)write_set(t, NT_ARM_PACA_KEYS, keys, sizeof keys);
    (void)write_set(t, NT_ARM_PACG_KEYS, keys, 2 * sizeof *keys);
    /* Linux 6.12 and later can trap the counter, but only until the next exec. */
    if (tc_warp_inject(t, SYS_prctl, (uint64_t[4]){PR_SET_TSC, PR_TSC_SIGSEGV}) < 0)
        tc_warp_count_real_counter(t);
}

uint64_t tc_warp_hash_processor(void)
{
    return tc_random_mix(tc_random_mix(getauxval(AT_HWCAP), getauxval(AT_HWCAP2)), getauxval(AT_PAGESZ));
}

bool tc_warp_emulate_instruction(struct tc_warp_thread *t)
{
    struct user_regs_struct *r = get_registers(t);
    const uint32_t code = read_instruction(t, r->pc), target = code & MRS_TARGET;
    const bool is_frequency = (code & ~MRS_TARGET) == MRS_CNTFRQ;
    if (!tc_warp_is_native(t) || (!is_frequency && !tc_warp_is_counter_read(code)))
        return false;
    if (target < COUNT(r->regs)) /* else it is the zero register */
        r->regs[target] = is_frequency ? SECOND_NS : tc_warp_read_counter(t);
    r->pc += INSTRUCTION_BYTES;
    return write_registers(t);
}

#endif
