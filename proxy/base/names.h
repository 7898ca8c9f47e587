/* The names of kinds, phases, verbs and observations in scripts, logs and reports. */
#ifndef TC_NAMES_H
#define TC_NAMES_H

#include "types.h"

#include <string.h>

/* Each returns a static lower-case word, e.g. "view_change", "prepare", "replace", "before";
 * "?" for a number outside the enum. */
const char *tc_kind_name(enum tc_kind kind);
const char *tc_phase_name(enum tc_phase phase); /* TC_PHASE_NONE is ""; see tc_protocol_phase_name */
const char *tc_verb_name(enum tc_verb verb);
const char *tc_how_name(enum tc_how how); /* TC_HOW_ANY is "" */
const char *tc_observation_name(enum tc_observation_kind kind);
const char *tc_disk_call_name(enum tc_disk_call call); /* TC_DISK_NO_CALL is "" */
const char *tc_outage_event_name(enum tc_outage_event event);
const char *tc_run_phase_name(enum tc_run_phase phase);
const char *tc_execution_origin_name(enum tc_execution_origin origin);

/* The inverse; returns the number or -1 if no such word. */
int tc_kind_parse(const char *word);
int tc_phase_parse(const char *word);
int tc_how_parse(enum tc_verb verb, const char *word); /* also -1 if it is a variant of another verb */

/* "2" for a replica, "c0" for a client, "-" for TC_NODE_NONE. Returns `buffer`. */
const char *tc_node_name(uint32_t node, char buffer[static 8]);

/* Whether a user's name can stand for a replica in any output: letters, digits and ._-, shorter than TC_NAME_MAX. It
 * must have a letter and differ from a client's "c0", so that it is not mistaken for another node. False for NULL. */
bool tc_is_replica_name(const char *name);

/* Lower-case hexadecimal of a value; "nil", or "" if absent. At most 2*digest_bytes digits are
 * written (digest_bytes ≤ 32). Returns `buffer`. */
const char *tc_value_text(const struct tc_value *value, size_t digest_bytes, char buffer[static 65]);

/* A value in a sentence: "87e7…f4" for a digest, "nil" or "nothing". A value of up to 16 bytes, which is stored with
 * zeros behind it, is written whole: as quoted text if it is printable, else in hexadecimal. Returns `buffer`. */
#define TC_VALUE_BRIEF_MAX 33
const char *tc_value_brief(const struct tc_value *value, char buffer[static TC_VALUE_BRIEF_MAX]);

/* "shown", "open", "broken". Parsing is false for any other name, and for NULL. */
const char *tc_outcome_name(enum tc_outcome outcome);
bool tc_outcome_parse(const char *name, enum tc_outcome *outcome);

/* Whether the names differ by one wrong letter, two swapped ones, or up to two missing ones. This is stricter than
 * tc_lua_nearest, because it changes a verdict: `min` is no misspelling of `max`, nor `x` of `n`. */
static inline bool tc_is_misspelling(const char *a, const char *b)
{
    size_t same = 0;
    for (; *a && *a == *b; a++, b++)
        same++;
    size_t len_a = strlen(a), len_b = strlen(b);
    for (; len_a > 0 && len_b > 0 && a[len_a - 1] == b[len_b - 1]; len_a--, len_b--)
        same++;
    const bool is_swap = len_a == 2 && len_b == 2 && a[0] == b[1] && a[1] == b[0];
    return is_swap || (same >= 2 && len_a + len_b <= 2);
}

#endif
