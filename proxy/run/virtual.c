/* The virtual world. */
#include "internal.h"

const struct tc_run_world tc_run_virtual_world = {.source = "wire"};
