/* Makes the request for one run from the hunt's prepared run. */
#include "schedule_request.h"
#include "proxy/run/repeat.h"

#include <assert.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The other phases are the same in all schedules of a hunt, and the options have been applied to them. */
static void read_before(struct tc_hunt_run *run)
{
    struct tc_scenario *scenario = &run->scenario;
    const uint64_t during_ns = scenario->phase_ns[TC_RUN_DURING], after_ns = scenario->phase_ns[TC_RUN_AFTER];
    const bool is_during_given = scenario->is_during_given;
    tc_scenario_take_phases(run->request.lua_dir, scenario);
    scenario->phase_ns[TC_RUN_DURING] = during_ns;
    scenario->phase_ns[TC_RUN_AFTER] = after_ns;
    scenario->is_during_given = is_during_given;
}

static void set_attack(struct tc_hunt_run *run, const struct tc_hunt_order *order)
{
    snprintf(run->scenario.attack, sizeof run->scenario.attack, "%s", order->attack);
    run->scenario.arg_count = 0;
    if (run->is_before_given)
        return;
    if (order->before_ns == TC_NEVER_NS)
        read_before(run);
    else
        run->scenario.phase_ns[TC_RUN_BEFORE] = order->before_ns;
}

/* Tells `turncoat run` and `turncoat replay` how to repeat the run. A replay may begin in another folder. */
static void record_attack(struct tc_hunt_run *run, const char *attack)
{
    struct tc_decisions_header *header = &run->_header;
    char absolute[PATH_MAX];
    run->_options[0] = 0;
    tc_shell_option(run->_options, sizeof run->_options, "attack", tc_repeat_resolve(attack, absolute));
    const size_t used = strlen(run->_options);
    snprintf(run->_options + used, sizeof run->_options - used, " %s", run->options);
    if (realpath(attack, absolute) && sizeof "attack=" + strlen(absolute) <= sizeof *header->options)
        attack = absolute;
    assert(header->option_count < TC_DECISIONS_OPTIONS_MAX);
    snprintf(header->options[header->option_count++], sizeof *header->options, "attack=%s", attack);
}

static void name_scenario(struct tc_hunt_run *run, const struct tc_hunt_order *order)
{
    snprintf(run->scenario.name, sizeof run->scenario.name, "%s", order->name);
    snprintf(run->scenario.summary, sizeof run->scenario.summary, "%s", order->summary);
    snprintf(run->scenario.path, sizeof run->scenario.path, "%s", order->attack);
    snprintf(run->_header.scenario, sizeof run->_header.scenario, "%s", order->attack);
}

int tc_hunt_run_request(struct tc_hunt_run *run, const struct tc_hunt_order *order, struct tc_run_request *out,
                        struct tc_error *err)
{
    assert(run->request.scenario == &run->scenario);
    assert(order->world->can_attack);
    if (run->_is_stale || memcmp(&run->setup, &order->setup, sizeof run->setup) != 0) {
        run->setup = order->setup;
        run->_is_stale = run->load(run, err) < 0;
        if (run->_is_stale)
            return err->code;
    }
    run->_header = run->header;
    *out = run->request;
    out->world = order->world;
    out->seed = order->seed;
    out->header = &run->_header;
    out->named = run->_header.scenario;
    out->repeat_with = run->options;
    if (!order->attack)
        return 0;
    if (strlen(order->attack) >= sizeof run->scenario.attack)
        return tc_error_set(err, TC_EUSAGE, "%.100s…: path longer than %zu bytes", order->attack,
                            sizeof run->scenario.attack - 1);
    set_attack(run, order);
    if (run->has_scenario) {
        record_attack(run, order->attack);
        out->repeat_with = run->_options;
    } else {
        name_scenario(run, order);
    }
    return 0;
}
