/* The RPCs of gossipsub 1.0 to 1.3 and of floodsub (github.com/libp2p/specs: pubsub/). An RPC is split into pieces,
 * each of which is sent as an RPC of its own:
 *
 *   1 subscriptions                        pass apart from attacks
 *   2 published messages                   one piece each, named by its topic
 *   3 control  1 IHAVE                     one piece "gossipsub/ihave", a control message with all of them
 *              2 IWANT                     likewise, "gossipsub/iwant"
 *              5 IDONTWANT                 likewise, "gossipsub/idontwant"
 *              GRAFT, PRUNE, extensions    pass apart from attacks
 *   other fields, or a malformed RPC       "gossipsub/other" */
#include "gossipsub.h"

#include "proxy/base/bytes.h"

#include <stdlib.h>

enum { CONTROL_APART = 0, CONTROL_IHAVE = 1, CONTROL_IWANT = 2, CONTROL_IDONTWANT = 5, CONTROL_KINDS };

static const char *const control_names[CONTROL_KINDS] = {
    [CONTROL_IHAVE] = "gossipsub/ihave",
    [CONTROL_IWANT] = "gossipsub/iwant",
    [CONTROL_IDONTWANT] = "gossipsub/idontwant",
};

static unsigned classify_control(const struct tc_libp2p_field *field)
{
    return field->number < CONTROL_KINDS && control_names[field->number] ? field->number : CONTROL_APART;
}

/* Finds the bit set of the kinds of control in an RPC; subscriptions count as CONTROL_APART. False: it is malformed. */
static bool survey_rpc(struct tc_slice rpc, unsigned *kinds)
{
    struct tc_libp2p_field field, entry;
    *kinds = rpc.len == 0 ? 1u << CONTROL_APART : 0;
    while (tc_libp2p_take_field(&rpc, &field)) {
        if (field.number == TC_RPC_SUBSCRIPTION)
            *kinds |= 1u << CONTROL_APART;
        if (field.number != TC_RPC_CONTROL)
            continue;
        while (tc_libp2p_take_field(&field.value, &entry))
            *kinds |= 1u << classify_control(&entry);
        if (field.value.len > 0)
            return false;
    }
    return rpc.len == 0;
}

int tc_gossipsub_hand_up(struct tc_gossipsub *g, unsigned from, const struct tc_piece *piece)
{
    tc_yamux_count_message(g->base.lower, from, piece->stream, 1);
    return tc_layer_up(&g->base, from, piece);
}

static int send_control(struct tc_layer *l, unsigned side, uint32_t stream, struct tc_slice subscriptions,
                        struct tc_slice control)
{
    uint8_t head[TC_LIBP2P_HEAD_MAX];
    const struct tc_slice parts[] = {subscriptions, tc_libp2p_write_head(TC_RPC_CONTROL, control.len, head), control};
    return tc_yamux_send_record(l->lower, side, stream, parts, control.len > 0 ? 3 : 1);
}

/* Collects the entries of one kind, and forwards them or hands them up. */
static int receive_control(struct tc_gossipsub *g, unsigned from, const struct tc_piece *rpc, unsigned kind)
{
    struct tc_bytes *subscriptions = &g->scratch[0], *control = &g->scratch[1];
    struct tc_libp2p_field field, entry;
    bool has_room = true;
    subscriptions->len = control->len = 0;
    for (struct tc_slice rest = rpc->payload; tc_libp2p_take_field(&rest, &field);) {
        if (field.number == TC_RPC_SUBSCRIPTION && kind == CONTROL_APART)
            has_room &= tc_bytes_append(subscriptions, field.whole) == 0;
        while (field.number == TC_RPC_CONTROL && tc_libp2p_take_field(&field.value, &entry))
            if (classify_control(&entry) == kind)
                has_room &= kind == CONTROL_IHAVE ? tc_gossipsub_append_ihave(g, from, &entry, control)
                                                  : tc_bytes_append(control, entry.whole) == 0;
    }
    if (!has_room)
        return TC_EMEMORY;
    if (kind == CONTROL_APART)
        return send_control(&g->base, !from, rpc->stream, tc_bytes_slice(subscriptions), tc_bytes_slice(control));
    const struct tc_piece piece = {
        .stream = rpc->stream, .name = tc_libp2p_wrap_text(control_names[kind]), .payload = tc_bytes_slice(control)};
    return control->len > 0 ? tc_gossipsub_hand_up(g, from, &piece) : 0;
}

static int receive_rpc(struct tc_gossipsub *g, unsigned from, const struct tc_piece *rpc)
{
    struct tc_piece other = {.stream = rpc->stream, .name = TC_GOSSIPSUB_OTHER, .payload = rpc->payload};
    struct tc_libp2p_field field;
    unsigned kinds;
    struct tc_slice rest = rpc->payload;
    if (tc_libp2p_take_field(&rest, &field) && rest.len == 0 && field.number == TC_RPC_PUBLISH) /* the usual RPC */
        return tc_gossipsub_receive_message(g, from, rpc->stream, &field);
    if (!survey_rpc(rpc->payload, &kinds))
        return tc_gossipsub_hand_up(g, from, &other);
    int status = kinds & 1u << CONTROL_APART ? receive_control(g, from, rpc, CONTROL_APART) : 0;
    for (rest = rpc->payload; status == 0 && tc_libp2p_take_field(&rest, &field);) {
        other.payload = field.whole;
        if (field.number == TC_RPC_PUBLISH)
            status = tc_gossipsub_receive_message(g, from, rpc->stream, &field);
        else if (field.number != TC_RPC_SUBSCRIPTION && field.number != TC_RPC_CONTROL)
            status = tc_gossipsub_hand_up(g, from, &other);
    }
    for (unsigned kind = CONTROL_IHAVE; status == 0 && kinds >> kind; kind++)
        if (kinds & 1u << kind)
            status = receive_control(g, from, rpc, kind);
    return status;
}

static int receive_piece(struct tc_layer *l, unsigned side, const struct tc_piece *piece)
{
    if ((piece->flags & (TC_PIECE_MESSAGE | TC_PIECE_DIRECT)) == TC_PIECE_MESSAGE)
        return receive_rpc((struct tc_gossipsub *)l, side, piece);
    return tc_layer_up(l, side, piece);
}

static int send_piece(struct tc_layer *l, unsigned side, const struct tc_piece *piece)
{
    int status;
    if (tc_yamux_is_direct(l->lower, piece))
        return tc_layer_down(l, side, piece);
    if (piece->flags & TC_PIECE_MESSAGE)
        status = tc_gossipsub_send_message((struct tc_gossipsub *)l, side, piece);
    else if (tc_slices_equal(piece->name, TC_GOSSIPSUB_OTHER))
        status = tc_yamux_send_record(l->lower, side, piece->stream, &piece->payload, 1);
    else if (tc_libp2p_has_prefix(piece->name, TC_LIBP2P_TEXT("gossipsub/")))
        status = send_control(l, side, piece->stream, TC_LIBP2P_TEXT(""), piece->payload);
    else
        return tc_layer_down(l, side, piece);
    tc_yamux_count_message(l->lower, !side, piece->stream, -1);
    return status;
}

static void drop_piece(struct tc_layer *l, unsigned side, const struct tc_piece *piece)
{
    tc_yamux_count_message(l->lower, side, piece->stream, -1);
    if ((piece->flags & (TC_PIECE_MESSAGE | TC_PIECE_DIRECT)) == TC_PIECE_MESSAGE) {
        const struct tc_pubsub_message message = tc_gossipsub_read_original(piece);
        tc_gossipsub_note_dropped((struct tc_gossipsub *)l, side, &message);
    }
}

static int check_stack(struct tc_layer *l)
{
    if (l->lower && l->lower->class == &tc_yamux_layer && tc_link_security(l->link))
        return 0;
    return tc_error_set(l->err, TC_EUNSUPPORTED,
                        "the layer gossipsub needs yamux right below it, and noise below that");
}

static void free_tables(struct tc_layer *l)
{
    struct tc_gossipsub *g = (struct tc_gossipsub *)l;
    for (unsigned i = 0; i < 2; i++) {
        tc_bytes_free(&g->scratch[i]);
        free(g->copies[i]);
        free(g->dropped[i]);
    }
}

const struct tc_layer_class tc_gossipsub_layer = {
    .name = "gossipsub",
    .role = TC_LAYER_MESSAGES,
    .below = "yamux",
    .size = sizeof(struct tc_gossipsub),
    .has_names = true,
    .start = check_stack,
    .receive = receive_piece,
    .send = send_piece,
    .drop = drop_piece,
    .destroy = free_tables,
};
