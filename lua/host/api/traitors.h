/* Chooses traitors and victims that suit the cluster, where an attack asks for one that does not. */
#ifndef TC_API_TRAITORS_H
#define TC_API_TRAITORS_H

#include "internal.h"

/* The most suitable of the candidates, and of equally suitable ones the first from `wanted` on. TC_NODE_NONE: none of
 * them can be a traitor. */
uint16_t tc_traitors_choose(struct tc_script *script, const struct tc_nodeset *candidates, uint16_t wanted);

/* Puts candidates in place of the named replicas that are none, as far as there are some. */
void tc_traitors_replace(struct tc_script *script, const struct tc_nodeset *candidates, struct tc_nodeset *named);

/* `wanted`, unless it is elsewhere or a hub. Then the next voting replica in reach that is no traitor, if possible no
 * hub. */
uint16_t tc_traitors_choose_victim(const struct tc_script *script, const struct tc_nodeset *traitors, uint16_t wanted);

/* The replicas to which turncoat has access. */
struct tc_nodeset tc_traitors_list_in_reach(const struct tc_script *script);

#endif
