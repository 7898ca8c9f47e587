#include "counters.h"

#include "descendants.h"
#include "proxy/base/files/files.h"
#include "proxy/base/random.h"

#include <elf.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#define STARTS_SEARCHED 256 /* if none of so many starts had counters, later ones are not looked at */

static struct tc_counters *shared;

struct tc_counters *tc_counters_open(const char *dir)
{
    struct tc_counters *counters =
        mmap(NULL, sizeof *counters, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (counters == MAP_FAILED)
        return NULL;
    (void)madvise(counters, sizeof *counters, MADV_DONTDUMP);
    snprintf(counters->dir, sizeof counters->dir, "%s", dir);
    return counters;
}

void tc_counters_close(struct tc_counters *counters)
{
    munmap(counters, sizeof *counters);
}

void tc_counters_join(struct tc_counters *counters)
{
    shared = counters;
}

void tc_counters_count_start(void)
{
    if (shared)
        __atomic_fetch_add(&shared->starts, 1, __ATOMIC_RELAXED);
}

/* ---- a program's file ---- */

/* The `count` items of `size` bytes at this offset; NULL if they are not within the file, or not aligned. */
static const void *get_items(struct tc_slice file, uint64_t offset, uint64_t count, size_t size)
{
    const bool is_within = offset <= file.len && count <= (file.len - offset) / size;
    return is_within && (size == 1 || offset % sizeof(uint64_t) == 0) ? file.data + offset : NULL;
}

/* The address of a symbol; 0 if there is none. The file has a whole header. */
static uint64_t find_symbol(struct tc_slice file, const char *name)
{
    const Elf64_Ehdr *header = get_items(file, 0, 1, sizeof *header);
    const Elf64_Shdr *sections = get_items(file, header->e_shoff, header->e_shnum, sizeof *sections);
    const size_t size = strlen(name) + 1;
    for (size_t i = 0; sections && i < header->e_shnum; i++) {
        if (sections[i].sh_type != SHT_SYMTAB || sections[i].sh_link >= header->e_shnum)
            continue;
        const size_t count = sections[i].sh_size / sizeof(Elf64_Sym);
        const Elf64_Sym *symbols = get_items(file, sections[i].sh_offset, count, sizeof *symbols);
        for (size_t k = 0; symbols && k < count; k++) {
            const char *text = get_items(file, sections[sections[i].sh_link].sh_offset + symbols[k].st_name, size, 1);
            if (text && memcmp(text, name, size) == 0)
                return symbols[k].st_value;
        }
    }
    return 0;
}

static void find_counters(struct tc_counters_program *program, struct tc_slice file)
{
    static const char *const bounds[][2] = {
        [TC_COUNTERS_GO] = {"runtime.covctrs", "runtime.ecovctrs"},
        [TC_COUNTERS_PROFILE] = {"__start___llvm_prf_cnts", "__stop___llvm_prf_cnts"},
        [TC_COUNTERS_BYTES] = {"__start___sancov_cntrs", "__stop___sancov_cntrs"},
        [TC_COUNTERS_FLAGS] = {"__start___sancov_bools", "__stop___sancov_bools"},
        [TC_COUNTERS_GUARDS] = {"__start___sancov_guards", "__stop___sancov_guards"}};
    const Elf64_Ehdr *header = get_items(file, 0, 1, sizeof *header);
    if (!header || header->e_ident[EI_CLASS] != ELFCLASS64 || header->e_machine != EM_X86_64)
        return;
    for (enum tc_counters_kind kind = TC_COUNTERS_GO; kind <= TC_COUNTERS_GUARDS; kind++) {
        const uint64_t start = find_symbol(file, bounds[kind][0]), end = start ? find_symbol(file, bounds[kind][1]) : 0;
        if (end <= start)
            continue;
        program->start = start;
        program->size = end - start;
        program->entry = header->e_entry;
        program->main = find_symbol(file, kind == TC_COUNTERS_GO ? "main.main" : "main");
        program->table = find_symbol(file, "__start___sancov_pcs");
        program->table_size = find_symbol(file, "__stop___sancov_pcs") - program->table;
        program->kind = kind;
        return;
    }
}

/* The file may exist only in the replica's view of the machine, and only during the run. */
static void copy_program(struct tc_counters_program *program, struct tc_slice file)
{
    char path[sizeof shared->dir + 32];
    const int len = snprintf(path, sizeof path, "%s/%d", shared->dir, (int)(program - shared->programs));
    (void)mkdir(shared->dir, 0777);
    (void)mkdir(path, 0777);
    snprintf(path + len, sizeof path - (size_t)len, "/program");
    const int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0700);
    if (fd < 0)
        return;
    if (pwrite(fd, file.data, file.len, 0) == (ssize_t)file.len)
        program->has_copy = true;
    close(fd);
}

/* Several processes may do this at once: they all write the same. */
static void examine_program(struct tc_counters_program *program, const char *link, int fd, size_t size)
{
    char path[PATH_MAX] = "";
    void *bytes = mmap(NULL, size, PROT_READ, MAP_PRIVATE, fd, 0);
    if (bytes == MAP_FAILED)
        return;
    if (readlink(link, path, sizeof path - 1) > 0)
        snprintf(program->name, sizeof program->name, "%.63s", basename(path));
    find_counters(program, (struct tc_slice){bytes, size});
    if (program->kind != TC_COUNTERS_NONE)
        copy_program(program, (struct tc_slice){bytes, size});
    munmap(bytes, size);
    __atomic_store_n(&program->is_examined, true, __ATOMIC_RELEASE);
}

/* The first page has the build's id, so copies of one program share an entry. NULL: there is no room. */
static struct tc_counters_program *claim_entry(int fd, uint64_t size)
{
    uint64_t page[512] = {0}, key = size;
    if (pread(fd, page, sizeof page, 0) <= 0)
        return NULL;
    for (size_t i = 0; i < sizeof page / sizeof *page; i++)
        key = tc_random_mix(key, page[i]) | 1;
    for (size_t i = 0; i < TC_COUNTERS_PROGRAMS_MAX; i++) {
        const uint64_t found = __sync_val_compare_and_swap(&shared->programs[i].key, 0, key);
        if (found == 0 || found == key)
            return &shared->programs[i];
    }
    return NULL;
}

/* ---- a process ---- */

static struct tc_counters_program *find_program(pid_t pid)
{
    char link[32];
    struct stat info;
    snprintf(link, sizeof link, "/proc/%d/exe", (int)pid);
    const int fd = open(link, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return NULL;
    struct tc_counters_program *program = fstat(fd, &info) == 0 ? claim_entry(fd, (uint64_t)info.st_size) : NULL;
    if (program && !__atomic_load_n(&program->is_examined, __ATOMIC_ACQUIRE))
        examine_program(program, link, fd, (size_t)info.st_size);
    close(fd);
    return program;
}

/* Returns a descriptor of the process's memory, and the offset at which its program is loaded; or -1. */
static int open_memory(const struct tc_counters_program *program, pid_t pid, int mode, uint64_t *offset)
{
    char path[32];
    Elf64_auxv_t vector[64] = {0};
    snprintf(path, sizeof path, "/proc/%d/auxv", (int)pid);
    const ssize_t got = tc_files_read(path, vector, sizeof vector);
    snprintf(path, sizeof path, "/proc/%d/mem", (int)pid);
    for (ssize_t i = 0; i < got / (ssize_t)sizeof *vector; i++) {
        *offset = vector[i].a_un.a_val - program->entry;
        if (vector[i].a_type == AT_ENTRY)
            return open(path, mode | O_CLOEXEC);
    }
    return -1;
}

/* Returns the bytes, padded with zeros to whole words; the caller frees them. NULL: too many, or they cannot be read.
 */
static uint64_t *read_words(int memory, uint64_t address, uint64_t size)
{
    uint64_t *words =
        size / sizeof *words < TC_COUNTERS_WORDS_MAX ? calloc(size / sizeof *words + 1, sizeof *words) : NULL;
    if (words && pread(memory, words, size, (off_t)address) == (ssize_t)size)
        return words;
    free(words);
    return NULL;
}

static void read_table(struct tc_counters_program *program, int memory, uint64_t offset)
{
    uint64_t *words = read_words(memory, offset + program->table, program->table_size);
    if (!words)
        return;
    for (size_t i = 0; i < program->table_size / sizeof *words; i += 2)
        program->addresses[i] = words[i] - offset;
    program->has_table = true;
    free(words);
}

/* LLVM derives the counts of most regions by subtraction, so its counters must be added. Go keeps each function's
 * number beside its counters, which must not be. */
static bool add_counters(struct tc_counters_program *program, int memory, uint64_t offset)
{
    uint64_t *words = read_words(memory, offset + program->start, program->size), any = 0;
    if (!words)
        return false;
    for (size_t i = 0; i * sizeof *words < program->size; i++) {
        any |= words[i];
        if (program->kind == TC_COUNTERS_PROFILE)
            __atomic_fetch_add(&program->sums[i], words[i], __ATOMIC_RELAXED);
        else
            __atomic_fetch_or(&program->sums[i], words[i], __ATOMIC_RELAXED);
    }
    free(words);
    if (any && program->table && !program->has_table) /* the loader has filled in the table once code has run */
        read_table(program, memory, offset);
    __atomic_fetch_add(&program->reads, 1, __ATOMIC_RELAXED);
    return true;
}

static void read_process(pid_t pid, void *is_read)
{
    struct tc_counters_program *program = find_program(pid);
    uint64_t offset = 0;
    const int memory = program && program->kind != TC_COUNTERS_NONE ? open_memory(program, pid, O_RDONLY, &offset) : -1;
    if (memory < 0)
        return;
    *(bool *)is_read |= add_counters(program, memory, offset);
    close(memory);
}

bool tc_counters_read(pid_t pid, bool was_read)
{
    bool is_read = was_read;
    if (!shared || pid <= 0 || (shared->starts > STARTS_SEARCHED && shared->read == 0))
        return is_read;
    read_process(pid, &is_read);
    tc_process_visit_descendants(pid, read_process, &is_read);
    __atomic_fetch_add(&shared->read, is_read && !was_read, __ATOMIC_RELAXED);
    return is_read;
}

bool tc_counters_implant(const struct tc_counters_program *program, pid_t pid)
{
    static const uint8_t return_zero[] = {0x31, 0xc0, 0xc3}; /* xor eax, eax; ret */
    uint64_t offset = 0;
    const int memory = program->main ? open_memory(program, pid, O_RDWR, &offset) : -1;
    if (memory < 0)
        return false;
    const bool is_done =
        pwrite(memory, return_zero, sizeof return_zero, (off_t)(offset + program->main)) == sizeof return_zero &&
        pwrite(memory, program->sums, program->size, (off_t)(offset + program->start)) == (ssize_t)program->size;
    close(memory);
    return is_done;
}
