/* Parses one line of observations.jsonl into an observation (line.c writes it). Private to the reports. */
#ifndef TC_RECORD_PARSE_H
#define TC_RECORD_PARSE_H

#include <jansson.h>

#include "proxy/base/arena.h"
#include "proxy/base/error.h"

/* Parses the line; texts, operations and bytes are in `arena`. False if its kind is not known, or the arena is full. A
 * member that is missing or has another type is zero. */
bool tc_record_parse(const json_t *line, struct tc_arena *arena, struct tc_observation *out);

/* The first member that is missing or has another type than turncoat writes; `expected` is set to "a number" or "true
 * or false". NULL: none. */
const char *tc_record_wrong(const json_t *line, const char **expected);

/* The line's enum tc_observation_kind; -1: none. */
int tc_record_kind(const json_t *line);

/* 0 if the line is an observation, or states the format, the time of day or the end. TC_EMALFORMED with the path and
 * the line's number for any other kind; errors of tc_format_check. */
int tc_record_check_kind(const json_t *line, const char *path, uint64_t number, struct tc_error *err);

/* A number of the line, also one written as a text; 0 if there is none. */
uint64_t tc_record_number(const json_t *line, const char *name);

/* A node of the line, TC_NODE_NONE if there is none. */
uint16_t tc_record_node(const json_t *line, const char *name);

#endif
