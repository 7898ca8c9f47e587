/* The formats of stored data. Each has a number of its own, which does not follow the release's version.
 *
 * Raise a number when data changes so that an earlier reader would misread it, and migrate the lower numbers where the
 * data is read. Data without a number has format 1. reference/manual/formats.md says where each number is stored. */
#ifndef TC_FORMATS_H
#define TC_FORMATS_H

#include "error.h"

/* name, the number that this program writes, what a message calls the data */
#define TC_FORMAT_TABLE(X)                                                                                             \
    X(RUN, 1, "the result of a run") /* with its directory's tables and timeline; a baseline is a set of these */      \
    X(PROBE, 1, "the result of a probe")                                                                               \
    X(GATE, 2, "the result of a gate")                                                                                 \
    X(SWEEP, 1, "the result of a sweep")                                                                               \
    X(HUNT, 1, "the result of a hunt")                                                                                 \
    X(DECISIONS, 2, "the recording") /* raise it also if the same recording gives another run */                       \
    X(SCRIPT_API, 3, "the recording's script_api")                                                                     \
    X(OBSERVATIONS, 1, "the list of observations")                                                                     \
    X(CORPUS, 1, "the corpus")                                                                                         \
    X(REACTIONS, 1, "the map")                                                                                         \
    X(FINDING, 2, "the known finding")                                                                                 \
    X(TESTS, 1, "the ledger of tests")                                                                                 \
    X(INIT_RECORD, 1, "the record of init")

enum tc_stored_format {
#define TC_FORMAT_ID(name, number, what) TC_FORMAT_##name,
    TC_FORMAT_TABLE(TC_FORMAT_ID)
#undef TC_FORMAT_ID
};

/* The number that this program writes, and the highest that it reads. */
int tc_format_number(enum tc_stored_format format);

/* 0 if this program reads the number `found`. Otherwise the error begins with `place`, such as a path: TC_EUNSUPPORTED
 * for a higher number, with the advice to upgrade turncoat; TC_EMALFORMED for one below 1. Both exit with 64. */
int tc_format_check(enum tc_stored_format format, int64_t found, const char *place, struct tc_error *err);

#endif
