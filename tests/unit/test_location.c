/* The entry `at` of a cluster file. Its parts become arguments of ssh, docker and kubectl. */
#include "lua/host/config/location.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static struct tc_location parse(const char *text)
{
    struct tc_location location;
    struct tc_error err = {0};
    char again[TC_PATH_MAX];
    if (tc_location_parse(text, false, &location, &err) < 0)
        fail_msg("%s", err.text);
    assert_string_equal(tc_location_text(&location, again), text);
    return location;
}

static void test_each_form_is_read_and_written_again(void **state)
{
    struct tc_location location = parse("ssh://root@[fd00::1]:2222");
    assert_string_equal(location.number, "2222");
    location = parse("compose://ledger/node/2");
    assert_string_equal(location.group, "ledger");
    assert_string_equal(location.name, "node");
    location = parse("kubernetes://arn:aws:eks:eu-west-1:1:cluster/staging/testnet/pod/validator-0?container=node");
    assert_string_equal(location.context, "arn:aws:eks:eu-west-1:1:cluster/staging");
    assert_string_equal(location.group, "testnet");
    assert_string_equal(location.container, "node");
    assert_int_equal(parse("docker://lab/node1").way, TC_WAY_DOCKER);
    assert_int_equal(parse("elsewhere").way, TC_WAY_ELSEWHERE);
}

static void test_options_shell_text_and_partial_names_are_refused(void **state)
{
    static const char *const texts[] = {"ssh://-oProxyCommand=id",
                                        "ssh://root@-host",
                                        "ssh://host;id",
                                        "ssh://host:22 -v",
                                        "ssh://",
                                        "docker://--privileged",
                                        "docker://$(id)",
                                        "compose://ledger",
                                        "kubernetes://testnet/pod/validator-0",
                                        "kubernetes://staging/testnet/statefulset/validator",
                                        "kubernetes://staging/testnet/pod/validator-0?image=--help",
                                        "hereabouts",
                                        "telnet://host"};
    struct tc_location location;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        if (tc_location_parse(texts[i], false, &location, NULL) != TC_EUSAGE)
            fail_msg("%s was accepted", texts[i]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_each_form_is_read_and_written_again),
                                       cmocka_unit_test(test_options_shell_text_and_partial_names_are_refused)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
