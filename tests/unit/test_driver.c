/* Every protocol has a driver. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "proxy/nodes/start/driver.h"
#include "proxy/protocol/settings.h"

static void test_every_protocol_has_a_driver(void **state)
{
    for (size_t i = 0; tc_protocols[i]; i++) {
        const struct tc_driver *driver = tc_driver_of(tc_protocols[i]);
        assert_non_null(driver);
        assert_non_null(driver->parse_line);
        assert_int_equal(driver->identities != NULL, tc_protocols[i]->transport != NULL);
        assert_true(!driver->settings || (driver->settings->parse && driver->settings->started));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_every_protocol_has_a_driver)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
