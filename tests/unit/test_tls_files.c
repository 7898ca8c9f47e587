/* Certificates and keys in files: each mistake is refused with the file and its cause. */
#include "tls_fixture.h"

#include <openssl/pkcs12.h>

#define FILES(own, secret, trusted)                                                                                    \
    (struct tc_tls_files)                                                                                              \
    {                                                                                                                  \
        .certificate = (own), .key = (secret), .ca = (trusted)                                                         \
    }

static void expect(const struct tc_tls_files *files, const char *text)
{
    struct tc_error err = {0};
    struct tc_tls_identity *identity;
    char note[TC_TLS_NOTE_MAX];
    assert_int_equal(tc_tls_identity_open(files, &identity, note, &err), TC_EUSAGE);
    assert_null(identity);
    if (!strstr(err.text, text))
        fail_msg("'%s' is not in '%s'", text, err.text);
    assert_non_null(strstr(err.text, tls_dir));
}

static void write_text(const char *name, const char *text)
{
    FILE *file = fopen(tls_path(name), "w");
    assert_true(file && fputs(text, file) >= 0);
    fclose(file);
}

static void mistakes(void **state)
{
    const char *certificate = tls_path("a.crt"), *key = tls_path("a.key");
    expect(&FILES(tls_path("none.crt"), key, NULL), "none.crt: No such file or directory");
    expect(&FILES(certificate, tls_path("none.key"), NULL), "none.key: No such file or directory");
    expect(&FILES(certificate, key, tls_path("none.crt")), "none.crt: No such file or directory");
    expect(&FILES(tls_path(""), key, NULL), ": Is a directory");
    expect(&FILES(key, key, NULL), "a.key: expected a certificate, found only a key");
    expect(&FILES(certificate, certificate, NULL), "a.crt: expected a secret key as PEM");
    expect(&FILES(certificate, tls_path("b.key"), NULL), "b.key: the key does not fit the certificate");
    write_text("empty", "");
    expect(&FILES(tls_path("empty"), key, NULL), "empty: expected a key or certificate");
    expect(&FILES(certificate, key, key), "a.key: expected certificates");
    expect(&FILES(certificate, NULL, NULL), "found none; name its file in `key`");
}

static void expired(void **state)
{
    char note[TC_TLS_NOTE_MAX];
    struct tc_tls_identity *identity;
    make_certificate("old", "ca", -1);
    assert_int_equal(
        tc_tls_identity_open(&FILES(tls_path("old.crt"), tls_path("old.key"), NULL), &identity, note, NULL), 0);
    assert_non_null(strstr(note, "old.crt expired on 2"));
    tc_tls_identity_free(identity);
}

/* The identity dials with the certificate NAME.crt, and its chain has `chain` more. */
static void expect_pem(const struct tc_tls_files *files, const char *name, int chain)
{
    char note[TC_TLS_NOTE_MAX];
    struct tc_error err = {0};
    struct tc_tls_identity *identity;
    if (tc_tls_identity_open(files, &identity, note, &err))
        fail_msg("%s", err.text);
    assert_string_equal(note, "");
    const struct tc_slice pem = tc_tls_identity_pem(identity);
    BIO *text = BIO_new_mem_buf(pem.data, (int)pem.len);
    X509 *first = PEM_read_bio_X509(text, NULL, NULL, NULL), *expected = read_certificate(name);
    assert_int_equal(X509_cmp(first, expected), 0);
    for (X509 *next; (next = PEM_read_bio_X509(text, NULL, NULL, NULL)); chain--)
        X509_free(next);
    assert_int_equal(chain, 0);
    (void)BIO_reset(text);
    EVP_PKEY *key = PEM_read_bio_PrivateKey(text, NULL, NULL, NULL);
    assert_true(X509_check_private_key(expected, key));
    EVP_PKEY_free(key);
    X509_free(first);
    X509_free(expected);
    BIO_free(text);
    tc_tls_identity_free(identity);
}

static void other_formats(void **state)
{
    EVP_PKEY *key = read_secret("a.key");
    X509 *own = read_certificate("a.crt"), *ca = read_certificate("ca.crt");
    STACK_OF(X509) *chain = sk_X509_new_null();
    sk_X509_push(chain, ca);
    PKCS12 *store = PKCS12_create("secret", "a", key, own, chain, 0, 0, 0, 0, 0);
    FILE *files[] = {fopen(tls_path("a.p12"), "w"), fopen(tls_path("a.der"), "w"), fopen(tls_path("key.der"), "w")};
    assert_true(i2d_PKCS12_fp(files[0], store) && i2d_X509_fp(files[1], ca) && i2d_X509_fp(files[1], own) &&
                i2d_PrivateKey_fp(files[2], key));
    for (int i = 0; i < 3; i++)
        fclose(files[i]);
    PKCS12_free(store);
    sk_X509_pop_free(chain, X509_free);
    X509_free(own);
    EVP_PKEY_free(key);
    struct tc_tls_files given = FILES(tls_path("a.p12"), NULL, tls_path("a.p12"));
    expect(&given, "a.p12: it is encrypted, and has no password");
    given.password = "secret";
    expect_pem(&given, "a.crt", 1);
    given.client_certificate = tls_path("b.crt");
    expect(&given, "the key does not fit the certificate");
    given.client_key = tls_path("b.key");
    expect_pem(&given, "b.crt", 0);
    expect_pem(&FILES(tls_path("a.der"), tls_path("key.der"), NULL), "a.crt", 1); /* its authority stands first */
}

static void passphrase(void **state)
{
    EVP_PKEY *key = read_secret("a.key");
    FILE *file = fopen(tls_path("locked.key"), "w");
    assert_true(PEM_write_PKCS8PrivateKey(file, key, EVP_aes_256_cbc(), "secret", 6, NULL, NULL));
    fclose(file);
    EVP_PKEY_free(key);
    expect(&FILES(tls_path("a.crt"), tls_path("locked.key"), NULL), "locked.key: it is encrypted");
    expect_pem(
        &(struct tc_tls_files){.certificate = tls_path("a.crt"), .key = tls_path("locked.key"), .password = "secret"},
        "a.crt", 0);
}

/* A certificate that other nodes will refuse may be wanted: it is only noted. */
static void trust(void **state)
{
    char note[TC_TLS_NOTE_MAX], line[400];
    struct tc_tls_identity *identity;
    make_certificate("middle", "ca", 30);
    make_certificate("low", "middle", 30);
    snprintf(line, sizeof line, "cd %s && cat low.crt middle.crt >chain.crt", tls_dir);
    assert_int_equal(system(line), 0);
    const struct {
        const char *certificate, *key, *ca, *note;
    } rows[] = {{"a.crt", "a.key", "ca.crt", ""},
                {"chain.crt", "low.key", "ca.crt", ""},
                {"low.crt", "low.key", "middle.crt", ""},
                {"low.crt", "low.key", "ca.crt", "low.crt does not verify against "},
                {"stranger.crt", "stranger.key", "ca.crt", "stranger.crt does not verify against "}};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const struct tc_tls_files files =
            FILES(tls_path(rows[i].certificate), tls_path(rows[i].key), tls_path(rows[i].ca));
        assert_int_equal(tc_tls_identity_open(&files, &identity, note, NULL), 0);
        assert_true(rows[i].note[0] ? strstr(note, rows[i].note) != NULL : note[0] == '\0');
        tc_tls_identity_free(identity);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(mistakes), cmocka_unit_test(expired),
                                       cmocka_unit_test(passphrase), cmocka_unit_test(trust),
                                       cmocka_unit_test(other_formats)};
    return cmocka_run_group_tests(tests, tls_setup, tls_teardown);
}
