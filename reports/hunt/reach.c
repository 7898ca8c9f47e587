/* States and findings over time, as inline SVG, and the message types and rules that a hunt reached. */
#include "document.h"

#include <math.h>

#define WIDTH  440.0
#define HEIGHT 230.0
#define LEFT   58.0
#define RIGHT  (WIDTH - 24)
#define TOP    18.0
#define BOTTOM (HEIGHT - 28)
#define TICKS  5    /* steps of an axis, at most */
#define LIMIT  1e15 /* of both axes, for edited results */

static const char style[] =
    ".pair{display:grid;grid-template-columns:1fr 1fr;gap:30px 28px;margin-top:18px}.pair>div{min-width:0}"
    ".pair svg{display:block;width:100%;height:auto;background:var(--card);border:1px solid var(--rule);"
    "border-radius:8px;font-size:12px;fill:var(--muted)}"
    ".pair path{fill:none;stroke:var(--tone);stroke-width:2;stroke-linejoin:round}"
    ".pair .grid{stroke:var(--rule);stroke-width:1}.pair circle{fill:var(--bad);stroke:var(--card)}"
    ".pair figcaption{min-height:5em}.names{margin:0;padding:0;list-style:none}"
    ".names li{display:flex;justify-content:space-between;gap:16px;padding:5px 0;border-top:1px solid var(--rule);"
    "font-size:14.5px}.names code,section h2,section>p{overflow-wrap:anywhere}.names small{white-space:nowrap}"
    "@media(max-width:860px){.pair{grid-template-columns:1fr}.pair figcaption{min-height:0}}";

struct plot {
    struct tc_buf *out;
    double seconds, most; /* at the ends of the axes */
};

/* 1, 2 or 5 times a power of ten times `least`, of which TICKS reach the top. */
static double choose_step(double top, double least)
{
    static const double factors[] = {2, 2.5, 2};
    double step = least;
    for (size_t i = 0; step * TICKS < top; i++)
        step *= factors[i % 3];
    return step;
}

static double place_x(const struct plot *p, double seconds)
{
    return LEFT + (RIGHT - LEFT) * (seconds <= 0 ? 0 : seconds < p->seconds ? seconds / p->seconds : 1);
}

static double place_y(const struct plot *p, double value)
{
    return BOTTOM - (BOTTOM - TOP) * (value < p->most ? value / p->most : 1);
}

static void add_time_axis(const struct plot *p)
{
    const double unit = p->seconds >= 3 * 3600 ? 3600 : p->seconds >= 180 ? 60 : 1;
    const double step = choose_step(p->seconds, unit == 1 ? 0.01 : unit);
    for (int i = 0; i * step <= p->seconds; i++)
        tc_buf_format(p->out, "<text x=\"%.1f\" y=\"%.0f\" text-anchor=\"middle\">%g %s</text>", place_x(p, i * step),
                      BOTTOM + 19, i * step / unit,
                      unit == 1    ? "s"
                      : unit == 60 ? "min"
                                   : "h");
}

/* Adds the caption and the axes. The caller adds the curve and </svg>. */
static struct plot begin_plot(struct tc_doc *parent, const struct tc_hunt_result *r, double most, enum tc_tone tone,
                              const char *title, const char *caption)
{
    const double last = r->points[r->point_count - 1].seconds, end = last > r->seconds ? last : r->seconds;
    const double step = choose_step(most < LIMIT ? most : LIMIT, 1);
    struct tc_doc *figure = tc_doc_add(parent, TC_DOC_FIGURE, NULL);
    figure->tone = tone;
    tc_doc_add(tc_doc_title(figure), TC_DOC_STRONG, title);
    tc_doc_text(tc_doc_title(figure), caption);
    struct tc_buf *out = tc_doc_drawing(figure);
    struct plot p = {out, fmax(0.01, fmin(end, LIMIT)), step};
    for (int i = 1; i < TICKS && p.most < most; i++)
        p.most += step;
    tc_buf_format(out, "<svg viewBox=\"0 0 %.0f %.0f\" role=\"img\" aria-label=\"%s over time\">", WIDTH, HEIGHT,
                  title);
    for (int i = 0; i * step <= p.most; i++) {
        const double y = place_y(&p, i * step);
        tc_buf_format(out,
                      "<path class=\"grid\" d=\"M%.0f %.1fH%.0f\"/><text x=\"%.0f\" y=\"%.1f\" text-anchor=\"end\">",
                      LEFT, y, RIGHT, LEFT - 8, y + 4);
        tc_buf_count(out, (uint64_t)(i * step));
        tc_buf_add(out, "</text>");
    }
    add_time_axis(&p);
    return p;
}

static void add_states(struct tc_doc *parent, const struct tc_hunt_result *r)
{
    const struct plot p = begin_plot(parent, r, (double)r->states, TC_TONE_INFO, "States",
                                     "The number of different situations that the hunt has seen, judged by messages, "
                                     "logs and the replicas' progress. While "
                                     "the curve rises, a longer hunt is likely to see new situations.");
    tc_buf_format(p.out, "<path d=\"M%.0f %.0f", LEFT, BOTTOM);
    for (uint32_t i = 0; i < r->point_count; i++)
        tc_buf_format(p.out, "L%.1f %.1f", place_x(&p, r->points[i].seconds), place_y(&p, (double)r->points[i].states));
    tc_buf_add(p.out, "\"/></svg>");
}

/* How many groups were found before this one, which it follows in the plot. */
static uint32_t count_earlier(const struct tc_hunt_result *r, uint32_t at)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < r->group_count; i++)
        count += r->groups[i].all.seconds < r->groups[at].all.seconds ||
                 (i < at && r->groups[i].all.seconds == r->groups[at].all.seconds);
    return count;
}

static void add_findings(struct tc_doc *parent, const struct tc_hunt_result *r)
{
    uint32_t order[TC_HUNT_GROUPS_MAX] = {0};
    const struct plot p =
        begin_plot(parent, r, r->group_count, r->group_count ? TC_TONE_BAD : TC_TONE_GOOD, "Findings",
                   "The number of different violations. Each dot marks a new violation, and links to its report.");
    for (uint32_t i = 0; i < r->group_count; i++)
        order[count_earlier(r, i)] = i;
    tc_buf_format(p.out, "<path d=\"M%.0f %.0f", LEFT, BOTTOM);
    for (uint32_t i = 0; i < r->group_count; i++)
        tc_buf_format(p.out, "H%.1fV%.1f", place_x(&p, r->groups[order[i]].all.seconds), place_y(&p, i + 1));
    tc_buf_format(p.out, "H%.0f\"/>", RIGHT);
    for (uint32_t i = 0; i < r->group_count; i++) {
        const struct tc_hunt_group *g = &r->groups[order[i]];
        tc_buf_format(p.out, "<a href=\"#finding-%u\"><circle cx=\"%.1f\" cy=\"%.1f\" r=\"5\"><title>", order[i] + 1,
                      place_x(&p, g->all.seconds), place_y(&p, i + 1));
        tc_buf_escape(p.out, TC_ESCAPE_MARKUP, g->oracle);
        tc_buf_add(p.out, g->rule[0] ? ": " : "");
        tc_buf_escape(p.out, TC_ESCAPE_MARKUP, g->rule);
        tc_buf_add(p.out, "</title></circle></a>");
    }
    tc_buf_add(p.out, "</svg>");
}

/* What a life of a cluster reached is known only for all its runs together, so a hunt with lives counts clusters. */
static void add_item(struct tc_doc *list, const struct tc_reach_item *reached, const char *never, const char *unit)
{
    struct tc_doc *item = tc_doc_add(list, TC_DOC_ITEM, NULL);
    tc_doc_add(item, TC_DOC_CODE, reached->name);
    if (reached->runs == 0) {
        tc_doc_status(item, TC_TONE_WARN, never);
        return;
    }
    struct tc_doc *runs = tc_doc_add(item, TC_DOC_SMALL, "in ");
    tc_buf_count(tc_doc_buf(runs), reached->runs);
    tc_doc_text(runs, unit);
    if (reached->runs != 1)
        tc_doc_text(runs, "s");
}

/* Those that were never reached come first. */
static void add_items(struct tc_doc *parent, const struct tc_reach_list *list, const char *title, const char *never,
                      const char *unit)
{
    if (list->count == 0)
        return;
    struct tc_doc *group = tc_doc_add(parent, TC_DOC_GROUP, NULL);
    tc_doc_add(group, TC_DOC_HEADING, title);
    struct tc_doc *names = tc_doc_styled(group, TC_DOC_LIST, "names", NULL);
    for (int is_reached = 0; is_reached < 2; is_reached++)
        for (uint32_t i = 0; i < list->count; i++)
            if ((list->items[i].runs > 0) == is_reached)
                add_item(names, &list->items[i], never, unit);
}

/* Adds a section to the page, and returns the place for its two columns. */
static struct tc_doc *add_columns(struct tc_doc *root, const char *title, const char *lead)
{
    struct tc_doc *section = tc_doc_section(root, NULL, title);
    section->formats = TC_PAGE;
    tc_doc_page_lead(section, lead);
    return tc_doc_styled(section, TC_DOC_GROUP, "pair", NULL);
}

void tc_hunt_describe_reach(struct tc_doc *root, const struct tc_hunt_result *r)
{
    tc_doc_style(root, style);
    if (r->point_count > 0 && r->states > 0) {
        struct tc_doc *plots = add_columns(root, "Over time", NULL);
        add_states(plots, r);
        add_findings(plots, r);
    }
    if (r->types.count == 0 && r->rules.count == 0)
        return;
    struct tc_doc *lists = add_columns(root, "What was reached",
                                       "The hunt says nothing about the code behind a message that no node sent, or "
                                       "behind a rule that never applied.");
    const char *unit = r->lives > 0 ? " cluster" : " run";
    add_items(lists, &r->types, "Message types", "never sent", unit);
    add_items(lists, &r->rules, "Rules", "never applied", unit);
}
