/* Testnets often mount all homes into every container, where a script chooses one. The homes still tell whose they are:
 * their lists of peers pair the id of each node with its address. */
#include "mounted.h"

#include "homes.h"
#include "proxy/base/nodeset.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define DEPTH_MAX   3    /* as in testnet/node0/simd */
#define FOLDERS_MAX 4096 /* in one mount */
#define HOMES_MAX   256

/* What speaks for a home. Each reason outweighs all weaker ones together. */
enum { MOUNTED_BY_NO_OTHER = 1, NAMED_BY_COMMAND = 2, DIALLED_AT_ADDRESS = 4 };

struct candidate {
    char name[TC_PATH_MAX]; /* relative to the cluster file */
    struct tc_home home;
    struct tc_nodeset mounted_by, named_by;
};

struct search {
    const struct tc_cluster_spec *spec;
    struct candidate candidates[HOMES_MAX];
    size_t count;
    /* The mount that is being searched, with its replica. */
    const struct tc_mount_spec *mount;
    uint32_t folders, node;
    struct tc_invocation invocation;
};

/* True if a text of the row is the path, or assigns it. */
static bool has_path(const struct tc_row *row, const char *path)
{
    for (const char *at = row->texts; at < row->texts + row->len; at += strlen(at) + 1) {
        const char *sign = strchr(at, '=');
        if (strcmp(sign ? sign + 1 : at, path) == 0)
            return true;
    }
    return false;
}

/* NULL: the directory is no complete home. */
static struct candidate *add_candidate(struct search *s, const char *name)
{
    char genesis[TC_HOME_PATH_MAX];
    struct tc_error ignored = {0};
    for (size_t i = 0; i < s->count; i++)
        if (strcmp(s->candidates[i].name, name) == 0)
            return &s->candidates[i];
    if (s->count == HOMES_MAX)
        return NULL;
    struct candidate *added = &s->candidates[s->count];
    *added = (struct candidate){0};
    snprintf(added->name, sizeof added->name, "%s", name);
    tc_home_locate(s->spec, s->node, added->name, &added->home);
    const int status = tc_home_identify(&added->home, &ignored);
    tc_home_find_file(s->spec, s->node, name, added->home.settings.files.genesis, genesis);
    if (status < 0 || access(genesis, R_OK) != 0) {
        tc_home_close(&added->home);
        return NULL;
    }
    s->count++;
    return added;
}

static int may_be_folder(const struct dirent *entry)
{
    return (entry->d_type == DT_DIR || entry->d_type == DT_UNKNOWN) && strcmp(entry->d_name, ".") != 0 &&
           strcmp(entry->d_name, "..") != 0;
}

static void search_folder(struct search *s, const char *name, int depth)
{
    char path[TC_PATH_MAX];
    struct candidate *found = add_candidate(s, name);
    if (found) {
        snprintf(path, sizeof path, "%s%s", s->mount->target, name + strlen(s->mount->source));
        tc_nodeset_add(&found->mounted_by, s->node);
        if (has_path(&s->invocation.arguments, path) || has_path(&s->invocation.environment, path))
            tc_nodeset_add(&found->named_by, s->node);
        return;
    }
    struct tc_home folder = {0};
    struct dirent **entries = NULL;
    tc_home_locate(s->spec, s->node, name, &folder);
    const int count = depth < DEPTH_MAX ? scandir(folder.path, &entries, may_be_folder, versionsort) : 0;
    for (int i = 0; i < count; i++) {
        const int len = snprintf(path, sizeof path, "%s/%s", name, entries[i]->d_name);
        if (len < (int)sizeof path && s->folders++ < FOLDERS_MAX)
            search_folder(s, path, depth + 1);
        free(entries[i]);
    }
    free((void *)entries);
}

static void search_mounts(struct search *s)
{
    const struct tc_start_spec *start = &s->spec->nodes[s->node].start;
    s->invocation.arguments.len = s->invocation.environment.len = 0;
    tc_invocation_of_command(start, &s->invocation);
    for (uint32_t i = 0; i < start->container.mount_count; i++) {
        s->mount = &start->container.mounts[i];
        s->folders = 0;
        if (s->mount->source)
            search_folder(s, s->mount->source, 0);
    }
}

static bool has_address(const struct tc_cluster_node *node, const char *address)
{
    const char *name = node->start.container.names.row;
    for (uint32_t i = 0; i < node->start.container.names.count; i++, name += strlen(name) + 1)
        if (strncasecmp(address, name, strlen(name)) == 0 && address[strlen(name)] == ':')
            return true;
    return strcmp(address, node->address) == 0;
}

static int weigh_candidate(const struct search *s, const struct candidate *candidate, uint32_t node)
{
    char address[TC_ADDRESS_MAX];
    int weight = 0;
    if (!tc_nodeset_has(&candidate->mounted_by, node))
        return 0;
    if (tc_nodeset_count(&candidate->mounted_by) == 1)
        weight += MOUNTED_BY_NO_OTHER;
    if (tc_nodeset_has(&candidate->named_by, node))
        weight += NAMED_BY_COMMAND;
    for (size_t i = 0; i < s->count; i++)
        if (tc_home_find_peer(&s->candidates[i].home, &candidate->home, address))
            return weight + (has_address(&s->spec->nodes[node], address) ? DIALLED_AT_ADDRESS : 0);
    return weight;
}

/* "": none fits, or several fit equally. */
static const char *choose_home(const struct search *s, uint32_t node)
{
    const char *chosen = "";
    int best = 0;
    for (size_t i = 0; i < s->count; i++) {
        const int weight = weigh_candidate(s, &s->candidates[i], node);
        if (weight < best)
            continue;
        chosen = weight > best ? s->candidates[i].name : "";
        best = weight;
    }
    return chosen;
}

int tc_cometbft_find_mounted_homes(struct tc_cluster_spec *spec, struct tc_error *err)
{
    struct search *s = calloc(1, sizeof *s);
    if (!s)
        return tc_error_set(err, TC_EMEMORY, "no memory to search for homes");
    s->spec = spec;
    for (s->node = 0; s->node < spec->cluster.n; s->node++)
        search_mounts(s);
    for (uint32_t node = 0; node < spec->cluster.n; node++)
        if (!spec->nodes[node].home[0])
            snprintf(spec->nodes[node].home, sizeof spec->nodes[node].home, "%s", choose_home(s, node));
    for (size_t i = 0; i < s->count; i++)
        tc_home_close(&s->candidates[i].home);
    free(s);
    return 0;
}
