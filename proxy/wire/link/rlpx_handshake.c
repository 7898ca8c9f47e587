#include "rlpx_handshake.h"
#include "proxy/wire/keys/keccak.h"
#include "proxy/wire/keys/secp256k1.h"
#include "proxy/wire/schema/rlp.h"

#include <assert.h>
#include <openssl/evp.h>
#include <sodium.h>
#include <string.h>

#define POINT_TAG 4

/* Sizes in bytes. */
enum {
    PREFIX_SIZE = 2,
    POINT_SIZE = TC_SECP256K1_POINT_SIZE,
    SIGNATURE_SIZE = TC_SECP256K1_RECOVERABLE_SIZE,
    IV_SIZE = 16,
    HMAC_SIZE = 32,
    NONCE_SIZE = 32,
    OVERHEAD = 1 + POINT_SIZE + IV_SIZE + HMAC_SIZE,
    OLD_AUTH_SIZE = 307,
    OLD_ACK_SIZE = 210
};

/* ---- ECIES ---- */

struct packet_keys {
    uint8_t aes[16], hmac[32];
};

static void agree_on_secret(const uint8_t *secret, const uint8_t *point, uint8_t x[static 32])
{
    const bool are_valid = tc_secp256k1_agree(secret, point, x);
    assert(are_valid); /* Received points are checked when they are read. */
}

static void make_point(const uint8_t *secret, uint8_t point[static POINT_SIZE])
{
    const bool is_valid = tc_secp256k1_make_point(secret, point);
    assert(is_valid);
}

/* The concatenation KDF of NIST SP 800-56A, with one block. */
static struct packet_keys derive_packet_keys(const uint8_t *secret, const uint8_t *point)
{
    struct packet_keys keys;
    uint8_t input[4 + 32] = {0, 0, 0, 1}, material[32];
    agree_on_secret(secret, point, input + 4);
    crypto_hash_sha256(material, input, sizeof input);
    memcpy(keys.aes, material, 16);
    crypto_hash_sha256(keys.hmac, material + 16, 16);
    return keys;
}

/* Authenticates the IV, the encrypted body that follows it, and the prefix. */
static void compute_hmac(const struct packet_keys *keys, const uint8_t *iv, size_t body_len, struct tc_slice prefix,
                         uint8_t hmac[static HMAC_SIZE])
{
    crypto_auth_hmacsha256_state state;
    crypto_auth_hmacsha256_init(&state, keys->hmac, sizeof keys->hmac);
    crypto_auth_hmacsha256_update(&state, iv, IV_SIZE + body_len);
    crypto_auth_hmacsha256_update(&state, prefix.data, prefix.len);
    crypto_auth_hmacsha256_final(&state, hmac);
}

static bool apply_cipher(const struct packet_keys *keys, const uint8_t *iv, struct tc_slice in, uint8_t *out)
{
    int len;
    EVP_CIPHER_CTX *cipher = EVP_CIPHER_CTX_new();
    const bool ok = cipher && EVP_EncryptInit_ex(cipher, EVP_aes_128_ctr(), NULL, keys->aes, iv) &&
                    EVP_EncryptUpdate(cipher, out, &len, in.data, (int)in.len);
    EVP_CIPHER_CTX_free(cipher);
    return ok;
}

/* ---- reading ---- */

static bool is_point(const uint8_t *tagged)
{
    uint8_t point[POINT_SIZE];
    return tagged[0] == POINT_TAG && tc_secp256k1_read_point((struct tc_slice){tagged + 1, POINT_SIZE}, point);
}

/* The position of the point tells the formats apart, so that this works with a wrong key too. */
int tc_rlpx_measure_packet(enum tc_rlpx_step step, struct tc_slice in)
{
    if (in.len > PREFIX_SIZE && in.data[0] != POINT_TAG && in.data[PREFIX_SIZE] != POINT_TAG)
        return TC_EMALFORMED;
    if (in.len <= PREFIX_SIZE + POINT_SIZE)
        return 0;
    int len = step == TC_RLPX_AUTH ? OLD_AUTH_SIZE : OLD_ACK_SIZE;
    if (!is_point(in.data)) {
        len = PREFIX_SIZE + (in.data[0] << 8 | in.data[1]);
        if (len <= PREFIX_SIZE + OVERHEAD || !is_point(in.data + PREFIX_SIZE))
            return TC_EMALFORMED;
    }
    return in.len < (size_t)len ? 0 : len;
}

/* The next field of the body; NULL if it has another length. */
static uint8_t *take_field(struct tc_rlpx_packet *packet, struct tc_cursor *fields, size_t len)
{
    const struct tc_slice field = packet->is_eip8 ? tc_rlp_string(fields) : tc_cursor_bytes(fields, len);
    return field.len == len ? packet->body.data + (field.data - packet->body.data) : NULL;
}

/* Computes what auth signs: the secret that the two node keys share, XOR the nonce. False: no such point. */
static bool compute_challenge(const uint8_t *secret, const uint8_t *point, const uint8_t *nonce, uint8_t out[static 32])
{
    if (!tc_secp256k1_agree(secret, point, out))
        return false;
    for (size_t i = 0; i < NONCE_SIZE; i++)
        out[i] ^= nonce[i];
    return true;
}

static bool read_auth(struct tc_rlpx_packet *packet, struct tc_cursor *fields, const uint8_t *node_secret)
{
    uint8_t challenge[32];
    packet->proof = take_field(packet, fields, SIGNATURE_SIZE);
    if (!packet->is_eip8)
        tc_cursor_bytes(fields, TC_KECCAK_SIZE);
    packet->node_point = take_field(packet, fields, POINT_SIZE);
    packet->nonce = take_field(packet, fields, NONCE_SIZE);
    return packet->proof && packet->node_point && packet->nonce &&
           compute_challenge(node_secret, packet->node_point, packet->nonce, challenge) &&
           tc_secp256k1_recover(packet->proof, challenge, packet->session_point);
}

static bool read_ack(struct tc_rlpx_packet *packet, struct tc_cursor *fields)
{
    packet->proof = take_field(packet, fields, POINT_SIZE);
    packet->nonce = take_field(packet, fields, NONCE_SIZE);
    return packet->proof && packet->nonce &&
           tc_secp256k1_read_point((struct tc_slice){packet->proof, POINT_SIZE}, packet->session_point);
}

int tc_rlpx_open_packet(enum tc_rlpx_step step, struct tc_slice wire, const uint8_t node_secret[static 32],
                        struct tc_rlpx_packet *packet)
{
    assert(wire.len > PREFIX_SIZE + OVERHEAD && packet->body.len == 0);
    packet->step = step;
    packet->is_eip8 = !is_point(wire.data);
    const struct tc_slice prefix = {wire.data, packet->is_eip8 ? PREFIX_SIZE : 0};
    const uint8_t *point = wire.data + prefix.len + 1, *iv = point + POINT_SIZE;
    const struct tc_slice sealed = {iv + IV_SIZE, wire.len - prefix.len - OVERHEAD};
    const struct packet_keys keys = derive_packet_keys(node_secret, point);
    uint8_t hmac[HMAC_SIZE];
    compute_hmac(&keys, iv, sealed.len, prefix, hmac);
    if (crypto_verify_32(hmac, sealed.data + sealed.len) != 0)
        return TC_EKEY;
    if (!tc_bytes_reserve(&packet->body, sealed.len) || !apply_cipher(&keys, iv, sealed, packet->body.data))
        return TC_EMEMORY;
    packet->body.len = sealed.len;

    struct tc_cursor fields = tc_cursor_over(tc_bytes_slice(&packet->body));
    if (packet->is_eip8)
        fields = tc_rlp_list(&fields);
    const bool ok = step == TC_RLPX_AUTH ? read_auth(packet, &fields, node_secret) : read_ack(packet, &fields);
    return ok ? 0 : TC_EMALFORMED;
}

/* ---- writing ---- */

static void sign_auth(struct tc_rlpx_packet *packet, const struct tc_rlpx_sender *sender, const uint8_t *receiver)
{
    uint8_t challenge[32], point[POINT_SIZE];
    const bool are_valid = compute_challenge(sender->node_secret, receiver, packet->nonce, challenge) &&
                           tc_secp256k1_sign(sender->session_secret, challenge, packet->proof);
    assert(are_valid);
    make_point(sender->node_secret, packet->node_point);
    if (packet->is_eip8)
        return;
    make_point(sender->session_secret, point);
    tc_keccak_hash((struct tc_slice){point, sizeof point}, packet->proof + SIGNATURE_SIZE);
}

int tc_rlpx_seal_packet(struct tc_rlpx_packet *packet, const struct tc_rlpx_sender *sender,
                        const uint8_t receiver[static 64], struct tc_bytes *wire)
{
    if (packet->step == TC_RLPX_AUTH)
        sign_auth(packet, sender, receiver);
    else
        make_point(sender->session_secret, packet->proof);

    const size_t size = packet->body.len + OVERHEAD;
    uint8_t *out = tc_bytes_reserve(wire, PREFIX_SIZE + size);
    if (!out)
        return TC_EMEMORY;
    const struct tc_slice prefix = {out, packet->is_eip8 ? PREFIX_SIZE : 0};
    uint8_t *point = out + prefix.len + 1, *iv = point + POINT_SIZE, *sealed = iv + IV_SIZE;
    if (packet->is_eip8) {
        out[0] = (uint8_t)(size >> 8);
        out[1] = (uint8_t)size;
    }
    out[prefix.len] = POINT_TAG;
    make_point(sender->packet_secret, point);
    memset(iv, 0, IV_SIZE); /* The key is used only once. */
    const struct packet_keys keys = derive_packet_keys(sender->packet_secret, receiver);
    if (!apply_cipher(&keys, iv, tc_bytes_slice(&packet->body), sealed))
        return TC_EMEMORY;
    compute_hmac(&keys, iv, packet->body.len, prefix, sealed + packet->body.len);
    wire->len += prefix.len + size;
    return 0;
}

/* ---- the session ---- */

static void hash_pair(const uint8_t *first, const uint8_t *second, uint8_t out[static TC_KECCAK_SIZE])
{
    struct tc_keccak hash = {0};
    tc_keccak_add(&hash, (struct tc_slice){first, 32});
    tc_keccak_add(&hash, (struct tc_slice){second, 32});
    tc_keccak_read(&hash, out);
}

struct tc_rlpx_secrets tc_rlpx_derive_secrets(const struct tc_rlpx_packet packets[static 2], enum tc_rlpx_step peer,
                                              const uint8_t session_secret[static 32])
{
    struct tc_rlpx_secrets secrets = {0};
    uint8_t agreed[32], nonces[32], shared[32];
    agree_on_secret(session_secret, packets[peer].session_point, agreed);
    hash_pair(packets[TC_RLPX_ACK].nonce, packets[TC_RLPX_AUTH].nonce, nonces);
    hash_pair(agreed, nonces, shared);
    hash_pair(agreed, shared, secrets.aes);
    hash_pair(agreed, secrets.aes, secrets.mac);
    return secrets;
}
