/* Reading and writing. A call that would block waits in the scheduler. The scheduler itself writes to TCP connections,
 * and whatever does not fit at once. */
#include "full_disk.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/uio.h>
#include <unistd.h>

#define PIECE_BYTES ((size_t)256 << 10)
#define PARTS_MAX   1024 /* IOV_MAX, of buffers and of messages */
/* A sync of a healthy disk takes longer than a turn, as it does live. A message that its sender stores first therefore
 * never leaves together with the one before it. */
#define SYNC_NS MS_NS

static _Alignas(DISK_PAGE_BYTES) uint8_t piece[PIECE_BYTES]; /* aligned for files with O_DIRECT */

/* The buffers of a call, in the thread's memory. */
struct buffers {
    struct iovec parts[PARTS_MAX];
    size_t count, first;
    uint64_t size;
    bool has_control; /* ancillary data, which only the thread itself can send */
};

static int get_flags(const struct tc_warp_thread *t)
{
    return t->call->flags ? (int)t->args[t->call->flags] : 0;
}

static bool is_blocking(const struct tc_warp_thread *t, int copy)
{
    return !(get_flags(t) & MSG_DONTWAIT) && !(fcntl(copy, F_GETFL) & O_NONBLOCK);
}

static void skip_bytes(struct buffers *b, uint64_t bytes)
{
    for (; b->first < b->count && bytes >= b->parts[b->first].iov_len; b->first++)
        bytes -= b->parts[b->first].iov_len;
    if (b->first == b->count)
        return;
    b->parts[b->first].iov_base = tc_warp_pointer((uintptr_t)b->parts[b->first].iov_base + bytes);
    b->parts[b->first].iov_len -= bytes;
}

/* Of the call's message with this index, without what is done already. NULL: the kernel would refuse them. Static. */
static struct buffers *read_message(const struct tc_warp_thread *t, size_t index)
{
    static struct buffers b;
    struct msghdr header = {.msg_iov = tc_warp_pointer(t->args[1]), .msg_iovlen = t->args[2]};
    b.parts[0] = (struct iovec){tc_warp_pointer(t->args[1]), t->args[2]};
    b.count = 1, b.first = 0, b.size = 0;
    if (t->call->buffer >= MSGHDR &&
        !tc_warp_peek(t, t->args[1] + index * sizeof(struct mmsghdr), &header, sizeof header))
        return NULL;
    if (t->call->buffer != ONE_BUFFER) {
        b.count = header.msg_iovlen;
        if (b.count > PARTS_MAX || !tc_warp_peek(t, (uintptr_t)header.msg_iov, b.parts, b.count * sizeof *b.parts))
            return NULL;
    }
    for (size_t i = 0; i < b.count; i++) {
        if (b.parts[i].iov_len > SSIZE_MAX / PARTS_MAX)
            return NULL;
        b.size += b.parts[i].iov_len;
    }
    b.has_control = header.msg_controllen > 0;
    skip_bytes(&b, t->done);
    return &b;
}

static struct buffers *read_buffers(const struct tc_warp_thread *t)
{
    return read_message(t, 0);
}

uint64_t tc_warp_count_bytes(const struct tc_warp_thread *t)
{
    const struct buffers *b = t->call ? read_buffers(t) : NULL;
    return b ? b->size : 0;
}

enum tc_warp_next tc_warp_wait_on(struct tc_warp_thread *t, int copy, short events, long timeout_result)
{
    struct timeval limit = {0};
    getsockopt(copy, SOL_SOCKET, events == POLLIN ? SO_RCVTIMEO : SO_SNDTIMEO, &limit, &(socklen_t){sizeof limit});
    const int64_t limit_ns = limit.tv_sec < INT_MAX ? limit.tv_sec * SECOND_NS + limit.tv_usec * 1000 : 0;
    if (t->deadline.at_ns == NEVER && limit_ns)
        t->deadline = tc_warp_deadline(t->process->node, limit_ns, FROM_NOW);
    tc_warp_add_watch(t, copy, events);
    return tc_warp_wait(t, ON_FILES, t->done ? (long)t->done : timeout_result);
}

static bool is_ready(int copy, short events)
{
    return poll(&(struct pollfd){copy, events, 0}, 1, 0) > 0;
}

static enum tc_warp_next go_on(int copy)
{
    close(copy);
    return GO_ON;
}

/* ---- reading ---- */

static bool is_random_device(const struct stat *file)
{
    return S_ISCHR(file->st_mode) && (file->st_rdev == makedev(1, 8) || file->st_rdev == makedev(1, 9));
}

static void read_random(struct tc_warp_thread *t)
{
    const struct buffers *b = read_buffers(t);
    if (b && b->first < b->count)
        tc_warp_answer(t, tc_warp_poke_random(t, (uintptr_t)b->parts[b->first].iov_base, b->parts[b->first].iov_len));
}

/* What recvmsg returns besides the bytes. */
static void clear_header(const struct tc_warp_thread *t)
{
    struct msghdr header = {0};
    if (t->call->buffer != MSGHDR || !tc_warp_peek(t, t->args[1], &header, sizeof header))
        return;
    header.msg_namelen = 0, header.msg_controllen = 0, header.msg_flags = 0;
    (void)tc_warp_poke(t, t->args[1], &header, sizeof header);
}

/* MSG_WAITALL. The kernel does it if all has arrived, since only it can pass descriptors. */
static enum tc_warp_next read_all(struct tc_warp_thread *t, int copy)
{
    struct buffers *b = read_buffers(t);
    int reason = 0, queued = 0;
    if (!b || (!t->done && ioctl(copy, FIONREAD, &queued) == 0 && (uint64_t)queued >= b->size))
        return go_on(copy);
    while (t->done < b->size) {
        const uint64_t left = b->size - t->done;
        if (!is_ready(copy, POLLIN)) {
            t->calls_handler = true;
            return tc_warp_wait_on(t, copy, POLLIN, -EAGAIN);
        }
        const ssize_t got = recv(copy, piece, left < PIECE_BYTES ? left : PIECE_BYTES, MSG_DONTWAIT);
        reason = got < 0 ? errno : 0;
        if (got <= 0 || process_vm_writev(t->tid, &(struct iovec){piece, (size_t)got}, 1, b->parts + b->first,
                                          b->count - b->first, 0) != got)
            break;
        if (!t->done)
            clear_header(t);
        t->done += (uint64_t)got;
        skip_bytes(b, (uint64_t)got);
    }
    tc_warp_answer(t, t->done ? (long)t->done : -reason);
    return go_on(copy);
}

static bool is_stream(int copy)
{
    int type = SOCK_STREAM; /* a pipe */
    getsockopt(copy, SOL_SOCKET, SO_TYPE, &type, &(socklen_t){sizeof type});
    return type == SOCK_STREAM;
}

/* True if the call returns at once although there is nothing to read. */
static bool reads_nothing(const struct tc_warp_thread *t, int copy, const struct stat *file)
{
    const bool is_accept = t->call->buffer == NO_BUFFER;
    int listens = 0;
    getsockopt(copy, SOL_SOCKET, SO_ACCEPTCONN, &listens, &(socklen_t){sizeof listens});
    if (is_accept || listens)
        return !is_accept || !listens;
    if (t->call->flags)
        return !S_ISSOCK(file->st_mode) || get_flags(t) & (MSG_OOB | MSG_ERRQUEUE);
    const struct buffers *b = read_buffers(t);
    return !b || b->size == 0 || (fcntl(copy, F_GETFL) & O_ACCMODE) == O_WRONLY;
}

/* The scheduler waits for the first byte or message only. */
static void check_further_waits(const struct tc_warp_thread *t, int copy)
{
    int queued = 0;
    if (t->call->buffer == MMSGHDR && (uint32_t)t->args[2] > 1 && !(get_flags(t) & MSG_WAITFORONE))
        tc_warp_doubt(t->process, "recvmmsg without MSG_WAITFORONE");
    if (t->call->buffer == MMSGHDR && get_flags(t) & MSG_WAITALL)
        tc_warp_doubt(t->process, "recvmmsg with MSG_WAITALL");
    if ((get_flags(t) & (MSG_WAITALL | MSG_PEEK)) != (MSG_WAITALL | MSG_PEEK) || !is_stream(copy))
        return;
    const struct buffers *b = read_buffers(t);
    if (b && ioctl(copy, FIONREAD, &queued) == 0 && (uint64_t)queued < b->size)
        tc_warp_doubt(t->process, "MSG_PEEK with MSG_WAITALL");
}

/* Also accept, which waits as a read does. */
enum tc_warp_next tc_warp_on_read(struct tc_warp_thread *t)
{
    const int copy = tc_warp_borrow(t->process, (int)t->args[0]);
    struct stat file;
    if (fstat(copy, &file) || S_ISREG(file.st_mode))
        return go_on(copy);
    if (is_random_device(&file) && !tc_warp_is_host(t))
        read_random(t);
    if (S_ISSOCK(file.st_mode))
        tc_warp_note_activity(t);
    else
        tc_warp_release_expirations(copy);
    if (t->is_answered || !is_blocking(t, copy) || reads_nothing(t, copy, &file))
        return go_on(copy);
    check_further_waits(t, copy);
    if ((get_flags(t) & (MSG_WAITALL | MSG_PEEK)) == MSG_WAITALL && t->call->buffer != MMSGHDR && is_stream(copy))
        return read_all(t, copy);
    if (is_ready(copy, POLLIN))
        return go_on(copy);
    if (!tc_warp_needs_attempt(t))
        return tc_warp_wait_on(t, copy, POLLIN, -EAGAIN);
    close(copy);
    return ATTEMPT;
}

/* ---- the disk ---- */

/* The call waits for the node's disk. Unless it fails, it then returns its answer, or the kernel executes it. */
static enum tc_warp_next wait_for_disk(struct tc_warp_thread *t)
{
    const struct tc_warp_node *node = t->process->node;
    if (node->machine.sync_fails)
        tc_warp_answer(t, -EIO);
    if (node->machine.sync_fails || node->machine.sync_ns)
        tc_warp_count_effect(node, TC_MACHINE_DISK);
    if (node->machine.sync_ns == 0 && (node->machine.sync_fails || tc_warp_is_host(t)))
        return GO_ON;
    return tc_warp_park(t, ON_DISK, tc_warp.now_ns + MAX((int64_t)node->machine.sync_ns, SYNC_NS));
}

/* O_SYNC includes O_DSYNC. The flags of a write to a file are those of pwritev2. */
static bool is_synchronous(const struct tc_warp_thread *t, int copy)
{
    return t->call->buffer != NO_BUFFER && (fcntl(copy, F_GETFL) & O_DSYNC || get_flags(t) & (RWF_DSYNC | RWF_SYNC));
}

/* Writes the call's first `size` bytes to the file. Their number; 0: none could be written. */
static long write_part(struct tc_warp_thread *t, int copy, uint64_t size)
{
    struct buffers *b = size == 0 || t->call->buffer == NO_BUFFER ? NULL : read_buffers(t);
    if (!b)
        return 0;
    const off_t offset = t->call->handle == tc_warp_on_disk_write ? (off_t)t->args[3] : -1;
    long done = 0;
    tc_warp_begin_file_call(t);
    while ((uint64_t)done < size) {
        const struct iovec part = {piece, MIN(size - (uint64_t)done, PIECE_BYTES)};
        const ssize_t wanted = (ssize_t)part.iov_len;
        if (process_vm_readv(t->tid, &part, 1, b->parts + b->first, b->count - b->first, 0) != wanted ||
            pwritev2(copy, &part, 1, offset < 0 ? offset : offset + done, get_flags(t)) != wanted)
            break;
        done += wanted;
        skip_bytes(b, part.iov_len);
    }
    (void)tc_warp_end_file_call(false);
    return done;
}

enum tc_warp_next tc_warp_on_disk_write(struct tc_warp_thread *t)
{
    struct tc_warp_node *node = t->process->node;
    const int fd = (int)t->args[t->call->fd];
    struct stat file;
    if (!(node->machine.is_full || node->machine.sync_fails || node->machine.sync_ns) || fd == STDOUT_FILENO ||
        fd == STDERR_FILENO)
        return GO_ON;
    const int copy = tc_warp_borrow(t->process, fd);
    const bool is_file = fstat(copy, &file) == 0 && S_ISREG(file.st_mode), waits = is_file && is_synchronous(t, copy);
    uint64_t room_bytes = 0;
    const bool is_refused = is_file && node->machine.is_full && tc_warp_needs_block(t, copy, &file, &room_bytes);
    const long written = is_refused ? write_part(t, copy, room_bytes) : 0;
    close(copy);
    if (!is_refused)
        return waits ? wait_for_disk(t) : GO_ON;
    tc_warp_count_effect(node, TC_MACHINE_DISK);
    return tc_warp_answer(t, written ? written : -ENOSPC);
}

/* False if the kernel would refuse the call. msync has an address, and the others have a descriptor. */
static bool can_sync(const struct tc_warp_thread *t)
{
    const struct tc_machine *machine = &t->process->node->machine;
    struct stat file;
    if (t->call->only.mask) /* a mapping need not be readable, and must not escape a fault of the disk then */
        return t->args[0] % (uint64_t)sysconf(_SC_PAGESIZE) == 0 &&
               (machine->sync_fails || machine->sync_ns || tc_warp_peek(t, t->args[0], &(char){0}, 1));
    const int copy = tc_warp_borrow(t->process, (int)t->args[0]);
    const bool is_file = fstat(copy, &file) == 0 &&
                         (S_ISREG(file.st_mode) || (S_ISDIR(file.st_mode) && !(fcntl(copy, F_GETFL) & O_PATH)));
    close(copy);
    return is_file;
}

/* The files of a run do not outlast it, so nothing is written to a real disk. */
enum tc_warp_next tc_warp_on_sync(struct tc_warp_thread *t)
{
    if (!can_sync(t))
        return GO_ON;
    tc_warp_answer(t, 0);
    return wait_for_disk(t);
}

/* ---- writing ---- */

void tc_warp_note_sent(const struct tc_warp_node *node, const void *bytes, size_t size)
{
    tc_warp_charge_write(node);
    tc_warp_record_bytes(node, bytes, size);
}

/* No other thread runs, so none sees the changed flags. */
static ssize_t write_bytes(int copy, const uint8_t *bytes, size_t size)
{
    ssize_t written = send(copy, bytes, size, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (written >= 0 || errno != ENOTSOCK)
        return written;
    const int flags = fcntl(copy, F_GETFL);
    fcntl(copy, F_SETFL, flags | O_NONBLOCK);
    written = write(copy, bytes, size);
    const int reason = errno;
    fcntl(copy, F_SETFL, flags);
    errno = reason;
    return written;
}

/* Writes the first `size` bytes of the piece until all are written or no more can be, with the reason in errno. TCP
 * gets a second try once its bytes have arrived, so that it does not matter how fast the kernel is. */
static size_t write_all(const struct tc_warp_thread *t, int copy, size_t size, bool is_tcp)
{
    size_t done = 0, sent = tc_warp_take_sent(size);
    int queued;
    for (bool is_settled = false; done < size; sent = 0) {
        const ssize_t written = sent ? (ssize_t)sent : write_bytes(copy, piece + done, size - done);
        if (written < 0 && (errno != EAGAIN || !is_tcp || is_settled))
            break;
        is_settled = written < 0;
        done += is_settled ? 0 : (size_t)written;
        if (is_settled)
            (void)tc_warp_settle_flows();
        else if (is_tcp && (ioctl(copy, TIOCOUTQ, &queued) || queued > 0))
            tc_warp_follow(t, copy, NULL);
    }
    return done;
}

/* 0 if all is written, else the reason. */
static int write_buffers(struct tc_warp_thread *t, int copy, struct buffers *b, bool is_tcp)
{
    while (t->done < b->size) {
        const ssize_t size = process_vm_readv(t->tid, &(struct iovec){piece, PIECE_BYTES}, 1, b->parts + b->first,
                                              b->count - b->first, 0);
        if (size <= 0)
            return EFAULT;
        const size_t written = write_all(t, copy, (size_t)size, is_tcp);
        const int reason = errno;
        t->done += written;
        skip_bytes(b, written);
        if (is_tcp && written > 0)
            tc_warp_note_sent(t->process->node, piece, written);
        if (written < (size_t)size)
            return reason;
    }
    return 0;
}

static enum tc_warp_next write_stream(struct tc_warp_thread *t, int copy, struct buffers *b, bool is_tcp)
{
    /* After some bytes, an error of the socket is left for the next call. */
    const int reason = t->done && is_ready(copy, 0) ? 0 : write_buffers(t, copy, b, is_tcp);
    if (reason == EAGAIN && is_blocking(t, copy)) {
        t->calls_handler = true;
        return tc_warp_wait_on(t, copy, POLLOUT, -EAGAIN);
    }
    if (t->done || reason != EPIPE) /* else the kernel sends SIGPIPE, too */
        tc_warp_answer(t, t->done ? (long)t->done : -reason);
    return go_on(copy);
}

/* The thread sends them itself, and the kernel delivers them within that call. */
static void prepare_datagrams(const struct tc_warp_thread *t, int copy)
{
    const uint32_t count = t->call->buffer == MMSGHDR ? (uint32_t)t->args[2] : 1;
    tc_warp_give_port(copy);
    for (uint32_t i = 0; i < count && i < PARTS_MAX; i++) {
        const struct buffers *b = read_message(t, i);
        const ssize_t size =
            b ? process_vm_readv(t->tid, &(struct iovec){piece, PIECE_BYTES}, 1, b->parts, b->count, 0) : -1;
        if (size < 0)
            return;
        tc_warp_note_sent(t->process->node, piece, (size_t)size);
    }
}

enum tc_warp_next tc_warp_on_write(struct tc_warp_thread *t)
{
    const int fd = (int)t->args[0];
    struct stat file;
    if (t->process->pid == tc_warp.host_pid && (fd == STDOUT_FILENO || fd == STDERR_FILENO))
        return GO_ON; /* the reader is outside: the clock stands still until it has read */
    const int copy = tc_warp_borrow(t->process, fd);
    if (fstat(copy, &file))
        return go_on(copy);
    if (!S_ISSOCK(file.st_mode) && !S_ISFIFO(file.st_mode)) {
        close(copy);
        return tc_warp_on_disk_write(t);
    }
    const int protocol = S_ISSOCK(file.st_mode) ? tc_warp_protocol(copy) : 0;
    if (S_ISSOCK(file.st_mode))
        tc_warp_note_activity(t);
    if ((protocol == IPPROTO_TCP || protocol == IPPROTO_UDP) && tc_warp_owes_work(t)) {
        close(copy);
        return PARKED;
    }
    if (protocol == IPPROTO_UDP)
        prepare_datagrams(t, copy);
    if (t->call->buffer == MMSGHDR && protocol != IPPROTO_UDP)
        tc_warp_doubt(t->process, "sendmmsg without UDP");
    if (t->call->buffer == MMSGHDR)
        return go_on(copy);
    if (protocol != IPPROTO_TCP && !is_blocking(t, copy))
        return go_on(copy);
    struct buffers *b = read_buffers(t);
    if (!b || b->size == 0 || get_flags(t) & (MSG_OOB | MSG_FASTOPEN))
        return go_on(copy);
    if (protocol == IPPROTO_TCP || (b->size > PIPE_BUF && is_stream(copy) && !b->has_control))
        return write_stream(t, copy, b, protocol == IPPROTO_TCP);
    if (is_ready(copy, POLLOUT))
        return go_on(copy);
    if (t->is_attempted)
        return tc_warp_wait_on(t, copy, POLLOUT, -EAGAIN);
    close(copy);
    return ATTEMPT; /* a Unix socket takes four times as much as poll promises */
}

/* ---- sendfile and splice ---- */

/* `ends` are copies of source and target. The number of bytes, or a negative errno. */
static long splice_once(const struct tc_warp_thread *t, const int ends[static 2])
{
    const bool is_splice = t->call->flags;
    const uint64_t addresses[2] = {t->args[is_splice ? 1 : 2], is_splice ? t->args[3] : 0};
    const int flags[2] = {fcntl(ends[0], F_GETFL), fcntl(ends[1], F_GETFL)};
    off_t offsets[2], *given[2] = {addresses[0] ? &offsets[0] : NULL, addresses[1] ? &offsets[1] : NULL};
    for (int i = 0; i < 2; i++)
        if (given[i] && !tc_warp_peek(t, addresses[i], given[i], sizeof *offsets))
            return -EFAULT;
    for (int i = 0; i < 2; i++)
        fcntl(ends[i], F_SETFL, flags[i] | O_NONBLOCK);
    sigset_t all, mask; /* a tick of the watchdog would cut the call short */
    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, &mask);
    const ssize_t moved =
        is_splice ? splice(ends[0], given[0], ends[1], given[1], t->args[4], (unsigned)get_flags(t) | SPLICE_F_NONBLOCK)
                  : sendfile(ends[1], ends[0], given[0], t->args[3] - t->done);
    const long result = moved < 0 ? -errno : moved;
    sigprocmask(SIG_SETMASK, &mask, NULL);
    for (int i = 0; i < 2; i++) {
        fcntl(ends[i], F_SETFL, flags[i]);
        (void)tc_warp_poke(t, addresses[i], &offsets[i], sizeof *offsets);
    }
    return result;
}

/* The scheduler makes the call, since the kernel gives up on an ATTEMPT before it has transferred anything. splice may
 * transfer less than it is asked for, but sendfile waits until a blocking socket has taken all. */
enum tc_warp_next tc_warp_on_splice(struct tc_warp_thread *t)
{
    (void)tc_warp_on_disk_write(t);
    if (t->is_answered)
        return GO_ON;
    const int ends[2] = {tc_warp_borrow(t->process, (int)t->args[t->call->fd == 0]),
                         tc_warp_borrow(t->process, (int)t->args[t->call->fd])};
    const struct tc_warp_file_call *file_call = t->file_call;
    tc_warp_begin_file_call(t);
    const long result = splice_once(t, ends);
    (void)tc_warp_end_file_call(false);
    t->file_call = result == -EAGAIN ? file_call : NULL;
    const bool is_full = !is_ready(ends[1], POLLOUT);
    const int late = ends[is_full];
    if (result > 0)
        tc_warp_note_activity(t);
    if (result > 0 && tc_warp_protocol(ends[1]) == IPPROTO_TCP) {
        tc_warp_record_bytes(t->process->node, &result, sizeof result); /* only their number is known */
        tc_warp_follow(t, ends[1], NULL);
    }
    close(ends[!is_full]);
    const bool is_partial = !t->call->flags && result > 0 && t->done + (uint64_t)result < t->args[3] && is_full &&
                            tc_warp_protocol(late) >= 0;
    t->done += result > 0 ? (uint64_t)result : 0;
    if ((result == -EAGAIN || is_partial) && !(fcntl(late, F_GETFL) & O_NONBLOCK) &&
        !(get_flags(t) & SPLICE_F_NONBLOCK && fcntl(late, F_GETPIPE_SZ) > 0)) {
        t->calls_handler = true;
        return tc_warp_wait_on(t, late, is_full ? POLLOUT : POLLIN, -EAGAIN);
    }
    if (t->done || result != -EPIPE) /* else the kernel sends SIGPIPE, too */
        tc_warp_answer(t, t->done ? (long)t->done : result);
    return go_on(late);
}
