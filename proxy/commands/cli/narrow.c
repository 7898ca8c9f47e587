/* Narrows the findings of a single `turncoat run`, which has no ledger. */
#include "command.h"
#include "runner.h"

#include "proxy/run/run.h"
#include "proxy/runner/triage/narrow.h"
#include "proxy/runner/work/runner.h"
#include "reports/result_read.h"
#include "reports/virtual.h"

#include <stdio.h>

static json_t *list_words(const struct tc_arguments *a, const struct tc_run_request *run)
{
    char date[TC_VIRTUAL_DATE_SIZE];
    json_t *words = json_pack("[s]", "run");
    json_array_append_new(words, json_string_nocheck(run->named));
    tc_command_add_words(a, NULL, words);
    tc_argv_add_seed(words, run->seed);
    tc_argv_add(words, "--date", tc_virtual_format_date(run->date_s, date));
    return words;
}

void tc_command_narrow_run(const struct tc_arguments *a, const struct tc_run_request *run, const char *dir)
{
    static const struct tc_test_source *const sources[] = {&tc_source_narrow, NULL};
    struct tc_test_ledger unwritten = {0};
    struct tc_error err = {0};
    bool is_interrupted;
    json_auto_t *result = run->world->has_machines ? tc_result_read(dir, &err) : NULL;
    if (!tc_narrow_is_needed(result))
        return;
    json_auto_t *withheld = tc_command_list_withheld(a);
    json_auto_t *spec = json_pack("{s:s, s:o, s:o}", "source", tc_source_narrow.name, "words", list_words(a, run),
                                  "dir", json_string_nocheck(dir));
    const struct tc_runner_request request = {.sources = sources,
                                              .host = &tc_command_host,
                                              .spec = spec,
                                              .withheld = withheld,
                                              .ledger = &unwritten,
                                              .dir = dir,
                                              .out_dir = run->out_dir,
                                              .jobs = 1,
                                              .shards = 1,
                                              .is_quiet = true};
    if (!run->quiet)
        printf("\nThe run is repeated with fewer faults, to find those that matter.\n");
    (void)fflush(stdout);
    json_auto_t *answers = tc_runner_play(&request, &is_interrupted, &err);
    if (!run->quiet)
        tc_narrow_print(answers);
}
