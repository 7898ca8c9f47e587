/* turncoat hunt on processes: its world, and its runs, which are those of `turncoat run` with the same options. */
#include "command.h"
#include "lua/host/api/frame.h"
#include "lua/host/config/overrides.h"
#include "proxy/commands/hunt/hunt.h"
#include "proxy/commands/hunt/schedule_request.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LIVE_RUNS     3
#define LIVE_RUNS_MAX 100

static bool is_before_given(const struct tc_arguments *a)
{
    const char *name, *value;
    for (size_t i = 0; (name = tc_overrides_get(i, &value)) != NULL; i++)
        if (strcmp(name, "phases.before") == 0)
            return true;
    return tc_arguments_has(a, TC_OPTION_BEFORE);
}

/* Loads the scenario of the runs, and records how to repeat them. If the user named none, it is that of the attack
 * alone. */
static int load_scenario(const struct tc_arguments *a, const struct tc_hunt_request *request, struct tc_hunt_run *run,
                         struct tc_error *err)
{
    const char *lua_dir = request->run->lua_dir;
    const bool is_own_attack = !request->strategies[0];
    const struct tc_recorded recorded = {.has_attack = is_own_attack && run->has_scenario, .has_args = is_own_attack};
    char blank[2 * TC_PATH_MAX];
    snprintf(blank, sizeof blank, "%s/" TC_HUNT_BLANK, tc_frame_library(lua_dir));
    const char *named = is_own_attack ? request->scenario->attack : blank, *attack = NULL;
    if (run->has_scenario) {
        named = a->operands[0];
        attack = is_own_attack ? a->values[TC_OPTION_ATTACK] : blank;
    }
    tc_command_record_header(a, recorded, named, &run->header);
    tc_command_record_options(a, recorded, request->run, run->options, sizeof run->options);
    if (!tc_arguments_has(a, TC_OPTION_WORLD)) /* `turncoat run` has another default */
        tc_shell_option(run->options, sizeof run->options, "world", request->run->world->name);
    const int status = tc_scenario_load(lua_dir, named, &run->scenario, err);
    return status < 0 ? status : tc_command_apply_with(a, lua_dir, attack, &run->scenario, err);
}

int tc_command_hunt_prepare(const struct tc_arguments *a, struct tc_hunt_request *request, struct tc_error *err)
{
    struct tc_hunt_run *run = request->prepared = calloc(1, sizeof *run);
    if (!run)
        return tc_error_set(err, TC_EMEMORY, "no memory for a hunt");
    run->has_scenario = a->operand_count > 0;
    run->is_before_given = is_before_given(a);
    run->request = *request->run;
    run->request.scenario = &run->scenario;
    run->request.has_claims = true;
    run->request.dir = NULL; /* --run-dir and --junit are for the whole hunt */
    run->request.junit_path = NULL;
    return load_scenario(a, request, run, err);
}

int tc_command_hunt_schedules(const struct tc_arguments *a, struct tc_hunt_request *request, struct tc_error *err)
{
    const struct tc_cluster_spec *cluster = &request->scenario->cluster;
    const struct tc_world *world = request->run->world;
    uint64_t live_runs;
    const int status = tc_arguments_u64(a, TC_OPTION_LIVE, world->has_processes ? LIVE_RUNS : 0, &live_runs, err);
    if (!tc_command_can_renew(a, cluster))
        return tc_error_set(
            err, TC_EUSAGE,
            "a hunt needs a fresh cluster for each run, but this one runs already: give the cluster file a "
            "'start', or attack it with 'turncoat run'");
    if (status == 0 && live_runs > LIVE_RUNS_MAX)
        return tc_error_set(err, TC_EUSAGE, "--live expects 0 to %d", LIVE_RUNS_MAX);
    if (!world->has_processes && tc_arguments_has(a, TC_OPTION_PROGRAM))
        return tc_error_set(err, TC_EUSAGE, "--program expects real processes: the simulation has its own replicas");
    request->search = &tc_hunt_by_schedules;
    request->live_runs = (uint32_t)live_runs;
    request->can_run_live_twice = tc_command_can_run_twice(a, cluster, TC_WORLD(live));
    if (!tc_command_can_run_twice(a, cluster, world))
        request->jobs = 1;
    if (!tc_arguments_has(a, TC_OPTION_STOP_AFTER))
        request->stop_after = 0;
    if (!tc_arguments_has(a, TC_OPTION_DECISIONS))
        request->header.decisions_max = 0;
    return status;
}
