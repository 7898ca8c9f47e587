/* Helpers for jansson. All reports are made from result.json, which may have been edited or cut since. So every reader
 * returns a value: "" or 0 for a member that is missing or has another type. */
#ifndef TC_JSON_H
#define TC_JSON_H

#include "buf.h"
#include "proxy/base/error.h"
#include "proxy/base/notes.h"
#include "proxy/base/types.h"

#include <jansson.h>

/* NOLINTBEGIN(bugprone-macro-parentheses): the first arguments are declared */

/* Declares `item`, and sets it to each element of an array, also to those that the body appends. */
#define TC_JSON_EACH(item, array)                                                                                      \
    for (size_t item##_at = 0, item##_once = 1; item##_once; item##_once = 0)                                          \
        for (json_t *item##_all = (json_t *)(array), *item = json_array_get(item##_all, 0); item;                      \
             item = json_array_get(item##_all, ++item##_at))

/* Declares `key`, and sets it to the name of each member of an object, which is evaluated in each round. */
#define TC_JSON_KEYS(key, object)                                                                                      \
    for (const char *key = json_object_iter_key(json_object_iter((json_t *)(object))); key;                            \
         key = json_object_iter_key(json_object_iter_next((json_t *)(object), json_object_key_to_iter(key))))

/* NOLINTEND(bugprone-macro-parentheses) */

/* A JSON string of untrusted text (invalid UTF-8 becomes U+FFFD). NULL counts as "". NULL if out of memory. */
json_t *tc_json_text(const char *text);
/* The same for the text of a buffer, which is freed. */
json_t *tc_json_take_text(struct tc_buf *text);
/* A number, or null for TC_NEVER_NS and what a signed 64-bit integer does not hold. */
json_t *tc_json_time(uint64_t time_ns);
/* The numbers of the set's nodes, ascending. NULL if out of memory. */
json_t *tc_json_nodes(const struct tc_nodeset *set);

/* A count; one that a signed 64-bit integer cannot hold becomes the largest such integer. */
json_t *tc_json_count(uint64_t value);
/* Puts the new value into the object, which takes ownership; null if the value is NULL (out of memory). */
void tc_json_set(json_t *object, const char *name, json_t *value);
/* The same for a text, as by tc_json_text. An empty one, or NULL, is left out. */
void tc_json_set_text(json_t *object, const char *name, const char *text);

/* A member of an object (NULL: of none): "", 0 or false if it is missing or has another type. Borrowed. */
const char *tc_json_string(const json_t *object, const char *name);
int64_t tc_json_integer(const json_t *object, const char *name);
/* The integer, or TC_NEVER_NS if it is missing, null or negative. */
uint64_t tc_json_ns(const json_t *object, const char *name);
/* The number of a node, or TC_NODE_NONE. */
uint16_t tc_json_node(const json_t *object, const char *name);
double tc_json_number(const json_t *object, const char *name);
bool tc_json_true(const json_t *object, const char *name);
/* The string at `index` of the list that is this member, or "". Borrowed. */
const char *tc_json_string_at(const json_t *object, const char *name, size_t index);
/* Whether the member exists and is not null. */
bool tc_json_has(const json_t *object, const char *name);
/* Whether tc_json_string gives this text. */
bool tc_json_is(const json_t *object, const char *name, const char *text);
/* The first object of an array for which tc_json_is holds, or NULL. Borrowed. */
json_t *tc_json_find(const json_t *array, const char *name, const char *text);
/* Writes DIR/NAME, indented, by replacing it at once: a reader sees the old file or the new one. TC_EIO, TC_EMEMORY
 * (also for a NULL value). */
int tc_json_save(const char *dir, const char *name, const json_t *value, struct tc_error *err);
/* Parses JSON text after tc_clean. A real number that is whole becomes an integer, because other programs write 4 as
 * 4.0. The caller releases the value; NULL with the reason in `why`. */
json_t *tc_json_parse(struct tc_slice text, json_error_t *why);
/* The object in a file of at most bytes_max bytes, released by the caller. NULL with the reason in err: TC_ENOT_FOUND,
 * TC_EIO, TC_ELIMIT, TC_EMALFORMED, TC_EUSAGE (no UTF-8). */
json_t *tc_json_load(const char *dir, const char *name, size_t bytes_max, struct tc_error *err);

/* The kind of the note at this index of a run's "notes"; TC_NOTE_PLAIN if the result gives none. */
enum tc_note_kind tc_json_note_kind(const json_t *result, size_t index);
/* Appends to "notes" and "note_kinds" of a run's result, which has both lists. */
void tc_json_add_note(json_t *result, enum tc_note_kind kind, const char *text);

/* The member `basis` of metrics and thresholds, which only runs with modelled processors have; and why a
 * processor-bound value is not judged. */
#define TC_JSON_MODELLED        "modelled"
#define TC_JSON_PROCESSOR_BOUND "processor-bound"
#define TC_JSON_UNJUDGED        "depends on the processor, which is only modelled here; a live run judges it (--world live)"

/* Whether the modelled processor set the value of a metric or threshold. Such a threshold is neither met nor missed. */
bool tc_json_is_processor_bound(const json_t *item);
bool tc_json_is_missed(const json_t *threshold);
/* A metric of a result; NULL if it has none of this name, tags and statistic. Borrowed. */
const json_t *tc_json_metric(const json_t *result, const char *name, const char *tags, const char *statistic);
/* "measured" or "modelled", for the value of a threshold. Static. */
const char *tc_json_threshold_verb(const json_t *threshold);
/* The measured value of a threshold, in the unit of its metric; "no samples" if there were none. */
void tc_json_threshold_value(const json_t *threshold, struct tc_buf *out);
/* "1 traitor of 1 allowed": the nodes that count for the finding that decided the verdict. */
void tc_json_blame(const json_t *result, struct tc_buf *out);
/* Whether there was a breach with more than f faulty, which theory allows and the scenario did not expect: exit code 1,
 * although the verdict in result.json is "expected". */
bool tc_json_beyond(const json_t *result);
/* "replica 0", "replicas 0, 2 and c1" or "none" for an array of node numbers. Returns `buffer`. */
const char *tc_json_node_list(const json_t *nodes, char *buffer, size_t size);

#endif
