/* Shared by the tests of TLS: certificates in a temporary directory, and sessions of OpenSSL that verify each other as
 * nodes do. */
#ifndef TC_TLS_FIXTURE_H
#define TC_TLS_FIXTURE_H

#define _GNU_SOURCE
#include "proxy/wire/tls/tls.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <setjmp.h>

#include <cmocka.h>

#define DAY 86400L

static char tls_dir[64];

static inline const char *tls_path(const char *name)
{
    static char paths[16][128];
    static unsigned next;
    char *path = paths[next++ % 16];
    snprintf(path, sizeof paths[0], "%s/%s", tls_dir, name);
    return path;
}

static inline X509 *read_certificate(const char *name)
{
    FILE *file = fopen(tls_path(name), "r");
    assert_non_null(file);
    X509 *found = PEM_read_X509(file, NULL, NULL, NULL);
    fclose(file);
    assert_non_null(found);
    return found;
}

static inline EVP_PKEY *read_secret(const char *name)
{
    FILE *file = fopen(tls_path(name), "r");
    assert_non_null(file);
    EVP_PKEY *found = PEM_read_PrivateKey(file, NULL, NULL, NULL);
    fclose(file);
    assert_non_null(found);
    return found;
}

/* Writes NAME.crt and NAME.key, valid for so many days from a day ago. `issuer` NULL: signed by itself. */
static inline void make_certificate(const char *name, const char *issuer, long days)
{
    char file[64];
    EVP_PKEY *key = EVP_EC_gen("P-256");
    X509 *made = X509_new();
    static long serial;
    assert_true(key && made);
    X509_set_version(made, 2);
    ASN1_INTEGER_set(X509_get_serialNumber(made), ++serial);
    X509_gmtime_adj(X509_getm_notBefore(made), -DAY);
    X509_gmtime_adj(X509_getm_notAfter(made), days * DAY);
    X509_set_pubkey(made, key);
    X509_NAME_add_entry_by_txt(X509_get_subject_name(made), "CN", MBSTRING_ASC, (const uint8_t *)name, -1, -1, 0);
    snprintf(file, sizeof file, "%s.crt", issuer ? issuer : "");
    X509 *above = issuer ? read_certificate(file) : NULL;
    X509_set_issuer_name(made, X509_get_subject_name(above ? above : made));
    X509_EXTENSION *is_ca = X509V3_EXT_conf_nid(NULL, NULL, NID_basic_constraints, "critical,CA:TRUE");
    X509_add_ext(made, is_ca, -1);
    X509_EXTENSION_free(is_ca);
    snprintf(file, sizeof file, "%s.key", issuer ? issuer : "");
    EVP_PKEY *signer = issuer ? read_secret(file) : NULL;
    assert_true(X509_sign(made, signer ? signer : key, EVP_sha256()) > 0);
    snprintf(file, sizeof file, "%s.crt", name);
    FILE *out = fopen(tls_path(file), "w");
    assert_true(out && PEM_write_X509(out, made));
    fclose(out);
    snprintf(file, sizeof file, "%s.key", name);
    out = fopen(tls_path(file), "w");
    assert_true(out && PEM_write_PrivateKey(out, key, NULL, NULL, 0, NULL, NULL));
    fclose(out);
    X509_free(above);
    X509_free(made);
    EVP_PKEY_free(signer);
    EVP_PKEY_free(key);
}

/* Certificates of two nodes, "a" and "b", that "ca" has signed, and one of a stranger. */
static inline int tls_setup(void **state)
{
    snprintf(tls_dir, sizeof tls_dir, "/tmp/turncoat-tls-XXXXXX");
    assert_non_null(mkdtemp(tls_dir));
    make_certificate("ca", NULL, 30);
    make_certificate("a", "ca", 30);
    make_certificate("b", "ca", 30);
    make_certificate("stranger", NULL, 30);
    return 0;
}

static inline int tls_teardown(void **state)
{
    char line[96];
    snprintf(line, sizeof line, "rm -r %s", tls_dir);
    return system(line);
}

static inline struct tc_tls_identity *open_identity(const char *name)
{
    char certificate[64], key[64], note[TC_TLS_NOTE_MAX];
    struct tc_error err = {0};
    struct tc_tls_identity *identity;
    snprintf(certificate, sizeof certificate, "%s.crt", name);
    snprintf(key, sizeof key, "%s.key", name);
    const struct tc_tls_files files = {.certificate = tls_path(certificate), .key = tls_path(key)};
    if (tc_tls_identity_open(&files, &identity, note, &err))
        print_error("%s\n", err.text);
    assert_non_null(identity);
    return identity;
}

/* What a node uses: it shows its certificate, and accepts only those of `trusted`. */
static inline SSL_CTX *node_context(const char *name, const char *trusted, int version)
{
    char file[64];
    SSL_CTX *context = SSL_CTX_new(TLS_method());
    snprintf(file, sizeof file, "%s.crt", name);
    assert_int_equal(SSL_CTX_use_certificate_file(context, tls_path(file), SSL_FILETYPE_PEM), 1);
    snprintf(file, sizeof file, "%s.key", name);
    assert_int_equal(SSL_CTX_use_PrivateKey_file(context, tls_path(file), SSL_FILETYPE_PEM), 1);
    snprintf(file, sizeof file, "%s.crt", trusted);
    assert_int_equal(SSL_CTX_load_verify_locations(context, tls_path(file), NULL), 1);
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, NULL);
    SSL_CTX_set_max_proto_version(context, version);
    return context;
}

#endif
