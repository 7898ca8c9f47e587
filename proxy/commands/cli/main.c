/* turncoat COMMAND …: parses the command line, calls the command, and prints its error. */
#include "command.h"
#include "commit.h"
#include "finding.h"
#include "score.h"
#include "sweep.h"

#include "proxy/base/files/files.h"
#include "proxy/nodes/running/running.h"
#include "reports/ci/ci.h"
#include "reports/failure.h"
#include "reports/junit.h"
#include "reports/screen.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#ifndef TC_INSTALL_LUA_DIR
#define TC_INSTALL_LUA_DIR ""
#endif
#ifndef TC_SOURCE_LUA_DIR
#define TC_SOURCE_LUA_DIR ""
#endif

static tc_command_fn *const commands[TC_COMMAND_COUNT] = {
    [TC_COMMAND_PROTOCOL] = tc_command_protocol, [TC_COMMAND_RUN] = tc_command_run,
    [TC_COMMAND_DEMO] = tc_command_demo,         [TC_COMMAND_PROXY] = tc_command_proxy,
    [TC_COMMAND_TEST] = tc_command_test,         [TC_COMMAND_LIST] = tc_command_list,
    [TC_COMMAND_HELP] = tc_command_help,         [TC_COMMAND_HUNT] = tc_command_hunt,
    [TC_COMMAND_REPLAY] = tc_command_replay,     [TC_COMMAND_SHRINK] = tc_command_shrink,
    [TC_COMMAND_REPORT] = tc_command_report,     [TC_COMMAND_REPLICA] = tc_command_replica,
    [TC_COMMAND_CLIENT] = tc_command_client,     [TC_COMMAND_CHECK] = tc_command_check,
    [TC_COMMAND_WATCH] = tc_command_watch,       [TC_COMMAND_DISCOVER] = tc_command_discover,
    [TC_COMMAND_NEW] = tc_command_new,           [TC_COMMAND_GATE] = tc_command_gate,
    [TC_COMMAND_COMPARE] = tc_command_compare,   [TC_COMMAND_PROBE] = tc_command_probe,
    [TC_COMMAND_INIT] = tc_command_init,         [TC_COMMAND_SWEEP] = tc_command_sweep,
    [TC_COMMAND_SCORE] = tc_command_score,
};

/* PREFIX/share/turncoat/lua if this program is PREFIX/bin/turncoat, so that an installation can be moved. NULL if there
 * is no library. Static. */
static const char *find_installed_library(void)
{
    static char path[600];
    char program[512], prelude[640];
    char *folder;
    if (tc_command_program(program, NULL) < 0)
        return NULL;
    for (int levels = 0; levels < 2; levels++) {
        folder = strrchr(program, '/');
        if (!folder)
            return NULL;
        *folder = 0;
    }
    snprintf(path, sizeof path, "%s/share/turncoat/lua", program);
    snprintf(prelude, sizeof prelude, "%s/prelude.lua", path);
    return access(prelude, R_OK) == 0 ? path : NULL;
}

static const char *find_own_library(void)
{
    const char *installed = find_installed_library();
    if (installed)
        return installed;
    /* A binary in its build tree uses the sources' library even if an older one is installed. */
    if (access(TC_SOURCE_LUA_DIR "/prelude.lua", R_OK) == 0)
        return TC_SOURCE_LUA_DIR;
    return TC_INSTALL_LUA_DIR;
}

const char *tc_command_lua_dir(const struct tc_arguments *arguments)
{
    const char *const candidates[] = {arguments->values[TC_OPTION_LUA_DIR], getenv("TURNCOAT_LUA")};
    for (size_t i = 0; i < sizeof candidates / sizeof *candidates; i++)
        if (candidates[i] && *candidates[i])
            return candidates[i];
    return find_own_library();
}

int tc_command_program(char path[static 512], struct tc_error *err)
{
    ssize_t len = readlink("/proc/self/exe", path, 511);
    if (len <= 0)
        return tc_error_set(err, TC_EINTERNAL,
                            "cannot determine the path of this program: /proc/self/exe is not readable");
    path[len] = 0;
    return 0;
}

int tc_command_seed(const struct tc_arguments *arguments, uint64_t *seed, struct tc_error *err)
{
    if (tc_arguments_has(arguments, TC_OPTION_SEED))
        return tc_arguments_u64(arguments, TC_OPTION_SEED, 0, seed, err);
    if (getrandom(seed, sizeof *seed, 0) != (ssize_t)sizeof *seed)
        return tc_error_set(err, TC_EINTERNAL, "the system returned no random seed; set one with --seed");
    *seed &= 0xffffffffu; /* short enough to type */
    return 0;
}

int main(int argc, char **argv)
{
    static struct tc_arguments arguments;
    static struct tc_error err;
    tc_screen_open();
    if (tc_ci_system() == TC_CI_GITHUB)
        tc_screen_hide_commands();
    if (sodium_init() < 0) {
        tc_failure_print("libsodium could not be initialised");
        return 70;
    }
    int result = tc_arguments_parse(argc, argv, &arguments, &err);
    if (result == 0 && tc_arguments_has(&arguments, TC_OPTION_VERSION)) {
        printf("turncoat %s%s%s%s\n", TC_VERSION, *TC_COMMIT ? " (commit " : "", TC_COMMIT, *TC_COMMIT ? ")" : "");
        return fflush(stdout) == 0 ? 0 : 70;
    }
    if (result == 0 && tc_arguments_has(&arguments, TC_OPTION_HELP) && arguments.command != TC_COMMAND_HELP) {
        tc_help_command(arguments.command);
        return 0;
    }
    /* An old report must not outlive a mistake in an option either. */
    const char *junit = tc_arguments_has(&arguments, TC_OPTION_ACCEPT) ? NULL : arguments.values[TC_OPTION_JUNIT];
    const int prepared = tc_junit_prepare(junit, result == 0 ? &err : NULL);
    if (result == 0)
        result = prepared;
    if (result == 0)
        result = tc_command_prepare(argc, argv, &arguments, &err);
    if (result == 0 && tc_arguments_has(&arguments, TC_OPTION_INTERCEPT))
        tc_command_survive();
    if (result == 0)
        result = commands[arguments.command](&arguments, &err);
    tc_running_close(); /* if no run has begun */
    tc_files_seal();
    if (result < 0) {
        fflush(stdout);
        tc_failure_print(err.text[0] ? err.text : tc_error_text(result));
        if (!tc_arguments_has(&arguments, TC_OPTION_RUN_DIR)) /* else the gate that started this run shows it */
            tc_ci_error(err.text);
        result = tc_error_exit(result);
    }
    if (fflush(stdout) != 0 && result == 0)
        result = 70;
    return result;
}
