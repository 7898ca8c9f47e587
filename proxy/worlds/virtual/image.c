/* What a program gets at exec: our vDSO, which reads the scheduler's page, and seeded random bytes. The vDSO offers no
 * getrandom, so programs make the system call. */
#include "internal.h"

#include <dlfcn.h>
#include <elf.h>
#include <errno.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/ptrace.h>
#include <sys/shm.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define PART_BYTES    4096 /* of tc_warp.page, and of the library after it */
#define SYMBOLS       (1 + ENTRY_GETRANDOM)
#define LIBRARY       "linux-vdso.so.1"
#define BATCH_OPTION  "-Xbatch"
#define OPTION_OFFSET 2048 /* of that text in the page */
#define STACK_SKIP    1024 /* bytes below the stack pointer that may be in use */

/* A shared object in one segment, in which addresses are offsets. It follows the page. */
struct library {
    Elf64_Ehdr header;
    Elf64_Phdr segments[2];
    Elf64_Dyn dynamic[10];
    Elf64_Sym symbols[SYMBOLS];
    Elf64_Word hash[3 + SYMBOLS]; /* one bucket, and one chain through all symbols */
    struct version {
        Elf64_Verdef definition;
        Elf64_Verdaux name;
    } versions[2];
    Elf64_Half symbol_versions[SYMBOLS];
    char strings[128];
};
_Static_assert(PART_BYTES + sizeof(struct library) <= CODE_OFFSET, "the code follows the tables");

static int segment_id;
static size_t page_offset; /* of tc_warp.page in the segment, so that the library begins a page of the machine */

static Elf64_Word add_string(struct library *l, size_t *used, const char *text)
{
    const size_t at = *used;
    memcpy(l->strings + at, text, strlen(text) + 1);
    *used += strlen(text) + 1;
    return (Elf64_Word)at;
}

static void write_library(struct library *l)
{
    const struct tc_warp_processor *processor = &tc_warp_processor;
    const Elf64_Word library = 1, version = library + sizeof LIBRARY;
    size_t used = version;
    *l = (struct library){
        .header = {.e_ident = {ELFMAG0, ELFMAG1, ELFMAG2, ELFMAG3, ELFCLASS64, ELFDATA2LSB, EV_CURRENT},
                   .e_type = ET_DYN,
                   .e_machine = processor->elf_machine,
                   .e_version = EV_CURRENT,
                   .e_phoff = offsetof(struct library, segments),
                   .e_ehsize = sizeof l->header,
                   .e_phentsize = sizeof *l->segments,
                   .e_phnum = COUNT(l->segments),
                   .e_shentsize = sizeof(Elf64_Shdr)},
        .segments = {{PT_LOAD, PF_R | PF_X, 0, 0, 0, PART_BYTES, PART_BYTES, PART_BYTES},
                     {PT_DYNAMIC, PF_R, offsetof(struct library, dynamic), offsetof(struct library, dynamic),
                      offsetof(struct library, dynamic), sizeof l->dynamic, sizeof l->dynamic, 8}},
        .dynamic = {{DT_SONAME, {library}},
                    {DT_HASH, {offsetof(struct library, hash)}},
                    {DT_STRTAB, {offsetof(struct library, strings)}},
                    {DT_SYMTAB, {offsetof(struct library, symbols)}},
                    {DT_STRSZ, {sizeof l->strings}},
                    {DT_SYMENT, {sizeof *l->symbols}},
                    {DT_VERDEF, {offsetof(struct library, versions)}},
                    {DT_VERDEFNUM, {COUNT(l->versions)}},
                    {DT_VERSYM, {offsetof(struct library, symbol_versions)}}},
        .hash = {1, SYMBOLS},
        .versions = {{{1, VER_FLG_BASE, 1, 1, 0, sizeof(Elf64_Verdef), sizeof(struct version)}, {library, 0}},
                     {{1, 0, 2, 1, processor->version_hash, sizeof(Elf64_Verdef), 0}, {version, 0}}},
        .strings = "\0" LIBRARY};
    (void)add_string(l, &used, processor->version);
    for (Elf64_Word i = 1; i < SYMBOLS && processor->names[i - 1]; i++) {
        l->symbols[i] = (Elf64_Sym){.st_name = add_string(l, &used, processor->names[i - 1]),
                                    .st_info = ELF64_ST_INFO(STB_GLOBAL, STT_FUNC),
                                    .st_shndx = 1,
                                    .st_value = CODE_OFFSET - PART_BYTES + processor->entries[i - 1]};
        l->hash[2] = i;
        l->hash[3 + i] = i - 1;
        l->symbol_versions[i] = 2;
    }
}

/* System V shared memory, since a program can attach it by one call and without a descriptor. It belongs to the run's
 * IPC namespace. */
int tc_warp_make_vdso(struct tc_error *err)
{
    page_offset = (size_t)sysconf(_SC_PAGESIZE) - PART_BYTES;
    segment_id = shmget(IPC_PRIVATE, page_offset + (size_t)2 * PART_BYTES, IPC_CREAT | 0777);
    uint8_t *memory = shmat(segment_id, NULL, SHM_EXEC);
    if ((intptr_t)memory == -1)
        return tc_error_set(err, TC_EPERMISSION, "virtual time needs executable shared memory: %s", strerror(errno));
    memory += page_offset;
    tc_warp.page = (struct tc_warp_page *)(void *)memory;
    memcpy(memory + OPTION_OFFSET, BATCH_OPTION, sizeof BATCH_OPTION);
    memcpy(memory + CODE_OFFSET, tc_warp_processor.code, tc_warp_processor.entries[ENTRY_COUNT]);
    __builtin___clear_cache((char *)memory + CODE_OFFSET, (char *)memory + SPARE_OFFSET);
    write_library((struct library *)(void *)(memory + PART_BYTES));
    return 0;
}

/* The host is a fork of the scheduler, so all addresses are the same. */
void tc_warp_redirect_vdso(struct tc_warp_thread *t)
{
    void *kernels = dlopen(LIBRARY, RTLD_LAZY | RTLD_NOLOAD);
    for (enum tc_warp_entry i = 0; kernels && i < ENTRY_COUNT; i++) {
        const char *name = tc_warp_processor.names[i];
        const void *function = name && i != ENTRY_GETCPU ? dlsym(kernels, name) : NULL;
        const uint64_t target = (uintptr_t)tc_warp.page + CODE_OFFSET + tc_warp_processor.entries[i];
        if (function && !tc_warp_divert_function(t, i, function, target))
            tc_warp_fail(TC_EPERMISSION, "virtual time cannot replace the kernel's vDSO: %s", strerror(errno));
    }
}

void tc_warp_execute_call(struct tc_warp_thread *t, uint32_t instruction)
{
    const uint64_t place = tc_warp_place(t);
    const long code = ptrace(PTRACE_PEEKTEXT, t->tid, place, 0);
    uint64_t mask = 0, all = UINT64_MAX;
    ptrace(PTRACE_GETSIGMASK, t->tid, sizeof mask, &mask);
    ptrace(PTRACE_SETSIGMASK, t->tid, sizeof all, &all);
    ptrace(PTRACE_POKETEXT, t->tid, place, (long)instruction);
    for (int stops = 0, status = 0; stops < 2 && t->state != DEAD && ptrace(PTRACE_SYSCALL, t->tid, 0, 0) == 0;) {
        while (tc_warp_next_event(&status) != t->tid)
            ;
        stops += WIFSTOPPED(status) && WSTOPSIG(status) == (SIGTRAP | 0x80);
    }
    ptrace(PTRACE_POKETEXT, t->tid, place, code);
    ptrace(PTRACE_SETSIGMASK, t->tid, sizeof mask, &mask);
}

/* The auxiliary vector follows the arguments and the environment on the stack. */
static uint64_t find_auxiliary_vector(const struct tc_warp_thread *t)
{
    uint64_t count = 0, entry = 0;
    (void)tc_warp_peek(t, tc_warp_stack(t), &count, sizeof count);
    uint64_t at = tc_warp_stack(t) + sizeof entry * (count + 2);
    while (tc_warp_peek(t, at, &entry, sizeof entry) && entry)
        at += sizeof entry;
    return at + sizeof entry;
}

/* A JVM interprets a hot loop until a thread of its compiler has had a turn, and a thread that computes does not end
 * its own. With BATCH_OPTION it waits for the compiler. The option comes first, so that the command's own can undo it,
 * and twice, since the stack must stay aligned. */
static void add_batch_option(struct tc_warp_thread *t, uint64_t page)
{
    char link[40], program[PATH_MAX] = "";
    uint64_t words[4]; /* the number of arguments, and the first ones */
    snprintf(link, sizeof link, "/proc/%d/exe", (int)t->tid);
    const char *name = readlink(link, program, sizeof program - 1) > 0 ? strrchr(program, '/') : NULL;
    if (!name || strcmp(name, "/java") != 0 || !tc_warp_peek(t, tc_warp_stack(t), words, 2 * sizeof *words) ||
        !words[0])
        return;
    const uint64_t stack = tc_warp_stack(t) - 2 * sizeof *words;
    words[0] += 2;
    words[2] = words[3] = page + OPTION_OFFSET;
    if (tc_warp_poke(t, stack, words, sizeof words))
        tc_warp_set_stack(t, stack);
}

void tc_warp_prepare_image(struct tc_warp_thread *t)
{
    struct tc_warp_process *p = t->process;
    int status;
    tc_warp_read_proc(t->tid, "comm", p->name, sizeof p->name);
    p->name[strcspn(p->name, "\n")] = '\0';
    ptrace(PTRACE_SYSCALL, t->tid, 0, 0); /* out of execve */
    while (tc_warp_next_event(&status) != t->tid)
        ;
    if (t->state == DEAD)
        return;
    tc_warp_read_registers(t);
    tc_warp_record_program(t);
    if (!tc_warp_is_native(t)) {
        tc_warp_count_unemulated(p, "a 32-bit program");
        return;
    }
    const long segment = tc_warp_inject(t, SYS_shmat, (uint64_t[4]){(uint64_t)segment_id, 0, SHM_EXEC});
    const long page = segment < 0 ? segment : segment + (long)page_offset;
    if (page > 0)
        tc_warp_attach_shortcuts(t, (uint64_t)page);
    /* Without a vDSO the program makes system calls, which only takes longer. */
    const Elf64_auxv_t vdso = {page < 0 ? AT_IGNORE : AT_SYSINFO_EHDR, {(uint64_t)page + PART_BYTES}};
    Elf64_auxv_t entry;
    for (uint64_t at = find_auxiliary_vector(t); tc_warp_peek(t, at, &entry, sizeof entry) && entry.a_type;
         at += sizeof entry) {
        if (entry.a_type == AT_SYSINFO_EHDR)
            (void)tc_warp_poke(t, at, &vdso, sizeof vdso);
        if (entry.a_type == AT_RANDOM) /* Go seeds `select` and the order of maps from it */
            (void)tc_warp_poke_random(t, entry.a_un.a_val, 16);
        if (entry.a_type == AT_HWCAP || entry.a_type == AT_HWCAP2) {
            entry.a_un.a_val &= ~tc_warp_processor.hidden_features[entry.a_type == AT_HWCAP2];
            (void)tc_warp_poke(t, at, &entry, sizeof entry);
        }
    }
    if (page > 0)
        add_batch_option(t, (uint64_t)page);
    tc_warp_hide_features(t);
}

/* ---- instructions that fault ---- */

enum tc_warp_next tc_warp_on_sigaction(struct tc_warp_thread *t)
{
    if (t->args[1])
        (void)tc_warp_peek(t, t->args[1], t->process->segv_action, sizeof t->process->segv_action);
    return GO_ON;
}

/* A fault while SIGSEGV is blocked makes the kernel unblock it and remove its handler, which Go and the JVM need. */
static void restore_handler(struct tc_warp_thread *t)
{
    const struct tc_warp_process *p = t->process;
    const uint64_t at = tc_warp_stack(t) - STACK_SKIP;
    uint64_t saved[COUNT(p->segv_action)];
    char status[4096];
    if (p->segv_action[0] <= (uintptr_t)SIG_IGN)
        return;
    tc_warp_read_proc(t->tid, "status", status, sizeof status);
    if (tc_warp_signal_set(status, "SigCgt:") & BIT(SIGSEGV) || !tc_warp_peek(t, at, saved, sizeof saved))
        return;
    const uint64_t mask = tc_warp_signal_set(status, "SigBlk:") | BIT(SIGSEGV);
    (void)tc_warp_poke(t, at, p->segv_action, sizeof saved);
    (void)tc_warp_inject(t, SYS_rt_sigaction, (uint64_t[4]){SIGSEGV, at, 0, sizeof mask});
    (void)tc_warp_poke(t, at, saved, sizeof saved);
    ptrace(PTRACE_SETSIGMASK, t->tid, sizeof mask, &mask);
}

bool tc_warp_handle_fault(struct tc_warp_thread *t)
{
    siginfo_t info;
    if (ptrace(PTRACE_GETSIGINFO, t->tid, 0, &info) || info.si_code != SI_KERNEL)
        return false;
    tc_warp_read_registers(t);
    if (!tc_warp_emulate_instruction(t))
        return false;
    restore_handler(t);
    return true;
}
