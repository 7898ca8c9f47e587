/* Compares a run with the recording that it replays. */
#ifndef TC_REPETITION_H
#define TC_REPETITION_H

#include "proxy/run/session/decisions.h"

struct tc_repetition {
    const struct tc_decisions_end *then, *now; /* in virtual time, both have a virtual_record */
    const char *then_dir, *now_dir;            /* may hold observations.jsonl */
    bool is_attack_changed;                    /* the scenario's or the attack's file */
    const char *earlier_version;               /* of a recording with a lower format; otherwise NULL */
    bool has_moved;                            /* the project has another path than in the recording */
};

enum tc_repetition_outcome {
    TC_REPETITION_IDENTICAL,
    TC_REPETITION_OTHER_BUILD, /* the nodes ran other programs or read other files */
    TC_REPETITION_DIFFERENT,
};

/* Compares observations.jsonl of both runs. 1: equal; 0: different; -1: one of the files does not exist. */
int tc_repetition_compare_observations(const struct tc_repetition *repetition);

/* Adds lines for the terminal to `out`: where two runs that differ first do so, the likely cause, and both verdicts. A
 * simulated run needs `earlier_version`. */
void tc_repetition_explain_difference(const struct tc_repetition *repetition, struct tc_buf *out);

/* Adds such lines for a run in virtual time, or one that says that the runs are identical. */
enum tc_repetition_outcome tc_repetition_explain(const struct tc_repetition *repetition, struct tc_buf *out);

#endif
