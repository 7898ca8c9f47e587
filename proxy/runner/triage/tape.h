/* Shrinks a tape to the decisions that a finding needs, and tells which kind of fault they are. For the kinds of
 * recorded.h, and for `turncoat shrink`. */
#ifndef TC_RUNNER_TAPE_H
#define TC_RUNNER_TAPE_H

#include "proxy/run/run.h"
#include "proxy/run/session/trial.h"

#include <jansson.h>

#define TC_TAPE_READABLE 10 /* decisions; if more are left, further orders and runs are tried */

/* The strategy in the header of a recording of processes. A replay then follows its decisions, and not the attack. */
#define TC_TAPE_RECORDED "script"

struct tc_tape_shrinking {
    /* Replays the tape, in the simulation or in virtual time. It has a header. */
    const struct tc_run_request *request;
    struct tc_trial *trial; /* for the simulation: as of tc_tape_open_trial */
    const char *id;         /* of the finding; "": the first of the whole tape that is provoked, or else the first */
    /* Called with `self` after each run, which took so long. False ends shrinking with the best so far. */
    bool (*can_go_on)(void *self, uint64_t took_ns);
    void *self;
};

/* A trial for the simulated runs of this request. Errors of tc_trial_new. */
int tc_tape_open_trial(const struct tc_run_request *request, struct tc_trial **out, struct tc_error *err);
/* The findings of a trial's run as in runs.h, but only that with this identity; "": all. */
json_t *tc_tape_list_findings(const struct tc_trial_result *result, const char *id);

/* Returns the shrunk run as of triage.h, with the members of recorded.h and these: `kept`, the numbers of the remaining
 * decisions from 0 on; `shrunk`, their count; `decisions`, that of all; `tried` and `minimal`. NULL: TC_ENOT_FOUND if
 * the whole tape does not show the finding; TC_EINTERRUPTED if not even that run has ended; errors of tc_run;
 * TC_EMEMORY. */
json_t *tc_tape_shrink(const struct tc_tape_shrinking *how, struct tc_error *err);

/* Makes the request of the whole tape that of such a run, with a note on its cause, until the next call. TC_EMEMORY. */
int tc_tape_request_shrunk(struct tc_run_request *request, const json_t *run, struct tc_error *err);

#endif
