/* Decides before the first change whether a run may touch a running cluster, and prints what it will do there. There is
 * one run at a time. */
#ifndef TC_RUN_PLAN_H
#define TC_RUN_PLAN_H

#include "internal.h"

/* Prints the first lines of a live run, and with `intercept` its plan. From then on the ledger spares the running
 * replicas that are not expendable. It changes nothing in the cluster. Errors of tc_run_processes_check and
 * tc_forecast_check: the run must not begin. */
int tc_run_plan(struct tc_run *run, struct tc_error *err);

/* Only reads the cluster of a request that intercepts, and prints the plan. Errors as tc_run. */
int tc_run_dry_plan(const struct tc_run_request *request, struct tc_error *err);

/* Adds the plan to the report, if the run has one. */
void tc_run_plan_note(const struct tc_run *run, struct tc_run_info *info);

/* For tc_world_plan.linked: the links are known, and the intercepted replicas have reported their first decisions. */
bool tc_run_is_observed(void *self);

/* Call it just before the attack. False: a claim of an intercepting run has no data, and the run has been aborted. */
bool tc_run_admit_attack(struct tc_run *run);

#endif
