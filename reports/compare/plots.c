/* The plots of a comparison. The runs' tables are copied beside the scripts, so that no path of the user stands in a
 * script. */
#include "page.h"
#include "proxy/base/names.h"
#include "reports/out.h"
#include "reports/page/render.h"

#include <stdio.h>
#include <string.h>

#define TABLE_MAX ((size_t)32 << 20)
#define SHOWN_MAX 40 /* runs of each build in the distribution */

static const char distribution[] =
    "set output 'distribution.svg'\nset logscale x\nset format x '%g'\nset xlabel 'decision latency (ms)'\nset ylabel "
    "'share of decisions'\n"
    "set yrange [0:1.02]\n"
    "stats 'a-latency_cdf.tsv' using 1:2 name 'A' nooutput\nstats 'b-latency_cdf.tsv' using 1:2 name 'B' nooutput\n"
    "plot for [i=0:A_blocks-1] 'a-latency_cdf.tsv' index i using ($1 > 0.001 ? $1 : 0.001):2 with steps lt 1 lw 1 "
    "title (i == 0 ? 'A' : ''), \\\n"
    "     for [i=0:B_blocks-1] 'b-latency_cdf.tsv' index i using ($1 > 0.001 ? $1 : 0.001):2 with steps lt 2 lw 1 "
    "title (i == 0 ? 'B' : '')\n";

/* A plot over time, made for one run of each build with the same axes. */
static const struct timeline {
    const char *name, *table, *title;
    int low, top; /* columns with the lowest and the highest values */
    const char *script, *lines;
} timelines[] = {
    {"latency", "latency", "Decision latency", 2, 4,
     "set format y '%g'\nset ylabel 'decision latency (ms)'\n"
     "if (top > 20 * low) set logscale y; set yrange [low * 0.7 : top * 1.3]; else set yrange [0 : top * 1.1]\n"
     "set pointsize 0.4\n",
     "using 1:4 with linespoints lt 2 pt 7 title 'p99', '' using 1:3 with linespoints lt 3 pt 7 title 'p95', "
     "'' using 1:2 with linespoints lt 1 pt 7 title 'p50'"},
    {"throughput", "series", "Throughput", 2, 2, "set ylabel 'decisions per second'\nset yrange [0 : top * 1.1]\n",
     "using 1:2 with steps lt 1 notitle"},
};

static void describe(json_t *made, const char *title, const char *about, const char *name, const struct tc_error *err)
{
    char svg[64];
    json_t *one = json_object();
    snprintf(svg, sizeof svg, "plots/%s.svg", name);
    tc_json_set(one, "title", tc_json_text(title));
    tc_json_set(one, "about", tc_json_text(about));
    tc_json_set(one, err->code ? "error" : "svg", tc_json_text(err->code ? err->text : svg));
    json_array_append_new(made, one);
}

/* The block of a table that is about the attack's phase. Two empty lines separate the blocks, and the heading of each
 * begins with a quotation mark and the identifier of its phase. */
static struct tc_slice find_attack_part(const struct tc_buf *table)
{
    const char *phase = tc_run_phase_name(TC_RUN_DURING);
    for (const char *block = tc_buf_get(table); *block; block += strspn(block, "\n")) {
        const char *end = strstr(block, "\n\n\n");
        const size_t len = end ? (size_t)(end - block) : strlen(block);
        if (strncmp(block + 1, phase, strlen(phase)) == 0)
            return (struct tc_slice){(const uint8_t *)block, len};
        block += len;
    }
    return (struct tc_slice){0};
}

/* Collects the latencies of all runs of one build in a table with a part for each. */
static int write_distribution(const struct tc_runs *runs, char side, const char *dir, struct tc_error *err)
{
    TC_AUTO(tc_buf) all = {0};
    char name[64];
    for (size_t i = 0; i < runs->count && i < SHOWN_MAX; i++) {
        TC_AUTO(tc_buf) table = {0};
        if (tc_out_read(runs->dirs[i], "plots/latency_cdf.tsv", TABLE_MAX, &table, NULL) == 0) {
            const struct tc_slice part = find_attack_part(&table);
            tc_buf_add(&all, part.len > 0 && all.len > 0 ? "\n\n\n" : "");
            if (part.len > 0)
                tc_buf_bytes(&all, (const char *)part.data, part.len);
        }
    }
    snprintf(name, sizeof name, "plots/%c-latency_cdf.tsv", side);
    return all.len > 0 ? tc_out_file(dir, name, &all, err)
                       : tc_error_set(err, TC_ENOT_FOUND, "the runs have no table of latencies");
}

static void plot_distribution(const struct tc_comparison *c, const char *dir, json_t *made)
{
    struct tc_error err = {0};
    if (write_distribution(c->a, 'a', dir, &err) == 0 && write_distribution(c->b, 'b', dir, &err) == 0)
        tc_plot_script(dir, "distribution", 1140, 320, distribution, &err);
    describe(
        made, "Decision latency of all runs",
        "Each line is one run: the share of its decisions that were made within the time. Where the lines of A and B "
        "mix, the difference is no larger than that between runs of one build.",
        "distribution", &err);
}

static int copy_table(const struct tc_runs *runs, char side, const char *table, const char *dir, struct tc_error *err)
{
    TC_AUTO(tc_buf) text = {0};
    char from[64], to[64];
    snprintf(from, sizeof from, "plots/%s.tsv", table);
    snprintf(to, sizeof to, "plots/%c-%s.tsv", side, table);
    int status = tc_out_read(runs->dirs[tc_runs_middle(runs)], from, TABLE_MAX, &text, err);
    if (status == 0)
        status = tc_out_file(dir, to, &text, err);
    return status;
}

static void plot_timeline(const struct timeline *plot, const char *dir, char side, struct tc_error *err)
{
    TC_AUTO(tc_buf) script = {0};
    char name[32];
    static const char *const columns[] = {"low", "top"};
    tc_buf_format(&script, "set output '%c-%s.svg'\n", side, plot->name);
    for (int i = 0; i < 2; i++)
        for (char of = 'a'; of <= 'b'; of++)
            tc_buf_format(&script, "stats '%c-%s.tsv' every ::1 using 1:%d name '%c_%s' nooutput\n", of, plot->table,
                          i == 0 ? plot->low : plot->top, of, columns[i]);
    tc_buf_add(&script, "low = a_low_min_y < b_low_min_y ? a_low_min_y : b_low_min_y\n"
                        "top = a_top_max_y > b_top_max_y ? a_top_max_y : b_top_max_y\n"
                        "set xrange [0 : (a_top_max_x > b_top_max_x ? a_top_max_x : b_top_max_x)]\n"
                        "set xlabel 'time since the start of the run (s)'\n");
    tc_buf_add(&script, plot->script);
    tc_buf_format(&script, "plot '%c-%s.tsv' %s\n", side, plot->table, plot->lines);
    snprintf(name, sizeof name, "%c-%s", side, plot->name);
    if (!script.failed)
        tc_plot_script(dir, name, 560, 300, tc_buf_get(&script), err);
}

int tc_compare_plots(const struct tc_comparison *c, const char *dir, json_t *made, struct tc_error *err)
{
    char path[TC_RUN_PATH_MAX + 16];
    snprintf(path, sizeof path, "%s/plots", dir);
    if (tc_files_make_path(path, err) < 0)
        return err->code;
    plot_distribution(c, dir, made);
    for (size_t i = 0; i < sizeof timelines / sizeof *timelines; i++) {
        const struct timeline *plot = &timelines[i];
        struct tc_error failed = {0};
        if (copy_table(c->a, 'a', plot->table, dir, &failed) == 0)
            copy_table(c->b, 'b', plot->table, dir, &failed);
        for (char side = 'a'; side <= 'b'; side++) {
            char title[64], name[32];
            if (failed.code == 0)
                plot_timeline(plot, dir, side, &failed);
            snprintf(title, sizeof title, "%s of %c", plot->title, side - 'a' + 'A');
            snprintf(name, sizeof name, "%c-%s", side, plot->name);
            describe(made, title, "", name, &failed);
        }
    }
    return 0;
}
