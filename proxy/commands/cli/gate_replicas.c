/* The replicas that a case of a gate runs, and whether the program of --against is another one. */
#include "gate.h"

#include "proxy/base/random.h"
#include "proxy/nodes/driver/launcher.h"
#include "proxy/nodes/images/images.h"
#include "proxy/nodes/start/driver.h"
#include "proxy/nodes/start/open.h"
#include "proxy/nodes/start/program.h"
#include "proxy/protocol/registry/registry.h"
#include "proxy/run/session/decisions.h"

#include <string.h>
#include <sys/stat.h>

struct tc_scenario *tc_gate_load_scenario(const struct tc_gate_files *g, const struct tc_suite_case *c,
                                          struct tc_error *err)
{
    static struct tc_scenario scenario;
    if (tc_scenario_load(g->library, c->scenario[0] ? c->scenario : "correct", &scenario, err) < 0)
        return NULL;
    if (c->entry->cluster[0] && tc_cluster_replace(g->library, c->entry->cluster, g->intercepts, &scenario, err) < 0)
        return NULL;
    return &scenario;
}

/* NULL: the replicas of a reference cluster are turncoat itself. */
static const struct tc_launcher_class *find_launcher(const struct tc_cluster_spec *spec)
{
    const struct tc_protocol *protocol = tc_protocol_find(spec->protocol);
    return protocol ? tc_driver_of(protocol)->launcher : NULL;
}

/* The file that runs a replica, if turncoat starts it. `other` is the program that would replace it, or "". */
static int find_program(const struct tc_cluster_spec *spec, uint32_t replica, const char *other,
                        char path[static PATH_MAX], struct tc_error *err)
{
    if (spec->commands)
        return tc_cluster_find_program(spec, replica, other, path, err);
    return find_launcher(spec) ? find_launcher(spec)->find_program(spec->version, path, err)
                               : tc_command_program(path, err);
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

void tc_gate_hash_program(struct tc_gate_files *g, const char *path)
{
    struct stat file;
    if (!path || stat(path, &file) != 0)
        return;
    g->build = tc_random_mix(g->build, (uint64_t)file.st_size);
    g->build = tc_random_mix(g->build, (uint64_t)file.st_mtim.tv_sec * 1000000000 + (uint64_t)file.st_mtim.tv_nsec);
}

json_t *tc_gate_describe_replicas(struct tc_gate_files *g, const struct tc_suite_case *c,
                                  const struct tc_cluster_spec *spec)
{
    char path[PATH_MAX];
    struct tc_error ignored = {0}; /* the runs report it */
    const char *file = c->entry->cluster[0] ? c->entry->cluster : spec->path;
    const char *bug = tc_arguments_text(g->a, TC_OPTION_BUG, spec->bug);
    const struct tc_registry_row *row = tc_registry_find(spec->protocol);
    for (uint32_t i = 0; i < (spec->commands ? spec->cluster.n : spec->start); i++)
        tc_gate_hash_program(g, find_program(spec, i, "", path, &ignored) == 0 ? path : NULL);
    if (spec->commands && !g->intercepts)
        return json_sprintf("yours, of %s (%s), with the program %s", file, spec->protocol, name_program(spec, path));
    if (!spec->start)
        return json_sprintf("yours, of %s (%s), not started by turncoat", file, spec->protocol);
    if (find_launcher(spec))
        return json_sprintf("stock nodes of %s that turncoat sets up, %s: %s", spec->protocol, c->world->label,
                            find_program(spec, 0, "", path, &ignored) == 0 ? path : "not found");
    const bool is_model = row && row->is_model;
    return json_sprintf("%s %s%s%s, %s: %s ran", is_model ? "the model" : "turncoat's own reference replicas of",
                        spec->protocol, *bug ? " with the seeded bug " : "", bug, c->world->label,
                        is_model ? "no implementation" : "none of your code");
}

bool tc_gate_is_same_file(const char *one, const char *other)
{
    struct stat a, b;
    return stat(one, &a) == 0 && stat(other, &b) == 0 && a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}

json_t *tc_gate_name_subject(const struct tc_gate_files *g, const char *cluster, const char *protocol)
{
    if (!*cluster)
        return tc_json_text(*protocol ? protocol : tc_protocols[0]->name);
    uint32_t at = 0;
    while (at < g->case_count && !tc_gate_is_same_file(g->cases[at].entry->cluster, cluster))
        at++;
    const char *first = at < g->case_count ? g->cases[at].entry->cluster : cluster;
    return json_sprintf("cluster %016llx",
                        (unsigned long long)tc_random_mix_text(0, tc_arguments_text(g->a, TC_OPTION_CLUSTER, first)));
}

int tc_gate_check_against(const struct tc_gate_files *g, const struct tc_suite_case *c, bool *is_identical,
                          struct tc_error *err)
{
    char own[PATH_MAX];
    const char *against = g->a->values[TC_OPTION_AGAINST];
    struct tc_scenario *scenario = tc_gate_load_scenario(g, c, err);
    if (!scenario || tc_images_resolve(&scenario->cluster, err) < 0)
        return err->code;
    struct tc_cluster_spec *spec = &scenario->cluster;
    uint64_t hashes[TC_BUILDS] = {0};
    int status = 0;
    for (uint32_t i = 0; status == 0 && hashes[0] == hashes[1] && i < (spec->commands ? spec->cluster.n : spec->start);
         i++) {
        status = find_program(spec, i, against, own, err);
        for (enum tc_build build = TC_BUILD_OWN; status == 0 && build < TC_BUILDS; build++)
            if (tc_decisions_content((const char *[]){own, against} + build, 1, &hashes[build], err) < 0)
                status = err->code = TC_EUSAGE;
    }
    *is_identical = hashes[0] == hashes[1];
    return tc_cluster_program(spec, against, err) < 0 || status < 0 ? tc_error_wrap(err, "--against") : 0;
}
