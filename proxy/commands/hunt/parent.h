/* What the two searches share: the parent process with its pool of jobs, and the record of findings. */
#ifndef TC_HUNT_PARENT_H
#define TC_HUNT_PARENT_H

#include "hunt.h"
#include "proxy/run/outcome.h"

struct tc_jobs;

struct tc_hunt {
    const struct tc_hunt_request *request;
    struct tc_hunt_result *result;
    void *search; /* the state of the search; a worker has a copy from the time of its start */
    struct tc_jobs *pool;
    uint64_t limit; /* runs from this number on are not needed */
    /* The identities of findings that occur without any attack. The hunt reports each of them, and goes on past it. */
    char unprovoked[TC_HUNT_GROUPS_MAX][TC_IDENTITY_MAX];
    uint32_t unprovoked_count;
    bool is_timed;         /* time counts towards the budget and result->seconds */
    bool is_cut;           /* the pool was stopped at the end of the budget */
    double seconds_before; /* that were counted before began_ns */
    uint64_t began_ns, saved_ns, shown_ns;
    uint32_t saved_groups; /* that result.json has */
    uint64_t run_max_ns;   /* see tc_hunt_limit_run */
};

/* A way to search. */
struct tc_hunt_search {
    size_t state_size, job_size; /* bytes; both begin zeroed */
    bool keeps_stderr;           /* its workers print only what the user must see, such as a sanitizer's report */
    /* Searches with tc_hunt_do_jobs. Its errors are those of tc_hunt. */
    int (*search)(struct tc_hunt *hunt, struct tc_error *err);
    /* Does a job in the worker with this number. */
    void (*work)(struct tc_hunt *hunt, uint32_t worker, void *job);
    /* Writes the line of progress. */
    void (*describe)(const struct tc_hunt *hunt, char *line, size_t size);
    /* Stores the findings and frees what the state holds, after the workers have ended. `status` is that of `search`;
     * it returns that of the hunt. */
    int (*finish)(struct tc_hunt *hunt, int status, struct tc_error *err);
};

/* ---- hunt.c ---- */

struct tc_hunt_ended {
    void *job;
    bool is_complete;               /* false: its worker died, and its results may be half written */
    const struct tc_error *failure; /* why it is not complete, or that it took too long; NULL: neither */
    bool is_cut;                    /* it was stopped by an interrupt or at the end of the budget */
};

/* A part of a search. A negative result of its functions ends the hunt. */
struct tc_hunt_stage {
    uint32_t jobs; /* at once */
    /* Fills in a zeroed job, which stays in place until it is taken. 1: it has; 0: there is none at present. */
    int (*fill)(struct tc_hunt *hunt, void *job, struct tc_error *err);
    int (*take)(struct tc_hunt *hunt, const struct tc_hunt_ended *ended, struct tc_error *err);
    bool ends_at_budget; /* its jobs are stopped then, and no stage gets another */
};

/* Keeps workers busy until the stage has no job left, or the hunt is interrupted; its busy jobs are then stopped
 * and taken. Saves the result and shows progress meanwhile. TC_EIO: a worker cannot be started; errors of the stage. */
int tc_hunt_do_jobs(struct tc_hunt *hunt, const struct tc_hunt_stage *stage, struct tc_error *err);

/* Sets the real time after which a job is interrupted, from its start or its last tc_jobs_beat. At first there is no
 * limit. */
void tc_hunt_limit_run(struct tc_hunt *hunt, uint64_t run_ns);
/* Starts or stops the clock of the search. */
void tc_hunt_set_timed(struct tc_hunt *hunt, bool is_timed);
/* The rest of the budget; TC_NEVER_NS if there is no budget. */
uint64_t tc_hunt_left_ns(const struct tc_hunt *hunt);
/* Writes result.json. An error is reported by the hunt's last write. */
void tc_hunt_save(struct tc_hunt *hunt);
/* Ends the search because of an error in run `index`. The result keeps the first such error. */
void tc_hunt_fail(struct tc_hunt *hunt, uint64_t index, const char *reason);

/* The seed of run `index` in a hunt with this seed, and the place of its strategy in the request. */
uint64_t tc_hunt_seed(uint64_t seed, uint64_t index);
uint32_t tc_hunt_strategy(const struct tc_hunt_request *request, uint64_t index);

/* ---- findings.c. Two findings are of one group if their identities are equal. ---- */

/* Notes which groups of a resumed hunt --known names now. */
void tc_findings_mark_known(struct tc_hunt_result *result);
/* Lists a finding of run `index` that a waiver has set aside. */
void tc_findings_add_waived(struct tc_hunt *hunt, uint64_t index, const struct tc_outcome_finding *finding);
/* Gives the group the texts of this finding. */
void tc_findings_describe(struct tc_hunt_group *group, const struct tc_outcome_finding *finding);
/* Notes that the finding occurs without any attack. */
void tc_findings_add_unprovoked(struct tc_hunt *hunt, const struct tc_outcome_finding *finding);
/* Whether that was noted of its group, or the finding says itself that no attack preceded it. */
bool tc_findings_is_unprovoked(const struct tc_hunt *hunt, const struct tc_outcome_finding *finding);
/* Counts run `index` for the oracles of this bit set, which is ordered by tc_oracle_at. */
void tc_findings_count_oracles(struct tc_hunt *hunt, uint64_t index, uint64_t violated);
/* Counts run `index`, which ended `seconds` after the hunt began, in the group of the finding. Returns that group; NULL
 * if there is no room for a new one. Unless the finding is known, the run is then counted as lost. */
struct tc_hunt_group *tc_findings_count(struct tc_hunt *hunt, uint64_t index, const struct tc_outcome_finding *finding,
                                        double seconds);
/* Once there are as many new, provoked groups as --stop-after says, lowers the limit to the run that completes them. */
void tc_findings_limit_runs(struct tc_hunt *hunt);

#endif
