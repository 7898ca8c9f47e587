/* From a result to its view, and from there to files and the terminal. */
#include "view.h"

#include "proxy/base/files/files.h"
#include "reports/out.h"
#include "reports/page/found_run.h"
#include "reports/screen.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#define REASONS_MAX 24u /* tests of a result that a gate explains; the result's own page has all */

static const struct tc_result_kind *find_kind(const json_t *result)
{
    static const struct tc_result_kind *const kinds[] = {&tc_result_hunt, &tc_result_gate, &tc_result_probe,
                                                         &tc_result_sweep};
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++)
        if (tc_json_has(result, kinds[i]->key))
            return kinds[i];
    return NULL;
}

bool tc_result_has_tests(const json_t *result)
{
    return find_kind(result) != NULL;
}

int tc_result_exit_code(const json_t *result)
{
    static const struct {
        const char *verdict;
        int code;
    } codes[] = {{"passed", 0},       {"holds", 0},   {"violated", 1}, {"threshold", 2},
                 {"inconclusive", 3}, {"not run", 3}, {"skipped", 77}, {"interrupted", 130}};
    if (json_is_integer(json_object_get(result, "exit")))
        return (int)tc_json_integer(result, "exit");
    for (size_t i = 0; i < sizeof codes / sizeof *codes; i++)
        if (tc_json_is(result, "verdict", codes[i].verdict))
            return codes[i].code;
    return json_array_size(json_object_get(result, "violations")) > 0 ? 1 : tc_error_exit(TC_EINTERNAL);
}

void tc_result_list_findings(const json_t *result, const char *dir, struct tc_found_list *list)
{
    const struct tc_result_kind *kind = find_kind(result);
    if (!kind)
        tc_found_of_run(result, dir, list);
    else if (kind->list_findings)
        kind->list_findings(result, dir, list);
}

/* Says which part of the command's work the result lacks. */
static void add_extent(const json_t *result, struct tc_summary *s)
{
    const long long shards = tc_json_integer(result, "shards"), merged = tc_json_integer(result, "shards_merged");
    const char *missing = tc_json_string(result, "missing");
    if (!strstr(tc_buf_get(&s->happened), missing))
        tc_buf_format(tc_summary_entry(&s->notices), "Runs may be missing, because %s.", missing);
    if (merged > 0 && merged < shards)
        tc_buf_format(tc_summary_entry(&s->notices), "This report has only %lld of the %lld shards.", merged, shards);
    else if (merged == 0 && shards > 1)
        tc_buf_format(tc_summary_entry(&s->notes), "This is only the shard %lld/%lld. 'turncoat report' merges all.",
                      (long long)tc_json_integer(result, "shard"), shards);
}

void tc_result_summarise(const json_t *result, const char *dir, struct tc_summary *summary)
{
    const struct tc_result_kind *kind = find_kind(result);
    if (!kind) {
        tc_summary_of_run(summary, result);
        return;
    }
    summary->outcome = tc_summary_outcome(tc_result_exit_code(result));
    summary->names = tc_names_of(result);
    tc_result_list_findings(result, dir, &summary->findings);
    tc_found_sort(&summary->findings);
    kind->summarise(result, dir, summary);
    add_extent(result, summary);
}

void tc_result_store_summary(json_t *run, const struct tc_summary *s)
{
    json_t *stored = json_object();
    tc_json_set_text(stored, "outcome", tc_summary_word(s->outcome));
    tc_json_set_text(stored, "headline", tc_buf_get(&s->headline));
    tc_json_set_text(stored, "nearest", tc_buf_get(&s->nearest));
    tc_json_set_text(stored, "happened", tc_buf_get(&s->happened));
    tc_json_set_text(stored, "means", tc_buf_get(&s->means));
    tc_json_set_text(stored, "check", tc_buf_get(&s->check));
    tc_json_set_text(stored, "also", tc_buf_get(&s->also));
    tc_json_set_text(stored, "notes", tc_buf_get(&s->notes));
    tc_json_set(run, "summary", stored);
    tc_json_set_text(run, "changed", tc_buf_get(&s->changed));
    tc_json_set_text(run, "update", tc_buf_get(&s->intended));
}

/* ---- the view ---- */

static struct tc_view open_view(const json_t *result, const char *dir)
{
    struct tc_view view = {.kind = find_kind(result), .result = result, .dir = dir, .tests = json_array()};
    assert(view.kind);
    tc_result_summarise(result, dir, &view.summary);
    view.kind->list_tests(&view);
    TC_JSON_EACH (note, json_object_get(result, "notes"))
        if (json_is_string(note))
            tc_remark_add(&view.remarks, TC_REMARK_NOTE, NULL, "%s", json_string_value(note));
    return view;
}

static void tc_view_free(struct tc_view *view)
{
    tc_summary_free(&view->summary);
    json_decref(view->tests);
    json_decref(view->remarks);
    json_decref(view->plots);
}

/* JUnit and CI are green only if the command is, so a test stands for a failure that no other test shows. */
static void add_last_test(struct tc_view *view)
{
    const int code = tc_result_exit_code(view->result);
    const char *missing = tc_json_string(view->result, "missing");
    if (code == 0 || tc_rows_fail(view->tests))
        return;
    const bool is_empty = tc_summary_outcome(code) == TC_SUMMARY_INCONCLUSIVE && !*missing;
    json_t *test = tc_row_add(view, "%s", is_empty ? "anything passed" : "all tests were made");
    tc_row_add_run(test, tc_row_make_run(is_empty ? TC_ROW_INCONCLUSIVE : TC_ROW_NOT_RUN,
                                         *missing ? missing : tc_buf_get(&view->summary.headline)));
}

static void describe_files(struct tc_document *document, struct tc_view *view)
{
    tc_view_describe(document, view, true);
    add_last_test(view);
    tc_rows_add_suite(&document->_root, view);
}

/* Returns the first error, and leaves its text in `err`. */
static int keep_error(int status, int next, const struct tc_error *why, struct tc_error *err)
{
    return status == 0 && next < 0 ? tc_error_set(err, next, "%s", why->text) : status;
}

int tc_result_render(const json_t *result, const char *dir, const char *junit, struct tc_error *err)
{
    TC_AUTO(tc_view) view = open_view(result, dir);
    TC_AUTO(tc_buf) tests = {0};
    struct tc_document document;
    struct tc_error why = {0};
    int status = view.kind->write_files ? view.kind->write_files(&view, err) : 0;
    describe_files(&document, &view);
    tc_doc_junit(&document, &tests);
    status = keep_error(status, tc_out_file(dir, "junit.xml", &tests, &why), &why, err);
    status = keep_error(status, tc_doc_save(&document, TC_PAGE, dir, &why), &why, err);
    if (junit)
        status = keep_error(status, tc_files_replace(junit, tc_buf_get(&tests), tests.len, &why), &why, err);
    tc_doc_free(&document);
    return status;
}

int tc_result_save(const json_t *result, const char *dir, const char *junit, struct tc_error *err)
{
    struct tc_error why = {0};
    const int status = tc_json_save(dir, "result.json", result, err);
    return result ? keep_error(status, tc_result_render(result, dir, junit, &why), &why, err) : status;
}

void tc_result_add_file(const json_t *result, const char *dir, enum tc_format format, struct tc_buf *out)
{
    TC_AUTO(tc_view) view = open_view(result, dir);
    struct tc_document document;
    assert(format == TC_PAGE || format == TC_JUNIT);
    describe_files(&document, &view);
    (format == TC_PAGE ? tc_doc_page : tc_doc_junit)(&document, out);
    tc_doc_free(&document);
}

void tc_result_add_text(const json_t *result, const char *dir, bool color, bool verbose, struct tc_buf *out)
{
    TC_AUTO(tc_view) view = open_view(result, dir);
    struct tc_document document;
    if (verbose) { /* the remarks have these in full */
        tc_buf_free(&view.summary.untested);
        tc_buf_free(&view.summary.warnings);
    }
    tc_view_describe(&document, &view, verbose);
    tc_doc_terminal(&document, color, out);
    tc_doc_free(&document);
}

void tc_result_show(const json_t *result, const char *dir, bool color, bool verbose)
{
    TC_AUTO(tc_buf) text = {0};
    tc_result_add_text(result, dir, color, verbose, &text);
    if (text.failed)
        (void)fputs("turncoat: no memory to print the result\n", stderr);
    else
        tc_screen_painted(tc_buf_get(&text));
}

void tc_result_show_ci(const json_t *result, const char *dir)
{
    TC_AUTO(tc_view) view = open_view(result, dir);
    add_last_test(&view);
    tc_rows_show_ci(&view);
}

static void add_reasons(json_t **remarks, const json_t *test)
{
    TC_JSON_EACH (run, json_object_get(test, "results")) {
        const char *cause = tc_json_string(json_object_get(run, "facts"), "cause");
        const char *kind = tc_row_outcome(run) == TC_SUMMARY_FAILED ? TC_REMARK_BROKEN : TC_REMARK_OPEN;
        TC_AUTO(tc_buf) text = {0};
        if (!tc_row_fails(run))
            continue;
        tc_row_add_message(run, &text);
        json_t *remark = tc_remark_add(remarks, kind, json_string_value(json_object_get(test, "part")), "%s%s%s",
                                       tc_buf_get(&text), *cause ? "; " : "", cause);
        tc_json_set_text(remark, "id", tc_json_string(run, "id"));
    }
}

json_t *tc_result_list_remarks(const json_t *result, const char *dir)
{
    TC_AUTO(tc_view) view = open_view(result, dir);
    json_t *remarks = json_array();
    size_t explained = 0;
    for (int verdict = TC_ROW_VIOLATED; verdict >= TC_ROW_SKIPPED; verdict--)
        for (size_t i = 0; verdict != TC_ROW_NOT_RUN && i < json_array_size(view.tests); i++)
            if ((int)tc_row_verdict(json_array_get(view.tests, i)) == verdict && explained++ < REASONS_MAX)
                add_reasons(&remarks, json_array_get(view.tests, i));
    json_array_extend(remarks, view.remarks);
    return remarks;
}
