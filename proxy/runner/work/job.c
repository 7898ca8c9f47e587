#include "job.h"

#include "pool.h"

#include "proxy/base/files/files.h"
#include "proxy/base/shell.h"
#include "proxy/run/run.h"
#include "reports/failure.h"
#include "reports/result_read.h"

#include <dirent.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

void tc_argv_add(json_t *words, const char *option, const char *value)
{
    json_array_append_new(words, json_string_nocheck(option));
    if (value)
        json_array_append_new(words, json_string_nocheck(value));
}

void tc_argv_add_seed(json_t *words, uint64_t seed)
{
    char text[24];
    (void)snprintf(text, sizeof text, "0x%" PRIx64, seed);
    tc_argv_add(words, "--seed", text);
}

void tc_argv_write(const json_t *words, char *line, size_t size)
{
    (void)snprintf(line, size, "turncoat");
    for (size_t i = 0; i < json_array_size(words); i++)
        tc_shell_add(line, size, json_string_value(json_array_get(words, i)));
}

/* The words with their secret values. */
static json_t *reveal_words(const struct tc_job *job, const json_t *words)
{
    json_t *revealed = json_array();
    for (size_t i = 0; i < json_array_size(words); i++) {
        json_t *word = json_array_get(words, i), *secret = json_object_get(job->withheld, json_string_value(word));
        json_array_append(revealed, secret ? secret : word);
    }
    return revealed;
}

/* Whether the directory has more than its mark. Removing a new one would free its name for another worker. */
static bool has_files(const char *dir)
{
    size_t count = 0;
    TC_AUTO_DIR list = opendir(dir);
    for (const struct dirent *entry; list && (entry = readdir(list));)
        count += strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0 &&
                 strcmp(entry->d_name, TC_FILES_MARK) != 0;
    return count > 0;
}

void tc_job_run(const struct tc_job *job, const json_t *words, const char *dir, struct tc_job_run *out)
{
    struct tc_error unread = {0};
    json_t *revealed = reveal_words(job, words);
    tc_argv_add(revealed, "--run-dir", dir);
    if (has_files(dir))
        (void)tc_files_remove(dir, (const char *const[]){TC_FILES_GATE, TC_FILES_KNOWN, NULL});
    tc_failure_take(out->error); /* that of an earlier run */
    out->exit_code = job->host->run(revealed);
    out->result = tc_result_read(dir, &unread);
    tc_failure_take(out->error);
    if (!out->error[0] && !out->result)
        (void)snprintf(out->error, sizeof out->error, "%s", unread.text);
}

int tc_job_load(const struct tc_job *job, const json_t *words, struct tc_run_request *request, struct tc_error *err)
{
    const int status = job->host->load(reveal_words(job, words), request, err);
    request->extend = tc_worker_extend;
    return status;
}

json_t *tc_job_describe(const struct tc_job *job, const json_t *words, struct tc_error *err)
{
    return job->host->describe(reveal_words(job, words), err);
}
