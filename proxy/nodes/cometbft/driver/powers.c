/* Writes a chain's genesis.json with other voting powers. */
#include "homes.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <sys/stat.h>

#define FILE_SIZE_MAX ((off_t)16 << 20)

struct file {
    char path[TC_HOME_PATH_MAX];
    struct stat status;
};

/* Settings that cannot be read leave the defaults; the start of the node reports them. */
static struct tc_node_files list_files(const struct tc_cluster_spec *spec, uint32_t node)
{
    struct tc_settings settings;
    (void)tc_cometbft_homes_settings(spec, node, &settings, NULL);
    return settings.files;
}

static bool find_file(const struct tc_cluster_spec *spec, uint32_t node, const char *name, struct file *out)
{
    tc_home_find_file(spec, node, spec->nodes[node].home, name, out->path);
    return spec->nodes[node].home[0] && stat(out->path, &out->status) == 0;
}

/* NULL: it is missing, too large, or no JSON. */
static json_t *read_json(const struct tc_cluster_spec *spec, uint32_t node, const char *name)
{
    struct file file = {0};
    if (!find_file(spec, node, name, &file) || !S_ISREG(file.status.st_mode) || file.status.st_size > FILE_SIZE_MAX)
        return NULL;
    return json_load_file(file.path, 0, NULL);
}

/* The entry with the node's key; NULL: there is none. */
static json_t *find_validator(const struct tc_cluster_spec *spec, uint32_t node, const json_t *validators)
{
    json_t *key = read_json(spec, node, list_files(spec, node).signing_key), *found = NULL;
    for (size_t i = 0; i < json_array_size(validators); i++)
        if (json_equal(json_object_get(json_array_get(validators, i), "pub_key"), json_object_get(key, "pub_key")))
            found = json_array_get(validators, i);
    json_decref(key);
    return found;
}

static int check_homes(const struct tc_cluster_spec *spec, const json_t *validators, struct tc_error *err)
{
    size_t found = 0;
    for (uint32_t node = 0; node < spec->cluster.n; node++) {
        struct file file = {0};
        const struct tc_node_files files = list_files(spec, node);
        char state[TC_SETTINGS_PATH_MAX + 16]; /* with it, a node ignores the validators of genesis.json */
        snprintf(state, sizeof state, "%s/state.db", files.data);
        if (!find_file(spec, node, files.genesis, &file))
            return tc_error_set(err, TC_EUSAGE, "replica %u has no home with a genesis.json", node);
        if (find_file(spec, node, TC_COMETBFT_CHAIN_FILE, &file))
            return tc_error_set(err, TC_EUSAGE, "those of a Cosmos SDK chain follow from its stakes");
        if (find_file(spec, node, state, &file))
            return tc_error_set(err, TC_EUSAGE, "the home of replica %u has the state of an earlier start", node);
        found += find_validator(spec, node, validators) != NULL;
    }
    if (found == 0 || found != json_array_size(validators))
        return tc_error_set(err, TC_EUSAGE, "genesis.json does not list just the validators of the homes");
    return 0;
}

static int set_power(const struct tc_cluster_spec *spec, uint32_t node, const json_t *validators, struct tc_error *err)
{
    json_t *validator = find_validator(spec, node, validators);
    const uint64_t power = spec->cluster.powers[node];
    if ((validator != NULL) != (power > 0))
        return tc_error_set(err, TC_EUSAGE, "powers: expected %s for replica %u, as in genesis.json",
                            validator ? "at least 1" : "0", node);
    if (validator && json_object_set_new(validator, "power", json_sprintf("%" PRIu64, power)) < 0)
        return tc_error_set(err, TC_EMEMORY, "no memory for genesis.json");
    return 0;
}

int tc_cometbft_write_powers(const struct tc_cluster_spec *spec, const char *path, struct tc_error *err)
{
    json_auto_t *genesis = read_json(spec, 0, list_files(spec, 0).genesis);
    const json_t *validators = json_object_get(genesis, "validators");
    int status = check_homes(spec, validators, err);
    for (uint32_t node = 0; status == 0 && path && node < spec->cluster.n; node++)
        status = set_power(spec, node, validators, err);
    if (status == 0 && path && json_dump_file(genesis, path, JSON_INDENT(2)) < 0)
        status = tc_error_set(err, TC_EIO, "cannot write %s", path);
    return status;
}
