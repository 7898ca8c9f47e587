/* The gate's table: what failed in full, the worst first; what passed in one line; then the remarks. */
#include "gate.h"

#include "reports/json.h"

#include <stdio.h>
#include <string.h>

#define SEEDS_SHOWN  5
#define LINE_COLUMNS 110 /* of the list of passed cases */

struct table {
    const struct tc_gate_result *result;
    struct tc_buf *out;
    bool color;
};

static const char *choose_color(enum tc_gate_verdict verdict)
{
    if (verdict == TC_GATE_PASSED)
        return "\033[32m";
    if (verdict == TC_GATE_QUARANTINED)
        return "\033[36m";
    return verdict >= TC_GATE_ERROR ? "\033[1;31m" : "\033[33m";
}

/* Adds `word` in its colour, padded to `width` columns. */
static void add_painted(struct table *t, const char *color, const char *word, int width)
{
    const int pad = width - (int)strlen(word);
    tc_buf_add(t->out, t->color ? color : "");
    tc_buf_escape(t->out, TC_ESCAPE_TERMINAL, word);
    tc_buf_add(t->out, t->color ? "\033[0m" : "");
    tc_buf_format(t->out, "%*s", pad > 0 ? pad : 0, "");
}

static void add_labelled(struct table *t, const char *label, const char *folder, const char *text)
{
    if (!text)
        return;
    tc_buf_add(t->out, "    ");
    add_painted(t, "\033[2m", label, 10);
    tc_buf_add(t->out, " ");
    tc_buf_escape(t->out, TC_ESCAPE_TERMINAL, folder);
    tc_buf_add(t->out, *folder ? "/" : "");
    tc_buf_escape(t->out, TC_ESCAPE_TERMINAL, text);
    tc_buf_add(t->out, "\n");
}

static void add_run(struct table *t, uint32_t at, const struct tc_gate_run *run)
{
    const json_t *remark;
    size_t i;
    const char *dir = run->dir ? run->dir : "";
    add_labelled(t, run->finding ? run->finding : "", "", run->text);
    add_labelled(t, "because", "", run->because);
    add_labelled(t, "first bad", "", run->first_bad);
    json_array_foreach(t->result->cases[at].remarks, i, remark)
    {
        if (tc_gate_is_reason(remark))
            add_labelled(t, tc_json_string(remark, "kind"), "", tc_json_string(remark, "text"));
    }
    add_labelled(t, "evidence", dir, run->evidence);
    add_labelled(t, "report", dir, run->dir ? "report.html" : NULL);
    add_labelled(t, "repeat", "", run->repeat);
}

static bool has_verdict(const struct tc_gate_result *r, uint32_t run, uint32_t at, enum tc_gate_verdict verdict)
{
    return r->runs[run].at == at && !r->runs[run].is_repeated && r->runs[run].verdict == verdict;
}

/* "also       seeds 0x00000002, 0x00000003": further runs of the case's verdict, after the one that was shown. */
static void add_other_seeds(struct table *t, uint32_t at, const struct tc_gate_run *shown)
{
    const struct tc_gate_result *r = t->result;
    struct tc_buf seeds = {0};
    uint32_t count = 0;
    for (uint32_t i = 0; i < r->run_count; i++) {
        if (!has_verdict(r, i, at, r->cases[at].verdict) || &r->runs[i] == shown || ++count > SEEDS_SHOWN)
            continue;
        tc_buf_format(&seeds, "%s0x%08llx", count > 1 ? ", " : "seed ", (unsigned long long)r->runs[i].seed);
    }
    if (count > SEEDS_SHOWN)
        tc_buf_format(&seeds, " and %u more", count - SEEDS_SHOWN);
    add_labelled(t, "also", "", count > 0 ? tc_buf_get(&seeds) : NULL);
    tc_buf_free(&seeds);
}

/* A case that did not simply pass, with its first run of that verdict. */
static void add_case(struct table *t, uint32_t at)
{
    const struct tc_gate_case *c = &t->result->cases[at];
    const struct tc_gate_run *run = tc_gate_decisive(t->result, at);
    tc_buf_add(t->out, "  ");
    add_painted(t, choose_color(c->verdict), tc_gate_verdict_name(c->verdict), 13);
    tc_buf_escape(t->out, TC_ESCAPE_TERMINAL, c->name);
    tc_buf_add(t->out, "\n");
    if (!run)
        return;
    add_run(t, at, run);
    add_other_seeds(t, at, run);
}

/* "passed        correct, silent-leader, …", folded. `why`: behind the names, or NULL. */
static void add_names(struct table *t, enum tc_gate_verdict verdict, const char *why)
{
    size_t column = 0;
    if (tc_gate_count(t->result, verdict) == 0)
        return;
    tc_buf_add(t->out, "  ");
    add_painted(t, choose_color(verdict), tc_gate_verdict_name(verdict), 13);
    for (uint32_t i = 0; i < t->result->case_count; i++) {
        const struct tc_gate_case *c = &t->result->cases[i];
        const size_t len = strlen(c->name) + 2;
        if (c->verdict != verdict)
            continue;
        const bool is_folded = column > 0 && column + len > LINE_COLUMNS;
        tc_buf_add(t->out, is_folded ? ",\n               " : column > 0 ? ", " : "");
        column = (is_folded ? 0 : column) + len;
        tc_buf_escape(t->out, TC_ESCAPE_TERMINAL, c->name);
    }
    if (why)
        tc_buf_format(t->out, "\n               %s", why);
    tc_buf_add(t->out, "\n");
}

static void add_remarks(struct table *t)
{
    json_t *groups = tc_gate_group_remarks(t->result);
    const json_t *group;
    size_t i;
    json_array_foreach(groups, i, group)
    {
        tc_buf_format(t->out, "  %-12s ", tc_json_string(group, "kind"));
        tc_buf_escape(t->out, TC_ESCAPE_TERMINAL, tc_json_string(group, "text"));
        tc_buf_add(t->out, " · ");
        tc_buf_escape(t->out, TC_ESCAPE_TERMINAL, tc_json_string(group, "cases"));
        tc_buf_add(t->out, "\n");
    }
    json_decref(groups);
}

/* "14 cases: 1 violated, 13 passed" */
static void add_sums(struct table *t)
{
    const char *before = ": ";
    tc_buf_format(t->out, "%u case%s", t->result->case_count, t->result->case_count == 1 ? "" : "s");
    for (int verdict = TC_GATE_VERDICTS - 1; verdict >= 0; verdict--) {
        const uint32_t count = tc_gate_count(t->result, (enum tc_gate_verdict)verdict);
        if (count == 0)
            continue;
        tc_buf_format(t->out, "%s%u %s", before, count, tc_gate_verdict_name((enum tc_gate_verdict)verdict));
        before = ", ";
    }
    const uint32_t unjudged = tc_gate_count_remarks(t->result, TC_GATE_UNJUDGED);
    if (unjudged > 0)
        tc_buf_format(t->out, "; %u threshold%s not judged", unjudged, unjudged == 1 ? "" : "s");
}

void tc_gate_terminal(const struct tc_gate_result *r, bool color, struct tc_buf *out)
{
    struct table t = {.result = r, .out = out, .color = color};
    const int exit_code = tc_gate_exit_code(r);
    tc_buf_add(out, "\n");
    for (int verdict = TC_GATE_VERDICTS - 1; verdict > TC_GATE_PASSED; verdict--) {
        if (verdict == TC_GATE_NOT_RUN)
            add_names(&t, TC_GATE_NOT_RUN, r->missing);
        for (uint32_t i = 0; i < r->case_count; i++)
            if ((int)r->cases[i].verdict == verdict && verdict != TC_GATE_NOT_RUN)
                add_case(&t, i);
    }
    add_names(&t, TC_GATE_PASSED, NULL);
    add_remarks(&t);
    for (uint32_t i = 0; i < r->note_count; i++) {
        tc_buf_add(out, "  note         ");
        tc_buf_escape(out, TC_ESCAPE_TERMINAL, r->notes[i]);
        tc_buf_add(out, "\n");
    }
    if (tc_gate_why(r))
        tc_buf_format(out, "  note         %s\n", tc_gate_why(r));
    tc_buf_add(out, "\n");
    if (tc_gate_total(r) == TC_GATE_SKIPPED && !r->interrupted)
        add_painted(&t, choose_color(TC_GATE_SKIPPED), "SKIPPED", 4);
    else
        add_painted(&t, exit_code == 0 ? "\033[1;32m" : "\033[1;31m", exit_code == 0 ? "PASS" : "FAIL", 4);
    tc_buf_format(out, "  %.0f s   ", r->seconds);
    if (exit_code != 0)
        tc_buf_format(out, "exit %d   ", exit_code);
    add_sums(&t);
    tc_buf_add(out, "   ");
    tc_buf_escape(out, TC_ESCAPE_TERMINAL, r->dir);
    tc_buf_add(out, "/junit.xml\n");
}
