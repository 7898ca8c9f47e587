/* What lanes.c, which starts the runs of questions, shares with lane_answers.c, which takes their answers. */
#ifndef TC_PROBE_LANES_H
#define TC_PROBE_LANES_H

#include "scheduler.h"

struct tc_lane {
    uint32_t first, end; /* its items */
    bool is_running;
    char run[24];                      /* directory of the present run, below that of the request */
    uint32_t asked[TC_PROBE_LANE_MAX]; /* the items of that run */
    uint32_t asked_count;
    json_t *findings, *notes; /* of all its runs; NULL: none */
    json_t *unconfirmed;      /* the answer that ended the run, until its control run has ended; NULL: none */
    uint32_t unconfirmed_nth; /* its place in `asked` */
};

struct tc_asking {
    const struct tc_probe_request *request;
    struct tc_probe_plan *plan;
    json_t *result;
    struct tc_lane *lanes;
    uint32_t lane_count;
    struct tc_probe_scheduler scheduler;
};

/* Gives up the items from `first` to before `end` that have no answer yet. */
void tc_lanes_leave_items(struct tc_asking *a, uint32_t first, uint32_t end, enum tc_reason reason, const char *why);
/* The item with this answer, as a question of the result; released by the caller. */
json_t *tc_lanes_describe_item(const struct tc_probe_plan *plan, const struct tc_probe_item *item, json_t *answer);
/* Takes the answers, findings and notes of the lane's run, and deletes the run if it has nothing to show. */
void tc_lanes_take_outcome(struct tc_asking *a, struct tc_lane *lane, const struct tc_probe_outcome *outcome);
/* Settles the unconfirmed answer. `outcome` is that of the control run; NULL: the command ended before it. */
void tc_lanes_take_control(struct tc_asking *a, struct tc_lane *lane, const struct tc_probe_outcome *outcome);

#endif
