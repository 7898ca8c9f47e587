/* Reads and writes one connection. The hot path is one recv, one engine step and one send; other system calls are
 * needed only when a queue fills or empties. */
#include "internal.h"
#include "proxy/base/array.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

/* send and recv without the C library's cancellation points, which cost time twice for every message once the process
 * has threads. These threads are never cancelled. */
static ssize_t send_uncancellable(int fd, const void *data, size_t size)
{
    return syscall(SYS_sendto, fd, data, size, MSG_NOSIGNAL, NULL, 0);
}

static ssize_t receive_uncancellable(int fd, void *data, size_t size)
{
    return syscall(SYS_recvfrom, fd, data, size, MSG_DONTWAIT, NULL, NULL);
}

size_t tc_live_queued(const struct tc_live_conn *conn)
{
    return conn->queue.tail - conn->queue.head;
}

/* ---- the queue ---- */

static int append_to_queue(struct tc_live_queue *queue, struct tc_slice bytes)
{
    const size_t length = queue->tail - queue->head;
    if (bytes.len > TC_LIVE_QUEUE_MAX - length)
        return TC_ELIMIT;
    if (bytes.len > queue->size - queue->tail && queue->head > 0) {
        memmove(queue->data, queue->data + queue->head, length);
        queue->head = 0;
        queue->tail = length;
    }
    if (!TC_RESERVE(queue->data, queue->size, queue->tail + bytes.len))
        return TC_EMEMORY;
    memcpy(queue->data + queue->tail, bytes.data, bytes.len);
    queue->tail += bytes.len;
    return 0;
}

static void clear_queue(struct tc_live_queue *queue)
{
    queue->head = 0;
    queue->tail = 0;
    if (queue->size > TC_LIVE_QUEUE_KEEP) {
        free(queue->data);
        *queue = (struct tc_live_queue){0};
    }
}

void tc_live_report_queue(struct tc_live_conn *conn)
{
    const size_t quarter = conn->live->quarter, bytes = tc_live_queued(conn) + tc_live_transit_bytes(conn);
    if ((bytes + quarter - 1) / quarter != conn->reported_quarters)
        tc_live_queue_event(conn, TC_LIVE_EVENT_QUEUE);
}

/* ---- interest ---- */

void tc_live_update_interest(struct tc_live_conn *conn)
{
    struct tc_loop *loop = conn->live->loop;
    if ((conn->state != TC_LIVE_DIALLING && conn->state != TC_LIVE_OPEN) || conn->fd < 0)
        return;
    uint32_t events = 0;
    if (conn->state == TC_LIVE_DIALLING || tc_live_queued(conn) > 0)
        events |= EPOLLOUT;
    if (conn->state == TC_LIVE_OPEN && !conn->read_ended && !conn->read_stopped && !conn->live->draining)
        events |= EPOLLIN;
    /* epoll would report a hang-up of an idle descriptor repeatedly, so a descriptor without events is not watched.
     * After its end was read it stays watched, because a hang-up then means that it can be closed. */
    if (events == 0 && !conn->read_ended) {
        tc_loop_remove(loop, &conn->watch);
        return;
    }
    const int status = tc_loop_watching(&conn->watch)
                           ? tc_loop_mod(loop, &conn->watch, events)
                           : tc_loop_add(loop, &conn->watch, conn->fd, events, tc_live_conn_ready, conn);
    if (status)
        tc_live_fail(conn->live, status, NULL);
}

void tc_live_read_stop(struct tc_live *live, uint32_t number, bool stop)
{
    struct tc_live_conn *conn = tc_live_conn(live, number);
    if (!conn || conn->read_stopped == stop)
        return;
    conn->read_stopped = stop;
    tc_live_update_interest(conn);
}

/* ---- writing ---- */

/* After a write error: discards the queue. The peer may have sent data before, so the engine is notified only once the
 * end of the stream is read. */
static void handle_write_error(struct tc_live_conn *conn)
{
    conn->write_dead = true;
    clear_queue(&conn->queue);
    tc_live_report_queue(conn);
    if (conn->read_ended) {
        tc_live_queue_event(conn, TC_LIVE_EVENT_RESET);
        tc_live_drop(conn);
    }
}

/* Writes to the trace what a node sent (received) or what was sent to it. */
static void record_bytes(const struct tc_live_conn *conn, struct tc_slice bytes, bool received)
{
    const struct tc_live *live = conn->live;
    if (tc_live_is_captured(conn) && !live->config.capture_plain)
        tc_capture_bytes(live->capture, tc_live_time_ns(live), conn->number, received == ((conn->number & 1) == 0),
                         bytes);
}

/* Sends as much as the socket accepts; -1 if the connection is dead. */
static ssize_t send_bytes(struct tc_live_conn *conn, const uint8_t *data, size_t size)
{
    ssize_t sent = send_uncancellable(conn->fd, data, size);
    if (sent < 0)
        sent = errno == EAGAIN || errno == EINTR || errno == ENOBUFS ? 0 : -1;
    if (sent > 0 && !conn->tls)
        record_bytes(conn, (struct tc_slice){data, (size_t)sent}, false);
    return sent;
}

void tc_live_send(struct tc_live_conn *conn, struct tc_slice bytes)
{
    struct tc_live *live = conn->live;
    if (conn->state == TC_LIVE_OPEN && tc_live_queued(conn) == 0) {
        const ssize_t sent = send_bytes(conn, bytes.data, bytes.len);
        if (sent == (ssize_t)bytes.len)
            return;
        if (sent < 0) {
            handle_write_error(conn);
            return;
        }
        bytes.data += sent;
        bytes.len -= (size_t)sent;
    }
    const int status = append_to_queue(&conn->queue, bytes);
    if (status == TC_EMEMORY) {
        tc_live_fail(live, status, NULL);
    } else if (status) {
        tc_live_note_not_carried(live, conn->node, "a connection's output queue passed %zu MiB: it was reset",
                                 TC_LIVE_QUEUE_MAX >> 20);
        tc_live_queue_event(conn, TC_LIVE_EVENT_RESET);
        tc_live_close(live, conn->number, true); /* a stream with missing bytes must not continue */
    } else {
        tc_live_report_queue(conn);
        tc_live_update_interest(conn);
    }
}

void tc_live_write(struct tc_live *live, uint32_t number, struct tc_slice bytes)
{
    struct tc_live_conn *conn = tc_live_conn(live, number);
    if (!conn || conn->write_dead || conn->shut_wanted)
        return;
    if (conn->state != TC_LIVE_OPEN && conn->state != TC_LIVE_DIALLING)
        return;
    if (tc_carries_datagrams(conn->carriage)) {
        tc_live_flow_send(conn, bytes);
        return;
    }
    if (bytes.len == 0)
        return;
    if (!conn->tls)
        tc_live_send(conn, bytes);
    else if (tc_live_tls_write(conn, bytes))
        record_bytes(conn, bytes, false);
}

void tc_live_flush(struct tc_live_conn *conn)
{
    struct tc_live_queue *queue = &conn->queue;
    if (queue->head < queue->tail) {
        const ssize_t sent = send_bytes(conn, queue->data + queue->head, queue->tail - queue->head);
        if (sent < 0) {
            handle_write_error(conn);
            return;
        }
        queue->head += (size_t)sent;
    }
    if (queue->head == queue->tail)
        clear_queue(queue);
    tc_live_report_queue(conn);
    tc_live_close_if_done(conn);
    tc_live_update_interest(conn);
}

/* ---- reading ---- */

void tc_live_end_reading(struct tc_live_conn *conn, bool reset)
{
    struct tc_live *live = conn->live;
    conn->read_ended = true;
    if (tc_live_is_captured(conn))
        tc_capture_close(live->capture, tc_live_time_ns(live), conn->number, (conn->number & 1) == 0, reset);
    if (reset) {
        conn->write_dead = true;
        clear_queue(&conn->queue);
        tc_live_drop(conn);
    } else {
        tc_live_update_interest(conn);
    }
    tc_live_step(live, &(struct tc_event){.kind = TC_EV_CLOSED, .conn = conn->number, .reset = reset});
    tc_live_close_if_done(conn);
}

void tc_live_receive(struct tc_live_conn *conn, struct tc_slice bytes)
{
    struct tc_live *live = conn->live;
    record_bytes(conn, bytes, true);
    if (!live->seen_start && conn->carriage != TC_CARRY_SERVICE)
        tc_live_phase_observe(live, NULL);
    tc_live_step(live, &(struct tc_event){.kind = TC_EV_BYTES, .conn = conn->number, .bytes = bytes});
}

static void handle_end(struct tc_live_conn *conn, bool reset)
{
    if (conn->number & 1) /* the node may have stopped listening, and its peer may dial again at once */
        tc_live_survey(conn->live, conn->node, false);
    if (conn->state != TC_LIVE_OPEN)
        return;
    if (!conn->tls || !tc_live_tls_cut(conn))
        tc_live_end_reading(conn, reset);
}

static void receive_bytes(struct tc_live_conn *conn)
{
    struct tc_live *live = conn->live;
    const ssize_t got = receive_uncancellable(conn->fd, live->read_buffer, live->read_size);
    if (got > 0) {
        const struct tc_slice bytes = {live->read_buffer, (size_t)got};
        if (conn->tls)
            tc_live_tls_receive(conn, bytes);
        else
            tc_live_receive(conn, bytes);
    } else if (got == 0) {
        handle_end(conn, conn->write_dead);
    } else if (errno != EAGAIN && errno != EINTR) {
        handle_end(conn, true); /* recv has returned all bytes that arrived before the reset */
    }
}

static void finish_connect(struct tc_live_conn *conn)
{
    const int status = tc_connect_finish(conn->fd, NULL);
    if (status == 1)
        return;
    /* The node has accepted and reset it already. What it wrote before can still be read, and then the reset follows.
     */
    conn->write_dead = status && (errno == ECONNRESET || errno == EPIPE);
    if (status && !conn->write_dead) {
        struct tc_live *live = conn->live;
        const uint16_t node = conn->node;
        tc_live_dial_failed(conn, status, errno);
        tc_live_send_events(live);
        tc_live_survey(live, node, false);
        return;
    }
    tc_live_dial_done(conn);
}

void tc_live_conn_ready(void *self, uint32_t events)
{
    struct tc_live_conn *conn = self;
    if (conn->state == TC_LIVE_DIALLING) {
        finish_connect(conn);
        return;
    }
    if (events & EPOLLOUT) {
        tc_live_flush(conn);
        tc_live_send_events(conn->live);
    }
    if (conn->state != TC_LIVE_OPEN)
        return;
    if (conn->read_ended) {
        if (events & (EPOLLERR | EPOLLHUP)) {
            handle_write_error(conn);
            tc_live_send_events(conn->live);
        }
    } else if ((events & (EPOLLIN | EPOLLERR | EPOLLHUP)) && !conn->read_stopped && !conn->live->draining) {
        receive_bytes(conn);
    }
}
