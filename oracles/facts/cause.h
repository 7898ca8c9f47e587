/* The parts of a replica's output that are the same from run to run. Pure. */
#ifndef TC_CAUSE_H
#define TC_CAUSE_H

#include "oracle.h"

#define TC_CRASH_MESSAGE_MAX 240 /* bytes at the beginning of a crash's message that identify it */

/* What is known about a crash. The texts are borrowed. */
struct tc_crash {
    const char *place;   /* "FILE:LINE, in FUNCTIONS, at DETAIL"; "": not known */
    const char *message; /* the replica's own words; "": none */
    bool has_status;     /* the process has ended */
    int status;          /* its exit code, or minus the signal */
};

/* Writes what is equal for the same bug in different runs: the place ("view.go:12 < :40") and whether the numbers in
 * the message rise, else the message without numbers, else "signal N" or "exit code N", else "". It may contain spaces
 * and slashes. Hunts store it, so its form never changes. */
void tc_crash_cause(const struct tc_crash *crash, char cause[static TC_CAUSE_MAX]);

/* Writes what tells the crash from others in any build: its functions or else its file, the detail of its place, and
 * the constant words of its message; else its status. What exceeds `size` >= 32 is replaced by a hash. Users commit it
 * as part of an identity. */
void tc_crash_signature(const struct tc_crash *crash, char *signature, size_t size);

/* Writes the message for a reader: a line of a log loses its time and its fields. `size` >= 4. */
void tc_crash_quote(const char *message, char *quote, size_t size);

/* Writes the first words of a line that have no digits and are no digests, with spaces between them. Returns their
 * length, which is less than `size` ≥ 1. `keeps_values`: also those after "=" or ": ". */
size_t tc_coverage_words(struct tc_slice line, bool keeps_values, char *buffer, size_t size);

#endif
