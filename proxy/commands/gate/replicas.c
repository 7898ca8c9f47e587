/* The replicas that a case runs, and whether the program of --against is another one. */
#include "gate.h"

#include "proxy/nodes/driver/launcher.h"
#include "proxy/nodes/images/images.h"
#include "proxy/nodes/start/driver.h"
#include "proxy/nodes/start/open.h"
#include "proxy/nodes/start/program.h"
#include "proxy/protocol/registry/registry.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

struct tc_scenario *tc_gate_load_scenario(const struct tc_gate_request *request, const struct tc_suite_case *c,
                                          struct tc_error *err)
{
    static struct tc_scenario scenario;
    if (tc_scenario_load(request->library, c->scenario[0] ? c->scenario : "correct", &scenario, err) < 0)
        return NULL;
    if (c->entry->cluster[0] &&
        tc_cluster_replace(request->library, c->entry->cluster, request->intercepts, &scenario, err) < 0)
        return NULL;
    return &scenario;
}

static struct tc_cluster_spec *load_cluster(const struct tc_gate_request *request, const struct tc_suite_case *c,
                                            struct tc_error *err)
{
    struct tc_scenario *scenario = tc_gate_load_scenario(request, c, err);
    return !scenario || (!request->intercepts && tc_images_resolve(&scenario->cluster, err) < 0) ? NULL
                                                                                                 : &scenario->cluster;
}

int tc_gate_prepare_images(const struct tc_gate_request *request, const struct tc_suite_case *what, const char **note,
                           struct tc_error *err)
{
    static struct tc_scenario scenario;
    struct tc_error ignored = {0}; /* the runs report it */
    const char *file = what->entry->cluster;
    if (!what->world->has_processes || request->intercepts ||
        (*file ? tc_cluster_open(request->library, file, false, &scenario.cluster, &ignored)
               : tc_scenario_load(request->library, what->scenario, &scenario, &ignored)) < 0)
        return 0;
    const int status = tc_images_resolve(&scenario.cluster, err);
    if (!*note)
        *note = tc_images_note(&scenario.cluster);
    return status;
}

/* NULL: the replicas of a reference cluster are turncoat itself. */
static const struct tc_launcher_class *find_launcher(const struct tc_cluster_spec *spec)
{
    const struct tc_protocol *protocol = tc_protocol_find(spec->protocol);
    return protocol ? tc_driver_of(protocol)->launcher : NULL;
}

/* The file that runs a replica, if turncoat starts it. `other` is the program that would replace it, or "". */
static int find_program(const struct tc_gate_request *request, const struct tc_cluster_spec *spec, uint32_t replica,
                        const char *other, char path[static PATH_MAX], struct tc_error *err)
{
    if (spec->commands)
        return tc_cluster_find_program(spec, replica, other, path, err);
    if (find_launcher(spec))
        return find_launcher(spec)->find_program(spec->version, path, err);
    (void)snprintf(path, PATH_MAX, "%s", request->program);
    return 0;
}

/* The program of the first replica. Its arguments may hold a password. */
static const char *name_program(const struct tc_cluster_spec *spec, char path[static PATH_MAX])
{
    const struct tc_start_spec *start = &spec->nodes[0].start;
    const char *words[4] = {start->command};
    if (tc_cluster_find_program(spec, 0, "", path, &(struct tc_error){0}) == 0)
        return strrchr(path, '/') + 1;
    for (uint32_t i = 1; i < 3 && i < start->argument_count; i++)
        words[i] = words[i - 1] + strlen(words[i - 1]) + 1;
    return start->argument_count > 0 ? tc_shell_program(words, path) : "of its image";
}

void tc_gate_describe_own(const char *protocol, const char *bug, const char *world, char *text, size_t size)
{
    const struct tc_registry_row *row = tc_registry_find(protocol);
    const bool is_model = row && row->is_model;
    (void)snprintf(text, size, "%s %s%s%s, %s: %s ran", is_model ? "the model" : "turncoat's own reference replicas of",
                   protocol, *bug ? " with the seeded bug " : "", bug, world,
                   is_model ? "no implementation" : "none of your code");
}

void tc_gate_describe_replicas(const struct tc_gate_request *request, const struct tc_suite_case *what, char *text,
                               size_t size)
{
    char path[PATH_MAX];
    struct tc_error ignored = {0}; /* the runs report it */
    const struct tc_cluster_spec *spec = load_cluster(request, what, &ignored);
    const char *file = what->entry->cluster[0] || !spec ? what->entry->cluster : spec->path;
    text[0] = '\0';
    if (!spec)
        return;
    const char *bug = request->bug ? request->bug : spec->bug;
    if (spec->commands && !request->intercepts)
        (void)snprintf(text, size, "yours, of %s (%s), with the program %s", file, spec->protocol,
                       name_program(spec, path));
    else if (!spec->start)
        (void)snprintf(text, size, "yours, of %s (%s), not started by turncoat", file, spec->protocol);
    else if (find_launcher(spec))
        (void)snprintf(text, size, "stock nodes of %s that turncoat sets up, %s: %s", spec->protocol,
                       what->world->label,
                       find_program(request, spec, 0, "", path, &ignored) == 0 ? path : "not found");
    else
        tc_gate_describe_own(spec->protocol, bug, what->world->label, text, size);
}

bool tc_gate_is_exclusive(const struct tc_gate_request *request, const struct tc_suite_case *what)
{
    struct tc_error ignored = {0}; /* the runs report it */
    if (!what->world->has_virtual_time)
        return true;
    const struct tc_cluster_spec *spec = what->world->has_processes ? load_cluster(request, what, &ignored) : NULL;
    return spec && spec->data_dir[0];
}

bool tc_gate_is_same_file(const char *one, const char *other)
{
    struct stat a, b;
    return stat(one, &a) == 0 && stat(other, &b) == 0 && a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}

static int compare_files(const char *one, const char *other, bool *is_same, struct tc_error *err)
{
    FILE *const files[2] = {fopen(one, "rbe"), fopen(other, "rbe")};
    char bytes[2][4096];
    *is_same = files[0] && files[1];
    for (size_t len = sizeof bytes[0]; *is_same && len == sizeof bytes[0];) {
        len = fread(bytes[0], 1, sizeof bytes[0], files[0]);
        *is_same = fread(bytes[1], 1, sizeof bytes[1], files[1]) == len && memcmp(bytes[0], bytes[1], len) == 0;
    }
    int status = 0;
    for (int i = 0; i < 2; i++) {
        if (!files[i] || ferror(files[i]))
            status = tc_error_set(err, TC_EUSAGE, "cannot read %s, to compare the two programs", i ? other : one);
        if (files[i])
            (void)fclose(files[i]);
    }
    return status;
}

int tc_gate_check_against(const struct tc_gate_request *request, const struct tc_suite_case *what, bool *is_identical,
                          struct tc_error *err)
{
    char own[PATH_MAX];
    struct tc_cluster_spec *spec = load_cluster(request, what, err);
    if (!spec)
        return err->code;
    const uint32_t count = spec->commands ? spec->cluster.n : spec->start;
    int status = 0;
    *is_identical = true;
    for (uint32_t i = 0; status == 0 && *is_identical && i < count; i++) {
        status = find_program(request, spec, i, request->against, own, err);
        if (status == 0)
            status = compare_files(own, request->against, is_identical, err);
    }
    struct tc_error refused = {0};
    if (tc_cluster_program(spec, request->against, &refused) < 0)
        status = tc_error_set(err, refused.code, "%s", refused.text);
    return status < 0 ? tc_error_wrap(err, "--against") : 0;
}
