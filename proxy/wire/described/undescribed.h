/* Finds the fields of a described message that its row does not read. Each search writes a name of the form
 * TYPE.FIELD. The protocol must be a described one with rules. */
#ifndef TC_DESCRIBED_UNDESCRIBED_H
#define TC_DESCRIBED_UNDESCRIBED_H

#include "oracles/rules/rules.h"
#include "parts.h"

/* tc_rules_reader.name_report and tc_rules_reader.name_proof. */
bool tc_undescribed_name_report(const struct tc_protocol *protocol, const struct tc_message *m,
                                char name[static TC_RULES_NAME_MAX]);
bool tc_undescribed_name_proof(const struct tc_protocol *protocol, const struct tc_message *m,
                               char name[static TC_RULES_NAME_MAX]);

/* Whether the message, which has a row, holds more that looks like votes than it has embedded statements. */
bool tc_undescribed_name_votes(const struct tc_description *d, const struct tc_message *m,
                               char name[static TC_RULES_NAME_MAX]);

/* Writes the value of a field that names a type, as the key of its row would be written. */
void tc_undescribed_write_type(const struct tc_field_value *value, char name[static TC_RULES_NAME_MAX]);

#endif
