/* Finds an image in a folder: https://github.com/opencontainers/image-spec/blob/main/image-layout.md
 *
 *   OCI           index.json → perhaps further indexes → manifest → configuration, layers; all in blobs/sha256/
 *   docker save   manifest.json → configuration, layers; by their paths
 *
 * Among several platforms, this machine's is chosen. The digests of manifests, configuration and layers are
 * verified. An image that is broken, too large or for another processor is a usage error (exit code 64). */
#include "injectors/process/paths.h"
#include "internal.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

#define INDEXES_MAX 8 /* within each other */
#define LAYERS_MAX  500
#define DIGITS      (TC_IMAGE_DIGEST_SIZE - 1)

void tc_image_hash(const void *bytes, size_t len, char digest[static TC_IMAGE_DIGEST_SIZE])
{
    uint8_t hash[crypto_hash_sha256_BYTES];
    crypto_hash_sha256(hash, bytes, len);
    sodium_bin2hex(digest, TC_IMAGE_DIGEST_SIZE, hash, sizeof hash);
}

static int open_file(int root_fd, const char *path, struct stat *st, struct tc_error *err)
{
    const int fd = tc_path_open(root_fd, path, O_RDONLY | O_NONBLOCK);
    if (fd >= 0 && fstat(fd, st) == 0 && S_ISREG(st->st_mode))
        return fd;
    tc_error_set(err, TC_EUSAGE, "%.300s: %s", path, fd < 0 ? strerror(errno) : "expected a regular file");
    tc_files_close(fd);
    return TC_EUSAGE;
}

char *tc_image_read(int root_fd, const char *path, size_t *len, struct tc_error *err)
{
    struct stat st;
    const int fd = open_file(root_fd, path, &st, err);
    if (fd < 0)
        return NULL;
    *len = (size_t)st.st_size;
    char *text = *len <= TC_IMAGE_TEXT_MAX ? calloc(1, *len + 1) : NULL;
    if (!text || pread(fd, text, *len, 0) != st.st_size) {
        tc_error_set(err, TC_EUSAGE, "%.300s: %s", path,
                     *len > TC_IMAGE_TEXT_MAX ? "expected at most 4 MiB" : "cannot read it");
        free(text);
        text = NULL;
    }
    close(fd);
    return text;
}

/* Replaces *value. A file that is named after a digest must have it. */
static int load_json(int folder_fd, const char *path, json_t **value, char digest[static TC_IMAGE_DIGEST_SIZE],
                     struct tc_error *err)
{
    json_error_t mistake;
    size_t len;
    const char *name = basename(path);
    char *text = tc_image_read(folder_fd, path, &len, err);
    if (!text)
        return TC_EUSAGE;
    tc_image_hash(text, len, digest);
    json_decref(*value);
    *value = json_loadb(text, len, 0, &mistake);
    free(text);
    if (strspn(name, "0123456789abcdef") == DIGITS && strncmp(name, digest, DIGITS) != 0)
        return tc_error_set(err, TC_EUSAGE, "a file is damaged: expected the digest %.12s…, found %.12s…", name,
                            digest);
    return *value ? 0 : tc_error_set(err, TC_EUSAGE, "%.300s:%d: expected JSON: %s", path, mistake.line, mistake.text);
}

/* The digits of "sha256:…"; NULL after an error. */
static const char *read_digest(const json_t *value, struct tc_error *err)
{
    const char *text = tc_image_text(value);
    if (strncmp(text, "sha256:", 7) == 0 && strspn(text + 7, "0123456789abcdef") == DIGITS && !text[7 + DIGITS])
        return text + 7;
    tc_error_set(err, TC_EUSAGE, "expected a digest of sha256, found \"%.40s\"", text);
    return NULL;
}

static int load_blob(int folder_fd, const json_t *descriptor, json_t **value, char digest[static TC_IMAGE_DIGEST_SIZE],
                     struct tc_error *err)
{
    char path[128];
    const char *digits = read_digest(json_object_get(descriptor, "digest"), err);
    if (!digits)
        return TC_EUSAGE;
    snprintf(path, sizeof path, "blobs/sha256/%s", digits);
    return load_json(folder_fd, path, value, digest, err);
}

/* ---- choosing ---- */

static const char *get_architecture(void)
{
    static struct utsname kernel;
    (void)uname(&kernel);
    if (strcmp(kernel.machine, "x86_64") == 0)
        return "amd64";
    return strcmp(kernel.machine, "aarch64") == 0 ? "arm64" : kernel.machine;
}

static bool can_run(const json_t *platform)
{
    const char *os = tc_image_text(json_object_get(platform, "os"));
    const char *architecture = tc_image_text(json_object_get(platform, "architecture"));
    return (!*os || strcmp(os, "linux") == 0) && (!*architecture || strcmp(architecture, get_architecture()) == 0);
}

/* "example.org/node:v1" is named by "v1", "node:v1" and itself. */
static bool is_named(const json_t *value, const char *tag)
{
    const char *name = tc_image_text(value);
    const size_t len = strlen(name), tail = strlen(tag);
    return len >= tail && strcmp(name + len - tail, tag) == 0 && (len == tail || strchr(":/", name[len - tail - 1]));
}

static const json_t *get_name(const json_t *entry)
{
    return json_object_get(json_object_get(entry, "annotations"), "org.opencontainers.image.ref.name");
}

static bool has_tag(const json_t *entry, const char *tag)
{
    const json_t *tags = json_object_get(entry, "RepoTags");
    for (size_t i = 0; i < json_array_size(tags); i++)
        if (is_named(json_array_get(tags, i), tag))
            return true;
    return !*tag || is_named(get_name(entry), tag) ||
           is_named(json_object_get(json_object_get(entry, "annotations"), "io.containerd.image.name"), tag);
}

/* True for two names of one image, and for variants of one platform, of which the first is taken. */
static bool is_same_image(const json_t *a, const json_t *b)
{
    return json_equal(json_object_get(a, "digest"), json_object_get(b, "digest")) ||
           (json_object_get(a, "platform") && strcmp(tc_image_text(get_name(a)), tc_image_text(get_name(b))) == 0);
}

/* NULL after an error. */
static const json_t *choose_entry(const json_t *list, const char *tag, struct tc_error *err)
{
    const json_t *chosen = NULL;
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *entry = json_array_get(list, i);
        if (!has_tag(entry, tag) || !can_run(json_object_get(entry, "platform")))
            continue;
        if (chosen && !is_same_image(chosen, entry)) {
            tc_error_set(err, TC_EUSAGE, "it holds several images: choose one by image = \"PATH:TAG\"");
            return NULL;
        }
        chosen = chosen ? chosen : entry;
    }
    if (!chosen)
        tc_error_set(err, TC_EUSAGE, "it holds no image for linux/%s%s%s", get_architecture(),
                     *tag ? " with the tag " : "", tag);
    return chosen;
}

/* ---- the two formats ---- */

static int read_oci(int folder_fd, const char *tag, struct tc_image_layout *out, struct tc_error *err)
{
    json_auto_t *file = NULL;
    int status = load_json(folder_fd, "index.json", &file, out->id, err);
    for (int depth = 0; status == 0 && depth < INDEXES_MAX && !json_object_get(file, "config"); depth++) {
        const json_t *entry = choose_entry(json_object_get(file, "manifests"), depth == 0 ? tag : "", err);
        status = entry ? load_blob(folder_fd, entry, &file, out->id, err) : TC_EUSAGE;
    }
    if (status == 0)
        status = load_blob(folder_fd, json_object_get(file, "config"), &out->config, out->id, err);
    const json_t *layers = json_object_get(file, "layers");
    out->layers = json_array();
    for (size_t i = 0; status == 0 && i < json_array_size(layers); i++) {
        const char *digits = read_digest(json_object_get(json_array_get(layers, i), "digest"), err);
        if (digits)
            json_array_append_new(out->layers, json_sprintf("blobs/sha256/%s", digits));
        else
            status = TC_EUSAGE;
    }
    return status;
}

static int read_saved(int folder_fd, const char *tag, struct tc_image_layout *out, struct tc_error *err)
{
    json_auto_t *file = NULL;
    const json_t *entry =
        load_json(folder_fd, "manifest.json", &file, out->id, err) == 0 ? choose_entry(file, tag, err) : NULL;
    const char *config = tc_image_text(json_object_get(entry, "Config"));
    const int status = entry ? load_json(folder_fd, config, &out->config, out->id, err) : TC_EUSAGE;
    out->layers = json_incref(json_object_get(entry, "Layers"));
    return status;
}

static const json_t *get_digests(const struct tc_image_layout *layout)
{
    return json_object_get(json_object_get(layout->config, "rootfs"), "diff_ids");
}

int tc_image_layout_read(int folder_fd, const char *tag, struct tc_image_layout *out, struct tc_error *err)
{
    *out = (struct tc_image_layout){0};
    const bool is_saved = faccessat(folder_fd, "manifest.json", F_OK, 0) == 0;
    if (!is_saved && faccessat(folder_fd, "index.json", F_OK, 0))
        return tc_error_set(err, TC_EUSAGE,
                            "expected index.json or manifest.json in it, found neither: write it with 'docker save', "
                            "not 'docker export'");
    const int status = is_saved ? read_saved(folder_fd, tag, out, err) : read_oci(folder_fd, tag, out, err);
    if (status < 0)
        return status;
    if (!can_run(out->config))
        return tc_error_set(err, TC_EUSAGE, "expected an image for linux/%s, found one for %.20s/%.20s",
                            get_architecture(), tc_image_text(json_object_get(out->config, "os")),
                            tc_image_text(json_object_get(out->config, "architecture")));
    const size_t count = json_array_size(out->layers), digests = json_array_size(get_digests(out));
    if (count > LAYERS_MAX || count != digests)
        return tc_error_set(err, TC_EUSAGE, "expected at most %d layers with a digest each, found %zu with %zu digests",
                            LAYERS_MAX, count, digests);
    return 0;
}

int tc_image_layout_unpack(int folder_fd, const struct tc_image_layout *layout, int root_fd, struct tc_image_room *room,
                           struct tc_error *err)
{
    for (size_t i = 0; i < json_array_size(layout->layers); i++) {
        struct stat st;
        const char *digest = read_digest(json_array_get(get_digests(layout), i), err);
        const int fd =
            digest ? open_file(folder_fd, tc_image_text(json_array_get(layout->layers, i)), &st, err) : TC_EUSAGE;
        const int status = fd < 0 ? fd : tc_image_unpack(fd, digest, root_fd, room, err);
        tc_files_close(fd);
        if (status < 0)
            return tc_error_wrap(err, "layer %zu", i + 1);
    }
    return 0;
}
