#include "keystore.h"
#include "bundle.h"
#include "fields.h"
#include "hash.h"

#include <openssl/evp.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uninorm.h>

#define VALUE_MAX       256        /* characters of a field */
#define ROUNDS_MAX      5000000    /* of PBKDF2 */
#define SCRYPT_WORK_MAX (1u << 23) /* n * r * p: four times that of go-ethereum, and 1 GiB of memory */
#define SCRYPT_RP_MAX   1024       /* r * p */
#define KEPT_MAX        64         /* stretched passwords */
#define HALF            16         /* bytes of the key of AES, of its IV, and of the key of the MAC */

enum field { KDF, SALT, SCRYPT_N, SCRYPT_R, SCRYPT_P, PRF, ROUNDS, CIPHER, IV, SEALED, MAC, FIELD_COUNT };

static const struct format {
    const char *fields[FIELD_COUNT];
    const char *hash; /* of the MAC */
    bool normalises;  /* the password */
} formats[] = {
    {{"kdf", "kdfparams.salt", "kdfparams.n", "kdfparams.r", "kdfparams.p", "kdfparams.prf", "kdfparams.c", "cipher",
      "cipherparams.iv", "ciphertext", "mac"},
     "keccak-256",
     false},
    {{"kdf.function", "kdf.params.salt", "kdf.params.n", "kdf.params.r", "kdf.params.p", "kdf.params.prf",
      "kdf.params.c", "cipher.function", "cipher.params.iv", "cipher.message", "checksum.message"},
     "sha256",
     true},
};

struct keystore {
    struct tc_slice text;
    const struct format *format;
    const char *root;    /* the path of the object with the key */
    char *value;         /* the latest field; it has room for the text and a NUL */
    const char *damaged; /* the first field that is missing or wrong; NULL: none */
};

/* The result is valid until the next call; "": there is no such field. */
static const char *read_field(struct keystore *k, enum field name)
{
    char path[64];
    size_t len = 0;
    snprintf(path, sizeof path, "%s.%s", k->root, k->format->fields[name]);
    const int rc = tc_key_field_read(k->text, path, (uint8_t *)k->value, &len, NULL);
    k->value[rc == 0 ? len : 0] = '\0';
    return k->value;
}

static void require(struct keystore *k, enum field name, bool condition)
{
    if (!condition && !k->damaged)
        k->damaged = k->format->fields[name];
}

/* Returns the number of bytes. */
static size_t read_hex(struct keystore *k, enum field name, size_t min, size_t max, uint8_t to[static VALUE_MAX])
{
    const char *digits = read_field(k, name);
    const struct tc_slice text = {(const uint8_t *)digits, strlen(digits)};
    size_t len = 0;
    require(k, name, text.len <= VALUE_MAX && tc_bundle_decode(text, true, to, &len) && len >= min && len <= max);
    return len;
}

static uint64_t read_number(struct keystore *k, enum field name)
{
    char *end;
    const uint64_t number = strtoull(read_field(k, name), &end, 10);
    require(k, name, number > 0 && number <= UINT32_MAX && *end == '\0');
    return number;
}

static int refuse_damaged(const struct keystore *k, struct tc_error *err)
{
    return tc_error_set(err, TC_EUSAGE,
                        "expected a keystore with aes-128-ctr and scrypt or pbkdf2 (hmac-sha256), found one whose "
                        "%s.%s is missing or has another value",
                        k->root, k->damaged);
}

static int run_scrypt(struct keystore *k, const char *password, struct tc_slice salt, uint8_t out[static 2 * HALF],
                      struct tc_error *err)
{
    const uint64_t n = read_number(k, SCRYPT_N);
    const uint64_t r = read_number(k, SCRYPT_R);
    const uint64_t p = read_number(k, SCRYPT_P);
    require(k, SCRYPT_N, n > 1 && (n & (n - 1)) == 0);
    if (k->damaged)
        return refuse_damaged(k, err);
    if (r * p > SCRYPT_RP_MAX || n * r * p > SCRYPT_WORK_MAX)
        return tc_error_set(err, TC_EUSAGE, "expected a keystore whose scrypt has n * r * p <= %u and r * p <= %d",
                            SCRYPT_WORK_MAX, SCRYPT_RP_MAX);
    /* OpenSSL refuses a large n with r = 1, which the specification of keystores uses. */
    if (crypto_pwhash_scryptsalsa208sha256_ll((const uint8_t *)password, strlen(password), salt.data, salt.len, n,
                                              (uint32_t)r, (uint32_t)p, out, (size_t)2 * HALF) != 0)
        return tc_error_set(err, TC_EMEMORY, "no memory for the scrypt of a keystore");
    return 0;
}

static int stretch_password(struct keystore *k, const char *password, uint8_t out[static 2 * HALF],
                            struct tc_error *err)
{
    uint8_t bytes[VALUE_MAX] = {0};
    const struct tc_slice salt = {bytes, read_hex(k, SALT, 1, VALUE_MAX, bytes)};
    if (strcmp(read_field(k, KDF), "scrypt") == 0)
        return run_scrypt(k, password, salt, out, err);
    require(k, KDF, strcmp(k->value, "pbkdf2") == 0);
    require(k, PRF, strcmp(read_field(k, PRF), "hmac-sha256") == 0);
    const uint64_t rounds = read_number(k, ROUNDS);
    if (k->damaged)
        return refuse_damaged(k, err);
    if (rounds > ROUNDS_MAX)
        return tc_error_set(err, TC_EUSAGE, "expected a password that is hashed at most %d times", ROUNDS_MAX);
    if (!PKCS5_PBKDF2_HMAC(password, -1, salt.data, (int)salt.len, (int)rounds, EVP_sha256(), 2 * HALF, out))
        return tc_error_set(err, TC_EMEMORY, "no memory for a keystore");
    return 0;
}

/* As stretch_password, but once for each file and password. */
static int stretch_once(struct keystore *k, const char *password, uint8_t out[static 2 * HALF], struct tc_error *err)
{
    static _Thread_local struct {
        uint8_t id[crypto_generichash_BYTES], stretched[2 * HALF];
    } kept[KEPT_MAX];
    static _Thread_local size_t count;
    uint8_t of_file[crypto_generichash_BYTES], id[crypto_generichash_BYTES];
    crypto_generichash(of_file, sizeof of_file, k->text.data, k->text.len, NULL, 0);
    crypto_generichash(id, sizeof id, (const uint8_t *)password, strlen(password), of_file, sizeof of_file);
    for (size_t i = 0; i < KEPT_MAX; i++)
        if (memcmp(kept[i].id, id, sizeof id) == 0) {
            memcpy(out, kept[i].stretched, sizeof kept->stretched);
            return 0;
        }
    const int rc = stretch_password(k, password, out, err);
    if (rc == 0) {
        memcpy(kept[count % KEPT_MAX].id, id, sizeof id);
        memcpy(kept[count++ % KEPT_MAX].stretched, out, sizeof kept->stretched);
    }
    return rc;
}

static bool decrypt(const uint8_t *key, const uint8_t *iv, struct tc_slice sealed, uint8_t *plain)
{
    EVP_CIPHER_CTX *context = EVP_CIPHER_CTX_new();
    int len;
    const bool is_done = context && EVP_EncryptInit_ex(context, EVP_aes_128_ctr(), NULL, key, iv) &&
                         EVP_EncryptUpdate(context, plain, &len, sealed.data, (int)sealed.len);
    EVP_CIPHER_CTX_free(context);
    return is_done;
}

static int open_key(struct keystore *k, const char *password, uint8_t secret[static TC_KEYSTORE_SECRET_SIZE],
                    struct tc_error *err)
{
    uint8_t joined[2 * HALF + VALUE_MAX] = {0}; /* the key of AES, the key of the MAC, the encrypted secret */
    uint8_t iv[VALUE_MAX] = {0}, mac[VALUE_MAX] = {0}, digest[TC_HASH_MAX];
    uint8_t *sealed = joined + HALF + HALF;
    require(k, CIPHER, strcmp(read_field(k, CIPHER), "aes-128-ctr") == 0);
    (void)read_hex(k, IV, HALF, HALF, iv);
    const size_t mac_len = read_hex(k, MAC, 32, 32, mac);
    const size_t len = read_hex(k, SEALED, 1, TC_KEYSTORE_SECRET_SIZE, sealed);
    int rc = k->damaged ? refuse_damaged(k, err) : stretch_once(k, password, joined, err);
    if (rc != 0)
        return rc;
    (void)tc_hash(k->format->hash, (struct tc_slice){joined + HALF, HALF + len}, digest);
    memset(secret, 0, TC_KEYSTORE_SECRET_SIZE); /* Old programs left out the leading zeros of a key. */
    if (memcmp(digest, mac, mac_len) != 0)
        rc = tc_error_set(err, TC_EUSAGE, "it is an encrypted keystore, and %s",
                          password[0] ? "key_password does not decrypt it" : "has no password: give key_password");
    else if (!decrypt(joined, iv, (struct tc_slice){sealed, len}, secret + TC_KEYSTORE_SECRET_SIZE - len))
        rc = tc_error_set(err, TC_EMEMORY, "no memory for a keystore");
    sodium_memzero(joined, sizeof joined);
    return rc;
}

/* EIP-2335 takes a password in the form NFKD, without the control codes C0, C1 and DEL. */
static int open_with_normalised(struct keystore *k, const char *password,
                                uint8_t secret[static TC_KEYSTORE_SECRET_SIZE], struct tc_error *err)
{
    size_t len, kept = 0;
    uint8_t *text = u8_normalize(UNINORM_NFKD, (const uint8_t *)password, strlen(password) + 1, NULL, &len);
    if (!text)
        return tc_error_set(err, TC_EMEMORY, "no memory for a password");
    for (size_t i = 0; text[i]; i++) {
        if (text[i] == 0xc2 && text[i + 1] < 0xa0)
            i++;
        else if (text[i] >= ' ' && text[i] != 0x7f)
            text[kept++] = text[i];
    }
    text[kept] = '\0';
    const int rc = open_key(k, (const char *)text, secret, err);
    sodium_memzero(text, len);
    free(text);
    return rc;
}

int tc_keystore_read(struct tc_slice text, const char *password, uint8_t secret[static TC_KEYSTORE_SECRET_SIZE],
                     struct tc_error *err)
{
    static const char *const roots[] = {"crypto", "Crypto", "keyring[0][0]", "keyring[0]"};
    struct keystore k = {.text = text, .value = OPENSSL_zalloc(text.len + 1)};
    if (!k.value)
        return tc_error_set(err, TC_EMEMORY, "no memory for a key");
    int rc = TC_ENOT_FOUND;
    for (size_t i = 0; rc == TC_ENOT_FOUND && i < sizeof roots / sizeof *roots; i++) {
        k.root = roots[i];
        for (size_t form = 0; rc == TC_ENOT_FOUND && form < sizeof formats / sizeof *formats; form++) {
            k.format = &formats[form];
            if (read_field(&k, SEALED)[0])
                rc = (k.format->normalises ? open_with_normalised : open_key)(&k, password, secret, err);
        }
    }
    OPENSSL_clear_free(k.value, text.len + 1);
    return rc;
}
