/* Private to lines*.c and their tests. */
#ifndef TC_LINES_INTERNAL_H
#define TC_LINES_INTERNAL_H

#include "lines.h"

/* Reads the frequent kinds of lines, ten times faster than a JSON parser, if they are formatted exactly as by
 * tc_line_write. False: the line must be parsed as JSON. */
bool tc_line_scan(struct tc_slice line, struct tc_arena *arena, struct tc_observation *out);

/* Parses a line as JSON; results and errors as tc_line_parse. */
int tc_line_parse_json(struct tc_slice line, struct tc_arena *arena, struct tc_observation *out, struct tc_error *err);

#endif
