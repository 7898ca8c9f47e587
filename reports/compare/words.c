/* The sentences of a comparison. */
#include "reports/words.h"
#include "compare.h"

#include <math.h>
#include <stdio.h>

void tc_compare_change(const struct tc_difference *difference, const char *unit, char text[static 32])
{
    if (difference->share == 0)
        snprintf(text, 32, "0");
    else if (isfinite(difference->share))
        snprintf(text, 32, "%+.1f %%", 100 * difference->share);
    else
        snprintf(text, 32, "%+.3g%s%s", difference->shift, *unit ? " " : "", unit);
}

const char *tc_compare_word(const struct tc_difference *difference)
{
    const bool matters = difference->share != 0 && fabs(difference->share) >= difference->relevant;
    return difference->is_worse ? "worse" : difference->is_better ? "better" : matters ? "unclear" : "";
}

void tc_compare_sum_up(const struct tc_comparison *c, struct tc_buf *out)
{
    size_t worse = 0, better = 0;
    for (size_t i = 0; i < c->count; i++) {
        worse += c->list[i].is_worse;
        better += c->list[i].is_better;
    }
    if (!c->can_tell)
        tc_buf_format(out, "Too few runs to tell a difference from chance: it takes %zu of each.", c->runs_needed);
    else if (worse + better == 0)
        tc_buf_format(out, "No difference in %zu values that is more than chance.", c->count);
    else if (better == 0)
        tc_buf_format(out, "B is worse in %zu of %zu values, by more than chance.", worse, c->count);
    else if (worse == 0)
        tc_buf_format(out, "B is better in %zu of %zu values, by more than chance.", better, c->count);
    else
        tc_buf_format(out, "B is worse in %zu of %zu values and better in %zu, by more than chance.", worse, c->count,
                      better);
}

const char *tc_compare_caveat(const struct tc_comparison *c)
{
    const struct tc_world *world = tc_world_of(tc_json_string(c->a->first, "world"));
    return c->in_turn || !world->has_processes || world->has_virtual_time
               ? ""
               : "A and B did not run in turn, so their timings may also differ by the load of the machine. "
                 "'turncoat gate --against' runs two builds in turn.";
}

void tc_compare_list_bound(const struct tc_comparison *c, struct tc_buf *out)
{
    const char *before = "";
    for (size_t i = 0; i < tc_gauge_count; i++) {
        if (!(c->bound >> i & 1))
            continue;
        tc_buf_add(out, before);
        tc_words_add(out, tc_words_protocol(c->a->first), tc_gauges[i].title);
        before = "; ";
    }
    tc_buf_add(out, c->bound ? " (the processor is only modelled here; live runs compare what depends on it)" : "");
}
