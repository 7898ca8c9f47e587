/* multistream-select on a connection, before its security protocol or its multiplexer (github.com/libp2p/specs:
 * connections/README.md). Both sides send a header. The dialler then proposes protocols, and the listener declines each
 * with "na" or accepts it by repeating it.
 *
 * Whatever the dialler proposes first, turncoat asks the listener for the protocol of the layer above. If the listener
 * accepts, turncoat declines the dialler's other proposals. If not, the nodes negotiate with each other, and the
 * connection passes unread. */
#include "libp2p.h"

#include "proxy/base/bytes.h"
#include "proxy/protocol/protocol.h"

#define KEPT_MAX       ((size_t)4 << 20) /* bytes that a side may send before the negotiation has ended */
#define PROPOSALS_MAX  256
#define NAME_TEXT_SIZE 80
#define DECLINED       TC_LIBP2P_TEXT("na")

enum { DIALLER, LISTENER };

struct multistream {
    struct tc_layer base;
    enum { AWAITING_PROPOSAL = 0, AWAITING_ANSWER, STEERING, RELAYING, OPEN, UNREAD } stage;
    bool has_header[2];
    struct tc_bytes kept[2];
    unsigned proposals;
    char other[NAME_TEXT_SIZE]; /* the latest protocol that turncoat cannot read; "": none */
};

static int write_line(struct tc_layer *l, unsigned side, struct tc_slice text)
{
    uint8_t line[NAME_TEXT_SIZE];
    struct tc_writer w = tc_writer_into(line, sizeof line);
    tc_writer_varint(&w, text.len + 1);
    tc_writer_slice(&w, text);
    tc_writer_u8(&w, '\n');
    return tc_layer_down_bytes(l, side, tc_writer_bytes(&w));
}

static int forward_kept(struct multistream *m, unsigned side, size_t len)
{
    const int status = tc_layer_down_bytes(&m->base, !side, (struct tc_slice){m->kept[side].data, len});
    tc_bytes_drop(&m->kept[side], len);
    return status;
}

static void remember_name(struct multistream *m, struct tc_slice line)
{
    const struct tc_slice name = tc_slice_take(&line, sizeof m->other - 1);
    for (size_t i = 0; i < name.len; i++)
        m->other[i] = (char)(name.data[i] >= ' ' && name.data[i] <= '~' ? name.data[i] : '?');
    m->other[name.len] = '\0';
}

static int report_unknown(const struct multistream *m, int status)
{
    const struct tc_layer_class *wanted = m->base.upper->class;
    const char *role = wanted->role == TC_LAYER_SECURITY ? "security protocol" : "multiplexer";
    if (m->other[0])
        return tc_error_set(m->base.err, status, "the nodes need the %s %s, and turncoat reads only %s", role, m->other,
                            wanted->protocol);
    return tc_error_set(m->base.err, status, "expected multistream-select before the %s, found other bytes", role);
}

static int forward_header(struct multistream *m, unsigned side)
{
    /* Nodes that have agreed on yamux in the handshake of Noise begin with its version. */
    if (m->base.upper->class == &tc_yamux_layer && m->kept[side].data[0] == 0 && !m->has_header[!side]) {
        m->stage = OPEN;
        return 0;
    }
    const int64_t size = tc_libp2p_read_header(tc_bytes_slice(&m->kept[side]));
    if (size == TC_FRAME_MALFORMED)
        return report_unknown(m, TC_EUNSUPPORTED);
    m->has_header[side] = size > 0;
    return forward_kept(m, side, (size_t)size);
}

/* Handles the line that the present stage waits for. It takes `size` of the kept bytes. */
static int follow_line(struct multistream *m, struct tc_slice line, size_t size)
{
    const struct tc_slice wanted = tc_libp2p_wrap_text(m->base.upper->class->protocol);
    const bool is_wanted = tc_slices_equal(line, wanted);
    switch (m->stage) {
    case AWAITING_PROPOSAL:
        m->stage = AWAITING_ANSWER;
        return write_line(&m->base, LISTENER, wanted);
    case AWAITING_ANSWER:
        m->stage = is_wanted ? STEERING : RELAYING;
        tc_bytes_drop(&m->kept[LISTENER], size);
        return 0;
    case STEERING:
        if (is_wanted)
            m->stage = OPEN;
        else if (!tc_slices_equal(line, TC_LIBP2P_TEXT("/libp2p/simultaneous-connect")))
            remember_name(m, line);
        tc_bytes_drop(&m->kept[DIALLER], size);
        return write_line(&m->base, DIALLER, is_wanted ? wanted : DECLINED);
    default:
        if (!tc_slices_equal(line, DECLINED)) {
            remember_name(m, line);
            m->stage = UNREAD;
        }
        return forward_kept(m, LISTENER, size);
    }
}

static int follow_lines(struct multistream *m)
{
    int status = 0;
    while (status == 0 && m->stage < OPEN) {
        const unsigned side = m->stage == AWAITING_PROPOSAL || m->stage == STEERING ? DIALLER : LISTENER;
        struct tc_slice line = {0};
        const int64_t size = tc_libp2p_read_line(tc_bytes_slice(&m->kept[side]), &line);
        if (size == TC_FRAME_PARTIAL)
            break;
        if (size == TC_FRAME_MALFORMED || ++m->proposals > PROPOSALS_MAX)
            return report_unknown(m, TC_EUNSUPPORTED);
        status = follow_line(m, line, (size_t)size);
    }
    return status;
}

/* Passes on what has followed the negotiation. */
static int release_kept(struct multistream *m)
{
    int status = 0;
    for (unsigned side = 0; status == 0 && side < 2; side++) {
        if (m->kept[side].len > 0)
            status = m->stage == OPEN ? tc_layer_up_bytes(&m->base, side, tc_bytes_slice(&m->kept[side]))
                                      : forward_kept(m, side, m->kept[side].len);
        tc_bytes_free(&m->kept[side]);
    }
    if (status || m->stage == OPEN)
        return status;
    report_unknown(m, TC_EUNSUPPORTED);
    return tc_layer_pass_unread(&m->base);
}

static int receive_bytes(struct tc_layer *l, unsigned side, const struct tc_piece *piece)
{
    struct multistream *m = (struct multistream *)l;
    if (m->stage == OPEN)
        return tc_layer_up(l, side, piece);
    if (piece->payload.len == 0)
        return 0;
    if (m->kept[side].len > KEPT_MAX)
        return tc_error_set(l->err, TC_ELIMIT, "more than %zu MiB wait for multistream-select", KEPT_MAX >> 20);
    int status = tc_bytes_append(&m->kept[side], piece->payload);
    if (status == 0 && !m->has_header[side])
        status = forward_header(m, side);
    if (status == 0)
        status = follow_lines(m);
    if (status == 0 && m->stage == RELAYING)
        status = forward_kept(m, DIALLER, m->kept[DIALLER].len);
    return status == 0 && m->stage >= OPEN ? release_kept(m) : status;
}

/* A dialler that has nothing else to propose closes the connection, but so does one that is being stopped. */
static int check_end(struct tc_layer *l, unsigned side)
{
    const struct multistream *m = (const struct multistream *)l;
    return side == DIALLER && m->stage == STEERING && m->other[0] ? report_unknown(m, TC_EINTERRUPTED) : 0;
}

static int check_stack(struct tc_layer *l)
{
    if (l->upper && l->upper->class->protocol)
        return 0;
    return tc_error_set(l->err, TC_EUNSUPPORTED, "the layer multistream needs noise or yamux right above it");
}

static bool is_open(const struct tc_layer *l)
{
    return ((const struct multistream *)l)->stage == OPEN;
}

static void free_buffers(struct tc_layer *l)
{
    for (unsigned side = 0; side < 2; side++)
        tc_bytes_free(&((struct multistream *)l)->kept[side]);
}

const struct tc_layer_class tc_multistream_layer = {
    .name = "multistream",
    .role = TC_LAYER_NEGOTIATION,
    .below = "tcp, noise",
    .size = sizeof(struct multistream),
    .start = check_stack,
    .receive = receive_bytes,
    .end = check_end,
    .is_open = is_open,
    .destroy = free_buffers,
};
