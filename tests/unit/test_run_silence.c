/* Replicas that stopped sending while the others continued, and the times. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "proxy/nodes/diagnose/silence.c" /* the program's own part, in no library */

#define MS    UINT64_C(1000000)
#define LEAST (1000 * MS)

static struct tc_run_silence silence;
static char text[TC_RUN_SILENCES_MAX];

/* Replicas send every 50 ms, except the stopped one. */
static void speak(uint64_t from_ms, uint64_t until_ms, uint16_t stopped)
{
    for (uint64_t ms = from_ms; ms < until_ms; ms += 50)
        for (uint16_t node = 0; node < 4; node++)
            if (node != stopped)
                tc_run_silence_sent(&silence, node, ms * MS, LEAST);
}

static int begin(void **state)
{
    memset(&silence, 0, sizeof silence);
    return 0;
}

static void a_stopped_replica_is_named(void **state)
{
    speak(0, 1000, TC_NODE_NONE);
    speak(1000, 4000, 2);
    speak(4000, 6000, TC_NODE_NONE);
    speak(6000, 8000, 3);
    assert_string_equal(
        tc_run_silences(&silence, 4, 8000 * MS, LEAST, text),
        "replica 2 sent nothing from 950 ms to 4.00 s; replica 3 sent nothing from 5.95 s to 8.00 s, while "
        "others did");
}

/* A short pause, a cluster without work, and the attack's own effects. */
static void other_pauses_are_not_named(void **state)
{
    speak(0, 1000, TC_NODE_NONE);
    speak(1000, 1900, 2);
    speak(1900, 2000, TC_NODE_NONE);
    speak(9000, 10000, TC_NODE_NONE);
    speak(10000, 14000, 1);
    tc_run_silence_reset(&silence, 1, 14000 * MS);
    speak(14000, 15000, TC_NODE_NONE);
    assert_string_equal(tc_run_silences(&silence, 4, 15000 * MS, LEAST, text), "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_stopped_replica_is_named, begin),
        cmocka_unit_test_setup(other_pauses_are_not_named, begin),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
