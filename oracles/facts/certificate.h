/* Checks whether a certificate in a message is valid: enough distinct members, each with a valid signature, for one
 * value. It is flawed if it has too few even with all that cannot be verified, and otherwise undecided. */
#ifndef TC_CERTIFICATE_H
#define TC_CERTIFICATE_H

#include "oracles.h"

/* What is wrong with a message's certificates. */
struct tc_certificate_flaw {
    char text[256];            /* "the prepared certificate for view 0, sequence 7 has 2 valid signers, 3 are needed" */
    const char *defect;        /* why members are missing, as a static identifier: "repeated-signer" */
    uint64_t checked;          /* certificates checked */
    bool undecided;            /* a signature could not be checked (budget, missing key): not reported as a flaw */
    uint64_t unsigned_count;   /* of those checked: undecided, because the description gives no signers or signatures */
    uint64_t untold_count;     /* not checked: the members of a described protocol are not known for them */
    struct tc_statement what;  /* the flawed statement */
    struct tc_nodeset members; /* its distinct members, but for those with a wrong signature */
    bool has_strangers;        /* some signers are no replicas of the cluster file; their signatures are unchecked */
};

/* Checks the certificates that the message carries, by the shape of its statements:
 *  - a certificate statement: the proposal and votes embedded in it (or the signers it names) for its value;
 *  - the checkpoints embedded in a view change or a state;
 *  - the view changes embedded in a new view, and what each of them carries.
 * True if all are valid (or undecided), false with the first flaw. */
bool tc_certificates_valid(const struct tc_oracle_env *env, const struct tc_message *m,
                           struct tc_certificate_flaw *flaw);

/* The same for the one statement of the kind certificate at `index`. */
bool tc_certificate_valid(const struct tc_oracle_env *env, const struct tc_message *m, uint32_t index,
                          struct tc_certificate_flaw *flaw);

#endif
