/* turncoat check FILE.json…: judges signing histories in the format of EIP-3076. */
#include "command.h"
#include "proxy/interchange/interchange.h"
#include "reports/document/write.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

bool tc_command_names_interchange(const struct tc_arguments *arguments)
{
    if (arguments->operand_count == 0 || arguments->values[TC_OPTION_CLUSTER])
        return false;
    const char *path = arguments->operands[0], *ending = strrchr(path, '.');
    struct stat status;
    char start[8] = "";
    if (ending && strcasecmp(ending, ".json") == 0)
        return true;
    if (stat(path, &status) != 0)
        return false;
    /* A pipe can be read only once. A capture that comes through one has --cluster, unless it is a run's. */
    if (!S_ISREG(status.st_mode))
        return S_ISFIFO(status.st_mode) && !(ending && strcmp(ending, ".pcap") == 0);
    FILE *file = fopen(path, "rbe");
    if (!file)
        return false;
    const bool is_read = fscanf(file, " %4s", start) == 1;
    (void)fclose(file);
    return is_read && (start[0] == '{' || strcmp(start, "\xef\xbb\xbf{") == 0);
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
    struct tc_interchange history = {0};
    int rc = refuse_options(arguments, err);
    for (size_t i = 0; rc == 0 && i < arguments->operand_count; i++)
        rc = tc_interchange_read(&history, arguments->operands[i], err);
    if (rc == 0)
        rc = tc_interchange_judge(&history, &result, err);
    if (rc == 0)
        rc = report_result(arguments, &history, &result, err);
    tc_interchange_free(&history);
    return rc != 0 ? rc : result.exit_code;
}
