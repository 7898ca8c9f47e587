#include "proc_files.h"

#include "internal.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#define TICKS_A_SECOND 100
#define PROC           "/proc/"

/* `ticks` is the time since the machine's start. */
typedef void write_fn(FILE *out, int64_t ticks, uint32_t processors);

static void write_uptime(FILE *out, int64_t ticks, uint32_t processors)
{
    fprintf(out, "%.2f %.2f\n", (double)ticks / TICKS_A_SECOND, (double)ticks * processors / TICKS_A_SECOND);
}

static void write_load(FILE *out, int64_t ticks, uint32_t processors)
{
    fputs("0.00 0.00 0.00 1/100 1000\n", out);
}

static void write_pressure(FILE *out, int64_t ticks, uint32_t processors)
{
    fputs("some avg10=0.00 avg60=0.00 avg300=0.00 total=0\nfull avg10=0.00 avg60=0.00 avg300=0.00 total=0\n", out);
}

static void write_statistics(FILE *out, int64_t ticks, uint32_t processors)
{
    const int64_t boot_s = (tc_warp.page->wall_ns - tc_warp.page->monotonic_ns) / SECOND_NS;
    fprintf(out, "cpu  0 0 0 %" PRId64 " 0 0 0 0 0 0\n", ticks * processors);
    for (uint32_t i = 0; i < processors; i++)
        fprintf(out, "cpu%" PRIu32 " 0 0 0 %" PRId64 " 0 0 0 0 0 0\n", i, ticks);
    fprintf(out, "intr 0\nctxt 0\nbtime %" PRId64 "\nprocesses 1000\nprocs_running 1\nprocs_blocked 0\n", boot_s);
    fputs("softirq 0 0 0 0 0 0 0 0 0 0 0\n", out);
}

static struct proc_file {
    const char *path;
    write_fn *write;
    FILE *out; /* NULL: the kernel's file is not covered */
    bool is_opened;
    int64_t ticks; /* that it shows */
    long size;     /* bytes */
} files[] = {
    {.path = PROC "uptime", .write = write_uptime},        {.path = PROC "stat", .write = write_statistics},
    {.path = PROC "loadavg", .write = write_load},         {.path = PROC "pressure/cpu", .write = write_pressure},
    {.path = PROC "pressure/io", .write = write_pressure}, {.path = PROC "pressure/memory", .write = write_pressure},
};
#define FILE_COUNT (sizeof files / sizeof *files)

void tc_warp_cover_proc_files(const char *folder)
{
    for (size_t i = 0; i < FILE_COUNT; i++) {
        char path[128];
        snprintf(path, sizeof path, "%s/%zu", folder, i);
        FILE *out = fopen(path, "we");
        if (out && chmod(path, 0444) == 0 && mount(path, files[i].path, NULL, MS_BIND, NULL) == 0)
            files[i].out = out;
        else if (out)
            fclose(out);
    }
}

static int64_t read_ticks(void)
{
    return tc_warp.page->monotonic_ns / (SECOND_NS / TICKS_A_SECOND);
}

static void rewrite_file(struct proc_file *file)
{
    file->ticks = read_ticks();
    rewind(file->out);
    file->write(file->out, file->ticks, tc_warp.shared->record.processors);
    const long size = ftell(file->out);
    if (fflush(file->out) != 0 || (size < file->size && ftruncate(fileno(file->out), size) != 0))
        tc_warp_fail(TC_EIO, "cannot write %s", file->path);
    file->size = size;
}

/* The path may be relative to any folder, so its last part decides. */
bool tc_warp_open_proc_file(const char *path)
{
    for (struct proc_file *file = files; file < files + FILE_COUNT; file++) {
        if (strcmp(basename(path), basename(file->path)) != 0)
            continue;
        if (!file->out)
            return strcmp(path, file->path) != 0 || access(path, F_OK) != 0;
        file->is_opened = true;
        rewrite_file(file);
    }
    return true;
}

void tc_warp_update_proc_files(void)
{
    for (struct proc_file *file = files; file < files + FILE_COUNT; file++)
        if (file->is_opened && file->ticks != read_ticks())
            rewrite_file(file);
}
