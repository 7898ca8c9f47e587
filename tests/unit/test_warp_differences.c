/* Each experiment runs directly and in virtual time. It must note the same results in both, unless the run in virtual
 * time counts what it has used as not faithful. The experiments are in tests/lib/warp_experiments_*.c. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "tests/lib/warp_case.h"

#define EXPERIMENTS_MAX 128

/* warp_run_case fails unless the record has just the doubt that the experiment names. */
static void compare(void **state)
{
    const struct warp_outcome *outcome = warp_run_case(*state, 1);
    const char *direct = warp_run_directly(*state);
    if (outcome->record.doubt_count == 0)
        assert_string_equal(outcome->notes, direct);
    else if (strcmp(outcome->notes, direct) != 0)
        print_message("counted: '%s', directly '%s'\n", outcome->notes, direct);
}

int main(void)
{
    static struct CMUnitTest tests[EXPERIMENTS_MAX + 1];
    const struct warp_case *const lists[] = {warp_signal_experiments, warp_socket_experiments};
    size_t count = 0;
    for (size_t i = 0; i < sizeof lists / sizeof(void *); i++)
        for (const struct warp_case *c = lists[i]; c->name && count < EXPERIMENTS_MAX; c++)
            tests[count++] = (struct CMUnitTest){c->name, compare, NULL, NULL, (void *)c};
    return warp_run_suite("test_warp_differences", &(struct warp_case){0}, tests, NULL);
}
