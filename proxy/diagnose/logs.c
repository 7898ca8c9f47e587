/* Messages of the live world about the nodes' logs: printed at once, and passed to the judge. */
#include "follow.h"

#include "proxy/base/nodeset.h"

#include <stdio.h>

static void print_message(void *self, const char *text)
{
    const struct tc_run_checks *checks = self;
    if (!checks->silent)
        fprintf(stderr, "turncoat: %s\n", text);
}

/* Without its log, the replica's executions are known only from RPC or, in part, from messages. */
static void report_unread(void *self, uint16_t node, const char *text)
{
    struct tc_run_checks *checks = self;
    const bool answers = checks->nodes->driver->rpc && checks->scenario->cluster.nodes[node].rpc[0];
    print_message(self, text);
    if (checks->session->judge && !answers)
        tc_judge_executions_partial(checks->session->judge);
    tc_nodeset_add(&checks->unread, node);
    if (checks->session->judge && !tc_run_can_query(checks) &&
        tc_nodeset_count(&checks->unread) == checks->session->cluster.n)
        tc_judge_executions_unread(checks->session->judge);
}

void tc_run_logs_configure(struct tc_run_checks *checks, struct tc_live_config *config)
{
    config->say = print_message;
    config->say_self = checks;
    config->unread = report_unread;
    config->unread_self = checks;
    config->plan.decides_always =
        checks->session->protocol->decides_always && !checks->session->cluster.waits_for_work && !checks->pass_through;
    config->plan.decision_wait_ns = checks->session->cluster.decision_wait_ns;
}
