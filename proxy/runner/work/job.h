/* What a batch can do in its worker. A worker is a fork of the command that does one batch, so it may change any global
 * state, and need not free anything. Only the outcome that it returns reaches its source. */
#ifndef TC_RUNNER_JOB_H
#define TC_RUNNER_JOB_H

#include "proxy/base/error.h"

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

struct tc_run_request;

/* The command line's part of the runner. *Words* are a JSON array of texts without the program's name, such as
 * ["run", "silent-leader", "--seed", "1"]. */
struct tc_host {
    /* Makes the single run of these words, as `turncoat run` would. Returns its exit code, and prints its error. */
    int (*run)(const json_t *words);
    /* Reads the files of such words, and fills in their request for tc_run, with its header. What the request points to
     * is static, may be changed, and is valid until the next call. Errors of the options and files. */
    int (*load)(const json_t *words, struct tc_run_request *request, struct tc_error *err);
    /* The spec of the source that makes the tests of these words (source.h). NULL: errors as of `load`. */
    json_t *(*describe)(const json_t *words, struct tc_error *err);
};

struct tc_job {
    const json_t *tests, *hints; /* of the batch */
    const json_t *spec;          /* of its source */
    const char *dir;             /* of its source */
    const char *out_dir;         /* that of --out */
    uint64_t left_ns;            /* of its budget, at its start; TC_NEVER_NS: it has none */
    const struct tc_host *host;  /* only for job.c, which supplies withheld values */
    const json_t *withheld;
};

/* Does a batch. Returns its outcome, which is an object, or NULL with the reason. The outcome goes into the ledger, so
 * keep it small, and free of secrets. If it has the member `dir`, that is a directory below `dir` or `out_dir` of the
 * job. Name other files relative to it, because a shard may be moved before it is merged. */
typedef json_t *tc_work_fn(const struct tc_job *job, struct tc_error *err);

struct tc_job_run {
    int exit_code;
    json_t *result;                /* its result.json; NULL: it has none */
    char error[TC_ERROR_TEXT_MAX]; /* all lines of the error that ended it, or why it has no result; "": neither */
};

/* Makes a run in the directory `dir`, after removing what a killed command has left there. */
void tc_job_run(const struct tc_job *job, const json_t *words, const char *dir, struct tc_job_run *out);
/* As `load` of the host, for a job that calls tc_run itself. The request extends the job's time limit where needed. */
int tc_job_load(const struct tc_job *job, const json_t *words, struct tc_run_request *request, struct tc_error *err);
/* As `describe` of the host. */
json_t *tc_job_describe(const struct tc_job *job, const json_t *words, struct tc_error *err);

/* A worker that is asked to stop dies at once, unless it is in a run, which then ends with 130. After this call it
 * stays alive, and must itself ask tc_job_is_stopped between its runs. */
void tc_job_catch_stop(void);
bool tc_job_is_stopped(void);
/* A heartbeat: the batch's `limit_ns` counts from now. */
void tc_job_beat(void);

/* Appends an option to words. A value of NULL makes it a flag. */
void tc_argv_add(json_t *words, const char *option, const char *value);
/* The same with a number in the form of a seed. */
void tc_argv_add_seed(json_t *words, uint64_t seed);
/* Writes "turncoat" and the words as a line for a shell. */
void tc_argv_write(const json_t *words, char *line, size_t size);

#endif
