/* Replicas that turncoat did not start: their exits, their output, and the connections that their relays carry. */
#include "output.h"
#include "proxy/base/nodeset.h"
#include "source.h"

#include <errno.h>
#include <unistd.h>

int tc_live_watch_running(struct tc_live *live, struct tc_error *err)
{
    const struct tc_live_running *running = &live->config.running;
    return running->open ? running->open(running->self, live->loop, err) : 0;
}

bool tc_live_has_begun(const struct tc_live *live)
{
    return live->phase_begun;
}

/* ---- output ---- */

/* NULL: the replica has none, or the run has failed. */
static struct tc_live_stream *find_output(const struct tc_live *live, uint16_t node)
{
    struct tc_live_source *source = live->status ? NULL : live->sources;
    while (source && (source->node != node || source->path || source->ended))
        source = source->next;
    return tc_live_stream_of(source);
}

void tc_live_begin_output(struct tc_live *live, uint16_t node)
{
    struct tc_live_stream *earlier = find_output(live, node);
    if (earlier)
        earlier->source.ended = true;
    tc_live_source_add(live, node, 0, -1);
}

void tc_live_feed_output(struct tc_live *live, uint16_t node, struct tc_slice bytes)
{
    struct tc_live_stream *stream = find_output(live, node);
    if (stream)
        tc_live_stream_feed(stream, bytes);
}

void tc_live_pause_output(struct tc_live *live, uint16_t node)
{
    struct tc_live_stream *stream = find_output(live, node);
    if (stream)
        tc_live_stream_pause(stream);
}

void tc_live_skip_output(struct tc_live *live, uint16_t node)
{
    struct tc_live_stream *stream = find_output(live, node);
    if (!stream)
        return;
    stream->source.line_len = stream->told_len = 0;
    stream->has_unread = true;
}

/* ---- processes ---- */

void tc_live_report_exit(struct tc_live *live, uint16_t node, int status, bool is_crash)
{
    tc_live_source_finish(live, node);
    tc_nodeset_add(&live->exited, node);
    tc_live_step(live, &(struct tc_event){.kind = TC_EV_NODE_EXIT,
                                          .node = node,
                                          .incarnation = live->incarnations[node],
                                          .status = status,
                                          .is_crash = is_crash,
                                          .text = tc_live_panic_text(live, node)});
}

void tc_live_report_process(struct tc_live *live, uint16_t node)
{
    if (!tc_nodeset_has(&live->exited, node))
        return;
    tc_nodeset_remove(&live->exited, node);
    tc_live_forget_process(live, node);
    tc_live_step(live,
                 &(struct tc_event){.kind = TC_EV_NODE_UP, .node = node, .incarnation = ++live->incarnations[node]});
}

/* ---- connections ---- */

void tc_live_take_connection(struct tc_live *live, uint16_t from, uint16_t to, enum tc_carriage carriage, int fd,
                             uint64_t ticket)
{
    struct tc_live_port *port = live->draining ? NULL : tc_live_find_port(live, from, to);
    const int64_t pair = port ? tc_live_pair_new(live) : -1;
    if (pair >= 0) {
        live->pairs[pair]->side[0].ticket = ticket;
        tc_live_begin_pair(port, (uint32_t)pair, fd, carriage);
        return;
    }
    close(fd);
    live->config.running.release(live->config.running.self, ticket);
    if (port)
        tc_live_note_not_carried(live, to, "a connection was refused: all pairs are in use");
}

void tc_live_finish_dial(struct tc_live *live, uint32_t number, int fd, int reason)
{
    struct tc_live_conn *conn = tc_live_conn(live, number);
    conn->fd = fd;
    if (fd < 0) {
        tc_live_dial_failed(conn, reason == EMFILE ? TC_ELIMIT : TC_EUNREACHABLE, reason);
        tc_live_send_events(live);
        return;
    }
    tc_live_update_interest(conn);
    tc_live_dial_done(conn);
}

void tc_live_reset_connection(struct tc_live *live, uint64_t ticket)
{
    for (uint32_t i = 0; i < live->pair_count; i++) {
        const struct tc_live_conn *near = &live->pairs[i]->side[0];
        if (live->pairs[i]->used && near->ticket == ticket && near->node == TC_NODE_NONE)
            (void)!connect(near->fd, &(struct sockaddr){.sa_family = AF_UNSPEC}, sizeof(struct sockaddr));
    }
}

bool tc_live_has_link(const struct tc_live *live, uint16_t from, uint16_t to)
{
    for (uint32_t i = 0; i < live->pair_count; i++) {
        const struct tc_live_conn *near = &live->pairs[i]->side[0];
        if (live->pairs[i]->used && near->node == from && (near + 1)->node == to && near->ticket && !near->read_ended)
            return true;
    }
    return false;
}
