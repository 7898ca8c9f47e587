/* Each finding has at most one *reason*: a further finding that explains it. The reasons lead to the first wrong step.
 * Two missing checks may break the same rule, which then joins only one of them, so they stay apart. */
#include "groups.h"

#include "proxy/base/words.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#define AFTER_RESTART "/after-restart"

/* The missing checks (lua/probe_prelude.lua) by which a replica breaks a rule, although it follows the rule itself. */
static const struct {
    const char *id, *checks;
} effects[] = {
    {"justification/*/quorum*", "signature,votes value,votes view,votes sequence,votes epoch,votes slot,votes type,"
                                "votes moment,votes too-few"},
    {"certificate-validity/*/unrelated-vote", "votes value,votes view,votes sequence,votes slot,votes type"},
    {"certificate-validity/*/wrong-signature", "signature"},
    {"certificate-validity/*/unknown-signer", "signature"},
    {"certificate-validity/*/repeated-signer", "votes moment,certificates padded"},
    {"certificate-validity/*/too-few-signers", "votes too-few,certificates short"},
};

static const char *const counting_probes[] = {"probe/votes ", "probe/certificates ", NULL};

static bool is_equal(const struct tc_buf *a, const struct tc_buf *b)
{
    return a->len > 0 && strcmp(tc_buf_get(a), tc_buf_get(b)) == 0;
}

/* ---- reasons ---- */

/* A question says more plainly than the map what the replica has accepted. */
static bool is_same_question(const struct tc_found *found, const struct tc_found *other)
{
    return is_equal(&found->lacks, &other->lacks) && tc_has_prefix(tc_buf_get(&other->id), "probe/");
}

static bool is_same_check(const struct tc_found *found, const struct tc_found *other)
{
    return is_equal(&found->lacks, &other->lacks);
}

static bool was_led_to(const struct tc_found *found, const struct tc_found *other)
{
    return is_equal(&found->id, &other->led_to);
}

static bool is_effect(const struct tc_found *found, const struct tc_found *other)
{
    /* A signature may also go unchecked where no vote is counted, as on a proposal. */
    const bool is_of_votes = strcmp(tc_buf_get(&other->lacks), "signature") != 0 ||
                             tc_has_any_prefix(tc_buf_get(&other->id), counting_probes);
    for (size_t i = 0; other->lacks.len > 0 && is_of_votes && i < sizeof effects / sizeof *effects; i++)
        if (fnmatch(effects[i].id, tc_buf_get(&found->id), 0) == 0)
            return tc_list_has(effects[i].checks, other->lacks.data);
    return false;
}

/* Many bugs end in a fork, a halt or a script's failed check. One that also came without a wrong step before it has a
 * further reason. */
static bool has_followed(const struct tc_found *found, const struct tc_found *other)
{
    const bool is_rule = found->harm == TC_HARM_SAFETY && !tc_has_prefix(tc_buf_get(&found->id), "checks/");
    return is_equal(&found->follows, &other->id) && (!found->came_alone || is_rule);
}

static bool has_forgotten(const struct tc_found *found)
{
    const char *id = tc_buf_get(&found->id);
    return found->harm == TC_HARM_SAFETY && (strstr(id, AFTER_RESTART) || strcmp(id, "durability/broken-promise") == 0);
}

/* A rule that a replica breaks without a restart needs no further reason to be broken after one. */
static bool needs_no_restart(const struct tc_found *found, const struct tc_found *other)
{
    return has_forgotten(found) && other->id.len > 0 && tc_has_prefix(tc_buf_get(&found->id), other->id.data) &&
           strcmp(found->id.data + other->id.len, AFTER_RESTART) == 0;
}

/* A replica that forgets what it has sent breaks another rule with each seed. */
static bool has_same_amnesia(const struct tc_found *found, const struct tc_found *other)
{
    return has_forgotten(found) && has_forgotten(other);
}

/* What this commit has introduced must not hide in an older entry. */
static bool may_join(const struct tc_found *a, const struct tc_found *b)
{
    const bool has_same_subject =
        a->subject && b->subject ? strcmp(a->subject, b->subject) == 0 : !a->subject == !b->subject;
    return a->state == b->state && has_same_subject && (a->age == TC_AGE_INTRODUCED) == (b->age == TC_AGE_INTRODUCED);
}

/* The index of the finding's reason; its own if it has none. The better evidence comes first. */
static uint32_t find_reason(const struct tc_found_list *list, uint32_t at)
{
    static bool (*const tests[])(const struct tc_found *, const struct tc_found *) = {
        is_same_question, is_same_check, was_led_to, needs_no_restart, is_effect, has_followed, has_same_amnesia};
    const struct tc_found *found = &list->items[at];
    for (size_t k = 0; found->harm != TC_HARM_CRASH && k < sizeof tests / sizeof *tests; k++)
        for (uint32_t i = 0; i < list->count; i++)
            if (may_join(found, &list->items[i]) && tests[k](found, &list->items[i]))
                return i;
    return at;
}

/* Two rules may have followed each other in different runs. The first of such a circle counts. */
static uint32_t find_first_step(const uint32_t *reasons, uint32_t count, uint32_t at)
{
    for (uint32_t steps = 0; steps < count && reasons[at] != at; steps++)
        at = reasons[at];
    uint32_t first = at;
    for (uint32_t i = reasons[at]; i != at; i = reasons[i])
        first = i < first ? i : first;
    return first;
}

/* ---- entries ---- */

static void name_first_step(struct tc_found *head, const struct tc_found *step)
{
    tc_buf_format(&head->first_step, "%s.%s%s", tc_buf_get(&step->headline), step->happened.len > 0 ? " " : "",
                  tc_buf_get(&step->happened));
    if (step->is_short && !is_equal(&head->repeat, &step->repeat))
        tc_buf_add(&head->shortest, tc_buf_get(&step->repeat));
    if (step->check.len == 0)
        return;
    tc_buf_free(&head->check);
    tc_buf_add(&head->check, step->check.data);
}

static void add_member(struct tc_found *head, struct tc_found *member)
{
    const bool has_file = member->state != TC_FOUND_NEW && member->file.len > 0;
    tc_buf_add(&member->group, head->name.data);
    tc_buf_add(&head->includes, head->includes.len > 0 ? "\n" : "");
    if (has_file)
        tc_buf_add(&head->includes, member->file.data);
    else
        tc_buf_format(&head->includes, "%s: %s", member->name.len > 0 ? member->name.data : tc_harm_name(member->harm),
                      tc_buf_get(&member->headline));
    if (member->status.len > 0)
        tc_buf_format(&head->includes, ", %s", member->status.data);
}

void tc_found_group(struct tc_found_list *list)
{
    uint32_t *reasons = calloc(2 * (size_t)list->count + 1, sizeof *reasons);
    list->is_incomplete |= !reasons;
    if (!reasons)
        return;
    uint32_t *steps = reasons + list->count;
    for (uint32_t i = 0; i < list->count; i++)
        reasons[i] = find_reason(list, i);
    for (uint32_t i = 0; i < list->count; i++)
        steps[i] = find_first_step(reasons, list->count, i);
    for (uint32_t i = 0; i < list->count; i++) {
        struct tc_found *head = &list->items[i];
        if (head->name.len == 0 || head->group.len > 0)
            continue;
        tc_buf_add(&head->group, head->name.data);
        for (uint32_t k = i + 1; k < list->count; k++)
            if (steps[k] == steps[i])
                add_member(head, &list->items[k]);
        if (steps[i] != i)
            name_first_step(head, &list->items[steps[i]]);
    }
    free(reasons);
}

bool tc_found_is_member(const struct tc_found *found)
{
    return found->group.len > 0 && !is_equal(&found->group, &found->name);
}

void tc_found_drop_members(struct tc_found_list *list)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < list->count; i++)
        if (tc_found_is_member(&list->items[i]))
            tc_found_free(&list->items[i]);
        else
            list->items[kept++] = list->items[i];
    list->count = kept;
}

uint32_t tc_found_count_entries(const struct tc_found_list *list)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < list->count; i++)
        count += !tc_found_is_member(&list->items[i]);
    return count;
}
