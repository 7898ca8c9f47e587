#include "excuses.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>

#define QUOTE_MAX 200

const struct tc_excuse_class tc_excuse_classes[TC_EXCUSE_KINDS] = {
#define TC_EXCUSE(name, ...) {__VA_ARGS__},
#include "excuses.def"
#undef TC_EXCUSE
};

struct entry {
    uint64_t granted_ns;       /* the start of the period in force */
    uint64_t since_ns, end_ns; /* as in struct tc_excuse */
    uint32_t periods;
    bool is_in_force;
    bool is_relied; /* on the period in force */
};

struct tc_excuses {
    size_t count;
    bool has_periods;            /* an entry has some */
    char (*refusals)[QUOTE_MAX]; /* for each replica; they follow the entries */
    struct entry entries[];      /* TC_EXCUSE_KINDS for each replica */
};

static size_t find_index(const struct tc_excuses *ledger, uint32_t node, enum tc_excuse_kind kind)
{
    const size_t index = (size_t)node * TC_EXCUSE_KINDS + kind;
    assert(kind < TC_EXCUSE_KINDS && index < ledger->count);
    return index;
}

struct tc_excuses *tc_excuses_new(uint32_t n)
{
    const size_t count = (size_t)n * TC_EXCUSE_KINDS;
    struct tc_excuses *ledger = calloc(1, sizeof *ledger + count * sizeof ledger->entries[0] + (size_t)n * QUOTE_MAX);
    if (!ledger)
        return NULL;
    ledger->count = count;
    ledger->refusals = (void *)&ledger->entries[count];
    return ledger;
}

void tc_excuses_free(struct tc_excuses *ledger)
{
    free(ledger);
}

void tc_excuses_grant(struct tc_excuses *ledger, uint32_t node, enum tc_excuse_kind kind, uint64_t now_ns)
{
    struct entry *entry = &ledger->entries[find_index(ledger, node, kind)];
    if (entry->is_in_force)
        return;
    entry->is_in_force = true;
    entry->granted_ns = now_ns;
}

void tc_excuses_end(struct tc_excuses *ledger, uint32_t node, enum tc_excuse_kind kind, uint64_t now_ns)
{
    struct entry *entry = &ledger->entries[find_index(ledger, node, kind)];
    if (entry->is_relied)
        entry->end_ns = now_ns;
    entry->is_in_force = entry->is_relied = false;
}

bool tc_excuses_has(const struct tc_excuses *ledger, uint32_t node, enum tc_excuse_kind kind)
{
    return ledger->entries[find_index(ledger, node, kind)].is_in_force;
}

bool tc_excuses_rely(struct tc_excuses *ledger, uint32_t node, enum tc_excuse_kind kind)
{
    struct entry *entry = &ledger->entries[find_index(ledger, node, kind)];
    if (entry->is_in_force && !entry->is_relied) {
        ledger->has_periods = true;
        if (entry->periods++ == 0)
            entry->since_ns = entry->granted_ns;
        entry->end_ns = TC_NEVER_NS;
        entry->is_relied = true;
    }
    return entry->is_in_force;
}

void tc_excuses_quote_refusal(struct tc_excuses *ledger, uint32_t node, const char *words)
{
    assert(node < ledger->count / TC_EXCUSE_KINDS);
    struct tc_text t = tc_text_begin(ledger->refusals[node], QUOTE_MAX);
    tc_text_add(&t, "%s", words);
}

bool tc_excuses_next(const struct tc_excuses *ledger, size_t *cursor, struct tc_excuse *out)
{
    if (!ledger->has_periods)
        return false;
    while (*cursor < ledger->count && ledger->entries[*cursor].periods == 0)
        ++*cursor;
    if (*cursor == ledger->count)
        return false;
    const size_t index = (*cursor)++;
    const struct entry *entry = &ledger->entries[index];
    *out = (struct tc_excuse){.kind = (enum tc_excuse_kind)(index % TC_EXCUSE_KINDS),
                              .node = (uint16_t)(index / TC_EXCUSE_KINDS),
                              .periods = entry->periods,
                              .since_ns = entry->since_ns,
                              .end_ns = entry->end_ns};
    if (out->kind == TC_EXCUSE_REFUSED)
        out->quote = ledger->refusals[out->node];
    return true;
}

bool tc_excuse_is_open(const struct tc_excuse *excuse)
{
    return excuse->end_ns == TC_NEVER_NS && tc_excuse_classes[excuse->kind].advice;
}

const char *tc_excuse_state(const struct tc_excuse *excuse)
{
    if (excuse->end_ns != TC_NEVER_NS)
        return "ended";
    return tc_excuse_is_open(excuse) ? "open" : "lasting";
}

const char *tc_duty_name(uint32_t index)
{
    static const char *const names[TC_DUTY_COUNT] = {"deciding", "voting", "running", "remembering"};
    assert(index < TC_DUTY_COUNT);
    return names[index];
}

void tc_excuse_describe(const struct tc_excuse *excuse, struct tc_text *t)
{
    const struct tc_excuse_class *class = &tc_excuse_classes[excuse->kind];
    const char *before = ": it is excused from ";
    tc_text_add(t, "%s %s", tc_say_who(excuse->node).text, class->cause);
    if (excuse->quote)
        tc_text_add(t, ", with \"%s\"", excuse->quote);
    for (uint32_t i = 0; i < TC_DUTY_COUNT; i++)
        if (class->duties >> i & 1) {
            tc_text_add(t, "%s%s", before, tc_duty_name(i));
            before = " and ";
        }
    tc_text_add(t, " until %s (", class->until);
    if (excuse->periods > 1)
        tc_text_add(t, "%" PRIu32 " times, ", excuse->periods);
    tc_text_add(t, "from %s to ", tc_say_duration(excuse->since_ns).text);
    if (excuse->end_ns == TC_NEVER_NS)
        tc_text_add(t, "the end of the run");
    else
        tc_text_add(t, "%s", tc_say_duration(excuse->end_ns).text);
    tc_text_add(t, ")");
    if (tc_excuse_is_open(excuse))
        tc_text_add(t, "; %s", class->advice);
}
