#include "code_coverage.h"

#include "injectors/process/counters.h"
#include "proxy/commands/hunt/unreached.h"
#include "reports/out.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define FOLDER    "code-coverage"
#define TOOL_MS   300000 /* go builds its tool covdata at the first use */
#define NOT_FOUND 126    /* exit code; the loader uses 127 for a missing library */

_Static_assert(TC_COUNTERS_PROGRAMS_MAX <= TC_HUNT_PROGRAMS_MAX, "the result has room for each program");

static const struct tc_counters *counters;
static char hunt_dir[PATH_MAX];
static bool is_resumed;

/* The work on one program. */
struct reading {
    const struct tc_counters_program *program;
    struct tc_hunt_program *result;
    char dir[PATH_MAX + 8];
    struct tc_buf texts[2]; /* outputs of tools, into which the blocks point */
    struct tc_code code;
};

void tc_code_coverage_open(const char *dir, const struct tc_hunt_result *result)
{
    char folder[sizeof hunt_dir + sizeof FOLDER];
    if (!realpath(dir, hunt_dir))
        return;
    snprintf(folder, sizeof folder, "%s/" FOLDER, hunt_dir);
    (void)tc_files_remove(folder, NULL);
    is_resumed = tc_hunt_total(result).runs > 0;
    counters = tc_counters_open(folder);
}

static bool set_problem(struct reading *r, const char *text)
{
    snprintf(r->result->problem, sizeof r->result->problem, "%s", text);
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
    struct tc_buf errors = {0};
    char *problem = r->result->problem;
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
        snprintf(problem, sizeof r->result->problem, "install %s, which is not in PATH", words[0]);
    else if (strstr(said, "o coverage data found"))
        set_problem(r, "build it with -fcoverage-mapping, too");
    else
        snprintf(problem, sizeof r->result->problem, "%s failed: %.*s", is_program ? "its copy" : words[0],
                 (int)strcspn(said, "\n"), said);
    tc_buf_free(&errors);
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
    const char *unit = kind == TC_COUNTERS_GO ? "statements" : kind == TC_COUNTERS_PROFILE ? "lines" : "blocks";
    snprintf(r->result->name, sizeof r->result->name, "%s", r->program->name);
    snprintf(r->result->unit, sizeof r->result->unit, "%s", unit);
    if (!r->program->has_copy)
        return set_problem(r, "it could not be copied to the hunt's directory");
    if (r->program->reads == 0)
        return set_problem(r, "its counters could not be read, or take 16 MiB or more");
    if (!(kind == TC_COUNTERS_GO ? read_go(r) : kind == TC_COUNTERS_PROFILE ? read_profile(r) : read_sanitizer(r)))
        return false;
    if (r->code.failed)
        return set_problem(r, "there is no memory for its lines");
    return r->code.count > 0 || set_problem(r, "it has no line numbers: build it with -g");
}

/* ---- the result ---- */

static void write_list(struct tc_hunt_code *code, const struct tc_buf *lists)
{
    TC_AUTO(tc_buf) text = {0};
    struct tc_error err = {0};
    json_auto_t *counts = tc_hunt_code_json(code);
    tc_hunt_add_unread(counts, &text);
    tc_buf_add(&text, text.len > 0 ? "\n\n" : "");
    tc_buf_add(&text, tc_buf_get(lists));
    text.failed |= lists->failed;
    code->has_list = tc_out_file(hunt_dir, TC_HUNT_UNREACHED, &text, &err) == 0;
    if (!code->has_list)
        fprintf(stderr, "turncoat: %s\n", err.text);
}

void tc_code_coverage_finish(struct tc_hunt_result *result)
{
    TC_AUTO(tc_buf) lists = {0};
    if (!counters)
        return;
    struct tc_hunt_code code = {.starts = counters->starts, .is_partial = is_resumed};
    code.unread = counters->starts > counters->read ? counters->starts - counters->read : 0;
    for (int i = 0; i < TC_COUNTERS_PROGRAMS_MAX; i++) {
        if (counters->programs[i].kind == TC_COUNTERS_NONE)
            continue;
        struct reading r = {.program = &counters->programs[i], .result = &code.programs[code.program_count++]};
        snprintf(r.dir, sizeof r.dir, "%s/%d", counters->dir, i);
        if (read_program(&r)) {
            tc_code_list_unreached(&r.code, r.result, &lists);
            tc_files_discard(r.dir);
        } else {
            snprintf(r.result->data, sizeof r.result->data, FOLDER "/%d", i);
        }
        free(r.code.blocks);
        tc_buf_free(&r.texts[0]);
        tc_buf_free(&r.texts[1]);
    }
    if (lists.len > 0)
        write_list(&code, &lists);
    if (code.program_count > 0)
        result->code = code;
    (void)rmdir(counters->dir);
    tc_counters_close();
    counters = NULL;
}
