/* A live run with no more than the checks of its set-up need. */
#ifndef TC_TEST_CHECKS_FIXTURE_H
#define TC_TEST_CHECKS_FIXTURE_H

#include "proxy/nodes/diagnose/checks.h"

struct checked_run {
    struct tc_session session;
    struct tc_run_nodes nodes;
    struct tc_run_checks checks;
};

/* Sets the pointers between the parts, and the driver if session.protocol is set. The checks print nothing. */
static inline void connect_run(struct checked_run *run, const struct tc_scenario *scenario)
{
    run->session.ledger = &run->session.own_ledger;
    run->nodes.scenario = run->checks.scenario = scenario;
    run->nodes.session = run->checks.session = &run->session;
    run->nodes.driver = run->session.protocol ? tc_driver_of(run->session.protocol) : NULL;
    run->nodes.world = TC_WORLD(live);
    run->checks.nodes = &run->nodes;
    run->checks.quiet = run->checks.silent = true;
}

#endif
