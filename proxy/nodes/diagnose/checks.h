/* Finds what is wrong with a set-up before an oracle blames a replica for it: a mistake in the cluster file or in a
 * protocol's description, missing keys, links and logs, connections past turncoat. A check ends the run, or tells the
 * session's judge what it cannot know. Errors are negative TC_E* codes with a text in `err`. */
#ifndef TC_DIAGNOSE_CHECKS_H
#define TC_DIAGNOSE_CHECKS_H

#include "dials.h"
#include "idling.h"
#include "proxy/nodes/attach/nodes.h"
#include "relaying.h"
#include "silence.h"
#include "unread.h"

#include "injectors/network.h"

/* The newest votes with one replica's key, and the replica that sent them first: first_sender.c. */
struct tc_run_first_sender {
    uint64_t sequence, view; /* of the newest vote */
    uint64_t begun;          /* sequence number of the first vote, plus 1; 0: no vote yet */
    uint32_t type;           /* of the newest vote */
    uint32_t times;          /* new votes in a row that `sender` sent first */
    uint16_t sender;         /* replica that sent the newest vote first */
    bool own;                /* the replica itself sent a new vote first */
};

/* The caller sets the first group of fields, whose pointers are borrowed, and zeroes the rest. */
struct tc_run_checks {
    const struct tc_scenario *scenario; /* as in `nodes` */
    struct tc_session *session;         /* as in `nodes` */
    struct tc_run_nodes *nodes;
    enum tc_run_phase phase; /* the caller keeps it up to date; TC_RUN_ENDED also before the first phase */
    bool quiet;              /* print no notes */
    bool silent;             /* print no errors either */
    bool verify_all;         /* turncoat verifies every signature */
    bool is_brief;           /* nodes are queried seldom if their output is read */
    bool pass_through;       /* turncoat decodes no message */
    /* Ends the run with a copy of this error: the cluster file is wrong. */
    void (*abort)(void *self, const struct tc_error *err);
    void *abort_self;

    struct tc_nodeset keys_checked;   /* replicas with a signature that was verified */
    struct tc_nodeset other_clusters; /* nodes that announce another cluster id */
    bool is_proposal_checked;
    uint8_t proposals_wrong;          /* capture: those that did not verify */
    uint8_t keys_wrong[TC_NODES_MAX]; /* capture: messages of each node that did not verify */
    struct tc_run_first_sender first_senders[TC_REPLICAS_MAX];
    struct tc_run_silence silence;
    struct tc_run_unread reading;
    struct tc_run_relaying relaying;
    struct tc_run_dials dials;
    struct tc_run_idling idling;
    unsigned unlisted_votes;      /* votes with keys that are not in the cluster file */
    struct tc_run_links *links;   /* state of each encrypted link; NULL: links are not encrypted */
    bool past_known;              /* earlier_decisions.c: whether the cluster decided before turncoat saw a message */
    uint32_t unseen;              /* executions before that is known */
    struct tc_nodeset unread;     /* replicas whose executions cannot be read */
    bool mistake;                 /* the cluster file is wrong: the run ends without a verdict */
    struct tc_run_direct *direct; /* connections past turncoat, as the kernel shows them; NULL: not watched */
    struct tc_links bypassed;     /* pairs of replicas with a connection past turncoat that was reported */
    struct tc_follow *follow;     /* queries the nodes; NULL: none has an RPC address */
    struct tc_sender *sender;     /* the built-in load; NULL: there is none */
    struct tc_nodeset lacking;    /* nodes that stopped answering, or gave incomplete answers */
};

/* ---- logs.c ---- */

/* Sets the callbacks for logs that cannot be read or parsed, and the protocol's pace. Call before tc_live_open, once
 * session->cluster is complete. */
void tc_run_logs_configure(struct tc_run_checks *checks, struct tc_live_config *config);

/* ---- cluster_file.c, first_sender.c: checks of an external cluster by its messages ---- */

/* Compares the messages of an external cluster with the cluster file; on a mistake it ends the run with TC_EUSAGE. */
void tc_run_check(struct tc_run_checks *checks, const struct tc_observation *observation);

/* The same check for a node's answer about itself: its network and the key with which it signs (NULL: not in the
 * answer). */
void tc_run_check_identity(struct tc_run_checks *checks, uint16_t node, const char *network, const uint8_t *public_key);

/* The replica that repeatedly sends votes of this message's signer before the signer itself does, which means that keys
 * are swapped; else TC_NODE_NONE. Only for messages that the attack did not touch. */
uint16_t tc_run_first_sender(struct tc_run_checks *checks, const struct tc_message *m);
/* Call before the verdict: the run is inconclusive if there were too few votes to detect swapped keys. */
void tc_run_first_sender_end(struct tc_run_checks *checks);

/* ---- earlier_decisions.c ---- */

/* Tells the judge if the cluster decided something before turncoat saw a message. Call it before the judge gets the
 * observation. */
void tc_run_past_observe(struct tc_run_checks *checks, const struct tc_observation *observation);

/* ---- description.c ---- */

#define TC_RUN_DESCRIPTION_MAX TC_AUDIT_TEXT_SIZE /* bytes, with the NUL */

/* Begins to audit the messages of a described protocol. Call it before the first message. */
void tc_run_description_open(const struct tc_run_checks *checks);
/* What is wrong with the description, as far as the run's messages show; NULL: nothing, or the protocol is built in. */
const char *tc_run_description_fault(const struct tc_run_checks *checks, char text[static TC_RUN_DESCRIPTION_MAX]);

/* ---- dropped_calls.c ---- */

/* Call it before the verdict: a halt accuses no replica if a correct one still waits for a call that was dropped. */
void tc_run_dropped_calls_end(struct tc_run_checks *checks);

/* ---- attack_needs.c ---- */

/* Call it once the session has a script. TC_EUSAGE: the protocol or the world lacks what the attack needs; TC_EKEY: the
 * attack signs, but no secret key is available. */
int tc_run_attack_needs(const struct tc_run_checks *checks, struct tc_error *err);
/* TC_EKEY if the attack signs, and the secret key of one of these replicas is missing. */
int tc_run_signing_keys(const struct tc_run_checks *checks, const struct tc_nodeset *traitors, struct tc_error *err);
/* TC_EKEY if the secret key of a traitor is missing. Call when the traitors are known. */
int tc_run_traitor_keys(const struct tc_run_checks *checks, struct tc_error *err);

/* ---- bypass_sockets.c: connections between replicas that do not pass through turncoat ---- */

/* Starts to watch for them. Does nothing unless the cluster runs already, and is configured to dial turncoat.
 * TC_EMEMORY. */
int tc_run_direct_open(struct tc_run_checks *checks, struct tc_error *err);
/* Reports the connections between replicas past turncoat that were found since the last call, as
 * TC_OBS_BYPASS. Call it outside of the engine's steps. */
void tc_run_direct_report(struct tc_run_checks *checks);
void tc_run_direct_close(struct tc_run_checks *checks); /* safe if it was not opened */

#endif
