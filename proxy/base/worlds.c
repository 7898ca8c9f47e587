#include "worlds.h"

#include "error.h"

#include <stdio.h>
#include <string.h>

#define ROW(ident, attacks, help, ...) {.name = #ident, .can_attack = (attacks), __VA_ARGS__},
const struct tc_world tc_worlds[TC_WORLD_COUNT] = {TC_WORLDS(ROW)};

/* NULL: no world has this name. */
static const struct tc_world *find_world(const char *name)
{
    for (size_t i = 0; i < TC_WORLD_COUNT; i++)
        if (strcmp(tc_worlds[i].name, name) == 0)
            return &tc_worlds[i];
    return NULL;
}

int tc_world_parse(const char *name, const struct tc_world **world, struct tc_error *err)
{
    const struct tc_world *found = find_world(name);
    char choices[128] = "";
    if (found && found->can_attack) {
        *world = found;
        return 0;
    }
    for (size_t i = 0; i < TC_WORLD_COUNT; i++) {
        const size_t len = strlen(choices);
        if (tc_worlds[i].can_attack)
            snprintf(choices + len, sizeof choices - len, "%s%s", len ? " or " : "", tc_worlds[i].name);
    }
    return tc_error_set(err, TC_EUSAGE, "--world expects %s, found '%s'", choices, name);
}

const struct tc_world *tc_world_of(const char *name)
{
    static const struct tc_world unknown = {.name = "",
                                            .label = "",
                                            .measured = "by the proxy, from the messages and the replicas' own reports",
                                            .can_attack = true};
    const struct tc_world *found = find_world(name);
    return found ? found : &unknown;
}

const char *tc_world_label(const char *name)
{
    const struct tc_world *found = find_world(name);
    return found ? found->label : name;
}

bool tc_world_is_same(const struct tc_world *one, const struct tc_world *other)
{
    return one == other;
}
