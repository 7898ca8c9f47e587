/* The kinds of fault that came before a finding. A known finding excuses a run only if that run had the kinds that the
 * finding needs: a halt behind a silent leader does not excuse one without any fault.
 *
 * A *mix* is a set of kinds, such as "traitor+cut". One finding can be seen with several mixes. A kind has weaker
 * forms: "past-cut" if the cluster has recovered from it, and "healed-cut" if it is over without a recovery. A need for
 * one form is also met by the stronger ones. */
#ifndef TC_FAULT_KINDS_H
#define TC_FAULT_KINDS_H

#include "actions.h"

enum tc_fault_kind {
    TC_FAULT_TRAITOR = 1 << 0, /* a message was changed or made up, or a replica got a twin */
    TC_FAULT_RESTART = 1 << 1, /* a process was ended or started, or its files were changed */
    TC_FAULT_CUT = 1 << 2,     /* messages were lost or held back, or a process was paused */
    TC_FAULT_STRAIN = 1 << 3,  /* messages were late or repeated, a machine was disturbed, or the load was raised */
};

/* A mix is a number with one digit for the form of each kind. 0 is the empty mix. */
#define TC_MIX_COUNT     108
#define TC_MIX_NAME_SIZE 64

/* A set of mixes, and the set that has only this mix. */
typedef unsigned __int128 tc_mixes;
#define TC_MIX_BIT(mix) ((tc_mixes)1 << (mix))

/* The verb's kind; 0 if it is no fault. */
uint8_t tc_fault_kind_of(enum tc_verb verb);

/* The mix of these kinds, of which those in `past` are past. With `is_healed`, a cut that is not past is healed. */
uint8_t tc_mix_of(uint8_t kinds, uint8_t past, bool is_healed);

/* Writes "traitor+cut", or "nothing" for the empty mix, and returns `name`. */
const char *tc_mix_name(unsigned mix, char name[static TC_MIX_NAME_SIZE]);
/* The mix of this name; -1: there is none. */
int tc_mix_parse(const char *name);

/* Whether each mix of `seen` contains one of `needs`. */
bool tc_mixes_cover(tc_mixes needs, tc_mixes seen);
/* The mixes of the set that contain no other one of it. */
tc_mixes tc_mixes_reduce(tc_mixes mixes);

#endif
