/* Long outages: a cut with a length, and the wait for the cluster afterwards. */
#ifndef TC_ENGINE_OUTAGE_H
#define TC_ENGINE_OUTAGE_H

#include "engine.h"

enum tc_outage_stage {
    TC_OUTAGE_OVER = 0,
    TC_OUTAGE_CUTS,
    TC_OUTAGE_AWAITS_LINKS,
    TC_OUTAGE_AWAITS_DECISION /* only after an outage that left no quorum */
};

/* The state of the latest outage, for the world. */
struct tc_outage_view {
    enum tc_outage_stage stage;
    uint64_t version;        /* changes whenever another field does; 0: there was no outage */
    struct tc_nodeset nodes; /* that were cut off */
    uint64_t began_ns, end_ns;
    bool is_exact; /* the script allows no wait to end late */
};

/* Never NULL; valid until the next step. */
const struct tc_outage_view *tc_engine_outage(const struct tc_engine *e);

/* ---- for the engine. All but the first need e->outage. ---- */

/* Adds the links of TC_OUTAGE to e->cut, before their connections are closed. An outage that still cuts is widened
 * and lengthened. Returns the number of links that it concerns. */
uint32_t tc_engine_outage_begin(struct tc_engine *e, const struct tc_op *op);

/* `from` has connected to `to`. False: the link also needs a connection in the other direction. */
bool tc_engine_outage_connect(struct tc_engine *e, uint16_t from, uint16_t to);

/* Enters the stages that are due. Call it in each step. */
void tc_engine_outage_turn(struct tc_engine *e);

/* The time at which a step is needed; TC_NEVER_NS: none. */
uint64_t tc_engine_outage_deadline_ns(const struct tc_engine *e);

/* Of op.c: ends all cuts. False if there were none. */
bool tc_engine_heal_links(struct tc_engine *e);

/* Of quiet.c: the time that nodes have to dial again after a cut of this length. */
uint64_t tc_engine_redial_ns(const struct tc_engine *e, uint64_t cut_ns);

#endif
