/* Probes: files that `return probe "name" { … }`. The frame in lua/probe_prelude.lua makes an attack of such a table,
 * so a probe is loaded and run like any script. reference/manual/search.md describes the format. */
#ifndef TC_API_PROBE_H
#define TC_API_PROBE_H

#include "script.h"

/* What a probe declares about one of its questions. */
struct tc_question {
    char name[TC_NAME_MAX];
    char text[256];
    char group[TC_NAME_MAX]; /* questions of different groups do not share a run */
    uint32_t number;         /* its place in the probe's list, from 1 */
    uint32_t unless;         /* number of the earlier question whose acceptance makes this one pointless; 0: none */
    bool is_alone;           /* it needs a cluster of its own */
    bool restarts;           /* it restarts a replica, so turncoat must have started the cluster */
};

/* Whether the script's file declares a probe. */
bool tc_script_is_probe(struct tc_script *script);

/* The questions of a probe for the protocol and cluster with which it was loaded. The caller frees *questions, also
 * after an error. TC_EUSAGE: the script is no probe; TC_ESCRIPT, TC_ELIMIT: its `questions` failed, or returned
 * something wrong; TC_EMEMORY. */
int tc_script_questions(struct tc_script *script, struct tc_question **questions, uint32_t *count,
                        struct tc_error *err);

#endif
