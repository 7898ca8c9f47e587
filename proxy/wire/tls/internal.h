/* Shared by the files of this folder. */
#ifndef TC_TLS_PRIVATE_H
#define TC_TLS_PRIVATE_H

#include "tls.h"

#include <openssl/ssl.h>

struct tc_tls_credentials {
    X509 *certificate; /* NULL: none */
    STACK_OF(X509) * chain;
    EVP_PKEY *key;
};

struct tc_tls_identity {
    SSL_CTX *context;                 /* for both roles, with `own` */
    struct tc_tls_credentials own;    /* with which the node is dialled */
    struct tc_tls_credentials client; /* with which it dials, if those are others */
    BIO *pem;                         /* for tc_tls_identity_pem */
};

/* pair.c: what its sessions need of their context. */
void tc_tls_prepare(SSL_CTX *context);

#endif
