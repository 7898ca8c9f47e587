/* Shrinks the recorded decisions of a run on processes, whatever attack made them. Each step is a whole run, so there
 * are far fewer than in the simulation. */
#include "shrink.h"

#include "proxy/base/nodeset.h"
#include "proxy/commands/jobs/pool.h"

#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#define TRIED_MAX 60 /* runs */

struct shrinking {
    struct tc_run_request run;
    struct tc_outcome_finding *finding;
    struct tc_nodeset traitors; /* of the last run with the finding */
    void *job;
    struct tc_error *err;
};

static bool is_wanted(const struct tc_outcome_finding *f, const struct tc_outcome_finding *wanted)
{
    if (wanted->id[0])
        return strcmp(f->id, wanted->id) == 0;
    return strcmp(f->oracle, wanted->oracle) == 0 && (!wanted->has_rule || strcmp(f->rule, wanted->rule) == 0);
}

const struct tc_outcome_finding *tc_hunt_find_again(const struct tc_run_outcome *outcome,
                                                    const struct tc_outcome_finding *wanted)
{
    const struct tc_outcome_finding *first = NULL;
    for (uint32_t i = 0; outcome->is_finished && i < outcome->finding_count; i++) {
        const struct tc_outcome_finding *f = &outcome->findings[i];
        if (is_wanted(f, wanted))
            return f;
        if (!first || (first->is_unprovoked && !f->is_unprovoked))
            first = f;
    }
    return wanted->oracle[0] ? NULL : first;
}

static bool has_forgeries(const struct tc_tape *tape, const bool *left_out)
{
    for (uint32_t i = 0; i < tape->item_count; i++)
        if (tc_tape_forges(&tape->items[i]) && !left_out[tape->items[i].decision - 1])
            return true;
    return false;
}

/* A tc_shrink_fails_fn. A recorded forgery may contain what others said in the recorded run. It is taken for one that a
 * traitor could make only while this run has all the messages that the remaining decisions name. */
static int test_decisions(void *self, bool *left_out, uint32_t count)
{
    struct shrinking *s = self;
    struct tc_run_result result;
    if (tc_hunt_interrupted())
        return tc_error_set(s->err, TC_EINTERRUPTED, "interrupted while shrinking");
    memset(s->run.outcome, 0, sizeof *s->run.outcome);
    s->run.left_out = left_out;
    const int status = tc_run(&s->run, &result, s->err);
    if (s->job)
        tc_jobs_beat(s->job);
    if (status < 0 || result.exit_code == 130)
        return status < 0 ? status : tc_error_set(s->err, TC_EINTERRUPTED, "interrupted while shrinking");
    const struct tc_outcome_finding *found = tc_hunt_find_again(s->run.outcome, s->finding);
    if (!found || (result.replay_matched < result.replay_wanted && has_forgeries(s->run.replay, left_out)))
        return 0;
    *s->finding = *found;
    s->traitors = s->run.outcome->traitors;
    return 1;
}

int tc_hunt_shrink_recording(const struct tc_run_request *run, struct tc_outcome_finding *finding, void *job,
                             struct tc_hunt_shrunk *out, struct tc_error *err)
{
    const struct tc_shrink_search how = {.tried_max = TRIED_MAX};
    const uint32_t count = run->replay->choice_count;
    struct shrinking s = {.run = *run, .finding = finding, .job = job, .err = err};
    *out = (struct tc_hunt_shrunk){.left_out = calloc(count + (size_t)1, sizeof *out->left_out)};
    s.run.outcome = mmap(NULL, sizeof *s.run.outcome, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    s.run.is_lean = s.run.silent = true;
    s.run.extend = job ? tc_jobs_extend : NULL;
    s.run.job = job;
    s.run.junit_path = NULL;
    int status = out->left_out && s.run.outcome != MAP_FAILED
                     ? test_decisions(&s, out->left_out, count)
                     : tc_error_set(err, TC_EMEMORY, "no memory for shrinking");
    out->fails = status > 0;
    if (out->fails)
        status = tc_shrink(count, out->left_out, &how, test_decisions, &s, &out->result);
    if (out->fails) {
        const bool needs_traitor = has_forgeries(run->replay, out->left_out) && !tc_nodeset_empty(&s.traitors);
        out->signed_for = needs_traitor ? s.traitors : (struct tc_nodeset){0};
        out->cause = needs_traitor                               ? TC_HUNT_TRAITOR
                     : has_forgeries(run->replay, out->left_out) ? TC_HUNT_FORGED
                                                                 : TC_HUNT_NETWORK;
    }
    if (s.run.outcome != MAP_FAILED)
        munmap(s.run.outcome, sizeof *s.run.outcome);
    return status < 0 ? status : 0;
}
