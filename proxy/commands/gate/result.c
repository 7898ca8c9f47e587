/* The result of a gate: adding runs, and the verdict by weight. */
#include "result.h"

#include "proxy/runner/verdict.h"
#include "reports/json.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void free_texts(struct tc_gate_run *run)
{
    char *const texts[] = {run->dir,    run->finding,  run->text, run->because, run->evidence, run->first_bad,
                           run->repeat, run->unjudged, run->map,  run->nearest, run->id,       run->ended_by};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        free(texts[i]);
    tc_summary_free(&run->summary);
    json_decref(run->args);
    json_decref(run->rest);
    json_decref(run->variants);
    json_decref(run->skipped);
    json_decref(run->experiments);
    json_decref(run->names);
    json_decref(run->claims);
    json_decref(run->step);
    json_decref(run->remarks);
}

void tc_gate_result_free(struct tc_gate_result *r)
{
    for (uint32_t i = 0; i < r->run_count; i++)
        free_texts(&r->runs[i]);
    for (uint32_t i = 0; i < r->case_count; i++) {
        json_decref(r->cases[i].remarks);
        json_decref(r->cases[i].omissions);
    }
    tc_found_list_free(&r->findings);
    tc_buf_free(&r->accept);
    json_decref(r->untested);
    json_decref(r->omissions);
    r->untested = r->omissions = NULL;
    free(r->order);
    r->order = NULL;
    free(r->runs);
    free(r->cases);
    r->runs = NULL;
    r->cases = NULL;
    r->run_count = r->case_count = r->run_room = 0;
}

struct tc_gate_run *tc_gate_add_run(struct tc_gate_result *r)
{
    if (r->run_count == r->run_room) {
        const uint32_t room = r->run_room ? 2 * r->run_room : 64;
        struct tc_gate_run *runs = realloc(r->runs, room * sizeof *runs);
        if (!runs)
            return NULL;
        r->runs = runs;
        r->run_room = room;
    }
    struct tc_gate_run *run = &r->runs[r->run_count++];
    *run = (struct tc_gate_run){.verdict = TC_GATE_NOT_RUN, .exit_code = -1};
    return run;
}

void tc_gate_set_text(char **to, const char *text)
{
    free(*to);
    *to = text && *text ? strdup(text) : NULL;
}

void tc_gate_note(struct tc_gate_result *r, const char *format, ...)
{
    va_list arguments;
    if (r->note_count == TC_GATE_NOTES_MAX) {
        snprintf(r->notes[TC_GATE_NOTES_MAX - 1], sizeof r->notes[0], "there are more notes than can be shown");
        return;
    }
    va_start(arguments, format);
    vsnprintf(r->notes[r->note_count++], sizeof r->notes[0], format, arguments);
    va_end(arguments);
}

/* ---- verdicts ---- */

bool tc_gate_is_change(const struct tc_gate_run *run)
{
    return run && run->verdict == TC_GATE_VIOLATED && run->summary.changed.len > 0;
}

/* Among violations. Of two with the same harm, a changed reaction leads more directly to the code. */
static int rank_run(const struct tc_gate_run *run)
{
    return 2 * (TC_HARM_OTHER - (int)(run->id ? run->harm : TC_HARM_OTHER)) + tc_gate_is_change(run);
}

static int rank_case(const struct tc_gate_result *r, uint32_t at)
{
    const enum tc_gate_verdict verdict = r->cases[at].verdict;
    return (int)verdict + (verdict == TC_GATE_VIOLATED ? rank_run(tc_gate_decisive(r, at)) : 0);
}

void tc_gate_judge(struct tc_gate_result *r)
{
    for (uint32_t i = 0; i < r->case_count; i++)
        r->cases[i].verdict = r->cases[i].need[0] ? TC_GATE_UNTESTED : TC_GATE_PASSED;
    for (uint32_t i = 0; i < r->run_count; i++) {
        const struct tc_gate_run *run = &r->runs[i];
        if (!run->is_repeated && run->verdict > r->cases[run->at].verdict)
            r->cases[run->at].verdict = run->verdict;
    }
    uint32_t placed = 0;
    free(r->order);
    r->order = calloc(r->case_count + 1, sizeof *r->order);
    for (int rank = TC_GATE_VIOLATED + 2 * TC_HARM_COUNT; r->order && rank >= 0; rank--)
        for (uint32_t i = 0; i < r->case_count; i++)
            if (rank_case(r, i) == rank)
                r->order[placed++] = i;
    tc_gate_collect_remarks(r);
}

uint32_t tc_gate_nth(const struct tc_gate_result *r, uint32_t nth)
{
    assert(nth < r->case_count);
    return r->order ? r->order[nth] : nth;
}

uint32_t tc_gate_count(const struct tc_gate_result *r, enum tc_gate_verdict verdict)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < r->case_count; i++)
        count += r->cases[i].verdict == verdict;
    return count;
}

/* For each verdict of a case: its name, and what it is as a part. */
static const struct {
    const char *name;
    enum tc_part_status status;
    bool is_named;
} verdicts[TC_GATE_VERDICTS] = {
    [TC_GATE_PASSED] = {"passed", TC_PART_HELD, false},
    [TC_GATE_UNTESTED] = {"not tested", TC_PART_UNTESTED, true},
    [TC_GATE_KNOWN] = {"known", TC_PART_VIOLATED, true},
    [TC_GATE_QUARANTINED] = {"quarantined", TC_PART_OPEN, true},
    [TC_GATE_SKIPPED] = {"skipped", TC_PART_UNAVAILABLE, false},
    [TC_GATE_INCONCLUSIVE] = {"inconclusive", TC_PART_OPEN, false},
    [TC_GATE_NOT_RUN] = {"not run", TC_PART_UNTESTED, false},
    [TC_GATE_THRESHOLD] = {"threshold", TC_PART_MISSED, false},
    [TC_GATE_ERROR] = {"error", TC_PART_ERROR, false},
    [TC_GATE_VIOLATED] = {"violated", TC_PART_VIOLATED, false},
};

/* The attacks of known findings can fail a suite, but cannot pass in its place. */
static struct tc_parts count_cases(const struct tc_gate_result *r)
{
    struct tc_parts parts = {0};
    for (uint32_t i = 0; i < r->run_count; i++)
        if (r->runs[i].verdict == TC_GATE_ERROR)
            tc_parts_add_error(&parts, r->runs[i].exit_code);
    for (uint32_t i = 0; i < r->case_count; i++) {
        const struct tc_gate_case *c = &r->cases[i];
        if (!c->is_finding || r->is_single || tc_gate_fails(c->verdict))
            tc_parts_add(&parts, verdicts[c->verdict].status, verdicts[c->verdict].is_named, 1);
    }
    return parts;
}

enum tc_gate_verdict tc_gate_total(const struct tc_gate_result *r)
{
    const struct tc_parts parts = count_cases(r);
    if (tc_parts_judge(&parts) == TC_PART_HELD)
        return TC_GATE_PASSED;
    for (enum tc_gate_verdict verdict = TC_GATE_VERDICTS - 1; tc_gate_fails(verdict); verdict--)
        if (tc_gate_count(r, verdict) > 0)
            return verdict;
    return TC_GATE_INCONCLUSIVE;
}

int tc_gate_exit_code(const struct tc_gate_result *r)
{
    struct tc_parts parts = count_cases(r);
    tc_parts_add(&parts, TC_PART_INTERRUPTED, false, r->interrupted);
    const int code = tc_parts_exit_code(&parts);
    return r->is_single && code == 3 ? TC_GATE_CANNOT_TELL : code;
}

const char *tc_gate_verdict_name(enum tc_gate_verdict verdict)
{
    return verdicts[verdict].name;
}

bool tc_gate_fails(enum tc_gate_verdict verdict)
{
    return verdict > TC_GATE_QUARANTINED;
}

const struct tc_gate_run *tc_gate_decisive(const struct tc_gate_result *r, uint32_t at)
{
    const struct tc_gate_run *first = NULL;
    for (uint32_t i = 0; i < r->run_count; i++) {
        const struct tc_gate_run *run = &r->runs[i];
        if (run->at != at || run->is_repeated || run->verdict != r->cases[at].verdict)
            continue;
        if (run->verdict != TC_GATE_VIOLATED)
            return run;
        if (!first || rank_run(run) > rank_run(first))
            first = run;
    }
    return first;
}
