/* For tests that run or list the library's scenarios in a world without machines. */
#ifndef TC_TESTS_MACHINES_H
#define TC_TESTS_MACHINES_H

#include "lua/host/api/script.h"
#include "lua/host/config/scenario.h"

/* Whether the scenario's attack changes clocks, processors or disks. */
static inline bool scenario_needs_machines(const struct tc_scenario *scenario)
{
    static struct tc_script_info info;
    char path[TC_PATH_MAX];
    struct tc_error err = {0};
    bool is_attack = false;
    return scenario->attack[0] && tc_script_find(TC_SOURCE_LUA_DIR, "attacks", scenario->attack, path, &err) == 0 &&
           tc_script_describe(TC_SOURCE_LUA_DIR, path, &info, &is_attack, &err) == 0 &&
           tc_script_needs(&info, TC_NEEDS_VIRTUAL_TIME);
}

#endif
