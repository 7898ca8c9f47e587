/* --set, and the sweeps of `turncoat sweep` and `turncoat run`. */
#ifndef TC_CLI_SWEEP_H
#define TC_CLI_SWEEP_H

#include "command.h"
#include "lua/host/config/overrides.h"

tc_command_fn tc_command_sweep;

/* Makes the values of --set hold for the files that are read from now on. TC_EUSAGE. */
int tc_command_set(const struct tc_arguments *arguments, struct tc_error *err);

/* Loads the scenario of the first operand with all options. Its sweep gets the entries of the command line. Errors as
 * tc_scenario_load and tc_command_apply. */
int tc_command_load(const struct tc_arguments *arguments, struct tc_scenario *scenario, struct tc_error *err);

/* Whether a scenario of tc_command_load varies or bisects something that --set does not fix. */
bool tc_command_is_sweep(const struct tc_arguments *arguments, const struct tc_scenario *scenario);

/* Checks the measures of a single run. TC_EUSAGE. */
int tc_command_check_measures(const struct tc_arguments *arguments, const struct tc_scenario *scenario,
                              struct tc_error *err);

#endif
