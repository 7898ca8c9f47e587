/* Keys for protocols that are not turncoat's, from the files in which their programs keep them. */
#include "keys.h"

#include "proxy/base/clean.h"
#include "proxy/tls/tls.h"
#include "proxy/wire/keys/keys.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define KEY_FILE_MAX (1u << 20) /* bytes; a configuration file may hold much beside the key */

/* The text of a key, and whether others than its owner may read the file that it is from. */
struct key_text {
    uint8_t *bytes;
    size_t len;
    mode_t mode;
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
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    int rc = 0;
    if (fd < 0)
        return tc_error_set(err, TC_EKEY, "cannot read it: %s", strerror(errno));
    if (fstat(fd, &st) < 0 || !S_ISREG(st.st_mode) || st.st_size > KEY_FILE_MAX)
        rc = tc_error_set(err, TC_EUSAGE, "expected a file of at most %u bytes", KEY_FILE_MAX);
    text->bytes = rc == 0 ? malloc((size_t)st.st_size + 1) : NULL;
    if (rc == 0 && !text->bytes)
        rc = tc_error_set(err, TC_EMEMORY, "no memory for it");
    while (rc == 0 && text->len < (size_t)st.st_size) {
        const ssize_t n = read(fd, text->bytes + text->len, (size_t)st.st_size - text->len);
        if (n == 0)
            break;
        if (n > 0)
            text->len += (size_t)n;
        else if (errno != EINTR)
            rc = tc_error_set(err, TC_EKEY, "cannot read it: %s", strerror(errno));
    }
    text->mode = rc == 0 ? st.st_mode & 07777 : 0;
    close(fd);
    return rc;
}

/* Follows names, and places in lists from 0, as in "keys[2].private" or "keys.2.private". */
static const json_t *find_field(const json_t *in, const char *field)
{
    char name[TC_PATH_MAX];
    while (in && *field) {
        field += *field == '[';
        const size_t len = strcspn(field, ".[]");
        snprintf(name, sizeof name, "%.*s", (int)len, field);
        in = json_is_array(in) && strspn(name, "0123456789") == len ? json_array_get(in, strtoul(name, NULL, 10))
                                                                    : json_object_get(in, name);
        field += len + (field[len] == ']');
        field += *field == '.';
    }
    return in;
}

/* True for a list of numbers from 0 to 255, as serde writes bytes. */
static bool is_byte_list(const json_t *list)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *item = json_array_get(list, i);
        if (!json_is_integer(item) || json_integer_value(item) < 0 || json_integer_value(item) > UINT8_MAX)
            return false;
    }
    return json_array_size(list) > 0;
}

/* Replaces the text of a JSON file by that of one of its fields. */
static int take_field(struct key_text *text, const char *field, struct tc_error *err)
{
    json_error_t mistake; /* its text quotes the file, perhaps the key */
    struct tc_slice clean = {text->bytes, text->len};
    if (tc_clean("its text", &clean, err) < 0)
        return TC_EUSAGE;
    json_t *root = json_loadb((const char *)clean.data, clean.len, JSON_DECODE_ANY, &mistake);
    if (!root)
        return tc_error_set(err, TC_EUSAGE, "expected JSON, found a mistake in line %d", mistake.line);
    const json_t *value = find_field(root, field);
    int rc = 0;
    if (is_byte_list(value)) {
        explicit_bzero(text->bytes, text->len);
        text->len = json_array_size(value); /* shorter than the file */
        for (size_t i = 0; i < text->len; i++)
            text->bytes[i] = (uint8_t)json_integer_value(json_array_get(value, i));
    } else if (!json_is_string(value)) {
        rc = tc_error_set(err, TC_EUSAGE, "expected a text in its field \"%s\", found %s", field,
                          value ? "something else" : "no such field (places in lists count from 0)");
    } else {
        explicit_bzero(text->bytes, text->len);
        text->len = json_string_length(value); /* shorter than the file */
        memcpy(text->bytes, json_string_value(value), text->len);
    }
    json_decref(root);
    return rc;
}

/* Reads FILE or FILE#FIELD. `is_absent`: there is no such file, which is no error here. */
static int read_text(const struct tc_run_nodes *nodes, const char *given, char path[static TC_PATH_MAX],
                     struct key_text *text, bool *is_absent, struct tc_error *err)
{
    char file[TC_PATH_MAX];
    const size_t len = strcspn(given, "#");
    snprintf(file, sizeof file, "%.*s", (int)len, given);
    tc_run_resolve_path(nodes->scenario->cluster.path, file, path);
    *is_absent = access(path, F_OK) != 0 && (errno == ENOENT || errno == ENAMETOOLONG);
    if (*is_absent)
        return 0;
    tc_tls_load_old_ciphers();
    const int rc = read_file(path, text, err);
    return rc == 0 && given[len] ? take_field(text, given + len + 1, err) : rc;
}

static int add_public(struct tc_run_nodes *nodes, const struct tc_cluster_node *node, struct tc_error *err)
{
    char path[TC_PATH_MAX];
    struct key_text text = {0};
    bool is_absent = true;
    const size_t len = strlen(node->public_key);
    const bool is_key = strspn(node->public_key, "0123456789abcdefABCDEFxX ") == len;
    int rc = is_key ? 0 : read_text(nodes, node->public_key, path, &text, &is_absent, err);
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

static int add_secret(struct tc_run_nodes *nodes, const struct tc_cluster_node *node, struct tc_error *err)
{
    char path[TC_PATH_MAX];
    struct key_text text = {0};
    bool is_absent;
    int rc = read_text(nodes, node->key, path, &text, &is_absent, err);
    if (rc == 0 && is_absent)
        tc_run_key_missing(nodes, node->id, path);
    else if (rc == 0)
        rc = tc_keyring_read_foreign(nodes->session->keys, node->id, (struct tc_slice){text.bytes, text.len},
                                     node->key_password, false, err);
    if (rc == 0 && (text.mode & 077) != 0 && !node->key_password[0] &&
        tc_keyring_has_secret(nodes->session->keys, node->id))
        rc = tc_error_set(err, TC_EKEY, "expected mode 0600, found %04o: others could read the key; chmod 600 it",
                          (unsigned)text.mode);
    free_text(&text);
    return rc;
}

static int check_scheme(const struct tc_run_nodes *nodes, const struct tc_cluster_node *node, struct tc_error *err)
{
    const uint32_t schemes = node->id < TC_REPLICAS_MAX ? nodes->session->protocol->key_schemes : 0;
    return tc_keyring_check_scheme(nodes->session->keys, node->id, schemes, err);
}

int tc_run_foreign_key(struct tc_run_nodes *nodes, const struct tc_cluster_node *node, struct tc_error *err)
{
    const char *file = nodes->scenario->cluster.path;
    if (node->public_key[0] && (add_public(nodes, node, err) < 0 || check_scheme(nodes, node, err) < 0))
        return tc_error_wrap(err, "%s:%u: public_key of replica %u", file, node->address_line, node->id);
    if (node->key[0] && (add_secret(nodes, node, err) < 0 || check_scheme(nodes, node, err) < 0))
        return tc_error_wrap(err, "%s:%u: key of replica %u (%s)", file, node->address_line, node->id, node->key);
    return 0;
}
