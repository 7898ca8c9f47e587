#include "actions.h"

#include <string.h>

static const struct {
    const char *name;
    uint32_t traits;
} rows[TC_ACTION_COUNT] = {
#define TC_VERB(id, number, name, does, needs, prepares) [TC_##id] = {name, (does) + (needs) + (prepares)},
#define TC_USE(id, name, needs, prepares)                [TC_USE_##id] = {name, (needs) + (prepares)},
#include "actions.def"
};

_Static_assert(TC_ACTION_COUNT <= 64, "a set of actions has 64 bits");
_Static_assert(TC_FORWARD == 0, "a zeroed verdict forwards the message");

const char *tc_action_name(unsigned action)
{
    return action < TC_ACTION_COUNT ? rows[action].name : "?";
}

int tc_action_parse(const char *name)
{
    for (int action = 0; name && action < TC_ACTION_COUNT; action++)
        if (strcmp(name, rows[action].name) == 0)
            return action;
    return -1;
}

enum tc_verb tc_verb_parse(const char *name)
{
    const int action = tc_action_parse(name);
    return action >= 0 && action < TC_VERB_COUNT ? (enum tc_verb)action : TC_FORWARD;
}

bool tc_action_has(unsigned action, uint32_t traits)
{
    return action < TC_ACTION_COUNT && (rows[action].traits & traits) != 0;
}

uint32_t tc_actions_traits(uint64_t actions)
{
    uint32_t traits = 0;
    for (unsigned action = 0; action < TC_ACTION_COUNT; action++)
        if (actions & TC_ACTION_BIT(action))
            traits |= rows[action].traits;
    return traits;
}

bool tc_verb_is_op(enum tc_verb verb)
{
    return verb != TC_FORWARD && verb < TC_VERB_COUNT && !tc_action_has(verb, TC_IS_VERDICT);
}
