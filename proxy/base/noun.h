/* The names of message types in sentences. lua/probes/lib/nouns.lua does the same for scripts. */
#ifndef TC_NOUN_H
#define TC_NOUN_H

struct tc_noun {
    char text[128];
};

/* What follows "a" or "its" for a message of this type: "prepare", or "type-1 message" if the type is a number. Its
 * plural ends with "s". A long name is cut. */
struct tc_noun tc_noun_of_type(const char *type);

#endif
