#define _GNU_SOURCE
#include "recognise.h"

#include "homes.h"
#include "proxy/nodes/cometbft/rpc.h"
#include "proxy/nodes/sockets/processes.h"
#include "proxy/wire/cometbft/protocol.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define GENESIS_MAX ((size_t)64 << 20) /* bytes that are read; the file may hold the state of an application */

/* The home directory: that of the consensus log, which each node has open, whatever its command line says. */
static bool find_home(pid_t pid, const char *arguments, size_t len, char home[static TC_PATH_MAX])
{
    char folder[32], name[300], path[TC_PATH_MAX];
    snprintf(folder, sizeof folder, "/proc/%d/fd", (int)pid);
    DIR *descriptors = opendir(folder);
    home[0] = '\0';
    for (struct dirent *entry; descriptors && !home[0] && (entry = readdir(descriptors));) {
        snprintf(name, sizeof name, "fd/%s", entry->d_name);
        char *end = tc_process_link(pid, name, path, sizeof path) ? strstr(path, "/data/cs.wal/") : NULL;
        if (end)
            snprintf(home, TC_PATH_MAX, "%.*s", (int)(end - path), path);
    }
    if (descriptors)
        closedir(descriptors);
    const char *given = tc_inspect_option(arguments, len, "--home");
    if (!home[0] && given)
        tc_inspect_path(pid, given, home);
    return home[0] != '\0';
}

/* Of a genesis.json that is too long, the text after its first "chain_id":. */
static bool read_chain_id(pid_t pid, const char *home, char id[static TC_NAME_MAX])
{
    char path[TC_PATH_MAX + 32];
    size_t len;
    snprintf(path, sizeof path, "%s/config/genesis.json", home);
    char *text = tc_inspect_file(pid, path, GENESIS_MAX, &len);
    const char *at = text ? strstr(text, "\"chain_id\"") : NULL;
    const bool found = at && (tc_cometbft_genesis_chain((struct tc_slice){(const uint8_t *)text, len}, id) ||
                              sscanf(at + strlen("\"chain_id\""), " : \"%63[^\"]\"", id) == 1);
    free(text);
    return found;
}

/* The files are read as the process sees them: a script may have changed them in a laboratory or a container. */
static bool read_settings(pid_t pid, const char *home, const struct tc_invocation *invocation,
                          struct tc_settings *settings)
{
    char path[TC_PATH_MAX + 32];
    struct tc_cometbft_places places;
    size_t size;
    snprintf(path, sizeof path, "%s/%s", home, TC_COMETBFT_CHAIN_FILE);
    char *chain = tc_inspect_file(pid, path, 0, &size);
    snprintf(path, sizeof path, "%s/%s", home, tc_cometbft_settings.file);
    char *text = tc_inspect_file(pid, path, TC_INSPECT_CONFIG_MAX, &size);
    const bool is_read = text && tc_home_parse((struct tc_slice){(const uint8_t *)text, size}, invocation,
                                               chain != NULL, settings, &places, NULL) == 0;
    free(chain);
    free(text);
    return is_read;
}

bool tc_cometbft_process_settings(pid_t pid, struct tc_settings *settings)
{
    char home[TC_PATH_MAX];
    struct tc_invocation *invocation = calloc(1, sizeof *invocation);
    const bool is_read = invocation && tc_invocation_of_process(pid, invocation) &&
                         find_home(pid, invocation->arguments.texts, invocation->arguments.len, home) &&
                         read_settings(pid, home, invocation, settings);
    free(invocation);
    return is_read;
}

bool tc_cometbft_recognise(pid_t pid, const char *arguments, size_t len, struct tc_program *program)
{
    char home[TC_PATH_MAX];
    struct tc_settings settings;
    if (!find_home(pid, arguments, len, home) || !read_chain_id(pid, home, program->id))
        return false;
    snprintf(program->protocol, sizeof program->protocol, "%s", tc_cometbft.name);
    snprintf(program->home, sizeof program->home, "%s", home);
    if (tc_cometbft_process_settings(pid, &settings)) {
        program->peer_port = settings.peer_port;
        program->rpc_port = settings.rpc_port;
    }
    return true;
}
