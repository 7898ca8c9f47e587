/* Runs the layers of a link as one transport. If a layer cannot read the connection and has changed nothing so far, it
 * is taken out with the layers above it, and the engine gets the bytes that it would have got. */
#include "stack.h"

#include "proxy/base/names.h"
#include "proxy/base/nodeset.h"

#include <assert.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TAP_MAX ((size_t)128 << 10) /* bytes that a layer may keep back and still be taken out */

struct tc_transport {
    struct tc_stack stack;
};

/* ---- connections that cannot be read ---- */

static struct tc_stack_tap *find_tap(struct tc_stack *s, const struct tc_layer *l)
{
    for (size_t i = 0; i < TC_TAP_COUNT; i++)
        if (s->taps[i].layer == l)
            return &s->taps[i];
    return NULL;
}

static void close_tap(struct tc_stack_tap *tap)
{
    if (!tap->layer)
        return;
    tap->layer = NULL;
    for (unsigned side = 0; side < 2; side++)
        tc_bytes_free(&tap->waiting[side]);
}

/* Notes that the tap's layer has sent these bytes to `side`. */
static void match_sent(struct tc_stack_tap *tap, unsigned side, struct tc_slice bytes)
{
    struct tc_bytes *waiting = &tap->waiting[!side];
    if (!tap->layer || bytes.len == 0)
        return;
    if (bytes.len <= waiting->len && memcmp(bytes.data, waiting->data, bytes.len) == 0)
        tc_bytes_drop(waiting, bytes.len);
    else
        close_tap(tap);
}

static int send_from(struct tc_stack *s, struct tc_layer *l, unsigned side, const struct tc_piece *piece)
{
    if (!l)
        return tc_bytes_append(&s->wire[side], piece->payload);
    return l->class->send ? l->class->send(l, side, piece) : tc_layer_down(l, side, piece);
}

int tc_layer_pass_unread(struct tc_layer *l)
{
    struct tc_stack *s = l->stack;
    s->top = l->lower;
    if (s->top)
        s->top->upper = NULL;
    else
        s->bottom = NULL;
    if (s->has_names) /* the engine would take them for bytes */
        s->io->frames[0].len = s->io->frames[1].len = 0;
    s->has_names = false;
    s->io->is_unread = s->io->carries_bytes = true;
    s->io->unread_reason = s->err.text;
    s->io->lacks_key = s->err.code == TC_EKEY;
    for (size_t i = 0; i < TC_TAP_COUNT; i++)
        close_tap(&s->taps[i]);
    return 0;
}

/* Forwards what the tap's layer has kept back, and takes it out. */
static int stop_reading(struct tc_stack *s, struct tc_stack_tap *tap)
{
    struct tc_layer *l = tap->layer;
    int status = 0;
    if (!l->lower)
        s->wire[0].len = s->wire[1].len = 0; /* the tap has not seen these bytes */
    for (unsigned side = 0; side < 2 && status == 0; side++)
        if (tap->waiting[side].len > 0)
            status = send_from(s, l->lower, !side, &(struct tc_piece){.payload = tc_bytes_slice(&tap->waiting[side])});
    return status ? status : tc_layer_pass_unread(l);
}

static bool is_unreadable(int status)
{
    return status == TC_EKEY || status == TC_EUNSUPPORTED || status == TC_EMALFORMED || status == TC_ESIGNATURE;
}

/* ---- the ways of a piece ---- */

static int hand_to_engine(struct tc_stack *s, unsigned side, const struct tc_piece *piece)
{
    assert(s->io);
    for (size_t i = 0; i < TC_TAP_COUNT; i++)
        close_tap(&s->taps[i]);
    if (!s->has_names)
        return tc_bytes_append(&s->io->frames[side], piece->payload);
    const int status = tc_piece_append(piece, &s->io->frames[side]);
    if (status != TC_ELIMIT)
        return status;
    return tc_error_set(&s->err, status, "a message exceeds 32 MiB, its envelope 24 MiB, or its name 1024 bytes");
}

static int receive_at(struct tc_stack *s, struct tc_layer *l, unsigned side, const struct tc_piece *piece)
{
    if (!l)
        return hand_to_engine(s, side, piece);
    struct tc_stack_tap *tap = find_tap(s, l);
    if (tap && (tap->waiting[side].len > TAP_MAX || tc_bytes_append(&tap->waiting[side], piece->payload)))
        close_tap(tap);
    const int status = l->class->receive ? l->class->receive(l, side, piece) : tc_layer_up(l, side, piece);
    return tap && tap->layer && is_unreadable(status) ? stop_reading(s, tap) : status;
}

int tc_layer_up(struct tc_layer *l, unsigned side, const struct tc_piece *piece)
{
    return receive_at(l->stack, l->upper, side, piece);
}

int tc_layer_down(struct tc_layer *l, unsigned side, const struct tc_piece *piece)
{
    struct tc_stack *s = l->stack;
    if (s->taps[TC_TAP_PLAINTEXT].layer == l)
        match_sent(&s->taps[TC_TAP_PLAINTEXT], side, piece->payload);
    return send_from(s, l->lower, side, piece);
}

int tc_layer_up_bytes(struct tc_layer *l, unsigned side, struct tc_slice bytes)
{
    return tc_layer_up(l, side, &(struct tc_piece){.payload = bytes});
}

int tc_layer_down_bytes(struct tc_layer *l, unsigned side, struct tc_slice bytes)
{
    return tc_layer_down(l, side, &(struct tc_piece){.payload = bytes});
}

struct tc_bytes *tc_layer_wire(struct tc_layer *l, unsigned side)
{
    return &l->stack->wire[side];
}

struct tc_transport_io *tc_layer_io(struct tc_layer *l)
{
    assert(l->stack->io);
    return l->stack->io;
}

int tc_layer_input(const struct tc_layer *l)
{
    return l->stack->input;
}

bool tc_layer_is_traitor(const struct tc_layer *l, unsigned side)
{
    const struct tc_transport_config *config = l->config;
    return config->traitors && config->nodes[side] < TC_NODES_MAX &&
           tc_nodeset_has(config->traitors, config->nodes[side]);
}

void tc_layer_note(struct tc_layer *l, unsigned side, const char *format, ...)
{
    struct tc_stack *s = l->stack;
    char from[8], to[8];
    va_list arguments;
    const size_t len = (size_t)snprintf(s->note, sizeof s->note, "%s → %s: ", tc_node_name(s->config.nodes[side], from),
                                        tc_node_name(s->config.nodes[!side], to));
    va_start(arguments, format);
    vsnprintf(s->note + len, sizeof s->note - len, format, arguments);
    va_end(arguments);
    s->has_note = true;
}

/* ---- the transport ---- */

static int move_wire(struct tc_stack *s, unsigned side)
{
    struct tc_bytes *from = &s->wire[side], *to = &s->io->wire[side];
    int status = 0;
    match_sent(&s->taps[TC_TAP_WIRE], side, tc_bytes_slice(from));
    if (to->len > 0) {
        status = tc_bytes_append(to, tc_bytes_slice(from));
    } else if (from->len > 0) {
        const struct tc_bytes empty = *to;
        *to = *from;
        *from = empty;
    }
    from->len = 0;
    return status;
}

/* The lowest layer with an unfinished handshake; NULL: none. */
static const struct tc_layer *find_unopened(const struct tc_stack *s)
{
    for (const struct tc_layer *l = s->bottom; l; l = l->upper)
        if (l->class->is_open && !l->class->is_open(l))
            return l;
    return NULL;
}

/* Flushes the layers unless the call has failed with `status`, and hands out the bytes for the wire in any case. */
static int finish_call(struct tc_stack *s, int status, struct tc_error *err)
{
    for (struct tc_layer *l = s->top; l && status == 0; l = l->lower)
        if (l->class->flush)
            status = l->class->flush(l);
    for (unsigned side = 0; side < 2; side++)
        if (move_wire(s, side))
            status = TC_EMEMORY;
    if (!s->is_open && status == 0)
        s->is_open = !find_unopened(s);
    if (status)
        tc_error_set(err, status, "%s", s->err.code == status ? s->err.text : tc_error_text(status));
    if (s->has_note)
        s->io->note = s->note;
    s->has_note = false;
    s->io = NULL;
    s->input = -1;
    return status;
}

static void destroy_stack(struct tc_transport *t)
{
    if (!t)
        return;
    struct tc_stack *s = &t->stack;
    for (size_t i = TC_LINK_LAYERS_MAX; i-- > 0;) {
        struct tc_layer *l = s->layers[i];
        if (!l)
            continue;
        if (l->class->destroy)
            l->class->destroy(l);
        sodium_memzero(l, l->class->size);
        free(l);
    }
    for (size_t i = 0; i < TC_TAP_COUNT; i++)
        close_tap(&s->taps[i]);
    for (unsigned side = 0; side < 2; side++)
        tc_bytes_free(&s->wire[side]);
    sodium_memzero(t, sizeof *t);
    free(t);
}

static struct tc_transport *create_stack(const struct tc_transport_config *config)
{
    const struct tc_link *link = config->link;
    assert(link && link->layer_count > 0 && link->layer_count <= TC_LINK_LAYERS_MAX);
    struct tc_transport *t = calloc(1, sizeof *t);
    if (!t)
        return NULL;
    struct tc_stack *s = &t->stack;
    s->config = *config;
    s->has_names = tc_link_has_names(link);
    s->input = -1;
    for (size_t i = 0; i < link->layer_count; i++) {
        assert(link->layers[i]->size >= sizeof(struct tc_layer));
        struct tc_layer *l = calloc(1, link->layers[i]->size);
        if (!l) {
            destroy_stack(t);
            return NULL;
        }
        *l = (struct tc_layer){
            .class = link->layers[i], .lower = s->top, .stack = s, .link = link, .config = &s->config, .err = &s->err};
        if (s->top)
            s->top->upper = l;
        if (!link->is_always_read && !s->top)
            s->taps[TC_TAP_WIRE].layer = l;
        if (s->top && s->top->class->role == TC_LAYER_SECURITY && l->class->role == TC_LAYER_NEGOTIATION)
            s->taps[TC_TAP_PLAINTEXT].layer = l;
        s->layers[i] = s->top = l;
    }
    s->bottom = s->layers[0];
    return t;
}

static int start_stack(struct tc_transport *t, struct tc_transport_io *io, struct tc_error *err)
{
    struct tc_stack *s = &t->stack;
    s->io = io;
    io->carries_bytes = !s->has_names && s->top->class->role != TC_LAYER_MULTIPLEXER;
    io->has_preamble = s->bottom->link->preamble > 0;
    for (const struct tc_layer *l = s->bottom; l; l = l->upper)
        io->keeps_first |= l->class->keeps_first;
    const int refusal = s->config.lacks_key ? TC_EKEY : TC_EUNSUPPORTED;
    int status = s->config.unread_reason ? tc_error_set(&s->err, refusal, "%s", s->config.unread_reason)
                                         : tc_stack_find_identities(s);
    for (struct tc_layer *l = s->bottom; l && status == 0; l = l->upper)
        if (l->class->start)
            status = l->class->start(l);
    if (is_unreadable(status) && s->taps[TC_TAP_WIRE].layer)
        status = stop_reading(s, &s->taps[TC_TAP_WIRE]);
    return finish_call(s, status, err);
}

static int receive_bytes(struct tc_transport *t, unsigned side, struct tc_slice wire, struct tc_transport_io *io,
                         struct tc_error *err)
{
    struct tc_stack *s = &t->stack;
    s->io = io;
    s->input = (int)side;
    return finish_call(s, receive_at(s, s->bottom, side, &(struct tc_piece){.payload = wire}), err);
}

/* A node has given up on bytes that a layer took for the beginning of its handshake, and has kept back. */
static int check_kept(struct tc_stack *s)
{
    const struct tc_layer *l = find_unopened(s);
    const struct tc_stack_tap *tap = &s->taps[TC_TAP_WIRE];
    if (!l || l->class->role != TC_LAYER_SECURITY || tap->waiting[0].len + tap->waiting[1].len == 0)
        return 0;
    return tc_error_set(&s->err, TC_EINTERRUPTED,
                        "the nodes' first bytes are no whole handshake of %s: check `link` in the protocol file",
                        l->class->name);
}

static int end_side(struct tc_transport *t, unsigned side, struct tc_transport_io *io, struct tc_error *err)
{
    struct tc_stack *s = &t->stack;
    int status = check_kept(s);
    bool has_ended = status != 0;
    s->io = has_ended ? io : NULL;
    for (struct tc_layer *l = s->bottom; l && status == 0; l = l->upper) {
        if (!l->class->end)
            continue;
        s->io = io;
        has_ended = true;
        status = l->class->end(l, side);
    }
    return has_ended ? finish_call(s, status, err) : 0;
}

static bool can_send(const struct tc_transport *t, unsigned side)
{
    for (const struct tc_layer *l = t->stack.top; l; l = l->lower)
        if (l->class->can_send && !l->class->can_send(l, side))
            return false;
    return true;
}

static int send_frame(struct tc_transport *t, unsigned side, struct tc_slice frame)
{
    struct tc_stack *s = &t->stack;
    struct tc_piece piece = {.payload = frame};
    uint16_t dialler;
    if (s->has_names && tc_piece_read(frame, &piece))
        return TC_EMALFORMED;
    return tc_piece_read_dialler(&piece, &dialler) ? 0 : send_from(s, s->top, side, &piece);
}

static int flush_stack(struct tc_transport *t, struct tc_transport_io *io)
{
    t->stack.io = io;
    return finish_call(&t->stack, 0, NULL);
}

static void drop_frame(struct tc_transport *t, unsigned side, struct tc_slice frame)
{
    struct tc_piece piece;
    if (!t->stack.has_names || tc_piece_read(frame, &piece))
        return;
    for (struct tc_layer *l = t->stack.top; l; l = l->lower) {
        if (l->class->drop)
            l->class->drop(l, side, &piece);
        if (l->class->restore)
            l->class->restore(&piece);
    }
}

static void drop_waiting(struct tc_transport *t, unsigned side)
{
    for (struct tc_layer *l = t->stack.top; l; l = l->lower)
        if (l->class->drop_waiting)
            l->class->drop_waiting(l, side);
}

static bool is_open(const struct tc_transport *t)
{
    return t->stack.is_open;
}

const struct tc_transport_class tc_link_transport = {
    .name = "stack",
    .refusal = "this connection has no stream or capability for the message: nothing was sent",
    .needs_identities = true,
    .create = create_stack,
    .start = start_stack,
    .receive = receive_bytes,
    .end = end_side,
    .can_send = can_send,
    .send = send_frame,
    .flush = flush_stack,
    .drop = drop_frame,
    .drop_waiting = drop_waiting,
    .open = is_open,
    .destroy = destroy_stack,
};
