/* The relay's programs, which turncoat contains. */
#ifndef TC_RUNNING_PROGRAMS_H
#define TC_RUNNING_PROGRAMS_H

#include "proxy/base/error.h"

/* The program for a processor, by the name that uname or an engine has for it; NULL: this machine's. The bytes are
 * static. TC_EUNSUPPORTED with the remedy: this build has none. */
int tc_relay_program(const char *processor, struct tc_slice *program, struct tc_error *err);

#endif
