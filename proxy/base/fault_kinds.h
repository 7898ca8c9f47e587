/* The kinds of fault that came before a finding. A known finding excuses a run only if that run had the kinds that the
 * finding needs: a halt behind a silent leader does not excuse one without any fault.
 *
 * A *mix* is a set of kinds, such as "traitor+cut". One finding can be seen with several mixes. */
#ifndef TC_FAULT_KINDS_H
#define TC_FAULT_KINDS_H

#include "actions.h"

enum tc_fault_kind {
    TC_FAULT_TRAITOR = 1 << 0, /* a message was changed or made up, or a replica got a twin */
    TC_FAULT_RESTART = 1 << 1, /* a process was ended or started, or its files were changed */
    TC_FAULT_CUT = 1 << 2,     /* messages were lost or held back, or a process was paused */
    TC_FAULT_STRAIN = 1 << 3,  /* messages were late or repeated, a machine was disturbed, or the load was raised */
    TC_MIX_COUNT = 1 << 4
};

/* The set that has only this mix. Sets of mixes are of type uint16_t. */
#define TC_MIX_BIT(mix)  ((uint16_t)(1u << (mix)))
#define TC_MIX_NAME_SIZE 32

/* The verb's kind; 0 if it is no fault. */
uint8_t tc_fault_kind_of(enum tc_verb verb);

/* Writes "traitor+cut", or "nothing" for the empty mix, and returns `name`. */
const char *tc_mix_name(unsigned mix, char name[static TC_MIX_NAME_SIZE]);
/* The mix of this name; -1: there is none. */
int tc_mix_parse(const char *name);

/* Whether each mix of `seen` contains one of `needs`. */
bool tc_mixes_cover(uint16_t needs, uint16_t seen);
/* The mixes of the set that contain no other one of it. */
uint16_t tc_mixes_reduce(uint16_t mixes);

#endif
