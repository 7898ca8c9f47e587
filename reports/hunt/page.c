/* report.html of a hunt: the violations with the commands that repeat them, then the runs. It uses the parts of a run's
 * page. */
#include "hunt.h"
#include "reports/out.h"
#include "reports/page/html_cells.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static const char *choose_tone(int exit_code)
{
    return exit_code == 0 ? "good" : exit_code == 1 || exit_code == 70 ? "bad" : "warn";
}

static void add_headline(struct tc_html *h, const struct tc_hunt_result *r, int exit_code)
{
    if (r->error[0])
        tc_html_text(h, r->error);
    else if (r->group_count == 0)
        tc_buf_add(h->out, exit_code != 3                   ? "No violation was found"
                           : tc_hunt_total(r).effective > 0 ? "Part of the hunt is missing"
                                                            : "No fault took effect: nothing was tested");
    else
        tc_buf_format(h->out, "%u kind%s of violation found", r->group_count, r->group_count == 1 ? "" : "s");
}

static void add_page_head(struct tc_html *h, const struct tc_hunt_result *r)
{
    static const char *const words[] = {"nothing found", "violated", "", "inconclusive"};
    const struct tc_hunt_sum total = tc_hunt_total(r);
    const int code = tc_hunt_exit_code(r);
    struct tc_buf title = {0};
    tc_buf_format(&title, "hunt %s", r->name);
    tc_html_begin(h->out, &title);
    tc_buf_add(h->out, "<header><div class=\"mast\"><span class=\"brand\">turncoat</span><span>hunt ");
    tc_html_text(h, r->name);
    tc_buf_add(h->out, "</span><span>");
    tc_html_text(h, r->protocol);
    tc_buf_format(h->out,
                  "</span></div></header>\n<main><div class=\"verdict %s\"><p class=\"status\"><b>%s</b></p><h1>",
                  choose_tone(code),
                  code <= 3     ? words[code]
                  : code == 130 ? "interrupted"
                                : "error");
    add_headline(h, r, code);
    tc_buf_add(h->out, "</h1><p class=\"fine\">");
    tc_buf_count(h->out, total.runs);
    tc_buf_add(h->out, total.runs == 1 ? " run, " : " runs, ");
    tc_buf_count(h->out, total.effective);
    tc_buf_format(h->out, " effective faults, in %.1f s", r->seconds);
    if (r->shards_merged)
        tc_buf_format(h->out, ", %u of %u shards merged", r->shards_merged, r->shards);
    if (r->bug[0]) {
        tc_buf_add(h->out, "; seeded bug ");
        tc_html_text(h, r->bug);
    }
    if (code == 3) {
        tc_buf_add(h->out, "; ");
        tc_html_text(h, tc_hunt_why(r));
    }
    tc_buf_add(h->out, "</p>");
    tc_html_command(h->out, r->command);
    tc_buf_add(h->out, "</div>\n");
}

static void add_replay(struct tc_html *h, const struct tc_hunt_result *r, const struct tc_hunt_group *g,
                       const char *title, const char *file)
{
    char line[TC_SHELL_LINE_MAX];
    tc_hunt_repeat(r, g, h->dir, file, line);
    tc_buf_format(h->out, "<h3>%s</h3>", title);
    tc_html_command(h->out, line);
}

/* How the violation was reproduced and shrunk. */
static void add_examination(struct tc_html *h, const struct tc_hunt_group *g)
{
    char line[400], of[TC_HUNT_OF_MAX];
    tc_hunt_shrunk_of(g, "; ", "", of);
    snprintf(line, sizeof line, "from %u decisions to %u, in %u runs%s%s", g->choices, g->kept, g->tried,
             g->minimal ? "; none of them can be left out" : "", of);
    tc_html_pair(h, "shrunk", line);
    snprintf(line, sizeof line, "%u of %u times; with other seeds %u of %u; without the traitor %u of %u", g->confirmed,
             g->confirmed_of, g->neighbours, g->neighbours_of, g->honest, g->honest_of);
    tc_html_pair(h, "reproduced", line);
}

static void add_link(struct tc_html *h, const struct tc_hunt_group *g, const char *run, const char *text)
{
    tc_buf_add(h->out, "<a href=\"");
    tc_html_text(h, g->dir);
    tc_buf_format(h->out, "/%s/report.html\">%s</a>", run, text);
}

static void add_group(struct tc_html *h, const struct tc_hunt_result *r, const struct tc_hunt_group *g)
{
    char line[400];
    const bool is_shrunk = g->cause != TC_HUNT_UNKNOWN;
    tc_buf_add(h->out, "<section><h2>");
    tc_html_text(h, g->oracle);
    tc_buf_add(h->out, g->rule[0] ? ": " : "");
    tc_html_text(h, g->rule);
    tc_buf_add(h->out, "</h2><p>");
    tc_html_text(h, g->text);
    tc_buf_add(h->out, "</p><dl class=\"why\">");
    tc_html_pair(h, "because", strncmp(g->because, "rule ", 5) == 0 ? "" : g->because);
    tc_html_pair(h, "note", g->is_unprovoked ? TC_HUNT_UNPROVOKED : "");
    tc_html_pair(h, "first decision kept", g->first_bad);
    tc_html_pair(h, "cause",
                 g->cause == TC_HUNT_NETWORK && g->kept == 0 ? "no fault is needed: it also occurs without one"
                                                             : tc_hunt_cause_name(g->cause));
    if (is_shrunk)
        add_examination(h, g);
    snprintf(line, sizeof line,
             "run %" PRIu64 " (seed 0x%012" PRIx64 ", strategy %s) after %.1f s; %" PRIu64 " run%s in all",
             g->all.index, g->seed, g->strategy, g->all.seconds, g->all.runs, g->all.runs == 1 ? "" : "s");
    tc_html_pair(h, "found in", line);
    tc_buf_add(h->out, "</dl><div class=\"repeat\">");
    if (g->stored && is_shrunk)
        add_replay(h, r, g, "Repeat it, shrunk", "shrunk.jsonl");
    if (g->stored)
        add_replay(h, r, g, "Repeat it as it was found", "decisions.jsonl");
    tc_buf_add(h->out, "</div>");
    if (g->stored && r->shards_merged == 0) {
        tc_buf_add(h->out, "<p class=\"fine\">Pages: ");
        if (is_shrunk) {
            add_link(h, g, "shrunk", "the shrunk run");
            tc_buf_add(h->out, ", ");
        }
        add_link(h, g, "full", "the run as it was found");
        tc_buf_add(h->out, ".</p>");
    }
    tc_buf_add(h->out, "</section>\n");
}

static void add_strategies(struct tc_html *h, const struct tc_hunt_result *r)
{
    static const char *const names[] = {
        "strategy", "runs", "runs/s of one processor", "effective faults", "inconclusive", "violated", "first find"};
    tc_buf_add(h->out, "<section><h2>Strategies</h2>");
    tc_cell_header(h, names, sizeof names / sizeof *names, 1);
    for (uint32_t i = 0; i < r->strategy_count; i++) {
        const struct tc_hunt_sum *s = &r->strategies[i].sum;
        const struct tc_hunt_first first = tc_hunt_first_find(r, i);
        tc_buf_add(h->out, "<tr>");
        tc_cell_text(h, names[0], r->strategies[i].name);
        tc_cell_number(h, names[1], s->runs);
        tc_cell_number(h, names[2], s->busy_ns ? (uint64_t)((double)s->runs * 1e9 / (double)s->busy_ns) : TC_NEVER_NS);
        tc_cell_number(h, names[3], s->effective);
        tc_cell_number(h, names[4], s->inconclusive);
        tc_cell_number(h, names[5], s->violated);
        struct tc_buf find = {0};
        if (first.index != TC_HUNT_NEVER)
            tc_buf_format(&find, "run %" PRIu64 ", %.1f s", first.index, first.seconds);
        tc_cell_last(h, names[6], &find);
    }
    tc_buf_add(h->out, "</tbody></table></section>\n");
}

static void add_oracles(struct tc_html *h, const struct tc_hunt_result *r)
{
    static const char *const names[] = {"oracle", "runs", "first run"};
    if (r->oracle_count == 0)
        return;
    tc_buf_add(h->out, "<section><h2>Oracles that were violated</h2>");
    tc_cell_header(h, names, 3, 1);
    for (uint32_t i = 0; i < r->oracle_count; i++) {
        tc_buf_add(h->out, "<tr>");
        tc_cell_text(h, names[0], r->oracles[i].name);
        tc_cell_number(h, names[1], r->oracles[i].seen.runs);
        tc_cell_number(h, names[2], r->oracles[i].seen.index);
        tc_buf_add(h->out, "</tr>\n");
    }
    tc_buf_add(h->out, "</tbody></table></section>\n");
}

static void add_slowest(struct tc_html *h, const struct tc_hunt_result *r)
{
    static const char *const names[] = {"the traitor's messages", "round", "times slower"};
    if (r->slow_count == 0)
        return;
    tc_buf_add(h->out, "<section><h2>The slowest actions</h2><p class=\"fine\">The greedy search of "
                       "<i>performance</i>: in each round the slowest actions on one type of the traitor's messages, "
                       "added to the slowest of the rounds before, compared with the same seeds without actions.</p>");
    tc_cell_header(h, names, 3, 1);
    for (uint32_t i = 0; i < r->slow_count; i++) {
        struct tc_buf times = {0};
        tc_buf_add(h->out, "<tr>");
        tc_cell_text(h, names[0], r->slowest[i].action);
        tc_cell_number(h, names[1], r->slowest[i].round);
        tc_buf_format(&times, "%.1f", r->slowest[i].times);
        tc_cell_last(h, names[2], &times);
    }
    tc_buf_add(h->out, "</tbody></table></section>\n");
}

int tc_hunt_report(const char *dir, const struct tc_hunt_result *r, struct tc_error *err)
{
    struct tc_buf out = {0};
    struct tc_html h = {dir, NULL, &out};
    add_page_head(&h, r);
    for (uint32_t i = 0; i < r->group_count; i++)
        add_group(&h, r, &r->groups[i]);
    add_strategies(&h, r);
    add_oracles(&h, r);
    add_slowest(&h, r);
    tc_buf_add(&out, "</main>\n<footer>Made by turncoat " TC_VERSION ". Beside this page: <a href=\"result.json\">"
                     "result.json</a>, <a href=\"junit.xml\">junit.xml</a>.</footer>\n");
    tc_html_end(&out);
    const int status = tc_out_file(dir, "report.html", &out, err);
    tc_buf_free(&out);
    return status == 0 ? tc_hunt_junit(dir, r, err) : status;
}
