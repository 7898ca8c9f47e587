/* The parts of 'turncoat protocol'. */
#ifndef TC_CLI_PROTOCOL_H
#define TC_CLI_PROTOCOL_H

#include "command.h"
#include "proxy/wire/described/described.h"

/* ---- protocol_new.c ---- */

/* Prints a protocol file for the .proto files among the operands. Errors as tc_proto_load; TC_EUSAGE. */
int tc_protocol_print_new(const struct tc_arguments *a, struct tc_error *err);

/* ---- protocol_report.c ---- */

struct tc_protocol_report; /* how a description reads the messages of a trace */

/* Resets the protocol, which is borrowed. Free the result with free. NULL: out of memory. */
struct tc_protocol_report *tc_protocol_report_new(struct tc_described *protocol);

/* Decodes and examines the frame of one message. `from` and `to` may be TC_NODE_NONE. */
void tc_protocol_report_frame(struct tc_protocol_report *report, const struct tc_protocol_env *env, uint16_t from,
                              uint16_t to, struct tc_slice frame, struct tc_arena *arena);

/* Notes a stream with bytes that begin no frame. `is_wrong`: it was not just cut off. */
void tc_protocol_report_stream(struct tc_protocol_report *report, const char *why, struct tc_slice bytes,
                               bool is_wrong);

/* Prints what was found. False: something is wrong with the description. */
bool tc_protocol_report_print(const struct tc_protocol_report *report);

#endif
