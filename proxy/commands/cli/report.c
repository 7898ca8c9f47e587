/* turncoat report: regenerates the plots and pages of stored results, and merges the shards of a command. */
#include "command.h"
#include "runner.h"

#include "proxy/base/files/files.h"
#include "proxy/runner/verdict.h"
#include "proxy/runner/work/runner.h"
#include "reports/page/report.h"
#include "reports/result/result.h"
#include "reports/result_read.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define SHARDS_MAX 4096

/* The directory of a result: of a run, a hunt or a shard. */
struct shard {
    char dir[512];
    dev_t device; /* with `file`: identifies the directory, because it may have several names */
    ino_t file;
};

/* In the order of the operands; those below one operand are sorted by name. */
struct shards {
    struct shard *list;
    size_t count;
};

/* Whether the directory was added already: out/hunt-NAME/… names each shard twice, by its directory and by the link to
 * the latest. */
static bool has_shard(const struct shards *s, const struct shard *shard)
{
    for (size_t i = 0; i < s->count; i++)
        if (s->list[i].device == shard->device && s->list[i].file == shard->file)
            return true;
    return false;
}

static int add_shard(struct shards *s, const char *parent, const char *name, struct tc_error *err)
{
    if (s->count == SHARDS_MAX)
        return tc_error_set(err, TC_ELIMIT, "more than %d directories", SHARDS_MAX);
    struct shard *shard = &s->list[s->count];
    struct stat is;
    if ((size_t)snprintf(shard->dir, sizeof shard->dir, "%s%s%s", parent, *parent ? "/" : "", name) >=
        sizeof shard->dir)
        return tc_error_set(err, TC_EUSAGE, "%s/%s: the path is too long", parent, name);
    if (stat(shard->dir, &is) != 0)
        return tc_error_set(err, TC_EIO, "%s: %s", shard->dir, strerror(errno));
    shard->device = is.st_dev;
    shard->file = is.st_ino;
    s->count += !has_shard(s, shard);
    return 0;
}

static int compare_shards(const void *a, const void *b)
{
    return strcmp(((const struct shard *)a)->dir, ((const struct shard *)b)->dir);
}

static bool has_file(const char *dir, const char *name)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%s", dir, name);
    return access(path, F_OK) == 0;
}

/* A command that was killed has only its ledger. */
static bool has_result(const char *dir)
{
    return has_file(dir, "result.json") || has_file(dir, TC_TESTS_FILE);
}

/* The name TIME-SEED… to which the link points, or else its own: a copy may have turned it into a directory. */
static const char *follow_link(const char *dir, const char *name, char target[static NAME_MAX + 1])
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%s", dir, name);
    const ssize_t len = readlink(path, target, NAME_MAX);
    target[len > 0 ? len : 0] = '\0';
    return len > 0 && !strchr(target, '/') ? target : name;
}

/* Adds the results below OUT/NAME: DIR/latest-shard-I-of-N of each shard, and DIR/latest unless a shard is newer. */
static int add_results_below(struct shards *s, const char *dir, struct tc_error *err)
{
    char path[PATH_MAX], latest[NAME_MAX + 1], target[NAME_MAX + 1];
    const size_t before = s->count;
    bool has_shards = false, has_newer = false;
    int status = 0;
    TC_AUTO_DIR list = opendir(dir);
    if (!list)
        return tc_error_set(err, errno == ENOENT ? TC_ENOT_FOUND : TC_EIO, "%s: %s", dir, strerror(errno));
    (void)follow_link(dir, "latest", latest);
    for (struct dirent *entry; status == 0 && (entry = readdir(list));) {
        if (strncmp(entry->d_name, "latest-shard-", 13) != 0 || strchr(entry->d_name, '.'))
            continue;
        const char *name = follow_link(dir, entry->d_name, target);
        status = add_shard(s, dir, name, err);
        has_shards = true;
        has_newer |= strncmp(name, latest, strcspn(name, "-")) > 0;
    }
    qsort(s->list + before, s->count - before, sizeof *s->list, compare_shards);
    snprintf(path, sizeof path, "%s/latest", dir);
    if (status == 0 && !has_newer && has_result(path))
        return add_shard(s, dir, "latest", err);
    if (!has_shards)
        return tc_error_set(err, TC_ENOT_FOUND,
                            "%s: expected a run or hunt, found neither result.json nor latest nor latest-shard-…", dir);
    return status;
}

/* The user may have copied a result beside a page or a JUnit file of another program. Each release's pages have this
 * policy, and a JUnit file beside such a page is turncoat's. */
int tc_command_open_result(const char *dir, struct tc_error *err)
{
    char page[PATH_MAX];
    snprintf(page, sizeof page, "%s/report.html", dir);
    if (tc_runner_reopen(dir, err) < 0)
        return TC_EUSAGE;
    if (access(page, F_OK) == 0)
        return tc_files_check(dir, "report.html", "\"Content-Security-Policy\" content=\"default-src 'none'; ", err);
    return tc_files_check(dir, "junit.xml", "<testsuites name=\"turncoat", err);
}

/* Returns the exit code of a gate or a hunt, and 0 for the others. */
static int render_result(const struct tc_arguments *a, const char *dir, struct tc_error *err)
{
    json_auto_t *result = tc_command_open_result(dir, err) == 0 ? tc_result_read(dir, err) : NULL;
    if (!result)
        return err->code;
    const bool has_verdict = tc_json_has(result, "gate") || tc_json_has(result, "hunt");
    const char *junit = a->values[TC_OPTION_JUNIT];
    const int status =
        tc_result_has_tests(result) ? tc_result_render(result, dir, junit, err) : tc_report_render(dir, err);
    if (status < 0)
        return status;
    if (!has_verdict) {
        printf("report %s/report.html\n", dir);
        return 0;
    }
    tc_result_show(result, dir, tc_command_has_color(a), tc_arguments_has(a, TC_OPTION_VERBOSE));
    return tc_result_exit_code(result);
}

/* A SINGLE ledger is merged alone: it is that of a killed command, or of the shard 0/1. */
enum part { WHOLE, SINGLE, SHARD };

/* A shard of an older version has no ledger. Alone it is shown as it is. */
static enum part classify(const char *dir, bool is_alone)
{
    json_auto_t *head = tc_test_ledger_read_head(dir);
    json_auto_t *result = head || is_alone ? NULL : tc_result_read(dir, &(struct tc_error){0});
    if (tc_json_integer(head, "shards") > 1 ||
        (tc_json_integer(result, "shards") > 1 && !tc_json_integer(result, "shards_merged")))
        return SHARD;
    return tc_json_true(head, "is_shard") || (head && !has_file(dir, "result.json")) ? SINGLE : WHOLE;
}

/* Returns the worst exit code. */
static int report_results(const struct tc_arguments *a, const struct shards *s, struct tc_error *err)
{
    static const char *shards[SHARDS_MAX];
    size_t count = 0;
    struct tc_parts parts = {0};
    int status = 0;
    for (size_t i = 0; status >= 0 && i < s->count; i++) {
        const char *dir = s->list[i].dir;
        const enum part part = classify(dir, s->count == 1);
        if (part == SHARD)
            shards[count++] = dir;
        else
            status = part == SINGLE ? tc_command_merge_tests(a, &dir, 1, err) : render_result(a, dir, err);
        tc_parts_add_exit(&parts, status);
    }
    if (status >= 0 && count > 0)
        status = tc_command_merge_tests(a, shards, count, err);
    tc_parts_add_exit(&parts, status);
    return status < 0 ? status : tc_parts_exit_code(&parts);
}

int tc_command_report(const struct tc_arguments *a, struct tc_error *err)
{
    if (a->operand_count == 0)
        return tc_error_set(err, TC_EUSAGE,
                            "'turncoat report' needs a run directory, e.g. out/equivocate-half/latest, or the "
                            "directories of a command's shards");
    struct shards s = {.list = calloc(SHARDS_MAX, sizeof *s.list)};
    int status = s.list ? 0 : tc_error_set(err, TC_EMEMORY, "no memory for the names of directories");
    for (size_t i = 0; status == 0 && i < a->operand_count; i++)
        status = has_result(a->operands[i]) ? add_shard(&s, "", a->operands[i], err)
                                            : add_results_below(&s, a->operands[i], err);
    if (status == 0)
        status = report_results(a, &s, err);
    free(s.list);
    return status;
}
