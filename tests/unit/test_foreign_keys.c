/* Signatures over exact bytes: published vectors, signatures that OpenSSL made, and what must not verify. */
#include "keys_fixture.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct tc_arena arena;

static struct tc_keyring *ring(const char *text)
{
    struct tc_error err = {0};
    struct tc_keyring *keys = tc_keyring_new(TC_SCHEME_ED25519);
    if (tc_keyring_add_foreign(keys, 0, text_of(text), &err) < 0)
        fail_msg("%s", err.text);
    return keys;
}

static const struct {
    const char *name, *secret, *text, *signature;
    struct tc_signature_form form;
} vectors[] = {
    {"RFC 8032 7.1, test 2",
     "4ccd089b28ff96da9db6c346ec114e0f5b8a319f35aba624da8cf6ed4fb8a6fb",
     "\x72",
     "92a009a9f0d4cab8720e820b5f642540a2b27b5416503f8fb3762223ebdb69da"
     "085ac1e43e15996e458f3613d0f11d8c387b2eaeb4302aeeb00d291612bb0c00",
     {.scheme = TC_SIGNATURE_ED25519}},
    {"RFC 6979 A.2.5, SHA-256",
     "C9AFA9D845BA75166B5C215767B1D6934E50C3DB36E89B127B8A622B120F6721",
     "sample",
     "efd48b2aacb6a8fd1140dd9cd45e81d69d2c877b56aaf991c34d0ea84eaf3716"
     "f7cb1c942d657c41d436c7a1b6e29f65f3e900dbb9aff4064dc4ab2f843acda8",
     {.scheme = TC_SIGNATURE_P256, .hash = TC_SIGNATURE_SHA256, .s = TC_S_ANY, .is_raw = true}},
    {"RFC 6979 A.2.5, SHA-256, with the lower s",
     "C9AFA9D845BA75166B5C215767B1D6934E50C3DB36E89B127B8A622B120F6721",
     "sample",
     "efd48b2aacb6a8fd1140dd9cd45e81d69d2c877b56aaf991c34d0ea84eaf3716"
     "0834e36ad29a83bf2bc9385e491d6099c8fdf9d1ed67aa7ea5f51f93782857a9",
     {.scheme = TC_SIGNATURE_P256, .hash = TC_SIGNATURE_SHA256, .is_raw = true}},
    {"RFC 6979 A.2.5, SHA-256",
     "C9AFA9D845BA75166B5C215767B1D6934E50C3DB36E89B127B8A622B120F6721",
     "test",
     "f1abb023518351cd71d881567b1ea663ed3efcf6c5132b354f28d3b0b7d38367"
     "019f4113742a2b14bd25926b49c649155f267e60d3814b4c0cc84250e46f0083",
     {.scheme = TC_SIGNATURE_P256, .hash = TC_SIGNATURE_SHA256, .is_raw = true}},
    {"RFC 6979 A.2.5, SHA-512",
     "C9AFA9D845BA75166B5C215767B1D6934E50C3DB36E89B127B8A622B120F6721",
     "sample",
     "8496a60b5e9b47c825488827e0495b0e3fa109ec4568fd3f8d1097678eb97f00"
     "2362ab1adbe2b8adf9cb9edab740ea6049c028114f2460f96554f61fae3302fe",
     {.scheme = TC_SIGNATURE_P256, .hash = TC_SIGNATURE_SHA512, .is_raw = true}},
    {"RFC 6979 A.2.5, SHA-512",
     "C9AFA9D845BA75166B5C215767B1D6934E50C3DB36E89B127B8A622B120F6721",
     "test",
     "461d93f31b6540894788fd206c07cfa0cc35f46fa3c91816fff1040ad1581a04"
     "39af9f15de0db8d97e72719c74820d304ce5226e32dedae67519e840d1194e55",
     {.scheme = TC_SIGNATURE_P256, .hash = TC_SIGNATURE_SHA512, .is_raw = true}},
    {"RFC 6979 A.2.6, SHA-256",
     "6B9D3DAD2E1B8C1C05B19875B6659F4DE23C3B667BF297BA9AA47740787137D896D5724E4C70A825F872C9EA60D2EDF5",
     "sample",
     "21b13d1e013c7fa1392d03c5f99af8b30c570c6f98d4ea8e354b63a21d3daa33bde1e888e63355d92fa2b3c36d8fb2cd"
     "f3aa443fb107745bf4bd77cb3891674632068a10ca67e3d45db2266fa7d1feebefdc63eccd1ac42ec0cb8668a4fa0ab0",
     {.scheme = TC_SIGNATURE_P384, .s = TC_S_ANY, .is_raw = true}},
    {"secp256k1, the lower s",
     "0000000000000000000000000000000000000000000000000000000000000001",
     "Satoshi Nakamoto",
     "934b1ea10a4b3c1757e2b0c017d0b6143ce3c9a7e6a4a49860d7a6ab210ee3d8"
     "2442ce9d2b916064108014783e923ec36b49743e2ffa1c4496f01a512aafd9e5",
     {.scheme = TC_SIGNATURE_SECP256K1, .hash = TC_SIGNATURE_SHA256, .is_raw = true}},
    {"secp256k1, s as it comes",
     "0000000000000000000000000000000000000000000000000000000000000001",
     "Satoshi Nakamoto",
     "934b1ea10a4b3c1757e2b0c017d0b6143ce3c9a7e6a4a49860d7a6ab210ee3d8"
     "dbbd3162d46e9f9bef7feb87c16dc13b4f6568a87f4e83f728e2443ba586675c",
     {.scheme = TC_SIGNATURE_SECP256K1, .hash = TC_SIGNATURE_SHA256, .s = TC_S_ANY, .is_raw = true}},
    {"secp256k1, the highest key",
     "fffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364140",
     "Satoshi Nakamoto",
     "fd567d121db66e382991534ada77a6bd3106f0a1098c231e47993447cd6af2d0"
     "6b39cd0eb1bc8603e159ef5c20a5c8ad685a45b06ce9bebed3f153d10d93bed5",
     {.scheme = TC_SIGNATURE_SECP256K1, .hash = TC_SIGNATURE_SHA256, .is_raw = true}},
    {"RFC 4231 4.3, its key padded with zeros as HMAC does",
     "4a65666500000000000000000000000000000000000000000000000000000000",
     "what do ya want for nothing?",
     "5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843",
     {.scheme = TC_SIGNATURE_HMAC, .peer = TC_NODE_NONE}},
};

static void test_vectors(void **state)
{
    for (size_t i = 0; i < sizeof vectors / sizeof *vectors; i++) {
        uint8_t bytes[96];
        struct tc_slice signature;
        struct tc_keyring *keys = ring(vectors[i].secret);
        const struct tc_slice text = text_of(vectors[i].text), expected = unhex(vectors[i].signature, bytes);
        assert_int_equal(tc_sign_exact(keys, 0, &vectors[i].form, text, &arena, &signature), 0);
        if (signature.len != expected.len || memcmp(signature.data, expected.data, expected.len) != 0)
            fail_msg("%s, \"%s\"", vectors[i].name, vectors[i].text);
        assert_int_equal(tc_verify_exact(keys, 0, &vectors[i].form, text, signature), 0);
        assert_int_equal(tc_verify_exact(keys, 0, &vectors[i].form, text_of("other"), signature), TC_ESIGNATURE);
        tc_keyring_free(keys);
    }
}

/* The example of EIP-155: Keccak-256, and a byte for recovery. */
static void test_ethereum(void **state)
{
    uint8_t text[45], expected[65];
    struct tc_slice signature;
    const struct tc_signature_form form = {.scheme = TC_SIGNATURE_SECP256K1,
                                           .hash = TC_SIGNATURE_NAMED,
                                           .hash_name = "keccak-256",
                                           .recovery = TC_RECOVERY_27};
    struct tc_keyring *keys = ring("4646464646464646464646464646464646464646464646464646464646464646");
    unhex("ec098504a817c800825208943535353535353535353535353535353535353535880de0b6b3a764000080018080", text);
    unhex("28ef61340bd939bc2195fe537567866003e1a15d3c71ff63e1590620aa636276"
          "67cbe9d8997f761aecb703304b3800ccf555c9f3dc64214b297fb1966a3b6d831b",
          expected);
    assert_int_equal(tc_sign_exact(keys, 0, &form, (struct tc_slice){text, sizeof text}, &arena, &signature), 0);
    assert_int_equal(signature.len, sizeof expected);
    assert_memory_equal(signature.data, expected, sizeof expected);
    tc_keyring_free(keys);
}

/* Made with "openssl dgst -sign" and "openssl pkeyutl -sign -rawin" over "a message". */
static const struct {
    const char *public_key, *signature;
    bool is_low;
    struct tc_signature_form form;
} foreign[] = {
    {ed25519_public,
     "27923fc76fd106735910b0d951b07581faeca3457f2824c7712ded85a685139d"
     "cd07b6ffdd28e9c6dfb464601605283b42d2a8a306cb9fca48a4e11e81e9a70b",
     false,
     {.scheme = TC_SIGNATURE_ED25519}},
    {p256_public,
     "3046022100b9922b0ce192c3c079575c57047020a6d5f4619b9a8738f4b1f95883d583d8a4"
     "02210082b306a193d3f114017737c91a6dc9a90940466d5db3be6d1b9d7effb512ee74",
     false,
     {.scheme = TC_SIGNATURE_P256}},
    {p256_certificate,
     "304502202d8a6cd0301dbbc1f0072a6d5401627bbfd6e6d8bd7821cb751b3937fcd44d29"
     "022100bb20d9340eccce15a804d7eacfcd1260ba6bed469c2a29fb2344d9d5219d808c",
     false,
     {.scheme = TC_SIGNATURE_P256, .hash = TC_SIGNATURE_SHA512}},
    {secp256k1_public,
     "3045022100ab52a21146f83a086f83ca08653039d9e7b0fb655bd810f883da7e059a249686"
     "02203cc932461f4e36c475373f48fdbca58db8c5dc38ec8df7ff992a0c5403736bbb",
     true,
     {.scheme = TC_SIGNATURE_SECP256K1}},
};

static void test_made_by_openssl(void **state)
{
    for (size_t i = 0; i < sizeof foreign / sizeof *foreign; i++) {
        uint8_t bytes[80];
        struct tc_signature_form form = foreign[i].form;
        struct tc_keyring *keys = ring(foreign[i].public_key);
        const struct tc_slice signature = unhex(foreign[i].signature, bytes), text = text_of("a message");
        assert_int_equal(tc_verify_exact(keys, 0, &form, text, signature), 0);
        if (form.scheme != TC_SIGNATURE_ED25519) {
            form.s = TC_S_LOW;
            assert_int_equal(tc_verify_exact(keys, 0, &form, text, signature), foreign[i].is_low ? 0 : TC_ESIGNATURE);
            form.s = TC_S_USUAL;
        }
        for (size_t at = 0; at < signature.len; at++) { /* no changed byte, none missing, none added */
            bytes[at] ^= 1;
            assert_int_equal(tc_verify_exact(keys, 0, &form, text, signature), TC_ESIGNATURE);
            bytes[at] ^= 1;
            assert_int_equal(tc_verify_exact(keys, 0, &form, text, (struct tc_slice){bytes, at}), TC_ESIGNATURE);
        }
        assert_int_equal(tc_verify_exact(keys, 0, &form, text, (struct tc_slice){bytes, signature.len + 1}),
                         TC_ESIGNATURE);
        assert_false(tc_keyring_has_secret(keys, 0));
        assert_int_equal(tc_sign_exact(keys, 0, &form, text, &arena, &(struct tc_slice){0}), TC_EKEY);
        tc_keyring_free(keys);
    }
}

/* The digest alone gives the same signature as the text, in DER as raw, and only its first 32 bytes count. */
static void test_digest_as_it_is(void **state)
{
    uint8_t digest[40] = {0}, raw[64];
    struct tc_slice of_text, of_digest;
    struct tc_signature_form form = {.scheme = TC_SIGNATURE_P256, .is_raw = true};
    struct tc_keyring *keys = ring(P256_SECRET);
    tc_digest_sha256(text_of("a message"), digest);
    assert_int_equal(tc_sign_exact(keys, 0, &form, text_of("a message"), &arena, &of_text), 0);
    form.hash = TC_SIGNATURE_DIGEST;
    assert_int_equal(tc_sign_exact(keys, 0, &form, (struct tc_slice){digest, 32}, &arena, &of_digest), 0);
    assert_memory_equal(of_text.data, of_digest.data, 64);
    digest[39] = 1;
    assert_int_equal(tc_verify_exact(keys, 0, &form, (struct tc_slice){digest, 40}, of_digest), 0);
    memcpy(raw, of_digest.data, sizeof raw);
    form.is_raw = false;
    assert_int_equal(tc_sign_exact(keys, 0, &form, (struct tc_slice){digest, 32}, &arena, &of_digest), 0);
    assert_int_equal(of_digest.data[0], 0x30);
    assert_int_equal(tc_verify_exact(keys, 0, &form, (struct tc_slice){digest, 32}, of_digest), 0);
    assert_int_equal(tc_verify_exact(keys, 0, &form, (struct tc_slice){digest, 32}, (struct tc_slice){raw, 64}),
                     TC_ESIGNATURE);
    tc_keyring_free(keys);
}

/* Zero, and numbers that are not below the curve's order, are no part of a signature. */
static void test_numbers_out_of_range(void **state)
{
    static const char order[] = "ffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551";
    static const char one[] = "0000000000000000000000000000000000000000000000000000000000000001";
    static const char zero[] = "0000000000000000000000000000000000000000000000000000000000000000";
    const struct tc_signature_form form = {.scheme = TC_SIGNATURE_P256, .is_raw = true};
    const char *const pairs[][2] = {{zero, one}, {one, zero}, {order, one}, {one, order}, {one, one}};
    struct tc_keyring *keys = ring(P256_SECRET);
    for (size_t i = 0; i < sizeof pairs / sizeof *pairs; i++) {
        uint8_t bytes[64];
        unhex(pairs[i][0], bytes);
        unhex(pairs[i][1], bytes + 32);
        assert_int_equal(tc_verify_exact(keys, 0, &form, text_of("x"), (struct tc_slice){bytes, 64}), TC_ESIGNATURE);
    }
    tc_keyring_free(keys);
}

/* The pair's secret goes before that of all, which goes before the node's own key. */
static void test_shared_secrets(void **state)
{
    struct tc_slice pair, back, all, own;
    const struct tc_slice text = text_of("a message");
    struct tc_signature_form to_1 = {.scheme = TC_SIGNATURE_HMAC, .peer = 1}, to_0 = {.scheme = TC_SIGNATURE_HMAC},
                             to_2 = {.scheme = TC_SIGNATURE_HMAC, .peer = 2};
    struct tc_keyring *keys = ring(P256_SECRET);
    assert_int_equal(tc_sign_exact(keys, 0, &to_1, text, &arena, &own), 0);
    assert_false(tc_keyring_has_secret(keys, 1));
    assert_int_equal(tc_keyring_add_shared(keys, 1, 0, text_of("of the pair")), 0);
    assert_true(tc_keyring_has_secret(keys, 1));
    assert_false(tc_keyring_has_secret(keys, 2));
    assert_int_equal(tc_keyring_add_shared(keys, TC_NODE_NONE, TC_NODE_NONE, text_of("of all")), 0);
    assert_true(tc_keyring_has_secret(keys, 2));
    assert_int_equal(tc_sign_exact(keys, 0, &to_1, text, &arena, &pair), 0);
    assert_int_equal(tc_sign_exact(keys, 1, &to_0, text, &arena, &back), 0);
    assert_int_equal(tc_sign_exact(keys, 0, &to_2, text, &arena, &all), 0);
    assert_memory_equal(pair.data, back.data, 32);
    assert_memory_not_equal(pair.data, all.data, 32);
    assert_memory_not_equal(own.data, all.data, 32);
    assert_int_equal(tc_verify_exact(keys, 1, &to_0, text, pair), 0);
    assert_int_equal(tc_verify_exact(keys, 2, &to_0, text, pair), TC_ESIGNATURE);
    assert_int_equal(tc_verify_exact(keys, 2, &to_0, text, all), 0);
    assert_int_equal(tc_keyring_add_shared(keys, 0, 1, text_of("")), TC_EUSAGE);
    assert_int_equal(tc_keyring_add_shared(keys, 0, TC_NODES_MAX, text_of("x")), TC_EUSAGE);
    tc_keyring_free(keys);
}

/* A foreign key signs nothing of turncoat's own protocols, and the other way round. */
static void test_apart_from_own_keys(void **state)
{
    uint8_t signature[TC_SIGNATURE_SIZE], seed[TC_SECRET_SEED_SIZE] = {7}, mac[TC_MAC_SIZE];
    const struct tc_signature_form form = {.scheme = TC_SIGNATURE_ED25519};
    struct tc_keyring *keys = ring(ED25519_SECRET);
    assert_true(tc_keyring_has_secret(keys, 0));
    assert_int_equal(tc_sign(keys, 0, "domain", text_of("x"), signature), TC_EKEY);
    assert_null(tc_keyring_signing_key(keys, 0));
    assert_null(tc_keyring_public(keys, 0));
    assert_int_equal(tc_keyring_add_secret(keys, 1, seed), 0);
    assert_int_equal(tc_mac(keys, 0, 1, "domain", text_of("x"), mac), TC_EKEY);
    assert_int_equal(tc_sign_exact(keys, 1, &form, text_of("x"), &arena, &(struct tc_slice){0}), TC_EKEY);
    assert_int_equal(tc_verify_exact(keys, 1, &form, text_of("x"), (struct tc_slice){signature, 64}), TC_EKEY);
    tc_keyring_free(keys);
}

static int close_arena(void **state)
{
    tc_arena_free(&arena);
    return 0;
}

int main(void)
{
    tc_arena_init(&arena, 1 << 20);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_vectors),
        cmocka_unit_test(test_ethereum),
        cmocka_unit_test(test_made_by_openssl),
        cmocka_unit_test(test_digest_as_it_is),
        cmocka_unit_test(test_numbers_out_of_range),
        cmocka_unit_test(test_shared_secrets),
        cmocka_unit_test(test_apart_from_own_keys),
    };
    return cmocka_run_group_tests(tests, NULL, close_arena);
}
