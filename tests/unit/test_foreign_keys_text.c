/* The formats in which programs keep their keys: what is read, and what is refused with which words. */
#include "keys_fixture.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define ED25519   ED25519_PUBLIC
#define P256      "04" P256_X P256_Y
#define SECP256K1 "04" SECP256K1_X SECP256K1_Y

static const struct {
    const char *name, *text;
    bool is_secret;
    const char *keys; /* as tc_keyring_foreign_text has them */
} formats[] = {
    {"Ed25519, PKCS#8", ed25519_pkcs8, true, ED25519},
    {"Ed25519, public", ed25519_public, false, ED25519},
    {"Ed25519, certificate", ed25519_certificate, false, ED25519},
    {"P-256, SEC1 behind its parameters", p256_sec1, true, P256},
    {"P-256, PKCS#8", p256_pkcs8, true, P256},
    {"P-256, public", p256_public, false, P256},
    {"P-256, certificate", p256_certificate, false, P256},
    {"secp256k1, SEC1", secp256k1_sec1, true, SECP256K1},
    {"secp256k1, PKCS#8", secp256k1_pkcs8, true, SECP256K1},
    {"secp256k1, public", secp256k1_public, false, SECP256K1},
    {"secp256k1, certificate", secp256k1_certificate, false, SECP256K1},
    {"seed and public key", ED25519_SECRET ED25519_PUBLIC, true, ED25519},
    {"compressed point, whose x is on both curves", "03" P256_X, false,
     P256 " 04" P256_X "6c316e899fd1b8a0eb4fa1436a45e27d4b5d4327a817b0c166c3554c9ccf858b"},
    {"compressed point, in capitals and with 0x",
     "0x028934759F5C7C2487F0AED1B1450892500CD0D34AEC4FA42125DB19AF1B7463F9", false, SECP256K1},
    {"point", "04" SECP256K1_X SECP256K1_Y "\n", false, SECP256K1},
    {"base64 of a seed and its public key, as Go has it",
     "zUfNaYHuNkzOIi2/BrLCRzWezOUqynDYo7uK3ilT0a6JKliex/SOmh6pNQvqezy7VZySgUNHc5BH3+i/rNdSww==", true, ED25519},
    {"base64 of a point, for URLs and without its end",
     "BIk0dZ9cfCSH8K7RsUUIklAM0NNK7E-kISXbGa8bdGP5vgv3rtBySWM13ITV2SxhCYtdMpVyIMeAmyruIo5rYXg", false, SECP256K1},
    {"base64 of PKCS#8", "MC4CAQAwBQYDK2VwBCIEIM1HzWmB7jZMziItvwaywkc1nszlKspw2KO7it4pU9Gu", true, ED25519},
    {"DER in hexadecimal digits", "302a300506032b6570032100" ED25519_PUBLIC, false, ED25519},
    {"PKCS#8 with the public key, as Rust has it",
     "3051020101300506032b657004220420" ED25519_SECRET "812100" ED25519_PUBLIC, true, ED25519},
    {"the same, of older versions", "3053020101300506032b657004220420" ED25519_SECRET "a123032100" ED25519_PUBLIC, true,
     ED25519},
    {"a public key without a format in PEM",
     "-----BEGIN ED25519 PUBLIC KEY-----\niSpYnsf0jpoeqTUL6ns8u1WckoFDR3OQR9/ov6zXUsM=\n-----END ED25519 PUBLIC "
     "KEY-----",
     false, ED25519},
    {"a secret key without a format in PEM",
     "-----BEGIN KEY-----\nzUfNaYHuNkzOIi2/BrLCRzWezOUqynDYo7uK3ilT0a6JKliex/SOmh6pNQvqezy7\n"
     "VZySgUNHc5BH3+i/rNdSww==\n-----END KEY-----\n",
     true, ED25519},
    {"PEM with a byte-order mark, CRLF and indentation",
     "\xef\xbb\xbf-----BEGIN PRIVATE KEY-----\r\n  MC4CAQAwBQYDK2VwBCIEIM1HzWmB7jZMziItvwaywkc1\r\n"
     "  nszlKspw2KO7it4pU9Gu\r\n  -----END PRIVATE KEY-----\r\n",
     true, ED25519},
    {"PEM in one line, behind a name",
     "M\xc3\xbcller: -----BEGIN PRIVATE KEY----- MC4CAQAwBQYDK2VwBCIEIM1HzWmB7jZMziItvwaywkc1 "
     "nszlKspw2KO7it4pU9Gu -----END PRIVATE KEY-----",
     true, ED25519},
    {"base64 of PEM, as Kubernetes has it",
     "LS0tLS1CRUdJTiBQVUJMSUMgS0VZLS0tLS0KTUNvd0JRWURLMlZ3QXlFQWlTcFluc2YwanBvZXFUVUw2bnM4dTFXY2tvRkRSM09RUjkv"
     "b3Y2elhVc009Ci0tLS0tRU5EIFBVQkxJQyBLRVktLS0tLQo=",
     false, ED25519},
};

static void test_formats(void **state)
{
    for (size_t i = 0; i < sizeof formats / sizeof *formats; i++) {
        char text[TC_FOREIGN_TEXT_MAX];
        struct tc_error err = {0};
        struct tc_keyring *keys = tc_keyring_new(TC_SCHEME_ED25519);
        if (tc_keyring_add_foreign(keys, 5, text_of(formats[i].text), &err) < 0)
            fail_msg("%s: %s", formats[i].name, err.text);
        tc_keyring_foreign_text(keys, 5, text);
        if (strcmp(text, formats[i].keys) != 0 || tc_keyring_has_secret(keys, 5) != formats[i].is_secret)
            fail_msg("%s: found %s", formats[i].name, text);
        assert_int_equal(tc_keyring_add_foreign_public(keys, 6, text_of(formats[i].text), &err), 0);
        tc_keyring_foreign_text(keys, 6, text);
        assert_string_equal(text, formats[i].keys);
        assert_false(tc_keyring_has_secret(keys, 6));
        tc_keyring_free(keys);
    }
}

/* A secret key without a format may be of any scheme. What a run writes down of it has the public key of each. */
static void test_bare_secret(void **state)
{
    static const char *const texts[] = {P256_SECRET,
                                        "99VfyWCKTo4N0YRK8kp0gZ1wmtWfccW0GuZujciTXO0=",
                                        "\xef\xbb\xbf" P256_SECRET "\r\n",
                                        "00" P256_SECRET,             /* with the sign of Java's BigInteger */
                                        "30250201010420" P256_SECRET, /* SEC1 without a curve */
                                        "\xf7\xd5\x5f\xc9\x60\x8a\x4e\x8e\x0d\xd1\x84\x4a\xf2\x4a\x74\x81\x9d\x70\x9a"
                                        "\xd5\x9f\x71\xc5\xb4\x1a\xe6\x6e\x8d\xc8\x93\x5c\xed"};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        char text[TC_FOREIGN_TEXT_MAX], again[TC_FOREIGN_TEXT_MAX];
        struct tc_keyring *keys = tc_keyring_new(TC_SCHEME_ED25519);
        assert_int_equal(tc_keyring_add_foreign(keys, 0, text_of(texts[i]), NULL), 0);
        tc_keyring_foreign_text(keys, 0, text);
        assert_int_equal(strlen(text), 64 + 2 * (1 + 130));
        assert_non_null(strstr(text, " " P256 " "));
        assert_int_equal(tc_keyring_add_foreign_public(keys, 1, text_of(text), NULL), 0);
        tc_keyring_foreign_text(keys, 1, again);
        assert_string_equal(text, again);
        tc_keyring_free(keys);
    }
}

/* DER, with each length that a cut can leave. 32 or 33 bytes may be a key without a format. */
static void test_der(void **state)
{
    uint8_t der[80];
    struct tc_error err;
    struct tc_keyring *keys = tc_keyring_new(TC_SCHEME_ED25519);
    const struct tc_slice whole = unhex("302e020100300506032b657004220420" ED25519_SECRET, der);
    assert_int_equal(tc_keyring_add_foreign(keys, 0, whole, NULL), 0);
    assert_true(tc_keyring_has_secret(keys, 0));
    for (size_t len = 0; len < whole.len; len += len == 31 ? 3 : 1)
        assert_int_equal(tc_keyring_add_foreign(keys, 1, (struct tc_slice){der, len}, &err), TC_EUSAGE);
    assert_false(tc_keyring_has_secret(keys, 1));
    tc_keyring_free(keys);
}

/* The password is x. */
static const char encrypted_pkcs8[] = "-----BEGIN ENCRYPTED PRIVATE KEY-----\n"
                                      "MIHsMFcGCSqGSIb3DQEFDTBKMCkGCSqGSIb3DQEFDDAcBAgdjk1gxxaG6AICCAAw\n"
                                      "DAYIKoZIhvcNAgkFADAdBglghkgBZQMEASoEEMR9p9KGzHeYoJnMKl1Bbr4EgZCu\n"
                                      "AWGSHvYC9RPiQBCKkFlXKWPzxJ71jK2tFa1lieyj4cfD43988yx/wCryv+gg2YNH\n"
                                      "QXV//u/k/ZNc+3KTJoamBfrBNVhwnoF2rlu/gZsnsPkpV1QqgDUDaDcDgKxyoaE+\n"
                                      "ge1BQ+Zy65WPLX6f40t913T65YiNUNu2DDk2PXbr9sLKZCVEcIbHQpGf+pJXBCw=\n"
                                      "-----END ENCRYPTED PRIVATE KEY-----\n";

static const char encrypted_sec1[] = "-----BEGIN EC PRIVATE KEY-----\n"
                                     "Proc-Type: 4,ENCRYPTED\n"
                                     "DEK-Info: AES-128-CBC,0B3CAFF088099651BC7B1D8A7D62569A\n"
                                     "\n"
                                     "Fu7fR3V9EMDsRqMxLfFvaW9o5yBznNUbrWPS9SsOedbutoxYmnKced3gHbn0E58P\n"
                                     "/egCWvbWZcZPh8ctvVOcWlIGTzodUt/W6ZphclpApw8GtLt4BHFR41FOp73hAoZD\n"
                                     "s9nFCyU20K/gGcv3Ao/wdBbOAM8uf7GJ7lIxJmFgx7M=\n"
                                     "-----END EC PRIVATE KEY-----\n";

static const char rsa_pkcs1[] = "-----BEGIN RSA PRIVATE KEY-----\n"
                                "MIICWwIBAAKBgQCSe5LKPdD9kD2yM4TRJSOJpMUAwqkbrUZYtK+VMo4oBH21BDvg\n"
                                "9IHkHiNG0OZXzELFgYX7a6183wutDuXH+vQY1ar2lr8APPbTFB4V8LCit+Es0Wne\n"
                                "FoJVAHrlwWCDU7q9h9wiUd0oOKq2RzBVF5mdZYvRZ8P7k7EzLPtv11G9MwIDAQAB\n"
                                "AoGAd45ohqzhkLNTx8iI1PMNCGD1ceNvhulsCyaeUJXMtRjFSSNFhBvMkFWQ0VHb\n"
                                "TzmmHfHTWxvNo6egrgUEwq4u34IZVQJgtGHB/ORHJBegxuEJByx8TpvvCsT1GBn6\n"
                                "Vrpb6aienBqojd/5ChbvIO23SpRuaqGOqm6kc9MBD/PEfCECQQDCNZl06pAmHu7Z\n"
                                "02pu+p42nUYxBnmyE0+snIP/gfJ/ARN3psXOJGoqeSDgP5mb5/tovFYsNOpCtAka\n"
                                "Em7hTVy7AkEAwRagJXMKUZp0wJXE6CK0Mp+DKtuK8luOzIrEMvCf3+by5KonbrBn\n"
                                "GhjDbvStN49m/N9p2ak30825T2QB55cV6QJAW3eHCMuYjHuxHqI11ILwlORJtLlK\n"
                                "A5aYxcEJYgM/xJUrKAVB0C7SWaKm2zbZD9aYT+Gz7CoX0sacKs1Xr4ESFQJARdvI\n"
                                "vyPbBOEsAo1tO0trBLG/hB8AK2VCyfAewgta3GgzUtXZBGwgMUnqU1eE4AgrC6xN\n"
                                "IKnff+r7c6TMJ5z7GQJAYviTFfR1e7nSN0GbmdLr+9wvCxYt5UpV8YLccLd0/rbl\n"
                                "/Aa5lit0vTFSznWZzxyK612xcuQPQW/WIMznGf0CVQ==\n"
                                "-----END RSA PRIVATE KEY-----\n";

static const char rsa_pkcs8[] = "-----BEGIN PRIVATE KEY-----\n"
                                "MIICdQIBADANBgkqhkiG9w0BAQEFAASCAl8wggJbAgEAAoGBAJJ7kso90P2QPbIz\n"
                                "hNElI4mkxQDCqRutRli0r5UyjigEfbUEO+D0geQeI0bQ5lfMQsWBhftrrXzfC60O\n"
                                "5cf69BjVqvaWvwA89tMUHhXwsKK34SzRad4WglUAeuXBYINTur2H3CJR3Sg4qrZH\n"
                                "MFUXmZ1li9Fnw/uTsTMs+2/XUb0zAgMBAAECgYB3jmiGrOGQs1PHyIjU8w0IYPVx\n"
                                "42+G6WwLJp5Qlcy1GMVJI0WEG8yQVZDRUdtPOaYd8dNbG82jp6CuBQTCri7fghlV\n"
                                "AmC0YcH85EckF6DG4QkHLHxOm+8KxPUYGfpWulvpqJ6cGqiN3/kKFu8g7bdKlG5q\n"
                                "oY6qbqRz0wEP88R8IQJBAMI1mXTqkCYe7tnTam76njadRjEGebITT6ycg/+B8n8B\n"
                                "E3emxc4kaip5IOA/mZvn+2i8Viw06kK0CRoSbuFNXLsCQQDBFqAlcwpRmnTAlcTo\n"
                                "IrQyn4Mq24ryW47MisQy8J/f5vLkqidusGcaGMNu9K03j2b832nZqTfTzblPZAHn\n"
                                "lxXpAkBbd4cIy5iMe7EeojXUgvCU5Em0uUoDlpjFwQliAz/ElSsoBUHQLtJZoqbb\n"
                                "NtkP1phP4bPsKhfSxpwqzVevgRIVAkBF28i/I9sE4SwCjW07S2sEsb+EHwArZULJ\n"
                                "8B7CC1rcaDNS1dkEbCAxSepTV4TgCCsLrE0gqd9/6vtzpMwnnPsZAkBi+JMV9HV7\n"
                                "udI3QZuZ0uv73C8LFi3lSlXxgtxwt3T+tuX8BrmWK3S9MVLOdZnPHIrrXbFy5A9B\n"
                                "b9YgzOcZ/QJV\n"
                                "-----END PRIVATE KEY-----\n";

static const char rsa_public[] = "-----BEGIN PUBLIC KEY-----\n"
                                 "MIGfMA0GCSqGSIb3DQEBAQUAA4GNADCBiQKBgQCSe5LKPdD9kD2yM4TRJSOJpMUA\n"
                                 "wqkbrUZYtK+VMo4oBH21BDvg9IHkHiNG0OZXzELFgYX7a6183wutDuXH+vQY1ar2\n"
                                 "lr8APPbTFB4V8LCit+Es0WneFoJVAHrlwWCDU7q9h9wiUd0oOKq2RzBVF5mdZYvR\n"
                                 "Z8P7k7EzLPtv11G9MwIDAQAB\n"
                                 "-----END PUBLIC KEY-----\n";

static const char p384_sec1[] = "-----BEGIN EC PRIVATE KEY-----\n"
                                "MIGkAgEBBDB4nCKDKw7SAktrrANBNm/83VW1i4FdGwHkt5hq55igWKlR9v3E1a4V\n"
                                "/gR7JMaB1eCgBwYFK4EEACKhZANiAATRZxCTxnaxdfoO5sXbaY4xdlldD5sq/9U5\n"
                                "xV/H1kbxB4FXTOanxJZtbFPAWJhEX68OpwsHOZoYyULL0GrS8kUmPzsZ0F6FjPTt\n"
                                "orVbrVX9Z4/x9EEVi+d5lawTRZjd8PE=\n"
                                "-----END EC PRIVATE KEY-----\n";

static const struct {
    const char *text, *expected;
} refused[] = {
    {"", "found nothing"},
    {"hello", "found"},
    {"cd47cd6981ee364cce222dbf06b2c247359ecce52aca70d8a3bb8ade2953d1", "found 31 bytes"},
    {"-----BEGIN PRIVATE KEY-----\nMC4CAQAw", "without a complete one"},
    {"-----BEGIN PRIVATE KEY-----\nMC4CAQAw\n-----END PRIVATE KEY-----\n", "damaged"},
    {"-----BEGIN OPENSSH PRIVATE KEY-----\nb3BlbnNzaC1rZXktdjE=\n-----END OPENSSH PRIVATE KEY-----\n", "OpenSSH"},
    {encrypted_pkcs8, "give key_password"},
    {encrypted_sec1, "give key_password"},
    {"\xfe\xed\xfe\xed\x01\x01\x01\x02", "keytool -importkeystore"},
    {"{ \"key\": 1 }", "found JSON"},
    {"302e020100300506032b656e04220420" ED25519_SECRET, "found one of X25519"},
    {"04" P256_X SECP256K1_Y, "none of Ed25519, P-256, P-384"}, /* on neither curve */
};

/* The messages say what was found, and hold nothing of the key. */
static void test_refused(void **state)
{
    for (size_t i = 0; i < sizeof refused / sizeof *refused; i++) {
        struct tc_error err = {0};
        struct tc_keyring *keys = tc_keyring_new(TC_SCHEME_ED25519);
        const struct tc_slice text = text_of(refused[i].text);
        assert_int_equal(tc_keyring_add_foreign(keys, 0, text, &err), TC_EUSAGE);
        if (!strstr(err.text, refused[i].expected))
            fail_msg("%s", err.text);
        assert_false(tc_keyring_has_secret(keys, 0));
        tc_keyring_free(keys);
    }
}

/* Each of these signs, and RSA has the same public key in each format. */
static void test_other_kinds(void **state)
{
    static const struct {
        const char *secret, *public_key;
        enum tc_signature_scheme scheme;
    } rows[] = {{rsa_pkcs1, rsa_public, TC_SIGNATURE_RSA},
                {rsa_pkcs8, rsa_public, TC_SIGNATURE_RSA},
                {p384_sec1, p384_sec1, TC_SIGNATURE_P384},
                {encrypted_pkcs8, encrypted_sec1, TC_SIGNATURE_SECP256K1}};
    struct tc_arena arena;
    struct tc_keyring *keys = tc_keyring_new(TC_SCHEME_ED25519);
    tc_arena_init(&arena, 4096);
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const struct tc_signature_form form = {.scheme = rows[i].scheme};
        struct tc_slice signature;
        assert_int_equal(tc_keyring_read_foreign(keys, 0, text_of(rows[i].secret), "x", false, NULL), 0);
        assert_int_equal(tc_keyring_read_foreign(keys, 1, text_of(rows[i].public_key), "x", true, NULL), 0);
        assert_int_equal(tc_sign_exact(keys, 1, &form, text_of("x"), &arena, &signature), TC_EKEY);
        assert_int_equal(tc_sign_exact(keys, 0, &form, text_of("x"), &arena, &signature), 0);
        assert_int_equal(tc_verify_exact(keys, 1, &form, text_of("x"), signature), 0);
    }
    tc_arena_free(&arena);
    tc_keyring_free(keys);
}

/* Of a file with both, the secret key counts, in either order. */
static void test_several_blocks(void **state)
{
    char text[2048];
    for (int i = 0; i < 2; i++) {
        struct tc_keyring *keys = tc_keyring_new(TC_SCHEME_ED25519);
        snprintf(text, sizeof text, "subject=CN = node0\n%s%s", i ? p256_pkcs8 : p256_certificate,
                 i ? p256_certificate : p256_pkcs8);
        assert_int_equal(tc_keyring_add_foreign(keys, 0, text_of(text), NULL), 0);
        assert_true(tc_keyring_has_secret(keys, 0));
        tc_keyring_free(keys);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_formats), cmocka_unit_test(test_bare_secret),    cmocka_unit_test(test_der),
        cmocka_unit_test(test_refused), cmocka_unit_test(test_several_blocks), cmocka_unit_test(test_other_kinds),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
