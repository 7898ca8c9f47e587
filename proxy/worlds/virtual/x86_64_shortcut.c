/* The routine of shortcuts (shortcut.h), and the jumps that lead to it. */
#include "shortcut.h"

#include <stdlib.h>

#ifdef __x86_64__

#include <errno.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stddef.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#define SYSCALL_BYTES 2
#define JUMP_BYTES    5

#define AT(member)     (SHORTCUT_ADDRESS + SHORTCUT_STATE + offsetof(struct tc_warp_shortcuts, member))
#define SET(name, ...) __asm__(".set .L" #name ", %c0" : : "i"(__VA_ARGS__))

/* clang-format off */
/* Saves the registers, and goes on at .Lwake, .Loption, .Lpoll or .Lfile, if the call may have a shortcut. */
#define ENTER_CODE \
    "    mov .Lcalls, %%r11; cmp .Lcalls_max, %%r11; jae .Lleave\n" \
    "    cmpq $0, .Lsite; jne .Lleave\n" \
    "    cmpq $.Lused_max, .Lused; ja .Lleave\n" \
    "    mov %%rcx, .Lsite; mov %%rax, .Lsaved; mov %%rdi, .Lsaved+8; mov %%rsi, .Lsaved+16\n" \
    "    mov %%rdx, .Lsaved+24; mov %%r10, .Lsaved+32; mov %%r8, .Lsaved+40; mov %%r9, .Lsaved+48\n" \
    "    movabs $" NUMBER(SHORTCUT_MARK) ", %%r9\n" \
    "    cmp $" NUMBER(SYS_futex) ", %%eax; je .Lwake\n" \
    "    cmp $" NUMBER(SYS_setsockopt) ", %%eax; je .Loption\n" \
    "    cmp $" NUMBER(SYS_poll) ", %%eax; je .Lpoll\n" \
    "    cmp $" NUMBER(SYS_write) ", %%eax; jbe .Lfile\n" /* or read */ \
    /* sendto and recvfrom, where they are write and read */ \
    "    test %%r8, %%r8; jnz .Ltrap\n" \
    "    cmp $" NUMBER(SYS_sendto) ", %%eax; jne 1f; test $~.Lsend_flags, %%r10d; jz .Lfile; jmp .Ltrap\n" \
    "1:  cmp $" NUMBER(SYS_recvfrom) ", %%eax; jne .Ltrap; test %%r10d, %%r10d; jnz .Ltrap\n"

static inline __attribute__((always_inline)) void set_constants(void)
{
    SET(calls, AT(calls));           SET(calls_max, AT(calls_max)); SET(used, AT(used));
    SET(sent, AT(sent));             SET(site, AT(site));           SET(may_wake, AT(may_wake));
    SET(may_send, AT(may_send));     SET(may_write, AT(may_write));
    SET(is_active, AT(is_active));   SET(saved, AT(saved));         SET(scratch, AT(scratch));
    SET(waiters, AT(waiters));       SET(journal, AT(journal));     SET(waiter_count, AT(waiter_count));
    SET(mode, AT(scratch) + offsetof(struct stat, st_mode));
    SET(entry_size, sizeof(struct tc_warp_journal_entry));
    SET(used_max, SHORTCUT_JOURNAL_BYTES - SHORTCUT_SEND_MAX - sizeof(struct tc_warp_journal_entry));
    SET(wake_private, FUTEX_WAKE_PRIVATE);
    SET(send_flags, MSG_DONTWAIT | MSG_NOSIGNAL);
    SET(tcp, IPPROTO_TCP);
}

/* The routine is entered with the registers of a system call and the address of its `syscall` in %rcx. It changes only
 * what that instruction may change, and uses no stack, since that of a goroutine has no room to spare. It is
 * assembled within a function, which must exist only once, for the sake of C's constants. */
__attribute__((noinline)) void tc_warp_copy_routine(uint8_t *code)
{
    const uint8_t *begin, *end;
    set_constants();
    __asm__ volatile(
        "lea .Lroutine(%%rip), %0; lea .Lroutine_end(%%rip), %1; jmp .Lroutine_end\n"
        ".Lroutine:\n" ENTER_CODE
        /* the type of the file goes to %r8d */
        ".Lfile: mov $" NUMBER(SYS_fstat) ", %%eax; mov $.Lscratch, %%esi; syscall; test %%eax, %%eax; jnz .Ltrap\n"
        "    mov .Lmode, %%r8d; and $" NUMBER(S_IFMT) ", %%r8d; mov .Lsaved, %%eax\n"
        "    cmp $" NUMBER(SYS_write) ", %%eax; jb .Lread; je .Lwrite\n"
        "    cmp $" NUMBER(S_IFSOCK) ", %%r8d; jne .Ltrap\n"
        "    cmp $" NUMBER(SYS_sendto) ", %%eax; je .Lsend\n"

        /* as tc_warp_on_read */
        ".Lread: cmp $" NUMBER(S_IFREG) ", %%r8d; je .Ldirect; cmp $" NUMBER(S_IFCHR) ", %%r8d; je .Ltrap\n"
        "    mov $" NUMBER(SYS_fcntl) ", %%eax; mov $" NUMBER(F_GETFL) ", %%esi; syscall\n"
        "    test $" NUMBER(O_NONBLOCK) ", %%eax; jz .Ltrap\n"
        "    cmp $" NUMBER(S_IFSOCK) ", %%r8d; jne .Ldirect; movb $1, .Lis_active\n"
        ".Ldirect: mov .Lsaved, %%rax; mov .Lsaved+8, %%rdi; mov .Lsaved+16, %%rsi; mov .Lsaved+24, %%rdx\n"
        "    mov .Lsaved+40, %%r8; syscall; jmp .Ldone\n"

        /* as tc_warp_on_write; a pipe must have room, and a reader */
        ".Lwrite: test %%r8d, %%r8d; jz .Ldirect; cmp $" NUMBER(S_IFSOCK) ", %%r8d; je .Lsend\n"
        "    cmp $" NUMBER(S_IFREG) ", %%r8d; jne 1f; cmpb $0, .Lmay_write; jne .Ldirect; jmp .Ltrap\n"
        "1:  cmp $" NUMBER(S_IFIFO) ", %%r8d; jne .Ltrap; cmp $" NUMBER(PIPE_BUF) ", %%rdx; ja .Ltrap\n"
        "    mov %%edi, .Lscratch; movl $" NUMBER(POLLOUT) ", .Lscratch+4\n"
        "    mov $" NUMBER(SYS_poll) ", %%eax; mov $.Lscratch, %%edi; mov $1, %%esi; xor %%edx, %%edx; syscall\n"
        "    cmpw $" NUMBER(POLLOUT) ", .Lscratch+6; je .Ldirect; jmp .Ltrap\n"

        /* as write_stream, except for standard output; the handler goes on from `sent` if not all has arrived */
        ".Lsend: cmp $2, %%edi; jbe .Ltrap; cmpb $0, .Lmay_send; je .Ltrap\n"
        "    dec %%rdx; cmp $" NUMBER(SHORTCUT_SEND_MAX) ", %%rdx; jae .Ltrap\n"
        "    movl $0, .Lscratch; movl $4, .Lscratch+4; mov $.Lscratch, %%r10d; mov $.Lscratch+4, %%r8d\n"
        "    mov $" NUMBER(SOL_SOCKET) ", %%esi; mov $" NUMBER(SO_PROTOCOL) ", %%edx\n"
        "    mov $" NUMBER(SYS_getsockopt) ", %%eax; syscall; cmpl $.Ltcp, .Lscratch; jne .Ltrap\n"
        "    mov .Lsaved+16, %%rsi; mov .Lsaved+24, %%rdx; mov $.Lsend_flags, %%r10d; xor %%r8d, %%r8d\n"
        "    mov $" NUMBER(SYS_sendto) ", %%eax; syscall; movb $1, .Lis_active; test %%rax, %%rax; jns 1f\n"
        "    cmp $-" NUMBER(EAGAIN) ", %%eax; je .Ltrap; cmp $-" NUMBER(EPIPE) ", %%eax; je .Ltrap\n"
        "    cmp $-" NUMBER(EFAULT) ", %%eax; je .Ltrap; jmp .Ldone\n"
        "1:  mov %%rax, .Lsent; cmp %%rax, %%rdx; jne .Ltrap\n"
        "    mov $" NUMBER(SYS_ioctl) ", %%eax; mov $" NUMBER(TIOCOUTQ) ", %%esi; mov $.Lscratch, %%edx; syscall\n"
        "    or .Lscratch, %%eax; jnz .Ltrap\n"
        "    movq $0, .Lsent; mov .Lsaved+16, %%rsi; mov .Lsaved+24, %%rcx; mov %%rcx, %%rax\n"
        /* adds %rcx bytes at %rsi, or the futex %rdi */
        ".Lappend: mov .Lused, %%rdx; mov %%rcx, .Ljournal(%%rdx); mov %%rdi, .Ljournal+8(%%rdx)\n"
        "    lea .Ljournal+.Lentry_size(%%rdx), %%rdi; rep movsb; sub $.Ljournal, %%rdi; mov %%rdi, .Lused\n"
        "    jmp .Ldone\n"

        /* as tc_warp_on_futex, for one thread of this process */
        ".Lwake: cmp $.Lwake_private, %%esi; jne .Ltrap; cmp $1, %%edx; jne .Ltrap; cmpb $0, .Lmay_wake; je .Ltrap\n"
        "    mov .Lwaiter_count, %%rcx; xor %%eax, %%eax\n"
        "1:  dec %%rcx; js .Ldone; cmp .Lwaiters(,%%rcx,8), %%rdi; jne 1b\n"
        "    movq $-1, .Lwaiters(,%%rcx,8); inc %%eax; xor %%ecx, %%ecx; jmp .Lappend\n"

        /* as tc_warp_on_poll, for one descriptor that is ready */
        ".Lpoll: cmp $1, %%esi; jne .Ltrap; xor %%edx, %%edx; syscall; test %%eax, %%eax; jg .Ldone; jmp .Ltrap\n"

        /* as tc_warp_on_tcp_option, for the three options of keep-alive */
        ".Loption: cmp $.Ltcp, %%esi; jne .Ltrap\n"
        "    sub $" NUMBER(TCP_KEEPIDLE) ", %%edx; cmp $2, %%edx; jbe .Ldirect; jmp .Ltrap\n"

        ".Ldone: incq .Lcalls; mov .Lsite, %%rcx; add $" NUMBER(SYSCALL_BYTES) ", %%rcx; jmp 1f\n"
        ".Ltrap: mov .Lsaved, %%rax; mov .Lsite, %%rcx\n"
        "1:  mov .Lsaved+8, %%rdi; mov .Lsaved+16, %%rsi; mov .Lsaved+24, %%rdx; mov .Lsaved+32, %%r10\n"
        "    mov .Lsaved+40, %%r8; mov .Lsaved+48, %%r9; movq $0, .Lsite\n"
        ".Lleave: jmp *%%rcx\n"
        ".Lroutine_end:"
        : "=r"(begin), "=r"(end));
    memcpy(code, begin, (size_t)(end - begin));
}
/* clang-format on */

/* Code cannot be decoded backwards, so only the sequences of known runtimes count. No jump leads into one. */
size_t tc_warp_count_displaced(const uint8_t before[static 8], long number)
{
    static const struct {
        size_t size;
        uint8_t code[DISPLACED_MAX];
    } known[] = {
        {6, {0x48, 0x89, 0xce, 0x48, 0x89, 0xdf}}, /* Go's Syscall6: mov %rcx, %rsi; mov %rbx, %rdi */
        {5, {0x4c, 0x8b, 0x4c, 0x24, 0x08}},       /* glibc's syscall: mov 8(%rsp), %r9 */
        {6, {0x8b, 0x7c, 0x24, 0x08, 0x31, 0xc0}}, /* glibc's read: mov 8(%rsp), %edi; xor %eax, %eax */
    };
    const uint8_t load[JUMP_BYTES] = {0xb8, (uint8_t)number, (uint8_t)(number >> 8)}; /* mov $number, %eax */
    const uint8_t previous = before[7 - JUMP_BYTES];
    for (size_t i = 0; i < COUNT(known); i++)
        if (memcmp(before + 8 - known[i].size, known[i].code, known[i].size) == 0)
            return known[i].size;
    /* After these bytes it might be the end of a longer instruction, which sets another register or memory. */
    const bool is_doubtful = previous >> 4 == 4 || (previous == 0x24 && before[6 - JUMP_BYTES] == 0x44);
    return !is_doubtful && memcmp(before + 8 - sizeof load, load, sizeof load) == 0 ? sizeof load : 0;
}

void tc_warp_write_trampoline(uint8_t code[static TRAMPOLINE_BYTES], struct tc_slice displaced, uint64_t site)
{
    /* movabs $site, %rcx; mov $SHORTCUT_ADDRESS, %r11d; jmp *%r11 */
    uint8_t jump[] = {0x48, 0xb9, [10] = 0x41, 0xbb, [16] = 0x41, 0xff, 0xe3};
    memcpy(jump + 2, &site, sizeof site);
    memcpy(jump + 12, &(uint32_t){SHORTCUT_ADDRESS}, sizeof(uint32_t));
    memset(code, 0, TRAMPOLINE_BYTES);
    memcpy(code, displaced.data, displaced.len);
    memcpy(code + displaced.len, jump, sizeof jump);
}

bool tc_warp_write_near_jump(uint8_t *code, size_t size, uint64_t site, uint64_t target)
{
    const int64_t distance = (int64_t)(target - (site - size + JUMP_BYTES));
    if (distance != (int32_t)distance)
        return false;
    code[0] = 0xe9;
    memcpy(code + 1, &(int32_t){(int32_t)distance}, sizeof(int32_t));
    return true;
}

uint64_t tc_warp_find_site(uint64_t place)
{
    return place - SYSCALL_BYTES;
}

#else

/* clang-format off */
void tc_warp_copy_routine(uint8_t *code) { abort(); }
size_t tc_warp_count_displaced(const uint8_t before[static 8], long number) { abort(); }
void tc_warp_write_trampoline(uint8_t code[static TRAMPOLINE_BYTES], struct tc_slice displaced, uint64_t site)
    { abort(); }
bool tc_warp_write_near_jump(uint8_t *code, size_t size, uint64_t site, uint64_t target) { abort(); }
uint64_t tc_warp_find_site(uint64_t place) { abort(); }
/* clang-format on */

#endif
