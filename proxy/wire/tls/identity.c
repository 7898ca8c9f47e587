/* Reads a node's certificate and key, and checks them before the run: a mistake would otherwise show as handshakes that
 * fail. */
#include "internal.h"
#include "proxy/base/files/files.h"
#include "proxy/wire/keys/bundle.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/provider.h>
#include <openssl/x509_vfy.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FILE_MAX ((size_t)1 << 20) /* bytes */

/* ---- files ---- */

void tc_tls_load_old_ciphers(void)
{
    static OSSL_PROVIDER *provider; /* stays loaded */
    static bool was_tried;
    if (was_tried || provider)
        return;
    was_tried = true;
    provider = OSSL_PROVIDER_try_load(NULL, "legacy", 1);
    ERR_clear_error();
}

/* Free `out` in each case. */
static int read_bundle(const char *path, const char *password, bool needs_secret, struct tc_bundle *out,
                       struct tc_error *err)
{
    *out = (struct tc_bundle){0};
    char *data;
    size_t size;
    int result = tc_files_load(path, FILE_MAX, &data, &size, err);
    if (result < 0)
        return err ? (err->code = TC_EUSAGE) : TC_EUSAGE;
    result = tc_bundle_read((struct tc_slice){(uint8_t *)data, size}, password, needs_secret, out, err);
    OPENSSL_cleanse(data, size);
    free(data);
    if (result)
        tc_error_wrap(err, "%s", path);
    return result;
}

/* ---- a certificate and its key ---- */

static void free_credentials(struct tc_tls_credentials *credentials)
{
    X509_free(credentials->certificate);
    sk_X509_pop_free(credentials->chain, X509_free);
    EVP_PKEY_free(credentials->key); /* OpenSSL wipes secret keys when it frees them */
}

/* The certificate that fits the key is the node's, others are its chain. `key` NULL: the key is in the file of the
 * certificate, or else it is `other_key`, which may be NULL. */
static int read_credentials(const char *certificate, const char *key, const char *password, EVP_PKEY *other_key,
                            struct tc_tls_credentials *out, struct tc_error *err)
{
    struct tc_bundle certificates, keys = {0};
    int result = read_bundle(certificate, password, !key, &certificates, err);
    if (result == 0 && sk_X509_num(certificates.certificates) == 0)
        result = tc_error_set(err, TC_EUSAGE, "%s: expected a certificate, found only a key", certificate);
    if (result == 0 && key)
        result = read_bundle(key, password, true, &keys, err);
    EVP_PKEY *secret = key ? keys.secret : certificates.secret ? certificates.secret : other_key;
    if (result == 0 && !secret)
        result = tc_error_set(err, TC_EUSAGE, "%s: expected a secret key as PEM, DER or PKCS#12, found none%s",
                              key ? key : certificate, key ? "" : "; name its file in `key`");
    for (int i = 0; result == 0 && !out->certificate && i < sk_X509_num(certificates.certificates); i++)
        if (X509_check_private_key(sk_X509_value(certificates.certificates, i), secret))
            out->certificate = sk_X509_delete(certificates.certificates, i);
    if (result == 0 && !out->certificate)
        result = tc_error_set(err, TC_EUSAGE, "%s: the key does not fit the certificate %s", key ? key : certificate,
                              certificate);
    if (result == 0 && EVP_PKEY_up_ref(secret)) {
        out->key = secret;
        out->chain = certificates.certificates;
        certificates.certificates = NULL;
    }
    tc_bundle_free(&certificates);
    tc_bundle_free(&keys);
    return result;
}

static int use_credentials(SSL_CTX *context, const char *path, const struct tc_tls_credentials *credentials,
                           struct tc_error *err)
{
    ERR_clear_error();
    if (SSL_CTX_use_cert_and_key(context, credentials->certificate, credentials->key, credentials->chain, 1))
        return 0;
    const char *reason = ERR_reason_error_string(ERR_peek_last_error());
    return tc_error_set(err, TC_EUSAGE, "%s: TLS cannot use the certificate: %s", path, reason ? reason : "no memory");
}

/* NULL: out of memory. */
static BIO *write_pem(const struct tc_tls_credentials *credentials)
{
    BIO *pem = BIO_new(BIO_s_mem());
    bool ok = pem && PEM_write_bio_X509(pem, credentials->certificate);
    for (int i = 0; ok && i < sk_X509_num(credentials->chain); i++)
        ok = PEM_write_bio_X509(pem, sk_X509_value(credentials->chain, i));
    if (ok && PEM_write_bio_PrivateKey(pem, credentials->key, NULL, NULL, 0, NULL, NULL))
        return pem;
    BIO_free(pem);
    return NULL;
}

/* ---- what the nodes will refuse ---- */

static void check_dates(const char *path, const X509 *certificate, char note[static TC_TLS_NOTE_MAX])
{
    struct tm day = {0};
    const bool is_early = X509_cmp_current_time(X509_get0_notBefore(certificate)) > 0;
    if (note[0] || (!is_early && X509_cmp_current_time(X509_get0_notAfter(certificate)) >= 0))
        return;
    ASN1_TIME_to_tm(is_early ? X509_get0_notBefore(certificate) : X509_get0_notAfter(certificate), &day);
    snprintf(note, TC_TLS_NOTE_MAX, "%s %s %04d-%02d-%02d %02d:%02d UTC", path,
             is_early ? "is valid only from" : "expired on", day.tm_year + 1900, day.tm_mon + 1, day.tm_mday,
             day.tm_hour, day.tm_min);
}

static int check_trust(const struct tc_tls_files *files, const char *path, const struct tc_tls_credentials *credentials,
                       char note[static TC_TLS_NOTE_MAX], struct tc_error *err)
{
    struct tc_bundle trusted;
    X509_STORE_CTX *check = X509_STORE_CTX_new();
    int result = read_bundle(files->ca, files->password, false, &trusted, err);
    if (result == 0 && sk_X509_num(trusted.certificates) == 0)
        result = tc_error_set(err, TC_EUSAGE, "%s: expected certificates, found only a key", files->ca);
    if (result == 0 && !(check && X509_STORE_CTX_init(check, NULL, credentials->certificate, credentials->chain)))
        result = tc_error_set(err, TC_EMEMORY, "no memory for TLS");
    if (result == 0) {
        X509_STORE_CTX_set0_trusted_stack(check, trusted.certificates);
        X509_STORE_CTX_set_flags(check,
                                 X509_V_FLAG_PARTIAL_CHAIN); /* a node that trusts an intermediate needs no root */
    }
    if (result == 0 && !note[0] && X509_verify_cert(check) != 1)
        snprintf(note, TC_TLS_NOTE_MAX, "%s does not verify against %s: %s", path, files->ca,
                 X509_verify_cert_error_string(X509_STORE_CTX_get_error(check)));
    X509_STORE_CTX_free(check);
    tc_bundle_free(&trusted);
    return result;
}

/* ---- the whole ---- */

/* turncoat accepts every certificate: which ones are right is for the nodes to say. */
static int accept_certificate(X509_STORE_CTX *check, void *self)
{
    return 1;
}

static SSL_CTX *create_context(void)
{
    SSL_CTX *context = SSL_CTX_new(TLS_method());
    if (!context)
        return NULL;
    SSL_CTX_set_min_proto_version(context, TLS1_VERSION);
    SSL_CTX_set_max_proto_version(context, 0);
    /* Each handshake is a whole one, and there is one for each connection. */
    SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET | SSL_OP_LEGACY_SERVER_CONNECT);
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_num_tickets(context, 0);
    SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS); /* thousands of links are idle most of the time */
    /* A test cluster may have short keys, whatever this machine's configuration asks for. */
    SSL_CTX_set_security_level(context, 0);
    SSL_CTX_set_cipher_list(context, "ALL:eNULL:!aNULL:!PSK:!SRP:@SECLEVEL=0");
    SSL_CTX_set_dh_auto(context, 1);
    SSL_CTX_set_cert_verify_callback(context, accept_certificate, NULL);
    tc_tls_prepare(context);
    return context;
}

static int read_files(const struct tc_tls_files *files, struct tc_tls_identity *identity,
                      char note[static TC_TLS_NOTE_MAX], struct tc_error *err)
{
    const char *const paths[] = {files->certificate, files->client_certificate};
    const char *const keys[] = {files->key, files->client_key};
    struct tc_tls_credentials *const read[] = {&identity->own, &identity->client};
    const size_t last = files->client_certificate ? 1 : 0;
    int result = 0;
    tc_tls_load_old_ciphers();
    for (size_t i = 0; result == 0 && i <= last; i++) {
        result = read_credentials(paths[i], keys[i], files->password, identity->own.key, read[i], err);
        if (result == 0)
            check_dates(paths[i], read[i]->certificate, note);
        if (result == 0 && files->ca)
            result = check_trust(files, paths[i], read[i], note, err);
    }
    if (result == 0)
        result = use_credentials(identity->context, files->certificate, &identity->own, err);
    if (result)
        return result;
    identity->pem = write_pem(read[last]);
    return identity->pem ? 0 : tc_error_set(err, TC_EMEMORY, "no memory for TLS");
}

int tc_tls_identity_open(const struct tc_tls_files *files, struct tc_tls_identity **out,
                         char note[static TC_TLS_NOTE_MAX], struct tc_error *err)
{
    note[0] = '\0';
    *out = NULL;
    struct tc_tls_identity *identity = calloc(1, sizeof *identity);
    if (identity)
        identity->context = create_context();
    int result = identity && identity->context ? 0 : tc_error_set(err, TC_EMEMORY, "no memory for TLS");
    if (result == 0 && files->certificate)
        result = read_files(files, identity, note, err);
    ERR_clear_error();
    if (result == 0)
        *out = identity;
    else
        tc_tls_identity_free(identity);
    return result;
}

void tc_tls_identity_free(struct tc_tls_identity *identity)
{
    if (!identity)
        return;
    SSL_CTX_free(identity->context);
    free_credentials(&identity->own);
    free_credentials(&identity->client);
    BIO_free(identity->pem); /* wipes its buffer */
    free(identity);
}

struct tc_slice tc_tls_identity_pem(const struct tc_tls_identity *identity)
{
    char *data = NULL;
    const long length = identity->pem ? BIO_get_mem_data(identity->pem, &data) : 0;
    return (struct tc_slice){(const uint8_t *)data, (size_t)length};
}
