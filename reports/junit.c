#include "junit.h"

#include "out.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

int tc_junit_prepare(const char *path, struct tc_error *err)
{
    char folder[512];
    struct stat info;
    if (!path)
        return 0;
    const char *slash = strrchr(path, '/');
    if (snprintf(folder, sizeof folder, "%.*s.", slash ? (int)(slash - path) + 1 : 0, path) >= (int)sizeof folder)
        return tc_error_set(err, TC_EUSAGE, "--junit: the path is too long");
    if (tc_out_path(folder, err) < 0)
        return tc_error_wrap(err, "--junit %s", path);
    const bool exists = stat(path, &info) == 0;
    if (exists && S_ISDIR(info.st_mode))
        return tc_error_set(err, TC_EUSAGE, "--junit %s: expected a file, found a directory", path);
    if (access(exists ? path : folder, W_OK) != 0)
        return tc_error_set(err, TC_EUSAGE, "--junit %s: %s", path, strerror(errno));
    return 0;
}

void tc_junit_attribute(struct tc_buf *out, const char *name, const char *value)
{
    tc_buf_format(out, " %s=\"", name);
    /* XML parsers replace a line end in an attribute by a space, so a space is written. */
    for (const char *at = value; *at;) {
        size_t len = strcspn(at, "\t\n");
        tc_buf_escape_bytes(out, TC_ESCAPE_MARKUP, at, len);
        at += len;
        if (*at) {
            tc_buf_add(out, " ");
            at++;
        }
    }
    tc_buf_add(out, "\"");
}

void tc_junit_add_sums(struct tc_buf *out, const struct tc_junit_sums *sums)
{
    tc_buf_format(out, " tests=\"%u\" failures=\"%u\" errors=\"%u\" skipped=\"%u\" time=\"%.3f\"", sums->tests,
                  sums->failures, sums->errors, sums->skipped, sums->seconds);
}

void tc_junit_line(struct tc_buf *out, const char *label, const char *text)
{
    if (!text || !*text)
        return;
    tc_buf_add(out, label);
    tc_buf_escape(out, TC_ESCAPE_MARKUP, text);
    tc_buf_add(out, "\n");
}
