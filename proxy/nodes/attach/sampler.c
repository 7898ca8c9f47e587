#include "sampler.h"

#include "lab.h"
#include "proxy/base/files/files.h"
#include "proxy/base/words.h"
#include "proxy/nodes/running/running.h"
#include "proxy/nodes/sockets/processes.h"
#include "proxy/nodes/start/written.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define ENTRIES_MAX   20000 /* of one replica's directories */
#define ANCESTORS_MAX 32
#define BLOCK_BYTES   512 /* the unit of st_blocks */

/* A process as it was first seen, so that an orphan stays with its replica. */
struct process {
    pid_t pid, parent, group;
};

/* The machine's processes, in the order of their ids. */
struct processes {
    size_t count;
    struct process list[TC_PROCESSES_MAX];
};

struct tc_sampler {
    const struct tc_run_nodes *nodes;
    uint64_t entries; /* read in this call */
    struct processes *known, tables[2];
};

struct tc_sampler *tc_sampler_new(const struct tc_run_nodes *nodes)
{
    struct tc_sampler *sampler = malloc(sizeof *sampler); /* only the entries in use are touched */
    if (!sampler)
        return NULL;
    sampler->nodes = nodes;
    sampler->known = sampler->tables;
    sampler->known->count = 0;
    return sampler;
}

/* ---- processes ---- */

/* Reads the first numbers of a file of the process; in `stat`, those after its name and state. False: it has ended. */
static bool read_numbers(pid_t pid, const char *name, long numbers[static 3])
{
    char path[64], text[256];
    snprintf(path, sizeof path, "/proc/%d/%s", (int)pid, name);
    if (tc_files_read_text(path, text, sizeof text) <= 0)
        return false;
    char *at = strrchr(text, ')');
    at = at ? at + strnlen(at, strlen(") S")) : text;
    for (int i = 0; i < 3; i++)
        numbers[i] = strtol(at, &at, 10);
    return true;
}

static int compare_pid(const void *pid, const void *process)
{
    return *(const pid_t *)pid - ((const struct process *)process)->pid;
}

static const struct process *find_process(const struct processes *all, pid_t pid)
{
    return bsearch(&pid, all->list, all->count, sizeof *all->list, compare_pid);
}

/* Only new processes are read. */
static void list_processes(struct tc_sampler *sampler)
{
    struct processes *now = &sampler->tables[sampler->known == sampler->tables];
    TC_AUTO_DIR all = opendir("/proc");
    now->count = 0;
    for (const struct dirent *entry; all && now->count < TC_PROCESSES_MAX && (entry = readdir(all));) {
        const pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);
        const struct process *known = find_process(sampler->known, pid);
        long numbers[3];
        if (known)
            now->list[now->count++] = *known;
        else if (pid > 0 && read_numbers(pid, "stat", numbers))
            now->list[now->count++] = (struct process){pid, (pid_t)numbers[0], (pid_t)numbers[1]};
    }
    sampler->entries += now->count;
    sampler->known = now;
}

/* The replica that a process belongs to, or TC_NODE_NONE. `firsts` has the first process of each replica, or 0. */
static uint16_t find_owner(const struct tc_sampler *sampler, const struct process *process, const pid_t *firsts)
{
    for (int depth = 0; process && depth < ANCESTORS_MAX; depth++) {
        for (uint32_t node = 0; node < sampler->nodes->session->cluster.n; node++)
            if (firsts[node] && (process->pid == firsts[node] || process->group == firsts[node]))
                return (uint16_t)node;
        process = find_process(sampler->known, process->parent);
    }
    return TC_NODE_NONE;
}

static int64_t count_descriptors(struct tc_sampler *sampler, pid_t pid)
{
    char path[32];
    struct stat status;
    int64_t count = 0;
    snprintf(path, sizeof path, "/proc/%d/fd", (int)pid);
    if (stat(path, &status) == 0 && status.st_size > 0) /* since Linux 6.2 */
        return status.st_size;
    TC_AUTO_DIR all = opendir(path);
    if (!all)
        return errno == ENOENT ? 0 : TC_USAGE_UNKNOWN;
    for (const struct dirent *entry; (entry = readdir(all));)
        count += entry->d_name[0] != '.';
    sampler->entries += (uint64_t)count;
    return count;
}

static void add_amount(int64_t *sum, int64_t amount)
{
    *sum = *sum == TC_USAGE_UNKNOWN || amount == TC_USAGE_UNKNOWN ? TC_USAGE_UNKNOWN : *sum + amount;
}

/* False if the process has ended. */
static bool add_process(struct tc_sampler *sampler, pid_t pid, struct tc_usage_sample *sample)
{
    long pages[3]; /* all, the resident ones, and those of them that belong to files */
    if (!read_numbers(pid, "statm", pages) || pages[0] == 0)
        return false;
    add_amount(&sample->of[TC_RESOURCE_MEMORY], (pages[1] - pages[2]) * sysconf(_SC_PAGESIZE));
    add_amount(&sample->of[TC_RESOURCE_FILES], count_descriptors(sampler, pid));
    return true;
}

/* ---- disks ---- */

struct disk {
    struct tc_usage_sample *sample;
    uint64_t entries;
    bool is_unknown;
};

static bool is_log(const char *name)
{
    return fnmatch("@(logs|*.log|*.log.*|*.out|*.wal)", name, FNM_EXTMATCH) == 0;
}

/* Adds the files below a directory, without following links. */
static void add_directory(void *self, const char *path)
{
    struct disk *disk = self;
    TC_AUTO_TREE tree = fts_open((char *[]){(char *)path, NULL}, TC_FILES_OWN_TREE, NULL);
    disk->is_unknown |= !tree;
    for (const FTSENT *entry; tree && !disk->is_unknown && (entry = fts_read(tree));) {
        disk->is_unknown = ++disk->entries > ENTRIES_MAX || (entry->fts_info == FTS_DNR && entry->fts_errno != ENOENT);
        if (entry->fts_info != FTS_F)
            continue;
        const int64_t bytes = entry->fts_statp->st_blocks * BLOCK_BYTES;
        disk->sample->of[TC_RESOURCE_DISK] += bytes;
        if (!is_log(entry->fts_name) && !is_log(entry->fts_parent->fts_name))
            disk->sample->of[TC_RESOURCE_DATA] += bytes;
    }
}

static void read_disk(struct tc_sampler *sampler, uint16_t node, struct tc_usage_sample *sample)
{
    const struct tc_run_nodes *nodes = sampler->nodes;
    const char *home = nodes->scenario->cluster.nodes[node].home;
    struct disk disk = {.sample = sample};
    char path[TC_PATH_MAX + 16] = "";
    if (tc_run_has_commands(nodes)) {
        tc_commands_visit_written(tc_run_lab_commands(nodes->lab), node, add_directory, &disk);
    } else {
        if (nodes->launch)
            snprintf(path, sizeof path, "%s/node%u", tc_launch_data_dir(nodes->launch), node);
        else if (home[0])
            tc_resolve_path(tc_run_cluster_path(nodes), home, path, TC_PATH_MAX);
        char *real = realpath(path, NULL);
        disk.is_unknown = !real;
        if (real)
            add_directory(&disk, real);
        free(real);
    }
    if (disk.is_unknown)
        sample->of[TC_RESOURCE_DISK] = sample->of[TC_RESOURCE_DATA] = TC_USAGE_UNKNOWN;
    sampler->entries += disk.entries;
}

/* ---- */

static pid_t find_first_process(const struct tc_run_nodes *nodes, uint16_t node)
{
    if (nodes->supervisor)
        return tc_supervisor_pid(nodes->supervisor, node);
    return tc_running_pid(node);
}

static bool has_several_processes(const struct tc_start_spec *start)
{
    for (uint32_t i = 0; i < start->side_count; i++)
        if (!start->sides[i]->left_out)
            return true;
    return start->beside_count > 0;
}

uint64_t tc_sampler_read(struct tc_sampler *sampler, struct tc_usage_sample *samples)
{
    const struct tc_run_nodes *nodes = sampler->nodes;
    const uint32_t n = nodes->session->cluster.n;
    pid_t firsts[TC_REPLICAS_MAX] = {0};
    memset(samples, 0, n * sizeof *samples);
    for (uint16_t node = 0; node < n; node++)
        firsts[node] = find_first_process(nodes, node);
    sampler->entries = 0;
    list_processes(sampler);
    for (size_t i = 0; i < sampler->known->count; i++) {
        const struct process *process = &sampler->known->list[i];
        const uint16_t node = find_owner(sampler, process, firsts);
        if (node == TC_NODE_NONE)
            continue;
        /* The parent of several commands is a fork of turncoat. */
        const struct tc_start_spec *start = &nodes->scenario->cluster.nodes[node].start;
        const bool is_ours = process->pid == firsts[node] && tc_run_has_commands(nodes) && has_several_processes(start);
        if (!is_ours && add_process(sampler, process->pid, &samples[node]))
            samples[node].pid = firsts[node];
    }
    for (uint16_t node = 0; node < n; node++)
        if (samples[node].pid)
            read_disk(sampler, node, &samples[node]);
    return sampler->entries;
}
