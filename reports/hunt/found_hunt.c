/* Lists the findings of a hunt. */
#include "found_hunt.h"

#include "oracles/judge/live.h"
#include "proxy/base/nodeset.h"
#include "reports/page/found_run.h"
#include "reports/result_read.h"

#include <string.h>

#define RANKS 8 /* of rank_group */

/* Older results do not store it. */
static const char *find_property(const struct tc_hunt_group *g)
{
    for (size_t i = 0; !g->property[0] && tc_oracle_at(NULL, i); i++)
        if (strcmp(tc_oracle_at(NULL, i)->name, g->oracle) == 0)
            return tc_property_name(tc_oracle_at(NULL, i)->property);
    return g->property;
}

/* Takes over the reference to `finding`. */
static void describe_finding(const struct tc_hunt_result *r, json_t *finding, struct tc_found *found)
{
    json_auto_t *named = json_pack("{s:o*}", TC_NAMES_KEY, tc_hunt_names(r));
    tc_found_describe(named, finding, found);
    json_decref(finding);
}

static void describe_group(const struct tc_hunt_result *r, const struct tc_hunt_group *g, struct tc_found *found)
{
    json_t *finding = json_object();
    tc_json_set(finding, "id", tc_json_text(g->id));
    tc_json_set(finding, "oracle", tc_json_text(g->oracle));
    tc_json_set(finding, g->has_rule ? "rule" : "cause", tc_json_text(g->rule));
    tc_json_set(finding, "property", tc_json_text(find_property(g)));
    tc_json_set(finding, "text", tc_json_text(g->text));
    tc_json_set(finding, "because", tc_json_text(g->because));
    tc_json_set(finding, "last_words", tc_json_text(g->last_words));
    tc_json_set(finding, "preceded_by", tc_found_write_mixes(g->mixes));
    describe_finding(r, finding, found);
}

/* A stored run knows more about the finding than the hunt does, such as what the replicas logged. */
static void prefer_stored_run(const char *dir, struct tc_found *found)
{
    struct tc_error ignored = {0};
    TC_AUTO(tc_found_list) stored = {0};
    json_auto_t *result = tc_result_read(dir, &ignored);
    if (result) /* the finding counts, even if an error or an interrupt ended that run */
        tc_json_set(result, "exit", json_integer(1));
    tc_found_of_run(result, dir, &stored);
    struct tc_found *same = tc_found_get(&stored, tc_buf_get(&found->id));
    if (same && same->state == TC_FOUND_NEW) {
        tc_found_free(found);
        *found = *same;
        *same = (struct tc_found){0};
        tc_buf_free(&found->repeat);
    } else if (result) {
        tc_buf_add(&found->directory, dir);
    }
}

static void add_group(const struct tc_hunt_result *r, const struct tc_hunt_group *g, const char *dir,
                      struct tc_found_list *list)
{
    char path[TC_HUNT_PATH_MAX], line[TC_SHELL_LINE_MAX];
    struct tc_found found = {0};
    describe_group(r, g, &found);
    if (tc_hunt_find_file(r, g, dir, "shrunk", path) || tc_hunt_find_file(r, g, dir, "full", path))
        prefer_stored_run(path, &found);
    if (g->attack_command[0])
        tc_buf_add(&found.repeat, g->attack_command);
    else if (tc_hunt_repeat(r, g, dir, "shrunk.jsonl", line) || tc_hunt_repeat(r, g, dir, "decisions.jsonl", line))
        tc_buf_add(&found.repeat, line);
    else
        tc_buf_add(&found.repeat, r->command);

    found.mixes |= g->mixes;
    const bool needs_none = g->is_unprovoked || g->cause == TC_HUNT_NETWORK;
    found.traitors = needs_none ? 0 : tc_nodeset_count(&g->traitors);
    if (!needs_none && g->cause == TC_HUNT_FORGED) /* a sender without a key is more than a faulty network */
        found.traitors = 1;
    found.has_traitors = needs_none || found.traitors > 0;
    /* The scenario's own attack keeps all its faults, since only its recording is shrunk. */
    found.is_short = g->minimal && (g->has_attack || !g->attack_command[0]);
    tc_found_add(list, &found);
}

static void add_waived(const struct tc_hunt_result *r, const struct tc_hunt_waived *waived, struct tc_found_list *list)
{
    struct tc_found found = {0};
    describe_finding(r, tc_hunt_write_waived(waived), &found);
    found.state = TC_FOUND_WAIVED;
    tc_buf_add(&found.repeat, r->command);
    tc_found_add(list, &found);
}

/* Among findings of the same harm, those come first that are within the protocol's bound, provoked, and stored. */
static unsigned rank_group(const struct tc_hunt_group *g)
{
    return 4u * (g->cause == TC_HUNT_OUTSIDE) + 2u * g->is_unprovoked + !g->stored;
}

void tc_found_of_hunt(const struct tc_hunt_result *r, const char *dir, struct tc_found_list *list)
{
    for (unsigned rank = 0; rank < RANKS; rank++)
        for (uint32_t i = 0; i < r->group_count; i++)
            if (rank_group(&r->groups[i]) == rank)
                add_group(r, &r->groups[i], dir, list);
    for (uint32_t i = 0; i < r->waived_count; i++)
        add_waived(r, &r->waived[i], list);
}
