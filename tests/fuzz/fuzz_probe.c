/* Arbitrary bytes as the files that `turncoat probe` and `turncoat report` read. The first line is a result.json, of a
 * run and of a probe; the others are the run's observations.jsonl. */
#define _GNU_SOURCE
#include "proxy/runner/sources/probe/probe.h"
#include "reports/document/write.h"
#include "reports/out.h"
#include "reports/result/probe.h"
#include "reports/result/result.h"
#include "reports/result_read.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void render_result(json_t *result)
{
    struct tc_buf out = {0};
    tc_result_add_text(result, "out", true, true, &out);
    tc_result_add_text(result, "out", true, false, &out);
    tc_result_add_file(result, "", TC_PAGE, &out);
    tc_result_add_file(result, "out", TC_JUNIT, &out);
    (void)tc_probe_judge(result, 0);
    tc_buf_free(&out);
}

static void write_part(const char *dir, const char *name, const uint8_t *data, size_t size)
{
    struct tc_buf text = {0};
    struct tc_error ignored = {0};
    tc_buf_bytes(&text, (const char *)data, size);
    (void)tc_out_file(dir, name, &text, &ignored);
    tc_buf_free(&text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char dir[] = "/tmp/tc-fuzz-probe-XXXXXX";
    const uint8_t *end = size > 0 ? memchr(data, '\n', size) : NULL;
    if (!end || !mkdtemp(dir))
        return 0;
    const size_t first = (size_t)(end - data);
    write_part(dir, "result.json", data, first);
    write_part(dir, "observations.jsonl", end, size - first);
    const struct tc_job_run run = {.result = tc_result_read(dir, &(struct tc_error){0})};
    json_auto_t *outcome = tc_probe_read_answers(dir, &run);
    json_decref(run.result);
    tc_files_discard(dir);
    json_t *result = json_loadb((const char *)data, first, 0, NULL);
    if (json_is_object(result)) {
        if (!tc_result_has_tests(result))
            json_object_set(result, "questions", json_object_get(outcome, "answers"));
        render_result(result);
    }
    json_decref(result);
    return 0;
}
