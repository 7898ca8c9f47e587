/* Finds votes and decisions that exist but could not be read. Safety is not shown without them, so the judge is told
 * what is missing and what to add (tc_judge_unread). */
#ifndef TC_DIAGNOSE_UNREAD_H
#define TC_DIAGNOSE_UNREAD_H

#include "injectors/network.h"
#include "proxy/protocol/auditor.h"

#define TC_UNREAD_SIZE    TC_AUDIT_TEXT_SIZE /* bytes of a reason, with the NUL */
#define TC_UNREAD_RECENT  16
#define TC_UNREAD_BUCKETS 64

struct tc_run_checks;

/* Zeroed at the start of a run. */
struct tc_run_unread {
    struct tc_faults faults;  /* the latest */
    struct tc_links changed;  /* links on which the attack changed bytes */
    char why[TC_UNREAD_SIZE]; /* the first messages that are known to be unread; "": none */
    /* Messages between replicas, by a hash of the bytes in front of their length, which may tell their type. */
    struct {
        uint64_t decoded, undecoded;
    } buckets[TC_UNREAD_BUCKETS];
    uint64_t framed_bytes;             /* of all of them */
    uint64_t recent[TC_UNREAD_RECENT]; /* hashes of messages that did not decode */
    uint32_t recent_next;
    bool has_failed; /* a function or the adapter, on such a message */
    /* logs.c */
    struct tc_nodeset deciders;       /* replicas of which a decision was read */
    uint64_t decided, voted;          /* 1 + the highest sequence number of decisions; of votes */
    uint64_t voted_count;             /* how often `voted` rose */
    uint64_t missed[TC_REPLICAS_MAX]; /* sequence numbers that others decided while the replica was reachable */
    struct {
        uint64_t next;  /* 1 + the highest sequence number that it has voted for */
        uint64_t count; /* how often that rose since its last decision, while its log's command was silent */
    } votes[TC_REPLICAS_MAX];
    uint64_t first_heights[TC_REPLICAS_MAX]; /* that each replica gave in its first answer over RPC */
};

/* Call it with every observation. */
void tc_run_unread_observe(struct tc_run_checks *checks, const struct tc_observation *observation);

/* Tells the judge what was not read. Call it before tc_judge_finish, while the world is open. Returns a note for the
 * report, in `text`, or NULL. */
const char *tc_run_unread_end(struct tc_run_checks *checks, uint64_t now_ns, char text[static TC_UNREAD_SIZE]);

/* The note that names the unread traffic which may matter, in `text`; NULL: there is none. Call it after that. */
const char *tc_run_unread_note(const struct tc_run_checks *checks, char text[static TC_UNREAD_SIZE]);

/* Whether such messages were sent in a protocol with votes, but without the rules that would notice a step which rests
 * on one of them. */
bool tc_run_unread_is_unweighed(const struct tc_run_checks *checks);

/* Each of these returns the reason in `text`, or NULL if everything was read. */

/* unread.c: messages that could not be framed or decoded. */
const char *tc_run_unread_messages(const struct tc_run_checks *checks, char text[static TC_UNREAD_SIZE]);
/* logs.c: a correct replica of which no decision was read. */
const char *tc_run_unread_decisions(const struct tc_run_checks *checks, char text[static TC_UNREAD_SIZE]);

/* logs.c: counts votes and decisions. */
void tc_run_logs_observe(struct tc_run_checks *checks, const struct tc_observation *observation);

#endif
