/* Keys for protocols that are not turncoat's, from the files in which their programs keep them. */
#include "keys.h"

#include "proxy/base/files/files.h"
#include "proxy/base/words.h"
#include "proxy/nodes/running/running.h"
#include "proxy/wire/keys/keys.h"
#include "proxy/wire/link/identity.h"
#include "proxy/wire/tls/tls.h"

#include <dlfcn.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define KEY_FILE_MAX (1u << 20) /* bytes; a configuration file may hold much beside the key */

struct key_text {
    uint8_t *bytes;
    size_t len;
};

static void free_text(struct key_text *text)
{
    if (text->bytes)
        explicit_bzero(text->bytes, text->len);
    free(text->bytes);
    *text = (struct key_text){0};
}

static int read_file(const char *path, struct key_text *text, struct tc_error *err)
{
    struct stat st;
    if (stat(path, &st) < 0)
        return tc_error_set(err, TC_EKEY, "cannot read it: %s", strerror(errno));
    if (!S_ISREG(st.st_mode) || st.st_size > KEY_FILE_MAX)
        return tc_error_set(err, TC_EUSAGE, "expected a file of at most %u bytes", KEY_FILE_MAX);
    if (!(text->bytes = malloc((size_t)st.st_size + 1)))
        return tc_error_set(err, TC_EMEMORY, "no memory for it");
    const ssize_t len = tc_files_read(path, text->bytes, (size_t)st.st_size);
    text->len = len > 0 ? (size_t)len : 0;
    return len < 0 ? tc_error_set(err, TC_EKEY, "cannot read it: %s", strerror(errno)) : 0;
}

/* Replaces the text of a file by that of one of its fields. */
static int take_field(struct key_text *text, const char *field, struct tc_error *err)
{
    struct key_text value = {malloc(text->len + 1), 0};
    if (!value.bytes)
        return tc_error_set(err, TC_EMEMORY, "no memory for it");
    const int rc = tc_key_field_read((struct tc_slice){text->bytes, text->len}, field, value.bytes, &value.len, err);
    free_text(text);
    *text = value;
    return rc;
}

/* Reads FILE or FILE#FIELD. `is_absent`: there is no such file, which is no error here. */
static int read_text(const struct tc_run_nodes *nodes, uint16_t node, const char *given, char path[static TC_PATH_MAX],
                     struct key_text *text, bool *is_absent, struct tc_error *err)
{
    char file[TC_PATH_MAX];
    const size_t len = strcspn(given, "#");
    snprintf(file, sizeof file, "%.*s", (int)len, given);
    tc_resolve_path(nodes->scenario->cluster.path, file, path, TC_PATH_MAX);
    const char *here = tc_running_map(node, file, path);
    *is_absent = access(here, F_OK) != 0 && (errno == ENOENT || errno == ENAMETOOLONG);
    if (*is_absent)
        return 0;
    tc_tls_load_old_ciphers();
    const int rc = read_file(here, text, err);
    return rc == 0 && given[len] ? take_field(text, given + len + 1, err) : rc;
}

static int add_public(struct tc_run_nodes *nodes, const struct tc_cluster_node *node, struct tc_error *err)
{
    char path[TC_PATH_MAX];
    struct key_text text = {0};
    bool is_absent = true;
    const size_t len = strlen(node->public_key);
    const bool is_key = strspn(node->public_key, "0123456789abcdefABCDEFxX ") == len;
    int rc = is_key ? 0 : read_text(nodes, node->id, node->public_key, path, &text, &is_absent, err);
    if (rc == 0)
        rc = tc_keyring_read_foreign(nodes->session->keys, node->id,
                                     is_absent ? (struct tc_slice){(const uint8_t *)node->public_key, len}
                                               : (struct tc_slice){text.bytes, text.len},
                                     node->key_password, true, err);
    free_text(&text);
    if (rc < 0 && is_absent && !is_key)
        return tc_error_set(err, TC_EUSAGE, "expected hexadecimal digits, base64 or a file, found \"%s\"",
                            node->public_key);
    return rc;
}

/* A secret of HMAC need not be a key. */
static int add_secret_text(const struct tc_session *session, const struct tc_cluster_node *node, struct tc_slice text,
                           struct tc_error *err)
{
    const bool is_hmac = (session->protocol->key_schemes >> TC_SIGNATURE_HMAC & 1u) && !node->key_password[0] &&
                         tc_keyring_add_hmac(session->keys, node->id, text) == 0;
    const int rc =
        tc_keyring_read_foreign(session->keys, node->id, text, node->key_password, false, is_hmac ? NULL : err);
    return is_hmac ? 0 : rc;
}

void tc_run_key_check_mode(struct tc_run_nodes *nodes, uint16_t node, const char *path)
{
    struct stat st;
    const char *slash = strrchr(path, '/'); /* the folder may differ between the runs of a gate */
    if (nodes->key_warning[0] || stat(path, &st) != 0 || (st.st_mode & 077) == 0)
        return;
    snprintf(nodes->key_warning, sizeof nodes->key_warning,
             "other users have access to the secret key of replica %u (%.100s, mode %04o): chmod 600 the keys, unless "
             "they are only for tests",
             node, slash ? slash + 1 : path, (unsigned)st.st_mode & 07777);
}

static int add_secret(struct tc_run_nodes *nodes, const struct tc_cluster_node *node, const char *given, bool is_bls,
                      struct tc_error *err)
{
    char path[TC_PATH_MAX];
    struct key_text text = {0};
    bool is_absent;
    int rc = read_text(nodes, node->id, given, path, &text, &is_absent, err);
    if (rc == 0 && is_absent)
        tc_run_key_missing(nodes, node->id, path);
    else if (rc == 0 && is_bls)
        rc = tc_keyring_read_bls(nodes->session->keys, node->id, (struct tc_slice){text.bytes, text.len},
                                 node->key_password, err);
    else if (rc == 0)
        rc = add_secret_text(nodes->session, node, (struct tc_slice){text.bytes, text.len}, err);
    if (rc == 0 && !node->key_password[0] && tc_keyring_has_secret(nodes->session->keys, node->id))
        tc_run_key_check_mode(nodes, node->id, path);
    free_text(&text);
    return rc;
}

int tc_run_read_identity(struct tc_run_nodes *nodes, const struct tc_cluster_node *node, const char *given,
                         unsigned kinds, struct tc_identity *out, struct tc_error *err)
{
    char path[TC_PATH_MAX];
    struct key_text text = {0};
    bool is_absent;
    int rc = read_text(nodes, node->id, given, path, &text, &is_absent, err);
    if (rc == 0 && is_absent)
        rc = tc_error_set(err, TC_ENOT_FOUND, "no such file");
    if (rc == 0)
        rc = tc_identity_read((struct tc_slice){text.bytes, text.len}, node->key_password, kinds, out, err);
    if (rc == 0 && !node->key_password[0])
        tc_run_key_check_mode(nodes, node->id, path);
    free_text(&text);
    return rc;
}

static int check_scheme(const struct tc_run_nodes *nodes, const struct tc_cluster_node *node, struct tc_error *err)
{
    const uint32_t schemes = node->id < TC_REPLICAS_MAX ? nodes->session->protocol->key_schemes : 0;
    return tc_keyring_check_scheme(nodes->session->keys, node->id, schemes, err);
}

/* The library lies beside the program, or in its folder below lib. It stays loaded. A protocol with a second scheme is
 * tested without it, as with a missing key. */
static int load_bls(struct tc_run_nodes *nodes, bool is_needed, struct tc_error *err)
{
    static const char advice[] = "BLS needs " TC_BLS_FILE ", which the target `bls` builds if Cargo is installed";
    void *library = dlopen(TC_BLS_FILE, RTLD_NOW);
    if (!library && is_needed)
        return tc_error_set(err, TC_EUNSUPPORTED, "%s: %s", advice, dlerror());
    if (!library)
        snprintf(nodes->key_warning, sizeof nodes->key_warning, "%s. Its signatures are not verified or made", advice);
    const int rc = tc_keyring_use_bls(nodes->session->keys, library ? dlsym(library, TC_BLS_SYMBOL) : NULL);
    return rc == 0 ? 0 : tc_error_set(err, rc, "no memory for keys");
}

int tc_run_foreign_key(struct tc_run_nodes *nodes, const struct tc_cluster_node *node, struct tc_error *err)
{
    const char *file = nodes->scenario->cluster.path;
    const uint32_t schemes = node->id < TC_REPLICAS_MAX ? nodes->session->protocol->key_schemes : 0;
    const bool is_bls_alone = schemes == 1u << TC_SIGNATURE_BLS;
    if (schemes >> TC_SIGNATURE_BLS & 1u && load_bls(nodes, is_bls_alone, err) < 0)
        return err->code;
    if (node->public_key[0] && (add_public(nodes, node, err) < 0 || check_scheme(nodes, node, err) < 0))
        return tc_error_wrap(err, "%s:%u: public_key of replica %u", file, node->address_line, node->id);
    const bool is_of_bls = is_bls_alone && !node->bls_key[0];
    if (node->key[0] && (add_secret(nodes, node, node->key, is_of_bls, err) < 0 ||
                         (!is_bls_alone && check_scheme(nodes, node, err) < 0)))
        return tc_error_wrap(err, "%s:%u: key of replica %u (%s)", file, node->address_line, node->id, node->key);
    if (node->bls_key[0] && tc_keyring_bls_library(nodes->session->keys) &&
        add_secret(nodes, node, node->bls_key, true, err) < 0)
        return tc_error_wrap(err, "%s:%u: bls_key of replica %u (%s)", file, node->address_line, node->id,
                             node->bls_key);
    return 0;
}
