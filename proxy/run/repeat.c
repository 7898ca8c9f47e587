#include "repeat.h"

#include "proxy/base/shell.h"
#include "proxy/worlds/virtual/environment.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#define FILE_BYTES_MAX  (1 << 20)
#define BYTE_ORDER_MARK "\xef\xbb\xbf"

const char *tc_repeat_resolve(const char *word, char out[static PATH_MAX])
{
    char here[PATH_MAX];
    const size_t len = getcwd(here, sizeof here) ? strlen(here) : 0;
    if (len == 0 || strncmp(word, here, len) != 0 || word[len] != '/')
        return word;
    const char *below = word + len + strspn(word + len, "/");
    const bool is_plain = tc_script_is_path(below) && below[0] != '-'; /* else it reads as a name or an option */
    snprintf(out, PATH_MAX, "%s%s", is_plain ? "" : "./", below);
    return out;
}

void tc_repeat_name_environment(const char *dir, char *line, size_t size)
{
    char path[PATH_MAX], relative[PATH_MAX];
    snprintf(path, sizeof path, "%s/" TC_REPEAT_ENVIRONMENT_FILE, dir);
    if (access(path, F_OK) == 0)
        tc_shell_option(line, size, "environment", tc_repeat_resolve(path, relative));
}

void tc_repeat_store_environment(const struct tc_run_request *request, const char *dir, char *line, size_t size)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/" TC_REPEAT_ENVIRONMENT_FILE, dir);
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
    TC_AUTO(tc_buf) text = {0};
    tc_buf_escape(&text, TC_ESCAPE_TERMINAL, names);
    if (names[0])
        fprintf(stderr,
                "turncoat: the nodes lack these variables, since their values may be secret and were not recorded. If "
                "the nodes read one, set it as it was:%s\n",
                tc_buf_get(&text));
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
                            "--environment: expected the " TC_REPEAT_ENVIRONMENT_FILE
                            " of a run, in UTF-8 and under 1 MiB, found %s",
                            path);
    warn_of_missing(listing);
    request->variables = listing;
    return 0;
}

int tc_repeat_silently(const struct tc_run_request *request, struct tc_run_result *result, struct tc_error *err)
{
    struct tc_run_request silent = *request;
    silent.silent = silent.quiet = silent.is_lean = true;
    silent.terminal = false;
    silent.dir = silent.junit_path = silent.metrics = silent.on_finding = NULL;
    const int errors = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 0);
    const int nowhere = open("/dev/null", O_WRONLY | O_CLOEXEC);
    (void)dup2(nowhere, STDERR_FILENO);
    close(nowhere);
    const int status = tc_run(&silent, result, err);
    (void)dup2(errors, STDERR_FILENO);
    close(errors);
    return status == 0 && result->exit_code == tc_error_exit(TC_EINTERRUPTED)
               ? tc_error_set(err, TC_EINTERRUPTED, "interrupted")
               : status;
}

/* The marks of a longer run are further apart. */
bool tc_repeat_is_beginning(const struct tc_virtual *part, const struct tc_virtual *whole)
{
    const uint64_t ratio = whole->mark_ns / part->mark_ns;
    if (ratio == 0 || part->mark_count / ratio > whole->mark_count)
        return false;
    const uint64_t count = part->mark_count / ratio;
    return count == 0 || whole->marks[count - 1] == part->marks[count * ratio - 1];
}
