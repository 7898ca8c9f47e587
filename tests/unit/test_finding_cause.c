/* The causes in findings of version 0.1. */
#include "lua/host/config/finding_cause.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

static void renamed_rules_are_translated(void **state)
{
    static const char *const rows[][3] = {
        {"pbft", "justification/commit-without-prepared", "justification/commit/quorum"},
        {"pbft", "justification/conflicting-prepares", "equivocation/prepare"},
        {"hotstuff", "justification/execution-without-commit", "justification/decide/quorum"},
        {"chained-hotstuff", "justification/execution-without-commit", "justification/decide/chain"},
        {"tendermint", "justification/prevote-against-lock", "justification/prevote-against-lock"},
        {"hotstuff", "checks/two-votes", "checks/two-votes"},
    };
    static struct tc_finding_file file;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        snprintf(file.protocol, sizeof file.protocol, "%s", rows[i][0]);
        snprintf(file.cause, sizeof file.cause, "%s", rows[i][1]);
        tc_finding_cause_migrate(&file);
        assert_string_equal(file.cause, rows[i][2]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(renamed_rules_are_translated)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
