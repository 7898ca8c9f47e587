/* The findings of a run, a probe, a hunt or a gate, with one entry for each cause. Every report shows this list.
 *
 * An oracle may report one bug in many runs, and about different replicas. All those reports have the same identity,
 * so they become one entry. reference/manual/keys/result.md explains how identities are made. */
#ifndef TC_FOUND_H
#define TC_FOUND_H

#include "proxy/base/fault_kinds.h"
#include "reports/json.h"

#define TC_FOUND_MAX  4096            /* entries of a list */
#define TC_FOUND_STEP "checks/steps/" /* begins the id of a script's broken step */

/* What a finding does to the cluster, the gravest first. The columns are the name and what could follow. */
#define TC_HARMS(X)                                                                                                    \
    X(FORK, "fork", "Clients of different replicas can see different histories.")                                      \
    X(SAFETY, "safety", "Other replicas and clients rely on this rule, so a fork or a wrong answer could follow.")     \
    X(FORGERY, "forgery", "A traitor can make a correct replica act on an invalid message, so a fork could follow.")   \
    X(CRASH, "crash", "If this happens to more than f replicas, the cluster stops.")                                   \
    X(HALT, "halt", "Requests can stay undecided until an operator steps in.")                                         \
    X(OTHER, "other", "The cluster may become slower, or tolerate fewer faults than it promises.")

#define TC_HARM_ENUM(ident, name, sequel) TC_HARM_##ident,
enum tc_harm { TC_HARMS(TC_HARM_ENUM) TC_HARM_COUNT };

/* What a gate knows about a finding, in the order of the list. The columns are the name and whether it fails the gate.
 */
#define TC_FOUND_STATES(X)                                                                                             \
    X(NEW, "new", true)                                                                                                \
    X(RETURNED, "returned", true)         /* its file says that it was fixed */                                        \
    X(EXPIRED, "expired", true)           /* the last day that its file names has passed */                            \
    X(PRESENT, "present", true)           /* the gate was asked about this finding alone */                            \
    X(INCONCLUSIVE, "inconclusive", true) /* the attack of its file gave no verdict */                                 \
    X(UNMARKED, "unmarked", true)         /* it is fixed, but its file did not say so */                               \
    X(KNOWN, "known", false)                                                                                           \
    X(UNTESTED, "untested", false) /* it was fixed, but this gate could not confirm that */                            \
    X(WAIVED, "waived", false)                                                                                         \
    X(FIXED, "fixed", false)

#define TC_FOUND_STATE_ENUM(ident, name, fails) TC_FOUND_##ident,
enum tc_found_state { TC_FOUND_STATES(TC_FOUND_STATE_ENUM) TC_FOUND_STATE_COUNT };

/* Whether the base build has the finding, too. */
enum tc_age { TC_AGE_UNTRIED, TC_AGE_INTRODUCED, TC_AGE_OLDER, TC_AGE_UNDECIDED, TC_AGE_COUNT };

/* Runs of one attack with different seeds. Runs without a verdict are not counted. */
struct tc_rate {
    uint32_t shown, runs;
};

/* The texts of a finding, under the names that they have in result.json. Each may be empty, and is untrusted. */
#define TC_FOUND_TEXTS(X)                                                                                              \
    X(id)         /* "ORACLE/CAUSE", or "probe/CAUSE" or "reactions/CAUSE"; one line, shorter than TC_IDENTITY_MAX */  \
    X(oracle)     /* that found it; "" for a question or a map */                                                      \
    X(rule)       /* the rule, check, question or finding of the map, by the name that `waive` takes */                \
    X(headline)   /* a clause without a full stop. It has the replicas' names, like the next two */                    \
    X(happened)   /* sentences */                                                                                      \
    X(check)      /* sentences that say what to check in the code */                                                   \
    X(last_words) /* of a replica that crashed */                                                                      \
    X(logged)     /* warnings that healthy runs lack, with "\n" between them */                                        \
    X(repeat)     /* the command line of its shortest attack, whose result has the same id */                          \
    X(directory)  /* of a run that shows it, from the current directory */                                             \
    X(follows)    /* the id of a broken rule that has led to it in a run */                                            \
    X(lacks)      /* for an accepted message: the check that would have refused it, such as "votes value" */           \
    X(led_to)     /* likewise: the id of what an oracle then found */                                                  \
    X(group)      /* in a gate: the name of the entry that it belongs to (groups.h) */                                 \
    X(first_step) /* of a group's head: sentences about the first wrong step, if that is another member */             \
    X(shortest)   /* likewise: the command line that shows only that step */                                           \
    X(includes)   /* likewise: the other members, with "\n" between them */                                            \
    X(name)       /* in a gate: that of its file without ".lua", which --accept takes */                               \
    X(file)       /* in a gate: its committed file, or else the one that --accept would copy */                        \
    X(status)     /* in a gate: a clause that explains its state, such as "until 2027-03-01" */                        \
    X(bisect)     /* in a gate: the command line for `git bisect run` */

#define TC_FOUND_TEXT_MEMBER(name) struct tc_buf name;

/* Initialise with {0}. */
struct tc_found {
    TC_FOUND_TEXTS(TC_FOUND_TEXT_MEMBER)
    enum tc_harm harm;
    enum tc_found_state state;
    tc_mixes mixes;      /* of the faults that came before it in its runs */
    bool has_traitors;   /* their number is known */
    uint32_t traitors;   /* that suffice; 0: network faults and crashes do */
    bool is_short;       /* `repeat` has no fault that the finding does not need */
    bool came_alone;     /* it `follows` a rule in some of its runs only */
    json_t *cases;       /* in a gate: a list with the names of the cases that showed it; owned; may be NULL */
    const char *subject; /* while a gate groups it: is equal for the findings of one program; borrowed; may be NULL */
    enum tc_age age;     /* in a gate */
    struct tc_rate rate; /* in a gate: of this build */
    struct tc_rate base_rate; /* in a gate: of the base build */
};

/* Initialise with {0}. */
struct tc_found_list {
    struct tc_found *items;
    uint32_t count;
    bool is_incomplete; /* memory ran out, or there were more than TC_FOUND_MAX findings */
};

/* These return static texts. */
const char *tc_harm_name(enum tc_harm harm);
const char *tc_harm_sequel(enum tc_harm harm);
const char *tc_found_state_name(enum tc_found_state state);
const char *tc_age_name(enum tc_age age);

/* The harm with this name; the gravest if there is none. */
enum tc_harm tc_harm_of(const char *name);
bool tc_harm_is_safety(enum tc_harm harm);
bool tc_found_fails(const struct tc_found *found);

void tc_found_free(struct tc_found *found);
void tc_found_list_free(struct tc_found_list *list);

/* Moves the finding into the list, and leaves it empty. The list keeps one entry for each id, state and file. Of two,
 * that is the graver one, or else the one with fewer traitors or a short attack, and it gets the cases of both. Returns
 * the entry, which is valid until the list changes; NULL if the list became incomplete. */
struct tc_found *tc_found_add(struct tc_found_list *list, struct tc_found *found);
/* The first entry with this id, or NULL. */
struct tc_found *tc_found_get(const struct tc_found_list *list, const char *id);
/* The first finding of this run that may have ended it, or its script, early; NULL: none. A run goes on past a broken
 * rule. */
const struct tc_found *tc_found_get_ending(const struct tc_found_list *list);
/* Whether tc_found_add would merge the finding with an entry. */
bool tc_found_has(const struct tc_found_list *list, const struct tc_found *found);
bool tc_found_has_case(const struct tc_found *found, const char *name);
/* Adds a name to the finding's cases, unless it is there. */
void tc_found_add_case(struct tc_found *found, const char *name);
/* Puts the findings that fail first, and the others by their state. Within each of these groups the gravest come first,
 * and equal ones keep their order. */
void tc_found_sort(struct tc_found_list *list);

/* A set of mixes as the member "preceded_by" of a finding has it: a list of their names. Released by the caller. */
json_t *tc_found_write_mixes(tc_mixes mixes);
/* The member "preceded_by" of a finding. If that names no mix, the set has the empty one, which the fewest files
 * excuse. */
tc_mixes tc_found_read_mixes(const json_t *finding);

/* The list as result.json of a gate has it under "findings". Released by the caller. */
json_t *tc_found_write(const struct tc_found_list *list);
/* Adds the entries of such an array. An unknown harm counts as the gravest, and an unknown state as new. */
void tc_found_read(const json_t *array, struct tc_found_list *list);

#endif
