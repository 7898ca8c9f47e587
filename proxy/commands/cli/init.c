/* turncoat init: passes the command line to lua/init/main.lua. */
#include "proxy/commands/init/init.h"
#include "command.h"
#include "new.h"
#include "proxy/base/shell.h"
#include "proxy/base/worlds.h"
#include "runner.h"

#include <jansson.h>
#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>

#define BUDGET_NS UINT64_C(120000000000)
#define JOBS_MAX  4 /* no more experiments are independent of each other */

static int check_arguments(const struct tc_arguments *a, uint64_t *n, struct tc_error *err)
{
    const bool has_start = tc_arguments_has(a, TC_OPTION_START);
    if (has_start && (a->operand_count > 0 || tc_arguments_has(a, TC_OPTION_CHECK)))
        return tc_error_set(err, TC_EUSAGE, "--start describes a new cluster: expected no file and no --check with it");
    if (!has_start && (tc_arguments_has(a, TC_OPTION_REPLICAS) || tc_arguments_has(a, TC_OPTION_LOAD) ||
                       tc_arguments_has(a, TC_OPTION_ADDRESS)))
        return tc_error_set(err, TC_EUSAGE, "-n, --load and --address need --start; a file says these things itself");
    if (tc_arguments_u64(a, TC_OPTION_REPLICAS, 4, n, err) != 0)
        return err->code;
    if (*n < 3 || *n > TC_REPLICAS_MAX)
        return tc_error_set(err, TC_EUSAGE, "-n expects 3 to %d replicas", TC_REPLICAS_MAX);
    return 0;
}

/* The caller frees *options. */
static int write_options(const struct tc_arguments *a, uint64_t n, char **options, struct tc_error *err)
{
    const char *out = tc_arguments_text(a, TC_OPTION_OUT, "turncoat");
    char path[PATH_MAX], quoted[2 * PATH_MAX] = "", *suite;
    const struct tc_world *world = NULL;
    struct tc_error why = {0};
    uint64_t budget_ns;
    if (tc_arguments_time_ns(a, TC_OPTION_BUDGET, BUDGET_NS, &budget_ns, err) != 0)
        return err->code;
    if (budget_ns == 0)
        return tc_error_set(err, TC_EUSAGE, "--budget: expected more than 0 seconds");
    if (tc_arguments_has(a, TC_OPTION_WORLD) && tc_world_parse(a->values[TC_OPTION_WORLD], &world, err) < 0)
        return TC_EUSAGE;
    if (world && !world->has_processes)
        return tc_error_set(err, TC_EUSAGE, "--world %s runs no programs: expected virtual or live", world->name);
    if (!world && !tc_command_has_virtual_time(&why) && why.code == TC_EINTERRUPTED)
        return tc_error_set(err, why.code, "interrupted");
    snprintf(path, sizeof path, "%s/suite.lua", out);
    tc_shell_add(quoted, sizeof quoted, out);
    if (tc_new_suite_text(tc_command_lua_dir(a), path, "cluster.lua", "ci", &suite, err) != 0)
        return err->code;
    json_auto_t *root = json_pack(
        "{s:[] s:s s:s s:s s:s* s:s* s:s* s:s* s:s* s:i s:b s:b s:f}", "files", "out", out, "quoted_out", quoted,
        "suite", suite, "world", world ? world->name : NULL, "no_virtual_time", why.code ? why.text : NULL, "start",
        tc_arguments_text(a, TC_OPTION_START, NULL), "load", tc_arguments_text(a, TC_OPTION_LOAD, NULL), "address",
        tc_arguments_text(a, TC_OPTION_ADDRESS, NULL), "n", (int)n, "check", tc_arguments_has(a, TC_OPTION_CHECK),
        "verbose", tc_arguments_has(a, TC_OPTION_VERBOSE), "budget", (double)budget_ns / 1e9);
    bool is_complete = root != NULL;
    for (size_t i = 0; is_complete && i < a->operand_count; i++)
        is_complete = json_array_append_new(json_object_get(root, "files"), json_string(a->operands[i])) == 0;
    *options = is_complete ? json_dumps(root, 0) : NULL;
    free(suite);
    return *options ? 0 : tc_error_set(err, TC_EUSAGE, "expected paths and commands in UTF-8");
}

int tc_command_init(const struct tc_arguments *a, struct tc_error *err)
{
    char *options = NULL;
    uint64_t n = 0;
    cpu_set_t allowed;
    const int processors = sched_getaffinity(0, sizeof allowed, &allowed) == 0 ? CPU_COUNT(&allowed) : 1;
    if (check_arguments(a, &n, err) != 0 || write_options(a, n, &options, err) != 0)
        return err->code;
    const struct tc_init_request request = {.lua_dir = tc_command_lua_dir(a),
                                            .run = tc_command_host.run,
                                            .module = "main",
                                            .options = options,
                                            .jobs = processors < JOBS_MAX ? (uint32_t)processors : JOBS_MAX,
                                            .keeps_runs = tc_arguments_has(a, TC_OPTION_VERBOSE)};
    const int result = tc_init_run(&request, err);
    free(options);
    return result;
}
