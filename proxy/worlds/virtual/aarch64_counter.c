#include "aarch64_counter.h"

#include "internal.h"

#include <elf.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#define BARRIER_CODE   0xd5033fdfU /* isb */
#define CODE_BYTES_MAX (UINT64_C(1) << 30)

bool tc_warp_is_counter_read(uint32_t code)
{
    return (code & ~MRS_TARGET) == MRS_CNTVCT || (code & ~MRS_TARGET) == MRS_CNTVCTSS;
}

/* Go waits some nanoseconds for a lock with these instructions, and keeps nothing of what it has read. */
static bool is_delay_loop(int fd, uint64_t offset)
{
    uint32_t code[3];
    return pread(fd, code, sizeof code, (off_t)offset) == sizeof code && code[0] == (MRS_CNTVCT | 2) &&
           code[1] == BARRIER_CODE && code[2] == (MRS_CNTVCT | 1);
}

static bool may_segment_read_counter(int fd, const Elf64_Phdr *segment)
{
    static uint32_t code[16384];
    for (uint64_t done = 0; done < segment->p_filesz; done += sizeof code) {
        const size_t size = segment->p_filesz - done < sizeof code ? segment->p_filesz - done : sizeof code;
        if (pread(fd, code, size, (off_t)(segment->p_offset + done)) != (ssize_t)size)
            return true;
        for (size_t i = 0; i < size / sizeof *code; i++) {
            const uint64_t at = segment->p_offset + done + i * sizeof *code;
            if (tc_warp_is_counter_read(code[i]) && !is_delay_loop(fd, at) && !is_delay_loop(fd, at - 2 * sizeof *code))
                return true;
        }
    }
    return false;
}

bool tc_warp_may_read_counter(int fd)
{
    Elf64_Ehdr header;
    uint64_t bytes_left = CODE_BYTES_MAX;
    if (pread(fd, &header, sizeof header, 0) != sizeof header)
        return true;
    for (size_t i = 0; i < header.e_phnum; i++) {
        Elf64_Phdr segment;
        if (pread(fd, &segment, sizeof segment, (off_t)(header.e_phoff + i * sizeof segment)) != sizeof segment)
            return true;
        if (segment.p_type != PT_LOAD || !(segment.p_flags & PF_X))
            continue;
        if (segment.p_filesz > bytes_left || may_segment_read_counter(fd, &segment))
            return true;
        bytes_left -= segment.p_filesz;
    }
    return false;
}

void tc_warp_count_real_counter(const struct tc_warp_thread *t)
{
    char path[40];
    if (t->process->node->id >= TC_NODES_MAX)
        return;
    tc_warp_count(TC_VIRTUAL_REAL_COUNTER, "a program", "Linux 6.12 can hide it");
    snprintf(path, sizeof path, "/proc/%d/exe", (int)t->tid);
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0 || tc_warp_may_read_counter(fd))
        tc_warp_doubt(t->process, "the counter register before Linux 6.12");
    if (fd >= 0)
        close(fd);
}
