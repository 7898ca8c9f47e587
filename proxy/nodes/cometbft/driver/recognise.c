#include "recognise.h"

#include "homes.h"
#include "proxy/nodes/cometbft/rpc.h"
#include "proxy/wire/cometbft/protocol.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define GENESIS_HEAD ((size_t)64 << 10) /* bytes that are tried first */
#define GENESIS_MAX  ((size_t)64 << 20) /* bytes that are read; the file may hold the state of an application */

/* The home directory: that of the consensus log, which each node has open, whatever its command line says. */
static bool find_home(const struct tc_inspected *process, const char *arguments, size_t len,
                      char home[static TC_PATH_MAX])
{
    char *paths = malloc(TC_INSPECT_CONFIG_MAX);
    const size_t size = paths ? tc_inspected_text(process, TC_PROCESS_OPEN_FILES, paths, TC_INSPECT_CONFIG_MAX) : 0;
    home[0] = '\0';
    for (size_t at = 0; at < size && !home[0]; at += strlen(paths + at) + 1) {
        const char *end = strstr(paths + at, "/data/cs.wal/");
        if (end)
            snprintf(home, TC_PATH_MAX, "%.*s", (int)(end - paths - at), paths + at);
    }
    free(paths);
    const char *given = tc_inspect_option(arguments, len, "--home");
    if (!home[0] && given)
        tc_inspect_path(process, given, home);
    return home[0] != '\0';
}

/* Of a genesis.json that is too long, the text after its first "chain_id":. */
static bool read_chain_id(const struct tc_inspected *process, const char *home, size_t size,
                          char id[static TC_NAME_MAX])
{
    char path[TC_PATH_MAX + 32];
    size_t len;
    snprintf(path, sizeof path, "%s/config/genesis.json", home);
    char *text = tc_inspect_file(process, path, size, &len);
    const char *at = text ? strstr(text, "\"chain_id\"") : NULL;
    const bool found = at && (tc_cometbft_genesis_chain((struct tc_slice){(const uint8_t *)text, len}, id) ||
                              sscanf(at + strlen("\"chain_id\""), " : \"%63[^\"]\"", id) == 1);
    free(text);
    return found;
}

/* The files are read as the process sees them: a script may have changed them in a laboratory or a container. */
static bool read_settings(const struct tc_inspected *process, const char *home, const struct tc_invocation *invocation,
                          struct tc_settings *settings)
{
    char path[TC_PATH_MAX + 32];
    struct tc_cometbft_places places;
    size_t size;
    snprintf(path, sizeof path, "%s/%s", home, TC_COMETBFT_CHAIN_FILE);
    char *chain = tc_inspect_file(process, path, 0, &size);
    snprintf(path, sizeof path, "%s/%s", home, tc_cometbft_settings.file);
    char *text = tc_inspect_file(process, path, TC_INSPECT_CONFIG_MAX, &size);
    const bool is_read = text && tc_home_parse((struct tc_slice){(const uint8_t *)text, size}, invocation,
                                               chain != NULL, settings, &places, NULL) == 0;
    free(chain);
    free(text);
    return is_read;
}

bool tc_cometbft_process_settings(const struct tc_inspected *process, struct tc_settings *settings)
{
    char home[TC_PATH_MAX];
    struct tc_invocation *invocation = calloc(1, sizeof *invocation);
    const bool is_read = invocation && tc_invocation_of_process(process, invocation) &&
                         find_home(process, invocation->arguments.texts, invocation->arguments.len, home) &&
                         read_settings(process, home, invocation, settings);
    free(invocation);
    return is_read;
}

bool tc_cometbft_recognise(const struct tc_inspected *process, const char *arguments, size_t len,
                           struct tc_program *program)
{
    char home[TC_PATH_MAX];
    struct tc_settings settings;
    if (!find_home(process, arguments, len, home) || !(read_chain_id(process, home, GENESIS_HEAD, program->id) ||
                                                       read_chain_id(process, home, GENESIS_MAX, program->id)))
        return false;
    snprintf(program->protocol, sizeof program->protocol, "%s", tc_cometbft.name);
    snprintf(program->home, sizeof program->home, "%s", home);
    if (tc_cometbft_process_settings(process, &settings)) {
        program->peer_port = settings.peer_port;
        program->rpc_port = settings.rpc_port;
    }
    return true;
}
