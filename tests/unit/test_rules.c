/* The justifier of described protocols: for each rule, histories in which it must fire and in which it must not. */
#include "../lib/wording.h"
#include "proxy/base/random.h"
#include "rules_fixture.h"

#define PBFT       "rules = pbft {}"
#define REPORTS    "rules = pbft { reports = 'prepared[]', adopts = 'proposals[]' }"
#define TENDERMINT "rules = tendermint { phases = { 'prepare', 'commit' } }"
#define PROVED     "rules = tendermint { phases = { 'prepare', 'commit' }, justify = 'pol' }"
#define UNLOCKS    "rules = tendermint { phases = { 'prepare', 'commit' }, unlocks = true }"
#define ISTANBUL   "rules = ibft { commit = locked 'commit', enter = false, reports = false, adopts = false }"
#define HOTSTUFF   "rules = hotstuff {}"

#define NIL(type, v, s)     "{'t':'" type "','v':" #v ",'s':" #s ",'x':''}\n"
#define ROUND(v, s)         "{'t':'vc','v':" #v ",'s':" #s "}\n"
#define REPORT(w, v, s, x)  "{'t':'vc','v':" #w ",'prepared':[" STATEMENT("p", v, s, x) "}]}\n"
#define ORDER(v, s, x)      "{'t':'nv','v':" #v ",'proposals':[" STATEMENT("p", v, s, x) "}]}\n"
#define PROOF(v, s, x, pol) STATEMENT("p", v, s, x) ",'pol':" #pol "}\n"
/* Certificates name no view. */
#define BY_VALUE                                                                                                       \
    "says = { p = propose(slot, { carries = { qc = 'qc' } }), prepare = vote('prepare', slot), qc = certificate("      \
    "'prepare', { view = 'of value', sequence = 'of value', value = 'x', signers = 'by[]' }) }, " HOTSTUFF
/* Proposals carry their leader's vote. */
#define OWN_VOTES                                                                                                      \
    "says = { p = propose(slot, { carries = { qc = 'qc', own = vote('prepare', slot, { signer = 'by' }) } }),"         \
    " prepare = vote('prepare', slot), qc = certificate('prepare', slot, { signers = 'by[]' }) }, " HOTSTUFF
#define VOTED(v, x) STATEMENT("p", v, v, x) ",'own':" STATEMENT("prepare", v, v, x) ",'by':" #v "}"
/* Catch-up carries proposals without signatures. */
#define FETCHING                                                                                                       \
    "says = { p = propose(slot, { carries = { qc = 'qc' } }), state = sync { carries = { p = 'p' } },"                 \
    " prepare = vote('prepare', slot), qc = certificate('prepare', slot, { signers = 'by[]' }) }, " HOTSTUFF
#define FETCHED(x)                                                                                                     \
    CHAIN "0-2 " BLOCK(4, d, 3, c, "0,1,2") "0>2 " PREPARE(3, 3, c) "3>2 {'t':'state','p':" STATEMENT("p", 4, 4,       \
                                                                                                      x) "}}\n"
/* A block of view v that carries the votes of `by` for the block of view u. */
#define BLOCK(v, x, u, y, by) STATEMENT("p", v, v, x) ",'qc':" STATEMENT("qc", u, u, y) ",'by':[" by "]}}\n"

/* Replicas 1 and 2 have prepared a. */
#define PREPARED  "0>* " PROPOSE(0, 1, a) "1>* " PREPARE(0, 1, a) "2>* " PREPARE(0, 1, a)
#define COMMITTED PREPARED "1>* " COMMIT(0, 1, a) "2>* " COMMIT(0, 1, a)

/* Replica 3 has locked a in round 0, and all have gone on to round 1; then to round 2. */
#define LOCKED                                                                                                         \
    "0>* " PROPOSE(0, 1, a) "0>3 " PREPARE(0, 1, a) "1>3 " PREPARE(0, 1, a) "3>* " PREPARE(0, 1, a) "3>* " COMMIT(     \
        0, 1, a) "0>* " NIL("commit", 0, 1) "1>* " NIL("commit", 0, 1) "2>* " NIL("commit", 0, 1)
#define ROUND_2 "0>* " NIL("commit", 1, 1) "1>* " NIL("commit", 1, 1) "2>* " NIL("commit", 1, 1)
#define POLKA_B "1>* " PROPOSE(1, 1, b) "0>* " PREPARE(1, 1, b) "1>* " PREPARE(1, 1, b) "2>* " PREPARE(1, 1, b)

/* Blocks a, b and c of the views 1 to 3. */
#define CHAIN "1>* " PROPOSE(1, 1, a) "2>* " BLOCK(2, b, 1, a, "0,1,2") "3>* " BLOCK(3, c, 2, b, "0,1,2")

/* The 2-chain. In the epoch e, a and b are the blocks of the views 1 and 2. */
#define DIEM                  "rules = diem { enter = false }"
#define IN(type, e, v, x)     "{'t':'" type "','e':" #e ",'v':" #v ",'x':'" #x "'"
#define QC(e, v, x)           ",'qc':" IN("qc", e, v, x) ",'by':[0,1,2]}"
#define TIMEOUT(by, e, v, qc) "{'t':'vc','by':" #by ",'e':" #e ",'v':" #v qc "}"
#define TWO_BLOCKS(e, a, b)   "1>* " IN("p", e, 1, a) "}\n2>* " IN("p", e, 2, b) QC(e, 1, a) "}\n"
#define TIMEOUTS                                                                                                       \
    "1>0 " TIMEOUT(1, 0, 4, QC(0, 2, b)) "\n2>0 " TIMEOUT(2, 0, 4, QC(0, 2, b)) "\n3>0 " TIMEOUT(3, 0, 4, "") "\n"

struct history {
    const char *name, *rules, *events;
    const char *broken; /* the rule; NULL: none is broken, and all is judged; "?": none, and something is not judged */
};

/* clang-format off */
static const struct history histories[] = {
    {"a 2-chain", DIEM, TWO_BLOCKS(0, a, b) "3>* " IN("p", 0, 3, c) QC(0, 2, b) "}\n0>* " IN("prepare", 0, 3, c) "}\n0= 1 a\n", NULL},
    {"an older certificate without timeouts", DIEM,
     TWO_BLOCKS(0, a, b) "3!1 " IN("p", 0, 9, f) ",'tc':[" TIMEOUT(3, 0, 9, "") "]}\n"
     "3!0 " IN("p", 0, 3, d) QC(0, 1, a) "}\n0>* " IN("prepare", 0, 3, d) "}\n", "prepare"},
    {"the newest certificate of the timeouts", DIEM, TWO_BLOCKS(0, a, b) TIMEOUTS "0>* " IN("p", 0, 4, d) QC(0, 2, b) "}\n", NULL},
    {"an older certificate than the timeouts report", DIEM, TWO_BLOCKS(0, a, b) TIMEOUTS "0>* " IN("p", 0, 4, d) QC(0, 1, a) "}\n", "adopts"},
    {"a timeout hides a certificate", DIEM,
     TWO_BLOCKS(0, a, b) "0>* " IN("prepare", 0, 2, b) "}\n1>* " TIMEOUT(1, 0, 3, QC(0, 1, a)) "\n0>* " TIMEOUT(0, 0, 3, "") "\n", "reports"},
    {"views restart with an epoch", DIEM,
     TWO_BLOCKS(0, a, b) "0>* " IN("prepare", 0, 2, b) "}\n0>* " TIMEOUT(0, 0, 9, QC(0, 1, a)) "\n"
     TWO_BLOCKS(1, c, d) "0>* " IN("prepare", 1, 1, c) "}\n0>* " TIMEOUT(0, 1, 3, "") "\n", NULL},
    {"a certificate of the epoch before commits nothing", DIEM,
     TWO_BLOCKS(0, a, b) "3>* " IN("p", 0, 3, c) QC(0, 2, b) "}\n" TWO_BLOCKS(1, d, f) "0= 1 a\n0= 2 d\n", "decide"},
    {"a commit in place of a prepare", ISTANBUL, "0>* " PROPOSE(0, 1, a) "0>3 " PREPARE(0, 1, a) "1!3 " COMMIT(0, 1, a) "3>* " COMMIT(0, 1, a), NULL},
    {"a prepare and a commit of one replica", ISTANBUL,
     "0>* " PROPOSE(0, 1, a) "1>3 " PREPARE(0, 1, a) "1!3 " COMMIT(0, 1, a) "3>* " COMMIT(0, 1, a), "commit"},
    {"a commit on an earlier lock", ISTANBUL, PREPARED "1>* " PROPOSE(1, 1, a) "3>* " COMMIT(1, 1, a), NULL},
    {"a commit on a lock of another value", ISTANBUL, PREPARED "1>* " PROPOSE(1, 1, b) "3>* " COMMIT(1, 1, b), "commit"},
    {"prepares of two rounds make no lock", ISTANBUL,
     "0>* " PROPOSE(0, 1, a) "1>* " PREPARE(0, 1, a) "1>* " PROPOSE(1, 1, a) "2>* " PREPARE(1, 1, a) "3>* " COMMIT(1, 1, a), "commit"},
    {"a whole slot", PBFT, COMMITTED "3>* " PREPARE(0, 1, a) "3>* " COMMIT(0, 1, a) "3= 1 a\n", NULL},
    {"a prepare without the proposal", PBFT, "0>1 " PROPOSE(0, 1, a) "2>* " PREPARE(0, 1, a), "prepare"},
    {"a prepare for another value", PBFT, "0>* " PROPOSE(0, 1, a) "2>* " PREPARE(0, 1, b), "prepare"},
    {"a prepare for a backup's proposal", PBFT, "1!2 " PROPOSE(0, 1, a) "2>* " PREPARE(0, 1, a), "prepare"},
    {"a proposal that a backup passes on", PBFT, "0>1 " PROPOSE(0, 1, a) "1>2 " PROPOSE(0, 1, a) "2>* " PREPARE(0, 1, a), NULL},
    {"a backup proposes", PBFT, "1>* " PROPOSE(0, 1, a), "propose"},
    {"a backup may propose", "rules = pbft { propose = false }", "1>* " PROPOSE(0, 1, a), NULL},
    {"a commit with a prepare too few", PBFT, "0>* " PROPOSE(0, 1, a) "1>* " PREPARE(0, 1, a) "1>* " COMMIT(0, 1, a), "commit"},
    {"a prepare that comes after the commit", PBFT,
     "0>* " PROPOSE(0, 1, a) "1>* " COMMIT(0, 1, a) "2>* " PREPARE(0, 1, a), "commit"},
    {"a prepare twice", PBFT, "0>* " PROPOSE(0, 1, a) "1>0 " PREPARE(0, 1, a) "1>0 " PREPARE(0, 1, a) "0>* " COMMIT(0, 1, a), "commit"},
    {"a lost prepare", PBFT, "0>* " PROPOSE(0, 1, a) "2-1 " PREPARE(0, 1, a) "1>* " COMMIT(0, 1, a), "commit"},
    {"a prepare of another view", PBFT, "0>* " PROPOSE(0, 1, a) "2!1 " PREPARE(4, 1, a) "1>* " COMMIT(0, 1, a), "commit"},
    {"the proposal is no vote", "rules = pbft { proposal_votes = false }", PREPARED "1>* " COMMIT(0, 1, a), "commit"},
    {"its own prepare was not seen", PBFT, "0>* " PROPOSE(0, 1, a) "2>1 " PREPARE(0, 1, a) "1>* " COMMIT(0, 1, a), NULL},
    {"it could not have prepared", "rules = pbft { proposal_votes = false }",
     "0>1 " PROPOSE(0, 1, a) "0>2 " PROPOSE(0, 1, a) "1>3 " PREPARE(0, 1, a) "2>3 " PREPARE(0, 1, a) "3>* " COMMIT(0, 1, a), "commit"},
    {"it prepared another value", PBFT,
     "0>* " PROPOSE(0, 1, a) "0!3 " PROPOSE(0, 1, b) "3>* " PREPARE(0, 1, b) "1>* " PREPARE(0, 1, a) "3>* " COMMIT(0, 1, a), "commit"},
    {"its own commit was not seen", PBFT, COMMITTED "3= 1 a\n", NULL},
    {"a decision with a commit too few", PBFT, PREPARED "1>* " COMMIT(0, 1, a) "3= 1 a\n", "decide"},
    {"a decision after catching up", PBFT, PREPARED "1>3 {'t':'state'}\n3= 1 a\n", NULL},
    {"catching up before the proposal", PBFT, "1>3 {'t':'state'}\n" PREPARED "3= 1 a\n", "decide"},
    {"a row that is no catching up", "rules = pbft { catch_up = {} }", PREPARED "1>3 {'t':'state'}\n3= 1 a\n", "decide"},
    {"a log with other numbers and values", PBFT, COMMITTED "3= 0 other\n", "?"},
    {"a message without a row", PBFT, PREPARED "1>3 {'t':'bundle'}\n3= 1 a\n", "?"},
    {"such a message before the proposal", PBFT, "1>3 {'t':'bundle'}\n" PREPARED "3= 1 a\n", "decide"},
    {"such a message to another replica", PBFT, PREPARED "1>2 {'t':'bundle'}\n3= 1 a\n", "decide"},
    {"a harmless message", PBFT, PREPARED "1>3 {'t':'ping'}\n3= 1 a\n", "decide"},
    {"an ignored message", "rules = pbft { ignore = { 'bundle' } }", PREPARED "1>3 {'t':'bundle'}\n3= 1 a\n", "decide"},
    {"votes in a field without a row", PBFT, PREPARED "1>3 {'t':'ping','votes':[{'v':0}]}\n3= 1 a\n", "?"},
    {"a message that an attack garbled", PBFT, PREPARED "1!3 {'t':'commit',,}\n3= 1 a\n", "?"},
    {"a rule that is turned off", "rules = pbft { decide = false }", PREPARED "3= 1 a\n", NULL},
    {"f + 1 commits replace the prepares", "rules = pbft { commit = any { quorum 'prepare', some 'commit' } }",
     "0>1 " PROPOSE(0, 1, a) "1!3 " COMMIT(0, 1, a) "2!3 " COMMIT(0, 1, a) "3>* " COMMIT(0, 1, a), NULL},
    {"f commits do not", "rules = pbft { commit = any { quorum 'prepare', some 'commit' } }",
     "0>1 " PROPOSE(0, 1, a) "1!3 " COMMIT(0, 1, a) "3>* " COMMIT(0, 1, a), "commit"},
    {"a later new view replaces them", "rules = pbft { commit = any { quorum 'prepare', later 'new_view' } }",
     "0>1 " PROPOSE(0, 1, a) "1!3 {'t':'nv','v':1}\n3>* " COMMIT(0, 1, a), NULL},
    {"a quorum of its own for a phase", "quorum = { commit = function(n) return n end }, " PBFT, COMMITTED "3= 1 a\n", "decide"},
    {"inside the window", "rules = pbft { window = 2 }", COMMITTED "0>* " PROPOSE(0, 3, b) "1>* " PREPARE(0, 3, b), NULL},
    {"beyond the window", "rules = pbft { window = 2 }", COMMITTED "0!1 " PROPOSE(0, 9000, b) "1>* " PREPARE(0, 9000, b), "window"},

    {"a new view with a quorum", PBFT, PREPARED "2>* " CHANGE(1) "3>* " CHANGE(1) "1>* " PROPOSE(1, 2, b) "0>* " PREPARE(1, 2, b), NULL},
    {"a new view with too few", PBFT, PREPARED "2>* " CHANGE(1) "1>* " PROPOSE(1, 2, b), "enter"},
    {"a backup believes a new view that shows nothing", PBFT,
     PREPARED "2>1 " CHANGE(1) "3>1 " CHANGE(1) "1>* {'t':'nv','v':1}\n1>* " PROPOSE(1, 2, b) "0>* " PREPARE(1, 2, b), NULL},
    {"but not that of a backup", PBFT, PREPARED "2!0 {'t':'nv','v':1}\n1!0 " PROPOSE(1, 2, b) "0>* " PREPARE(1, 2, b), "enter"},
    {"a vote in a view that it left", PBFT, PREPARED "1>* " CHANGE(1) "0>* " PROPOSE(0, 2, b) "1>* " PREPARE(0, 2, b), "leaves"},
    {"a vote that the view change overtook", PBFT, "0>* " PROPOSE(0, 1, a) "1>* " CHANGE(1) "1>* " PREPARE(0, 1, a), NULL},
    {"a vote behind a view change on one connection", "rules = pbft { ordered = true }",
     "0>* " PROPOSE(0, 1, a) "1>* " CHANGE(1) "1>* " PREPARE(0, 1, a), "ordered"},
    {"a repeated vote", "rules = pbft { ordered = true }", PREPARED "1>* " CHANGE(1) "1>* " PREPARE(0, 1, a), NULL},
    {"a view change reports its commit", REPORTS, PREPARED "1>* " COMMIT(0, 1, a) "1>* " REPORT(1, 0, 1, a), NULL},
    {"a view change omits its commit", REPORTS, PREPARED "1>* " COMMIT(0, 1, a) "1>* " CHANGE(1), "reports"},
    {"it may have decided that slot", REPORTS, COMMITTED "0>* " COMMIT(0, 1, a) "1>* " CHANGE(1), NULL},
    {"a new view adopts the report", REPORTS, PREPARED "2>* " REPORT(1, 0, 1, a) "3>* " CHANGE(1) "1>* " ORDER(1, 1, a), NULL},
    {"a new view drops the report", REPORTS, PREPARED "2>* " REPORT(1, 0, 1, a) "3>* " CHANGE(1) "1>* " ORDER(1, 1, b), "adopts"},
    {"a new view orders nothing in its place", "null = 'none', " REPORTS,
     PREPARED "2>* " REPORT(1, 0, 1, a) "3>* " CHANGE(1) "1>* " ORDER(1, 1, none), "adopts"},
    {"a new view fills a gap", "null = 'none', " REPORTS,
     PREPARED "2>* " REPORT(1, 0, 2, a) "3>* " CHANGE(1) "1>* " ORDER(1, 1, none), NULL},
    {"another quorum lacks the report", REPORTS,
     PREPARED "2>* " REPORT(1, 0, 1, a) "3>* " CHANGE(1) "0>* " CHANGE(1) "1>* " ORDER(1, 1, b), NULL},

    {"nil is free", TENDERMINT, "1>* " NIL("prepare", 0, 1) "1>* " NIL("commit", 0, 1), NULL},
    {"a round after a quorum of precommits", TENDERMINT, LOCKED "1>* " PROPOSE(1, 1, b) "2>* " PREPARE(1, 1, b), NULL},
    {"a round without one", TENDERMINT, "0>* " PROPOSE(0, 1, a) "0>* " NIL("commit", 0, 1) "1>* " PROPOSE(1, 1, b), "enter"},
    {"a round on a timer, by design", "rules = tendermint { phases = { 'prepare', 'commit' }, enter = false }",
     "0>* " PROPOSE(0, 1, a) "1>* " PROPOSE(1, 1, b), NULL},
    {"a round that f + 1 are in", TENDERMINT,
     "0>* " PROPOSE(0, 1, a) "0!1 " NIL("prepare", 5, 1) "2!1 " NIL("prepare", 6, 1) "1>* " PROPOSE(5, 1, b), NULL},
    {"a prevote against the lock", TENDERMINT, LOCKED "1>* " PROPOSE(1, 1, b) "3>* " PREPARE(1, 1, b), "lock"},
    {"a prevote for the lock", TENDERMINT, LOCKED "1>* " PROPOSE(1, 1, a) "3>* " PREPARE(1, 1, a), NULL},
    {"a later quorum frees it", TENDERMINT, LOCKED POLKA_B ROUND_2 "2>* " PROPOSE(2, 1, b) "3>* " PREPARE(2, 1, b), NULL},
    {"but only for that value", TENDERMINT, LOCKED POLKA_B ROUND_2 "2>* " PROPOSE(2, 1, c) "3>* " PREPARE(2, 1, c), "lock"},
    {"or for any", UNLOCKS, LOCKED POLKA_B ROUND_2 "2>* " PROPOSE(2, 1, c) "3>* " PREPARE(2, 1, c), NULL},
    {"a proof of lock that it has", PROVED, LOCKED POLKA_B ROUND_2 "2>* " PROOF(2, 1, b, 1) "3>* " PREPARE(2, 1, b), NULL},
    {"a proof of lock that it lacks", PROVED, LOCKED ROUND_2 "2!0 " PROOF(2, 1, b, 1) "0>* " PREPARE(2, 1, b), "prepare"},
    {"a round change of IBFT", "rules = ibft { reports = false }",
     "0>* " PROPOSE(0, 1, a) "2>* " ROUND(1, 1) "3>* " ROUND(1, 1) "1>* " PROPOSE(1, 1, b), NULL},
    {"a commit in a round whose proposal it missed", "rules = ibft { reports = false }",
     "0>* " PROPOSE(0, 1, a) "0!3 " PREPARE(1, 1, b) "1!3 " PREPARE(1, 1, b) "2!3 " PREPARE(1, 1, b) "3>* " COMMIT(1, 1, b), NULL},
    {"an attack asks for the first round", "rules = ibft { reports = false }",
     "1>* " PROPOSE(1, 1, a) "3!1 " ROUND(1, 2) "1>* " PROPOSE(1, 2, b), NULL},
    {"one of another height", "rules = ibft { reports = false }",
     "0>* " PROPOSE(0, 1, a) "2>* " ROUND(1, 1) "3>* " ROUND(1, 2) "1>* " PROPOSE(1, 1, b), "enter"},

    {"three certified blocks", HOTSTUFF, CHAIN "0>* " BLOCK(4, d, 3, c, "0,1,3") "1= 1 a\n", NULL},
    {"the leader's own vote is not its certificate", OWN_VOTES,
     "1>* " VOTED(1, a) "}\n2>* " VOTED(2, b) ",'qc':" STATEMENT("qc", 1, 1, a) ",'by':[0,1,2]}}\n", NULL},
    {"the leader's own vote beside a short certificate", OWN_VOTES,
     "1>* " VOTED(1, a) "}\n2>* " VOTED(2, b) ",'qc':" STATEMENT("qc", 1, 1, a) ",'by':[0,1]}}\n", "propose"},
    {"a vote for a fetched block", FETCHING, FETCHED(d) "2>1 " PREPARE(4, 4, d), "?"},
    {"a vote for a fetched block that was never proposed", FETCHING, FETCHED(e) "2>1 " PREPARE(4, 4, e), "prepare"},
    {"two certified blocks", HOTSTUFF, CHAIN "1= 1 a\n", "decide"},
    {"the collector has the third", HOTSTUFF, CHAIN "1>0 " PREPARE(3, 3, c) "2>0 " PREPARE(3, 3, c) "0= 1 a\n", NULL},
    {"a gap in the chain", HOTSTUFF,
     CHAIN "1>* " BLOCK(5, d, 2, b, "0,1,2") "2>* " BLOCK(6, e, 5, d, "0,1,2") "1= 1 a\n", "decide"},
    {"a descendant decides it", HOTSTUFF,
     "1>* " PROPOSE(1, 1, a) "3>* " BLOCK(3, b, 1, a, "0,1,2") "0>* " BLOCK(4, c, 3, b, "0,1,2")
     "1>* " BLOCK(5, d, 4, c, "0,1,2") "2>* " BLOCK(6, e, 5, d, "0,1,2") "3= 1 a\n", NULL},
    {"a block that was never proposed", HOTSTUFF, CHAIN "1= 1 z\n", "?"},
    {"a vote for a short certificate", HOTSTUFF, CHAIN "0!1 " BLOCK(4, d, 3, c, "0,1") "1>2 " PREPARE(4, 4, d), "prepare"},
    {"a vote for a padded certificate", HOTSTUFF, CHAIN "0!1 " BLOCK(4, d, 3, c, "0,1,1") "1>2 " PREPARE(4, 4, d), "prepare"},
    {"a proposal with a short certificate", HOTSTUFF, CHAIN "0>* " BLOCK(4, d, 3, c, "0,1"), "propose"},
    {"a vote that extends the lock", HOTSTUFF,
     CHAIN "1>0 " PREPARE(3, 3, c) "0>* " BLOCK(4, d, 1, a, "0,1,2") "1>2 " PREPARE(4, 4, d), NULL},
    {"a leader's vote for its block with a certificate of an unknown view", BY_VALUE,
     CHAIN "0>* " BLOCK(4, d, 3, c, "0,1,2") "1>2 " PREPARE(4, 4, d) "1>* " BLOCK(5, f, 4, e, "0,1,2") "1>2 " PREPARE(5, 5, f), "?"},
    {"a vote for a block with a certificate of an old view", BY_VALUE,
     CHAIN "0>* " BLOCK(4, d, 3, c, "0,1,2") "2>1 " PREPARE(4, 4, d) "1>* " BLOCK(5, f, 1, a, "0,1,2") "2>3 " PREPARE(5, 5, f), "lock"},
    {"a vote that leaves the lock", HOTSTUFF,
     CHAIN "0>* " BLOCK(4, d, 3, c, "0,1,2") "2>1 " PREPARE(4, 4, d) "1>* " BLOCK(5, e, 1, a, "0,1,2") "2>3 " PREPARE(5, 5, e), "lock"},

    {"a predicate that holds", "rules = pbft { commit = function(m, step) return #step.offered('prepare') >= 2 and m.x == 'a' end }",
     PREPARED "3>* " COMMIT(0, 1, a), NULL},
    {"a predicate that does not", "rules = pbft { commit = function(m, step) return #step.offered('prepare') >= step.quorum end }",
     PREPARED "3>* " COMMIT(0, 1, a), "commit"},
    {"a predicate that does not know", "rules = pbft { commit = function() end }", PREPARED "3>* " COMMIT(0, 1, a), "?"},
    {"a predicate that fails", "rules = pbft { commit = function() while true do end end }", PREPARED "3>* " COMMIT(0, 1, a), "?"},
    {"a vote that `only` leaves out", "rules = pbft { only = function(m) return m.x ~= 'b' end }",
     "0>* " PROPOSE(0, 1, a) "2>* " PREPARE(0, 1, b), NULL},
};
/* clang-format on */

static void each_rule_fires_where_it_must_and_nowhere_else(void **state)
{
    bool has_failed = false;
    for (size_t i = 0; i < sizeof histories / sizeof *histories; i++) {
        const struct history *h = &histories[i];
        const struct outcome outcome = judge_history(h->rules, h->events);
        const char *found = outcome.breaches > 0 ? outcome.rule : outcome.unjudged > 0 ? "?" : "none";
        if (strcmp(found, h->broken ? h->broken : "none") == 0)
            continue;
        print_error("%s: expected %s, found %s: %s\n", h->name, h->broken ? h->broken : "none", found, outcome.text);
        has_failed = true;
    }
    assert_false(has_failed);
}

static void a_finding_says_the_rule_the_need_and_the_offer(void **state)
{
    const struct outcome outcome = judge_history(PBFT, PREPARED "1>* " COMMIT(0, 1, a) "3= 1 a\n");
    assert_int_equal(outcome.breaches, 1);
    assert_int_equal(outcome.replica, 3);
    assert_string_equal(outcome.rule, "decide");
    assert_string_equal(outcome.cause, "quorum");
    assert_string_equal(outcome.section, "decide = quorum \"commit\"");
    assert_wording(outcome.text);
}

static void what_could_carry_votes_is_named(void **state)
{
    assert_string_equal(judge_history(PBFT, PREPARED "1>3 {'t':'bundle'}\n3= 1 a\n").undescribed, "bundle");
    assert_string_equal(judge_history(PBFT, PREPARED "1>3 {'t':'ping','votes':[{'v':0}]}\n3= 1 a\n").undescribed,
                        "ping.votes");
    assert_string_equal(judge_history(PBFT, PREPARED "1>3 {'t':'ping','also':{'t':'commit'}}\n3= 1 a\n").undescribed,
                        "ping.also");
    assert_string_equal(
        judge_history(PBFT, PREPARED "1>3 " STATEMENT("prepare", 0, 1, a) ",'more':[{'t':'commit'}]}\n3= 1 a\n")
            .undescribed,
        "prepare.more");
    assert_int_equal(
        judge_history(PBFT, PREPARED "1>3 " STATEMENT("prepare", 0, 1, a) ",'more':[{'t':'ping'}]}\n3= 1 a\n").breaches,
        1);
}

static void a_hidden_ground_leaves_a_step_unexplained_unless_it_catches_up(void **state)
{
    assert_int_equal(judge_history(PBFT, PREPARED "1>3 {'t':'bundle'}\n3= 1 a\n").unexplained, 1);
    const struct outcome caught_up = judge_history(
        PBFT, PREPARED "1>0 " COMMIT(0, 1, a) "2>0 " COMMIT(0, 1, a) "0= 1 a\n1>3 {'t':'bundle'}\n3= 1 a\n");
    assert_string_equal(caught_up.undescribed, "bundle");
    assert_int_equal(caught_up.unexplained, 0);
}

static void a_broadcast_is_judged_once(void **state)
{
    assert_int_equal(
        judge_history(PBFT, "0>1 " PROPOSE(0, 1, a) "2>* " PREPARE(0, 1, a) "2>* " PREPARE(0, 1, a)).breaches, 1);
}

/* A slot of PBFT in which `absent` gets no commit, and all decide. */
static void play_slot(struct trial *t, unsigned sequence, int absent)
{
    char line[128];
    for (int step = 0; step < 13; step++) {
        const int from = step == 0 ? 0 : (step - 1) % 4;
        const char *type = step == 0 ? "p" : step <= 4 ? "prepare" : "commit";
        for (int to = 0; step <= 8 && to < 4; to++) {
            snprintf(line, sizeof line, "%d%c%d {'t':'%s','v':0,'s':%u,'x':'a%u'}\n", from,
                     step > 4 && to == absent ? '-' : '>', to, type, sequence, sequence);
            if (to != from)
                trial_play(t, line);
        }
        snprintf(line, sizeof line, "%d= %u a%u\n", from, sequence, sequence);
        if (step > 8)
            trial_play(t, line);
    }
}

static void slots_that_began_before_the_observation_are_not_judged(void **state)
{
    struct trial t;
    trial_begin(&t, PBFT, false, false);
    trial_play(&t, "1>* " COMMIT(0, 70000, a) "2>* " COMMIT(0, 70000, a) "3= 70000 a\n");
    for (unsigned sequence = 70001; sequence < 70006; sequence++)
        play_slot(&t, sequence, -1);
    assert_int_equal(t.outcome.breaches, 0);
    play_slot(&t, 70006, 3);
    const struct outcome outcome = trial_end(&t);
    assert_true(outcome.late > 0);
    assert_int_equal(outcome.breaches, 1);
}

static void a_log_may_be_ahead_of_a_capture(void **state)
{
    struct trial t;
    trial_begin(&t, PBFT, true, true);
    play_slot(&t, 1, -1);
    trial_play(&t, "3= 2 a2\n");
    play_slot(&t, 2, -1);
    play_slot(&t, 3, -1);
    trial_play(&t, "3= 4 a4\n");
    assert_int_equal(trial_end(&t).breaches, 0);
    trial_begin(&t, PBFT, true, true);
    play_slot(&t, 1, 3);
    play_slot(&t, 2, -1);
    assert_int_equal(trial_end(&t).breaches, 1);
}

static void a_long_run_is_judged_to_its_end(void **state)
{
    struct trial t;
    trial_begin(&t, PBFT, true, false);
    trial_play(&t, "0!1 " PROPOSE(0, 9223372036854775807, z));
    for (unsigned sequence = 1; sequence < 2500; sequence++)
        play_slot(&t, sequence, -1);
    trial_play(&t, "3= 1 a1\n");
    assert_int_equal(t.outcome.breaches, 0);
    play_slot(&t, 2500, 3);
    const struct outcome outcome = trial_end(&t);
    assert_int_equal(outcome.breaches, 1);
    assert_int_equal(outcome.unjudged, 1);
}

/* Whatever an attack offers besides, a replica that was within the rules stays so. */
static void more_offers_never_accuse(void **state)
{
    static const char *const types[] = {"p", "prepare", "commit", "qc", "vc", "nv", "state", "bundle"};
    for (size_t i = 0; i < sizeof histories / sizeof *histories; i++) {
        const struct history *h = &histories[i];
        if (h->broken || strstr(h->rules, "function") || strstr(h->rules, "adopts"))
            continue;
        struct trial t;
        uint64_t draw = i;
        trial_begin(&t, h->rules, true, false);
        for (const char *at = h->events, *end; (end = strchr(at, '\n')); at = end + 1) {
            char line[512];
            for (int k = 0; k < 6 && at > h->events; k++) {
                draw = tc_random_mix(draw, 1);
                const unsigned r = (unsigned)draw;
                snprintf(line, sizeof line, "%u!%u {'t':'%s','v':%u,'s':%u,'x':'%c','by':[0,%u]}\n", r & 3, r >> 2 & 3,
                         types[r >> 4 & 7], r >> 7 & 3, 1 + (r >> 9 & 1), 'a' + (r >> 10 & 1), r >> 11 & 3);
                trial_play(&t, line);
            }
            snprintf(line, sizeof line, "%.*s", (int)(end + 1 - at), at);
            trial_play(&t, line);
        }
        const struct outcome outcome = trial_end(&t);
        if (outcome.breaches > 0)
            fail_msg("%s: %s", h->name, outcome.text);
    }
}

static void rules_that_demanded_nothing_are_not_applied(void **state)
{
    static const struct {
        const char *rules, *events, *unapplied;
    } cases[] = {
        {REPORTS, COMMITTED "3= 1 a\n", " enter leaves reports adopts"},
        {REPORTS, PREPARED "2>* " COMMIT(0, 1, a) "2>* " REPORT(1, 0, 1, a) "3>* " CHANGE(1) "1>* " ORDER(1, 1, a),
         " decide leaves"},
        {TENDERMINT, LOCKED, " decide enter lock leaves"},
        {TENDERMINT, LOCKED "1>* " PROPOSE(1, 1, a) "3>* " PREPARE(1, 1, a), " decide"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct trial t;
        char unapplied[200] = "";
        const char *name;
        uint64_t applied;
        trial_begin(&t, cases[i].rules, true, false);
        trial_play(&t, cases[i].events);
        for (size_t k = 0, len = 0; t.protocol->justifier->use(t.justifier, k, &name, &applied); k++)
            if (applied == 0)
                len += (size_t)snprintf(unapplied + len, sizeof unapplied - len, " %s", name);
        trial_end(&t);
        assert_string_equal(unapplied, cases[i].unapplied);
    }
}

/* Replica 1 decides at sequence number 2 before any message about it is seen. */
static void a_quorum_of_one_may_decide_before_it_sends(void **state)
{
    static const char history[] = "0>* " PROPOSE(0, 1, a) "0>* " PREPARE(0, 1, a) "2>* " PREPARE(0, 1, a) "0>* " COMMIT(
        0, 1, a) "1= 1 a\n1= 2 b\n";
    const struct outcome alone = judge_history("quorum = function() return 1 end, rules = pbft {}", history);
    assert_int_equal(alone.breaches, 0);
    assert_int_equal(alone.unjudged, 1);
    assert_int_equal(judge_history("quorum = function() return 2 end, rules = pbft {}", history).breaches, 1);
}

/* The vote of replica 2 is seen before the proposal that tells its view. */
static void a_vote_before_its_proposal_counts(void **state)
{
    static const char rules[] = "says = { p = propose(slot), commit = vote('commit', slot), prepare = vote('prepare', "
                                "{ view = 'of value', sequence = 's', value = 'x' }),"
                                "vc = view_change { view = 'v' }, nv = new_view { view = 'v' } }, rules = pbft {}";
#define REST "0>* " PROPOSE(0, 1, a) "1>* " PREPARE(0, 1, a) "1>* " COMMIT(0, 1, a)
    const struct outcome early = judge_history(rules, "2>* " PREPARE(0, 1, a) REST);
    assert_int_equal(early.breaches + early.unjudged, 0);
    assert_int_equal(judge_history(rules, "2>* " PREPARE(0, 1, b) REST).breaches, 1);
    assert_int_equal(judge_history(rules, "2>* " PREPARE(0, 2, a) REST).breaches, 1);
#undef REST
}

/* Signatures cannot be verified here, so each one fits every vote. */
static void a_borrowed_signature_does_not_count_in_a_certificate(void **state)
{
    /* clang-format off */
#define SIGNED(preset, prepare)                                                                                        \
    "sign = ed25519 { over = without 'g', into = 'g' }, says = { p = propose(slot, { sign = false, carries = { qc = 'qc' } })," \
    " prepare = vote('prepare', " prepare ", { signer = 'by' }), commit = vote('commit', slot, { signer = 'by' }),"   \
    " qc = certificate('prepare', slot, { sign = false, carries = { ['l[]'] = vote('prepare', slot, { signer = 'by' }) } })," \
    " cc = certificate('commit', slot, { sign = false, carries = { ['l[]'] = 'commit' } }),"                           \
    " vc = view_change { view = 'v' }, nv = new_view { view = 'v' } }, rules = " preset
#define FLAT                    SIGNED("pbft { proposal_votes = false }", "slot")
#define VIEWLESS                SIGNED("pbft { proposal_votes = false }", "{ view = 'of value', sequence = 's', value = 'x' }")
#define CHAINED                 SIGNED("hotstuff { phases = { 'prepare' }, decide = chain(3), lock = 2 }", "slot")
#define VOTE(type, v, x, by, g) STATEMENT(type, v, 1, x) ",'by':" #by ",'g':'" g #by "'}"
#define CAST(type, v, x, g)     "0-3 " VOTE(type, v, x, 0, g) "\n1-3 " VOTE(type, v, x, 1, g) "\n2-3 " VOTE(type, v, x, 2, g) "\n"
#define VOTES(name, type, v, x, g)                                                                                     \
    STATEMENT(name, v, 1, x) ",'l':[" VOTE(type, v, x, 0, g) "," VOTE(type, v, x, 1, g) "," VOTE(type, v, x, 2, g) "]}"
#define OFFERED(v, x)           "0>* " PROPOSE(v, 1, x) CAST("prepare", v, x, "p")
#define COMMITS(v, x)           "3>0 " VOTE("commit", v, x, 3, "c") "\n"
#define CHILD(v, x)             "1>* " PROPOSE(1, 1, a) CAST("prepare", 1, a, "p")                                     \
    "3!1 " STATEMENT("p", 3, 2, c) ",'qc':" VOTES("qc", "prepare", v, x, "p") "}\n"                                    \
    "1>0 " STATEMENT("prepare", 3, 2, c) ",'by':1,'g':'q'}\n"
    static const struct history cases[] = {
        {"the votes as they were cast", FLAT, OFFERED(0, a) "0!3 " VOTES("qc", "prepare", 0, a, "p") "\n" COMMITS(0, a), ""},
        {"votes without a view", VIEWLESS, OFFERED(0, a) "0!3 " VOTES("qc", "prepare", 0, a, "p") "\n" COMMITS(0, a), ""},
        {"unseen signatures", FLAT, OFFERED(0, a) "0!3 " VOTES("cc", "commit", 0, a, "c") "\n3= 1 a\n", ""},
        {"another phase", FLAT, OFFERED(0, a) "0!3 " VOTES("cc", "commit", 0, a, "p") "\n3= 1 a\n", "decide"},
        {"a replica's own certificate", FLAT, OFFERED(0, a) "0>3 " VOTES("cc", "commit", 0, a, "p") "\n3= 1 a\n", ""},
        {"another value", FLAT, "0!3 " PROPOSE(0, 1, b) "0>1 " PROPOSE(0, 1, a) "0>2 " PROPOSE(0, 1, a) CAST("prepare", 0, a, "p")
         "0!3 " VOTES("qc", "prepare", 0, b, "p") "\n" COMMITS(0, b), "commit"},
        {"another view", FLAT, OFFERED(0, a) "0>1 " CHANGE(1) "2>1 " CHANGE(1) "3>1 " CHANGE(1) "1>* {'t':'nv','v':1}\n" "1>* " PROPOSE(1, 1, a)
         "0!3 " VOTES("qc", "prepare", 1, a, "p") "\n" COMMITS(1, a), "commit"},
        {"a true decision with another view", FLAT, OFFERED(0, a) "0>* " VOTE("prepare", 0, a, 0, "p") "\n1>* " VOTE("prepare", 0, a, 1, "p")
         "\n2>* " VOTE("prepare", 0, a, 2, "p") "\n" CAST("commit", 0, a, "c") "0!3 " VOTES("cc", "commit", 1, a, "c") "\n3= 1 a\n", ""},
        {"a chain's genuine parent", CHAINED, CHILD(1, a), ""},
        {"a chain's parent with another view", CHAINED, CHILD(2, a), ""},
        {"a chain's other parent", CHAINED, CHILD(1, b), "prepare"},
    };
    /* clang-format on */
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const struct outcome outcome = judge_history(cases[i].rules, cases[i].events);
        if (strcmp(outcome.rule, cases[i].broken) != 0)
            fail_msg("%s: expected '%s', found '%s': %s", cases[i].name, cases[i].broken, outcome.rule, outcome.text);
    }
}

static void a_wiped_replica_still_needs_its_preconditions(void **state)
{
    /* clang-format off */
    static const struct {
        const char *rules, *events, *broken;
        bool binds;
    } cases[] = {
        {PBFT, "1 wiped\n0>* " PROPOSE(0, 1, a) "1>* " COMMIT(0, 1, a), "commit", true},
        {PBFT, PREPARED "3 wiped\n3= 1 a\n", "decide", false},
        {PBFT, PREPARED "3 wiped\n3>* " PREPARE(0, 1, a) "0>* " PROPOSE(0, 2, b) "3= 2 b\n", "decide", true},
        {PBFT, "0>* " PROPOSE(0, 1, a) "0!3 " PROPOSE(0, 1, b) "3>* " PREPARE(0, 1, b) "3 wiped\n"
               "1>* " PREPARE(0, 1, a) "3>* " COMMIT(0, 1, a), "", false},
        {REPORTS, COMMITTED "2>* " REPORT(1, 0, 1, a) "1 wiped\n1>* " CHANGE(1), "reports", false},
        {"rules = pbft { prepare = function() return false end }", "1 wiped\n0>* " PROPOSE(0, 1, a) "1>* " PREPARE(0, 1, a), "", false},
    };
    /* clang-format on */
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct trial t;
        trial_begin(&t, cases[i].rules, true, false);
        trial_play(&t, cases[i].events);
        trial_end(&t);
        assert_string_equal(t.outcome.rule, cases[i].broken);
        assert_int_equal(t.outcome.binds_wiped, cases[i].binds);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_wiped_replica_still_needs_its_preconditions),
        cmocka_unit_test(a_borrowed_signature_does_not_count_in_a_certificate),
        cmocka_unit_test(rules_that_demanded_nothing_are_not_applied),
        cmocka_unit_test(each_rule_fires_where_it_must_and_nowhere_else),
        cmocka_unit_test(a_quorum_of_one_may_decide_before_it_sends),
        cmocka_unit_test(a_vote_before_its_proposal_counts),
        cmocka_unit_test(a_finding_says_the_rule_the_need_and_the_offer),
        cmocka_unit_test(what_could_carry_votes_is_named),
        cmocka_unit_test(a_hidden_ground_leaves_a_step_unexplained_unless_it_catches_up),
        cmocka_unit_test(a_broadcast_is_judged_once),
        cmocka_unit_test(slots_that_began_before_the_observation_are_not_judged),
        cmocka_unit_test(a_log_may_be_ahead_of_a_capture),
        cmocka_unit_test(a_long_run_is_judged_to_its_end),
        cmocka_unit_test(more_offers_never_accuse),
    };
    return cmocka_run_group_tests(tests, open_folder, close_folder);
}
