/* Reads observations.jsonl line by line as observations, for facts that a capture does not contain. */
#ifndef TC_RECORD_STREAM_H
#define TC_RECORD_STREAM_H

#include "proxy/base/error.h"
#include "proxy/base/types.h"

struct tc_record_stream;

/* Opens the file and looks for its wall-clock time. TC_ENOT_FOUND, TC_EIO with path and reason; TC_EMALFORMED: no line
 * is one of observations.jsonl; errors of tc_record_check_kind. */
int tc_record_stream_open(const char *path, struct tc_record_stream **out, struct tc_error *err);
void tc_record_stream_close(struct tc_record_stream *stream);

/* 1 with the next observation, valid until the next call; 0 at the end (a truncated last line is left out);
 * TC_EMALFORMED with file and line; TC_EIO. */
int tc_record_stream_next(struct tc_record_stream *stream, struct tc_observation *out, struct tc_error *err);

/* Whether the file has its last line. If not, the file or the run was cut off. */
bool tc_record_stream_ended(const struct tc_record_stream *stream);

/* The largest run time in it. */
uint64_t tc_record_stream_last_ns(const struct tc_record_stream *stream);

/* The wall-clock time of run time 0, in nanoseconds since 1970. False: the file does not contain it (a simulated
 * run). */
bool tc_record_stream_wall(const struct tc_record_stream *stream, uint64_t *start_wall_ns);

/* The kinds of observations in the file, a bit for each enum tc_observation_kind. */
uint32_t tc_record_stream_kinds(const struct tc_record_stream *stream);

/* The nodes with an execution, a view or a start in the file. Borrowed. */
const struct tc_nodeset *tc_record_stream_sources(const struct tc_record_stream *stream);

/* The nodes that turncoat signed for at any time of the run. Borrowed. */
const struct tc_nodeset *tc_record_stream_signed(const struct tc_record_stream *stream);

/* Run time at which the first connection came up; TC_NEVER_NS if the start of the file has none. */
uint64_t tc_record_stream_first_link_ns(const struct tc_record_stream *stream);

#endif
