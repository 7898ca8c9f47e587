/* The state of a hunt in the command's process, for the files that plan it:
 *
 *   draws.c      the stages, of which the first are the surveys
 *   blocks.c     the search: which runs each batch gets, and in which order their outcomes count
 *   findings.c   lists each new identity, keeps its attack, and opens its triage
 *   result.c     result.json */
#ifndef TC_DRAWS_HUNT_H
#define TC_DRAWS_HUNT_H

#include "corpus.h"
#include "runs.h"

#include "reports/json.h"

struct tc_hunt_block;

struct tc_hunt {
    struct tc_campaign *campaign;
    const json_t *spec;
    size_t stage;
    struct tc_series surveys;
    bool has_failed;   /* it ends without a result */
    bool is_resumed;   /* the first survey came from the ledger */
    uint64_t limit_ns; /* of one run; 0: none */
    json_t *facts; /* as in runs.h, with `limits`, `actions`, `pairs_of` and `unlisted`; NULL: the survey is missing */
    json_t *tally;
    json_t *examined; /* by identity: {first, dir, command, triage}, where `first` is as in the tally */
    json_t *result;   /* the members that are collected as they are: `slowest`, `over_time`, `error` and others */
    uint64_t learned; /* runs that the corpus has seen */
    struct tc_corpus *corpus;

    /* The search of one shard. A merge makes one after the other. */
    uint32_t shard, merged;
    uint64_t place;               /* of the next block's first run, among the runs of the shard */
    uint64_t planned;             /* blocks */
    json_t *counted;              /* its keys are the identities that count for --stop-after */
    uint32_t block_count, missed; /* `missed`: blocks in a row that were not made */
    bool is_over, is_measuring;
    STAILQ_HEAD(tc_hunt_blocks, tc_hunt_block) blocks;
};

/* ---- draws.c ---- */

/* Adds a batch that this shard makes itself, with the need and the time limit of a run. */
void tc_hunt_add_batch(struct tc_hunt *hunt, struct tc_test_batch batch);
/* Ends the search because of an error, which it takes over. The result keeps the first. */
void tc_hunt_set_error(struct tc_hunt *hunt, json_t *text);
/* Adds the `reached` of an outcome to the corpus and to the facts. */
void tc_hunt_learn(struct tc_hunt *hunt, const json_t *outcome);

/* ---- blocks.c ---- */

/* Whether the shard has a run with a strategy that can do something. */
bool tc_blocks_are_due(const struct tc_hunt *hunt, uint32_t shard);
/* Begins the search of this shard. False: it has added no batch. */
bool tc_blocks_begin(struct tc_hunt *hunt, uint32_t shard);
/* Ends the search early. What its remaining blocks have made does not count. */
void tc_blocks_end(struct tc_hunt *hunt);

/* ---- findings.c ---- */

/* Adds the outcome's tally, of which it may remove findings, and examines the new ones. Those of a survey do not count
 * for --stop-after. */
void tc_findings_add(struct tc_hunt *hunt, json_t *outcome, double seconds, bool is_survey);
/* After the search, examines the findings of a merge, and those that only shrinking has met. False: there are none. */
bool tc_findings_examine_rest(struct tc_hunt *hunt);

/* ---- result.c ---- */

json_t *tc_hunt_make_result(const struct tc_hunt *hunt);
/* Sets `exit`, `why`, and `without_findings`, which has both for a gate that knows the listed findings. */
void tc_hunt_add_verdict(json_t *result);
/* The runs that the tally has. */
uint64_t tc_hunt_count_runs(const json_t *tally);

#endif
