#include "coverage.h"

#include <stdio.h>

const char *tc_finding_cause(const struct tc_finding *finding, char *buffer, size_t size)
{
    snprintf(buffer, size, "%s", tc_finding_key(finding));
    return buffer;
}
