/* turncoat check FILE.json…: judges signing histories in the format of EIP-3076. */
#include "command.h"
#include "proxy/base/files/files.h"
#include "proxy/commands/interchange/interchange.h"
#include "reports/document/write.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#define FILES_MAX 65536

struct files {
    char *paths[FILES_MAX]; /* owned */
    size_t count;
};

static bool has_ending(const char *path, const char *ending)
{
    return strlen(path) >= strlen(ending) && strcasecmp(path + strlen(path) - strlen(ending), ending) == 0;
}

static bool is_history_name(const char *path)
{
    return has_ending(path, ".json") || has_ending(path, ".json.gz");
}

static bool is_run_directory(const char *path)
{
    char result[4096];
    snprintf(result, sizeof result, "%s/result.json", path);
    return access(result, F_OK) == 0;
}

bool tc_command_names_interchange(const struct tc_arguments *arguments)
{
    if (arguments->operand_count == 0 || arguments->values[TC_OPTION_CLUSTER])
        return false;
    const char *path = arguments->operands[0];
    struct stat status;
    char start[8] = "";
    if (is_history_name(path))
        return true;
    if (stat(path, &status) != 0)
        return false;
    if (S_ISDIR(status.st_mode))
        return !is_run_directory(path);
    /* A pipe can be read only once. A capture that comes through one has --cluster, unless it is a run's. */
    if (!S_ISREG(status.st_mode))
        return S_ISFIFO(status.st_mode) && !has_ending(path, ".pcap");
    TC_AUTO_FILE file = fopen(path, "rbe");
    return file && fscanf(file, " %4s", start) == 1 && (start[0] == '{' || strcmp(start, "\xef\xbb\xbf{") == 0);
}

static int refuse_options(const struct tc_arguments *a, struct tc_error *err)
{
    static const enum tc_option_id others[] = {TC_OPTION_OBSERVATIONS, TC_OPTION_TRAITORS, TC_OPTION_ADAPTER,
                                               TC_OPTION_REQUIRE, TC_OPTION_WAIVE};
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        if (tc_arguments_has(a, others[i]))
            return tc_error_set(err, TC_EUSAGE, "--%s is for captures, and %s is read as an interchange file",
                                tc_options[others[i]].name, a->operands[0]);
    return 0;
}

static int add_file(struct files *files, const char *path, struct tc_error *err)
{
    if (files->count == FILES_MAX)
        return tc_error_set(err, TC_EUSAGE, "%s: expected at most %d files; check fewer at a time", path, FILES_MAX);
    files->paths[files->count] = strdup(path);
    return files->paths[files->count++] ? 0 : tc_error_set(err, TC_EMEMORY, "out of memory");
}

/* Adds the file, or the histories below the folder. */
static int list_files(struct files *files, const char *path, struct tc_error *err)
{
    const size_t before = files->count;
    TC_AUTO_TREE tree = tc_files_walk(path, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR);
    if (!tree)
        return tc_error_set(err, TC_EUSAGE, "'%s': %s", path, strerror(errno));
    int rc = 0;
    for (FTSENT *e; rc == 0 && (e = fts_read(tree));) {
        const bool is_given = e->fts_level == 0 && e->fts_info != FTS_D && e->fts_info != FTS_DP;
        if (e->fts_level > 0 && e->fts_name[0] == '.')
            fts_set(tree, e, FTS_SKIP);
        else if (e->fts_info == FTS_NS || e->fts_info == FTS_DNR || e->fts_info == FTS_ERR)
            rc = tc_error_set(err, TC_EUSAGE, "%s: %s", e->fts_path, strerror(e->fts_errno));
        else if (is_given || ((e->fts_info == FTS_F || e->fts_info == FTS_SL) && is_history_name(e->fts_name)))
            rc = add_file(files, e->fts_path, err);
    }
    if (rc == 0 && files->count == before)
        return tc_error_set(
            err, TC_EUSAGE,
            "%s: expected a capture, or a folder of signing histories; found no .json or .json.gz in it", path);
    return rc;
}

static int report_result(const struct tc_arguments *a, const struct tc_interchange *history,
                         const struct tc_interchange_result *result, struct tc_error *err)
{
    const char *junit = a->values[TC_OPTION_JUNIT];
    struct tc_document document;
    tc_interchange_describe(&document, history, result, tc_arguments_has(a, TC_OPTION_QUIET));
    tc_doc_print(&document, tc_command_has_color(a));
    const int rc = junit ? tc_doc_junit_file(&document, junit, false, err) : 0;
    tc_doc_free(&document);
    return rc;
}

int tc_command_check_interchange(const struct tc_arguments *arguments, struct tc_error *err)
{
    static struct tc_interchange_result result;
    static struct files files;
    TC_AUTO(tc_interchange) history = {0};
    int rc = refuse_options(arguments, err);
    for (size_t i = 0; rc == 0 && i < arguments->operand_count; i++)
        rc = list_files(&files, arguments->operands[i], err);
    for (size_t i = 0; rc == 0 && i < files.count; i++)
        rc = tc_interchange_read(&history, files.paths[i], err);
    if (rc == 0)
        rc = tc_interchange_judge(&history, &result, err);
    if (rc == 0)
        rc = report_result(arguments, &history, &result, err);
    while (files.count > 0)
        free(files.paths[--files.count]);
    return rc != 0 ? rc : result.exit_code;
}
