/* runs.tsv: the values of each run, for other programs. */
#include "compare.h"
#include "reports/out.h"

static void add_runs(const struct tc_comparison *c, const struct tc_runs *runs, char side, struct tc_buf *out)
{
    for (size_t i = 0; i < runs->count; i++) {
        tc_buf_format(out, "%c", side);
        for (size_t k = 0; k < c->count; k++)
            tc_buf_format(out, "\t%.10g", runs->values[c->gauges[k] - tc_gauges][i]);
        tc_buf_add(out, "\t");
        tc_buf_escape(out, TC_ESCAPE_TSV, runs->dirs[i]);
        tc_buf_add(out, "\n");
    }
}

int tc_compare_table(const struct tc_comparison *c, const char *dir, struct tc_error *err)
{
    TC_AUTO(tc_buf) out = {0};
    tc_buf_add(&out, "build");
    for (size_t k = 0; k < c->count; k++)
        tc_buf_format(&out, "\t%s%s%s", c->gauges[k]->title, *c->gauges[k]->unit ? " in " : "", c->gauges[k]->unit);
    tc_buf_add(&out, "\tdirectory\n");
    add_runs(c, c->a, 'A', &out);
    add_runs(c, c->b, 'B', &out);
    return tc_out_file(dir, "runs.tsv", &out, err);
}
