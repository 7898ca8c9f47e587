/* The parts of a replica's output that are the same from run to run. Pure. */
#ifndef TC_CAUSE_H
#define TC_CAUSE_H

#include "oracle.h"

#define TC_CRASH_MESSAGE_MAX 240 /* bytes at the beginning of a crash's message that identify it */

/* What is known about a crash. The texts are borrowed. */
struct tc_crash {
    const char *place;   /* "FILE:LINE, in FUNCTION"; "": not known */
    const char *message; /* the replica's own words; "": none */
    bool has_status;     /* the process has ended */
    int status;          /* its exit code, or minus the signal */
};

/* Writes what is equal for the same bug in different runs: the place ("view.go:12 < :40") and whether the numbers in
 * the message rise, else the message without numbers, else "signal N" or "exit code N", else "". It may contain spaces
 * and slashes. Hunts store it, so its form never changes. */
void tc_crash_cause(const struct tc_crash *crash, char cause[static TC_CAUSE_MAX]);

/* Whether two such causes differ at most in the callers of their place. */
bool tc_crash_is_same_place(const char *cause, const char *other);

/* Writes the first words of a line that have no digits and are no digests, with spaces between them. Returns their
 * length, which is less than `size` ≥ 1. `keeps_values`: also those after "=" or ": ". */
size_t tc_coverage_words(struct tc_slice line, bool keeps_values, char *buffer, size_t size);

#endif
