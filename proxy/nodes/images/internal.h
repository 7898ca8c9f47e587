/* The parts of this folder. Errors are TC_EUSAGE with the reason, for all that is wrong with an input; TC_EIO;
 * TC_EMEMORY. The caller owns the JSON values that it gets, also after an error. */
#ifndef TC_IMAGES_INTERNAL_H
#define TC_IMAGES_INTERNAL_H

#include "images.h"

#include <jansson.h>

#define TC_IMAGE_DIGEST_SIZE 65         /* SHA-256 in hexadecimal digits, with a NUL */
#define TC_IMAGE_TEXT_MAX    (4u << 20) /* bytes of a manifest, a configuration or a Dockerfile */

/* What an archive, or the layers of an image together, may still hold. */
struct tc_image_room {
    uint64_t bytes, entries;
};

/* The string, or "" for any other value. */
static inline const char *tc_image_text(const json_t *value)
{
    return json_is_string(value) ? json_string_value(value) : "";
}

/* ---- layer.c ---- */

/* Unpacks the tar file `fd`, perhaps compressed, into the directory `root_fd`, and changes nothing outside that. With a
 * `digest`, that of the uncompressed file, it is a layer, whose whiteouts remove what was there before. After an error
 * the directory is in no defined state. */
int tc_image_unpack(int fd, const char *digest, int root_fd, struct tc_image_room *room, struct tc_error *err);

/* ---- layout.c ---- */

struct tc_image_layout {
    json_t *config;                /* the image's configuration */
    json_t *layers;                /* their paths in the layout, from the lowest */
    char id[TC_IMAGE_DIGEST_SIZE]; /* of the configuration, which has the digests of the layers */
};

void tc_image_hash(const void *bytes, size_t len, char digest[static TC_IMAGE_DIGEST_SIZE]);

/* Reads a regular file of at most TC_IMAGE_TEXT_MAX bytes, with `root_fd` as in tc_path_open. A NUL follows the text,
 * which the caller frees. NULL after an error. */
char *tc_image_read(int root_fd, const char *path, size_t *len, struct tc_error *err);

/* Finds the image for this machine in an OCI layout or an unpacked 'docker save'. `tag` chooses among several; "":
 * none. */
int tc_image_layout_read(int folder_fd, const char *tag, struct tc_image_layout *out, struct tc_error *err);

/* Unpacks its layers into `root_fd`. */
int tc_image_layout_unpack(int folder_fd, const struct tc_image_layout *layout, int root_fd, struct tc_image_room *room,
                           struct tc_error *err);

/* ---- engine.c ---- */

struct tc_image_built {
    char engine[8]; /* "docker" or "podman"; "": no engine was asked */
    char id[TC_IMAGE_DIGEST_SIZE];
    /* A hash of its layers and settings. With the containerd store, each build of the same image has another id. */
    char content[TC_IMAGE_DIGEST_SIZE];
    pid_t remover; /* if positive, the process that removes the image when `remover_fd` is closed */
    int remover_fd;
};

/* Asks the engines for the image with this name. TC_EUNREACHABLE: no engine works. */
int tc_image_engine_find(const char *name, struct tc_image_built *out, struct tc_error *err);
/* The same for the container's `build`, with these absolute paths. Release `out`, also after an error. */
int tc_image_engine_build(const struct tc_container_spec *container, const char *context, const char *dockerfile,
                          struct tc_image_built *out, struct tc_error *err);
/* Removes what the build has added to the engine, except for its build cache. Save the image first. */
void tc_image_engine_release(struct tc_image_built *image);
/* Has the engine write the image to the file `path`. */
int tc_image_engine_save(const struct tc_image_built *image, const char *path, struct tc_error *err);

/* ---- cache.c ---- */

struct tc_image_source {
    char path[PATH_MAX]; /* of a layout or an archive; "": an engine has it */
    const char *tag;
    struct tc_image_built built;
};

/* Unpacks the image unless the cache has it. *settings is the member "config" of its configuration, or NULL. */
int tc_image_cache_get(const struct tc_image_source *source, char root[static PATH_MAX], json_t **settings,
                       struct tc_error *err);

/* ---- dockerfile.c ---- */

/* Reads the stage `target` (NULL: the last) into the form of an image's settings, with the object "Variables" in place
 * of "Env", and "Copies": a list of [source pattern, absolute destination]. `args` is an object of strings. Errors
 * begin with "LINE: ". No I/O. */
int tc_dockerfile_read(struct tc_slice text, const char *target, const json_t *args, json_t **settings,
                       struct tc_error *err);

#endif
