/* Sorts verbs into kinds of fault, and compares mixes of kinds. */
#include "fault_kinds.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

uint8_t tc_fault_kind_of(enum tc_verb verb)
{
    if (verb == TC_FORWARD || verb == TC_RELEASE || verb == TC_WATCH_WRITES || tc_action_has(verb, TC_ENDS_FAULT))
        return 0;
    if (verb == TC_REPLACE || verb == TC_SEND || verb == TC_TWIN)
        return TC_FAULT_TRAITOR;
    if (verb == TC_DELAY || verb == TC_REORDER || verb == TC_DUPLICATE || verb == TC_BURST ||
        tc_action_has(verb, TC_ON_MACHINE))
        return TC_FAULT_STRAIN;
    const bool keeps_running = verb == TC_PAUSE || verb == TC_PAUSE_SIDE || verb == TC_CUT_SIDE;
    return tc_action_has(verb, TC_ON_PROCESS) && !keeps_running ? TC_FAULT_RESTART : TC_FAULT_CUT;
}

const char *tc_mix_name(unsigned mix, char name[static TC_MIX_NAME_SIZE])
{
    static const char *const kinds[] = {"traitor", "restart", "cut", "strain"};
    size_t used = 0;
    assert(mix < TC_MIX_COUNT);
    snprintf(name, TC_MIX_NAME_SIZE, "nothing");
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
        if (mix >> i & 1)
            used += (size_t)snprintf(name + used, TC_MIX_NAME_SIZE - used, "%s%s", used > 0 ? "+" : "", kinds[i]);
    return name;
}

int tc_mix_parse(const char *name)
{
    char known[TC_MIX_NAME_SIZE];
    for (unsigned mix = 0; mix < TC_MIX_COUNT; mix++)
        if (strcmp(name, tc_mix_name(mix, known)) == 0)
            return (int)mix;
    return -1;
}

static bool contains_any(unsigned mix, uint16_t mixes)
{
    for (unsigned other = 0; other < TC_MIX_COUNT; other++)
        if ((mixes & TC_MIX_BIT(other)) && (other & ~mix) == 0)
            return true;
    return false;
}

bool tc_mixes_cover(uint16_t needs, uint16_t seen)
{
    for (unsigned mix = 0; mix < TC_MIX_COUNT; mix++)
        if ((seen & TC_MIX_BIT(mix)) && !contains_any(mix, needs))
            return false;
    return true;
}

uint16_t tc_mixes_reduce(uint16_t mixes)
{
    for (unsigned mix = 0; mix < TC_MIX_COUNT; mix++)
        if (contains_any(mix, mixes & ~TC_MIX_BIT(mix)))
            mixes &= ~TC_MIX_BIT(mix);
    return mixes;
}
