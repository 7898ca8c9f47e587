/* What single oracles have counted so far, for the metrics. Each function takes the oracle that its name says. */
#ifndef TC_ORACLES_COUNTS_H
#define TC_ORACLES_COUNTS_H

#include "oracles/facts/oracle.h"

/* The slots in which the replica has signed two values. */
uint64_t tc_equivocation_count(const struct tc_oracle *o, uint16_t replica);

/* Whether a request waits or a decision is due, also if the faults excuse the cluster. */
bool tc_recovery_has_work(const struct tc_oracle *o);

/* What became of the requests that clients gave to one replica. */
struct tc_request_counts {
    uint64_t accepted, refused;
    uint64_t undecided;                  /* of the accepted ones, without those that are too recent to judge */
    uint64_t neglected;                  /* of these, the ones that were not lost with a process */
    uint64_t calm_answers, calm_refused; /* its answers, and its refusals, while it had no reason to refuse */
    bool knows_refused, knows_undecided; /* else that count is not known */
    bool is_reported;                    /* the oracle has a finding about its refusals */
};

/* Call them after the oracle has finished. They fill zeroed counts for each replica. False: no request was seen. */
bool tc_inclusion_count(const struct tc_oracle *o, uint64_t now_ns, struct tc_request_counts *counts);
bool tc_client_progress_count(const struct tc_oracle *o, uint64_t now_ns, struct tc_request_counts *counts);

/* Whether the replica is known to have run without ever deciding. */
bool tc_progress_has_never_decided(const struct tc_oracle *o, uint16_t replica);

#endif
