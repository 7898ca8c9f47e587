/* The JSON lines that replicas and clients print. Each observation is one line, written with one write(2):
 *
 *   {"e":"up","node":0,"protocol":"pbft"}
 *   {"e":"execute","node":0,"seq":41,"view":0,"digest":"9c41…","state":"77aa…","origin":"executed","ops":[{"client":128,"ts":17,"digest":"…","fresh":true}]}
 *   {"e":"view","node":0,"view":1,"active":true,"timeout_ns":400000000}
 *   {"e":"stable","node":0,"seq":128,"state":"…"}
 *   {"e":"member","node":0,"seq":9,"index":2,"count":4,"power":1,"member":2,"key":"…"}
 *   {"e":"complaint","node":0,"peer":2,"text":"bad signature on prepare"}
 *   {"e":"fact","node":0,"text":"{\"fact\":\"head\",\"height\":7}"}
 *   {"e":"request","node":128,"ts":17,"digest":"…","op":"<hex>"}
 *   {"e":"reply","node":128,"ts":17,"digest":"…","result":"<hex>","latency_ns":1200345,"ok":true}
 *
 * Other output of a node is kept in its log and ignored here. Foreign implementations may print the same lines with
 * other spacing or order of keys, digests in upper case or with 0x, and text before the object. */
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
