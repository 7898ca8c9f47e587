#define _GNU_SOURCE
#include "recognise.h"

#include "proxy/nodes/sockets/processes.h"
#include "proxy/nodes/start/driver.h"
#include "proxy/protocol/registry/registry.h"
#include "reference/node/config.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* ---- the reference replicas ---- */

static bool has_argument(const char *arguments, size_t len, const char *word)
{
    for (const char *at = arguments; at < arguments + len; at += strlen(at) + 1)
        if (strcmp(at, word) == 0)
            return true;
    return false;
}

static bool recognise_reference(pid_t pid, const char *arguments, size_t len, struct tc_program *program)
{
    static struct tc_node_config config; /* large */
    char path[TC_PATH_MAX];
    size_t size;
    const char *file = tc_inspect_option(arguments, len, "--config"), *key = tc_inspect_option(arguments, len, "--key");
    const char *number = tc_inspect_option(arguments, len, "--id");
    if (!file || !key || !number || !has_argument(arguments, len, "replica"))
        return false;
    tc_inspect_path(pid, file, path);
    char *text = tc_inspect_file(pid, path, TC_INSPECT_CONFIG_MAX, &size);
    const bool is_read = text && tc_node_config_parse(path, text, &config, NULL) == 0;
    free(text);
    if (!is_read)
        return false;
    const char *colon = strrchr(config.listen, ':');
    snprintf(program->protocol, sizeof program->protocol, "%s", config.protocol);
    snprintf(program->id, sizeof program->id, "%s", config.cluster.id);
    program->f = config.cluster.f;
    program->number = (int32_t)strtol(number, NULL, 10);
    program->peer_port = colon ? (uint16_t)strtoul(colon + 1, NULL, 10) : 0;
    tc_inspect_path(pid, key, program->key);
    return true;
}

/* ---- any program ---- */

/* True if `path` names the file to which a link in the process's /proc leads. */
static bool is_same_file(pid_t pid, const char *link, const char *path)
{
    char seen[TC_PATH_MAX + 64];
    struct stat its, own;
    snprintf(seen, sizeof seen, "/proc/%d/%s", (int)pid, link);
    return stat(seen, &its) == 0 && stat(path, &own) == 0 && its.st_dev == own.st_dev && its.st_ino == own.st_ino;
}

/* The file to which its output goes. A container's output goes to its runtime. */
static void find_log(pid_t pid, struct tc_program *program)
{
    static const char *const names[] = {"fd/1", "fd/2"};
    struct stat st;
    for (size_t i = 0; i < 2; i++)
        if (tc_process_link(pid, names[i], program->log, sizeof program->log) && stat(program->log, &st) == 0 &&
            S_ISREG(st.st_mode) && is_same_file(pid, names[i], program->log))
            return;
    program->log[0] = '\0';
}

/* Makes a path of a process with mounts of its own one that turncoat can open. Many such processes, as those of 'ip
 * netns exec' or systemd, see the same file there. True: this one does not, and the path leads through its /proc. */
static bool translate_path(pid_t pid, char path[static TC_PATH_MAX])
{
    char link[TC_PATH_MAX + 8];
    snprintf(link, sizeof link, "root%s", path);
    if (!path[0] || is_same_file(pid, link, path))
        return false;
    if (snprintf(path, TC_PATH_MAX, "/proc/%d/%s", (int)pid, link) >= TC_PATH_MAX)
        path[0] = '\0';
    return true;
}

/* Only a container by which a run finds the process: not turncoat's own, and not one of a runtime that it cannot ask.
 */
static void find_container(pid_t pid, struct tc_program *program)
{
    char own[TC_CONTAINER_ID_SIZE];
    pid_t first;
    if (!tc_container_of(pid, program->container) ||
        (tc_container_of(getpid(), own) && strcmp(own, program->container) == 0) ||
        tc_container_find(program->container, &first, NULL) < 0)
        program->container[0] = '\0';
}

void tc_recognise(pid_t pid, const char *arguments, size_t len, struct tc_program *program)
{
    char own[64], its[64];
    *program = (struct tc_program){.number = -1};
    /* Processes of one container share their files; turncoat itself may run in one, too. */
    const bool has_own_mounts = tc_process_link(getpid(), "ns/mnt", own, sizeof own) &&
                                tc_process_link(pid, "ns/mnt", its, sizeof its) && strcmp(own, its) != 0;
    if (has_own_mounts)
        find_container(pid, program);
    bool is_known = recognise_reference(pid, arguments, len, program);
    for (size_t i = 0; !is_known && tc_registry_at(i); i++) {
        const struct tc_homes_class *homes = tc_driver_of(tc_registry_at(i)->protocol)->homes;
        is_known = homes && homes->recognise(pid, arguments, len, program);
    }
    if (has_own_mounts)
        program->has_own_files = translate_path(pid, program->home[0] ? program->home : program->key);
    find_log(pid, program);
}
