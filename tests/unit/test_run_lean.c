/* A lean run leaves no file, and is the same run as a full one. This program also stands in for turncoat's replicas and
 * clients. */
#define _GNU_SOURCE
#include "injectors/process/process.h"
#include "proxy/base/files/files.h"
#include "proxy/commands/cli/command.h"
#include "proxy/run/outcome.h"
#include "proxy/run/run.h"
#include "tests/lib/skip.h"

#include <limits.h>
#include <setjmp.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cmocka.h>

#define PHASE_NS UINT64_C(100000000)

static char out_dir[] = "/tmp/turncoat-lean-XXXXXX";
static struct tc_run_outcome *outcomes; /* of the full and the lean run; shared with their processes */

/* The record stays valid until the next run. */
static struct tc_run_result run_scenario(const struct tc_world *world, uint64_t seed, bool is_lean)
{
    static struct tc_scenario scenario;
    static struct tc_decisions_header header;
    char program[PATH_MAX];
    struct tc_run_result result;
    struct tc_error err = {0};
    memset(&outcomes[is_lean], 0, sizeof *outcomes);
    assert_non_null(realpath("/proc/self/exe", program));
    assert_int_equal(tc_scenario_load(TC_SOURCE_LUA_DIR, "equivocate-half", &scenario, &err), 0);
    for (int phase = 0; phase < TC_RUN_ENDED; phase++)
        scenario.phase_ns[phase] = PHASE_NS;
    const struct tc_run_request request = {.world = world,
                                           .scenario = &scenario,
                                           .lua_dir = TC_SOURCE_LUA_DIR,
                                           .program = program,
                                           .out_dir = out_dir,
                                           .command = "",
                                           .named = scenario.name,
                                           .bug = "",
                                           .repeat_with = "",
                                           .seed = seed,
                                           .date_s = 2000000000,
                                           .header = is_lean ? NULL : &header,
                                           .capture = true,
                                           .judge = true,
                                           .silent = true,
                                           .is_unrendered = true,
                                           .outcome = &outcomes[is_lean],
                                           .is_lean = is_lean};
    const int status = tc_run(&request, &result, &err);
    if (status == TC_EPERMISSION)
        skip_because(err.text);
    if (status < 0)
        fail_msg("%s", err.text);
    return result;
}

/* Only an empty directory can be removed. */
static void assert_no_files(void)
{
    assert_int_equal(rmdir(out_dir), 0);
}

static void assert_same_outcomes(void)
{
    const struct tc_run_outcome *full = &outcomes[false], *lean = &outcomes[true];
    assert_true(full->is_finished && lean->is_finished);
    assert_true(full->effective > 0 && full->decided > 0);
    assert_int_equal(lean->status, full->status);
    assert_int_equal(lean->effective, full->effective);
    assert_int_equal(lean->decided, full->decided);
    assert_int_equal(lean->coverage.reach.state_count, full->coverage.reach.state_count);
}

static void a_lean_run_in_virtual_time_has_the_same_wire(void **state)
{
    const struct tc_run_result lean = run_scenario(TC_WORLD(virtual), 7, true);
    const uint64_t wire = lean.end.virtual_record->wire, turns = lean.end.virtual_record->turns;
    assert_int_equal(lean.end.virtual_record->file_count, 0);
    assert_string_equal(lean.dir, "");
    assert_no_files();
    const struct tc_run_result full = run_scenario(TC_WORLD(virtual), 7, false);
    assert_true(full.end.virtual_record->file_count > 0);
    assert_same_outcomes();
    assert_int_equal(lean.exit_code, full.exit_code);
    assert_int_equal(turns, full.end.virtual_record->turns);
    assert_int_equal(wire, full.end.virtual_record->wire);
}

static void a_lean_simulation_has_the_same_faults(void **state)
{
    const struct tc_run_result lean = run_scenario(TC_WORLD(sim), 7, true);
    assert_no_files();
    const struct tc_run_result full = run_scenario(TC_WORLD(sim), 7, false);
    assert_same_outcomes();
    assert_int_equal(lean.exit_code, full.exit_code);
}

static int make_directory(void **state)
{
    memset(out_dir + strlen(out_dir) - 6, 'X', 6);
    return mkdtemp(out_dir) ? 0 : -1;
}

static int remove_directory(void **state)
{
    tc_files_discard(out_dir);
    return 0;
}

/* In place of the functions of main.c. */
const char *tc_command_lua_dir(const struct tc_arguments *arguments)
{
    (void)arguments;
    return "";
}

int tc_command_seed(const struct tc_arguments *arguments, uint64_t *seed, struct tc_error *err)
{
    return tc_arguments_u64(arguments, TC_OPTION_SEED, 0, seed, err);
}

static int run_node(int argc, char **argv)
{
    static struct tc_arguments arguments;
    struct tc_error err = {0};
    int status = tc_arguments_parse(argc, argv, &arguments, &err);
    if (status == 0)
        status = (arguments.command == TC_COMMAND_CLIENT ? tc_command_client : tc_command_replica)(&arguments, &err);
    return status < 0 ? tc_error_exit(status) : status;
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_lean_run_in_virtual_time_has_the_same_wire, make_directory, remove_directory),
        cmocka_unit_test_setup_teardown(a_lean_simulation_has_the_same_faults, make_directory, remove_directory),
    };
    outcomes = mmap(NULL, 2 * sizeof *outcomes, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (outcomes == MAP_FAILED || sodium_init() < 0)
        return 1;
    return argc > 1 ? run_node(argc, argv) : cmocka_run_group_tests(tests, NULL, NULL);
}
