/* The one scheduler of a probe's runs. It starts them side by side, hands each end to its owner, shows the progress,
 * and stops all runs at an interrupt or an error.
 *
 * Every run makes experiments. They differ in what says whether the outcome is right, which is their *expectation*:
 *
 *   the rules' answer    a question, with its control run                 lanes.c
 *   the map's answer     a cell, which is asked again if it has changed   map.c
 *   only the oracles     an accepted variant, run on with one traitor     harm.c
 */
#ifndef TC_PROBE_SCHEDULER_H
#define TC_PROBE_SCHEDULER_H

#include "probe.h"

#define TC_PROBE_PROGRESS_MAX 96 /* bytes of the line of progress */

/* Each function gets the `self` of tc_probe_schedule. */
struct tc_probe_expectation {
    /* Calls tc_probe_spawn for the runs that are due, as long as tc_probe_has_room. */
    void (*start_runs)(void *self);
    /* Takes the end of a run. It is called once for each, also after tc_probe_end_early. */
    void (*end_run)(void *self, void *owner, const struct tc_jobs_end *end);
    void (*describe_progress)(const void *self, char line[static TC_PROBE_PROGRESS_MAX]);
};

/* Set `request` and `result`, which are borrowed, and zero the rest. */
struct tc_probe_scheduler {
    const struct tc_probe_request *request;
    json_t *result;       /* gets `runs` and `error` */
    struct tc_jobs *pool; /* NULL outside tc_probe_schedule */
    int ended;            /* exit code of what ends the command early; 0: nothing */
};

/* Makes runs until none is due and none is left. It makes none if `ended` is set, and sets that on any failure. */
void tc_probe_schedule(struct tc_probe_scheduler *s, const struct tc_probe_expectation *expectation, void *self);
/* Whether a further run may start now. */
bool tc_probe_has_room(const struct tc_probe_scheduler *s);
/* Starts `turncoat` with these words, which end with NULL. There must be room. False: it has ended the command. */
bool tc_probe_spawn(struct tc_probe_scheduler *s, void *owner, const char *const *words);
/* Interrupts all runs, which stop their clusters. The first reason counts, but an interrupt outweighs it. */
void tc_probe_end_early(struct tc_probe_scheduler *s, int exit_code, const char *why);
/* The same for a run that has given no answer. `run` is its directory below that of the request. */
void tc_probe_fail_run(struct tc_probe_scheduler *s, const char *run, const struct tc_jobs_end *end);
/* Copies the request's `run_words` without the options in the list `omitted` ("--a,--b") and their values. Returns the
 * number of words, which stay the request's. */
size_t tc_probe_copy_words(const struct tc_probe_request *request, const char *omitted,
                           const char *words[static TC_PROBE_WORDS_MAX]);

#endif
