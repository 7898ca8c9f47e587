/* State of the checks on an external cluster with encrypted links, kept between messages and answers. */
#ifndef TC_RUN_NETWORK_H
#define TC_RUN_NETWORK_H

#include "checks.h"

struct tc_run_network {
    /* follow.c */
    const struct tc_rpc_identity *identities[TC_REPLICAS_MAX]; /* a node's answer about itself; NULL: none yet */
    struct tc_run_bypass *bypass; /* NULL: turncoat started the nodes and configured their peers */
    /* first_sender.c: the first signer of votes that is not in the cluster file */
    struct {
        uint8_t address[TC_VALUE_SIZE];
        size_t address_len; /* 0: no such signer yet */
        struct tc_run_first_sender first;
        bool several; /* different replicas were the first to send its votes */
    } unlisted;
    /* cluster_file.c: the validator set, as answered by node `source` */
    struct {
        uint16_t source;
        bool whole;                             /* all members have been read */
        uint64_t sequence, power, power_listed; /* of all validators; of those in the cluster file */
        uint32_t unlisted;                      /* number of validators that are not in the cluster file */
        struct tc_nodeset listed;               /* replicas of the cluster file that are validators */
    } members;
    uint8_t misdialled[TC_REPLICAS_MAX]; /* connections of other replicas to a link that is for this one */
};

/* Only for a live run with encrypted links; valid as long as checks->links. */
struct tc_run_network *tc_run_network(const struct tc_run_checks *checks);

/* True if a replica connected on a link that is for another one. This happens when nodes exchange addresses (pex): they
 * also exchange those of turncoat's listeners, each of which is for one dialler. */
bool tc_run_links_misdialled(const struct tc_run_checks *checks, const struct tc_observation *broken);
/* True if a link of this replica was up at any time, which proves that the key in its home is correct. */
bool tc_run_links_was_up(const struct tc_run_checks *checks, uint16_t node);

/* For a vote with a key that is not in the cluster file: the replica that sends each vote of this signer before any
 * other does; TC_NODE_NONE: there is none, or there are too few votes. Such a replica either signs with another key
 * than the cluster file gives, or is the signer's only peer in the file. */
uint16_t tc_run_first_sender_unlisted(struct tc_run_checks *checks, const struct tc_message *m);

#endif
