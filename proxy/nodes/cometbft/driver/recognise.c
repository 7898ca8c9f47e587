/* Each chain names its home in its own way: by --home, by CMTHOME, DAEMON_HOME or a variable of its own, or not at all.
 * But a node keeps its block store open. So every directory at which the process hints is a candidate, and the home is
 * the first whose settings lead to that block store, also through links. A process without one, such as a node that is
 * starting or keeps its blocks in memory, must have a command that starts a node and name its home in a usual way. */
#include "recognise.h"

#include "homes.h"
#include "proxy/nodes/cometbft/rpc.h"
#include "proxy/wire/cometbft/protocol.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define GENESIS_HEAD   ((size_t)64 << 10) /* bytes that are tried first */
#define GENESIS_MAX    ((size_t)64 << 20) /* bytes that are read; the file may hold the state of an application */
#define CANDIDATES_MAX 256                /* for one process; each costs a question to its relay */
#define BLOCK_STORE    "/blockstore"      /* all databases but Badger add ".db" */

struct search {
    const struct tc_inspected *process;
    struct tc_process_home *home; /* the latest candidate */
    const char *names;            /* as tc_protocol.setting_names */
    struct tc_row open_files;
    bool needs_store; /* a candidate must lead to the open block store */
    uint32_t candidates;
};

/* ---- one candidate ---- */

static void find_file(const struct tc_process_home *home, const char *name, char path[static TC_HOME_PATH_MAX])
{
    const bool is_absolute = name[0] == '/';
    snprintf(path, TC_HOME_PATH_MAX, "%s%s%s", is_absolute ? "" : home->path, is_absolute ? "" : "/", name);
}

/* The files are read as the process sees them: a script may have changed them in a laboratory or a container. */
static ssize_t ask_file(const struct search *s, enum tc_process_fact fact, const char *name, char *out, size_t size)
{
    char path[TC_HOME_PATH_MAX];
    find_file(s->home, name, path);
    return tc_inspected_read(s->process, &(struct tc_process_question){fact, path, 0}, out, size);
}

static bool has_file(const struct search *s, const char *name)
{
    char byte;
    return ask_file(s, TC_PROCESS_FILE, name, &byte, 1) >= 0;
}

static void read_settings(const struct search *s)
{
    struct tc_process_home *home = s->home;
    const ssize_t len = ask_file(s, TC_PROCESS_FILE, tc_cometbft_settings.file, home->config, sizeof home->config);
    home->settings = (struct tc_settings){.files = tc_cometbft_files};
    home->has_settings = len >= 0 && tc_home_parse((struct tc_slice){(const uint8_t *)home->config, (size_t)len},
                                                   &home->invocation, has_file(s, TC_COMETBFT_CHAIN_FILE), s->names,
                                                   &home->settings, &home->places, NULL) == 0;
}

static bool is_store_open(const struct search *s, const char *ending)
{
    char name[TC_SETTINGS_PATH_MAX + 32], target[TC_PATH_MAX] = "";
    const struct tc_row *row = &s->open_files;
    snprintf(name, sizeof name, "%s" BLOCK_STORE "%s", s->home->settings.files.data, ending);
    if (ask_file(s, TC_PROCESS_TARGET, name, target, sizeof target - 1) <= 0)
        return false;
    const size_t len = strlen(target);
    for (const char *at = row->texts; len > 0 && at < row->texts + row->len; at += strlen(at) + 1)
        if (strncmp(at, target, len) == 0 && (at[len] == '/' || at[len] == '\0'))
            return true;
    return false;
}

/* `path` may be NULL, or relative to the working directory. */
static bool try_home(struct search *s, const char *path)
{
    if (!path || !path[0] || s->candidates++ >= CANDIDATES_MAX)
        return false;
    tc_inspect_path(s->process, path, s->home->path);
    if (s->home->path[0] != '/')
        return false;
    read_settings(s);
    return has_file(s, s->home->settings.files.genesis) &&
           (!s->needs_store || is_store_open(s, ".db") || is_store_open(s, ""));
}

/* ---- hints ---- */

static const char *find_variable(const struct search *s, const char *name)
{
    return tc_invocation_variable(&s->home->invocation, name);
}

/* CometBFT's own ways, those of a Cosmos SDK program, and that of cosmovisor. */
static bool try_usual_names(struct search *s)
{
    const struct tc_invocation *invocation = &s->home->invocation;
    char own[TC_NAME_MAX + 8], usual[TC_PATH_MAX];
    snprintf(own, sizeof own, "%s_HOME", invocation->program);
    for (char *at = own; *at; at++)
        *at = (char)(strchr(".-", *at) ? '_' : toupper((uint8_t)*at));
    const char *const names[] = {own, "CMTHOME", "TMHOME", "DAEMON_HOME"};
    const char *given = tc_inspect_option(invocation->arguments.texts, invocation->arguments.len, "--home");
    if (try_home(s, given))
        return true;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (try_home(s, find_variable(s, names[i])))
            return true;
    const char *user = find_variable(s, "HOME");
    snprintf(usual, sizeof usual, "%s/.%s", user ? user : "", invocation->program);
    return !given && try_home(s, usual);
}

/* The directory above that of the databases. */
static bool try_open_store(struct search *s, const char *store)
{
    char path[TC_PATH_MAX];
    snprintf(path, sizeof path, "%.*s", (int)(strstr(store, BLOCK_STORE) - store), store);
    for (char *slash; (slash = strrchr(path, '/')) != NULL;) {
        *slash = '\0';
        if (try_home(s, path))
            return true;
    }
    return false;
}

/* Each argument, or each variable with an absolute path. Of NAME=value, the value counts. */
static bool try_row(struct search *s, const struct tc_row *row, bool may_be_relative)
{
    for (const char *at = row->texts; at < row->texts + row->len; at += strlen(at) + 1) {
        const char *value = strchr(at, '=') ? strchr(at, '=') + 1 : at;
        if ((value[0] == '/' || (may_be_relative && value[0] != '-')) && try_home(s, value))
            return true;
    }
    return false;
}

/* The default home of a chain is a hidden directory of the user, with a name that only its source code has: that of
 * gaiad is .gaia, and that of simd is .simapp. It may be a link. */
static bool try_default_homes(struct search *s)
{
    char names[16384], path[TC_PATH_MAX];
    const char *user = find_variable(s, "HOME");
    const struct tc_process_question question = {TC_PROCESS_FOLDER, user && user[0] ? user : "/", 0};
    const ssize_t len = tc_inspected_read(s->process, &question, names, sizeof names - 1);
    names[len > 0 ? len : 0] = '\0';
    for (const char *at = names; len > 0 && at < names + len; at += strlen(at) + 1) {
        snprintf(path, sizeof path, "%s/%.*s", strcmp(question.path, "/") == 0 ? "" : question.path,
                 (int)strcspn(at, "/"), at);
        if (at[0] == '.' && try_home(s, path))
            return true;
    }
    return false;
}

static bool find_by_store(struct search *s)
{
    char directory[TC_PATH_MAX];
    struct tc_row *row = &s->open_files;
    const char *store = row->texts;
    row->len = tc_inspected_text(s->process, TC_PROCESS_OPEN_FILES, row->texts, sizeof row->texts);
    while (store < row->texts + row->len && !strstr(store, BLOCK_STORE))
        store += strlen(store) + 1;
    if (store >= row->texts + row->len)
        return false;
    s->needs_store = true;
    (void)tc_inspected_text(s->process, TC_PROCESS_DIRECTORY, directory, sizeof directory);
    return try_usual_names(s) || try_open_store(s, store) || try_home(s, directory) || try_default_homes(s) ||
           try_row(s, &s->home->invocation.environment, false) || try_row(s, &s->home->invocation.arguments, true);
}

static bool find_by_command(struct search *s)
{
    const struct tc_row *row = &s->home->invocation.arguments;
    s->needs_store = false;
    s->candidates = 0;
    for (const char *at = row->texts + strlen(row->texts) + 1; at < row->texts + row->len; at += strlen(at) + 1)
        if (strcmp(at, "start") == 0 || strcmp(at, "node") == 0 || strcmp(at, "run") == 0)
            return try_usual_names(s);
    return false;
}

struct tc_process_home *tc_process_home_open(const struct tc_inspected *process, const char *names)
{
    struct search *s = calloc(1, sizeof *s);
    struct tc_process_home *home = s ? calloc(1, sizeof *home) : NULL;
    if (home) {
        s->process = process;
        s->home = home;
        s->names = names;
    }
    if (home && !(tc_invocation_of_process(process, &home->invocation) && (find_by_store(s) || find_by_command(s)))) {
        free(home);
        home = NULL;
    }
    free(s);
    return home;
}

/* ---- what a home says ---- */

/* Of a genesis.json that is too long, the text after its first "chain_id":. */
static bool read_chain_id(const struct tc_inspected *process, const struct tc_process_home *home, size_t size,
                          char id[static TC_NAME_MAX])
{
    char path[TC_HOME_PATH_MAX];
    size_t len;
    find_file(home, home->settings.files.genesis, path);
    char *text = tc_inspect_file(process, path, size, &len);
    const char *at = text ? strstr(text, "\"chain_id\"") : NULL;
    const bool found = at && (tc_cometbft_genesis_chain((struct tc_slice){(const uint8_t *)text, len}, id) ||
                              sscanf(at + strlen("\"chain_id\""), " : \"%63[^\"]\"", id) == 1);
    free(text);
    return found;
}

bool tc_cometbft_process_settings(const struct tc_inspected *process, const char *names, struct tc_settings *settings)
{
    struct tc_process_home *home = tc_process_home_open(process, names);
    const bool is_read = home && home->has_settings;
    if (is_read)
        *settings = home->settings;
    free(home);
    return is_read;
}

bool tc_cometbft_recognise(const struct tc_inspected *process, struct tc_program *program)
{
    struct tc_process_home *home = tc_process_home_open(process, NULL);
    const bool is_node = home && (read_chain_id(process, home, GENESIS_HEAD, program->id) ||
                                  read_chain_id(process, home, GENESIS_MAX, program->id));
    if (is_node) {
        snprintf(program->protocol, sizeof program->protocol, "%s", tc_cometbft.name);
        snprintf(program->home, sizeof program->home, "%s", home->path);
        program->peer_port = home->settings.peer_port;
        program->rpc_port = home->settings.rpc_port;
    }
    free(home);
    return is_node;
}
