/* Refuses mistakes in `require` and `waive` before a run begins.
 *
 * A script can compute the name of a check, and a suite gives the same waivers to all its cases. A name that is not
 * known is therefore refused only if it misspells a known one, or if it is required of a run without a script. */
#include "session.h"

#include "lua/host/api/sites.h"
#include "oracles/facts/text.h"
#include "proxy/base/names.h"
#include "proxy/protocol/roles.h"

#include <string.h>

#define KNOWN_MAX 256

/* The claims, the oracles, and the checks in the script's text. */
struct known {
    char texts[KNOWN_MAX][TC_NAME_MAX];
    const char *names[KNOWN_MAX];
    size_t count;
};

static void add_name(struct known *known, const char *name, size_t len)
{
    if (known->count == KNOWN_MAX)
        return;
    struct tc_text t = tc_text_begin(known->texts[known->count], TC_NAME_MAX);
    tc_text_add(&t, "%.*s", (int)len, name);
    known->names[known->count++] = t.buffer;
}

static void list_known(const struct tc_session *session, struct known *known)
{
    const struct tc_oracle_class *oracle;
    const struct tc_site *sites = NULL;
    const size_t site_count = session->script ? tc_sites_list(session->script, &sites) : 0;
    char literal[TC_NAME_MAX];
    for (size_t i = 0; tc_claim_names[i]; i++)
        add_name(known, tc_claim_names[i], TC_NAME_MAX);
    for (size_t i = 0; (oracle = tc_oracle_at(session->protocol, i)); i++)
        add_name(known, oracle->name, TC_NAME_MAX);
    for (size_t i = 0; i < site_count; i++) {
        const uint32_t first = tc_outline_find_argument(sites[i].outline, sites[i].token, 1);
        if (strcmp(sites[i].name, "check") == 0 && tc_outline_type(sites[i].outline, first) == 's')
            add_name(known, literal + 1, strlen(tc_outline_text(sites[i].outline, first, literal)) - 2);
    }
}

/* `key` is "require" or "waive". */
static int check_name(const struct known *known, const char *key, const char *name, bool may_be_other,
                      struct tc_error *err)
{
    const char *nearest = tc_lua_nearest(name, known->names, known->count);
    if (name[strlen(name) - 1] == '?')
        return tc_error_set(err, TC_EUSAGE, "%s: remove \"%s\": the findings of every oracle count", key, name);
    if (nearest ? strcmp(nearest, name) == 0 || (may_be_other && !tc_is_misspelling(name, nearest)) : may_be_other)
        return 0;
    if (nearest)
        return tc_error_set(err, TC_EUSAGE, "%s: '%s' is no claim, oracle or check; did you mean '%s'?", key, name,
                            nearest);
    return tc_error_set(err, TC_EUSAGE, "%s: '%s' is no claim or oracle; 'turncoat list oracles' has their names", key,
                        name);
}

int tc_session_check_claim_names(const struct tc_session *session, struct tc_error *err)
{
    const struct tc_scenario *scenario = session->config.scenario;
    const struct tc_script_info *info = session->script ? tc_script_info(session->script) : NULL;
    struct known known = {.count = 0};
    char name[TC_NAME_MAX];
    int result = 0;
    list_known(session, &known);
    for (uint32_t i = 0; result == 0 && info && i < info->require_count; i++)
        result = check_name(&known, "require", info->require[i], true, err);
    for (const char *list = scenario->require; result == 0 && tc_claim_take_name(&list, name);)
        result = check_name(&known, "require", name, scenario->attack[0] != 0, err);
    for (const char *list = scenario->waive; result == 0 && tc_claim_take_name(&list, name);)
        result = strcmp(name, TC_ROLES_CLAIM) != 0
                     ? check_name(&known, "waive", name, true, err)
                     : tc_error_set(err, TC_EUSAGE,
                                    "waive: remove \"%s\", which would hide a finding. Confirm or correct the line of "
                                    "the protocol file that is marked `unconfirmed`",
                                    name);
    return result;
}
