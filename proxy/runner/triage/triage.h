/* The triage of a finding: a nested source that takes an attack through these stages. The first four are one batch.
 *
 *   repeat    tries the candidates in order, until one shows the finding: the last part alone, then the whole attack
 *   shrink    removes parts while the finding remains
 *   control   runs the attack without its traitor, or without its doubtful message
 *   seeds     counts the other seeds that show it. If at most half do, it shrinks again, with two seeds in each step
 *   store     makes the run that the user gets
 *   live      counts the runs in real time that show it
 *
 * An *attack* is a JSON object that is never changed: `parts`, a list of what can be removed, `seed`, an integer, and
 * what its kind needs. A *run* is the small JSON object that a kind makes of one run of an attack. Triage reads these
 * members, and hands the others on:
 *
 *   findings     objects with an `id`. The run *shows* the finding if one has its id
 *   traitors     optional list; of two attacks, the one with fewer is the better
 *   forges       optional: true if it has forged bytes, which makes it worse than one without
 *   cost         optional: as how many runs it counts for `shrink_runs`; 1 by default
 *   duration_ns  optional, of a stored run: a live run starts only if the budget has this much left, and 3 s
 *   command      optional, of a stored run
 *
 * The spec has the kind's own members, which a worker finds in job->spec, and these:
 *
 *   attack, finding  of the run that had the finding; `finding` has at least `id`
 *   seen             optional: that run. The whole attack is then not repeated, and is kept if no candidate shows it
 *   counts           optional: members of struct tc_triage_counts, by their names, in place of the kind's
 *   limit_ns         optional: the time limit of one run
 *   live_need        optional: the enum tc_batch_need of a live run; the machine by default
 *
 * The result has these members. Those of a stage that was not made are missing. A *rate* is {hits, of}.
 *
 *   attack, run, finding  the best attack, its latest run, and the finding in it; without `run` those of the spec
 *   repeated              whether a candidate has shown the finding
 *   alone                 the run of the first candidate, whatever it showed, with the `dir` below
 *   confirmed             the rate of the runs of the stages repeat and store
 *   minimal               whether no further part can be removed
 *   control               a rate with `run`, which showed it, or is the last. Only {} if the attack needs no control
 *   seeds, live           rates; the `why` of the second tells why fewer runs were made than asked for
 *   stored, dir, command  whether a stored run showed it; where the files are; the line that repeats it
 *   met                   by identity, other findings that are not known: {finding, attack, traitors} of the shortest
 *   error                 why a stage before the live runs failed; those after it are left out
 *   cut                   true: a stop, an interrupt or the budget ended it early */
#ifndef TC_RUNNER_TRIAGE_H
#define TC_RUNNER_TRIAGE_H

#include "proxy/runner/work/source.h"

#define TC_TRIAGE_NO_TIME "the budget left no time for it; --resume with a larger --budget does it"

/* The runs of each stage. 0 leaves the stage out. */
#define TC_TRIAGE_COUNTS(X)                                                                                            \
    X(tries)        /* of a candidate, a control or the stored run, until one shows the finding; at least 1 */         \
    X(shrink_runs)  /* in all */                                                                                       \
    X(shrink_tries) /* of each step of shrinking; 0 counts as 1 */                                                     \
    X(controls)     /* more than 1: with as many seeds, each of which is tried once */                                 \
    X(seeds)                                                                                                           \
    X(seeds_enough) /* so many other seeds suffice if all show it; 0: all are tried, and it is not shrunk again */     \
    X(stores)       /* 0 or 1 */                                                                                       \
    X(live)

#define TC_TRIAGE_COUNT_MEMBER(name) uint32_t name;
struct tc_triage_counts {
    TC_TRIAGE_COUNTS(TC_TRIAGE_COUNT_MEMBER)
};

enum tc_attempt_mode {
    TC_ATTEMPT_LEAN,   /* it need not leave a file */
    TC_ATTEMPT_STORED, /* it leaves the finding's files in job->dir */
    TC_ATTEMPT_LIVE,   /* as a lean one, but in real time, and after the stored one. Several may run at once */
    TC_ATTEMPT_WRITTEN /* no run: see `writes` */
};

/* One run of an attack in a worker. All is borrowed. */
struct tc_attempt {
    const struct tc_job *job;
    enum tc_attempt_mode mode;
    const json_t *attack, *finding;
    const json_t *result; /* of the triage so far */
};

/* The batch that shrinks, in its worker. */
struct tc_shrinking {
    const struct tc_job *job;
    json_t *result;        /* so far. Its `attack`, `run` and `finding` are valid until the next step */
    struct tc_error error; /* ends the triage if it has a code */
};

/* A kind of attack. It needs `name`, `counts` and `run`; `shrink` if it has `shrink_runs`; and `vary` if it uses other
 * seeds. Its functions are called in workers. One that returns JSON returns a new reference. */
struct tc_attack_kind {
    const char *name;
    struct tc_triage_counts counts;
    /* Makes the run. A worker does one batch, so it may keep what it has loaded in static variables. A run without a
     * verdict is one without findings. NULL: an error that ends the triage, or TC_EINTERRUPTED after a stop. */
    json_t *(*run)(const struct tc_attempt *attempt, struct tc_error *err);
    /* The attacks of the stage repeat, the most wanted first. One with the member `tries` gets that many. */
    json_t *(*list_candidates)(const json_t *spec);
    /* Shrinks the best attack by the functions below, and sets `minimal`. */
    void (*shrink)(struct tc_shrinking *s);
    /* The control of an attack that has made this run. NULL: it needs none. */
    json_t *(*control)(const json_t *spec, const json_t *attack, const json_t *run);
    /* The attack with its other seed of this number, from 1 on. */
    json_t *(*vary)(const json_t *spec, const json_t *attack, uint32_t number);
    /* What a control that shows the finding is: only reported, the better attack, or one that must be shrunk first. */
    enum { TC_CONTROL_REPORTED, TC_CONTROL_ADOPTED, TC_CONTROL_SHRUNK } control_use;
    /* Before the stage store, also after a stop, `run` is called with TC_ATTEMPT_WRITTEN. It writes the attack's files
     * into job->dir, and returns an object that may have `command`. So the best attack outlasts an interrupt. */
    bool writes;
    /* Its runs take no time to speak of, so that a run is stored even after a stop. */
    bool is_quick;
};

/* Opens the triage of a finding. Set the batch's `name`, `take`, and `tests`, which is the spec; and if needed `owner`,
 * `series`, `need`, `rank`, and `dir` for the finding's files. `take` gets the result as the outcome, also after a
 * stop. The kind is static. */
void tc_triage_add(struct tc_campaign *campaign, const struct tc_attack_kind *kind, struct tc_test_batch batch);

/* How strong an adversary the run had. 0: a faulty network. */
size_t tc_triage_rank_adversary(const json_t *run);
/* A copy of the attack with this member, which it takes over. A value of NULL removes the member. */
json_t *tc_attack_with(const json_t *attack, const char *name, json_t *value);

/* ---- for a kind's own shrinking ---- */

/* False after an error, a stop or `shrink_runs` runs, after four minutes, and if the budget has room only for the later
 * stages. */
bool tc_shrinking_can_go_on(const struct tc_shrinking *s);
/* Runs the attack, which becomes the best if it shows the finding. Takes over the reference. False without a run for
 * NULL, for an attack that was tried before, and if shrinking cannot go on. */
bool tc_shrinking_try(struct tc_shrinking *s, json_t *given);
/* Makes an attack of the one that removal began with, and the elements that are left. NULL: there is no such attack. */
typedef json_t *tc_rebuild_fn(const json_t *attack, json_t *kept);
/* Removes as many elements of the list as it can, the last ones first, and sets `minimal`. If `list` and `rebuild` are
 * NULL, the elements are the attack's `parts`. */
void tc_shrinking_remove(struct tc_shrinking *s, const json_t *list, tc_rebuild_fn *rebuild);

/* For a kind that makes the runs itself: notes one that took so long, and returns whether shrinking can go on. */
bool tc_shrinking_count_run(void *shrinking, uint64_t took_ns);
/* Makes this attack and its run the best. */
void tc_shrinking_adopt(struct tc_shrinking *s, json_t *attack, json_t *run);

#endif
