/* What a loss of power leaves of one file: suffixes, torn writes, failed syncs and the limits. The single system calls
 * are tested in a laboratory, by tests/targets/stores/calls.py. */
#define _GNU_SOURCE
#include "tests/lib/warp_case.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include <cmocka.h>

#define RECORD ((off_t)4096)
#define MIB    ((off_t)1 << 20)

/* ---- programs of the node ---- */

static int write_records(int count, off_t size)
{
    char record[RECORD];
    const int fd = open("file", O_RDWR | O_CREAT | O_APPEND, 0600);
    memset(record, 'x', sizeof record);
    check(lseek(fd, 0, SEEK_END) > 0 || fsync(fd) == 0);
    for (int i = 0; i < count; i++)
        check_equal(write(fd, record, (size_t)size), size);
    return fd;
}

static void append(void)
{
    (void)write_records(10, RECORD);
}

static void append_often(void)
{
    (void)write_records(16385, 1);
}

static void remove_then_append(void)
{
    (void)write_records(1000, 1);
    check(unlink("file") == 0 && fsync(open(".", O_RDONLY)) == 0);
    append();
}

static void overwrite(void)
{
    static const char zeros[RECORD];
    check_equal(fsync(write_records(1, RECORD)), 0);
    check_equal(write(open("file", O_WRONLY), zeros, sizeof zeros), RECORD);
}

static void remove_large(void)
{
    const int fd = write_records(0, 0);
    check(ftruncate(fd, 129 * MIB) == 0 && fsync(fd) == 0);
    check(mmap(NULL, RECORD, PROT_WRITE, MAP_SHARED, fd, 0) != MAP_FAILED);
    check_equal(unlink("file"), 0);
}

/* The last write touches the second page again, but not the first. */
static void retry_sync(void)
{
    const int fd = write_records(2, RECORD - 1);
    warp_sleep(2 * WARP_SECOND);
    check_equal(fsync(fd), -1);
    warp_sleep(2 * WARP_SECOND);
    check_equal(fsync(write_records(1, 2)), 0);
}

/* ---- the host ---- */

/* Runs the program as node 1, with a failing fsync from 1 s to 3 s, and cuts the power after its exit. Returns the
 * first loss. */
static struct tc_observation lose_power(const char *program, enum tc_how how)
{
    char folder[] = "/tmp/turncoat-power-XXXXXX";
    struct tc_observation loss = {0};
    check(mkdtemp(folder) && chdir(folder) == 0);
    tc_warp_set_scratch(folder);
    tc_warp_track_disks();
    tc_warp_start_node(1);
    const pid_t node = fork();
    if (node == 0)
        warp_exec(program);
    warp_sleep(WARP_SECOND);
    tc_warp_machines.set(1, &(struct tc_machine){.sync_fails = true});
    warp_sleep(2 * WARP_SECOND);
    tc_warp_machines.set(1, &(struct tc_machine){0});
    warp_join(node);
    check(tc_warp_machines.power_off(1, how, 0));
    (void)tc_warp_machines.take_loss(&loss);
    return loss;
}

static off_t read_size(void)
{
    struct stat status;
    return stat("file", &status) ? -1 : status.st_size;
}

static off_t count_leading_zeros(void)
{
    char bytes[2 * RECORD];
    const ssize_t size = read(open("file", O_RDONLY), bytes, sizeof bytes);
    off_t count = 0;
    while (count < size && bytes[count] == 0)
        count++;
    return count;
}

static void lose_suffix(pid_t unused)
{
    const struct tc_observation loss = lose_power("append", TC_HOW_SUFFIX);
    check(read_size() < 10 * RECORD && read_size() % RECORD == 0);
    check_equal(loss.disk.offset, read_size());
    check_equal(loss.disk.bytes, 10 * RECORD - read_size());
    check_equal(*tc_warp_describe_untracked(), 0);
}

static void tear_append(pid_t unused)
{
    check_equal(lose_power("append", TC_HOW_TORN).disk.change, TC_DISK_TORN);
    check_range(read_size(), 9 * RECORD + 1, 10 * RECORD - 1);
}

static void tear_overwrite(pid_t unused)
{
    const struct tc_observation loss = lose_power("overwrite", TC_HOW_TORN);
    check_equal(read_size(), RECORD);
    check_equal(count_leading_zeros(), loss.disk.offset);
    check_equal(loss.disk.offset % 512, 0);
}

static void lose_failed_page(pid_t unused)
{
    check_equal(lose_power("retry_sync", TC_HOW_TORN).disk.verb, TC_FAIL_SYNC);
    check_equal(read_size(), 2 * RECORD);
    check_equal(count_leading_zeros(), RECORD);
}

static void exceed_changes(pid_t unused)
{
    (void)lose_power("append_often", TC_HOW_ALL);
    check_equal(read_size(), 4097);
    check(strstr(tc_warp_describe_untracked(), "16,384"));
}

/* If the writes to the removed file still counted, nearly every suffix would begin among them. */
static void forget_removed(pid_t unused)
{
    (void)lose_power("remove_then_append", TC_HOW_SUFFIX);
    check_range(read_size(), 1, 9 * RECORD);
}

static void exceed_bytes(pid_t unused)
{
    (void)lose_power("remove_large", TC_HOW_ALL);
    check_equal(read_size(), -1);
    check(strstr(tc_warp_describe_untracked(), "128 MiB") && strstr(tc_warp_describe_untracked(), "32 MiB"));
}

static void stay_idle(void)
{
}

int main(void)
{
    static const struct warp_case programs[] = {WARP_CASE(append),
                                                WARP_CASE(append_often),
                                                WARP_CASE(overwrite),
                                                WARP_CASE(remove_large),
                                                WARP_CASE(retry_sync),
                                                WARP_CASE(remove_then_append),
                                                {0}};
    static const struct warp_case cases[] = {
        {"a suffix", stay_idle, .host = lose_suffix},
        {"a torn append", stay_idle, .host = tear_append},
        {"a torn overwrite", stay_idle, .host = tear_overwrite},
        {"a failed sync", stay_idle, .host = lose_failed_page},
        {"too many changes", stay_idle, .host = exceed_changes},
        {"a removed file", stay_idle, .host = forget_removed},
        {"too many bytes", stay_idle, .host = exceed_bytes},
        {0},
    };
    return warp_run_suite("test_warp_power", cases, NULL, programs);
}
