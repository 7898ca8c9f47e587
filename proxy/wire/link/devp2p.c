/* The messages in RLPx frames (rlpx.md in github.com/ethereum/devp2p). A frame has a code in RLP, then the payload.
 *
 *   0        Hello: [version, client, [[capability, version], …], port, node key, …]
 *   1        Disconnect: [reason]
 *   2 … 15   Ping, Pong, and reserved codes
 *   16 …     the capabilities that both nodes offer, each in its highest common version, in the order of their names
 *
 * Payloads after Hello are compressed with Snappy if both nodes have version 5 or later (EIP-706). Each capability is a
 * stream, and its messages are named "CAPABILITY/CODE", with the code counted within the capability. */
#include "layer.h"
#include "proxy/wire/schema/compression.h"
#include "proxy/wire/schema/rlp.h"
#include "rlpx_frame.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SNAPPY_VERSION 5
#define OFFERS_MAX     128 /* capabilities in one Hello; each version counts */
#define NAME_SIZE      sizeof(((struct tc_link_capability *)0)->name)
#define CODE_DIGITS    9
#define CODE_LIMIT     1000000000 /* the first number with more digits */

enum { CODE_HELLO = 0, CODE_DISCONNECT = 1, BASE_CODES = 16 };
enum { ALREADY_CONNECTED = 5, SUBPROTOCOL_ERROR = 16 };

/* The numbers of codes in go-ethereum, Besu and GoQuorum. */
static const struct tc_link_capability known_capabilities[] = {
    {"eth", 62, 8},  {"eth", 63, 17}, {"eth", 64, 17}, {"eth", 65, 17},      {"eth", 66, 17},
    {"eth", 67, 17}, {"eth", 68, 17}, {"eth", 69, 18}, {"eth", 70, 18},      {"eth", 71, 20},
    {"eth", 72, 22}, {"snap", 1, 8},  {"IBF", 1, 4},   {"istanbul", 99, 18}, {"istanbul", 100, 22}};

static const char *const disconnect_reasons[] = {"requested",
                                                 "network-error",
                                                 "breach-of-protocol",
                                                 "useless-peer",
                                                 "too-many-peers",
                                                 [ALREADY_CONNECTED] = "already-connected",
                                                 "incompatible-version",
                                                 "invalid-identity",
                                                 "quitting",
                                                 "unexpected-identity",
                                                 "connected-to-self",
                                                 "timeout",
                                                 [SUBPROTOCOL_ERROR] = "subprotocol-error"};
static const char disconnect_prefix[] = "p2p/disconnect/";

struct hello {
    bool is_received;
    uint64_t version;
    struct tc_link_capability offers[OFFERS_MAX]; /* by name, and the highest version of each name first */
    size_t offer_count;
};

struct capability {
    struct tc_slice name; /* in the dialler's offers */
    uint64_t first, end;  /* its codes on the wire */
};

struct devp2p {
    struct tc_layer base;
    struct hello hellos[2];
    struct capability shared[OFFERS_MAX];
    size_t shared_count;
    bool is_open;
    const struct tc_compression *snappy; /* NULL: payloads are not compressed */
    uint32_t last_stream[2];             /* of the latest message from each side */
    struct tc_bytes packed, plain;       /* the latest compressed payload, in both forms */
    struct tc_bytes frame;               /* that is being sent */
};

static void clear_buffer(struct tc_bytes *bytes)
{
    bytes->len = 0;
    tc_bytes_shrink(bytes, TC_RLPX_KEPT_MAX);
}

/* ---- Snappy ---- */

static int unpack_payload(struct devp2p *p, struct tc_slice packed)
{
    clear_buffer(&p->packed);
    clear_buffer(&p->plain);
    const int rc = tc_decompress(p->snappy, packed, TC_RLPX_BODY_MAX, &p->plain);
    return rc < 0 ? rc : tc_bytes_append(&p->packed, packed);
}

/* Appends to p->frame. Most messages are forwarded at once and unchanged, and need not be compressed again. */
static int pack_payload(struct devp2p *p, struct tc_slice plain)
{
    if (p->packed.len > 0 && plain.len == p->plain.len &&
        (plain.len == 0 || memcmp(plain.data, p->plain.data, plain.len) == 0))
        return tc_bytes_append(&p->frame, tc_bytes_slice(&p->packed));
    return tc_compress(p->snappy, plain, &p->frame);
}

/* ---- Hello ---- */

static int compare_offers(const void *left, const void *right)
{
    const struct tc_link_capability *a = left, *b = right;
    const int order = strcmp(a->name, b->name);
    return order != 0 ? order : (a->version < b->version) - (a->version > b->version);
}

static const struct tc_link_capability *find_entry(const struct tc_link_capability *list, size_t count,
                                                   const char *name, uint32_t version)
{
    for (size_t i = 0; i < count; i++)
        if (list[i].version == version && strcmp(list[i].name, name) == 0)
            return &list[i];
    return NULL;
}

/* The entry with the number of an offer's codes; NULL: none. */
static const struct tc_link_capability *find_length(const struct tc_link *link, const struct tc_link_capability *offer)
{
    const size_t known_count = sizeof known_capabilities / sizeof *known_capabilities;
    const struct tc_link_capability *entry =
        find_entry(link->capabilities, link->capability_count, offer->name, offer->version);
    if (!entry)
        entry = find_entry(link->capabilities, link->capability_count, offer->name, 0);
    return entry ? entry : find_entry(known_capabilities, known_count, offer->name, offer->version);
}

/* The last capability gets all remaining codes, so its length need not be known. */
static int share_capabilities(struct devp2p *p)
{
    const struct tc_link_capability *previous = NULL;
    uint64_t first = BASE_CODES;
    for (size_t i = 0; i < p->hellos[0].offer_count; i++) {
        const struct tc_link_capability *offer = &p->hellos[0].offers[i];
        if ((previous && strcmp(previous->name, offer->name) == 0) ||
            !find_entry(p->hellos[1].offers, p->hellos[1].offer_count, offer->name, offer->version))
            continue;
        if (previous) {
            const struct tc_link_capability *length = find_length(p->base.link, previous);
            if (!length)
                return tc_error_set(p->base.err, TC_EUNSUPPORTED,
                                    "the number of message codes of the capability %s/%u is unknown, and those of %s "
                                    "follow them. State it: link = rlpx { capabilities = { [\"%s/%u\"] = N } }",
                                    previous->name, previous->version, offer->name, previous->name, previous->version);
            first += length->codes;
            p->shared[p->shared_count - 1].end = first;
        }
        p->shared[p->shared_count++] =
            (struct capability){{(const uint8_t *)offer->name, strlen(offer->name)}, first, CODE_LIMIT};
        previous = offer;
    }
    if (p->hellos[0].version >= SNAPPY_VERSION && p->hellos[1].version >= SNAPPY_VERSION)
        p->snappy = tc_compression_find("snappy");
    p->is_open = true;
    return 0;
}

static bool read_offer(struct tc_cursor fields, struct tc_link_capability *offer)
{
    const struct tc_slice name = tc_rlp_string(&fields);
    const uint64_t version = tc_rlp_number(&fields);
    if (!tc_cursor_ok(&fields) || name.len >= NAME_SIZE || version > UINT32_MAX)
        return false;
    for (size_t i = 0; i < name.len; i++)
        if (name.data[i] < ' ' || name.data[i] > '~')
            return false;
    memcpy(offer->name, name.data, name.len);
    offer->version = (uint32_t)version;
    return true;
}

/* Reads the first three fields; the later ones differ in Kaia. False: they are malformed or exceed a limit. */
static bool read_hello(struct tc_cursor *fields, struct hello *hello)
{
    hello->version = tc_rlp_number(fields);
    tc_rlp_next(fields); /* the client */
    struct tc_cursor offers = tc_rlp_list(fields);
    while (tc_cursor_left(&offers) > 0)
        if (hello->offer_count == OFFERS_MAX || !read_offer(tc_rlp_list(&offers), &hello->offers[hello->offer_count++]))
            return false;
    qsort(hello->offers, hello->offer_count, sizeof *hello->offers, compare_offers);
    return tc_cursor_ok(fields);
}

static int receive_hello(struct devp2p *p, unsigned side, struct tc_slice frame, struct tc_cursor *payload)
{
    struct tc_cursor fields = tc_rlp_list(payload);
    if (!read_hello(&fields, &p->hellos[side]))
        return tc_error_set(p->base.err, TC_EUNSUPPORTED,
                            "expected a Hello of RLPx with at most %d capabilities, whose names have at most %zu ASCII "
                            "characters",
                            OFFERS_MAX, NAME_SIZE - 1);
    p->hellos[side].is_received = true;
    const int rc = p->hellos[!side].is_received ? share_capabilities(p) : 0;
    return rc < 0 ? rc : tc_layer_down_bytes(&p->base, !side, frame);
}

/* ---- receiving ---- */

/* Nodes send the reason with or without a list, and compressed or not. In each form it is the last byte. */
static const char *name_reason(struct tc_slice payload)
{
    const size_t count = sizeof disconnect_reasons / sizeof *disconnect_reasons;
    const size_t last = payload.len > 0 ? payload.data[payload.len - 1] : count;
    const size_t reason = last == 0x80 ? 0 : last;
    return reason < count && disconnect_reasons[reason] ? disconnect_reasons[reason] : "unknown";
}

/* Disconnect passes the engine, so that traces show its reason and it does not overtake the latest message. */
static int receive_disconnect(struct devp2p *p, unsigned side, struct tc_slice payload)
{
    char name[64];
    const size_t len = (size_t)snprintf(name, sizeof name, "%s%s", disconnect_prefix, name_reason(payload));
    const struct tc_piece piece = {
        .stream = p->last_stream[side], .name = {(const uint8_t *)name, len}, .payload = payload};
    return tc_layer_up(&p->base, side, &piece);
}

/* Writes "CAPABILITY/CODE" so that it ends at `end`. */
static struct tc_slice write_name(struct tc_slice capability, uint64_t code, uint8_t *end)
{
    uint8_t *at = end;
    do {
        *--at = (uint8_t)('0' + code % 10);
        code /= 10;
    } while (code > 0);
    *--at = '/';
    at -= capability.len;
    memcpy(at, capability.data, capability.len);
    return (struct tc_slice){at, (size_t)(end - at)};
}

static int receive_message(struct devp2p *p, unsigned side, uint64_t code, struct tc_slice payload)
{
    uint8_t name[NAME_SIZE + CODE_DIGITS];
    uint32_t index = 0;
    while (index < p->shared_count && code >= p->shared[index].end)
        index++;
    if (index == p->shared_count)
        return tc_error_set(p->base.err, TC_EMALFORMED,
                            "the RLPx code %u belongs to no capability that both nodes have offered", (unsigned)code);
    const int rc = p->snappy ? unpack_payload(p, payload) : 0;
    if (rc == TC_EMALFORMED || rc == TC_ELIMIT)
        return tc_error_set(p->base.err, TC_EMALFORMED, "an RLPx message %s",
                            rc == TC_ELIMIT ? "has 16 MiB or more after decompression" : "is not in Snappy's format");
    const struct capability *capability = &p->shared[index];
    const struct tc_piece piece = {.stream = index + 1,
                                   .flags = TC_PIECE_MESSAGE,
                                   .name = write_name(capability->name, code - capability->first, name + sizeof name),
                                   .payload = p->snappy ? tc_bytes_slice(&p->plain) : payload};
    p->last_stream[side] = piece.stream;
    return rc < 0 ? rc : tc_layer_up(&p->base, side, &piece);
}

static int receive_frame(struct tc_layer *l, unsigned side, const struct tc_piece *piece)
{
    struct devp2p *p = (struct devp2p *)l;
    const struct tc_slice frame = piece->payload;
    struct tc_cursor c = tc_cursor_over(frame);
    /* Besu also accepts 00 for the code 0, which strict RLP does not. */
    const uint64_t code = frame.len > 0 && frame.data[0] == 0 ? tc_cursor_u8(&c) : tc_rlp_number(&c);
    if (!tc_cursor_ok(&c) || code >= CODE_LIMIT)
        return tc_error_set(l->err, TC_EMALFORMED, "an RLPx frame does not begin with a code below %d", CODE_LIMIT);
    if (code >= BASE_CODES)
        return receive_message(p, side, code, tc_cursor_rest(&c));
    if (code == CODE_HELLO && !p->hellos[side].is_received)
        return receive_hello(p, side, frame, &c);
    if (code == CODE_DISCONNECT && p->is_open)
        return receive_disconnect(p, side, tc_cursor_rest(&c));
    /* Two nodes that dial each other refuse one of the connections as a matter of course. */
    if (code == CODE_DISCONNECT && frame.data[frame.len - 1] != ALREADY_CONNECTED)
        tc_layer_note(l, side, "the sender refused the RLPx connection with the reason %s",
                      name_reason(tc_cursor_rest(&c)));
    return tc_layer_down_bytes(l, !side, frame);
}

/* ---- sending ---- */

/* CODE_LIMIT: the text is not a code. */
static uint64_t read_code(const uint8_t *digits, size_t len)
{
    uint64_t code = 0;
    for (size_t i = 0; i < len; i++) {
        if (i == CODE_DIGITS || digits[i] < '0' || digits[i] > '9')
            return CODE_LIMIT;
        code = code * 10 + (digits[i] - '0');
    }
    return code;
}

/* The code that a name has on this connection; 0: none. */
static uint64_t find_code(const struct devp2p *p, struct tc_slice name)
{
    for (const struct capability *c = p->shared; c < p->shared + p->shared_count; c++) {
        const size_t len = c->name.len;
        if (name.len < len + 2 || name.data[len] != '/' || memcmp(name.data, c->name.data, len) != 0)
            continue;
        const uint64_t code = c->first + read_code(name.data + len + 1, name.len - len - 1);
        if (code < c->end)
            return code;
    }
    const size_t len = strlen(disconnect_prefix);
    return name.len > len && memcmp(name.data, disconnect_prefix, len) == 0 ? CODE_DISCONNECT : 0;
}

static int send_message(struct tc_layer *l, unsigned side, const struct tc_piece *piece)
{
    struct devp2p *p = (struct devp2p *)l;
    if (!p->is_open)
        return TC_EREFUSED;
    const uint64_t code = find_code(p, piece->name);
    if (code == 0)
        return TC_EUNSUPPORTED;
    uint8_t head[TC_RLP_HEAD_MAX];
    struct tc_writer w = tc_writer_into(head, sizeof head);
    tc_rlp_put_number(&w, code);
    int rc = tc_bytes_append(&p->frame, tc_writer_bytes(&w));
    if (rc == 0)
        rc = p->snappy && code != CODE_DISCONNECT ? pack_payload(p, piece->payload)
                                                  : tc_bytes_append(&p->frame, piece->payload);
    if (rc == 0)
        rc = tc_layer_down_bytes(l, side, tc_bytes_slice(&p->frame));
    clear_buffer(&p->frame);
    return rc;
}

static bool is_open(const struct tc_layer *l)
{
    return ((const struct devp2p *)l)->is_open;
}

static void destroy_layer(struct tc_layer *l)
{
    struct devp2p *p = (struct devp2p *)l;
    tc_bytes_free(&p->packed);
    tc_bytes_free(&p->plain);
    tc_bytes_free(&p->frame);
}

const struct tc_layer_class tc_devp2p_layer = {
    .name = "devp2p",
    .role = TC_LAYER_MESSAGES,
    .below = "rlpx",
    .size = sizeof(struct devp2p),
    .has_names = true,
    .receive = receive_frame,
    .send = send_message,
    .is_open = is_open,
    .destroy = destroy_layer,
};
