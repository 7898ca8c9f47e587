/* BLS12-381: the vectors of RFC 9380 and EIP-2335, and aggregates in protocol files. */
#include "../lib/skip.h"
#include "described_fixture.h"
#include "proxy/base/nodeset.h"
#include "proxy/protocol/editor.h"
#include "proxy/wire/keys/keys.h"

#include <dlfcn.h>

#define TAG "BLS_SIG_TEST_"

/* Replica i has the secret i + 1. */
static struct tc_keyring *make_keys(void)
{
    void *library = dlopen(TC_BLS_FILE, RTLD_NOW);
    if (!library)
        skip_because("this tree has no " TC_BLS_FILE);
    struct tc_keyring *keys = tc_keyring_new(TC_SCHEME_ED25519);
    assert_int_equal(tc_keyring_use_bls(keys, dlsym(library, TC_BLS_SYMBOL)), 0);
    for (unsigned node = 0; node < 4; node++) {
        char secret[65];
        snprintf(secret, sizeof secret, "%064x", node + 1);
        assert_int_equal(tc_keyring_read_bls(keys, node, slice_of(secret), NULL, &(struct tc_error){0}), 0);
    }
    return keys;
}

/* Appendices J.9.1 and J.10.1, with the points compressed. The secret 1 makes a message's point its signature. */
static void messages_are_hashed_as_in_rfc_9380(void **state)
{
    static const struct {
        enum tc_bls_placement placement;
        const char *message, *point;
    } rows[] = {
        {TC_BLS_IN_G1, "",
         "852926add2207b76ca4fa57a8734416c8dc95e24501772c814278700eed6d1e4e8cf62d9c09db0fac349612b759e79a1"},
        {TC_BLS_IN_G1, "abc",
         "83567bc5ef9c690c2ab2ecdf6a96ef1c139cc0b2f284dca0a9a7943388a49a3aee664ba5379a7655d3c68900be2f6903"},
        {TC_BLS_IN_G1, "abcdef0123456789",
         "91e0b079dea29a68f0383ee94fed1b940995272407e3bb916bbf268c263ddd57a6a27200a784cbc248e84f357ce82d98"},
        {TC_BLS_IN_G2, "",
         "a5cb8437535e20ecffaef7752baddf98034139c38452458baeefab379ba13dff5bf5dd71b72418717047f5b0f37da03d"
         "0141ebfbdca40eb85b87142e130ab689c673cf60f1a3e98d69335266f30d9b8d4ac44c1038e9dcdd5393faf5c41fb78a"},
        {TC_BLS_IN_G2, "abc",
         "939cddbccdc5e91b9623efd38c49f81a6f83f175e80b06fc374de9eb4b41dfe4ca3a230ed250fbe3a2acf73a41177fd8"
         "02c2d18e033b960562aae3cab37a27ce00d80ccd5ba4b7fe0e7a210245129dbec7780ccc7954725f4168aff2787776e6"},
        {TC_BLS_IN_G2, "abcdef0123456789",
         "990d119345b94fbd15497bcba94ecf7db2cbfd1e1fe7da034d26cbba169fb3968288b3fafb265f9ebd380512a71c3f2c"
         "121982811d2491fde9ba7ed31ef9ca474f0e1501297f68c298e9f4c0028add35aea8bb83d53c08cfc007c1e005723cd0"},
    };
    struct tc_keyring *keys = make_keys();
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct tc_signature_form form = {.scheme = TC_SIGNATURE_BLS, .placement = rows[i].placement};
        const struct tc_slice message = slice_of(rows[i].message);
        struct tc_slice signature;
        snprintf(form.tag, sizeof form.tag, "QUUX-V01-CS02-with-BLS12381G%d_XMD:SHA-256_SSWU_RO_",
                 rows[i].placement == TC_BLS_IN_G1 ? 1 : 2);
        assert_int_equal(tc_sign_exact(keys, 0, &form, message, &arena, &signature), 0);
        assert_same_bytes(signature, read_hex(rows[i].point));
        assert_int_equal(tc_verify_exact(keys, 0, &form, message, signature), 0);
        assert_int_equal(tc_verify_exact(keys, 1, &form, message, signature), TC_ESIGNATURE);
        assert_int_equal(tc_verify_exact(keys, 0, &form, slice_of("other"), signature), TC_ESIGNATURE);
        assert_int_equal(tc_verify_exact(keys, 0, &form, message, (struct tc_slice){signature.data, 47}),
                         TC_ESIGNATURE);
        form.tag[0] = 'X';
        assert_int_equal(tc_verify_exact(keys, 0, &form, message, signature), TC_ESIGNATURE);
    }
    tc_keyring_free(keys);
}

static int open_keystore(struct tc_keyring *keys, const char *kdf, const char *checksum, const char *cipher,
                         const char *password, struct tc_error *err)
{
    char text[1024];
    snprintf(text, sizeof text,
             "{\"version\": 4, \"crypto\": {\"kdf\": {%s, \"dklen\": 32,\n"
             "  \"salt\": \"d4e56740f876aef8c010b86a40d5f56745a118d0906a34e69aec8c0db1cb8fa3\"}},\n"
             "\"checksum\": {\"function\": \"sha256\", \"params\": {}, \"message\": \"%s\"},\n"
             "\"cipher\": {\"function\": \"aes-128-ctr\", \"params\": {\"iv\": \"264daa3f303d7259501c93d997d84fe6\"},\n"
             "  \"message\": \"%s\"}}}",
             kdf, checksum, cipher);
    return tc_keyring_read_bls(keys, 2, slice_of(text), password, err);
}

/* Its password is normalised, and loses its control characters. */
static void keystores_are_read_as_in_eip_2335(void **state)
{
    static const char password[] = "𝔱𝔢𝔰𝔱𝔭𝔞𝔰𝔰𝔴𝔬𝔯𝔡🔑";
    static const char *const rows[][3] = {
        {"\"function\": \"pbkdf2\", \"params\": {\"c\": 262144, \"prf\": \"hmac-sha256\"",
         "8a9f5d9912ed7e75ea794bc5a89bca5f193721d30868ade6f73043c6ea6febf1",
         "cee03fde2af33149775b7223e7845e4fb2c8ae1792e5f99fe9ecf474cc8c16ad"},
        {"\"function\": \"scrypt\", \"params\": {\"n\": 262144, \"r\": 8, \"p\": 1",
         "d2217fe5f3e9a1e34581ef8a78f7c9928e436d36dacc5e846690a5581e8ea484",
         "06ae90d55fe0a6e9c5c3bc5b170827b2e5cce3929ed3f116c2811e6366dfe20f"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct tc_keyring *keys = make_keys();
        struct tc_error err = {0};
        char text[TC_FOREIGN_TEXT_MAX];
        assert_int_equal(
            open_keystore(keys, rows[i][0], rows[i][1], rows[i][2], i ? "testpassword🔑\r\n" : password, &err), 0);
        tc_keyring_foreign_text(keys, 2, text);
        assert_non_null(strstr(
            text, "9612d7a727c9d0a22e185a1c768478dfe919cada9266988cb32359c11f2b7b27f4ae4040902382ae2910c15e2b420d07"));
        if (i == 0)
            assert_int_equal(open_keystore(keys, rows[i][0], rows[i][1], rows[i][2], "wrong", &err), TC_EUSAGE);
        tc_keyring_free(keys);
    }
}

static void a_number_that_is_no_secret_is_refused(void **state)
{
    static const char *const numbers[] = {"0000000000000000000000000000000000000000000000000000000000000000",
                                          "73eda753299d7d483339d80809a1d80553bda402fffe5bfeffffffff00000001"};
    struct tc_keyring *keys = make_keys();
    for (size_t i = 0; i < 2; i++)
        assert_int_equal(tc_keyring_read_bls(keys, 0, slice_of(numbers[i]), NULL, &(struct tc_error){0}), TC_EUSAGE);
    tc_keyring_free(keys);
}

static int describe_certificate(const char *group, const char *signers, const struct tc_protocol **p,
                                struct tc_error *err)
{
    static unsigned count;
    char text[800];
    snprintf(text, sizeof text,
             "return protocol 'bls%u' { schema = json { }, frame = delimited '\\n', type = 'type', says = {\n"
             "  proof = certificate('commit', { sequence = 'seq', value = 'digest', %s\n"
             "    sign = bls('%s', '" TAG "', { aggregate = true, into = 'sum', as = 'hex',\n"
             "      over = function(m) return m.digest end }) }) } }",
             ++count, signers, group);
    return read_protocol(text, NULL, p, err);
}

/* The sum of the shares of the replicas 0, 1 and 2, under these bits. */
static struct tc_message make_certificate(const struct tc_protocol *p, enum tc_bls_placement placement, unsigned bits)
{
    const struct tc_signature_form form = {.scheme = TC_SIGNATURE_BLS, .placement = placement, .tag = TAG};
    struct tc_slice sum;
    char text[400];
    /* Signatures are linear, so that is the signature of the secret 1 + 2 + 3. */
    struct tc_keyring *keys = make_keys();
    snprintf(text, sizeof text, "%064x", 6);
    assert_int_equal(tc_keyring_read_bls(keys, 0, slice_of(text), NULL, &(struct tc_error){0}), 0);
    assert_int_equal(tc_sign_exact(keys, 0, &form, slice_of("ab"), &arena, &sum), 0);
    tc_keyring_free(keys);
    int len = snprintf(text, sizeof text, "{'type':'proof','seq':1,'digest':'ab','bits':%u,'sum':'", bits);
    for (size_t i = 0; i < sum.len; i++)
        len += snprintf(text + len, sizeof text - (size_t)len, "%02x", sum.data[i]);
    snprintf(text + len, sizeof text - (size_t)len, "'}");
    return decode_json(p, text, 0);
}

static int verify_with_signers(const struct tc_protocol *p, const struct tc_message *m, const uint16_t *signers,
                               size_t count)
{
    struct tc_edit e = {.protocol = p, .env = &env, .arena = &arena, .m = *m};
    assert_int_equal(tc_edit_open(&e, m->frame), 0);
    assert_int_equal(tc_edit_set_signers(&e, (struct tc_quorum){0, TC_KIND_CERTIFICATE}, signers, count), 0);
    assert_int_equal(tc_nodeset_count(&e.m.statements[0].signers), count);
    return p->verify(p, &env, &e.m.statements[0]);
}

static void aggregates_are_verified_and_made(void **state)
{
    env.keys = make_keys();
    for (enum tc_bls_placement placement = 0; placement < TC_BLS_PLACEMENTS; placement++) {
        const struct tc_protocol *p;
        const char *group = placement == TC_BLS_IN_G1 ? "G1" : "G2";
        assert_int_equal(describe_certificate(group, "signers = bitmap 'bits',", &p, &(struct tc_error){0}), 0);
        for (unsigned bits = 0; bits < 32; bits++) {
            const struct tc_message m = make_certificate(p, placement, bits);
            /* The secrets of the replicas 1 and 3 have the same sum. */
            assert_int_equal(p->verify(p, &env, &m.statements[0]) == 0, bits == 7 || bits == 10);
        }
        const struct tc_message genuine = make_certificate(p, placement, 7);
        assert_int_equal(verify_with_signers(p, &genuine, (uint16_t[]){0, 2}, 2), 0);
        /* Replica 3 has not voted, so its share is not made. */
        assert_int_equal(verify_with_signers(p, &genuine, (uint16_t[]){0, 1, 3}, 3), TC_ESIGNATURE);
    }
    tc_keyring_free(env.keys);
    env.keys = NULL;
}

static void mistakes_are_named(void **state)
{
    const struct tc_protocol *p;
    struct tc_error err = {0};
    assert_int_not_equal(describe_certificate("G3", "signers = bitmap 'bits',", &p, &err), 0);
    assert_non_null(strstr(err.text, "\"G1\" or \"G2\""));
    assert_int_not_equal(describe_certificate("G2", "", &p, &err), 0);
    assert_non_null(strstr(err.text, "signers"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(messages_are_hashed_as_in_rfc_9380),
        cmocka_unit_test(keystores_are_read_as_in_eip_2335),
        cmocka_unit_test(a_number_that_is_no_secret_is_refused),
        cmocka_unit_test(aggregates_are_verified_and_made),
        cmocka_unit_test(mistakes_are_named),
    };
    return cmocka_run_group_tests(tests, open_folder, close_folder);
}
