/* Lists the findings of a run. */
#include "found_run.h"

#include "reports/findings/logged.h"
#include "reports/replica_names.h"
#include "reports/steps.h"
#include "summary.h"

#include <string.h>

/* Any other oracle of liveness finds a halt, and so does a check that has waited in vain. All the rest count as rules
 * of safety, also a user's oracles. */
static const struct {
    const char *oracle;
    enum tc_harm harm;
} harms[] = {
    {"agreement", TC_HARM_FORK},     {"state-digest", TC_HARM_FORK},        {"certified-value", TC_HARM_FORK},
    {"common-prefix", TC_HARM_FORK}, {"completed-agreement", TC_HARM_FORK}, {"finality", TC_HARM_FORK},
    {"output-prefix", TC_HARM_FORK}, {"upper-agreement", TC_HARM_FORK},     {"client-validity", TC_HARM_FORGERY},
    {"crashes", TC_HARM_CRASH},      {"bad-signatures", TC_HARM_OTHER},     {"growth", TC_HARM_OTHER},
    {"memory", TC_HARM_OTHER},       {"message-cost", TC_HARM_OTHER},       {"participation", TC_HARM_OTHER},
    {"reconnection", TC_HARM_OTHER}, {"slowdown", TC_HARM_OTHER},
};

/* The words are those of lua/host/api/step_waits.c and audit.c. */
bool tc_found_is_timeout(const json_t *finding)
{
    const char *text = tc_json_string(finding, "text");
    if (tc_steps_read_finding(finding))
        return strstr(text, ", and none came") != NULL;
    return tc_json_is(finding, "oracle", "checks") && strstr(text, ", after a wait had timed out)");
}

enum tc_harm tc_found_harm(const json_t *finding)
{
    for (size_t i = 0; i < sizeof harms / sizeof *harms; i++)
        if (tc_json_is(finding, "oracle", harms[i].oracle))
            return harms[i].harm;
    if (tc_found_is_timeout(finding) || tc_json_is(finding, "cause", "lone-request"))
        return TC_HARM_HALT;
    return tc_json_is(finding, "property", "liveness") ? TC_HARM_HALT : TC_HARM_SAFETY;
}

/* A traitor that only withholds messages is not in the Byzantine set: a fault of the network does the same. */
static void count_traitors(const json_t *finding, struct tc_found *found)
{
    const json_t *nodes = json_object_get(finding, "signed_for");
    found->has_traitors = json_is_array(nodes);
    found->traitors = (uint32_t)json_array_size(nodes);
}

void tc_found_describe(const json_t *result, const json_t *finding, struct tc_found *found)
{
    const char *oracle = tc_json_string(finding, "oracle");
    TC_AUTO(tc_summary) summary = {0};
    tc_summary_of_cause(&summary, result, finding);
    found->harm = tc_found_harm(finding);
    count_traitors(finding, found);
    found->mixes = tc_found_read_mixes(finding);
    tc_buf_add(&found->id, tc_json_string(finding, "id"));
    tc_buf_add(&found->oracle, oracle);
    tc_buf_add(&found->rule, tc_json_string(finding, strcmp(oracle, "checks") == 0 ? "cause" : "rule"));
    tc_names_apply(tc_names_of(result), tc_buf_get(&summary.headline), &found->headline);
    tc_names_apply(tc_names_of(result), tc_buf_get(&summary.happened), &found->happened);
    tc_buf_add(&found->check, tc_buf_get(&summary.check));
    tc_buf_add(&found->follows, tc_json_string(finding, "follows"));
    tc_buf_add(&found->last_words, tc_json_string(finding, "last_words"));
}

/* Names the point of a walking attack: the one that a further run has confirmed, or else the last before the finding.
 */
static void add_point(const json_t *result, const json_t *finding, struct tc_buf *happened)
{
    const json_t *tries = json_object_get(result, "tries");
    size_t count = json_array_size(tries);
    while (count > 0 && tc_json_ns(json_array_get(tries, count - 1), "time_ns") > tc_json_ns(finding, "time_ns"))
        count--;
    if (tc_json_has(finding, "point"))
        tc_buf_format(happened, " It is enough to try \"%s\".", tc_json_string(finding, "point"));
    else if (count > 0)
        tc_buf_format(happened, " The attack had last tried \"%s\".",
                      tc_json_string(json_array_get(tries, count - 1), "name"));
}

static void add_finding(const json_t *result, const json_t *finding, const char *dir, struct tc_found_list *list)
{
    const char *repeat = json_string_value(json_array_get(json_object_get(result, "repeat"), 0));
    struct tc_found found = {.state = tc_json_true(finding, "waived") ? TC_FOUND_WAIVED : TC_FOUND_NEW};
    /* An error or an interrupt does not undo a finding. With the other exit codes, the scenario expected it. */
    const int64_t code = tc_json_integer(result, "exit");
    const bool counts = code == 1 || (code > 3 && !tc_json_true(result, "as_expected"));
    if (!json_is_object(finding) || (found.state == TC_FOUND_NEW && !counts))
        return;
    tc_found_describe(result, finding, &found);
    tc_logged_set_from(NULL, result, &found);
    add_point(result, finding, &found.happened);
    found.is_short = tc_json_has(finding, "repeat");
    if (found.is_short)
        repeat = tc_json_string(finding, "repeat");
    tc_buf_add(&found.repeat, repeat ? repeat : "");
    tc_buf_add(&found.directory, dir);
    tc_found_add(list, &found);
}

void tc_found_of_run(const json_t *result, const char *dir, struct tc_found_list *list)
{
    const json_t *causes = json_object_get(result, "causes");
    if (!json_is_array(causes)) /* a run that was stopped */
        add_finding(result, json_object_get(result, "first"), dir, list);
    for (size_t i = 0; i < json_array_size(causes); i++)
        add_finding(result, json_array_get(causes, i), dir, list);
}
