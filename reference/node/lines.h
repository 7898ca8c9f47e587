/* The JSON lines that replicas and clients print. Each observation is one line, written with one write(2).
 * reference/manual/formats.md has the format. */
#ifndef TC_LINES_H
#define TC_LINES_H

#include "proxy/base/arena.h"
#include "proxy/base/error.h"
#include "proxy/base/types.h"
#include "proxy/protocol/driver.h"

/* Writes the line of an observation with its newline and returns its length. TC_EUNSUPPORTED: this kind has no line;
 * TC_ELIMIT: it does not fit. */
int64_t tc_line_write(const struct tc_observation *observation, char *buffer, size_t size);

/* Reads one line (without newline). The observation's data lives in `arena`; its time and id are not set.
 * TC_EUNSUPPORTED: not a line of this format; TC_EMALFORMED: such a line, but broken (reason in err). */
int tc_line_parse(struct tc_slice line, struct tc_arena *arena, struct tc_observation *out, struct tc_error *err);

#endif
