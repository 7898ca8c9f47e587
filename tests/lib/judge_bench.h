/* A bench for oracles: a made-up protocol, a judge over it, and short functions that build the history of a test.
 *
 * The protocol "toy" has the message types of PBFT. A frame is a list of packed statements and a signature is one byte,
 * valid or not, so that a test can write any history in a few lines. */
#ifndef TC_TEST_JUDGE_BENCH_H
#define TC_TEST_JUDGE_BENCH_H

#include "oracles/judge/judge.h"

enum toy_type {
    TOY_REQUEST = 0,
    TOY_PROPOSE,
    TOY_PREPARE,
    TOY_COMMIT,
    TOY_CHECKPOINT,
    TOY_VIEW_CHANGE,
    TOY_NEW_VIEW,
    TOY_CERTIFICATE,
    TOY_SYNC,
    TOY_REPLY, /* `sequence` is the client's timestamp, as in a request; `value` the result */
    TOY_STEP,  /* its sender announces its current view and sequence number */
    TOY_VOTE,  /* of a chain with one phase; the protocols below do not use it */
    TOY_TYPE_COUNT
};

/* One statement to send. `value`: a letter stands for 32 bytes of it, 0 for none, '-' for NIL. */
struct toy {
    enum toy_type type;
    uint64_t view, sequence;
    char value;
    uint16_t signer;
    bool forged;     /* its signature is wrong */
    uint16_t parent; /* index of the statement it is embedded in; the first has none */
};

extern const struct tc_protocol toy_protocol;

/* Toy as a chain: the parent of a proposal's block is the value of the certificate embedded in the proposal, and a
 * commit vote locks. */
extern const struct tc_protocol toy_chain;

/* Toy like CometBFT: decides without requests, blocks contain evidence, votes have weights, views restart at 0 with
 * each sequence number. */
extern const struct tc_protocol toy_gossip;

struct bench {
    struct tc_cluster cluster;
    struct tc_powers *powers; /* of toy_gossip */
    struct tc_judge_config config;
    struct tc_judge *judge;
    struct tc_arena arena;
    struct tc_faults faults;
    uint64_t now_ns, id;
    uint32_t conn, occurrence; /* link and occurrence number of the next messages */
    bool is_relayed;           /* the next messages are copies that their senders relay */
    bool called; /* the next messages' new-views have no slot; like HotStuff's, they address the next leader */
};

/* A judge over n replicas and f faults, with all sources of observations. If `only` is given, with that oracle
 * alone. */
void bench_open(struct bench *b, uint32_t n, uint32_t f, const char *only);
/* As bench_open, with `config`; its protocol and env are filled in. */
void bench_open_config(struct bench *b, uint32_t n, uint32_t f, const char *only, struct tc_judge_config config);
void bench_close(struct bench *b);

/* A message from → to with these statements, sent and delivered. */
void bench_message(struct bench *b, uint16_t from, uint16_t to, const struct toy *statements, size_t count);
/* The same with a choice of sent, delivered and changed. */
void bench_message_as(struct bench *b, uint16_t from, uint16_t to, const struct toy *statements, size_t count,
                      bool sent, bool delivered, bool touched);
/* A message that does not decode, sent and delivered. */
void bench_unread(struct bench *b, uint16_t from, uint16_t to);
/* `node` reports that its decided block contains this evidence: two votes embedded in the first statement. */
void bench_accused(struct bench *b, uint16_t node, uint64_t sequence, char block, const struct toy *statements,
                   size_t count);
/* Sends a vote or proposal to every other replica. */
void bench_broadcast(struct bench *b, struct toy statement);
/* Proposal by the leader, prepares of all other replicas, commits of all. */
void bench_round(struct bench *b, uint64_t view, uint64_t sequence, char value);

/* Observes an execution; with a client's operation if the timestamp is not 0. */
void bench_execute(struct bench *b, uint16_t node, uint64_t view, uint64_t sequence, char value);
void bench_execute_as(struct bench *b, uint16_t node, uint64_t view, uint64_t sequence, char value,
                      enum tc_execution_origin origin, uint16_t client, uint64_t timestamp, char request);

void bench_traitor(struct bench *b, uint16_t node);             /* adds it to F_s and F_l */
void bench_cut_off(struct bench *b, uint16_t client, bool cut); /* cuts or restores the client's own links only */
void bench_down(struct bench *b, uint16_t node);                /* adds it to F_l */
void bench_up(struct bench *b, uint16_t node);                  /* removes it from F_l; a new process */
void bench_phase(struct bench *b, enum tc_run_phase phase);
void bench_view(struct bench *b, uint16_t node, uint64_t view, bool active, uint64_t timeout_ns);
void bench_observe(struct bench *b, struct tc_observation o); /* time, id and incarnation 1 are filled in */
void bench_request(struct bench *b, uint16_t client, uint64_t timestamp, bool begins);

/* A client starts an operation, or receives its result. Operations: "Gk" get key k, "Pk1" put 1, "Dk" delete, "Ck12"
 * swap 1 for 2; results: "y" or "n", followed by the value found ("y1"). A NULL result: the client gave up. */
void bench_begin(struct bench *b, uint16_t client, uint64_t timestamp, const char *operation);
void bench_answer(struct bench *b, uint16_t client, uint64_t timestamp, const char *result);
void bench_link_up(struct bench *b, uint16_t from, uint16_t to);

/* Replica 0 reports the voting powers that are in force from this sequence number on. */
void bench_powers(struct bench *b, uint64_t from, const uint64_t *powers);

/* Advances the time without events. */
void bench_wait(struct bench *b, uint64_t duration_ns);

/* Finishes, and returns the outcome of the oracle with this name. */
const struct tc_judgement *bench_finish(struct bench *b, const char *name);
/* Finishes, closes the bench, and returns the oracle's status. */
enum tc_status bench_verdict(struct bench *b, const char *name);

struct tc_value toy_value(char value);

#endif
