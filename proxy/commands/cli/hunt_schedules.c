/* turncoat hunt on processes: its world, and its runs, which are those of `turncoat run` with the same options. */
#include "command.h"
#include "lua/host/config/overrides.h"
#include "proxy/commands/hunt/hunt.h"
#include "proxy/commands/hunt/schedule_request.h"
#include "proxy/nodes/start/powers.h"
#include "sweep.h"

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

static bool has_set(const struct tc_arguments *a, const char *set)
{
    for (size_t i = 0; i < a->set_count; i++)
        if (strcmp(a->sets[i], set) == 0)
            return true;
    return false;
}

/* Adds the setup to the options --set, which borrow it. */
static int add_setup(struct tc_arguments *a, const struct tc_schedule_setup *setup, struct tc_error *err)
{
    for (size_t i = 0; i < TC_SETUP_SETS; i++) {
        if (!setup->sets[i][0] || has_set(a, setup->sets[i]))
            continue;
        if (a->set_count == TC_OPTION_SETS_MAX)
            return tc_error_set(err, TC_EUSAGE, "--set: with those of the schedule, expected at most %d",
                                TC_OPTION_SETS_MAX);
        a->sets[a->set_count++] = setup->sets[i];
    }
    return 0;
}

int tc_command_add_setup(struct tc_arguments *a, struct tc_error *err)
{
    static struct tc_schedule_setup setup;
    const char *path = tc_arguments_text(a, TC_OPTION_ATTACK, a->operand_count > 0 ? a->operands[0] : "");
    if ((a->command != TC_COMMAND_RUN && a->command != TC_COMMAND_HUNT) || !tc_script_is_path(path))
        return 0;
    tc_schedule_read_setup(tc_command_lua_dir(a), path, &setup);
    return add_setup(a, &setup, err);
}

/* Loads the scenario of the runs, and records how to repeat them. If the user named none, it is that of the attack
 * alone. `own_attack` is NULL if the jobs bring schedules. */
static int load_scenario(const struct tc_arguments *a, const char *own_attack, struct tc_hunt_run *run,
                         struct tc_error *err)
{
    const char *lua_dir = run->request.lua_dir;
    const bool is_own_attack = own_attack != NULL;
    const struct tc_recorded recorded = {.has_attack = is_own_attack && run->has_scenario, .has_args = is_own_attack};
    char blank[2 * TC_PATH_MAX];
    snprintf(blank, sizeof blank, "%s/" TC_HUNT_BLANK, lua_dir);
    const char *named = is_own_attack ? own_attack : blank, *attack = NULL;
    if (run->has_scenario) {
        named = a->operands[0];
        attack = is_own_attack ? a->values[TC_OPTION_ATTACK] : blank;
    }
    tc_command_record_header(a, recorded, named, &run->header);
    tc_command_record_options(a, recorded, &run->request, run->options, sizeof run->options);
    if (!tc_arguments_has(a, TC_OPTION_WORLD)) /* `turncoat run` has another default */
        tc_shell_option(run->options, sizeof run->options, "world", run->request.world->name);
    const int status = tc_scenario_load(lua_dir, named, &run->scenario, err);
    return status < 0 ? status : tc_command_apply_with(a, lua_dir, attack, &run->scenario, err);
}

static int load_with_setup(struct tc_hunt_run *run, struct tc_error *err)
{
    struct tc_arguments a = *run->arguments;
    int status = add_setup(&a, &run->setup, err);
    if (status == 0)
        status = tc_command_set(&a, err);
    return status < 0 ? status : load_scenario(&a, NULL, run, err);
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
    run->load = load_with_setup;
    run->arguments = a;
    (void)tc_cluster_check_powers(&request->scenario->cluster, &run->fixed_powers);
    return load_scenario(a, request->strategies[0] ? NULL : request->scenario->attack, run, err);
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
