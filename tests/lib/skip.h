/* Skips of cmocka tests, with a reason for the summary of tests/run. */
#ifndef TC_TESTS_SKIP_H
#define TC_TESTS_SKIP_H

/* Ends the test. A macro, so that it needs <cmocka.h> only where it is used. */
#define skip_because(reason) (print_message("%s\n", reason), skip())

#endif
