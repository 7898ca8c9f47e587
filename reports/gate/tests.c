/* The cases of a gate as tests. A case that fails the gate is a failed test, whatever the reason, so that junit.xml is
 * green exactly if the gate is. Names have no seeds. */
#include "document.h"

#include "untested.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define RUNS_SHOWN 5 /* failed runs of one case whose text is in the file */

static bool is_failed_run(const struct tc_gate_run *run, uint32_t at)
{
    return run->at == at && !run->is_repeated && tc_gate_fails(run->verdict);
}

static void add_run(struct tc_doc *test, const struct tc_gate_run *run)
{
    tc_doc_case_line(test, "", run->finding);
    tc_doc_case_line(test, "", run->text);
    tc_doc_case_line(test, "what changed: ", tc_buf_get(&run->summary.changed));
    tc_doc_case_line(test, "if intended: ", tc_buf_get(&run->summary.intended));
    tc_doc_case_line(test, "nearest: ", run->nearest);
    tc_doc_case_line(test, "because ", run->because);
    tc_doc_case_line(test, "evidence: ", run->evidence);
    tc_doc_case_line(test, "first bad fault ", run->first_bad);
    if (run->exit_code >= 0)
        tc_doc_addf(test, TC_DOC_PARAGRAPH, "seed: 0x%08" PRIx64, run->seed);
    tc_doc_case_line(test, "repeat: ", run->repeat);
}

const char *tc_gate_shorten_path(const char *path)
{
    char here[PATH_MAX];
    const size_t len = getcwd(here, sizeof here) ? strlen(here) : 0;
    return len > 0 && strncmp(path, here, len) == 0 && path[len] == '/' ? path + len + 1 : path;
}

/* GitLab shows attachments of failed tests only, by a path from the project's directory. */
static void attach_pages(struct tc_doc *test, const struct tc_gate_result *r, uint32_t at)
{
    unsigned shown = 0;
    for (uint32_t i = 0; i < r->run_count && shown < RUNS_SHOWN; i++) {
        char path[PATH_MAX];
        if (!is_failed_run(&r->runs[i], at) || !r->runs[i].dir)
            continue;
        shown++;
        snprintf(path, sizeof path, "%s/report.html", tc_gate_shorten_path(r->runs[i].dir));
        tc_doc_attach(test, path);
    }
}

/* Few viewers show the output of a test that passed, so what a pass leaves out is a skipped test as well. */
static void add_remarks(struct tc_doc *suite, struct tc_doc *test, const struct tc_gate_case *c)
{
    struct tc_doc *output = tc_doc_add(test, TC_DOC_OUTPUT, NULL);
    for (size_t i = 0; i < json_array_size(c->remarks); i++) {
        const json_t *remark = json_array_get(c->remarks, i);
        const char *kind = tc_json_string(remark, "kind"), *text = tc_json_string(remark, "text");
        char name[512];
        tc_doc_addf(output, TC_DOC_LISTING, "%s: %s", kind, text);
        if (strcmp(kind, TC_GATE_WAIVED) != 0 && strcmp(kind, TC_GATE_SET_ASIDE) != 0 &&
            strcmp(kind, TC_GATE_UNCOMPARED) != 0 && strcmp(kind, TC_GATE_RECORDED) != 0)
            continue;
        snprintf(name, sizeof name, "%s: %s %s", c->name, tc_json_string(remark, "name"), kind);
        tc_doc_outcome(tc_doc_case(suite, &(struct tc_case){.name = name}), TC_CASE_SKIPPED, NULL, text);
    }
}

static void add_failure(struct tc_doc *test, const struct tc_gate_result *r, uint32_t at)
{
    const enum tc_gate_verdict verdict = r->cases[at].verdict;
    const struct tc_gate_run *first = tc_gate_decisive(r, at);
    const bool is_failure = verdict == TC_GATE_VIOLATED || verdict == TC_GATE_THRESHOLD;
    TC_AUTO(tc_buf) message = {0};
    unsigned shown = 0;
    if (first && first->finding)
        tc_buf_add(&message, first->finding);
    if (first && first->text)
        tc_buf_format(&message, "%s%s", first->finding ? ": " : "", first->text);
    if (message.len == 0)
        tc_buf_add(&message, tc_gate_verdict_name(verdict));
    tc_doc_outcome(test, is_failure ? TC_CASE_FAILED : TC_CASE_ERROR, tc_gate_verdict_name(verdict),
                   tc_buf_get(&message));
    tc_found_show_tests(test, &r->findings, r->cases[at].name);
    for (uint32_t i = 0; i < r->run_count && shown < RUNS_SHOWN; i++) {
        if (!is_failed_run(&r->runs[i], at))
            continue;
        if (shown++ > 0)
            tc_doc_add(test, TC_DOC_GAP, NULL);
        add_run(test, &r->runs[i]);
    }
}

static void add_case(struct tc_doc *suite, const struct tc_gate_result *r, uint32_t at)
{
    const struct tc_gate_case *c = &r->cases[at];
    const struct tc_gate_run *first = tc_gate_decisive(r, at);
    double seconds = 0;
    for (uint32_t i = 0; i < r->run_count; i++)
        seconds += r->runs[i].at == at ? r->runs[i].seconds : 0;
    struct tc_doc *test = tc_doc_case(suite, &(struct tc_case){.name = c->name, .seconds = seconds});
    if (c->verdict == TC_GATE_QUARANTINED)
        tc_doc_outcome(test, TC_CASE_SKIPPED, NULL, first && first->text ? first->text : "in quarantine");
    else if (c->verdict == TC_GATE_KNOWN)
        tc_doc_outcome(test, TC_CASE_SKIPPED, NULL, first && first->text ? first->text : "a known finding");
    else if (c->verdict == TC_GATE_UNTESTED)
        tc_doc_outcome(test, TC_CASE_SKIPPED, NULL, c->need);
    else if (c->verdict != TC_GATE_PASSED)
        add_failure(test, r, at);
    attach_pages(test, r, at);
    add_remarks(suite, test, c);
}

void tc_gate_add_tests(struct tc_doc *root, const struct tc_gate_result *result)
{
    struct tc_doc *suite = tc_doc_suite(root, result->name, result->seconds, result->started);
    for (uint32_t i = 0; i < result->case_count; i++)
        add_case(suite, result, tc_gate_nth(result, i));
    if (tc_gate_why(result)) {
        struct tc_doc *test = tc_doc_case(suite, &(struct tc_case){.name = "anything passed"});
        tc_doc_outcome(test, TC_CASE_ERROR, NULL, tc_gate_why(result));
    }
    struct tc_doc *output = tc_doc_add(suite, TC_DOC_OUTPUT, NULL);
    tc_found_show_tests(output, &result->findings, NULL);
    tc_doc_case_line(output, "to accept: ", tc_buf_get(&result->accept));
    for (uint32_t i = 0; i < result->note_count; i++)
        tc_doc_case_line(output, "note: ", result->notes[i]);
    for (size_t i = 0; i < json_array_size(result->untested); i++) {
        TC_AUTO(tc_buf) text = {0};
        tc_untested_add_sentence(json_array_get(result->untested, i), &text);
        tc_doc_case_line(output, TC_GATE_GAP ": ", tc_buf_get(&text));
    }
}
