/* processor.h for x86-64: registers, the code of the vDSO, and instructions that are emulated. */
#include "internal.h"

#ifdef __x86_64__

#include <asm/prctl.h>
#include <cpuid.h>
#include <elf.h>
#include <errno.h>
#include <stddef.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/user.h>
#include <ucontext.h>
#include <unistd.h>

#define NATIVE_SEGMENT  0x33
#define SYSCALL_CODE    0x050f
#define PUSHF_CODE      0x9c
#define POPF_CODE       0x9d
#define BREAKPOINT_CODE 0xcc
#define TRACE_FLAGS     0x10100 /* TF and RF, which stepping sets */
#define RED_ZONE        128

_Static_assert(sizeof(struct user_regs_struct) <= sizeof((struct tc_warp_thread *)0)->registers, "room for registers");

/* ---- the vDSO ---- */

/* .Lread: the clock %ecx (0: monotonic, 1: wall) as seconds in %rax and nanoseconds in %rdx, with the carry flag set;
 * without it the caller makes the system call. So it does for the clocks of processor time. */
/* clang-format off */
__asm__(".pushsection .rodata\n"
        "tc_warp_code:\n"
        ".Lread: lea tc_warp_code-" NUMBER(CODE_OFFSET) "(%rip), %r8\n"
        "    mov 16(%r8), %rax; cmp 24(%r8), %rax; jae 1f\n"
        "    incq 16(%r8); imul 32(%r8), %rax; add (%r8,%rcx,8), %rax\n"
        "    xor %edx, %edx; mov $1000000000, %ecx; div %rcx; stc\n"
        "1:  ret\n"
        "tc_warp_code_clock_gettime:\n"
        "    cmp $11, %edi; ja 1f\n"
        "    mov $0x40c, %eax; bt %edi, %eax; jc 1f\n"
        "    xor %ecx, %ecx; mov $0x921, %eax; bt %edi, %eax; setc %cl\n"
        "    call .Lread; jnc 1f\n"
        "    mov %rax, (%rsi); mov %rdx, 8(%rsi); xor %eax, %eax; ret\n"
        "1:  mov $" NUMBER(SYS_clock_gettime) ", %eax; syscall; ret\n"
        "tc_warp_code_gettimeofday:\n"
        "    test %rdi, %rdi; jz 1f; test %rsi, %rsi; jnz 1f\n"
        "    mov $1, %ecx; call .Lread; jnc 1f\n"
        "    mov %rax, (%rdi); mov %edx, %eax; xor %edx, %edx; mov $1000, %ecx; div %ecx\n"
        "    mov %rax, 8(%rdi); xor %eax, %eax; ret\n"
        "1:  mov $" NUMBER(SYS_gettimeofday) ", %eax; syscall; ret\n"
        "tc_warp_code_time:\n"
        "    mov $1, %ecx; call .Lread; jnc 1f\n"
        "    test %rdi, %rdi; jz 2f; mov %rax, (%rdi)\n"
        "2:  ret\n"
        "1:  mov $" NUMBER(SYS_time) ", %eax; syscall; ret\n"
        "tc_warp_code_getcpu:\n"
        "    xor %eax, %eax; test %rdi, %rdi; jz 1f; mov %eax, (%rdi)\n"
        "1:  test %rsi, %rsi; jz 2f; mov %eax, (%rsi)\n"
        "2:  ret\n"
        "tc_warp_code_getrandom:\n"
        "    mov $" NUMBER(SYS_getrandom) ", %eax; syscall; ret\n"
        "tc_warp_code_end:\n"
        ".balign 8\n"
        ".globl tc_warp_code_table; .hidden tc_warp_code_table\n"
        "tc_warp_code_table:\n"
        "    .quad tc_warp_code_clock_gettime - tc_warp_code, tc_warp_code_gettimeofday - tc_warp_code\n"
        "    .quad tc_warp_code_time - tc_warp_code, tc_warp_code_getcpu - tc_warp_code\n"
        "    .quad tc_warp_code_getrandom - tc_warp_code, tc_warp_code_end - tc_warp_code\n"
        ".globl tc_warp_code; .hidden tc_warp_code\n"
        ".popsection");
/* clang-format on */
extern const uint8_t tc_warp_code[] __attribute__((visibility("hidden")));
extern const uint64_t tc_warp_code_table[ENTRY_COUNT + 1] __attribute__((visibility("hidden")));

const struct tc_warp_processor tc_warp_processor = {
    .elf_machine = EM_X86_64,
    .version = "LINUX_2.6",
    .version_hash = 0x3ae75f6,
    .names = {"__vdso_clock_gettime", "__vdso_gettimeofday", "__vdso_time", "__vdso_getcpu", "__vdso_getrandom"},
    .code = tc_warp_code,
    .entries = tc_warp_code_table,
    .has_shortcuts = true,
};

bool tc_warp_divert_function(const struct tc_warp_thread *t, enum tc_warp_entry entry, const void *function,
                             uint64_t target)
{
    uint8_t jump[12] = {0x48, 0xb8, [10] = 0xff, 0xe0}; /* movabs $target, %rax; jmp *%rax */
    memcpy(jump + 2, &target, sizeof target);
    return tc_warp_poke_code(t, (uintptr_t)function, jump, sizeof jump);
}

/* ---- registers ---- */

static struct user_regs_struct *get_registers(const struct tc_warp_thread *t)
{
    return (struct user_regs_struct *)t->registers;
}

long tc_warp_read_registers(struct tc_warp_thread *t)
{
    struct user_regs_struct *r = get_registers(t);
    if (ptrace(PTRACE_GETREGS, t->tid, 0, r))
        return -1;
    memcpy(t->args, (uint64_t[]){r->rdi, r->rsi, r->rdx, r->r10, r->r8, r->r9}, sizeof t->args);
    return (long)r->orig_rax;
}

long tc_warp_rewind_call(struct tc_warp_thread *t)
{
    const long number = tc_warp_read_registers(t);
    return number >= 0 && tc_warp_would_block(t) ? number : -1;
}

uint64_t tc_warp_stack(const struct tc_warp_thread *t)
{
    return get_registers(t)->rsp;
}

void tc_warp_set_stack(struct tc_warp_thread *t, uint64_t address)
{
    get_registers(t)->rsp = address;
    ptrace(PTRACE_POKEUSER, t->tid, offsetof(struct user_regs_struct, rsp), address);
}

uint64_t tc_warp_place(const struct tc_warp_thread *t)
{
    return get_registers(t)->rip;
}

bool tc_warp_set_breakpoint(const struct tc_warp_thread *t, uint64_t place, long code)
{
    return ptrace(PTRACE_PEEKTEXT, t->tid, place, 0) == code &&
           ptrace(PTRACE_POKETEXT, t->tid, place, (code & ~0xffL) | BREAKPOINT_CODE) == 0;
}

bool tc_warp_clear_breakpoint(struct tc_warp_thread *t, uint64_t place, long code, bool has_trapped)
{
    struct user_regs_struct *r = get_registers(t);
    ptrace(PTRACE_POKETEXT, t->tid, place, code);
    if (!has_trapped || ptrace(PTRACE_GETREGS, t->tid, 0, r) || r->rip != place + 1)
        return false;
    r->rip = place;
    return ptrace(PTRACE_POKEUSER, t->tid, offsetof(struct user_regs_struct, rip), place) == 0;
}

bool tc_warp_is_native(const struct tc_warp_thread *t)
{
    return get_registers(t)->cs == NATIVE_SEGMENT;
}

long tc_warp_get_result(const struct tc_warp_thread *t)
{
    return (long)get_registers(t)->rax;
}

void tc_warp_set_result(struct tc_warp_thread *t, long result, bool skips)
{
    get_registers(t)->rax = (uint64_t)result;
    ptrace(PTRACE_POKEUSER, t->tid, offsetof(struct user_regs_struct, rax), result);
    if (skips)
        ptrace(PTRACE_POKEUSER, t->tid, offsetof(struct user_regs_struct, orig_rax), -1L);
}

long tc_warp_inject(struct tc_warp_thread *t, long number, const uint64_t args[static 4])
{
    const struct user_regs_struct *saved = get_registers(t);
    struct user_regs_struct r = *saved;
    r.rax = (uint64_t)number;
    r.orig_rax = UINT64_MAX;
    r.rdi = args[0], r.rsi = args[1], r.rdx = args[2], r.r10 = args[3];
    ptrace(PTRACE_SETREGS, t->tid, 0, &r);
    tc_warp_execute_call(t, SYSCALL_CODE);
    const long result = ptrace(PTRACE_GETREGS, t->tid, 0, &r) ? -ESRCH : (long)r.rax;
    ptrace(PTRACE_SETREGS, t->tid, 0, saved);
    return result;
}

uint64_t tc_warp_hash_state(const struct tc_warp_thread *t, bool deeply)
{
    struct {
        struct user_regs_struct r;
        struct user_fpregs_struct vector;
        uint8_t stack[RED_ZONE + 512];
    } state = {.r = *get_registers(t)};
    const long code = ptrace(PTRACE_PEEKTEXT, t->tid, state.r.rip, 0);
    /* A step over pushf or popf would leave the trap flag with the program, which then ends by SIGTRAP. */
    if ((code & 0xffff) == SYSCALL_CODE || (code & 0xff) == PUSHF_CODE || (code & 0xff) == POPF_CODE)
        return 0;
    state.r.eflags &= ~(uint64_t)TRACE_FLAGS;
    state.r.orig_rax = 0;
    if (deeply) {
        ptrace(PTRACE_GETFPREGS, t->tid, 0, &state.vector);
        (void)tc_warp_peek(t, state.r.rsp - RED_ZONE, state.stack, sizeof state.stack);
    }
    return tc_random_mix_bytes(1, (struct tc_slice){(const uint8_t *)&state, deeply ? sizeof state : sizeof state.r}) |
           1;
}

/* ---- rdtsc and cpuid ---- */

static void set_traps(bool are_on)
{
    prctl(PR_SET_TSC, are_on ? PR_TSC_SIGSEGV : PR_TSC_ENABLE, 0, 0, 0);
    syscall(SYS_arch_prctl, ARCH_SET_CPUID, !are_on);
}

/* The length of the instruction, if it is cpuid (which `is_cpuid` tells), rdtsc or rdtscp; else 0. */
static int decode(uint32_t code, bool *is_cpuid)
{
    *is_cpuid = (code & 0xffff) == 0xa20f;
    return *is_cpuid || (code & 0xffff) == 0x310f ? 2 : (code & 0xffffff) == 0xf9010f ? 3 : 0;
}

static struct sigaction other_faults;

/* Executes these instructions for the scheduler itself and its libraries. */
static void handle_own_fault(int number, siginfo_t *info, void *context)
{
    greg_t *r = ((ucontext_t *)context)->uc_mcontext.gregs;
    uint32_t code = 0, value[4] = {0};
    bool is_cpuid = false;
    if (info->si_code == SI_KERNEL)
        memcpy(&code, tc_warp_pointer((uint64_t)r[REG_RIP]), 3);
    const int length = decode(code, &is_cpuid);
    set_traps(false);
    if (length == 0) { /* the fault occurs again */
        sigaction(SIGSEGV, &other_faults, NULL);
        return;
    }
    if (is_cpuid) {
        __cpuid_count((uint32_t)r[REG_RAX], (uint32_t)r[REG_RCX], value[0], value[1], value[2], value[3]);
        r[REG_RBX] = value[1];
    } else {
        __asm__ volatile("rdtsc" : "=a"(value[0]), "=d"(value[3]));
    }
    set_traps(true);
    r[REG_RAX] = value[0], r[REG_RDX] = value[3];
    r[REG_RCX] = is_cpuid || length == 3 ? value[2] : r[REG_RCX];
    r[REG_RIP] += length;
}

/* In a virtual machine, a switch between a process with these traps and one without costs more than all the rest of a
 * trapped call. So the scheduler has them, too. */
void tc_warp_trap_instructions(bool is_scheduler)
{
    if (is_scheduler)
        sigaction(SIGSEGV, &(struct sigaction){.sa_sigaction = handle_own_fault, .sa_flags = SA_SIGINFO},
                  &other_faults);
    set_traps(true);
}

/* Some processors cannot: programs then see that rdrand exists. */
void tc_warp_hide_features(struct tc_warp_thread *t)
{
    (void)tc_warp_inject(t, SYS_arch_prctl, (uint64_t[4]){ARCH_SET_CPUID, 0});
}

/* cpuid without rdrand, rdseed, rdpid and the number of the core. Answers are kept, as a hypervisor takes long. */
static const uint32_t *read_features(uint32_t leaf, uint32_t subleaf)
{
    static struct {
        uint32_t leaf, subleaf, value[4];
        bool is_known;
    } known[256], *entry;
    entry = &known[tc_random_mix(leaf, subleaf) % COUNT(known)];
    uint32_t *value = entry->value;
    if (entry->is_known && entry->leaf == leaf && entry->subleaf == subleaf)
        return value;
    entry->is_known = true, entry->leaf = leaf, entry->subleaf = subleaf;
    __cpuid_count(leaf, subleaf, value[0], value[1], value[2], value[3]);
    if (leaf == 1)
        value[1] &= 0x00ffffff, value[2] &= ~(uint32_t)bit_RDRND;
    if (leaf == 7 && subleaf == 0)
        value[1] &= ~(uint32_t)bit_RDSEED, value[2] &= ~(uint32_t)bit_RDPID;
    if (leaf == 0xb || leaf == 0x1f || leaf == 0x80000026)
        value[3] = 0;
    if (leaf == 0x8000001e)
        value[0] = value[2] = 0, value[1] &= 0xff00;
    return value;
}

uint64_t tc_warp_hash_processor(void)
{
    const uint64_t hash = tc_random_mix_bytes(1, (struct tc_slice){(const uint8_t *)read_features(1, 0), 16});
    return tc_random_mix_bytes(hash, (struct tc_slice){(const uint8_t *)read_features(7, 0), 16});
}

bool tc_warp_emulate_instruction(struct tc_warp_thread *t)
{
    struct user_regs_struct *r = get_registers(t);
    const long code = ptrace(PTRACE_PEEKTEXT, t->tid, r->rip, 0);
    bool is_cpuid;
    const int length = decode((uint32_t)code, &is_cpuid);
    if (length == 0)
        return false;
    if (is_cpuid) {
        const uint32_t *value = read_features((uint32_t)r->rax, (uint32_t)r->rcx);
        r->rax = value[0], r->rbx = value[1], r->rcx = value[2], r->rdx = value[3];
    } else {
        const uint64_t ticks = tc_warp_read_counter(t);
        r->rax = (uint32_t)ticks, r->rdx = ticks >> 32, r->rcx = length == 3 ? 0 : r->rcx;
    }
    r->rip += (uint64_t)length;
    return ptrace(PTRACE_SETREGS, t->tid, 0, r) == 0;
}

#endif
