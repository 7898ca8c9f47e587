/* The edits of a recording. Each passes the whole recording to a judge, with one kind of misbehaviour in it. */
#ifndef TC_PROTECTION_EDITS_H
#define TC_PROTECTION_EDITS_H

#include "oracles/judge/judge.h"

struct tc_edit {
    const struct tc_judge_config *config;
    const struct tc_observation *begin, *end; /* the recording */
    uint16_t replica;                         /* that misbehaves */
    enum tc_phase phase;                      /* of the votes that are edited */
    struct tc_judge *judge;
    struct tc_statement *statements; /* room for those of one message */
    bool has_changed;                /* set by the edit: the recording had an occasion for it */
};

typedef void tc_edit_fn(struct tc_edit *edit);

/* Changes nothing. */
tc_edit_fn tc_edit_nothing;

/* The replica acts as recorded, but has one vote less than a quorum: the other votes are lost, or their signatures are
 * wrong. */
tc_edit_fn tc_edit_lose_votes, tc_edit_spoil_votes;

/* The replica sends each vote also for another value. */
tc_edit_fn tc_edit_vote_twice;

/* In a further view, a rival of a value that the replica voted for is proposed, and gets the replica's vote. In a
 * chain, the rival has the parent of that earlier block. The first edit shows only the proposer's step, and the second
 * only the voter's. */
tc_edit_fn tc_edit_propose_rival, tc_edit_vote_for_rival;

/* The replica's view changes report nothing. */
tc_edit_fn tc_edit_omit_reports;

/* The replica's proposals after a view change have another value, and an older certificate. */
tc_edit_fn tc_edit_ignore_reports;

/* The replica votes in each view that it gives up. */
tc_edit_fn tc_edit_vote_after_timeout;

/* The replica reports other digests of its state. */
tc_edit_fn tc_edit_change_states;

#endif
