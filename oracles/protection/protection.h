/* Tests which misbehaviour the oracles would see. It records what a run's judge observes. Afterwards it edits that
 * recording as if a correct replica had misbehaved, and gives it to a new judge. The edits change decoded statements,
 * so they need no keys and no encoder. Pure. */
#ifndef TC_PROTECTION_H
#define TC_PROTECTION_H

#include "proxy/base/types.h"

struct tc_judge_config;
struct tc_protection;

enum tc_misbehaviour {
    TC_SMALL_QUORUM = 0,
    TC_DOUBLE_VOTE,
    TC_IGNORED_LOCK,
    TC_LOST_VALUE,
    TC_UNCHECKED_SIGNATURE,
    TC_DIVERGING_STATE,
    TC_MISBEHAVIOUR_COUNT
};

enum tc_sighting_outcome {
    TC_SIGHTING_NO_OCCASION = 0, /* the recording has nothing that could be edited so */
    TC_SIGHTING_MISSED,          /* no oracle reported the edit */
    TC_SIGHTING_MASKED,          /* the unedited recording has the same finding */
    TC_SIGHTING_UNCONFIRMED,     /* the finding rests on a marked entry, so a run would be inconclusive */
    TC_SIGHTING_SEEN
};

struct tc_sighting {
    const char *name; /* of the misbehaviour: "small quorum"; static */
    enum tc_sighting_outcome outcome;
    char text[640]; /* the oracles and rules that saw it, or else why it was not shown */
};

/* An empty recording of a run with this judge. The configuration is copied, and its pointers are borrowed until free.
 * NULL if out of memory. */
struct tc_protection *tc_protection_new(const struct tc_judge_config *config);
void tc_protection_free(struct tc_protection *protection); /* NULL is allowed */

/* Copies the observation. Of a long run, only the beginning is kept. */
void tc_protection_observe(struct tc_protection *protection, const struct tc_observation *observation);

/* Tests each misbehaviour. The protocol may ask its adapter. 0 or TC_EMEMORY. */
int tc_protection_test(struct tc_protection *protection, struct tc_sighting out[static TC_MISBEHAVIOUR_COUNT]);

#endif
