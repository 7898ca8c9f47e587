/* Detects replicas that send nothing while others do. Turncoat cannot know whether an external replica was stopped by
 * its owner or lacked CPU time, so the report names the replica and the period. */
#ifndef TC_RUN_SILENCE_H
#define TC_RUN_SILENCE_H

#include "proxy/base/types.h"
#include "proxy/protocol/cluster.h"

#define TC_RUN_SILENCES_MAX 400 /* bytes of the text, with its NUL */

/* Zero-initialised. */
struct tc_run_silence {
    uint64_t interval;    /* number of intervals of 100 ms in which messages were sent */
    uint64_t interval_ns; /* start of the current interval */
    uint64_t delay_ns;    /* longest delay of the attack: a replica may wait for others this long */
    struct {
        uint64_t last_ns, last_interval; /* its last message; last_interval 0: none */
        uint64_t from_ns, until_ns;      /* its longest silence; 0, 0: none */
    } of[TC_REPLICAS_MAX];
};

/* The shortest silence that affects a cluster: it exceeds the view timeout and the pause between two decisions. */
static inline uint64_t tc_run_silence_ns(const struct tc_run_silence *silence, const struct tc_cluster *cluster)
{
    const uint64_t timeout_ns = cluster->view_timeout_ns;
    return silence->delay_ns + cluster->decision_wait_ns +
           (timeout_ns > UINT64_C(1000000000) ? timeout_ns : UINT64_C(1000000000));
}

/* Replica `from` sent a message. The silence before it counts if it lasted `least_ns` and others sent messages in
 * several intervals meanwhile. */
void tc_run_silence_sent(struct tc_run_silence *silence, uint16_t from, uint64_t now_ns, uint64_t least_ns);

/* The attack affected `node`: a silence counts from now on only. */
void tc_run_silence_reset(struct tc_run_silence *silence, uint16_t node, uint64_t now_ns);

/* Describes the silences in `text` at the end of the run: "replica 2 sent nothing from 3.2 s to 8.4 s, …", or "". */
const char *tc_run_silences(struct tc_run_silence *silence, uint32_t n, uint64_t now_ns, uint64_t least_ns,
                            char text[static TC_RUN_SILENCES_MAX]);

#endif
