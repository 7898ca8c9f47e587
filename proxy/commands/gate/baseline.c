/* Compares the runs of a gate with stored ones, by what no machine changes.
 *
 * The compared values are messages and bytes per decision, views, all times of simulated runs, and the modelled
 * times of virtual runs. Simulated runs are compared seed by seed. A live or virtual case needs a difference beyond
 * chance, because another build or date orders a program's threads differently. */
#include "compare.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct baseline {
    const struct tc_gate_request *request;
    struct tc_gate_result *result;
    struct tc_archive archive;
    struct tc_runs (*runs)[2]; /* of each case */
    /* The cases in which chance has a part, which are compared together. */
    struct tc_comparison *live;
    uint32_t *live_cases, live_count;
    uint32_t compared;
    struct tc_buf left_out; /* the other cases, and why */
    bool lacks_runs;        /* such a case has stored runs, but too few of them or of its own */
    struct tc_buf worse;    /* the cases that are worse, and not in quarantine */
};

static void leave_out(struct baseline *b, uint32_t at, const char *why)
{
    tc_buf_format(&b->left_out, "%s%s (%s)", b->left_out.len > 0 ? ", " : "", b->result->cases[at].name, why);
    tc_gate_remark(&b->result->cases[at].remarks, TC_GATE_UNCOMPARED, TC_GATE_BASELINE, "with the baseline: %s", why);
}

/* The stored runs of the case of this result. NULL if none can be compared; `why` is then the reason. */
static struct tc_runs *find_stored(struct baseline *b, const json_t *result, char why[static TC_MISMATCH_MAX])
{
    char other[TC_MISMATCH_MAX];
    snprintf(why, TC_MISMATCH_MAX, "no stored run");
    for (size_t i = 0; i < b->archive.count; i++) {
        struct tc_runs *kind = &b->archive.kinds[i];
        const char *bug = tc_json_string(kind->first, "bug");
        /* Runs of seeded bugs are no measure of correct replicas. */
        if (*bug && strcmp(bug, tc_json_string(result, "bug")) != 0)
            continue;
        if (!*tc_json_string(kind->first, "program") && tc_results_repeat(kind->first, result, other) &&
            tc_results_match(kind->first, result, why))
            return kind;
    }
    return NULL;
}

static int report_case(struct baseline *b, uint32_t at, const struct tc_comparison *c, struct tc_error *err)
{
    TC_AUTO(tc_buf) bound = {0};
    tc_compare_list_bound(c, &bound);
    if (bound.len > 0)
        tc_gate_remark(&b->result->cases[at].remarks, TC_GATE_UNCOMPARED, "speed", "with the baseline: %s",
                       tc_buf_get(&bound));
    b->compared++;
    for (size_t i = 0; i < c->count; i++) {
        if (!c->list[i].is_worse)
            continue;
        const int status = tc_gate_report_comparison(b->request, b->result, at, c, TC_GATE_BASELINE, err);
        if (status == 0 && b->result->runs[b->result->run_count - 1].verdict == TC_GATE_THRESHOLD)
            tc_buf_format(&b->worse, "%s%s", b->worse.len > 0 ? ", " : "worse in ", b->result->cases[at].name);
        return status;
    }
    return 0;
}

static int compare_case(struct baseline *b, uint32_t at, struct tc_error *err)
{
    const char *const names[2] = {b->request->baseline, "this build"};
    char why[TC_MISMATCH_MAX];
    struct tc_runs *own = &b->runs[at][1];
    struct tc_comparison *c = &b->live[b->live_count];
    int status = tc_gate_read_runs(b->result, at, b->runs[at], err);
    if (status == 0 && own->count == 0)
        leave_out(b, at, "no run has a result");
    if (status < 0 || own->count == 0)
        return status;
    const struct tc_world *world = tc_world_of(tc_json_string(own->first, "world"));
    struct tc_runs *stored = find_stored(b, own->first, why);
    if (stored && world->can_repeat)
        tc_runs_match_seeds(stored, own);
    if (!stored || own->count == 0) {
        leave_out(b, at, stored ? "stored runs have other seeds" : why);
        return 0;
    }
    if (b->live_count == TC_DIFFERENCES_MAX / TC_GAUGES_MAX) {
        leave_out(b, at, "too many cases with real processes");
        return 0;
    }
    if (tc_compare(c, stored, own, names, TC_COMPARE_STORED, NULL) < 0) {
        leave_out(b, at, "no values that both have");
        return 0;
    }
    if (tc_compare_is_exact(world)) {
        tc_compare_find_simulated(c);
        return report_case(b, at, c, err);
    }
    b->live_cases[b->live_count++] = at;
    return 0;
}

static int compare_live(struct baseline *b, struct tc_error *err)
{
    int status = tc_compare_find(b->live, b->live_count, err);
    for (uint32_t i = 0; status == 0 && i < b->live_count; i++) {
        const struct tc_comparison *c = &b->live[i];
        char why[TC_MISMATCH_MAX];
        if (c->can_tell) {
            status = report_case(b, b->live_cases[i], c, err);
            continue;
        }
        snprintf(why, sizeof why, "%zu stored and %zu new %s runs, %zu of each are needed", c->a->count, c->b->count,
                 tc_world_label(tc_json_string(c->b->first, "world")), c->runs_needed);
        leave_out(b, b->live_cases[i], why);
        b->lacks_runs = true;
    }
    return status;
}

/* Says in the baseline's own case what was compared. */
static int sum_up(struct baseline *b, struct tc_error *err)
{
    const uint32_t at = b->request->case_count - 1;
    if (b->worse.len > 0)
        return tc_gate_add_finding(b->result, at, TC_GATE_THRESHOLD, TC_GATE_BASELINE, tc_buf_get(&b->worse), NULL,
                                   err);
    if (b->compared == 0 || b->lacks_runs)
        return tc_gate_add_finding(b->result, at, TC_GATE_INCONCLUSIVE, TC_GATE_BASELINE, tc_buf_get(&b->left_out),
                                   NULL, err);
    tc_gate_note(b->result, "%s: %u case%s compared%s%s", b->result->cases[at].name, b->compared,
                 b->compared == 1 ? "" : "s", b->left_out.len > 0 ? "; not compared: " : "", tc_buf_get(&b->left_out));
    return 0;
}

int tc_gate_compare_baseline(const struct tc_gate_request *request, struct tc_gate_result *result, struct tc_error *err)
{
    const uint32_t count = request->case_count - 1;
    struct baseline b = {.request = request, .result = result};
    b.runs = calloc(count, sizeof *b.runs);
    b.live = calloc(count + 1, sizeof *b.live);
    b.live_cases = calloc(count, sizeof *b.live_cases);
    int status = b.runs && b.live && b.live_cases ? tc_archive_read(&b.archive, request->baseline, err)
                                                  : tc_error_set(err, TC_EMEMORY, "out of memory");
    for (uint32_t i = 0; status == 0 && i < count; i++)
        status = request->cases[i].is_probe || request->cases[i].is_hunt ? 0 : compare_case(&b, i, err);
    if (status == 0)
        status = compare_live(&b, err);
    if (status == 0)
        status = sum_up(&b, err);
    for (uint32_t i = 0; b.runs && i < count; i++) {
        tc_runs_free(&b.runs[i][0]);
        tc_runs_free(&b.runs[i][1]);
    }
    tc_archive_free(&b.archive);
    tc_buf_free(&b.left_out);
    tc_buf_free(&b.worse);
    free(b.runs);
    free(b.live);
    free(b.live_cases);
    return status;
}
