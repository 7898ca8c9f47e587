/* The run that the jobs of a hunt by schedules make. The command prepares it once, from its options. A job changes only
 * what struct tc_hunt_order names, in its own process. */
#ifndef TC_HUNT_SCHEDULE_REQUEST_H
#define TC_HUNT_SCHEDULE_REQUEST_H

#include "proxy/base/shell.h"
#include "proxy/run/run.h"
#include "schedule.h"

#define TC_HUNT_BLANK "hunt/blank.lua" /* in the library: the attack with which a run of schedules is prepared */

struct tc_arguments;

struct tc_hunt_run {
    /* The command fills in these. If the jobs bring schedules, the options name no attack and no arguments for one. */
    struct tc_scenario scenario;
    struct tc_run_request request;
    struct tc_decisions_header header;
    char options[TC_SHELL_LINE_MAX]; /* of the line that repeats the run */
    bool has_scenario;               /* the user named one; otherwise the attack's file is the scenario */
    bool is_before_given;            /* by an option, which overrides the phase of a schedule */
    struct tc_error fixed_powers;    /* why the voting powers cannot be varied; code 0: they can */
    /* Fills in scenario, header and options again, for `setup`. Errors as of the files and options. */
    int (*load)(struct tc_hunt_run *run, struct tc_error *err);
    const struct tc_arguments *arguments; /* borrowed, for `load` */
    struct tc_schedule_setup setup;
    bool _is_stale; /* `load` has failed */
    /* tc_hunt_run_request keeps here what a request points to. */
    struct tc_decisions_header _header;
    char _options[TC_SHELL_LINE_MAX];
};

struct tc_hunt_order {
    const struct tc_world *world;
    uint64_t seed;
    const char *attack;         /* the file of a schedule; NULL: the scenario's own attack, and the rest is unused */
    const char *name, *summary; /* as that file declares them */
    uint64_t before_ns;         /* likewise; TC_NEVER_NS: the file is read for it */
    struct tc_schedule_setup setup; /* of its faults */
};

/* Fills in the request for tc_run. It is valid until the next call. TC_EUSAGE: the attack's path is too long.
 * Errors of `load`. */
int tc_hunt_run_request(struct tc_hunt_run *run, const struct tc_hunt_order *order, struct tc_run_request *out,
                        struct tc_error *err);

#endif
