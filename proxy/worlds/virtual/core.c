/* The layout is that of core(5) and elf(5): the file's header, the program headers, the notes, and the memory. */
#include "core.h"

#include "proxy/base/files/files.h"

#include <elf.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/procfs.h>
#include <sys/ptrace.h>
#include <sys/uio.h>
#include <unistd.h>

#define PAGE_BYTES_MAX 65536
#define PAGES_AT_ONCE  4096
#define PAGE_IS_USED   (UINT64_C(3) << 62) /* in /proc/PID/pagemap: present or swapped */

static int open_proc(const struct tc_warp_thread *t, const char *file)
{
    char path[64];
    snprintf(path, sizeof path, "/proc/%d/%s", (int)t->tid, file);
    return open(path, O_RDONLY | O_CLOEXEC);
}

struct tc_warp_mappings tc_warp_read_mappings(const struct tc_warp_thread *t)
{
    struct tc_warp_mappings list = {0};
    char line[PATH_MAX + 128];
    TC_AUTO_FILE in = fdopen(open_proc(t, "maps"), "r");
    while (in && list.count + 2 < PN_XNUM && fgets(line, sizeof line, in)) {
        struct tc_warp_mapping m = {0};
        int path_at = 0;
        const int fields = sscanf(line, "%" SCNx64 "-%" SCNx64 " %4s %" SCNx64 " %*s %*s %n", &m.start, &m.end,
                                  m.rights, &m.offset, &path_at);
        if (fields != 4 || m.rights[0] != 'r')
            continue;
        m.path = strndup(line + path_at, strcspn(line + path_at, "\n"));
        struct tc_warp_mapping *items = reallocarray(list.items, list.count + 1, sizeof m);
        if (!m.path || !items)
            tc_warp_fail(TC_EMEMORY, "no memory for a core file");
        list.items = items;
        list.items[list.count++] = m;
    }
    return list;
}

void tc_warp_free_mappings(struct tc_warp_mappings *mappings)
{
    for (size_t i = 0; i < mappings->count; i++)
        free(mappings->items[i].path);
    free(mappings->items);
}

/* ---- notes ---- */

static void begin_note(FILE *out, uint32_t type, size_t size)
{
    static const char owner[8] = "CORE";
    fwrite(&(Elf64_Nhdr){sizeof "CORE", (uint32_t)size, type}, sizeof(Elf64_Nhdr), 1, out);
    fwrite(owner, sizeof owner, 1, out);
}

static void end_note(FILE *out, size_t size)
{
    fwrite(&(uint32_t){0}, 1, -size % sizeof(uint32_t), out);
}

static void write_note(FILE *out, uint32_t type, const void *data, size_t size)
{
    begin_note(out, type, size);
    fwrite(data, 1, size, out);
    end_note(out, size);
}

static void write_thread(FILE *out, const struct tc_warp_thread *t, int signal)
{
    struct elf_prstatus status = {.pr_info.si_signo = signal, .pr_cursig = (short)signal, .pr_pid = t->tid};
    elf_fpregset_t floats;
    if (ptrace(PTRACE_GETREGSET, t->tid, NT_PRSTATUS, &(struct iovec){&status.pr_reg, sizeof status.pr_reg}))
        return;
    status.pr_fpvalid = ptrace(PTRACE_GETREGSET, t->tid, NT_FPREGSET, &(struct iovec){&floats, sizeof floats}) == 0;
    write_note(out, NT_PRSTATUS, &status, sizeof status);
    if (status.pr_fpvalid)
        write_note(out, NT_FPREGSET, &floats, sizeof floats);
}

static void write_process(FILE *out, const struct tc_warp_thread *t)
{
    struct elf_prpsinfo info = {.pr_sname = 'R', .pr_pid = t->process->pid};
    char vector[1024];
    memcpy(info.pr_fname, t->process->name, sizeof info.pr_fname);
    tc_warp_read_proc(t->tid, "cmdline", info.pr_psargs, sizeof info.pr_psargs);
    write_note(out, NT_PRPSINFO, &info, sizeof info);
    const int fd = open_proc(t, "auxv");
    const ssize_t size = read(fd, vector, sizeof vector);
    close(fd);
    if (size > 0)
        write_note(out, NT_AUXV, vector, (size_t)size);
}

/* Shared memory has the name of a deleted file, which a debugger would look for. */
static bool has_file(const struct tc_warp_mapping *m)
{
    return m->path[0] == '/' && !strstr(m->path, " (deleted)");
}

static void write_files(FILE *out, const struct tc_warp_mappings *list, uint64_t page_bytes)
{
    const struct tc_warp_mapping *m, *end = list->items + list->count;
    uint64_t count = 0, size = 2 * sizeof(uint64_t);
    for (m = list->items; m < end; m++) {
        count += has_file(m);
        size += has_file(m) ? 3 * sizeof(uint64_t) + strlen(m->path) + 1 : 0;
    }
    begin_note(out, NT_FILE, size);
    fwrite((uint64_t[]){count, page_bytes}, sizeof(uint64_t), 2, out);
    for (m = list->items; m < end; m++)
        if (has_file(m))
            fwrite((uint64_t[]){m->start, m->end, m->offset / page_bytes}, sizeof(uint64_t), 3, out);
    for (m = list->items; m < end; m++)
        if (has_file(m))
            fwrite(m->path, 1, strlen(m->path) + 1, out);
    end_note(out, size);
}

/* Fills in the size of the segment, and writes it at its offset. */
static bool write_notes(int fd, const struct tc_warp_thread *first, int signal, const struct tc_warp_mappings *list,
                        Elf64_Phdr *segment)
{
    char *notes = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&notes, &size);
    if (!out)
        return false;
    write_process(out, first);
    write_thread(out, first, signal);
    for (uint32_t i = 0; i < tc_warp.thread_count; i++)
        if (tc_warp.threads[i] != first && tc_warp.threads[i]->process == first->process)
            write_thread(out, tc_warp.threads[i], 0);
    write_files(out, list, (uint64_t)getpagesize());
    const bool is_written = fclose(out) == 0 && pwrite(fd, notes, size, (off_t)segment->p_offset) == (ssize_t)size;
    segment->p_filesz = size;
    free(notes);
    return is_written;
}

/* ---- memory ---- */

/* Runtimes and databases reserve gigabytes. Pages that were never used stay holes, unless they are part of a program
 * or another privately mapped file. */
static bool write_memory(int fd, const struct tc_warp_thread *t, const struct tc_warp_mapping *m, uint64_t offset)
{
    static uint64_t states[PAGES_AT_ONCE];
    static char page[PAGE_BYTES_MAX];
    const size_t size = (size_t)getpagesize();
    const bool is_whole = m->path[0] != '\0' && m->rights[3] == 'p';
    const int map = open_proc(t, "pagemap");
    bool is_written = true;
    for (uint64_t i = 0; is_written && i < (m->end - m->start) / size; i++) {
        if (i % PAGES_AT_ONCE == 0 &&
            pread(map, states, sizeof states, (off_t)((m->start / size + i) * sizeof *states)) <= 0)
            memset(states, UINT8_MAX, sizeof states);
        if ((is_whole || states[i % PAGES_AT_ONCE] & PAGE_IS_USED) && tc_warp_peek(t, m->start + i * size, page, size))
            is_written = pwrite(fd, page, size, (off_t)(offset + i * size)) == (ssize_t)size;
    }
    if (map >= 0)
        close(map);
    return is_written;
}

bool tc_warp_write_core(int fd, const struct tc_warp_thread *first, int signal, const struct tc_warp_mappings *mappings)
{
    const Elf64_Ehdr header = {.e_ident = {ELFMAG0, ELFMAG1, ELFMAG2, ELFMAG3, ELFCLASS64, ELFDATA2LSB, EV_CURRENT},
                               .e_type = ET_CORE,
                               .e_machine = tc_warp_processor.elf_machine,
                               .e_version = EV_CURRENT,
                               .e_phoff = sizeof header,
                               .e_ehsize = sizeof header,
                               .e_phentsize = sizeof(Elf64_Phdr),
                               .e_phnum = (uint16_t)(mappings->count + 1)};
    Elf64_Phdr notes = {.p_type = PT_NOTE, .p_offset = sizeof header + header.e_phnum * sizeof notes, .p_align = 4};
    if (!write_notes(fd, first, signal, mappings, &notes) || write(fd, &header, sizeof header) != sizeof header ||
        write(fd, &notes, sizeof notes) != sizeof notes)
        return false;
    uint64_t offset = ((notes.p_offset + notes.p_filesz) / PAGE_BYTES_MAX + 1) * PAGE_BYTES_MAX;
    for (size_t i = 0; i < mappings->count; i++) {
        const struct tc_warp_mapping *m = &mappings->items[i];
        const Elf64_Phdr load = {.p_type = PT_LOAD,
                                 .p_flags = PF_R | (m->rights[1] == 'w' ? PF_W : 0) | (m->rights[2] == 'x' ? PF_X : 0),
                                 .p_offset = offset,
                                 .p_vaddr = m->start,
                                 .p_filesz = m->end - m->start,
                                 .p_memsz = m->end - m->start,
                                 .p_align = (uint64_t)getpagesize()};
        if (write(fd, &load, sizeof load) != sizeof load || !write_memory(fd, first, m, offset))
            return false;
        offset += load.p_filesz;
    }
    return ftruncate(fd, (off_t)offset) == 0;
}
