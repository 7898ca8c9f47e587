/* The members for result.json, with the sentences for the terminal and the page. */
#include "members_parts.h"

#include "oracles/facts/text.h"
#include "proxy/base/nodeset.h"
#include "proxy/protocol/crypto.h"
#include "reports/json.h"

#include <inttypes.h>
#include <stdlib.h>

#define LARGEST      10 /* members listed singly */
#define LARGEST_TEXT 4  /* … in the sentence */
#define CHANGES_TEXT 2
#define ADDRESS_SIZE TC_KEY_ADDRESS_SIZE

struct source {
    const struct tc_members_seen *seen;
    const struct tc_protocol *protocol;
    struct tc_nodeset absent; /* replicas that do not vote at the start */
};

static const struct tc_nodeset no_nodes;

/* The address that nodes print; "": its key is not known. */
static const char *format_address(const struct tc_member *member, char text[static 2 * ADDRESS_SIZE + 1])
{
    uint8_t address[ADDRESS_SIZE], any = 0;
    struct tc_text t = tc_text_begin(text, 2 * ADDRESS_SIZE + 1);
    for (size_t i = 0; i < sizeof member->key; i++)
        any |= member->key[i];
    if (!any)
        return text;
    tc_key_address(member->key, address);
    for (size_t i = 0; i < ADDRESS_SIZE; i++)
        tc_text_add(&t, "%02X", address[i]);
    return text;
}

/* "replica 2", "validator 1F4A9C02…" */
static void add_name(struct tc_text *t, const struct tc_member *member)
{
    char address[2 * ADDRESS_SIZE + 1];
    if (member->node != TC_NODE_NONE)
        tc_text_add(t, "%s", tc_say_who(member->node).text);
    else if (*format_address(member, address))
        tc_text_add(t, "validator %.8s…", address);
    else
        tc_text_add(t, "a validator with another kind of key");
}

static void set_member(json_t *o, const struct tc_member *member)
{
    char name[64], address[2 * ADDRESS_SIZE + 1];
    struct tc_text t = tc_text_begin(name, sizeof name);
    add_name(&t, member);
    tc_json_set(o, "name", tc_json_text(name));
    tc_json_set(o, "node", member->node != TC_NODE_NONE ? json_integer(member->node) : json_null());
    tc_json_set(o, "address", tc_json_text(format_address(member, address)));
}

static double share_of(uint64_t power, uint64_t total)
{
    return total > 0 ? (double)power / (double)total : 0;
}

/* "replica 1 left at height 23: jailed after evidence against it at height 21" */
static void describe_change(struct tc_text *t, const struct source *source, const struct tc_member_change *change)
{
    const uint64_t evidence = change->evidence, after = change->member.power;
    add_name(t, &change->member);
    if (after == 0) {
        tc_text_add(t, " left at ");
    } else {
        tc_text_add(t, change->before == 0 ? " joined with power " : " has power ");
        tc_text_add(t, "%s", tc_say_number(after).text);
        if (change->before > 0)
            tc_text_add(t, " instead of %s", tc_say_number(change->before).text);
        tc_text_add(t, change->before == 0 ? " at " : " from ");
    }
    tc_text_add(t, "%s", tc_say_sequence(source->protocol, change->sequence).text);
    if (evidence > 0) {
        tc_text_add(t, ": %s after evidence against it at ", after == 0 ? "jailed" : "slashed");
        tc_text_add(t, "%s", tc_say_sequence(source->protocol, evidence).text);
    } else if (after == 0) {
        tc_text_add(t, ": jailed, unbonded or accused");
    }
}

static uint64_t power_moved(const struct tc_member_change *change)
{
    const uint64_t after = change->member.power;
    return after > change->before ? after - change->before : change->before - after;
}

/* Notable changes come first, in order of time; then the largest. */
static int compare_weight(const void *a, const void *b)
{
    const struct tc_member_change *x = *(const struct tc_member_change *const *)a,
                                  *y = *(const struct tc_member_change *const *)b;
    const bool notable = tc_member_change_is_notable(x);
    if (notable != tc_member_change_is_notable(y))
        return notable ? -1 : 1;
    if (!notable && power_moved(x) != power_moved(y))
        return power_moved(x) < power_moved(y) ? 1 : -1;
    return x->sequence != y->sequence ? (x->sequence > y->sequence) - (x->sequence < y->sequence) : (x > y) - (x < y);
}

static json_t *make_changes(const struct source *source)
{
    const struct tc_members_seen *s = source->seen;
    const struct tc_member_change *sorted[TC_MEMBERS_CHANGES_MAX] = {0};
    json_t *list = json_array();
    size_t count = 0;
    for (; count < s->change_count && count < TC_MEMBERS_CHANGES_MAX; count++)
        sorted[count] = &s->changes[count];
    qsort(sorted, count, sizeof *sorted, compare_weight);
    for (size_t i = 0; i < count; i++) {
        char words[256];
        struct tc_text t = tc_text_begin(words, sizeof words);
        json_t *o = json_object();
        describe_change(&t, source, sorted[i]);
        tc_json_set(o, "sequence", tc_json_count(sorted[i]->sequence));
        set_member(o, &sorted[i]->member);
        tc_json_set(o, "before", tc_json_count(sorted[i]->before));
        tc_json_set(o, "after", tc_json_count(sorted[i]->member.power));
        tc_json_set(o, "evidence", sorted[i]->evidence > 0 ? tc_json_count(sorted[i]->evidence) : json_null());
        tc_json_set(o, "text", tc_json_text(words));
        json_array_append_new(list, o);
    }
    return list;
}

static int compare_power(const void *a, const void *b)
{
    const struct tc_member *x = *(const struct tc_member *const *)a, *y = *(const struct tc_member *const *)b;
    return x->power != y->power ? (x->power < y->power) - (x->power > y->power)
                                : (x->node > y->node) - (x->node < y->node);
}

/* "4 validators of equal power", "100 validators, replica 0 with 12.1 % of the power, …" */
static void add_start(struct tc_text *t, const struct tc_member *const *sorted, uint32_t count, uint64_t total)
{
    tc_text_add(t, "%s validator%s", tc_say_number(count).text, count == 1 ? "" : "s");
    if (sorted[0]->power == sorted[count - 1]->power) {
        tc_text_add(t, count == 1 ? "" : " of equal power");
        return;
    }
    for (uint32_t i = 0; i < count && i < LARGEST_TEXT; i++) {
        tc_text_add(t, i == 0 ? ": " : ", ");
        add_name(t, sorted[i]);
        tc_text_add(t, i == 0 ? " has %.1f %% of the power" : " %.1f %%", 100 * share_of(sorted[i]->power, total));
    }
    if (count > LARGEST_TEXT)
        tc_text_add(t, ", %" PRIu32 " more", count - LARGEST_TEXT);
}

/* The replicas that do not vote at the start. Empty if a member is not in the cluster file, because it may be any of
 * them. */
static struct tc_nodeset find_absent(const struct tc_member_set *set, uint32_t n)
{
    struct tc_nodeset absent = {0};
    for (uint32_t node = 0; node < n; node++)
        tc_nodeset_add(&absent, node);
    for (uint32_t i = 0; i < set->count; i++) {
        if (set->members[i].node == TC_NODE_NONE)
            return no_nodes;
        tc_nodeset_remove(&absent, set->members[i].node);
    }
    return absent;
}

static json_t *make_sentence(const struct source *source, const struct tc_member *const *sorted, uint64_t total,
                             const json_t *told)
{
    const struct tc_members_seen *s = source->seen;
    char words[1024];
    struct tc_text t = tc_text_begin(words, sizeof words);
    add_start(&t, sorted, s->first->count, total);
    const uint32_t absent = tc_nodeset_count(&source->absent);
    if (absent > 0) {
        tc_text_add(&t, "; %s", tc_say_whos(&source->absent).text);
        tc_text_add(&t, absent == 1 ? " does not vote" : " do not vote");
    }
    for (size_t i = 0; i < json_array_size(told) && i < CHANGES_TEXT; i++)
        tc_text_add(&t, "; %s", tc_json_string(json_array_get(told, i), "text"));
    if (s->change_count > CHANGES_TEXT)
        tc_text_add(&t, "; %" PRIu64 " more changes", s->change_count - CHANGES_TEXT);
    return tc_json_text(words);
}

static json_t *make_largest(const struct tc_members_seen *s, const struct tc_member *const *sorted, uint64_t total)
{
    const uint64_t total_end = tc_members_power(s->last);
    json_t *list = json_array();
    for (uint32_t i = 0; i < s->first->count && i < LARGEST; i++) {
        const struct tc_member *end = tc_member_find(s->last, sorted[i]);
        const uint64_t power_end = end ? end->power : 0;
        json_t *o = json_object();
        set_member(o, sorted[i]);
        tc_json_set(o, "power", tc_json_count(sorted[i]->power));
        tc_json_set(o, "share", json_real(share_of(sorted[i]->power, total)));
        if (s->last != s->first) {
            tc_json_set(o, "power_end", tc_json_count(power_end));
            tc_json_set(o, "share_end", json_real(share_of(power_end, total_end)));
        }
        json_array_append_new(list, o);
    }
    return list;
}

json_t *tc_members_seen_json(const struct tc_members_seen *seen, const struct tc_protocol *protocol, uint32_t n)
{
    const struct source source = {seen, protocol, seen && seen->first ? find_absent(seen->first, n) : no_nodes};
    if (!seen || !seen->first)
        return NULL;
    const struct tc_member_set *first = seen->first;
    const struct tc_member **sorted = calloc(first->count, sizeof *sorted);
    if (!sorted)
        return NULL;
    for (uint32_t i = 0; i < first->count; i++)
        sorted[i] = &first->members[i];
    qsort(sorted, first->count, sizeof *sorted, compare_power);
    const uint64_t total = tc_members_power(first);
    json_t *o = json_object();
    json_t *told = make_changes(&source);
    tc_json_set(o, "text", make_sentence(&source, sorted, total, told));
    tc_json_set(o, "sequence", tc_json_count(first->sequence));
    tc_json_set(o, "count", tc_json_count(first->count));
    tc_json_set(o, "power", tc_json_count(total));
    tc_json_set(o, "absent", tc_json_nodes(&source.absent));
    tc_json_set(o, "equal", json_boolean(sorted[0]->power == sorted[first->count - 1]->power));
    tc_json_set(o, "largest", make_largest(seen, sorted, total));
    tc_json_set(o, "count_end", tc_json_count(seen->last->count));
    tc_json_set(o, "power_end", tc_json_count(tc_members_power(seen->last)));
    tc_json_set(o, "changes_total", tc_json_count(seen->change_count));
    tc_json_set(o, "changes", told);
    free(sorted);
    return o;
}
