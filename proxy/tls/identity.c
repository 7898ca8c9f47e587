/* Reads a node's certificate and key, and checks them before the run: a mistake would otherwise show as handshakes that
 * fail. */
#define _GNU_SOURCE
#include "internal.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509_vfy.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FILE_MAX  ((size_t)1 << 20) /* bytes of a PEM file */
#define CHAIN_MAX 16

/* A PEM file in memory, since stdio's buffers would keep a key. */
struct pem {
    BIO *bio;
    uint8_t *data;
    size_t size;
};

static void close_pem(struct pem *pem)
{
    BIO_free(pem->bio);
    if (pem->data)
        OPENSSL_cleanse(pem->data, pem->size);
    free(pem->data);
    *pem = (struct pem){0};
}

static int open_pem(const char *path, struct pem *pem, struct tc_error *err)
{
    *pem = (struct pem){.data = malloc(FILE_MAX + 1)};
    FILE *file = fopen(path, "re");
    if (!pem->data || !file) {
        const int reason = errno;
        if (file)
            fclose(file);
        const bool has_memory = pem->data != NULL;
        close_pem(pem);
        return has_memory ? tc_error_set(err, TC_EUSAGE, "%s: %s", path, strerror(reason))
                          : tc_error_set(err, TC_EMEMORY, "no memory for %s", path);
    }
    setvbuf(file, NULL, _IONBF, 0);
    pem->size = fread(pem->data, 1, FILE_MAX + 1, file);
    const int reason = ferror(file) ? errno : 0;
    fclose(file);
    if (reason == 0 && pem->size <= FILE_MAX)
        pem->bio = BIO_new_mem_buf(pem->data, (int)pem->size);
    if (pem->bio)
        return 0;
    close_pem(pem);
    return tc_error_set(err, TC_EUSAGE, "%s: %s", path, reason ? strerror(reason) : "expected at most a megabyte");
}

/* Without it OpenSSL would ask for the passphrase on the terminal. */
static int refuse_passphrase(char *to, int size, int is_writing, void *self)
{
    *(bool *)self = true;
    return -1;
}

/* ---- certificates ---- */

static int check_dates(const char *path, const X509 *certificate, struct tc_error *err)
{
    char text[64] = {0};
    const bool is_early = X509_cmp_current_time(X509_get0_notBefore(certificate)) > 0;
    const bool is_late = X509_cmp_current_time(X509_get0_notAfter(certificate)) < 0;
    if (!is_early && !is_late)
        return 0;
    BIO *words = BIO_new(BIO_s_mem());
    if (words && ASN1_TIME_print(words, is_early ? X509_get0_notBefore(certificate) : X509_get0_notAfter(certificate)))
        BIO_read(words, text, sizeof text - 1);
    BIO_free(words);
    return tc_error_set(err, TC_EUSAGE,
                        is_early ? "%s: the certificate is valid only from %s" : "%s: the certificate expired on %s",
                        path, text);
}

/* The first certificate of the file is the node's, others are its chain. */
static int read_certificates(SSL_CTX *context, const char *path, struct tc_error *err)
{
    struct pem pem;
    int result = open_pem(path, &pem, err), count = 0;
    for (X509 *found; result == 0 && count < CHAIN_MAX && (found = PEM_read_bio_X509(pem.bio, NULL, NULL, NULL));
         count++) {
        result = count == 0 ? check_dates(path, found, err) : 0; /* a chain may end in an old root */
        if (result == 0 &&
            !(count == 0 ? SSL_CTX_use_certificate(context, found) : SSL_CTX_add1_chain_cert(context, found)))
            result = tc_error_set(err, TC_EUSAGE, "%s: certificate %d cannot be used: %s", path, count + 1,
                                  ERR_reason_error_string(ERR_peek_last_error()));
        X509_free(found);
    }
    if (result == 0 && count == 0)
        result = tc_error_set(err, TC_EUSAGE,
                              "%s: expected a certificate in PEM (-----BEGIN CERTIFICATE-----), found none", path);
    close_pem(&pem);
    return result;
}

static int read_key(SSL_CTX *context, const struct tc_tls_files *files, struct tc_error *err)
{
    struct pem pem;
    bool is_encrypted = false;
    int result = open_pem(files->key, &pem, err);
    if (result)
        return result;
    EVP_PKEY *key = PEM_read_bio_PrivateKey(pem.bio, NULL, refuse_passphrase, &is_encrypted);
    if (!key)
        result = tc_error_set(err, TC_EUSAGE, "%s: %s", files->key,
                              is_encrypted ? "the key has a passphrase: expected one without"
                                           : "expected a secret key in PEM (-----BEGIN PRIVATE KEY-----), found none");
    else if (!X509_check_private_key(SSL_CTX_get0_certificate(context), key))
        result =
            tc_error_set(err, TC_EUSAGE, "%s: the key does not fit the certificate %s", files->key, files->certificate);
    else if (!SSL_CTX_use_PrivateKey(context, key))
        result = tc_error_set(err, TC_EUSAGE, "%s: the key cannot be used: %s", files->key,
                              ERR_reason_error_string(ERR_peek_last_error()));
    EVP_PKEY_free(key);
    close_pem(&pem);
    return result;
}

/* ---- what the nodes trust ---- */

static int read_trusted(const char *path, X509_STORE *store, struct tc_error *err)
{
    struct pem pem;
    int result = open_pem(path, &pem, err), count = 0;
    for (X509 *found; result == 0 && (found = PEM_read_bio_X509(pem.bio, NULL, NULL, NULL)); count++) {
        X509_STORE_add_cert(store, found);
        X509_free(found);
    }
    if (result == 0 && count == 0)
        result = tc_error_set(err, TC_EUSAGE, "%s: expected certificates in PEM, found none", path);
    close_pem(&pem);
    return result;
}

static int check_trust(SSL_CTX *context, const struct tc_tls_files *files, char note[static TC_TLS_NOTE_MAX],
                       struct tc_error *err)
{
    STACK_OF(X509) *chain = NULL;
    X509_STORE *store = X509_STORE_new();
    X509_STORE_CTX *check = X509_STORE_CTX_new();
    int result =
        store && check ? read_trusted(files->ca, store, err) : tc_error_set(err, TC_EMEMORY, "no memory for TLS");
    SSL_CTX_get0_chain_certs(context, &chain);
    if (result == 0 && !X509_STORE_CTX_init(check, store, SSL_CTX_get0_certificate(context), chain))
        result = tc_error_set(err, TC_EMEMORY, "no memory for TLS");
    /* A node that trusts an intermediate certificate needs no root. */
    if (result == 0)
        X509_STORE_CTX_set_flags(check, X509_V_FLAG_PARTIAL_CHAIN);
    if (result == 0 && X509_verify_cert(check) != 1)
        snprintf(note, TC_TLS_NOTE_MAX, "%s does not verify against %s: %s", files->certificate, files->ca,
                 X509_verify_cert_error_string(X509_STORE_CTX_get_error(check)));
    X509_STORE_CTX_free(check);
    X509_STORE_free(store);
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
        result = read_certificates(identity->context, files->certificate, err);
    if (result == 0 && files->certificate)
        result = read_key(identity->context, files, err);
    if (result == 0 && files->certificate && files->ca)
        result = check_trust(identity->context, files, note, err);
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
    SSL_CTX_free(identity->context); /* OpenSSL wipes secret keys when it frees them */
    free(identity);
}
