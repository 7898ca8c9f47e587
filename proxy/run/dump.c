#include "dump.h"

#include "proxy/base/shell.h"
#include "proxy/worlds/virtual/snapshot.h"
#include "repeat.h"
#include "reports/failure.h"
#include "reports/out.h"
#include "reports/replica_names.h"
#include "reports/result_read.h"

#include <fcntl.h>
#include <spawn.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#define WORDS_MAX 16

/* A command that reads a core. Its words point into the struct, or to the process's texts. */
struct command {
    const char *words[WORDS_MAX]; /* NULL ends them */
    size_t count;
    char core[PATH_MAX], files[PATH_MAX], root[PATH_MAX], libraries[PATH_MAX], program[PATH_MAX];
};

int tc_dump_check(const char *kind, const struct tc_run_request *request, struct tc_error *err)
{
    if (kind && strcmp(kind, "stacks") != 0 && strcmp(kind, "core") != 0)
        return tc_error_set(err, TC_EUSAGE, "--dump expects stacks or core, found '%s'", kind);
    if (kind && !request->world->has_machines)
        return tc_error_set(err, TC_EUSAGE, "--dump expects --world virtual, in which real processes repeat a run");
    return 0;
}

/* ---- the tools ---- */

static void add_words(struct command *c, const char *const *words)
{
    while (*words)
        c->words[c->count++] = *words++;
}

static void make_command(const struct tc_snapshot_process *p, enum tc_runtime runtime, struct command *c)
{
    memset(c, 0, sizeof *c);
    const char *program = tc_repeat_resolve(p->program, c->program);
    snprintf(c->core, sizeof c->core, "%s.core", p->stem);
    snprintf(c->files, sizeof c->files, "%s.files", p->stem);
    snprintf(c->root, sizeof c->root, "set sysroot %s.files", p->stem);
    snprintf(c->libraries, sizeof c->libraries, "set solib-search-path %s.files", p->stem);
    switch (runtime) {
    case TC_RUNTIME_GO:
        add_words(c, (const char *[]){"dlv", "core", program, c->core, NULL});
        break;
    case TC_RUNTIME_JVM:
        add_words(c, (const char *[]){"jhsdb", "jstack", "--exe", program, "--core", c->core, NULL});
        break;
    case TC_RUNTIME_PYTHON:
        add_words(c, (const char *[]){"pystack", "core", c->core, program, NULL});
        if (p->has_copies)
            add_words(c, (const char *[]){"--lib-search-path", c->files, NULL});
        break;
    case TC_RUNTIME_NATIVE:
        add_words(c, (const char *[]){"gdb", program, c->core, NULL});
        if (p->has_copies)
            add_words(c, (const char *[]){"-iex", c->root, "-iex", c->libraries, NULL});
        break;
    }
}

static void print_line(const char *label, const char *text)
{
    TC_AUTO(tc_buf) safe = {0};
    tc_buf_escape(&safe, TC_ESCAPE_TERMINAL, text);
    printf("    %-9s%s\n", label, tc_buf_get(&safe));
}

static void print_command(const char *const *words)
{
    char line[TC_SHELL_LINE_MAX] = "";
    while (*words)
        tc_shell_add(line, sizeof line, *words++);
    print_line("open", line);
}

/* Writes the tool's output to `path`. If that fails, it says so and leaves no file. */
static bool run_tool(const struct command *c, const char *path, const char *advice)
{
    posix_spawn_file_actions_t actions;
    char note[200];
    pid_t pid;
    int status = -1;
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, path, O_WRONLY | O_CREAT | O_TRUNC, 0644);
    posix_spawn_file_actions_adddup2(&actions, STDOUT_FILENO, STDERR_FILENO);
    const int reason = posix_spawnp(&pid, c->words[0], &actions, NULL, (char *const *)c->words, environ);
    posix_spawn_file_actions_destroy(&actions);
    if (reason == 0 && waitpid(pid, &status, 0) == pid && status == 0)
        return true;
    if (reason)
        snprintf(note, sizeof note, "cannot start %s (%s): %s", c->words[0], strerror(reason), advice);
    else
        snprintf(note, sizeof note, "%s found no stacks in the core", c->words[0]);
    print_line("note", note);
    unlink(path);
    return false;
}

/* A program may handle SIGQUIT itself, and a paused one does not answer. */
static bool has_printed_stacks(const struct tc_snapshot_process *p, const char *path)
{
    char line[256];
    bool is_found = false;
    TC_AUTO_FILE in = fopen(path, "re");
    while (in && !is_found && fgets(line, sizeof line, in))
        is_found = strstr(line, p->runtime == TC_RUNTIME_GO ? "goroutine " : "Full thread dump") != NULL;
    if (!is_found)
        print_line("note", "the runtime printed no stacks of its own");
    return is_found;
}

/* True if the file has the stacks in the program's own language. Else it may have those that gdb sees. */
static bool write_stacks(const struct tc_snapshot_process *p, const char *path)
{
    struct command c;
    make_command(p, p->runtime, &c);
    if ((p->runtime == TC_RUNTIME_GO || p->runtime == TC_RUNTIME_JVM) && has_printed_stacks(p, path))
        return true;
    if (p->runtime == TC_RUNTIME_PYTHON && run_tool(&c, path, "for Python's frames, run 'pip install pystack'"))
        return true;
    make_command(p, TC_RUNTIME_NATIVE, &c);
    add_words(&c, (const char *[]){"-batch", "-nx", "-iex", "set debuginfod enabled off", "-ex",
                                   "thread apply all -ascending -c backtrace 200", NULL});
    return run_tool(&c, path, "install the package gdb") && p->runtime == TC_RUNTIME_NATIVE;
}

static void show_process(const struct tc_snapshot *s, const struct tc_snapshot_process *p, const char *dir)
{
    char path[PATH_MAX], program[TC_SHELL_PROGRAM_MAX];
    struct command c;
    make_command(p, p->runtime, &c);
    printf("  %s, process %d%s\n", s->names[p->node], (int)p->pid, p->is_failing ? ", just before its end" : "");
    print_line("program", tc_shell_program((const char *[]){p->command, NULL}, program));
    snprintf(path, sizeof path, "%s/logs/node-%u.log", dir, p->node);
    if (access(path, F_OK) == 0)
        print_line("log", path);
    snprintf(path, sizeof path, "%s.stacks", p->stem);
    const bool keeps_core = !s->asks_runtimes || !write_stacks(p, path);
    if (access(path, F_OK) == 0)
        print_command((const char *[]){"less", path, NULL});
    if (keeps_core) {
        print_command(c.words);
        if (p->is_stripped)
            print_line("note", "Delve needs a build without -ldflags '-s -w', but --dump stacks does not");
    } else {
        unlink(c.core);
        tc_files_discard(c.files);
    }
}

/* ---- the second run ---- */

/* A crash concerns its victim. The cause of another finding may lie in any replica. */
static void plan_snapshot(const json_t *result, uint32_t replicas, struct tc_snapshot *s)
{
    const json_t *first = json_object_get(result, "first"), *names = tc_names_of(result);
    const json_t *victim = json_array_get(json_object_get(first, "suspects"), 0);
    s->time_ns = tc_json_ns(first, "time_ns");
    s->is_crash = victim && tc_json_is(first, "oracle", "crashes");
    for (uint32_t node = 0; node < replicas; node++) {
        const char *name = json_string_value(json_array_get(tc_names_list(names), node));
        if (name)
            snprintf(s->names[node], sizeof *s->names, "%s", name);
        else
            snprintf(s->names[node], sizeof *s->names, "replica-%u", node);
        if (!s->is_crash || json_integer_value(victim) == node)
            tc_nodeset_add(&s->nodes, node);
    }
}

static int take_snapshot(const struct tc_run_request *request, const struct tc_run_result *result,
                         struct tc_snapshot *s, struct tc_error *err)
{
    static struct tc_virtual whole;
    struct tc_run_result stopped;
    whole = *result->end.virtual_record;
    snprintf(s->dir, sizeof s->dir, "%s/dumps", result->dir);
    (void)tc_files_remove(s->dir, NULL);
    int status = tc_files_make_path(s->dir, err);
    if (status < 0)
        return status;
    tc_snapshot_plan(s);
    status = tc_repeat_silently(request, &stopped, err);
    tc_snapshot_plan(NULL);
    if (!s->is_complete)
        return status < 0 ? status : tc_error_set(err, TC_EINTERNAL, "the run ended before the finding");
    printf("dumped    %u process%s at the finding, %.3f s into the run\n", s->count, s->count == 1 ? "" : "es",
           (double)s->time_ns / 1e9);
    if (s->count == 0)
        print_line("note", "the replica was killed, or had ended more than a second before");
    if (!tc_repeat_is_beginning(&s->record, &whole))
        print_line("warning", "the run did not repeat exactly, so these files may not show the finding");
    for (uint32_t node = 0; node < TC_REPLICAS_MAX; node++)
        for (uint32_t i = 0; i < s->count; i++)
            if (s->processes[i].node == node)
                show_process(s, &s->processes[i], result->dir);
    return 0;
}

static int dump_result(const char *kind, const struct tc_run_request *request, const struct tc_run_result *result,
                       const json_t *json, struct tc_error *err)
{
    struct tc_snapshot *s = mmap(NULL, sizeof *s, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (s == MAP_FAILED)
        return tc_error_set(err, TC_EMEMORY, "no memory");
    plan_snapshot(json, request->scenario->cluster.cluster.n, s);
    s->asks_runtimes = strcmp(kind, "stacks") == 0;
    const int status = take_snapshot(request, result, s, err);
    munmap(s, sizeof *s);
    return status;
}

void tc_dump_finding(const char *kind, const struct tc_run_request *request, const struct tc_run_result *result)
{
    struct tc_error err = {0};
    if (!kind || result->exit_code == tc_error_exit(TC_EINTERRUPTED))
        return;
    json_auto_t *json = tc_result_read(result->dir, &err);
    if (json && (!json_is_object(json_object_get(json, "first")) || !result->end.virtual_record)) {
        printf("dumped    nothing, since the run has no finding in virtual time\n");
    } else if (!json || dump_result(kind, request, result, json, &err) < 0) {
        (void)tc_error_wrap(&err, "--dump");
        tc_failure_print(err.text);
    }
}
