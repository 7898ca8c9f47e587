/* What scripts know of a cluster's groups (proxy/protocol/groups.h). */
#ifndef TC_LUA_GROUPS_H
#define TC_LUA_GROUPS_H

#include "internal.h"
#include "proxy/protocol/groups.h"

/* Pushes a list of all replicas. */
void tc_lua_push_replicas(lua_State *L, const struct tc_cluster *cluster);

/* Pushes a list with the members of each group. */
void tc_lua_push_groups(lua_State *L, const struct tc_cluster *cluster);

/* The cluster for the group of the replica whose message, decision or view is being handled, else for the first one. */
void tc_lua_select_group(const struct tc_script *script, struct tc_cluster *out);

/* Pushes the quorum of that group. */
void tc_lua_push_quorum(lua_State *L, const struct tc_script *script);

/* As tc_is_quorum_of; with groups, whether the nodes have a quorum of any group. */
bool tc_lua_is_quorum(const struct tc_script *script, const struct tc_nodeset *nodes, enum tc_kind kind,
                      enum tc_phase phase, uint64_t sequence);

#endif
