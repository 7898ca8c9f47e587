/* Completes the entries of a process from its image, or with `images = false` from its Dockerfile.
 *
 * With that key, a process with `build` or an image name gets a writable copy of the machine's files, and turncoat's
 * user and environment. CMD, ENTRYPOINT, SHELL, ENV, ARG, WORKDIR, VOLUME and COPY apply, and ADD counts as COPY. RUN,
 * COPY --from and .dockerignore do not apply. */
#include "internal.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define DEFAULT_PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

/* ---- texts ---- */

/* Texts in a row, while they are collected. */
struct row {
    char bytes[TC_COMMAND_MAX];
    size_t used; /* more than there is room for: it has overflowed */
    uint32_t count;
};

static void add_joined(struct row *row, const char *first, const char *between, const char *last)
{
    const size_t room = row->used < sizeof row->bytes ? sizeof row->bytes - row->used : 0;
    row->used += (size_t)snprintf(room ? row->bytes + row->used : NULL, room, "%s%s%s", first, between, last) + 1;
    row->count++;
}

static void add_texts(struct row *row, struct tc_texts texts)
{
    for (; texts.count > 0; texts.count--, texts.row += strlen(texts.row) + 1)
        add_joined(row, texts.row, "", "");
}

static void add_list(struct row *row, const json_t *list)
{
    for (size_t i = 0; i < json_array_size(list); i++)
        add_joined(row, tc_image_text(json_array_get(list, i)), "", "");
}

static int keep_row(const struct row *row, const char *what, const char **kept, uint32_t *count, struct tc_error *err)
{
    if (row->used > sizeof row->bytes || row->count >= TC_COMMAND_WORDS_MAX)
        return tc_error_set(err, TC_EUSAGE, "%s: expected less than %d bytes in %d texts, found more", what,
                            TC_COMMAND_MAX, TC_COMMAND_WORDS_MAX);
    *kept = tc_start_keep(row->bytes, row->used);
    *count = *kept ? row->count : 0;
    return *kept ? 0 : tc_error_set(err, TC_EMEMORY, "no memory for %s", what);
}

/* Sets *kept, unless it is set or the text is empty. */
static int keep_default(const char *text, const char **kept, struct tc_error *err)
{
    if (*kept || !*text)
        return 0;
    if (strlen(text) >= TC_PATH_MAX)
        return tc_error_set(err, TC_EUSAGE, "%.60s…: expected less than %d bytes", text, TC_PATH_MAX);
    *kept = tc_start_keep(text, strlen(text) + 1);
    return *kept ? 0 : tc_error_set(err, TC_EMEMORY, "no memory for %s", text);
}

static void set_variable(json_t *variables, const char *pair)
{
    const size_t len = strcspn(pair, "=");
    if (pair[len])
        json_object_setn_new_nocheck(variables, pair, len, json_string_nocheck(pair + len + 1));
}

static void set_variables(json_t *variables, struct tc_texts pairs)
{
    for (; pairs.count > 0; pairs.count--, pairs.row += strlen(pairs.row) + 1)
        set_variable(variables, pairs.row);
}

/* ---- settings ---- */

/* An entrypoint of the cluster file also cancels the image's command. */
static int set_command(struct tc_start_spec *start, const json_t *settings, struct tc_error *err)
{
    const struct tc_texts entrypoint = start->container.entrypoint;
    struct row row = {0};
    if (!entrypoint.row)
        add_list(&row, json_object_get(settings, "Entrypoint"));
    else if (entrypoint.row[0])
        add_texts(&row, entrypoint);
    if (start->command)
        add_texts(&row, (struct tc_texts){start->argument_count, start->command});
    else if (!entrypoint.row)
        add_list(&row, json_object_get(settings, "Cmd"));
    if (row.count > 0)
        return keep_row(&row, "the command", &start->command, &start->argument_count, err);
    return tc_error_set(err, TC_EUSAGE, "it has no command%s: give one",
                        start->container.root ? "" : " for this machine's programs");
}

/* The machine's folders follow those that were meant for the image. */
static void extend_path(json_t *variables)
{
    const char *own = tc_image_text(json_object_get(variables, "PATH")), *machine = getenv("PATH");
    own += strspn(own, ":");
    const char *between = *own && own[strlen(own) - 1] != ':' ? ":" : "";
    json_object_set_new(variables, "PATH", json_sprintf("%s%s%s", own, between, machine ? machine : DEFAULT_PATH));
}

static int set_environment(struct tc_start_spec *start, const json_t *settings, struct tc_error *err)
{
    const struct tc_container_spec *container = &start->container;
    const json_t *list = json_object_get(settings, "Env");
    struct tc_process_identity identity;
    struct row row = {0};
    char home[TC_PATH_MAX];
    if (container->root && tc_images_find_user(container->root, container->user, &identity, home, err) < 0)
        return TC_EUSAGE;
    json_auto_t *variables =
        container->root ? json_pack("{ss so}", "PATH", DEFAULT_PATH, "HOME", json_string_nocheck(home)) : json_object();
    for (size_t i = 0; i < json_array_size(list); i++)
        set_variable(variables, tc_image_text(json_array_get(list, i)));
    json_object_update(variables, json_object_get(settings, "Variables"));
    set_variables(variables, (struct tc_texts){start->environment_count, start->environment});
    if (!container->root)
        extend_path(variables);
    for (void *at = json_object_iter(variables); at; at = json_object_iter_next(variables, at))
        add_joined(&row, json_object_iter_key(at), "=", tc_image_text(json_object_iter_value(at)));
    return keep_row(&row, "the environment", &start->environment, &start->environment_count, err);
}

static int apply_settings(struct tc_start_spec *start, const json_t *settings, struct tc_error *err)
{
    struct tc_container_spec *container = &start->container;
    json_t *volumes = json_object_get(settings, "Volumes");
    struct row row = {0};
    for (void *at = json_object_iter(volumes); at; at = json_object_iter_next(volumes, at))
        add_joined(&row, "", "/", json_object_iter_key(at));
    if (keep_row(&row, "the volumes", &container->volumes.row, &container->volumes.count, err) < 0 ||
        keep_default(tc_image_text(json_object_get(settings, "WorkingDir")), &container->workdir, err) < 0 ||
        keep_default(tc_image_text(json_object_get(settings, "User")), &container->user, err) < 0)
        return err->code;
    if (!container->workdir && (container->root || container->copies.count > 0))
        container->workdir = "/";
    if (!container->root) /* the machine does not have the image's users */
        container->user = NULL;
    else if (!container->user)
        container->user = "0";
    return set_environment(start, settings, err);
}

/* ---- without images ---- */

static bool is_directory(const char *path)
{
    struct stat st;
    return stat(path, &st) == 0 && S_ISDIR(st.st_mode);
}

/* A source that does not exist is left out: the command may not need it. */
static void add_copy(struct row *row, const char *context, const char *source, const char *target, const char *workdir)
{
    char pattern[3 * PATH_MAX], real[PATH_MAX];
    glob_t matches = {0};
    size_t len = 0;
    for (const char *at = context; *at; at++)
        len += (size_t)snprintf(pattern + len, 3, "%s%c", strchr("*?[\\", *at) ? "\\" : "", *at);
    snprintf(pattern + len, sizeof pattern - len, "/%s", source);
    (void)glob(pattern, 0, NULL, &matches);
    const bool is_folder = strspn(basename(target), ".") == strlen(basename(target)) || matches.gl_pathc > 1 ||
                           strcmp(target, workdir) == 0 || is_directory(target);
    for (size_t i = 0; i < matches.gl_pathc; i++) {
        if (!realpath(matches.gl_pathv[i], real))
            continue;
        add_joined(row, real, "", "");
        add_joined(row, target, "/", is_folder && !is_directory(real) ? basename(matches.gl_pathv[i]) : "");
    }
    globfree(&matches);
}

static int read_dockerfile(struct tc_container_spec *container, const char *context, const char *path,
                           json_t **settings, struct tc_error *err)
{
    struct tc_error mistake = {0};
    struct row row = {0};
    size_t len;
    char *text = tc_image_read(AT_FDCWD, path, &len, err);
    if (!text)
        return TC_EUSAGE;
    json_auto_t *args = json_object();
    set_variables(args, container->build.args);
    const int status = tc_dockerfile_read((struct tc_slice){(const uint8_t *)text, len}, container->build.target, args,
                                          settings, &mistake);
    free(text);
    if (status < 0)
        return tc_error_set(err, status, "%s:%s", path, mistake.text);
    const json_t *copies = json_object_get(*settings, "Copies");
    for (size_t i = 0; i < json_array_size(copies); i++) {
        const json_t *pair = json_array_get(copies, i);
        add_copy(&row, context, tc_image_text(json_array_get(pair, 0)), tc_image_text(json_array_get(pair, 1)),
                 tc_image_text(json_object_get(*settings, "WorkingDir")));
    }
    return keep_row(&row, "the paths of COPY", &container->copies.row, &container->copies.count, err);
}

/* ---- finding the image ---- */

static void join_path(const char *folder, const char *name, char out[static PATH_MAX])
{
    snprintf(out, PATH_MAX, "%s%s%s", *name == '/' ? "" : folder, *name == '/' ? "" : "/", name);
}

/* True if `image` is "PATH" or "PATH:TAG". A project often has a folder or a program with the name of its image. */
static bool find_file(const char *folder, const char *image, struct tc_image_source *source)
{
    char name[TC_PATH_MAX], path[PATH_MAX], marker[PATH_MAX];
    join_path(folder, image, path);
    const size_t len = access(path, F_OK) == 0 ? strlen(image) : strcspn(image, ":");
    snprintf(name, sizeof name, "%.*s", (int)len, image);
    join_path(folder, name, path);
    join_path(path, "oci-layout", marker);
    const char *ending = strrchr(basename(name), '.');
    const bool is_archive = ending && (strcmp(ending, ".tar") == 0 || access(path, F_OK) == 0);
    if (*name != '.' && *name != '/' && !is_archive && access(marker, F_OK))
        return false;
    memcpy(source->path, path, sizeof path);
    source->tag = image[len] ? image + len + 1 : "";
    return true;
}

/* Without `built`, it only reads the Dockerfile. */
static int build_image(const char *folder, struct tc_container_spec *container, struct tc_image_built *built,
                       json_t **settings, struct tc_error *err)
{
    char path[PATH_MAX], context[PATH_MAX], dockerfile[PATH_MAX];
    join_path(folder, container->build.context, path);
    if (!realpath(path, context))
        return tc_error_set(err, TC_EUSAGE, "expected a folder at %s: %s", path, strerror(errno));
    join_path(context, container->build.dockerfile, path);
    if (!realpath(path, dockerfile))
        return tc_error_set(err, TC_EUSAGE, "expected a Dockerfile at %s: %s", path, strerror(errno));
    return built ? tc_image_engine_build(container, context, dockerfile, built, err)
                 : read_dockerfile(container, context, dockerfile, settings, err);
}

static int find_image(const struct tc_cluster_spec *spec, struct tc_container_spec *container, json_t **settings,
                      struct tc_error *err)
{
    struct tc_image_source source = {.tag = ""};
    char folder[TC_PATH_MAX], root[PATH_MAX] = "";
    const char *slash = strrchr(spec->path, '/');
    int status = 0;
    snprintf(folder, sizeof folder, "%.*s", slash ? (int)(slash - spec->path) : 1, slash ? spec->path : ".");
    const bool is_file = container->image && find_file(folder, container->image, &source);
    if (!is_file && container->build.context)
        status = build_image(folder, container, spec->skips_images ? NULL : &source.built, settings, err);
    else if (!is_file && !spec->skips_images)
        status = tc_image_engine_find(container->image, &source.built, err);
    if (status == 0 && (source.path[0] || source.built.engine[0]))
        status = tc_image_cache_get(&source, root, settings, err);
    tc_image_engine_release(&source.built);
    return status < 0 ? status : keep_default(root, &container->root, err);
}

static int resolve_start(const struct tc_cluster_spec *spec, struct tc_start_spec *start, struct tc_error *err)
{
    struct tc_container_spec *container = &start->container;
    json_auto_t *settings = NULL;
    const bool has_image = tc_start_has_image(start);
    if (container->is_resolved || (!has_image && container->entrypoint.count == 0))
        return 0;
    int status = has_image ? find_image(spec, container, &settings, err) : 0;
    if (status == 0 && has_image)
        status = apply_settings(start, settings, err);
    if (status == 0)
        status = set_command(start, settings, err);
    container->is_resolved = status == 0;
    if (status == 0)
        return 0;
    for (char *at = err->text; *at; at++) /* it may quote the image */
        if (iscntrl((unsigned char)*at) && *at != '\n')
            *at = '?';
    if (container->image)
        return tc_error_wrap(err, "%s: image %s", start->origin, container->image);
    return tc_error_wrap(err, "%s: %s", start->origin, has_image ? "build" : "entrypoint");
}

/* An optional step may lack its image. A build that fails, or a missing engine, is an error all the same. */
static int resolve_step(const struct tc_cluster_spec *spec, struct tc_start_spec *step, struct tc_error *err)
{
    struct tc_error why = {0};
    if (step->left_out || resolve_start(spec, step, &why) == 0)
        return 0;
    if (!step->is_optional || step->container.build.context || why.code != TC_EUSAGE) {
        *err = why;
        return why.code;
    }
    step->left_out = tc_start_keep(why.text, strlen(why.text) + 1);
    return step->left_out ? 0 : tc_error_set(err, TC_EMEMORY, "no memory for a message");
}

static int resolve_sides(const struct tc_cluster_spec *spec, struct tc_start_spec *start, struct tc_error *err)
{
    for (uint32_t i = 0; i < start->side_count; i++) {
        struct tc_start_spec side = *start->sides[i];
        const int status = resolve_step(spec, &side, err);
        if (status < 0)
            return status;
        start->sides[i] = tc_start_keep_spec(&side);
        if (!start->sides[i])
            return tc_error_set(err, TC_EMEMORY, "no memory for a command");
    }
    return 0;
}

/* With `images = false`, both images would be this machine's programs, and an upgrade would change nothing. */
static int resolve_replica(const struct tc_cluster_spec *spec, struct tc_cluster_node *node, struct tc_error *err)
{
    int status = resolve_start(spec, &node->start, err);
    if (status == 0)
        status = resolve_sides(spec, &node->start, err);
    for (int kind = 0; status == 0 && kind < TC_START_KINDS; kind++) {
        if (!node->others[kind])
            continue;
        struct tc_start_spec other = *node->others[kind];
        if (!other.has_other_image || node->start.container.root)
            status = resolve_start(spec, &other, err);
        if (other.has_other_image && !other.container.root)
            other.left_out = "a second image needs a replica that runs in a first one, and for both docker, podman or "
                             "an archive of 'docker save'";
        node->others[kind] = tc_start_keep_spec(&other);
        if (!node->others[kind])
            status = tc_error_set(err, TC_EMEMORY, "no memory for a command");
    }
    return status;
}

int tc_images_resolve(struct tc_cluster_spec *spec, struct tc_error *err)
{
    int status = 0;
    if (!spec->commands)
        return 0;
    for (uint32_t i = 0; status == 0 && i < spec->cluster.n; i++)
        status = resolve_replica(spec, &spec->nodes[i], err);
    for (uint32_t i = 0; status == 0 && i < spec->setup_count; i++)
        status = resolve_step(spec, &spec->setup[i], err);
    return status < 0 ? status : resolve_start(spec, &spec->clients, err);
}

const char *tc_images_note(const struct tc_cluster_spec *spec)
{
    return spec->skips_images ? "the cluster file has `images = false`, so the services ran with this machine's "
                                "programs, and without RUN and COPY --from of their Dockerfiles"
                              : NULL;
}
