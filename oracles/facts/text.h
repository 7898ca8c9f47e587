/* Bounded text buffers for the sentences of findings and verdicts. Pure. */
#ifndef TC_TEXT_H
#define TC_TEXT_H

#include "proxy/base/nodeset.h"
#include "proxy/base/words.h"

struct tc_protocol;

/* Decodes one code point from `len` ≥ 1 bytes of UTF-8. Returns its length in bytes; 0: it is not valid. */
size_t tc_text_read_point(const uint8_t *s, size_t len, uint32_t *point);

/* Appends at most `len_max` ≥ 3 bytes: the text, or whole characters of its beginning and "…". */
void tc_text_shortened(struct tc_text *t, const char *text, size_t len_max);

/* A piece of a sentence as a value, so that the sentence is one format: tc_text_add(t, "%s left",
 * tc_say_who(node).text). Such a text lives until the end of its statement. */
struct tc_said {
    char text[TC_NODES_MAX * sizeof "c127,"]; /* holds the names of all nodes */
};

/* A number with a comma between thousands: 12,003. */
struct tc_said tc_say_number(uint64_t number);

/* A shortened value: first two bytes … last byte in hexadecimal, "nil" or "nothing". */
struct tc_said tc_say_value(const struct tc_value *value);
/* Appends the same, but in full if the shortened value would look like `other`. */
void tc_text_value_unlike(struct tc_text *t, const struct tc_value *value, const struct tc_value *other);

/* The members of a set: "0, 2, c1"; "none" if it is empty. */
struct tc_said tc_say_nodes(const struct tc_nodeset *set);

/* Appends the same with runs of five replicas or more as ranges: "0, 2–9". */
void tc_text_ranges(struct tc_text *t, const struct tc_nodeset *set);

/* "replica 2", "client c0" or "an unknown node". */
struct tc_said tc_say_who(uint32_t node);

/* "replica 0" or "replicas 0, 2" (clients likewise named c0). */
struct tc_said tc_say_whos(const struct tc_nodeset *set);

/* Appends a clause like "; replica 2 was faulty or cut off". The set may be empty. */
void tc_text_faulty(struct tc_text *t, const struct tc_nodeset *set);

/* The protocol's words for a view and for a sequence number (static): "view" and "sequence", "round" and "height". Here
 * and below `protocol` may be NULL, for the usual words. */
const char *tc_view_word(const struct tc_protocol *protocol);
const char *tc_sequence_word(const struct tc_protocol *protocol);

/* These give "view 3" or "round 3"; "sequence 1,913" or "height 1913" (without a comma, as its nodes print and accept
 * it); or both, "view 3, sequence 1,913" or "height 1913, round 3", where NULL leaves one out. */
void tc_text_view(struct tc_text *t, const struct tc_protocol *protocol, uint64_t view);
struct tc_said tc_say_sequence(const struct tc_protocol *protocol, uint64_t sequence);
void tc_text_place(struct tc_text *t, const struct tc_protocol *protocol, const uint64_t *view,
                   const uint64_t *sequence);

/* Appends a text of turncoat's own in the protocol's words, whole words only: "sequence numbers compared" becomes
 * "heights compared", "view timer" becomes "round timer" and "view changes" become "failed rounds". Not for texts from
 * a message, a script or a log. */
void tc_text_words(struct tc_text *t, const struct tc_protocol *protocol, const char *text);

/* A duration with three significant digits: 412 ms, 1.5 s, 83 us. */
struct tc_said tc_say_duration(uint64_t duration_ns);

#endif
