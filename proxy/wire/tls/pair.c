/* The two sessions of a connection, over buffers in memory.
 *
 * Besides the hello (tls.h), these pass from one side to the other:
 *  - the request for a client certificate, and whether the client shows a certificate
 *  - an alert during the handshake
 *  - the end of the connection, after the preceding bytes and in its original form: close_notify, a FIN without it,
 *    or a reset. None of these counts as a broken link.
 *
 * tests/differential/README.md lists what does not pass. */
#include "internal.h"

#include <openssl/err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PROTOCOLS_MAX 512 /* bytes of the names that the dialler offers (ALPN) */

struct end {
    SSL *ssl;
    BIO *in, *out; /* owned by `ssl` */
    bool is_open;  /* the handshake is complete */
    bool has_failed;
    struct tc_tls_failure failure; /* if it has; OpenSSL reports it only once */
};

struct tc_tls {
    struct end ends[2];
    const struct tc_tls_identity *dialler;
    bool is_connected, is_greeted; /* the far socket is connected; the dialler's hello was read */
    bool is_answered;              /* the far node's answer to the hello was read whole */
    bool is_asked;                 /* the far node wants to see a certificate */
};

/* ---- what the dialler asks for ---- */

/* A hello's extension holds a list behind its length in two bytes. */
static bool get_list(SSL *ssl, unsigned type, const uint8_t **list, size_t *size)
{
    const uint8_t *data;
    size_t length;
    if (!SSL_client_hello_get0_ext(ssl, type, &data, &length) || length < 2)
        return false;
    *list = data + 2;
    *size = (size_t)data[0] << 8 | data[1];
    return *size == length - 2;
}

static void copy_server_name(SSL *near, SSL *far)
{
    const uint8_t *list;
    size_t size;
    char name[TLSEXT_MAXLEN_host_name + 1];
    if (!get_list(near, TLSEXT_TYPE_server_name, &list, &size) || size < 3 || list[0] != TLSEXT_NAMETYPE_host_name)
        return;
    const size_t length = (size_t)list[1] << 8 | list[2];
    if (length > size - 3 || length >= sizeof name || memchr(list + 3, 0, length))
        return;
    memcpy(name, list + 3, length);
    name[length] = '\0';
    SSL_set_tlsext_host_name(far, name);
}

/* The far node is offered the range of versions that the dialler offers. Before TLS 1.3 a hello names only the highest.
 */
static void copy_versions(SSL *near, SSL *far)
{
    const uint8_t *list;
    size_t size;
    int lowest = 0, highest = 0;
    if (!SSL_client_hello_get0_ext(near, TLSEXT_TYPE_supported_versions, &list, &size)) {
        const int named = (int)SSL_client_hello_get0_legacy_version(near);
        SSL_set_max_proto_version(far, named < TLS1_2_VERSION ? named : TLS1_2_VERSION);
        return;
    }
    for (size_t at = 1; at + 1 < size; at += 2) {
        const int version = list[at] << 8 | list[at + 1];
        if (version < TLS1_VERSION || version > TLS1_3_VERSION)
            continue;
        lowest = lowest && lowest < version ? lowest : version;
        highest = highest > version ? highest : version;
    }
    SSL_set_min_proto_version(far, lowest);
    SSL_set_max_proto_version(far, highest);
}

/* The dialler gets the version that the far node chose, and its request for a certificate. */
static void copy_answer(const struct tc_tls *tls, SSL *near)
{
    const SSL *far = tls->ends[TC_TLS_FAR].ssl;
    SSL_set_max_proto_version(near, SSL_version(far));
    SSL_set_verify(near, tls->is_asked ? SSL_VERIFY_PEER : SSL_VERIFY_NONE, NULL);
    if (tls->is_asked)
        SSL_set_client_CA_list(near, SSL_dup_CA_list(SSL_get_client_CA_list(far)));
}

/* OpenSSL calls this when it has read the dialler's hello, and again when the near handshake continues. */
static int handle_hello(SSL *near, int *alert, void *self)
{
    struct tc_tls *tls = SSL_get_app_data(near);
    const uint8_t *protocols;
    size_t size;
    if (tls->is_answered) {
        copy_answer(tls, near);
        return SSL_CLIENT_HELLO_SUCCESS;
    }
    if (tls->is_greeted)
        return SSL_CLIENT_HELLO_RETRY;
    tls->is_greeted = true;
    copy_versions(near, tls->ends[TC_TLS_FAR].ssl);
    copy_server_name(near, tls->ends[TC_TLS_FAR].ssl);
    if (get_list(near, TLSEXT_TYPE_application_layer_protocol_negotiation, &protocols, &size) && size <= PROTOCOLS_MAX)
        SSL_set_alpn_protos(tls->ends[TC_TLS_FAR].ssl, protocols, (unsigned)size);
    return SSL_CLIENT_HELLO_RETRY;
}

/* The far node's choice is the answer to the dialler. */
static int choose_protocol(SSL *near, const uint8_t **chosen, uint8_t *length, const uint8_t *offered, unsigned size,
                           void *self)
{
    const struct tc_tls *tls = SSL_get_app_data(near);
    unsigned found;
    SSL_get0_alpn_selected(tls->ends[TC_TLS_FAR].ssl, chosen, &found);
    *length = (uint8_t)found;
    return found ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_NOACK;
}

/* The far node asks for a certificate. Its handshake pauses until the dialler has shown one of its two, or none. */
static int choose_certificate(SSL *far, void *self)
{
    struct tc_tls *tls = self;
    const struct end *near = &tls->ends[TC_TLS_NEAR];
    tls->is_asked = true;
    if (!near->is_open)
        return -1;
    const struct tc_tls_credentials *own = &tls->dialler->own, *client = &tls->dialler->client;
    const X509 *shown = SSL_get0_peer_certificate(near->ssl);
    if (shown && (!client->certificate || X509_cmp(shown, own->certificate) == 0))
        return 1;
    SSL_certs_clear(far);
    return !shown || SSL_use_cert_and_key(far, client->certificate, client->key, client->chain, 1);
}

/* ---- failures ---- */

static bool is_about_certificate(int alert)
{
    switch (alert) {
    case SSL_AD_BAD_CERTIFICATE:
    case SSL_AD_UNSUPPORTED_CERTIFICATE:
    case SSL_AD_CERTIFICATE_REVOKED:
    case SSL_AD_CERTIFICATE_EXPIRED:
    case SSL_AD_CERTIFICATE_UNKNOWN:
    case SSL_AD_UNKNOWN_CA:
    case SSL_AD_ACCESS_DENIED:
    case SSL_AD_CERTIFICATE_REQUIRED:
        return true;
    default:
        return false;
    }
}

/* OpenSSL has no call that sends an alert. During a handshake it is a record without encryption, in place of the flight
 * that was held back. */
static void forward_alert(struct end *to, int alert)
{
    const uint8_t record[] = {SSL3_RT_ALERT, 3, 3, 0, 2, SSL3_AL_FATAL, (uint8_t)alert};
    BIO_write(to->out, record, sizeof record);
}

/* OpenSSL reports the alert that a peer sent as a reason of its own. */
static int fail(struct tc_tls *tls, enum tc_tls_side side, struct tc_tls_failure *failure)
{
    struct end *end = &tls->ends[side];
    const unsigned long code = ERR_peek_error();
    const char *words = ERR_reason_error_string(code);
    const int alert = ERR_GET_LIB(code) == ERR_LIB_SSL ? ERR_GET_REASON(code) - SSL_AD_REASON_OFFSET : 0;
    const bool is_alert = alert > 0 && alert < 256;
    if (!end->has_failed) {
        end->has_failed = true;
        end->failure.side = side;
        end->failure.is_ordinary = is_alert ? tc_tls_is_open(tls) && !is_about_certificate(alert)
                                            : SSL_get_shutdown(end->ssl) & SSL_RECEIVED_SHUTDOWN;
        end->failure.refused = is_alert && is_about_certificate(alert);
        snprintf(end->failure.reason, sizeof end->failure.reason, "%s",
                 is_alert ? SSL_alert_desc_string_long(alert)
                 : words  ? words
                          : "the session broke");
        if (!tc_tls_is_open(tls))
            (void)BIO_reset(tls->ends[!side].out);
        if (!tc_tls_is_open(tls) && is_alert)
            forward_alert(&tls->ends[!side], alert);
    }
    *failure = end->failure;
    ERR_clear_error();
    return -1;
}

/* ---- handshakes ---- */

static int continue_handshake(struct tc_tls *tls, enum tc_tls_side side, struct tc_tls_failure *failure)
{
    struct end *end = &tls->ends[side];
    ERR_clear_error();
    const int result = end->is_open ? 1 : SSL_do_handshake(end->ssl);
    end->is_open = result == 1;
    if (end->is_open)
        return 0;
    const int error = SSL_get_error(end->ssl, result);
    const bool is_waiting =
        error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_CLIENT_HELLO_CB || error == SSL_ERROR_WANT_X509_LOOKUP;
    return is_waiting ? 0 : fail(tls, side, failure);
}

/* The far session has its next flight ready, or waits for the certificate to put into it. */
static bool has_answer(const struct tc_tls *tls)
{
    const struct end *far = &tls->ends[TC_TLS_FAR];
    return tls->is_asked || far->is_open || (SSL_get0_peer_certificate(far->ssl) && BIO_ctrl_pending(far->out) > 0);
}

static int advance(struct tc_tls *tls, struct tc_tls_failure *failure)
{
    if (tc_tls_is_open(tls))
        return 0;
    if (!tls->is_greeted && continue_handshake(tls, TC_TLS_NEAR, failure))
        return -1;
    if (!tls->is_connected || !tls->is_greeted)
        return 0;
    if (!tls->is_answered && continue_handshake(tls, TC_TLS_FAR, failure))
        return -1;
    tls->is_answered = tls->is_answered || has_answer(tls);
    if (tls->is_answered && continue_handshake(tls, TC_TLS_NEAR, failure))
        return -1;
    return tls->ends[TC_TLS_NEAR].is_open ? continue_handshake(tls, TC_TLS_FAR, failure) : 0;
}

/* The far node gets the last flight once the dialler has sent its own. With TLS 1.2 it answers that flight, and only
 * then the dialler gets its answer. */
static bool is_held(const struct tc_tls *tls, enum tc_tls_side side)
{
    const struct end *near = &tls->ends[TC_TLS_NEAR], *far = &tls->ends[TC_TLS_FAR];
    if (near->has_failed || far->has_failed)
        return false;
    return side == TC_TLS_FAR ? tls->is_answered && !near->is_open : near->is_open && !far->is_open;
}

/* ---- the interface ---- */

void tc_tls_prepare(SSL_CTX *context)
{
    SSL_CTX_set_client_hello_cb(context, handle_hello, NULL);
    SSL_CTX_set_alpn_select_cb(context, choose_protocol, NULL);
}

static bool open_end(struct tc_tls *tls, enum tc_tls_side side, const struct tc_tls_identity *identity)
{
    struct end *end = &tls->ends[side];
    end->ssl = SSL_new(identity->context);
    end->in = BIO_new(BIO_s_mem());
    end->out = BIO_new(BIO_s_mem());
    if (!end->ssl || !end->in || !end->out) {
        BIO_free(end->in);
        BIO_free(end->out);
        return false;
    }
    SSL_set_bio(end->ssl, end->in, end->out);
    SSL_set_app_data(end->ssl, tls);
    if (side == TC_TLS_NEAR)
        SSL_set_accept_state(end->ssl);
    else
        SSL_set_connect_state(end->ssl);
    return true;
}

struct tc_tls *tc_tls_new(const struct tc_tls_identity *dialled, const struct tc_tls_identity *dialler)
{
    struct tc_tls *tls = calloc(1, sizeof *tls);
    if (!tls)
        return NULL;
    if (!open_end(tls, TC_TLS_NEAR, dialled) || !open_end(tls, TC_TLS_FAR, dialler)) {
        tc_tls_free(tls);
        return NULL;
    }
    tls->dialler = dialler;
    SSL_set_cert_cb(tls->ends[TC_TLS_FAR].ssl, choose_certificate, tls);
    return tls;
}

void tc_tls_free(struct tc_tls *tls)
{
    if (!tls)
        return;
    for (int side = 0; side < 2; side++)
        SSL_free(tls->ends[side].ssl);
    free(tls);
}

int tc_tls_connected(struct tc_tls *tls, struct tc_tls_failure *failure)
{
    tls->is_connected = true;
    return advance(tls, failure);
}

int tc_tls_receive(struct tc_tls *tls, enum tc_tls_side side, struct tc_slice bytes, struct tc_tls_failure *failure)
{
    size_t written;
    if (bytes.len > 0 && !BIO_write_ex(tls->ends[side].in, bytes.data, bytes.len, &written)) {
        *failure = (struct tc_tls_failure){.side = side, .reason = "turncoat has no memory for it"};
        return -1;
    }
    return advance(tls, failure);
}

bool tc_tls_is_greeted(const struct tc_tls *tls)
{
    return tls->is_greeted;
}

bool tc_tls_is_open(const struct tc_tls *tls)
{
    return tls->ends[TC_TLS_NEAR].is_open && tls->ends[TC_TLS_FAR].is_open;
}

bool tc_tls_differs(const struct tc_tls *tls)
{
    const X509 *shown = SSL_get0_peer_certificate(tls->ends[TC_TLS_NEAR].ssl);
    const X509 *passed = SSL_get_certificate(tls->ends[TC_TLS_FAR].ssl);
    return tls->is_asked && passed && shown && X509_cmp(shown, passed) != 0;
}

int tc_tls_export(const struct tc_tls *tls, enum tc_tls_side side, const char *label, struct tc_slice context,
                  uint8_t *out, size_t len)
{
    const bool is_made =
        tc_tls_is_open(tls) && SSL_export_keying_material(tls->ends[side].ssl, out, len, label, strlen(label),
                                                          context.data, context.len, context.data != NULL) == 1;
    ERR_clear_error();
    return is_made ? 0 : -1;
}

size_t tc_tls_waiting(const struct tc_tls *tls, enum tc_tls_side side)
{
    return BIO_ctrl_pending(tls->ends[side].in);
}

int64_t tc_tls_read(struct tc_tls *tls, enum tc_tls_side side, uint8_t *to, size_t size, struct tc_tls_failure *failure)
{
    SSL *ssl = tls->ends[side].ssl;
    size_t length = 0, got;
    if (!tc_tls_is_open(tls))
        return 0;
    ERR_clear_error();
    while (length < size && SSL_read_ex(ssl, to + length, size - length, &got)) /* a record at a time */
        length += got;
    const int error = length < size ? SSL_get_error(ssl, 0) : SSL_ERROR_NONE;
    if (error != SSL_ERROR_SSL && error != SSL_ERROR_SYSCALL)
        return (int64_t)length;
    fail(tls, side, failure);
    return length > 0 ? (int64_t)length : -1; /* the next call reports it again */
}

bool tc_tls_has_ended(const struct tc_tls *tls, enum tc_tls_side side)
{
    /* OpenSSL sets the flag after a fatal alert, too. */
    return !tls->ends[side].has_failed && (SSL_get_shutdown(tls->ends[side].ssl) & SSL_RECEIVED_SHUTDOWN);
}

int tc_tls_write(struct tc_tls *tls, enum tc_tls_side side, struct tc_slice bytes)
{
    size_t written;
    ERR_clear_error();
    if (tls->ends[side].has_failed) /* the node has ended the session, and reads no more */
        return 0;
    return tc_tls_is_open(tls) && SSL_write_ex(tls->ends[side].ssl, bytes.data, bytes.len, &written) ? 0 : -1;
}

void tc_tls_end(struct tc_tls *tls, enum tc_tls_side side)
{
    if (tls->ends[side].is_open && !tls->ends[side].has_failed)
        SSL_shutdown(tls->ends[side].ssl);
    ERR_clear_error();
}

struct tc_slice tc_tls_output(const struct tc_tls *tls, enum tc_tls_side side)
{
    char *data = NULL;
    const long length = BIO_get_mem_data(tls->ends[side].out, &data);
    return (struct tc_slice){(const uint8_t *)data, length > 0 && !is_held(tls, side) ? (size_t)length : 0};
}

void tc_tls_sent(struct tc_tls *tls, enum tc_tls_side side)
{
    if (!is_held(tls, side))
        (void)BIO_reset(tls->ends[side].out);
}
