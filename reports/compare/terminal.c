/* The comparison for the terminal. */
#include "compare.h"
#include "reports/words.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

static const char red[] = "\033[1;31m", green[] = "\033[32m", dim[] = "\033[2m";

/* Adds a text in a column; its characters are counted, not its bytes. */
static void add_column(struct tc_buf *out, const char *text, int width, bool right)
{
    int pad = width;
    for (const char *at = text; *at; at++)
        pad -= (*at & 0xc0) != 0x80;
    tc_buf_format(out, "%*s", right && pad > 0 ? pad : 0, "");
    tc_buf_escape(out, TC_ESCAPE_TERMINAL, text);
    tc_buf_format(out, "%*s", !right && pad > 0 ? pad : 0, "");
}

static void add_number(struct tc_buf *out, double value, const char *unit, int width)
{
    struct tc_buf text = {0};
    tc_buf_value(&text, value, unit);
    add_column(out, tc_buf_get(&text), width, true);
    tc_buf_free(&text);
}

void tc_compare_change(const struct tc_difference *one, const char *unit, char text[static 32])
{
    if (one->share == 0)
        snprintf(text, 32, "0");
    else if (isfinite(one->share))
        snprintf(text, 32, "%+.1f %%", 100 * one->share);
    else
        snprintf(text, 32, "%+.3g%s%s", one->shift, *unit ? " " : "", unit);
}

const char *tc_compare_word(const struct tc_difference *one)
{
    const bool matters = one->share != 0 && fabs(one->share) >= one->relevant;
    return one->is_worse ? "worse" : one->is_better ? "better" : matters ? "unclear" : "";
}

static void add_row(const struct tc_comparison *c, size_t i, bool color, struct tc_buf *out)
{
    const struct tc_difference *one = &c->list[i];
    const struct tc_gauge *gauge = c->gauges[i];
    const char *word = tc_compare_word(one), *paint = one->is_worse ? red : one->is_better ? green : dim;
    struct tc_buf title = {0};
    char change[32];
    tc_buf_format(out, "  %s", color && *word ? paint : "");
    add_column(out, word, 8, false);
    tc_buf_add(out, color && *word ? "\033[0m" : "");
    tc_words_add(&title, tc_words_protocol(c->a->first), gauge->title);
    add_column(out, tc_buf_get(&title), 30, false);
    add_number(out, tc_sample_median(one->a), gauge->unit, 12);
    add_number(out, tc_sample_median(one->b), gauge->unit, 12);
    tc_compare_change(one, gauge->unit, change);
    add_column(out, change, 12, true);
    tc_buf_add(out, "\n");
    tc_buf_free(&title);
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

static void add_build(const struct tc_comparison *c, int side, bool color, struct tc_buf *out)
{
    const struct tc_runs *runs = side == 0 ? c->a : c->b;
    tc_buf_format(out, "%s%c%s  ", color ? dim : "", 'A' + side, color ? "\033[0m" : "");
    tc_buf_escape(out, TC_ESCAPE_TERMINAL, c->names[side]);
    tc_buf_format(out, "  (%zu run%s", runs->count, runs->count == 1 ? "" : "s");
    if (runs->left_out > 0)
        tc_buf_format(out, ", %zu left out", runs->left_out);
    tc_buf_add(out, ")\n");
}

void tc_compare_terminal(const struct tc_comparison *c, bool color, struct tc_buf *out)
{
    const char *caveat = tc_compare_caveat(c);
    add_build(c, 0, color, out);
    add_build(c, 1, color, out);
    if (*c->other) {
        tc_buf_add(out, "Beside the build, they differ in ");
        tc_buf_escape(out, TC_ESCAPE_TERMINAL, c->other);
        tc_buf_add(out, "\n");
    }
    tc_buf_format(out, "\n%*s%12s%12s%12s\n", 40, "", "A", "B", "change");
    for (size_t i = 0; i < c->count; i++)
        add_row(c, i, color, out);
    tc_buf_add(out, c->bound ? "\nNot compared: " : "");
    tc_compare_list_bound(c, out);
    tc_buf_add(out, "\n");
    tc_compare_sum_up(c, out);
    tc_buf_format(out, "\n%s%s", caveat, *caveat ? "\n" : "");
}
