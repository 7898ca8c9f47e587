#include "world.h"

#include <assert.h>

#define ROW(name, ...) &tc_run_##name##_world,

const struct tc_run_world *tc_run_world_of(const struct tc_world *world)
{
    static const struct tc_run_world *const functions[TC_WORLD_COUNT] = {TC_WORLDS(ROW)};
    assert(world >= tc_worlds && world < tc_worlds + TC_WORLD_COUNT);
    return functions[world - tc_worlds];
}
