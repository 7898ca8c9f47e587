/* The justifier of a description that has rules, and what any description leaves unread. */
#ifndef TC_DESCRIBED_JUSTIFY_H
#define TC_DESCRIBED_JUSTIFY_H

#include "oracles/rules/rules.h"

/* env->protocol must be a described protocol with rules. */
extern const struct tc_justifier_ops tc_described_justifier;

/* tc_protocol.find_unread: frames that do not decode, messages without a row, and proposals and votes of which nothing
 * was read. */
bool tc_described_find_unread(const struct tc_protocol *self, const struct tc_message *m, struct tc_unread *out);

/* tc_protocol.may_hold_votes, and tc_protocol.parent_view for rules that have `parent_view`. */
bool tc_described_may_hold_votes(const struct tc_protocol *self, const char *type);
bool tc_described_parent_view(const struct tc_protocol *self, const struct tc_statement *proposal, int64_t *view);

#endif
