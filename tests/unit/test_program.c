/* Another build of the replicas' program: what it replaces, and what is refused. */
#define _GNU_SOURCE
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "proxy/nodes/start/program.h"

#define SHELL "/usr/bin/env"

static struct tc_cluster_spec spec;

static void set_command(struct tc_start_spec *start, const char *row, size_t size, uint32_t count)
{
    start->command = tc_start_keep(row, size);
    start->argument_count = count;
}

static void first_word_is_replaced(void **state)
{
    static const char long_one[] = "./node\0start\0--home\0data 0",
                      short_one[] = "/a/path/that/is/longer/than/the/new/one";
    struct tc_error err = {0};
    memset(&spec, 0, sizeof spec);
    spec.commands = true;
    spec.cluster.n = 3;
    set_command(&spec.nodes[0].start, long_one, sizeof long_one, 4);
    set_command(&spec.nodes[1].start, short_one, sizeof short_one, 1);
    assert_int_equal(tc_cluster_program(&spec, SHELL, &err), 0);
    const char *program = spec.program;
    assert_int_equal(program[0], '/');
    const char *word = spec.nodes[0].start.command;
    assert_string_equal(word, program);
    word += strlen(word) + 1;
    assert_string_equal(word, "start");
    assert_string_equal(word + 6, "--home");
    assert_string_equal(word + 13, "data 0");
    assert_string_equal(spec.nodes[1].start.command, program);
    assert_null(spec.nodes[2].start.command); /* it has no command */
}

static void the_same_program_is_replaced_beside(void **state)
{
    static const char first[] = "./node\0primary", worker[] = "/bin/sh\0-c\0./node worker", other[] = "./monitor\0-v";
    struct tc_start_spec *start = &spec.nodes[0].start;
    struct tc_error err = {0};
    char expected[sizeof spec.program + 8];
    memset(&spec, 0, sizeof spec);
    spec.commands = true;
    spec.cluster.n = 1;
    set_command(start, first, sizeof first, 2);
    start->beside[start->beside_count++] = (struct tc_beside_spec){3, worker};
    start->beside[start->beside_count++] = (struct tc_beside_spec){2, other};
    assert_int_equal(tc_cluster_program(&spec, SHELL, &err), 0);
    snprintf(expected, sizeof expected, "%s worker", spec.program);
    assert_string_equal(start->beside[0].command + sizeof "/bin/sh\0-c", expected);
    assert_memory_equal(start->beside[1].command, other, sizeof other);
}

/* A line for the shell, as `start` has it if it is a text. */
static void set_line(const char *line)
{
    static const char shell[] = "/bin/sh\0-c";
    memset(&spec, 0, sizeof spec);
    spec.commands = true;
    spec.cluster.n = 1;
    char row[256];
    memcpy(row, shell, sizeof shell);
    snprintf(row + sizeof shell, sizeof row - sizeof shell, "%s", line);
    set_command(&spec.nodes[0].start, row, sizeof shell + strlen(line) + 1, 3);
}

/* `wanted` has up to two places for the program; NULL: it is refused. */
static void replace_by(const char *program, const char *line, const char *wanted)
{
    struct tc_error err = {0};
    char expected[TC_COMMAND_MAX];
    set_line(line);
    const int status = tc_cluster_program(&spec, program, &err);
    const char *changed = spec.nodes[0].start.command + sizeof "/bin/sh\0-c";
    if (status != (wanted ? 0 : TC_EUSAGE))
        fail_msg("%s: %s%s", line, changed, err.text);
    if (!wanted)
        return;
    snprintf(expected, sizeof expected, wanted, spec.program, spec.program);
    assert_string_equal(changed, expected);
}

static void replace_in_line(const char *line, const char *wanted)
{
    replace_by(SHELL, line, wanted);
}

static void program_of_a_line_is_replaced(void **state)
{
    replace_in_line("./node --id 3", "%s --id 3");
    replace_in_line("  LOG=debug HOME='a b' exec ./node --id 3 >log", "  LOG=debug HOME='a b' exec %s --id 3 >log");
    replace_in_line("'my programs'/a\\ node\" \" start; echo", "%s start; echo");
    replace_in_line("./node", "%s");
    replace_in_line("executor x", "%s x");
}

static void preparations_and_wrappers_stay(void **state)
{
    replace_in_line("ulimit -c 0; ./node 1", "ulimit -c 0; %s 1");
    replace_in_line("mkdir -p data/node && cd data && ../node 2>&1 | tee log",
                    "mkdir -p data/node && cd data && %s 2>&1 | tee log");
    replace_in_line("exec env -i A=1 nice -n 5 stdbuf -oL ./node", "exec env -i A=1 nice -n 5 stdbuf -oL %s");
    replace_in_line("[ $(ls a | wc -l) -gt 1 ] || export A=2; >log ./node",
                    "[ $(ls a | wc -l) -gt 1 ] || export A=2; >log %s");
    replace_in_line("if [ ! -d d ]; then ./node init; fi\n./node start", "if [ ! -d d ]; then %s init; fi\n%s start");
    replace_in_line("./prepare; old/env 1; ./clean", "./prepare; %s 1; ./clean"); /* by its name */
}

static void unclear_commands_are_refused(void **state)
{
    replace_in_line("./prepare && ./node", NULL);
    replace_in_line("strace -f /usr/bin/true", NULL);
    replace_in_line("sleep 9", NULL);
    replace_in_line("python3 -m node", NULL);
    replace_in_line("sh -c './node 1'", NULL);
    replace_in_line("python3 node.py", NULL); /* the other program is no script */
}

static void the_script_of_an_interpreter_is_replaced(void **state)
{
    char script[] = "/tmp/tc-script-XXXXXX";
    const int fd = mkstemp(script);
    assert_true(fd >= 0 && close(fd) == 0);
    replace_by(script, "python3 node.py 1", "python3 %s 1");
    replace_by(script, "A=1 .venv/bin/python3.11 -u src/node.py", "A=1 .venv/bin/python3.11 -u %s");
    replace_by(script, "java -Xmx1g -jar node.jar", "java -Xmx1g -jar %s");
    replace_by(script, "./node a.js", NULL); /* it cannot be executed */
    assert_int_equal(chmod(script, 0700), 0);
    replace_by(script, "./node a.js", "%s a.js");
    unlink(script);
}

static void the_file_of_the_program_is_found(void **state)
{
    char path[PATH_MAX], expected[PATH_MAX];
    struct tc_error err = {0};
    set_line("cd bin && exec './id' -u");
    strcpy(spec.path, "/usr/cluster.lua");
    assert_int_equal(tc_cluster_find_program(&spec, 0, "", path, &err), 0);
    assert_string_equal(path, realpath("/usr/bin/id", expected));
    set_line("$NO_SUCH_VARIABLE/node");
    assert_int_equal(tc_cluster_find_program(&spec, 0, "", path, &err), TC_EUSAGE);
    assert_non_null(strstr(err.text, "cannot find the file of $NO_SUCH_VARIABLE/node"));
}

static void reference_clusters_take_it(void **state)
{
    struct tc_error err = {0};
    memset(&spec, 0, sizeof spec);
    spec.start = true;
    assert_int_equal(tc_cluster_program(&spec, SHELL, &err), 0);
    assert_int_equal(spec.program[0], '/');
}

static void refused_programs(void **state)
{
    struct tc_error err = {0};
    static char row[TC_COMMAND_MAX];
    memset(&spec, 0, sizeof spec);
    assert_int_equal(tc_cluster_program(&spec, SHELL, &err), TC_EUSAGE);
    assert_non_null(strstr(err.text, "this one runs already"));
    spec.commands = true;
    spec.cluster.n = 1;
    set_command(&spec.nodes[0].start, "./node", 7, 1);
    assert_int_equal(tc_cluster_program(&spec, "/no/such/program", &err), TC_EUSAGE);
    assert_int_equal(tc_cluster_program(&spec, "/usr", &err), TC_EUSAGE);
    assert_int_equal(tc_cluster_program(&spec, "/etc/passwd", &err), TC_EUSAGE);
    assert_non_null(strstr(err.text, "expected an executable file"));
    memset(row, 'x', sizeof row);
    row[1] = row[sizeof row - 1] = 0;
    set_command(&spec.nodes[0].start, row, sizeof row, 2);
    assert_int_equal(tc_cluster_program(&spec, SHELL, &err), TC_EUSAGE);
    assert_non_null(strstr(err.text, "longer than"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_same_program_is_replaced_beside),
        cmocka_unit_test(first_word_is_replaced),
        cmocka_unit_test(program_of_a_line_is_replaced),
        cmocka_unit_test(preparations_and_wrappers_stay),
        cmocka_unit_test(unclear_commands_are_refused),
        cmocka_unit_test(the_script_of_an_interpreter_is_replaced),
        cmocka_unit_test(the_file_of_the_program_is_found),
        cmocka_unit_test(reference_clusters_take_it),
        cmocka_unit_test(refused_programs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
