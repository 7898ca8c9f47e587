#define _GNU_SOURCE
#include "repeat.h"

#include "lua/host/api/script.h"
#include "proxy/base/shell.h"
#include "proxy/worlds/virtual/environment.h"
#include "reports/out.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define FILE_NAME       "environment.txt"
#define FILE_BYTES_MAX  (1 << 20)
#define BYTE_ORDER_MARK "\xef\xbb\xbf"

const char *tc_repeat_resolve(const char *word, char out[static PATH_MAX])
{
    char here[PATH_MAX];
    if (word[0] == '/' || !tc_script_is_path(word) || access(word, F_OK) != 0 || !getcwd(here, sizeof here))
        return word;
    return snprintf(out, PATH_MAX, "%s/%s", here, word + (strncmp(word, "./", 2) == 0 ? 2 : 0)) < PATH_MAX ? out : word;
}

void tc_repeat_name_environment(const char *dir, char *line, size_t size)
{
    char path[PATH_MAX], absolute[PATH_MAX];
    snprintf(path, sizeof path, "%s/" FILE_NAME, dir);
    if (realpath(path, absolute))
        tc_shell_option(line, size, "environment", absolute);
}

void tc_repeat_store_environment(const struct tc_run_request *request, const char *dir, char *line, size_t size)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/" FILE_NAME, dir);
    const bool is_replay = request->repeat || (request->variables && !tc_warp_is_listing(request->variables));
    FILE *out = request->world->has_machines && !is_replay && dir[0] ? fopen(path, "we") : NULL;
    if (!out)
        return;
    if (request->variables)
        fputs(request->variables, out);
    else
        tc_warp_list_environment(out);
    if (fclose(out) == 0)
        tc_repeat_name_environment(dir, line, size);
}

static void warn_of_missing(const char *listing)
{
    char names[400] = "";
    FILE *out = fmemopen(names, sizeof names - 1, "w");
    if (!out)
        return;
    tc_warp_list_missing(listing, out);
    fclose(out);
    struct tc_buf text = {0};
    tc_buf_escape(&text, TC_ESCAPE_TERMINAL, names);
    if (names[0])
        fprintf(stderr,
                "turncoat: the nodes lack these variables, since their values may be secret and were not recorded. If "
                "the nodes read one, set it as it was:%s\n",
                tc_buf_get(&text));
    tc_buf_free(&text);
}

int tc_repeat_load_environment(const char *path, struct tc_run_request *request, struct tc_error *err)
{
    static char text[FILE_BYTES_MAX + 1];
    FILE *in = fopen(path, "re");
    if (!in)
        return tc_error_set(
            err, TC_EUSAGE,
            "--environment: cannot read %s: %s; without this option, the nodes get this shell's environment", path,
            strerror(errno));
    const size_t len = fread(text, 1, FILE_BYTES_MAX, in);
    fclose(in);
    text[len] = '\0';
    const char *listing = text + (strncmp(text, BYTE_ORDER_MARK, 3) == 0 ? 3 : 0);
    if (len == FILE_BYTES_MAX || !tc_warp_is_listing(listing))
        return tc_error_set(err, TC_EUSAGE,
                            "--environment: expected the " FILE_NAME " of a run, in UTF-8 and under 1 MiB, found %s",
                            path);
    warn_of_missing(listing);
    request->variables = listing;
    return 0;
}
