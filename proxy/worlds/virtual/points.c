#include "points.h"

#include "disk.h"

#include <assert.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define COUNTED_MAX 100 /* unsynced changes */

static struct {
    pid_t tid; /* 0: no thread stands at a point */
    bool is_shown, owes_sync;
} stop;

bool tc_warp_find_point(const struct tc_warp_thread *t)
{
    return t->file_call && t->process->node->machine.is_watched && tc_warp.shared->point_fd >= 0 &&
           tc_warp_describe_file_call(t, &tc_warp.shared->point);
}

static uint32_t count_unsynced(uint16_t node)
{
    uint32_t count = 0;
    for (const struct tc_warp_disk *disk = tc_warp_disks[node]; disk; disk = disk->next)
        for (const struct tc_warp_change *c = disk->changes; c < disk->changes + disk->count && count < COUNTED_MAX;
             c++)
            count += !c->file->is_pinned && (!c->file->is_removed || c->kind == CHANGE_REMOVE);
    return count;
}

/* The thread is not parked, which would draw from the seed. */
static void stop_thread(struct tc_warp_thread *t, bool is_after)
{
    struct tc_warp_point *point = &tc_warp.shared->point;
    assert(!stop.tid && t->watch_count == 0);
    point->node = t->process->node->id;
    point->is_after = is_after;
    point->unsynced = count_unsynced(point->node);
    memcpy(point->program, t->process->name, sizeof point->program);
    t->state = READY;
    t->due_ns = t->floor_ns = 0;
    t->calls_handler = false;
    stop.tid = t->tid;
    stop.is_shown = stop.owes_sync = false;
}

void tc_warp_stop_before_call(struct tc_warp_thread *t)
{
    stop_thread(t, false);
}

void tc_warp_stop_after_call(struct tc_warp_thread *t, bool owes_sync)
{
    stop_thread(t, true);
    stop.owes_sync = owes_sync;
}

bool tc_warp_has_point(void)
{
    return stop.tid != 0;
}

bool tc_warp_is_at_point(const struct tc_warp_thread *t)
{
    return stop.tid == t->tid;
}

static void wake_host(void)
{
    const struct tc_warp_thread *host = tc_warp_find_thread(tc_warp.host_pid);
    const int copy = host ? tc_warp_borrow(host->process, tc_warp.shared->point_fd) : -1;
    (void)eventfd_write(copy, 1); /* it fails only if the host has stopped watching */
    close(copy);
    stop.is_shown = true;
}

static void finish_synchronous_write(struct tc_warp_thread *t)
{
    struct tc_warp_point *point = &tc_warp.shared->point;
    struct tc_warp_disk *disk = tc_warp_find_disk(t);
    struct tc_warp_file *file = tc_warp_find_file(disk, point->path);
    if (file)
        tc_warp_sync_file(disk, file, (off_t)point->offset, (off_t)(point->offset + point->bytes));
    tc_warp_free_unused_files(disk);
    point->call = TC_DISK_SYNC;
    point->offset = point->bytes = 0;
    stop_thread(t, true);
}

struct tc_warp_thread *tc_warp_advance_point(void)
{
    assert(stop.tid);
    if (!stop.is_shown) {
        wake_host();
        return NULL;
    }
    struct tc_warp_thread *t = tc_warp_find_thread(stop.tid);
    stop.tid = 0;
    if (!t || t->state != READY)
        return NULL;
    if (!stop.owes_sync)
        return t->process->is_paused ? NULL : t;
    finish_synchronous_write(t);
    return NULL;
}
