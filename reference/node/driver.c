/* The driver of all protocols whose nodes are `turncoat replica`. */
#include "lines.h"

static int parse_line(const struct tc_protocol *protocol, struct tc_slice line, struct tc_arena *arena,
                      struct tc_observation *out, struct tc_error *err)
{
    return tc_line_parse(line, arena, out, err);
}

const struct tc_driver tc_reference_driver = {.parse_line = parse_line, .prints_complaints = true};
