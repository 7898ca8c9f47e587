#include "members_parts.h"

#include <stdlib.h>
#include <string.h>

static bool is_change_known(const struct tc_member *member)
{
    static const uint8_t none[sizeof member->key];
    return memcmp(member->key, none, sizeof none) != 0;
}

const struct tc_member *tc_member_find(const struct tc_member_set *set, const struct tc_member *member)
{
    for (uint32_t i = 0; is_change_known(member) && i < set->count; i++)
        if (memcmp(set->members[i].key, member->key, sizeof member->key) == 0)
            return &set->members[i];
    return NULL;
}

uint64_t tc_members_power(const struct tc_member_set *set)
{
    uint64_t sum = 0;
    for (uint32_t i = 0; i < set->count; i++)
        sum = sum > UINT64_MAX - set->members[i].power ? UINT64_MAX : sum + set->members[i].power;
    return sum;
}

bool tc_member_change_is_notable(const struct tc_member_change *change)
{
    return change->before == 0 || change->member.power == 0 || change->evidence > 0;
}

/* The latest block with evidence against it, shortly before this sequence number; 0 if there is none. */
static uint64_t evidence_before(const struct tc_members_seen *s, uint16_t node, uint64_t sequence)
{
    uint64_t found = 0;
    for (uint32_t i = 0; node != TC_NODE_NONE && i < TC_MEMBERS_EVIDENCE && i < s->evidence_count; i++) {
        const uint64_t at = s->evidence[i].sequence;
        if (s->evidence[i].node == node && at > found && at <= sequence && sequence - at <= TC_MEMBERS_NEAR)
            found = at;
    }
    return found;
}

/* The last change of this member, if it can be continued. */
static struct tc_member_change *find_ongoing_change(struct tc_members_seen *s, const struct tc_member *member)
{
    const uint64_t kept = s->change_count < TC_MEMBERS_CHANGES_MAX ? s->change_count : TC_MEMBERS_CHANGES_MAX;
    for (uint64_t i = kept; i-- > 0;)
        if (memcmp(s->changes[i].member.key, member->key, sizeof member->key) == 0)
            return tc_member_change_is_notable(&s->changes[i]) ? NULL : &s->changes[i];
    return NULL;
}

static void record_change(struct tc_members_seen *s, const struct tc_member *member, uint64_t before, uint64_t after,
                          uint64_t sequence)
{
    struct tc_member_change change = {.member = *member, .before = before, .sequence = sequence};
    change.member.power = after;
    if (after < before)
        change.evidence = evidence_before(s, member->node, sequence);
    struct tc_member_change *old = tc_member_change_is_notable(&change) ? NULL : find_ongoing_change(s, member);
    if (old) {
        old->member.power = after;
        old->sequence = sequence;
        return;
    }
    if (s->change_count++ < TC_MEMBERS_CHANGES_MAX)
        s->changes[s->change_count - 1] = change;
}

/* Members without a key cannot be identified in the next set, and are left out. */
static void compare_sets(struct tc_members_seen *s, const struct tc_member_set *before,
                         const struct tc_member_set *after)
{
    for (uint32_t i = 0; i < before->count; i++) {
        const struct tc_member *old = &before->members[i], *new = tc_member_find(after, old);
        if (is_change_known(old) && (!new || new->power != old->power))
            record_change(s, old, old->power, new ? new->power : 0, after->sequence);
    }
    for (uint32_t i = 0; i < after->count; i++)
        if (is_change_known(&after->members[i]) && !tc_member_find(before, &after->members[i]))
            record_change(s, &after->members[i], 0, after->members[i].power, after->sequence);
}

/* Accepts a set that was reported completely and is newer than all before. */
static void accept_set(struct tc_members_seen *s, struct tc_member_set *set)
{
    if (!s->first) {
        s->first = s->last = set;
        return;
    }
    compare_sets(s, s->last, set);
    if (s->last != s->first)
        free(s->last);
    s->last = set;
}

/* A replica with a remote signer may tell its key only after others have reported it as a member. */
static void name_member(struct tc_member_set *set, const struct tc_observation *o)
{
    for (uint32_t i = 0; set && o->member.node != TC_NODE_NONE && i < set->told; i++) {
        struct tc_member *member = &set->members[i];
        if (member->node == TC_NODE_NONE && is_change_known(member) &&
            memcmp(member->key, o->member.public_key, sizeof member->key) == 0)
            member->node = o->member.node;
    }
}

/* Replicas report the same sets at different times. The first complete report is used, because no verdict depends on
 * it. */
static void observe_member(struct tc_members_seen *s, const struct tc_observation *o)
{
    const uint32_t index = o->member.index, count = o->member.count;
    if (o->node >= TC_REPLICAS_MAX || count == 0 || count > TC_MEMBERS_MAX || index >= count)
        return;
    name_member(s->first, o);
    name_member(s->last, o);
    struct tc_member_set **telling = &s->telling[o->node], *set = *telling;
    const bool is_new = !s->last || o->member.sequence > s->last->sequence;
    if (set && (index == 0 || !is_new || set->sequence != o->member.sequence || set->count != count)) {
        free(set);
        *telling = set = NULL;
    }
    if (!set && is_new && index == 0) {
        *telling = set = calloc(1, sizeof *set + count * sizeof *set->members);
        if (set) {
            set->sequence = o->member.sequence;
            set->count = count;
        }
    }
    if (!set || index != set->told)
        return;
    struct tc_member *member = &set->members[set->told++];
    *member = (struct tc_member){.power = o->member.power, .node = o->member.node};
    memcpy(member->key, o->member.public_key, sizeof member->key);
    if (set->told == count) {
        *telling = NULL;
        accept_set(s, set);
    }
}

static void observe_evidence(struct tc_members_seen *s, const struct tc_observation *o)
{
    const struct tc_message *m = o->accused.message;
    if (!m || m->statement_count < 2 || m->statements[1].signer >= TC_REPLICAS_MAX)
        return;
    const uint16_t node = m->statements[1].signer;
    for (uint32_t i = 0; i < TC_MEMBERS_EVIDENCE && i < s->evidence_count; i++)
        /* another replica reported it before */
        if (s->evidence[i].node == node && s->evidence[i].sequence == o->accused.sequence)
            return;
    s->evidence[s->evidence_count % TC_MEMBERS_EVIDENCE].node = node;
    s->evidence[s->evidence_count++ % TC_MEMBERS_EVIDENCE].sequence = o->accused.sequence;
}

void tc_members_seen_observe(struct tc_members_seen **seen, const struct tc_observation *observation)
{
    if (observation->kind != TC_OBS_MEMBER && observation->kind != TC_OBS_ACCUSED)
        return;
    if (!*seen)
        *seen = calloc(1, sizeof **seen);
    if (!*seen)
        return;
    if (observation->kind == TC_OBS_MEMBER)
        observe_member(*seen, observation);
    else
        observe_evidence(*seen, observation);
}

void tc_members_seen_free(struct tc_members_seen *seen)
{
    if (!seen)
        return;
    for (uint32_t i = 0; i < TC_REPLICAS_MAX; i++)
        free(seen->telling[i]);
    if (seen->last != seen->first)
        free(seen->last);
    free(seen->first);
    free(seen);
}
