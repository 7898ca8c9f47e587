/* turncoat report: regenerates the plots and pages of runs and hunts, and merges the shards of a hunt into one result.
 */
#include "command.h"

#include "proxy/commands/hunt/result.h"
#include "proxy/run/run.h"
#include "reports/out.h"
#include "reports/page/report.h"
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

static bool has_result(const char *dir)
{
    char path[700];
    snprintf(path, sizeof path, "%s/result.json", dir);
    return access(path, F_OK) == 0;
}

/* Adds DIR/latest, for DIR = OUT/NAME of a run or of a hunt without shards. */
static int add_latest_result(struct shards *s, const char *dir, struct tc_error *err)
{
    char latest[600];
    snprintf(latest, sizeof latest, "%s/latest", dir);
    return has_result(latest)
               ? add_shard(s, dir, "latest", err)
               : tc_error_set(err, TC_ENOT_FOUND,
                              "%s: expected a run or hunt, found neither result.json nor latest nor latest-shard-…",
                              dir);
}

/* Adds the results below a directory without a result of its own: DIR/latest-shard-I-of-N of each shard, or else
 * DIR/latest. */
static int add_results_below(struct shards *s, const char *dir, struct tc_error *err)
{
    const size_t before = s->count;
    int status = 0;
    DIR *list = opendir(dir);
    if (!list)
        return tc_error_set(err, errno == ENOENT ? TC_ENOT_FOUND : TC_EIO, "%s: %s", dir, strerror(errno));
    for (struct dirent *entry; status == 0 && (entry = readdir(list));)
        if (strncmp(entry->d_name, "latest-shard-", 13) == 0 && !strchr(entry->d_name, '.'))
            status = add_shard(s, dir, entry->d_name, err);
    closedir(list);
    if (status == 0 && s->count == before)
        status = add_latest_result(s, dir, err);
    qsort(s->list + before, s->count - before, sizeof *s->list, compare_shards);
    return status;
}

static int report_hunt_result(const struct tc_arguments *a, const struct tc_hunt_result *result, const char *dir,
                              struct tc_error *err)
{
    json_auto_t *json = tc_hunt_json(result);
    if (!json)
        return tc_error_set(err, TC_EMEMORY, "no memory for the result of the hunt");
    const int status = tc_result_render(json, dir, NULL, err);
    if (status == 0)
        tc_result_show(json, dir, false, tc_arguments_has(a, TC_OPTION_VERBOSE));
    return status < 0 ? status : tc_hunt_exit_code(result);
}

/* The user may have copied a result beside a page or a JUnit file of another program. Each release's pages have this
 * policy, and a JUnit file beside such a page is turncoat's. */
int tc_command_open_result(const char *dir, struct tc_error *err)
{
    static const char *const names[] = {"report.html", "junit.xml", "plots", NULL};
    char page[PATH_MAX];
    snprintf(page, sizeof page, "%s/report.html", dir);
    if (tc_files_reopen(dir, names, err) < 0)
        return TC_EUSAGE;
    if (access(page, F_OK) == 0)
        return tc_files_check(dir, "report.html", "\"Content-Security-Policy\" content=\"default-src 'none'; ", err);
    return tc_files_check(dir, "junit.xml", "<testsuites name=\"turncoat", err);
}

static int render_run(const char *dir, struct tc_error *err)
{
    json_auto_t *result = tc_result_read(dir, err);
    if (!result)
        return err->code;
    const int status =
        tc_result_has_tests(result) ? tc_result_render(result, dir, NULL, err) : tc_report_render(dir, err);
    if (status == 0)
        printf("report %s/report.html\n", dir);
    return status;
}

/* Merges the shards' corpora into DIR/corpus. A shard may have been moved since it ran, with its own corpus in it. */
static int merge_corpora(const struct shards *s, const char *dir, struct tc_hunt_result *whole, struct tc_error *err)
{
    static struct tc_hunt_result one;
    char own[600];
    whole->corpus_size = 0;
    if (snprintf(whole->corpus, sizeof whole->corpus, "%s/corpus", dir) >= (int)sizeof whole->corpus)
        return tc_error_set(err, TC_EUSAGE, "%s: the path is too long", dir);
    int status = 0;
    for (size_t i = 0; status == 0 && i < s->count; i++) {
        struct tc_error why = {0};
        snprintf(own, sizeof own, "%s/corpus", s->list[i].dir);
        status = tc_hunt_read(s->list[i].dir, &one, err);
        if (status < 0 || !one.corpus[0])
            continue;
        const char *from = access(own, F_OK) == 0 ? own : one.corpus;
        const int merged = tc_hunt_merge_corpus(from, whole->corpus, &whole->corpus_size, &why);
        if (merged == TC_ENOT_FOUND) /* the shard's artefact has no corpus */
            fprintf(stderr, "turncoat: the corpus of %s is not merged completely: %s\n", s->list[i].dir, why.text);
        else if (merged < 0)
            status = tc_error_set(err, merged, "%s", why.text);
    }
    if (whole->corpus_size == 0)
        whole->corpus[0] = 0;
    return status;
}

static int merge_shards(const struct tc_arguments *a, const struct shards *s, struct tc_error *err)
{
    static struct tc_hunt_result whole, one;
    static char parent[512], dir[600];
    int status = 0;
    memset(&whole, 0, sizeof whole);
    for (size_t i = 0; status == 0 && i < s->count; i++) {
        status = tc_hunt_read(s->list[i].dir, &one, err);
        if (status == 0)
            status = tc_hunt_merge(&whole, &one, s->list[i].dir, err);
    }
    if (status < 0)
        return status;
    status = tc_hunt_parent(tc_arguments_text(a, TC_OPTION_OUT, "out"), whole.name, parent, err);
    snprintf(dir, sizeof dir, "%s/merged", parent);
    if (status == 0)
        status = tc_hunt_is(dir) ? tc_command_open_result(dir, err) : tc_files_claim(dir, err); /* its corpus grows */
    if (status == 0)
        status = merge_corpora(s, dir, &whole, err);
    if (status == 0)
        status = tc_hunt_write(dir, &whole, err);
    if (status == 0)
        status = report_hunt_result(a, &whole, dir, err);
    if (status >= 0)
        tc_run_index(tc_arguments_text(a, TC_OPTION_OUT, "out"));
    return status;
}

/* The name of the hunt whose shards are among the results; "" if none is a shard. */
static int find_sharded_hunt(const struct shards *s, char name[static TC_NAME_MAX], struct tc_error *err)
{
    static struct tc_hunt_result one;
    int status = 0;
    name[0] = 0;
    for (size_t i = 0; status == 0 && !name[0] && i < s->count; i++) {
        if (!tc_hunt_is(s->list[i].dir))
            continue;
        status = tc_hunt_read(s->list[i].dir, &one, err);
        if (status == 0 && one.shards > 1)
            snprintf(name, TC_NAME_MAX, "%s", one.name);
    }
    return status;
}

/* Regenerates the pages of each run and hunt. Shards of a hunt are merged, unless there is only one; a whole hunt of
 * the same name among them is refused. The exit code is the worst of the hunts'. */
static int report_results(const struct tc_arguments *a, struct shards *s, struct tc_error *err)
{
    static struct tc_hunt_result one;
    char sharded[TC_NAME_MAX];
    size_t shards = 0;
    int status = find_sharded_hunt(s, sharded, err), worst = 0;
    for (size_t i = 0; status >= 0 && i < s->count; i++) {
        const bool is_hunt = tc_hunt_is(s->list[i].dir);
        status = tc_command_open_result(s->list[i].dir, err);
        if (status == 0)
            status = is_hunt ? tc_hunt_read(s->list[i].dir, &one, err) : render_run(s->list[i].dir, err);
        if (status == 0 && is_hunt && (one.shards > 1 || strcmp(one.name, sharded) == 0))
            s->list[shards++] = s->list[i];
        else if (status == 0 && is_hunt)
            status = report_hunt_result(a, &one, s->list[i].dir, err);
        worst = tc_command_worse_exit(worst, status);
    }
    s->count = shards;
    if (status >= 0 && shards == 1) {
        status = tc_hunt_read(s->list[0].dir, &one, err);
        if (status == 0)
            status = report_hunt_result(a, &one, s->list[0].dir, err);
    } else if (status >= 0 && shards > 1) {
        status = merge_shards(a, s, err);
    }
    return status < 0 ? status : tc_command_worse_exit(worst, status);
}

int tc_command_report(const struct tc_arguments *a, struct tc_error *err)
{
    if (a->operand_count == 0)
        return tc_error_set(err, TC_EUSAGE,
                            "'turncoat report' needs a run directory, e.g. out/equivocate-half/latest, or the "
                            "directories of a hunt's shards");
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
