/* Key files that OpenSSL writes, and signatures that it makes and verifies. */
#include "keys_fixture.h"
#include "proxy/wire/tls/tls.h"

#include <openssl/ec.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/rsa.h>
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct tc_arena arena;
static struct tc_keyring *keys;
static struct tc_error err;
static EVP_PKEY *p256, *rsa;

/* Takes the bytes out of `bio`, and frees it. */
static struct tc_slice take_bytes(BIO *bio)
{
    char *data;
    const long len = BIO_get_mem_data(bio, &data);
    assert_true(len > 0);
    const struct tc_slice copy = tc_arena_copy(&arena, (struct tc_slice){(const uint8_t *)data, (size_t)len});
    BIO_free(bio);
    return copy;
}

/* Node 0 gets the secret key; node 1 the public key that a run writes down. */
static void add_keys(EVP_PKEY *key)
{
    char text[TC_FOREIGN_TEXT_MAX];
    BIO *file = BIO_new(BIO_s_mem());
    PEM_write_bio_PrivateKey(file, key, NULL, NULL, 0, NULL, NULL);
    if (tc_keyring_add_foreign(keys, 0, take_bytes(file), &err) < 0)
        fail_msg("%s", err.text);
    tc_keyring_foreign_text(keys, 0, text);
    assert_int_equal(tc_keyring_add_foreign_public(keys, 1, text_of(text), &err), 0);
    assert_false(tc_keyring_has_secret(keys, 1));
}

/* ---- signatures ---- */

static EVP_MD_CTX *begin_openssl(EVP_PKEY *key, const struct tc_signature_form *form, bool signs, int salt)
{
    EVP_PKEY_CTX *options;
    EVP_MD_CTX *ctx = EVP_MD_CTX_new();
    assert_int_equal((signs ? EVP_DigestSignInit_ex : EVP_DigestVerifyInit_ex)(ctx, &options, form->hash_name, NULL,
                                                                               NULL, key, NULL),
                     1);
    if (form->is_pss) {
        assert_int_equal(EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING), 1);
        assert_int_equal(EVP_PKEY_CTX_set_rsa_pss_saltlen(options, salt), 1);
    }
    return ctx;
}

static void cross_check(EVP_PKEY *key, enum tc_signature_scheme scheme, const char *hash, bool is_pss)
{
    static const int salts[] = {0, 20, RSA_PSS_SALTLEN_MAX};
    struct tc_signature_form form = {.scheme = scheme, .hash = TC_SIGNATURE_NAMED, .is_pss = is_pss};
    const struct tc_slice text = text_of("a message");
    struct tc_slice ours, again;
    snprintf(form.hash_name, sizeof form.hash_name, "%s", hash);
    assert_true(tc_signature_can_use(scheme, is_pss, hash));
    assert_int_equal(tc_sign_exact(keys, 0, &form, text, &arena, &ours), 0);
    assert_int_equal(tc_sign_exact(keys, 0, &form, text, &arena, &again), 0);
    assert_memory_equal(ours.data, again.data, ours.len);
    EVP_MD_CTX *ctx = begin_openssl(key, &form, false, RSA_PSS_SALTLEN_DIGEST);
    assert_int_equal(EVP_DigestVerify(ctx, ours.data, ours.len, text.data, text.len), 1);
    EVP_MD_CTX_free(ctx);
    for (size_t i = 0; i < (is_pss ? 3 : 1); i++) {
        uint8_t bytes[1024];
        struct tc_slice theirs = {bytes, sizeof bytes};
        ctx = begin_openssl(key, &form, true, salts[i]);
        assert_int_equal(EVP_DigestSign(ctx, bytes, &theirs.len, text.data, text.len), 1);
        EVP_MD_CTX_free(ctx);
        assert_int_equal(tc_verify_exact(keys, 1, &form, text, theirs), 0);
        assert_int_equal(tc_verify_exact(keys, 1, &form, text_of("another"), theirs), TC_ESIGNATURE);
        assert_int_equal(tc_verify_exact(keys, 1, &form, text, (struct tc_slice){bytes, theirs.len - 1}),
                         TC_ESIGNATURE);
        bytes[theirs.len / 2] ^= 1;
        assert_int_equal(tc_verify_exact(keys, 1, &form, text, theirs), TC_ESIGNATURE);
    }
}

static const char *const hashes[] = {"sha1", "sha224", "sha256", "sha384", "sha512", "sha512-256", "sha3-256"};

/* With 1281 bits the encoded message of PSS is a byte shorter than the signature. */
static void test_rsa(void **state)
{
    for (unsigned bits = 1280; bits <= 1282; bits++) {
        EVP_PKEY *key = EVP_RSA_gen(bits);
        add_keys(key);
        for (size_t i = 0; i < 2 * sizeof hashes / sizeof *hashes; i++)
            cross_check(key, TC_SIGNATURE_RSA, hashes[i / 2], i % 2);
        EVP_PKEY_free(key);
    }
    assert_true(tc_signature_can_use(TC_SIGNATURE_RSA, true, "keccak-256"));
    assert_false(tc_signature_can_use(TC_SIGNATURE_RSA, false, "keccak-256"));
    assert_false(tc_signature_can_use(TC_SIGNATURE_P256, false, "sha257"));
}

static void test_rsa_of_digest(void **state)
{
    uint8_t digest[32], recovered[256];
    size_t len = sizeof recovered;
    struct tc_slice of_text, of_digest;
    struct tc_signature_form form = {.scheme = TC_SIGNATURE_RSA};
    add_keys(rsa);
    tc_digest_sha256(text_of("a message"), digest);
    assert_int_equal(tc_sign_exact(keys, 0, &form, text_of("a message"), &arena, &of_text), 0);
    form.is_digest = true;
    assert_int_equal(tc_verify_exact(keys, 1, &form, (struct tc_slice){digest, 32}, of_text), 0);
    form = (struct tc_signature_form){.scheme = TC_SIGNATURE_RSA, .hash = TC_SIGNATURE_DIGEST};
    assert_int_equal(tc_sign_exact(keys, 0, &form, (struct tc_slice){digest, 32}, &arena, &of_digest), 0);
    EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new(rsa, NULL);
    assert_int_equal(EVP_PKEY_verify_recover_init(ctx), 1);
    assert_int_equal(EVP_PKEY_verify_recover(ctx, recovered, &len, of_digest.data, of_digest.len), 1);
    EVP_PKEY_CTX_free(ctx);
    assert_int_equal(len, 32);
    assert_memory_equal(recovered, digest, 32);
    assert_int_equal(tc_sign_exact(keys, 0, &form, of_text, &arena, &of_digest), TC_EKEY); /* too long for the key */
}

/* A modulus needs no primes to be read and written down. */
static void test_rsa_lengths(void **state)
{
    char digits[2200], text[TC_FOREIGN_TEXT_MAX];
    for (unsigned bytes = 1024; bytes <= 1025; bytes++) {
        const int head = snprintf(digits, sizeof digits, "3082%04x0282%04x00", bytes + 10, bytes + 1);
        memset(digits + head, 'f', 2 * bytes);
        snprintf(digits + head + 2 * bytes, 11, "0203010001");
        assert_int_equal(tc_keyring_add_foreign_public(keys, 0, text_of(digits), &err), bytes == 1024 ? 0 : TC_EUSAGE);
    }
    assert_string_equal(err.text, "expected an RSA key of 512 to 8192 bits, found 8200");
    tc_keyring_foreign_text(keys, 0, text);
    assert_int_equal(tc_keyring_add_foreign_public(keys, 1, text_of(text), &err), 0);
}

static void test_ecdsa(void **state)
{
    static const char *const curves[] = {"P-256", "P-384", "secp256k1"};
    static const enum tc_signature_scheme schemes[] = {TC_SIGNATURE_P256, TC_SIGNATURE_P384, TC_SIGNATURE_SECP256K1};
    for (size_t curve = 0; curve < 3; curve++) {
        EVP_PKEY *key = EVP_EC_gen(curves[curve]);
        add_keys(key);
        for (size_t i = 0; i < sizeof hashes / sizeof *hashes; i++)
            cross_check(key, schemes[curve], hashes[i], false);
        EVP_PKEY_free(key);
    }
}

/* The public key is (s R - z G) / r, where R has r as its x and the last byte as the parity of its y. */
static void expect_recovered(struct tc_slice digest, const uint8_t signature[static 65])
{
    uint8_t point[65], expected[65];
    BN_CTX *ctx = BN_CTX_new();
    EC_GROUP *group = EC_GROUP_new_by_curve_name(NID_secp256k1);
    EC_POINT *p = EC_POINT_new(group);
    const BIGNUM *n = EC_GROUP_get0_order(group);
    BIGNUM *r = BN_bin2bn(signature, 32, NULL), *s = BN_bin2bn(signature + 32, 32, NULL);
    BIGNUM *z = BN_bin2bn(digest.data, 32, NULL);
    assert_true(EC_POINT_set_compressed_coordinates(group, p, r, signature[64], ctx) && BN_mod_inverse(r, r, n, ctx) &&
                BN_sub(z, n, z) && BN_mod_mul(z, z, r, n, ctx) && BN_mod_mul(s, s, r, n, ctx) &&
                EC_POINT_mul(group, p, z, p, s, ctx));
    assert_int_equal(EC_POINT_point2oct(group, p, POINT_CONVERSION_UNCOMPRESSED, point, 65, ctx), 65);
    assert_memory_equal(point, unhex("04" SECP256K1_X SECP256K1_Y, expected).data, 65);
    BN_free(r);
    BN_free(s);
    BN_free(z);
    EC_POINT_free(p);
    EC_GROUP_free(group);
    BN_CTX_free(ctx);
}

static void test_recoverable(void **state)
{
    const struct tc_signature_form form = {
        .scheme = TC_SIGNATURE_SECP256K1, .hash = TC_SIGNATURE_DIGEST, .recovery = TC_RECOVERY_0};
    assert_int_equal(tc_keyring_add_foreign(keys, 0, text_of(SECP256K1_SECRET), &err), 0);
    for (uint8_t i = 0; i < 8; i++) {
        uint8_t bytes[32] = {1, i}, changed[65];
        const struct tc_slice digest = {bytes, 32}, other = {changed, 65};
        struct tc_slice signature;
        assert_int_equal(tc_sign_exact(keys, 0, &form, digest, &arena, &signature), 0);
        assert_int_equal(signature.len, 65);
        expect_recovered(digest, signature.data);
        memcpy(changed, signature.data, 65);
        changed[64] += 27;
        assert_int_equal(tc_verify_exact(keys, 0, &form, digest, other), 0);
        changed[64] = !signature.data[64];
        assert_int_equal(tc_verify_exact(keys, 0, &form, digest, other), TC_ESIGNATURE);
    }
}

/* ---- files ---- */

static X509 *make_certificate(EVP_PKEY *key)
{
    X509 *made = X509_new();
    X509_gmtime_adj(X509_getm_notBefore(made), -200);
    X509_gmtime_adj(X509_getm_notAfter(made), -100);
    X509_set_pubkey(made, key);
    assert_true(X509_sign(made, rsa, EVP_sha256()) > 0);
    return made;
}

static void expect_p256(struct tc_slice file, const char *password, bool is_secret)
{
    char text[TC_FOREIGN_TEXT_MAX];
    if (tc_keyring_read_foreign(keys, 2, file, password, false, &err) < 0)
        fail_msg("%s", err.text);
    tc_keyring_foreign_text(keys, 2, text);
    assert_string_equal(text, "04" P256_X P256_Y);
    assert_int_equal(tc_keyring_has_secret(keys, 2), is_secret);
}

static void expect_refused(struct tc_slice file, const char *password, const char *words)
{
    assert_int_equal(tc_keyring_read_foreign(keys, 2, file, password, false, &err), TC_EUSAGE);
    if (!strstr(err.text, words))
        fail_msg("%s", err.text);
}

/* An expired certificate, then its authority, which has another algorithm. */
static void test_chain(void **state)
{
    X509 *chain[] = {make_certificate(p256), make_certificate(rsa)};
    BIO *pem = BIO_new(BIO_s_mem()), *der = BIO_new(BIO_s_mem());
    for (int i = 0; i < 2; i++) {
        assert_true(PEM_write_bio_X509(pem, chain[i]) && i2d_X509_bio(der, chain[i]));
        X509_free(chain[i]);
    }
    expect_p256(take_bytes(pem), NULL, false);
    expect_p256(take_bytes(der), NULL, false);
}

static struct tc_slice write_pkcs12(const char *password, int key_cipher, int certificate_cipher)
{
    X509 *certificate = make_certificate(p256);
    PKCS12 *store = PKCS12_create(password, "node", p256, certificate, NULL, key_cipher, certificate_cipher, 0, 0, 0);
    BIO *file = BIO_new(BIO_s_mem());
    assert_true(store && i2d_PKCS12_bio(file, store));
    PKCS12_free(store);
    X509_free(certificate);
    return take_bytes(file);
}

static void test_pkcs12_without_a_mac(void **state)
{
    uint8_t *der = NULL;
    X509 *certificate = make_certificate(p256);
    PKCS12 *store = PKCS12_create("secret", "node", p256, certificate, NULL, 0, 0, 0, -1, 0);
    const int len = i2d_PKCS12(store, &der);
    assert_true(len > 0 && !PKCS12_mac_present(store));
    expect_p256((struct tc_slice){der, (size_t)len}, "secret", true);
    expect_refused((struct tc_slice){der, (size_t)len}, "wrong", "the password does not decrypt it");
    OPENSSL_free(der);
    PKCS12_free(store);
    X509_free(certificate);
}

static void test_pkcs12(void **state)
{
    const struct tc_slice file = write_pkcs12("secret", 0, 0);
    expect_p256(file, "secret", true);
    expect_refused(file, "wrong", "the password does not decrypt it");
    expect_refused(file, NULL, "give key_password");
    expect_p256(write_pkcs12("", 0, 0), NULL, true);
    expect_p256(write_pkcs12(NULL, 0, 0), "of another file", true);
    tc_tls_load_old_ciphers();
    EVP_CIPHER *rc2 = EVP_CIPHER_fetch(NULL, "RC2-40-CBC", NULL);
    if (rc2)
        expect_p256(write_pkcs12("secret", NID_pbe_WithSHA1And3_Key_TripleDES_CBC, NID_pbe_WithSHA1And40BitRC2_CBC),
                    "secret", true);
    EVP_CIPHER_free(rc2);
}

static void test_encrypted(void **state)
{
    BIO *files[] = {BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem())};
    const EVP_CIPHER *aes = EVP_aes_128_cbc();
    assert_true(PEM_write_bio_PKCS8PrivateKey(files[0], p256, aes, "secret", 6, NULL, NULL));
    assert_true(i2d_PKCS8PrivateKey_bio(files[1], p256, aes, "secret", 6, NULL, NULL));
    assert_true(PEM_write_bio_PrivateKey_traditional(files[2], p256, aes, (const uint8_t *)"secret", 6, NULL, NULL));
    for (int i = 0; i < 3; i++) {
        const struct tc_slice file = take_bytes(files[i]);
        expect_p256(file, "secret", true);
        expect_refused(file, "wrong", "the password does not decrypt it");
    }
    /* PBKDF2 with 2^31 - 1 rounds. */
    expect_refused(
        text_of("3054304006092a864886f70d01050d3033301d06092a864886f70d01050c30100408000000000000000002047fffffff"
                "301206096086480165030401020405000000000004100000000000000000000000000000000000"),
        "secret", "hashed at most");
}

static int open_keys(void **state)
{
    BIO *text = BIO_new_mem_buf(p256_pkcs8, -1);
    p256 = PEM_read_bio_PrivateKey(text, NULL, NULL, NULL);
    BIO_free(text);
    rsa = EVP_RSA_gen(1024);
    keys = tc_keyring_new(TC_SCHEME_ED25519);
    tc_arena_init(&arena, 1 << 20);
    return !p256 || !rsa || !keys;
}

static int close_keys(void **state)
{
    EVP_PKEY_free(p256);
    EVP_PKEY_free(rsa);
    tc_keyring_free(keys);
    tc_arena_free(&arena);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_rsa),    cmocka_unit_test(test_rsa_of_digest),        cmocka_unit_test(test_rsa_lengths),
        cmocka_unit_test(test_ecdsa),  cmocka_unit_test(test_recoverable),          cmocka_unit_test(test_chain),
        cmocka_unit_test(test_pkcs12), cmocka_unit_test(test_pkcs12_without_a_mac), cmocka_unit_test(test_encrypted),
    };
    return cmocka_run_group_tests(tests, open_keys, close_keys);
}
