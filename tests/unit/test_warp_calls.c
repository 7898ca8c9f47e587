/* A case for each row of the table in proxy/worlds/virtual/calls.c. The cases are in tests/lib/warp_rows_*.c. */
#include <seccomp.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "tests/lib/warp_case.h"

#define ROWS_MAX 128

static struct warp_case rows[ROWS_MAX + 1];
static size_t row_count;

/* arm64 lacks older calls such as poll and alarm. */
static bool is_absent(const char *name)
{
    return seccomp_syscall_resolve_name(name) < 0 && seccomp_syscall_resolve_name_arch(SCMP_ARCH_X86_64, name) >= 0;
}

static void each_row_has_one_case(void **state)
{
    size_t i = 0, present = 0;
    for (const char *name; (name = tc_warp_call_name(i)); i++) {
        size_t cases = 0;
        if (is_absent(name))
            continue;
        present++;
        for (size_t k = 0; k < row_count; k++)
            cases += strcmp(rows[k].name, name) == 0;
        if (cases != 1)
            fail_msg("%s has %zu cases", name, cases);
    }
    assert_int_equal(present, row_count);
}

int main(void)
{
    const struct warp_case *const lists[] = {warp_time_rows, warp_descriptor_rows, warp_system_rows};
    const struct CMUnitTest others[] = {cmocka_unit_test(each_row_has_one_case), {0}};
    for (size_t i = 0; i < sizeof lists / sizeof(void *); i++)
        for (const struct warp_case *c = lists[i]; c->name && row_count < ROWS_MAX; c++)
            if (!is_absent(c->name))
                rows[row_count++] = *c;
    return warp_run_suite("test_warp_calls", rows, others, NULL);
}
