/* turncoat compare: the runs of two builds side by side. */
#include "command.h"

#include "reports/compare/compare.h"
#include "reports/out.h"
#include "reports/screen.h"

#include <stdio.h>

static int report_comparison(const struct tc_arguments *a, const struct tc_comparison *comparison, struct tc_error *err)
{
    char name[TC_NAME_MAX], dir[600];
    TC_AUTO(tc_buf) text = {0};
    tc_out_safe_name(tc_json_string(comparison->a->first, "name"), name, sizeof name);
    snprintf(dir, sizeof dir, "%.400s/compare-%s", tc_arguments_text(a, TC_OPTION_OUT, "out"), name);
    int status = tc_files_claim(dir, err);
    if (status == 0)
        status = tc_compare_table(comparison, dir, err);
    if (status == 0)
        status = tc_compare_page(comparison, dir, err);
    tc_compare_terminal(comparison, tc_command_has_color(a), &text);
    if (status == 0) {
        tc_buf_add(&text, "report   ");
        tc_buf_escape(&text, TC_ESCAPE_TERMINAL, dir);
        tc_buf_add(&text, "/report.html\n");
    }
    tc_screen_painted(tc_buf_get(&text));
    return status;
}

int tc_command_compare(const struct tc_arguments *a, struct tc_error *err)
{
    struct tc_runs runs[2] = {{0}};
    struct tc_comparison comparison;
    int status = 0;
    if (a->operand_count != 2)
        return tc_error_set(
            err, TC_EUSAGE,
            "'turncoat compare' needs two directories: runs, such as out/correct/latest, or directories "
            "with several runs");
    for (int i = 0; status == 0 && i < 2; i++)
        status = tc_runs_read(&runs[i], a->operands[i], err);
    if (status == 0)
        status = tc_compare(&comparison, &runs[0], &runs[1], a->operands, TC_COMPARE_SHOWN, err);
    if (status == 0)
        status = tc_compare_find(&comparison, 1, err);
    if (status == 0)
        status = report_comparison(a, &comparison, err);
    tc_runs_free(&runs[0]);
    tc_runs_free(&runs[1]);
    return status;
}
