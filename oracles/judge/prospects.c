#include "prospects.h"

#include "internal.h"
#include "proxy/base/words.h"

#include <string.h>

bool tc_judge_needs_claim(const struct tc_judge *judge, const char *name)
{
    const struct tc_judge_config *config = &judge->config;
    if (tc_list_has(config->waive, name))
        return false;
    if (tc_list_has(config->require, name) || strcmp(name, "run") == 0 || strcmp(name, "safety") == 0)
        return true;
    if (strcmp(name, "evidence") == 0)
        return config->expect_evidence > 0;
    return strcmp(name, "progress") == 0 && config->claims_liveness;
}

const char *tc_judge_find_lasting_doubt(const struct tc_judge *judge)
{
    if (judge->unsure[0] && tc_judge_needs_claim(judge, "run"))
        return judge->unsure;
    return judge->unread[0] && tc_judge_needs_claim(judge, "safety") ? judge->unread : NULL;
}
