/* The words for views and sequence numbers in a report: those of the protocol in result.json. */
#ifndef TC_WORDS_H
#define TC_WORDS_H

#include "json.h"
#include "proxy/protocol/protocol.h"

/* The result's protocol; NULL if it is not known: then the usual words are used. */
const struct tc_protocol *tc_words_protocol(const json_t *result);

/* Adds a text of turncoat's own (at most 1 KB) in the protocol's words: see tc_text_words. Not escaped. */
void tc_words_add(struct tc_buf *out, const struct tc_protocol *protocol, const char *text);

#endif
