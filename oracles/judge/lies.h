/* The premise of every attack that forges messages: lies that were never sent, or that turncoat could not sign, show
 * nothing. A lie is a message of a script that turncoat signed as a traitor. Pure; of a fixed size. */
#ifndef TC_LIES_H
#define TC_LIES_H

#include "oracles/facts/oracle.h"
#include "oracles/facts/text.h"

#define TC_LIES_KEPT 256 /* unsigned lies that wait to be taken up; the oldest is forgotten */

/* What an unsigned lie told one replica. */
struct tc_lie {
    struct tc_value value;
    uint64_t sequence;
    bool has_sequence;
    uint16_t to;
};

/* Zeroed but for `forged`; `waiting` may be left uninitialised. */
struct tc_lies {
    const struct tc_nodeset
        *forged;               /* the identities that turncoat has signed for so far; borrowed. NULL: not judged */
    uint64_t delivered;        /* lies written to a correct node */
    uint64_t refused;          /* messages of the script that their connection could not carry */
    char refusal[128];         /* why, of the first one */
    uint64_t unsigned_count;   /* delivered lies that kept the signature of another message */
    const char *unsigned_type; /* the first one's row, and its field that looks like a signature */
    char unsigned_field[TC_NAME_MAX];
    bool is_inner;     /* that field is an inner signature */
    uint64_t unplaced; /* delivered lies that are votes without a view or a name of their value */
    bool has_views;    /* a genuine vote had one */
    bool is_taken_up;  /* a correct replica voted for an unsigned lie, or decided it */
    /* A lie is unread until its receiver has run at a later instant. It is missed if that process ends first. */
    uint64_t unread[TC_NODES_MAX], missed;
    uint64_t now_ns;        /* of the latest observation */
    struct tc_nodeset down; /* the nodes that did not run then */
    bool has_unread;
    uint64_t waiting_count;
    struct tc_lie waiting[TC_LIES_KEPT];
};

enum tc_lies_outcome { TC_LIES_NONE = 0 /* nothing was forged */, TC_LIES_SHOWN, TC_LIES_OPEN };

/* Reads any observation. env->faults must be those before it. */
void tc_lies_observe(struct tc_lies *lies, const struct tc_oracle_env *env, const struct tc_observation *observation);

#define TC_LIES_UNPLACED                                                                                               \
    "the forged votes name no view or value, and no proposal of their values was sent, so they contradict no other "   \
    "vote and "                                                                                                        \
    "are no evidence"

/* Whether all lies are votes whose view is that of their value, where no replica has seen the value proposed. No
 * detector can convict their signer. */
bool tc_lies_prove_nothing(const struct tc_lies *lies);

/* The premise as of now. Appends to `t` what was shown, or what is missing; nothing for TC_LIES_NONE. */
enum tc_lies_outcome tc_lies_describe(const struct tc_lies *lies, struct tc_text *t);

#endif
