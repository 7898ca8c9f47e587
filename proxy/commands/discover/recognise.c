#include "recognise.h"

#include "proxy/nodes/running/way.h"
#include "proxy/nodes/sockets/container.h"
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

static bool recognise_reference(const struct tc_inspected *process, const char *arguments, size_t len,
                                struct tc_program *program)
{
    static struct tc_node_config config; /* large */
    char path[TC_PATH_MAX];
    size_t size;
    const char *file = tc_inspect_option(arguments, len, "--config"), *key = tc_inspect_option(arguments, len, "--key");
    const char *number = tc_inspect_option(arguments, len, "--id");
    if (!file || !key || !number || !has_argument(arguments, len, "replica"))
        return false;
    tc_inspect_path(process, file, path);
    char *text = tc_inspect_file(process, path, TC_INSPECT_CONFIG_MAX, &size);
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
    tc_inspect_path(process, key, program->key);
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

/* True if the process sees the same file at this path as turncoat does. Many with mounts of their own do, as those of
 * 'ip netns exec' or systemd. */
static bool is_shared(pid_t pid, const char *path)
{
    char link[TC_PATH_MAX + 8];
    snprintf(link, sizeof link, "root%s", path);
    return !path[0] || is_same_file(pid, link, path);
}

/* The file to which the output of a process on this machine goes. */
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

/* The same among the process's own files. Without one, a service of systemd writes to the journal. */
static void find_own_log(const struct tc_inspected *process, struct tc_program *program)
{
    char groups[TC_PATH_MAX], byte;
    const struct tc_process_question question = {TC_PROCESS_FILE, program->log, 0};
    if (tc_inspected_text(process, TC_PROCESS_OUTPUT, program->log, sizeof program->log) &&
        tc_inspected_read(process, &question, &byte, 1) >= 0)
        return;
    program->log[0] = '\0';
    (void)tc_inspected_text(process, TC_PROCESS_GROUPS, groups, sizeof groups);
    const char *slice = strstr(groups, "/system.slice/"), *end = slice ? strstr(slice, ".service") : NULL;
    const char *name = end ? (const char *)memrchr(slice, '/', (size_t)(end - slice)) + 1 : NULL;
    if (name && tc_location_way(program->at) == TC_WAY_SSH)
        snprintf(program->unit, sizeof program->unit, "%.*s.service", (int)(end - name), name);
}

/* Processes of one container share their files, and turncoat itself may run in one, too. */
static void find_location(pid_t pid, struct tc_program *program)
{
    char own[TC_CONTAINER_ID_SIZE], its[TC_CONTAINER_ID_SIZE], filter[TC_CONTAINER_ID_SIZE + 8];
    struct tc_location location;
    const bool is_contained = tc_container_of(pid, its) && !(tc_container_of(getpid(), own) && strcmp(own, its) == 0);
    snprintf(filter, sizeof filter, "id=%s", is_contained ? its : "");
    if (is_contained && tc_way_find_container(filter, &location)) {
        location.group[0] = '\0';
        (void)tc_location_text(&location, program->at);
    } else if (!is_shared(pid, program->home[0] ? program->home : program->key)) {
        snprintf(program->at, sizeof program->at, "here");
    }
}

void tc_recognise(const struct tc_inspected *process, const char *at, const char *arguments, size_t len,
                  struct tc_program *program)
{
    *program = (struct tc_program){.number = -1};
    bool is_known = recognise_reference(process, arguments, len, program);
    for (size_t i = 0; !is_known && tc_registry_at(i); i++) {
        const struct tc_homes_class *homes = tc_driver_of(tc_registry_at(i)->protocol)->homes;
        is_known = homes && homes->recognise(process, program);
    }
    if (!is_known)
        (void)tc_recognise_qbft(process, arguments, len, program);
    if (at)
        snprintf(program->at, sizeof program->at, "%s", at);
    else
        find_location(process->pid, program);
    if (program->at[0])
        find_own_log(process, program);
    else
        find_log(process->pid, program);
}
