/* The copies of the nodes' output, node-<name>.log, and times.tsv, which tells the report when their lines were read.
 * Each of its lines is: time_ns, replica, offset of a line in that replica's log. */
#include "internal.h"

#include "proxy/base/names.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define PIECE_NS  UINT64_C(1000000) /* a log has at most one entry in this time */
#define ENTRY_MAX 48

void tc_live_copies_flush(struct tc_live *live)
{
    struct tc_live_copies *copies = &live->copies;
    char path[TC_SUBPATH_MAX];
    if (copies->times_len == 0)
        return;
    snprintf(path, sizeof path, "%s/times.tsv", live->config.log_dir);
    const int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
    if (fd >= 0) { /* on a full disk the logs end, too, and a note says so */
        (void)!write(fd, copies->times, copies->times_len);
        close(fd);
    }
    copies->times_len = 0;
}

/* Notes where the first line begins in these bytes, which were just appended. */
static void note_time(struct tc_live *live, uint16_t node, struct tc_slice bytes)
{
    struct tc_live_copies *copies = &live->copies;
    struct tc_live_copy *log = &copies->logs[node];
    const uint64_t now_ns = tc_live_time_ns(live);
    if (bytes.len == 0)
        return;
    const uint8_t *newline = log->is_in_line ? memchr(bytes.data, '\n', bytes.len - 1) : NULL;
    if (node < TC_REPLICAS_MAX && now_ns >= log->due_ns && (newline || !log->is_in_line)) {
        if (copies->times_len + ENTRY_MAX > sizeof copies->times)
            tc_live_copies_flush(live);
        copies->times_len +=
            (size_t)snprintf(copies->times + copies->times_len, ENTRY_MAX, "%" PRIu64 "\t%u\t%" PRIu64 "\n", now_ns,
                             node, log->size + (newline ? (uint64_t)(newline + 1 - bytes.data) : 0));
        log->due_ns = now_ns + PIECE_NS;
    }
    log->size += bytes.len;
    log->is_in_line = bytes.data[bytes.len - 1] != '\n';
}

void tc_live_copy_output(struct tc_live *live, uint16_t node, struct tc_slice bytes)
{
    int *fd = &live->log_fds[node];
    if (!live->config.log_dir || *fd == -2)
        return;
    if (*fd == -1) {
        char path[TC_SUBPATH_MAX], name[8];
        snprintf(path, sizeof path, "%s/node-%s.log", live->config.log_dir, tc_node_name(node, name));
        *fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
        const off_t size = *fd >= 0 ? lseek(*fd, 0, SEEK_END) : 0;
        live->copies.logs[node].size = size > 0 ? (uint64_t)size : 0;
    }
    errno = 0;
    if (*fd >= 0 && write(*fd, bytes.data, bytes.len) == (ssize_t)bytes.len) {
        note_time(live, node, bytes);
        return;
    }
    const char *reason = strerror(errno ? errno : ENOSPC); /* a partial write: the disk is full */
    tc_files_close(*fd);
    *fd = -2;
    /* A note, not an overflow: the lines are still parsed, and no oracle reads the files. */
    tc_live_note(live, TC_NOTE_NODE, node, "the output of this node is no longer kept: %s", reason);
}

void tc_live_copies_close(struct tc_live *live)
{
    tc_live_copies_flush(live);
    for (size_t i = 0; i < TC_NODES_MAX; i++)
        tc_files_close(live->log_fds[i]);
}
