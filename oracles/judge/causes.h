/* The findings of a run that may be different bugs. Runs, probes and hunts in all worlds list these. */
#ifndef TC_JUDGE_CAUSES_H
#define TC_JUDGE_CAUSES_H

#include "judge.h"
#include "oracles/facts/identity.h"

#define TC_CAUSES_MAX 64

/* The first finding of each identity, earliest first, without those that follow from another one. They are borrowed
 * from the judge. */
struct tc_causes {
    const struct tc_finding *items[TC_CAUSES_MAX];
    /* For each, the first broken rule that came before it and may be the same bug; NULL: none. */
    const struct tc_finding *follows[TC_CAUSES_MAX];
    uint32_t count;
};

/* Lists the findings with this status, TC_VIOLATED or TC_EXPECTED. Call it after tc_judge_finish. */
void tc_judge_list_causes(const struct tc_judge *judge, enum tc_status status, struct tc_causes *out);

/* Lists the findings that would be violations if they were not waived. They have no evidence. */
void tc_judge_list_waived(const struct tc_judge *judge, struct tc_causes *out);

/* While this is set, a violated run still waits for its claims, unless it has forked or halted. Otherwise a lesser
 * finding would hide a halt, which shows only after a long wait. */
void tc_judge_set_going_on(struct tc_judge *judge, bool goes_on);

/* Writes the identity of the run's first violation, which it must have. */
void tc_judge_identify_first(const struct tc_judge *judge, char id[static TC_IDENTITY_MAX]);

/* Whether a violation so far has the identity of `len` bytes at `id`. */
bool tc_judge_has_found(const struct tc_judge *judge, const char *id, size_t len);
bool tc_judge_has_forked(const struct tc_judge *judge);

/* Whether the run has a violation after which it waits for nothing more. */
bool tc_judge_is_done_waiting(const struct tc_judge *judge);

#endif
