#define _GNU_SOURCE
#include "recognise.h"

#include "proxy/cluster/driver.h"
#include "proxy/sockets/processes.h"
#include "reference/node/config.h"
#include "reference/registry.h"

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

/* The file to which its output goes. A container's output goes to its runtime. */
static void find_log(pid_t pid, struct tc_program *program)
{
    static const char *const names[] = {"fd/1", "fd/2"};
    struct stat st;
    for (size_t i = 0; i < 2 && !program->has_own_files; i++)
        if (tc_process_link(pid, names[i], program->log, sizeof program->log) && stat(program->log, &st) == 0 &&
            S_ISREG(st.st_mode))
            return;
    program->log[0] = '\0';
}

void tc_recognise(pid_t pid, const char *arguments, size_t len, struct tc_program *program)
{
    char own[64], its[64];
    *program = (struct tc_program){.number = -1};
    /* Processes of one container share their files; turncoat itself may run in one, too. */
    program->has_own_files = tc_process_link(getpid(), "ns/mnt", own, sizeof own) &&
                             tc_process_link(pid, "ns/mnt", its, sizeof its) && strcmp(own, its) != 0;
    if (program->has_own_files)
        tc_container_of(pid, program->container);
    bool is_known = recognise_reference(pid, arguments, len, program);
    for (size_t i = 0; !is_known && tc_registry_at(i); i++) {
        const struct tc_homes_class *homes = tc_driver_of(tc_registry_at(i)->protocol)->homes;
        is_known = homes && homes->recognise(pid, arguments, len, program);
    }
    find_log(pid, program);
}
