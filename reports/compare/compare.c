/* The values of two builds, and what differs. */
#include "compare.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

static bool is_measured(const struct tc_runs *runs, size_t gauge)
{
    for (size_t i = 0; i < runs->count; i++)
        if (!isfinite(runs->values[gauge][i]))
            return false;
    return runs->count > 0;
}

/* Lists the values of these kinds that every run of both builds has. */
static void list_values(struct tc_comparison *c, unsigned kinds, bool either_way, bool in_rounds)
{
    const bool has_virtual_time = tc_world_of(tc_json_string(c->a->first, "world"))->has_virtual_time;
    for (size_t i = 0; i < tc_gauge_count; i++) {
        const struct tc_gauge *gauge = &tc_gauges[i];
        if (!(kinds & (has_virtual_time ? TC_GAUGE_LASTING : gauge->kind)))
            continue;
        if (!is_measured(c->a, i) || !is_measured(c->b, i)) {
            c->bound |= (c->a->bound | c->b->bound) & UINT32_C(1) << i;
            continue;
        }
        c->gauges[c->count] = gauge;
        c->list[c->count++] = (struct tc_difference){
            .a = {c->a->values[i], c->a->count},
            .b = {c->b->values[i], c->b->count},
            .relevant = gauge->relevant,
            .lower_is_worse = gauge->lower_is_worse,
            .either_way = either_way,
            .in_rounds = in_rounds,
        };
    }
}

/* Whether two runs of each build took place, then two more of each, and so on. */
static bool took_turns(const struct tc_runs *a, const struct tc_runs *b)
{
    const size_t count = a->count < b->count ? a->count : b->count;
    for (size_t i = TC_ROUND; i + TC_ROUND <= count; i += TC_ROUND)
        if (strcmp(a->began[i - 1], b->began[i]) > 0 || strcmp(b->began[i - 1], a->began[i]) > 0)
            return false;
    return count >= TC_ROUND && a->count - count < TC_ROUND && b->count - count < TC_ROUND;
}

/* Compares the builds in rounds if their runs allow it, and there are enough of them. */
static void use_rounds(struct tc_comparison *c)
{
    const size_t needed = tc_runs_needed(2 * c->count, TC_COMPARE_LEVEL, true);
    const bool in_rounds = c->a->count >= needed && c->b->count >= needed && took_turns(c->a, c->b);
    for (size_t i = 0; i < c->count; i++)
        c->list[i].in_rounds = in_rounds;
}

int tc_compare(struct tc_comparison *out, const struct tc_runs *a, const struct tc_runs *b, const char *const names[2],
               enum tc_compare_mode mode, struct tc_error *err)
{
    char why[TC_MISMATCH_MAX];
    *out = (struct tc_comparison){.a = a, .b = b, .names = {names[0], names[1]}};
    if (a->count == 0 || b->count == 0)
        return tc_error_set(err, TC_EUSAGE, "%s has no run that came to its end", names[a->count > 0]);
    if (!tc_results_match(a->first, b->first, why))
        return tc_error_set(err, TC_EUSAGE, "%s and %s cannot be compared: %s", names[0], names[1], why);
    (void)tc_results_repeat(a->first, b->first, out->other);
    out->in_turn = strcmp(a->began[0], b->began[b->count - 1]) <= 0 && strcmp(b->began[0], a->began[a->count - 1]) <= 0;
    list_values(out, mode == TC_COMPARE_STORED ? TC_GAUGE_LASTING : TC_GAUGE_ANY, mode == TC_COMPARE_SHOWN,
                mode == TC_COMPARE_TURNS);
    if (out->count == 0)
        return tc_error_set(err, TC_EUSAGE, "%s and %s have no values that all runs of both measured", names[0],
                            names[1]);
    if (mode == TC_COMPARE_SHOWN)
        use_rounds(out);
    return 0;
}

int tc_compare_find(struct tc_comparison *list, size_t count, struct tc_error *err)
{
    struct tc_difference *all = calloc(count * TC_GAUGES_MAX + 1, sizeof *all);
    size_t total = 0, tests = 0;
    const bool in_rounds = count > 0 && list[0].count > 0 && list[0].list[0].in_rounds;
    if (!all)
        return tc_error_set(err, TC_EMEMORY, "no memory for a comparison");
    for (size_t i = 0; i < count; i++)
        for (size_t k = 0; k < list[i].count; k++) {
            all[total++] = list[i].list[k];
            tests += list[i].list[k].either_way ? 2 : 1;
        }
    tc_find_differences(all, total, TC_COMPARE_LEVEL);
    total = 0;
    for (size_t i = 0; i < count; i++) {
        struct tc_comparison *c = &list[i];
        memcpy(c->list, all + total, c->count * sizeof *all);
        total += c->count;
        c->runs_needed = tc_runs_needed(tests, TC_COMPARE_LEVEL, in_rounds);
        c->can_tell = c->a->count >= c->runs_needed && c->b->count >= c->runs_needed;
    }
    free(all);
    return 0;
}

bool tc_compare_is_exact(const struct tc_world *world)
{
    return world->can_repeat && !world->has_processes;
}

void tc_compare_find_simulated(struct tc_comparison *c)
{
    tc_find_differences(c->list, c->count, 1);
    c->runs_needed = 1;
    c->can_tell = true;
}
