/* Sorts verbs into kinds of fault, and compares mixes of kinds. */
#include "fault_kinds.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

enum form { ABSENT, PAST, HEALED };

/* The forms of each kind, from the weakest to the strongest. The cause of a halt tells whether a restart is over. */
static const struct digit {
    unsigned base;
    const char *forms[4];
} digits[] = {{3, {"", "past-traitor", "traitor"}},
              {3, {"", "past-restart", "restart"}},
              {4, {"", "past-cut", "healed-cut", "cut"}},
              {3, {"", "past-strain", "strain"}}};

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

uint8_t tc_mix_of(uint8_t kinds, uint8_t past, bool is_healed)
{
    unsigned mix = 0;
    for (unsigned i = 0, weight = 1; weight < TC_MIX_COUNT; weight *= digits[i++].base) {
        const unsigned kind = 1U << i, form = kind == TC_FAULT_CUT && is_healed ? HEALED : digits[i].base - 1;
        if (kinds & kind)
            mix += weight * (past & kind ? PAST : form);
    }
    return (uint8_t)mix;
}

const char *tc_mix_name(unsigned mix, char name[static TC_MIX_NAME_SIZE])
{
    size_t used = 0;
    assert(mix < TC_MIX_COUNT);
    snprintf(name, TC_MIX_NAME_SIZE, "nothing");
    for (const struct digit *d = digits; mix > 0; mix /= d->base, d++)
        if (mix % d->base != ABSENT)
            used += (size_t)snprintf(name + used, TC_MIX_NAME_SIZE - used, "%s%s", used > 0 ? "+" : "",
                                     d->forms[mix % d->base]);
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

static bool contains(unsigned mix, unsigned other)
{
    for (const struct digit *d = digits; other > 0; mix /= d->base, other /= d->base, d++)
        if (mix % d->base < other % d->base)
            return false;
    return true;
}

static bool contains_any(unsigned mix, tc_mixes mixes)
{
    for (unsigned other = 0; other < TC_MIX_COUNT; other++)
        if ((mixes & TC_MIX_BIT(other)) && contains(mix, other))
            return true;
    return false;
}

bool tc_mixes_cover(tc_mixes needs, tc_mixes seen)
{
    for (unsigned mix = 0; mix < TC_MIX_COUNT; mix++)
        if ((seen & TC_MIX_BIT(mix)) && !contains_any(mix, needs))
            return false;
    return true;
}

tc_mixes tc_mixes_reduce(tc_mixes mixes)
{
    for (unsigned mix = 0; mix < TC_MIX_COUNT; mix++)
        if ((mixes & TC_MIX_BIT(mix)) && contains_any(mix, mixes & ~TC_MIX_BIT(mix)))
            mixes &= ~TC_MIX_BIT(mix);
    return mixes;
}
