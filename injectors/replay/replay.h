/* Records the answers of an attack's handler (a *tape*) and replays them.
 *
 * A tape contains every answer other than a plain forward: verdicts on messages, actions, timers, notes, checks, and
 * the nodes signed for. A moment is the call that was answered. Its name does not depend on the number of calls before
 * it: a message is identified by (link, key, occurrence), a timer by its token, a decision by its sequence number. The
 * engine is deterministic, so a replay of all answers repeats the run to the byte; shrinking tries replays that omit
 * some. Works for scripts and strategies. Pure.
 *
 * Only *choices* can be omitted: verdicts and actions. Timers stay, because they have no effect by themselves; notes
 * and checks are omitted. After an omission the moment of a signature may not occur, though a later choice uses the
 * signature. So all nodes that may have signed the remaining bytes are in the Byzantine set from the beginning: this
 * can hide a violation, but never invents one. */
#ifndef TC_REPLAY_H
#define TC_REPLAY_H

#include "injectors/ledger.h"
#include "injectors/plan.h"

#define TC_TAPE_ITEMS_MAX ((uint32_t)1 << 20)
#define TC_TAPE_BYTES_MAX ((size_t)512 << 20)

/* Identifies a call to a handler. */
struct tc_moment {
    enum tc_call_kind call;
    uint64_t time_ns;
    uint16_t from, to;   /* MESSAGE, HEAR: the link. VIEW: `from` is the replica. Otherwise TC_NODE_NONE */
    uint64_t key;        /* the message's; TIMER: token, DECIDE: sequence, VIEW: view, PHASE: the phase */
    uint64_t role;       /* the message's key without its value, which may differ in another world; 0: unknown */
    uint32_t occurrence; /* the message's; for other calls the number of earlier calls with this name */
};

enum tc_tape_kind {
    TC_TAPE_TRAITORS, /* nodes: the traitors, at BEGIN */
    TC_TAPE_SIGNED,   /* nodes: newly signed for */
    TC_TAPE_NOTE,
    TC_TAPE_CHECK,
    TC_TAPE_FINISH,
    TC_TAPE_TIMER,
    TC_TAPE_OP,     /* a choice */
    TC_TAPE_VERDICT /* a choice: other than forward */
};

/* One part of an answer. The tape owns everything it points to. */
struct tc_tape_item {
    enum tc_tape_kind kind;
    uint32_t moment;   /* index into the tape's moments */
    uint64_t decision; /* choices: the engine's decision id (1, 2, …) */
    bool is_stored;    /* a choice that the tape's owner no longer needs */
    union {
        struct tc_nodeset nodes;
        const char *note;
        struct tc_script_check check;
        struct {
            uint64_t delay_ns, token; /* delay: from the moment */
        } timer;
        const struct tc_op *op;
        struct {
            const struct tc_slice *frames;
            uint32_t frame_count, duplicates;
            enum tc_verb verb;
            uint64_t delay_ns, window_ns;
            const char *hold_name; /* NULL: none; the same for `why` */
            const char *why;
        } verdict;
    };
};

/* Counts the calls of each name, except messages. */
struct tc_call_counts {
    struct tc_moment *_names; /* open addressing; occurrence 0: free entry */
    uint32_t _size, _used;
};

struct tc_tape {
    struct tc_moment *moments;
    struct tc_tape_item *items; /* in the order of moments; choices by increasing decision */
    uint32_t moment_count, item_count, choice_count;
    uint32_t dropped_moments, dropped_items; /* before the first ones; they count for the bounds */
    bool full;                               /* a bound was reached: the tape is incomplete and cannot be replayed */
    /* The handler's settings. A replay needs the same, because each call has effects in the engine. */
    bool always, goes_on;
    struct tc_nodeset late;
    uint32_t kinds, calls;
    char rule[TC_NAME_MAX]; /* the attack's name */
    uint32_t _moment_size, _item_size;
    uint64_t _decision;
    struct tc_arena _arena;
    struct tc_call_counts _counts;
    struct tc_handler _handler; /* the recording handler */
    const struct tc_handler *_inner;
    const struct tc_ledger *_ledger;
};

/* Identifies a call and counts it. TC_EMEMORY, TC_ELIMIT: it could not be counted. */
int tc_moment_of(const struct tc_call *call, struct tc_call_counts *counts, struct tc_moment *out);
void tc_call_counts_clear(struct tc_call_counts *counts);
void tc_call_counts_free(struct tc_call_counts *counts);

/* An empty tape. Cannot fail. */
void tc_tape_init(struct tc_tape *tape);
void tc_tape_free(struct tc_tape *tape);

/* Returns a handler that calls `inner` and records its answers; valid as long as the tape and `inner`. Clears the tape
 * first. NULL if `inner` is NULL. If the tape is full, only `full` is set. */
const struct tc_handler *tc_tape_record(struct tc_tape *tape, const struct tc_handler *inner,
                                        const struct tc_ledger *ledger);

/* For a tape that is written to a file while it is recorded: frees those of the first `count` items that precede the
 * first choice that is not stored, unless they are less than half of the tape. Returns how many were dropped. */
uint32_t tc_tape_drop_stored(struct tc_tape *tape, uint32_t count);

/* For reading a stored tape: each function adds an element and copies what it points to. Add the items in the order in
 * which they are replayed. TC_ELIMIT, TC_EMEMORY: the tape is unchanged. */
int tc_tape_add_moment(struct tc_tape *tape, const struct tc_moment *moment);
int tc_tape_add(struct tc_tape *tape, const struct tc_tape_item *item);

/* The choice with this decision id, or NULL. */
const struct tc_tape_item *tc_tape_choice(const struct tc_tape *tape, uint64_t decision);

/* True if this choice sends or replaces frames, which may contain a traitor's signature. */
bool tc_tape_forges(const struct tc_tape_item *item);

/* Writes all choices of the tape (from 0) in an order for tc_shrink: number 0 as recorded, 1 … 5 grouped by what they
 * have in common, higher numbers at random, determined by the number. TC_EMEMORY. */
int tc_tape_order(const struct tc_tape *tape, uint32_t number, uint32_t *order);

/* The nodes that the tape's attack signed for, and its traitors. */
struct tc_nodeset tc_tape_signed(const struct tc_tape *tape);
struct tc_nodeset tc_tape_traitors(const struct tc_tape *tape);

/* ---- replaying ---- */

struct tc_replay;

/* Borrows the tape. TC_EMEMORY. */
int tc_replay_new(const struct tc_tape *tape, struct tc_replay **out);
void tc_replay_free(struct tc_replay *replay);

/* Begins a run: returns the handler for the engine. left_out[k]: the k-th choice (from 0, by decision id) is omitted;
 * NULL: none is. `ledger`: records the signatures as in the recording (the engine's ledger). Both are borrowed until
 * the end of the run. The handler fails with TC_EREFUSED if the ledger allows fewer traitors than the tape has. */
const struct tc_handler *tc_replay_begin(struct tc_replay *replay, const bool *left_out, struct tc_ledger *ledger);

/* The same for another world, in which messages contain other values: a message is identified by its role (type, view,
 * sequence, signer) and its order among those of that role on its link. */
const struct tc_handler *tc_replay_begin_elsewhere(struct tc_replay *replay, const bool *left_out,
                                                   struct tc_ledger *ledger);

/* The number of choices to replay in this run, and of those that found their moment. */
uint32_t tc_replay_wanted(const struct tc_replay *replay);
uint32_t tc_replay_matched(const struct tc_replay *replay);

/* Omits the choices that did not find their moment in this run; the run is the same without them. */
void tc_replay_leave_unmatched(const struct tc_replay *replay, bool *left_out);

/* ---- without forged messages ---- */

/* Restricts `inner` to faults of the network and of processes: replacements are forwarded unchanged, sends and wipes
 * are removed, and nothing counts as signed. Shows whether a failure needs a traitor. Valid as long as `out`. NULL if
 * inner is NULL. */
struct tc_honest {
    const struct tc_handler *_inner;
    struct tc_ledger *_ledger;
    struct tc_handler _handler;
};
const struct tc_handler *tc_honest_begin(struct tc_honest *out, const struct tc_handler *inner,
                                         struct tc_ledger *ledger);

/* ---- shrinking ---- */

/* Runs without these choices: 1 if the failure still occurs, 0 if not, negative: shrinking ends with this error. If 1,
 * it may omit more choices, which had no effect in that run. */
typedef int tc_shrink_fails_fn(void *self, bool *left_out, uint32_t count);

/* Limits and orders of the search: the last choices of an order are omitted first, neighbours together. */
struct tc_shrink_search {
    uint32_t tried_max;     /* maximum number of runs, for all orders together */
    const uint32_t *orders; /* order_count permutations of all choices; NULL: one, in increasing order */
    uint32_t order_count;
    uint32_t enough;      /* no further order is tried if at most this many choices remain, */
    uint32_t enough_runs; /* or after this many runs */
};

struct tc_shrink_result {
    uint32_t kept, tried; /* choices; runs */
    bool minimal;         /* no single remaining choice can be omitted; false if tried_max was reached first */
};

/* Delta debugging (Zeller and Hildebrandt, TSE'02), and pairs once few choices remain: omits as many of `count` choices
 * as possible while `fails` returns 1, for each order from the beginning, and keeps the smallest result. left_out[k] is
 * input and output; the initial set must fail already. 0, TC_EMEMORY or the error of `fails` (left_out is then the best
 * result of the completed orders). TC_EINTERRUPTED from `fails` only ends the search, as tried_max does. */
int tc_shrink(uint32_t count, bool *left_out, const struct tc_shrink_search *how, tc_shrink_fails_fn *fails, void *self,
              struct tc_shrink_result *out);

#endif
