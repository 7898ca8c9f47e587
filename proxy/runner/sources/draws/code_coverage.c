#include "code_coverage.h"
#include "unreached.h"

#include "injectors/process/counters.h"
#include "reports/out.h"
#include "reports/result/violations.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ptrace.h>
#include <sys/queue.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define FOLDER    "code-coverage"
#define LIST      "unreached.txt"
#define TOOL_MS   300000 /* go builds its tool covdata at the first use */
#define NOT_FOUND 126    /* exit code; the loader uses 127 for a missing library */

struct collection {
    char dir[PATH_MAX]; /* of its hunt */
    struct tc_counters *counters;
    LIST_ENTRY(collection) link;
};

static LIST_HEAD(collection_list, collection) collections;

/* The work on one program. */
struct reading {
    const struct tc_counters_program *program;
    char problem[256]; /* why it was not measured */
    char dir[PATH_MAX + 8];
    struct tc_buf texts[2]; /* outputs of tools, into which the blocks point */
    struct tc_buf code;     /* the blocks */
};

static struct collection *find_collection(const char *dir)
{
    struct collection *found = LIST_FIRST(&collections);
    while (found && strcmp(found->dir, dir) != 0)
        found = LIST_NEXT(found, link);
    return found;
}

void tc_code_coverage_open(const char *dir)
{
    char real[PATH_MAX], folder[sizeof real + sizeof FOLDER];
    struct collection *added = realpath(dir, real) ? calloc(1, sizeof *added) : NULL;
    if (!added)
        return;
    (void)snprintf(added->dir, sizeof added->dir, "%s", dir);
    (void)snprintf(folder, sizeof folder, "%s/" FOLDER, real);
    (void)tc_files_remove(folder, NULL);
    added->counters = tc_counters_open(folder);
    if (added->counters)
        LIST_INSERT_HEAD(&collections, added, link);
    else
        free(added);
}

void tc_code_coverage_close(const char *dir)
{
    struct collection *found = find_collection(dir);
    if (!found)
        return;
    LIST_REMOVE(found, link);
    tc_counters_close(found->counters);
    free(found);
}

void tc_code_coverage_join(const char *dir)
{
    if (find_collection(dir))
        tc_counters_join(find_collection(dir)->counters);
}

bool tc_code_coverage_has_starts(const char *dir)
{
    return find_collection(dir) && find_collection(dir)->counters->starts > 0;
}

static bool set_problem(struct reading *r, const char *text)
{
    snprintf(r->problem, sizeof r->problem, "%s", text);
    return false;
}

/* ---- tools ---- */

static _Noreturn void execute_tool(const char *dir, const char *const *words, bool is_traced)
{
    if (chdir(dir) || dup2(open("addresses", O_RDONLY | O_CREAT, 0666), STDIN_FILENO) < 0 ||
        dup2(creat("output", 0666), STDOUT_FILENO) < 0 || dup2(creat("errors", 0666), STDERR_FILENO) < 0)
        _exit(1);
    if (is_traced && (setenv("GOCOVERDIR", ".", 1) || setenv("LLVM_PROFILE_FILE", "all.profraw", 1) ||
                      setenv("LSAN_OPTIONS", "detect_leaks=0", 1) || ptrace(PTRACE_TRACEME, 0, 0, 0))) {
        perror("ptrace");
        _exit(1);
    }
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): execvp does not change its arguments */
    execvp(words[0], (char *const *)(uintptr_t)words);
    const int reason = errno;
    perror(words[0]);
    _exit(reason == ENOENT && !is_traced ? NOT_FOUND : 1);
}

/* Returns the child's wait status. A traced child first gets the sums. */
static int await_tool(const struct reading *r, pid_t pid, bool is_traced)
{
    int status = -1;
    if (is_traced && (waitpid(pid, &status, 0) < 0 || !WIFSTOPPED(status)))
        return status;
    if (is_traced && (!tc_counters_implant(r->program, pid) || ptrace(PTRACE_DETACH, pid, 0, 0)))
        kill(pid, SIGKILL);
    struct pollfd end = {.fd = (int)syscall(SYS_pidfd_open, pid, 0), .events = POLLIN};
    if (end.fd >= 0 && poll(&end, 1, TOOL_MS) < 1) /* also after an interrupt */
        kill(pid, SIGKILL);
    tc_files_close(end.fd);
    return waitpid(pid, &status, 0) < 0 ? -1 : status;
}

/* Runs a command in the program's folder, and reads its output unless `output` is NULL. False: the problem is set. */
static bool run_tool(struct reading *r, const char *const *words, struct tc_buf *output)
{
    struct tc_error err = {0};
    TC_AUTO(tc_buf) errors = {0};
    char *problem = r->problem;
    const bool is_program = words[0][0] == '.';
    const pid_t pid = fork();
    if (pid == 0)
        execute_tool(r->dir, words, is_program);
    const int status = pid < 0 ? -1 : await_tool(r, pid, is_program);
    if (status == 0)
        return !output || tc_out_read(r->dir, "output", TC_BUF_MAX - 1, output, &err) == 0 || set_problem(r, err.text);
    (void)tc_out_read(r->dir, "errors", TC_BUF_MAX - 1, &errors, &err);
    const char *said = errors.len > 0 ? errors.data : "it gave no reason";
    if (WIFEXITED(status) && WEXITSTATUS(status) == NOT_FOUND)
        snprintf(problem, sizeof r->problem, "install %s, which is not in PATH", words[0]);
    else if (strstr(said, "o coverage data found"))
        set_problem(r, "build it with -fcoverage-mapping, too");
    else
        snprintf(problem, sizeof r->problem, "%s failed: %.*s", is_program ? "its copy" : words[0],
                 (int)strcspn(said, "\n"), said);
    return false;
}

#define WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})

/* ---- the three kinds ---- */

/* Cuts "FILE:NUMBER…" at its last colon, and returns what follows that; "" if there is none. */
static char *cut_at_colon(char *line)
{
    char *colon = strrchr(line, ':');
    if (!colon)
        return line + strlen(line);
    *colon = '\0';
    return colon + 1;
}

/* Functions are "FILE:LINE: NAME PERCENT", and blocks "FILE:LINE.COLUMN,LINE.COLUMN STATEMENTS COUNT". */
static bool read_go(struct reading *r)
{
    if (!run_tool(r, WORDS("./program"), NULL) ||
        !run_tool(r, WORDS("go", "tool", "covdata", "func", "-i=."), &r->texts[0]) ||
        !run_tool(r, WORDS("go", "tool", "covdata", "textfmt", "-i=.", "-o=output"), &r->texts[1]))
        return false;
    for (char *rest = r->texts[0].data, *line; (line = strsep(&rest, "\n"));) {
        char *name = cut_at_colon(line);
        const char *number = cut_at_colon(line);
        name += strspn(name, "\t ");
        name[strcspn(name, "\t ")] = '\0';
        tc_code_add(&r->code,
                    (struct tc_code_block){.file = line, .function = name, .line = strtoul(number, NULL, 10)});
    }
    for (char *rest = r->texts[1].data, *line; (line = strsep(&rest, "\n"));) {
        unsigned long numbers[6] = {0};
        char *at = cut_at_colon(line);
        for (size_t i = 0; i < 6 && *at; i++)
            numbers[i] = strtoul(at + (i > 0), &at, 10);
        tc_code_add(&r->code,
                    (struct tc_code_block){line, NULL, numbers[0], numbers[1], numbers[2], numbers[4], numbers[5] > 0});
    }
    return true;
}

/* The format lcov has "SF:FILE", then "FN:LINE,NAME" and "DA:LINE,COUNT". A static function's name is "FILE:NAME". */
static bool read_profile(struct reading *r)
{
    const char *file = "";
    if (!run_tool(r, WORDS("./program"), NULL) ||
        !run_tool(r, WORDS("llvm-profdata", "merge", "-o", "all.profdata", "all.profraw"), NULL) ||
        !run_tool(r, WORDS("llvm-cov", "export", "-format=lcov", "-instr-profile=all.profdata", "program"), r->texts))
        return false;
    for (char *rest = r->texts[0].data, *line; (line = strsep(&rest, "\n"));) {
        const char *key = strsep(&line, ":");
        file = line && strcmp(key, "SF") == 0 ? line : file;
        const unsigned long number = line ? strtoul(line, &line, 10) : 0;
        if (number == 0 || *line++ != ',')
            continue;
        const char *colon = strrchr(line, ':');
        if (strcmp(key, "FN") == 0)
            tc_code_add(&r->code, (struct tc_code_block){file, colon ? colon + 1 : line, number, 0, 0, 0, false});
        /* A process that is read within a function can make a derived count negative, which is printed as huge. */
        if (strcmp(key, "DA") == 0)
            tc_code_add(&r->code, (struct tc_code_block){file, NULL, number, 0, number, 1,
                                                         (int64_t)strtoull(line, NULL, 10) > 0});
    }
    return true;
}

/* For each address the tool prints "FUNCTION" and "FILE:LINE:COLUMN", the same for each function into which that is
 * inlined, and an empty line. */
static bool read_sanitizer(struct reading *r)
{
    const struct tc_counters_program *program = r->program;
    const uint8_t *counts = (const uint8_t *)program->sums;
    struct tc_buf addresses = {0}, reached = {0};
    struct tc_error err = {0};
    if (program->kind == TC_COUNTERS_GUARDS || program->table_size != 2 * sizeof(uint64_t) * program->size)
        return set_problem(r, "build it with -fsanitize-coverage=inline-bool-flag,pc-table");
    if (!program->has_table)
        return set_problem(r, "its table of addresses could not be read, or has over a million entries");
    for (size_t i = 0; i < program->size; i++) {
        tc_buf_format(&addresses, "0x%" PRIx64 "\n", program->addresses[2 * i]);
        tc_buf_add(&reached, counts[i] ? "1\n" : "0\n");
    }
    const bool is_saved =
        tc_out_file(r->dir, "addresses", &addresses, &err) == 0 && tc_out_file(r->dir, "reached", &reached, &err) == 0;
    tc_buf_free(&addresses);
    tc_buf_free(&reached);
    if (!is_saved)
        return set_problem(r, err.text);
    if (!run_tool(r, WORDS("llvm-symbolizer", "--obj=program"), r->texts))
        return false;
    char *rest = r->texts[0].data;
    for (size_t i = 0; rest && i < program->size; i++) {
        const char *function = strsep(&rest, "\n");
        char *file = strsep(&rest, "\n");
        if (!file)
            break;
        (void)cut_at_colon(file);
        const unsigned long line = strtoul(cut_at_colon(file), NULL, 10);
        tc_code_add(&r->code, (struct tc_code_block){file, function, line, 0, line, 1, counts[i] != 0});
        while (rest && *strsep(&rest, "\n"))
            ;
    }
    return true;
}

static bool read_program(struct reading *r)
{
    const enum tc_counters_kind kind = r->program->kind;
    if (!r->program->has_copy)
        return set_problem(r, "it could not be copied to the hunt's directory");
    if (r->program->reads == 0)
        return set_problem(r, "its counters could not be read, or take 16 MiB or more");
    if (!(kind == TC_COUNTERS_GO ? read_go(r) : kind == TC_COUNTERS_PROFILE ? read_profile(r) : read_sanitizer(r)))
        return false;
    if (r->code.failed)
        return set_problem(r, "there is no memory for its lines");
    return r->code.len > 0 || set_problem(r, "it has no line numbers: build it with -g");
}

/* ---- the result ---- */

/* A member of `programs`. Adds its list to `lists`. */
static json_t *measure_program(const struct tc_counters *counters, int number, struct tc_buf *lists)
{
    struct reading r = {.program = &counters->programs[number]};
    const enum tc_counters_kind kind = r.program->kind;
    const char *unit = kind == TC_COUNTERS_GO ? "statements" : kind == TC_COUNTERS_PROFILE ? "lines" : "blocks";
    (void)snprintf(r.dir, sizeof r.dir, "%s/%d", counters->dir, number);
    const bool is_read = read_program(&r);
    json_t *program = json_pack("{s:o, s:s, s:n, s:n, s:o, s:o}", "name", tc_json_text(r.program->name), "unit", unit,
                                "reached", "total", "problem", tc_json_text(r.problem), "data",
                                is_read ? json_string("") : json_sprintf(FOLDER "/%d", number));
    if (is_read) {
        tc_code_list_unreached(&r.code, program, lists);
        tc_files_discard(r.dir);
    }
    tc_buf_free(&r.code);
    tc_buf_free(&r.texts[0]);
    tc_buf_free(&r.texts[1]);
    return program;
}

static bool write_list(const char *dir, const json_t *code, const struct tc_buf *lists)
{
    TC_AUTO(tc_buf) text = {0};
    tc_hunt_add_unread(code, &text);
    tc_buf_add(&text, text.len > 0 ? "\n\n" : "");
    tc_buf_add(&text, tc_buf_get(lists));
    text.failed |= lists->failed;
    return tc_out_file(dir, LIST, &text, &(struct tc_error){0}) == 0;
}

json_t *tc_code_coverage_list(const char *dir, bool is_resumed)
{
    TC_AUTO(tc_buf) lists = {0};
    json_auto_t *programs = json_array();
    const struct tc_counters *counters = find_collection(dir) ? find_collection(dir)->counters : NULL;
    for (int i = 0; counters && i < TC_COUNTERS_PROGRAMS_MAX; i++)
        if (counters->programs[i].kind != TC_COUNTERS_NONE)
            json_array_append_new(programs, measure_program(counters, i, &lists));
    if (!counters || json_array_size(programs) == 0)
        return NULL;
    (void)rmdir(counters->dir);
    const uint64_t unread = counters->starts > counters->read ? counters->starts - counters->read : 0;
    json_t *code = json_pack("{s:O, s:o, s:o, s:b}", "programs", programs, "processes", tc_json_count(counters->starts),
                             "processes_without_data", tc_json_count(unread), "since_resume", is_resumed);
    tc_json_set(code, "list", json_string(lists.len > 0 && write_list(dir, code, &lists) ? LIST : ""));
    return code;
}
