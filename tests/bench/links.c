/* The cost of RLPx and libp2p: all layers of each stack, beside a bare loop that opens and seals as many bytes with the
 * same ciphers. Each message is a step of its own, so no two are sealed together. One thread, no sockets.
 *
 *   links [ROUNDS]       nanoseconds of CPU per message of both, and their ratio */
#include "proxy/base/bytes.h"
#include "proxy/wire/link/libp2p.h"
#include "proxy/wire/link/noise_session.h"
#include "proxy/wire/schema/compression.h"
#include "tests/lib/rlpx_pair.h"

#include <openssl/evp.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#define ROUND_BYTES  ((size_t)128 << 10) /* of payloads; yamux's window holds them and their envelopes */
#define PAYLOAD_MAX  60000               /* bytes; a message fits into one frame of Noise */
#define MESSAGES_MAX 1024                /* in a round */
#define ROUNDS_MAX   1001

enum { YAMUX_DATA = 0, YAMUX_WINDOW = 1, YAMUX_SYN = 1, YAMUX_ACK = 2 };

struct stack {
    const char *name;
    void (*open)(void);
    void (*write_message)(struct tc_slice payload, struct tc_bytes *wire); /* as the dialler */
    uint64_t (*measure_bare)(size_t frame_len, size_t count);
};

static struct rlpx_pair pair; /* For libp2p, it only holds the transport and the identities. */
static struct tc_noise_session sessions[2];
static uint8_t plain[2 * PAYLOAD_MAX], sealed[2 * PAYLOAD_MAX];

static void require(bool truth)
{
    if (truth)
        return;
    fprintf(stderr, "links: a step failed. %s\n", pair.err.text);
    exit(1);
}

static uint64_t read_cpu_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return (uint64_t)now.tv_sec * UINT64_C(1000000000) + (uint64_t)now.tv_nsec;
}

/* One step of the engine, which frees the buffers. Returns the number of bytes that the other side gets. */
static size_t forward_bytes(unsigned side, struct tc_slice wire)
{
    require(rlpx_pair_feed(&pair, side, wire) == 0 && !pair.io.is_unread);
    for (struct tc_slice rest = tc_bytes_slice(&pair.io.frames[side]); rest.len > 0;)
        require(tc_link_transport.send(pair.middle, !side, tc_slice_take(&rest, (size_t)tc_piece_frame(rest))) == 0);
    require(tc_link_transport.flush(pair.middle, &pair.io) == 0);
    const size_t len = pair.io.wire[!side].len;
    tc_bytes_free(&pair.io.frames[side]);
    tc_bytes_free(&pair.io.wire[!side]);
    return len;
}

/* ---- RLPx ---- */

static void open_rlpx(void)
{
    rlpx_pair_shake_hands(&pair, RLPX_EIP8);
    for (unsigned side = 0; side < 2; side++)
        require(rlpx_pair_send(&pair, side, TC_LIBP2P_TEXT("\x80\xce\x05\x80\xcb\xca\x88istanbul\x64")) == 0);
}

static void write_rlpx(struct tc_slice payload, struct tc_bytes *wire)
{
    struct tc_bytes body = {0};
    require(tc_bytes_append(&body, TC_LIBP2P_TEXT("\x23")) == 0);
    require(tc_compress(tc_compression_find("snappy"), payload, &body) == 0);
    require(tc_rlpx_seal_frame(&pair.out[0], tc_bytes_slice(&body), wire) == 0);
    tc_bytes_free(&body);
}

/* Opening and sealing take the same: AES over head and body, two blocks of AES for the MACs, and three digests. */
static uint64_t measure_bare_rlpx(size_t frame_len, size_t count)
{
    struct tc_rlpx_direction *d = &pair.in[0];
    int len;
    const uint64_t begin = read_cpu_ns();
    for (size_t i = 0; i < 2 * count; i++) {
        EVP_EncryptUpdate(d->cipher, sealed, &len, plain, (int)frame_len - 2 * TC_RLPX_BLOCK);
        EVP_EncryptUpdate(d->mac_cipher, plain, &len, d->digest, 2 * TC_RLPX_BLOCK);
        tc_keccak_add(&d->mac, (struct tc_slice){sealed, frame_len - TC_RLPX_BLOCK});
        for (unsigned k = 0; k < 3; k++)
            tc_keccak_read(&d->mac, d->digest);
    }
    return read_cpu_ns() - begin;
}

/* ---- libp2p ---- */

static void write_noise(unsigned side, struct tc_slice payload, struct tc_bytes *wire)
{
    const size_t start = wire->len;
    require(tc_bytes_append(wire, TC_LIBP2P_TEXT("\0\0")) == 0 && tc_noise_write(&sessions[side], payload, wire) == 0);
    struct tc_writer length = tc_writer_into(wire->data + start, 2);
    tc_writer_u16(&length, (uint16_t)(wire->len - start - 2));
}

static void send_noise(unsigned side, struct tc_slice payload)
{
    struct tc_bytes wire = {0};
    write_noise(side, payload, &wire);
    forward_bytes(side, tc_bytes_slice(&wire));
    tc_bytes_free(&wire);
}

static void exchange_handshake(unsigned step)
{
    const unsigned side = step % 2;
    uint8_t key[TC_LIBP2P_KEY_MAX], signature[TC_LIBP2P_SIGNATURE_MAX];
    struct tc_bytes payload = {0}, wire = {0};
    struct tc_writer proof = tc_writer_into(plain, sizeof plain);
    tc_writer_slice(&proof, TC_LIBP2P_TEXT("noise-libp2p-static-key:"));
    tc_writer_slice(&proof, (struct tc_slice){sessions[side].own[TC_NOISE_STATIC], TC_NOISE_KEY_SIZE});
    if (step > 0) {
        tc_libp2p_append_field(&payload, 1, tc_libp2p_write_key(&pair.identities[side], key));
        tc_libp2p_append_field(&payload, 2, tc_libp2p_sign(&pair.identities[side], tc_writer_bytes(&proof), signature));
    }
    write_noise(side, tc_bytes_slice(&payload), &wire);
    require(rlpx_pair_feed(&pair, side, tc_bytes_slice(&wire)) == 0);
    tc_bytes_drop(&pair.io.wire[!side], 2);
    require(tc_noise_read(&sessions[!side], tc_bytes_slice(&pair.io.wire[!side]), &payload) == 0);
    tc_bytes_free(&pair.io.wire[!side]);
    tc_bytes_free(&payload);
    tc_bytes_free(&wire);
}

/* A frame of stream 1, in `plain`. */
static struct tc_slice write_yamux(uint16_t type, uint16_t flags, size_t length, struct tc_slice data)
{
    struct tc_writer w = tc_writer_into(plain, sizeof plain);
    tc_writer_u16(&w, type);
    tc_writer_u16(&w, flags);
    tc_writer_u32(&w, 1);
    tc_writer_u32(&w, (uint32_t)length);
    tc_writer_slice(&w, data);
    return tc_writer_bytes(&w);
}

static void open_libp2p(void)
{
    const struct tc_slice offer = TC_LIBP2P_TEXT("\023/multistream/1.0.0\n\017/meshsub/1.1.0\n");
    pair.link = (struct tc_link){
        .name = "libp2p",
        .layers = {&tc_multistream_layer, &tc_noise_layer, &tc_multistream_layer, &tc_yamux_layer, &tc_gossipsub_layer},
        .layer_count = 5};
    for (uint8_t side = 0; side < 2; side++) {
        tc_noise_init(&sessions[side], side == 0, (uint8_t[32]){8, side}, (uint8_t[32]){16, side});
        forward_bytes(side, TC_LIBP2P_TEXT("\023/multistream/1.0.0\n\007/noise\n"));
    }
    for (unsigned step = 0; step < TC_NOISE_STEPS; step++)
        exchange_handshake(step);
    for (unsigned side = 0; side < 2; side++)
        send_noise(side, TC_LIBP2P_TEXT("\023/multistream/1.0.0\n\015/yamux/1.0.0\n"));
    for (unsigned side = 0; side < 2; side++)
        send_noise(side, write_yamux(YAMUX_DATA, side == 0 ? YAMUX_SYN : YAMUX_ACK, offer.len, offer));
    send_noise(1, write_yamux(YAMUX_WINDOW, 0, 1 << 30, TC_LIBP2P_TEXT("")));
}

/* An RPC with one signed message. turncoat does not verify the signature of a message that it forwards. */
static void write_libp2p(struct tc_slice payload, struct tc_bytes *wire)
{
    const struct tc_slice fields[] = {{payload.data, TC_LIBP2P_PEER_MAX},
                                      payload,
                                      {payload.data, 8},
                                      TC_LIBP2P_TEXT("/ibft/0.2"),
                                      {payload.data, TC_LIBP2P_SIGNATURE_MAX}};
    struct tc_bytes message = {0}, rpc = {0};
    for (unsigned i = 0; i < sizeof fields / sizeof *fields; i++)
        require(tc_libp2p_append_field(&message, i + 1, fields[i]));
    require(tc_libp2p_append_field(&rpc, 2, tc_bytes_slice(&message)));
    struct tc_writer record = tc_writer_into(sealed, sizeof sealed);
    tc_writer_varint(&record, rpc.len);
    tc_writer_slice(&record, tc_bytes_slice(&rpc));
    write_noise(0, write_yamux(YAMUX_DATA, 0, tc_writer_bytes(&record).len, tc_writer_bytes(&record)), wire);
    tc_bytes_free(&message);
    tc_bytes_free(&rpc);
}

static uint64_t measure_bare_libp2p(size_t frame_len, size_t count)
{
    const uint8_t key[32] = {7}, nonce[12] = {0};
    const size_t len = frame_len - 2;
    const uint64_t begin = read_cpu_ns();
    for (size_t i = 0; i < count; i++) {
        crypto_aead_chacha20poly1305_ietf_encrypt(sealed, NULL, plain, len - TC_NOISE_TAG_SIZE, NULL, 0, NULL, nonce,
                                                  key);
        require(crypto_aead_chacha20poly1305_ietf_decrypt(plain, NULL, NULL, sealed, len, NULL, 0, nonce, key) == 0);
    }
    return read_cpu_ns() - begin;
}

/* ---- rounds ---- */

/* Words of 32 bytes as in transactions: hashes, and addresses and amounts behind zeros. Snappy saves about a quarter.
 */
static struct tc_slice make_payload(size_t len)
{
    static const size_t zeros[] = {0, 0, 12, 28};
    static uint8_t payload[PAYLOAD_MAX], seed[randombytes_SEEDBYTES];
    sodium_increment(seed, sizeof seed);
    randombytes_buf_deterministic(payload, len, seed);
    for (size_t at = 0; at + 32 <= len; at += 32)
        memset(payload + at, 0, zeros[payload[at + 31] % 4]);
    return (struct tc_slice){payload, len};
}

static void measure_round(const struct stack *stack, size_t payload_len, double *ours_ns, double *bare_ns)
{
    const size_t count = ROUND_BYTES / payload_len;
    size_t ends[MESSAGES_MAX + 1] = {0};
    struct tc_bytes wire = {0};
    require(count > 0 && count <= MESSAGES_MAX);
    for (size_t i = 0; i < count; i++) {
        stack->write_message(make_payload(payload_len), &wire);
        ends[i + 1] = wire.len;
    }
    const uint64_t begin = read_cpu_ns();
    for (size_t i = 0; i < count; i++) {
        const struct tc_slice frame = {wire.data + ends[i], ends[i + 1] - ends[i]};
        require(forward_bytes(0, frame) >= frame.len);
    }
    *ours_ns = (double)(read_cpu_ns() - begin) / (double)count;
    *bare_ns = (double)stack->measure_bare(wire.len / count, count) / (double)count;
    tc_bytes_free(&wire);
}

static int compare_numbers(const void *a, const void *b)
{
    const double x = *(const double *)a, y = *(const double *)b;
    return x < y ? -1 : x > y;
}

static void print_row(const struct stack *stack, size_t payload_len, size_t rounds)
{
    static double ours[ROUNDS_MAX], bare[ROUNDS_MAX], ratio[ROUNDS_MAX];
    rlpx_pair_init(&pair);
    stack->open();
    for (size_t i = 0; i < rounds; i++) {
        measure_round(stack, payload_len, &ours[i], &bare[i]);
        ratio[i] = ours[i] / bare[i];
    }
    rlpx_pair_free(&pair);
    qsort(ours, rounds, sizeof *ours, compare_numbers);
    qsort(bare, rounds, sizeof *bare, compare_numbers);
    qsort(ratio, rounds, sizeof *ratio, compare_numbers);
    printf("%-7s %6zu bytes %8.0f ns %8.0f ns   %.2f    %.2f … %.2f\n", stack->name, payload_len, bare[rounds / 2],
           ours[rounds / 2], ratio[rounds / 2], ratio[rounds / 4], ratio[3 * rounds / 4]);
}

int main(int argc, char **argv)
{
    static const struct stack stacks[] = {{"RLPx", open_rlpx, write_rlpx, measure_bare_rlpx},
                                          {"libp2p", open_libp2p, write_libp2p, measure_bare_libp2p}};
    static const size_t lengths[] = {200, 2000, PAYLOAD_MAX};
    const size_t rounds = argc > 1 ? strtoul(argv[1], NULL, 10) : 101;
    if (rounds < 1 || rounds > ROUNDS_MAX) {
        fprintf(stderr, "links: expected 1 to %d rounds\n", ROUNDS_MAX);
        return 64;
    }
    require(sodium_init() >= 0);
    printf("%-20s %11s %11s   ratio   quartiles\n", "CPU per message", "ciphers", "turncoat");
    for (size_t i = 0; i < sizeof stacks / sizeof *stacks; i++)
        for (size_t k = 0; k < sizeof lengths / sizeof *lengths; k++)
            print_row(&stacks[i], lengths[k], rounds);
    return 0;
}
