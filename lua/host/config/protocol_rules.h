/* Reads `rules` of a protocol file (reference/manual/rules.md). */
#ifndef TC_PROTOCOL_RULES_H
#define TC_PROTOCOL_RULES_H

#include "oracles/rules/rules.h"
#include "protocol_read.h"

/* Reads `rules` of the table into file->description.rules, which stays NULL without them. Call it after `says`. */
void tc_protocol_rules(struct tc_reader *r, struct tc_protocol_file *file, int table);

/* ---- protocol_rules_check.c ---- */

/* The step that a premise's `of` names: a phase, "view_change", "new_view" or "anything". False: it is none. */
bool tc_protocol_rules_step(const struct tc_description *d, const char *name, uint32_t *step);

/* Whether a row's statements are of this step, or stand for such. */
bool tc_protocol_rules_has_row(const struct tc_description *d, uint32_t step);

/* Records an error if the rules need what the rows lack, or contradict each other. */
void tc_protocol_rules_check(struct tc_reader *r, const struct tc_description *d, const struct tc_rules *rules);

/* ---- protocol_rules_ask.c ---- */

/* Keeps the function on top, which is popped, for tc_protocol_rules_ask; returns its number, from 1. */
int tc_protocol_rules_keep(lua_State *L);

/* tc_rules.ask; `self` is the file. */
enum tc_truth tc_protocol_rules_ask(void *self, int function, const struct tc_rule_question *question);

#endif
