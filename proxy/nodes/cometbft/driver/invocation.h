/* The arguments and the environment that a node gets, from its command or from its process. An edge. */
#ifndef TC_COMETBFT_INVOCATION_H
#define TC_COMETBFT_INVOCATION_H

#include "lua/host/config/scenario.h"
#include "proxy/nodes/sockets/facts.h"

#define TC_ROW_MAX ((size_t)256 << 10)

/* Texts that end with a NUL each. One that does not fit is left out. */
struct tc_row {
    char texts[TC_ROW_MAX];
    size_t len;
};

/* Zero-initialised; too large for the stack. */
struct tc_invocation {
    struct tc_row arguments;
    struct tc_row environment; /* NAME=value; the last one of a name counts */
    char program[TC_NAME_MAX]; /* its file name; "": not known */
};

/* Reads a command as turncoat would start it, in its own environment. Lines for a shell are split into words, with
 * variables replaced; assignments anywhere count as environment. What only a shell can know is left out: the output of
 * commands, patterns, and what scripts add. */
void tc_invocation_of_command(const struct tc_start_spec *start, struct tc_invocation *out);

/* Reads them from a process. False: it has ended, or may not be read. */
bool tc_invocation_of_process(const struct tc_inspected *process, struct tc_invocation *out);

/* The value of a variable, which `invocation` owns. NULL: it is not set. */
const char *tc_invocation_variable(const struct tc_invocation *invocation, const char *name);

#endif
