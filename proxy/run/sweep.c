/* A scenario with a sweep: simulates it for each protocol and number of replicas, and counts the messages and bytes of
 * one decision. */
#include "internal.h"
#include "proxy/run/session/trial_cost.h"
#include "reports/page/cost.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

static void print_text(struct tc_buf *text, bool quiet)
{
    if (!quiet)
        fputs(tc_buf_get(text), stdout);
    fflush(stdout);
    tc_buf_free(text);
}

static void fill_row(const struct tc_cost_point *point, struct tc_cost_row *row)
{
    *row = (struct tc_cost_row){
        .protocol = point->protocol->name,
        .n = point->n,
        .decisions = point->decisions,
        .formula = point->formula,
        .messages_min = point->messages_min,
        .messages_max = point->messages_max,
        .messages = (double)point->messages / point->decisions,
        .bytes = (double)point->bytes / point->decisions,
        .apart = point->apart,
        .verdict = point->verdict,
    };
}

/* Measures all points. table->exit_code is 1 if a count differs from the formula or an oracle found a violation. */
static int measure_points(const struct tc_run_request *request, struct tc_cost_table *table, struct tc_error *err)
{
    const struct tc_sweep_spec *sweep = &request->scenario->sweep;
    for (uint32_t p = 0; p < sweep->protocol_count; p++) {
        for (uint32_t i = 0; i < sweep->n_count; i++) {
            struct tc_cost_point point;
            struct tc_buf line = {0};
            const int status = tc_cost_measure(request->scenario, request->lua_dir, sweep->protocols[p], sweep->n[i],
                                               sweep->decisions, request->seed, &point, err);
            if (status)
                return status;
            struct tc_cost_row *row = &table->rows[table->row_count++];
            fill_row(&point, row);
            if (!tc_cost_exact(row) || row->verdict != TC_HOLDS)
                table->exit_code = 1;
            tc_cost_row_text(row, &line);
            print_text(&line, request->quiet);
        }
    }
    return 0;
}

static int write_table(const struct tc_run_request *request, const struct tc_cost_table *table, char dir[static 512])
{
    struct tc_error err = {0};
    int status = tc_recorder_directory(request->out_dir, request->scenario->name, request->seed, dir, &err);
    if (status == 0)
        status = tc_cost_write(table, dir, &err);
    if (status)
        fprintf(stderr, "turncoat: the run directory is not complete: %s\n", err.text);
    return status;
}

int tc_run_sweep(const struct tc_run_request *request, struct tc_run_result *result, struct tc_error *err)
{
    static char repeat[TC_SHELL_LINE_MAX];
    const struct tc_scenario *scenario = request->scenario;
    struct tc_buf text = {0};
    if (request->world->has_processes)
        return tc_error_set(err, TC_EUSAGE, "%s: a sweep runs only in the simulation: add --world sim", request->named);
    struct tc_cost_table *table = calloc(1, sizeof *table);
    if (!table)
        return tc_error_set(err, TC_EMEMORY, "no memory for a sweep");
    tc_run_repeat(request, repeat, sizeof repeat);
    table->name = scenario->name;
    table->summary = scenario->summary;
    table->command = request->command;
    table->repeat = repeat;
    table->seed = request->seed;
    tc_buf_format(&text,
                  "sweep     %s\nseed      0x%08" PRIx64 "\n\n  messages and bytes between replicas that one "
                  "decision costs, %u decisions counted at each point\n\n",
                  scenario->summary, request->seed, scenario->sweep.decisions);
    tc_cost_head_text(&text);
    print_text(&text, request->quiet);
    int status = measure_points(request, table, err);
    if (status == 0) {
        tc_cost_end_text(table, &text);
        print_text(&text, false);
        result->exit_code = table->exit_code;
        int wrote = write_table(request, table, result->dir);
        if (wrote == 0)
            printf("\n%s   plot %s/plots/cost.svg\n", table->exit_code ? "FAIL" : "PASS", result->dir);
        else
            printf("\n%s\n", table->exit_code ? "FAIL" : "PASS");
        tc_run_index(request->out_dir);
        if (!tc_run_junit(request, result->dir, NULL) && wrote == 0)
            wrote = TC_EIO;
        if (wrote < 0 && result->exit_code == 0) /* a missing result must not look like a pass */
            result->exit_code = tc_error_exit(wrote);
    }
    free(table);
    return status;
}
