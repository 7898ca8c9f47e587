#include "checkout.h"

#include "proxy/base/shell.h"
#include "proxy/worlds/virtual/environment.h"
#include "repeat.h"
#include "reports/json.h"
#include "reports/out.h"
#include "reports/result_read.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define LISTING_BYTES_MAX (1 << 20)
#define OWN_DIRECTORY     "/proc/self/cwd"

/* ---- paths: the root directory is "" ---- */

/* Removes the last part of an absolute path. False: it has none. */
static bool go_up(char *path)
{
    char *slash = strrchr(path, '/');
    if (slash)
        *slash = '\0';
    return slash != NULL;
}

/* `rest` begins with a slash. False: there is no such file. */
static bool join(const char *folder, const char *rest, char out[static PATH_MAX])
{
    return snprintf(out, PATH_MAX, "%s%s", folder, rest) < PATH_MAX && access(out, F_OK) == 0;
}

static bool has_file(const char *folder, const char *rest)
{
    char path[PATH_MAX];
    return join(folder, rest, path);
}

/* Finds the longest end of the path that exists below the folder. */
static bool find_end(const char *folder, const char *path, char out[static PATH_MAX])
{
    for (const char *end = path; end; end = strchr(end + 1, '/'))
        if (join(folder, end, out))
            return true;
    return false;
}

/* Searches the current directory and its parents. A run directory has a cluster.lua that starts nothing, and a
 * directory such as /tmp has the files of other users. */
static bool find_in_checkout(const char *path, char out[static PATH_MAX])
{
    char folder[PATH_MAX];
    struct stat status;
    if (!getcwd(folder, sizeof folder))
        return false;
    do {
        if (!has_file(folder, "/decisions.jsonl") && find_end(folder, path, out))
            return true;
    } while (!has_file(folder, "/.git") && go_up(folder) && stat(folder, &status) == 0 && !(status.st_mode & S_IWOTH));
    return false;
}

/* A hunt or a probe writes its scripts beside the recording, or into its own directory further up. */
static bool find_in_artefact(const struct tc_checkout *c, const char *path, char out[static PATH_MAX])
{
    char folder[PATH_MAX];
    snprintf(folder, sizeof folder, "%s", c->folder);
    do {
        if ((has_file(folder, "/result.json") || has_file(folder, "/shrunk.jsonl")) && find_end(folder, path, out))
            return true;
    } while (go_up(folder));
    return false;
}

/* Writes the path that leads from c->now as `path` led from c->then, or "". False: there is no such file. */
static bool find_moved(const struct tc_checkout *c, const char *path, char out[static PATH_MAX])
{
    char then[PATH_MAX], now[PATH_MAX];
    snprintf(then, sizeof then, "%s", c->then);
    snprintf(now, sizeof now, "%s", c->now);
    out[0] = '\0';
    do {
        const size_t len = strlen(then);
        if (len > 0 && strncmp(path, then, len) == 0 && (path[len] == '/' || path[len] == '\0'))
            return join(now, path + len, out);
    } while (go_up(then) && go_up(now));
    return false;
}

static bool find_in_library(const char *lua_dir, const char *path, char out[static PATH_MAX])
{
    const char *end = strstr(path, "/lua/");
    return end && find_end(lua_dir, end, out);
}

/* The value of the header's option that begins with `prefix`; NULL: it has none. */
static char *find_option(struct tc_decisions_header *h, const char *prefix)
{
    for (uint32_t i = h->option_count; i-- > 0;)
        if (strncmp(h->options[i], prefix, strlen(prefix)) == 0)
            return h->options[i] + strlen(prefix);
    return NULL;
}

/* Whether the command line names a cluster outside its directory, and that still exists. */
static bool find_outside(const char *line, char out[static PATH_MAX])
{
    struct tc_shell_words words;
    if (!line || !tc_shell_split(line, &words))
        return false;
    for (size_t i = 1; i < words.count; i++) {
        const char *path = tc_shell_word(&words, i);
        if (strcmp(tc_shell_word(&words, i - 1), "--cluster") == 0)
            return (path[0] == '/' || strncmp(path, "../", 3) == 0) && realpath(path, out);
    }
    return false;
}

/* After `run --cluster ../other/cluster.lua`, the cluster.lua of the current directory is the wrong one. An absolute
 * path into the run's own checkout is relative in the line that repeats the run. */
static bool find_as_typed(const struct tc_checkout *c, char out[static PATH_MAX])
{
    json_auto_t *result = tc_result_read(c->folder, &(struct tc_error){0});
    const char *repeat = json_string_value(json_array_get(json_object_get(result, "repeat"), 0));
    return find_outside(repeat, out) && find_outside(tc_json_string(result, "command"), out);
}

static int find_cluster(struct tc_checkout *c, const char *recorded, const char *chosen, struct tc_error *err)
{
    snprintf(c->then, sizeof c->then, "%s", recorded);
    if (chosen)
        return realpath(chosen, c->now) ? 0 : tc_error_set(err, TC_EUSAGE, "--cluster %s: no such file", chosen);
    if (find_as_typed(c, c->now) || find_in_checkout(recorded, c->now) || join("", recorded, c->now))
        return 0;
    return tc_error_set(err, TC_EUSAGE,
                        "the recorded cluster %s is neither there nor in this directory: change to your checkout of "
                        "the project, or name the file with --cluster",
                        recorded);
}

/* Without a cluster file, the user's own script shows where the checkout is. */
static void find_script(struct tc_checkout *c, const char *lua_dir, const char *recorded)
{
    char path[PATH_MAX];
    if (!recorded || recorded[0] != '/' || find_in_artefact(c, recorded, path) ||
        find_in_library(lua_dir, recorded, path) || !find_in_checkout(recorded, path))
        return;
    snprintf(c->then, sizeof c->then, "%s", recorded);
    snprintf(c->now, sizeof c->now, "%s", path);
}

/* A path that is found nowhere stays, and its reader reports it. */
static int relocate_path(const struct tc_checkout *c, const char *lua_dir, char *path, size_t size,
                         struct tc_error *err)
{
    char found[PATH_MAX];
    if (!path || path[0] != '/')
        return 0;
    const bool is_found = (strcmp(path, c->then) != 0 && find_in_artefact(c, path, found)) ||
                          find_moved(c, path, found) || join("", path, found) ||
                          find_in_library(lua_dir, path, found) || find_in_checkout(path, found);
    if (is_found && snprintf(path, size, "%s", found) >= (int)size)
        return tc_error_set(err, TC_EUSAGE, "%s: expected a path of less than %zu bytes", found, size);
    return 0;
}

/* So that a replay can tell which of the project's files have changed. */
static void relocate_record(const struct tc_checkout *c, struct tc_virtual *record)
{
    char found[PATH_MAX];
    for (struct tc_virtual_file *file = record->files; file < record->files + record->file_count; file++)
        if (find_moved(c, file->path, found) && strlen(found) < sizeof file->path)
            memcpy(file->path, found, strlen(found) + 1);
}

int tc_checkout_relocate(const char *recording, const char *cluster, const char *lua_dir,
                         struct tc_decisions *decisions, struct tc_checkout *out, struct tc_error *err)
{
    static const char *const options[] = {"cluster=", "attack=", "program=", "protocol="};
    struct tc_decisions_header *h = &decisions->header;
    const char *recorded = find_option(h, "cluster=");
    const bool has_own_scenario = tc_script_is_path(h->scenario);
    int status = 0;
    memset(out, 0, sizeof *out);
    if (realpath(recording, out->folder))
        (void)go_up(out->folder);
    if (recorded && recorded[0] == '/')
        status = find_cluster(out, recorded, cluster, err);
    else if (cluster)
        status = tc_error_set(err, TC_EUSAGE, "--cluster expects the recording of a run that had this option");
    else
        find_script(out, lua_dir, has_own_scenario ? h->path : find_option(h, "attack="));
    if (status == 0 && has_own_scenario)
        status = relocate_path(out, lua_dir, h->path, sizeof h->path, err);
    for (size_t i = 0; status == 0 && i < sizeof options / sizeof *options; i++)
        status = relocate_path(out, lua_dir, find_option(h, options[i]), sizeof *h->options - strlen(options[i]), err);
    if (status == 0 && decisions->end.virtual_record)
        relocate_record(out, &decisions->virtual_record);
    return status;
}

bool tc_checkout_has_moved(const struct tc_checkout *checkout)
{
    return strcmp(checkout->then, checkout->now) != 0;
}

/* ---- the environment ---- */

/* The length of a variable's value in the recording; 0: it had none. */
static size_t get_recorded_len(const struct tc_virtual *recorded, const char *name)
{
    const char *shape = recorded->variables;
    for (const char *at = shape; (at = strstr(at, name)); at++)
        if ((at == shape || at[-1] == ' ') && at[strlen(name)] == '=')
            return strtoul(at + strlen(name) + 1, NULL, 10);
    return 0;
}

static bool has_other_len(const struct tc_virtual *recorded, const char *name)
{
    const char *value = getenv(name);
    const size_t len = get_recorded_len(recorded, name);
    return len > 0 && len != (value ? strlen(value) : 0);
}

/* The length that the path of the replicas' working directory had in the recording; 0: the same as now. */
static size_t measure_directory(const struct tc_checkout *c, const struct tc_virtual *recorded,
                                const struct tc_cluster_spec *cluster)
{
    char folder[PATH_MAX], path[2 * PATH_MAX];
    if (get_recorded_len(recorded, "PWD") > 0) /* the recording is itself a replay */
        return get_recorded_len(recorded, "PWD");
    snprintf(folder, sizeof folder, "%s", c->now);
    (void)go_up(folder);
    snprintf(path, sizeof path, "%s/%s", folder, cluster->nodes[0].start.directory);
    if (strlen(c->then) == strlen(c->now) || !realpath(path, folder))
        return 0;
    return strlen(folder) + strlen(c->then) - strlen(c->now);
}

/* A shell passes its directory on as PWD, and keeps a given value that leads there. So another name of the directory
 * can have the recorded length. False: no name has that length. */
static bool add_directory(struct tc_buf *listing, size_t len)
{
    if (len < strlen(OWN_DIRECTORY) || len >= PATH_MAX)
        return false;
    tc_buf_add(listing, "PWD=/proc");
    for (size_t i = strlen(OWN_DIRECTORY); i < len; i++)
        tc_buf_add(listing, "/");
    tc_buf_add(listing, "/self/cwd\n");
    return true;
}

static int try_listing(const char *listing, const struct tc_virtual *recorded, struct tc_run_request *request)
{
    struct tc_run_request trial = *request;
    struct tc_run_result result = {0};
    trial.variables = listing;
    const int status = tc_repeat_silently(&trial, &result, &(struct tc_error){0});
    if (status < 0)
        return status == TC_EINTERRUPTED ? status : 0;
    const struct tc_virtual *now = result.end.virtual_record;
    const bool may_end_early = result.exit_code == 1 && strcmp(result.end.oracle, "crashes") != 0;
    if (now->wire != recorded->wire && !(may_end_early && tc_repeat_is_beginning(now, recorded)))
        return 0;
    request->variables = listing;
    return 1;
}

int tc_checkout_restore_environment(const struct tc_checkout *checkout, const struct tc_virtual *recorded,
                                    struct tc_run_request *request)
{
    static struct tc_buf listing, with_directory;
    const size_t directory_len = measure_directory(checkout, recorded, &request->scenario->cluster);
    if (directory_len == 0 && !has_other_len(recorded, "HOME") && !has_other_len(recorded, "PATH"))
        return 0;
    tc_buf_free(&listing);
    tc_buf_free(&with_directory);
    if (tc_out_read(checkout->folder, TC_REPEAT_ENVIRONMENT_FILE, LISTING_BYTES_MAX, &listing, NULL) < 0 ||
        !tc_warp_is_listing(tc_buf_get(&listing)))
        return 0;
    tc_buf_add(&with_directory, tc_buf_get(&listing));
    int status = 0;
    if (add_directory(&with_directory, directory_len))
        status = try_listing(tc_buf_get(&with_directory), recorded, request);
    return status == 0 ? try_listing(tc_buf_get(&listing), recorded, request) : status;
}
