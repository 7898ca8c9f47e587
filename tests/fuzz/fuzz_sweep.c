/* Any text as the values of a variable, as the range of a bisection and as --set is read within the limits, or refused
 * with a reason. */
#include "proxy/runner/sources/sweep/sweep.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void must(bool held)
{
    if (!held)
        abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct tc_sweep_variable variable;
    struct tc_sweep_bisection bisection;
    struct tc_error err = {0};
    char text[1024] = "";
    if (size > 0)
        memcpy(text, data, size < sizeof text ? size : sizeof text - 1);
    for (int is_list = 0; is_list < 2; is_list++) {
        const int status = tc_sweep_parse_variable(text, is_list, &variable, &err);
        must(status == 0 ? variable.count >= 1 && variable.count <= TC_SWEEP_VALUES_MAX : err.text[0] != '\0');
    }
    if (tc_sweep_parse_bisection(text, NULL, &bisection, &err) == 0)
        must(bisection.steps >= 1 &&
             tc_sweep_candidate(&bisection, 0) <= tc_sweep_candidate(&bisection, bisection.steps));
    must(tc_overrides_add(text, &err) == 0 || err.text[0]);
    tc_overrides_reset(false);
    return 0;
}
