/* The texts of a run's summary, made from result.json. */
#include "summary.h"

#include "reports/advice.h"

void tc_summary_of_finding(struct tc_summary *summary, const json_t *finding)
{
    const char *oracle = tc_json_string(finding, "oracle");
    const struct tc_advice *advice =
        tc_advice_find(oracle, tc_json_string(finding, "rule"), tc_json_string(finding, "cause"));
    summary->outcome = TC_SUMMARY_FAILED;
    tc_buf_format(&summary->headline, "%s (oracle %s)", advice->headline, oracle);
    tc_buf_format(&summary->happened, "%s.", tc_json_string(finding, "text"));
    tc_buf_add(&summary->means, advice->means);
    tc_buf_add(&summary->check, advice->check);
}

void tc_summary_of_run(struct tc_summary *summary, const json_t *result)
{
    if (tc_json_has(result, "first"))
        tc_summary_of_finding(summary, json_object_get(result, "first"));
    else
        tc_buf_add(&summary->headline, tc_json_string(result, "headline"));
    summary->outcome = tc_summary_outcome(tc_json_integer(result, "exit"));
    tc_buf_add(&summary->repeat, json_string_value(json_array_get(json_object_get(result, "repeat"), 0)));
}
