#include "junit.h"

#include "proxy/base/files/files.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static const char unfinished[] =
    "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
    "<testsuites><testsuite name=\"turncoat\" tests=\"1\" errors=\"1\"><testcase classname=\"turncoat\" "
    "name=\"report\">"
    "<error message=\"The command ended before it could write its results.\"/></testcase></testsuite></testsuites>\n";

static bool is_report(const char *path)
{
    char head[512] = "";
    const bool is_empty = tc_files_read_text(path, head, sizeof head) <= 0;
    const char *first = head + strspn(head, "\xef\xbb\xbf \t\r\n");
    return is_empty || (*first == '<' && strstr(first, "<testsuite"));
}

int tc_junit_prepare(const char *path, struct tc_error *err)
{
    char folder[PATH_MAX];
    struct stat info;
    if (!path)
        return 0;
    snprintf(folder, sizeof folder, "%s", path);
    const char *dir = dirname(folder);
    if (tc_files_make_path(dir, err) < 0)
        return tc_error_wrap(err, "--junit %s", path);
    const bool exists = stat(path, &info) == 0;
    if (exists && S_ISDIR(info.st_mode))
        return tc_error_set(err, TC_EUSAGE, "--junit %s: expected a file, found a directory", path);
    if (access(exists ? path : dir, W_OK) != 0)
        return tc_error_set(err, TC_EUSAGE, "--junit %s: %s", path, strerror(errno));
    if (!exists || !S_ISREG(info.st_mode))
        return 0;
    if (!is_report(path))
        return tc_error_set(err, TC_EUSAGE, "--junit %s: the file exists, and is no JUnit report", path);
    if (tc_files_remove(path, NULL) || tc_files_replace(path, unfinished, strlen(unfinished), err) == 0)
        return 0;
    (void)tc_files_replace(path, "", 0, NULL); /* on a full disk */
    return tc_error_wrap(err, "--junit");
}
