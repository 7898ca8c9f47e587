/* What a finding means and what to check in the code, and what to do about an open claim. advice.def has the texts.
 * All entries and texts are static. */
#ifndef TC_ADVICE_H
#define TC_ADVICE_H

#include <stddef.h>

struct tc_advice {
    const char *oracle; /* or "threshold"; "": any oracle without an entry, such as a user's own */
    /* The rules or causes that the entry is about, with spaces between them; "": all other findings of the oracle. */
    const char *keys;
    /* A clause without a capital or a full stop. Where it begins with "a replica", a report names the replica. */
    const char *headline;
    const char *means; /* sentences: why the finding matters */
    const char *check; /* sentences: where to look in the code */
};

/* The entry for a finding's rule, else for its cause, else for its oracle. `rule` and `cause` may be NULL or "". Never
 * NULL. */
const struct tc_advice *tc_advice_find(const char *oracle, const char *rule, const char *cause);
/* All entries; NULL after the last. The entries of an oracle are adjacent, and the one without keys comes first. */
const struct tc_advice *tc_advice_at(size_t index);

struct tc_claim_advice {
    const char *claim;    /* "": a check of the attack, or an oracle that the user requires */
    const char *keys;     /* the causes that the entry is about, as above */
    const char *headline; /* a clause: what the run did not demonstrate */
    const char *cure;     /* sentences: what to do. They do not mention --waive, which a report adds. */
};

/* The same for a claim that is open. */
const struct tc_claim_advice *tc_claim_advice_find(const char *claim, const char *cause);
const struct tc_claim_advice *tc_claim_advice_at(size_t index);

#endif
