/* turncoat score. */
#ifndef TC_CLI_SCORE_H
#define TC_CLI_SCORE_H

#include "command.h"

tc_command_fn tc_command_score;

#endif
