/* Compares a run in virtual time with the recording that it replays. */
#ifndef TC_REPETITION_H
#define TC_REPETITION_H

#include "proxy/run/session/decisions.h"

struct tc_repetition {
    const struct tc_decisions_end *then, *now; /* both with a virtual_record */
    const char *then_dir, *now_dir;            /* may hold observations.jsonl */
    bool is_attack_changed;                    /* the scenario's or the attack's file */
    bool has_moved;                            /* the project has another path than in the recording */
};

enum tc_repetition_outcome {
    TC_REPETITION_IDENTICAL,
    TC_REPETITION_OTHER_BUILD, /* the nodes ran other programs or read other files */
    TC_REPETITION_DIFFERENT,
};

/* Adds lines for the terminal to `out`: that the runs are identical, or where they first differ and the likely cause.
 */
enum tc_repetition_outcome tc_repetition_explain(const struct tc_repetition *repetition, struct tc_buf *out);

#endif
