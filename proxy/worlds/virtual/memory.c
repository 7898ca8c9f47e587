/* The memory of a traced thread, and its files in /proc. */
#include "internal.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ptrace.h>
#include <sys/uio.h>
#include <unistd.h>

#define RANDOM_BYTES_MAX ((size_t)32 << 20) /* of one call, as in older kernels */

bool tc_warp_peek(const struct tc_warp_thread *t, uint64_t address, void *out, size_t size)
{
    const struct iovec here = {out, size}, there = {tc_warp_pointer(address), size};
    return process_vm_readv(t->tid, &here, 1, &there, 1, 0) == (ssize_t)size;
}

bool tc_warp_poke(const struct tc_warp_thread *t, uint64_t address, const void *data, size_t size)
{
    const struct iovec here = {(void *)data, size}, there = {tc_warp_pointer(address), size};
    return address && process_vm_writev(t->tid, &here, 1, &there, 1, 0) == (ssize_t)size;
}

bool tc_warp_poke_code(const struct tc_warp_thread *t, uint64_t address, const void *code, size_t size)
{
    for (size_t done = 0; done < size;) {
        const size_t offset = (address + done) % sizeof(long), room = sizeof(long) - offset;
        const size_t part = size - done < room ? size - done : room;
        const uint64_t at = address + done - offset;
        long word = ptrace(PTRACE_PEEKTEXT, t->tid, at, 0);
        memcpy((uint8_t *)&word + offset, (const uint8_t *)code + done, part);
        if (ptrace(PTRACE_POKETEXT, t->tid, at, word))
            return false;
        done += part;
    }
    return true;
}

long tc_warp_poke_random(struct tc_warp_thread *t, uint64_t address, size_t size)
{
    uint64_t words[1024];
    size = size < RANDOM_BYTES_MAX ? size : RANDOM_BYTES_MAX;
    for (size_t done = 0; done < size; done += sizeof words) {
        const size_t part = size - done < sizeof words ? size - done : sizeof words;
        for (size_t i = 0; i * sizeof *words < part; i++)
            words[i] = tc_warp_draw(&t->process->random);
        if (!tc_warp_poke(t, address + done, words, part))
            return done ? (long)done : -EFAULT;
    }
    return (long)size;
}

const char *tc_warp_read_proc(pid_t tid, const char *file, char *text, size_t size)
{
    char path[64];
    snprintf(path, sizeof path, "/proc/%d/task/%d/%s", (int)tid, (int)tid, file);
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    const ssize_t len = fd < 0 ? 0 : read(fd, text, size - 1);
    text[len > 0 ? len : 0] = '\0';
    if (fd >= 0)
        close(fd);
    return text;
}

char tc_warp_kernel_state(pid_t tid)
{
    char text[128];
    const char *name_end = strrchr(tc_warp_read_proc(tid, "stat", text, sizeof text), ')');
    return (char)(name_end && name_end[1] ? name_end[2] : 'X');
}

uint64_t tc_warp_signal_set(const char *status, const char *name)
{
    const char *line = strstr(status, name);
    return line ? strtoull(line + strlen(name), NULL, 16) : 0;
}
