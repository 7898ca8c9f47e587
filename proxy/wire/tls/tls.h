/* TLS that ends in turncoat, on both sides of a connection. Towards the node that dials, turncoat is the server, with
 * the certificate of the node that was dialled; towards that node it is the client, with the dialler's certificate.
 *
 * The two handshakes advance together. The dialler's hello tells which versions, server name and protocols (ALPN) to
 * ask the other node for, and that node's choice is the answer. The last flight of each is held back, so that neither
 * node completes its handshake earlier than it would without turncoat.
 *
 * This folder knows no sockets: the caller passes what they received, and sends what it finds in the output. */
#ifndef TC_TLS_H
#define TC_TLS_H

#include "proxy/base/error.h"

#include <stddef.h>
#include <stdint.h>

#define TC_TLS_NOTE_MAX 400

/* ---- certificates ---- */

/* Paths of files with PEM, DER or PKCS#12. */
struct tc_tls_files {
    const char *certificate;        /* the node's own and those of its chain; NULL: the node has none */
    const char *key;                /* NULL: it is in `certificate` */
    const char *ca;                 /* the certificates that the nodes trust; NULL: not known */
    const char *password;           /* of each file that is encrypted; NULL: none */
    const char *client_certificate; /* with which the node dials; NULL: `certificate` */
    const char *client_key;         /* NULL: it is in `client_certificate`, or else it is the node's other key */
};

struct tc_tls_identity;

/* Lets this process decrypt key files with RC2 or DES, as Java wrote them until 2021, if OpenSSL's legacy provider is
 * installed. Call it before other threads use OpenSSL; further calls do nothing. */
void tc_tls_load_old_ciphers(void);

/* Reads the files. TC_EUSAGE with file and cause: one is missing or of no known format, the password is wrong, the key
 * is that of another. `note` says that a certificate is not valid today or does not verify against `ca`, else it is "":
 * nodes that verify it will refuse it, which a test may want. TC_EMEMORY. */
int tc_tls_identity_open(const struct tc_tls_files *files, struct tc_tls_identity **out,
                         char note[static TC_TLS_NOTE_MAX], struct tc_error *err);
void tc_tls_identity_free(struct tc_tls_identity *identity); /* wipes the key; safe on NULL */

/* The certificate with which the node dials, its chain and its key without a password, as one PEM text: libcurl takes
 * it both as CURLOPT_SSLCERT_BLOB and as CURLOPT_SSLKEY_BLOB. Valid until the identity is freed. Empty: the node has
 * no certificate. */
struct tc_slice tc_tls_identity_pem(const struct tc_tls_identity *identity);

/* ---- connections ---- */

enum tc_tls_side { TC_TLS_NEAR = 0, TC_TLS_FAR }; /* the node that dialled, the node that it dialled */

struct tc_tls_failure {
    enum tc_tls_side side; /* the node at this side ended the connection, or broke the protocol */
    bool refused;          /* it did not accept the certificate of the node at the other side */
    bool is_ordinary;      /* it closed the connection, with an alert that reports no failed handshake */
    char reason[160];
};

struct tc_tls;

/* For a connection, once its near socket was accepted. The identities are borrowed. NULL: out of memory. */
struct tc_tls *tc_tls_new(const struct tc_tls_identity *dialled, const struct tc_tls_identity *dialler);
void tc_tls_free(struct tc_tls *tls); /* safe on NULL */

/* The far socket is connected. -1: `failure` says why the connection must end, after its output was sent. */
int tc_tls_connected(struct tc_tls *tls, struct tc_tls_failure *failure);
/* Takes bytes from the socket of this side, copies them, and continues the handshakes. -1 as above. */
int tc_tls_receive(struct tc_tls *tls, enum tc_tls_side side, struct tc_slice bytes, struct tc_tls_failure *failure);
/* True once the dialler has begun a handshake. */
bool tc_tls_is_greeted(const struct tc_tls *tls);
/* True once both handshakes are complete: from then on there is plaintext. */
bool tc_tls_is_open(const struct tc_tls *tls);
/* True if the dialler showed another certificate than turncoat showed to the far node in its place: without turncoat
 * that node might refuse it. */
bool tc_tls_differs(const struct tc_tls *tls);
/* Writes `len` bytes of keying material (RFC 5705) of the session with the node at this side. A `context` with NULL as
 * its data is none, which in TLS 1.2 differs from an empty one. 0; -1: the connection is not open, or TLS reserves the
 * label. */
int tc_tls_export(const struct tc_tls *tls, enum tc_tls_side side, const char *label, struct tc_slice context,
                  uint8_t *out, size_t len);
/* Bytes received that were not read yet. */
size_t tc_tls_waiting(const struct tc_tls *tls, enum tc_tls_side side);

/* Copies plaintext that the node at this side sent; returns its length, 0 if there is no more for now. -1 as above. */
int64_t tc_tls_read(struct tc_tls *tls, enum tc_tls_side side, uint8_t *to, size_t size,
                    struct tc_tls_failure *failure);
/* True if the node at this side has announced that it sends no more (close_notify). */
bool tc_tls_has_ended(const struct tc_tls *tls, enum tc_tls_side side);
/* Encrypts bytes for the node at this side. -1: the connection is not open, or memory is exhausted. */
int tc_tls_write(struct tc_tls *tls, enum tc_tls_side side, struct tc_slice bytes);
/* Announces to the node at this side that nothing more follows. It may still send. */
void tc_tls_end(struct tc_tls *tls, enum tc_tls_side side);

/* What the socket of this side must send: look for it on both sides after each of the calls above. It is valid until
 * the next call, and kept until tc_tls_sent. */
struct tc_slice tc_tls_output(const struct tc_tls *tls, enum tc_tls_side side);
void tc_tls_sent(struct tc_tls *tls, enum tc_tls_side side);

#endif
