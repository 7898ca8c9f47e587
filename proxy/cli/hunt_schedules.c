/* turncoat hunt on processes: its world, and its runs, which are those of `turncoat run` with the same options. */
#include "command.h"
#include "proxy/hunt/hunt.h"

#include <stdio.h>

#define LIVE_RUNS     3
#define LIVE_RUNS_MAX 100

static struct tc_arguments given; /* of the hunt, with its date */

static int prepare_run(const char *attack, const struct tc_world *world, struct tc_hunt_run *out, struct tc_error *err)
{
    static struct tc_arguments arguments; /* the request points into it */
    struct tc_arguments *a = &arguments;
    *a = given;
    a->command = TC_COMMAND_RUN;
    a->values[TC_OPTION_WORLD] = world->name;
    a->values[TC_OPTION_JUNIT] = a->values[TC_OPTION_RUN_DIR] = NULL;
    if (!world->has_machines)
        a->values[TC_OPTION_DATE] = a->values[TC_OPTION_POLL] = NULL;
    if (attack) {
        snprintf(out->attack, sizeof out->attack, "%s", attack);
        a->values[TC_OPTION_ATTACK] = out->attack;
        a->arg_count = 0;
    }
    if (a->operand_count == 0) {
        a->operands[a->operand_count++] = a->values[TC_OPTION_ATTACK];
        a->values[TC_OPTION_ATTACK] = NULL;
    }
    const char *lua_dir = tc_command_lua_dir(a);
    int status = tc_scenario_load(lua_dir, a->operands[0], &out->scenario, err);
    if (status == 0)
        status = tc_command_apply(a, lua_dir, &out->scenario, err);
    if (status == 0)
        status = tc_command_request(a, &out->scenario, &out->run, err);
    tc_command_header(a, a->operands[0], &out->header);
    out->run.header = &out->header;
    return status;
}

int tc_command_hunt_schedules(const struct tc_arguments *a, struct tc_hunt_request *request, struct tc_error *err)
{
    static char date[TC_VIRTUAL_DATE_SIZE];
    const struct tc_cluster_spec *cluster = &request->scenario->cluster;
    const struct tc_world *world = request->run->world;
    uint64_t live_runs;
    given = *a;
    given.values[TC_OPTION_DATE] = tc_virtual_format_date(request->run->date_s, date);
    const int status = tc_arguments_u64(a, TC_OPTION_LIVE, world->has_processes ? LIVE_RUNS : 0, &live_runs, err);
    if (!tc_command_can_renew(a, cluster))
        return tc_error_set(
            err, TC_EUSAGE,
            "a hunt needs a fresh cluster for each run, but this one runs already: give the cluster file a "
            "'start', or attack it with 'turncoat run'");
    if (status == 0 && live_runs > LIVE_RUNS_MAX)
        return tc_error_set(err, TC_EUSAGE, "--live expects 0 to %d", LIVE_RUNS_MAX);
    request->prepare = prepare_run;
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
