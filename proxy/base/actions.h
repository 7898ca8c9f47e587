/* What an attack can do: the rows of actions.def. Code asks for a trait of an action, and never compares numbers. */
#ifndef TC_ACTIONS_H
#define TC_ACTIONS_H

#include <stdbool.h>
#include <stdint.h>

enum tc_trait {
    /* What the action does. */
    TC_IS_VERDICT = 1 << 0, /* a handler returns it for the current message, in place of forwarding that */
    TC_ON_MESSAGE = 1 << 1, /* it is a fault of one message */
    TC_ON_LINKS = 1 << 2,   /* it cuts or restores links */
    TC_ON_PROCESS = 1 << 3, /* it acts on the process or the files of one replica */
    TC_ON_MACHINE = 1 << 4, /* it acts on the clock, processor or disk of one replica */
    TC_HAS_AMOUNT = 1 << 5, /* it takes a time, in tc_op.amount_ns */
    TC_STARTS = 1 << 6,     /* a new process follows */
    TC_ERASES = 1 << 7,     /* the replica may have lost its votes afterwards, through no fault of its own */
    TC_ENDS_FAULT = 1 << 8, /* it is never refused: where the fault is impossible, there is nothing to end */

    /* What it needs of the world. */
    TC_NEEDS_PROGRAMS = 1 << 9, /* real processes */
    TC_NEEDS_VIRTUAL_TIME = 1 << 10,

    /* What it needs of a cluster of real processes. */
    TC_NEEDS_REACH = 1 << 11,     /* turncoat knows the processes, and may send them signals */
    TC_NEEDS_COMMAND = 1 << 12,   /* turncoat knows how to start a replica */
    TC_NEEDS_OWN_START = 1 << 13, /* turncoat has started the replicas, and so owns their files */
    TC_NEEDS_TWIN = 1 << 14,      /* a laboratory in which a replica can run twice */
    TC_NEEDS_UPGRADE = 1 << 15,   /* a second program */
    TC_NEEDS_LOAD = 1 << 16,      /* the built-in load */
    TC_NEEDS_SNAPSHOT = 1 << 17,  /* a way to make a replica fetch a snapshot */

    /* What it needs to read or make messages. */
    TC_NEEDS_DESCRIPTION = 1 << 18, /* entries of the protocol file, which tc_protocol_lacks names */
    TC_NEEDS_KEYS = 1 << 19,        /* the traitors' secret keys */

    /* What must be prepared for it, before the attack begins. */
    TC_PREPARES_FILES = 1 << 20,    /* a copy of the files that each replica starts with */
    TC_PREPARES_WRITES = 1 << 21,   /* a journal of the writes that are not durable yet */
    TC_PREPARES_MESSAGES = 1 << 22, /* the engine passes messages to the script */
    TC_PREPARES_TRAITOR = 1 << 23,  /* c:traitor chooses a replica whose secret key is known */

    /* Side services and host names. */
    TC_ON_SIDE = 1 << 28,     /* it acts on one side service, and not on the replica's own process */
    TC_NEEDS_SIDES = 1 << 29, /* a replica has a side service that turncoat has started */
    TC_NEEDS_NAMES = 1 << 30, /* a laboratory in which each replica has a host name of its own */

    TC_ON_REPLICA = TC_ON_PROCESS | TC_ON_MACHINE,
};

enum tc_verb {
#define TC_VERB(id, number, ...) TC_##id = (number),
#define TC_USE(...)
#include "actions.def"
};

/* An action is a verb, or one of these. Their numbers are not stored anywhere. */
enum {
#define TC_VERB(id, ...) TC_COUNTED_##id,
#define TC_USE(...)
#include "actions.def"
    TC_VERB_COUNT_,
    TC_VERB_LAST_ = TC_VERB_COUNT_ - 1,
#define TC_VERB(...)
#define TC_USE(id, ...) TC_USE_##id,
#include "actions.def"
    TC_ACTION_COUNT
};

#define TC_VERB_COUNT ((int)TC_VERB_COUNT_)

/* The set that has only this action. Sets of actions are of type uint64_t. */
#define TC_ACTION_BIT(action) (UINT64_C(1) << (action))

/* The name in scripts and files, or "?" if there is no such action. The text is static. */
const char *tc_action_name(unsigned action);

/* The action of this name. -1: there is none, or `name` is NULL. */
int tc_action_parse(const char *name);

/* The verb of this name. TC_FORWARD: there is none, or `name` is NULL. */
enum tc_verb tc_verb_parse(const char *name);

/* Whether the action has at least one of the traits. False if there is no such action. */
bool tc_action_has(unsigned action, uint32_t traits);

/* The traits that at least one action of the set has. */
uint32_t tc_actions_traits(uint64_t actions);

/* Whether the verb is one of a struct tc_op, and not a verdict. False if there is no such verb. */
bool tc_verb_is_op(enum tc_verb verb);

#endif
